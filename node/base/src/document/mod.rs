//! Reads TOML files and reports all problems at once, each with its line, rule and hint.
//!
//! A deserialiser stops at the first error and does not check ranges. This reader walks the document
//! instead, records the line of each field, and continues after an invalid one. Rules that are checked
//! later on the finished value look up their line through [`Notes::at`].

mod misplaced;
pub(crate) mod named;
mod pieces;
mod problem;
pub mod take;

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use toml_edit::{Document, Item, TableLike, Value};
use toml_parser::Source;
use toml_parser::lexer::TokenKind;

use crate::footprint;
use misplaced::Places;
pub use named::named_tables;
use pieces::Pieces;
pub use problem::{Problem, Problems};

/// Maximum number of problems reported for one file.
const PROBLEMS_MAX: usize = 1_000;

/// A documented field of a file.
#[derive(Clone, Copy, Debug)]
pub struct Field {
    /// The field's key.
    pub key: &'static str,
    /// Human-readable unit of the value.
    pub unit: &'static str,
    /// Human-readable description of the allowed values.
    pub bounds: &'static str,
    /// The default value as TOML; empty if the field is required.
    pub default: &'static str,
    /// A description of one or two sentences.
    pub about: &'static str,
    /// The field's name and default in Bittensor, or another source; may be empty.
    pub origin: &'static str,
}

impl Field {
    fn hint(&self) -> String {
        match self.default {
            "" => format!("Write {}: {}.", self.unit, self.bounds),
            default => format!("Set it to {default}, the default."),
        }
    }
}

/// Returns whether `item` is a quoted form of the number or boolean that `rule` asks for.
/// This matches on text, because the readers in [`take`] return their rule as a string.
fn has_wrong_quotes(item: &Item, rule: &str) -> bool {
    match item.as_str().map(|text| text.trim().parse()) {
        Some(Ok(Value::Integer(_))) => rule.contains("whole number"),
        Some(Ok(Value::Boolean(_))) => rule.contains("true or false"),
        _ => false,
    }
}

/// Collects the problems and the position of every field while a document is read.
#[derive(Debug)]
pub struct Notes {
    starts: Vec<usize>,
    text: String,
    lines: BTreeMap<String, Range<usize>>,
    problems: Vec<Problem>,
    pieces: Pieces,
    places: Places,
}

/// Replaces no-break and other unusual spaces between tokens. Published packages and backups may
/// have them in their TOML, and cannot be corrected. A valid document is not changed.
fn plain_spaces(mut text: &str) -> String {
    let is_unusual = |c: char| !c.is_ascii() && crate::text::is_blank(c);
    let mut plain = String::new();
    // Such a space hides a following quote from the lexer, which therefore starts again after it.
    while let Some(at) = Source::new(text).lex().find_map(|token| {
        let span = token.span();
        let at = text[span.start()..span.end()].find(is_unusual)?;
        (token.kind() == TokenKind::Atom).then_some(span.start() + at)
    }) {
        plain.extend([&text[..at], " "]);
        text = text[at..].trim_start_matches(is_unusual);
    }
    plain + text
}

impl Notes {
    /// Parses a TOML document.
    ///
    /// # Errors
    /// The first syntax error, with its line. Unlike other problems, it prevents further reading.
    pub fn parse(file: &str, text: &str) -> Result<(Document<String>, Self), Problems> {
        // The parser keeps CRLF inside multi-line strings, which would give a manifest another id on Windows.
        let text = text.replace("\r\n", "\n");
        let text = plain_spaces(&text);
        if let Err(error) = footprint::require("the file".as_ref(), footprint::toml(&text)) {
            let rule = error.to_string();
            let cure = "Check that this is the file you meant.".into();
            let problem = Problem { line: 1, field: String::new(), found: None, rule, cure };
            return Err(Problems { file: file.into(), list: vec![problem] });
        }
        let starts = std::iter::once(0)
            .chain(
                text.bytes().enumerate().filter(|(_, byte)| *byte == b'\n').map(|(at, _)| at + 1),
            )
            .collect();
        let (lines, problems, pieces, places) = Default::default();
        let mut notes = Self { starts, text: text.clone(), lines, problems, pieces, places };
        match Document::parse(text) {
            Ok(document) => Ok((document, notes)),
            Err(error) => {
                let line = notes.line(error.span().map_or(0, |span| span.start));
                let rule = error.message().trim().replace('\n', "; ");
                let hint = "Fix the TOML syntax on that line.".into();
                notes.problem(line, "", None, rule, hint);
                Err(notes.into_problems(file))
            }
        }
    }

