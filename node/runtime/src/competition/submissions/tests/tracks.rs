//! Tests of competitions with tracks. Miners 3 and 4 are on track `a`, and 5 and 6 on `b`.

use ganglion_api::Privacy;
use ganglion_api::estimate::entry_estimate;
use ganglion_api::states::Outlook;
use ganglion_api::submissions::SubmissionDetail;
use ganglion_consensus::ledger::TrackState;
use ganglion_subnet::{Excuse, Incident, RoundEnd, Scheduler};
use ganglion_types::{Epoch, ParamValue, Uid};

use super::*;

fn uid(miner: u16) -> Uid {
    Uid::new(miner - 1)
}

impl Subnet {
    /// Records a submission for each miner, and waits until all are on trial.
    fn enter<const N: usize>(&mut self, miners: [u8; N]) -> [Submission; N] {
        let rows = miners.map(|miner| self.record(miner, Digest::new([miner; 32]), 2_048));
        self.close_until(|state| state.queue().iter().all(|uid| state.contestants().contains(uid)));
        rows
    }

    /// Makes miners 3 and 5 the leaders, in one epoch.
    fn crown(&mut self) -> [Submission; 2] {
        let rows = self.enter([3, 5]);
        while !self.state.queue().is_empty() {
            self.play(|_| 500_000);
        }
        let [a, b] = [A, B].map(|id| TrackState::of(&self.state, id).leader().unwrap().since);
        assert_eq!(a, b);
        rows
    }

    fn next_epoch(&mut self, scheduler: &mut Scheduler) -> Epoch {
        self.close(Vec::new());
        scheduler.begin(&self.state, String::new());
        scheduler.drawn(B).or(scheduler.drawn(A)).unwrap()
    }
}

fn finish(scheduler: &mut Scheduler, miner: u16, score: u32) {
    scheduler.start(uid(miner), WATCHDOG, WATCHDOG).unwrap();
    scheduler.finish(uid(miner), score, false);
}

#[test]
fn void_tasks_of_one_track_are_not_repeated_while_another_finishes() {
    let (mut subnet, mut scheduler) = (two_tracks(0), Scheduler::default());
    subnet.enter([3, 5]);
    subnet.next_epoch(&mut scheduler);
    finish(&mut scheduler, 3, 1);
    finish(&mut scheduler, 5, 1);
    scheduler.close(&subnet.state);

    let drawn = subnet.next_epoch(&mut scheduler);
    assert!(scheduler.repeats(uid(3), Incident::Void));
    assert_eq!(scheduler.close(&subnet.state), RoundEnd::Waiting(vec![uid(5)]));
    assert_eq!(subnet.next_epoch(&mut scheduler), drawn);
    finish(&mut scheduler, 5, 7);
    assert_eq!(scheduler.close(&subnet.state), RoundEnd::Scores([(uid(5), 7)].into()));

    subnet.next_epoch(&mut scheduler);
    assert_eq!(scheduler.waiting(&[]), [uid(3), uid(5)]);
    scheduler.track_is_down(A);
    scheduler.track_is_down(B);
    assert_eq!(scheduler.close(&subnet.state), RoundEnd::Void);
}

#[test]
fn an_open_round_keeps_one_tracks_results_through_a_win_and_a_revision_in_another() {
    let (mut subnet, mut scheduler) = (two_tracks(0), Scheduler::default());
    subnet.crown();
    subnet.enter([4]);
    let drawn = subnet.next_epoch(&mut scheduler);
    finish(&mut scheduler, 5, 7);
    let excuse = |scheduler: &mut Scheduler| {
        [4, 5].map(|miner| scheduler.excuse(uid(miner), Excuse::Files, 1))
    };
    assert_eq!(excuse(&mut scheduler), [true, true]);

    while !subnet.state.queue().is_empty() {
        subnet.play(|miner| if miner == uid(4) { 900_000 } else { 500_000 });
    }
    assert_eq!(subnet.next_epoch(&mut scheduler), drawn);
    assert_eq!(scheduler.waiting(&[]), [uid(4)]);

    subnet
        .revise_tracks(|all| all[0].params.0 = [("hard".into(), ParamValue::Boolean(true))].into());
    assert_eq!(subnet.next_epoch(&mut scheduler), drawn);
    assert_eq!(scheduler.close(&subnet.state), RoundEnd::Scores([(uid(5), 7)].into()));
    assert_eq!(excuse(&mut scheduler), [true, false]);
}

#[test]
fn a_round_waits_eight_epochs_for_a_track_that_goes_down_after_a_turn() {
    let (mut subnet, mut scheduler) = (two_tracks(0), Scheduler::default());
    subnet.enter([3, 4, 5]);
    // A track that fails in every round is not waited for again until it has been published.
    for (outage, expected_wait, expected) in [(8, 8, &[0, 6, 7][..]), (9, 8, &[7]), (1, 0, &[7])] {
        let drawn = subnet.next_epoch(&mut scheduler);
        finish(&mut scheduler, 3, 0);
        finish(&mut scheduler, 5, 7);
        let mut waited = 0;
        let scores = loop {
            if waited < outage {
                scheduler.track_is_down(A);
            } else {
                finish(&mut scheduler, 4, 6);
            }
            if let RoundEnd::Scores(scores) = scheduler.close(&subnet.state) {
                break scores;
            }
            assert_eq!(subnet.next_epoch(&mut scheduler), drawn);
            waited += 1;
        };
        assert_eq!(waited, expected_wait);
        assert_eq!(Vec::from_iter(scores.into_values()), expected);
    }
}

