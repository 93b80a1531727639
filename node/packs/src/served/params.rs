//! The task parameters of the packs that use model servers.

use std::collections::BTreeMap;

use ganglion_types::{ParamValue, TaskParams};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A subnet's `[task.params]`. Keys that are not listed here are ignored.
///
/// Thresholds and `min_p` are in millionths. A token's *gap* is the log-probability of the
/// reference's likeliest token minus its own.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Params {
    /// The model name that clients request.
    pub model: Option<String>,
    /// Probes per miner, gateway and epoch.
    pub probes: u32,
    /// Number of answers verified per miner and round.
    pub verify: u32,
    /// Maximum length of a round's answers, in tokens.
    pub max_tokens: u32,
    /// Miners must not sample a token below this fraction of the likeliest token's probability.
    pub min_p: u32,
    /// Largest gap of one token of a greedy answer.
    pub token_gap: u32,
    /// Largest mean gap of 32 consecutive tokens of a greedy answer.
    pub window_gap: u32,
    /// How far a sampled token's gap may exceed what `min_p` allows.
    pub sampled_gap: u32,
    /// How far the mean gap of a miner's sampled tokens may exceed its expected value, beyond
    /// statistical noise.
    pub pooled_gap: u32,
    /// Largest cosine distance of an embedding.
    pub max_distance: u32,
    /// The minimum context length of the reference, in tokens.
    pub context_length: Option<u64>,
    /// The model's parameter count.
    pub parameters: Option<u64>,
    /// The SHA-256 of the model's weights file.
    pub weights_sha256: Option<String>,
    /// The SHA-256 of the model's chat template.
    pub chat_template_sha256: Option<String>,
}

impl Default for Params {
    fn default() -> Self {
        Self {
            model: None,
            probes: 1,
            verify: 2,
            max_tokens: 48,
            min_p: 50_000,
            token_gap: 1_000_000,
            window_gap: 60_000,
            sampled_gap: 750_000,
            pooled_gap: 50_000,
            max_distance: 10_000,
            context_length: None,
            parameters: None,
            weights_sha256: None,
            chat_template_sha256: None,
        }
    }
}

pub(crate) fn fraction(millionths: u32) -> f64 {
    f64::from(millionths) / 1e6
}

impl Params {
    /// Parses and validates the parameters.
    ///
    /// # Errors
    /// Returns a message that names the invalid parameter.
    pub fn parse(params: Option<&Value>) -> Result<Self, String> {
        let Some(params) = params.filter(|params| !params.is_null()) else {
            return Ok(Self::default());
        };
        let read: Self = serde_path_to_error::deserialize(params)
            .map_err(|error| format!("task parameter {error}"))?;
        for (key, value, least, most) in [
            ("probes", read.probes, 0, PROBES_MAX),
            ("verify", read.verify, 1, 1_024),
            ("max_tokens", read.max_tokens, 8, 4_096),
            ("min_p", read.min_p, 1_000, 1_000_000),
        ] {
            if !(least..=most).contains(&value) {
                return Err(format!("task parameter {key} must be {least} to {most}"));
            }
        }
        Ok(read)
    }

    /// Returns the defaults of `keys` as explicit values, so that a later release cannot change a
    /// subnet's rules.
    pub(crate) fn defaults(model: &str, keys: &[&str]) -> TaskParams {
        let all = serde_json::json!(Self::default());
        let numbers = keys
            .iter()
            .filter_map(|key| Some(((*key).to_owned(), ParamValue::Integer(all[key].as_i64()?))));
        let mut params: BTreeMap<_, _> = numbers.collect();
        params.insert("model".into(), ParamValue::Text(model.into()));
        TaskParams(params)
    }
}

const PROBES_MAX: u32 = 64;

/// Returns the name of a subnet's model: its parameter `model`, or else its task type.
#[must_use]
pub fn model_name<'a>(task: &'a str, params: &'a Value) -> &'a str {
    params["model"].as_str().unwrap_or(task)
}

/// Returns how many probes a validator sends to each miner through each gateway in one epoch.
#[must_use]
pub fn probes_per_epoch(params: &Value) -> u32 {
    let given = params["probes"].as_u64().and_then(|count| u32::try_from(count).ok());
    given.unwrap_or_else(|| Params::default().probes).min(PROBES_MAX)
}
