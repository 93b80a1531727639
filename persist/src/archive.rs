//! Exports and imports certified epochs as one stream, for backups.
//!
//! ```text
//!  0        8         12          44        52       60        92
//!  ├ magic ─┼ format ─┼ subnet id ┼ first ──┼ last ──┼ hash 32 ┤   "GNGLARCH", 1
//!
//!  0      1        9         13                      13+n
//!  ├ kind ┼ epoch ─┼ length ─┼ payload n … ──────────┼ chain 32 ─┤   1 a part of a snapshot, 2 an epoch, 0 the end
//! ```
//!
//! Each record's chain hash covers everything before it, so a changed, missing or moved byte is
//! detected at its record. Imported data is not trusted: every epoch is verified against the
//! preceding committee and executed.

use std::io::{self, Read, Write};
use std::sync::Arc;

use ganglion_consensus::certificate::verify_certificate;
use ganglion_consensus::ledger::stages::roots_in;
use ganglion_consensus::ledger::{State, execute};
use ganglion_storage::{Reader, Recovered as Found, Store, StoreError};
use ganglion_subnet::Commit;
use ganglion_types::sign::tagged_hash;
use ganglion_types::{Canonical as _, CutId, Epoch, EpochBundle, Item, Manifest, limits};

use crate::restart::{self, RestartError};
use crate::snapshots::{self, BadSnapshot};
use crate::store_writer::{committee_of, epoch_commit};

const MAGIC: &[u8; 8] = b"GNGLARCH";
/// Newest format that this release reads, and the one it writes.
pub const FORMAT: u32 = 1;
/// Maximum size of one record's payload.
pub const RECORD_BYTES_MAX: usize = 8 << 20;
const TAG: &str = "ganglion archive";
const HEADER_BYTES: usize = 92;
const END: u8 = 0;
const SNAPSHOT: u8 = 1;
const EPOCH: u8 = 2;

/// Why an archive could not be exported or imported.
#[derive(Debug, thiserror::Error)]
pub enum ArchiveError {
    /// Reading or writing the stream failed.
    #[error("the archive cannot be read or written: {0}")]
    Io(#[from] io::Error),
    /// A store operation failed.
    #[error("{0}")]
    Store(#[from] StoreError),
    /// The node's stored state could not be recovered.
    #[error("{0}")]
    Restart(#[from] RestartError),
    /// The node has no certified epoch to export.
    #[error("this node has no certified epoch yet")]
    Empty,
    /// The items of the first epochs were pruned, and no valid snapshot covers them.
    #[error("items are stored only from epoch {from} on, and no local snapshot connects to them")]
    NoSnapshot {
        /// First epoch with items.
        from: u64,
    },
    /// The stream is not an archive.
    #[error("the file is not an archive of certified epochs")]
    NoArchive,
    /// The archive was written by a newer release.
    #[error("the archive has format {found}, but this release supports up to {FORMAT}")]
    Newer {
        /// Format number found.
        found: u32,
    },
    /// The archive belongs to another subnet.
    #[error("the archive belongs to another subnet")]
    OtherSubnet,
    /// The archive is corrupt or truncated.
    #[error("the archive is damaged or truncated after epoch {after}")]
    Damaged {
        /// The last intact epoch; zero if there is none.
        after: u64,
    },
    /// The archive begins with a snapshot whose cut was not given as the trusted checkpoint.
    #[error("the archive begins with the snapshot of epoch {epoch}, whose cut is {cut}")]
    Untrusted {
        /// Epoch of the snapshot.
        epoch: Epoch,
        /// Id of the snapshot's cut.
        cut: CutId,
    },
    /// The archive's snapshot is invalid.
    #[error("the snapshot in the archive is refused: {0}")]
    Snapshot(#[from] BadSnapshot),
    /// An epoch in the archive failed verification.
    #[error("epoch {epoch} in the archive is refused: {what}")]
    Epoch {
        /// The epoch.
        epoch: u64,
        /// Description of the problem.
        what: String,
    },
    /// There is a gap between this node's last epoch and the archive's first.
    #[error(
        "the archive leaves a gap: it starts at epoch {first}, and this node is at epoch {have}"
    )]
    Gap {
        /// The first epoch in the archive.
        first: u64,
        /// This node's last epoch.
        have: u64,
    },
    /// This node has signed at an epoch after the archive's last.
    #[error("this node has signed at epoch {signed}, but the archive ends at epoch {last}")]
    SignedLater {
        /// Epoch of the watermark.
        signed: u64,
        /// The last epoch in the archive.
        last: u64,
    },
}

/// Summary of an export or import.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Moved {
    /// Epoch of the snapshot with which the archive begins; `None` if it begins at genesis.
    pub snapshot: Option<u64>,
    /// First epoch with items.
    pub first: u64,
    /// Last epoch.
    pub last: u64,
    /// Number of epochs exported, or imported that the store did not already have.
    pub epochs: u64,
    /// Size of the stream in bytes.
    pub bytes: u64,
}

/// Progress callback, called after each epoch with the number of epochs done and the total.
pub type Progress<'a> = &'a mut dyn FnMut(u64, u64);

struct ArchiveWriter<'a> {
    to: &'a mut dyn Write,
    chain: [u8; 32],
    bytes: u64,
}

