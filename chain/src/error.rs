//! Errors of chain backends, grouped by how they can be resolved.

use std::time::Duration;

use ganglion_types::Epoch;

use crate::{AnchorPayload, limits};

/// An error from a chain backend. Its class decides how the outbox handles it.
///
/// | class | resolved by | handling |
/// |---|---|---|
/// | transient | waiting | retried indefinitely with backoff |
/// | held | more funds or lower fees | retried slowly, with a warning |
/// | permanent | the operator | parked until `ganglion anchor retry` |
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AnchorError {
    /// The connection failed, the request timed out, or the response was invalid.
    #[error("the chain's node does not answer: {0}")]
    Unreachable(Reason),
    /// The chain or its node has imposed a rate limit.
    #[error("the chain or its node is rate-limiting requests: {reason}")]
    RateLimited {
        /// The requested delay before a retry, if known.
        wait: Option<Duration>,
        /// The explanation of the limit.
        reason: Reason,
    },
    /// The transaction cannot be included, because its nonce is used, it has expired or it was
    /// replaced. Query the anchor's status next.
    #[error("the transaction is no longer valid in the chain's state: {0}")]
    Stale(Reason),
    /// The transaction's fee is too low, usually to replace a pending one.
    #[error("the chain's node requires a higher fee to replace a transaction: {0}")]
    Underpriced(Reason),
    /// A cut is temporarily unavailable, as while this node's store is being reopened.
    #[error("this node does not have the cut of epoch {0}")]
    Missing(Epoch),
    /// The account cannot pay the fee.
    #[error("insufficient funds: the account has {have}, and a transaction may cost {need}")]
    Funds {
        /// Balance, in the chain's smallest unit.
        have: u128,
        /// The transaction's maximum fee, in the chain's smallest unit.
        need: u128,
    },
    /// The gas price exceeds the configured cap.
    #[error("a transaction costs {need} per unit of gas now, above the limit of {cap}")]
    FeeCap {
        /// The current price, in the chain's smallest unit.
        need: u128,
        /// The configured cap, in the chain's smallest unit.
        cap: u128,
    },
    /// This publisher anchored other cut ids for these epochs.
    #[error("this account anchored a different cut for epoch {}", .0.last())]
    Conflict(Box<AnchorPayload>),
    /// A permanent refusal, such as an unregistered hotkey, an unknown call or a missing contract.
    #[error("the chain request was refused: {0}")]
    Refused(Reason),
    /// The registry's subnet does not run Yuma Consensus.
    #[error("the chain request was refused: {0}")]
    ConsensusMode(Reason),
    /// The chain's node is syncing or has finalized no block, so the current registry is unknown.
    #[error("the chain request was refused: {0}")]
    NodeBehind(Reason),
    /// The endpoint serves a different chain from the configured one.
    #[error("the chain's node is on {found}, but the settings specify {expected}")]
    WrongChain {
        /// The configured chain id or genesis hash.
        expected: String,
        /// The value that the endpoint reported.
        found: String,
    },
    /// The data on the chain does not match the claim being checked.
    #[error("{0}")]
    Mismatch(Reason),
}

impl AnchorError {
    /// Returns whether a later retry may succeed without intervention.
    #[must_use]
    pub const fn is_transient(&self) -> bool {
        matches!(
            self,
            Self::Unreachable(_)
                | Self::RateLimited { .. }
                | Self::Stale(_)
                | Self::Underpriced(_)
                | Self::Missing(_)
        )
    }

    /// Returns whether the operator must intervene. An error that is neither permanent nor
    /// transient needs more funds or lower fees.
    #[must_use]
    pub const fn is_permanent(&self) -> bool {
        matches!(
            self,
            Self::Conflict(_)
                | Self::Refused(_)
                | Self::ConsensusMode(_)
                | Self::NodeBehind(_)
                | Self::WrongChain { .. }
                | Self::Mismatch(_)
        )
    }

    /// Returns the variant's name as a metric label.
    #[must_use]
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Unreachable(_) => "unreachable",
            Self::RateLimited { .. } => "rate_limited",
            Self::Stale(_) => "stale",
            Self::Underpriced(_) => "underpriced",
            Self::Missing(_) => "missing",
            Self::Funds { .. } => "funds",
            Self::FeeCap { .. } => "fee_cap",
            Self::Conflict(_) => "conflict",
            Self::Refused(_) | Self::ConsensusMode(_) | Self::NodeBehind(_) => "refused",
            Self::WrongChain { .. } => "wrong_chain",
            Self::Mismatch(_) => "mismatch",
        }
    }
}

/// Untrusted text that is safe for logs and terminals: at most [`limits::REASON_BYTES`] long and
/// free of control characters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reason(String);

impl Reason {
    /// Truncates `text`, and replaces control and bidirectional formatting characters with spaces.
    #[must_use]
    pub fn new(text: impl AsRef<str>) -> Self {
        let mut kept = String::new();
        for c in text.as_ref().chars() {
            if kept.len().saturating_add(c.len_utf8()) > limits::REASON_BYTES {
                break;
            }
            let reorders = matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
            kept.push(if c.is_control() || reorders { ' ' } else { c });
        }
        Self(kept)
    }

    /// Returns the sanitized text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Display for Reason {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn error_classes_are_disjoint_and_fee_errors_are_held() {
        let reason = || Reason::new("x");
        let all = [
            AnchorError::Unreachable(reason()),
            AnchorError::RateLimited { wait: None, reason: reason() },
            AnchorError::Stale(reason()),
            AnchorError::Underpriced(reason()),
            AnchorError::Missing(Epoch::GENESIS),
            AnchorError::Funds { have: 1, need: 2 },
            AnchorError::FeeCap { need: 2, cap: 1 },
            AnchorError::Refused(reason()),
            AnchorError::WrongChain { expected: "1".into(), found: "2".into() },
            AnchorError::Mismatch(reason()),
        ];
        let held: Vec<&str> = all
            .iter()
            .filter(|error| !error.is_transient() && !error.is_permanent())
            .map(AnchorError::kind)
            .collect();
        assert_eq!(held, ["funds", "fee_cap"]);
        assert!(all.iter().all(|error| !(error.is_transient() && error.is_permanent())));
    }

    #[test]
    fn a_reason_is_bounded_and_printable() {
        let long = Reason::new("ä\u{1b}[31m\n\u{202e}".repeat(1_000));
        assert!(!long.as_str().contains('\u{202e}'));
        assert!(long.as_str().len() <= limits::REASON_BYTES);
        assert!(!long.as_str().contains(char::is_control));
    }
}
