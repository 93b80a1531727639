//! `ganglion db info`: summarizes a data directory without changing it.

use std::fmt::Write as _;
use std::ops::RangeInclusive;

use clap::Args;
use comfy_table::Cell;
use ganglion_admin::stopped::hotkey;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_bytes;
use ganglion_config::settings::Config;
use ganglion_persist::waits_for_peer;
use ganglion_storage::history::certificate_log;
use ganglion_storage::{
    Contents, Holder, OpenError, RoundCut, SCHEMA, SigningStatus, inspect, inspect_gaps, look,
};
use ganglion_types::Hotkey;
use serde::Serialize;

use crate::cli::common::stopped_node::{NodeArgs, status};
use crate::cli::common::tables::Rows;
use crate::cli::{Global, output};
use crate::node::NodeError;

#[derive(Debug, Args)]
pub(in crate::cli) struct InfoArgs {
    #[command(flatten)]
    node: NodeArgs,
}

/// Status of the state database, read from disk if the node is stopped and from its API otherwise.
struct TableStatus {
    schema: u32,
    epoch: Option<u64>,
    signing: Option<String>,
    problem: Option<String>,
}

/// The certificate log's format, and the epochs that the node skipped.
struct Log {
    format: u32,
    gaps: Vec<RangeInclusive<u64>>,
}

pub(super) fn run(global: &Global, args: &InfoArgs) -> Result<(), Failure> {
    let (config, manifest) = args.node.resolve(global)?;
    let subnet = manifest.subnet_id();
    let hotkey = hotkey(&config).ok();
    let hotkey = hotkey.as_ref().map(Hotkey::as_bytes);
    let contents =
        inspect(&config.data_dir, *subnet.as_bytes(), hotkey).map_err(NodeError::from)?;
    let applied = match contents.holder {
        Holder::Process(_) => query_node(&config),
        Holder::Nobody => read_tables(&config, *subnet.as_bytes()),
    };
    // Errors are ignored here, because `inspect` has already found any damage.
    let gaps = inspect_gaps(&config.data_dir, subnet.as_bytes());
    let (format, mut gaps) = gaps.unwrap_or((certificate_log::FORMAT, Vec::new()));
    gaps.retain(|gap| !gap.is_empty());
    let log = Log { format, gaps };
    if global.json {
        let report = report(&config, subnet.to_hex(), &contents, &applied, &log);
        return output::print_json(&output::tagged("ganglion/db-info/1", report));
    }
    output::print(&text(&config, &subnet.to_hex(), &contents, &applied, &log))
}

fn read_tables(config: &Config, subnet: [u8; 32]) -> TableStatus {
    let (schema, epoch, problem) = match look(&config.data_dir, subnet) {
        Ok((reader, found)) => (reader.schema(), found.applied, None),
        // The store has not been created yet.
        Err(OpenError::NotInitialised { .. }) => (SCHEMA, None, None),
        Err(error) => (SCHEMA, None, Some(error.to_string())),
    };

    let waits = waits_for_peer(&config.data_dir, subnet).unwrap_or(false);
    let signing = waits.then(|| "a validator waits until a peer confirms its last epoch".into());
    TableStatus { schema, epoch, signing, problem }
}

fn query_node(config: &Config) -> TableStatus {
    match status(config) {
        Some(status) => TableStatus {
            schema: SCHEMA,
            epoch: Some(status.epoch),
            signing: Some(status.signing_reason),
            problem: None,
        },
        None => TableStatus {
            schema: SCHEMA,
            epoch: None,
            signing: None,
            problem: Some("the running node does not respond, so its tables cannot be read".into()),
        },
    }
}

fn is_retired(contents: &Contents) -> bool {
    contents.standing.as_ref().is_some_and(SigningStatus::is_retired)
}

