//! Reads the registry of a subtensor subnet at a finalized block.
//!
//! `SubnetInfoRuntimeApi.get_metagraph` returns a typed value described by the runtime's metadata,
//! so fields may be added or moved without a change here. Runtimes from 2024 and earlier return
//! opaque bytes and are rejected.
//!
//! The result depends on the block, so all nodes read the newest finalized block whose height is a
//! multiple of a shared interval.

use std::num::NonZeroU64;

use subxt::config::substrate::H256;
use subxt::ext::scale_decode::DecodeAsType;
use subxt::metadata::Metadata;
use subxt::utils::AccountId32;

use ganglion_types::{Coldkey, Digest, ExternalMember, ExternalRegistry, Hotkey, Rao, Uid};

use super::client::{Head, Link};
use super::policy;
use super::refusal::unreachable;
use crate::{AnchorError, Reason};

const API: &str = "SubnetInfoRuntimeApi";
const METHOD: &str = "get_metagraph";

/// Reads the registry of one subnet.
#[derive(Debug)]
pub struct RegistryReader {
    link: Link,
    genesis: [u8; 32],
    netuid: u16,
    every: NonZeroU64,
}

impl RegistryReader {
    /// Creates a reader without connecting. It reads blocks whose height is a multiple of `every`.
    /// Keep that at about 200 or less, because nodes prune state after 256 blocks by default.
    ///
    /// # Errors
    /// [`AnchorError::Refused`] if the URL is invalid, or is remote and unencrypted.
    pub fn new(
        url: &str,
        genesis: [u8; 32],
        netuid: u16,
        every: NonZeroU64,
    ) -> Result<Self, AnchorError> {
        Ok(Self { link: Link::new(url, genesis)?, genesis, netuid, every })
    }

    #[cfg(test)]
    pub(super) const fn with_client(
        link: Link,
        genesis: [u8; 32],
        netuid: u16,
        every: NonZeroU64,
    ) -> Self {
        Self { link, genesis, netuid, every }
    }

    /// Reads the registry at the newest finalized block whose height is a multiple of `every`.
    ///
    /// # Errors
    /// [`AnchorError::Refused`] if the runtime is too old or has no such subnet;
    /// [`AnchorError::ConsensusMode`] if it does not run Yuma Consensus for it;
    /// [`AnchorError::NodeBehind`] if the chain's node lags; [`AnchorError::Mismatch`] if the
    /// registry is invalid; or an RPC error.
    pub async fn newest(&self) -> Result<ExternalRegistry, AnchorError> {
        let chain = self.link.chain().await?;
        let finalized = chain.finalized().await?.height;
        let height = finalized / self.every * self.every.get();
        match self.at(height).await {
            Err(refusal @ (AnchorError::ConsensusMode(_) | AnchorError::Refused(_))) => {
                Err(self.explain(refusal, height, finalized).await?)
            }
            other => other,
        }
    }

    /// Returns a reason if the node's finalized block is out of date, as while it is syncing.
    ///
    /// # Errors
    /// Fails if an RPC request fails.
    pub async fn lag(&self) -> Result<Option<&'static str>, AnchorError> {
        let chain = self.link.chain().await?;
        // Some hosted endpoints do not offer this method.
        if chain.rpc.system_health().await.is_ok_and(|health| health.is_syncing) {
            return Ok(Some("the chain's node is still syncing"));
        }
        let has_none = chain.finalized().await?.height == 0;
        Ok(has_none.then_some("the chain's node has finalized no block after genesis"))
    }

    /// Replaces the reason for a refusal at an old block if it may not apply today. The text omits
    /// the finalized height, so that it stays constant and a node logs it once.
    async fn explain(
        &self,
        refusal: AnchorError,
        height: u64,
        finalized: u64,
    ) -> Result<AnchorError, AnchorError> {
        if let Some(lag) = self.lag().await? {
            let reason = Reason::new(format!("{lag}, so the current registry is unknown"));
            return Ok(AnchorError::NodeBehind(reason));
        }
        if height < finalized && self.at(finalized).await.is_ok() {
            let reason = Reason::new(format!(
                "netuid {} can be read now, but not yet at block {height}, the latest finalized \
                 multiple of {}; wait for block {}",
                self.netuid,
                self.every,
                height.saturating_add(self.every.get())
            ));
            return Ok(AnchorError::Refused(reason));
        }
        Ok(refusal)
    }

    /// Reads the registry at a finalized height.
    ///
    /// # Errors
    /// Those of [`RegistryReader::newest`], and [`AnchorError::Refused`] if `height` is not
    /// finalized.
    pub async fn at(&self, height: u64) -> Result<ExternalRegistry, AnchorError> {
        let chain = self.link.chain().await?;
        let finalized = chain.finalized().await?;
        if height > finalized.height {
            let text = format!("block {height} is above the finalized block, {}", finalized.height);
            return Err(AnchorError::Refused(Reason::new(text)));
        }
        let hash = chain.hash_at(height).await?.ok_or_else(|| {
            AnchorError::Unreachable(Reason::new(format!("the node has no block {height}")))
        })?;
        let at = chain.at(Head { height, hash }).await?;
        metagraph_type(at.metadata_ref(), at.spec_version())?;
        policy::require_yuma(&at, self.netuid).await?;
        let argument = self.netuid.to_le_bytes();
        let bytes = at
            .runtime_apis()
            .call_raw(&format!("{API}_{METHOD}"), Some(argument.as_slice()))
            .await
            .map_err(|error| unreachable(&error))?;
        registry(&bytes, at.metadata_ref(), (self.genesis, height, hash), self.netuid)
    }
}

