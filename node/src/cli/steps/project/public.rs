//! The manifest of `ganglion launch`: a project's tested subnet, with the public preset of its
//! `launch.toml`. Most of that file's fields are flags of `subnet new`.
//!
//! They are not in `testnet.toml`, because periods of days would make a testnet useless.

use std::ffi::OsString;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, FileError};
use ganglion_base::units::{show_millionths, show_ms};
use ganglion_config::manifest::{self, Genesis, declared_in};
use ganglion_types::{GenesisParticipant, GenesisTracks, Manifest, Parameters, Rao};

use super::lineup::Project;
use super::tested::{self, Tested};
use crate::cli::steps::subnet::drafting::{self, NewArgs};
use crate::cli::steps::subnet::{genesis_keys, heats};
use crate::cli::{Global, output};

/// The file in which a project keeps the manifest of its launch.
pub(crate) const MANIFEST: &str = "subnet.toml";
pub(crate) const FILE_NAME: &str = "launch.toml";
const FILE_BYTES_MAX: u64 = 64 << 10;

/// The hyperparameters that are not taken from the testnet file, because a test wants other values
/// than a public subnet.
const PUBLIC_VALUES: [&str; 11] = [
    "emission",
    "min_balance",
    "stake_threshold",
    "revision_delay",
    "unbonding_epochs",
    "immunity_period",
    "min_difficulty",
    "max_difficulty",
    "min_burn",
    "max_burn",
    "commit_reveal_weights_enabled",
];

const fn field(key: &'static str, unit: &'static str, bounds: &'static str) -> Field {
    Field { key, unit, bounds, default: "", about: "", origin: "" }
}

const STAKE: Field = field("stake", "units", "above 0, such as \"1000\"");
const RESERVE: Field = field("reserve", "units", "such as \"300\"");
const PRIVACY: Field = field("privacy", "a duration", "above 0, such as \"1d\"");
const PRIVATE_EPOCHS: Field = field("private_epochs", "a number", "0 releases a winner at once");
const DURATIONS: [&str; 5] = ["notice", "voting", "unbonding", "immunity", "absence"];
const COUNTS: [&str; 5] =
    ["halving_epochs", "hold", "longest_heat", "submission_work", "fetch_epochs"];

/// The contents of `launch.toml`. Without the file or a field, the values are those of
/// `subnet new`.
struct Values {
    /// Each founder's stake.
    stake: Rao,
    /// The launcher's balance, from which new validators get their stake.
    reserve: Rao,
    flags: Vec<OsString>,
}

impl Values {
    fn read(project: &Project) -> Result<Self, Failure> {
        let path = project.dir.join(FILE_NAME);
        let text = match files::read_text(&path, FILE_BYTES_MAX) {
            Err(FileError::Missing { .. }) => String::new(),
            text => text?,
        };
        let name = path.display().to_string();
        let (document, mut notes) = Notes::parse(&name, &text)?;
        let mut root = Section::root(&document);

        let units = |count| Rao::new(count * Rao::PER_UNIT);
        let positive = |found: &Found<'_>| {
            Some(take::amount(found)?)
                .filter(|stake| !stake.is_zero())
                .ok_or("must be above 0".into())
        };
        let stake = root.read(&mut notes, &STAKE, positive).unwrap_or(units(1_000));
        let reserve = root.read(&mut notes, &RESERVE, take::amount).unwrap_or(units(300));

        let mut flags = Vec::new();
        for (field, read) in flag_fields() {
            let value = root.read(&mut notes, &field, read);
            flags.extend(value.map(|value| flag(&field.key.replace('_', "-"), value)));
        }
        flags.extend(privacy_flag(&mut root, &mut notes));
        root.finish(&mut notes);
        if !notes.is_clean() {
            return Err(notes.into_problems(&name).into());
        }
        Ok(Self { stake, reserve, flags })
    }
}

/// Reads the period of privacy, which is either a duration or a number of epochs.
fn privacy_flag(root: &mut Section<'_>, notes: &mut Notes) -> Option<OsString> {
    let ms = root.read(notes, &PRIVACY, take::duration_ms);
    let epochs = root.read(notes, &PRIVATE_EPOCHS, take::number::<u64>("", 0, u32::MAX.into()));
    let (rule, hint) = match (ms, epochs) {
        (None, epochs) => return epochs.map(|count| flag("private-epochs", count.to_string())),
        (Some(_), Some(_)) => {
            ("cannot be combined with private_epochs", "Both set the same period, so delete one.")
        }
        (Some(0), None) => {
            ("must be above 0", "To release a winner at once, write private_epochs = 0 instead.")
        }
        (Some(ms), None) => return Some(flag("privacy", show_ms(ms))),
    };
    notes.broken(PRIVACY.key, rule.into(), hint.into());
    None
}

