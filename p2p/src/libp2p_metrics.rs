//! The metrics that libp2p collects itself: swarm, Kademlia, identify, ping, gossipsub and traffic.
//!
//! libp2p uses its own registry, in a different format from the node's. This module fills it and
//! renders it as text; the node decides which series to expose and how to bound them.

use std::sync::Arc;

use libp2p::gossipsub;
use libp2p::metrics::{BandwidthTransport, Metrics, Recorder as _, Registry};
use libp2p::swarm::SwarmEvent;
use prometheus_client::encoding::text::encode_registry;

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
    /// Renders the metrics in the `OpenMetrics` text format, without the `# EOF` line.
    pub(crate) fn text(&self) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail. Metrics that libp2p cannot encode are omitted.
        let _ = encode_registry(&mut text, &self.0);
        text
    }
}
