//! Records driver events in the round report and notifies the worker of rounds.

use std::time::Duration;

use ganglion_base::units::now_ms;
use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::{Absence, MarkOutcome, MinerScore, RoundEvent, Schedule, VoidReason};
use ganglion_types::{Epoch, Role, Uid};
use ganglion_worker::{self as worker, NextRound};
use tokio::time::Instant;

use super::assignment::assign_worker;
use super::cause::is_competition;
use super::{Cause, Round, current_problem, ignored, update_notice, worker_problem, zero_problem};
use crate::driver::clock::Clock;
use crate::status::own_track::Unpaid;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::rounds::events";

/// Number of consecutive problem-free rounds after which a miner is expected to have an incentive.
/// This allows for weights being revealed an epoch after their round.
const ROUNDS_TO_INCENTIVE: usize = 4;

/// Replaces the reason why a worker was not allowed to run, once that reason is gone.
const WORKER_CAME_LATE: &str = "the round began before the worker could start. No action is needed";

fn own_role(view: &View) -> Option<Role> {
    view.read(|now| Some(now.state.participant(now.uid()?)?.role))
}

/// Applies `change` to the current round's record.
fn update(view: &View, change: impl FnOnce(&mut Round)) {
    view.rounds().update(view.state().next_epoch(), change);
}

/// Records an event of the current round.
pub fn on_event(view: &View, clock: Clock, event: RoundEvent) {
    match event {
        RoundEvent::Opened { epoch, at } => open(view, epoch, clock.instant(at).into()),
        RoundEvent::TasksLate { validator } => update(view, |round| {
            let message = format!(
                "the tasks of validator {validator} arrived after the answers were due. If this \
                 happens with all validators, check this node's connection and load"
            );
            round.problem(Cause::Late, message);
        }),
        RoundEvent::Idle => release(view),
        RoundEvent::Committed { dropped } => {
            release(view);
            if dropped > 0 && view.worker().is_some() {
                let validators = if dropped == 1 { "validator" } else { "validators" };
                let message = format!(
                    "the answers to {dropped} {validators} missed the commit: this machine is overloaded"
                );
                update(view, |round| round.problem(Cause::Late, message));
            }
        }
        RoundEvent::AnswersSent => update(view, |round| round.sent = true),
        RoundEvent::NoTasks(reason) => update(view, |round| {
            if !round.has_problems() {
                let since = round.since_start();
                let reason = if round.lag.is_some() { "it was held up" } else { reason };
                let message = format!("this validator sent no tasks{since}: {reason}");
                round.problem(Cause::NoTasks, message);
            }
        }),
        RoundEvent::Absent(miners) => update(view, |round| {
            for (miner, absence) in miners {
                round.miner_absent(&miner, absence_text(absence));
                round.unanswered.insert(miner, Some(absence));
            }
        }),
        // A competition without submissions has nothing to evaluate, which is not a problem.
        RoundEvent::Void(VoidReason::NoMiners) if is_competition(view) => {}
        RoundEvent::Void(reason) => update(view, |round| void(round, reason)),
        RoundEvent::Marked(outcomes) => update(view, |round| {
            outcomes.into_iter().for_each(|outcome| marked(round, outcome));
        }),
    }
}

fn open(view: &View, epoch: Epoch, at: Instant) {
    let state = view.state();
    let role = own_role(view);
    let is_idle = state.hyperparameters().extensions.external_weights
        || (role == Some(Role::Miner) && is_competition(view));
    if !is_idle && (role.is_some() || view.worker().is_some()) {
        let mut round = Round::new(&state, role);
        round.first_opened_ms = view.read(|now| now.result.is_none()).then(now_ms);
        view.rounds().open(round);
    }
    let Some(worker) = view.worker() else { return };
    match role {
        Some(Role::Validator) => worker.set_role(worker::Role::Validator),
        Some(Role::Miner) => worker.set_role(worker::Role::Miner),
        None => {}
    }
    // Configure the worker before the round's jobs start, so that they use the current task
    // parameters.
    assign_worker(worker, &state, view.read(|now| now.uid()));
    if role.is_some() {
        reserve(view, epoch, at);
    }
}

/// Opens the worker to external calls until the next round.
fn release(view: &View) {
    let (next, closes) = view.read(|now| (now.state.next_epoch().next(), now.deadline));
    reserve(view, next, closes.map_or_else(Instant::now, Instant::from));
}

