//! `ganglion rotate`: replaces the hotkey of a uid.

use clap::Args;
use ganglion_api::states::NodeRole;
use ganglion_base::exit::Failure;
use ganglion_types::{Hotkey, Operation};

use crate::cli::common::api::hotkey;
use crate::cli::steps::signing::consent::{self, ConsentArgs, Consenter};
use crate::cli::steps::signing::sending::{ColdkeyArgs, Sender};
use crate::cli::steps::signing::summary::{Detail, Summary};
use crate::cli::{Global, output};

/// Replace a uid's hotkey, keeping its stake, weights and other state.
#[derive(Debug, Args)]
#[command(after_help = "\
The new hotkey signs its consent to the coldkey, so its key file must be on this machine too.
If the old hotkey has signed conflicting votes, the uid's stake can still be slashed for that until
unbonding_epochs have passed (`ganglion subnet parameters`). Only then can the old hotkey register
again. A uid can rotate four times in that period, or once in a subnet with rules 1.

Examples:
  ganglion keys new --role hotkey --name v1b
  ganglion rotate --from v1 --to v1b --coldkey treasury --dry-run
  ganglion rotate --from v1 --to v1b --coldkey treasury")]
pub(crate) struct RotateArgs {
    /// The current hotkey: an address, or the name of a local key
    #[arg(long, value_name = "ADDRESS")]
    from: String,
    /// The new hotkey: the name of a local key, or the path of its file
    #[arg(long, value_name = "NAME")]
    to: String,
    #[command(flatten)]
    sign: ColdkeyArgs,
    #[command(flatten)]
    consent: ConsentArgs,
}

pub(crate) fn run(global: &Global, args: &RotateArgs) -> Result<(), Failure> {
    let sender = Sender::new(global, &args.sign.send)?;
    let from = hotkey(global, &args.from)?;
    let consenter = Consenter::find(global, &args.to, &args.consent, &args.sign.send.password)?;
    let signer = sender.coldkey(&args.sign.coldkey(global))?;

    let to = consenter.hotkey;
    let draft = Operation::RotateHotkey { from, to, consent: consent::PLACEHOLDER };
    let subnet = sender.subnet;
    let seal = |signer: &ganglion_config::keys::KeyPair, _| {
        let pair = consenter.unlock()?;
        let consent = consent::signature(&subnet, &signer.coldkey(), &pair);
        Ok(Operation::RotateHotkey { from, to, consent })
    };

    let warn = || {
        warn_of_halt(&sender, &from);
        Ok(())
    };
    sender.send_confirmed(&signer, draft, warn, seal, |sender| {
        let graph = sender.client.metagraph()?;
        let row = graph.rows.iter().find(|row| row.hotkey == to.to_string());
        let uid = row.map_or_else(|| "The uid".into(), |row| format!("Uid {}", row.uid));
        let is_validator = row.is_some_and(|row| row.role == NodeRole::Validator);
        let has_key = sender.status.hotkey == to.to_string();
        let next = if has_key {
            "This node already runs with that key, and needs no restart.".into()
        } else {
            format!(
                "Unless a standby already runs with that key, run `ganglion keys use {}` for its \
                 node, and restart that.",
                args.to
            )
        };
        let mut text = format!("{uid} now belongs to {to}. {next}");
        if is_validator && !has_key {
            text.push_str(" That node registers a new task-seed chain by itself.");
        }
        Ok(Summary::new(text, Detail::Uid(row.map(|row| row.uid))))
    })
}

/// Warns if the subnet cannot certify epochs without this validator, whose node stops signing.
fn warn_of_halt(sender: &Sender<'_>, hotkey: &Hotkey) {
    let Some(row) = sender.wallet().member(hotkey).ok().filter(|row| row.permit) else { return };
    let stake = u128::from(row.stake_rao.0);
    let total = u128::from(sender.status.stake_total_rao.0.max(1));
    if crate::safety::power(stake, total).is_some() {
        output::note(&format!(
            "Warning: this validator has {} % of the stake, so the subnet halts from the rotation \
             until a node signs with the new key.",
            stake * 100 / total
        ));
    }
}
