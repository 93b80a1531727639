//! Counters for each node and epoch.

use std::collections::BTreeMap;

use foldhash::HashSet;
use ganglion_subnet::Channel;
use ganglion_types::{Signature, proto};

/// Overhead bytes of a gossip message: its topic, and the gossipsub, Yamux and Noise frames.
const GOSSIP_FRAMING: u64 = 128;
/// Overhead bytes of a request or response: stream negotiation, and the Yamux and Noise frames.
const STREAM_FRAMING: u64 = 200;

/// A category of traffic: a gossip topic or a kind of request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Traffic {
    Gossip(&'static str),
    Direct(&'static str),
}

impl Traffic {
    pub(crate) const BUNDLES: Self = Self::Direct("bundles");
    pub(crate) const REPUBLISHED: Self = Self::Direct("republished");

    pub(crate) const fn of_channel(channel: Channel) -> Self {
        Self::Gossip(match channel {
            Channel::Tasks => "tasks",
            Channel::Outputs => "outputs",
            Channel::Weights => "weights",
            Channel::Ops => "ops",
            Channel::Agreement => "agreement",
        })
    }

    pub(crate) const fn of_request(request: &proto::Request) -> Self {
        use proto::request::Request;
        Self::Direct(match request.request {
            Some(Request::Differences(_)) => "differences",
            Some(Request::Trade(_)) => "trades",
            Some(Request::Push(_)) => "pushes",
            Some(Request::Status(_)) => "status",
            Some(Request::Epochs(_)) => "epochs",
            _ => "fetches",
        })
    }

    /// Returns the size on the wire of a message of this length.
    pub(crate) const fn framed(self, length: usize) -> u64 {
        length as u64
            + if matches!(self, Self::Gossip(_)) { GOSSIP_FRAMING } else { STREAM_FRAMING }
    }
}

/// The cost of one epoch at one node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cost {
    /// Bytes received, counting one copy of each gossip message.
    pub(crate) received: BTreeMap<Traffic, u64>,
    /// Bytes sent, excluding forwarded gossip.
    pub(crate) sent: BTreeMap<Traffic, u64>,
    pub(crate) checks: u64,
    /// Checks of a signature that this node had checked before.
    pub(crate) repeated_checks: u64,
    /// The time from the node's deadline until it had the certificate.
    pub(crate) latency_ms: Option<u64>,
    /// The number of answers that the node scored.
    pub(crate) answers: u64,
}

/// The costs of all nodes.
#[derive(Debug)]
pub(crate) struct Meter {
    /// Costs by node, and by the epoch that was open at that node.
    pub(crate) costs: Vec<BTreeMap<u64, Cost>>,
    checked: Vec<HashSet<[u8; 64]>>,
}

impl Meter {
    pub(crate) fn new(nodes: usize) -> Self {
        Self { costs: vec![BTreeMap::new(); nodes], checked: vec![HashSet::default(); nodes] }
    }

    pub(crate) fn cost(&mut self, at: usize, epoch: u64) -> &mut Cost {
        self.costs[at].entry(epoch).or_default()
    }

    pub(crate) fn count_checks(&mut self, at: usize, epoch: u64, signatures: &[Signature]) {
        let repeated = signatures
            .iter()
            .filter(|signature| !self.checked[at].insert(*signature.as_bytes()))
            .count();
        let cost = self.cost(at, epoch);
        cost.checks += signatures.len() as u64;
        cost.repeated_checks += repeated as u64;
    }
}
