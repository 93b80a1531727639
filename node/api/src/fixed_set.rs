//! What a fixed test set can prove (`docs/spec/competitions.md`, "Trials").

/// Returns the least gain over `score` that a set of `size` tasks can prove; 0 for fresh tasks. It
/// solves the ledger's `2 · size · gain² = 9 · sum · (2 − sum)`, where `sum` adds both scores.
#[must_use]
pub fn least_gain(size: u32, score: f64) -> f64 {
    if size == 0 {
        return 0.0;
    }
    let square = 2.0 * f64::from(size) + 9.0;
    let linear = 9.0 * (1.0 - 2.0 * score);
    let constant = 36.0 * score * (1.0 - score);
    (linear + (linear.powi(2) + square * constant).sqrt()) / square
}
