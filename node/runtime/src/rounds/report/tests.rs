//! Tests how a validator's scores reach a miner's round report and notices.

use ganglion_consensus::ledger::State;
use ganglion_subnet::{Absence, MinerScore, RoundEvent};
use ganglion_types::{Body, Digest, Item, Manifest, Role, TaskSpec, WeightCommit, proto};
use ganglion_worker::reasons::{REASON_BYTES, REASONS_MAX, Reasons};

use super::*;
use crate::driver::clock::Clock;
use crate::fixture::{add_tracks, close, genesis, hotkey, key};
use crate::status::notices::Level;
use crate::status::view::View;

const MINER: u8 = 3;

/// Returns a node in the round of epoch 1. Validators 1 and 2 have 50 and 40 units of stake.
fn node(number: u8) -> View {
    let view = View::new(hotkey(number), genesis(true));
    open(&view);
    view
}

fn open(view: &View) {
    let is_miner = view.read(|now| now.hotkey) == hotkey(MINER);
    let mut round =
        Round::new(&view.state(), Some(if is_miner { Role::Miner } else { Role::Validator }));
    if is_miner {
        round.received(2);
        round.count(Outcome::Answered, 2);
    } else {
        round.made(2);
    }
    view.rounds().open(round);
}

fn certify(view: &View, items: Vec<Item>) {
    let commit = close(&view.state(), items);
    view.update(|now| now.state = commit.state);
    events::finish(view, view.state().epoch(), || 1);
    open(view);
}

fn score(validator: &View, score: i64, reason: &str) {
    let mut reasons = Reasons::default();
    reasons.add(reason);
    let epoch = validator.state().next_epoch();
    validator.rounds().update(epoch, |round| round.miner_reasons(&hotkey(MINER), &reasons, false));
    events::on_scores(
        validator,
        &[MinerScore { hotkey: hotkey(MINER), tasks: 2, score, average: 0 }],
    );
}

fn rows(validator: &View) -> Vec<proto::ScoreRow> {
    rows_for(validator, &hotkey(MINER), 0).unwrap()
}

fn row(epoch: u64, mean: u32, reasons: &[&str]) -> proto::ScoreRow {
    let mut row = proto::ScoreRow::default();
    (row.epoch, row.mean, row.tasks) = (epoch, mean, 2);
    for text in reasons {
        let mut reason = proto::ScoreReason::default();
        (reason.text, reason.count) = ((*text).into(), 1);
        row.reasons.push(reason);
    }
    row
}

/// Returns a miner whose last certified epoch is 5.
fn miner() -> View {
    let miner = node(MINER);
    (0..5).for_each(|_| certify(&miner, Vec::new()));
    miner
}

fn notice(miner: &View, validator: u8, row: proto::ScoreRow) -> Option<(Level, String)> {
    receive_rows(miner, &hotkey(validator), &[row]);
    update_notice(miner);
    miner.notices().list().pop().map(|notice| (notice.level, notice.text))
}

#[test]
fn a_started_node_does_not_report_on_a_round_that_ended_before() {
    for (is_over, summaries) in
        [(true, &[][..]), (false, &["no tasks received since the node started"])]
    {
        let view = View::new(hotkey(MINER), genesis(true));
        let state = close(&view.state(), Vec::new()).state;
        let closed_ms = state.chain().time;
        let mut round = Round::new(&view.state(), Some(Role::Miner));
        round.first_opened_ms = Some(if is_over { closed_ms + 1 } else { closed_ms - 1 });
        view.rounds().open(round);

        view.update(|now| now.state = state);
        events::finish(&view, Epoch::new(1), || 1);
        let reports = view.rounds().reports(ROUNDS_MAX);
        let found: Vec<_> = reports.iter().map(|report| report.summary.as_str()).collect();
        assert_eq!(found, summaries);
    }
}

#[test]
fn serves_scores_only_after_the_weights_are_revealed() {
    let validator = node(1);
    score(&validator, 250_000, "too short");
    for _ in 0..2 {
        assert_eq!(rows(&validator), []);
        certify(&validator, Vec::new());
    }
    assert_eq!(rows(&validator), [row(1, 250_000, &["too short"])]);
    assert_eq!(rows_for(&validator, &hotkey(MINER), 2), Some(Vec::new()));
}

#[test]
fn the_public_averages_are_those_of_the_last_revealed_round() {
    let validator = node(1);
    for average in 1..=4 {
        let score = crate::status::view::ScoreView { average, ..Default::default() };
        validator.rounds().keep_averages([(hotkey(MINER), score)].into());
        let public = validator.rounds().averages(revealed_epochs(&validator));
        let expected = (average > 2).then(|| average - 2);
        assert_eq!(public.get(&hotkey(MINER)).map(|score| score.average), expected);
        certify(&validator, Vec::new());
    }
}

