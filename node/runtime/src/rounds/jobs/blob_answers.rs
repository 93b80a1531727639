//! Round format 1: fetches the answers that travel as blobs, before they are scored.

use futures::future::join_all;
use ganglion_subnet::Response;
use ganglion_types::Payload;
use ganglion_worker::Answer;
use tokio::sync::Semaphore;

use super::JobContext;
use crate::rounds::blobs::BatchReader;

/// Maximum number of concurrent fetches of answer blobs: half of the network's limit on requests in
/// flight.
const FETCHES: usize = 128;
/// Maximum number of concurrent blob fetches from one miner.
const FETCHES_PER_MINER: usize = 8;
/// Maximum total size in bytes of one round's answer blobs. Each miner gets an equal share, so that
/// none can crowd out the others.
const ANSWER_BLOBS: usize = 256 * 1024 * 1024;

/// The limits shared by all blob fetches of one round.
#[derive(Clone, Copy, Debug)]
struct FetchLimits<'a> {
    permits: &'a Semaphore,
    /// Maximum number of concurrent fetches from one miner.
    each: usize,
    /// Maximum total size of the blobs fetched from one miner.
    bytes: u64,
    deadline: tokio::time::Instant,
}

impl JobContext {
    /// Returns the answers indexed by task, then by miner in the order of `responses`. Miners are
    /// fetched from concurrently, and a blob that has not arrived by `deadline` counts as no
    /// answer, so no miner can delay the others' scores.
    pub(super) async fn answers(
        &self,
        responses: &[Response],
        tasks: usize,
        deadline: tokio::time::Instant,
    ) -> Vec<Vec<Answer>> {
        // All tracks fetch at once, each with an equal part of the limits.
        let miners = responses.len().max(1) * self.track_count();
        let permits = Semaphore::new(FETCHES / self.track_count());
        let each = (FETCHES / miners).clamp(1, FETCHES_PER_MINER);
        let bytes = (ANSWER_BLOBS / miners) as u64;
        let fetching = FetchLimits { permits: &permits, each, bytes, deadline };
        let miners = responses.iter().map(|response| self.answers_of(response, tasks, fetching));
        let miners = join_all(miners).await;
        let mut miners: Vec<_> = miners.into_iter().map(Vec::into_iter).collect();
        (0..tasks).map(|_| miners.iter_mut().filter_map(Iterator::next).collect()).collect()
    }

    /// Returns one miner's answers in task order.
    async fn answers_of(
        &self,
        response: &Response,
        tasks: usize,
        fetching: FetchLimits<'_>,
    ) -> Vec<Answer> {
        let mut bytes_left = fetching.bytes;
        let mut answers = Vec::with_capacity(tasks);
        let offers: Vec<_> = (0..tasks).map(|at| offered(response, at, &mut bytes_left)).collect();

        // A group must not bring the blobs that exceed the miner's budget.
        let accepted: Vec<Payload> = offers
            .iter()
            .map(|offer| match offer {
                Ok(Payload::Inline(_)) | Err(_) => Payload::EMPTY,
                Ok(reference) => (*reference).clone(),
            })
            .collect();

        let reader = BatchReader::new(&accepted, response.hotkey, &self.network, fetching.deadline);
        while answers.len() < tasks {
            let some = answers.len()..tasks.min(answers.len() + fetching.each);
            let some = some.map(|at| self.answer(response, &reader, at, offers[at], fetching));
            answers.extend(join_all(some).await);
        }
        answers
    }

    /// Resolves one miner's answer to one task, fetching its blob if necessary.
    async fn answer(
        &self,
        response: &Response,
        reader: &BatchReader<'_>,
        task: usize,
        offered: Result<&Payload, &'static str>,
        fetching: FetchLimits<'_>,
    ) -> Answer {
        let fetched = match offered {
            Ok(Payload::Inline(bytes)) => Ok(bytes.clone()),
            Ok(blob) => self.fetch(blob, reader, task, fetching).await,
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
        reader: &BatchReader<'_>,
        task: usize,
        fetching: FetchLimits<'_>,
    ) -> Result<Vec<u8>, String> {
        let bytes = async {
            let _permit = fetching.permits.acquire().await;
            match blob {
                Payload::Blob { digest, .. } => self.blobs.read_cached(reader, task, *digest).await,
                _ => reader.read(task).await,
            }
        };
        match tokio::time::timeout_at(fetching.deadline, bytes).await {
            Ok(bytes) => bytes.map_err(|error| error.to_string()),
            Err(_) => Err("the answer was not served in time".into()),
        }
    }
}

/// Returns a miner's payload for task `at`, and deducts a blob's size from `bytes_left`, the miner's
/// remaining byte budget. Fails if there is no answer or the budget is exceeded.
fn offered<'a>(
    response: &'a Response,
    at: usize,
    bytes_left: &mut u64,
) -> Result<&'a Payload, &'static str> {
    let payload = response.outputs.get(at).filter(|payload| !payload.is_empty());
    let payload = payload.ok_or("no answer")?;
    if let Payload::Blob { size, .. } = payload {
        *bytes_left =
            bytes_left.checked_sub(*size).ok_or("the answers exceed the total size limit")?;
    }
    Ok(payload)
}
