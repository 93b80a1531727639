//! Parses and renders task parameters, given as a TOML table or as `KEY=VALUE` arguments.

use std::fmt::Write as _;
use std::ops::Range;
use std::str::FromStr;

use ganglion_base::document::{Field, Notes, Problems, Section};
use ganglion_types::{ParamValue, TaskParams, limits};
use toml_edit::{Item, Key, TableLike, Value};

const FLOAT_HINT: &str = "Write an integer in millionths (0.25 is 250000), or a string in quotes.";
const DATE_HINT: &str = "Write it as a string in quotes, or as an integer in unix milliseconds.";

/// An invalid task parameter.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{key}: {rule}. {hint}")]
pub struct ParamError {
    /// The parameter's path, such as `limits.steps[2]`.
    pub key: String,
    /// The rule that the parameter violates.
    pub rule: &'static str,
    /// A hint on what to write instead.
    pub hint: &'static str,
    span: Option<Range<usize>>,
}

impl ParamError {
    fn new(key: &str, rule: &'static str, hint: &'static str) -> Self {
        Self { key: key.to_owned(), rule, hint, span: None }
    }

    fn float(key: &str) -> Self {
        Self::new(key, "task parameters cannot be floats", FLOAT_HINT)
    }
}

/// Converts a TOML table. Size and depth are checked by [`TaskParams::violation`].
///
/// # Errors
/// One error for each float or date, since task parameters cannot represent those.
pub fn from_toml(table: &dyn TableLike) -> Result<TaskParams, Vec<ParamError>> {
    let mut errors = Vec::new();
    let params = convert_table(table, "", &mut errors);
    if errors.is_empty() { Ok(params) } else { Err(errors) }
}

/// Parses a TOML file that contains only parameters; `file` is its name for error messages.
///
/// # Errors
/// If the TOML is invalid, contains floats or dates, or is too large.
pub fn parse(file: &str, text: &str) -> Result<TaskParams, Problems> {
    let (document, mut notes) = Notes::parse(file, text)?;
    let params = note_errors(&mut notes, "", from_toml(document.as_table()));
    if let Some(rule) = params.as_ref().and_then(TaskParams::violation) {
        let hint =
            "Keep large or deeply nested data in the worker, and refer to it by name.".into();
        notes.problem(1, "", None, format!("task parameters {rule}"), hint);
    }
    match params {
        Some(params) if notes.is_clean() => Ok(params),
        _ => Err(notes.into_problems(file)),
    }
}

/// Reads the table `field` of a section whose path is `parent`; `None` if it is absent or invalid.
pub fn read(
    notes: &mut Notes,
    section: &mut Section<'_>,
    parent: &str,
    field: &Field,
) -> Option<TaskParams> {
    let converted = section.read(notes, field, |found| {
        found.as_table_like().map(from_toml).ok_or_else(|| "must be a table".to_owned())
    })?;
    note_errors(notes, &format!("{parent}.{}.", field.key), converted)
}

fn note_errors(
    notes: &mut Notes,
    prefix: &str,
    converted: Result<TaskParams, Vec<ParamError>>,
) -> Option<TaskParams> {
    let note = |errors: Vec<ParamError>| {
        for error in errors {
            let path = format!("{prefix}{}", error.key);
            notes.at(path.clone(), error.span);
            notes.broken(&path, error.rule.into(), error.hint.into());
        }
    };
    converted.map_err(note).ok()
}

const KEY_CHARS_SHOWN: usize = 128;
const ERRORS_MAX: usize = 1_000;

// Recursion is bounded by the TOML parser's own limit.
fn convert_table(table: &dyn TableLike, path: &str, errors: &mut Vec<ParamError>) -> TaskParams {
    let entries = table.iter().filter_map(|(key, item)| {
        let dot = if path.is_empty() { "" } else { "." };
        // Truncate long keys, because every error below this key stores a copy of the path.
        let path = format!("{path}{dot}{:.KEY_CHARS_SHOWN$}", render_key(key));
        let value = match item {
            Item::None => return None,
            Item::Value(value) => convert_value(value, &path, errors)?,
            Item::Table(table) => ParamValue::Table(convert_table(table, &path, errors)),
            Item::ArrayOfTables(tables) => {
                let tables = tables.iter().enumerate().map(|(index, table)| {
                    ParamValue::Table(convert_table(table, &format!("{path}[{index}]"), errors))
                });
                ParamValue::Array(tables.collect())
            }
        };
        Some((key.to_owned(), value))
    });
    TaskParams(entries.collect())
}

