//! The leader rule, the burn and the trials of submissions (`docs/spec/competitions.md`).
//!
//! ```text
//! Yuma ──► streaks (live miners) or heats (submissions) ──► leader ──► claims on the emission
//! end of the epoch: if no heat runs, the waiting entries form one
//! ```
//!
//! `heats` decides who wins, from the `ranking` and from each entry's trial against the leader
//! (`sequential`, `monotone`). The queue and the back pay of rules 1 to 5 are in `older`.

mod claims;
mod comparisons;
mod heat_terms;
mod heats;
mod judge;
mod leaders;
mod monotone;
mod older;
pub(crate) mod outage;
mod pauses;
mod queue;
mod ranking;
mod recent;
mod round_scores;
mod sequential;
mod stakes;
mod standings;
mod streaks;
mod terms;
mod trials;
mod winners;

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::extensions::{MILLION, Rules};
use ganglion_types::{Digest, Epoch, Hotkey, Role, TrackFlags, TrackId, Uid, inject};

pub use claims::steady_pay;
pub(super) use claims::{TOTAL_INCENTIVE, redistribute};
pub use heat_terms::{HeatTerms, PARALLEL_FETCHES};
pub use heats::{ExitReason, HeatExit};
pub use judge::Judge;
pub use monotone::score_to_exceed;
pub use older::back_pay::{Entrant, PrizeError, Recipient, Settlement, waiting};
pub use queue::{Submission, SubmissionStatus, Tally, fetch_epochs};
pub(super) use recent::RecentScore;
pub use round_scores::RoundScores;
pub use standings::{Contender, ResultExtensions, Standings};
pub use streaks::Streak;
pub use terms::longest as longest_sequential_trial;
pub(super) use trials::TrialConditions;
pub use trials::TrialScores;
pub(super) use winners::WinningEntry;

use self::stakes::Stakes as _;
use super::state::State;
use super::tracks::TrackState;

/// The maximum number of former leaders that the state stores.
pub const FORMER_LEADERS_MAX: usize = 32;

/// The bits of a sequence number by which a validator states that it has no valid scores.
pub const EXPIRED_WEIGHTS: u64 = 3 << 62;

/// The validators whose weights in this cut come from a new evaluation.
pub(super) type Evaluations = BTreeMap<Uid, Evaluation>;

/// A round that a validator has scored.
#[derive(Debug)]
pub(super) struct Evaluation {
    pub(super) epoch: Epoch,
    /// The contestants' scores; empty except in a competition under `rules = 2`.
    pub(super) scores: BTreeMap<Uid, u32>,
    /// The tracks for which the round was void.
    pub(super) unscored: BTreeSet<TrackId>,
}

impl Evaluation {
    pub(super) fn new(epoch: Epoch, flags: &TrackFlags) -> Self {
        inject!(Bug::TrackUnscoredCounts, flags = &TrackFlags::default());
        Self { epoch, scores: BTreeMap::new(), unscored: flags.unscored.clone() }
    }

    fn score(&self, uid: Option<Uid>) -> u32 {
        uid.and_then(|uid| self.scores.get(&uid).copied()).unwrap_or(0)
    }
}

/// One participant's period as leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Reign {
    /// The leader's uid; `None` once its membership has ended, it is no longer a miner, or it gave
    /// up this lead by submitting again.
    pub uid: Option<Uid>,
    /// The leader's hotkey when it took the lead.
    pub hotkey: Hotkey,
    /// The first epoch in which it was paid as leader.
    pub since: Epoch,
    /// The epoch in which the lead ended; `None` for the current leader.
    pub until: Option<Epoch>,
    /// Its winning lead over the previous leader, in millionths; 0 if there was no leader.
    pub lead: i32,
    /// The commitment of its submission; `None` for a live miner.
    pub submission: Option<Digest>,
    /// The scores of the trial that it won; `None` for a live miner, and under `rules = 1`.
    pub scores: Option<TrialScores>,
    pub(super) entry: Option<WinningEntry>,
}

