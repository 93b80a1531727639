//! Tracks in the API, the inspecting commands and the metrics, over the real ledger.

use ganglion::api::Explanation;
use ganglion::api::competition::Leaderboard;
use ganglion::api::history::Payouts;
use ganglion::api::types::Metagraph;
use ganglion_api::TracksReport;
use ganglion_api::history::ParticipantHistory;
use ganglion_api::shares::{MinerShare, Shares};
use ganglion_api::types::Revisions;
use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, Manifest, Operation, ParamValue, PayoutRules, Track, TrackId};

use crate::leaderboard::{send, weigh};
use crate::marking::{assert_shows, screen};
use crate::support::run::Ganglion;
use crate::support::world::{World, hotkey};

/// Track `small` gets as much weight as `large`, which must not change its share.
const WEIGHTS: [(u16, u16); 4] = [(2, 65_535), (3, 21_845), (4, 21_845), (5, 65_535)];

/// Validators 0 and 1, miners 2 and 3 on `large`, 4 and 5 on `small`, and 6 on the retired `old`.
fn subnet(change: impl FnOnce(&mut Manifest)) -> World {
    World::changed(&[50, 50], 5, |manifest| {
        manifest.hyperparameters.extensions.rules = Rules::V4;
        let genesis = &mut manifest.extensions.tracks;
        for (name, share) in [("large", 700_000), ("small", 300_000), ("old", 0)] {
            genesis.tracks.0.push(Track { name: name.into(), share, ..Track::default() });
        }
        genesis.tracks.0[1].least_score = 200_000;
        genesis.tracks.0[1].params.0.insert("size".into(), ParamValue::Integer(3));
        genesis.miners =
            [(4, 1), (5, 1), (6, 2)].map(|(miner, id)| (hotkey(miner), TrackId(id))).into();
        change(manifest);
    })
}

fn add_leader_rule(manifest: &mut Manifest) {
    manifest.hyperparameters.extensions.payout.insert(PayoutRules::LEADER).hold = 3;
}

/// A subnet at epoch 5, in which uids 2 and 5 lead.
pub(crate) fn with_leaders() -> World {
    let world = subnet(add_leader_rule);
    weigh(&world, 5, &WEIGHTS);
    assert!(world.view.state().leader().is_some());
    world
}

/// A subnet at epoch 5 with the largest header and table: eight tracks with the longest names, each
/// with a leader and a challenger.
pub(crate) fn largest() -> World {
    let world = World::changed(&[50, 50], 16, |manifest| {
        manifest.hyperparameters.extensions.rules = Rules::V4;
        manifest.hyperparameters.extensions.rewards.era_epochs = 4;
        add_leader_rule(manifest);
        let genesis = &mut manifest.extensions.tracks;
        for id in 0..8 {
            let mut track =
                Track { name: format!("{id:t>32}"), share: 125_000, ..Track::default() };
            track.params.0.insert("text".into(), ParamValue::Text("x".repeat(1_980)));
            genesis.tracks.0.push(track);
        }
        genesis.miners = (4..18).map(|miner| (hotkey(miner), TrackId(miner / 2 - 1))).collect();
    });
    weigh(&world, 5, &(2..18).map(|uid| (uid, u16::MAX >> (uid % 2))).collect::<Vec<_>>());
    world
}

fn status_of(world: &World, miner: u8) -> String {
    world.view.update(|now| now.hotkey = hotkey(miner));
    screen(world, &["status"])
}

fn explanation(world: &World, epoch: u64, uid: usize) -> String {
    let all: Explanation = world.client().get(&format!("/v1/epochs/{epoch}/explain")).unwrap();
    all.rows[uid].text.clone()
}

fn per_mille(shares: &[MinerShare]) -> Vec<(u16, u64)> {
    shares.iter().map(|share| (share.uid, (share.share_ppb + 500_000) / 1_000_000)).collect()
}

