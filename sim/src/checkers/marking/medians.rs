//! Recomputes Yuma's consensus and incentives over each track's columns (`docs/spec/tracks.md`,
//! "Pay", and `docs/spec/yuma.md`). No result row has them, but leaders and pay follow from them.

use std::collections::BTreeMap;

use ganglion_types::proto::ResultRow;

use super::view::{ByUid, VALIDATOR, View};
use super::{Step, WHOLE};

/// Replaces each row's `consensus` and `server_emission` by its consensus and its incentive within
/// its track.
pub(super) fn within_tracks(step: &mut Step<'_>, rows: &mut [ResultRow]) {
    let mut view = step.now.clone();
    // Absent validators lose their permits before Yuma runs, so their stake weight is 0.
    for row in rows.iter().filter(|row| row.stake_weight == 0 && !row.validator_permit) {
        view.participants.entry(row.uid).and_modify(|participant| participant.stake = 0);
    }

    let mut consensus = ByUid::new();
    let mut incentives = ByUid::new();
    for track in view.layout.active() {
        let stakes = stakes(step, &view, track);
        let matrix: BTreeMap<u32, ByUid> =
            stakes.keys().map(|uid| (*uid, columns(&view, *uid, track))).collect();

        let mut ranks = ByUid::new();
        for miner in view.participants.keys().filter(|uid| view.is_on(track, **uid)) {
            let column: ByUid =
                matrix.iter().map(|(uid, row)| (*uid, *row.get(miner).unwrap_or(&0))).collect();
            let median = median(&column, &normalised(stakes.clone()), view.rules.kappa);
            let clipped = column.iter().map(|(uid, of)| product(stakes[uid], median.min(*of)));
            consensus.insert(*miner, product(median, WHOLE));
            ranks.insert(*miner, clipped.sum());
        }
        incentives.extend(normalised(ranks));
    }

    for row in rows {
        row.consensus = *consensus.get(&row.uid).unwrap_or(&0) as u32;
        row.server_emission = *incentives.get(&row.uid).unwrap_or(&0);
    }
}

/// Returns the active stake that decides a track. With live miners it is that of the validators
/// that weigh the track, provided that they are a majority.
fn stakes(step: &mut Step<'_>, view: &View, track: u32) -> ByUid {
    let validators = view.participants.iter().filter(|(_, row)| row.role == VALIDATOR);
    let mut stakes: ByUid = validators.map(|(uid, row)| (*uid, row.stake)).collect();
    let active = view.active(step.epoch);

    if view.extensions().competition.is_none() {
        stakes.retain(|uid, _| {
            let mut weights = view.weights.get(uid).into_iter().flatten();
            weights.any(|(miner, weight)| *weight > 0 && view.is_on(track, *miner))
        });
        let weighing: u64 = stakes.keys().filter_map(|uid| active.get(uid)).sum();
        if 2 * weighing <= view.members().map(|(_, member)| member.stake).sum() {
            step.events.count("tracks weighed by a minority", usize::from(weighing > 0));
            return ByUid::new();
        }
        let is_skipped = weighing < active.values().sum();
        step.events.count("tracks skipped by a minority", is_skipped.into());
    }

    let mut stakes = normalised(stakes);
    stakes.retain(|uid, _| active.contains_key(uid));
    normalised(stakes)
}

/// Returns a validator's weights for a track, after Yuma's masks.
fn columns(view: &View, validator: u32, track: u32) -> ByUid {
    let mut known_before = view.participants[&validator].last_update;
    if view.rules.commit_reveal_weights_enabled
        && let Some((_, oldest)) = view.commits.keys().find(|(uid, _)| *uid == validator)
    {
        known_before = known_before.min(oldest + 1);
    }

    let mut row = view.weights.get(&validator).cloned().unwrap_or_default();
    row.retain(|uid, _| {
        view.is_on(track, *uid) && view.participants[uid].registered_at < known_before
    });
    normalised(row)
}

/// Returns the highest weight that `kappa` of the stake reaches.
fn median(column: &ByUid, stakes: &ByUid, kappa: u32) -> u64 {
    let needed = (u64::from(kappa) << 32) / WHOLE;
    let reached = column.values().filter(|least| {
        let reaching = column.iter().filter(|(_, weight)| weight >= least);
        reaching.map(|(uid, _)| stakes[uid]).sum::<u64>() >= needed
    });
    reached.copied().max().unwrap_or(0)
}

/// Scales values to a sum of 1, in units of 2^-32.
fn normalised(mut values: ByUid) -> ByUid {
    let total = u128::from(values.values().sum::<u64>().max(1));
    values.values_mut().for_each(|value| *value = ((u128::from(*value) << 32) / total) as u64);
    values
}

fn product(fraction: u64, value: u64) -> u64 {
    ((u128::from(fraction) * u128::from(value)) >> 32) as u64
}
