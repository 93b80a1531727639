//! Plays one round of an approved upgrade on a validator, before it takes effect
//! (`docs/spec/packages.md`, "Trial rounds").

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::text;
use ganglion_consensus::internal::tracks;
use ganglion_consensus::ledger::State;
use ganglion_services::internal::track_setups;
use ganglion_types::package::PackageId;
use ganglion_types::{Hotkey, Role};
use ganglion_worker::internal::{EPISODES, Environment, TrackSetup};
use ganglion_worker::protocol::WEIGH;
use ganglion_worker::{self as worker, Answer, Launch, WorkerError, WorkerHandle, WorkerState};
use tokio::time::Instant;

use super::install::{Installed, remove_dir};
use super::{LOG, Packages};
use crate::jobs::feature_conflict;
use crate::submissions::{blocking, lock};
use crate::workers::{conditions, worker_spec};

/// The most tasks of a trial, which shares the machine with real rounds.
const TASKS_MAX: u32 = 16;
/// Time for each call. It is long, because a trial looks for errors and not for speed.
const CALL_TIME: Duration = Duration::from_secs(300);
const SEED: [u8; 32] = *b"ganglion trial round of upgrades";
const REASON_CHARS: usize = 300;

impl Packages {
    /// Plays a round on each track, and records the outcome.
    pub(super) async fn try_revision(&self, revision: u64, id: PackageId) {
        let state = self.0.view.state();
        let installed =
            lock(&self.0.local).progress.get(&id.digest).and_then(|it| it.installed.clone());
        let params = state.revisions().get(&revision).and_then(|row| row.task_params.as_ref());
        let Some((installed, params)) = installed.zip(params) else { return };

        // Confined packages may write here. A cancelled trial leaves its files until the next one.
        let scratch = self.0.data_dir.join("packages/tmp/trial");
        let leftover = scratch.clone();
        let _ = blocking(move || remove_dir(&leftover)).await;

        let mut outcome = Ok(());
        for track in track_setups(tracks(&state), Some(params), worker::Role::Validator, None) {
            let hotkey = self.0.network.local_hotkey();
            let trial =
                Trial { state: &state, installed: &installed, track, dir: &scratch, hotkey };
            outcome = trial.play().await;
            if outcome.is_err() {
                break;
            }
        }
        let _ = blocking(move || remove_dir(&scratch)).await;

        let outcome = outcome.map_err(|why| text::line(&why).chars().take(REASON_CHARS).collect());
        if outcome.is_ok() && installed.worker(Role::Validator).is_some() {
            tracing::info!(target: LOG, revision, "an upgrade passed a trial round");
        }
        lock(&self.0.local).trials.insert(revision, outcome);
        self.0.wake.notify_one();
    }
}

/// A trial round on one track.
struct Trial<'a> {
    state: &'a State,
    installed: &'a Installed,
    track: TrackSetup,
    dir: &'a Path,
    hotkey: Hotkey,
}

impl Trial<'_> {
    async fn play(&self) -> Result<(), String> {
        let Some(validator) = self.spawn(Role::Validator) else { return Ok(()) };
        let miner = self.spawn(Role::Miner);
        let outcome = self.round(&validator, miner.as_ref()).await;
        for worker in miner.iter().chain([&validator]) {
            worker.stop().await;
        }
        outcome?;

        let conditions = conditions(self.state, tracks(self.state).default_id());
        let Some((sandbox, (mut limits, mut subnet))) =
            self.installed.sandbox.as_ref().zip(conditions)
        else {
            return Ok(());
        };
        limits.time = CALL_TIME;
        subnet.track.clone_from(&self.track.name);
        subnet.params.clone_from(&self.track.params);
        Box::pin(sandbox.check(&limits, &subnet)).await.map_err(|fault| fault.to_string())
    }

    fn spawn(&self, role: Role) -> Option<WorkerHandle> {
        let program = self.installed.worker(role)?;
        let name = vec![format!("trial-{}", role.name())];
        let task = &self.state.manifest().task;
        let kind = if role == Role::Miner { worker::Role::Miner } else { worker::Role::Validator };

        let mut spec = worker_spec(name, kind, &self.state.subnet().to_hex(), task);
        spec.dir = Some(self.dir.join(role.name()));
        spec.hotkey = Some(self.hotkey.to_string());
        let launch = Some(Launch::Run(Arc::clone(&program)));
        let handle = WorkerHandle::spawn_tracks(spec, launch, std::slice::from_ref(&self.track));
        Some(handle.in_epoch(self.state.next_epoch().get()))
    }

    async fn round(
        &self,
        validator: &WorkerHandle,
        miner: Option<&WorkerHandle>,
    ) -> Result<(), String> {
        let deadline = || Instant::now() + CALL_TIME;
        started("validator", validator).await?;
        feature_conflict(validator, self.state.hyperparameters()).map_or(Ok(()), Err)?;

        let count = self.state.manifest().task.batch_size.min(TASKS_MAX);
        let epoch = self.state.next_epoch().get();
        let made = validator.make_tasks_until(SEED, epoch, 0..count, deadline()).await;
        let mut tasks = made.map_err(|error| failed("make_task", &error))?;
        if validator.has_feature(EPISODES) {
            let checked = Environment(validator.clone()).check(tasks.pop(), deadline()).await;
            return checked.map_err(|error| failed("the environment", &error));
        }

        let Some(miner) = miner else { return Ok(()) };
        started("miner", miner).await?;
        // A scorer with `weigh` may judge later.
        let mut has_scored = validator.has_feature(WEIGH);
        for task in tasks {
            let output = miner.forward_until(task.input.clone(), None, deadline()).await;
            let output = output.map_err(|error| failed("the miner", &error))?;
            let answer = Answer { uid: 0, output: Some(output), latency_ms: 1, error: None };
            let scored =
                validator.assess(task, vec![(self.hotkey.to_string(), answer)], deadline());
            let (scored, ..) = scored.await.map_err(|error| failed("score", &error))?;
            has_scored |= scored.scores.iter().flatten().any(|score| *score > 0);
        }
        if has_scored { Ok(()) } else { Err("all answers of its own miner scored 0".into()) }
    }
}

/// Waits for a worker's first start, which its handle gives up on at the start-up timeout.
async fn started(name: &str, worker: &WorkerHandle) -> Result<(), String> {
    let mut state = worker.state();
    match state.wait_for(|state| *state != WorkerState::Starting).await.as_deref() {
        Ok(WorkerState::BackOff { reason, .. }) => {
            Err(format!("the {name} does not start: {reason}"))
        }
        _ => Ok(()),
    }
}

fn failed(what: &str, error: &WorkerError) -> String {
    format!("{what} failed: {}", error.detail())
}
