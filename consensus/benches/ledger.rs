//! Time per epoch of the ledger, and its growth from 256 to 2,560 uids.
//!
//! `cargo bench -p ganglion-consensus --bench ledger [-- UIDS VALIDATORS]`. Every validator weighs
//! every other uid in every epoch, directly and then through commit-reveal. The first two epochs are
//! left out, because they have no bonds.
//!
//! The columns are the steps that a node takes for an epoch: decoding the items, `execute` (with
//! admission and the roots), `changed_rows` and `stage_digests`.

#[path = "../tests/fixture/mod.rs"]
mod fixture;

use std::hint::black_box;
use std::io::{self, Write};
#[allow(clippy::disallowed_types, reason = "a benchmark is about time")]
use std::time::{Duration, Instant};

use fixture::Subnet;
use ganglion_consensus::ledger::{State, execute};
use ganglion_types::{Canonical as _, CutId, Item, Rao, limits, splitmix};

/// The subnet sizes to measure: number of uids, and number of validators among them.
const SIZES: [(u16, u16); 7] =
    [(9, 4), (26, 8), (64, 16), (256, 16), (2_560, 16), (256, 64), (2_560, 64)];
/// Number of epochs in each measured history.
const EPOCHS: u64 = 12;
/// Number of times that each history is replayed.
const REPLAYS: usize = 20;

#[derive(Clone, Copy)]
struct Shape {
    uids: u16,
    validators: u16,
    commit_reveal: bool,
}

impl Shape {
    fn weights(self) -> u32 {
        u32::from(self.validators) * u32::from(self.uids - 1)
    }

    fn subnet(self) -> Subnet {
        let stakes: Vec<u64> =
            (1..=self.validators).map(|at| Rao::PER_UNIT * u64::from(at)).collect();
        Subnet::with(&stakes, usize::from(self.uids - self.validators), |manifest| {
            let rules = &mut manifest.hyperparameters;
            rules.max_allowed_uids = rules.max_allowed_uids.max(self.uids);
            rules.commit_reveal_weights_enabled = self.commit_reveal;
        })
    }

    /// Weights differ between validators and epochs, so that every row changes.
    fn row(self, validator: u16, epoch: u64) -> Vec<(u16, u16)> {
        let mut seed = epoch << 16 | u64::from(validator);
        let last = self.uids - 1;
        let mut weight = |uid| if uid == last { 65_535 } else { splitmix::next(&mut seed) as u16 };
        (0..self.uids).filter(|uid| *uid != validator).map(|uid| (uid, weight(uid))).collect()
    }

    /// The encoded items of an epoch.
    fn items(self, subnet: &Subnet, epoch: u64) -> Vec<Vec<u8>> {
        let mut items = Vec::new();
        for uid in 0..self.validators {
            if !self.commit_reveal {
                items.push(subnet.weights(uid, epoch, 1, &self.row(uid, epoch)));
                continue;
            }
            items.push(subnet.commit_scored(uid, epoch, &self.row(uid, epoch)));
            if epoch > 1 {
                items.push(subnet.reveal_scored(uid, epoch - 1, &self.row(uid, epoch - 1)));
            }
        }
        items.iter().map(Item::to_bytes).collect()
    }

    /// The median microseconds of each column.
    fn measure(self) -> [f64; 4] {
        let subnet = self.subnet();
        let history: Vec<_> = (1..=EPOCHS).map(|epoch| self.items(&subnet, epoch)).collect();
        let genesis = State::genesis(subnet.manifest).expect("the manifest is valid");
        let (mut times, mut warm_up) = <([Vec<Duration>; 4], _)>::default();
        for _ in 0..REPLAYS {
            let mut state = genesis.clone();
            for (at, items) in history.iter().enumerate() {
                state = step(&state, items, if at < 2 { &mut warm_up } else { &mut times });
            }
        }
        times.map(median)
    }
}

fn step(state: &State, items: &[Vec<u8>], times: &mut [Vec<Duration>; 4]) -> State {
    let [decoding, execution, changes, digests] = times;
    let decode = |bytes: &Vec<u8>| Item::from_bytes(bytes, limits::ITEM_BYTES);
    let items: Result<Vec<Item>, _> = timed(decoding, || items.iter().map(decode).collect());
    let items = items.expect("the items decode");
    let executed = timed(execution, || execute(state, state.chain().time + 1, &items));
    let next = executed.expect("the items are admissible").into_state(CutId::new([1; 32]));
    timed(changes, || next.changed_rows(state));
    timed(digests, || next.stage_digests());
    next
}

#[allow(clippy::disallowed_types, reason = "a benchmark is about time")]
fn timed<T>(times: &mut Vec<Duration>, work: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    let done = black_box(work());
    times.push(start.elapsed());
    done
}

fn median(mut times: Vec<Duration>) -> f64 {
    times.sort_unstable();
    times[times.len() / 2].as_secs_f64() * 1e6
}

fn table(out: &mut impl Write, sizes: &[(u16, u16)], commit_reveal: bool) -> io::Result<()> {
    let mode = if commit_reveal { "commit-reveal" } else { "plain weights" };
    writeln!(out, "{mode}: median microseconds per epoch")?;
    for title in ["uids", "validators", "weights", "decode", "execute", "changes", "digests", "all"]
    {
        write!(out, "{title:>11}")?;
    }
    writeln!(out)?;
    let mut rows = Vec::new();
    for &(uids, validators) in sizes {
        let shape = Shape { uids, validators, commit_reveal };
        let times = shape.measure();
        let all = times.iter().fold(0.0, |sum, time| sum + time);
        write!(out, "{uids:>11}{validators:>11}{:>11}", shape.weights())?;
        for time in times.iter().chain([&all]) {
            write!(out, "{time:>11.1}")?;
        }
        writeln!(out)?;
        rows.push((shape, times[1], all));
    }
    for pair in rows.windows(2) {
        if let [(small, execute, all), (large, large_execute, large_all)] = pair
            && (small.uids, large.uids) == (256, 2_560)
        {
            writeln!(
                out,
                "growth from 256 to 2,560 uids, {} validators: weights {:.1}, execute {:.1}, all {:.1}",
                small.validators,
                f64::from(large.weights()) / f64::from(small.weights()),
                large_execute / execute,
                large_all / all,
            )?;
        }
    }
    Ok(())
}

fn main() -> io::Result<()> {
    let numbers: Vec<u16> = std::env::args().filter_map(|word| word.parse().ok()).collect();
    let sizes = match numbers[..] {
        [uids, validators] => vec![(uids, validators)],
        _ => SIZES.to_vec(),
    };
    let mut out = io::stdout().lock();
    table(&mut out, &sizes, false)?;
    writeln!(out)?;
    table(&mut out, &sizes, true)
}
