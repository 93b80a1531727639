//! Former names and wrappers that remain for programs written against earlier releases.

use crate::limits::RECONCILIATION_BYTES;
use crate::op::PowChallenge;

#[deprecated(note = "renamed to `injected`")]
pub use crate::injected as planted;

/// Former name of [`RECONCILIATION_BYTES`].
#[deprecated(note = "renamed to `RECONCILIATION_BYTES`")]
pub const TRADE_BYTES: usize = RECONCILIATION_BYTES;

/// Former name of `PermitStatus`.
#[deprecated(note = "renamed to `PermitStatus`")]
pub use crate::registry::PermitStatus as Standing;

impl PowChallenge {
    /// Former name of [`Self::is_solved_by`].
    #[deprecated(note = "renamed to `is_solved_by`")]
    #[must_use]
    pub fn holds(&self, nonce: u64, difficulty: u64) -> bool {
        self.is_solved_by(nonce, difficulty)
    }
}
