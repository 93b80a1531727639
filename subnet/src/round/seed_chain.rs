//! Finds a validator's task seed and renews its chain (`docs/spec/tasks.md`, "Renewal").
//!
//! Everything follows from the hotkey and the ledger's last revealed element, so a restart or a lost
//! operation needs no handling of its own.

use ganglion_consensus::ledger::Participant as Member;
use ganglion_types::seed::{self, CHAIN_LENGTH, Chain, GAP_MAX, PERIOD};
use ganglion_types::{Body, Digest, Item, Operation, RegistryOp, Role};

use super::RoundEnv;
use crate::context::Context;
use crate::effect::Report;
use crate::input::Channel;

/// A numbered chain is replaced once this many elements are left.
const RENEW_WITHIN: u64 = 8_192;
/// A renewal is reported as overdue once this many elements are left.
const WARN_WITHIN: u64 = RENEW_WITHIN / 2;
/// Epochs between two reports of an overdue renewal.
const WARN_EVERY: u64 = 256;
/// After this many epochs without revealing an element, the node publishes one, well within
/// [`GAP_MAX`].
const REFRESH_AFTER: u64 = GAP_MAX / 2;

/// Cached checkpoints of at most two task-seed chains.
#[derive(Debug, Default)]
pub(crate) struct SeedChains {
    /// The last revealed element that was looked up, and its position if it was found.
    registered: Option<(Digest, Option<Position>)>,
    /// The most recently needed period, and its chain.
    newest: Option<(u64, Chain)>,
}

/// The location of an element in one of the hotkey's chains.
#[derive(Clone, Debug)]
struct Position {
    chain: Chain,
    /// The chain's period; `None` for a numbered chain.
    period: Option<u64>,
    /// The number of hash steps from the element to the chain's tail.
    distance: u64,
}

/// One of the hotkey's chains, to be searched for an element.
#[derive(Debug)]
struct Candidate {
    /// The chain's period; `None` for a numbered chain.
    period: Option<u64>,
    chain: Chain,
}

impl Position {
    fn find(element: &Digest, candidate: Candidate) -> Option<Self> {
        let Candidate { period, chain } = candidate;
        Some(Self { distance: chain.distance(element)?, chain, period })
    }

    const fn elements_left(&self) -> u64 {
        CHAIN_LENGTH.saturating_sub(self.distance)
    }

    /// Whether the chain should be replaced in `epoch`, to which this position belongs.
    fn is_due(&self, member: &Member, epoch: u64) -> bool {
        if let Some(period) = self.period {
            return period < epoch / PERIOD;
        }
        // `ganglion serve` registers chain 0 by default, even if its elements are public by now.
        let is_from_serve = epoch.saturating_sub(self.distance) > member.registered_at.get();
        self.elements_left() <= RENEW_WITHIN || (is_from_serve && self.distance < GAP_MAX)
    }
}

impl SeedChains {
    /// The element of our task-seed chain for the closing epoch.
    pub(super) fn seed_element(&mut self, ctx: &Context) -> Option<Digest> {
        let position = self.seed_position(ctx)?;
        position.chain.element(position.distance)
    }

