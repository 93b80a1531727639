//! Checks that every route in the OpenAPI document exists and that its responses match the schema.

use std::collections::BTreeSet;

use ganglion_types::{Canonical as _, Operation, Rao, ids::hex};
use serde_json::{Value, json};

use crate::http::{get, post, subnet_with_history};
use crate::world::{World, coldkey, hotkey};

/// A node's OpenAPI document.
pub(crate) struct Document(Value);

impl Document {
    pub(crate) fn new(text: &str) -> Self {
        Self(serde_json::from_str(text).unwrap())
    }

    /// Lists the methods and paths, except for the event stream, whose response never ends.
    pub(crate) fn operations(&self) -> Vec<(String, String)> {
        let paths = self.0["paths"].as_object().unwrap();
        let methods = |(path, item): (&String, &Value)| {
            let methods = item.as_object().unwrap().keys();
            methods.map(|method| (method.clone(), path.clone())).collect::<Vec<_>>()
        };
        paths.iter().filter(|(path, _)| *path != "/v1/events").flat_map(methods).collect()
    }

    /// Returns a response's schema, including the components that it refers to.
    fn schema(&self, method: &str, path: &str, status: u16) -> Value {
        let responses = &self.0["paths"][path][method]["responses"];
        let documented = responses.get(status.to_string()).or_else(|| responses.get("default"));
        let documented =
            documented.unwrap_or_else(|| panic!("{method} {path} may not answer {status}"));
        let mut schema = documented["content"]["application/json"]["schema"].clone();
        assert!(schema.is_object(), "{method} {path}: no schema for {status}");
        schema["components"] = self.0["components"].clone();
        schema
    }

    /// Panics unless a response matches its schema.
    pub(crate) fn check(&self, method: &str, path: &str, (status, body): (u16, &str)) {
        let schema = self.schema(method, path, status);
        let body: Value = serde_json::from_str(body).unwrap();
        let validator = jsonschema::validator_for(&schema).unwrap();
        let errors: Vec<String> = validator
            .iter_errors(&body)
            .map(|error| format!("{}: {error}", error.instance_path()))
            .collect();
        assert!(errors.is_empty(), "{method} {path} answers {body:#}, but {errors:#?}");
    }

    /// Panics if a response's schema is so loose that it accepts an unrelated object.
    fn assert_schema_is_strict(&self, method: &str, path: &str, status: u16) {
        let schema = self.schema(method, path, status);
        let validator = jsonschema::validator_for(&schema).unwrap();
        assert!(
            !validator.is_valid(&json!({"a": []})),
            "{method} {path} has a schema that accepts anything"
        );
    }
}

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
