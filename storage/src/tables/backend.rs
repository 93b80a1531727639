//! The interface between the tables and the key-value store.
//!
//! A backend is one ordered map of bytes. All tables share it under one-byte prefixes, because a
//! sled batch is atomic only within one tree.

use std::fmt;

use crate::files::codec::{Fields, len_u32};

/// Maximum operations in one batch. Larger batches made sled use several times its cache size in
/// memory.
pub const BATCH_OPERATIONS_MAX: usize = 1_000;
/// Maximum total size of the keys and values in one batch.
pub const BATCH_BYTES_MAX: usize = 8 << 20;

/// A change to one row: its key, and its new value or `None` to remove it.
pub type Operation = (Vec<u8>, Option<Vec<u8>>);

/// A key and its value.
pub type Row = (Vec<u8>, Vec<u8>);

/// A backend operation failed or panicked.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{reason}")]
pub struct BackendError {
    /// The backend's own error message.
    pub reason: String,
    /// Whether the disk is full or read-only.
    pub full: bool,
}

/// A persistent ordered map from byte keys to byte values.
pub trait Backend: fmt::Debug + Send + Sync {
    /// The value of `key`.
    ///
    /// # Errors
    /// Returns any error from the backend.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, BackendError>;

    /// Returns at most `limit` rows in the range `start..end`, in key order.
    ///
    /// # Errors
    /// Returns any error from the backend.
    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Result<Vec<Row>, BackendError>;

    /// Applies a batch atomically: a crash keeps all of it or none. Batches become durable in
    /// order.
    ///
    /// The batch must be within [`BATCH_OPERATIONS_MAX`] and [`BATCH_BYTES_MAX`] and have unique
    /// keys.
    ///
    /// # Errors
    /// Returns any error from the backend. It is then unknown whether the batch was applied.
    fn apply(&self, batch: &[Operation]) -> Result<(), BackendError>;

    /// Blocks until all applied batches are durable.
    ///
    /// # Errors
    /// Returns any error from the backend. It is then unknown which batches are durable.
    fn flush(&self) -> Result<(), BackendError>;
}

/// Encodes a batch. Each operation is the key length (u32) and the key, followed by 0 for a
/// removal, or by 1, the value length (u32) and the value.
pub(crate) fn encode_operations(batch: &[Operation]) -> Vec<u8> {
    let sizes = batch.iter().map(|(key, value)| 9 + key.len() + value.as_ref().map_or(0, Vec::len));
    let mut out = Vec::with_capacity(sizes.sum());
    for (key, value) in batch {
        out.extend_from_slice(&len_u32(key));
        out.extend_from_slice(key);
        match value {
            None => out.push(0),
            Some(value) => {
                out.push(1);
                out.extend_from_slice(&len_u32(value));
                out.extend_from_slice(value);
            }
        }
    }
    out
}

/// Decodes a batch written by `encode_operations`; `None` if the bytes are malformed.
pub(crate) fn decode_operations(bytes: &[u8]) -> Option<Vec<Operation>> {
    fn part(fields: &mut Fields<'_>) -> Option<Vec<u8>> {
        let length = usize::try_from(fields.u32()?).ok()?;
        fields.take(length).map(<[u8]>::to_vec)
    }
    let mut fields = Fields::new(bytes);
    let mut batch = Vec::new();
    loop {
        let mut ahead = Fields::new(fields.rest());
        let Some(length) = ahead.u32() else { return ahead.end(batch) };
        let key = ahead.take(usize::try_from(length).ok()?)?.to_vec();
        let value = match ahead.u8()? {
            0 => None,
            1 => Some(part(&mut ahead)?),
            _ => return None,
        };
        batch.push((key, value));
        fields = ahead;
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn batches_round_trip_and_truncated_batches_are_rejected(
            batch: Vec<(Vec<u8>, Option<Vec<u8>>)>, cut in 1_usize..40,
        ) {
            let bytes = encode_operations(&batch);
            prop_assert_eq!(decode_operations(&bytes), Some(batch.clone()));
            let shorter = &bytes[..bytes.len().saturating_sub(cut)];
            prop_assert!(batch.is_empty() || decode_operations(shorter) != Some(batch));
        }
    }
}
