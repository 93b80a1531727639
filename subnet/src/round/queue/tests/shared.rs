//! Rules 6 to 10.

use super::*;

/// A judge that needs 80 % of the phase for a call, however many answers that has.
fn batching_judge(miners: usize) -> Net {
    Net { slots: TASKS, call_ms: 3_500, ..Net::shared(&vec![FINE; miners]) }
}

#[test]
fn a_judge_that_works_on_a_calls_answers_at_once_scores_everybody() {
    let mut net = batching_judge(50);
    assert_eq!(net.play(5).counted_tasks(), TASKS);
    (0..50).for_each(|uid| assert_eq!(net.counted(uid, 5), 5));
}

#[test]
fn it_soon_gets_joint_calls_again_after_one_slow_round() {
    let mut net = batching_judge(50);
    net.play(3).call_ms = 4_450;
    net.play(1).call_ms = 3_500;
    net.play(8);
    (0..50).for_each(|uid| assert!(net.counted(uid, 4) == 4, "{:?}", net.scores(uid, 12)));
}

#[test]
fn an_overloaded_scorer_keeps_joint_calls_if_they_finish_more() {
    let mut net = Net { call_ms: 400, ..Net::shared(&[FINE; 10]) };
    assert_eq!(net.play(12).counted_tasks(), 10);
    (0..10).for_each(|uid| assert_eq!(net.counted(uid, 8), 8));
}

#[test]
fn a_slow_miner_stops_costing_the_others_their_tasks() {
    let mut net = Net::shared(&[FINE, FINE]);
    net.play(2).set(1, Does::Scores(0, 2_800_000));
    net.play(1);
    for _ in 0..20 {
        assert_eq!(net.play(1).counted_tasks(), TASKS);
        assert_eq!(net.counted(0, 1), 1);
    }
}

#[test]
fn a_miner_that_is_slow_only_in_joint_calls_spoils_few_rounds() {
    let mut net = Net::shared(&[FINE; 5]);
    let mut whole = 0;
    for _ in 0..300 {
        let mut next = net.queue.health.joint_calls;
        net.set(4, if next.are_worse_than(TASKS) { FINE } else { takes(2_000) });
        whole += usize::from(net.play(1).counted_tasks() == TASKS);
    }
    assert!(whole >= 285, "{whole}");
}

#[test]
fn a_miner_outside_the_joint_calls_is_not_starved_by_them() {
    let mut net = Net { call_ms: 400, load_ms: 100, ..Net::shared(&[FINE; 4]) };
    net.play(5).set(3, Does::Zeroes);
    net.play(8).set(3, FINE);
    assert!(net.play(40).scores(3, 40).iter().flatten().count() >= 2);
}

#[test]
fn a_slow_call_is_not_sent_so_late_that_it_delays_the_next_round() {
    let mut net = Net { phase_ms: 20_000, ..Net::shared(&[FINE, takes(13_000)]) };
    assert_eq!(net.play(30).counted(0, 20), 20);
}

#[test]
fn an_error_costs_only_its_answer() {
    let mut net = Net { call_ms: 100, ..Net::shared(&[FINE; 9]) };
    net.set(4, Does::Raises);
    assert_eq!(net.play(1).counted_tasks(), TASKS);
    assert_eq!((net.counted(0, 1), net.counted(8, 1), net.scores(4, 1)), (1, 1, &[Some(0)][..]));
}

#[test]
fn miners_that_all_stop_earning_get_their_zeros_without_a_restart() {
    let mut net = Net::shared(&[FINE; 3]);
    net.play(3);
    (0..3).for_each(|uid| net.set(uid, Does::Scores(0, 0)));
    assert_eq!(net.play(3).scores(0, 3), [Some(0); 3]);
    assert_eq!(net.restarts, 0);
}

#[test]
fn a_miner_cannot_keep_its_average_by_damaging_the_scorer() {
    let mut net = Net::shared(&[FINE; 3]);
    net.play(30).set(1, Does::Zeroes);
    assert!(net.play(20).miners[1].average < GOOD / 3);
}

#[test]
fn a_scorer_that_fails_on_everything_is_restarted_now_and_then_without_a_canary() {
    let mut net = Net { load_ms: 100, ..Net::shared(&[Does::Raises; 3]) };
    assert!((4..=8).contains(&net.play(20).restarts), "{}", net.restarts);
}

#[test]
fn a_culprit_is_suspended_for_ever_longer_and_a_restart_of_the_node_does_not_lift_that() {
    let mut net = Net { load_ms: 100, ..Net::shared(&[FINE; 3]) };
    net.play(3).set(1, Does::Crashes);
    net.play(2).restart_node();
    assert_eq!(
        net.play(1).last.miners[1],
        Status::Barred(Bar { fault: Fault::Crash, epochs: 4, until: 8 })
    );
    assert_eq!(net.play(100).bars, [1; 4]);

    // The next holder of its uid inherits nothing.
    net.register(1, FINE);
    assert_eq!(net.play(1).counted(1, 1), 1);
}

#[test]
fn a_culprit_that_goes_last_is_suspended_in_the_same_round() {
    let mut net = Net { load_ms: 100, ..Net::shared(&[FINE, Does::Crashes]) };
    assert_eq!(net.play(1).bars, [1]);
    assert_eq!(net.counted(0, 1), 1);
}

