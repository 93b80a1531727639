//! Renders an earnings statement as text, CSV or JSON, always with exact amounts.

use comfy_table::Cell;
use ganglion_api::types::Amount;
use ganglion_api::{StatementRow, UnsettledEpochs};
use ganglion_base::text;
use ganglion_base::units::show_time;
use ganglion_chain::prize::{Account, Note};
use ganglion_types::Rao;
use serde::Serialize;

use super::statement::Statement;
use crate::cli::common::tables::{Rows, units};
use crate::cli::output;

fn note_of<'a>(statement: &'a Statement, row: &StatementRow) -> Option<&'a Note> {
    statement.payees.as_ref()?.get(&row.coldkey)
}

#[derive(Serialize)]
struct Report<'a> {
    #[serde(flatten)]
    statement: &'a Statement,
    rows: Vec<RowReport<'a>>,
    warnings: Vec<String>,
}

#[derive(Serialize)]
struct RowReport<'a> {
    #[serde(flatten)]
    row: &'a StatementRow,
    /// Omitted unless payees were asked for, and null if the coldkey named none.
    #[serde(skip_serializing_if = "Option::is_none")]
    payee: Option<Option<Payee>>,
}

#[derive(Serialize)]
struct Payee {
    chain_id: u64,
    account: Account,
    note: String,
}

pub(super) fn json(statement: &Statement) -> impl Serialize {
    let payee = |note: &Note| Payee {
        chain_id: note.chain_id,
        account: note.account,
        note: note.to_string(),
    };
    let rows = statement.rows.iter().map(|row| RowReport {
        row,
        payee: statement.payees.is_some().then(|| note_of(statement, row).map(payee)),
    });
    let report = Report { statement, rows: rows.collect(), warnings: warnings(statement) };
    output::tagged("ganglion/earnings/1", report)
}

pub(super) fn summary(
    Statement { period, totals, pool, rounded_to_eras, unsettled, .. }: &Statement,
) -> String {
    let from = show_time(period.from_ms);
    let to = show_time(period.to_ms);
    let mut lines = vec![
        format!("subnet     {}", text::line(&period.subnet)),
        format!("period     {from} up to, but not including, {to}"),
    ];
    if *rounded_to_eras {
        lines.push(
            "rounded    to the whole eras that end in the period; an open era is left out".into(),
        );
    }
    if let Some(cut) = &period.last_cut {
        let first = period.first_epoch;
        let count = period.epochs;
        let last = first.saturating_add(count).saturating_sub(1);
        lines.push(format!("epochs     {first} to {last} ({count})"));
        lines.push(format!("last cut   {}", text::line(cut)));
    }

    let [emitted, owner, burned] =
        [totals.emitted_rao, totals.owner_rao, totals.burned_pay_rao].map(units);
    lines.push(format!("emitted    {emitted}, of which {owner} to the owner and {burned} burned"));
    if let Some(pool) = pool {
        let [amount, paid, left] = [pool.amount_rao, pool.paid_rao, pool.left_over_rao].map(units);
        let [burned, unearned, rounding] =
            [totals.pool_burned_rao, totals.pool_unearned_rao, pool.rounding_rao].map(units);
        lines.push(format!("pool       {amount}, of which {paid} to miners"));
        if let Some(unsettled) = unsettled {
            lines.extend(back_pay_lines(unsettled, totals.epochs_without_back_pay, period.epochs));
        }
        lines.push(format!(
            "left over  {left}: {burned} burned shares, {unearned} unearned, {rounding} rounding"
        ));
    }
    lines.join("\n")
}

/// Describes a prize from submission, of whose `epochs` some follow the ledger's pay.
fn back_pay_lines(unsettled: &[UnsettledEpochs], by_ledger: u64, epochs: u64) -> Vec<String> {
    let exception = match by_ledger {
        0 => String::new(),
        _ if by_ledger == epochs => {
            return vec![
                "counted    by the ledger's pay; only rules 5 count from submission".into(),
            ];
        }
        _ => format!(", but by the ledger's pay in {by_ledger} of {epochs} epochs"),
    };
    let mut lines = vec![format!("counted    from each winner's submission{exception}")];
    lines.extend(unsettled.iter().map(unsettled_line));
    lines.extend(unsettled.is_empty().then(|| "unsettled  nothing".into()));
    lines
}

fn unsettled_line(epochs: &UnsettledEpochs) -> String {
    let UnsettledEpochs { track, first_epoch, last_epoch, pool_rao } = epochs;
    let track = track.as_deref().map(|name| format!(" of track {}", text::line(name)));
    format!(
        "unsettled  {} for epochs {first_epoch} to {last_epoch}{}, whose entries still wait",
        units(*pool_rao),
        track.unwrap_or_default()
    )
}

