//! External tasks: verifies miners' answers, and fetches a validator's task as a sample.

use std::time::{Duration, Instant};

use ganglion_api::types::{TaskAnswer, TaskFailure};
use ganglion_base::expect_payload;
use ganglion_base::json::{self, JsonError};
use ganglion_p2p as p2p;
use ganglion_types::task::request_digest;
use ganglion_types::{Body, Canonical as _, Digest, Hotkey, Item, SubnetId, hex, proto};
use ganglion_worker::printable;

use crate::status::view::View;

/// Maximum size of an external task's input or of a sample, so that it fits in one request.
pub const INPUT_BYTES: usize = ganglion_p2p::limits::REQUEST_BYTES - 4_096;
/// Maximum number of miners asked concurrently.
pub const MINERS_MAX: u16 = 16;
/// Maximum number of validators asked in turn for a sample task.
const SAMPLE_VALIDATORS: usize = 3;
const SAMPLE_TIMEOUT: Duration = Duration::from_secs(3);

/// Node-level error codes in peer responses. Codes below 16 belong to the network layer.
pub mod refused {
    /// A local failure, for which the peer is not blamed. This code is never sent.
    pub const OWN: u32 = ganglion_types::refused::LOCAL_FAILURE;
    /// The node is at capacity.
    pub const BUSY: u32 = ganglion_types::refused::BUSY;
    /// The request was accepted and failed.
    pub const FAILED: u32 = 18;
    /// The node does not have what was requested.
    pub const UNKNOWN: u32 = 19;
    /// The bundle is not stored, not released yet, or not meant for this peer.
    pub const NO_BUNDLE: u32 = 23;
}

/// What a node needs to verify answers to its external tasks, and to fetch samples.
#[derive(Clone, Debug)]
pub struct TaskClient {
    /// The network handle.
    pub network: p2p::Handle,
    /// The node's state, used to find the validators.
    pub view: View,
    /// The subnet id.
    pub subnet: SubnetId,
    /// The subnet's task type.
    pub task: String,
    /// This node's hotkey, to which miners' receipts are bound.
    pub me: Hotkey,
}

/// Builds the API's report of a miner's failure, with a sanitised reason.
#[must_use]
pub fn failure(uid: u16, hotkey: &Hotkey, reason: &str) -> TaskFailure {
    TaskFailure { uid, hotkey: hotkey.to_string(), reason: printable(reason.as_bytes(), 300) }
}

/// Why an answer to an external task is not passed on.
#[derive(Debug, thiserror::Error)]
pub enum Rejected {
    /// Only a faulty miner causes this.
    #[error("the receipt is not valid for this request and answer")]
    Receipt,
    /// An input can cause this in an honest miner.
    #[error("the answer {0}")]
    Output(JsonError),
}

/// Returns an answer as text, if clients can read it.
///
/// # Errors
/// See [`json::check_for_clients`].
pub fn readable(output: Vec<u8>) -> Result<String, JsonError> {
    let text = String::from_utf8(output).map_err(|_| JsonError::Unicode)?;
    json::check_for_clients(&text).map(|()| text)
}

impl TaskClient {
    /// Verifies the receipt of an answer to a task that was sent at `start`. It leaves `output` null.
    ///
    /// # Errors
    /// If the receipt is missing or invalid, or the answer is not JSON.
    pub fn checked(
        &self,
        (uid, miner): (u16, Hotkey),
        (input, nonce): (&[u8], u64),
        answer: proto::TaskAnswer,
        start: Instant,
    ) -> Result<TaskAnswer, Rejected> {
        let receipt = answer.receipt.and_then(|receipt| Item::from_proto(receipt).ok());
        let receipt = receipt.ok_or(Rejected::Receipt)?;
        let Body::Receipt(body) = receipt.body() else { return Err(Rejected::Receipt) };
        let bound = *receipt.subnet() == self.subnet
            && body.signer == miner
            && body.request == request_digest(&self.me, nonce, &self.task, input)
            && body.output == Digest::new(*blake3::hash(&answer.output).as_bytes());
        if !bound || !receipt.verify() {
            return Err(Rejected::Receipt);
        }

        expect_payload(answer.output.len());
        Ok(TaskAnswer {
            output: Box::default(),
            output_json: readable(answer.output).map_err(Rejected::Output)?,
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
