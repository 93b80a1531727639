//! A prize as `prize create --json` and `prize show --json` print it.

use ganglion_api::PrizePay;
use ganglion_chain::prize::Account;
use ganglion_runtime::prizes::Doubt;
use serde::Serialize;

use super::Prize;

/// A prize that was read from its chain. Only `prize show` fills in the optional fields.
#[derive(Serialize)]
pub(super) struct PrizeJson<'a> {
    schema: &'static str,
    address: Account,
    checked: bool,
    chain_id: u64,
    subnet: String,
    token: Account,
    decimals: u8,
    sponsor: Account,
    amount: String,
    least: String,
    start: u64,
    end: u64,
    ends_at: u64,
    closes_at: u64,
    slice: u64,
    notice: u64,
    grace: u64,
    from_submission: bool,
    quorum: u8,
    referees: Vec<Seat>,
    ready: bool,
    funded: bool,
    finality_hidden: bool,
    balance: String,
    paid: String,
    held: String,
    warnings: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) token_text: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) you: Option<Received>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) pay: Option<&'a PrizePay>,
}

impl PrizeJson<'_> {
    pub(super) fn new(prize: &Prize, doubts: &[Doubt]) -> Self {
        let Prize { address, terms, decimals, head, holdings } = prize;
        let seats = terms.referees.iter().enumerate();
        let seats = seats
            .map(|(seat, &account)| Seat { account, accepted: holdings.accepted >> seat & 1 == 1 });
        Self {
            schema: "ganglion/prize/1",
            address: *address,
            checked: true,
            chain_id: terms.chain_id,
            subnet: terms.subnet.to_hex(),
            token: terms.token,
            decimals: *decimals,
            sponsor: terms.sponsor,
            amount: prize.tokens(terms.amount),
            least: prize.tokens(terms.least),
            start: terms.start,
            end: terms.end,
            ends_at: holdings.ends_at,
            closes_at: holdings.ends_at + terms.grace,
            slice: terms.slice,
            notice: terms.notice,
            grace: terms.grace,
            from_submission: terms.from_submission,
            quorum: terms.quorum,
            referees: seats.collect(),
            ready: holdings.is_ready(terms),
            funded: holdings.is_funded,
            finality_hidden: holdings.hides_finality,
            balance: prize.tokens(holdings.balance),
            paid: prize.tokens(holdings.paid),
            held: prize.tokens(holdings.held(terms, head.time)),
            warnings: doubts.iter().map(|doubt| doubt.text.clone()).collect(),
            token_text: None,
            you: None,
            pay: None,
        }
    }
}

#[derive(Serialize)]
struct Seat {
    account: Account,
    accepted: bool,
}

/// What a coldkey has been paid: `received` at its present account, and `paid` in all.
#[derive(Serialize)]
pub(super) struct Received {
    pub(super) coldkey: String,
    pub(super) account: Option<Account>,
    pub(super) received: String,
    pub(super) paid: String,
}
