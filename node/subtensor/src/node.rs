//! What the endpoint needs of its surroundings.

use ganglion_api::ApiError;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// A node's API, the key that signs records, and the log. All methods may block.
pub trait Node: std::fmt::Debug + Send + Sync {
    /// Answers a `GET` route.
    fn get(&self, path: &str) -> Result<Value, ApiError>;

    /// Answers `POST /v1/weights`.
    fn set_weights(&self, body: &Value) -> Result<Value, ApiError>;

    /// Signs and sends a record, without waiting for its certificate. An empty value deletes it.
    fn set_record(&self, name: &str, value: &[u8]) -> Result<(), String>;

    /// Shows a line to the operator.
    fn warn(&self, text: &str);
}

pub(crate) fn get<T: DeserializeOwned>(node: &dyn Node, path: &str) -> Result<T, ApiError> {
    parse(path, node.get(path)?)
}

pub(crate) fn parse<T: DeserializeOwned>(path: &str, value: Value) -> Result<T, ApiError> {
    serde_json::from_value(value)
        .map_err(|error| ApiError::Foreign { base: path.into(), reason: error.to_string() })
}
