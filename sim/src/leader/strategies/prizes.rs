//! Checks a prize that counts from submission (`docs/spec/competitions.md`, "A prize from
//! submission").

use std::collections::BTreeMap;
use std::ops::Range;

use ganglion_consensus::ledger::{EpochResult, PrizeError, Recipient, Settlement, State};
use ganglion_types::{Coldkey, Epoch};

/// The prize of one epoch. A track's part then equals its share.
const PRIZE: u64 = 1_000_000;

/// The results of a run, and each epoch's prize as it was last divided.
#[derive(Default)]
pub(super) struct Prizes {
    results: Vec<EpochResult>,
    divided: Vec<BTreeMap<Recipient, u64>>,
}

impl Prizes {
    pub(super) fn record(&mut self, result: EpochResult) {
        self.results.push(result);
    }

    /// Divides all epochs again. Each must add up, and no settled part may have moved.
    pub(super) fn settle(&mut self, state: &State) -> Result<(), String> {
        let read =
            |epoch: Epoch| Ok::<_, PrizeError>(self.results[epoch.get() as usize - 1].clone());
        let mut settlement = Settlement::new(state, read);
        self.divided.resize(self.results.len(), BTreeMap::new());

        for (result, before) in self.results.iter().zip(&mut self.divided) {
            let mut now = BTreeMap::new();
            for (to, part) in settlement.divide(result, PRIZE).map_err(|it| it.to_string())? {
                *now.entry(to).or_default() += part;
            }
            let has_fallen = |(to, part): (&Recipient, &u64)| {
                !matches!(to, Recipient::Unsettled(_)) && now.get(to) < Some(part)
            };
            if now.values().sum::<u64>() != PRIZE || before.iter().any(has_fallen) {
                let epoch = result.header.epoch;
                return Err(format!("the prize of epoch {epoch} was {before:?}, and is {now:?}"));
            }
            *before = now;
        }
        Ok(())
    }

    /// Checks that `coldkey` gets `part` of each of `epochs`, and nothing of any other.
    pub(super) fn expect(
        &self,
        coldkey: Coldkey,
        part: u32,
        epochs: Range<u64>,
    ) -> Result<(), String> {
        for (epoch, divided) in (1..).zip(&self.divided) {
            let expected = if epochs.contains(&epoch) { part.into() } else { 0 };
            let got = divided.get(&Recipient::Coldkey(coldkey)).copied().unwrap_or(0);
            if got != expected {
                return Err(format!(
                    "an honest entry was the best in epochs {epochs:?}, and gets {got} of the \
                     prize of epoch {epoch}"
                ));
            }
        }
        Ok(())
    }
}
