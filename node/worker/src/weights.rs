//! The call with which a validator's worker sets its own weights.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use tokio::time::Instant;

use crate::protocol::Request;
use crate::queue::Class;
use crate::{WorkerError, WorkerHandle, printable};

/// Maximum number of characters of an invalid hotkey or weight quoted in an error.
const QUOTE_CHARS_MAX: usize = 64;

/// A miner in a [`Weigh`].
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct WeighedMiner {
    /// The miner's uid.
    pub uid: u16,
    /// SS58 address.
    pub hotkey: String,
    /// The epoch in which the miner got its uid; its first round is in the next epoch.
    pub registered_at: u64,
    /// The miner's mean score in this round, 0 to 1; `None` if none of its answers has a score.
    pub score: Option<f64>,
}

impl WeighedMiner {
    /// Creates a miner entry.
    pub const fn new(uid: u16, hotkey: String, registered_at: u64, score: Option<f64>) -> Self {
        Self { uid, hotkey, registered_at, score }
    }
}

/// `weigh`: give the miners their weights, after a round is scored.
#[derive(Clone, Debug, Serialize)]
pub struct Weigh {
    /// All miners, by uid.
    pub miners: Vec<WeighedMiner>,
    /// The hotkey of the subnet's burn uid, SS58.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub burn_hotkey: Option<String>,
    /// Minimum number of entries in a non-empty weight table, including zeros.
    pub min_weights: usize,
}

/// Reply to `weigh`.
#[derive(Debug, Deserialize)]
pub(crate) struct WeighReply {
    /// Required, so that a reply without this key is not mistaken for `null`.
    #[serde(deserialize_with = "Option::deserialize")]
    weights: Option<BTreeMap<String, Box<RawValue>>>,
}

impl Weigh {
    /// Creates a call. `min_allowed_weights` is capped at the number of hotkeys that can be
    /// weighted.
    pub fn new(
        miners: Vec<WeighedMiner>,
        burn_hotkey: Option<String>,
        min_allowed_weights: usize,
    ) -> Self {
        let call = Self { miners, burn_hotkey, min_weights: 0 };
        Self { min_weights: min_allowed_weights.min(call.hotkeys().len()), ..call }
    }

    fn hotkeys(&self) -> BTreeSet<&str> {
        let miners = self.miners.iter().map(|miner| miner.hotkey.as_str());
        miners.chain(self.burn_hotkey.as_deref()).collect()
    }

    /// Validates a reply, and returns its weights or the first rule that it violates.
    pub(crate) fn check(&self, reply: WeighReply) -> Result<Option<Vec<(String, f64)>>, String> {
        let Some(table) = reply.weights else { return Ok(None) };
        let known = self.hotkeys();
        let mut weights = Vec::new();
        let quote = |text: &str| printable(text.as_bytes(), QUOTE_CHARS_MAX);
        for (hotkey, value) in table {
            if !known.contains(hotkey.as_str()) {
                return Err(format!(
                    "unknown hotkey \"{}\": name only the hotkeys in the call's `miners` and `burn_hotkey`",
                    quote(&hotkey)
                ));
            }
            let Some(weight) = value.get().parse::<f64>().ok().filter(is_weight) else {
                let shown = match value.get() {
                    "null" => "null, NaN or infinite".into(),
                    other => quote(other),
                };
                return Err(format!(
                    "the weight of {hotkey} is {shown}, but must be a finite number of at least 0"
                ));
            };
            // `abs` turns -0.0 into 0.0.
            weights.push((hotkey, weight.abs()));
        }
        if !weights.is_empty() && weights.len() < self.min_weights {
            return Err(format!(
                "too few entries: {}, and min_allowed_weights requires {}; a weight of 0 counts",
                weights.len(),
                self.min_weights
            ));
        }
        Ok(Some(weights))
    }
}

fn is_weight(value: &f64) -> bool {
    value.is_finite() && *value >= 0.0
}

