//! Averages a subnet's own metrics, and omits those that lack too many values.
//!
//! The node and `ganglion dev` share this rule. A mean leaves out missing values, so it would
//! flatter a miner that has a value only for its easy tasks.

use serde::{Deserialize, Serialize};

use crate::measures::{AnswerMetrics, Coverage, METRICS_MAX, Measure};

/// A metric is omitted while it lacks more than this share of its values.
const MISSING_SHARE_MAX: f64 = 0.25;

/// One metric's mean.
#[derive(Clone, Debug)]
struct Mean {
    metric: Measure,
    /// The number of values in the mean. In a moving average, older ones count for less than 1.
    weight: f64,
}

/// The means of at most [`METRICS_MAX`] metrics. A *sample* is one answer for [`Self::add`], and one
/// round for [`Self::add_round`].
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(from = "Stored", into = "Stored")]
pub struct Means {
    means: Vec<Mean>,
    /// The number of samples that should have had every metric, weighted like [`Mean::weight`].
    samples: f64,
    failed_answers: u32,
}

/// The values that one metric lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissingValues {
    /// The metric's name.
    pub name: String,
    /// The number of answers without a finite value.
    pub missing: u32,
    /// The number of answers that should have had one.
    pub answers: u32,
    /// Whether so many values are missing that [`Means::get`] omits the metric.
    pub is_omitted: bool,
}

impl Means {
    /// Adds the metrics of one answer.
    pub fn add(&mut self, answer: &AnswerMetrics) {
        match answer.coverage {
            Coverage::Expected => self.samples += 1.0,
            Coverage::Failed => self.failed_answers = self.failed_answers.saturating_add(1),
            Coverage::NotJudged => return,
        }
        answer.values.iter().for_each(|metric| self.include(metric, 1.0));
        answer.missing.iter().for_each(|metric| self.include(metric, 0.0));
        self.make_room_for(&answer.values);
    }

    /// Adds all the answers that were added to `other`.
    pub fn merge(&mut self, other: &Self) {
        self.samples += other.samples;
        self.failed_answers = self.failed_answers.saturating_add(other.failed_answers);
        other.means.iter().for_each(|mean| self.include(&mean.metric, mean.weight));
        self.make_room_for(&other.get());
    }

    /// Adds the means of one round to a moving average, in which the round weighs at least
    /// `1 / window`. A metric that is not in `round` counts as missing.
    pub fn add_round(&mut self, round: &[Measure], window: u32) {
        let round = round.iter().filter(|metric| metric.is_valid()).take(METRICS_MAX);
        let round: Vec<Measure> = round.cloned().collect();

        // Release 0.6.0 stored such means, and would need about 1,000 rounds to forget one.
        let is_ruined = |mean: &Mean| round.iter().any(|new| mean.metric.is_ruined_beside(new));
        if self.means.iter().any(is_ruined) {
            *self = Self::default();
        }

        let older_samples = f64::from(window.saturating_sub(1));
        if self.samples > older_samples {
            for mean in &mut self.means {
                mean.weight = mean.weight / self.samples * older_samples;
            }
            self.samples = older_samples;
        }

        self.samples += 1.0;
        round.iter().for_each(|metric| self.include(metric, 1.0));
        self.make_room_for(&round);
    }

    /// Adds `weight` values whose mean is that of `metric`. A weight of 0 only records its name.
    fn include(&mut self, metric: &Measure, weight: f64) {
        let Some(mean) = self.means.iter_mut().find(|mean| mean.metric.name == metric.name) else {
            return self.means.push(Mean { metric: metric.clone(), weight });
        };
        if weight == 0.0 {
            return;
        }

        mean.weight += weight;
        if mean.metric.is_same_metric(metric) {
            mean.metric.value += (metric.value - mean.metric.value) * weight / mean.weight;
        } else {
            // Values with another unit or direction cannot be averaged with these.
            *mean = Mean { metric: metric.clone(), weight };
        }
    }

    /// If there are too many metrics, keeps only those of the newest sample.
    fn make_room_for(&mut self, newest: &[Measure]) {
        if self.means.len() > METRICS_MAX {
            self.means.retain(|mean| newest.iter().any(|metric| metric.name == mean.metric.name));
            self.means.truncate(METRICS_MAX);
        }
    }

    fn is_shown(&self, mean: &Mean) -> bool {
        mean.weight > 0.0 && self.samples - mean.weight <= self.samples * MISSING_SHARE_MAX
    }

    /// Returns whether no sample has named a metric yet.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.means.is_empty()
    }

    /// Returns the means of the metrics that lack at most a quarter of their values. They are
    /// rounded to six significant digits, so that a submission cannot leak test inputs in further
    /// digits.
    #[must_use]
    pub fn get(&self) -> Vec<Measure> {
        let rounded = |mean: &Mean| Measure {
            value: format!("{:.5e}", mean.metric.value).parse().unwrap_or_default(),
            ..mean.metric.clone()
        };
        self.means.iter().filter(|mean| self.is_shown(mean)).map(rounded).collect()
    }

    /// Returns the metrics that lack a value for some answers, apart from the failed ones.
    #[must_use]
    pub fn missing_values(&self) -> Vec<MissingValues> {
        let incomplete = self.means.iter().filter(|mean| mean.weight < self.samples);
        let counted = incomplete.map(|mean| MissingValues {
            name: mean.metric.name.clone(),
            missing: (self.samples - mean.weight) as u32,
            answers: self.samples as u32,
            is_omitted: !self.is_shown(mean),
        });
        counted.collect()
    }

    /// Returns the number of answers that scored 0 and had no finite metric. They do not count as
    /// missing values, because the leaderboard withholds all the metrics of a miner that has many.
    #[must_use]
    pub const fn failed_answers(&self) -> u32 {
        self.failed_answers
    }
}

/// The format on disk: each mean with its number of values.
///
/// It has no place for the number of samples, so an omitted metric is not stored. It would
/// otherwise be shown after a restart.
#[derive(Serialize, Deserialize)]
struct Stored(Vec<(Measure, u32)>);

impl From<Means> for Stored {
    fn from(all: Means) -> Self {
        let shown = all.means.iter().filter(|mean| all.is_shown(mean));
        Self(shown.map(|mean| (mean.metric.clone(), mean.weight.ceil() as u32)).collect())
    }
}

impl From<Stored> for Means {
    fn from(Stored(mut stored): Stored) -> Self {
        stored.retain(|(metric, _)| metric.is_valid());
        let samples = stored.iter().map(|(_, count)| f64::from(*count)).fold(0.0, f64::max);
        let means = stored.into_iter().map(|(metric, count)| Mean { metric, weight: count.into() });
        Self { means: means.collect(), samples, failed_answers: 0 }
    }
}

#[cfg(test)]
mod tests;
