//! The manifest's fields in `subnet show`: their values, and those that can never change.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use ganglion_base::document::Field;
use ganglion_base::units::show_ms;
use ganglion_config::manifest::{declared_in, duration_ms};
use ganglion_types::parameters::DECLARATIONS;
use ganglion_types::{Manifest, Parameters};

/// Adds one line for each field of a table, with the duration beside a number of epochs.
pub(crate) fn show_table(
    text: &mut String,
    manifest: &Manifest,
    table: &str,
    values: Vec<(Field, String)>,
) {
    for (field, value) in values {
        let declared = declared_in(table).find(|declaration| declaration.key == field.key);
        let ms =
            declared.and_then(|declaration| duration_ms(declaration, &Parameters::of(manifest)));
        let unit = with_duration(field.unit, ms);
        let _ = writeln!(text, "  {:30} {:>20}  {unit}", field.key, value.trim_matches('"'));
    }
}

/// Appends a duration, if there is one: `epochs (2d)`.
pub(crate) fn with_duration(text: &str, ms: Option<u64>) -> String {
    ms.map_or_else(|| text.into(), |ms| format!("{text} ({})", show_ms(ms)))
}

/// Builds the `parameters` object of `subnet show --json`, with values in the syntax of
/// `subnet revise`.
pub(crate) fn parameters_json(manifest: &Manifest) -> BTreeMap<&'static str, String> {
    let values = Parameters::of(manifest);
    let all = DECLARATIONS.iter().zip(ganglion_types::Parameter::ALL);
    all.filter_map(|(declaration, parameter)| {
        Some((
            declaration.name,
            ganglion_config::parameters::show(parameter, declaration.get(&values)?),
        ))
    })
    .collect()
}

/// Returns the choices that neither a revision nor a relaunch can change, with their values.
pub(crate) fn fixed(manifest: &Manifest) -> Vec<(&'static str, String)> {
    const ABSENT: &str = "absent; cannot be added";
    let task = &manifest.task;
    let rules = &manifest.hyperparameters;
    let registry = manifest.registry.map(|_| "all of its fields");
    let competition = rules.extensions.competition.map(|_| "present; cannot be removed");
    let mut all = vec![
        ("name", manifest.name.clone()),
        ("owner", manifest.owner.map_or(ABSENT.into(), |owner| owner.to_string())),
        ("task.type", task.task_type.clone()),
        ("task.scorer", task.scorer.clone()),
        ("task.batch_size", task.batch_size.to_string()),
        ("task.alpha", task.alpha.to_string()),
        ("task.score_power", task.score_power.to_string()),
        ("task.equal_answers_expected", task.equal_answers_expected.to_string()),
        ("task.max_input_bytes", task.max_input_bytes.map_or(ABSENT.into(), |max| max.to_string())),
        (
            "task.max_output_bytes",
            task.max_output_bytes.map_or(ABSENT.into(), |max| max.to_string()),
        ),
        ("weights.external", rules.extensions.external_weights.to_string()),
        ("competition", competition.unwrap_or(ABSENT).into()),
        ("registry", registry.unwrap_or(ABSENT).into()),
    ];

    if task.params.is_none() {
        all.push(("task.params", format!("{ABSENT}, nor can a package")));
    }
    if rules.liquid_alpha_consensus_mode.is_none() {
        all.push(("liquid_alpha_consensus_mode", ABSENT.into()));
    }
    all
}

pub(crate) fn show_fixed(text: &mut String, manifest: &Manifest) {
    text.push_str("\nCan never be changed, by revision or relaunch:\n");
    for (name, value) in fixed(manifest) {
        let _ = writeln!(text, "  {name:30} {value}");
    }
}
