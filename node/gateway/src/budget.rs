//! A limit on the total memory of all requests and outputs in flight.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Total memory that the calls of one gateway or miner may use.
const BUDGET_BYTES: usize = 192 << 20;
/// Bytes that each call may use outside the budget, so that large calls cannot lock out small ones.
pub const FREE_BYTES: usize = 32 << 10;

/// A shared memory budget, which counts the bytes in use.
#[derive(Clone, Debug, Default)]
pub struct Budget(Arc<AtomicUsize>);

/// A reservation in a [`Budget`], released on drop.
#[derive(Debug)]
pub struct Held {
    budget: Budget,
    bytes: usize,
}

impl Budget {
    /// Creates an empty reservation.
    #[must_use]
    pub fn hold(&self) -> Held {
        Held { budget: self.clone(), bytes: 0 }
    }
}

impl Held {
    /// Grows the reservation to `bytes`. Returns false if that exceeds the budget.
    pub fn grow_to(&mut self, bytes: usize) -> bool {
        let Some(more @ 1..) = bytes.checked_sub(FREE_BYTES + self.bytes) else { return true };
        self.bytes += more;
        self.budget.0.fetch_add(more, Ordering::Relaxed) + more <= BUDGET_BYTES
    }
}

impl Drop for Held {
    fn drop(&mut self) {
        self.budget.0.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_budget_still_admits_small_calls() {
        let budget = Budget::default();
        let mut large = budget.hold();
        assert!(large.grow_to(BUDGET_BYTES + FREE_BYTES));
        assert!(budget.hold().grow_to(FREE_BYTES) && !budget.hold().grow_to(FREE_BYTES + 1));
        drop(large);
        assert!(budget.hold().grow_to(BUDGET_BYTES));
    }
}
