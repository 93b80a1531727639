//! Counts a prize from submission, as rules 5 do. Statements and referees both use this, so that a
//! prize's payments equal its statements.

use ganglion_consensus::ledger::{EpochResult, Recipient, Settlement, State};
use ganglion_storage::Reader;
use ganglion_types::{Epoch, TrackId};

use super::Sums;
use super::period::certified_result;
use crate::history::read_error::ReadError;

/// What becomes of an epoch that cannot count from submission.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fallback {
    LedgerPay,
    Refuse,
}

/// Returns a settlement that reads this node's store.
pub(super) fn settlement<'a>(
    reader: &'a Reader,
    state: &'a State,
) -> Settlement<'a, impl FnMut(Epoch) -> Result<EpochResult, ReadError>> {
    Settlement::new(state, |epoch| certified_result(reader, epoch))
}

impl Sums {
    /// Adds an epoch, whose part of the pool is `prize`. Returns the parts that waiting entries may
    /// still claim, by track.
    pub(super) fn add_with_back_pay(
        &mut self,
        settlement: &mut Settlement<'_, impl FnMut(Epoch) -> Result<EpochResult, ReadError>>,
        result: &EpochResult,
        prize: u64,
        fallback: Fallback,
    ) -> Result<Vec<(TrackId, u64)>, ReadError> {
        let parts = match settlement.divide(result, prize) {
            Err(ReadError::Prize(_)) if fallback == Fallback::LedgerPay => {
                self.add(result, prize);
                self.totals.epochs_without_back_pay += 1;
                return Ok(Vec::new());
            }
            parts => parts?,
        };

        self.add(result, 0);
        let mut unsettled = Vec::new();
        for (recipient, part) in parts {
            match recipient {
                Recipient::Coldkey(key) => self.rows.entry(key).or_default().pool_rao.0 += part,
                Recipient::Burned => self.totals.pool_burned_rao.0 += part,
                Recipient::Unearned => self.totals.pool_unearned_rao.0 += part,
                Recipient::Unsettled(track) => unsettled.push((track, part)),
            }
        }
        Ok(unsettled)
    }
}
