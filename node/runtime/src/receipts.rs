//! Bounds the outcomes of recent items that a node keeps in memory.

use std::collections::BTreeMap;

use ganglion_types::{Epoch, ItemId};

/// Outcomes left after a trim, at most.
const KEPT: usize = 4_096;
/// Further outcomes before the next trim, which has to visit them all.
const SLACK: usize = KEPT / 8;

/// Drops the oldest epochs, each as a whole.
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
    fn the_newest_whole_epochs_stay() {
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
