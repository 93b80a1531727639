//! Tracks in the ledger. Scores are thousandths, and pay is in percent of the emission.

use std::collections::BTreeSet;
use std::sync::Arc;

use ganglion_consensus::ledger::SubmissionStatus::{Leading, OnTrial, Replaced};
use ganglion_consensus::ledger::{
    Failure, Outcome, Refusal, ResultHeader, State, TrackState, admissible, track_weights,
};
use ganglion_types::extensions::Rules;
use ganglion_types::{Canonical as _, Epoch, Item, Manifest, Operation, Role, Uid};
use ganglion_types::{Track, TrackFlags, TrackId, Tracks, splitmix};

use super::{A, B, C, Contest, D, failed, payout};
use crate::fixture::{coldkey, hotkey, model};

const SECOND: TrackId = TrackId(1);
const ALL: [(u16, u64); 4] = [(A, 500), (B, 500), (C, 500), (D, 500)];

pub(super) fn table(percents: &[u32]) -> Tracks {
    let tracks = percents.iter().zip('a'..).map(|(percent, name)| Track {
        name: name.into(),
        share: percent * 10_000,
        ..Track::default()
    });
    Tracks(tracks.collect())
}

/// Gives 70 % to the miners before `second`, and 30 % to the others.
fn split_at(manifest: &mut Manifest, second: u16) {
    manifest.hyperparameters.extensions.rules = Rules::V4;
    let later = manifest.participants.iter().skip(second.into());
    manifest.extensions.tracks.miners = later.map(|miner| (miner.hotkey, SECOND)).collect();
    manifest.extensions.tracks.tracks = table(&[70, 30]);
}

fn without_leaders(miners: usize, second: u16, change: impl FnOnce(&mut Manifest)) -> Contest {
    Contest::live(miners, |manifest| {
        manifest.hyperparameters.extensions.payout = None;
        split_at(manifest, second);
        change(manifest);
    })
}

/// A leads the first track of a competition, and C the second.
fn two_leaders() -> Contest {
    let mut contest = Contest::of_submissions(4, |manifest| {
        split_at(manifest, C);
        manifest.extensions.tracks.tracks.0[1].least_score = 200_000;
        payout(manifest).hold = 24;
    });
    contest.run_with(&ALL, &[contest.submit(A, 1), contest.submit(C, 2)]);
    contest.run(30, &ALL);
    assert_eq!([A, C].map(|uid| contest.paid(uid)), [35, 15]);
    contest
}

impl Contest {
    /// Closes two epochs, in which each validator weighs the miners as a node does.
    fn run_averages(&mut self, average: impl Fn(u16, u16) -> u64) {
        let rows = [0, 1, 2, 3].map(|validator| {
            let miners = A..self.state.uid_count();
            track_weights(&self.state, miners.map(|uid| (uid, average(validator, uid) * 1_000_000)))
        });
        self.run_each(2, |validator, uid| {
            let entry = rows[usize::from(validator)].iter().find(|entry| entry.0 == uid);
            Some(entry.map_or(0, |entry| entry.1.into()))
        });
    }

    /// The pay of each active track, in millionths of the emission.
    fn track_pay(&self) -> Vec<u64> {
        let header = self.last.as_ref().unwrap().result.header;
        assert_eq!(ResultHeader::from_bytes(&header.to_bytes()), Some(header));
        let whole = header.emitted.get();
        header
            .extensions
            .track_results()
            .map(|track| (track.paid.get() * 1_000_000 + whole / 2) / whole)
            .collect()
    }

    pub(super) fn switch(&self, miner: u16, track: &str) -> Item {
        self.of_hotkey(miner, Operation::SetTrack { track: track.into() })
    }

    fn propose_tracks(&self, by: u16, tracks: Tracks) -> Item {
        let op = Operation::ReviseTracks { effective: Epoch::GENESIS, tracks };
        self.subnet.operation(by, self.state.account(&coldkey(by)).nonce, op)
    }

    fn approve_all(&mut self, scores: &[(u16, u64)], revision: u64) {
        let nonce = |by| self.state.account(&coldkey(by)).nonce;
        let approvals = [1, 2, 3].map(|by| self.subnet.approve(by, nonce(by), revision));
        self.run_with(scores, &approvals);
        self.run(1, scores);
    }

