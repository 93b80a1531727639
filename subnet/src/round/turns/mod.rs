//! Schedules the turns of a competition (`docs/spec/competitions.md`, "A validator's round").
//!
//! A *turn* runs one submission and scores its answers. A *round* gives every contestant of a track
//! one turn on the same tasks. If the time runs out, the round continues in the next epoch with those
//! tasks. So using up time only delays a round: it changes no score, and avoids no task. With heats,
//! each track's round ends by itself. Under older rules all tracks begin and end theirs together,
//! and one that cannot be evaluated drops out.
//!
//! ```text
//! each epoch:  begin ──► for each of waiting: start ──► finish, or an incident that repeats ──► close
//! ```
//!
//! Repeating a contestant's last score instead would compare different tasks. Reporting a missed
//! turn as absent would let the entry that runs first choose the rounds that another misses.

mod older_rules;
mod record;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use ganglion_consensus::ledger::{HeatTerms, State, TrackState};
use ganglion_types::extensions::Rules;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Canonical as _, Digest, Epoch, TaskParams, TrackId, Uid, inject};
use serde::{Deserialize, Serialize};

use self::older_rules::{Alignment, tie_at_zero};
pub use self::record::{Excuse, Slot};
use self::record::{LastTurn, Record};
use super::scores::VOID_ROUNDS;

/// Number of void turns that a submission may repeat.
const VOID_TURNS_MAX: u32 = 2;
/// A round is abandoned after this many epochs without a finished turn.
const IDLE_EPOCHS_MAX: u64 = 64;
/// Number of epochs that rounds wait for a track which is down, until it is next published.
const OUTAGE_EPOCHS_MAX: u32 = 8;

/// Something that went wrong in a turn, for which the submission may not be to blame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Incident {
    /// The epoch's time ran out.
    Interrupted {
        /// The time that the turn had.
        slot: Slot,
        /// Whether the submission had received a task.
        saw_tasks: bool,
    },
    /// The scorer declared the turn void.
    Void,
    /// The environment or a custom sandbox failed, and failed again without any submission.
    EnvironmentDown,
    /// The scorer or the environment crashed or stayed busy, and has not recovered yet.
    ScorerStopped,
    /// The GPU passed its check before the turn, and failed it afterwards.
    GpuFailed,
    /// The machine may have caused the failure, which has nothing to do with the scorer.
    MachineSuspected,
}

/// The state of the round when an epoch's turns are over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundEnd {
    /// The score of every contestant whose track's round is complete, in millionths, to be
    /// published now.
    Scores(BTreeMap<Uid, u32>),
    /// These contestants get their turns in the next epoch.
    Waiting(Vec<Uid>),
    /// The round is complete, and is published in an epoch in which the other validators do so.
    Held,
    /// The scorer judged nobody's answers, so the next round has new tasks.
    Void,
}

/// One track's round that is not published yet.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct OpenRound {
    /// The epoch whose tasks the round uses.
    drawn: u64,
    /// The last epoch in which a turn finished, or else `drawn`.
    advanced: u64,
    /// The track's task when those tasks were made.
    task: TrackTask,
    /// Whether the next epoch keeps those tasks instead of its own.
    continues: bool,
    /// Whether a submission may have seen them.
    has_started: bool,
    scores: BTreeMap<String, u32>,
}

/// Identifies what a track's workers are told. Tasks and processes are outdated once it changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrackTask {
    name: Option<String>,
    params: Option<[u8; 32]>,
}

impl TrackTask {
    /// The current task of `track`.
    #[must_use]
    pub fn of(track: TrackState<'_>) -> Self {
        let params = track.params().map(|params| *params_digest(&params).as_bytes());
        Self { name: track.name().map(String::from), params }
    }
}

/// The order in which tracks with heats get their turns. `played` is the last epoch in which one had any.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Precedence {
    /// The other tracks have left it no time, although each has had an epoch.
    Starved { played: u64 },
    /// Its waiting turns fit into its share of an epoch.
    Usual,
    /// It gets the time that the others leave.
    Crowded { played: u64 },
}

