//! Checks that no miner pays for a validator's lag (`docs/TESTING.md`, "Slow machines").
//!
//! Four validators and three miners are production participants whose steps and syncs take time. A
//! fourth miner copies the best one's answers as soon as they are revealed. In some runs, the third
//! miner is switched off or late on purpose, which must not cost the validators their rounds. In
//! others it is a newcomer, which must not pay for their lag.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_subnet::{Channel, Input, Job, Response};
use ganglion_types::extensions::Rules;
use ganglion_types::{
    BatchOutputs, Body, Canonical as _, Epoch, Hyperparameters, Item, Manifest, OutputBatch,
    OutputCommit, Payload, Phases, Rao, TaskSpec, Uid, limits, memo, sign, task,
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
const THIRD: usize = VALIDATORS + 2;
const COPIER: usize = VALIDATORS + MINERS.len();
/// The epoch in which the trouble begins, once the miners have weights.
const START: u64 = 4;
/// The rounds with trouble. In a long run, the third miner's weights fall to 0, and stay there for
/// more than twice `activity_cutoff`.
const ROUNDS: u64 = 10;
const LONG_ROUNDS: u64 = 96;
/// Such syncs delay a validator's tasks by 1 to 2 s.
const LAGGING_SYNC_MS: u64 = 300;
/// Nobody waits for a single slow validator, so its tasks are later. With slower syncs than these,
/// even the best miner runs out of time, which rightly voids the round.
const LONE_SYNC_MS: u64 = 200;
/// What the best miner needs in the runs about the third, so that only the third lacks answers.
const QUICK_MS: u64 = 500;
/// What a newcomer needs: more than lag leaves it.
const NEWCOMER_MS: u64 = 2_600;
/// The time from the end of a miner's work until just after the commit deadline.
const JUST_LATE_MS: u64 = 600;
/// A stuttering validator is paused for this long once in each second.
const STUTTER_MS: u64 = 150;

#[derive(Clone, Copy, Debug)]
enum Trouble {
    /// Every validator's syncs take this long.
    AllDisks(u64),
    /// Only those of validator 0.
    OneDisk(u64),
    /// Validator 0 is paused once in each round, at a random time.
    Pauses,
    /// Validator 0 is paused briefly in every second.
    Stutters,
    /// Answers starve every validator's processor, from the start of scoring on.
    Starvation,
}

/// What the third miner does once the trouble has begun.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Conduct {
    /// It answers as many tasks as it can.
    Works,
    SwitchedOff,
    /// It commits just after the deadline, to keep its average without doing the work.
    LateOnPurpose,
    /// It only starts work in the round before, so the ledger has no weights for it yet. It needs
    /// most of its time, and is punctual.
    Newcomer,
}

#[derive(Clone, Copy, Debug)]
struct Case {
    trouble: Trouble,
    third_miner: Conduct,
}

impl Case {
    /// Seeds take turns.
    fn draw(seed: u64, random: &mut Random) -> Self {
        let (trouble, third_miner) = match seed % 11 {
            0 => (Trouble::AllDisks(200), Conduct::Works),
            1 => (Trouble::AllDisks([500, 1_000, 2_000][random.index(3)]), Conduct::Works),
            2 => (Trouble::OneDisk(random.between(100, 1_500)), Conduct::Works),
            3 => (Trouble::Pauses, Conduct::Works),
            4 => (Trouble::Starvation, Conduct::Works),
            5 => (Trouble::AllDisks(LAGGING_SYNC_MS), Conduct::SwitchedOff),
            6 => (Trouble::OneDisk(LONE_SYNC_MS), Conduct::SwitchedOff),
            7 => (Trouble::Stutters, Conduct::SwitchedOff),
            8 => (Trouble::OneDisk(LAGGING_SYNC_MS), Conduct::LateOnPurpose),
            9 => (Trouble::AllDisks(LAGGING_SYNC_MS), Conduct::LateOnPurpose),
            _ => (Trouble::AllDisks(LAGGING_SYNC_MS), Conduct::Newcomer),
        };
        Self { trouble, third_miner }
    }

    fn rounds(self) -> u64 {
        match (self.third_miner, self.trouble) {
            (Conduct::LateOnPurpose, Trouble::OneDisk(_)) => LONG_ROUNDS,
            (Conduct::LateOnPurpose, _) => 3 * ROUNDS,
            _ => ROUNDS,
        }
    }

