//! Decoders of what workers write, as the node calls them. For the targets in `fuzz/` only.

use serde_json::value::RawValue;

use crate::handle;
use crate::protocol::{ForwardReply, Health, Line, Log, MakeTaskReply, ScoreReply, WorkerInfo};

/// A line of a worker's output and, if it is an answer, what it would mean to each call.
pub fn worker_line(line: &[u8]) {
    let Some(line) = Line::read(line) else { return };
    if let Some(params) = &line.params {
        let _ = serde_json::from_str::<Log>(params.get());
    }
    let Some(result) = &line.result else { return };
    let text = RawValue::get(result);
    let _ = serde_json::from_str::<WorkerInfo>(text);
    let _ = serde_json::from_str::<ForwardReply>(text);
    let _ = serde_json::from_str::<MakeTaskReply>(text);
    if let Ok(reply) = serde_json::from_str::<ScoreReply>(text) {
        let mut scores = reply.scores.iter().filter_map(|one| handle::millionths(one.get()));
        assert!(scores.all(|score| (0..=handle::SCORE_ONE).contains(&score)));
    }
    let _ = serde_json::from_str::<Health>(text);
}

/// A stranger's JSON as it would stand in a line for a worker; `None` if it may not.
#[must_use]
pub fn payload(bytes: Vec<u8>) -> Option<String> {
    handle::payload("the input", bytes).ok().map(|value| value.get().to_owned())
}
