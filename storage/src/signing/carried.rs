//! Carries the agreement log of the open epoch across a move, a repair or a lost watermark.
//!
//! A validator that the quorum needs must be able to go on in the open epoch, because that epoch
//! cannot close without it. It can do so safely only with the records of what it has signed there.

use super::agreement_log::{AgreementLog, Entry, Opened};
use super::watermark::{Watermark, WatermarkFile};
use crate::error::{OpenError, StoreError};
use crate::store::open::from_store;
use crate::store::{Paths, SigningStatus, Store, agreement_epochs};

/// The name under which the log travels among the node-local values of a move.
pub const LOCAL_LOG: &str = "agreement";
/// The kind of a record without meaning. A watermark that is `ahead` vouches for a log only if it
/// covers a record, so an empty log gets this one.
pub(crate) const MARKER: u8 = u8::MAX;
/// The only record of an epoch whose watermark was imported without its log.
pub(crate) const TAKEN_OVER: &[u8] = b"taken over";

/// A record's kind and payload.
pub(crate) type Record<'a> = (u8, &'a [u8]);

/// Encodes each record as `kind u8 ‖ length u32 BE ‖ payload`.
pub(crate) fn encode(entries: &[Entry]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for entry in entries {
        bytes.push(entry.kind);
        bytes.extend(u32::try_from(entry.bytes.len()).unwrap_or(u32::MAX).to_be_bytes());
        bytes.extend(&entry.bytes);
    }
    bytes
}

pub(crate) fn decode(mut bytes: &[u8]) -> Option<Vec<Record<'_>>> {
    let mut records = Vec::new();
    while let Some((kind, rest)) = bytes.split_first() {
        let (length, rest) = rest.split_first_chunk()?;
        let (payload, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        records.push((*kind, payload));
        bytes = rest;
    }
    Some(records)
}

/// A directory's log of one epoch with its records, unless it is missing, unreadable or only
/// stands for an imported watermark.
fn open(paths: &Paths, epoch: u64) -> Result<Option<(AgreementLog, Vec<Entry>)>, OpenError> {
    let opened = AgreementLog::open(paths.disk.as_ref(), &paths.dir, &paths.subnet, epoch, 0)?;
    let Opened::Whole(log, mut entries) = opened else { return Ok(None) };
    entries.retain(|entry| entry.kind != MARKER);
    let is_stand_in = matches!(&entries[..], [only] if only.bytes == TAKEN_OVER);
    Ok((!is_stand_in).then_some((log, entries)))
}

/// How many of `records` a directory's log of `epoch` has; `None` if it has any other.
pub(crate) fn count_held(
    paths: &Paths,
    epoch: u64,
    records: &[Record<'_>],
) -> Result<Option<usize>, OpenError> {
    let entries = open(paths, epoch)?.map_or_default(|(_, entries)| entries);
    let held: Vec<Record<'_>> =
        entries.iter().map(|entry| (entry.kind, &entry.bytes[..])).collect();
    Ok(records.starts_with(&held).then_some(held.len()))
}

/// Durably appends records to a directory's log of `epoch`, and returns the `last_record` of a
/// watermark that vouches for the log.
pub(crate) fn extend(paths: &Paths, epoch: u64, records: &[Record<'_>]) -> Result<u64, OpenError> {
    let log = match open(paths, epoch)? {
        Some((log, _)) => Ok(log),
        None => AgreementLog::reset(paths.disk.as_ref(), &paths.dir, &paths.subnet, epoch),
    };
    log.and_then(|log| append_and_sync(log, records)).map_err(|error| from_store(&paths.dir, error))
}

fn append_and_sync(mut log: AgreementLog, records: &[Record<'_>]) -> Result<u64, StoreError> {
    for (kind, payload) in records {
        log.append(*kind, payload)?;
    }
    if log.last_record() == 0 {
        log.append(MARKER, &[])?;
    }
    log.sync()?;
    Ok(log.last_record())
}

/// Sets the flag `ahead` of a directory's watermark, if it has one. With `keeps_log`, an intact log
/// stays valid; otherwise the node is mute through the watermark's epoch.
pub(crate) fn mark_ahead(paths: &Paths, keeps_log: bool) -> Result<(), OpenError> {
    let path = paths.watermark();
    let found = WatermarkFile::open(paths.disk.as_ref(), &path)?;
    let (status, log, _) = crate::store::open::status_of_logs(paths, found.as_ref())?;
    let Some((mut file, watermark)) = found else { return Ok(()) };
    let is_intact = matches!(status, SigningStatus::Whole { .. }) && log.is_some();
    let last_record = if keeps_log && is_intact { extend(paths, watermark.epoch, &[])? } else { 0 };
    let next = Watermark { ahead: true, last_record, ..watermark };
    file.write_both(&next).map_err(OpenError::io(&path))
}

fn open_in(store: &Store, epoch: u64) -> Result<Option<(AgreementLog, Vec<Entry>)>, StoreError> {
    open(&store.paths, epoch).map_err(|error| match error {
        OpenError::Io { path, source } => StoreError::Io { path, source },
        _ => StoreError::Mute { epoch: Some(epoch) },
    })
}

impl Store {
    /// The records of `epoch` in a store whose watermark is lost; `None` if they are lost too.
    ///
    /// # Errors
    /// Returns any I/O error.
    pub fn surviving_log(&self, epoch: u64) -> Result<Option<Vec<Entry>>, StoreError> {
        Ok(open_in(self, epoch)?.map(|(_, entries)| entries))
    }

    /// Like [`Store::begin_epoch`], for a node that has listened for its own key: it needs no
    /// watermark. With `is_resumed`, the operator has overruled every record from this epoch on.
    ///
    /// # Errors
    /// As [`Store::begin_epoch`].
    pub fn begin_signing(&mut self, epoch: u64, is_resumed: bool) -> Result<(), StoreError> {
        let refusal = match self.begin_epoch(epoch) {
            Ok(()) if self.watermark.is_some() => return Ok(()),
            Ok(()) => None,
            Err(StoreError::Mute { epoch: Some(last) }) if last < u64::MAX => Some(last),
            Err(error) => return Err(error),
        };

        self.write(|store| {
            if store.watermark.is_none()
                && refusal == Some(epoch)
                && let Some((log, _)) = open_in(store, epoch)?
            {
                return restore_watermark(store, log);
            }
            if refusal.is_some() && !is_resumed {
                return Err(StoreError::Mute { epoch: refusal });
            }

            store.agreement = None;
            let Paths { disk, dir, subnet, .. } = &store.paths;
            let logs = agreement_epochs(&store.paths).map_err(StoreError::io(dir))?;
            for later in logs.into_iter().filter(|logged| *logged > epoch) {
                AgreementLog::reset(disk.as_ref(), dir, subnet, later)?.remove(disk.as_ref())?;
            }
            store.start_log(epoch)
        })
    }
}

fn restore_watermark(store: &mut Store, log: AgreementLog) -> Result<(), StoreError> {
    let watermark = Watermark {
        epoch: log.epoch(),
        last_record: log.last_record(),
        item_seq_reserved: store.item_seq_reserved,
        ..Watermark::default()
    };
    log.sync()?;
    let path = store.paths.watermark();
    let file = WatermarkFile::create(store.paths.disk.as_ref(), &path, &watermark);
    store.watermark = Some((file.map_err(StoreError::io(&path))?, watermark));
    store.agreement = Some(log);
    store.mute_through = None;
    Ok(())
}
