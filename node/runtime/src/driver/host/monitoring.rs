//! Feeds the driver's inputs to the monitor that assesses the node's condition.

use ganglion_api::states;
use ganglion_subnet::close::progress::ClosingProgress;
use ganglion_subnet::{Channel, Input, Now, Phase};
use ganglion_types::proto::response::Response;
use ganglion_types::{AgreementMessage, Canonical as _, limits};

use super::NodeHost;

/// Interval in milliseconds between the monitor's assessments of the node's condition.
const ASSESS_MS: u64 = 400;

impl NodeHost {
    /// Reports connections, disconnections and peers' responses to the monitor.
    pub(crate) fn monitor_input(&mut self, now: Now, input: &Input) {
        match input {
            Input::Connected(peer) => self.monitor.connection(now, peer, true),
            Input::Disconnected(peer) => self.monitor.connection(now, peer, false),
            // Refusals are ignored, because this node may have generated them itself.
            Input::Response { response: Some(answer), .. }
                if !matches!(answer.response, None | Some(Response::Refused(_))) =>
            {
                self.monitor.answered(now);
            }
            _ => {}
        }
    }

    /// Tells the monitor the id of this node's inclusion list, by which a cut will cite it.
    pub(super) fn monitor_published(&mut self, channel: Channel, bytes: &[u8]) {
        if channel == Channel::Agreement
            && let Ok(AgreementMessage::List(list)) =
                AgreementMessage::from_bytes(bytes, limits::AGREEMENT_BYTES)
        {
            self.monitor.published_list(list.id());
        }
    }

    /// Returns whether [`Self::monitor_progress`] is due. A new inclusion list makes it due
    /// immediately, because the next input may close the list's epoch.
    pub(crate) const fn wants_progress(&self, now: Now) -> bool {
        self.has_new_list || now.mono >= self.next_assessment
    }

    pub(crate) fn monitor_progress(&mut self, now: Now, deadline: u64, progress: &ClosingProgress) {
        self.has_new_list = false;
        if now.mono < self.next_assessment {
            return self.monitor.listen(now, progress);
        }
        self.next_assessment = now.mono.saturating_add(ASSESS_MS);
        // The participant reports all phases except catching up, so that one is set here.
        let catching_up = states::Phase::CatchingUp;
        if progress.catching_up && self.view.read(|view| view.phase != catching_up) {
            self.metrics.phase(self.view.state().next_epoch(), Phase::CatchingUp);
            self.view
                .update(|view| (view.phase, view.deadline, view.round) = (catching_up, None, None));
        }
        let unreachable = self.network.unreachable();
        let mismatches = self.network.mismatches();
        self.monitor.assess(now, deadline, progress, &unreachable, &mismatches);
    }
}
