//! The event loop of a measured subnet, and the delivery of its messages.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use ganglion_subnet::runner::Stopped;
use ganglion_subnet::scoring::ScoringRules;
use ganglion_subnet::{AnswerToken, AskId, Channel, GossipToken, Halt, Input, Job};
use ganglion_types::{Hotkey, Manifest, memo, proto};
use prost::Message as _;

use super::meter::{Cost, Meter, Traffic};
use crate::checkers::Key;
use crate::checkers::rounds::Step;
use crate::clock::Clock;
use crate::event_queue::EventQueue;
use crate::host::{Committed, Note, Out};
use crate::node::Node;
use crate::plan::Keeping;
use crate::random::Random;
use crate::simulation::{GENESIS, LOST_REQUEST_MS};

/// Retains enough for a node to catch up after a restart, but bounds memory in long runs.
const KEEPING: Keeping = Keeping { snapshot_every: 50, retained: 100, segment: 50 };
/// The time after which a service manager restarts a node that has seen its twin.
const RESTART_MS: u64 = 2_000;

/// The latency and loss of every connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Link {
    pub(crate) round_trip_ms: u64,
    pub(crate) loss_permille: u64,
}

/// An action of a node that the caller of [`Network::next_notice`] handles.
#[derive(Debug)]
pub(crate) enum Notice {
    Work(Job),
    /// The node gossiped a message for the first time.
    Published(Channel, Arc<[u8]>),
    Committed(Box<Committed>),
}

#[derive(Debug)]
enum Event {
    /// An input for the process with this incarnation number.
    Input(u64, Box<Input>),
    Start,
    /// What that process produced after a sync.
    Emit(u64, Box<Out>),
    /// A timer, which is ignored if the node has rescheduled it since.
    Timer,
    Gossip {
        from: Hotkey,
        channel: Channel,
        bytes: Arc<[u8]>,
    },
    Request {
        from: usize,
        id: AskId,
        request: Box<proto::Request>,
    },
}

/// The nodes of a measured subnet and the messages between them.
#[derive(Debug)]
pub(crate) struct Network {
    pub(crate) meter: Meter,
    pub(crate) random: Random,
    pub(crate) by_hotkey: BTreeMap<Hotkey, usize>,
    pub(crate) now: u64,
    pub(crate) nodes: Vec<Node>,
    /// If wanted, the mean scores of each round that counted, by validator and epoch.
    pub(crate) counted: Option<BTreeMap<(usize, u64), BTreeMap<Key, i64>>>,
    /// The delay that a node adds to each message that it sends or receives.
    pub(crate) distances_ms: BTreeMap<usize, u64>,
    /// The last reason that each node gave for signing or not signing.
    pub(crate) signing_reasons: BTreeMap<usize, &'static str>,
    manifest: Arc<Manifest>,
    link: Link,
    peers: Vec<BTreeSet<usize>>,
    events: EventQueue<(usize, Event)>,
    notices: VecDeque<(usize, Notice)>,
    /// The sender, id and traffic category of each unanswered request.
    asked: BTreeMap<AnswerToken, (usize, AskId, Traffic)>,
    tokens: u64,
    /// The hashes of all messages gossiped so far.
    published: BTreeSet<[u8; 32]>,
    /// The node that was last cut off from the others, and until when.
    cut_off: Option<(usize, u64)>,
}

impl Network {
    /// Starts the nodes, each connected to its `peers`.
    pub(crate) fn new(
        manifest: Arc<Manifest>,
        (mut nodes, peers): (Vec<Node>, Vec<BTreeSet<usize>>),
        link: Link,
        random: Random,
    ) -> Result<Self, String> {
        let now = GENESIS - 2_000;
        for node in &mut nodes {
            node.clock = Clock::new(now, 0, 1_000, 0);
            node.init(&manifest.subnet_id()).map_err(|error| error.to_string())?;
        }
        let mut network = Self {
            meter: Meter::new(nodes.len()),
            random,
            by_hotkey: nodes.iter().enumerate().map(|(at, node)| (node.hotkey, at)).collect(),
            now,
            nodes,
            counted: None,
            distances_ms: BTreeMap::new(),
            signing_reasons: BTreeMap::new(),
            manifest,
            link,
            peers,
            events: EventQueue::new(LOST_REQUEST_MS),
            notices: VecDeque::new(),
            asked: BTreeMap::new(),
            tokens: 0,
            published: BTreeSet::new(),
            cut_off: None,
        };
        (0..network.nodes.len()).try_for_each(|at| network.start(at))?;
        Ok(network)
    }

