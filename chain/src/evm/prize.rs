//! The `GanglionPrize` contract, over the anchors' transport, key and fees.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use alloy::consensus::TxEip1559;
use alloy::eips::{BlockId, BlockNumberOrTag};
use alloy::primitives::{Address, B256, Bytes, TxKind, U256, Uint, address};
use alloy::providers::Provider as _;
use alloy::rpc::types::{TransactionInput, TransactionRequest};
use alloy::sol_types::{SolCall, SolValue as _};
use alloy::transports::TransportError;
use ganglion_types::{Coldkey, SubnetId};

use super::reads::bad_response;
use super::{Evm, EvmFinality, contract, key};
use crate::prize::{Account, Call, Escrows, Head, Holdings, Sponsoring, Standing, Terms, Vote};
use crate::{AnchorError, Prepared, Reason};

/// Bindings generated from `chain/contract/GanglionPrize.sol`.
mod source {
    alloy::sol!("contract/GanglionPrize.sol");

    alloy::sol! {
        function balanceOf(address owner) returns (uint256);
        function decimals() returns (uint8);
        function symbol() returns (string);
        function transfer(address to, uint256 amount) returns (bool);
    }
}

use source::GanglionPrize as abi;

const ARTIFACT: &str = include_str!("../../contract/GanglionPrize.json");
/// The deterministic deployment proxy, which most chains have at this address.
const FACTORY: Address = address!("0x4e59b44847b379578588920cA78FbF26c0B4956C");
const STANDINGS_AT_ONCE: usize = 128;
const SYMBOL_BYTES_MAX: usize = 32;
/// The pauses before a request about the newest block is repeated, in milliseconds.
const LATE_BLOCK_PAUSES_MS: [u64; 4] = [100, 300, 1_000, 2_000];

fn narrow<const BITS: usize, const LIMBS: usize>(value: impl Into<u128>) -> Uint<BITS, LIMBS> {
    Uint::saturating_from(value.into())
}

fn creation_code(terms: &Terms) -> Vec<u8> {
    let seconds = |value: u64| u32::try_from(value).unwrap_or(u32::MAX);
    let given = abi::Terms {
        token: terms.token.0.into(),
        amount: narrow(terms.amount),
        sponsor: terms.sponsor.0.into(),
        start: narrow(terms.start),
        end: narrow(terms.end),
        notice: seconds(terms.notice),
        grace: seconds(terms.grace),
        quorum: terms.quorum,
        referees: terms.referees.iter().map(|seat| seat.0.into()).collect(),
        chainId: terms.chain_id,
        subnet: terms.subnet.as_bytes().into(),
        slice: seconds(terms.slice),
        least: narrow(terms.least),
        fromSubmission: terms.from_submission,
    };
    let code = contract::code_in(ARTIFACT, "bytecode").unwrap_or_default();
    [code.to_vec(), given.abi_encode()].concat()
}

fn decode_terms(given: abi::Terms) -> Terms {
    Terms {
        chain_id: given.chainId,
        subnet: SubnetId::new(given.subnet.0),
        token: Account(given.token.into_array()),
        amount: given.amount.to(),
        least: given.least.to(),
        sponsor: Account(given.sponsor.into_array()),
        start: given.start.to(),
        end: given.end.to(),
        slice: given.slice.into(),
        notice: given.notice.into(),
        grace: given.grace.into(),
        from_submission: given.fromSubmission,
        quorum: given.quorum,
        referees: given.referees.iter().map(|seat| Account(seat.into_array())).collect(),
    }
}

fn coins_of(call: &Call) -> U256 {
    if let Call::Coins(_, wei) = call { U256::from(*wei) } else { U256::ZERO }
}

fn request(from: Account, to: Account, data: Vec<u8>) -> TransactionRequest {
    TransactionRequest {
        from: Some(from.0.into()),
        to: Some(TxKind::Call(to.0.into())),
        input: TransactionInput::both(data.into()),
        ..TransactionRequest::default()
    }
}

