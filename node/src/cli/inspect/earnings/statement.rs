//! Adds up the pages of `GET /v1/earnings`.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use ganglion_api::types::Amount;
use ganglion_api::{
    ApiError, StatementPage, StatementPeriod, StatementRow, StatementTotals, UnsettledEpochs,
};
use ganglion_base::diagnostics::{Code, Diagnose as _};
use ganglion_base::exit::Failure;
use ganglion_chain::prize::Note;
use ganglion_types::{Coldkey, Rao};
use serde::Serialize;

use super::EarningsArgs;
use super::source::Source;
use crate::cli::common::api::with_hint;
use crate::cli::common::progress::ProgressLine;

const COLDKEYS_MAX: usize = 100_000;
/// A track has one range of unsettled epochs, unless it settles or its emission stops meanwhile.
const UNSETTLED_MAX: usize = 4_096;

#[derive(Debug, Serialize)]
pub(super) struct Statement {
    pub(super) period: StatementPeriod,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) rounded_to_eras: bool,
    pub(super) totals: StatementTotals,
    pub(super) pool: Option<Pool>,
    /// `None` unless the prize counts from submission.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) unsettled: Option<Vec<UnsettledEpochs>>,
    /// One row per coldkey, sorted by descending pay. The JSON report adds their payees.
    #[serde(skip)]
    pub(super) rows: Vec<StatementRow>,
    /// With `--payees`, each coldkey's note.
    #[serde(skip)]
    pub(super) payees: Option<BTreeMap<String, Note>>,
}

/// The division of a prize, in billionths of its currency.
#[derive(Debug, Serialize)]
pub(super) struct Pool {
    pub(super) amount_rao: Amount,
    pub(super) paid_rao: Amount,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) unsettled_rao: Option<Amount>,
    pub(super) left_over_rao: Amount,
    /// The part of `left_over_rao` that is neither burned nor unearned.
    pub(super) rounding_rao: Amount,
}

impl Statement {
    pub(super) fn fetch(source: &Source<'_>, args: &EarningsArgs) -> Result<Self, Failure> {
        let pool = args.pool.map(Rao::get);
        let get = |to, page| source.page(args, to, page);
        let mut page = get(args.to.0, None)?;
        let period = page.period.clone();
        let mut sums = Sums::default();
        let mut progress = ProgressLine::new();
        let mut done = 0;
        loop {
            sums.add(&page, !args.no_names)?;
            let Some(next) = page.next else { break };
            let before = std::mem::replace(&mut done, next.saturating_sub(period.first_epoch));
            progress.show(&format!("Read {done} of {} epochs", period.epochs));
            // Keep the period's end from the first page: an open end moves with every epoch.
            page = get(Some(period.to_ms), Some(next))?;
            // Each page must advance within the period, or a faulty node could page forever.
            if page.period != period || done <= before || done >= period.epochs {
                return Err(invalid("its pages do not belong to one period"));
            }
        }

        let mut totals = sums.totals;
        let mut rows = Vec::from_iter(sums.rows.into_values());
        rows.sort_by_key(|row| Reverse((row.pool_rao, row.mining_rao, row.validating_rao)));
        if period.epochs == 0 {
            totals.pool_unearned_rao = Amount(pool.unwrap_or(0));
        }
        let unsettled = args.from_submission.then_some(sums.unsettled);
        let pool = pool.map(|amount| {
            let pool = Pool::of(amount, &totals, &rows, unsettled.as_deref());
            pool.ok_or_else(|| invalid("its parts exceed the pool"))
        });
        let pool = pool.transpose()?;
        let payees =
            args.payees.map(|chain| source.notes((chain > 0).then_some(chain))).transpose()?;
        Ok(Self { pool, unsettled, period, rounded_to_eras: args.eras, totals, rows, payees })
    }
}

