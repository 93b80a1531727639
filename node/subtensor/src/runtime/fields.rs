//! The result types of runtime calls. Subtensor has a dozen overlapping structs, so each field is
//! declared once, as a type and a function of the same name, and a struct is a list of names in
//! wire order.
#![allow(non_camel_case_types, reason = "a field's type has the name of the field")]

use parity_scale_codec::{Compact, Encode};
use scale_info::TypeInfo;

use super::view::{POOL_RAO, SYMBOL, View};
use crate::records::COMMITMENT;
use crate::state::Neuron;
use crate::wire::primitives::{
    AccountId32, AxonInfo, ChainIdentityV2, FixedI64, FixedI128, HyperparamEntry, PrometheusInfo,
    SubnetIdentityV3,
};

type C16 = Compact<u16>;
type C64 = Compact<u64>;
type Text = Vec<Compact<u8>>;

macro_rules! fields {
    (|$view:ident| $($($name:ident),+: $ty:ty = $value:expr;)*) => {$($(
        type $name = $ty;

        pub(super) fn $name($view: &View<'_>) -> $name {
            let _ = $view;
            $value
        }
    )+)*};
}

pub(super) fn short(value: u64) -> C16 {
    Compact(value.try_into().unwrap_or(u16::MAX))
}

fn text(bytes: &[u8]) -> Text {
    bytes.iter().copied().map(Compact).collect()
}

pub(super) fn column<T>(view: &View<'_>, value: impl Fn(&Neuron) -> T) -> Vec<T> {
    view.state.neurons.iter().map(value).collect()
}

/// Encodes a commitment for the metagraph. The SDK skips a 14-byte header (deposit, block, field
/// count and field tag) and decodes the rest as text.
fn commitment(view: &View<'_>, neuron: &Neuron) -> Option<Vec<u8>> {
    let (record, epoch) = neuron.records.get(COMMITMENT)?;
    let header =
        (0_u64, view.blocks(*epoch) as u32, Compact(1_u8), record.len().min(128) as u8 + 1);
    // Send a binary commitment as empty text, so that one miner cannot make the SDK's decoding
    // fail.
    Some([&header.encode(), str::from_utf8(record).unwrap_or_default().as_bytes()].concat())
}

pub(super) const fn dividends_rao(neuron: &Neuron) -> u64 {
    if neuron.dividends > 0 { neuron.emission } else { 0 }
}

