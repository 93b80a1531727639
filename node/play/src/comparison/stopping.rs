//! Which tasks a comparison runs, and when it stops.
//!
//! **Loads.** An entry that draws random numbers while it loads has the same luck on all tasks of
//! that load. Unless the subnet has `keep_loaded`, both entries are therefore loaded again after
//! the first round, and repeat up to 32 of its tasks. That happens five times, or only once if the
//! first round took over three seconds. If a score changes, the entries are loaded for each further
//! round, and the interval is widened to include Student's interval for the rounds' means, which
//! needs at least four rounds. If only a rare load changes the scores, this can miss it.
//!
//! **Time.** The first round may take up to `time_limit` for each entry, whatever `--compare-time`
//! says, and its repetition twice as long as it took. A later round is dropped for both entries
//! once the time is up and it has taken twice as long as any before it. The entry that held it up
//! is named, and the interval allows for its having lost that round's tasks.

use std::collections::BTreeSet;
use std::time::Duration;

use ganglion_base::exit::Failure;
use ganglion_worker::MadeTask;
use serde::Serialize;

use super::pairs::{Pairs, Side, Verdict};
use crate::distinct::task_id;

/// A comparison without `--rounds` stops at this many tasks, to bound its memory.
const TASKS_MAX: usize = 50_000;
/// A round stops looking for new tasks after this many repeated ones in a row.
const REPEATS_MAX: usize = 500;
/// Entries that differ on 1 % of all tasks tie on this many only one time in twenty.
const TIES_ENOUGH: usize = 300;
/// A load that tosses a coin gives the first load's scores this often in a row one time in 32.
const RELOADS_MAX: usize = 5;
/// No further reload begins after this long, so a model that loads slowly has only one.
const RELOADS_TIME: Duration = Duration::from_secs(3);
/// How many tasks a reloaded entry answers again.
const RELOAD_TASKS: usize = 32;
/// The largest difference, in millionths, that is put down to the rounding of floats.
const ROUNDING: i64 = 2;
/// A round may run past the limit until it has taken this many times as long as any before it.
/// Ordinary rounds therefore finish, and their results do not decide which of them count.
const OVERRUN: u32 = 2;

/// How a round ended.
pub(super) enum Round {
    /// Both scores for each task in millionths, the user's first. There are none if the round is
    /// void or an entry has failed.
    Scored(Vec<[i64; 2]>),
    /// This entry was running at the deadline. The round counts for neither.
    Unfinished(Side),
}

/// Two entries, and the validator whose tasks they run. A deadline counts from the beginning of
/// the comparison.
pub(super) trait Contest {
    /// Draws a batch. Each `index` has another seed.
    async fn draw(&mut self, round: u32, index: u32) -> Result<Vec<MadeTask>, Failure>;

    /// Runs both entries.
    async fn play(
        &mut self,
        round: u32,
        tasks: &[MadeTask],
        deadline: Option<Duration>,
    ) -> Result<Round, Failure>;

    /// Loads both entries again, and runs tasks of `round` without adding to their results.
    async fn replay(
        &mut self,
        round: u32,
        tasks: &[MadeTask],
        deadline: Duration,
    ) -> Result<Round, Failure>;

    /// Returns whether validators load an entry again for each round.
    fn validators_reload(&self) -> bool;

    /// Loads the entries again for each further round.
    async fn reload_always(&mut self);

    /// Returns for each entry whether it has failed, and runs no more.
    fn has_failed(&self) -> [bool; 2];

    /// Returns whether the entries have the same files.
    fn is_copy(&self) -> bool;

    /// Returns by how much an entry must exceed one that has this score.
    fn margin(&self, score: f64) -> f64;

    /// Returns the time since the comparison began.
    fn elapsed(&self) -> Duration;
}

/// How long a comparison may go on.
#[derive(Clone, Copy, Debug)]
pub(super) enum Budget {
    /// Exactly these rounds are run, with the tasks that validators would draw.
    Rounds(u32),
    /// After one ordinary round, rounds of `batch_size` new tasks are run until the result is
    /// clear or the time is over.
    Time { limit: Duration, batch_size: usize },
}

/// Why a comparison ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stop {
    Decided,
    SameFiles,
    Time,
    Rounds,
    NoNewTasks,
    TaskLimit,
    Failure,
}

/// Runs rounds, at least one, until `budget` or the result says to stop.
pub(super) async fn play(
    contest: &mut impl Contest,
    budget: Budget,
) -> Result<(Pairs, Stop), Failure> {
    let mut pairs = Pairs::default();
    let stop = match budget {
        Budget::Rounds(rounds) => play_rounds(contest, &mut pairs, rounds).await?,
        Budget::Time { limit, batch_size } => {
            play_until_clear(contest, &mut pairs, limit, batch_size).await?
        }
    };
    let has_failed = contest.has_failed().contains(&true);
    Ok((pairs, if has_failed { Stop::Failure } else { stop }))
}

async fn play_rounds(
    contest: &mut impl Contest,
    pairs: &mut Pairs,
    rounds: u32,
) -> Result<Stop, Failure> {
    let is_copy = contest.is_copy();
    for round in 1..=rounds {
        let tasks = contest.draw(round, 0).await?;
        if let Round::Scored(scores) = contest.play(round, &tasks, None).await? {
            let is_first = pairs.played() == 0 && !scores.is_empty();
            pairs.add(&tasks, &scores);
            if is_first && !is_copy {
                pairs.varies_by_load = varies_by_load(contest, round, &tasks, &scores).await?;
            }
        }
        if contest.has_failed()[0] {
            return Ok(Stop::Failure);
        }
    }
    Ok(if is_copy { Stop::SameFiles } else { Stop::Rounds })
}

