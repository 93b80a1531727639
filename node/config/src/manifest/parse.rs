//! Parses TOML into a validated manifest.

use std::collections::BTreeMap;

use ganglion_base::document::{Field, Notes, Problems, Section, take};
use ganglion_types::manifest::CarriedMember;
use ganglion_types::parameters::default_parameters;
use ganglion_types::{
    Coldkey, CutId, Digest, GenesisParticipant, GenesisTracks, Hotkey, Manifest, Parameters, Rao,
    RegistrySource, Role, TaskSpec, TrackId, limits,
};

use super::tracks::{TRACK, list_shares, read_tracks};
use super::{declared, extensions, fields, marking, params, relaunch};

/// Lists whose length depends on the size of a ledger. Their tables are parsed one at a time.
const LONG_LISTS: &[&str] = &["account", "relaunch.amount", "relaunch.row"];

/// A subnet's initial participants and balances.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Genesis {
    /// The participants; each one's index is its uid.
    pub participants: Vec<GenesisParticipant>,
    /// The balances, sorted by coldkey.
    pub accounts: Vec<(Coldkey, Rao)>,
}

/// Parses and validates a manifest; `file` is its name for error messages.
///
/// # Errors
/// All problems, ordered by line.
pub fn parse(file: &str, text: &str) -> Result<Manifest, Problems> {
    let (document, mut notes) = Notes::parse_with_lists(file, text, LONG_LISTS)?;
    let notes_ref = &mut notes;
    let mut root = Section::root(&document);
    let name = root.require(notes_ref, &fields::NAME, take::text);
    let salt = root.require(notes_ref, &fields::SALT, take::bytes);
    let genesis_time = root.require(notes_ref, &fields::GENESIS_TIME, take::time_ms);
    let epoch_ms = root.require(notes_ref, &fields::EPOCH_LENGTH, take::duration_ms);
    let owner = root.read(notes_ref, &fields::OWNER, take::parsed::<Coldkey>);
    let parent = root.read(notes_ref, &fields::PARENT, take::bytes);
    let task = read_task(notes_ref, &mut root);
    let Parameters { mut hyperparameters, timing } = read_parameters(notes_ref, &mut root, &task);
    let (registry, max_uids) = read_registry(notes_ref, &mut root).unzip();
    hyperparameters.registry_max_uids = max_uids.flatten();
    let succession = relaunch::read(notes_ref, &mut root);
    let tracks = read_tracks(notes_ref, &mut root, "tracks");
    let mut tracks = GenesisTracks { tracks, miners: BTreeMap::new() };
    let (genesis, members, paths) =
        read_genesis(notes_ref, &mut root, succession.is_some(), &mut tracks);
    root.finish(notes_ref);

    // Use placeholders for unreadable fields, so that the other fields are still validated in this
    // run. The manifest is returned only if there was no problem.
    let mut manifest = Manifest {
        name: name.unwrap_or_else(|| "unnamed".into()),
        salt: salt.unwrap_or_default(),
        genesis_time: genesis_time.unwrap_or(1),
        epoch_ms: epoch_ms.unwrap_or(timing.epoch_ms),
        phases: timing.phases,
        task,
        hyperparameters,
        participants: genesis.participants,
        accounts: genesis.accounts,
        owner,
        parent: parent.map(CutId::new),
        extensions: relaunch::extensions(succession, members),
        registry,
    };
    manifest.extensions.tracks = tracks;

    for violation in manifest.violations() {
        let field = path_in_file(&violation.field, &paths);
        // `read_tracks` has reported the rules of its table.
        if !notes.has_problem(&field) && field != "tracks" {
            notes.broken(&field, violation.rule, sentence(&violation.cure));
        }
    }
    if notes.is_clean() { Ok(manifest) } else { Err(notes.into_problems(file)) }
}

/// Parses a file that contains only genesis tables.
///
/// # Errors
/// All problems, ordered by line.
pub fn parse_genesis(file: &str, text: &str) -> Result<Genesis, Problems> {
    parse_participants(file, text, &mut GenesisTracks::default())
}