#[test]
fn a_subnet_without_tracks_shows_none() {
    let world = crate::leaderboard::challenged();
    assert!(!status_of(&world, 2).contains("track"));
    for path in [
        "status",
        "metagraph",
        "competition",
        "revisions",
        "epochs",
        "epochs/5",
        "epochs/5/explain",
    ] {
        let text = world.client().get_text(&format!("/v1/{path}")).unwrap();
        assert!(!text.contains("track"), "{text}");
    }
    assert!(!world.client().get_text("/metrics").unwrap().contains("ganglion_track"));
    assert!(world.client().get::<TracksReport>("/v1/tracks").unwrap().tracks.is_empty());

    assert!(world.client().get_text("/v1/competition?ignored=1").is_ok());
    assert!(world.client().get_text("/v1/competition?track=a").is_err());
}

#[test]
fn pay_and_ranks_follow_the_tracks() {
    let world = subnet(|_| ());
    weigh(&world, 2, &WEIGHTS);
    let client = world.client();

    let shares: Shares = client.get("/v1/shares").unwrap();
    assert_eq!(per_mille(&shares.shares), [(2, 525), (3, 175), (4, 75), (5, 225)]);
    assert_eq!(shares.incentives, shares.shares);

    let report: Payouts = client.get("/v1/epochs/2/payouts").unwrap();
    let paid: u64 = report.tracks.iter().map(|track| track.paid_rao.0).sum();
    assert_eq!(paid, report.miners_rao.0);

    let small = client.get::<TracksReport>("/v1/tracks").unwrap().tracks.remove(1);
    assert_eq!((small.uids, small.paid_rao), (vec![4, 5], Some(report.tracks[1].paid_rao)));
    assert_eq!(small.rule.params["size"], 3);

    let graph: Metagraph = client.get("/v1/metagraph").unwrap();
    let ranks: Vec<_> = graph.rows[2..].iter().map(|row| row.rank).collect();
    assert_eq!(ranks, [Some(1), Some(2), Some(2), Some(1), None]);
    let history: ParticipantHistory = client.get("/v1/participants/4/history").unwrap();
    assert_eq!(history.points.last().unwrap().rank, Some(2));

    assert_shows(
        &screen(&world, &["metagraph"]),
        &["small: share 30 %, 2 miners", "TRACK", "2 large"],
    );
    assert_shows(&screen(&world, &["leaderboard"]), &["small 30 % 0.2 2", "old retired"]);
    assert_shows(&explanation(&world, 2, 5), &["75.0", "of the pay of its track small"]);
    assert_shows(&status_of(&world, 4), &["small, with 30 % of the miners' pay; rank 2 of 2"]);

    let proof = client.get_value(&format!("/v1/epochs/2/proof/{}", hotkey(4))).unwrap();
    assert!(proof.get("header").is_some());
}

#[test]
fn a_miner_learns_why_it_earns_nothing() {
    let world = subnet(|_| ());
    weigh(&world, 4, &WEIGHTS[..3]);
    assert!(!status_of(&world, 4).contains("earns nothing"));
    assert_shows(&status_of(&world, 5), &["its average", "least_score of 0.2"]);
    assert_shows(&status_of(&world, 6), &["old, retired", "ganglion set-track"]);
    assert_shows(&explanation(&world, 4, 6), &["Its track old is retired"]);

    world.weigh(0, &WEIGHTS[..2]);
    world.close();
    assert_shows(&status_of(&world, 4), &["at most half of the stake weighs"]);
    assert_shows(&screen(&world, &["leaderboard"]), &["burned: no majority"]);
    assert!(
        world.client().get::<Shares>("/v1/shares").unwrap().burned_ppb.abs_diff(300_000_000) < 100
    );

    send(&world, 2, Operation::SetTrack { track: "small".into() });
    weigh(&world, 1, &WEIGHTS);
    assert_shows(&status_of(&world, 2), &["rank 3 of 3", "just joined"]);
    assert_shows(&explanation(&world, 6, 2), &["has since left the track"]);
}

