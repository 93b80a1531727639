//! `ganglion founder`: prints a founder's line, or joins the launched subnet as a founder.

use clap::Args;
use ganglion_base::exit::Failure;
use serde::Serialize;

use super::steps::joining::founding::{NodeArgs, confirm, own_keys, start};
use super::steps::joining::{founder_line, setup};
use super::{Global, output};

/// Become one of a new subnet's founding validators.
#[derive(Debug, Args)]
#[command(after_help = "\
Run it twice. Without an invitation it creates your keys, and prints a line for whoever launches.
With the invitation that `ganglion launch` then prints, it shows a summary of the subnet, asks once,
and runs your validator until Ctrl-C. The same command starts it again.

The node is an archive node, which keeps every epoch. If it starts without data more than ten
minutes after genesis, it may have lost its disk, so it signs nothing until a peer has confirmed the
last epoch. Its first start never waits if this command created the hotkey on this machine, because
that key cannot have signed before.

The coldkey holds your stake, and gets a password. The hotkey is stored unencrypted, so that the
node can restart unattended. --password-file encrypts both. Back up both key files.

Examples:
  ganglion founder
  ganglion founder INVITATION
  ganglion founder INVITATION --worker-url http://127.0.0.1:8080")]
pub(crate) struct FounderArgs {
    /// The invitation that `ganglion launch` printed
    #[arg(value_name = "INVITATION")]
    invitation: Option<String>,
    #[command(flatten)]
    node: NodeArgs,
}

pub(crate) fn run(global: &Global, args: FounderArgs) -> Result<(), Failure> {
    let mut join = args.node.into_join();
    if let Some(line) = &args.invitation {
        let mut invitation = setup::invitation(line)?;
        let Some(manifest) = setup::locate(global, &mut join, &mut invitation)? else {
            return Ok(());
        };
        let question = "Become a founder of this subnet?";
        let is_confirmed = confirm(global, &mut join, (&invitation, &manifest), question)?;
        return start(global, join, (&invitation, manifest), is_confirmed);
    }

    let founder = own_keys(global, &mut join)?;
    let line = founder_line::write(&founder);
    if global.json {
        let report = FounderJson {
            line: &line,
            hotkey: founder.hotkey.to_string(),
            coldkey: founder.coldkey.to_string(),
        };
        return output::print_json(&output::tagged("ganglion/founder/1", report));
    }
    output::note("Send this line to whoever launches. It has no secrets:");
    output::print(&format!("{line}\n"))?;
    output::note("When you get the invitation, run `ganglion founder INVITATION`.");
    Ok(())
}

#[derive(Serialize)]
struct FounderJson<'a> {
    line: &'a str,
    hotkey: String,
    coldkey: String,
}
