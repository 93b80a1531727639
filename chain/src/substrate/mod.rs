//! Anchors on a Substrate chain, signed with the node's hotkey.
//!
//! Nothing about a chain is compiled in: calls are encoded and responses decoded with the runtime's
//! metadata for the block in question. Finality is the chain's own: everything that this backend
//! reports as final is at or below the finalized head.
//!
//! ```text
//!   prepare   final block = birth of the era ── nonce, call, fee ──► signed bytes, valid for ERA blocks
//!   status    nonce used? ──► blocks of the era ──► an anchor of ours? ──► else: used for good or era over? ──► Dead
//! ```
//!
//! Transactions expire: once the last block of its era is finalized without it, a transaction can
//! never be included, so nothing has to be undone before another is created. An earlier replacement
//! reuses the nonce, so the runtime accepts only one of the two.
//!
//! # Deviations
//!
//! - The runtime sets the fee of a transaction on inclusion; `fee_max` is its estimate at the time of creation.
//! - A failed transaction consumes its nonce. Its status is [`Status::Dead`], and the next `prepare` reports the reason
//!   by querying the chain for the possible causes (paid commitments, registration, commitment space, balance).
//!
//! # Eras and nonces
//!
//! A transaction's era starts at the finalized block. It lasts 64 blocks, or twice the distance
//! from the finalized to the newest block if that is more, rounded up to a power of two and at most
//! 2,048. The transaction is dead once the last block of its era is final without it.
//!
//! A transaction takes the next nonce that the chain's node reports, above all transactions in
//! flight. A replacement reuses the nonce of the transaction that it replaces, as long as that one
//! is live, and raises the tip by an eighth of the fee. A transaction that waits for a lower nonce
//! which no transaction uses is not replaced; it dies with its era.

mod account;
mod blocks;
mod call;
mod client;
#[cfg(test)]
mod golden;
mod lookup;
pub(crate) mod metagraph;
#[cfg(test)]
mod mock_node;
mod policy;
#[cfg(test)]
mod policy_tests;
mod rate_limit;
mod refusal;
#[cfg(test)]
mod registry_tests;
mod signature;
mod state;
mod transport;
mod verify;

use std::fmt;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use ed25519_dalek::SigningKey;
use subxt::utils::AccountId32;

use ganglion_types::{CutId, Digest, Epoch, Hotkey, SubnetId, hex};

pub use call::Place;
pub use metagraph::RegistryReader;

use account::{Account, TxParams};
use client::{BlockClient, Chain, Head, Link};
use refusal::unreachable;

use crate::outbox::Block;
use crate::rpc::Endpoint;
use crate::search::Index;
use crate::{
    Anchor, AnchorError, AnchorPayload, Answer, ChainName, ChainPoint, CutHead, Effort, Found,
    Medium, Prepared, Publisher, Reason, Searched, Status, Survey, Verified, Wanted, limits,
};

/// Default lifetime of a transaction in blocks: 13 minutes at 12 s per block.
pub const ERA: u64 = 64;

/// Shortest era that Substrate can encode.
const ERA_MIN: u64 = 4;

/// Longest era used. A runtime needs the hash of the era's first block, and keeps at least 2,400
/// hashes.
const ERA_MAX: u64 = 2_048;

/// Settings of the Substrate backend.
#[derive(Clone)]
pub struct Settings {
    /// The RPC URL: `wss://`, or `ws://` on this machine.
    pub url: String,
    /// The expected genesis hash. An endpoint of another chain is refused.
    pub genesis: [u8; 32],
    /// How anchors are published.
    pub place: Place,
    /// Minimum lifetime of a transaction in blocks, usually [`ERA`]. It is rounded up to a power of
    /// two from 4 to 2,048.
    pub era: u64,
    /// Search depth below the finalized block. An older anchor is found only if it is already
    /// indexed or is its hotkey's current commitment.
    pub lookback: u64,
}

impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Settings")
            .field("url", &Endpoint::new(&self.url))
            .field("genesis", &self.genesis)
            .field("place", &self.place)
            .field("era", &self.era)
            .field("lookback", &self.lookback)
            .finish()
    }
}

