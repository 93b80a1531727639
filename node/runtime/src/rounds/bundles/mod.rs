//! Bundles of round format 2: how they are stored, served and fetched (`docs/spec/tasks.md`).
//!
//! A small item announces a bundle, and only its recipient fetches it, in parts. An observer's
//! traffic therefore does not depend on the size of answers, and a transfer can resume. Streaming
//! would need new kinds of item and new budgets. A bundle is named by its index and not by its
//! body's hash, so that a miner can hash answers as they finish. The cost is that request rates cap
//! the throughput.

mod fetch;
mod kept;
mod serve;
mod spool;

use std::io;

use ganglion_types::Payload;
use ganglion_types::bundle::{BundleIndex, BundleIndexer};

pub(crate) use fetch::{FetchError, Fetcher, Wanted};
pub(crate) use kept::KeptAnswers;
pub(crate) use serve::{Audience, Bundles, Samples};
use spool::Body;
pub(crate) use spool::{Spool, SpoolError};

/// Encoding overhead of one inline payload in an item, in bytes.
const FRAME_BYTES: usize = 5;

/// A complete bundle.
#[derive(Debug)]
pub(crate) struct Bundle {
    pub(crate) index: BundleIndex,
    body: Body,
}

impl Bundle {
    /// Returns the size in bytes of the payload for `task`, or 0 if there is none.
    pub(crate) fn len(&self, task: usize) -> usize {
        self.index.entry(task).map_or(0, |entry| entry.len())
    }

    /// Reads the payload for `task`. The result is empty if there is none.
    pub(crate) async fn read(&self, task: usize) -> io::Result<Vec<u8>> {
        self.body.read(self.index.entry(task).unwrap_or_default()).await
    }

    /// Returns the bundle's contents as inline payloads if they fit into `bytes` of an item,
    /// framing included, or are all empty.
    pub(crate) async fn inline(&self, bytes: usize) -> io::Result<Option<Vec<Payload>>> {
        let size = self.index.size();
        let count = self.index.count();
        if size > 0 && size + count * FRAME_BYTES > bytes {
            return Ok(None);
        }
        let mut payloads = Vec::with_capacity(count);
        for task in 0..count {
            payloads.push(Payload::Inline(self.read(task).await?));
        }
        Ok(Some(payloads))
    }
}

/// A bundle that is being written.
#[derive(Debug)]
pub(crate) struct BundleWriter {
    indexer: BundleIndexer,
    body: Body,
}

impl BundleWriter {
    /// Creates a writer for `count` payloads with a total size of at most `allowance` bytes.
    pub(crate) fn new(spool: &Spool, count: usize, allowance: u64) -> Self {
        let allowance = allowance.min(ganglion_types::limits::BUNDLE_BYTES.into());
        Self { indexer: BundleIndexer::new(count), body: spool.body(allowance) }
    }

    /// Adds the payload for `task`. After an error that task has no payload, but the bundle remains
    /// valid.
    pub(crate) async fn put(&mut self, task: usize, bytes: Vec<u8>) -> Result<(), SpoolError> {
        let bytes = self.body.append(bytes).await?;
        let indexed = self.indexer.append(task, &bytes);
        debug_assert!(
            indexed,
            "the task index must be in range, and the allowance bounds the size"
        );
        Ok(())
    }

    pub(crate) fn finish(self) -> Bundle {
        Bundle { index: self.indexer.finish(), body: self.body }
    }
}
