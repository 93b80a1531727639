//! Estimates what anchoring costs per day.

use ganglion_api::types::DailyCost;
use ganglion_chain::Survey;

const DAY_MS: f64 = 86_400_000.0;
/// The contract's gas for one epoch, and for several (`docs/MEASUREMENTS.md`).
const EPOCH_GAS: f64 = 50_546.0;
const RANGE_GAS: f64 = 73_104.0;

/// Returns `None` for the witness log.
#[expect(clippy::cast_precision_loss, reason = "the values are estimates")]
pub(super) fn per_day(
    chain: &str,
    every: u64,
    epoch_ms: u64,
    survey: &Survey,
) -> Option<DailyCost> {
    let anchors = DAY_MS / every.saturating_mul(epoch_ms).max(1) as f64;
    let gas = if every == 1 { EPOCH_GAS } else { RANGE_GAS };
    let (currency, decimals) = survey.unit;

    (!chain.starts_with("embedded")).then(|| DailyCost {
        every,
        anchors,
        gas: chain.starts_with("evm").then(|| (anchors * gas).round()),
        fees_max: anchors * survey.price as f64 / 10_f64.powi(decimals.into()),
        currency: currency.into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cost_follows_the_interval_and_the_chain() {
        let unit = ("TAO", 3);
        let survey =
            Survey { height: 0, finalized: 0, balance: None, price: 500, unit, warning: None };
        let cost = |chain, every, epoch_ms| {
            let cost = per_day(chain, every, epoch_ms, &survey)?;
            Some((cost.anchors, cost.gas, cost.fees_max))
        };

        assert_eq!(cost("evm:1:0x", 1, 10_000), Some((8_640.0, Some(436_717_440.0), 4_320.0)));
        assert_eq!(cost("evm:1:0x", 360, 10_000), Some((24.0, Some(1_754_496.0), 12.0)));
        assert_eq!(cost("substrate:0x", 48, 3_600_000), Some((0.5, None, 0.25)));
        assert_eq!(cost("embedded:5", 1, 10_000), None);
    }
}
