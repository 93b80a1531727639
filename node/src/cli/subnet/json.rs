//! A manifest as `subnet show --json` prints it.
//!
//! The field names of these structs are the documented schema `ganglion/manifest/1`: a field may be
//! added, but not renamed or removed. A section that has a module in `steps::subnet` is built there,
//! beside its text for the terminal.

use std::collections::BTreeMap;

use ganglion_api::TrackRule;
use ganglion_api::competition::{CompetitionRule, PayoutRule};
use ganglion_api::types::Amount;
use ganglion_config::manifest::{Committee, timetable};
use ganglion_types::{ConsensusMode, GenesisParticipant, Hyperparameters, Manifest, Phases};
use serde::Serialize;

use super::show;
use crate::cli::steps::subnet::current::Current;
use crate::cli::steps::subnet::succession::SuccessionJson;
use crate::cli::steps::subnet::{fields, lifecycle, marking, periods, safety, task, win_time};

#[derive(Serialize)]
pub(super) struct ManifestJson<'a> {
    schema: &'static str,
    subnet: String,
    name: &'a str,
    genesis_time_ms: u64,
    epoch_ms: u64,
    phases: PhasesJson,
    timetable: Vec<MomentJson>,
    task: task::TaskJson<'a>,
    round: task::RoundJson,
    /// The values at genesis.
    hyperparameters: HyperparametersJson,
    rules: u32,
    /// The values in force.
    parameters: BTreeMap<&'static str, String>,
    periods: BTreeMap<&'static str, periods::PeriodJson>,
    /// The properties that no revision can change.
    fixed: BTreeMap<&'static str, String>,
    marking: Option<marking::MarkingJson>,
    payout: Option<PayoutRule>,
    records: Option<RecordsJson>,
    competition: Option<CompetitionRule>,
    win_time: Option<win_time::WinTimeJson>,
    weights: WeightsJson,
    links: LinksJson,
    committee_rules: CommitteeRulesJson,
    rewards: lifecycle::RewardsJson,
    serving: ServingJson,
    participants: Vec<ParticipantJson<'a>>,
    accounts: Vec<AccountJson>,
    owner: Option<String>,
    parent: Option<String>,
    relaunch: Option<SuccessionJson>,
    registry: Option<RegistryJson>,
    committee: CommitteeJson,
    warnings: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tracks: Vec<TrackRule>,
}

impl<'a> ManifestJson<'a> {
    /// `manifest` is the subnet at genesis, and `current` has the revisions that are in force.
    pub(super) fn new(manifest: &'a Manifest, committee: &Committee, current: &Current) -> Self {
        let extensions = current.manifest.hyperparameters.extensions;
        let tracks = &current.manifest.extensions.tracks.tracks;
        let per_uid = extensions.records_per_uid;

        let moments = timetable(manifest).into_iter().map(|moment| MomentJson {
            name: moment.name,
            at_ms: moment.at_ms,
            what: moment.what,
        });
        let participants = manifest.participants_by_uid().map(|(uid, participant)| {
            ParticipantJson::new(
                Some(uid.index()),
                participant,
                show::track_of(manifest, participant),
            )
        });
        let accounts = manifest.accounts.iter().map(|(coldkey, balance)| AccountJson {
            coldkey: coldkey.to_string(),
            balance_rao: Amount(balance.get()),
        });

        Self {
            schema: "ganglion/manifest/1",
            subnet: manifest.subnet_id().to_hex(),
            name: &manifest.name,
            genesis_time_ms: manifest.genesis_time,
            epoch_ms: manifest.epoch_ms,
            phases: PhasesJson::new(&manifest.phases),
            timetable: moments.collect(),
            task: task::TaskJson::new(&manifest.task),
            round: task::RoundJson::new(manifest),
            hyperparameters: HyperparametersJson::new(&manifest.hyperparameters),
            rules: extensions.rules.number(),
            parameters: fields::parameters_json(&current.manifest),
            periods: periods::json(current),
            fixed: fields::fixed(manifest).into_iter().collect(),
            marking: marking::json(current),
            payout: extensions.payout.map(PayoutRule::from),
            records: (per_uid > 0).then_some(RecordsJson { per_uid }),
            competition: extensions.competition.map(|table| CompetitionRule::new(&table, 0)),
            win_time: win_time::json(&current.manifest),
            weights: WeightsJson { external: extensions.external_weights },
            links: LinksJson { enabled: extensions.links },
            committee_rules: CommitteeRulesJson {
                absence_epochs: extensions.committee.absence_epochs,
                entry_limit: extensions.committee.entry_limit,
                approval: extensions.committee.approval,
            },
            rewards: lifecycle::rewards_json(current),
            serving: ServingJson { least_stake_millionths: extensions.least_stake },
            participants: participants.collect(),
            accounts: accounts.collect(),
            owner: manifest.owner.map(|owner| owner.to_string()),
            parent: manifest.parent.map(|parent| parent.to_hex()),
            relaunch: SuccessionJson::new(manifest),
            registry: RegistryJson::new(manifest),
            committee: CommitteeJson::new(committee),
            warnings: [show::large_holders(committee), safety::warnings(manifest, current)]
                .concat(),
            tracks: tracks.0.iter().map(TrackRule::from).collect(),
        }
    }
}

