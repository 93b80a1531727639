//! `GET /v1/parameters`.

use axum::Json;
use axum::extract::State;
use ganglion_api::states::Authority;
use ganglion_api::types::{Amount, InForce, ParameterRow};
use ganglion_api::{ParameterDescription, params_json};
use ganglion_config::manifest::duration_ms;
use ganglion_config::parameters;
use ganglion_types::parameters::{DECLARATIONS, Declaration};
use ganglion_types::{Parameter, Parameters};
use ganglion_worker::WorkerState;
use ganglion_worker::protocol::{LIVE_DATA, WEIGH};

use crate::Shared;

/// The parameters in force.
#[utoipa::path(
    get, path = "/parameters", operation_id = "parameters", tag = "subnet",
    responses((status = 200, description = "Each parameter with its value.", body = InForce))
)]
pub(crate) async fn get(State(app): Shared) -> Json<InForce> {
    let state = app.now().state;
    let genesis = Parameters::of(state.manifest());

    let mut rows = Vec::new();
    for parameter in Parameter::ALL {
        let declaration = Declaration::of(parameter.number);
        if declaration.and_then(|declared| declared.get(state.parameters())).is_none() {
            continue;
        }
        let value = state.parameters().get(parameter.number).unwrap_or_default();
        let first = genesis.get(parameter.number).unwrap_or_default();
        rows.push(ParameterRow {
            number: parameter.number,
            name: parameter.name.into(),
            value: Amount(value),
            text: parameters::show(parameter, value),
            unit: parameters::unit(parameter).into(),
            genesis: parameters::show(parameter, first),
            class: Authority::named(state.deciding_class(parameter.class).name()),
        });
    }

    let own = app.now().uid().and_then(|uid| state.participant(uid));
    let scorer = app.context.view.worker().filter(|worker| {
        own.is_some_and(|own| own.role == ganglion_types::Role::Validator)
            && matches!(*worker.state().borrow(), WorkerState::Ready(_))
    });
    let marking_conflicts = scorer.map(|worker| {
        [WEIGH, LIVE_DATA]
            .into_iter()
            .filter(|feature| worker.has_feature(feature))
            .map(Into::into)
            .collect()
    });

    let descriptions = descriptions(state.parameters(), &genesis);
    Json(InForce {
        epoch: state.next_epoch().get(),
        parameters: rows,
        task_params: state.task_params().map(params_json),
        task_params_genesis: state.manifest().task.params.as_ref().map(params_json),
        descriptions,
        marking_conflicts,
    })
}

fn descriptions(now: &Parameters, genesis: &Parameters) -> Vec<ParameterDescription> {
    let mut all: Vec<_> =
        DECLARATIONS.iter().filter(|parameter| parameter.get(now).is_some()).collect();
    all.sort_by_key(|parameter| parameter.topic);
    let on = all.iter().filter(|parameter| {
        parameter.get(now) != parameter.off() || parameter.get(genesis) != parameter.off()
    });
    let used_tables: Vec<&str> = on.map(|parameter| parameter.table).collect();
    let describe = |parameter: &Declaration| ParameterDescription {
        number: parameter.number,
        topic: parameter.topic.title().into(),
        meaning: parameter.about.into(),
        bounds: parameter.bounds.text.into(),
        in_use: !parameter.is_in_optional_table() || used_tables.contains(&parameter.table),
        duration_ms: duration_ms(parameter, now),
    };
    all.into_iter().map(describe).collect()
}
