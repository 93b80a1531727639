//! Runs the user's entry against another on the same tasks, and says whether it is better.
//!
//! `stopping` chooses the tasks and ends the local run, `pairs` keeps the scores, `interval` has
//! the statistics, and `report` the words. `docs/spec/sandbox.md`, "Comparing two entries",
//! describes the method.

pub(super) mod interval;
mod pairs;
mod report;
mod stopping;
#[cfg(test)]
mod tests;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_api::fixed_set::least_gain;
use ganglion_base::exit::Failure;
use ganglion_consensus::ledger::score_to_exceed;
use ganglion_package::{Progress, scratch};
use ganglion_sandbox::Sandbox;
use ganglion_sandbox::archive::{self, list_submission};
use ganglion_worker::{MadeTask, Role, SCORE_ONE, WorkerHandle};
use tokio::time::{Instant, timeout_at};

use self::pairs::Side;
use self::report::Finding;
use self::stopping::{Budget, Contest, Round};
use super::evaluating::{Arena, Loading};
use super::plan::Plan;
use super::starting::spawn;
use super::submission::Contestant;

pub use self::report::Comparison;

/// The entry with which the user's is compared.
#[derive(Clone, Debug)]
pub struct Rival {
    /// Its files.
    pub files: RivalFiles,
    /// The epochs for which the current leader has led, over which the margin may have fallen.
    pub lead_epochs: u64,
    /// How long to compare, unless the plan has a number of rounds.
    pub time: Duration,
}

/// Where a rival's files come from.
#[derive(Clone, Debug)]
pub enum RivalFiles {
    /// The directory into which the leader was downloaded.
    Leader(PathBuf),
    /// A file or directory as `submit` takes it, or the archive of a submission.
    Given(PathBuf),
}

impl Rival {
    /// Returns what reports call it.
    pub(super) const fn name(&self) -> &'static str {
        match self.files {
            RivalFiles::Leader(_) => "leader",
            RivalFiles::Given(_) => "other",
        }
    }

    fn contestant(&self, scratch: &Path, plan: &Plan) -> Result<Contestant, Failure> {
        match &self.files {
            RivalFiles::Leader(dir) => Ok(Contestant::unpacked(dir.clone())),
            RivalFiles::Given(path) => {
                let unpacked = scratch.join("archive");
                let path = if unpacks_exactly(path, &unpacked) { &unpacked } else { path };
                Contestant::packed(path, scratch.join("other"), plan)
            }
        }
    }
}

fn hash_file(path: &Path) -> Option<blake3::Hash> {
    Some(blake3::Hasher::new().update_reader(File::open(path).ok()?).ok()?.finalize())
}

/// Unpacks `path` into `dir` if it is a submission's archive, as the explorer offers it. An entry
/// can itself be a tar file, such as a model's weights, but that would not pack to the same bytes.
fn unpacks_exactly(path: &Path, dir: &Path) -> bool {
    if !path.is_file() || path.extension().is_none_or(|kind| kind != "tar") {
        return false;
    }
    let size = path.metadata().map_or(0, |metadata| metadata.len());
    let mut repacked = blake3::Hasher::new();
    File::open(path).is_ok_and(|file| archive::unpack(file, dir, size).is_ok())
        && archive::pack(dir, &mut repacked, size).is_ok()
        && hash_file(path) == Some(repacked.finalize())
}

/// Returns the name and the hash of each file of an unpacked entry. Among several files, the names
/// decide which one a runner loads. A single file's name is left out, since a copy is often renamed.
fn contents(dir: &Path) -> Option<Vec<(Option<String>, blake3::Hash)>> {
    let mut names = list_submission(dir).ok()?.files;
    names.sort();
    let has_several = names.len() > 1;
    let describe = |name: String| {
        let hash = hash_file(&dir.join(&name))?;
        Some((has_several.then_some(name), hash))
    };
    names.into_iter().map(describe).collect()
}

/// Evaluates `own` and `rival` in the sandbox on the same tasks. Returns the rival's results, and
/// how the two compare.
///
/// # Errors
/// If the validator or this machine fails. An entry's own failure is in its results.
pub async fn compare(
    plan: &mut Plan,
    sandbox: &Sandbox,
    own: &mut Contestant,
    rival: &Rival,
    progress: &mut dyn Progress,
) -> Result<(Contestant, Comparison), Failure> {
    let scratch = scratch()?;
    let mut other = rival.contestant(scratch.path(), plan)?;

    let validator = spawn(plan, Role::Validator, &plan.validator)?;
    let entries = [own, &mut other];
    let played = Box::pin(play(plan, &validator, sandbox, entries, rival, progress)).await;
    validator.stop().await;
    Ok((other, played?))
}

async fn play(
    plan: &mut Plan,
    validator: &WorkerHandle,
    sandbox: &Sandbox,
    entries: [&mut Contestant; 2],
    rival: &Rival,
    progress: &mut dyn Progress,
) -> Result<Comparison, Failure> {
    let batch_size = plan.task.batch_size as usize;
    let budget = plan.rounds.map_or(Budget::Time { limit: rival.time, batch_size }, Budget::Rounds);
    let arena = Arena::open(plan, validator, sandbox, progress).await?;
    let mut contest = Sandboxed {
        arena,
        entries,
        may_pause: [matches!(budget, Budget::Time { .. }); 2],
        lead_epochs: rival.lead_epochs,
        began: Instant::now(),
        progress,
    };

    let (pairs, stop) = stopping::play(&mut contest, budget).await?;
    let time = contest.elapsed();
    let finding = Finding::of(&pairs, stop, contest.margin(pairs.means()[1]));

    let [own, other] = contest.entries;
    own.resident.unload().await;
    other.resident.unload().await;
    Ok(Comparison {
        name: rival.name(),
        finding,
        stop,
        time,
        problem: if own.has_failed() { None } else { other.problem() },
        own_problem: own.problem(),
        lost_round: own.lost_round.clone().or_else(|| other.lost_round.clone()),
    })
}

