//! Decides the order in which a validator evaluates submissions, and whether a submission is at
//! fault when a round runs out of time (`docs/spec/competitions.md`, "A validator's round").
//!
//! A *turn* runs one submission and scores its answers. If a submission misses its turn, its last
//! result is reused and it runs earlier in the next round. Other submissions can therefore neither
//! make it score 0 nor starve it.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

use ganglion_base::files::{self, Access};
use serde::{Deserialize, Serialize};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::submissions";
const FILE_BYTES: u64 = 1 << 20;
/// Length of a submission's suspension in rounds, indexed by the number of scorer outages that it
/// has caused before.
const SUSPENSIONS: [u32; 3] = [3, 15, 63];
/// Number of evaluations with a positive score after which one more void evaluation is tolerated,
/// since a scorer may fail occasionally.
const TURNS_PER_VOID: u32 = 8;

/// Why a submission lost some or all of its score in a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Problem {
    /// A stable error code, listed in `docs/spec/sandbox.md`.
    pub(super) code: String,
    /// The error message. It may quote the submission's output, and therefore a task's input.
    pub(super) text: String,
}

impl Problem {
    pub(super) fn new(code: &str, text: impl Into<String>) -> Self {
        Self { code: code.into(), text: text.into() }
    }
}

/// A validator's persistent evaluation history for one submission.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    /// The mean score in millionths of the submission's last evaluation, and its problem, if any.
    pub(super) last: Option<(i64, Option<Problem>)>,
    /// Number of rounds that the submission has missed since its last evaluation.
    missed: u32,
    /// Number of evaluations with a positive score since the submission's last incident.
    clean: u32,
    /// Remaining number of non-void rounds in which the submission scores 0 without being run.
    pub(super) suspended: u32,
    incidents: Incidents,
}

/// Counts the failures that are tolerated a limited number of times. Enough evaluations with a
/// positive score reset the counts.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Incidents {
    was_interrupted: bool,
    overran_full_slot: bool,
    /// Number of failures excused so far, indexed by [`Excuse`].
    excuses: [u32; 3],
    outages: usize,
}

/// A kind of failure that this machine may have caused, rather than the submission.
#[derive(Clone, Copy, Debug)]
pub(super) enum Excuse {
    /// The submission's files are missing, or cannot be stored.
    Files,
    /// No answer of any submission got a score.
    Unscored,
    /// The scorer declared the evaluation void, or the environment failed its health check
    /// afterwards.
    Void,
}

/// Classifies the time that remains in the round when a submission starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Slot {
    /// The submission gets its full time limit, or the entire round if that is shorter.
    Full,
    /// The submission gets the entire round, but another submission delayed the round's start.
    Delayed,
    /// The submission gets less than its time limit, because other submissions ran first.
    Short,
}

impl Record {
    /// Returns whether the submission may run in `slot`. After an interruption it gets no short
    /// slot, because it could otherwise avoid hard tasks by stalling until the round ends.
    pub(super) fn may_start(&self, slot: Slot) -> bool {
        slot != Slot::Short || !self.incidents.was_interrupted
    }

    /// Records that the round ended while the submission was being evaluated. Returns whether the
    /// submission is at fault.
    pub(super) const fn interrupt(&mut self, slot: Slot) -> bool {
        (self.incidents.was_interrupted, self.clean) = (true, 0);
        match slot {
            // The first overrun is tolerated, because this machine may have been overloaded.
            Slot::Full => std::mem::replace(&mut self.incidents.overran_full_slot, true),
            Slot::Delayed | Slot::Short => false,
        }
    }

    /// Records a failure and returns whether it is excused. Each cause is excused up to `limit`
    /// times.
    pub(super) const fn excuse(&mut self, cause: Excuse, limit: u32) -> bool {
        self.clean = 0;
        let used = &mut self.incidents.excuses[cause as usize];
        let is_excused = *used < limit;
        *used += is_excused as u32;
        is_excused
    }

    pub(super) const fn miss(&mut self) {
        self.missed = self.missed.saturating_add(1);
    }

    /// Records a completed evaluation. Resets the incidents after `probation` evaluations with a
    /// positive score.
    pub(super) fn finish(&mut self, mean: i64, problem: Option<Problem>, probation: u32) {
        (self.last, self.missed) = (Some((mean, problem)), 0);
        self.clean = self.clean.saturating_add((mean > 0).into());
        if mean > 0 && self.clean.is_multiple_of(TURNS_PER_VOID) {
            let voids = &mut self.incidents.excuses[Excuse::Void as usize];
            *voids = voids.saturating_sub(1);
        }
        if self.clean >= probation {
            self.incidents = Incidents::default();
        }
    }

