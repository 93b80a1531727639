//! Answers and scorers that are slow.

use super::*;

#[test]
fn a_slow_scorer_reaches_a_newcomer_during_an_alert() {
    let world = world(3, 1_000).run(18, |epoch, uid, _| match (uid, epoch) {
        (0, START) => Crashes,
        (2, ..10) => Absent,
        _ => Slow(1_300),
    });
    assert_eq!(world.barred, [0].into());
    assert_eq!(world.missed(2, 11..18), 0);
}

#[test]
fn a_clean_miner_whose_call_outlasts_the_round_cannot_starve_a_newcomer() {
    let world = world(3, 1_000).run(18, |epoch, uid, task| match (uid, epoch, task) {
        (0, START, _) => Crashes,
        (1, 8.., 0..3) => Slow(1_000),
        (1, 8.., 3) => Slow(2_000),
        (2, ..10, _) => Absent,
        _ => Good,
    });
    assert_eq!(world.missed(2, 11..18), 0);
}

#[test]
fn padded_answers_do_not_get_a_slower_miner_barred() {
    for (padded, lost) in [(Padded(1_090), 0), (Slow(1_090), 20)] {
        let world = world(6, 5_000).run(48, |_, uid, _| match uid {
            0 => Slow(1_300),
            1 => Good,
            _ => padded,
        });
        assert!(world.barred.is_empty());
        assert_eq!(world.missed(1, 8..48), 0);
        assert!(world.missed(0, 8..48) <= lost, "{}", world.missed(0, 8..48));
    }
}

#[test]
fn no_number_of_slow_answers_keeps_the_others_from_being_scored() {
    for (hotkeys, slow_ms, slots) in [(3, 1_450, 1), (9, 500, 1), (9, 500, 4), (40, 2_000, 1)] {
        let world = World { slots, ..world(2 + hotkeys, 5_000) };
        let answer = |epoch, uid, _| Slow(if uid >= 2 && epoch >= START { slow_ms } else { 200 });
        let world = world.run(120, answer);

        // The flags lapse once within the run.
        let search = 5 + u64::from(hotkeys) * slow_ms / EPOCH_MS;
        let lost = u64::try_from(world.missed(0, 1..120)).unwrap();
        assert!(lost <= 2 * search, "{hotkeys} hotkeys cost {lost} rounds");
        assert!((2..2 + hotkeys).all(|uid| world.missed(uid, 20..70) < 50), "each gets a turn");
        assert!(world.barred.is_empty());
    }
}

#[test]
fn no_task_waits_for_a_slow_miner_until_it_earns_a_score() {
    let answer = |epoch, uid, _| match (uid, epoch) {
        (0, _) | (_, ..START) => Good,
        (1, 12..) => Slow(1_800),
        _ => Padded(1_800),
    };
    assert_eq!(world(4, 5_000).run(10, answer).unfinished, 0);
    assert_eq!(world(4, 5_000).run(24, answer).missed(1, 14..20), 0);
}

#[test]
fn an_answer_that_wastes_half_of_the_time_goes_last_although_rounds_count() {
    let world = world(3, 5_000).run(12, one_culprit(2, Padded(3_000)));
    assert_eq!((world.missed(0, START + 2..12), world.unfinished), (0, 0));
    assert!(world.barred.is_empty());
}

#[test]
fn a_slow_miner_that_keeps_weigh_from_running_is_barred() {
    let world = World { has_weigh: true, ..world(3, 5_000) };
    let world = world.run(20, |epoch, uid, task| match (uid, epoch) {
        (2, START..) => Slow(if task == 0 { 1_000 } else { 4_000 }),
        _ => Good,
    });
    assert_eq!(world.barred, [2].into());
    assert!(world.overdue.len() <= 4, "{:?}", world.overdue);
}

#[test]
fn slow_answers_do_not_keep_weigh_from_running() {
    let world = World { has_weigh: true, ..world(3, 5_000) };
    let world = world.run(20, one_culprit(2, Slow(1_600)));
    assert_eq!(world.overdue, [START].into());
    assert_eq!(world.missed(2, 1..20), 0);
}

#[test]
fn a_scorer_that_works_in_parallel_keeps_its_shared_calls() {
    let world = World { is_parallel: true, ..world(12, 5_000) };
    let world = world.run(30, |_, uid, _| Slow(300 + 180 * u64::from(uid)));
    assert!((0..12).all(|uid| world.missed(uid, 1..30) == 0));
}

#[test]
fn a_scorer_that_loads_in_its_first_call_gets_the_time() {
    for miners in [1, 2, 30] {
        let world = World { lazy_ms: 20_000, ..world(miners, 100) }.run(20, |_, _, _| Good);
        assert_eq!((world.missed(0, 7..20), world.barred.len()), (0, 0));
    }
    let world = World { lazy_ms: 20_000, ..world(3, 100) };
    let world = world
        .run(30, |epoch, uid, _| if uid == 0 && (10..17).contains(&epoch) { HANGS } else { Good });
    assert_eq!((world.missed(1, 22..30), world.barred), (0, [0].into()));
}

#[test]
fn answers_that_use_up_the_time_only_together_are_found() {
    let world = world(6, 5_000).run(16, |_, uid, _| if uid < 3 { Slow(2_400) } else { Good });
    assert_eq!(world.missed(5, 8..16), 0);
    assert!(world.barred.iter().all(|uid| *uid < 3));
}

#[test]
fn a_fast_answer_without_a_score_gets_no_slower_miner_barred() {
    let world = World { has_weigh: true, defers: true, is_parallel: true, ..world(4, 5_000) };
    let world = world.run(20, |_, uid, _| if uid == 0 { Garbage } else { Slow(2_300) });
    assert_eq!(world.barred, [].into());
}

#[test]
fn replays_do_not_cost_a_slow_scorer_its_rounds() {
    for call_ms in [2_500, 3_000, 3_500, 4_000] {
        let world = World { is_parallel: true, ..world(60, 5_000) };
        assert_eq!(world.run(60, |_, _, _| Slow(call_ms)).missed(0, 1..60), 0, "{call_ms}");
    }
}

#[test]
fn answers_that_are_padded_only_where_nobody_earns_are_found() {
    for hard_task in [0, 1] {
        let world = world(8, 5_000).run(40, |epoch, uid, task| match uid {
            _ if task != hard_task => Good,
            0 | 1 if epoch >= START => Padded(2_500),
            _ => Garbage,
        });
        assert_eq!((world.missed(7, 8..40), world.barred.len()), (0, 0));
    }
}

#[test]
fn a_slow_miner_that_cannot_be_barred_rarely_holds_up_weigh() {
    let world = World { has_weigh: true, ..world(2, 5_000) };
    let world = world.run(40, |_, uid, task| Slow(if (uid, task) == (1, 1) { 3_300 } else { 450 }));
    assert!(world.overdue.len() <= 8, "{:?}", world.overdue);
}

#[test]
fn a_miner_cannot_keep_its_average_with_slow_answers_that_earn_nothing() {
    let world = world(5, 5_000).run(40, |epoch, uid, _| match (uid, epoch) {
        (0, _) | (_, ..START) => Slow(200),
        _ => Padded(2_000),
    });
    assert_eq!(world.missed(0, 10..40), 0);
    assert!(world.waited.range((10, 0)..).next().is_none(), "{:?}", world.waited);
}
