//! The statement of one slice of a prize, for referees.

use std::ops::Range;

use ganglion_consensus::ledger::{Entrant, Settlement, State};
use ganglion_storage::Reader;
use ganglion_types::{Coldkey, Epoch, TrackId};

use super::back_pay::{self, Fallback};
use super::{Sums, period};
use crate::history::read_error::ReadError;

/// A part of a slice's pool.
#[derive(Clone, Copy, Debug)]
pub struct SlicePart {
    /// The track and epoch, if entries that still wait may claim it.
    pub unsettled: Option<(TrackId, Epoch)>,
    /// Who gets it, unless one of those wins.
    pub coldkey: Option<Coldkey>,
    /// Its size.
    pub share: u64,
}

/// Divides `pool` among the epochs in a span of Unix milliseconds, as `GET /v1/earnings` does. An
/// epoch that cannot count from submission follows the ledger's pay, so that no revision freezes a
/// prize.
///
/// # Errors
/// If the span is not over, or a result is missing.
pub fn divide_slice(
    reader: &Reader,
    state: &State,
    (span, pool): (Range<u64>, u64),
    from_submission: bool,
) -> Result<Vec<SlicePart>, ReadError> {
    let period = period::resolve(reader, state, Some(span.start), Some(span.end))?;
    let prize = pool.checked_div(period.epochs).unwrap_or(0);
    let mut settlement = back_pay::settlement(reader, state);

    let mut sums = Sums::default();
    let mut parts = Vec::new();
    for epoch in (period.first_epoch..period.first_epoch + period.epochs).map(Epoch::new) {
        let result = period::certified_result(reader, epoch)?;
        if !from_submission {
            sums.add(&result, prize);
            continue;
        }
        for (track, share) in
            sums.add_with_back_pay(&mut settlement, &result, prize, Fallback::LedgerPay)?
        {
            let coldkey = settlement.owner(&result, track)?;
            parts.push(SlicePart { unsettled: Some((track, epoch)), coldkey, share });
        }
    }

    let paid = sums.rows.into_iter().filter(|(_, row)| row.pool_rao.0 > 0);
    parts.extend(paid.map(|(key, row)| SlicePart {
        unsettled: None,
        coldkey: Some(key),
        share: row.pool_rao.0,
    }));
    Ok(parts)
}

/// Returns the entries that have taken the lead after an epoch, oldest first.
///
/// # Errors
/// If a result is missing.
pub fn winners_after(
    reader: &Reader,
    state: &State,
    epoch: u64,
) -> Result<Vec<(Entrant, Coldkey)>, ReadError> {
    let read = |epoch| period::certified_result(reader, epoch);
    let settlement = Settlement::new(state, read);

    // A leader that came with a relaunch counts as having won in epoch 1.
    let mut winners = Vec::new();
    for epoch in epoch.max(1) + 1..=state.epoch().get() {
        winners.extend(settlement.winners(&read(Epoch::new(epoch))?));
    }
    Ok(winners)
}
