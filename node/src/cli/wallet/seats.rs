//! `ganglion admit` and `restake`: votes on a validator's seat, and what becomes of its rewards.

use clap::{Args, ValueEnum};
use ganglion_api::Client;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_types::{Hotkey, Operation};

use crate::cli::common::address::own_hotkey;
use crate::cli::common::api::hotkey;
use crate::cli::steps::signing::sending::{ColdkeyArgs, Sender};
use crate::cli::steps::signing::summary::{Detail, Summary};
use crate::cli::steps::voting::admission::send_admission;
use crate::cli::{Global, output};

/// Approve the admission of a validator.
#[derive(Debug, Args)]
#[command(after_help = "\
With committee.approval, a new validator can receive stake only once coldkeys with more than 2/3 of
the committee's stake have approved it. It must have registered. `ganglion seats` shows who waits.

A uid passes to another hotkey when its holder leaves, so scripts should give the hotkey.

Examples:
  ganglion admit 7
  ganglion admit 5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu --coldkey treasury")]
pub(crate) struct AdmitArgs {
    /// The validator: its hotkey's address, the name of a local key, or its uid
    #[arg(value_name = "HOTKEY|UID")]
    validator: String,
    #[command(flatten)]
    sign: ColdkeyArgs,
}

/// Stake a validator's pay automatically.
#[derive(Debug, Args)]
#[command(after_help = "\
With `on`, the owner's part of the validator's rewards is added to its stake in each epoch, as if by
`ganglion stake`. Delegators are still paid to their balances. The subnet must have the parameter
rewards.restaking.

Examples:
  ganglion restake on --hotkey v1 --coldkey treasury
  ganglion restake off --hotkey v1 --coldkey treasury")]
pub(crate) struct RestakeArgs {
    /// Whether the pay is staked
    #[arg(value_enum)]
    switch: Switch,
    /// Hotkey owned by the coldkey: an address, or the name of a local key [default: the only local
    /// hotkey]
    #[arg(long, value_name = "ADDRESS")]
    hotkey: Option<String>,
    #[command(flatten)]
    sign: ColdkeyArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Switch {
    /// Stake the pay
    On,
    /// Pay it to the balance
    Off,
}

pub(crate) fn admit(global: &Global, args: &AdmitArgs) -> Result<(), Failure> {
    // A local key whose name is a number takes precedence.
    let hotkey = match (hotkey(global, &args.validator), args.validator.trim().parse()) {
        (Err(_), Ok(uid)) => validator_at(&args.sign.send.api.client(global)?, uid)?,
        (named, _) => named?,
    };
    send_admission(global, &args.sign, hotkey)
}

fn validator_at(client: &Client, uid: u16) -> Result<Hotkey, Failure> {
    let seats = client.seats()?;
    let Some(row) = seats.seats.iter().find(|row| row.uid == uid) else {
        return Err(Failure::input(Code::NOT_FOUND, format!("no validator has uid {uid}"))
            .with_hint("`ganglion seats` lists the validators."));
    };

    let invalid = |_| Failure::environment(Code::NODE_ANSWER, "the node sent an invalid hotkey");
    let hotkey = row.hotkey.parse().map_err(invalid)?;
    output::note(&format!("Uid {uid} is {hotkey}."));
    Ok(hotkey)
}

pub(crate) fn restake(global: &Global, args: &RestakeArgs) -> Result<(), Failure> {
    let hotkey = own_hotkey(global, args.hotkey.as_deref())?;
    let on = args.switch == Switch::On;
    let sender = Sender::new(global, &args.sign.send)?;
    let signer = sender.coldkey(&args.sign.coldkey(global))?;
    sender.send(&signer, Operation::Restake { hotkey, on }, |_| {
        let form = if on { "stake" } else { "balance" };
        let text = format!("From the next epoch on, the validator's pay becomes {form}.");
        Ok(Summary::new(text, Detail::Restakes(on)))
    })
}
