//! The validators and the manifest of a run.

use ganglion_subnet::Behaviour;
use ganglion_types::extensions::Rules;
use ganglion_types::{Hyperparameters, Manifest, Marking, Phases, Rao, TaskSpec, Uid};

use super::{Case, Options, Scenario, Scorer};
use crate::harness::participant;
use crate::plan::EPOCH_MS;
use crate::random::Random;
use crate::simulation::GENESIS;

/// The honest validator that is slow most often, and that a cartel frames.
pub(super) const VICTIM: usize = 0;

#[derive(Clone, Copy, Debug)]
pub(super) struct Validator {
    pub(super) behaviour: Behaviour,
    pub(super) stake: Rao,
}

/// Draws the validators. Honest stakes vary by up to a third. Cheats come last, and a group of them
/// holds 30 % of the stake.
pub(super) fn validators(
    options: &Options,
    scenario: Scenario,
    random: &mut Random,
) -> Vec<Validator> {
    let count = usize::from(options.validators);
    let group = (3 * count + 5) / 10;
    let (behaviour, cheats) = match scenario {
        Scenario::Copier => (Behaviour::Copier, 1),
        Scenario::MarkGuesser => (Behaviour::MarkGuesser, 1),
        Scenario::HalfScorer => (Behaviour::HalfScorer, 1),
        Scenario::MajorityVoter => (Behaviour::MajorityVoter, 1),
        Scenario::Ring => (Behaviour::Ring, group),
        Scenario::Cartel => (Behaviour::Framer { victim: Uid::new(VICTIM as u16) }, group),
    };
    let honest: Vec<u64> =
        (cheats..count).map(|_| random.between(67, 133) * Rao::PER_UNIT).collect();
    let each = match cheats {
        1 => 100 * Rao::PER_UNIT,
        _ => honest.iter().sum::<u64>() * 3 / 7 / cheats as u64,
    };
    let honest = honest.into_iter().map(|stake| (Behaviour::Honest, stake));
    let all = honest.chain(std::iter::repeat_n((behaviour, each), cheats));
    all.map(|(behaviour, stake)| Validator { behaviour, stake: Rao::new(stake) }).collect()
}

pub(super) fn manifest(options: &Options, case: Case, validators: &[Validator]) -> Manifest {
    let miners = std::iter::repeat_n(Rao::ZERO, options.miners.into());
    let stakes = validators.iter().map(|validator| validator.stake).chain(miners);
    let marking = Marking {
        tolerance: if case.scorer == Scorer::Exact { 10_000 } else { 150_000 },
        warm_up: options.warm_up,
        enforce: !options.no_enforce,
        ..Marking::for_batch(options.tasks)
    };
    let mut hyperparameters =
        Hyperparameters { marking: Some(marking), ..Hyperparameters::default() };
    hyperparameters.extensions.excuse_unanswered = true;
    hyperparameters.extensions.rules = Rules::V6;
    Manifest {
        name: "marking".into(),
        salt: u128::from(case.seed).to_be_bytes(),
        genesis_time: GENESIS,
        epoch_ms: EPOCH_MS,
        phases: Phases::default(),
        task: TaskSpec {
            task_type: "choice".into(),
            scorer: "choice".into(),
            batch_size: options.tasks,
            ..TaskSpec::default()
        },
        hyperparameters,
        participants: stakes.enumerate().map(|(at, stake)| participant(at, stake)).collect(),
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}
