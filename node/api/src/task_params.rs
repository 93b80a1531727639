//! Task parameters as JSON.

use ganglion_types::{ParamValue, TaskParams};
use serde_json::Value;

/// Converts task parameters to JSON for workers, omitting the entry that names the subnet's
/// package.
#[must_use]
pub fn worker_params(params: &TaskParams) -> Value {
    params_json(&ganglion_types::package::without_package(params))
}

/// Converts task parameters to JSON.
#[must_use]
pub fn params_json(params: &TaskParams) -> Value {
    fn json(value: &ParamValue) -> Value {
        match value {
            ParamValue::Text(text) => text.as_str().into(),
            ParamValue::Integer(integer) => (*integer).into(),
            ParamValue::Boolean(boolean) => (*boolean).into(),
            ParamValue::Array(values) => values.iter().map(json).collect(),
            ParamValue::Table(table) => params_json(table),
        }
    }
    params.0.iter().map(|(key, value)| (key.clone(), json(value))).collect()
}
