//! Messages of the open height that another process signed with this node's key.
//!
//! Those that are not in the log show that the log is incomplete. If the node signs all the same,
//! it repeats them as far as it can, because a contradiction would be slashed.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::agreement::{Step, Timer as EngineTimer, TimerKind};
use ganglion_types::{
    AgreementMessage, Certificate, Cut, Hotkey, Item, ItemId, Kind, ListBody, PolkaCertificate,
    Round, Signature, Vote, VoteType,
};

use super::Close;
use super::takeover::{KeyUse, Overdue};
use super::voting::Unlogged;
use crate::context::Context;
use crate::exchange::pool::Pool;

/// What this node's key has signed before this process. Only that key can make it grow.
#[derive(Debug, Default)]
pub(super) struct Earlier {
    /// The votes and proposals in the recovered log.
    pub(super) logged: BTreeSet<Signature>,
    /// The votes that this process has added to the log.
    since: BTreeSet<Signature>,
    /// The inclusion lists in the recovered log.
    pub(super) logged_lists: BTreeSet<ItemId>,
    /// The unlogged inclusion lists.
    pub(super) lists: BTreeSet<ItemId>,
    /// The rounds of unlogged nil votes, with the timeouts that make the engine repeat them.
    nil_votes: BTreeSet<(Round, TimerKind)>,
    /// The cuts of unlogged proposals.
    pub(super) proposals: BTreeMap<Round, Cut>,
}

impl Earlier {
    fn note_vote(&mut self, ctx: &Context, vote: &Vote) -> bool {
        // A forged vote inside a certificate must not silence this node.
        let is_unlogged = Some(vote.signer) == ctx.me()
            && !self.logged.contains(&vote.signature)
            && vote.verify(&ctx.subnet());
        if is_unlogged && vote.cut.is_none() {
            let timeout = match vote.vote_type {
                VoteType::Prevote => TimerKind::Propose,
                VoteType::Precommit => TimerKind::Prevote,
            };
            self.nil_votes.insert((vote.round, timeout));
        }
        is_unlogged
    }
}

/// Returns whether a cut's items include weights of this node's key, or a commitment to them.
pub(crate) fn has_own_weights(ctx: &Context, items: &[Item]) -> bool {
    let Some(me) = ctx.me() else { return false };
    let is_weights = |item: &&Item| matches!(item.kind(), Kind::Weights | Kind::WeightCommit);
    items.iter().filter(is_weights).any(|item| item.body().signer() == me.as_bytes())
}

impl Close {
    /// Records the statements of this node's key that a verified message has beyond the recovered
    /// log. This process must not have made them.
    pub(crate) fn note_unlogged(
        &mut self,
        ctx: &Context,
        message: &AgreementMessage,
    ) -> Option<Unlogged> {
        let me = ctx.me()?;
        let earlier = &mut self.earlier;
        let has_vote = match message {
            AgreementMessage::List(item) => {
                let is_unlogged = item.body().signer() == me.as_bytes()
                    && !earlier.logged_lists.contains(&item.id())
                    && earlier.lists.insert(item.id());
                return is_unlogged.then_some(Unlogged::List);
            }
            AgreementMessage::Vote(vote) => earlier.note_vote(ctx, vote),
            AgreementMessage::Proposal(proposal) => {
                let is_unlogged =
                    proposal.signer == me && !earlier.logged.contains(&proposal.signature);
                if is_unlogged {
                    earlier.proposals.insert(proposal.round, proposal.cut.clone());
                }
                is_unlogged
            }
            AgreementMessage::Polka(polka) => {
                let (signer, signature) = *polka.signatures.iter().find(|(key, _)| *key == me)?;
                let PolkaCertificate { epoch, round, cut, .. } = *polka;
                let vote_type = VoteType::Prevote;
                let vote = Vote { vote_type, epoch, round, cut: Some(cut), signer, signature };
                earlier.note_vote(ctx, &vote)
            }
            AgreementMessage::RoundCertificate(certificate) => {
                certificate.votes.iter().any(|vote| earlier.note_vote(ctx, vote))
            }
        };
        has_vote.then_some(Unlogged::Vote)
    }

