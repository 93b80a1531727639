//! Addresses, hashes, and the values of storage items.

use std::fmt;

use blake2::digest::consts::U32;
use blake2::{Blake2b, Digest as _};
use ganglion_types::Hotkey;
use parity_scale_codec::{Compact, Decode, Encode};
use scale_info::TypeInfo;

use super::calls::CommitmentInfo;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Encode, Decode, TypeInfo)]
pub(crate) struct AccountId32(pub(crate) [u8; 32]);

impl AccountId32 {
    pub(crate) fn parse(address: &str) -> Option<Self> {
        address.parse::<Hotkey>().ok().map(|key| Self(*key.as_bytes()))
    }
}

/// The address of a vacant uid or a missing owner. Neurons trust such addresses, so it is one that
/// nobody can sign for, unlike the all-zero key.
impl Default for AccountId32 {
    fn default() -> Self {
        Self([0xff; 32])
    }
}

impl fmt::Display for AccountId32 {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        Hotkey::new(self.0).fmt(formatter)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, Decode, TypeInfo)]
pub(crate) struct H256(pub(crate) [u8; 32]);

impl H256 {
    pub(crate) fn blake2(bytes: &[u8]) -> Self {
        Self(Blake2b::<U32>::digest(bytes).into())
    }
}

/// Mirrors Substrate's `BoundedVec`, so that clients decode it with the same nesting. The type
/// enforces no bound. Bounds are checked on use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Encode, Decode, TypeInfo)]
pub(crate) struct BoundedVec<T>(pub(crate) Vec<T>);

/// Declares structs that are encoded but never decoded.
macro_rules! structs {
    ($($name:ident { $($field:ident: $ty:ty),* $(,)? })*) => {$(
        #[derive(Clone, Debug, Encode, TypeInfo)]
        pub(crate) struct $name { $(pub(crate) $field: $ty),* }
    )*};
}

type Bytes = Vec<u8>;
/// Pairs of a netuid and a stake in rao.
type Stakes = Vec<(Compact<u16>, Compact<u64>)>;

structs! {
    FixedI64 { bits: i64 }
    FixedI128 { bits: i128 }
    FixedU128 { bits: u128 }
    AccountData { free: u64, reserved: u64, frozen: u64, flags: u128 }
    AccountInfo { nonce: u32, consumers: u32, providers: u32, sufficients: u32, data: AccountData }
    Registration { deposit: u64, block: u32, info: CommitmentInfo }
    UsageTracker { last_epoch: u64, used_space: u64 }
    PrometheusInfo { block: u64, version: u32, ip: u128, port: u16, ip_type: u8 }
    NeuronCertificate { public_key: BoundedVec<u8>, algorithm: u8 }
    LockState { locked_mass: u64, conviction: FixedU128, last_update: u64 }
    SubnetPrice { netuid: u16, price: u64 }
    SimSwapResult {
        tao_amount: u64, alpha_amount: u64, tao_fee: u64, alpha_fee: u64, tao_slippage: u64,
        alpha_slippage: u64,
    }
    ChainIdentityV2 {
        name: Bytes, url: Bytes, github_repo: Bytes, image: Bytes, discord: Bytes, description: Bytes,
        additional: Bytes,
    }
    SubnetIdentityV3 {
        subnet_name: Bytes, github_repo: Bytes, subnet_contact: Bytes, subnet_url: Bytes,
        discord: Bytes, description: Bytes, logo_url: Bytes, additional: Bytes,
    }
    StakeInfo {
        hotkey: AccountId32, coldkey: AccountId32, netuid: Compact<u16>, stake: Compact<u64>,
        locked: Compact<u64>, emission: Compact<u64>, tao_emission: Compact<u64>, drain: Compact<u64>,
        is_registered: bool,
    }
    StakeAvailability { total: Compact<u64>, locked: Compact<u64>, available: Compact<u64> }
    DelegateInfo {
        delegate_ss58: AccountId32, take: Compact<u16>, nominators: Vec<(AccountId32, Stakes)>,
        owner_ss58: AccountId32, registrations: Vec<Compact<u16>>,
        validator_permits: Vec<Compact<u16>>, return_per_1000: Compact<u64>,
        total_daily_return: Compact<u64>,
    }
    HyperparamEntry { name: Bytes, value: HyperparamValue }
}

impl FixedU128 {
    pub(crate) fn of(whole: u64) -> Self {
        Self { bits: u128::from(whole) << 64 }
    }
}

impl AccountInfo {
    pub(crate) const fn new(nonce: u32, free: u64) -> Self {
        let data = AccountData { free, reserved: 0, frozen: 0, flags: 0 };
        Self { nonce, consumers: 0, providers: 1, sufficients: 0, data }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Encode, TypeInfo)]
pub(crate) struct AxonInfo {
    pub(crate) block: u64,
    pub(crate) version: u32,
    pub(crate) ip: u128,
    pub(crate) port: u16,
    pub(crate) ip_type: u8,
    pub(crate) protocol: u8,
    pub(crate) placeholder1: u8,
    pub(crate) placeholder2: u8,
}

macro_rules! hyperparameter_values {
    ($($index:literal $variant:ident($ty:ty),)*) => {
        #[derive(Clone, Debug, Encode, TypeInfo)]
        pub(crate) enum HyperparamValue { $(#[codec(index = $index)] $variant($ty)),* }

        $(impl From<$ty> for HyperparamValue {
            fn from(value: $ty) -> Self {
                Self::$variant(value)
            }
        })*
    };
}

hyperparameter_values! {
    0 Bool(bool),
    1 U16(Compact<u16>),
    3 U64(Compact<u64>),
    6 I32F32(FixedI64),
}

#[derive(Clone, Encode, TypeInfo)]
pub(crate) enum EpochConsensus {
    Yuma,
}

#[derive(Clone, Encode, TypeInfo)]
pub(crate) enum RootClaimType {
    Swap,
}

#[derive(Clone, Encode, TypeInfo)]
pub(crate) enum RecycleOrBurn {
    Burn,
}
