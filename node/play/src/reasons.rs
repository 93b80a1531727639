//! Collects and formats the scorer's reasons for a local run, as a miner would receive them.

use ganglion_worker::Scored;
use ganglion_worker::reasons::Reasons;
use serde_json::{Value, json};

/// Returns the scorer's reason for the answer of the miner at `uid`, which has `position` in the call.
pub(super) fn reason_of(
    scored: &Scored,
    reasons: &[Option<String>],
    position: usize,
    uid: usize,
) -> Option<String> {
    let mut rejections = scored.findings.rejected.iter();
    let rejection = rejections.find(|rejected| usize::from(rejected.uid) == uid);
    let given = reasons.get(position).and_then(Option::as_ref);
    given.or(rejection.map(|rejected| &rejected.reason)).cloned()
}

/// Returns a label and a text for each reason. Only the first line has a label.
pub(super) fn lines(reasons: &Reasons) -> impl Iterator<Item = (&'static str, String)> {
    let names = std::iter::once("reasons").chain(std::iter::repeat(""));
    names.zip(reasons.most_frequent().into_iter().map(|(text, count)| format!("{count}x {text}")))
}

/// Formats the most frequent reason as `: REASON`, to end a message about zero scores. Empty if
/// there is none.
pub(super) fn reason_suffix(reasons: &Reasons) -> String {
    reasons.most_frequent().first().map_or_default(|(text, _)| format!(": {text}"))
}

pub(super) fn json(reasons: &Reasons) -> Value {
    let reasons = reasons.most_frequent().into_iter();
    reasons.map(|(text, count)| json!({"text": text, "count": count})).collect()
}
