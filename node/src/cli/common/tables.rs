//! Formats tables, amounts and hashes.

use comfy_table::{Attribute, Cell, CellAlignment, ContentArrangement, Table, presets};
use ganglion_api::types::Amount;
use ganglion_types::Rao;

/// A borderless text table with right-aligned numbers. Colours appear only on terminals.
#[derive(Debug)]
pub(crate) struct Rows {
    table: Table,
    right: Vec<bool>,
}

impl Rows {
    /// Creates a table with these column headers. A leading `>` right-aligns the column.
    pub(crate) fn new(headers: &[&str]) -> Self {
        let mut table = Table::new();
        table.load_style(presets::NOTHING).set_content_arrangement(ContentArrangement::Disabled);
        let right: Vec<bool> = headers.iter().map(|head| head.starts_with('>')).collect();
        let rows = Self { table, right };
        let cells: Vec<Cell> = headers
            .iter()
            .enumerate()
            .map(|(at, head)| {
                let head = head.trim_start_matches('>');
                rows.aligned(at, Cell::new(head).add_attribute(Attribute::Bold))
            })
            .collect();
        let Self { mut table, right } = rows;
        table.set_header(cells);
        Self { table, right }
    }

    fn aligned(&self, at: usize, cell: Cell) -> Cell {
        match self.right.get(at) {
            Some(true) => cell.set_alignment(CellAlignment::Right),
            _ => cell,
        }
    }

    pub(crate) fn add(&mut self, cells: impl IntoIterator<Item = Cell>) {
        let cells: Vec<Cell> = cells
            .into_iter()
            .map(crate::cli::output::one_line_cell)
            .enumerate()
            .map(|(at, cell)| self.aligned(at, cell))
            .collect();
        self.table.add_row(cells);
    }

    /// Renders the table with a newline after each row.
    pub(crate) fn render(&self) -> String {
        let lines = self.table.lines().map(|line| format!("{}\n", line.trim_end()));
        lines.collect()
    }
}

/// Abbreviates a hash to its first 12 characters.
pub(crate) fn short_hash(hash: &str) -> &str {
    hash.get(..12).unwrap_or(hash)
}

/// Formats an amount in units, with full precision.
pub(crate) fn units(amount: Amount) -> String {
    Rao::new(amount.0).to_string()
}

/// Formats an amount in units with at most four decimals, for table columns.
pub(crate) fn short_units(amount: Amount) -> String {
    let tenthousandths = amount.0 / 100_000;
    let whole = tenthousandths / 10_000;
    let rest = tenthousandths % 10_000;
    match (amount.0, tenthousandths) {
        (0, _) => "0".into(),
        (_, 0) => "<0.0001".into(),
        _ => format!("{whole}.{rest:04}"),
    }
}

/// Formats a fraction of 65,535 as a decimal between 0 and 1.
pub(crate) fn share(value: u16) -> String {
    match value {
        0 => "0".into(),
        u16::MAX => "1".into(),
        _ => format!("{:.4}", f64::from(value) / f64::from(u16::MAX)),
    }
}

/// Word-wraps a paragraph at 100 characters, with a hanging indent.
pub(crate) fn wrapped(paragraph: &str) -> String {
    let mut text = String::new();
    let mut width = 0;
    for word in paragraph.split(' ') {
        let length = word.chars().count();
        if width > 0 && width + 1 + length > 100 {
            text.push_str("\n  ");
            width = 2;
        } else if width > 0 {
            text.push(' ');
            width += 1;
        }
        text.push_str(word);
        width += length;
    }
    text.push('\n');
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn abbreviates_amounts_and_shares() {
        assert_eq!(short_units(Amount(12_345_678_901)), "12.3456");
        assert_eq!(short_units(Amount(99_999)), "<0.0001");
        assert_eq!(short_units(Amount(0)), "0");
        assert_eq!(share(0), "0");
        assert_eq!(share(65_535), "1");
        assert_eq!(share(32_768), "0.5000");
    }

    #[test]
    fn right_aligns_numbers() {
        let mut rows = Rows::new(&[">UID", "NAME"]);
        rows.add([Cell::new(7), Cell::new("x")]);
        rows.add([Cell::new(1_000), Cell::new("y")]);
        let text = rows.render();
        let lines: Vec<&str> = text.lines().collect();
        assert_eq!(lines.len(), 3);
        assert_eq!(lines[1].find('7'), lines[2].rfind('0'));
    }
}
