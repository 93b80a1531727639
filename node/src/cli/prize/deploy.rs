//! Sends the transactions of `prize create`, and waits for their effects.

use std::time::{Duration, Instant};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_chain::prize::{
    Account, COIN_DECIMALS, Call, Sponsoring, Terms, expected_gas, fee_cap_text, show_tokens,
};
use ganglion_chain::{AnchorError, Reason};

use super::chain_failure;
use super::wait::wait;
use crate::cli::output;

/// How long a transaction may wait before it is replaced.
const PATIENCE: Duration = Duration::from_secs(60);
const ATTEMPTS_MAX: usize = 10;
/// A transfer of coins uses 21,000, or more on a rollup.
const TRANSFER_GAS: u128 = 100_000;

/// Sends a call until it `is_done`. The node's referee shares the key, and may take a nonce first.
fn send(
    chain: &dyn Sponsoring,
    call: &Call,
    what: &str,
    is_done: impl Fn(&[[u8; 32]]) -> Result<bool, AnchorError>,
) -> Result<(), AnchorError> {
    let mut ids = Vec::new();
    let mut last: Option<(Instant, ganglion_chain::Prepared)> = None;
    wait(|| {
        let nonce = chain.head()?.nonce;
        if is_done(&ids)? {
            return Ok(None);
        }
        if last.as_ref().is_some_and(|(at, _)| at.elapsed() < PATIENCE) {
            return Ok(Some(format!("{what}...")));
        }

        let gas = match chain.estimate(call)? {
            Some(gas) if ids.len() < ATTEMPTS_MAX => gas,
            _ => return Err(AnchorError::Refused(Reason::new(format!("{what} failed")))),
        };
        let pending = last.as_ref().filter(|(_, sent)| sent.nonce == nonce);
        let prepared =
            chain.prepare(call, gas + gas / 4, nonce, pending.map_or(&[], |(_, it)| &it.bytes))?;
        ids.push(prepared.id);
        chain.submit(&last.insert((Instant::now(), prepared)).1)?;
        Ok(Some(format!("{what}...")))
    })
}

/// The contract of a new prize, and gas for its referees.
pub(super) struct Deployment {
    terms: Terms,
    /// The wei that each other referee lacks.
    gifts: Vec<(Account, u128)>,
    /// The wei that this node's account needs for all of it, and for its own reports.
    pub(super) cost: u128,
    /// The wei that the contract and all referees' reports would use at today's price.
    expected_cost: u128,
}

/// Rounds up to two digits, which are easier to read and to send.
fn round_up(wei: u128) -> u128 {
    wei.checked_next_multiple_of(10_u128.pow(wei.max(10).ilog10() - 1)).unwrap_or(wei)
}

impl Deployment {
    /// `budget` is what each referee should have, and `payees` how many coldkeys a slice pays.
    pub(super) fn plan(
        chain: &dyn Sponsoring,
        terms: &Terms,
        budget: u128,
        payees: u64,
    ) -> Result<Self, Failure> {
        let call = Call::Create(Box::new(terms.clone()));
        // A call to an address without code succeeds too, but uses far less.
        let gas = chain.estimate(&call).map_err(chain_failure)?.filter(|gas| *gas > 1_000_000);
        let gas = gas.ok_or_else(|| {
            let (factory, _) = chain.encode(&call);
            Failure::check(
                Code::DEPLOY_FAILED,
                format!("the chain cannot deploy the prize through {factory}"),
            )
            .with_hint("Prizes need a chain that has the deterministic deployment proxy there.")
        })?;

        let mut gifts = Vec::new();
        for seat in terms.referees.iter().filter(|seat| **seat != chain.account()) {
            let lacking = budget.saturating_sub(chain.balance(None, *seat).map_err(chain_failure)?);
            gifts.extend((lacking > 0).then_some((*seat, lacking)));
        }

        let price = chain.price().map_err(chain_failure)?;
        let expected_cost = (u128::from(gas) + expected_gas(terms, payees)).saturating_mul(price);

        let gas = u128::from(gas) * 3 / 2 + TRANSFER_GAS * gifts.len() as u128;
        let fees = gas * chain.fee().map_err(chain_failure)?;
        let cost = fees + budget + gifts.iter().map(|(_, wei)| wei).sum::<u128>();
        Ok(Self {
            terms: terms.clone(),
            gifts,
            cost: round_up(cost),
            expected_cost: round_up(expected_cost),
        })
    }

    /// Says what the prize is likely to use, which is far less than its budget.
    pub(super) fn expected_text(&self) -> String {
        format!(
            "about {} coins are expected at today's fees, without a rollup's data fees; each referee \
             can take out its rest with `ganglion prize withdraw`",
            show_tokens(self.expected_cost, COIN_DECIMALS)
        )
    }

    pub(super) fn run(self, chain: &dyn Sponsoring) -> Result<(), Failure> {
        wait(|| {
            let missing = self.cost.saturating_sub(chain.balance(None, chain.account())?);
            let (coins, account) = (show_tokens(missing, COIN_DECIMALS), chain.account());
            let line = format!(
                "Send {coins} coins to {account} on chain {}, for everyone's gas. Waiting...",
                chain.chain_id()
            );
            Ok((missing > 0).then_some(line))
        })
        .map_err(chain_failure)?;

        let address = chain.address_of(&self.terms);
        let create = Call::Create(Box::new(self.terms));
        send(chain, &create, &format!("Deploying {address}"), |_| {
            Ok(chain.terms(address)?.is_some())
        })
        .map_err(chain_failure)?;
        for (seat, wei) in self.gifts {
            // Its balance would not do, because a referee could empty it to get more.
            let is_done = |ids: &[[u8; 32]]| Ok(chain.cost(ids)? > 0);
            let what = format!("Sending gas to {seat}");
            let reason = match send(chain, &Call::Coins(seat, wei), &what, is_done) {
                Ok(()) => continue,
                Err(AnchorError::FeeCap { need, cap }) => fee_cap_text(need, cap),
                Err(error) => error.to_string(),
            };
            output::note(&format!(
                "Warning: {seat} may have got no gas: {reason}. Send it {} coins.",
                show_tokens(wei, COIN_DECIMALS)
            ));
        }
        Ok(())
    }
}

/// Waits until the contract is final, and a quorum has accepted.
pub(super) fn wait_for_quorum(chain: &dyn Sponsoring, address: Account) -> Result<(), Failure> {
    let mut known = None;
    wait(|| {
        if known.is_none() {
            known = chain.terms(address)?;
        }
        let Some(terms) = &known else {
            return Ok(Some("Waiting for the contract...".into()));
        };
        let holdings = chain.holdings(address, terms, &chain.head()?)?;
        let finality = if holdings.is_final { "" } else { ", and for the contract to be final" };
        let line = format!(
            "Waiting for {} of {} referees{finality}: {} have accepted.",
            terms.quorum,
            terms.referees.len(),
            holdings.accepted.count_ones()
        );
        Ok((!holdings.is_ready(terms)).then_some(line))
    })
    .map_err(chain_failure)
}
