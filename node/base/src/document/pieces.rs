//! Reads the long lists of a large document one table at a time.
//!
//! A parsed table takes about 30 times the size of its text, so a manifest with 600,000 accounts
//! does not fit in memory as one tree. Such tables ("pieces") are removed before parsing, and
//! [`Section::each_table`] parses them one by one.

use std::ops::Range;

use toml_edit::Document;
use toml_parser::Source;
use toml_parser::lexer::TokenKind;

use super::{Notes, Problems, Section};

/// Documents up to this size are parsed without splitting.
const SPLIT_ABOVE_BYTES: usize = 256 << 10;
/// Maximum size of a table that is parsed separately. A larger one stays in the document and counts
/// towards its memory limit.
const PIECE_BYTES_MAX: usize = 16 << 10;

/// The tables that were cut out of a document.
#[derive(Debug, Default)]
pub(super) struct Pieces {
    text: String,
    all: Vec<Piece>,
    lists: &'static [&'static str],
}

#[derive(Debug)]
struct Piece {
    /// Index into `lists`.
    list: u32,
    /// Number of lines before the table's header.
    lines: u32,
    /// Byte range from the end of the table's header to the next header.
    body: Range<u32>,
}

/// Returns the byte offset of each table header, followed by the length of the text.
fn headers(text: &str) -> impl Iterator<Item = usize> {
    let mut depth = 0_usize;
    let mut begins_line = true;
    let headers = Source::new(text).lex().filter(move |token| {
        let kind = token.kind();
        let is_header = kind == TokenKind::LeftSquareBracket && depth == 0 && begins_line;
        depth = match kind {
            TokenKind::LeftSquareBracket | TokenKind::LeftCurlyBracket => depth + 1,
            TokenKind::RightSquareBracket | TokenKind::RightCurlyBracket => depth.saturating_sub(1),
            _ => depth,
        };
        begins_line = kind == TokenKind::Newline || (begins_line && kind == TokenKind::Whitespace);
        is_header
    });
    headers.map(|token| token.span().start()).chain([text.len()])
}

/// Returns the length of the header `[[list]]`, if the first line of `table` is that header with at
/// most a comment.
fn header_length(table: &str, list: &str) -> Option<usize> {
    let body = table.strip_prefix("[[")?.strip_prefix(list)?.strip_prefix("]]")?;
    body.trim_start_matches([' ', '\t']).starts_with(['\n', '#']).then_some(list.len() + 4)
}

/// Replaces the tables of `lists` with blank lines, which preserves line numbers. The first table
/// of each list stays, so that the document keeps its structure.
fn split(text: String, lists: &'static [&'static str]) -> (String, Pieces) {
    let mut rest = String::new();
    let mut all = Vec::new();
    let mut seen = vec![false; lists.len()];
    let mut start = 0;
    let mut lines = 0;
    for end in headers(&text) {
        let table = &text[start..end];
        let breaks = table.matches('\n').count();
        let piece = (0..lists.len()).find_map(|list| {
            let body = start + header_length(table, lists[list])?;
            (std::mem::replace(&mut seen[list], true) && table.len() <= PIECE_BYTES_MAX)
                .then_some(())?;
            let [list, lines, body, end] = [list, lines, body, end].map(u32::try_from);
            Some(Piece { list: list.ok()?, lines: lines.ok()?, body: body.ok()?..end.ok()? })
        });
        match piece {
            Some(piece) => {
                all.push(piece);
                rest.extend(std::iter::repeat_n('\n', breaks));
            }
            None => rest.push_str(table),
        }
        start = end;
        lines += breaks;
    }
    (rest, Pieces { text, all, lists })
}

impl Notes {
    /// Like [`Self::parse`], for a document in which the `lists` of tables, given by their full
    /// paths, may be very long. They must be read with [`Section::each_table`].
    ///
    /// # Errors
    /// As [`Self::parse`].
    pub fn parse_with_lists(
        file: &str,
        text: &str,
        lists: &'static [&'static str],
    ) -> Result<(Document<String>, Self), Problems> {
        if text.len() <= SPLIT_ABOVE_BYTES {
            return Self::parse(file, text);
        }
        let (rest, pieces) = split(text.replace("\r\n", "\n"), lists);
        let (document, notes) = Self::parse(file, &rest)?;
        Ok((document, Self { pieces, ..notes }))
    }
}