#[test]
fn a_scorers_outage_suspends_only_the_entry_that_stopped_that_scorer() {
    let (mut subnet, mut scheduler) = (two_tracks(0), Scheduler::default());
    subnet.enter([3, 5]);
    subnet.next_epoch(&mut scheduler);
    scheduler.repeats(uid(3), Incident::ScorerStopped);
    scheduler.repeats(uid(5), Incident::ScorerStopped);
    scheduler.scorer_is_ready(B);
    scheduler.scorer_is_down(A);
    assert_eq!([3, 5].map(|miner| scheduler.is_suspended(uid(miner))), [true, false]);
}

#[tokio::test]
async fn a_longer_queue_takes_no_space_from_the_head_of_another_track() {
    let (mut subnet, [dir]) = (two_tracks(0), dirs());
    let rows = subnet.enter([3, 4, 5]);
    let options = Options { quota: Some(4 * 2_048), ..Options::default() };
    let node = subnet.node(1, &dir, options, PeerKind::Honest).await.submissions;
    node.plan();
    assert_eq!(rows.map(|row| node.machine_problem(&row).is_none()), [true, false, true]);

    let detail = SubmissionDetail::of(&subnet.state, uid(5), &subnet.state.submissions()[&uid(5)]);
    assert_eq!((detail.place, detail.track.as_deref()), (Some(1), Some("b")));
}

#[test]
fn each_track_has_its_own_estimates() {
    let mut subnet = two_tracks(0);
    subnet.enter([3, 4, 5]);
    // The first entry of `b` waits for no entry of `a`, although it was recorded after them.
    let likely = |miner| entry_estimate(&subnet.state, uid(miner)).unwrap().likely.epochs;
    assert!(likely(5) == likely(3) && likely(4) > likely(3));

    // The same score is behind on one track and ahead on the other.
    let mut subnet = two_tracks(0);
    subnet.enter([3, 5]);
    let score = |who| match who {
        _ if who == uid(3) => 800_000,
        _ if who == uid(5) => 200_000,
        _ => 500_000,
    };
    while !subnet.state.queue().is_empty() {
        subnet.play(score);
    }
    subnet.enter([4, 6]);
    subnet.play(score);
    let outlook = |miner| entry_estimate(&subnet.state, uid(miner)).map(|it| it.outlook);
    assert_eq!([3, 4, 6].map(outlook), [None, Some(Outlook::Behind), Some(Outlook::Ahead)]);
}

#[tokio::test]
async fn a_host_fetches_and_runs_only_its_track() {
    let (mut subnet, [dir]) = (two_tracks(0), dirs());
    let [_, leader] = subnet.crown();
    let options = Options { host_leader: true, host_track: Some("b".into()), ..Options::default() };
    let host = subnet.node(9, &dir, options, PeerKind::Honest).await.submissions;
    assert_eq!(host.hosted(&subnet.state).unwrap().0, uid(5));
    assert_eq!(Vec::from_iter(host.plan().into_keys()), [entries::key(&leader)]);

    subnet.revise_tracks(|all| (all[0].share, all[1].share) = (1_000_000, 0));
    assert!(host.hosted(&subnet.state).unwrap_err().contains("host_track"));
}

#[test]
fn retiring_a_track_releases_its_winner_and_nothing_else() {
    let mut subnet = two_tracks(80);
    let [other, winner] = subnet.crown();
    let [challenger] = subnet.enter([6]);
    let privacy = Privacy::of(&subnet.state, &winner);
    assert!(privacy.is_private && privacy.released_at.is_some());

    subnet.revise_tracks(|all| (all[0].share, all[1].share) = (1_000_000, 0));
    let private =
        [&other, &winner, &challenger].map(|row| Privacy::of(&subnet.state, row).is_private);
    assert_eq!(private, [true, false, true]);

    subnet.operate(5, 1, Operation::SetTrack { track: "a".into() });
    subnet.record(5, Digest::new([9; 32]), 2_048);
    assert!(!Privacy::of(&subnet.state, &winner).is_private);
}

#[tokio::test]
async fn reports_compare_a_challenger_with_the_leader_of_its_own_track() {
    let (mut subnet, [dir]) = (two_tracks(0), dirs());
    let leaders = subnet.crown();
    let challengers = subnet.enter([4, 6]);
    let node = subnet.honest(1, &dir).await.submissions;
    let epoch = subnet.state.next_epoch().get();
    let rounds = (1..).map(|score| Round { epoch, score, ..Round::default() });
    node.note_rounds(leaders.iter().chain(&challengers).zip(rounds).collect(), false);
    subnet.play(|_| 500_000);
    node.plan();
    assert_eq!(
        challengers.map(|row| node.0.reports.of(&row, false).leader_score),
        [Some(1), Some(2)]
    );
}
