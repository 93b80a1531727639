//! Validators that run the real participant and the real jobs. The miners are scripted.
//!
//! The virtual clock stands still while a job runs, so the results do not depend on the machine.

use std::collections::{BTreeMap, VecDeque};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::Receiver;

use ganglion::config::Worker;
use ganglion::view::View;
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_runtime::driver::{Arrived, Driver, DriverMessage};
use ganglion_runtime::rounds::blobs::Blobs;
use ganglion_runtime::rounds::jobs;
use ganglion_runtime::rounds::workers::{Setup, Workers};
use ganglion_subnet::scoring::RoundResult;
use ganglion_subnet::{
    AnswerToken, AskId, Behaviour, Channel, Config, Effect, GossipToken, Input, Job, MinerScore,
    Now, Participant, Recovered, Report, Response, Schedule, Ticket, Timer,
};
use ganglion_types::{
    BatchOutputs, Body, Canonical as _, Epoch, Hotkey, Item, ItemId, Manifest, Operation,
    OutputBatch, OutputCommit, Payload, RegistryOp, Role, limits, task,
};
use ganglion_watchdog::WATCHDOG;
use tokio::runtime::Runtime;
use tokio::sync::mpsc;

use super::answers::{first_word, payload};
use crate::support::jobs::is_remark;
use crate::support::world;

pub(super) const SCORER: &str = include_str!("scorer.sh");
/// So long that no job meets its deadline in real time.
pub(super) const EPOCH_MS: u64 = 3_600_000;

/// Gives a miner's answers to a validator in an epoch, or `None` if it sends none. The arguments
/// are the epoch, the validator's uid and the miner's.
pub(super) type Script<'a> = &'a dyn Fn(u64, usize, u8) -> Option<Vec<String>>;

/// How `scorer.sh` is started.
#[derive(Clone, Copy, Debug)]
pub(super) struct Scorer {
    /// A JSON list.
    pub(super) features: &'static str,
    /// Its score for a missing answer.
    pub(super) missing: &'static str,
}

impl Scorer {
    pub(super) const PLAIN: Self = Self { features: "[]", missing: "0" };

    pub(super) fn command(self, dir: &Path) -> Vec<String> {
        let dir = dir.to_str().unwrap();
        ["/bin/sh", "-c", SCORER, "sh", self.features, self.missing, dir].map(String::from).into()
    }
}

/// What one validator made of one epoch.
#[derive(Debug, Default)]
pub(super) struct Observed {
    /// The scores of its round, unless that was void.
    pub(super) scores: Option<Vec<MinerScore>>,
    /// The weights and reveals that it published.
    pub(super) weights: Vec<Item>,
    /// The `weigh` calls that its scorer received.
    pub(super) weighed: String,
}

struct Validator {
    participant: Participant,
    timers: BTreeMap<Timer, u64>,
    jobs: mpsc::Sender<Job>,
    results: Receiver<Arrived>,
    view: View,
    dir: PathBuf,
}

pub(super) struct Subnet<'a> {
    manifest: Arc<Manifest>,
    script: Script<'a>,
    validators: Vec<Validator>,
    now: u64,
    inputs: VecDeque<(usize, Input)>,
    requests: Vec<(usize, AskId)>,
    /// The validator and the id of each task batch that the miners have yet to answer.
    batches: Vec<(usize, ItemId)>,
    /// The miners' messages, by the time at which they are sent.
    from_miners: BTreeMap<u64, Vec<Item>>,
    observed: Vec<Observed>,
    /// Ends the scorers when it is dropped.
    _runtime: Runtime,
    _dir: tempfile::TempDir,
}

impl Validator {
    async fn start(manifest: &Arc<Manifest>, uid: u8, scorer: Scorer, dir: PathBuf) -> Self {
        fs::create_dir(&dir).unwrap();
        let state = State::genesis(Arc::clone(manifest)).unwrap();
        let config = Config {
            key: Some(world::hot(uid)),
            manifest: Arc::clone(manifest),
            seed_chains: vec![world::chain(uid)],
            oldest: Epoch::GENESIS,
            behaviour: Behaviour::Honest,
            last: None,
            forks: Vec::new(),
            frozen: false,
        };
        let recovered =
            Recovered { signed: Some(Epoch::GENESIS), log: Some(Vec::new()), ..Default::default() };
        let participant = Participant::new(config, state.clone(), recovered).unwrap();

        let config = p2p::Config::new(world::hot(uid), manifest.subnet_id());
        let (network, mut events) = p2p::start(config).await.unwrap();
        tokio::spawn(async move { while events.recv().await.is_some() {} });

        let worker = Worker::Command(scorer.command(&dir));
        let role = Some(Role::Validator);
        let workers = Workers::start(
            &worker,
            manifest,
            Setup::at_genesis(manifest, role),
            Path::new(""),
            &dir,
        )
        .unwrap();
        let view = View::new(world::hotkey(uid), state);
        let (driver, results) = Driver::channel();
        let (jobs, queue) = mpsc::channel(8);
        let blobs = Blobs::spooled_in(&dir);
        let shared = view.clone();
        tokio::spawn(jobs::run(queue, workers, driver, network, blobs, shared));
        Self { participant, timers: BTreeMap::new(), jobs, results, view, dir }
    }