impl Section<'_> {
    /// Calls `read` with the index and the fields of every table of the list `key`.
    pub fn each_table(
        &mut self,
        notes: &mut Notes,
        key: &'static str,
        mut read: impl FnMut(&mut Notes, usize, Section<'_>),
    ) {
        let path = self.path_of(key);
        let tables = self.tables(notes, key);
        let parsed = tables.len();
        for (index, (_, table)) in tables.into_iter().enumerate() {
            read(notes, index, table);
        }

        let pieces = std::mem::take(&mut notes.pieces);
        let own = pieces.all.iter().filter(|piece| pieces.lists[piece.list as usize] == path);
        for (index, piece) in (parsed..).zip(own) {
            let body = &pieces.text[piece.body.start as usize..piece.body.end as usize];
            let problems = match Notes::parse("", body) {
                Ok((document, mut own)) => {
                    let path = format!("{path}[{index}]");
                    read(&mut own, index, Section { path, ..Section::root(&document) });
                    notes.places.unknown.append(&mut own.places.unknown);
                    own.problems
                }
                Err(problems) => problems.list,
            };

            // A piece is parsed as a document of its own, so its lines count from its start.
            for problem in problems {
                let line = problem.line + piece.lines as usize;
                notes.problem(line, &problem.field, problem.found, problem.rule, problem.cure);
            }
            if notes.is_full() {
                break;
            }
        }
        notes.pieces = pieces;
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Field, take};
    use super::*;

    const N: Field = Field { key: "n", unit: "", bounds: "", default: "", about: "", origin: "" };

    /// Returns a document's values of `n` and its problems. An empty `lists` disables splitting.
    fn read(text: &str, lists: &'static [&'static str]) -> (Vec<u64>, String) {
        let (document, mut notes) = Notes::parse_with_lists("f", text, lists).unwrap();
        assert_eq!(notes.pieces.all.is_empty(), lists.is_empty());
        let mut root = Section::root(&document);
        let mut numbers = Vec::new();
        root.each_table(&mut notes, "a", |notes, _, mut table| {
            numbers.extend(table.require::<u64>(notes, &N, take::number("", 0, 9)));
            table.finish(notes);
        });
        root.finish(&mut notes);
        (numbers, notes.into_problems("f").to_string())
    }

    #[test]
    fn split_and_unsplit_parsing_agree() {
        let text = format!(
            "# {}\ns = '''\n[[a]]\nn = 5\n'''\n[[a]]\nn = 1\n[[a]] # two\r\nn = 2\n[b]\nl = [\n[[1]]\n]\n\
             [[a]]\n\nn = 10\n  [[a]]\nm = [\n[3]]\n[[a]]\nn = 3",
            "x".repeat(SPLIT_ABOVE_BYTES)
        );
        let (numbers, problems) = read(&text, &["a"]);
        assert_eq!(numbers, [1, 2, 3]);
        assert!(problems.contains("f:16: a[2].n = 10"), "{problems}");
        assert_eq!((numbers, problems), read(&text, &[]));
    }

    #[test]
    fn the_number_of_problems_is_bounded() {
        let (_, problems) = read(&"[[a]]\n".repeat(50_000), &["a"]);
        assert_eq!(problems.lines().count(), super::super::PROBLEMS_MAX + 1);
        assert!(problems.ends_with("further problems are not shown"), "{problems}");
    }

    #[test]
    fn a_tree_that_would_not_fit_in_memory_is_not_parsed() {
        let text = format!("a = [{}]", "{},".repeat(300_000));
        let problems = Notes::parse("f", &text).unwrap_err().to_string();
        assert!(problems.contains("too many values"), "{problems}");
    }
}
