//! `ganglion payee`: signs and publishes the account that a coldkey's prizes go to.

use clap::Args;
use ganglion_base::exit::Failure;

use crate::cli::common::address::coldkey_or_default;
use crate::cli::steps::prizes::payee::{
    Payee, describe, known_notes, print, publish, refused, sign,
};
use crate::cli::steps::signing::sending::{SendArgs, Sender};
use crate::cli::{Global, output};

/// Set the EVM account that receives your prizes.
#[derive(Debug, Args)]
#[command(after_help = "\
Your coldkey signs a payout note that names the account, and your hotkey publishes that note as its
record `payee`. Prizes follow the newest note, even while your node is offline or after it has left
the subnet. A new note also redirects what you have earned but not yet received. Without an
argument, this shows the notes in force.

To keep the coldkey elsewhere, sign there with --offline, and give the printed note here.
Any participant can publish your note.

Examples:
  ganglion payee 0x70997970C51812dc3A010C7d01b50e0d17dc79C8
  ganglion payee 8453:0x70997970C51812dc3A010C7d01b50e0d17dc79C8 --offline
  ganglion payee ganglion-payee:5FA9nQDV...")]
pub(crate) struct PayeeArgs {
    /// An address with its checksum, or a signed note [default chain: that of the subnet's prize]
    #[arg(value_name = "[CHAIN:]ADDRESS|NOTE")]
    payee: Option<Payee>,
    /// Only sign the note and print it, without a node
    #[arg(long, requires = "payee", conflicts_with_all = ["hotkey", "dry_run"])]
    offline: bool,
    /// Coldkey that signs: the name of a local key, or the path of its file [default: the hotkey's]
    #[arg(long, value_name = "NAME")]
    coldkey: Option<String>,
    /// Hotkey that publishes the note [default: the node's]
    #[arg(long, value_name = "NAME")]
    hotkey: Option<String>,
    #[command(flatten)]
    send: SendArgs,
}

pub(crate) fn run(global: &Global, args: &PayeeArgs) -> Result<(), Failure> {
    if args.offline {
        let Some(Payee::Unsigned(Some(chain), account)) = args.payee else {
            return Err(refused("--offline needs a chain and an address".into()));
        };
        let coldkey = coldkey_or_default(global, args.coldkey.as_deref());
        let note = sign(global, &coldkey, &args.send.password, (chain, account))?;
        output::note(&format!(
            "{} To publish that, run `ganglion payee NOTE` at a node.",
            describe(&note)
        ));
        return print(global, &[note], &note.to_string());
    }

    let sender = Sender::new(global, &args.send)?;
    let hotkey = args.hotkey.as_ref().unwrap_or(&sender.status.hotkey);
    if let Some(payee) = args.payee {
        return publish(&sender, hotkey, args.coldkey.as_deref(), payee);
    }

    let coldkey = match &args.coldkey {
        Some(name) => crate::cli::common::address::coldkey(global, name)?.to_string(),
        None => {
            sender.wallet().member(&crate::cli::common::address::hotkey(global, hotkey)?)?.coldkey
        }
    };
    let mut notes = Vec::from_iter(known_notes(&sender.client)?.into_values());
    notes.retain(|note| note.coldkey.to_string() == coldkey);
    let lines = notes.iter().map(describe).reduce(|all, line| format!("{all}\n{line}"));
    let none =
        || format!("{coldkey} has no payout address. Set one with `ganglion payee ADDRESS`.");
    print(global, &notes, &lines.unwrap_or_else(none))
}
