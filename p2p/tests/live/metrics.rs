//! The metrics as the Prometheus exporter renders them.

use std::time::Duration;

use ganglion_p2p::{Libp2pMetric, Topic, Verdict, begin};
use ganglion_watchdog::WATCHDOG;
use metrics_exporter_prometheus::PrometheusBuilder;
use tokio::time::timeout;

use crate::support::full_mesh;

/// Returns the sum of all series that begin with `prefix`.
fn sum(text: &str, prefix: &str) -> f64 {
    let series = text.lines().filter(|line| line.starts_with(prefix));
    series.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok()).sum()
}

/// Waits until every series in `expected` is above zero, since metrics lag behind their events.
async fn wait_until_positive(expected: &[&str], render: impl Fn() -> String) {
    let counted = async {
        let mut interval = tokio::time::interval(Duration::from_millis(20));
        loop {
            interval.tick().await;
            let text = render();
            if expected.iter().all(|series| sum(&text, series) > 0.0) {
                return;
            }
        }
    };
    let done = timeout(WATCHDOG, counted).await;
    let text = render();
    let missing: Vec<_> = expected.iter().filter(|series| sum(&text, series) <= 0.0).collect();
    assert!(done.is_ok(), "{missing:?} in {text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn traffic_shows_in_the_metrics() {
    let recorder = PrometheusBuilder::new().install_recorder().unwrap();
    begin();
    let mut nodes = full_mesh(2).await;
    nodes[0].handle.publish(Topic::Ops, b"counted".to_vec()).unwrap();
    assert_eq!(nodes[1].validate_next(Verdict::Accept).await.1, b"counted");
    let expected = [
        "ganglion_p2p_peers_connected",
        "ganglion_p2p_records",
        "ganglion_p2p_peers{direction=",
        "ganglion_p2p_mesh_peers{topic=\"agreement\"}",
        "ganglion_p2p_gossip_messages_total{topic=\"ops\",verdict=\"accept\"}",
        "ganglion_p2p_gossip_published_total{topic=\"ops\",result=\"sent\"}",
        "ganglion_p2p_bytes_total{direction=\"in\"}",
        "ganglion_p2p_bytes_total{direction=\"out\"}",
        "ganglion_p2p_requests_total{kind=\"peers\",result=\"answered\"}",
        "ganglion_p2p_served_total{kind=\"peers\",result=\"answered\"}",
        "ganglion_p2p_connections_total{result=\"established\"}",
    ];
    wait_until_positive(&expected, || recorder.render()).await;
    let expected = [
        "ganglion_libp2p_gossipsub_mesh_peer_counts",
        "ganglion_libp2p_swarm_connections_established_total",
        "ganglion_libp2p_identify_received_total",
        "ganglion_libp2p_bandwidth_bytes_total",
    ];
    wait_until_positive(&expected, || lines(&nodes[0].handle.libp2p_metrics())).await;

    let text = lines(&nodes[0].handle.libp2p_metrics());
    for topic in Topic::ALL {
        let series = format!("topic_peers_counts[(\"topic\", {:?})]", topic.name());
        assert!(text.contains(&series), "{series} in {text}");
    }
    // Values that peers control, such as observed addresses, must not become labels.
    assert!(!text.contains("external_addr_candidates_total"), "{text}");

    // A metric with labels exists only after its first event, and healthy nodes have none of these.
    let faults = ["error_total", "failure_total", "iwant_msgs_total", "penalties_total"];
    let page = include_str!("../../../docs/METRICS.md");
    let documented: Vec<&str> = page
        .split(['`', '{'])
        .filter(|name| name.starts_with("ganglion_libp2p_"))
        .filter(|name| !faults.iter().any(|end| name.ends_with(end)))
        .collect();
    assert!(!documented.is_empty());
    let present = || {
        let metrics = nodes[0].handle.libp2p_metrics().into_iter();
        metrics.map(|metric| metric.name + " 1\n").collect()
    };
    wait_until_positive(&documented, present).await;
}

fn lines(metrics: &[Libp2pMetric]) -> String {
    let lines = metrics.iter().flat_map(|Libp2pMetric { name, samples }| {
        samples.iter().map(move |sample| format!("{name}{:?} {}\n", sample.labels, sample.value))
    });
    lines.collect()
}
