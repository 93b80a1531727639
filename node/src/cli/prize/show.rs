//! `ganglion prize show` and `stop`, which only read.

use clap::Args;
use ganglion_api::{Client, PrizePay, PrizeRow};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_base::units::show_time;
use ganglion_chain::prize::{Account, Call, Sponsoring};
use ganglion_runtime::prizes::{
    Offer, RefereeSettings, Token, can_stop, doubts, offer_text, show_span,
};
use ganglion_types::Coldkey;
use serde::Serialize;

use super::json::{PrizeJson, Received};
use super::{Prize, chain_failure, data_dir, describe, setup_failure};
use crate::cli::common::address;
use crate::cli::common::api::ApiArgs;
use crate::cli::steps::prizes::lines::{self, columns, own_coldkey};
use crate::cli::steps::prizes::pay::Pay;
use crate::cli::steps::prizes::payee::{known_notes, prizes};
use crate::cli::{Global, output};

/// The flags that select a chain to read.
#[derive(Debug, Args)]
struct ReaderArgs {
    /// URL of a chain's node that you trust [default: that of this node's referee]
    #[arg(long, value_name = "URL")]
    rpc: Option<String>,
    /// Treat a block as final after this many more, if the chain's node does not report finality
    #[arg(long, value_name = "BLOCKS", requires = "rpc")]
    final_after: Option<u64>,
    #[command(flatten)]
    api: ApiArgs,
}

impl ReaderArgs {
    fn open(&self, global: &Global) -> Result<Option<Box<dyn Sponsoring>>, Failure> {
        let settings = match (self.rpc.clone(), data_dir(global, &self.api)) {
            (Some(rpc), _) => {
                Some(RefereeSettings { rpc, final_after: self.final_after, ..Default::default() })
            }
            (None, Ok(dir)) => RefereeSettings::read(&dir).map_err(setup_failure)?,
            (None, Err(_)) => None,
        };
        settings.map(|settings| settings.open(None).map_err(setup_failure)).transpose()
    }
}

fn no_chain() -> Failure {
    Failure::input(Code::USAGE, "this needs a chain's node").with_hint("Give its URL with --rpc.")
}

/// Show the subnet's prizes, and check them on the chain
#[derive(Debug, Args)]
#[command(after_help = "\
Without the URL of a chain's node, this shows only what validators report. `held` is what the
contract has released but not paid out: pay that waits, as for a miner's address or the referees,
and shares that the subnet burned. A dishonest quorum of referees could take it.

Examples:
  ganglion prize show
  ganglion prize show 0x5c1d... --rpc https://rpc.example")]
pub(crate) struct ShowArgs {
    /// The prize's address [default: all that the node knows of]
    #[arg(value_name = "ADDRESS")]
    prize: Option<Account>,
    /// Show the pay of this coldkey [default: that of the node's hotkey]
    #[arg(long, value_name = "ADDRESS")]
    coldkey: Option<String>,
    #[command(flatten)]
    reader: ReaderArgs,
}

/// Print the transaction that stops a prize, or that refunds what is left of it
#[derive(Debug, Args)]
#[command(after_help = "\
Sends nothing. Give the printed transaction to the sponsor's wallet. A prize can be stopped only if
its terms allow it, and in a competition they do only if it was created with --notice.

Example:
  ganglion prize stop 0x5c1d...")]
pub(crate) struct StopArgs {
    /// The prize's address
    #[arg(value_name = "ADDRESS")]
    prize: Account,
    #[command(flatten)]
    reader: ReaderArgs,
}

/// Says what a coldkey has received, or why it cannot be paid.
fn own_pay(
    chain: &dyn Sponsoring,
    prize: &Prize,
    client: &Client,
    coldkey: Coldkey,
) -> Result<(String, Received), Failure> {
    let Prize { address, terms, head, holdings, .. } = prize;
    let account = known_notes(client)?.get(&(coldkey, terms.chain_id)).map(|note| note.account);
    let standings = chain.standings(*address, head, 0, &[(coldkey, account.unwrap_or_default())]);
    let standing = standings.map_err(chain_failure)?.pop().unwrap_or_default();

    let [paid, received] = [standing.paid, standing.received].map(|units| prize.rounded(units));
    let can_receive =
        |to| chain.can_transfer(terms.token, (*address, to), 1).map_err(chain_failure);
    let text = match account {
        None => {
            let closes = show_time((holdings.ends_at + terms.grace) * 1_000);
            format!(
                "have no payout address on this chain. Pay waits until {closes} for `ganglion payee ADDRESS`"
            )
        }
        Some(to) if holdings.balance > 0 && !can_receive(to)? => {
            format!(
                "received {paid}, but the token refuses {to}. Choose another with `ganglion payee`"
            )
        }
        Some(to) if standing.paid == standing.received => format!("received {paid} at {to}"),
        Some(to) => format!("received {received} at {to}, and {paid} in all"),
    };
    let [paid, received] = [standing.paid, standing.received].map(|units| prize.tokens(units));
    Ok((text, Received { coldkey: coldkey.to_string(), account, received, paid }))
}

