//! Checks that two honest nodes with one hotkey do not sign together (`docs/TESTING.md`, "Duplicate keys").
//!
//! As on a real network, such *twins* have one peer id. They cannot connect to each other, gossip
//! never carries a message from one to the other, and a peer's request reaches either of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_subnet::close::SigningState;
use ganglion_types::extensions::Rules;
use ganglion_types::{Hyperparameters, Manifest, Phases, Rao, TaskSpec, memo};

use crate::harness::{self, Link, Network};
use crate::plan::EPOCH_MS;
use crate::random::Random;
use crate::simulation::GENESIS;

/// The validator whose key is duplicated.
const ORIGINAL: usize = 0;
/// A validator that always runs.
const WITNESS: usize = 1;
/// The epoch lengths within which a key must sign again after its process has stopped.
const TAKEOVER_EPOCHS: u64 = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Accident {
    /// A new node starts with the key of a running validator, which is stopped later.
    SecondNode,
    /// The validator has stopped, and two new nodes start with its key at about the same time.
    TwoSuccessors,
    /// After a second node has started, both are restarted several times.
    Restarts,
    /// After a second node has started, the first is down for about one cut, several times.
    ShortOutages,
    /// After a second node has started, other validators are down and the subnet halts for a while.
    Halt,
    /// A second node starts while other validators are down and the subnet is halted.
    StartInHalt,
    /// A second node is suspended for a while, and finds its timers overdue.
    Suspension,
    /// A second node starts from a copy of the running validator's data directory.
    CopiedDirectory,
}

const ACCIDENTS: [Accident; 8] = [
    Accident::SecondNode,
    Accident::TwoSuccessors,
    Accident::Restarts,
    Accident::ShortOutages,
    Accident::Halt,
    Accident::StartInHalt,
    Accident::Suspension,
    Accident::CopiedDirectory,
];

/// Runs the accident of one seed.
///
/// # Errors
/// Describes the violation, if the twins signed together or the key stayed silent.
pub fn check(seed: u64) -> Result<(), String> {
    run(seed, true)
}

fn run(seed: u64, has_takeover_wait: bool) -> Result<(), String> {
    memo::begin();
    memo::forget();
    let mut random = Random::new(seed);
    let accident = ACCIDENTS[(seed % ACCIDENTS.len() as u64) as usize];
    // Of three validators, the quorum needs each.
    let validators = [3, 4, 7][random.index(3)];

    let mut subnet = Subnet::new(validators, has_takeover_wait, random)?;
    let result = subnet.suffer(accident);
    result.map_err(|violation| format!("{accident:?} among {validators} validators: {violation}"))
}

struct Subnet {
    network: Network,
    /// The original, and two more nodes with its key.
    twins: [usize; 3],
    /// The twins that voted in each epoch, or were allowed to at the same time.
    voters: BTreeMap<u64, BTreeSet<usize>>,
}

impl Subnet {
    fn new(validators: usize, has_takeover_wait: bool, mut random: Random) -> Result<Self, String> {
        let twins = [ORIGINAL, validators, validators + 1];
        let mut nodes: Vec<_> = (0..validators).map(harness::node).collect();
        nodes.extend([harness::node(ORIGINAL), harness::node(ORIGINAL)]);
        for (at, node) in nodes.iter_mut().enumerate() {
            node.has_takeover_wait = has_takeover_wait;
            node.is_off = at >= validators;
        }
        // An absent member hides from a twin whose lists a cut cites.
        if validators == 7 && random.permille(500) {
            nodes[validators - 1].is_off = true;
        }

        let peers_of = |at: usize| {
            let others = (0..nodes.len()).filter(|peer| nodes[*peer].hotkey != nodes[at].hotkey);
            others.collect()
        };
        let peers = (0..nodes.len()).map(peers_of).collect();
        let link = Link { round_trip_ms: random.between(2, 200), loss_permille: 0 };
        let manifest = Arc::new(manifest(validators));
        let mut network = Network::new(manifest, (nodes, peers), link, random)?;
        // Twins run on different machines, whose clocks never agree to the millisecond.
        for (at, ahead_ms) in twins.into_iter().zip([0, 37, -41]) {
            network.nodes[at].clock.jump(ahead_ms);
        }
        Ok(Self { network, twins, voters: BTreeMap::new() })
    }

