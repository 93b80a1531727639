//! Checks arriving items against the state, cheapest check first.

use ganglion_consensus::ledger::{Participant, admissible};
use ganglion_types::{Body, Canonical as _, EpochBundle, Hotkey, Item, Role, proto};

use super::intake::{self, PeerRates, Rejection};
use super::pool::Pool;
use crate::context::Context;
use crate::round::tasks::Round;

/// Admission control for incoming items and messages.
#[derive(Debug, Default)]
pub(crate) struct Inbox {
    /// Per-peer rate limits on incoming messages.
    rates: PeerRates,
    /// The same for items that anyone can sign, so that a relayed flood of them displaces no vote.
    permissionless_rates: PeerRates,
}

impl Inbox {
    /// Forgets the rate limit of a disconnected peer.
    pub(crate) fn forget(&mut self, peer: &Hotkey) {
        self.rates.forget(peer);
        self.permissionless_rates.forget(peer);
    }

    /// Counts one message against a peer's rate limit. Returns false if the limit is exceeded.
    pub(crate) fn peer_rate(&mut self, ctx: &Context, peer: Hotkey) -> bool {
        self.rates.take(peer, ctx.now().mono)
    }

    /// Runs the arrival checks on a decoded item. `from` is `None` for a local submission.
    pub(crate) fn authenticate(
        &mut self,
        ctx: &mut Context,
        pool: &mut Pool,
        round: &Round,
        from: Option<Hotkey>,
        item: &Item,
    ) -> Result<(), Rejection> {
        if !intake::is_defined(item, ctx.manifest()) {
            return Err(Rejection::Malformed);
        }
        check_epoch(ctx, item)?;
        check_signer(ctx, item)?;
        check_capacity(pool, round, item)?;

        let is_permissionless = matches!(item.body(), Body::RegistryOp(_) | Body::Evidence(_));
        let rates =
            if is_permissionless { &mut self.permissionless_rates } else { &mut self.rates };
        if from.is_some_and(|peer| !rates.take(peer, ctx.now().mono)) {
            return Err(Rejection::PeerRate);
        }
        if is_permissionless {
            check_admissible(ctx, pool, item)?;
            // An item without a chance must not cost a signature check, as it can be sent for free.
            if pool.is_full(item) && pool.displaced_by(item, ctx.state()).is_none() {
                return Err(Rejection::Full);
            }
        }

        if !ctx.verify(item) {
            return Err(Rejection::BadSignature);
        }
        if item.kind().is_cut_kind() && !is_permissionless {
            check_admissible(ctx, pool, item)?;
        }
        Ok(())
    }
}

/// Decodes an item of a peer's response; `None` if it is malformed in this subnet.
pub(crate) fn decode_item(ctx: &Context, item: proto::Item) -> Option<Item> {
    let item = Item::from_proto(item).ok()?;
    intake::is_defined(&item, ctx.manifest()).then_some(item)
}

/// Decodes an epoch of a peer's response; `None` if it, or one of its items, is malformed.
pub(crate) fn decode_epoch(ctx: &Context, epoch: proto::EpochBundle) -> Option<EpochBundle> {
    defined_epoch(ctx, EpochBundle::from_proto(epoch).ok()?)
}

/// Returns `epoch` if the subnet's manifest allows all of its items.
pub(crate) fn defined_epoch(ctx: &Context, epoch: EpochBundle) -> Option<EpochBundle> {
    let manifest = ctx.manifest();
    epoch.items.iter().all(|item| intake::is_defined(item, manifest)).then_some(epoch)
}

fn check_admissible(ctx: &Context, pool: &mut Pool, item: &Item) -> Result<(), Rejection> {
    if let Body::Evidence(evidence) = item.body()
        && evidence.slashes()
        && !pool.may_cost(evidence, ctx.state())
    {
        return Err(Rejection::Inadmissible);
    }
    admissible(ctx.state(), item).map_err(|_| Rejection::Inadmissible)
}

