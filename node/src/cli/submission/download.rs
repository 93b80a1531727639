//! `ganglion submission download`: fetches a submission through a node, verifies and unpacks it.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use ganglion_api::Client;
use ganglion_api::competition::Leaderboard;
use ganglion_api::submissions::SubmissionDetail;
use ganglion_base::exit::Failure;
use ganglion_base::text::line;
use ganglion_base::units::{parse_ms, show_bytes};
use serde::Serialize;

use crate::cli::common::address::participant;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::archive::exists;
use crate::cli::steps::entering::download::{download, names_leader};
use crate::cli::steps::entering::terms::terms;
use crate::cli::steps::project::tested::mark_if_project;
use crate::cli::steps::subnet::tracks::in_force;
use crate::cli::{Global, output};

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
        let report =
            DownloadJson { path, content_digest: index.digest().to_hex(), submission: row };
        return output::print_json(&output::tagged("ganglion/download/1", report));
    }
    output::print(&format!(
        "Saved the submission of uid {} ({}) as {}. It matches the ledger's record of epoch {}.\n",
        row.uid,
        show_bytes(row.size),
        line(&path),
        row.submitted_at
    ))
}

#[derive(Serialize)]
struct DownloadJson {
    path: String,
    content_digest: String,
    submission: SubmissionDetail,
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
