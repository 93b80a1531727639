//! `ganglion db export` and `import`: back up and restore certified epochs as one archive file.

use std::fs::File;
use std::io::{self, BufReader, BufWriter, Read, Seek as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{Access, FileError};
use ganglion_base::units::show_bytes;
use ganglion_persist::archive::{self, ArchiveError, Moved, cut_in};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_storage::OpenError;
use ganglion_types::Manifest;
use serde::Serialize;

use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::{NodeArgs, open_store};
use crate::cli::{Global, output};
use crate::node::NodeError;

#[derive(Debug, Args)]
pub(in crate::cli) struct ExportArgs {
    /// The file to write; - for standard output, which moves the report to standard error
    #[arg(long, value_name = "FILE")]
    out: PathBuf,
    /// Replace the file if it exists
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    node: NodeArgs,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ImportArgs {
    /// Archive file; - for standard input
    file: PathBuf,
    /// Trusted cut (block) of the snapshot at the start of the archive
    #[arg(long, value_name = "EPOCH:CUTID")]
    #[arg(value_parser = |word: &str| ganglion_base::text::trim(word).parse::<Checkpoint>())]
    checkpoint: Option<Checkpoint>,
    #[command(flatten)]
    node: NodeArgs,
}

fn archive_failure(error: ArchiveError) -> Failure {
    let summary_line = error.to_string();
    match error {
        ArchiveError::Store(error) => NodeError::from(error).into(),
        ArchiveError::Restart(error) => NodeError::from(error).into(),
        ArchiveError::Io(_) => Failure::environment(Code::ARCHIVE_FILE, summary_line),
        ArchiveError::Empty => Failure::input(Code::ARCHIVE_EMPTY, summary_line),
        ArchiveError::NoSnapshot { .. } => Failure::check(Code::ARCHIVE_NO_SNAPSHOT, summary_line),
        ArchiveError::NoArchive => Failure::input(Code::ARCHIVE_FORM, summary_line),
        ArchiveError::Newer { .. } => Failure::input(Code::ARCHIVE_NEWER, summary_line),
        ArchiveError::OtherSubnet => Failure::input(Code::ARCHIVE_SUBNET, summary_line),
        ArchiveError::Damaged { .. } => Failure::check(Code::ARCHIVE_DAMAGED, summary_line),
        ArchiveError::Untrusted { .. } => Failure::input(Code::ARCHIVE_UNTRUSTED, summary_line),
        ArchiveError::Snapshot(_) | ArchiveError::Epoch { .. } => {
            Failure::check(Code::ARCHIVE_WRONG, summary_line)
        }
        ArchiveError::Gap { .. } => Failure::input(Code::ARCHIVE_GAP, summary_line),
        ArchiveError::SignedLater { .. } => {
            Failure::input(Code::ARCHIVE_SIGNED_LATER, summary_line)
        }
    }
}

pub(super) fn export(global: &Global, args: &ExportArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let out = output::file_or_stdout(&args.out, Access::Shared, args.force)?;
    let to_stdout = out.is_stdout();
    let subnet = *manifest.subnet_id().as_bytes();
    let (store, _) = open_store(&config.data_dir, subnet).map_err(|error| match error {
        OpenError::Locked { .. } => Failure::from(NodeError::from(error))
            .with_hint("Stop the node, or use `ganglion backup`, which works while it runs."),
        error => NodeError::from(error).into(),
    })?;
    let mut meter = Meter::new();
    let mut writer = BufWriter::new(out.file());
    let mut progress = |done, all| meter.show("epochs written", done, all);
    let moved = archive::export(store.reader(), &manifest, &mut writer, &mut progress)
        .map_err(archive_failure)?;
    writer.into_inner().map_err(|error| out.error(error.into_error()))?;
    out.commit()?;
    meter.end();
    if !global.json {
        output::note(
            "An archive has only epochs. `ganglion backup` also saves the package, submissions, \
             settings, `eras` and `milestones`.",
        );
    }
    report(global, &moved, "written", to_stdout)
}

pub(super) fn import(global: &Global, args: &ImportArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let trusted = match args.checkpoint {
        Some(Checkpoint::Cut(epoch, cut)) => Some((epoch, cut)),
        // An archive that begins at genesis needs no checkpoint.
        None | Some(Checkpoint::Genesis) => None,
    };
    let subnet = *manifest.subnet_id().as_bytes();
    let (mut store, found) = open_store(&config.data_dir, subnet).map_err(NodeError::from)?;
    let checkpoints = [config.checkpoint, args.checkpoint].into_iter().flatten();
    let checkpoints: Vec<_> = checkpoints.filter(|found| *found != Checkpoint::Genesis).collect();
    let mut stream = open_checked(&args.file, &config.data_dir, &manifest, &checkpoints)?;

    // The directory gets no retention mark, which would make its node prune what is imported.
    let mut meter = Meter::new();
    let moved =
        archive::import(&mut store, &found, &manifest, &mut stream, trusted, &mut |done, all| {
            meter.show("epochs executed", done, all);
        })
        .map_err(archive_failure)?;
    meter.end();
    report(global, &moved, "imported", false)
}

/// Opens an archive, after reading it once to see that it contradicts none of `checkpoints`.
/// Standard input is copied to a temporary file in `dir` for that.
fn open_checked(
    path: &Path,
    dir: &Path,
    manifest: &Arc<Manifest>,
    checkpoints: &[Checkpoint],
) -> Result<Box<dyn Read>, Failure> {
    let io = |source| FileError::Io { verb: "read", path: path.into(), source };
    let mut file = if path != Path::new("-") {
        File::open(path).map_err(io)?
    } else if checkpoints.is_empty() {
        return Ok(Box::new(io::stdin().lock()));
    } else {
        return open_checked_stream(io::stdin().lock(), dir, manifest, checkpoints);
    };
    if !checkpoints.is_empty() && !file.metadata().map_err(io)?.is_file() {
        return open_checked_stream(file, dir, manifest, checkpoints);
    }
    check(&mut file, path, manifest, checkpoints)?;
    Ok(Box::new(BufReader::new(file)))
}

fn open_checked_stream(
    mut stream: impl Read,
    dir: &Path,
    manifest: &Arc<Manifest>,
    checkpoints: &[Checkpoint],
) -> Result<Box<dyn Read>, Failure> {
    let io = |source| FileError::Io { verb: "copy the archive to", path: dir.into(), source };
    let mut file = tempfile::tempfile_in(dir).map_err(io)?;
    io::copy(&mut stream, &mut file).and_then(|_| file.rewind()).map_err(io)?;
    check(&mut file, dir, manifest, checkpoints)?;
    Ok(Box::new(BufReader::new(file)))
}

fn check(
    file: &mut File,
    path: &Path,
    manifest: &Arc<Manifest>,
    checkpoints: &[Checkpoint],
) -> Result<(), Failure> {
    for checkpoint in checkpoints {
        let epoch = checkpoint.epoch();
        let found = cut_in(manifest, &mut BufReader::new(&*file), epoch);
        let found = found.map_err(archive_failure)?.map(|id| Checkpoint::Cut(epoch, id));
        file.rewind().map_err(|source| FileError::Io {
            verb: "read",
            path: path.into(),
            source,
        })?;
        if let Some(found) = found.filter(|found| found != checkpoint) {
            let message = format!(
                "cannot import the archive: its cut {found} contradicts the checkpoint {checkpoint}"
            );
            return Err(Failure::check(Code::SNAPSHOT_REFUSED, message).with_hint(
                "Import an archive of the history that you trust, or correct the node's `checkpoint`.",
            ));
        }
    }
    Ok(())
}

#[derive(Serialize)]
struct Report {
    snapshot: Option<u64>,
    first: u64,
    last: u64,
    epochs: u64,
    bytes: u64,
}

fn report(global: &Global, moved: &Moved, verb: &str, to_stderr: bool) -> Result<(), Failure> {
    let Moved { snapshot, first, last, epochs, bytes, .. } = *moved;
    let json =
        output::tagged("ganglion/db-archive/1", Report { snapshot, first, last, epochs, bytes });
    match (to_stderr, global.json) {
        (false, true) => return output::print_json(&json),
        (false, false) => return output::print(&format!("{}\n", summary_line(moved, verb))),
        // Standard output has the archive.
        (true, true) => output::note(&output::to_value(&json)?.to_string()),
        (true, false) => output::note(&summary_line(moved, verb)),
    }
    Ok(())
}

fn summary_line(moved: &Moved, verb: &str) -> String {
    let snapshot = match moved.snapshot {
        Some(epoch) => format!("snapshot of epoch {epoch}, then "),
        None => String::new(),
    };
    let Moved { first, last, epochs, bytes, .. } = moved;
    format!("{snapshot}epochs {first} to {last}, {epochs} {verb}, {}", show_bytes(*bytes))
}
