//! Renders the final report as tables and summary lines.

use ganglion_base::text::redact_command;
use ganglion_types::Rao;

use super::{OffenceReport, Report, RowReport};
use crate::measure::{self, Group, Outcome};
use crate::usage::RoleUsage;
use crate::{folded, problems, table};

/// Minimum incentive (5 %) for a uid without a name to get its own table row.
const SHOWN_INCENTIVE: u16 = u16::MAX / 20;

pub(super) const OUTCOME_COLUMNS: [&str; 8] =
    ["assertion", "metric", "of", "epochs", "measured", "", "against", ""];

impl Report {
    pub(crate) fn tables(&self) -> String {
        let mut text = String::new();
        let measured = self.metagraph.iter().any(|row| row.accuracy.is_some());
        let is_scored = self.metagraph.iter().any(|row| row.score.is_some());
        let quality = if measured {
            "accuracy"
        } else if is_scored {
            "score"
        } else {
            ""
        };

        let is_shown = |row: &&RowReport| row.name.is_some() || row.incentive >= SHOWN_INCENTIVE;
        let rows = self.metagraph.iter().filter(is_shown);
        text.push_str(&table::plain(
            &["uid", "name", "model", quality, "incentive", "dividends", "paid, units"],
            folded::report_rows(rows.collect(), measured).into_iter(),
        ));
        let others = self.metagraph.iter().filter(|row| !is_shown(row)).count();
        if others > 0 {
            let paid = self.metagraph.iter().filter(|row| !is_shown(row)).map(|row| row.paid_rao.0);
            let paid = table::units(paid.fold(0, u64::saturating_add));
            let uids = if others == 1 { "uid that belongs" } else { "uids that belong" };
            text.push_str(&format!(" and {others} {uids} to no testnet node, paid {paid} units\n"));
        }

        if self.metagraph.iter().any(|row| row.factor.is_some()) {
            text.push('\n');
            text.push_str(&table::plain(
                &["uid", "validator", "behaviour", "last factor", "cross-marking"],
                self.metagraph.iter().filter_map(factor_cells),
            ));
        }
        if self.behaviours.iter().any(|group| group.behaviour != "honest") {
            text.push('\n');
            text.push_str(&table::plain(
                &["behaviour", "role", "nodes", "incentive", "dividends per stake", "paid, units"],
                self.behaviours.iter().map(group_cells),
            ));
        }
        if !self.assertions.is_empty() {
            text.push('\n');
            text.push_str(&table::plain(
                &OUTCOME_COLUMNS,
                self.assertions.iter().map(outcome_cells),
            ));
        }
        if let Some(load) = &self.load {
            text.push('\n');
            text.push_str(&load.text());
        }

        text.push('\n');
        text.push_str(&table::plain(
            &["role", "nodes", "memory, MiB", "in, KiB/epoch", "out, KiB/epoch", "log, KiB/epoch"],
            self.usage.iter().map(usage_cells),
        ));
        text.push('\n');
        text + &self.problem_lists()
    }

    fn problem_lists(&self) -> String {
        let list = |title: &str, is_warning: bool| {
            let all = self.problems.iter();
            let listed =
                all.filter(|problem| (problem.cause == problems::SUBTENSOR_WARNING) == is_warning);
            let mut lines = String::new();
            let mut counts = std::collections::BTreeMap::new();
            for problem in listed {
                let count = counts.entry(&problem.cause).or_insert(0);
                *count += 1;
                if is_warning || *count <= problems::SHOWN_PER_CAUSE {
                    lines.push_str(&format!("  {}\n", problem.sentence()));
                }
            }
            counts.retain(|_, count| !is_warning && *count > problems::SHOWN_PER_CAUSE);
            for (cause, count) in counts {
                lines.push_str(&format!(
                    "  {count} nodes in all had `{cause}`; --json lists them\n"
                ));
            }
            if lines.is_empty() { lines } else { format!("{title}:\n{lines}\n") }
        };
        list("Problems in rounds", false) + &list("Warnings of the subtensor endpoints", true)
    }

