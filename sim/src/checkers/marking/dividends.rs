//! Checker: the emission is paid in full, and factors move pay only among validators, in the right amounts.

use ganglion_types::proto::ResultRow;

use super::factors::ENFORCED;
use super::{Check, Step, WHOLE, require};
use crate::report::{HONEST_PAY, HONEST_PAY_ENFORCED, HONEST_PAY_TAKEN};

/// The tolerance for rounding errors, as a share of the emission.
const TOLERANCE: f64 = 1e-6;

fn applied(row: &ResultRow) -> u128 {
    let enforced = row.marking.filter(|assessment| assessment.status == ENFORCED);
    enforced.map_or(WHOLE, |assessment| assessment.factor.into()).into()
}

/// Returns the result rows with each unforfeited `validator_emission` multiplied by its factor and
/// renormalized, or `None` if the factors change nothing.
pub(super) fn with_factors(step: &Step<'_>) -> Option<Vec<ResultRow>> {
    let earns = |row: &ResultRow| !step.forfeits.contains(&row.uid);
    let earning = || step.results.values().filter(|row| earns(row));
    let claim = |row: &ResultRow| u128::from(row.validator_emission) * applied(row);
    let sum: u128 = earning().map(|row| u128::from(row.validator_emission)).sum();
    let claims: u128 = earning().map(claim).sum();
    let scaled = |mut row: ResultRow| {
        if earns(&row) {
            row.validator_emission = (sum * claim(&row) / claims) as u64;
        }
        row
    };
    let changes = claims > 0 && claims < sum * u128::from(WHOLE);
    changes.then(|| step.results.values().cloned().map(scaled).collect())
}

/// Counts what honest validators earn before their factors, and what they have lost in `scaled`.
/// One validator's gain does not offset another's loss.
fn count_honest_pay(step: &mut Step<'_>, scaled: &[ResultRow]) {
    if step.now.marking().is_none() {
        return;
    }
    for (before, after) in step.results.values().zip(scaled) {
        if !step.honest.contains(&before.uid) || step.forfeits.contains(&before.uid) {
            continue;
        }
        let due = before.validator_emission as usize;
        step.events.count(HONEST_PAY, due);
        if before.marking.is_some_and(|assessment| assessment.status == ENFORCED) {
            step.events.count(HONEST_PAY_ENFORCED, due);
        }
        step.events.count(HONEST_PAY_TAKEN, due.saturating_sub(after.validator_emission as usize));
    }
}

pub(super) fn check(step: &mut Step<'_>) -> Check {
    let header = &step.header;
    let burned = header.extensions.map_or(0, |extensions| extensions.burned_pay);
    let paid: u64 = step.results.values().map(|row| row.paid).sum();
    require(paid + burned + header.owner_part == header.emitted, || {
        format!("{paid} rao are paid and {burned} burned, of {} emitted", header.emitted)
    })?;
    let rows = with_factors(step);
    step.events.count("epochs with pay withheld", rows.is_some().into());
    let rows = rows.unwrap_or_else(|| step.results.values().cloned().collect());
    count_honest_pay(step, &rows);
    // Under `[payout]` or with tracks, the `pay` checker verifies the amounts instead.
    if step.before.has_payout() || step.before.layout.has_tracks() {
        return Ok(());
    }
    let claim = |row: &ResultRow| {
        let forfeits = step.forfeits.contains(&row.uid);
        row.server_emission + if forfeits { 0 } else { row.validator_emission }
    };
    let all = rows.iter().map(claim).sum::<u64>().max(1);
    rows.iter().try_for_each(|row| {
        let expected = paid as f64 * claim(row) as f64 / all as f64;
        require((row.paid as f64 - expected).abs() <= TOLERANCE * paid as f64, || {
            format!("uid {} gets {} rao, not {expected:.0}", row.uid, row.paid)
        })
    })
}