/// Warns a sponsor against paying on anything but a coldkey's own word.
fn payee_warnings(statement: &Statement) -> Vec<String> {
    let winners = || statement.rows.iter().filter(|row| row.pool_rao.0 > 0);
    let mut warnings = Vec::new();
    if winners().any(|row| row.name.is_some()) {
        warnings.push(
            "names are unverified: anyone can put one beside any coldkey. Pay only the accounts that --payees shows".into(),
        );
    }

    let missing = winners().filter(|row| note_of(statement, row).is_none()).count();
    if statement.payees.is_some() && missing > 0 {
        warnings.push(format!("this node has seen no signed account for {missing} of the winners; each must run `ganglion payee`"));
    }
    warnings
}

pub(super) fn warnings(statement: &Statement) -> Vec<String> {
    let Statement { period, totals, rounded_to_eras, unsettled, .. } = statement;
    let mut warnings = Vec::new();
    if period.epochs == 0 && *rounded_to_eras {
        warnings.push("no era ended in this period; widen it, or leave out --eras".into());
    } else if period.epochs == 0 {
        warnings.push("the subnet certified no epoch in this period".into());
    }
    if unsettled.as_ref().is_some_and(|all| !all.is_empty()) {
        warnings.push(format!(
            "some epochs are unsettled. Ask again later with --from {} --to {}; another period \
             would divide the pool differently",
            show_time(period.from_ms),
            show_time(period.to_ms)
        ));
    }
    if totals.epochs_without_leader_rule > 0 {
        warnings.push(format!(
            "the leader rule was off in {} of {} epochs, so a miner could multiply its pay by \
             registering one model several times",
            totals.epochs_without_leader_rule, period.epochs
        ));
    }
    if totals.estimated_payments > 0 {
        warnings.push(format!(
            "a uid earned for both mining and validating in {} of the payments; their amounts are \
             certified, but the division between the two is an estimate",
            totals.estimated_payments
        ));
    }
    warnings.extend(payee_warnings(statement));
    warnings
}

fn columns(statement: &Statement) -> Vec<&'static str> {
    let pool = statement.pool.as_ref().map(|_| ">POOL");
    let pay = ["COLDKEY", ">MINING", ">VALIDATING", ">DELEGATORS"];
    let payee = statement.payees.iter().flat_map(|_| [">CHAIN", "PAYEE"]);
    pay.into_iter().chain(pool).chain(payee).chain(["NAME"]).collect()
}

fn cells(statement: &Statement, row: &StatementRow, show_name: fn(&str) -> String) -> Vec<String> {
    let pool = statement.pool.as_ref().map(|_| row.pool_rao);
    let amounts = [row.mining_rao, row.validating_rao, row.delegators_rao].into_iter().chain(pool);
    let decimal = |Amount(rao)| format!("{}.{:09}", rao / Rao::PER_UNIT, rao % Rao::PER_UNIT);
    let name = row.name.as_deref().map_or_default(show_name);
    let signed =
        note_of(statement, row).map(|note| [note.chain_id.to_string(), note.account.to_string()]);
    let payee = statement.payees.as_ref().map(|_| signed.unwrap_or_default()).into_iter().flatten();
    [row.coldkey.clone()]
        .into_iter()
        .chain(amounts.map(decimal))
        .chain(payee)
        .chain([name])
        .collect()
}

pub(super) fn table(statement: &Statement) -> String {
    let mut table = Rows::new(&columns(statement));
    for row in &statement.rows {
        table.add(cells(statement, row, str::to_owned).into_iter().map(Cell::new));
    }
    table.render()
}

pub(super) fn csv(statement: &Statement) -> String {
    let header = columns(statement).join(",").replace('>', "").to_lowercase();
    let rows = statement.rows.iter().map(|row| cells(statement, row, csv_text).join(","));
    std::iter::once(header).chain(rows).map(|line| line + "\n").collect()
}

/// Quotes a name and guards against formula injection. Spreadsheets evaluate even quoted fields, so
/// text that does not start with a letter gets a leading apostrophe. This is repeated after each
/// semicolon, where some locales start a new cell.
fn csv_text(name: &str) -> String {
    let guarded = |part: &str| {
        let guard = if part.starts_with(char::is_alphabetic) { "" } else { "'" };
        format!("{guard}{}", part.replace('"', "\"\""))
    };
    format!("\"{}\"", text::line(name).split(';').map(guarded).collect::<Vec<_>>().join(";"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_one_cell_and_never_a_formula() {
        for name in ["=1+1", "+1", "-1", "@SUM(A1)", " =1", "＝1", "\u{feff}=1", "007"] {
            assert_eq!(csv_text(name), format!("\"'{name}\""));
        }
        assert_eq!(csv_text("Zoë \"Z\", Inc"), r#""Zoë ""Z"", Inc""#);
        assert_eq!(csv_text("\t=1\r\n=2"), r#""'\t=1\r\n=2""#);
        assert_eq!(csv_text("a;=1;b"), r#""a;'=1;b""#);
    }
}
