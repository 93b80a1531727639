use std::time::Duration;

use futures::future::join_all;
use futures::{StreamExt as _, stream};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout_at};

use super::*;

const WINDOW: Duration = Duration::from_secs(4);

/// A validator's stake, the delay of its batch and the time of each task, in milliseconds.
type Sender = (u64, u64, u64);

/// Runs a round with a worker that answers one call at a time, and counts each validator's answers.
async fn round(
    shares: &Shares,
    epoch: u64,
    all: &[Sender],
    tasks: usize,
    is_blocked: bool,
) -> Vec<usize> {
    let began = Instant::now();
    let deadline = began + WINDOW;
    let validator = |at: usize| (at as u16, 0);
    let worker = &Semaphore::new(1);
    let batch = |(at, &(_, delay, cost)): (usize, &Sender)| async move {
        sleep(Duration::from_millis(delay)).await;
        let stakes =
            all.iter().enumerate().map(|(at, (stake, ..))| (validator(at), *stake)).collect();
        let start = RoundStart { epoch, stakes, is_blocked, patience_ends: began + WINDOW * 3 / 4 };
        let Some(share) = &shares.open(validator(at), start) else { return 0 };
        let call = |task| {
            timeout_at(deadline, async move {
                let _turn = share.turn(1, task + 1 == tasks, deadline).await;
                let _running = worker.acquire().await;
                sleep(Duration::from_millis(cost)).await;
            })
        };
        let answers = stream::iter(0..tasks).map(call).buffer_unordered(3);
        answers.filter(|answer| std::future::ready(answer.is_ok())).count().await
    };
    join_all(all.iter().enumerate().map(batch)).await
}

#[tokio::test(start_paused = true)]
async fn short_time_is_divided_by_stake() {
    let all = [(490, 0, 10), (490, 0, 10), (20, 0, 10)];
    let answers = round(&Shares::default(), 1, &all, 300, false).await;
    assert!(answers[0].abs_diff(answers[1]) <= 2 && (7..=9).contains(&answers[2]), "{answers:?}");
    assert!(answers.iter().sum::<usize>() >= 398, "{answers:?}");
}

#[tokio::test(start_paused = true)]
async fn a_small_validator_loses_nothing_while_there_is_time_for_all() {
    let all = [(490, 300, 10), (490, 100, 10), (20, 0, 10)];
    assert_eq!(round(&Shares::default(), 1, &all, 100, false).await, [100; 3]);
}

#[tokio::test(start_paused = true)]
async fn an_early_endless_task_of_a_small_validator_costs_the_others_nothing() {
    let shares = Shares::default();
    for epoch in 1..5 {
        let all = [(495, 900, 50), (495, 400, 50), (10, 0, 60_000)];
        assert_eq!(round(&shares, epoch, &all, 16, false).await, [16, 16, 0]);
    }
}

#[tokio::test(start_paused = true)]
async fn time_taken_beyond_a_share_is_repaid_in_later_rounds() {
    let shares = Shares::default();
    let all = [(990, 0, 10), (10, 0, 60_000)];
    assert!(round(&shares, 1, &all, 300, false).await[0] < 300);
    for epoch in 2..20 {
        assert_eq!(round(&shares, epoch, &all, 300, false).await[0], 300);
    }
}

#[tokio::test(start_paused = true)]
async fn a_small_validator_that_blocks_the_worker_sits_out_ever_longer() {
    let shares = Shares::default();
    let all = [(990, 0, 10), (10, 0, 60_000)];
    let mut blocked = Vec::new();
    for epoch in 1..=40 {
        let is_blocked =
            shares.queue().validators.values().any(|account| account.cut_off.is_some());
        blocked.extend(is_blocked.then_some(epoch));
        round(&shares, epoch, &all, 4, is_blocked).await;
    }
    assert_eq!(blocked, [2, 5, 10, 19, 36]);
}

#[tokio::test(start_paused = true)]
async fn a_small_validator_waits_only_briefly_for_one_that_has_stopped() {
    let shares = Shares::default();
    let all = [(990, 3_600_000, 10), (10, 0, 100)];
    let stakes = || BTreeMap::from([((0, 0), 990), ((1, 0), 10)]);
    assert_eq!(round(&shares, 1, &all, 20, false).await[1], 10);
    let patience_ends = Instant::now() + WINDOW;
    let start = RoundStart { epoch: 4, stakes: stakes(), is_blocked: false, patience_ends };
    let share = shares.open((1, 0), start).unwrap();
    let _turn = share.turn(1, true, patience_ends).await;
    assert!(Instant::now() < patience_ends);
}

#[tokio::test(start_paused = true)]
async fn a_call_beside_one_that_blocks_the_worker_is_not_blamed() {
    let shares = Shares::default();
    let [blocking, honest, large] = [1, 2, 3].map(|at| (at, 0));
    let start = |epoch, is_blocked| RoundStart {
        epoch,
        stakes: BTreeMap::from([(blocking, 10), (honest, 20), (large, 970)]),
        is_blocked,
        patience_ends: Instant::now(),
    };
    let deadline = Instant::now() + WINDOW;
    let call = async |validator, delay| {
        sleep(delay).await;
        let share = shares.open(validator, start(1, false)).unwrap();
        let _turn = share.turn(2, true, deadline).await;
        sleep_until(deadline).await;
    };
    tokio::join!(call(blocking, WINDOW / 2), call(honest, WINDOW - Duration::from_millis(5)));
    assert!(shares.open(honest, start(2, true)).is_some());
    assert!(shares.open(blocking, start(2, true)).is_none());
}

#[tokio::test(start_paused = true)]
async fn a_debt_survives_rounds_in_which_its_call_starts_last() {
    let shares = Shares::default();
    let all = [(990, 0, 10), (10, 0, 4_200)];
    let mut short = Vec::new();
    for epoch in 1..30 {
        short.extend((round(&shares, epoch, &all, 250, false).await[0] < 250).then_some(epoch));
    }
    assert_eq!(short, [1]);
}

#[tokio::test(start_paused = true)]
async fn a_bar_survives_rounds_without_a_permit() {
    let shares = Shares::default();
    let all = [(990, 0, 10), (10, 0, 60_000)];
    for (epoch, validators, is_blocked) in [(1, 2, false), (2, 1, true), (3, 1, false)] {
        round(&shares, epoch, &all[..validators], 4, is_blocked).await;
    }
    assert!(shares.take_blockage() && !shares.take_blockage());
    assert_eq!(shares.queue().validators[&(1, 0)].bar, (1, 3));
}

#[tokio::test(start_paused = true)]
async fn a_share_of_less_than_a_call_adds_up_whenever_the_batch_arrives() {
    const ROUNDS: u64 = 100;
    for (stake, cost, delay) in [(20, 130, 0), (20, 130, 300), (20, 70, 300), (4, 70, 300)] {
        let shares = Shares::default();
        let mut all = vec![((1_000 - stake) / 4, 5, cost); 4];
        all.push((stake, delay, cost));
        let (mut own, mut total) = (0, 0);
        for epoch in 1..=ROUNDS {
            let answers = round(&shares, epoch, &all, 16, false).await;
            own += answers[4];
            total += answers.iter().sum::<usize>();
        }
        let percent = 100_000 * own / total / stake as usize;
        assert!((90..=110).contains(&percent), "{percent} % of its share: {all:?}");
    }
}
