//! `GET /v1/openapi.json`: the OpenAPI document, for client generators.
//!
//! The document is generated from the route annotations, so every route is described.
//! `docs/openapi.json` is a checked-in copy.

use std::sync::LazyLock;

use axum::http::header;
use axum::response::IntoResponse;
use ganglion_api::types::ErrorBody;
use utoipa::openapi::path::{Operation, PathItem};
use utoipa::openapi::security::{Http, HttpAuthScheme, SecurityScheme};
use utoipa::openapi::{Content, Info, OpenApi, Paths, Ref, Response, ResponseBuilder};
use utoipa::{PartialSchema as _, ToSchema as _};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::openapi_forms::{bound_tuples, mark_binary_bodies};
use crate::health;

/// Name of the bearer token's security scheme, as used in the routes' annotations.
const TOKEN: &str = "token";
/// Version of the interface, not of the program.
const VERSION: &str = "1";
const DESCRIPTION: &str = "\
Query a node of a Ganglion subnet, and submit operations and tasks. Amounts are in rao: a number up to 2^53, a string \
above that. Fractions are integers from 0 to 65535, keys SS58 addresses, hashes lower-case hexadecimal, times Unix \
milliseconds. Fields may be added within version 1; none is removed or changes its meaning. See docs/API.md.";

/// This OpenAPI document.
#[utoipa::path(
    get, path = "/openapi.json", operation_id = "openapi", tag = "node",
    responses((status = 200, description = "An OpenAPI 3.1 document.", body = serde_json::Value))
)]
pub(crate) async fn get() -> impl IntoResponse {
    static TEXT: LazyLock<String> = LazyLock::new(|| text(&document()));
    ([(header::CONTENT_TYPE, "application/json")], TEXT.as_str())
}

/// Serializes the document as it is served.
#[must_use]
pub(crate) fn text(document: &OpenApi) -> String {
    // Serialization cannot fail, because all map keys are strings.
    let mut text = document.to_pretty_json().unwrap_or_default();
    text.push('\n');
    text
}

/// Builds the OpenAPI document.
#[must_use]
pub(crate) fn document() -> OpenApi {
    let mut info = Info::new("Ganglion node", VERSION);
    info.description = Some(DESCRIPTION.into());
    let base = OpenApi::new(info, Paths::new());
    let health = OpenApiRouter::new()
        .routes(routes!(health::live))
        .routes(routes!(health::ready))
        .routes(routes!(super::super::metrics));
    let routes = OpenApiRouter::with_openapi(base).merge(health).nest("/v1", super::documented());
    let mut document = routes.into_openapi();
    let mut scheme = Http::new(HttpAuthScheme::Bearer);
    scheme.description = Some("The contents of `api.token` in the node's data directory.".into());
    let components = document.components.get_or_insert_default();
    components.add_security_scheme(TOKEN, SecurityScheme::Http(scheme));
    components.schemas.insert(ErrorBody::name().into(), ErrorBody::schema());
    components.schemas.values_mut().for_each(bound_tuples);

    for (path, item) in &mut document.paths.paths {
        operations(item).for_each(mark_binary_bodies);
        // The health and metrics routes have their own response formats.
        if path.starts_with("/v1/") {
            operations(item).for_each(add_error_response);
        }
    }
    document
}

fn operations(item: &mut PathItem) -> impl Iterator<Item = &mut Operation> {
    [&mut item.get, &mut item.post].into_iter().flatten()
}

/// Adds the default response, which describes the body of every status from 400 up.
fn add_error_response(operation: &mut Operation) {
    let body = Content::new(Some(Ref::from_schema_name(ErrorBody::name())));
    let response: Response = ResponseBuilder::new()
        .description("Error. The body contains a code, a message and a hint.")
        .content("application/json", body)
        .build();
    operation.responses.responses.insert("default".into(), response.into());
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const COPY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/openapi.json");
    const GUIDE: &str = include_str!("../../../../docs/API.md");

    #[test]
    fn the_openapi_reference_is_current() {
        let served = text(&document());
        if std::env::var_os("GANGLION_REFERENCE").is_some() {
            std::fs::write(COPY, &served).unwrap();
        }
        let copy = std::fs::read_to_string(COPY).unwrap_or_default();
        let differs = served.lines().zip(copy.lines()).find(|(served, copy)| served != copy);
        assert!(
            served == copy,
            "docs/openapi.json is out of date, first at {differs:?}; regenerate it with\n\
             GANGLION_REFERENCE=1 cargo test --workspace --lib --test it -- reference"
        );
    }

    #[test]
    fn every_operation_has_a_unique_id_and_a_summary() {
        let mut document = document();
        let mut names = BTreeSet::new();
        for (path, item) in &mut document.paths.paths {
            for operation in operations(item) {
                let name = operation.operation_id.clone().unwrap_or_default();
                assert!(names.insert(name.clone()), "{path}: {name:?} is not unique");
                let summary = operation.summary.clone().unwrap_or_default();
                assert!(summary.len() > 10, "{path} has no summary");
            }
        }
        assert!(names.len() > 28, "{names:?}");
    }

    #[test]
    fn the_guide_names_the_same_routes() {
        let mut served = BTreeSet::new();
        for (path, item) in &document().paths.paths {
            for (method, operation) in [("GET", &item.get), ("POST", &item.post)] {
                if operation.is_some() {
                    served.insert(format!("{method} {path}"));
                }
            }
        }
        let code = GUIDE.split('`').skip(1).step_by(2);
        let route = |code: &str| code.split('?').next().unwrap_or_default().to_owned();
        let listed: BTreeSet<String> = code
            .filter(|code| code.starts_with("GET /") || code.starts_with("POST /"))
            .map(route)
            .collect();
        assert_eq!(served, listed, "the served routes differ from those in docs/API.md");
    }
}
