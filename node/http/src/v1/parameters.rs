//! `GET /v1/parameters`.

use axum::Json;
use axum::extract::State;
use ganglion_api::params_json;
use ganglion_api::types::{Amount, InForce, ParameterRow};
use ganglion_config::parameters;
use ganglion_types::{Parameter, Parameters};

use crate::Shared;

/// The parameters in force.
#[utoipa::path(
    get, path = "/parameters", operation_id = "parameters", tag = "subnet",
    responses((status = 200, description = "Each parameter with its value.", body = InForce))
)]
pub(crate) async fn get(State(app): Shared) -> Json<InForce> {
    let state = app.now().state;
    let genesis = Parameters::of(state.manifest());
    let row = |one: &Parameter| {
        let value = state.parameters().get(one.number).unwrap_or_default();
        let first = genesis.get(one.number).unwrap_or_default();
        ParameterRow {
            number: one.number,
            name: one.name.into(),
            value: Amount(value),
            text: parameters::show(one, value),
            unit: parameters::unit(one).into(),
            genesis: parameters::show(one, first),
            class: state.deciding_class(one.class).name().into(),
        }
    };
    let is_competition = state.hyperparameters().extensions.competition.is_some();
    let exists =
        |one: &&Parameter| is_competition || !one.name.starts_with(parameters::COMPETITION_PREFIX);
    Json(InForce {
        epoch: state.next_epoch().get(),
        parameters: Parameter::ALL.iter().filter(exists).map(row).collect(),
        task_params: state.task_params().map(params_json),
        task_params_genesis: state.manifest().task.params.as_ref().map(params_json),
    })
}
