//! Small validators and small scores, with the averages that the ledger keeps under marking.

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{Owed, Prefix, RoundScores};
use ganglion_types::extensions::Rules;
use ganglion_types::marking::{Lines, NO_SCORE, Sample, TOP_SCORE};
use ganglion_types::{Canonical as _, Digest, Marking, Sheet, Uid, splitmix};

use crate::fixture::element;
use crate::sheets::{Judge, MarkedSubnet, copying};

const TASKS: usize = 16;
const MINERS: usize = 3;
const WARM_UP: u64 = 40;
const EPOCHS: u64 = 160;

/// Every miner solves 70 % of the tasks.
fn equal(seed: &Digest, task: usize, miner: Uid) -> u8 {
    solving::<70>(seed, task, miner)
}

fn solving<const PERCENT: u64>(seed: &Digest, task: usize, miner: Uid) -> u8 {
    let seed = u64::from_be_bytes(*seed.as_bytes().first_chunk().unwrap());
    let mut state = seed ^ (task as u64) << 16 ^ u64::from(miner.get());
    if splitmix::next(&mut state) % 100 < PERCENT { TOP_SCORE } else { 0 }
}

fn subnet(stakes: &[u64], rules: Rules, score_power: u32) -> MarkedSubnet {
    MarkedSubnet::new(stakes, MINERS, |manifest| {
        manifest.task.batch_size = TASKS as u32;
        manifest.task.score_power = score_power;
        let all = &mut manifest.hyperparameters;
        all.marking = all.marking.map(|marking| Marking { marks: 4, ..marking });
        all.extensions.excuse_unanswered = true;
        all.extensions.rules = rules;
    })
}

/// One validator's tasks, as a miner sees them that knows its scores in advance.
struct Batch<'a> {
    run: &'a MarkedSubnet,
    validator: Uid,
    miner: Uid,
    column: usize,
    scores: Vec<u8>,
}

