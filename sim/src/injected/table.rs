//! Results of injected-bug searches, as a table, as JSON and as the source of the known seeds.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::{Bug, Hunt, origin};

/// Formats the results as a Markdown table with one row per bug, followed by a summary.
#[must_use]
pub fn show(hunts: &[Hunt]) -> String {
    let mut text = String::from(
        "| bug | behaviour and location | found by | seeds | source |\n|---|---|---|---|---|\n",
    );
    for hunt in hunts {
        let bug = hunt.bug;
        let from = origin(bug);
        let (by, seeds) = match &hunt.found {
            Some((_, violation)) => (violation.checker, hunt.seeds.to_string()),
            None => ("NOT FOUND", format!("{} tried", hunt.seeds)),
        };
        let name = bug.name();
        let what = bug.what().trim_end_matches('.');
        let _ = writeln!(
            text,
            "| {name} | {what}: `{}` | {by} | {seeds} | {} |",
            from.place, from.source
        );
    }
    let mut seeds: Vec<u64> =
        hunts.iter().filter(|hunt| hunt.found.is_some()).map(|hunt| hunt.seeds).collect();
    seeds.sort_unstable();
    let median = seeds.get(seeds.len() / 2).copied().unwrap_or(0);
    let worst = seeds.last().copied().unwrap_or(0);
    let _ = writeln!(
        text,
        "\n{} of {} found; seeds: median {median}, worst {worst}",
        seeds.len(),
        hunts.len()
    );
    text
}

/// Formats the results as a JSON array with one object per bug.
#[must_use]
pub fn json(hunts: &[Hunt]) -> String {
    let rows = hunts.iter().map(|hunt| {
        let bug = hunt.bug;
        let from = origin(bug);
        let found = hunt.found.as_ref();
        json!({
            "bug": bug.name(),
            "seeds": hunt.seeds,
            "seed": found.map(|(seed, _)| seed),
            "by": found.map(|(_, violation)| violation.checker),
            "facts": found.map(|(_, violation)| &violation.facts),
            "place": from.place,
            "source": from.source,
        })
    });
    format!("{:#}", rows.collect::<Value>())
}

/// Generates `known.rs` with the seeds that these searches found. Other bugs keep their seeds.
#[must_use]
pub fn known_seeds(hunts: &[Hunt]) -> String {
    let mut arms = String::new();
    for &bug in Bug::ALL {
        let found = hunts.iter().find(|hunt| hunt.bug == bug).and_then(|hunt| hunt.found.as_ref());
        let seed = found.map_or(origin(bug).seed, |(seed, _)| *seed);
        let _ = writeln!(arms, "        Bug::{bug:?} => {seed},");
    }
    format!(
        "//! A seed that finds each bug. `ganglion-sim --planted all --known --save FILE` writes this file.

use super::Bug;

pub(super) const fn of_bug(bug: Bug) -> u64 {{
    match bug {{
{arms}    }}
}}
"
    )
}
