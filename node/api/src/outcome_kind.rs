//! Converts the `outcome` of an operation, which the API's JSON carries as text.

use ganglion_base::diagnostics::Code;

use crate::types::{OUTCOME_GAP, OUTCOME_SUPERSEDED};

/// What became of an operation that a cut included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutcomeKind {
    /// It took effect.
    Done,
    /// It had no effect because a lower nonce was missing. A later cut may execute it.
    Gap,
    /// Another operation in the same cut used its nonce.
    Superseded,
    /// The node no longer knows the outcome.
    Unknown,
    /// It had no effect, for the reason that the text gives.
    Failed,
}

impl OutcomeKind {
    /// Returns the kind of an `outcome`, such as `done`.
    #[must_use]
    pub fn of(outcome: &str) -> Self {
        match outcome {
            "done" => Self::Done,
            "unknown" => Self::Unknown,
            _ if outcome.starts_with(OUTCOME_GAP) => Self::Gap,
            _ if outcome.starts_with(OUTCOME_SUPERSEDED) => Self::Superseded,
            _ => Self::Failed,
        }
    }
}

/// Rejections that are permanent for an operation that was once admissible. After any other, such
/// as a balance below the minimum, a later cut may still admit it.
pub const FINAL_REFUSALS: [Code; 6] = [
    Code::RULE_NONCE,
    Code::RULE_EXPIRED,
    Code::RULE_NO_ACCOUNT,
    Code::RULE_NOT_REGISTERED,
    Code::RULE_ALREADY_REGISTERED,
    Code::RULE_STALE_WORK,
];
