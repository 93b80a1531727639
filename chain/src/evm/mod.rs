//! Anchors in the `GanglionAnchor` contract on an EVM chain.
//!
//! ```text
//! prepare   fees of the newest block, gas estimate, nonce given or next; signed, not sent
//! status    receipt, else what the contract states at the newest block; else the account's nonces
//! search    logs of the contract, newest first, in ranges that the endpoint accepts
//! verify    receipt or the block's logs, the sender, block hash at its height, final height
//! ```
//!
//! A block is final when the chain's node reports it as `finalized`, or at a configured depth.
//!
//! Alloy supplies the types, contract bindings and signing, because a hand-written encoding would
//! get no outside review. Nonces and fees are never cached, since a cached nonce conflicts with a
//! restarted outbox. Alloy adds many crates to the build, which is why chains are a feature.

mod contract;
mod key;
mod logs;
pub(crate) mod prize;
mod range;
mod reads;
mod sender;
mod status;
mod transport;
mod unit;

use std::collections::VecDeque;
use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use alloy::consensus::TxEip1559;
use alloy::eips::BlockId;
use alloy::network::AnyNetwork;
use alloy::primitives::{Address as Account, TxKind};
use alloy::providers::{Provider as _, RootProvider};
use alloy::rpc::client::RpcClient;
use alloy::rpc::types::{TransactionInput, TransactionRequest};
use alloy::transports::TransportError;

use ganglion_types::Epoch;

pub use key::{Address, EvmKey};
pub use transport::is_open;

use crate::outbox::Block;
use crate::rpc::Endpoint;
use crate::search::{BlockRef, Index};
use crate::{
    AnchorError, AnchorPayload, Answer, ChainName, ChainPoint, Effort, Found, Medium, Prepared,
    Publisher, Reason, Searched, Status, Survey, Verified, Wanted,
};
use range::LogRange;
use transport::Transport;

/// How long the chain id and contract code checks are cached while the endpoint is rate-limited.
const CHECK_CACHE_TIME: Duration = Duration::from_secs(600);

/// Minimum gas limit for an anchor. One epoch uses about 51,000 gas and a range about 73,000.
const GAS_MIN: u64 = 90_000;

/// When a block counts as final.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EvmFinality {
    /// When the chain's node reports it as `finalized`.
    Finalized,
    /// When this many blocks follow it. Use this for chains without the `finalized` tag.
    Blocks(u64),
}

/// Settings of the EVM backend.
#[derive(Clone, PartialEq, Eq)]
pub struct EvmSettings {
    /// The RPC URL, `https://…` or `http://…`.
    pub rpc: String,
    /// The expected chain id. An endpoint of another chain is refused.
    pub chain_id: u64,
    /// The address of the anchor contract.
    pub contract: Address,
    /// The contract's deployment height, below which no search goes. With 0, the whole chain is
    /// searched.
    pub from_block: u64,
    /// The maximum fee per gas, in wei.
    pub fee_cap: u128,
    /// The rule for when a block counts as final.
    pub finality: EvmFinality,
}

impl fmt::Debug for EvmSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EvmSettings")
            .field("rpc", &Endpoint::new(&self.rpc))
            .field("chain_id", &self.chain_id)
            .field("contract", &self.contract)
            .field("from_block", &self.from_block)
            .field("fee_cap", &self.fee_cap)
            .field("finality", &self.finality)
            .finish()
    }
}

/// The anchor backend for EVM chains.
#[derive(Debug)]
pub struct Evm {
    settings: EvmSettings,
    contract: Account,
    /// A provider without alloy's fillers. The backend and the outbox choose nonces, fees and gas,
    /// which must not be cached.
    node: RootProvider<AnyNetwork>,
    name: ChainName,
    account: Option<(EvmKey, Publisher)>,
    transport: Transport,
    /// Lowest tip per unit of gas, wei.
    tip_floor: u128,
    /// The index of `search`.
    search_index: tokio::sync::Mutex<Index>,
    /// The index of `find`, which has final blocks only.
    final_index: tokio::sync::Mutex<Index>,
    cache: Mutex<EndpointCache>,
}

