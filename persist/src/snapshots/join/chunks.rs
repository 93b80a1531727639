//! Downloads the chunks of one snapshot from all peers that offer it, each chunk from one peer.

use std::collections::VecDeque;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use ganglion_storage::{Partial, SnapshotFiles, StoreError};
use ganglion_types::injected::{self, Bug};
use ganglion_types::proto::{self, request::Request, response::Response};
use ganglion_types::{Canonical as _, Hotkey, Snapshot};

use super::progress::Progress;
use super::{BadOffer, Peers, Surroundings, ask};

/// Maximum concurrent chunk requests, one per peer. With 8 MiB responses, at most 32 MiB await
/// verification.
const AT_A_TIME: usize = 4;

/// A partially downloaded snapshot. Every chunk in it has been verified against the header.
pub(super) struct Held {
    header: Snapshot,
    chunks: Vec<Option<Vec<u8>>>,
    file: Partial,
}

/// The id under which a snapshot's downloaded chunks are stored: the hash of its header.
pub(super) fn name_of(header: &Snapshot) -> [u8; 32] {
    *blake3::hash(&header.to_bytes()).as_bytes()
}

impl Held {
    /// Starts a download, reusing the valid chunks that an earlier attempt stored.
    pub(super) fn resume(files: &SnapshotFiles, header: &Snapshot) -> Result<Self, StoreError> {
        let (file, pieces) = files.resume(&name_of(header))?;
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

    /// The number and total size of the chunks downloaded so far.
    pub(super) fn have(&self) -> (usize, u64) {
        let here = self.chunks.iter().flatten();
        here.fold((0, 0), |(many, bytes), one| (many + 1, bytes + one.len() as u64))
    }

    fn missing(&self) -> VecDeque<usize> {
        let missing = self.chunks.iter().enumerate().filter(|(_, one)| one.is_none());
        missing.map(|(index, _)| index).collect()
    }

    /// Stores a chunk. A failed write is harmless: the chunk is only downloaded again after a
    /// restart.
    fn keep(&mut self, index: usize, bytes: Vec<u8>) {
        let number = u32::try_from(index).unwrap_or(u32::MAX);
        if let Err(error) = self.file.keep(number, &bytes) {
            tracing::debug!(%error, "a chunk is kept in memory only");
        }
        if let Some(chunk) = self.chunks.get_mut(index) {
            *chunk = Some(bytes);
        }
    }

    /// All chunks, if none is missing.
    pub(super) fn whole(self) -> Option<Vec<Vec<u8>>> {
        self.chunks.into_iter().collect()
    }
}

/// Downloads the missing chunks. A peer that does not return the requested chunk is dropped, and
/// another peer is asked. Returns when no chunk is missing, no peer is left, or the time limit
/// passes.
pub(super) async fn fetch(
    world: &impl Surroundings,
    offering: &mut Peers,
    held: &mut Held,
    progress: &mut Progress,
) {
    let mut missing = held.missing();
    let mut idle: VecDeque<Hotkey> = offering.of(&held.header).into();
    let mut under_way = FuturesUnordered::new();
    let began = world.elapsed();
    loop {
        while under_way.len() < AT_A_TIME && !missing.is_empty() && !idle.is_empty() {
            let (Some(index), Some(peer)) = (missing.pop_front(), idle.pop_front()) else { break };
            let epoch = held.header.epoch.get();
            let number = u32::try_from(index).unwrap_or(u32::MAX);
            let request = Request::Chunk(proto::ChunkRequest { epoch, index: number });
            under_way.push(async move { (peer, index, ask(world, peer, request).await) });
        }
        let Some((peer, index, answer)) = under_way.next().await else { return };
        match judge(&held.header, index, answer) {
            Ok(bytes) => {
                held.keep(index, bytes);
                idle.push_back(peer);
                progress.chunks(world, held.have());
            }
            Err(error) => {
                missing.push_front(index);
                offering.lost(world, peer, &error);
            }
        }
        let is_late = world.elapsed() - began >= offering.chunks_time;
        if is_late && !held.missing().is_empty() {
            offering.chunks_late = true;
            return offering.all_lost(world, &held.header, &BadOffer::Slow);
        }
    }
}

fn judge(
    header: &Snapshot,
    index: usize,
    answer: Result<Response, BadOffer>,
) -> Result<Vec<u8>, BadOffer> {
    match answer? {
        Response::Chunk(chunk) if header.is_chunk(index, &chunk.bytes) => Ok(chunk.bytes),
        Response::Chunk(chunk) if chunk.bytes.is_empty() => Err(BadOffer::Empty),
        Response::Chunk(chunk) if injected::is(Bug::ChunkUnverified) => Ok(chunk.bytes),
        Response::Chunk(_) => Err(BadOffer::Chunk(index)),
        _ => Err(BadOffer::Empty),
    }
}
