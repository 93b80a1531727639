//! The event loop of a measured subnet, and the delivery of its messages.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_subnet::{AnswerToken, AskId, Channel, GossipToken, Input};
use ganglion_types::{Hotkey, memo, proto};
use prost::Message as _;

use super::meter::{Cost, Meter, Traffic};
use super::{Options, genesis};
use crate::agenda::Agenda;
use crate::clock::Clock;
use crate::host::{Note, Out};
use crate::node::Node;
use crate::plan::Keeping;
use crate::random::Random;
use crate::simulation::{BROKEN_MS, GENESIS};

/// Nothing is pruned or snapshotted in a run this short.
const KEEPING: Keeping = Keeping { snapshot_every: 1_000, retained: 1_000, segment: 1_000 };

#[derive(Debug)]
enum Event {
    Input(Box<Input>),
    /// Stale unless the node's next timer is still due now.
    Timer,
    Gossip {
        from: usize,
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
pub(super) struct Network<'a> {
    pub(super) options: &'a Options,
    pub(super) meter: Meter,
    pub(super) random: Random,
    pub(super) by_hotkey: BTreeMap<Hotkey, usize>,
    now: u64,
    nodes: Vec<Node>,
    peers: Vec<BTreeSet<usize>>,
    agenda: Agenda<(usize, Event)>,
    /// Requests that a node has yet to answer: the sender, its id and the kind.
    asked: BTreeMap<AnswerToken, (usize, AskId, Traffic)>,
    tokens: u64,
    /// Hashes of all gossip.
    published: BTreeSet<[u8; 32]>,
    /// Nodes that have yet to certify the last epoch.
    unfinished: usize,
}

impl<'a> Network<'a> {
    pub(super) fn new(options: &'a Options) -> Result<Self, String> {
        let manifest = Arc::new(genesis::manifest(options));
        let mut random = Random::new(options.seed);
        let now = GENESIS - 2_000;
        let mut nodes: Vec<Node> = (0..options.nodes()).map(genesis::node).collect();
        for node in &mut nodes {
            node.clock = Clock::new(now, 0, 1_000, 0);
            node.init(&manifest.subnet_id()).map_err(|error| error.to_string())?;
            let started = node.start(&manifest, KEEPING);
            started.map_err(|error| format!("a node did not start: {error:?}"))?;
        }
        Ok(Self {
            options,
            meter: Meter::new(nodes.len()),
            peers: genesis::peers(options, &mut random),
            random,
            by_hotkey: nodes.iter().enumerate().map(|(at, node)| (node.hotkey, at)).collect(),
            now,
            unfinished: nodes.len(),
            nodes,
            agenda: Agenda::new(BROKEN_MS),
            asked: BTreeMap::new(),
            tokens: 0,
            published: BTreeSet::new(),
        })
    }

    pub(super) fn run(&mut self) -> Result<(), String> {
        for at in 0..self.nodes.len() {
            self.give(at, 0, Input::Started);
            for peer in self.peers[at].clone() {
                self.give(at, 1, Input::Connected(self.nodes[peer].hotkey));
            }
        }
        let end = GENESIS + 3 * self.options.epochs * self.options.epoch_ms;
        while self.unfinished > 0 {
            let next = self.agenda.due().filter(|due| *due <= end).zip(self.agenda.pop());
            let Some((due, (at, event))) = next else {
                return Err(format!("{} nodes did not certify every epoch", self.unfinished));
            };
            self.now = due;
            self.deliver(at, event)?;
        }
        Ok(())
    }

    /// Schedules an input for a node.
    pub(super) fn give(&mut self, at: usize, after: u64, input: Input) {
        self.agenda.push(self.now, after, (at, Event::Input(Box::new(input))));
    }

    /// The counters of the epoch that a node is closing.
    pub(super) fn cost(&mut self, at: usize) -> &mut Cost {
        self.meter.cost(at, self.nodes[at].epoch().unwrap_or(0) + 1)
    }

    /// Counts one message and returns its delay; `None` if it is lost.
    pub(super) fn transmit(
        &mut self,
        (from, to): (usize, usize),
        traffic: Traffic,
        length: usize,
    ) -> Option<u64> {
        *self.cost(from).sent.entry(traffic).or_default() += traffic.framed(length);
        *self.cost(to).received.entry(traffic).or_default() += traffic.framed(length);
        self.hop()
    }

    fn hop(&mut self) -> Option<u64> {
        let round_trip = self.options.round_trip_ms;
        let delay = self.random.between(round_trip * 2 / 5, round_trip * 3 / 5);
        (!self.random.permille(self.options.loss_permille)).then_some(delay)
    }

