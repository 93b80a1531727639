//! `[serving]` in `subnet new` and `subnet show`.

use std::fmt::Write as _;

use ganglion_base::units::{self, show_millionths};
use ganglion_types::extensions::MILLION;

use super::current::Current;

/// `serving.least_stake` in the public preset, in millionths.
pub(crate) const PUBLIC_LEAST_STAKE: u32 = 20_000;

/// Reads the value of `--least-stake`.
pub(crate) fn parse_share(text: &str) -> Result<u32, String> {
    let share = units::parse_millionths(text).ok().filter(|share| *share <= MILLION / 2);
    share.ok_or_else(|| "must be a decimal from 0 to 0.5, such as 0.02".into())
}

/// Returns the stake share, in millionths, that a validator needs to call miners. `None` if the
/// subnet has no live rounds.
fn least_stake(current: &Current) -> Option<u32> {
    let extensions = current.manifest.hyperparameters.extensions;
    extensions.has_live_rounds().then_some(extensions.least_stake)
}

pub(crate) fn show(text: &mut String, current: &Current) {
    let Some(least) = least_stake(current) else { return };
    let _ = writeln!(text, "\nCalls {}:", current.when());
    let _ = match least {
        0 => writeln!(
            text,
            "  Miners serve everybody for free. A miner without a model can therefore pass its tasks\n  \
             to the others and earn as much as they do, and validators see no calls but their own\n  \
             gateways'. To prevent that, set serving.least_stake (`subnet new --least-stake 0.02`)."
        ),
        _ => writeln!(
            text,
            "  Miners serve only validators with at least {} % of the stake, and the gateways that\n  \
             these authorise with `ganglion gateway authorise`.",
            show_millionths(u64::from(least) * 100)
        ),
    };
    for warning in warnings(current) {
        let _ = writeln!(text, "WARNING: {warning}");
    }
}

/// Warns if less than 2/3 of the stake qualifies. Yuma follows the majority of the stake, which
/// must therefore be able to probe miners.
pub(super) fn warnings(current: &Current) -> Vec<String> {
    let stakes = || current.members.validators.iter().map(|(_, stake)| u128::from(*stake));
    let total = stakes().sum::<u128>();
    let least = least_stake(current).unwrap_or(0);
    let qualifies = |stake: &u128| stake * u128::from(MILLION) >= total * u128::from(least);
    let served: u128 = stakes().filter(qualifies).sum();
    let warning = (served * 3 < total * 2).then(|| {
        format!(
            "validators with only {} % of the stake reach serving.least_stake. The others cannot probe \
             miners or serve users. Lower it.",
            served * 100 / total
        )
    });
    warning.into_iter().collect()
}
