//! From the participant's jobs to the worker's calls, and back.
//!
//! One task takes jobs off a bounded queue and runs each on its own, so that a slow model holds up
//! nothing else. The worker's handle bounds the calls under way.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use futures::future::join_all;
use futures::{StreamExt as _, stream};
use ganglion_p2p::Handle as Network;
use ganglion_subnet::{Caller, Feedback, Input, Job, JobId, Response};
use ganglion_types::{Digest, Hotkey, Payload};
use tokio::sync::{Semaphore, mpsc};

use crate::blobs::Blobs;
use crate::driver::Driver;
use crate::view::View;
use crate::worker::protocol::{Caller as WorkerCaller, Feedback as WorkerFeedback, FieldRow};
use crate::worker::{Answer, MadeTask, WorkerHandle};
use crate::workers::Workers;

/// Jobs that wait. An epoch has one of each kind, and one answer job per validator.
pub const JOBS_MAX: usize = 512;
/// Calls of one job under way; the worker's own queue holds 256.
const CALLS: usize = 32;
/// Blobs of miners' answers fetched at once: half of the requests that the network has under way.
const FETCHES: usize = 128;
/// Of these, of one miner.
const FETCHES_EACH: usize = 8;
/// Bytes of the blobs of one round's answers. Each miner has an equal part, so that none crowds out others.
const ANSWER_BLOBS: usize = 256 * 1024 * 1024;
/// Bytes that all payloads of one item may take in line: with their frames below the item's limit.
const SHARED_BYTES: usize = ganglion_types::limits::ITEM_BYTES / 2;
/// Rounds whose secrets are kept.
const ROUNDS: usize = 4;

/// Everything a job may need.
#[derive(Clone, Debug)]
struct Bench {
    workers: Workers,
    driver: Driver,
    network: Network,
    blobs: Blobs,
    made: Arc<Mutex<Rounds<Arc<Vec<MadeTask>>>>>,
    view: View,
}

/// What the last rounds keep, oldest first. Numbers of jobs say nothing of their order: a participant that is taken up
/// again, after its disk was full, counts from the start.
#[derive(Debug)]
struct Rounds<T>(VecDeque<(JobId, T)>);

impl<T> Default for Rounds<T> {
    fn default() -> Self {
        Self(VecDeque::new())
    }
}

impl<T> Rounds<T> {
    fn keep(&mut self, job: JobId, made: T) {
        self.0.push_back((job, made));
        if self.0.len() > ROUNDS {
            self.0.pop_front();
        }
    }

    /// Of the newest with this number.
    fn of(&self, job: JobId) -> Option<&T> {
        self.0.iter().rev().find(|(kept, _)| *kept == job).map(|(_, made)| made)
    }
}

/// What all calls of one batch have in common.
#[derive(Clone, Copy, Debug)]
struct Call<'a> {
    worker: &'a WorkerHandle,
    caller: &'a Caller,
    deadline: Instant,
    /// Bytes that an answer may take in line.
    inline: usize,
}

/// What all fetches of one round's answers have in common.
#[derive(Clone, Copy, Debug)]
struct Fetching<'a> {
    places: &'a Semaphore,
    /// Fetches from one miner at once.
    each: usize,
    /// Bytes of blobs that one miner may have fetched.
    bytes: u64,
    deadline: tokio::time::Instant,
}

/// Runs jobs until the queue closes.
pub async fn run(
    mut jobs: mpsc::Receiver<Job>,
    workers: Workers,
    driver: Driver,
    network: Network,
    blobs: Blobs,
    view: View,
) {
    let bench = Bench { workers, driver, network, blobs, made: Arc::default(), view };
    while let Some(job) = jobs.recv().await {
        tokio::spawn(bench.clone().run(job));
    }
}

