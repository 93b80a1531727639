//! Shows cross-marking factors in the output of `ganglion metagraph` and `ganglion epoch show`.

use std::collections::BTreeMap;

use comfy_table::{Cell, Color};
use ganglion_api::show_fraction;
use ganglion_api::states::MarkingState;
use ganglion_api::types::{MarkingMeasure, MarkingReport};

use crate::cli::common::tables::{Rows, wrapped};

/// Validators with their uids.
type Validators<'a> = [(u16, &'a MarkingReport)];

/// Formats the measured factor, in parentheses if it is not applied to dividends.
pub(super) fn factor_cell(report: Option<&MarkingReport>) -> Cell {
    let Some(report) = report else { return Cell::new("") };
    let factor = show_fraction(report.measured_factor);
    let is_applied = report.status == MarkingState::Enforced;
    let cell = Cell::new(if is_applied { factor } else { format!("({factor})") });
    match report.measured_factor {
        u16::MAX => cell,
        _ => cell.fg(if is_applied { Color::Red } else { Color::Yellow }),
    }
}

/// Explains which factors are applied, and why any validator is below or near a floor. Returns an
/// empty string without cross-marking.
pub(super) fn notes(validators: &Validators<'_>) -> String {
    if validators.is_empty() {
        return String::new();
    }
    let mut text = format!("\n{}", wrapped(&legend(validators)));
    for (uid, report) in validators.iter().filter(|(_, report)| report.has_low_headroom()) {
        text.push_str(&wrapped(&format!("uid {uid}: {}", report.reason)));
    }
    text
}

fn legend(validators: &Validators<'_>) -> String {
    let mut unapplied: BTreeMap<&str, usize> = BTreeMap::new();
    for (_, report) in
        validators.iter().filter(|(_, report)| report.status != MarkingState::Enforced)
    {
        *unapplied.entry(report.status.name()).or_default() += 1;
    }
    let causes = unapplied.iter().map(|(status, count)| {
        let cause = match *status {
            "warming_up" => "warming up",
            "exempt" => "exempt with a third of the stake or more",
            "suspended" => "while marking is suspended",
            "observed" => "because `enforce` is false",
            other => other,
        };
        format!("{count} {cause}")
    });
    let causes = causes.collect::<Vec<_>>().join(", ");
    match unapplied.values().sum::<usize>() {
        0 => "Cross-marking factors are applied to the dividends.".into(),
        count if count == validators.len() => {
            format!("Cross-marking factors are only published, not applied: {causes}.")
        }
        _ => format!(
            "Cross-marking factors are applied to the dividends, except those in parentheses: \
             {causes}."
        ),
    }
}

/// Renders each validator's agreement and coverage. Returns an empty string without cross-marking.
pub(super) fn measures(validators: &Validators<'_>) -> String {
    if validators.is_empty() {
        return String::new();
    }
    let mut rows = Rows::new(&[
        ">UID",
        "STATUS",
        ">FACTOR",
        ">COMPLETION",
        "MEASURE",
        ">AS AUTHOR",
        ">AS MARKER",
        ">STANDARD",
        ">FLOOR",
    ]);
    for (uid, report) in validators {
        let first = [
            Cell::new(uid),
            Cell::new(&report.status),
            factor_cell(Some(report)),
            Cell::new(show_fraction(report.completion)),
        ];
        rows.add(first.into_iter().chain(measure_cells("agreement", report.agreement)));
        let blank = std::iter::repeat_n(Cell::new(""), 4);
        rows.add(blank.chain(measure_cells("coverage", report.coverage)));
    }
    format!("\n{}", rows.render())
}

fn measure_cells(name: &str, measure: MarkingMeasure) -> [Cell; 5] {
    let value = |value: Option<u16>| match value {
        None => Cell::new("-"),
        Some(value) if value < measure.floor => Cell::new(show_fraction(value)).fg(Color::Red),
        Some(value) => Cell::new(show_fraction(value)),
    };
    [
        Cell::new(name),
        value(measure.as_author),
        value(measure.as_marker),
        Cell::new(show_fraction(measure.standard)),
        Cell::new(show_fraction(measure.floor)),
    ]
}
