//! `ganglion delegate`, `undelegate` and `take`: stake delegated to another owner's validator.

use clap::{Arg, Args};
use ganglion_base::exit::Failure;
use ganglion_types::{Operation, Rao};

use crate::cli::Global;
use crate::cli::common::address::own_hotkey;
use crate::cli::steps::signing::describe::percent;
use crate::cli::steps::signing::sending::{ColdkeyArgs, Sender};
use crate::cli::steps::signing::staking::StakeMove;
use crate::cli::steps::signing::summary::{Detail, Summary};

/// Delegate stake to a validator.
#[derive(Debug, Args)]
#[command(after_help = "\
The validator's owner keeps a share of its dividends, the take (`ganglion metagraph --long`). The
rest is split by stake, and your part is paid to your balance every epoch. The amount becomes stake
at the end of an epoch, queued as with `ganglion stake`. Slashing also applies to delegated stake.

Examples:
  ganglion delegate 10 --hotkey 5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu --coldkey treasury
  ganglion delegate 10 --hotkey v1 --coldkey treasury --dry-run")]
#[command(mut_arg("hotkey", foreign_hotkey))]
pub(crate) struct DelegateArgs {
    #[command(flatten)]
    stake: StakeMove,
}

/// Withdraw delegated stake.
#[derive(Debug, Args)]
#[command(after_help = "\
The amount leaves stake at the end of an epoch and returns to the balance unbonding_epochs later. A
remainder below min_balance is withdrawn too (`ganglion subnet parameters` shows both values).

Examples:
  ganglion undelegate 4 --hotkey 5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu --coldkey treasury")]
#[command(mut_arg("hotkey", foreign_hotkey))]
pub(crate) struct UndelegateArgs {
    #[command(flatten)]
    stake: StakeMove,
}

/// Set the share of delegators' earnings that a validator's owner keeps.
#[derive(Debug, Args)]
#[command(after_help = "\
The maximum, and the initial value, is 18 %. The take can be lowered at any time, and raised once
every 600 epochs.

Examples:
  ganglion take 9% --hotkey v1 --coldkey treasury
  ganglion take 12.5% --hotkey v1 --coldkey treasury --dry-run")]
pub(crate) struct TakeArgs {
    /// The share, in percent
    #[arg(value_name = "PERCENT", value_parser = parse_percent)]
    take: u16,
    /// Hotkey owned by the coldkey: an address, or the name of a local key [default: the only local
    /// hotkey]
    #[arg(long, value_name = "ADDRESS")]
    hotkey: Option<String>,
    #[command(flatten)]
    sign: ColdkeyArgs,
}

/// Delegations are to others' validators, so the local hotkey is not a default.
fn foreign_hotkey(arg: Arg) -> Arg {
    arg.required(true).help("The validator's hotkey: an address, or the name of a local key")
}

pub(crate) fn delegate(global: &Global, args: &DelegateArgs) -> Result<(), Failure> {
    args.stake.send(global, |hotkey, amount| Operation::Delegate { hotkey, amount })
}

pub(crate) fn undelegate(global: &Global, args: &UndelegateArgs) -> Result<(), Failure> {
    args.stake.send(global, |hotkey, amount| Operation::Undelegate { hotkey, amount })
}

pub(crate) fn take(global: &Global, args: &TakeArgs) -> Result<(), Failure> {
    let hotkey = own_hotkey(global, args.hotkey.as_deref())?;
    let sender = Sender::new(global, &args.sign.send)?;
    let signer = sender.coldkey(&args.sign.coldkey(global))?;
    let operation = Operation::SetTake { hotkey, take: args.take };
    sender.send(&signer, operation, |_| {
        let text =
            format!("The validator's owner keeps {} from the next epoch on.", percent(args.take));
        Ok(Summary::new(text, Detail::Take(args.take)))
    })
}

/// Parses a percentage such as `12.5%` into a fraction of 65,535, rounded down.
fn parse_percent(text: &str) -> Result<u16, String> {
    let invalid = || "must be a share in percent, such as 9% or 12.5%".to_owned();
    let number = text.trim().strip_suffix('%').ok_or_else(invalid)?.trim();
    // Reuse the amount parser, which accepts nine decimals.
    let share: Rao = number.parse().map_err(|_| invalid())?;
    let whole = u128::from(Rao::PER_UNIT) * 100;
    let part = u128::from(share.get()) * 65_535 / whole;
    u16::try_from(part).map_err(|_| invalid())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_percentages() {
        for (text, share) in
            [("0%", 0), ("18%", 11_796), ("100 %", u16::MAX), ("12.5%", 8_191), ("0.001%", 0)]
        {
            assert_eq!(parse_percent(text), Ok(share), "{text}");
        }
        for bad in ["18", "0.18", "%", "-1%", "101%", "x%"] {
            assert!(parse_percent(bad).is_err(), "{bad}");
        }
    }
}