#[derive(Serialize)]
struct PhasesJson {
    commit_deadline: u16,
    margin: u16,
    weights: u16,
    least_window: u16,
    grace: u16,
    propose: u16,
    vote: u16,
    delta: u16,
}

impl PhasesJson {
    const fn new(phases: &Phases) -> Self {
        Self {
            commit_deadline: phases.commit_deadline,
            margin: phases.margin,
            weights: phases.weights,
            least_window: phases.least_window,
            grace: phases.grace,
            propose: phases.propose,
            vote: phases.vote,
            delta: phases.delta,
        }
    }
}

/// One event of an epoch's timetable.
#[derive(Serialize)]
struct MomentJson {
    name: &'static str,
    at_ms: u64,
    what: String,
}

#[derive(Serialize)]
struct HyperparametersJson {
    emission: Amount,
    kappa: u16,
    yuma3_enabled: bool,
    liquid_alpha_enabled: bool,
    alpha_low: u16,
    alpha_high: u16,
    alpha_sigmoid_steepness: i16,
    liquid_alpha_consensus_mode: Option<&'static str>,
    bonds_moving_avg: u64,
    bonds_penalty: u16,
    activity_cutoff: u64,
    stake_threshold: Amount,
    max_validators: u16,
    max_allowed_uids: u16,
    min_allowed_weights: u16,
    max_weights_limit: u16,
    commit_reveal_weights_enabled: bool,
    registration_allowed: bool,
    max_registrations_per_epoch: u16,
    min_difficulty: u64,
    max_difficulty: u64,
    min_balance: Amount,
    reveal_grace: u16,
    weights_rate_limit: u64,
    immunity_period: u64,
    min_non_immune_uids: u16,
    min_burn: Amount,
    max_burn: Amount,
    unbonding_epochs: u64,
    slash_fraction: u16,
    revision_delay: u64,
}