impl ArchiveWriter<'_> {
    fn header(&mut self, subnet: &[u8; 32], first: u64, last: u64) -> io::Result<()> {
        let head = header(subnet, first, last);
        self.chain = *tagged_hash(TAG, &[&head]).as_bytes();
        self.write(&head)?;
        let chain = self.chain;
        self.write(&chain)
    }

    fn record(&mut self, kind: u8, epoch: u64, payload: &[u8]) -> io::Result<()> {
        let length = u32::try_from(payload.len()).map_err(io::Error::other)?;
        let head = record_head(kind, epoch, length);
        self.chain = *tagged_hash(TAG, &[&self.chain, &head, payload]).as_bytes();
        self.write(&head)?;
        self.write(payload)?;
        let chain = self.chain;
        self.write(&chain)
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.bytes = self.bytes.saturating_add(bytes.len() as u64);
        self.to.write_all(bytes)
    }
}

fn header(subnet: &[u8; 32], first: u64, last: u64) -> Vec<u8> {
    let parts: [&[u8]; 5] =
        [MAGIC, &FORMAT.to_be_bytes(), subnet, &first.to_be_bytes(), &last.to_be_bytes()];
    parts.concat()
}

fn record_head(kind: u8, epoch: u64, length: u32) -> Vec<u8> {
    [&[kind][..], &epoch.to_be_bytes(), &length.to_be_bytes()].concat()
}

/// Writes an archive of the certified epochs, starting from genesis if all items are stored, and
/// otherwise from the oldest valid snapshot after which they are.
///
/// # Errors
/// See [`ArchiveError`].
pub fn export(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    to: &mut dyn Write,
    progress: Progress<'_>,
) -> Result<Moved, ArchiveError> {
    let (_, last) = reader.certified().ok_or(ArchiveError::Empty)?;
    let from = reader.complete_from().unwrap_or(1);
    let base = if from <= 1 { None } else { Some(base_snapshot(reader, manifest, from)?) };
    let first = base.as_ref().map_or(1, |(epoch, _)| epoch.saturating_add(1));

    let mut out = ArchiveWriter { to, chain: [0; 32], bytes: 0 };
    out.header(manifest.subnet_id().as_bytes(), first, last)?;
    if let Some((epoch, parts)) = &base {
        for part in parts {
            out.record(SNAPSHOT, *epoch, part)?;
        }
    }

    let total = last.saturating_sub(first).saturating_add(1);
    for epoch in first..=last {
        let bundle = reader.bundle(epoch)?.ok_or(ArchiveError::NoSnapshot { from })?;
        out.record(EPOCH, epoch, &bundle)?;
        progress(epoch.saturating_sub(first).saturating_add(1), total);
    }

    out.record(END, last, &[])?;
    out.to.flush()?;
    let snapshot = base.map(|(epoch, _)| epoch);
    Ok(Moved { snapshot, first, last, epochs: total, bytes: out.bytes })
}

