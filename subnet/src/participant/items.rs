//! Routes gossiped and submitted items through the arrival checks to the pool or the round.

use ganglion_consensus::ledger::admissible;
use ganglion_types::{Hotkey, Item, ItemId};

use super::Participant;
use crate::close::awaiting::Sign;
use crate::effect::{Effect, Report, Verdict};
use crate::exchange::arrival::check_round;
use crate::exchange::early::EarlyMessage;
use crate::exchange::intake::{self, Rejection};
use crate::input::{Channel, GossipToken, Ticket};

impl Participant {
    pub(super) fn on_gossip(
        &mut self,
        from: Hotkey,
        token: GossipToken,
        channel: Channel,
        bytes: Vec<u8>,
    ) {
        if channel == Channel::Agreement {
            self.on_agreement_gossip(from, token, bytes);
            return;
        }
        match self.receive_item(from, channel, &bytes) {
            Ok(id) => {
                self.reconciliation.record_gossip(*id.as_bytes(), self.ctx.now().mono);
                self.ctx.send(Effect::Verdict(token, Verdict::Accept));
            }
            Err(Rejection::Early) => {
                let message = EarlyMessage { from, token, channel, bytes };
                let Some(signer) = self.early.keep(&self.ctx, message) else {
                    return self.ctx.send(Effect::Verdict(token, Rejection::Early.verdict()));
                };
                if channel == Channel::Tasks {
                    self.close.expect_decision(&mut self.ctx, signer, Sign::Tasks);
                }
            }
            Err(rejection) => self.ctx.send(Effect::Verdict(token, rejection.verdict())),
        }
    }

    pub(super) fn replay_early(&mut self) {
        for message in self.early.take() {
            let EarlyMessage { from, token, channel, bytes } = message;
            self.on_gossip(from, token, channel, bytes);
        }
    }

    /// Runs the arrival checks on a gossiped item and, if they pass, processes it.
    fn receive_item(
        &mut self,
        from: Hotkey,
        channel: Channel,
        bytes: &[u8],
    ) -> Result<ItemId, Rejection> {
        let decoded = intake::decode(bytes, &self.ctx.subnet(), channel);
        let kind = decoded.as_ref().ok().map(Item::kind);
        let result = decoded.and_then(|item| {
            let id = item.id();
            self.check_item(Some(from), item).map(|()| id)
        });
        self.ctx.report(Report::Item { kind, rejected: result.as_ref().err().copied() });
        result
    }

    /// Runs the arrival checks on a decoded item and, if they pass, processes it.
    pub(super) fn check_item(&mut self, from: Option<Hotkey>, item: Item) -> Result<(), Rejection> {
        self.inbox.authenticate(&mut self.ctx, &mut self.pool, &self.round, from, &item)?;
        self.admit(item)
    }

    /// Adds an authenticated item to the pool, or passes it to the task round.
    fn admit(&mut self, item: Item) -> Result<(), Rejection> {
        if item.kind().is_cut_kind() {
            self.close.free_capacity(&self.ctx, &mut self.pool, &item);
            if self.pool.is_full(&item) {
                return Err(Rejection::Full);
            }
            self.close.cancel_fetch(item.id());
            self.evidence.note_contradiction(&mut self.ctx, &mut self.pool, &self.close, &item);
            self.pool.insert(item);
            self.advance_agreement();
            return Ok(());
        }

        let id = item.id();
        let Some(signer) = Hotkey::from_slice(item.body().signer()) else {
            return Err(Rejection::Malformed);
        };
        check_round(&self.ctx, item.body())?;
        self.round.note_seen(signer, &item);
        self.on_round_item(id, item.body());
        self.round.keep(item);
        Ok(())
    }

    /// Checks and gossips an operation that was submitted to this node, and reports the outcome.
    pub(super) fn on_submit(&mut self, ticket: Ticket, bytes: &[u8]) {
        let result = match intake::decode(bytes, &self.ctx.subnet(), Channel::Ops) {
            Ok(item) => self.check_submitted(&item),
            Err(rejection) => Err(format!("the operation is {}", rejection.name())),
        };
        if result.is_ok() {
            self.ctx.send(Effect::Publish(Channel::Ops, bytes.to_vec()));
            self.reconciliation.expedite_exchange(&mut self.ctx);
        }
        self.ctx.send(Effect::Submitted(ticket, result));
    }

    fn check_submitted(&mut self, item: &Item) -> Result<ItemId, String> {
        // Favour the item before the check, because its rank decides whether a full pool takes it.
        let id = item.id();
        self.pool.favour(id);
        match self.check_item(None, item.clone()) {
            // A duplicate is a client's retry of a pending operation, so it counts as success.
            Ok(()) | Err(Rejection::Duplicate) => Ok(id),
            Err(rejection) => Err(match admissible(self.ctx.state(), item) {
                Err(reason) => reason.to_string(),
                Ok(()) => format!("the operation is refused: {}", rejection.name()),
            }),
        }
    }
}