fields! { |v|
    netuid: C16 = v.netuid().into();
    name, subnet_name: Text = text(v.endpoint.chain.name.as_bytes());
    owner_hotkey: AccountId32 = v.owner(|n| n.hotkey);
    owner_coldkey, owner: AccountId32 = v.owner(|n| n.coldkey);
    block: C64 = u64::from(v.block).into();
    tempo, adjustment_interval: C16 = short(v.blocks(1));
    last_step: C64 = v.blocks(v.state.epoch).into();
    blocks_since_last_step: C64 = (block(v).0 - last_step(v).0).into();
    num_uids, subnetwork_n: C16 = short(v.state.neurons.len() as u64);
    alpha_out: C64 = v.state.members().map(|n| n.stake).fold(0, u64::saturating_add).into();
    alpha_out_emission: C64 = (v.state.parameter("emission") / v.blocks(1)).into();
    burn: C64 = v.state.registration.burn_price_rao.0.into();
    difficulty: C64 = v.state.registration.difficulty.into();

    kappa: C16 = short(v.state.parameter("kappa"));
    min_allowed_weights: C16 = short(v.state.parameter("min_allowed_weights"));
    max_weights_limit: C16 = short(v.state.parameter("max_weights_limit"));
    max_validators, max_allowed_validators: C16 = short(v.state.parameter("max_validators"));
    max_uids, max_allowed_uids: C16 = short(v.state.parameter("max_allowed_uids"));
    target_regs_per_interval, max_regs_per_block: C16 =
        short(v.state.parameter("max_registrations_per_epoch"));
    alpha_high: C16 = short(v.state.parameter("alpha_high"));
    alpha_low: C16 = short(v.state.parameter("alpha_low"));
    yuma_version: C16 = short(2 + v.state.parameter("yuma3_enabled"));
    immunity_period: C16 = short(v.blocks(v.state.parameter("immunity_period")));
    activity_cutoff: C64 = v.blocks(v.state.parameter("activity_cutoff")).into();
    activity_cutoff_factor: C64 = v.state.parameter("activity_cutoff").saturating_mul(1_000).into();
    serving_rate_limit: C64 = v.blocks(1).into();
    min_difficulty: C64 = v.state.parameter("min_difficulty").into();
    max_difficulty: C64 = v.state.parameter("max_difficulty").into();
    min_burn: C64 = v.state.parameter("min_burn").into();
    max_burn: C64 = v.state.parameter("max_burn").into();
    bonds_moving_avg: C64 = v.state.parameter("bonds_moving_avg").into();
    registration_allowed, pow_registration_allowed: bool = v.state.parameter("registration_allowed") > 0;
    liquid_alpha_enabled: bool = v.state.parameter("liquid_alpha_enabled") > 0;
    alpha_sigmoid_steepness: FixedI64 =
        FixedI64 { bits: i64::from(v.state.parameter("alpha_sigmoid_steepness") as i16) << 32 };

    hotkeys: Vec<AccountId32> = { v.record_read(); column(v, |n| n.hotkey) };
    coldkeys: Vec<AccountId32> = column(v, |n| n.coldkey);
    axons: Vec<AxonInfo> = column(v, |n| n.axon.unwrap_or_default());
    active: Vec<bool> = column(v, |n| n.active);
    validator_permit: Vec<bool> = column(v, |n| n.permit);
    last_update: Vec<C64> = column(v, |n| v.last_update(n).into());
    emission: Vec<C64> = column(v, |n| n.emission.into());
    emission_history: Vec<Vec<C64>> = vec![emission(v)];
    dividends: Vec<C16> = column(v, |n| n.dividends.into());
    incentives: Vec<C16> = column(v, |n| n.incentive.into());
    rank: Vec<C16> = if v.is_strict() { Vec::new() } else { incentives(v) };
    consensus: Vec<C16> = column(v, |n| n.consensus.into());
    block_at_registration: Vec<C64> = column(v, |n| v.blocks(n.registered_epoch).into());
    alpha_stake, total_stake: Vec<C64> = column(v, |n| n.stake.into());
    alpha_dividends_per_hotkey: Vec<(AccountId32, C64)> =
        column(v, |n| (n.hotkey, dividends_rao(n).into()));
    validators: Vec<C16> = v.state.members().filter(|n| n.permit).map(|n| n.uid.into()).collect();
    commitments: Vec<(AccountId32, Text)> = v.state.members()
        .filter_map(|n| Some((n.hotkey, text(&commitment(v, n)?))))
        .collect();

    // Reported as off, because the node itself handles commit-reveal and the ledger's rate limit.
    commit_reveal_weights_enabled: bool = false;
    weights_rate_limit: C64 = 0.into();

    // Placeholders for values that Ganglion does not have.
    symbol, token_symbol: Text = text(SYMBOL.as_bytes());
    alpha_in, tao_in: C64 = POOL_RAO.into();
    moving_price: FixedI128 = FixedI128 { bits: 1 << 32 };
    rho: C16 = 10.into();
    commit_reveal_period: C64 = 1.into();
    subnet_is_active: bool = true;
    transfers_enabled, bonds_reset_enabled, user_liquidity_enabled: bool = false;
    scaling_law_power, network_modality: C16 = 0.into();
    network_registered_at, weights_version, adjustment_alpha, subnet_emission, alpha_in_emission,
        tao_in_emission, pending_alpha_emission, pending_root_emission, emission_value,
        emission_values: C64 = 0.into();
    subnet_volume: Compact<u128> = 0.into();
    network_connect: Vec<[u16; 2]> = Vec::new();
    identity, subnet_identity: Option<SubnetIdentityV3> = None;
    identities: Vec<Option<ChainIdentityV2>> = column(v, |_| None);
    pruning_score, trust: Vec<C16> = if v.is_strict() { Vec::new() } else { column(v, |_| 0.into()) };
    neuron_pruning_score: C16 = Compact(if v.is_strict() { u16::MAX } else { 0 });
    tao_stake, collateral_locked, collateral_min, collateral_earned: Vec<C64> = column(v, |_| 0.into());
    tao_dividends_per_hotkey: Vec<(AccountId32, C64)> = column(v, |n| (n.hotkey, 0.into()));
}

