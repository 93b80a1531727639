//! The bounds of the records that participants publish.

/// Maximum length of a record's name in bytes.
pub const RECORD_NAME_BYTES: usize = 32;
/// Maximum size of a record's value in bytes.
pub const RECORD_VALUE_BYTES: usize = 512;

/// Whether a record may have this name: 1 to 32 characters from `a-z`, `0-9`, `_`, `.` and `-`.
#[must_use]
pub fn is_record_name(name: &str) -> bool {
    let is_allowed = |byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'.' | b'-');
    (1..=RECORD_NAME_BYTES).contains(&name.len()) && name.bytes().all(is_allowed)
}
