//! Shows that the simulator finds bugs: known bugs are injected into the production code one at a
//! time, and simulations run until a checker reports a violation. See `docs/TESTING.md`.

#[allow(clippy::match_same_arms, reason = "one line for each bug")]
mod catalogue;
#[allow(clippy::match_same_arms, clippy::too_many_lines, reason = "one line for each bug")]
mod known;
mod rules;
mod suiting;
mod table;

use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use ganglion_types::injected;

pub use catalogue::{Origin, origin};
pub use ganglion_types::injected::{Bug, choose};
pub use suiting::suits;
pub use table::{json, known_seeds, show};

use crate::checkers::Violation;
use crate::plan::{Plan, with_tracks};
use crate::{remember, run};

/// The result of the search for one bug.
#[derive(Clone, Debug)]
pub struct Hunt {
    /// The injected bug.
    pub bug: Bug,
    /// The number of seeds tried, including the one that exposed the bug.
    pub seeds: u64,
    /// The seed that exposed the bug, and the violation that was reported.
    pub found: Option<(u64, Violation)>,
}

/// The seeds to try in a search.
#[derive(Clone, Debug)]
pub struct Seeds {
    /// The range of seeds, tried in order. For a bug in tracks, it counts the seeds with tracks.
    pub range: Range<u64>,
    /// Whether to start with the seed that is known to expose the bug.
    pub known_first: bool,
}

/// Looks up a bug by name.
#[must_use]
pub fn named(name: &str) -> Option<Bug> {
    Bug::ALL.iter().copied().find(|bug| bug.name() == name)
}

/// Runs seeds with an injected bug on `jobs` threads until one exposes it. Reports the lowest such
/// seed, regardless of which thread finishes first.
#[must_use]
pub fn hunt(bug: Bug, seeds: &Seeds, jobs: usize) -> Hunt {
    let is_suited = |seed: &u64| suits(bug, &Plan::pinned(*seed));
    if seeds.known_first {
        let seed = origin(bug).seed;
        if let Some(violation) = on_a_thread(bug, seed) {
            return Hunt { bug, seeds: 1, found: Some((seed, violation)) };
        }
    }

    let needs_tracks = bug.name().starts_with("track-");
    let range = if needs_tracks { with_tracks(seeds.range.clone()) } else { seeds.range.clone() };
    let next = AtomicU64::new(range.start);
    let first = AtomicU64::new(u64::MAX);
    let found = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(|| {
                loop {
                    let seed = next.fetch_add(1, Ordering::Relaxed);
                    if seed >= range.end || seed > first.load(Ordering::Relaxed) {
                        return;
                    }
                    if is_suited(&seed)
                        && let Some(violation) = simulate(bug, seed)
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
    let end = found.as_ref().map_or(range.end, |(seed, _)| seed + 1);
    let tried = (range.start..end).filter(is_suited).count() as u64 + u64::from(seeds.known_first);
    Hunt { bug, seeds: tried, found }
}

fn on_a_thread(bug: Bug, seed: u64) -> Option<Violation> {
    let thread = std::thread::spawn(move || simulate(bug, seed));
    thread.join().ok().flatten()
}

/// Runs one seed with an injected bug, and returns its first violation.
fn simulate(bug: Bug, seed: u64) -> Option<Violation> {
    remember();
    ganglion_types::memo::forget();
    choose(Some(bug));
    let violation = if rules::OF_STRATEGIES.contains(&bug) {
        crate::leader::strategies::check(seed)
            .err()
            .map(|facts| Violation { checker: "strategies", facts })
    } else if rules::OF_PROMISES.contains(&bug) {
        let facts = crate::leader::promises::check(seed).err();
        facts.map(|facts| Violation { checker: "promises", facts })
    } else if rules::OF_RULES_5.contains(&bug) {
        let facts = crate::leader::promises::check_rules_5(seed).err();
        facts.map(|facts| Violation { checker: "promises", facts })
    } else if rules::OF_PRIZES.contains(&bug) {
        let facts = crate::leader::strategies::check_rules_5(seed).err();
        facts.map(|facts| Violation { checker: "strategies", facts })
    } else if rules::OF_HEATS.contains(&bug) {
        let facts = crate::leader::heats::promises::check(seed).err();
        facts.map(|facts| Violation { checker: "heats", facts })
    } else if rules::OF_SCORING.contains(&bug) {
        crate::scoring::check(seed).err().map(|facts| Violation { checker: "scoring", facts })
    } else if rules::OF_LAG.contains(&bug) {
        crate::lag::check(seed).err().map(|facts| Violation { checker: "lag", facts })
    } else {
        run(Plan::pinned(seed), false).violations.into_iter().next()
    };
    injected::choose(None);
    violation
}