impl Pool {
    fn of(
        amount: u64,
        totals: &StatementTotals,
        rows: &[StatementRow],
        unsettled: Option<&[UnsettledEpochs]>,
    ) -> Option<Self> {
        let unpaid = rows.iter().map(|row| row.pool_rao.0).try_fold(amount, u64::checked_sub)?;
        let mut held = unsettled.into_iter().flatten().map(|epochs| epochs.pool_rao.0);
        let left = held.try_fold(unpaid, u64::checked_sub)?;
        let explained = totals.pool_burned_rao.0.checked_add(totals.pool_unearned_rao.0)?;
        Some(Self {
            amount_rao: Amount(amount),
            paid_rao: Amount(amount - unpaid),
            unsettled_rao: unsettled.map(|_| Amount(unpaid - left)),
            left_over_rao: Amount(left),
            rounding_rao: Amount(left.checked_sub(explained)?),
        })
    }
}

#[derive(Default)]
struct Sums {
    totals: StatementTotals,
    unsettled: Vec<UnsettledEpochs>,
    rows: BTreeMap<Coldkey, StatementRow>,
}

impl Sums {
    fn add(&mut self, page: &StatementPage, with_names: bool) -> Result<(), Failure> {
        let sum = &mut self.totals;
        let part = &page.totals;
        add(&mut sum.emitted_rao.0, part.emitted_rao.0)?;
        add(&mut sum.owner_rao.0, part.owner_rao.0)?;
        add(&mut sum.burned_pay_rao.0, part.burned_pay_rao.0)?;
        add(&mut sum.pool_burned_rao.0, part.pool_burned_rao.0)?;
        add(&mut sum.pool_unearned_rao.0, part.pool_unearned_rao.0)?;
        add(&mut sum.epochs_without_leader_rule, part.epochs_without_leader_rule)?;
        add(&mut sum.estimated_payments, part.estimated_payments)?;
        add(&mut sum.epochs_without_back_pay, part.epochs_without_back_pay)?;
        for row in &page.rows {
            let coldkey: Coldkey =
                row.coldkey.parse().map_err(|_| invalid("a malformed coldkey"))?;
            let sum = self.rows.entry(coldkey).or_insert_with(|| StatementRow {
                coldkey: coldkey.to_string(),
                name: if with_names { row.name.clone() } else { None },
                ..StatementRow::default()
            });
            add(&mut sum.mining_rao.0, row.mining_rao.0)?;
            add(&mut sum.validating_rao.0, row.validating_rao.0)?;
            add(&mut sum.delegators_rao.0, row.delegators_rao.0)?;
            add(&mut sum.pool_rao.0, row.pool_rao.0)?;
        }
        for epochs in &page.unsettled {
            epochs.clone().add_to(&mut self.unsettled);
            if self.unsettled.len() > UNSETTLED_MAX {
                return Err(invalid("too many ranges of unsettled epochs"));
            }
        }
        if self.rows.len() > COLDKEYS_MAX {
            return Err(too_long(&format!("it paid more than {COLDKEYS_MAX} coldkeys")));
        }
        Ok(())
    }
}

fn add(sum: &mut u64, part: u64) -> Result<(), Failure> {
    *sum = sum.checked_add(part).ok_or_else(|| too_long("a total reaches 2^64 rao"))?;
    Ok(())
}

fn too_long(reason: &str) -> Failure {
    Failure::input(Code::USAGE, format!("the period is too long for one statement: {reason}"))
        .with_hint("Use several shorter periods.")
}

fn invalid(reason: &str) -> Failure {
    Failure::check(Code::NODE_ANSWER, format!("the node sent an invalid statement: {reason}"))
}

pub(super) fn statement_error(error: ApiError, args: &EarningsArgs) -> Failure {
    match error.status() {
        Some(400) if args.from_submission => Failure::input(Code::USAGE, error.to_string())
            .with_hint(
                "--from-submission needs a node of this version, and a period in which the subnet \
                 was a competition under rules 5 with payout.shares = [1]. Otherwise leave it out.",
            ),
        Some(409) => Failure::input(Code::PERIOD_OPEN, error.to_string()),
        Some(410) if !args.eras && !args.from_submission => {
            let hint = format!("{} From rules 3 on, --eras works on any node.", error.hint());
            with_hint(error, 410, &hint)
        }
        Some(422) => Failure::input(Code::PERIOD_BEFORE_RELAUNCH, error.to_string()),
        _ => error.into(),
    }
}
