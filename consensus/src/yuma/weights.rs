//! Clips weights to consensus and ranks the uids
//! (`docs/spec/yuma.md`, "Consensus" and "Weights for bonds").

use super::fixed::{ONE, Q, mul, normalise, total};
use super::matrix::Row;

/// The results of clipping, by uid.
pub(super) struct Clipped {
    /// The sum of each validator's clipped weights.
    pub(super) trust: Vec<Q>,
    /// Normalised ranks: the stake-weighted sum of the clipped weights on each uid.
    pub(super) incentive: Vec<Q>,
}

/// Computes trust and incentive, and replaces the weights with those used for bonds: an
/// interpolation from the raw weights (`penalty` of zero) to the clipped ones (`penalty` of one).
#[inline(always)]
pub(super) fn clip(
    rows: &mut [Row<'_>],
    consensus: &[Q],
    active_stake: &[Q],
    penalty: Q,
) -> Clipped {
    let n = consensus.len();
    let mut trust = vec![0; n];
    let mut ranks = vec![0_u64; n];
    let mut clipped = Vec::new();
    let spared = ONE.saturating_sub(penalty);

    for row in rows {
        clipped.resize(row.values.len(), 0);
        let cells = row.values.iter_mut().zip(&mut clipped);
        row.columns.read(cells, consensus, |(weight, clipped), limit| {
            *clipped = limit.min(*weight);
            // Equals weight + mul(penalty, clipped - weight), without a negative factor.
            *weight = clipped.wrapping_add(mul(spared, weight.wrapping_sub(*clipped)));
        });

        row.set_own(&mut trust, total(&clipped));
        let stake = row.own(active_stake);
        row.columns.update(clipped.iter(), &mut ranks, |clipped, rank| {
            *rank = rank.wrapping_add(mul(stake, *clipped));
        });
    }
    normalise(&mut ranks);
    Clipped { trust, incentive: ranks }
}