/// What holds for the current epoch only.
#[derive(Clone, Debug, Default)]
struct Current {
    /// The contestants, the leader first, each with the key of its record.
    keys: Vec<(Uid, String)>,
    tracks: BTreeMap<Uid, TrackId>,
    /// Positive scores after which a submission's incidents are forgotten.
    probation: u32,
    /// Whether unpacking, or a restart of the scorer, may have delayed the first turn.
    is_delayed: bool,
    has_started: bool,
    voided: BTreeSet<Uid>,
    /// With heats, the turns of each track that surely fit into an epoch.
    turns_per_epoch: Option<usize>,
    /// The tracks that get no more turns.
    down: BTreeSet<TrackId>,
}

/// A validator's schedule. It is persisted, so that a restart renews no excuse and repeats no
/// finished turn.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Scheduler {
    /// Identifies the competition's limits and task params under which the records were made.
    conditions: String,
    /// The last epoch in which this validator had tasks.
    epoch: u64,
    records: BTreeMap<String, Record>,
    /// The submission that stopped each scorer, until that is ready again. Not persisted, because
    /// epochs lost to a restart of the node must not count against a submission.
    #[serde(skip)]
    suspects: BTreeMap<TrackId, String>,
    /// The epochs waited for each track since it was last published.
    #[serde(skip)]
    outages: BTreeMap<TrackId, u32>,
    /// The last epoch in which each track had a turn, or else in which it had its first round.
    #[serde(skip)]
    played: BTreeMap<TrackId, u64>,
    /// The open rounds, by the number of their track.
    rounds: BTreeMap<u8, OpenRound>,
    #[serde(skip)]
    current: Current,
    #[serde(skip)]
    alignment: Alignment,
}

impl Scheduler {
    /// Begins the epoch after `state`.
    pub fn begin(&mut self, state: &State, conditions: String) {
        let epoch = state.next_epoch();
        if self.conditions != conditions {
            *self = Self { conditions, ..Self::default() };
        }

        let uids = state.contestants();
        let hold = state.hyperparameters().extensions.payout.map_or(0, |payout| payout.hold);
        let heats = HeatTerms::of(&state.hyperparameters().extensions);
        self.current = Current {
            turns_per_epoch: heats.as_ref().map(HeatTerms::turns_per_epoch),
            keys: uids.iter().filter_map(|uid| Some((*uid, record_key(state, *uid)?))).collect(),
            tracks: uids.iter().map(|uid| (*uid, TrackState::of_miner(state, *uid).id)).collect(),
            probation: VOID_ROUNDS.max(hold.into()),
            is_delayed: !self.suspects.is_empty(),
            ..Current::default()
        };
        self.records.retain(|key, _| self.current.keys.iter().any(|(_, other)| other == key));
        for uid in uids {
            let heat = TrackState::of_miner(state, uid).heat_starts();
            self.record(uid).gpu.enter(heat.map(Epoch::get));
        }

        if epoch.get() > self.epoch.saturating_add(1) {
            TrackState::all(state).for_each(|track| self.scorer_is_down(track.id));
        }
        self.epoch = epoch.get();

        self.drop_outdated_rounds(state);
        if state.has_heats() || self.rounds.is_empty() {
            for track in TrackState::active(state) {
                self.played.entry(track.id).or_insert(epoch.get());
                self.rounds.entry(track.id.0).or_insert_with(|| OpenRound {
                    drawn: epoch.get(),
                    advanced: epoch.get(),
                    task: TrackTask::of(track),
                    continues: false,
                    has_started: false,
                    scores: BTreeMap::new(),
                });
            }
        }
        for round in self.rounds.values_mut() {
            round.scores.retain(|key, _| self.records.contains_key(key));
            inject!(Bug::OldScoreMeetsNewTasks, round.drawn = epoch.get());
        }
    }

    fn drop_outdated_rounds(&mut self, state: &State) {
        self.rounds.retain(|id, round| {
            let track = TrackState::of(state, TrackId(*id));
            // Samples may have shown older tasks before the heat's entries were sealed.
            let starts = track.heat_starts().filter(|starts| *starts <= state.next_epoch());
            let is_older = starts.is_some_and(|starts| round.drawn < starts.get());
            track.is_active() && round.task == TrackTask::of(track) && !is_older
        });

        let is_alive = |round: &OpenRound| {
            round.continues && self.epoch.saturating_sub(round.advanced) <= IDLE_EPOCHS_MAX
        };
        if state.has_heats() {
            self.rounds.retain(|_, round| is_alive(round));
        } else if !self.rounds.values().any(is_alive) {
            self.rounds.clear();
        }
    }

