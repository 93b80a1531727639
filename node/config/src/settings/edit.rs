//! Changes the values in `node.toml`, and keeps everything else that the operator wrote.

use std::path::Path;

use ganglion_base::OutputFile;
use ganglion_base::document::Notes;
use ganglion_base::files::{self, Access, FileError};
use ganglion_base::words;
use toml_edit::Value;

use super::render;
use super::resolve::BYTES_MAX;

/// Makes the file at `path` set exactly the `given` values.
///
/// # Errors
/// If the file cannot be read or written.
pub fn write_settings(path: &Path, given: &[(&str, Vec<String>)]) -> Result<(), FileError> {
    let edited = match files::read_text(path, BYTES_MAX) {
        Err(FileError::Missing { .. }) => None,
        text => edit(&text?, given),
    };
    let text = edited.unwrap_or_else(|| render(given));
    OutputFile::create(path, Access::Shared, true)?.write(text.as_bytes())
}

/// Returns `None` if `text` is not a settings file.
fn edit(text: &str, given: &[(&str, Vec<String>)]) -> Option<String> {
    let (old, _) = Notes::parse("", text).ok()?;
    let (new, _) = Notes::parse("", &render(given)).ok()?;
    let entry = |key: &str| Some(format!("{key} = {}", new.raw().get(new.get(key)?.span()?)?));

    let mut edited = String::new();
    let mut done = 0;
    for (key, item) in old.iter() {
        let value = item.as_value()?;
        if given.iter().any(|(name, values)| *name == key && is_same(value, values)) {
            continue;
        }

        let span = old.key(key)?.span()?.start..value.span()?.end;
        edited.push_str(old.raw().get(done..span.start)?);
        done = span.end;
        // Comments inside a list belong to its elements, so the old list becomes a comment.
        let former = old.raw().get(span)?;
        if value.is_array() && former.contains('#') {
            edited.extend(former.lines().flat_map(|line| ["# ", line, "\n"]));
        }
        edited.extend(entry(key));
    }
    edited.push_str(old.raw().get(done..)?);

    let mut lines: Vec<String> = edited.lines().map(String::from).collect();
    for (key, _) in new.iter().filter(|(key, _)| !old.contains_key(key)) {
        let example = lines.iter().position(|line| line.starts_with(&format!("# {key} = ")));
        lines.insert(example.map_or(lines.len(), |at| at + 1), entry(key)?);
    }
    Some(lines.join("\n") + "\n")
}

fn is_same(value: &Value, given: &[String]) -> bool {
    match value {
        Value::String(text) => given == [text.value().as_str()],
        Value::Integer(number) => given == [number.value().to_string()],
        Value::Boolean(flag) => given == [flag.value().to_string()],
        Value::Array(list) => {
            let list: Vec<String> = list.iter().filter_map(Value::as_str).map(Into::into).collect();
            given == list || given == [words::join(&list)]
        }
        _ => false,
    }
}
