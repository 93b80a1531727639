//! Builds the input of `task submit` from its text and its attached files, within the limits.

use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::json::{self, DEPTH_MAX, JsonError};
use ganglion_base::{Media, attach, files, text};
use ganglion_runtime::calls::task_client::INPUT_BYTES;
use serde_json::value::RawValue;

/// The largest file that is read. It is above the limit of an input, because the file may be
/// indented.
const FILE_BYTES_MAX: u64 = ganglion_types::limits::PAYLOAD_BYTES as u64;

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
        (None, None) => "{}".into(),
    };

    if text::trim(&given).is_empty() {
        return Err(Failure::input(Code::TASK_FORM, "the task is empty"));
    }
    json::check_for_clients(&given).map_err(|error| refused("the task", &error))?;
    within_limit(with_attachments(json::compact(&given), attachments)?)
}

/// Checks the limit that all subnets share. The node enforces its own subnet's limit.
pub(super) fn within_limit(json: String) -> Result<Box<RawValue>, Failure> {
    if json.len() > INPUT_BYTES {
        return Err(too_large(&format!("the task has {} bytes", json.len())));
    }
    RawValue::from_string(json).map_err(|error| refused("the task", &JsonError::Syntax(error)))
}

fn read_file(file: &Path) -> Result<String, Failure> {
    files::read_text(file, FILE_BYTES_MAX).map_err(|error| {
        let bytes = files::read_bytes(file, FILE_BYTES_MAX).unwrap_or_default();
        let Some(media) = Media::of(&bytes) else { return error.into() };
        Failure::input(Code::TASK_FORM, format!("the task is not JSON, but a {} file", media.name))
            .with_hint("Send it with --attach FIELD=FILE. --sample shows the task's fields.")
    })
}

fn with_attachments(mut task: String, all: &[(String, PathBuf)]) -> Result<String, Failure> {
    let mut attached_bytes = 0;
    for (field, file) in all {
        if field.split('.').count() > DEPTH_MAX {
            return Err(refused("the field of --attach", &JsonError::Deep));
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

        task = attach(&task, field, &bytes).ok_or_else(|| {
            Failure::input(Code::TASK_FORM, format!("the task cannot have a field {field:?}"))
                .with_hint("Name a field of an object, or an existing position in an array.")
        })?;
    }
    Ok(task)
}

fn too_large(size: &str) -> Failure {
    let message = format!("{size}; the limit for an external task is {INPUT_BYTES}");
    Failure::input(Code::TASK_FORM, message).with_hint("Send a smaller task.")
}

fn refused(what: &str, error: &JsonError) -> Failure {
    let failure = Failure::input(Code::TASK_FORM, format!("{what} {error}"));
    match error {
        JsonError::Deep => {
            failure.with_hint("Send a task with fewer objects and arrays inside one another.")
        }
        JsonError::Number => failure.with_hint("Send that number as a string."),
        _ => failure,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn attaching_a_file_keeps_all_digits_and_the_order_of_keys() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("file");
        std::fs::write(&file, "a").unwrap();
        let given = r#" {"id": 123456789012345678901234567890, "a": [1e9, 2, {"\"": 0.10}]} "#;

        let sent = read(Some(given), None, &[("a.1".into(), file.clone()), ("b.c".into(), file)]);
        assert_eq!(
            sent.ok().unwrap().get(),
            r#"{"id":123456789012345678901234567890,"a":[1e9,"YQ==",{"\"":0.10}],"b":{"c":"YQ=="}}"#
        );
    }
}
