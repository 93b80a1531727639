//! A registry kept on another chain: the participants of a subnet there, with their stake and
//! permits.
//!
//! ```text
//!   final block of the chain ──► ExternalRegistry ──digest──► named by observations and cuts
//!                                       │ with the hotkeys proven to be ed25519 keys
//!                                       ▼
//!                                  ListedMember, one per uid
//! ```
//! Committee members report the registry they read in operations. A cut imports a snapshot that
//! more than 1/3 of the stake reported identically. The digest covers only the chain's data and its
//! location, so all nodes that read the same block compute the same digest. Rules:
//! `docs/spec/registry.md`.

use std::collections::BTreeSet;

use crate::codec::{self, Canonical, DecodeError};
use crate::ids::{Coldkey, Digest, Hotkey, Uid};
use crate::sign::tagged_hash;
use crate::{Rao, limits, proto};

/// Identifies the external registry that a subnet follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RegistrySource {
    /// Hash of the chain's first block.
    pub genesis: Digest,
    /// The subnet's number on that chain.
    pub netuid: u16,
    /// The interval in blocks, from 1 to [`Self::EVERY_MAX`]: nodes read the finalized blocks whose
    /// height is a multiple of it.
    pub every: u64,
}

impl RegistrySource {
    /// The upper bound of `every`. Subtensor nodes keep the state of only the last 256 blocks, and
    /// a reader may lag behind.
    pub const EVERY_MAX: u64 = 200;

    /// Whether a snapshot has this source's chain and netuid.
    #[must_use]
    pub fn has(&self, registry: &ExternalRegistry) -> bool {
        registry.genesis() == self.genesis && registry.netuid() == self.netuid
    }

    /// Whether nodes take a snapshot at this block height.
    #[must_use]
    pub fn reads(&self, height: u64) -> bool {
        height.checked_rem(self.every) == Some(0)
    }
}

/// Identifies a registry snapshot by the block at which it was read and by its digest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExternalPoint {
    /// Height of the block.
    pub height: u64,
    /// Hash of the block.
    pub block: Digest,
    /// The snapshot's [`ExternalRegistry::digest`].
    pub digest: Digest,
}

/// A participant as recorded on the external chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExternalMember {
    /// The participant's uid on the chain, which is reused after it leaves.
    pub uid: Uid,
    /// The participant's hotkey. The chain does not record its scheme, and ed25519 and sr25519 keys
    /// are both 32 bytes.
    pub hotkey: Hotkey,
    /// The coldkey that owns the hotkey.
    pub coldkey: Coldkey,
    /// The participant's stake, as weighted by the chain's rules.
    pub stake: Rao,
    /// Whether the chain allows the participant to set weights.
    pub permit: bool,
    /// The number of the block in which the participant registered.
    pub registered_at: u64,
}

/// A snapshot of one subnet's registry on another chain, taken at one block.
///
/// Invariants: there are at most [`limits::EXTERNAL_MEMBERS_MAX`] members, strictly ascending by
/// uid; each uid is below [`limits::UIDS`]; hotkeys are unique; and the total stake is below
/// [`Rao::SUPPLY_MAX`]. A subnet admits only snapshots within its own
/// [limit](crate::Hyperparameters::registry_limit).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExternalRegistry {
    genesis: Digest,
    height: u64,
    block: Digest,
    netuid: u16,
    members: Vec<ExternalMember>,
}

/// Whether a member takes part in agreement, and if not, why.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PermitStatus {
    /// The member takes part in agreement with its stake.
    Permitted,
    /// The member has no permit on the chain, or no stake.
    NotPermitted,
    /// The member has not proven by a signature that its hotkey is an ed25519 key, the only scheme
    /// in which it could vote. An sr25519 hotkey, which Bittensor's tools create, can never prove
    /// this and acts only through a linked key.
    KeyUnproven,
}

/// A member of an external registry, with its permit status in this subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ListedMember {
    /// The member's data on the chain.
    pub member: ExternalMember,
    /// The member's permit status in this subnet.
    pub standing: PermitStatus,
}

impl ListedMember {
    /// Whether the member may set weights and is on the committee.
    #[must_use]
    pub fn permit(&self) -> bool {
        self.standing == PermitStatus::Permitted
    }
}