impl Bench {
    async fn run(self, job: Job) {
        let since = self.view.read(|view| view.suspensions);
        let done = match job {
            Job::MakeTasks { job, seed, round, count } => {
                let inputs = self.make_tasks(job, seed, round, count).await;
                Input::TasksMade { job, inputs }
            }
            Job::Forward { job, caller, inputs, deadline_ms } => {
                let limit = Duration::from_millis(deadline_ms);
                let outputs = self.forward(&caller, &inputs, limit).await;
                Input::Forwarded { job, outputs }
            }
            Job::Score { job, made, responses, deadline_ms } => {
                let limit = Duration::from_millis(deadline_ms);
                let scores = self.score(made, &responses, limit).await;
                Input::Scored { job, scores }
            }
            Job::Fetch { job, .. } => Input::Fetched { job, outputs: Vec::new() },
            Job::Feedback(feedback) => return self.feedback(&feedback).await,
        };
        hand_over(&self.driver, &self.view, since, done);
    }

    async fn make_tasks(&self, job: JobId, seed: Digest, round: u32, count: u32) -> Vec<Payload> {
        let Some(worker) = self.workers.scorer() else {
            tracing::warn!("no worker: this validator asks nothing; configure one under [worker]");
            return Vec::new();
        };
        let made = match worker.make_tasks(*seed.as_bytes(), round.into(), count).await {
            Ok(made) => made,
            Err(error) => {
                tracing::warn!(%error, "the worker made no tasks");
                return Vec::new();
            }
        };
        let inline = SHARED_BYTES / made.len().max(1);
        let inputs: Result<Vec<Payload>, _> =
            made.iter().map(|task| self.blobs.wrap(task.input.clone(), inline)).collect();
        let mut rounds = self.made.lock().unwrap_or_else(PoisonError::into_inner);
        rounds.keep(job, Arc::new(made));
        inputs.unwrap_or_else(|error| {
            tracing::warn!(%error, "a task cannot be sent");
            Vec::new()
        })
    }

    async fn forward(&self, caller: &Caller, inputs: &[Payload], limit: Duration) -> Vec<Payload> {
        let Some(worker) = self.workers.running() else {
            tracing::warn!("no worker: this miner answers nothing; configure one under [worker]");
            return Vec::new();
        };
        // One item holds the answers to every validator.
        let state = self.view.state();
        let validators = state.participants().filter(|(_, seat)| seat.permit).count().max(1);
        let inline = SHARED_BYTES / (validators * inputs.len().max(1));
        let call = Call { worker, caller, deadline: Instant::now() + limit, inline };
        let calls: Vec<_> = inputs.iter().map(|input| self.forward_one(call, input)).collect();
        stream::iter(calls).buffered(CALLS).collect().await
    }

    async fn forward_one(&self, call: Call<'_>, input: &Payload) -> Payload {
        let Call { worker, caller, deadline, inline } = call;
        let input = match self.blobs.unwrap(input, caller.hotkey, &self.network).await {
            Ok(input) => input,
            Err(error) => {
                tracing::debug!(%error, "a task's input is missing");
                return Payload::EMPTY;
            }
        };
        let left = deadline.saturating_duration_since(Instant::now());
        match worker.forward(input, Some(worker_caller(caller)), left).await {
            Ok(output) => self.blobs.wrap(output, inline).unwrap_or(Payload::EMPTY),
            Err(error) => {
                tracing::debug!(%error, "no answer from the worker");
                Payload::EMPTY
            }
        }
    }

