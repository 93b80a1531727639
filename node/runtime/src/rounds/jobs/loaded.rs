//! Decides which submissions stay loaded between rounds (`docs/spec/sandbox.md`, "Staying loaded").

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::units::show_bytes;
use ganglion_consensus::ledger::{State, SubmissionStatus, TrackState};
use ganglion_sandbox::{
    Batch, Evaluation, Limits, MachineFault, Resident, Sandbox, Subnet, tcp_warning,
};
use ganglion_subnet::TrackTask;
use ganglion_types::{Competition, Epoch, Uid};

use super::JobContext;
use crate::competition::submissions::Unpacked;
use crate::status::memory::Memory;
use crate::status::notices::Level;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::submissions";
const NOTICE: &str = "reloading";
/// Memory headroom reserved for the node and the scorer.
const RESERVE_BYTES: u64 = 256 << 20;
/// Number of epochs without a round after which all submissions are unloaded, for example because
/// the validator has left the committee.
const IDLE_EPOCHS: u64 = 3;
const CHECK_EVERY: Duration = Duration::from_secs(1);

/// Decides whether submissions with these archive `sizes` can stay loaded between rounds. `held` is
/// the memory in bytes that they already occupy. Returns an explanation if they can.
///
/// # Errors
/// Returns the reason why the submissions must be reloaded in every round.
pub fn decide_loading(
    sandbox: &Sandbox,
    rules: &Competition,
    sizes: &[u64],
    held: u64,
) -> Result<String, String> {
    if !sandbox.can_pause() {
        return Err("submissions load in every round: sandbox_command cannot pause them".into());
    }

    // Count each submission's memory limit rather than its current usage, so that a growing
    // submission cannot evict the others. Count its files too, since reading them from disk would
    // use up its `time_limit`.
    let each = sizes.iter().map(|size| size + rules.memory_bytes + rules.scratch_bytes);
    let needed = each.sum::<u64>() + RESERVE_BYTES;
    let available = Memory::read().map_or(0, |memory| memory.available.saturating_add(held));

    let figures = format!(
        "keeping {} needs {} of memory, and {} is available",
        sizes.len(),
        show_bytes(needed),
        show_bytes(available)
    );
    if needed <= available {
        Ok(format!("submissions stay loaded: {figures}"))
    } else {
        Err(format!("submissions load in every round: {figures}"))
    }
}

/// A submission that is being evaluated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Contestant {
    submitted_at: Epoch,
    /// The first epoch of the submission's trial and the leader's uid. A restart of the trial
    /// changes one of them. `None` if the submission is the leader.
    trial: Option<(Option<Epoch>, Option<Uid>)>,
}

fn contestants(state: &State, track: TrackState<'_>) -> BTreeMap<Uid, Contestant> {
    let leader = track.leader().and_then(|leader| leader.uid);
    let mut contestants = BTreeMap::new();
    for uid in track.contestants() {
        let Some(submission) = state.submissions().get(&uid) else { continue };
        let trial =
            (submission.status == SubmissionStatus::OnTrial).then_some((submission.starts, leader));
        contestants.insert(uid, Contestant { submitted_at: submission.submitted_at, trial });
    }
    contestants
}

/// A submission that has run at least once and is kept for the next round.
#[derive(Debug)]
struct LoadedSubmission {
    contestant: Contestant,
    /// Its params include the package's digest.
    task: TrackTask,
    resident: Resident,
    /// Declared after `resident`, so that the files are deleted only after its process has ended.
    _files: Arc<Unpacked>,
}

/// The submissions that a validator keeps paused.
#[derive(Debug, Default)]
pub(super) struct Loaded {
    /// The rules under which the submissions were loaded.
    rules: Option<Competition>,
    /// The epoch of the last round. `is_keeping` is whether that round kept submissions loaded.
    epoch: u64,
    is_keeping: Option<bool>,
    kept: BTreeMap<Uid, LoadedSubmission>,
}

