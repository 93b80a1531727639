//! Reads an account's on-chain state by storage name, decoded with the block's metadata.

use std::time::Duration;

use subxt::dynamic;
use subxt::ext::codec::Decode;
use subxt::ext::scale_decode::DecodeAsType;
use subxt::utils::AccountId32;

use ganglion_types::Hotkey;

use super::blocks::{self, BlockAnchor, Outcome};
use super::call::{Commitment, Place};
use super::client::{BlockClient, Chain, Head};
use super::policy;
use super::rate_limit::RateLimit;
use super::refusal::unreachable;
use crate::search::Entry;
use crate::{AnchorError, AnchorPayload, Reason, limits};

/// The block time assumed if the runtime does not declare one, as on subtensor.
const BLOCK_TIME: Duration = Duration::from_secs(12);

#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
pub(super) struct AccountInfo {
    pub(super) data: AccountData,
}

#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
pub(super) struct AccountData {
    pub(super) free: u128,
}

/// A hotkey's commitment with the block that set it.
#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
struct Registration {
    block: u64,
    info: Commitment,
}

/// Fetches an account's nonce.
pub(super) async fn nonce(at: &BlockClient, hotkey: Hotkey) -> Result<u64, AnchorError> {
    let account = AccountId32(*hotkey.as_bytes());
    at.tx().account_nonce(&account).await.map_err(|error| unreachable(&error))
}

/// Fetches an account's free balance, in the chain's smallest unit.
pub(super) async fn balance(at: &BlockClient, hotkey: Hotkey) -> Result<u128, AnchorError> {
    let entry = dynamic::storage::<([u8; 32],), AccountInfo>("System", "Account");
    let value = at.storage().try_fetch(entry, (*hotkey.as_bytes(),)).await;
    let Some(value) = value.map_err(|error| unreachable(&error))? else { return Ok(0) };
    Ok(value.decode().map_err(|error| unreachable(&error))?.data.free)
}

/// Checks that the hotkey is allowed to set commitments, if `place` uses them.
///
/// # Errors
/// [`AnchorError::Refused`] if the subnet has no free commitments or the hotkey is not registered.
pub(super) async fn check_permission(
    at: &BlockClient,
    place: Place,
    hotkey: Hotkey,
) -> Result<(), AnchorError> {
    let Some(netuid) = place.netuid() else { return Ok(()) };
    policy::require_free_commitments(at, netuid).await?;
    let entry = dynamic::storage::<(u16, [u8; 32]), u16>("SubtensorModule", "Uids");
    let uid = at.storage().try_fetch(entry, (netuid, *hotkey.as_bytes())).await;
    if uid.map_err(|error| unreachable(&error))?.is_none() {
        let text = format!("hotkey {hotkey} is not registered on netuid {netuid}");
        return Err(AnchorError::Refused(Reason::new(text)));
    }
    Ok(())
}

/// Checks that the hotkey may set a commitment in the next block, if `place` uses them.
///
/// # Errors
/// [`AnchorError::RateLimited`] with the remaining wait, or [`AnchorError::Refused`] if waiting
/// will not help.
pub(super) async fn check_rate_limit(
    at: &BlockClient,
    place: Place,
    hotkey: Hotkey,
) -> Result<(), AnchorError> {
    let Some(netuid) = place.netuid() else { return Ok(()) };
    check_permission(at, place, hotkey).await?;

    let metadata = at.metadata_ref();
    let commitments = metadata.pallet_by_name("Commitments");
    let has = |entry: &str| {
        let storage = commitments.as_ref().and_then(|pallet| pallet.storage());
        storage.is_some_and(|storage| storage.entry_by_name(entry).is_some())
    };
    let space = if has("MaxSpace") {
        let entry = dynamic::storage::<(), u64>("Commitments", "MaxSpace");
        let value = at.storage().fetch(entry, ()).await.map_err(|error| unreachable(&error))?;
        Some(value.decode().map_err(|error| unreachable(&error))?)
    } else {
        None
    };
    let pause = commitments
        .as_ref()
        .and_then(|pallet| pallet.constant_by_name("RateLimit"))
        .and_then(|constant| number(constant.value()))
        .unwrap_or(0);

    let tempo = dynamic::storage::<(u16,), u64>("SubtensorModule", "Tempo");
    let tempo = at.storage().fetch(tempo, (netuid,)).await.map_err(|error| unreachable(&error))?;
    let tempo = tempo.decode().map_err(|error| unreachable(&error))?;
    let last = dynamic::storage::<(u16, [u8; 32]), u64>("Commitments", "LastCommitment");
    let last = at.storage().try_fetch(last, (netuid, *hotkey.as_bytes())).await;
    let last = match last.map_err(|error| unreachable(&error))? {
        Some(last) => Some(last.decode().map_err(|error| unreachable(&error))?),
        None => None,
    };

    let limit = RateLimit { space, tempo, pause };
    match limit.wait(last, at.block_number()) {
        Some(0) => Ok(()),
        Some(blocks) => {
            let wait = block_time(at).saturating_mul(u32::try_from(blocks).unwrap_or(u32::MAX));
            let text = format!("the next commitment is allowed in {blocks} blocks");
            Err(AnchorError::RateLimited { wait: Some(wait), reason: Reason::new(text) })
        }
        None => {
            let text = format!(
                "the limit of {} bytes per tempo is too small for an anchor",
                space.unwrap_or(0)
            );
            Err(AnchorError::Refused(Reason::new(text)))
        }
    }
}

