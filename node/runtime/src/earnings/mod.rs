//! Statements of what each coldkey earned in a period. `docs/guides/sponsor.md` defines their figures.

mod back_pay;
mod eras;
pub mod payments;
mod period;
pub mod slice;
pub mod unsettled;

use std::collections::BTreeMap;

use ganglion_api::competition::DisplayName;
use ganglion_api::types::Amount;
use ganglion_api::{
    StatementPage, StatementPeriod, StatementQuery, StatementRow, StatementTotals, UnsettledEpochs,
};
use ganglion_consensus::ledger::{EpochResult, ResultRow, State as Ledger, TrackState};
use ganglion_storage::Reader;
use ganglion_types::extensions::Rules;
use ganglion_types::{Coldkey, Epoch};

use self::back_pay::Fallback;
use self::payments::{Payments, paid_to_owner};
use crate::history::read_error::ReadError;
use crate::history::sources::Sources;

/// Maximum number of epochs in a page. Even at the highest emission, their sum is far below 2^64.
const PAGE_EPOCHS: u64 = 256;
/// A page ends early once its epochs have this many result rows.
const PAGE_ROWS: usize = 16_384;

/// Reads a page of a statement.
pub fn statement(
    sources: &mut Sources<'_>,
    state: &Ledger,
    selection: &StatementQuery,
) -> Result<StatementPage, ReadError> {
    if selection.eras == Some(true) {
        return eras::read_page(sources, state, selection);
    }
    read_page(sources.reader, state, selection)
}

fn read_page(
    reader: &Reader,
    state: &Ledger,
    selection: &StatementQuery,
) -> Result<StatementPage, ReadError> {
    let period = period::resolve(reader, state, selection.from_ms, selection.to_ms)?;
    let epochs = period.first_epoch..period.first_epoch + period.epochs;
    // Without a fixed end, each page could divide the pool by a different number of epochs.
    if selection.page.is_some_and(|page| selection.to_ms.is_none() || !epochs.contains(&page)) {
        return Err(ReadError::Invalid(
            "page needs to_ms, and must be an epoch of the period".into(),
        ));
    }
    let prize = selection.pool_rao.unwrap_or(0).checked_div(period.epochs).unwrap_or(0);
    let mut next = selection.page.unwrap_or(epochs.start);
    let end = epochs.end.min(next + PAGE_EPOCHS);
    let mut sums = Sums::default();
    let mut rows_read = 0;
    let mut settlement = back_pay::settlement(reader, state);
    // A prize that began under rules 5 runs on under rules 6, which have no back pay.
    let rules = state.hyperparameters().extensions.rules;
    let fallback = if rules >= Rules::V6 { Fallback::LedgerPay } else { Fallback::Refuse };
    while next < end && rows_read < PAGE_ROWS {
        let result = period::certified_result(reader, Epoch::new(next))?;
        if selection.from_submission == Some(true) {
            for (track, part) in
                sums.add_with_back_pay(&mut settlement, &result, prize, fallback)?
            {
                sums.add_unsettled(TrackState::of(state, track), next, part);
            }
        } else {
            sums.add(&result, prize);
        }
        next += 1;
        rows_read += result.rows.len();
    }
    let next = (next < epochs.end).then_some(next);
    Ok(sums.into_page(state, period, next))
}

#[derive(Default)]
struct Sums {
    totals: StatementTotals,
    unsettled: Vec<UnsettledEpochs>,
    rows: BTreeMap<Coldkey, StatementRow>,
}

impl Sums {
    /// Adds an epoch, whose part of the pool is `prize`.
    fn add(&mut self, result: &EpochResult, prize: u64) {
        let header = &result.header;
        let totals = &mut self.totals;
        let payments = Payments::of_result(result);
        let for_mining = |row: &ResultRow| payments.for_mining(row).min(paid_to_owner(row));
        let burned = header.extensions.burned_pay.get();
        let miners_part = result.rows.iter().map(for_mining).sum::<u64>() + burned;
        let prize_for = |pay: u64| {
            let part = u128::from(prize) * u128::from(pay) / u128::from(miners_part.max(1));
            u64::try_from(part).unwrap_or(prize)
        };
        totals.emitted_rao.0 += header.emitted.get();
        totals.owner_rao.0 += header.owner_part.get();
        totals.burned_pay_rao.0 += burned;
        totals.pool_burned_rao.0 += prize_for(burned);
        totals.pool_unearned_rao.0 += if miners_part == 0 { prize } else { 0 };
        totals.epochs_without_leader_rule += u64::from(header.extensions.standings.is_none());
        for row in result.rows.iter().filter(|row| !row.paid.is_zero()) {
            let sum = self.rows.entry(row.coldkey).or_default();
            let mining = for_mining(row);
            sum.mining_rao.0 += mining;
            sum.validating_rao.0 += paid_to_owner(row) - mining;
            sum.delegators_rao.0 += row.delegated.get();
            sum.pool_rao.0 += prize_for(mining);
            totals.estimated_payments += u64::from(0 < mining && mining < row.paid.get());
        }
    }

    /// Adds a part of an epoch's prize that waiting entries may still claim.
    fn add_unsettled(&mut self, track: TrackState<'_>, epoch: u64, part: u64) {
        let track = track.name().map(String::from);
        UnsettledEpochs { track, first_epoch: epoch, last_epoch: epoch, pool_rao: Amount(part) }
            .add_to(&mut self.unsettled);
    }

    fn into_page(
        mut self,
        state: &Ledger,
        period: StatementPeriod,
        next: Option<u64>,
    ) -> StatementPage {
        let unsettled = std::mem::take(&mut self.unsettled);
        StatementPage { period, totals: self.totals, rows: self.into_rows(state), unsettled, next }
    }

    /// Returns the rows, each with the display name of the coldkey's oldest participant. Newer ones
    /// are ignored, because anyone can register a participant for any coldkey.
    fn into_rows(self, state: &Ledger) -> Vec<StatementRow> {
        let mut oldest = BTreeMap::new();
        for (uid, member) in state.participants() {
            let found = oldest.entry(member.coldkey).or_insert((member.registered_at, uid));
            *found = (member.registered_at, uid).min(*found);
        }
        let named = |(coldkey, row): (Coldkey, StatementRow)| {
            let name = oldest.get(&coldkey).and_then(|(_, uid)| DisplayName::of(state, *uid));
            StatementRow {
                coldkey: coldkey.to_string(),
                name: name.map(|display| display.name),
                ..row
            }
        };
        self.rows.into_iter().map(named).collect()
    }
}