/// Separates a call that fails from an endpoint that does.
fn unless_reverted<T>(answer: Result<T, TransportError>) -> Result<Option<T>, TransportError> {
    let is_revert = |message: &str| {
        let words = ["revert", "out of gas", "gas required", "invalid opcode", "evm error"];
        words.iter().any(|word| message.to_lowercase().contains(word))
    };
    match answer {
        Err(TransportError::ErrorResp(error)) if error.code == 3 || is_revert(&error.message) => {
            Ok(None)
        }
        answer => answer.map(Some),
    }
}

/// Classifies the error of a request that not every provider serves, such as one for an old block's
/// state. Providers share no code for that, so any refusal counts, but neither a rate limit nor a
/// missing answer.
fn refusal_or_outage(error: TransportError) -> AnchorError {
    let is_refusal = match &error {
        TransportError::ErrorResp(_) => true,
        TransportError::Transport(kind) => {
            kind.as_http_error().is_some_and(|http| matches!(http.status, 400 | 403))
        }
        _ => false,
    };
    match AnchorError::from(error) {
        AnchorError::Unreachable(reason) if is_refusal => AnchorError::Refused(reason),
        error => error,
    }
}

/// Decodes what `symbol()` returned: a string, or in some old tokens 32 bytes padded with zeros.
fn decode_symbol(output: &[u8]) -> Option<String> {
    let text = match output.len() {
        32 => str::from_utf8(output).ok()?.trim_end_matches('\0').to_owned(),
        _ => source::symbolCall::abi_decode_returns_validate(output).ok()?,
    };
    let symbol = text.trim_matches(' ');
    let is_printable = symbol.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
    (is_printable && (1..=SYMBOL_BYTES_MAX).contains(&symbol.len())).then(|| symbol.into())
}