    /// Records a problem.
    pub fn problem(
        &mut self,
        line: usize,
        field: &str,
        found: Option<String>,
        rule: String,
        hint: String,
    ) {
        if self.problems.len() < PROBLEMS_MAX {
            self.problems.push(Problem { line, field: field.into(), found, rule, cure: hint });
        } else if !self.is_full() {
            let line = self.problems.iter().map(|problem| problem.line).fold(line, usize::max);
            let rule = "further problems are not shown".into();
            let cure = "Correct the problems above, and try again.".into();
            self.problems.push(Problem { line, field: String::new(), found: None, rule, cure });
        }
    }

    const fn is_full(&self) -> bool {
        self.problems.len() > PROBLEMS_MAX
    }

    /// Records that a field that was already read violates `rule`. If the field has no position, as
    /// when it was omitted, the line of the enclosing table or list is used.
    pub fn broken(&mut self, field: &str, rule: String, hint: String) {
        let mut enclosing = field;
        loop {
            if let Some(span) = self.lines.get(enclosing).cloned() {
                let line = self.line(span.start);
                let found = (enclosing == field).then(|| self.value(span)).flatten();
                return self.problem(line, field, found, rule, hint);
            }
            match enclosing.rfind(['.', '[']) {
                Some(end) => enclosing = &enclosing[..end],
                None => return self.problem(1, field, None, rule, hint),
            }
        }
    }

    /// Records the position of a field.
    pub fn at(&mut self, field: impl Into<String>, span: Option<Range<usize>>) {
        if let Some(span) = span {
            self.lines.insert(field.into(), span);
        }
    }

    /// Returns the line of a field that was read, 1 if it was not.
    #[must_use]
    pub fn line_of(&self, field: &str) -> usize {
        self.lines.get(field).map_or(1, |span| self.line(span.start))
    }

    /// Returns whether a field has been read from the file.
    #[must_use]
    pub fn has_field(&self, field: &str) -> bool {
        self.lines.contains_key(field)
    }

    /// Returns whether a problem was recorded for exactly this field.
    #[must_use]
    pub fn has_problem(&self, field: &str) -> bool {
        self.problems.iter().any(|problem| problem.field == field)
    }

    /// Returns whether no problem has been recorded.
    #[must_use]
    pub fn is_clean(&self) -> bool {
        self.problems.is_empty()
    }

    /// Returns the problems in the order of the file.
    #[must_use]
    pub fn into_problems(mut self, file: &str) -> Problems {
        self.problems.iter_mut().for_each(|problem| self.places.improve(problem));
        self.problems.sort_by_key(|problem| problem.line);
        Problems { file: file.into(), list: self.problems }
    }

    fn line(&self, offset: usize) -> usize {
        self.starts.partition_point(|start| *start <= offset).max(1)
    }

    /// Returns the value's source text, redacted and truncated; `None` for tables, lists and
    /// multi-line values.
    fn value(&self, span: Range<usize>) -> Option<String> {
        let text = self.text.get(span)?;
        if text.starts_with('[') || text.contains('\n') {
            return None;
        }
        let text = crate::text::redact_urls(text);
        let short: String = text.chars().take(72).collect();
        Some(if short.len() < text.len() { format!("{short}...") } else { short })
    }
}

/// A TOML value together with its source text.
#[derive(Clone, Copy, Debug)]
pub struct Found<'d> {
    item: &'d Item,
    raw: &'d str,
}

impl std::ops::Deref for Found<'_> {
    type Target = Item;

    fn deref(&self) -> &Item {
        self.item
    }
}

/// A list element's position, and its content if it is a table.
type ListElement<'d> = (Option<Range<usize>>, Option<&'d dyn TableLike>);

