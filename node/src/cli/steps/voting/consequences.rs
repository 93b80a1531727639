//! Checks a revision's side effects, and warns proposers and voters before they sign.

use ganglion_api::Client;
use ganglion_api::types::{InForce, RevisionRow};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::parameters;
use ganglion_package::check_pinned;
use ganglion_types::extensions::Rules;
use ganglion_types::package::PackageId;
use ganglion_types::parameters::{Declaration, Unit};
use ganglion_types::{Change, Manifest, Rao};

use super::diff;
use super::task_params::from_json;
use crate::cli::output;
use crate::cli::steps::subnet::fields::with_duration;
use crate::cli::steps::subnet::lifecycle::THRESHOLD_DIVISOR;

pub(crate) const RULES: &Declaration = Declaration::known("rules");
const EPOCH_LENGTH: &Declaration = Declaration::known("epoch_length");
const MARKS: &Declaration = Declaration::known("marking.marks");
const CORES: &Declaration = Declaration::known("competition.cores");
pub(crate) const PRIVATE_EPOCHS: &Declaration = Declaration::known("competition.private_epochs");
const TEST_SIZE: &Declaration = Declaration::known("competition.test_size");
const GPU_MEMORY: &Declaration = Declaration::known("competition.gpu_memory");
const APPROVAL: &Declaration = Declaration::known("committee.approval");
const STAKE_THRESHOLD: &Declaration = Declaration::known("stake_threshold");

/// Parses a pending revision's changes, skipping parameters unknown to this release.
pub(crate) fn changes_of(revision: &RevisionRow) -> Vec<Change> {
    let texts = revision.changes.iter().map(|change| format!("{}={}", change.name, change.to));
    texts.filter_map(|text| parameters::parse(&text).ok()).collect()
}

/// Refuses a version of the rules that this release or the node does not know.
pub(crate) fn check_rules(now: &InForce, changes: &[Change]) -> Result<(), Failure> {
    let Some(version) = proposed(changes, RULES) else { return Ok(()) };
    let problem = match RULES.violation(version) {
        Some(violation) => format!("in this release it {}", violation.rule),
        None if in_force(now, RULES).is_none() => "the node's release does not know it".into(),
        None => return Ok(()),
    };
    Err(Failure::input(Code::CHANGE_VALUE, format!("cannot propose rules = {version}: {problem}"))
        .with_hint(
            "A higher version of the rules needs a newer release of Ganglion on every node.",
        ))
}

/// Refuses changes after which validators would score nothing, or warns if the node cannot tell.
pub(crate) fn check_validators(now: &InForce, changes: &[Change]) -> Result<(), Failure> {
    let more = proposed(changes, CORES).filter(|new| Some(*new) > in_force(now, CORES));
    if let Some(cores) = more.filter(|cores| *cores > 1) {
        output::note(&format!(
            "Warning: validators with fewer than {cores} cores will stop scoring."
        ));
    }
    if proposed(changes, MARKS).is_none_or(|marks| marks == 0) {
        return Ok(());
    }
    match now.marking_conflicts.as_deref() {
        Some([feature, ..]) => {
            let message = format!(
                "cross-marking would stop all tasks, because the validator's worker has the feature \
                 `{feature}`"
            );
            return Err(Failure::check(Code::WORKER_FEATURE, message)
                .with_hint("Remove that feature from the validators' worker first."));
        }
        None if in_force(now, MARKS) == Some(0) => output::note(
            "Note: cross-marking stops all tasks if the validators' worker has `weigh` or \
             `live_data`. Only a validator's node can check that.",
        ),
        _ => {}
    }
    Ok(())
}

/// Refuses to turn marking on while validators may have different test sets.
pub(crate) fn check_test_data(
    client: &Client,
    now: &InForce,
    changes: &[Change],
) -> Result<(), Failure> {
    if proposed(changes, MARKS).is_none_or(|marks| marks == 0) {
        return Ok(());
    }
    let params = now.task_params.as_ref().map(from_json).transpose()?;
    let project = diff::project(client, params.as_ref().and_then(PackageId::of));
    Ok(project.as_ref().map_or(Ok(()), check_pinned)?)
}

