//! Former names and wrappers that remain for programs written against earlier releases.

use std::path::PathBuf;

use crate::{Keep, OpenError, Reader, Repair, RepairedLog, Store, StoreError};

/// Former name of [`Repair`].
#[deprecated(note = "renamed to `Repair`")]
pub type Workshop = Repair;

/// Former name of [`RepairedLog`].
#[deprecated(note = "renamed to `RepairedLog`")]
pub type Mended = RepairedLog;

/// Former name of `SigningStatus`.
#[deprecated(note = "renamed to `SigningStatus`")]
pub use crate::store::SigningStatus as Standing;

impl Store {
    /// Like [`Store::prune_history`], but returns only the number of rows. Cuts and certificates
    /// are kept.
    ///
    /// # Errors
    /// Returns any I/O or database error.
    pub fn prune_results(&mut self, before: u64) -> Result<usize, StoreError> {
        loop {
            match self.write(|store| store.remove_results(before))? {
                (1.., 0) => {}
                (_, rows) => return Ok(rows),
            }
        }
    }
}

impl Reader {
    /// Former name of [`Self::complete_from`].
    #[deprecated(note = "renamed to `complete_from`")]
    #[must_use]
    pub fn whole_from(&self) -> Option<u64> {
        self.complete_from()
    }
}

impl Repair {
    /// Former name of [`Self::quarantine`].
    #[deprecated(note = "renamed to `quarantine`")]
    pub fn set_aside(&self, name: &str) -> Result<Option<PathBuf>, OpenError> {
        self.quarantine(name)
    }

    /// Former name of [`Self::repair_log`].
    #[deprecated(note = "renamed to `repair_log`")]
    pub fn mend_log(&self, keep: Keep) -> Result<RepairedLog, OpenError> {
        self.repair_log(keep)
    }
}
