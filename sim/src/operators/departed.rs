//! A node returns to find a second history, which its former committee has signed.
//!
//! The forger is a peer of that node alone. It serves a store of its own, quickly and first.

use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::{ExecuteError, State};
use ganglion_persist::snapshots::{Checkpoint, keep};
use ganglion_persist::{StoreWriter, stored_answer};
use ganglion_storage::Store;
use ganglion_subnet::{AskId, Commit, Draft, Input};
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::{EpochBundle, Hotkey, Item, sign};

use crate::genesis::hotkey;
use crate::host::home;
use crate::random::Random;
use crate::simulation::{Event, Simulation};

pub(crate) const FORGER: Hotkey = Hotkey::new([0; 32]);
const RETURN_WITHIN: u64 = 40;
/// The longest absence that is worth simulating, in epochs.
const ABSENCE_MAX: u64 = 14;

#[derive(Debug)]
pub(crate) struct Forger {
    /// The node that it deceives, and that node's last epoch.
    victim: usize,
    left: u64,
    writer: StoreWriter,
    status: proto::Status,
    /// Whether all peers claim to have pruned the victim's next epoch.
    is_pruned: bool,
    /// From this epoch of the victim on, the forger's keys count as replaced.
    until: u64,
}

/// Extends a history by an empty epoch, which `keys` certify.
fn forge(writer: &mut StoreWriter, state: &State, keys: &[SigningKey]) -> Option<State> {
    let commit = certify(state, Vec::new(), keys).ok()?;
    let EpochBundle { cut, certificate, .. } = &commit.bundle;
    if cut.epoch.get().is_multiple_of(4) {
        keep(writer.reader().snapshots(), &commit.state, cut, certificate);
    }
    writer.commit(&commit).ok()?;
    Some(State::clone(&commit.state))
}

/// Executes the next epoch, which the members among `keys` certify.
pub(crate) fn certify(
    state: &State,
    items: Vec<Item>,
    keys: &[SigningKey],
) -> Result<Commit, ExecuteError> {
    let time = state.chain().time + crate::plan::EPOCH_MS + 1;
    let members = state.committee();
    let signers = keys
        .iter()
        .filter(|key| members.iter().any(|member| member.hotkey == sign::hotkey_of(key)));
    Draft::new(time, items).certify(state, signers)
}

impl Simulation {
    pub(super) fn run_departure(&mut self, random: &mut Random) {
        let spare: Vec<usize> = (0..self.nodes.len())
            .filter(|at| self.can_spare(*at) && self.is_running(*at))
            .collect();
        let Some(&at) = random.pick(&spare) else { return };
        let Some(state) =
            self.nodes[at].runner.as_ref().map(|runner| runner.participant().state().clone())
        else {
            return;
        };
        let unbonding = state.hyperparameters().unbonding_epochs.max(4);
        // Without a checkpoint, only an absence longer than unbonding is protected.
        let has_checkpoint = unbonding + 3 > ABSENCE_MAX || random.permille(250);
        let has_quorum = random.permille(750);
        let left = state.epoch().get();
        let back = left + if has_checkpoint { random.between(3, 8) } else { unbonding + 3 };

        self.switch_off(at);
        if !self.run_for(3 * ABSENCE_MAX, |sim| sim.checkers.last() >= back) {
            if self.can_spare(at) {
                return self.report_stall("checkpoint", "the subnet halts without a spare node");
            }
            // Stake in transit has lifted the absent node to a third. Its return must end the halt.
            self.settle();
            return;
        }

        let Some(mut forger) = self.forger(at, state, back + 12, has_quorum) else { return };
        forger.is_pruned = random.permille(500);
        self.users
            .events
            .count(if has_quorum { "second histories" } else { "histories without a quorum" }, 1);
        self.forger = Some(forger);
        self.nodes[at].is_guided = true;
        if has_quorum && !has_checkpoint {
            self.meet_forger(at);
            if !self.run_for(RETURN_WITHIN, |sim| sim.nodes[at].returning.has_conflict()) {
                return self.report_stall("checkpoint", &format!("node {at} finds no conflict"));
            }
            self.users.events.count("conflicts found", 1);
            self.run_for(2, |_| false);
            self.switch_off(at);
        }
        if has_quorum || has_checkpoint {
            // Peers that prune may no longer have the first cuts that the node missed.
            let trusted = if crate::ages::prunes(&self.plan) { back } else { left + 2 };
            let checkpoint = self.checkers.checkpoint(trusted);
            self.nodes[at].checkpoint = checkpoint.map(|(epoch, id)| Checkpoint::Cut(epoch, id));
            self.forger.iter_mut().for_each(|forger| forger.until = trusted);
        }
        self.meet_forger(at);
        let is_back = |sim: &Self| sim.nodes[at].epoch() >= Some(sim.checkers.last());
        if !self.run_for(RETURN_WITHIN, is_back) {
            self.report_stall("checkpoint", &format!("node {at} does not catch up"));
        }
    }

    fn forger(
        &self,
        victim: usize,
        mut state: State,
        last: u64,
        has_quorum: bool,
    ) -> Option<Forger> {
        let left = state.epoch().get();
        let disk = Arc::new(self.nodes[victim].disk.copy());
        let segment = self.plan.keeping.segment;
        let (store, _) =
            Store::open_with_segments(disk, &home(), *self.subnet.as_bytes(), None, segment)
                .ok()?;
        let mut writer = StoreWriter::new(store, true);
        let mut keys: Vec<SigningKey> = (0..100).map(hotkey).collect();
        if !has_quorum {
            let weakest = state.committee().into_iter().min_by_key(|member| member.stake)?.hotkey;
            keys.retain(|key| sign::hotkey_of(key) == weakest);
        }
        while state.epoch().get() < last {
            state = forge(&mut writer, &state, &keys)?;
        }
        let status = proto::Status {
            epoch: last,
            cut: state.head().as_bytes().to_vec(),
            oldest: 1,
            forked: 0,
        };
        Some(Forger { victim, left, writer, status, is_pruned: false, until: u64::MAX })
    }

    fn meet_forger(&mut self, at: usize) {
        self.switch_on(at);
        self.feed(at, Input::Connected(FORGER));
    }

    /// Answers a request to the forger.
    pub(crate) fn ask_forger(&mut self, at: usize, id: AskId, request: proto::Request) {
        let Some(forger) = &self.forger else { return };
        let node = &self.nodes[at];
        let response = match request.request {
            _ if node.epoch() >= Some(forger.until) => None,
            Some(Request::Status(_)) => Some(Response::Status(forger.status.clone())),
            _ => Some(stored_answer(forger.writer.reader(), request)),
        };
        let response = response.map(|response| proto::Response { response: Some(response) });
        let input = Box::new(Input::Response { id, from: FORGER, response });
        self.push(1, Event::Input { to: at, incarnation: node.incarnation, input });
    }

    /// Makes a response to the victim look as if its sender had pruned the victim's next epoch.
    pub(crate) fn prune_response(&self, at: usize, input: &mut Input) {
        let Some(forger) = &self.forger else { return };
        let is_away = at == forger.victim && self.nodes[at].epoch() == Some(forger.left);
        let Input::Response { response: Some(response), .. } = input else { return };
        match &mut response.response {
            _ if !(forger.is_pruned && is_away) => {}
            Some(Response::Status(status)) => status.oldest = forger.left + 2,
            Some(Response::Epochs(epochs)) => epochs.epochs.clear(),
            _ => {}
        }
    }
}