#[test]
fn a_rival_that_makes_an_honest_answer_crash_gets_nobody_suspended() {
    let mut net = Net { load_ms: 100, ..Net::shared(&[FINE; 3]) };
    net.play(3).set(0, Does::Poisons);
    // Its own answer is the canary, which the poison spares.
    net.miners[0].average = GOOD * 2;
    net.play(30);
    assert!(net.bars.is_empty() && net.counted(1, 30) > 0 && net.counted(2, 30) > 0);
}

#[test]
fn its_victims_keep_their_averages_while_they_pause() {
    let mut net = Net::shared(&[FINE; 3]);
    net.play(30).set(0, Does::Poisons);
    net.miners[0].average = GOOD * 2;
    net.play(200);
    assert!(net.bars.is_empty() && net.counted(1, 200) >= 4 && net.counted(2, 200) >= 4);
}

#[test]
fn an_outage_gets_nobody_suspended_and_excuses_few_rounds() {
    let mut net = Net::shared(&[FINE; 3]);
    net.play(3);
    (0..3).for_each(|uid| net.set(uid, Does::Crashes));
    assert!(net.play(1).queue.excused_until() > Some(net.now));
    assert_eq!(net.play(10).queue.excused_until(), None);

    (0..3).for_each(|uid| net.set(uid, FINE));
    net.play(10);
    assert!(net.bars.is_empty());
    (0..3).for_each(|uid| assert_eq!(net.counted(uid, 8), 8));
}

#[test]
fn an_outage_that_spares_one_miner_gets_nobody_a_pause_of_its_own() {
    for (failing, rounds) in (1..4).flat_map(|failing| (2..10).map(move |it| (failing, it))) {
        let mut net = Net { load_ms: 1_500, ..Net::shared(&[FINE; 4]) };
        net.play(3);
        (0..failing).for_each(|uid| net.set(uid, Does::Hangs));
        net.play(rounds);
        (0..failing).for_each(|uid| net.set(uid, FINE));
        net.play(12);
        for uid in 0..4 {
            let account = net.queue.accounts.get(MinerId { uid, registered_at: 0 });
            assert_eq!(account.own_pause_until, 0, "{failing} miners for {rounds} rounds");
        }
    }
}

#[test]
fn fresh_hotkeys_take_at_most_a_quarter_of_a_slowly_loading_scorers_rounds() {
    let mut net = Net { load_ms: 60_000, ..Net::shared(&[FINE; 8]) };
    net.play(5);
    for round in 0..600 {
        net.register(4 + round % 4, Does::Crashes);
        net.play(1);
    }
    (0..4).for_each(|uid| assert!(net.counted(uid, 600) >= 450, "{}", net.counted(uid, 600)));
}

#[test]
fn a_scorer_that_loads_in_its_first_call_gets_the_time() {
    let mut net = Net { lazy_ms: 12_000, ..Net::shared(&[FINE; 2]) };
    assert_eq!(net.play(6).counted(0, 3), 3);
    assert_eq!(net.restarts, 0);
}

#[test]
fn the_miner_that_goes_first_is_not_charged_for_that_loading() {
    let mut net = Net { lazy_ms: 3_700, ..Net::shared(&[FINE; 4]) };
    net.play(5).set(3, Does::Crashes);
    net.play(12);
    for uid in 0..3 {
        let account = net.queue.accounts.get(MinerId { uid, registered_at: 0 });
        assert!(!account.is_on_probation(net.epoch), "uid {uid}");
    }
    assert_eq!(net.counted_tasks(), TASKS);
}

#[test]
fn a_failing_make_task_restarts_only_a_process_that_has_had_answers() {
    for (mut net, restarts) in [(Net::shared(&[FINE]), 1), (Net::forking(&[FINE]), 0)] {
        net.play(1);
        for _ in 0..2 {
            net.queue.fail_draw(net.clock(), DrawFailure::Error);
            net.run_until(net.now + 10_000);
        }
        assert_eq!(net.restarts, restarts);
    }
}

#[test]
fn a_scorer_that_pays_an_answer_only_once_is_not_taken_for_damaged_again() {
    let mut net = Net { pays_once: true, ..Net::shared(&[FINE; 8]) };
    net.play(3).call_ms = 400;
    net.play(1).call_ms = 0;
    assert_eq!(net.play(30).restarts, 1);
    (0..8).for_each(|uid| assert_eq!(net.counted(uid, 25), 25));
}

#[test]
fn a_miner_that_is_slow_in_every_second_round_goes_last_in_all() {
    let mut net = Net::shared(&[FINE; 5]);
    net.play(20).miners[0].average = 1_000_000;
    for round in 0..200 {
        net.set(0, [Does::Scores(1_000_000, 0), Does::Scores(1_000_000, 4_300_000)][round % 2]);
        net.play(1);
    }
    (1..5).for_each(|uid| assert!(net.counted(uid, 200) >= 190, "{}", net.counted(uid, 200)));
}

#[test]
fn a_culprit_that_behaves_whenever_it_is_suspected_costs_few_rounds() {
    // Its answers take `each_ms`, apart from the last one, in every round or in every fifth.
    for (miners, each_ms, last_ms, period) in
        [(5, 268, 2_640, 1), (57, 132, 4_312, 1), (5, 0, 60_000, 5)]
    {
        let mut net = Net::shared(&vec![FINE; miners]);
        net.play(20);
        for _ in 0..300 / period {
            net.set(0, takes(each_ms));
            net.miners[0].answers[TASKS - 1] = takes(last_ms);
            net.play(1).set(0, FINE);
            net.play(period - 1);
        }
        let least = (1..miners).map(|uid| net.counted(uid, 300)).min().unwrap();
        assert!(least >= 285, "{least} rounds with answers of {each_ms} and {last_ms} ms");
    }
}
