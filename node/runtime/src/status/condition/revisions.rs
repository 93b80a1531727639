//! Formats the notice about approved revisions that have not taken effect yet.

use std::collections::BTreeSet;

use ganglion_api::{params_json, track_changes};
use ganglion_base::units::{show_ms, show_time};
use ganglion_config::parameters;
use ganglion_consensus::ledger::{Revision, State};
use ganglion_types::package::PackageId;
use ganglion_types::{Change, Epoch, Parameter, TaskParams};

/// The task parameter that identifies the package. The notice `upgrade_pending` reports its changes
/// separately.
const PACKAGE: &str = ganglion_types::package::PARAM;
/// Maximum number of revisions in the notice, and of changes listed per revision.
const LISTED_MAX: (usize, usize) = (3, 4);
/// Maximum displayed length of a task parameter's name or value.
const VALUE_CHARS: usize = 40;

/// Returns the ids of the approved revisions and their notice text, if there are any. `wall` is the
/// current Unix time in milliseconds.
pub(super) fn pending(state: &State, wall: u64) -> Option<(Vec<u64>, String)> {
    let mut approved: Vec<(&u64, &Revision)> =
        state.revisions().iter().filter(|(_, revision)| revision.approved_at.is_some()).collect();
    approved.sort_by_key(|(id, revision)| (revision.effective, **id));

    // Each revision is compared with the task params and tracks that the one before it leaves.
    let mut ids = Vec::new();
    let mut parts = Vec::new();
    let mut params = state.task_params();
    let mut table = state.tracks();
    if let Some(upgrade) = state.last_upgrade()
        && let Some(epoch) = upgrade.returns_at
    {
        let id = upgrade.revision;
        let when = estimate_start(state, epoch, wall);
        parts.push(format!("rollback of revision {id} takes effect in epoch {epoch}, {when}"));
        ids.push(id);
        params = Some(&upgrade.former);
    }

    for (id, revision) in approved {
        let mut changes: Vec<String> =
            revision.changes.iter().map(|change| parameter_change(state, change)).collect();
        if let Some(new) = &revision.task_params {
            changes.extend(task_changes(params.replace(new), new));
        }
        if let Some(new) = state.proposed_tracks(*id) {
            changes.extend(track_changes(table, new));
            table = new;
        }
        if !changes.is_empty() {
            let epoch = revision.effective;
            let when = estimate_start(state, revision.effective, wall);
            let changes = join_truncated(&changes, LISTED_MAX.1, ", ");
            parts.push(format!("revision {id} takes effect in epoch {epoch}, {when}: {changes}"));
            ids.push(*id);
        }
    }

    let text = format!(
        "Approved {}. Check that this node and its worker suit the new values; `ganglion subnet revisions` \
         shows them all.",
        join_truncated(&parts, LISTED_MAX.0, "; ")
    );
    (!ids.is_empty()).then_some((ids, text))
}

/// Says how to undo a recent upgrade, for a subnet that has stopped scoring.
pub(super) fn way_back(state: &State) -> Option<String> {
    let upgrade = state.last_upgrade().filter(|upgrade| upgrade.returns_at.is_none())?;
    Some(format!(
        "Revision {id} changed the code or params in epoch {}. Until epoch {}, validators with over \
         2/3 of the stake can undo it with `ganglion review --undo {id}`.",
        upgrade.since,
        upgrade.until,
        id = upgrade.revision
    ))
}

/// Summarises a proposal's changes, including any change of package.
pub(super) fn summary(state: &State, id: u64, revision: &Revision) -> String {
    let mut changes: Vec<String> =
        revision.changes.iter().map(|change| parameter_change(state, change)).collect();
    if let Some(new) = &revision.task_params {
        let old = state.task_params();
        if old.and_then(PackageId::of) != PackageId::of(new) {
            changes.push("another package".into());
        }
        let replaces = |other: &Revision| {
            let package = other.task_params.as_ref().map(PackageId::of);
            other.approved_at.is_some() && package.is_some_and(|own| own != PackageId::of(new))
        };
        if let Some((id, _)) = state.revisions().iter().find(|(_, other)| replaces(other)) {
            changes.push(format!("not the package of approved revision {id}"));
        }
        changes.extend(task_changes(old, new));
    }
    if let Some(new) = state.proposed_tracks(id) {
        changes.extend(track_changes(state.tracks(), new));
    }
    if changes.is_empty() {
        "no change".into()
    } else {
        join_truncated(&changes, LISTED_MAX.1, ", ")
    }
}