    fn start(&mut self, at: usize) -> Result<(), String> {
        if self.nodes[at].is_off || self.nodes[at].runner.is_some() {
            return Ok(());
        }
        let started = self.nodes[at].start(&self.manifest, KEEPING);
        started.map_err(|error| format!("node {at} did not start: {error:?}"))?;
        self.feed(at, 0, Input::Started);
        for peer in self.peers[at].clone() {
            if self.nodes[peer].runner.is_some() {
                self.feed(at, 1, Input::Connected(self.nodes[peer].hotkey));
                self.feed(peer, 1, Input::Connected(self.nodes[at].hotkey));
            }
        }
        Ok(())
    }

    /// Ends a node's process, and starts another after `down_ms`.
    pub(crate) fn restart(&mut self, at: usize, down_ms: u64) {
        self.nodes[at].end();
        self.notices.retain(|(of, notice)| *of != at || !matches!(notice, Notice::Work(_)));
        self.asked.retain(|_, (sender, ..)| *sender != at);
        // A peer id is connected for as long as any node with that id is.
        let hotkey = self.nodes[at].hotkey;
        if self.running_nodes(hotkey).is_empty() {
            for peer in self.peers[at].clone() {
                self.feed(peer, 1, Input::Disconnected(hotkey));
            }
        }
        self.events.push(self.now, down_ms, (at, Event::Start));
    }

    /// Stops a node until [`Self::switch_on`].
    pub(crate) fn switch_off(&mut self, at: usize) {
        self.nodes[at].is_off = true;
        self.restart(at, 0);
    }

    pub(crate) fn switch_on(&mut self, at: usize) {
        self.nodes[at].is_off = false;
        self.events.push(self.now, 0, (at, Event::Start));
    }

    fn running_nodes(&self, hotkey: Hotkey) -> Vec<usize> {
        let runs =
            |at: &usize| self.nodes[*at].hotkey == hotkey && self.nodes[*at].runner.is_some();
        (0..self.nodes.len()).filter(runs).collect()
    }

    /// Returns the node that a request to `peer` reaches. Of twins, that is any one.
    fn route(&mut self, peer: Hotkey) -> Option<usize> {
        match self.running_nodes(peer)[..] {
            [] => self.by_hotkey.get(&peer).copied(),
            [only] => Some(only),
            ref twins => Some(twins[self.random.index(twins.len())]),
        }
    }

    /// Drops the messages between a node and all others for `duration_ms`. If that `is_noticed`,
    /// their connections close too.
    pub(crate) fn cut_off(&mut self, at: usize, duration_ms: u64, is_noticed: bool) {
        self.cut_off = Some((at, self.now + duration_ms));
        if !is_noticed {
            return;
        }
        for peer in self.peers[at].clone() {
            for (node, other) in [(at, peer), (peer, at)] {
                self.feed(node, 1, Input::Disconnected(self.nodes[other].hotkey));
                self.feed(node, duration_ms, Input::Connected(self.nodes[other].hotkey));
            }
        }
    }

    /// Stops a node's process for a while.
    pub(crate) fn pause(&mut self, at: usize, duration_ms: u64) {
        self.nodes[at].pause(self.now, self.now + duration_ms);
        if let Some(due) = self.nodes[at].due {
            self.events.push(self.now, due - self.now, (at, Event::Timer));
        }
    }

    pub(crate) fn is_cut_off(&self, at: usize) -> bool {
        self.cut_off.is_some_and(|(node, until)| node == at && self.now < until)
    }

    /// Runs until a node produces a [`Notice`]. Returns `None` if the time `end` is reached first.
    pub(crate) fn next_notice(&mut self, end: u64) -> Result<Option<(usize, Notice)>, String> {
        while self.notices.is_empty() {
            let Some(due) = self.events.due().filter(|due| *due <= end) else {
                self.now = self.now.max(end);
                break;
            };
            let Some((at, event)) = self.events.pop() else { break };
            self.now = due;
            self.deliver(at, event)?;
        }
        Ok(self.notices.pop_front())
    }

    /// Delivers a message from a signer that is not one of the nodes, unless it is lost.
    pub(crate) fn inject(&mut self, from: Hotkey, to: usize, channel: Channel, bytes: &Arc<[u8]>) {
        if let Some(after) = self.hop() {
            let event = Event::Gossip { from, channel, bytes: Arc::clone(bytes) };
            self.events.push(self.now, after, (to, event));
        }
    }

