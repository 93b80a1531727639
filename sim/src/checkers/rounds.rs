//! Checker: rounds in format 2. A bundle is fetched only after its miner's commit deadline; a bundle that
//! does not arrive scores 0; one that arrives is scored, on time, whatever becomes of other bundles.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto::{self, payload::Source};
use prost::Message as _;

use super::{Key, wire};
use crate::plan::EPOCH_MS;

/// Milliseconds from the start of the window to the commit deadline (`docs/spec/epoch.md`).
const COMMIT_DEADLINE: u64 = EPOCH_MS * 35 / 100;
/// Milliseconds from the start of the window to scoring, plus 2 for the rounding of a skewed clock.
const SCORING: u64 = EPOCH_MS / 2 + 2;
/// Item kinds.
const TASK_BATCH: u32 = 16;
const OUTPUT_COMMIT: u32 = 17;
const OUTPUT_BATCH: u32 = 18;

/// The honest process to which a [`Step`] belongs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Process {
    /// The node's index and its incarnation.
    pub(crate) id: (usize, u64),
    pub(crate) key: Key,
    /// The time on the process's monotonic clock.
    pub(crate) now: u64,
    /// Whether the run pauses processes, which makes timers fire late.
    pub(crate) may_pause: bool,
    /// Whether its steps take time, so that inputs wait behind earlier timers.
    pub(crate) is_paced: bool,
}

/// An event in one process's scoring round.
#[derive(Clone, Debug)]
pub(crate) enum Step {
    /// The window opened at this monotonic time.
    Opened { at: u64 },
    /// The process sent an item.
    Sent(Vec<u8>),
    /// A fetch began for the bundle with this miner and digest. The checker sees a miner's
    /// announcements only if it is `honest`.
    Fetch { job: u64, bundle: (Key, Key), honest: bool },
    /// A fetch ended.
    Fetched { job: u64, intact: bool },
    /// Scoring began. Contains the scores that the scorer will return, by miner.
    Scoring(BTreeMap<Key, Vec<i64>>),
    /// These miners are left out, because their tracks are retired or will get no score.
    Unscored(BTreeSet<Key>),
    /// The process stored an epoch, which it had either decided itself or fetched.
    Closed { is_decided: bool },
    /// The process lost a connection.
    Disconnected,
    /// The round ended with these mean scores.
    Scored(BTreeMap<Key, i64>),
    /// The round ended as void.
    Void,
}

/// The current round of one process.
#[derive(Debug, Default)]
struct Round {
    opened: u64,
    /// The miner of each fetch, by job id.
    fetches: BTreeMap<u64, Key>,
    /// Miners whose bundle has arrived intact.
    arrived: BTreeSet<Key>,
    /// Those of them whose bundle came after the time for scoring, and may wait behind that timer.
    late: BTreeSet<Key>,
    scoring: Option<BTreeMap<Key, Vec<i64>>>,
}

/// The rounds of all honest processes.
#[derive(Debug, Default)]
pub(crate) struct Rounds {
    rounds: BTreeMap<(usize, u64), Round>,
    /// Whether each process decided the last epoch itself, and has kept its connections since.
    in_step: BTreeMap<(usize, u64), bool>,
    /// Validators by the id of their task batch.
    batches: BTreeMap<Key, Key>,
    /// Bundles that miners have announced: validator, then miner and digest.
    announced: BTreeSet<(Key, (Key, Key))>,
    /// The ids of published output batches. Only the first publication is checked, since a
    /// restarted miner forwards its own batch when a peer sends it back.
    published: BTreeSet<Key>,
    /// The process that first published each miner's commit of an epoch. A later one reveals by
    /// that process's window.
    committers: BTreeMap<(Key, u64), (usize, u64)>,
    /// The numbers of scored rounds and of void rounds.
    pub(crate) counted: (u64, u64),
}

fn require(condition: bool, facts: impl FnOnce() -> String) -> Result<(), String> {
    if condition { Ok(()) } else { Err(facts()) }
}

