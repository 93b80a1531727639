//! `ganglion submission download`: fetches a submission through a node, verifies and unpacks it.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use ganglion_api::submissions::{Holding, SubmissionDetail};
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_sandbox::archive;
use ganglion_types::submission::{INDEX_BYTES_MAX, PART_BYTES, SubmissionIndex};
use serde_json::json;

use super::{absent, archive_failure, is_recorded, terms};
use crate::api::Client;
use crate::cli::common::address::participant;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::wallet::decision::PAUSE;
use crate::cli::wallet::operation::unless_busy;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::files::FileError;
use crate::units::{parse_ms, show_bytes};

/// Download a submission, by default the leader's, and verify it against the ledger.
#[derive(Debug, Args)]
#[command(after_help = "\
The node fetches the submission if it lacks it. This command checks every part against the
commitment in the node's ledger, and never overwrites anything. PATH becomes a directory with the
files, or the file itself if the submission is one file with the same extension as PATH.

A submission is a stranger's code or data: run it only in a sandbox.

Examples:
  ganglion submission download --output leader
  ganglion submission download 7 --output model.onnx")]
pub(crate) struct DownloadArgs {
    /// The miner: a uid, a hotkey or `leader`
    #[arg(value_name = "UID|HOTKEY", default_value = "leader")]
    miner: String,
    /// Where to put it; must not exist
    #[arg(long, short, visible_alias = "out", value_name = "PATH")]
    output: PathBuf,
    /// Give up if nothing arrives for this long
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = parse_ms)]
    timeout: u64,
    #[command(flatten)]
    api: ApiArgs,
}

pub(super) fn run(global: &Global, args: &DownloadArgs) -> Result<(), Failure> {
    let output = &args.output;
    if output.symlink_metadata().is_ok() {
        return Err(exists(output));
    }
    let client = args.api.client(global)?;
    terms(&client)?;
    let miner = match args.miner.as_str() {
        "leader" => "leader".into(),
        miner => participant(global, miner)?,
    };
    let row: SubmissionDetail =
        unless_busy(|| client.get(&format!("/v1/submissions/{miner}"))).map_err(absent)?;
    let route = format!("/v1/submissions/{}", row.uid);
    let last = row.size.saturating_sub(1) / PART_BYTES;
    // A node that holds it needs no token.
    if client.get_bytes(&format!("{route}/parts/{last}"), PART_BYTES).is_err() {
        wait_for_node(&client, &route, Duration::from_millis(args.timeout))?;
    }
    let index =
        unless_busy(|| client.get_bytes(&format!("{route}/index"), INDEX_BYTES_MAX as u64))?;
    let index = SubmissionIndex::from_bytes(&index).ok().filter(|index| is_recorded(index, &row));
    let index = index.ok_or_else(mismatch)?;
    save(Parts::new(&client, &route, &index), output)?;
    let path = output.display().to_string();
    if global.json {
        let (schema, content) = ("ganglion/download/1", index.digest().to_hex());
        let record =
            json!({"schema": schema, "path": path, "content_digest": content, "submission": row});
        return output::print_json(&record);
    }
    output::print(&format!(
        "Saved the submission of uid {} ({}) as {}. It matches the ledger's record of epoch {}.\n",
        row.uid,
        show_bytes(row.size),
        line(&path),
        row.submitted_at
    ))
}

fn exists(path: &Path) -> Failure {
    Failure::from(FileError::Exists { path: path.into() })
        .with_hint("Choose another path with --output.")
}

fn mismatch() -> Failure {
    Failure::check(
        Code::SUBMISSION_MISMATCH,
        "the node sent bytes that do not match the ledger's record",
    )
}

/// Has the node fetch the submission.
fn wait_for_node(client: &Client, route: &str, patience: Duration) -> Result<(), Failure> {
    let (mut line, mut most, mut progressed) = (ProgressLine::new(), 0, Instant::now());
    loop {
        let fetch = || client.post(&format!("{route}/fetch"), &json!({}), None);
        let Holding { held_bytes, size, problem, .. } = unless_busy(fetch).map_err(absent)?;
        if held_bytes == size {
            return Ok(());
        }
        if held_bytes > most {
            (most, progressed) = (held_bytes, Instant::now());
        }
        let progress = format!("{} of {}", show_bytes(held_bytes), show_bytes(size));
        if progressed.elapsed() > patience {
            let reason = problem.map_or_else(String::new, |problem| format!(": {problem}"));
            let sentence = format!("the download stalled at {progress}{reason}");
            return Err(Failure::check(Code::SUBMISSION_UNAVAILABLE, sentence));
        }
        line.show(&format!("the node is fetching it: {progress}"));
        std::thread::park_timeout(PAUSE);
    }
}

/// Unpacks beside `output` and then renames, so that `output` is never incomplete.
fn save(mut parts: Parts<'_>, output: &Path) -> Result<(), Failure> {
    let name = output.file_name().unwrap_or_default().to_string_lossy();
    let partial = output.with_file_name(format!("{name}.{}.partial", std::process::id()));
    let size = parts.index.size();
    archive::unpack(&mut parts, &partial, size)
        .map_err(|error| parts.failure.take().unwrap_or_else(|| archive_failure(&error)))?;
    let placed = put_in_place(&partial, output);
    let _ = fs::remove_dir_all(&partial);
    placed.map_err(|source| match source.kind() {
        io::ErrorKind::AlreadyExists => exists(output),
        _ => FileError::Io { verb: "write", path: output.into(), source }.into(),
    })
}

/// Creating `output` first claims the name, so the rename replaces nothing of the user's.
fn put_in_place(dir: &Path, output: &Path) -> io::Result<()> {
    let found = fs::read_dir(dir)?.take(2).map(|entry| entry.map(|entry| entry.path()));
    match &found.collect::<io::Result<Vec<_>>>()?[..] {
        [only]
            if only.is_file()
                && only.extension().is_some_and(|kind| output.extension() == Some(kind)) =>
        {
            File::create_new(output)?;
            fs::rename(only, output)
        }
        _ => {
            fs::create_dir(output)?;
            fs::rename(dir, output)
        }
    }
}

/// The archive as a stream of verified parts.
struct Parts<'a> {
    client: &'a Client,
    route: &'a str,
    index: &'a SubmissionIndex,
    next: u32,
    current: io::Cursor<Vec<u8>>,
    line: ProgressLine,
    failure: Option<Failure>,
}

impl<'a> Parts<'a> {
    fn new(client: &'a Client, route: &'a str, index: &'a SubmissionIndex) -> Self {
        let (current, line) = (io::Cursor::default(), ProgressLine::new());
        Self { client, route, index, next: 0, current, line, failure: None }
    }

    fn advance(&mut self) -> Result<(), Failure> {
        let (done, size) = (u64::from(self.next) * PART_BYTES, self.index.size());
        self.line.show(&format!(
            "verifying and unpacking: {} of {}",
            show_bytes(done),
            show_bytes(size)
        ));
        let route = format!("{}/parts/{}", self.route, self.next);
        let part = unless_busy(|| self.client.get_bytes(&route, PART_BYTES))?;
        if !self.index.verifies(self.next, &part) {
            return Err(mismatch());
        }
        (self.current, self.next) = (io::Cursor::new(part), self.next + 1);
        Ok(())
    }
}

impl Read for Parts<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let is_drained = self.current.position() == self.current.get_ref().len() as u64;
        if is_drained && self.next < self.index.parts() && self.failure.is_none() {
            self.failure = self.advance().err();
        }
        match self.failure {
            Some(_) => Err(io::ErrorKind::Other.into()),
            None => self.current.read(buffer),
        }
    }
}
