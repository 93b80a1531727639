//! Stores the scores that validators report to this miner, and raises the notice `scored_zero`.
//!
//! Reports are unsigned and may be false. Each is attributed to its validator, and conclusions are
//! weighted by stake.

use std::cmp::Reverse;
use std::collections::VecDeque;

use ganglion_api::rounds::{LatestScores, RoundProblem, ScoreReason, ValidatorScore};
use ganglion_consensus::ledger::{EpochResult, State, TrackState};
use ganglion_types::{Epoch, Hotkey, Role, TaskSpec, Uid, proto};
use ganglion_worker::reasons::{REASONS_MAX, shortened};

use super::Round;
use super::rows::{ROUNDS_WITH_REASONS, ROWS_MAX, is_past_reveal};
use crate::status::notices::Level;
use crate::status::own_track::Unpaid;
use crate::status::view::{RECENT, View};

/// Used both as the notice code and as the cause in the round report.
const SCORED_ZERO: &str = "scored_zero";
/// Maximum number of validators' reports kept per round.
pub const VALIDATORS_MAX: usize = 64;
/// A weight is assumed to reflect zero scores if it decays by at least this fraction of the rate
/// that zero scores would cause.
const DECAY_MIN: f64 = 0.8;
/// Validators give their reasons as free text, so the remedy has to cover each kind of cause.
const REMEDY: &str = "If answers were late, check this node's connection and load. If they were \
                      scored, check the worker's version, and try it with `ganglion dev`. If all \
                      miners score 0, the scorer may be at fault; a round in which it scores \
                      nobody costs no pay";

/// A validator's reported score for one round, with that validator's stake.
#[derive(Clone, Debug)]
pub(super) struct Reported {
    pub(super) score: ValidatorScore,
    stake: u64,
}

/// Stores the score rows that `validator` sent. Rows for rounds whose weights cannot be revealed
/// yet are ignored.
pub fn receive_rows(view: &View, validator: &Hotkey, rows: &[proto::ScoreRow]) {
    let state = view.state();
    let Some(uid) = state.uid_of(validator) else { return };
    let stake = state.participant(uid).map_or(0, |participant| participant.stake_weight());
    let rows = rows.iter().take(ROWS_MAX);
    for row in rows.filter(|row| is_past_reveal(&state, Epoch::new(row.epoch))) {
        let reason =
            |reason: &proto::ScoreReason| ScoreReason::new(shortened(&reason.text), reason.count);
        let mut score = ValidatorScore::new(validator.to_string(), uid.get());
        score.mean = f64::from(row.mean.min(1_000_000)) / 1e6;
        score.tasks = row.tasks;
        score.reasons = row.reasons.iter().take(REASONS_MAX).map(reason).collect();
        view.rounds().update(Epoch::new(row.epoch), |round| {
            round.reported.retain(|known| known.score.uid != score.uid);
            round.reported.push(Reported { score, stake });
            round.reported.sort_by_key(|report| (Reverse(report.stake), report.score.uid));
            round.reported.truncate(VALIDATORS_MAX);
        });
    }
}

/// Returns the first epoch whose scores should be requested from `validator`, or `None` if this
/// miner lacks none.
pub fn first_wanted(view: &View, validator: &Hotkey) -> Option<Epoch> {
    let state = view.state();
    let validator = validator.to_string();
    let rounds = view.rounds().rounds();
    let is_missing =
        |round: &&Round| round.reported.iter().all(|report| report.score.validator != validator);
    let missing = rounds.iter().rev().take(ROUNDS_WITH_REASONS).take_while(is_missing);
    let due =
        |round: &&Round| round.role == Some(Role::Miner) && is_past_reveal(&state, round.epoch());
    missing.filter(due).map(Round::epoch).last()
}

fn reported_stake(round: &Round) -> u128 {
    round.reported.iter().map(|report| u128::from(report.stake)).sum()
}

/// Returns the recent rounds with reports, newest first. Rounds with at most half of the highest
/// reporting stake are skipped, so that a dishonest validator cannot hide other reports by
/// reporting first.
fn reported_rounds(rounds: &VecDeque<Round>) -> impl Iterator<Item = &Round> {
    let recent = || rounds.iter().rev().take(ROUNDS_WITH_REASONS);
    let most = recent().map(reported_stake).max().unwrap_or(0);
    recent().filter(move |round| reported_stake(round) * 2 > most)
}

fn with_scores(round: &Round) -> impl Iterator<Item = &Reported> {
    round.reported.iter().filter(|report| report.score.tasks > 0)
}

