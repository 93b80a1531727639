//! What a lean miner does when members have decided an epoch that was not pushed to it.
//!
//! It fetches the epoch from those members directly. Syncing asks one peer at a time, so any peer
//! could delay it past the next round by claiming an epoch that it never sends.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use ganglion_types::ids::distance;
use ganglion_types::{Hotkey, proto};

use super::Close;
use crate::context::{Context, RequestKind};
use crate::effect::Timer;

/// How a member has shown that it has the decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sign {
    /// It signed tasks of the next epoch. These often overtake another member's push.
    Tasks,
    /// Its status names the epoch.
    Status,
}

#[derive(Debug, Default)]
pub(super) struct Awaiting {
    /// Whether this node was lean at any time in this epoch, and so may be unable to decide it.
    pub(super) was_lean: bool,
    /// The members that claim to have the decision.
    ahead: BTreeSet<Hotkey>,
    /// When those came to have more than 1/3 of stake, so that an honest one had opened its window.
    opened_at: Option<u64>,
    /// The members that were asked for the epoch.
    asked: BTreeSet<Hotkey>,
    /// Whether a fetch that was under way has had its extra time.
    has_waited: bool,
    /// When more members may be asked.
    next_turn_at: u64,
}

impl Close {
    /// Notes whether this node is lean now, and returns whether it ever was in this epoch.
    pub(crate) const fn note_lean(&mut self, ctx: &Context) -> bool {
        self.awaiting.was_lean |= ctx.is_lean();
        self.awaiting.was_lean
    }

    /// Records that a member claims the decision. The epoch then has a quarter of the margin to arrive.
    pub(crate) fn expect_decision(&mut self, ctx: &mut Context, member: Hotkey, sign: Sign) {
        // A node that has seen no lists may be far behind, and is then better served by syncing.
        if sign == Sign::Status && self.third_at.is_none() {
            return;
        }
        let awaiting = &mut self.awaiting;
        if !awaiting.was_lean || !ctx.is_member(&member) || !awaiting.ahead.insert(member) {
            return;
        }
        if awaiting.opened_at.is_some() {
            return;
        }

        let now = ctx.now().mono;
        if ctx.committee().exceeds_third(ctx.committee().stake_of_all(&awaiting.ahead)) {
            awaiting.opened_at = Some(ctx.arrived());
        } else if sign == Sign::Tasks {
            return;
        }
        self.ask_decision_at.get_or_insert(now.saturating_add(ctx.schedule().margin() / 4));
        self.schedule_resend(ctx);
    }

    /// Returns the members whose list a lean miner would have received, and did not. If the
    /// epoch became overdue, the member that owed it a push may be one that has stalled since its list.
    pub(crate) fn absent_members(&self, ctx: &Context) -> BTreeSet<Hotkey> {
        if !self.awaiting.was_lean || !ctx.committee().is_quorum(self.stake_seen(ctx.committee())) {
            return BTreeSet::new();
        }
        let is_older =
            |member: &Hotkey| ctx.connected().contains(member) && !ctx.serves_lean(member);
        let members = ctx.committee().members().iter().map(|member| member.hotkey);
        let Awaiting { next_turn_at, ahead, .. } = &self.awaiting;
        let was_overdue = *next_turn_at > 0;
        let is_silent = |member: &Hotkey| {
            !self.first.contains_key(member) || (was_overdue && !ahead.contains(member))
        };
        members.filter(|member| is_silent(member) && !is_older(member)).collect()
    }

    /// Returns when the committee had opened the next window, if this node has seen that.
    pub(crate) const fn next_opened_at(&self) -> Option<u64> {
        self.awaiting.opened_at
    }

    /// Asks more members for the epoch, and the others whether they have opened the next window.
    pub(super) fn fetch_decision(&mut self, ctx: &mut Context, status: &proto::Status) {
        let awaiting = &mut self.awaiting;
        let (ahead, others): (Vec<Hotkey>, Vec<Hotkey>) =
            ctx.members().partition(|member| awaiting.ahead.contains(member));
        if self.ask_decision_at.take().is_some() && awaiting.opened_at.is_none() {
            for member in others {
                ctx.ask_status(member, status);
            }
        }

        if ahead.is_empty() {
            return;
        }
        if ctx.now().mono < awaiting.next_turn_at {
            return ctx.set_timer(Timer::Resend, awaiting.next_turn_at);
        }
        awaiting.next_turn_at = ctx.now().mono.saturating_add(ctx.schedule().margin());
        ctx.set_timer(Timer::Resend, awaiting.next_turn_at);

        let busy: BTreeSet<Hotkey> = ctx.busy_peers().copied().collect();
        // A large epoch takes longer, and should not be downloaded twice.
        if ahead.iter().any(|member| busy.contains(member)) && !awaiting.has_waited {
            awaiting.has_waited = true;
            return;
        }

        let own = ctx.me().unwrap_or_default();
        let is_free = |member: &Hotkey| !busy.contains(member) && !awaiting.asked.contains(member);
        let mut free: Vec<Hotkey> = ahead.into_iter().filter(is_free).collect();
        free.sort_by_key(|member| distance(&own, member));
        if !awaiting.asked.is_empty() {
            free.sort_by_key(|member| Reverse(ctx.committee().stake_of(member)));
        }

        // The number triples, so that silent members cannot use up the next window. Copies of an
        // epoch with sheets would fill a slow link instead.
        let more = if ctx.is_marking() { 1 } else { awaiting.asked.len().saturating_mul(2).max(1) };
        let mut sending: Vec<Hotkey> = awaiting.asked.intersection(&busy).copied().collect();
        for member in free.into_iter().take(more) {
            if ctx.committee().exceeds_third(ctx.committee().stake_of_all(&sending)) {
                break;
            }
            sending.push(member);
            awaiting.asked.insert(member);
            let request = proto::EpochsRequest { from: ctx.closing().get(), max: 1 };
            let asked = RequestKind::Epochs(ctx.closing());
            ctx.ask_for(member, asked, proto::request::Request::Epochs(request));
        }
    }
}
