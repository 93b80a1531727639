//! Computes the root of a growing [Merkle tree](crate::merkle) without keeping its leaves.

use crate::{Digest, merkle};

/// The tops of a tree's complete subtrees, largest first: one for each set bit of its leaf count.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Accumulator {
    count: usize,
    peaks: Vec<Digest>,
}

impl Accumulator {
    /// Returns `None` if a tree of `count` leaves has another number of peaks.
    #[must_use]
    pub fn new(count: usize, peaks: Vec<Digest>) -> Option<Self> {
        (u32::try_from(peaks.len()) == Ok(count.count_ones())).then_some(Self { count, peaks })
    }

    /// The peaks, largest first.
    #[must_use]
    pub fn peaks(&self) -> &[Digest] {
        &self.peaks
    }

    /// Appends a leaf.
    pub fn push(&mut self, leaf: &[u8]) {
        let mut top = merkle::leaf(leaf);
        // Subtrees of equal size merge, like the carries of an addition.
        for _ in 0..self.count.trailing_ones() {
            if let Some(left) = self.peaks.pop() {
                top = merkle::node(&left, &top);
            }
        }
        self.peaks.push(top);
        self.count = self.count.saturating_add(1);
    }

    /// The [`merkle::root`] of the leaves so far.
    #[must_use]
    pub fn root(&self) -> Digest {
        let top =
            self.peaks.iter().rev().copied().reduce(|right, left| merkle::node(&left, &right));
        merkle::close(self.count, top.unwrap_or(Digest::ZERO))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_prefix_has_the_root_of_its_tree() {
        let mut tree = Accumulator::default();
        for count in 0..130_u8 {
            assert_eq!(tree.root(), merkle::root((0..count).map(|leaf| [leaf])));
            assert_eq!(Accumulator::new(count.into(), tree.peaks().to_vec()).as_ref(), Some(&tree));
            tree.push(&[count]);
        }
        assert_eq!(Accumulator::new(3, vec![Digest::ZERO]), None);
    }
}
