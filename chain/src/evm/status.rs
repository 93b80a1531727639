//! Determines the status of this account's anchors.
//!
//! Only the newest state is required. A default geth keeps 128 states, fewer than many chains need
//! for finality, and has receipts only for the transactions that it has indexed.
//!
//! # Nonces and finality
//!
//! The nonce is the account's nonce at the newest block, or one above all transactions in flight.
//! Nonces, fees and gas are queried each time and never cached.
//!
//! A block is final when the chain's node reports it as `finalized`, or after a configured number
//! of blocks. An anchor is final when its block is final and canonical. A transaction is dead when
//! a *final* block has used its nonce and the contract contains no statement.
//!
//! Without the final state, a nonce counts as used once a block at which it was seen to be used is
//! final. Without a receipt, an anchor is recognised by `stated` and located in the logs, and
//! `verify` reads the logs of the claimed block. A stated anchor that cannot be located counts as
//! dead, and its epochs are anchored again.

use alloy::eips::BlockId;
use alloy::providers::Provider as _;
use alloy::transports::TransportError;

use super::{Address, Evm, contract};
use crate::{AnchorError, AnchorPayload, ChainPoint, Effort, Prepared, Reason, Status};

impl Evm {
    pub(super) async fn status(
        &self,
        payload: &AnchorPayload,
        attempts: &[Prepared],
    ) -> Result<Status, AnchorError> {
        let account = self.key()?.address();
        self.check_chain().await?;

        // Check the newest transaction's receipt first, which settles the usual case in the fewest
        // requests.
        let (older, newest) = attempts.split_at(attempts.len().saturating_sub(1));
        let mut point = self.find_inclusion(payload, newest).await?;
        let stated = point.is_some() || self.is_stored(payload, &account).await?;
        if stated && point.is_none() {
            point = match self.find_inclusion(payload, older).await? {
                None => self.locate(payload).await?,
                point => point,
            };
        }
        if let Some(point) = point {
            return self.status_at(point).await;
        }

        let Some(highest) = attempts.iter().map(|attempt| attempt.nonce).max() else {
            return Ok(if stated { Status::Pending } else { Status::Absent });
        };
        if self.nonce(&account, BlockId::latest()).await? > highest {
            // Query the contract again, since a transaction may have been included meanwhile. An
            // anchor that is stored but cannot be located counts as dead, so its epochs are
            // anchored again.
            let dead = self.is_nonce_final(&account, highest).await?
                && (stated || !self.is_stored(payload, &account).await?);
            return Ok(if dead { Status::Dead } else { Status::Pending });
        }

        for attempt in attempts.iter().rev() {
            let known = self.node.get_transaction_by_hash(attempt.id.into()).await;
            if super::reads::indexed(known)?.is_some() {
                return Ok(Status::Pending);
            }
        }
        Ok(Status::Absent)
    }

    /// Returns the location of the attempt whose receipt logged `payload`.
    async fn find_inclusion(
        &self,
        payload: &AnchorPayload,
        attempts: &[Prepared],
    ) -> Result<Option<ChainPoint>, AnchorError> {
        for attempt in attempts.iter().rev() {
            let Some(receipt) = self.receipt(&attempt.id).await? else { continue };
            if self.logged(&receipt).any(|(logged, _)| logged == *payload) {
                return Ok(Some(receipt.point));
            }
        }
        Ok(None)
    }

    /// Returns the status of an anchor that was just seen at `point`.
    async fn status_at(&self, point: ChainPoint) -> Result<Status, AnchorError> {
        if !self.is_final(point.height).await? {
            return Ok(Status::Included(point));
        }
        // Read the hash after the final height, so that a reorganisation in between is noticed.
        let canonical = self.hash_at(point.height).await? == Some(point.block);
        Ok(if canonical { Status::Final(point) } else { Status::Pending })
    }

    /// Returns whether `nonce`, which is used in the newest state, is used in a final block.
    async fn is_nonce_final(&self, account: &Address, nonce: u64) -> Result<bool, AnchorError> {
        let (height, finalized) = self.heights().await?;
        let count = self.node.get_transaction_count(account.into());
        match count.block_id(BlockId::number(finalized)).await {
            Ok(used) => Ok(used > nonce),
            // That state is pruned: wait until a block at which the nonce was used is final.
            Err(TransportError::ErrorResp(_)) => {
                let mut cache = self.cache();
                let seen = cache.nonce_used.filter(|(used, _)| *used >= nonce);
                let (_, since) = *cache.nonce_used.insert(seen.unwrap_or((nonce, height)));
                Ok(since <= finalized)
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Returns whether the contract stores `payload` for the account `by` at the latest block.
    async fn is_stored(&self, payload: &AnchorPayload, by: &Address) -> Result<bool, AnchorError> {
        let call = self.request(&contract::encode_stated(payload, by.into()));
        let answer = self.node.call(call.into()).block(BlockId::latest()).await;
        let answer = answer.map_err(AnchorError::from)?;
        if answer.is_empty() {
            // There is no contract; `prepare` reports that.
            return Ok(false);
        }
        let bad_response = || {
            AnchorError::Refused(Reason::new("the contract's response has an unexpected format"))
        };
        let (cut, root) = contract::decode_stated(&answer).ok_or_else(bad_response)?;
        let none = [0; 32];
        let other_root =
            payload.span() > 1 && root != none && root != *payload.range_root().as_bytes();
        if (cut != none && cut != *payload.last_cut().as_bytes()) || other_root {
            return Err(self.conflict(payload).await);
        }
        Ok(cut != none && (payload.span() == 1 || root != none))
    }

    /// Builds the error for a payload that contradicts an earlier anchor of this publisher.
    pub(super) async fn conflict(&self, payload: &AnchorPayload) -> AnchorError {
        let own = self.account.as_ref().map(|(_, publisher)| publisher);
        let last = payload.last()..=payload.last();
        let searched = self.search_logs(payload.subnet(), last, Effort::Lookup).await;
        let other = searched
            .into_iter()
            .flat_map(|searched| searched.found)
            .find(|found| Some(&found.publisher) == own && found.payload.contradicts(payload));
        match other {
            Some(found) => AnchorError::Conflict(Box::new(found.payload)),
            None => AnchorError::Refused(Reason::new(format!(
                "the contract has different cuts from this account for epoch {}",
                payload.last()
            ))),
        }
    }
}