/// Reads a field as the value of its flag.
type Read = fn(&Found<'_>) -> Result<String, String>;

fn flag_fields() -> Vec<(Field, Read)> {
    let duration: Read = |found| take::duration_ms(found).map(show_ms);
    let count: Read = |found| Ok(take::number::<u64>("", 1, u32::MAX.into())(found)?.to_string());
    let share: Read = |found| Ok(show_millionths(take::millionths(found)?.into()));
    let amount: Read = |found| Ok(take::amount(found)?.to_string());

    let mut all = Vec::new();
    all.extend(DURATIONS.map(|key| (field(key, "a duration", "such as \"2d\""), duration)));
    all.extend(COUNTS.map(|key| (field(key, "a number", "above 0"), count)));
    all.extend(
        ["least_stake", "margin"].map(|key| (field(key, "a decimal", "such as 0.02"), share)),
    );
    all.push((field("emission", "units per epoch", "such as \"0.005\""), amount));
    all.push((field("owner", "a coldkey", "an address, or a local key's name"), take::text));
    all
}

fn in_file(failure: Failure) -> Failure {
    failure.with_hint("Correct the field of that name in launch.toml.")
}

/// Returns the arguments of `subnet new` that a launch amounts to.
fn new_arguments(mut flags: Vec<OsString>, name: &str) -> Result<NewArgs, Failure> {
    flags.extend([flag("name", name), flag("testnet", tested::FILE_NAME)]);
    arguments(flags).map_err(in_file)
}

/// Returns the `tested` manifest with the trials that a launch of the project would have.
pub(crate) fn with_trials(project: &Project, tested: &Manifest) -> Result<Manifest, Failure> {
    let args = new_arguments(Values::read(project)?.flags, &tested.name)?;
    drafting::with_trials(&args, tested).map_err(in_file)
}

/// Builds the manifest that launches a project. `founders` have no stake yet, and the first of them
/// holds the reserve.
pub(crate) fn manifest(
    global: &Global,
    (project, tested): (&Project, &Tested),
    (name, genesis_time): (&str, u64),
    mut founders: Vec<GenesisParticipant>,
) -> Result<Manifest, Failure> {
    let Values { stake, reserve, flags } = Values::read(project)?;
    let mut args = new_arguments(flags, name)?;

    founders.iter_mut().for_each(|founder| founder.stake = stake);
    let holder = founders.iter().take(1).map(|founder| (founder.coldkey, reserve));
    let accounts = holder.filter(|(_, balance)| !balance.is_zero()).collect();
    let base = &tested.manifest;
    let tracks =
        GenesisTracks { tracks: base.extensions.tracks.tracks.clone(), ..GenesisTracks::default() };
    let genesis = (Genesis { participants: founders, accounts }, tracks);
    let mut manifest =
        drafting::build(global, &mut args, Some(tested), genesis).map_err(in_file)?;

    if manifest.hyperparameters.extensions.leader_rule().is_some()
        != base.hyperparameters.extensions.leader_rule().is_some()
    {
        let message = "launch.toml has `hold` or `margin`, but the testnet has no leader rule";
        return Err(in_file(Failure::input(Code::LAUNCH_CONFLICT, message)));
    }
    manifest.genesis_time = genesis_time;
    manifest.task.equal_answers_expected |= base.task.equal_answers_expected;
    project.packed.id().put_into(manifest.task.params.get_or_insert_default());
    keep_tested_values(&mut manifest, tested);
    if !tested.states("max_allowed_uids") {
        heats::limit_uids(&mut manifest);
    }
    tested.fit_marking(&mut manifest);
    tested::warn_of_quick_values(&manifest);
    for period in crate::safety::periods::too_short(&manifest) {
        output::note(&format!(
            "Warning: {period} is too short for a real launch. Raise it in launch.toml."
        ));
    }
    genesis_keys::require_usable(global, &manifest)?;

    // Parsing checks the manifest's rules.
    Ok(manifest::parse(MANIFEST, &manifest::render(&manifest))?)
}

/// Copies the hyperparameters that the testnet file sets, and names each of its values that differs
/// in the launched subnet.
fn keep_tested_values(manifest: &mut Manifest, tested: &Tested) {
    let from = Parameters::of(&tested.manifest);
    let mut values = Parameters::of(manifest);
    let mut replaced = Vec::new();
    for entry in &tested.spec.overrides {
        let Some(declared) = declared_in(entry.table).find(|it| it.key == entry.key) else {
            continue;
        };
        let Some(value) = declared.get(&from) else { continue };
        let is_copied = entry.table == "hyperparameters" && !PUBLIC_VALUES.contains(&entry.key);
        if !(is_copied && declared.set(&mut values, value)) && declared.get(&values) != Some(value)
        {
            replaced.push(entry.key);
        }
    }
    manifest.hyperparameters = values.hyperparameters;

    // These differ in every template, and the summary shows them.
    replaced.retain(|key| !["emission", "absence_epochs", "approval"].contains(key));
    if !replaced.is_empty() {
        output::note(&format!(
            "Note: the launch uses other values than testnet.toml for {}.",
            replaced.join(", ")
        ));
    }
}

pub(crate) fn flag(name: &str, value: impl Into<OsString>) -> OsString {
    let mut word = OsString::from(format!("--{name}="));
    word.push(value.into());
    word
}

fn usage_error(error: clap::Error) -> Failure {
    Failure::input(Code::USAGE, error.to_string().trim_end())
}

pub(crate) fn arguments<T: Args>(words: Vec<OsString>) -> Result<T, Failure> {
    let command = T::augment_args(clap::Command::new("join").no_binary_name(true));
    command
        .try_get_matches_from(words)
        .and_then(|found| T::from_arg_matches(&found))
        .map_err(usage_error)
}