/// The anchor backend for Substrate chains.
#[derive(Debug)]
pub struct Substrate {
    name: ChainName,
    publisher: Option<Publisher>,
    account: Option<Account>,
    place: Place,
    era: u64,
    link: Link,
    lookback: u64,
    index: tokio::sync::Mutex<Index>,
    /// Whether this process has submitted a transaction. It affects only the order in which blocks
    /// are scanned.
    has_submitted: AtomicBool,
}

impl Substrate {
    /// Creates a backend without connecting. It is read-only without a key.
    ///
    /// # Errors
    /// [`AnchorError::Refused`] if the URL is invalid, or is remote and unencrypted.
    pub fn new(settings: &Settings, key: Option<SigningKey>) -> Result<Self, AnchorError> {
        let place = match settings.place {
            Place::Remark => "remark".to_owned(),
            Place::Commitment { netuid } => format!("commitment:{netuid}"),
            Place::Both { netuid } => format!("both:{netuid}"),
        };
        let name = format!("substrate:0x{}:{place}", hex(&settings.genesis));
        let name = ChainName::new(&name).ok_or_else(|| AnchorError::Refused(Reason::new(&name)))?;
        let account = key.map(Account::new);
        Ok(Self {
            name,
            publisher: account
                .as_ref()
                .and_then(|account| Publisher::new(account.hotkey().as_bytes())),
            account,
            place: settings.place,
            era: settings.era,
            link: Link::new(&settings.url, settings.genesis)?,
            lookback: settings.lookback.min(limits::LOOKBACK_BLOCKS),
            index: Index::default().into(),
            has_submitted: AtomicBool::new(false),
        })
    }

    /// Sets how long a rate-limited request is retried before the error is returned. Default: 20 s.
    #[must_use]
    pub fn with_patience(self, patience: Duration) -> Self {
        self.link.set_retry_timeout(patience);
        self
    }

    /// Keeps the blocks that were searched, and their anchors, in `medium` across restarts.
    #[must_use]
    pub fn with_index(self, medium: Box<dyn Medium>) -> Self {
        Self { index: Index::open(medium).into(), ..self }
    }

    /// Limits searches to the `wanted` anchors. Only Ganglion's own crates use this.
    #[must_use]
    pub fn only(mut self, wanted: Wanted) -> Self {
        self.index = Index::only(wanted).into();
        self
    }

    fn hotkey(&self) -> Option<Hotkey> {
        self.account.as_ref().map(Account::hotkey)
    }

    async fn prepare_transaction(
        &self,
        payload: &AnchorPayload,
        replaces: &[Prepared],
        used: Option<u64>,
    ) -> Result<Prepared, AnchorError> {
        let refused = |text: &str| AnchorError::Refused(Reason::new(text));
        let account = self.account.as_ref().ok_or_else(|| refused("no key is set"))?;
        let chain = self.link.chain().await?;

        // A replacement needs fresh heads, because its nonce may just have been used.
        let heads =
            if replaces.is_empty() { chain.recent_heads().await } else { chain.heads().await };
        let (finalized, best): (Head, Head) =
            heads.map(|heads| (heads.finalized.into(), heads.best.into()))?;
        let at = chain.at(best).await?;
        if let Some((pallet, call)) = self.place.missing(at.metadata_ref()) {
            return Err(refused(&format!("the chain's runtime has no call {pallet}.{call}")));
        }

        let hotkey = account.hotkey();
        state::check_rate_limit(&at, self.place, hotkey).await?;
        let slot = self.choose_nonce(&chain, (finalized, &at), hotkey, (replaces, used)).await?;

        let call = call::anchor(self.place, payload);
        let era = era(self.era, best.height.saturating_sub(finalized.height));
        let sign = |tip: u128| {
            let params = TxParams { nonce: slot.nonce, tip, mortal: Some((era, finalized)) };
            account::signable(&at, &call, params)
                .and_then(|mut signable| signable.sign(account))
                .map_err(|error| unreachable(&error))
        };
        let mut signed = sign(0)?;
        let fee = signed.partial_fee_estimate().await.map_err(|error| unreachable(&error))?;
        // On chains that prioritize by tip, any higher tip replaces the pooled transaction.
        let tip = (fee.max(8) / 8).saturating_mul(slot.displaces);
        if tip > 0 {
            signed = sign(tip)?;
        }

        let need = fee.saturating_add(tip);
        let have = state::balance(&at, hotkey).await?;
        if have < need {
            return Err(AnchorError::Funds { have, need });
        }
        Ok(Prepared {
            id: signed.hash().0,
            nonce: slot.nonce,
            expires: Some(finalized.height.saturating_add(era).saturating_sub(1)),
            fee_max: need,
            bytes: signed.into_encoded(),
        })
    }

