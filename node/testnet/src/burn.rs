//! Derives the burned share of the miners' emission from an epoch's payments.

use ganglion_api::types::{EpochDetail, ResultRow};

const ONE: u128 = u16::MAX as u128;

/// Returns the result rows that were paid for mining, each with that amount in rao.
pub(crate) fn mining_pay(detail: &EpochDetail) -> impl Iterator<Item = (&ResultRow, u64)> {
    let emitted = u128::from(detail.summary.emitted_rao.0);
    let paid = || detail.rows.iter().filter(|row| row.paid_rao.0 > 0);
    let claims = ONE + paid().map(|row| u128::from(row.dividends)).sum::<u128>();

    // A leader, or the miner of a track, can be paid without an incentive.
    let is_miner =
        move |row: &&ResultRow| row.incentive > 0 || (row.dividends == 0 && claims > ONE);
    paid().filter(is_miner).filter_map(move |row| {
        // A validator with an incentive gets one payment for both roles. Round its dividends up
        // before subtracting them, so that rounding leaves the burn uid no mining pay.
        let dividends = u128::from(row.dividends) + u128::from(row.dividends > 0);
        let validating = u64::try_from((emitted * dividends).div_ceil(claims)).ok()?;
        Some((row, row.paid_rao.0.checked_sub(validating).filter(|rao| *rao > 0)?))
    })
}

/// Returns the burned share of the miners' emission, 0 to 1. A testnet has no owner, so any
/// emission that no participant received was burned.
pub(crate) fn share(detail: &EpochDetail) -> f64 {
    let paid = detail.rows.iter().map(|row| row.paid_rao.0);
    let burned = paid.fold(detail.summary.emitted_rao.0, u64::saturating_sub);
    let all = mining_pay(detail).map(|(_, rao)| rao).fold(burned, u64::saturating_add);
    burned as f64 / all.max(1) as f64
}

/// Describes the burned share for a summary line. Returns `None` if nothing was burned.
pub(crate) fn clause(share: f64) -> Option<String> {
    let part = if share < 1.0 { format!("{:.1} %", share * 100.0) } else { "all".into() };
    (share > 0.0).then(|| format!("{part} of the miners' part was burned"))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::observe::Observation;
    use crate::spec::{Flags, Spec};

    /// Returns an observation of one epoch in which the validator burns `percent` through its own
    /// uid.
    pub(crate) fn burning(percent: u16) -> Observation {
        let mut seen = crate::table::tests::observation();
        let detail = seen.epochs.get_mut(&1).unwrap();
        detail.summary.emitted_rao.0 = 200_000_000_000;
        let [owner, miner] = &mut detail.rows[..] else { panic!() };
        owner.incentive = percent * 655;
        miner.incentive = (100 - percent) * 655;
        owner.dividends = u16::MAX - 1;
        owner.paid_rao.0 = 100_000_000_000;
        miner.paid_rao.0 = u64::from(100 - percent) * 1_000_000_000;
        seen
    }

    #[test]
    fn full_burn_through_reserved_uid_does_not_count_as_first_weights() {
        for (uid, starts) in [(0, true), (59, false)] {
            let text = format!("weights.external = true\npayout.burn_uid = {uid}");
            let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
            assert_eq!(spec.uids.burn_starts_count(uid), starts);
        }
    }

    #[test]
    fn a_file_asserts_on_the_burn_and_selects_reserved_uids_only_by_name() {
        let text = "weights.external = true\nreserved = [{name = 'm1'}]\nassert = [\
            {name = 'a', metric = 'burned', comparison = '==', against = 0.7},\
            {name = 'b', metric = 'paid', node = 'm1', comparison = '==', against = 30},\
            {name = 'c', metric = 'paid', of = 'sum', comparison = '==', against = 100}]";
        let mut seen = burning(70);
        // A rounding error from 16-bit weights must not make `==` fail.
        seen.epochs.get_mut(&1).unwrap().summary.emitted_rao.0 += 200_000;
        let reserved = [seen.nodes.remove(1)];
        for assertion in Spec::parse("t.toml", text, &Flags::default()).unwrap().assertions {
            assert_eq!(crate::measure::evaluate(&seen, &reserved, &assertion, 1).failure(), None);
        }
    }

    #[test]
    fn a_paid_miner_without_an_incentive_counts() {
        let mut detail = burning(70).epochs[&1].clone();
        detail.rows[1].incentive = 0;
        assert_eq!([share(&detail)], [0.7]);
    }

    #[test]
    fn the_dividends_of_the_burn_uid_are_not_pay_for_mining() {
        assert_eq!(
            [0, 70, 100].map(|percent| share(&burning(percent).epochs[&1])),
            [0.0, 0.7, 1.0]
        );
    }
}
