//! One run: drives the validators' workers and restarts, and tallies the results.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_consensus::ledger::ResultRow;
use ganglion_persist::StoredResult;
use ganglion_subnet::{Behaviour, Channel, Input, Job, JobId, Response};
use ganglion_types::{Body, Canonical as _, Digest, Epoch, Item, Payload, limits};

use super::genesis::{self, VICTIM, Validator};
use super::miners::Miners;
use super::report::Tally;
use super::scorer::{Judge, Task};
use super::{Case, Options, Scenario};
use crate::harness::{self, Link, Network, Notice};
use crate::plan::EPOCH_MS;
use crate::random::Random;
use crate::simulation::GENESIS;
use crate::tally::tally;

/// Duration of every worker call.
const WORK_MS: u64 = 100;
/// The share of epochs, in thousandths, in which a scorer finishes only half of its tasks and
/// marks.
const SLOW_PERMILLE: u64 = 20;
const VICTIM_SLOW_PERMILLE: u64 = 200;
/// The first sheets are compared in this epoch, from which the warm-up counts.
const FIRST_COMPARISON: u64 = 2;

#[derive(Debug)]
struct Worker {
    judge: Judge,
    /// The tasks of this round, by the job that drew them.
    drawn: BTreeMap<JobId, Vec<Task>>,
    is_slow: bool,
}

struct Run<'a> {
    options: &'a Options,
    network: Network,
    validators: Vec<Validator>,
    workers: Vec<Worker>,
    miners: Miners,
    /// The time and validator of the next restart. At most one is scheduled or in progress.
    restart: Option<(u64, usize)>,
    /// The last epoch that any node has certified.
    epoch: u64,
    tally: Tally,
}

pub(super) fn run(options: &Options, case: Case) -> Result<Tally, String> {
    let mut run = Run::new(options, case)?;
    let last = run.first_measured() + options.epochs - 1;
    let end = GENESIS + 3 * last * EPOCH_MS;
    while run.epoch < last {
        let restart = run.restart.map(|(at, _)| at);
        let pause = run.miners.due.into_iter().chain(restart).fold(end, u64::min);
        match run.network.next_notice(pause)? {
            Some((at, notice)) => run.handle(at, notice)?,
            None if Some(pause) == run.miners.due => run.miners.send(&mut run.network),
            None if Some(pause) == restart => run.kill(),
            None => return Err(format!("the subnet stalled after epoch {}", run.epoch)),
        }
    }
    Ok(run.tally)
}

impl<'a> Run<'a> {
    fn new(options: &'a Options, case: Case) -> Result<Self, String> {
        let mut random =
            Random::new(case.seed << 8 | (case.scenario as u64) << 1 | case.scorer as u64);
        let validators = genesis::validators(options, case.scenario, &mut random);
        let manifest = Arc::new(genesis::manifest(options, case, &validators));
        let workers = validators.iter().enumerate().map(|(at, validator)| {
            let judge = Judge::new(case.scorer, &mut random);
            let judge = match validator.behaviour {
                // Noiseless scores raise the agreement standard that the victim has to meet.
                Behaviour::Framer { .. } => judge.without_noise(),
                _ if at == VICTIM => judge.noisiest(),
                _ => judge,
            };
            Worker { judge, drawn: BTreeMap::new(), is_slow: false }
        });
        let workers = workers.collect();
        let count = validators.len();
        let miners = usize::from(options.miners);
        let equivocators = if case.scenario == Scenario::Cartel { miners / 8 } else { 0 };
        let miners =
            Miners::new(manifest.subnet_id(), count..count + miners, equivocators, &mut random);
        let nodes = validators.iter().enumerate().map(|(at, validator)| {
            let mut node = harness::node(at);
            node.behaviour = validator.behaviour;
            node
        });
        let peers = (0..count).map(|at| (0..count).filter(|peer| *peer != at).collect());
        let link = Link { round_trip_ms: 100, loss_permille: options.loss_permille };
        let network = Network::new(manifest, (nodes.collect(), peers.collect()), link, random)?;
        let tally = Tally::default();
        Ok(Self { options, network, validators, workers, miners, restart: None, epoch: 0, tally })
    }

