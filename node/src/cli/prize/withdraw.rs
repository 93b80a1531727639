//! `ganglion prize withdraw`: takes the unused gas out of a referee's account.

use std::time::{Duration, Instant};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_time;
use ganglion_chain::prize::{Account, COIN_DECIMALS, Call, Sponsoring, show_tokens};
use ganglion_chain::{AnchorError, Prepared};
use ganglion_runtime::prizes::RefereeSettings;
use serde::Serialize;

use super::wait::wait;
use super::{Own, Prize, chain_failure, setup_failure};
use crate::cli::common::api::ApiArgs;
use crate::cli::common::terminal::confirm;
use crate::cli::steps::prizes::lines::columns;
use crate::cli::{Global, output};

/// How long the command waits for the transfer to be in a block.
const PATIENCE: Duration = Duration::from_secs(10 * 60);
/// How often more is left in the account because the chain asks for a data fee.
const RESERVE_TRIES: u32 = 10;

/// Withdraw the unused coins from a referee's account
#[derive(Debug, Args)]
#[command(after_help = "\
A referee pays the chain's fees (gas) from an account of its own. This command sends what is left in
that account to your wallet, less the fee of the transfer. The node may keep running, and stays a
referee.

The command refuses while the referee may still need the coins. That is the case until every prize
that it accepted has closed, which by default is at least 30 days after the prize's end. If the
sponsor's refund has not been sent by then, it refuses for up to one more hour.

Example:
  ganglion prize withdraw 0xAb12...")]
pub(crate) struct WithdrawArgs {
    /// The wallet that gets the coins, on the referee's chain
    #[arg(value_name = "ADDRESS", value_parser = Account::checked)]
    to: Account,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    api: ApiArgs,
}

fn refused(message: String, hint: &str) -> Failure {
    Failure::check(Code::PRIZE_REFUSED, message).with_hint(hint)
}

fn coins(wei: u128) -> String {
    show_tokens(wei, COIN_DECIMALS)
}

/// Fails while the referee may still need its gas, or has a transaction under way.
fn require_idle(own: &Own) -> Result<(), Failure> {
    let settings = RefereeSettings::read(&own.dir).map_err(setup_failure)?;
    for (address, accepted) in &settings.as_ref().unwrap_or(&own.settings).accepted {
        let Prize { terms, holdings, head, .. } = Prize::read(&*own.chain, *address)?;
        if !holdings.is_closed(&terms, head.time) {
            let closes = show_time(holdings.closes_at(&terms) * 1_000);
            return Err(refused(
                format!("the prize {address} is still open, so its referee may need the gas"),
                &format!("Repeat this once the prize has closed, at {closes}."),
            ));
        }

        let needed_until = holdings.needs_gas_until(&terms, accepted.budget);
        if head.time < needed_until {
            let latest = show_time(needed_until * 1_000);
            return Err(refused(
                format!("the prize {address} waits for its refund, which needs the gas"),
                &format!("Repeat this once a referee has sent the refund, or after {latest}."),
            ));
        }
    }

    if own.chain.has_pending().map_err(chain_failure)? {
        return Err(refused(
            format!("a transaction of {} is not in a block yet", own.chain.account()),
            "Repeat this in a few minutes.",
        ));
    }
    Ok(())
}

/// Returns the gas limit of the transfer. Fails for a recipient that cannot take coins.
fn transfer_gas(chain: &dyn Sponsoring, to: Account) -> Result<u64, Failure> {
    let hint = "Give the address of your wallet.";
    if to == chain.account() {
        return Err(refused(format!("{to} is the referee's own account"), hint));
    }
    let gas = chain.estimate(&Call::Coins(to, 1)).map_err(chain_failure)?;
    let gas = gas.ok_or_else(|| refused(format!("{to} is a contract that refuses coins"), hint))?;
    Ok(gas + gas / 4)
}