    /// Renders the summary lines that follow the tables.
    pub(crate) fn sentences(&self) -> String {
        let mut text = String::new();
        for offence in &self.offences {
            let OffenceReport { offender, kind, epoch, proven_in } = offence;
            let kind = kind.replace('_', " ");
            text.push_str(&format!(
                "{offender} equivocated ({kind}) in epoch {epoch}: proven in epoch \
                 {proven_in}.\n"
            ));
        }
        if let Some(state) = &self.state {
            let (balanced, samples) = state.balanced;
            text.push_str(&format!(
                "The state has {} rows, {:.1} KiB. The supply is {} units; in {balanced} of \
                 {samples} checks it exactly matched the genesis supply plus emission, minus \
                 burned and slashed amounts.\n",
                state.rows,
                kib(state.bytes),
                Rao::new(state.supply_rao.0)
            ));
        }
        let certified = self.epochs.len();
        let paid = self.paid_per_epoch();
        let slowest = self.epochs.iter().filter_map(|epoch| epoch.seconds).fold(0.0, f64::max);
        text.push_str(&match certified {
            1 => format!(
                "1 epoch certified, {paid} units emitted; it was decided {slowest:.1} s after its \
                 deadline.\n"
            ),
            _ => format!(
                "{certified} epochs certified, {paid} units emitted in each; the slowest was \
                 decided {slowest:.1} s after its deadline, and the longest time between two was \
                 {:.1} s.\n",
                seconds_of(self.longest_gap_ms)
            ),
        });
        // A line for each of hundreds of miners would push the tables off the screen.
        let count = self.failures.len();
        let shown = if count > 64 { 8 } else { count };
        for failure in self.failures.iter().take(shown) {
            text.push_str(&format!("FAILED: {failure}\n"));
        }
        if shown < count {
            text.push_str(&format!("FAILED: and {} more, which --json lists\n", count - shown));
        }
        if self.held {
            text.push_str("All nodes have the same cuts and the same results: the run passed.\n");
        }
        text
    }

    /// Formats the units paid per epoch, as a range if they varied.
    fn paid_per_epoch(&self) -> String {
        let paid = || self.epochs.iter().map(|epoch| epoch.emitted_rao.0);
        let [least, most] = [paid().min(), paid().max()].map(|rao| Rao::new(rao.unwrap_or(0)));
        if least == most { most.to_string() } else { format!("{least} to {most}") }
    }
}

fn usage_cells(usage: &RoleUsage) -> Vec<String> {
    let [incoming, outgoing, log] = [usage.bytes_in, usage.bytes_out, usage.log_bytes]
        .map(|bytes| format!("{:.1}", kib(bytes)));
    let memory = format!("{:.1}", kib(usage.resident_bytes) / 1_024.0);
    vec![usage.role.name().into(), usage.nodes.to_string(), memory, incoming, outgoing, log]
}

/// Converts bytes to KiB for display.
fn kib(bytes: u64) -> f64 {
    u32::try_from(bytes / 64).map_or(f64::MAX, |parts| f64::from(parts) / 16.0)
}

fn seconds_of(ms: u64) -> f64 {
    u32::try_from(ms).map_or(f64::MAX, |ms| f64::from(ms) / 1_000.0)
}

pub(crate) fn row_cells(row: &RowReport, measured: bool) -> Vec<String> {
    // Redact first, because a shortened URL or option is no longer recognised.
    let model = redact_command(row.model.as_slice()).pop().map(|model| table::elide(&model, 60));
    let percent = |share: f64| format!("{:.1} %", share * 100.0);
    vec![
        row.uid.to_string(),
        row.name.clone().unwrap_or_default(),
        match (row.behaviour.as_str(), model) {
            ("honest", model) => model.unwrap_or_default(),
            (behaviour, None) => behaviour.to_owned(),
            (behaviour, Some(model)) => format!("{behaviour}, {model}"),
        },
        if measured {
            row.accuracy.map_or_default(percent)
        } else {
            row.score.map_or_default(|score| format!("{score:.3}"))
        },
        table::share(row.incentive),
        table::share(row.dividends),
        table::units(row.paid_rao.0),
    ]
}

fn factor_cells(row: &RowReport) -> Option<Vec<String>> {
    Some(vec![
        row.uid.to_string(),
        row.name.clone().unwrap_or_default(),
        row.behaviour.clone(),
        measure::show(f64::from(row.factor?) / f64::from(u16::MAX)),
        row.marking_status.as_ref()?.replace('_', " "),
    ])
}

