//! `ganglion set-track`: moves a miner to another track.

use clap::Args;
use ganglion_base::exit::Failure;
use serde::Serialize;

use crate::cli::steps::registering::track::ensure;
use crate::cli::steps::signing::lead_warning::LeadArgs;
use crate::cli::steps::signing::sending::{SendArgs, Sender};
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
        let report = UnchangedJson { track: &args.track };
        return output::print_json(&output::tagged("ganglion/track/1", report));
    }
    output::print(&format!("The miner is already on the track {}.\n", args.track))
}

#[derive(Serialize)]
struct UnchangedJson<'a> {
    track: &'a str,
}
