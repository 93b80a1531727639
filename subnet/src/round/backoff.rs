//! When to restart a scorer that raises on every answer, in a live subnet or a competition.

/// The longest wait between two restarts, in epochs.
const BACKOFF_MAX: u64 = 4;

/// Spaces out the restarts of a scorer that keeps raising on every answer.
#[derive(Clone, Copy, Debug, Default)]
pub struct Backoff {
    next_epoch: u64,
    epochs: u64,
}

impl Backoff {
    /// Returns whether a restart is due, and if so puts off the next one.
    pub fn allows(&mut self, epoch: u64) -> bool {
        if epoch < self.next_epoch {
            return false;
        }
        self.epochs = self.epochs.saturating_mul(2).clamp(1, BACKOFF_MAX);
        self.next_epoch = epoch.saturating_add(self.epochs);
        true
    }
}