    /// Signs a `serve` operation if the task-seed chain must be renewed or an element revealed.
    /// `may_reveal` is false while this epoch's seed must stay secret.
    pub(super) fn maintain_seed_chain(&mut self, env: &mut RoundEnv<'_>, may_reveal: bool) {
        let Some(member) = env.ctx.own_entry().map(|(_, member)| *member) else { return };
        if member.role != Role::Validator || !env.may_sign() || env.ctx.numbered_chains().is_empty()
        {
            return;
        }

        let epoch = env.ctx.closing().get();
        let position = self.seed_position(env.ctx);
        if let Some(left) = position.as_ref().map(Position::elements_left)
            && !may_reveal
            && left <= WARN_WITHIN
            && left.is_multiple_of(WARN_EVERY)
        {
            env.ctx.report(Report::Odd(format!(
                "the task-seed chain ends in {left} epochs and no cut has included its renewal: \
                 check that other validators receive this node's operations"
            )));
        }

        let is_stale = epoch.saturating_sub(member.seed_epoch.get()) >= REFRESH_AFTER;
        let tail = match position.filter(|position| !position.is_due(&member, epoch)) {
            Some(position) if is_stale && may_reveal => position.chain.element(position.distance),
            Some(_) => return,
            None => self.newest_chain(env.ctx).and_then(|chain| chain.element(epoch % PERIOD)),
        };
        // Do not compete for the nonce with a pending operation, such as an operator's command.
        if tail.is_none() || env.pool.iter().any(|item| has_next_nonce(item, &member)) {
            return;
        }

        let op = RegistryOp {
            signer: *member.hotkey.as_bytes(),
            nonce: member.nonce,
            // Valid for this epoch only: in a later cut, the tail would misalign the chain's
            // elements with the epochs.
            valid_until: env.ctx.closing(),
            operation: Operation::Serve { role: Role::Validator, seed_tail: tail },
        };
        if let Some(item) = env.publish(Channel::Ops, Body::RegistryOp(op)) {
            env.pool_own(item, "renewal of the task-seed chain");
        }
    }

    /// Returns the position of the closing epoch's element, or `None` if the ledger would accept no
    /// element of this hotkey's chains.
    fn seed_position(&mut self, ctx: &Context) -> Option<Position> {
        let member = *ctx.own_entry()?.1;
        let steps = ctx.closing().get().checked_sub(member.seed_epoch.get())?;
        if steps > GAP_MAX || ctx.numbered_chains().is_empty() {
            return None;
        }
        let revealed = match self.registered.take() {
            Some((element, position)) if element == member.seed => position,
            last => self.locate(ctx, &member, last.and_then(|(_, position)| position)),
        };
        self.registered = Some((member.seed, revealed.clone()));
        let revealed = revealed?;
        let distance = revealed.distance.checked_add(steps).filter(|at| *at <= CHAIN_LENGTH)?;
        Some(Position { distance, ..revealed })
    }

    /// Searches for the last revealed element: first in the cached chains, then in those that must
    /// be computed.
    fn locate(&self, ctx: &Context, member: &Member, last: Option<Position>) -> Option<Position> {
        let key = ctx.key()?;
        let last = last.map(|last| Candidate { period: last.period, chain: last.chain });
        let newest =
            self.newest.clone().map(|(period, chain)| Candidate { period: Some(period), chain });
        let period = member.seed_epoch.get() / PERIOD;
        let periods = [Some(period), period.checked_sub(1)].into_iter().flatten();
        let periods =
            periods.map(|period| (Some(period), seed::period_start(key, &ctx.subnet(), period)));
        let mut numbered = ctx.numbered_chains().iter().map(|start| (None, *start));
        let starts = numbered.next().into_iter().chain(periods).chain(numbered);
        let walked = starts.map(|(period, start)| Candidate { period, chain: Chain::new(&start) });
        let mut chains = last.into_iter().chain(newest).chain(walked);
        chains.find_map(|chain| Position::find(&member.seed, chain))
    }

    /// The chain of the closing epoch's period.
    fn newest_chain(&mut self, ctx: &Context) -> Option<&Chain> {
        let period = ctx.closing().get() / PERIOD;
        if self.newest.as_ref().is_none_or(|(cached, _)| *cached != period) {
            let start = seed::period_start(ctx.key()?, &ctx.subnet(), period);
            self.newest = Some((period, Chain::new(&start)));
        }
        self.newest.as_ref().map(|(_, chain)| chain)
    }
}

fn has_next_nonce(item: &Item, member: &Member) -> bool {
    let Body::RegistryOp(op) = item.body() else { return false };
    matches!(op.operation, Operation::Serve { .. } | Operation::Deregister | Operation::ByHotkey(_))
        && (op.signer, op.nonce) == (*member.hotkey.as_bytes(), member.nonce)
}