type BaseSnapshot = (u64, Vec<Vec<u8>>);

fn base_snapshot(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    from: u64,
) -> Result<BaseSnapshot, ArchiveError> {
    for epoch in reader.snapshots().epochs()? {
        if epoch.saturating_add(1) < from {
            continue;
        }
        if crate::verify::snapshot(reader, manifest, epoch)?.is_ok()
            && let Some(parts) = reader.snapshots().parts(epoch)?
        {
            return Ok((epoch, parts));
        }
    }
    Err(ArchiveError::NoSnapshot { from })
}

struct ArchiveReader<'a> {
    from: &'a mut dyn Read,
    chain: [u8; 32],
    bytes: u64,
    /// The last epoch that was read successfully.
    after: u64,
}

struct Record {
    kind: u8,
    epoch: u64,
    payload: Vec<u8>,
}

impl ArchiveReader<'_> {
    fn take<const N: usize>(&mut self) -> Result<[u8; N], ArchiveError> {
        let mut bytes = [0; N];
        self.fill(&mut bytes)?;
        Ok(bytes)
    }

    fn fill(&mut self, bytes: &mut [u8]) -> Result<(), ArchiveError> {
        match self.from.read_exact(bytes) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                Err(ArchiveError::Damaged { after: self.after })
            }
            Err(error) => Err(error.into()),
            Ok(()) => {
                self.bytes = self.bytes.saturating_add(bytes.len() as u64);
                Ok(())
            }
        }
    }

    fn header(&mut self, manifest: &Manifest) -> Result<(u64, u64), ArchiveError> {
        let bytes: [u8; HEADER_BYTES] = self.take().map_err(|error| match error {
            ArchiveError::Damaged { .. } => ArchiveError::NoArchive,
            other => other,
        })?;
        let (head, chain) = bytes.split_last_chunk::<32>().ok_or(ArchiveError::NoArchive)?;
        let (magic, rest) = head.split_first_chunk::<8>().ok_or(ArchiveError::NoArchive)?;
        let (format, rest) = rest.split_first_chunk::<4>().ok_or(ArchiveError::NoArchive)?;
        let (subnet, rest) = rest.split_first_chunk::<32>().ok_or(ArchiveError::NoArchive)?;
        let (first, last) = rest.split_first_chunk::<8>().ok_or(ArchiveError::NoArchive)?;
        let last = last.try_into().map_err(|_| ArchiveError::NoArchive)?;

        if magic != MAGIC {
            return Err(ArchiveError::NoArchive);
        }
        let found = u32::from_be_bytes(*format);
        if found > FORMAT {
            return Err(ArchiveError::Newer { found });
        }
        if tagged_hash(TAG, &[head]).as_bytes() != chain {
            return Err(ArchiveError::Damaged { after: 0 });
        }
        if subnet != manifest.subnet_id().as_bytes() {
            return Err(ArchiveError::OtherSubnet);
        }

        self.chain = *chain;
        Ok((u64::from_be_bytes(*first), u64::from_be_bytes(last)))
    }

    fn record(&mut self) -> Result<Record, ArchiveError> {
        let damaged = ArchiveError::Damaged { after: self.after };
        let [kind] = self.take::<1>()?;
        let epoch = u64::from_be_bytes(self.take()?);
        let length = u32::from_be_bytes(self.take()?);
        let bytes = usize::try_from(length).unwrap_or(usize::MAX);

        // The hash can be checked only after the payload is read, so the length must be bounded
        // before it is allocated.
        if bytes > RECORD_BYTES_MAX {
            return Err(damaged);
        }

        let mut payload = vec![0; bytes];
        self.fill(&mut payload)?;
        let head = record_head(kind, epoch, length);
        let chain = *tagged_hash(TAG, &[&self.chain, &head, &payload]).as_bytes();
        if self.take::<32>()? != chain {
            return Err(damaged);
        }
        self.chain = chain;
        Ok(Record { kind, epoch, payload })
    }
}

