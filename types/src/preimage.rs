//! Computes the blake3 hash of the concatenation of many short byte strings.

/// Size in bytes of the input buffer: one blake3 chunk. Votes, ids and Merkle nodes are shorter.
const BUFFER_BYTES: usize = 1_024;

/// Buffers the input of a hash. The result equals that of [`blake3::Hasher`], which is slower for
/// short pieces because each update costs as much as hashing the piece.
pub(crate) struct Preimage {
    buffer: [u8; BUFFER_BYTES],
    length: usize,
    /// The streaming hasher that receives all input once the buffer has overflowed.
    overflow: Option<Box<blake3::Hasher>>,
}

impl Preimage {
    pub(crate) const fn new() -> Self {
        Self { buffer: [0; BUFFER_BYTES], length: 0, overflow: None }
    }

    #[inline]
    pub(crate) fn push(&mut self, piece: &[u8]) {
        let end = self.length.saturating_add(piece.len());
        match self.buffer.get_mut(self.length..end) {
            Some(free) => free.copy_from_slice(piece),
            None => self.spill(piece),
        }
        self.length = end;
    }

    fn spill(&mut self, piece: &[u8]) {
        // After the first overflow, `length` exceeds the buffer, so this slice is empty.
        let buffered = self.buffer.get(..self.length).unwrap_or_default();
        self.overflow.get_or_insert_default().update(buffered).update(piece);
    }

    pub(crate) fn hash(&self) -> [u8; 32] {
        match &self.overflow {
            Some(hasher) => hasher.finalize().into(),
            None => blake3::hash(self.buffer.get(..self.length).unwrap_or_default()).into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_does_not_depend_on_how_the_input_is_split() {
        for length in [0, 1, 1_023, 1_024, 1_025, 2_048, 5_000] {
            let bytes: Vec<u8> = (0..251).cycle().take(length).collect();
            for size in [1, 7, 512, 1_024, 1_025] {
                let mut preimage = Preimage::new();
                for piece in bytes.chunks(size) {
                    preimage.push(piece);
                    preimage.push(&[]);
                }
                assert_eq!(blake3::hash(&bytes), preimage.hash(), "{length} by {size}");
            }
        }
    }
}
