//! The state that a successor's manifest carries over from its parent (`docs/spec/relaunch.md`).

use std::sync::Arc;

use super::{GenesisParticipant, Manifest, Role};
use crate::codec::{self, Canonical as _, DecodeError};
use crate::ids::{Coldkey, Epoch, Hotkey, SubnetId, Uid};
use crate::tracks::{GenesisTracks, TrackId, Tracks};
use crate::{Rao, limits, proto};

/// The optional parts of a manifest that are not parameters. The default adds no bytes to the id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ManifestExtensions {
    /// Present if the subnet continues the ledger of another one.
    pub succession: Option<Arc<Succession>>,
    /// The tracks at genesis. Unsupported.
    pub tracks: GenesisTracks,
}

/// The parent of a subnet, and the part of its ledger that the other manifest fields cannot express.
/// [`Manifest::parent`] is the parent's last cut.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Succession {
    /// The id of the parent subnet.
    pub subnet: SubnetId,
    /// The epoch of the parent's last cut.
    pub epoch: Epoch,
    /// The validators whose stake began to unbond with the relaunch, strictly ascending.
    pub without: Vec<Hotkey>,
    /// One entry for each of [`Manifest::participants`], strictly ascending by uid.
    pub members: Vec<CarriedMember>,
    /// Delegated, entering, leaving and unbonding amounts, strictly ascending by kind, hotkey and
    /// coldkey.
    pub amounts: Vec<CarriedAmount>,
    /// State rows without funds, such as the leader's and the records, strictly ascending by table and key.
    pub rows: Vec<CarriedRow>,
    /// The uids whose submissions wait for a trial, in order.
    pub queue: Vec<Uid>,
    /// The total number of epochs of the parent and its ancestors. The halving schedule continues
    /// from it.
    pub age: u64,
}

/// The state that a participant keeps in a successor, besides its keys, role and stake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CarriedMember {
    /// The participant's uid in the parent.
    pub uid: Uid,
    /// Whether the participant has a validator permit.
    pub permit: bool,
    /// The owner's share of the earnings of delegated stake, as a fraction of 65535.
    pub take: u16,
    /// Whether the participant is exempt from the entry limit and from approval, like a genesis
    /// validator.
    pub founder: bool,
}

/// The staking status of a [`CarriedAmount`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AmountKind {
    /// Delegated, and part of the hotkey's stake.
    Delegated,
    /// Queued to become stake.
    Entering,
    /// Queued to leave, and still part of the hotkey's stake.
    Leaving,
    /// Returns to the balance at the end of this epoch of the successor.
    Unbonding(Epoch),
}

/// An amount that a coldkey has on a hotkey.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CarriedAmount {
    /// The amount's staking status.
    pub kind: AmountKind,
    /// The hotkey on which the amount is or was staked.
    pub hotkey: Hotkey,
    /// The coldkey that owns the amount.
    pub coldkey: Coldkey,
    /// The amount, above 0.
    pub amount: Rao,
}

/// A row of the genesis state (`docs/spec/ledger.md`, "State rows").
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CarriedRow {
    /// The number of the row's table.
    pub table: u8,
    /// The row's key.
    pub key: Vec<u8>,
    /// The row's value in canonical encoding.
    pub value: Vec<u8>,
}

impl CarriedMember {
    /// Creates a carried member from its fields.
    #[must_use]
    pub const fn new(uid: Uid, permit: bool, take: u16, founder: bool) -> Self {
        Self { uid, permit, take, founder }
    }
}

impl CarriedAmount {
    /// Creates a carried amount from its fields.
    #[must_use]
    pub const fn new(kind: AmountKind, hotkey: Hotkey, coldkey: Coldkey, amount: Rao) -> Self {
        Self { kind, hotkey, coldkey, amount }
    }
}

impl CarriedRow {
    /// Creates a carried row from its fields.
    #[must_use]
    pub const fn new(table: u8, key: Vec<u8>, value: Vec<u8>) -> Self {
        Self { table, key, value }
    }

