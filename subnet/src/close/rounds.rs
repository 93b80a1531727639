//! Discards data that only earlier rounds needed when a new round starts.
//!
//! Byzantine nodes can sign any number of lists, propose any number of cuts and name any number of
//! items. Data stored or requested only on their behalf must not crowd out other proposals, so it
//! expires with their round.

use std::collections::BTreeSet;

use ganglion_types::{Canonical as _, Digest, ItemId, Proposal, Round};

use super::{Close, PENDING_PROPOSALS_MAX, proposes};
use crate::context::Context;
use crate::exchange::fetch::Want;
use crate::exchange::reconciliation::Differences;

impl Close {
    pub(crate) fn begin_round(
        &mut self,
        ctx: &Context,
        reconciliation: &mut Differences,
        round: Round,
    ) {
        let forgotten = self.messages_seen.begin_round(round, ctx.committee());
        self.gossiped.retain(|digest| !forgotten.contains(digest));
        reconciliation.round_passed(&forgotten);
        self.forget_old_proposals(round);
        self.forget_unneeded(ctx);
    }

    /// The current round of the engine.
    pub(super) fn round(&self) -> Round {
        self.engine.as_ref().map_or(Round::default(), |engine| engine.round())
    }

    /// Queues a proposal for validation. If the queue is full, drops the proposal whose round is
    /// furthest from the current one.
    pub(crate) fn queue_validation(&mut self, proposal: Proposal) {
        let current = self.round().get();
        self.judging.push(proposal);
        if self.judging.len() > PENDING_PROPOSALS_MAX
            && let Some((_, furthest)) = (self.judging.iter().enumerate())
                .map(|(at, proposal)| (proposal.round.get().abs_diff(current), at))
                .max()
        {
            self.judging.remove(furthest);
        }
    }

    /// Drops pending proposals from earlier rounds, unless a member may be locked on their cut.
    fn forget_old_proposals(&mut self, round: Round) {
        let locked = self.messages_seen.polka();
        self.judging.retain(|proposal| {
            proposal.round >= round || locked.is_some_and(|(_, cut)| proposal.cut.id() == cut)
        });
    }

    /// Drops the lists, bodies, fetched items and pending fetches that are no longer needed. Keeps
    /// each member's first two lists, the data that a live proposal or the log refers to, and the
    /// items that the cut must include.
    fn forget_unneeded(&mut self, ctx: &Context) {
        let mut needed = self.cited();
        needed.extend(self.listed_by_a_third(ctx).iter());

        let Self { lists, first, second, bodies, joined, fetched, fetched_bytes, logged, .. } =
            self;
        let first: BTreeSet<ItemId> = first.values().copied().collect();
        let in_log = |id: &ItemId| logged.contains(&Digest::new(*id.as_bytes()));
        lists.retain(|id, _| {
            first.contains(id) || second.contains(id) || needed.contains(id) || in_log(id)
        });
        let listed: BTreeSet<Digest> = lists.values().map(|(list, _)| list.body).collect();
        bodies.retain(|digest, _| listed.contains(digest));
        // Each member's first list is kept, so the cached set of required ids stays valid.
        joined.retain(|id, _| lists.contains_key(id));

        fetched.retain(|id, _| needed.contains(id) || in_log(id));
        *fetched_bytes =
            fetched.values().fold(0, |bytes, item| bytes.saturating_add(item.encoded_len()));

        self.fetch.retain(|want| match want {
            Want::Item(id) => needed.contains(id),
            Want::Body(digest) => listed.contains(digest),
        });
    }

    /// Returns the list and item ids of the pending proposals, and of the proposal that a member
    /// may be locked on.
    fn cited(&self) -> BTreeSet<ItemId> {
        let locked = self.messages_seen.polka().map(|(_, cut)| cut);
        let locked =
            self.messages_seen.messages().filter_map(|message| proposes(message, &locked?));
        let judged = self.judging.iter();
        judged
            .chain(locked)
            .flat_map(|proposal| proposal.cut.lists.iter().chain(&proposal.cut.items))
            .copied()
            .collect()
    }
}