    pub(super) fn adopt_tracks(&mut self, scores: &[(u16, u64)], table: &Tracks) {
        let revision = self.state.chain().next_revision;
        self.run_with(scores, &[self.propose_tracks(0, table.clone())]);
        self.approve_all(scores, revision);
        assert_eq!(self.state.tracks(), table);
    }

    fn trial_epochs(&self, uid: u16) -> u16 {
        self.state.submissions()[&Uid::new(uid)].epochs
    }
}

fn noise(seed: u64, validator: u16, uid: u16) -> u64 {
    splitmix::next(&mut (seed << 32 | u64::from(validator) << 16 | u64::from(uid))) % 1_000
}

#[test]
fn one_miner_against_five_is_paid_the_shares_at_any_power_even_if_a_minority_skips() {
    for power in [1, 2, 8] {
        let mut contest = without_leaders(6, B, |manifest| manifest.task.score_power = power);
        for seed in 0..6 {
            contest.run_averages(|validator, uid| match (validator, uid) {
                (_, A) => 900,
                (0, _) if seed >= 3 => 0,
                _ => 50 + noise(seed, validator, uid) / 10,
            });
            assert_eq!(contest.track_pay(), [350_000, 150_000], "power {power}");
        }
    }
}

#[test]
fn no_behaviour_on_one_track_changes_any_pay_on_another() {
    let mut contest = without_leaders(4, C, |_| {});
    for seed in 0..30 {
        // The first track's miners answer only some validators, and validator 0 favours D.
        contest.run_averages(|validator, uid| match uid {
            A | B => noise(seed, validator, uid).saturating_sub(600),
            C => {
                if validator == 0 {
                    0
                } else {
                    800
                }
            }
            _ => 400,
        });
        assert_eq!(contest.track_pay()[1], 150_000, "seed {seed}");
        assert_eq!([C, D].map(|uid| contest.paid(uid)), [11, 4], "seed {seed}");
    }
}

#[test]
fn a_share_is_burned_without_a_majority_or_a_miner_at_the_least_score() {
    let mut contest = without_leaders(2, B, |manifest| {
        manifest.extensions.tracks.tracks.0[1].least_score = 200_000;
    });
    for (scores, paid) in
        [([200; 4], 15), ([199; 4], 0), ([900, 0, 0, 900], 0), ([900, 0, 900, 0], 15)]
    {
        contest.run_averages(
            |validator, uid| if uid == A { 500 } else { scores[usize::from(validator)] },
        );
        assert_eq!([contest.paid(A), contest.paid(B), contest.burned()], [35, paid, 15 - paid]);
    }
}

#[test]
fn validators_that_skip_a_track_do_not_hand_its_median_to_a_minority() {
    let mut contest = without_leaders(3, B, |_| {});
    contest.run_averages(|validator, uid| match (validator, uid) {
        (0, B | C) | (2, B) => 0,
        _ => 500,
    });
    assert_eq!([B, C].map(|uid| contest.paid(uid)), [6, 9]);
}

#[test]
fn a_switch_between_commit_and_reveal_carries_nothing_over() {
    let mut contest = Contest::live(4, |manifest| split_at(manifest, C));
    let scores = [(A, 900), (B, 100), (C, 500), (D, 100)];
    contest.run(6, &scores);
    assert_eq!([A, C].map(|uid| contest.paid(uid)), [35, 15]);

    let refused = contest.switch(B, "c");
    let outcomes =
        contest.run_with(&scores, &[contest.switch(A, "b"), contest.switch(C, "b"), refused]);
    assert_eq!(outcomes, [Outcome::Applied, Outcome::Applied, failed(Refusal::NoTrack)]);
    contest.run(1, &scores);
    let state = &contest.state;
    let mut entries =
        (0..4).map(Uid::new).flat_map(|uid| [state.weights(uid), state.bonds(uid)]).flatten();
    assert!(entries.all(|entry| entry.0 != A));
    assert_eq!([A, C].map(|uid| contest.paid(uid)), [0, 15]);
    assert_eq!(state.participant(Uid::new(A)).unwrap().registered_at, Epoch::GENESIS);
}