/// Gives the tasks that a miner answers, one bit each.
type Choice<'a> = &'a dyn Fn(&Batch<'_>) -> u32;

const fn first(tasks: u64) -> u32 {
    if tasks < TASKS as u64 { (1 << tasks) - 1 } else { u32::MAX }
}

/// Closes an epoch, and returns each uid's pay.
fn close(run: &mut MarkedSubnet, judges: &[Judge], choose: Choice<'_>) -> Vec<u64> {
    let sheets: Vec<Sheet> = (0..).zip(judges).map(|(at, judge)| run.sheet(at, *judge)).collect();
    let choices = |(at, sheet): (u16, &Sheet)| -> [u32; MINERS] {
        std::array::from_fn(|column| {
            let scores = sheet.own.as_ref().unwrap().iter().map(|line| line[column]).collect();
            choose(&Batch {
                run,
                validator: Uid::new(at),
                miner: sheet.miners[column],
                column,
                scores,
            })
        })
    };
    let answered: Vec<_> = (0..).zip(&sheets).map(choices).collect();
    let erase = |lines: &mut Lines, author: Uid, tasks: &[usize]| {
        for (at, score) in lines.scores.iter_mut().enumerate() {
            if answered[author.index()][at % MINERS] >> tasks[at / MINERS] & 1 == 0 {
                *score = NO_SCORE;
            }
        }
    };
    let reveal = |(at, mut sheet): (u16, Sheet)| {
        erase(sheet.own.as_mut().unwrap(), Uid::new(at), &Vec::from_iter(0..TASKS));
        let sample = Sample::new(&run.state.head(), &element(at, run.state.next_epoch().get()));
        let selections = run.state.tasks_to_mark(Uid::new(at), &sample);
        for (marks, selection) in sheet.marks.iter_mut().zip(selections) {
            erase(&mut marks.lines, selection.author, &selection.tasks);
        }
        run.reveal(at, sheet.to_bytes())
    };
    let reveals = (0..).zip(sheets).map(reveal).collect();
    run.close(reveals, Vec::new()).result.rows.iter().map(|row| row.paid.get()).collect()
}

/// Each uid's pay after the warm-up.
fn pay(stakes: &[u64], rules: Rules, judges: &[Judge], choose: Choice<'_>) -> Vec<u64> {
    let mut run = subnet(stakes, rules, 2);
    let mut sums = vec![0; stakes.len() + MINERS];
    for epoch in 0..EPOCHS {
        let paid = close(&mut run, judges, choose);
        if epoch >= WARM_UP {
            sums.iter_mut().zip(paid).for_each(|(sum, paid)| *sum += paid);
        }
    }
    sums
}

/// The pay per stake of a small validator in percent of a large one's, when the miners have time
/// for these percentages of a large validator's tasks.
fn kept(stake: u64, rules: Rules, judge: Judge, time: [u64; MINERS]) -> u64 {
    let stakes = [245, 245, 245, 245, stake];
    let paid = pay(&stakes, rules, &[equal, equal, equal, equal, judge], &|batch| {
        let rate = TASKS as u64 * time[batch.column] * stakes[batch.validator.index()];
        let epoch = batch.run.state.epoch().get() + batch.column as u64;
        first((epoch + 1) * rate / 24_500 - epoch * rate / 24_500)
    });
    100 * 980 * paid[4] / stake / (paid[0] + paid[1] + paid[2] + paid[3])
}

#[test]
fn a_small_validator_keeps_its_pay_when_miners_lack_time() {
    const AMPLE: u64 = 10_000;
    for stake in [5, 20, 60] {
        for time in [[AMPLE, 89, 44], [AMPLE, 100, 100], [100, 90, 80]] {
            let kept = kept(stake, Rules::V4, equal, time);
            assert!(kept >= 90, "stake {stake}, time {time:?}: {kept} %");
        }
    }
    assert!(kept(20, Rules::V3, equal, [AMPLE, 89, 44]) < 60, "older rules stay as they are");
    assert_eq!(kept(20, Rules::V4, copying, [AMPLE, 89, 44]), 0, "a small copier is still found");
}

#[test]
fn an_unpaid_miner_that_answers_everything_takes_nothing_from_a_small_validator() {
    let judge: Judge =
        |seed, task, miner| if miner.get() == 7 { 0 } else { equal(seed, task, miner) };
    let paid = pay(&[245, 245, 245, 245, 20], Rules::V4, &[judge; 5], &|batch| {
        if batch.validator.get() == 4 && batch.column < 2 { first(1) } else { u32::MAX }
    });
    assert!(paid[4] * 245 * 100 >= paid[0] * 20 * 90, "{paid:?}");
}

#[test]
fn a_small_validator_that_invents_its_only_line_is_found() {
    let mut run = subnet(&[245, 245, 245, 245, 20], Rules::V4, 2);
    for _ in 0..EPOCHS {
        close(&mut run, &[equal, equal, equal, equal, copying], &|batch| {
            if batch.validator.get() == 4 { first(1) } else { u32::MAX }
        });
    }
    let as_author = &run.state.marking_record(Uid::new(4)).unwrap().pairs;
    assert_eq!(as_author.len(), 4);
    assert!(as_author.values().all(|sums| 2 * sums.all.miss > sums.all.chance), "{as_author:?}");
}

#[test]
fn lines_beyond_the_owed_ones_neither_complete_a_sheet_nor_are_compared() {
    let mut run = subnet(&[245, 245, 245, 245, 20], Rules::V4, 2);
    for _ in 0..WARM_UP {
        close(&mut run, &[equal as Judge; 5], &|batch| {
            if batch.validator.get() == 4 { !first(1) } else { u32::MAX }
        });
    }
    let record = run.state.marking_record(Uid::new(4)).unwrap();
    assert!(record.completion < 40_000 && record.pairs.is_empty(), "{record:?}");
}

/// Stops after the number of answers that gives the highest score.
fn best_stop(batch: &Batch<'_>) -> u32 {
    let state = &batch.run.state;
    let Some(owed) = Owed::to(state, batch.validator) else { return u32::MAX };
    let record = state.marking_record(batch.validator);
    let average = record.and_then(|record| record.averages.get(&batch.miner)).map_or(0, |at| *at);
    let score = |count: &usize| {
        let prefix =
            Prefix::of(batch.scores[..*count].iter().map(|at| Some(u64::from(*at) * 4_000)));
        owed.score(batch.miner, prefix, average.into()).max(prefix.sum / TASKS as u64)
    };
    first((0..=TASKS).max_by_key(score).unwrap() as u64)
}

fn only_solved(batch: &Batch<'_>) -> u32 {
    batch.scores.iter().rev().fold(0, |bits, score| bits << 1 | u32::from(*score > 0))
}

/// In each subnet, 45 % of the stake is below the median.
#[test]
fn picking_tasks_gains_a_miner_at_most_seven_percent() {
    let hard: Judge = solving::<40>;
    for (large, small, judge) in [(2, 3, hard), (1, 9, equal), (3, 15, hard)] {
        let stakes =
            [vec![550 / large; large as usize], vec![450 / small; small as usize]].concat();
        let judges = vec![judge; stakes.len()];
        // Against an equal miner, which also loses what the picker gains.
        let ratio = |pick: Choice<'_>| {
            let choose = |batch: &Batch<'_>| if batch.column == 0 { pick(batch) } else { u32::MAX };
            let paid = pay(&stakes, Rules::V4, &judges, &choose).split_off(stakes.len());
            2_000 * paid[0] / (paid[1] + paid[2])
        };
        let honest = ratio(&|_| u32::MAX);
        for picked in [ratio(&best_stop), ratio(&only_solved)] {
            assert!(picked * 100 <= honest * 107, "{stakes:?}: {picked} against {honest}");
        }
    }
}

