//! Stores each era's pay, and reads the rows that an era commits to (`docs/spec/history.md`).

use std::collections::BTreeMap;

use ganglion_consensus::ledger::{State, epoch_row};
use ganglion_storage::{Reader, StoreError};
use ganglion_types::history::{EraRow, Leaves};
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::{Canonical as _, Cut, Epoch, limits, merkle};
use prost::Message as _;

use crate::StoredResult;
use crate::milestones::undamaged;

/// The most epoch rows in one response.
const PAGE_EPOCHS: u32 = 256;

/// The leaves of one Merkle tree of the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rows {
    /// The pay of the era that starts with this epoch.
    Pay(u64),
    /// The rows of consecutive epochs.
    Epochs {
        /// The first epoch.
        first: u64,
        /// The epoch after the last.
        end: u64,
    },
    /// The header and the result rows of an epoch.
    Result(u64),
}

impl Rows {
    /// Reads the rows; `None` unless the store has all of them.
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn read(self, reader: &Reader) -> Result<Option<Vec<Vec<u8>>>, StoreError> {
        match self {
            Self::Pay(first) => Ok(reader.era_file().get(first)?.and_then(|bytes| decode(&bytes))),
            Self::Epochs { first, end } => {
                let mut rows = EpochRows::new(reader);
                (first..end).map(|epoch| rows.get(epoch)).collect()
            }
            Self::Result(epoch) => {
                let StoredResult { header, rows, .. } =
                    StoredResult::read(reader, Epoch::new(epoch))?;
                let rows = rows.into_iter().map(|(_, row)| row);
                Ok(header.map(|header| std::iter::once(header).chain(rows).collect()))
            }
        }
    }

    /// The requests whose responses together have the rows.
    #[must_use]
    pub fn requests(self) -> Vec<Request> {
        let mut request = proto::ExtensionRequest::default();
        match self {
            Self::Pay(first) => request.era_pay = first,
            Self::Result(epoch) => request.result_rows = epoch,
            Self::Epochs { first, end } => {
                let pages = (first..end).step_by(PAGE_EPOCHS as usize).map(|from| {
                    let max = u32::try_from(end - from).unwrap_or(u32::MAX).min(PAGE_EPOCHS);
                    request.epoch_rows = Some(Box::new(proto::CutsRequest { from, max }));
                    Request::Extension(request.clone())
                });
                return pages.collect();
            }
        }
        vec![Request::Extension(request)]
    }

    /// Decodes the response to one of [`Self::requests`]; `None` if it has no rows or too many.
    #[must_use]
    pub fn in_response(self, response: proto::Response) -> Option<Vec<Vec<u8>>> {
        let Response::Chunk(chunk) = response.response? else { return None };
        let rows = decode(&chunk.bytes)?;
        let is_long = matches!(self, Self::Epochs { .. }) && rows.len() > PAGE_EPOCHS as usize;
        (!rows.is_empty() && !is_long).then_some(rows)
    }
}

/// Reads encoded `EpochRow`s from the cuts, or else from those that are kept for an era.
pub(crate) struct EpochRows<'a> {
    reader: &'a Reader,
    /// The first epoch and the rows of the era that was read last.
    kept: Option<(u64, Vec<Vec<u8>>)>,
}

impl<'a> EpochRows<'a> {
    pub(crate) const fn new(reader: &'a Reader) -> Self {
        Self { reader, kept: None }
    }

    pub(crate) fn get(&mut self, epoch: u64) -> Result<Option<Vec<u8>>, StoreError> {
        let cut = stored_cut(self.reader, epoch);
        if let Ok(Some(cut)) = &cut {
            return Ok(Some(epoch_row(epoch, cut.time, &cut.prev, &cut.result_root)));
        }
        let Some(epochs) = self.reader.backfill().rows_around(epoch) else {
            return cut.map(|_| None);
        };

        let first = *epochs.start();
        if self.kept.as_ref().is_none_or(|(read, _)| *read != first) {
            let bytes = undamaged(self.reader.backfill().rows(epochs))?;
            self.kept = Some((first, bytes.as_deref().and_then(decode).unwrap_or_default()));
        }
        Ok(self.kept.as_ref().and_then(|(_, rows)| rows.get((epoch - first) as usize)).cloned())
    }
}

/// Stores an era's rows, if the store's own and the `fetched` ones together have its root.
pub(crate) fn keep_epoch_rows(
    reader: &Reader,
    era: &EraRow,
    fetched: Vec<(u64, Vec<u8>)>,
) -> Result<bool, StoreError> {
    let mut fetched = BTreeMap::from_iter(fetched);
    let mut own = EpochRows::new(reader);
    let mut leaves = Vec::new();
    for epoch in era.first..=era.last {
        let Some(row) = undamaged(own.get(epoch))?.or(fetched.remove(&epoch)) else {
            return Ok(false);
        };
        leaves.push(row);
    }

    if merkle::root(&leaves).as_bytes()[..] != era.epochs_root {
        return Ok(false);
    }
    reader.backfill().put_rows(era.first..=era.last, &Leaves { leaves }.encode_to_vec())?;
    Ok(true)
}

fn decode(bytes: &[u8]) -> Option<Vec<Vec<u8>>> {
    if bytes.len() > limits::SNAPSHOT_CHUNK_BYTES {
        return None;
    }
    Leaves::decode(bytes).ok().map(|decoded| decoded.leaves)
}

/// The cut of an epoch, if the store has it.
///
/// # Errors
/// Returns any error from the store.
pub fn stored_cut(reader: &Reader, epoch: u64) -> Result<Option<Cut>, StoreError> {
    Ok(reader.cut(epoch)?.and_then(|bytes| Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES).ok()))
}

pub(crate) fn serve(reader: &Reader, asked: &proto::ExtensionRequest) -> Response {
    let rows = if let Some(page) = &asked.epoch_rows {
        let end = page.from.saturating_add(page.max.min(PAGE_EPOCHS).into());
        Rows::Epochs { first: page.from, end }
    } else if asked.era_pay > 0 {
        Rows::Pay(asked.era_pay)
    } else {
        Rows::Result(asked.result_rows)
    };
    let leaves = rows.read(reader).ok().flatten().unwrap_or_default();
    Response::Chunk(proto::Chunk { bytes: Leaves { leaves }.encode_to_vec() })
}

/// Stores the verified pay of the era that starts with epoch `first`.
///
/// # Errors
/// Returns any I/O error.
pub fn keep_pay(reader: &Reader, first: u64, leaves: Vec<Vec<u8>>) -> Result<(), StoreError> {
    reader.era_file().put([(first, Leaves { leaves }.encode_to_vec())])
}

/// Stores the pay of an era that ends with `state`, because the next state no longer has it.
pub(crate) fn keep_complete(reader: &Reader, state: &State) -> Result<(), StoreError> {
    let Some((era, leaves)) = state.complete_era() else { return Ok(()) };
    if Rows::Pay(era.first).read(reader).is_ok_and(|stored| stored.as_ref() == Some(&leaves)) {
        return Ok(());
    }
    keep_pay(reader, era.first, leaves)
}
