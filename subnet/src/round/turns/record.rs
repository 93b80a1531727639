//! What a validator remembers about one submission, and which of its failures it excuses.

use serde::{Deserialize, Serialize};

/// Length of a submission's suspension in rounds, by the number of scorer outages that it has
/// caused before.
const SUSPENSIONS: [u32; 3] = [3, 15, 63];
/// Number of turns with a positive score after which one more void turn is tolerated, since a
/// scorer may fail occasionally.
const TURNS_PER_VOID: u32 = 8;

/// A kind of failure that this machine may have caused, rather than the submission.
#[derive(Clone, Copy, Debug)]
pub enum Excuse {
    /// The submission's files are missing, or cannot be stored.
    Files,
    /// No answer of any submission got a score.
    Unscored,
    /// The scorer declared the turn void, or the environment or sandbox failed its check afterwards.
    Void,
}

/// Classifies the time that remains in the epoch when a turn starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Slot {
    /// The submission gets its full time limit, or the entire epoch's time if that is shorter.
    Full,
    /// The submission runs first, but another submission delayed the start.
    Delayed,
    /// The submission gets less than its time limit, because other submissions ran first.
    Short,
}

/// How a submission's last turn went. Submissions run in this order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum LastTurn {
    Clean,
    #[default]
    None,
    Problem,
    StoppedScorer,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    pub(super) last_turn: LastTurn,
    /// Number of turns since the last positive score; `None` before the first.
    pub(super) zeros: Option<u32>,
    /// Number of turns with a positive score since the submission's last incident.
    clean: u32,
    /// Remaining number of rounds in which the submission scores 0 without being run.
    pub(super) suspended: u32,
    incidents: Incidents,
    pub(super) gpu: GpuFaults,
}

/// The turns of one heat after which the GPU failed its check. The time between two heats counts
/// as one too.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct GpuFaults {
    /// The first epoch of that heat.
    heat: Option<u64>,
    is_excused: bool,
    /// Remaining number of rounds in which the submission gets no turn.
    pub(super) barred: u32,
}

impl GpuFaults {
    /// Forgets the faults of an earlier heat.
    pub(super) fn enter(&mut self, heat: Option<u64>) {
        if self.heat != heat {
            *self = Self { heat, ..Self::default() };
        }
    }

    /// Records a fault, and returns whether it is excused. No heat may come to end the bar of a lone
    /// leader, so that lasts only for `probation` rounds.
    pub(super) const fn record(&mut self, probation: u32) -> bool {
        if self.is_excused {
            self.barred = if self.heat.is_some() { u32::MAX } else { probation };
        }
        !std::mem::replace(&mut self.is_excused, true)
    }
}

/// Counts the failures that are tolerated a limited number of times.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Incidents {
    was_interrupted: bool,
    overran_full_slot: bool,
    /// Number of failures excused so far, in the order of [`Excuse`].
    excuses: [u32; 3],
    outages: usize,
}

impl Record {
    /// After an interruption a submission gets no short slot. It could otherwise stall whenever it
    /// does badly, and get a second attempt.
    pub(super) fn may_start(&self, slot: Slot) -> bool {
        slot != Slot::Short || !self.incidents.was_interrupted
    }

    /// Records that the time ran out during a turn, and returns whether that is excused.
    pub(super) const fn interrupt(&mut self, slot: Slot) -> bool {
        self.incidents.was_interrupted = true;
        self.clean = 0;
        match slot {
            // The first overrun is tolerated, because this machine may have been overloaded.
            Slot::Full => !std::mem::replace(&mut self.incidents.overran_full_slot, true),
            Slot::Delayed | Slot::Short => true,
        }
    }

    pub(super) const fn excuses(&mut self, cause: Excuse) -> &mut u32 {
        let [files, unscored, void] = &mut self.incidents.excuses;
        match cause {
            Excuse::Files => files,
            Excuse::Unscored => unscored,
            Excuse::Void => void,
        }
    }

