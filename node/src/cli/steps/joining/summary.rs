//! Formats the subnet and node summaries of `ganglion join`. Every value is escaped to one line.

use std::cmp::Reverse;

use ganglion_api::Client;
use ganglion_api::states::NodeRole;
use ganglion_api::types::{Metagraph, MetagraphRow, Registration};
use ganglion_base::exit::Failure;
use ganglion_base::files::shell_word;
use ganglion_base::text::line;
use ganglion_base::units::{show_ms, show_time};
use ganglion_config::settings::Config;
use ganglion_persist::snapshots::Checkpoint;
use ganglion_types::{Hotkey, Manifest, Rao, Role, Tracks};
use serde::Serialize;

use super::args::JoinArgs;
use super::keys;
use crate::cli::common::api::short;
use crate::cli::common::tables::{short_units, units};
use crate::cli::steps::entering::figures::target_text;
use crate::cli::steps::prizes::lines;
use crate::cli::steps::subnet::current::Current;
use crate::cli::steps::subnet::model::Model;
use crate::cli::steps::subnet::safety::{self, Audience};
use crate::cli::steps::subnet::tracks;
use crate::cli::{Global, output};

/// Maximum number of validators listed.
const VALIDATORS_SHOWN: usize = 5;

/// Formats names and values in two columns, without a final newline.
pub(crate) fn columns(rows: &[(&str, String)]) -> String {
    let row = |(name, value): &(&str, String)| format!("{name:12} {}", line(value));
    rows.iter().map(row).collect::<Vec<_>>().join("\n")
}

/// Prints a summary of the manifest and the checkpoint to standard error.
pub(crate) fn note_subnet(manifest: &Manifest, checkpoint: Option<Checkpoint>, role: Option<Role>) {
    let mut rows = vec![
        ("subnet", format!("{} ({})", manifest.name, manifest.subnet_id())),
        ("task", manifest.task.task_type.clone()),
        ("genesis", show_time(manifest.genesis_time)),
    ];
    rows.extend(Model::all_of(manifest).iter().flat_map(Model::rows));
    if let Some(parent) = manifest.succession() {
        rows.push(("relaunch of", format!("{} at epoch {}", parent.subnet, parent.epoch)));
    }
    match checkpoint {
        Some(Checkpoint::Genesis) => {
            rows.push(("history", "a snapshot, verified by the certificates since genesis".into()));
        }
        Some(cut) => {
            rows.push(("history", format!("a snapshot; trusts the invitation's cut {cut}")))
        }
        None => {}
    }
    output::note(&columns(&rows));
    safety::note_with(manifest, "at genesis", audience(role));
}

fn audience(role: Option<Role>) -> Audience {
    if role == Some(Role::Validator) { Audience::Validators } else { Audience::Others }
}

/// Prints the rows about the synced ledger. If that has other values than the manifest, this also
/// corrects what [`note_subnet`] said about cheating.
pub(super) fn note_ledger(
    client: &Client,
    manifest: &Manifest,
    rows: &[(&str, String)],
    role: Option<Role>,
) {
    output::note(&columns(rows));
    match Current::in_force(client, manifest) {
        Ok(Some(current)) => safety::note_changes(manifest, &current, audience(role)),
        _ => output::note("Note: `ganglion subnet show` says what cheating pays after revisions."),
    }
}

/// Summarises the synced ledger: schedule, participants and registration cost.
pub(super) fn ledger_rows(
    client: &Client,
    manifest: &Manifest,
    registration: &Registration,
    role: Option<Role>,
) -> Result<Vec<(&'static str, String)>, Failure> {
    let status = client.status()?;
    let report = client.subnet()?;
    let Metagraph { rows: mut members, .. } = client.metagraph()?;
    let miners = members.iter().filter(|row| row.role == NodeRole::Miner).count();
    members.retain(|row| row.role == NodeRole::Validator && row.permit && row.stake_rao.0 > 0);
    members.sort_by_key(|row| Reverse(row.stake_rao.0));

    let epoch = show_ms(status.epoch_ms);
    let emission = short_units(status.budget_rao);
    let mut schedule =
        format!("epoch {}; every {epoch}, {emission} units are emitted", status.epoch);
    if !report.external_weights {
        schedule += &format!("; answers are due after {}", show_ms(report.commit_deadline_ms));
    }
    let total = status.stake_total_rao;
    let percent =
        |row: &MetagraphRow| u128::from(row.stake_rao.0) * 100 / u128::from(total.0.max(1));
    let mut validators = format!("{} with a stake of {} units", members.len(), short_units(total));
    let mut details = Vec::new();
    if role == Some(Role::Validator) {
        let listed = members.iter().take(VALIDATORS_SHOWN);
        details.extend(
            listed.map(|row| format!("uid {} {} {}%", row.uid, short(&row.hotkey), percent(row))),
        );
        details.extend(seat_conditions(client));
    } else {
        let mut stakes = std::collections::BTreeMap::<&str, u128>::new();
        for row in &members {
            *stakes.entry(&row.coldkey).or_default() += u128::from(row.stake_rao.0);
        }
        if let Some(largest) = stakes.into_values().max() {
            let percent = largest * 100 / u128::from(total.0.max(1));
            validators += &format!("; the largest coldkey has {percent}%");
        }
    }
    let mut rows = vec![
        ("schedule", schedule),
        ("miners", format!("{miners}; {} uids are free", registration.free)),
        ("validators", validators),
    ];
    rows.extend(details.into_iter().map(|detail| ("", detail)));

    let hashes = registration.difficulty;
    let price = units(registration.burn_price_rao);
    let cost = format!("proof of work of about {hashes} hashes, or {price} units with --burn");
    rows.push(("registration", if registration.allowed { cost } else { "closed".into() }));

    let tracks = tracks::in_force(client)?;
    rows.extend(targets(client, &tracks).map(|target| ("to beat", target)));
    rows.extend(lines::lines(client));
    let models = Model::all(&report.task, report.task_params.as_ref(), &tracks);
    if models.iter().map(Model::rows).ne(Model::all_of(manifest).iter().map(Model::rows)) {
        rows.push((
            "revised",
            "`ganglion model download` without the invitation gets the model in force:".into(),
        ));
        rows.extend(models.iter().flat_map(Model::rows));
    }
    Ok(rows)
}

