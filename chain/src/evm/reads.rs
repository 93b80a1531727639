//! Read-only queries of an EVM chain.

use std::time::{Duration, Instant};

use alloy::consensus::{Eip658Value, TxReceipt as _};
use alloy::eips::{BlockId, BlockNumberOrTag};
use alloy::network::AnyRpcBlock;
use alloy::primitives::B256;
use alloy::providers::Provider as _;
use alloy::rpc::types::Log;
use alloy::transports::TransportError;

use super::sender::Sender;
use super::{Account, Address, Evm, EvmFinality, contract};
use crate::outbox::Block;
use crate::search::{self, BlockRef, Heads};
use crate::{AnchorError, AnchorPayload, ChainPoint, Publisher, Reason, Verified};

/// How long the final block is cached while the endpoint is rate-limited, for callers that tolerate
/// an older one.
const FINAL_BLOCK_CACHE_TIME: Duration = Duration::from_secs(10);

/// The outcome of an included transaction.
#[derive(Debug)]
pub(super) struct Receipt {
    pub(super) point: ChainPoint,
    pub(super) succeeded: bool,
    logs: Vec<Log>,
    /// The fee paid, in wei.
    cost: u128,
}

impl Evm {
    pub(super) async fn nonce(&self, of: &Address, block: BlockId) -> Result<u64, AnchorError> {
        Ok(self.node.get_transaction_count(of.into()).block_id(block).await?)
    }

    pub(super) async fn balance(&self, of: &Address) -> Result<u128, AnchorError> {
        // Saturating is safe, because a balance above `u128::MAX` covers any fee.
        Ok(self.node.get_balance(of.into()).latest().await?.saturating_to())
    }

    pub(super) async fn block(
        &self,
        which: BlockNumberOrTag,
    ) -> Result<Option<AnyRpcBlock>, AnchorError> {
        Ok(self.node.get_block_by_number(which).await?)
    }

    pub(super) async fn hash_at(&self, height: u64) -> Result<Option<[u8; 32]>, AnchorError> {
        Ok(self.block(height.into()).await?.map(|block| block.header.hash.0))
    }

    pub(super) async fn block_up_to(&self, height: u64) -> Result<Option<Block>, AnchorError> {
        // An endpoint of another chain must not be taken for a reset.
        self.check_chain().await?;

        let block = match self.block(height.into()).await? {
            None => self.block(BlockNumberOrTag::Latest).await?,
            block => block,
        };
        Ok(block.filter(|block| block.header.inner.number <= height).map(|block| Block {
            height: block.header.inner.number,
            hash: block.header.hash.0,
            time: block.header.inner.timestamp,
        }))
    }

    /// Returns the cached final block if it is recent and the endpoint is rate-limited.
    fn recent_final(&self) -> Option<BlockRef> {
        let (at, block_ref) = self.cache().finalized?;
        (self.transport.throttle().is_limited() && at.elapsed() < FINAL_BLOCK_CACHE_TIME)
            .then_some(block_ref)
    }

    /// Fetches the newest final block. `height` is the latest height, if the caller knows it.
    async fn final_block(&self, height: Option<u64>) -> Result<BlockRef, AnchorError> {
        let which = match (self.settings.finality, height) {
            (EvmFinality::Finalized, _) => BlockNumberOrTag::Finalized,
            (EvmFinality::Blocks(depth), Some(height)) => height.saturating_sub(depth).into(),
            (EvmFinality::Blocks(depth), None) => {
                self.node.get_block_number().await?.saturating_sub(depth).into()
            }
        };
        // Without a final block, this placeholder makes a reorganisation clear the whole index.
        let none = BlockRef { height: 0, hash: [0; 32] };
        let finalized = self.block(which).await?.map_or(none, |block| block_ref(&block));
        self.cache().finalized = Some((Instant::now(), finalized));
        Ok(finalized)
    }

    pub(super) async fn is_final(&self, height: u64) -> Result<bool, AnchorError> {
        if self.recent_final().is_some_and(|finalized| height <= finalized.height) {
            return Ok(true);
        }
        Ok(height
            <= match self.settings.finality {
                EvmFinality::Finalized => self.final_block(None).await?.height,
                EvmFinality::Blocks(_) => self.heights().await?.1,
            })
    }

