//! Per-peer rate limits for requests and gossip.

use std::time::{Duration, Instant};

use crate::bucket::Bucket;
use crate::relaying::{CIRCUITS_BURST, CIRCUITS_PER_SECOND};
use crate::request_kind::RequestKind;
use crate::topics::Topic;

/// Burst limit for one peer's requests. The largest blob takes 16 requests, and an epoch's
/// anti-entropy about ten.
const REQUEST_BURST: f64 = 256.0;
/// Sustained limit for one peer's requests, which allows fetching blobs at 16 MiB/s.
const REQUESTS_PER_SECOND: f64 = 64.0;
/// Fraction of a peer's request limits that this node uses, so that honest nodes never exceed them.
const OUTBOUND_SHARE: f64 = 0.875;
/// Outbound request tokens that bundle requests may not use, since a fast transfer would otherwise
/// starve other requests.
const BUNDLE_RESERVE: u64 = 64;
/// Burst limit for new gossip messages from one peer. It fits an epoch's weights from 4,096 uids,
/// in case a new node gets them all from one peer.
const GOSSIP_BURST: f64 = 4096.0;
/// Sustained limit for gossip messages from one peer. 512 signature checks take 23 ms of CPU time,
/// and an honest peer publishes at most 320 messages per second.
const GOSSIP_PER_SECOND: f64 = 512.0;
/// Burst limit for gossip bytes from one peer: 128 items of maximum size.
const GOSSIP_BURST_BYTES: f64 = 16.0 * 1024.0 * 1024.0;
/// Sustained limit for gossip bytes from one peer.
const GOSSIP_BYTES_PER_SECOND: f64 = 4.0 * 1024.0 * 1024.0;
/// Burst limit in bytes of a peer's reserve for the messages that it signs: one of maximum size.
const OWN_BURST_BYTES: f64 = 256.0 * 1024.0;
/// Sustained limit of that reserve, which fits a validator's or miner's messages of a 10 s epoch.
const OWN_BYTES_PER_SECOND: f64 = 32.0 * 1024.0;
/// Minimum charge to that reserve, which limits it to a burst of 32 messages and 4 per second.
const OWN_MESSAGE_BYTES: usize = 8 * 1024;
/// Burst limit for new records from one peer, enough for several full responses.
const RECORD_BURST: f64 = 256.0;
/// Sustained limit for new records from one peer.
const RECORDS_PER_SECOND: f64 = 4.0;
/// Minimum interval between flood penalties for a peer, which may merely be forwarding others'
/// traffic.
const FLOOD_PENALTY_INTERVAL: Duration = Duration::from_secs(1);

/// The rate limiters of one peer. They outlive its connections, so that reconnecting does not reset
/// them.
#[derive(Debug)]
pub(crate) struct Rates {
    pub(crate) requests: Bucket,
    /// Limits this node's requests to the peer.
    pub(crate) outbound: Bucket,
    last_flood_penalty: Option<Instant>,
    /// Message and byte limits for operations, for peer records, and for all other topics. Anyone
    /// can make an honest peer forward many of the first two, which must not displace its votes.
    gossip: [(Bucket, Bucket); 3],
    own: Bucket,
    pub(crate) records: Bucket,
    /// Limits the circuits that the peer opens through this node.
    circuits: Bucket,
}

