//! `ganglion prize`: escrows on an EVM chain that pay miners (`docs/guides/sponsor.md`).

mod accept;
mod create;
mod deploy;
mod json;
mod referee;
pub(crate) mod show;
mod sponsor_warnings;
mod wait;
mod withdraw;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use ganglion_api::{PrizeFit, PrizeRow, PrizesReport};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::units::show_time;
use ganglion_chain::AnchorError;
use ganglion_chain::prize::{
    Account, Head, Holdings, Sponsoring, Terms, fee_cap_text, show_tokens,
};
use ganglion_runtime::prizes::{
    Doubt, RefereeSettings, SetupError, Token, chain_text, round_tokens, show_span, validator_of,
};

use crate::cli::common::api::ApiArgs;
use crate::cli::{Global, output};

const RISKS: &str = "\
The contract has not been audited, and has never run on a live chain. A dishonest quorum can take
whatever is released but not yet paid, and over time the whole prize, unless you can stop it. If too
few referees run, nothing is paid until the refund. Validators with over half of the stake can
choose the winner. Validating earns no part of the prize. The token's issuer may be able to freeze
everything.";

#[derive(Debug, Subcommand)]
pub(crate) enum PrizeCommand {
    Create(Box<create::CreateArgs>),
    Referee(referee::RefereeArgs),
    Accept(accept::AcceptArgs),
    Show(show::ShowArgs),
    Stop(show::StopArgs),
    Withdraw(withdraw::WithdrawArgs),
}

pub(crate) fn run(global: &Global, command: &PrizeCommand) -> Result<(), Failure> {
    match command {
        PrizeCommand::Create(args) => create::run(global, args),
        PrizeCommand::Referee(args) => referee::run(global, args),
        PrizeCommand::Accept(args) => accept::run(global, args),
        PrizeCommand::Show(args) => show::run(global, args),
        PrizeCommand::Stop(args) => show::stop(global, args),
        PrizeCommand::Withdraw(args) => withdraw::run(global, args),
    }
}

/// The flags of a command that asks before it commits.
#[derive(Clone, Copy, Debug, Args)]
struct Agreement {
    /// Go on although the terms or the subnet's rules are risky
    #[arg(long)]
    accept_risks: bool,
    /// Do not ask for confirmation; this accepts no risk
    #[arg(long, short)]
    yes: bool,
}

impl Agreement {
    /// Shows a summary and the doubts, and fails unless the user agrees.
    fn ask(
        self,
        global: &Global,
        summary: &str,
        doubts: &[Doubt],
        question: &str,
    ) -> Result<(), Failure> {
        output::note(summary);
        doubts.iter().for_each(|doubt| output::note(&format!("warning: {}", doubt.text)));

        if let Some(doubt) = doubts.iter().find(|doubt| doubt.is_grave && !self.accept_risks) {
            return Err(Failure::check(
                Code::PRIZE_TERMS,
                format!("the prize is risky: {}", doubt.text),
            )
            .with_hint("To go on anyway, add --accept-risks."));
        }
        super::common::terminal::confirm(global, self.yes, "", question)
    }
}

fn chain_failure(error: AnchorError) -> Failure {
    let message = error.to_string();
    match error {
        AnchorError::Mismatch(_) => Failure::check(Code::PRIZE_REFUSED, message),
        AnchorError::FeeCap { need, cap } => {
            Failure::environment(Code::CHAIN_UNREACHABLE, fee_cap_text(need, cap))
                .with_hint("Repeat this command once the fee is below the cap.")
        }
        _ => Failure::environment(Code::CHAIN_UNREACHABLE, message).with_hint(
            "Check the chain's URL. `ganglion prize referee --rpc URL` changes a referee's.",
        ),
    }
}

fn setup_failure(error: SetupError) -> Failure {
    match error {
        SetupError::Chain(error) => chain_failure(error),
        SetupError::NotBuilt => Failure::input(Code::FEATURE_MISSING, error.to_string()),
        _ => Failure::input(Code::NO_REFEREE, error.to_string()),
    }
}

/// Returns the data directory of the selected node, which must be on this machine.
fn data_dir(global: &Global, api: &ApiArgs) -> Result<PathBuf, Failure> {
    let dir = api.local_config(global).map(|config| config.data_dir).filter(|dir| dir.is_dir());
    let dir = dir.ok_or_else(|| {
        Failure::input(Code::NO_REFEREE, "a referee needs a node on this machine")
            .with_hint("Select one with --node or --data-dir, or create one with `ganglion join`.")
    })?;
    ganglion_runtime::prizes::keep_referee_key(&dir, &global.home())?;
    Ok(dir)
}

