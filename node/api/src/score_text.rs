//! Formats scores, leads and metrics.

use crate::payout_text::show_lead;
use crate::scoreboard::EntryScores;

/// Formats a score in millionths with four decimals.
#[must_use]
pub fn show_score(millionths: u32) -> String {
    format!("{:.4}", f64::from(millionths) / 1e6)
}

/// Formats a lead from the ledger. The ledger caps leads, so one at the cap is shown as a bound:
/// `+25.00 % or more`.
#[must_use]
pub fn show_capped_lead(lead_ppm: i32, margin_ppm: u32) -> String {
    if lead_ppm == i32::MAX {
        return "over +200000 %".into();
    }
    let caps = [margin_ppm.saturating_mul(2).max(250_000), 1_000_000];
    let bound = if lead_ppm > 0 { " or more" } else { " or less" };
    show_lead(lead_ppm) + if caps.contains(&lead_ppm.unsigned_abs()) { bound } else { "" }
}

/// Formats the uncapped lead in score if it is known, and otherwise the ledger's lead.
#[must_use]
pub fn show_true_lead(scores: Option<&EntryScores>, lead_ppm: i32, margin_ppm: u32) -> String {
    match scores.and_then(|scores| scores.lead_ppm) {
        Some(lead) => format!("{:+.2} %", lead as f64 / 1e4),
        None => show_capped_lead(lead_ppm, margin_ppm),
    }
}

/// Formats a metric's value to at least four significant digits, with its unit.
#[must_use]
pub fn show_metric(value: f64, unit: &str) -> String {
    let number = match value.abs() {
        0.0 => "0".into(),
        size @ 1e-4..1e9 => format!("{value:.*}", (3.0 - size.log10().floor()).max(0.0) as usize),
        _ => format!("{value:.3e}"),
    };
    format!("{number} {unit}").trim_end().into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lead_at_the_cap_is_shown_as_a_bound() {
        let shown = [250_000, -250_000, 31_400].map(|lead| show_capped_lead(lead, 20_000));
        assert_eq!(shown, ["+25.00 % or more", "-25.00 % or less", "+3.14 %"]);
    }

    #[test]
    fn a_metric_of_any_size_is_short() {
        let shown = [0.0, -0.012_344, 12_345.6, 1e30].map(|value| show_metric(value, "ms"));
        assert_eq!(shown, ["0 ms", "-0.01234 ms", "12346 ms", "1.000e30 ms"]);
    }
}
