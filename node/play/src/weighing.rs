//! The part of a local run for a validator that sets its own weights.

use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_package::feature_conflict;
use ganglion_types::Hyperparameters;
use ganglion_worker::protocol::{WEIGH, Weigh, WeighedMiner};
use ganglion_worker::{Role, WorkerHandle};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::plan::Plan;
use super::report::{Errors, ms, time};
use super::starting::{explain, hotkey, miner_hotkey};

/// Fails if the worker's features conflict with `rules`, so that a node would reject it. The worker
/// must have started.
pub(super) fn check_features(
    validator: &WorkerHandle,
    rules: &Hyperparameters,
) -> Result<(), Failure> {
    let Some(conflict) = feature_conflict(validator, rules) else { return Ok(()) };
    let failure = Failure::check(Code::WORKER_FEATURE, conflict);
    let has_episodes = rules.extensions.competition.is_some_and(|table| table.max_steps > 0);
    if has_episodes == validator.has_feature(ganglion_worker::EPISODES) {
        return Err(failure);
    }
    Err(failure
        .with_hint("Use max_steps and an environment together; see docs/guides/episodes.md."))
}

/// Calls `weigh` at the end of a round, and records the result for each miner, which is given with
/// its mean score. One more miner did not answer.
pub(super) async fn weigh(
    validator: &WorkerHandle,
    plan: &Plan,
    round: u32,
    miners: Vec<(&mut Weighing, Option<f64>)>,
) {
    if miners.is_empty() {
        return;
    }
    let rules = &plan.rules;
    let scores = (0..).zip(miners.iter().map(|(_, score)| *score).chain([None]));
    let weighed = scores.map(|(uid, score)| WeighedMiner::new(uid, miner_hotkey(uid), 0, score));
    let burn_uid = rules.extensions.payout.and_then(|payout| payout.burn_uid);
    let burn = burn_uid.map(|_| hotkey(Role::Validator));
    let call = Weigh::new(weighed.collect(), burn, rules.min_allowed_weights.into());

    let began = Instant::now();
    let result = validator.in_epoch(plan.epoch(round)).weigh(call, began + plan.patience).await;
    let result = result.map(Option::unwrap_or_default);
    let time = began.elapsed();

    for (uid, (weighing, _)) in (0..).zip(miners) {
        weighing.calls += 1;
        weighing.slowest = weighing.slowest.max(time);
        let table = match &result {
            Ok(table) => table,
            Err(error) => {
                weighing.errors.add(explain(error));
                continue;
            }
        };
        let total: f64 = table.iter().map(|(_, weight)| weight).sum();
        if total > 0.0 {
            let own = table.iter().find(|(hotkey, _)| *hotkey == miner_hotkey(uid));
            weighing.share = Some(own.map_or(0.0, |(_, weight)| weight / total));
            weighing.first_round.get_or_insert(round);
        }
    }
}

/// Calls `weigh` once, if the validator offers it.
///
/// # Errors
/// If that call fails.
pub async fn check_weigh(validator: &WorkerHandle) -> Result<(), Failure> {
    let Some(mut weighing) = Weighing::of(validator) else { return Ok(()) };
    weigh(validator, &Plan::of_task(""), 1, vec![(&mut weighing, None)]).await;
    let Some(error) = weighing.errors.first.first() else { return Ok(()) };
    Err(Failure::check(Code::WORKER_FAILED, format!("weigh: {error}")))
}

/// Results of the `weigh` calls.
#[derive(Debug, Default)]
pub(super) struct Weighing {
    pub(super) calls: u32,
    pub(super) errors: Errors,
    /// Answers that the scorer left without a score.
    pub(super) pending: u32,
    /// The first round with a weight above 0.
    pub(super) first_round: Option<u32>,
    /// The miner's share in the latest weight table that was not all zero.
    pub(super) share: Option<f64>,
    /// The longest call.
    pub(super) slowest: Duration,
}

impl Weighing {
    /// Returns `None` if the validator does not offer `weigh`. The worker must have started.
    pub(super) fn of(validator: &WorkerHandle) -> Option<Self> {
        validator.has_feature(WEIGH).then(Self::default)
    }

    /// Returns whether every call has worked, and none has given a weight yet.
    pub(super) const fn is_waiting(&self) -> bool {
        self.first_round.is_none() && self.errors.count == 0
    }

    pub(super) fn text(&self) -> String {
        let weights = match self.first_round.zip(self.share) {
            Some((round, share)) => {
                format!("weights from round {round}; the miner's share is {share:.3}")
            }
            None if self.is_waiting() => {
                "no weight above 0 yet; raise --rounds if the truth comes later".into()
            }
            None => "no valid weights".into(),
        };
        let calls = self.calls;
        let failed = self.errors.count;
        let slowest = time(self.slowest);
        format!("{calls} calls, {failed} failed, {slowest} max; {weights}")
    }

    pub(super) fn json(&self) -> Value {
        json!({
            "calls": self.calls,
            "failed": self.errors.count,
            "errors": self.errors.first,
            "pending_answers": self.pending,
            "first_round_with_weights": self.first_round,
            "miner_share": self.share,
            "max_ms": ms(self.slowest),
        })
    }
}
