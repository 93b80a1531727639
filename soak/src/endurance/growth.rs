//! Compares a node's use of resources after the last join with that at the end.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::plan::Plan;
use crate::percentiles::percentile;
use crate::report::Report;

/// A node's [`RESOURCES`] in each epoch.
pub(super) type Samples = BTreeMap<u64, [u64; 3]>;

const RESOURCES: [&str; 3] = ["resident KiB", "open files", "threads"];
const GROWTH_PERCENT: u64 = 10;

/// Checks that a node's resource use has not grown. Uses medians, because requests and snapshots
/// briefly take files and threads.
pub(super) fn check(name: &str, samples: &Samples, plan: &Plan, report: &mut Report) {
    let mut figures = Vec::new();
    for (index, resource) in RESOURCES.into_iter().enumerate() {
        let median = |period: RangeInclusive<u64>| {
            percentile(&samples.range(period).map(|(_, used)| used[index]).collect::<Vec<_>>(), 50)
        };
        let [Some(before), Some(after)] = plan.measured.clone().map(median) else {
            return report.failure(format!("the resources of {name} were not measured"));
        };
        let percent = (i128::from(after) - i128::from(before)) * 100 / i128::from(before.max(1));
        let figure = format!("{resource} {before} to {after} ({percent:+} %)");
        report.require(!plan.is_full || percent < i128::from(GROWTH_PERCENT), || {
            format!("{name} grew by {GROWTH_PERCENT} % or more: {figure}")
        });
        figures.push(figure);
    }
    report.figure(&format!("growth of {name}"), figures.join(", "));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::endurance::plan::FULL;

    #[test]
    fn lasting_growth_of_a_tenth_fails_and_a_peak_does_not() {
        let passes = |from: u64, later: [u64; 3]| {
            let used = |epoch| (epoch, if epoch < from { [100; 3] } else { later });
            let mut report = Report::new("");
            check("node", &(1..=FULL.epochs).map(used).collect(), &FULL, &mut report);
            report.passed()
        };
        assert!(passes(500, [109, 109, 50]) && passes(598, [900; 3]));
        for later in [[110, 100, 100], [100, 110, 100], [100, 100, 110]] {
            assert!(!passes(500, later), "{later:?}");
        }
    }
}
