//! Schedules the turns of a competition (`docs/spec/competitions.md`, "A validator's round").
//!
//! A *turn* runs one submission and scores its answers. A *round* gives every contestant one turn on
//! the same tasks. If the time runs out, the round continues in the next epoch with those tasks. So
//! using up time only delays a round: it changes no score, and avoids no task. All tracks share
//! the round, and one that cannot be evaluated leaves it.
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

use ganglion_consensus::ledger::{State, TrackState};
use ganglion_types::extensions::Rules;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Canonical as _, Epoch, TaskParams, TrackId, Uid, inject};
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
}

/// The state of the round when an epoch's turns are over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RoundEnd {
    /// The score of every contestant whose track counts, in millionths, to be published now.
    Scores(BTreeMap<Uid, u32>),
    /// These contestants get their turns in the next epoch.
    Waiting(Vec<Uid>),
    /// The round is complete, and is published in an epoch in which the other validators do so.
    Held,
    /// The scorer judged nobody's answers, so the next round has new tasks.
    Void,
}

#[derive(Clone, Debug)]
struct OpenRound {
    /// The epoch whose tasks the round uses.
    drawn: Epoch,
    /// The last epoch in which a turn finished, or else `drawn`.
    advanced: Epoch,
    has_started: bool,
    scores: BTreeMap<String, u32>,
    /// The tracks that are still in the round, as they were when its tasks were made.
    tracks: BTreeMap<TrackId, TrackTask>,
    /// The tracks of which a submission may have seen the tasks.
    started: BTreeSet<TrackId>,
}

/// What a track's workers are told. Tasks and processes are outdated once it changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TrackTask {
    name: Option<String>,
    params: Option<TaskParams>,
}

impl TrackTask {
    /// The current task of `track`.
    #[must_use]
    pub fn of(track: TrackState<'_>) -> Self {
        Self { name: track.name().map(String::from), params: track.params() }
    }
}

/// What holds for the current epoch only.
#[derive(Clone, Debug, Default)]
struct Current {
    /// The contestants, the leader first, each with the key of its record.
    keys: Vec<(Uid, String)>,
    tracks: BTreeMap<Uid, TrackId>,
    /// Positive scores after which a submission's incidents are forgotten.
    probation: u32,
    /// Whether a restart of the scorer may have delayed the first turn.
    is_delayed: bool,
    has_started: bool,
    voided: BTreeSet<Uid>,
    /// The tracks that get no more turns.
    down: BTreeSet<TrackId>,
}

/// A validator's schedule. The records are persisted, so that a restart renews no excuse.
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
    #[serde(skip)]
    round: Option<OpenRound>,
    #[serde(skip)]
    current: Current,
    #[serde(skip)]
    alignment: Alignment,
}

impl Scheduler {
    /// Begins the epoch after `state`. Returns the epoch whose tasks its turns use.
    pub fn begin(&mut self, state: &State, conditions: String) -> Epoch {
        let epoch = state.next_epoch();
        if self.conditions != conditions {
            *self = Self { conditions, ..Self::default() };
        }

        let uids = state.contestants();
        let hold = state.hyperparameters().extensions.payout.map_or(0, |payout| payout.hold);
        self.current = Current {
            keys: uids.iter().filter_map(|uid| Some((*uid, record_key(state, *uid)?))).collect(),
            tracks: uids.iter().map(|uid| (*uid, TrackState::of_miner(state, *uid).id)).collect(),
            probation: VOID_ROUNDS.max(hold.into()),
            is_delayed: !self.suspects.is_empty(),
            ..Current::default()
        };
        self.records.retain(|key, _| self.current.keys.iter().any(|(_, other)| other == key));

        if epoch.get() > self.epoch.saturating_add(1) {
            TrackState::all(state).for_each(|track| self.scorer_is_down(track.id));
        }
        self.epoch = epoch.get();

        let tracks: BTreeMap<_, _> =
            TrackState::active(state).map(|track| (track.id, TrackTask::of(track))).collect();
        if let Some(round) = &mut self.round {
            round.tracks.retain(|id, task| tracks.get(id) == Some(task));
        }
        let continued = self.round.take().filter(|round| {
            let idle = epoch.get().saturating_sub(round.advanced.get());
            round.has_started && idle <= IDLE_EPOCHS_MAX && !round.tracks.is_empty()
        });

        let new = OpenRound {
            drawn: epoch,
            advanced: epoch,
            has_started: false,
            scores: BTreeMap::new(),
            tracks,
            started: BTreeSet::new(),
        };
        let round = self.round.insert(continued.unwrap_or(new));
        round.scores.retain(|key, _| self.records.contains_key(key));
        inject!(Bug::OldScoreMeetsNewTasks, round.drawn = epoch);
        round.drawn
    }