/// Returns the uids in `have_run` whose processes can continue without a restart, given the current
/// contestants `now` of their track.
fn continuing(have_run: &BTreeMap<Uid, Contestant>, now: &BTreeMap<Uid, Contestant>) -> Vec<Uid> {
    // A new trial restarts the leader too, so that neither side has seen any earlier task.
    let has_new_trial = now.iter().any(|(uid, contestant)| {
        contestant.trial.is_some() && have_run.get(uid) != Some(contestant)
    });

    let mut uids = Vec::new();
    for (uid, before) in have_run {
        let continues = match now.get(uid) {
            Some(Contestant { submitted_at, trial: None }) => {
                !has_new_trial && *submitted_at == before.submitted_at
            }
            current => current == Some(before),
        };
        if continues {
            uids.push(*uid);
        }
    }
    uids
}

impl Loaded {
    /// Returns the uids of the submissions that can resume without reloading.
    pub(super) fn uids(&self) -> Vec<Uid> {
        let paused = self.kept.iter().filter(|(_, kept)| kept.resident.held_bytes() > 0);
        paused.map(|(uid, _)| *uid).collect()
    }

    /// Unloads the submissions whose processes cannot continue in the round after `state`.
    async fn follow(&mut self, state: &State) {
        let rules = state.hyperparameters().extensions.competition;
        if self.rules != rules {
            self.unload_except(&[]).await;
            self.rules = rules;
            self.is_keeping = None;
        }

        let mut staying = Vec::new();
        for track in TrackState::active(state) {
            let task = TrackTask::of(track);
            let current = self.kept.iter().filter(|(_, kept)| kept.task == task);
            let have_run = current.map(|(uid, kept)| (*uid, kept.contestant)).collect();
            staying.extend(continuing(&have_run, &contestants(state, track)));
        }
        self.unload_except(&staying).await;
    }

    /// Ends a submission's process, so that it forgets the tasks of a turn that is repeated.
    pub(super) async fn unload(&mut self, uid: Uid) {
        if let Some(kept) = self.kept.get_mut(&uid) {
            kept.resident.unload().await;
        }
    }

    async fn unload_except(&mut self, uids: &[Uid]) {
        for (_, mut kept) in
            self.kept.extract_if(.., |uid, _| !uids.contains(uid)).collect::<Vec<_>>()
        {
            kept.resident.unload().await;
        }
    }
}

impl JobContext {
    /// Decides at the start of a round whether all submissions stay loaded, or none.
    pub(super) async fn plan_loading(&self, sandbox: &Sandbox, rules: &Competition) {
        let mut loaded = self.loaded.lock().await;
        loaded.follow(&self.state).await;
        loaded.epoch = self.epoch().get();
        if !rules.keep_loaded {
            return self.view.notices().update(NOTICE, None);
        }

        let contestants = self.state.contestants();
        let rows = contestants.iter().filter_map(|uid| self.state.submissions().get(uid));
        let sizes: Vec<_> = rows.map(|row| row.size.min(rules.max_bytes)).collect();
        let held = loaded.kept.values().map(|kept| kept.resident.held_bytes()).sum();
        let decision = decide_loading(sandbox, rules, &sizes, held);
        if loaded.is_keeping.replace(decision.is_ok()) != Some(decision.is_ok()) {
            let (Ok(reason) | Err(reason)) = &decision;
            tracing::info!(target: LOG, "{reason}");
            loaded.unload_except(&[]).await;
        }

        let advice = "Rounds may take several epochs. Free memory, or raise the service's or container's limit.";
        let notice = match decision {
            Err(why) if sandbox.can_pause() => {
                Some((Level::Warning, format!("All {why}. {advice}")))
            }
            _ => None,
        };
        self.view.notices().update(NOTICE, notice);
    }

