use ganglion_api::rounds::{MinerOutcome, RoundProblem, RoundReport, Rounds, ValidatorRound};

use super::*;
use crate::observe::Reply;
use crate::spec::{Flags, Spec};
use crate::table::tests::{observation, summary};
use crate::timeline::Moment;

/// A run of ten epochs of 10 s, with the nodes v1, m1, observer, v2 to v4 and m2.
pub(crate) struct Fixture {
    pub(crate) seen: Observation,
    pub(crate) history: History,
    pub(crate) timeline: Vec<Entry>,
}

/// Returns a round of 8 tasks, with the answers and the score of m1, m2 and so on.
pub(crate) fn round(epoch: u64, miners: &[(u32, f64)]) -> RoundReport {
    let miners = (1..).zip(miners).map(|(uid, &(answered, score))| MinerOutcome {
        hotkey: format!("5m{uid}"),
        answered,
        score: Some(score),
        ..MinerOutcome::default()
    });
    let own = ValidatorRound {
        tasks: 8,
        scored_tasks: 8,
        marks: 0,
        void: false,
        miners: miners.collect(),
    };
    RoundReport { epoch, finished: true, validator: Some(own), ..RoundReport::default() }
}

pub(crate) fn without_tasks(epoch: u64) -> RoundReport {
    let miners = vec![MinerOutcome { hotkey: "5m1".into(), ..MinerOutcome::default() }];
    RoundReport {
        validator: Some(ValidatorRound { miners, ..ValidatorRound::default() }),
        problems: vec![RoundProblem { cause: "no_tasks".into(), message: "<b>&".into() }],
        ..round(epoch, &[])
    }
}

impl Fixture {
    pub(crate) fn new() -> Self {
        let mut seen = observation();
        for (name, like) in [("v2", 0), ("v3", 0), ("v4", 0), ("m2", 1)] {
            let mut node = seen.nodes[like].clone();
            node.record.name = name.into();
            node.record.hotkey = format!("5{name}");
            seen.nodes.push(node);
        }
        for epoch in 2..=10 {
            seen.epochs.insert(epoch, seen.epochs[&1].clone());
            for node in &mut seen.nodes {
                node.held.insert(epoch, summary(epoch));
            }
        }
        Self { seen, history: History::default(), timeline: Vec::new() }
    }

    /// Returns a run in which v1 makes no tasks from epoch 4 on.
    pub(crate) fn with_dead_scorer() -> Self {
        let mut run = Self::new();
        (1..=3).for_each(|epoch| run.report("v1", round(epoch, &[(8, 1.0)])));
        (4..=10).for_each(|epoch| run.report("v1", without_tasks(epoch)));
        run
    }

    /// Records a reply of a node that has certified `epoch`.
    pub(crate) fn poll(
        &mut self,
        name: &str,
        epoch: u64,
        second: u64,
        fill: impl FnOnce(&mut Reply),
    ) {
        let questions = self.seen.questions();
        let mut reply = Reply::empty(questions.iter().find(|asked| asked.name == name).unwrap());
        reply.status = observation().nodes[0].status.clone();
        reply.status.as_mut().unwrap().epoch = epoch;
        fill(&mut reply);
        if let Some(rounds) = &mut reply.rounds {
            self.history.drop_past_rounds(name, rounds);
        }
        self.history.record(&self.seen, &reply, second * 1_000);
        self.history.end_ms = second * 1_000;
        self.seen.take(reply);
    }

    pub(crate) fn report(&mut self, name: &str, round: RoundReport) {
        self.poll(name, round.epoch, round.epoch * 10, |reply| {
            reply.rounds = Some(Rounds { rounds: vec![round], ..Rounds::default() });
        });
    }

    pub(crate) fn event(&mut self, action: &'static str, nodes: &str, from: u64, to: Option<u64>) {
        let at = |epoch| Moment { epoch, time_ms: (epoch - 1) * 10_000 };
        self.timeline.push(Entry {
            action,
            nodes: nodes.split(' ').map(String::from).collect(),
            text: format!("{action} {nodes}"),
            began: Some(at(from)),
            ended: to.map(at),
            ..Entry::default()
        });
    }

