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
        let window = deadline.saturating_duration_since(Instant::now());
        let start = RoundStart { epoch, stakes, is_blocked, is_disturbed: false, window };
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

/// Returns the start of a round with a free worker.
fn start(epoch: u64, stakes: &[u64]) -> RoundStart {
    let stakes = (0..).zip(stakes).map(|(uid, stake)| ((uid, 0), *stake)).collect();
    RoundStart { epoch, stakes, is_blocked: false, is_disturbed: false, window: WINDOW }
}

fn has_cut_off_call(shares: &Shares) -> bool {
    shares.queue().validators.values().any(|account| account.usage.cut_off.is_some())
}

/// Returns the uids that have ever had to yield.
fn yielded(shares: &Shares) -> Vec<u16> {
    let queue = shares.queue();
    let all = queue.validators.iter().filter(|(_, account)| account.record.yields_through > 0);
    all.map(|((uid, _), _)| *uid).collect()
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
        let is_blocked = has_cut_off_call(&shares);
        blocked.extend(is_blocked.then_some(epoch));
        round(&shares, epoch, &all, 4, is_blocked).await;
    }
    assert_eq!(blocked, [2, 5, 10, 19, 36]);
}

#[tokio::test(start_paused = true)]
async fn a_small_validator_waits_only_briefly_for_one_that_has_stopped() {
    let shares = Shares::default();
    let all = [(990, 3_600_000, 10), (10, 0, 100)];
    assert_eq!(round(&shares, 1, &all, 20, false).await[1], 10);
    let began = Instant::now();
    let share = shares.open((1, 0), start(4, &[990, 10])).unwrap();
    let _turn = share.turn(1, true, began + WINDOW).await;
    assert_eq!(Instant::now(), began);
}