fn signing_state(contents: &Contents) -> (&'static str, String) {
    if is_retired(contents) {
        return ("retired", "does not sign: its slashing-protection data was exported".into());
    }
    if let Ok(Some(mark)) = &contents.watermark
        && mark.ahead
        && mark.last_record == 0
    {
        let text = format!("mute through epoch {}: signing then resumes automatically", mark.epoch);
        return ("mute", text);
    }
    match &contents.standing {
        Some(SigningStatus::Whole { .. }) => ("whole", "may sign".into()),
        Some(SigningStatus::MuteThrough { epoch }) => (
            "mute",
            format!(
                "mute through epoch {epoch}: the record of its votes in that epoch is incomplete; signing then resumes"
            ),
        ),
        Some(SigningStatus::MuteUnknown) => (
            "mute",
            "mute: its watermark is missing; it listens for its key for a few epochs first".into(),
        ),
        None => ("unknown", "written by a newer release".into()),
    }
}

#[derive(Serialize)]
struct Report<'a> {
    data_dir: String,
    subnet: String,
    running: Option<Running<'a>>,
    formats: Formats,
    epochs: Epochs,
    sizes: Vec<Size>,
    bytes: u64,
    watermark: Option<Mark>,
    standing: &'static str,
    standing_means: String,
    snapshots: &'a [u64],
    set_aside: Vec<String>,
    forks: Vec<Fork>,
    strays: Vec<String>,
    damage: Vec<String>,
}

#[derive(Serialize)]
struct Running<'a> {
    pid: Option<u32>,
    signing: Option<&'a str>,
}

#[derive(Serialize)]
struct Formats {
    tables: u32,
    certificate_log: u32,
}

#[derive(Serialize)]
struct Epochs {
    first: Option<u64>,
    certified: Option<u64>,
    applied: Option<u64>,
    items_from: Option<u64>,
    skipped: Vec<Gap>,
}

#[derive(Serialize)]
struct Gap {
    first: u64,
    last: u64,
}

#[derive(Serialize)]
struct Size {
    part: &'static str,
    files: u64,
    bytes: u64,
}

#[derive(Serialize)]
struct Mark {
    epoch: u64,
    round: u32,
    step: u8,
    locked: Option<Vote>,
    valid: Option<Vote>,
    item_numbers_reserved: u64,
}

#[derive(Serialize)]
struct Vote {
    round: u32,
    cut: String,
}

#[derive(Serialize)]
struct Fork {
    epoch: u64,
    proof_holds: bool,
}

fn report<'a>(
    config: &Config,
    subnet: String,
    contents: &'a Contents,
    applied: &'a TableStatus,
    log: &Log,
) -> Report<'a> {
    let (certified, log_error) = match &contents.certificates {
        Ok(range) => (*range, None),
        Err(error) => (None, Some(error.to_string())),
    };
    let (mark, mark_error) = match &contents.watermark {
        Ok(mark) => (*mark, None),
        Err(error) => (None, Some(error.to_string())),
    };
    let running = match contents.holder {
        Holder::Nobody => None,
        Holder::Process(pid) => Some(Running { pid, signing: applied.signing.as_deref() }),
    };
    let vote = |RoundCut { round, cut }| Vote { round, cut: hex::encode(cut) };
    let texts = |paths: &[std::path::PathBuf]| -> Vec<String> {
        paths.iter().map(|path| path.display().to_string()).collect()
    };
    let (standing, standing_means) = signing_state(contents);
    let skipped = log.gaps.iter().map(|gap| Gap { first: *gap.start(), last: *gap.end() });
    let sizes = contents.groups.iter().map(|group| Size {
        part: group.name,
        files: group.files,
        bytes: group.bytes,
    });
    let forks = contents.forks.iter().map(|&(epoch, proof_holds)| Fork { epoch, proof_holds });

    Report {
        data_dir: config.data_dir.display().to_string(),
        subnet,
        running,
        formats: Formats { tables: applied.schema, certificate_log: log.format },
        epochs: Epochs {
            first: certified.map(|(first, ..)| first),
            certified: certified.map(|(_, last, _)| last),
            applied: applied.epoch,
            items_from: certified.map(|(.., items_from)| items_from),
            skipped: skipped.collect(),
        },
        sizes: sizes.collect(),
        bytes: total(contents),
        watermark: mark.map(|mark| Mark {
            epoch: mark.epoch,
            round: mark.round,
            step: mark.step,
            locked: mark.locked.map(vote),
            valid: mark.valid.map(vote),
            item_numbers_reserved: mark.item_seq_reserved,
        }),
        standing,
        standing_means,
        snapshots: &contents.snapshots,
        set_aside: texts(&contents.set_aside),
        forks: forks.collect(),
        strays: texts(&contents.strays),
        damage: [log_error, mark_error, applied.problem.clone()].into_iter().flatten().collect(),
    }
}

