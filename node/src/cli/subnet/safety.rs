//! Prints a manifest's warnings and safety verdict, for every command that writes, shows or joins one.
//! They refuse nothing.

use ganglion_types::Manifest;
use ganglion_types::internal::Rules;

use super::current::Current;
use super::{genesis_keys, lifecycle, marking, payout, periods, registry, serving};
use crate::cli::model::Model;
use crate::cli::output;
use crate::manifest::Committee;
use crate::safety::marking::{Members, can_grow};
use crate::safety::{cheating, flaws, old_rules, takeovers, tolerance, verdict};

/// Whether to warn that the largest possible entry could arrive too late. Few contestants have one,
/// and only validators can change the setting.
#[derive(Clone, Copy)]
pub(crate) enum FetchWarning {
    Shown,
    Omitted,
}

/// Prints all findings and the verdict to standard error. `when` says which values they are about,
/// if those may have been revised.
pub(crate) fn note(manifest: &Manifest, when: &str) {
    note_with(manifest, when, FetchWarning::Shown);
}

/// Like [`note`], for a reader who may be unable to change the settings.
pub(crate) fn note_with(manifest: &Manifest, when: &str, fetch: FetchWarning) {
    let committee = Committee::at_genesis(manifest);
    let mut current = Current::at_genesis(manifest);
    // A subnet is usually launched without miners, which says nothing about how many will come.
    if current.members.miners == Some(0) && can_grow(manifest) {
        current.members.miners = None;
    }

    let mut warnings = warnings(manifest, &current);
    if matches!(fetch, FetchWarning::Omitted) {
        let fetch = payout::short_fetch(&current);
        warnings.retain(|warning| Some(warning) != fetch.as_ref());
    }
    for warning in warnings {
        output::note(&format!("Warning: {warning}"));
    }
    output::note(&format!("Founders: {}.", tolerance(&committee)));
    output::note(&format!("Pay: {}", division(manifest)));
    note_verdict(&current, when);
}

/// Prints what cheating pays and the verdict, for a page that shows each other finding in its place.
pub(super) fn note_verdict(current: &Current, when: &str) {
    let manifest = &current.manifest;
    let tables = &manifest.hyperparameters.extensions;
    let label = format!("Cheating {when}");
    let statements = cheating::statements(manifest, &current.members);
    output::note(&format!("{}:\n  {}", label.trim_end(), statements.join("\n  ")));

    if let Some(warning) = cheating::live_leader(tables) {
        output::note(&format!("Warning: {warning}"));
    }
    output::note(&verdict(&flaws(manifest), tables.rules, when));
}

/// Prints the statements about cheating that are no longer those of `genesis`.
pub(crate) fn note_changes(genesis: &Manifest, current: &Current) {
    let before = cheating::statements(genesis, &Members::at_genesis(genesis));
    let mut changed = Vec::from(cheating::statements(&current.manifest, &current.members));
    changed.retain(|statement| !before.contains(statement));
    if !changed.is_empty() {
        let when = current.when();
        output::note(&format!("Cheating {when}, unlike at genesis:\n  {}", changed.join("\n  ")));
    }

    let warning = |manifest: &Manifest| cheating::live_leader(&manifest.hyperparameters.extensions);
    if let (None, Some(warning)) = (warning(genesis), warning(&current.manifest)) {
        output::note(&format!("Warning: {warning}"));
    }
}

/// Prints the verdict on a project's rules, before it has a manifest.
pub(crate) fn note_rules(rules: Rules) {
    output::note(&verdict(&Vec::from_iter(old_rules(rules)), rules, "with the public preset"));
}

/// Returns every warning but those of concentrated stake, which [`tolerance`] sums up.
pub(super) fn warnings(genesis: &Manifest, current: &Current) -> Vec<String> {
    [
        of_genesis(genesis),
        marking::warnings(current),
        payout::warnings(current),
        registry::warnings(&current.manifest),
        serving::warnings(current),
        lifecycle::warnings(current),
        periods::warnings(current),
    ]
    .concat()
}

/// Returns the warnings of reserves, of unusable keys, and of a model that cannot be downloaded.
pub(super) fn of_genesis(manifest: &Manifest) -> Vec<String> {
    let model = Model::all_of(manifest).iter().find_map(Model::warning);
    takeovers(manifest).into_iter().chain(genesis_keys::warnings(manifest)).chain(model).collect()
}

fn division(manifest: &Manifest) -> String {
    match manifest.hyperparameters.extensions.payout {
        Some(_) => super::win_time::pay_sentences(manifest).join("\n     "),
        None => "all miners share it by their scores.".into(),
    }
}
