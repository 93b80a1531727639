//! A last phase of some runs, in which an operator's machine or absence puts one node at risk.
//!
//! Checker `resume`: if every validator runs, the subnet continues. Checker `checkpoint`: no node
//! stores a cut that contradicts its checkpoint, or follows departed keys without comparing.

pub(crate) mod departed;
mod incidents;

use crate::node::Node;
use crate::plan::{EPOCH_MS, Mode, Plan};
use crate::random::Random;
use crate::simulation::Simulation;

/// The checkers that still apply. The others assume that no node loses synced data.
const CHECKERS: [&str; 9] = [
    "chain",
    "ledger",
    "halt",
    "start",
    "resume",
    "checkpoint",
    "signatures",
    "evidence",
    "medium",
];

/// The last phase of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Epilogue {
    /// A validator moves, or its disk is damaged, lost or restored.
    Incident,
    /// Departed keys sign a second history while a node is away.
    Departure,
}

impl Plan {
    pub(crate) fn epilogue(&self) -> Option<Epilogue> {
        if self.mode != Mode::Bounded || self.long_absences {
            return None;
        }
        match self.seed % 5 {
            1 | 3 => Some(Epilogue::Incident),
            4 => Some(Epilogue::Departure),
            _ => None,
        }
    }
}

impl Simulation {
    /// Runs the plan's last phase, if it has one. The faults must have stopped.
    pub(crate) fn run_epilogue(&mut self) {
        let Some(epilogue) = self.plan.epilogue() else { return };
        (0..self.nodes.len()).for_each(|at| self.check_store(at));
        self.checkers.only = Some(CHECKERS.to_vec());
        // Its own generator keeps the choices independent of the number of messages so far.
        let mut random = Random::new(self.plan.seed ^ 0x0be7);
        match epilogue {
            Epilogue::Incident => self.run_incident(&mut random),
            Epilogue::Departure => self.run_departure(&mut random),
        }
    }

    /// The honest nodes that are members of the open epoch's committee, with their stakes.
    fn honest_members(&self) -> Vec<(usize, u64)> {
        let epoch = self.closing().get();
        let stake = |(at, node): (usize, &Node)| {
            (at, self.checkers.member_stake(epoch, node.hotkey.as_bytes()))
        };
        self.honest().map(stake).filter(|(_, stake)| *stake > 0).collect()
    }

    /// Runs for up to `epochs` epoch lengths, and returns whether `done` became true.
    fn run_for(&mut self, epochs: u64, done: impl FnMut(&Self) -> bool) -> bool {
        self.run_until(self.now + epochs * EPOCH_MS, done)
    }

    /// Stops a node until [`Self::switch_on`].
    fn switch_off(&mut self, at: usize) {
        self.nodes[at].is_off = true;
        self.kill(at, ganglion_storage::faulty::Crash::Killed);
    }

    fn switch_on(&mut self, at: usize) {
        self.nodes[at].is_off = false;
        self.start(at);
    }

    /// Reports a violation of liveness, unless the run has left the fault bound or failed already.
    fn report_stall(&mut self, checker: &'static str, what: &str) {
        if self.violations().is_empty() && !self.exceeds_fault_bound() {
            self.checkers.report(checker, format!("{what}: {}", self.describe_nodes()));
        }
    }
}
