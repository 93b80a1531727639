//! Records in `jump.json` why the node could not sync or continue from a snapshot. `ganglion recover`
//! reports the reason. A recorded conflict between histories blocks further attempts, even after a
//! restart.

use std::path::Path;

use ganglion_base::files::{self, Access};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_persist::snapshots::join::{Conflict, JumpError, OBJECTION_TIME, Setback};
use ganglion_types::Epoch;
use serde::{Deserialize, Serialize};

use super::LOG;

const FILE_NAME: &str = "jump.json";
const FILE_BYTES_MAX: u64 = 64 << 10;

/// The reason why the last attempt to continue from a snapshot failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Obstacle {
    /// The obstacle no longer applies once the node has stored this epoch.
    pub until: u64,
    /// The checkpoint that was configured when the attempt failed. Configuring a different one that
    /// is ahead of the node clears the obstacle.
    pub checkpoint: Option<String>,
    /// Whether peers proved two conflicting histories, which blocks all further attempts.
    pub is_conflict: bool,
    /// A description of the cause for the operator.
    pub cause: String,
    /// Whether the node's disk or its access to a chain failed, which the operator can repair.
    #[serde(skip)]
    is_local: bool,
}

impl Obstacle {
    /// The advice shown to the operator for any obstacle that is stored in `jump.json`.
    pub const REMEDY: &str = "Stop the node and run `ganglion join` with a fresh invitation from \
        an operator whom you trust, or set `checkpoint` to the one in it. The node keeps its keys, \
        settings and history, but quarantines a history that contradicts the checkpoint.";

    pub(super) fn new(error: &JumpError, epoch: u64, checkpoint: Option<Checkpoint>) -> Self {
        let checkpoint = checkpoint.map(|checkpoint| checkpoint.to_string());
        let next = epoch.saturating_add(1);
        let is_local = matches!(error, JumpError::Store(_) | JumpError::AnchorsUnreadable(_));
        let Setback { until, is_conflict } = Setback::new(error, Epoch::new(epoch));

        let cause = match error {
            JumpError::Conflict(Conflict { epoch, cuts: [first, second] }) => format!(
                "Epoch {epoch} has two certified cuts, {} and {}, so this node neither syncs nor \
                 continues from a snapshot: former validators may have signed a second history",
                first.to_hex(),
                second.to_hex()
            ),
            JumpError::NoCheckpoint(_) => {
                format!("This node stores no further epoch: {error}. Peers may have pruned it")
            }
            JumpError::Unconfirmed(_) => format!(
                "This node cannot tell which history to follow from epoch {next}: {error}. It \
                 follows the only proven one after {} minutes",
                OBJECTION_TIME.as_secs() / 60
            ),
            JumpError::AnchorsDiffer(_) | JumpError::AnchorsUnreadable(_) => {
                format!("This node cannot tell which history to follow from epoch {next}: {error}")
            }
            _ => format!(
                "Peers have pruned epoch {next}, and this node cannot continue from a snapshot: {error}"
            ),
        };
        Self { until: until.get(), checkpoint, is_conflict, cause, is_local }
    }

    pub(super) const fn setback(&self) -> Setback {
        Setback { until: Epoch::new(self.until), is_conflict: self.is_conflict }
    }

    /// Returns the notice text: the cause, followed by advice for the operator.
    pub(super) fn notice(&self) -> String {
        let repair = "Repair that; the node tries again by itself.";
        let remedy = if self.is_local { repair } else { Self::REMEDY };
        format!("{}. {remedy}", self.cause)
    }

    /// Reads the obstacle recorded in the data directory `dir`. Returns `None` unless it still
    /// applies to a node with this last `epoch` and `checkpoint`.
    #[must_use]
    pub fn read(dir: &Path, epoch: u64, checkpoint: Option<Checkpoint>) -> Option<Self> {
        let bytes = files::read_bytes(&dir.join(FILE_NAME), FILE_BYTES_MAX).ok()?;
        let stored: Self = serde_json::from_slice(&bytes).ok()?;
        let usable = checkpoint.filter(|checkpoint| checkpoint.epoch().get() > epoch);
        let is_answered = usable.is_some_and(|new| Some(new.to_string()) != stored.checkpoint);
        (epoch < stored.until && !is_answered).then_some(stored)
    }

    /// Writes `jump.json`, or deletes it if the obstacle is absent or local. A write failure is
    /// only logged, because the operator still sees the notice.
    pub(super) fn store(obstacle: Option<&Self>, dir: &Path) {
        let path = dir.join(FILE_NAME);
        let Some(obstacle) = obstacle.filter(|obstacle| !obstacle.is_local) else {
            // A failed deletion is ignored, because `read` skips a record that no longer applies.
            return drop(std::fs::remove_file(path));
        };
        let bytes = serde_json::to_vec_pretty(obstacle).unwrap_or_default();
        if let Err(error) = files::write_atomic(&path, &bytes, Access::Shared, true) {
            tracing::warn!(target: LOG, %error, "cannot record why this node is behind");
        }
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::CutId;

    use super::*;

    #[test]
    fn only_a_new_and_later_checkpoint_or_the_epoch_itself_ends_a_conflict() {
        let dir = tempfile::tempdir().unwrap();
        let at = |epoch| Some(Checkpoint::Cut(Epoch::new(epoch), CutId::new([1; 32])));
        let conflict = Conflict { epoch: Epoch::new(50), cuts: [CutId::new([2; 32]); 2] };
        let obstacle = Obstacle::new(&JumpError::Conflict(conflict), 10, at(20));
        Obstacle::store(Some(&obstacle), dir.path());
        let applies = |epoch, checkpoint| Obstacle::read(dir.path(), epoch, checkpoint).is_some();
        assert!(
            applies(10, at(20)) && applies(10, None) && applies(10, at(5)) && applies(49, None)
        );
        assert!(!applies(10, at(60)) && !applies(50, at(20)));
    }

    #[test]
    fn a_local_failure_does_not_suggest_a_new_invitation() {
        let asks = |error| Obstacle::new(&error, 5, None).notice().contains("invitation");
        assert!(asks(JumpError::NoSnapshot));
        assert!(!asks(JumpError::AnchorsUnreadable("refused".into())));
    }
}
