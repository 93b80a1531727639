//! A seeded simulation of the clock, network, disks and workers of a few participants.
//!
//! The simulator has a separate test network, because sharing one would make this crate import the
//! crates above it.

mod host;
mod routes;
mod traffic;
mod workers;

use std::collections::{BTreeMap, BTreeSet, BinaryHeap, VecDeque};
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::State;
use ganglion_subnet::commit_reveal::LOCAL_SEALED;
use ganglion_subnet::divergence::last_decided;
use ganglion_subnet::participant::{LOCAL_MARKS, LOCAL_SCORES};
use ganglion_subnet::runner::{Runner, Stopped};
use ganglion_subnet::supplied::LOCAL_SUPPLIED;
use ganglion_subnet::{
    AnswerToken, AskId, Behaviour, Channel, Config, GossipToken, Input, JobId, LOCAL_ANSWERS, Now,
    Participant, Recovered, Ticket,
};
use ganglion_types::{
    AgreementMessage, Canonical as _, Coldkey, CutId, Digest, Epoch, EpochBundle,
    GenesisParticipant, Hotkey, Hyperparameters, Manifest, Phases, Rao, Role, TaskSpec, proto,
    seed, sign,
};

use host::{Out, TestHost, lose_messages};
use traffic::Traffic;
use workers::Workers;

pub(crate) const EPOCH_MS: u64 = 10_000;
const GENESIS: u64 = 1_800_000_000_000;

/// Splitmix64.
#[derive(Clone, Debug)]
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn next(&mut self) -> u64 {
        ganglion_types::splitmix::next(&mut self.0)
    }

    pub(crate) fn below(&mut self, bound: u64) -> u64 {
        self.next() % bound
    }
}

#[derive(Debug)]
enum Event {
    Input(usize, u64, Input),
    Ask { from: usize, to: usize, id: AskId, request: proto::Request },
    Answer { from: usize, to: usize, id: AskId, response: Option<proto::Response> },
}

#[derive(Debug)]
struct Queued {
    at: u64,
    order: u64,
    event: Event,
}

impl PartialEq for Queued {
    fn eq(&self, other: &Self) -> bool {
        (self.at, self.order) == (other.at, other.order)
    }
}
impl Eq for Queued {}
impl PartialOrd for Queued {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}
impl Ord for Queued {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        (other.at, other.order).cmp(&(self.at, self.order))
    }
}

#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) hotkey: Hotkey,
    key: SigningKey,
    runner: Option<Runner<TestHost>>,
    kept: Option<TestHost>,
    /// Counts restarts, so that events addressed to an earlier process are dropped.
    incarnation: u64,
    /// The percentage of tasks that a miner answers correctly.
    pub(crate) skill: u64,
    asked: BTreeMap<AnswerToken, (usize, AskId, &'static str)>,
    next_token: u64,
    /// The correct answers to the tasks that each job generated.
    made: BTreeMap<JobId, Vec<u8>>,
}

