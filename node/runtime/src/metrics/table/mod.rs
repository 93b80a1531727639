//! The table of all node metrics, which is the source of the exporter's help text and of
//! `docs/METRICS.md`.
//!
//! Every recorded metric must be listed here, and every listed metric must be recorded somewhere. Tests
//! compare the table with the sources and with a running node.

mod calls;
mod leaderboard;
mod libp2p;
mod machine;
mod marking;
mod network;
mod payout;
mod prizes;
mod subnet;

pub(super) use self::leaderboard::RANKS;

/// A Prometheus metric type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A value that only increases, with a name ending in `_total`.
    Counter,
    /// A value that can increase and decrease.
    Gauge,
    /// A distribution, exported as `_bucket`, `_sum` and `_count`.
    Histogram,
}

impl Kind {
    /// Returns the type's name in the Prometheus text format.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Counter => "counter",
            Self::Gauge => "gauge",
            Self::Histogram => "histogram",
        }
    }
}

/// The unit of a metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    /// A duration in seconds.
    Seconds,
    /// A size in bytes.
    Bytes,
    /// A token amount in rao.
    Rao,
    /// A fraction from 0 to 1.
    Ratio,
    /// 1 for yes, 0 for no.
    Flag,
    /// A Unix timestamp in seconds.
    Time,
    /// A count of the named things, such as `peers`.
    Of(&'static str),
}

impl Unit {
    /// Returns the unit's name in `docs/METRICS.md`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Seconds => "seconds",
            Self::Bytes => "bytes",
            Self::Rao => "rao",
            Self::Ratio => "0 to 1",
            Self::Flag => "0 or 1",
            Self::Time => "Unix seconds",
            Self::Of(what) => what,
        }
    }
}

/// The values that a label may have. Keys and peer ids are never used.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Values {
    /// A fixed set of values.
    Of(&'static [&'static str]),
    /// An open set of values, given by its maximum size and a description.
    AtMost(usize, &'static str),
}

/// A metric label.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Label {
    /// The label's name.
    pub name: &'static str,
    /// The label's possible values.
    pub values: Values,
}

/// When a metric first appears in a scrape.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Since {
    /// At startup.
    Start,
    /// After the first certified epoch.
    Epoch,
    /// After the first event that the metric records.
    Event,
    /// Only under the described condition.
    Where(&'static str),
}

impl Since {
    /// Returns the text for the *since* column of `docs/METRICS.md`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Epoch => "first epoch",
            Self::Event => "first event",
            Self::Where(what) => what,
        }
    }
}

/// The description of one metric.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Metric {
    /// The metric's name.
    pub name: &'static str,
    /// The Prometheus metric type.
    pub kind: Kind,
    /// The metric's unit.
    pub unit: Unit,
    /// The metric's labels.
    pub labels: &'static [Label],
    /// When the metric first appears.
    pub since: Since,
    /// The metric's help text.
    pub meaning: &'static str,
    /// Additional Markdown for `docs/METRICS.md`.
    pub note: &'static str,
}

/// A section of `docs/METRICS.md`.
#[derive(Clone, Copy, Debug)]
pub struct Section {
    /// The section's heading.
    pub title: &'static str,
    /// The section's introduction, which may be empty.
    pub text: &'static str,
    /// The section's metrics, in page order.
    pub metrics: &'static [Metric],
}

/// All sections, in page order.
pub const SECTIONS: &[&Section] = &[
    &subnet::EPOCHS,
    &subnet::AGREEMENT,
    &subnet::REWARDS,
    &marking::MARKING,
    &leaderboard::LEADERBOARD,
    &payout::PAYOUT,
    &prizes::PRIZES,
    &subnet::REGISTRY,
    &subnet::ANCHORS,
    &machine::NODE,
    &machine::STORE,
    &machine::WORKER,
    &machine::HTTP,
    &calls::CALLS,
    &machine::PROCESS,
    &network::NETWORK,
    &libp2p::LIBP2P,
];

/// Returns every metric.
pub fn all() -> impl Iterator<Item = &'static Metric> {
    SECTIONS.iter().flat_map(|section| section.metrics)
}