fn reserve(view: &View, epoch: Epoch, opens: Instant) {
    let Some(worker) = view.worker() else { return };
    let timing = *view.state().timing();
    let schedule = Schedule::new(timing.epoch_ms, &timing.phases);
    let is_validator = own_role(view) == Some(Role::Validator);
    let due = opens
        + Duration::from_millis(if is_validator { schedule.weights } else { schedule.commit });
    let period = Duration::from_millis(timing.epoch_ms);
    worker.reserve(NextRound { epoch: epoch.get(), opens, due, period });
}

const fn absence_text(absence: Absence) -> &'static str {
    match absence {
        Absence::NoCommit => "no answers arrived: it is offline, unreachable or too slow",
        Absence::LateCommit => "its commit arrived after the deadline",
        Absence::NotOpened => "it committed to answers and did not send them in time",
        Absence::Mismatch => "its answers do not match its commit",
        Absence::NotAnswered => "it answered other validators only",
        Absence::NotFetched => "its bundle was not served in time",
    }
}

fn void(round: &mut Round, reason: VoidReason) {
    // `FewAnswers` only protects the moving average, which is unused when the worker sets the
    // weights.
    if round.is_weighed && round.lag.is_none() && matches!(reason, VoidReason::FewAnswers) {
        return;
    }
    round.validated.void = true;
    let (cause, message) = match reason {
        // Nothing has failed in a subnet that waits for its first miner.
        VoidReason::NoMiners => return,
        VoidReason::NoAnswers => (
            Cause::NoAnswers,
            "the round is void: no miner answered. Check that miners run, that this node can \
             reach them, and that its link can fetch their answers in time",
        ),
        VoidReason::FewAnswers if round.lag.is_some() => (
            Cause::NoAnswers,
            "the round is void: answers are missing, and this node's own delay may be the cause",
        ),
        VoidReason::FewAnswers => (
            Cause::NoAnswers,
            "the round is void: answers are missing, but this node had just started or did not hear \
             from the committee. If this recurs, check its log and its connections to the other \
             validators",
        ),
        // The scoring job has already recorded the cause, unless the scorer replied without a
        // score.
        VoidReason::NoScores if round.has_problems() => return,
        VoidReason::NoScores => {
            (Cause::ScorerFailed, "the scorer failed: it returned no number from 0 to 1")
        }
    };
    round.problem(cause, message.into());
}

fn marked(round: &mut Round, outcome: MarkOutcome) {
    let message = match outcome {
        MarkOutcome::Scored { done, due } => {
            round.validated.marks += u32::try_from(done).unwrap_or(0);
            if done == due || round.validated.void {
                return;
            }
            format!(
                "only {done} of {due} selected tasks of another validator were marked: it got no \
                 answers, or this scorer is too slow"
            )
        }
        // A validator that sent no tasks needs no cross-marking.
        MarkOutcome::NoTasks => return,
        MarkOutcome::NoSeed { author } => format!(
            "uid {author} was not marked: its seed did not arrive. If this happens with all \
             validators, check this node's connection"
        ),
        MarkOutcome::NotDrawn => {
            "another validator was not marked: make_task did not draw its tasks again in time"
                .into()
        }
        MarkOutcome::Mismatch { author } => {
            format!(
                "uid {author} was not marked: its seed gives other tasks than it sent. If this \
                 happens with all validators, check that this worker has their version, and that \
                 make_task depends only on its parameters"
            )
        }
    };
    round.problem(Cause::NotMarked, message);
}

/// Records the mean score that this validator gave each miner.
pub fn on_scores(view: &View, miners: &[MinerScore]) {
    let state = view.state();
    update(view, |round| {
        // These means count pending scores as 0, so ignore them if the worker sets the weights.
        if !round.is_weighed {
            miners.iter().for_each(|miner| round.miner_scored(&miner.hotkey, miner.score));
        }
        // With heats, a track's round can span epochs, and the job records a problem if it is void.
        if !miners.is_empty() && (!state.has_heats() || round.has_problems()) {
            TrackState::active(&state).for_each(|track| note_if_void(round, track));
        }
    });
}

/// Records a track whose miners were asked, but got no scores.
fn note_if_void(round: &mut Round, track: TrackState<'_>) {
    let Some(name) = track.name() else { return };
    let own: Vec<_> =
        round.miners.values().filter(|miner| track.contains(Uid::new(miner.uid))).collect();
    if own.is_empty() || own.iter().any(|miner| miner.score.is_some()) {
        return;
    }

    let (cause, why) = if own.iter().any(|miner| miner.answered > 0) {
        (Cause::ScorerFailed, "the scorer returned no scores")
    } else {
        (Cause::NoAnswers, "none of its miners answered")
    };
    round.void_tracks.push(name.into());
    // A job that failed has recorded the true cause.
    if !round.has_problems() {
        round.problem(cause, format!("the round is void for track {name}: {why}"));
    }
}

