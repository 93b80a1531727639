//! What a wallet tells its user.

use ganglion_base::exit::Failure;

use crate::signed::Signed;

/// Where a wallet's messages go, such as a terminal.
pub trait Console: std::fmt::Debug + Send + Sync {
    /// Shows a remark or a warning.
    fn note(&self, text: &str);

    /// Writes the report of an operation. Its journal entry stays unless this succeeds.
    fn report(&self, text: &str) -> Result<(), Failure>;

    /// Returns a line whose text each call replaces. Dropping it removes the line.
    fn progress_line(&self) -> Box<dyn FnMut(&str)>;

    /// A node has accepted the operation, and the wallet now waits for its outcome.
    fn accepted(&self, signed: &Signed);

    /// The wallet has stopped waiting, and the operation may still take effect.
    fn outcome_unknown(&self, signed: &Signed);
}
