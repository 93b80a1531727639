//! Reads fixed-width big-endian fields from untrusted disk data without panicking.

use std::sync::OnceLock;

use blake3::hazmat::{ContextKey, HasherExt as _, hash_derive_key_context};

/// The rest of a row or record that is being read.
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

    /// The given value if nothing is left over.
    pub(crate) fn end<T>(self, value: T) -> Option<T> {
        self.0.is_empty().then_some(value)
    }
}

/// A length as it is written; lengths are bounded far below 2^32 before they get here.
pub(crate) fn len_u32(bytes: &[u8]) -> [u8; 4] {
    u32::try_from(bytes.len()).unwrap_or(u32::MAX).to_be_bytes()
}

/// What a hash is for. blake3 derives a key from the words, which takes as long as hashing a short row: so it is kept.
pub(crate) struct Context {
    words: &'static str,
    key: OnceLock<ContextKey>,
}

impl Context {
    pub(crate) const fn new(words: &'static str) -> Self {
        Self { words, key: OnceLock::new() }
    }
}

/// blake3 of the parts, one after the other, under a context that no other use shares.
pub(crate) fn hash(context: &Context, parts: &[&[u8]]) -> [u8; 32] {
    let key = context.key.get_or_init(|| hash_derive_key_context(context.words));
    let mut hasher = blake3::Hasher::new_from_context_key(key);
    for part in parts {
        hasher.update(part);
    }
    hasher.finalize().into()
}

/// The first 16 bytes of [`hash`]: enough against damage, which has no adversary behind it.
pub(crate) fn check(context: &Context, parts: &[&[u8]]) -> [u8; 16] {
    let [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p, ..] = hash(context, parts);
    [a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]
}
