//! Runs one round of an approved upgrade on a validator, before it takes effect
//! (`docs/spec/packages.md`, "Test rounds").

use std::path::Path;
use std::time::Duration;

use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_base::units::show_bytes;
use ganglion_consensus::ledger::State;
use ganglion_package::{Installed, remove_dir};
use ganglion_play::{Plan, check_track};
use ganglion_types::Manifest;
use ganglion_types::package::PackageId;

use super::policy::Trial;
use super::{LOG, Packages};
use crate::competition::submissions::{blocking, lock};
use crate::status::memory::{Memory, largest_child_bytes};

/// The most tasks of a trial, which shares the machine with real rounds.
const TASKS_MAX: u32 = 16;
/// Time for each step. It is long, because a trial looks for errors and not for speed.
const STEP_MS: u64 = 300_000;
const REASON_CHARS: usize = 300;

impl Packages {
    /// Runs a round on each track, and records the outcome.
    pub(super) async fn try_revision(&self, revision: u64, id: PackageId) {
        let state = self.0.view.state();
        let installed =
            lock(&self.0.local).progress.get(&id.digest).and_then(|it| it.installed.clone());
        let Some((installed, manifest)) = installed.zip(manifest_of(&state, revision)) else {
            // Otherwise it would stay due.
            lock(&self.0.local).trials.insert(revision, Trial::Passed);
            return;
        };

        let shortage = blocking(|| lack_of_memory(Memory::read()?, largest_child_bytes())).await;
        let outcome = match shortage {
            Some(why) => Trial::Skipped(format!("had no test round on this validator: {why}")),
            None => match self.play_in_scratch(&state, &manifest, &installed).await {
                Ok(()) => Trial::Passed,
                Err(why) => Trial::Failed(why),
            },
        };
        if matches!(outcome, Trial::Passed) && !installed.validator.is_empty() {
            tracing::info!(target: LOG, revision, "an upgrade passed a test round");
        }
        lock(&self.0.local).trials.insert(revision, outcome);
        self.0.wake.notify_one();
    }

    async fn play_in_scratch(
        &self,
        state: &State,
        manifest: &Manifest,
        installed: &Installed,
    ) -> Result<(), String> {
        // A cancelled trial leaves its files until the next one.
        let scratch = self.0.data_dir.join("packages/trial");
        let leftover = scratch.clone();
        let _ = blocking(move || remove_dir(&leftover)).await;

        let outcome = self.play_trial(state, manifest, installed, &scratch).await;
        let _ = blocking(move || remove_dir(&scratch)).await;

        outcome.map_err(|failure| {
            let why = failure.diagnostics().first().map_or("", |first| &first.sentence);
            let why: String = text::line(why).chars().take(REASON_CHARS).collect();
            let advice = installed.variables_advice().map(|advice| format!(" ({advice})"));
            format!("failed a test round on this validator: {why}{}", advice.unwrap_or_default())
        })
    }

    async fn play_trial(
        &self,
        state: &State,
        manifest: &Manifest,
        installed: &Installed,
        dir: &Path,
    ) -> Result<(), Failure> {
        if installed.validator.is_empty() {
            return Ok(());
        }

        let active = manifest.extensions.tracks.tracks.active();
        let mut names = Vec::from_iter(active.map(|(_, track)| Some(track.name.as_str())));
        names.extend(names.is_empty().then_some(None));
        for name in names {
            let mut plan = Plan {
                subnet: state.subnet().to_hex(),
                hotkey: Some(self.0.network.local_hotkey().to_string()),
                epochs_before: state.epoch().get(),
                validators: 1,
                rounds: Some(1),
                enforced: false,
                patience: Duration::from_millis(STEP_MS),
                ..Plan::of(manifest, name)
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

/// Returns the subnet as it will be with a revision, but with few tasks.
fn manifest_of(state: &State, revision: u64) -> Option<Manifest> {
    let params = state.revisions().get(&revision)?.task_params.as_ref().or(state.task_params());

    let mut manifest = Manifest::clone(state.manifest());
    manifest.hyperparameters = *state.hyperparameters();
    manifest.extensions.tracks.tracks =
        state.proposed_tracks(revision).unwrap_or(state.tracks()).clone();
    manifest.task.params = params.cloned();
    manifest.task.batch_size = manifest.task.batch_size.min(TASKS_MAX);
    Some(manifest)
}

/// A trial starts a scorer and a miner, each of which is taken to need as much as the running scorer.
/// Validators test at about the same time, so a shortage could end all their real scorers at once.
fn lack_of_memory(memory: Memory, scorer_bytes: u64) -> Option<String> {
    let needed = scorer_bytes.saturating_mul(2);
    let [wanted, free] = [needed, memory.available].map(show_bytes);
    (memory.available < needed)
        .then(|| format!("it needs about {wanted} of memory, and {free} is free"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trial_needs_memory_for_a_scorer_and_a_miner() {
        let memory = Memory { limit: 16 << 30, available: 6 << 30 };
        assert_eq!(lack_of_memory(memory, 3 << 30), None);
        assert!(lack_of_memory(memory, 4 << 30).unwrap().contains("about 8"));
    }
}
