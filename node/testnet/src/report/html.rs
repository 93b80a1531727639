//! Renders a run as one page, without scripts or external resources.

use super::markup::escape;
use super::text::{OUTCOME_COLUMNS, outcome_cells, row_cells};
use super::work::TIMELINE_COLUMNS;
use crate::report::Report;

const STYLE: &str = include_str!("page.css");
/// A list or table with more rows is folded.
const ROWS_SHOWN: usize = 24;

/// Wraps `body` in a page that begins with the verdict.
/// The text by which a later run recognises a page that it may replace.
pub(super) const MARK: &str = "<header><p>Ganglion testnet</p>";

pub(super) fn page(title: &str, failures: &[String], body: &str) -> String {
    let title = escape(title);
    let verdict = if failures.is_empty() { "passed" } else { "failed" };
    let failures = list("Failures", "failures", failures);
    format!(
        r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>{title}: {verdict}</title>
<style>{STYLE}</style>
<main>
{MARK}<h1>{title} <span class="{verdict}">{verdict}</span></h1></header>
{failures}{body}</main>
</html>
"#
    )
}

pub(super) fn render(title: &str, report: &Report) -> String {
    let rounds = &report.rounds;
    let mut body = String::new();
    for warning in report.warnings().filter(|warning| !report.failures.contains(warning)) {
        body += &format!("<p class=\"warning\">Warning: {}.</p>\n", escape(&warning));
    }

    let passed = report.assertions.iter().filter(|outcome| outcome.held).count();
    let excused = match rounds.excused {
        0 => String::new(),
        number => format!(", {number} more excused"),
    };
    let figures = [
        ("Nodes", report.nodes.len().to_string()),
        ("Epochs certified", report.epochs.len().to_string()),
        ("Rounds scored", format!("{} of {}{excused}", rounds.scored, rounds.total)),
        ("Assertions passed", format!("{passed} of {}", report.assertions.len())),
        ("Halts", report.halts.len().to_string()),
    ];
    let figures =
        figures.map(|(name, value)| format!("<div><dt>{name}</dt><dd>{value}</dd></div>"));
    body += &format!("<dl>{}</dl>\n", figures.concat());

    for (title, board) in &report.ranking_tables {
        let headers: Vec<_> = board.headers.iter().map(String::as_str).collect();
        body += &table(&escape(title), &headers, &board.rows);
        body += &format!("<p>{}</p>\n", escape(&board.notes.join(" ")));
    }
    body += &table("Events", &TIMELINE_COLUMNS, &report.timeline_rows());
    body += &report.charts.render();
    let outcomes: Vec<_> = report.assertions.iter().map(outcome_cells).collect();
    body += &table("Assertions", &OUTCOME_COLUMNS, &outcomes);

    let columns =
        ["uid", "name", "model", "moving average", "incentive", "dividends", "paid, units"];
    let rows: Vec<_> = report.metagraph.iter().map(|row| row_cells(row, false)).collect();
    body += &table("Tracks", &crate::tracks::COLUMNS, &report.track_rows);
    body += &table("Participants", &columns, &rows);
    let problems = report.problems.iter();
    let problems: Vec<_> =
        problems.map(|problem| format!("[{}] {}", problem.cause, problem.sentence())).collect();
    body += &list("Problems in rounds", "problems", &problems);

    page(title, &report.failures, &body)
}

fn section(title: &str, rows: usize, content: &str) -> String {
    if rows == 0 {
        return String::new();
    }
    let open = if rows <= ROWS_SHOWN { " open" } else { "" };
    format!("<details{open}><summary>{title} <small>{rows}</small></summary>{content}</details>\n")
}

fn list(title: &str, class: &str, items: &[String]) -> String {
    let all: String = items.iter().map(|item| format!("<li>{}</li>\n", escape(item))).collect();
    section(title, items.len(), &format!("<ul class=\"{class}\">{all}</ul>"))
}

fn table(title: &str, columns: &[&str], rows: &[Vec<String>]) -> String {
    let head: String =
        columns.iter().map(|column| format!("<th>{}</th>", escape(column))).collect();
    let mut html = format!("<table><tr>{head}</tr>\n");
    for row in rows {
        let cells: String = row.iter().map(|cell| format!("<td>{}</td>", escape(cell))).collect();
        let is_failed = row.last().is_some_and(|result| result == super::FAILED);
        html +=
            &format!("<tr{}>{cells}</tr>\n", if is_failed { " class=\"failures\"" } else { "" });
    }
    section(title, rows.len(), &(html + "</table>"))
}
