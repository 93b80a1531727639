//! Declares the storage items of each pallet, with the functions that compute their values.

use frame_metadata::v15::StorageHasher::{
    Blake2_128Concat as Blake, Identity, Twox64Concat as Twox,
};
use parity_scale_codec::Encode;
use scale_info::{TypeInfo, meta_type};

use super::fields::{self as f, column, short};
use super::storage::Part::{Block, Coldkey, Epoch, Hotkey, Netuid, Uid};
use super::storage::{Key, Shape, Storage};
use super::view::{POOL_RAO, SYMBOL, View};
use crate::error::Result;
use crate::state::Neuron;
use crate::wire::calls::Data;
use crate::wire::primitives::{
    AccountId32 as Account, AccountInfo, BoundedVec, ChainIdentityV2, EpochConsensus, FixedI128,
    FixedU128, H256, LockState, NeuronCertificate, PrometheusInfo, RecycleOrBurn, RootClaimType,
    SubnetIdentityV3, UsageTracker,
};

const PLAIN: Shape = Shape(meta_type::<()>, &[]);
const BLOCK: Shape = Shape(meta_type::<u32>, &[(Twox, Block)]);
const NET: Shape = Shape(meta_type::<u16>, &[(Identity, Netuid)]);
const NET_BLAKE: Shape = Shape(meta_type::<u16>, &[(Blake, Netuid)]);
const NET_TWOX: Shape = Shape(meta_type::<u16>, &[(Twox, Netuid)]);
const HOT: Shape = Shape(meta_type::<Account>, &[(Blake, Hotkey)]);
const COLD: Shape = Shape(meta_type::<Account>, &[(Blake, Coldkey)]);
const COLD_TWOX: Shape = Shape(meta_type::<Account>, &[(Twox, Coldkey)]);
const NET_UID: Shape = Shape(meta_type::<(u16, u16)>, &[(Identity, Netuid), (Identity, Uid)]);
const NET_UID_TWOX: Shape = Shape(meta_type::<(u16, u16)>, &[(Twox, Netuid), (Twox, Uid)]);
const NET_EPOCH: Shape = Shape(meta_type::<(u16, u64)>, &[(Twox, Netuid), (Twox, Epoch)]);
const NET_HOT: Shape = Shape(meta_type::<(u16, Account)>, &[(Identity, Netuid), (Blake, Hotkey)]);
const NET_HOT_TWOX: Shape =
    Shape(meta_type::<(u16, Account)>, &[(Identity, Netuid), (Twox, Hotkey)]);
const HOT_NET: Shape = Shape(meta_type::<(Account, u16)>, &[(Blake, Hotkey), (Identity, Netuid)]);
const COLD_NET: Shape = Shape(meta_type::<(Account, u16)>, &[(Blake, Coldkey), (Identity, Netuid)]);
const COLD_NET_HOT: Shape = Shape(
    meta_type::<(Account, u16, Account)>,
    &[(Blake, Coldkey), (Identity, Netuid), (Blake, Hotkey)],
);
const NET_HOT_COLD: Shape = Shape(
    meta_type::<(u16, Account, Account)>,
    &[(Identity, Netuid), (Blake, Hotkey), (Blake, Coldkey)],
);
const HOT_COLD_NET: Shape = Shape(
    meta_type::<(Account, Account, u16)>,
    &[(Blake, Hotkey), (Blake, Coldkey), (Identity, Netuid)],
);

trait Value: Encode + TypeInfo + 'static {}
impl<T: Encode + TypeInfo + 'static> Value for T {}

/// A builder that declares the storage items of one pallet.
struct Pallet<'a>(&'a mut Storage, &'static str);

