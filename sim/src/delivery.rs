//! Delivers gossip, requests and responses between processes, through Byzantine nodes and the
//! network.

use std::sync::Arc;

use ganglion_subnet::{AskId, Channel, GossipToken, Input};
use ganglion_types::{Hotkey, proto};

use crate::byzantine::Outgoing;
use crate::checkers::rounds::Step;
use crate::host::{Out, ReceivedGossip};
use crate::node::Node;
use crate::plan::Trick;
use crate::simulation::{Event, LOST_REQUEST_MS, Simulation};

/// The request timeout, the same as in a real node.
pub(crate) const REQUEST_TIMEOUT_MS: u64 = 10_000;

impl Simulation {
    /// Delivers a gossip message to a node.
    pub(crate) fn gossip(
        &mut self,
        to: usize,
        from: usize,
        (channel, bytes): (Channel, &Arc<[u8]>),
        is_selective: bool,
    ) {
        let hotkey = self.hotkey(from);
        self.gossiped += 1;
        let token = GossipToken(((from as u64) << 48) | self.gossiped);
        let is_byzantine = self.nodes.get(from).is_some_and(|node| !node.is_honest());
        let Some(node) = self.nodes.get_mut(to) else { return };
        if let Some(byzantine) = &mut node.byzantine {
            byzantine.on_message(channel, bytes, &mut self.random);
            for (mask, channel, bytes) in byzantine.votes_ignoring_lock(channel, bytes) {
                self.send(to, (mask, channel, bytes));
            }
        }
        self.propose_ahead(to);
        self.witness_vote(to, channel, bytes);
        let Some(node) = self.nodes.get_mut(to) else { return };
        let Some(runner) = node.runner.as_mut() else { return };
        let gossip =
            ReceivedGossip { channel, bytes: Arc::clone(bytes), is_selective, is_byzantine };
        runner.host_mut().arrives(token, gossip);
        self.feed(to, Input::Gossip { from: hotkey, token, channel, bytes: bytes.to_vec() });
    }

    /// Carries out a process's output, after a Byzantine node has altered it.
    pub(crate) fn dispatch(&mut self, at: usize, out: Out) {
        match out {
            Out::Publish(channel, bytes) => self.publish(at, channel, bytes),
            Out::Ask(id, peer, request) => self.ask(at, id, peer, request),
            Out::Answer(token, response) => {
                let Some(node) = self.nodes.get_mut(at) else { return };
                let Some((to, incarnation, id)) = node.asked.remove(&token) else { return };
                let honest = node.is_honest();
                let response = match &mut node.byzantine {
                    Some(byzantine) => byzantine.answer(response, &mut self.random),
                    None => Some(response),
                };
                let Some(response) = response else {
                    let expired = Event::Answer { from: at, to, incarnation, id, response: None };
                    return self.push(REQUEST_TIMEOUT_MS, expired);
                };
                let delay =
                    node.byzantine.as_ref().map_or(0, |byzantine| byzantine.delay(&response));
                self.watch_response(&response, honest);
                let Some(after) = self.net.draw_delays(at, to, self.now, &mut self.random)[0]
                else {
                    self.counts.lost += 1;
                    let broken = Event::Answer { from: at, to, incarnation, id, response: None };
                    return self.push(LOST_REQUEST_MS, broken);
                };
                let response = Some(Box::new(response));
                self.push(after + delay, Event::Answer { from: at, to, incarnation, id, response });
            }
            Out::Work(job) => self.work(at, job),
        }
    }

    fn publish(&mut self, at: usize, channel: Channel, bytes: Vec<u8>) {
        let bytes = self.publish_marked(at, channel, bytes);
        let Some(node) = self.nodes.get_mut(at) else { return };
        if node.twin_of.is_some() && channel == Channel::Agreement {
            node.byzantine.iter_mut().for_each(|byzantine| byzantine.record_trick(Trick::Twin));
        }
        let mut sends = match (&mut node.byzantine, &node.runner) {
            (Some(byzantine), Some(runner)) => {
                let state = runner.participant().state();
                byzantine.publish(&mut self.collusion, state, (channel, bytes), &mut self.random)
            }
            _ => vec![(u64::MAX, channel, bytes)],
        };
        self.delay_list(at, &mut sends);
        sends.into_iter().for_each(|send| self.send(at, send));
    }