/// Cached facts about the endpoint, which save requests.
#[derive(Debug)]
struct EndpointCache {
    range: LogRange,
    chain_checked: Option<Instant>,
    code_checked: Option<Instant>,
    finalized: Option<(Instant, BlockRef)>,
    /// A nonce of the account, and a height at which it had been used.
    nonce_used: Option<(u64, u64)>,
    /// The oldest anchor that is known to be its publisher's transaction.
    first_sent: Option<ChainPoint>,
    /// The senders of earlier anchors, which would cost two requests in every search.
    senders: VecDeque<((ChainPoint, Publisher, AnchorPayload), sender::Sender)>,
}

impl Evm {
    /// Creates a backend, which is read-only without a key. No request is made, so the chain may be
    /// down.
    ///
    /// # Errors
    /// [`AnchorError::Refused`] if the RPC URL or a proxy variable is invalid.
    pub fn new(settings: EvmSettings, key: Option<EvmKey>) -> Result<Self, AnchorError> {
        let transport = Transport::new(&settings.rpc)?;
        Self::with_transport(transport, settings, key)
    }

    /// Creates a backend for tests that replays `answers`, one response body per request, and then
    /// fails. The RPC URL in `settings` is ignored.
    ///
    /// # Errors
    /// See [`Self::new`].
    pub fn recorded(
        settings: EvmSettings,
        key: Option<EvmKey>,
        answers: Vec<Vec<u8>>,
    ) -> Result<Self, AnchorError> {
        Self::with_transport(Transport::recorded(answers), settings, key)
    }

    fn with_transport(
        transport: Transport,
        settings: EvmSettings,
        key: Option<EvmKey>,
    ) -> Result<Self, AnchorError> {
        let contract = Account::from(settings.contract);
        // Outbox files store this name, so its lowercase format must never change.
        let name = format!("evm:{}:{contract:#x}", settings.chain_id);
        let name = ChainName::new(&name).ok_or_else(|| {
            AnchorError::Refused(Reason::new("cannot derive a name for this chain"))
        })?;

        let account = key.and_then(|key| {
            let publisher = Publisher::new(&key.address())?;
            Some((key, publisher))
        });
        let cache = EndpointCache {
            range: LogRange::new(0),
            chain_checked: None,
            code_checked: None,
            finalized: None,
            nonce_used: None,
            first_sent: None,
            senders: VecDeque::new(),
        };

        Ok(Self {
            settings,
            contract,
            node: RootProvider::new(RpcClient::new(transport.clone(), false)),
            name,
            account,
            transport,
            tip_floor: 0,
            search_index: Index::default().into(),
            final_index: Index::default().into(),
            cache: cache.into(),
        })
    }

    /// Tips at least `wei` per unit of gas, even if the chain's node suggests less. Default: 0.
    #[must_use]
    pub const fn with_tip_floor(mut self, wei: u128) -> Self {
        self.tip_floor = wei;
        self
    }

    /// Sets how long a rate-limited request is retried before the error is returned. Default: 5 s.
    #[must_use]
    pub fn with_patience(self, patience: Duration) -> Self {
        self.transport.throttle().set_retry_timeout(patience);
        self
    }

    /// Keeps the progress of [`Anchor::search`](crate::Anchor::search) in `medium`, across
    /// restarts.
    #[must_use]
    pub fn with_index(mut self, medium: Box<dyn Medium>) -> Self {
        self.open_index(Index::open(medium));
        self
    }

    /// Limits searches to the `wanted` anchors. Only Ganglion's own crates use this.
    #[must_use]
    pub fn only(mut self, wanted: Wanted) -> Self {
        self.search_index = Index::only(wanted).into();
        self
    }

    fn cache(&self) -> MutexGuard<'_, EndpointCache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns whether a check that passed at `checked` may be skipped now.
    fn is_current(&self, checked: Option<Instant>) -> bool {
        self.transport.throttle().is_limited()
            && checked.is_some_and(|at| at.elapsed() < CHECK_CACHE_TIME)
    }

    fn key(&self) -> Result<&EvmKey, AnchorError> {
        let none = || AnchorError::Refused(Reason::new("no key is set: the chain is read-only"));
        self.account.as_ref().map(|(key, _)| key).ok_or_else(none)
    }

    /// Checks the chain id and the contract's code. This runs before any fee is paid.
    async fn check(&self) -> Result<(), AnchorError> {
        self.check_chain().await?;
        self.check_code().await
    }

