//! `GET /v1/ops/ID`: finds the cut that executed an operation, and its outcome.
//!
//! Outcomes are stored with an epoch's result. Where that lacks them, the epoch is executed again.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::{Extension, Json};
use ganglion_api::states::OpState;
use ganglion_api::types::{Amount, OpStatus, OperationOutcome};
use ganglion_api::{FINAL_REFUSALS, OutcomeKind};
use ganglion_base::lock;
use ganglion_consensus::ledger::{State as Ledger, VALID_AHEAD_MAX, admissible};
use ganglion_persist::stored::Outcomes;
use ganglion_runtime::codes;
use ganglion_runtime::proofs::audit::{self, AuditError};
use ganglion_runtime::status::view::Snapshot;
use ganglion_types::{
    Canonical as _, Coldkey, Cut, Epoch, Hotkey, Item, ItemId, Operation, Rao, RegistryOp,
};
use serde::Deserialize;
use utoipa::IntoParams;

use crate::access::Access;
use crate::submitted_ops::operation_of;
use crate::{ApiError, App, Shared};

/// Maximum number of replayed epochs whose outcomes are cached.
const REPLAYED_MAX: usize = 16;
/// How long a request waits for a replay. The replay continues after the timeout.
const REPLAY_WAIT: Duration = Duration::from_secs(8);
const UNKNOWN: &str = "unknown";

/// A cache of the operation outcomes of recently replayed epochs.
#[derive(Debug, Default)]
pub(crate) struct Replayed(Mutex<VecDeque<(Epoch, Outcomes)>>);

impl Replayed {
    fn epochs(&self) -> MutexGuard<'_, VecDeque<(Epoch, Outcomes)>> {
        lock(&self.0)
    }

    fn get(&self, epoch: Epoch, id: &ItemId) -> Option<String> {
        let epochs = self.epochs();
        Some(epochs.iter().find(|(cached, _)| *cached == epoch)?.1.of(id))
    }

    fn insert(&self, epoch: Epoch, outcomes: Outcomes) {
        let mut epochs = self.epochs();
        epochs.truncate(REPLAYED_MAX - 1);
        epochs.push_front((epoch, outcomes));
    }
}

/// The epochs to search for an operation that is no longer in the node's memory.
#[derive(Clone, Copy, Debug, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct Search {
    /// The epoch being closed when the operation was signed. The cuts from there on are searched.
    since: Option<u64>,
    /// The operation's `valid_until`, where the search ends; at most 1,000 epochs after `since`.
    until: Option<u64>,
}

/// The result of looking up an operation without a replay.
enum Found {
    /// The epoch of the last cut that includes the operation, and its outcome if that is stored.
    Included(Epoch, Option<String>),
    /// No cut in the operation's validity range includes it.
    Absent,
    Unknown,
}