    async fn score(
        &self,
        made: JobId,
        responses: &[Response],
        limit: Duration,
    ) -> Vec<(Hotkey, Vec<Option<i64>>)> {
        let tasks = {
            let rounds = self.made.lock().unwrap_or_else(PoisonError::into_inner);
            rounds.of(made).cloned()
        };
        let (Some(worker), Some(tasks)) = (self.workers.running(), tasks) else {
            return Vec::new();
        };
        let (started, limit) = (tokio::time::Instant::now(), limit.max(Duration::from_secs(1)));
        let answers = self.answers(responses, tasks.len(), started + limit / 2).await;
        let calls = tasks.iter().zip(answers);
        let calls: Vec<_> = calls.map(|(task, answers)| score_one(worker, task, answers)).collect();
        let all = stream::iter(calls).buffered(CALLS).collect::<Vec<Vec<Option<i64>>>>();
        let Ok(by_task) = tokio::time::timeout_at(started + limit, all).await else {
            tracing::warn!("the scorer was too slow: this round counts nothing");
            return Vec::new();
        };
        let column = |at: usize| {
            by_task.iter().map(|scores| scores.get(at).copied().flatten()).collect::<Vec<_>>()
        };
        responses.iter().enumerate().map(|(at, response)| (response.hotkey, column(at))).collect()
    }

    /// The answers of all miners to each task, in the order of `responses`. Miners are asked side by side, and
    /// what one of them did not give by the deadline is no answer: nobody can hold up the others' scores.
    async fn answers(
        &self,
        responses: &[Response],
        tasks: usize,
        deadline: tokio::time::Instant,
    ) -> Vec<Vec<Answer>> {
        let (miners, places) = (responses.len().max(1), Semaphore::new(FETCHES));
        let each = (FETCHES / miners).clamp(1, FETCHES_EACH);
        let bytes = (ANSWER_BLOBS / miners) as u64;
        let fetching = Fetching { places: &places, each, bytes, deadline };
        let miners = responses.iter().map(|response| self.answers_of(response, tasks, fetching));
        let miners = join_all(miners).await;
        let mut miners: Vec<_> = miners.into_iter().map(Vec::into_iter).collect();
        (0..tasks).map(|_| miners.iter_mut().filter_map(Iterator::next).collect()).collect()
    }

    /// One miner's answers, one for each task.
    async fn answers_of(
        &self,
        response: &Response,
        tasks: usize,
        fetching: Fetching<'_>,
    ) -> Vec<Answer> {
        let mut room = fetching.bytes;
        let mut answers = Vec::with_capacity(tasks);
        while answers.len() < tasks {
            let some = answers.len()..tasks.min(answers.len() + fetching.each);
            let some =
                some.map(|at| self.answer(response, offered(response, at, &mut room), fetching));
            answers.extend(join_all(some).await);
        }
        answers
    }

    /// One miner's answer to one task, its blob fetched.
    async fn answer(
        &self,
        response: &Response,
        offered: Result<&Payload, &'static str>,
        fetching: Fetching<'_>,
    ) -> Answer {
        let fetched = match offered {
            Ok(Payload::Inline(bytes)) => Ok(bytes.clone()),
            Ok(blob) => self.fetch(blob, response.hotkey, fetching).await,
            Err(reason) => Err(reason.to_owned()),
        };
        let (output, error) = match fetched {
            Ok(output) => (Some(output), None),
            Err(reason) => (None, Some(reason)),
        };
        Answer { uid: response.uid.get(), output, latency_ms: response.latency_ms, error }
    }

    async fn fetch(
        &self,
        blob: &Payload,
        miner: Hotkey,
        fetching: Fetching<'_>,
    ) -> Result<Vec<u8>, String> {
        let bytes = async {
            let _place = fetching.places.acquire().await;
            self.blobs.unwrap(blob, miner, &self.network).await
        };
        match tokio::time::timeout_at(fetching.deadline, bytes).await {
            Ok(bytes) => bytes.map_err(|error| error.to_string()),
            Err(_) => Err("the answer was not given in time".into()),
        }
    }

    async fn feedback(&self, feedback: &Feedback) {
        let Some(worker) = self.workers.running() else { return };
        if let Some(told) = worker_feedback(feedback)
            && let Err(error) = worker.feedback(told).await
        {
            tracing::debug!(%error, "the worker took no feedback");
        }
    }
}

