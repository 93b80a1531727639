//! `ganglion snapshot`: lists, exports and imports state snapshots.

use std::path::PathBuf;
use std::sync::Arc;

use clap::{Args, Subcommand};
use comfy_table::Cell;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_config::manifest;
use ganglion_config::settings::ConfigArgs;
use ganglion_persist::snapshots::{BadSnapshot, Checkpoint, Loaded, commit_of, import_bytes, load};
use ganglion_persist::{creation_time, restart};
use ganglion_storage::history::snapshots as file;
use ganglion_storage::{SnapshotFiles, Store};
use ganglion_types::{Canonical as _, Snapshot, limits};
use serde::Serialize;

use crate::cli::common::tables::{Rows, short_hash};
use crate::cli::{Global, output};
use crate::node::NodeError;

/// Manage state snapshots.
#[derive(Debug, Subcommand)]
pub(crate) enum SnapshotCommand {
    /// List the snapshots that a node has stored
    List(ListArgs),
    /// Write a snapshot to a file
    #[command(after_help = "\
The node may be running. Share the file together with the printed checkpoint: importing the
snapshot means trusting that cut (block).

Examples:
  ganglion snapshot export --node v1 --out state.snapshot
  ganglion snapshot export --node v1 --epoch 1280 --out state.snapshot")]
    Export(ExportArgs),
    /// Initialize a new node from a snapshot file
    #[command(after_help = "\
The node must have no certified epochs: it is either new (`ganglion init`) or was reset by
`ganglion recover`. The checkpoint identifies the snapshot's own cut (block): confirm it with a
source that you trust.

Example:
  ganglion snapshot import --node v2 state.snapshot --checkpoint 1280:9f0c...")]
    Import(ImportArgs),
}

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    config: ConfigArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// Epoch of the snapshot [default: the latest available]
    #[arg(long, value_name = "EPOCH")]
    epoch: Option<u64>,
    /// The file to write
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Replace the file if it exists
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    config: ConfigArgs,
}

#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// Snapshot file
    file: PathBuf,
    #[command(flatten)]
    config: ConfigArgs,
}

/// Size limit of a snapshot file. A larger one could not be imported within the memory limit.
const FILE_BYTES_MAX: u64 = 128 << 20;

pub(crate) fn run(global: &Global, command: SnapshotCommand) -> Result<(), Failure> {
    match command {
        SnapshotCommand::List(args) => list(global, &args),
        SnapshotCommand::Export(args) => export(global, &args),
        SnapshotCommand::Import(args) => import(global, &args),
    }
}

fn files_of(global: &Global, config: &ConfigArgs) -> Result<SnapshotFiles, Failure> {
    let dir = config.data_dir(&global.home())?;
    Ok(SnapshotFiles::in_directory(&dir))
}

fn headers(files: &SnapshotFiles) -> Result<Vec<Snapshot>, Failure> {
    let epochs = files.epochs().map_err(NodeError::from)?;
    let mut headers = Vec::new();
    for epoch in epochs {
        let part = files.part(epoch, 0).map_err(NodeError::from)?;
        let header = part.and_then(|part| Snapshot::from_bytes(&part, limits::RPC_BYTES).ok());
        match header {
            Some(header) => headers.push(header),
            None => output::note(&format!("The snapshot of epoch {epoch} is damaged.")),
        }
    }
    Ok(headers)
}

#[derive(Serialize)]
struct Described {
    epoch: u64,
    cut: String,
    rows: u64,
    chunks: usize,
    bytes: u64,
    checkpoint: String,
}

fn describe(header: &Snapshot) -> Described {
    Described {
        epoch: header.epoch.get(),
        cut: header.cut.to_hex(),
        rows: rows(header),
        chunks: header.chunks.len(),
        bytes: bytes(header),
        checkpoint: Checkpoint::Cut(header.epoch, header.cut).to_string(),
    }
}

fn rows(header: &Snapshot) -> u64 {
    header.tables.iter().fold(0, |sum, (_, rows)| sum.saturating_add(*rows))
}

fn bytes(header: &Snapshot) -> u64 {
    header.chunks.iter().fold(0, |sum, chunk| sum.saturating_add(chunk.bytes.into()))
}

