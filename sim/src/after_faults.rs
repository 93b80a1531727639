//! Checks that run only after the faults have stopped.

use ganglion_subnet::Channel;
use ganglion_types::{AgreementMessage, Canonical as _, limits};

use crate::checkers::justice;
use crate::node::Node;
use crate::plan::EPOCH_MS;
use crate::simulation::Simulation;

impl Simulation {
    /// Cuts the power of an honest validator whose weight commit is sent but not yet certified.
    ///
    /// The validator must still reveal its weights. Returns the last epoch in which it may do so.
    pub(crate) fn crash_before_reveal(&mut self) -> Option<u64> {
        if !self.plan.hidden || self.plan.miners == 0 {
            return None;
        }
        let until = self.now + 2 * EPOCH_MS;
        self.run_until(until, |sim| sim.checkers.uncertified_commit().is_some());
        let (epoch, signer) = self.checkers.uncertified_commit()?;
        let at = self.nodes.iter().position(|node| *node.hotkey.as_bytes() == signer)?;
        let crash = self.crash();
        self.kill(at, crash);
        Some(epoch + 1 + self.checkers.reveal_grace())
    }

    /// Returns whether `bytes` is a validly signed vote, and so usable as evidence.
    fn is_signed(&self, bytes: &[u8]) -> bool {
        let message = AgreementMessage::from_bytes(bytes, limits::AGREEMENT_BYTES);
        matches!(message, Ok(AgreementMessage::Vote(vote)) if vote.verify(&self.subnet))
    }

    /// Reports a Byzantine vote to the checkers if it reaches an honest node that is still closing
    /// the vote's epoch.
    pub(crate) fn witness_vote(&mut self, to: usize, channel: Channel, bytes: &[u8]) {
        if self.has_faults || channel != Channel::Agreement {
            return;
        }
        let listens = |node: &&Node| node.is_honest() && node.runner.is_some();
        let Some(epoch) = self.nodes.get(to).filter(listens).and_then(Node::epoch) else { return };
        let Some(vote) = justice::vote(bytes) else { return };
        let in_time = vote.body.as_ref().is_some_and(|body| body.epoch == epoch + 1);
        if in_time && !self.checkers.is_honest(&vote.signer) && self.is_signed(bytes) {
            let all = self.nodes.iter().filter(listens).count();
            self.checkers.vote_arrives(to, &vote, all);
        }
    }
}