    /// Records that a track cannot be evaluated in this epoch. If its turns have started, the round
    /// waits for it, because a submission could cause the failure to avoid these tasks.
    pub fn track_is_down(&mut self, track: TrackId) {
        // The failure may have used up time, for which the next contestant must not be blamed.
        self.current.has_started = true;
        self.current.down.insert(track);

        let has_started = self.round.as_ref().is_some_and(|round| round.started.contains(&track));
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

    /// Takes a track out of the round, which then counts for the others alone.
    fn skip(&mut self, track: TrackId) {
        if let Some(round) = &mut self.round {
            round.tracks.remove(&track);
            round.has_started = true;
        }
    }

    /// The contestants that still need a turn, in the order in which they run.
    #[must_use]
    pub fn waiting(&self, loaded: &[Uid]) -> Vec<Uid> {
        let mut waiting: Vec<_> =
            self.playing().filter(|(_, key)| self.score(key).is_none()).collect();
        waiting.sort_by_key(|(uid, key)| {
            let last_turn = self.records.get(key).map_or_default(|record| record.last_turn);
            (last_turn == LastTurn::StoppedScorer, !loaded.contains(uid), last_turn)
        });
        waiting.into_iter().map(|(uid, _)| *uid).collect()
    }

    /// Whether a contestant scores 0 without being run.
    pub fn is_suspended(&mut self, uid: Uid) -> bool {
        self.record(uid).suspended > 0
    }

    /// Whether a contestant has used an excuse for a void turn, and not earned it back yet.
    pub fn has_void_turn(&mut self, uid: Uid) -> bool {
        *self.record(uid).excuses(Excuse::Void) > 0
    }

    /// Whether a turn has started in this epoch.
    #[must_use]
    pub const fn has_started(&self) -> bool {
        self.current.has_started
    }

    /// Starts a turn, which may take `entitlement`, with the time that is `left`. Returns `None` if
    /// the contestant must wait for the next epoch, which the first never does.
    pub fn start(&mut self, uid: Uid, left: Duration, entitlement: Duration) -> Option<Slot> {
        let slot = if left >= entitlement {
            Slot::Full
        } else if self.current.has_started {
            Slot::Short
        } else if self.current.is_delayed {
            Slot::Delayed
        } else {
            Slot::Full
        };
        if !self.record(uid).may_start(slot) {
            return None;
        }

        self.current.has_started = true;
        let track = self.track(uid);
        let round = self.round.as_mut()?;
        round.has_started = true;
        round.started.insert(track);
        Some(slot)
    }

    /// Records an incident. Returns whether the turn is repeated in the next epoch; if not, its
    /// result stands.
    pub fn repeats(&mut self, uid: Uid, incident: Incident) -> bool {
        let record = self.record(uid);
        let repeats = match incident {
            Incident::Interrupted { slot: Slot::Short, saw_tasks: false } => true,
            Incident::Interrupted { slot, .. } => record.interrupt(slot),
            Incident::Void => record.zeros.is_some() && record.excuse(Excuse::Void, VOID_TURNS_MAX),
            Incident::EnvironmentDown => record.excuse(Excuse::Void, VOID_TURNS_MAX),
            Incident::ScorerStopped => false,
        };
        inject!(
            Bug::StalledTurnExcused,
            repeats = if incident == Incident::ScorerStopped {
                let probation = self.current.probation;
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
        if let Some(round) = &mut self.round {
            round.scores.insert(key, score);
            round.advanced = Epoch::new(self.epoch);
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

    /// Gives up the round, whose tasks this machine has lost.
    pub fn abandon(&mut self) {
        self.round = None;
    }

    /// Ends the epoch's turns.
    pub fn close(&mut self, state: &State) -> RoundEnd {
        let Some(round) = &self.round else { return RoundEnd::Void };
        let length = round.advanced.next().get().saturating_sub(round.drawn.get());
        for uid in self.current.voided.clone() {
            if self.are_tasks_void(self.track(uid)) {
                self.skip(self.track(uid));
            }
        }
        let waiting = self.waiting(&[]);
        if !waiting.is_empty() {
            return RoundEnd::Waiting(waiting);
        }

        let mut scores: BTreeMap<Uid, u32> =
            self.playing().filter_map(|(uid, key)| Some((*uid, self.score(key)?))).collect();
        if scores.is_empty() && !self.current.keys.is_empty() {
            self.round = None;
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
        self.round = None;
        RoundEnd::Scores(scores)
    }

    /// If anybody on a track has a score, or may still get one, its tasks are not at fault.
    fn are_tasks_void(&self, track: TrackId) -> bool {
        self.playing().filter(|(uid, _)| self.track(*uid) == track).all(|(uid, key)| {
            self.score(key).map_or(self.current.voided.contains(uid), |score| score == 0)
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

    /// The contestants whose tracks are in the round.
    fn playing(&self) -> impl Iterator<Item = &(Uid, String)> {
        self.current.keys.iter().filter(|(uid, _)| {
            self.round.as_ref().is_none_or(|round| round.tracks.contains_key(&self.track(*uid)))
        })
    }

    fn track(&self, uid: Uid) -> TrackId {
        self.current.tracks.get(&uid).copied().unwrap_or_default()
    }

    fn score(&self, key: &str) -> Option<u32> {
        self.round.as_ref()?.scores.get(key).copied()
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
    Some(format!("{key}/{}", tagged_hash("ganglion/track-params", &[&track.params.to_bytes()])))
}
