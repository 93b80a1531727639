//! Weight commits that have not been revealed yet (state table 6).

use ganglion_types::{Digest, Epoch, Hotkey, Uid};

use super::state::State;

/// Identifies an open weight commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CommitKey {
    /// The uid of the validator that committed.
    pub uid: Uid,
    /// The id of the mechanism that the weights are for.
    pub mechid: u16,
    /// The epoch whose cut contained the commit.
    pub epoch: Epoch,
}

/// An open weight commit: one that has neither been revealed nor expired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Commit {
    /// The hotkey that signed the commit. The uid may have rotated to another since.
    pub hotkey: Hotkey,
    /// The hash that the revealed weights, score root and salt must match.
    pub commitment: Digest,
    /// The signer's sequence number for the commit.
    pub seq: u64,
    /// The latest public element of the signer's task-seed chain when the commit was executed. The
    /// reveal's preimage must hash to it, even if the signer has started a new chain since.
    pub seed: Digest,
    /// The epoch that `seed` belongs to. It is earlier than the commit's epoch.
    pub seed_epoch: Epoch,
    /// The parameter `marking.marks` in the commit's epoch. Above 0, the reveal must carry a sheet.
    pub marks: u16,
}

impl State {
    /// Returns the open commit with this key, if any.
    #[must_use]
    pub fn commit(&self, key: &CommitKey) -> Option<&Commit> {
        self.commits.get(key)
    }

    /// All open commits, by uid, mechanism and epoch.
    pub fn commits(&self) -> impl Iterator<Item = (&CommitKey, &Commit)> {
        self.commits.iter()
    }

    /// The open commits of a uid, by mechanism and epoch.
    pub fn commits_of(&self, uid: Uid) -> impl Iterator<Item = (&CommitKey, &Commit)> {
        let first = CommitKey { uid, mechid: 0, epoch: Epoch::GENESIS };
        let last = CommitKey { uid, mechid: u16::MAX, epoch: Epoch::new(u64::MAX) };
        self.commits.range(first..=last)
    }

    /// The epoch of a uid's newest weight vector or open commit, or of its registration if it has
    /// neither. Commits that expired or were closed by evidence do not count.
    #[must_use]
    pub fn last_statement(&self, uid: Uid) -> Epoch {
        let row =
            self.participant(uid).map_or(Epoch::GENESIS, |participant| participant.last_update);
        self.commits_of(uid).map(|(key, _)| key.epoch).fold(row, Epoch::max)
    }
}
