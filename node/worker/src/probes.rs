//! The worker calls that generate and judge probes, which test how miners serve users.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::protocol::Request;
use crate::queue::Class;
use crate::values::ERROR_CHARS_MAX;
use crate::{WorkerError, WorkerHandle, printable};

/// `make_probe`: make a request that looks like a user's.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct MakeProbe {
    /// 32 random bytes in hex.
    pub seed: String,
}

/// Reply to `make_probe`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Probe {
    /// The body of a chat or embeddings request, without `model`.
    pub input: Box<RawValue>,
    /// For a streamed request, the number of text bytes after which to disconnect.
    #[serde(default)]
    pub cut_after: Option<usize>,
}

/// `score_probe` and `score_call`: judge a miner's answer to a probe, or to a user's call.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScoreProbe {
    /// The miner's hotkey, SS58.
    pub hotkey: String,
    /// The gateway that sent the request: 0 for the validator's own node, and from 1 its audit
    /// gateways.
    pub source: usize,
    /// The request body.
    pub input: Box<RawValue>,
    /// The miner's answer, in the same format as in a round.
    pub output: Box<RawValue>,
    /// Whether the stream was disconnected before its end.
    pub cut: bool,
}

/// Reply to `score_probe`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProbeVerdict {
    /// Whether the answer passed; `None` if the scorer cannot tell.
    pub passed: Option<bool>,
    /// Why the answer did not pass.
    #[serde(default)]
    pub reason: String,
}

impl WorkerHandle {
    /// Asks the scorer for a probe.
    pub async fn make_probe(&self, seed: [u8; 32], limit: Duration) -> Result<Probe, WorkerError> {
        self.ask(Request::MakeProbe(MakeProbe { seed: hex::encode(seed) }), limit, Class::Internal)
            .await
    }

    /// Asks the scorer to judge the answer to a probe.
    pub async fn score_probe(
        &self,
        call: ScoreProbe,
        limit: Duration,
    ) -> Result<ProbeVerdict, WorkerError> {
        let verdict: ProbeVerdict =
            self.ask(Request::ScoreProbe(call), limit, Class::Internal).await?;
        Ok(ProbeVerdict {
            reason: printable(verdict.reason.as_bytes(), ERROR_CHARS_MAX),
            ..verdict
        })
    }

    /// Asks the scorer whether the answer to a user's call passes; `None` if it cannot tell. Its reason
    /// is dropped, because it may quote the call.
    ///
    /// # Errors
    /// Any [`WorkerError`], whose details may quote the call too.
    pub async fn score_call(
        &self,
        call: ScoreProbe,
        limit: Duration,
    ) -> Result<Option<bool>, WorkerError> {
        let verdict: ProbeVerdict =
            self.ask(Request::ScoreCall(call), limit, Class::Internal).await?;
        Ok(verdict.passed)
    }
}
