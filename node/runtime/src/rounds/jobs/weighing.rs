//! Asks a worker that sets its own weights for them at the end of a validator's round.

use std::collections::BTreeMap;

use ganglion_api::own_weights::scale;
use ganglion_base::units::show_seconds;
use ganglion_consensus::ledger::{RowRules, State};
use ganglion_subnet::Response;
use ganglion_subnet::scoring::{EqualAnswers, RoundResult, ScoringRules, Weighing};
use ganglion_types::{Hotkey, Role};
use ganglion_worker::protocol::{WEIGH, Weigh, WeighedMiner};
use ganglion_worker::{WorkerError, WorkerHandle};
use tokio::time::Instant;

use super::{JobContext, feature_conflict};
use crate::rounds::report::Cause;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::jobs::weighing";

/// Returns the deadline for scoring that leaves a quarter of the time until `deadline` for `weigh`.
pub(super) fn scoring_ends(deadline: Instant) -> Instant {
    deadline - deadline.saturating_duration_since(Instant::now()) / 4
}

fn burn_hotkey(state: &State) -> Option<Hotkey> {
    let uid = state.hyperparameters().extensions.payout?.burn_uid?;
    Some(state.participant(uid)?.hotkey)
}

impl JobContext {
    /// Logs a [`feature_conflict`] as soon as a validator's worker has started, before its first round.
    pub(super) async fn check_features(self) {
        let own = self.view.read(|now| now.uid()).and_then(|uid| self.state.participant(uid));
        let is_validator = own.is_some_and(|participant| participant.role == Role::Validator);
        if !is_validator {
            return;
        }
        let Some(worker) = self.workers.running() else { return };
        if worker.ready(worker.limits().hello).await.is_ok()
            && let Some(conflict) = feature_conflict(worker, self.state.hyperparameters())
        {
            tracing::error!(target: LOG, "this validator will make no tasks: {conflict}");
        }
    }

    /// Returns the worker if it sets its own weights and the subnet's rules allow that.
    pub(super) fn weigher(&self) -> Option<&WorkerHandle> {
        let is_possible = !self.is_marking() && !self.is_competition() && !self.has_tracks();
        self.workers.running().filter(|worker| is_possible && worker.has_feature(WEIGH))
    }

    /// Requests the worker's weights. If the result is missing or invalid, records the reason in
    /// the round report.
    pub(super) async fn weigh(
        &self,
        worker: &WorkerHandle,
        responses: &[Response],
        result: &RoundResult,
        deadline: Instant,
    ) -> Weighing {
        let equal = EqualAnswers::of(ScoringRules::of(&self.state), responses);
        let means = result.means_for_weigh(responses, &equal);
        let means = &means.iter().map(|mean| (mean.miner, mean.score)).collect();
        self.report(|round| round.weighed(means));

        let (call, hotkeys) = self.weigh_call(means);
        let error = match worker.in_epoch(self.epoch().get()).weigh(call, deadline).await {
            Ok(None) => return Weighing::Renewed,
            Ok(Some(table)) => match scaled(&table, &hotkeys) {
                Some(values) => return Weighing::New(values),
                None => WorkerError::Malformed {
                    method: "weigh",
                    what: "its weights cannot be scaled".into(),
                },
            },
            Err(error) => error,
        };

        let (cause, what) = match error {
            WorkerError::Malformed { what, .. } => {
                (Cause::ScorerFailed, format!("the result of weigh was refused: {what}"))
            }
            WorkerError::Timeout { limit, .. } => {
                let limit = show_seconds(limit.as_millis().try_into().unwrap_or(u64::MAX));
                (Cause::ScorerSlow, format!("weigh was too slow: it did not finish in {limit}"))
            }
            error => (Cause::ScorerFailed, format!("weigh failed: {}", error.detail())),
        };
        let message = format!("{what}. The last weights stay until they expire");
        // Log the message too, because the round report keeps only one message per cause and may
        // already have one from the `score` call.
        let logged = cause.with(message.clone()).message;
        tracing::warn!(target: LOG, epoch = %self.epoch(), "{logged}");
        self.problem(cause, message);
        Weighing::Failed
    }

    /// Builds the `weigh` call. Also returns the hotkeys that its result may contain, keyed by
    /// address.
    fn weigh_call(&self, means: &BTreeMap<Hotkey, i64>) -> (Weigh, BTreeMap<String, Hotkey>) {
        let mut miners = Vec::new();
        let mut hotkeys = BTreeMap::new();
        for (uid, participant) in
            self.state.participants().filter(|(_, participant)| participant.role == Role::Miner)
        {
            let address = participant.hotkey.to_string();
            let since = participant.registered_at.get();
            let score = means.get(&participant.hotkey).map(|mean| *mean as f64 / 1e6);
            hotkeys.insert(address.clone(), participant.hotkey);
            miners.push(WeighedMiner::new(uid.get(), address, since, score));
        }
        let burn = burn_hotkey(&self.state);
        hotkeys.extend(burn.map(|hotkey| (hotkey.to_string(), hotkey)));
        let own = self.view.read(|now| now.uid());
        let least = own.map_or(1, |uid| RowRules::to_write(&self.state, uid).least);
        (Weigh::new(miners, burn.map(|hotkey| hotkey.to_string()), least.into()), hotkeys)
    }
}

/// Converts the worker's validated weights to the participant's fixed-point format.
fn scaled(
    table: &[(String, f64)],
    hotkeys: &BTreeMap<String, Hotkey>,
) -> Option<Vec<(Hotkey, u64)>> {
    let values = scale(&table.iter().map(|(_, value)| *value).collect::<Vec<_>>())?;
    let entries = table.iter().zip(values);
    entries.map(|((address, _), value)| Some((*hotkeys.get(address)?, value))).collect()
}
