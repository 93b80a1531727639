//! Why stored history cannot answer a question.

use ganglion_consensus::ledger::PrizeError;
use ganglion_storage::StoreError;

use super::sources::RowsError;

/// A failure to read past epochs, or to sum them.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The question contradicts itself.
    #[error("{0}")]
    Invalid(String),
    /// A future epoch could still fall into the period.
    #[error("{0}")]
    PeriodOpen(String),
    /// The period begins in the subnet's parent.
    #[error("{0}")]
    BeforeRelaunch(String),
    /// No era has the totals of the period.
    #[error("{0}")]
    NoEra(String),
    /// This node does not keep the data.
    #[error("{0}")]
    Gone(String),
    /// A stored result is damaged, in words that anybody may read.
    #[error("{0}")]
    Damaged(String),
    /// Stored data cannot be decoded.
    #[error("{0}")]
    Corrupt(String),
    /// The rules of an epoch do not allow counting from submission.
    #[error("the prize cannot count from submission: {0}")]
    Prize(#[from] PrizeError),
    /// Neither this node nor its peers have some rows.
    #[error(transparent)]
    Rows(#[from] RowsError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}
