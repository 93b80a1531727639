//! Shows that the simulator finds bugs: known bugs are injected into the production code one at a
//! time, and simulations run until a checker reports a violation. See `docs/TESTING.md`.

mod any;
#[allow(clippy::match_same_arms, reason = "one line for each bug")]
mod catalogue;
#[allow(clippy::match_same_arms, reason = "one line for each bug")]
mod known;
mod rules;
mod table;

use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use ganglion_types::injected;

pub use any::AnyBug;
pub use catalogue::{Origin, origin};
pub use ganglion_types::injected::{Bug, RuleBug, choose};
pub use table::{json, known_seeds, show};

use crate::checkers::Violation;
use crate::plan::{EPOCHS, Mode, Plan};
use crate::{remember, run};

/// What came of one bug.
#[derive(Clone, Debug)]
pub struct Hunt<B = Bug> {
    /// The bug.
    pub bug: B,
    /// Seeds simulated in order, the one that found it included.
    pub seeds: u64,
    /// The seed that found it, and what the checker said.
    pub found: Option<(u64, Violation)>,
}

/// Which seeds are tried.
#[derive(Clone, Debug)]
pub struct Seeds {
    /// These, in order.
    pub range: Range<u64>,
    /// Before them the one that is known to find the bug.
    pub known_first: bool,
}

/// The bug of a name.
#[must_use]
pub fn named(name: &str) -> Option<Bug> {
    Bug::ALL.iter().copied().find(|bug| bug.name() == name)
}

/// Simulates worlds with a bug until one shows it, in as many threads as `jobs`. The first seed counts, whichever
/// thread is done first.
#[must_use]
pub fn hunt<B: Into<AnyBug> + Copy>(bug: B, seeds: &Seeds, jobs: usize) -> Hunt<B> {
    let any: AnyBug = bug.into();
    let suits = |seed: &u64| any.suits(&Plan::draw(*seed, Mode::Bounded, EPOCHS));
    if seeds.known_first {
        let seed = any.origin().seed;
        if let Some(violation) = on_a_thread(any, seed) {
            return Hunt { bug, seeds: 1, found: Some((seed, violation)) };
        }
    }
    let next = AtomicU64::new(seeds.range.start);
    let first = AtomicU64::new(u64::MAX);
    let found = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= seeds.range.end || seed > first.load(Ordering::Relaxed) {
                        return;
                    }
                    if suits(&seed)
                        && let Some(violation) = simulate(any, seed)
                    {
                        first.fetch_min(seed, Ordering::Relaxed);
                        if let Ok(mut found) = found.lock() {
                            found.push((seed, violation));
                        }
                    }
                }
            });
        }
    });
    let mut found = found.into_inner().unwrap_or_default();
    found.sort_by_key(|(seed, _)| *seed);
    let found = found.into_iter().next();
    let end = found.as_ref().map_or(seeds.range.end, |(seed, _)| seed + 1);
    let tried =
        (seeds.range.start..end).filter(suits).count() as u64 + u64::from(seeds.known_first);
    Hunt { bug, seeds: tried, found }
}

fn on_a_thread(bug: AnyBug, seed: u64) -> Option<Violation> {
    let thread = std::thread::spawn(move || simulate(bug, seed));
    thread.join().ok().flatten()
}

/// One world with a bug.
fn simulate(bug: AnyBug, seed: u64) -> Option<Violation> {
    remember();
    ganglion_types::memo::forget();
    bug.choose();
    let outcome = run(Plan::draw(seed, Mode::Bounded, EPOCHS), false);
    injected::choose(None);
    outcome.violations.into_iter().next()
}
