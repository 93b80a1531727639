//! Validates responses against a node's OpenAPI document.

use serde_json::{Value, json};

/// A node's OpenAPI document.
pub(crate) struct Document(pub(crate) Value);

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
    pub(crate) fn schema(&self, method: &str, path: &str, status: u16) -> Value {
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
    pub(crate) fn assert_schema_is_strict(&self, method: &str, path: &str, status: u16) {
        let schema = self.schema(method, path, status);
        let validator = jsonschema::validator_for(&schema).unwrap();
        assert!(
            !validator.is_valid(&json!({"a": []})),
            "{method} {path} has a schema that accepts anything"
        );
    }
}