/// A set of participants that run together in one test.
#[derive(Debug)]
pub(crate) struct Cluster {
    pub(crate) now: u64,
    pub(crate) nodes: Vec<Node>,
    pub(crate) manifest: Arc<Manifest>,
    queue: BinaryHeap<Queued>,
    order: u64,
    random: Random,
    cut: BTreeSet<(usize, usize)>,
    /// Gossip deliveries lost per thousand.
    pub(crate) loss: u64,
    /// Nodes that neither receive nor deliver gossip.
    pub(crate) without_gossip: BTreeSet<usize>,
    /// The anti-entropy traffic of all nodes, in requests and responses.
    pub(crate) traffic: Traffic,
    pub(crate) stopped: Vec<(usize, String)>,
    /// A node whose statuses claim an epoch far ahead, which it never delivers.
    pub(crate) byzantine: Option<usize>,
    /// The dishonest behaviours by node. Each applies from the node's next start.
    pub(crate) behaviours: BTreeMap<usize, Behaviour>,
    /// Corrupts the state of the next process to start, as a faulty disk or a bug would.
    pub(crate) corrupt: Option<fn(State) -> State>,
    /// The state that every disk starts from, if it is not the genesis.
    origin: Option<State>,
    /// Whether the process with the corrupted state has also lost its last cut.
    pub(crate) loses_last_cut: bool,
    /// Whether all requests for stages go unanswered.
    pub(crate) ignores_stage_requests: bool,
    /// Whether all requests for list bodies go unanswered.
    pub(crate) withholds_bodies: bool,
    /// How far every wall clock is behind, in milliseconds.
    pub(crate) clock_lag: u64,
    /// Whether all proposals are dropped.
    pub(crate) drops_proposals: bool,
    /// A node whose inclusion lists reach nobody.
    pub(crate) drops_lists_of: Option<usize>,
    /// The nodes whose release knows lean miners. If `None`, no node is told about routes.
    pub(crate) serving: Option<BTreeSet<usize>>,
    /// Each node's incarnation and whether it was lean and lacked votes, at the last announcement.
    announced: Vec<(u64, bool, bool)>,
    /// The miner that a neighbour needs as a carrier.
    carrier: Option<usize>,
    /// Whether all pushes of decided epochs are dropped.
    pub(crate) drops_decisions: bool,
    pub(crate) workers: Workers,
    /// A node that answers its next request for epochs with these.
    forged_epochs: Option<(usize, proto::Epochs)>,
}

pub(crate) fn key(byte: u8) -> SigningKey {
    SigningKey::from_bytes(&[byte; 32])
}

pub(crate) fn coldkey(byte: u8) -> Coldkey {
    Coldkey::new(*sign::hotkey_of(&key(byte)).as_bytes())
}

pub(crate) fn chain_start(index: usize) -> Digest {
    Digest::new([index as u8 + 100; 32])
}

/// Returns the start of the second task-seed chain, which a validator may register later.
pub(crate) fn next_chain_start(index: usize) -> Digest {
    Digest::new([index as u8 + 200; 32])
}

