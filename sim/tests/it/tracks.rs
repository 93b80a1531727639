//! Runs with tracks. `ganglion-sim --tracks` runs more.

use ganglion_sim::plan::{Plan, TRACK_SEEDS};
use ganglion_sim::report::Contests;
use ganglion_sim::{remember, run_once};

fn assert_passes_with(seed: u64, events: &[&str]) {
    remember();
    let plan = Plan::pinned(TRACK_SEEDS.start + seed);
    let mut contests = Contests::default();
    let outcome = run_once(plan.clone(), &mut contests);
    assert!(
        outcome.violations.is_empty() && outcome.progressed,
        "{plan}\n{:?}",
        outcome.violations
    );

    for event in events {
        assert!(contests.get(event) > 0, "no {event}: {contests}");
    }
}

#[test]
fn live_miners_switch_and_a_silent_track_expires() {
    assert_passes_with(
        6,
        &["epochs that pay several tracks", "switches", "tracks expired as silent"],
    );
}

#[test]
fn each_track_of_a_competition_has_its_own_leader() {
    assert_passes_with(14, &["epochs with several leaders", "tracks retired"]);
}
