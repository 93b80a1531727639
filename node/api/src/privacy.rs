//! Decides who may read a submission (`docs/spec/submissions.md`, "Private submissions").

use ganglion_consensus::ledger::{Reign, State, Submission, SubmissionStatus, TrackState};
use ganglion_types::{Hotkey, Uid};

/// Returns the parameter `competition.private_epochs`; 0 outside a competition.
#[must_use]
pub fn private_epochs(state: &State) -> u32 {
    state.hyperparameters().extensions.competition.map_or(0, |rules| rules.private_epochs)
}

/// Returns whether only winners become public, as with heats or with `private_epochs`.
#[must_use]
pub fn has_private_entries(state: &State) -> bool {
    state.has_heats() || private_epochs(state) > 0
}

/// Returns the former leaders' submissions that outlive their rows, each track's newest first. Each
/// comes with the uid that its miner had.
pub fn former_winners(state: &State) -> impl Iterator<Item = (Uid, Submission)> {
    TrackState::all(state)
        .flat_map(TrackState::former_leaders)
        .filter_map(Reign::winning_submission)
}

/// Returns a track's leader and former leaders, newest first.
pub fn reigns(track: TrackState<'_>) -> impl Iterator<Item = &Reign> {
    track.leader().into_iter().chain(track.former_leaders())
}

/// Returns the submission with which a track's leader leads, and its uid. It may be private.
#[must_use]
pub fn leading_submission<'a>(
    state: &'a State,
    track: TrackState<'_>,
) -> Option<(Uid, &'a Submission)> {
    let reign = track.leader()?;
    let (uid, row) = state.submissions().get_key_value(&reign.uid?)?;
    (reign.submission == Some(row.commitment)).then_some((*uid, row))
}

/// The access rule for one submission's content, and for messages that may quote it.
#[derive(Clone, Copy, Debug)]
pub struct Privacy<'a> {
    state: &'a State,
    author: Option<Uid>,
    /// Whether only the author and the committee may read the submission.
    pub is_private: bool,
    /// Whether it waits for its heat, so that not even the committee may read it. A copy can
    /// therefore only enter a later heat.
    pub is_sealed: bool,
    /// For the leader of a private competition, the first epoch in which the submission is public.
    pub released_at: Option<u64>,
}

impl<'a> Privacy<'a> {
    /// Determines the access rule for the submission in `row`.
    #[must_use]
    pub fn of(state: &'a State, row: &Submission) -> Self {
        if !has_private_entries(state) {
            return Self {
                state,
                author: None,
                is_private: false,
                is_sealed: false,
                released_at: None,
            };
        }
        let epochs = u64::from(private_epochs(state));
        // A hotkey that was rotated out can register again and submit the same commitment, so the
        // earliest row determines the author. After a relaunch both rows have the same epoch, and
        // the row that the signing hotkey does not own now is the original.
        let rows = state.submissions().iter();
        let signer = state.uid_of(&row.author);
        let mut rows = rows
            .filter(|(_, entry)| entry.commitment == row.commitment && entry.author == row.author);
        let first =
            rows.clone().min_by_key(|(uid, entry)| (entry.submitted_at, Some(**uid) == signer));
        let author = first.map(|(uid, _)| *uid);
        // Under rules 3, bytes that have led are released whichever row they led with.
        let has_won = |reign: &Reign| {
            reign.submission == Some(row.commitment)
                && reign.winning_submission().is_some_and(|(_, winner)| winner.author == row.author)
        };
        let leaders = TrackState::all(state).filter_map(TrackState::leader);
        let led = leaders.filter(|reign| reign.uid == author || has_won(reign));
        let released_at = led.map(|reign| reign.since.get().saturating_add(epochs)).min();
        let is_released = first
            .is_some_and(|(_, entry)| entry.status == SubmissionStatus::Replaced)
            || TrackState::all(state).flat_map(TrackState::former_leaders).any(has_won)
            || released_at.is_some_and(|epoch| epoch <= state.next_epoch().get());
        // A repeated record may be in another track's heat, which could not go on without the bytes.
        let is_queued =
            first.is_some() && rows.all(|(_, entry)| entry.status == SubmissionStatus::Queued);
        let is_sealed = state.has_heats() && is_queued && !is_released;
        Self { state, author, is_private: !is_released, is_sealed, released_at }
    }

    /// Returns whether the owner of `hotkey` may read the submission.
    #[must_use]
    pub fn admits(&self, hotkey: &Hotkey) -> bool {
        !self.is_private
            || self.state.uid_of(hotkey).is_some_and(|uid| Some(uid) == self.author)
            || (!self.is_sealed && reads_all(self.state, hotkey))
    }

    /// Returns a phrase for messages about a private submission, such as `private until epoch 9`.
    #[must_use]
    pub fn describe(&self) -> String {
        self.released_at.map_or_else(
            || "private, and only a winner is released".into(),
            |epoch| format!("private until epoch {epoch} begins, or until it loses the lead"),
        )
    }
}

/// Returns whether `hotkey` is a committee member that may read every private submission that is not
/// sealed.
///
/// Membership alone does not imply stake: the owner's permit and permits from a `[registry]` ignore
/// `stake_threshold`, and a revision can lower that threshold freely. A reader therefore needs the
/// threshold and, unless the committee approves its members, 1 % of the genesis stake. A relaunched
/// subnet requires only the threshold, because its larger genesis stake would exclude former
/// readers.
#[must_use]
pub fn reads_all(state: &State, hotkey: &Hotkey) -> bool {
    let rules = state.hyperparameters();
    let stakes = state.manifest().participants.iter().map(|participant| participant.stake.get());
    state.uid_of(hotkey).and_then(|uid| state.participant(uid)).is_some_and(|participant| {
        participant.is_member()
            && participant.stake >= rules.stake_threshold
            && (rules.extensions.committee.approval
                || state.manifest().succession().is_some()
                || participant.stake.get() >= stakes.fold(0, u64::saturating_add) / 100)
    })
}