impl ExternalRegistry {
    /// Creates a snapshot from the members that were read at one block.
    ///
    /// # Errors
    /// Fails if there are too many members, uids are out of order or range, a hotkey is repeated,
    /// or the total stake is too large.
    pub fn new(
        genesis: Digest,
        (height, block): (u64, Digest),
        netuid: u16,
        members: Vec<ExternalMember>,
    ) -> Result<Self, DecodeError> {
        if members.len() > limits::EXTERNAL_MEMBERS_MAX {
            return Err(DecodeError::field("members", "must have at most 2500 entries"));
        }
        if !members.is_sorted_by(|a, b| a.uid < b.uid) {
            return Err(DecodeError::field("members", "must be strictly ascending by uid"));
        }
        if members.last().is_some_and(|last| last.uid.index() >= limits::UIDS) {
            return Err(DecodeError::field("uid", "must be below 4096"));
        }

        let hotkeys: BTreeSet<Hotkey> = members.iter().map(|member| member.hotkey).collect();
        if hotkeys.len() != members.len() {
            return Err(DecodeError::field("hotkey", "must be unique"));
        }
        let total = members.iter().try_fold(Rao::ZERO, |sum, member| sum.checked_add(member.stake));
        if total.is_none_or(|total| total >= Rao::SUPPLY_MAX) {
            return Err(DecodeError::field("stake", "must total less than 2^62"));
        }
        Ok(Self { genesis, height, block, netuid, members })
    }

    /// Hash of the chain's first block.
    #[must_use]
    pub const fn genesis(&self) -> Digest {
        self.genesis
    }

    /// Height of the block at which the snapshot was read.
    #[must_use]
    pub const fn height(&self) -> u64 {
        self.height
    }

    /// Hash of the block at which the snapshot was read.
    #[must_use]
    pub const fn block(&self) -> Digest {
        self.block
    }

    /// The subnet's number on the external chain.
    #[must_use]
    pub const fn netuid(&self) -> u16 {
        self.netuid
    }

    /// The members as recorded on the chain, ascending by uid.
    #[must_use]
    pub fn members(&self) -> &[ExternalMember] {
        &self.members
    }

    /// The digest by which observations and cuts refer to this snapshot.
    #[must_use]
    pub fn digest(&self) -> Digest {
        tagged_hash("ganglion/external-registry", &[&self.to_bytes()])
    }

    /// The block at which the snapshot was read, and the snapshot's digest.
    #[must_use]
    pub fn point(&self) -> ExternalPoint {
        ExternalPoint { height: self.height, block: self.block, digest: self.digest() }
    }

    /// Returns the members with their permit status. `proven` contains the hotkeys that have made a
    /// valid ed25519 signature in this subnet.
    #[must_use]
    pub fn listed(&self, proven: &BTreeSet<Hotkey>) -> Vec<ListedMember> {
        let listed = self.members.iter().map(|member| {
            let standing = if !member.permit || member.stake.is_zero() {
                PermitStatus::NotPermitted
            } else if proven.contains(&member.hotkey) {
                PermitStatus::Permitted
            } else {
                PermitStatus::KeyUnproven
            };
            ListedMember { member: *member, standing }
        });
        listed.collect()
    }
}

impl Canonical for ExternalRegistry {
    type Proto = proto::ExternalRegistry;

    fn to_proto(&self) -> proto::ExternalRegistry {
        proto::ExternalRegistry {
            genesis: self.genesis.as_bytes().to_vec(),
            height: self.height,
            block: self.block.as_bytes().to_vec(),
            netuid: u32::from(self.netuid),
            members: self.members.iter().map(to_proto).collect(),
        }
    }

    fn from_proto(proto: proto::ExternalRegistry) -> Result<Self, DecodeError> {
        if proto.members.len() > limits::EXTERNAL_MEMBERS_MAX {
            return Err(DecodeError::field("members", "must have at most 2500 entries"));
        }
        let members = proto.members.iter().map(from_proto).collect::<Result<_, _>>()?;
        let block = (proto.height, codec::hash32("block", &proto.block, Digest::new)?);
        let genesis = codec::hash32("genesis", &proto.genesis, Digest::new)?;
        Self::new(genesis, block, codec::u16_field("netuid", proto.netuid)?, members)
    }
}

fn to_proto(member: &ExternalMember) -> proto::ExternalMember {
    proto::ExternalMember {
        uid: u32::from(member.uid.get()),
        hotkey: member.hotkey.as_bytes().to_vec(),
        coldkey: member.coldkey.as_bytes().to_vec(),
        stake: member.stake.get(),
        permit: member.permit,
        registered_at: member.registered_at,
    }
}