fn convert_value(value: &Value, path: &str, errors: &mut Vec<ParamError>) -> Option<ParamValue> {
    let error = match value {
        Value::String(text) => return Some(ParamValue::Text(text.value().clone())),
        Value::Integer(integer) => return Some(ParamValue::Integer(*integer.value())),
        Value::Boolean(boolean) => return Some(ParamValue::Boolean(*boolean.value())),
        Value::InlineTable(table) => {
            return Some(ParamValue::Table(convert_table(table, path, errors)));
        }
        Value::Array(values) => {
            let values = values.iter().enumerate().filter_map(|(index, value)| {
                convert_value(value, &format!("{path}[{index}]"), errors)
            });
            return Some(ParamValue::Array(values.collect()));
        }
        _ if errors.len() >= ERRORS_MAX => return None,
        Value::Float(_) => ParamError::float(path),
        Value::Datetime(_) => {
            ParamError::new(path, "task parameters cannot be dates or times", DATE_HINT)
        }
    };
    errors.push(ParamError { span: value.span(), ..error });
    None
}

/// Renders the parameters as TOML, one line per top-level key. Control characters are escaped, so
/// the text is safe to print.
#[must_use]
pub fn render(params: &TaskParams) -> String {
    entries(params).map(|entry| entry + "\n").collect()
}

/// Renders one value as TOML on a single line.
#[must_use]
pub fn render_value(value: &ParamValue) -> String {
    match value {
        ParamValue::Text(text) => quoted(text),
        ParamValue::Integer(integer) => integer.to_string(),
        ParamValue::Boolean(boolean) => boolean.to_string(),
        ParamValue::Array(values) => {
            format!("[{}]", values.iter().map(render_value).collect::<Vec<_>>().join(", "))
        }
        ParamValue::Table(table) if table.0.is_empty() => "{}".into(),
        ParamValue::Table(table) => {
            format!("{{ {} }}", entries(table).collect::<Vec<_>>().join(", "))
        }
    }
}

fn entries(params: &TaskParams) -> impl Iterator<Item = String> {
    params.0.iter().map(|(key, value)| format!("{} = {}", render_key(key), render_value(value)))
}

pub(super) fn render_key(key: &str) -> String {
    let bare = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
    if !key.is_empty() && key.chars().all(bare) { key.to_owned() } else { quoted(key) }
}

/// Quotes `text` as a single-line TOML string. `toml_edit` would choose a multi-line string for
/// some texts.
fn quoted(text: &str) -> String {
    let mut quoted = String::from('"');
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            '\n' => quoted.push_str("\\n"),
            '\t' => quoted.push_str("\\t"),
            _ if ganglion_base::text::is_unsafe(c) => {
                let _ = write!(quoted, "\\u{:04X}", u32::from(c));
            }
            _ => quoted.push(c),
        }
    }
    quoted + "\""
}

/// One `KEY=VALUE` of the command line. `KEY` may be dotted; `VALUE` is a TOML value, and anything else
/// is a string, so `model=org/name` needs no quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assignment {
    /// The key, outermost table first; never empty.
    path: Vec<String>,
    value: ParamValue,
}

impl FromStr for Assignment {
    type Err = ParamError;

    fn from_str(text: &str) -> Result<Self, ParamError> {
        // A quoted key may itself contain `=`.
        let mut splits = text.match_indices('=').map(|(at, _)| (&text[..at], &text[at + 1..]));
        let Some((path, value)) = splits.find_map(|(key, value)| Some((key_path(key)?, value)))
        else {
            let hint = "For example: model=org/name or limits.tokens=256.";
            return Err(ParamError::new(&quoted(text), "expected KEY=VALUE", hint));
        };
        let value = parse_value(&dotted(&path), value)?;
        Ok(Self { path, value })
    }
}

