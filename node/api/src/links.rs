//! Response types of `GET /v1/links`, and the links in the metagraph.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// `GET /v1/links`: the links between sr25519 wallet hotkeys and the node keys that act for them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Links {
    /// The last certified epoch.
    pub epoch: u64,
    /// Whether the subnet accepts new links.
    pub enabled: bool,
    /// The active links, and the ended links that cannot be changed again yet.
    pub links: Vec<LinkRow>,
}

/// The link of one hotkey.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkRow {
    /// The wallet's hotkey, SS58.
    pub hotkey: String,
    /// The node's key, SS58; null if the link has ended.
    pub key: Option<String>,
    /// The uid of the node's key, if it has one.
    pub uid: Option<u16>,
    /// The first epoch after the link's last change.
    pub since: u64,
    /// The first epoch in which the link may be replaced or revoked.
    pub changes_from: u64,
}

/// A uid and the linked hotkey by which Bittensor code identifies it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LinkedUid {
    /// The uid.
    pub uid: u16,
    /// The linked sr25519 hotkey, SS58.
    pub hotkey: String,
}
