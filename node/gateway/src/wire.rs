//! The messages of a call between a gateway and a miner.
//!
//! The caller opens the call with a [`Head`] and sends the request body. The miner sends
//! [`Reply`] messages, the last of which is `End` or `Failure`.

use std::time::Duration;

use bytes::Bytes;
use ganglion_openai::{Delta, Finish, Route, Usage, UsageDetails, Vector};
use serde::{Deserialize, Serialize};

/// A miner that has sent nothing for this long sends [`Reply::Working`].
pub const HEARTBEAT: Duration = Duration::from_secs(2);
/// A caller gives up on a miner that has sent nothing for this long.
pub const SILENCE: Duration = Duration::from_secs(10);
/// A heartbeat that also reports a keep-alive from the model server. It parses as
/// [`Reply::Working`].
pub const KEPT_ALIVE: &[u8] = b"W+";

/// The opening message of a call, which the miner reads before admitting it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    /// The route of the request body, or `None` if the body is a task's input.
    pub route: Option<Route>,
    /// A random number that binds the receipt to this call.
    pub nonce: u64,
    /// The caller's timeout, in milliseconds.
    pub deadline_ms: u32,
    /// The call's track. A miner that has just switched to another must refuse the call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub track: Option<String>,
    /// Whether another miner has held this task for long, so that it may block a worker.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_copy: bool,
}

impl Head {
    /// Encodes the head as JSON.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("a head is plain data")
    }

    /// Decodes a head, or returns `None` if it is malformed.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        serde_json::from_slice(bytes).ok()
    }
}

/// The final message of a successful call.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct End {
    /// The finish reason of each choice.
    pub finish: Vec<Finish>,
    /// Token counts.
    pub usage: Usage,
    /// The signed receipt item, in hex.
    pub receipt: String,
    /// Counts of cached and reasoning tokens.
    #[serde(default, skip_serializing_if = "UsageDetails::is_empty")]
    pub details: UsageDetails,
}

fn tagged(tag: u8, value: &impl Serialize) -> Vec<u8> {
    let mut out = Vec::with_capacity(256);
    out.push(tag);
    serde_json::to_writer(&mut out, value).expect("a reply is plain data");
    out
}

/// A miner's message: one byte for its kind, then JSON.
#[derive(Clone, Debug, PartialEq)]
pub enum Reply {
    /// A heartbeat: the miner is still working.
    Working,
    /// More generated output.
    Deltas(Vec<Delta>),
    /// All vectors of an embeddings request.
    Vectors(Vec<Vector>),
    /// A task's output, as its worker wrote it.
    Output(Bytes),
    /// The call succeeded.
    End(End),
    /// The call failed.
    Failure(Failure),
}

impl Reply {
    /// Encodes the message, including its tag byte.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        match self {
            Self::Working => vec![b'W'],
            Self::Deltas(deltas) => tagged(b'D', deltas),
            Self::Vectors(vectors) => tagged(b'V', vectors),
            Self::Output(output) => [b"O", &output[..]].concat(),
            Self::End(end) => tagged(b'E', end),
            Self::Failure(failure) => tagged(b'F', failure),
        }
    }

    /// Decodes a message, or returns `None` if it is malformed.
    #[must_use]
    pub fn parse(bytes: &Bytes) -> Option<Self> {
        let (tag, json) = bytes.split_first()?;
        match tag {
            b'W' => Some(Self::Working),
            b'D' => serde_json::from_slice(json).ok().map(Self::Deltas),
            b'V' => serde_json::from_slice(json).ok().map(Self::Vectors),
            b'O' => Some(Self::Output(bytes.slice(1..))),
            b'E' => serde_json::from_slice(json).ok().map(Self::End),
            // An unknown failure may come from a later release.
            b'F' => Some(Self::Failure(serde_json::from_slice(json).unwrap_or(Failure::Failed))),
            _ => None,
        }
    }
}

/// The reason why one attempt at a miner failed. Only the variant's name is sent, so a miner cannot
/// inject text into an error, a header or a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs, reason = "the error messages document the variants")]
pub enum Failure {
    #[error("the miner is busy; try again")]
    Busy,
    #[error("the miner's model is not ready")]
    NotReady,
    #[error("this node runs no model")]
    NoWorker,
    // The API of 0.7.0 reports `Invalid`, `Throttled` and `ContextLength` only by their messages,
    // so keep those unchanged.
    #[error("the input does not fit the task")]
    Invalid,
    #[error("the input does not fit the model's context")]
    ContextLength,
    #[error("the miner does not serve this caller")]
    Declined,
    #[error(
        "this caller is throttled, because an earlier task crashed or blocked the miner's model"
    )]
    Throttled,
    #[error("the miner's model failed on this input")]
    Failed,
    #[error("the miner's model did not answer in time; the subnet's rounds go first")]
    Timeout,
    #[error("the answer is too large")]
    TooLarge,
    #[error("the miner takes no task that may block its model")]
    NoCopies,
    // The remaining variants are detected by the caller. A miner cannot send them.
    #[serde(skip_deserializing)]
    #[error("the miner cannot be reached")]
    Unreachable,
    #[serde(skip_deserializing)]
    #[error("the miner's node does not support this call")]
    Unsupported,
    #[serde(skip_deserializing)]
    #[error("the connection to the miner was lost")]
    Disconnected,
    #[serde(skip_deserializing)]
    #[error("the miner stopped sending output")]
    Stalled,
    #[serde(skip_deserializing)]
    #[error("the miner sent a malformed message")]
    Protocol,
    #[serde(skip_deserializing)]
    #[error("the receipt is not valid for this request and answer")]
    Receipt,
    #[serde(skip_deserializing)]
    #[error("this node has no memory left for the call")]
    Overloaded,
}

impl Failure {
    /// Returns whether the miner rejected the request as invalid or too long.
    #[must_use]
    pub const fn blames_request(self) -> bool {
        matches!(self, Self::Invalid | Self::ContextLength)
    }

    /// Returns whether the miner currently cannot serve any call.
    #[must_use]
    pub const fn is_unavailable(self) -> bool {
        matches!(self, Self::Unreachable | Self::Unsupported | Self::NotReady | Self::NoWorker)
    }
}

/// Parses the message of a failure that the API identifies only by its text: a task's `reason`, or a
/// gateway's `miner_failed` error. Returns `None` for other text.
#[must_use]
pub fn parse_failure(message: &str) -> Option<Failure> {
    [Failure::Invalid, Failure::ContextLength, Failure::Throttled]
        .into_iter()
        .find(|failure| failure.to_string() == message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_exact_messages_parse() {
        let throttled = "this caller is throttled, because an earlier task crashed or blocked the \
                         miner's model";
        for (message, failure) in [
            ("the input does not fit the task", Some(Failure::Invalid)),
            ("the input does not fit the model's context", Some(Failure::ContextLength)),
            (throttled, Some(Failure::Throttled)),
            ("the input does not fit", None),
        ] {
            assert_eq!(parse_failure(message), failure, "{message}");
        }
    }
}
