//! `ganglion prize create`: chooses a prize's terms, and asks for the deposit once that is safe.

use clap::Args;
use ganglion_api::PrizesReport;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::{now_ms, parse_ms, parse_time};
use ganglion_chain::prize::{
    Account, COIN_DECIMALS, SLICES_MAX, Sponsoring, Terms, parse_tokens, show_tokens,
};
use ganglion_runtime::prizes::{Accepted, default_slice, doubts, gas_budget, show_span};
use ganglion_types::SubnetId;

use super::deploy::Deployment;
use super::json::PrizeJson;
use super::{Agreement, Own, Prize, RISKS, accept, chain_failure, describe, sponsor_warnings};
use crate::cli::common::api::ApiArgs;
use crate::cli::steps::prizes::lines::columns;
use crate::cli::steps::prizes::payee::prizes;
use crate::cli::{Global, output};

const HOUR: u64 = 60 * 60;
const DAY: u64 = 24 * HOUR;
const SEATS_MAX: usize = 7;
/// The shortest grace that the contract accepts.
const GRACE_MIN: u64 = 7 * DAY;

/// Commit ERC-20 tokens to the subnet's miners
#[derive(Debug, Args)]
#[command(after_help = format!("\
Deploys an escrow, a contract that holds your tokens and releases them in equal parts over the
period. Referees are nodes that report the miners' earnings to it, and it pays once enough of them
(the quorum) agree.

Run it on your own archive node, after `ganglion prize referee`, whose key pays the gas. The key of
the wallet with your tokens is never needed. The command asks for the deposit once the contract is
final and a quorum has accepted. If you interrupt it after it has named the address, go on with
`ganglion prize accept` and `show`, because repeating it would deploy another contract.

{RISKS}

Example:
  ganglion prize create 7200 --token 0x8335... --for 30d --sponsor 0xAb12..."))]
pub(crate) struct CreateArgs {
    /// The prize, in whole tokens
    amount: String,
    /// Address of the ERC-20 token
    #[arg(long, value_name = "ADDRESS")]
    token: Account,
    /// How long the prize runs, such as 30d; rounded up to a multiple of --slice
    #[arg(long = "for", value_name = "TIME", value_parser = seconds)]
    length: u64,
    /// Your wallet, which holds the tokens and gets the rest back. Only it can stop the prize, if
    /// --notice allows that
    #[arg(long, value_name = "ADDRESS", value_parser = Account::checked)]
    sponsor: Account,
    /// Start of the period, such as 2027-02-01T00:00:00Z [default: now]
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    start: Option<u64>,
    /// Time between payments [default: an hour, or ten epochs if longer]
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    slice: Option<u64>,
    /// Stop delay: how long the prize keeps paying after you stop it [default: in a competition the
    /// whole period, so that the prize cannot be stopped; otherwise 2d]
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    notice: Option<u64>,
    /// Time from the end to the refund, for late payments; at least 7d
    /// [default: 30d, or more if a queue of rules 1 to 5 needs it]
    #[arg(long, value_name = "DURATION", value_parser = grace)]
    grace: Option<u64>,
    /// Smallest payment while the prize runs, in whole tokens; smaller amounts add up [default: a
    /// tenth of what one slice releases]
    #[arg(long, value_name = "AMOUNT")]
    least: Option<String>,
    /// Account of a referee; repeat it, up to 7 times [default: this node, and the validators with
    /// the most stake that offer to referee]
    #[arg(long, value_name = "ADDRESS", value_parser = Account::checked)]
    referee: Vec<Account>,
    /// Referees that must agree [default: the smallest majority]
    #[arg(long, value_name = "COUNT")]
    quorum: Option<u8>,
    /// Return once the contract is deployed, without asking for the deposit
    #[arg(long)]
    no_wait: bool,
    #[command(flatten)]
    agreement: Agreement,
    #[command(flatten)]
    api: ApiArgs,
}

fn seconds(text: &str) -> Result<u64, String> {
    let ms = parse_ms(text).map_err(|error| error.to_string())?;
    let is_valid = ms % 1_000 == 0 && (1..=3_650 * DAY).contains(&(ms / 1_000));
    is_valid.then_some(ms / 1_000).ok_or_else(|| "must be whole seconds, from 1s to 3650d".into())
}

fn grace(text: &str) -> Result<u64, String> {
    match seconds(text)? {
        grace @ GRACE_MIN.. => Ok(grace),
        _ => Err("must be at least 7d, which the contract requires".into()),
    }
}

fn invalid(message: impl Into<String>) -> Failure {
    Failure::input(Code::PRIZE_TERMS, message)
}

impl CreateArgs {
    fn referees(
        &self,
        chain: &dyn Sponsoring,
        report: &PrizesReport,
    ) -> Result<(Vec<Account>, u8), Failure> {
        let mut seats = self.referee.clone();
        if seats.is_empty() {
            let offered = report.referees.iter().filter(|row| row.chain_id == chain.chain_id());
            let offered = offered.filter_map(|row| Account::checked(&row.account).ok());
            let others = offered.filter(|account| *account != chain.account());
            seats.extend(others.take(SEATS_MAX - 1).chain([chain.account()]));
        }
        seats.sort_unstable();
        seats.dedup();

        let count = match u8::try_from(seats.len()) {
            Ok(count) if seats.len() <= SEATS_MAX => count,
            _ => return Err(invalid("a prize has at most 7 referees")),
        };
        match self.quorum.unwrap_or(count / 2 + 1) {
            quorum if quorum > count / 2 && quorum <= count => Ok((seats, quorum)),
            _ => Err(invalid(format!("--quorum must be a majority of the {count} referees"))),
        }
    }

