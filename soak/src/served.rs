//! Records the results and payout proofs that a store serves, and compares them after a fault.

use std::collections::BTreeMap;
use std::ops::RangeBounds;
use std::sync::Arc;

use anyhow::Context as _;
use ganglion_consensus::proof::row_owner;
use ganglion_persist::StoredResult;
use ganglion_runtime::proofs::{HeaderProof, build};
use ganglion_storage::{Reader, ResultRow};
use ganglion_types::{Epoch, EpochProof, Manifest};

/// All result rows of an epoch, and the payout proof of one uid, as the API builds it.
#[derive(Debug, PartialEq, Eq)]
struct Answer {
    rows: Vec<ResultRow>,
    proof: EpochProof,
    header: Option<HeaderProof>,
}

impl Answer {
    /// Returns `None` if the store has no results for the epoch.
    fn read(reader: &Reader, manifest: &Arc<Manifest>, epoch: u64) -> anyhow::Result<Option<Self>> {
        let Some(rows) = reader.results(epoch)?.filter(|rows| !rows.is_empty()) else {
            return Ok(None);
        };
        let from = Epoch::new(epoch - 1);
        let at = Epoch::new(epoch);
        let payouts = StoredResult::read(reader, at)?.rows;
        let chosen = usize::try_from(epoch)?.checked_rem(payouts.len()).context("no payouts")?;
        let (_, hotkey) = row_owner(&payouts[chosen].1).context("invalid result row")?;
        let proof = build(reader, manifest, from, at, hotkey)?;
        Ok(Some(Self { rows, proof, header: HeaderProof::build(reader, at)? }))
    }
}

/// The rows and proofs that a store serves, for every epoch that has results.
#[derive(Debug, Default)]
pub(crate) struct Served(BTreeMap<u64, Answer>);

/// Epochs that were served before and are not served now.
#[derive(Debug, Default)]
pub(crate) struct Gaps {
    /// Epochs whose results the store reports as pruned.
    pub(crate) empty: Vec<u64>,
    /// Epochs whose results fail to read, each with its error.
    pub(crate) unreadable: Vec<(u64, String)>,
}

impl Served {
    pub(crate) fn of(reader: &Reader, manifest: &Arc<Manifest>) -> anyhow::Result<Self> {
        let mut answers = BTreeMap::new();
        for epoch in 1..=reader.applied()?.unwrap_or(0) {
            let answer = Answer::read(reader, manifest, epoch);
            let answer = answer.with_context(|| format!("cannot read epoch {epoch}"))?;
            answers.extend(answer.map(|answer| (epoch, answer)));
        }
        Ok(Self(answers))
    }

    /// Returns the number of epochs that have results.
    pub(crate) fn epochs(&self) -> usize {
        self.0.len()
    }

    /// Rereads the recorded epochs in a range, and returns those that are missing. A changed result
    /// is an error.
    pub(crate) fn gaps(
        &self,
        reader: &Reader,
        manifest: &Arc<Manifest>,
        epochs: impl RangeBounds<u64>,
    ) -> Result<Gaps, String> {
        let mut gaps = Gaps::default();
        for (&epoch, before) in self.0.iter().filter(|(epoch, _)| epochs.contains(*epoch)) {
            match Answer::read(reader, manifest, epoch) {
                Ok(Some(now)) if now == *before => {}
                Ok(Some(now)) => {
                    let part = if now.rows == before.rows { "payout proof" } else { "result" };
                    return Err(format!("the {part} of epoch {epoch} has changed"));
                }
                Ok(None) => gaps.empty.push(epoch),
                Err(error) => gaps.unreadable.push((epoch, format!("{error:#}"))),
            }
        }
        Ok(gaps)
    }

    /// Like [`Self::gaps`], but a gap is an error too.
    pub(crate) fn unchanged(
        &self,
        reader: &Reader,
        manifest: &Arc<Manifest>,
        epochs: impl RangeBounds<u64>,
    ) -> Result<(), String> {
        let Gaps { empty, unreadable } = self.gaps(reader, manifest, epochs)?;
        if let Some((epoch, error)) = unreadable.first() {
            return Err(format!("cannot read epoch {epoch}: {error}"));
        }
        empty.first().zip(empty.last()).map_or(Ok(()), |(first, last)| {
            Err(format!("{} epochs from {first} to {last} have lost their results", empty.len()))
        })
    }
}
