//! A subnet's own metrics, such as loss or latency. They are only shown, and never affect a score.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::lines::printable;

/// Maximum number of metrics of one submission.
pub const METRICS_MAX: usize = 8;
/// Maximum length of a name or a unit, in characters.
const LABEL_CHARS: usize = 32;
/// A value of this magnitude counts as infinite, because SDKs up to 0.6.0 send infinity as ±1e30.
const INFINITE: f64 = 1e30;
/// A mean is ruined only if it has this magnitude, and is [`RUINED_RATIO`] times another value.
const RUINED_MIN: f64 = 1e20;
const RUINED_RATIO: f64 = 1e9;

/// Which values of a metric are better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Better {
    /// Higher is better, as for accuracy.
    Higher,
    /// Lower is better, as for loss.
    Lower,
}

impl Better {
    /// Returns `higher` or `lower`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Higher => "higher",
            Self::Lower => "lower",
        }
    }
}

/// One value of a metric.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measure {
    /// The metric's name.
    pub name: String,
    /// The metric's unit, which may be empty.
    pub unit: String,
    /// Whether higher or lower values are better.
    pub better: Better,
    /// The value.
    pub value: f64,
}

impl Measure {
    /// Returns whether `other` has the same name, unit and direction.
    #[must_use]
    pub fn is_same_metric(&self, other: &Self) -> bool {
        (&self.name, &self.unit, self.better) == (&other.name, &other.unit, other.better)
    }

    /// Returns whether the labels are short and printable, and the value is finite.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let is_label = |text: &str| {
            text.chars().count() <= LABEL_CHARS && printable(text.as_bytes(), LABEL_CHARS) == text
        };
        let has_labels = !self.name.is_empty() && is_label(&self.name) && is_label(&self.unit);
        has_labels && self.value.abs() < INFINITE
    }

    /// Returns whether this mean is so far beyond `other`, a value of the same metric, that release
    /// 0.6.0 must have averaged an infinite value into it. For example, 1e28 dB is ruined beside
    /// 48 dB, but 1e25 operations are not beside 1e23. A value of 0 says nothing about the scale.
    #[must_use]
    pub fn is_ruined_beside(&self, other: &Self) -> bool {
        let limit = RUINED_MIN.max(other.value.abs() * RUINED_RATIO);
        self.is_same_metric(other) && other.value != 0.0 && self.value.abs() >= limit
    }
}

/// Whether an answer should have a value for every metric.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Coverage {
    /// It should, because it has a finite value or a score above 0.
    Expected,
    /// It scored 0 and has no finite value.
    Failed,
    /// It has no value, and the scorer either gave it no score or checks only a sample of answers.
    #[default]
    NotJudged,
}

/// The metrics of one answer.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AnswerMetrics {
    /// The finite values.
    pub(crate) values: Vec<Measure>,
    /// The other metrics in the scorer's reply. Only their labels have a meaning.
    pub(crate) missing: Vec<Measure>,
    pub(crate) coverage: Coverage,
}

impl AnswerMetrics {
    /// Returns whether the answer has no finite value.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.values.is_empty()
    }
}

#[derive(Deserialize)]
struct MetricsReply<'a> {
    #[serde(borrow)]
    metrics: Vec<&'a RawValue>,
}

#[derive(Deserialize)]
struct Column<'a> {
    name: String,
    unit: Option<String>,
    better: Better,
    /// Each is parsed alone, so that a number such as `1e999` costs no other answer its value.
    #[serde(borrow)]
    values: Vec<&'a RawValue>,
}

/// Returns the metrics of each answer in a worker's result, given the answers' `scores`. An invalid
/// metric is left out. `is_sampling` says that the scorer checks only some of the answers.
pub(crate) fn of_reply(
    result: &str,
    scores: &[Option<i64>],
    is_sampling: bool,
) -> Vec<AnswerMetrics> {
    let mut answers = vec![AnswerMetrics::default(); scores.len()];
    let reply = serde_json::from_str::<MetricsReply<'_>>(result);
    let columns = reply.iter().flat_map(|reply| &reply.metrics).take(METRICS_MAX);
    let columns = columns.filter_map(|raw| serde_json::from_str::<Column<'_>>(raw.get()).ok());
    for Column { name, unit, better, values } in columns {
        let metric = Measure { name, unit: unit.unwrap_or_default(), better, value: 0.0 };
        if values.len() != scores.len() || !metric.is_valid() {
            continue;
        }
        for (answer, value) in answers.iter_mut().zip(values) {
            match value.get().parse::<f64>() {
                Ok(value) if value.abs() < INFINITE => {
                    answer.values.push(Measure { value, ..metric.clone() });
                }
                _ => answer.missing.push(metric.clone()),
            }
        }
    }

    for (answer, score) in answers.iter_mut().zip(scores) {
        answer.coverage = match score {
            _ if !answer.is_empty() => Coverage::Expected,
            Some(0) => Coverage::Failed,
            Some(_) if !is_sampling => Coverage::Expected,
            _ => Coverage::NotJudged,
        };
    }
    answers
}