fn state_rows(prize: &Prize) -> Vec<(&'static str, String)> {
    let Prize { address, terms, decimals, head, holdings } = prize;
    let summary = ganglion_chain::prize::Summary {
        terms: terms.clone(),
        holdings: *holdings,
        ..Default::default()
    };
    let offer = offer_text(
        &Offer::of(*address, &summary, *decimals),
        terms.chain_id,
        head.time,
        holdings.is_ready(terms),
    );

    let [paid, held, balance] = [holdings.paid, holdings.held(terms, head.time), holdings.balance]
        .map(|units| prize.rounded(units));
    let mut rows = vec![
        (
            "accepted",
            format!("by {} of {} referees", holdings.accepted.count_ones(), terms.referees.len()),
        ),
        ("funded", prize.funding()),
        ("paid", format!("{paid}; the contract has {balance}")),
        ("held", format!("{held} is released and unpaid, which a lying quorum could take")),
    ];
    if holdings.is_funded && holdings.is_ready(terms) {
        rows.push(("state", offer.rsplit("; ").next().unwrap_or_default().into()));
    }
    if holdings.ends_at < terms.end {
        rows.push((
            "stopped",
            format!("by the sponsor; the period ends at {}", show_time(holdings.ends_at * 1_000)),
        ));
    }
    rows
}

fn print_reported(global: &Global, client: &Client, pay: Option<&Pay>) -> Result<(), Failure> {
    if global.json {
        let row = |prize: PrizeRow| {
            let pay = pay
                .zip(prize.address.parse().ok())
                .and_then(|(pay, address)| pay.of(prize.chain_id, address));
            ListedPrize { prize, pay }
        };
        let prizes = client.prizes()?.prizes.into_iter().map(row).collect();
        return output::print_json(&output::tagged("ganglion/prizes/1", List { prizes }));
    }

    let mut rows = lines::lines(client);
    if rows.is_empty() {
        return output::print("No validator reports a prize.\n");
    }
    if pay.is_none_or(|pay| pay.prizes.is_empty()) {
        rows.extend(lines::missing_payee(client));
    }
    output::print(&format!("{}\n{}", columns(&rows), pay.map_or_default(Pay::text)))
}

