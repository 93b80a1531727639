//! Each track's rounds count, fall silent and expire on their own.

use ganglion_types::extensions::Rules;
use ganglion_types::{
    Body, Canonical as _, Epoch, Item, Manifest, Marking, Operation, RegistryOp, Track, TrackId,
    Tracks,
};

use crate::cluster::{Cluster, EPOCH_MS, key, manifest};

const CUTOFF: u64 = 4;

/// Three validators, after epoch 4. Miners 3 and 4 share 70 %, and miner 5 has 30 %.
fn working(is_marked: bool, change: impl FnOnce(&mut Manifest)) -> Cluster {
    let mut manifest = manifest(&[35, 35, 30], 3);
    manifest.task.batch_size = 4;
    let rules = &mut manifest.hyperparameters;
    rules.extensions.rules = Rules::V4;
    rules.activity_cutoff = CUTOFF;
    rules.commit_reveal_weights_enabled = true;
    rules.marking = is_marked.then(|| Marking { warm_up: 2, ..Marking::for_batch(4) });
    let tracks = [("a", 700_000), ("b", 300_000)].map(|(name, share)| Track {
        name: name.into(),
        share,
        least_score: 250_000,
        ..Track::default()
    });
    manifest.extensions.tracks.tracks = Tracks(tracks.into());
    manifest.extensions.tracks.miners = [(manifest.participants[5].hotkey, TrackId(1))].into();
    change(&mut manifest);

    let mut cluster = Cluster::new(85, manifest, &[100; 3], 0);
    assert_eq!(paid(&mut cluster, 4), [35, 35, 30]);
    cluster
}

/// Each miner's percentage of the miners' part.
fn paid(cluster: &mut Cluster, epoch: u64) -> [u64; 3] {
    assert!(cluster.run_to_epoch(&[0, 1, 2], epoch, 3 * epoch * EPOCH_MS));
    let result = &cluster.host(0).results[&epoch];
    let whole = result.header.emitted.get();
    [3, 4, 5].map(|uid| (result.rows[uid].paid.get() * 200 + whole / 2) / whole)
}

fn restart_validators(cluster: &mut Cluster) {
    for at in 0..3 {
        cluster.kill(at);
        cluster.start(at);
    }
}

#[test]
fn a_track_that_stops_is_burned_and_costs_nobody_else() {
    for is_marked in [false, true] {
        let mut cluster = working(is_marked, |_| {});
        (3..5).for_each(|at| cluster.kill(at));
        assert_eq!(paid(&mut cluster, 11), [35, 35, 30], "a short outage is free");
        assert_eq!(paid(&mut cluster, 15), [0, 0, 30]);
        for row in cluster.host(0).results[&14].rows.iter().filter_map(|row| row.marking) {
            assert_eq!(row.coverage.standing(), Some(u16::MAX));
        }

        cluster.start(4);
        assert_eq!(paid(&mut cluster, 21), [0, 70, 30]);
    }
}

#[test]
fn a_track_without_scores_keeps_its_weights_until_they_expire_despite_restarts() {
    for is_marked in [false, true] {
        let mut cluster = working(is_marked, |_| {});
        cluster.workers.unscored = [(5, 0), (5, 1)].into();
        paid(&mut cluster, 6);
        restart_validators(&mut cluster);
        assert_eq!(paid(&mut cluster, 5 + CUTOFF), [35, 35, 30]);
        // The round of the restart has no answers, so it does not age the scores.
        assert_eq!(paid(&mut cluster, 7 + CUTOFF), [35, 35, 0]);

        cluster.workers.unscored = [(5, 0)].into();
        assert_eq!(paid(&mut cluster, 11 + CUTOFF), [35, 35, 30]);
    }
}

#[test]
fn a_miner_that_switches_starts_without_an_average() {
    for is_marked in [false, true] {
        let mut cluster = working(is_marked, |_| {});
        let op = RegistryOp {
            signer: *cluster.nodes[4].hotkey.as_bytes(),
            nonce: 0,
            valid_until: Epoch::new(5),
            operation: Operation::SetTrack { track: "b".into() },
        };
        let item = Item::sign(*cluster.state(0).subnet(), Body::RegistryOp(op), &key(5));
        cluster.submit(0, item.to_bytes());
        paid(&mut cluster, 5);
        restart_validators(&mut cluster);
        for epoch in 6..=8 {
            assert_eq!(paid(&mut cluster, epoch), [70, 0, 30], "epoch {epoch}");
        }
        assert!(paid(&mut cluster, 10)[1] > 0);
    }
}

#[test]
fn equal_answers_on_other_tracks_are_no_copies() {
    for is_marked in [false, true] {
        working(is_marked, |manifest| {
            manifest.task.equal_answers_expected = false;
            manifest.extensions.tracks.tracks.0[0].least_score = 0;
        });
    }
}

#[test]
fn pay_ends_at_once_when_all_miners_fall_below_the_least_score() {
    let mut cluster = working(false, |manifest| {
        manifest.task.alpha = 1_000_000;
        manifest.hyperparameters.activity_cutoff = 100;
    });
    (3..6).for_each(|at| cluster.nodes[at].skill = 0);
    assert_eq!(paid(&mut cluster, 7), [0; 3]);
}
