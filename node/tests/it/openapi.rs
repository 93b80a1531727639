//! Checks that every route in the OpenAPI document exists and that its responses match the schema.

use std::collections::BTreeSet;

use ganglion_types::{Canonical as _, Operation, Rao, ids::hex};
use serde_json::{Value, json};

use crate::http::{get, post, subnet_with_history};
use crate::support::openapi::Document;
use crate::support::world::{World, coldkey, hotkey};

pub(crate) fn document(world: &World) -> Document {
    let (status, head, text) = get(world, "/v1/openapi.json");
    assert_eq!(status, 200);
    assert!(head.contains("content-type: application/json"), "{head}");
    Document::new(&text)
}

/// Substitutes test values for the parameters of a documented path.
pub(crate) fn filled(path: &str, operation: &str) -> String {
    let values = [
        ("{epoch}", "2".to_owned()),
        ("{hotkey}", hotkey(3).to_string()),
        ("{coldkey}", coldkey(3).to_string()),
        ("{participant}", "3".to_owned()),
        ("{part}", "0".to_owned()),
        ("/prizes/pay", "/prizes/pay?uid=3".to_owned()),
        ("{digest}", "0".repeat(64)),
        ("{stage}", "participants".to_owned()),
        ("{id}", operation.to_owned()),
    ];
    values.iter().fold(path.to_owned(), |path, (name, value)| path.replace(name, value))
}

/// Routes without a JSON schema: plain text, and formats that are specified elsewhere.
const WITHOUT_SCHEMA: [&str; 4] =
    ["/healthz", "/metrics", "/v1/openapi.json", "/v1/epochs/{epoch}/proof/{hotkey}"];

