//! The record format of the outbox's file (`docs/spec/anchors.md`, section 4).
//!
//! ```text
//! frame = length u32 BE ‖ check 8 ‖ body         check = the first 8 bytes of the Merkle leaf of body
//! body  = kind u8 ‖ fields
//! ```

use ganglion_types::{Epoch, merkle};

use crate::{
    AnchorPayload, ChainName, ChainPoint, PAYLOAD_BYTES, Prepared, Publisher, Reason, limits,
};

/// Size of a frame's length and checksum.
const HEADER_BYTES: usize = 12;

/// A record in the outbox's file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// Names the file's chain and the epoch after which anchoring continues.
    Opened {
        /// The chain.
        chain: ChainName,
        /// The last epoch that is already anchored or skipped.
        done: Epoch,
    },
    /// A transaction was signed. This record is synced before the submission.
    Prepared {
        /// The anchored data.
        payload: AnchorPayload,
        /// The transaction.
        prepared: Prepared,
    },
    /// The chain's node accepted a transaction.
    Submitted {
        /// The transaction hash.
        transaction: [u8; 32],
    },
    /// An anchor was included in a block: this node's own, or another publisher's with the same
    /// cuts.
    Included {
        /// The anchored data.
        payload: AnchorPayload,
        /// The transaction's location.
        point: ChainPoint,
        /// The publisher, or `None` for this node.
        by: Option<Publisher>,
    },
    /// A reorganisation removed an anchor, or all of its transactions are dead.
    Undone {
        /// Last epoch of the payload.
        last: Epoch,
        /// Whether the transactions are dead, so that the epochs are queued again.
        dropped: bool,
    },
    /// An anchor became final.
    Settled {
        /// The anchored data.
        payload: AnchorPayload,
        /// The transaction's location.
        point: ChainPoint,
        /// The publisher, or `None` for this node.
        by: Option<Publisher>,
    },
    /// A permanent error stopped anchoring until the operator retries.
    Parked {
        /// Kind of the error.
        kind: String,
        /// The error message.
        reason: Reason,
    },
    /// The operator resumed a parked outbox.
    Resumed,
    /// The fee of the oldest unaccounted anchor is now known.
    Paid {
        /// The total fees of all anchors, including this one.
        spent: u128,
    },
    /// A finished anchor whose fee is not accounted yet. Compaction writes this in place of its
    /// transactions' records.
    Owed {
        /// The hashes of the anchor's transactions.
        transactions: Vec<[u8; 32]>,
        /// The maximum fee that the anchor can have cost.
        most: u128,
    },
}

impl Record {
    /// Encodes the record with its length and checksum.
    pub(crate) fn to_frame(&self) -> Vec<u8> {
        let body = self.to_body();
        let mut frame = u32::try_from(body.len()).unwrap_or(u32::MAX).to_be_bytes().to_vec();
        frame.extend(merkle::leaf(&body).as_bytes().iter().take(8));
        frame.extend(body);
        frame
    }

    /// Encodes the record. The first byte is the variant's tag, which must never change.
    fn to_body(&self) -> Vec<u8> {
        let mut out = Writer(Vec::new());
        match self {
            Self::Opened { chain, done } => {
                out.byte(1).bytes(chain.as_str().as_bytes()).fixed(&done.get().to_be_bytes());
            }
            Self::Prepared { payload, prepared } => {
                out.byte(2).fixed(&payload.to_bytes()).fixed(&prepared.id);
                out.fixed(&prepared.nonce.to_be_bytes()).fixed(&prepared.fee_max.to_be_bytes());
                out.byte(u8::from(prepared.expires.is_some()));
                out.fixed(&prepared.expires.unwrap_or(0).to_be_bytes()).bytes(&prepared.bytes);
            }
            Self::Submitted { transaction } => {
                out.byte(3).fixed(transaction);
            }
            Self::Included { payload, point, by } => {
                out.byte(4).anchor(payload, point, by.as_ref());
            }
            Self::Undone { last, dropped } => {
                out.byte(5).fixed(&last.get().to_be_bytes()).byte(u8::from(*dropped));
            }
            Self::Settled { payload, point, by } => {
                out.byte(6).anchor(payload, point, by.as_ref());
            }
            Self::Parked { kind, reason } => {
                out.byte(7).bytes(kind.as_bytes()).bytes(reason.as_str().as_bytes());
            }
            Self::Resumed => {
                out.byte(8);
            }
            Self::Paid { spent } => {
                out.byte(9).fixed(&spent.to_be_bytes());
            }
            Self::Owed { transactions, most } => {
                out.byte(10).fixed(&most.to_be_bytes()).bytes(&transactions.concat());
            }
        }
        out.0
    }

