//! Workers and bundle transfers: a task is a digit, and the right answer is that digit.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_subnet::scoring::{RoundResult, Weighing};
use ganglion_subnet::{Input, Job, JobId, Response};
use ganglion_types::bundle::BundleIndexer;
use ganglion_types::{Digest, Hotkey, Payload};

use super::{Cluster, Event};

/// The bundles of all nodes, and the ways in which workers and transfers fail.
#[derive(Debug, Default)]
pub(crate) struct Workers {
    bundles: BTreeMap<Digest, Vec<u8>>,
    /// Miners whose bundles can never be fetched.
    pub(crate) withholding: BTreeSet<usize>,
    /// By miner and validator: milliseconds after its deadline at which a `Forward` job returns.
    pub(crate) overruns: BTreeMap<(usize, usize), u64>,
    /// By miner and validator: the number of tasks that the miner has time for.
    pub(crate) time_for: BTreeMap<(usize, usize), usize>,
    /// The size to which inline answers are padded.
    pub(crate) answer_bytes: usize,
    /// Validators that can fetch no bundle.
    pub(crate) unable_to_fetch: BTreeSet<usize>,
    /// Miners whose answers are all empty.
    pub(crate) empty: BTreeSet<usize>,
    /// Validators whose worker makes no tasks.
    pub(crate) without_tasks: BTreeSet<usize>,
    /// Validators whose worker gives no scores.
    pub(crate) without_scores: BTreeSet<usize>,
    /// Whether scores arrive just after the weights are due.
    pub(crate) scores_late: bool,
    /// By miner and validator: answers to its own tasks that the validator cannot score.
    pub(crate) unscored: BTreeSet<(usize, usize)>,
    /// Validators whose worker ignores their own seed.
    pub(crate) forging: BTreeSet<usize>,
    /// What `weigh` returns in every scorer, if the scorers implement it.
    pub(crate) weigh: Option<Weighing>,
    /// Answers that the validators were asked to score: to their own tasks, and to others'.
    pub(crate) scored: (usize, usize),
}

impl Workers {
    fn scored_and_weighed(&self, job: JobId, scores: &[(Hotkey, Vec<Option<i64>>)]) -> Input {
        let mut result = RoundResult::from_scores(scores);
        result.weighing.clone_from(&self.weigh);
        result.into_input(job)
    }

    fn pack(&mut self, digits: Vec<u8>, bundled: bool) -> Vec<Payload> {
        if !bundled {
            return digits.into_iter().map(|digit| Payload::Inline(vec![digit])).collect();
        }
        let mut indexer = BundleIndexer::new(digits.len());
        assert!(digits.iter().enumerate().all(|(task, digit)| indexer.append(task, &[*digit])));
        let payload = indexer.finish().payload();
        self.bundles.insert(payload.digest(), digits);
        vec![payload]
    }

    /// Applies `answer_bytes` and `time_for`.
    fn shape(&self, outputs: &mut [Payload], pair: (usize, usize)) {
        for output in &mut *outputs {
            if let Payload::Inline(bytes) = output {
                bytes.resize(self.answer_bytes.max(1), 0);
            }
        }
        if let Some(tasks) = self.time_for.get(&pair) {
            outputs[*tasks..].fill(Payload::EMPTY);
        }
    }

    fn unpack(&self, payloads: &[Payload]) -> Vec<u8> {
        let digits = |payload: &Payload| match payload {
            Payload::Inline(bytes) => bytes.clone(),
            bundle => self.bundles[&bundle.digest()].clone(),
        };
        payloads.iter().flat_map(digits).collect()
    }
}

fn draw(seed: &Digest, count: u32) -> Vec<u8> {
    (0..count).map(|n| seed.as_bytes()[n as usize % 32] % 10).collect()
}

fn digest(digit: u8) -> Digest {
    Payload::Inline(vec![digit]).digest()
}

