//! The scorer's reasons in `worker check`, as a miner would be told them.

use serde_json::{Value, json};

use crate::worker::Scored;
use crate::worker::reasons::Reasons;

/// Counts the reason for the first answer of a call, which is that of uid 0.
pub(super) fn add_reason(all: &mut Reasons, scored: &Scored, reasons: &[Option<String>]) {
    let rejection = scored.findings.rejected.iter().find(|one| one.uid == 0);
    let given = reasons.first().and_then(Option::as_ref);
    given.or(rejection.map(|one| &one.reason)).into_iter().for_each(|reason| all.add(reason));
}

/// Each reason with the name of its line.
pub(super) fn lines(reasons: &Reasons) -> impl Iterator<Item = (&'static str, String)> {
    let names = std::iter::once("reasons").chain(std::iter::repeat(""));
    names.zip(reasons.most_frequent().into_iter().map(|(text, count)| format!("{count}x {text}")))
}

/// Ends a sentence about scores of 0 with the most frequent reason, if there is one.
pub(super) fn because(reasons: &Reasons) -> String {
    reasons.most_frequent().first().map(|(text, _)| format!(": {text}")).unwrap_or_default()
}

pub(super) fn json(reasons: &Reasons) -> Value {
    let reasons = reasons.most_frequent().into_iter();
    reasons.map(|(text, count)| json!({"text": text, "count": count})).collect()
}
