//! The `/v1/models` routes. A chat or embeddings subnet has one model per track, and any other
//! subnet has none.

use axum::http::StatusCode;
use ganglion_openai::Route;
use serde_json::{Value, json};

use super::ApiError;
use crate::{Dispatcher, Subnet};

pub(super) fn has_model(subnet: &Subnet) -> bool {
    Route::ALL.iter().any(|route| route.task() == subnet.task)
}

fn model(subnet: &Subnet) -> Value {
    let mut model = json!({"id": subnet.model, "object": "model", "created": subnet.created, "owned_by": "ganglion"});
    if let Some(tokens) = subnet.context_length {
        model["context_length"] = tokens.into();
    }
    model
}

/// Returns the model with the percent-encoded `name`, or the list of models if `name` is `None`.
pub(super) fn get(dispatcher: &Dispatcher, name: Option<&str>) -> Result<Value, ApiError> {
    let Some(name) = name else {
        let tracks = dispatcher.by_track().into_iter().map(|track| track.subnet());
        let models = tracks.filter(|track| has_model(track)).map(|track| model(&track));
        return Ok(json!({"object": "list", "data": Vec::from_iter(models)}));
    };
    let name = percent_encoding::percent_decode_str(name).decode_utf8_lossy();
    Ok(model(&select(dispatcher, &name, None)?.subnet()))
}

/// Returns the dispatcher for the model or track of this name, which must be served on `route` if
/// one is given.
pub(super) fn select(
    dispatcher: &Dispatcher,
    name: &str,
    route: Option<Route>,
) -> Result<Dispatcher, ApiError> {
    let subnet = dispatcher.subnet();
    let tracks = dispatcher.by_track();
    let listed = tracks
        .iter()
        .find(|track| track.subnet().model == name || track.track_name() == Some(name));
    // A name that several tracks share is not listed, but clients may have used it before they did.
    let sharing = || {
        tracks.iter().find(|track| track.track().is_some_and(|track| track.params["model"] == name))
    };

    let message = if !has_model(&subnet) {
        format!(
            "this subnet's task type is {}, which has no OpenAI model; use POST /v1/tasks",
            subnet.task
        )
    } else if let Some(route) = route.filter(|route| route.task() != subnet.task) {
        format!("this subnet's task type is {}, so it does not serve {}", subnet.task, route.path())
    } else if let Some(track) = listed.or_else(sharing) {
        return Ok(track.clone());
    } else {
        let names = tracks.iter().map(|track| format!("{:?}", track.subnet().model));
        format!("there is no such model; this subnet serves {}", Vec::from_iter(names).join(", "))
    };
    Err(ApiError::new(StatusCode::NOT_FOUND, "model_not_found", message).at("model"))
}
