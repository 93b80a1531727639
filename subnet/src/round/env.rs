//! The parts of a participant that the steps of a round use.

use ganglion_consensus::ledger::admissible;
use ganglion_types::{Body, Canonical as _, Item};

use super::tasks::Round;
use crate::close::voting::SlashingProtection;
use crate::context::Context;
use crate::effect::{Effect, Report};
use crate::exchange::pool::Pool;
use crate::exchange::reconciliation::Differences;
use crate::input::Channel;

/// Borrows the shared state for one step of a miner or validator.
#[derive(Debug)]
pub(crate) struct RoundEnv<'a> {
    pub(crate) ctx: &'a mut Context,
    pub(crate) pool: &'a mut Pool,
    pub(crate) round: &'a mut Round,
    pub(crate) signing: &'a SlashingProtection,
    pub(crate) reconciliation: &'a mut Differences,
}

impl RoundEnv<'_> {
    pub(super) fn may_sign(&self) -> bool {
        self.signing.may_sign(self.ctx)
    }

    /// Signs and gossips an item.
    pub(crate) fn publish(&mut self, channel: Channel, body: Body) -> Option<Item> {
        let item = self.ctx.signed(body)?;
        self.ctx.send(Effect::Publish(channel, item.to_bytes()));
        if !item.kind().is_cut_kind()
            && let Some(me) = self.ctx.me()
        {
            self.round.note_own(me, &item);
        }
        self.reconciliation.expedite_exchange(self.ctx);
        Some(item)
    }

    /// Adds one of this node's items to the pool, or reports why it is inadmissible.
    pub(super) fn pool_own(&mut self, item: Item, what: &str) {
        match admissible(self.ctx.state(), &item) {
            Ok(()) => self.pool.insert(item),
            Err(reason) => self.ctx.report(Report::Odd(format!("{what}: {reason}"))),
        }
    }
}
