//! Long absences in a subnet without archive nodes. A returning node runs the production code for
//! snapshot sync, concurrently with its participant.

use ganglion_persist::snapshots::join::{Jump, adopt};
use ganglion_storage::files::faulty::Crash;

use crate::node::Node;
use crate::plan::{EPOCH_MS, Fault, Keeping, Plan};
use crate::simulation::{Event, Simulation};

/// The name of the event counter for honest nodes' snapshot syncs.
pub const JUMPS: &str = "jumps to a snapshot";
/// Epochs whose items a node keeps, unless a revision lengthens unbonding.
pub(crate) const RETAINED: u64 = 3;
/// Epoch lengths within which every node must catch up once the faults have stopped. Each step of a
/// snapshot sync may time out on a Byzantine peer.
const RETURN_WITHIN: u64 = 40;

impl Plan {
    /// Removes the plan's archive nodes, and adds absences that are longer than the retention of
    /// items.
    #[must_use]
    pub fn with_long_absences(self) -> Self {
        let snapshot_every = self.keeping.snapshot_every.min(4);
        let keeping = Keeping { snapshot_every, retained: RETAINED, ..self.keeping };
        Self { long_absences: true, keeping, epochs: self.epochs.max(30), ..self }
    }
}

impl Simulation {
    /// Occasionally switches off a node that is not needed for a quorum.
    pub(crate) fn use_long_absences(&mut self) {
        if !self.plan.long_absences {
            return;
        }
        let at = self.random.index(self.nodes.len());
        let is_quiet = !(0..self.nodes.len()).any(|at| self.is_away(at));
        if is_quiet && self.can_spare(at) {
            let epochs = self.random.between(1, 16);
            self.send_away(at, self.checkers.last() + epochs);
        }
    }

    /// Stores the snapshot and restarts the process, sometimes losing power on the way.
    pub(crate) fn jump(&mut self, at: usize, jump: &Jump) {
        let node = &mut self.nodes[at];
        let epoch = jump.fetched.0.cut.epoch.get();
        let Some((own, runner)) = node.epoch().filter(|own| *own < epoch).zip(node.runner.as_mut())
        else {
            return;
        };
        if self.has_faults && self.random.permille(400) {
            self.counts.fault(Fault::TornWrite);
            node.disk.cut_power_at(node.disk.operations() + self.random.below(20));
        }
        let cut = &jump.fetched.0.cut;
        if self.checkers.checkpoint(epoch).is_none_or(|(_, id)| id != cut.id())
            && self.forger.is_some()
        {
            return self.checkers.report("checkpoint", format!("node {at} syncs to a false cut"));
        }
        node.skipped.push(own + 1..=epoch);
        match adopt(&mut runner.host_mut().writer, jump) {
            Ok(false) => {}
            Ok(true) => {
                node.joined = self.now;
                self.users.events.count(JUMPS, node.is_honest().into());
                self.line(at, || format!("SNAPSHOT SYNC from epoch {own} to {epoch}"));
                self.kill(at, Crash::Killed);
                self.push(2, Event::Start(at));
            }
            Err(error) => self.store_failed(at, &error),
        }
    }

    /// Checks that every honest node catches up unaided once the faults have stopped.
    pub(crate) fn check_jumps(&mut self) {
        let is_done = |sim: &Self| {
            let last = sim.checkers.last();
            let is_back = |(_, node): (_, &Node)| node.epoch() >= Some(last) && node.signing;
            sim.exceeds_fault_bound() || sim.honest().all(is_back)
        };
        let until = self.now + RETURN_WITHIN * EPOCH_MS;
        if self.plan.long_absences
            && !self.run_until(until, is_done)
            && self.violations().is_empty()
        {
            self.checkers
                .report("liveness", format!("a node did not return: {}", self.describe_nodes()));
        }
    }
}
