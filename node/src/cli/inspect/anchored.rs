//! The part of `ganglion verify` that checks that a proven cut is anchored on a chain.

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_api::types::AnchorFound;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files;
use ganglion_chain::outbox::{Judged, Truth};
use ganglion_chain::{Anchor, AnchorPayload, ChainPoint, Finality, Found, Publisher};
use ganglion_consensus::proof::Checkpoint;
use ganglion_types::{Canonical as _, MerkleProof, SubnetId};
use serde::Serialize;

use super::anchor_chain::{ChainArgs, block_on};

/// Size limit of the anchor file; ample for a thousand anchors with their Merkle paths.
const FILE_BYTES_MAX: u64 = 4 << 20;

/// Flags that select the anchor file and the chain to verify it on.
#[derive(Debug, Args)]
pub(crate) struct AnchoredArgs {
    /// Take the anchor from this output of `ganglion anchor find EPOCH --json`, without a search
    #[arg(long, value_name = "FILE", requires = "anchor_rpc")]
    anchor: Option<PathBuf>,
    #[command(flatten)]
    chain: ChainArgs,
}

/// An anchor that the chain confirmed.
#[derive(Serialize)]
pub(super) struct Anchored {
    pub(super) chain: String,
    pub(super) publisher: String,
    first: u64,
    last: u64,
    pub(super) height: u64,
    pub(super) transaction: String,
    pub(super) time: Option<u64>,
    pub(super) checked: Vec<&'static str>,
    pub(super) not_checked: Vec<&'static str>,
}

impl AnchoredArgs {
    pub(super) const fn has_publishers(&self) -> bool {
        !self.chain.anchor_publisher.is_empty()
    }

    /// If a chain is given, returns the first valid anchor of the proven cut.
    ///
    /// # Errors
    /// Fails if the file or else the chain has no valid anchor.
    pub(super) fn check(
        &self,
        subnet: SubnetId,
        proven: Checkpoint,
        proof: &[u8],
    ) -> Result<Option<Anchored>, Failure> {
        if self.chain.anchor_rpc.is_none() && !self.has_publishers() {
            return Ok(None);
        }
        let from_file = self.anchor.as_deref().map(read).transpose()?;
        let chain = self.chain.open(proven.epoch)?;

        block_on(async {
            // A wrong or outdated hint only costs the search that it would have saved.
            let trusted = &self.chain.anchor_publisher;
            if from_file.is_none()
                && self.has_publishers()
                && let Some(claim) = hinted(proof)
                && let Ok(anchored) = verify_anchor(&*chain, &claim, subnet, proven, trusted).await
            {
                return Ok(Some(anchored));
            }

            let claims = match from_file {
                Some(claims) => claims,
                None => {
                    let found =
                        self.chain.find(&*chain, subnet, proven.epoch..=proven.epoch).await?;
                    let claim =
                        |found| AnchorFound::of(&Judged { found, truth: Truth::Unknown }, None);
                    found.into_iter().map(claim).collect()
                }
            };

            let mut reason = "the file contains no anchors".to_owned();
            for claim in &claims {
                match verify_anchor(&*chain, claim, subnet, proven, trusted).await {
                    Ok(anchored) => return Ok(Some(anchored)),
                    Err(last) => reason = last,
                }
            }
            Err(verification_failure(&reason))
        })
    }
}

/// Formats where an anchor is, for a proof's field `anchor`.
pub(super) fn hint(Found { payload, point, .. }: &Found) -> String {
    let [block, transaction] = [point.block, point.transaction].map(hex::encode);
    let payload = hex::encode(payload.to_bytes());
    format!("{}:{block}:{}:{transaction}:{payload}", point.height, point.index)
}