impl WorkerHandle {
    /// Asks a scorer with the feature `weigh` for a weight per hotkey, by `deadline`. `None` keeps its
    /// last weights, and an empty table withdraws them.
    ///
    /// # Errors
    /// Any [`WorkerError`] but `Busy`. [`WorkerError::Malformed`] for an unknown hotkey, a value that
    /// is negative or not a finite number, and too few entries.
    pub async fn weigh(
        &self,
        call: Weigh,
        deadline: Instant,
    ) -> Result<Option<Vec<(String, f64)>>, WorkerError> {
        let limit = deadline.saturating_duration_since(Instant::now());
        let reply = self.ask(Request::Weigh(call.clone()), limit, Class::Round).await?;
        call.check(reply).map_err(|what| WorkerError::Malformed { method: "weigh", what })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::{LINE_BYTES_MAX, read_reply};

    fn call(min_allowed_weights: usize) -> Weigh {
        let miner = |hotkey: &str| WeighedMiner::new(1, hotkey.into(), 0, None);
        Weigh::new(vec![miner("a"), miner("b")], Some("burn".into()), min_allowed_weights)
    }

    fn checked(call: &Weigh, result: &str) -> Result<Option<Vec<(String, f64)>>, String> {
        let line = format!(r#"{{"id":1,"result":{result}}}"#);
        let result = read_reply(line.as_bytes()).expect("a reply").1.expect("a result");
        call.check(crate::values::read("weigh", &result).map_err(|error| error.to_string())?)
    }

    #[test]
    fn a_table_may_name_miners_and_the_burn_hotkey_or_be_empty_or_null() {
        let table = checked(&call(3), r#"{"weights": {"a": 7e3, "b": -0.0, "burn": 0.5}}"#);
        let expected = [("a", 7_000.0), ("b", 0.0), ("burn", 0.5)];
        assert_eq!(table, Ok(Some(expected.map(|(key, value)| (key.to_owned(), value)).into())));
        assert_eq!(checked(&call(3), r#"{"weights":{}}"#), Ok(Some(Vec::new())));
        assert_eq!(checked(&call(3), r#"{"weights":null}"#), Ok(None));
    }

    #[test]
    fn a_refused_result_names_the_cause() {
        for (result, cause) in [
            (r#"{"weights":{"a":1,"\u001b[2Jc":1}}"#, "unknown hotkey"),
            (r#"{"weights":{"a":1,"b":NaN}}"#, "the weight of b is null, NaN or infinite"),
            (r#"{"weights":{"a":1,"b":-Infinity}}"#, "the weight of b is null, NaN or infinite"),
            (r#"{"weights":{"a":1,"b":1e999}}"#, "the weight of b is 1e999"),
            (r#"{"weights":{"a":1,"b":-0.5}}"#, "the weight of b is -0.5"),
            (r#"{"weights":{"a":1,"b":"1"}}"#, "the weight of b is \"1\""),
            (r#"{"weights":{"a":1}}"#, "too few entries: 1, and min_allowed_weights requires 2"),
            (r#"{"a":1,"b":1}"#, "missing field `weights`"),
            (r#"{"weights":[1,1]}"#, "expected a map"),
        ] {
            let error = checked(&call(2), result).expect_err(result);
            assert!(error.contains(cause) && !error.contains('\u{1b}'), "{result}: {error}");
        }
    }

    #[test]
    fn min_weights_is_capped_at_the_number_of_hotkeys() {
        assert_eq!(call(100).min_weights, 3);
    }

    #[test]
    fn the_miners_of_the_largest_subnet_fit_a_line() {
        let miner = WeighedMiner::new(4_095, "5".repeat(48), u64::MAX, Some(0.123_456));
        let call = Request::Weigh(Weigh::new(vec![miner; 4_096], None, 1));
        assert!(serde_json::to_vec(&call).expect("writes").len() < LINE_BYTES_MAX - 4_096);
    }
}
