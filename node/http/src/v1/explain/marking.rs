//! Explains the effect of cross-marking on rewards (`docs/spec/marking.md`).

use ganglion_api::show_fraction;
use ganglion_api::types::{MarkingMeasure, MarkingReport};
use ganglion_consensus::ledger::{EpochResult, ResultRow};
use ganglion_runtime::earnings::payments::{Payments, is_forfeited};

use super::{NAMED_MAX, list, percent};

/// The factors of an epoch with cross-marking.
pub(super) struct Factors<'a> {
    result: &'a EpochResult,
    payments: Payments,
    /// Total paid for validating, in rao.
    validating: u64,
}

impl<'a> Factors<'a> {
    /// Collects an epoch's factors; returns `None` if cross-marking was off.
    pub(super) fn of(result: &'a EpochResult) -> Option<Self> {
        result.rows.iter().find_map(|row| row.marking)?;
        let payments = Payments::of(&result.rows);
        let parts = result.rows.iter().map(|row| payments.for_validating(row));
        Some(Self { result, payments, validating: parts.fold(0, u64::saturating_add) })
    }

    /// Describes how weights and factors were derived, and how the factors changed payments.
    pub(super) fn summary(&self) -> String {
        let origin = "Cross-marking: each validator reveals a sheet with its scores for its own \
                      tasks and for a sample of other validators' tasks. The ledger derives its \
                      weights from the former, and compares the latter to give it a factor on its \
                      dividends.";
        if !self.payments.are_redistributed() {
            return format!("{origin} No factor changed a payment in this epoch.");
        }
        let is_reduced = |row: &&ResultRow| {
            row.marking.is_some_and(|marking| marking.applied_factor() < u16::MAX)
        };
        let reduced: Vec<&ResultRow> = self.result.rows.iter().filter(is_reduced).collect();
        let names = reduced.iter().take(NAMED_MAX).map(|row| format!("uid {}", row.uid));
        format!(
            "{origin} The factor was below 1 for {}, which left {} of all dividends. These were scaled \
             back to their former sum, so the validators share what was withheld and the miners \
             are paid the same.",
            list(names, reduced.len()),
            percent(self.payments.left, self.payments.earned),
        )
    }

    /// Describes a validator's measures, factor and final share. Each sentence has a leading space.
    pub(super) fn explain(&self, row: &ResultRow) -> String {
        let mut text = row.marking.map_or_default(|marking| findings(&marking.into()));
        if self.validating == 0 {
            return text;
        }
        if is_forfeited(row) {
            text.push_str(
                " It forfeited this epoch's dividends, because it did not reveal a valid sheet for \
                 its commit in time, or signed conflicting messages.",
            );
        } else if self.payments.are_redistributed() {
            text.push_str(&format!(
                " After the factors it received {} of the validator rewards.",
                percent(self.payments.for_validating(row), self.validating)
            ));
        }
        text
    }
}

fn findings(report: &MarkingReport) -> String {
    format!(
        " Its marking measures are: agreement {}; coverage {}; completion {}. {}",
        values(report.agreement),
        values(report.coverage),
        show_fraction(report.completion),
        report.reason
    )
}

fn values(measure: MarkingMeasure) -> String {
    let [author, marker, standard, floor] =
        [measure.as_author, measure.as_marker, Some(measure.standard), Some(measure.floor)]
            .map(|value| value.map_or_else(|| "unknown".into(), show_fraction));
    format!("{author} as author and {marker} as marker (standard {standard}, floor {floor})")
}