    pub(super) async fn heads(&self) -> Result<Heads, AnchorError> {
        let newest = self.block(BlockNumberOrTag::Latest).await?;
        let newest = newest.ok_or_else(|| bad_response("no latest block"))?;
        let best = block_ref(&newest);
        let parent = newest.header.inner.parent_hash.0;
        let finalized = match self.recent_final() {
            Some(finalized) => finalized,
            None => self.final_block(Some(best.height)).await?,
        };
        let finalized = if finalized.height < best.height { finalized } else { best };
        Ok(Heads { finalized, best, parent })
    }

    pub(super) async fn base_fee(&self) -> Result<u128, AnchorError> {
        let newest = self.block(BlockNumberOrTag::Latest).await?;
        let newest = newest.ok_or_else(|| bad_response("no latest block"))?;
        let none = || AnchorError::Refused(Reason::new("the chain does not support EIP-1559 fees"));
        newest.header.inner.base_fee_per_gas.map(u128::from).ok_or_else(none)
    }

    /// Returns the heights of the latest block and of the newest final block.
    pub(super) async fn heights(&self) -> Result<(u64, u64), AnchorError> {
        let height = self.node.get_block_number().await?;
        let finalized = match self.settings.finality {
            EvmFinality::Blocks(blocks) => height.saturating_sub(blocks),
            EvmFinality::Finalized => match self.block(BlockNumberOrTag::Finalized).await? {
                Some(block) => block.header.inner.number,
                None => 0,
            },
        };
        Ok((height, finalized.min(height)))
    }

    /// Fetches a receipt. Returns `None` if the transaction is not included or the endpoint has not
    /// indexed it.
    pub(super) async fn receipt(&self, id: &[u8; 32]) -> Result<Option<Receipt>, AnchorError> {
        let Some(receipt) = indexed(self.node.get_transaction_receipt(id.into()).await)? else {
            return Ok(None);
        };
        let receipt = receipt.0.inner;
        if receipt.transaction_hash != B256::from(*id) {
            return Err(bad_response("a receipt of another transaction"));
        }
        let location = (receipt.block_number, receipt.block_hash, receipt.transaction_index);
        let point = point(location, *id)
            .ok_or_else(|| bad_response("a receipt without a block position"))?;
        let Eip658Value::Eip658(succeeded) = receipt.inner.inner.status_or_post_state() else {
            return Err(bad_response("a receipt without a status"));
        };
        let cost = u128::from(receipt.gas_used).saturating_mul(receipt.effective_gas_price);
        let logs = receipt.inner.inner.receipt.logs;
        Ok(Some(Receipt { point, succeeded, logs, cost }))
    }

    /// Sums the gas used times the price paid. This excludes a rollup's fee for its base chain.
    pub(super) async fn cost(&self, transactions: &[[u8; 32]]) -> Result<u128, AnchorError> {
        let mut cost = 0_u128;
        for id in transactions {
            let paid = self.receipt(id).await?.map_or(0, |receipt| receipt.cost);
            cost = cost.saturating_add(paid);
        }
        Ok(cost)
    }

    /// Returns the anchors in the logs of a receipt.
    pub(super) fn logged(
        &self,
        receipt: &Receipt,
    ) -> impl Iterator<Item = (AnchorPayload, Account)> {
        receipt.logs.iter().filter_map(|log| self.read_log(log))
    }

    pub(super) fn read_log(&self, log: &Log) -> Option<(AnchorPayload, Account)> {
        let counts = log.inner.address == self.contract && !log.removed;
        counts.then(|| contract::decode_log(&log.inner.data))?
    }

