//! Progress of joining, for the log and the node's status.

use std::time::Duration;

use ganglion_types::{Epoch, Snapshot};

use super::Surroundings;
use super::chunks::Downloaded;

/// Minimum interval between progress lines in the log.
const LOG_INTERVAL: Duration = Duration::from_secs(5);

/// The progress of joining from a snapshot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Joining {
    /// The last epoch whose certified cut has been verified.
    pub cut: u64,
    /// The epoch of the snapshot.
    pub epoch: u64,
    /// Number of chunks downloaded.
    pub chunks: usize,
    /// Total number of chunks; 0 until the cuts up to the snapshot's epoch are verified.
    pub chunks_all: usize,
    /// Bytes downloaded.
    pub bytes: u64,
    /// Total size of all chunks in bytes.
    pub bytes_all: u64,
    /// Download rate; `None` until the first chunk arrives.
    pub bytes_per_second: Option<u64>,
}

impl Joining {
    /// Estimated seconds until the download completes at the current rate.
    #[must_use]
    pub fn eta_s(&self) -> Option<u64> {
        let rate = self.bytes_per_second.filter(|rate| *rate > 0)?;
        Some(self.bytes_all.saturating_sub(self.bytes).div_ceil(rate))
    }
}

/// Tracks the progress of joining, and reports it to the status and the log.
#[derive(Default)]
pub(super) struct Progress {
    now: Joining,
    since: Duration,
    /// Bytes that were already stored when this download began.
    before: u64,
    logged: Option<Duration>,
}

impl Progress {
    /// Reports that the cuts through `epoch` are verified, on the way to epoch `to`.
    pub(super) fn cuts(&mut self, env: &impl Surroundings, epoch: Epoch, to: Epoch) {
        self.now.cut = epoch.get();
        self.now.epoch = to.get();
        self.show(env);
    }

    /// Reports the start of a snapshot's download, with the chunks and bytes already stored.
    pub(super) fn begin(
        &mut self,
        env: &impl Surroundings,
        header: &Snapshot,
        Downloaded { chunks, bytes }: Downloaded,
    ) {
        let all = header.chunks.iter().map(|chunk| u64::from(chunk.bytes)).sum();
        self.now = Joining {
            cut: header.epoch.get(),
            epoch: header.epoch.get(),
            chunks,
            chunks_all: header.chunks.len(),
            bytes,
            bytes_all: all,
            bytes_per_second: None,
        };
        self.since = env.elapsed();
        self.before = bytes;
        if chunks > 0 {
            tracing::info!(epoch = %header.epoch, chunks, bytes, "resuming the snapshot download");
        }
        self.show(env);
    }

    /// Reports the total chunks and bytes downloaded so far.
    pub(super) fn chunks(
        &mut self,
        env: &impl Surroundings,
        Downloaded { chunks, bytes }: Downloaded,
    ) {
        self.now.chunks = chunks;
        self.now.bytes = bytes;
        let millis = (env.elapsed() - self.since).as_millis().max(1);
        let received = u128::from(bytes.saturating_sub(self.before));
        self.now.bytes_per_second = u64::try_from(received.saturating_mul(1_000) / millis).ok();
        self.show(env);
    }

    fn show(&mut self, env: &impl Surroundings) {
        let now = self.now;
        env.show(now);

        let time = env.elapsed();
        if self.logged.is_some_and(|last| time - last < LOG_INTERVAL) {
            return;
        }
        self.logged = Some(time);
        let Joining { cut, epoch, chunks, chunks_all, bytes, bytes_all, bytes_per_second } = now;
        let eta_s = now.eta_s();
        match chunks_all {
            0 => tracing::info!(cut, of = epoch, "joining: syncing certified cuts"),
            _ => tracing::info!(
                epoch,
                chunks,
                chunks_all,
                bytes,
                bytes_all,
                bytes_per_second,
                eta_s,
                "joining: fetching the state"
            ),
        }
    }
}