    /// Runs a job to its end, and returns what it sends to the participant.
    fn run(&self, mut job: Job) -> Vec<Input> {
        // A job would wait for a withheld blob until its deadline, but refuses a huge one at once.
        if let Job::Score { responses, .. } | Job::Mark { responses, .. } = &mut job {
            for output in responses.iter_mut().flat_map(|response| &mut response.outputs) {
                if let Payload::Blob { size, .. } = output {
                    *size = u64::MAX;
                }
            }
        }

        self.jobs.blocking_send(job).unwrap();
        let mut inputs = Vec::new();
        loop {
            let message = self.results.recv_timeout(WATCHDOG).unwrap().message;
            let DriverMessage::Input(input) = message else { panic!("{message:?}") };
            let is_last = !is_remark(&input);
            inputs.push(input);
            if is_last {
                return inputs;
            }
        }
    }
}

impl<'a> Subnet<'a> {
    pub(super) fn start(manifest: Manifest, scorer: Scorer, script: Script<'a>) -> Self {
        let manifest = Arc::new(manifest);
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let dir = tempfile::tempdir().unwrap();

        let count = manifest.participants.iter().filter(|it| it.role == Role::Validator).count();
        let mut validators = Vec::new();
        let mut inputs = VecDeque::new();
        for at in 0..count {
            let own = dir.path().join(at.to_string());
            let validator = Validator::start(&manifest, at as u8, scorer, own);
            validators.push(runtime.block_on(validator));
            inputs.push_front((at, Input::Started));
            let peers = (0..count).filter(|peer| *peer != at);
            inputs.extend(peers.map(|peer| (at, Input::Connected(world::hotkey(peer as u8)))));
        }

        Self {
            now: manifest.genesis_time - EPOCH_MS,
            manifest,
            script,
            validators,
            inputs,
            requests: Vec::new(),
            batches: Vec::new(),
            from_miners: BTreeMap::new(),
            observed: Vec::new(),
            _runtime: runtime,
            _dir: dir,
        }
    }

    pub(super) fn state(&self) -> &State {
        self.validators[0].participant.state()
    }

    /// Sets the result of the next `weigh` calls.
    pub(super) fn set_weights(&self, result: &str) {
        for validator in &self.validators {
            fs::write(validator.dir.join("weights"), format!("{result}\n")).unwrap();
        }
    }

    /// Submits an operation that the hotkey of `uid` signs.
    pub(super) fn submit(&mut self, uid: u8, operation: Operation) {
        let key = world::hot(uid);
        let signer = key.verifying_key().to_bytes();
        let valid_until = Epoch::new(100);
        let body = Body::RegistryOp(RegistryOp { signer, nonce: 0, valid_until, operation });
        let bytes = Item::sign(self.manifest.subnet_id(), body, &key).to_bytes();
        self.inputs.push_back((0, Input::Submit { ticket: Ticket(0), bytes }));
    }

    /// Runs until the open epoch is certified, and returns what each validator made of it.
    pub(super) fn run_epoch(&mut self) -> Vec<Observed> {
        self.observed.resize_with(self.validators.len(), Observed::default);
        let epoch = self.state().next_epoch();
        let end = self.now + 4 * EPOCH_MS;
        while self.validators.iter().any(|it| it.participant.state().epoch() < epoch) {
            assert!(self.now < end, "epoch {epoch} never ends");
            match self.inputs.pop_front() {
                Some((at, input)) => self.step(at, input),
                None => self.advance_clock(),
            }
        }

        for (observed, validator) in self.observed.iter_mut().zip(&self.validators) {
            let calls = validator.dir.join("weighed");
            observed.weighed = fs::read_to_string(&calls).unwrap_or_default();
            fs::write(calls, "").unwrap();
        }
        std::mem::take(&mut self.observed)
    }

    fn advance_clock(&mut self) {
        if !self.batches.is_empty() {
            self.answer_batches();
        }
        let timers = self.validators.iter().enumerate().flat_map(|(at, validator)| {
            validator.timers.iter().map(move |(timer, due)| (*due, at, *timer))
        });
        let (due, at, timer) = timers.min().unwrap();

        if let Some(entry) = self.from_miners.first_entry().filter(|it| *it.key() <= due) {
            self.now = *entry.key();
            for item in entry.remove() {
                self.gossip(Hotkey::new(*item.body().signer()), Channel::Outputs, &item.to_bytes());
            }
        } else {
            self.now = self.now.max(due);
            self.validators[at].timers.remove(&timer);
            self.step(at, Input::Timer(timer));
        }
    }