    pub(crate) fn work(&self) -> Work<'_> {
        Work::new(&self.seen, &self.history, &self.timeline, self.seen.newest())
    }

    fn assert(&self, fields: &str) -> Result<f64, String> {
        let text = format!(
            "assert = [{{ name = 'a', {fields} }}]\nnode = [{{ name = 'v1', role = 'validator' }},\n\
             {{ name = 'm2', role = 'miner', worker = 'digits-knn' }}]\n[chain]"
        );
        let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
        let (outcome, failure) = self.work().evaluate(
            &spec.assertions[0],
            spec.assertions[0].metric.of_work().unwrap(),
            10,
        );
        failure.map_or_else(|| Ok(outcome.measured.unwrap()), Err)
    }

    /// Evaluates an assertion that every known value passes.
    fn measure(&self, metric: &str, fields: &str) -> Result<f64, String> {
        self.assert(&format!("metric = '{metric}', comparison = '>=', against = 0, {fields}"))
    }
}

#[test]
fn a_dead_scorer_shows_despite_the_moving_average() {
    let run = Fixture::with_dead_scorer();
    assert!(run.seen.score("5m1").unwrap() > 0.9);

    assert_eq!(run.measure("score", "epochs = '1..3'"), Ok(1.0));
    let failure = |metric| run.measure(metric, "epochs = 'all'").unwrap_err();
    assert!(failure("score").ends_with("no validator scored m1 in epoch 4"));
    assert!(failure("answered").ends_with("no validator sent tasks in epoch 4"));
    assert_eq!(run.measure("scored", "node = 'v1'"), Ok(0.3));
    assert_eq!(run.measure("problems", "code = 'no_tasks', epochs = '3..5'"), Ok(2.0));
    assert_eq!(run.measure("problems", "code = 'late'"), Ok(0.0));
    assert!(!run.work().count_rounds(1..=6).mostly_unscored);
    assert!(run.work().count_rounds(1..=7).mostly_unscored);
}

#[test]
fn a_late_miner_is_measured_from_its_first_round() {
    let mut run = Fixture::new();
    run.report("v1", round(1, &[(8, 0.5)]));
    run.report("v1", round(2, &[(8, 0.5), (8, 1.0)]));
    run.report("v2", round(2, &[(8, 0.5), (2, 0.5)]));

    assert_eq!(run.measure("score", "node = 'm2', epochs = '1..2'"), Ok(0.75));
    assert_eq!(run.measure("answered", "node = 'm2', epochs = '1..2'"), Ok(0.625));
    assert_eq!(run.measure("score", "epochs = '1..1'"), Ok(0.5));
    for metric in ["score", "answered", "problems", "notices", "round_trip"] {
        let failure = run.measure(metric, "node = 'm2', epochs = '1..1'").unwrap_err();
        assert!(failure.contains("no selected node took part"), "{failure}");
    }
}

#[test]
fn a_restart_erases_nothing_and_an_interrupted_round_blames_no_miner() {
    let mut run = Fixture::new();
    run.poll("v1", 0, 5, |reply| reply.notices = vec!["halted".into(), "jumped".into()]);
    run.poll("v1", 0, 6, |reply| reply.notices = vec!["halted".into()]);
    run.report("v1", RoundReport { finished: false, ..round(1, &[(8, 1.0)]) });
    run.seen.nodes[0].begin_life(None);
    run.report("v1", without_tasks(1));
    let mut interrupted = RoundReport { finished: false, ..without_tasks(1) };
    interrupted.validator.as_mut().unwrap().tasks = 8;
    run.report("v2", interrupted);

    assert_eq!(run.measure("answered", "epochs = '1..1'"), Ok(1.0));
    assert_eq!(run.measure("problems", "epochs = '1..1'"), Ok(2.0));
    assert_eq!(run.measure("notices", "epochs = '1..1'"), Ok(2.0));
    assert_eq!(run.measure("notices", "code = 'halted'"), Ok(1.0));
    assert_eq!(run.measure("notices", "epochs = '2..2'"), Ok(0.0));
}

