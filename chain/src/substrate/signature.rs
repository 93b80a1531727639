//! Verifies an extrinsic's signature, the only part of an anchor that a chain node cannot forge.
//!
//! The signature covers the call, the extrinsic's explicit fields, and implicit data: the runtime
//! versions, the genesis block and the first block of the era. All but the last are known here; if
//! the node misreports that one, verification fails.

use ed25519_dalek::VerifyingKey;
use subxt::client::{ClientAtBlock, OfflineClientAtBlockT};
use subxt::config::Hasher as _;
use subxt::config::substrate::{BlakeTwo256, H256, SubstrateConfig};
use subxt::ext::codec::{Decode as _, Encode as _};
use subxt::ext::scale_decode::visitor::{IgnoreVisitor, decode_with_visitor};
use subxt::extrinsics::Extrinsic;
use subxt::metadata::Metadata;
use subxt::utils::Era;

use ganglion_types::Hotkey;

/// A signing payload longer than this is hashed before it is signed.
const UNHASHED_BYTES_MAX: usize = 256;

/// The transaction extension version of extrinsics that do not specify one.
const EXTENSION_VERSION: u8 = 0;

/// The result of checking an extrinsic's signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SignatureCheck {
    /// The account signed this call for this chain.
    Valid,
    /// The signature does not verify.
    Invalid,
    /// The signature is not ed25519, or covers implicit data that cannot be reconstructed.
    Unknown,
}

/// Returns the first height of the era of an extrinsic included at `height`, or `None` if it never
/// expires.
pub(super) fn birth<C: OfflineClientAtBlockT<SubstrateConfig>>(
    extrinsic: &Extrinsic<'_, SubstrateConfig, C>,
    height: u64,
) -> Option<u64> {
    let extensions = extrinsic.transaction_extensions()?;
    let era = extensions.iter().find(|extension| is_mortality(extension.name()))?;
    match Era::decode(&mut era.bytes()).ok()? {
        Era::Immortal => None,
        Era::Mortal { period, phase } => {
            let since = height.max(phase).checked_sub(phase)?.checked_rem(period)?;
            height.max(phase).checked_sub(since)
        }
    }
}

fn is_mortality(name: &str) -> bool {
    name == "CheckMortality" || name == "CheckEra"
}

/// Checks that `signer` signed `extrinsic`. `birth` is the hash of the era's first block, or the
/// genesis hash if the extrinsic never expires.
pub(super) fn check<C: OfflineClientAtBlockT<SubstrateConfig>>(
    at: &ClientAtBlock<SubstrateConfig, C>,
    extrinsic: &Extrinsic<'_, SubstrateConfig, C>,
    signer: &Hotkey,
    birth: H256,
) -> SignatureCheck {
    let Some((0, signature)) = extrinsic
        .signature_bytes()
        .and_then(<[u8]>::split_first)
        .map(|(scheme, rest)| (*scheme, rest))
    else {
        return SignatureCheck::Unknown;
    };
    let Ok(signature) = ed25519_dalek::Signature::from_slice(signature) else {
        return SignatureCheck::Unknown;
    };
    let Some(message) = message(at, extrinsic, birth) else { return SignatureCheck::Unknown };
    let key = VerifyingKey::from_bytes(signer.as_bytes());
    match key.map(|key| key.verify_strict(&message, &signature)) {
        Ok(Ok(())) => SignatureCheck::Valid,
        _ => SignatureCheck::Invalid,
    }
}

/// Reconstructs the signed bytes. Returns `None` if an unknown extension has implicit data.
fn message<C: OfflineClientAtBlockT<SubstrateConfig>>(
    at: &ClientAtBlock<SubstrateConfig, C>,
    extrinsic: &Extrinsic<'_, SubstrateConfig, C>,
    birth: H256,
) -> Option<Vec<u8>> {
    let metadata = at.metadata_ref();
    let mut message = extrinsic.call_data_bytes().to_vec();
    message.extend_from_slice(extrinsic.transaction_extensions_bytes()?);
    for extension in metadata.extrinsic().transaction_extensions_by_version(EXTENSION_VERSION)? {
        match extension.identifier() {
            "CheckSpecVersion" => message.extend(at.spec_version().encode()),
            "CheckTxVersion" => message.extend(at.transaction_version().encode()),
            "CheckGenesis" => message.extend(at.genesis_hash()?.0),
            name if is_mortality(name) => message.extend(birth.0),
            // Assume that no metadata hash was signed, since it cannot be computed here.
            "CheckMetadataHash" => message.push(0),
            _ if is_empty(metadata, extension.additional_ty()) => {}
            _ => return None,
        }
    }

    if message.len() > UNHASHED_BYTES_MAX {
        message = BlakeTwo256::new(metadata).hash(&message).0.to_vec();
    }
    Some(message)
}

/// Returns whether values of a type encode to zero bytes.
fn is_empty(metadata: &Metadata, type_id: u32) -> bool {
    decode_with_visitor(&mut [].as_slice(), type_id, metadata.types(), IgnoreVisitor::new()).is_ok()
}