/// Parses genesis tables, and enters their miners in `tracks`.
///
/// # Errors
/// All problems, ordered by line.
pub fn parse_participants(
    file: &str,
    text: &str,
    tracks: &mut GenesisTracks,
) -> Result<Genesis, Problems> {
    let (document, mut notes) = Notes::parse_with_lists(file, text, LONG_LISTS)?;
    let mut root = Section::root(&document);
    let (genesis, ..) = read_genesis(&mut notes, &mut root, false, tracks);
    root.finish(&mut notes);
    if notes.is_clean() { Ok(genesis) } else { Err(notes.into_problems(file)) }
}

/// Opens the table `key`, and records a problem if it is missing.
fn section<'d>(notes: &mut Notes, root: &mut Section<'d>, key: &'static str) -> Section<'d> {
    let section = root.table(notes, key);
    if section.is_absent() && !notes.has_problem(key) {
        let hint = format!("Add [{key}]; `ganglion subnet new` writes a complete file.");
        notes.problem(1, key, None, "is missing".into(), hint);
    }
    section
}

/// Reads the tables of parameters.
fn read_parameters(notes: &mut Notes, root: &mut Section<'_>, task: &TaskSpec) -> Parameters {
    let mut values = default_parameters();
    for name in ["phases", "hyperparameters"] {
        let mut table = section(notes, root, name);
        declared::read(notes, &mut table, name, &mut values);
        table.finish(notes);
    }
    values.hyperparameters.extensions = extensions::read(notes, root);
    marking::read(notes, root, task.batch_size, &mut values);
    values
}

fn read_task(notes: &mut Notes, root: &mut Section<'_>) -> TaskSpec {
    let mut table = section(notes, root, "task");
    let task_type = table.require(notes, &fields::TYPE, take::text);
    let scorer = table.require(notes, &fields::SCORER, take::text);
    let mut read = |field: &Field, default: u32| {
        let any = take::number(field.unit, 0, u64::from(u32::MAX));
        table.require(notes, field, any).unwrap_or(default)
    };
    let d = TaskSpec::default();
    let batch_size = read(&fields::BATCH_SIZE, d.batch_size);
    let alpha = read(&fields::ALPHA, d.alpha);
    let score_power = read(&fields::SCORE_POWER, d.score_power);
    let equal = table.require(notes, &fields::EQUAL_ANSWERS_EXPECTED, take::boolean);
    let [max_input_bytes, max_output_bytes] = fields::TASK_LIMITS.map(|field| {
        table.read(notes, &field, take::number(field.unit, 1, limits::PAYLOAD_BYTES.into()))
    });
    let params = params::read(notes, &mut table, "task", &fields::TASK_PARAMS);
    table.finish(notes);
    TaskSpec {
        task_type: task_type.unwrap_or(d.task_type),
        scorer: scorer.unwrap_or(d.scorer),
        batch_size,
        alpha,
        score_power,
        equal_answers_expected: equal.unwrap_or(d.equal_answers_expected),
        max_input_bytes,
        max_output_bytes,
        params,
    }
}

/// Reads the optional table `[registry]`: the chain, and `max_uids` if it is given.
fn read_registry(
    notes: &mut Notes,
    root: &mut Section<'_>,
) -> Option<(RegistrySource, Option<u16>)> {
    let mut table = root.table(notes, "registry");
    if table.is_absent() {
        return None;
    }
    let source = table.require(notes, &fields::REGISTRY_SOURCE, take::text);
    if source.is_some_and(|source| source != "substrate") {
        let hint = "Write source = \"substrate\".".into();
        notes.broken(
            "registry.source",
            "must be substrate, the only supported source".into(),
            hint,
        );
    }
    let genesis = table.require(notes, &fields::REGISTRY_GENESIS, take::bytes);
    let field = fields::REGISTRY_NETUID;
    let netuid = table.require(notes, &field, take::number(field.unit, 0, 65_535));
    let field = fields::REGISTRY_EVERY;
    let every = take::number(field.unit, 1, RegistrySource::EVERY_MAX);
    let every = table.require(notes, &field, every);
    let field = fields::REGISTRY_MAX_UIDS;
    let max_uids = take::number(field.unit, 1, limits::EXTERNAL_MEMBERS_MAX as u64);
    let max_uids = table.read(notes, &field, max_uids);
    table.finish(notes);
    let genesis = Digest::new(genesis?);
    Some((RegistrySource { genesis, netuid: netuid?, every: every? }, max_uids))
}

