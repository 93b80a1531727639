//! Every topic and protocol name. All carry the protocol version and the subnet, so that two
//! subnets on one host never mix.
//!
//! The gossip protocol itself keeps libp2p's own ids (`/meshsub/1.x`): a custom id would turn off
//! version 1.2, with which a peer can decline duplicates of a large message.

use std::collections::BTreeSet;

use libp2p::StreamProtocol;
use libp2p::gossipsub::{IdentTopic, TopicHash, TopicSubscriptionFilter};

use ganglion_types::{PROTOCOL_VERSION, SubnetId, limits};

/// Maximum encoded size of a peer record, enough for 8 addresses of 256 bytes and the other fields.
pub const RECORD_BYTES: usize = 4 * 1024;

/// A gossip topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Topic {
    /// Task batches.
    Tasks,
    /// Output commitments and batches.
    Outputs,
    /// Weight vectors.
    Weights,
    /// Operations on registry and stake.
    Ops,
    /// Inclusion lists, votes and proposals.
    Agreement,
    /// Peer records. This crate alone publishes and validates them.
    Peers,
}

impl Topic {
    /// Every topic.
    pub const ALL: [Self; 6] =
        [Self::Tasks, Self::Outputs, Self::Weights, Self::Ops, Self::Agreement, Self::Peers];

    /// Returns the last segment of the topic's name, which is also its metric label.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Tasks => "tasks",
            Self::Outputs => "outputs",
            Self::Weights => "weights",
            Self::Ops => "ops",
            Self::Agreement => "agreement",
            Self::Peers => "peers",
        }
    }

    /// Returns the maximum message size in bytes.
    #[must_use]
    pub const fn limit(self) -> usize {
        match self {
            Self::Agreement => limits::AGREEMENT_BYTES,
            Self::Peers => RECORD_BYTES,
            Self::Ops => limits::REGISTRY_ITEM_BYTES,
            Self::Tasks | Self::Outputs | Self::Weights => limits::ITEM_BYTES,
        }
    }

    /// Returns the full name: `/ganglion/1/<subnet>/<topic>`.
    #[must_use]
    pub fn path(self, subnet: &SubnetId) -> String {
        name(subnet, self.name())
    }
}

/// Returns the Kademlia protocol name: `/ganglion/1/<subnet>/kad`.
#[must_use]
pub fn kad_protocol(subnet: &SubnetId) -> String {
    name(subnet, "kad")
}

/// Returns the request-response protocol name: `/ganglion/1/<subnet>/rpc`.
#[must_use]
pub fn rpc_protocol(subnet: &SubnetId) -> String {
    name(subnet, "rpc")
}

/// Returns the call channel protocol name: `/ganglion/1/<subnet>/calls`.
#[must_use]
pub fn calls_protocol(subnet: &SubnetId) -> String {
    name(subnet, "calls")
}

/// Returns the protocol version that nodes report in `identify`: `/ganglion/1/<subnet>/id`.
#[must_use]
pub fn identity_protocol(subnet: &SubnetId) -> String {
    name(subnet, "id")
}

fn name(subnet: &SubnetId, last: &str) -> String {
    format!("/ganglion/{PROTOCOL_VERSION}/{subnet}/{last}")
}

pub(crate) fn stream_protocol(name: String) -> StreamProtocol {
    StreamProtocol::try_from_owned(name).expect("our protocol names start with a slash")
}

/// Maximum number of members that a node names as missing. With more down, no epoch is decided.
pub(crate) const LACKS_MAX: usize = limits::COMMITTEE / 3;

/// Anything that a node can subscribe to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subscription {
    Messages(Topic),
    /// The inclusion lists alone, which a lean miner takes in place of [`Topic::Agreement`].
    Lists,
    /// No messages: announces that the node is connected to all committee members except those
    /// whose keys start with these eight bytes.
    Lacks(BTreeSet<u64>),
}

impl Subscription {
    /// Announces that the node is connected to every member.
    pub(crate) const DIRECT: Self = Self::Lacks(BTreeSet::new());

