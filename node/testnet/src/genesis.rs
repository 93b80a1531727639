//! Builds a testnet's manifest from the defaults and its file.

use std::collections::BTreeMap;

use ganglion_base::document::{Problem, Problems};
use ganglion_config::keys::{KeyError, KeyPair};
use ganglion_config::manifest;
use ganglion_types::{GenesisParticipant, Hyperparameters, Manifest, Rao, Role as LedgerRole};

use crate::setup::{SetupError, new_pair};
use crate::spec::{Spec, competition, marking};

/// Builds the manifest from the defaults and the testnet file's overrides, with placeholder
/// participants.
///
/// # Errors
/// All validation errors, with their lines in the testnet file.
pub fn base_manifest(spec: &Spec) -> Result<Manifest, SetupError> {
    Ok(noted_manifest(spec)?.0)
}

/// Like [`base_manifest`], with the note of [`Spec::fit_marking`].
///
/// # Errors
/// As [`base_manifest`].
pub fn noted_manifest(spec: &Spec) -> Result<(Manifest, Option<String>), SetupError> {
    let mut manifest = unfitted_manifest(spec)?;
    let note = spec.fit_marking(&mut manifest);
    Ok((manifest, note))
}

/// Returns the manifest before the file's overrides.
fn default_manifest(spec: &Spec) -> Result<Manifest, SetupError> {
    let mut salt = [0; 16];
    getrandom::fill(&mut salt).map_err(|error| KeyError::Entropy { reason: error.to_string() })?;
    let placeholder = KeyPair::from_seed(&[1; 32]);
    let mut base = Manifest {
        name: "testnet".into(),
        salt,
        genesis_time: ganglion_base::units::now_ms(),
        epoch_ms: spec.epoch_ms,
        phases: spec.phases,
        task: spec.task.clone(),
        hyperparameters: Hyperparameters::default(),
        // A placeholder, so that the manifest can be validated before keys are generated.
        participants: vec![GenesisParticipant {
            hotkey: placeholder.hotkey(),
            coldkey: placeholder.coldkey(),
            role: LedgerRole::Validator,
            stake: Rao::new(Rao::PER_UNIT),
            seed_tail: Some(placeholder.seed_chain_start(0)),
        }],
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    };
    if let Some(project) = spec.package.as_ref().and_then(|package| package.dir.file_name()) {
        let named = Manifest { name: format!("{} (testnet)", project.display()), ..base.clone() };
        if named.violations().iter().all(|violation| violation.field != "name") {
            base = named;
        }
    }
    // A competition's stake threshold depends on the genesis stake.
    let stake = spec.participants().map(|node| node.stake.get()).fold(0, u64::saturating_add);
    if spec.overrides.iter().any(|entry| entry.table == "competition") && stake > 0 {
        base.participants[0].stake = Rao::new(stake);
    }
    // Add placeholder miners, because the burn uid must belong to a participant.
    if spec.overrides.iter().any(|entry| entry.key == "burn_uid") {
        let count =
            spec.participants().count().max(spec.external_burn_uid().map_or(0, |uid| uid + 1));
        base.participants.extend((1..count).map(placeholder_miner));
    }
    Ok(base)
}

fn unfitted_manifest(spec: &Spec) -> Result<Manifest, SetupError> {
    let base = default_manifest(spec)?;
    let mut document: toml_edit::DocumentMut =
        manifest::render(&base).parse().expect("a rendered manifest is TOML");
    // A stored manifest without this key has rules 1, but a new subnet gets the newest.
    document["rules"] =
        toml_edit::value(i64::from(ganglion_types::extensions::Rules::LATEST.number()));
    if spec.marking_line.is_some() {
        document[marking::TABLE] = toml_edit::table();
    }
    if spec.fits_marking() {
        document[marking::TABLE]["marks"] = toml_edit::value(0);
    }
    for entry in &spec.overrides {
        let table = match entry.table {
            "" => document.as_item_mut(),
            name => document.entry(name).or_insert_with(toml_edit::table),
        };
        table[entry.key] = toml_edit::Item::Value(entry.value.clone());
    }
    if document.contains_key("competition") {
        restrict_seats(&mut document, base.private_stake_threshold());
    }

    let file = spec.file.clone().unwrap_or_else(|| "testnet".into());
    manifest::parse(&file, &document.to_string()).map_err(|problems| {
        // The default scorer is named after the task, so a bad task name would be reported twice.
        let is_given = spec.overrides.iter().any(|entry| entry.key == "scorer");
        let list =
            problems.list.into_iter().filter(|problem| is_given || problem.field != "task.scorer");
        document.remove(marking::TABLE);
        let unmarked = manifest::parse(&file, &document.to_string()).err();
        let unmarked = unmarked.map_or_default(|problems| problems.list);
        let list = list.map(|problem| locate_in_file(spec, problem, &unmarked)).collect();
        SetupError::Manifest(Problems { file, list })
    })
}