/// Returns what a new validator needs for a seat.
fn seat_conditions(client: &Client) -> Vec<String> {
    let seats = client.seats().unwrap_or_default();
    let mut conditions = Vec::new();
    if seats.approval {
        conditions.push("a new validator needs the committee's approval".into());
    }
    if seats.stake_threshold_rao.0 > 0 {
        conditions
            .push(format!("a seat needs {} units of stake", units(seats.stake_threshold_rao)));
    }
    conditions
}

/// Returns the score to beat on each track that has one.
fn targets(client: &Client, tracks: &Tracks) -> impl Iterator<Item = String> {
    let active = tracks.0.iter().filter(|track| track.share > 0);
    let names = active.map(|track| Some(&track.name)).chain(tracks.is_empty().then_some(None));
    names.filter_map(|name| {
        let board = client.competition(name.map(String::as_str)).ok()?;
        let track = name.map_or_default(|name| format!("on {name}, "));
        Some(track + &target_text(&board)?)
    })
}

/// Returns the flags that select this node in a suggested command, each preceded by a space.
pub(crate) fn flags(global: &Global, args: &JoinArgs) -> String {
    let inherited = std::env::var_os("GANGLION_HOME");
    let home = global.home.iter().filter(|home| inherited.as_deref() != Some(home.as_os_str()));
    let home = home.map(|home| format!(" --home {}", shell_word(&home.display().to_string())));
    let node = match &args.config.data_dir {
        Some(dir) => Some(format!(" --data-dir {}", shell_word(&dir.to_string_lossy()))),
        None => (args.config.node != "default").then(|| format!(" --node {}", args.config.node)),
    };
    node.into_iter().chain(home).collect()
}

/// Prints the node's data directory and keys.
pub(crate) fn print_node(
    global: &Global,
    args: &JoinArgs,
    config: &Config,
    (manifest, hotkey): (&Manifest, &Hotkey),
) -> Result<(), Failure> {
    let coldkey = keys::chosen_coldkey(global, args, config)?.map(|coldkey| coldkey.to_string());
    if global.json {
        let report = NodeJson {
            subnet: manifest.subnet_id().to_hex(),
            name: &manifest.name,
            node: args.config.data_dir.is_none().then_some(&args.config.node),
            data_dir: &config.data_dir.to_string_lossy(),
            hotkey: hotkey.to_string(),
            coldkey,
            invitation: args.founding.as_ref().map(|founding| founding.invitation.as_str()),
        };
        return output::print_json(&output::tagged("ganglion/join/1", report));
    }
    let mut rows =
        vec![("data dir", config.data_dir.display().to_string()), ("hotkey", hotkey.to_string())];
    rows.extend(coldkey.map(|coldkey| ("coldkey", coldkey)));
    rows.push(("watch it", format!("ganglion status{}", flags(global, args))));
    output::print(&format!("{}\n", columns(&rows)))
}

#[derive(Serialize)]
struct NodeJson<'a> {
    subnet: String,
    name: &'a str,
    node: Option<&'a str>,
    data_dir: &'a str,
    hotkey: String,
    coldkey: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    invitation: Option<&'a str>,
}

/// Formats the `ganglion transfer` command that funds a coldkey.
pub(super) fn funding_command(amount: Option<Rao>, coldkey: &str) -> String {
    let amount = amount.map_or_else(|| "AMOUNT".into(), |amount| amount.to_string());
    format!("ganglion transfer {amount} --to {coldkey} --coldkey SENDER")
}
