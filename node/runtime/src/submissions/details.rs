//! The part of a report that travels as JSON (`docs/spec/submissions.md`, "Reports").

use ganglion_api::scoreboard::MetricValue;
use ganglion_worker::internal::{METRICS_MAX, Measure};
use ganglion_worker::reasons::{REASONS_MAX, shortened};
use serde::{Deserialize, Serialize};

/// Maximum size of the JSON.
const DETAILS_BYTES: usize = 8 << 10;

/// The scorer's reasons in one round, each with the number of tasks that it applies to.
pub(super) type CountedReasons = Vec<(String, u32)>;

/// Scores are millionths.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Details {
    /// The mean score in the trial alone.
    pub(super) trial_score: Option<i64>,
    /// The moving average of the score.
    pub(super) recent_score: Option<i64>,
    pub(super) metrics: Vec<Measure>,
    pub(super) problem_code: Option<String>,
    /// The last round that had reasons, with its epoch. It is sent only to the author.
    pub(super) reasons: Option<(u64, CountedReasons)>,
}

impl Details {
    /// Reads a peer's details within their bounds. Returns `None` if it sent none or invalid ones.
    pub(super) fn read(bytes: &[u8]) -> Option<Self> {
        let bytes = Some(bytes).filter(|bytes| bytes.len() <= DETAILS_BYTES)?;
        let mut details: Self = serde_json::from_slice(bytes).ok()?;
        details.metrics.retain(Measure::is_valid);
        details.metrics.truncate(METRICS_MAX);
        details.metrics.shrink_to_fit();
        details.problem_code = details.problem_code.as_deref().map(shortened);
        if let Some((_, reasons)) = &mut details.reasons {
            reasons.truncate(REASONS_MAX);
            reasons.iter_mut().for_each(|(text, _)| *text = shortened(text));
        }
        Some(details)
    }
}

/// Reads a peer's details as a node does, and returns their metrics. For the targets in `fuzz/`.
#[must_use]
pub fn reported_metrics(bytes: &[u8]) -> Vec<Measure> {
    Details::read(bytes).unwrap_or_default().metrics
}

pub(super) fn metric_value(Measure { name, unit, better, value }: Measure) -> Option<MetricValue> {
    MetricValue::new(name, unit, better.name().into(), value)
}
