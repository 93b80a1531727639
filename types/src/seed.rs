//! The hash chain from which a validator's task seeds are derived.
//!
//! A validator registers the tail of a hash chain and reveals one element per epoch, in reverse
//! order:
//! ```text
//! start ──H──► … ──H──► x(e+1) ──H──► x(e) ──H──► … ──H──► tail
//! ```
//! `x(e)` hashes to the tail in `e - t` steps, where `t` is the epoch of the cut that set the tail.
//! The seed of epoch `e` binds `x(e)` to the previous cut, so nobody knows it in advance and anyone
//! can verify it afterwards.

use std::collections::VecDeque;
use std::fmt;
use std::sync::Arc;

use ed25519_dalek::SigningKey;

use crate::Digest;
use crate::ids::{CutId, Epoch, SubnetId};
use crate::sign::tagged_hash;

/// Maximum number of hash steps to verify an element. A validator that is absent for more epochs
/// must register a new tail.
pub const GAP_MAX: u64 = 1_000;
/// Number of elements in a chain, excluding the tail. They last about a week with 10 s epochs, and
/// over two years with 20 min epochs.
pub const CHAIN_LENGTH: u64 = 65_536;
/// Length of a renewal period in epochs. A chain lasts for two periods, which leaves one period in
/// which to replace it.
pub const PERIOD: u64 = CHAIN_LENGTH / 2;
/// Number of hash steps between two checkpoints of a [`Chain`].
const SPACING: u64 = 256;

/// Derives the start of the chain that a node registers automatically from epoch `period` ×
/// [`PERIOD`] on.
///
/// The element of epoch `e` is always `e - period × PERIOD` steps before the tail, whenever the chain
/// was registered. No element therefore serves two epochs or two subnets.
#[must_use]
pub fn period_start(hotkey: &SigningKey, subnet: &SubnetId, period: u64) -> Digest {
    let secret = blake3::derive_key("ganglion/1 task-seed period", hotkey.as_bytes());
    tagged_hash("ganglion/seed-period", &[&secret, subnet.as_bytes(), &period.to_be_bytes()])
}

/// A seed chain, stored as every 256th element (8 KiB). Any other element takes at most 255 hashes
/// to compute.
#[derive(Clone)]
pub struct Chain {
    /// Ordered from the tail to the start.
    checkpoints: Arc<[Digest]>,
}

impl Chain {
    /// Computes the checkpoints by walking the chain from `start`, which takes about 10 ms.
    #[must_use]
    pub fn new(start: &Digest) -> Self {
        #[cfg(feature = "simulation")]
        return crate::memo::chain(start, || Self::compute(start));
        #[cfg(not(feature = "simulation"))]
        Self::compute(start)
    }

    fn compute(start: &Digest) -> Self {
        let mut checkpoints = vec![*start];
        let mut element = *start;
        for _ in 0..CHAIN_LENGTH / SPACING {
            element = walk(element, SPACING);
            checkpoints.push(element);
        }
        checkpoints.reverse();
        Self { checkpoints: checkpoints.into() }
    }

    /// The element `distance` steps before the tail; `None` past the start.
    #[must_use]
    pub fn element(&self, distance: u64) -> Option<Digest> {
        let index = distance.div_ceil(SPACING);
        let checkpoint = self.checkpoints.get(usize::try_from(index).ok()?)?;
        Some(walk(*checkpoint, index.checked_mul(SPACING)?.checked_sub(distance)?))
    }

    /// The number of steps from `element` to the tail; `None` if it is not in this chain.
    #[must_use]
    pub fn distance(&self, element: &Digest) -> Option<u64> {
        let mut element = *element;
        for steps in 0..SPACING {
            if let Some(index) = self.checkpoints.iter().position(|candidate| *candidate == element)
            {
                let distance = u64::try_from(index).ok()?.checked_mul(SPACING)?.checked_add(steps);
                return distance.filter(|distance| *distance <= CHAIN_LENGTH);
            }
            element = step(&element);
        }
        None
    }
}

impl fmt::Debug for Chain {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Chain(secret hidden)")
    }
}

/// Hashes an element to get the next one towards the tail.
#[must_use]
pub fn step(element: &Digest) -> Digest {
    tagged_hash("ganglion/seed-step", &[element.as_bytes()])
}

/// The element `distance` steps before the tail of the chain that starts at `start`; `None` past its
/// start. Distance 0 is the tail.
#[must_use]
pub fn element(start: &Digest, distance: u64) -> Option<Digest> {
    let steps = CHAIN_LENGTH.checked_sub(distance)?;
    #[cfg(feature = "simulation")]
    if crate::memo::is_on() {
        let from = |distance| walk(*start, CHAIN_LENGTH.saturating_sub(distance));
        return Some(crate::memo::element(start, distance, from));
    }
    Some(walk(*start, steps))
}

