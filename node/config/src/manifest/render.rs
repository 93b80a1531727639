//! Renders a manifest as TOML with explanatory comments.

use std::fmt::Write as _;

use ganglion_base::document::{Field, comment};
use ganglion_base::units;
use ganglion_types::ids::hex;
use ganglion_types::{GenesisParticipant, GenesisTracks, Manifest, Parameters, Role, TrackId};

use super::declared::table_values;
use super::{Committee, Genesis, fields, params, relaunch, timetable};

/// Renders the manifest as TOML that [`super::parse()`] reads back unchanged. Each field gets a
/// comment with its meaning, unit, bounds and default.
#[must_use]
pub fn render(manifest: &Manifest) -> String {
    let mut text = String::new();
    comment(
        &mut text,
        "The manifest of a Ganglion subnet. The hash of its values is the subnet's id, so all \
         nodes need the same values; comments, order and layout do not affect it. Check it with \
         `ganglion subnet show FILE`.",
    );

    head(&mut text, manifest);
    phases(&mut text, manifest);
    task(&mut text, manifest);
    let tracks = &manifest.extensions.tracks;
    if !tracks.tracks.is_empty() {
        text.push_str(
            "\n# The order of the tracks is part of the id. Newcomers start on the first.",
        );
        text.push_str(&super::tracks::render_tracks(&tracks.tracks));
    }
    hyperparameters(&mut text, manifest);
    marking(&mut text, manifest);
    extensions(&mut text, manifest);
    registry(&mut text, manifest);

    if let Some(succession) = manifest.succession() {
        relaunch::render(&mut text, succession);
        for (participant, member) in manifest.participants.iter().zip(&succession.members) {
            participant_table(&mut text, participant, "carried over", tracks);
            relaunch::render_member(&mut text, member);
        }
        let accounts = Genesis { participants: Vec::new(), accounts: manifest.accounts.clone() };
        return text + &render_genesis(&accounts);
    }

    text.push('\n');
    comment(
        &mut text,
        "Genesis participants. The first table in this file is uid 0, and so on. Each \
         participant prints its own table with `ganglion subnet entry`.",
    );
    comment(
        &mut text,
        "WARNING: certifying an epoch requires more than 2/3 of the validators' stake. Anyone \
         with 1/3 of it can halt the subnet, and anyone with more than 2/3 controls it. Use \
         four or more validators, each with less than a third.",
    );

    let genesis = Genesis {
        participants: manifest.participants.clone(),
        accounts: manifest.accounts.clone(),
    };
    if genesis.participants.is_empty() {
        comment(&mut text, "");
        comment(&mut text, "[[validator]]");
        for field in fields::PARTICIPANT.iter().copied() {
            comment(&mut text, &format!("{} = ...  ({}) {}", field.key, field.unit, field.about));
        }
        comment(&mut text, "");
        comment(
            &mut text,
            "[[miner]] has a hotkey and a coldkey, [[account]] a coldkey and a balance.",
        );
    }
    text.push_str(&genesis_tables(&genesis, tracks));
    text
}

/// Renders only the genesis tables, as `ganglion subnet entry` prints them.
#[must_use]
pub fn render_genesis(genesis: &Genesis) -> String {
    genesis_tables(genesis, &GenesisTracks::default())
}

fn genesis_tables(genesis: &Genesis, tracks: &GenesisTracks) -> String {
    let committee = Committee::of(&genesis.participants, u16::MAX);
    let mut text = String::new();
    for (uid, participant) in genesis.participants.iter().enumerate() {
        let mut about = format!("uid {uid}");
        if participant.role == Role::Validator && genesis.participants.len() > 1 {
            let _ = write!(about, ", {} of the stake", committee.share(participant.stake));
        }
        participant_table(&mut text, participant, &about, tracks);
    }
    for (coldkey, balance) in &genesis.accounts {
        let _ = write!(text, "\n[[account]]\ncoldkey = \"{coldkey}\"\nbalance = {balance}\n");
    }
    text
}

fn participant_table(
    text: &mut String,
    participant: &GenesisParticipant,
    about: &str,
    tracks: &GenesisTracks,
) {
    let GenesisParticipant { hotkey, coldkey, role, stake, seed_tail } = participant;
    let _ = write!(text, "\n[[{}]] # {about}\nhotkey = \"{hotkey}\"\n", role.name());
    let _ = writeln!(text, "coldkey = \"{coldkey}\"");
    if *role == Role::Validator || !stake.is_zero() {
        let _ = writeln!(text, "stake = {stake}");
    }
    if let Some(tail) = seed_tail {
        let _ = writeln!(text, "seed_tail = \"{tail}\"");
    }

    let id =
        tracks.miners.get(hotkey).copied().or((*role == Role::Miner).then_some(TrackId::FIRST));
    if let Some(track) = id.and_then(|id| tracks.tracks.get(id)) {
        let _ = writeln!(text, "track = {}", quoted(&track.name));
    }
}

