//! Estimates who holds the epochs that waiting entries from rules 5 may still claim.
//!
//! A full queue can keep a hundred thousand epochs unsettled, and visitors may ask. So this reads
//! only some results, once an epoch. Little is lost, because the owner changes only when a lead ends
//! or the leader fails.

use std::ops::{Range, RangeInclusive};
use std::sync::{Arc, Mutex};

use ganglion_base::lock;
use ganglion_consensus::ledger::{EpochResult, Recipient, Settlement, State, waiting};
use ganglion_storage::Reader;
use ganglion_types::extensions::MILLION;
use ganglion_types::{CutId, Epoch};

use super::back_pay;
use super::period::certified_result;
use crate::history::epochs::cut_time;
use crate::history::read_error::ReadError;
use crate::prizes::{Stretch, Unsettled};

/// The most runs of epochs. The last result of each stands for all of it.
const RUNS_MAX: u64 = 64;

/// The estimate for the newest state that was asked about.
#[derive(Debug, Default)]
pub struct UnsettledCache(Mutex<Option<(CutId, Arc<Unsettled>)>>);

impl UnsettledCache {
    /// Blocks. Callers wait for each other, so that only one of them reads.
    pub fn get(&self, reader: &Reader, state: &State) -> Arc<Unsettled> {
        let mut kept = lock(&self.0);
        let current = kept.take().filter(|(head, _)| *head == state.head());
        let current = current.unwrap_or_else(|| (state.head(), Arc::new(estimate(reader, state))));
        Arc::clone(&kept.insert(current).1)
    }
}

fn estimate(reader: &Reader, state: &State) -> Unsettled {
    let Some(oldest) = waiting(state).map(|entry| entry.submitted_at.get()).min() else {
        return Unsettled::default();
    };
    // An entry of epoch 0 came with a relaunch, and also claims epochs of the parent.
    let mut all = Unsettled { stretches: Vec::new(), unknown_until: (oldest == 0).then_some(0) };
    let mut settlement = back_pay::settlement(reader, state);

    let last = state.epoch().get();
    let mut first = oldest.max(1);
    let length = (last + 1).saturating_sub(first).div_ceil(RUNS_MAX);
    while first <= last {
        let end = last.min(first + length - 1);
        match read_run(reader, state, &mut settlement, first..=end) {
            Ok(stretches) => all.stretches.extend(stretches),
            // Such an epoch follows the ledger's pay, so nothing of it waits.
            Err(Some(ReadError::Prize(_))) => {}
            Err(_) => all.unknown_until = Some(end),
        }
        first = end + 1;
    }
    all
}

/// Fails with `None` if a cut is not stored.
fn read_run(
    reader: &Reader,
    state: &State,
    settlement: &mut Settlement<'_, impl FnMut(Epoch) -> Result<EpochResult, ReadError>>,
    epochs: RangeInclusive<u64>,
) -> Result<Vec<Stretch>, Option<ReadError>> {
    let time_of = |epoch| match epoch {
        0 => Ok(state.manifest().genesis_time),
        _ => cut_time(reader, Epoch::new(epoch))?.ok_or(None::<ReadError>),
    };
    let time = time_of(epochs.start() - 1)?..time_of(*epochs.end())?;
    let slowest = slowest_epoch(&epochs, time.clone(), time_of)?;
    let result = certified_result(reader, Epoch::new(*epochs.end()))?;

    let mut stretches = Vec::new();
    for (recipient, share) in settlement.divide(&result, MILLION.into())? {
        if let Recipient::Unsettled(track) = recipient {
            let owner = settlement.owner(&result, track)?;
            stretches.push(Stretch {
                track,
                epochs: epochs.clone(),
                time: time.clone(),
                slowest: slowest.clone(),
                share,
                owner,
            });
        }
    }
    Ok(stretches)
}

/// Returns the start and the end of a run's slowest epoch, given those of the whole run. It bisects
/// towards the slower half, so it reads few cuts, and finds a halt but may miss a slight delay.
fn slowest_epoch<E>(
    epochs: &RangeInclusive<u64>,
    mut time: Range<u64>,
    time_of: impl Fn(u64) -> Result<u64, E>,
) -> Result<Range<u64>, E> {
    let mut before = epochs.start() - 1;
    let mut last = *epochs.end();
    while last - before > 1 {
        let middle = before.midpoint(last);
        let split = time_of(middle)?;
        let early_pace = split.saturating_sub(time.start) / (middle - before);
        let late_pace = time.end.saturating_sub(split) / (last - middle);
        if early_pace > late_pace {
            last = middle;
            time.end = split;
        } else {
            before = middle;
            time.start = split;
        }
    }
    Ok(time)
}