pub(super) fn join_truncated(all: &[String], limit: usize, separator: &str) -> String {
    let shown = all[..all.len().min(limit)].join(separator);
    match all.len().saturating_sub(limit) {
        0 => shown,
        more => format!("{shown}{separator}and {more} more"),
    }
}

/// Estimates the Unix time in milliseconds at which `epoch` starts, assuming that the open epoch
/// closes on time, or now if it is overdue.
pub(crate) fn start_ms(state: &State, epoch: Epoch, wall: u64) -> u64 {
    let length = state.timing().epoch_ms;
    let closes = state.chain().time.min(wall).saturating_add(length).max(wall);
    let between = epoch.get().saturating_sub(state.next_epoch().next().get());
    closes.saturating_add(between.saturating_mul(length))
}

/// Formats the estimated start of `epoch`.
pub(super) fn estimate_start(state: &State, epoch: Epoch, wall: u64) -> String {
    let at = start_ms(state, epoch, wall);
    let seconds = |ms: u64| ms / 1_000 * 1_000;
    format!("in about {} ({})", show_ms(seconds(at - wall).max(1_000)), show_time(seconds(at)))
}

fn parameter_change(state: &State, change: &Change) -> String {
    let Some(parameter) = Parameter::of(change.parameter) else {
        return format!("parameter {} to {}", change.parameter, change.value);
    };
    let now = state.parameters().get(change.parameter).unwrap_or_default();
    let from = parameters::show(parameter, now);
    let to = parameters::show(parameter, change.value);
    format!("{} from {from} to {to}", parameter.name)
}

fn task_changes(old: Option<&TaskParams>, new: &TaskParams) -> Vec<String> {
    let before = old.map_or_default(params_json);
    let after = params_json(new);
    let names: BTreeSet<&String> =
        old.into_iter().chain([new]).flat_map(|all| all.0.keys()).collect();
    let describe = |name: &String| {
        let show = |value: &serde_json::Value| shortened(&value.to_string());
        let change = match (before.get(name), after.get(name)) {
            (from, to) if from == to => return None,
            (Some(from), Some(to)) => format!("from {} to {}", show(from), show(to)),
            (None, Some(to)) => format!("set to {}", show(to)),
            (_, None) => "removed".into(),
        };
        Some(format!("task param {} {change}", shortened(name)))
    };
    names.into_iter().filter(|name| *name != PACKAGE).filter_map(describe).collect()
}

fn shortened(text: &str) -> String {
    match text.char_indices().nth(VALUE_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.into(),
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::ParamValue;

    use super::*;

    #[test]
    fn changed_task_params_are_listed_without_the_package() {
        let params = |entries: &[(&str, &str)]| {
            let entry =
                |(name, text): &(&str, &str)| ((*name).into(), ParamValue::Text((*text).into()));
            TaskParams(entries.iter().map(entry).collect())
        };
        let old = params(&[("code", "v1"), ("gone", "x"), ("same", "y"), (PACKAGE, "a")]);
        let new =
            params(&[("code", "v2"), ("new", &"é".repeat(99)), ("same", "y"), (PACKAGE, "b")]);
        let long = format!("task param new set to \"{}…", "é".repeat(39));
        let expected = ["task param code from \"v1\" to \"v2\"", "task param gone removed", &long];
        assert_eq!(task_changes(Some(&old), &new), expected);
        assert_eq!(task_changes(None, &params(&[(PACKAGE, "b")])), [""; 0]);
    }
}