/// Warns of changes to who can read the submissions that are already recorded.
pub(crate) fn warn_of_privacy(now: &InForce, changes: &[Change]) {
    let old = in_force(now, PRIVATE_EPOCHS).unwrap_or(0);
    let new = proposed(changes, PRIVATE_EPOCHS).unwrap_or(old);
    let lowers = |declaration| {
        proposed(changes, declaration).is_some_and(|value| Some(value) < in_force(now, declaration))
    };
    let has_heats = has_heats_after(now, changes);
    if (new > 0 || has_heats) && (lowers(APPROVAL) || lowers(STAKE_THRESHOLD)) {
        output::note(
            "Warning: this can let more validators read private submissions. Without approval, one \
             with less than 1 % of the genesis stake gets none, and cannot score.",
        );
    }
    let effect = match (old, new) {
        _ if old == new => return,
        (_, 0) if !has_heats => {
            "publishes every private submission, including those that are queued or lost"
        }
        (0, _) if !has_heats => {
            "cannot recall copies of earlier submissions, and validators that already have stake \
             need no approval: check `ganglion seats`. Without approval, one with less than 1 % of \
             the genesis stake cannot score"
        }
        _ if new < old => "releases winners sooner than their authors expect, the leader included",
        _ => "can make a released leader private again, and nodes then stop hosting it",
    };
    output::note(&format!("Warning: this {effect}."));
}

/// Returns whether the subnet is a competition under rules 6 once `changes` are in force.
fn has_heats_after(now: &InForce, changes: &[Change]) -> bool {
    let rules = proposed(changes, RULES).max(in_force(now, RULES));
    in_force(now, PRIVATE_EPOCHS).is_some() && rules >= Some(Rules::V6.number().into())
}

fn begins_heats(now: &InForce, changes: &[Change]) -> bool {
    has_heats_after(now, changes) && !has_heats_after(now, &[])
}

/// Says what raising a competition to rules 6 does to its entries, if these changes do that.
pub(crate) fn warn_of_heats(now: &InForce, changes: &[Change]) {
    if !begins_heats(now, changes) {
        return;
    }
    output::note(
        "Warning: under rules 6, entries play in heats. Running trials restart, and all waiting \
         entries form the first heat. Entries become private, and only winners are released.",
    );
    if proposed(changes, TEST_SIZE).is_none() {
        output::note(
            "Note: with a fixed test set, also revise competition.test_size to its number of tasks. \
             An equal model can otherwise win by luck.",
        );
    }
}

/// Says which validators a new need for a GPU leaves behind.
pub(crate) fn warn_of_gpu(now: &InForce, changes: &[Change]) {
    let before = in_force(now, GPU_MEMORY).unwrap_or(0);
    match proposed(changes, GPU_MEMORY) {
        Some(0) if before > 0 => output::note("Warning: entries that need a GPU will score 0."),
        Some(bytes) if bytes > before => output::note(&format!(
            "Warning: validators without an NVIDIA card that has {} free will evaluate nothing.",
            ganglion_base::units::show_bytes(bytes)
        )),
        _ => {}
    }
}

/// Adds the stake threshold without which a competition cannot have heats, unless the changes
/// name one. `genesis` is the manifest of a local node.
pub(crate) fn restrict_seats(
    client: &Client,
    (now, genesis): (&InForce, Option<&Manifest>),
    changes: &mut Vec<Change>,
) -> Result<(), Failure> {
    let has_approval = proposed(changes, APPROVAL).or(in_force(now, APPROVAL)) == Some(1);
    if !begins_heats(now, changes) || has_approval || proposed(changes, STAKE_THRESHOLD).is_some() {
        return Ok(());
    }

    let old = in_force(now, STAKE_THRESHOLD).unwrap_or(0);
    let least = match genesis {
        Some(genesis) => genesis.private_stake_threshold().get(),
        // The API does not have the genesis stake, which is usually less than today's.
        None if old == 0 => client.seats()?.committee_rao.0 / THRESHOLD_DIVISOR,
        None => old,
    };
    if old < least {
        changes.push(Change { parameter: STAKE_THRESHOLD.number, value: least });
        changes.sort_by_key(|change| change.parameter);
        output::note(&format!(
            "Note: validators can read private entries, so this revision also sets \
             stake_threshold={}. Those with less stake lose their seats: check `ganglion seats`. \
             With committee.approval=true, no threshold is needed.",
            Rao::new(least)
        ));
    }
    Ok(())
}

