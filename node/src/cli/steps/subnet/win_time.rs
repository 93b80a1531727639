//! How long a better submission takes to win, for `subnet show` and the summaries of a subnet.

use ganglion_api::describe_pay;
use ganglion_api::estimate::TrialRules;
use ganglion_types::Manifest;
use serde::Serialize;

/// Explains in sentences how miners are paid and, in a competition, how long a win takes.
pub(super) fn pay_sentences(manifest: &Manifest) -> Vec<String> {
    let rules = TrialRules::of(manifest);
    let mut sentences = describe_pay(&rules.extensions, rules.score_power, rules.epoch_ms);
    sentences.extend(rules.win_time().map(|time| time.text));
    sentences
}

/// The object `win_time` of `subnet show --json`.
#[derive(Serialize)]
pub(crate) struct WinTimeJson {
    epochs: u64,
    ms: u64,
    earliest_epochs: u64,
    earliest_ms: u64,
}

pub(crate) fn json(manifest: &Manifest) -> Option<WinTimeJson> {
    TrialRules::of(manifest).win_time().map(|time| WinTimeJson {
        epochs: time.longest.epochs,
        ms: time.longest.ms,
        earliest_epochs: time.clear.epochs,
        earliest_ms: time.clear.ms,
    })
}
