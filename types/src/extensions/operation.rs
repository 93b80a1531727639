//! The operations of the optional rules.

use crate::codec::{self, Canonical, DecodeError};
use crate::ids::{Digest, Epoch, Hotkey};
use crate::link::LinkOp;
use crate::proto::extension_op::Op;
use crate::proto::{by_hotkey, registry_op};
use crate::tracks::Tracks;
use crate::{Operation, TaskParams, proto};

/// Maximum length of a record's name in bytes.
pub const RECORD_NAME_BYTES: usize = 32;
/// Maximum size of a record's value in bytes.
pub const RECORD_VALUE_BYTES: usize = 512;

/// An operation of the optional rules. Unless the variant states otherwise, it is signed by a
/// participant's hotkey and uses the nonce sequence of that participant's membership.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ExtensionOp {
    /// Publishes a named value.
    SetRecord {
        /// The record's name, which must satisfy [`is_record_name`].
        name: String,
        /// At most [`RECORD_VALUE_BYTES`]; an empty value deletes the record.
        value: Vec<u8>,
    },
    /// Puts a submission at the back of the queue, in place of the signer's earlier one.
    Submit {
        /// Binds the content to the signer's hotkey.
        commitment: Digest,
        /// Size of the packed submission in bytes, above 0.
        size: u64,
        /// The proof-of-work solution to [`crate::op::PowChallenge::for_submission`].
        pow_nonce: u64,
    },
    /// Makes, replaces or revokes a link. Its nonce is 0.
    Link(LinkOp),
    /// Shows that a validator's node is running. Its nonce is 0.
    Heartbeat,
    /// Approves a validator's admission. A member's coldkey signs it.
    Admit {
        /// The validator.
        hotkey: Hotkey,
    },
    /// Turns automatic staking of a validator's pay on or off. The validator's coldkey signs it.
    Restake {
        /// The validator.
        hotkey: Hotkey,
        /// Whether the pay is staked.
        on: bool,
    },
    /// Withdraws a pending revision, under `rules = 2`. Its proposer's coldkey signs it.
    Withdraw {
        /// The revision's number.
        revision: u64,
    },
    /// An operation on revisions, signed by a committee member's hotkey instead of its coldkey. It
    /// needs `rules = 2` and an external registry. With any other operation inside, it is
    /// inadmissible and its encoding is invalid.
    ByHotkey(Box<Operation>),
    /// Moves a miner to another track, where it starts without scores.
    SetTrack {
        /// The track's name.
        track: String,
    },
    /// Proposes new tracks, under `rules = 4`. It is signed like `revise`. Unsupported.
    #[doc(hidden)]
    ReviseTracks {
        /// The first epoch in which they should apply.
        effective: Epoch,
        /// The whole table.
        tracks: Tracks,
    },
    /// Proposes task params and tracks as one revision, under `rules = 5`. It is signed like
    /// `revise`. Unsupported.
    #[doc(hidden)]
    ReviseTask {
        /// The first epoch in which both should apply.
        effective: Epoch,
        /// All task params.
        params: TaskParams,
        /// The whole table.
        tracks: Tracks,
    },
    /// Votes to cancel a decided revision, or to return from the last change of the task params.
    /// It needs `rules = 4`, and is signed like `approve`.
    Revoke {
        /// The revision's number.
        revision: u64,
    },
}

/// Whether a record may have this name: 1 to 32 characters from `a-z`, `0-9`, `_`, `.` and `-`.
#[must_use]
pub fn is_record_name(name: &str) -> bool {
    let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'.' | b'-');
    (1..=RECORD_NAME_BYTES).contains(&name.len()) && name.bytes().all(is_allowed)
}

impl ExtensionOp {
    /// The operation's name in logs and receipts.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::SetRecord { .. } => "set_record",
            Self::Submit { .. } => "submit",
            Self::Link(LinkOp { revoke: false, .. }) => "link",
            Self::Link(_) => "unlink",
            Self::Heartbeat => "heartbeat",
            Self::Admit { .. } => "admit",
            Self::Restake { .. } => "restake",
            Self::Withdraw { .. } => "withdraw",
            Self::ByHotkey(operation) => operation.name(),
            Self::SetTrack { .. } => "set_track",
            Self::ReviseTracks { .. } | Self::ReviseTask { .. } => "revise_tracks",
            Self::Revoke { .. } => "revoke",
        }
    }
}