#[test]
fn every_response_matches_its_schema() {
    let world = subnet_with_history();
    let document = document(&world);
    let amount = Rao::new(Rao::PER_UNIT);
    let item = world.operation(1, 0, Operation::Transfer { to: coldkey(3), amount });
    let id = item.id().to_hex();
    let mut seen = BTreeSet::new();
    for (method, path) in document.operations().into_iter().filter(|(method, _)| method == "get") {
        let (status, head, body) = get(&world, &filled(&path, &id));
        let is_absent = ["/v1/registry", "/v1/weights"].contains(&path.as_str());
        let is_disabled = path.starts_with("/v1/anchors") || is_absent;
        let is_disabled = is_disabled || path.starts_with("/v1/package");
        let is_disabled = is_disabled || path.starts_with("/v1/downloads/");
        let expected = if is_disabled { 404 } else { 200 };
        // The test subnet is not a competition.
        let expected = if path.starts_with("/v1/submissions") { 422 } else { expected };
        // The test node does not sign, so it is not ready.
        let expected = if path == "/readyz" { 503 } else { expected };
        assert_eq!(status, expected, "{path}: {body}");
        if WITHOUT_SCHEMA.contains(&path.as_str()) {
            continue;
        }
        assert!(head.contains("content-type: application/json"), "{path}: {head}");
        document.check(&method, &path, (status, &body));
        document.assert_schema_is_strict(&method, &path, status);
        seen.insert(path);
    }
    assert!(seen.len() > 20, "{seen:?}");

    let kind = "application/json";
    let operation = json!({"item": hex(&item.to_bytes())}).to_string();
    for (path, body, expected) in [
        ("/v1/ops/check", operation.as_str(), 200),
        ("/v1/ops/check", "{}", 400),
        ("/v1/ops", operation.as_str(), 202),
        ("/v1/tasks", r#"{"input": [1]}"#, 200),
        ("/v1/tasks", r#"{"input": "signed", "omit_output": true}"#, 200),
        ("/v1/tasks", r#"{"input": [1], "miners": 17}"#, 400),
        ("/v1/forks", "{}", 400),
        ("/v1/weights", r#"{"weights": {}}"#, 409),
        ("/v1/anchors/retry", "{}", 404),
    ] {
        let (status, _, body) = post(&world, path, kind, body);
        assert_eq!(status, expected, "{path}: {body}");
        document.check("post", path, (status, &body));
    }
    let (status, _, body) = get(&world, &format!("/v1/ops/{id}"));
    document.check("get", "/v1/ops/{id}", (status, &body));
}

#[test]
fn documented_security_matches_token_checks() {
    let token = ganglion_api::ApiToken::new("0123456789abcdef0123").unwrap();
    let world = World::guarded(token);
    let document = document(&world);
    for (method, path) in document.operations() {
        let documented = document.0["paths"][&path][&method]["security"].is_array();
        let enforced = match method.as_str() {
            "post" => post(&world, &path, "application/json", "{}").0 == 401,
            _ => get(&world, &filled(&path, &"0".repeat(64))).0 == 401,
        };
        assert_eq!(documented, enforced, "{method} {path}");
    }
}

/// Whatever number fits a parameter's schema must be read, and the next one beyond a bound must not.
#[test]
fn documented_bounds_of_parameters_are_those_that_the_node_enforces() {
    let world = subnet_with_history();
    let document = document(&world);
    let mut bounded = 0;
    for (method, path) in document.operations().into_iter().filter(|(method, _)| method == "get") {
        let parameters = document.0["paths"][&path][&method]["parameters"].as_array();
        for parameter in parameters.into_iter().flatten() {
            let (name, schema) = (parameter["name"].as_str().unwrap(), &parameter["schema"]);
            if schema["type"] != "integer" {
                continue;
            }
            let is_refused = |value: i128| {
                let path = path.replace(&format!("{{{name}}}"), &value.to_string());
                let mut address = filled(&path, &"0".repeat(64));
                if parameter["in"] == "query" {
                    // The parameter under test replaces any query that `filled` has added.
                    let route = address.split('?').next().unwrap();
                    address = format!("{route}?{name}={value}");
                }
                get(&world, &address).0 == 400
            };

            let least = i128::from(schema["minimum"].as_u64().unwrap());
            assert!(is_refused(least - 1), "{path}: {name} below its minimum");
            let Some(most) = schema["maximum"].as_u64().map(i128::from) else {
                assert_ne!(schema["format"], "int32", "{path}: {name} is narrow, but unbounded");
                continue;
            };
            assert!(!is_refused(least) && !is_refused(most), "{path}: {name} at its bounds");
            assert!(is_refused(most + 1), "{path}: {name} above its maximum");
            bounded += 1;
        }
    }
    assert!(bounded >= 10, "{bounded}");
}

#[test]
fn the_document_has_the_forms_that_generators_need() {
    fn check(schema: &Value) {
        assert_ne!(schema["items"], false, "{schema}");
        if let Some(tuple) = schema["prefixItems"].as_array() {
            assert_eq!(schema["minItems"], tuple.len(), "{schema}");
            assert_eq!(schema["maxItems"], tuple.len(), "{schema}");
        }
        if let Some(bytes) = schema.get("application/octet-stream") {
            assert_eq!(bytes["schema"]["format"], "binary", "{schema}");
        }
        schema.as_object().into_iter().flat_map(|fields| fields.values()).for_each(check);
        schema.as_array().into_iter().flatten().for_each(check);
    }

    let document = document(&World::new(&[50], 1));
    check(&document.0);
    assert_ne!(document.0["paths"]["/v1/anchors/retry"]["post"]["requestBody"]["required"], true);
}

/// The client's documentation names each route, so a route without a method shows here.
#[test]
fn the_client_has_a_method_for_each_route() {
    let for_browsers = ["/v1/events", "/v1/openapi.json", "/v1/downloads"];
    let client = include_str!("../../api/src/client/routes.rs");
    let document: serde_json::Value = include_str!("../../../docs/openapi.json").parse().unwrap();
    for path in document["paths"].as_object().unwrap().keys() {
        let has_method =
            [format!("\"{path}\";"), format!(" {path}`")].iter().any(|it| client.contains(it));
        assert!(has_method || for_browsers.iter().any(|it| path.starts_with(it)), "{path}");
    }
}
