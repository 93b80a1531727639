//! Decides how long a miner waits for each validator's tasks.
//!
//! A miner has one commit for all validators, so it waits for their tasks until its answers are due.
//! That leaves the commit only the margin to travel, which is too little for a distant miner: one
//! idle validator would make it late at all the others, in every round.
//!
//! A validator whose tasks were recently missing therefore gets a *short wait*, of two thirds of the
//! time. That costs it nothing as long as its tasks come early. Tasks that arrive between the end of
//! the short wait and the time at which answers are due show that it needs the full wait, and
//! restore that.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::{Epoch, Hotkey, Role, Uid};

use crate::context::Context;

/// The rounds in which a validator gets the short wait after its tasks were missing. If one round
/// with tasks were enough, a validator that fails in every other round would get the full wait in
/// each round in which it fails.
const SHORT_WAIT_ROUNDS: u64 = 32;

/// What a miner has seen of the validators' tasks. It is kept by uid, so that it outlasts a change
/// of hotkey. It is not stored: a miner that has just started waits in full for everybody.
#[derive(Debug, Default)]
pub(super) struct Waiting {
    /// The validators whose tasks have arrived in this round, before the answers were due.
    arrived: BTreeSet<Uid>,
    /// The validators that get the short wait, each with the last epoch in which it does.
    short_through: BTreeMap<Uid, Epoch>,
}

/// Returns when a miner's answers are due, on the monotonic clock.
pub(super) const fn answers_due(ctx: &Context) -> u64 {
    ctx.window_time(ctx.schedule().commit)
}

/// Returns when the short wait ends, on the monotonic clock.
pub(super) const fn short_wait_end(ctx: &Context) -> u64 {
    ctx.window_time((ctx.schedule().commit / 3).saturating_mul(2))
}

/// Returns the validators that are expected to send tasks.
fn validators(ctx: &Context) -> impl Iterator<Item = Uid> + '_ {
    let all = ctx.state().participants();
    all.filter(|(_, member)| member.permit && member.role == Role::Validator).map(|(uid, _)| uid)
}

impl Waiting {
    /// Whether `validator` gets the short wait in this round.
    pub(super) fn is_short(&self, validator: Uid) -> bool {
        self.short_through.contains_key(&validator)
    }

    /// Whether any validator gets the short wait in this round.
    pub(super) fn has_short_wait(&self) -> bool {
        !self.short_through.is_empty()
    }

    /// Returns the number of task batches that the miner needs if it is to commit now.
    pub(super) fn needed_batches(&self, ctx: &Context) -> usize {
        let now = ctx.now().mono;
        if now >= answers_due(ctx) {
            return 0;
        }

        let is_given_up = |validator: &Uid| {
            now >= short_wait_end(ctx)
                && self.is_short(*validator)
                && !self.arrived.contains(validator)
        };
        // Without any batch there is nothing to commit to, so waiting costs nothing.
        validators(ctx).filter(|validator| !is_given_up(validator)).count().max(1)
    }

    /// Records tasks that have arrived before the answers are due, even if the miner has committed.
    pub(super) fn on_tasks(&mut self, ctx: &Context, validator: Uid) {
        self.arrived.insert(validator);
        if ctx.now().mono >= short_wait_end(ctx) {
            self.short_through.remove(&validator);
        }
    }

    /// Ends the round of the epoch that `ctx` is closing.
    ///
    /// `absent` are the members that have fallen silent while the epoch was closed. They get the
    /// short wait in the next round already, because a lean miner's window opens late if such a
    /// member owed it the epoch, and even a near miner's last moment is then too late.
    pub(super) fn end_round(&mut self, ctx: &Context, absent: &BTreeSet<Hotkey>) {
        let epoch = ctx.closing();
        let arrived = std::mem::take(&mut self.arrived);
        self.short_through.retain(|_, last| *last > epoch);

        // A miner that got no tasks at all was probably cut off, and one whose window was cut short
        // had just started. In both cases, missing tasks say nothing about their validator.
        if !arrived.is_empty() && ctx.now().mono >= answers_due(ctx) {
            let last = Epoch::new(epoch.get().saturating_add(SHORT_WAIT_ROUNDS));
            for validator in validators(ctx).filter(|validator| !arrived.contains(validator)) {
                self.short_through.insert(validator, last);
            }
        }

        for member in absent.iter().filter_map(|hotkey| ctx.state().uid_of(hotkey)) {
            self.short_through.entry(member).or_insert(epoch.next());
        }
    }
}
