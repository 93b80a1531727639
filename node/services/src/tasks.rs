//! External tasks: sends them to the best miners over the network and verifies the answers before
//! returning them.

use std::time::{Duration, Instant};

use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use ganglion_api::AskMiners;
use ganglion_api::types::{TaskAnswer, TaskAnswers, TaskFailure};
use ganglion_base::internal::{expect_payload, is_json};
use ganglion_consensus::internal::TrackState;
use ganglion_p2p as p2p;
use ganglion_types::task::request_digest;
use ganglion_types::{Body, Canonical as _, Digest, Hotkey, Item, Role, SubnetId, Uid, hex, proto};
use ganglion_worker::printable;

use crate::view::View;

/// Maximum size of an external task's input or of a sample, so that it fits in one request.
pub const INPUT_BYTES: usize = ganglion_p2p::limits::REQUEST_BYTES - 4_096;
/// Maximum number of miners asked concurrently.
pub const MINERS_MAX: u16 = 16;
/// Grace period after a call's deadline for the miner's error response to arrive.
const ERROR_GRACE: Duration = Duration::from_millis(250);
/// Delay before polling a pending call again.
const POLL_PAUSE: Duration = Duration::from_millis(20);
/// Maximum number of validators asked in turn for a sample task.
const SAMPLE_VALIDATORS: usize = 3;
const NOT_JSON: &str = "the answer is not JSON";
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(3);

/// Node-level error codes in peer responses. Codes below 16 belong to the network layer.
pub mod refused {
    /// A local failure, for which the peer is not blamed. This code is never sent.
    pub const OWN: u32 = ganglion_types::internal::refused::LOCAL_FAILURE;
    /// The node runs no worker.
    pub const NO_WORKER: u32 = 16;
    /// The node is at capacity.
    pub const BUSY: u32 = ganglion_types::internal::refused::BUSY;
    /// The request was accepted and failed.
    pub const FAILED: u32 = 18;
    /// The node does not have what was requested.
    pub const UNKNOWN: u32 = 19;
    /// The task is still running: ask again with the same nonce and an empty input.
    pub const PENDING: u32 = 22;
    /// The bundle is not stored, not released yet, or not meant for this peer.
    pub const NO_BUNDLE: u32 = 23;
}

/// A client that sends external tasks to miners.
#[derive(Clone, Debug)]
pub struct TaskClient {
    /// The network handle.
    pub network: p2p::Handle,
    /// The node's state, used to rank miners.
    pub view: View,
    /// The subnet id.
    pub subnet: SubnetId,
    /// The subnet's task type.
    pub task: String,
    /// This node's hotkey, to which miners' receipts are bound.
    pub me: Hotkey,
}

/// An error from sending an external task.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TaskError {
    /// The subnet has no miner other than this node.
    #[error(
        "the subnet has no miner other than this node; send the task through another node, or register a miner with `ganglion register`"
    )]
    NoMiners,
    /// No miner answered.
    #[error("none of {asked} miners answered within {} ms: {}", limit.as_millis(), reasons.join("; "))]
    NoAnswer {
        /// The number of miners asked.
        asked: usize,
        /// The time limit.
        limit: Duration,
        /// Each miner's failure reason.
        reasons: Vec<String>,
    },
}

/// A miner's failure to answer a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unanswered {
    /// Whether the miner is at capacity, or this node has reached its limit on requests to it.
    pub is_busy: bool,
    /// The error message, which may come from the miner and is untrusted.
    pub reason: String,
}

/// Builds the API's report of a miner's failure, with a sanitised reason.
#[must_use]
pub fn failure(uid: u16, hotkey: &Hotkey, reason: &str) -> TaskFailure {
    TaskFailure { uid, hotkey: hotkey.to_string(), reason: printable(reason.as_bytes(), 300) }
}

