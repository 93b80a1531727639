//! Delivers gossip, requests and responses between processes, through Byzantine nodes and the
//! network.

use std::sync::Arc;

use ganglion_subnet::{AskId, Channel, GossipToken, Input};
use ganglion_types::{Hotkey, proto};

use crate::byzantine::Send;
use crate::checkers::rounds::Step;
use crate::host::{Heard, Out};
use crate::node::Node;
use crate::plan::Trick;
use crate::simulation::{BROKEN_MS, Event, Simulation};

/// The request timeout, the same as in a real node.
pub(crate) const EXPIRES_MS: u64 = 10_000;

impl Simulation {
    /// Delivers a gossip message to a node.
    pub(crate) fn gossip(
        &mut self,
        to: usize,
        from: usize,
        (channel, bytes): (Channel, &Arc<[u8]>),
        to_some: bool,
    ) {
        let hotkey = self.hotkey(from);
        self.gossiped += 1;
        let token = GossipToken(((from as u64) << 48) | self.gossiped);
        let is_a_lie = self.nodes.get(from).is_some_and(|node| !node.is_honest());
        let Some(node) = self.nodes.get_mut(to) else { return };
        if let Some(liar) = &mut node.liar {
            liar.hears(channel, bytes, &mut self.random);
            for (mask, channel, bytes) in liar.unlocked(channel, bytes) {
                self.say(to, (mask, channel, bytes));
            }
        }
        self.forestall(to);
        self.overhear(to, channel, bytes);
        let Some(node) = self.nodes.get_mut(to) else { return };
        let Some(runner) = node.runner.as_mut() else { return };
        let heard = Heard { channel, bytes: Arc::clone(bytes), to_some, is_a_lie };
        runner.host_mut().arrives(token, heard);
        self.give(to, Input::Gossip { from: hotkey, token, channel, bytes: bytes.to_vec() });
    }

    /// Carries out a process's output, after a Byzantine node has altered it.
    pub(crate) fn carry(&mut self, at: usize, out: Out) {
        match out {
            Out::Publish(channel, bytes) => self.publish(at, channel, bytes),
            Out::Ask(id, peer, request) => self.ask(at, id, peer, request),
            Out::Answer(token, response) => {
                let Some(node) = self.nodes.get_mut(at) else { return };
                let Some((to, life, id)) = node.asked.remove(&token) else { return };
                let honest = node.is_honest();
                let response = match &mut node.liar {
                    Some(liar) => liar.answer(response, &mut self.random),
                    None => Some(response),
                };
                let Some(response) = response else {
                    let expired = Event::Answer { from: at, to, life, id, response: None };
                    return self.push(EXPIRES_MS, expired);
                };
                let delay = node.liar.as_ref().map_or(0, |liar| liar.delay(&response));
                self.watch_response(&response, honest);
                let Some(after) = self.net.fate(at, to, self.now, &mut self.random)[0] else {
                    self.counts.lost += 1;
                    let broken = Event::Answer { from: at, to, life, id, response: None };
                    return self.push(BROKEN_MS, broken);
                };
                let response = Some(Box::new(response));
                self.push(after + delay, Event::Answer { from: at, to, life, id, response });
            }
            Out::Work(job) => self.work(at, job),
        }
    }

    fn publish(&mut self, at: usize, channel: Channel, bytes: Vec<u8>) {
        let bytes = self.publish_marked(at, channel, bytes);
        let Some(node) = self.nodes.get_mut(at) else { return };
        if node.twin_of.is_some() && channel == Channel::Agreement {
            node.liar.iter_mut().for_each(|liar| liar.acts(Trick::Twin));
        }
        let mut sends = match (&mut node.liar, &node.runner) {
            (Some(liar), Some(runner)) => {
                let state = runner.participant().state();
                liar.publish(&mut self.brain, state, (channel, bytes), &mut self.random)
            }
            _ => vec![(u64::MAX, channel, bytes)],
        };
        self.hold_back(at, &mut sends);
        sends.into_iter().for_each(|send| self.say(at, send));
    }

