//! Settings that the owner of a subtensor subnet can change and that Ganglion cannot work with.
//!
//! Each is a storage item of newer runtimes. A runtime without the item does not have the setting.

use subxt::dynamic::{self, Value};
use subxt::error::StorageError;
use subxt::ext::scale_decode::DecodeAsType;
use subxt::ext::scale_value::ValueDef;

use super::client::BlockClient;
use super::refusal::{FREE_COMMITMENT_DISABLED, unreachable};
use crate::{AnchorError, Reason};

/// Maps a netuid to `Yuma` or `Null`.
pub(super) const CONSENSUS: (&str, &str) = ("SubtensorModule", "SubnetEpochConsensus");
/// Maps a mechanism and a channel to the price of commitments. Mechanism 0 has the netuid as its
/// index.
pub(super) const COMMIT_BURN: (&str, &str) = ("Commitments", "CommitBurnConfig");

#[derive(DecodeAsType)]
#[decode_as_type(crate_path = "subxt::ext::scale_decode")]
struct CommitBurn {
    enabled: bool,
}

fn has(at: &BlockClient, (pallet, item): (&str, &str)) -> bool {
    let storage = at.metadata_ref().pallet_by_name(pallet).and_then(|pallet| pallet.storage());
    storage.is_some_and(|storage| storage.entry_by_name(item).is_some())
}

/// Checks that the subnet's permits come from Yuma Consensus.
///
/// # Errors
/// Fails for every other mode. The text does not depend on the block, so a node logs it once.
pub(super) async fn require_yuma(at: &BlockClient, netuid: u16) -> Result<(), AnchorError> {
    if !has(at, CONSENSUS) {
        return Ok(());
    }
    let entry = dynamic::storage::<(u16,), Value>(CONSENSUS.0, CONSENSUS.1);
    let mode = at.storage().fetch(entry, (netuid,)).await.map_err(|error| unreachable(&error))?;
    let name = match mode.decode().map(|mode| mode.value) {
        Ok(ValueDef::Variant(variant)) => variant.name,
        _ => "unknown".into(),
    };
    let problem = match name.as_str() {
        "Yuma" => return Ok(()),
        "Null" => "only its largest staker has a permit, which would give a committee of one",
        _ => "this release does not know how that mode assigns permits",
    };
    Err(AnchorError::ConsensusMode(Reason::new(format!(
        "netuid {netuid} is in {name} consensus mode: {problem}. Its registry is not adopted until \
         the subnet's owner switches to Yuma"
    ))))
}

/// Checks that the subnet accepts `set_commitment`. Otherwise the call would be included, fail with
/// `FreeCommitmentDisabled` and be resent repeatedly.
///
/// # Errors
/// [`AnchorError::Refused`] if commitments must be paid for.
pub(super) async fn require_free_commitments(
    at: &BlockClient,
    netuid: u16,
) -> Result<(), AnchorError> {
    if !has(at, COMMIT_BURN) {
        return Ok(());
    }
    let entry = dynamic::storage::<((u16, u8),), CommitBurn>(COMMIT_BURN.0, COMMIT_BURN.1);
    match at.storage().try_fetch(entry, ((netuid, 0),)).await {
        Ok(Some(burn)) if burn.decode().is_ok_and(|burn| burn.enabled) => {
            Err(AnchorError::Refused(Reason::new(FREE_COMMITMENT_DISABLED)))
        }
        Err(error @ StorageError::CannotFetchValue(_)) => Err(unreachable(&error)),
        // Ignore decoding errors: a changed storage layout must not block anchors that the chain
        // would accept.
        _ => Ok(()),
    }
}