/// Returns the allowlist of libp2p's own metrics. Others are not exported.
pub(super) const fn libp2p_metrics() -> &'static [Metric] {
    libp2p::LIBP2P.metrics
}

const fn counter(name: &'static str, unit: Unit, meaning: &'static str) -> Metric {
    Metric::new(name, Kind::Counter, unit, meaning)
}

const fn gauge(name: &'static str, unit: Unit, meaning: &'static str) -> Metric {
    Metric::new(name, Kind::Gauge, unit, meaning)
}

/// Describes a histogram, which appears only after its first sample.
const fn histogram(name: &'static str, unit: Unit, meaning: &'static str) -> Metric {
    Metric::new(name, Kind::Histogram, unit, meaning).since(Since::Event)
}

impl Metric {
    const fn new(name: &'static str, kind: Kind, unit: Unit, meaning: &'static str) -> Self {
        Self { name, kind, unit, labels: &[], since: Since::Start, meaning, note: "" }
    }

    const fn by(mut self, labels: &'static [Label]) -> Self {
        self.labels = labels;
        self
    }

    const fn since(mut self, since: Since) -> Self {
        self.since = since;
        self
    }

    const fn note(mut self, note: &'static str) -> Self {
        self.note = note;
        self
    }
}

const fn words(name: &'static str, values: &'static [&'static str]) -> Label {
    Label { name, values: Values::Of(values) }
}

const fn at_most(name: &'static str, most: usize, what: &'static str) -> Label {
    Label { name, values: Values::AtMost(most, what) }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use ganglion_consensus::ledger::MarkingStatus;
    use ganglion_subnet::Rejection;
    use ganglion_types::Kind as ItemKind;

    use super::*;

    #[test]
    fn names_are_unique_and_follow_prometheus_conventions() {
        let mut names = BTreeSet::new();
        for metric in all() {
            let name = metric.name;
            assert!(name.starts_with("ganglion_") && names.insert(name), "{name}");
            let (bare, total) =
                name.strip_suffix("_total").map_or((name, false), |bare| (bare, true));
            assert_eq!(total, metric.kind == Kind::Counter, "{name}");
            for (suffix, unit) in [
                ("_timestamp_seconds", Unit::Time),
                ("_seconds", Unit::Seconds),
                ("_bytes", Unit::Bytes),
                ("_rao", Unit::Rao),
                ("_ratio", Unit::Ratio),
            ] {
                if bare.ends_with(suffix) {
                    assert_eq!(metric.unit, unit, "{name}");
                    break;
                }
                assert!(metric.unit != unit || unit == Unit::Ratio, "{name} lacks {suffix}");
            }
            assert!(metric.meaning.len() > 10 && !metric.meaning.ends_with('.'), "{name}");
            assert!(metric.meaning.starts_with(|c: char| !c.is_lowercase()), "{name}");
            for label in metric.labels {
                let forbidden = ["hotkey", "coldkey", "peer_id", "le", "quantile"];
                assert!(!forbidden.contains(&label.name), "{name}");
            }
        }
    }

    /// Returns the fixed values of a metric's label.
    fn label_values(metric: &str, label: &str) -> Vec<&'static str> {
        let metric = all().find(|entry| entry.name == metric).unwrap();
        let label = metric.labels.iter().find(|entry| entry.name == label).unwrap();
        match label.values {
            Values::Of(words) => words.to_vec(),
            Values::AtMost(..) => panic!("{label:?}"),
        }
    }

    #[test]
    fn label_values_match_their_enums() {
        let mut kinds = ItemKind::ALL.map(ItemKind::name).to_vec();
        kinds.push("unknown");
        assert_eq!(label_values("ganglion_items_total", "kind"), kinds);
        let mut results = vec!["accepted"];
        results.extend(Rejection::ALL.map(Rejection::name));
        assert_eq!(label_values("ganglion_items_total", "result"), results);
        let statuses = MarkingStatus::ALL.map(MarkingStatus::name);
        assert_eq!(label_values("ganglion_own_marking_status", "status"), statuses);
        let topics = ganglion_p2p::Topic::ALL.map(ganglion_p2p::Topic::name);
        assert_eq!(label_values("ganglion_p2p_gossip_messages_total", "topic"), topics);
    }
}