/// A reader for one TOML table, which tracks unknown and missing fields.
pub struct Section<'d> {
    path: String,
    table: Option<&'d dyn TableLike>,
    line: usize,
    known: Vec<&'static str>,
    missing: Vec<Field>,
}

impl fmt::Debug for Section<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Section({:?}, line {})", self.path, self.line)
    }
}

impl<'d> Section<'d> {
    /// Returns the document's root table.
    #[must_use]
    pub fn root(document: &'d Document<String>) -> Self {
        let table: &dyn TableLike = document.as_table();
        Self {
            path: String::new(),
            table: Some(table),
            line: 1,
            known: Vec::new(),
            missing: Vec::new(),
        }
    }

    /// Returns the subtable `key`, which is empty if the document omits it.
    pub fn table(&mut self, notes: &mut Notes, key: &'static str) -> Self {
        let path = self.path_of(key);
        let item = self.item(key);
        let mut section =
            Self { path, table: None, line: self.line, known: Vec::new(), missing: Vec::new() };
        if let Some(item) = item {
            notes.at(section.path.clone(), item.span());
            section.line = item.span().map_or(self.line, |span| notes.line(span.start));
            section.table = item.as_table_like();
            if section.table.is_none() {
                let rule = "must be a table".to_owned();
                let hint =
                    format!("Write [{}] on a line of its own, then its fields.", section.path);
                notes.broken(&section.path, rule, hint);
            }
        }
        section
    }

    /// Returns whether the document has this table.
    #[must_use]
    pub const fn is_there(&self) -> bool {
        self.table.is_some()
    }

    /// Returns every table of the list `key`, whether written `[[key]]` or `key = [{...}]`, with
    /// its byte offset in the file.
    pub fn tables(&mut self, notes: &mut Notes, key: &'static str) -> Vec<(usize, Self)> {
        let path = self.path_of(key);
        let Some(item) = self.item(key) else { return Vec::new() };
        notes.at(path.clone(), item.span());

        let found: Vec<ListElement<'d>> = match item {
            Item::ArrayOfTables(list) => {
                list.iter().map(|entry| (entry.span(), Some(entry as &dyn TableLike))).collect()
            }
            Item::Value(Value::Array(list)) => list
                .iter()
                .map(|entry| {
                    (entry.span(), entry.as_inline_table().map(|table| table as &dyn TableLike))
                })
                .collect(),
            _ => vec![(item.span(), None)],
        };

