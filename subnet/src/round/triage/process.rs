//! What is known about the scorer's current process.
//!
//! After a failure, the validator has a round only if the scorer is ready within half of the
//! miners' time to answer.

use std::collections::BTreeSet;

use super::plan::PlannedCall;
use super::records::MinerId;

/// The process that a call needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Isolation {
    /// It may have handled other miners' answers.
    Shared,
    /// It must have handled no other miner's answer, so that no rival can have damaged it.
    OwnProcess,
}

/// The history of one process. A restart or a crash resets it.
#[derive(Debug, Default)]
pub(super) struct Process {
    /// The miners whose answers were sent to it.
    miners: BTreeSet<MinerId>,
    /// Whether it was sent the canary, which is some miner's answer too.
    pub(super) has_handled_canary: bool,
    /// Whether one of the miners is quarantined, so that nobody else may be scored in it.
    pub(super) has_quarantined_miner: bool,
    /// Whether it must be replaced before the next call, because an answer may have damaged it.
    pub(super) needs_restart: bool,
    /// Whether an answer has earned in it. Until then its calls get extra time, because some
    /// scorers load their model only when they first need it.
    pub(super) is_warm: bool,
    /// Its longest call so far, which includes the time of such a load.
    pub(super) longest_call_ms: u64,
}

impl Process {
    /// Returns whether no answer was sent to it yet.
    pub(super) fn is_unused(&self) -> bool {
        self.miners.is_empty() && !self.has_handled_canary
    }

    pub(super) fn has_one_miner(&self) -> bool {
        self.miners.len() == 1 && !self.has_handled_canary
    }

    pub(super) fn note_call(&mut self, call: &PlannedCall) {
        self.miners.extend(call.miners.iter().map(|miner| miner.id));
        if call.group().is_quarantined() {
            self.has_quarantined_miner = true;
        }
    }

    /// Returns whether `call` may be sent without a restart.
    pub(super) fn is_fit_for(&self, call: &PlannedCall, isolation: Isolation) -> bool {
        if self.needs_restart {
            return false;
        }

        let may_share = isolation == Isolation::Shared
            && !self.has_quarantined_miner
            && !call.group().is_quarantined();
        let has_no_rival = self.miners.iter().all(|miner| *miner == call.first_miner().id);
        may_share || (has_no_rival && !self.has_handled_canary)
    }
}
