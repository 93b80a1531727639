//! Prints a manifest's warnings and safety verdict, for every command that writes, shows or joins one.
//! They refuse nothing.

use ganglion_base::text::counted;
use ganglion_config::manifest::Committee;
use ganglion_types::Manifest;

use super::current::Current;
use super::model::Model;
use super::{genesis_keys, lifecycle, marking, payout, periods, registry, serving};
use crate::cli::output;
use crate::safety::marking::{Members, can_grow};
use crate::safety::{cheating, flaws, takeovers, tolerance, verdict};

/// Who reads the findings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Audience {
    /// Founders and validators, who have a say in the settings, and get advice on them.
    Validators,
    /// Miners and observers, who can only decide whether to join.
    Others,
}

/// Prints all findings and the verdict to standard error. `when` says which values they are about,
/// if those may have been revised.
pub(crate) fn note(manifest: &Manifest, when: &str) {
    note_with(manifest, when, Audience::Validators);
}

/// Like [`note`], for a reader who may be unable to change the settings.
pub(crate) fn note_with(manifest: &Manifest, when: &str, audience: Audience) {
    let committee = Committee::at_genesis(manifest);
    let mut current = Current::at_genesis(manifest);
    // A subnet is usually launched without miners, which says nothing about how many will come.
    if current.members.miners == Some(0) && can_grow(manifest) {
        current.members.miners = None;
    }

    let all = warnings(manifest, &current);
    let shown = match audience {
        Audience::Validators => all.clone(),
        Audience::Others => Vec::from_iter(model_warning(manifest)),
    };
    for warning in &shown {
        output::note(&format!("Warning: {warning}"));
    }
    if all.len() > shown.len() {
        output::note(&format!(
            "Note: `ganglion subnet show INVITATION` has {} about the subnet's settings.",
            counted(all.len() - shown.len(), "warning")
        ));
    }
    output::note(&format!("Founders: {}.", tolerance(&committee)));
    output::note(&format!("Pay: {}", division(manifest)));
    note_verdict(&current, when, audience);
}

/// Prints what cheating pays and the verdict, for a page that shows each other finding in its place.
pub(crate) fn note_verdict(current: &Current, when: &str, audience: Audience) {
    let manifest = &current.manifest;
    let tables = &manifest.hyperparameters.extensions;
    let label = format!("Cheating {when}");
    let statements = statements(manifest, &current.members, audience);
    output::note(&format!("{}:\n  {}", label.trim_end(), statements.join("\n  ")));

    if let Some(warning) = cheating::live_leader(tables) {
        output::note(&format!("Warning: {warning}"));
    }
    let mut flaws = flaws(manifest);
    if audience == Audience::Others {
        flaws.iter_mut().for_each(|(_, remedy)| *remedy = "");
    }
    output::note(&verdict(&flaws, tables.rules, when));
}

fn statements(manifest: &Manifest, members: &Members, audience: Audience) -> Vec<String> {
    match audience {
        Audience::Validators => cheating::statements(manifest, members).into(),
        Audience::Others => vec![cheating::among_miners(manifest)],
    }
}

/// Prints the statements about cheating that are no longer those of `genesis`.
pub(crate) fn note_changes(genesis: &Manifest, current: &Current, audience: Audience) {
    let before = statements(genesis, &Members::at_genesis(genesis), audience);
    let mut changed = statements(&current.manifest, &current.members, audience);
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

/// Returns every warning but those of concentrated stake, which [`tolerance`] sums up.
pub(crate) fn warnings(genesis: &Manifest, current: &Current) -> Vec<String> {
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
pub(crate) fn of_genesis(manifest: &Manifest) -> Vec<String> {
    let model = model_warning(manifest);
    takeovers(manifest).into_iter().chain(genesis_keys::warnings(manifest)).chain(model).collect()
}

fn model_warning(manifest: &Manifest) -> Option<String> {
    Model::all_of(manifest).iter().find_map(Model::warning)
}

fn division(manifest: &Manifest) -> String {
    match manifest.hyperparameters.extensions.payout {
        Some(_) => super::win_time::pay_sentences(manifest).join("\n     "),
        None => "all miners share it by their scores.".into(),
    }
}
