//! Rules 1 to 5, with a forking scorer.

use super::*;

#[test]
fn a_slow_scorer_scores_all_miners_on_the_tasks_that_fit() {
    let mut net = Net::forking(&[takes(1_000); 3]);
    net.play(10);
    assert_eq!(net.counted_tasks(), 3);
    assert_eq!([0, 1, 2].map(|uid| net.counted(uid, 7)), [7; 3]);
    (0..3).for_each(|uid| _ = net.counted(uid, 10));
}

#[test]
fn the_tasks_return_when_the_scorer_is_fast_again() {
    let mut net = Net { fork_ms: 39, ..Net::forking(&[takes(500); 250]) };
    assert_eq!(net.play(30).counted_tasks(), 1);
    (0..250).for_each(|uid| net.set(uid, FINE));
    assert_eq!(net.play(30).counted_tasks(), TASKS);
}

#[test]
fn a_slow_minority_does_not_reduce_the_tasks() {
    let mut net = Net::forking(&[FINE, FINE, takes(2_000)]);
    assert_eq!(net.play(10).counted_tasks(), TASKS);
}

#[test]
fn marks_get_their_part_of_the_time() {
    let mut net = Net { marks: 4, ..Net::forking(&[takes(200); 4]) };
    net.play(10);
    let marked = net.marked.miners.iter().filter(|status| **status == Status::Scored).count();
    assert!(marked >= 2 && net.marked.unfinished.is_empty(), "{:?}", net.marked);
}

#[test]
fn a_miner_that_hangs_keeps_nobody_from_being_marked() {
    let mut net = Net { marks: 4, ..Net::forking(&[FINE, Does::Hangs]) };
    assert_eq!(net.play(5).marked.miners[0], Status::Scored);
}

#[test]
fn the_leader_gains_nothing_by_hanging_before_its_wrong_answers() {
    let mut net = Net::forking(&[Does::Scores(100_000, 200), FINE]);
    net.play(20).miners[1].answers[8] = Does::Hangs;
    assert_eq!(net.play(1).scores(1, 1), [Some(GOOD / 2)]);
}

#[test]
fn a_limit_cuts_no_turn_that_the_others_leave_time_for() {
    for miners in [&[takes(520)][..], &[takes(450), takes(60)], &[takes(170); 3]] {
        let mut net = Net::forking(miners);
        net.play(10);
        assert_eq!(net.counted_tasks(), TASKS);
        (0..miners.len()).for_each(|uid| assert_eq!(net.counted(uid, 10), 10));
    }
}

#[test]
fn answers_and_turns_overlap_up_to_the_concurrency() {
    // A judge whose answers take 80 % of the phase, and one that waits a second for each.
    for (slots, does, miners) in [(64, takes(8_300), 4), (16, takes(1_000), 10)] {
        let mut net = Net { slots, ..Net::forking(&vec![does; miners]) };
        assert_eq!(net.play(5).counted_tasks(), TASKS);
        (0..miners).for_each(|uid| assert_eq!(net.counted(uid, 5), 5));
    }
}

#[test]
fn a_miner_that_is_stopped_once_comes_back_with_its_long_limit() {
    let mut net = Net::forking(&[FINE; 100]);
    net.play(5).set(0, takes(100));
    assert_eq!(net.play(1).counted(0, 1), 1);
}

#[test]
fn an_honest_miner_that_is_dear_has_its_turns_among_miners_that_hang() {
    let mut net = Net::forking(&[FINE; 30]);
    net.set(29, takes(100));
    net.play(5);
    (9..29).for_each(|uid| net.set(uid, Does::Hangs));
    assert!(net.play(40).counted(29, 40) >= 5);
}

#[test]
fn one_hiccup_does_not_send_a_miner_behind_those_that_hang() {
    for hiccup in [takes(10), Does::Scores(GOOD, 1 << 30)] {
        let mut net = Net::forking(&[FINE; 200]);
        net.play(5);
        (50..200).for_each(|uid| net.set(uid, Does::Hangs));
        net.play(40).set(0, hiccup);
        net.play(1).set(0, FINE);
        assert_eq!(net.play(3).counted(0, 3), 3);
    }
}

#[test]
fn a_crash_costs_only_its_miner_the_rest_of_its_answers() {
    let mut net = Net::forking(&[FINE; 2]);
    net.miners[0].answers[4] = Does::Crashes;
    net.play(1);
    assert_eq!([net.scores(0, 1), net.scores(1, 1)], [[Some(GOOD / 4)], [Some(GOOD)]]);
    assert_eq!((net.restarts, net.bars.len()), (0, 0));
}

#[test]
fn a_miner_whose_score_has_fallen_does_not_keep_its_average_while_it_waits() {
    let mut net = Net::forking(&[FINE; 12]);
    net.play(20);
    (2..12).for_each(|uid| net.set(uid, Does::Hangs));
    net.play(10).restart_node();
    net.play(1);
    (2..12).for_each(|uid| assert_eq!(net.scores(uid, 4), [Some(0); 4]));
}

#[test]
fn tasks_on_which_the_scorer_fails_for_all_count_for_nobody() {
    for (does, tasks) in [(Does::Crashes, 4), (Does::Hangs, 4), (Does::Raises, 3)] {
        let mut net = Net::forking(&[FINE; 3]);
        net.play(3);
        (0..3).for_each(|uid| net.miners[uid].answers[4..].fill(does));
        assert_eq!(net.play(1).counted_tasks(), tasks);
        (0..3).for_each(|uid| assert_eq!(net.counted(uid, 1), 1));
    }
}

#[test]
fn a_miner_cannot_drop_its_last_tasks_with_errors_or_gaps() {
    for does in [Does::Raises, Does::Nothing] {
        let mut net = Net::forking(&[FINE, Does::Scores(0, 0)]);
        net.miners[0].answers[8..].fill(does);
        assert_eq!(net.play(1).scores(0, 1), [Some(GOOD / 2)]);
    }
}

#[test]
fn a_round_in_which_every_fork_fails_is_void_although_garbage_gets_its_zero() {
    let mut net = Net::forking(&[Does::Crashes, Does::Crashes, Does::Scores(0, 0)]);
    assert_eq!(net.play(1).counted_tasks(), 0);
}

#[test]
fn a_miner_that_has_raised_its_long_limit_cannot_hang_for_free() {
    for mut net in [Net::forking(&[takes(8); 30]), Net::shared(&[takes(3); 30])] {
        let third = takes(net.phase_ms / 3 / TASKS as u64);
        net.play(20).set(0, third);
        let before = net.play(3).miners[0].average;
        net.set(0, Does::Hangs);
        assert!(net.play(12).miners[0].average < before / 2, "{:?}", net.scores(0, 12));
    }
}

#[test]
fn a_round_in_which_nobody_earns_shows_no_decline() {
    let mut net = Net::forking(&[FINE; 3]);
    net.play(10);
    (0..3).for_each(|uid| net.set(uid, Does::Scores(0, 200)));
    assert_eq!(net.play(1).scores(0, 1), [Some(0)]);
    assert!(!net.queue.accounts.get(MinerId { uid: 0, registered_at: 0 }).is_falling);
}
