//! The manifest and connections of a measured subnet.

use std::collections::BTreeSet;

use ganglion_types::{Hyperparameters, Manifest, Marking, Phases, Rao, Role, TaskSpec};

use super::Options;
use crate::harness::participant;
use crate::random::Random;
use crate::simulation::GENESIS;

/// Random peers that each node dials. With incoming connections it has twice as many, the default
/// discovery target.
const DIALED: usize = 24;

impl Options {
    /// Returns the number of nodes. Validators come first, then miners, then observers.
    pub(super) fn nodes(&self) -> usize {
        usize::from(self.validators + self.miners + self.observers)
    }

    /// Returns a node's role, or `None` for an observer.
    pub(super) fn role(&self, at: usize) -> Option<Role> {
        match at.checked_sub(self.validators.into()) {
            None => Some(Role::Validator),
            Some(miner) => (miner < self.miners.into()).then_some(Role::Miner),
        }
    }
}

pub(super) fn manifest(options: &Options) -> Manifest {
    let participants = (0..options.nodes()).filter_map(|at| {
        let is_validator = options.role(at)? == Role::Validator;
        Some(participant(at, Rao::new(if is_validator { 100 * Rao::PER_UNIT } else { 0 })))
    });
    let usual = Hyperparameters::default();
    Manifest {
        name: "size".into(),
        salt: u128::from(options.seed).to_be_bytes(),
        genesis_time: GENESIS,
        epoch_ms: options.epoch_ms,
        phases: Phases::default(),
        task: TaskSpec {
            task_type: "bytes".into(),
            scorer: "bytes".into(),
            batch_size: options.tasks,
            max_input_bytes: Some(options.task_bytes),
            max_output_bytes: Some(options.answer_bytes),
            ..TaskSpec::default()
        },
        hyperparameters: Hyperparameters {
            max_validators: usual.max_validators.max(options.validators),
            max_allowed_uids: usual.max_allowed_uids.max(options.validators + options.miners),
            marking: (options.marks > 0)
                .then_some(Marking { marks: options.marks, ..Marking::OFF }),
            ..usual
        },
        participants: participants.collect(),
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}

/// Draws each node's peers: its transfer partners (`docs/spec/network.md`, section 9) and some
/// random nodes.
pub(super) fn peers(options: &Options, random: &mut Random) -> Vec<BTreeSet<usize>> {
    let mut peers = vec![BTreeSet::new(); options.nodes()];
    for at in 0..options.nodes() {
        let partners = if options.role(at).is_some() { options.validators.into() } else { 0 };
        let dialed = (0..DIALED).map(|_| random.index(options.nodes()));
        for other in dialed.chain(0..partners).filter(|other| *other != at) {
            peers[at].insert(other);
            peers[other].insert(at);
        }
    }
    peers
}