fn encode_tracks(effective: Epoch, tracks: &Tracks, params: Option<&TaskParams>) -> Op {
    Op::ReviseTracks(proto::ReviseTracks {
        effective: effective.get(),
        tracks: Some(tracks.to_proto()),
        params: params.map(TaskParams::to_proto),
    })
}

fn encode_by_hotkey(operation: &Operation) -> Option<by_hotkey::Op> {
    match operation.to_proto() {
        registry_op::Op::Revise(op) => Some(by_hotkey::Op::Revise(op)),
        registry_op::Op::ReviseTaskParams(op) => Some(by_hotkey::Op::ReviseTaskParams(op)),
        registry_op::Op::Approve(op) => Some(by_hotkey::Op::Approve(op)),
        registry_op::Op::Extension(proto::ExtensionOp { op: Some(Op::Withdraw(op)) }) => {
            Some(by_hotkey::Op::Withdraw(op))
        }
        registry_op::Op::Extension(proto::ExtensionOp { op: Some(Op::ReviseTracks(op)) }) => {
            Some(by_hotkey::Op::ReviseTracks(op))
        }
        registry_op::Op::Extension(proto::ExtensionOp { op: Some(Op::Revoke(op)) }) => {
            Some(by_hotkey::Op::Revoke(op))
        }
        _ => None,
    }
}

fn decode_by_hotkey(op: Option<by_hotkey::Op>) -> Result<Operation, DecodeError> {
    Operation::from_proto(match op.ok_or(DecodeError::field("by_hotkey", "is empty"))? {
        by_hotkey::Op::Revise(op) => registry_op::Op::Revise(op),
        by_hotkey::Op::ReviseTaskParams(op) => registry_op::Op::ReviseTaskParams(op),
        by_hotkey::Op::Approve(op) => registry_op::Op::Approve(op),
        by_hotkey::Op::ReviseTracks(op) => {
            registry_op::Op::Extension(proto::ExtensionOp { op: Some(Op::ReviseTracks(op)) })
        }
        by_hotkey::Op::Revoke(op) => {
            registry_op::Op::Extension(proto::ExtensionOp { op: Some(Op::Revoke(op)) })
        }
        by_hotkey::Op::Withdraw(op) => {
            registry_op::Op::Extension(proto::ExtensionOp { op: Some(Op::Withdraw(op)) })
        }
    })
}

impl Canonical for ExtensionOp {
    type Proto = proto::ExtensionOp;

    fn to_proto(&self) -> proto::ExtensionOp {
        let op = match self {
            Self::SetRecord { name, value } => {
                Op::SetRecord(proto::SetRecord { name: name.clone(), value: value.clone() })
            }
            Self::Submit { commitment, size, pow_nonce } => Op::Submit(proto::Submit {
                commitment: commitment.as_bytes().to_vec(),
                size: *size,
                pow_nonce: *pow_nonce,
            }),
            Self::Withdraw { revision } => Op::Withdraw(proto::Withdraw { revision: *revision }),
            Self::Revoke { revision } => Op::Revoke(proto::Revoke { revision: *revision }),
            Self::ByHotkey(op) => Op::ByHotkey(proto::ByHotkey { op: encode_by_hotkey(op) }),
            Self::SetTrack { track } => Op::SetTrack(proto::SetTrack { track: track.clone() }),
            Self::ReviseTracks { effective, tracks } => encode_tracks(*effective, tracks, None),
            Self::ReviseTask { effective, params, tracks } => {
                encode_tracks(*effective, tracks, Some(params))
            }
            Self::Link(link) => Op::Link(link.to_proto()),
            Self::Heartbeat => Op::Heartbeat(proto::Heartbeat {}),
            Self::Admit { hotkey } => {
                Op::Admit(proto::Admit { hotkey: hotkey.as_bytes().to_vec() })
            }
            Self::Restake { hotkey, on } => {
                Op::Restake(proto::Restake { hotkey: hotkey.as_bytes().to_vec(), on: *on })
            }
        };
        proto::ExtensionOp { op: Some(op) }
    }

