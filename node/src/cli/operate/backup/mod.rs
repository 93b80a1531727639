//! `ganglion backup` (`docs/spec/storage.md`, "Backups").

pub(crate) mod peers;

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_admin::backup::contents::{self, Group};
use ganglion_admin::backup::format::{Header, SCHEMA, Trailer, Writer};
use ganglion_admin::backup::{copy, damage, io_error, links};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_base::text;
use ganglion_runtime::least_history;
use ganglion_storage::{Expected, held_epochs};
use serde::Serialize;

use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::{Global, output};
use crate::keys::KeyFile;
use crate::units::show_bytes;

/// Back up a running or stopped node to one file
#[derive(Debug, Args)]
#[command(after_help = "\
The file has the manifest, settings, history, known peers, package, submissions and the worker's
saved state, and after a relaunch the parent's history. It has no keys and no slashing-protection
data. Keep it private: settings can contain credentials.

The node's data is checked as it is copied. If it is damaged, this still writes the backup, but
exits with 1; --force then keeps the last undamaged one as FILE.undamaged. It warns of a worker's
file that never stops changing.

Examples:
  ganglion backup --node v1 --out v1.backup
  docker compose exec -T node ganglion backup --out - > node.backup")]
pub(crate) struct BackupArgs {
    /// The file to write; - for standard output, which moves the report to standard error
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Replace the file if it exists
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    node: NodeArgs,
}

/// The outcome of a backup, as `--json` prints it.
#[derive(Serialize)]
struct Report {
    schema: &'static str,
    subnet: String,
    /// The last epoch in the backup.
    epoch: u64,
    files: usize,
    bytes: u64,
    peers: usize,
    damage: Vec<String>,
    unsettled: Vec<String>,
    /// The path of the earlier backup that was kept because of damage, or because it has more.
    kept: Option<String>,
}

/// Adds the worker's links to `trailer`, and warns about those that the backup lacks.
fn record_links(dir: &Path, trailer: &mut Trailer) -> Result<(), Failure> {
    let (skipped, excess) = links::record(dir, trailer)?;
    if excess > 0 {
        warn(&format!(
            "the backup has no room for {excess} of the worker's links and empty directories"
        ));
    }
    for name in damage::shortened(skipped.iter().map(|name| name.display().to_string())) {
        warn(&format!("the backup lacks {name}, because it does not follow links"));
    }
    Ok(())
}

pub(crate) fn run(global: &Global, args: &BackupArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let dir = &config.data_dir;
    let subnet = manifest.subnet_id();
    let out = output::file_or_stdout(&args.out, Access::Private, args.force)?;
    if out.file().is_terminal() {
        return Err(Failure::input(Code::USAGE, "a terminal would damage the backup").with_hint(
            "Redirect the output. Give `docker compose exec` -T, and `kubectl exec` no -t.",
        ));
    }
    if !contents::list(dir, Group::History)?.keys().any(|name| contents::is_log(name)) {
        let message = format!("{} contains no node's data", dir.display());
        return Err(Failure::input(Code::NOT_INITIALISED, message));
    }

    let (expected, records) = Expected::read(dir, *subnet.as_bytes());
    let records = records.unwrap_or_else(|error| {
        warn(&format!(
            "the backup lacks the stored peers, because the tables cannot be read: {error}"
        ));
        Vec::new()
    });
    let header = Header {
        schema: SCHEMA.into(),
        subnet: subnet.to_hex(),
        hotkey: KeyFile::read(&config.hotkey).ok().map(|key| key.address().to_owned()),
        peers: peers::addresses(&config, &records),
    };

    let text = files::read_text(&config.manifest, crate::manifest::BYTES_MAX)?;
    let mut file = out.file();
    let mut writer = Writer::begin(&mut file, &header, &text).map_err(|error| out.error(error))?;
    let copied = copy::all(dir, *subnet.as_bytes(), &mut writer, &mut Meter::new())?;
    let held = held_epochs(&copied.checked);
    let mut trailer = Trailer {
        epochs: held.ranges().iter().map(|run| (*run.start(), *run.end())).collect(),
        checked: true,
        damage: damage::describe(&copied, &expected),
        peer_records: records.iter().map(hex::encode).collect(),
        removed: copied.removed.iter().map(|name| Trailer::encode_path(name)).collect(),
        ..Trailer::default()
    };
    record_links(dir, &mut trailer)?;
    writer.finish(&trailer).map_err(|error| out.error(error))?;

    let kept = out.replaces().map_or(Ok(None), |path| {
        // Retention may have gone on while the files were copied.
        let (later, _) = Expected::read(dir, *subnet.as_bytes());
        let least = least_history(&config, *subnet.as_bytes());
        let kept_from = later.expired_before(least).max(expected.expired_before(least));
        let parents = copied.files.keys().filter_map(|name| contents::in_parent(name));
        let parents = parents.map(|(dir, _)| dir).collect();
        damage::keep_earlier(path, (&header, &trailer), &parents, kept_from, &mut Meter::new())
    });
    let kept = kept.map_err(io_error("keep the earlier backup", &args.out))?;
    out.commit()?;

    let report = Report {
        schema: SCHEMA,
        subnet: header.subnet,
        epoch: held.ranges().last().map_or(0, |run| *run.end()),
        files: copied.files.len(),
        bytes: copied.files.values().map(|stamp| stamp.length).sum(),
        peers: records.len(),
        damage: trailer.damage,
        unsettled: damage::shortened(
            copied.unsettled.iter().map(|name| name.display().to_string()),
        ),
        kept: kept.map(|path| path.display().to_string()),
    };
    report.print(global)?;
    report.require_undamaged(&args.node)
}

impl Report {
    /// Fails after damage, so that a script does not replace a good backup with this one.
    fn require_undamaged(&self, node: &NodeArgs) -> Result<(), Failure> {
        if self.damage.is_empty() {
            return Ok(());
        }
        let failure = Failure::check(Code::DAMAGED, "the backup was written, but it is damaged");
        Err(failure.with_hint(format!(
            "Keep your earlier backups. Stop the node, run `ganglion recover {}`, start it, let it \
             fetch what it lost, and back up again.",
            node.flag()
        )))
    }

    fn print(&self, global: &Global) -> Result<(), Failure> {
        if !self.unsettled.is_empty() {
            let names = self.unsettled.join(", ");
            warn(&format!("these files never stopped changing, and may be inconsistent: {names}"));
            output::note("  help: If the worker needs them, back up the stopped node.");
        }

        if !self.damage.is_empty() {
            warn_of_damage("the node's data is damaged, and so is this backup", &self.damage);
            if let Some(kept) = &self.kept {
                output::note(&format!("An earlier backup is kept as {kept}."));
            }
        }

        if global.json {
            return output::print_json_line(&self);
        }
        let last =
            if self.damage.is_empty() { "The last epoch is" } else { "It was checked up to epoch" };
        output::print(&format!(
            "Backed up {} files, {}. {last} {}. Keep a copy of your keys as well.\n",
            self.files,
            show_bytes(self.bytes),
            self.epoch
        ))
    }
}

pub(crate) fn warn(message: &str) {
    output::note(&format!("Warning: {}.", text::line(message)));
}

pub(crate) fn warn_of_damage(heading: &str, findings: &[String]) {
    output::note(&format!("Warning: {heading}:"));
    for finding in findings.iter().take(damage::LISTED_MAX + 1) {
        output::note(&format!("  {}", text::line(&format!("{finding:.300}"))));
    }
}