/// Submits a transfer of all that the fees leave, and returns it with its amount.
fn submit(
    chain: &dyn Sponsoring,
    to: Account,
    gas: u64,
) -> Result<Option<(Prepared, u128)>, AnchorError> {
    let head = chain.head()?;
    let mut reserve = 0;
    let mut tries = 0;
    loop {
        let available = head.coins.saturating_sub(reserve);
        let Some((transfer, amount)) = chain.prepare_withdrawal(to, available, gas, head.nonce)?
        else {
            return Ok(None);
        };
        match chain.submit(&transfer) {
            // A rollup also charges for a transaction's data, and no standard request tells how
            // much. A refused transaction costs nothing, so each try leaves more for that.
            Err(AnchorError::Funds { .. }) if tries < RESERVE_TRIES => {
                reserve = transfer.fee_max.max(reserve.saturating_mul(4));
                tries += 1;
            }
            submitted => return submitted.map(|()| Some((transfer, amount))),
        }
    }
}

/// Waits until the transaction `id` is in a block, and fails unless it has succeeded.
fn wait_for_success(chain: &dyn Sponsoring, id: &[u8; 32], name: &str) -> Result<(), Failure> {
    let began = Instant::now();
    let mut has_succeeded = None;
    let waited = wait(|| {
        has_succeeded = chain.has_succeeded(id)?;
        let is_waiting = has_succeeded.is_none() && began.elapsed() < PATIENCE;
        Ok(is_waiting.then(|| format!("Waiting for the transaction {name}...")))
    });

    match has_succeeded {
        Some(true) => Ok(()),
        Some(false) => Err(refused(
            format!("the transaction {name} was reverted"),
            "Only its fee was spent. Repeat this with the address of another wallet.",
        )),
        None => {
            let cause = waited.err().map_or_default(|error| format!(": {error}"));
            let message = format!("the transaction {name} is not known to be in a block{cause}");
            Err(Failure::environment(Code::CHAIN_UNREACHABLE, message).with_hint(
                "The transfer can still arrive, for example when fees fall, and no other withdrawal \
                 is possible while it waits. `ganglion prize referee` shows the account's balance.",
            ))
        }
    }
}

pub(super) fn run(global: &Global, args: &WithdrawArgs) -> Result<(), Failure> {
    let own = Own::open(global, &args.api)?;
    let chain = &*own.chain;
    let to = args.to;
    let account = chain.account();
    let chain_id = chain.chain_id();

    let config = args.api.local_config(global);
    if config.is_some_and(|config| own.settings.pays_for(&own.dir, &config.anchor.backend)) {
        return Err(refused(
            format!("{account} also pays for this node's anchors, which would stop"),
            "Give the anchors a key of their own first.",
        ));
    }
    require_idle(&own)?;

    let balance = chain.head().map_err(chain_failure)?.coins;
    let mut sent = None;
    if balance > 0 {
        let gas = transfer_gas(chain, to)?;
        let rows = [
            ("amount", format!("{} coins, less the fee of the transfer", coins(balance))),
            ("from", format!("{account}, this node's referee")),
            ("to", format!("{to} on chain {chain_id}")),
        ];
        confirm(global, args.yes, &columns(&rows), "Withdraw?")?;

        // The question may have waited for a long time.
        require_idle(&own)?;
        sent = submit(chain, to, gas).map_err(chain_failure)?;
    }

    let mut transaction = None;
    if let Some((transfer, _)) = &sent {
        let name = transaction.insert(format!("0x{}", hex::encode(transfer.id)));
        wait_for_success(chain, &transfer.id, name)?;
    }

    let amount = coins(sent.map_or(0, |(_, wei)| wei));
    if global.json {
        let report = WithdrawalJson { chain_id, from: account, to, coins: amount, transaction };
        return output::print_json(&output::tagged("ganglion/prize-withdraw/1", report));
    }
    output::print(&match transaction {
        Some(name) => format!("Sent {amount} coins to {to} on chain {chain_id}, in {name}.\n"),
        None => format!(
            "Nothing was sent: {account} has {} coins, which would not cover the fee.\n",
            coins(balance)
        ),
    })
}

#[derive(Serialize)]
struct WithdrawalJson {
    chain_id: u64,
    from: Account,
    to: Account,
    coins: String,
    transaction: Option<String>,
}