    fn terms(
        &self,
        chain: &dyn Sponsoring,
        report: &PrizesReport,
        decimals: u8,
    ) -> Result<Terms, Failure> {
        let units = |text: &str| {
            parse_tokens(text, decimals).filter(|units| *units > 0).ok_or_else(|| {
                invalid(format!("{text:?} is not an amount above 0 and below 2^96 units, with at most {decimals} decimal places"))
            })
        };
        let amount = units(&self.amount)?;

        let slice = self.slice.unwrap_or_else(|| default_slice(report.fit.epoch));
        let slices = self.length.div_ceil(slice);
        if slices > SLICES_MAX {
            return Err(invalid(format!(
                "the period has over {SLICES_MAX} slices; lengthen --slice"
            )));
        }
        let now = now_ms() / 1_000;
        let start = self.start.map_or(now, |ms| ms / 1_000);
        if !(now - HOUR..now + 3_650 * DAY).contains(&start) {
            return Err(invalid("--start must not be in the past, or over ten years ahead"));
        }

        // A stop before the start must not shorten a competition either.
        let end = start + slices * slice;
        let usual = if report.fit.pays_best_entry() {
            end - start.min(now)
        } else {
            (2 * DAY).max(2 * slice)
        };
        let grace =
            self.grace.unwrap_or(report.fit.least_grace.max(30 * DAY).next_multiple_of(DAY));
        let (referees, quorum) = self.referees(chain, report)?;
        Ok(Terms {
            chain_id: chain.chain_id(),
            subnet: SubnetId::from_hex(&report.subnet)
                .ok_or_else(|| invalid("the node sent an invalid subnet id"))?,
            token: self.token,
            amount,
            least: self
                .least
                .as_deref()
                .map_or(Ok((amount / u128::from(slices) / 10).max(1)), units)?,
            sponsor: self.sponsor,
            start,
            end,
            slice,
            notice: self.notice.unwrap_or(usual),
            grace: grace.min(u32::MAX.into()),
            from_submission: report.fit.from_submission,
            quorum,
            referees,
        })
    }
}

/// Fails for a token that could not leave the escrow, as far as a simulation can tell.
fn check_token(chain: &dyn Sponsoring, terms: &Terms, decimals: u8) -> Result<(), Failure> {
    let Terms { token, sponsor, amount, .. } = *terms;
    let owned = chain.balance(Some(token), sponsor).map_err(chain_failure)?;
    if owned == 0 {
        return Err(invalid(format!(
            "the sponsor {sponsor} has none of the token {token}, so no transfer can be tried"
        ))
        .with_hint("Check both addresses. --sponsor is the wallet that holds the tokens."));
    }
    if !chain
        .can_transfer(token, (sponsor, chain.address_of(terms)), owned.min(amount))
        .map_err(chain_failure)?
    {
        return Err(invalid(format!(
            "a simulated transfer of the token {token} fails, so a deposit could be stuck"
        )));
    }

    if owned < amount {
        output::note(&format!(
            "warning: the sponsor has only {} of the token",
            show_tokens(owned, decimals)
        ));
    }
    Ok(())
}

pub(super) fn run(global: &Global, args: &CreateArgs) -> Result<(), Failure> {
    let own = Own::open(global, &args.api)?;
    let chain = &*own.chain;
    let client = args.api.client(global)?;
    let report = prizes(&client)?;
    if !report.fit.has_records {
        return Err(invalid("the subnet allows no records, so miners cannot name their accounts")
            .with_hint("Ask the committee for `ganglion subnet revise records.per_uid=4`."));
    }

    let decimals = chain.decimals(args.token).map_err(chain_failure)?.ok_or_else(|| {
        invalid(format!(
            "{} is no ERC-20 token with decimals on chain {}",
            args.token,
            chain.chain_id()
        ))
    })?;
    let terms = args.terms(chain, &report, decimals)?;
    check_token(chain, &terms, decimals)?;

    let budget = gas_budget(&terms, &report.fit, chain.fee().map_err(chain_failure)?);
    let deployment = Deployment::plan(chain, &terms, budget, report.fit.payees)?;
    let coins = show_tokens(deployment.cost, COIN_DECIMALS);
    let mut rows = describe(&terms, terms.end, decimals, &report, chain.account());
    rows.push((
        "gas",
        format!(
            "up to {coins} coins, for the contract and for {} of reports by every referee",
            show_span(terms.end - terms.start)
        ),
    ));
    rows.push(("", deployment.expected_text()));

    let mut doubts = doubts(&terms, &report);
    doubts.extend(accept::missing_history(&client, terms.start));
    sponsor_warnings::adapt(&mut doubts, &terms, &report.fit, decimals, now_ms() / 1_000);
    if args.referee.is_empty() && terms.referees.len() == 1 {
        output::note(
            "No other validator offers to referee on this chain. If one has just run `ganglion prize \
             referee`, wait a few epochs and repeat this command.",
        );
    }
    args.agreement.ask(
        global,
        &format!("{}\n\n{RISKS}\n", columns(&rows)),
        &doubts,
        "Create it?",
    )?;

    let address = chain.address_of(&terms);
    deployment.run(chain)?;
    if terms.seat_of(chain.account()).is_some() {
        own.accept(address, Accepted { budget, decimals })?;
    }
    output::note(&format!(
        "Created {address}. Each other referee now runs `ganglion prize accept {address}`."
    ));

    if !args.no_wait {
        super::deploy::wait_for_quorum(chain, address)?;
    }
    let prize = Prize::read(chain, address)?;
    if global.json {
        return output::print_json(&PrizeJson::new(&prize, &doubts));
    }
    output::print(&format!(
        "{}\n",
        columns(&[("prize", address.to_string()), ("funded", prize.funding())])
    ))
}
