//! Extrinsics of version 4, and their signatures.

use std::marker::PhantomData;
use std::sync::LazyLock;

use parity_scale_codec::{
    Compact, Decode, DecodeAll as _, DecodeLimit as _, Encode, Error, Input, Output,
};
use scale_info::build::{Fields, Variants};
use scale_info::{Path, Type, TypeInfo};

use super::calls::{RuntimeCall, TimestampCall};
use super::primitives::{AccountId32, H256};
use crate::error::RpcError;

pub(crate) const VERSION: u8 = 4;
pub(crate) const TRANSACTION_VERSION: u32 = 1;
const SIGNED: u8 = 0x80 | VERSION;
/// Maximum size of an extrinsic. Weights for 4,096 uids take 16 KiB.
const BYTES_MAX: usize = 32 << 10;
const DEPTH_MAX: u32 = 8;
/// A signing payload longer than this is hashed first.
const UNHASHED_MAX: usize = 256;

pub(crate) type Address = MultiAddress<AccountId32, ()>;
pub(crate) type Opaque = UncheckedExtrinsic<Address, RuntimeCall, MultiSignature, Extra>;
pub(crate) type Extra = (CheckMortality, CheckNonce, ChargeTransactionPayment, CheckMetadataHash);

/// An opaque extrinsic. Clients find the types of its parts by the names of these type parameters.
#[derive(Decode, TypeInfo)]
#[allow(dead_code, reason = "no runtime call looks at the bytes")]
pub(crate) struct UncheckedExtrinsic<Address, Call, Signature, Extra>(
    Vec<u8>,
    PhantomData<(Address, Call, Signature, Extra)>,
);

#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
pub(crate) enum MultiAddress<AccountId, AccountIndex> {
    Id(AccountId),
    Index(#[codec(compact)] AccountIndex),
}

#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
pub(crate) enum MultiSignature {
    Ed25519([u8; 64]),
    Sr25519([u8; 64]),
}

#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
pub(crate) struct CheckMortality(pub(crate) Era);

#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
pub(crate) struct CheckNonce(pub(crate) Compact<u32>);

/// The tip, which is ignored.
#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
pub(crate) struct ChargeTransactionPayment(pub(crate) Compact<u64>);

#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
pub(crate) struct CheckMetadataHash {
    pub(crate) mode: Mode,
}

#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
pub(crate) enum Mode {
    Disabled,
}

/// An extrinsic's lifetime: `period` blocks from its birth block, whose number is `phase` modulo
/// `period`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Era {
    Immortal,
    Mortal { period: u32, phase: u32 },
}

/// Returns the quantisation step of the phase, which is encoded in only 12 bits.
fn phase_step(period: u32) -> u32 {
    period.div_ceil(4_096)
}

impl Decode for Era {
    fn decode<I: Input>(input: &mut I) -> Result<Self, Error> {
        let word = match input.read_byte()? {
            0 => return Ok(Self::Immortal),
            low => u16::from_le_bytes([low, input.read_byte()?]),
        };
        let period = 2_u32.pow(u32::from(word & 15) + 1);
        let phase = u32::from(word / 16) * phase_step(period);
        let era = (period > 2 && phase < period).then_some(Self::Mortal { period, phase });
        era.ok_or_else(|| "invalid era".into())
    }
}

impl Encode for Era {
    fn encode_to<T: Output + ?Sized>(&self, output: &mut T) {
        match *self {
            Self::Immortal => output.push_byte(0),
            Self::Mortal { period, phase } => {
                ((phase / phase_step(period) * 16 + period.ilog2() - 1) as u16).encode_to(output);
            }
        }
    }
}

impl TypeInfo for Era {
    type Identity = Self;

    /// Describes the era as an enum with one variant per value of its first byte, as Substrate
    /// does.
    fn type_info() -> Type {
        static NAMES: LazyLock<Vec<(u8, String)>> =
            LazyLock::new(|| (1..=u8::MAX).map(|low| (low, format!("Mortal{low}"))).collect());
        let immortal = Variants::new().variant_unit("Immortal", 0);
        let all = NAMES.iter().fold(immortal, |all: Variants, (low, name)| {
            all.variant(name, |variant| {
                variant.index(*low).fields(Fields::unnamed().field(|f| f.ty::<u8>()))
            })
        });
        Type::builder().path(Path::new("Era", module_path!())).variant(all)
    }
}

/// A signed extrinsic. Its encoding is canonical: decoding and encoding gives the same bytes.
#[derive(Clone, Debug)]
pub(crate) struct Extrinsic {
    pub(crate) signer: AccountId32,
    pub(crate) signature: MultiSignature,
    pub(crate) extra: Extra,
    pub(crate) call: RuntimeCall,
}

impl Extrinsic {
    pub(crate) fn decode(mut bytes: &[u8]) -> Result<Self, RpcError> {
        if bytes.len() > BYTES_MAX {
            return Err(RpcError::Limit("bytes in an extrinsic", BYTES_MAX));
        }
        let body = Vec::<u8>::decode_all(&mut bytes)
            .map_err(|_| RpcError::Malformed("its length prefix is wrong"))?;
        let mut rest = body.as_slice();
        let Ok((SIGNED, Address::Id(signer), signature, extra)) = Decode::decode(&mut rest) else {
            return Err(RpcError::Malformed("expected version 4, signed with sr25519 or ed25519"));
        };
        let call = RuntimeCall::decode_all_with_depth_limit(DEPTH_MAX, &mut rest)
            .map_err(|_| RpcError::Malformed("its call does not match this endpoint's metadata"))?;
        Ok(Self { signer, signature, extra, call })
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        (SIGNED, Address::Id(self.signer), &self.signature, &self.extra, &self.call)
            .encode()
            .encode()
    }

    pub(crate) const fn era(&self) -> Era {
        self.extra.0.0
    }

    pub(crate) const fn nonce(&self) -> u32 {
        self.extra.1.0.0
    }

    pub(crate) fn payload(&self, spec_version: u32, genesis: H256, birth: H256) -> Vec<u8> {
        let implicit = (spec_version, TRANSACTION_VERSION, genesis, birth, None::<[u8; 32]>);
        let payload = (&self.call, &self.extra, implicit).encode();
        if payload.len() > UNHASHED_MAX { H256::blake2(&payload).0.into() } else { payload }
    }

    pub(crate) fn is_signed(&self, spec_version: u32, genesis: H256, birth: H256) -> bool {
        let payload = self.payload(spec_version, genesis, birth);
        match &self.signature {
            MultiSignature::Ed25519(bytes) => {
                ed25519_dalek::VerifyingKey::from_bytes(&self.signer.0)
                    .and_then(|key| key.verify_strict(&payload, &bytes.into()))
                    .is_ok()
            }
            MultiSignature::Sr25519(bytes) => schnorrkel::PublicKey::from_bytes(&self.signer.0)
                .and_then(|key| {
                    let signature = schnorrkel::Signature::from_bytes(bytes)?;
                    key.verify_simple(b"substrate", &payload, &signature)
                })
                .is_ok(),
        }
    }
}

/// Encodes the unsigned `Timestamp.set` extrinsic with which every block starts.
pub(crate) fn timestamp_inherent(now: u64) -> Vec<u8> {
    (VERSION, RuntimeCall::Timestamp(TimestampCall::set { now: now.into() })).encode().encode()
}

/// For fuzzing: decodes a signed extrinsic, and encodes it again.
#[must_use]
pub fn reencode_extrinsic(bytes: &[u8]) -> Option<Vec<u8>> {
    Extrinsic::decode(bytes).ok().map(|extrinsic| extrinsic.encode())
}