fn hinted(proof: &[u8]) -> Option<AnchorFound> {
    #[derive(serde::Deserialize)]
    struct Hinted {
        anchor: String,
    }
    let Hinted { anchor } = serde_json::from_slice(proof).ok()?;
    let fields: Vec<_> = anchor.splitn(5, ':').collect();
    let [height, block, index, transaction, payload] = fields[..] else { return None };

    let hash = |text| hex::decode(text).ok()?.try_into().ok();
    let point = ChainPoint {
        height: height.parse().ok()?,
        block: hash(block)?,
        index: index.parse().ok()?,
        transaction: hash(transaction)?,
    };
    let payload = AnchorPayload::from_bytes(&hex::decode(payload).ok()?).ok()?;
    // The chain tells who published it, and whether it is final.
    let found =
        Found { payload, point, publisher: Publisher::new(&[0])?, finality: Finality::Final };
    Some(AnchorFound::of(&Judged { found, truth: Truth::Unknown }, None))
}

fn read(path: &Path) -> Result<Vec<AnchorFound>, Failure> {
    let text = files::read_json_text(path, FILE_BYTES_MAX)?;
    let claims: Vec<AnchorFound> = serde_json::from_str(&text).map_err(|error| {
        let message = format!("invalid anchor file {}: {error}", path.display());
        Failure::input(Code::ANCHOR_FORM, message)
    })?;

    // A witness log has no blocks, so an entry's id stands for both hashes.
    if !claims.is_empty() && claims.iter().all(|claim| claim.block == claim.transaction) {
        return Err(verification_failure(
            "the file has entries of a node's witness log (anchor = \"embedded\"), and no anchor on a chain",
        ));
    }
    Ok(claims)
}

fn verification_failure(reason: &str) -> Failure {
    let message = format!("anchor verification failed, although the proof fits its cut: {reason}");
    Failure::check(Code::ANCHOR_REFUSED, message)
}

/// Verifies one anchor on the chain. The error is the reason why it is invalid.
async fn verify_anchor(
    chain: &dyn Anchor,
    claim: &AnchorFound,
    subnet: SubnetId,
    proven: Checkpoint,
    trusted: &[Publisher],
) -> Result<Anchored, String> {
    let undecodable = |what: &str| format!("cannot decode {what} of the anchor");
    let payload = hex::decode(&claim.payload).map_err(|_| undecodable("the payload"))?;
    let payload = AnchorPayload::from_bytes(&payload).map_err(|error| error.to_string())?;
    if payload.subnet() != subnet {
        return Err("the anchor belongs to another subnet".into());
    }

    let path = match &claim.path {
        None => None,
        Some(text) => {
            let bytes = hex::decode(text).map_err(|_| undecodable("the path"))?;
            let limit = usize::try_from(FILE_BYTES_MAX).unwrap_or(usize::MAX);
            Some(MerkleProof::from_bytes(&bytes, limit).map_err(|error| error.to_string())?)
        }
    };
    if !payload.names(proven.epoch, &proven.cut, path.as_ref()) {
        return Err(format!(
            "the anchor does not name the proven cut, of epoch {0}; an anchor file must be from \
             `ganglion anchor find {0}`",
            proven.epoch
        ));
    }

    let hash = |text: &str, what| {
        let bytes = hex::decode(text.trim_start_matches("0x")).ok();
        bytes.and_then(|bytes| <[u8; 32]>::try_from(bytes).ok()).ok_or_else(|| undecodable(what))
    };
    let point = ChainPoint {
        height: claim.height,
        block: hash(&claim.block, "the block")?,
        index: claim.index,
        transaction: hash(&claim.transaction, "the transaction")?,
    };
    let verified = chain.verify(&payload, &point).await.map_err(|error| error.to_string())?;
    if let Finality::Confirmations(blocks) = verified.finality {
        return Err(format!("the block of the anchor is not final yet: {blocks} blocks deep"));
    }
    if !trusted.is_empty() && !trusted.contains(&verified.publisher) {
        return Err(format!(
            "the anchor is from {}, not from --anchor-publisher",
            verified.publisher
        ));
    }

    Ok(Anchored {
        chain: chain.chain().as_str().into(),
        publisher: verified.publisher.to_string(),
        first: payload.first().get(),
        last: payload.last().get(),
        height: point.height,
        transaction: format!("0x{}", hex::encode(point.transaction)),
        time: verified.time,
        checked: verified.checked,
        not_checked: verified.not_checked,
    })
}
