//! Signs this node's peer record, and exchanges records with peers.
//!
//! After the exchange on connecting, each node asks one random peer every 30 s, or every 2 s while
//! it has run for less than 30 s or has fewer than 4 peers. A miner that reaches all members slows
//! down at once. Each time, a node that lacks records of participants also asks a member for 64 of
//! them, with the extension `records`. A response with 16 new records, or a call to an unknown
//! miner, brings the next exchange forward to 2 s.

use std::time::{Instant, SystemTime, UNIX_EPOCH};

use libp2p::{PeerId, gossipsub};

use ganglion_types::proto::{self, request, response};
use ganglion_types::{Body, Canonical as _, Hotkey, Item, PeerRecord, limits};

use super::unix_seconds;
use crate::circuit::is_circuit;
use crate::config::is_loopback;
use crate::frame::Frame;
use crate::handle::{Event, Fault, Verdict};
use crate::peers::Peer;
use crate::record::{self, RecordContext, RecordError};
use crate::request::{OutboundRequest, Reply};
use crate::request_kind::RequestKind;
use crate::service::Service;
use crate::topics::Topic;
use crate::{metrics, peers};

/// Subtracted from the lifetime of this node's record, so that a peer whose clock is five minutes
/// behind still accepts it.
const SKEW_SECONDS: u64 = 300;

/// Whether an accepted record was already known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Accepted {
    /// Identical to the stored record.
    Known,
    /// Newly stored.
    Fresh,
}

/// How a record was received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    /// In a response. The record's peer probably does not know this node.
    Response,
    /// By gossip or in a request. The record's peer may be about to dial this node.
    Announcement,
}

fn unix_millis() -> u64 {
    let millis = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis());
    u64::try_from(millis).unwrap_or(u64::MAX)
}

impl Service {
    pub(super) fn renew_own_record(&mut self, now: Instant) {
        let advertised = self.advertised_addresses();
        let texts: Vec<String> = advertised.iter().map(ToString::to_string).collect();
        let due = self.discovery.is_renewal_due(now, unix_seconds());
        let signed = self.discovery.own_record.is_some() && texts == self.discovery.own_addresses;
        if texts.is_empty() || (signed && !due) || !self.discovery.is_listed {
            return;
        }

        let seq = unix_millis().max(self.discovery.own_seq.saturating_add(1));
        let record = PeerRecord {
            signer: self.hotkey,
            seq,
            expires: unix_seconds() + limits::PEER_TTL_SECONDS - SKEW_SECONDS,
            addresses: texts.clone(),
            archive: self.archive,
        };
        self.discovery.own_record =
            Some(Item::sign(self.subnet, Body::PeerRecord(record), &self.key));
        self.discovery.own_addresses = texts;
        self.discovery.own_seq = seq;
        self.discovery.own_signed = now;
        self.discovery.own_signed_unix = unix_seconds();
        self.discovery.own_published = false;

        // Kademlia and `identify` advertise only the swarm's external addresses.
        let outdated = self.swarm.external_addresses().filter(|old| !advertised.contains(old));
        for address in outdated.cloned().collect::<Vec<_>>() {
            self.swarm.remove_external_address(&address);
        }
        for address in advertised {
            if !is_circuit(&address) && (self.loopback || !is_loopback(&address)) {
                self.add_hole_punch_candidate(&address);
            }
            self.swarm.add_external_address(address);
        }
    }

    pub(super) fn publish_own_record(&mut self) {
        if self.discovery.own_published {
            return;
        }
        let Some(own_record) = &self.discovery.own_record else { return };
        let topic = self.topics.hash(Topic::Peers);
        let result = self.swarm.behaviour_mut().gossip.publish(topic, own_record.to_bytes());
        // Retry while there is no subscriber. Later peers receive the record when they connect.
        if !matches!(result, Err(gossipsub::PublishError::NoPeersSubscribedToTopic)) {
            self.discovery.own_published = true;
            metrics::published(Topic::Peers, if result.is_ok() { "sent" } else { "failed" });
        }
    }

    /// Sends this node's record to a peer and requests the records that the peer knows.
    pub(crate) fn request_records(&mut self, peer: PeerId) {
        let mine = self.discovery.own_record.iter().map(Item::to_proto).collect();
        let request = request::Request::Peers(proto::PeersRequest { mine });
        self.ask_for_records(peer, request);
    }

    pub(crate) fn ask_for_records(&mut self, peer: PeerId, request: request::Request) {
        let entry = self.peers.get_mut(&peer);
        let within_rate = entry.is_some_and(|entry| entry.rates.outbound.take(1, Instant::now()));
        let class = self.class_of(&peer);
        if !within_rate || !self.outbound.has_capacity(&peer, class, RequestKind::Peers) {
            return;
        }
        let request = proto::Request { request: Some(request) };
        let id = self.swarm.behaviour_mut().rpc.send_request(&peer, Frame::new(request));
        self.outbound.insert(
            id,
            OutboundRequest {
                peer,
                class,
                kind: RequestKind::Peers,
                reply: Reply::Records,
                since: Instant::now(),
            },
        );
    }

