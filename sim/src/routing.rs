//! Models what the network layer does for lean miners: it tells each participant what its peers
//! take, and delivers only the topics that a node subscribes to.

use ganglion_subnet::{Channel, Input, Routes};
use ganglion_types::{AgreementMessage, Canonical as _, limits};

use crate::node::Node;
use crate::simulation::{Event, Simulation};

/// The time until peers learn of a changed subscription.
const ANNOUNCE_MS: u64 = 50;

impl Node {
    fn lacks_votes(&self) -> bool {
        self.runner.as_ref().is_some_and(|runner| runner.participant().lacks_votes())
    }

    fn is_lean(&self) -> bool {
        self.runner.as_ref().is_some_and(|runner| runner.participant().is_lean())
    }
}

impl Simulation {
    /// Returns whether a node runs a release that knows lean miners. In a quarter of the seeds,
    /// every third node does not.
    const fn serves_lean(&self, at: usize) -> bool {
        self.plan.seed % 4 != 3 || at % 3 != 1
    }

    /// Returns whether a neighbour needs a node as a carrier, which happens in every fifth epoch.
    fn is_carrier(&self, at: usize) -> bool {
        let epoch = self.nodes[at].epoch().unwrap_or(0);
        (self.plan.seed + epoch + at as u64).is_multiple_of(5)
    }

    /// Tells the participants if a node has started, or has changed what it takes.
    pub(crate) fn announce_routes(&mut self, at: usize) {
        let node = &self.nodes[at];
        let now =
            Some((node.incarnation, [node.is_lean(), node.lacks_votes(), self.is_carrier(at)]));
        if std::mem::replace(&mut self.nodes[at].announced, now) == now {
            return;
        }
        let all = || self.nodes.iter().enumerate();
        let serving = all().filter(|(at, _)| self.serves_lean(*at));
        let full = all().filter(|(_, node)| !node.is_lean());
        let witnesses = all().filter(|(_, node)| !node.lacks_votes());
        let routes = Routes {
            witnesses: witnesses.map(|(_, node)| node.hotkey).collect(),
            serving: serving.map(|(_, node)| node.hotkey).collect(),
            full: full.map(|(_, node)| node.hotkey).collect(),
            is_carrier: false,
        };
        for to in 0..self.nodes.len() {
            if self.serves_lean(to) && self.is_running(to) {
                let routes = Routes { is_carrier: self.is_carrier(to), ..routes.clone() };
                let input = Box::new(Input::Routes(routes));
                let incarnation = self.nodes[to].incarnation;
                self.push(ANNOUNCE_MS, Event::Input { to, incarnation, input });
            }
        }
    }

    /// Returns whether gossip from `from` reaches the topics that `to` subscribes to.
    pub(crate) fn is_subscribed(
        &self,
        to: usize,
        from: usize,
        channel: Channel,
        bytes: &[u8],
    ) -> bool {
        if !self.nodes[to].is_lean() {
            return true;
        }
        match channel {
            Channel::Tasks | Channel::Ops => true,
            Channel::Outputs | Channel::Weights => false,
            Channel::Agreement => {
                let message = AgreementMessage::from_bytes(bytes, limits::AGREEMENT_BYTES);
                self.serves_lean(from) && matches!(message, Ok(AgreementMessage::List(_)))
            }
        }
    }
}
