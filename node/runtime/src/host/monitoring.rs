//! Feeds the monitor of the node's condition with what the driver receives.

use ganglion_subnet::close::progress::ClosingProgress;
use ganglion_subnet::{Input, Now, Phase};
use ganglion_types::proto::response::Response;

use super::NodeHost;

/// Time between assessments.
const ASSESS_MS: u64 = 400;

impl NodeHost {
    /// Notes connections and signs of life.
    pub(crate) fn monitor_input(&mut self, now: Now, input: &Input) {
        match input {
            Input::Connected(peer) => self.monitor.connection(now, peer, true),
            Input::Disconnected(peer) => self.monitor.connection(now, peer, false),
            // A refusal may come from this node itself.
            Input::Response { response: Some(answer), .. }
                if !matches!(answer.response, None | Some(Response::Refused(_))) =>
            {
                self.monitor.answered(now);
            }
            _ => {}
        }
    }

    /// Whether [`Self::monitor_progress`] is due. Lists are noted at once: the next input may close their epoch.
    pub(crate) const fn wants_progress(&self, now: Now) -> bool {
        self.has_new_list || now.mono >= self.next_assessment
    }

    pub(crate) fn monitor_progress(&mut self, now: Now, deadline: u64, progress: &ClosingProgress) {
        self.has_new_list = false;
        if now.mono < self.next_assessment {
            return self.monitor.listen(now, progress);
        }
        self.next_assessment = now.mono.saturating_add(ASSESS_MS);
        // The participant reports every phase but this one.
        let catching_up = Phase::CatchingUp.name();
        if progress.catching_up && self.view.read(|view| view.phase != catching_up) {
            self.metrics.phase(self.view.state().next_epoch(), catching_up);
            self.view
                .update(|view| (view.phase, view.deadline, view.round) = (catching_up, None, None));
        }
        let (unreachable, mismatches) = (self.network.unreachable(), self.network.mismatches());
        self.monitor.assess(now, deadline, progress, &unreachable, &mismatches);
    }
}
