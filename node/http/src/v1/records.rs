//! `GET /v1/records`.

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use ganglion_api::submissions::{RecordRow, Records};
use serde::Deserialize;
use utoipa::IntoParams;

use super::history::find;
use crate::{ApiError, Shared};

/// A page ends once it has this many records, but never splits a participant's records.
const PAGE_RECORDS: usize = 512;

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Selection {
    /// Only the records of this uid or hotkey.
    participant: Option<String>,
    /// The first uid of the page.
    #[param(maximum = 65_535)]
    from: Option<u16>,
}

/// The values that participants have published. They are untrusted text.
#[utoipa::path(
    get, path = "/records", operation_id = "records", tag = "subnet",
    params(Selection),
    responses((status = 200, description = "One page of records.", body = Records))
)]
pub(crate) async fn get(
    State(app): Shared,
    selection: Result<Query<Selection>, QueryRejection>,
) -> Result<Json<Records>, ApiError> {
    let Query(selection) = selection?;
    let state = app.context.view.state();
    let only = selection.participant.map(|id| find(&app, &state, &id)).transpose()?;

    let mut page = Records {
        epoch: state.epoch().get(),
        per_uid: state.hyperparameters().extensions.records_per_uid,
        ..Records::default()
    };
    let selected = state.participants().filter(|(uid, _)| {
        uid.get() >= selection.from.unwrap_or(0) && only.is_none_or(|(only, _)| only == *uid)
    });
    for (uid, participant) in selected {
        if page.records.len() >= PAGE_RECORDS {
            page.next = Some(uid.get());
            break;
        }
        page.records.extend(state.records(uid).map(|(name, record)| RecordRow {
            uid: uid.get(),
            hotkey: participant.hotkey.to_string(),
            name: name.into(),
            epoch: record.epoch.get(),
            value: String::from_utf8(record.value.clone()).ok(),
            value_hex: hex::encode(&record.value),
        }));
    }
    Ok(Json(page))
}
