//! A manifest as `subnet show --json` prints it.

use ganglion_api::internal::TrackRule;
use ganglion_types::{ConsensusMode, GenesisParticipant, Hyperparameters, Manifest, Phases};
use serde_json::{Value, json};

use super::current::Current;
use super::{marking, payout, safety, show, task};
use crate::cli::output;
use crate::manifest::{Committee, timetable};

pub(super) fn manifest_json(
    manifest: &Manifest,
    committee: &Committee,
    current: &Current,
) -> Value {
    let extensions = current.manifest.hyperparameters.extensions;
    let [committee_rules, rewards] = super::lifecycle::json(current);
    let [payout, records, competition] = payout::json(current);
    let times: Vec<Value> = timetable(manifest)
        .iter()
        .map(|moment| json!({"name": moment.name, "at_ms": moment.at_ms, "what": moment.what}))
        .collect();
    let participants = manifest.participants_by_uid();
    let accounts = manifest.accounts.iter().map(|(coldkey, balance)| {
        json!({"coldkey": coldkey.to_string(), "balance_rao": output::rao_json(*balance)})
    });
    let mut value = json!({
        "schema": "ganglion/manifest/1",
        "subnet": manifest.subnet_id().to_hex(),
        "name": manifest.name,
        "genesis_time_ms": manifest.genesis_time,
        "epoch_ms": manifest.epoch_ms,
        "phases": phases_json(&manifest.phases),
        "timetable": times,
        "task": task::task_json(&manifest.task),
        "round": task::round_json(manifest),
        "hyperparameters": hyperparameters_json(&manifest.hyperparameters),
        "rules": extensions.rules.number(),
        "parameters": super::fields::parameters_json(&current.manifest),
        "periods": super::periods::json(current),
        "fixed": Value::from_iter(super::fields::fixed(manifest)),
        "marking": marking::json(current),
        "payout": payout,
        "records": records,
        "competition": competition,
        "win_time": super::win_time::json(&current.manifest),
        "weights": {"external": extensions.external_weights},
        "links": {"enabled": extensions.links},
        "committee_rules": committee_rules,
        "rewards": rewards,
        "serving": super::serving::json(current),
        "participants": participants
            .map(|(uid, participant)| participant_json(Some(uid.index()), participant, show::track_of(manifest, participant)))
            .collect::<Vec<_>>(),
        "accounts": accounts.collect::<Vec<_>>(),
        "owner": manifest.owner.map(|owner| owner.to_string()),
        "parent": manifest.parent.map(|parent| parent.to_hex()),
        "relaunch": super::relaunch::show_json(manifest),
        "registry": manifest.registry.map(|source| json!({
            "genesis": source.genesis.to_hex(),
            "netuid": source.netuid,
            "every": source.every,
            "max_uids": manifest.hyperparameters.registry_limit(),
        })),
        "committee": {
            "stake_rao": output::rao_json(committee.total()),
            "to_certify_rao": output::rao_json(committee.to_certify()),
            "to_halt_rao": output::rao_json(committee.to_halt()),
            "fewest_to_certify": committee.fewest_holding(committee.to_certify()),
            "fewest_to_halt": committee.fewest_holding(committee.to_halt()),
        },
        "warnings": ([show::large_holders(committee), safety::warnings(manifest, current)].concat()),
    });

    let tracks = &current.manifest.extensions.tracks.tracks;
    if !tracks.is_empty() {
        value["tracks"] = json!(Vec::from_iter(tracks.0.iter().map(TrackRule::from)));
    }
    value
}

fn phases_json(phases: &Phases) -> Value {
    json!({
        "commit_deadline": phases.commit_deadline,
        "margin": phases.margin,
        "weights": phases.weights,
        "least_window": phases.least_window,
        "grace": phases.grace,
        "propose": phases.propose,
        "vote": phases.vote,
        "delta": phases.delta,
    })
}

fn hyperparameters_json(h: &Hyperparameters) -> Value {
    json!({
        "emission": output::rao_json(h.emission),
        "kappa": h.kappa,
        "yuma3_enabled": h.yuma3_enabled,
        "liquid_alpha_enabled": h.liquid_alpha_enabled,
        "alpha_low": h.alpha_low,
        "alpha_high": h.alpha_high,
        "alpha_sigmoid_steepness": h.alpha_sigmoid_steepness,
        "liquid_alpha_consensus_mode": h.liquid_alpha_consensus_mode.map(ConsensusMode::name),
        "bonds_moving_avg": h.bonds_moving_avg,
        "bonds_penalty": h.bonds_penalty,
        "activity_cutoff": h.activity_cutoff,
        "stake_threshold": output::rao_json(h.stake_threshold),
        "max_validators": h.max_validators,
        "max_allowed_uids": h.max_allowed_uids,
        "min_allowed_weights": h.min_allowed_weights,
        "max_weights_limit": h.max_weights_limit,
        "commit_reveal_weights_enabled": h.commit_reveal_weights_enabled,
        "registration_allowed": h.registration_allowed,
        "max_registrations_per_epoch": h.max_registrations_per_epoch,
        "min_difficulty": h.min_difficulty,
        "max_difficulty": h.max_difficulty,
        "min_balance": output::rao_json(h.min_balance),
        "reveal_grace": h.reveal_grace,
        "weights_rate_limit": h.weights_rate_limit,
        "immunity_period": h.immunity_period,
        "min_non_immune_uids": h.min_non_immune_uids,
        "min_burn": output::rao_json(h.min_burn),
        "max_burn": output::rao_json(h.max_burn),
        "unbonding_epochs": h.unbonding_epochs,
        "slash_fraction": h.slash_fraction,
        "revision_delay": h.revision_delay,
    })
}

pub(super) fn participant_json(
    uid: Option<usize>,
    participant: &GenesisParticipant,
    track: Option<&str>,
) -> Value {
    let mut value = json!({
        "uid": uid,
        "role": participant.role.name(),
        "hotkey": participant.hotkey.to_string(),
        "coldkey": participant.coldkey.to_string(),
        "stake_rao": output::rao_json(participant.stake),
        "seed_tail": participant.seed_tail.map(|tail| tail.to_hex()),
    });
    if let Some(track) = track {
        value["track"] = track.into();
    }
    value
}