/// The state of `[payout]` for one track.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Lead {
    /// The current leader. Its `uid` is always `Some`.
    pub(super) leader: Option<Reign>,
    /// The former leaders, newest first.
    pub(super) former: Vec<Reign>,
    pub(super) streaks: BTreeMap<Uid, Streak>,
    /// With cross-marking, the leader's outages by validator. Empty records are not stored.
    pub(super) outages: BTreeMap<Uid, outage::Outage>,
    /// Yuma's incentives in the last epoch, where above 0. The first track has those of all.
    pub(super) incentives: BTreeMap<Uid, u16>,
    /// The moving average of the leading submission's score, under `rules = 2`.
    pub(super) score: Option<u32>,
    /// Under `rules = 3`, the leading submission's recent scores by validator.
    pub(super) recent: BTreeMap<Uid, RecentScore>,
    /// The validators that have set a new vector since the last counted epoch, where those
    /// accumulate.
    pub(super) evaluated: BTreeSet<Uid>,
    /// The first epoch in which each loser of a recent heat may submit again. The first track has
    /// those of all.
    pub(super) pauses: BTreeMap<Uid, Epoch>,
    /// The last epoch before `rules = 6`, for as long as an entry from then is undecided. Only the
    /// first track has it.
    pub(super) back_pay_through: Option<Epoch>,
}

impl State {
    fn compares_mean_scores(&self) -> bool {
        self.rules() >= Rules::V3 && self.hyperparameters().extensions.competition.is_some()
    }

    /// Whether a commit with this sequence number costs its epoch's dividend. Only the validator
    /// can tell a long round from none, so nobody else can trigger this.
    pub(super) fn is_idle_while_entries_wait(&self, seq: u64) -> bool {
        inject!(Bug::IdleValidatorPaid, return false);
        self.rules() >= Rules::V5
            && seq & EXPIRED_WEIGHTS == EXPIRED_WEIGHTS
            && self.submissions.values().any(|submission| submission.status.is_pending())
    }

    /// A uid's payment in the last epoch or, with `[payout]`, its incentive.
    pub(super) fn merit(&self, uid: Uid) -> u64 {
        // A loser keeps its incentive until validators finish their next round.
        let is_paused = self.paused_until(uid).is_some();
        inject!(Bug::LoserKeepsMerit, is_paused = false);
        if is_paused {
            0
        } else if self.hyperparameters().extensions.active_payout().is_some() {
            self.lead.incentives.get(&uid).copied().unwrap_or(0).into()
        } else {
            self.participant(uid).map_or(0, |participant| participant.emission.get())
        }
    }

    /// Removes a uid's miner state: its lead, former leader's shares, streak, incentive and
    /// submission.
    pub(super) fn withdraw_miner(&mut self, uid: Uid) {
        let track = self.track_of(uid);
        if self.is_leader(uid) {
            self.end_lead(track);
        }
        let lead = self.lead_mut(track);
        for reign in lead.former.iter_mut().filter(|reign| reign.uid == Some(uid)) {
            reign.uid = None;
        }
        lead.streaks.remove(&uid);
        self.lead.incentives.remove(&uid);
        let left = self.submissions.remove(&uid);
        inject!(Bug::LeavingEndsPause, return);
        if self.has_heats() && left.is_some_and(|row| row.status == SubmissionStatus::OnTrial) {
            self.pause(uid);
        }
    }

    /// Removes all contest data of a uid that changes hands, including its tallies as a validator.
    pub(super) fn clear_contest(&mut self, uid: Uid) {
        self.withdraw_miner(uid);
        self.lead.pauses.remove(&uid);
        for lead in self.leads_mut() {
            lead.evaluated.remove(&uid);
            lead.outages.remove(&uid);
            lead.recent.remove(&uid);
        }
        for submission in self.submissions.values_mut() {
            submission.tallies.remove(&uid);
        }
    }

    /// Ends the lead, streaks and queue of a track that is retired or has no leader rule.
    pub(super) fn end_contest(&mut self, track: TrackId) {
        self.end_lead(track);
        self.lead_mut(track).streaks.clear();
        self.lead_mut(track).evaluated.clear();
        for uid in self.track(track).queue() {
            self.submissions.remove(&uid);
        }
    }

    /// Returns whether this epoch counts for the leader rule: a majority of the stake has a new
    /// evaluation. Validators of live miners need not evaluate in the same epochs, so with external
    /// weights or under `rules = 2`, their new vectors accumulate until they form a majority.
    fn count_epoch(&mut self, track: TrackId, evaluations: &Evaluations) -> bool {
        let scored = evaluations.iter().filter(|(_, round)| !round.unscored.contains(&track));
        let evaluators = scored.map(|(uid, _)| *uid);
        let extensions = self.hyperparameters().extensions;
        let is_live = extensions.competition.is_none();
        if !(extensions.external_weights || (is_live && self.rules() >= Rules::V2)) {
            return self.is_majority(evaluators);
        }

        self.lead_mut(track).evaluated.extend(evaluators);
        let counts = self.is_majority(self.lead(track).evaluated.iter().copied());
        if counts {
            self.lead_mut(track).evaluated.clear();
        }
        inject!(Bug::EvaluationsForgotten, self.lead_mut(track).evaluated.clear());
        counts
    }

