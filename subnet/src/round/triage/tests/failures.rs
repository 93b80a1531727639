//! Answers and scorers that crash, hang or return errors.

use super::*;

#[test]
fn one_culprit_costs_no_more_rounds_than_the_specification_states() {
    let table = [
        (5_000, 1, Crashes, 3),
        (5_000, 4, Crashes, 3),
        (5_000, 1, HANGS, 3),
        (5_000, 4, HANGS, 3),
        (60_000, 1, Crashes, 21),
        (60_000, 4, Crashes, 21),
        (60_000, 1, HANGS, 26),
        (60_000, 4, HANGS, 26),
    ];
    for (load_ms, slots, bad, lost) in table {
        for (miners, culprit, honest) in [(2, 0, 1), (2, 1, 0), (240, 0, 239), (240, 239, 0)] {
            let rounds = START + lost..=START + lost + 8;
            let world = World { slots, ..world(miners, load_ms) };
            // The culprit would return within these rounds, because a first suspension is short.
            let is_bad = |epoch, uid| uid == culprit && (START..START + 3).contains(&epoch);
            let answer = |epoch, uid, _| if is_bad(epoch, uid) { bad } else { Good };
            let world = world.run(*rounds.end(), answer);
            assert_eq!(world.missed(honest, rounds), 0, "{load_ms} {slots} {lost} {miners}");
            assert_eq!(world.barred, [culprit].into());
            assert!(world.scored.values().all(|scored| scored.contains(&honest)));
        }
    }
}

#[test]
fn a_single_bad_answer_is_found_even_in_the_first_round() {
    for bad in [Crashes, HANGS] {
        let once = |epoch, uid, task| if (epoch, uid, task) == (1, 2, 1) { bad } else { Good };
        assert_eq!(world(5, 60_000).run(25, once).barred, [2].into());
    }
}

#[test]
fn a_culprit_that_returns_costs_at_most_one_round() {
    // Suspensions of 3, 9, 27 and 81 epochs end within the run.
    for bad in [Crashes, HANGS] {
        let world = world(3, 5_000).run(300, one_culprit(0, bad));
        assert_eq!(world.missed(1, START + 4..300), 4);
    }
}

#[test]
fn the_others_are_scored_although_the_node_restarts_during_every_search() {
    for culprit in [0, 2] {
        let world = World { restarts: true, ..world(3, 5_000) };
        // Each search that is cut short has cost the load of a process for the suspect.
        assert_eq!(world.run(20, one_culprit(culprit, Crashes)).missed(1, 8..20), 6);
    }
}

#[test]
fn fresh_hotkeys_take_a_quarter_of_the_time_and_a_newcomer_among_them_is_scored() {
    for bad in [Crashes, HANGS] {
        // One hotkey joins in every other epoch. Uid 5 is honest, and has three ahead of it.
        let world = world(240, 60_000).run(480, |epoch, uid, _| match uid {
            0 | 1 => Good,
            _ if epoch < 2 * u64::from(uid) => Absent,
            5 => Good,
            _ => bad,
        });
        assert!(world.missed(0, 0..480) <= 480 / 4 + 12, "{}", world.missed(0, 0..480));
        assert_eq!(world.missed(5, 175..480), world.missed(0, 175..480));
        assert!(world.barred.is_disjoint(&[0, 1, 5].into()));
    }
}

#[test]
fn hotkeys_that_hang_only_where_nobody_earns_are_paused() {
    let world = world(6, 20_000).run(240, |epoch, uid, task| match (uid, task) {
        (2.., 1) if epoch >= START => HANGS,
        (_, 1) => Garbage,
        _ => Good,
    });
    assert!(world.missed(0, 40..240) <= 200 / 4, "{}", world.missed(0, 40..240));
}

#[test]
fn scores_age_during_a_search_only_if_the_last_one_found_nobody() {
    let attack = |epoch, uid, _| if uid > 0 && epoch >= START { HANGS } else { Good };
    let attacked = world(4, 60_000).run(60, attack);
    assert!(attacked.missed(0, 1..60) > 28);
    assert_eq!(attacked.missed(0, (1..60).filter(|it| !attacked.excused.contains(it))), 1);

    let broken = world(4, 5_000).run(60, |epoch, _, _| if epoch < START { Good } else { Crashes });
    assert!(broken.excused.len() <= 2, "{:?}", broken.excused);
}

#[test]
fn a_scorer_that_fails_by_itself_bars_nobody() {
    for (period, miners) in (1..80).flat_map(|period| [(period, 2), (period, 30)]) {
        let mut world = world(miners, 5_000);
        world.dies = Some(Box::new(move |call, _| call == period));
        let world = world.run(40, |_, _, _| Good);
        assert!(world.barred.is_empty(), "{period}");
        assert!(world.scored.values().all(|scored| scored.len() == usize::from(miners)));
    }
}