fn score(response: &Response, rights: &[u8]) -> Vec<Option<i64>> {
    // A submission has no outputs, because the host runs it.
    if response.outputs.is_empty() {
        return vec![Some(500_000); rights.len()];
    }
    let each = response.outputs.iter().zip(rights);
    each.map(|(output, right)| Some(i64::from(output.digest() == digest(*right)) * 1_000_000))
        .collect()
}

impl Cluster {
    pub(super) fn work(&mut self, at: usize, job: Job) {
        let bundled = self.manifest.task.uses_bundles();
        let (after, input) = match job {
            Job::MakeTasks { job, .. } if self.workers.without_tasks.contains(&at) => {
                (30, Input::TasksMade { job, inputs: Vec::new() })
            }
            Job::Forward { job, inputs, .. } if self.workers.empty.contains(&at) => {
                (100, Input::Forwarded { job, outputs: vec![Payload::EMPTY; inputs.len()] })
            }
            Job::Score { job, .. } if self.workers.without_scores.contains(&at) => {
                (50, self.workers.scored_and_weighed(job, &[]))
            }
            Job::MakeTasks { job, seed, count, .. } => {
                let seed = if self.workers.forging.contains(&at) { Digest::ZERO } else { seed };
                let rights = draw(&seed, count);
                self.nodes[at].made.insert(job, rights.clone());
                (30, Input::TasksMade { job, inputs: self.workers.pack(rights, bundled) })
            }
            Job::Forward { job, caller, inputs, deadline_ms } => {
                let skill = self.nodes[at].skill;
                let answer = |right| if self.random.below(100) < skill { right } else { 99 };
                let answers = self.workers.unpack(&inputs).into_iter().map(answer).collect();
                let mut outputs = self.workers.pack(answers, bundled);
                self.workers.shape(&mut outputs, (at, caller.uid.index()));
                let overrun = self.workers.overruns.get(&(at, caller.uid.index()));
                (overrun.map_or(100, |late| deadline_ms + late), Input::Forwarded { job, outputs })
            }
            Job::Fetch { job, miner, digest: bundle, deadline_ms, .. } => {
                let from = self.nodes.iter().position(|node| node.hotkey == miner).unwrap();
                if self.workers.withholding.contains(&from)
                    || self.workers.unable_to_fetch.contains(&at)
                {
                    (deadline_ms, Input::Fetched { job, outputs: Vec::new() })
                } else {
                    let blob = |digit: &u8| Payload::Blob { digest: digest(*digit), size: 1 };
                    let outputs = self.workers.bundles[&bundle].iter().map(blob).collect();
                    (80, Input::Fetched { job, outputs })
                }
            }
            Job::Redraw { job, seed, count, as_bundle, .. } => {
                self.nodes[at].made.insert(job, draw(&seed, count));
                let inputs = self.workers.pack(draw(&seed, count), as_bundle);
                (30, Input::Redrawn { job, inputs })
            }
            Job::Mark { job, made, tasks, responses, .. } => {
                self.workers.scored.1 += tasks.len() * responses.len();
                let rights = &self.nodes[at].made[&made];
                let scores =
                    responses.iter().map(|response| (response.hotkey, score(response, rights)));
                (50, RoundResult::from_scores(&scores.collect::<Vec<_>>()).into_input(job))
            }
            Job::Score { job, made, mut responses, deadline_ms } => {
                responses.retain(|miner| !self.workers.unscored.contains(&(miner.uid.index(), at)));
                self.workers.scored.0 +=
                    responses.iter().fold(0, |sum, response| sum + response.outputs.len());
                let rights = self.nodes[at].made.get(&made).cloned().unwrap_or_default();
                let scores =
                    responses.iter().map(|response| (response.hotkey, score(response, &rights)));
                let after = if self.workers.scores_late { deadline_ms + 1 } else { 50 };
                (after, self.workers.scored_and_weighed(job, &scores.collect::<Vec<_>>()))
            }
            Job::Feedback(_) => return,
        };
        self.push(after, Event::Input(at, self.nodes[at].incarnation, input));
    }
}
