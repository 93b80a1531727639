//! The canonical encoding: protobuf bytes that are unchanged by decoding and re-encoding.
//!
//! Typed values convert to and from the generated messages. An unknown, repeated, reordered or
//! default-valued field does not survive the round trip, so the input is rejected.

use prost::Message;

/// The reason why bytes could not be decoded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The input is longer than the caller's limit.
    #[error("{size} bytes, over the limit of {limit}")]
    TooLarge {
        /// Size in bytes.
        size: usize,
        /// The limit in bytes.
        limit: usize,
    },
    /// The input is not a valid encoding of the expected protobuf message.
    #[error("not the protobuf message expected here")]
    Protobuf,
    /// The input decodes, but is not the canonical encoding of the decoded value.
    #[error("not in canonical form")]
    NonCanonical,
    /// A field is missing, out of range or out of order.
    #[error("field {field} {rule}")]
    Field {
        /// The field's name in the published protobuf file.
        field: &'static str,
        /// The violated rule, such as "must be 32 bytes".
        rule: &'static str,
    },
}

impl DecodeError {
    /// Creates the error for a `field` that violates `rule`.
    #[must_use]
    pub const fn field(field: &'static str, rule: &'static str) -> Self {
        Self::Field { field, rule }
    }
}

/// A type whose values each have exactly one valid encoding.
pub trait Canonical: Sized {
    /// The generated protobuf message for this type.
    type Proto: Message + Default;

    /// Converts this value to its protobuf message.
    fn to_proto(&self) -> Self::Proto;

    /// Converts a protobuf message to a value, validating the form and range of its fields.
    ///
    /// # Errors
    /// Returns a `DecodeError` that names the invalid field and the rule that it violates.
    fn from_proto(proto: Self::Proto) -> Result<Self, DecodeError>;

    /// Returns the canonical encoding.
    fn to_bytes(&self) -> Vec<u8> {
        self.to_proto().encode_to_vec()
    }

    /// Returns the length of the canonical encoding in bytes.
    fn encoded_len(&self) -> usize {
        self.to_proto().encoded_len()
    }

    /// Decodes canonical bytes of at most `limit` bytes.
    ///
    /// # Errors
    /// Returns the first check that fails, in this order: the size limit, the protobuf syntax, the
    /// field rules and the canonical form.
    fn from_bytes(bytes: &[u8], limit: usize) -> Result<Self, DecodeError> {
        from_bytes(bytes, limit)
    }
}

/// The default implementation of [`Canonical::from_bytes`].
pub(crate) fn from_bytes<T: Canonical>(bytes: &[u8], limit: usize) -> Result<T, DecodeError> {
    if bytes.len() > limit {
        return Err(DecodeError::TooLarge { size: bytes.len(), limit });
    }
    let proto = T::Proto::decode(bytes).map_err(|_| DecodeError::Protobuf)?;
    let value = T::from_proto(proto)?;
    if value.to_bytes() != bytes {
        return Err(DecodeError::NonCanonical);
    }
    Ok(value)
}

/// Decodes a 32-byte field and converts it with `wrap`.
pub(crate) fn hash32<T>(
    field: &'static str,
    bytes: &[u8],
    wrap: impl FnOnce([u8; 32]) -> T,
) -> Result<T, DecodeError> {
    bytes.try_into().map(wrap).map_err(|_| DecodeError::field(field, "must be 32 bytes"))
}

/// Decodes a 64-byte signature field.
pub(crate) fn signature(bytes: &[u8]) -> Result<crate::Signature, DecodeError> {
    crate::Signature::from_slice(bytes).ok_or(DecodeError::field("signature", "must be 64 bytes"))
}

/// Decodes a `u16` field, which protobuf encodes as `uint32`.
pub(crate) fn u16_field(field: &'static str, value: u32) -> Result<u16, DecodeError> {
    u16::try_from(value).map_err(|_| DecodeError::field(field, "must be below 65536"))
}

/// Decodes a strictly ascending list of at most `max` 32-byte ids.
pub(crate) fn ascending_ids<T: Ord>(
    field: &'static str,
    ids: &[Vec<u8>],
    max: usize,
    wrap: impl Fn([u8; 32]) -> T,
) -> Result<Vec<T>, DecodeError> {
    if ids.len() > max {
        return Err(DecodeError::field(field, "has too many entries"));
    }
    let ids: Vec<T> = ids.iter().map(|id| hash32(field, id, &wrap)).collect::<Result<_, _>>()?;
    if ids.is_sorted_by(|a, b| a < b) {
        Ok(ids)
    } else {
        Err(DecodeError::field(field, "must be strictly ascending"))
    }
}
