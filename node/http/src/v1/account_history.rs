//! `GET /v1/accounts/COLDKEY/earnings` and `GET /v1/accounts/COLDKEY/history`.
//!
//! The store has no index by account, so both read a bounded range of epochs.

use axum::Json;
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use ganglion_api::account_history::{
    AccountHistory, AccountOperation, AccountPayment, Earnings, EarningsSource,
};
use ganglion_api::types::{Amount, OperationOutcome};
use ganglion_consensus::ledger::{State as Ledger, TrackState};
use ganglion_persist::stored::Outcomes;
use ganglion_runtime::earnings::payments::paid_to_owner;
use ganglion_runtime::history::epochs::{
    contiguous_from, cut_time, decode, header, intact_runs, not_kept, result_rows, rows_of_coldkey,
};
use ganglion_storage::Reader;
use ganglion_types::{Coldkey, Cut, Epoch, EpochBundle, RegistryOp};
use serde::Deserialize;
use utoipa::IntoParams;

use super::accounts::coldkey_of;
use super::outcomes::{describe, target_and_amount};
use crate::submitted_ops::operation_of;
use crate::{ApiError, Shared};

const DAY_MS: u64 = 86_400_000;
/// Maximum number of epochs in one page of history.
const EPOCHS_MAX: u64 = 1_000;
/// Maximum number of epochs over which earnings are measured. It is small because every open
/// explorer page rereads them each epoch.
const EARNINGS_EPOCHS_MAX: u64 = 256;
/// Maximum number of result rows that one request reads.
const ROWS_MAX: u64 = 16_384;
/// A page ends early once its epochs have this many bytes of items, or this many operations.
const PAGE_ITEM_BYTES: usize = 16 << 20;
const PAGE_OPERATIONS: usize = 500;

/// A coldkey's earnings in the latest epochs, in total and per day.
#[utoipa::path(
    get, path = "/accounts/{coldkey}/earnings", operation_id = "account_earnings", tag = "subnet",
    params(("coldkey" = String, Path, description = "SS58 address or 64 hexadecimal digits.")),
    responses((status = 200, description = "Measured over at most 256 epochs.", body = Earnings))
)]
pub(crate) async fn earnings(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
) -> Result<Json<Earnings>, ApiError> {
    let coldkey = coldkey_of(&path?.0)?;
    app.read(move |app| measure(&app.reader()?, &app.context.view.state(), coldkey).map(Json)).await
}

fn measure(reader: &Reader, state: &Ledger, coldkey: Coldkey) -> Result<Earnings, ApiError> {
    let own = state.participants().filter(|(_, member)| member.coldkey == coldkey);
    let mut sources: Vec<_> = own.map(|(uid, member)| (Some(uid), member.registered_at)).collect();
    sources.extend((state.manifest().owner == Some(coldkey)).then_some((None, Epoch::GENESIS)));

    let last = state.epoch().get();
    let count = (ROWS_MAX / sources.len().max(1) as u64).clamp(1, EARNINGS_EPOCHS_MAX);
    let first = contiguous_from(reader, last.saturating_sub(count - 1), state.epoch())?;
    let uids = sources.iter().filter_map(|(uid, _)| uid.map(|uid| uid.get())).collect();
    let rows = result_rows(reader, first..=last, &uids)?;

    let mut earnings = Earnings { epoch: last, ..Earnings::default() };
    for (uid, registered) in sources {
        // What a leader earned before its win says nothing about its pay now.
        let mut reigns = TrackState::active(state).filter_map(TrackState::leader);
        let lead = uid.and_then(|uid| reigns.find(|reign| reign.uid == Some(uid)));
        let won = lead.map_or(0, |reign| reign.since.get());
        let from = first.max(registered.next().get()).max(won);
        if from > last {
            continue;
        }

        let mut paid = 0_u64;
        for epoch in (from..=last).map(Epoch::new) {
            let amount = match uid {
                Some(uid) => rows.get(&(uid.get(), epoch.get())).map(paid_to_owner),
                None => header(reader, epoch)?.map(|header| header.owner_part.get()),
            };
            let Some(amount) = amount else {
                return Err(ApiError::busy("old results are being removed; try again"));
            };
            paid = paid.saturating_add(amount);
        }

        let Some(before) = cut_time(reader, Epoch::new(from - 1))? else { continue };
        let mut source = EarningsSource {
            uid: uid.map(|uid| uid.get()),
            from,
            paid_rao: Amount(paid),
            span_ms: state.chain().time.saturating_sub(before),
            ..EarningsSource::default()
        };
        // After a fast clock is corrected, cuts are only a millisecond apart; use the nominal
        // duration then.
        let epochs = last + 1 - from;
        if source.span_ms <= epochs {
            source.span_ms = epochs.saturating_mul(state.timing().epoch_ms);
        }
        let per_day = u128::from(paid) * u128::from(DAY_MS) / u128::from(source.span_ms.max(1));
        source.per_day_rao = Amount(u64::try_from(per_day).unwrap_or(u64::MAX));
        earnings.sources.push(source);
    }
    Ok(earnings)
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Page {
    /// Last epoch; by default the latest.
    to: Option<u64>,
    /// The page covers no earlier epoch, so that a client can ask only for what is new.
    from: Option<u64>,
}

/// A coldkey's rewards and operations, from one epoch backwards.
#[utoipa::path(
    get, path = "/accounts/{coldkey}/history", operation_id = "account_history", tag = "subnet",
    params(
        ("coldkey" = String, Path, description = "SS58 address or 64 hexadecimal digits."),
        Page,
    ),
    responses((status = 200, description = "At most 1,000 epochs.", body = AccountHistory))
)]
pub(crate) async fn history(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
    page: Result<Query<Page>, QueryRejection>,
) -> Result<Json<AccountHistory>, ApiError> {
    let coldkey = coldkey_of(&path?.0)?;
    let Query(page) = page?;
    app.read(move |app| read_page(&app.reader()?, &app.context.view.state(), coldkey, page))
        .await
        .map(Json)
}

