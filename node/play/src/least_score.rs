//! Checks that a project's least score separates its useless miner from its best one
//! (`docs/spec/tasks.md`, "The least score").

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_types::extensions::Rules;

use super::advice::show_score;
use super::headroom::Reader;
use super::plan::Plan;
use super::standings::Standing;

/// Fails if a useless miner would earn while it is alone, or if the best one would not earn.
pub(super) fn check(plan: &Plan, rows: &[Standing]) -> Result<(), Failure> {
    if plan.rules.extensions.rules < Rules::V6 || rows.iter().any(|row| row.weighed.is_some()) {
        return Ok(());
    }
    let highest = |is_useless| {
        let rows = rows.iter().filter(|row| row.is_useless() == is_useless && !row.is_unscored);
        rows.max_by(|one, other| one.score.total_cmp(&other.score))
    };
    let useless = highest(true);
    let best = highest(false);

    let least = f64::from(plan.least_score()) / 1e6;
    let range = [useless.map_or(0.0, |row| row.score), best.map_or(1.0, |row| row.score)];
    let [lowest, highest] = safe_values(range);
    let (row, outcome) = match (useless, best) {
        (Some(row), _) if row.score > 0.0 && row.score >= least => {
            (row, "would take all of the miners' pay while it is alone")
        }
        // An average only approaches the score, so it never reaches an equal value.
        (_, Some(row)) if row.score <= least => (row, "would earn nothing"),
        (Some(row), _) if least < lowest => (row, "would earn whenever its average is a bit high"),
        (_, Some(row)) if least > highest => (row, "would earn only late, and not in every round"),
        _ => return Ok(()),
    };
    let track = plan.track.as_ref().map_or_default(|name| format!(" on track {name}"));
    let score = show_score(row.score);
    let message =
        format!("with least_score = {least}{track}, {} {outcome}: it scores {score}", row.name);

    let hint = match between(range) {
        Some(value) => cure(plan, value),
        None => "No value would do. Make score() give useless answers less than good ones.".into(),
    };
    Err(Failure::check(Code::LEAST_SCORE, message).with_hint(hint))
}

/// Returns the lowest and the highest value that varying averages seldom cross. The lower distance
/// is at most half of that in [`between`], so that an advised value also passes in the next run. It
/// shrinks with the useless score, because an average near 0 cannot vary much.
fn safe_values([useless, best]: [f64; 2]) -> [f64; 2] {
    let gap = (best - useless).max(0.0);
    [useless + (gap / 32.0).min(useless / 2.0), best - gap / 8.0]
}

/// Returns a round value in the lower part of the range. It keeps a distance from the useless score,
/// whose average varies, and lets weaker miners and newcomers earn.
fn between([useless, best]: [f64; 2]) -> Option<f64> {
    let gap = best - useless;
    let lowest = useless + gap / 16.0;
    let mut values = (1..=6).map(|digits| {
        let unit = 10_f64.powi(digits);
        (lowest * unit).ceil() / unit
    });
    values.find(|value| gap > 0.0 && *value <= useless + gap / 3.0)
}

fn cure(plan: &Plan, value: f64) -> String {
    match (&plan.reader, &plan.track) {
        (Reader::Author(file), None) => {
            format!("Set least_score = {value} under [rewards] in {file}.")
        }
        (Reader::Author(file), Some(track)) => {
            format!("Set least_score = {value} under [manifest.tracks.{track}] in {file}.")
        }
        (_, None) => format!(
            "Run `ganglion subnet revise rewards.least_score={value}`, and propose once that is approved."
        ),
        (_, Some(track)) => format!(
            "Set least_score = {value} under [manifest.tracks.{track}] in testnet.toml, and add --tracks."
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_must_keep_a_distance_from_both_scores() {
        let passes = |range, value| {
            let [lowest, highest] = safe_values(range);
            (lowest..=highest).contains(&value)
        };
        let template = [0.04, 0.1, 0.6, 0.75].map(|value| passes([0.036, 0.763], value));
        assert_eq!(template, [false, true, true, false]);
        assert!(passes([0.0, 1.0], 0.0));
        for range in [[0.036, 0.763], [0.5, 1.0], [0.0, 0.05], [0.9, 0.91]] {
            assert!(passes(range, between(range).unwrap()), "{range:?}");
        }
    }

    #[test]
    fn the_advised_value_is_round_and_lies_between_the_scores() {
        assert_eq!(between([0.036, 0.763]), Some(0.1));
        assert_eq!(between([0.5, 1.0]), Some(0.6));
        assert_eq!(between([0.0, 0.05]), Some(0.01));
        assert_eq!(between([0.9, 0.91]), Some(0.901));
        assert_eq!([[0.5, 0.5], [0.6, 0.5]].map(between), [None, None]);
    }
}
