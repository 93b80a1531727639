//! Exposes the node's decoders of worker output to the targets in `fuzz/`.

use serde_json::value::RawValue;

use crate::environment::{Transition, read_transition};
use crate::protocol::{
    Features, ForwardReply, Health, Line, Log, MakeTaskReply, PAYLOAD_BYTES_MAX, ScoreReply, Weigh,
    WorkerInfo,
};
use crate::values;

/// Parses a line of worker output, and decodes any result as the reply to each method.
pub fn worker_line(line: &[u8]) {
    let _ = crate::lines::Overflow { head: line.to_vec(), tail: line.to_vec(), bytes: 0 }.id();
    let _ = crate::protocol::read_reply(line);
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
        let reasons = crate::reasons::of_reply(result, reply.scores.len());
        assert!(reasons.iter().flatten().all(|text| text.len() <= crate::reasons::REASON_BYTES));
        let metrics = crate::measures::of_reply(result, &vec![None; reply.scores.len()], false);
        let mut metrics = metrics.iter().flat_map(|answer| &answer.values);
        assert!(metrics.all(crate::measures::Measure::is_valid));
        let mut scores = reply.scores.iter().filter_map(|score| values::millionths(score.get()));
        assert!(scores.all(|score| (0..=crate::SCORE_ONE).contains(&score)));
    }
    if let Ok(reply) = serde_json::from_str(text) {
        let table = Weigh::new(Vec::new(), Some("a".into()), 1).check(reply);
        let mut entries = table.into_iter().flatten().flatten();
        assert!(
            entries.all(|(hotkey, weight)| hotkey == "a" && (0.0..=f64::MAX).contains(&weight))
        );
    }
    match read_transition("step", result, 64) {
        Ok(Transition::Observation(json)) => assert!(json.len() <= 64),
        Ok(Transition::Outcome { score, .. }) => assert!((0..=crate::SCORE_ONE).contains(&score)),
        Err(_) => {}
    }
    let _ = serde_json::from_str::<Features>(text);
    let _ = serde_json::from_str::<Health>(text);
}

/// Validates untrusted JSON for embedding in a protocol line; returns `None` if it is rejected.
#[must_use]
pub fn payload(bytes: Vec<u8>) -> Option<String> {
    let own = crate::track_input(bytes.clone(), Some("a"));
    assert!(own.is_none_or(|input| input.len() < bytes.len()));
    values::payload("the input", bytes, PAYLOAD_BYTES_MAX).ok().map(|value| value.get().to_owned())
}
