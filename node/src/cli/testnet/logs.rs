//! `ganglion testnet logs`: prints and follows the logs of a testnet's nodes.

use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_testnet::{process, spec};
use serde::Serialize;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, Interest};
use tokio::net::unix::pipe::Sender;
use tokio::time::timeout;

use super::{DirArgs, POLL, read_state};
use crate::cli::{Global, output};

#[derive(Debug, Args)]
pub(crate) struct LogsArgs {
    /// Name of the node; all nodes if omitted
    name: Option<String>,
    /// Show the output of the node's Bittensor neuron and its other processes instead
    #[arg(long)]
    neuron: bool,
    /// Show only the output of the node's process with this name
    #[arg(long, value_name = "PROCESS")]
    process: Option<String>,
    /// Keep printing new lines until Ctrl-C; with --json, one object per line
    #[arg(short, long)]
    follow: bool,
    /// Number of most recent lines to show
    #[arg(long, value_name = "N", default_value_t = 20)]
    lines: usize,
    #[command(flatten)]
    dir: DirArgs,
}

/// One node's log, and how many of its bytes were read.
struct Log {
    node: String,
    /// The process name, if the node has several processes.
    process: Option<String>,
    path: PathBuf,
    read: u64,
}

pub(super) async fn run(global: &Global, args: &LogsArgs) -> Result<(), Failure> {
    let mut logs = select(args)?;
    let tail = |log: &Log| process::tail(&log.path, args.lines);
    if global.json && !args.follow {
        let lines = logs.iter().flat_map(|log| tail(log).into_iter().map(|line| entry(log, &line)));
        let report = Report { lines: lines.collect() };
        return output::print_json(&output::tagged("ganglion/testnet-logs/1", report));
    }

    let render = |log: &Log, line: &str| {
        if global.json {
            let entry = output::to_value(&entry(log, line)).unwrap_or_default();
            return format!("{}\n", text::json(&entry.to_string()));
        }
        // Label a line only with what the arguments leave open.
        let mut prefix = String::new();
        if args.name.is_none() {
            prefix.push_str(&format!("{}: ", log.node));
        }
        if args.process.is_none()
            && let Some(name) = &log.process
        {
            prefix.push_str(&format!("{name}: "));
        }
        format!("{}\n", text::lines(&(prefix + &process::uncoloured(line))))
    };

    let mut text = String::new();
    for log in &logs {
        text.extend(tail(log).iter().map(|line| render(log, line)));
    }
    if !args.follow {
        return output::print(&text);
    }

    while print_to_reader(&text)? && timeout(POLL, reader_gone()).await.is_err() {
        text.clear();
        for log in &mut logs {
            let new = read_new_lines(&log.path, &mut log.read).await.unwrap_or_default();
            text.extend(new.lines().map(|line| render(log, line)));
        }
    }
    Ok(())
}

fn select(args: &LogsArgs) -> Result<Vec<Log>, Failure> {
    let layout = args.dir.layout()?;
    let state = read_state(&layout)?;
    let all: Vec<&str> = state.nodes.iter().map(|node| node.name.as_str()).collect();
    let names = match &args.name {
        None => all,
        Some(name) if all.contains(&name.as_str()) => vec![name.as_str()],
        Some(name) => {
            let hint = spec::did_you_mean(name, all.iter().copied());
            return Err(Failure::input(Code::TESTNET_NODE, format!("there is no node {name:?}"))
                .with_hint(hint));
        }
    };

    let log = |node: &str, process, path: PathBuf| {
        let read = std::fs::metadata(&path).map_or(0, |meta| meta.len());
        Log { node: node.to_owned(), process, path, read }
    };
    if !args.neuron && args.process.is_none() {
        return Ok(names.into_iter().map(|name| log(name, None, layout.log(name))).collect());
    }

    let owner = args.name.as_deref().unwrap_or("the testnet");
    if !names.iter().any(|name| layout.wallets().join(name).is_dir()) {
        let message = format!("{owner} has no neuron");
        return Err(
            Failure::input(Code::TESTNET_NODE, message).with_hint("Omit --neuron and --process.")
        );
    }

    let mut logs = Vec::new();
    let mut processes = BTreeSet::new();
    for node in names {
        let all = layout.process_logs(node);
        processes.extend(all.keys().cloned());
        for (name, path) in &all {
            if args.process.as_ref().is_none_or(|wanted| wanted == name) {
                logs.push(log(node, (all.len() > 1).then(|| name.clone()), path.clone()));
            }
        }
    }
    if logs.is_empty()
        && let Some(wanted) = &args.process
    {
        let message = format!("{owner} has no process {wanted:?}");
        let hint = spec::did_you_mean(wanted, processes.iter().map(String::as_str));
        return Err(Failure::input(Code::TESTNET_NODE, message).with_hint(hint));
    }
    Ok(logs)
}

#[derive(Serialize)]
struct Report<'a> {
    lines: Vec<Entry<'a>>,
}

#[derive(Serialize)]
struct Entry<'a> {
    node: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    process: Option<&'a str>,
    line: String,
}

fn entry<'a>(log: &'a Log, line: &str) -> Entry<'a> {
    Entry { node: &log.node, process: log.process.as_deref(), line: process::uncoloured(line) }
}

/// Prints `text`, and returns whether standard output still has a reader.
fn print_to_reader(text: &str) -> Result<bool, Failure> {
    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(false),
        Err(error) => {
            let message = format!("cannot write to standard output: {error}");
            Err(Failure::environment(Code::OUTPUT, message))
        }
    }
}

/// Resolves when standard output is a pipe that lost its reader, so that `logs -f | grep -m1 WORD` also
/// ends while the logs are quiet.
async fn reader_gone() {
    // The checked constructor would make standard output non-blocking. This handle is only polled,
    // never written to.
    match io::stdout().as_fd().try_clone_to_owned().and_then(Sender::from_owned_fd_unchecked) {
        Ok(out) => drop(out.ready(Interest::ERROR).await),
        // A regular file cannot be watched.
        Err(_) => std::future::pending().await,
    }
}

/// Reads the complete lines after the offset `from`, up to 1 MiB, and advances the offset.
async fn read_new_lines(path: &Path, from: &mut u64) -> io::Result<String> {
    let mut file = tokio::fs::File::open(path).await?;
    file.seek(io::SeekFrom::Start(*from)).await?;
    let mut bytes = Vec::new();
    file.take(1 << 20).read_to_end(&mut bytes).await?;
    let complete = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
    bytes.truncate(complete);
    *from += complete as u64;
    Ok(String::from_utf8_lossy_owned(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn follow_yields_each_complete_line_once() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("log");
        std::fs::write(&path, "one\ntw").unwrap();
        let mut from = 0;
        assert_eq!(read_new_lines(&path, &mut from).await.unwrap(), "one\n");
        assert_eq!(read_new_lines(&path, &mut from).await.unwrap(), "");
        std::fs::write(&path, "one\ntwo\nthree\n").unwrap();
        assert_eq!(read_new_lines(&path, &mut from).await.unwrap(), "two\nthree\n");
    }
}
