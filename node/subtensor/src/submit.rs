//! Authenticates an extrinsic: its signer, signature, expiry and nonce.

use std::cmp::Ordering;
use std::sync::MutexGuard;
use std::time::{Duration, Instant};

use crate::chain::{OUTAGE_GRACE, Transaction};
use crate::dispatch::{Action, Failure};
use crate::endpoint::Endpoint;
use crate::error::{Result, RpcError};
use crate::lock;
use crate::wire::extrinsic::{Era, Extrinsic};
use crate::wire::primitives::{AccountId32, H256};

/// Subtensor's block time, which clients assume when they choose an extrinsic's lifetime.
const CHAIN_BLOCK_MS: u64 = 12_000;
/// Maximum number of candidate birth blocks tried, at one signature check each. Enough for a block
/// time of 1.5 ms.
const BIRTH_BLOCKS_MAX: usize = 8_192;
/// How long an extrinsic with a future nonce waits for its predecessor, because concurrent requests
/// arrive in any order.
const REORDER_TIMEOUT: Duration = Duration::from_secs(1);
pub(crate) const RETRY_DELAY: Duration = Duration::from_millis(100);

impl Endpoint {
    /// Executes an extrinsic, and returns its hash. If it is not watched, a dispatch failure is
    /// returned as an error, because the client will not see its events.
    pub(crate) fn submit(&self, bytes: &[u8], is_watched: bool) -> Result<H256> {
        let extrinsic = Extrinsic::decode(bytes)?;
        self.execute(&extrinsic, bytes, is_watched).inspect_err(|error| {
            self.warn(&match Action::of(&extrinsic.call) {
                // The error for an unsupported call already names the call.
                Err(unsupported) if unsupported == *error => format!("refused a call: {error}"),
                _ => format!("refused {}: {error}", extrinsic.call.name()),
            });
            // Throttle the client, because SDK 9.9 retries refused weights without a pause.
            ganglion_base::pause(RETRY_DELAY);
        })
    }

    fn execute(&self, extrinsic: &Extrinsic, bytes: &[u8], is_watched: bool) -> Result<H256> {
        let action = Action::of(&extrinsic.call);
        let deadline = Instant::now() + OUTAGE_GRACE;
        // Prefer the "unsupported call" error. Staking and registration are signed by a coldkey,
        // and would otherwise get a misleading signer error.
        let authentic = self.check_signer(extrinsic.signer).and_then(|()| self.verify(extrinsic));
        authentic.map_err(|error| action.as_ref().err().cloned().unwrap_or(error))?;
        // From here on, even a failure consumes the nonce, because asynchronous clients count it as
        // used.
        let _guard = self.consume_nonce(extrinsic)?;
        let (outcome, awaits) = match self.dispatch(action?, extrinsic.signer, deadline) {
            Ok((event, awaits)) => (Ok(event), awaits),
            Err(Failure::Rpc(error)) => return Err(error),
            Err(Failure::Module(_, reason)) if !is_watched => {
                return Err(RpcError::Invalid(reason));
            }
            Err(Failure::Module(error, reason)) => {
                self.warn(&format!("refused {}: {reason}", extrinsic.call.name()));
                (Err(error), None)
            }
        };
        let hash = H256::blake2(bytes);
        let bytes = bytes.to_vec();
        let signer = extrinsic.signer;
        self.chain.include(Transaction { hash, bytes, signer, outcome, awaits, block: None });
        Ok(hash)
    }

    fn check_signer(&self, signer: AccountId32) -> Result<()> {
        let state = self.chain.latest();
        let key = AccountId32(self.chain.options.key);
        let own = state.by_key(key.0);
        if signer == key || own.is_some_and(|own| own.link == Some(signer)) {
            return Ok(());
        }
        let link = "`ganglion link --wallet NAME --wallet-hotkey NAME`";
        let problem = match (state.by_hotkey(&signer), own) {
            (Some(other), _) => format!(
                "belongs to uid {}, not to this endpoint's key {key}: select that uid's node with \
                 --node; for records, --hotkey is enough",
                other.uid
            ),
            (None, Some(own)) => {
                format!("is not linked to the key {key} of uid {}: run {link}", own.uid)
            }
            (None, None) => format!(
                "is not linked, and the key {key} holds no uid: run `ganglion register` unless the \
                 subnet follows a chain, then {link}"
            ),
        };
        Err(RpcError::Invalid(format!("the wallet's hotkey {signer} {problem}")))
    }

    /// Verifies the signature and expiry. The signature covers the birth block's hash, but the era
    /// gives only its number modulo the period. With fast blocks there are many unexpired
    /// candidates, so each is tried.
    fn verify(&self, extrinsic: &Extrinsic) -> Result<()> {
        let chain = &self.chain;
        let genesis = chain.hash(0)?;
        let head = chain.head();
        let is_signed_at = |hash| extrinsic.is_signed(self.runtime.spec_version, genesis, hash);
        match extrinsic.era() {
            Era::Immortal if is_signed_at(genesis) => return Ok(()),
            Era::Immortal => {}
            Era::Mortal { period, phase } => {
                let oldest =
                    chain.timestamp(head)?.saturating_sub(u64::from(period) * CHAIN_BLOCK_MS);
                let newest = head.checked_sub(phase).map(|since| head - since % period);
                let births = std::iter::successors(newest, |birth| birth.checked_sub(period));
                for birth in births.take(BIRTH_BLOCKS_MAX) {
                    if Some(birth) != newest && chain.timestamp(birth)? <= oldest {
                        break;
                    }
                    if is_signed_at(chain.hash(birth)?) {
                        return Ok(());
                    }
                }
            }
        }
        Err(RpcError::Invalid("Transaction has a bad signature, or has expired".into()))
    }

    fn consume_nonce(&self, extrinsic: &Extrinsic) -> Result<MutexGuard<'_, ()>> {
        let nonce = extrinsic.nonce();
        let mut waited = Duration::ZERO;
        let mut last_seen = None;
        loop {
            let guard = lock(&self.submitting);
            let next = self.nonces.consume(extrinsic.signer, nonce)?;
            if last_seen.replace(next) != Some(next) {
                waited = Duration::ZERO;
            }
            let problem = match nonce.cmp(&next) {
                Ordering::Equal => return Ok(guard),
                Ordering::Less => "is outdated",
                Ordering::Greater if waited >= REORDER_TIMEOUT => "will be valid in the future",
                Ordering::Greater => {
                    // Release the lock, so that the extrinsic with the missing nonce can run.
                    drop(guard);
                    ganglion_base::pause(RETRY_DELAY);
                    waited += RETRY_DELAY;
                    continue;
                }
            };
            let text =
                format!("Transaction {problem} (its nonce is {nonce}, and the next is {next})");
            return Err(RpcError::Invalid(text));
        }
    }
}