/// Raises the stake threshold to `least` if the manifest has heats, and would let anybody read their
/// entries. Unlike approval, a threshold lets validators join a testnet without a further step.
fn restrict_seats(document: &mut toml_edit::DocumentMut, least: Rao) {
    let Err(problems) = manifest::parse("", &document.to_string()) else { return };
    if problems.list.iter().any(|problem| problem.field == "hyperparameters.stake_threshold") {
        document["hyperparameters"]["stake_threshold"] = toml_edit::value(least.to_string());
    }
}

fn placeholder_miner(uid: usize) -> GenesisParticipant {
    let seed = ganglion_types::sign::tagged_hash("stand-in", &[&uid.to_be_bytes()]);
    miner(&KeyPair::from_seed(seed.as_bytes()))
}

/// Creates a genesis miner whose private keys are discarded.
pub(crate) fn keyless_miner() -> Result<GenesisParticipant, KeyError> {
    let hotkey = new_pair()?.hotkey();
    let other = new_pair()?;
    Ok(GenesisParticipant { hotkey, ..miner(&other) })
}

/// Orders the genesis participants by uid, filling reserved uids and gaps with keyless miners.
pub(crate) fn arrange_by_uid(
    spec: &Spec,
    of_nodes: impl IntoIterator<Item = GenesisParticipant>,
) -> Result<Vec<GenesisParticipant>, SetupError> {
    let mut nodes: BTreeMap<_, _> = spec.uids.of_nodes(spec).into_iter().zip(of_nodes).collect();
    let reserved = spec.uids.reserved.iter().filter_map(|entry| entry.uid);
    let last = nodes.keys().copied().chain(reserved).chain(spec.external_burn_uid()).max();
    let all = (0..=last.unwrap_or(0)).map(|uid| nodes.remove(&uid).map_or_else(keyless_miner, Ok));
    Ok(all.collect::<Result<_, _>>()?)
}

fn miner(key: &KeyPair) -> GenesisParticipant {
    let hotkey = key.hotkey();
    let coldkey = key.coldkey();
    GenesisParticipant {
        hotkey,
        coldkey,
        role: LedgerRole::Miner,
        stake: Rao::ZERO,
        seed_tail: None,
    }
}

/// Maps a manifest validation error to the field and line of the testnet file that caused it.
/// `unmarked` lists the errors that remain without the `[marking]` table.
fn locate_in_file(spec: &Spec, problem: Problem, unmarked: &[Problem]) -> Problem {
    let field = problem.field.clone();
    if field == "rules" {
        let given = spec.overrides.iter().find(|entry| entry.key == field);
        let cure = format!("{} It belongs above the first table.", problem.cure);
        return Problem { line: given.map_or(1, |entry| entry.line), cure, ..problem };
    }

    let cause =
        spec.overrides.iter().find(|entry| field == format!("{}.{}", entry.table, entry.key));
    // If a default value conflicts with cross-marking, report the line of `[marking]`.
    let remains = unmarked.iter().any(|other| other.field == field && other.rule == problem.rule);
    let table = if remains { None } else { spec.marking_line };
    let line = cause.map(|entry| entry.line).or(table).unwrap_or(1);
    let is_top_level = field.contains(marking::TABLE) || competition::is_extension(&field);
    let is_nested = (cause.is_some() || table.is_some()) && !is_top_level;
    let field = if is_nested { format!("manifest.{field}") } else { field };
    Problem { line, field, ..problem }
}

#[cfg(test)]
mod tests {
    use ganglion_base::diagnostics::Diagnose;

    use super::*;
    use crate::spec::Flags;