    /// Schedules an input for a node.
    pub(crate) fn feed(&mut self, at: usize, after: u64, input: Input) {
        self.events.push(
            self.now,
            after,
            (at, Event::Input(self.nodes[at].incarnation, Box::new(input))),
        );
    }

    /// Returns the rules by which a node scores its open epoch.
    pub(crate) fn scoring_rules(&self, at: usize) -> ScoringRules {
        let runner = self.nodes[at].runner.as_ref();
        runner.map_or_default(|runner| ScoringRules::of(runner.participant().state()))
    }

    /// Returns the counters of a node's open epoch.
    pub(crate) fn cost(&mut self, at: usize) -> &mut Cost {
        self.meter.cost(at, self.nodes[at].epoch().unwrap_or(0) + 1)
    }

    /// Counts one message and returns its delay; `None` if it is lost.
    pub(crate) fn transmit(
        &mut self,
        (from, to): (usize, usize),
        traffic: Traffic,
        length: usize,
    ) -> Option<u64> {
        *self.cost(from).sent.entry(traffic).or_default() += traffic.framed(length);
        *self.cost(to).received.entry(traffic).or_default() += traffic.framed(length);
        self.hop_between(from, to)
    }

    fn hop_between(&mut self, from: usize, to: usize) -> Option<u64> {
        let delay = self.hop()?;
        if self.is_cut_off(from) || self.is_cut_off(to) {
            return None;
        }
        let distance = |at| self.distances_ms.get(&at).copied().unwrap_or(0);
        Some(delay + distance(from) + distance(to))
    }

    fn hop(&mut self) -> Option<u64> {
        let round_trip = self.link.round_trip_ms;
        let delay = self.random.between(round_trip * 2 / 5, round_trip * 3 / 5);
        (!self.random.permille(self.link.loss_permille)).then_some(delay)
    }

    fn deliver(&mut self, at: usize, event: Event) -> Result<(), String> {
        if self.nodes[at].paused > self.now {
            self.events.push(self.now, self.nodes[at].paused - self.now, (at, event));
            return Ok(());
        }

        self.tokens += 1;
        let input = match event {
            Event::Emit(incarnation, out) => {
                if incarnation == self.nodes[at].incarnation {
                    self.dispatch(at, *out);
                }
                return Ok(());
            }
            Event::Timer if self.nodes[at].due != Some(self.now) => return Ok(()),
            Event::Timer => None,
            Event::Start => return self.start(at),
            Event::Input(incarnation, _) if incarnation != self.nodes[at].incarnation => {
                return Ok(());
            }
            Event::Input(_, input) => Some(*input),
            Event::Gossip { from, channel, bytes } => {
                let token = GossipToken(self.tokens);
                Some(Input::Gossip { from, token, channel, bytes: bytes.to_vec() })
            }
            Event::Request { from, id, .. } if self.nodes[at].runner.is_none() => {
                let failed = Input::Response { id, from: self.nodes[at].hotkey, response: None };
                self.feed(from, LOST_REQUEST_MS, failed);
                return Ok(());
            }
            Event::Request { from, id, request } => {
                let token = AnswerToken(self.tokens);
                self.asked.insert(token, (from, id, Traffic::of_request(&request)));
                Some(Input::Request { from: self.nodes[from].hotkey, token, request: *request })
            }
        };
        self.step(at, input)
    }

