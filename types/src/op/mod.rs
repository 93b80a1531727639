//! Operations on the registry and on stake.

mod encoding;

use crate::ids::{Coldkey, CutId, Digest, Epoch, Hotkey, Signature, SubnetId};
use crate::link::LinkOp;
use crate::manifest::Role;
use crate::parameters::Change;
use crate::registry::{ExternalPoint, ExternalRegistry};
use crate::sign::{self, tagged_hash};
use crate::tracks::Tracks;
use crate::{Rao, TaskParams};

/// A ledger transaction with its signer and replay protection. The type of operation determines
/// which key must sign it; see `docs/spec/operations.md`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RegistryOp {
    /// The signing key. It is a hotkey for proof-of-work registrations, `deregister`, `serve`,
    /// `set_record`, `submit`, heartbeats, links, [`Operation::ByHotkey`] and external registry
    /// operations, and a coldkey for all others.
    pub signer: [u8; 32],
    /// The nonce of the coldkey's account or of the hotkey's membership. It is 0 for proof-of-work
    /// registrations, heartbeats, links and external registry operations.
    pub nonce: u64,
    /// The last epoch whose cut may include this operation.
    pub valid_until: Epoch,
    /// The action to execute.
    pub operation: Operation,
}

/// The action of a ledger transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Registers the signing hotkey for a uid, paying by proof of work.
    Register {
        /// The coldkey that will own the hotkey's stake and earnings.
        coldkey: Coldkey,
        /// The role that the hotkey registers for.
        role: Role,
        /// Tail of a validator's task-seed chain.
        seed_tail: Option<Digest>,
        /// The id of a recent cut, to which the proof of work is bound.
        prev: CutId,
        /// The solution to the proof-of-work challenge.
        pow_nonce: u64,
    },
    /// Stakes part of the signing coldkey's balance on one of its own hotkeys.
    Stake {
        /// A validator hotkey of this coldkey.
        hotkey: Hotkey,
        /// The amount to stake.
        amount: Rao,
    },
    /// Moves stake back to balance.
    Unstake {
        /// A hotkey of this coldkey.
        hotkey: Hotkey,
        /// The amount to unstake.
        amount: Rao,
    },
    /// Moves balance to another coldkey.
    Transfer {
        /// The receiver.
        to: Coldkey,
        /// The amount to transfer.
        amount: Rao,
    },
    /// Registers a hotkey of the signing coldkey for a uid, burning the price from the balance.
    BurnRegister {
        /// The hotkey to register.
        hotkey: Hotkey,
        /// The role that the hotkey registers for.
        role: Role,
        /// Tail of a validator's task-seed chain.
        seed_tail: Option<Digest>,
        /// The highest price that the signer accepts.
        max_price: Rao,
        /// The hotkey's signature of [`consent_hash`], confirming that it belongs to the coldkey.
        consent: Signature,
    },
    /// Releases the uid of the signing hotkey.
    Deregister,
    /// Changes the role of the signing hotkey, or replaces its task-seed chain.
    Serve {
        /// The hotkey's new role.
        role: Role,
        /// Tail of a validator's task-seed chain.
        seed_tail: Option<Digest>,
    },
    /// Delegates part of the signing coldkey's balance to another coldkey's validator.
    Delegate {
        /// A validator hotkey of another coldkey.
        hotkey: Hotkey,
        /// The amount to delegate.
        amount: Rao,
    },
    /// Withdraws delegated stake.
    Undelegate {
        /// The hotkey to which the stake is delegated.
        hotkey: Hotkey,
        /// The amount to withdraw.
        amount: Rao,
    },
    /// Sets the share of delegators' earnings that the validator's owner keeps.
    SetTake {
        /// A hotkey of this coldkey.
        hotkey: Hotkey,
        /// The share, as a fraction of 65535.
        take: u16,
    },
    /// Replaces the hotkey of a uid, which keeps its stake, weights, bonds and permit.
    RotateHotkey {
        /// The current hotkey, which the signing coldkey must own.
        from: Hotkey,
        /// The new hotkey.
        to: Hotkey,
        /// The new hotkey's signature of [`consent_hash`], confirming that it belongs to the
        /// coldkey.
        consent: Signature,
    },
    /// Proposes new parameters of the subnet.
    Revise {
        /// The earliest epoch in which the changes should apply.
        effective: Epoch,
        /// The 1 to [`crate::limits::REVISION_CHANGES`] changes, strictly ascending by parameter number.
        changes: Vec<Change>,
    },
    /// Approves a proposed revision.
    Approve {
        /// The number of the revision.
        revision: u64,
    },
    /// Attests that the signing committee member read a snapshot of the subnet's external registry.
    ObserveRegistry {
        /// The block and digest of the snapshot.
        point: ExternalPoint,
    },
    /// Publishes the content of a registry snapshot that members have observed.
    ProvideRegistry {
        /// The snapshot.
        registry: ExternalRegistry,
    },
    /// Proposes to replace the task params. Exists only in a subnet whose manifest has them.
    ReviseTaskParams {
        /// The first epoch in which they should apply.
        effective: Epoch,
        /// The complete new table.
        params: TaskParams,
    },
    /// Publishes a named value of the signing hotkey's participant.
    SetRecord {
        /// The record's name, which must satisfy [`is_record_name`](crate::extensions::is_record_name).
        name: String,
        /// At most [`RECORD_VALUE_BYTES`](crate::extensions::RECORD_VALUE_BYTES); an empty value
        /// deletes the record.
        value: Vec<u8>,
    },
    /// Puts a submission at the back of the queue, in place of the signing hotkey's earlier one.
    Submit {
        /// Binds the content to the signer's hotkey.
        commitment: Digest,
        /// Size of the packed submission in bytes, above 0.
        size: u64,
        /// The proof-of-work solution to [`PowChallenge::for_submission`].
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
    ByHotkey(Box<Self>),
    /// Moves the signing miner to another track, where it starts without scores.
    SetTrack {
        /// The track's name.
        track: String,
    },
    /// Proposes new tracks, under `rules = 4`. It is signed like `revise`.
    ReviseTracks {
        /// The first epoch in which they should apply.
        effective: Epoch,
        /// The whole table.
        tracks: Tracks,
    },
    /// Proposes task params and tracks as one revision, under `rules = 5`. It is signed like
    /// `revise`.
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

/// Returns the hash that a hotkey without a uid signs to confirm that it belongs to a coldkey:
/// `H("ganglion/consent", subnet, coldkey, hotkey)`.
#[must_use]
pub fn consent_hash(subnet: &SubnetId, coldkey: &Coldkey, hotkey: &Hotkey) -> Digest {
    let parts: [&[u8]; 3] = [subnet.as_bytes(), coldkey.as_bytes(), hotkey.as_bytes()];
    tagged_hash("ganglion/consent", &parts)
}

impl RegistryOp {
    /// Whether the operation's second signature is valid: a new hotkey's consent to the signing
    /// coldkey, or a wallet's signature of a link. Returns `true` if the operation needs none.
    /// Verifying a consent takes about 45 us.
    #[must_use]
    pub fn has_consent(&self, subnet: &SubnetId) -> bool {
        let (hotkey, consent) = match &self.operation {
            Operation::BurnRegister { hotkey, consent, .. } => (hotkey, consent),
            Operation::RotateHotkey { to, consent, .. } => (to, consent),
            Operation::Link(link) => {
                return link.is_signed(subnet, &Hotkey::new(self.signer), self.valid_until);
            }
            _ => return true,
        };
        let hash = consent_hash(subnet, &Coldkey::new(self.signer), hotkey);
        sign::verify(hotkey.as_bytes(), hash.as_bytes(), consent)
    }
}

impl Operation {
    /// Whether a participant's hotkey signs this operation with the nonce sequence of its
    /// membership.
    #[must_use]
    pub const fn is_of_hotkey(&self) -> bool {
        matches!(
            self,
            Self::Deregister
                | Self::Serve { .. }
                | Self::SetRecord { .. }
                | Self::Submit { .. }
                | Self::SetTrack { .. }
                | Self::ByHotkey(_)
        )
    }

    /// The operation inside an [`Operation::ByHotkey`], or else this one.
    #[must_use]
    pub const fn inner(&self) -> &Self {
        match self {
            Self::ByHotkey(operation) => operation,
            _ => self,
        }
    }

    /// Whether this is a heartbeat, which a hotkey signs without a nonce.
    #[must_use]
    pub const fn is_heartbeat(&self) -> bool {
        matches!(self, Self::Heartbeat)
    }

    /// The link that this operation creates or revokes, if any.
    #[must_use]
    pub const fn as_link(&self) -> Option<&LinkOp> {
        match self {
            Self::Link(link) => Some(link),
            _ => None,
        }
    }

    /// Whether this operation observes or provides an external registry snapshot. A committee
    /// member's hotkey signs such an operation for one epoch, without a nonce.
    #[must_use]
    pub const fn is_of_registry(&self) -> bool {
        matches!(self, Self::ObserveRegistry { .. } | Self::ProvideRegistry { .. })
    }

    /// The operation's name in messages, logs and receipts.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Register { .. } => "register",
            Self::Stake { .. } => "stake",
            Self::Unstake { .. } => "unstake",
            Self::Transfer { .. } => "transfer",
            Self::BurnRegister { .. } => "burn_register",
            Self::Deregister => "deregister",
            Self::Serve { .. } => "serve",
            Self::Delegate { .. } => "delegate",
            Self::Undelegate { .. } => "undelegate",
            Self::SetTake { .. } => "set_take",
            Self::RotateHotkey { .. } => "rotate_hotkey",
            Self::Revise { .. } => "revise",
            Self::Approve { .. } => "approve",
            Self::ObserveRegistry { .. } => "observe_registry",
            Self::ProvideRegistry { .. } => "provide_registry",
            Self::ReviseTaskParams { .. } => "revise_task_params",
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

/// The proof-of-work challenge of a registration or submission. It hashes all of their fields, so
/// changing any of them requires new work.
#[derive(Clone, Debug)]
pub struct PowChallenge {
    hasher: blake3::Hasher,
}

impl PowChallenge {
    /// The challenge of one registration.
    #[must_use]
    pub fn new(
        subnet: &SubnetId,
        prev: &CutId,
        hotkey: &Hotkey,
        coldkey: &Coldkey,
        role: Role,
        seed_tail: Option<&Digest>,
    ) -> Self {
        let head = tagged_hash(
            "ganglion/pow",
            &[
                subnet.as_bytes(),
                prev.as_bytes(),
                hotkey.as_bytes(),
                coldkey.as_bytes(),
                &role.number().to_be_bytes(),
                seed_tail.map_or(&[], |tail| tail.as_bytes().as_slice()),
            ],
        );
        Self::of(&head)
    }

    /// The challenge of one submission. `nonce` is that of the hotkey's `submit` operation.
    #[must_use]
    pub fn for_submission(
        subnet: &SubnetId,
        hotkey: &Hotkey,
        nonce: u64,
        commitment: &Digest,
        size: u64,
    ) -> Self {
        Self::of(&tagged_hash(
            "ganglion/submission-pow",
            &[
                subnet.as_bytes(),
                hotkey.as_bytes(),
                &nonce.to_be_bytes(),
                commitment.as_bytes(),
                &size.to_be_bytes(),
            ],
        ))
    }

    fn of(head: &Digest) -> Self {
        let mut hasher = blake3::Hasher::new();
        hasher.update(head.as_bytes());
        Self { hasher }
    }

    /// Returns `blake3(head ‖ nonce u64 BE)`, where `head` is the hash of the challenge's fields.
    #[must_use]
    pub fn digest(&self, nonce: u64) -> Digest {
        let mut hasher = self.hasher.clone();
        hasher.update(&nonce.to_be_bytes());
        Digest::new(*hasher.finalize().as_bytes())
    }

    /// Whether `nonce` solves the challenge: the first 16 bytes of its digest, big-endian, must be
    /// at most `(2^128 - 1) / difficulty`. Finding a solution takes about `difficulty` attempts.
    #[must_use]
    pub fn is_solved_by(&self, nonce: u64, difficulty: u64) -> bool {
        let digest = self.digest(nonce);
        let Some(head) = digest.as_bytes().first_chunk::<16>() else { return false };
        let limit = u128::MAX.checked_div(difficulty.into()).unwrap_or(u128::MAX);
        u128::from_be_bytes(*head) <= limit
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ParamValue;
    use crate::codec::{Canonical as _, DecodeError};
    use crate::ids::Uid;
    use crate::registry::ExternalMember;
    use crate::{limits, proto};

    fn challenge(role: Role) -> PowChallenge {
        PowChallenge::new(
            &SubnetId::new([1; 32]),
            &CutId::new([2; 32]),
            &Hotkey::new([3; 32]),
            &Coldkey::new([4; 32]),
            role,
            None,
        )
    }

    #[test]
    fn work_matches_the_difficulty_and_is_bound_to_its_fields() {
        let mut tries = Vec::new();
        let mut nonce = 0;
        while tries.len() < 64 {
            if challenge(Role::Miner).is_solved_by(nonce, 100) {
                tries.push(nonce);
            }
            nonce += 1;
        }
        assert!((3_000..13_000).contains(&nonce), "64 solutions took {nonce} tries");
        let elsewhere =
            tries.iter().filter(|n| challenge(Role::Validator).is_solved_by(**n, 100)).count();
        assert!(elsewhere < 8);
        assert!(
            challenge(Role::Miner).is_solved_by(0, 0) && challenge(Role::Miner).is_solved_by(0, 1)
        );
    }

    fn op(operation: Operation) -> RegistryOp {
        RegistryOp { signer: [9; 32], nonce: 3, valid_until: Epoch::new(40), operation }
    }

    /// Returns one operation of each type, with non-default field values.
    fn every_operation() -> Vec<Operation> {
        let hotkey = Hotkey::new([1; 32]);
        let amount = Rao::new(5);
        let to = Hotkey::new([2; 32]);
        let consent = Signature::new([7; 64]);
        let seed_tail = Some(Digest::new([3; 32]));
        let change = |parameter| Change { parameter, value: 9 };
        vec![
            Operation::Register {
                coldkey: Coldkey::new([4; 32]),
                role: Role::Validator,
                seed_tail,
                prev: CutId::new([5; 32]),
                pow_nonce: 6,
            },
            Operation::Stake { hotkey, amount },
            Operation::Unstake { hotkey, amount },
            Operation::Transfer { to: Coldkey::new([4; 32]), amount },
            Operation::BurnRegister {
                hotkey,
                role: Role::Miner,
                seed_tail: None,
                max_price: amount,
                consent,
            },
            Operation::Deregister,
            Operation::Serve { role: Role::Validator, seed_tail },
            Operation::Delegate { hotkey, amount },
            Operation::Undelegate { hotkey, amount },
            Operation::SetTake { hotkey, take: 11_796 },
            Operation::RotateHotkey { from: hotkey, to, consent },
            Operation::Revise { effective: Epoch::new(8), changes: vec![change(2), change(4)] },
            Operation::Approve { revision: 1 },
            Operation::ObserveRegistry { point: snapshot().point() },
            Operation::ProvideRegistry { registry: snapshot() },
            task_params_of(3),
        ]
    }

    /// Returns a revision that sets the task params to one string of this length.
    fn task_params_of(length: usize) -> Operation {
        let params = TaskParams([("k".into(), ParamValue::Text("x".repeat(length)))].into());
        Operation::ReviseTaskParams { effective: Epoch::new(8), params }
    }

    #[test]
    fn task_params_may_be_empty_but_not_missing_or_too_large() {
        let decodes = |operation| {
            RegistryOp::from_bytes(&op(operation).to_bytes(), limits::ITEM_BYTES).is_ok()
        };
        let effective = Epoch::GENESIS;
        let params = TaskParams::default();
        assert!(decodes(Operation::ReviseTaskParams { effective, params }));
        // Key, tags and lengths take 12 bytes.
        assert!(decodes(task_params_of(limits::TASK_PARAMS_BYTES - 12)));
        assert!(!decodes(task_params_of(limits::TASK_PARAMS_BYTES - 11)));
        let missing = proto::registry_op::Op::ReviseTaskParams(proto::ReviseTaskParams::default());
        assert_eq!(Operation::from_proto(missing), Err(DecodeError::field("params", "is missing")));
    }

    fn snapshot() -> ExternalRegistry {
        let member = ExternalMember {
            uid: Uid::new(3),
            hotkey: Hotkey::new([1; 32]),
            coldkey: Coldkey::new([4; 32]),
            stake: Rao::new(5),
            permit: true,
            registered_at: 7,
        };
        let place = (700, Digest::new([8; 32]));
        ExternalRegistry::new(Digest::new([9; 32]), place, 11, vec![member]).unwrap()
    }

    #[test]
    fn every_operation_round_trips_and_has_a_name_of_its_own() {
        let mut names = std::collections::BTreeSet::new();
        for operation in every_operation() {
            let op = op(operation);
            assert!(names.insert(op.operation.name()));
            assert_eq!(RegistryOp::from_bytes(&op.to_bytes(), 4_096), Ok(op));
        }
        assert_eq!(names.len(), 16);
    }

    #[test]
    fn a_revision_decodes_only_with_1_to_32_strictly_ascending_changes() {
        let effective = Epoch::new(8);
        let refused = |parameters: &[u32]| {
            let changes =
                parameters.iter().map(|number| Change { parameter: *number, value: 1 }).collect();
            let bytes = op(Operation::Revise { effective, changes }).to_bytes();
            RegistryOp::from_bytes(&bytes, 4_096).is_err()
        };
        let many: Vec<u32> = (1..=33).collect();
        assert!(refused(&[]) && refused(&[2, 2]) && refused(&[4, 2]) && refused(&many));
        assert!(!refused(&[2]) && !refused(&many[..32]));
    }

    #[test]
    fn a_consent_binds_subnet_coldkey_and_hotkey() {
        let key = ed25519_dalek::SigningKey::from_bytes(&[7; 32]);
        let subnet = SubnetId::new([1; 32]);
        let hotkey = sign::hotkey_of(&key);
        let hash = consent_hash(&subnet, &Coldkey::new([9; 32]), &hotkey);
        let consent = sign::sign(&key, hash.as_bytes());
        let rotation = |to| op(Operation::RotateHotkey { from: Hotkey::default(), to, consent });
        assert!(rotation(hotkey).has_consent(&subnet));
        assert!(!rotation(hotkey).has_consent(&SubnetId::new([2; 32])));
        assert!(!RegistryOp { signer: [8; 32], ..rotation(hotkey) }.has_consent(&subnet));
        let other = sign::hotkey_of(&ed25519_dalek::SigningKey::from_bytes(&[8; 32]));
        assert!(!rotation(other).has_consent(&subnet));
        assert!(op(Operation::Deregister).has_consent(&subnet));
    }
}