/// Decodes a little-endian runtime constant of 4 or 8 bytes.
fn number(bytes: &[u8]) -> Option<u64> {
    match bytes.len() {
        4 => u32::decode(&mut &*bytes).ok().map(u64::from),
        8 => u64::decode(&mut &*bytes).ok(),
        _ => None,
    }
}

fn block_time(at: &BlockClient) -> Duration {
    let metadata = at.metadata_ref();
    let slot = metadata
        .pallet_by_name("Aura")
        .and_then(|pallet| number(pallet.constant_by_name("SlotDuration")?.value()));
    slot.map_or(BLOCK_TIME, Duration::from_millis)
}

/// Returns the anchors among a subnet's commitments at the finalized block, for one hotkey or for
/// all.
///
/// The state has each hotkey's newest commitment and its height. That block is read to locate the
/// transaction, but only if `wanted` accepts the payload and height.
pub(super) async fn committed(
    chain: &Chain,
    finalized: Head,
    netuid: u16,
    only: Option<Hotkey>,
    wanted: impl Fn(&AnchorPayload, u64) -> bool,
) -> Result<Vec<Entry>, AnchorError> {
    let at = chain.at(finalized).await?;
    let anchored = |set: Registration| {
        set.info.payload().filter(|payload| wanted(payload, set.block)).map(|_| set.block)
    };

    let mut blocks = Vec::new();
    let entry = dynamic::storage::<(u16, [u8; 32]), Registration>("Commitments", "CommitmentOf");
    if let Some(hotkey) = only {
        let value = at.storage().try_fetch(entry, (netuid, *hotkey.as_bytes())).await;
        if let Some(value) = value.map_err(|error| unreachable(&error))? {
            blocks.extend(value.decode().ok().and_then(anchored));
        }
    } else {
        let values = at.storage().iter(entry, (netuid,)).await;
        let mut values = values.map_err(|error| unreachable(&error))?;
        while let Some(value) = values.next().await {
            let value = value.map_err(|error| unreachable(&error))?;
            blocks.extend(value.value().decode().ok().and_then(anchored));
            if blocks.len() >= limits::FOUND {
                break;
            }
        }
    }
    blocks.sort_unstable();
    blocks.dedup();

    let mut found = Vec::new();
    for height in blocks {
        let Some(hash) = chain.hash_at(height).await? else { continue };
        let Some(body) = chain.body(hash).await? else { continue };
        let mut anchors = blocks::anchors_in(chain, Head { height, hash }, body.extrinsics).await?;
        anchors.retain(|anchor| wanted(&anchor.payload, height));
        // A commitment that is in the state has succeeded, even if its block's events are pruned.
        found.extend(anchors.into_iter().filter_map(|anchor| match anchor.outcome {
            Outcome::Failed(_) => None,
            _ => BlockAnchor { outcome: Outcome::Succeeded, ..anchor }.into_entry(),
        }));
    }
    Ok(found)
}

/// Returns the symbol and decimals of the chain's currency.
pub(super) async fn unit(chain: &Chain) -> (&'static str, u8) {
    const KNOWN: [&str; 4] = ["TAO", "DOT", "KSM", "UNIT"];
    let Ok(properties) = chain.rpc.system_properties().await else { return ("units", 0) };
    let first = |key: &str| {
        let value = properties.get(key)?;
        // Chains with several tokens give lists; fees are paid in the first.
        Some(value.get(0).unwrap_or(value).clone())
    };
    let decimals = first("tokenDecimals").and_then(|value| u8::try_from(value.as_u64()?).ok());
    let symbol = first("tokenSymbol").and_then(|value| Some(value.as_str()?.to_owned()));
    let name = KNOWN.iter().find(|name| Some(**name) == symbol.as_deref());
    (name.copied().unwrap_or("units"), decimals.unwrap_or(0))
}
