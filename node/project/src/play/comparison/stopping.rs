//! Which tasks a comparison plays, when it stops, and what it concludes.

use std::collections::BTreeSet;
use std::time::Duration;

use ganglion_base::exit::Failure;
use ganglion_worker::{MadeTask, SCORE_ONE};
use serde::Serialize;

use super::interval::{Differences, Look};

/// A comparison without `--rounds` stops at this many tasks, to bound its memory.
const TASKS_MAX: usize = 50_000;
/// A round stops looking for new tasks after this many repeated ones in a row.
const REPEATS_MAX: usize = 500;
/// Entries that differ on 1 % of all tasks tie on this many only one time in twenty.
const TIES_ENOUGH: usize = 300;

/// Two entries, and the validator whose tasks they play.
pub(super) trait Contest {
    /// Draws a batch. Each `index` has another seed.
    async fn draw(&mut self, round: u32, index: u32) -> Result<Vec<MadeTask>, Failure>;

    /// Plays both entries, and returns their scores for each task in millionths, the user's first.
    /// There are none if the round is void or an entry has failed.
    async fn play(&mut self, round: u32, tasks: &[MadeTask]) -> Result<Vec<[i64; 2]>, Failure>;

    /// Returns for each entry whether it has failed, and plays no more.
    fn has_failed(&self) -> [bool; 2];

    /// Returns whether the entries' files have the same contents.
    fn is_copy(&self) -> bool;

    /// Returns by how much an entry must exceed one that has this score.
    fn margin(&self, score: f64) -> f64;

    /// Returns the time since the comparison began.
    fn elapsed(&self) -> Duration;
}

/// How long a comparison may go on.
#[derive(Clone, Copy, Debug)]
pub(super) enum Budget {
    /// Exactly these rounds are played, with the tasks that validators would draw.
    Rounds(u32),
    /// Rounds of `batch_size` new tasks are played until the result is clear or the time is over.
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

/// How the user's entry compares with the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Verdict {
    BetterByMargin,
    /// It is better, and the interval contains the margin.
    Better,
    BetterBelowMargin,
    /// The interval contains 0.
    Chance,
    Same,
    Worse,
}

/// The two entries' scores on each distinct task.
#[derive(Debug, Default)]
pub(super) struct Pairs {
    seen: BTreeSet<[u8; 32]>,
    scores: Vec<[f64; 2]>,
}

/// Identifies a task by its content, because many seeds draw the same row of a small data set.
fn identity(task: &MadeTask) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&(task.input.len() as u64).to_be_bytes());
    hasher.update(&task.input).update(&task.secret).finalize().into()
}

impl Pairs {
    fn add(&mut self, tasks: &[MadeTask], scores: &[[i64; 2]]) {
        for (task, pair) in tasks.iter().zip(scores) {
            if self.seen.insert(identity(task)) {
                self.scores.push(pair.map(|score| score as f64 / SCORE_ONE as f64));
            }
        }
    }

    pub(super) const fn count(&self) -> usize {
        self.scores.len()
    }

    /// Returns the mean score of the user's entry, and that of the other.
    pub(super) fn means(&self) -> [f64; 2] {
        let sum = |side: usize| self.scores.iter().map(|pair| pair[side]).sum::<f64>();
        [0, 1].map(|side| sum(side) / self.count().max(1) as f64)
    }

    /// Returns the differences for an interval that is valid although the play ended with `stop`.
    pub(super) fn differences(&self, stop: Stop) -> Differences {
        Differences::new(&self.scores, if stop == Stop::Decided { Look::Early } else { Look::Last })
    }

    /// Compares the interval with 0 and with `margin`.
    pub(super) fn verdict(&self, stop: Stop, margin: f64) -> Verdict {
        let differences = self.differences(stop);
        if self.scores.iter().all(|[own, other]| own == other) {
            Verdict::Same
        } else if differences.is_below(0.0) {
            Verdict::Worse
        } else if !differences.is_above(0.0) {
            Verdict::Chance
        } else if differences.is_above(margin) {
            Verdict::BetterByMargin
        } else if differences.is_below(margin) {
            Verdict::BetterBelowMargin
        } else {
            Verdict::Better
        }
    }

    /// Returns why further tasks would not change the verdict, if that is so.
    fn early_stop(&self, contest: &impl Contest, is_first_look: bool) -> Option<Stop> {
        match self.verdict(Stop::Decided, contest.margin(self.means()[1])) {
            Verdict::Same if is_first_look && contest.is_copy() => Some(Stop::SameFiles),
            Verdict::Same => (self.count() >= TIES_ENOUGH).then_some(Stop::Decided),
            Verdict::Better | Verdict::Chance => None,
            Verdict::BetterByMargin | Verdict::BetterBelowMargin | Verdict::Worse => {
                Some(Stop::Decided)
            }
        }
    }
}

/// Plays rounds, at least one, until `budget` or the result says to stop.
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
    for round in 1..=rounds {
        let tasks = contest.draw(round, 0).await?;
        pairs.add(&tasks, &contest.play(round, &tasks).await?);
        if contest.has_failed()[0] {
            return Ok(Stop::Failure);
        }
    }
    Ok(Stop::Rounds)
}

async fn play_until_clear(
    contest: &mut impl Contest,
    pairs: &mut Pairs,
    limit: Duration,
    batch_size: usize,
) -> Result<Stop, Failure> {
    let mut looked_at = 0;
    let mut round = 0;
    loop {
        round += 1;
        let began = contest.elapsed();
        let tasks = new_tasks(contest, pairs, round, limit, batch_size).await?;
        if tasks.is_empty() {
            return Ok(if contest.elapsed() < limit { Stop::NoNewTasks } else { Stop::Time });
        }
        pairs.add(&tasks, &contest.play(round, &tasks).await?);
        if contest.has_failed().contains(&true) {
            return Ok(Stop::Failure);
        }

        // A look takes time in proportion to all tasks so far, so it waits for a tenth more.
        if pairs.count() > looked_at + looked_at / 10 {
            if let Some(stop) = pairs.early_stop(contest, looked_at == 0) {
                return Ok(stop);
            }
            looked_at = pairs.count();
        }

        // A round is never cut short, so this ends with the round that is nearest to the limit.
        let now = contest.elapsed();
        if now + (now - began) / 2 >= limit {
            return Ok(Stop::Time);
        }
        if pairs.count() >= TASKS_MAX {
            return Ok(Stop::TaskLimit);
        }
    }
}

/// Draws up to `batch_size` tasks that have not been played, since repeated ones would use time and
/// tell nothing.
async fn new_tasks(
    contest: &mut impl Contest,
    pairs: &Pairs,
    round: u32,
    limit: Duration,
    batch_size: usize,
) -> Result<Vec<MadeTask>, Failure> {
    let mut tasks = Vec::new();
    let mut drawn = BTreeSet::new();
    let mut repeats = 0;
    for index in 0.. {
        for task in contest.draw(round, index).await? {
            let id = identity(&task);
            if pairs.seen.contains(&id) || !drawn.insert(id) {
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
