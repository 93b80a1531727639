//! `GET /v1/links`.

use axum::Json;
use axum::extract::State;
use ganglion_api::links::{LinkRow, LinkedUid, Links};
use ganglion_consensus::ledger::State as Ledger;

use crate::Shared;

/// The links between sr25519 wallet hotkeys and the node keys that act for them.
#[utoipa::path(
    get, path = "/links", operation_id = "links", tag = "subnet",
    responses((status = 200, description = "One entry per hotkey.", body = Links))
)]
pub(crate) async fn get(State(app): Shared) -> Json<Links> {
    let state = app.context.view.state();
    let mut all = Links {
        epoch: state.epoch().get(),
        enabled: state.hyperparameters().extensions.links,
        ..Links::default()
    };
    for (hotkey, link) in state.links() {
        let row = LinkRow {
            hotkey: hotkey.to_string(),
            key: link.key.map(|key| key.to_string()),
            uid: link.key.and_then(|key| state.uid_of(&key)).map(|uid| uid.get()),
            since: link.epoch.next().get(),
            changes_from: state.link_changes_from(link).get(),
        };
        all.links.push(row);
    }
    Json(all)
}

/// Returns the links for the metagraph, by uid.
pub(super) fn linked_uids(state: &Ledger) -> Vec<LinkedUid> {
    let linked = state
        .linked_hotkeys()
        .into_iter()
        .map(|(uid, hotkey)| LinkedUid { uid: uid.get(), hotkey: hotkey.to_string() });
    linked.collect()
}