/// Declares a struct of fields. `name = other` takes the type and value of another field.
macro_rules! answer {
    (@source $source:ident $($name:ident)?) => { $source };
    ($name:ident: $($field:ident $(= $source:ident)?)*) => {
        #[derive(Encode, TypeInfo)]
        pub(super) struct $name { $($field: answer!(@source $($source)? $field)),* }

        impl $name {
            pub(super) fn of(view: &View<'_>) -> Self {
                Self { $($field: answer!(@source $($source)? $field)(view)),* }
            }
        }
    };
}

answer!(DynamicInfo: netuid owner_hotkey owner_coldkey subnet_name token_symbol tempo last_step
    blocks_since_last_step emission = subnet_emission alpha_in alpha_out tao_in alpha_out_emission
    alpha_in_emission tao_in_emission pending_alpha_emission pending_root_emission subnet_volume
    network_registered_at subnet_identity moving_price);

answer!(SubnetState: netuid hotkeys coldkeys active validator_permit pruning_score last_update emission
    dividends incentives consensus trust rank block_at_registration alpha_stake tao_stake total_stake
    emission_history);

macro_rules! subnet_info {
    ($($field:ident)*) => {
        answer!(SubnetInfo: $($field)* emission_values burn owner);
        answer!(SubnetInfov2: $($field)* emission_value burn owner identity);
    };
}

subnet_info!(netuid rho kappa difficulty immunity_period max_allowed_validators min_allowed_weights
    max_weights_limit scaling_law_power subnetwork_n max_allowed_uids blocks_since_last_step tempo
    network_modality network_connect);

macro_rules! hyperparameters {
    ($($first:ident)*; $($second:ident)*; $($third:ident)*) => {
        answer!(SubnetHyperparams: $($first)*);
        answer!(SubnetHyperparamsV2: $($first)* $($second)*);
        hyperparameters!(@entries $($first)* $($second)* $($third)*);
    };
    (@entries $($field:ident)*) => {
        pub(super) fn hyperparameter_entries(view: &View<'_>) -> Vec<HyperparamEntry> {
            vec![$(HyperparamEntry { name: stringify!($field).into(), value: $field(view).into() }),*]
        }
    };
}

hyperparameters!(rho kappa immunity_period min_allowed_weights max_weights_limit tempo min_difficulty
    max_difficulty weights_version weights_rate_limit adjustment_interval activity_cutoff
    registration_allowed target_regs_per_interval min_burn max_burn bonds_moving_avg max_regs_per_block
    serving_rate_limit max_validators adjustment_alpha difficulty commit_reveal_period
    commit_reveal_weights_enabled alpha_high alpha_low liquid_alpha_enabled;
    alpha_sigmoid_steepness yuma_version subnet_is_active transfers_enabled bonds_reset_enabled
    user_liquidity_enabled;
    activity_cutoff_factor);

