//! Limits the number of recent item outcomes that a node keeps in memory.

use std::collections::BTreeMap;

use ganglion_types::{Epoch, ItemId};

/// Maximum number of outcomes left after a trim.
const KEPT: usize = 4_096;
/// Number of outcomes beyond `KEPT` that are allowed before a trim. This amortises trims, which
/// visit every entry.
const SLACK: usize = KEPT / 8;

/// Drops the outcomes of the oldest epochs once there are too many. An epoch is kept or dropped
/// entirely.
pub(crate) fn trim(receipts: &mut BTreeMap<ItemId, (Epoch, String)>) {
    if receipts.len() <= KEPT + SLACK {
        return;
    }
    let mut epochs: Vec<Epoch> = receipts.values().map(|(epoch, _)| *epoch).collect();
    let dropped = *epochs.select_nth_unstable(receipts.len() - KEPT - 1).1;
    receipts.retain(|_, (epoch, _)| *epoch > dropped);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trimming_keeps_all_receipts_of_the_newest_epochs() {
        let mut receipts = BTreeMap::new();
        for item in 0..20_000_u64 {
            let mut id = [0; 32];
            id[..8].copy_from_slice(&item.to_le_bytes());
            receipts.insert(ItemId::new(id), (Epoch::new(item / 100), String::new()));
            if item % 100 == 99 {
                trim(&mut receipts);
                let oldest = receipts.values().map(|(epoch, _)| epoch.get()).min().unwrap();
                assert_eq!(receipts.len() as u64, item + 1 - oldest * 100);
                assert!(receipts.len() <= KEPT + SLACK);
                assert!(oldest == 0 || receipts.len() > KEPT - 100);
            }
        }
    }
}
