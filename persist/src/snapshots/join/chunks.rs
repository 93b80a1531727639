//! Downloads the chunks of one snapshot from all peers that offer it, each chunk from one peer.
//!
//! The node fetches chunks from all peers that make the offer, one at a time from each and at most
//! 4 at a time in total, and checks each chunk's length and digest. A chunk that does not match is
//! requested from another peer. If the chunks are incomplete after 30 s, the node tries the next
//! offer, and in the next round every offer gets twice the time.

use std::collections::VecDeque;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use ganglion_storage::{Partial, SnapshotFiles, StoreError};
use ganglion_types::proto::request::Request;
use ganglion_types::proto::response::Response;
use ganglion_types::{Canonical as _, Hotkey, Snapshot};
use ganglion_types::{inject, proto};

use super::progress::Progress;
use super::{BadOffer, Offers, Surroundings, ask};

/// Maximum concurrent chunk requests, one per peer. With 8 MiB responses, at most 32 MiB await
/// verification.
const CONCURRENT_REQUESTS: usize = 4;

/// A partially downloaded snapshot. Every chunk in it has been verified against the header.
pub(super) struct Download {
    header: Snapshot,
    chunks: Vec<Option<Vec<u8>>>,
    file: Partial,
}

/// The number and total size of the chunks that a download has so far.
#[derive(Clone, Copy)]
pub(super) struct Downloaded {
    pub(super) chunks: usize,
    pub(super) bytes: u64,
}

/// The id under which a snapshot's downloaded chunks are stored: the hash of its header.
pub(super) fn snapshot_id(header: &Snapshot) -> [u8; 32] {
    *blake3::hash(&header.to_bytes()).as_bytes()
}

impl Download {
    /// Starts a download, reusing the valid chunks that an earlier attempt stored.
    pub(super) fn resume(files: &SnapshotFiles, header: &Snapshot) -> Result<Self, StoreError> {
        let (file, pieces) = files.resume(&snapshot_id(header))?;
        let mut chunks = vec![None; header.chunks.len()];
        for (number, bytes) in pieces {
            let index = usize::try_from(number).unwrap_or(usize::MAX);
            if header.is_chunk(index, &bytes)
                && let Some(chunk) = chunks.get_mut(index)
            {
                *chunk = Some(bytes);
            }
        }
        Ok(Self { header: header.clone(), chunks, file })
    }

    pub(super) fn downloaded(&self) -> Downloaded {
        let present = self.chunks.iter().flatten();
        let bytes = present.clone().map(|chunk| chunk.len() as u64).sum();
        Downloaded { chunks: present.count(), bytes }
    }

    fn missing(&self) -> VecDeque<usize> {
        let missing = self.chunks.iter().enumerate().filter(|(_, chunk)| chunk.is_none());
        missing.map(|(index, _)| index).collect()
    }

    /// Stores a chunk. A failed write is harmless: the chunk is only downloaded again after a
    /// restart.
    fn store(&mut self, index: usize, bytes: Vec<u8>) {
        let number = u32::try_from(index).unwrap_or(u32::MAX);
        if let Err(error) = self.file.keep(number, &bytes) {
            tracing::debug!(%error, "a chunk is kept in memory only");
        }
        if let Some(chunk) = self.chunks.get_mut(index) {
            *chunk = Some(bytes);
        }
    }

    /// All chunks, if none is missing.
    pub(super) fn into_complete(self) -> Option<Vec<Vec<u8>>> {
        self.chunks.into_iter().collect()
    }
}

/// Downloads the missing chunks. A peer that does not return the requested chunk is dropped, and
/// another peer is asked. Returns when no chunk is missing, no peer is left, or the time limit
/// passes.
pub(super) async fn fetch(
    env: &impl Surroundings,
    offering: &mut Offers,
    download: &mut Download,
    progress: &mut Progress,
) {
    let mut missing = download.missing();
    let mut idle: VecDeque<Hotkey> = offering.of(&download.header).into();
    let mut in_flight = FuturesUnordered::new();
    let began = env.elapsed();

    loop {
        // A peer is idle again only after it has answered, so each has at most one request.
        while in_flight.len() < CONCURRENT_REQUESTS && !missing.is_empty() && !idle.is_empty() {
            let (Some(index), Some(peer)) = (missing.pop_front(), idle.pop_front()) else { break };
            let epoch = download.header.epoch.get();
            let number = u32::try_from(index).unwrap_or(u32::MAX);
            let request = Request::Chunk(proto::ChunkRequest { epoch, index: number });
            in_flight.push(async move { (peer, index, ask(env, peer, request).await) });
        }

        let Some((peer, index, answer)) = in_flight.next().await else { return };
        match verify_chunk(&download.header, index, answer) {
            Ok(bytes) => {
                download.store(index, bytes);
                idle.push_back(peer);
                progress.chunks(env, download.downloaded());
            }
            Err(error) => {
                missing.push_front(index);
                offering.drop_peer(env, peer, &error);
            }
        }

        let is_late = env.elapsed() - began >= offering.chunks_time_limit;
        if is_late && !download.missing().is_empty() {
            offering.chunks_timed_out = true;
            return offering.drop_offering_peers(env, &download.header, &BadOffer::Slow);
        }
    }
}

fn verify_chunk(
    header: &Snapshot,
    index: usize,
    answer: Result<Response, BadOffer>,
) -> Result<Vec<u8>, BadOffer> {
    let Response::Chunk(chunk) = answer? else { return Err(BadOffer::Empty) };
    if header.is_chunk(index, &chunk.bytes) {
        return Ok(chunk.bytes);
    }
    if chunk.bytes.is_empty() {
        return Err(BadOffer::Empty);
    }
    inject!(Bug::ChunkUnverified, return Ok(chunk.bytes));
    Err(BadOffer::Chunk(index))
}
