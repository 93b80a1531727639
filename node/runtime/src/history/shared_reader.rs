//! Shared read handle to the store, replaced when the store is reopened.

use std::sync::{Arc, PoisonError, RwLock};

use ganglion_storage::Reader;

/// A cloneable handle to the current store's reader.
#[derive(Clone, Debug)]
pub struct SharedReader(Arc<RwLock<Option<Reader>>>);

impl SharedReader {
    /// Creates a handle to an open store.
    #[must_use]
    pub fn new(reader: Reader) -> Self {
        Self(Arc::new(RwLock::new(Some(reader))))
    }

    /// Returns the reader, or `None` while the store is being reopened. A reader keeps the store
    /// open, so hold it for one request only.
    #[must_use]
    pub fn reader(&self) -> Option<Reader> {
        self.0.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Drops the shared reader, so that the store can be closed.
    pub fn close(&self) {
        self.set(None);
    }

    /// Installs the reader of a reopened store.
    pub fn open(&self, reader: Reader) {
        self.set(Some(reader));
    }

    fn set(&self, reader: Option<Reader>) {
        let before =
            std::mem::replace(&mut *self.0.write().unwrap_or_else(PoisonError::into_inner), reader);
        // Drop outside the lock, because dropping the last reader closes the database.
        drop(before);
    }
}
