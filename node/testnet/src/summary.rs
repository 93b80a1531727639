//! Adds the burned share and the reserved uids to the report of a run.

use std::ops::RangeInclusive;

use serde::Serialize;

use crate::burn;
use crate::observe::{NodeView, Observation};
use crate::report::Report;

/// The result of `testnet up --epochs N`.
#[derive(Debug, Serialize)]
pub struct Summary {
    /// The verdict and its evidence.
    #[serde(flatten)]
    pub report: Report,
    /// The burned share of the miners' emission, 0 to 1, averaged over the epochs that count
    /// towards `--epochs`.
    pub burned: f64,
}

impl Summary {
    pub(crate) fn new(
        mut report: Report,
        seen: &Observation,
        reserved: &[NodeView],
        epochs: RangeInclusive<u64>,
    ) -> Self {
        for row in report.metagraph.iter_mut().filter(|row| row.name.is_none()) {
            let holder = reserved.iter().find(|node| node.record.hotkey == row.hotkey);
            row.name = holder.map(|node| node.record.name.clone());
        }
        let details = epochs.filter_map(|epoch| seen.epochs.get(&epoch));
        let shares: Vec<_> = details.map(burn::share).collect();
        let sum = shares.iter().fold(0.0, |sum, share| sum + share);
        Self { report, burned: sum / shares.len().max(1) as f64 }
    }

    /// Renders the summary as text.
    #[must_use]
    pub fn text(&self) -> String {
        let end = if self.burned < 1.0 { "" } else { ": no miner was paid" };
        let burned =
            burn::clause(self.burned).map(|clause| format!("In this run, {clause}{end}.\n"));
        self.report.tables() + &burned.unwrap_or_default() + &self.report.sentences()
    }
}