/// A local node's referee.
struct Own {
    dir: PathBuf,
    settings: RefereeSettings,
    chain: Box<dyn Sponsoring>,
}

impl Own {
    fn open(global: &Global, api: &ApiArgs) -> Result<Self, Failure> {
        let dir = data_dir(global, api)?;
        let settings = RefereeSettings::read(&dir).map_err(setup_failure)?;
        let settings = settings
            .ok_or_else(|| Failure::input(Code::NO_REFEREE, "this node is no referee yet"))?;
        Ok(Self { chain: settings.open(Some(&dir)).map_err(setup_failure)?, dir, settings })
    }
}

/// A prize whose code and terms match its address.
struct Prize {
    address: Account,
    terms: Terms,
    decimals: u8,
    head: Head,
    holdings: Holdings,
}

impl Prize {
    fn read(chain: &dyn Sponsoring, address: Account) -> Result<Self, Failure> {
        let terms = chain.terms(address).map_err(chain_failure)?.ok_or_else(|| {
            let message = format!("chain {} has no contract at {address}", chain.chain_id());
            Failure::check(Code::PRIZE_REFUSED, message)
        })?;
        let decimals = chain.decimals(terms.token).map_err(chain_failure)?.unwrap_or(0);
        let head = chain.head().map_err(chain_failure)?;
        let holdings = chain.holdings(address, &terms, &head).map_err(chain_failure)?;
        Ok(Self { address, terms, decimals, head, holdings })
    }

    fn tokens(&self, units: u128) -> String {
        show_tokens(units, self.decimals)
    }

    /// Like [`Self::tokens`], for people.
    fn rounded(&self, units: u128) -> String {
        round_tokens(units, self.decimals)
    }

    /// Fails unless the prize is for the node's subnet or its parent.
    fn require_subnet(&self, report: &PrizesReport) -> Result<(), Failure> {
        let subnet = self.terms.subnet.to_hex();
        // That may be the prize of an earlier ancestor.
        let is_refereed = |row: &PrizeRow| row.checked && row.address == self.address.to_string();
        if report.parent.as_ref() == Some(&subnet) {
            output::note(
                "warning: the prize is for this subnet's parent. It pays here only if a quorum of its referees have verified the relaunch.",
            );
        } else if subnet != report.subnet && !report.prizes.iter().any(is_refereed) {
            let message = format!("{} is a prize of another subnet, {subnet}", self.address);
            return Err(Failure::check(Code::PRIZE_REFUSED, message));
        }
        Ok(())
    }

    /// Asks for the deposit, but only once that is safe. Miners and referees read this line too.
    fn funding(&self) -> String {
        let Self { address, terms, holdings, .. } = self;
        let missing = self.tokens(holdings.shortfall(terms));
        if holdings.is_closed(terms, self.head.time) {
            "closed; do not send anything".into()
        } else if holdings.is_funded {
            "yes, in full; code and terms match the address".into()
        } else if holdings.shortfall(terms) == 0 && holdings.hides_finality {
            "in full; this provider cannot show finality".into()
        } else if holdings.shortfall(terms) == 0 {
            "NOT YET: the deposit is not known to be final".into()
        } else if holdings.is_ready(terms) {
            format!(
                "NO. If you are the sponsor, send {missing} of token {} to {address} on chain {} \
                 only, from any wallet",
                terms.token, terms.chain_id
            )
        } else {
            format!(
                "NO: {missing} is missing. Send nothing until the contract is final and a quorum has accepted"
            )
        }
    }
}

/// Says which epochs a miner is paid for.
const fn counting_text(terms: &Terms, fit: &PrizeFit) -> &'static str {
    match (terms.from_submission, fit.has_heats()) {
        (true, false) => "from each winner's submission",
        (true, true) => "from each win, or from the submission of an entry made under rules 5",
        (false, _) if fit.pays_heat_winner => "from each win",
        (false, _) => "the ledger's pay for mining",
    }
}