    /// Resumes or loads the submission of `uid`, as [`Resident::evaluate_unchecked`] does.
    pub(super) async fn run_submission(
        &self,
        uid: Uid,
        files: &Arc<Unpacked>,
        (sandbox, limits, subnet): (&Sandbox, &Limits, &Subnet),
        batch: &mut impl Batch,
    ) -> Result<(Evaluation, bool), MachineFault> {
        let mut loaded = self.loaded.lock().await;
        let mut once = Resident::default();
        let track = TrackState::of_miner(&self.state, uid);
        let resident = match contestants(&self.state, track).remove(&uid) {
            Some(contestant) if loaded.is_keeping == Some(true) => {
                let new = LoadedSubmission {
                    contestant,
                    task: TrackTask::of(track),
                    resident: Resident::staying(),
                    _files: files.clone(),
                };
                &mut loaded.kept.entry(uid).or_insert(new).resident
            }
            _ => &mut once,
        };

        let run = resident.evaluate_unchecked(sandbox, files.path(), limits, subnet, batch).await;
        if let Some(reason) = resident.unloaded.take() {
            tracing::info!(target: LOG, %uid, reason, "a submission did not stay loaded");
        }
        let has_failed =
            run.as_ref().is_ok_and(|(run, _)| run.failure.is_some() || run.unanswered > 0);
        if has_failed && let Some(warning) = tcp_warning() {
            tracing::warn!(target: LOG, %uid, "{warning}");
        }
        run
    }

    /// Frees the memory and files of submissions that are no longer evaluated, even if no round follows.
    pub(super) async fn unload_unused(self) {
        let Some(runners) = self.workers.runners() else { return };
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            // The history is locked for the duration of a round, so this skips running rounds.
            let Ok(_between_rounds) = self.history.try_lock() else { continue };
            let mut loaded = self.loaded.lock().await;
            let state = self.view.state();
            if state.epoch().get() >= loaded.epoch + IDLE_EPOCHS || runners.sandbox(&state).is_err()
            {
                loaded.unload_except(&[]).await;
                self.view.notices().update(NOTICE, None);
            }
            loaded.follow(&state).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a set of contestants. Each entry of `trials` is a uid and its trial's first epoch.
    fn field(leader: u16, trials: &[(u16, u64)]) -> BTreeMap<Uid, Contestant> {
        let entry = |uid, trial| (Uid::new(uid), Contestant { submitted_at: Epoch::new(1), trial });
        let trial = |starts| Some((Some(Epoch::new(starts)), Some(Uid::new(leader))));
        trials
            .iter()
            .map(|(uid, at)| entry(*uid, trial(*at)))
            .chain([entry(leader, None)])
            .collect()
    }

    #[test]
    fn the_leader_restarts_whenever_a_trial_starts_or_restarts() {
        let before = field(1, &[(2, 5), (3, 5)]);
        for (event, now, expected) in [
            ("nothing", before.clone(), &[1, 2, 3][..]),
            ("a loss", field(1, &[(3, 5)]), &[1, 3]),
            ("a new trial", field(1, &[(3, 5), (4, 9)]), &[3]),
            ("a revision", field(1, &[(2, 9), (3, 9)]), &[]),
            ("a win that restarts a trial", field(2, &[(3, 5)]), &[]),
            ("the last trial's win", field(2, &[]), &[2]),
        ] {
            let uids: Vec<_> = continuing(&before, &now).into_iter().map(Uid::get).collect();
            assert_eq!(uids, expected, "after {event}");
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn submissions_stay_loaded_only_if_all_their_limits_fit_in_memory() {
        use ganglion_sandbox::Settings;

        let mut rules = Competition::DEFAULT;
        let mut settings = Settings::default();
        rules.memory_bytes = 1 << 50;
        let decide = |settings: &Settings, sizes: &[u64]| {
            decide_loading(&Sandbox::new(settings.clone()), &rules, sizes, 5 << 49)
        };
        assert!(decide(&settings, &[0; 2]).is_ok() && decide(&settings, &[0; 3]).is_err());
        settings.sandbox_command = vec!["env".into()];
        assert!(decide(&settings, &[0]).unwrap_err().contains("sandbox_command"));
    }
}