fn head(text: &mut String, manifest: &Manifest) {
    line(text, &fields::NAME, quoted(&manifest.name));
    line(text, &fields::SALT, quoted(&hex(&manifest.salt)));
    line(text, &fields::GENESIS_TIME, units::show_time(manifest.genesis_time));
    parameters(text, manifest, "");
    match manifest.owner {
        Some(owner) => line(text, &fields::OWNER, quoted(&owner.to_string())),
        None => absent(text, &fields::OWNER),
    }
    match manifest.parent {
        Some(parent) => line(text, &fields::PARENT, quoted(&parent.to_string())),
        None => absent(text, &fields::PARENT),
    }
}

fn phases(text: &mut String, manifest: &Manifest) {
    text.push_str("\n[phases]\n");
    comment(text, "In thousandths of epoch_length. The values below give this schedule:");
    for moment in timetable(manifest) {
        let at = units::show_seconds(moment.at_ms);
        comment(text, &format!("{at:>10}  {}", moment.what));
    }
    parameters(text, manifest, "phases");
}

fn parameters(text: &mut String, manifest: &Manifest, table: &str) {
    for (field, value) in table_values(&Parameters::of(manifest), table) {
        line(text, &field, value);
    }
}

fn task(text: &mut String, manifest: &Manifest) {
    let task = &manifest.task;
    text.push_str("\n[task]\n");
    line(text, &fields::TYPE, quoted(&task.task_type));
    line(text, &fields::SCORER, quoted(&task.scorer));
    line(text, &fields::BATCH_SIZE, task.batch_size);
    line(text, &fields::ALPHA, task.alpha);
    line(text, &fields::SCORE_POWER, task.score_power);
    line(text, &fields::EQUAL_ANSWERS_EXPECTED, task.equal_answers_expected);
    let limits = [task.max_input_bytes, task.max_output_bytes];
    for (field, limit) in fields::TASK_LIMITS.iter().zip(limits) {
        if let Some(limit) = limit {
            line(text, field, limit);
        }
    }
    if let Some(values) = &task.params {
        describe(text, &fields::TASK_PARAMS);
        text.push_str("[task.params]\n");
        text.push_str(&params::render(values));
    }
}

fn hyperparameters(text: &mut String, manifest: &Manifest) {
    text.push_str("\n[hyperparameters]\n");
    comment(
        text,
        "Names follow Bittensor. Periods that Bittensor counts in blocks are counted in epochs \
         here, so its defaults are divided by 360 and rounded up.",
    );
    parameters(text, manifest, "hyperparameters");
    if manifest.hyperparameters.liquid_alpha_consensus_mode.is_none() {
        absent(text, &fields::LIQUID_ALPHA_CONSENSUS_MODE);
    }
}

fn marking(text: &mut String, manifest: &Manifest) {
    if manifest.hyperparameters.marking.is_none() {
        return;
    }
    text.push_str("\n[marking]\n");
    comment(
        text,
        "Cross-marking: validators score a secret sample of each other's tasks. Their agreement \
         and coverage give a factor on their dividends.",
    );
    parameters(text, manifest, "marking");
}

fn extensions(text: &mut String, manifest: &Manifest) {
    for (table, values) in super::extensions::values(&manifest.hyperparameters.extensions) {
        let _ = writeln!(text, "\n[{table}]");
        for (field, value) in &values {
            line(text, field, value);
        }
        if table == "competition" {
            // These keys are omitted at their defaults, and the comments show that they exist.
            let fields = super::declared::declared_in(table).map(super::declared::field_of);
            for field in fields.filter(|field| values.iter().all(|(set, _)| set.key != field.key)) {
                comment(text, field.about);
                let _ = writeln!(text, "# {} = {}", field.key, field.default);
            }
        }
    }
}

fn registry(text: &mut String, manifest: &Manifest) {
    let Some(source) = &manifest.registry else { return };
    text.push_str("\n[registry]\n");
    comment(
        text,
        "Another chain registers participants. The participants below start the subnet and are \
         replaced by the first registry snapshot that a cut adopts.",
    );
    line(text, &fields::REGISTRY_SOURCE, quoted("substrate"));
    line(text, &fields::REGISTRY_GENESIS, quoted(&source.genesis.to_hex()));
    line(text, &fields::REGISTRY_NETUID, source.netuid);
    line(text, &fields::REGISTRY_EVERY, source.every);
    if let Some(uids) = manifest.hyperparameters.registry_max_uids {
        line(text, &fields::REGISTRY_MAX_UIDS, uids);
    }
}

fn line(text: &mut String, field: &Field, value: impl std::fmt::Display) {
    describe(text, field);
    let _ = writeln!(text, "{} = {value}", field.key);
}

fn absent(text: &mut String, field: &Field) {
    describe(text, field);
    let _ = writeln!(text, "# {} = \"...\"", field.key);
}

fn describe(text: &mut String, field: &Field) {
    let mut about = format!("{} Unit: {}.", field.about, field.unit);
    if field.bounds != field.unit {
        let _ = write!(about, " Bounds: {}.", field.bounds);
    }
    if !field.default.is_empty() {
        let _ = write!(about, " Default: {}.", field.default);
    }
    text.push('\n');
    comment(text, &about);
}

fn quoted(text: &str) -> String {
    toml_edit::Value::from(text).to_string()
}