    /// Fetches the account's nonces, and chooses one for a new transaction.
    async fn choose_nonce(
        &self,
        chain: &Chain,
        (finalized, best): (Head, &BlockClient),
        hotkey: Hotkey,
        (replaces, used): (&[Prepared], Option<u64>),
    ) -> Result<NonceSlot, AnchorError> {
        // A first transaction needs only `next`, which is never below `settled` or `newest`.
        let mut settled = 0;
        let mut newest = 0;
        if !replaces.is_empty() {
            settled = state::nonce(&chain.at(finalized).await?, hotkey).await?;
            newest = state::nonce(best, hotkey).await?;
        }
        let account = AccountId32(*hotkey.as_bytes());
        let next = chain.rpc.system_account_next_index(&account);
        let next = next.await.map_err(|error| unreachable(&error))?;
        choose_nonce((replaces, used), (finalized.height, settled), newest, next)
    }

    async fn submit_transaction(&self, prepared: &Prepared) -> Result<(), AnchorError> {
        let chain = self.link.chain().await?;
        let Err(error) = chain.rpc.author_submit_extrinsic(&prepared.bytes).await else {
            self.has_submitted.store(true, Ordering::Relaxed);
            return Ok(());
        };
        match refusal::submission(error, prepared.fee_max) {
            Err(AnchorError::Funds { need, .. }) => {
                let at = chain.at(chain.heads().await?.best.into()).await?;
                let have = match self.hotkey() {
                    Some(hotkey) => state::balance(&at, hotkey).await?,
                    None => 0,
                };
                Err(AnchorError::Funds { have, need })
            }
            result => result,
        }
    }

    async fn read_survey(&self) -> Result<Survey, AnchorError> {
        let chain = self.link.chain().await?;
        let heads = chain.recent_heads().await?;
        let finalized = heads.finalized;
        let best = heads.best;
        let at = chain.at(best.into()).await?;

        let mut balance = None;
        let mut price = 0;
        let missing = self.place.missing(at.metadata_ref());
        let mut warning = missing.map(|(pallet, call)| {
            Reason::new(format!("the chain's runtime has no call {pallet}.{call}"))
        });
        if let (Some(account), None) = (&self.account, missing) {
            balance = Some(state::balance(&at, account.hotkey()).await?);
            price = self.price(&at, account).await?;
            if let Err(error) = state::check_permission(&at, self.place, account.hotkey()).await {
                warning = Some(Reason::new(error.to_string()));
            }
        }

        Ok(Survey {
            height: best.height,
            finalized: finalized.height,
            balance,
            price,
            unit: state::unit(&chain).await,
            warning: warning.or_else(|| self.index.try_lock().ok()?.failure()),
        })
    }

    /// Estimates the current fee for an anchor, using a dummy transaction that is never submitted.
    async fn price(&self, at: &BlockClient, account: &Account) -> Result<u128, AnchorError> {
        let cut = CutId::default();
        let head = CutHead {
            subnet: SubnetId::default(),
            epoch: Epoch::GENESIS.next(),
            cut,
            result_root: Digest::ZERO,
            next_committee_root: Digest::ZERO,
        };
        let payload = AnchorPayload::new(&[cut], &head)
            .map_err(|error| AnchorError::Refused(Reason::new(error.to_string())))?;
        let call = call::anchor(self.place, &payload);
        let params = TxParams { nonce: 0, tip: 0, mortal: None };
        let signed = account::signable(at, &call, params)
            .and_then(|mut signable| signable.sign(account))
            .map_err(|error| unreachable(&error))?;
        signed.partial_fee_estimate().await.map_err(|error| unreachable(&error))
    }
}

