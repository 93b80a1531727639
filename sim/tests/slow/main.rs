//! More simulation runs of each kind: `cargo test --workspace --test slow`.

#[path = "../live/chosen_seeds.rs"]
mod chosen_seeds;
mod competitions;
#[path = "../it/scoring.rs"]
mod scoring;
#[path = "../it/seeds.rs"]
mod seeds;
#[path = "../it/twins.rs"]
mod twins;

#[test]
fn live_miners_take_the_lead_from_each_other() {
    use ganglion_sim::plan::Plan;
    let contests = chosen_seeds::contests_of(Plan::pinned(113));
    assert!(contests.get("leads won by a streak") > 0, "{contests}");
}

#[test]
fn runs_with_faults_unseat_a_validator_and_limit_a_newcomer() {
    use ganglion_sim::plan::Plan;
    let contests = chosen_seeds::contests_of(Plan::pinned(95));
    for event in ["validators unseated", "validators seated", "newcomers at the limit"] {
        assert!(contests.get(event) > 0, "no {event}: {contests}");
    }
}

#[test]
fn runs_with_faults_exercise_links_serving_external_weights_and_admission() {
    use ganglion_sim::plan::Plan;
    let mut contests = chosen_seeds::contests_of(Plan::pinned(66));
    contests.add(&chosen_seeds::contests_of(Plan::pinned(12)));
    for event in [
        "links made",
        "gateways served",
        "vectors counted",
        "epochs that burn a uid's pay",
        "successors derived",
        "validators admitted",
        "stake refused as not admitted",
        "group commits",
    ] {
        assert!(contests.get(event) > 0, "no {event}: {contests}");
    }
}

/// Whether the shared tests run their larger set of seeds.
const SLOW: bool = true;
