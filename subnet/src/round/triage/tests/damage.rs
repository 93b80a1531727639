//! Answers that pass alone, and make other answers fail.

use super::*;

#[test]
fn miners_whose_answers_fail_only_together_are_all_scored_and_none_is_barred() {
    for bad in [Foreign, Clashes, Spoils, Breaks] {
        for (miners, culprit) in [(2, 0), (2, 1), (3, 0), (3, 2), (40, 7), (40, 39)] {
            let world = world(miners, 300).run(60, one_culprit(culprit, bad));
            let missed: Vec<_> = (0..miners).map(|uid| world.missed(uid, START + 5..60)).collect();
            let is_missed =
                |uid: &u16| missed[usize::from(*uid)] > 0 && (bad, *uid) != (Breaks, culprit);
            assert_eq!((0..miners).find(is_missed), None, "{bad:?}, uid {culprit}: {missed:?}");
            assert!(world.barred.is_empty(), "{bad:?}, uid {culprit} of {miners}");
        }
    }
}

#[test]
fn restarts_for_a_quarantined_miner_take_under_a_quarter_of_the_rounds() {
    for (bad, load_ms) in [(Foreign, 5_000), (Foreign, 60_000), (Breaks, 5_000), (Breaks, 60_000)] {
        let world = world(4, load_ms).run(300, one_culprit(1, bad));
        let searches = usize::try_from(2 * (2 + 5 * load_ms / EPOCH_MS)).unwrap();
        assert!(world.missed(0, 1..300) <= searches + 300 / 4, "{bad:?} {load_ms}");
        assert!(bad == Breaks || world.missed(1, 100..300) < 200, "the culprit has turns too");
        assert!(world.barred.is_empty());

        let is_aging =
            |epoch: &u64| !world.scored.contains_key(epoch) && !world.excused.contains(epoch);
        let epochs: Vec<u64> = (1..300).collect();
        let longest = epochs.split(|epoch| !is_aging(epoch)).map(<[u64]>::len).max();
        assert!(longest <= Some(2), "{bad:?} {load_ms}: scores aged for {longest:?} rounds");
    }
}

#[test]
fn one_answer_that_breaks_the_scorer_costs_one_round() {
    let once = |epoch, uid, task| if (epoch, uid, task) == (START, 1, 0) { Breaks } else { Good };
    assert_eq!(world(3, 300).run(12, once).missed(0, START + 1..12), 0);
}

#[test]
fn a_scorer_that_always_raises_is_restarted_less_and_less_often() {
    let world = world(1, 3_000).run(44, |epoch, _, _| if epoch < START { Good } else { Throws });
    assert_eq!(world.loads, 3 + (44 - START - 3) / 4);
}

#[test]
fn neither_one_miners_errors_nor_one_tasks_restart_a_slow_loader() {
    assert_eq!(world(3, 60_000).run(20, one_culprit(1, Throws)).loads, 0);
    let last_task = |_, _, task| if task == TASKS - 1 { Throws } else { Good };
    assert_eq!(world(3, 60_000).run(20, last_task).loads, 0);
}

#[test]
fn a_judges_short_outage_bars_a_good_miner_only_briefly() {
    // Uid 0 earns a little without the judge.
    let answer =
        |epoch, uid, _| if uid == 1 && (START..START + 4).contains(&epoch) { HANGS } else { Good };
    assert_eq!(world(2, 300).run(30, answer).missed(1, START + 5..30), 0);
}

#[test]
fn a_newcomer_that_breaks_the_scorer_is_found_while_no_clean_miner_answers() {
    let world = world(3, 300).run(20, |epoch, uid, _| match (uid, epoch) {
        (0, ..START) | (2, START..) => Good,
        (1, START..) => Breaks,
        _ => Absent,
    });
    assert_eq!(world.missed(2, START + 6..20), 0);
}

#[test]
fn a_probe_among_many_slow_answers_holds_up_only_a_few_rounds() {
    let mut world = World { is_parallel: true, ..world(240, 300) };
    let calls = std::cell::Cell::new(0);
    world.dies = Some(Box::new(move |_, _| [9, 11].contains(&calls.replace(calls.get() + 1))));
    assert_eq!(world.run(20, |_, _, _| Slow(1_000)).missed(0, START + 4..20), 0);
}

#[test]
fn a_rival_gains_few_rounds_by_damage_that_spares_its_own_answers() {
    for (task, period) in (0..TASKS).flat_map(|task| [(task, 1), (task, 2), (task, 100)]) {
        let world = World { goes_on: true, ..world(3, 300) }.run(60, |epoch, uid, at| match uid {
            0 if epoch >= START && (epoch - START).is_multiple_of(period) && at == task => Spoils,
            0 => Cheap,
            _ => Good,
        });
        assert!((1..=3).contains(&world.raised.len()), "{task} {period}: {:?}", world.raised);
        assert_eq!((world.missed(1, START + 3..60), world.barred.len()), (0, 0));
    }
}

#[test]
fn a_quarantined_miner_cannot_keep_its_average_by_using_up_its_turn() {
    let world = world(3, 300).run(30, |epoch, uid, _| match (uid, epoch) {
        (0, START) => Foreign,
        (0, 8..) => Padded(SCORING_MS / 3),
        _ => Good,
    });
    assert_eq!(world.waited.iter().filter(|(epoch, uid)| *epoch >= 8 && *uid == 0).count(), 0);
    assert!(world.missed(0, 8..30) > 10);
}