    /// Schedules each miner's commit and answers.
    fn answer_batches(&mut self) {
        let batches = std::mem::take(&mut self.batches);
        let epoch = self.state().next_epoch();
        let schedule = Schedule::new(self.manifest.epoch_ms, &self.manifest.phases);

        for miner in self.validators.len() as u8..self.manifest.participants.len() as u8 {
            let answered = batches.iter().filter_map(|&(validator, batch)| {
                let answers = (self.script)(epoch.get(), validator, miner)?;
                let outputs = answers.iter().map(|answer| payload(answer)).collect();
                Some(BatchOutputs { batch, outputs })
            });
            let mut batches: Vec<_> = answered.collect();
            batches.sort_by_key(|answers| answers.batch);
            if batches.is_empty() {
                continue;
            }

            let signer = world::hotkey(miner);
            let root = task::output_root(&signer, &batches);
            let commit = OutputCommit { signer, mechid: 0, epoch, seq: 0, round: 0, root };
            let answers = OutputBatch { signer, mechid: 0, epoch, seq: 1, round: 0, batches };
            let messages =
                [(1, Body::OutputCommit(commit)), (schedule.batches, Body::OutputBatch(answers))];
            for (after, body) in messages {
                let item = Item::sign(self.manifest.subnet_id(), body, &world::hot(miner));
                self.from_miners.entry(self.now + after).or_default().push(item);
            }
        }
    }

    fn gossip(&mut self, from: Hotkey, channel: Channel, bytes: &[u8]) {
        for to in (0..self.validators.len()).filter(|to| world::hotkey(*to as u8) != from) {
            let token = GossipToken(0);
            self.inputs
                .push_back((to, Input::Gossip { from, token, channel, bytes: bytes.into() }));
        }
    }

    fn step(&mut self, at: usize, input: Input) {
        let now = Now { mono: self.now, wall: self.now };
        for effect in self.validators[at].participant.step(now, input) {
            self.perform(at, effect);
        }
    }

    fn perform(&mut self, at: usize, effect: Effect) {
        let from = world::hotkey(at as u8);
        let validator = &mut self.validators[at];
        match effect {
            Effect::SetTimer(timer, due) => drop(validator.timers.insert(timer, due)),
            Effect::CancelTimer(timer) => drop(validator.timers.remove(&timer)),
            Effect::CancelEngineTimers => {
                validator.timers.retain(|timer, _| !matches!(timer, Timer::Engine(_)));
            }
            Effect::CancelAllTimers => validator.timers.clear(),
            Effect::Commit(commit) => validator.view.update(|view| view.state = commit.state),
            Effect::Publish(channel, bytes) => {
                self.observe(at, &bytes);
                self.gossip(from, channel, &bytes);
            }
            Effect::Ask(id, peer, request) => {
                let to = self.state().uid_of(&peer).unwrap().get().into();
                let token = AnswerToken(self.requests.len() as u64);
                self.requests.push((at, id));
                self.inputs.push_back((to, Input::Request { from, token, request }));
            }
            Effect::Answer(token, response) => {
                let (to, id) = self.requests[token.0 as usize];
                self.inputs.push_back((to, Input::Response { id, from, response: Some(response) }));
            }
            Effect::Work(job) => self.work(at, job),
            Effect::Report(Report::Scored { miners, void: false }) => {
                self.observed[at].scores = Some(miners);
            }
            Effect::Submitted(_, result) => drop(result.unwrap()),
            Effect::Halt(halt) => panic!("{halt}"),
            _ => {}
        }
    }

    fn observe(&mut self, at: usize, bytes: &[u8]) {
        let Ok(item) = Item::from_bytes(bytes, limits::ITEM_BYTES) else { return };
        match item.body() {
            Body::TaskBatch(_) => self.batches.push((at, item.id())),
            Body::Weights(_) | Body::WeightReveal(_) => self.observed[at].weights.push(item),
            _ => {}
        }
    }

    fn work(&mut self, at: usize, job: Job) {
        let is_competition = self.manifest.hyperparameters.extensions.competition.is_some();
        let inputs = match job {
            Job::Feedback(_) => Vec::new(),
            Job::MakeTasks { job, .. } if is_competition => {
                vec![Input::TasksMade { job, inputs: vec![Payload::Inline(vec![1])] }]
            }
            Job::Score { job, responses, .. } if is_competition => {
                let scores = responses.iter().filter_map(|entry| self.evaluate(at, entry));
                vec![RoundResult::from_scores(&scores.collect::<Vec<_>>()).into_input(job)]
            }
            job => self.validators[at].run(job),
        };
        self.inputs.extend(inputs.into_iter().map(|input| (at, input)));
    }

    /// Stands in for a competition's job, which needs a sandbox and a whole node.
    fn evaluate(&self, at: usize, entry: &Response) -> Option<(Hotkey, Vec<Option<i64>>)> {
        let epoch = self.validators[at].participant.state().next_epoch().get();
        let answers = (self.script)(epoch, at, entry.uid.get() as u8)?;
        let score = |answer: &String| {
            let score: f64 = first_word(answer).parse().ok()?;
            Some((score * 1e6).round() as i64)
        };
        Some((entry.hotkey, answers.iter().map(score).collect()))
    }
}