impl HyperparametersJson {
    fn new(values: &Hyperparameters) -> Self {
        Self {
            emission: Amount(values.emission.get()),
            kappa: values.kappa,
            yuma3_enabled: values.yuma3_enabled,
            liquid_alpha_enabled: values.liquid_alpha_enabled,
            alpha_low: values.alpha_low,
            alpha_high: values.alpha_high,
            alpha_sigmoid_steepness: values.alpha_sigmoid_steepness,
            liquid_alpha_consensus_mode: values
                .liquid_alpha_consensus_mode
                .map(ConsensusMode::name),
            bonds_moving_avg: values.bonds_moving_avg,
            bonds_penalty: values.bonds_penalty,
            activity_cutoff: values.activity_cutoff,
            stake_threshold: Amount(values.stake_threshold.get()),
            max_validators: values.max_validators,
            max_allowed_uids: values.max_allowed_uids,
            min_allowed_weights: values.min_allowed_weights,
            max_weights_limit: values.max_weights_limit,
            commit_reveal_weights_enabled: values.commit_reveal_weights_enabled,
            registration_allowed: values.registration_allowed,
            max_registrations_per_epoch: values.max_registrations_per_epoch,
            min_difficulty: values.min_difficulty,
            max_difficulty: values.max_difficulty,
            min_balance: Amount(values.min_balance.get()),
            reveal_grace: values.reveal_grace,
            weights_rate_limit: values.weights_rate_limit,
            immunity_period: values.immunity_period,
            min_non_immune_uids: values.min_non_immune_uids,
            min_burn: Amount(values.min_burn.get()),
            max_burn: Amount(values.max_burn.get()),
            unbonding_epochs: values.unbonding_epochs,
            slash_fraction: values.slash_fraction,
            revision_delay: values.revision_delay,
        }
    }
}

#[derive(Serialize)]
struct RecordsJson {
    per_uid: u16,
}

#[derive(Serialize)]
struct CommitteeRulesJson {
    absence_epochs: u32,
    entry_limit: bool,
    approval: bool,
}

#[derive(Serialize)]
struct ServingJson {
    least_stake_millionths: u32,
}

#[derive(Serialize)]
struct WeightsJson {
    external: bool,
}

#[derive(Serialize)]
struct LinksJson {
    enabled: bool,
}

/// A participant at genesis.
#[derive(Serialize)]
pub(super) struct ParticipantJson<'a> {
    /// It is `null` in the output of the command that adds the participant to a manifest.
    uid: Option<usize>,
    role: &'static str,
    hotkey: String,
    coldkey: String,
    stake_rao: Amount,
    seed_tail: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    track: Option<&'a str>,
}

impl<'a> ParticipantJson<'a> {
    pub(super) fn new(
        uid: Option<usize>,
        participant: &GenesisParticipant,
        track: Option<&'a str>,
    ) -> Self {
        Self {
            uid,
            role: participant.role.name(),
            hotkey: participant.hotkey.to_string(),
            coldkey: participant.coldkey.to_string(),
            stake_rao: Amount(participant.stake.get()),
            seed_tail: participant.seed_tail.map(|tail| tail.to_hex()),
            track,
        }
    }
}

/// A balance at genesis.
#[derive(Serialize)]
struct AccountJson {
    coldkey: String,
    balance_rao: Amount,
}

/// The external registry that the subnet follows.
#[derive(Serialize)]
struct RegistryJson {
    genesis: String,
    netuid: u16,
    every: u64,
    max_uids: usize,
}

impl RegistryJson {
    fn new(manifest: &Manifest) -> Option<Self> {
        let source = manifest.registry?;
        Some(Self {
            genesis: source.genesis.to_hex(),
            netuid: source.netuid,
            every: source.every,
            max_uids: manifest.hyperparameters.registry_limit(),
        })
    }
}

/// The stake, and the fewest coldkeys, that can certify an epoch or halt the subnet.
#[derive(Serialize)]
struct CommitteeJson {
    stake_rao: Amount,
    to_certify_rao: Amount,
    to_halt_rao: Amount,
    fewest_to_certify: usize,
    fewest_to_halt: usize,
}

impl CommitteeJson {
    fn new(committee: &Committee) -> Self {
        Self {
            stake_rao: Amount(committee.total().get()),
            to_certify_rao: Amount(committee.to_certify().get()),
            to_halt_rao: Amount(committee.to_halt().get()),
            fewest_to_certify: committee.fewest_holding(committee.to_certify()),
            fewest_to_halt: committee.fewest_holding(committee.to_halt()),
        }
    }
}
