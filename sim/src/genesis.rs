//! Builds the initial manifest and machines of a plan.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use ed25519_dalek::SigningKey;
use ganglion_types::extensions::Rules;
use ganglion_types::{
    Coldkey, Digest, GenesisParticipant, Hyperparameters, Manifest, Phases, Rao, Role, SubnetId,
    TaskParams, TaskSpec, seed, sign,
};

use crate::byzantine::ByzantineNode;
use crate::node::Node;
use crate::plan::{Begin, EPOCH_MS, Mode, Plan, Trick, Validator};
use crate::random::Random;
use crate::simulation::GENESIS;

/// The key index of the subnet owner's coldkey, which has no participant.
pub(crate) const OWNER: usize = 39;

/// Returns the key whose secret is `byte` repeated. Keys are cached, since deriving the public key
/// is slow.
fn key(byte: usize) -> SigningKey {
    static KEYS: [OnceLock<SigningKey>; 256] = [const { OnceLock::new() }; 256];
    let byte = u8::try_from(byte).unwrap_or(u8::MAX);
    KEYS[usize::from(byte)].get_or_init(|| SigningKey::from_bytes(&[byte; 32])).clone()
}

/// Returns the hotkey with this index. All runs use the same keys, so that they can be cached.
pub(crate) fn hotkey(at: usize) -> SigningKey {
    key(at + 1)
}

/// Returns the coldkey that owns the hotkey with this index.
pub(crate) fn coldkey(at: usize) -> SigningKey {
    key(at + 101)
}

pub(crate) fn owner(at: usize) -> Coldkey {
    Coldkey::new(coldkey(at).verifying_key().to_bytes())
}

/// Returns the start of a validator's chain of task seeds.
pub(crate) fn chain(at: usize) -> Digest {
    Digest::new([u8::try_from(at + 50).unwrap_or(u8::MAX); 32])
}

pub(crate) fn tail(at: usize) -> Option<Digest> {
    seed::element(&chain(at), 0)
}

/// Draws initial score averages, encoded as [`ganglion_subnet::scores::Scores`], so that a
/// validator sets weights without running tasks.
fn scores(plan: &Plan, random: &mut Random) -> Vec<u8> {
    let miners = plan.validators.len()..plan.validators.len() + plan.miners;
    let rows = miners.map(|miner| {
        let average: u64 = random.between(100_000_000, 1_000_000_000);
        (*sign::hotkey_of(&hotkey(miner)).as_bytes(), average.to_be_bytes())
    });
    let rows: BTreeMap<[u8; 32], [u8; 8]> = rows.collect();
    let rows = rows.into_iter().flat_map(|(hotkey, average)| hotkey.into_iter().chain(average));
    // These averages take the place of scoring, so they are dated beyond the end of any run.
    let date = [u64::MAX, 0, 0, 0, u64::MAX << 4].into_iter().flat_map(u64::to_be_bytes);
    rows.chain(date).collect()
}

pub(crate) fn manifest(plan: &Plan, random: &mut Random) -> Manifest {
    let mut salt = [0; 16];
    salt[..8].copy_from_slice(&plan.seed.to_be_bytes());
    salt[8..].copy_from_slice(&random.next().to_be_bytes());
    let validators = plan.validators.iter().enumerate().map(|(at, validator)| GenesisParticipant {
        hotkey: sign::hotkey_of(&hotkey(at)),
        coldkey: owner(at),
        role: Role::Validator,
        stake: Rao::new(validator.stake * Rao::PER_UNIT),
        seed_tail: tail(at),
    });
    let first = plan.validators.len();
    let miners = (first..first + plan.miners).map(|at| GenesisParticipant {
        hotkey: sign::hotkey_of(&hotkey(at)),
        coldkey: owner(at),
        role: Role::Miner,
        stake: Rao::ZERO,
        seed_tail: None,
    });
    let mut accounts: Vec<(Coldkey, Rao)> = (0..first + plan.miners + NEWCOMERS)
        .map(|at| (owner(at), Rao::new(random.between(20, 80) * Rao::PER_UNIT)))
        .collect();
    accounts.sort_unstable();
    let manifest = Manifest {
        name: "simulation".into(),
        salt,
        genesis_time: GENESIS,
        epoch_ms: EPOCH_MS,
        phases: Phases::default(),
        task: TaskSpec {
            task_type: "numbers".into(),
            scorer: "numbers".into(),
            batch_size: 2,
            alpha: 100_000,
            score_power: 1,
            equal_answers_expected: true,
            max_input_bytes: None,
            max_output_bytes: plan.bundles.as_ref().map(|_| 16),
            params: plan.bundles.as_ref().map(|_| TaskParams::default()),
        },
        hyperparameters: Hyperparameters {
            commit_reveal_weights_enabled: plan.hidden,
            min_difficulty: 10,
            unbonding_epochs: random.between(2, 20),
            reveal_grace: u16::try_from(random.between(1, 3)).unwrap_or(1),
            immunity_period: random.between(1, 14),
            revision_delay: random.between(2, 4),
            ..Hyperparameters::default()
        },
        participants: validators.chain(miners).collect(),
        accounts,
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    };
    with_optional_rules(manifest, plan)
}