/// Returns the median of the reported mean scores.
fn median(round: &Round) -> Option<f64> {
    crate::leaderboard::median::stake_median(
        with_scores(round).map(|report| (report.score.mean, report.stake)),
    )
}

/// Returns the score that decides whether this miner is paid at all. Unlike on the screens, an even
/// split gives the higher value, because half of the stake is enough in Yuma Consensus.
fn paid_score(round: &Round) -> Option<f64> {
    let negated = with_scores(round).map(|report| (-report.score.mean, report.stake));
    crate::leaderboard::median::stake_median(negated).map(|score| -score)
}

pub(super) fn latest(rounds: &VecDeque<Round>) -> Option<LatestScores> {
    let round = reported_rounds(rounds).next()?;
    Some(LatestScores::new(round.epoch().get(), median(round), round.scores()))
}

/// Returns this miner's median score in each recent round that validators have reported on.
#[must_use]
pub fn own_medians(view: &View) -> Vec<(Epoch, f64)> {
    let rounds = view.rounds().rounds();
    reported_rounds(&rounds).filter_map(|round| Some((round.epoch(), median(round)?))).collect()
}

/// Returns this miner's latest score. A competition's miner has no rounds, so its score comes from
/// the ledger.
pub(crate) fn own_score(view: &View) -> Option<f64> {
    let certified = view.read(|now| entry_score(&now.state, now.uid()?));
    let certified = certified.map(|millionths| f64::from(millionths) / 1e6);
    certified.or_else(|| view.rounds().latest_scores()?.median)
}

/// Returns the leader's running score, or any other entry's score in its trial.
fn entry_score(state: &State, uid: Uid) -> Option<u32> {
    let track = TrackState::of_miner(state, uid);
    let as_leader = if track.leader_uid() == Some(uid) { track.leader_score() } else { None };
    let entry = state.submissions().get(&uid).filter(|entry| entry.epochs > 0);
    as_leader.or_else(|| Some(entry?.scores?.own))
}

/// Returns whether these reports come from validators with more than half of the stake.
fn is_from_majority<'a>(state: &State, reports: impl Iterator<Item = &'a Reported>) -> bool {
    let members = state.participants().filter(|(_, participant)| participant.is_member());
    let total: u128 = members.map(|(_, member)| u128::from(member.stake_weight())).sum();
    reports.map(|report| u128::from(report.stake)).sum::<u128>() * 2 > total
}

/// Returns the median of the newest round for which most of the stake has reported scores. Fewer
/// reports do not predict the miner's pay.
fn majority_median(view: &View, state: &State) -> Option<f64> {
    let rounds = view.rounds().rounds();
    reported_rounds(&rounds)
        .find(|round| is_from_majority(state, with_scores(round)))
        .and_then(paid_score)
}

/// Returns whether most of the stake reports on a recent round without having judged its answers.
fn is_judged_later(view: &View, state: &State) -> bool {
    let rounds = view.rounds().rounds();
    let lacks_scores = |round: &Round| {
        is_from_majority(state, round.reported.iter().filter(|report| report.score.tasks == 0))
    };
    reported_rounds(&rounds).any(lacks_scores)
}

/// Returns whether validators give this miner a score that can earn pay. `is_subnet_idle` says that
/// they score nobody, which the miner's operator cannot repair.
///
/// Their reports come first, because a weight takes many epochs to fall to 0.
pub(crate) fn is_scored(view: &View, is_subnet_idle: bool) -> bool {
    let (state, uid) = view.read(|now| (now.state.clone(), now.uid()));
    let Some(uid) = uid else { return false };
    if let Some(score) = majority_median(view, &state) {
        let least = f64::from(TrackState::of_miner(&state, uid).least_score()) / 1e6;
        return score > 0.0 && score >= least;
    }

    // Some subnets judge answers much later. Their newcomers are immune for that long.
    let rules = state.hyperparameters();
    let is_deferred = rules.extensions.external_weights || is_judged_later(view, &state);
    let age = state.epoch().get().saturating_sub(state.scored_since(uid).get());
    if is_deferred && age < rules.immunity_period {
        return true;
    }

    // After a restart, this also leaves time for the first reports.
    let weights = recent_weights(view);
    weights.len() == RECENT && (is_subnet_idle || !is_vanishing(&weights, &state.manifest().task))
}

/// Describes how many validators scored this miner 0 and why, if most of the reporting stake did.
fn zero_text(round: &Round) -> Option<String> {
    paid_score(round).filter(|score| *score == 0.0)?;
    let zeros: Vec<_> = with_scores(round).filter(|report| report.score.mean == 0.0).collect();
    let epoch = round.epoch();
    let all = with_scores(round).count();
    let quoted =
        zeros.iter().find_map(|report| Some((report.score.uid, report.score.reasons.first()?)));
    let why = quoted.map_or_else(
        || "none gave a reason".into(),
        |(uid, reason)| format!("validator uid {uid} says: \"{}\"", reason.text),
    );
    Some(format!(
        "this miner scored 0 in epoch {epoch} according to {} of {all} reporting validators; {why}",
        zeros.len()
    ))
}

