//! Fetches consecutive parts of a submission or a package from one peer.

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt as _, future, stream};
use ganglion_types::submission::PART_BYTES;
use tokio::time::Instant;

use super::blocking;
use super::entry::{AppendError, Entry};

/// Limits on downloading from one peer before the caller selects a peer again.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TransferLimits {
    /// Maximum number of part requests in flight.
    pub(crate) window: usize,
    pub(crate) parts_max: usize,
    /// Time after which no further part is requested.
    pub(crate) time: Duration,
}

impl TransferLimits {
    /// Requests the next missing parts with `ask`, and verifies and stores them in order. Calls
    /// `stored` with the size of each stored part.
    pub(crate) async fn fetch<E, F>(
        self,
        entry: &Arc<Entry>,
        ask: impl FnMut(u32) -> F + Send,
        mut stored: impl FnMut(u64) + Send,
    ) -> Result<(), E>
    where
        E: From<AppendError> + Send,
        F: Future<Output = Result<Vec<u8>, E>> + Send,
    {
        let first = entry.held().div_ceil(PART_BYTES) as u32;
        let began = Instant::now();
        let mut parts = stream::iter((first..entry.index.parts()).take(self.parts_max))
            .take_while(|number| future::ready(*number == first || began.elapsed() < self.time))
            .map(ask)
            .buffered(self.window)
            .zip(stream::iter(first..))
            .boxed();
        while let Some((bytes, number)) = parts.next().await {
            let entry = Arc::clone(entry);
            let bytes = bytes?;
            let size = bytes.len() as u64;
            blocking(move || entry.append(number, &bytes)).await?;
            stored(size);
        }
        Ok(())
    }
}