fn with_optional_rules(mut manifest: Manifest, plan: &Plan) -> Manifest {
    let Some(contest) = plan.contest() else { return manifest };
    let rules = &mut manifest.hyperparameters;
    rules.extensions = contest.extensions;
    rules.commit_reveal_weights_enabled |= contest.extensions.competition.is_some();
    if contest.is_crowded {
        let trials = contest.extensions.competition.map_or(0, |rules| rules.trials);
        rules.max_validators = plan.validators.len() as u16;
        rules.max_allowed_uids = rules.max_validators + (plan.miners as u16).max(trials + 3);
        rules.min_non_immune_uids = 1;
    }
    if plan.has_long_queue() {
        rules.immunity_period = 14;
    }
    // Raise alpha, so that score averages follow a change of skill within a few epochs.
    manifest.task.alpha = 500_000;
    plan.extras().add_to(&mut manifest);
    if contest.extensions.competition.is_some() && plan.upgrade.unwrap_or(plan.rules) >= Rules::V6 {
        manifest.hyperparameters.stake_threshold = manifest.private_stake_threshold();
    }
    manifest
}

/// The maximum number of nodes that join after genesis.
pub(crate) const NEWCOMERS: usize = 4;

pub(crate) fn nodes(plan: &Plan, subnet: &SubnetId, random: &mut Random) -> Vec<Node> {
    let count = plan.validators.len();
    let honest: Vec<SigningKey> =
        (0..count).filter(|at| plan.validators[*at].is_honest()).map(hotkey).collect();
    let mut nodes = Vec::new();
    for (at, validator) in plan.validators.iter().enumerate() {
        let seeds = if plan.miners > 0 { vec![chain(at)] } else { vec![] };
        let mut node = Node::new(hotkey(at), seeds);
        if !plan.working {
            node.scores = Some(scores(plan, random));
        }
        // At least one honest node is an archive, so that lagging nodes can always catch up.
        node.archive = random.permille(300)
            || plan.validators.iter().position(Validator::is_honest) == Some(at);
        if !validator.is_honest() {
            let tricks = (validator.tricks.clone(), validator.begins);
            let audience = random.next();
            node.byzantine =
                Some(ByzantineNode::new(hotkey(at), *subnet, tricks, honest.clone(), audience));
        }
        nodes.push(node);
    }
    if plan.working {
        for at in count..count + plan.miners {
            let mut node = Node::new(hotkey(at), Vec::new());
            node.skill = random.between(30, 100);
            nodes.push(node);
        }
    }
    let twins: Vec<usize> = (0..count).filter(|at| nodes[*at].has_trick(Trick::Twin)).collect();
    for at in twins {
        let mut twin = Node::new(hotkey(at), Vec::new());
        let tricks = (vec![Trick::Twin], Begin::After(0));
        twin.byzantine =
            Some(ByzantineNode::new(hotkey(at), *subnet, tricks, Vec::new(), u64::MAX));
        twin.twin_of = Some(at);
        nodes.push(twin);
    }
    debug_assert!(plan.mode == Mode::Bounded || nodes.iter().any(|node| !node.is_honest()));
    nodes
}

/// Returns a mask of honest nodes that hold about half of the honest stake.
pub(crate) fn half(plan: &Plan, nodes: &[Node]) -> u64 {
    let honest = (0..nodes.len()).filter(|at| nodes[*at].is_honest());
    let stake = |at: &usize| plan.validators.get(*at).map_or(0, |validator| validator.stake);
    let mut honest: Vec<usize> = honest.collect();
    honest.sort_by_key(|at| std::cmp::Reverse(stake(at)));
    let mut mask = 0;
    let mut here = 0;
    let mut there = 0;
    for at in honest {
        if here <= there {
            here += stake(&at);
            mask |= 1 << (at % 64);
        } else {
            there += stake(&at);
        }
    }
    mask
}
