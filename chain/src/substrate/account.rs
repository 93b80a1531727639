//! The node's hotkey as an account of a Substrate chain.

use std::fmt;

use ed25519_dalek::{Signer as _, SigningKey};
use subxt::client::{ClientAtBlock, OfflineClientAtBlockT};
use subxt::config::DefaultExtrinsicParamsBuilder;
use subxt::config::substrate::{AccountId32, MultiSignature, SubstrateConfig};
use subxt::error::ExtrinsicError;
use subxt::ext::scale_value::Composite;
use subxt::tx::{DynamicPayload, SignableTransaction, Signer};

use ganglion_types::Hotkey;

use super::client::Head;

/// A runtime call with named arguments.
pub(super) type Call = DynamicPayload<Composite<()>>;

/// Signs extrinsics with the hotkey. Its account id is the public key itself, so hotkey and account
/// have one address.
pub(super) struct Account(SigningKey);

impl Account {
    pub(super) const fn new(key: SigningKey) -> Self {
        Self(key)
    }

    pub(super) fn hotkey(&self) -> Hotkey {
        Hotkey::new(self.0.verifying_key().to_bytes())
    }
}

impl Signer<SubstrateConfig> for Account {
    fn account_id(&self) -> AccountId32 {
        AccountId32(self.0.verifying_key().to_bytes())
    }

    /// Signs an extrinsic's payload, or its BLAKE2 hash if it is long, and tags the signature as
    /// ed25519.
    ///
    /// The payload cannot be confused with a subnet item signed by the same key. Items start with
    /// "ganglion/1 ", which would be call 0x61 of pallet 0x67.
    fn sign(&self, payload: &[u8]) -> MultiSignature {
        MultiSignature::Ed25519(self.0.sign(payload).to_bytes())
    }
}

impl fmt::Debug for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Account({})", self.hotkey())
    }
}

/// A transaction's parameters other than its call.
#[derive(Clone, Copy, Debug)]
pub(super) struct TxParams {
    pub(super) nonce: u64,
    /// The tip, in the chain's smallest unit.
    pub(super) tip: u128,
    /// The era's length in blocks and its first block, or `None` for a transaction that never
    /// expires.
    pub(super) mortal: Option<(u64, Head)>,
}

/// Builds an unsigned transaction offline, so that it depends only on the arguments.
pub(super) fn signable<'call, C: OfflineClientAtBlockT<SubstrateConfig>>(
    at: &ClientAtBlock<SubstrateConfig, C>,
    call: &'call Call,
    params: TxParams,
) -> Result<SignableTransaction<'call, SubstrateConfig, C, Call>, ExtrinsicError> {
    let parameters =
        DefaultExtrinsicParamsBuilder::<SubstrateConfig>::new().nonce(params.nonce).tip(params.tip);
    let parameters = match params.mortal {
        Some((era, birth)) => parameters.mortal_from_unchecked(era, birth.height, birth.hash),
        None => parameters.immortal(),
    };
    at.tx().create_signable_offline(call, parameters.build())
}