    /// Whether a manifest may carry a row with this table and key: an optional row of the chain table, or a former hotkey.
    #[must_use]
    pub const fn is_allowed(table: u8, key: &[u8]) -> bool {
        // The manifest has fields of its own for the tracks and their miners (10 to 12). The last
        // upgrade and the votes to revoke (14 and 15) name revisions of the parent.
        matches!((table, key), (1, [3..=9 | 13 | 16..=u8::MAX, ..]) | (11, _))
    }
}

impl AmountKind {
    /// The kind's name in the manifest file and in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Delegated => "delegated",
            Self::Entering => "entering",
            Self::Leaving => "leaving",
            Self::Unbonding(_) => "unbonding",
        }
    }
}

impl Succession {
    /// The entering and unbonding amounts, which are neither balance nor stake.
    pub fn in_transit(&self) -> impl Iterator<Item = Rao> {
        self.amounts
            .iter()
            .filter(|carried| {
                matches!(carried.kind, AmountKind::Entering | AmountKind::Unbonding(_))
            })
            .map(|carried| carried.amount)
    }

    fn to_proto(&self) -> proto::Succession {
        let members = self.members.iter().map(|member| proto::CarriedMember {
            uid: member.uid.get().into(),
            permit: member.permit,
            take: member.take.into(),
            founder: member.founder,
        });
        let amounts = self.amounts.iter().map(|carried| {
            let (kind, release) = match carried.kind {
                AmountKind::Delegated => (1, 0),
                AmountKind::Entering => (2, 0),
                AmountKind::Leaving => (3, 0),
                AmountKind::Unbonding(release) => (4, release.get()),
            };
            proto::CarriedAmount {
                kind,
                release,
                hotkey: carried.hotkey.as_bytes().to_vec(),
                coldkey: carried.coldkey.as_bytes().to_vec(),
                amount: carried.amount.get(),
            }
        });
        let rows = self.rows.iter().map(|row| proto::CarriedRow {
            table: row.table.into(),
            key: row.key.clone(),
            value: row.value.clone(),
        });

        proto::Succession {
            subnet: self.subnet.as_bytes().to_vec(),
            epoch: self.epoch.get(),
            without: self.without.iter().map(|key| key.as_bytes().to_vec()).collect(),
            members: members.collect(),
            amounts: amounts.collect(),
            rows: rows.collect(),
            queue: self.queue.iter().map(|uid| uid.get().into()).collect(),
            age: self.age,
        }
    }

    fn from_proto(proto: proto::Succession) -> Result<Self, DecodeError> {
        let uid = |number| codec::u16_field("uid", number).map(Uid::new);
        let members = proto.members.into_iter().map(|member| {
            let take = codec::u16_field("take", member.take)?;
            Ok(CarriedMember::new(uid(member.uid)?, member.permit, take, member.founder))
        });
        let amounts = proto.amounts.into_iter().map(|carried| {
            let kind = match carried.kind {
                1 => AmountKind::Delegated,
                2 => AmountKind::Entering,
                3 => AmountKind::Leaving,
                4 => AmountKind::Unbonding(Epoch::new(carried.release)),
                _ => return Err(DecodeError::field("kind", "must be 1 to 4")),
            };
            let hotkey = codec::hash32("hotkey", &carried.hotkey, Hotkey::new)?;
            let coldkey = codec::hash32("coldkey", &carried.coldkey, Coldkey::new)?;
            Ok(CarriedAmount::new(kind, hotkey, coldkey, Rao::new(carried.amount)))
        });
        let rows = proto.rows.into_iter().map(|row| match u8::try_from(row.table) {
            Ok(table) => Ok(CarriedRow::new(table, row.key, row.value)),
            Err(_) => Err(DecodeError::field("table", "must be below 256")),
        });

        Ok(Self {
            subnet: codec::hash32("subnet", &proto.subnet, SubnetId::new)?,
            epoch: Epoch::new(proto.epoch),
            without: codec::ascending_ids("without", &proto.without, limits::UIDS, Hotkey::new)?,
            members: members.collect::<Result<_, DecodeError>>()?,
            amounts: amounts.collect::<Result<_, _>>()?,
            rows: rows.collect::<Result<_, _>>()?,
            queue: proto.queue.into_iter().map(uid).collect::<Result<_, _>>()?,
            age: proto.age,
        })
    }
}

