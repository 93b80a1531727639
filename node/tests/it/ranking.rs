//! Ranks and records of live miners, given the validators' medians.

use ganglion_api::ranking::{ProgressPoint, Ranking};
use ganglion_api::{EntryId, Medians, Reported, TrackReports, present_best, ranking};
use ganglion_consensus::ledger::{EpochResult, State, TrackState};
use ganglion_runtime::metrics::leaderboard_metrics;
use ganglion_types::Uid;

use crate::support::world::World;

/// Gives the miners from uid 2 on these scores, each after `rounds` rounds.
fn reported(state: &State, scores: &[u32], rounds: u32) -> Reported {
    let entries = (2..).zip(scores).map(|(uid, score)| {
        let medians = Medians { recent: *score, rounds, ..Medians::default() };
        (EntryId::live(state, Uid::new(uid)), medians)
    });
    Reported { entries: entries.collect(), ..Reported::default() }
}

/// Ranks the default track, with these stored points: epoch, score and task version.
pub(crate) fn ranked(
    state: &State,
    mut reported: Reported,
    stored: &[(u64, u32, &str)],
) -> Ranking {
    let mut reports = TrackReports::default();
    for (epoch, score, version) in stored {
        let point = ProgressPoint {
            epoch: *epoch,
            score_ppm: *score,
            task_version: (*version).into(),
            ..ProgressPoint::default()
        };
        reports.task_version = (*version).into();
        reports.history.push(point);
    }

    let track = TrackState::default_of(state);
    reported.tracks.insert(track.id, reports);
    ranking(state, track, &EpochResult::default(), &reported)
}

#[test]
fn equal_miners_share_a_rank_and_keep_their_own_gauges() {
    let state = World::new(&[50, 50], 4).view.state();
    let reported = reported(&state, &[500_000, 900_000, 500_000, 100_000], 16);

    let miners = ranked(&state, reported.clone(), &[]).miners;
    let ranks: Vec<_> = miners.iter().map(|miner| (miner.uid, miner.rank.unwrap())).collect();
    assert_eq!(ranks, [(3, 1), (2, 2), (4, 2), (5, 4)]);

    let text = leaderboard_metrics(&state, &reported);
    for (position, uid) in [(1, 3), (2, 2), (3, 4), (4, 5)] {
        let line = format!("ganglion_leaderboard_uid{{track=\"\",rank=\"{position}\"}} {uid}");
        assert!(text.contains(&line), "{text}");
    }
}

#[test]
fn a_lucky_first_round_is_neither_stored_nor_the_record() {
    let world = World::new(&[50, 50], 1);
    for _ in 0..6 {
        world.close();
    }
    let state = world.view.state();
    let track = TrackState::default_of(&state);

    let lucky = reported(&state, &[990_000], 1);
    assert_eq!(present_best(&state, track, &lucky), None);
    let found = ranked(&state, lucky, &[]);
    assert_eq!((found.miners[0].rank, found.history.len(), found.best), (Some(1), 1, None));

    // Release 0.6.0 stored the lucky round as the subnet's first point.
    let settled = reported(&state, &[700_000], 4);
    assert!(present_best(&state, track, &settled).is_some());
    // The present is not kept, so it would make a record that can fall.
    let stored = [(4, 990_000, ""), (5, 600_000, "")];
    assert_eq!(ranked(&state, settled, &stored).best.unwrap().score_ppm, 600_000);
}
