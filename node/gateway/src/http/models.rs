//! The `/v1/models` routes. A chat or embeddings subnet has one model, and any other subnet has
//! none.

use axum::http::StatusCode;
use ganglion_openai::Route;
use serde_json::{Value, json};

use super::ApiError;
use crate::Subnet;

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
pub(super) fn get(subnet: &Subnet, name: Option<&str>) -> Result<Value, ApiError> {
    let Some(name) = name else {
        return Ok(
            json!({"object": "list", "data": Vec::from_iter(has_model(subnet).then(|| model(subnet)))}),
        );
    };
    check(subnet, &percent_encoding::percent_decode_str(name).decode_utf8_lossy(), None)?;
    Ok(model(subnet))
}

/// Checks that the subnet serves a model of this name, on `route` if one is given.
pub(super) fn check(subnet: &Subnet, name: &str, route: Option<Route>) -> Result<(), ApiError> {
    let message = if !has_model(subnet) {
        format!(
            "this subnet's task type is {}, which has no OpenAI model; use POST /v1/tasks",
            subnet.task
        )
    } else if let Some(route) = route.filter(|route| route.task() != subnet.task) {
        format!("this subnet's task type is {}, so it does not serve {}", subnet.task, route.path())
    } else if name != subnet.model {
        format!("there is no such model; this subnet serves {:?}", subnet.model)
    } else {
        return Ok(());
    };
    Err(ApiError::new(StatusCode::NOT_FOUND, "model_not_found", message).at("model"))
}
