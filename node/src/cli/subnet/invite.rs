//! `ganglion subnet invite`: prints the line with which others join.

use clap::Args;
use ganglion_api::invitation::InvitationReport;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::address_warning;
use ganglion_config::invitation::{Invitation, InvitationError, PeerAddress, Scope};
use ganglion_persist::snapshots::Checkpoint;
use serde::Serialize;

use crate::cli::common::api::{ApiArgs, with_hint};
use crate::cli::{Global, output};

/// Print an invitation with which others join a running subnet.
#[derive(Debug, Args)]
#[command(after_help = "\
The invitation has the subnet id and up to four addresses of this node and of validators connected
to it. It contains no secret, and works for as long as one of them can be reached. Once this node
has deleted the first epochs, it adds a checkpoint: the id of the block at its newest snapshot,
which newcomers trust instead of verifying the history before it.

Examples:
  ganglion subnet invite
  ganglion subnet invite --node v1 --address node.example.org:7800
  ganglion subnet invite --home testnet --node bootnode --json")]
pub(crate) struct InviteArgs {
    /// Where others dial this node (HOST:PORT), or any node (a multiaddr with /p2p/); can be repeated
    #[arg(long = "address", value_name = "ADDR")]
    addresses: Vec<String>,
    /// Cut (block) for newcomers to trust; it must not be later than the peers' newest snapshot
    #[arg(long, value_name = "EPOCH:CUTID")]
    checkpoint: Option<Checkpoint>,
    /// Leave the checkpoint out: newcomers verify every certificate since genesis
    #[arg(long, conflicts_with = "checkpoint")]
    no_checkpoint: bool,
    #[command(flatten)]
    api: ApiArgs,
}

pub(crate) fn run(global: &Global, args: &InviteArgs) -> Result<(), Failure> {
    let client = args.api.client(global)?;
    let status = client.status()?;
    let report: InvitationReport = client
        .invitation()
        .map_err(|error| with_hint(error, 404, "Let the node listen on a TCP address."))?;
    let mut invitation: Invitation = report.line.parse().map_err(|error: InvitationError| {
        Failure::environment(Code::NODE_ANSWER, format!("the node sent an {error}"))
    })?;

    if !args.addresses.is_empty() {
        let given = args.addresses.iter().map(|address| PeerAddress::at(address, &status.peer_id));
        invitation = given
            .collect::<Result<_, _>>()
            .and_then(|given| Invitation::new(invitation.subnet, given, invitation.checkpoint))
            .map_err(|error| Failure::input(Code::INVITATION_ADDRESS, error.to_string()))?;
    }
    if args.no_checkpoint {
        invitation.checkpoint = None;
    } else if args.checkpoint.is_some() {
        invitation.checkpoint = args.checkpoint;
    }

    if let Some(Checkpoint::Cut(epoch, id)) = args.checkpoint
        && let Ok(own) = client.epoch_cut(epoch.get())
        && own.cut != id.to_hex()
    {
        output::note(&format!("Warning: this node has another cut for epoch {epoch}."));
    }
    for warning in invitation.addresses.iter().filter_map(address_warning) {
        output::note(&format!("Warning: {warning}"));
    }
    match invitation.scope() {
        Scope::Loopback => output::note(
            "Warning: this invitation works only on this machine. Run the node with --listen \
             /ip4/0.0.0.0/tcp/7800, and give its public name or address with --address.",
        ),
        Scope::Private => output::note(
            "Warning: this invitation has only private addresses, so it works only inside this \
             network. Give a public name or address with --address HOST:PORT.",
        ),
        _ => {}
    }

    if !global.json {
        return output::print(&format!("{invitation}\n"));
    }
    let report = InvitationJson {
        line: invitation.to_string(),
        subnet: invitation.subnet.to_hex(),
        addresses: invitation.bootnodes(),
        scope: invitation.scope().name(),
        checkpoint: invitation.checkpoint.map(|checkpoint| checkpoint.to_string()),
    };
    output::print_json(&output::tagged("ganglion/invitation/1", report))
}

#[derive(Serialize)]
struct InvitationJson {
    line: String,
    subnet: String,
    addresses: Vec<String>,
    scope: &'static str,
    checkpoint: Option<String>,
}
