//! The descriptions that `GET /v1/parameters` gives beside the values.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::InForce;

/// `GET /v1/parameters`, with a description of each parameter.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ParametersReport {
    /// The values.
    #[serde(flatten)]
    pub in_force: InForce,
    /// By topic, in the order of display.
    #[serde(default)]
    pub descriptions: Vec<ParameterDescription>,
    /// The features of this validator's worker that rule out cross-marking. Null on other nodes, and
    /// while the worker is not ready.
    #[serde(default)]
    pub marking_conflicts: Option<Vec<String>>,
}

/// The meaning of one parameter.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ParameterDescription {
    /// Its number in a revision.
    pub number: u32,
    /// The heading under which it is shown.
    pub topic: String,
    /// Its effect.
    pub meaning: String,
    /// Its bounds, in words.
    pub bounds: String,
    /// False if it is in an optional table that is off, and was off at genesis.
    pub in_use: bool,
    /// For a number of epochs above 0, its nominal duration; otherwise `null`.
    pub duration_ms: Option<u64>,
}

impl ParametersReport {
    /// The nominal duration of the parameter with this number, if it has one.
    #[must_use]
    pub fn duration_ms(&self, number: u32) -> Option<u64> {
        self.descriptions.iter().find(|one| one.number == number)?.duration_ms
    }
}
