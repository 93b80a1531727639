//! Checks that no miner pays for a validator's lag (`docs/TESTING.md`, "Slow machines").
//!
//! Four validators and three miners are production participants whose steps and syncs take time. A
//! fourth miner copies the best one's answers as soon as they are revealed.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_subnet::{Channel, Input, Job, Response};
use ganglion_types::internal::Rules;
use ganglion_types::{
    Body, Canonical as _, Hyperparameters, Item, Manifest, OutputBatch, OutputCommit, Payload,
    Phases, Rao, TaskSpec, limits, memo, sign, task,
};

use crate::harness::{self, Link, Network, Notice};
use crate::pace::Pace;
use crate::plan::EPOCH_MS;
use crate::random::Random;
use crate::simulation::GENESIS;
use crate::tally::tally;

const VALIDATORS: usize = 4;
const TASKS: usize = 8;
/// Each miner's score in percent, and the milliseconds that it needs of its 3,000. The last never
/// finishes, so every round has missing answers.
const MINERS: [(u8, u64); 3] = [(100, 2_000), (60, 10), (80, 6_000)];
const BEST: usize = VALIDATORS;
const COPIER: usize = VALIDATORS + MINERS.len();
/// The epoch in which the trouble begins, once the miners have weights.
const START: u64 = 4;
const ROUNDS: u64 = 10;

#[derive(Clone, Copy, Debug)]
enum Trouble {
    /// Every validator's syncs take this long.
    AllDisks(u64),
    /// Only those of validator 0.
    OneDisk(u64),
    /// Validator 0 is paused once in each round, at a random time.
    Pauses,
    /// Answers starve every validator's processor, from the start of scoring on.
    Starvation,
}

impl Trouble {
    /// Seeds take turns.
    fn draw(seed: u64, random: &mut Random) -> Self {
        match seed % 5 {
            0 => Self::AllDisks(200),
            1 => Self::AllDisks([500, 1_000, 2_000][random.index(3)]),
            2 => Self::OneDisk(random.between(100, 1_500)),
            3 => Self::Pauses,
            _ => Self::Starvation,
        }
    }

    /// Whether nine of this validator's rounds in ten must count.
    const fn spares(self, validator: usize) -> bool {
        match self {
            Self::AllDisks(sync_ms) => sync_ms <= 200,
            Self::OneDisk(_) | Self::Pauses => validator != 0,
            Self::Starvation => true,
        }
    }
}

/// Runs the subnet of `seed`.
///
/// # Errors
/// Describes the first promise that is broken.
pub fn check(seed: u64) -> Result<(), String> {
    memo::begin();
    memo::forget();
    let mut random = Random::new(seed);
    let trouble = Trouble::draw(seed, &mut random);
    let mut run = Run::new(seed, trouble, random)?;
    run.play().and_then(|()| run.judge()).map_err(|facts| format!("{trouble:?}: {facts}"))
}

struct Run {
    trouble: Trouble,
    manifest: Arc<Manifest>,
    network: Network,
    /// The last epoch that any node has stored.
    epoch: u64,
    /// When validator 0 is paused next.
    pause_at: u64,
}

impl Run {
    fn new(seed: u64, trouble: Trouble, mut random: Random) -> Result<Self, String> {
        let mut nodes: Vec<_> = (0..COPIER).map(harness::node).collect();
        for node in &mut nodes {
            node.pace = Some(Pace { sync_ms: random.below(4), step_ms: random.below(3) });
        }
        let peers = (0..COPIER).map(|at| (0..COPIER).filter(|peer| *peer != at).collect());
        let link = Link { round_trip_ms: random.between(10, 100), loss_permille: 0 };
        let manifest = Arc::new(manifest(seed));
        let mut network =
            Network::new(Arc::clone(&manifest), (nodes, peers.collect()), link, random)?;
        network.counted = Some(BTreeMap::new());
        Ok(Self { trouble, manifest, network, epoch: 0, pause_at: u64::MAX })
    }

    fn play(&mut self) -> Result<(), String> {
        // An epoch has 18 syncs, and a few rounds of agreement may fail.
        let sync_ms = if let Trouble::AllDisks(sync_ms) = self.trouble { sync_ms } else { 0 };
        let end = GENESIS + (START + ROUNDS + 1) * EPOCH_MS * 5 / 4 + ROUNDS * 18 * sync_ms;
        while self.epoch < START + ROUNDS {
            match self.network.next_notice(end.min(self.pause_at))? {
                Some((at, Notice::Work(job))) => self.work(at, job),
                Some((BEST, Notice::Published(Channel::Outputs, bytes))) => self.copy(&bytes),
                Some((_, Notice::Committed(stored))) if stored.epoch > self.epoch => {
                    self.begin(stored.epoch)
                }
                Some(_) => {}
                None if self.network.now >= end => {
                    return Err(format!("epoch {} is late", self.epoch + 1));
                }
                None => {
                    let duration_ms = self.network.random.between(300, 3_000);
                    self.network.pause(0, duration_ms);
                    self.pause_at = u64::MAX;
                }
            }
        }
        Ok(())
    }

