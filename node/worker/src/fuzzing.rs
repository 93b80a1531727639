//! Exposes the node's decoders of worker output to the targets in `fuzz/`.

use crate::environment::{Transition, read_transition};
use crate::protocol::{
    Features, Health, Line, Log, MakeTaskReply, PAYLOAD_BYTES_MAX, ScoreReply, Weigh, WorkerInfo,
    checked, forward_output, notified_call,
};
use crate::values;

/// Parses a line of worker output, and decodes any result as the reply to each method.
pub fn worker_line(line: &[u8]) {
    let _ = crate::lines::Overflow { head: line.to_vec(), tail: line.to_vec(), bytes: 0 }.id();
    let _ = crate::protocol::read_reply(line);
    let Some(line) = Line::read(line) else { return };
    if let Some(params) = line.params {
        let _ = (serde_json::from_slice::<Log>(params), notified_call(params));
    }
    let Some(Ok(result)) = line.result.map(checked) else { return };
    let text = result.as_str();
    let _ = serde_json::from_str::<WorkerInfo>(text);
    if let Some(output) = forward_output(result.clone()) {
        assert!(checked(&output).is_ok());
    }
    let _ = serde_json::from_str::<MakeTaskReply>(text);
    if let Ok(reply) = serde_json::from_str::<ScoreReply>(text) {
        let reasons = crate::reasons::of_reply(text, reply.scores.len());
        assert!(reasons.iter().flatten().all(|text| text.len() <= crate::reasons::REASON_BYTES));
        let metrics = crate::measures::of_reply(text, &vec![None; reply.scores.len()], false);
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
    match read_transition("step", text, 64) {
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
