//! Validates values exchanged with a worker: JSON payloads, replies and scores.

use ganglion_base::json;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::error::WorkerError;
use crate::lines::printable;
use crate::protocol::{METHOD_NOT_FOUND, Response};
use crate::scoring::Answer;

/// A miner's error is truncated to this many characters before it is passed to the scorer.
pub(crate) const ERROR_CHARS_MAX: usize = 200;
pub(crate) const OUTPUT_LABEL: &str = "the output";

pub(crate) fn read<T: DeserializeOwned>(
    method: &'static str,
    result: &str,
) -> Result<T, WorkerError> {
    serde_json::from_str(result)
        .map_err(|source| WorkerError::Malformed { method, what: source.to_string() })
}

pub(crate) fn unknown_method(error: &WorkerError) -> bool {
    matches!(error, WorkerError::Refused { error, .. } if error.code == METHOD_NOT_FOUND)
}

/// Checks the size of a payload, and removes line breaks so that it fits on a protocol line.
pub(crate) fn one_line(
    what: &'static str,
    bytes: Vec<u8>,
    bytes_max: usize,
) -> Result<String, WorkerError> {
    let text = String::from_utf8(within(what, bytes, bytes_max)?);
    let text = text.map_err(|_| WorkerError::NotJson { what })?;
    if memchr::memchr2(b'\n', b'\r', text.as_bytes()).is_none() {
        return Ok(text);
    }
    json::check(&text).map_err(|_| WorkerError::NotJson { what })?;
    // Valid JSON holds line breaks only between its tokens, where a space means the same.
    Ok(text.replace(['\n', '\r'], " "))
}

/// Like [`one_line`], and checks the syntax.
pub(crate) fn payload(
    what: &'static str,
    bytes: Vec<u8>,
    bytes_max: usize,
) -> Result<Box<RawValue>, WorkerError> {
    RawValue::from_string(one_line(what, bytes, bytes_max)?)
        .map_err(|_| WorkerError::NotJson { what })
}

pub(crate) fn bytes(
    what: &'static str,
    value: Box<RawValue>,
    bytes_max: usize,
) -> Result<Vec<u8>, WorkerError> {
    within(what, String::from(Box::<str>::from(value)).into_bytes(), bytes_max)
}

pub(crate) fn within(
    what: &'static str,
    bytes: Vec<u8>,
    bytes_max: usize,
) -> Result<Vec<u8>, WorkerError> {
    if bytes.len() > bytes_max {
        return Err(WorkerError::TooLarge { what, bytes: bytes.len(), bytes_max });
    }
    Ok(bytes)
}

/// Returns what `check` makes of an answer's output, and why there is none.
pub(crate) fn output<T>(
    answer: Answer,
    check: impl FnOnce(Vec<u8>) -> Result<T, WorkerError>,
) -> (Option<T>, Option<String>) {
    match answer.output.map(check).transpose() {
        Ok(output) => {
            (output, answer.error.map(|error| printable(error.as_bytes(), ERROR_CHARS_MAX)))
        }
        Err(bad) => (None, Some(bad.to_string())),
    }
}

pub(crate) fn response(hotkey: Option<String>, answer: Answer, bytes_max: usize) -> Response {
    let Answer { uid, latency_ms, .. } = answer;
    let (output, error) = output(answer, |output| payload(OUTPUT_LABEL, output, bytes_max));
    Response { uid, hotkey, output, latency_ms, error }
}

/// Returns an upper bound on a response's serialized size. Escaping at most doubles printable text.
pub(crate) fn line_bytes(response: &Response) -> usize {
    let output = response.output.as_ref().map_or(4, |output| output.get().len());
    output + 2 * response.error.as_ref().map_or(0, String::len) + 192
}

/// Converts a worker's score to millionths, rounded to the nearest; `None` unless it is a number
/// from 0 to 1. All scores become fixed point here.
pub(crate) fn millionths(score: &str) -> Option<i64> {
    let score: f64 = serde_json::from_str(score).ok()?;
    #[allow(clippy::cast_possible_truncation, reason = "0 to 1,000,000 fits")]
    (0.0..=1.0).contains(&score).then(|| (score * 1e6).round() as i64)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use crate::SCORE_ONE;
    use crate::protocol::PAYLOAD_BYTES_MAX;

    fn payload(what: &'static str, bytes: Vec<u8>) -> Result<Box<RawValue>, WorkerError> {
        super::payload(what, bytes, PAYLOAD_BYTES_MAX)
    }

    #[test]
    fn only_numbers_from_zero_to_one_become_scores() {
        let table = [
            ("0", Some(0)),
            ("1", Some(SCORE_ONE)),
            ("1.0", Some(SCORE_ONE)),
            ("0.5", Some(500_000)),
            ("0.1234567", Some(123_457)),
            ("1e-9", Some(0)),
            ("-0.0", Some(0)),
            ("1.0000001", None),
            ("-0.1", None),
            ("1e999", None),
            ("null", None),
            ("true", None),
            ("\"1\"", None),
            ("[1]", None),
        ];
        for (text, expected) in table {
            assert_eq!(millionths(text), expected, "{text}");
        }
    }

    #[test]
    fn payloads_must_be_json_within_the_bound_and_keep_their_bytes() {
        let ok = payload("x", br#"{"a": 1.50}"#.to_vec()).expect("JSON");
        assert_eq!(ok.get(), r#"{"a": 1.50}"#);
        let spread = payload("x", b"{\n\"a\":\r\n1}".to_vec()).expect("JSON over several lines");
        assert!(!spread.get().contains(['\n', '\r']));
        for bad in [&b"{"[..], b"", b"\xff", b"1 2", b"\"a\nb\""] {
            assert_eq!(
                payload("x", bad.to_vec()).expect_err("not JSON"),
                WorkerError::NotJson { what: "x" }
            );
        }
        let fits = vec![b'1'; PAYLOAD_BYTES_MAX];
        assert!(payload("x", fits).is_ok());
        let long = vec![b'1'; PAYLOAD_BYTES_MAX + 1];
        assert_matches!(payload("x", long), Err(WorkerError::TooLarge { .. }));
    }

    #[test]
    fn a_bad_output_becomes_no_output_with_a_reason() {
        let answer = Answer { uid: 3, output: Some(b"{".to_vec()), latency_ms: 1, error: None };
        let seen = response(None, answer, PAYLOAD_BYTES_MAX);
        assert!(seen.output.is_none());
        assert_eq!(seen.error.as_deref(), Some("the output is not JSON"));
    }
}
