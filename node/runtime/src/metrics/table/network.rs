//! Metrics recorded by `ganglion-p2p`.

use super::{Label, Section, Since, Unit, counter, gauge, words};

pub(super) const TOPIC: Label =
    words("topic", &["tasks", "outputs", "weights", "ops", "agreement", "peers"]);
/// Label for the kind of peer request; `unread` if it could not be decoded.
const REQUEST: Label = words(
    "kind",
    &[
        "status",
        "items",
        "list_bodies",
        "epochs",
        "blob",
        "peers",
        "push",
        "task",
        "stages",
        "stage_rows",
        "forks",
        "witness",
        "differences",
        "trade",
        "snapshots",
        "chunk",
        "cuts",
        "bundle",
        "sample",
        "unread",
    ],
);

pub(super) const NETWORK: Section = Section {
    title: "Network",
    text: "",
    metrics: &[
        gauge(
            "ganglion_p2p_peers_connected",
            Unit::Of("peers"),
            "Peers with at least one connection",
        ),
        gauge("ganglion_p2p_peers", Unit::Of("peers"), "Connected peers, by direction and transport")
            .by(&[words("direction", &["in", "out"]), words("transport", &["tcp", "quic", "relay"])]),
        gauge(
            "ganglion_p2p_mesh_peers",
            Unit::Of("peers"),
            "Peers in the gossip mesh of a topic; 4 to 12 if enough peers are available, and 0 in the topics that a lean miner has left",
        )
        .by(&[TOPIC]),
        gauge(
            "ganglion_p2p_peers_below_zero",
            Unit::Of("peers"),
            "Connected peers with a gossip score below 0",
        ),
        gauge(
            "ganglion_p2p_peer_score_lowest",
            Unit::Of("points"),
            "The lowest gossip score of a connected peer; 0 without peers",
        )
        .note("[spec/network.md](spec/network.md) explains the scores."),
        gauge(
            "ganglion_p2p_reach",
            Unit::Flag,
            "Whether peers can connect to this node: 1 for the current state, 0 for the others",
        )
        .by(&[words("state", &["unknown", "public", "behind_nat"])]),
        gauge(
            "ganglion_p2p_confirmed_addresses",
            Unit::Of("addresses"),
            "Public addresses at which peers have dialed this node back",
        ),
        gauge(
            "ganglion_unreachable_participants",
            Unit::Of("participants"),
            "Participants with which this node should exchange tasks, but cannot connect",
        )
        .by(&[words("role", &["validator", "miner"])]),
        gauge(
            "ganglion_p2p_relay_slots",
            Unit::Of("slots"),
            "Relays through which this node is reachable, at most 2",
        ),
        gauge(
            "ganglion_p2p_relay_slots_served",
            Unit::Of("slots"),
            "Peers that use this node as their relay, at most 512",
        ),
        gauge(
            "ganglion_p2p_relay_circuits",
            Unit::Of("circuits"),
            "Connections that this node relays between peers, at most 128",
        ),
        counter(
            "ganglion_p2p_relay_requests_total",
            Unit::Of("requests"),
            "Relay reservations and circuits that peers requested from this node",
        )
        .by(&[
            words("kind", &["reservation", "circuit"]),
            words("result", &["accepted", "denied"]),
        ]),
        counter(
            "ganglion_p2p_hole_punches_total",
            Unit::Of("tries"),
            "Attempts to replace a relayed connection with a direct one",
        )
        .by(&[words("result", &["direct", "failed"])]),
        gauge("ganglion_p2p_records", Unit::Of("records"), "Signed peer records stored"),
        counter(
            "ganglion_p2p_records_refused_total",
            Unit::Of("records"),
            "Peer records rejected",
        )
        .by(&[words(
            "reason",
            &[
                "malformed",
                "kind",
                "subnet",
                "own",
                "expired",
                "too_far_ahead",
                "stale",
                "address",
                "signature",
                "full",
            ],
        )])
        .since(Since::Event),
        counter(
            "ganglion_p2p_gossip_messages_total",
            Unit::Of("messages"),
            "Gossip messages received, excluding duplicates, by validation result; expired means not validated within 4 s, flood means over the sender's rate limit",
        )
        .by(&[
            TOPIC,
            words(
                "verdict",
                &["accept", "ignore", "reject", "expired", "flood", "overload", "unknown_peer"],
            ),
        ]),
        counter(
            "ganglion_p2p_gossip_published_total",
            Unit::Of("messages"),
            "Gossip messages published by this node; no_peers means that no peer was subscribed for 5 s",
        )
        .by(&[
            TOPIC,
            words("result", &["sent", "duplicate", "no_peers", "queues_full", "failed"]),
        ]),
        counter(
            "ganglion_p2p_gossip_slow_total",
            Unit::Of("times"),
            "Times a peer was too slow to receive gossip",
        ),
        counter(
            "ganglion_p2p_bytes_total",
            Unit::Bytes,
            "Bytes on TCP connections, including encryption overhead",
        )
        .by(&[words("direction", &["in", "out"])]),
        counter("ganglion_p2p_requests_total", Unit::Of("requests"), "Requests sent, by outcome")
            .by(&[
                REQUEST,
                words(
                    "result",
                    &[
                        "answered",
                        "refused",
                        "timed_out",
                        "unreachable",
                        "connection_lost",
                        "busy",
                        "malformed",
                        "failed",
                    ],
                ),
            ]),
        counter(
            "ganglion_p2p_served_total",
            Unit::Of("requests"),
            "Requests received; expired means not answered within 8 s, and the kind is unread if the request was malformed",
        )
        .by(&[REQUEST, words("result", &["answered", "refused", "expired", "oversize"])])
        .since(Since::Event),
        counter(
            "ganglion_p2p_connections_total",
            Unit::Of("connections"),
            "Connections and connection attempts, including this node's reasons for closing them",
        )
        .by(&[words(
            "result",
            &[
                "established",
                "closed",
                "dial_failed",
                "wrong_peer",
                "already_connected",
                "denied",
                "inbound_failed",
                "foreign_subnet",
                "silent",
                "trimmed",
                "slow",
                "ping_lost",
                "request_lost",
                "restarted",
            ],
        )]),
        counter("ganglion_p2p_faults_total", Unit::Of("faults"), "Faults attributed to peers").by(&[
            words("fault", &["malformed", "oversize", "invalid", "flood", "unhelpful"]),
        ]),
        counter("ganglion_p2p_bans_total", Unit::Of("peers"), "Peers banned for ten minutes"),
        counter(
            "ganglion_p2p_events_dropped_total",
            Unit::Of("events"),
            "Network events dropped because the node was too slow to process them",
        ),
    ],
};
