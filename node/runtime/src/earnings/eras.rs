//! Statements from the totals of whole eras, which need no epoch's result.

use std::time::{Duration, Instant};

use ganglion_api::{StatementPage, StatementPeriod, StatementQuery};
use ganglion_base::units::show_time;
use ganglion_consensus::ledger::{State, WHOLE_SHARE};
use ganglion_persist::Rows;
use ganglion_types::history::{EraRow, PayRow};
use ganglion_types::{Coldkey, hex};

use super::{PAGE_ROWS, Sums, period};
use crate::history::read_error::ReadError;
use crate::history::sources::{Sources, decode_pay};

/// A page ends early after this time, because totals may have to be fetched.
const PAGE_TIME: Duration = Duration::from_secs(2);

pub(super) fn read_page(
    sources: &mut Sources<'_>,
    state: &State,
    selection: &StatementQuery,
) -> Result<StatementPage, ReadError> {
    let began = Instant::now();
    let (period, eras) = resolve(state, selection)?;
    let first = selection.page.unwrap_or(period.first_epoch);
    let is_start = selection.to_ms.is_some() && eras.iter().any(|era| era.first == first);
    if selection.page.is_some() && !is_start {
        return Err(ReadError::Invalid(
            "page needs to_ms, and must start an era of the period".into(),
        ));
    }
    let prize = selection.pool_rao.unwrap_or(0).checked_div(period.epochs).unwrap_or(0);
    let mut rest = eras.iter().skip_while(|era| era.first < first);
    let mut sums = Sums::default();
    let mut rows_read = 0;
    for era in rest.by_ref() {
        let rows = sources.rows(Rows::Pay(era.first), &era.pay_root)?;
        let overflow =
            || ReadError::Invalid("a total reaches 2^64 rao; use a shorter period".into());
        sums.add_era(era, decode_pay(&rows), prize).ok_or_else(overflow)?;
        rows_read += rows.len();
        if rows_read >= PAGE_ROWS || began.elapsed() >= PAGE_TIME {
            break;
        }
    }
    let next = rest.next().map(|era| era.first);
    Ok(sums.into_page(state, period, next))
}

/// Returns the eras that end in the selected period, and the period that they cover. Both bounds
/// thus move back to the start of their era, so consecutive periods count every era once.
fn resolve(
    state: &State,
    selection: &StatementQuery,
) -> Result<(StatementPeriod, Vec<EraRow>), ReadError> {
    let times = period::times(state, selection.from_ms, selection.to_ms)?;
    let refuse = |message: String| ReadError::NoEra(message);
    let oldest = state.first_era().ok_or_else(|| {
        refuse(
            "this subnet has no eras: they start with its first epoch under rules 3 or later"
                .into(),
        )
    })?;
    if oldest.first > 1 && times.start <= oldest.time_before {
        let start = show_time(oldest.time_before + 1);
        return Err(refuse(format!(
            "the period starts before the first era, which began at {start}"
        )));
    }

    let mut eras = state.closed_eras().to_vec();
    eras.extend(state.complete_era().map(|(era, _)| era));
    let before = eras.iter().rfind(|era| era.time < times.start);
    let first_epoch = before.map_or(oldest.first, |era| era.last + 1);
    let from_ms = before.map_or(oldest.time_before, |era| era.time) + 1;
    eras.retain(|era| times.contains(&era.time));

    let period = StatementPeriod {
        subnet: state.subnet().to_hex(),
        from_ms,
        to_ms: eras.last().map_or(from_ms, |era| era.time + 1),
        first_epoch,
        epochs: eras.last().map_or(0, |era| era.last + 1 - first_epoch),
        last_cut: eras.last().map(|era| hex(&era.last_cut)),
    };
    Ok((period, eras))
}

impl Sums {
    /// Adds an era in which each epoch's part of the pool is `prize`. `None` if the emission
    /// overflows; the other sums are parts of it or of the pool.
    fn add_era(
        &mut self,
        era: &EraRow,
        pay: impl Iterator<Item = (Coldkey, PayRow)>,
        prize: u64,
    ) -> Option<()> {
        let prize_for = |share: u64| {
            u64::try_from(u128::from(prize) * u128::from(share) / u128::from(WHOLE_SHARE)).ok()
        };
        let totals = &mut self.totals;
        totals.emitted_rao.0 =
            totals.emitted_rao.0.checked_add(era.emitted).filter(|sum| *sum < u64::MAX)?;
        totals.owner_rao.0 += era.owner_part;
        totals.burned_pay_rao.0 += era.burned_pay;
        totals.pool_burned_rao.0 += prize_for(era.burned_share)?;
        totals.pool_unearned_rao.0 += prize * era.unearned_epochs;
        totals.epochs_without_leader_rule += era.epochs_without_leader_rule;
        for (coldkey, row) in pay {
            let sum = self.rows.entry(coldkey).or_default();
            sum.mining_rao.0 += row.mining;
            sum.validating_rao.0 += row.validating;
            sum.delegators_rao.0 += row.delegators;
            sum.pool_rao.0 += prize_for(row.share)?;
        }
        Some(())
    }
}
