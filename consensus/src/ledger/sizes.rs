//! Size limits of a cut, and which mandatory items take priority when not all fit.
//!
//! A member that lists too many items, or many versions of one, can make more items mandatory than
//! a cut can contain. Capacity is therefore allocated in a fixed order, and items that do not fit
//! may be omitted: the cut is still valid, and they are listed again. See `docs/spec/ledger.md`,
//! "Sizes".

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::{
    Body, Canonical, Epoch, Hotkey, Item, ItemId, Kind, Operation, RegistryOp, limits,
};

/// The maximum number of weight vectors or commits per signer and mechanism in one cut, and of
/// reveals per commit.
const WEIGHTS_MAX: usize = limits::CUT_FACTOR;
/// The maximum number of pieces of evidence in one cut.
const EVIDENCE_MAX: usize = limits::LIST_EVIDENCE * limits::CUT_FACTOR;
/// The maximum number of operations in one cut.
const OPERATIONS_MAX: usize = limits::LIST_OPERATIONS * limits::CUT_FACTOR;

/// The maximum size in bytes of agreement evidence, or of evidence of two conflicting commits.
const EVIDENCE_BYTES: usize = 512;
/// The maximum size in bytes of evidence of two conflicting weight vectors.
const WEIGHTS_EVIDENCE_BYTES: usize = 50 * 1024;

/// The bytes that an item counts against [`limits::CUT_BYTES`].
///
/// Evidence counts with the maximum size of its kind. Two proofs of one offence have the same item
/// id even if their sizes differ, and nodes with different proofs must agree on which items fit.
fn size_in_cut(item: &Item) -> usize {
    match item.body() {
        Body::Evidence(evidence) if evidence.kind() == Kind::Weights => WEIGHTS_EVIDENCE_BYTES,
        Body::Evidence(_) => EVIDENCE_BYTES,
        _ => item.encoded_len(),
    }
}

/// Groups the versions of one weight vector, commit or reveal. An inclusion list names one version,
/// and a cut contains at most four.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct VersionKey {
    pub(super) kind: Kind,
    signer: Hotkey,
    mechid: u16,
    epoch: Epoch,
}

impl VersionKey {
    /// Returns the item's group and sequence number; `None` unless the item is a weight vector,
    /// commit or reveal.
    pub(super) fn of(item: &Item) -> Option<(Self, u64)> {
        let (signer, mechid, epoch, seq) = match item.body() {
            Body::Weights(body) => (body.signer, body.mechid, body.epoch, body.seq),
            Body::WeightCommit(body) => (body.signer, body.mechid, body.epoch, body.seq),
            Body::WeightReveal(body) => (body.signer, body.mechid, body.epoch, body.seq),
            _ => return None,
        };
        Some((Self { kind: item.kind(), signer, mechid, epoch }, seq))
    }
}

/// The number of items of each kind in a cut, and their total size.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KindCounts {
    weights: BTreeMap<VersionKey, usize>,
    operations: usize,
    evidence: usize,
    others: usize,
    bytes: usize,
}

/// A size limit that a cut exceeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CutSize {
    /// Too many weight vectors or commits for one signer and mechanism, or reveals for one commit.
    #[error("the cut contains {count} items of kind {} from {signer} for one epoch, over the limit of {limit}", kind.name())]
    Weights {
        /// The kind of the items.
        kind: Kind,
        /// The signer.
        signer: Hotkey,
        /// The number of such items in the cut.
        count: usize,
        /// The maximum number allowed.
        limit: usize,
    },
    /// Too many pieces of evidence.
    #[error("the cut contains {count} pieces of evidence, over the limit of {limit}")]
    Evidence {
        /// The number of pieces in the cut.
        count: usize,
        /// The maximum number allowed.
        limit: usize,
    },
    /// Too many operations.
    #[error("the cut contains {count} operations, over the limit of {limit}")]
    Operations {
        /// The number of operations in the cut.
        count: usize,
        /// The maximum number allowed.
        limit: usize,
    },
    /// The items are too large in total. Evidence counts with the maximum size of its kind.
    #[error("the items of the cut take {bytes} bytes, over the limit of {limit}")]
    Bytes {
        /// The total size of the items in bytes.
        bytes: usize,
        /// The maximum size in bytes.
        limit: usize,
    },
    /// The cut contains items of a kind that is not allowed in cuts.
    #[error("the cut contains {count} items of kinds that are not allowed in a cut")]
    OtherKinds {
        /// The number of such items.
        count: usize,
    },
}

