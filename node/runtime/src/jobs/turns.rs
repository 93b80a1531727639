//! Decides the order in which a validator evaluates submissions, and who is blamed when a round's
//! time ends (`docs/spec/competitions.md`, "A validator's round").
//!
//! A *turn* runs one submission and scores its answers. A submission that misses its turn repeats
//! its last result and moves forward, so that others can neither make it score 0 nor keep it waiting.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;

use ganglion_base::files::{self, Access};
use serde::{Deserialize, Serialize};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::submissions";
const FILE_BYTES: u64 = 1 << 20;
/// Rounds for which a submission is suspended, by the number of scorer outages that it has caused.
const SUSPENSIONS: [u32; 3] = [3, 15, 63];
/// Clean turns that renew one excuse for a void turn, since a judge may fail now and then.
const TURNS_PER_VOID: u32 = 8;

/// Why a submission lost some or all of its score in a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Problem {
    /// A stable name, listed in `docs/spec/sandbox.md`.
    pub(super) code: String,
    /// It may quote the submission, and so a task's input.
    pub(super) text: String,
}

impl Problem {
    pub(super) fn new(code: &str, text: impl Into<String>) -> Self {
        Self { code: code.into(), text: text.into() }
    }
}

/// What a validator remembers about one submission.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    /// The mean score of its last turn in millionths, and that turn's problem.
    pub(super) last: Option<(i64, Option<Problem>)>,
    /// Rounds since that turn.
    missed: u32,
    /// Turns with a score above 0 since it was last excused or caused an outage.
    clean: u32,
    /// Rounds with weights in which it still scores 0 without running.
    pub(super) suspended: u32,
    incidents: Incidents,
}

/// Events that are tolerated a limited number of times. Enough clean turns reset them.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Incidents {
    was_interrupted: bool,
    overran_full_slot: bool,
    /// By [`Excuse`].
    excuses: [u32; 3],
    outages: usize,
}

/// A failure that may be this machine's.
#[derive(Clone, Copy, Debug)]
pub(super) enum Excuse {
    /// The submission's files are missing, or cannot be stored.
    Files,
    /// No answer of any submission got a score.
    Unscored,
    /// The scorer declared the turn void, or the environment did not pass its check after it.
    Void,
}

/// The time that is left for a turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Slot {
    /// All that a submission is entitled to, or all that the round has.
    Full,
    /// All that the round has, after another submission delayed its start.
    Delayed,
    /// Less, because of other submissions.
    Short,
}

impl Record {
    /// A submission gets no short slot after an interruption, or it could avoid hard tasks by
    /// waiting for the round to end.
    pub(super) fn may_start(&self, slot: Slot) -> bool {
        slot != Slot::Short || !self.incidents.was_interrupted
    }

    /// Records that the round ended during its turn, and returns whether it is to blame.
    pub(super) const fn interrupt(&mut self, slot: Slot) -> bool {
        (self.incidents.was_interrupted, self.clean) = (true, 0);
        match slot {
            // The first time, this machine may have been overloaded.
            Slot::Full => std::mem::replace(&mut self.incidents.overran_full_slot, true),
            Slot::Delayed | Slot::Short => false,
        }
    }

    /// Returns whether a failure is excused, which it is `most` times.
    pub(super) const fn excuse(&mut self, cause: Excuse, most: u32) -> bool {
        self.clean = 0;
        let used = &mut self.incidents.excuses[cause as usize];
        let is_excused = *used < most;
        *used += is_excused as u32;
        is_excused
    }

    pub(super) const fn miss(&mut self) {
        self.missed = self.missed.saturating_add(1);
    }

    /// Records a turn. Incidents are forgotten after `probation` clean ones.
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

    /// Lower values go first. A new submission that had to wait is the most urgent, because rounds
    /// are void until it has a result. Otherwise those that need not load, and then those that are
    /// known to work, precede the others.
    pub(super) fn rank(&self, is_loaded: bool) -> impl Ord + use<> {
        let has_problem = self.last.as_ref().is_some_and(|(_, problem)| problem.is_some());
        let is_new = self.last.is_none();
        (!(is_new && self.missed > 0), Reverse(self.missed), !is_loaded, has_problem, is_new)
    }

    fn suspend(&mut self) {
        // A scorer can also fail by itself, so one outage is not held against a proven submission.
        if self.incidents.outages > 0 || self.clean < 2 {
            self.suspended = SUSPENSIONS[self.incidents.outages.min(SUSPENSIONS.len() - 1)];
        }
        (self.incidents.outages, self.clean) = (self.incidents.outages.saturating_add(1), 0);
    }
}

/// The records of the current contestants. They are stored, so that a restart renews no excuse.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct History {
    /// Identifies the limits and task params under which the records were made.
    conditions: String,
    /// The last epoch that had tasks.
    epoch: u64,
    /// The submission whose answers stopped the scorer, until the scorer is ready again. It is
    /// not stored, because rounds that a restart loses are no submission's fault.
    #[serde(skip)]
    pub(super) suspect: Option<String>,
    records: BTreeMap<String, Record>,
}

impl History {
    /// Blocks on disk I/O. A missing or damaged file gives an empty history.
    pub(super) fn load(path: &Path) -> Self {
        let bytes = files::read_bytes(path, FILE_BYTES).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    /// Blocks on disk I/O.
    pub(super) fn save(&self, path: &Path) {
        let bytes = serde_json::to_vec(self).unwrap_or_default();
        if let Err(error) = files::write_atomic(path, &bytes, Access::Private, true) {
            tracing::warn!(target: LOG, %error, "cannot store the results of submissions");
        }
    }

    /// Starts the round of `epoch`. If rounds were lost since a submission stopped the scorer, that
    /// submission is suspended.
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

    /// Blames a lost round on the submission that stopped the scorer, if one did.
    pub(super) fn suspend_suspect(&mut self) {
        if let Some(record) = self.suspect.take().and_then(|key| self.records.get_mut(&key)) {
            record.suspend();
        }
    }

    /// Ends a round that is not void.
    pub(super) fn count_round(&mut self) {
        self.records.values_mut().for_each(|one| one.suspended = one.suspended.saturating_sub(1));
    }

    pub(super) fn of(&mut self, key: &str) -> &mut Record {
        self.records.entry(key.into()).or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: u32 = 10;

    /// Plays a round of length `time` after a restart. Each contestant has a name and the time that
    /// it needs. Returns the names of those that had a turn.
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
    fn waiting_for_the_round_to_end_works_at_most_twice() {
        let mut record = Record::default();
        assert!(!record.interrupt(Slot::Short) && !record.may_start(Slot::Short));
        assert!(!record.interrupt(Slot::Full) && record.interrupt(Slot::Full));
    }

    #[test]
    fn a_rival_that_delays_every_round_neither_bars_nor_zeroes_an_interrupted_entry() {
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
        assert_eq!([2; 3].map(|most| record.excuse(Excuse::Void, most)), [true, true, false]);
    }

    #[test]
    fn only_an_outage_that_costs_a_round_suspends_and_a_revision_ends_that() {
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
    fn neither_a_restart_nor_one_good_turn_renews_an_excuse() {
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