    /// Returns the submission's sort key; lower keys run first.
    ///
    /// A new submission that has missed a round comes first, because rounds are void until it has a
    /// result. The others are ordered by the number of missed rounds. Ties favour submissions that
    /// are already loaded, then those that last ran without a problem.
    pub(super) fn rank(&self, is_loaded: bool) -> impl Ord + use<> {
        let has_problem = self.last.as_ref().is_some_and(|(_, problem)| problem.is_some());
        let is_new = self.last.is_none();
        (!(is_new && self.missed > 0), Reverse(self.missed), !is_loaded, has_problem, is_new)
    }

    fn suspend(&mut self) {
        // A scorer can also fail by itself, so the first outage does not suspend a submission that
        // has had two positive scores.
        if self.incidents.outages > 0 || self.clean < 2 {
            self.suspended = SUSPENSIONS[self.incidents.outages.min(SUSPENSIONS.len() - 1)];
        }
        (self.incidents.outages, self.clean) = (self.incidents.outages.saturating_add(1), 0);
    }
}

/// The records of the current contestants. They are persisted, so that a restart does not reset the
/// counts of excused failures.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct History {
    /// Hash of the competition rules and task params under which the records were made.
    conditions: String,
    /// The last epoch in which this validator started a round.
    epoch: u64,
    /// The key of the submission whose answers crashed or blocked the scorer; cleared once the
    /// scorer is ready again. Not persisted, because rounds lost to a node restart must not count
    /// against a submission.
    #[serde(skip)]
    pub(super) suspect: Option<String>,
    records: BTreeMap<String, Record>,
}