    /// Traces, checks and gossips an outgoing message.
    pub(crate) fn send(&mut self, at: usize, (to, channel, bytes): Outgoing) {
        let honest = self.nodes.get(at).is_some_and(Node::is_honest);
        self.trace.note(self.now, at, "publish", &bytes);
        if channel == Channel::Agreement {
            if honest {
                self.checkers.check_list_timing(at, &bytes);
            }
            self.checkers.on_sent(&bytes, honest);
            self.line(at, || crate::describe::message(&bytes));
            self.flap_connections(at, &bytes);
            self.schedule_pending_crash(at, &bytes);
        } else {
            if honest {
                self.checkers.item(&bytes);
                self.check_round(at, || Step::Sent(bytes.clone()));
            }
            self.line(at, || crate::describe::item(&bytes));
        }
        self.broadcast(at, to, channel, bytes.into());
    }

    /// Forwards to all nodes a message that an honest node accepted, although its author sent it to
    /// only some.
    pub(crate) fn relay(&mut self, at: usize, channel: Channel, bytes: &[u8]) {
        let honest = self.nodes.get(at).is_some_and(Node::is_honest);
        if honest && self.plan.relays && self.relayed.insert(bytes.to_vec()) {
            self.broadcast(at, u64::MAX, channel, bytes.into());
        }
    }

    pub(crate) fn broadcast(&mut self, at: usize, mask: u64, channel: Channel, bytes: Arc<[u8]>) {
        let is_selective = mask != u64::MAX;
        for to in (0..self.nodes.len()).filter(|to| *to != at && mask >> (to % 64) & 1 == 1) {
            if !self.is_running(to) || !self.is_subscribed(to, at, channel, &bytes) {
                continue;
            }
            let delays = self.net.draw_delays(at, to, self.now, &mut self.random);
            match delays {
                [None, _] => self.counts.lost += 1,
                [_, Some(_)] => self.counts.replayed += 1,
                _ => {}
            }
            for after in delays.into_iter().flatten() {
                let bytes = Arc::clone(&bytes);
                self.push(after, Event::Gossip { to, from: at, channel, bytes, is_selective });
            }
        }
    }

    /// Fails the requests that a stopping process has not answered, as a broken connection would.
    pub(crate) fn fail_open_requests(&mut self, at: usize) {
        let Some(node) = self.nodes.get_mut(at) else { return };
        for (to, incarnation, id) in std::mem::take(&mut node.asked).into_values() {
            let broken = Event::Answer { from: at, to, incarnation, id, response: None };
            self.push(LOST_REQUEST_MS, broken);
        }
    }

    fn ask(&mut self, at: usize, id: AskId, peer: Hotkey, request: proto::Request) {
        if peer == crate::operators::departed::FORGER {
            return self.ask_forger(at, id, request);
        }
        let Some(to) = self.by_hotkey.get(&peer).copied() else { return };
        let Some(node) = self.nodes.get_mut(at) else { return };
        let incarnation = node.incarnation;
        node.pending.insert(id);
        let honest = node.is_honest();
        let request = match &mut node.byzantine {
            Some(byzantine) => byzantine.ask(request, &mut self.random),
            None => Some(request),
        };
        let failed = Event::Answer { from: to, to: at, incarnation, id, response: None };
        let Some(request) = request else { return self.push(REQUEST_TIMEOUT_MS, failed) };
        self.watch_request(&request, honest);
        match self.net.draw_delays(at, to, self.now, &mut self.random)[0] {
            None => {
                self.counts.lost += 1;
                self.push(LOST_REQUEST_MS, failed);
            }
            Some(after) => {
                let request = Box::new(request);
                self.push(after, Event::Ask { from: at, incarnation, to, id, request });
                self.push(REQUEST_TIMEOUT_MS, failed);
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
