//! Response types of `GET /v1/links`, and the links in the metagraph.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// `GET /v1/links`: the sr25519 hotkeys that keys of nodes act for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Links {
    /// The last certified epoch.
    pub epoch: u64,
    /// Whether the subnet takes new links.
    pub enabled: bool,
    /// The links in force, and those that ended too recently to change again.
    pub links: Vec<LinkRow>,
}

/// The link of one hotkey.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LinkRow {
    /// The wallet's hotkey, SS58.
    pub hotkey: String,
    /// The node's key, SS58; null if the link has ended.
    pub key: Option<String>,
    /// The uid of that key, if it has one.
    pub uid: Option<u16>,
    /// The first epoch after its last change.
    pub since: u64,
    /// The first epoch in which it may be replaced or revoked.
    pub changes_from: u64,
}

/// The address under which Bittensor code knows a uid.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct LinkedUid {
    /// The uid.
    pub uid: u16,
    /// The linked sr25519 hotkey, SS58.
    pub hotkey: String,
}
