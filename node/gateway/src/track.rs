//! The tracks of a subnet, each with its own miners and model.

use std::sync::Arc;

use ganglion_types::internal::TrackId;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::Subnet;
use crate::wire::Head;

/// An active track. A subnet without tracks has one without a name.
#[derive(Clone, Debug)]
pub struct Track {
    /// The track's id.
    pub id: TrackId,
    /// The track's name.
    pub name: Option<String>,
    /// The track's merged task params; null if it has none.
    pub params: Value,
    /// A digest of the name and the params. Only a scorer of the same version may judge a call.
    pub version: Option<String>,
    /// The subnet with only this track's miners and model.
    pub subnet: Arc<Subnet>,
}

/// A [`Head`] with the call's track, which a miner that has just switched must refuse.
#[derive(Debug, Serialize, Deserialize)]
pub struct TrackHead {
    /// The fields that every release understands.
    #[serde(flatten)]
    pub head: Head,
    /// The track's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track: Option<String>,
}

impl TrackHead {
    /// Decodes a head, or returns `None` if it is malformed.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok()
    }
}
