//! `GET /v1/epochs`, `GET /v1/epochs/N` and `GET /v1/epochs/N/cut`.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use ganglion_api::TrackOutcome;
use ganglion_api::history::{EpochCut, EpochGaps};
use ganglion_api::types::{Amount, EpochDetail, EpochSummary, Offence, ResultRow, WeightsRow};
use ganglion_consensus::ledger::{EpochResult, ResultRow as LedgerRow, State as Ledger};
use ganglion_persist::stored::Outcomes;
use ganglion_runtime::history::epochs::{
    Decided, EffectiveWeights, bundle, effective_weights, intact_runs, load, load_summary,
};
use ganglion_runtime::status::view::Snapshot;
use ganglion_storage::Reader;
use ganglion_types::{Body, Epoch, Item, Uid};
use serde::Deserialize;
use utoipa::IntoParams;

use super::outcomes::describe;
use crate::{ApiError, App, Shared, committees};

const LIMIT_MAX: u64 = 100;
/// The most lost results that a page skips.
const LOST_MAX: u64 = 1_024;
const LIMIT_DEFAULT: u64 = 20;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Page {
    /// First epoch.
    from: Option<u64>,
    /// Page size, 1 to 100; 20 by default.
    #[param(minimum = 1, maximum = 100)]
    limit: Option<u64>,
}

/// Lists epochs, newest first. With `from`, lists them in ascending order. Epochs whose result
/// this node lacks are left out.
#[utoipa::path(
    get, path = "/epochs", operation_id = "epochs", tag = "epochs",
    params(Page),
    responses((
        status = 200,
        description = "Epoch summaries; empty if there are no such epochs.",
        body = Vec<EpochSummary>
    ))
)]
pub(crate) async fn list(
    State(app): Shared,
    page: Result<Query<Page>, QueryRejection>,
) -> Result<Json<Vec<EpochSummary>>, ApiError> {
    let Query(page) = page?;
    let limit = page.limit.unwrap_or(LIMIT_DEFAULT);
    if !(1..=LIMIT_MAX).contains(&limit) {
        return Err(ApiError::bad_request("`limit` must be 1 to 100"));
    }

    app.read(move |app| {
        let now = app.now();
        let last = now.state.epoch().get();
        let reader = app.reader()?;
        let epochs: Vec<u64> = match page.from {
            Some(from) => {
                // A page that lay within lost results would be empty, and look like the end.
                let window = from..=last.min(from.saturating_add(LOST_MAX));
                let runs = intact_runs(&reader, now.state.epoch(), window)?.into_iter();
                let stored = runs.flat_map(|run| from.max(*run.start())..=*run.end());
                let epochs = (from == 0).then_some(0).into_iter().chain(stored);
                epochs.take(usize::try_from(limit).unwrap_or(0)).collect()
            }
            None => (last.saturating_sub(limit - 1)..=last).rev().collect(),
        };

        let mut summaries = Vec::new();
        for epoch in epochs {
            let decided = load_summary(&reader, &now.state, Epoch::new(epoch))?;
            if let Some(decided @ Decided { result: Some(result), .. }) = &decided {
                summaries.push(summary(app, &now, decided, result)?);
            }
        }
        Ok(Json(summaries))
    })
    .await
}

/// One epoch with results, weights, operations, and the offences that its cut proves. The status is
/// 410 if this node lacks the result.
#[utoipa::path(
    get, path = "/epochs/{epoch}", operation_id = "epoch", tag = "epochs",
    params(("epoch" = u64, Path, description = "An epoch, 0 for genesis.")),
    responses((status = 200, description = "The epoch as it was certified.", body = EpochDetail))
)]
pub(crate) async fn show(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
) -> Result<Json<EpochDetail>, ApiError> {
    let epoch = epoch_of(&path?.0)?;
    app.read(move |app| {
        let now = app.now();
        let complete = load_complete(app, &now, epoch)?;
        let mut summary = summary(app, &now, &complete.decided, complete.result())?;
        summary.gaps.weights_unknown = complete.weights_unknown().map(|uid| uid.get()).collect();
        let outcomes = Outcomes::read(&app.reader()?, epoch)?;
        Ok(Json(detail(&now.state, summary, &complete, outcomes.as_ref())))
    })
    .await
}

