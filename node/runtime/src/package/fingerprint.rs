//! Tells a running validator if it draws other tasks than the author's (`docs/spec/packages.md`,
//! "The fingerprint"). No command can do that, because upgrades take effect without one.

use std::sync::Arc;
use std::time::Duration;

use ganglion_api::states::NodeRole;
use ganglion_base::diagnostics::Code;
use ganglion_base::text;
use ganglion_consensus::ledger::State;
use ganglion_package::Installed;
use ganglion_play::Fingerprint;
use ganglion_types::Manifest;
use ganglion_worker::WorkerState;
use tokio::time::sleep;

use super::{LOG, Packages};
use crate::competition::submissions::{blocking, lock};
use crate::status::memory::{Memory, largest_child_bytes};
use crate::status::notices::Level;

const NOTICE: &str = "other_tasks";
const POLL_EVERY: Duration = Duration::from_secs(2);

impl Packages {
    /// Compares the fingerprint once for each package, params and tracks in force. It ends only on a
    /// node that may not start a second process of the package's validator.
    pub(super) async fn follow_fingerprint(self) {
        if !self.provides_worker() || self.0.host.allowed.skips_trials() {
            return;
        }
        let mut compared = None;
        loop {
            sleep(POLL_EVERY).await;
            let state = self.0.view.state();
            let is_bound = state.hyperparameters().active_marking().is_some_and(|it| it.enforce)
                && self.0.view.read(|now| now.role()) == NodeRole::Validator;
            let task = is_bound.then(|| (state.task_params().cloned(), state.tracks().clone()));
            if task == compared {
                continue;
            }

            self.0.view.notices().clear(NOTICE);
            compared = None;
            if is_bound && let Some(installed) = self.loaded_package(&state) {
                compared = task;
                Box::pin(self.compare_tasks(&state, &installed)).await;
            }
        }
    }

    /// Returns the package in force once the worker has loaded it. Only then is it known whether a
    /// second process fits into memory.
    fn loaded_package(&self, state: &State) -> Option<Arc<Installed>> {
        let (worker, _) = self.0.worker.get()?;
        let is_ready = matches!(*worker.state().borrow(), WorkerState::Ready(_));
        if !is_ready || self.is_syncing() {
            return None;
        }
        let id = super::of(state)?;
        let local = lock(&self.0.local);
        self.policy(state, &local, None).runnable(id).ok()?;
        local.progress.get(&id.digest)?.installed.clone()
    }

    async fn compare_tasks(&self, state: &State, installed: &Installed) {
        let mut manifest = Manifest::clone(state.manifest());
        manifest.hyperparameters = *state.hyperparameters();
        manifest.extensions.tracks.tracks = state.tracks().clone();
        manifest.task.params = state.task_params().cloned();
        let Some(fingerprint) = Fingerprint::of(&manifest) else { return };

        // All validators compare at once after an upgrade, so a shortage could end all their scorers.
        if blocking(|| Memory::read().is_some_and(|it| it.available < largest_child_bytes())).await
        {
            tracing::warn!(target: LOG, "too little memory is free to compare tasks with the author's");
            return;
        }
        let Err(failure) = fingerprint.check(&manifest, installed).await else {
            tracing::info!(target: LOG, "this machine draws the same tasks as the author's");
            return;
        };
        if failure.has_code(Code::OTHER_TASKS) {
            let problem = format!(
                "This machine draws other tasks than the author's, so cross-marking can take this \
                 validator's pay. {}",
                Code::OTHER_TASKS.hint()
            );
            self.0.view.notices().set(NOTICE, Level::Problem, problem);
        } else {
            let why = failure.diagnostics().first().map_or("", |first| &first.sentence);
            tracing::warn!(target: LOG, problem = %text::line(why), "cannot compare tasks with the author's");
        }
    }
}