    /// The epoch whose tasks a track's turns use; `None` if it has no open round.
    #[must_use]
    pub fn drawn(&self, track: TrackId) -> Option<Epoch> {
        self.rounds.get(&track.0).map(|round| Epoch::new(round.drawn))
    }

    /// Records that a track cannot be evaluated in this epoch. If its turns have started, the round
    /// waits for it, because a submission could cause the failure to avoid these tasks.
    pub fn track_is_down(&mut self, track: TrackId) {
        // The failure may have used up time, for which the next contestant must not be blamed.
        self.current.has_started = true;
        self.current.down.insert(track);

        let has_started = self.rounds.get(&track.0).is_some_and(|round| round.has_started);
        let waited = self.outages.entry(track).or_default();
        if has_started && *waited < OUTAGE_EPOCHS_MAX {
            *waited = waited.saturating_add(1);
        } else {
            self.skip(track);
        }
    }

    /// Whether a track gets no more turns in this epoch.
    #[must_use]
    pub fn is_down(&self, track: TrackId) -> bool {
        self.current.down.contains(&track)
    }

    /// Gives up a track's round. The others keep theirs, so that it cannot use up their time again.
    fn skip(&mut self, track: TrackId) {
        self.abandon(track);
        self.rounds.values_mut().for_each(|round| round.continues = true);
    }

    /// The contestants that still need a turn, in the order in which they run.
    #[must_use]
    pub fn waiting(&self, loaded: &[Uid]) -> Vec<Uid> {
        let mut waiting: Vec<_> =
            self.playing().filter(|(uid, key)| self.score(*uid, key).is_none()).collect();
        let mut turns = BTreeMap::<TrackId, usize>::new();
        let last_turn = |key: &str| self.records.get(key).map_or_default(|record| record.last_turn);
        for (uid, key) in &waiting {
            // The scorer's restart can take the rest of the epoch, like a crowd.
            let cost = if last_turn(key) == LastTurn::StoppedScorer { usize::MAX } else { 1 };
            let count = turns.entry(self.track(*uid)).or_default();
            *count = count.saturating_add(cost);
        }

        waiting.sort_by_cached_key(|(uid, key)| {
            let track = self.track(*uid);
            let precedence = self.precedence(track, turns.get(&track).copied().unwrap_or(0));
            let last_turn = last_turn(key);
            (precedence, last_turn == LastTurn::StoppedScorer, !loaded.contains(uid), last_turn)
        });
        waiting.into_iter().map(|(uid, _)| *uid).collect()
    }

    /// When a track runs in this epoch, if `turns` of its contestants wait.
    fn precedence(&self, track: TrackId, turns: usize) -> Precedence {
        inject!(Bug::CrowdDelaysOtherTracks, return Precedence::Usual);
        let Some(turns_per_epoch) = self.current.turns_per_epoch else { return Precedence::Usual };
        let played = self.played.get(&track).copied().unwrap_or(0);
        let missed = usize::try_from(self.epoch.saturating_sub(played)).unwrap_or(usize::MAX);
        if missed > self.rounds.len() {
            Precedence::Starved { played }
        } else if turns > turns_per_epoch {
            Precedence::Crowded { played }
        } else {
            Precedence::Usual
        }
    }

    /// Whether a contestant scores 0 without being run.
    pub fn is_suspended(&mut self, uid: Uid) -> bool {
        self.record(uid).suspended > 0
    }

    /// Whether a contestant gets no turn, because the GPU has failed after two of its turns.
    pub fn is_barred(&mut self, uid: Uid) -> bool {
        self.record(uid).gpu.barred > 0
    }

    /// Whether a contestant has used an excuse for a void turn, and not earned it back yet.
    pub fn has_void_turn(&mut self, uid: Uid) -> bool {
        *self.record(uid).excuses(Excuse::Void) > 0
    }

    /// Records that this machine's own work has taken time from the epoch's first turn.
    pub const fn delay(&mut self) {
        self.current.is_delayed = true;
    }

    /// Whether a turn has started in this epoch.
    #[must_use]
    pub const fn has_started(&self) -> bool {
        self.current.has_started
    }

