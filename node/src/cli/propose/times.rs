//! Proposes a project's `answer_time` and `scoring_time`, and keeps the subnet's periods as long as they are.

use ganglion_base::units::show_ms;
use ganglion_config::manifest::round::RoundTimes;
use ganglion_types::parameters::Declaration;
use ganglion_types::{Change, Manifest, Parameters, TaskSpec, Timing};

use super::merge::{Merge, Versions};
use crate::safety::periods::PERIODS;

/// The parameters that make up a [`Timing`].
const TIMING: std::ops::RangeInclusive<u32> =
    Declaration::known("epoch_length").number..=Declaration::known("phases.delta").number;
/// Besides [`PERIODS`], these are promised to users as durations.
const OTHER_PERIODS: [&Declaration; 2] = [
    Declaration::known("competition.private_epochs"),
    Declaration::known("rewards.halving_epochs"),
];

/// A revision of a subnet's times.
pub(super) struct NewTimes {
    pub(super) changes: Vec<Change>,
    pub(super) values: Parameters,
    pub(super) text: String,
}

impl NewTimes {
    /// Returns the revision, if the project's `own` manifest has changed the times.
    pub(super) fn of(
        merge: &mut Merge,
        (launched, own): (&Manifest, &Manifest),
        current: &Parameters,
    ) -> Option<Self> {
        let shown = |timing| show(timing, &launched.task);
        let all =
            Versions { launched: launched.timing(), own: own.timing(), current: current.timing };
        if !merge.takes_own("the times", all.map(|it| Some(shown(it)))) || all.own == all.current {
            return None;
        }

        let values = with_timing(current, all.own);
        let periods = PERIODS.iter().map(|period| period.parameter).chain(OTHER_PERIODS);
        let mut numbers = Vec::from_iter(TIMING.chain(periods.map(|period| period.number)));
        numbers.sort_unstable();
        let changes = numbers.into_iter().filter_map(|parameter| {
            let value = values.get(parameter).filter(|it| Some(*it) != current.get(parameter))?;
            Some(Change { parameter, value })
        });
        let text = format!(
            "times    from {}\n         to {}\n         Unbonding, notice and immunity keep their durations.\n         \
             Each epoch keeps its emission, so longer epochs pay less per day.",
            shown(all.current),
            shown(all.own)
        );
        Some(Self { changes: changes.collect(), values, text })
    }
}

fn show(timing: Timing, task: &TaskSpec) -> String {
    let times = RoundTimes::of(timing.epoch_ms, &timing.phases, task);
    let [answer, scoring, epoch] =
        [times.answer_ms, times.scoring_ms, timing.epoch_ms].map(show_ms);
    format!("{answer} to answer and {scoring} to score, in epochs of {epoch}")
}

/// Returns the parameters with a new timing, and with each period in the new epochs.
fn with_timing(current: &Parameters, timing: Timing) -> Parameters {
    let mut values = Parameters { timing, ..*current };
    let rules = &current.hyperparameters;
    let periods = PERIODS.iter().map(|period| (period.parameter, (period.floor)(rules)));
    for (period, floor) in periods.chain(OTHER_PERIODS.map(|period| (period, 1))) {
        // A period of 0 is off, and one that is below its floor was put there on purpose.
        let Some(epochs) = period.get(current).filter(|epochs| *epochs > 0) else { continue };
        let ms = epochs.saturating_mul(current.timing.epoch_ms);
        // The ledger refuses a revision whose periods are out of range.
        let _ = period.set(&mut values, ms.div_ceil(timing.epoch_ms.max(1)).max(floor.min(epochs)));
    }
    values
}

#[cfg(test)]
mod tests {
    use ganglion_types::parameters::default_parameters;

    use super::*;

    #[test]
    fn periods_keep_their_durations_down_to_their_floors() {
        let mut current = default_parameters();
        current.timing.epoch_ms = 20_000;
        current.hyperparameters.unbonding_epochs = 8_640;
        current.hyperparameters.immunity_period = 15;
        current.hyperparameters.revision_delay = 100;

        let values = with_timing(&current, Timing { epoch_ms: 60_000, ..current.timing });
        let rules = values.hyperparameters;
        assert_eq!(
            [rules.unbonding_epochs, rules.immunity_period, rules.revision_delay],
            [2_880, 14, 34]
        );
        assert_eq!(rules.extensions.competition, None);
    }
}
