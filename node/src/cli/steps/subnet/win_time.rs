//! How long a better submission takes to win, for `subnet show` and the summaries of a subnet.

use ganglion_api::describe_pay;
use ganglion_api::estimate::TrialRules;
use ganglion_types::Manifest;
use serde_json::{Value, json};

/// Explains in sentences how miners are paid and, in a competition, how long a win takes.
pub(super) fn pay_sentences(manifest: &Manifest) -> Vec<String> {
    let rules = TrialRules::of(manifest);
    let mut sentences = describe_pay(&rules.extensions, rules.score_power, rules.epoch_ms);
    sentences.extend(rules.win_time().map(|time| time.text));
    sentences
}

pub(crate) fn json(manifest: &Manifest) -> Value {
    json!(TrialRules::of(manifest).win_time().map(|time| json!({
        "epochs": time.longest.epochs,
        "ms": time.longest.ms,
        "earliest_epochs": time.clear.epochs,
        "earliest_ms": time.clear.ms,
    })))
}
