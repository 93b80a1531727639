//! Reports an account's balance and stake after an operation.

use ganglion_api::Client;
use ganglion_api::types::{Account, Amount, Waiting};
use ganglion_base::exit::Failure;
use serde::Serialize;

use super::summary::{Detail, Summary};
use crate::cli::common::clock::EpochClock;
use crate::cli::common::tables::units;

/// An account's figures.
#[derive(Default, Serialize)]
pub(crate) struct Balances {
    coldkey: String,
    balance_rao: Amount,
    /// `None` if the account has been removed.
    nonce: Option<u64>,
    unbonding_rao: Amount,
    #[serde(flatten)]
    stake: Option<Stake>,
}

/// An account's stake on one hotkey.
#[derive(Serialize)]
struct Stake {
    staked_rao: Amount,
    entering_rao: Amount,
    leaving_rao: Amount,
}

/// Reports a coldkey's balance and, if a hotkey is given, its active and pending stake there.
pub(crate) fn of(client: &Client, coldkey: &str, hotkey: Option<&str>) -> Result<Summary, Failure> {
    let (text, balances) = fetch(client, coldkey, hotkey)?;
    Ok(Summary::new(text, Detail::Account(balances)))
}

/// Like [`of`], for a report that has more to say. Returns the sentences and their figures.
pub(crate) fn fetch(
    client: &Client,
    coldkey: &str,
    hotkey: Option<&str>,
) -> Result<(String, Balances), Failure> {
    let account: Account = match client.account(coldkey, None) {
        Err(error) if error.status() == Some(404) => return Ok(closed(coldkey)),
        account => account?,
    };
    let clock = EpochClock::now(client)?;
    let mut text = format!("The balance is {} units.", units(account.balance_rao));
    let mut stake = None;

    if let Some(hotkey) = hotkey {
        let staked = account.staked(hotkey);
        text.push_str(&format!(" Staked on this hotkey: {} units.", units(staked)));
        let entering = waiting(&account.entering, hotkey);
        let leaving = waiting(&account.leaving, hotkey);
        stake = Some(Stake {
            staked_rao: staked,
            entering_rao: entering.map_or_default(|entry| entry.amount_rao),
            leaving_rao: leaving.map_or_default(|entry| entry.amount_rao),
        });
        for (verb, waiting) in [("enters stake", entering), ("leaves stake", leaving)] {
            if let Some(entry) = waiting {
                let amount = units(entry.amount_rao);
                let when = clock.end_of(entry.moved_by);
                text.push_str(&format!(" {amount} more {verb} by the end of {when}."));
            }
        }
        if let Some(last) = account.unbonding.iter().rfind(|entry| entry.hotkey == hotkey) {
            let amount = units(last.amount_rao);
            let when = clock.end_of(last.release_epoch);
            text.push_str(&format!(" {amount} units return to the balance after {when}."));
        }
    }

    let Account { coldkey, balance_rao, nonce, unbonding_rao, .. } = account;
    Ok((text, Balances { coldkey, balance_rao, nonce: Some(nonce), unbonding_rao, stake }))
}

/// Reports an account that the ledger removed because it became empty.
fn closed(coldkey: &str) -> (String, Balances) {
    let text = "The balance is 0 units, so the account is removed until it receives a transfer.";
    (text.into(), Balances { coldkey: coldkey.into(), ..Balances::default() })
}

fn waiting<'a>(queue: &'a [Waiting], hotkey: &str) -> Option<&'a Waiting> {
    queue.iter().find(|entry| entry.hotkey == hotkey)
}