pub(super) fn run(global: &Global, args: &ShowArgs) -> Result<(), Failure> {
    let client = args.reader.api.client(global)?;
    let report = prizes(&client)?;
    let coldkey = match &args.coldkey {
        Some(name) => address::coldkey(global, name).map(Some),
        None => Ok(own_coldkey(&client)),
    };
    let pay = coldkey.iter().flatten().next().map(|coldkey| Pay::of_coldkey(&client, coldkey));
    let chain = match (args.reader.open(global)?, args.prize) {
        (None, Some(_)) => return Err(no_chain()),
        (Some(chain), given) if given.is_some() || !report.prizes.is_empty() => chain,
        _ => return print_reported(global, &client, pay.as_ref()),
    };

    // The validators' reports above need no coldkey, so only now is a wrong one an error.
    let coldkey = coldkey?;

    let here = report.prizes.iter().filter(|prize| prize.chain_id == chain.chain_id());
    let listed = here.filter_map(|prize| prize.address.parse().ok()).collect();
    let addresses: Vec<Account> = args.prize.map_or(listed, |given| vec![given]);

    let message = format!("the subnet's prizes are on another chain than {}", chain.chain_id());
    let mut failure = addresses.is_empty().then(|| Failure::check(Code::PRIZE_REFUSED, message));
    let mut all = Vec::new();
    for address in addresses {
        // One validator's false report must not hide the true prizes.
        let prize =
            Prize::read(&*chain, address).and_then(|it| it.require_subnet(&report).map(|()| it));
        let Ok(prize) = prize.map_err(|error| failure = Some(error)) else { continue };

        let doubts = doubts(&prize.terms, &report);
        let mut json = PrizeJson::new(&prize, &doubts);
        let mut rows = vec![("prize", address.to_string())];
        let ends_at = prize.holdings.ends_at;
        rows.extend(describe(&prize.terms, ends_at, prize.decimals, &report, Account::default()));
        // A token need not have a symbol, so one that cannot be read is no reason to fail.
        let symbol = chain.symbol(prize.terms.token).ok().flatten();
        let token =
            Token::new(prize.terms.chain_id, prize.terms.token, prize.decimals, symbol.as_deref());
        rows.extend(symbol.map(|_| ("pays in", token.text())));
        json.token_text = Some(token.text());

        rows.extend(state_rows(&prize));
        if let Some(coldkey) = coldkey {
            let (text, figures) = own_pay(&*chain, &prize, &client, coldkey)?;
            rows.push(("you", text));
            json.you = Some(figures);
        }
        if let Some(pay) = pay.as_ref().and_then(|pay| pay.of(chain.chain_id(), address)) {
            // The chain knows the rest better than the node does.
            for label in ["owed", "unsettled", "if it wins"] {
                let line = pay.lines.iter().find(|line| line.label == label);
                rows.extend(line.map(|line| (label, text::line(&line.text).into_owned())));
            }
            json.pay = Some(pay);
        }

        rows.extend(doubts.into_iter().map(|doubt| ("warning", doubt.text)));
        all.push((columns(&rows) + "\n", json));
    }

    let (texts, prizes): (Vec<_>, Vec<_>) = all.into_iter().unzip();
    if global.json {
        output::print_json(&output::tagged("ganglion/prizes/1", List { prizes }))?;
    } else {
        output::print(&texts.join("\n"))?;
    }
    failure.map_or(Ok(()), Err)
}

pub(super) fn stop(global: &Global, args: &StopArgs) -> Result<(), Failure> {
    let chain = args.reader.open(global)?.ok_or_else(no_chain)?;
    let prize = Prize::read(&*chain, args.prize)?;
    let Prize { address, terms, head, holdings, .. } = &prize;

    let (call, effect) = if holdings.is_closed(terms, head.time) {
        let rest = prize.rounded(holdings.balance);
        (
            Call::Refund(*address, terms.token),
            format!("returns {rest} to the sponsor; any account may send it"),
        )
    } else if can_stop(terms, holdings.ends_at, head.time) {
        let [notice, grace] = [terms.notice, terms.grace].map(show_span);
        (
            Call::Stop(*address),
            format!("ends the prize {notice} later; the rest returns {grace} after that"),
        )
    } else {
        let [end, refund] =
            [0, terms.grace].map(|wait| show_time((holdings.ends_at + wait) * 1_000));
        let reason = if holdings.ends_at < terms.end {
            "it has been stopped already".into()
        } else if head.time >= holdings.ends_at {
            "its period is over".into()
        } else {
            let notice = show_span(terms.notice);
            format!("under its terms, a stop takes {notice}, and the prize ends by then anyway")
        };
        return Err(Failure::check(
            Code::PRIZE_REFUSED,
            format!("a stop cannot bring forward the prize's end, {end}: {reason}"),
        )
        .with_hint(format!(
            "The terms were fixed by `prize create`, and nobody can change them. What has not been \
             paid returns to the sponsor at {refund}."
        )));
    };

    let (to, data) = chain.encode(&call);
    let data = format!("0x{}", hex::encode(data));
    if global.json {
        let report = StopJson { chain_id: terms.chain_id, from: terms.sponsor, to, data, effect };
        return output::print_json(&output::tagged("ganglion/prize-stop/1", report));
    }
    let rows = [
        ("chain", terms.chain_id.to_string()),
        ("from", terms.sponsor.to_string()),
        ("to", to.to_string()),
        ("data", data),
        ("effect", effect),
    ];
    output::print(&format!(
        "Nothing was sent. Send this from your wallet, with a value of 0:\n{}\n",
        columns(&rows)
    ))
}

#[derive(Serialize)]
struct List<T> {
    prizes: Vec<T>,
}

#[derive(Serialize)]
struct ListedPrize<'a> {
    #[serde(flatten)]
    prize: PrizeRow,
    #[serde(skip_serializing_if = "Option::is_none")]
    pay: Option<&'a PrizePay>,
}

#[derive(Serialize)]
struct StopJson {
    chain_id: u64,
    from: Account,
    to: Account,
    data: String,
    effect: String,
}