    pub(crate) const fn is_announcement(&self) -> bool {
        matches!(self, Self::Lacks(_))
    }
}

/// Maps between a subnet's subscriptions and their gossipsub topics.
#[derive(Clone, Debug)]
pub(crate) struct Topics {
    /// The start of every topic's name.
    prefix: String,
}

impl Topics {
    pub(crate) fn new(subnet: SubnetId) -> Self {
        Self { prefix: name(&subnet, "") }
    }

    pub(crate) fn ident(&self, subscription: &Subscription) -> IdentTopic {
        let prefix = &self.prefix;
        IdentTopic::new(match subscription {
            Subscription::Messages(topic) => [prefix, topic.name()].concat(),
            Subscription::Lists => format!("{prefix}lists"),
            Subscription::Lacks(members) if members.is_empty() => format!("{prefix}direct"),
            Subscription::Lacks(members) => {
                let names: Vec<String> = members.iter().map(|key| format!("{key:016x}")).collect();
                format!("{prefix}lacks/{}", names.join(","))
            }
        })
    }

    pub(crate) fn hash(&self, topic: Topic) -> TopicHash {
        self.ident(&Subscription::Messages(topic)).hash()
    }

    pub(crate) fn of(&self, hash: &TopicHash) -> Option<Subscription> {
        let last = hash.as_str().strip_prefix(&self.prefix)?;
        if let Some(topic) = Topic::ALL.into_iter().find(|topic| topic.name() == last) {
            return Some(Subscription::Messages(topic));
        }
        match last {
            "lists" => Some(Subscription::Lists),
            "direct" => Some(Subscription::DIRECT),
            _ => {
                let text = last.strip_prefix("lacks/")?;
                let names = text.splitn(LACKS_MAX, ',');
                let members = names.map(|name| u64::from_str_radix(name, 16).ok());
                let lacks = Subscription::Lacks(members.collect::<Option<_>>()?);
                (self.ident(&lacks).hash() == *hash).then_some(lacks)
            }
        }
    }
}

impl TopicSubscriptionFilter for Topics {
    fn can_subscribe(&mut self, hash: &TopicHash) -> bool {
        self.of(hash).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_carry_version_subnet_and_purpose() {
        let subnet = SubnetId::new([0xab; 32]);
        let hex = "ab".repeat(32);
        assert_eq!(Topic::Tasks.path(&subnet), format!("/ganglion/1/{hex}/tasks"));
        assert_eq!(kad_protocol(&subnet), format!("/ganglion/1/{hex}/kad"));
        assert_eq!(rpc_protocol(&subnet), format!("/ganglion/1/{hex}/rpc"));
        assert_eq!(identity_protocol(&subnet), format!("/ganglion/1/{hex}/id"));
    }

    #[test]
    fn every_topic_has_its_own_hash() {
        let topics = Topics::new(SubnetId::new([1; 32]));
        let lacks = Subscription::Lacks((0..).take(LACKS_MAX).collect());
        let others = [Subscription::Lists, Subscription::DIRECT, lacks];
        for subscription in Topic::ALL.map(Subscription::Messages).into_iter().chain(others) {
            assert_eq!(topics.of(&topics.ident(&subscription).hash()), Some(subscription));
        }
        assert_eq!(topics.hash(Topic::Ops).as_str(), Topic::Ops.path(&SubnetId::new([1; 32])));
        let too_many = Subscription::Lacks((0..).take(LACKS_MAX + 1).collect());
        assert_eq!(topics.of(&topics.ident(&too_many).hash()), None);
        for last in ["lacks/", "lacks/1", "lacks/0000000000000001,"] {
            assert_eq!(topics.of(&TopicHash::from_raw(format!("{}{last}", topics.prefix))), None);
        }
        let foreign = Topics::new(SubnetId::new([2; 32]));
        assert_eq!(topics.of(&foreign.hash(Topic::Tasks)), None);
    }
}
