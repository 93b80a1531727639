//! The calls in the metadata. Only four are executed. The others are declared so that a client can
//! encode them and receive a clear "not supported" error.
#![allow(non_camel_case_types, reason = "the names of the variants are part of the protocol")]

use std::sync::LazyLock;

use parity_scale_codec::{Compact, Decode, Encode, Error, Input, Output};
use scale_info::build::{Fields, Variants};
use scale_info::{Path, Type, TypeDef, TypeInfo, Variant};

use super::extrinsic::Address;
use super::primitives::{AccountId32 as Account, BoundedVec, H256};

macro_rules! calls {
    ($($index:literal $pallet:ident($name:ident) {
        $($call_index:literal $call:ident($($argument:ident: $ty:ty),*))*
    })*) => {
        #[derive(Clone, Debug, Encode, Decode, TypeInfo)]
        pub(crate) enum RuntimeCall { $(#[codec(index = $index)] $pallet($name)),* }

        $(#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
        pub(crate) enum $name { $(#[codec(index = $call_index)] $call { $($argument: $ty),* }),* })*

        impl RuntimeCall {
            pub(crate) const fn name(&self) -> &'static str {
                match self {$($(
                    Self::$pallet($name::$call { .. }) => {
                        concat!(stringify!($pallet), ".", stringify!($call))
                    }
                )*)*}
            }
        }
    };
}

calls! {
    0 System(SystemCall) {
        0 remark(remark: Vec<u8>)
        7 remark_with_event(remark: Vec<u8>)
    }
    2 Timestamp(TimestampCall) {
        0 set(now: Compact<u64>)
    }
    5 Balances(BalancesCall) {
        0 transfer_allow_death(dest: Address, value: Compact<u64>)
        3 transfer_keep_alive(dest: Address, value: Compact<u64>)
        4 transfer_all(dest: Address, keep_alive: bool)
        8 force_set_balance(who: Address, new_free: Compact<u64>)
    }
    7 SubtensorModule(SubtensorCall) {
        0 set_weights(netuid: u16, dests: Vec<u16>, weights: Vec<u16>, version_key: u64)
        119 set_mechanism_weights(netuid: u16, mecid: u8, dests: Vec<u16>, weights: Vec<u16>,
            version_key: u64)
        4 serve_axon(netuid: u16, version: u32, ip: u128, port: u16, ip_type: u8, protocol: u8,
            placeholder1: u8, placeholder2: u8)
        40 serve_axon_tls(netuid: u16, version: u32, ip: u128, port: u16, ip_type: u8, protocol: u8,
            placeholder1: u8, placeholder2: u8, certificate: Vec<u8>)
        5 serve_prometheus(netuid: u16, version: u32, ip: u128, port: u16, ip_type: u8)
        96 commit_weights(netuid: u16, commit_hash: H256)
        115 commit_mechanism_weights(netuid: u16, mecid: u8, commit_hash: H256)
        97 reveal_weights(netuid: u16, uids: Vec<u16>, values: Vec<u16>, salt: Vec<u16>,
            version_key: u64)
        116 reveal_mechanism_weights(netuid: u16, mecid: u8, uids: Vec<u16>, values: Vec<u16>,
            salt: Vec<u16>, version_key: u64)
        99 commit_crv3_weights(netuid: u16, commit: BoundedVec<u8>, reveal_round: u64)
        113 commit_timelocked_weights(netuid: u16, commit: BoundedVec<u8>, reveal_round: u64,
            commit_reveal_version: u16)
        118 commit_timelocked_mechanism_weights(netuid: u16, mecid: u8, commit: BoundedVec<u8>,
            reveal_round: u64, commit_reveal_version: u16)
        6 register(netuid: u16, block_number: u64, nonce: u64, work: Vec<u8>, hotkey: Account,
            coldkey: Account)
        7 burned_register(netuid: u16, hotkey: Account)
        134 register_limit(netuid: u16, hotkey: Account, limit_price: u64)
        59 register_network(hotkey: Account)
        62 root_register(hotkey: Account)
        2 add_stake(hotkey: Account, netuid: u16, amount_staked: u64)
        3 remove_stake(hotkey: Account, netuid: u16, amount_unstaked: u64)
        88 add_stake_limit(hotkey: Account, netuid: u16, amount_staked: u64, limit_price: u64,
            allow_partial: bool)
        89 remove_stake_limit(hotkey: Account, netuid: u16, amount_unstaked: u64, limit_price: u64,
            allow_partial: bool)
        85 move_stake(origin_hotkey: Account, destination_hotkey: Account, origin_netuid: u16,
            destination_netuid: u16, alpha_amount: u64)
        86 transfer_stake(destination_coldkey: Account, hotkey: Account, origin_netuid: u16,
            destination_netuid: u16, alpha_amount: u64)
        101 recycle_alpha(hotkey: Account, amount: u64, netuid: u16)
        102 burn_alpha(hotkey: Account, amount: u64, netuid: u16)
        67 set_children(hotkey: Account, netuid: u16, children: Vec<(u64, Account)>)
    }
    11 Utility(UtilityCall) {
        0 batch(calls: Vec<RuntimeCall>)
        2 batch_all(calls: Vec<RuntimeCall>)
        4 force_batch(calls: Vec<RuntimeCall>)
    }
    18 Commitments(CommitmentsCall) {
        0 set_commitment(netuid: u16, info: CommitmentInfo)
    }
}

#[derive(Clone, Debug, Encode, Decode, TypeInfo)]
pub(crate) struct CommitmentInfo {
    pub(crate) fields: BoundedVec<Data>,
}

const RAW_MAX: u8 = 128;
const FIRST_HASH: u8 = 130;
const TIMELOCK: u8 = 134;
const RESET_BONDS: u8 = 135;
const BIG_RAW: u8 = 136;

/// A field of a commitment. On the wire, each length of `Raw` is a variant of its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Data {
    None,
    Raw(Vec<u8>),
    /// The variant index, which identifies the hash function, and the digest.
    Hash(u8, [u8; 32]),
    Timelock(Vec<u8>, u64),
    ResetBonds,
    BigRaw(Vec<u8>),
}

impl Data {
    pub(crate) fn of_bytes(bytes: &[u8]) -> Self {
        if bytes.len() <= RAW_MAX.into() {
            Self::Raw(bytes.into())
        } else {
            Self::BigRaw(bytes.into())
        }
    }

    pub(crate) const fn is_timelock(&self) -> bool {
        matches!(self, Self::Timelock(..))
    }
}

impl Encode for Data {
    fn encode_to<T: Output + ?Sized>(&self, output: &mut T) {
        match self {
            Self::None => output.push_byte(0),
            Self::Raw(bytes) => {
                output.push_byte(bytes.len() as u8 + 1);
                output.write(bytes);
            }
            Self::Hash(index, hash) => (index, hash).encode_to(output),
            Self::Timelock(encrypted, round) => (TIMELOCK, encrypted, round).encode_to(output),
            Self::ResetBonds => output.push_byte(RESET_BONDS),
            Self::BigRaw(bytes) => (BIG_RAW, bytes).encode_to(output),
        }
    }
}

impl Decode for Data {
    fn decode<I: Input>(input: &mut I) -> Result<Self, Error> {
        Ok(match input.read_byte()? {
            0 => Self::None,
            index @ 1..FIRST_HASH => {
                let mut bytes = vec![0; usize::from(index - 1)];
                input.read(&mut bytes)?;
                Self::Raw(bytes)
            }
            index @ FIRST_HASH..TIMELOCK => Self::Hash(index, Decode::decode(input)?),
            TIMELOCK => Self::Timelock(Decode::decode(input)?, Decode::decode(input)?),
            RESET_BONDS => Self::ResetBonds,
            BIG_RAW => Self::BigRaw(Decode::decode(input)?),
            _ => return Err("unknown kind of commitment field".into()),
        })
    }
}

impl TypeInfo for Data {
    type Identity = Self;

    fn type_info() -> Type {
        static NAMES: LazyLock<Vec<String>> =
            LazyLock::new(|| (0..=RAW_MAX).map(|length| format!("Raw{length}")).collect());
        fn with<T: TypeInfo + 'static>(all: Variants, name: &'static str, index: u8) -> Variants {
            all.variant(name, |variant| {
                variant.index(index).fields(Fields::unnamed().field(|f| f.ty::<T>()))
            })
        }
        let mut all = Variants::new().variant_unit("None", 0);
        // Array lengths must be constants, so this macro generates `Raw1` to `Raw128` by recursive
        // doubling.
        macro_rules! raw {
            ($length:expr;) => { all = with::<[u8; $length]>(all, &NAMES[$length], $length + 1); };
            ($length:expr; $bit:literal $($rest:literal)*) => {
                raw!($length; $($rest)*);
                raw!($length + $bit; $($rest)*);
            };
        }
        raw!(0;);
        raw!(1; 64 32 16 8 4 2 1);
        let hashes = ["BlakeTwo256", "Sha256", "Keccak256", "ShaThree256"];
        for (name, index) in hashes.into_iter().zip(FIRST_HASH..) {
            all = with::<[u8; 32]>(all, name, index);
        }
        all = all.variant("TimelockEncrypted", |variant| {
            let fields = Fields::named().field(|f| f.ty::<BoundedVec<u8>>().name("encrypted"));
            variant.index(TIMELOCK).fields(fields.field(|f| f.ty::<u64>().name("reveal_round")))
        });
        all = with::<BoundedVec<u8>>(
            all.variant_unit("ResetBondsFlag", RESET_BONDS),
            "BigRaw",
            BIG_RAW,
        );
        Type::builder().path(Path::new("Data", module_path!())).variant(all)
    }
}

/// Returns a pallet's variant of `RuntimeCall`, `RuntimeEvent` or `RuntimeError`.
pub(crate) fn pallet_variant<T: TypeInfo>(pallet: &str) -> Option<Variant> {
    let TypeDef::Variant(all) = T::type_info().type_def else { return None };
    all.variants.into_iter().find(|variant| variant.name == pallet)
}