    /// The slot that a turn, which may take `entitlement`, would get with the time that is `left`.
    /// `None` if the contestant must wait for the next epoch, which the first never does.
    pub fn slot(&mut self, uid: Uid, left: Duration, entitlement: Duration) -> Option<Slot> {
        let slot = if left >= entitlement {
            Slot::Full
        } else if self.current.has_started {
            Slot::Short
        } else if self.current.is_delayed {
            Slot::Delayed
        } else {
            Slot::Full
        };
        self.record(uid).may_start(slot).then_some(slot)
    }

    /// Starts a turn, if it gets a [`Self::slot`].
    pub fn start(&mut self, uid: Uid, left: Duration, entitlement: Duration) -> Option<Slot> {
        let slot = self.slot(uid, left, entitlement)?;
        self.current.has_started = true;
        self.played.insert(self.track(uid), self.epoch);
        let round = self.rounds.get_mut(&self.track(uid).0)?;
        round.continues = true;
        round.has_started = true;
        Some(slot)
    }

    /// Records an incident. Returns whether the turn is repeated in the next epoch; if not, its
    /// result stands.
    pub fn repeats(&mut self, uid: Uid, incident: Incident) -> bool {
        let probation = self.current.probation;
        let record = self.record(uid);
        let repeats = match incident {
            Incident::Interrupted { slot: Slot::Short, saw_tasks: false } => true,
            Incident::Interrupted { slot, .. } => record.interrupt(slot),
            Incident::Void => record.zeros.is_some() && record.excuse(Excuse::Void, VOID_TURNS_MAX),
            Incident::EnvironmentDown | Incident::MachineSuspected => {
                record.excuse(Excuse::Void, VOID_TURNS_MAX)
            }
            Incident::ScorerStopped => false,
            Incident::GpuFailed => record.gpu.record(probation),
        };
        inject!(
            Bug::StalledTurnExcused,
            repeats = if incident == Incident::ScorerStopped {
                self.record(uid).excuse(Excuse::Void, probation)
            } else {
                repeats
            }
        );

        match incident {
            Incident::Void if repeats => drop(self.current.voided.insert(uid)),
            Incident::EnvironmentDown | Incident::ScorerStopped if !repeats => {
                self.suspects.insert(self.track(uid), self.key(uid));
            }
            _ => {}
        }
        repeats
    }

    /// Records a failure that voids the epoch if it is excused, as it is up to `limit` times.
    pub fn excuse(&mut self, uid: Uid, cause: Excuse, limit: u32) -> bool {
        self.record(uid).excuse(cause, limit)
    }

    /// Records a turn's mean score, in millionths.
    pub fn finish(&mut self, uid: Uid, score: u32, has_problem: bool) {
        let key = self.key(uid);
        let record = self.records.entry(key.clone()).or_default();
        record.finish(score, self.current.probation);
        record.suspended = record.suspended.saturating_sub(1);
        record.last_turn = if self.suspects.values().any(|suspect| *suspect == key) {
            LastTurn::StoppedScorer
        } else if has_problem {
            LastTurn::Problem
        } else {
            LastTurn::Clean
        };
        if let Some(round) = self.rounds.get_mut(&self.track(uid).0) {
            round.scores.insert(key, score);
            round.advanced = self.epoch;
        }
    }

    /// Records that a track's scorer works, so that nobody is blamed for a later outage.
    pub fn scorer_is_ready(&mut self, track: TrackId) {
        self.suspects.remove(&track);
    }

    /// Records that a scorer's outage has cost an epoch. This may suspend the submission that
    /// stopped it.
    pub fn scorer_is_down(&mut self, track: TrackId) {
        if let Some(record) =
            self.suspects.remove(&track).and_then(|key| self.records.get_mut(&key))
        {
            record.suspend();
        }
    }

    /// Gives up a track's round, whose tasks this machine has lost.
    pub fn abandon(&mut self, track: TrackId) {
        self.rounds.remove(&track.0);
    }

    /// Gives up all rounds.
    pub fn abandon_all(&mut self) {
        self.rounds.clear();
    }

