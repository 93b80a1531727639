//! Converts operations to and from their protobuf messages, in which the operations of the optional
//! rules are nested in `ExtensionOp`.

use super::{Operation, RegistryOp};
use crate::codec::{self, Canonical, DecodeError};
use crate::extensions::{RECORD_VALUE_BYTES, is_record_name};
use crate::ids::{Coldkey, CutId, Digest, Epoch, Hotkey, Signature};
use crate::link::LinkOp;
use crate::manifest::Role;
use crate::parameters::Change;
use crate::proto::by_hotkey;
use crate::proto::extension_op::Op as Extension;
use crate::proto::registry_op::Op;
use crate::registry::{ExternalPoint, ExternalRegistry};
use crate::tracks::Tracks;
use crate::{Rao, TaskParams, limits, proto};

impl Canonical for RegistryOp {
    type Proto = proto::RegistryOp;

    fn to_proto(&self) -> proto::RegistryOp {
        proto::RegistryOp {
            signer: self.signer.to_vec(),
            nonce: self.nonce,
            valid_until: self.valid_until.get(),
            op: Some(self.operation.to_proto()),
        }
    }

    fn from_proto(proto: proto::RegistryOp) -> Result<Self, DecodeError> {
        let op = proto.op.ok_or(DecodeError::field("op", "is missing"))?;
        Ok(Self {
            signer: codec::hash32("signer", &proto.signer, |bytes| bytes)?,
            nonce: proto.nonce,
            valid_until: Epoch::new(proto.valid_until),
            operation: Operation::from_proto(op)?,
        })
    }
}

impl Operation {
    #[expect(clippy::too_many_lines, reason = "one arm for each operation")]
    fn to_proto(&self) -> Op {
        match self {
            Self::Register { coldkey, role, seed_tail, prev, pow_nonce } => {
                Op::Register(proto::Register {
                    coldkey: coldkey.as_bytes().to_vec(),
                    role: role.number(),
                    seed_tail: optional_bytes(seed_tail.as_ref()),
                    prev: prev.as_bytes().to_vec(),
                    pow_nonce: *pow_nonce,
                })
            }
            Self::BurnRegister { hotkey, role, seed_tail, max_price, consent } => {
                Op::BurnRegister(proto::BurnRegister {
                    hotkey: hotkey_bytes(hotkey),
                    role: role.number(),
                    seed_tail: optional_bytes(seed_tail.as_ref()),
                    max_price: max_price.get(),
                    consent: consent.as_bytes().to_vec(),
                })
            }
            Self::Deregister => Op::Deregister(proto::Deregister {}),
            Self::Serve { role, seed_tail } => Op::Serve(proto::Serve {
                role: role.number(),
                seed_tail: optional_bytes(seed_tail.as_ref()),
            }),
            Self::SetTake { hotkey, take } => {
                Op::SetTake(proto::SetTake { hotkey: hotkey_bytes(hotkey), take: (*take).into() })
            }
            Self::RotateHotkey { from, to, consent } => Op::RotateHotkey(proto::RotateHotkey {
                from: hotkey_bytes(from),
                to: hotkey_bytes(to),
                consent: consent.as_bytes().to_vec(),
            }),
            Self::Revise { effective, changes } => Op::Revise(proto::Revise {
                effective: effective.get(),
                changes: changes.iter().map(Change::to_proto).collect(),
            }),
            Self::ReviseTaskParams { effective, params } => {
                Op::ReviseTaskParams(proto::ReviseTaskParams {
                    effective: effective.get(),
                    params: Some(params.to_proto()),
                })
            }
            Self::Approve { revision } => Op::Approve(proto::Approve { revision: *revision }),
            Self::ObserveRegistry { point } => Op::ObserveRegistry(proto::ObserveRegistry {
                height: point.height,
                block: point.block.as_bytes().to_vec(),
                digest: point.digest.as_bytes().to_vec(),
            }),
            Self::ProvideRegistry { registry } => {
                Op::ProvideRegistry(proto::ProvideRegistry { registry: Some(registry.to_proto()) })
            }
            Self::Stake { hotkey, amount } => {
                Op::Stake(proto::Stake { hotkey: hotkey_bytes(hotkey), amount: amount.get() })
            }
            Self::Unstake { hotkey, amount } => {
                Op::Unstake(proto::Unstake { hotkey: hotkey_bytes(hotkey), amount: amount.get() })
            }
            Self::Delegate { hotkey, amount } => {
                Op::Delegate(proto::Delegate { hotkey: hotkey_bytes(hotkey), amount: amount.get() })
            }
            Self::Undelegate { hotkey, amount } => Op::Undelegate(proto::Undelegate {
                hotkey: hotkey_bytes(hotkey),
                amount: amount.get(),
            }),
            Self::Transfer { to, amount } => {
                Op::Transfer(proto::Transfer { to: to.as_bytes().to_vec(), amount: amount.get() })
            }
            Self::SetRecord { name, value } => nest(Extension::SetRecord(proto::SetRecord {
                name: name.clone(),
                value: value.clone(),
            })),
            Self::Submit { commitment, size, pow_nonce } => {
                nest(Extension::Submit(proto::Submit {
                    commitment: commitment.as_bytes().to_vec(),
                    size: *size,
                    pow_nonce: *pow_nonce,
                }))
            }
            Self::Withdraw { revision } => {
                nest(Extension::Withdraw(proto::Withdraw { revision: *revision }))
            }
            Self::Revoke { revision } => {
                nest(Extension::Revoke(proto::Revoke { revision: *revision }))
            }
            Self::ByHotkey(op) => {
                nest(Extension::ByHotkey(proto::ByHotkey { op: encode_by_hotkey(op) }))
            }
            Self::SetTrack { track } => {
                nest(Extension::SetTrack(proto::SetTrack { track: track.clone() }))
            }
            Self::ReviseTracks { effective, tracks } => {
                nest(encode_tracks(*effective, tracks, None))
            }
            Self::ReviseTask { effective, params, tracks } => {
                nest(encode_tracks(*effective, tracks, Some(params)))
            }
            Self::Link(link) => nest(Extension::Link(link.to_proto())),
            Self::Heartbeat => nest(Extension::Heartbeat(proto::Heartbeat {})),
            Self::Admit { hotkey } => {
                nest(Extension::Admit(proto::Admit { hotkey: hotkey.as_bytes().to_vec() }))
            }
            Self::Restake { hotkey, on } => nest(Extension::Restake(proto::Restake {
                hotkey: hotkey.as_bytes().to_vec(),
                on: *on,
            })),
        }
    }

