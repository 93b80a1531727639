//! More simulation runs of each kind: `cargo test --workspace --test slow`.

#[path = "../it/seeds.rs"]
mod seeds;

#[test]
fn live_miners_take_the_lead_from_each_other() {
    use ganglion_sim::plan::{EPOCHS, Mode, Plan};
    let contests = seeds::contests_of(Plan::draw(66, Mode::Bounded, EPOCHS));
    assert!(contests.get("leads won by a streak") > 0, "{contests}");
}

#[test]
fn a_run_with_faults_unseats_a_validator_and_limits_a_newcomer() {
    use ganglion_sim::plan::{EPOCHS, Mode, Plan};
    let contests = seeds::contests_of(Plan::draw(9, Mode::Bounded, EPOCHS));
    for event in ["validators unseated", "validators seated", "newcomers at the limit"] {
        assert!(contests.get(event) > 0, "no {event}: {contests}");
    }
}

/// Whether this is the binary that takes minutes.
const SLOW: bool = true;