/// Tells the participant what it asked for, if it is still the one that asked: one that was taken up again counts its jobs from
/// the start, and would take this for the answer to another.
fn hand_over(driver: &Driver, view: &View, since: u32, done: Input) {
    if view.read(|view| view.suspensions) == since {
        driver.input(done);
    }
}

/// What a miner answered to a task, if its blob still has room among those of the same miner.
fn offered<'a>(
    response: &'a Response,
    at: usize,
    room: &mut u64,
) -> Result<&'a Payload, &'static str> {
    let payload = response.outputs.get(at).filter(|payload| !payload.is_empty());
    let payload = payload.ok_or("no answer")?;
    if let Payload::Blob { size, .. } = payload {
        *room = room.checked_sub(*size).ok_or("the answers are too long together")?;
    }
    Ok(payload)
}

async fn score_one(
    worker: &WorkerHandle,
    task: &MadeTask,
    answers: Vec<Answer>,
) -> Vec<Option<i64>> {
    let many = answers.len();
    let scored = worker.score(task.input.clone(), task.secret.clone(), answers).await;
    scored.unwrap_or_else(|error| {
        tracing::warn!(%error, "the scorer failed on a task");
        vec![None; many]
    })
}

fn worker_caller(caller: &Caller) -> WorkerCaller {
    WorkerCaller {
        hotkey: caller.hotkey.to_string(),
        uid: Some(caller.uid.get()),
        stake: caller.stake,
        permit: caller.permit,
    }
}

/// Fractions of 65535 as the worker's protocol wants them.
fn share(value: u16) -> f64 {
    f64::from(value) / f64::from(u16::MAX)
}

fn worker_feedback(feedback: &Feedback) -> Option<WorkerFeedback> {
    let own = feedback.field.iter().find(|standing| standing.uid == feedback.uid)?;
    // What validators think of a miner, in common: its weight against the best one's.
    let best = feedback.field.iter().map(|standing| standing.consensus).max().unwrap_or(0);
    let score = |consensus: u16| (best > 0).then(|| f64::from(consensus) / f64::from(best));
    let row = |standing: &ganglion_subnet::Standing| FieldRow {
        uid: standing.uid.get(),
        hotkey: standing.hotkey.to_string(),
        score: score(standing.consensus),
        incentive: share(standing.incentive),
        rank: standing.rank.into(),
    };
    Some(WorkerFeedback {
        epoch: feedback.epoch,
        uid: own.uid.get(),
        incentive: share(own.incentive),
        rank: own.rank.into(),
        consensus_weight: share(own.consensus),
        score: score(own.consensus),
        field: feedback.field.iter().map(row).collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metrics::fixture::{genesis, hotkey};

    #[test]
    fn what_was_asked_before_the_disk_was_full_is_no_answer_after_it() {
        let (driver, mail) = Driver::channel();
        let view = View::new(hotkey(1), genesis(true));
        let done = |inputs| Input::TasksMade { job: JobId(1), inputs };
        hand_over(&driver, &view, 0, done(Vec::new()));
        assert_eq!(mail.try_iter().count(), 1);
        view.update(|view| view.suspensions += 1);
        hand_over(&driver, &view, 0, done(Vec::new()));
        assert_eq!(mail.try_iter().count(), 0);
    }

    #[test]
    fn a_participant_that_counts_anew_finds_its_round() {
        let mut rounds = Rounds::default();
        (40..50).for_each(|job| rounds.keep(JobId(job), "before"));
        rounds.keep(JobId(1), "after");
        assert_eq!(rounds.of(JobId(1)), Some(&"after"));
        (2..=49).for_each(|job| rounds.keep(JobId(job), "after"));
        assert_eq!(rounds.of(JobId(49)), Some(&"after"));
        assert_eq!((rounds.of(JobId(1)), rounds.0.len()), (None, ROUNDS));
    }
}