/// Describes terms in names and values. `ends_at` is the period's end, which a stop brings forward,
/// and `own` is this node's account, or zero.
fn describe(
    terms: &Terms,
    ends_at: u64,
    decimals: u8,
    report: &PrizesReport,
    own: Account,
) -> Vec<(&'static str, String)> {
    let tokens = |units| round_tokens(units, decimals);
    let [start, end] = [terms.start, terms.end].map(|time| show_time(time * 1_000));
    let [slice, notice, grace] = [terms.slice, terms.notice, terms.grace].map(show_span);
    let part = tokens(terms.released(terms.start + terms.slice));
    let whom = if report.fit.pays_heat_winner { "the leader " } else { "" };

    let mut rows = vec![
        (
            "amount",
            format!(
                "{} of {} on {}",
                show_tokens(terms.amount, decimals),
                Token::new(terms.chain_id, terms.token, decimals, None).text(),
                chain_text(terms.chain_id)
            ),
        ),
        ("period", format!("{start} to {end}")),
        (
            "pays",
            format!("{whom}{part} every {slice}, in payments of at least {}", tokens(terms.least)),
        ),
        ("counts", counting_text(terms, &report.fit).into()),
        ("referees", format!("any {} of:", terms.quorum)),
    ];
    rows.extend(terms.referees.iter().map(|seat| {
        let who = validator_of(report, terms.chain_id, *seat).map_or_else(
            || "no validator".into(),
            |row| {
                format!("uid {}, with {} % of the stake", row.uid, (row.stake_ppm + 100) / 10_000)
            },
        );
        ("", format!("{seat}, {who}{}", if *seat == own { " (this node)" } else { "" }))
    }));

    let stopping = if terms.notice >= terms.end - terms.start {
        "the prize cannot be stopped once its period has begun".into()
    } else {
        format!(
            "takes {notice}, in which up to {} more is paid",
            tokens(terms.released(terms.start + terms.notice))
        )
    };
    rows.push(("stopping", stopping));
    let (trials, unsettled) = if terms.from_submission && !report.fit.has_heats() {
        ("trials to finish and ", "unsettled or ")
    } else {
        ("", "")
    };
    rows.push(("grace", format!("{grace} after the end, for {trials}miners to name an address")));
    let refund = show_time((ends_at + terms.grace) * 1_000);
    let is_stoppable = ends_at == terms.end && terms.notice < terms.end - terms.start;
    let sooner = if is_stoppable { ", or sooner after a stop" } else { "" };
    rows.push((
        "the rest",
        format!(
            "returns to {} at {refund}{sooner}, also what is {unsettled}unclaimed",
            terms.sponsor
        ),
    ));
    rows
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::steps::prizes::lines::columns;

    const DAY: u64 = 24 * 60 * 60;

    #[test]
    fn only_the_sponsor_is_asked_for_the_deposit() {
        let prize = Prize {
            address: Account([1; 20]),
            terms: Terms { amount: 7_200, quorum: 1, ..Terms::default() },
            decimals: 0,
            head: Head::default(),
            holdings: Holdings { ends_at: DAY, accepted: 1, is_final: true, ..Holdings::default() },
        };
        let line = prize.funding();
        assert!(line.starts_with("NO. If you are the sponsor, send 7200 of token"), "{line}");
    }

    #[test]
    fn with_heats_a_prize_pays_the_leader_and_nothing_waits_for_trials() {
        let fit = PrizeFit { pays_heat_winner: true, longest_wait: DAY, ..PrizeFit::default() };
        let report = PrizesReport { fit, ..PrizesReport::default() };
        for from_submission in [false, true] {
            let terms = Terms { amount: 240, end: DAY, slice: 3_600, ..Terms::default() };
            let terms = Terms { from_submission, ..terms };
            let text = columns(&describe(&terms, DAY, 0, &report, Account::default()));
            assert!(text.contains("pays       the leader 10 every 1h"), "{text}");
            assert!(!text.contains("unsettled") && !text.contains("trials"), "{text}");
            assert_eq!(text.contains("submission"), from_submission, "{text}");
        }
    }

    #[test]
    fn a_stop_brings_the_shown_refund_forward() {
        let terms =
            Terms { end: 20 * DAY, slice: DAY, notice: DAY, grace: 7 * DAY, ..Terms::default() };
        let rest = |ends_at| {
            let rows = describe(&terms, ends_at, 0, &PrizesReport::default(), Account::default());
            rows.into_iter().find(|(name, _)| *name == "the rest").unwrap().1
        };

        let [running, stopped] = [terms.end, 2 * DAY].map(rest);
        assert!(running.contains("1970-01-28") && running.contains("sooner"), "{running}");
        assert!(stopped.contains("1970-01-10") && !stopped.contains("sooner"), "{stopped}");
    }
}
