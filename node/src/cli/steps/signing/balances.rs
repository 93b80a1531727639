//! Reports an account's balance and stake after an operation.

use ganglion_base::exit::Failure;
use serde_json::{Map, Value, json};

use super::sending::Summary;
use crate::api::Client;
use crate::api::types::{Account, Amount, Waiting};
use crate::cli::common::clock::EpochClock;
use crate::cli::common::tables::units;

/// Reports a coldkey's balance and, if a hotkey is given, its active and pending stake there.
pub(crate) fn of(client: &Client, coldkey: &str, hotkey: Option<&str>) -> Result<Summary, Failure> {
    let account: Account = match client.account(coldkey, None) {
        Err(error) if error.status() == Some(404) => return Ok(closed(coldkey)),
        account => account?,
    };
    let clock = EpochClock::now(client)?;
    let mut text = format!("The balance is {} units.", units(account.balance_rao));
    let mut figures = json!({
        "coldkey": account.coldkey,
        "balance_rao": account.balance_rao,
        "nonce": account.nonce,
        "unbonding_rao": account.unbonding_rao,
    });

    if let Some(hotkey) = hotkey {
        let staked = account.staked(hotkey);
        text.push_str(&format!(" Staked on this hotkey: {} units.", units(staked)));
        figures["staked_rao"] = json!(staked);
        for (name, verb, queue) in [
            ("entering_rao", "enters stake", &account.entering),
            ("leaving_rao", "leaves stake", &account.leaving),
        ] {
            let waiting = waiting(queue, hotkey);
            figures[name] = json!(waiting.map_or(Amount(0), |entry| entry.amount_rao));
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

    let mut json = Map::new();
    json.insert("account".into(), figures);
    Ok(Summary { text, json })
}

/// Reports an account that the ledger removed because it became empty.
fn closed(coldkey: &str) -> Summary {
    let figures = json!({
        "coldkey": coldkey,
        "balance_rao": Amount(0),
        "nonce": null,
        "unbonding_rao": Amount(0),
    });
    summary(
        "The balance is 0 units, so the account is removed until it receives a transfer.",
        "account",
        figures,
    )
}

fn waiting<'a>(queue: &'a [Waiting], hotkey: &str) -> Option<&'a Waiting> {
    queue.iter().find(|entry| entry.hotkey == hotkey)
}

/// Builds a summary from a text and one JSON field.
pub(crate) fn summary(text: impl Into<String>, name: &str, value: Value) -> Summary {
    let mut json = Map::new();
    json.insert(name.into(), value);
    Summary { text: text.into(), json }
}