/// Two entries that run in the sandbox.
struct Sandboxed<'a> {
    arena: Arena<'a>,
    entries: [&'a mut Contestant; 2],
    /// Whether each may stay loaded between rounds, although validators would load it again.
    may_pause: [bool; 2],
    lead_epochs: u64,
    began: Instant,
    progress: &'a mut dyn Progress,
}

/// Gives `entry` its turn, after which it stays loaded if it `may_pause`. An entry that fails while
/// it is restricted in that way repeats the turn, and runs all further ones, as on a validator.
async fn turn(
    arena: &Arena<'_>,
    entry: &mut Contestant,
    (round, tasks): (u32, &[MadeTask]),
    may_pause: &mut bool,
    progress: &mut dyn Progress,
) -> Result<(), Failure> {
    if *may_pause {
        *may_pause = Box::pin(arena.turn(entry, round, tasks, Loading::Once, progress)).await?;
    }
    if !*may_pause {
        Box::pin(arena.turn(entry, round, tasks, Loading::AsValidators, progress)).await?;
    }
    Ok(())
}

/// Pairs the scores of the entries' last round.
fn last_scores(entries: [&Contestant; 2]) -> Round {
    if entries.iter().any(|entry| entry.has_failed()) {
        return Round::Scored(Vec::new());
    }
    let [own, other] = entries.map(|entry| entry.scores.last().into_iter().flatten());
    Round::Scored(own.zip(other).map(|(own, other)| [*own, *other]).collect())
}

impl Contest for Sandboxed<'_> {
    async fn draw(&mut self, round: u32, index: u32) -> Result<Vec<MadeTask>, Failure> {
        self.arena.draw(round, index).await
    }

    async fn play(
        &mut self,
        round: u32,
        tasks: &[MadeTask],
        deadline: Option<Duration>,
    ) -> Result<Round, Failure> {
        self.arena.check_environment().await?;
        for (at, side) in [Side::Own, Side::Other].into_iter().enumerate() {
            // The first round is always run as on a validator, to show whether the entry keeps
            // the limits. After it, loading a large model each time would leave few tasks to compare.
            let may_pause = if round > 1 { &mut self.may_pause[at] } else { &mut false };
            let turn =
                turn(&self.arena, self.entries[at], (round, tasks), may_pause, self.progress);
            let played = match deadline {
                Some(deadline) => timeout_at(self.began + deadline, turn).await,
                None => Ok(turn.await),
            };
            let Ok(played) = played else {
                self.entries.iter_mut().for_each(|entry| entry.drop_scores_of(round));
                return Ok(Round::Unfinished(side));
            };
            played?;
        }

        if round == 1 && self.arena.plan.rounds.is_none() {
            self.entries[0].settle();
        }
        Ok(last_scores([self.entries[0], self.entries[1]]))
    }

    async fn replay(
        &mut self,
        round: u32,
        tasks: &[MadeTask],
        deadline: Duration,
    ) -> Result<Round, Failure> {
        let mut copies = self.entries.each_ref().map(|it| Contestant::unpacked(it.dir.clone()));
        for (at, side) in [Side::Own, Side::Other].into_iter().enumerate() {
            self.entries[at].resident.unload().await;
            let may_pause = &mut self.may_pause[at];
            let turn = turn(&self.arena, &mut copies[at], (round, tasks), may_pause, self.progress);
            let Ok(played) = timeout_at(self.began + deadline, turn).await else {
                return Ok(Round::Unfinished(side));
            };
            played?;
            // The next round can use this load.
            std::mem::swap(&mut self.entries[at].resident, &mut copies[at].resident);
        }
        Ok(last_scores(copies.each_ref()))
    }

    fn validators_reload(&self) -> bool {
        !self.arena.plan.competition.keep_loaded
    }

    async fn reload_always(&mut self) {
        self.may_pause = [false; 2];
        for entry in &mut self.entries {
            entry.resident.unload().await;
        }
    }

    fn has_failed(&self) -> [bool; 2] {
        self.entries.each_ref().map(|entry| entry.has_failed())
    }

    fn is_copy(&self) -> bool {
        let [own, other] = self.entries.each_ref().map(|entry| contents(&entry.dir));
        own.is_some() && own == other
    }

    fn margin(&self, score: f64) -> f64 {
        margin(self.arena.plan, self.lead_epochs, score)
    }

    fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }
}

/// Returns by how much the ledger requires a challenger to exceed a leader with this score.
fn margin(plan: &Plan, lead_epochs: u64, score: f64) -> f64 {
    let provable = least_gain(plan.test_size(), score);
    let score = (score * SCORE_ONE as f64).round() as u32;
    let needed = score_to_exceed(&plan.rules.extensions, plan.task.score_power, lead_epochs, score);
    provable.max(f64::from(needed.saturating_sub(score)) / SCORE_ONE as f64)
}
