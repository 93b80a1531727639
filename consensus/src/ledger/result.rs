//! The result of an epoch, in the form that the certificate covers.

use ganglion_types::{Coldkey, Digest, Epoch, Hotkey, Rao, Uid, merkle, proto};
use prost::Message as _;

use super::contest::ResultExtensions;
use super::marking::Assessment;

/// The result of one epoch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EpochResult {
    /// The totals of the epoch.
    pub header: ResultHeader,
    /// One row per uid that was occupied when Yuma ran, in ascending order of uid.
    pub rows: Vec<ResultRow>,
}

/// The part of an epoch's result that is not specific to a uid.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ResultHeader {
    /// The epoch.
    pub epoch: Epoch,
    /// The amount available for payout: the `emission` parameter in force in the epoch.
    pub budget: Rao,
    /// The amount emitted: either the entire budget or zero.
    pub emitted: Rao,
    /// The part of `emitted` that went to the subnet's owner.
    pub owner_part: Rao,
    /// The amount burned in the epoch: registration fees, and miners' pay burned by `[payout]`.
    pub burned: Rao,
    /// The amount removed from the supply in the epoch as a penalty for equivocation.
    pub slashed: Rao,
    /// The fields added by optional rules.
    pub extensions: ResultExtensions,
}

/// One uid's payment and Yuma outputs for an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResultRow {
    /// The uid.
    pub uid: Uid,
    /// The hotkey that had the uid at the time of payment.
    pub hotkey: Hotkey,
    /// The uid's owner, which received `paid` minus `delegated`.
    pub coldkey: Coldkey,
    /// The uid's total earnings, including its delegators' part.
    pub paid: Rao,
    /// The part of `paid` that went to delegators.
    pub delegated: Rao,
    /// The stake-weighted median of the weights for the uid, out of 65535.
    pub consensus: u16,
    /// The uid's share as a miner according to Yuma, out of 65535.
    pub incentive: u16,
    /// The uid's share as a validator according to Yuma, out of 65535.
    pub dividends: u16,
    /// The share of the validator's weights that remained after clipping, out of 65535.
    pub validator_trust: u16,
    /// The uid's share of the stake, out of 65535.
    pub stake_weight: u16,
    /// Whether the uid has a validator permit for the next epoch, before this epoch's operations.
    pub validator_permit: bool,
    /// Whether the uid set weights within the activity cutoff.
    pub active: bool,
    /// Yuma's own truncated emission for mining, in rao. Informational; it is never credited.
    pub server_emission: u64,
    /// Yuma's own truncated emission for validating, in rao. Informational; it is never credited.
    pub validator_emission: u64,
    /// Yuma's own truncated emission for mining and validating together, in rao. Informational; it
    /// is never credited.
    pub emission: u64,
    /// With cross-marking, a committee member's factor and its reasons.
    pub marking: Option<Assessment>,
}

impl EpochResult {
    /// The result's Merkle root. Leaf 0 is the header and each row is one further leaf, so that a
    /// single payment can be proven.
    #[must_use]
    pub fn root(&self) -> Digest {
        let leaves = std::iter::once(None).chain(self.rows.iter().map(Some));
        merkle::root_with(leaves, |row, bytes| match row {
            None => self.header.to_proto().encode_raw(bytes),
            Some(row) => row.to_proto().encode_raw(bytes),
        })
    }

    /// The row of a uid.
    #[must_use]
    pub fn row(&self, uid: Uid) -> Option<&ResultRow> {
        let at = self.rows.binary_search_by_key(&uid, |row| row.uid).ok()?;
        self.rows.get(at)
    }
}

impl ResultHeader {
    /// Converts the header to its protobuf message.
    #[must_use]
    pub fn to_proto(&self) -> proto::ResultHeader {
        proto::ResultHeader {
            epoch: self.epoch.get(),
            budget: self.budget.get(),
            emitted: self.emitted.get(),
            owner_part: self.owner_part.get(),
            burned: self.burned.get(),
            slashed: self.slashed.get(),
            extensions: self.extensions.to_proto(),
        }
    }

