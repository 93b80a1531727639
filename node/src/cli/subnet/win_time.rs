//! How long a better submission takes to win, for `subnet show`.

use ganglion_consensus::internal::{fetch_epochs, longest_sequential_trial, shortest_win};
use ganglion_types::Manifest;
use ganglion_types::internal::Rules;
use serde_json::{Value, json};

use crate::units::show_ms;

/// The counted epochs after which the ledger can decide a clear win, under rules 2 to 4.
const EARLY_EPOCHS: u16 = 12;

/// Returns the epochs from submitting to leading, for a close win and for a clear one. Assumes that
/// every epoch counts and the queue is empty.
fn epochs(manifest: &Manifest) -> Option<[u64; 2]> {
    let extensions = &manifest.hyperparameters.extensions;
    let table = extensions.competition?;
    let hold = extensions.leader_rule()?.hold;
    let (close, clear) = match extensions.rules.number() {
        1 => (hold, hold),
        2 => (hold, hold.min(EARLY_EPOCHS)),
        3 => (2 * hold, hold.min(EARLY_EPOCHS)),
        4 => (longest_sequential_trial(hold), EARLY_EPOCHS),
        _ => (longest_sequential_trial(hold), shortest_win(hold)),
    };
    // The trial starts after the epoch of the record, and its last scores are revealed one later.
    let total = |(size, trial)| fetch_epochs(extensions.rules, &table, size) + u64::from(trial) + 2;
    Some([(table.max_bytes, close), (1, clear)].map(total))
}

pub(super) fn text(manifest: &Manifest) -> String {
    let Some(both) = epochs(manifest) else { return String::new() };
    let [close, clear] =
        both.map(|count| format!("{} ({count} epochs)", show_ms(count * manifest.epoch_ms)));
    let is_small = if manifest.hyperparameters.extensions.rules >= Rules::V3 {
        " and the file is small"
    } else {
        ""
    };
    let early = if close == clear {
        String::new()
    } else {
        format!(", or {clear} if it is clear{is_small}")
    };
    let bound = if manifest.hyperparameters.extensions.rules >= Rules::V4 { "up to " } else { "" };
    format!("  With an empty queue, a win takes {bound}{close} from submitting{early}.\n")
}

pub(super) fn json(manifest: &Manifest) -> Value {
    json!(epochs(manifest).map(|[close, clear]| json!({
        "epochs": close,
        "ms": close * manifest.epoch_ms,
        "earliest_epochs": clear,
        "earliest_ms": clear * manifest.epoch_ms,
    })))
}