/// Returns a manifest with validators of these stakes, in units, and this many miners. Hotkeys are
/// `key(1..)`, and coldkeys `key(101..)`.
pub(crate) fn manifest(stakes: &[u64], miners: usize) -> Manifest {
    let validators = stakes.iter().enumerate().map(|(at, stake)| GenesisParticipant {
        hotkey: sign::hotkey_of(&key(at as u8 + 1)),
        coldkey: coldkey(at as u8 + 101),
        role: Role::Validator,
        stake: Rao::new(stake * Rao::PER_UNIT),
        seed_tail: seed::element(&chain_start(at), 0),
    });
    let miners = (stakes.len()..stakes.len() + miners).map(|at| GenesisParticipant {
        hotkey: sign::hotkey_of(&key(at as u8 + 1)),
        coldkey: coldkey(at as u8 + 101),
        role: Role::Miner,
        stake: Rao::ZERO,
        seed_tail: None,
    });
    Manifest {
        name: "cluster".into(),
        salt: [1; 16],
        genesis_time: GENESIS,
        epoch_ms: EPOCH_MS,
        phases: Phases::default(),
        task: TaskSpec {
            task_type: "numbers".into(),
            scorer: "numbers".into(),
            batch_size: 20,
            score_power: 1,
            ..TaskSpec::default()
        },
        // Commit-reveal has its own tests.
        hyperparameters: Hyperparameters {
            min_difficulty: 10,
            commit_reveal_weights_enabled: false,
            ..Hyperparameters::default()
        },
        participants: validators.chain(miners).collect(),
        accounts: vec![(coldkey(101), Rao::new(50 * Rao::PER_UNIT))],
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}

impl Cluster {
    /// A cluster of the manifest's participants, miners with these skills, and observers.
    pub(crate) fn new(seed: u64, manifest: Manifest, skills: &[u64], observers: usize) -> Self {
        Self::with_behaviours(seed, manifest, skills, observers, &[])
    }

    /// Like `new`, but the nodes at the given indices have these behaviours.
    pub(crate) fn with_behaviours(
        seed: u64,
        manifest: Manifest,
        skills: &[u64],
        observers: usize,
        behaviours: &[(usize, Behaviour)],
    ) -> Self {
        // The nodes share a thread, so each signature and seed chain need be computed only once.
        ganglion_types::memo::begin();

        let manifest = Arc::new(manifest);
        let many = manifest.participants.len() + observers;
        let validators = manifest.participants.len() - skills.len();
        let nodes = (0..many)
            .map(|at| {
                let key = key(at as u8 + 1);
                Node {
                    hotkey: sign::hotkey_of(&key),
                    key,
                    runner: None,
                    kept: Some(TestHost::fresh()),
                    incarnation: 0,
                    skill: at
                        .checked_sub(validators)
                        .and_then(|n| skills.get(n))
                        .copied()
                        .unwrap_or(0),
                    asked: BTreeMap::new(),
                    next_token: 0,
                    made: BTreeMap::new(),
                }
            })
            .collect();
        let mut cluster = Self {
            now: GENESIS - 2_000,
            nodes,
            manifest,
            queue: BinaryHeap::new(),
            order: 0,
            random: Random(seed),
            cut: BTreeSet::new(),
            loss: 0,
            without_gossip: BTreeSet::new(),
            traffic: Traffic::default(),
            stopped: Vec::new(),
            byzantine: None,
            behaviours: behaviours.iter().copied().collect(),
            corrupt: None,
            origin: None,
            loses_last_cut: false,
            ignores_stage_requests: false,
            withholds_bodies: false,
            clock_lag: 0,
            drops_proposals: false,
            drops_lists_of: None,
            serving: None,
            announced: Vec::new(),
            carrier: None,
            drops_decisions: false,
            workers: Workers::default(),
            forged_epochs: None,
        };
        for at in 0..many {
            cluster.start(at);
        }
        cluster
    }

    /// Adds a node that is not in the genesis, with this key.
    pub(crate) fn join(&mut self, key: SigningKey, skill: u64) -> usize {
        self.nodes.push(Node {
            hotkey: sign::hotkey_of(&key),
            key,
            runner: None,
            kept: Some(TestHost::fresh()),
            incarnation: 0,
            skill,
            asked: BTreeMap::new(),
            next_token: 0,
            made: BTreeMap::new(),
        });
        let at = self.nodes.len() - 1;
        self.start(at);
        at
    }

    fn clock(&self, at: usize) -> Now {
        // Each node's monotonic clock has a different origin.
        Now {
            mono: self.now + 10_000 - GENESIS + 1_000_000 * (at as u64 + 1),
            wall: self.now - self.clock_lag,
        }
    }

    fn push(&mut self, after: u64, event: Event) {
        self.order += 1;
        self.queue.push(Queued { at: self.now + after, order: self.order, event });
    }

    fn delay(&mut self) -> u64 {
        5 + self.random.below(60)
    }

    pub(crate) fn is_running(&self, at: usize) -> bool {
        self.nodes[at].runner.is_some()
    }

    /// Returns a stopped node's disk, so that a test can damage it.
    pub(crate) fn disk(&mut self, at: usize) -> &mut TestHost {
        self.nodes[at].kept.as_mut().unwrap()
    }

    pub(crate) fn host(&self, at: usize) -> &TestHost {
        let node = &self.nodes[at];
        node.runner.as_ref().map_or_else(|| node.kept.as_ref().unwrap(), Runner::host)
    }

    pub(crate) fn state(&self, at: usize) -> &State {
        self.nodes[at].runner.as_ref().unwrap().participant().state()
    }

    pub(crate) fn participant(&self, at: usize) -> &Participant {
        self.nodes[at].runner.as_ref().unwrap().participant()
    }

    /// Starts a node's process from the contents of its disk.
    pub(crate) fn start(&mut self, at: usize) {
        let host = self.nodes[at].kept.take().unwrap();
        let genesis = || State::genesis(Arc::clone(&self.manifest)).unwrap();
        let mut state = self.origin.clone().unwrap_or_else(genesis);
        let mut last = None;
        for bundle in host.bundles.values() {
            let (cut, certificate) = (bundle.cut.clone(), bundle.certificate.clone());
            last = last_decided(cut, certificate, &state);
            let executed =
                ganglion_consensus::ledger::execute(&state, bundle.cut.time, &bundle.items)
                    .unwrap();
            state = executed.into_state(bundle.cut.id());
        }
        let recovered = Recovered {
            signed: host.signed,
            log: (host.signed.is_some() && !host.log_lost).then(|| host.log.clone()),
            seq_reserved: host.seq,
            scores: host.local.get(LOCAL_SCORES).cloned(),
            sealed: host.local.get(LOCAL_SEALED).cloned(),
        };
        if let Some(corrupt) = self.corrupt.take() {
            state = corrupt(state);
            if self.loses_last_cut {
                last = None;
            }
        }
        let node = &mut self.nodes[at];
        node.incarnation += 1;
        let config = Config {
            key: Some(node.key.clone()),
            manifest: Arc::clone(&self.manifest),
            seed_chains: vec![chain_start(at), next_chain_start(at)],
            oldest: Epoch::new(host.items_from.max(1)),
            behaviour: self.behaviours.get(&at).copied().unwrap_or_default(),
            last,
            forks: host.forks.clone(),
            frozen: false,
        };
        let mut participant = Participant::new(config, state, recovered).unwrap();
        participant.restore_supplied(host.local.get(LOCAL_SUPPLIED).map_or(&[], Vec::as_slice));
        participant.restore_answers(host.local.get(LOCAL_ANSWERS).map_or(&[], Vec::as_slice));
        for key in LOCAL_MARKS {
            participant.restore_marks(key, host.local.get(key).map_or(&[], Vec::as_slice));
        }
        if host.checkpoint.is_some() {
            participant.guard_history(host.checkpoint, false);
        }
        node.runner = Some(Runner::new(participant, host));
        let incarnation = node.incarnation;
        self.push(0, Event::Input(at, incarnation, Input::Started));
        for other in 0..self.nodes.len() {
            if other != at && self.is_running(other) {
                self.connect(at, other);
            }
        }
    }

    fn connect(&mut self, a: usize, b: usize) {
        let (ka, kb) = (self.nodes[a].hotkey, self.nodes[b].hotkey);
        let (la, lb) = (self.nodes[a].incarnation, self.nodes[b].incarnation);
        self.push(50, Event::Input(a, la, Input::Connected(kb)));
        self.push(50, Event::Input(b, lb, Input::Connected(ka)));
    }

    /// Ends a process at once; its disk stays.
    pub(crate) fn kill(&mut self, at: usize) {
        let runner = self.nodes[at].runner.take().unwrap();
        let hotkey = self.nodes[at].hotkey;
        let mut host = take_host(runner);
        // Log records that were not synced are lost.
        let synced_len = host.log.len() - host.unsynced;
        host.log.truncate(synced_len);
        host.unsynced = 0;
        host.out.clear();
        host.sent_epochs.clear();
        host.sent_weights.clear();
        host.signing = false;
        self.nodes[at].kept = Some(host);
        self.nodes[at].made.clear();
        for other in 0..self.nodes.len() {
            if other != at && self.is_running(other) {
                let incarnation = self.nodes[other].incarnation;
                self.push(1, Event::Input(other, incarnation, Input::Disconnected(hotkey)));
            }
        }
    }

    /// Kills a node's process and restarts it with an empty disk.
    pub(crate) fn restart_empty(&mut self, at: usize) {
        self.kill(at);
        self.lose_disk(at);
        self.start(at);
    }

    /// Restarts every node at this state, with nothing on its disk but its score averages.
    pub(crate) fn restart_at(&mut self, state: State) {
        self.origin = Some(state);
        for at in 0..self.nodes.len() {
            self.kill(at);
            let mut local = std::mem::take(&mut self.disk(at).local);
            local.remove(LOCAL_SEALED);
            *self.disk(at) = TestHost { local, ..TestHost::fresh() };
        }
        self.queue.clear();
        (0..self.nodes.len()).for_each(|at| self.start(at));
    }

    /// Gives a stopped node a new disk.
    pub(crate) fn lose_disk(&mut self, at: usize) {
        self.nodes[at].kept = Some(TestHost::fresh());
    }

    /// Erases everything but the certified epochs from a stopped node's disk, including its
    /// slashing-protection data.
    pub(crate) fn forget_signing(&mut self, at: usize) {
        let disk = self.disk(at);
        let (bundles, results) = (disk.bundles.clone(), disk.results.clone());
        *disk = TestHost { bundles, results, ..TestHost::fresh() };
    }

    /// Disconnects or reconnects two nodes, in both directions.
    pub(crate) fn partition(&mut self, a: usize, b: usize, on: bool) {
        for pair in [(a, b), (b, a)] {
            if on {
                self.cut.insert(pair);
            } else {
                self.cut.remove(&pair);
            }
        }
    }

    pub(crate) fn submit(&mut self, at: usize, bytes: Vec<u8>) {
        let incarnation = self.nodes[at].incarnation;
        self.push(0, Event::Input(at, incarnation, Input::Submit { ticket: Ticket(1), bytes }));
    }

    /// Gives one node gossip as if a peer had sent it.
    pub(crate) fn inject(&mut self, to: usize, from: Hotkey, channel: Channel, bytes: Vec<u8>) {
        let (incarnation, token) = (self.nodes[to].incarnation, GossipToken(u64::MAX));
        self.push(1, Event::Input(to, incarnation, Input::Gossip { from, token, channel, bytes }));
    }

    /// Makes node `from` claim the cut of `bundle` to node `to`, and serve `bundle` when asked for
    /// it.
    pub(crate) fn answer_epochs(&mut self, to: usize, from: usize, bundle: &EpochBundle) {
        self.forged_epochs = Some((from, proto::Epochs { epochs: vec![bundle.to_proto()] }));
        let (epoch, cut) = (bundle.cut.epoch.get(), bundle.cut.id().as_bytes().to_vec());
        let mine = Some(proto::Status { epoch, cut, oldest: 1, forked: 0 });
        let request = proto::request::Request::Status(proto::StatusRequest { mine });
        let request = proto::Request { request: Some(request) };
        let node = &mut self.nodes[to];
        node.next_token += 1;
        let token = AnswerToken(node.next_token);
        node.asked.insert(token, (from, AskId(u64::MAX), "status"));
        let from = self.nodes[from].hotkey;
        self.give(to, Input::Request { from, token, request });
    }

    /// Sends node `to` a request as if node `from` had sent it.
    pub(crate) fn inject_request(&mut self, to: usize, from: usize, request: proto::Request) {
        let id = AskId(u64::MAX);
        self.push(1, Event::Ask { from, to, id, request });
    }

    /// Runs until `done` returns true, for at most `limit` milliseconds of virtual time.
    pub(crate) fn run_until(&mut self, limit: u64, mut done: impl FnMut(&Self) -> bool) -> bool {
        let end = self.now + limit;
        while self.now < end {
            if done(self) {
                return true;
            }
            if !self.advance(end) {
                break;
            }
        }
        done(self)
    }

    /// Runs until these nodes have stored `epoch`.
    pub(crate) fn run_to_epoch(&mut self, nodes: &[usize], epoch: u64, limit: u64) -> bool {
        let nodes = nodes.to_vec();
        self.run_until(limit, |cluster| {
            nodes.iter().all(|at| cluster.host(*at).bundles.contains_key(&epoch))
        })
    }

    /// Processes the next event or timer, whichever is due first.
    fn advance(&mut self, end: u64) -> bool {
        let event = self.queue.peek().map(|queued| queued.at);
        let timer = (0..self.nodes.len())
            .filter_map(|at| {
                let due = self.nodes[at].runner.as_ref()?.next_timer()?;
                let wait = due.saturating_sub(self.clock(at).mono);
                Some((self.now + wait, at))
            })
            .min();
        let next = match (event, timer) {
            (None, None) => return false,
            (Some(event), Some((timer, _))) => event.min(timer),
            (Some(event), None) => event,
            (None, Some((timer, _))) => timer,
        };
        if next > end {
            self.now = end;
            return false;
        }
        self.now = next;
        if event == Some(next) {
            let queued = self.queue.pop().unwrap();
            self.deliver(queued.event);
        } else if let Some((_, at)) = timer {
            let now = self.clock(at);
            let result = self.nodes[at].runner.as_mut().unwrap().fire(now);
            self.after(at, result);
        }
        true
    }

    fn deliver(&mut self, event: Event) {
        match event {
            Event::Input(at, incarnation, input) => {
                if self.nodes[at].incarnation == incarnation {
                    self.give(at, input);
                }
            }
            Event::Ask { from, to, id, request } => {
                let epochs = matches!(request.request, Some(proto::request::Request::Epochs(_)));
                if self.byzantine == Some(to) && epochs {
                    let answer = Event::Answer { from: to, to: from, id, response: None };
                    return self.push(9_000, answer);
                }
                if epochs && self.forged_epochs.as_ref().is_some_and(|(node, _)| *node == to) {
                    let (_, epochs) = self.forged_epochs.take().unwrap();
                    let response = proto::response::Response::Epochs(epochs);
                    let response = Some(proto::Response { response: Some(response) });
                    return self.push(20, Event::Answer { from: to, to: from, id, response });
                }
                let stages = matches!(request.request, Some(proto::request::Request::Stages(_)));
                let bodies =
                    matches!(request.request, Some(proto::request::Request::ListBodies(_)));
                let is_decision = matches!(
                    &request.request,
                    Some(proto::request::Request::Extension(body)) if body.decided.is_some()
                );
                if (self.ignores_stage_requests && stages)
                    || (self.withholds_bodies && bodies)
                    || (self.drops_decisions && is_decision)
                {
                    return self.push(20, Event::Answer { from: to, to: from, id, response: None });
                }
                if !self.is_running(to) || self.cut.contains(&(from, to)) {
                    return self
                        .push(1_000, Event::Answer { from: to, to: from, id, response: None });
                }
                let node = &mut self.nodes[to];
                node.next_token += 1;
                let token = AnswerToken(node.next_token);
                node.asked.insert(token, (from, id, asked_kind(&request)));
                let from = self.nodes[from].hotkey;
                self.give(to, Input::Request { from, token, request });
            }
            Event::Answer { from, to, id, response } => {
                let from = self.nodes[from].hotkey;
                if self.is_running(to) {
                    self.give(to, Input::Response { id, from, response });
                }
            }
        }
    }

    pub(crate) fn give(&mut self, at: usize, input: Input) {
        let now = self.clock(at);
        if let Some(runner) = self.nodes[at].runner.as_mut() {
            let result = runner.handle(now, input);
            self.after(at, result);
        }
    }

    fn after(&mut self, at: usize, result: Result<(), Stopped<!>>) {
        if let Err(stopped) = result {
            self.stopped.push((at, stopped.to_string()));
        }
        let Some(runner) = self.nodes[at].runner.as_mut() else { return };
        for out in std::mem::take(&mut runner.host_mut().out) {
            self.carry(at, out);
        }
        self.announce_routes();
    }

    fn carry(&mut self, at: usize, mut out: Out) {
        let is_lost = |message: &AgreementMessage| match message {
            AgreementMessage::Proposal(_) => self.drops_proposals,
            AgreementMessage::List(_) => self.drops_lists_of == Some(at),
            _ => false,
        };
        let may_lose = self.drops_proposals || self.drops_lists_of == Some(at);
        if may_lose && !lose_messages(&mut out, is_lost) {
            return;
        }
        match out {
            Out::Publish(channel, bytes) => {
                let from = self.nodes[at].hotkey;
                for to in 0..self.nodes.len() {
                    let lost = self.loss > 0 && self.random.below(1_000) < self.loss;
                    let lost = lost
                        || self.without_gossip.contains(&at)
                        || self.without_gossip.contains(&to)
                        || !self.is_subscribed(to, at, channel, &bytes);
                    if to == at || lost || self.cut.contains(&(at, to)) || !self.is_running(to) {
                        continue;
                    }
                    let (after, token, bytes) =
                        (self.delay(), GossipToken(self.order), bytes.clone());
                    let incarnation = self.nodes[to].incarnation;
                    let input = Input::Gossip { from, token, channel, bytes };
                    self.push(after, Event::Input(to, incarnation, input));
                }
            }
            Out::Ask(id, peer, request) => {
                self.traffic.request(&request);
                let after = self.delay();
                let to = self.nodes.iter().position(|node| node.hotkey == peer).unwrap();
                self.push(after, Event::Ask { from: at, to, id, request });
            }
            Out::Answer(token, mut response) => {
                let claimed = match &mut response.response {
                    Some(proto::response::Response::Status(status)) => Some(status),
                    Some(proto::response::Response::Pushed(pushed)) => pushed.status.as_mut(),
                    Some(proto::response::Response::Differences(differences)) => {
                        differences.status.as_mut()
                    }
                    Some(proto::response::Response::Trade(trade)) => trade.status.as_mut(),
                    _ => None,
                };
                if self.byzantine == Some(at)
                    && let Some(status) = claimed
                {
                    status.epoch += 1_000;
                }
                let Some((to, id, kind)) = self.nodes[at].asked.remove(&token) else { return };
                // The real network treats a response of the wrong type as malformed, and bans its
                // sender.
                if !matches!(response.response, Some(proto::response::Response::Refused(_))) {
                    assert_eq!(answered_kind(&response), kind);
                }
                self.traffic.response(&response);
                let after = self.delay();
                self.push(after, Event::Answer { from: at, to, id, response: Some(response) });
            }
            Out::Work(job) => self.work(at, job),
        }
    }

    /// Cut ids by epoch of one node.
    pub(crate) fn cuts(&self, at: usize) -> VecDeque<(u64, CutId)> {
        self.host(at).bundles.iter().map(|(epoch, bundle)| (*epoch, bundle.cut.id())).collect()
    }

    /// Asserts that no node has stopped, and that all nodes have the same cut for each epoch.
    pub(crate) fn assert_one_cut_per_epoch(&self) {
        assert_eq!(self.stopped, [], "nodes stopped");
        let mut cuts: BTreeMap<u64, CutId> = BTreeMap::new();
        for at in 0..self.nodes.len() {
            for (epoch, cut) in self.cuts(at) {
                assert_eq!(*cuts.entry(epoch).or_insert(cut), cut, "node {at} epoch {epoch}");
            }
        }
    }
}

fn asked_kind(request: &proto::Request) -> &'static str {
    use proto::request::Request;
    match request.request.as_ref().unwrap() {
        Request::Status(_) => "status",
        Request::Items(_) => "items",
        Request::ListBodies(_) => "list bodies",
        Request::Epochs(_) => "epochs",
        Request::Push(_) => "push",
        Request::Differences(_) => "differences",
        Request::Trade(_) => "trade",
        Request::Stages(_) => "stages",
        Request::StageRows(_) => "stage rows",
        Request::Forks(_) => "forks",
        Request::Cuts(_) => "cuts",
        Request::Extension(body) if body.milestones.is_some() => "cuts",
        Request::Extension(body) if body.differences.is_some() => "differences",
        Request::Extension(body) if body.follow.is_some() => "status",
        Request::Extension(body) if body.decided.is_some() => "push",
        _ => unreachable!("not of participants"),
    }
}

fn answered_kind(response: &proto::Response) -> &'static str {
    use proto::response::Response;
    match response.response.as_ref().unwrap() {
        Response::Status(_) => "status",
        Response::Items(_) => "items",
        Response::ListBodies(_) => "list bodies",
        Response::Epochs(_) => "epochs",
        Response::Pushed(_) => "push",
        Response::Differences(_) => "differences",
        Response::Trade(_) => "trade",
        Response::Stages(_) => "stages",
        Response::StageRows(_) => "stage rows",
        Response::Forks(_) => "forks",
        Response::Cuts(_) => "cuts",
        other => unreachable!("{other:?}"),
    }
}

fn take_host(mut runner: Runner<TestHost>) -> TestHost {
    std::mem::take(runner.host_mut())
}