/// For a prize and a fact about it, the first block in which that was seen.
type Sightings = BTreeMap<(Account, &'static str), (u64, Option<[u8; 32]>)>;

/// The block whose state is read.
#[derive(Clone, Copy, Debug)]
enum At {
    /// The newest that the answering server has.
    Latest,
    /// The newest that the provider has shown, which not all of its servers may have yet.
    Head(u64),
    /// A final block, whose state the provider may have dropped.
    Final(u64),
}

/// The prizes of an EVM chain. Its calls block, so it must stay outside async code.
#[derive(Debug)]
pub struct EvmEscrows {
    evm: Evm,
    runtime: tokio::runtime::Runtime,
    sightings: Mutex<Sightings>,
    /// The prizes whose whole deposit has been seen in a final block.
    final_deposits: Mutex<BTreeSet<Account>>,
}

impl EvmEscrows {
    /// Uses the endpoint, key and fee limits of `evm`. If its chain id is 0, asks the endpoint.
    ///
    /// # Errors
    /// If that request fails.
    pub fn new(mut evm: Evm) -> Result<Self, AnchorError> {
        // Between requests, the worker notices when the endpoint closes a pooled connection.
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime =
            runtime.map_err(|error| AnchorError::Refused(Reason::new(error.to_string())))?;
        if evm.settings.chain_id == 0 {
            evm.settings.chain_id = runtime.block_on(async { evm.node.get_chain_id().await })?;
        }
        Ok(Self { evm, runtime, sightings: Mutex::default(), final_deposits: Mutex::default() })
    }

    fn run<F: IntoFuture>(&self, work: impl FnOnce() -> F) -> F::Output {
        self.runtime.block_on(async { work().await })
    }

    /// Makes a request about a block that the provider has only just shown. Another of its servers
    /// may answer, and lack that block for a moment, so a refusal is repeated a few times. Providers
    /// share no error code for that.
    fn ask_new<T>(&self, ask: impl Fn() -> Result<T, TransportError>) -> Result<T, AnchorError> {
        let mut pauses = LATE_BLOCK_PAUSES_MS.into_iter();
        loop {
            match (ask(), pauses.next()) {
                (Err(TransportError::ErrorResp(_) | TransportError::NullResp), Some(pause)) => {
                    self.run(|| tokio::time::sleep(Duration::from_millis(pause)));
                }
                (Err(TransportError::ErrorResp(error)), None) => {
                    return Err(bad_response(&format!("{} ({})", error.message, error.code)));
                }
                (answer, _) => return Ok(answer?),
            }
        }
    }

    /// Calls a contract. Returns `None` if that reverts.
    fn call(&self, of: Account, data: &[u8], at: At) -> Result<Option<Bytes>, AnchorError> {
        let ask = |block: BlockId| {
            let request = request(Account::default(), of, data.to_vec());
            unless_reverted(self.run(|| self.evm.node.call(request.into()).block(block)))
        };
        match at {
            At::Latest => Ok(ask(BlockId::latest())?),
            At::Head(height) => self.ask_new(|| ask(height.into())),
            At::Final(height) => ask(height.into()).map_err(refusal_or_outage),
        }
    }

    /// Calls a view function. Returns `None` if that reverts, or returns something else.
    fn view<C: SolCall>(
        &self,
        of: Account,
        call: &C,
        at: At,
    ) -> Result<Option<C::Return>, AnchorError> {
        let output = self.call(of, &call.abi_encode(), at)?;
        Ok(output.and_then(|output| C::abi_decode_returns_validate(&output).ok()))
    }

    /// Returns the height and time of a block, if the provider has it.
    fn block_time(&self, which: BlockNumberOrTag) -> Result<Option<(u64, u64)>, AnchorError> {
        let block = self.run(|| self.evm.block(which))?;
        Ok(block.map(|block| (block.header.inner.number, block.header.inner.timestamp)))
    }

    /// Signs a call with a tip and a highest fee for each unit of gas.
    fn sign(
        &self,
        call: &Call,
        gas: u64,
        nonce: u64,
        (tip, fee): (u128, u128),
    ) -> Result<Prepared, AnchorError> {
        let (to, data) = self.encode(call);
        let transaction = TxEip1559 {
            chain_id: self.chain_id(),
            nonce,
            max_priority_fee_per_gas: tip,
            max_fee_per_gas: fee,
            gas_limit: gas,
            to: TxKind::Call(to.0.into()),
            value: coins_of(call),
            input: data.into(),
            ..TxEip1559::default()
        };
        let key = self.evm.key()?;
        self.run(|| self.evm.sign(key, transaction))
    }

    /// Returns a prize's state in a block, without its finality.
    fn holdings_at(
        &self,
        prize: Account,
        terms: &Terms,
        at: At,
    ) -> Result<Option<Holdings>, AnchorError> {
        let Some(progress) = self.view(prize, &abi::progressCall {}, at)? else {
            return Ok(None);
        };
        let asked = source::balanceOfCall { owner: prize.0.into() };
        let balance = self.view(terms.token, &asked, at)?;
        Ok(Some(Holdings {
            ends_at: progress.endTime.to(),
            paid: progress.paidTotal.to(),
            balance: balance.unwrap_or_default().saturating_to(),
            is_balance_unknown: balance.is_none(),
            accepted: progress.acceptedSeats,
            ..Holdings::default()
        }))
    }

    /// Returns whether the block in which a fact was first seen has become final. This serves
    /// endpoints that have dropped the state of the final block.
    fn has_become_final(
        &self,
        fact: (Account, &'static str),
        head: &Head,
    ) -> Result<bool, AnchorError> {
        let hash_at = |height| self.run(|| self.evm.hash_at(height));
        let mut all = self.sightings.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(&(height, hash)) = all.get(&fact)
            && hash.is_some()
            && hash_at(height)? == hash
        {
            return Ok(height <= head.final_height);
        }
        all.insert(fact, (head.height, hash_at(head.height)?));
        Ok(false)
    }
}

impl Escrows for EvmEscrows {
    fn account(&self) -> Account {
        Account(self.evm.key().map_or_default(key::EvmKey::address))
    }

    fn head(&self) -> Result<Head, AnchorError> {
        self.run(|| self.evm.check_chain())?;
        let missing = || bad_response("a missing block");
        let (height, time) = self.block_time(BlockNumberOrTag::Latest)?.ok_or_else(missing)?;
        let (final_height, final_time) = match self.evm.settings.finality {
            EvmFinality::Finalized => {
                self.block_time(BlockNumberOrTag::Finalized)?.unwrap_or_default()
            }
            EvmFinality::Blocks(0) => (height, time),
            EvmFinality::Blocks(depth) => {
                self.block_time(height.saturating_sub(depth).into())?.ok_or_else(missing)?
            }
        };

        let account = self.account().0;
        let nonce = || self.evm.node.get_transaction_count(account.into()).number(height);
        Ok(Head {
            height,
            time,
            final_height: final_height.min(height),
            final_time: final_time.min(time),
            nonce: self.ask_new(|| self.run(nonce))?,
            coins: self.run(|| self.evm.balance(&account))?,
        })
    }

    fn terms(&self, prize: Account) -> Result<Option<Terms>, AnchorError> {
        // Both requests name one block, or a late server could make a new prize look like a fake.
        let height = self.run(|| self.evm.node.get_block_number())?;
        let code = || self.evm.node.get_code_at(prize.0.into()).number(height);
        if self.ask_new(|| self.run(code))?.is_empty() {
            return Ok(None);
        }
        let terms = self.view(prize, &abi::termsCall {}, At::Head(height))?.map(decode_terms);

        // Equal runtime code would prove nothing, because a constructor can approve a thief.
        let text = match terms.filter(|terms| self.address_of(terms) == prize) {
            Some(terms) if terms.chain_id == self.chain_id() => return Ok(Some(terms)),
            Some(terms) => format!("{prize} is a prize of chain {}", terms.chain_id),
            None => format!(
                "{prize} is not a Ganglion prize: its code and terms do not match its address"
            ),
        };
        Err(AnchorError::Mismatch(Reason::new(text)))
    }

    fn symbol(&self, token: Account) -> Result<Option<String>, AnchorError> {
        let output = self.call(token, &source::symbolCall {}.abi_encode(), At::Latest)?;
        Ok(output.and_then(|output| decode_symbol(&output)))
    }

    fn holdings(
        &self,
        prize: Account,
        terms: &Terms,
        head: &Head,
    ) -> Result<Holdings, AnchorError> {
        let now = self.holdings_at(prize, terms, At::Head(head.height))?;
        let now = now.ok_or_else(|| bad_response("the contract is not in the newest block"))?;
        let is_full = |holdings: &Holdings| holdings.shortfall(terms) == 0;

        // A quorum pays only once it has seen a final deposit, and what is final stays so.
        let mut final_deposits = self.final_deposits.lock().unwrap_or_else(PoisonError::into_inner);
        if now.paid > 0 || final_deposits.contains(&prize) {
            return Ok(Holdings { is_final: true, is_funded: is_full(&now), ..now });
        }

        let then = self.holdings_at(prize, terms, At::Final(head.final_height));
        let (is_final, was_full) = match &then {
            Ok(then) => (then.is_some(), then.as_ref().is_some_and(is_full)),
            Err(_) => (
                // Referees accept only a final contract.
                now.accepted.count_ones() >= terms.quorum.into()
                    || self.has_become_final((prize, "exists"), head)?,
                is_full(&now) && self.has_become_final((prize, "is full"), head)?,
            ),
        };
        if was_full {
            final_deposits.insert(prize);
        }
        let is_funded = is_full(&now) && was_full;
        let hides_finality = matches!(then, Err(AnchorError::Refused(_)));
        Ok(Holdings { is_final, is_funded, hides_finality, ..now })
    }

    fn standings(
        &self,
        prize: Account,
        head: &Head,
        seat: u8,
        of: &[(Coldkey, Account)],
    ) -> Result<Vec<Standing>, AnchorError> {
        let mut all = Vec::new();
        for part in of.chunks(STANDINGS_AT_ONCE) {
            let pairs =
                part.iter().map(|(key, to)| (B256::from(key.as_bytes()), Address::from(to.0)));
            let (coldkeys, to) = pairs.unzip();
            let found = self.view(
                prize,
                &abi::standingsCall { seat, coldkeys, to },
                At::Head(head.height),
            )?;
            let found = found.filter(|found| found.len() == part.len());

            let found = found.ok_or_else(|| bad_response("no standings of the prize"))?;
            all.extend(found.into_iter().map(|abi::Standing { paid, received, vote }| Standing {
                paid: paid.total.to(),
                serial: paid.serial,
                received: received.to(),
                vote: Vote {
                    to: Account(vote.to.into_array()),
                    serial: vote.serial,
                    total: vote.total.to(),
                },
            }));
        }
        Ok(all)
    }

    fn can_transfer(
        &self,
        token: Account,
        (from, to): (Account, Account),
        amount: u128,
    ) -> Result<bool, AnchorError> {
        let data =
            source::transferCall { to: to.0.into(), amount: U256::from(amount) }.abi_encode();
        let call =
            || self.evm.node.call(request(from, token, data).into()).block(BlockId::latest());
        let output = unless_reverted(self.run(call))?;
        // Some tokens return nothing.
        Ok(output.is_some_and(|output| output.is_empty() || output.starts_with(&true.abi_encode())))
    }

    fn transfer_gas(&self, token: Account, holder: Account) -> Result<Option<u64>, AnchorError> {
        // Anybody could give a fixed account some tokens, and so make the transfer look cheap.
        let to = Address::new(std::array::from_fn(|_| fastrand::u8(..)));
        let data = source::transferCall { to, amount: U256::ONE }.abi_encode();
        let request = request(holder, token, data);
        let estimate = || self.evm.node.estimate_gas(request.into()).block(BlockId::latest());
        match unless_reverted(self.run(estimate)).map_err(refusal_or_outage) {
            Err(AnchorError::Refused(_)) => Ok(None),
            answer => answer,
        }
    }

    fn estimate(&self, call: &Call) -> Result<Option<u64>, AnchorError> {
        let (to, data) = self.encode(call);
        let request = request(self.account(), to, data).value(coins_of(call));
        let estimate = || self.evm.node.estimate_gas(request.into()).block(BlockId::latest());
        Ok(unless_reverted(self.run(estimate))?)
    }

    fn fee(&self) -> Result<u128, AnchorError> {
        Ok(self.run(|| self.evm.choose_fees(None))?.1)
    }

    fn prepare(
        &self,
        call: &Call,
        gas: u64,
        nonce: u64,
        replaces: &[u8],
    ) -> Result<Prepared, AnchorError> {
        let fees = self.run(|| self.evm.choose_fees(key::fees(replaces)))?;
        self.sign(call, gas, nonce, fees)
    }

    fn submit(&self, prepared: &Prepared) -> Result<(), AnchorError> {
        self.run(|| self.evm.submit(prepared))
    }

    fn cost(&self, transactions: &[[u8; 32]]) -> Result<u128, AnchorError> {
        self.run(|| self.evm.cost(transactions))
    }
}

impl Sponsoring for EvmEscrows {
    fn chain_id(&self) -> u64 {
        self.evm.settings.chain_id
    }

    fn address_of(&self, terms: &Terms) -> Account {
        Account(FACTORY.create2_from_code(B256::ZERO, creation_code(terms)).into_array())
    }

    fn encode(&self, call: &Call) -> (Account, Vec<u8>) {
        let row = |(coldkey, Vote { to, serial, total }): &(Coldkey, Vote)| abi::Row {
            coldkey: coldkey.as_bytes().into(),
            vote: abi::Vote { to: to.0.into(), total: narrow(*total), serial: *serial },
        };
        match call {
            Call::Report(prize, seat, rows) => {
                let rows = rows.iter().map(row).collect();
                (*prize, abi::reportCall { seat: *seat, rows }.abi_encode())
            }
            Call::Refund(prize, token) => {
                (*prize, abi::refundCall { token: token.0.into() }.abi_encode())
            }
            Call::Stop(prize) => (*prize, abi::stopCall {}.abi_encode()),
            Call::Create(terms) => (
                Account(FACTORY.into_array()),
                [B256::ZERO.to_vec(), creation_code(terms)].concat(),
            ),
            Call::Coins(to, _) => (*to, Vec::new()),
        }
    }

    fn decimals(&self, token: Account) -> Result<Option<u8>, AnchorError> {
        self.view(token, &source::decimalsCall {}, At::Latest)
    }

    fn price(&self) -> Result<u128, AnchorError> {
        let base = self.run(|| self.evm.base_fee())?;
        Ok(base.saturating_add(self.run(|| self.evm.tip(base))?))
    }

    fn has_pending(&self) -> Result<bool, AnchorError> {
        let account = self.account().0;
        let nonce = |block| self.run(|| self.evm.nonce(&account, block));
        Ok(nonce(BlockId::pending())? > nonce(BlockId::latest())?)
    }

    fn prepare_withdrawal(
        &self,
        to: Account,
        coins: u128,
        gas: u64,
        nonce: u64,
    ) -> Result<Option<(Prepared, u128)>, AnchorError> {
        let (tip, fee) = self.run(|| self.evm.choose_fees(None))?;
        let amount = coins.saturating_sub(fee.saturating_mul(gas.into()));
        if amount == 0 {
            return Ok(None);
        }
        Ok(Some((self.sign(&Call::Coins(to, amount), gas, nonce, (tip, fee))?, amount)))
    }

    fn has_succeeded(&self, transaction: &[u8; 32]) -> Result<Option<bool>, AnchorError> {
        Ok(self.run(|| self.evm.receipt(transaction))?.map(|receipt| receipt.succeeded))
    }

    fn balance(&self, token: Option<Account>, of: Account) -> Result<u128, AnchorError> {
        let Some(token) = token else { return self.run(|| self.evm.balance(&of.0)) };
        let asked = source::balanceOfCall { owner: of.0.into() };
        Ok(self.view(token, &asked, At::Latest)?.unwrap_or_default().saturating_to())
    }
}

#[cfg(test)]
mod tests {
    use alloy::transports::TransportErrorKind;
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_refusal_shows_that_a_provider_lacks_old_state() {
        let answer = |code: i64| {
            let error = json!({"code": code, "message": "no"}).to_string();
            TransportError::ErrorResp(serde_json::from_str(&error).unwrap())
        };
        let http = |status| TransportErrorKind::http_error(status, String::new());
        let is_refusal = |error| matches!(refusal_or_outage(error), AnchorError::Refused(_));

        assert!([answer(-32_000), answer(-32_602), http(403)].into_iter().all(is_refusal));
        let timeout = TransportErrorKind::custom_str("timed out");
        assert!(![answer(-32_005), http(429), http(503), timeout].into_iter().any(is_refusal));
    }

    #[test]
    fn a_symbol_is_a_short_printable_string_or_32_bytes() {
        let decoded = |text: &str| decode_symbol(&text.to_owned().abi_encode());
        assert_eq!(decoded("<b>USDC</b>").as_deref(), Some("<b>USDC</b>"));
        assert_eq!(decode_symbol(&B256::right_padding_from(b"MKR").0).as_deref(), Some("MKR"));

        for text in ["", " ", "US\u{421}", "A\u{1b}[2J", "A\nB", &"A".repeat(33)] {
            assert_eq!(decoded(text), None, "{text:?}");
        }
        for output in [&[][..], &[0; 32], &[0xff; 32], &[0xff; 96]] {
            assert_eq!(decode_symbol(output), None);
        }
    }
}