impl Assignment {
    /// Sets the value, replacing an earlier one and creating its parent tables.
    ///
    /// # Errors
    /// If a parent key exists and is not a table.
    pub fn apply(&self, params: &mut TaskParams) -> Result<(), ParamError> {
        let Some((last, parents)) = self.path.split_last() else { return Ok(()) };
        let mut table = params;
        for (depth, key) in parents.iter().enumerate() {
            let empty = || ParamValue::Table(TaskParams::default());
            let ParamValue::Table(inner) = table.0.entry(key.clone()).or_insert_with(empty) else {
                let rule = "is not a table";
                let hint = "Replace the entire value, or use another key.";
                return Err(ParamError::new(&dotted(&parents[..=depth]), rule, hint));
            };
            table = inner;
        }
        table.0.insert(last.clone(), self.value.clone());
        Ok(())
    }
}

/// Removes the value of a key, which may be dotted.
///
/// # Errors
/// When there is no such key.
pub fn remove(params: &mut TaskParams, key: &str) -> Result<(), ParamError> {
    let removed = key_path(key).and_then(|path| {
        let (last, parents) = path.split_last()?;
        let table =
            parents.iter().try_fold(params, |table, key| match table.0.get_mut(key)? {
                ParamValue::Table(inner) => Some(inner),
                _ => None,
            })?;
        table.0.remove(last)
    });
    let hint = "`ganglion subnet parameters` shows the current task parameters.";
    removed.map(drop).ok_or_else(|| ParamError::new(&quoted(key), "there is no such key", hint))
}

fn dotted(path: &[String]) -> String {
    path.iter().map(|key| render_key(key)).collect::<Vec<_>>().join(".")
}

/// Splits a dotted TOML key. Unlike in TOML, an unquoted part may contain non-ASCII characters.
fn key_path(key: &str) -> Option<Vec<String>> {
    let path: Vec<String> = if key.contains(['"', '\'']) {
        Key::parse(key).ok()?.iter().map(|part| part.get().to_owned()).collect()
    } else {
        let parts = key.split('.').map(str::trim);
        let part = |part: &str| (!part.is_empty() && !part.contains('=')).then(|| part.to_owned());
        parts.map(part).collect::<Option<_>>()?
    };
    (1..=limits::TASK_PARAMS_DEPTH).contains(&path.len()).then_some(path)
}

fn parse_value(key: &str, text: &str) -> Result<ParamValue, ParamError> {
    let trimmed = text.trim();
    if let Ok(value) = trimmed.parse::<Value>() {
        let mut errors = Vec::new();
        let converted = convert_value(&value, key, &mut errors);
        return match (converted, errors.into_iter().next()) {
            (Some(value), None) => Ok(value),
            (_, error) => Err(error.unwrap_or_else(|| ParamError::float(key))),
        };
    }
    if trimmed.starts_with(['[', '{', '"', '\'']) {
        let hint = "Close every bracket and quote, and put strings inside arrays in quotes.";
        return Err(ParamError::new(key, "invalid TOML value", hint));
    }
    // `.5` and integers beyond 64 bits are not valid TOML, but are clearly not meant as strings.
    if trimmed.contains(|c: char| c.is_ascii_digit()) && trimmed.parse::<f64>().is_ok() {
        return Err(ParamError::new(key, "a number must be a 64-bit integer", FLOAT_HINT));
    }
    Ok(ParamValue::Text(text.to_owned()))
}

#[cfg(test)]
pub(super) mod tests {
    use proptest::prelude::*;

    use super::*;

