//! The libp2p metrics that a node exports. Metrics and labels not listed here are omitted.

use super::network::TOPIC;
use super::{Label, Section, Since, Unit, at_most, counter, gauge, histogram, words};

const PROTOCOLS: Label =
    at_most("protocols", 32, "protocols of the address, such as `/ip4/tcp/p2p`");
const QUERIES: &[&str] =
    &["GetClosestPeers", "GetProviders", "StartProviding", "RepublishProvider", "Bootstrap"];
const INCLUSIONS: &[&str] = &["Fanout", "Random", "Subscribed", "Outbound"];
const CHURN: &[&str] = &["Dc", "BadScore", "Prune", "Unsub", "Excess"];

pub(super) const LIBP2P: Section = Section {
    title: "libp2p",
    text: "Metrics that libp2p records itself, with its own label names. They can change between libp2p versions; the alerts use the metrics above.",
    metrics: &[
        counter(
            "ganglion_libp2p_swarm_dial_attempt_total",
            Unit::Of("dials"),
            "Dial attempts started",
        )
        .since(Since::Event),
        counter(
            "ganglion_libp2p_swarm_outgoing_connection_error_total",
            Unit::Of("dials"),
            "Failed dial attempts, by whether the peer was already known",
        )
        .by(&[
            words("peer", &["Known", "Unknown"]),
            words(
                "error",
                &[
                    "LocalPeerId",
                    "NoAddresses",
                    "DialPeerConditionFalse",
                    "Aborted",
                    "WrongPeerId",
                    "TransportMultiaddrNotSupported",
                    "TransportOther",
                    "Denied",
                ],
            ),
        ])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_swarm_connections_incoming_total",
            Unit::Of("connections"),
            "Incoming connection attempts",
        )
        .by(&[PROTOCOLS])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_swarm_connections_incoming_error_total",
            Unit::Of("connections"),
            "Failed incoming connection attempts",
        )
        .by(&[
            words(
                "error",
                &[
                    "WrongPeerId",
                    "LocalPeerId",
                    "TransportErrorMultiaddrNotSupported",
                    "TransportErrorOther",
                    "Aborted",
                    "Denied",
                ],
            ),
            PROTOCOLS,
        ])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_swarm_connections_established_total",
            Unit::Of("connections"),
            "Connections established, by initiator",
        )
        .by(&[words("role", &["Dialer", "Listener"]), PROTOCOLS])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_swarm_listener_error_total",
            Unit::Of("errors"),
            "Listener errors",
        )
        .since(Since::Event),
        counter(
            "ganglion_libp2p_bandwidth_bytes_total",
            Unit::Bytes,
            "Stream bytes, excluding encryption and framing",
        )
        .by(&[words("direction", &["Inbound", "Outbound"]), PROTOCOLS])
        .since(Since::Event),
        histogram(
            "ganglion_libp2p_kad_query_result_duration_seconds",
            Unit::Seconds,
            "Duration of Kademlia queries",
        )
        .by(&[words("type", QUERIES)]),
        histogram(
            "ganglion_libp2p_kad_query_result_num_requests",
            Unit::Of("requests"),
            "Requests per Kademlia query",
        )
        .by(&[words("type", QUERIES)]),
        histogram(
            "ganglion_libp2p_kad_query_result_num_success",
            Unit::Of("requests"),
            "Successful requests per Kademlia query",
        )
        .by(&[words("type", QUERIES)]),
        histogram(
            "ganglion_libp2p_kad_query_result_num_failure",
            Unit::Of("requests"),
            "Failed requests per Kademlia query",
        )
        .by(&[words("type", QUERIES)]),
        counter(
            "ganglion_libp2p_kad_inbound_requests_total",
            Unit::Of("requests"),
            "Kademlia requests received from peers",
        )
        .by(&[words(
            "request",
            &["FindNode", "GetProvider", "AddProvider", "GetRecord", "PutRecord"],
        )])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_identify_received_total",
            Unit::Of("messages"),
            "Identify messages received",
        )
        .since(Since::Event),
        counter(
            "ganglion_libp2p_identify_sent_total",
            Unit::Of("messages"),
            "Identify messages sent",
        )
        .since(Since::Event),
        counter(
            "ganglion_libp2p_identify_pushed_total",
            Unit::Of("messages"),
            "Identify messages pushed after this node's addresses changed",
        )
        .since(Since::Event),
        counter("ganglion_libp2p_identify_errors_total", Unit::Of("errors"), "Identify errors")
            .since(Since::Event),
        histogram("ganglion_libp2p_ping_rtt_seconds", Unit::Seconds, "Ping round-trip time"),
        counter("ganglion_libp2p_ping_failure_total", Unit::Of("pings"), "Failed pings")
            .by(&[words("reason", &["Timeout", "Unsupported", "Other"])])
            .since(Since::Event),
        gauge(
            "ganglion_libp2p_gossipsub_topic_peers_counts",
            Unit::Of("peers"),
            "Peers subscribed to a topic",
        )
        .by(&[TOPIC])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_topic_msg_recv_counts_unfiltered_total",
            Unit::Of("messages"),
            "Messages received, including duplicates",
        )
        .by(&[TOPIC])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_topic_msg_recv_counts_total",
            Unit::Of("messages"),
            "Messages received, excluding duplicates",
        )
        .by(&[TOPIC])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_topic_msg_recv_bytes_total",
            Unit::Bytes,
            "Bytes of messages received, excluding duplicates",
        )
        .by(&[TOPIC])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_topic_msg_recv_bytes_unfiltered_total",
            Unit::Of("bytes"),
            "Bytes of messages received, including duplicates",
        )
        .by(&[TOPIC])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_topic_msg_sent_counts_total",
            Unit::Of("messages"),
            "Messages sent, counted once per peer",
        )
        .by(&[TOPIC])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_topic_msg_published_total",
            Unit::Of("messages"),
            "Messages published by this node",
        )
        .by(&[TOPIC])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_topic_iwant_msgs_total",
            Unit::Of("requests"),
            "Messages requested after a peer advertised them",
        )
        .by(&[TOPIC])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_memcache_misses_total",
            Unit::Of("messages"),
            "Messages evicted from the cache before their validation finished",
        )
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_scoring_penalties_total",
            Unit::Of("penalties"),
            "Penalties applied to peers",
        )
        .by(&[words(
            "penalty",
            &["GraftBackoff", "BrokenPromise", "MessageDeficit", "IPColocation"],
        )])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_mesh_peer_inclusion_events_total",
            Unit::Of("peers"),
            "Peers added to a mesh",
        )
        .by(&[TOPIC, words("reason", INCLUSIONS)])
        .since(Since::Event),
        counter(
            "ganglion_libp2p_gossipsub_mesh_peer_churn_events_total",
            Unit::Of("peers"),
            "Peers that left a mesh",
        )
        .by(&[TOPIC, words("reason", CHURN)])
        .since(Since::Event),
        histogram(
            "ganglion_libp2p_gossipsub_score_per_mesh",
            Unit::Of("points"),
            "Scores of mesh peers, sampled at every heartbeat",
        )
        .by(&[TOPIC]),
    ],
};