impl TaskClient {
    /// Sends one task to the top `miners` miners and returns their answers, best miner first.
    ///
    /// A miner that fails is replaced by the next best while time is left.
    ///
    /// # Errors
    /// See [`TaskError`].
    pub async fn call(
        &self,
        input: Vec<u8>,
        miners: u16,
        limit: Duration,
    ) -> Result<TaskAnswers, TaskError> {
        let wanted = usize::from(miners.clamp(1, MINERS_MAX));
        let mut ranked = self.ranked().into_iter();
        let deadline = Instant::now() + limit;
        let mut running = FuturesUnordered::new();
        for (rank, miner) in ranked.by_ref().take(wanted).enumerate() {
            running.push(self.ask(rank, miner, &input, deadline));
        }
        if running.is_empty() {
            return Err(TaskError::NoMiners);
        }

        let mut next_rank = running.len();
        let mut answers = Vec::new();
        let mut failures = Vec::new();
        while let Some((rank, result)) = running.next().await {
            match result {
                Ok(answer) => answers.push((rank, answer)),
                Err(failure) => {
                    failures.push(failure);
                    if Instant::now() < deadline
                        && let Some(miner) = ranked.next()
                    {
                        running.push(self.ask(next_rank, miner, &input, deadline));
                        next_rank += 1;
                    }
                }
            }
        }

        if answers.is_empty() {
            let reasons = failures.iter().map(|f| format!("uid {}: {}", f.uid, f.reason));
            return Err(TaskError::NoAnswer {
                asked: failures.len(),
                limit,
                reasons: reasons.collect(),
            });
        }
        answers.sort_by_key(|(rank, _)| *rank);
        let answers = answers.into_iter().map(|(_, answer)| answer).collect();
        Ok(TaskAnswers { answers, failures })
    }

    /// Returns the default track's other miners by descending incentive, then by uid.
    fn ranked(&self) -> Vec<(Uid, Hotkey)> {
        let view = self.view.now();
        let incentive = |uid: Uid| {
            let row = view.result.as_ref().and_then(|result| result.row(uid));
            row.map_or(0, |row| row.incentive)
        };
        let track = TrackState::default_of(&view.state);
        let miners = view.state.participants().filter(|(uid, _)| track.contains(*uid));
        let mut miners: Vec<(Uid, Hotkey)> = miners
            .filter(|(_, member)| member.role == Role::Miner && member.hotkey != self.me)
            .map(|(uid, member)| (uid, member.hotkey))
            .collect();
        miners.sort_by_key(|(uid, _)| (std::cmp::Reverse(incentive(*uid)), *uid));
        miners
    }

    async fn ask(
        &self,
        rank: usize,
        (uid, hotkey): (Uid, Hotkey),
        input: &[u8],
        deadline: Instant,
    ) -> (usize, Result<TaskAnswer, TaskFailure>) {
        let start = Instant::now();
        let left = deadline.saturating_duration_since(start);
        let nonce = getrandom::u64().unwrap_or_else(|_| ganglion_base::units::now_ms());
        let answer = self.request(hotkey, (input, nonce), left).await.map_err(|error| error.reason);
        let checked = answer
            .and_then(|answer| self.checked((uid.get(), hotkey), (input, nonce), answer, start));
        (rank, checked.map_err(|reason| failure(uid.get(), &hotkey, &reason)))
    }

    /// Sends a task to one miner over the request-response protocol, which every release supports.
    ///
    /// # Errors
    /// See [`Unanswered`].
    pub async fn request(
        &self,
        miner: Hotkey,
        (input, nonce): (&[u8], u64),
        left: Duration,
    ) -> Result<proto::TaskAnswer, Unanswered> {
        let deadline = Instant::now() + left;
        let deadline_ms = u32::try_from(left.as_millis()).unwrap_or(u32::MAX);
        let mut sent = input;
        loop {
            let call = proto::TaskRequest {
                task: self.task.clone(),
                input: sent.to_vec(),
                deadline_ms,
                nonce,
            };
            let request = proto::Request { request: Some(proto::request::Request::Task(call)) };

            let left = deadline.saturating_duration_since(Instant::now());
            // Wait slightly past the miner's deadline, so that its error response can arrive.
            let reply = self.network.ask(miner, request, left + ERROR_GRACE).await;
            let (is_busy, reason) = match reply.map(|reply| reply.response) {
                Ok(Some(proto::response::Response::Task(answer))) => return Ok(answer),
                Ok(_) => (false, "unexpected response type".into()),
                Err(p2p::RequestError::Refused { code: refused::PENDING, .. })
                    if !left.is_zero() =>
                {
                    sent = &[];
                    // An honest miner long-polls for seconds. The delay prevents a busy loop with
                    // one that does not.
                    tokio::time::sleep(POLL_PAUSE).await;
                    continue;
                }
                Err(p2p::RequestError::Refused { code, reason }) => (code == refused::BUSY, reason),
                Err(error) => (error == p2p::RequestError::Busy, error.to_string()),
            };
            return Err(Unanswered { is_busy, reason });
        }
    }

