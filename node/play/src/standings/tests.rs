use ganglion_types::PayoutRules;

use super::*;
use crate::headroom::Reader;

fn plan() -> Plan {
    Plan::of_task("")
}

fn table(plan: &Plan, scores: &[(&str, f64)]) -> Standings {
    let row = |(name, score): &(&str, f64)| Standing {
        name: (*name).into(),
        copies: 1,
        score: *score,
        ..Standing::default()
    };
    Standings::new(plan, scores.iter().map(row).collect(), true)
}

fn warnings(scores: &[(&str, f64)]) -> String {
    table(&plan(), scores).warnings.join("\n")
}

fn percents(table: &Standings) -> Vec<f64> {
    table.rows.iter().map(|row| (row.share * 100.0).round()).collect()
}

#[test]
fn shares_follow_the_power_of_scores_unless_only_the_leader_is_paid() {
    let scores = [("useless", 0.595), ("strong", 0.948), ("medium", 0.797)];
    let mut plan = plan();
    assert_eq!(percents(&table(&plan, &scores)), [48.0, 34.0, 19.0]);
    plan.rules.extensions.payout = Some(PayoutRules::LEADER);
    assert_eq!(percents(&table(&plan, &scores)), [100.0, 0.0, 0.0]);
    assert_eq!(percents(&table(&plan, &[("a", 0.0), ("b", 0.0)])), [0.0, 0.0]);
}

#[test]
fn what_the_leader_leaves_is_split_by_incentive_after_the_burn() {
    let mut plan = plan();
    let mut rules = PayoutRules::LEADER;
    rules.shares = [400_000, 100_000, 0, 0];
    plan.rules.extensions.payout = Some(rules);
    assert_eq!(percents(&table(&plan, &[("a", 0.8), ("b", 0.4)])), [90.0, 10.0]);
    rules.burn = 500_000;
    plan.rules.extensions.payout = Some(rules);
    assert_eq!(percents(&table(&plan, &[("a", 0.8), ("b", 0.4)])), [45.0, 5.0]);
}

#[test]
fn each_flaw_draws_its_warning_with_a_cure() {
    assert_eq!(warnings(&[("strong", 0.9), ("weak", 0.4), ("useless", 0.01)]), "");
    for (scores, expected) in [
        (&[("a", 0.948), ("useless", 0.595)][..], "earn 28 %. In score(), subtract"),
        (&[("a", 0.9), ("b", 0.7), ("useless", 0.0)], "as much as a. Set score_power = 5"),
        (&[("a", 0.9), ("b", 0.89), ("useless", 0.0)], "scores are close"),
        (&[("a", 0.0004), ("b", 0.0001), ("useless", 0.0)], "too small: the best is 0.000400"),
        (&[("a", 0.9), ("b", 0.4)], "Add a miner named useless"),
    ] {
        assert!(warnings(scores).contains(expected), "{}", warnings(scores));
    }
}

#[test]
fn the_advised_power_ends_the_warning() {
    let mut plan = plan();
    plan.task.score_power = 5;
    assert_eq!(table(&plan, &[("a", 0.9), ("b", 0.7), ("useless", 0.0)]).warnings, [""; 0]);
}

#[test]
fn a_running_subnet_is_not_advised_to_change_its_permanent_power() {
    let mut plan = plan();
    plan.reader = Reader::Validator;
    for scores in
        [[("a", 0.9), ("b", 0.89), ("useless", 0.0)], [("a", 0.9), ("b", 0.7), ("useless", 0.5)]]
    {
        let warnings = table(&plan, &scores).warnings.join("\n");
        assert!(!warnings.is_empty() && !warnings.contains("score_power"), "{warnings}");
    }
}

#[test]
fn only_a_lesser_miner_may_fail_and_short_time_is_named() {
    let mut table = table(&plan(), &[("a", 0.9), ("b", 0.1), ("useless", 0.0)]);
    table.rows[1].problems = vec![Problem { code: Code::WORKER_FAILED, message: "oops".into() }];
    table.rows[0].times =
        vec![TimeUse::new("answer_time", Duration::from_secs(3), Duration::from_secs(4))];
    let warnings = advice::of_each(&table.rows, &Reader::Author("testnet.toml".into()));
    assert!(warnings[0].starts_with("b: oops") && warnings[1].contains("answer_time to 10s"));
    assert!(table.check().is_ok());

    table.rows[1].is_main = true;
    assert!(table.check().is_err());
}

#[test]
fn only_the_main_miners_time_can_fail_a_strict_play() {
    let row = |name: &str, score, seconds| Standing {
        name: name.into(),
        copies: 1,
        score,
        times: vec![TimeUse::new(
            "time_limit",
            Duration::from_secs(seconds),
            Duration::from_secs(4),
        )],
        spaces: vec![SpaceUse { setting: "memory", used: 90 << 20, limit: 100 << 20 }],
        ..Standing::default()
    };
    let mut plan = plan();
    plan.reader = Reader::Author("testnet.toml".into());
    let table = Standings::new(&plan, vec![row("a", 0.9, 2), row("useless", 0.0, 3)], true);

    assert_eq!(table.warnings, [""; 0]);
    let notes = table.notes.join("\n");
    assert!(notes.contains("useless takes 3.0 s") && notes.contains("a uses 90 MiB"), "{notes}");
}

#[test]
fn entries_are_close_only_if_the_better_one_would_lose_its_trial() {
    let mut plan = plan();
    plan.rules.extensions.competition = Some(ganglion_types::Competition::DEFAULT);
    plan.rules.extensions.payout = Some(PayoutRules::LEADER);
    let warnings = |best| table(&plan, &[("a", best), ("b", 0.5)]).warnings.join("\n");

    // A margin of 2 % in weight is 1 % in score.
    assert_eq!(warnings(0.507), "");
    assert!(warnings(0.503).contains("lower the margin"), "{}", warnings(0.503));
}

#[test]
fn a_competition_needs_no_useless_entry() {
    let mut plan = plan();
    plan.rules.extensions.payout = Some(PayoutRules::LEADER);
    plan.rules.extensions.competition = Some(ganglion_types::Competition::DEFAULT);
    assert_eq!(table(&plan, &[("a", 0.9), ("b", 0.4)]).warnings, [""; 0]);
}

#[test]
fn a_note_says_that_only_one_of_two_equal_miners_would_lead() {
    let notes = |plan: &Plan, copies| {
        let row = Standing { name: "a".into(), copies, score: 0.9, ..Standing::default() };
        Standings::new(plan, vec![row], true).notes.join("\n")
    };
    let mut plan = plan();
    assert_eq!(notes(&plan, 2), "");

    plan.rules.extensions.payout = Some(PayoutRules::LEADER);
    assert!(notes(&plan, 2).contains("only one of them leads"), "{}", notes(&plan, 2));
    assert_eq!(notes(&plan, 1), "");
}
