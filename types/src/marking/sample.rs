//! Selects the tasks that a validator marks.
//!
//! The selection is derived from the validator's element of its seed chain, so others cannot know
//! it before the reveal, and the validator cannot choose it. Candidates are ranked by hash, so
//! adding or removing one candidate changes at most one selected author.

use crate::sign::tagged_hash;
use crate::{CutId, Digest, Uid};

/// Number of validators whose tasks one validator marks per epoch. The marker regenerates and
/// fetches their entire batches.
pub const AUTHORS: usize = 2;

/// A validator's secret sample of one epoch.
#[derive(Clone, Copy)]
pub struct Sample {
    key: Digest,
}

/// The selected tasks of one author.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Selection {
    /// The validator that made the tasks.
    pub author: Uid,
    /// The indices of the selected tasks in the author's batch, ascending.
    pub tasks: Vec<usize>,
}

impl Sample {
    /// Creates the sample for the epoch after the cut `previous`, from the validator's seed chain
    /// element for that epoch.
    #[must_use]
    pub fn new(previous: &CutId, element: &Digest) -> Self {
        Self { key: tagged_hash("ganglion/marks", &[previous.as_bytes(), element.as_bytes()]) }
    }

    /// Selects `marks` tasks, split evenly between two of the `candidates`. A single candidate gets
    /// only the first half. The result is ascending by author.
    #[must_use]
    pub fn select(
        &self,
        candidates: impl Iterator<Item = Uid>,
        marks: u16,
        batch_size: u32,
    ) -> Vec<Selection> {
        let mut authors: Vec<Uid> = candidates.collect();
        authors.sort_by_cached_key(|uid| {
            tagged_hash("ganglion/mark-author", &[self.key.as_bytes(), &uid.get().to_be_bytes()])
        });

        let shares: [u16; AUTHORS] = [marks.div_ceil(2), marks / 2];
        let shares = authors.into_iter().zip(shares).filter(|(_, count)| *count > 0);
        let mut selections: Vec<Selection> = shares
            .map(|(author, count)| Selection {
                author,
                tasks: self.tasks(author, count, batch_size),
            })
            .collect();
        selections.sort_unstable_by_key(|selection| selection.author);
        selections
    }

    fn tasks(&self, author: Uid, count: u16, batch_size: u32) -> Vec<usize> {
        let key = self.key.as_bytes();
        let author = author.get().to_be_bytes();
        let mut tasks: Vec<u32> = (0..batch_size).collect();
        tasks.sort_by_cached_key(|task| {
            tagged_hash("ganglion/mark-task", &[key, &author, &task.to_be_bytes()])
        });
        tasks.truncate(count.into());
        tasks.sort_unstable();
        tasks.into_iter().filter_map(|task| task.try_into().ok()).collect()
    }
}

impl std::fmt::Debug for Sample {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Sample(secret hidden)")
    }
}

#[cfg(test)]
#[allow(clippy::arithmetic_side_effects, reason = "an overflow in a test fails the test")]
mod tests {
    use super::*;

    fn select(element: u8, candidates: std::ops::Range<u16>, marks: u16) -> Vec<Selection> {
        let sample = Sample::new(&CutId::new([1; 32]), &Digest::new([element; 32]));
        sample.select(candidates.map(Uid::new), marks, 64)
    }

    #[test]
    fn the_marks_are_split_between_two_authors() {
        for (marks, expected) in [(16, vec![8, 8]), (5, vec![2, 3]), (1, vec![1]), (0, vec![])] {
            let mut counts: Vec<_> = select(7, 0..9, marks).iter().map(|s| s.tasks.len()).collect();
            counts.sort_unstable();
            assert_eq!(counts, expected);
        }
        assert_eq!(select(7, 0..0, 16), []);
        assert_eq!(select(7, 3..4, 16).len(), 1);
    }

    #[test]
    fn every_author_and_task_is_selected_about_equally_often() {
        let mut authors = [0; 8];
        let mut tasks = [0; 64];
        for selection in (0..=255).flat_map(|element| select(element, 0..8, 16)) {
            assert!(selection.tasks.is_sorted_by(|a, b| a < b));
            authors[selection.author.index()] += 1;
            selection.tasks.iter().for_each(|task| tasks[*task] += 1);
        }
        assert!(authors.iter().chain(&tasks).all(|count| (40..90).contains(count)), "{tasks:?}");
    }

    #[test]
    fn one_more_candidate_leaves_one_selection_unchanged() {
        for element in 0..50 {
            let before = select(element, 0..4, 16);
            let after = select(element, 0..5, 16);
            assert!(before.iter().any(|selection| after.contains(selection)));
        }
    }
}