fn from_proto(member: &proto::ExternalMember) -> Result<ExternalMember, DecodeError> {
    Ok(ExternalMember {
        uid: Uid::new(codec::u16_field("uid", member.uid)?),
        hotkey: codec::hash32("hotkey", &member.hotkey, Hotkey::new)?,
        coldkey: codec::hash32("coldkey", &member.coldkey, Coldkey::new)?,
        stake: Rao::new(member.stake),
        permit: member.permit,
        registered_at: member.registered_at,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Body, Epoch, Item, Operation, RegistryOp, SubnetId};

    fn member(uid: u16, key: u8, stake: u64) -> ExternalMember {
        ExternalMember {
            uid: Uid::new(uid),
            hotkey: Hotkey::new([key; 32]),
            coldkey: Coldkey::new([key.wrapping_add(100); 32]),
            stake: Rao::new(stake),
            permit: true,
            registered_at: 7,
        }
    }

    fn registry(members: Vec<ExternalMember>) -> Result<ExternalRegistry, DecodeError> {
        ExternalRegistry::new(Digest::new([1; 32]), (90, Digest::new([2; 32])), 3, members)
    }

    #[test]
    fn only_a_hotkey_that_has_signed_is_permitted() {
        let mut idle = member(2, 12, 50);
        idle.permit = false;
        let members = vec![member(0, 10, 50), member(1, 11, 50), idle, member(3, 13, 0)];
        let proven: BTreeSet<Hotkey> = [10, 12, 13, 99].map(|key| Hotkey::new([key; 32])).into();
        let listed = registry(members.clone()).unwrap().listed(&proven);
        let standings: Vec<PermitStatus> = listed.iter().map(|entry| entry.standing).collect();
        let expected = [
            PermitStatus::Permitted,
            PermitStatus::KeyUnproven,
            PermitStatus::NotPermitted,
            PermitStatus::NotPermitted,
        ];
        assert_eq!(standings, expected);
        // Every member is listed, with the chain's data unchanged.
        assert!(listed.iter().map(|entry| entry.member).eq(members));
        assert_eq!(listed.iter().filter(|entry| entry.permit()).count(), 1);
    }

    #[test]
    fn the_digest_covers_the_members_and_the_block() {
        let base = registry(vec![member(0, 10, 50)]).unwrap();
        let mut others = vec![registry(vec![member(0, 10, 51)]).unwrap()];
        others.push(registry(vec![member(1, 10, 50)]).unwrap());
        for change in 0..4 {
            let mut other = base.clone();
            match change {
                0 => other.genesis = Digest::ZERO,
                1 => other.height = 91,
                2 => other.block = Digest::ZERO,
                _ => other.netuid = 4,
            }
            others.push(other);
        }
        assert!(others.iter().all(|other| other.digest() != base.digest()));
        let bytes = base.to_bytes();
        assert_eq!(ExternalRegistry::from_bytes(&bytes, bytes.len()).unwrap(), base);
    }

    #[test]
    fn an_invalid_registry_is_refused() {
        let many = (0..2_501_u16).map(|uid| ExternalMember {
            hotkey: Hotkey::new(*tagged_hash("x", &[&uid.to_be_bytes()]).as_bytes()),
            ..member(uid, 0, 1)
        });
        let half = Rao::SUPPLY_MAX.get() / 2;
        for (members, field) in [
            (vec![member(1, 10, 5), member(0, 11, 5)], "members"),
            (vec![member(1, 10, 5), member(1, 11, 5)], "members"),
            (vec![member(0, 10, 5), member(1, 10, 5)], "hotkey"),
            (vec![member(0, 10, 5), member(4_096, 11, 5)], "uid"),
            (vec![member(0, 10, half), member(1, 11, half)], "stake"),
            (vec![member(0, 10, u64::MAX), member(1, 11, 1)], "stake"),
            (many.clone().collect(), "members"),
        ] {
            match registry(members) {
                Err(DecodeError::Field { field: found, .. }) => assert_eq!(found, field),
                other => panic!("{other:?}"),
            }
        }
        assert_eq!(registry(many.take(2_500).collect()).unwrap().members().len(), 2_500);
    }

    #[test]
    fn the_largest_snapshot_fits_one_item() {
        let widest = |uid: u16| ExternalMember {
            hotkey: Hotkey::new(*tagged_hash("x", &[&uid.to_be_bytes()]).as_bytes()),
            registered_at: u64::MAX,
            ..member(uid, 0, Rao::SUPPLY_MAX.get() / 2_501)
        };
        let registry = registry((1_596..4_096).map(widest).collect()).unwrap();
        let operation = Operation::ProvideRegistry { registry };
        let op = RegistryOp { signer: [1; 32], nonce: 0, valid_until: Epoch::new(9), operation };
        let item = Item::unsigned(SubnetId::new([2; 32]), Body::RegistryOp(op));
        assert!(item.encoded_len() > limits::ITEM_BYTES);
        assert_eq!(Item::from_bytes(&item.to_bytes(), limits::REGISTRY_ITEM_BYTES), Ok(item));
    }
}
