//! Peer discovery, gossip and request-response transport, built on libp2p.
//!
//! The crate understands peer records and no other subnet data: it never inspects an item, a vote
//! or a blob, never decides what is valid, and keeps nothing on disk. No libp2p type is in its
//! public interface; peers are hotkeys, addresses are strings.
//!
//! Read first: [`Config`] and [`start`], then [`Handle`] (commands) and [`Event`] (notifications).
//! How it works is in `docs/spec/network.md`.
//!
//! ```text
//!   node ── Handle ──commands (512)──────────►┐
//!        ── verdicts, responses (3840) ──────►│ service task ── Swarm ── peers
//!        ◄── Event (1024, backlog 1024) ──────│   peer table, tokens, rates
//!        ◄── snapshot: peers, addresses ──────┘
//! ```
//!
//! # Names
//! Topics are `/ganglion/1/<subnet>/{tasks, outputs, weights, ops, agreement, peers}`, protocols
//! `/ganglion/1/<subnet>/{rpc, calls, kad, id}`; see [`topics`]. Gossip runs over `/meshsub/1.x`. The relay, `AutoNAT` and
//! hole punch protocols have libp2p's names: their requests wait until `identify` confirms the subnet.
//!
//! # Validation
//! | data | validated by |
//! |---|---|
//! | key of a peer, bans, connections per address | this crate, before a connection counts |
//! | size, counts and protobuf of requests and responses | this crate, before they are decoded |
//! | peer records: form, subnet, expiry, sequence, addresses, signature | this crate |
//! | gossip on the topic `peers` | this crate |
//! | gossip on every other topic | the node, by [`Handle::verdict`] |
//! | content of requests and responses | the node; [`Handle::penalize`] for junk |
//!
//! # Scores
//! A gossip score is a sum; below -20 a peer receives no message announcements, below -50 own messages are not
//! sent to it, below -80 nothing from it is read.
//!
//! | part | worth |
//! |---|---|
//! | P1 time in the mesh | up to 1 per topic after five minutes |
//! | P2 first to deliver | 0.05 each, up to 0.5 per topic; P1 and P2 together at most 9 |
//! | P3 too few deliveries | off: topics are silent for most of an epoch |
//! | P4 rejected messages | -5 · n² per topic, n falls by 1 % a second |
//! | P5 faults of this crate | minus the points of [`Fault`]; a rejected message is 10 more |
//! | P6 peers of one address | -5 · (n - 10)² beyond ten; partners, and private and own addresses, are exempt |
//! | P7 broken gossip promises | -2 · (n - 6)² beyond six, n falls by 10 % a second |
//!
//! At 100 fault points a peer is disconnected and banned for ten minutes; points halve in five. An
//! ignored, late or overflowing message costs its sender nothing, and neither does a request that times out.
//!
//! # Limits
//! Every queue, table and message has a bound, listed in [`limits`], each with its reason and a test.
//!
//! # Persistence
//! This crate persists nothing. The node stores the records of [`Event::Record`] and gives them back as
//! [`Config::known`]; with them a node finds the subnet even if every bootnode is down.

mod batched;
mod behaviour;
mod bucket;
mod calls;
mod carriers;
mod circuit;
mod class;
mod config;
mod confirmations;
mod connections;
mod destination_limit;
mod dial_outcomes;
mod dial_policy;
mod dial_timeout;
mod discovery;
mod element_limits;
mod error;
mod event_queue;
mod eviction;
mod faults;
mod forwarding;
mod frame;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
mod gate;
mod gossip;
mod handle;
mod identity;
mod libp2p_metrics;
mod liveness;
mod lock;
mod lookups;
mod metrics;
mod muxer;
mod nat;
mod panic_guard;
mod participant_records;
mod partners;
mod peers;
mod pings;
mod record;
mod relaying;
mod repoll;
mod request;
mod request_kind;
mod resolver;
mod response_budget;
mod scope;
mod service;
mod slots;
mod snapshot;
mod subnet_filter;
mod subscriptions;
mod ticks;
mod timeouts;
pub mod topics;
mod traffic;
mod transport;
mod uploads;