fn read_page(
    reader: &Reader,
    state: &Ledger,
    coldkey: Coldkey,
    Page { to, from }: Page,
) -> Result<AccountHistory, ApiError> {
    let last = state.epoch();
    let mut page = AccountHistory::default();
    page.to = to.unwrap_or(u64::MAX).min(last.get());
    page.from = page.to + 1;

    let runs = intact_runs(reader, last, page.to.saturating_sub(EPOCHS_MAX)..=page.to)?;
    page.results_from = runs.first().map_or(last.next().get(), |run| *run.start());
    // A page never spans epochs that the node skipped, because they would appear unpaid.
    let run = runs.iter().find(|run| run.contains(&page.to));
    page.operations_from = reader.complete_from().unwrap_or(1).max(page.results_from);
    if to.is_some() && page.to > 0 && run.is_none() {
        return Err(not_kept(Epoch::new(page.to)).into());
    }

    let count = (ROWS_MAX / u64::from(state.uid_count()).max(1)).clamp(1, EPOCHS_MAX);
    let first = run.map_or(page.from, |run| *run.start()).max(page.to.saturating_sub(count - 1));
    let first = first.max(from.unwrap_or(0));
    let mut item_bytes = 0;
    for epoch in (first..=page.to).rev().map(Epoch::new) {
        page.payments.extend(payment(reader, state, epoch, coldkey)?);
        let bytes = reader.bundle(epoch.get())?.unwrap_or_default();
        // Most bundles do not name the key, and decoding them would cost far more than this search.
        if memchr::memmem::find(&bytes, coldkey.as_bytes()).is_some() {
            page.operations.extend(operations(reader, state, &decode(&bytes)?, coldkey)?);
        }
        page.from = epoch.get();
        item_bytes += bytes.len();
        if item_bytes >= PAGE_ITEM_BYTES || page.operations.len() >= PAGE_OPERATIONS {
            break;
        }
    }

    let earlier = runs.iter().rfind(|run| *run.start() < page.from);
    page.next = earlier.map(|run| (page.from - 1).min(*run.end()));
    Ok(page)
}

fn payment(
    reader: &Reader,
    state: &Ledger,
    epoch: Epoch,
    coldkey: Coldkey,
) -> Result<Option<AccountPayment>, ApiError> {
    let result = rows_of_coldkey(reader, epoch, coldkey)?.ok_or_else(|| not_kept(epoch))?;
    let is_owner = state.manifest().owner == Some(coldkey);
    let owner_part = if is_owner { result.header.owner_part.get() } else { 0 };
    let own = result.rows.iter().filter(|row| paid_to_owner(row) > 0);
    let amount = own.clone().map(paid_to_owner).fold(owner_part, u64::saturating_add);
    if amount == 0 {
        return Ok(None);
    }
    Ok(Some(AccountPayment {
        epoch: epoch.get(),
        amount_rao: Amount(amount),
        time: cut_time(reader, epoch)?.ok_or_else(|| not_kept(epoch))?,
        uids: own.map(|row| row.uid.get()).collect(),
    }))
}

/// Returns the operations of a cut that the coldkey signed, or that are aimed at it.
fn operations(
    reader: &Reader,
    state: &Ledger,
    bundle: &EpochBundle,
    coldkey: Coldkey,
) -> Result<Vec<AccountOperation>, ApiError> {
    let Cut { epoch, time, .. } = bundle.cut;
    let stored = Outcomes::read(reader, epoch)?;
    let concerns = |op: &RegistryOp| {
        Coldkey::new(op.signer) == coldkey || target_and_amount(op).0 == Some(coldkey)
    };
    let own = bundle.items.iter().filter(|item| operation_of(item).is_some_and(concerns));
    let own = own.filter_map(|item| describe(state, epoch, stored.as_ref(), item));
    let row = |OperationOutcome { id, operation, signer, target, amount_rao, outcome }| {
        let epoch = epoch.get();
        AccountOperation { epoch, time, id, operation, signer, target, amount_rao, outcome }
    };
    Ok(own.map(row).collect())
}