#[test]
fn a_scorer_that_fails_on_every_real_answer_bars_nobody() {
    for (bad, bad_tasks) in [(Crashes, 0..TASKS), (HANGS, 0..TASKS), (Crashes, 1..2)] {
        let world = world(6, 5_000).run(40, |epoch, uid, task| match uid {
            0 => Garbage,
            _ if (START..30).contains(&epoch) && bad_tasks.contains(&task) => bad,
            _ => Good,
        });
        assert!(world.barred.is_empty());
        assert!((1..6).all(|uid| world.missed(uid, 35..40) == 0));
    }
}

#[test]
fn calls_shrink_until_the_scorer_can_handle_them() {
    let mut world = world(8, 5_000);
    world.dies = Some(Box::new(|_, answers| answers > 2));
    let world = world.run(12, |_, _, _| Good);
    assert_eq!((world.missed(0, 5..12), world.barred.len()), (0, 0));
}

#[test]
fn neither_an_error_nor_a_missing_answer_leads_to_a_bar() {
    for (bad, lost) in [(Throws, 0), (ThrowsLate, 0), (Missing, 3)] {
        let world = world(240, 5_000).run(10, one_culprit(7, bad));
        assert_eq!((world.missed(0, START + lost..10), world.barred.len()), (0, 0));
    }
}

#[test]
fn an_error_does_not_void_the_rounds_of_a_scorer_that_needs_shared_calls() {
    for (miners, call_ms) in [(12, 500), (240, 50)] {
        let world = World { is_parallel: true, ..world(miners, 5_000) };
        let world = world.run(
            40,
            |epoch, uid, _| if uid == 7 && epoch >= START { Throws } else { Slow(call_ms) },
        );
        assert_eq!((world.missed(0, START + 2..40), world.barred.len()), (0, 0));
    }
}

#[test]
fn calls_grow_again_if_smaller_ones_finish_no_task() {
    let shared_calls = std::cell::Cell::new(0);
    let mut world = World { is_parallel: true, ..world(2, 5_000) };
    world.dies = Some(Box::new(move |_, answers| {
        answers > 1 && shared_calls.replace(shared_calls.get() + 1) < 3
    }));
    assert_eq!(world.run(40, |_, _, _| Slow(2_500)).missed(0, 8..40), 0);
}

#[test]
fn a_culprit_cannot_keep_a_scorer_from_loading_in_its_first_call() {
    for (first, last) in
        [(Good, Crashes), (Good, HANGS), (Garbage, Crashes), (Garbage, HANGS), (HANGS, Good)]
    {
        let world = World { lazy_ms: 20_000, ..world(3, 100) };
        let answers = |epoch| if epoch < 20 { [first, Good, last] } else { [Good; 3] };
        let world = world.run(30, |epoch, uid, _| answers(epoch)[usize::from(uid)]);
        assert_eq!(world.barred, [if last == Good { 0 } else { 2 }].into());
        assert_eq!(world.missed(1, 24..30), 0);
    }
}

#[test]
fn a_scorer_that_returns_errors_now_and_then_still_finds_a_culprit() {
    let world = World { error_period: 20, ..world(3, 5_000) };
    assert_eq!(world.run(40, one_culprit(2, Crashes)).barred, [2].into());
}

#[test]
fn a_culprit_renews_the_excuse_before_its_search_ends() {
    let attack = |epoch, uid, _| if uid < 4 && epoch >= START { Crashes } else { Good };
    let first_bar = (1..70).find(|last| !world(8, 60_000).run(*last, attack).barred.is_empty());
    let later = first_bar.unwrap() + 1..80;
    let world = world(8, 60_000).run(80, attack);
    assert_eq!(world.missed(7, later.filter(|it| !world.excused.contains(it))), 0);
}

#[test]
fn an_answer_that_crashes_only_sometimes_is_barred() {
    for load_ms in 14_000..14_020 {
        let world = world(3, load_ms).run(30, one_culprit(1, Flaky));
        assert_eq!(world.barred, [1].into(), "{load_ms}");
    }
}

#[test]
fn a_newcomer_waits_only_once_for_a_hotkey_that_cannot_be_barred() {
    for joins in START..40 {
        let world = world(3, 5_000).run(60, |epoch, uid, task| match (uid, task) {
            (1, _) if epoch < START => Absent,
            (2, _) if epoch < joins => Absent,
            (1, 1) => Crashes,
            (_, 1) => Garbage,
            _ => Good,
        });
        let first = (joins..60).find(|epoch| world.missed(2, *epoch..=*epoch) == 0).unwrap();
        assert!(
            world.barred.is_empty() && first <= joins + 9,
            "joins in {joins}, scored in {first}"
        );
    }
}