        let mut sections = Vec::new();
        for (index, (span, table)) in found.into_iter().enumerate() {
            let path = format!("{path}[{index}]");
            let start = span.as_ref().map_or(0, |span| span.start);
            notes.at(path.clone(), span);
            if table.is_none() {
                let hint = format!("Write [[{key}]] on a line of its own, then its fields.");
                notes.broken(&path, "must be a table".into(), hint);
            }
            let line = notes.line(start);
            sections
                .push((start, Self { path, table, line, known: Vec::new(), missing: Vec::new() }));
        }
        sections
    }

    /// Returns whether the field `key` is a table rather than a value.
    #[must_use]
    pub fn is_table(&self, key: &str) -> bool {
        let item = self.table.and_then(|table| table.get(key));
        item.is_some_and(|item| item.as_table_like().is_some())
    }

    /// Returns whether the document omits this table.
    #[must_use]
    pub const fn is_absent(&self) -> bool {
        self.table.is_none()
    }

    /// Reads an optional field. If `take` rejects the value, records the problem and returns
    /// `None`.
    pub fn read<T>(
        &mut self,
        notes: &mut Notes,
        field: &Field,
        take: impl FnOnce(&Found<'_>) -> Result<T, String>,
    ) -> Option<T> {
        let path = self.path_of(field.key);
        let item = self.item(field.key)?;
        notes.at(path.clone(), item.span());
        let raw = item.span().and_then(|span| notes.text.get(span)).unwrap_or_default();
        match take(&Found { item, raw }) {
            Ok(value) => Some(value),
            Err(rule) => {
                let hint = if has_wrong_quotes(item, &rule) {
                    "Remove the quotes.".into()
                } else {
                    field.hint()
                };
                notes.broken(&path, rule, hint);
                None
            }
        }
    }

    /// Reads a required field.
    pub fn require<T>(
        &mut self,
        notes: &mut Notes,
        field: &Field,
        take: impl FnOnce(&Found<'_>) -> Result<T, String>,
    ) -> Option<T> {
        if self.table.is_some_and(|table| !table.contains_key(field.key)) {
            self.known.push(field.key);
            self.missing.push(*field);
            return None;
        }
        self.read(notes, field, take)
    }

    /// Reports unknown fields, suggesting a similar known name, and missing required fields. A
    /// misspelled field is not also reported as missing.
    pub fn finish(mut self, notes: &mut Notes) {
        notes.places.add_table(&self.path, &self.known);
        let Some(table) = self.table else { return };
        for (key, _) in table.iter() {
            if self.known.contains(&key) || notes.is_full() {
                continue;
            }
            let span = table.get_key_value(key).and_then(|(key, _)| key.span());
            let line = span.map_or(self.line, |span| notes.line(span.start));
            let suggestion = nearest(key, self.known.iter().copied());
            notes.places.unknown.insert(self.path_of(key), suggestion.is_some());
            let hint = match suggestion {
                Some(suggestion) => {
                    self.missing.retain(|field| field.key != suggestion);
                    format!("Did you mean {suggestion}?")
                }
                None => format!("Remove it. Valid fields: {}.", self.known.join(", ")),
            };
            notes.problem(line, &self.path_of(key), None, "is not a known field".into(), hint);
        }
        for field in &self.missing {
            let hint = match field.default {
                "" => format!("Add a line `{} = ...`: {}.", field.key, field.unit),
                default => format!("Add `{} = {default}`, the default.", field.key),
            };
            let path = self.path_of(field.key);
            notes.problem(self.line, &path, None, "is missing".into(), hint);
        }
    }

    fn item(&mut self, key: &'static str) -> Option<&'d Item> {
        self.known.push(key);
        self.table?.get(key)
    }

    fn path_of(&self, key: &str) -> String {
        if self.path.is_empty() { key.to_owned() } else { format!("{}.{key}", self.path) }
    }
}

/// Returns the known word that `wrong` is most likely a misspelling of, if any is close enough.
#[must_use]
pub fn nearest<'k>(wrong: &str, known: impl Iterator<Item = &'k str>) -> Option<&'k str> {
    let edits_max = |word: &str| wrong.len().max(word.len()) / 3;
    known
        .filter(|word| wrong.len() <= 4 * word.len() + 4)
        .map(|word| (strsim::levenshtein(wrong, word), word))
        .filter(|(edits, word)| *edits <= edits_max(word).max(1))
        .min_by_key(|(edits, _)| *edits)
        .map(|(_, word)| word)
}

/// Maximum width of comment lines in generated files.
const WIDTH: usize = 100;

/// Adds comment lines, wrapped between words; leading spaces indent the first one.
pub fn comment(text: &mut String, words: &str) {
    let indent = words.len() - words.trim_start().len();
    let mut column = 1 + indent;
    text.push('#');
    text.push_str(&" ".repeat(indent));
    for (index, word) in words.split_whitespace().enumerate() {
        if index > 0 && column + 1 + word.len() > WIDTH {
            text.push_str("\n#");
            column = 1;
        }
        text.push(' ');
        text.push_str(word);
        column += 1 + word.len();
    }
    text.push('\n');
}

#[cfg(test)]
mod tests {
    use ganglion_types::Rao;

    use super::*;

    const KAPPA: Field = Field {
        key: "kappa",
        unit: "u16 fraction",
        bounds: "0 to 65535",
        default: "32767",
        about: "",
        origin: "",
    };

