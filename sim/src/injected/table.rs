//! Results of injected-bug searches, as a table and as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::{Hunt, origin};

/// A Markdown table with a line for each bug, and the figures below it.
#[must_use]
pub fn show(hunts: &[Hunt]) -> String {
    let mut text = String::from(
        "| bug | what is done wrong, and where | found by | seeds | from |\n|---|---|---|---|---|\n",
    );
    for hunt in hunts {
        let (bug, from) = (hunt.bug, origin(hunt.bug));
        let (by, seeds) = match &hunt.found {
            Some((_, violation)) => (violation.checker, hunt.seeds.to_string()),
            None => ("NOT FOUND", format!("{} in vain", hunt.seeds)),
        };
        let (name, what) = (bug.name(), bug.what().trim_end_matches('.'));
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

/// The same for programs: an array with an object for each bug.
#[must_use]
pub fn json(hunts: &[Hunt]) -> String {
    let rows = hunts.iter().map(|hunt| {
        let from = origin(hunt.bug);
        let found = hunt.found.as_ref();
        json!({
            "bug": hunt.bug.name(),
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
