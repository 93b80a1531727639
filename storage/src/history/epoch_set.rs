//! Sets of epochs, kept as ranges.

use std::ops::RangeInclusive;

/// Ascending ranges of epochs that neither overlap nor touch.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EpochSet(Vec<RangeInclusive<u64>>);

impl EpochSet {
    /// The ranges, oldest first.
    #[must_use]
    pub fn ranges(&self) -> &[RangeInclusive<u64>] {
        &self.0
    }

    /// The range that contains an epoch.
    #[must_use]
    pub fn range_of(&self, epoch: u64) -> Option<&RangeInclusive<u64>> {
        let range = self.0.get(self.0.partition_point(|range| *range.end() < epoch))?;
        range.contains(&epoch).then_some(range)
    }

    /// Adds a range, which may be empty.
    pub fn insert(&mut self, range: RangeInclusive<u64>) {
        if range.is_empty() {
            return;
        }
        let (mut first, mut last) = range.into_inner();
        let from = self.0.partition_point(|range| range.end().saturating_add(1) < first);
        let to = self.0.partition_point(|range| *range.start() <= last.saturating_add(1));
        for joined in self.0.drain(from..to) {
            first = first.min(*joined.start());
            last = last.max(*joined.end());
        }
        self.0.insert(from, first..=last);
    }

    /// Removes a range, which may be empty.
    pub fn remove(&mut self, removed: &RangeInclusive<u64>) {
        if removed.is_empty() {
            return;
        }
        for (first, last) in std::mem::take(&mut self.0).into_iter().map(RangeInclusive::into_inner)
        {
            if first < *removed.start() {
                self.0.push(first..=last.min(removed.start() - 1));
            }
            if last > *removed.end() {
                self.0.push(first.max(removed.end() + 1)..=last);
            }
        }
    }

    /// The epochs that are in none of `ranges`.
    #[must_use]
    pub fn without(mut self, ranges: &[RangeInclusive<u64>]) -> Self {
        ranges.iter().for_each(|range| self.remove(range));
        self
    }
}

impl FromIterator<RangeInclusive<u64>> for EpochSet {
    fn from_iter<I: IntoIterator<Item = RangeInclusive<u64>>>(ranges: I) -> Self {
        let mut set = Self::default();
        ranges.into_iter().for_each(|range| set.insert(range));
        set
    }
}

/// Writes "epoch 7" or "epochs 7, 9 to 12", with at most four ranges.
impl std::fmt::Display for EpochSet {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let is_one = matches!(self.ranges(), [only] if only.start() == only.end());
        let mut separator = if is_one { "epoch " } else { "epochs " };
        for range in self.0.iter().take(4) {
            write!(out, "{separator}{}", range.start())?;
            if range.end() > range.start() {
                write!(out, " to {}", range.end())?;
            }
            separator = ", ";
        }
        out.write_str(if self.0.len() > 4 { " and others" } else { "" })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use ganglion_types::splitmix;

    use super::*;

    #[test]
    fn ranges_behave_like_a_set_of_epochs() {
        let mut seed = 1;
        let mut set = EpochSet::default();
        let mut model = BTreeSet::new();
        for _ in 0..2_000 {
            let [first, length, adds] = [40, 8, 2].map(|bound| splitmix::next(&mut seed) % bound);
            let range = first + 1..=first + length;
            if adds == 0 {
                set.remove(&range);
                model.retain(|epoch| !range.contains(epoch));
            } else {
                set.insert(range.clone());
                model.extend(range);
            }
            assert!(set.ranges().iter().cloned().flatten().eq(model.iter().copied()));
            assert!(set.ranges().is_sorted_by(|one, next| one.end() + 1 < *next.start()));
            assert_eq!(set.range_of(first).is_some(), model.contains(&first));
        }
    }
}