    #[test]
    fn a_projects_testnet_is_named_after_it_if_a_subnet_can_have_that_name() {
        let name = |project: &str| {
            let dir = tempfile::tempdir().unwrap();
            let project = dir.path().join(project);
            std::fs::create_dir(&project).unwrap();
            let text = format!("package = '{}'", project.display());
            base_manifest(&Spec::parse("t.toml", &text, &Flags::default()).unwrap()).unwrap().name
        };
        assert_eq!(["digits", "Bücher"].map(name), ["digits (testnet)", "testnet"]);
    }

    #[test]
    fn the_burn_uid_may_be_any_participant() {
        let is_valid = |uid: u16| {
            let text =
                format!("[testnet]\nvalidators = 2\nminers = 3\n[payout]\nburn_uid = {uid}\n");
            base_manifest(&Spec::parse("t.toml", &text, &Flags::default()).unwrap()).is_ok()
        };
        assert_eq!([0, 4, 5].map(is_valid), [true, true, false]);
    }

    #[test]
    fn marking_is_fitted_to_the_file_and_says_what_it_changed() {
        for (tables, marks, uids, said) in [
            ("[manifest.task]\nbatch_size = 16", 4, 256, ""),
            ("[manifest.task]\nbatch_size = 128", 16, 165, "max_allowed_uids is 165"),
            ("[manifest.task]\nbatch_size = 200", 0, 256, "room for only 112 uids"),
            ("[manifest.task]\nbatch_size = 3", 0, 256, "fewer than 4 tasks"),
            ("[manifest.hyperparameters]\nweights_rate_limit = 2", 0, 256, "must be 1"),
        ] {
            let spec = Spec::parse("t.toml", &format!("{tables}\n[marking]"), &Flags::default());
            let (manifest, note) = noted_manifest(&spec.unwrap()).unwrap();
            let rules = manifest.hyperparameters;
            assert_eq!((rules.marking.unwrap().marks, rules.max_allowed_uids), (marks, uids));
            assert_eq!(note.is_none(), said.is_empty(), "{note:?}");
            assert!(note.unwrap_or_default().contains(said), "{tables}");
        }
    }

    #[test]
    fn the_marking_table_reaches_the_manifest() {
        let manifest = |text: &str| {
            let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
            let manifest = base_manifest(&spec).map_err(|error| error.to_string());
            manifest.map(|manifest| manifest.hyperparameters.marking)
        };
        let marking = ganglion_types::Marking::for_batch;
        assert_eq!(manifest(""), Ok(None));
        assert_eq!(manifest("[manifest.task]\nbatch_size = 24\n[marking]"), Ok(Some(marking(24))));
        assert_eq!(
            manifest("[marking]\ntolerance = 0.29 # noisy\nleast_agreement = 0.000001"),
            Ok(Some(ganglion_types::Marking {
                tolerance: 290_000,
                least_agreement: 1,
                ..marking(64)
            }))
        );
        for (text, start) in [
            ("\n[marking]\nslack = 0.6", "t.toml:3: marking.slack = 0.6: must be 0.001 to 0.5"),
            (
                "rules = 5\n[manifest.task]\nbatch_size = 3\n[marking]",
                "t.toml:4: marking: needs a task.batch_size",
            ),
            (
                "[manifest.task]\nbatch_size = 128\n[marking]\nmarks = 16",
                "t.toml:3: manifest.hyperparameters.max_allowed_uids = 256: must be at most 165",
            ),
        ] {
            let error = manifest(text).unwrap_err();
            assert!(error.starts_with(start), "{error}");
        }
    }

    #[test]
    fn reports_invalid_override_at_its_line() {
        let text = "[manifest.hyperparameters]\nkappa = 32767\nbonds_moving_avg = 980000\n";
        let spec = Spec::parse("t.toml", text, &Flags::default()).unwrap();
        let error = base_manifest(&spec).unwrap_err();
        let sentence = error.diagnostics().remove(0).sentence;
        assert!(
            sentence.starts_with("t.toml:3: manifest.hyperparameters.bonds_moving_avg = 980000"),
            "{sentence}"
        );
        let good = Spec::parse("t.toml", "[manifest.task]\nbatch_size = 32\n", &Flags::default());
        assert_eq!(base_manifest(&good.unwrap()).unwrap().task.batch_size, 32);
    }
}