    pub(super) fn from_proto(op: Op) -> Result<Self, DecodeError> {
        Ok(match op {
            Op::Register(op) => Self::Register {
                coldkey: codec::hash32("coldkey", &op.coldkey, Coldkey::new)?,
                role: Role::from_number(op.role)?,
                seed_tail: optional_digest(&op.seed_tail)?,
                prev: codec::hash32("prev", &op.prev, CutId::new)?,
                pow_nonce: op.pow_nonce,
            },
            Op::Stake(op) => Self::Stake {
                hotkey: read_hotkey("hotkey", &op.hotkey)?,
                amount: amount(op.amount)?,
            },
            Op::Unstake(op) => Self::Unstake {
                hotkey: read_hotkey("hotkey", &op.hotkey)?,
                amount: amount(op.amount)?,
            },
            Op::Transfer(op) => Self::Transfer {
                to: codec::hash32("to", &op.to, Coldkey::new)?,
                amount: amount(op.amount)?,
            },
            Op::BurnRegister(op) => Self::BurnRegister {
                hotkey: read_hotkey("hotkey", &op.hotkey)?,
                role: Role::from_number(op.role)?,
                seed_tail: optional_digest(&op.seed_tail)?,
                max_price: Rao::new(op.max_price),
                consent: consent(&op.consent)?,
            },
            Op::Extension(op) => Self::from_extension(op)?,
            Op::Deregister(proto::Deregister {}) => Self::Deregister,
            Op::Serve(op) => Self::Serve {
                role: Role::from_number(op.role)?,
                seed_tail: optional_digest(&op.seed_tail)?,
            },
            Op::Delegate(op) => Self::Delegate {
                hotkey: read_hotkey("hotkey", &op.hotkey)?,
                amount: amount(op.amount)?,
            },
            Op::Undelegate(op) => Self::Undelegate {
                hotkey: read_hotkey("hotkey", &op.hotkey)?,
                amount: amount(op.amount)?,
            },
            Op::SetTake(op) => Self::SetTake {
                hotkey: read_hotkey("hotkey", &op.hotkey)?,
                take: codec::u16_field("take", op.take)?,
            },
            Op::RotateHotkey(op) => Self::RotateHotkey {
                from: read_hotkey("from", &op.from)?,
                to: read_hotkey("to", &op.to)?,
                consent: consent(&op.consent)?,
            },
            Op::Revise(op) => {
                Self::Revise { effective: Epoch::new(op.effective), changes: changes(&op.changes)? }
            }
            Op::ReviseTaskParams(op) => Self::ReviseTaskParams {
                effective: Epoch::new(op.effective),
                params: task_params(op.params)?,
            },
            Op::Approve(op) => Self::Approve { revision: op.revision },
            Op::ObserveRegistry(op) => {
                let height = op.height;
                let block = codec::hash32("block", &op.block, Digest::new)?;
                let digest = codec::hash32("digest", &op.digest, Digest::new)?;
                Self::ObserveRegistry { point: ExternalPoint { height, block, digest } }
            }
            Op::ProvideRegistry(op) => {
                let registry = op.registry.ok_or(DecodeError::field("registry", "is missing"))?;
                Self::ProvideRegistry { registry: ExternalRegistry::from_proto(registry)? }
            }
        })
    }

