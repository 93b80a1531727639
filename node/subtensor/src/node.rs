//! The endpoint's interface to its node.

use ganglion_api::ApiError;
use ganglion_api::own_weights::OwnWeights;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::endpoint::Aliases;

/// Access to a node's HTTP API, to the key that signs records, and to the log. All methods may
/// block.
pub trait Node: std::fmt::Debug + Send + Sync {
    /// Sends a `GET` request to the node.
    fn get(&self, path: &str) -> Result<Value, ApiError>;

    /// Sends `POST /v1/weights` to the node.
    fn set_weights(&self, body: &Value) -> Result<OwnWeights, ApiError>;

    /// Signs and sends a record, without waiting for its certificate. An empty value deletes it.
    fn set_record(&self, name: &str, value: &[u8]) -> Result<(), String>;

    /// Returns the current aliases, or `None` to keep the last ones.
    fn aliases(&self) -> Option<Aliases> {
        None
    }

    /// Shows a warning to the operator.
    fn warn(&self, text: &str);
}

pub(crate) fn get<T: DeserializeOwned>(node: &dyn Node, path: &str) -> Result<T, ApiError> {
    parse(path, node.get(path)?)
}

pub(crate) fn parse<T: DeserializeOwned>(path: &str, value: Value) -> Result<T, ApiError> {
    serde_json::from_value(value)
        .map_err(|error| ApiError::Foreign { base: path.into(), reason: error.to_string() })
}
