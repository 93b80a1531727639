//! Three real referees, on a model of the contract. Seats 3 and 4 are absent, or lie.

mod pace;
mod world;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use fastrand::Rng;
use ganglion_types::Coldkey;

use self::world::{BLOCK, Entry, FINAL_AFTER, PRIZE, SLICE, Seat, World, miner};
use super::*;

const THIEF: Account = Account([0x66; 20]);

fn account(miner: u8, serial: u64) -> Account {
    let mut bytes = [0x10 + miner; 20];
    bytes[..8].copy_from_slice(&serial.to_be_bytes());
    Account(bytes)
}

struct Run {
    world: Arc<Mutex<World>>,
    referees: Vec<Referee>,
    budget: u128,
    time: u64,
    /// Seat 0's alerts in the last step.
    alerts: Vec<Alert>,
}

impl Run {
    fn new(amount: u128, slices: u64) -> Self {
        let world = Arc::new(Mutex::new(World::new(amount, slices)));
        let referees = (0..3).map(|_| Referee::default()).collect();
        let run = Self { world, referees, budget: u128::MAX, time: 0, alerts: Vec::new() };
        (1..=3).for_each(|number| run.sign(number, 1));
        run
    }

    fn world(&self) -> MutexGuard<'_, World> {
        self.world.lock().unwrap()
    }

    fn sign(&self, number: u8, serial: u64) {
        self.world().notes.insert(miner(number), (account(number, serial), serial));
    }

    fn block(&mut self, others: &[Call]) {
        self.time += BLOCK;
        self.world().mine(self.time, others);
        for (number, referee) in (0..).zip(&mut self.referees) {
            let seat = Seat(Arc::clone(&self.world), number);
            let outcome =
                referee.step(&seat.clone(), &mut seat.clone(), &[(PRIZE, self.budget)].into());
            if number == 0 {
                self.alerts = outcome.alerts.into_iter().map(|(_, alert)| alert).collect();
            }
        }
    }

    /// Runs until `time`, and returns the different alerts meanwhile.
    fn until(&mut self, time: u64) -> Vec<Alert> {
        let mut all = Vec::new();
        while self.time < time {
            self.block(&[]);
            all.extend(
                self.alerts.iter().filter(|it| !all.contains(*it)).cloned().collect::<Vec<_>>(),
            );
        }
        all
    }

    fn restart(&mut self, seat: usize) {
        let book =
            self.world().books[seat].as_deref().map(|text| serde_json::from_str(text).unwrap());
        self.referees[seat] = Referee::new(book.unwrap_or_default());
    }

    /// Returns each miner's pay once every entry has been decided.
    fn earned(&self) -> BTreeMap<Coldkey, u128> {
        let world = self.world();
        let mut seconds: BTreeMap<_, u128> = BTreeMap::new();
        for second in 0..world.now().holdings.ends_at {
            *seconds.entry(world.owner(second, u64::MAX)).or_default() += 1;
        }
        let pay = |seconds| world.terms.amount * seconds / u128::from(world.terms.end);
        seconds.into_iter().map(|(key, seconds)| (key, pay(seconds))).collect()
    }

    fn paid(&self) -> BTreeMap<Coldkey, u128> {
        self.world().now().paid.iter().map(|(key, (total, _))| (*key, *total)).collect()
    }

    fn inject_fault(&mut self, random: &mut Rng) {
        let (seat, number) = (random.usize(..3), random.u8(1..=3));
        match random.u8(..40) {
            0 | 1 => self.restart(seat),
            2 => {
                self.world().books[0] = None;
                self.restart(0);
            }
            3 => self.world().lag[seat] = Some(random.usize(1..4)),
            4 => self.world().lag[seat] = None,
            5 => self.world().base_fee = random.u128(1..200),
            6 => self.world().pool.clear(),
            7 => self.sign(number, self.time),
            8 => {
                let mut world = self.world();
                let to = world.notes.get(&miner(number)).map(|(to, _)| *to);
                world.blocked.extend(to);
            }
            9 => {
                // The last blocks are replaced by empty ones.
                let mut world = self.world();
                let kept = world.blocks.len() - FINAL_AFTER;
                for height in kept..world.blocks.len() {
                    let time = world.blocks[height].time;
                    world.blocks[height] = world.blocks[kept - 1].clone();
                    world.blocks[height].time = time;
                }
            }
            _ => {}
        }
    }

    fn lies(&self, random: &mut Rng) -> [Call; 2] {
        let world = self.world();
        let coldkey = miner(random.u8(1..=4));
        let true_note = match world.notes.get(&coldkey) {
            Some(note) if random.bool() => Some(*note),
            _ => None,
        };
        let (to, serial) = true_note.unwrap_or((THIEF, random.u64(..)));
        let vote = Vote { to, serial, total: random.u128(..=world.terms.amount) };
        [3, 4].map(|seat| Call::Report(PRIZE, seat, vec![(coldkey, vote)]))
    }
}

