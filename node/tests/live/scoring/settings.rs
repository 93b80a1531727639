//! The manifest of a scripted subnet, and the settings that affect its scoring.

use ganglion_types::extensions::Rules;
use ganglion_types::{
    Competition, Hyperparameters, Manifest, Marking, PayoutRules, TaskParams, Track, TrackId,
    Tracks,
};

use super::answers::TASKS;
use super::subnet::EPOCH_MS;
use crate::support::world;

pub(super) const MINERS: u8 = 5;
pub(super) const ALL_RULES: [Rules; 5] = [Rules::V1, Rules::V2, Rules::V3, Rules::V4, Rules::V5];

/// A live subnet with the default settings, whose validators have these stakes.
pub(super) fn manifest(stakes: &[u64], rules: Rules) -> Manifest {
    let mut manifest = world::manifest(stakes, MINERS, Hyperparameters::default());
    manifest.hyperparameters = Hyperparameters::default();
    manifest.hyperparameters.extensions.rules = rules;
    manifest.epoch_ms = EPOCH_MS;
    manifest.task.task_type = "scripted".into();
    manifest.task.batch_size = TASKS as u32;
    manifest.task.equal_answers_expected = true;
    manifest.task.max_output_bytes = Some(1_024);
    manifest
}

pub(super) fn plain_weights(manifest: &mut Manifest) {
    manifest.hyperparameters.commit_reveal_weights_enabled = false;
}

pub(super) fn shared_answers(manifest: &mut Manifest) {
    manifest.task.equal_answers_expected = false;
}

pub(super) fn round_format_1(manifest: &mut Manifest) {
    manifest.task.max_output_bytes = None;
}

pub(super) fn marking(manifest: &mut Manifest) {
    let rules = Marking::for_batch(TASKS as u32);
    manifest.hyperparameters.marking =
        Some(Marking { marks: 2, warm_up: 2, enforce: true, service_factors: true, ..rules });
}

pub(super) fn leader_rule(manifest: &mut Manifest) {
    let mut payout = PayoutRules::LEADER;
    payout.hold = 2;
    manifest.hyperparameters.extensions.payout = Some(payout);
}

pub(super) fn competition(manifest: &mut Manifest) {
    leader_rule(manifest);
    let mut rules = Competition::DEFAULT;
    rules.work = 2;
    rules.time_limit_ms = 100;
    rules.trials = 2;
    rules.fetch_epochs = 1;
    manifest.hyperparameters.extensions.competition = Some(rules);
}

pub(super) fn tracks(manifest: &mut Manifest) {
    let track = |name: &str, least_score| Track {
        name: name.into(),
        share: 500_000,
        least_score,
        params: TaskParams::default(),
        test_size: 0,
    };
    let genesis = &mut manifest.extensions.tracks;
    genesis.tracks = Tracks(vec![track("a", 0), track("b", 50_000)]);
    let last_two = manifest.participants.iter().rev().take(2);
    genesis.miners = last_two.map(|miner| (miner.hotkey, TrackId(1))).collect();
}
