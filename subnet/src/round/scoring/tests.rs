use ganglion_types::{Hotkey, Payload, Uid};

use super::AnswerOutcome::{
    Barred, Disqualified, Missing, NoScore, Scored, ScorerError, Skipped, Unmeasured,
};
use super::*;
use crate::input::Response;
use crate::round::queue::{Bar, BatchResult, Fault, Status};

const PLAIN: ScoringRules =
    ScoringRules { is_marking: false, equal_answers_expected: true, version: Rules::V5 };
const MARKING: ScoringRules = ScoringRules { is_marking: true, ..PLAIN };
const FULL: Reply = Reply::Score(1_000_000);

fn hotkey(miner: u8) -> Hotkey {
    Hotkey::new([miner; 32])
}

/// Each byte is one answer, and a space is a missing one.
fn response(miner: u8, answers: &str) -> Response {
    let output = |byte| if byte == b' ' { Payload::EMPTY } else { Payload::Inline(vec![byte]) };
    let outputs = answers.bytes().map(output).collect();
    Response { hotkey: hotkey(miner), uid: Uid::new(miner.into()), outputs, latency_ms: 1 }
}

/// A tally in which every miner got these replies.
fn tally(rules: ScoringRules, responses: &[Response], replies: &[Reply]) -> Tally {
    let mut tally = Tally::new(rules, responses, responses[0].outputs.len());
    for miner in 0..responses.len() {
        replies.iter().enumerate().for_each(|(task, reply)| tally.record(miner, task, *reply));
    }
    tally
}

fn means(result: &RoundResult, responses: &[Response], equal: &EqualAnswers) -> Vec<(u32, i64)> {
    let asked: Vec<_> = (0..4).map(hotkey).collect();
    let means = result.means(&asked, responses, equal).unwrap();
    means.iter().map(|mean| (mean.tasks, mean.score)).collect()
}

#[test]
fn every_kind_of_reply_has_its_outcome() {
    let replies = [FULL, Reply::Raised, Reply::NoScore, Reply::Failed, Reply::Score(0)];
    let tally = tally(PLAIN, &[response(0, "abcd e")], &replies);
    let result = tally.result(&BatchResult::for_all(1));
    let missing = Missing { score: Some(0) };
    assert_eq!(
        result.outcomes(&hotkey(0)).unwrap(),
        [Scored(1_000_000), Scored(0), NoScore, ScorerError, missing, Skipped]
    );
    assert_eq!((tally.handled(), tally.errors()), (3, 1));
}

#[test]
fn unmeasured_tasks_leave_the_divisor_but_missing_and_failing_answers_do_not() {
    let responses = [0, 1, 2].map(|miner| response(miner, "a cd"));
    let tally = tally(PLAIN, &responses, &[Reply::Score(900_000), Reply::NoScore, Reply::Failed]);
    let bar = Bar { fault: Fault::Crash, epochs: 3, until: 9 };
    let miners = vec![Status::Scored, Status::Waiting, Status::Barred(bar)];
    let mut result =
        tally.result(&BatchResult { unfinished: [3].into(), miners, ..BatchResult::default() });

    assert_eq!(result.outcomes(&hotkey(1)).unwrap(), [Unmeasured; 4]);
    assert_eq!(result.outcomes(&hotkey(2)).unwrap(), [Barred; 4]);
    let unshared = EqualAnswers::default();
    assert_eq!(means(&result, &responses, &unshared), [(3, 300_000), (4, 0), (0, 0)]);

    result.count_unmeasured_as_zero();
    assert_eq!(means(&result, &responses, &unshared), [(4, 225_000), (4, 0), (4, 0), (0, 0)]);
}

#[test]
fn a_disqualified_miner_scores_zero_even_if_it_waits_for_its_turn() {
    let responses = [0, 1].map(|miner| response(miner, "ab"));
    let mut tally = tally(PLAIN, &responses, &[FULL, FULL]);
    assert!(tally.disqualify(0) && !tally.disqualify(0) && tally.disqualify(1));

    let miners = vec![Status::Scored, Status::Waiting];
    let result = tally.result(&BatchResult { miners, ..BatchResult::default() });
    assert_eq!(result.outcomes(&hotkey(0)).unwrap(), [Disqualified; 2]);
    assert_eq!(means(&result, &responses, &EqualAnswers::default())[..2], [(2, 0), (2, 0)]);
}

#[test]
fn a_void_batch_and_one_without_scores_have_no_means() {
    let responses = [response(0, "a")];
    let mut void = tally(PLAIN, &responses, &[FULL]);
    void.declare_void("no reference");
    for tally in [void, tally(PLAIN, &responses, &[Reply::NoScore])] {
        let result = tally.result(&BatchResult::for_all(1));
        assert_eq!(result.means(&[hotkey(0)], &responses, &EqualAnswers::default()), None);
    }
}

#[test]
fn equal_answers_share_one_score_where_none_are_expected() {
    let responses = [response(0, "ab"), response(1, "ac")];
    let result = tally(PLAIN, &responses, &[FULL, FULL]).result(&BatchResult::for_all(2));
    let sharing = ScoringRules { equal_answers_expected: false, ..PLAIN };
    for (rules, score) in [(PLAIN, 1_000_000), (sharing, 750_000)] {
        let equal = EqualAnswers::of(rules, &responses);
        assert_eq!(means(&result, &responses, &equal)[..2], [(2, score), (2, score)]);
    }
}

#[test]
fn with_marking_a_withheld_answer_has_no_score_and_service_factors_stay_apart() {
    for (rules, expected) in [
        (PLAIN, [Scored(166_667), Missing { score: Some(0) }]),
        (MARKING, [Scored(333_333), Missing { score: None }]),
    ] {
        let mut tally = tally(rules, &[response(0, "ab")], &[Reply::Score(333_333), Reply::Raised]);
        tally.note_not_fetched(0, 1);
        let mut result = tally.result(&BatchResult::for_all(1));
        result.apply_service_factors(rules, &[(hotkey(0), 500_000), (hotkey(1), 1)]);
        assert_eq!(result.outcomes(&hotkey(0)).unwrap(), expected);
        assert_eq!(result.service_factors.len(), usize::from(rules.is_marking));
    }
}

#[test]
fn with_marking_a_missing_answer_counts_as_zero_as_it_does_in_the_ledger() {
    for (rules, score) in [(PLAIN, 1_000_000), (MARKING, 0)] {
        let result = tally(rules, &[response(0, " ")], &[FULL]).result(&BatchResult::for_all(1));
        assert_eq!(result.outcomes(&hotkey(0)).unwrap(), [Missing { score: Some(score) }]);
    }
}

#[test]
fn a_submission_is_divided_by_the_whole_batch() {
    assert_eq!(submission_mean([Some(900_000), None, Some(2_000_000), None].into_iter()), 475_000);
    assert_eq!(submission_mean(std::iter::empty()), 0);
}
