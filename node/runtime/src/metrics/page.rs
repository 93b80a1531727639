//! Generates `docs/METRICS.md` from the metrics table.

use std::fmt::Write as _;

use super::table::{Label, Metric, SECTIONS, Values};

const HEAD: &str = "\
# Metrics

Every node serves `GET /metrics` in the Prometheus text format. All names begin with `ganglion_`, and units are base units
(seconds, bytes, rao). Counters end in `_total` and start at 0 with the process unless noted. Hotkeys and peer ids are
never labels, and every label has a bounded set of values. Histograms are exported as `_bucket`, `_sum` and `_count`.

The *since* column shows when a metric first appears. Failure series that alerts depend on are exported as 0 from the start,
so that the first failure registers as an increase. Other label values appear with their first event.

This page is generated from the table in `node/runtime/src/metrics/table`, and a test checks that it is current.
Regenerate it with `GANGLION_REFERENCE=1 cargo test --workspace --lib --test it -- reference`.

[Monitoring](operating/monitoring.md) explains how to use them. Scrape configurations, alerts with runbooks, and dashboards are in `deploy/`.
";

/// Renders `docs/METRICS.md`.
#[must_use]
pub fn page() -> String {
    let mut page = HEAD.to_owned();
    for section in SECTIONS.iter().filter(|section| !section.metrics.is_empty()) {
        let _ = write!(page, "\n## {}\n\n", section.title);
        if !section.text.is_empty() {
            let _ = write!(page, "{}\n\n", section.text);
        }
        page.push_str(
            "| name and labels | kind | unit | since | meaning |\n|---|---|---|---|---|\n",
        );
        for metric in section.metrics {
            row(&mut page, metric);
        }
    }
    page
}

fn row(page: &mut String, metric: &Metric) {
    let Metric { name, kind, unit, labels, since, meaning, note } = metric;
    let names: Vec<&str> = labels.iter().map(|label| label.name).collect();
    let labelled =
        if names.is_empty() { String::new() } else { format!("{{{}}}", names.join(",")) };
    let _ = write!(
        page,
        "| `{name}{labelled}` | {} | {} | {} | {meaning}.",
        kind.name(),
        unit.name(),
        since.name()
    );
    for Label { name, values } in *labels {
        match values {
            Values::Of(words) => {
                let words: Vec<String> = words.iter().map(|word| format!("`{word}`")).collect();
                let _ = write!(page, " `{name}`: {}.", words.join(", "));
            }
            Values::AtMost(_, what) => {
                let _ = write!(page, " `{name}`: {what}.");
            }
        }
    }
    if !note.is_empty() {
        let _ = write!(page, " {note}");
    }
    page.push_str(" |\n");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_metrics_reference_is_current() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/METRICS.md");
        let wanted = page();
        if std::env::var_os("GANGLION_REFERENCE").is_some() {
            std::fs::write(path, &wanted).unwrap();
        }
        let found = std::fs::read_to_string(path).unwrap();
        let differs = found.lines().zip(wanted.lines()).find(|(found, wanted)| found != wanted);
        assert!(
            found == wanted,
            "docs/METRICS.md is out of date, first at {differs:?}; regenerate it with\n\
             GANGLION_REFERENCE=1 cargo test --workspace --lib --test it -- reference"
        );
    }

    #[test]
    fn every_metric_has_a_complete_row() {
        let page = page();
        let rows: Vec<&str> = page.lines().filter(|line| line.starts_with("| `")).collect();
        assert_eq!(rows.len(), crate::metrics::table::all().count());
        for row in rows {
            assert_eq!(row.matches(" | ").count(), 4, "{row}");
        }
    }
}