    /// Verifies the receipt of an answer to a task that was sent at `start`.
    ///
    /// # Errors
    /// If the receipt is missing or invalid, or the answer is not JSON.
    pub fn checked(
        &self,
        miner: (u16, Hotkey),
        task: (&[u8], u64),
        answer: proto::TaskAnswer,
        start: Instant,
    ) -> Result<TaskAnswer, String> {
        let answer = self.checked_text(miner, task, answer, start)?;
        Ok(TaskAnswer { output: answer.output_json.parse().map_err(|_| NOT_JSON)?, ..answer })
    }

    /// Like [`Self::checked`], but leaves `output` null.
    #[doc(hidden)]
    pub fn checked_text(
        &self,
        (uid, miner): (u16, Hotkey),
        (input, nonce): (&[u8], u64),
        answer: proto::TaskAnswer,
        start: Instant,
    ) -> Result<TaskAnswer, String> {
        let receipt = answer.receipt.ok_or("no receipt")?;
        let receipt = Item::from_proto(receipt).map_err(|error| error.to_string())?;
        let Body::Receipt(body) = receipt.body() else { return Err("no receipt".into()) };
        let bound = *receipt.subnet() == self.subnet
            && body.signer == miner
            && body.request == request_digest(&self.me, nonce, &self.task, input)
            && body.output == Digest::new(*blake3::hash(&answer.output).as_bytes());
        if !bound || !receipt.verify() {
            return Err("the receipt is not valid for this request and answer".into());
        }

        expect_payload(answer.output.len());
        let output_json = String::from_utf8(answer.output).ok().filter(|text| is_json(text));
        Ok(TaskAnswer {
            output: serde_json::Value::Null,
            output_json: output_json.ok_or(NOT_JSON)?,
            caller: self.me.to_string(),
            nonce: nonce.to_string(),
            uid,
            hotkey: miner.to_string(),
            signature: hex(receipt.signature().as_bytes()),
            receipt: hex(&receipt.to_bytes()),
            latency_ms: start.elapsed().as_secs_f64() * 1_000.0,
        })
    }

    /// Fetches a recent task from the first validator that has one, trying them by descending
    /// stake.
    ///
    /// # Errors
    /// The last validator's error, if none returned a task.
    pub async fn sample(&self, number: u32) -> Result<proto::Sample, String> {
        let mut validators = self.view.state().committee();
        validators.retain(|member| member.hotkey != self.me);
        validators.sort_by_key(|member| std::cmp::Reverse(member.stake));
        let mut reason = "there is no other validator".to_owned();
        for validator in validators.iter().take(SAMPLE_VALIDATORS) {
            let request = proto::request::Request::Sample(proto::SampleRequest { number });
            let request = proto::Request { request: Some(request) };
            match self
                .network
                .ask(validator.hotkey, request, SAMPLE_TIMEOUT)
                .await
                .map(|reply| reply.response)
            {
                Ok(Some(proto::response::Response::Sample(sample))) if sample.count > 0 => {
                    return Ok(sample);
                }
                Ok(_) => reason = "unexpected response type".into(),
                Err(p2p::RequestError::Refused { reason: message, .. }) => reason = message,
                Err(error) => reason = error.to_string(),
            }
        }
        Err(printable(reason.as_bytes(), 300))
    }
}

impl AskMiners for TaskClient {
    fn ask(
        &self,
        input: Vec<u8>,
        miners: u16,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<TaskAnswers, String>> {
        Box::pin(async move {
            self.call(input, miners, timeout).await.map_err(|error| error.to_string())
        })
    }
}