/// An epoch's cut and signers, which a node keeps longer than the result.
#[utoipa::path(
    get, path = "/epochs/{epoch}/cut", operation_id = "epoch_cut", tag = "epochs",
    params(("epoch" = u64, Path, description = "An epoch, 0 for genesis.")),
    responses((status = 200, description = "The certified cut.", body = EpochCut))
)]
pub(crate) async fn cut(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
) -> Result<Json<EpochCut>, ApiError> {
    let epoch = epoch_of(&path?.0)?;
    app.read(move |app| {
        let Decided { cut, id, certificate, .. } =
            decided(&app.reader()?, &app.context.view.state(), epoch)?;
        let mut shown = EpochCut {
            epoch: epoch.get(),
            time: cut.time,
            cut: id.to_hex(),
            prev: cut.prev.to_hex(),
            result_root: cut.result_root.to_hex(),
            state_root: cut.state_root.to_hex(),
            ..EpochCut::default()
        };
        let signatures = certificate.iter().flat_map(|certificate| &certificate.signatures);
        shown.signed_by = signatures.map(|(signer, _)| signer.to_string()).collect();
        Ok(Json(shown))
    })
    .await
}

/// Parses an epoch number from a path parameter.
pub(crate) fn epoch_of(text: &str) -> Result<Epoch, ApiError> {
    text.parse()
        .map(Epoch::new)
        .map_err(|_| ApiError::bad_request("invalid epoch: expected a whole number"))
}

/// A decided epoch with its result, items and effective weights.
#[derive(Debug)]
pub(crate) struct CompleteEpoch {
    pub(crate) decided: Decided,
    result: EpochResult,
    pub(crate) items: Vec<Item>,
    pub(crate) weights: BTreeMap<Uid, EffectiveWeights>,
    /// Whether this node stores the epoch's items. If not, `items` and `weights` are empty.
    pub(crate) items_kept: bool,
}

impl CompleteEpoch {
    pub(crate) const fn result(&self) -> &EpochResult {
        &self.result
    }

    /// Returns the validators whose weights were not found, although their trust shows that they
    /// had some.
    pub(crate) fn weights_unknown(&self) -> impl Iterator<Item = Uid> {
        let weighed = self.result.rows.iter().filter(|row| row.active && row.validator_trust > 0);
        weighed.map(|row| row.uid).filter(|uid| !self.weights.contains_key(uid))
    }
}

/// Loads a decided epoch, or returns an error that explains why it is not stored.
pub(crate) fn decided(reader: &Reader, state: &Ledger, epoch: Epoch) -> Result<Decided, ApiError> {
    load(reader, state, epoch)?.ok_or_else(|| {
        let last = state.epoch();
        if reader.backfill().lost().range_of(epoch.get()).is_some() {
            return ApiError::gone(format!(
                "epoch {epoch} is not available on this node; its record was damaged, and no peer \
                 has supplied it"
            ));
        }
        if let Some(gap) = reader.gaps().iter().find(|gap| gap.contains(&epoch.get())) {
            return ApiError::gone(format!(
                "epoch {epoch} is not available on this node; it was away for epochs {} to {}, \
                 and continued from a snapshot",
                gap.start(),
                gap.end()
            ));
        }
        if epoch < last && reader.is_log_pruned() {
            return ApiError::gone(format!(
                "epoch {epoch} is not available on this node; it has pruned its log"
            ));
        }
        let cause = if epoch < last {
            "it joined from a later snapshot".into()
        } else {
            format!("its latest epoch is {last}")
        };
        ApiError::not_found(format!("epoch {epoch} is not available on this node; {cause}"))
    })
}

/// Loads a decided epoch with its result and, if they are stored, its items and weights.
pub(crate) fn load_complete(
    app: &App,
    now: &Snapshot,
    epoch: Epoch,
) -> Result<CompleteEpoch, ApiError> {
    let reader = &app.reader()?;
    let mut decided = decided(reader, &now.state, epoch)?;
    let result = decided.take_result()?;
    let Some(bundle) = bundle(reader, epoch)? else {
        let items_kept = epoch == Epoch::GENESIS;
        return Ok(CompleteEpoch {
            decided,
            result,
            items: Vec::new(),
            weights: BTreeMap::new(),
            items_kept,
        });
    };
    let weights = effective_weights(reader, &now.state, &result, &bundle)?;
    Ok(CompleteEpoch { decided, result, items: bundle.items, weights, items_kept: true })
}