fn group_cells(group: &Group) -> Vec<String> {
    let value = |value: Option<f64>| value.map_or_default(measure::show);
    vec![
        group.behaviour.clone(),
        group.role.name().into(),
        group.nodes.to_string(),
        value(group.incentive),
        value(group.dividends_per_stake),
        value(group.paid),
    ]
}

pub(super) fn outcome_cells(outcome: &Outcome) -> Vec<String> {
    let value = |value: Option<f64>| value.map_or_else(|| "unknown".into(), measure::show);
    let (first, last) = outcome.epochs;
    vec![
        outcome.name.clone(),
        outcome.metric.clone(),
        outcome.subject.clone(),
        format!("{first}..{last}"),
        value(outcome.measured),
        outcome.comparison.clone(),
        value(outcome.against),
        if outcome.held { "passed" } else { super::FAILED }.into(),
    ]
}

#[cfg(test)]
mod tests {
    use ganglion_api::types::Amount;

    use super::*;
    use crate::observe::Observation;
    use crate::report::EpochReport;
    use crate::spec::{Flags, Spec};
    use crate::table::tests::observation;

    const FILE: &str = "\
[[assert]]
name = \"all agree\"
metric = \"agreement\"
comparison = \"==\"
against = 1

[[assert]]
name = \"the miner earns little\"
metric = \"incentive\"
role = \"miner\"
comparison = \"<\"
against = 0.5
epochs = \"last\"
";

    #[test]
    fn factors_are_shown_only_with_marking() {
        let mut seen = observation();
        let report = |seen: &Observation| Report::of(seen, 1, Vec::new(), Vec::new());
        assert!(!report(&seen).text().contains("factor"));
        let marking = Some(crate::table::tests::enforced(13_107));
        seen.metagraph.as_mut().unwrap().rows[0].marking = marking;
        let text = report(&seen).text();
        let line = text.lines().find(|line| line.ends_with("enforced")).expect("a row");
        assert!(line.split_whitespace().skip(1).eq(["v1", "honest", "0.2", "enforced"]), "{text}");
        assert_eq!(report(&seen).metagraph[0].factor, Some(13_107));
    }

    #[test]
    fn shows_each_assertion_with_its_value() {
        let spec = Spec::parse("t.toml", FILE, &Flags::default()).unwrap();
        let seen = observation();
        let outcomes: Vec<_> =
            spec.assertions.iter().map(|it| measure::evaluate(&seen, &[], it, 1)).collect();
        let failures: Vec<String> = outcomes.iter().filter_map(Outcome::failure).collect();
        assert_eq!(
            failures,
            ["the miner earns little: incentive of miner in epochs 1 to 1 is 1, expected < 0.5"]
        );
        let report = Report::of(&seen, 1, failures, outcomes);
        let text = report.text();
        for line in [
            " assertion               metric     of     epochs  measured      against",
            " all agree               agreement  min    1..1           1  ==        1  passed",
            " the miner earns little  incentive  miner  1..1           1  <       0.5  FAILED",
            "FAILED: the miner earns little: incentive of miner",
        ] {
            assert!(text.contains(line), "{text}\nlacks\n{line}");
        }
        let json = serde_json::to_value(&report).unwrap();
        assert_eq!((&json["held"], &json["assertions"][1]["held"]), (&false.into(), &false.into()));
        assert_eq!(json["assertions"][1]["measured"], 1.0);
        assert_eq!(json["assertions"][1]["figures"]["m1"], 1.0);
        assert_eq!(json["behaviours"][0]["behaviour"], "honest");

        let text = Report::of(&seen, 1, vec!["late".into(); 200], Vec::new()).text();
        assert_eq!(text.matches("FAILED: late").count(), 8);
        assert!(text.contains("and 192 more"), "{text}");
    }

    #[test]
    fn varying_emission_is_shown_as_a_range() {
        let mut report = Report::of(&observation(), 1, Vec::new(), Vec::new());
        report.epochs.push(EpochReport { emitted_rao: Amount(50), ..report.epochs[0].clone() });
        let range = format!("{} to {} units emitted", Rao::new(50), Rao::new(100));
        assert!(report.text().contains(&range), "{}", report.text());
    }
}
