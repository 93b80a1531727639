//! The errors of publishing and of requests.

use crate::handle::{COMMANDS_MAX, PUBLISH_PER_SECOND};

/// Why a message could not be published.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PublishError {
    /// The message exceeds the topic's size limit.
    #[error("{size} bytes, over the limit of {limit}")]
    TooLarge {
        /// Size in bytes.
        size: usize,
        /// The limit in bytes.
        limit: usize,
    },
    /// The message is empty.
    #[error("the message is empty")]
    Empty,
    /// The topic is [`crate::Topic::Peers`], on which only this crate publishes.
    #[error("the topic is reserved for the network layer")]
    Reserved,
    /// This node has exceeded its publish rate for the topic.
    #[error(
        "rate limit exceeded: more than {PUBLISH_PER_SECOND} messages a second or 1 MiB a second on one topic"
    )]
    RateLimited,
    /// The command queue is full.
    #[error("the network's queue is full at {COMMANDS_MAX} commands")]
    Full,
    /// The service has ended.
    #[error("the network has stopped")]
    Stopped,
}

impl PublishError {
    /// Returns whether a retry may succeed.
    #[must_use]
    pub const fn is_transient(&self) -> bool {
        matches!(self, Self::RateLimited | Self::Full)
    }
}

/// Why a request failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// The request exceeds the size limit.
    #[error("{size} bytes, over the limit of {limit}")]
    TooLarge {
        /// Size in bytes.
        size: usize,
        /// The limit in bytes.
        limit: usize,
    },
    /// A request without a kind.
    #[error("the request is empty")]
    Empty,
    /// A local limit was reached: on requests in flight, on requests to this peer (32 in flight; a
    /// burst of 224, then 56 per second), or on the command queue.
    #[error("too many requests in flight")]
    Busy,
    /// The peer is not connected and could not be dialed.
    #[error("the peer cannot be reached")]
    Unreachable,
    /// No response in time.
    #[error("no response in time")]
    TimedOut,
    /// The connection broke.
    #[error("the connection was lost")]
    ConnectionLost,
    /// The peer does not support the protocol, or sent a response kind that this version does not
    /// know.
    #[error("the peer does not support this protocol")]
    Unsupported,
    /// The response exceeds the size limit.
    #[error("the response is over the limit")]
    Oversize,
    /// The response is not valid protobuf, has too many elements, or does not match the request's
    /// kind.
    #[error("the response is malformed")]
    Malformed,
    /// The peer refused the request.
    #[error("refused with code {code}: {reason}")]
    Refused {
        /// A code from [`crate::refused`], or an application code of 16 or more.
        code: u32,
        /// The peer's explanation: untrusted text of at most 256 characters.
        reason: String,
    },
    /// The service has ended.
    #[error("the network has stopped")]
    Stopped,
}

impl RequestError {
    /// Returns whether a retry may succeed.
    #[must_use]
    pub const fn is_transient(&self) -> bool {
        match self {
            Self::Busy | Self::Unreachable | Self::TimedOut | Self::ConnectionLost => true,
            Self::Refused { code, .. } => {
                matches!(*code, crate::refused::BUSY | crate::refused::UNANSWERED)
            }
            Self::TooLarge { .. }
            | Self::Empty
            | Self::Unsupported
            | Self::Oversize
            | Self::Malformed
            | Self::Stopped => false,
        }
    }
}
