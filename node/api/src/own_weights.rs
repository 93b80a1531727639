//! Types of `POST /v1/weights` and `GET /v1/weights`.

use std::collections::BTreeMap;

use ganglion_types::average::ONE;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A validator's weight vector: either `weights`, or `uids`, `values` and `epoch`. Values are at
/// least 0, in any scale.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SetWeights {
    /// A value for each hotkey, or linked hotkey, in SS58.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 0)]
    pub weights: Option<BTreeMap<String, Option<f64>>>,
    /// The uids that `values` are for.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 65_535)]
    pub uids: Option<Vec<u16>>,
    /// A value for each of `uids`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 0)]
    pub values: Option<Vec<Option<f64>>>,
    /// The `epoch` of the metagraph that `uids` are from.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<u64>,
    /// Number of epochs after the current one in which the vector is still published: 1 to
    /// 1,000,000, and by default 24 hours' worth.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 1_000_000)]
    pub valid_for: Option<u64>,
}

/// The weight vector that a validator publishes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OwnWeights {
    /// The first epoch in which the vector is published.
    pub from_epoch: u64,
    /// The last epoch in which the vector is published.
    pub valid_until: u64,
    /// The non-zero weights as submitted to the ledger, ordered by uid.
    pub entries: Vec<OwnWeight>,
    /// Entries of the request that were dropped; empty in the response to `GET`.
    pub dropped: Vec<DroppedWeight>,
}

/// One weight.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OwnWeight {
    /// The uid.
    pub uid: u16,
    /// The participant's linked hotkey if it has one, otherwise its own.
    pub hotkey: String,
    /// The weight; the largest is 65535.
    pub value: u16,
}

/// An entry that was dropped from the weight vector.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DroppedWeight {
    /// The uid.
    pub uid: u16,
    /// Why the entry was dropped. The wording may change.
    pub reason: String,
}

/// Scales values so that the largest is 10^9; `None` if one is negative or not finite.
#[must_use]
pub fn scale(values: &[f64]) -> Option<Vec<u64>> {
    if !values.iter().all(|value| value.is_finite() && *value >= 0.0) {
        return None;
    }
    let largest = values.iter().copied().fold(0.0, f64::max);
    // Without a value above 0 the quotient is NaN, which converts to 0.
    Some(values.iter().map(|value| (value / largest * ONE as f64).round() as u64).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_scale_gives_the_same_values() {
        for unit in [5e-324, 1.0, 1e307] {
            assert_eq!(scale(&[4.0 * unit, unit, 0.0]), Some(vec![ONE, ONE / 4, 0]));
        }
        assert_eq!(scale(&[0.0, -0.0]), Some(vec![0, 0]));
        for bad in [f64::NAN, f64::INFINITY, -1e-9] {
            assert_eq!(scale(&[1.0, bad]), None);
        }
    }
}
