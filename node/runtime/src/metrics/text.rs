//! Writes the Prometheus text format for metrics that bypass the `metrics` recorder.

use std::fmt::Write as _;

use ganglion_p2p::{Libp2pMetric, Sample};

use super::table::{self, Label, Metric, Values};

/// Maximum number of series written per libp2p metric. The largest is a histogram over six topics.
const SERIES_MAX: usize = 128;

/// A scrape response under construction.
#[derive(Debug)]
pub(super) struct Text {
    text: String,
    /// The metric family that was written last.
    family: &'static str,
}

impl Text {
    /// Creates a response that appends to the exporter's output.
    pub(super) const fn new(text: String) -> Self {
        Self { text, family: "" }
    }

    /// Appends one sample, preceded by its `HELP` and `TYPE` lines if it starts a family. `labels`
    /// is the text between the braces. Samples of one family must be consecutive. Metrics missing
    /// from the table are ignored.
    pub(super) fn sample(&mut self, name: &str, labels: &str, value: f64) {
        let Some(metric) = table::all().find(|metric| metric.name == name) else { return };
        self.write(metric, "", labels, value);
    }

    /// Appends the `wanted` ones of libp2p's metrics. Series with unlisted labels, or beyond
    /// [`SERIES_MAX`], are dropped.
    pub(super) fn write_libp2p(&mut self, all: &[Libp2pMetric], wanted: &[Metric]) {
        for metric in wanted {
            let Some(found) = all.iter().find(|found| found.name == metric.name) else { continue };
            let listed = found.samples.iter().filter(|sample| has_listed_labels(metric, sample));
            for Sample { suffix, labels, value } in listed.take(SERIES_MAX) {
                let pair =
                    |(name, value): &(String, String)| format!("{name}=\"{}\"", label_value(value));
                let labels: Vec<String> = labels.iter().map(pair).collect();
                self.write(metric, suffix, &labels.join(","), *value);
            }
        }
    }

    fn write(&mut self, metric: &Metric, suffix: &str, labels: &str, value: f64) {
        let Metric { name, kind, meaning, .. } = *metric;
        // Writing to a `String` cannot fail.
        if self.family != name {
            self.family = name;
            let _ = writeln!(self.text, "# HELP {name} {meaning}\n# TYPE {name} {}", kind.name());
        }
        let _ = match labels {
            "" => writeln!(self.text, "{name}{suffix} {value}"),
            labels => writeln!(self.text, "{name}{suffix}{{{labels}}} {value}"),
        };
    }

    pub(super) fn into_string(self) -> String {
        self.text
    }
}

/// Escapes someone else's text for use between a label's quotes.
pub(super) fn label_value(text: &str) -> String {
    ganglion_base::text::line(text).replace('\\', "\\\\").replace('"', "\\\"")
}

/// Returns whether a series has exactly the labels of `metric`, with values that the table allows.
fn has_listed_labels(metric: &Metric, sample: &Sample) -> bool {
    let is_present = |Label { name, values }: &Label| {
        sample.labels.iter().any(|(found, value)| match values {
            Values::Of(words) => found == name && words.contains(&value.as_str()),
            Values::AtMost(..) => found == name,
        })
    };
    let count = sample.labels.iter().filter(|(name, _)| name != "le").count();
    count == metric.labels.len() && metric.labels.iter().all(is_present)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::table::{Kind, Since};

    const WORDS: Label = Label { name: "topic", values: Values::Of(&["tasks", "ops"]) };
    const METRIC: Metric = Metric {
        name: "ganglion_libp2p_test_total",
        kind: Kind::Counter,
        unit: table::Unit::Of("tests"),
        labels: &[WORDS],
        since: Since::Event,
        meaning: "What is tested",
        note: "",
    };

    fn written(name: &str, labels: &[(&str, &str)], count: usize) -> String {
        let labels = labels.iter().map(|&(name, value)| (name.into(), value.into())).collect();
        let samples = vec![Sample { suffix: "", labels, value: 3.0 }; count];
        let mut text = Text::new(String::new());
        text.write_libp2p(&[Libp2pMetric { name: name.into(), samples }], &[METRIC]);
        text.into_string()
    }

    #[test]
    fn writes_listed_metrics_with_our_help_text() {
        assert_eq!(
            written(METRIC.name, &[("topic", "ops")], 1),
            "# HELP ganglion_libp2p_test_total What is tested\n\
             # TYPE ganglion_libp2p_test_total counter\n\
             ganglion_libp2p_test_total{topic=\"ops\"} 3\n"
        );
    }

    #[test]
    fn drops_unlisted_names_labels_and_values() {
        assert_eq!(written("ganglion_libp2p_other_total", &[("topic", "ops")], 1), "");
        for labels in [&[("topic", "12D3")][..], &[("topic", "ops"), ("peer", "12D3")], &[]] {
            assert_eq!(written(METRIC.name, labels, 1), "", "{labels:?}");
        }
    }

    #[test]
    fn drops_series_above_the_limit() {
        assert_eq!(written(METRIC.name, &[("topic", "ops")], 500).lines().count(), 2 + SERIES_MAX);
    }
}
