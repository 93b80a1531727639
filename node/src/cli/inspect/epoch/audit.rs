//! `ganglion epoch replay`, `export` and `diff`: audit an epoch through a running
//! node's API or a stopped node's data directory.

use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use comfy_table::{Cell, Color};
use ganglion_api::dump::Dump;
use ganglion_api::types::{ReplayReport, RowReport};
use ganglion_api::{ApiError, Client};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::{files, text};
use ganglion_config::manifest;
use ganglion_config::settings::MANIFEST_NAME;
use ganglion_consensus::ledger::stages::{Stage, stages};
use ganglion_runtime::proofs::audit::{self, read_epoch, verdict};
use ganglion_storage::{Reader, Store};
use ganglion_types::{Cut, Epoch, Manifest};
use serde::Serialize;

use crate::cli::common::api::{ApiArgs, with_hint};
use crate::cli::common::stopped_node::open_store;
use crate::cli::common::tables::{Rows, short_hash};
use crate::cli::{Global, output};
use crate::node::NodeError;

/// Timeout for audit requests, slightly above the node's own.
pub(crate) const REQUEST_TIMEOUT: Duration = Duration::from_secs(65);
pub(super) const TIMEOUT_HINT: &str =
    "Use --dir on a stopped node or a copy of its data directory; it has no time limit.";

/// Flags that select a running node or a data directory as the source of an epoch.
#[derive(Debug, Args)]
pub(crate) struct SourceArgs {
    #[command(flatten)]
    pub(crate) api: ApiArgs,
    /// Read a stopped node's data directory instead of querying a running node
    #[arg(long, value_name = "DIR", conflicts_with = "api")]
    pub(crate) dir: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct EpochArgs {
    /// Epoch number
    epoch: u64,
    #[command(flatten)]
    from: SourceArgs,
}

#[derive(Debug, Args)]
pub(crate) struct DiffArgs {
    /// Epoch number
    epoch: u64,
    /// API of another node, such as 10.0.0.2:7880, or a file from `ganglion epoch export`
    #[arg(long, value_name = "NODE|FILE")]
    with: String,
    #[command(flatten)]
    from: SourceArgs,
}

/// The open store and the manifest of a stopped node.
pub(crate) struct StoppedNode {
    pub(crate) reader: Reader,
    pub(crate) manifest: Arc<Manifest>,
    // Keeps the store open while `reader` is in use. Both hold the directory lock.
    _store: Store,
}

impl StoppedNode {
    pub(crate) fn open(dir: &Path) -> Result<Self, Failure> {
        let manifest = manifest::load(&dir.join(MANIFEST_NAME))?;
        let subnet = *manifest.subnet_id().as_bytes();
        let (store, _) = open_store(dir, subnet).map_err(NodeError::from)?;
        let reader = store.reader().clone();
        Ok(Self { reader, manifest: Arc::new(manifest), _store: store })
    }

