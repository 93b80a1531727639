//! Exercises `[committee]` and `[rewards]`: long absences, large stakes of newcomers, approvals and
//! restaking in random runs, and two [scenarios](measure) of their own.

mod scenarios;

use ganglion_consensus::ledger::State;
use ganglion_storage::files::faulty::Crash;
use ganglion_types::{Change, Hotkey, Operation, Parameter, Rao, sign};

use crate::genesis::{hotkey, owner};
use crate::plan::{EPOCH_MS, Validator};
use crate::simulation::Simulation;

pub use self::scenarios::{Options, Report, measure};

type Operations = Vec<(usize, Operation)>;

/// Epoch lengths within which a running validator must regain its seat once the faults have stopped.
const RETURN_WITHIN: u64 = 6;

impl Simulation {
    /// Returns the validator whose heartbeats a cartel ignores. It is the first honest one, which
    /// is also an archive node.
    pub(crate) fn victim(&self) -> Option<Hotkey> {
        let first = self.plan.validators.iter().position(Validator::is_honest)?;
        self.seat_rules.filter(|rules| rules.has_cartel).map(|_| self.hotkey(first))
    }

    /// Returns whether a node is switched off for a long absence.
    pub(crate) fn is_away(&self, at: usize) -> bool {
        self.has_faults && self.away.get(&at).is_some_and(|until| self.checkers.last() < *until)
    }

    /// Switches a machine off until an epoch is certified.
    pub(crate) fn send_away(&mut self, at: usize, until: u64) {
        self.away.insert(at, until);
        self.line(at, || format!("AWAY until epoch {until}"));
        self.kill(at, Crash::Killed);
    }

    /// Draws random operations and absences for the seat rules. Runs about four times per epoch.
    pub(crate) fn use_seat_rules(&mut self) {
        let Some(rules) = self.plan.seat_rules() else { return };
        if self.random.permille(250) {
            self.submit(Self::draw_seat_operations);
        }
        let count = self.plan.validators.len();
        let at = self.random.index(count);
        if self.random.permille(150) && !(0..count).any(|at| self.is_away(at)) && self.can_spare(at)
        {
            let epochs = u64::from(rules.committee.absence_epochs) + self.random.below(6) - 3;
            self.send_away(at, self.checkers.last() + epochs);
        }
    }

    /// Returns whether the other honest nodes keep a quorum and an archive without this one.
    pub(crate) fn can_spare(&self, at: usize) -> bool {
        let epoch = self.closing().get();
        let Some((dishonest, total)) = self.checkers.dishonest_stake(epoch) else { return false };
        let stake = self.checkers.member_stake(epoch, self.hotkey(at).as_bytes());
        let is_first = self.plan.validators.iter().position(Validator::is_honest) == Some(at);
        self.nodes[at].is_honest() && !is_first && (dishonest + stake) * 3 < total
    }

    fn draw_seat_operations(&mut self, state: &State) -> Operations {
        let at = self.random.index(self.plan.validators.len());
        let newcomer = self.random.pick(&self.client.newcomers).copied();
        let newcomer = newcomer.map(|position| sign::hotkey_of(&hotkey(position)));
        let is_joined = |key: &Hotkey| self.node_of(key).is_some_and(|node| node.signing);
        let newcomer = newcomer.filter(|key| state.uid_of(key).is_some() && is_joined(key));
        match (self.random.below(10), newcomer) {
            (0, _) => self.approvals(state).unwrap_or_else(|| self.absence_revision(state)),
            (1 | 2, _) if self.nodes[at].is_honest() => {
                let hotkey = self.hotkey(at);
                let on = self.random.permille(700);
                vec![(at, Operation::Restake { hotkey, on })]
            }
            (3..=5, Some(hotkey)) if state.hyperparameters().extensions.committee.approval => {
                let admit = |at| (at, Operation::Admit { hotkey });
                // Only some voters approve each time, so that approvals accumulate over several
                // cuts.
                let mut approvals = Vec::new();
                for voter in self.voters(state) {
                    if self.random.permille(650) {
                        approvals.push(admit(voter));
                    }
                }
                approvals
            }
            (_, Some(hotkey)) => {
                let amount = state.account(&owner(at)).balance.max(Rao::new(1));
                vec![(at, Operation::Delegate { hotkey, amount })]
            }
            _ => self.newcomer_operation(state).into_iter().collect(),
        }
    }

    fn absence_revision(&mut self, state: &State) -> Operations {
        let parameter =
            Parameter::named("committee.absence_epochs").map_or(0, |parameter| parameter.number);
        let value = if self.random.permille(200) { 0 } else { self.random.between(8, 12) };
        let changes = vec![Change { parameter, value }];
        let revise = Operation::Revise { effective: state.next_epoch(), changes };
        let voters = self.voters(state);
        self.random.pick(&voters).map(|at| (*at, revise)).into_iter().collect()
    }

    /// Returns the running honest validators that still need a heartbeat to regain their seats.
    fn unseated(&self) -> Vec<usize> {
        let running = self.honest().filter(|(_, node)| node.runner.is_some());
        let waiting =
            running.filter(|(_, node)| self.checkers.seats.is_unseated(node.hotkey.as_bytes()));
        waiting.map(|(at, _)| at).collect()
    }

    /// Checks that every honest validator regains its seat once the faults have stopped.
    pub(crate) fn check_seats_regained(&mut self) {
        let until = self.now + RETURN_WITHIN * EPOCH_MS;
        let is_done = |sim: &Self| sim.unseated().is_empty() || sim.exceeds_fault_bound();
        if self.seat_rules.is_some() && !self.run_until(until, is_done) {
            let facts = format!(
                "nodes {:?} did not rejoin the committee: {}",
                self.unseated(),
                self.describe_nodes()
            );
            self.checkers.report("seats", facts);
        }
    }
}
