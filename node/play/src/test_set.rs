//! Estimates the size of a fixed test set, and says which gains it can prove
//! (`docs/spec/competitions.md`, "Heats").

use std::collections::BTreeMap;
use std::time::Duration;

use ganglion_api::fixed_set::least_gain;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text::counted;
use ganglion_package::{Installed, remove_dir};
use ganglion_types::Manifest;
use ganglion_worker::protocol::LIVE_DATA;
use ganglion_worker::{Role, TestData, WorkerHandle};
use tokio::time::Instant;

use super::advice::show_score;
use super::distinct::{TaskId, task_id};
use super::plan::Plan;
use super::rounds::make_batch;
use super::starting::{spawn, start};

/// With this many tasks, the estimate for a set of 10,000 is off by about 7 %.
const TASKS: u64 = 2_048;
/// A smaller estimate is not used unasked, because such a set proves only very large gains.
const TRUSTED_SIZE: u32 = 1_000;

/// The tasks of one track, as a local run has counted them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TestSet {
    /// The track, if the subnet has any.
    pub track: Option<String>,
    /// The estimated number of distinct tasks; 0 if none repeated.
    pub size: u32,
    /// Whether the time ran out before any task repeated, so that the set may still be fixed.
    pub is_unknown: bool,
}

impl TestSet {
    /// Draws tasks from the package's validator, for at most about `time`.
    ///
    /// # Errors
    /// If the validator draws none.
    pub async fn count(
        (manifest, track): (&Manifest, Option<String>),
        (installed, data): (&Installed, Option<&TestData>),
        time: Duration,
    ) -> Result<Self, Failure> {
        let state = installed.dir.join("state");
        let _ = remove_dir(&state);
        let mut plan = Plan::of(manifest, track.as_deref());
        plan.use_package(installed, &state, data);
        if plan.validator.command.is_empty() {
            return Ok(Self { track, size: 0, is_unknown: false });
        }

        let validator = spawn(&plan, Role::Validator, &plan.validator)?;
        let draws = draw(&plan, &validator, time).await;
        validator.stop().await;
        let draws = draws?;
        let drawn: u64 = draws.values().sum();
        let size = estimate(draws.into_values());
        Ok(Self { track, size, is_unknown: size == 0 && (1..TASKS).contains(&drawn) })
    }

    /// Names the set in a message.
    #[must_use]
    pub fn describe(&self) -> String {
        let of = self.track.as_ref().map_or_default(|name| format!(" of track {name}"));
        format!("the test set{of} has about {}", counted(self.size as usize, "task"))
    }

    /// Checks that the estimate can be used without its author's word.
    ///
    /// # Errors
    /// If the set seems to be very small, or could not be counted.
    pub fn require_trusted(&self) -> Result<(), Failure> {
        if self.is_unknown {
            let message = "make_task is too slow to tell whether its tasks come from a fixed set";
            return Err(Failure::check(Code::LAUNCH_CONFLICT, message).with_hint(
                "Set test_size under [competition] in testnet.toml to the number of test tasks, or \
                 to 0 if tasks are always fresh.",
            ));
        }
        if self.size == 0 || self.size >= TRUSTED_SIZE {
            return Ok(());
        }
        let table = self
            .track
            .as_ref()
            .map_or("competition".into(), |name| format!("manifest.tracks.{name}"));
        let message = format!(
            "{}, with which nobody can beat a score above {}",
            self.describe(),
            show_score(highest_beatable(self.size))
        );
        Err(Failure::check(Code::LAUNCH_CONFLICT, message).with_hint(format!(
            "Use more test data, or set test_size under [{table}] in testnet.toml. If equal tasks \
             still play out differently, set test_size = 0 under [competition]."
        )))
    }
}

/// Returns how often each task was drawn.
async fn draw(
    plan: &Plan,
    validator: &WorkerHandle,
    time: Duration,
) -> Result<BTreeMap<TaskId, u64>, Failure> {
    let mut draws = BTreeMap::new();
    start(&[("validator", validator)], &mut ()).await?;
    // Live data repeats during a local run, but not from one epoch to the next.
    if validator.has_feature(LIVE_DATA) {
        return Ok(draws);
    }

    let began = Instant::now();
    let rounds = TASKS.div_ceil(plan.task.batch_size.max(1).into());
    for round in (1..).take(rounds as usize).take_while(|_| began.elapsed() < time) {
        for task in make_batch(validator, plan, round, 0).await? {
            *draws.entry(task_id(&task)).or_default() += 1;
        }
    }
    Ok(draws)
}

/// Divides all pairs of draws by the pairs of equal tasks. A task that is drawn more often than
/// others thus makes the set count as smaller, as it should.
fn estimate(draws: impl Iterator<Item = u64>) -> u32 {
    let pairs = |count: u64| count * count.saturating_sub(1) / 2;
    let (all, equal) =
        draws.fold((0, 0), |(all, equal), count| (all + count, equal + pairs(count)));
    pairs(all).checked_div(equal).map_or(0, |size| size.try_into().unwrap_or(u32::MAX))
}

fn highest_beatable(size: u32) -> f64 {
    ((f64::from(size) - 4.5) / (f64::from(size) + 4.5)).max(0.0)
}

/// Says which gain over `score` a fixed set of `size` tasks can prove.
pub(super) fn gain_text(size: u32, score: f64) -> String {
    let set = format!("A fixed test set of {}", counted(size as usize, "task"));
    if score > highest_beatable(size) {
        let highest = show_score(highest_beatable(size));
        return format!("{set} proves no gain over a score above {highest}.");
    }
    let gain = least_gain(size, score);
    let [gain, from, to] = [gain, score, score + gain].map(show_score);
    format!("{set} proves only gains of {gain} or more, such as from {from} to {to}.")
}

#[cfg(test)]
mod tests {
    use std::iter::repeat_n;

    use super::*;

    #[test]
    fn the_size_is_all_pairs_over_the_equal_ones() {
        assert_eq!(estimate(repeat_n(1, 2_048)), 0);
        assert_eq!(estimate(repeat_n(2_048, 1)), 1);
        assert_eq!(estimate(repeat_n(2, 200).chain(repeat_n(1, 1_648))), 10_480);
    }

    #[test]
    fn a_small_set_needs_its_authors_word() {
        let check = |size| TestSet { track: None, size, is_unknown: false }.require_trusted();
        assert!(TestSet { track: None, size: 0, is_unknown: true }.require_trusted().is_err());
        assert!(check(0).is_ok() && check(1_000).is_ok());
        assert!(check(100).unwrap_err().render().contains("a score above 0.914"));
    }

    #[test]
    fn the_least_gain_reaches_1_at_the_highest_score_that_can_be_beaten() {
        assert!((least_gain(1_000, 0.7) - 0.0596).abs() < 1e-3);
        let highest = highest_beatable(100);
        assert!((highest + least_gain(100, highest) - 1.0).abs() < 1e-9);
        assert!(gain_text(100, 0.95).contains("no gain"));
    }
}
