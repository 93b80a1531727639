//! The `medium` checker: a node's signed messages are durable before they are sent.
//!
//! Checked at the moment of sending, against the bytes that would survive the worst crash. The
//! signature of a vote, proposal or list must be in its epoch's agreement log; the number of a
//! numbered item must be below the one reserved in the watermark file.

use std::path::PathBuf;

use foldhash::HashSet;
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_types::proto;
use ganglion_types::proto::agreement_message::Message;
use prost::Message as _;

use super::wire;

/// Checks one process's outgoing messages against the durable contents of its disk.
#[derive(Debug)]
pub(crate) struct Durability {
    disk: FaultyDisk,
    home: PathBuf,
    me: Option<[u8; 32]>,
    /// Item sequence numbers below this one are known to be durably reserved.
    reserved: u64,
    /// A cache of the signatures found on disk, which stay durable for the life of the process.
    found: HashSet<Vec<u8>>,
}

/// Where the slots of a watermark file begin (`docs/spec/storage.md`, section 4).
const SLOTS: [usize; 2] = [0, 4_096];
const SLOT_BYTES: usize = 154;

impl Durability {
    pub(crate) fn new(disk: FaultyDisk, home: PathBuf, me: Option<[u8; 32]>) -> Self {
        Self { disk, home, me, reserved: 0, found: HashSet::default() }
    }

    /// Decodes and checks an outgoing agreement message.
    pub(crate) fn check_encoded_message(&mut self, bytes: &[u8]) -> Option<String> {
        self.check_message(&proto::AgreementMessage::decode(bytes).ok()?)
    }

    /// Returns a violation if an outgoing agreement message of this node is not yet durable.
    pub(crate) fn check_message(&mut self, message: &proto::AgreementMessage) -> Option<String> {
        let (what, epoch, signer, signature) = match message.message.as_ref()? {
            Message::Vote(vote) => {
                ("a vote", vote.body.as_ref()?.epoch, wire::key(&vote.signer), &vote.signature)
            }
            Message::Proposal(proposal) => {
                let epoch = proposal.body.as_ref()?.epoch;
                ("a proposal", epoch, wire::key(&proposal.signer), &proposal.signature)
            }
            Message::List(item) => {
                let list = proto::InclusionList::decode(item.body.as_slice()).ok()?;
                ("a list", list.epoch, wire::key(&list.signer), &item.signature)
            }
            Message::Polka(_) | Message::RoundCertificate(_) => return None,
        };
        if self.me != Some(signer) || self.found.contains(signature) {
            return None;
        }
        let is_durable =
            self.disk.look_at_durable(&self.log(epoch), |log| contains(log, signature))
                == Some(true);
        if is_durable {
            self.found.insert(signature.clone());
        }
        (!is_durable && !self.is_certified(epoch))
            .then(|| format!("{what} of epoch {epoch} was sent before its record was durable"))
    }

    /// Returns whether the next epoch's log exists on disk. If so, `epoch` is certified and its log
    /// may have been deleted.
    fn is_certified(&self, epoch: u64) -> bool {
        self.disk.look_at_durable(&self.log(epoch + 1), |_| ()).is_some()
    }

    fn log(&self, epoch: u64) -> PathBuf {
        self.home.join(format!("agreement-{epoch:020}.log"))
    }

    /// Decodes and checks an outgoing item.
    pub(crate) fn check_encoded_item(&mut self, bytes: &[u8]) -> Option<String> {
        self.check_item(&proto::Item::decode(bytes).ok()?)
    }

    /// Returns a violation if the sequence number of an outgoing item is not yet durably reserved.
    pub(crate) fn check_item(&mut self, item: &proto::Item) -> Option<String> {
        let (signer, seq) = numbered(item)?;
        // The top 18 bits are flags (`docs/spec/items.md`).
        let seq = seq & (u64::MAX >> 18);
        if self.me.is_none_or(|me| me.as_slice() != signer) || seq < self.reserved {
            return None;
        }
        let file = self.disk.durable(&self.home.join("watermark")).unwrap_or_default();
        self.reserved = reserved(&file).unwrap_or(0);
        (seq >= self.reserved).then(|| {
            let reserved = self.reserved;
            format!(
                "item number {seq} was sent, but the durable reservation ends before {reserved}"
            )
        })
    }
}

/// Returns an item's signer and sequence number, if its kind has one.
pub(crate) fn numbered(item: &proto::Item) -> Option<(Vec<u8>, u64)> {
    let body = item.body.as_slice();
    Some(match item.kind {
        1 => proto::Weights::decode(body).ok().map(|body| (body.signer, body.seq))?,
        2 => proto::WeightCommit::decode(body).ok().map(|body| (body.signer, body.seq))?,
        3 => proto::WeightReveal::decode(body).ok().map(|body| (body.signer, body.seq))?,
        16 => proto::TaskBatch::decode(body).ok().map(|body| (body.signer, body.seq))?,
        17 => proto::OutputCommit::decode(body).ok().map(|body| (body.signer, body.seq))?,
        18 => proto::OutputBatch::decode(body).ok().map(|body| (body.signer, body.seq))?,
        _ => return None,
    })
}

/// Searches a log for a signature, starting at the newest record.
fn contains(log: &[u8], signature: &[u8]) -> bool {
    !signature.is_empty()
        && log
            .windows(signature.len())
            .rev()
            .any(|bytes| bytes[0] == signature[0] && bytes == signature)
}

/// Reads the end of the reserved sequence numbers from a watermark file, taking the higher of its
/// two slots.
fn reserved(file: &[u8]) -> Option<u64> {
    let of = |slot: usize| {
        let slot = file.get(slot..slot + SLOT_BYTES)?;
        let number: [u8; 8] = slot.get(114..122)?.try_into().ok()?;
        slot.starts_with(b"GNGLWMRK").then(|| u64::from_be_bytes(number))
    };
    SLOTS.into_iter().filter_map(of).max()
}