    /// Ends the epoch's turns.
    pub fn close(&mut self, state: &State) -> RoundEnd {
        let lengths = self.rounds.values().map(|round| round.advanced.saturating_sub(round.drawn));
        let length = lengths.max().unwrap_or(0).saturating_add(1);
        for uid in self.current.voided.clone() {
            if self.are_tasks_void(self.track(uid)) {
                self.skip(self.track(uid));
            }
        }

        let waiting = self.waiting(&[]);
        let unfinished: BTreeSet<TrackId> = waiting.iter().map(|uid| self.track(*uid)).collect();
        let complete = self.playing().filter(|(uid, _)| !unfinished.contains(&self.track(*uid)));
        let mut scores: BTreeMap<Uid, u32> =
            complete.filter_map(|(uid, key)| Some((*uid, self.score(*uid, key)?))).collect();
        if !waiting.is_empty() && (scores.is_empty() || !state.has_heats()) {
            return RoundEnd::Waiting(waiting);
        }
        if scores.is_empty() && !self.current.keys.is_empty() {
            self.abandon_all();
            return RoundEnd::Void;
        }

        if state.hyperparameters().extensions.rules < Rules::V3 {
            if !self.alignment.publishes(state, length) {
                return RoundEnd::Held;
            }
            if self.is_hard_round(state, &scores) {
                tie_at_zero(&mut scores, state.manifest().task.score_power);
            }
        }

        for uid in scores.keys() {
            self.outages.remove(&self.track(*uid));
        }
        self.rounds.retain(|id, _| unfinished.contains(&TrackId(*id)));
        RoundEnd::Scores(scores)
    }

    /// If anybody on a track has a score, or may still get one, its tasks are not at fault.
    fn are_tasks_void(&self, track: TrackId) -> bool {
        self.playing().filter(|(uid, _)| self.track(*uid) == track).all(|(uid, key)| {
            self.score(*uid, key).map_or(self.current.voided.contains(uid), |score| score == 0)
        })
    }

    /// Whether the leader and a challenger scored 0 because of the tasks. A tie pays the leader, so
    /// two entries that do not work must not get one.
    fn is_hard_round(&mut self, state: &State, scores: &BTreeMap<Uid, u32>) -> bool {
        let recently = 1..=self.current.probation;
        let zeros = scores.iter().filter(|(_, score)| **score == 0);
        let zeros: Vec<Uid> = zeros.map(|(uid, _)| *uid).collect();
        let Some(leader) = state.leader_uid() else { return false };
        let works = |uid: &Uid| {
            let record = self.record(*uid);
            record.zeros.is_some_and(|zeros| recently.contains(&zeros))
                && (*uid != leader || record.last_turn == LastTurn::Clean)
        };
        zeros.len() > 1 && zeros.contains(&leader) && zeros.iter().any(works)
    }

    /// The contestants whose tracks have an open round.
    fn playing(&self) -> impl Iterator<Item = &(Uid, String)> {
        self.current.keys.iter().filter(|(uid, _)| self.rounds.contains_key(&self.track(*uid).0))
    }

    fn track(&self, uid: Uid) -> TrackId {
        self.current.tracks.get(&uid).copied().unwrap_or_default()
    }

    fn score(&self, uid: Uid, key: &str) -> Option<u32> {
        self.rounds.get(&self.track(uid).0)?.scores.get(key).copied()
    }

    fn key(&self, uid: Uid) -> String {
        let found = self.current.keys.iter().find(|(other, _)| *other == uid);
        found.map_or_default(|(_, key)| key.clone())
    }

    fn record(&mut self, uid: Uid) -> &mut Record {
        self.records.entry(self.key(uid)).or_default()
    }
}

/// Identifies a submission under its track's own params, so that revising them resets only that
/// track's records. The commitment would not be unique, because another miner can copy it.
fn record_key(state: &State, uid: Uid) -> Option<String> {
    let key = format!("{uid}/{}", state.submissions().get(&uid)?.submitted_at);
    let track = TrackState::of_miner(state, uid).track().filter(|track| !track.params.0.is_empty());
    let Some(track) = track else { return Some(key) };
    Some(format!("{key}/{}", params_digest(&track.params)))
}

fn params_digest(params: &TaskParams) -> Digest {
    tagged_hash("ganglion/track-params", &[&params.to_bytes()])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_first_turn_that_unpacking_has_shortened_is_not_the_entrys_fault() {
        let mut scheduler = Scheduler::default();
        let [left, entitlement] = [1, 2].map(Duration::from_secs);
        assert_eq!(scheduler.slot(Uid::new(1), left, entitlement), Some(Slot::Full));
        scheduler.delay();
        assert_eq!(scheduler.slot(Uid::new(1), left, entitlement), Some(Slot::Delayed));
        assert_eq!(scheduler.slot(Uid::new(1), entitlement, entitlement), Some(Slot::Full));
    }
}