/// Status and outcome of an operation.
#[utoipa::path(
    get, path = "/ops/{id}", operation_id = "operation", tag = "operations",
    params(
        (
            "id" = String, Path, pattern = "^(0x)?[0-9a-fA-F]{64}$",
            description = "Item id, 64 hexadecimal digits."
        ),
        Search,
    ),
    responses((
        status = 200,
        description = "`pending`, `decided` with its outcome, `unknown`, or with `since` also `absent`.",
        body = OpStatus
    ))
)]
pub(crate) async fn get(
    State(app): Shared,
    Extension(access): Extension<Access>,
    path: Result<Path<String>, PathRejection>,
    search: Result<Query<Search>, QueryRejection>,
) -> Result<Json<OpStatus>, ApiError> {
    let Path(text) = path?;
    let Query(search) = search?;
    let id = ItemId::from_hex(&text)
        .ok_or_else(|| ApiError::bad_request("invalid item id: expected 64 hexadecimal digits"))?;
    let (now, item, found) = app.read(move |app| find(app, id, search)).await?;

    let status = |state: OpState, epoch: Option<Epoch>, outcome: Option<String>| {
        let epoch = epoch.map(Epoch::get);
        Ok(Json(OpStatus { id: id.to_hex(), state, epoch, outcome }))
    };
    // `Ok` if a later cut could still include the operation; otherwise the reason why none can.
    let open = item.as_ref().map(|item| match admissible(&now.state, item) {
        Err(reason) if FINAL_REFUSALS.contains(&codes::inadmissible(&reason)) => Err(reason),
        _ => Ok(()),
    });
    let absent = if search.since.is_some() { OpState::Absent } else { OpState::Unknown };

    match (found, open) {
        (Found::Included(epoch, outcome), open) => {
            let outcome = match outcome {
                Some(outcome) => outcome,
                None => replayed_outcome(&app, access, epoch, id).await?,
            };
            if OutcomeKind::of(&outcome) == OutcomeKind::Gap && matches!(open, Some(Ok(()))) {
                return status(OpState::Pending, None, Some(outcome));
            }
            status(OpState::Decided, Some(epoch), Some(outcome))
        }
        (_, Some(Ok(()))) => status(OpState::Pending, None, None),
        (Found::Absent, Some(Err(reason))) => {
            status(absent, None, Some(format!("not included in any cut: {reason}")))
        }
        (Found::Absent, None) => status(absent, None, None),
        (Found::Unknown, _) => status(OpState::Unknown, None, None),
    }
}

fn find(
    app: &App,
    id: ItemId,
    search: Search,
) -> Result<(Snapshot, Option<Item>, Found), ApiError> {
    let now = app.now();
    let stored = app.reader()?.item(id.as_bytes())?;
    let stored =
        stored.and_then(|(epoch, bytes)| Some((epoch, Item::from_bytes(&bytes, usize::MAX).ok()?)));
    // An item is stored with the first cut that includes it.
    let (first, item) = match (stored, app.submitted_ops.get(&id)) {
        (Some((epoch, item)), _) => (Some(epoch), Some(item)),
        (None, Some((epoch, item))) => (search.since.or(Some(epoch)), Some(item)),
        (None, None) => (search.since, None),
    };
    let found = match (now.receipts.get(&id), first) {
        (Some((epoch, outcome)), _) => Found::Included(*epoch, Some(outcome.clone())),
        (None, Some(first)) => {
            let until = item.as_ref().and_then(operation_of).map(|op| op.valid_until.get());
            let latest = first.saturating_add(VALID_AHEAD_MAX);
            let last = until.or(search.until).map_or(latest, |until| until.min(latest));
            search_cuts(app, &now, id, (first, last))?
        }
        (None, None) => Found::Unknown,
    };
    Ok((now, item, found))
}

/// Finds the last cut that includes the operation. Any earlier cut that includes it did not execute
/// it.
fn search_cuts(
    app: &App,
    now: &Snapshot,
    id: ItemId,
    (first, last): (u64, u64),
) -> Result<Found, ApiError> {
    if first > now.state.next_epoch().get() {
        return Ok(Found::Unknown);
    }
    let reader = app.reader()?;
    for epoch in (first.max(1)..=last.min(now.state.epoch().get())).rev() {
        // A node that joined from a snapshot lacks the older cuts.
        let Some(bytes) = reader.cut(epoch)? else { return Ok(Found::Unknown) };
        let cut = Cut::from_bytes(&bytes, usize::MAX).map_err(|e| ApiError::internal(&e))?;
        if cut.items.binary_search(&id).is_ok() {
            let outcome = Outcomes::read(&reader, cut.epoch)?.map(|stored| stored.of(&id));
            return Ok(Found::Included(cut.epoch, outcome));
        }
    }
    Ok(Found::Absent)
}