    fn stages(&self, epoch: u64) -> Result<(Cut, Vec<Stage>), Failure> {
        let replayed = read_epoch(&self.reader, &self.manifest, Epoch::new(epoch))?;
        let stages = stages(&replayed.state, &replayed.result);
        Ok((replayed.cut, stages))
    }
}

/// Sends a request with a long timeout, because the node may have to re-execute many epochs.
fn ask<T>(
    client: &Client,
    request: impl FnOnce(&Client) -> Result<T, ApiError>,
) -> Result<T, Failure> {
    request(&client.within(REQUEST_TIMEOUT)).map_err(|error| match error.status() {
        Some(504) => with_hint(error, 504, TIMEOUT_HINT),
        _ => super::epoch_failure(error),
    })
}

pub(crate) fn replay(global: &Global, args: &EpochArgs) -> Result<(), Failure> {
    let report: ReplayReport = match &args.from.dir {
        None => ask(&args.from.api.client(global)?, |client| client.replay_epoch(args.epoch))?,
        Some(dir) => {
            let stopped = StoppedNode::open(dir)?;
            let epoch = Epoch::new(args.epoch);
            let replayed = read_epoch(&stopped.reader, &stopped.manifest, epoch)?;
            ReplayReport::from(&verdict(&stopped.reader, &replayed)?)
        }
    };

    if global.json {
        output::print_json(&report)?;
    } else {
        output::print(&replay_text(&report))?;
    }
    if !report.holds {
        let message = format!("replay of epoch {} differs from the stored result", report.epoch);
        return Err(Failure::check(Code::REPLAY_DIFFERS, message));
    }
    Ok(())
}

fn replay_text(report: &ReplayReport) -> String {
    let mut text = format!("epoch {}, cut {}\n\n", report.epoch, text::line(&report.cut));
    let comparison_cell = |equal: Option<bool>| match equal {
        Some(true) => Cell::new("equal"),
        Some(false) => Cell::new("DIFFERS").fg(Color::Red),
        None => Cell::new("not stored"),
    };
    let mut rows = Rows::new(&["STAGE", ">ROWS", "REPLAYED", "STORED"]);
    for stage in &report.stages {
        let equal = stage.stored.as_ref().map(|stored| *stored == stage.executed);
        let name = Cell::new(&stage.name);
        let digest = Cell::new(short_hash(&stage.executed));
        rows.add([name, Cell::new(stage.rows), digest, comparison_cell(equal)]);
    }
    let _ = writeln!(text, "{}", rows.render());
    let mut rows = Rows::new(&["ROOT", "REPLAYED", "CERTIFIED"]);
    for root in &report.roots {
        let equal = comparison_cell(Some(root.certified == root.executed));
        rows.add([Cell::new(&root.name), Cell::new(short_hash(&root.executed)), equal]);
    }
    text.push_str(&rows.render());
    if let Some(row) = &report.difference {
        let _ = write!(text, "\n{}", row_text(row, "stored", "replayed"));
    }
    text
}

fn row_text(row: &RowReport, ours: &str, theirs: &str) -> String {
    let shown =
        |value: &Option<String>| text::line(value.as_deref().unwrap_or("no such row")).into_owned();
    format!(
        "first difference: {}, {}\n  {ours}: {}\n  {theirs}: {}\n",
        text::line(&row.stage),
        text::line(&row.item),
        shown(&row.ours),
        shown(&row.theirs)
    )
}

pub(crate) fn export(global: &Global, args: &EpochArgs) -> Result<(), Failure> {
    let dump = match &args.from.dir {
        None => ask(&args.from.api.client(global)?, |client| client.dump_epoch(args.epoch))?,
        Some(dir) => {
            let (cut, stages) = StoppedNode::open(dir)?.stages(args.epoch)?;
            Dump::new(&cut, &stages)
        }
    };
    output::print_json(&dump)
}

#[derive(Serialize)]
struct Diff {
    epoch: u64,
    equal: bool,
    cuts: Sides<String>,
    /// The root of its own cut that a side's rows do not hash to, which marks the faulty side.
    misses: Sides<Option<&'static str>>,
    difference: Option<RowReport>,
}

#[derive(Serialize)]
struct Sides<T> {
    ours: T,
    theirs: T,
}

pub(crate) fn diff(global: &Global, args: &DiffArgs) -> Result<(), Failure> {
    let (our_cut, ours) = match &args.from.dir {
        None => dump_of(&args.from.api.client(global)?, args.epoch)?,
        Some(dir) => StoppedNode::open(dir)?.stages(args.epoch)?,
    };
    let (their_cut, theirs) = if Path::new(&args.with).is_file() {
        read_dump(Path::new(&args.with), args.epoch)?
    } else {
        dump_of(&Client::new(&args.with)?, args.epoch)?
    };

    let found = audit::first_difference(&ours, &theirs);
    let report = Diff {
        epoch: args.epoch,
        equal: found.is_none() && our_cut == their_cut,
        cuts: Sides { ours: our_cut.id().to_hex(), theirs: their_cut.id().to_hex() },
        misses: Sides {
            ours: audit::missed_root(&our_cut, &ours),
            theirs: audit::missed_root(&their_cut, &theirs),
        },
        difference: found.as_ref().map(RowReport::from),
    };

    if global.json {
        output::print_json(&output::tagged("ganglion/epoch-diff/1", &report))?;
    } else {
        output::print(&diff_text(&report))?;
    }
    if !report.equal {
        return Err(Failure::check(Code::EPOCHS_DIFFER, format!("epoch {} differs", args.epoch)));
    }
    Ok(())
}

fn diff_text(Diff { cuts, misses, difference, .. }: &Diff) -> String {
    let mut text = String::new();
    for (side, cut, missed) in
        [("ours", &cuts.ours, misses.ours), ("theirs", &cuts.theirs, misses.theirs)]
    {
        let roots = missed.map_or_else(
            || "rows match its roots".into(),
            |root| format!("rows do NOT match its {root}"),
        );
        let _ = writeln!(text, "{side:7} cut {}, {roots}", short_hash(cut));
    }
    match difference {
        Some(row) => text.push_str(&row_text(row, "ours  ", "theirs")),
        None => text.push_str("no row differs\n"),
    }
    text
}

fn dump_of(client: &Client, epoch: u64) -> Result<(Cut, Vec<Stage>), Failure> {
    Ok(ask(client, |client| client.dump_epoch(epoch))?.read()?)
}

fn read_dump(path: &Path, epoch: u64) -> Result<(Cut, Vec<Stage>), Failure> {
    // Allow twice the size limit of an API response, because the dump may be pretty-printed.
    let text = files::read_json_text(path, 128 << 20)?;
    let form = |error: serde_json::Error| audit::DumpError::Form(error.to_string());
    let dump: Dump = serde_json::from_str(&text).map_err(form)?;
    if dump.epoch != epoch {
        let message = format!("{} contains epoch {}, not {epoch}", path.display(), dump.epoch);
        return Err(Failure::input(Code::DUMP_EPOCH, message));
    }
    Ok(dump.read()?)
}
