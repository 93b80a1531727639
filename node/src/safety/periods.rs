//! The periods in which operators can react, and how long they must be in a public subnet.

use ganglion_base::units::show_ms;
use ganglion_types::extensions::Rules;
use ganglion_types::parameters::Declaration;
use ganglion_types::{Hyperparameters, Manifest, Parameters};

use super::marking::UNBONDING_PER_WARM_UP;

const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;

/// A period that the ledger counts in epochs and the user sets as a duration.
pub(crate) struct Period {
    /// The name of its flag.
    pub(crate) name: &'static str,
    pub(crate) parameter: &'static Declaration,
    /// The minimum length, in epochs.
    pub(crate) floor: fn(&Hyperparameters) -> u64,
    /// The duration in the public preset.
    pub(crate) public_ms: u64,
    /// `subnet show` warns of a shorter duration.
    short_ms: u64,
}

pub(crate) const NOTICE: Period = Period {
    name: "notice",
    parameter: Declaration::known("revision_delay"),
    floor: |_| 2,
    public_ms: 2 * DAY,
    short_ms: DAY,
};
pub(crate) const VOTING: Period = Period {
    name: "voting",
    parameter: Declaration::known("committee.voting_epochs"),
    floor: |_| 2,
    public_ms: 7 * DAY,
    short_ms: 2 * DAY,
};
pub(crate) const UNBONDING: Period = Period {
    name: "unbonding",
    parameter: Declaration::known("unbonding_epochs"),
    floor: |rules| {
        rules
            .active_marking()
            .map_or(0, |marking| u64::from(marking.warm_up) * UNBONDING_PER_WARM_UP)
    },
    public_ms: 2 * DAY,
    short_ms: DAY,
};
pub(crate) const IMMUNITY: Period = Period {
    name: "immunity",
    parameter: Declaration::known("immunity_period"),
    floor: |_| 14,
    public_ms: 12 * HOUR,
    short_ms: 2 * HOUR,
};
pub(crate) const ABSENCE: Period = Period {
    name: "absence",
    parameter: Declaration::known("committee.absence_epochs"),
    floor: |_| 8,
    public_ms: 6 * HOUR,
    short_ms: HOUR,
};
pub(crate) const PERIODS: [Period; 5] = [NOTICE, VOTING, UNBONDING, IMMUNITY, ABSENCE];

impl Period {
    pub(crate) fn is_never(&self, length: u64) -> bool {
        length == 0 && self.parameter.number == ABSENCE.parameter.number
    }

    /// Returns the number of epochs, and their duration unless the rule is off.
    pub(crate) fn length(&self, values: &Parameters) -> (u64, Option<u64>) {
        let epochs = self.parameter.get(values).unwrap_or(0);
        (epochs, (!self.is_never(epochs)).then(|| epochs.saturating_mul(values.timing.epoch_ms)))
    }
}

/// Returns whether immunity is so long that registrations can replace nearly all established
/// miners.
pub(crate) fn is_floodable(rules: &Hyperparameters) -> bool {
    let immune = rules.immunity_period.saturating_mul(rules.max_registrations_per_epoch.into());
    rules.extensions.rules < Rules::V3
        && rules.immunity_period > IMMUNITY.parameter.default_value
        && immune >= rules.max_allowed_uids.into()
        && rules.min_non_immune_uids < rules.max_allowed_uids / 4
}

/// Lists the periods that are too short for a public subnet, each with its duration.
pub(crate) fn too_short(manifest: &Manifest) -> Vec<String> {
    let rules = &manifest.hyperparameters;
    let prunes = manifest.registry.is_none();
    let short = |period: &Period| {
        let applies = prunes || period.parameter.number != IMMUNITY.parameter.number;
        let ms = period.length(&Parameters::of(manifest)).1?;
        (applies && ms < period.short_ms).then(|| format!("{} {}", period.name, show_ms(ms)))
    };
    let mut short: Vec<String> = PERIODS.iter().filter_map(short).collect();
    let decides_alone = manifest.owner.is_some() && rules.extensions.leader_rule().is_none();
    if decides_alone && rules.extensions.rules < Rules::V2 {
        short.push("the owner's revision delay of 2 epochs (rules = 1)".into());
    }
    short
}
