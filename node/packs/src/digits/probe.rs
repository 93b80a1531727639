//! Measures the accuracy of a miner's worker on images that validators never use.

use std::time::Duration;

use futures::StreamExt;
use tokio::time::Instant;

use super::data::Example;
use super::draw;
use super::workers::{TaskInput, TaskLabel};
use ganglion_worker::{WorkerError, WorkerHandle};

/// Number of variants per image that keeps the error of the measured accuracy near one percentage
/// point.
pub const DRAWS_PER_IMAGE: u32 = 4;

/// Number of calls in flight: enough to keep a worker busy, and far below its queue capacity.
const CONCURRENCY: usize = 8;
/// Timeout for one answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(10);

/// Outcome of a probe.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Accuracy {
    /// Number of correct answers.
    pub correct: u32,
    /// Number of images sent.
    pub total: u32,
    /// Number of images without an answer. They count as wrong.
    pub unanswered: u32,
    /// The latency of each answer, in ascending order. It includes time spent queued.
    pub latencies: Vec<Duration>,
    /// The error of the first unanswered image.
    pub first_error: Option<WorkerError>,
}

impl Accuracy {
    /// Returns the share of correct answers, 0 to 1.
    pub fn ratio(&self) -> f64 {
        f64::from(self.correct) / f64::from(self.total.max(1))
    }

    /// Returns the given latency percentile, or `None` if there were no answers.
    pub fn latency(&self, percent: usize) -> Option<Duration> {
        let last = self.latencies.len().checked_sub(1)?;
        self.latencies.get(last * percent.min(100) / 100).copied()
    }
}

impl std::fmt::Display for Accuracy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:.1}% ({} of {})", self.ratio() * 100.0, self.correct, self.total)
    }
}

/// Sends the worker `draws_per_image` variants of every image in the probe split, with the shift
/// and noise that validators use. Equal seeds give equal images.
///
/// # Errors
/// Fails if the worker is not ready within its `hello` timeout, or stops during the probe. Other
/// failed calls count as unanswered.
pub async fn accuracy_probe(
    handle: &WorkerHandle,
    draws_per_image: u32,
    seed: [u8; 32],
) -> Result<Accuracy, WorkerError> {
    handle.ready(handle.limits().hello).await?;
    let asked = draw::probe(&seed, draws_per_image);
    let asked = futures::stream::iter(asked).map(|example| ask(handle, example));
    let mut asked = asked.buffer_unordered(CONCURRENCY);
    let mut accuracy = Accuracy::default();
    while let Some((result, latency)) = asked.next().await {
        accuracy.total += 1;
        match result {
            Ok(right) => {
                accuracy.correct += u32::from(right);
                accuracy.latencies.push(latency);
            }
            Err(WorkerError::Stopped) => return Err(WorkerError::Stopped),
            Err(error) => {
                accuracy.unanswered += 1;
                accuracy.first_error.get_or_insert(error);
            }
        }
    }
    accuracy.latencies.sort_unstable();
    Ok(accuracy)
}

async fn ask(handle: &WorkerHandle, example: Example) -> (Result<bool, WorkerError>, Duration) {
    let started = Instant::now();
    let input = serde_json::to_vec(&TaskInput::from(&example.image));
    let result = match input {
        Ok(input) => handle.forward(input, None, ANSWER_TIMEOUT).await,
        Err(_) => Err(WorkerError::NotJson { what: "the input" }),
    };
    let is_right = |output: Vec<u8>| {
        let answer = serde_json::from_slice::<TaskLabel>(&output);
        answer.is_ok_and(|answer| answer.label == example.label)
    };
    (result.map(is_right), started.elapsed())
}