    fn suffer(&mut self, accident: Accident) -> Result<(), String> {
        let [original, second, third] = self.twins;
        self.run_randomly(2 * EPOCH_MS, 4 * EPOCH_MS)?;

        match accident {
            Accident::SecondNode => {
                self.network.switch_on(second);
                self.run_randomly(6 * EPOCH_MS, 14 * EPOCH_MS)?;
                self.require_shared_epochs(0)?;
                self.require_key_in_use(second)?;
                self.stop_between_epochs(original)?;
            }
            Accident::TwoSuccessors => {
                self.stop_between_epochs(original)?;
                self.run_randomly(0, 3 * EPOCH_MS)?;
                self.network.switch_on(second);
                let gap_ms = [10, EPOCH_MS][self.network.random.index(2)];
                self.run_randomly(1, gap_ms)?;
                self.network.switch_on(third);
            }
            Accident::Restarts => {
                self.network.switch_on(second);
                for _ in 0..3 {
                    self.run_randomly(1, 5 * EPOCH_MS)?;
                    let down_ms = self.network.random.between(100, 3 * EPOCH_MS);
                    self.network.restart(original, down_ms);
                    self.network.restart(second, down_ms);
                    self.run_for(down_ms)?;
                }
            }
            Accident::ShortOutages => {
                self.network.switch_on(second);
                for _ in 0..3 {
                    self.run_randomly(3 * EPOCH_MS, 4 * EPOCH_MS)?;
                    let down_ms = self.network.random.between(EPOCH_MS / 4, 3 * EPOCH_MS / 2);
                    self.network.restart(original, down_ms);
                }
            }
            Accident::Halt => {
                self.network.switch_on(second);
                self.run_randomly(4 * EPOCH_MS, 5 * EPOCH_MS)?;
                (WITNESS + 1..second).for_each(|at| self.network.restart(at, 6 * EPOCH_MS));
                self.run_for(6 * EPOCH_MS)?;
            }
            Accident::StartInHalt => {
                (WITNESS + 1..second).for_each(|at| self.network.restart(at, 8 * EPOCH_MS));
                self.run_randomly(1, 2 * EPOCH_MS)?;
                self.network.switch_on(second);
                self.run_for(8 * EPOCH_MS)?;
            }
            Accident::Suspension => {
                self.network.switch_on(second);
                self.run_randomly(4 * EPOCH_MS, 5 * EPOCH_MS)?;
                self.network.cut_off(second, 3 * EPOCH_MS, false);
                self.network.pause(second, 3 * EPOCH_MS);
            }
            Accident::CopiedDirectory => {
                self.network.nodes[second].disk = self.network.nodes[original].disk.copy();
                self.run_randomly(0, 2 * EPOCH_MS)?;
                self.network.switch_on(second);
            }
        }

        self.run_for(TAKEOVER_EPOCHS * EPOCH_MS)?;
        // Until a cut is certified, a fresh copy cannot be told from a restart. The twins may vote
        // together in that one epoch, and so get their key slashed, or each see the other's vote and
        // wait for the operator.
        let is_copy = accident == Accident::CopiedDirectory;
        self.require_shared_epochs(usize::from(is_copy))?;
        let are_both_mute = self.is_mute(original) && self.is_mute(second);
        if is_copy && (are_both_mute || !self.is_registered(original)) {
            return Ok(());
        }
        self.require_one_signer()
    }

    /// Stops a node before it has voted, since a lost vote in a halt needs the operator.
    fn stop_between_epochs(&mut self, at: usize) -> Result<(), String> {
        let epoch = self.epoch(at);
        let limit = self.network.now + 3 * EPOCH_MS;
        while self.epoch(at) == epoch && self.network.now < limit {
            self.run_for(EPOCH_MS / 20)?;
        }
        self.network.switch_off(at);
        Ok(())
    }

    fn require_shared_epochs(&self, most: usize) -> Result<(), String> {
        let shared = self.voters.iter().filter(|(_, voters)| voters.len() > 1);
        let epochs: Vec<u64> = shared.map(|(epoch, _)| *epoch).collect();
        if epochs.len() > most {
            return Err(format!("twins signed together in epochs {epochs:?}"));
        }
        Ok(())
    }