fn list(global: &Global, args: &ListArgs) -> Result<(), Failure> {
    let headers = headers(&files_of(global, &args.config)?)?;
    if global.json {
        let all: Vec<_> = headers.iter().map(describe).collect();
        return output::print_json(&all);
    }
    if headers.is_empty() {
        output::note("No snapshots are stored yet.");
        output::note("  help: A node takes a snapshot every `snapshot_every` epochs.");
        return Ok(());
    }
    let mut table = Rows::new(&[">EPOCH", "CUT", ">ROWS", ">CHUNKS", ">BYTES"]);
    for header in &headers {
        table.add([
            Cell::new(header.epoch),
            Cell::new(short_hash(&header.cut.to_hex())),
            Cell::new(rows(header)),
            Cell::new(header.chunks.len()),
            Cell::new(bytes(header)),
        ]);
    }
    output::print(&table.render())
}

fn export(global: &Global, args: &ExportArgs) -> Result<(), Failure> {
    let files = files_of(global, &args.config)?;
    let headers = headers(&files)?;
    let wanted = |header: &&Snapshot| args.epoch.is_none_or(|epoch| header.epoch.get() == epoch);
    let Some(header) = headers.iter().rfind(wanted) else {
        return Err(Failure::input(Code::SNAPSHOT_MISSING, "snapshot not found"));
    };
    let parts = files.parts(header.epoch.get()).map_err(NodeError::from)?;
    let parts = parts.ok_or_else(|| invalid_snapshot(&BadSnapshot::Damaged))?;
    output::file(&args.out, Access::Shared, args.force)?.write(&file::encode(&parts))?;
    if global.json {
        return output::print_json(&describe(header));
    }
    let checkpoint = Checkpoint::Cut(header.epoch, header.cut);
    output::print(&format!("epoch {}, checkpoint {checkpoint}\n", header.epoch))
}

fn invalid_snapshot(error: &BadSnapshot) -> Failure {
    Failure::check(Code::SNAPSHOT_REFUSED, format!("invalid snapshot: {error}"))
}

fn import(global: &Global, args: &ImportArgs) -> Result<(), Failure> {
    let config = crate::cli::common::settings::resolve(global, &args.config)?;
    let Some(Checkpoint::Cut(epoch, cut)) = config.checkpoint else {
        let message = "importing a snapshot requires a trusted checkpoint";
        return Err(Failure::input(Code::SNAPSHOT_TRUST, message));
    };
    let manifest = Arc::new(manifest::load(&config.manifest)?);
    let bytes = files::read_bytes(&args.file, FILE_BYTES_MAX)?;
    let parts = file::decode(&bytes).ok_or_else(|| invalid_snapshot(&BadSnapshot::Damaged))?;
    drop(bytes);
    let memory = parts.iter().map(|part| import_bytes(part)).sum();
    ganglion_base::footprint::require(&args.file, memory)?;
    let loaded = load(&parts, &manifest).map_err(|error| invalid_snapshot(&error))?;
    if (loaded.cut.epoch, loaded.cut.id()) != (epoch, cut) {
        let found = Checkpoint::Cut(loaded.cut.epoch, loaded.cut.id());
        return Err(Failure::check(
            Code::SNAPSHOT_REFUSED,
            format!("the snapshot's cut {found} does not match the checkpoint"),
        ));
    }
    let subnet = *manifest.subnet_id().as_bytes();
    let (mut store, found) = Store::open(&config.data_dir, subnet).map_err(NodeError::from)?;
    if !restart::is_fresh(&found) {
        return Err(Failure::input(
            Code::NODE_HAS_EPOCHS,
            "cannot import the snapshot: this node already has epochs",
        ));
    }
    // The first start can no longer tell that the directory is new.
    creation_time(&mut store, &found, ganglion_base::units::now_ms()).map_err(NodeError::from)?;
    let number = loaded.cut.epoch.get();
    store.reader().snapshots().write(number, &parts).map_err(NodeError::from)?;
    store.commit_snapshot(commit_of(&loaded)).map_err(NodeError::from)?;
    report(global, &loaded)
}

fn report(global: &Global, loaded: &Loaded) -> Result<(), Failure> {
    if global.json {
        return output::print_json(&describe(&loaded.header));
    }
    let rows = rows(&loaded.header);
    output::print(&format!(
        "epoch {} with {rows} rows; `ganglion run` continues from there\n",
        loaded.cut.epoch
    ))
}
