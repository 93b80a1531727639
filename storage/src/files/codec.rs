//! Reads fixed-width big-endian fields from untrusted disk data without panicking.

use std::sync::OnceLock;

use blake3::hazmat::{ContextKey, HasherExt as _, hash_derive_key_context};

/// A cursor over the unread bytes of a row or record.
pub(crate) struct Fields<'a>(&'a [u8]);

impl<'a> Fields<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }

    pub(crate) fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (head, rest) = self.0.split_first_chunk::<N>()?;
        self.0 = rest;
        Some(*head)
    }

    pub(crate) fn u8(&mut self) -> Option<u8> {
        self.array().map(u8::from_be_bytes)
    }

    pub(crate) fn u16(&mut self) -> Option<u16> {
        self.array().map(u16::from_be_bytes)
    }

    pub(crate) fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_be_bytes)
    }

    pub(crate) fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_be_bytes)
    }

    pub(crate) fn take(&mut self, bytes: usize) -> Option<&'a [u8]> {
        let (head, rest) = self.0.split_at_checked(bytes)?;
        self.0 = rest;
        Some(head)
    }

    pub(crate) fn rest(self) -> &'a [u8] {
        self.0
    }

    /// Returns `value` only if all bytes have been consumed.
    pub(crate) fn end<T>(self, value: T) -> Option<T> {
        self.0.is_empty().then_some(value)
    }
}

/// Encodes the length of `bytes` as a big-endian u32. Callers limit lengths to far below 2^32.
pub(crate) fn len_u32(bytes: &[u8]) -> [u8; 4] {
    u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_be_bytes()
}

/// A domain-separation context for blake3. The derived key is cached, because deriving it takes as
/// long as hashing a short row.
pub(crate) struct Context {
    label: &'static str,
    key: OnceLock<ContextKey>,
}

impl Context {
    pub(crate) const fn new(label: &'static str) -> Self {
        Self { label, key: OnceLock::new() }
    }
}

/// The blake3 hash of the concatenated parts, under a context that is unique to one purpose.
pub(crate) fn hash(context: &Context, parts: &[&[u8]]) -> [u8; 32] {
    let key = context.key.get_or_init(|| hash_derive_key_context(context.label));
    let mut hasher = blake3::Hasher::new_from_context_key(key);
    for part in parts {
        hasher.update(part);
    }
    hasher.finalize().into()
}

/// A checksum: the first 16 bytes of [`hash`]. That suffices to detect accidental corruption.
pub(crate) fn check(context: &Context, parts: &[&[u8]]) -> [u8; 16] {
    let [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, ..] = hash(context, parts);
    [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]
}
