//! Verifies that an anchor is at its claimed location. Needs no key.

use subxt::config::substrate::H256;

use ganglion_types::Hotkey;

use super::blocks::{self, Outcome, SignedExtrinsic};
use super::client::{BlockClient, Chain, Head, Link};
use super::signature::{self, SignatureCheck};
use crate::{
    AnchorError, AnchorPayload, ChainPoint, Finality, Publisher, Reason, Verified, search,
};

fn mismatch(text: impl AsRef<str>) -> AnchorError {
    AnchorError::Mismatch(Reason::new(text))
}

/// Builds the error for a pruned block. It is not a mismatch, because the anchor may exist.
fn pruned_block(height: u64) -> AnchorError {
    let text = format!("it does not keep block {height}; use an archive node");
    AnchorError::Unreachable(Reason::new(text))
}

/// Verifies that `payload` is at `point` in the canonical chain.
///
/// # Errors
/// [`AnchorError::Mismatch`] names the check that failed.
pub(super) async fn verify(
    link: &Link,
    payload: &AnchorPayload,
    point: &ChainPoint,
) -> Result<Verified, AnchorError> {
    let chain = link.chain().await?;
    let mut checked = vec!["the node's genesis block matches the chain"];
    let heads = chain.heads().await?;
    let head = canonical(&chain, point, heads.best.height).await?;
    checked.push("the block is canonical at its height");
    let finality = search::finality(head.height, heads.heights());
    if finality == Finality::Final {
        checked.push("the block is at or below the finalized one");
    }

    let body = chain.body(head.hash).await?.ok_or_else(|| pruned_block(head.height))?.extrinsics;
    let (at, is_own_runtime) = chain.decoder_at(head).await?;
    let time = time(&at, &body).await;
    let index = usize::try_from(point.index).unwrap_or(usize::MAX);
    let bytes = body.into_iter().nth(index).ok_or_else(|| {
        mismatch(format!("block {} has no extrinsic {}", point.height, point.index))
    })?;

    let mut not_checked = vec![
        "that the block's header commits to its body and state: no proofs are requested",
        "the finality votes for the block",
    ];
    let SignedExtrinsic { publisher: signer, transaction: hash, payloads, .. } =
        blocks::decode_extrinsic(&at, bytes.clone()).await.ok_or_else(|| {
            mismatch("the extrinsic is unsigned or does not decode with this runtime")
        })?;
    if hash != point.transaction {
        return Err(mismatch("the extrinsic has a different hash"));
    }
    checked.push("the extrinsic at that index in the block has the stated hash");
    if !payloads.contains(payload) {
        return Err(mismatch("the extrinsic does not contain this anchor"));
    }
    checked.push("its call carries this anchor, byte for byte");

    match check_signature(&chain, (&at, head.height), bytes, &signer).await? {
        SignatureCheck::Valid => {
            checked.push("its account signed it, for this chain and with this content")
        }
        SignatureCheck::Invalid if is_own_runtime => {
            return Err(mismatch("its account did not sign it"));
        }
        SignatureCheck::Invalid => {
            not_checked.push("the account's signature: the node no longer has that block's runtime")
        }
        SignatureCheck::Unknown => {
            not_checked.push("the account's signature: its scheme is not ed25519")
        }
    }

    let events = if is_own_runtime { blocks::events(&at).await? } else { None };
    match events {
        None => {
            not_checked.push("that the call succeeded: the node has dropped that block's state")
        }
        Some(events) => match blocks::outcome(&at.metadata(), &events, point.index) {
            Outcome::Succeeded => checked.push("the runtime reports that the call succeeded"),
            Outcome::Failed(error) => {
                return Err(mismatch(format!("the call failed: {error}")));
            }
            Outcome::Unknown => not_checked.push("that the call succeeded: no event reports it"),
        },
    }

    let publisher = Publisher::new(signer.as_bytes()).ok_or_else(|| mismatch("no signer"))?;
    Ok(Verified { publisher, finality, time, checked, not_checked })
}

/// Checks the signature of an extrinsic included at `height`, decoding it with `at`.
async fn check_signature(
    chain: &Chain,
    (at, height): (&BlockClient, u64),
    bytes: Vec<u8>,
    signer: &Hotkey,
) -> Result<SignatureCheck, AnchorError> {
    let body = at.extrinsics().from_bytes(vec![bytes]).await;
    let Some(Ok(extrinsic)) = body.iter().next() else { return Ok(SignatureCheck::Unknown) };
    let birth = match signature::birth(&extrinsic, height) {
        Some(height) => chain.hash_at(height).await?,
        None => at.genesis_hash(),
    };
    Ok(birth
        .map_or(SignatureCheck::Unknown, |birth| signature::check(at, &extrinsic, signer, birth)))
}

async fn canonical(chain: &Chain, point: &ChainPoint, best: u64) -> Result<Head, AnchorError> {
    let hash = H256(point.block);
    match chain.hash_at(point.height).await? {
        None if point.height <= best => Err(pruned_block(point.height)),
        None => Err(mismatch(format!("the chain has no block {} yet", point.height))),
        Some(found) if found != hash => {
            Err(mismatch(format!("block {} is {found:?}, and not {hash:?}", point.height)))
        }
        Some(_) => Ok(Head { height: point.height, hash }),
    }
}

/// Returns the timestamp that the block's author set, in Unix seconds.
async fn time(at: &BlockClient, body: &[Vec<u8>]) -> Option<u64> {
    let body = at.extrinsics().from_bytes(body.to_vec()).await;
    let set = body
        .iter()
        .filter_map(Result::ok)
        .find(|extrinsic| (extrinsic.pallet_name(), extrinsic.call_name()) == ("Timestamp", "set"));
    let set = set?;
    let now = set.iter_call_data_fields().find(|field| field.name() == "now")?;
    let milliseconds: u64 = now.decode_as().ok()?;
    Some(milliseconds / 1_000)
}