/// Records that the network rejected this miner's answers as too large.
pub fn on_answers_too_large(view: &View) {
    let message = "the answers to all validators together were too large for one message of round \
                   format 1. The subnet needs a smaller batch_size, or max_output_bytes";
    update(view, |round| round.problem(Cause::TooLarge, message.into()));
}

/// Finishes and logs the round of a certified epoch. `peers` returns the number of connected peers.
pub fn finish(view: &View, epoch: Epoch, peers: impl FnOnce() -> usize) {
    if view.rounds().rounds().back().is_none_or(|round| round.epoch() != epoch) {
        return;
    }
    let current = current_problem(view, peers());
    let may_work = worker_problem(view.worker()).is_none_or(|(cause, _)| cause != Cause::NoWorker);
    let unpaid = view.read(|now| Some(now.result.as_ref()?.row(now.uid()?)?.incentive == 0));
    let reason = Unpaid::of(view);
    let ledger = ignored::Ledger::of(view);
    let closed_ms = view.state().chain().time;
    let mut rounds = view.rounds().rounds();
    let faultless = |round: &&Round| round.mined.answered > 0 && round.has_only(Cause::NoIncentive);
    let streak = rounds.iter().rev().take_while(faultless).count();
    let is_newcomer = rounds.iter().all(|round| round.role.is_none());
    let Some(round) = rounds.back_mut() else { return };
    let idle = round.mined.batches == 0 && round.validated.tasks == 0 && !round.sent;
    // A restarted node opens the round after its stored epoch, which may be long over.
    if idle && round.first_opened_ms.is_some_and(|opened_ms| closed_ms < opened_ms) {
        rounds.pop_back();
        return;
    }

    round.finish();
    // A founder gives its consent only after its node has opened the first round.
    let is_repaired = may_work && round.reword(Cause::NoWorker, WORKER_CAME_LATE);
    if idle && let Some((cause, message)) = current {
        round.problem(cause, message);
    }
    if round.role == Some(Role::Miner) {
        let unpaid = unpaid == Some(true) && streak >= ROUNDS_TO_INCENTIVE;
        match reason {
            Some((Unpaid::Retired, _)) => {}
            Some((Unpaid::NotLeader, _)) | None => finish_mining(round, unpaid),
            // `status` gives the track's reason for an incentive of 0.
            Some(_) => finish_mining(round, false),
        }
    }
    round.note_lag(view);
    ignored::update_notice(view, ledger.as_ref(), round);
    let summary = round.summary();
    let mut problems = round.problems();
    // Warn only if the node lost its uid, since a new node may still be registering.
    let is_expected = (is_newcomer && round.has_only(Cause::NotRegistered))
        || (is_repaired && round.has_only(Cause::NoWorker))
        || round.is_continued();
    // `update_notice` locks the rounds again.
    drop(rounds);
    update_notice(view);
    problems.extend(zero_problem(view));
    if problems.is_empty() {
        tracing::info!(target: LOG, %epoch, "round: {summary}");
    } else {
        let problems: Vec<String> = problems.into_iter().map(|problem| problem.message).collect();
        let line = format!("round: {summary}; {}", problems.join("; "));
        if is_expected {
            tracing::info!(target: LOG, %epoch, "{line}");
        } else {
            tracing::warn!(target: LOG, %epoch, "{line}");
        }
    }
}

fn finish_mining(round: &mut Round, unpaid: bool) {
    let bundles = round.mined.bundles as usize;
    let fetched = round.mined.fetched_by.len();
    if round.mined.batches == 0 && !round.sent && !round.has_problems() {
        let message = "no validator asked this miner: none sent tasks while this node was listening. \
                       `ganglion status` shows whether validators score";
        round.problem(Cause::NotAsked, message.into());
    } else if round.sent && fetched < bundles {
        let message = format!(
            "this node was unreachable or too slow for {} of {bundles} validators, which did not \
             fetch their answers in time. Check `external`, the firewall and the upload rate",
            bundles - fetched
        );
        round.problem(Cause::Unreachable, message);
    } else if unpaid {
        let message = "every task is answered and the incentive is 0: validators score these answers \
                       0, score them later or do not receive them, too little stake scores, or its \
                       average is still below the least_score. Check `scoring` in `ganglion status`, then try `ganglion dev`";
        round.problem(Cause::NoIncentive, message.into());
    }
}
