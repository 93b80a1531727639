//! Moves stake to or from a hotkey.

use clap::Args;
use ganglion_api::Client;
use ganglion_base::exit::Failure;
use ganglion_types::{Hotkey, Operation, Rao};

use super::balances;
use super::sending::{ColdkeyArgs, Sender};
use crate::cli::common::address::own_hotkey;
use crate::cli::common::tables::units;
use crate::cli::steps::voting::admission::{row_of, why_idle};
use crate::cli::{Global, output};

/// Stake part of a coldkey's balance on one of its validators.
#[derive(Debug, Args)]
#[command(after_help = "\
The amount leaves the balance immediately and becomes stake at the end of an epoch. If more than a
tenth of the committee's stake is queued, each epoch moves a proportional part of every request.

With committee.entry_limit, a validator that is not a founder must stay below a third of the stake,
and any excess returns to your balance.

Examples:
  ganglion stake 12.5
  ganglion stake 12.5 --hotkey v1 --coldkey treasury --dry-run")]
pub(crate) struct StakeArgs {
    #[command(flatten)]
    stake: StakeMove,
}

/// Arguments shared by the commands that move stake.
#[derive(Debug, Args)]
pub(crate) struct StakeMove {
    /// Amount, in units
    pub(crate) amount: Rao,
    /// Hotkey that holds the stake: an address, or the name of a local key [default: the only local
    /// hotkey]
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) hotkey: Option<String>,
    #[command(flatten)]
    pub(crate) sign: ColdkeyArgs,
}

impl StakeMove {
    /// Sends the operation, and reports the signer's new balance and stake.
    pub(crate) fn send(
        &self,
        global: &Global,
        operation: impl FnOnce(Hotkey, Rao) -> Operation,
    ) -> Result<(), Failure> {
        let hotkey = own_hotkey(global, self.hotkey.as_deref())?;
        let sender = Sender::new(global, &self.sign.send)?;
        let signer = sender.coldkey(&self.sign.coldkey(global))?;
        let operation = operation(hotkey, self.amount);
        warn_of_stake(&sender.client, &operation);
        if matches!(operation, Operation::Stake { .. } | Operation::Delegate { .. }) {
            warn_of_fee(&sender.client, "your first stake on a hotkey");
        }
        sender.send(&signer, operation, |sender| {
            balances::of(&sender.client, &signer.coldkey, Some(&hotkey.to_string()))
        })
    }
}

pub(crate) fn stake(global: &Global, args: &StakeArgs) -> Result<(), Failure> {
    args.stake.send(global, |hotkey, amount| Operation::Stake { hotkey, amount })
}

/// Warns if the ledger is so large that opening an entry burns a fee.
pub(crate) fn warn_of_fee(client: &Client, opening: &str) {
    let fee = client.ledger().ok().and_then(|all| all.opening_fee_rao);
    if let Some(fee) = fee.filter(|fee| fee.0 > 0) {
        output::note(&format!(
            "Warning: the ledger is large, so about {} units of {opening} are burned.",
            Rao::new(fee.0)
        ));
    }
}

/// Warns if what an operation stakes will earn nothing, or a part of it will be refunded.
fn warn_of_stake(client: &Client, operation: &Operation) {
    let (Operation::Stake { hotkey, amount } | Operation::Delegate { hotkey, amount }) = operation
    else {
        return;
    };
    let Ok(seats) = client.seats() else { return };
    let row = row_of(&seats, hotkey);
    if row.is_some_and(|row| row.admitted)
        && let Some(why) = why_idle(&seats, &hotkey.to_string(), amount.get())
    {
        output::note(&format!(
            "Warning: stake on this validator earns nothing for now: {why}. Taking it back takes the \
             unbonding period."
        ));
    }
    let capacity = row.and_then(|row| row.room_rao);
    if let Some(capacity) = capacity.filter(|capacity| capacity.0 < amount.get()) {
        output::note(&format!(
            "Warning: only {} units fit, because a new validator must stay below a third of the \
             committee's stake. About {} will return to the balance.",
            units(capacity),
            Rao::new(amount.get() - capacity.0)
        ));
    }
}