async fn replayed_outcome(
    app: &Arc<App>,
    access: Access,
    epoch: Epoch,
    id: ItemId,
) -> Result<String, ApiError> {
    if let Some(outcome) = app.replayed.get(epoch, &id) {
        return Ok(outcome);
    }

    let replaying = async {
        let permit = app.permit_for(access).acquire_owned().await;
        app.read(move |app| {
            // The replay outlives a request that times out, and must keep its permit.
            let _permit = permit;
            // Another request may have replayed the epoch while this one waited.
            if app.replayed.get(epoch, &id).is_none() {
                let manifest = Arc::clone(app.context.view.state().manifest());
                let receipts = match audit::receipts(&app.reader()?, manifest, epoch) {
                    Err(AuditError::Pruned { .. }) => return Ok(UNKNOWN.to_owned()),
                    receipts => receipts?,
                };
                app.replayed.insert(epoch, Outcomes::new(&receipts));
            }
            Ok(app.replayed.get(epoch, &id).unwrap_or_else(|| UNKNOWN.into()))
        })
        .await
    };
    tokio::time::timeout(REPLAY_WAIT, replaying).await.map_err(|_| {
        ApiError::busy(format!("epoch {epoch} is being replayed to find the outcome; try again"))
    })?
}

/// Returns the key that an operation is aimed at, and the amount that it moves.
pub(super) fn target_and_amount(op: &RegistryOp) -> (Option<Coldkey>, Option<Rao>) {
    match op.operation {
        Operation::Transfer { to, amount } => (Some(to), Some(amount)),
        Operation::Register { coldkey, .. } => (Some(coldkey), None),
        Operation::Stake { hotkey, amount }
        | Operation::Unstake { hotkey, amount }
        | Operation::Delegate { hotkey, amount }
        | Operation::Undelegate { hotkey, amount } => {
            (Some(Coldkey::new(*hotkey.as_bytes())), Some(amount))
        }
        Operation::BurnRegister { hotkey, .. }
        | Operation::SetTake { hotkey, .. }
        | Operation::RotateHotkey { to: hotkey, .. } => {
            (Some(Coldkey::new(*hotkey.as_bytes())), None)
        }
        _ => (None, None),
    }
}

/// Describes an item of the cut of `epoch`, if it is an operation. `stored` has that epoch's outcomes.
pub(super) fn describe(
    state: &Ledger,
    epoch: Epoch,
    stored: Option<&Outcomes>,
    item: &Item,
) -> Option<OperationOutcome> {
    let op = operation_of(item)?;
    let (target, amount) = target_and_amount(op);
    let outcome = match stored {
        Some(stored) => stored.of(&item.id()),
        None if has_registered(state, epoch, op) => "done".into(),
        None => UNKNOWN.into(),
    };
    Some(OperationOutcome {
        id: item.id().to_hex(),
        operation: op.operation.name().into(),
        signer: Coldkey::new(op.signer).to_string(),
        target: target.map(|key| key.to_string()),
        amount_rao: amount.map(|amount| Amount(amount.get())),
        outcome,
    })
}

fn has_registered(state: &Ledger, epoch: Epoch, op: &RegistryOp) -> bool {
    let newcomer = match op.operation {
        Operation::Register { .. } => Hotkey::new(op.signer),
        Operation::BurnRegister { hotkey, .. } => hotkey,
        _ => return false,
    };
    let member = state.uid_of(&newcomer).and_then(|uid| state.participant(uid));
    member.is_some_and(|member| member.registered_at == epoch)
}

#[cfg(test)]
mod tests {
    use ganglion_consensus::ledger::Outcome;

    use super::*;

    #[test]
    fn the_text_of_an_outcome_converts_to_its_kind() {
        for (outcome, kind) in [
            (Outcome::Applied, OutcomeKind::Done),
            (Outcome::Gap { next: 3 }, OutcomeKind::Gap),
            (Outcome::Superseded { by: ItemId::new([1; 32]) }, OutcomeKind::Superseded),
            (Outcome::Equivocated, OutcomeKind::Failed),
        ] {
            assert_eq!(OutcomeKind::of(&outcome.to_string()), kind, "{outcome}");
        }
        assert_eq!(OutcomeKind::of(UNKNOWN), OutcomeKind::Unknown);
    }
}