fn summary(
    app: &App,
    now: &Snapshot,
    decided: &Decided,
    result: &EpochResult,
) -> Result<EpochSummary, ApiError> {
    let Decided { cut, id, certificate, .. } = decided;
    let epoch = cut.epoch;
    let signers: Vec<_> = certificate
        .iter()
        .flat_map(|certificate| certificate.signatures.iter().map(|signed| signed.0))
        .collect();

    let mut gaps = EpochGaps::default();
    let signed = match committees::of_epoch(app, &app.reader()?, epoch)? {
        Some(committee) => committee.stake_of_all(&signers),
        None => {
            gaps.signed_stake_is_todays = !signers.is_empty();
            let members = signers
                .iter()
                .filter_map(|hotkey| now.state.participant(now.state.uid_of(hotkey)?));
            members.map(|member| member.stake.get()).fold(0, u64::saturating_add)
        }
    };

    Ok(EpochSummary {
        epoch: epoch.get(),
        cut: id.to_hex(),
        prev: cut.prev.to_hex(),
        result_root: cut.result_root.to_hex(),
        state_root: cut.state_root.to_hex(),
        time: cut.time,
        round: certificate.as_ref().map_or(0, |certificate| certificate.round.get()),
        signers: signers.len(),
        signed_rao: Amount(signed),
        lists: cut.lists.len(),
        items: cut.items.len(),
        emitted_rao: Amount(result.header.emitted.get()),
        slashed_rao: Amount(result.header.slashed.get()),
        latency_ms: now.latencies.get(&epoch).copied(),
        missed: now.missed.contains(&epoch),
        payout: result.header.extensions.into(),
        tracks: TrackOutcome::all(&result.header.extensions),
        gaps,
    })
}

fn detail(
    state: &Ledger,
    summary: EpochSummary,
    complete: &CompleteEpoch,
    outcomes: Option<&Outcomes>,
) -> EpochDetail {
    let decided = &complete.decided;
    let signatures = decided.certificate.iter().flat_map(|certificate| &certificate.signatures);
    let mut item_kinds = BTreeMap::new();
    for item in &complete.items {
        *item_kinds.entry(item.kind().name().to_owned()).or_insert(0) += 1;
    }

    let weights = complete.weights.iter().map(|(uid, row)| WeightsRow {
        uid: uid.get(),
        hotkey: complete.result().row(*uid).map_or_default(|row| row.hotkey.to_string()),
        weights: row.entries.clone(),
    });
    let operations =
        complete.items.iter().filter_map(|item| describe(state, decided.cut.epoch, outcomes, item));
    let evidence = complete.items.iter().filter_map(|item| {
        let Body::Evidence(evidence) = item.body() else { return None };
        Some(Offence {
            offender: evidence.offender().to_string(),
            kind: evidence.kind().name().into(),
            epoch: evidence.epoch().get(),
        })
    });

    EpochDetail {
        summary,
        signed_by: signatures.map(|(signer, _)| signer.to_string()).collect(),
        rows: complete.result().rows.iter().map(result_row).collect(),
        items_kept: complete.items_kept,
        item_kinds,
        weights: weights.collect(),
        operations: operations.collect(),
        evidence: evidence.collect(),
    }
}

fn result_row(row: &LedgerRow) -> ResultRow {
    ResultRow {
        uid: row.uid.get(),
        hotkey: row.hotkey.to_string(),
        coldkey: row.coldkey.to_string(),
        paid_rao: Amount(row.paid.get()),
        consensus: row.consensus,
        incentive: row.incentive,
        dividends: row.dividends,
        validator_trust: row.validator_trust,
        stake_weight: row.stake_weight,
        validator_permit: row.validator_permit,
        active: row.active,
        marking: row.marking.map(Into::into),
    }
}
