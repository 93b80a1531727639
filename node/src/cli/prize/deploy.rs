//! Sends the transactions of `prize create`, and waits for their effects.

use std::time::{Duration, Instant};

use ganglion_base::internal::pause;
use ganglion_chain::internal::prize::{
    Account, COIN_DECIMALS, Call, Sponsoring, Terms, show_tokens,
};
use ganglion_chain::{AnchorError, Reason};

use super::chain_failure;
use crate::cli::exit::Failure;
use crate::cli::output;
use crate::diagnostics::Code;

const POLL: Duration = Duration::from_secs(1);
/// How long a transaction may wait before it is replaced, and the chain's node may keep failing.
const PATIENCE: Duration = Duration::from_secs(60);
const ATTEMPTS_MAX: usize = 10;
/// A transfer of coins uses 21,000, or more on a rollup.
const TRANSFER_GAS: u128 = 100_000;

/// Polls until `step` returns no more to say, and shows each new line.
fn wait(mut step: impl FnMut() -> Result<Option<String>, AnchorError>) -> Result<(), Failure> {
    let mut shown = String::new();
    let mut answered = Instant::now();
    loop {
        match step() {
            Ok(None) => return Ok(()),
            Ok(Some(line)) => {
                answered = Instant::now();
                if line != shown {
                    output::note(&line);
                    shown = line;
                }
            }
            Err(error) if error.is_transient() && answered.elapsed() < PATIENCE => {}
            Err(error) => return Err(chain_failure(error)),
        }
        pause(POLL);
    }
}

/// Sends a call until it `is_done`. The node's referee shares the key, and may take a nonce first.
fn send(
    chain: &dyn Sponsoring,
    call: &Call,
    what: &str,
    is_done: impl Fn(&[[u8; 32]]) -> Result<bool, AnchorError>,
) -> Result<(), Failure> {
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
}

impl Deployment {
    /// `budget` is what each referee should have.
    pub(super) fn plan(
        chain: &dyn Sponsoring,
        terms: &Terms,
        budget: u128,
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

        let gas = u128::from(gas) * 3 / 2 + TRANSFER_GAS * gifts.len() as u128;
        let fees = gas * chain.fee().map_err(chain_failure)?;
        let cost = fees + budget + gifts.iter().map(|(_, wei)| wei).sum::<u128>();
        // Two digits are easier to send.
        let cost = cost.next_multiple_of(10_u128.pow(cost.max(10).ilog10() - 1));
        Ok(Self { terms: terms.clone(), gifts, cost })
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
        })?;

        let address = chain.address_of(&self.terms);
        let create = Call::Create(Box::new(self.terms));
        send(chain, &create, &format!("Deploying {address}"), |_| {
            Ok(chain.terms(address)?.is_some())
        })?;
        for (seat, wei) in self.gifts {
            // Its balance would not do, because a referee could empty it to get more.
            let is_done = |ids: &[[u8; 32]]| Ok(chain.cost(ids)? > 0);
            if send(chain, &Call::Coins(seat, wei), &format!("Sending gas to {seat}"), is_done)
                .is_err()
            {
                output::note(&format!(
                    "Warning: {seat} may have got no gas. Send it {} coins.",
                    show_tokens(wei, COIN_DECIMALS)
                ));
            }
        }
        Ok(())
    }
}

/// Waits until the contract is final, and a quorum has accepted.
pub(super) fn wait_for_quorum(chain: &dyn Sponsoring, address: Account) -> Result<(), Failure> {
    wait(|| {
        let Some(terms) = chain.terms(address)? else {
            return Ok(Some("Waiting for the contract...".into()));
        };
        let holdings = chain.holdings(address, &terms, &chain.head()?)?;
        let finality = if holdings.is_final { "" } else { ", and for the contract to be final" };
        let line = format!(
            "Waiting for {} of {} referees{finality}: {} have accepted.",
            terms.quorum,
            terms.referees.len(),
            holdings.accepted.count_ones()
        );
        Ok((!holdings.is_ready(&terms)).then_some(line))
    })
}