#[test]
fn repeated_weights_for_a_track_lengthen_no_streak() {
    let mut contest = Contest::live(2, |manifest| {
        split_at(manifest, B);
        manifest.hyperparameters.commit_reveal_weights_enabled = false;
    });
    let flags = TrackFlags { unscored: [SECOND].into(), ..TrackFlags::default() };
    let bits = flags.to_bits(contest.state.tracks());
    for epoch in 1..=6 {
        let row = [(A, u16::MAX), (B, u16::MAX)];
        contest
            .close(&[0, 1, 2, 3].map(|by| contest.subnet.weights(by, epoch, epoch | bits, &row)));
    }
    assert_eq!(contest.track_pay(), [350_000, 0]);
}

#[test]
fn pruning_takes_the_lowest_rank_and_not_the_smallest_track() {
    let mut contest = without_leaders(4, D, |manifest| {
        manifest.extensions.tracks.tracks = table(&[95, 5]);
        manifest.hyperparameters.immunity_period = 4;
    });
    contest.run(6, &[(A, 900), (B, 700), (C, 800), (D, 100)]);
    assert!(contest.paid(D) < contest.paid(B));
    assert_eq!(contest.state.prunable(), Some(Uid::new(B)));
}

#[test]
fn a_win_restarts_nothing_on_another_track() {
    let mut contest = two_leaders();
    let scores = [(A, 500), (B, 900), (C, 500), (D, 900)];
    contest.enter(&scores, &[B]);
    contest.run(2, &scores);
    contest.enter(&scores, &[D]);
    for _ in 0..40 {
        if contest.status(B) != Leading {
            contest.run(1, &scores);
        }
    }
    assert_eq!([B, D].map(|uid| contest.status(uid)), [Leading, OnTrial]);
    assert_eq!(contest.trial_epochs(D), contest.trial_epochs(B) - 3);
    assert_eq!([B, C].map(|uid| contest.paid(uid)), [35, 15]);
}

#[test]
fn only_new_params_restart_a_trial_and_only_on_their_track() {
    let mut contest = two_leaders();
    let scores = [(A, 500), (B, 520), (C, 500), (D, 520)];
    contest.enter(&scores, &[B, D]);
    contest.run(3, &scores);
    let frozen = failed(Refusal::Frozen { is_leading: false });
    assert_eq!(contest.run_with(&scores, &[contest.switch(B, "b")]), [frozen]);

    let before = contest.trial_epochs(B);
    let mut next = table(&[50, 30, 20]);
    next.0[1].params = model("other");
    contest.adopt_tracks(&scores, &next);
    assert_eq!([B, D].map(|uid| contest.trial_epochs(uid)), [before + 3, 0]);
}

#[test]
fn a_leader_that_switches_invalidates_no_reveal_and_one_below_the_least_score_is_unpaid() {
    let mut contest = two_leaders();
    contest.run_with(&ALL, &[contest.switch(A, "b")]);
    assert!(contest.reveals.iter().all(|reveal| admissible(&contest.state, reveal).is_ok()));
    contest.run(2, &[(C, 100)]);
    assert_eq!(contest.track_pay(), [0, 150_000]);
    contest.run(12, &[(C, 100)]);
    assert_eq!(contest.track_pay(), [0, 0]);
}

#[test]
fn a_competition_without_tracks_applies_its_least_score_from_the_revision_on() {
    let mut contest = Contest::of_submissions(4, |manifest| {
        manifest.hyperparameters.extensions.rules = Rules::V6;
        manifest.hyperparameters.stake_threshold = manifest.private_stake_threshold();
        payout(manifest).shares = [500_000, 0, 0, 0];
    });
    let low = [(A, 100)];
    contest.run_with(&low, &[contest.submit(A, 1)]);
    contest.run(30, &low);
    assert_eq!(contest.paid(A), 50);

    contest.adopt(&low, &[("rewards.least_score", 200_000)]);
    assert!(contest.reveals.iter().all(|reveal| admissible(&contest.state, reveal).is_ok()));
    contest.run(2, &low);
    assert_eq!(contest.paid(A), 0, "neither the leader's share nor that by incentive");
    contest.run(20, &[(A, 900)]);
    assert_eq!(contest.paid(A), 50);
}