pub use calls::{Call, CallError, IncomingCall};
pub use carriers::{Needs, Neighbours};
pub use config::{Config, Nat, Relay, StartError, has_ipv6};
pub use dial_outcomes::{BootnodeFailure, Mismatch, MismatchKind};
pub use error::{PublishError, RequestError};
pub use faults::{FaultControl, NetworkFaults, Reachable};
pub use handle::{
    Direction, Event, Fault, Handle, MessageToken, PeerInfo, RequestId, ResponseToken, StopReason,
    Verdict,
};
pub use identity::peer_id;
pub use libp2p_metrics::{Libp2pMetric, Sample};
pub use metrics::begin;
pub use nat::Reach;
pub use request::refused;
pub use scope::{is_public, local_address_for};
pub use service::{start, start_with_faults};
pub use ticks::idle_pause;
pub use topics::Topic;

/// The size, rate and time limits of this crate.
pub mod limits {
    pub use crate::behaviour::{
        PENDING_INCOMING_MAX, PENDING_OUTGOING_MAX, PROVIDERS_MAX, SPARE_CONNECTIONS,
    };
    pub use crate::calls::{
        CALL_HEAD_BYTES, CALL_WINDOW, CHANNEL_CALLS_MAX, CHANNELS_PEER_MAX, INCOMING_CALLS_MAX,
    };
    pub use crate::config::{BOOTNODES_MAX, MAX_PEERS, MAX_PEERS_MOST};
    pub use crate::event_queue::{BACKLOG_MAX, EVENTS_MAX};
    pub use crate::gate::{
        BANS_MAX, CONNECTIONS_PER_PEER, PENDING_PER_SOURCE_MAX, PER_ADDRESS_MAX, PER_RELAY_MAX,
        REDIAL_BURST, REDIAL_PER_SECOND,
    };
    pub use crate::gossip::{PENDING_MAX, UNSENT_MAX, UNSENT_TIME, VERDICT_TIME};
    pub use crate::handle::{
        COMMANDS_MAX, PREFERRED_MAX, PUBLISH_BURST, PUBLISH_BURST_BYTES, PUBLISH_BYTES_PER_SECOND,
        PUBLISH_PER_SECOND,
    };
    pub use crate::muxer::{SMALL_FRAMES_BURST, SMALL_FRAMES_PER_SECOND, UNREAD_STREAMS_MAX};
    pub use crate::nat::{PROBES_MAX, PROBES_PEER_MAX};
    pub use crate::partners::{PARTNER_DIAL_WAIT, PARTNER_PEERS_MAX};
    pub use crate::peers::{
        BAN_POINTS, BAN_TIME, DIAL_WAIT, DIAL_WAIT_ALONE, DIAL_WAIT_GONE, DIAL_WAIT_MOST,
        PEERS_MAX, POINTS_HALF_LIFE, UNPROVEN_PER_PREFIX,
    };
    pub use crate::relaying::{
        CIRCUIT_BYTES, CIRCUIT_TIME, CIRCUITS_BURST, CIRCUITS_MAX, CIRCUITS_PEER_MAX,
        RESERVATIONS_BURST, RESERVATIONS_MAX,
    };
    pub use crate::request::{
        ANSWER_TIME, INBOUND_MAX, INBOUND_PEER_CROWDED, INBOUND_PEER_MAX, INBOUND_READS_MAX,
        OUTBOUND_MAX, OUTBOUND_PEER_MAX, OUTBOUND_WORK_MAX, REQUEST_BYTES, RESPONSE_BYTES, TIMEOUT,
    };
    pub use crate::response_budget::{UNREAD_MAX, UNREAD_OWN, UNREAD_SOURCE_MAX};
    pub use crate::slots::{SLOT_WAIT, SLOTS_MAX};
    pub use crate::subnet_filter::HELD_MAX;
    pub use crate::timeouts::{CLOSE_TIME, WRITE_TIME};
    pub use crate::topics::RECORD_BYTES;
    pub use crate::uploads::{
        UPLOAD_QUEUE_MAX, UPLOAD_QUEUE_TIME, UPLOADS_MAX, UPLOADS_PEER_MAX, UPLOADS_SLOW_MAX,
    };
}
