//! `GET /v1/earnings`.

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use ganglion_api::{StatementPage, StatementQuery};
use ganglion_runtime::earnings::statement;

use crate::{ApiError, Shared};

/// A period's certified pay by coldkey, and each coldkey's part of a prize.
#[utoipa::path(
    get, path = "/earnings", operation_id = "earnings", tag = "subnet",
    params(StatementQuery),
    responses((status = 200, description = "The sums of at most 256 epochs, or of some eras.", body = StatementPage))
)]
pub(crate) async fn get(
    State(app): Shared,
    selection: Result<Query<StatementQuery>, QueryRejection>,
) -> Result<Json<StatementPage>, ApiError> {
    let Query(selection) = selection?;
    if selection.eras == Some(true) && selection.from_submission == Some(true) {
        return Err(ApiError::bad_request("from_submission cannot be used with eras"));
    }
    app.read(move |app| {
        let now = app.now();
        super::shares::refuse_if_forked(&now)?;
        let reader = app.reader()?;
        Ok(Json(statement(&mut app.sources(&reader), &now.state, &selection)?))
    })
    .await
}
