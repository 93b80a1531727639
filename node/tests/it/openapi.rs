//! Checks that every route in the OpenAPI document exists and that its responses match the schema.

use std::collections::BTreeSet;

use ganglion_types::{Canonical as _, Operation, Rao, ids::hex};
use serde_json::json;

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
    let token = ganglion::http::ApiToken::new("0123456789abcdef0123").unwrap();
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
