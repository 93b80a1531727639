//! Builds the input of `task submit` from its text and its attached files, within the limits.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::files;
use ganglion_base::footprint::{self, JsonCosts};
use ganglion_base::text;
use ganglion_base::{Media, attach};
use ganglion_openai::compact_json;
use ganglion_services::tasks::INPUT_BYTES;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::cli::exit::Failure;

/// The largest file that is read. It is above the limit of an input, because the file may be
/// indented.
const FILE_BYTES_MAX: u64 = ganglion_types::limits::PAYLOAD_BYTES as u64;
/// The deepest nesting that the JSON parser reads. Writing a much deeper value overflows the stack.
const DEPTH_MAX: usize = 127;

/// Returns the JSON to send for `--input` or `--file`, and `--attach`.
pub(super) fn read(
    input: Option<&str>,
    file: Option<&Path>,
    attachments: &[(String, PathBuf)],
) -> Result<Box<RawValue>, Failure> {
    let given = match (input, file) {
        (Some(task), _) => task.to_owned(),
        (None, Some(file)) if file.as_os_str() == "-" => files::read_stdin(FILE_BYTES_MAX)?,
        (None, Some(file)) => read_file(file)?,
        (None, None) if attachments.is_empty() => {
            return Err(Failure::input(Code::TASK_MISSING, "no task was given"));
        }
        (None, None) => return compact(&with_attachments(json!({}), attachments)?),
    };

    let given = text::plain_spaces(&given);
    let task = parse(&given)?;

    // Writing the parsed task would change numbers: 1e9 would grow to 1000000000.0, and an integer
    // above 64 bits would lose digits.
    if attachments.is_empty() {
        return within_limit(compact_json(&given).unwrap_or_else(|| task.to_string()));
    }
    let task = with_attachments(task, attachments)?;
    within_limit(with_given_numbers(&task, serde_json::from_str(&given).ok()))
}

/// Writes `value` as compact JSON, and copies each number from the same place in `given`.
fn with_given_numbers(value: &Value, given: Option<&RawValue>) -> String {
    let Some(given) = given.map(RawValue::get) else { return value.to_string() };
    match value {
        Value::Number(_) => given.to_owned(),
        Value::Array(items) => {
            let given: Vec<&RawValue> = serde_json::from_str(given).unwrap_or_default();
            let write =
                |(at, item): (usize, &Value)| with_given_numbers(item, given.get(at).copied());
            format!("[{}]", items.iter().enumerate().map(write).collect::<Vec<_>>().join(","))
        }
        Value::Object(fields) => {
            let given: BTreeMap<String, &RawValue> =
                serde_json::from_str(given).unwrap_or_default();
            let write = |(name, field): (&String, &Value)| {
                format!("{}:{}", json!(name), with_given_numbers(field, given.get(name).copied()))
            };
            format!("{{{}}}", fields.iter().map(write).collect::<Vec<_>>().join(","))
        }
        _ => value.to_string(),
    }
}

/// Returns the JSON to send for `task`.
pub(super) fn compact(task: &Value) -> Result<Box<RawValue>, Failure> {
    within_limit(task.to_string())
}

/// Checks the limit that all subnets share. The node enforces its own subnet's limit.
fn within_limit(json: String) -> Result<Box<RawValue>, Failure> {
    if json.len() > INPUT_BYTES {
        return Err(too_large(&format!("the task has {} bytes", json.len())));
    }
    RawValue::from_string(json).map_err(|error| not_json(&error))
}

fn read_file(file: &Path) -> Result<String, Failure> {
    files::read_text(file, FILE_BYTES_MAX).map_err(|error| {
        let bytes = files::read_bytes(file, FILE_BYTES_MAX).unwrap_or_default();
        let Some(media) = Media::of(&bytes) else { return error.into() };
        Failure::input(Code::TASK_FORM, format!("the task is not JSON, but a {} file", media.name))
            .with_hint("Send it with --attach FIELD=FILE. --sample shows the task's fields.")
    })
}

fn parse(task: &str) -> Result<Value, Failure> {
    if text::trim(task).is_empty() {
        return Err(Failure::input(Code::TASK_FORM, "the task is empty"));
    }
    footprint::require("the task".as_ref(), JsonCosts::TREE.of(task.as_bytes()))?;

    serde_json::from_str(task).map_err(|error| {
        // The parser's error has no kind of its own for this.
        let is_deep = error.to_string().starts_with("recursion limit exceeded");
        if is_deep { too_deep("the task") } else { not_json(&error) }
    })
}

fn with_attachments(mut task: Value, all: &[(String, PathBuf)]) -> Result<Value, Failure> {
    let mut attached_bytes = 0;
    for (field, file) in all {
        if field.split('.').count() > DEPTH_MAX {
            return Err(too_deep("the field of --attach"));
        }

        // Checking after each file keeps many large ones from filling the memory.
        let bytes = files::read_bytes(file, FILE_BYTES_MAX)?;
        attached_bytes += bytes.len().div_ceil(3) * 4;
        if attached_bytes > INPUT_BYTES {
            let file = file.display();
            return Err(too_large(&format!(
                "with {file}, the attached files have {attached_bytes} bytes as base64"
            )));
        }

        attach(&mut task, field, &bytes).ok_or_else(|| {
            Failure::input(Code::TASK_FORM, format!("the task cannot have a field {field:?}"))
                .with_hint("Name a field of an object, or an existing position in an array.")
        })?;
    }
    Ok(task)
}

fn not_json(error: &serde_json::Error) -> Failure {
    Failure::input(Code::TASK_FORM, format!("the task is not JSON: {error}"))
}

fn too_large(size: &str) -> Failure {
    let message = format!("{size}; the limit for an external task is {INPUT_BYTES}");
    Failure::input(Code::TASK_FORM, message).with_hint("Send a smaller task.")
}

fn too_deep(what: &str) -> Failure {
    Failure::input(Code::TASK_FORM, format!("{what} is nested more than {DEPTH_MAX} levels deep"))
        .with_hint("Send a task with fewer objects and arrays inside one another.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attaching_a_file_keeps_the_digits_of_all_numbers() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("file");
        std::fs::write(&file, "a").unwrap();
        let given = r#" {"a": [1e9, 2, {"\"": 0.10}], "id": 123456789012345678901234567890} "#;

        let sent = read(Some(given), None, &[("a.1".into(), file.clone()), ("b.c".into(), file)]);
        assert_eq!(
            sent.ok().unwrap().get(),
            r#"{"a":[1e9,"YQ==",{"\"":0.10}],"b":{"c":"YQ=="},"id":123456789012345678901234567890}"#
        );
    }
}