#[test]
fn withholds_scores_while_the_commit_is_unrevealed() {
    let validator = node(1);
    score(&validator, 250_000, "too short");
    let (epoch, mechid) = (Epoch::new(1), 0);
    let commitment = Digest::new([7; 32]);
    let commit = WeightCommit { signer: hotkey(1), mechid, epoch, seq: 1, commitment };
    let commit = Item::sign(*validator.state().subnet(), Body::WeightCommit(commit), &key(1));
    certify(&validator, vec![commit]);
    certify(&validator, Vec::new());
    assert_eq!(validator.state().commits().count(), 1);
    assert_eq!(rows(&validator), []);
}

#[test]
fn serves_scores_only_to_miners_and_rate_limits_them() {
    let validator = node(1);
    let absent = RoundEvent::Absent(vec![(hotkey(MINER), Absence::Mismatch)]);
    events::on_event(&validator, Clock::start(), absent);
    (0..2).for_each(|_| certify(&validator, Vec::new()));
    for other in [2, 9] {
        assert_eq!(rows_for(&validator, &hotkey(other), 0), Some(Vec::new()));
    }
    for _ in 0..4 {
        assert_eq!(rows(&validator)[0].reasons[0].text, "its answers do not match its commit");
    }
    assert_eq!(rows_for(&validator, &hotkey(MINER), 0), None);
    certify(&validator, Vec::new());
    assert_eq!(rows(&validator).len(), 2);
}

