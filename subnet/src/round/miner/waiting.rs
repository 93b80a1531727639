//! Decides how long a miner waits for each validator's tasks.
//!
//! A miner has one commit for all validators, so any of them can keep it waiting until its answers
//! are due. The commit must still arrive then, so a distant miner's answers are due earlier.
//!
//! That does not help if the window opened late for another reason, such as a silent validator. One
//! whose tasks were recently missing therefore gets a *short wait*, of two thirds of the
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
    /// The validators whose tasks were missing in the last round.
    missing: BTreeSet<Uid>,
    /// The latest round trips to peers, in milliseconds.
    pub(super) round_trips: BTreeMap<Hotkey, u64>,
    /// By how many milliseconds this round's answers are due before the schedule says.
    lead: u64,
}

/// Returns when the short wait ends, on the monotonic clock.
const fn short_wait_end(ctx: &Context) -> u64 {
    ctx.window_time((ctx.schedule().commit / 3).saturating_mul(2))
}

/// Returns the validators that are expected to send tasks.
fn validators(ctx: &Context) -> impl Iterator<Item = Uid> + '_ {
    let all = ctx.state().participants();
    all.filter(|(_, member)| member.permit && member.role == Role::Validator).map(|(uid, _)| uid)
}

impl Waiting {
    /// Fixes when the answers of a new round are due, and returns when to consider a commit first.
    pub(super) fn begin_round(&mut self, ctx: &Context) -> u64 {
        // The window opens up to three trips after the validators', if the miner has to fetch a part
        // of the cut, and the commit needs a fourth. They may use three quarters of the margin, so a
        // near miner gives up no time.
        let travel = self.round_trip(ctx).saturating_mul(2);
        let allowed = (ctx.schedule().margin() / 4).saturating_mul(3);
        self.lead = travel.saturating_sub(allowed).min(ctx.schedule().commit / 3);
        if self.short_through.is_empty() { self.answers_due(ctx) } else { short_wait_end(ctx) }
    }

    /// Returns the longest round trip that members with over half of the stake reach. Fewer cannot
    /// take time from a miner by delaying its pings.
    fn round_trip(&self, ctx: &Context) -> u64 {
        let members = ctx.committee().members();
        let total = members.iter().map(|member| member.stake).fold(0, u64::saturating_add);
        let mut measured: Vec<(u64, u64)> = members
            .iter()
            .filter_map(|member| Some((*self.round_trips.get(&member.hotkey)?, member.stake)))
            .collect();
        measured.sort_unstable();

        let mut stake = 0_u64;
        let median = measured.into_iter().rfind(|(_, own)| {
            stake = stake.saturating_add(*own);
            stake > total / 2
        });
        median.map_or(0, |(round_trip, _)| round_trip)
    }

    /// Returns when the answers are due, on the monotonic clock.
    pub(super) const fn answers_due(&self, ctx: &Context) -> u64 {
        ctx.window_time(ctx.schedule().commit.saturating_sub(self.lead))
    }

    /// Whether tasks are still to come from a validator that sent some in the last round. The short
    /// wait is no guide to that, because it outlasts an outage by many rounds.
    pub(super) fn expects_tasks(&self, ctx: &Context) -> bool {
        validators(ctx).any(|uid| !self.arrived.contains(&uid) && !self.missing.contains(&uid))
    }

    /// Whether `validator` gets the short wait in this round.
    pub(super) fn is_short(&self, validator: Uid) -> bool {
        self.short_through.contains_key(&validator)
    }

    /// Returns the number of task batches that the miner needs if it is to commit now.
    pub(super) fn needed_batches(&self, ctx: &Context) -> usize {
        let now = ctx.now().mono;
        if now >= self.answers_due(ctx) {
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
        self.missing.clear();

        // A miner that got no tasks at all was probably cut off, and one whose window was cut short
        // had just started. In both cases, missing tasks say nothing about their validator.
        if !arrived.is_empty() && ctx.now().mono >= self.answers_due(ctx) {
            let last = Epoch::new(epoch.get().saturating_add(SHORT_WAIT_ROUNDS));
            self.missing.extend(validators(ctx).filter(|validator| !arrived.contains(validator)));
            self.short_through.extend(self.missing.iter().map(|validator| (*validator, last)));
        }

        for member in absent.iter().filter_map(|hotkey| ctx.state().uid_of(hotkey)) {
            self.short_through.entry(member).or_insert(epoch.next());
        }
    }
}