#[test]
fn averages_only_rise_and_only_below_the_median_and_before_the_first_gap() {
    let stakes = [400, 200, 200, 150, 50];
    let choose = |batch: &Batch<'_>| {
        let mut state = batch.run.state.epoch().get() << 8 | batch.column as u64;
        let random = splitmix::next(&mut state);
        [first(random % 17), random as u32, random as u32 & !1][batch.column]
    };
    let mut runs = [Rules::V3, Rules::V4].map(|rules| subnet(&stakes, rules, 2));
    for _ in 0..WARM_UP {
        for run in &mut runs {
            close(run, &[equal as Judge; 5], &choose);
        }
        for (validator, miner) in (0..5).flat_map(|at| (5..8).map(move |miner| (at, miner))) {
            let [old, new] = runs.each_ref().map(|run| {
                run.state.marking_record(Uid::new(validator))?.averages.get(&Uid::new(miner))
            });
            assert!(if validator < 3 || miner == 7 { new == old } else { new >= old });
        }
    }
}

#[test]
fn small_scores_keep_their_proportions_only_under_rules_4() {
    let low: Judge = |_, _, miner| [2, 1, 0][miner.index() - 4];
    let means = BTreeMap::from([(Uid::new(4), 70_000), (Uid::new(5), 35_000)]);
    let submissions = RoundScores { leaves: Digest::ZERO, means };
    for (rules, weights) in [(Rules::V3, vec![]), (Rules::V4, vec![(4, 65_535), (5, 256)])] {
        let mut run = subnet(&[25; 4], rules, 8);
        run.run_to(3, &[low; 4]);
        assert_eq!(run.state.weights(Uid::new(0)), weights);
        assert_eq!(submissions.weights_in(&run.state), weights);
    }
}

#[test]
fn weights_of_submissions_that_were_committed_under_rules_3_fit_under_rules_4() {
    let means = BTreeMap::from([(Uid::new(4), 100_000), (Uid::new(5), 50_000)]);
    let scores = RoundScores { leaves: Digest::ZERO, means };
    let [old, new] = [Rules::V3, Rules::V4].map(|rules| subnet(&[25; 4], rules, 8).state);
    let fits = |made, revealed| scores.fits_in(&scores.weights_in(made), revealed);
    assert!(fits(&old, &new) && fits(&new, &new) && !fits(&new, &old));
}