fn simulate(seed: u64) {
    let mut random = Rng::with_seed(seed);
    let mut run = Run::new(1_000 + (random.u128(..1 << 95) >> random.u32(..90)), 6);
    let (mut submitted, mut decided) = (0, 0);
    for _ in 0..random.u8(..5) {
        submitted += random.u64(1..30);
        decided = decided.max(submitted) + random.u64(1..25);
        let entry = Entry { miner: random.u8(1..=3), submitted, decided, wins: random.bool() };
        run.world().entries.push(entry);
    }
    run.world().notes.remove(&miner(3));
    if random.bool() {
        let ends_at = random.u64(30..120);
        run.world().blocks.iter_mut().for_each(|block| block.holdings.ends_at = ends_at);
    }

    let earned = run.earned();
    let check = |run: &Run| {
        for (key, paid) in run.paid() {
            assert!(paid <= earned.get(&key).copied().unwrap_or(0), "seed {seed}: overpaid");
        }
        assert!(run.world().now().received.keys().all(|(_, to)| *to != THIEF), "seed {seed}");
    };
    while run.time < decided.max(6 * SLICE) {
        if run.time.is_multiple_of(SLICE) {
            run.world().lag = [Some(0); 5];
        } else {
            run.inject_fault(&mut random);
        }
        run.block(&run.lies(&mut random));
        check(&run);
    }

    run.world().lag = [Some(0); 5];
    (1..=3).for_each(|number| run.sign(number, run.time + 1));
    run.until(run.time + 2 * SLICE);
    assert_eq!(run.paid(), earned, "seed {seed}");
}

#[test]
fn nobody_is_overpaid_and_all_is_paid_within_two_slices_of_the_last_fault() {
    let seeds = std::env::var("GANGLION_TEST_SEEDS").map_or(60, |text| text.parse().unwrap());
    (0..seeds).for_each(simulate);
}

#[test]
fn slow_trials_new_notes_and_a_blocked_miner_raise_no_alert_and_the_rest_is_refunded() {
    let mut run = Run::new(1_000, 10);
    run.world().entries = vec![
        Entry { miner: 2, submitted: 40, decided: 150, wins: true },
        Entry { miner: 3, submitted: 180, decided: 190, wins: true },
    ];
    run.world().blocked.insert(account(3, 1));
    assert_eq!(run.until(30), []);
    run.sign(1, 30);
    assert_eq!(run.until(140), []);
    assert_eq!(run.paid(), [(miner(1), 200)].into(), "what a waiting entry may claim is held");

    assert_eq!(run.until(300), []);
    assert_eq!(run.paid(), [(miner(1), 200), (miner(2), 700)].into());
    run.time = 1_000_200;
    run.until(1_000_210);
    assert_eq!(run.world().now().holdings.balance, 0);
}

#[test]
fn frozen_trials_raise_an_alert() {
    let mut run = Run::new(1_000, 10);
    run.world().entries.push(Entry { miner: 2, submitted: 5, decided: u64::MAX, wins: true });
    run.world().is_frozen = true;
    assert_eq!(run.until(100), [Alert::Frozen]);
}

#[test]
fn a_lying_quorum_raises_an_alert_within_a_slice() {
    // Too much to the true account, true pay to a thief, and pay for an invented coldkey.
    for (number, to, total) in [(2, account(2, 1), 50), (1, THIEF, 250), (9, THIEF, 50)] {
        let mut run = Run::new(1_000, 10);
        assert_eq!(run.until(50), []);
        let row = (miner(number), Vote { to, serial: 1, total });
        run.block(&[2, 3, 4].map(|seat| Call::Report(PRIZE, seat, vec![row])));
        assert!(run.until(50 + SLICE).contains(&Alert::Mismatch(50)), "{number}");

        run.sign(1, 2);
        run.until(120);
        assert!(run.alerts.contains(&Alert::Mismatch(50)), "a new note erased it: {number}");
    }
}

#[test]
fn a_vote_that_becomes_a_first_payment_has_enough_gas_at_any_price_of_storage() {
    // The second price is about that of Ethereum's Amsterdam fork.
    for slot_gas in [22_100, 110_000, 1_000_000] {
        let mut run = Run::new(1_000, 10);
        run.world().slot_gas = slot_gas;
        // All three estimate a mere vote against one block, and the last of them pays.
        assert_eq!(run.until(2 * SLICE - BLOCK), [], "{slot_gas}");
        assert_eq!(run.paid(), [(miner(1), 100)].into(), "{slot_gas}");
    }
}

#[test]
fn late_pay_and_low_gas_raise_alerts_within_a_slice() {
    let mut run = Run::new(1_000, 10);
    run.world().lag[2] = None;
    assert_eq!(run.until(2 * SLICE), [Alert::Late(1)]);

    let mut run = Run::new(1_000, 10);
    run.world().coins = 1_000_000;
    assert_eq!(run.until(BLOCK), [Alert::GasLow]);
}

