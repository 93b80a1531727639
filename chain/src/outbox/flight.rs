//! The state of one pending anchor.

use ganglion_types::Epoch;

use super::Record;
use crate::{AnchorPayload, ChainPoint, Finality, Found, Prepared, Publisher, limits};

/// The last known status of an anchor's transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TxStatus {
    /// The chain must be queried, as after a restart or a failed submission.
    Unknown,
    /// The transaction is signed and needs to be submitted.
    Absent,
    /// The transaction is in the pool.
    Pending,
    /// The transaction is in a block that is not final yet.
    Included(ChainPoint),
    /// The transaction is in a final block.
    Final(ChainPoint),
}

/// An anchor that the outbox tracks until finality: this node's own, or another publisher's with
/// the same cuts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flight {
    /// The anchored data.
    pub payload: AnchorPayload,
    /// The transactions prepared for the anchor, oldest first. Empty for another publisher's
    /// anchor.
    pub attempts: Vec<Prepared>,
    /// The publisher, or `None` for this node.
    pub by: Option<Publisher>,
    /// The last known status.
    pub standing: TxStatus,
    /// The time of the next status query, in milliseconds.
    pub(super) check_at: u64,
    /// When the newest transaction was first seen as pending.
    pub(super) pending_since: Option<u64>,
    /// Whether a replacement with a higher fee is due.
    pub(super) replace: bool,
    /// When the chain's node last refused a replacement.
    pub(super) refused_at: Option<u64>,
    /// Whether the anchor needs a recheck because a reorganisation removed another one.
    pub(super) needs_recheck: bool,
}

impl Flight {
    pub(super) fn own(payload: AnchorPayload, prepared: Prepared) -> Self {
        Self {
            payload,
            attempts: vec![prepared],
            by: None,
            standing: TxStatus::Absent,
            check_at: 0,
            pending_since: None,
            replace: false,
            refused_at: None,
            needs_recheck: false,
        }
    }

    pub(super) fn foreign(found: &Found) -> Self {
        let standing = match found.finality {
            Finality::Final => TxStatus::Final(found.point),
            Finality::Confirmations(_) => TxStatus::Included(found.point),
        };
        Self {
            payload: found.payload,
            attempts: Vec::new(),
            by: Some(found.publisher.clone()),
            standing,
            check_at: 0,
            pending_since: None,
            replace: false,
            refused_at: None,
            needs_recheck: false,
        }
    }

    /// Returns whether the anchor is in a block.
    #[must_use]
    pub const fn is_included(&self) -> bool {
        matches!(self.standing, TxStatus::Included(_) | TxStatus::Final(_))
    }

    /// Returns whether a replacement with a higher fee may be prepared. Chains with expiring
    /// transactions, such as subtensor, may ignore tips, so after one refusal the outbox waits for
    /// the expiry instead.
    pub(super) fn may_replace(&self) -> bool {
        let expires = self.attempts.iter().any(|attempt| attempt.expires.is_some());
        self.attempts.len() < limits::ATTEMPTS && !(expires && self.refused_at.is_some())
    }

    pub(super) const fn is_final(&self) -> bool {
        matches!(self.standing, TxStatus::Final(_))
    }

    pub(super) const fn last(&self) -> Epoch {
        self.payload.last()
    }

    /// Returns the records that restore this anchor after a restart.
    pub(super) fn records(&self) -> Vec<Record> {
        let payload = self.payload;
        let by = self.by.clone();
        let mut records = Vec::new();
        for prepared in &self.attempts {
            records.push(Record::Prepared { payload, prepared: prepared.clone() });
        }
        match self.standing {
            TxStatus::Included(point) => records.push(Record::Included { payload, point, by }),
            TxStatus::Final(point) => records.push(Record::Settled { payload, point, by }),
            TxStatus::Unknown | TxStatus::Absent | TxStatus::Pending => {}
        }
        records
    }
}