    fn begin(&mut self, stored: u64) {
        self.epoch = stored;
        let (slow, sync_ms) = match self.trouble {
            _ if stored + 1 < START => return,
            Trouble::AllDisks(sync_ms) => (VALIDATORS, sync_ms),
            Trouble::OneDisk(sync_ms) => (1, sync_ms),
            Trouble::Pauses => {
                return self.pause_at = self.network.now + self.network.random.below(EPOCH_MS);
            }
            Trouble::Starvation => return,
        };
        for pace in self.network.nodes.iter_mut().take(slow).filter_map(|node| node.pace.as_mut()) {
            pace.sync_ms = sync_ms;
        }
    }

    fn work(&mut self, at: usize, job: Job) {
        match job {
            Job::MakeTasks { job, .. } => {
                let inputs = vec![Payload::Inline(vec![1]); TASKS];
                self.network.feed(at, 30, Input::TasksMade { job, inputs });
            }
            Job::Forward { job, deadline_ms, .. } => {
                let (score, needs_ms) = MINERS[at - VALIDATORS];
                let mut outputs = vec![Payload::Inline(vec![score]); TASKS];
                outputs
                    .iter_mut()
                    .skip((deadline_ms * TASKS as u64 / needs_ms) as usize)
                    .for_each(|late| *late = Payload::EMPTY);
                self.network.feed(at, needs_ms.min(deadline_ms), Input::Forwarded { job, outputs });
            }
            Job::Score { job, responses, .. } => {
                if matches!(self.trouble, Trouble::Starvation) {
                    self.network.pause(at, 900);
                }
                let scores = responses.iter().map(score).collect();
                let result = tally(self.network.scoring_rules(at), &responses, &scores);
                self.network.feed(at, 50, result.into_input(job));
            }
            _ => {}
        }
    }

    /// Commits to the best miner's answers and reveals them, at once.
    fn copy(&mut self, bytes: &[u8]) {
        let Ok(item) = Item::from_bytes(bytes, limits::ITEM_BYTES) else { return };
        let Body::OutputBatch(original) = item.body() else { return };
        let key = harness::key("hotkey", COPIER);
        let signer = sign::hotkey_of(&key);
        let root = task::output_root(&signer, &original.batches);
        let commit =
            OutputCommit { signer, mechid: 0, epoch: original.epoch, seq: 0, round: 0, root };

        let answers = OutputBatch { signer, ..original.clone() };
        for body in [Body::OutputCommit(commit), Body::OutputBatch(answers)] {
            let bytes = Item::sign(self.manifest.subnet_id(), body, &key).to_bytes().into();
            (0..VALIDATORS)
                .for_each(|to| self.network.inject(signer, to, Channel::Outputs, &bytes));
        }
    }

    fn judge(&self) -> Result<(), String> {
        let hotkey = |at| *sign::hotkey_of(&harness::key("hotkey", at)).as_bytes();
        let mut counted = [0; VALIDATORS];
        for (&(validator, epoch), scores) in self.network.counted.iter().flatten() {
            let score = |miner| scores.get(&hotkey(miner)).copied().unwrap_or(0);
            if score(COPIER) > 0 {
                return Err(format!("validator {validator} pays for a copy in epoch {epoch}"));
            }
            if epoch >= START && score(BEST) < 1_000_000 {
                return Err(format!(
                    "validator {validator} gives the best miner {} in epoch {epoch}",
                    score(BEST)
                ));
            }
            counted[validator] += u64::from((START..START + ROUNDS).contains(&epoch));
        }

        let is_short = |at: &usize| self.trouble.spares(*at) && counted[*at] * 10 < ROUNDS * 9;
        match (0..VALIDATORS).find(is_short) {
            Some(at) => Err(format!("validator {at} counts {} of {ROUNDS} rounds", counted[at])),
            None => Ok(()),
        }
    }
}

fn score(response: &Response) -> (ganglion_types::Hotkey, Vec<Option<i64>>) {
    let each = response.outputs.iter().map(|output| match output {
        Payload::Inline(bytes) => {
            Some(bytes.first().map_or(0, |percent| i64::from(*percent) * 10_000))
        }
        _ => None,
    });
    (response.hotkey, each.collect())
}

fn manifest(seed: u64) -> Manifest {
    let stake = |at| Rao::new(if at < VALIDATORS { 1_000 * Rao::PER_UNIT } else { 0 });
    let mut hyperparameters = Hyperparameters::default();
    hyperparameters.extensions.rules = [Rules::V1, Rules::V4, Rules::LATEST][(seed % 3) as usize];
    Manifest {
        name: "lag".into(),
        salt: u128::from(seed).to_be_bytes(),
        genesis_time: GENESIS,
        epoch_ms: EPOCH_MS,
        phases: Phases::default(),
        task: TaskSpec {
            batch_size: TASKS as u32,
            equal_answers_expected: true,
            ..TaskSpec::default()
        },
        hyperparameters,
        participants: (0..=COPIER).map(|at| harness::participant(at, stake(at))).collect(),
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}