    async fn check_code(&self) -> Result<(), AnchorError> {
        if self.is_current(self.cache().code_checked) {
            return Ok(());
        }
        let code = self.node.get_code_at(self.contract).latest().await?;
        if contract::code("runtime").is_none_or(|own| own != code) {
            let text = format!(
                "the address {:#x} has {}, not the contract of this version",
                self.contract,
                if code.is_empty() { "nothing" } else { "another contract" }
            );
            return Err(AnchorError::Refused(Reason::new(text)));
        }
        self.cache().code_checked = Some(Instant::now());
        Ok(())
    }

    async fn check_chain(&self) -> Result<(), AnchorError> {
        if self.is_current(self.cache().chain_checked) {
            return Ok(());
        }
        let found = self.node.get_chain_id().await?;
        if found == self.settings.chain_id {
            self.cache().chain_checked = Some(Instant::now());
            return Ok(());
        }
        let expected = self.settings.chain_id.to_string();
        let found = found.to_string();
        Err(AnchorError::WrongChain { expected, found })
    }

    /// Returns the tip that the chain's node suggests, but at least the configured floor.
    async fn tip(&self, base: u128) -> Result<u128, AnchorError> {
        let suggested = match self.node.get_max_priority_fee_per_gas().await {
            // Older nodes suggest only a total gas price.
            Err(TransportError::ErrorResp(_)) => {
                self.node.get_gas_price().await?.saturating_sub(base)
            }
            tip => tip?,
        };
        Ok(suggested.max(self.tip_floor))
    }

    /// Returns the tip and the maximum fee per gas for prompt inclusion. For a replacement, both
    /// exceed `before` by an eighth.
    async fn choose_fees(&self, before: Option<(u128, u128)>) -> Result<(u128, u128), AnchorError> {
        let base = self.base_fee().await?;
        let tip = self.tip(base).await?;
        let bump = |bid: u128| bid.saturating_add(bid / 8).saturating_add(1);
        let (old_tip, old_fee) = before.map_or((0, 0), |(tip, fee)| (bump(tip), bump(fee)));
        let tip = tip.max(old_tip);
        let minimum = base.saturating_add(tip).max(old_fee);
        let cap = self.settings.fee_cap;
        if minimum > cap {
            return Err(AnchorError::FeeCap { need: minimum, cap });
        }
        // Twice the base fee covers its growth over six full blocks.
        let fee = base.saturating_mul(2).saturating_add(tip).max(old_fee).min(cap);
        Ok((tip, fee))
    }

    async fn prepare(
        &self,
        payload: &AnchorPayload,
        replaces: &[Prepared],
        used: Option<u64>,
    ) -> Result<Prepared, AnchorError> {
        let key = self.key()?;
        self.check().await?;

        let call = contract::encode_anchor(payload);
        let before = replaces.iter().filter_map(|old| key::fees(&old.bytes)).max();
        let gas = self.gas_limit(key, payload, &call).await?;
        let (tip, fee) = self.choose_fees(before).await?;

        // A replacement keeps the nonce, so that at most one of the attempts is included.
        let nonce = match replaces.last() {
            Some(old) => old.nonce,
            None => {
                let next = self.nonce(&key.address(), BlockId::latest()).await?;
                next.max(used.map_or(0, |used| used.saturating_add(1)))
            }
        };

        let transaction = TxEip1559 {
            chain_id: self.settings.chain_id,
            nonce,
            max_priority_fee_per_gas: tip,
            max_fee_per_gas: fee,
            gas_limit: gas,
            to: TxKind::Call(self.contract),
            input: call.into(),
            ..TxEip1559::default()
        };
        self.sign(key, transaction).await
    }

    /// Signs a transaction after checking that the account can pay its maximum fee.
    async fn sign(&self, key: &EvmKey, transaction: TxEip1559) -> Result<Prepared, AnchorError> {
        let need = transaction.max_fee_per_gas.saturating_mul(u128::from(transaction.gas_limit));
        let have = self.balance(&key.address()).await?;
        if have < need {
            return Err(AnchorError::Funds { have, need });
        }
        let nonce = transaction.nonce;
        let unsigned = || AnchorError::Refused(Reason::new("signing with the key failed"));
        let (bytes, id) = key.sign(transaction).ok_or_else(unsigned)?;
        Ok(Prepared { id, nonce, expires: None, fee_max: need, bytes })
    }

