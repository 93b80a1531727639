//! Shows prizes, and a miner's pay from them, in other commands' screens. Those screens matter
//! more than these lines, so nothing here fails.

use std::fmt;

use ganglion_api::{ApiError, Client, PrizePay, PrizePayReport, PrizeRow, PrizesReport};
use ganglion_base::text::line;
use ganglion_chain::prize::Account;
use serde::Serialize;

/// Returns the node's prizes, with the headline first.
pub(crate) fn list(client: &Client) -> PrizesReport {
    let mut list: PrizesReport = client.prizes().unwrap_or_default();
    list.prizes.sort_by_key(|prize| !prize.headline);
    list
}

/// Describes a prize in names and values.
pub(crate) fn rows(prize: &PrizeRow) -> Vec<(&'static str, String)> {
    let token = format!("in {} on {}", prize.token_text, prize.chain_text);
    let mut rows = vec![("prize", prize.summary.clone()), ("", token)];
    let advice = if prize.checked { "" } else { ". `ganglion prize show --rpc URL` checks it" };
    rows.push(("", format!("at {}; {}{advice}", prize.address, prize.source)));
    rows.into_iter().map(|(name, value)| (name, line(&value).into_owned())).collect()
}

/// Returns a paragraph on the headline, or nothing if no prize is committed.
pub(crate) fn headline(client: &Client) -> String {
    let prize = list(client).prizes.into_iter().find(|prize| prize.headline);
    prize.map_or_default(|prize| super::lines::columns(&rows(&prize)) + "\n\n")
}

/// A miner's pay from each prize.
#[derive(Default)]
pub(crate) struct Pay {
    pub(crate) prizes: Vec<PrizePay>,
}

impl Pay {
    pub(crate) fn of_coldkey(client: &Client, coldkey: impl fmt::Display) -> Self {
        Self::of_report(client.prize_pay(Some(&coldkey.to_string()), None))
    }

    pub(crate) fn of_uid(client: &Client, uid: u16) -> Self {
        Self::of_report(client.prize_pay(None, Some(uid)))
    }

    fn of_report(report: Result<PrizePayReport, ApiError>) -> Self {
        Self { prizes: report.map_or_default(|report| report.prizes) }
    }

    pub(crate) fn of(&self, chain_id: u64, prize: Account) -> Option<&PrizePay> {
        self.prizes.iter().find(|pay| pay.chain_id == chain_id && pay.address.parse() == Ok(prize))
    }

    /// Adds the field `prizes` to a command's JSON, unless there are none.
    pub(crate) fn added_to<T>(&self, report: T) -> WithPay<'_, T> {
        WithPay { report, prizes: &self.prizes }
    }

    /// Returns a paragraph for each prize, each after an empty line.
    pub(crate) fn text(&self) -> String {
        let paragraph = |pay: &PrizePay| {
            let source = match (pay.checked, pay.confirmed) {
                (true, _) => "checked by this node",
                (false, true) => "as validators report it",
                (false, false) => "UNCONFIRMED, as a minority of the stake reports it",
            };
            let head = format!("Prize of {}, {source}", pay.title);
            let own = pay.lines.iter().map(|it| (it.label.as_str(), &it.text));
            let rows = [("contract", &pay.address), ("pays in", &pay.token_text)].into_iter();
            let rows = rows.chain(own).map(|(name, value)| format!("{name:11} {value}"));
            let lines = [head].into_iter().chain(rows).map(|text| format!("{}\n", line(&text)));
            format!("\n{}", lines.collect::<String>())
        };
        self.prizes.iter().map(paragraph).collect()
    }
}

#[derive(Serialize)]
pub(crate) struct WithPay<'a, T> {
    #[serde(flatten)]
    report: T,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    prizes: &'a [PrizePay],
}

/// A prize whose unsettled part a leader would lose with its lead.
pub(crate) struct AtRisk {
    /// As in `the prize of 7,200 USDC on Base (chain 8453), at 0x…`.
    pub(crate) prize: String,
    /// As in `about 240.1 USDC`, if the node knows it.
    pub(crate) amount: Option<String>,
}

impl fmt::Display for AtRisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let amount = self.amount.as_deref().unwrap_or("the unsettled part");
        write!(f, "{} of {}", line(amount), line(&self.prize))
    }
}

/// Returns the prizes that the leader `uid` would put at risk by ending its lead.
pub(crate) fn at_risk(client: &Client, uid: u16) -> Vec<AtRisk> {
    let prizes = Pay::of_uid(client, uid).prizes;
    let told = prizes.into_iter().filter(|pay| pay.waits_for_trials).map(|pay| {
        let kind = if pay.confirmed { "prize" } else { "unconfirmed prize" };
        let prize = format!("the {kind} of {}, at {}", pay.title, pay.address);
        AtRisk { prize, amount: pay.unsettled_text }
    });
    told.collect()
}