impl History {
    /// Reads the history from `path`. Returns an empty history if the file is missing or damaged.
    /// Blocks on disk I/O.
    pub(super) fn load(path: &Path) -> Self {
        let bytes = files::read_bytes(path, FILE_BYTES).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    /// Writes the history to `path` atomically. Blocks on disk I/O.
    pub(super) fn save(&self, path: &Path) {
        let bytes = serde_json::to_vec(self).unwrap_or_default();
        if let Err(error) = files::write_atomic(path, &bytes, Access::Private, true) {
            tracing::warn!(target: LOG, %error, "cannot store the results of submissions");
        }
    }

    /// Starts the round of `epoch`. If rounds were skipped since a submission crashed or blocked
    /// the scorer, that submission is suspended.
    pub(super) fn begin(&mut self, epoch: u64, conditions: String, contestants: &[String]) {
        if self.conditions != conditions {
            *self = Self { conditions, ..Self::default() };
        }
        self.records.retain(|key, _| contestants.contains(key));
        if epoch > self.epoch.saturating_add(1) {
            self.suspend_suspect();
        }
        self.epoch = epoch;
    }

    /// Counts an outage against the submission that crashed or blocked the scorer, if any. This may
    /// suspend the submission.
    pub(super) fn suspend_suspect(&mut self) {
        if let Some(record) = self.suspect.take().and_then(|key| self.records.get_mut(&key)) {
            record.suspend();
        }
    }

    /// Shortens every suspension by one round. Called after each round that is not void.
    pub(super) fn count_round(&mut self) {
        self.records
            .values_mut()
            .for_each(|record| record.suspended = record.suspended.saturating_sub(1));
    }

    pub(super) fn of(&mut self, key: &str) -> &mut Record {
        self.records.entry(key.into()).or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: u32 = 10;

    /// Simulates a restart and then a round of length `time`. `all` lists each contestant's name
    /// and running time. Returns the names of the contestants that were evaluated.
    fn play(history: &mut History, time: u32, all: &[(String, u32)]) -> Vec<String> {
        *history = serde_json::from_slice(&serde_json::to_vec(history).unwrap()).unwrap();
        let keys: Vec<_> = all.iter().map(|(key, _)| key.clone()).collect();
        history.begin(history.epoch + 1, String::new(), &keys);
        let (mut order, mut left, mut finished) = (all.to_vec(), time, Vec::new());
        order.sort_by_key(|(key, _)| history.of(key).rank(false));
        for (key, needs) in order {
            let (slot, record) =
                (if left >= LIMIT.min(time) { Slot::Full } else { Slot::Short }, history.of(&key));
            let (starts, used) = (left > 0 && record.may_start(slot), needs.min(LIMIT));
            if starts && (used <= left || record.interrupt(slot)) {
                record.finish((needs <= left.min(LIMIT)).into(), None, 48);
                finished.push(key);
            } else {
                record.miss();
            }
            left = left.saturating_sub(if starts { used } else { 0 });
        }
        finished
    }

    #[test]
    fn a_stream_of_slow_entries_neither_stalls_rounds_nor_zeroes_an_honest_one() {
        for (time, slow) in (6..=40).flat_map(|time| [(time, LIMIT), (time, 99)]) {
            let (mut history, mut counted, mut turns) = (History::default(), 0, 0);
            for _ in 0..200 {
                let fresh = |slot: u32| (format!("{slot}/{}", (counted + slot) / 4), slow);
                let all = [("leader".into(), LIMIT), fresh(0), fresh(2), ("honest".into(), 6)];
                turns += u32::from(play(&mut history, time, &all).contains(&all[3].0));
                assert!(!matches!(history.of("honest").last, Some((0, _))), "time {time}");
                counted += u32::from(all.iter().all(|(key, _)| history.of(key).last.is_some()));
            }
            let least = if time == 4 * LIMIT { 200 } else { 80 };
            assert!(counted >= least && turns >= counted / 4, "time {time}: {counted}, {turns}");
        }
    }

    #[test]
    fn a_loaded_entry_precedes_one_that_must_load_unless_that_missed_a_turn() {
        let (loaded, mut other) = (Record::default(), Record::default());
        other.finish(1, None, 48);
        assert!(loaded.rank(true) < other.rank(false));
        other.miss();
        assert!(other.rank(false) < loaded.rank(true));
    }

    #[test]
    fn stalling_until_the_round_ends_is_excused_at_most_twice() {
        let mut record = Record::default();
        assert!(!record.interrupt(Slot::Short) && !record.may_start(Slot::Short));
        assert!(!record.interrupt(Slot::Full) && record.interrupt(Slot::Full));
    }

    #[test]
    fn delayed_slots_never_block_or_blame_an_interrupted_submission() {
        let mut record = Record::default();
        assert!(
            (0..9).all(|_| !record.interrupt(Slot::Delayed) && record.may_start(Slot::Delayed))
        );
    }

    #[test]
    fn occasional_void_turns_are_always_excused_and_frequent_ones_are_not() {
        let mut record = Record::default();
        assert!((0..5).all(|_| record.excuse(Excuse::Files, 48)));
        for _ in 0..10 {
            assert!(record.excuse(Excuse::Void, 2));
            (0..20).for_each(|_| record.finish(1, None, 48));
        }
        assert_eq!([2; 3].map(|limit| record.excuse(Excuse::Void, limit)), [true, true, false]);
    }

    #[test]
    fn an_outage_suspends_a_submission_only_if_a_round_is_lost_and_until_a_revision() {
        let (mut history, keys) = (History::default(), ["new", "proven"].map(String::from));
        (0..2).for_each(|_| history.of("proven").finish(1, None, 48));
        history.of("new").finish(0, None, 48);
        for (epoch, key, rounds) in
            [(1, "new", 0), (3, "new", 3), (5, "proven", 0), (7, "proven", 15)]
        {
            history.suspect = Some(key.into());
            history.begin(epoch, String::new(), &keys);
            assert_eq!(history.of(key).suspended, rounds, "epoch {epoch}");
        }
        history.begin(9, "revised".into(), &keys);
        assert!(history.of("proven").suspended == 0 && history.of("proven").last.is_none());
    }

    #[test]
    fn excuse_counts_survive_a_restart_and_one_successful_evaluation() {
        let (dir, mut history) = (tempfile::tempdir().unwrap(), History::default());
        assert!(history.of("leader").excuse(Excuse::Files, 1));
        history.of("leader").finish(1, None, 2);
        history.suspect = Some("leader".into());
        history.save(&dir.path().join("turns"));
        let mut history = History::load(&dir.path().join("turns"));
        assert_eq!(history.suspect, None);
        assert!(!history.of("leader").excuse(Excuse::Files, 1));
        (0..2).for_each(|_| history.of("leader").finish(1, None, 2));
        assert!(history.of("leader").excuse(Excuse::Files, 1));
    }
}
