//! The one verdict on a manifest, from every command that writes, shows or joins one.

use ganglion_types::Manifest;
use ganglion_types::internal::Rules;
use ganglion_types::package::PackageId;

use super::periods;
use crate::cli::output;
use crate::models::DEFAULT_PACK;

const PUBLIC: &str = "--public";
const RULES: &str = "--rules 4";

/// What makes a subnet unsafe, and the flags of `subnet new` that prevent it.
type Flaw = (&'static str, &'static str);

/// Prints the verdict to standard error. `when` says which values it is about, if they may have
/// been revised.
pub(crate) fn note(manifest: &Manifest, when: &str) {
    output::note(&verdict(&flaws(manifest), manifest.hyperparameters.extensions.rules, when));
}

/// Prints the verdict on a project's rules, before it has a manifest.
pub(crate) fn note_rules(rules: Rules) {
    output::note(&verdict(&Vec::from_iter(old_rules(rules)), rules, "with the public values"));
}

fn verdict(flaws: &[Flaw], rules: Rules, when: &str) -> String {
    let label = format!("Safety {when}");
    let label = label.trim_end();
    if flaws.is_empty() {
        let rest =
            if rules < Rules::V4 { ", but only --rules 4 can undo a broken upgrade" } else { "" };
        return format!("{label}: fit for strangers{rest}.");
    }

    let (harms, mut flags): (Vec<&str>, Vec<&str>) = flaws.iter().copied().unzip();
    flags.sort_unstable();
    flags.dedup();
    format!(
        "{label}: UNSAFE for strangers: {}. It lacks the values of `subnet new {}`.",
        harms.join("; "),
        flags.join(" ")
    )
}

fn old_rules(rules: Rules) -> Option<Flaw> {
    (rules < Rules::V3)
        .then_some(("anyone can end a newcomer's immunity and inflate the ledger", RULES))
}

fn flaws(manifest: &Manifest) -> Vec<Flaw> {
    let rules = &manifest.hyperparameters;
    let tables = &rules.extensions;
    let mut flaws = Vec::from_iter(old_rules(tables.rules));

    // With a registry, the other chain decides who validates.
    if manifest.registry.is_none() && !tables.committee.approval {
        flaws.push(match (rules.stake_threshold.is_zero(), tables.rules < Rules::V3) {
            (true, true) => ("anyone can validate with next to no stake", RULES),
            (true, false) => ("anyone can validate with next to no stake", PUBLIC),
            (false, _) => ("miners can buy control with their pay", "--approval"),
        });
    }
    if !periods::too_short(manifest).is_empty() {
        flaws.push(("periods are too short for operators to react", PUBLIC));
    }
    if tables.has_live_rounds() && tables.least_stake == 0 {
        flaws.push(("miners can pass their tasks to others", PUBLIC));
    }

    let has_package = manifest.task.params.as_ref().and_then(PackageId::of).is_some();
    if has_package && manifest.task.task_type == DEFAULT_PACK.task() {
        flaws
            .push(("its task is the built-in digits for ever, despite its package", "--task NAME"));
    }
    flaws
}