/// Imports an archive into a store, which may be empty or already have some of the epochs. Each
/// epoch is verified, executed and made durable before the next is read, so an interrupted import
/// can resume.
///
/// If the archive begins with a snapshot, `trusted` must be that snapshot's epoch and cut.
///
/// # Errors
/// See [`ArchiveError`].
pub fn import(
    store: &mut Store,
    found: &Found,
    manifest: &Arc<Manifest>,
    from: &mut dyn Read,
    trusted: Option<(Epoch, CutId)>,
    progress: Progress<'_>,
) -> Result<Moved, ArchiveError> {
    let mut stream = ArchiveReader { from, chain: [0; 32], bytes: 0, after: 0 };
    let (first, last) = stream.header(manifest)?;

    // A watermark marked `ahead` may be later than the log, since the node is mute through its
    // epoch.
    let watermark = found.watermark.filter(|watermark| !watermark.ahead);
    let signed = watermark.map_or(0, |watermark| watermark.epoch);
    if signed > last {
        return Err(ArchiveError::SignedLater { signed, last });
    }

    let mut record = stream.record()?;
    let mut parts = Vec::new();
    let mut memory = 0_u64;
    while record.kind == SNAPSHOT && parts.len() < ganglion_storage::history::snapshots::PARTS_MAX {
        memory = memory.saturating_add(snapshots::import_bytes(&record.payload));
        if memory > snapshots::IMPORT_BYTES_MAX {
            let reason = "its snapshot has too many rows to be imported; join from peers instead";
            return Err(io::Error::other(reason).into());
        }
        parts.push(record.payload);
        record = stream.record()?;
    }

    let snapshot = (!parts.is_empty()).then(|| first.saturating_sub(1));
    let mut state = initial_state(store, found, manifest, first, &parts, trusted)?;
    stream.after = first.saturating_sub(1);

    let mut epochs = 0_u64;
    let total = last.saturating_sub(first).saturating_add(1);
    for epoch in first..=last {
        if record.kind != EPOCH || record.epoch != epoch {
            return Err(ArchiveError::Damaged { after: stream.after });
        }
        if let Some(next) = import_epoch(store, &state, epoch, &record.payload)? {
            state = next;
            epochs = epochs.saturating_add(1);
        }
        stream.after = epoch;
        progress(epoch.saturating_sub(first).saturating_add(1), total);
        record = stream.record()?;
    }

    if record.kind != END || record.epoch != last {
        return Err(ArchiveError::Damaged { after: stream.after });
    }
    Ok(Moved { snapshot, first, last, epochs, bytes: stream.bytes })
}

/// The id of an archive's cut of `epoch`; `None` if it neither has that cut nor builds on it.
///
/// # Errors
/// Fails if the archive is unreadable or belongs to another subnet.
pub fn cut_in(
    manifest: &Arc<Manifest>,
    from: &mut dyn Read,
    epoch: Epoch,
) -> Result<Option<CutId>, ArchiveError> {
    let mut stream = ArchiveReader { from, chain: [0; 32], bytes: 0, after: 0 };
    let (first, last) = stream.header(manifest)?;
    if epoch.next().get() < first || epoch.get() > last {
        return Ok(None);
    }

    loop {
        let record = stream.record()?;
        if record.kind == END {
            return Ok(None);
        }
        if record.kind == EPOCH && record.epoch >= epoch.get() {
            let bundle = EpochBundle::from_bytes(&record.payload, limits::RPC_BYTES);
            let cut = bundle.map_err(|_| ArchiveError::Damaged { after: stream.after })?.cut;
            return Ok(Some(if cut.epoch == epoch { cut.id() } else { cut.prev }));
        }
    }
}

