//! A subnet's own metrics, such as loss or latency. They are only shown, and never affect a score.

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::lines::printable;

/// Maximum number of metrics of one submission.
pub const METRICS_MAX: usize = 8;
/// Maximum length of a name or a unit, in characters.
const LABEL_CHARS: usize = 32;
/// Values are clamped to this magnitude, so that means stay finite.
const VALUE_MAX: f64 = 1e30;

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

    /// Returns whether the labels are short and printable, and the value is within its bounds.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let is_label = |text: &str| {
            text.chars().count() <= LABEL_CHARS && printable(text.as_bytes(), LABEL_CHARS) == text
        };
        let has_labels = !self.name.is_empty() && is_label(&self.name) && is_label(&self.unit);
        has_labels && self.value.abs() <= VALUE_MAX
    }
}

#[derive(Deserialize)]
struct MetricsReply<'a> {
    #[serde(borrow)]
    metrics: Vec<&'a RawValue>,
}

#[derive(Deserialize)]
struct Column {
    name: String,
    unit: Option<String>,
    better: Better,
    values: Vec<Option<f64>>,
}

/// Returns the metrics of each of `count` answers in a worker's result. An invalid metric is left
/// out.
pub(crate) fn of_reply(result: &RawValue, count: usize) -> Vec<Vec<Measure>> {
    let mut answers = vec![Vec::new(); count];
    let reply = serde_json::from_str::<MetricsReply<'_>>(result.get());
    let columns = reply.iter().flat_map(|reply| &reply.metrics).take(METRICS_MAX);
    let columns = columns.filter_map(|column| serde_json::from_str::<Column>(column.get()).ok());
    for Column { name, unit, better, values } in columns {
        let metric = Measure { name, unit: unit.unwrap_or_default(), better, value: 0.0 };
        if values.len() == count && metric.is_valid() {
            for (answer, value) in answers.iter_mut().zip(values) {
                let value = value.map(|value| value.clamp(-VALUE_MAX, VALUE_MAX));
                answer.extend(value.map(|value| Measure { value, ..metric.clone() }));
            }
        }
    }
    answers
}

/// The running mean of each of at most [`METRICS_MAX`] metrics, with its number of samples.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Means(Vec<(Measure, u32)>);

impl Means {
    /// Adds the metrics of one sample.
    pub fn add(&mut self, sample: &[Measure]) {
        self.add_recent(sample, u32::MAX);
    }

    /// Like [`Self::add`], but the sample has a weight of at least `1 / window`.
    pub fn add_recent(&mut self, sample: &[Measure], window: u32) {
        for metric in sample.iter().take(METRICS_MAX) {
            match self.0.iter_mut().find(|(mean, _)| mean.name == metric.name) {
                Some((mean, count)) if mean.is_same_metric(metric) => {
                    *count = count.saturating_add(1).min(window);
                    mean.value += (metric.value - mean.value) / f64::from(*count);
                }
                Some(redefined) => *redefined = (metric.clone(), 1),
                None => self.0.push((metric.clone(), 1)),
            }
        }
        if self.0.len() > METRICS_MAX {
            self.0.retain(|(mean, _)| sample.iter().any(|metric| metric.name == mean.name));
            self.0.truncate(METRICS_MAX);
        }
    }

    /// Returns the means, rounded to six significant digits so that a submission cannot leak test
    /// inputs in further digits.
    #[must_use]
    pub fn get(&self) -> Vec<Measure> {
        let rounded = |(mean, _): &(Measure, u32)| Measure {
            value: format!("{:.5e}", mean.value).parse().unwrap_or_default(),
            ..mean.clone()
        };
        self.0.iter().map(rounded).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::value::to_raw_value;
    use serde_json::{Value, json};

    use super::*;

    fn means(columns: &[Value]) -> Vec<(String, f64)> {
        let mut means = Means::default();
        let answers = of_reply(&to_raw_value(&json!({"metrics": columns})).unwrap(), 3);
        answers.iter().for_each(|answer| means.add(answer));
        means.get().into_iter().map(|metric| (metric.name, metric.value)).collect()
    }

    fn column(name: &str, values: &Value) -> Value {
        json!({"name": name, "better": "lower", "values": values})
    }

    #[test]
    fn an_invalid_metric_does_not_affect_the_others() {
        let values = json!([0, 0, 1]);
        let columns = [
            column("short", &json!([1])),
            column("\u{1b}[2J", &values),
            column(&"x".repeat(33), &values),
            json!({"name": "vague", "better": "less", "values": values}),
            column("loss", &values),
            column("huge", &json!([1e308, null, 1e308])),
        ];
        assert_eq!(means(&columns), [("loss".into(), 0.333_333), ("huge".into(), VALUE_MAX)]);
    }

    #[test]
    fn the_number_of_metrics_is_bounded() {
        let mut means = Means::default();
        for name in (0..100).map(|number| number.to_string()) {
            means.add(&[Measure { name, unit: String::new(), better: Better::Lower, value: 1.0 }]);
            assert!((1..=METRICS_MAX).contains(&means.get().len()));
        }
    }
}