    fn first_measured(&self) -> u64 {
        FIRST_COMPARISON + u64::from(self.options.warm_up)
    }

    fn handle(&mut self, at: usize, notice: Notice) -> Result<(), String> {
        match notice {
            Notice::Work(job) => self.work(at, job),
            Notice::Published(Channel::Tasks, bytes) => {
                let item =
                    Item::from_bytes(&bytes, limits::ITEM_BYTES).map_err(|e| e.to_string())?;
                if let Body::TaskBatch(batch) = item.body() {
                    self.miners.receive(item.id(), batch, self.network.now);
                }
            }
            Notice::Committed(committed) if committed.epoch > self.epoch => {
                self.epoch = committed.epoch;
                if self.epoch >= self.first_measured() {
                    self.count(at)?;
                }
                self.plan_restart();
            }
            Notice::Published(..) | Notice::Committed(_) => {}
        }
        Ok(())
    }

    /// Tallies the epoch that a node has just stored.
    fn count(&mut self, at: usize) -> Result<(), String> {
        let runner = self.network.nodes[at].runner.as_ref().ok_or("the node is down")?;
        let stored = StoredResult::read(runner.host().reader(), Epoch::new(self.epoch));
        let rows = stored.map_err(|error| error.to_string())?.rows;
        let rows: Option<Vec<_>> = rows.iter().map(|(_, row)| ResultRow::from_bytes(row)).collect();
        self.tally.add_epoch(&self.validators, &rows.ok_or("a stored result row is invalid")?);
        Ok(())
    }

    fn plan_restart(&mut self) {
        let network = &mut self.network;
        let is_idle =
            self.restart.is_none() && network.nodes.iter().all(|node| node.runner.is_some());
        let count = network.nodes.len();
        if is_idle && network.random.permille(self.options.restart_permille * count as u64) {
            let at = network.now + network.random.below(EPOCH_MS);
            self.restart = Some((at, network.random.index(count)));
        }
    }

    fn kill(&mut self) {
        let Some((_, at)) = self.restart.take() else { return };
        let down_ms = self.network.random.between(100, 3 * EPOCH_MS);
        self.network.restart(at, down_ms);
        self.tally.restarts += 1;
    }

    fn work(&mut self, at: usize, job: Job) {
        let input = match job {
            Job::MakeTasks { job, seed, count, .. } => {
                let slow = if at == VICTIM { VICTIM_SLOW_PERMILLE } else { SLOW_PERMILLE };
                self.workers[at].is_slow = self.network.random.permille(slow);
                self.workers[at].drawn.clear();
                Input::TasksMade { job, inputs: self.draw(at, job, &seed, count) }
            }
            Job::Redraw { job, seed, count, .. } => {
                Input::Redrawn { job, inputs: self.draw(at, job, &seed, count) }
            }
            Job::Score { job, made, responses, .. } => {
                let tasks: Vec<usize> = (0..self.options.tasks as usize).collect();
                self.tally.own_answers += (tasks.len() * responses.len()) as u64;
                self.score(at, (job, made), &tasks, &responses)
            }
            Job::Mark { job, made, tasks, responses, .. } => {
                self.tally.marked_answers += (tasks.len() * responses.len()) as u64;
                self.score(at, (job, made), &tasks, &responses)
            }
            Job::Forward { .. } | Job::Fetch { .. } | Job::Feedback(_) => return,
        };
        self.network.feed(at, WORK_MS, input);
    }

    fn draw(&mut self, at: usize, job: JobId, seed: &Digest, count: u32) -> Vec<Payload> {
        let tasks = self.workers[at].drawn.entry(job).or_default();
        *tasks = Task::draw(seed, count);
        tasks.iter().map(Task::payload).collect()
    }

    fn score(
        &mut self,
        at: usize,
        (job, made): (JobId, JobId),
        positions: &[usize],
        responses: &[Response],
    ) -> Input {
        let Worker { judge, drawn, is_slow } = &self.workers[at];
        let positions = if *is_slow { &positions[..positions.len() / 2] } else { positions };
        let scores = drawn.get(&made).map_or_default(|tasks| {
            judge.score((tasks, positions), responses, &mut self.network.random)
        });
        tally(self.network.scoring_rules(at), responses, &scores).into_input(job)
    }
}