async fn play_until_clear(
    contest: &mut impl Contest,
    pairs: &mut Pairs,
    limit: Duration,
    batch_size: usize,
) -> Result<Stop, Failure> {
    let mut looked_at = 0;
    let mut longest = Duration::ZERO;
    let mut round = 0;
    loop {
        round += 1;
        let began = contest.elapsed();
        let tasks = if round == 1 || pairs.varies_by_load {
            // The first round tests the limits, which takes a whole batch, with its repeats. A
            // further load is evidence even on old tasks, which a small stand-in soon needs.
            contest.draw(round, 0).await?
        } else {
            new_tasks(contest, pairs, round, limit, batch_size).await?
        };
        if tasks.is_empty() {
            return Ok(if contest.elapsed() < limit { Stop::NoNewTasks } else { Stop::Time });
        }

        // The first round shows whether the entries keep the subnet's limits, so it has only those.
        let deadline = (round > 1).then(|| limit.max(contest.elapsed() + longest * OVERRUN));
        let scores = match contest.play(round, &tasks, deadline).await? {
            Round::Scored(scores) => scores,
            Round::Unfinished(side) => {
                pairs.unfinished = Some((side, tasks.len()));
                return Ok(Stop::Time);
            }
        };
        let is_first = pairs.played() == 0 && !scores.is_empty();
        pairs.add(&tasks, &scores);
        if contest.has_failed().contains(&true) {
            return Ok(Stop::Failure);
        }
        if is_first && contest.is_copy() {
            return Ok(Stop::SameFiles);
        }

        // The local run ends with the round that is nearest to the limit.
        let time = contest.elapsed() - began;
        longest = longest.max(time);
        let is_over = |now: Duration| now + time / 2 >= limit;
        if is_first {
            let is_open = matches!(pairs.verdict(Stop::Time, 0.0), Verdict::Chance | Verdict::Same);
            if is_open && is_over(contest.elapsed()) {
                // A reload could only widen the interval, which contains 0 already.
                return Ok(Stop::Time);
            }
            pairs.varies_by_load = varies_by_load(contest, round, &tasks, &scores).await?;
            if pairs.varies_by_load {
                contest.reload_always().await;
            }
        }

        // A look takes time in proportion to all tasks so far, so it waits for a tenth more.
        if pairs.played() > looked_at + looked_at / 10 {
            if is_clear(pairs, contest) {
                return Ok(Stop::Decided);
            }
            looked_at = pairs.played();
        }
        if is_over(contest.elapsed()) {
            return Ok(Stop::Time);
        }
        if pairs.played() >= TASKS_MAX {
            return Ok(Stop::TaskLimit);
        }
    }
}

/// Returns whether further tasks would not change the verdict.
fn is_clear(pairs: &Pairs, contest: &impl Contest) -> bool {
    match pairs.verdict(Stop::Decided, contest.margin(pairs.means()[1])) {
        Verdict::Same => pairs.count() >= TIES_ENOUGH,
        Verdict::Better | Verdict::Chance => false,
        Verdict::BetterByMargin | Verdict::BetterBelowMargin | Verdict::Worse => true,
    }
}

/// Returns whether a new load fails to repeat the `scores` that `tasks` got.
///
/// An entry that draws random numbers while it loads is lucky or unlucky on all tasks of that load.
/// Validators average that out over their rounds, and so must a comparison.
async fn varies_by_load(
    contest: &mut impl Contest,
    round: u32,
    tasks: &[MadeTask],
    scores: &[[i64; 2]],
) -> Result<bool, Failure> {
    if !contest.validators_reload() {
        return Ok(false);
    }
    let tasks = &tasks[..tasks.len().min(RELOAD_TASKS)];
    let began = contest.elapsed();
    // All the time so far went into the round that is repeated.
    let patience = (began * OVERRUN).max(RELOADS_TIME);

    for _ in 0..RELOADS_MAX {
        let deadline = contest.elapsed() + patience;
        let Round::Scored(again) = contest.replay(round, tasks, deadline).await? else {
            return Ok(true);
        };
        let mut both = again.as_flattened().iter().zip(scores.as_flattened());
        if again.is_empty() || both.any(|(again, first)| (again - first).abs() > ROUNDING) {
            return Ok(true);
        }
        if contest.elapsed() >= RELOADS_TIME {
            break;
        }
    }
    Ok(false)
}

/// Draws up to `batch_size` tasks that have not been run, since repeated ones would use time and
/// tell nothing.
async fn new_tasks(
    contest: &mut impl Contest,
    pairs: &Pairs,
    round: u32,
    limit: Duration,
    batch_size: usize,
) -> Result<Vec<MadeTask>, Failure> {
    let mut tasks = Vec::new();
    let mut taken = BTreeSet::new();
    let mut repeats = 0;
    for index in 0.. {
        for task in contest.draw(round, index).await? {
            let id = task_id(&task);
            if pairs.has(&id) || !taken.insert(id) {
                repeats += 1;
            } else {
                repeats = 0;
                tasks.push(task);
            }
        }
        if tasks.len() >= batch_size || repeats >= REPEATS_MAX || contest.elapsed() >= limit {
            break;
        }
    }
    tasks.truncate(batch_size);
    Ok(tasks)
}
