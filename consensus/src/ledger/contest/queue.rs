//! Submissions, and the order in which they wait (`docs/spec/competitions.md`, section 5).

use std::collections::BTreeMap;

use ganglion_types::extensions::Rules;
use ganglion_types::{Competition, Digest, Epoch, Hotkey, Uid, inject};

use super::super::receipt::Refusal;
use super::super::state::State;
use super::super::tracks::TrackState;
use super::{HeatExit, TrialScores};

/// The wait of the smallest submissions, unless `fetch_epochs` is lower.
const FETCH_EPOCHS_MIN: u64 = 2;

/// A miner's submission. It is stored until the miner submits again or leaves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Submission {
    /// The hotkey that the commitment is bound to. After a rotation the uid has another.
    pub author: Hotkey,
    /// The hash of the author's hotkey and the content digest.
    pub commitment: Digest,
    /// The size of the packed submission in bytes.
    pub size: u64,
    /// The epoch of the cut that contains the `submit` operation.
    pub submitted_at: Epoch,
    /// The stage that the submission has reached.
    pub status: SubmissionStatus,
    /// The first epoch whose rounds count for its trial; `None` until that is scheduled. Before
    /// `rules = 6`, a queued submission can have one, which is the earliest possible start.
    pub starts: Option<Epoch>,
    /// The number of counted epochs in the trial.
    pub epochs: u16,
    /// The submission's lead over the leader so far, or at the verdict, in millionths; 0 if it won
    /// when there was no leader.
    pub lead: i32,
    /// The epoch in which the submission won or lost its trial.
    pub decided_at: Option<Epoch>,
    /// Each validator's comparisons with the leader, while the submission is on trial.
    pub tallies: BTreeMap<Uid, Tally>,
    /// The scores of the trial so far, or at the verdict; `None` under `rules = 1`.
    pub scores: Option<TrialScores>,
    /// Under `rules = 2`, the epochs of the trial in which the leader failed, counted up to 4.
    pub leader_failures: u8,
    /// Under `rules = 3`, whether the figures are those of the second trial, which confirms a win.
    pub is_second_trial: bool,
    /// Under rules 4 and 5, the score of an earlier entry that lost only for lack of evidence, in
    /// millionths. This one must beat that entry by the margin.
    pub unproven_score: u32,
    /// Under rules 4 and 5, the score with which the miner's previous submission lost; 0 if none did.
    pub(in crate::ledger) previous_score: u32,
    /// Whether a win keeps the submission available after this row is gone.
    pub(in crate::ledger) is_kept_as_winner: bool,
    /// Under `rules = 6`, how it left its heat.
    pub exit: Option<HeatExit>,
}

/// The stage that a submission has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubmissionStatus {
    /// The submission is waiting for its trial.
    Queued,
    /// Validators compare the submission with the leader, or fetch it for its heat.
    OnTrial,
    /// The submission won its trial and is the current leader.
    Leading,
    /// The submission was the leader, but its lead has ended.
    Replaced,
    /// The submission lost its trial.
    Lost,
}

/// One validator's comparisons of a submission with the leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// The number of comparisons, one per counted epoch.
    pub epochs: u16,
    /// The sum of the leads, in millionths. Under `rules = 3`, `epochs` times the lead of the sums.
    pub sum: i64,
    /// Under `rules = 2`, the sum of the submission's scores, in millionths.
    pub own: u64,
    /// Under `rules = 2`, the sum of the leader's scores.
    pub leader: u64,
    /// Under `rules = 2`, the sum of the squared differences between the two. Only under `rules = 3`,
    /// each difference is less the margin. Under `rules = 5`, only those in the leader's favour count.
    pub squares: u64,
    /// Under `rules = 5`, the comparisons in which the submission exceeded the margin.
    pub(in crate::ledger) rounds_won: u16,
    /// Under `rules = 5`, the comparisons in which it scored below the leader.
    pub(in crate::ledger) rounds_lost: u16,
}

impl Tally {
    /// The mean lead, in millionths.
    #[must_use]
    pub fn mean(&self) -> i32 {
        let mean = self.sum.checked_div(self.epochs.into());
        mean.and_then(|mean| i32::try_from(mean).ok()).unwrap_or(0)
    }
}

impl SubmissionStatus {
    /// Every status, in order of wire number, which starts at 1.
    pub const ALL: &[Self] =
        &[Self::Queued, Self::OnTrial, Self::Leading, Self::Replaced, Self::Lost];

    /// The name in JSON and metrics.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Queued => "queued",
            Self::OnTrial => "on_trial",
            Self::Leading => "leading",
            Self::Replaced => "replaced",
            Self::Lost => "lost",
        }
    }

    /// Whether validators run a submission with this status.
    #[must_use]
    pub const fn is_evaluated(self) -> bool {
        matches!(self, Self::OnTrial | Self::Leading)
    }

    /// Whether a submission with this status is in the queue, which includes those on trial.
    #[must_use]
    pub const fn is_pending(self) -> bool {
        matches!(self, Self::Queued | Self::OnTrial)
    }
}

/// The epochs that validators have to fetch a submission of `size` bytes.
#[must_use]
pub fn fetch_epochs(rules: Rules, table: &Competition, size: u64) -> u64 {
    let most = u64::from(table.fetch_epochs);
    if rules < Rules::V3 {
        return most;
    }
    let needed = most.saturating_mul(size).div_ceil(table.max_bytes.max(1));
    needed.max(FETCH_EPOCHS_MIN).min(most)
}