/// The element `steps` steps before `revealed` in the chain that starts at `start`. `None` if
/// `revealed` is not in the chain or is too close to its start, or if `steps` exceeds [`GAP_MAX`].
/// Walks the chain, which takes about 10 ms.
#[must_use]
pub fn before(start: &Digest, revealed: &Digest, steps: u64) -> Option<Digest> {
    if steps > GAP_MAX {
        return None;
    }
    #[cfg(feature = "simulation")]
    if crate::memo::is_on() {
        return element(start, crate::memo::distance(start, revealed)?.checked_add(steps)?);
    }

    let window = usize::try_from(steps).ok()?.saturating_add(1);
    // A sliding window of the last `steps + 1` elements, including the current one.
    let mut passed = VecDeque::with_capacity(window);
    let mut element = *start;
    for _ in 0..=CHAIN_LENGTH {
        passed.push_back(element);
        if passed.len() > window {
            passed.pop_front();
        }
        if element == *revealed {
            return if passed.len() == window { passed.front().copied() } else { None };
        }
        element = step(&element);
    }
    None
}

/// Whether `element` hashes to the earlier element `revealed` in `epoch - revealed_epoch` steps,
/// which must be 1 to `GAP_MAX`.
#[must_use]
pub fn leads_to(element: &Digest, epoch: Epoch, revealed: &Digest, revealed_epoch: Epoch) -> bool {
    match epoch.get().checked_sub(revealed_epoch.get()) {
        Some(steps @ 1..=GAP_MAX) => walk(*element, steps) == *revealed,
        _ => false,
    }
}

/// The task seed of one validator for one epoch.
#[must_use]
pub fn task_seed(previous: &CutId, element: &Digest) -> Digest {
    tagged_hash("ganglion/task-seed", &[previous.as_bytes(), element.as_bytes()])
}

fn walk(from: Digest, steps: u64) -> Digest {
    (0..steps).fold(from, |element, _| step(&element))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_element_verifies_only_against_an_earlier_one_at_the_right_distance() {
        let start = Digest::new([3; 32]);
        let tail = element(&start, 0).unwrap();
        let third = element(&start, 3).unwrap();
        let fifth = element(&start, 5).unwrap();
        assert!(leads_to(&third, Epoch::new(13), &tail, Epoch::new(10)));
        assert!(leads_to(&fifth, Epoch::new(15), &third, Epoch::new(13)));
        assert!(!leads_to(&third, Epoch::new(14), &tail, Epoch::new(10)));
        assert!(!leads_to(&tail, Epoch::new(10), &tail, Epoch::new(10)));
        assert!(!leads_to(&third, Epoch::new(9), &tail, Epoch::new(10)));
    }

    #[test]
    fn a_chain_continues_from_any_revealed_element() {
        let start = Digest::new([3; 32]);
        let at = |distance| element(&start, distance).unwrap();
        assert_eq!(before(&start, &at(0), 1), Some(at(1)));
        assert_eq!(before(&start, &at(7), 5), Some(at(12)));
        assert_eq!(before(&start, &at(7), 0), Some(at(7)));
        assert_eq!(before(&start, &at(CHAIN_LENGTH - 1), 1), Some(start));
        assert_eq!(before(&start, &at(CHAIN_LENGTH - 1), 2), None);
        assert_eq!(before(&start, &at(7), GAP_MAX + 1), None);
        assert_eq!(before(&Digest::new([4; 32]), &at(7), 1), None);
    }

    #[test]
    fn checkpoints_give_the_same_elements_as_a_walk() {
        let start = Digest::new([3; 32]);
        let chain = Chain::new(&start);
        let walked = std::iter::successors(Some(start), |element| Some(step(element)));
        for (distance, element) in (0..=CHAIN_LENGTH).rev().zip(walked) {
            if [0, 1, 255, 256, 257, 40_000, CHAIN_LENGTH - 1, CHAIN_LENGTH].contains(&distance) {
                assert_eq!(chain.element(distance), Some(element));
                assert_eq!(chain.distance(&element), Some(distance));
            }
        }
        assert_eq!([CHAIN_LENGTH + 1, u64::MAX].map(|at| chain.element(at)), [None, None]);
        assert_eq!(chain.distance(&step(&chain.element(0).unwrap())), None);
        assert_eq!(Chain::new(&step(&start)).distance(&start), None);
    }

    #[test]
    fn period_chains_differ_by_key_subnet_and_period() {
        let start = |key, subnet, period| {
            period_start(&SigningKey::from_bytes(&[key; 32]), &SubnetId::new([subnet; 32]), period)
        };
        assert!(![start(2, 1, 0), start(1, 2, 0), start(1, 1, 1)].contains(&start(1, 1, 0)));
    }

    #[test]
    fn a_seed_chain_has_a_finite_length() {
        let start = Digest::new([3; 32]);
        assert_eq!(element(&start, CHAIN_LENGTH), Some(start));
        assert_eq!(element(&start, CHAIN_LENGTH + 1), None);
    }
}