    pub(in crate::manifest) fn any_params() -> impl Strategy<Value = TaskParams> {
        let text = || prop::collection::vec(any::<char>(), 0..6).prop_map(String::from_iter);
        let leaf = prop_oneof![
            text().prop_map(ParamValue::Text),
            any::<i64>().prop_map(ParamValue::Integer),
            any::<bool>().prop_map(ParamValue::Boolean),
        ];
        let value = leaf.prop_recursive(3, 16, 3, move |inner| {
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..3).prop_map(ParamValue::Array),
                prop::collection::btree_map(text(), inner, 0..3)
                    .prop_map(|table| ParamValue::Table(TaskParams(table))),
            ]
        });
        prop::collection::btree_map(text(), value, 0..4).prop_map(TaskParams)
    }

    fn assigned(assignments: &[&str]) -> Result<String, String> {
        let mut params = TaskParams::default();
        for text in assignments {
            let applied =
                text.parse::<Assignment>().and_then(|assignment| assignment.apply(&mut params));
            applied.map_err(|error| error.to_string())?;
        }
        Ok(render(&params))
    }

    proptest! {
        #[test]
        fn rendered_params_are_printable_and_read_back(params in any_params()) {
            let text = render(&params);
            prop_assert!(!text.contains(|c: char| c.is_control() && c != '\n'));
            let lines: Vec<&str> = text.lines().collect();
            prop_assert_eq!(assigned(&lines), Ok(text.clone()));
            prop_assert_eq!(parse("p.toml", &text), Ok(params));
        }
    }

    #[test]
    fn every_toml_form_of_a_table_gives_the_same_params() {
        let inline = "a = { b = { c = 1 } }\nl = [{ \"größe\" = 'x' }, {}]\n";
        let long = "a.b.c = 0x1\n[[l]]\n'größe' = \"x\"\n[[l]]\n";
        let params = parse("p.toml", long).unwrap();
        assert_eq!(parse("p.toml", inline).unwrap(), params);
        assert_eq!(render(&params), inline.replace('\'', "\""));
    }

    #[test]
    fn line_endings_do_not_change_a_multi_line_string() {
        let params = parse("p.toml", "p = \"\"\"a\r\nb\\r\"\"\"\r\n").unwrap();
        assert_eq!(params.0["p"], ParamValue::Text("a\nb\r".into()));
    }

    #[test]
    fn floats_and_dates_are_named_with_key_and_line() {
        let text = "ok = 1\n[a]\n\"b c\" = [1, 0.5]\n[[l]]\nday = 2026-01-31\n";
        let problems = parse("p.toml", text).unwrap_err();
        assert_eq!(
            problems.to_string(),
            "p.toml:3: a.\"b c\"[1] = 0.5: task parameters cannot be floats\n\
             p.toml:5: l[0].day = 2026-01-31: task parameters cannot be dates or times"
        );
        assert!(problems.list[0].cure.contains("millionths"));
        let large = format!("k = \"{}\"", "x".repeat(limits::TASK_PARAMS_BYTES));
        assert!(parse("p.toml", &large).unwrap_err().to_string().contains("at most 16 KiB"));
    }

    #[test]
    fn assignments_take_toml_values_and_bare_strings() {
        let given =
            ["m=org/a=b", "n=1", "n=2", "t.on=true", "t.größe=[1, 'x']", "'a=b'=\"3\"", "e="];
        assert_eq!(
            assigned(&given).unwrap(),
            "\"a=b\" = \"3\"\ne = \"\"\nm = \"org/a=b\"\nn = 2\n\
             t = { \"größe\" = [1, \"x\"], on = true }\n"
        );
        for (given, error) in [
            (&["t=0.5"][..], "t: task parameters cannot be floats"),
            (&["t={a=[1e3]}"], "t.a[0]: task parameters cannot be floats"),
            (&["t=.5"], "t: a number must be"),
            (&["t=99999999999999999999"], "t: a number must be"),
            (&["t=[a]"], "t: invalid TOML value"),
            (&["t"], "\"t\": expected KEY=VALUE"),
            (&["=a=1"], "\"=a=1\": expected KEY=VALUE"),
            (&["t=1", "t.a=2"], "t: is not a table"),
        ] {
            let found = assigned(given).unwrap_err();
            assert!(found.starts_with(error), "{found}");
        }
    }
}