impl Rates {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            requests: Bucket::new(REQUEST_BURST, REQUESTS_PER_SECOND, now),
            outbound: Bucket::new(
                REQUEST_BURST * OUTBOUND_SHARE,
                REQUESTS_PER_SECOND * OUTBOUND_SHARE,
                now,
            ),
            last_flood_penalty: None,
            gossip: std::array::from_fn(|_| {
                let messages = Bucket::new(GOSSIP_BURST, GOSSIP_PER_SECOND, now);
                (messages, Bucket::new(GOSSIP_BURST_BYTES, GOSSIP_BYTES_PER_SECOND, now))
            }),
            own: Bucket::new(OWN_BURST_BYTES, OWN_BYTES_PER_SECOND, now),
            records: Bucket::new(RECORD_BURST, RECORDS_PER_SECOND, now),
            circuits: Bucket::new(CIRCUITS_BURST.into(), CIRCUITS_PER_SECOND, now),
        }
    }

    /// Counts an opened circuit, and returns whether the peer may open another.
    pub(crate) fn charge_circuit(&mut self, now: Instant) -> bool {
        self.circuits.take(1, now) && self.has_circuit(now)
    }

    pub(crate) fn has_circuit(&mut self, now: Instant) -> bool {
        self.circuits.take_leaving(0, 1, now)
    }

    /// Takes a token for an outbound request of `kind`. Returns false if none is available.
    pub(crate) fn allow_outbound(&mut self, kind: RequestKind, now: Instant) -> bool {
        let reserve = if kind == RequestKind::Bundle { BUNDLE_RESERVE } else { 0 };
        self.outbound.take_leaving(1, reserve, now)
    }

    pub(crate) fn allow_gossip(&mut self, topic: Topic, size: usize, now: Instant) -> bool {
        let (messages, bytes) = match topic {
            Topic::Ops => &mut self.gossip[0],
            Topic::Peers => &mut self.gossip[1],
            _ => &mut self.gossip[2],
        };
        messages.take(1, now) && bytes.take(size, now)
    }

    /// Charges a message to the reserve for those that the peer signs. Returns false if it is spent.
    pub(crate) fn allow_own(&mut self, size: usize, now: Instant) -> bool {
        self.own.take(size.max(OWN_MESSAGE_BYTES), now)
    }

    /// Records an exceeded rate limit, and returns whether a penalty is due.
    pub(crate) fn record_flood(&mut self, now: Instant) -> bool {
        let due = self
            .last_flood_penalty
            .is_none_or(|last| now.duration_since(last) >= FLOOD_PENALTY_INTERVAL);
        if due {
            self.last_flood_penalty = Some(now);
        }
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bundle_requests_leave_part_of_the_rate_to_agreement() {
        let now = Instant::now();
        let mut rates = Rates::new(now);
        let mut passed = |kind| (0..10_000).take_while(|_| rates.allow_outbound(kind, now)).count();
        assert_eq!((passed(RequestKind::Bundle), passed(RequestKind::Push)), (160, 64));
    }

    #[test]
    fn circuits_refill_in_about_two_minutes() {
        let now = Instant::now();
        let mut rates = Rates::new(now);
        let spare = (0..1_000).take_while(|_| rates.charge_circuit(now)).count();
        assert_eq!(spare + 1, CIRCUITS_BURST as usize);
        assert!(!rates.has_circuit(now + Duration::from_secs(110)));
        assert!(rates.has_circuit(now + Duration::from_secs(130)));
    }

    #[test]
    fn enforces_rate_limits_and_penalizes_floods_once_per_second() {
        let now = Instant::now();
        let mut rates = Rates::new(now);
        let passed = (0..10_000).take_while(|_| rates.allow_gossip(Topic::Tasks, 1, now)).count();
        assert_eq!(passed, 4096);
        let passed = (0..10_000).take_while(|_| rates.requests.take(1, now)).count();
        let outbound = (0..10_000).take_while(|_| rates.outbound.take(1, now)).count();
        assert_eq!((passed, outbound), (256, 224));
        assert!(rates.record_flood(now));
        assert!(!rates.record_flood(now + FLOOD_PENALTY_INTERVAL / 2));
        assert!(rates.record_flood(now + FLOOD_PENALTY_INTERVAL));
        let mut rates = Rates::new(now);
        let passed =
            (0..10_000).take_while(|_| rates.allow_gossip(Topic::Tasks, 128 * 1024, now)).count();
        assert_eq!(passed, 128);
    }
}