impl Rounds {
    pub(crate) fn step(&mut self, by: &Process, step: Step) -> Result<(), String> {
        let round = self.rounds.entry(by.id).or_default();
        match step {
            Step::Opened { at } => {
                std::mem::replace(round, Round { opened: at, ..Round::default() }).is_on_time(by)
            }
            Step::Sent(bytes) => {
                let elapsed = by.now.saturating_sub(round.opened);
                let early = self.sent(by, &bytes).is_some() && elapsed <= COMMIT_DEADLINE;
                require(!early, || format!("publishes its answers after only {elapsed} ms"))
            }
            Step::Fetch { job, bundle, honest } => {
                let again = round.fetches.values().any(|miner| *miner == bundle.0);
                round.fetches.insert(job, bundle.0);
                require(!again && (!honest || self.announced.contains(&(by.key, bundle))), || {
                    let miner = wire::short(&bundle.0);
                    format!("fetches from {miner} twice, or a bundle that was not announced for it")
                })
            }
            Step::Fetched { job, intact } => {
                if intact {
                    round.arrived.extend(round.fetches.get(&job));
                }
                if by.is_paced && by.now > round.opened + EPOCH_MS / 2 {
                    round.late.extend(round.fetches.get(&job));
                }
                Ok(())
            }
            Step::Scoring(scores) => round.begin_scoring(by, scores),
            Step::Unscored(miners) => {
                round.fetches.retain(|_, miner| !miners.contains(miner));
                if let Some(scores) = &mut round.scoring {
                    scores.retain(|miner, _| !miners.contains(miner));
                }
                Ok(())
            }
            Step::Closed { is_decided } => {
                self.in_step.insert(by.id, is_decided);
                Ok(())
            }
            Step::Disconnected => {
                self.in_step.remove(&by.id);
                Ok(())
            }
            Step::Scored(means) => {
                self.counted.0 += 1;
                round.scored(&means)
            }
            Step::Void => {
                self.counted.1 += 1;
                round.void(self.in_step.get(&by.id) == Some(&true))
            }
        }
    }

    /// Records task batches and announced bundles. Returns `Some` if the sender publishes a new
    /// output batch.
    fn sent(&mut self, by: &Process, bytes: &[u8]) -> Option<()> {
        let item = proto::Item::decode(bytes).ok()?;
        if item.kind == TASK_BATCH {
            let batch = proto::TaskBatch::decode(item.body.as_slice()).ok()?;
            self.batches.insert(wire::item_id(&item), wire::key(&batch.signer));
        }
        if item.kind == OUTPUT_COMMIT {
            let commit = proto::OutputCommit::decode(item.body.as_slice()).ok()?;
            self.committers.entry((wire::key(&commit.signer), commit.epoch)).or_insert(by.id);
        }
        let outputs = proto::OutputBatch::decode(item.body.as_slice()).ok();
        let outputs =
            outputs.filter(|batch| item.kind == OUTPUT_BATCH && batch.signer == by.key)?;
        for answers in &outputs.batches {
            if let Some(validator) = self.batches.get(&wire::key(&answers.batch))
                && let [proto::Payload { source: Some(Source::Bundle(bundle)) }] = &*answers.outputs
            {
                self.announced.insert((*validator, (by.key, wire::key(&bundle.digest))));
            }
        }
        let is_own = self.committers.get(&(by.key, outputs.epoch)).is_none_or(|id| *id == by.id);
        (self.published.insert(wire::item_id(&item)) && is_own).then_some(())
    }
}

impl Round {
    /// Checks that pending fetches have not delayed the start of scoring.
    fn is_on_time(&self, by: &Process) -> Result<(), String> {
        let waits = !self.fetches.is_empty() && self.scoring.is_none();
        let waits = waits && !by.may_pause && !by.is_paced;
        let elapsed = by.now.saturating_sub(self.opened);
        require(!waits || elapsed <= SCORING, || {
            format!("had not begun scoring after {elapsed} ms")
        })
    }

    fn begin_scoring(
        &mut self,
        by: &Process,
        scores: BTreeMap<Key, Vec<i64>>,
    ) -> Result<(), String> {
        self.is_on_time(by)?;
        for miner in self.fetches.values() {
            let arrived = self.arrived.contains(miner);
            let scored = scores.contains_key(miner);
            require(arrived == scored || (arrived && self.late.contains(miner)), || {
                format!("got the bundle of {}: {arrived}; scores it: {scored}", wire::short(miner))
            })?;
        }
        self.scoring = Some(scores);
        Ok(())
    }

    /// Checks that each miner gets the mean of its own scores, or 0 if it did not answer.
    fn scored(&self, means: &BTreeMap<Key, i64>) -> Result<(), String> {
        let scores = self.scoring.as_ref().ok_or("reports scores without scoring")?;
        for miner in means.keys().chain(scores.keys()).chain(self.fetches.values()) {
            let each = scores.get(miner).map_or_default(Vec::as_slice);
            let count = i64::try_from(each.len().max(1)).unwrap_or(1);
            let expected = each.iter().sum::<i64>() / count;
            let given = means.get(miner);
            require(given == Some(&expected), || {
                format!("gives {} the score {given:?}, not {expected}", wire::short(miner))
            })?;
        }
        Ok(())
    }

    /// Checks that a round with answers is void only if the validator may have been cut off.
    fn void(&self, is_in_step: bool) -> Result<(), String> {
        let answered = self.scoring.as_ref().map_or(0, BTreeMap::len);
        require(answered == 0 || !is_in_step, || {
            format!("is connected, but voids a round that {answered} miners answered")
        })
    }
}
