//! Cross-marking in `subnet new`, `subnet show` and `subnet revise`.

use std::fmt::Write as _;

use ganglion_api::types::InForce;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::manifest::table_values;
use ganglion_config::parameters;
use ganglion_types::{Change, Manifest, Marking, Parameter, Parameters};
use serde::Serialize;

use super::current::Current;
use crate::cli::output;
use crate::cli::steps::project::tested::Tested;
use crate::models;
use crate::safety::marking;

/// Completes the cross-marking of a new manifest, which has the table of `tested`, if any.
pub(crate) fn apply(
    manifest: &mut Manifest,
    is_asked_for: bool,
    tested: Option<&Tested>,
) -> Result<(), Failure> {
    let table = manifest.hyperparameters.marking;
    let is_fitted = tested.is_some_and(|tested| tested.spec.fits_marking());
    if is_asked_for || (manifest.hyperparameters.active_marking().is_some() && !is_fitted) {
        switch_on(manifest)?;
    }
    let rules = &mut manifest.hyperparameters;
    rules.marking = table.or(rules.marking);
    rules.extensions.excuse_unanswered = rules.marking.is_some();
    Ok(())
}

/// Adds `[marking]` to a new manifest, and lowers the uid limits if a score sheet would exceed its
/// size limit.
fn switch_on(manifest: &mut Manifest) -> Result<(), Failure> {
    let task = &manifest.task;
    let pack = models::pack_of(&task.task_type, Some(&task.scorer));
    if pack.is_some_and(models::Pack::needs_reference) {
        let message = format!(
            "--marking cannot be used with {}, which verifies a random sample of the answers, so \
             its scores cannot be repeated",
            task.scorer
        );
        return Err(Failure::input(Code::USAGE, message)
            .with_hint("Omit --marking, or use a scorer that scores every answer."));
    }
    if pack.is_none() {
        output::note(
            "Note: cross-marking rules out a validator with `weigh` or `live_data`. `ganglion package \
             check` and `worker check` test that with --manifest.",
        );
    }

    let service_factors = pack.is_some_and(models::Pack::has_probes);
    let marking = Marking { service_factors, ..Marking::for_batch(task.batch_size) };
    if marking.marks == 0 {
        return Err(Failure::input(Code::USAGE, "--marking needs at least 4 tasks in a batch")
            .with_hint("Raise --batch-size, or omit --marking."));
    }

    let max_uids = u16::try_from(marking.uids_max(task.batch_size)).unwrap_or(u16::MAX);
    let rules = &mut manifest.hyperparameters;
    rules.marking = Some(marking);
    for (name, limit) in [
        ("max_allowed_uids", &mut rules.max_allowed_uids),
        ("max_validators", &mut rules.max_validators),
    ] {
        if *limit > max_uids {
            *limit = max_uids;
            output::note(&format!(
                "Note: {name} is {max_uids}, so that a validator's scores fit into its reveal. A \
                 smaller --batch-size allows more."
            ));
        }
    }
    Ok(())
}

pub(super) fn warnings(current: &Current) -> Vec<String> {
    marking::warnings(&current.manifest, &current.members)
}

/// Appends the cross-marking parameters and warnings, if the subnet has `[marking]`.
pub(crate) fn show(text: &mut String, current: &Current) {
    let Some(marking) = current.manifest.hyperparameters.marking else { return };
    let when = current.when();
    let state = match (marking.marks, marking.enforce) {
        (0, _) => "off",
        (_, false) => "factors are published, but not applied",
        (_, true) => "factors are applied to dividends",
    };
    let _ = writeln!(text, "\nCross-marking {when} ({state}):");
    let values = table_values(&Parameters::of(&current.manifest), "marking");
    super::fields::show_table(text, &current.manifest, "marking", values);
    for warning in warnings(current) {
        let _ = writeln!(text, "WARNING: {warning}");
    }
}

/// The object `marking` of `subnet show --json`.
#[derive(Serialize)]
pub(crate) struct MarkingJson {
    epoch: Option<u64>,
    marks: u16,
    tolerance_millionths: u32,
    slack_millionths: u32,
    least_agreement_millionths: u32,
    warm_up: u16,
    enforce: bool,
    service_factors: bool,
    excuse_unanswered: bool,
}

pub(crate) fn json(current: &Current) -> Option<MarkingJson> {
    let values = &current.manifest.hyperparameters;
    values.marking.map(|marking| MarkingJson {
        epoch: current.epoch,
        marks: marking.marks,
        tolerance_millionths: marking.tolerance,
        slack_millionths: marking.slack,
        least_agreement_millionths: marking.least_agreement,
        warm_up: marking.warm_up,
        enforce: marking.enforce,
        service_factors: marking.service_factors,
        excuse_unanswered: values.extensions.excuse_unanswered,
    })
}

/// Warns about changes that leave marking off.
pub(crate) fn warn_of_revision(now: &InForce, changes: &[Change]) {
    if !changes.iter().any(|change| is_marking(change.parameter)) {
        return;
    }
    let current = |key: &str| {
        let name = format!("{}{key}", parameters::MARKING_PREFIX);
        now.parameters.iter().find(|row| row.name == name)
    };
    let is_set = |number| changes.iter().any(|change| change.parameter == number);
    if current("marks").is_some_and(|marks| marks.value.0 == 0 && !is_set(marks.number)) {
        output::note("Note: cross-marking stays off until marking.marks is above 0.");
    }
}

fn is_marking(number: u32) -> bool {
    Parameter::of(number)
        .is_some_and(|parameter| parameter.name.starts_with(parameters::MARKING_PREFIX))
}
