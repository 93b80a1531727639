//! The JSON-encoded details of a validator's report on a submission (`docs/spec/submissions.md`,
//! "Reports").

use ganglion_api::scoreboard::MetricValue;
use ganglion_worker::reasons::{REASONS_MAX, shortened};
use ganglion_worker::{Better, METRICS_MAX, Measure};
use serde::{Deserialize, Serialize};

/// Maximum size of the encoded details, in bytes.
const DETAILS_BYTES: usize = 8 << 10;

/// The scorer's reasons in one round, each with the number of tasks that it applies to.
pub(crate) type CountedReasons = Vec<(String, u32)>;

/// The decoded `details` field of a submission report. Scores are in millionths.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Details {
    /// The submission's mean score during its trial, excluding later rounds as leader.
    pub(crate) trial_score: Option<i64>,
    /// The moving average of the score.
    pub(crate) recent_score: Option<i64>,
    pub(crate) metrics: Vec<Measure>,
    /// Whether the metrics leave out a task that the submission failed.
    pub(crate) has_gaps: bool,
    pub(crate) problem_code: Option<String>,
    /// The scorer's most recent explanations, with their epoch. Sent only to the submission's
    /// author.
    pub(crate) reasons: Option<(u64, CountedReasons)>,
}

impl Details {
    /// Decodes a peer's details and truncates lists and texts to their limits. Returns `None` if
    /// `bytes` is empty, oversized or invalid.
    pub(crate) fn read(bytes: &[u8]) -> Option<Self> {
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

/// Decodes a peer's report details and returns their metrics. Exposed for the fuzz targets.
#[must_use]
pub fn reported_metrics(bytes: &[u8]) -> Vec<Measure> {
    Details::read(bytes).unwrap_or_default().metrics
}

pub(crate) fn metric_value(Measure { name, unit, better, value }: Measure) -> Option<MetricValue> {
    MetricValue::new(name, unit, better.name().into(), value)
}

pub(super) fn measure(metric: &MetricValue) -> Measure {
    Measure {
        name: metric.name.clone(),
        unit: metric.unit.clone(),
        better: if metric.better == Better::Lower.name() { Better::Lower } else { Better::Higher },
        value: metric.value.as_f64().unwrap_or_default(),
    }
}
