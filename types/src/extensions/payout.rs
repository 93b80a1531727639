//! The table `[payout]`: how the miners' part of the emission is divided.

use crate::codec::{self, Canonical, DecodeError};
use crate::parameters::declared_default;
use crate::{Uid, proto};

/// The fraction 1, in millionths.
pub const MILLION: u32 = 1_000_000;

/// The parameters of the burn and the leader rule. Fractions are in millionths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PayoutRules {
    /// The share of the miners' part that is destroyed.
    pub burn: u32,
    /// Whether the leader rule is on.
    pub leader: bool,
    /// The margin by which a challenger's weight must exceed that of a new leader.
    pub margin: u32,
    /// Number of counted epochs for which a challenger must be ahead by the margin.
    pub hold: u16,
    /// The margin against a leader whose lead is at least `margin_decay` epochs old.
    pub margin_floor: u32,
    /// Number of epochs of a lead over which the margin falls to its floor; 0 keeps it constant.
    pub margin_decay: u32,
    /// The shares of the leader and of the last three former leaders.
    pub shares: [u32; 4],
    /// The uid whose incentive is burned. Validators give it weight to burn a share of the
    /// emission.
    pub burn_uid: Option<Uid>,
}

impl PayoutRules {
    /// The values that apply to a subnet without a `[payout]` table.
    pub const OFF: Self = Self {
        burn: declared_default!("payout.burn"),
        leader: declared_default!(flag "payout.leader"),
        margin: declared_default!("payout.margin"),
        hold: declared_default!("payout.hold"),
        margin_floor: declared_default!("payout.margin_floor"),
        margin_decay: declared_default!("payout.margin_decay"),
        shares: [MILLION, 0, 0, 0],
        burn_uid: None,
    };

    /// The leader rule with its defaults.
    pub const LEADER: Self = Self { leader: true, ..Self::OFF };

    /// The margin against a leader that took the lead `age` epochs ago.
    #[must_use]
    pub fn margin_at(&self, age: u64) -> u32 {
        let range = u64::from(self.margin.saturating_sub(self.margin_floor));
        let decay = u64::from(self.margin_decay);
        let fallen = range.saturating_mul(age.min(decay)).checked_div(decay).unwrap_or(0);
        self.margin.saturating_sub(u32::try_from(fallen).unwrap_or(0))
    }
}

impl Canonical for PayoutRules {
    type Proto = proto::PayoutRules;

    fn to_proto(&self) -> proto::PayoutRules {
        let [share_1, share_2, share_3, share_4] = self.shares;
        proto::PayoutRules {
            burn: self.burn,
            leader: self.leader,
            margin: self.margin,
            hold: self.hold.into(),
            margin_floor: self.margin_floor,
            margin_decay: self.margin_decay,
            share_1,
            share_2,
            share_3,
            share_4,
            burn_uid: self.burn_uid.map(|uid| uid.get().into()),
        }
    }

    fn from_proto(proto: proto::PayoutRules) -> Result<Self, DecodeError> {
        let burn_uid = proto.burn_uid.map(|uid| codec::u16_field("burn_uid", uid)).transpose()?;
        Ok(Self {
            burn_uid: burn_uid.map(Uid::new),
            burn: proto.burn,
            leader: proto.leader,
            margin: proto.margin,
            hold: codec::u16_field("hold", proto.hold)?,
            margin_floor: proto.margin_floor,
            margin_decay: proto.margin_decay,
            shares: [proto.share_1, proto.share_2, proto.share_3, proto.share_4],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_margin_falls_linearly_to_its_floor() {
        let rules = PayoutRules { margin: 50_000, margin_decay: 100, ..PayoutRules::LEADER };
        let margins = [0, 50, 100, u64::MAX].map(|age| rules.margin_at(age));
        assert_eq!(margins, [50_000, 30_000, 10_000, 10_000]);
        assert_eq!(PayoutRules::LEADER.margin_at(u64::MAX), 20_000);
    }
}
