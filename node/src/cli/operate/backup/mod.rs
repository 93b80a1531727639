//! `ganglion backup` and `restore` (`docs/spec/storage.md`, "Backups").

mod contents;
mod peers;
pub(crate) mod restore;

use std::fs::File;
use std::io::{self, BufWriter, IsTerminal as _, Read, Write};
use std::path::{Path, PathBuf};

use clap::Args;
use flate2::Compression;
use flate2::write::GzEncoder;
use serde::{Deserialize, Serialize};
use serde_json::json;

use self::contents::Source;
use crate::cli::common::meter::Meter;
use crate::cli::common::stopped_node::NodeArgs;
use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::config::MANIFEST_NAME;
use crate::diagnostics::Code;
use crate::files::FileError;
use crate::keys::KeyFile;
use crate::units::show_bytes;

const SCHEMA: &str = "ganglion/backup/1";
const HEADER_NAME: &str = "backup.json";

/// The first file of a backup.
#[derive(Debug, Serialize, Deserialize)]
struct Header {
    schema: String,
    subnet: String,
    /// The address of the node's hotkey, if its file was readable.
    hotkey: Option<String>,
    /// Addresses of the node's peers, which may have later epochs.
    peers: Vec<String>,
}

/// Back up a running or stopped node to one file
#[derive(Debug, Args)]
#[command(after_help = "\
The file has the manifest, settings, history, package, submissions and the worker's saved state.
It has no keys and no signing history. Keep it private: settings can contain credentials.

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

pub(crate) fn run(global: &Global, args: &BackupArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let to_stdout = args.out == Path::new("-");
    if to_stdout && io::stdout().is_terminal() {
        return Err(Failure::input(Code::USAGE, "a terminal would damage the backup").with_hint(
            "Redirect the output. Give `docker compose exec` -T, and `kubectl exec` no -t.",
        ));
    }
    if !to_stdout && args.out.exists() && !args.force {
        return Err(FileError::Exists { path: args.out.clone() }.into());
    }
    let header = Header {
        schema: SCHEMA.into(),
        subnet: manifest.subnet_id().to_hex(),
        hotkey: KeyFile::read(&config.hotkey).ok().map(|key| key.address().to_owned()),
        peers: peers::of_running_node(&config),
    };
    let texts = [
        (HEADER_NAME, json!(header).to_string()),
        (MANIFEST_NAME, crate::files::read_text(&config.manifest, crate::manifest::BYTES_MAX)?),
    ];
    let sources = contents::open(&config.data_dir)?;
    let written = if to_stdout {
        write(io::stdout().lock(), &texts, &sources)
    } else {
        write_file(&args.out, &texts, &sources)
    };
    written.map_err(|source| FileError::Io { verb: "write", path: args.out.clone(), source })?;
    let bytes: u64 = sources.iter().map(|source| source.length).sum();
    let report = if global.json {
        json!({"schema": SCHEMA, "subnet": header.subnet, "files": sources.len(), "bytes": bytes})
            .to_string()
    } else {
        format!(
            "Backed up {} files, {}. Keep a copy of your keys as well.",
            sources.len(),
            show_bytes(bytes)
        )
    };
    if to_stdout {
        output::note(&report);
        return Ok(());
    }
    output::print(&format!("{report}\n"))
}

/// Writes a private file, which gets its name only once it is complete.
fn write_file(path: &Path, texts: &[(&str, String)], sources: &[Source]) -> io::Result<()> {
    let parent = path.with_file_name(".");
    let file = tempfile::Builder::new().prefix(".backup-").tempfile_in(&parent)?;
    write(file.as_file(), texts, sources)?;
    file.as_file().sync_all()?;
    file.persist(path)?;
    // Best effort, because a backup directory may be write-only.
    let _ = File::open(parent).and_then(|dir| dir.sync_all());
    Ok(())
}

fn write(out: impl Write, texts: &[(&str, String)], sources: &[Source]) -> io::Result<()> {
    let mut archive = tar::Builder::new(GzEncoder::new(BufWriter::new(out), Compression::fast()));
    let mut append = |name: &Path, length: u64, content: &mut dyn Read| {
        let mut header = tar::Header::new_gnu();
        header.set_size(length);
        header.set_mode(0o600);
        let mut content = content.take(length);
        archive.append_data(&mut header, name, &mut content)?;
        if content.limit() > 0 {
            return Err(io::Error::other(format!("{} shrank; repeat the backup", name.display())));
        }
        Ok(())
    };
    for (name, text) in texts {
        append(name.as_ref(), text.len() as u64, &mut text.as_bytes())?;
    }
    let mut meter = Meter::new();
    for (done, source) in (0..).zip(sources) {
        meter.show("files written", done, sources.len() as u64);
        append(&source.name, source.length, &mut &source.file)?;
    }
    meter.end();
    // The archive is also terminated after an error, so only this name shows that it is complete.
    append(contents::END.as_ref(), 0, &mut io::empty())?;
    archive.into_inner()?.finish()?.flush()
}