impl From<Succession> for ManifestExtensions {
    fn from(succession: Succession) -> Self {
        Self { succession: Some(Arc::new(succession)), ..Self::default() }
    }
}

impl ManifestExtensions {
    pub(super) fn to_proto(&self) -> Option<proto::ManifestExtensions> {
        let GenesisTracks { tracks, miners } = &self.tracks;
        let miners = miners.iter().map(|(hotkey, track)| proto::TrackMiner {
            hotkey: hotkey.as_bytes().to_vec(),
            track: track.0.into(),
        });
        (*self != Self::default()).then(|| proto::ManifestExtensions {
            succession: self.succession.as_deref().map(Succession::to_proto),
            tracks: (!tracks.is_empty()).then(|| tracks.to_proto()),
            track_miners: miners.collect(),
        })
    }

    pub(super) fn from_proto(proto: proto::ManifestExtensions) -> Result<Self, DecodeError> {
        let succession = proto.succession.map(Succession::from_proto).transpose()?;
        let tracks = proto.tracks.map(Tracks::from_proto).transpose()?.unwrap_or_default();
        // An invalid entry is dropped here, so the manifest is refused as not canonical.
        let miners = proto.track_miners.iter().filter_map(|miner| {
            Some((Hotkey::from_slice(&miner.hotkey)?, TrackId(miner.track.try_into().ok()?)))
        });
        let tracks = GenesisTracks { tracks, miners: miners.collect() };
        Ok(Self { succession: succession.map(Arc::new), tracks })
    }
}

impl Manifest {
    /// The state that the subnet carries over from its parent; `None` unless it is a successor.
    #[must_use]
    pub fn succession(&self) -> Option<&Succession> {
        self.extensions.succession.as_deref()
    }

    /// The genesis participants with their uids, which are their positions except in a successor.
    pub fn participants_by_uid(&self) -> impl Iterator<Item = (Uid, &GenesisParticipant)> {
        let members = self.succession().map_or(&[][..], |succession| &succession.members);
        (0..=u16::MAX).zip(&self.participants).map(move |(index, participant)| {
            (
                members.get(usize::from(index)).map_or(Uid::new(index), |member| member.uid),
                participant,
            )
        })
    }

    /// Whether the participant that has `uid` at genesis is a founder. Except in a successor, every validator is.
    #[must_use]
    pub fn has_founder(&self, uid: Uid) -> bool {
        let Some(Succession { members, .. }) = self.succession() else {
            return self
                .participants
                .get(uid.index())
                .is_some_and(|participant| participant.role == Role::Validator);
        };
        let index = members.binary_search_by_key(&uid, |member| member.uid).ok();
        index.and_then(|index| members.get(index)).is_some_and(|member| member.founder)
    }

    /// The number that `epoch` would have if no ancestor of this subnet had been relaunched.
    #[must_use]
    pub fn age_at(&self, epoch: Epoch) -> u64 {
        epoch.get().saturating_add(self.succession().map_or(0, |succession| succession.age))
    }

    /// The sum of the stakes, balances and amounts in transit at genesis, in rao.
    #[must_use]
    pub fn genesis_supply(&self) -> u128 {
        let stakes = self.participants.iter().map(|participant| participant.stake);
        let balances = self.accounts.iter().map(|account| account.1);
        let in_transit = self.succession().into_iter().flat_map(Succession::in_transit);
        let all = stakes.chain(balances).chain(in_transit);
        all.fold(0, |sum: u128, amount| sum.saturating_add(amount.get().into()))
    }
}

#[cfg(test)]
mod tests {
    use super::CarriedRow;

    #[test]
    fn unassigned_keys_of_the_chain_table_are_allowed() {
        let refused = (0..=u8::MAX).filter(|&key| !CarriedRow::is_allowed(1, &[key]));
        assert_eq!(refused.collect::<Vec<_>>(), [0, 1, 2, 10, 11, 12, 14, 15]);
    }
}