#[test]
fn a_referee_stays_within_its_budget_and_a_miner_that_changes_its_note_cannot_spend_it() {
    let fees = |budget, flips: bool| {
        let mut run = Run { budget, ..Run::new(1_000, 10) };
        run.world().lag[2] = None;
        while run.time < 10 * SLICE {
            run.sign(1, if flips { run.time + 2 } else { 1 });
            run.block(&[]);
            if run.time.is_multiple_of(7 * SLICE) {
                run.restart(0);
            }
        }
        (run.world().now().fees[0], run.alerts.contains(&Alert::BudgetLow))
    };

    let (usual, _) = fees(u128::MAX, false);
    assert!(fees(u128::MAX, true).0 <= usual + u128::from(ReportGas::default().limit(1)));
    let (spent, is_raised) = fees(usual / 2, false);
    assert!(spent > 0 && spent <= usual / 2 && is_raised, "{spent} of {usual}");
}

#[test]
fn nothing_is_reported_before_the_deposit_is_final_or_with_a_note_older_than_the_last_payment() {
    let mut run = Run::new(1_000, 10);
    run.world().blocks.iter_mut().for_each(|block| block.holdings.is_funded = false);
    run.until(50);
    assert_eq!((run.paid().len(), run.world().now().holdings.accepted), (0, 0b111));

    run.sign(1, 9);
    run.until(66);
    run.world().blocks.last_mut().unwrap().holdings.is_funded = true;
    run.until(78);
    run.sign(1, 1);
    run.until(130);
    assert_eq!(run.world().now().received, [((miner(1), account(1, 9)), 300)].into());
}

#[test]
fn an_account_that_reverts_only_real_transfers_delays_no_other() {
    let mut run = Run::new(1_000, 10);
    run.world().entries.push(Entry { miner: 2, submitted: 15, decided: 16, wins: true });
    run.world().sly = Some(account(1, 1));
    run.until(4 * SLICE);
    assert_eq!(run.paid(), [(miner(2), 225)].into());
}

#[test]
fn the_sums_outlive_lost_settings() {
    let mut run = Run::new(1_000, 10);
    run.until(150);
    let seat = Seat(Arc::clone(&run.world), 1);
    run.referees[1].step(&seat.clone(), &mut seat.clone(), &BTreeMap::new());
    run.until(240);
    assert_eq!(run.paid(), run.earned());
}

#[test]
fn the_summary_has_each_coldkeys_money() {
    let mut run = Run::new(1_000, 10);
    run.world().entries = vec![
        Entry { miner: 2, submitted: 20, decided: 21, wins: true },
        Entry { miner: 3, submitted: 60, decided: 500, wins: true },
    ];
    run.world().notes.remove(&miner(2));
    run.until(4 * SLICE + 10);

    let seat = Seat(Arc::clone(&run.world), 0);
    let outcome = run.referees[0].step(&seat, &mut seat.clone(), &[(PRIZE, run.budget)].into());
    let summary = &outcome.prizes[&PRIZE];
    let first = Payee { paid: 100, owed: 0, unsettled: 0, has_account: true };
    let second = Payee { paid: 0, owed: 200, unsettled: 100, has_account: false };
    assert_eq!(summary.payees, [(miner(1), first), (miner(2), second)].into());
    assert_eq!(summary.symbol.as_deref(), Some("TEST"));
}

#[test]
fn a_failed_request_keeps_the_earlier_alerts_and_hides_no_new_one() {
    let mut run = Run::new(1_000, 10);
    run.world().coins = 1_000_000;
    assert_eq!(run.until(BLOCK), [Alert::GasLow]);

    // The fee is read after the contract has been compared with the book.
    run.world().fee_error = Some(crate::AnchorError::Unreachable);
    run.until(10);
    let row = (miner(9), Vote { to: THIEF, serial: 1, total: 50 });
    run.block(&[2, 3, 4].map(|seat| Call::Report(PRIZE, seat, vec![row])));
    run.until(10 + SLICE);
    assert!(run.alerts.contains(&Alert::Mismatch(50)), "{:?}", run.alerts);
    assert_eq!(run.alerts.iter().filter(|it| **it == Alert::GasLow).count(), 1);
}

#[test]
fn gas_is_kept_for_an_hour_after_closing_unless_no_refund_will_be_sent() {
    let terms = Terms { grace: 50, ..Terms::default() };
    let empty = Holdings { ends_at: 100, ..Holdings::default() };
    let full = Holdings { balance: 1, ..empty };
    let unknown = Holdings { is_balance_unknown: true, ..empty };

    assert_eq!([full, unknown].map(|it| it.needs_gas_until(&terms, 1)), [3_750; 2]);
    assert_eq!([empty.needs_gas_until(&terms, 1), full.needs_gas_until(&terms, 0)], [150; 2]);
}
