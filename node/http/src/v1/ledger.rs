//! `GET /v1/ledger`.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use ganglion_api::Ledger as Shown;
use ganglion_api::types::Amount;
use ganglion_consensus::ledger::{State as Ledger, Table};

use crate::{ApiError, Shared};

/// State size and supply totals.
#[utoipa::path(
    get, path = "/ledger", operation_id = "ledger", tag = "subnet",
    responses((status = 200, description = "Totals at the last certified epoch.", body = Shown))
)]
pub(crate) async fn get(State(app): Shared) -> Result<Json<Shown>, ApiError> {
    app.read(|app| Ok(Json(show(&app.now().state)))).await
}

fn show(state: &Ledger) -> Shown {
    let mut tables: BTreeMap<String, u64> =
        Table::ALL.map(|table| (table.name().to_owned(), 0)).into();
    let mut rows = 0;
    let mut bytes = 0;
    for ((table, key), value) in state.rows() {
        let name = Table::ALL.into_iter().find(|known| known.number() == table).map(Table::name);
        *tables.entry(name.unwrap_or_default().to_owned()).or_default() += 1;
        rows += 1;
        bytes += key.len() as u64 + value.len() as u64;
    }
    // The supply stays below 2^62.
    let amount = |part: u128| Amount(u64::try_from(part).unwrap_or(u64::MAX));
    let parts = state.supply_parts();
    let chain = state.chain();
    Shown {
        entries: state.entry_count(),
        opening_fee_rao: state.opening_fee().map(|fee| Amount(fee.get())),
        epoch: state.epoch().get(),
        cut: state.head().to_hex(),
        state_root: state.root().to_hex(),
        tables,
        rows,
        bytes,
        balances_rao: amount(parts.balances),
        stakes_rao: amount(parts.stakes),
        entering_rao: amount(parts.entering),
        unbonding_rao: amount(parts.unbonding),
        supply_rao: amount(parts.total()),
        genesis_rao: amount(state.manifest().genesis_supply()),
        emitted_rao: Amount(chain.emitted.get()),
        burned_rao: Amount(chain.burned.get()),
        slashed_rao: Amount(chain.slashed.get()),
    }
}