#[test]
fn zero_score_notice_is_stake_weighted_escalates_and_clears() {
    let miner = miner();
    assert_eq!(first_wanted(&miner, &hotkey(1)), Some(Epoch::new(1)));
    assert_eq!(notice(&miner, 1, row(1, 900_000, &[])), None);
    assert_eq!(notice(&miner, 2, row(1, 0, &["a lie"])), None);
    let (level, text) = notice(&miner, 1, row(2, 0, &["expected an object"])).unwrap();
    assert_eq!(level, Level::Warning);
    assert!(text.contains(r#"validator uid 0 says: "expected an object""#), "{text}");
    assert!(text.contains("the scorer may be at fault"), "{text}");
    assert_eq!(first_wanted(&miner, &hotkey(1)), Some(Epoch::new(3)));
    assert_eq!(notice(&miner, 1, row(3, 0, &[])).unwrap().0, Level::Problem);
    // A smaller validator cannot clear the notice by reporting first, nor can a report on an
    // unrevealed round.
    assert!(notice(&miner, 2, row(3, 1_000_000, &[])).is_some());
    assert!(notice(&miner, 2, row(4, 1_000_000, &[])).is_some());
    assert!(notice(&miner, 1, row(5, 1_000_000, &[])).is_some());
    assert_eq!(zero_problem(&miner).unwrap().cause, "scored_zero");
    let rounds = miner.rounds().reports(ROUNDS_MAX);
    let shown = |epoch| rounds.iter().find(|round| round.epoch == epoch).unwrap();
    assert_eq!(shown(3).scores.iter().map(|score| score.mean).collect::<Vec<_>>(), [0.0, 1.0]);
    assert_eq!(shown(3).problems[0].cause, "scored_zero");
    assert!(shown(1).problems.is_empty() && shown(5).scores.is_empty());
    assert_eq!(notice(&miner, 1, row(4, 1, &[])), None);
}

#[test]
fn a_zero_in_the_first_round_after_a_start_names_that_cause() {
    let miner = miner();
    miner.rounds().update(Epoch::new(1), |round| round.first_opened_ms = Some(0));
    let text = |epoch| notice(&miner, 1, row(epoch, 0, &[])).unwrap().1;
    assert!(text(1).contains("first round since the node started"));
    assert!(!text(2).contains("first round since the node started"));
}

#[test]
fn only_reports_from_most_of_the_stake_say_whether_a_miner_is_scored() {
    let miner = miner();
    let is_scored_after = |validator, epoch, mean| {
        receive_rows(&miner, &hotkey(validator), &[row(epoch, mean, &[])]);
        own_scores::is_scored(&miner, false)
    };

    // Validator 1 has most of the stake, and validator 2 has the rest.
    assert!(!is_scored_after(2, 1, 900_000));
    assert!(is_scored_after(1, 1, 900_000));
    assert!(is_scored_after(2, 2, 0));
    assert!(!is_scored_after(1, 2, 0));
    assert!(!is_scored_after(2, 3, 900_000));
}

#[test]
fn an_even_split_shows_the_leaderboards_median_and_raises_no_alarm() {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    let validators = manifest.participants.iter_mut().filter(|it| it.role == Role::Validator);
    validators.for_each(|validator| validator.stake = ganglion_types::Rao::new(50_000_000_000));
    let miner = View::new(hotkey(MINER), State::genesis(Arc::new(manifest)).unwrap());
    open(&miner);
    (0..5).for_each(|_| certify(&miner, Vec::new()));

    notice(&miner, 1, row(2, 800_000, &[]));
    assert_eq!(notice(&miner, 2, row(2, 0, &[])), None);
    assert_eq!(miner.rounds().latest_scores().unwrap().median, Some(0.0));
    assert!(own_scores::is_scored(&miner, false));
}

/// Returns a miner whose last certified epoch is 5, and whose immunity ends with epoch 7.
fn newcomer(external_weights: bool) -> View {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    manifest.hyperparameters.immunity_period = 7;
    manifest.hyperparameters.extensions.external_weights = external_weights;
    let miner = View::new(hotkey(MINER), State::genesis(Arc::new(manifest)).unwrap());
    open(&miner);
    (0..5).for_each(|_| certify(&miner, Vec::new()));
    miner
}

#[test]
fn a_newcomer_counts_as_scored_during_its_immunity_if_answers_are_judged_later() {
    let judged_later = newcomer(false);
    let mut unjudged = row(4, 0, &[]);
    unjudged.tasks = 0;
    receive_rows(&judged_later, &hotkey(2), std::slice::from_ref(&unjudged));
    assert!(!own_scores::is_scored(&judged_later, false), "a minority cannot defer the scores");
    receive_rows(&judged_later, &hotkey(1), &[unjudged]);

    for miner in [judged_later, newcomer(true)] {
        for (epoch, is_immune) in [(6, true), (7, false)] {
            certify(&miner, Vec::new());
            assert_eq!(own_scores::is_scored(&miner, false), is_immune, "epoch {epoch}");
        }
    }
}

#[test]
fn sanitises_and_truncates_malicious_reasons() {
    let miner = miner();
    let hostile = format!("\u{1b}[2J\r\n\u{202e}<b>{}", "é".repeat(1 << 18));
    let (_, text) = notice(&miner, 1, row(1, 0, &[hostile.as_str(); 9])).unwrap();
    assert!(text.len() < 600 && !text.contains(ganglion_base::text::is_unsafe), "{text}");
    receive_rows(&miner, &hotkey(2), &[row(1, u32::MAX, &[])]);
    let scores = miner.rounds().latest_scores().unwrap().scores;
    assert_eq!((scores[0].reasons.len(), scores[1].mean), (REASONS_MAX, 1.0));
    let kept = &scores[0].reasons[0].text;
    assert!(kept.starts_with("[2J <b>é") && kept.len() <= REASON_BYTES, "{kept}");
}

#[test]
fn infers_zero_scores_from_a_zero_or_decaying_weight() {
    let vanishes = |own: [u16; 4], best| {
        own_scores::is_vanishing(&own.map(|own| (own, best)), &TaskSpec::default())
    };
    assert!(vanishes([1_000, 810, 656, 531], 1_000));
    assert!(vanishes([0; 4], 1_000) && vanishes([0; 4], 0));
    assert!(!vanishes([100; 4], 1_000));
    assert!(!vanishes([1_000, 950, 900, 860], 1_000));
    assert!(!vanishes([0, 0, 10, 36], 1_000));
}

#[test]
fn a_dropped_answer_is_not_exported_as_answered() {
    let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
    metrics::with_local_recorder(&recorder, || {
        let miner = node(MINER);
        dropped::on_answers_dropped(&miner, 1);
        certify(&miner, Vec::new());
    });

    let text = recorder.handle().render();
    for result in ["answered", "too_large"] {
        let line = format!("ganglion_round_tasks_total{{result=\"{result}\"}} 1\n");
        assert!(text.contains(&line), "{text}");
    }
}

fn node_with_tracks(number: u8) -> View {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    add_tracks(&mut manifest);
    let view = View::new(hotkey(number), State::genesis(Arc::new(manifest)).unwrap());
    open(&view);
    view
}

#[test]
fn a_track_whose_heat_takes_longer_is_not_void() {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    add_tracks(&mut manifest);
    manifest.hyperparameters.commit_reveal_weights_enabled = true;
    let extensions = &mut manifest.hyperparameters.extensions;
    extensions.rules = ganglion_types::extensions::Rules::V6;
    extensions.committee.approval = true;
    extensions.payout = Some(ganglion_types::PayoutRules::LEADER);
    extensions.competition.insert(ganglion_types::Competition::DEFAULT).time_limit_ms = 100;
    let validator = View::new(hotkey(1), State::genesis(Arc::new(manifest)).unwrap());
    open(&validator);
    score(&validator, 500_000, "fine");
    certify(&validator, Vec::new());

    let report = validator.rounds().reports(3).pop().unwrap();
    assert!(report.problems.is_empty() && !report.summary.contains("void"), "{report:?}");
}

#[test]
fn a_round_is_void_for_one_track_and_omits_a_retired_one() {
    let validator = node_with_tracks(1);
    score(&validator, 500_000, "fine");
    (0..2).for_each(|_| certify(&validator, Vec::new()));

    let report = validator.rounds().reports(3).pop().unwrap();
    assert!(report.summary.ends_with("; void for track b"), "{report:?}");
    assert_eq!(report.problems[0].cause, "no_answers");
    assert_eq!(report.validator.unwrap().miners.len(), 2);
    assert_eq!(rows(&validator)[0].mean, 500_000);
    assert_eq!(rows_for(&validator, &hotkey(4), 0).unwrap()[0].tasks, 0);
}

#[test]
fn a_miner_is_warned_of_a_score_below_the_least_and_of_a_retired_track() {
    let miner = node_with_tracks(MINER);
    (0..4).for_each(|_| certify(&miner, Vec::new()));
    let result = close(&miner.state(), Vec::new()).result;
    miner.update(|now| now.result = Some(Arc::new(result)));
    certify(&miner, Vec::new());

    let text = |mean| notice(&miner, 1, row(4, mean, &["wrong"])).map(|(_, text)| text);
    assert!(text(0).unwrap().contains("says: \"wrong\""));
    assert!(text(199_999).unwrap().contains("below the least_score of 0.2"));
    assert_eq!(text(200_000), None);

    let retired = node_with_tracks(5);
    update_notice(&retired);
    assert!(zero_problem(&retired).unwrap().message.contains("track c: the track is retired"));
}

#[test]
fn a_miner_is_warned_of_a_score_below_the_least_of_a_subnet_without_tracks() {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    manifest.hyperparameters.extensions.rules = ganglion_types::extensions::Rules::V6;
    manifest.hyperparameters.extensions.rewards.least_score = 200_000;
    let miner = View::new(hotkey(MINER), State::genesis(Arc::new(manifest)).unwrap());
    open(&miner);
    (0..4).for_each(|_| certify(&miner, Vec::new()));
    let result = close(&miner.state(), Vec::new()).result;
    miner.update(|now| now.result = Some(Arc::new(result)));
    certify(&miner, Vec::new());

    let text = |mean| notice(&miner, 1, row(4, mean, &["wrong"])).map(|(_, text)| text);
    let warning = "earns nothing: its recent score is below the least_score of 0.2";
    assert!(text(199_999).unwrap().contains(warning));
    assert!(zero_problem(&miner).unwrap().message.contains(warning));
    assert_eq!(text(200_000), None);
}

#[tokio::test]
async fn a_round_lost_for_lack_of_consent_stops_asking_for_it_once_it_is_given() {
    use ganglion_worker::{Launch, Role, WorkerHandle, WorkerSpec};

    let refusal = "this node has no consent";
    for (launch, still_asks) in
        [(Launch::Refuse(refusal.into()), true), (Launch::Wait("installing".into()), false)]
    {
        let view = node(1);
        let spec = WorkerSpec::new(vec!["scorer".into()], Role::Validator, "subnet", "task");
        view.set_worker(&WorkerHandle::spawn_as(spec, launch));
        view.rounds().update(Epoch::new(1), |round| round.problem(Cause::NoWorker, refusal.into()));
        certify(&view, Vec::new());

        let (_, problems) = view.rounds().last_problems().unwrap();
        assert_eq!(problems[0].message == refusal, still_asks, "{problems:?}");
    }
}

#[test]
fn a_continued_round_of_a_heat_is_no_warning() {
    let view = node(1);
    view.rounds().update(Epoch::new(1), |round| round.problem(Cause::Continued, "more".into()));
    certify(&view, Vec::new());
    assert!(view.rounds().is_last_continued());
    assert_eq!(view.rounds().last_problems(), None);
}
