//! `GET /v1/prizes`, `GET /v1/prizes/pay` and `GET /v1/payees`.

use std::cell::OnceCell;
use std::ops::Bound;

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use ganglion_api::{PayeesReport, PrizePayReport, PrizesReport};
use ganglion_base::units::now_ms;
use ganglion_runtime::prizes::{Miner, pay_report, prizes_report};
use ganglion_types::{Coldkey, Uid};
use serde::Deserialize;
use utoipa::IntoParams;

use crate::{ApiError, Shared};

const PAGE_COLDKEYS: usize = 512;

/// The subnet's prizes in escrows on EVM chains, and their referees.
#[utoipa::path(
    get, path = "/prizes", operation_id = "prizes", tag = "subnet",
    responses((status = 200, description = "The lists are empty without a referee.", body = PrizesReport))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<PrizesReport>, ApiError> {
    app.read(|app| {
        let view = &app.context.view;
        let own = view.refereed().clone();
        Ok(Json(prizes_report(&view.state(), own.as_ref(), now_ms() / 1_000)))
    })
    .await
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct MinerSelection {
    /// The miner's coldkey. Give this or `uid`.
    coldkey: Option<String>,
    /// A participant. Its coldkey's pay is shown, but only its own track and entry count as waiting.
    #[param(maximum = 65_535)]
    uid: Option<u16>,
}

/// What each prize has paid a miner, and what waits for trials or for a payout address.
#[utoipa::path(
    get, path = "/prizes/pay", operation_id = "prize_pay", tag = "subnet",
    params(MinerSelection),
    responses((status = 200, description = "What this node knows already; it asks no chain.", body = PrizePayReport))
)]
pub(crate) async fn pay(
    State(app): Shared,
    selection: Result<Query<MinerSelection>, QueryRejection>,
) -> Result<Json<PrizePayReport>, ApiError> {
    let Query(MinerSelection { coldkey, uid }) = selection?;
    app.read(move |app| {
        let view = &app.context.view;
        let state = view.state();
        let uid = uid.map(Uid::new);
        let coldkey = match (coldkey, uid) {
            (Some(text), None) => {
                text.parse().map_err(|_| ApiError::bad_request("coldkey must be an address"))?
            }
            (None, Some(uid)) => {
                let absent = || app.absent(&format!("uid {uid} is free"));
                state.participant(uid).ok_or_else(absent)?.coldkey
            }
            _ => return Err(ApiError::bad_request("give either coldkey or uid")),
        };

        let reader = app.reader()?;
        let estimate = OnceCell::new();
        let unsettled = || &**estimate.get_or_init(|| app.unsettled.get(&reader, &state));
        Ok(Json(pay_report(view, &state, Miner { coldkey, uid }, unsettled, now_ms() / 1_000)))
    })
    .await
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Selection {
    /// The previous page's `next`.
    after: Option<String>,
}

/// The newest payout note of each coldkey and chain, also of miners that have left.
#[utoipa::path(
    get, path = "/payees", operation_id = "payees", tag = "subnet",
    params(Selection),
    responses((status = 200, description = "The notes of at most 512 coldkeys.", body = PayeesReport))
)]
pub(crate) async fn payees(
    State(app): Shared,
    selection: Result<Query<Selection>, QueryRejection>,
) -> Result<Json<PayeesReport>, ApiError> {
    let Query(selection) = selection?;
    let after = selection.after.map(|text| text.parse::<Coldkey>()).transpose();
    let after = after.map_err(|_| ApiError::bad_request("after must be a coldkey"))?;

    app.read(move |app| {
        let view = &app.context.view;
        let state = view.state();
        let all = {
            let mut notes = view.kept_notes();
            notes.follow(&state);
            notes.all()
        };

        let rest = all.range((after.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        let page: Vec<_> = rest.take(PAGE_COLDKEYS).collect();
        let next = page.get(PAGE_COLDKEYS - 1).map(|(coldkey, _)| coldkey.to_string());
        let notes = page.into_iter().flat_map(|(_, own)| own).map(ToString::to_string).collect();
        Ok(Json(PayeesReport { notes, next }))
    })
    .await
}