/// The nonce chosen for a new transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct NonceSlot {
    nonce: u64,
    /// The number of earlier transactions with this nonce that may still be in the pool.
    displaces: u128,
}

/// Chooses the nonce of a new transaction.
///
/// `settled` is the account's nonce at the finalized block, `newest` at the best block, and `next`
/// also counts the pool. `used` is the highest nonce in flight for other payloads, which stays
/// reserved even if a reorganisation has just freed it.
///
/// # Errors
/// [`AnchorError::Stale`] if one of `replaces` may just have been included, since a new transaction
/// could duplicate it. The same error is returned if they wait for an unused lower nonce: they must
/// expire, and a replacement would only prolong the wait.
fn choose_nonce(
    (replaces, used): (&[Prepared], Option<u64>),
    (finalized, settled): (u64, u64),
    newest: u64,
    next: u64,
) -> Result<NonceSlot, AnchorError> {
    let alive: Vec<&Prepared> =
        replaces.iter().filter(|attempt| is_alive(attempt, finalized, settled)).collect();
    let Some(lowest) = alive.iter().map(|attempt| attempt.nonce).min() else {
        let above = used.map_or(0, |used| used.saturating_add(1));
        return Ok(NonceSlot { nonce: next.max(newest).max(above), displaces: 0 });
    };

    if newest > lowest {
        let text = format!("nonce {lowest} was used in a block that is not final yet");
        return Err(AnchorError::Stale(Reason::new(text)));
    }
    if next < lowest && used.is_none_or(|used| used < next) {
        let text = format!("nonce {next} is missing before {lowest}");
        return Err(AnchorError::Stale(Reason::new(text)));
    }

    // All live attempts must share one nonce, so that the runtime includes only one.
    let displaces = alive.iter().filter(|attempt| attempt.nonce == lowest).count();
    if displaces != alive.len() {
        let text = "transactions with several nonces are pending for one anchor";
        return Err(AnchorError::Stale(Reason::new(text)));
    }
    Ok(NonceSlot { nonce: lowest, displaces: u128::try_from(displaces).unwrap_or(u128::MAX) })
}

/// Returns whether a transaction can still be included: at the finalized block, its nonce is unused
/// and its era has not ended.
fn is_alive(prepared: &Prepared, finalized: u64, settled: u64) -> bool {
    prepared.nonce >= settled && prepared.expires.is_none_or(|expires| expires > finalized)
}

/// Returns the era length for a transaction whose era starts at the finalized block, `lag` blocks
/// behind the best. It covers both `requested` and twice the lag, up to `ERA_MAX`.
fn era(requested: u64, lag: u64) -> u64 {
    let blocks = lag.saturating_mul(2).max(requested);
    blocks.checked_next_power_of_two().unwrap_or(ERA_MAX).clamp(ERA_MIN, ERA_MAX)
}

impl Anchor for Substrate {
    fn chain(&self) -> &ChainName {
        &self.name
    }

    fn publisher(&self) -> Option<&Publisher> {
        self.publisher.as_ref()
    }

