//! Command output. Data goes to standard output, everything else to standard error.
//!
//! Everything written here has its control characters escaped, except for line breaks and tabs. Untrusted
//! text within a line must not add lines either: pass it through [`text::line`], or pass a node's whole
//! response through `escaped`.

use std::borrow::Cow;
use std::io::{self, IsTerminal as _, Write as _};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use comfy_table::Cell;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{Access, FileError};
use ganglion_base::{OutputFile, text};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Whether standard output carries a file, so that the command's report goes to standard error.
static STDOUT_HAS_FILE: AtomicBool = AtomicBool::new(false);

/// Opens a path that the user named for output.
pub(crate) fn file(path: &Path, access: Access, replace: bool) -> Result<OutputFile, FileError> {
    OutputFile::create(path, access, replace).inspect(divert_report)
}

/// Like [`file()`], for a flag that takes `-` for standard output.
pub(crate) fn file_or_stdout(
    path: &Path,
    access: Access,
    replace: bool,
) -> Result<OutputFile, FileError> {
    if path == Path::new("-") {
        return OutputFile::stdout().inspect(divert_report);
    }
    file(path, access, replace)
}

fn divert_report(file: &OutputFile) {
    STDOUT_HAS_FILE.fetch_or(file.is_stdout(), Ordering::Relaxed);
}

/// Writes text to standard output. A broken pipe, as in `ganglion ... | head`, is not an error.
///
/// # Errors
/// Fails on any other write error, such as a full disk.
pub fn print(text: &str) -> Result<(), Failure> {
    if io::stdout().is_terminal() {
        return write(&keeping_styles(text, is_table_style, text::lines));
    }
    write(&text::lines(text))
}

fn write(text: &str) -> Result<(), Failure> {
    if STDOUT_HAS_FILE.load(Ordering::Relaxed) {
        let _ = io::stderr().write_all(text.as_bytes());
        return Ok(());
    }

    let mut out = io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Err(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            let message = format!("cannot write to standard output: {error}");
            Err(Failure::environment(Code::OUTPUT, message))
        }
        _ => Ok(()),
    }
}

/// Writes one JSON value, with sorted keys, and a newline.
///
/// # Errors
/// See [`print()`].
pub fn print_json(report: &impl Serialize) -> Result<(), Failure> {
    write(&text::json(&format!("{:#}\n", to_value(report)?)))
}

/// A report with the name of its format, such as `ganglion/seats/1`.
#[derive(Serialize)]
pub(crate) struct Tagged<T> {
    schema: &'static str,
    #[serde(flatten)]
    report: T,
}

pub(crate) const fn tagged<T>(schema: &'static str, report: T) -> Tagged<T> {
    Tagged { schema, report }
}

pub(crate) fn to_value(report: &impl Serialize) -> Result<Value, Failure> {
    Ok(serde_json::to_value(report).map_err(anyhow::Error::new)?)
}

/// Like [`print_json`], for a report with payloads, which a [`Value`] would round and sort.
pub(crate) fn print_payloads(report: &impl Serialize) -> Result<(), Failure> {
    let json = serde_json::to_string_pretty(report).map_err(anyhow::Error::new)?;
    write(&text::json(&(json + "\n")))
}

/// Writes one JSON value on one line, for commands that print a stream of values.
pub(crate) fn print_json_line(report: &impl Serialize) -> Result<(), Failure> {
    write(&text::json(&format!("{}\n", to_value(report)?)))
}

/// Writes a line to standard error, ignoring write errors.
pub fn note(line: &str) {
    let _ = writeln!(io::stderr().lock(), "{}", text::lines(line));
}

/// Like [`note`], for text with a table, which may have styles.
pub(crate) fn note_table(table: &str) {
    let shown = keeping_styles(table, is_table_style, text::lines);
    let _ = writeln!(io::stderr().lock(), "{shown}");
}

/// Returns a failure's message without its code and hint, to be quoted in a note.
pub(crate) fn cause_of(failure: &Failure) -> String {
    failure
        .diagnostics()
        .first()
        .and_then(|first| first.sentence.lines().next())
        .unwrap_or_default()
        .into()
}

/// Writes an error of the argument parser, which has colours and may quote a URL, to standard error.
pub(crate) fn note_usage(message: &str) {
    let clean = |part: &str| text::lines(&text::redact_urls(part)).into_owned();
    let is_style = |style: &str| style.bytes().all(|byte| byte.is_ascii_digit());
    let shown = keeping_styles(message, is_style, |part| clean(part).into());
    let _ = writeln!(io::stderr().lock(), "{shown}");
}

/// Returns whether tables use this ANSI style: reset, bold, or one of the 16 foreground colours.
fn is_table_style(style: &str) -> bool {
    let colour = style.strip_prefix("38;5;").and_then(|number| number.parse::<u8>().ok());
    // With `NO_COLOR`, tables write each colour as the empty style, which is also a reset.
    matches!(style, "" | "0" | "1" | "39") || colour.is_some_and(|number| number < 16)
}

/// Applies `clean` to all of `text` but the sequences `ESC [ STYLE m` whose style is allowed.
fn keeping_styles(
    text: &str,
    is_allowed: impl Fn(&str) -> bool,
    clean: impl Fn(&str) -> Cow<'_, str>,
) -> String {
    const START: &str = "\u{1b}[";
    let mut parts = text.split(START);
    let mut shown = clean(parts.next().unwrap_or_default()).into_owned();
    for part in parts {
        match part.split_once('m').filter(|(style, _)| is_allowed(style)) {
            Some((style, rest)) => shown.extend([START, style, "m", &clean(rest)]),
            None => shown.extend([clean(START), clean(part)]),
        }
    }
    shown
}

/// Escapes every string and key of a node's response to one line, for display as text.
pub(crate) fn escaped<T: Serialize + DeserializeOwned>(response: T) -> Result<T, Failure> {
    Ok(serde_json::from_value(escape(to_value(&response)?)).map_err(anyhow::Error::new)?)
}

fn escape(value: Value) -> Value {
    // Recursion is bounded by the JSON parser's own limit.
    let field = |(key, value): (String, Value)| (text::line(&key).into_owned(), escape(value));
    match value {
        Value::String(string) => text::line(&string).into(),
        Value::Array(values) => values.into_iter().map(escape).collect(),
        Value::Object(fields) => fields.into_iter().map(field).collect(),
        other => other,
    }
}

/// Escapes a table cell to one line. A cell that needs escaping loses its colour.
pub(crate) fn one_line_cell(cell: Cell) -> Cell {
    match text::line(&cell.content()) {
        Cow::Borrowed(_) => cell,
        Cow::Owned(content) => Cell::new(content),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keeps_table_colours_and_escapes_other_controls() {
        let mut table = comfy_table::Table::new();
        let bold = Cell::new("a").add_attribute(comfy_table::Attribute::Bold);
        table.enforce_styling().add_row([bold, Cell::new("b").fg(comfy_table::Color::Red)]);
        let shown = |text: &str| keeping_styles(text, is_table_style, text::lines);
        let table = table.to_string();
        assert!(table.contains('\u{1b}'));
        assert_eq!(shown(&table), table);
        assert_eq!(shown("\u{1b}[8m\u{1b}[2Jm\u{1b}]0;"), r"\u{1b}[8m\u{1b}[2Jm\u{1b}]0;");
    }

    #[test]
    fn keeps_the_empty_style_of_a_table_without_colours() {
        let cell = "\u{1b}[m 0.0015 \u{1b}[m";
        assert_eq!(keeping_styles(cell, is_table_style, text::lines), cell);
    }
}