macro_rules! metagraph {
    ($($first:ident)*; $($only_selective:ident)*; $($last:ident)*) => {
        answer!(Metagraph: netuid $($first)* $($last)*);
        metagraph!(@selective $($first)* $($only_selective)* $($last)*);
    };
    (@selective $($field:ident)*) => {
        #[derive(Encode, TypeInfo)]
        pub(super) struct SelectiveMetagraph { netuid: C16, $($field: Option<$field>),* }

        impl SelectiveMetagraph {
            /// Builds a metagraph with only the fields at `indexes`.
            pub(super) fn of(view: &View<'_>, indexes: &[u16]) -> Self {
                let mut wanted = (1..).map(|index| indexes.contains(&index));
                Self {
                    netuid: netuid(view),
                    $($field: (wanted.next() == Some(true)).then(|| $field(view))),*
                }
            }
        }
    };
}

metagraph!(name symbol identity network_registered_at owner_hotkey owner_coldkey block tempo last_step
    blocks_since_last_step subnet_emission alpha_in alpha_out tao_in alpha_out_emission
    alpha_in_emission tao_in_emission pending_alpha_emission pending_root_emission subnet_volume
    moving_price rho kappa min_allowed_weights max_weights_limit weights_version weights_rate_limit
    activity_cutoff max_validators num_uids max_uids burn difficulty registration_allowed
    pow_registration_allowed immunity_period min_difficulty max_difficulty min_burn max_burn
    adjustment_alpha adjustment_interval target_regs_per_interval max_regs_per_block serving_rate_limit
    commit_reveal_weights_enabled commit_reveal_period liquid_alpha_enabled alpha_high alpha_low
    bonds_moving_avg hotkeys coldkeys identities axons active validator_permit pruning_score
    last_update emission dividends incentives consensus trust rank block_at_registration alpha_stake
    tao_stake total_stake tao_dividends_per_hotkey alpha_dividends_per_hotkey;
    validators commitments;
    collateral_locked collateral_min collateral_earned);

macro_rules! neurons {
    (|$view:ident, $neuron:ident| $($field:ident: $ty:ty = $value:expr;)*) => {
        #[derive(Encode, TypeInfo)]
        pub(super) struct NeuronInfoLite { $($field: $ty,)* pruning_score: C16 }

        #[derive(Encode, TypeInfo)]
        pub(super) struct NeuronInfo {
            $($field: $ty,)*
            weights: Vec<(C16, C16)>,
            bonds: Vec<(C16, C16)>,
            pruning_score: C16,
        }

        impl NeuronInfoLite {
            pub(super) fn of($view: &View<'_>, $neuron: &Neuron) -> Self {
                Self { $($field: $value,)* pruning_score: neuron_pruning_score($view) }
            }
        }

        impl NeuronInfo {
            pub(super) fn of($view: &View<'_>, $neuron: &Neuron) -> crate::error::Result<Self> {
                let weights = $view.weights($neuron.uid)?.into_iter().flatten();
                let weights = weights.map(|(uid, weight)| (uid.into(), weight.into())).collect();
                let pruning_score = neuron_pruning_score($view);
                Ok(Self { $($field: $value,)* weights, bonds: Vec::new(), pruning_score })
            }
        }
    };
}

neurons! { |v, n|
    hotkey: AccountId32 = n.hotkey;
    coldkey: AccountId32 = n.coldkey;
    uid: C16 = n.uid.into();
    netuid: C16 = netuid(v);
    active: bool = n.active;
    axon_info: AxonInfo = n.axon.unwrap_or_default();
    prometheus_info: PrometheusInfo = PrometheusInfo { block: 0, version: 0, ip: 0, port: 0, ip_type: 0 };
    stake: Vec<(AccountId32, C64)> = vec![(n.coldkey, n.stake.into())];
    rank: C16 = Compact(if v.is_strict() { 0 } else { n.incentive });
    emission: C64 = n.emission.into();
    incentive: C16 = n.incentive.into();
    consensus: C16 = n.consensus.into();
    trust: C16 = 0.into();
    validator_trust: C16 = n.validator_trust.into();
    dividends: C16 = n.dividends.into();
    last_update: C64 = v.last_update(n).into();
    validator_permit: bool = n.permit;
}