    fn from_body(body: &[u8]) -> Option<Self> {
        let mut from = Reader(body);
        let record = match from.byte()? {
            1 => Self::Opened { chain: ChainName::new(&from.text()?)?, done: from.epoch()? },
            2 => Self::Prepared {
                payload: from.payload()?,
                prepared: Prepared {
                    id: from.fixed()?,
                    nonce: u64::from_be_bytes(from.fixed()?),
                    fee_max: u128::from_be_bytes(from.fixed()?),
                    expires: {
                        let some = from.flag()?;
                        let height = u64::from_be_bytes(from.fixed()?);
                        some.then_some(height)
                    },
                    bytes: from.bytes(limits::TRANSACTION_BYTES)?.to_vec(),
                },
            },
            3 => Self::Submitted { transaction: from.fixed()? },
            4 => {
                let (payload, point, by) = from.anchor()?;
                Self::Included { payload, point, by }
            }
            5 => Self::Undone { last: from.epoch()?, dropped: from.flag()? },
            6 => {
                let (payload, point, by) = from.anchor()?;
                Self::Settled { payload, point, by }
            }
            7 => Self::Parked { kind: from.text()?, reason: Reason::new(from.text()?) },
            8 => Self::Resumed,
            9 => Self::Paid { spent: u128::from_be_bytes(from.fixed()?) },
            10 => {
                let most = u128::from_be_bytes(from.fixed()?);
                let (ids, []) = from.bytes(32 * limits::ATTEMPTS)?.as_chunks::<32>() else {
                    return None;
                };
                Self::Owed { transactions: ids.to_vec(), most }
            }
            _ => return None,
        };
        from.0.is_empty().then_some(record)
    }
}

/// Decodes the intact records at the start of `file`, and returns them with their total size. Any
/// remaining bytes are damaged or incomplete.
pub(crate) fn read_all(file: &[u8]) -> (Vec<Record>, usize) {
    let mut records = Vec::new();
    let mut rest = file;
    while let Some((record, after)) = read_one(rest) {
        records.push(record);
        rest = after;
    }
    (records, file.len().saturating_sub(rest.len()))
}

/// Returns why the outbox with this file is parked, if it is.
#[must_use]
pub fn parked_reason(file: &[u8]) -> Option<Reason> {
    read_all(file).0.into_iter().fold(None, |parked, record| match record {
        Record::Parked { reason, .. } => Some(reason),
        Record::Resumed => None,
        _ => parked,
    })
}

fn read_one(file: &[u8]) -> Option<(Record, &[u8])> {
    let (head, rest) = file.split_at_checked(HEADER_BYTES)?;
    let (length, check) = head.split_first_chunk::<4>()?;
    let (body, rest) = rest.split_at_checked(usize::try_from(u32::from_be_bytes(*length)).ok()?)?;
    let is_intact = merkle::leaf(body).as_bytes().starts_with(check);
    Some((is_intact.then(|| Record::from_body(body))??, rest))
}

pub(crate) struct Writer(pub(crate) Vec<u8>);

impl Writer {
    pub(crate) fn byte(&mut self, byte: u8) -> &mut Self {
        self.0.push(byte);
        self
    }

    pub(crate) fn fixed(&mut self, bytes: &[u8]) -> &mut Self {
        self.0.extend(bytes);
        self
    }

    fn bytes(&mut self, bytes: &[u8]) -> &mut Self {
        self.0.extend(u16::try_from(bytes.len()).unwrap_or(u16::MAX).to_be_bytes());
        self.0.extend(bytes);
        self
    }

    pub(crate) fn anchor(
        &mut self,
        payload: &AnchorPayload,
        point: &ChainPoint,
        by: Option<&Publisher>,
    ) {
        self.fixed(&payload.to_bytes()).fixed(&point.height.to_be_bytes()).fixed(&point.block);
        self.fixed(&point.index.to_be_bytes()).fixed(&point.transaction);
        self.bytes(by.map_or(&[], Publisher::as_bytes));
    }
}

pub(crate) struct Reader<'a>(pub(crate) &'a [u8]);