    fn from_extension(proto: proto::ExtensionOp) -> Result<Self, DecodeError> {
        match proto.op.ok_or(DecodeError::field("extension", "is empty"))? {
            Extension::SetRecord(op) if !is_record_name(&op.name) => {
                Err(DecodeError::field("name", "must be 1 to 32 of a-z, 0-9, _, . and -"))
            }
            Extension::SetRecord(op) if op.value.len() > RECORD_VALUE_BYTES => {
                Err(DecodeError::field("value", "must be at most 512 bytes"))
            }
            Extension::SetRecord(op) => Ok(Self::SetRecord { name: op.name, value: op.value }),
            Extension::Submit(op) if op.size == 0 => {
                Err(DecodeError::field("size", "must be above 0"))
            }
            Extension::Submit(op) => Ok(Self::Submit {
                commitment: codec::hash32("commitment", &op.commitment, Digest::new)?,
                size: op.size,
                pow_nonce: op.pow_nonce,
            }),
            Extension::Withdraw(op) => Ok(Self::Withdraw { revision: op.revision }),
            Extension::Revoke(op) => Ok(Self::Revoke { revision: op.revision }),
            Extension::ByHotkey(by) => decode_by_hotkey(by.op).map(Box::new).map(Self::ByHotkey),
            Extension::SetTrack(op) if !is_record_name(&op.track) => {
                Err(DecodeError::field("track", "must be 1 to 32 of a-z, 0-9, _, . and -"))
            }
            Extension::SetTrack(op) => Ok(Self::SetTrack { track: op.track }),
            Extension::ReviseTracks(op) => {
                let effective = Epoch::new(op.effective);
                let tracks = Tracks::from_proto(op.tracks.unwrap_or_default())?;
                Ok(match op.params.map(TaskParams::from_proto).transpose()? {
                    Some(params) => Self::ReviseTask { effective, params, tracks },
                    None => Self::ReviseTracks { effective, tracks },
                })
            }
            Extension::Link(op) => LinkOp::from_proto(op).map(Self::Link),
            Extension::Heartbeat(_) => Ok(Self::Heartbeat),
            Extension::Admit(op) => {
                Ok(Self::Admit { hotkey: codec::hash32("hotkey", &op.hotkey, Hotkey::new)? })
            }
            Extension::Restake(op) => Ok(Self::Restake {
                hotkey: codec::hash32("hotkey", &op.hotkey, Hotkey::new)?,
                on: op.on,
            }),
        }
    }
}

const fn nest(op: Extension) -> Op {
    Op::Extension(proto::ExtensionOp { op: Some(op) })
}

fn encode_tracks(effective: Epoch, tracks: &Tracks, params: Option<&TaskParams>) -> Extension {
    Extension::ReviseTracks(proto::ReviseTracks {
        effective: effective.get(),
        tracks: Some(tracks.to_proto()),
        params: params.map(TaskParams::to_proto),
    })
}

fn encode_by_hotkey(operation: &Operation) -> Option<by_hotkey::Op> {
    match operation.to_proto() {
        Op::Revise(op) => Some(by_hotkey::Op::Revise(op)),
        Op::ReviseTaskParams(op) => Some(by_hotkey::Op::ReviseTaskParams(op)),
        Op::Approve(op) => Some(by_hotkey::Op::Approve(op)),
        Op::Extension(proto::ExtensionOp { op: Some(Extension::Withdraw(op)) }) => {
            Some(by_hotkey::Op::Withdraw(op))
        }
        Op::Extension(proto::ExtensionOp { op: Some(Extension::ReviseTracks(op)) }) => {
            Some(by_hotkey::Op::ReviseTracks(op))
        }
        Op::Extension(proto::ExtensionOp { op: Some(Extension::Revoke(op)) }) => {
            Some(by_hotkey::Op::Revoke(op))
        }
        _ => None,
    }
}