    fn require_key_in_use(&self, at: usize) -> Result<(), String> {
        let reason = self.network.signing_reasons.get(&at);
        if reason != Some(&SigningState::KeyInUse.reason()) {
            return Err(format!("the second node does not report the first, but {reason:?}"));
        }
        Ok(())
    }

    /// Requires that one and the same twin signs while three more epochs are certified.
    fn require_one_signer(&mut self) -> Result<(), String> {
        let signers = self.signers();
        let epoch = self.epoch(WITNESS);
        self.run_for(4 * EPOCH_MS)?;

        if signers.len() != 1 || self.signers() != signers {
            let reasons = self.twins.map(|at| self.network.signing_reasons.get(&at));
            return Err(format!("nodes {signers:?} signed, and then the twins were {reasons:?}"));
        }
        if self.epoch(WITNESS) < epoch + 3 {
            return Err(format!("the subnet is stuck after epoch {}", self.epoch(WITNESS)));
        }
        Ok(())
    }

    fn run_randomly(&mut self, least_ms: u64, most_ms: u64) -> Result<(), String> {
        let duration_ms = self.network.random.between(least_ms, most_ms);
        self.run_for(duration_ms)
    }

    /// Runs the subnet. Its nodes have no workers, because agreement does not need them.
    fn run_for(&mut self, duration_ms: u64) -> Result<(), String> {
        let end = self.network.now + duration_ms;
        while self.network.next_notice(end)?.is_some() {
            // One twin may hand an epoch over to the other, provided that it has not voted in it.
            let signers = self.signers();
            for at in signers.iter().copied() {
                let epoch = self.epoch(at);
                let peers = signers.iter().filter(|other| self.epoch(**other) == epoch);
                if peers.count() > 1 || self.has_vote(at) {
                    self.voters.entry(epoch + 1).or_default().insert(at);
                }
            }
        }
        Ok(())
    }

    fn signers(&self) -> Vec<usize> {
        let may_sign = |at: &usize| {
            let runner = self.network.nodes[*at].runner.as_ref();
            runner.is_some_and(|runner| runner.participant().may_sign()) && self.is_registered(*at)
        };
        self.twins.into_iter().filter(may_sign).collect()
    }

    /// Returns whether a node has a vote of its key in the open epoch.
    fn has_vote(&self, at: usize) -> bool {
        let node = &self.network.nodes[at];
        let progress = node.runner.as_ref().map(|runner| runner.participant().closing_progress());
        progress.is_some_and(|progress| progress.steps.get(&node.hotkey) >= Some(&1))
    }

    fn is_mute(&self, at: usize) -> bool {
        self.network.signing_reasons.get(&at) == Some(&SigningState::RecordLost.reason())
    }

    fn is_registered(&self, at: usize) -> bool {
        let node = &self.network.nodes[at];
        let state = node.runner.as_ref().map(|runner| runner.participant().state());
        state.is_some_and(|state| state.uid_of(&node.hotkey).is_some())
    }

    fn epoch(&self, at: usize) -> u64 {
        self.network.nodes[at].epoch().unwrap_or(0)
    }
}

fn manifest(validators: usize) -> Manifest {
    let stake = Rao::new(1_000 * Rao::PER_UNIT);
    let mut hyperparameters = Hyperparameters::default();
    hyperparameters.extensions.rules = Rules::LATEST;
    Manifest {
        name: "twins".into(),
        salt: [0; 16],
        genesis_time: GENESIS,
        epoch_ms: EPOCH_MS,
        phases: Phases::default(),
        task: TaskSpec::default(),
        hyperparameters,
        participants: (0..validators).map(|at| harness::participant(at, stake)).collect(),
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// This shows that the simulated twins hide from each other as real ones do.
    #[test]
    fn listening_to_gossip_alone_lets_twins_sign_together() {
        for (first_seed, accident) in (0..).zip(ACCIDENTS) {
            let mut seeds = (first_seed..80).step_by(ACCIDENTS.len());
            let is_caught = |seed| run(seed, false).is_err_and(|it| it.contains("signed together"));
            assert!(seeds.any(is_caught), "{accident:?}");
        }
    }
}
