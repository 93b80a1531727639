//! Response type of `GET /v1/invitation`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::states::Scope;

/// `GET /v1/invitation`: how to join this node's subnet.
#[derive(Clone, Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct InvitationReport {
    /// The invitation line, to be passed to `ganglion join`.
    pub line: String,
    /// Subnet id, hex.
    pub subnet: String,
    /// The addresses in the line, each ending in a peer id.
    pub addresses: Vec<String>,
    /// The widest network from which one of the addresses can be dialed: `public`, `private` or
    /// `loopback`.
    #[schema(value_type = String)]
    pub scope: Scope,
    /// The checkpoint in the line, as `EPOCH:CUTID`; null while this node serves every epoch.
    pub checkpoint: Option<String>,
}
