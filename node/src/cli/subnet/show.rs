//! `ganglion subnet show`: prints a manifest's schedule, participants and rules.

use std::fmt::Write as _;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units;
use ganglion_config::manifest::{Committee, table_values, timetable};
use ganglion_types::{GenesisParticipant, Manifest, Parameters, Rao, Role};

use super::ShowArgs;
use super::json::ManifestJson;
use crate::cli::steps::joining::setup;
use crate::cli::steps::subnet::current::Current;
use crate::cli::steps::subnet::model::Model;
use crate::cli::steps::subnet::{
    fields, lifecycle, marking, payout, periods, safety, serving, succession, task, tracks,
};
use crate::cli::{Global, output};

pub(super) fn run(global: &Global, args: &ShowArgs) -> Result<(), Failure> {
    let own =
        || args.api.local_config(global).map(|config| config.manifest).filter(|file| file.exists());
    let given = args.file.clone().or_else(own).ok_or_else(|| {
        Failure::input(Code::USAGE, "no subnet was named")
            .with_hint("Give a manifest's file, an invitation, or a local node with --node.")
    })?;
    let manifest = setup::manifest_in(&given)?;
    let committee = Committee::at_genesis(&manifest);
    let current = Current::of(global, &args.api, &manifest)?;
    let when = current.when();
    if global.json {
        safety::note_verdict(&current, &when, safety::Audience::Validators);
        return output::print_json(&ManifestJson::new(&manifest, &committee, &current));
    }

    let mut text = String::new();
    show_head(&mut text, &manifest);
    show_times(&mut text, &manifest);
    task::show(&mut text, &manifest);
    text += &tracks::section(&current.manifest.extensions.tracks.tracks, &current.when());
    show_committee(&mut text, &manifest, &committee);
    show_rules(&mut text, &manifest);
    marking::show(&mut text, &current);
    payout::show(&mut text, &current);
    serving::show(&mut text, &current);
    lifecycle::show(&mut text, &current);
    periods::show(&mut text, &current);
    fields::show_fixed(&mut text, &manifest);
    output::print(&text)?;
    safety::note_verdict(&current, &when, safety::Audience::Validators);
    Ok(())
}

fn show_head(text: &mut String, manifest: &Manifest) {
    let task = &manifest.task;
    let _ = writeln!(text, "subnet     {}", manifest.name);
    let _ = writeln!(text, "id         {}", manifest.subnet_id());
    let now = units::now_ms();
    let when = match manifest.genesis_time.checked_sub(now) {
        Some(ahead) => format!("in {}", units::show_ms(ahead / 1_000 * 1_000)),
        None => format!("{} ago", units::show_ms((now - manifest.genesis_time) / 60_000 * 60_000)),
    };
    let _ = writeln!(text, "genesis    {} ({when})", units::show_time(manifest.genesis_time));
    if !manifest.hyperparameters.extensions.external_weights {
        let _ = writeln!(text, "task       {}, scored by {}", task.task_type, task.scorer);
        let _ = writeln!(text, "           {} tasks per validator and round", task.batch_size);
    }
    for (heading, value) in Model::all_of(manifest).iter().flat_map(Model::rows) {
        let _ = writeln!(text, "{heading:10} {value}");
    }
    let owner = manifest.owner.map_or("none".into(), |owner| owner.to_string());
    let _ = writeln!(text, "owner      {owner}");
    if let Some(parent) = manifest.parent {
        let _ = writeln!(text, "restarts   from cut {parent}");
    }
    succession::show(text, manifest);
    if let Some(source) = manifest.registry {
        let limit = manifest.hyperparameters.registry_limit();
        let _ = writeln!(text, "registry   netuid {}, at most {limit} uids", source.netuid);
        let _ = writeln!(text, "           of the chain 0x{}", source.genesis.to_hex());
    }
}

fn show_times(text: &mut String, manifest: &Manifest) {
    let _ = writeln!(text, "\nOne epoch, {}:", units::show_seconds(manifest.epoch_ms));
    for moment in timetable(manifest) {
        let _ = writeln!(text, "{:>10}  {}", units::show_seconds(moment.at_ms), moment.what);
    }
}

pub(super) fn track_of<'a>(manifest: &'a Manifest, miner: &GenesisParticipant) -> Option<&'a str> {
    let all = &manifest.extensions.tracks;
    let track = all.tracks.get(all.miners.get(&miner.hotkey).copied().unwrap_or_default())?;
    (miner.role == Role::Miner).then_some(&track.name)
}

fn show_committee(text: &mut String, manifest: &Manifest, committee: &Committee) {
    let mut table = comfy_table::Table::new();
    table.load_style(comfy_table::presets::NOTHING);
    table.set_header(["uid", "role", "hotkey", "stake", "share"]);
    for (uid, participant) in manifest.participants_by_uid() {
        let seated = committee.members.iter().any(|(member, _)| *member == uid.index());
        let share = if seated { committee.share(participant.stake) } else { String::new() };
        let stake =
            if participant.stake.is_zero() { String::new() } else { participant.stake.to_string() };
        table.add_row([
            uid.to_string(),
            track_of(manifest, participant)
                .map_or(participant.role.name().into(), |track| format!("miner on {track}")),
            participant.hotkey.to_string(),
            stake,
            share,
        ]);
    }
    let lines = table.to_string();
    text.push_str("\nParticipants at genesis:\n");
    for line in lines.lines() {
        let _ = writeln!(text, " {}", line.trim_end());
    }

    let certify = committee.to_certify();
    let halt = committee.to_halt();
    let holders = |stake| match committee.fewest_holding(stake) {
        1 => "one coldkey has that alone".to_owned(),
        count => format!("at least {count} coldkeys together"),
    };
    let _ = writeln!(text, "\nStake       {} units in the committee", committee.total());
    let _ = writeln!(text, "to certify  {certify} units ({})", holders(certify));
    let _ = writeln!(text, "to halt     {halt} units ({})", holders(halt));
    for warning in [large_holders(committee), safety::of_genesis(manifest)].concat() {
        let _ = writeln!(text, "WARNING: {warning}");
    }

    if !manifest.accounts.is_empty() {
        text.push_str("\nBalances at genesis:\n");
        for (coldkey, balance) in &manifest.accounts {
            let _ = writeln!(text, "  {coldkey}  {balance}");
        }
    }
}

/// Returns warnings about concentrated stake.
pub(super) fn large_holders(committee: &Committee) -> Vec<String> {
    let warning = |(coldkey, stake): &(ganglion_types::Coldkey, Rao)| {
        let power = crate::safety::power(stake.get().into(), committee.total().get().into())?;
        let (coldkey, share) =
            (crate::abbreviation::short(&coldkey.to_string()), committee.share(*stake));
        Some(format!("the coldkey {coldkey} holds {share} of the stake and {power}."))
    };
    committee.holders.iter().filter_map(warning).collect()
}

fn show_rules(text: &mut String, manifest: &Manifest) {
    text.push_str("\nHyperparameters at genesis:\n");
    let values = table_values(&Parameters::of(manifest), "hyperparameters");
    fields::show_table(text, manifest, "hyperparameters", values);
}