fn problem(message: String) -> RoundProblem {
    RoundProblem { cause: SCORED_ZERO.into(), message }
}

/// Returns a problem if this miner answered tasks in the round but scored 0.
pub(super) fn round_problem(round: &Round) -> Option<RoundProblem> {
    if round.mined.answered == 0 {
        return None;
    }
    let mut text = zero_text(round)?;
    if round.first_opened_ms.is_some() {
        text += ". This was the first round since the node started, so its answers may not have \
                 reached the validators in time";
    }
    Some(problem(text))
}

/// Converts the notice `scored_zero`, if it is set, into a problem for the round report.
pub fn zero_problem(view: &View) -> Option<RoundProblem> {
    let notice = view.notices().list().into_iter().find(|notice| notice.code == SCORED_ZERO)?;
    Some(problem(notice.text.trim_end_matches('.').replacen("This", "this", 1)))
}

/// Sets or clears the notice `scored_zero`, from the validators' reports or else from the ledger.
pub fn update_notice(view: &View) {
    let zero = diagnose(view).map(|(level, text)| (level, format!("{text}. {REMEDY}")));
    let has_reasons =
        reported_rounds(&view.rounds().rounds()).next().and_then(round_problem).is_some();
    let notice = match Unpaid::of(view) {
        Some((Unpaid::Retired, text)) => Some((Level::Problem, text)),
        _ if has_reasons => zero,
        Some((Unpaid::LowScore, text)) => Some((Level::Warning, text)),
        // These explain a weight of 0 without a score of 0.
        Some((Unpaid::New | Unpaid::NoMajority | Unpaid::LowAverage, _)) => None,
        Some((Unpaid::NotLeader, _)) | None => zero,
    };

    let notice = notice.map(|(level, text)| (level, text.replacen("this", "This", 1) + "."));
    view.notices().update(SCORED_ZERO, notice);
}

fn diagnose(view: &View) -> Option<(Level, String)> {
    let state = view.state();
    let weights = recent_weights(view);
    let rounds = view.rounds().rounds();
    rounds.back().filter(|round| round.role == Some(Role::Miner))?;
    let mut reported = reported_rounds(&rounds);
    if let Some(round) = reported.next() {
        let is_majority = is_from_majority(&state, with_scores(round));
        if let Some(RoundProblem { message, .. }) = round_problem(round) {
            let is_lasting = is_majority && reported.next().and_then(round_problem).is_some();
            return Some((if is_lasting { Level::Problem } else { Level::Warning }, message));
        }
        if is_majority {
            return None;
        }
    }
    let finished = rounds.iter().rev().filter(|round| round.is_finished());
    let has_answered = finished.take_while(|round| round.mined.answered > 0).count() >= RECENT;
    (has_answered && weights.len() == RECENT && is_vanishing(&weights, &state.manifest().task)).then(|| {
        let text = "this miner answers tasks, but its weight is 0 or falls as if it scored 0, and too \
                    few validators report scores to tell why";
        (Level::Warning, text.into())
    })
}

fn recent_weights(view: &View) -> Vec<(u16, u16)> {
    view.read(|now| {
        now.recent.values().filter_map(|(_, result)| weight(result, &now.hotkey)).collect()
    })
}

/// Returns the consensus weight of `hotkey` in an epoch, and that epoch's highest consensus weight.
fn weight(result: &EpochResult, hotkey: &Hotkey) -> Option<(u16, u16)> {
    let own = result.rows.iter().find(|row| row.hotkey == *hotkey)?;
    Some((own.consensus, result.rows.iter().map(|row| row.consensus).max()?))
}

/// Returns whether a weight is 0, or decays relative to the highest weight about as fast as zero
/// scores would make it.
pub(super) fn is_vanishing(weights: &[(u16, u16)], task: &TaskSpec) -> bool {
    let kept = (1.0 - f64::from(task.alpha) / 1e6).powf(task.score_power.into());
    let limit = 1.0 - (1.0 - kept) * DECAY_MIN;
    weights.iter().zip(weights.iter().skip(1)).all(|(&(before, best_before), &(own, best))| {
        let share = f64::from(before) / f64::from(best_before.max(1));
        // Allow one unit of rounding error.
        f64::from(own) <= share * limit * f64::from(best) + 1.0
    })
}