fn total(contents: &Contents) -> u64 {
    contents.groups.iter().fold(0, |sum, group| sum.saturating_add(group.bytes))
}

fn text(
    config: &Config,
    subnet: &str,
    contents: &Contents,
    applied: &TableStatus,
    log: &Log,
) -> String {
    let mut text = String::new();
    let mut line = |name: &str, value: String| {
        let _ = writeln!(text, "{name:12} {value}");
    };
    line("data dir", config.data_dir.display().to_string());
    line("subnet", subnet.into());
    let node = match contents.holder {
        Holder::Nobody => "stopped".into(),
        Holder::Process(Some(pid)) => format!("running as process {pid}"),
        Holder::Process(None) => "running".into(),
    };
    line("node", node);
    line("formats", format!("tables {}, certificate log {}", applied.schema, log.format));

    match &contents.certificates {
        Ok(None) => line("certified", "no epoch yet".into()),
        Ok(Some((first, last, items_from))) => {
            let items = match (items_from <= first, items_from <= last) {
                (true, _) => "all with items".into(),
                (false, true) => format!("with items from {items_from} on"),
                (false, false) => "none with items".into(),
            };
            line("certified", format!("epochs {first} to {last}, {items}"));
        }
        Err(error) => line("certified", format!("DAMAGED: {error}")),
    }
    for gap in &log.gaps {
        line(
            "skipped",
            format!("epochs {} to {}, after snapshot sync or damage", gap.start(), gap.end()),
        );
    }
    match (applied.epoch, &applied.problem) {
        (_, Some(problem)) => line("applied", format!("unknown: {problem}")),
        (Some(epoch), None) => line("applied", format!("epoch {epoch}")),
        (None, None) => line("applied", "nothing yet".into()),
    }

    match &contents.watermark {
        Ok(Some(mark)) => line(
            "signed",
            format!(
                "up to epoch {}, voting round {}; item numbers below {} are used",
                mark.epoch, mark.round, mark.item_seq_reserved
            ),
        ),
        Ok(None) => line("signed", "unknown: the watermark is missing".into()),
        Err(error) => line("signed", format!("unknown: {error}")),
    }
    let (_, stored) = signing_state(contents);
    let signing =
        if is_retired(contents) { stored } else { applied.signing.clone().unwrap_or(stored) };
    line("signing", signing);

    let snapshots: Vec<String> = contents.snapshots.iter().map(u64::to_string).collect();
    line("snapshots", if snapshots.is_empty() { "none".into() } else { snapshots.join(", ") });
    for (epoch, proof) in &contents.forks {
        let proof = if *proof { "the proof is valid" } else { "the proof is damaged" };
        line("FORK", format!("epoch {epoch} has two certified cuts, {proof}: the node is frozen"));
    }
    for path in &contents.set_aside {
        line("quarantined", format!("{}: remove it when you no longer need it", path.display()));
    }
    for path in &contents.strays {
        line("stray", format!("{}: not created by ganglion", path.display()));
    }

    format!("{text}\n{}total {}\n", sizes(contents), show_bytes(total(contents)))
}

fn sizes(contents: &Contents) -> String {
    let mut rows = Rows::new(&["PART", ">FILES", ">BYTES", ">"]);
    for group in &contents.groups {
        let cells = [group.name.into(), group.files.to_string(), group.bytes.to_string()];
        let [name, files, bytes] = cells.map(Cell::new);
        rows.add([name, files, bytes, Cell::new(show_bytes(group.bytes))]);
    }
    rows.render()
}