    /// Whether nine of this validator's rounds in ten must count.
    fn spares(self, validator: usize) -> bool {
        match self.trouble {
            _ if self.third_miner == Conduct::SwitchedOff => true,
            Trouble::AllDisks(sync_ms) => sync_ms <= 200,
            Trouble::OneDisk(_) | Trouble::Pauses | Trouble::Stutters => validator != 0,
            Trouble::Starvation => true,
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
    let case = Case::draw(seed, &mut random);
    let mut run = Run::new(seed, case, random)?;
    run.play().and_then(|()| run.judge()).map_err(|facts| format!("{case:?}: {facts}"))
}

struct Run {
    case: Case,
    manifest: Arc<Manifest>,
    network: Network,
    /// The last epoch that any node has stored.
    epoch: u64,
    /// When validator 0 is paused next.
    pause_at: u64,
    /// When the third miner sends its next late commit.
    late_commit_at: u64,
}

impl Run {
    fn new(seed: u64, case: Case, mut random: Random) -> Result<Self, String> {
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
        Ok(Self { case, manifest, network, epoch: 0, pause_at: u64::MAX, late_commit_at: u64::MAX })
    }

    fn play(&mut self) -> Result<(), String> {
        // An epoch has 18 syncs, and a few rounds of agreement may fail.
        let sync_ms = if let Trouble::AllDisks(sync_ms) = self.case.trouble { sync_ms } else { 0 };
        let rounds = self.case.rounds();
        let end = GENESIS + (START + rounds + 1) * EPOCH_MS * 5 / 4 + rounds * 18 * sync_ms;
        while self.epoch < START + rounds {
            match self.network.next_notice(end.min(self.pause_at).min(self.late_commit_at))? {
                Some((at, Notice::Work(job))) => self.work(at, job),
                Some((BEST, Notice::Published(Channel::Outputs, bytes))) => self.copy(&bytes),
                Some((_, Notice::Committed(stored))) if stored.epoch > self.epoch => {
                    self.begin(stored.epoch)
                }
                Some(_) => {}
                None if self.network.now >= end => {
                    return Err(format!("epoch {} is late", self.epoch + 1));
                }
                None if self.network.now >= self.late_commit_at => {
                    self.late_commit_at = u64::MAX;
                    self.send_commit(THIRD, Epoch::new(self.epoch + 1), &[]);
                }
                None if matches!(self.case.trouble, Trouble::Stutters) => {
                    self.network.pause(0, STUTTER_MS);
                    self.pause_at = self.network.now + 1_000;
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
        let (slow, sync_ms) = match self.case.trouble {
            _ if stored + 1 < START => return,
            Trouble::AllDisks(sync_ms) => (VALIDATORS, sync_ms),
            Trouble::OneDisk(sync_ms) => (1, sync_ms),
            Trouble::Pauses => {
                return self.pause_at = self.network.now + self.network.random.below(EPOCH_MS);
            }
            Trouble::Stutters => return self.pause_at = self.pause_at.min(self.network.now + 500),
            Trouble::Starvation => return,
        };
        for pace in self.network.nodes.iter_mut().take(slow).filter_map(|node| node.pace.as_mut()) {
            pace.sync_ms = sync_ms;
        }
    }

    fn is_third_working(&self) -> bool {
        let epoch = self.epoch + 1;
        match self.case.third_miner {
            Conduct::Works => true,
            Conduct::SwitchedOff | Conduct::LateOnPurpose => epoch < START,
            Conduct::Newcomer => epoch + 1 >= START,
        }
    }

    fn work(&mut self, at: usize, job: Job) {
        match job {
            Job::MakeTasks { job, .. } => {
                let inputs = vec![Payload::Inline(vec![1]); TASKS];
                self.network.feed(at, 30, Input::TasksMade { job, inputs });
            }
            Job::Forward { deadline_ms, .. } if at == THIRD && !self.is_third_working() => {
                // Its node sends no commit while this job is unanswered.
                let is_late = self.case.third_miner == Conduct::LateOnPurpose;
                let late_commit_at = self.network.now + deadline_ms + JUST_LATE_MS;
                self.late_commit_at = if is_late { late_commit_at } else { u64::MAX };
            }
            Job::Forward { job, deadline_ms, .. } => {
                let (score, mut needs_ms) = MINERS[at - VALIDATORS];
                if at == BEST && self.case.third_miner != Conduct::Works {
                    needs_ms = QUICK_MS;
                }
                if at == THIRD && self.case.third_miner == Conduct::Newcomer {
                    needs_ms = NEWCOMER_MS;
                }
                let mut outputs = vec![Payload::Inline(vec![score]); TASKS];
                outputs
                    .iter_mut()
                    .skip((deadline_ms * TASKS as u64 / needs_ms) as usize)
                    .for_each(|late| *late = Payload::EMPTY);
                self.network.feed(at, needs_ms.min(deadline_ms), Input::Forwarded { job, outputs });
            }
            Job::Score { job, responses, .. } => {
                if matches!(self.case.trouble, Trouble::Starvation) {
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
        self.send_commit(COPIER, original.epoch, &original.batches);

        let signer = sign::hotkey_of(&harness::key("hotkey", COPIER));
        self.send(COPIER, Body::OutputBatch(OutputBatch { signer, ..original.clone() }));
    }

    fn send_commit(&mut self, miner: usize, epoch: Epoch, answers: &[BatchOutputs]) {
        let signer = sign::hotkey_of(&harness::key("hotkey", miner));
        let root = task::output_root(&signer, answers);
        let commit = OutputCommit { signer, mechid: 0, epoch, seq: 0, round: 0, root };
        self.send(miner, Body::OutputCommit(commit));
    }

    /// Hands a miner's item to every validator.
    fn send(&mut self, miner: usize, body: Body) {
        let key = harness::key("hotkey", miner);
        let bytes = Item::sign(self.manifest.subnet_id(), body, &key).to_bytes().into();
        for to in 0..VALIDATORS {
            self.network.inject(sign::hotkey_of(&key), to, Channel::Outputs, &bytes);
        }
    }

    fn judge(&self) -> Result<(), String> {
        let hotkey = |at| *sign::hotkey_of(&harness::key("hotkey", at)).as_bytes();
        let rounds = self.case.rounds();
        let mut counted = [0; VALIDATORS];
        for (&(validator, epoch), scores) in self.network.counted.iter().flatten() {
            let score = |miner| scores.get(&hotkey(miner)).copied().unwrap_or(0);
            if score(COPIER) > 0 {
                return Err(format!("validator {validator} pays for a copy in epoch {epoch}"));
            }
            let due = match self.case.third_miner {
                Conduct::Works => score(THIRD),
                Conduct::SwitchedOff | Conduct::LateOnPurpose => 0,
                Conduct::Newcomer => i64::from(MINERS[THIRD - VALIDATORS].0) * 10_000,
            };
            if epoch >= START && score(THIRD) != due {
                let given = score(THIRD);
                return Err(format!(
                    "validator {validator} gives the third miner {given} in epoch {epoch}"
                ));
            }
            if epoch >= START && score(BEST) < 1_000_000 {
                return Err(format!(
                    "validator {validator} gives the best miner {} in epoch {epoch}",
                    score(BEST)
                ));
            }
            counted[validator] += u64::from((START..START + rounds).contains(&epoch));
        }

        let is_short = |at: &usize| self.case.spares(*at) && counted[*at] * 10 < rounds * 9;
        if let Some(at) = (0..VALIDATORS).find(is_short) {
            return Err(format!("validator {at} counts {} of {rounds} rounds", counted[at]));
        }
        if self.case.third_miner == Conduct::LateOnPurpose { self.judge_weights() } else { Ok(()) }
    }

    /// The late miner must have lost its weights. Where the others do not lag, it must not have
    /// made those of validator 0 lapse.
    fn judge_weights(&self) -> Result<(), String> {
        let runner = self.network.nodes[1].runner.as_ref().ok_or("validator 1 is down")?;
        let state = runner.participant().state();
        let weight = |validator: usize, miner: usize| {
            let uid = Uid::new(validator as u16);
            let is_active = state.participant(uid).is_some_and(|member| {
                member.last_update.get() + state.hyperparameters().activity_cutoff > self.epoch
            });
            let entry = state.weights(uid).iter().find(|entry| usize::from(entry.0) == miner);
            if is_active { entry.map_or(0, |entry| entry.1) } else { 0 }
        };

        if let Some(at) = (0..VALIDATORS).find(|at| weight(*at, THIRD) > u16::MAX / 50) {
            return Err(format!("validator {at} still gives the late miner {}", weight(at, THIRD)));
        }
        if matches!(self.case.trouble, Trouble::OneDisk(_)) && weight(0, BEST) < u16::MAX {
            return Err(format!("validator 0 gives the best miner the weight {}", weight(0, BEST)));
        }
        Ok(())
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