/// The metagraph fields that a registry needs. All lists are indexed by uid.
#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
struct Metagraph {
    netuid: u16,
    hotkeys: Vec<AccountId32>,
    coldkeys: Vec<AccountId32>,
    validator_permit: Vec<bool>,
    block_at_registration: Vec<u64>,
    /// The stake that Yuma uses on the chain: alpha plus weighted TAO.
    total_stake: Vec<u64>,
}

/// Returns the type id of the result of `get_metagraph`.
///
/// # Errors
/// [`AnchorError::Refused`], naming the spec version, if the metadata does not describe that type.
pub(super) fn metagraph_type(metadata: &Metadata, spec: u32) -> Result<u32, AnchorError> {
    let refused = |problem: &str| {
        let text = format!(
            "the runtime of spec version {spec} {problem}: it is too old to read the registry from"
        );
        AnchorError::Refused(Reason::new(text))
    };
    let api = metadata.runtime_api_trait_by_name(API);
    let api = api.ok_or_else(|| refused("does not describe SubnetInfoRuntimeApi"))?;
    let method = api.method_by_name(METHOD).ok_or_else(|| refused("has no get_metagraph"))?;
    let output_type = metadata.types().resolve(method.output_ty());
    // Older runtimes return an opaque byte vector instead of an `Option`.
    if output_type.is_none_or(|output_type| {
        output_type.path.segments.last().is_none_or(|name| name != "Option")
    }) {
        return Err(refused("returns opaque bytes from get_metagraph"));
    }
    Ok(method.output_ty())
}

/// Decodes the result of `get_metagraph` into a registry.
pub(super) fn registry(
    bytes: &[u8],
    metadata: &Metadata,
    (genesis, height, H256(block)): ([u8; 32], u64, H256),
    netuid: u16,
) -> Result<ExternalRegistry, AnchorError> {
    let mismatch = |text: String| AnchorError::Mismatch(Reason::new(text));
    let output_type = metagraph_type(metadata, 0)?;
    let cursor = &mut &*bytes;
    let metagraph = Option::<Metagraph>::decode_as_type(cursor, output_type, metadata.types())
        .map_err(|error| mismatch(format!("the metagraph does not decode: {error}")))?;
    if !cursor.is_empty() {
        return Err(mismatch(format!("{} bytes follow the metagraph", cursor.len())));
    }

    let metagraph = metagraph.ok_or_else(|| {
        AnchorError::Refused(Reason::new(format!("block {height} has no subnet {netuid}")))
    })?;
    if metagraph.netuid != netuid {
        return Err(mismatch(format!("the metagraph is for netuid {}", metagraph.netuid)));
    }

    let members = members(&metagraph).map_err(mismatch)?;
    let position = (height, Digest::new(block));
    ExternalRegistry::new(Digest::new(genesis), position, netuid, members)
        .map_err(|error| mismatch(error.to_string()))
}

fn members(metagraph: &Metagraph) -> Result<Vec<ExternalMember>, String> {
    let count = metagraph.hotkeys.len();
    for (name, length) in [
        ("coldkeys", metagraph.coldkeys.len()),
        ("validator_permit", metagraph.validator_permit.len()),
        ("block_at_registration", metagraph.block_at_registration.len()),
        ("total_stake", metagraph.total_stake.len()),
    ] {
        if length != count {
            return Err(format!(
                "the metagraph has {count} hotkeys but {length} entries in {name}"
            ));
        }
    }

    let rows = metagraph
        .hotkeys
        .iter()
        .zip(&metagraph.coldkeys)
        .zip(&metagraph.validator_permit)
        .zip(&metagraph.block_at_registration)
        .zip(&metagraph.total_stake);
    let mut members = Vec::with_capacity(count);
    for (uid, ((((hotkey, coldkey), permit), registered_at), stake)) in rows.enumerate() {
        let uid = u16::try_from(uid)
            .map_err(|_| format!("the metagraph has too many members: {count}"))?;
        members.push(ExternalMember {
            uid: Uid::new(uid),
            hotkey: Hotkey::new(hotkey.0),
            coldkey: Coldkey::new(coldkey.0),
            stake: Rao::new(*stake),
            permit: *permit,
            registered_at: *registered_at,
        });
    }
    Ok(members)
}