    /// Returns the account whose transaction at `point` logged `payload`.
    async fn publisher_at(
        &self,
        payload: &AnchorPayload,
        point: &ChainPoint,
    ) -> Result<Publisher, AnchorError> {
        let other = || mismatch("the transaction anchors something else");
        let Some(receipt) = self.receipt(&point.transaction).await? else {
            // Nodes index only recent transactions, but serve the logs of any block that they keep.
            let absent = || mismatch("the transaction is not in a block at the stated position");
            if self.hash_at(point.height).await? != Some(point.block) {
                return Err(absent());
            }
            let block = point.height..=point.height;
            let (_, mut logged) = self.read_oldest(payload.subnet(), block).await?;
            logged.retain(|entry| entry.point == *point);
            if logged.is_empty() {
                return Err(absent());
            }
            let entry = logged.into_iter().find(|entry| entry.payload == *payload);
            return entry.map(|entry| entry.publisher).ok_or_else(other);
        };

        if receipt.point != *point {
            return Err(mismatch(format!("the transaction is in block {}", receipt.point.height)));
        }
        if !receipt.succeeded {
            return Err(mismatch("the transaction was reverted"));
        }
        let by = self.logged(&receipt).find(|(logged, _)| logged == payload);
        by.and_then(|(_, by)| Publisher::new(by.as_slice())).ok_or_else(other)
    }

    pub(super) async fn verify(
        &self,
        payload: &AnchorPayload,
        point: &ChainPoint,
    ) -> Result<Verified, AnchorError> {
        self.check().await?;
        let publisher = self.publisher_at(payload, point).await?;

        let block = self.block(point.height.into()).await?;
        let same = |block: &AnyRpcBlock| {
            block.header.hash.0 == point.block && block.header.inner.number == point.height
        };
        let block = block
            .filter(same)
            .ok_or_else(|| mismatch("the block is not in the canonical chain"))?;

        let mut checked = vec![
            "the node is on the requested chain, and the contract code matches byte for byte",
            "the transaction succeeded and logged exactly this payload",
            "its block is canonical, and final or at the stated depth",
        ];
        let mut not_checked =
            vec!["that the chain's node is honest: query one that you run, or several"];
        match self.sender(payload, &publisher, point).await? {
            Sender::Publisher => {
                checked.push("the publisher sent that transaction to the contract")
            }
            Sender::Contract => not_checked.push(
                "that the publisher made the anchor: it is a contract, so this relies on whoever \
                 deployed the anchor contract",
            ),
            Sender::Other => {
                return Err(mismatch(format!(
                    "{publisher} did not send the transaction that names it"
                )));
            }
        }

        let (height, finalized) = self.heights().await?;
        let finality = search::finality(point.height, (finalized, height));
        let time = Some(block.header.inner.timestamp);
        Ok(Verified { publisher, finality, time, checked, not_checked })
    }
}

fn block_ref(block: &AnyRpcBlock) -> BlockRef {
    BlockRef { height: block.header.inner.number, hash: block.header.hash.0 }
}

fn mismatch(text: impl AsRef<str>) -> AnchorError {
    AnchorError::Mismatch(Reason::new(text))
}

/// Maps a "not indexed" error of a lookup by transaction hash to `None`. While its index is
/// incomplete, geth answers "transaction indexing is in progress" for every unknown hash.
pub(super) fn indexed<T>(
    answer: Result<Option<T>, TransportError>,
) -> Result<Option<T>, AnchorError> {
    let unindexed = |message: &str| {
        let message = message.to_lowercase();
        ["index", "pruned", "transaction not found"].iter().any(|word| message.contains(word))
    };
    match answer {
        Err(TransportError::ErrorResp(rpc_error)) if unindexed(&rpc_error.message) => Ok(None),
        answer => Ok(answer?),
    }
}

/// Builds a location from the block height, block hash and transaction index, if all are present.
pub(super) fn point(
    (height, block, index): (Option<u64>, Option<B256>, Option<u64>),
    transaction: [u8; 32],
) -> Option<ChainPoint> {
    Some(ChainPoint {
        height: height?,
        block: block?.0,
        index: u32::try_from(index?).ok()?,
        transaction,
    })
}

/// Builds the error for an invalid response. It is transient, because a retry may reach another
/// server.
pub(super) fn bad_response(what: &str) -> AnchorError {
    AnchorError::Unreachable(Reason::new(format!("unexpected response: {what}")))
}
