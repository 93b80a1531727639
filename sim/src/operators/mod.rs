//! A last phase of some runs, in which operators' accidents or absences put nodes at risk.
//!
//! Checker `resume`: if every validator runs, the subnet continues. Checker `checkpoint`: no node
//! stores a cut that contradicts its checkpoint, or follows departed keys without comparing.

pub(crate) mod departed;
mod incidents;
mod restores;

use self::incidents::Incident;
use crate::node::Node;
use crate::plan::{EPOCH_MS, Mode, Plan};
use crate::random::Random;
use crate::simulation::Simulation;

/// Epoch lengths within which the subnet must continue. A validator may have to use snapshot sync
/// first.
const RESUME_WITHIN: u64 = 40;
/// The most incidents that follow a run's first one.
const FURTHER_INCIDENTS: u64 = 3;

/// The last phase of a plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Epilogue {
    /// A validator moves, or its disk is damaged, lost or rolled back. Further incidents follow.
    Incident,
    /// Several nodes are restored together. Further incidents follow.
    Restores,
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
            2 => Some(Epilogue::Restores),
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
        // Its own generator keeps the choices independent of the number of messages so far.
        let mut random = Random::new(self.plan.seed ^ 0x0be7);
        let mut is_fit = match epilogue {
            Epilogue::Incident => self.run_incident(Incident::FIRST, &mut random),
            Epilogue::Restores => self.settle() && self.run_restores(&mut random),
            Epilogue::Departure => return self.run_departure(&mut random),
        };

        let mut left = random.between(1, FURTHER_INCIDENTS);
        while is_fit && self.settle() && left > 0 {
            left -= 1;
            self.users.events.count("incidents after another", 1);
            is_fit = match random.below(3) {
                0 => self.run_incident(Incident::FIRST, &mut random),
                1 => self.run_incident(Incident::WAITING, &mut random),
                _ => self.run_restores(&mut random),
            };
        }
    }

    /// Starts every node, and waits until the honest ones are current and sign. Returns whether
    /// they do, within the fault bound.
    fn settle(&mut self) -> bool {
        for at in 0..self.nodes.len() {
            // The last archive may be lost, so any node may have to use snapshot sync.
            self.nodes[at].is_guided = true;
            self.switch_on(at);
        }

        let next = self.closing().get();
        let is_settled = self.run_for(RESUME_WITHIN, |sim| {
            let last = Some(sim.checkers.last().max(next));
            sim.honest().all(|(_, node)| node.signing && node.epoch() == last)
        });
        if !is_settled {
            self.report_stall("resume", "a node does not recover from an incident");
        }
        self.nodes.iter_mut().for_each(|node| node.has_lost_record = false);
        self.checkers.unrecorded.clear();
        is_settled && !self.exceeds_fault_bound() && self.checkers.only.is_none()
    }

    /// Tells the checkers that a node has lost the record of what it signed through `epoch`.
    fn lose_record(&mut self, at: usize, epoch: u64) {
        self.nodes[at].has_lost_record = true;
        self.checkers.lose_record(at, *self.nodes[at].hotkey.as_bytes(), epoch);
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
        self.checkers.expect_outage();
        self.nodes[at].is_off = true;
        self.kill(at, ganglion_storage::files::faulty::Crash::Killed);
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