impl<'a> Reader<'a> {
    pub(crate) fn fixed<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (head, rest) = self.0.split_first_chunk::<N>()?;
        self.0 = rest;
        Some(*head)
    }

    pub(crate) fn byte(&mut self) -> Option<u8> {
        self.fixed::<1>().map(|[byte]| byte)
    }

    pub(crate) fn flag(&mut self) -> Option<bool> {
        match self.byte()? {
            0 => Some(false),
            1 => Some(true),
            _ => None,
        }
    }

    fn epoch(&mut self) -> Option<Epoch> {
        self.fixed().map(|bytes| Epoch::new(u64::from_be_bytes(bytes)))
    }

    fn bytes(&mut self, max: usize) -> Option<&'a [u8]> {
        let length = usize::from(u16::from_be_bytes(self.fixed()?));
        if length > max {
            return None;
        }
        let (head, rest) = self.0.split_at_checked(length)?;
        self.0 = rest;
        Some(head)
    }

    fn text(&mut self) -> Option<String> {
        String::from_utf8(self.bytes(limits::REASON_BYTES)?.to_vec()).ok()
    }

    fn payload(&mut self) -> Option<AnchorPayload> {
        AnchorPayload::from_bytes(&self.fixed::<PAYLOAD_BYTES>()?).ok()
    }

    pub(crate) fn anchor(&mut self) -> Option<(AnchorPayload, ChainPoint, Option<Publisher>)> {
        let payload = self.payload()?;
        let point = ChainPoint {
            height: u64::from_be_bytes(self.fixed()?),
            block: self.fixed()?,
            index: u32::from_be_bytes(self.fixed()?),
            transaction: self.fixed()?,
        };
        let by = self.bytes(limits::PUBLISHER_BYTES)?;
        Some((payload, point, Publisher::new(by)))
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::CutHead;
    use ganglion_types::{CutId, Digest, SubnetId};

    pub(crate) fn payload(first: u64, last: u64) -> AnchorPayload {
        let cuts: Vec<CutId> = (first..=last)
            .map(|epoch| {
                let mut id = [7; 32];
                id[..8].copy_from_slice(&epoch.to_be_bytes());
                CutId::new(id)
            })
            .collect();
        let head = CutHead {
            subnet: SubnetId::new([1; 32]),
            epoch: Epoch::new(last),
            cut: *cuts.last().unwrap(),
            result_root: Digest::new([2; 32]),
            next_committee_root: Digest::new([3; 32]),
        };
        AnchorPayload::new(&cuts, &head).unwrap()
    }

    /// Returns records of every kind, with and without their optional fields.
    pub(crate) fn every_kind() -> Vec<Record> {
        let point = ChainPoint { height: 9, block: [4; 32], index: 3, transaction: [5; 32] };
        let prepared = |expires| Prepared {
            id: [6; 32],
            nonce: 11,
            expires,
            fee_max: 1 << 70,
            bytes: vec![1, 2, 3],
        };
        let payload = payload(3, 5);
        let by = Publisher::new(&[8; 20]);
        vec![
            Record::Opened { chain: ChainName::new("evm:1:0xab").unwrap(), done: Epoch::new(2) },
            Record::Prepared { payload, prepared: prepared(None) },
            Record::Prepared { payload, prepared: prepared(Some(77)) },
            Record::Submitted { transaction: [6; 32] },
            Record::Included { payload, point, by: None },
            Record::Included { payload, point, by: by.clone() },
            Record::Undone { last: Epoch::new(5), dropped: true },
            Record::Settled { payload, point, by },
            Record::Parked { kind: "refused".into(), reason: Reason::new("no such call") },
            Record::Resumed,
            Record::Paid { spent: 1 << 90 },
            Record::Owed { transactions: vec![[6; 32], [7; 32]], most: 1 << 80 },
        ]
    }

    #[test]
    fn recovers_the_records_before_any_truncation_or_damage() {
        let records = every_kind();
        let frames: Vec<Vec<u8>> = records.iter().map(Record::to_frame).collect();
        let file = frames.concat();
        assert_eq!(read_all(&file), (records.clone(), file.len()));
        let mut ends = Vec::new();
        for frame in &frames {
            ends.push(ends.last().copied().unwrap_or(0) + frame.len());
        }
        for at in 0..file.len() {
            let intact = ends.iter().filter(|end| **end <= at).count();
            let before = intact.checked_sub(1).map_or(0, |last| ends[last]);
            let wanted = (records[..intact].to_vec(), before);
            assert_eq!(read_all(&file[..at]), wanted, "cut at {at}");
            let mut damaged = file.clone();
            damaged[at] ^= 0x10;
            assert_eq!(read_all(&damaged), wanted, "damaged at {at}");
        }
    }
}