impl Pallet<'_> {
    fn item<T: Value>(
        &mut self,
        name: &'static str,
        shape: Shape,
        default: Option<T>,
        get: fn(&View<'_>, &Key) -> Result<Option<T>>,
    ) {
        self.0.add((self.1, name), shape, default, get);
    }

    /// Declares an item with one value for the whole subnet.
    fn value<T: Value + Default>(
        &mut self,
        name: &'static str,
        shape: Shape,
        get: fn(&View<'_>) -> T,
    ) {
        self.0.add((self.1, name), shape, Some(T::default()), move |view, _| Ok(Some(get(view))));
    }

    /// Declares an item with one value per neuron, selected by the storage key.
    fn neuron<T: Value>(
        &mut self,
        name: &'static str,
        shape: Shape,
        default: Option<T>,
        get: fn(&View<'_>, &Neuron) -> Option<T>,
    ) {
        let get = move |view: &View<'_>, key: &Key| {
            Ok(key.neuron(view).and_then(|neuron| get(view, neuron)))
        };
        self.0.add((self.1, name), shape, default, get);
    }

    /// Declares items that never have entries. `names` is separated by spaces.
    fn empty<T: Value + Clone>(&mut self, names: &'static str, shape: Shape, default: Option<T>) {
        for name in names.split_whitespace() {
            self.item(name, shape, default.clone(), |_, _| Ok(None));
        }
    }
}

pub(super) fn all(is_strict: bool) -> Storage {
    let mut storage = Storage::default();
    system(&mut storage);
    let subtensor = &mut Pallet(&mut storage, "SubtensorModule");
    subnet(subtensor);
    hyperparameters(subtensor);
    neurons(subtensor);
    placeholders(subtensor);
    if !is_strict {
        removed(subtensor);
    }

    let p = &mut Pallet(&mut storage, "Commitments");
    p.neuron("CommitmentOf", NET_HOT_TWOX, None, |v, n| v.commitment(n));
    p.neuron("LastCommitment", NET_HOT_TWOX, None, |v, n| v.commitment(n).map(|entry| entry.block));
    p.value("MaxSpace", PLAIN, |_| ganglion_types::extensions::RECORD_VALUE_BYTES as u32);
    p.empty("RevealedCommitments", NET_HOT_TWOX, None::<Vec<(Vec<u8>, u64)>>);
    // The reset flag is recorded but has no effect, as on a chain where `BondsResetOn` is false.
    p.neuron("LastBondsReset", NET_HOT_TWOX, None, |v, n| {
        v.commitment(n)
            .filter(|entry| entry.info.fields.0.contains(&Data::ResetBonds))
            .map(|entry| entry.block)
    });
    p.empty("UsedSpaceOf", NET_HOT_TWOX, None::<UsageTracker>);

    let p = &mut Pallet(&mut storage, "Swap");
    p.item("AlphaSqrtPrice", NET_TWOX, Some(FixedU128::of(0)), |_, _| Ok(Some(FixedU128::of(1))));
    p.empty("FeeRate", NET_TWOX, Some(0_u16));
    Pallet(&mut storage, "Drand").empty("LastStoredRound", PLAIN, Some(0_u64));
    storage
}

fn system(storage: &mut Storage) {
    let p = &mut Pallet(storage, "System");
    p.item("Account", COLD, Some(AccountInfo::new(0, 0)), |v, key| {
        let nonce = v.endpoint.nonces.next(key.coldkey)?;
        Ok(Some(AccountInfo::new(nonce, v.account(key.coldkey)?.balance_rao.0)))
    });
    p.item("BlockHash", BLOCK, Some(H256::default()), |v, key| {
        (key.block < v.block).then(|| v.endpoint.chain.hash(key.block)).transpose()
    });
    p.item("ParentHash", PLAIN, Some(H256::default()), |v, _| {
        v.block.checked_sub(1).map(|parent| v.endpoint.chain.hash(parent)).transpose()
    });
    p.value("Number", PLAIN, |v| v.block);
    p.value("Events", PLAIN, |v| v.events());
    let p = &mut Pallet(storage, "Timestamp");
    p.item("Now", PLAIN, Some(0), |v, _| v.endpoint.chain.timestamp(v.block).map(Some));
}

fn owner(view: &View<'_>, address: fn(&Neuron) -> Account) -> Account {
    if view.state.owner().is_none() {
        view.endpoint.warn(crate::dispatch::NO_OWNER);
    }
    view.owner(address)
}

fn subnet(p: &mut Pallet<'_>) {
    p.value("TotalNetworks", PLAIN, |_| 1_u16);
    p.value("NetworksAdded", NET, |_| true);
    p.value("MechanismCountCurrent", NET_TWOX, |_| 1_u8);
    p.value("SubnetOwner", NET, |v| owner(v, |n| n.coldkey));
    p.value("SubnetOwnerHotkey", NET, |v| owner(v, |n| n.hotkey));
    p.value("SubnetworkN", NET, |v| f::num_uids(v).0);
    p.value("Tempo", NET, |v| f::tempo(v).0);
    p.value("SubnetEpochIndex", NET, |v| v.state.epoch);
    p.value("BlocksSinceLastStep", NET, |v| f::blocks_since_last_step(v).0);
    // The misspelling is subtensor's.
    for name in ["LastEpochBlock", "LastMechansimStepBlock", "LastAdjustmentBlock"] {
        p.value(name, NET, |v| f::last_step(v).0);
    }
    p.value("SubnetAlphaOut", NET, |v| f::alpha_out(v).0);
    p.value("TotalAlphaStaked", NET, |v| f::alpha_out(v).0);
    p.value("TotalStake", PLAIN, |v| f::alpha_out(v).0);
    p.value("SubnetAlphaOutEmission", NET, |v| f::alpha_out_emission(v).0);
    p.value("Burn", NET, |v| f::burn(v).0);
    p.value("Difficulty", NET, |v| f::difficulty(v).0);
    p.item("FirstEmissionBlockNumber", NET, None, |v, _| Ok(Some(v.blocks(1))));
    p.empty("SubnetEpochConsensus", NET, Some(EpochConsensus::Yuma));
    p.empty("RecycleOrBurn", NET, Some(RecycleOrBurn::Burn));
}

fn hyperparameters(p: &mut Pallet<'_>) {
    p.value("ActivityCutoff", NET, |v| short(f::activity_cutoff(v).0).0);
    p.value("ActivityCutoffFactorMilli", NET, |v| {
        u32::try_from(f::activity_cutoff_factor(v).0).unwrap_or(u32::MAX)
    });
    p.value("AdjustmentInterval", NET, |v| f::adjustment_interval(v).0);
    p.value("AlphaSigmoidSteepness", NET, |v| (f::alpha_sigmoid_steepness(v).bits >> 32) as i16);
    p.value("AlphaValues", NET, |v| (f::alpha_low(v).0, f::alpha_high(v).0));
    p.value("BondsMovingAverage", NET, |v| f::bonds_moving_avg(v).0);
    p.value("BondsPenalty", NET, |v| short(v.state.parameter("bonds_penalty")).0);
    p.value("CommitRevealWeightsEnabled", NET, f::commit_reveal_weights_enabled);
    p.value("ImmunityPeriod", NET, |v| f::immunity_period(v).0);
    p.value("Kappa", NET, |v| f::kappa(v).0);
    p.value("LiquidAlphaOn", NET_BLAKE, f::liquid_alpha_enabled);
    p.value("MaxAllowedUids", NET, |v| f::max_uids(v).0);
    p.value("MaxAllowedValidators", NET, |v| f::max_validators(v).0);
    p.value("MaxBurn", NET, |v| f::max_burn(v).0);
    p.value("MaxDifficulty", NET, |v| f::max_difficulty(v).0);
    p.value("MaxRegistrationsPerBlock", NET, |v| f::max_regs_per_block(v).0);
    p.value("MaxWeightsLimit", NET, |v| f::max_weights_limit(v).0);
    p.value("MinAllowedWeights", NET, |v| f::min_allowed_weights(v).0);
    p.value("MinBurn", NET, |v| f::min_burn(v).0);
    p.value("MinDifficulty", NET, |v| f::min_difficulty(v).0);
    p.value("NetworkPowRegistrationAllowed", NET, f::pow_registration_allowed);
    p.value("NetworkRegistrationAllowed", NET, f::registration_allowed);
    p.value("RevealPeriodEpochs", NET_TWOX, |v| f::commit_reveal_period(v).0);
    p.value("Rho", NET, |v| f::rho(v).0);
    p.value("ServingRateLimit", NET, |v| f::serving_rate_limit(v).0);
    p.value("StakeThreshold", PLAIN, |v| v.state.parameter("stake_threshold"));
    p.value("TargetRegistrationsPerInterval", NET, |v| f::target_regs_per_interval(v).0);
    p.value("WeightsSetRateLimit", NET, |v| f::weights_rate_limit(v).0);
    p.value("WeightsVersionKey", NET, |v| f::weights_version(v).0);
    p.value("Yuma3On", NET_BLAKE, |v| f::yuma_version(v).0 == 3);
}

fn neurons(p: &mut Pallet<'_>) {
    p.value("Active", NET, f::active);
    p.value("Consensus", NET, |v| column(v, |n| n.consensus));
    p.value("Dividends", NET, |v| column(v, |n| n.dividends));
    p.value("Emission", NET, |v| column(v, |n| n.emission));
    p.value("Incentive", NET, |v| column(v, |n| n.incentive));
    p.value("LastUpdate", NET, |v| column(v, |n| v.last_update(n)));
    p.value("ValidatorPermit", NET, f::validator_permit);
    p.value("ValidatorTrust", NET, |v| column(v, |n| n.validator_trust));
    p.value("StakeWeight", NET, |v| {
        let total = u128::from(f::alpha_out(v).0.max(1));
        column(v, |n| (u128::from(n.stake) * u128::from(u16::MAX) / total) as u16)
    });
    p.neuron("Uids", NET_HOT, None, |v, n| Some(v.looked_up(n).uid));
    // Use subtensor's all-zero default, which clients compare with to detect an unknown hotkey.
    p.neuron("Keys", NET_UID, Some(Account([0; 32])), |v, n| Some(v.looked_up(n).hotkey));
    p.neuron("Owner", HOT, Some(Account([0; 32])), |_, n| Some(n.coldkey));
    p.neuron("IsNetworkMember", HOT_NET, Some(false), |_, _| Some(true));
    p.neuron("BlockAtRegistration", NET_UID, Some(0), |v, n| Some(v.blocks(n.registered_epoch)));
    p.neuron("Axons", NET_HOT, None, |_, n| n.axon);
    p.neuron("Delegates", HOT, Some(0), |_, n| Some(n.take));
    p.neuron("AlphaDividendsPerSubnet", NET_HOT, Some(0), |_, n| Some(f::dividends_rao(n)));
    p.neuron("TotalHotkeyAlpha", HOT_NET, Some(0), |_, n| Some(n.stake));
    p.neuron("TotalHotkeyShares", HOT_NET, Some(FixedU128::of(0)), |_, n| {
        Some(FixedU128::of(n.stake))
    });
    p.item("Alpha", HOT_COLD_NET, Some(FixedU128::of(0)), |v, key| {
        key.neuron(v).map(|n| v.stake(n, key.coldkey).map(FixedU128::of)).transpose()
    });
    p.item("Weights", NET_UID, Some(Vec::new()), |v, key| {
        key.neuron(v).map_or(Ok(None), |n| v.weights(n.uid))
    });
    p.item("OwnedHotkeys", COLD, Some(Vec::new()), |v, key| {
        Ok(Some(v.state.members().filter(|n| n.coldkey == key.coldkey).map(|n| n.hotkey).collect()))
    });
    p.item("StakingHotkeys", COLD, Some(Vec::new()), |v, key| {
        Ok(Some(v.stakes(key.coldkey)?.iter().map(|(n, _)| n.hotkey).collect()))
    });
}

/// Declares the items that subtensor has removed.
fn removed(p: &mut Pallet<'_>) {
    p.value("Rank", NET, |v| column(v, |n| n.incentive));
    p.value("Trust", NET, |v| column(v, |_| 0_u16));
    p.value("PruningScores", NET, |v| column(v, |_| 0_u16));
}

/// Declares placeholder items for features that Ganglion does not have.
fn placeholders(p: &mut Pallet<'_>) {
    type Children = Vec<(u64, Account)>;
    p.value("SubnetTAO", NET, |_| POOL_RAO);
    p.value("SubnetAlphaIn", NET, |_| POOL_RAO);
    p.value("TokenSymbol", NET, |_| SYMBOL.as_bytes().to_vec());
    p.item("SubnetMovingPrice", NET, Some(FixedI128 { bits: 0 }), |v, _| {
        Ok(Some(f::moving_price(v)))
    });

    p.empty("SubnetEmissionEnabled SubtokenEnabled", NET, Some(true));
    p.empty(
        "BondsResetOn TransferToggle OwnerCutEnabled OwnerCutAutoLockEnabled",
        NET,
        Some(false),
    );
    p.empty("AdjustmentAlpha NetworkRegisteredAt PendingEpochAt SubnetLocked", NET, Some(0_u64));
    p.empty("SubnetTaoInEmission SubnetAlphaInEmission SubnetProtocolAlpha", NET, Some(0_u64));
    p.empty(
        "RegistrationsThisInterval RegistrationsThisBlock CollateralLockShare",
        NET,
        Some(0_u16),
    );
    p.empty("TxRateLimit TaoWeight NominatorMinRequiredStake StartCallDelay", PLAIN, Some(0_u64));
    p.empty("MinChildkeyTakePerSubnet ImmuneOwnerUidsLimit BurnHalfLife", NET, Some(0_u16));
    p.empty("BurnIncreaseMult CollateralDrainRatio", NET, Some(FixedU128::of(1)));
    p.empty("AdminFreezeWindow", PLAIN, Some(0_u16));
    p.empty("Bonds", NET_UID, Some(Vec::<(u16, u16)>::new()));
    p.empty("ChildKeys ParentKeys", HOT_NET, Some(Children::new()));
    p.empty("PendingChildKeys", NET_HOT, Some((Children::new(), 0_u64)));
    p.empty("ChildkeyTake", HOT_NET, Some(0_u16));
    p.empty("RootAlphaDividendsPerSubnet", NET_HOT, Some(0_u64));
    p.empty("RootClaimType", COLD, Some(RootClaimType::Swap));
    p.empty("RootClaimable", HOT, Some(std::collections::BTreeMap::<u16, FixedI128>::new()));
    p.empty("RootClaimableThreshold", NET_BLAKE, Some(FixedI128 { bits: 0 }));
    p.empty("RootClaimed", NET_HOT_COLD, Some(0_u128));
    p.empty("AutoStakeDestination", COLD_NET, None::<Account>);
    p.empty("Lock", COLD_NET_HOT, None::<LockState>);
    p.empty("DecayingLock", COLD_NET, None::<bool>);
    p.empty("HotkeyLock DecayingHotkeyLock", NET_HOT, None::<LockState>);
    p.empty("OwnerLock DecayingOwnerLock", NET, None::<LockState>);
    p.empty("MaturityRate UnlockRate", PLAIN, Some(1_u64));
    p.empty("ColdkeySwapDisputes", COLD_TWOX, None::<u32>);
    p.empty("IdentitiesV2", COLD, None::<ChainIdentityV2>);
    p.empty("SubnetIdentitiesV3", NET_BLAKE, None::<SubnetIdentityV3>);
    p.empty("ColdkeySwapAnnouncements", COLD_TWOX, None::<(u32, H256)>);
    p.empty("NeuronCertificates", NET_HOT, None::<NeuronCertificate>);
    p.empty("Prometheus", NET_HOT, None::<PrometheusInfo>);
    p.empty("AssociatedEvmAddress", NET_UID_TWOX, None::<([u8; 20], u64)>);
    p.empty("MechanismEmissionSplit", NET_TWOX, None::<Vec<u16>>);
    p.empty("SubnetEmaTaoFlow", NET, Some((0_u64, FixedI128 { bits: 0 })));
    p.empty("WeightCommits", NET_HOT_TWOX, None::<Vec<(H256, u64, u64, u64)>>);
    p.empty("CRV3WeightCommits", NET_EPOCH, Some(Vec::<(Account, BoundedVec<u8>, u64)>::new()));
    let commits = Vec::<(Account, u64, BoundedVec<u8>, u64)>::new();
    p.empty("CRV3WeightCommitsV2 TimelockedWeightCommits", NET_EPOCH, Some(commits));
}
