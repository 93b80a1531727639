//! The median that every screen shows for validators' figures.

/// Returns the highest value that validators with over half of the given stake meet or exceed. An
/// even split gives the lower value, as it does in the ledger's trials.
pub fn stake_median(values: impl Iterator<Item = (f64, u64)>) -> Option<f64> {
    let mut values: Vec<_> = values.map(|(value, stake)| (value, u128::from(stake))).collect();
    values.sort_by(|first, other| other.0.total_cmp(&first.0));
    let total: u128 = values.iter().map(|(_, stake)| stake).sum();
    let mut sum = 0;
    values.into_iter().find_map(|(value, stake)| {
        sum += stake;
        (sum * 2 > total).then_some(value)
    })
}