    /// Estimates the gas limit and adds a quarter, since unused gas is not charged.
    ///
    /// The estimate must use the latest block. In the pending block, this account's earlier
    /// transaction would make the call a cheap duplicate, and the limit too low.
    async fn gas_limit(
        &self,
        key: &EvmKey,
        payload: &AnchorPayload,
        call: &[u8],
    ) -> Result<u64, AnchorError> {
        let estimate =
            TransactionRequest { from: Some(key.address().into()), ..self.request(call) };
        match self.node.estimate_gas(estimate.into()).block(BlockId::latest()).await {
            Ok(gas) => Ok(gas.saturating_add(gas / 4).max(GAS_MIN)),
            Err(TransportError::ErrorResp(rpc_error))
                if rpc_error.as_decoded_error::<contract::Conflict>().is_some() =>
            {
                Err(self.conflict(payload).await)
            }
            Err(TransportError::ErrorResp(rpc_error)) if rpc_error.code == 3 => {
                Err(AnchorError::Refused(Reason::new(rpc_error.message)))
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Builds a contract call for simulation. It sets both `input` and `data`, because nodes differ
    /// in which they read.
    fn request(&self, call: &[u8]) -> TransactionRequest {
        let input = TransactionInput::both(call.to_vec().into());
        TransactionRequest { to: Some(TxKind::Call(self.contract)), input, ..Default::default() }
    }

    async fn submit(&self, prepared: &Prepared) -> Result<(), AnchorError> {
        let refused = match self.node.send_raw_transaction(&prepared.bytes).await {
            Ok(_) => return Ok(()),
            Err(TransportError::ErrorResp(refused)) => refused,
            Err(error) => return Err(error.into()),
        };

        let message = refused.message.to_lowercase();
        let mentions = |any: &[&str]| any.iter().any(|words| message.contains(words));
        let reason = Reason::new(format!("{} ({})", refused.message, refused.code));
        if mentions(&["already known", "already imported", "known transaction", "already exists"]) {
            return Ok(());
        }

        Err(if mentions(&["nonce too low", "nonce is too low", "invalid nonce"]) {
            AnchorError::Stale(reason)
        } else if mentions(&[
            "underpriced",
            "less than block base fee",
            "fee too low",
            "replacement",
        ]) {
            AnchorError::Underpriced(reason)
        } else if mentions(&["insufficient funds"]) {
            let have = self.balance(&self.key()?.address()).await?;
            AnchorError::Funds { have, need: prepared.fee_max }
        } else if refused.code == -32005
            || mentions(&["pool is full", "txpool is full", "rate limit"])
        {
            AnchorError::RateLimited { wait: None, reason }
        } else if mentions(&["gas limit", "intrinsic gas", "chain id", "not supported"]) {
            AnchorError::Refused(reason)
        } else {
            // For an unknown error, `Stale` makes the outbox query the chain's state.
            AnchorError::Stale(reason)
        })
    }

    async fn survey(&self) -> Result<Survey, AnchorError> {
        self.check_chain().await?;
        let (height, finalized) = self.heights().await?;
        let base = self.base_fee().await?;
        let fee = base.saturating_mul(2).saturating_add(self.tip(base).await?);
        let balance = match &self.account {
            Some((key, _)) => Some(self.balance(&key.address()).await?),
            None => None,
        };
        let warning = match self.check_code().await {
            Ok(()) => self.search_index.try_lock().ok().and_then(|index| index.failure()),
            Err(error) => Some(Reason::new(error.to_string())),
        };
        let unit = unit::of(self.settings.chain_id);
        let price = fee.saturating_mul(u128::from(GAS_MIN));
        Ok(Survey { height, finalized, balance, price, unit, warning })
    }

    /// Deploys the contract, waits for its inclusion, and returns its address and block height.
    /// `settings.contract` is ignored.
    ///
    /// # Errors
    /// Fails if an RPC request fails, and with [`AnchorError::Unreachable`] if there is no receipt
    /// after `polls` polls at intervals of `pause`.
    pub async fn deploy(&self, polls: u32, pause: Duration) -> Result<(Address, u64), AnchorError> {
        let key = self.key()?;
        self.check_chain().await?;
        let code = contract::code("bytecode")
            .ok_or_else(|| AnchorError::Refused(Reason::new("the contract artifact is invalid")))?;

        let estimate = TransactionRequest {
            from: Some(key.address().into()),
            input: TransactionInput::both(code.clone()),
            ..Default::default()
        };
        let gas = self.node.estimate_gas(estimate.into()).block(BlockId::latest()).await;
        let gas = gas.map_err(AnchorError::from)?;

        let (tip, fee) = self.choose_fees(None).await?;
        let nonce = self.nonce(&key.address(), BlockId::latest()).await?;
        let transaction = TxEip1559 {
            chain_id: self.settings.chain_id,
            nonce,
            max_priority_fee_per_gas: tip,
            max_fee_per_gas: fee,
            gas_limit: gas.saturating_add(gas / 4),
            to: TxKind::Create,
            input: code,
            ..TxEip1559::default()
        };
        let prepared = self.sign(key, transaction).await?;

        let address = Account::from(key.address()).create(nonce).into_array();
        let uncertain = |cause: &str| {
            let id = ganglion_types::hex(&prepared.id);
            let address = ganglion_types::hex(&address);
            AnchorError::Unreachable(Reason::new(format!(
                "transaction 0x{id} may have deployed the contract at 0x{address}, or may still: {cause}"
            )))
        };

        // The transaction may have been accepted even if no response arrived.
        let mut cause = match self.submit(&prepared).await {
            Ok(()) => Reason::new("it is not in a block yet"),
            Err(AnchorError::Unreachable(cause)) => cause,
            Err(refused) => return Err(refused),
        };

        for _ in 0..polls {
            match self.receipt(&prepared.id).await {
                Ok(Some(receipt)) if receipt.succeeded => {
                    return Ok((address, receipt.point.height));
                }
                Ok(Some(_)) => {
                    let reason = Reason::new("the contract could not be deployed");
                    return Err(AnchorError::Refused(reason));
                }
                Ok(None) => tokio::time::sleep(pause).await,
                Err(error) => {
                    cause = Reason::new(error.to_string());
                    break;
                }
            }
        }
        Err(uncertain(cause.as_str()))
    }
}

impl crate::Anchor for Evm {
    fn chain(&self) -> &ChainName {
        &self.name
    }

    fn publisher(&self) -> Option<&Publisher> {
        self.account.as_ref().map(|(_, publisher)| publisher)
    }

    fn prepare<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        replaces: &'a [Prepared],
        used: Option<u64>,
    ) -> Answer<'a, Prepared> {
        Box::pin(self.prepare(payload, replaces, used))
    }

    fn submit<'a>(&'a self, prepared: &'a Prepared) -> Answer<'a, ()> {
        Box::pin(self.submit(prepared))
    }

    fn status<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        attempts: &'a [Prepared],
    ) -> Answer<'a, Status> {
        Box::pin(self.status(payload, attempts))
    }

    fn find(
        &self,
        subnet: ganglion_types::SubnetId,
        epochs: std::ops::RangeInclusive<Epoch>,
    ) -> Answer<'_, Vec<Found>> {
        Box::pin(self.find(subnet, epochs))
    }

    fn search(
        &self,
        subnet: ganglion_types::SubnetId,
        epochs: std::ops::RangeInclusive<Epoch>,
        effort: Effort,
    ) -> Answer<'_, Searched> {
        Box::pin(self.search_logs(subnet, epochs, effort))
    }

    fn block_up_to(&self, height: u64) -> Answer<'_, Option<Block>> {
        Box::pin(self.block_up_to(height))
    }

    fn is_rate_limited(&self) -> bool {
        self.transport.throttle().is_limited()
    }

    fn verify<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        point: &'a ChainPoint,
    ) -> Answer<'a, Verified> {
        Box::pin(self.verify(payload, point))
    }

    fn cost<'a>(&'a self, transactions: &'a [[u8; 32]]) -> Answer<'a, u128> {
        Box::pin(self.cost(transactions))
    }

    fn survey(&self) -> Answer<'_, Survey> {
        Box::pin(self.survey())
    }
}
