//! Limits the transaction fees that this node can spend in 24 hours.
//!
//! A transaction's maximum fee is charged and written to disk before it is submitted. The excess is
//! refunded once the actual fee is known, so a crash or an endpoint without receipts cannot cause
//! overspending. Charges are grouped by hour and expire after 24 to 25 hours.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::PathBuf;

use ganglion_base::files::{self, Access};
use ganglion_chain::{Prepared, limits};

const HOUR_MS: u64 = 3_600_000;
const HOURS: u64 = 24;
/// Maximum size of the budget file. Its 25 hourly entries need far less.
const FILE_BYTES_MAX: u64 = 64 << 10;

/// The daily fee budget for one chain, in that chain's smallest unit.
#[derive(Debug)]
pub(super) struct Budget {
    path: PathBuf,
    limit: u128,
    /// Total charges, keyed by hours since the Unix epoch.
    charges: BTreeMap<u64, u128>,
    /// Charges made by this process that await a refund, as transaction id, hour and amount.
    refundable: VecDeque<([u8; 32], u64, u128)>,
}

impl Budget {
    pub(super) fn open(path: PathBuf, limit: u128) -> io::Result<Self> {
        let mut charges = BTreeMap::new();
        if path.try_exists()? {
            let bytes = files::read_bytes(&path, FILE_BYTES_MAX).map_err(io::Error::other)?;
            charges = serde_json::from_slice(&bytes).map_err(|error| {
                let path = path.display();
                io::Error::other(format!("invalid {path}: {error}; delete it to reset the budget"))
            })?;
        }
        Ok(Self { path, limit, charges, refundable: VecDeque::new() })
    }

    /// Returns the remaining budget at time `now`, which is in Unix milliseconds.
    pub(super) fn left(&mut self, now: u64) -> u128 {
        let hour = now / HOUR_MS;
        // If the clock was set back, move future charges to the current hour so that they expire on
        // time.
        let later = self.charges.split_off(&(hour + 1)).into_values();
        if let Some(later) = later.reduce(u128::saturating_add) {
            self.add(hour, later);
        }
        self.charges.retain(|charged, _| hour - charged <= HOURS);
        self.charges.values().fold(self.limit, |left, charge| left.saturating_sub(*charge))
    }

    /// Returns how far the maximum fee of `prepared` exceeds those of the transactions that it
    /// replaces. Only one of them can be included in a block.
    pub(super) fn price(prepared: &Prepared, replaces: &[Prepared]) -> u128 {
        let charged = replaces.iter().map(|old| old.fee_max).max().unwrap_or(0);
        prepared.fee_max.saturating_sub(charged)
    }

    /// Durably charges `price` for a transaction. Returns `false` if that exceeds the remaining
    /// budget.
    pub(super) fn charge(&mut self, now: u64, id: [u8; 32], price: u128) -> io::Result<bool> {
        if price > self.left(now) {
            return Ok(false);
        }
        self.add(now / HOUR_MS, price);
        self.refundable.truncate(limits::COSTS_PENDING * limits::ATTEMPTS);
        self.refundable.push_front((id, now / HOUR_MS, price));
        self.save().map(|()| true)
    }

    /// Reduces the charge for one anchor's `transactions` to their actual `cost`.
    pub(super) fn refund(&mut self, transactions: &[[u8; 32]], cost: u128) -> io::Result<()> {
        // Backends report 0 for a fee that they cannot look up, so keep the full charge.
        if cost == 0 {
            return Ok(());
        }
        let mut unpaid = cost;
        self.refundable.retain(|(id, hour, price)| {
            let ours = transactions.contains(id);
            if ours && let Some(charge) = self.charges.get_mut(hour) {
                let kept = unpaid.min(*price);
                unpaid -= kept;
                *charge = charge.saturating_sub(price - kept);
            }
            !ours
        });
        self.save()
    }

    fn add(&mut self, hour: u64, amount: u128) {
        let charge = self.charges.entry(hour).or_default();
        *charge = charge.saturating_add(amount);
    }

    fn save(&self) -> io::Result<()> {
        let bytes = serde_json::to_vec(&self.charges)?;
        files::write_atomic(&self.path, &bytes, Access::Private, true).map_err(io::Error::other)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: u64 = 1_000 * HOUR_MS;

    #[test]
    fn charges_survive_a_restart_and_expire_after_a_day() {
        let dir = tempfile::tempdir().unwrap();
        let open = || Budget::open(dir.path().join("budget"), 1 << 100).unwrap();
        assert!(open().charge(NOW, [1; 32], (1 << 100) - 10).unwrap());
        assert!(!open().charge(NOW + 24 * HOUR_MS, [2; 32], 11).unwrap());
        assert!(open().charge(NOW + 24 * HOUR_MS, [2; 32], 10).unwrap());
        assert_eq!(open().left(NOW + 25 * HOUR_MS), (1 << 100) - 10);
        // A clock that is set back neither frees the budget nor blocks it for longer than a day.
        let mut budget = open();
        assert_eq!((budget.left(0), budget.left(25 * HOUR_MS)), (0, 1 << 100));
    }

    #[test]
    fn an_anchor_is_charged_its_highest_bid_and_then_its_fee() {
        let dir = tempfile::tempdir().unwrap();
        let mut budget = Budget::open(dir.path().join("budget"), 1_000).unwrap();
        let bid = |id, fee_max| Prepared { id, nonce: 0, expires: None, fee_max, bytes: vec![] };
        let bids = [bid([1; 32], 100), bid([2; 32], 120)];
        for (at, bid) in bids.iter().enumerate() {
            assert!(budget.charge(NOW, bid.id, Budget::price(bid, &bids[..at])).unwrap());
        }
        budget.refund(&[[1; 32], [2; 32]], 0).unwrap();
        assert_eq!(budget.left(NOW), 880);
        for _ in 0..2 {
            budget.refund(&[[1; 32], [2; 32]], 45).unwrap();
            assert_eq!(budget.left(NOW), 955);
        }
    }

    #[test]
    fn a_damaged_file_does_not_reset_the_budget() {
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("budget"), "{\"1\":").unwrap();
        let error = Budget::open(dir.path().join("budget"), 1).unwrap_err();
        assert!(error.to_string().contains("delete it"), "{error}");
    }
}