    /// Stores the requester's record and returns a response with known records.
    pub(crate) fn serve_records(
        &mut self,
        from: PeerId,
        request: proto::PeersRequest,
    ) -> proto::Response {
        for item in request.mine {
            let result = record::from_proto(item)
                .and_then(|item| self.receive_record(item, from, Source::Announcement));
            if result.is_err_and(|fault| !fault.is_benign()) {
                self.penalize(from, Fault::Invalid);
            }
        }
        let own_record = self.discovery.own_record.clone();
        let mut records =
            self.peers.sample(limits::RESPONSE_PEERS, &self.preferred, unix_seconds());
        records.truncate(limits::RESPONSE_PEERS - usize::from(own_record.is_some()));
        let records = own_record.iter().chain(&records).map(Item::to_proto).collect();
        proto::Response { response: Some(response::Response::Peers(proto::Peers { records })) }
    }

    /// Stores the records of a response, and penalizes the sender if any is invalid.
    pub(crate) fn on_records(&mut self, from: PeerId, response: proto::Response) {
        let Some(response::Response::Peers(peers)) = response.response else { return };
        let mut any_invalid = false;
        let mut fresh = 0;
        for item in peers.records {
            let result = record::from_proto(item)
                .and_then(|item| self.receive_record(item, from, Source::Response));
            fresh += usize::from(matches!(result, Ok(Accepted::Fresh)));
            any_invalid |= result.is_err_and(|fault| !fault.is_benign());
        }
        if any_invalid {
            self.penalize(from, Fault::Invalid);
        }
        if fresh >= limits::RESPONSE_PEERS / 4 {
            self.exchange_soon(Instant::now());
        }
        if fresh > 0 || !self.discovery.has_enough_peers {
            self.dial(Instant::now());
        }
    }

    /// Validates and stores a gossiped record. Also returns the signer of an accepted one.
    pub(crate) fn validate_record(
        &mut self,
        from: PeerId,
        bytes: &[u8],
    ) -> (Verdict, Option<Hotkey>) {
        let received = record::from_bytes(bytes).and_then(|item| {
            let signer = record::claimed_signer(&item)?;
            self.receive_record(item, from, Source::Announcement).map(|_| signer)
        });
        match received {
            // Accept a known record too: it may have arrived by request and not been gossiped yet.
            Ok(signer) => (Verdict::Accept, Some(signer)),
            Err(fault) if fault.is_benign() => (Verdict::Ignore, None),
            Err(_) => (Verdict::Reject, None),
        }
    }

    fn receive_record(
        &mut self,
        item: Item,
        from: PeerId,
        source: Source,
    ) -> Result<Accepted, RecordError> {
        let result = self.verify_and_store(item, from, source);
        if let Err(fault) = &result
            && !matches!(fault, RecordError::Own | RecordError::Stale)
        {
            metrics::record_refused(fault.name());
            tracing::debug!(%fault, %from, "peer record refused");
        }
        result
    }

    fn verify_and_store(
        &mut self,
        item: Item,
        from: PeerId,
        source: Source,
    ) -> Result<Accepted, RecordError> {
        let now = Instant::now();
        let signer = record::claimed_signer(&item)?;
        if signer == self.hotkey {
            self.on_own_record(&item);
            return Err(RecordError::Own);
        }
        let id = crate::identity::peer_of(&signer).ok_or(RecordError::Signature)?;

        let stored = self.peers.get(&id).and_then(|peer| peer.record.as_ref());
        if stored.is_some_and(|stored| stored.item == item) {
            return Ok(Accepted::Known);
        }

        let stored_seq = stored.map(|stored| stored.record.seq);
        let context = RecordContext {
            subnet: &self.subnet,
            now: unix_seconds(),
            stored_seq,
            allow_expired: false,
        };

        // The sender's rate limit comes before the signature check, which is the costly one.
        let sender = self.peers.get_mut(&from);
        record::check_form(&item, &context)?;
        if sender.is_some_and(|sender| !sender.rates.records.take(1, now)) {
            return Err(RecordError::Full);
        }

        let verified = record::verify(item, &context)?;
        self.dial_policy.on_addresses(&verified.addresses);
        let record = verified.item.clone();
        let inserted = self.peers.insert(verified, now)?;
        self.new_records.insert(signer);

        // Most records are of peers that this node will not dial.
        if self.connected_mut(&id).is_some() {
            self.ticks.wake();
        } else if self.peers.is_partner(&id) || !self.discovery.has_enough_peers {
            self.hurry(now);
        }
        if inserted == peers::Inserted::New && source == Source::Announcement && self.peer_id > id {
            let wait = self.dial_delay();
            self.peers.wait_until(&id, now + wait);
        }

        // Anyone can fabricate records, so only those of peers that have connected are persisted.
        // `on_established` reports the others on their first connection.
        if self.peers.get(&id).is_some_and(Peer::is_proven) {
            self.event_queue.deliver(Event::Record { record });
        }
        Ok(Accepted::Fresh)
    }

    /// Handles a received record with this node's key. If its sequence number is not below the
    /// current one, the clock was set back across a restart. The node must then sign a record with
    /// a higher number, or peers would reject it as stale.
    fn on_own_record(&mut self, item: &Item) {
        let Body::PeerRecord(record) = item.body() else { return };
        let newer = self.discovery.own_record.as_ref() != Some(item)
            && *item.subnet() == self.subnet
            && record.seq >= self.discovery.own_seq;
        if newer && item.verify() {
            self.discovery.own_seq = record.seq;
            self.discovery.own_record = None;
        }
    }
}
