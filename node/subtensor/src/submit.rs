//! Authenticates an extrinsic: its signer, signature, expiry and nonce.

use std::cmp::Ordering;
use std::sync::MutexGuard;
use std::time::{Duration, Instant};

use crate::chain::{PATIENCE, Transaction};
use crate::dispatch::{Action, Failure};
use crate::endpoint::Endpoint;
use crate::error::{Result, RpcError};
use crate::lock;
use crate::wire::extrinsic::{Era, Extrinsic};
use crate::wire::primitives::{AccountId32, H256};

/// Clients choose an extrinsic's lifetime for blocks of this length.
const CHAIN_BLOCK_MS: u64 = 12_000;
/// Enough for blocks of 1.5 ms. Each costs a signature check.
const BIRTH_BLOCKS_MAX: usize = 8_192;
/// Concurrent requests arrive in any order, so a nonce may wait this long for its predecessor.
const REORDERING: Duration = Duration::from_secs(1);
pub(crate) const PAUSE: Duration = Duration::from_millis(100);

impl Endpoint {
    /// Executes an extrinsic, and returns its hash. A client that does not watch it never sees its
    /// events, so it gets a failure as an error.
    pub(crate) fn submit(&self, bytes: &[u8], is_watched: bool) -> Result<H256> {
        let extrinsic = Extrinsic::decode(bytes)?;
        self.execute(&extrinsic, bytes, is_watched).inspect_err(|error| {
            self.warn(&format!("refused {}: {error}", extrinsic.call.name()));
            // SDK 9.9 repeats refused weights without a pause.
            std::thread::park_timeout(PAUSE);
        })
    }

    fn execute(&self, extrinsic: &Extrinsic, bytes: &[u8], is_watched: bool) -> Result<H256> {
        let (action, deadline) = (Action::of(&extrinsic.call), Instant::now() + PATIENCE);
        // Staking and registration are signed by a coldkey, but their error must name the call.
        let authentic = self.check_signer(extrinsic.signer).and_then(|()| self.verify(extrinsic));
        authentic.map_err(|error| action.as_ref().err().cloned().unwrap_or(error))?;
        // From here a failure uses up the nonce, because asynchronous clients count it as used.
        let _turn = self.take_turn(extrinsic)?;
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
        let (hash, bytes, signer) = (H256::blake2(bytes), bytes.to_vec(), extrinsic.signer);
        self.chain.include(Transaction { hash, bytes, signer, outcome, awaits, block: None });
        Ok(hash)
    }

    fn check_signer(&self, signer: AccountId32) -> Result<()> {
        let (state, key) = (self.chain.latest(), AccountId32(self.chain.options.key));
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

    /// The signature covers the hash of the birth block, of which the extrinsic has only the number
    /// modulo its period. With fast blocks, many such blocks are young enough.
    fn verify(&self, extrinsic: &Extrinsic) -> Result<()> {
        let chain = &self.chain;
        let (genesis, head) = (chain.hash(0)?, chain.head());
        let is_born_in = |hash| extrinsic.is_signed(self.runtime.spec_version, genesis, hash);
        match extrinsic.era() {
            Era::Immortal if is_born_in(genesis) => return Ok(()),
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
                    if is_born_in(chain.hash(birth)?) {
                        return Ok(());
                    }
                }
            }
        }
        Err(RpcError::Invalid("Transaction has a bad signature, or has expired".into()))
    }

    fn take_turn(&self, extrinsic: &Extrinsic) -> Result<MutexGuard<'_, ()>> {
        let (nonce, mut waited) = (extrinsic.nonce(), Duration::ZERO);
        let mut last_seen = None;
        loop {
            let turn = lock(&self.submitting);
            let next = self.nonces.consume(extrinsic.signer, nonce)?;
            if last_seen.replace(next) != Some(next) {
                waited = Duration::ZERO;
            }
            let problem = match nonce.cmp(&next) {
                Ordering::Equal => return Ok(turn),
                Ordering::Less => "is outdated",
                Ordering::Greater if waited >= REORDERING => "will be valid in the future",
                Ordering::Greater => {
                    drop(turn);
                    std::thread::park_timeout(PAUSE);
                    waited += PAUSE;
                    continue;
                }
            };
            let text =
                format!("Transaction {problem} (its nonce is {nonce}, and the next is {next})");
            return Err(RpcError::Invalid(text));
        }
    }
}
