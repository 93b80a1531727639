//! `ganglion submission download`: fetches a submission through a node, verifies and unpacks it.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use ganglion_api::competition::Leaderboard;
use ganglion_api::submissions::{Holding, SubmissionDetail};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::pause;
use ganglion_base::text::line;
use ganglion_types::extensions::is_record_name;
use ganglion_types::submission::{PART_BYTES, SubmissionIndex};
use serde_json::json;

use super::{archive_failure, is_recorded, submission_error, terms};
use crate::api::Client;
use crate::cli::common::address::participant;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::archive::{Parts, exists, save};
use crate::cli::common::progress::ProgressLine;
use crate::cli::subnet::tested::mark_if_project;
use crate::cli::subnet::tracks::in_force;
use crate::cli::wallet::tracker::PAUSE;
use crate::cli::{Global, output};
use crate::units::{parse_ms, show_bytes};

/// Download a submission, by default the leader's, and verify it against the ledger.
#[derive(Debug, Args)]
#[command(after_help = "\
The node fetches the submission if it lacks it. This command checks every part against the
commitment in the node's ledger, and never overwrites anything. PATH becomes a directory with the
files, or the file itself if the submission is one file with the same extension as PATH.

A submission is a stranger's code or data: run it only in a sandbox.
While a submission is private, only the nodes of its author and of the committee can get it. If a
miner's latest one is private or gone, this takes its last public winner instead, and says so.

Examples:
  ganglion submission download --output leader
  ganglion submission download 7 --output model.onnx")]
pub(crate) struct DownloadArgs {
    /// The miner: a uid, a hotkey, `leader` or `leader:TRACK`; or a winner's commitment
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
    let miner = match (args.miner.as_str(), winner(&client, &args.miner)) {
        (miner, _) if names_leader(miner) => miner.into(),
        (_, Some(commitment)) => commitment,
        (miner, None) => readable_entry(&client, participant(global, miner)?),
    };
    let (row, index) = download(&client, &miner, output, Duration::from_millis(args.timeout))?;
    mark_if_project(output)?;
    let path = output.display().to_string();
    if global.json {
        let schema = "ganglion/download/1";
        let content = index.digest().to_hex();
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

pub(super) fn names_leader(miner: &str) -> bool {
    miner == "leader" || miner.strip_prefix("leader:").is_some_and(is_record_name)
}

/// Returns the leaderboard of every track, including the retired ones.
fn boards(client: &Client) -> impl Iterator<Item = Leaderboard> {
    let tracks = in_force(client).unwrap_or_default();
    let named = tracks.iter().filter(|(id, _)| *id != tracks.default_id());
    let names: Vec<_> =
        [None].into_iter().chain(named.map(|(_, track)| Some(track.name.clone()))).collect();
    names.into_iter().filter_map(|name| client.competition(name.as_deref()).ok())
}

/// Returns the commitment of the newest winner that starts with `prefix`, as `leaderboard` shows it.
pub(super) fn winner(client: &Client, prefix: &str) -> Option<String> {
    if prefix.len() < 12 || !prefix.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return None;
    }
    let reigns =
        boards(client).flat_map(|board| board.leader.into_iter().chain(board.former_leaders));
    reigns.filter_map(|reign| reign.commitment).find(|commitment| commitment.starts_with(prefix))
}

/// Returns `miner` if this node may read its latest submission. Otherwise returns the commitment of
/// its last winner, if that is released.
fn readable_entry(client: &Client, miner: String) -> String {
    let detail = |id: &str| client.submission(id);
    let is_readable = match detail(&miner) {
        Ok(row) if row.private => {
            let index = client.submission_index(&miner);
            !index.is_err_and(|error| error.status() == Some(403))
        }
        Ok(_) => true,
        Err(error) => error.status() != Some(404),
    };
    if is_readable {
        return miner;
    }

    let mut reigns: Vec<_> = boards(client).flat_map(|board| board.former_leaders).collect();
    reigns.sort_by_key(|reign| std::cmp::Reverse(reign.since));
    for reign in reigns {
        if let Some(Ok(row)) = reign.commitment.as_deref().map(detail)
            && !row.private
            && [row.uid.to_string(), row.author, reign.hotkey].contains(&miner)
        {
            output::note(&format!(
                "The latest submission of {miner} is private or gone. Taking the one that led from epoch {}.",
                reign.since
            ));
            return row.commitment;
        }
    }
    miner
}

/// Verifies the submission of `miner`, and unpacks it as `output`.
pub(crate) fn download(
    client: &Client,
    miner: &str,
    output: &Path,
    stall_timeout: Duration,
) -> Result<(SubmissionDetail, SubmissionIndex), Failure> {
    let row = client.submission(miner).map_err(submission_error)?;
    // The leader can change during the download.
    let id = if names_leader(miner) { row.uid.to_string() } else { miner.into() };
    let fetch = |part| client.submission_part(&id, part);
    let last = row.size.saturating_sub(1) / PART_BYTES;
    // A node that holds a public submission needs no token.
    match fetch(u32::try_from(last).unwrap_or(u32::MAX)) {
        Ok(_) => {}
        Err(error) if row.private && error.status() == Some(403) => {
            let message = format!("cannot download from uid {}: {error}", row.uid);
            return Err(Failure::check(Code::SUBMISSION_PRIVATE, message));
        }
        Err(_) => wait_for_node(client, &id, stall_timeout)?,
    }
    let index = client.submission_index(&id)?;
    let index = SubmissionIndex::from_bytes(&index).ok().filter(|index| is_recorded(index, &row));
    let index = index.ok_or_else(mismatch)?;
    save(Parts::new(&fetch, &index, mismatch), output, archive_failure)?;
    Ok((row, index))
}

fn mismatch() -> Failure {
    Failure::check(
        Code::SUBMISSION_MISMATCH,
        "the node sent bytes that do not match the ledger's record",
    )
}

/// Asks the node to fetch the submission, and waits until it completes or stalls.
fn wait_for_node(client: &Client, id: &str, stall_timeout: Duration) -> Result<(), Failure> {
    let mut line = ProgressLine::new();
    let mut max_held = 0;
    let mut progressed = Instant::now();
    loop {
        let Holding { held_bytes, size, problem, .. } =
            client.fetch_submission(id).map_err(submission_error)?;
        if held_bytes == size {
            return Ok(());
        }
        if held_bytes > max_held {
            max_held = held_bytes;
            progressed = Instant::now();
        }
        let progress = format!("{} of {}", show_bytes(held_bytes), show_bytes(size));
        if progressed.elapsed() > stall_timeout {
            let reason = problem.map_or_default(|problem| format!(": {problem}"));
            let message = format!("the download stalled at {progress}{reason}");
            return Err(Failure::check(Code::SUBMISSION_UNAVAILABLE, message));
        }
        line.show(&format!("the node is fetching it: {progress}"));
        pause(PAUSE);
    }
}
