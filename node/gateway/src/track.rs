//! The tracks of a subnet, each with its own miners and model.

use std::sync::Arc;

use ganglion_types::TrackId;
use serde_json::Value;

use crate::Subnet;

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
