//! `ganglion keys history`: moves a hotkey's slashing-protection data between machines.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use ganglion_admin::history::{FILE_BYTES_MAX, HistoryFile, LOG_BYTES_MAX};
use ganglion_admin::stopped::hotkey;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files;
use ganglion_config::keys::{KeyFile, KeyKind};
use ganglion_config::settings::Config;
use ganglion_persist::{mark_if_new, moved_values, set_unproven, waits_for_peer};
use ganglion_storage::{
    AdoptError, LOCAL_LOG, SigningHistory, Watermark, export_log, inspect, write_local,
};
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_types::SubnetId;
use serde::Serialize;

use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::{Global, output};
use crate::node::NodeError;

/// Export, import, reinstate or overrule a hotkey's slashing-protection data.
#[derive(Debug, Subcommand)]
pub(crate) enum HistoryCommand {
    /// Export a stopped node's slashing-protection data, and disable signing on that node
    #[command(after_help = "\
The file records what the hotkey has signed in the current epoch, so that the new machine cannot
contradict it. After the export this node refuses to run, so that the key signs on one machine only.
The file is signed by the hotkey, but contains no key. It does contain weights that the node has
committed but not yet revealed, without which the new machine would lose an epoch's dividends.

Moving a node:
  ganglion keys history export --node v1 > v1.history       old machine, with the node stopped
  ganglion backup --node v1 --out v1.backup                 old machine
  ganglion restore v1.backup --node v1 --wait-for-peer      new machine, with the key files in place
  ganglion keys history import --node v1 v1.history         new machine, before the first start")]
    Export(ExportArgs),
    /// Import slashing-protection data; the node continues where the old one stopped
    #[command(after_help = "\
The node must be stopped and use the same hotkey. It syncs as soon as it starts, and then goes on as
after a restart. A file is refused if this node already has newer slashing-protection data for that
key. If the old machine ran an older release, see docs/OLDER-SUBNETS.md.

Example:
  ganglion keys history import --node v1 v1.history")]
    Import(ImportArgs),
    /// Re-enable signing on a node whose slashing-protection data was exported
    #[command(after_help = "\
Use this only if the key was never started elsewhere: two machines that sign with one key
equivocate, and the validator is slashed. The node then waits until a peer confirms its last epoch.

Example:
  ganglion keys history reinstate --node v1 --yes")]
    Reinstate(ReinstateArgs),
    Resume(super::resume::ResumeArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// The file that `ganglion keys history export` wrote
    file: PathBuf,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ReinstateArgs {
    #[command(flatten)]
    node: NodeArgs,
    /// Confirm that no other machine signs with this key
    #[arg(long)]
    yes: bool,
}

pub(crate) fn run(global: &Global, command: &HistoryCommand) -> Result<(), Failure> {
    match command {
        HistoryCommand::Export(args) => export(global, args),
        HistoryCommand::Import(args) => import(global, args),
        HistoryCommand::Reinstate(args) => reinstate(global, args),
        HistoryCommand::Resume(args) => super::resume::run(global, args),
    }
}

fn unknown_watermark() -> Failure {
    Failure::check(
        Code::WATERMARK_UNKNOWN,
        "cannot tell how far this node has signed: its watermark is missing or damaged",
    )
}

/// Opens the hotkey's slashing-protection data in the data directory.
fn open(config: &Config, subnet: SubnetId) -> Result<SigningHistory, Failure> {
    let hotkey = hotkey(config)?;
    let history = SigningHistory::open(&config.data_dir, *subnet.as_bytes(), hotkey.as_bytes());
    Ok(history.map_err(NodeError::from)?)
}

fn export(global: &Global, args: &ExportArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let subnet = manifest.subnet_id();
    let mut history = open(&config, subnet)?;
    let watermark = history.to_give_away().ok_or_else(unknown_watermark)?;
    let key = KeyFile::load(&config.hotkey, KeyKind::Hotkey, &config.password)?;
    let mut local = moved_values(&history).map_err(NodeError::from)?;
    local.retain(|name, value| *name != LOCAL_LOG || value.len() as u64 <= LOG_BYTES_MAX);
    let file = HistoryFile::new(subnet, &key, &watermark, &local);
    // Disable signing before printing, because the file may be imported elsewhere at once.
    history.retire().map_err(NodeError::from)?;
    output::print_json(&file)?;
    output::note(&format!(
        "Signing is disabled on node {}. Its key may sign elsewhere.",
        config.data_dir.display()
    ));
    if watermark.epoch > 0 && !local.contains_key(LOCAL_LOG) {
        warn_of_lost_votes(watermark.epoch, "");
    }
    output::note(&format!(
        "  help: To re-enable signing here: ganglion keys history reinstate {} --yes",
        args.node.flag()
    ));
    Ok(())
}

fn warn_of_lost_votes(epoch: u64, flag: &str) {
    output::note(&format!(
        "Warning: the history lacks what the key signed in epoch {epoch}, so the node signs nothing \
         until that epoch is closed. If the quorum needs this validator, the subnet halts until you \
         run `ganglion keys history resume{flag}`."
    ));
}

fn import(global: &Global, args: &ImportArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let text = files::read_json_text(&args.file, FILE_BYTES_MAX + 2 * LOG_BYTES_MAX)?;
    let file = HistoryFile::parse(&text)?;
    let given = file.watermark(manifest.subnet_id(), hotkey(&config)?)?;
    let local = file.local()?;
    let mut history = open(&config, manifest.subnet_id())?;
    mark_if_new(&config.data_dir, manifest.subnet_id(), ganglion_base::units::now_ms())
        .map_err(NodeError::from)?;
    history.adopt(&given, &local).map_err(|error| import_error(error, &args.node))?;
    let now = history.watermark().unwrap_or(given);
    if history.is_retired() {
        let message = "signing remains disabled: the file is not newer than the history exported from this node";
        return Err(Failure::check(Code::RETIRED, message).with_hint(format!(
            "Export the history on the machine that has the key now, and import that. If the key was \
             never started elsewhere: ganglion keys history reinstate {} --yes",
            args.node.flag()
        )));
    }
    end_wait(&config, manifest.subnet_id(), &given)?;
    report(global, (&config, manifest.subnet_id()), &history, &now, &args.node)
}

/// Lets a restored node sign without a peer, since the imported history says how far its key got.
/// A history that is older than the node's data says nothing of the kind.
fn end_wait(config: &Config, subnet: SubnetId, given: &Watermark) -> Result<(), NodeError> {
    let dir = &config.data_dir;
    let subnet = *subnet.as_bytes();
    if !waits_for_peer(dir, subnet)? {
        return Ok(());
    }

    let stored = inspect(dir, subnet, None)?.certificates;
    // A node that stopped while it stored a decision has not begun the next epoch.
    if stored.is_ok_and(|stored| stored.is_none_or(|(_, last, _)| last <= given.epoch)) {
        write_local(dir, subnet, LOCAL_RESTORED, &Doubt::Copied.to_bytes())?;
        set_unproven(dir, subnet, false)?;
        output::note(
            "The node no longer waits for a peer. Delete the history file: importing it again, after \
             the key has signed on, can fork the subnet.",
        );
    }
    Ok(())
}

fn import_error(error: AdoptError, node: &NodeArgs) -> Failure {
    let message = error.to_string();
    match error {
        AdoptError::Open(error) => NodeError::from(error).into(),
        AdoptError::Unknown => unknown_watermark(),
        AdoptError::NotLater { .. } => {
            Failure::input(Code::HISTORY_NOT_LATER, message).with_hint(format!(
                "There is nothing to import: start the node with `ganglion run {}`. If this file \
                 should be the newer one, export it again from the machine that signed last.",
                node.flag()
            ))
        }
    }
}

fn reinstate(global: &Global, args: &ReinstateArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let mut history = open(&config, manifest.subnet_id())?;
    if !history.is_retired() {
        history.watermark().ok_or_else(unknown_watermark)?;
        let message = "nothing to reinstate: the history of this node was not exported";
        return Err(Failure::input(Code::HISTORY_KEPT, message)
            .with_hint(format!("Start the node with `ganglion run {}`.", args.node.flag())));
    }
    if !args.yes {
        return Err(Failure::input(
            Code::REINSTATE_UNSURE,
            "reinstating requires --yes: if another machine signs with this key, its stake is slashed",
        ));
    }

    // The key may have signed elsewhere after all. The wait comes first, so that no crash skips it.
    if config.waits_if_empty() {
        let subnet = *manifest.subnet_id().as_bytes();
        write_local(&config.data_dir, subnet, LOCAL_RESTORED, &Doubt::Restored.to_bytes())
            .map_err(NodeError::from)?;
    }
    history.reinstate().map_err(NodeError::from)?;
    let now = history.watermark().ok_or_else(unknown_watermark)?;
    report(global, (&config, manifest.subnet_id()), &history, &now, &args.node)
}

#[derive(Serialize)]
struct Report {
    epoch: u64,
    round: u32,
    step: u8,
    item_numbers_reserved: u64,
    retired: bool,
    complete: bool,
    waits_for_peer: bool,
}

fn report(
    global: &Global,
    (config, subnet): (&Config, SubnetId),
    history: &SigningHistory,
    watermark: &Watermark,
    node: &NodeArgs,
) -> Result<(), Failure> {
    let is_complete =
        watermark.epoch == 0 || export_log(history).map_err(NodeError::from)?.is_some();
    let waits = waits_for_peer(&config.data_dir, *subnet.as_bytes()).map_err(NodeError::from)?;
    let meaning = if is_complete && waits {
        "A validator signs once a peer confirms its last epoch. If no other node has epochs, and \
         the key never ran elsewhere, see `ganglion keys history resume --help`."
    } else if is_complete {
        "The node continues as after a restart."
    } else {
        warn_of_lost_votes(watermark.epoch, &format!(" {}", node.flag()));
        "The node resumes signing after that epoch."
    };
    if global.json {
        let report = Report {
            epoch: watermark.epoch,
            round: watermark.round,
            step: watermark.step,
            item_numbers_reserved: watermark.item_seq_reserved,
            retired: watermark.retired,
            complete: is_complete,
            waits_for_peer: waits,
        };
        return output::print_json(&output::tagged("ganglion/signing/1", report));
    }
    output::print(&format!(
        "The key may have signed up to epoch {}, voting round {}. {meaning}\n",
        watermark.epoch, watermark.round
    ))
}
