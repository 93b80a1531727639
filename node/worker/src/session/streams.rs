//! Streaming and cancellation of calls in flight.

use std::time::Duration;

use ganglion_base::json::{self, JsonError};
use serde_json::value::RawValue;
use tokio::time::Instant;

use super::Session;
use crate::error::WorkerError;
use crate::protocol::{CANCEL, checked, notified_call};
use crate::queue::Class;

/// Time for a worker to answer a cancelled call that blocks a round.
pub(super) const CANCEL_TIME: Duration = Duration::from_secs(2);

impl Session {
    /// Forwards a chunk to its caller. Chunks of finished or non-streamed calls are ignored.
    pub(super) fn on_chunk(&mut self, params: &[u8]) {
        let Some((id, place)) = notified_call(params).zip(json::member(params, "output")) else {
            return;
        };
        let Some(call) = self.in_flight.get_mut(&id).map(|flight| &mut flight.call) else { return };
        let Some(chunks) = &mut call.chunks else { return };
        let raw = |text| RawValue::from_string(text).map_err(JsonError::Syntax);
        let output = match checked(&params[place]).and_then(raw) {
            Ok(output) if output.get() == "null" => return,
            Ok(output) => output,
            // Skipping it would leave a gap in the answer.
            Err(error) => {
                let method = call.request.method();
                return call
                    .abandon(WorkerError::Malformed { method, what: format!("a chunk {error}") });
            }
        };

        chunks.bytes += output.get().len();
        let bytes = chunks.bytes;
        let bytes_max = chunks.bytes_max;
        if bytes > bytes_max || chunks.sender.try_send(output).is_err() {
            call.abandon(WorkerError::TooLarge { what: "the streamed output", bytes, bytes_max });
        }
    }

    /// Sends `cancel` for each abandoned call, if the worker supports it.
    pub(super) fn cancel_abandoned(&mut self) {
        let in_flight = self.in_flight.iter_mut();
        for (id, flight) in in_flight
            .filter(|(_, flight)| flight.cancelled.is_none() && flight.call.reply.is_closed())
        {
            if !self.link.status().features.has(CANCEL) {
                return;
            }
            flight.cancelled = Some(Instant::now());
            let line = format!(r#"{{"jsonrpc":"2.0","method":"cancel","params":{{"id":{id}}}}}"#);
            self.child.write(line.into_bytes());
        }
    }

    /// Cancels the external calls. Returns false if the worker does not support cancellation or has
    /// ignored it.
    pub(super) fn cancel_external(&mut self) -> bool {
        if !self.link.status().features.has(CANCEL)
            || self.external().all(|flight| flight.cancelled.is_some())
        {
            return false;
        }
        for flight in
            self.in_flight.values_mut().filter(|flight| flight.call.class == Class::External)
        {
            flight
                .call
                .abandon(WorkerError::Timeout { method: "forward", limit: flight.sent.elapsed() });
        }
        true
    }
}
