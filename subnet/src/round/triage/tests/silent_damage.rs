//! Answers that break `make_task`, or give all later answers 0, without any failure in `score`.

use super::*;

/// The rival sends `bad` for one task of one round, and good answers otherwise.
fn once(bad: Answer, task: usize) -> impl Fn(u64, u16, usize) -> Answer {
    move |epoch, uid, at| if (epoch, uid, at) == (START, RIVAL, task) { bad } else { Good }
}

#[test]
fn one_answer_that_breaks_make_task_costs_one_round_and_no_replay() {
    for has_weigh in [false, true] {
        let world = World { has_weigh, ..world(3, 300) }.run(20, once(BreaksTasks, 0));
        assert_eq!((world.missed(0, 1..20), world.loads, world.repeats), (1, 1, 0));
        assert_eq!(world.reports, [Damage::MakeTaskFails]);
    }
}

#[test]
fn a_make_task_that_fails_by_itself_is_restarted_only_once() {
    let world = World { fails_to_make_tasks: Some(|epoch| epoch >= START), ..world(3, 300) };
    assert_eq!(world.run(20, |_, _, _| Good).loads, 1);

    let world = World { fails_to_make_tasks: Some(|_| true), ..super::world(3, 300) };
    assert_eq!(world.run(20, |_, _, _| Good).loads, 0);
}

#[test]
fn a_make_task_that_waited_behind_a_score_call_restarts_nothing() {
    let mut world = world(3, 300).run(START, |_, _, _| Good);
    let last_reply_at = world.triage.last_reply_at.unwrap();
    for (began_at, loads) in [(last_reply_at - 1, 0), (last_reply_at + 1, 1)] {
        world.triage.finish_draw(world.clock(), DrawOutcome::Stall { began_at });
        world.advance(world.now + 1, &|_, _, _| Good);
        assert_eq!(world.loads, loads);
    }
}

#[test]
fn one_answer_that_zeroes_later_ones_costs_one_round_which_counts_for_nobody() {
    for task in 0..TASKS {
        let world = world(3, 300).run(20, once(Zeroes, task));
        assert_eq!((world.missed(0, 1..20), world.loads), (1, 1), "task {task}");
        assert_eq!(world.reports, [Damage::GivesZeros]);
        // Zeros on the last two tasks alone look like a hard task, and show in the next round.
        let counted = if task < TASKS - 2 { vec![] } else { vec![START] };
        assert_eq!(Vec::from_iter(world.zeroed_rounds), counted, "task {task}");
    }
}

#[test]
fn repeated_damage_gives_nobody_a_false_zero_and_ends_within_four_epochs_of_its_last_answer() {
    for bad in [BreaksTasks, Zeroes] {
        let world = world(3, 300).run(40, |epoch, uid, task| {
            if (START..30).contains(&epoch) && (uid, task) == (RIVAL, 0) { bad } else { Good }
        });
        assert!(world.zeroed_rounds.is_empty() && world.barred.is_empty(), "{bad:?}");
        assert_eq!(world.missed(0, 34..40), 0, "{bad:?}");
    }
}

#[test]
fn a_rival_cannot_hide_its_damage_by_answering_only_the_first_task() {
    let world = World { handles_missing: true, ..world(3, 300) };
    let world = world.run(20, |epoch, uid, task| match (epoch >= START, uid, task) {
        (true, RIVAL, 0) => Zeroes,
        (true, RIVAL, _) => Missing,
        _ => Good,
    });
    assert!(world.zeroed_rounds.is_empty(), "{:?}", world.zeroed_rounds);
}

#[test]
fn a_healthy_scorer_whose_miners_all_stop_earning_is_not_restarted_and_every_round_counts() {
    for (bad, first_bad_task) in [(Garbage, 0), (Garbage, 1), (Padded(700), 0), (Padded(1_400), 0)]
    {
        let world = world(3, 300).run(30, |epoch, _, task| {
            if epoch >= START && task >= first_bad_task { bad } else { Good }
        });
        assert_eq!((world.missed(0, 1..30), world.loads), (0, 0), "{bad:?}");
    }
    assert_eq!(world(3, 300).run(30, |_, _, _| Garbage).loads, 0);
}

#[test]
fn a_healthy_scorer_gets_no_replay_while_somebody_earns() {
    let world = world(3, 300).run(30, |_, uid, task| match (uid, task) {
        (0, _) | (_, 0 | 3) => Garbage,
        _ => Good,
    });
    assert_eq!((world.repeats, world.loads), (0, 0));
}

#[test]
fn miners_that_stop_earning_void_at_most_one_round_of_a_scorer_that_pays_no_answer_twice() {
    for first_bad_task in [0, 1] {
        let world = World { pays_once: true, ..world(3, 300) }.run(60, |epoch, _, task| {
            if epoch >= START && task >= first_bad_task { Garbage } else { Good }
        });
        assert_eq!((world.missed(0, 1..60), world.loads), (1, 2));
        assert_eq!(world.reports, [Damage::GivesZeros]);
    }
}

#[test]
fn a_few_hard_tasks_at_the_end_do_not_restart_a_scorer_that_pays_no_answer_twice() {
    let world = World { pays_once: true, tasks: 8, ..world(3, 300) };
    let world = world.run(20, |_, _, task| if task >= 5 { Garbage } else { Good });
    assert_eq!((world.missed(0, 1..20), world.repeats, world.loads), (0, 0, 0));
}

#[test]
fn nothing_is_replayed_into_a_scorer_with_weigh() {
    for bad in [BreaksTasks, Zeroes, Garbage] {
        let answer = |epoch, _, _| if epoch >= START { bad } else { Good };
        assert_eq!(
            World { has_weigh: true, ..world(3, 300) }.run(30, answer).repeats,
            0,
            "{bad:?}"
        );
    }
}

#[test]
fn damage_in_the_first_round_after_a_start_is_recognised_by_an_answer_of_that_round() {
    let world =
        world(3, 300).run(
            10,
            |epoch, uid, task| {
                if (epoch, uid, task) == (1, RIVAL, 0) { Zeroes } else { Good }
            },
        );
    assert_eq!(world.missed(0, 1..10), 1);
    assert_eq!(world.reports, [Damage::GivesZeros]);
    // The harmful answer is the canary here, and damages the next process too.
    assert!(world.zeroed_rounds.is_empty(), "{:?}", world.zeroed_rounds);
}

#[test]
fn restarts_that_do_not_help_are_four_epochs_apart_in_the_end() {
    // The process is damaged again before each round.
    let mut world = world(2, 300).run(START, |_, _, _| Good);
    let mut restarted_in = Vec::new();
    for epoch in START + 1..START + 20 {
        world.languages.push(Zeroes);
        let loads = world.loads;
        world.round(epoch, &|_, _, _| Good);
        world.advance((epoch + 1) * EPOCH_MS, &|_, _, _| Good);
        restarted_in.extend((world.loads > loads).then_some(epoch - START));
    }
    assert_eq!(restarted_in, [1, 2, 4, 8, 12, 16]);
    assert_eq!(world.excused.last(), None, "the scores age, and so the miners' pay ends");
}