    pub(super) const fn excuse(&mut self, cause: Excuse, limit: u32) -> bool {
        self.clean = 0;
        let used = self.excuses(cause);
        if *used >= limit {
            return false;
        }
        *used = used.saturating_add(1);
        true
    }

    /// Records a completed turn. Resets the incidents after `probation` positive scores.
    pub(super) fn finish(&mut self, score: u32, probation: u32) {
        self.gpu.barred = self.gpu.barred.saturating_sub(1);
        if score == 0 {
            self.zeros = self.zeros.map(|zeros| zeros.saturating_add(1));
            return;
        }
        self.zeros = Some(0);
        self.clean = self.clean.saturating_add(1);
        if self.clean.is_multiple_of(TURNS_PER_VOID) {
            let voids = self.excuses(Excuse::Void);
            *voids = voids.saturating_sub(1);
        }
        if self.clean >= probation {
            self.incidents = Incidents::default();
            // A lone leader can run for months, in which any card may fail twice.
            self.gpu.is_excused &= self.gpu.heat.is_some();
        }
    }

    pub(super) fn suspend(&mut self) {
        // A scorer can also fail by itself, so the first outage does not suspend a submission that
        // has had two positive scores.
        if self.incidents.outages > 0 || self.clean < 2 {
            let [.., longest] = SUSPENSIONS;
            self.suspended = SUSPENSIONS.get(self.incidents.outages).copied().unwrap_or(longest);
        }
        self.incidents.outages = self.incidents.outages.saturating_add(1);
        self.clean = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stalling_until_the_time_runs_out_is_excused_at_most_twice() {
        let mut record = Record::default();
        assert!(record.interrupt(Slot::Short) && !record.may_start(Slot::Short));
        assert!(record.interrupt(Slot::Full) && !record.interrupt(Slot::Full));
    }

    #[test]
    fn delayed_slots_never_block_or_blame_an_interrupted_submission() {
        let mut record = Record::default();
        assert!((0..9).all(|_| record.interrupt(Slot::Delayed) && record.may_start(Slot::Delayed)));
    }

    #[test]
    fn occasional_void_turns_are_always_excused_and_frequent_ones_are_not() {
        let mut record = Record::default();
        assert!((0..5).all(|_| record.excuse(Excuse::Files, 48)));
        for _ in 0..10 {
            assert!(record.excuse(Excuse::Void, 2));
            (0..20).for_each(|_| record.finish(1, 48));
        }
        assert_eq!([2; 3].map(|limit| record.excuse(Excuse::Void, limit)), [true, true, false]);
    }

    #[test]
    fn a_second_gpu_fault_bars_a_submission_until_its_heat_ends() {
        let mut record = Record::default();
        record.gpu.enter(Some(7));
        assert!(record.gpu.record(48) && record.gpu.barred == 0);
        (0..100).for_each(|_| record.finish(1, 48));
        assert!(!record.gpu.record(48));
        (0..1_000).for_each(|_| record.finish(0, 48));
        record.gpu.enter(Some(7));
        assert!(record.gpu.barred > 0);

        record.gpu.enter(Some(2_000));
        assert!(record.gpu.barred == 0 && record.gpu.record(48));
    }

    #[test]
    fn a_lone_leader_earns_its_excuse_back_and_is_barred_only_for_a_while() {
        let mut record = Record::default();
        assert!(record.gpu.record(48));
        (0..48).for_each(|_| record.finish(1, 48));
        assert!(record.gpu.record(48) && !record.gpu.record(48));
        (0..48).for_each(|_| record.finish(0, 48));
        assert_eq!(record.gpu.barred, 0);
    }

    #[test]
    fn only_a_proven_submission_is_spared_its_first_suspension() {
        for (scores, expected) in [(1, [3, 15, 63, 63]), (2, [0, 15, 63, 63])] {
            let mut record = Record::default();
            (0..scores).for_each(|_| record.finish(1, 48));
            for rounds in expected {
                record.suspend();
                assert_eq!(record.suspended, rounds);
            }
        }
    }
}