#[test]
fn each_track_has_its_leaderboard_and_gauges() {
    let world = with_leaders();
    let client = world.client();
    for (query, leader, challenger) in [("", 2, 3), ("?track=small", 5, 4)] {
        let board: Leaderboard = client.get(&format!("/v1/competition{query}")).unwrap();
        assert_eq!(
            (board.leader.unwrap().uid, board.challengers[0].uid),
            (Some(leader), challenger)
        );
    }
    assert!(client.get::<Leaderboard>("/v1/competition?track=old").unwrap().challengers.is_empty());

    assert_shows(&screen(&world, &["leaderboard"]), &["Track large", "Track small"]);
    assert!(!screen(&world, &["leaderboard", "--track", "small"]).contains("Track large"));
    let unknown = Ganglion::new().run(&["leaderboard", "--track", "a b", "--api", &world.api()]);
    assert_shows(&unknown.err, &["the subnet has large, small, old"]);

    assert_shows(&screen(&world, &["metagraph"]), &["large leader", "small leader"]);
    assert_shows(&screen(&world, &["epoch", "show"]), &["leader uid 2", "leader uid 5"]);
    assert_shows(&explanation(&world, 5, 4), &["It is not the leader: uid 5 is"]);
    assert_shows(&status_of(&world, 4), &["it is not the leader"]);

    let shares: Shares = client.get("/v1/shares").unwrap();
    assert_eq!(per_mille(&shares.shares), [(2, 700), (5, 300)]);
    assert_eq!(per_mille(&shares.incentives), [(2, 525), (3, 175), (4, 75), (5, 225)]);

    world.view.update(|now| now.hotkey = hotkey(5));
    let metrics = client.get_text("/metrics").unwrap();
    assert_shows(&metrics, &["payout_own_leading 1\n", "payout_leader_uid 2\n"]);
    for (name, expected) in
        [("share", 0.3), ("paid_ratio", 0.3), ("miners", 2.0), ("leader_uid", 5.0)]
    {
        let series = format!("ganglion_track_{name}{{track=\"small\"}} ");
        let value: f64 =
            metrics.lines().find_map(|line| line.strip_prefix(&series)).unwrap().parse().unwrap();
        assert!((value - expected).abs() < 1e-6, "{name} {value}");
    }
    assert!(!metrics.contains("track=\"old\""));
}

#[test]
fn a_proposal_lists_its_changes_of_tracks() {
    let world = subnet(|_| ());
    let state = world.view.state();
    let mut tracks = state.tracks().clone();
    tracks.0[0].share = 0;
    tracks.0[1] = Track { name: "small".into(), share: 600_000, ..Track::default() };
    tracks.0.push(Track { name: "new".into(), share: 400_000, ..Track::default() });

    let effective = Epoch::new(state.hyperparameters().revision_delay + 10);
    let revision = Operation::ReviseTracks { effective, tracks };
    world.submit(world.operation(0, 0, revision));
    world.close();

    let report: Revisions = world.client().get("/v1/revisions").unwrap();
    let proposed = &report.proposed_tracks[0];
    assert_eq!((proposed.id, proposed.tracks.len()), (report.revisions[0].id, 4));
    assert_eq!(
        proposed.changes,
        [
            "track large retired",
            "share of track small from 30 % to 60 %",
            "least_score of track small from 0.2 to 0",
            "new params for track small",
            "track new added with a share of 40 %",
        ]
    );
}

#[test]
fn the_largest_header_and_table_are_stored_and_replayed() {
    let world = largest();
    assert_eq!(screen(&world, &["epoch", "show", "3"]).matches("challenger uid").count(), 8);
    let replay = Ganglion::new().json(&["epoch", "replay", "3", "--api", &world.api()]);
    assert_eq!(replay["holds"], true);
}
