//! Describes revisions and their support.

use std::fmt::Write as _;

use ganglion_api::types::{Amount, RevisionRow, Revisions};
use ganglion_api::{Client, LastUpgrade};
use ganglion_base::exit::Failure;

use super::{consequences, task_params, upgrade};
use crate::cli::common::clock::EpochClock;
use crate::cli::common::tables::units;
use crate::cli::steps::subnet::payout;

/// Compares the stake of some votes with what decides.
pub(crate) fn support(stake: Amount, report: &Revisions) -> String {
    let two_thirds = Amount(report.needed_rao.0.saturating_sub(1));
    format!(
        "has the votes of {} units of stake, and needs more than {}",
        units(stake),
        units(two_thirds)
    )
}

/// Formats a revision's changes as newline-terminated lines.
pub(crate) fn changes(client: &Client, revision: &RevisionRow) -> Result<String, Failure> {
    if let Some(proposed) = &revision.task_params {
        let current = client.parameters()?.task_params.unwrap_or_default();
        let from = task_params::from_json(&current)?;
        let to = task_params::from_json(proposed)?;
        return Ok(upgrade::describe(&from, &to));
    }
    let changes: Vec<String> = revision
        .changes
        .iter()
        .map(|change| format!("{} {} -> {}", change.name, change.from, change.to))
        .collect();
    let mut text = format!("{}\n", ganglion_base::text::line(&changes.join(", ")));
    let now = client.parameters()?;
    let proposed = consequences::changes_of(revision);
    for line in consequences::durations(&now, &proposed) {
        let _ = writeln!(text, "  period     {line}");
    }
    if let Some(warning) = payout::leader_rule_warning(&now, &proposed) {
        let _ = writeln!(text, "  warning    {warning}");
    }
    Ok(text)
}

/// Says until when an upgrade can be undone, or from when it is.
pub(crate) fn last_upgrade(last: &LastUpgrade, clock: EpochClock) -> String {
    let LastUpgrade { id, since, until, .. } = last;
    match last.returns_at {
        Some(epoch) => format!(
            "The subnet rolls back to the code and params before revision {id} from {}.",
            clock.from(epoch)
        ),
        None => format!(
            "Revision {id} is in force since epoch {since}, and can be undone until the end of {}.",
            clock.end_of(*until)
        ),
    }
}