/// Warns that raising the rules is final.
pub(crate) fn warn_of_raised_rules(now: &InForce, changes: &[Change]) {
    if let Some(target) = proposed(changes, RULES)
        && Some(target) > in_force(now, RULES)
    {
        output::note(&format!("Warning: this raises rules to {target}, which cannot be undone."));
    }
}

/// Names the values of the public preset, if a revision to rules 3 or later lacks them.
pub(crate) fn suggest_safer_values(client: &Client, now: &InForce, changes: &[Change]) {
    let third = Some(Rules::V3.number().into());
    if proposed(changes, RULES) < third || in_force(now, RULES) >= third {
        return;
    }
    let is_off = |value| proposed(changes, value).or(in_force(now, value)) == Some(0);
    let mut safer = Vec::new();
    if is_off(APPROVAL) {
        safer.push(format!("{}=true", APPROVAL.name));
    }
    if is_off(STAKE_THRESHOLD)
        && let Ok(seats) = client.seats()
    {
        let threshold = Rao::new(seats.committee_rao.0 / THRESHOLD_DIVISOR);
        safer.push(format!("{}={threshold}", STAKE_THRESHOLD.name));
    }
    if !safer.is_empty() {
        output::note(&format!(
            "Note: raising rules changes no other value. A subnet that is open to strangers is safer \
             with `{}`. Validators below a stake threshold lose their seats.",
            safer.join(" ")
        ));
    }
}

/// Returns one line per period, counted in epochs, whose duration changes directly or through
/// `epoch_length`.
pub(crate) fn durations(now: &InForce, changes: &[Change]) -> Vec<String> {
    let after = |declaration| proposed(changes, declaration).or_else(|| in_force(now, declaration));
    let lines = now.descriptions.iter().filter_map(|described| {
        let declaration = Declaration::of(described.number)
            .filter(|declaration| declaration.unit == Unit::Epochs)?;
        let old = in_force(now, declaration)?;
        let new = after(declaration)?;
        let ms = new.checked_mul(after(EPOCH_LENGTH)?).filter(|ms| *ms > 0);
        let is_time = old == 0 || described.duration_ms.is_some();
        (is_time && ms != described.duration_ms && (described.in_use || new != old)).then(|| {
            let from = with_duration(&old.to_string(), described.duration_ms);
            format!("{} {from} -> {}", declaration.name, with_duration(&new.to_string(), ms))
        })
    });
    lines.collect()
}

pub(crate) fn note_durations(now: &InForce, changes: &[Change]) {
    let lines = durations(now, changes);
    if !lines.is_empty() {
        output::note(&format!(
            "These periods change, in epochs and time:\n  {}",
            lines.join("\n  ")
        ));
    }
}

fn in_force(now: &InForce, declaration: &Declaration) -> Option<u64> {
    now.parameters.iter().find(|row| row.number == declaration.number).map(|row| row.value.0)
}

fn proposed(changes: &[Change], declaration: &Declaration) -> Option<u64> {
    changes.iter().find(|change| change.parameter == declaration.number).map(|change| change.value)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn marking_is_refused_if_the_validators_worker_rules_it_out() {
        for (conflicts, value, is_allowed) in [
            (json!(["weigh"]), 2, false),
            (json!(["weigh"]), 0, true),
            (json!([]), 2, true),
            (json!(null), 2, true),
        ] {
            let report = json!({"epoch": 1, "parameters": [], "marking_conflicts": conflicts});
            let changes = [Change { parameter: MARKS.number, value }];
            let checked = check_validators(&serde_json::from_value(report).unwrap(), &changes);
            assert_eq!(checked.is_ok(), is_allowed);
        }
    }
}
