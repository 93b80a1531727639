//! `GET /v1/subnet` and `GET /v1/node`.

use axum::extract::State;
use axum::http::HeaderMap;
use axum::{Extension, Json};
use ganglion_api::about::{NodeInfo, SubnetInfo};
use ganglion_api::types::Ready;
use ganglion_api::{params_json, states};
use ganglion_runtime::history::epochs::first_result;
use ganglion_subnet::Schedule;
use ganglion_worker::WorkerState;

use crate::access::Access;
use crate::{ApiError, Shared, committees, health};

/// The subnet's task, schedule and size.
#[utoipa::path(
    get, path = "/subnet", operation_id = "subnet", tag = "subnet",
    responses((status = 200, description = "The rules now in force.", body = SubnetInfo))
)]
pub(crate) async fn subnet(State(app): Shared) -> Result<Json<SubnetInfo>, ApiError> {
    app.read(|app| {
        let state = app.context.view.state();
        let manifest = state.manifest();
        let rules = state.hyperparameters();
        let timing = state.timing();
        let schedule = Schedule::new(timing.epoch_ms, &timing.phases);
        let genesis =
            committees::genesis(app).ok_or_else(|| ApiError::internal(&"invalid manifest"))?;

        Ok(Json(SubnetInfo {
            subnet: state.subnet().to_hex(),
            name: manifest.name.clone(),
            owner: manifest.owner.map(|owner| owner.to_string()),
            genesis_time: manifest.genesis_time,
            genesis_cut: genesis.cut.to_hex(),
            task: manifest.task.task_type.clone(),
            scorer: manifest.task.scorer.clone(),
            batch_size: manifest.task.batch_size,
            score_power: manifest.task.score_power,
            alpha: manifest.task.alpha,
            max_input_bytes: manifest.task.input_limit(),
            task_params: state.task_params().map(params_json),
            epoch_ms: timing.epoch_ms,
            commit_deadline_ms: schedule.commit_deadline,
            reveal_ms: schedule.batches,
            weights_ms: schedule.weights,
            commit_reveal: rules.commit_reveal_weights_enabled,
            kappa: rules.kappa,
            unbonding_epochs: rules.unbonding_epochs,
            uids: state.participants().count(),
            max_uids: rules.max_allowed_uids,
            external_weights: rules.extensions.external_weights,
        }))
    })
    .await
}

/// This node's stored history, available features and readiness.
#[utoipa::path(
    get, path = "/node", operation_id = "node", tag = "node",
    responses((status = 200, description = "Also 200 if the node is not ready.", body = NodeInfo))
)]
pub(crate) async fn node(
    State(app): Shared,
    Extension(access): Extension<Access>,
    headers: HeaderMap,
) -> Result<Json<NodeInfo>, ApiError> {
    app.read(move |app| {
        let Ready { ready, reasons, warnings } =
            health::readiness(app, health::text_access(app, &headers, access));
        let worker = app.context.view.worker().and_then(|worker| match &*worker.state().borrow() {
            WorkerState::Ready(info) => Some((info.name.clone(), info.version.clone())),
            _ => None,
        });
        let (worker_name, worker_version) = worker.unzip();

        let reader = app.reader()?;
        let state = app.context.view.state();
        Ok(Json(NodeInfo {
            access: if access.is_public() { states::Access::Public } else { states::Access::Full },
            playground: access.has_playground(),
            anchors: app.context.anchors.is_some(),
            registry: state.manifest().registry.is_some(),
            worker_name,
            worker_version,
            first_epoch: first_result(&reader, state.epoch())?,
            items_from: reader.complete_from().unwrap_or(1),
            ready,
            reasons,
            warnings,
        }))
    })
    .await
}