impl KindCounts {
    /// Counts `items`, which must not contain duplicates.
    #[must_use]
    pub fn of<'a>(items: impl IntoIterator<Item = &'a Item>) -> Self {
        let mut counts = Self::default();
        for item in items {
            counts.add(item);
        }
        counts
    }

    /// Adds one item to the counts.
    pub fn add(&mut self, item: &Item) {
        let count = match (VersionKey::of(item), item.kind()) {
            (Some((key, _)), _) => self.weights.entry(key).or_default(),
            (None, Kind::RegistryOp) => &mut self.operations,
            (None, Kind::Evidence) => &mut self.evidence,
            (None, _) => &mut self.others,
        };
        *count = count.saturating_add(1);
        self.bytes = self.bytes.saturating_add(size_in_cut(item));
    }

    /// Whether a cut with these counts stays within its limits if `item` is added.
    #[must_use]
    pub fn has_capacity_for(&self, item: &Item) -> bool {
        if self.bytes.saturating_add(size_in_cut(item)) > limits::CUT_BYTES {
            return false;
        }
        match (VersionKey::of(item), item.kind()) {
            (Some((key, _)), _) => self.weights.get(&key).is_none_or(|count| *count < WEIGHTS_MAX),
            (None, Kind::RegistryOp) => self.operations < OPERATIONS_MAX,
            (None, Kind::Evidence) => self.evidence < EVIDENCE_MAX,
            (None, _) => false,
        }
    }

    /// Checks the counts against the limits of a cut: [`limits::CUT_FACTOR`] times an inclusion
    /// list's limit for each kind, and [`limits::CUT_BYTES`] in total.
    ///
    /// # Errors
    /// The first limit that is exceeded. The counts are checked before the total size.
    pub fn check(&self) -> Result<(), CutSize> {
        let limit = WEIGHTS_MAX;
        if let Some((key, count)) = self.weights.iter().find(|(_, count)| **count > limit) {
            let VersionKey { kind, signer, .. } = *key;
            return Err(CutSize::Weights { kind, signer, count: *count, limit });
        }
        if self.evidence > EVIDENCE_MAX {
            return Err(CutSize::Evidence { count: self.evidence, limit: EVIDENCE_MAX });
        }
        if self.operations > OPERATIONS_MAX {
            return Err(CutSize::Operations { count: self.operations, limit: OPERATIONS_MAX });
        }
        if self.others > 0 {
            return Err(CutSize::OtherKinds { count: self.others });
        }
        if self.bytes > limits::CUT_BYTES {
            return Err(CutSize::Bytes { bytes: self.bytes, limit: limits::CUT_BYTES });
        }
        Ok(())
    }
}

/// The ids of the `demanded` items that a cut must contain. All items must be admissible.
///
/// Items are added in priority order, and those that do not fit are skipped. Superseded versions of
/// a weight vector, commit or reveal come after all other items.
#[must_use]
pub fn required<'a>(demanded: impl IntoIterator<Item = &'a Item>) -> BTreeSet<ItemId> {
    within_capacity(demanded, &mut KindCounts::default()).into_iter().map(Item::id).collect()
}

/// Returns the items that fit in addition to `counts`, in priority order, and adds them to
/// `counts`.
pub(super) fn within_capacity<'a>(
    items: impl IntoIterator<Item = &'a Item>,
    counts: &mut KindCounts,
) -> Vec<&'a Item> {
    let mut items = by_priority(items);
    items.retain(|item| {
        let fits = counts.has_capacity_for(item);
        if fits {
            counts.add(item);
        }
        fits
    });
    items
}

/// Sorts items by their priority for a cut's capacity.
///
/// Small items of bounded number come first. Weight vectors and reveals follow, oldest epoch first,
/// because the oldest commits expire first. Revisions of task params are large and can wait, so
/// they come last and never displace a reveal.
fn by_priority<'a>(items: impl IntoIterator<Item = &'a Item>) -> Vec<&'a Item> {
    let mut versions: BTreeMap<VersionKey, BTreeSet<(Reverse<u64>, ItemId)>> = BTreeMap::new();
    let items: Vec<&Item> = items.into_iter().collect();
    for item in &items {
        if let Some((key, seq)) = VersionKey::of(item) {
            versions.entry(key).or_default().insert((Reverse(seq), item.id()));
        }
    }
    // As in an inclusion list, the version that counts has the highest `seq`, then the lowest id.
    let counts: BTreeSet<ItemId> =
        versions.values().filter_map(|ids| ids.first().map(|first| first.1)).collect();

    let mut ordered = BTreeMap::new();
    for item in items {
        let id = item.id();
        let is_superseded = VersionKey::of(item).is_some() && !counts.contains(&id);
        ordered.insert((is_superseded, rank(item), id), item);
    }
    ordered.into_values().collect()
}