#[test]
fn a_retired_track_stays_retired_across_a_relaunch() {
    let mut contest = two_leaders();
    contest.enter(&ALL, &[B]);
    contest.adopt_tracks(&ALL, &table(&[0, 60, 40]));
    assert_eq!((contest.status(A), contest.state.queue()), (Replaced, Vec::new()));
    assert_eq!(contest.leader(), Some(C), "the default track's");

    let difficulty = contest.state.chain().difficulty;
    let outcomes = contest.run_with(
        &ALL,
        &[
            contest.submit(B, 9),
            contest.propose_tracks(0, table(&[20, 40, 40])),
            contest.subnet.register(20, Role::Miner, contest.state.head(), difficulty),
        ],
    );
    assert_eq!(outcomes[..2], [failed(Refusal::NoTrack), Outcome::Failed(Failure::Rules)]);
    assert_eq!(contest.track_pay(), [300_000, 0]);

    let manifest = contest.state.successor(&BTreeSet::new(), 1).unwrap();
    assert_eq!(Manifest::from_bytes(&manifest.to_bytes(), 1 << 20).as_ref(), Ok(&manifest));
    let successor = State::genesis(Arc::new(manifest)).unwrap();
    assert_eq!(successor.tracks(), contest.state.tracks());
    let track = |miner| TrackState::of_miner(&successor, successor.uid_of(&hotkey(miner)).unwrap());
    assert_eq!([A, C, 20].map(|miner| track(miner).name().unwrap()), ["a", "b", "b"]);
    assert_eq!(track(C).leader_uid(), Some(Uid::new(C)));
}

#[test]
fn tracks_need_the_committee_and_a_stale_proposal_retires_nothing() {
    let mut contest = without_leaders(4, C, |manifest| manifest.owner = Some(coldkey(0)));
    contest.run_with(&ALL, &[contest.propose_tracks(0, table(&[50, 50]))]);
    contest.run(5, &ALL);
    assert_eq!(*contest.state.tracks(), table(&[70, 30]));

    contest.adopt_tracks(&ALL, &table(&[40, 30, 30]));
    contest.approve_all(&ALL, 1);
    assert_eq!(*contest.state.tracks(), table(&[40, 30, 30]));
    assert_eq!(contest.state.proposed_tracks(1), None);
}

#[test]
fn a_subnet_gains_tracks_only_under_rules_4_and_its_trial_goes_on() {
    let mut contest = super::rules_2::led_by_a(Rules::V3, 3, |_| {});
    let scores = [(A, 500), (B, 900)];
    contest.enter(&scores, &[B]);
    for item in [contest.propose_tracks(0, table(&[70, 30])), contest.switch(C, "b")] {
        assert!(admissible(&contest.state, &item).is_err());
    }

    contest.adopt(&scores, &[("rules", 4)]);
    contest.run(2, &scores);
    contest.adopt_tracks(&scores, &table(&[70, 30]));
    contest.run(1, &scores);
    assert_eq!((contest.trial_epochs(B), contest.paid(A)), (5, 35));
}

#[test]
fn parameters_cannot_be_revised_against_tracks_that_a_revision_added() {
    let mut contest = without_leaders(4, C, |manifest| manifest.extensions = Default::default());
    contest.adopt_tracks(&ALL, &table(&[70, 30]));
    let [proposal, _] = contest.revise(0, &[], &[("max_weights_limit", 40_000)]);
    assert_eq!(contest.run_with(&ALL, &proposal), [Outcome::Failed(Failure::Rules)]);
}

#[test]
fn tiny_scores_do_not_let_a_reveal_weigh_other_miners() {
    let mut contest = Contest::of_submissions(2, |manifest| {
        manifest.hyperparameters.extensions.rules = Rules::V4;
        manifest.task.score_power = 8;
    });
    for item in contest.with_scores(0, &[(A, 1)], |reveal| reveal.entries[0].0 = B) {
        contest.close(&[item]);
    }
    assert_eq!(contest.state.weights(Uid::new(0)), [(A, u16::MAX)]);
}
