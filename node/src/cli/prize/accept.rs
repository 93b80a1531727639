//! `ganglion prize accept`: lets a node's referee spend gas on one prize.

use clap::Args;
use ganglion_api::{Client, StatementQuery};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::lock_settings;
use ganglion_chain::prize::{Account, COIN_DECIMALS, parse_tokens, show_tokens};
use ganglion_runtime::prizes::{Accepted, Doubt, RefereeSettings, doubts, gas_budget};
use serde::Serialize;

use super::{Agreement, Own, Prize, chain_failure, describe, setup_failure};
use crate::cli::common::api::ApiArgs;
use crate::cli::steps::prizes::lines::columns;
use crate::cli::steps::prizes::payee::prizes;
use crate::cli::{Global, output};

const ACCEPTED_MAX: usize = 16;

/// Check a prize, and referee it
#[derive(Debug, Args)]
#[command(after_help = "\
Checks that the address is a genuine prize contract, and that the prize is for this subnet.
The running node then reports the miners' earnings to it after each payment period (slice). It pays
gas for each report, and stops when the prize closes or its budget for gas is spent.
Repeat the command to change the budget. With --budget 0 the node sends nothing more.

Example:
  ganglion prize accept 0x5c1d...")]
pub(crate) struct AcceptArgs {
    /// The prize's address
    #[arg(value_name = "ADDRESS")]
    prize: Account,
    /// The most that this node spends on the prize's gas in all [default: several times its cost at
    /// today's fees]
    #[arg(long, value_name = "COINS", value_parser = wei)]
    budget: Option<u128>,
    #[command(flatten)]
    agreement: Agreement,
    #[command(flatten)]
    api: ApiArgs,
}

fn wei(text: &str) -> Result<u128, &'static str> {
    parse_tokens(text, COIN_DECIMALS).ok_or("must be an amount of the chain's coin, such as 0.02")
}

/// Returns a doubt if the node lacks the first results of a period, so that it could never report.
pub(super) fn missing_history(client: &Client, start: u64) -> Option<Doubt> {
    let time = start * 1_000;
    let page =
        client.earnings(&StatementQuery { from_ms: Some(time), ..StatementQuery::default() });
    let error = page.err().filter(|error| error.status() == Some(410))?;
    Some(Doubt {
        is_grave: true,
        text: format!("this node cannot read it from its start: {error}"),
    })
}

impl Own {
    /// Adds a prize to the stored settings, and drops those that are closed and empty.
    pub(super) fn accept(&self, prize: Account, accepted: Accepted) -> Result<(), Failure> {
        let is_over = |address: &&Account| {
            Prize::read(&*self.chain, **address).is_ok_and(
                |Prize { terms, holdings, head, .. }| {
                    holdings.is_closed(&terms, head.final_time) && holdings.is_empty()
                },
            )
        };
        let over: Vec<_> = self.settings.accepted.keys().filter(is_over).collect();

        let _lock = lock_settings(&self.dir)?;
        let stored = RefereeSettings::read(&self.dir).map_err(setup_failure)?;
        let mut settings = stored.unwrap_or_else(|| self.settings.clone());
        settings.accepted.retain(|address, _| !over.contains(&address));
        settings.accepted.insert(prize, accepted);
        if settings.accepted.len() > ACCEPTED_MAX {
            let message = format!("a node referees at most {ACCEPTED_MAX} open prizes");
            return Err(Failure::check(Code::PRIZE_REFUSED, message)
                .with_hint("Wait until one has closed."));
        }
        Ok(settings.write(&self.dir)?)
    }
}

pub(super) fn run(global: &Global, args: &AcceptArgs) -> Result<(), Failure> {
    let own = Own::open(global, &args.api)?;
    let client = args.api.client(global)?;
    let report = prizes(&client)?;
    let prize = Prize::read(&*own.chain, args.prize)?;
    let Prize { address, terms, decimals, head, .. } = &prize;
    prize.require_subnet(&report)?;

    let account = own.chain.account();
    if terms.seat_of(account).is_none() {
        let message = format!("this node's account, {account}, is not among the prize's referees");
        return Err(Failure::check(Code::PRIZE_REFUSED, message));
    }

    let before = own.settings.accepted.get(address);
    let usual = gas_budget(terms, &report.fit, own.chain.fee().map_err(chain_failure)?);
    let budget = args.budget.or(before.map(|it| it.budget)).unwrap_or(usual);
    let [shown, coins] = [budget, head.coins].map(|wei| show_tokens(wei, COIN_DECIMALS));
    let mut rows = describe(terms, prize.holdings.ends_at, *decimals, &report, account);
    rows.push(("funded", prize.funding()));
    rows.push(("gas", format!("at most {shown} coins in all; the account has {coins}")));

    let mut doubts = doubts(terms, &report);
    if before.is_none() {
        doubts.extend(missing_history(&client, terms.start));
    }
    let has_parent =
        ganglion_storage::files::layout::parent_dir(&own.dir, terms.subnet.as_bytes()).exists();
    if terms.subnet.to_hex() != report.subnet && !has_parent {
        let text = "this node lacks the data of the subnet in which the prize began".into();
        doubts.push(Doubt { is_grave: true, text });
    }
    if head.coins < budget / 2 {
        doubts.push(Doubt {
            is_grave: false,
            text: format!("{account} may run out of gas; ask the sponsor for coins"),
        });
    }
    // An operator who has accepted may always lower the budget.
    let accept_risks = args.agreement.accept_risks || before.is_some();
    Agreement { accept_risks, ..args.agreement }.ask(
        global,
        &columns(&rows),
        &doubts,
        "Accept?",
    )?;
    own.accept(*address, Accepted { budget, decimals: *decimals })?;

    if global.json {
        let report = AcceptedJson { address: *address, budget: &shown };
        return output::print_json(&output::tagged("ganglion/prize-accept/1", report));
    }
    if budget == 0 {
        return output::print("The node sends nothing more for this prize, and only watches it.\n");
    }
    output::print(&format!(
        "The node will now accept its seat on the chain. Follow it with `ganglion prize show {address}{}`.\n",
        args.api.flags(global)
    ))
}

#[derive(Serialize)]
struct AcceptedJson<'a> {
    address: Account,
    budget: &'a str,
}