#[tokio::test(start_paused = true)]
async fn a_call_beside_one_that_blocks_the_worker_is_not_blamed() {
    let shares = Shares::default();
    let [blocking, honest, large] = [1, 2, 3].map(|at| (at, 0));
    let start = |epoch, is_blocked| RoundStart {
        epoch,
        stakes: BTreeMap::from([(blocking, 10), (honest, 20), (large, 970)]),
        is_blocked,
        is_disturbed: false,
        window: Duration::ZERO,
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
    assert_eq!(shares.queue().validators[&(1, 0)].record.bar, (1, 3));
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

#[tokio::test(start_paused = true)]
async fn a_founders_early_slow_input_costs_the_others_one_round() {
    for founders in [2, 3, 4, 10] {
        let shares = Shares::default();
        let mut all = vec![(100, 30, 20); founders];
        all[0] = (100, 0, 6_000);
        for epoch in 1..=80 {
            let expected = if epoch == 1 { 0 } else { 8 };
            let answers = round(&shares, epoch, &all, 8, false).await;
            assert_eq!(answers[1..], vec![expected; founders - 1], "round {epoch}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_founder_that_waits_out_each_penalty_takes_ever_fewer_rounds() {
    let shares = Shares::default();
    let mut lost = Vec::new();
    for epoch in 1..=400 {
        let through = shares.queue().validators.get(&(0, 0)).map(|it| it.record.yields_through);
        let mut all = [(100, 30, 20); 4];
        all[0] = (100, 0, if through < Some(epoch) { 6_000 } else { 20 });
        lost.extend((round(&shares, epoch, &all, 8, false).await[1] == 0).then_some(epoch));
    }
    assert_eq!(lost, [1, 36, 295]);
}

#[tokio::test(start_paused = true)]
async fn small_validators_are_protected_together() {
    let shares = Shares::default();
    let mut all = vec![(30, 30, 5); 31];
    all[0] = (100, 0, 6_000);
    round(&shares, 1, &all, 4, false).await;
    for epoch in 2..=6 {
        let answers: usize = round(&shares, epoch, &all, 4, false).await.iter().sum();
        assert!(answers >= 29 * 4, "{answers} answers in round {epoch}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_validator_that_yields_keeps_its_share() {
    for cost in [20, 1_300] {
        let shares = Shares::default();
        let mut all = [(250, 30, cost); 4];
        all[0] = (250, 0, 6_000);
        round(&shares, 1, &all, 100, false).await;

        all[0] = (250, 0, cost);
        let mut own = 0;
        let mut total = 0;
        for epoch in 2..=30 {
            let answers = round(&shares, epoch, &all, 100, false).await;
            assert!(epoch > 2 || yielded(&shares) == [0], "tasks of {cost} ms");
            own += answers[0];
            total += answers.iter().sum::<usize>();
        }
        // It first repays one whole round.
        assert!(100 * own >= 18 * total, "{own} of {total} tasks of {cost} ms");
    }
}

#[tokio::test(start_paused = true)]
async fn an_early_and_a_late_key_make_no_honest_validator_yield() {
    const ROUNDS: u64 = 40;
    for (honest, stake) in [(1, 7), (1, 60), (2, 60), (3, 7), (3, 60)] {
        let shares = Shares::default();
        let mut all = vec![(stake, 0, 60_000), (stake, 2_900, 20)];
        all.extend((0..honest).map(|at| ((1_000 - 2 * stake) / honest, 30 + 400 * at, 20)));
        let mut answers = 0;
        for epoch in 1..=ROUNDS {
            answers += round(&shares, epoch, &all, 200, false).await[2..].iter().sum::<usize>();
        }

        // The worker has time for 200 tasks in each round.
        assert!(answers as u64 >= 160 * ROUNDS, "{answers} answers: {all:?}");
        assert!(yielded(&shares).iter().all(|uid| *uid == 0), "{all:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_founder_that_keeps_blocking_the_worker_has_it_restarted_and_then_sits_out() {
    for founders in [3, 4] {
        let shares = Shares::default();
        let mut all = vec![(100, 30, 20); founders];
        all[0] = (100, 0, 60_000);
        let mut restarts = Vec::new();
        for epoch in 1..=12 {
            round(&shares, epoch, &all, 4, has_cut_off_call(&shares)).await;
            restarts.extend(shares.take_blockage().then_some(epoch));
        }
        assert_eq!(restarts, [2, 3, 4, 7, 12]);
    }
}

#[tokio::test(start_paused = true)]
async fn a_waiting_call_whose_deadline_is_rounded_up_has_not_run() {
    let shares = Shares::default();
    let deadline = Instant::now() + WINDOW;
    let call = async |uid: u16| {
        let own = Duration::from_millis(uid.into());
        sleep(own).await;
        let share = shares.open((uid, 0), start(1, &[500, 500])).unwrap();
        let _turn = share.turn(1, true, deadline + own).await;
        sleep_until(deadline + own).await;
    };
    tokio::join!(call(0), call(1));
    assert_eq!(shares.queue().validators[&(1, 0)].usage.cut_off, None);
}

#[tokio::test(start_paused = true)]
async fn a_late_call_that_blocks_the_worker_is_blamed_although_others_wait_behind_it() {
    let shares = Shares::default();
    round(&shares, 1, &[(940, 0, 20), (60, 2_500, 60_000)], 300, false).await;
    let _share = shares.open((0, 0), RoundStart { is_blocked: true, ..start(2, &[940, 60]) });
    assert!(shares.take_blockage());
}

#[tokio::test(start_paused = true)]
async fn a_founder_is_not_blamed_for_a_worker_that_another_call_may_have_blocked() {
    const STAKES: [u64; 4] = [331, 331, 331, 7];
    for (beside_key, is_disturbed) in [(true, false), (false, true), (false, false)] {
        let shares = Shares::default();
        for epoch in 1..=12 {
            // The key blocks a worker with two slots in every other round.
            let is_blocked = epoch % 2 == 0;
            let start = || RoundStart { is_blocked, is_disturbed, ..start(epoch, &STAKES) };
            let deadline = Instant::now() + WINDOW;
            let call = async |uid, delay| {
                sleep(delay).await;
                let Some(share) = shares.open((uid, 0), start()) else { return };
                if !is_blocked && (uid == 0 || beside_key) {
                    let _turn = share.turn(2, true, deadline).await;
                    sleep_until(deadline).await;
                }
            };
            tokio::join!(call(0, Duration::ZERO), call(3, WINDOW * 7 / 8));
        }
        let was_barred = shares.queue().validators[&(0, 0)].record.bar.1 > 0;
        assert_eq!(was_barred, !beside_key && !is_disturbed);
    }
}

/// Runs rounds of equal founders, and returns the epoch and uid of each batch that was left out.
async fn left_out(
    founders: u16,
    rounds: u64,
    mut crashes: impl FnMut(u64, u16) -> bool,
) -> Vec<(u64, u16)> {
    let shares = Shares::default();
    let stakes = vec![100; founders.into()];
    let mut left_out = Vec::new();
    for (epoch, uid) in (1..=rounds).flat_map(|epoch| (0..founders).map(move |uid| (epoch, uid))) {
        let Some(share) = shares.open((uid, 0), start(epoch, &stakes)) else {
            left_out.push((epoch, uid));
            continue;
        };
        let _turn = share.turn(1, true, Instant::now() + WINDOW).await;
        if crashes(epoch, uid) {
            share.crashed();
        }
    }
    left_out
}

#[tokio::test(start_paused = true)]
async fn a_founder_sits_out_only_if_the_crashes_are_its_own() {
    assert_eq!(left_out(3, 5, |_, uid| uid == 2).await, [(4, 2), (5, 2)]);
    // An offence of long ago shields nobody.
    let in_turn = |epoch, uid| if epoch == 1 { uid == 1 } else { epoch > 10 && uid == 2 };
    assert_eq!(left_out(3, 14, in_turn).await, [(14, 2)]);

    assert_eq!(left_out(3, 20, |_, _| true).await, []);
    assert_eq!(left_out(1, 20, |_, _| true).await, []);
}

#[tokio::test(start_paused = true)]
async fn a_model_that_crashes_on_one_task_in_a_thousand_leaves_out_next_to_nobody() {
    for founders in [3, 4] {
        let mut random = fastrand::Rng::with_seed(1);
        let left_out = left_out(founders, 3_000, |_, _| random.u32(..1_000) < 16).await;
        assert!(left_out.len() <= 15, "{left_out:?}");
    }
}
