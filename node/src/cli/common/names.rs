//! Parses the names of records and tracks.

use ganglion_types::extensions::is_record_name;

pub(crate) fn checked_name(text: &str) -> Result<String, &'static str> {
    is_record_name(text)
        .then(|| text.into())
        .ok_or("must be 1 to 32 characters from a-z, 0-9, _, . and -")
}
