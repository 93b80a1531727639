//! Errors of opening and using a store.

use std::{
    io,
    path::{Path, PathBuf},
};

/// A part of the data directory that can be damaged independently of the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Part {
    /// `state/`: the tables. Rebuilt from the certificate log.
    State,
    /// `certificates-<n>.log`: every certified epoch. Lost epochs are fetched from peers.
    CertificateLog,
    /// `agreement-<epoch>.log`: the messages that this node signed at one height.
    AgreementLog,
    /// `watermark`: how far this node has signed.
    Watermark,
}

impl std::fmt::Display for Part {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::State => "state",
            Self::CertificateLog => "certificate log",
            Self::AgreementLog => "agreement log",
            Self::Watermark => "watermark",
        })
    }
}

/// How a part is damaged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Damage {
    /// The file is missing, although other files show that it existed.
    #[error("the file is missing")]
    Missing,
    /// The file header is invalid.
    #[error("the header is invalid")]
    Header,
    /// An epoch's record is invalid, and it is not merely a torn tail.
    #[error("the record of epoch {epoch} at byte {offset} is invalid")]
    Record {
        /// Epoch of the first record that is lost.
        epoch: u64,
        /// Offset of the record in its file.
        offset: u64,
    },
    /// A row does not match its checksum or its key.
    #[error("a row of table {table} is invalid")]
    Row {
        /// Name of the table.
        table: &'static str,
    },
    /// A required row is missing.
    #[error("the row of epoch {epoch} in table {table} is missing")]
    Gone {
        /// Name of the table.
        table: &'static str,
        /// Epoch whose row is missing.
        epoch: u64,
    },
    /// Ledger rows are missing or stale: their combined checksum differs from the stored one.
    #[error("the checksum over the {rows} rows of the chain state does not match")]
    Sum {
        /// Rows found.
        rows: u64,
    },
    /// The state is too old to catch up from the log, which lacks the items of the next epoch.
    #[error(
        "the state is at epoch {applied}, but the certificate log only has items from epoch {from} on"
    )]
    Behind {
        /// Epoch of the state.
        applied: u64,
        /// First epoch with items.
        from: u64,
    },
    /// There are rows but no schema number.
    #[error("there are rows but no schema number")]
    Schema,
    /// The database failed with this error message.
    #[error("the database reported: {0}")]
    Database(String),
    /// The database did not finish opening in time.
    #[error("the database did not open within {seconds} s")]
    Stuck {
        /// The timeout that expired.
        seconds: u64,
    },
}

/// Why a data directory could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The directory was never initialised, or its initialisation was interrupted.
    #[error("{} contains no node data; create it with `ganglion init`", dir.display())]
    NotInitialised {
        /// The data directory.
        dir: PathBuf,
    },
    /// The directory contains data that initialising it would destroy.
    #[error("{} already contains node data; choose another directory", dir.display())]
    AlreadyInitialised {
        /// The data directory.
        dir: PathBuf,
    },
    /// Another process holds the directory's lock.
    #[error(
        "{} is in use{}; stop that node or choose another directory", dir.display(),
        pid.map_or_default(|pid| format!(" by process {pid}"))
    )]
    Locked {
        /// The data directory.
        dir: PathBuf,
        /// The process that wrote the lock file, if it could be read.
        pid: Option<u32>,
    },
    /// The directory belongs to another subnet.
    #[error("{} belongs to another subnet; choose another directory", dir.display())]
    OtherSubnet {
        /// The data directory.
        dir: PathBuf,
    },
    /// The data was written by a newer release.
    #[error(
        "the {part} has format {found}, but this release supports up to {known}; run the newer release"
    )]
    Newer {
        /// The part that has a newer format.
        part: Part,
        /// Format number found.
        found: u32,
        /// Newest format number known.
        known: u32,
    },
    /// Stored data is corrupt or missing.
    #[error("the {part} in {} is damaged: {damage}; {}", dir.display(), hint(*part))]
    Damaged {
        /// The data directory.
        dir: PathBuf,
        /// The damaged part.
        part: Part,
        /// The kind of damage.
        damage: Damage,
    },
    /// An I/O operation failed.
    #[error("cannot use {}: {source}", path.display())]
    Io {
        /// File or directory.
        path: PathBuf,
        /// The underlying error.
        #[source]
        source: io::Error,
    },
    /// The temporary copy that read-only inspection needs could not be created.
    #[error("cannot create a temporary copy for inspection in {} (TMPDIR): {source}", dir.display())]
    NoCopy {
        /// The copy's directory, or the directory in which it was to be created.
        dir: PathBuf,
        /// The underlying error.
        #[source]
        source: io::Error,
    },
}