    /// Returns what the cut and the certificate of this height show about this node's key.
    pub(crate) fn key_use(&self, ctx: &Context, cut: &Cut, certificate: &Certificate) -> KeyUse {
        let Some(me) = ctx.me().filter(|me| ctx.is_member(me)) else { return KeyUse::Unused };
        let mut precommits = certificate.signatures.iter();
        if precommits.any(|(signer, signature)| *signer == me && !self.has_recorded(signature)) {
            return KeyUse::Elsewhere;
        }
        if cut.lists.iter().any(|id| self.is_own_list(&me, id)) {
            return KeyUse::Here;
        }

        // A cut has only the ids of its lists, so a signer is known only if the list arrived here.
        let known = cut.lists.iter().filter_map(|id| self.lists.get(id));
        let signers: Vec<Hotkey> = known.map(|(list, _)| list.signer).collect();
        let cites_all_members = cut.lists.len() == ctx.committee().members().len();
        if signers.contains(&me) || cites_all_members {
            KeyUse::Elsewhere
        } else if signers.len() == cut.lists.len() {
            KeyUse::Unused
        } else {
            KeyUse::Unknown
        }
    }

    /// Describes this height's lists, if the subnet seems to be halted.
    pub(crate) fn overdue(&self, ctx: &Context) -> Option<Overdue> {
        let me = ctx.me()?;
        if !self.is_halted(ctx) {
            return None;
        }

        let of_key = self.lists.iter().filter(|(_, (list, _))| list.signer == me).map(|(id, _)| id);
        let ids = of_key.chain(&self.earlier.logged_lists).copied();
        let own_list = ids.clone().find(|id| self.is_own_list(&me, id));
        let is_other =
            |id: &ItemId| !self.is_own_list(&me, id) && !self.earlier.logged_lists.contains(id);
        let other_list = ids.filter(is_other).min();

        let members: BTreeSet<Hotkey> = self.first.keys().copied().chain([me]).collect();
        let is_quorum_possible = ctx.committee().is_quorum(ctx.committee().stake_of_all(&members));
        Some(Overdue { own_list, other_list, is_quorum_possible })
    }

    /// Whether this process signed the list, or found it in its log.
    fn is_own_list(&self, me: &Hotkey, id: &ItemId) -> bool {
        let is_signed_here = self.own_list && self.first.get(me) == Some(id);
        // The log also has other members' lists, if this node voted for a cut that cites them.
        let is_another_members = self.lists.get(id).is_some_and(|(list, _)| list.signer != *me);
        is_signed_here || (self.earlier.logged_lists.contains(id) && !is_another_members)
    }

    /// Whether the log has the vote of this node's key with this signature.
    pub(crate) fn has_recorded(&self, signature: &Signature) -> bool {
        self.earlier.logged.contains(signature) || self.earlier.since.contains(signature)
    }

    /// Notes a message that this process has signed and logged.
    pub(crate) fn note_signed(&mut self, message: &AgreementMessage) {
        if let AgreementMessage::Vote(vote) = message {
            self.earlier.since.insert(vote.signature);
        }
    }

    /// An unlogged list of this node's key that it can stand by, because it has the body and all
    /// the items.
    pub(super) fn reusable_list(&self, pool: &Pool) -> Option<(Item, ListBody)> {
        self.earlier.lists.iter().find_map(|id| {
            let (list, item) = self.lists.get(id)?;
            let body = self.body(&list.body)?;
            let has_items = body.ids().iter().all(|id| self.item(pool, id).is_some());
            has_items.then(|| (item.clone(), body.clone()))
        })
    }

    /// Takes the timeout that makes the engine repeat an unlogged nil vote of its current step.
    pub(crate) fn take_repeating_timeout(&mut self) -> Option<EngineTimer> {
        if self.earlier.nil_votes.is_empty() {
            return None;
        }
        let at = self.engine.as_ref()?.position()?;
        let kind = match at.step {
            Step::Propose => TimerKind::Propose,
            Step::Prevote => TimerKind::Prevote,
            _ => return None,
        };
        let is_known = self.earlier.nil_votes.remove(&(at.round, kind));
        is_known.then_some(EngineTimer { epoch: at.epoch, round: at.round, kind })
    }
}
