//! Plays one round of an approved upgrade on a validator, before it takes effect
//! (`docs/spec/packages.md`, "Trial rounds").

use std::path::Path;
use std::time::Duration;

use ganglion_base::exit::Failure;
use ganglion_base::internal::diagnostics_of;
use ganglion_base::text;
use ganglion_consensus::internal::{TrackState, tracks};
use ganglion_consensus::ledger::State;
use ganglion_project::internal::{Installed, Plan, check_track, remove_dir};
use ganglion_types::package::PackageId;
use ganglion_types::{Manifest, TaskParams};

use super::{LOG, Packages};
use crate::submissions::{blocking, lock};

/// The most tasks of a trial, which shares the machine with real rounds.
const TASKS_MAX: u32 = 16;
/// Time for each step. It is long, because a trial looks for errors and not for speed.
const STEP_MS: u64 = 300_000;
const REASON_CHARS: usize = 300;

impl Packages {
    /// Plays a round on each track, and records the outcome.
    pub(super) async fn try_revision(&self, revision: u64, id: PackageId) {
        let state = self.0.view.state();
        let installed =
            lock(&self.0.local).progress.get(&id.digest).and_then(|it| it.installed.clone());
        let params = state.revisions().get(&revision).and_then(|row| row.task_params.as_ref());
        let Some((installed, params)) = installed.zip(params) else { return };

        // A cancelled trial leaves its files until the next one.
        let scratch = self.0.data_dir.join("packages/trial");
        let leftover = scratch.clone();
        let _ = blocking(move || remove_dir(&leftover)).await;

        let outcome = self.play_trial(&state, params, &installed, &scratch).await;
        let _ = blocking(move || remove_dir(&scratch)).await;

        let outcome = outcome.map_err(|failure| {
            let why = diagnostics_of(&failure).first().map_or("", |first| &first.sentence);
            text::line(why).chars().take(REASON_CHARS).collect()
        });
        if outcome.is_ok() && !installed.validator.is_empty() {
            tracing::info!(target: LOG, revision, "an upgrade passed a trial round");
        }
        lock(&self.0.local).trials.insert(revision, outcome);
        self.0.wake.notify_one();
    }

    async fn play_trial(
        &self,
        state: &State,
        params: &TaskParams,
        installed: &Installed,
        dir: &Path,
    ) -> Result<(), Failure> {
        if installed.validator.is_empty() {
            return Ok(());
        }

        let mut manifest = Manifest::clone(state.manifest());
        manifest.hyperparameters = *state.hyperparameters();
        manifest.extensions.tracks.tracks = tracks(state).clone();
        manifest.task.params = Some(params.clone());
        manifest.task.batch_size = manifest.task.batch_size.min(TASKS_MAX);

        for track in TrackState::active(state) {
            let mut plan = Plan {
                subnet: state.subnet().to_hex(),
                hotkey: Some(self.0.network.local_hotkey().to_string()),
                epochs_before: state.epoch().get(),
                validators: 1,
                rounds: Some(1),
                enforced: false,
                patience: Duration::from_millis(STEP_MS),
                ..Plan::of(&manifest, track.name())
            };
            plan.competition.time_limit_ms = STEP_MS;

            let miner = plan.use_package(installed, dir, None);
            let miner = if plan.competition.max_steps > 0 { None } else { miner };
            let played =
                check_track(&plan, miner.as_ref(), installed.sandbox.as_ref(), &mut ()).await?;
            played.map_or(Ok(()), |outcome| outcome.check(&plan))?;
        }
        Ok(())
    }
}