impl Submission {
    pub(super) const fn queued(
        author: Hotkey,
        commitment: Digest,
        size: u64,
        epoch: Epoch,
    ) -> Self {
        Self {
            author,
            commitment,
            size,
            submitted_at: epoch,
            status: SubmissionStatus::Queued,
            starts: None,
            epochs: 0,
            lead: 0,
            decided_at: None,
            tallies: BTreeMap::new(),
            scores: None,
            leader_failures: 0,
            is_second_trial: false,
            unproven_score: 0,
            previous_score: 0,
            is_kept_as_winner: false,
            exit: None,
        }
    }

    /// Discards the comparisons made so far.
    pub(in crate::ledger) fn restart(&mut self) {
        self.epochs = 0;
        self.lead = 0;
        self.scores = None;
        self.leader_failures = 0;
        self.is_second_trial = false;
        self.unproven_score = 0;
        self.tallies.clear();
    }
}

impl TrackState<'_> {
    /// The track's part of [`State::queue`].
    #[must_use]
    pub fn queue(self) -> Vec<Uid> {
        self.state.queue().into_iter().filter(|uid| self.contains(*uid)).collect()
    }

    /// The track's part of [`State::contestants`].
    #[must_use]
    pub fn contestants(self) -> Vec<Uid> {
        let leader = self.leader_uid().filter(|uid| self.state.submissions.contains_key(uid));
        let has_begun = |uid: &Uid| {
            self.state.submissions.get(uid).and_then(|row| row.starts)
                <= Some(self.state.next_epoch())
        };
        leader.into_iter().chain(self.on_trial().into_iter().filter(has_begun)).collect()
    }

    /// The entries on trial, in the order of the queue. Under `rules = 6` they are the heat.
    #[must_use]
    pub fn on_trial(self) -> Vec<Uid> {
        let mut queue = self.queue();
        queue.retain(|uid| self.state.submission_status(*uid) == Some(SubmissionStatus::OnTrial));
        queue
    }
}

impl State {
    /// Every miner's latest submission, by uid.
    #[must_use]
    pub const fn submissions(&self) -> &BTreeMap<Uid, Submission> {
        &self.submissions
    }

    /// The uids whose submissions are on trial or wait for it, in order.
    #[must_use]
    pub fn queue(&self) -> Vec<Uid> {
        let pending =
            self.submissions.iter().filter(|(_, submission)| submission.status.is_pending());
        let carried = self.carried_queue_positions();
        let mut queue: Vec<_> = pending
            .map(|(uid, submission)| (submission.submitted_at, carried.get(uid), *uid))
            .collect();
        queue.sort_unstable();
        inject!(Bug::QueueByUid, queue.sort_unstable_by_key(|(.., uid)| *uid));
        queue.into_iter().map(|(.., uid)| uid).collect()
    }

    /// The uids whose submissions validators run in the next epoch: for each track, the leader and
    /// then the trials that have begun, in order.
    #[must_use]
    pub fn contestants(&self) -> Vec<Uid> {
        TrackState::active(self).flat_map(TrackState::contestants).collect()
    }

    /// The proof-of-work difficulty of a submission in the next cut, as expected number of hashes;
    /// `None` outside a competition.
    #[must_use]
    pub fn submission_difficulty(&self) -> Option<u64> {
        let rules = self.hyperparameters().extensions.competition?;
        let pending = self.submissions.values().filter(|submission| submission.status.is_pending());
        Some(rules.difficulty(pending.count()))
    }

    pub(in crate::ledger) fn submission_status(&self, uid: Uid) -> Option<SubmissionStatus> {
        self.submissions.get(&uid).map(|submission| submission.status)
    }

    /// Executes `submit`.
    pub(in crate::ledger) fn submit(
        &mut self,
        uid: Uid,
        author: Hotkey,
        commitment: Digest,
        size: u64,
    ) -> Result<(), Refusal> {
        if !self.is_miner(uid) {
            return Err(Refusal::NotMiner);
        }
        let track = self.track_of(uid);
        if !self.track(track).is_active() {
            return Err(Refusal::NoTrack);
        }
        let pause = self.paused_until(uid);
        inject!(Bug::LoserResubmitsAtOnce, pause = None);
        if let Some(until) = pause {
            return Err(Refusal::Paused { until });
        }

        if self.is_leader(uid) && self.rules() >= Rules::V2 {
            self.end_lead(track);
            let ended = self.lead_mut(track).former.first_mut();
            inject!(Bug::ResubmitKeepsShare, ended = None);
            if let Some(reign) = ended {
                // Otherwise it could fill the former leaders' shares by winning again and again.
                reign.uid = None;
            }
        }

        let status = self.submission_status(uid);
        inject!(Bug::FrozenReplaced, status = None);
        if let Some(status) = status
            && status.is_evaluated()
        {
            return Err(Refusal::Frozen { is_leading: status == SubmissionStatus::Leading });
        }

        let mut submission = Submission::queued(author, commitment, size, self.next_epoch());
        submission.is_kept_as_winner = self.rules() >= Rules::V3;
        if (Rules::V4..Rules::V6).contains(&self.rules()) && status == Some(SubmissionStatus::Lost)
        {
            let scores = self.submissions.get(&uid).and_then(|previous| previous.scores);
            submission.previous_score = scores.map_or(0, |scores| scores.own);
        }
        self.submissions.insert(uid, submission);
        Ok(())
    }
}
