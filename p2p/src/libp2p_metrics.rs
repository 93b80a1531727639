//! The metrics that libp2p collects itself: swarm, Kademlia, identify, ping, gossipsub and traffic.
//!
//! libp2p can record only in a registry of its own. This module fills it and reads its values; the
//! node decides which series to expose and how to bound them.

use std::sync::Arc;

use libp2p::gossipsub;
use libp2p::metrics::{BandwidthTransport, Metrics, Recorder as _, Registry};
use libp2p::swarm::SwarmEvent;
use prometheus_client::encoding::prometheus_protobuf::{self, prometheus_data_model as model};

use crate::behaviour::BehaviourEvent;
use crate::gossip;
use crate::topics::{Topic, Topics};

/// Prefix of all metric names.
const PREFIX: &str = "ganglion";

/// Registers libp2p's metrics while the swarm is being built.
pub(crate) struct MetricsBuilder {
    registry: Registry,
    metrics: Metrics,
}

impl MetricsBuilder {
    pub(crate) fn new() -> Self {
        let mut registry = Registry::with_prefix(PREFIX);
        let metrics = Metrics::new(&mut registry);
        Self { registry, metrics }
    }

    /// Enables gossipsub's metrics, for the six topics of [`Topic`] alone, which bounds the labels.
    pub(crate) fn instrument_gossip(
        &mut self,
        behaviour: gossip::Behaviour,
        topics: &Topics,
    ) -> gossip::Behaviour {
        let registry = self.registry.sub_registry_with_prefix("libp2p");
        let mut config = gossipsub::MetricsConfig {
            max_topics: Topic::ALL.len(),
            max_never_subscribed_topics: Topic::ALL.len(),
            ..gossipsub::MetricsConfig::default()
        };
        config.buckets_using_scoring_thresholds(&gossip::thresholds());
        let mut behaviour =
            behaviour.with_metrics(registry.sub_registry_with_prefix("gossipsub"), config);
        behaviour.register_topics_for_metrics(Topic::ALL.map(|topic| topics.hash(topic)).into());
        behaviour
    }

    /// Wraps `transport` to count the bytes of its streams.
    pub(crate) fn bandwidth<T>(&mut self, transport: T) -> BandwidthTransport<T> {
        BandwidthTransport::new(transport, &mut self.registry)
    }

    /// Ends registration, and returns the handles for recording and for rendering.
    pub(crate) fn finish(self) -> (MetricsRecorder, MetricsReader) {
        (MetricsRecorder(self.metrics), MetricsReader(Arc::new(self.registry)))
    }
}

/// Records swarm events in the metrics.
pub(crate) struct MetricsRecorder(Metrics);

impl MetricsRecorder {
    pub(crate) fn record_ping(&self, event: &libp2p::ping::Event) {
        self.0.record(event);
    }

    pub(crate) fn record(&self, event: &SwarmEvent<BehaviourEvent>) {
        match event {
            SwarmEvent::Behaviour(BehaviourEvent::Gossip(event)) => self.0.record(event),
            SwarmEvent::Behaviour(BehaviourEvent::Kad(event)) => self.0.record(event),
            SwarmEvent::Behaviour(BehaviourEvent::Identify(event)) => self.0.record(event),
            SwarmEvent::Behaviour(BehaviourEvent::Ping(event)) => self.0.record(event),
            SwarmEvent::Behaviour(_)
            // Skipped, because their labels are addresses that peers can choose freely.
            | SwarmEvent::NewExternalAddrCandidate { .. }
            | SwarmEvent::ExternalAddrConfirmed { .. }
            | SwarmEvent::ExternalAddrExpired { .. } => {}
            event => self.0.record(event),
        }
    }
}

/// A shared read handle on the metrics registry.
#[derive(Clone, Debug)]
pub(crate) struct MetricsReader(Arc<Registry>);

impl MetricsReader {
    pub(crate) fn read(&self) -> Vec<Libp2pMetric> {
        let families = prometheus_protobuf::encode(&self.0).unwrap_or_default();
        let metric = |family: model::MetricFamily| Libp2pMetric {
            name: family.name,
            samples: family.metric.into_iter().flat_map(samples).collect(),
        };
        families.into_iter().map(metric).collect()
    }
}

/// The current values of one of libp2p's metrics.
#[derive(Clone, Debug, PartialEq)]
pub struct Libp2pMetric {
    /// The name under which it is exported.
    pub name: String,
    /// Its series.
    pub samples: Vec<Sample>,
}

/// The current value of one series.
#[derive(Clone, Debug, PartialEq)]
pub struct Sample {
    /// `_sum`, `_count` or `_bucket` in a histogram, and otherwise empty.
    pub suffix: &'static str,
    /// The labels' names and values. Peers can choose some of the values.
    pub labels: Vec<(String, String)>,
    /// The value.
    pub value: f64,
}

fn samples(series: model::Metric) -> Vec<Sample> {
    let labels: Vec<_> = series.label.into_iter().map(label).collect();
    let sample = |suffix, value| Sample { suffix, labels: labels.clone(), value };
    let Some(histogram) = series.histogram else {
        let counted = series.counter.map(|counter| counter.value);
        let value = counted.or(series.gauge.map(|gauge| gauge.value));
        return value.map(|value| sample("", value)).into_iter().collect();
    };

    let mut all =
        vec![sample("_sum", histogram.sample_sum), sample("_count", histogram.sample_count as f64)];
    for model::Bucket { upper_bound, cumulative_count, .. } in histogram.bucket {
        let bound = if upper_bound < f64::MAX { format!("{upper_bound:?}") } else { "+Inf".into() };
        let mut bucket = sample("_bucket", cumulative_count as f64);
        bucket.labels.push(("le".into(), bound));
        all.push(bucket);
    }
    all
}

/// Names a topic by its last segment, as the node's own metrics do.
fn label(model::LabelPair { name, value }: model::LabelPair) -> (String, String) {
    match (name.as_str(), value.rsplit_once('/')) {
        ("hash" | "topic_hash" | "topic", Some((_, topic))) => ("topic".into(), topic.into()),
        _ => (name, value),
    }
}
