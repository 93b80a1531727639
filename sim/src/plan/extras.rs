//! Links, serving, external weights, the burn uid, an owner and a least score, for some of the plans that have optional
//! rules. They are drawn from a generator of their own, so other seeds keep their runs.

use ganglion_types::extensions::Rules;
use ganglion_types::{Manifest, Uid};

use super::Plan;
use super::contest::Feature;
use crate::genesis::{OWNER, owner};
use crate::random::Random;

/// Makes this random stream independent of the others.
const SALT: u64 = 0x41e_0000_0000;

/// A run's settings for links, serving, external weights, the burn uid, the owner and the least
/// score. All are off by default.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Extras {
    pub(crate) has_links: bool,
    /// The value of `serving.least_stake`, or 0 without `[serving]`.
    pub(crate) least_stake: u32,
    /// Whether validators' own programs supply the weights.
    pub(crate) is_external: bool,
    pub(crate) burn_uid: Option<Uid>,
    /// Whether the subnet has an owner, which proposes new packages or tracks.
    pub(crate) has_owner: bool,
    /// The value of `rewards.least_score`.
    pub(crate) least_score: u32,
}

impl Extras {
    /// Adds these rules to a manifest that has the plan's other optional rules.
    pub(crate) fn add_to(self, manifest: &mut Manifest) {
        let tables = &mut manifest.hyperparameters.extensions;
        tables.links = self.has_links;
        tables.external_weights = self.is_external;
        tables.least_stake = self.least_stake;
        tables.rewards.least_score = self.least_score;
        if self.least_stake > 0 {
            tables.records_per_uid = tables.records_per_uid.max(2);
        }
        tables.payout.iter_mut().for_each(|rules| rules.burn_uid = self.burn_uid);
        manifest.owner = self.has_owner.then(|| owner(OWNER));
    }
}

impl Plan {
    /// Draws the seed's [`Extras`].
    pub(crate) fn extras(&self) -> Extras {
        let Some(contest) = self.contest() else { return Extras::default() };
        let mut random = Random::new(self.seed ^ SALT);
        // Competitions and tracks allow neither external weights nor a burn uid.
        let is_plain = contest.feature != Feature::Competition && !self.has_tracks();
        let may_burn = is_plain && contest.extensions.payout.is_some();
        let first_miner = Uid::new(self.validators.len() as u16);
        let mut extras = Extras {
            // Their signatures are slow, and tracks do not affect them.
            has_links: random.permille(400) && !self.has_tracks(),
            least_stake: if random.permille(300) {
                random.between(20_000, 250_000) as u32
            } else {
                0
            },
            is_external: random.permille(550)
                && is_plain
                && self.bundles.is_none()
                && !self.has_marking(),
            burn_uid: (random.permille(400) && may_burn).then_some(first_miner),
            // Packages are named in the task params, which only round format 2 has.
            has_owner: self.bundles.is_some() || self.has_tracks(),
            least_score: 0,
        };
        if self.rules >= Rules::V6 && !extras.is_external && random.permille(400) {
            extras.least_score = random.between(50_000, 600_000) as u32;
        }
        extras
    }
}
