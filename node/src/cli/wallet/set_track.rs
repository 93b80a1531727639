//! `ganglion set-track`: moves a miner to another track.

use clap::Args;
use ganglion_types::{Hotkey, Operation};

use super::balances;
use super::lead_warning::LeadArgs;
use super::sending::{SendArgs, Sender, Signer};
use crate::cli::exit::Failure;
use crate::cli::subnet::tracks;
use crate::cli::{Global, output};

/// Move a miner to another track.
#[derive(Debug, Args)]
#[command(after_help = "\
The miner starts again from a score of 0, and loses any lead and its place in the queue. It gets no
new immunity period, so it can be replaced in a full subnet. It cannot move while its submission is
on trial. Its node restarts the worker for the new track. `ganglion subnet parameters` lists the
tracks.

Examples:
  ganglion set-track small --dry-run
  ganglion set-track small --hotkey m1")]
pub(crate) struct SetTrackArgs {
    /// Name of the track
    track: String,
    /// Hotkey that signs: the name of a local key, or the path of its file [default: the node's]
    #[arg(long, value_name = "NAME")]
    hotkey: Option<String>,
    #[command(flatten)]
    lead: LeadArgs,
    #[command(flatten)]
    send: SendArgs,
}

pub(crate) fn run(global: &Global, args: &SetTrackArgs) -> Result<(), Failure> {
    let sender = Sender::new(global, &args.send)?.confirmed(args.lead.yes);
    let (signer, _) = sender.hotkey(args.hotkey.as_ref().unwrap_or(&sender.status.hotkey))?;
    if ensure(&sender, &signer, &args.track)? {
        return Ok(());
    }

    if global.json {
        let unchanged = serde_json::json!({"schema": "ganglion/track/1", "track": args.track});
        return output::print_json(&unchanged);
    }
    output::print(&format!("The miner is already on the track {}.\n", args.track))
}

/// Moves the signer to a track. Returns `false` if it is there already.
pub(crate) fn ensure(sender: &Sender<'_>, signer: &Signer, name: &str) -> Result<bool, Failure> {
    tracks::require_active(&tracks::in_force(&sender.client)?, name)?;
    let miner = sender.member(&Hotkey::new(signer.public))?;
    let report = sender.client.tracks()?;

    if let Some(old) = report.tracks.iter().find(|track| track.uids.contains(&miner.uid)) {
        if old.rule.name == name {
            return Ok(false);
        }
        // A newcomer has nothing to lose yet.
        if old.rule.share_ppm > 0 && miner.registered_at < report.epoch {
            let lead = if old.leader_uid == Some(miner.uid) { "its lead, " } else { "" };
            output::note(&format!(
                "Warning: by leaving {}, the miner loses {lead}its scores and any queued \
                 submission. Coming back does not restore them.",
                ganglion_base::text::line(&old.rule.name)
            ));
        }
    }

    let coming = tracks::decided(&sender.client, &sender.client.revisions()?)?;
    if tracks::require_active(&coming, name).is_err() {
        output::note(&format!("Warning: a decided revision will retire the track {name}."));
    }

    let operation = Operation::SetTrack { track: name.into() };
    sender.send(signer, operation, |_| Ok(balances::summary("", "track", name.into())))?;
    Ok(true)
}
