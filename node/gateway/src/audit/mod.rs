//! Samples users' calls, so that a validator can judge how miners serve them.
//!
//! While a validator keeps polling, the gateway sends a few calls to randomly chosen miners and
//! records their outcomes. Routing by load or prefix would let a user choose which miner gets a
//! hard request. `docs/spec/packs.md` has the rules.

mod kind;
mod rates;
mod sampler;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

pub use self::rates::{Evidence, Fault, Finding, judge};
pub(crate) use self::sampler::{SampledCall, Sampler};

/// The route from which a validator gets a [`Sample`].
pub const PATH: &str = "/v1/audit";

/// A class of requests. Miners' failure rates are compared within each class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// A short prompt without tools.
    Short,
    /// A long prompt without tools.
    Long,
    /// A request with tools.
    Tools,
}

/// The outcome of a sampled call at its randomly assigned miner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The miner answered, or was still answering when the client disconnected.
    Served,
    /// The miner failed in mid-stream.
    BrokeOff,
    /// The miner failed, and another miner then served the call.
    Failed,
    /// The miner rejected a request that every server accepts, and another miner served it.
    Refused,
    /// The miner was busy or stalled without other load from this gateway, and another miner served
    /// the call.
    Busy,
    /// The miner was unreachable or not ready, and another miner served the call.
    Unavailable,
}

/// A validator's request for a gateway's sampled calls.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Query {
    /// [`Sample::last`] of the previous reply. Without it, the reply has no calls.
    pub after: Option<u64>,
    /// Uids of the miners for which the validator wants an answer to verify.
    pub verify: Vec<u16>,
    /// Uids of penalised miners that should still get a few calls, so that their rates can recover.
    pub retry: Vec<u16>,
    /// Whether the gateway should sample more, because the validator has too few calls to judge.
    pub urgent: bool,
}

/// A gateway's reply to a [`Query`].
#[derive(Debug, Serialize, Deserialize)]
pub struct Sample {
    /// The gateway's hotkey, SS58.
    pub gateway: String,
    /// The sequence number of the latest sampled call.
    pub last: u64,
    /// The calls since [`Query::after`], oldest first.
    pub calls: Vec<Call>,
}

/// One sampled call.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Call {
    /// The miner's hotkey, SS58.
    pub miner: String,
    /// A pseudonymous user id, derived from the call's API key.
    pub user: u16,
    /// The class of the request.
    pub kind: Kind,
    /// The outcome at the miner.
    pub outcome: Outcome,
    /// The request and answer, included only for a few of the miners in [`Query::verify`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub content: Option<Content>,
    /// In a subnet with tracks, a digest of the name and the params of the call's track.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track_version: Option<String>,
}

/// A user's request and its answer. They must not be logged or stored.
#[derive(Clone, Serialize, Deserialize)]
pub struct Content {
    /// A chat or embeddings request.
    pub input: Box<RawValue>,
    /// The answer, in the format that workers return in rounds.
    pub output: Box<RawValue>,
}

impl std::fmt::Debug for Content {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Content").finish_non_exhaustive()
    }
}