#[test]
fn missing_data_is_unknown() {
    let mut run = Fixture::with_dead_scorer();
    run.poll("v2", 10, 100, |reply| reply.lost_rounds = 1..2);
    for metric in ["score", "answered", "scored", "problems"] {
        assert!(run.measure(metric, "epochs = '1..2'").unwrap_err().contains("v2 dropped"));
        assert!(run.measure(metric, "epochs = '11..11'").unwrap_err().contains("not certified"));
    }
    assert!(run.measure("round_trip", "node = 'v1'").unwrap_err().contains("no round trip"));
}

#[test]
fn a_halt_must_have_the_expected_kind_and_epoch() {
    let mut run = Fixture::new();
    // Epoch 2 takes 31 s. Epochs 3 to 6 pass between two polls.
    for (epoch, second) in [(0, 1), (1, 30), (2, 61), (6, 101)] {
        run.poll("v1", epoch, second, |_| {});
    }
    assert_eq!(run.work().halts, [Halt { epoch: 2, open_ms: 31_000, ended: true }]);
    assert!(run.assert("halt = 'ends', epochs = '2..2'").is_ok());
    assert!(run.assert("halt = 'ends', epochs = '3..9'").is_err());
    assert!(run.assert("halt = 'lasts'").is_err());

    run.history.end_ms += 31_000;
    assert!(run.assert("halt = 'lasts', epochs = '7..7'").is_ok());
    assert!(run.assert("halt = 'ends', epochs = '7..7'").is_err());
}

#[test]
fn a_run_without_rounds_proves_nothing() {
    let run = Fixture::new();
    assert!(run.measure("scored", "node = 'v1'").unwrap_err().contains("no validator reported"));
    assert!(run.work().unscored(1..=10).is_some());
}

#[test]
fn an_absent_miner_explains_void_rounds_but_not_a_dead_scorer() {
    let mut run = Fixture::with_dead_scorer();
    run.event("stop", "m1", 4, None);
    assert!(run.work().unscored(1..=10).is_some());

    for epoch in 4..=10 {
        let mut void = without_tasks(epoch);
        void.problems[0].cause = "no_answers".into();
        run.report("v1", void);
    }
    assert_eq!(run.work().unscored(1..=10), None);
    run.timeline.clear();
    assert!(run.work().unscored(1..=10).is_some());
}

#[test]
fn a_problem_that_both_sides_report_counts_once() {
    let mut run = Fixture::new();
    run.report("v1", round(1, &[(8, 0.0)]));
    run.report("m1", RoundReport { validator: None, ..without_tasks(1) });

    assert_eq!(run.measure("problems", "role = 'miner'"), Ok(1.0));
    assert_eq!(run.measure("problems", "code = 'scored_zero'"), Ok(1.0));
}

fn without_answers(epoch: u64) -> RoundReport {
    let mut void = without_tasks(epoch);
    void.problems[0].cause = "no_answers".into();
    void
}

#[test]
fn a_late_revision_may_cost_only_its_first_round() {
    for action in ["upgrade", "revise"] {
        let mut run = Fixture::new();
        (1..=7).for_each(|epoch| run.report("v1", round(epoch, &[(8, 1.0)])));
        run.event(action, "", 5, Some(8));
        assert!(run.work().unscored_revisions(1..=10)[0].ends_with("no validator reported one"));

        (8..=10).for_each(|epoch| run.report("v1", without_answers(epoch)));
        assert_eq!(run.work().unscored(1..=10), None);
        assert!(run.work().unscored_revisions(1..=10)[0].ends_with("8: validators scored 0 of 2"));
        assert!(run.work().unscored_revisions(1..=8).is_empty());

        run.event("stop", "m1", 9, None);
        assert!(run.work().unscored_revisions(1..=10).is_empty());
        run.timeline.pop();
        run.report("v1", round(10, &[(8, 1.0)]));
        assert!(run.work().unscored_revisions(1..=10).is_empty());
    }
}

#[test]
fn a_node_has_no_problems_from_before_its_start() {
    let mut run = Fixture::new();
    run.history.starts.insert("v1".into(), 4);
    (1..=4).for_each(|epoch| run.report("v1", without_tasks(epoch)));

    assert_eq!(run.seen.nodes[0].problems[0].epochs, [4].into());
    assert_eq!(run.work().count_rounds(1..=4).total, 1);
}