    fn from_proto(proto: proto::ExtensionOp) -> Result<Self, DecodeError> {
        match proto.op.ok_or(DecodeError::field("extension", "is empty"))? {
            Op::SetRecord(op) if !is_record_name(&op.name) => {
                Err(DecodeError::field("name", "must be 1 to 32 of a-z, 0-9, _, . and -"))
            }
            Op::SetRecord(op) if op.value.len() > RECORD_VALUE_BYTES => {
                Err(DecodeError::field("value", "must be at most 512 bytes"))
            }
            Op::SetRecord(op) => Ok(Self::SetRecord { name: op.name, value: op.value }),
            Op::Submit(op) if op.size == 0 => Err(DecodeError::field("size", "must be above 0")),
            Op::Submit(op) => Ok(Self::Submit {
                commitment: codec::hash32("commitment", &op.commitment, Digest::new)?,
                size: op.size,
                pow_nonce: op.pow_nonce,
            }),
            Op::Withdraw(op) => Ok(Self::Withdraw { revision: op.revision }),
            Op::Revoke(op) => Ok(Self::Revoke { revision: op.revision }),
            Op::ByHotkey(by) => decode_by_hotkey(by.op).map(Box::new).map(Self::ByHotkey),
            Op::SetTrack(op) if !is_record_name(&op.track) => {
                Err(DecodeError::field("track", "must be 1 to 32 of a-z, 0-9, _, . and -"))
            }
            Op::SetTrack(op) => Ok(Self::SetTrack { track: op.track }),
            Op::ReviseTracks(op) => {
                let effective = Epoch::new(op.effective);
                let tracks = Tracks::from_proto(op.tracks.unwrap_or_default())?;
                Ok(match op.params.map(TaskParams::from_proto).transpose()? {
                    Some(params) => Self::ReviseTask { effective, params, tracks },
                    None => Self::ReviseTracks { effective, tracks },
                })
            }
            Op::Link(op) => LinkOp::from_proto(op).map(Self::Link),
            Op::Heartbeat(_) => Ok(Self::Heartbeat),
            Op::Admit(op) => {
                Ok(Self::Admit { hotkey: codec::hash32("hotkey", &op.hotkey, Hotkey::new)? })
            }
            Op::Restake(op) => Ok(Self::Restake {
                hotkey: codec::hash32("hotkey", &op.hotkey, Hotkey::new)?,
                on: op.on,
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_values_and_sizes_are_bounded() {
        let decodes = |op: ExtensionOp| ExtensionOp::from_bytes(&op.to_bytes(), 1_024) == Ok(op);
        let record = |name: &str, bytes| ExtensionOp::SetRecord {
            name: name.into(),
            value: vec![0xff; bytes],
        };
        assert!(decodes(record(&"a".repeat(32), 512)) && decodes(record("axon.ip-4_", 0)));
        for name in ["", "Name", "a b", "é", &"a".repeat(33)] {
            assert!(!decodes(record(name, 1)), "{name}");
        }
        assert!(!decodes(record("name", 513)));
        let submit = |size| ExtensionOp::Submit { commitment: Digest::ZERO, size, pow_nonce: 0 };
        assert!(decodes(submit(1)) && !decodes(submit(0)));
    }

    #[test]
    fn only_valid_operations_on_revisions_decode_by_hotkey() {
        let wrap = |operation| ExtensionOp::ByHotkey(Box::new(operation));
        let decodes = |operation| {
            let op = wrap(operation);
            ExtensionOp::from_bytes(&op.to_bytes(), 1_024) == Ok(op)
        };
        let effective = crate::Epoch::GENESIS;
        let approve = Operation::Approve { revision: 0 };
        let revise = |changes| Operation::Revise { effective, changes };
        let params = crate::TaskParams::default();
        assert!(decodes(revise(vec![crate::Change { parameter: 2, value: 1 }])));
        assert!(decodes(Operation::ReviseTaskParams { effective, params }));
        assert!(decodes(Operation::Extension(ExtensionOp::Withdraw { revision: 1 })));
        assert!(decodes(Operation::Extension(ExtensionOp::Revoke { revision: 1 })));
        assert!(decodes(approve.clone()) && !decodes(Operation::Extension(wrap(approve))));
        assert!(!decodes(revise(Vec::new())) && !decodes(Operation::Deregister));
    }
}
