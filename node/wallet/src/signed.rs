//! A signed operation, with what is needed to send it again and to look it up.

use std::time::Duration;

use ganglion_api::types::{OpStatus, SubmitOp, SubmittedOp};
use ganglion_api::{ApiError, Client};
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_config::keys::KeyPair;
use ganglion_types::ids::hex;
use ganglion_types::{Body, Canonical as _, Item, RegistryOp, SubnetId, limits};
use serde::{Deserialize, Serialize};

const SCHEMA: &str = "ganglion/signed-operation/1";
/// Timeout for one `POST /v1/ops`.
const POST_TIMEOUT: Duration = Duration::from_secs(5);

/// A signed operation, with all that is needed to send it again and to find its outcome.
#[derive(Clone, Debug)]
pub struct Signed {
    item: Item,
    /// The operation, with its nonce and expiry.
    pub op: RegistryOp,
    /// The epoch being closed when it was signed: no earlier cut can include it.
    pub since: u64,
    pub(crate) signed_at_ms: u64,
    /// A random key that lets the node distinguish senders of identical operations, which share an
    /// id.
    idempotency_key: String,
}

/// The JSON format of a journal file.
#[derive(Serialize, Deserialize)]
struct Stored {
    schema: String,
    item: String,
    since: u64,
    signed_at_ms: u64,
    idempotency_key: String,
}

impl Signed {
    /// Signs `op` for `subnet`. `since` is the epoch being closed.
    pub fn new(
        subnet: SubnetId,
        op: RegistryOp,
        pair: &KeyPair,
        since: u64,
    ) -> Result<Self, Failure> {
        let mut key = [0; 16];
        getrandom::fill(&mut key).map_err(Failure::no_randomness)?;
        let item = Item::sign(subnet, Body::RegistryOp(op.clone()), pair.signing_key());
        Ok(Self { item, op, since, signed_at_ms: units::now_ms(), idempotency_key: hex(&key) })
    }

    /// Returns the operation's id, in hex.
    pub fn id(&self) -> String {
        self.item.id().to_hex()
    }

    /// Returns the subnet that it was signed for.
    pub fn subnet(&self) -> SubnetId {
        *self.item.subnet()
    }

    /// Submits the operation. With `exclusive`, the node rejects it if a pending operation uses its
    /// nonce.
    pub(crate) fn post(&self, client: &Client, exclusive: bool) -> Result<SubmittedOp, ApiError> {
        let body = SubmitOp { item: hex(&self.item.to_bytes()) };
        client.within(POST_TIMEOUT).submit_operation(&body, &self.idempotency_key, exclusive)
    }

    /// Asks a node for its status, searching only the cuts that could include it.
    pub fn status(&self, client: &Client) -> Result<OpStatus, ApiError> {
        client.operation(self.id(), Some(self.since), Some(self.op.valid_until.get()))
    }

    pub(crate) fn to_json(&self) -> serde_json::Result<Vec<u8>> {
        serde_json::to_vec_pretty(&Stored {
            schema: SCHEMA.into(),
            item: hex(&self.item.to_bytes()),
            since: self.since,
            signed_at_ms: self.signed_at_ms,
            idempotency_key: self.idempotency_key.clone(),
        })
    }

    /// Parses a journal file. Returns `None` unless it contains a correctly signed operation.
    pub(crate) fn from_json(json: &[u8]) -> Option<Self> {
        let Stored { schema, item, since, signed_at_ms, idempotency_key } =
            serde_json::from_slice(json).ok()?;
        let item = Item::from_bytes(&hex::decode(item).ok()?, limits::ITEM_BYTES).ok()?;
        let Body::RegistryOp(op) = item.body().clone() else { return None };
        let is_valid = schema == SCHEMA && item.verify();
        is_valid.then_some(Self { item, op, since, signed_at_ms, idempotency_key })
    }
}