    /// Gives a node an input or fires its timer, and carries out the effects.
    fn step(&mut self, at: usize, input: Option<Input>) -> Result<(), String> {
        let node = &mut self.nodes[at];
        let now = node.now(self.now);
        let scheduled = if input.is_some() { node.due } else { None };
        let Some(runner) = &node.runner else { return Ok(()) };
        let closing = runner.participant().state().next_epoch().get();
        let deadline = runner.participant().deadline();
        let (result, checks) = memo::record_checks(|| node.step(self.now, input));
        if let Err(Stopped::Halted(Halt::Twin { .. })) = result
            && self.nodes.iter().filter(|it| it.hotkey == self.nodes[at].hotkey).count() > 1
        {
            self.restart(at, RESTART_MS);
            return Ok(());
        }
        result.map_err(|error| format!("node {at} stopped: {error}"))?;
        let node = &mut self.nodes[at];
        let notes = node.runner.as_mut().map(|runner| std::mem::take(&mut runner.host_mut().notes));
        node.set_due(self.now);
        if let Some(due) = node.due.filter(|due| Some(*due) != scheduled) {
            self.events.push(self.now, due - self.now, (at, Event::Timer));
        }
        self.meter.count_checks(at, closing, &checks);
        for note in notes.into_iter().flatten() {
            match note {
                Note::Delayed(after, out) => {
                    let event = Event::Emit(self.nodes[at].incarnation, Box::new(out));
                    self.events.push(self.now, after, (at, event));
                }
                Note::Round(Step::Scored(scores)) => {
                    if let Some(counted) = &mut self.counted {
                        counted.insert((at, closing), scores);
                    }
                }
                Note::Signing(_, reason) => {
                    self.signing_reasons.insert(at, reason);
                }
                Note::Out(out) => self.dispatch(at, out),
                Note::Committed(committed) => {
                    let latency = now.mono.saturating_sub(deadline);
                    self.meter.cost(at, committed.epoch).latency_ms = Some(latency);
                    self.notices.push_back((at, Notice::Committed(committed)));
                }
                Note::Compaction(compaction) => drop(compaction.run()),
                Note::Blamed(_, fault) => return Err(format!("node {at} blamed a peer: {fault}")),
                _ => {}
            }
        }
        Ok(())
    }

    fn dispatch(&mut self, at: usize, out: Out) {
        match out {
            Out::Publish(channel, bytes) => self.publish(at, channel, &bytes.into()),
            Out::Ask(id, peer, request) => {
                let Some(to) = self.route(peer) else { return };
                let traffic = Traffic::of_request(&request);
                match self.transmit((at, to), traffic, request.encoded_len()) {
                    Some(after) => {
                        let event = Event::Request { from: at, id, request: Box::new(request) };
                        self.events.push(self.now, after, (to, event));
                    }
                    None => self.feed(
                        at,
                        LOST_REQUEST_MS,
                        Input::Response { id, from: peer, response: None },
                    ),
                }
            }
            Out::Answer(token, response) => {
                let Some((to, id, traffic)) = self.asked.remove(&token) else { return };
                let after = self.transmit((at, to), traffic, response.encoded_len());
                let from = self.nodes[at].hotkey;
                let response = after.map(|_| response);
                self.feed(
                    to,
                    after.unwrap_or(LOST_REQUEST_MS),
                    Input::Response { id, from, response },
                );
            }
            Out::Work(job) => self.notices.push_back((at, Notice::Work(job))),
        }
    }

    /// Sends a message to the node's peers in one hop, and to all other nodes in two. Lost messages
    /// are not resent.
    fn publish(&mut self, from: usize, channel: Channel, bytes: &Arc<[u8]>) {
        if !self.published.insert(*blake3::hash(bytes).as_bytes()) {
            return self.republish(from, channel, bytes);
        }
        self.notices.push_back((from, Notice::Published(channel, Arc::clone(bytes))));
        let traffic = Traffic::of_channel(channel);
        let size = traffic.framed(bytes.len());
        let peers = self.peers[from].len() as u64;
        *self.cost(from).sent.entry(traffic).or_default() += size * peers;
        for to in 0..self.nodes.len() {
            // Gossip does not return a message to the peer id that it came from.
            if self.nodes[to].hotkey == self.nodes[from].hotkey {
                continue;
            }
            *self.cost(to).received.entry(traffic).or_default() += size;
            let relayed =
                if self.peers[from].contains(&to) { 0 } else { self.link.round_trip_ms / 2 };
            if let Some(after) = self.hop_between(from, to) {
                let event = Event::Gossip {
                    from: self.nodes[from].hotkey,
                    channel,
                    bytes: Arc::clone(bytes),
                };
                self.events.push(self.now, after + relayed, (to, event));
            }
        }
    }

    /// Sends an already gossiped message to the node's direct peers, which do not forward
    /// duplicates.
    fn republish(&mut self, from: usize, channel: Channel, bytes: &Arc<[u8]>) {
        for to in self.peers[from].clone() {
            if let Some(after) = self.transmit((from, to), Traffic::REPUBLISHED, bytes.len()) {
                let event = Event::Gossip {
                    from: self.nodes[from].hotkey,
                    channel,
                    bytes: Arc::clone(bytes),
                };
                self.events.push(self.now, after, (to, event));
            }
        }
    }
}
