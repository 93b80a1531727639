//! Referees that sleep as they choose, with hourly slices and finality after 20 minutes.

use super::*;

const HOUR: u64 = 60 * 60;
const DAY: u64 = 24 * HOUR;
const FINALITY: u64 = 20 * 60;
const BLOCK_TIME: u64 = 12;

struct Day {
    run: Run,
    /// When each referee takes its next step.
    due: [u64; 3],
    /// The result of seat 0's last step.
    outcome: Outcome,
}

impl Day {
    fn new() -> Self {
        let run = Run::new(24_000_000, 24);
        let mut world = run.world();
        world.terms = Terms { slice: HOUR, end: DAY, least: 1, grace: DAY, ..world.terms.clone() };
        world.blocks.iter_mut().for_each(|block| block.holdings.ends_at = DAY);
        world.final_after = (FINALITY / BLOCK_TIME) as usize;
        drop(world);
        Self { run, due: [0; 3], outcome: Outcome::default() }
    }

    fn block(&mut self) {
        let Self { run, due, outcome } = self;
        run.time += BLOCK_TIME;
        run.world().mine(run.time, &[]);
        for ((number, referee), due) in (0..).zip(&mut run.referees).zip(due) {
            if *due > run.time {
                continue;
            }
            let seat = Seat(Arc::clone(&run.world), number);
            let new = referee.step(&seat, &mut seat.clone(), &[(PRIZE, u128::MAX)].into());
            *due = referee.pause().map_or(u64::MAX, |pause| run.time + pause);
            if number == 0 {
                *outcome = new;
            }
        }
    }

    /// Runs until `time`, and returns seat 0's requests meanwhile.
    fn until(&mut self, time: u64) -> u64 {
        let before = self.run.world().requests;
        while self.run.time < time {
            self.block();
        }
        self.run.world().requests - before
    }

    fn alerts(&self) -> Vec<Alert> {
        self.outcome.alerts.iter().map(|(_, alert)| alert.clone()).collect()
    }

    fn paid(&self) -> u128 {
        self.run.world().now().holdings.paid
    }
}

#[test]
fn a_day_takes_few_requests_and_each_slice_is_paid_a_minute_after_it_is_final() {
    let mut day = Day::new();
    let mut requests = 0;
    for hour in 1..=24 {
        requests += day.until(hour * HOUR + FINALITY + 60);
        // The model rounds each second's share down.
        assert_eq!(day.paid(), u128::from(hour) * 1_000_000 - 1, "hour {hour}");
        assert_eq!(day.alerts(), []);
    }
    assert!(requests < 10_000, "{requests}");
}

#[test]
fn a_referee_asks_nothing_without_a_prize_or_after_the_refund() {
    let mut day = Day::new();
    let seat = Seat(Arc::clone(&day.run.world), 0);
    let mut idle = Referee::default();
    idle.step(&seat, &mut seat.clone(), &BTreeMap::new());
    assert_eq!((idle.pause(), day.run.world().requests), (None, 0));

    day.until(2 * DAY + HOUR);
    assert_eq!(day.run.world().now().holdings.balance, 0);
    assert_eq!(day.due, [u64::MAX; 3]);
    assert_eq!(day.outcome.prizes[&PRIZE].payees[&miner(1)].paid, day.paid());
}

#[test]
fn waits_for_a_deposit_a_quorum_or_the_provider_back_off() {
    let faults: [fn(&mut World); 3] = [
        |world| world.blocks.iter_mut().for_each(|block| block.holdings.is_funded = false),
        |world| world.lag[2] = None,
        |world| world.lag[0] = None,
    ];
    for (number, fault) in faults.into_iter().enumerate() {
        let mut day = Day::new();
        fault(&mut day.run.world());
        let requests = day.until(DAY / 4);
        assert!(4 * requests < 12_000, "fault {number}: {requests}");
    }
}

#[test]
fn a_provider_that_is_often_a_block_late_raises_no_alert() {
    let mut random = Rng::with_seed(1);
    let mut run = Run::new(1_000, 10);
    let seat = Seat(Arc::clone(&run.world), 0);
    while run.time < 11 * SLICE {
        run.block(&[]);
        // A second step in the same block can see an older one than the first did.
        run.world().lag[0] = Some(usize::from(random.u8(..10) < 3));
        let accepted = [(PRIZE, u128::MAX)].into();
        let outcome = run.referees[0].step(&seat, &mut seat.clone(), &accepted);
        assert!(outcome.alerts.is_empty() && outcome.head.is_some(), "{outcome:?}");
        run.world().lag[0] = Some(0);
    }
    assert_eq!(run.paid(), run.earned());
}

#[test]
fn a_provider_that_is_down_far_behind_or_stuck_raises_an_alert_within_minutes() {
    let lags: [fn(usize) -> Option<usize>; 3] = [|_| None, |blocks| Some(50 + blocks), Some];
    for (number, lag) in lags.into_iter().enumerate() {
        let mut day = Day::new();
        day.until(2 * HOUR);
        for blocks in 0..50 {
            day.run.world().lag[0] = lag(blocks);
            day.block();
        }
        assert!(matches!(day.alerts()[..], [Alert::Stalled(_)]), "{number}: {:?}", day.alerts());

        day.run.world().lag[0] = Some(0);
        day.until(day.run.time + 132);
        assert_eq!(day.alerts(), [], "{number}");
    }
}

#[test]
fn nothing_is_sent_from_a_block_below_one_that_was_seen() {
    let mut run = Run::new(1_000, 10);
    run.until(SLICE + 10);
    let fees = run.world().now().fees[0];
    for blocks in 2..40 {
        run.world().lag[0] = Some(blocks);
        run.block(&[]);
    }
    assert_eq!(run.world().now().fees[0], fees);
    assert!(matches!(run.alerts[..], [Alert::Stalled(_)]), "{:?}", run.alerts);
}

#[test]
fn the_alert_for_high_fees_names_the_flag() {
    let mut day = Day::new();
    day.run.world().is_expensive = true;
    day.block();
    let [Alert::Stalled(reason)] = &day.alerts()[..] else { panic!("{:?}", day.alerts()) };
    assert!(reason.contains("250 gwei") && reason.contains("--fee-cap 500"), "{reason}");
}
