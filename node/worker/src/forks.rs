//! The calls `keep_task` and `score_miner`, with which a scorer scores one miner's answers in a fork.

use std::pin::Pin;

use ganglion_base::json;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

use crate::INPUT_LABEL;
use crate::error::WorkerError;
use crate::handle::{MadeTask, WorkerHandle, time_left};
use crate::lines::printable;
use crate::protocol::Request;
use crate::queue::{CHUNKS_MAX, CallResult, Chunks, Class};
use crate::scoring::{Answer, Assessed};
use crate::values::{ERROR_CHARS_MAX, OUTPUT_LABEL, one_line, output, payload, read};

/// The bytes of answers for one `score_miner` call. A fork costs as much as passing on a few megabytes.
pub const FORK_BYTES: usize = 8 << 20;
/// The bytes that the result for one answer may take, with its reason, metrics and notes.
const RESULT_BYTES: usize = 40 * 1024;

/// `score_miner`: score one miner's answers in a process of their own.
#[derive(Debug, Serialize)]
pub(crate) struct ScoreMiner {
    uid: u16,
    hotkey: String,
    latency_ms: u64,
    concurrency: usize,
    pub(crate) deadline_ms: u64,
    tasks: Vec<u64>,
    /// They follow the call as lines of their own, so that the scorer can leave all parsing to the fork.
    #[serde(skip)]
    pub(crate) answers: Vec<String>,
}

/// What a chunk says about one answer, besides the result of `score`.
#[derive(Deserialize)]
struct Item {
    answer: usize,
    error: Option<String>,
}

#[derive(Deserialize)]
struct Ending {
    crash: Option<String>,
}

/// What the scorer made of one answer in a fork.
#[derive(Debug)]
pub struct ForkScore {
    /// The answer's position in the call.
    pub position: usize,
    /// Its score, reason and metrics.
    pub assessed: Assessed,
    /// The scorer's exception, if it raised one.
    pub error: Option<String>,
}

/// One step of a [`Fork`].
#[derive(Debug)]
pub enum ForkEvent {
    /// The scorer has begun.
    Started,
    /// These answers are scored.
    Scored(Vec<ForkScore>),
    /// The fork has finished or was cancelled, and its processes are gone.
    Ended,
    /// The fork ended early, for this reason.
    Crashed(String),
    /// The call failed.
    Failed(WorkerError),
}

/// A `score_miner` call that is under way. Dropping it cancels the call.
pub struct Fork {
    worker: WorkerHandle,
    /// `None` once it has ended or is cancelled.
    call: Option<Pin<Box<dyn Future<Output = CallResult> + Send>>>,
    result: Option<CallResult>,
    chunks: mpsc::Receiver<Box<RawValue>>,
    /// For each answer, why the scorer did not get it.
    refusals: Vec<Option<String>>,
    deadline: Instant,
}

impl std::fmt::Debug for Fork {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Fork").finish_non_exhaustive()
    }
}

impl WorkerHandle {
    /// Gives the scorer a task for this epoch's forks, which name it by `key`.
    ///
    /// # Errors
    /// Any [`WorkerError`] but `Busy`.
    pub async fn keep_task(
        &self,
        key: u64,
        task: MadeTask,
        deadline: Instant,
    ) -> Result<(), WorkerError> {
        let input = payload(INPUT_LABEL, task.input, self.payloads().input)?;
        let secret = payload("the secret", task.secret, self.payloads().secret())?;
        let request = Request::KeepTask { key, input, secret };
        self.call(request, time_left(deadline), Class::Round, None).await.map(drop)
    }

    /// Scores the `answers` of one miner in a fork, up to `concurrency` at once. Each comes with the
    /// key of its task.
    pub fn score_miner(
        &self,
        hotkey: String,
        answers: Vec<(u64, Answer)>,
        concurrency: usize,
        deadline: Instant,
    ) -> Fork {
        let (uid, latency_ms) = answers.first().map_or((0, 0), |(_, it)| (it.uid, it.latency_ms));
        let check = |output| {
            let text = one_line(OUTPUT_LABEL, output, self.payloads().output)?;
            json::check(&text)
                .map(|()| text)
                .map_err(|_| WorkerError::NotJson { what: OUTPUT_LABEL })
        };
        let (tasks, answers, refusals): (_, Vec<_>, _) = answers
            .into_iter()
            .map(|(task, answer)| {
                let (text, refusal) = output(answer, check);
                (task, text.unwrap_or_else(|| "null".into()), refusal)
            })
            .collect();

        let (sender, chunks) = mpsc::channel(CHUNKS_MAX);
        let sink = Chunks { sender, bytes: 0, bytes_max: RESULT_BYTES * answers.len() };
        let turn =
            ScoreMiner { uid, hotkey, latency_ms, concurrency, deadline_ms: 0, tasks, answers };
        let worker = self.clone();
        let call = async move {
            let request = Request::ScoreMiner(turn);
            worker.call(request, time_left(deadline), Class::Round, Some(sink)).await
        };
        let call = Some(Box::pin(call) as _);
        Fork { worker: self.clone(), call, result: None, chunks, refusals, deadline }
    }
}

impl Fork {
    /// Has the scorer end the fork. The scores that are on their way still arrive.
    pub fn cancel(&mut self) {
        self.call = None;
    }

    /// Returns the next event. Any but `Started` and `Scored` is the last. Cancel safe.
    pub async fn next(&mut self) -> ForkEvent {
        loop {
            tokio::select! {
                biased;
                Some(result) = async { Some(self.call.as_mut()?.await) } => {
                    self.call = None;
                    self.result = Some(result);
                }
                // The channel closes once the worker has answered, also a cancelled call.
                chunk = self.chunks.recv() => match chunk {
                    Some(chunk) => return self.read_chunk(&chunk).unwrap_or_else(ForkEvent::Failed),
                    None => break,
                },
                () = sleep_until(self.deadline) => break,
            }
        }

        if let Some(call) = self.call.take() {
            self.result = Some(call.await);
        }
        match self.result.take().map(|result| read("score_miner", &result?)) {
            None | Some(Ok(Ending { crash: None })) => ForkEvent::Ended,
            Some(Ok(Ending { crash: Some(reason) })) => ForkEvent::Crashed(shown(&reason)),
            Some(Err(error)) => ForkEvent::Failed(error),
        }
    }

    fn read_chunk(&self, chunk: &RawValue) -> Result<ForkEvent, WorkerError> {
        let results: Vec<Box<RawValue>> = read("score_miner", chunk.get())?;
        if results.is_empty() {
            return Ok(ForkEvent::Started);
        }

        let mut scores = Vec::new();
        for result in results {
            // The fork has run the miner's answers, which may have spoiled what it writes.
            let Ok(Item { answer: position, error }) = read("score_miner", result.get()) else {
                continue;
            };
            let Some(refusal) = self.refusals.get(position) else { continue };
            let Ok(mut assessed) = self.worker.read_scores(result.get(), 1) else { continue };
            if refusal.is_some() {
                assessed.1 = vec![refusal.clone()];
            }
            scores.push(ForkScore { position, assessed, error: error.as_deref().map(shown) });
        }
        Ok(ForkEvent::Scored(scores))
    }
}

fn shown(text: &str) -> String {
    printable(text.as_bytes(), ERROR_CHARS_MAX)
}
