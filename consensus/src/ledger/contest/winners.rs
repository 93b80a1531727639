//! Keeps a winning submission available after its miner has submitted again or left
//! (`docs/spec/submissions.md`, "Private submissions").

use ganglion_types::{Epoch, Hotkey, Uid};

use super::{Reign, Submission, SubmissionStatus};

/// What a node needs, besides the commitment, to serve a submission whose row is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::ledger) struct WinningEntry {
    pub(in crate::ledger) uid: Uid,
    pub(in crate::ledger) author: Hotkey,
    pub(in crate::ledger) size: u64,
    pub(in crate::ledger) submitted_at: Epoch,
}

impl WinningEntry {
    /// `None` for a submission from before `rules = 3`, which keeps its terms.
    pub(super) fn of(uid: Uid, row: &Submission) -> Option<Self> {
        let Submission { author, size, submitted_at, .. } = *row;
        row.is_kept_as_winner.then_some(Self { uid, author, size, submitted_at })
    }
}

impl Reign {
    /// The submission with which the reign was won, and the uid that its miner had then. `None`
    /// unless it was submitted under `rules = 3`.
    #[must_use]
    pub fn winning_submission(&self) -> Option<(Uid, Submission)> {
        let WinningEntry { uid, author, size, submitted_at } = self.entry?;
        let row = Submission {
            status: self.until.map_or(SubmissionStatus::Leading, |_| SubmissionStatus::Replaced),
            lead: self.lead,
            decided_at: Some(self.since),
            scores: self.scores,
            ..Submission::queued(author, self.submission?, size, submitted_at)
        };
        Some((uid, row))
    }
}