    pub(super) fn is_miner(&self, uid: Uid) -> bool {
        self.participant(uid).is_some_and(|participant| participant.role == Role::Miner)
    }

    fn may_lead(&self, uid: Uid) -> bool {
        let is_burn_uid = self.hyperparameters().extensions.burn_uid() == Some(uid);
        inject!(Bug::BurnUidLeads, is_burn_uid = false);
        self.is_miner(uid) && !is_burn_uid
    }
}

/// Runs at the end of an epoch, and starts the trials of the next one. `before` is the state before
/// the epoch, so that a revision shows.
pub(super) fn schedule(state: &mut State, before: &State) {
    older::back_pay::follow(state, before);
    state.end_pauses();
    for track in state.active_track_ids() {
        state.restart_revised_trials(track, before);
        if !state.has_heats() {
            older::queue::advance(state, track);
            continue;
        }
        if !before.has_heats() {
            older::queue::end_trials(state, track);
        }
        heats::open(state, track);
    }
}

/// Keeps Yuma's incentives where `[payout]` makes pay a poor measure of merit.
pub(super) fn store_incentives(state: &mut State, incentives: &[u16]) {
    let extensions = state.hyperparameters().extensions;
    let incentives = (0..=u16::MAX).map(Uid::new).zip(incentives.iter().copied());
    state.lead.incentives = match extensions.active_payout() {
        Some(_) => incentives.filter(|(_, incentive)| *incentive > 0).collect(),
        None => BTreeMap::new(),
    };
}

/// Updates a track's leader after Yuma. Returns the standings if the leader rule is on.
pub(super) fn advance(
    state: &mut State,
    track: TrackId,
    consensus: &[u16],
    evaluations: &Evaluations,
) -> Option<Standings> {
    let extensions = state.hyperparameters().extensions;
    let Some(rules) = extensions.leader_rule() else {
        state.end_contest(track);
        return None;
    };
    // A revision may have made the leader's uid the burn uid.
    if state.track(track).leader_uid().is_some_and(|uid| !state.may_lead(uid)) {
        state.end_lead(track);
    }

    let counted = state.count_epoch(track, evaluations);
    let challenger = if state.has_heats() {
        heats::advance(state, track, evaluations);
        trials::top_challenger(state.track(track))
    } else if state.has_sequential_trials() {
        older::rules_4_and_5::advance(state, track, rules.hold, evaluations);
        trials::top_challenger(state.track(track))
    } else if state.compares_mean_scores() {
        older::rules_3::advance(state, rules.hold, evaluations);
        trials::top_challenger(state.track(track))
    } else if extensions.competition.is_some() {
        older::rules_1_and_2::advance(state, &rules, evaluations);
        trials::top_challenger(state.track(track))
    } else {
        if counted {
            streaks::advance(state, track, &rules, consensus);
        }
        streaks::top_challenger(state.track(track), consensus)
    };
    let prize = older::back_pay::PrizeTerms::of(state.track(track), &rules);
    Some(Standings { prize, ..standings(state.track(track), counted, challenger) })
}

fn standings(track: TrackState<'_>, counted: bool, challenger: Option<Contender>) -> Standings {
    let leader = track.leader().and_then(|reign| {
        let age = track.state.next_epoch().get().saturating_sub(reign.since.get());
        Some(Contender { uid: reign.uid?, epochs: age.saturating_add(1), lead: reign.lead })
    });
    let hold = track.deciding_epochs();
    Standings { counted, margin: track.margin(), hold, leader, challenger, prize: None }
}

/// Returns `(weight − other) / base` in millionths, saturating. If `base` is 0, returns `i32::MIN`
/// for a negative difference and `i32::MAX` otherwise.
fn relative(weight: u16, other: u16, base: u16) -> i32 {
    let difference = i64::from(weight).saturating_sub(other.into());
    let lead = difference.saturating_mul(MILLION.into()).checked_div(base.into());
    let extreme = if difference < 0 { i32::MIN } else { i32::MAX };
    lead.and_then(|lead| i32::try_from(lead).ok()).unwrap_or(extreme)
}