/// Recovers or initialises the state on which the first new epoch of the archive builds.
fn initial_state(
    store: &mut Store,
    found: &Found,
    manifest: &Arc<Manifest>,
    first: u64,
    parts: &[Vec<u8>],
    trusted: Option<(Epoch, CutId)>,
) -> Result<State, ArchiveError> {
    if let Some(have) = found.certified {
        if have.saturating_add(1) < first {
            return Err(ArchiveError::Gap { first, have });
        }
        return Ok(restart::recover(store, found, manifest)?);
    }

    if parts.is_empty() {
        if first != 1 {
            return Err(ArchiveError::Gap { first, have: 0 });
        }
        return Ok(restart::recover(store, found, manifest)?);
    }

    let loaded = snapshots::load(parts, manifest)?;
    let epoch = loaded.cut.epoch;
    let cut = loaded.cut.id();
    if trusted != Some((epoch, cut)) {
        return Err(ArchiveError::Untrusted { epoch, cut });
    }
    if epoch.get().checked_add(1) != Some(first) {
        return Err(ArchiveError::Damaged { after: 0 });
    }

    restart::begin_with(store, &loaded, parts)?;
    Ok(loaded.state)
}

/// Verifies, executes and stores an epoch, and returns the new state; `None` if it is already
/// applied.
fn import_epoch(
    store: &mut Store,
    state: &State,
    epoch: u64,
    bytes: &[u8],
) -> Result<Option<State>, ArchiveError> {
    let refused = |what: &str| ArchiveError::Epoch { epoch, what: what.into() };
    let bundle = EpochBundle::from_bytes(bytes, limits::RPC_BYTES)
        .map_err(|error| refused(&error.to_string()))?;
    let id = bundle.cut.id();
    if epoch <= state.epoch().get() {
        let stored = store.reader().logged(epoch)?.as_ref().and_then(snapshots::cut_of);
        // Epochs before the snapshot from which this node started have no stored cut to compare.
        return match stored {
            Some(cut) if cut.id() != id => Err(refused("this node has a different cut for it")),
            _ => Ok(None),
        };
    }

    let cut = &bundle.cut;
    if cut.epoch != state.next_epoch() || cut.prev != state.head() || cut.subnet != *state.subnet()
    {
        return Err(refused("it does not follow the previous epoch"));
    }
    if bundle.certificate.cut != id {
        return Err(refused("the certificate is for another cut"));
    }
    if !bundle.items.iter().map(Item::id).eq(cut.items.iter().copied()) {
        return Err(refused("the items do not match the cut"));
    }
    if !bundle.items.iter().all(Item::verify) {
        return Err(refused("the signature of an item is invalid"));
    }
    let committee = committee_of(state)
        .ok_or_else(|| refused("there is no committee that could have signed it"))?;
    verify_certificate(&bundle.certificate, &cut.subnet, cut.epoch, &committee)
        .map_err(|error| refused(&error.to_string()))?;

    let executed =
        execute(state, cut.time, &bundle.items).map_err(|error| refused(&error.to_string()))?;
    if executed.roots != roots_in(cut) {
        return Err(refused("its execution result differs from the certified one"));
    }

    let result = executed.result.clone();
    let receipts = executed.receipts.clone();
    let weights = executed.weights.clone();
    let next = executed.into_state(id);
    let rows = next.changed_rows(state);
    let shared = Arc::new(next.clone());
    let commit = Commit { bundle, id, rows, result, receipts, weights, state: shared };

    crate::eras::keep_complete(store.reader(), &commit.state)?;
    crate::doubt::mark_copied(store)?;
    store.commit_epoch(epoch_commit(&commit))?;
    Ok(Some(next))
}