/// Reads the genesis tables. Also returns the extra fields of a successor's participants, and each
/// participant's path in the file, such as `validator[0]`.
fn read_genesis(
    notes: &mut Notes,
    root: &mut Section<'_>,
    is_successor: bool,
    tracks: &mut GenesisTracks,
) -> (Genesis, Vec<CarriedMember>, Vec<String>) {
    let mut entries = Vec::new();
    for (key, role) in [("validator", Role::Validator), ("miner", Role::Miner)] {
        for (index, (position, mut table)) in root.tables(notes, key).into_iter().enumerate() {
            let member = is_successor.then(|| relaunch::read_member(notes, &mut table));
            // A validator keeps the track that it would mine on across a relaunch.
            let has_track = role == Role::Miner || is_successor;
            let track = has_track.then(|| table.read(notes, &TRACK, take::text)).flatten();
            let participant = read_participant(notes, table, role, is_successor);

            let path = format!("{key}[{index}]");
            let default =
                if role == Role::Miner { tracks.tracks.default_id() } else { TrackId::FIRST };
            match track.map_or(Some(default), |name| tracks.tracks.id_of(&name)) {
                Some(TrackId::FIRST) => {}
                Some(id) => drop(tracks.miners.insert(participant.hotkey, id)),
                None => {
                    let hint = list_shares(&tracks.tracks);
                    notes.broken(&format!("{path}.track"), "is not a track".into(), hint);
                }
            }
            entries.push((position, member, path, participant));
        }
    }
    // Uids follow the order in the file, even if validators and miners are interleaved.
    entries.sort_by_key(|(position, ..)| *position);
    let members = entries.iter().filter_map(|(_, member, ..)| *member).collect();
    let (paths, participants) =
        entries.into_iter().map(|(.., path, participant)| (path, participant)).unzip();

    let mut accounts: BTreeMap<Coldkey, Rao> = BTreeMap::new();
    root.each_table(notes, "account", |notes, index, mut table| {
        let coldkey = table.require(notes, &fields::COLDKEY, take::parsed::<Coldkey>);
        let balance = table.require(notes, &fields::BALANCE, take::amount);
        table.finish(notes);
        let Some((coldkey, balance)) = coldkey.zip(balance) else { return };
        if accounts.insert(coldkey, balance).is_some() {
            notes.broken(
                &format!("account[{index}].coldkey"),
                "already has an [[account]] table".into(),
                "Merge the two balances into one [[account]] table.".into(),
            );
        }
    });
    (Genesis { participants, accounts: accounts.into_iter().collect() }, members, paths)
}

fn read_participant(
    notes: &mut Notes,
    mut table: Section<'_>,
    role: Role,
    is_successor: bool,
) -> GenesisParticipant {
    let hotkey = table.require(notes, &fields::HOTKEY, take::parsed::<Hotkey>);
    let coldkey = table.require(notes, &fields::COLDKEY, take::parsed::<Coldkey>);
    let mut stake = None;
    let mut seed_tail = None;
    if role == Role::Validator {
        stake = table.require(notes, &fields::STAKE, take::amount);
        seed_tail = table.require(notes, &fields::SEED_TAIL, take::bytes);
    } else if is_successor {
        stake = table.read(notes, &fields::STAKE, take::amount);
    }
    table.finish(notes);
    GenesisParticipant {
        hotkey: hotkey.unwrap_or_default(),
        coldkey: coldkey.unwrap_or_default(),
        role,
        stake: stake.unwrap_or_default(),
        seed_tail: seed_tail.map(Digest::new),
    }
}

/// Maps a manifest field's name to its path in the file, which lists validators and miners
/// separately.
fn path_in_file(field: &str, paths: &[String]) -> String {
    let indexed = field.strip_prefix("participants[").and_then(|rest| rest.split_once(']'));
    let path = indexed.and_then(|(uid, rest)| Some((paths.get(uid.parse::<usize>().ok()?)?, rest)));
    match (path, field) {
        (Some((path, rest)), _) => format!("{path}{rest}"),
        (None, "participants") => "validator".into(),
        (None, "accounts") => "account".into(),
        (None, field) => field.into(),
    }
}

pub(super) fn sentence(hint: &str) -> String {
    let mut letters = hint.chars();
    let first = letters.next().map(|letter| letter.to_ascii_uppercase());
    let end = if hint.ends_with(['.', '?']) { "" } else { "." };
    first.into_iter().chain(letters).collect::<String>() + end
}
