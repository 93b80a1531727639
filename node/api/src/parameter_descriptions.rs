//! The descriptions that `GET /v1/parameters` gives beside the values.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::types::InForce;

/// The meaning of one parameter.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ParameterDescription {
    /// The number that identifies the parameter in a revision.
    pub number: u32,
    /// The heading under which the parameter is shown.
    pub topic: String,
    /// The parameter's effect.
    pub meaning: String,
    /// The parameter's bounds, in words.
    pub bounds: String,
    /// False if the parameter's optional table is disabled now and was disabled at genesis.
    pub in_use: bool,
    /// If the value is a positive number of epochs, their nominal duration; otherwise `null`.
    pub duration_ms: Option<u64>,
}

impl InForce {
    /// Returns the nominal duration of the parameter with this number, if it has one.
    #[must_use]
    pub fn duration_ms(&self, number: u32) -> Option<u64> {
        self.descriptions.iter().find(|entry| entry.number == number)?.duration_ms
    }
}