fn decode_by_hotkey(op: Option<by_hotkey::Op>) -> Result<Operation, DecodeError> {
    Operation::from_proto(match op.ok_or(DecodeError::field("by_hotkey", "is empty"))? {
        by_hotkey::Op::Revise(op) => Op::Revise(op),
        by_hotkey::Op::ReviseTaskParams(op) => Op::ReviseTaskParams(op),
        by_hotkey::Op::Approve(op) => Op::Approve(op),
        by_hotkey::Op::ReviseTracks(op) => nest(Extension::ReviseTracks(op)),
        by_hotkey::Op::Revoke(op) => nest(Extension::Revoke(op)),
        by_hotkey::Op::Withdraw(op) => nest(Extension::Withdraw(op)),
    })
}

fn read_hotkey(field: &'static str, bytes: &[u8]) -> Result<Hotkey, DecodeError> {
    codec::hash32(field, bytes, Hotkey::new)
}

fn hotkey_bytes(hotkey: &Hotkey) -> Vec<u8> {
    hotkey.as_bytes().to_vec()
}

fn optional_bytes(digest: Option<&Digest>) -> Vec<u8> {
    digest.map_or_default(|digest| digest.as_bytes().to_vec())
}

fn optional_digest(bytes: &[u8]) -> Result<Option<Digest>, DecodeError> {
    if bytes.is_empty() {
        Ok(None)
    } else {
        codec::hash32("seed_tail", bytes, Digest::new).map(Some)
    }
}

fn consent(bytes: &[u8]) -> Result<Signature, DecodeError> {
    Signature::from_slice(bytes).ok_or(DecodeError::field("consent", "must be 64 bytes"))
}

fn changes(changes: &[proto::Change]) -> Result<Vec<Change>, DecodeError> {
    let changes: Vec<Change> = changes.iter().map(Change::from_proto).collect();
    if !(1..=limits::REVISION_CHANGES).contains(&changes.len()) {
        return Err(DecodeError::field("changes", "must be 1 to 32"));
    }
    if !changes.is_sorted_by(|a, b| a.parameter < b.parameter) {
        return Err(DecodeError::field("changes", "must be strictly ascending by parameter"));
    }
    Ok(changes)
}

fn task_params(params: Option<proto::TaskParams>) -> Result<TaskParams, DecodeError> {
    TaskParams::from_proto(params.ok_or(DecodeError::field("params", "is missing"))?)
}

fn amount(rao: u64) -> Result<Rao, DecodeError> {
    if rao == 0 { Err(DecodeError::field("amount", "must be above 0")) } else { Ok(Rao::new(rao)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn decodes(operation: Operation) -> bool {
        let op = RegistryOp { signer: [0; 32], nonce: 0, valid_until: Epoch::GENESIS, operation };
        RegistryOp::from_bytes(&op.to_bytes(), 1_024) == Ok(op)
    }

    #[test]
    fn names_values_and_sizes_are_bounded() {
        let record = |name: &str, bytes| Operation::SetRecord {
            name: name.into(),
            value: vec![0xff; bytes],
        };
        assert!(decodes(record(&"a".repeat(32), 512)) && decodes(record("axon.ip-4_", 0)));
        for name in ["", "Name", "a b", "é", &"a".repeat(33)] {
            assert!(!decodes(record(name, 1)), "{name}");
        }
        assert!(!decodes(record("name", 513)));
        let submit = |size| Operation::Submit { commitment: Digest::ZERO, size, pow_nonce: 0 };
        assert!(decodes(submit(1)) && !decodes(submit(0)));
    }

    #[test]
    fn only_valid_operations_on_revisions_decode_by_hotkey() {
        let wrap = |operation| Operation::ByHotkey(Box::new(operation));
        let decodes = |operation| decodes(wrap(operation));
        let effective = crate::Epoch::GENESIS;
        let approve = Operation::Approve { revision: 0 };
        let revise = |changes| Operation::Revise { effective, changes };
        let params = crate::TaskParams::default();
        assert!(decodes(revise(vec![crate::Change { parameter: 2, value: 1 }])));
        assert!(decodes(Operation::ReviseTaskParams { effective, params }));
        assert!(decodes(Operation::Withdraw { revision: 1 }));
        assert!(decodes(Operation::Revoke { revision: 1 }));
        assert!(decodes(approve.clone()) && !decodes(wrap(approve)));
        assert!(!decodes(revise(Vec::new())) && !decodes(Operation::Deregister));
    }
}
