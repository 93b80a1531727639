//! Resends this node's messages while the epoch is undecided, and asks peers for the decision.

use std::collections::BTreeSet;

use ganglion_types::ids::distance;
use ganglion_types::{AgreementMessage, Canonical, CutId, Hotkey, Round, VoteType, inject, proto};

use super::{Close, RESENT_MESSAGES};
use crate::context::Context;
use crate::effect::Timer;

/// Number of peers in the first resend. It doubles each time, because a decision that is only slow
/// would get slower if every node contacted all of its peers.
const FIRST_PEERS: usize = 8;
/// The longest wait for the data of a cut that a quorum has precommitted.
const DECISION_WAIT_MS: u64 = 150;

impl Close {
    /// Brings the next resend forward if `message` completes a quorum of precommits that this node
    /// cannot act on yet. The others have opened their next window, and their statuses let this
    /// node fetch the epoch.
    pub(crate) fn watch_for_decision(&mut self, ctx: &mut Context, message: &AgreementMessage) {
        if self.ask_decision_at.is_some() {
            return;
        }
        let Some((value, _)) = precommit(message) else { return };
        let all = self.messages_seen.messages().filter_map(precommit);
        let signers: BTreeSet<Hotkey> =
            all.filter_map(|(other, signer)| (other == value).then_some(signer)).collect();
        if ctx.committee().is_quorum(ctx.committee().stake_of_all(&signers)) {
            self.quorum_at.get_or_insert(ctx.arrived());
            let wait = DECISION_WAIT_MS.min(ctx.schedule().epoch / 50);
            self.ask_decision_at = Some(ctx.now().mono.saturating_add(wait));
            self.schedule_resend(ctx);
        }
    }

    /// Schedules the first resend of this height.
    pub(crate) fn schedule_resend(&self, ctx: &mut Context) {
        let now = ctx.now().mono;
        let at = self.ask_decision_at.unwrap_or(now.saturating_add(ctx.schedule().resend));
        ctx.set_timer(Timer::Resend, at.max(now));
    }

    /// Keeps a message for the next push.
    pub(crate) fn queue_resend(&mut self, message: AgreementMessage) {
        if self.to_resend.contains(&message) {
            return;
        }
        if self.to_resend.len() >= RESENT_MESSAGES {
            // Evict the oldest vote or proposal, and keep the inclusion list at index 0.
            self.to_resend.remove(1);
        }
        self.to_resend.push(message);
    }

    fn schedule_next_resend(ctx: &mut Context) {
        let again = ctx.now().mono.saturating_add(ctx.schedule().resend.saturating_mul(2));
        inject!(Bug::SaidOnce, return);
        ctx.set_timer(Timer::Resend, again);
    }

    /// Pushes this node's messages for the undecided height to some peers, or asks for their status
    /// if there are none.
    pub(crate) fn on_resend(&mut self, ctx: &mut Context, status: &proto::Status) {
        Self::schedule_next_resend(ctx);
        if self.awaiting.was_lean {
            self.fetch_decision(ctx, status);
        }
        if ctx.is_lean() {
            return;
        }

        let messages: Vec<proto::AgreementMessage> =
            self.to_resend.iter().map(Canonical::to_proto).collect();
        let count = FIRST_PEERS.saturating_mul(2_usize.saturating_pow(self.resends));
        self.resends = self.resends.saturating_add(1);
        for peer in by_usefulness(ctx).into_iter().take(count) {
            if messages.is_empty() {
                ctx.ask_status(peer, status);
            } else {
                ctx.push(peer, messages.clone());
            }
        }
    }
}

/// Returns the round and cut of a precommit for a cut, and its signer.
fn precommit(message: &AgreementMessage) -> Option<((Round, CutId), Hotkey)> {
    match message {
        AgreementMessage::Vote(vote) if vote.vote_type == VoteType::Precommit => {
            Some(((vote.round, vote.cut?), vote.signer))
        }
        _ => None,
    }
}

/// Returns the connected peers: members first and lean miners last, and each group from the key
/// nearest to this node's, so that nodes choose different ones.
fn by_usefulness(ctx: &Context) -> Vec<Hotkey> {
    let own = ctx.me().unwrap_or_default();
    let mut peers: Vec<Hotkey> = ctx.connected().iter().copied().collect();
    peers.sort_by_cached_key(|peer| {
        (!ctx.is_member(peer), ctx.is_lean_peer(peer), distance(&own, peer))
    });
    peers
}
