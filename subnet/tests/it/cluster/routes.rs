//! The network layer's part in routing for lean miners.

use ganglion_subnet::{Channel, Input, Routes};
use ganglion_types::{AgreementMessage, Canonical as _, limits};

use super::{Cluster, Event};

impl Cluster {
    pub(crate) fn is_lean(&self, at: usize) -> bool {
        self.is_running(at) && self.participant(at).is_lean()
    }

    fn lacks_votes(&self, at: usize) -> bool {
        self.is_running(at) && self.participant(at).lacks_votes()
    }

    pub(crate) fn make_carrier(&mut self, at: usize) {
        self.carrier = Some(at);
        self.announced.clear();
        self.announce_routes();
    }

    /// Tells every process what its peers take, if that has changed.
    pub(super) fn announce_routes(&mut self) {
        let Some(serving) = &self.serving else { return };
        let all = 0..self.nodes.len();
        let now = all
            .clone()
            .map(|at| (self.nodes[at].incarnation, self.is_lean(at), self.lacks_votes(at)))
            .collect();
        if self.announced == now {
            return;
        }
        let routes = Routes {
            serving: serving.iter().map(|at| self.nodes[*at].hotkey).collect(),
            witnesses: all
                .clone()
                .filter(|at| !self.lacks_votes(*at))
                .map(|at| self.nodes[at].hotkey)
                .collect(),
            full: all.filter(|at| !self.is_lean(*at)).map(|at| self.nodes[at].hotkey).collect(),
            is_carrier: false,
        };
        self.announced = now;
        for at in serving.clone() {
            let routes = Routes { is_carrier: self.carrier == Some(at), ..routes.clone() };
            let input = Input::Routes(routes);
            self.push(5, Event::Input(at, self.nodes[at].incarnation, input));
        }
    }

    pub(super) fn is_subscribed(
        &self,
        to: usize,
        from: usize,
        channel: Channel,
        bytes: &[u8],
    ) -> bool {
        if !self.is_lean(to) {
            return true;
        }
        let message = || AgreementMessage::from_bytes(bytes, limits::AGREEMENT_BYTES);
        match channel {
            Channel::Tasks | Channel::Ops => true,
            Channel::Outputs | Channel::Weights => false,
            Channel::Agreement => {
                self.serving.as_ref().is_some_and(|serving| serving.contains(&from))
                    && matches!(message(), Ok(AgreementMessage::List(_)))
            }
        }
    }
}