    /// Traces, checks and gossips an outgoing message.
    pub(crate) fn say(&mut self, at: usize, (to, channel, bytes): Send) {
        let honest = self.nodes.get(at).is_some_and(Node::is_honest);
        self.trace.note(self.now, at, "publish", &bytes);
        if channel == Channel::Agreement {
            if honest {
                self.checkers.publishes(at, &bytes);
            }
            self.checkers.said(&bytes, honest);
            self.line(at, || crate::show::message(&bytes));
            self.spring(at, &bytes);
            self.doom(at, &bytes);
        } else {
            if honest {
                self.checkers.item(&bytes);
                self.check_round(at, || Step::Sent(bytes.clone()));
            }
            self.line(at, || crate::show::item(&bytes));
        }
        self.spread(at, to, channel, bytes.into());
    }

    /// Forwards to all nodes a message that an honest node accepted, although its author sent it to
    /// only some.
    pub(crate) fn relay(&mut self, at: usize, channel: Channel, bytes: &[u8]) {
        let honest = self.nodes.get(at).is_some_and(Node::is_honest);
        if honest && self.plan.relays && self.relayed.insert(bytes.to_vec()) {
            self.spread(at, u64::MAX, channel, bytes.into());
        }
    }

    pub(crate) fn spread(&mut self, at: usize, mask: u64, channel: Channel, bytes: Arc<[u8]>) {
        let to_some = mask != u64::MAX;
        for to in (0..self.nodes.len()).filter(|to| *to != at && mask >> (to % 64) & 1 == 1) {
            if !self.is_running(to) {
                continue;
            }
            let fate = self.net.fate(at, to, self.now, &mut self.random);
            match fate {
                [None, _] => self.counts.lost += 1,
                [_, Some(_)] => self.counts.replayed += 1,
                _ => {}
            }
            for after in fate.into_iter().flatten() {
                let bytes = Arc::clone(&bytes);
                self.push(after, Event::Gossip { to, from: at, channel, bytes, to_some });
            }
        }
    }

    /// Fails the requests that a stopping process has not answered, as a broken connection would.
    pub(crate) fn break_off(&mut self, at: usize) {
        let Some(node) = self.nodes.get_mut(at) else { return };
        for (to, life, id) in std::mem::take(&mut node.asked).into_values() {
            let broken = Event::Answer { from: at, to, life, id, response: None };
            self.push(BROKEN_MS, broken);
        }
    }

    fn ask(&mut self, at: usize, id: AskId, peer: Hotkey, request: proto::Request) {
        let Some(to) = self.by_hotkey.get(&peer).copied() else { return };
        let Some(node) = self.nodes.get_mut(at) else { return };
        let life = node.life;
        node.pending.insert(id);
        let honest = node.is_honest();
        let request = match &mut node.liar {
            Some(liar) => liar.ask(request, &mut self.random),
            None => Some(request),
        };
        let failed = Event::Answer { from: to, to: at, life, id, response: None };
        let Some(request) = request else { return self.push(EXPIRES_MS, failed) };
        self.watch_request(&request, honest);
        match self.net.fate(at, to, self.now, &mut self.random)[0] {
            None => {
                self.counts.lost += 1;
                self.push(BROKEN_MS, failed);
            }
            Some(after) => {
                let request = Box::new(request);
                self.push(after, Event::Ask { from: at, life, to, id, request });
                self.push(EXPIRES_MS, failed);
            }
        }
    }

    /// Passes the agreement messages in a request to the checkers.
    fn watch_request(&mut self, request: &proto::Request, honest: bool) {
        use proto::request::Request;
        match &request.request {
            Some(Request::Push(push)) => self.watch(&push.messages, honest),
            Some(Request::Trade(trade)) => self.watch(&trade.messages, honest),
            _ => {}
        }
    }

    fn watch_response(&mut self, response: &proto::Response, honest: bool) {
        use proto::response::Response;
        match &response.response {
            Some(Response::Trade(trade)) => self.watch(&trade.messages, honest),
            Some(Response::Items(items)) => {
                items.items.iter().for_each(|item| self.checkers.held_item(item));
            }
            Some(Response::ListBodies(bodies)) => {
                bodies.bodies.iter().for_each(|body| self.checkers.body(body));
            }
            _ => {}
        }
    }

    fn watch(&mut self, messages: &[proto::AgreementMessage], honest: bool) {
        for message in messages.iter().filter_map(|message| message.message.as_ref()) {
            self.checkers.message(message, honest);
        }
    }
}
