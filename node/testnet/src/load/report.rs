//! The operations that a load run sent, and their outcomes.

use std::collections::BTreeMap;

use ganglion_api::OutcomeKind;
use serde::{Deserialize, Serialize};

use crate::table;

/// Maximum length of a failure reason in the report, in characters.
const REASON_CHARS: usize = 72;

/// The names of all kinds of operation that the generator sends.
pub(super) const OPERATIONS: [&str; 13] = [
    "approve",
    "burn_register",
    "delegate",
    "deregister",
    "register",
    "revise",
    "rotate_hotkey",
    "serve",
    "set_take",
    "stake",
    "transfer",
    "undelegate",
    "unstake",
];

/// The report of a load run, with schema `ganglion/testnet-load/1`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Always `ganglion/testnet-load/1`.
    pub schema: String,
    /// Seed of the operation generator.
    pub seed: u64,
    /// First and last epoch in which operations were sent.
    pub epochs: (u64, u64),
    /// Outcome counts by kind of operation.
    pub kinds: BTreeMap<String, Counts>,
    /// Counts of operations that nodes rejected, by kind and reason.
    pub refusals: BTreeMap<String, BTreeMap<String, u64>>,
    /// Counts of operations that failed in a cut, by kind and reason.
    pub failures: BTreeMap<String, BTreeMap<String, u64>>,
}

/// Outcome counts for one kind of operation. `sent` is the sum of the other four.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Operations submitted to a node.
    pub sent: u64,
    /// Operations that the node rejected.
    pub refused: u64,
    /// Operations that succeeded.
    pub done: u64,
    /// Operations that were included in a cut but failed.
    pub failed: u64,
    /// Operations that were accepted, but not included in a cut before the run ended.
    pub undecided: u64,
}

impl Counts {
    fn add(&mut self, other: Self) {
        self.sent += other.sent;
        self.refused += other.refused;
        self.done += other.done;
        self.failed += other.failed;
        self.undecided += other.undecided;
    }
}

impl Report {
    /// Creates an empty report.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self { schema: "ganglion/testnet-load/1".into(), seed, ..Self::default() }
    }

    pub(super) fn sent(&mut self, kind: &str) {
        self.kind(kind).sent += 1;
    }

    pub(super) fn refused(&mut self, kind: &str, reason: &str) {
        self.kind(kind).refused += 1;
        count(&mut self.refusals, kind, reason);
    }

    /// Records a decided operation. `outcome` is `done` or the reason for the failure.
    pub(super) fn decided(&mut self, kind: &str, outcome: &str) {
        if OutcomeKind::of(outcome) == OutcomeKind::Done {
            self.kind(kind).done += 1;
        } else {
            self.kind(kind).failed += 1;
            count(&mut self.failures, kind, outcome);
        }
    }

    pub(super) fn undecided(&mut self, kind: &str) {
        self.kind(kind).undecided += 1;
    }

    fn kind(&mut self, kind: &str) -> &mut Counts {
        self.kinds.entry(kind.to_owned()).or_default()
    }

    /// Returns the counts summed over all kinds.
    #[must_use]
    pub fn total(&self) -> Counts {
        let mut total = Counts::default();
        self.kinds.values().for_each(|counts| total.add(*counts));
        total
    }

    /// Returns the kinds of operation that never succeeded.
    #[must_use]
    pub fn never_done(&self) -> Vec<&'static str> {
        let done = |kind: &str| self.kinds.get(kind).is_some_and(|counts| counts.done > 0);
        OPERATIONS.into_iter().filter(|kind| !done(kind)).collect()
    }

    /// Renders a table of counts by kind, followed by the reasons for failures and rejections.
    #[must_use]
    pub fn text(&self) -> String {
        let row = |kind: &str, counts: Counts| {
            let numbers =
                [counts.sent, counts.done, counts.failed, counts.refused, counts.undecided];
            let shown = numbers.map(|number| match number {
                0 => String::new(),
                number => number.to_string(),
            });
            [vec![kind.to_owned()], shown.to_vec()].concat()
        };
        let rows = self.kinds.iter().map(|(kind, counts)| row(kind, *counts));
        let header = ["operation", "sent", "done", "failed", "refused", "undecided"];
        let total = std::iter::once(row("all", self.total()));
        let mut text = table::plain(&header, rows.chain(total));
        for (title, reasons) in [("failed", &self.failures), ("refused", &self.refusals)] {
            let each = reasons.iter().flat_map(|(kind, reasons)| {
                reasons.iter().map(move |(reason, count)| {
                    vec![title.to_owned(), count.to_string(), kind.clone(), reason.clone()]
                })
            });
            if !reasons.is_empty() {
                text.push('\n');
                text.push_str(&table::plain(&["", "", "operation", "why"], each));
            }
        }
        text
    }
}

fn count(reasons: &mut BTreeMap<String, BTreeMap<String, u64>>, kind: &str, reason: &str) {
    let reasons = reasons.entry(kind.to_owned()).or_default();
    *reasons.entry(normalise_reason(reason)).or_default() += 1;
}

/// Replaces numbers and ids in a reason with an ellipsis, so that similar reasons are counted
/// together.
fn normalise_reason(text: &str) -> String {
    let words = text.split_whitespace().map(|word| {
        let special = word.chars().any(|c| c.is_ascii_digit()) || word.len() > 24;
        if special { "…" } else { word }
    });
    words.collect::<Vec<_>>().join(" ").chars().take(REASON_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn groups_reasons_that_differ_only_in_numbers() {
        let mut report = Report::new(1);
        for (kind, outcome) in [
            ("transfer", "done"),
            ("transfer", "it takes 5.2, but the balance is 3.1"),
            ("transfer", "it takes 7, but the balance is 0.25"),
            ("stake", "done"),
        ] {
            report.sent(kind);
            report.decided(kind, outcome);
        }
        report.sent("stake");
        report.undecided("stake");
        assert_eq!(report.failures["transfer"].len(), 1, "{report:?}");
        assert_eq!(
            report.total(),
            Counts { sent: 5, refused: 0, done: 2, failed: 2, undecided: 1 }
        );
        let text = report.text();
        assert!(text.contains(" transfer      3     1       2"), "{text}");
        assert!(text.contains("it takes … but the balance is …"), "{text}");
    }
}