    fn kappa(text: &str) -> (Option<u16>, Vec<String>) {
        let (document, mut notes) = Notes::parse("f.toml", text).unwrap();
        let mut root = Section::root(&document);
        let mut table = root.table(&mut notes, "rules");
        let value = table.read(&mut notes, &KAPPA, take::number(KAPPA.unit, 0, 65_535));
        table.finish(&mut notes);
        root.finish(&mut notes);
        let problems = notes.into_problems("f.toml");
        let list =
            problems.list.iter().map(|problem| format!("{problem} | {}", problem.cure)).collect();
        (value, list)
    }

    #[test]
    fn reads_a_valid_field_and_allows_a_missing_one() {
        assert_eq!(kappa("[rules]\nkappa = 5"), (Some(5), vec![]));
        assert_eq!(kappa("rules = {kappa = 5}"), (Some(5), vec![]));
        assert_eq!(kappa("[rules]\u{a0}\r\n\u{a0}kappa\u{a0}= 5"), (Some(5), vec![]));
        let spaced = "a~=~'~ #\\'~# it's~\nb~= \"\"\"~\"~\"\"\"~".replace('~', "\u{a0}");
        let plain = "a = '~ #\\' # it's~\nb = \"\"\"~\"~\"\"\" ".replace('~', "\u{a0}");
        assert_eq!(plain_spaces(&spaced), plain);
        assert_eq!(kappa(""), (None, vec![]));
    }

    #[test]
    fn reports_all_problems_in_line_order() {
        let (value, problems) = kappa("x = 1\n[rules]\n\nkapa = 3\nkappa = 70_000\n");
        assert_eq!(value, None);
        assert_eq!(
            problems,
            [
                "1: x: is not a known field | Remove it. Valid fields: rules.",
                "4: rules.kapa: is not a known field | Did you mean kappa?",
                "5: rules.kappa = 70_000: must be a whole number from 0 to 65535 (u16 fraction) | \
                 Set it to 32767, the default.",
            ]
        );
    }

    #[test]
    fn a_misplaced_field_is_sent_to_its_table() {
        assert_eq!(kappa("kappa = 5").1, ["1: kappa: is not a known field | Move it to [rules]."]);
        assert!(kappa("[rules]\nrules = 3").1[0].contains("Move it to the top level"));
    }

    #[test]
    fn invalid_toml_is_reported_with_its_line() {
        let problems = Notes::parse("f.toml", "a = 1\nb = = 2\n").unwrap_err();
        assert!(problems.to_string().starts_with("f.toml:2: "), "{problems}");
        let problems = Notes::parse("f.toml", "a = 1\na = 2\n").unwrap_err();
        assert!(problems.to_string().starts_with("f.toml:2: duplicate key"), "{problems}");
    }

    #[test]
    fn amounts_are_exact_however_they_are_written() {
        let amount = |text: &str| {
            let document = Document::parse(format!("a = {text}")).unwrap();
            let item = document.get("a").unwrap();
            take::amount(&Found { item, raw: &document.raw()[item.span().unwrap()] }).map(Rao::get)
        };
        for text in ["28.5", "\"28.5\"", "28.500", "2_8.5"] {
            assert_eq!(amount(text), Ok(28_500_000_000), "{text}");
        }
        assert_eq!(amount("100"), Ok(100_000_000_000));
        // 2^53 + 1 rao, which an `f64` cannot represent.
        assert_eq!(amount("9007199.254740993"), Ok(9_007_199_254_740_993));
        for bad in ["1e3", "-1", "inf", "true", "\"\"", "0.0000000001", "18446744074"] {
            assert!(amount(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn suggests_only_similar_names() {
        let known = ["kappa", "yuma3_enabled", "min_difficulty", "max_difficulty"];
        for (wrong, suggestion) in [
            ("kapa", Some("kappa")),
            ("yuma3", None),
            ("yuma3_enable", Some("yuma3_enabled")),
            ("max_dificulty", Some("max_difficulty")),
            ("tempo", None),
        ] {
            assert_eq!(nearest(wrong, known.iter().copied()), suggestion, "{wrong}");
        }
    }

    #[test]
    fn a_quoted_number_gets_a_hint_about_its_quotes() {
        assert!(kappa("rules.kappa = '5'").1[0].ends_with("| Remove the quotes."));
        assert!(kappa("rules.kappa = 'five'").1[0].ends_with("the default."));
    }
}