/// Orders items by kind, and weights also by epoch. The lowest rank has the highest priority.
fn rank(item: &Item) -> (u8, Epoch) {
    match item.body() {
        Body::Evidence(evidence) if evidence.slashes() => (0, Epoch::GENESIS),
        Body::WeightCommit(_) => (1, Epoch::GENESIS),
        Body::RegistryOp(RegistryOp { operation, .. }) => match operation.inner() {
            Operation::ReviseTaskParams { .. }
            | Operation::ReviseTracks { .. }
            | Operation::ReviseTask { .. } => (5, Epoch::GENESIS),
            _ => (2, Epoch::GENESIS),
        },
        Body::WeightReveal(reveal) => (3, reveal.epoch),
        Body::Weights(row) => (3, row.epoch),
        _ => (4, Epoch::GENESIS),
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Digest, WeightCommit, Weights};

    use super::super::fixture::{Subnet, hot, hotkey};
    use super::*;

    const MAX: u16 = 65_535;

    #[test]
    fn a_cut_is_limited_to_four_times_the_list_limit_of_each_kind() {
        let subnet = Subnet::new(&[30], 2);
        let rows: Vec<Item> = (1..=5).map(|seq| subnet.weights(0, 1, seq, &[(2, MAX)])).collect();
        assert_eq!(KindCounts::of(&rows[..4]).check(), Ok(()));
        assert!(!KindCounts::of(&rows[..4]).has_capacity_for(&rows[4]));
        let reveals: Vec<Item> = (1..=5).map(|seq| subnet.reveal(0, 1, seq, &[(2, MAX)])).collect();
        assert!(!KindCounts::of(&reveals[..4]).has_capacity_for(&reveals[4]));
        assert!(KindCounts::of(&reveals).check().is_err());
        let other = subnet.reveal(0, 2, 1, &[(2, MAX)]);
        assert!(KindCounts::of(&reveals[..4]).has_capacity_for(&other), "of another commit");
        assert!(matches!(
            KindCounts::of(&rows).check(),
            Err(CutSize::Weights { count: 5, limit: 4, .. })
        ));
        let operation = subnet.transfer(1, 0, 0, 1);
        let mut counts = KindCounts::default();
        for _ in 0..1_024 {
            assert!(counts.has_capacity_for(&operation));
            counts.add(&operation);
        }
        assert_eq!(counts.check(), Ok(()));
        assert!(!counts.has_capacity_for(&operation));
        counts.add(&operation);
        assert_eq!(counts.check(), Err(CutSize::Operations { count: 1_025, limit: 1_024 }));
    }

    /// A weight vector with the maximum number of entries, each with the longest encoding.
    fn widest() -> Vec<(u16, u16)> {
        (61_440..=MAX).map(|uid| (uid, MAX)).collect()
    }

    #[test]
    fn two_proofs_of_one_offence_count_as_the_same_size() {
        let subnet = Subnet::new(&[30], 2);
        let proof = |row: &[(u16, u16)]| {
            let [one, other] = [1, 2].map(|value| {
                let row: Vec<_> = row.iter().copied().chain([(MAX, value)]).collect();
                subnet.weights(0, 1, 1, &row)
            });
            subnet.double_items(&one, &other)
        };
        let small = proof(&[]);
        let wide = proof(&widest()[..4_095]);
        assert_eq!(small.id(), wide.id());
        assert!(small.encoded_len() < 1_024 && wide.encoded_len() > 48 * 1_024);
        // Fill a cut until about 10 kB remain.
        let row = widest();
        let mut items: Vec<Item> = Vec::new();
        let mut bytes = 0;
        for epoch in 1.. {
            let left = limits::CUT_BYTES - 10_000 - bytes;
            let entries = row.len().min(left.saturating_sub(300) / 6);
            if entries == 0 {
                break;
            }
            items.push(subnet.reveal(0, epoch, 1, &row[..entries]));
            bytes += items[items.len() - 1].encoded_len();
        }
        let left = limits::CUT_BYTES - bytes;
        assert!((9_000..12_000).contains(&left), "{left} bytes are left");
        let required = |proof: &Item| required(items.iter().chain([proof]));
        assert_eq!(required(&small), required(&wide));
    }

    #[test]
    fn no_evidence_is_larger_than_its_counted_size() {
        let subnet = Subnet::new(&[30], 2);
        let late = u64::MAX;
        let epoch = Epoch::new(u64::MAX);
        let mechid = MAX;
        let mut row = widest();
        let rows = [1, 2].map(|value| {
            row[0].1 = MAX - value;
            let body = Weights { epoch, mechid, ..subnet.row(0, 1, late, &row) };
            subnet.item(Body::Weights(body), &hot(0))
        });
        let commits = [1, 2].map(|byte| {
            let commitment = Digest::new([byte; 32]);
            let body = WeightCommit { signer: hotkey(0), mechid, epoch, seq: late, commitment };
            subnet.item(Body::WeightCommit(body), &hot(0))
        });
        for item in [
            subnet.double_items(&rows[0], &rows[1]),
            subnet.double_items(&commits[0], &commits[1]),
            subnet.double_vote(0, late),
            subnet.double_proposal(0, late, u32::MAX),
        ] {
            let bytes = item.encoded_len();
            let counted = size_in_cut(&item);
            assert!(bytes <= counted && bytes > counted / 2, "{bytes} of {counted}");
        }
    }
}