#[test]
fn the_score_skips_excused_void_rounds() {
    let mut run = Fixture::new();
    run.report("v1", round(1, &[(8, 0.5)]));
    run.report("v1", without_answers(2));
    assert!(run.measure("score", "epochs = '1..2'").is_err());

    run.event("isolate", "m1", 2, Some(3));
    assert_eq!(run.measure("score", "epochs = '1..2'"), Ok(0.5));
    assert!(run.measure("score", "epochs = '2..2'").unwrap_err().contains("were void"));
}

/// Returns a run in which m1's track has no answers, and m2's is scored.
fn with_idle_track() -> Fixture {
    let mut run = Fixture::new();
    for epoch in 1..=10 {
        let mut report = round(epoch, &[(0, 0.0), (8, 0.75)]);
        report.validator.as_mut().unwrap().miners[0].score = None;
        report.problems = without_answers(epoch).problems;
        run.report("v1", report);
    }
    run
}

#[test]
fn an_idle_track_hides_no_score_of_another() {
    let mut run = with_idle_track();
    run.event("stop", "m1", 1, None);
    assert_eq!(run.measure("score", "node = 'm2', epochs = '1..10'"), Ok(0.75));
}

#[test]
fn a_track_without_scores_is_dead_unless_its_miner_is_away() {
    let mut run = with_idle_track();
    let rule = serde_json::json!({"name": "a", "share_ppm": 1, "least_score_ppm": 0, "params": {}});
    run.history.tracks.push(TrackRow {
        rule: serde_json::from_value(rule).unwrap(),
        uids: vec![1],
        paid_rao: None,
        leader_uid: None,
        lacks_majority: false,
        scoring: None,
    });
    assert_eq!(run.work().dead_tracks(10), ["a"]);

    run.event("stop", "m1", 1, None);
    assert!(run.work().dead_tracks(10).is_empty());
}

#[test]
fn a_failed_each_names_the_worst_node() {
    let mut run = Fixture::new();
    run.report("v1", round(1, &[(8, 1.0), (8, 0.25)]));
    let fields = "metric = 'score', of = 'each', comparison = '>', against = 0.5, epochs = '1..1'";
    assert!(run.assert(fields).unwrap_err().ends_with("the worst node is m2"));
}

#[test]
fn anchors_are_counted_by_epoch_and_by_payer() {
    use ganglion_chain::{AnchorPayload, ChainPoint, CutHead, Finality, Found, Publisher};

    let mut run = Fixture::new();
    assert!(run.measure("payers", "epochs = 'all'").unwrap_err().ends_with("could not be read"));
    for (payer, last) in [(1, 3), (2, 4), (2, 9)] {
        let (subnet, cut, result_root, next_committee_root) = Default::default();
        let head =
            CutHead { subnet, epoch: Epoch::new(last), cut, result_root, next_committee_root };
        run.history.anchors.get_or_insert_default().push(Found {
            payload: AnchorPayload::new(&[cut; 3], &head).unwrap(),
            publisher: Publisher::new(&[payer]).unwrap(),
            point: ChainPoint { height: last, block: [0; 32], index: 0, transaction: [0; 32] },
            finality: if last == 4 { Finality::Confirmations(1) } else { Finality::Final },
        });
    }

    for (epochs, counts) in
        [("all", [6.0, 2.0, 2.0]), ("4..7", [1.0, 0.0, 1.0]), ("last", [0.0; 3])]
    {
        let measure = |metric| run.measure(metric, &format!("epochs = '{epochs}'")).unwrap();
        assert_eq!(["anchored", "anchored_twice", "payers"].map(measure), counts);
    }
}

#[test]
fn an_epoch_that_continues_a_heats_round_is_neither_unscored_nor_a_problem() {
    let mut run = Fixture::new();
    for epoch in 1..=9 {
        let problems = vec![RoundProblem { cause: "continued".into(), message: "more".into() }];
        run.report("v1", RoundReport { problems, ..without_tasks(epoch) });
    }
    run.report("v1", round(10, &[(8, 1.0)]));

    let work = Work::new(&run.seen, &run.history, &run.timeline, 10);
    assert_eq!((work.count_rounds(1..=10).total, work.unscored(1..=10)), (1, None));
    assert!(work.listed.is_empty(), "{:?}", work.listed);
}
