//! The index of a bundle: all inputs of one task batch, or one miner's answers to it.
//!
//! A bundle's body is the concatenation of its payloads in any order, so that answers can be
//! appended as they are finished. The index contains the location of each payload and the hash of
//! each part of the body, and the bundle is identified by the digest of its index. A receiver can
//! therefore verify every part on arrival.
//!
//! ```text
//! size u32 ‖ count u32 ‖ count × (offset u32 ‖ length u32) ‖ blake3 of each 512 KiB part     big-endian
//! ```

use std::ops::Range;

use crate::codec::DecodeError;
use crate::ids::Digest;
use crate::sign::tagged_hash;
use crate::task::Payload;
use crate::{inject, limits};

/// The locations of a bundle's payloads, and the hashes of its parts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BundleIndex {
    size: u32,
    /// The offset and length of each task's payload; length 0 means no answer.
    entries: Vec<(u32, u32)>,
    parts: Vec<Digest>,
}

fn wide(number: u32) -> usize {
    usize::try_from(number).unwrap_or(usize::MAX)
}

impl BundleIndex {
    /// The size of the body in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        wide(self.size)
    }

    /// Number of payloads.
    #[must_use]
    pub const fn count(&self) -> usize {
        self.entries.len()
    }

    /// The byte range of a task's payload in the body; `None` if there is no such task.
    #[must_use]
    pub fn entry(&self, task: usize) -> Option<Range<usize>> {
        let (offset, length) = self.entries.get(task)?;
        Some(wide(*offset)..wide(offset.saturating_add(*length)))
    }

    /// The size of the largest payload in bytes.
    #[must_use]
    pub fn largest(&self) -> usize {
        self.entries.iter().map(|entry| wide(entry.1)).max().unwrap_or(0)
    }

    /// The byte range of the part that starts at `offset`; `None` if no part starts there.
    #[must_use]
    pub fn part(&self, offset: usize) -> Option<Range<usize>> {
        let end = offset.saturating_add(limits::BUNDLE_PART_BYTES).min(self.size());
        (offset < end && offset.is_multiple_of(limits::BUNDLE_PART_BYTES)).then_some(offset..end)
    }

    /// Whether `bytes` have the length and hash of the part that starts at `offset`.
    #[must_use]
    pub fn verifies(&self, offset: usize, bytes: &[u8]) -> bool {
        if self.part(offset).is_none_or(|part| part.len() != bytes.len()) {
            return false;
        }
        inject!(Bug::BundleUnverified, return true);
        let hash = self.parts.get(offset / limits::BUNDLE_PART_BYTES);
        hash.is_some_and(|hash| hash.as_bytes() == blake3::hash(bytes).as_bytes())
    }

    /// The digest that identifies the bundle.
    #[must_use]
    pub fn digest(&self) -> Digest {
        tagged_hash("ganglion/bundle", &[&self.to_bytes()])
    }

    /// The payload by which an item refers to this bundle.
    #[must_use]
    pub fn payload(&self) -> Payload {
        Payload::Bundle { digest: self.digest(), size: self.size.into() }
    }

    /// Returns the canonical encoding of the index.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let count = u32::try_from(self.entries.len()).unwrap_or(u32::MAX);
        let pairs = [(self.size, count)].into_iter().chain(self.entries.iter().copied());
        let mut bytes: Vec<u8> =
            pairs.flat_map(<[u32; 2]>::from).flat_map(u32::to_be_bytes).collect();
        bytes.extend(self.parts.iter().flat_map(Digest::as_bytes));
        bytes
    }

    /// Decodes an index.
    ///
    /// # Errors
    /// Fails if the index is truncated, the count or size is out of range, an entry lies outside
    /// the body, or the number of part hashes is wrong.
    pub fn from_bytes(mut bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut number = || {
            let (head, rest) =
                bytes.split_first_chunk().ok_or(DecodeError::field("index", "is truncated"))?;
            bytes = rest;
            Ok(u32::from_be_bytes(*head))
        };

        let size = number()?;
        let count = number()?;
        if !(1..=limits::BUNDLE_BYTES).contains(&size) || wide(count) > limits::BATCH_TASKS {
            return Err(DecodeError::field("index", "has a size or count out of range"));
        }

        let entries = (0..count).map(|_| Ok((number()?, number()?)));
        let entries: Vec<(u32, u32)> = entries.collect::<Result<_, DecodeError>>()?;
        if entries.iter().any(|(offset, length)| offset.saturating_add(*length) > size) {
            return Err(DecodeError::field("index", "has an entry outside the body"));
        }

        let (parts, rest) = bytes.as_chunks();
        if !rest.is_empty() || parts.len() != wide(size).div_ceil(limits::BUNDLE_PART_BYTES) {
            return Err(DecodeError::field("index", "must contain one hash per part"));
        }
        Ok(Self { size, entries, parts: parts.iter().copied().map(Digest::new).collect() })
    }
}