    /// Encodes the header as a leaf of the result's Merkle tree.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        self.to_proto().encode_to_vec()
    }

    /// Decodes a Merkle leaf; `None` unless `bytes` is the canonical encoding of a header.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let proto = proto::ResultHeader::decode(bytes).ok()?;
        let header = Self {
            epoch: Epoch::new(proto.epoch),
            budget: Rao::new(proto.budget),
            emitted: Rao::new(proto.emitted),
            owner_part: Rao::new(proto.owner_part),
            burned: Rao::new(proto.burned),
            slashed: Rao::new(proto.slashed),
            extensions: ResultExtensions::from_proto(proto.extensions.unwrap_or_default()),
        };
        (header.to_bytes() == bytes).then_some(header)
    }
}

impl ResultRow {
    /// Converts the row to its protobuf message.
    #[must_use]
    pub fn to_proto(&self) -> proto::ResultRow {
        proto::ResultRow {
            uid: self.uid.get().into(),
            hotkey: self.hotkey.as_bytes().to_vec(),
            coldkey: self.coldkey.as_bytes().to_vec(),
            paid: self.paid.get(),
            consensus: self.consensus.into(),
            incentive: self.incentive.into(),
            dividends: self.dividends.into(),
            validator_trust: self.validator_trust.into(),
            stake_weight: self.stake_weight.into(),
            validator_permit: self.validator_permit,
            active: self.active,
            server_emission: self.server_emission,
            validator_emission: self.validator_emission,
            emission: self.emission,
            delegated: self.delegated.get(),
            marking: self.marking.map(Assessment::to_proto),
        }
    }

    /// Encodes the row as a leaf of the result's Merkle tree.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        self.to_proto().encode_to_vec()
    }

    /// Decodes a Merkle leaf; `None` unless `bytes` is the canonical encoding of a row.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let proto = proto::ResultRow::decode(bytes).ok()?;
        let row = Self {
            uid: Uid::new(proto.uid.try_into().ok()?),
            hotkey: Hotkey::from_slice(&proto.hotkey)?,
            coldkey: Coldkey::from_slice(&proto.coldkey)?,
            paid: Rao::new(proto.paid),
            consensus: proto.consensus.try_into().ok()?,
            incentive: proto.incentive.try_into().ok()?,
            dividends: proto.dividends.try_into().ok()?,
            validator_trust: proto.validator_trust.try_into().ok()?,
            stake_weight: proto.stake_weight.try_into().ok()?,
            validator_permit: proto.validator_permit,
            active: proto.active,
            server_emission: proto.server_emission,
            validator_emission: proto.validator_emission,
            emission: proto.emission,
            delegated: Rao::new(proto.delegated),
            // An invalid assessment is dropped here, so the byte comparison below fails.
            marking: proto.marking.and_then(Assessment::from_proto),
        };
        (row.to_bytes() == bytes).then_some(row)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(uid: u16) -> ResultRow {
        ResultRow {
            uid: Uid::new(uid),
            hotkey: Hotkey::new([1; 32]),
            coldkey: Coldkey::new([2; 32]),
            paid: Rao::new(3),
            delegated: Rao::new(2),
            consensus: 4,
            incentive: 5,
            dividends: 6,
            validator_trust: 7,
            stake_weight: u16::MAX,
            validator_permit: true,
            active: false,
            server_emission: u64::MAX,
            validator_emission: 10,
            emission: 11,
            marking: None,
        }
    }

    #[test]
    fn leaves_round_trip_and_have_one_encoding() {
        let row = row(9);
        assert_eq!(ResultRow::from_bytes(&row.to_bytes()), Some(row));
        assert_eq!(ResultRow::from_bytes(&[row.to_bytes(), vec![0x78, 1]].concat()), None);
        let header =
            ResultHeader { epoch: Epoch::new(4), budget: Rao::new(9), ..Default::default() };
        assert_eq!(ResultHeader::from_bytes(&header.to_bytes()), Some(header));
    }

    #[test]
    fn the_root_binds_header_and_rows() {
        let result = EpochResult { header: ResultHeader::default(), rows: vec![row(1), row(2)] };
        let mut other = result.clone();
        other.rows[1].paid = Rao::new(4);
        assert_ne!(other.root(), result.root());
        let mut other = result.clone();
        other.header.emitted = Rao::new(1);
        assert_ne!(other.root(), result.root());
        assert_eq!(result.row(Uid::new(2)).map(|row| row.uid.get()), Some(2));
        assert_eq!(result.row(Uid::new(3)), None);
    }
}