fn check_epoch(ctx: &Context, item: &Item) -> Result<(), Rejection> {
    let closing = ctx.closing();
    // The range of epochs whose cuts may include the item, judging by its own fields.
    let (first, last) = match item.body() {
        Body::RegistryOp(op) => (None, Some(op.valid_until)),
        Body::WeightReveal(reveal) => {
            // The admissibility check decides how late a reveal may be.
            (Some(reveal.epoch.next()), None)
        }
        Body::Evidence(evidence) => (Some(evidence.epoch()), None),
        body => (body.epoch(), body.epoch()),
    };

    if last.is_some_and(|last| last < closing) {
        return Err(Rejection::Stale);
    }
    match first {
        Some(first) if first == closing.next() => Err(Rejection::Early),
        // Not buffered: either this node is behind and will sync, or the sender invented the
        // epoch.
        Some(first) if first > closing => Err(Rejection::Future),
        _ => Ok(()),
    }
}

/// Checks that the signer may send this kind of item. Uses only cheap lookups.
fn check_signer(ctx: &Context, item: &Item) -> Result<(), Rejection> {
    let may = match item.body() {
        Body::Weights(_) | Body::WeightCommit(_) | Body::TaskBatch(_) | Body::TaskSeed(_) => {
            signer_of(ctx, item).is_some_and(|signer| signer.permit)
        }
        Body::WeightReveal(_) => signer_of(ctx, item).is_some(),
        Body::OutputCommit(_) | Body::OutputBatch(_) => {
            signer_of(ctx, item).is_some_and(|signer| signer.role == Role::Miner)
        }
        Body::InclusionList(body) => ctx.is_member(&body.signer),
        Body::RegistryOp(op) if op.operation.is_of_registry() => {
            ctx.is_member(&Hotkey::new(op.signer))
        }
        Body::RegistryOp(op) if op.operation.is_of_hotkey() || op.operation.is_heartbeat() => {
            signer_of(ctx, item).is_some()
        }
        // Anyone may register or submit evidence. The admissibility check decides whether a
        // particular operation is allowed.
        Body::RegistryOp(_) | Body::Evidence(_) => true,
        Body::PeerRecord(_) | Body::Receipt(_) => false,
    };
    if may { Ok(()) } else { Err(Rejection::NotPermitted) }
}

fn signer_of<'a>(ctx: &'a Context, item: &Item) -> Option<&'a Participant> {
    let uid = ctx.state().uid_of(&Hotkey::new(*item.body().signer()))?;
    ctx.state().participant(uid)
}

fn check_capacity(pool: &Pool, round: &Round, item: &Item) -> Result<(), Rejection> {
    if item.kind().is_cut_kind() {
        return pool.has_capacity(item);
    }
    let Some(signer) = Hotkey::from_slice(item.body().signer()) else {
        return Err(Rejection::Malformed);
    };
    round.has_capacity(item.kind(), signer, item.id())
}

/// Checks that a round item belongs to this subnet's round, and that its tasks fit the manifest.
pub(crate) fn check_round(ctx: &Context, body: &Body) -> Result<(), Rejection> {
    let (mechid, round) = match body {
        Body::TaskBatch(body) => (body.mechid, body.round),
        Body::OutputCommit(body) => (body.mechid, body.round),
        Body::OutputBatch(body) => (body.mechid, body.round),
        Body::TaskSeed(_) if !ctx.is_marking() => return Err(Rejection::Inadmissible),
        _ => return Ok(()),
    };

    let task_fits = match body {
        Body::TaskBatch(body) => {
            let most = usize::try_from(ctx.manifest().task.batch_size).unwrap_or(0);
            body.task == ctx.manifest().task.task_type && body.inputs.len() <= most
        }
        _ => true,
    };
    if mechid == 0 && round == crate::round::tasks::ROUND && task_fits {
        Ok(())
    } else {
        Err(Rejection::Inadmissible)
    }
}