/// Builds a bundle's index incrementally while its body is written.
#[derive(Clone, Debug)]
pub struct BundleIndexer {
    index: BundleIndex,
    part: blake3::Hasher,
    part_bytes: usize,
}

impl BundleIndexer {
    /// Creates an indexer for a bundle of `count` payloads, all initially empty.
    #[must_use]
    pub fn new(count: usize) -> Self {
        let index = BundleIndex { size: 0, entries: vec![(0, 0); count], parts: Vec::new() };
        Self { index, part: blake3::Hasher::new(), part_bytes: 0 }
    }

    /// Records that the payload of `task` was appended to the body. Returns false, and changes nothing,
    /// if there is no such task or the body would exceed its limit.
    #[must_use]
    pub fn append(&mut self, task: usize, mut bytes: &[u8]) -> bool {
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        let size = self.index.size.saturating_add(length);
        if size > limits::BUNDLE_BYTES {
            return false;
        }
        let Some(entry) = self.index.entries.get_mut(task) else { return false };
        *entry = (self.index.size, length);
        self.index.size = size;

        while !bytes.is_empty() {
            let capacity = limits::BUNDLE_PART_BYTES.saturating_sub(self.part_bytes);
            let (head, rest) = bytes.split_at(capacity.min(bytes.len()));
            self.part.update(head);
            self.part_bytes = self.part_bytes.saturating_add(head.len());
            if self.part_bytes == limits::BUNDLE_PART_BYTES {
                self.end_part();
            }
            bytes = rest;
        }
        true
    }

    fn end_part(&mut self) {
        self.index.parts.push(Digest::new(*self.part.finalize().as_bytes()));
        self.part.reset();
        self.part_bytes = 0;
    }

    /// Returns the index of the appended payloads.
    #[must_use]
    pub fn finish(mut self) -> BundleIndex {
        if self.part_bytes > 0 {
            self.end_part();
        }
        self.index
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PART: usize = limits::BUNDLE_PART_BYTES;

    /// Builds a bundle with the answer to task 2, then the answer to task 0, and none to task 1.
    fn bundle() -> (BundleIndex, Vec<u8>) {
        let first = vec![7; PART + 5];
        let second = vec![9; PART];
        let mut indexer = BundleIndexer::new(3);
        assert!(indexer.append(2, &first) && indexer.append(0, &second));
        assert!(!indexer.append(3, b"no such task"));
        (indexer.finish(), [first, second].concat())
    }

    #[test]
    fn each_part_is_verified_on_its_own() {
        let (index, mut body) = bundle();
        assert_eq!(index.entry(0), Some(PART + 5..2 * PART + 5));
        assert_eq!((index.entry(1), index.entry(3)), (Some(0..0), None));
        body[PART + 1] ^= 1;
        let verdicts =
            [0, PART, 2 * PART].map(|at| index.verifies(at, &body[index.part(at).unwrap()]));
        assert_eq!(verdicts, [true, false, true]);
        assert!(!index.verifies(0, &body[..PART - 1]));
        assert_eq!((index.part(1), index.part(3 * PART)), (None, None));
    }

    #[test]
    fn a_damaged_index_is_refused_or_has_another_digest() {
        let (index, _) = bundle();
        let bytes = index.to_bytes();
        assert_eq!(BundleIndex::from_bytes(&bytes).as_ref(), Ok(&index));
        for at in 0..bytes.len() {
            assert!(BundleIndex::from_bytes(&bytes[..at]).is_err());
            let mut changed = bytes.clone();
            changed[at] ^= 0x80;
            if let Ok(other) = BundleIndex::from_bytes(&changed) {
                assert_ne!(other.digest(), index.digest());
                assert!((0..3).all(|task| other.entry(task).unwrap().end <= other.size()));
            }
        }
    }
}