fn hint(part: Part) -> &'static str {
    match part {
        Part::State => {
            "stop the node and run `ganglion recover`: the state is rebuilt from the certificate log"
        }
        Part::CertificateLog => {
            "stop the node and run `ganglion recover`: it keeps every intact record, and the others come from peers"
        }
        Part::AgreementLog | Part::Watermark => {
            "the node signs nothing at that epoch and syncs by certificate"
        }
    }
}

impl OpenError {
    pub(crate) fn io(path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Io { path, source }
    }

    pub(crate) fn no_copy(dir: &Path) -> impl FnOnce(io::Error) -> Self {
        let dir = dir.to_owned();
        move |source| Self::NoCopy { dir, source }
    }

    pub(crate) fn damaged(dir: &Path, part: Part, damage: Damage) -> Self {
        Self::Damaged { dir: dir.to_owned(), part, damage }
    }

    /// Whether only the state is damaged, so that [`crate::quarantine`] and a second open allow it
    /// to be rebuilt from the certificate log.
    #[must_use]
    pub fn is_rebuildable(&self) -> bool {
        matches!(self, Self::Damaged { part: Part::State, .. })
    }
}

/// Why a call on an open store failed.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// An earlier write or sync failed. Nothing may be written or signed until the store is
    /// reopened.
    #[error("the store is closed for writing after an earlier failure ({first}); restart the node")]
    Poisoned {
        /// The first failure, as text.
        first: String,
        /// Whether that failure was a full or read-only disk: see [`StoreError::is_full`].
        full: bool,
    },
    /// An I/O operation failed.
    #[error("cannot use {}: {source}", path.display())]
    Io {
        /// File or directory.
        path: PathBuf,
        /// The underlying error.
        #[source]
        source: io::Error,
    },
    /// The database failed or panicked.
    #[error("the state database failed: {reason}")]
    Database {
        /// The database's own error message.
        reason: String,
        /// Whether the disk is full or read-only.
        full: bool,
    },
    /// Stored data is corrupt or missing.
    #[error("the {part} is damaged: {damage}; {}", hint(*part))]
    Damaged {
        /// The damaged part.
        part: Part,
        /// The kind of damage.
        damage: Damage,
    },
    /// A key, value or record exceeds its size limit.
    #[error("{bytes} bytes of {what} are over the limit of {max}")]
    TooLarge {
        /// Description of the oversized data.
        what: &'static str,
        /// The actual size.
        bytes: usize,
        /// The size limit.
        max: usize,
    },
    /// A table is at its size limit and has no older rows to evict.
    #[error("table {table} is at its limit of {bytes_max} bytes")]
    Full {
        /// Name of the table.
        table: &'static str,
        /// The table's size limit.
        bytes_max: u64,
    },
    /// An epoch was committed or begun out of sequence.
    #[error("epoch {epoch} is out of order, {expected} is next")]
    OutOfOrder {
        /// The epoch that the caller passed.
        epoch: u64,
        /// The epoch that the store expects next.
        expected: u64,
    },
    /// The log already contains a different payload for this epoch.
    #[error("epoch {epoch} is already in the certificate log with different contents")]
    BundleDiffers {
        /// The epoch.
        epoch: u64,
    },
    /// The agreement position precedes the one already persisted.
    #[error("position (round {round}, step {step}) is before the last one written")]
    Backwards {
        /// The round that the caller passed.
        round: u32,
        /// The step that the caller passed.
        step: u8,
    },
    /// The node must not sign, because its record of what it already signed is incomplete.
    #[error("this node is mute: it cannot know what it signed{}", epoch.map_or_default(|e| format!(" up to epoch {e}")))]
    Mute {
        /// The last epoch at which the node must not sign; may be `None` if the watermark is lost.
        epoch: Option<u64>,
    },
}

impl StoreError {
    pub(crate) fn io(path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::Io { path, source }
    }

    /// Whether the disk is full, over quota or read-only. To recover, make it writable and reopen
    /// the store.
    #[must_use]
    pub fn is_full(&self) -> bool {
        match self {
            Self::Io { source, .. } => crate::files::disk::takes_no_writes(source),
            Self::Database { full, .. } | Self::Poisoned { full, .. } => *full,
            _ => false,
        }
    }

    /// Whether this error, if it occurs during a write, closes the store for writing.
    #[must_use]
    pub(crate) fn poisons(&self) -> bool {
        matches!(self, Self::Io { .. } | Self::Database { .. } | Self::Damaged { .. })
    }
}