    fn deliver(&mut self, at: usize, event: Event) -> Result<(), String> {
        self.tokens += 1;
        let input = match event {
            Event::Timer if self.nodes[at].due != Some(self.now) => return Ok(()),
            Event::Timer => None,
            Event::Input(input) => Some(*input),
            Event::Gossip { from, channel, bytes } => {
                let (from, token) = (self.nodes[from].hotkey, GossipToken(self.tokens));
                Some(Input::Gossip { from, token, channel, bytes: bytes.to_vec() })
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
        let (now, scheduled) = (node.now(self.now), node.due.filter(|_| input.is_some()));
        let Some(runner) = node.runner.as_mut() else { return Ok(()) };
        let participant = runner.participant();
        let (closing, deadline) = (participant.state().next_epoch().get(), participant.deadline());
        let (result, checks) = memo::record_checks(|| match input {
            Some(input) => runner.handle(now, input),
            None => runner.fire(now),
        });
        result.map_err(|error| format!("node {at} stopped: {error}"))?;
        let notes = std::mem::take(&mut runner.host_mut().notes);
        node.set_due(self.now);
        if let Some(due) = node.due.filter(|due| Some(*due) != scheduled) {
            self.agenda.push(self.now, due - self.now, (at, Event::Timer));
        }
        self.meter.count_checks(at, closing, &checks);
        for note in notes {
            match note {
                Note::Out(out) => self.carry(at, out),
                Note::Committed(committed) => {
                    let latency = now.mono.saturating_sub(deadline);
                    self.meter.cost(at, committed.epoch).latency_ms = Some(latency);
                    self.unfinished -= usize::from(committed.epoch == self.options.epochs);
                }
                Note::Blamed(_, fault) => return Err(format!("node {at} blamed a peer: {fault}")),
                _ => {}
            }
        }
        Ok(())
    }

    fn carry(&mut self, at: usize, out: Out) {
        match out {
            Out::Publish(channel, bytes) => self.publish(at, channel, &bytes.into()),
            Out::Ask(id, peer, request) => {
                let Some(to) = self.by_hotkey.get(&peer).copied() else { return };
                let traffic = Traffic::of_request(&request);
                match self.transmit((at, to), traffic, request.encoded_len()) {
                    Some(after) => {
                        let event = Event::Request { from: at, id, request: Box::new(request) };
                        self.agenda.push(self.now, after, (to, event));
                    }
                    None => {
                        self.give(at, BROKEN_MS, Input::Response { id, from: peer, response: None })
                    }
                }
            }
            Out::Answer(token, response) => {
                let Some((to, id, traffic)) = self.asked.remove(&token) else { return };
                let after = self.transmit((at, to), traffic, response.encoded_len());
                let (from, response) = (self.nodes[at].hotkey, after.map(|_| response));
                self.give(to, after.unwrap_or(BROKEN_MS), Input::Response { id, from, response });
            }
            Out::Work(job) => self.work(at, job),
        }
    }

    /// Sends a message to the node's peers, from where it reaches the others in a second hop. No
    /// further copy makes up for a lost one.
    fn publish(&mut self, from: usize, channel: Channel, bytes: &Arc<[u8]>) {
        if !self.published.insert(*blake3::hash(bytes).as_bytes()) {
            return self.republish(from, channel, bytes);
        }
        let traffic = Traffic::of_channel(channel);
        let size = traffic.framed(bytes.len());
        let peers = self.peers[from].len() as u64;
        *self.cost(from).sent.entry(traffic).or_default() += size * peers;
        for to in (0..self.nodes.len()).filter(|to| *to != from) {
            *self.cost(to).received.entry(traffic).or_default() += size;
            let relayed =
                if self.peers[from].contains(&to) { 0 } else { self.options.round_trip_ms / 2 };
            if let Some(after) = self.hop() {
                let event = Event::Gossip { from, channel, bytes: Arc::clone(bytes) };
                self.agenda.push(self.now, after + relayed, (to, event));
            }
        }
    }

    /// A message that gossip has carried before goes no further than the node's peers.
    fn republish(&mut self, from: usize, channel: Channel, bytes: &Arc<[u8]>) {
        for to in self.peers[from].clone() {
            if let Some(after) = self.transmit((from, to), Traffic::REPUBLISHED, bytes.len()) {
                let event = Event::Gossip { from, channel, bytes: Arc::clone(bytes) };
                self.agenda.push(self.now, after, (to, event));
            }
        }
    }
}