    fn prepare<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        replaces: &'a [Prepared],
        used: Option<u64>,
    ) -> Answer<'a, Prepared> {
        Box::pin(self.prepare_transaction(payload, replaces, used))
    }

    fn submit<'a>(&'a self, prepared: &'a Prepared) -> Answer<'a, ()> {
        Box::pin(self.submit_transaction(prepared))
    }

    fn status<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        attempts: &'a [Prepared],
    ) -> Answer<'a, Status> {
        Box::pin(self.read_status(payload, attempts))
    }

    fn find(&self, subnet: SubnetId, epochs: RangeInclusive<Epoch>) -> Answer<'_, Vec<Found>> {
        let searched = self.search_blocks(subnet, epochs, lookup::FULL_SEARCH);
        Box::pin(async { Ok(searched.await?.found) })
    }

    fn search(
        &self,
        subnet: SubnetId,
        epochs: RangeInclusive<Epoch>,
        effort: Effort,
    ) -> Answer<'_, Searched> {
        Box::pin(self.search_blocks(subnet, epochs, effort.into()))
    }

    fn block_up_to(&self, height: u64) -> Answer<'_, Option<Block>> {
        // Headers have no time, so a shorter chain says nothing.
        Box::pin(async move {
            let hash = self.link.chain().await?.hash_at(height).await?;
            Ok(hash.map(|hash| Block { height, hash: hash.0, time: u64::MAX }))
        })
    }

    fn is_rate_limited(&self) -> bool {
        self.link.is_rate_limited()
    }

    fn verify<'a>(
        &'a self,
        payload: &'a AnchorPayload,
        point: &'a ChainPoint,
    ) -> Answer<'a, Verified> {
        Box::pin(verify::verify(&self.link, payload, point))
    }

    fn cost<'a>(&'a self, transactions: &'a [[u8; 32]]) -> Answer<'a, u128> {
        Box::pin(self.total_fees(transactions))
    }

    fn survey(&self) -> Answer<'_, Survey> {
        Box::pin(self.read_survey())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn transaction(nonce: u64, expires: u64) -> Prepared {
        Prepared { id: [0; 32], nonce, expires: Some(expires), fee_max: 1, bytes: vec![1] }
    }

    #[test]
    fn a_transaction_lives_until_its_nonce_is_used_or_its_era_is_over_in_a_final_block() {
        let attempt = transaction(5, 163);
        for (finalized, settled, alive) in
            [(100, 5, true), (162, 5, true), (163, 5, false), (100, 6, false), (100, 4, true)]
        {
            assert_eq!(is_alive(&attempt, finalized, settled), alive, "{finalized} {settled}");
        }
        assert!(is_alive(&Prepared { expires: None, ..attempt }, u64::MAX, 5));
    }

    #[test]
    fn replacement_reuses_the_nonce_only_of_live_transactions() {
        let low = transaction(5, 163);
        let high = transaction(6, 163);
        let choose = |replaces: &[Prepared], finalized, newest, next| {
            choose_nonce((replaces, None), finalized, newest, next).map_err(|error| error.kind())
        };
        let attempt = std::slice::from_ref(&low);
        let free = |nonce| Ok(NonceSlot { nonce, displaces: 0 });
        assert_eq!(choose(&[], (100, 5), 5, 5), free(5));
        // Two transactions of this account are already in the pool.
        assert_eq!(choose(&[], (100, 5), 5, 7), free(7));
        assert_eq!(choose(attempt, (163, 5), 5, 5), free(5));
        assert_eq!(choose(attempt, (100, 6), 6, 6), free(6));
        let both = [low.clone(), low.clone()];
        assert_eq!(choose(&both, (100, 5), 5, 6), Ok(NonceSlot { nonce: 5, displaces: 2 }));
        // The nonce was used in a non-final block, possibly by this anchor.
        assert_eq!(choose(attempt, (100, 5), 6, 6), Err("stale"));
        assert_eq!(choose(&[low.clone(), high.clone()], (100, 5), 5, 7), Err("stale"));
        // No transaction uses the preceding nonce.
        let alone = std::slice::from_ref(&high);
        assert_eq!(choose(alone, (100, 5), 5, 5), Err("stale"));
        let choose = |replaces, used| choose_nonce((replaces, Some(used)), (100, 5), 5, 5);
        assert_eq!(choose(alone, 5), Ok(NonceSlot { nonce: 6, displaces: 1 }));
        // A nonce that a reorganisation freed stays reserved for its payload.
        assert_eq!(choose(&[], 7), Ok(NonceSlot { nonce: 8, displaces: 0 }));
        assert_eq!(choose(&[], 4), Ok(NonceSlot { nonce: 5, displaces: 0 }));
    }

    #[test]
    fn era_covers_twice_the_finality_lag() {
        for (lag, blocks) in
            [(0, 64), (3, 64), (32, 64), (33, 128), (500, 1_024), (u64::MAX, 2_048)]
        {
            assert_eq!(era(ERA, lag), blocks, "{lag}");
        }
        assert_eq!((era(0, 0), era(8, 1), era(9, 1), era(u64::MAX, 0)), (4, 8, 16, 2_048));
    }
}
