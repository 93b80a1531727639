//! Gets rows of the history from the store or from peers, and checks them against a root
//! (`docs/spec/history.md`, section 2).

use std::time::Duration;

use futures::StreamExt as _;
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_persist::snapshots::join::ANSWER;
use ganglion_persist::{Rows, keep_pay};
use ganglion_storage::{Reader, StoreError};
use ganglion_types::history::PayRow;
use ganglion_types::ids::distance;
use ganglion_types::{Coldkey, Hotkey, merkle, proto};
use prost::Message as _;
use tokio::time::Instant;

/// The time for all fetches of one proof or page.
const FETCH_TIME: Duration = Duration::from_secs(40);
const PEERS_AT_ONCE: usize = 4;
/// The most peers that are asked of each group: archives and others, with a uid and without.
const GROUP_MAX: usize = 8;

/// Why rows are not available.
#[derive(Debug, thiserror::Error)]
pub enum RowsError {
    /// Neither the store nor a peer has them.
    #[error("neither this node nor a reachable peer has {}", describe(*.0))]
    Missing(Rows),
    /// The store failed.
    #[error("{0}")]
    Store(#[from] StoreError),
}

fn describe(rows: Rows) -> String {
    match rows {
        Rows::Pay(first) => format!("the totals of the era that starts with epoch {first}"),
        Rows::Epochs { first, end } => {
            format!("the cuts of epochs {first} to {}", end.saturating_sub(1))
        }
        Rows::Result(epoch) => format!("the result of epoch {epoch}"),
    }
}

/// Chooses the peers to ask for old history. Their order is random within each group, so silent ones
/// cannot always come first.
#[must_use]
pub fn history_peers(network: &p2p::Handle, state: &State) -> Vec<Hotkey> {
    let mut origin = [0; 32];
    // Without entropy the order is merely fixed.
    let _ = getrandom::fill(&mut origin);
    let mut peers = network.peers();
    peers.retain(|peer| peer.archive || peer.connected);
    peers.sort_by_key(|peer| (!peer.connected, distance(&Hotkey::new(origin), &peer.hotkey)));
    let group = |peer: &p2p::PeerInfo| (!peer.archive, state.uid_of(&peer.hotkey).is_none());
    peers.sort_by_key(group);
    let groups = peers.chunk_by(|one, other| group(one) == group(other));
    // The groups take turns, because anyone can claim to be an archive.
    let groups: Vec<_> = groups.collect();
    let turn = |at: usize| groups.iter().filter_map(move |group| group.get(at));
    (0..GROUP_MAX).flat_map(turn).map(|peer| peer.hotkey).collect()
}

/// Fetches rows from peers, none of which is trusted.
#[derive(Debug)]
pub struct Fetcher {
    network: p2p::Handle,
    peers: Vec<Hotkey>,
    /// The peer that sent the last rows.
    last_source: Option<Hotkey>,
    deadline: Instant,
}

impl Fetcher {
    /// Starts the time for all its fetches.
    #[must_use]
    pub fn new(network: &p2p::Handle, state: &State) -> Self {
        let deadline = Instant::now() + FETCH_TIME;
        Self {
            network: network.clone(),
            peers: history_peers(network, state),
            last_source: None,
            deadline,
        }
    }

    /// Returns the rows from the first peer whose rows have this Merkle root.
    pub async fn fetch(&mut self, rows: Rows, root: &[u8]) -> Option<Vec<Vec<u8>>> {
        let search = async {
            if let Some(peer) = self.last_source
                && let Ok(Some(found)) =
                    tokio::time::timeout(ANSWER, self.ask(peer, rows, root)).await
            {
                return Some(found);
            }
            let asked =
                futures::stream::iter(self.peers.clone()).map(|peer| self.ask(peer, rows, root));
            asked.buffer_unordered(PEERS_AT_ONCE).filter_map(std::future::ready).next().await
        };
        let (peer, leaves) = tokio::time::timeout_at(self.deadline, search).await.ok()??;
        self.last_source = Some(peer);
        Some(leaves)
    }

    async fn ask(&self, peer: Hotkey, rows: Rows, root: &[u8]) -> Option<(Hotkey, Vec<Vec<u8>>)> {
        let mut leaves = Vec::new();
        for request in rows.requests() {
            let request = proto::Request { request: Some(request) };
            let response = loop {
                match self.network.ask(peer, request.clone(), ANSWER).await {
                    // This node's own limit on requests to one peer.
                    Err(p2p::RequestError::Busy) => tokio::time::sleep(ANSWER / 100).await,
                    answer => break answer.ok()?,
                }
            };
            leaves.extend(rows.in_response(response)?);
        }
        has_root(&leaves, root).then_some((peer, leaves))
    }
}

/// Decodes the verified rows of an era's pay.
pub fn decode_pay(rows: &[Vec<u8>]) -> impl Iterator<Item = (Coldkey, PayRow)> {
    let rows = rows.iter().filter_map(|row| PayRow::decode(row.as_slice()).ok());
    rows.filter_map(|row| Some((Coldkey::from_slice(&row.coldkey)?, row)))
}

fn has_root(leaves: &[Vec<u8>], root: &[u8]) -> bool {
    merkle::root(leaves).as_bytes() == root
}

/// The store, and the peers of a running node.
#[derive(Debug)]
pub struct Sources<'a> {
    /// The node's store.
    pub reader: &'a Reader,
    /// With a fetcher, [`Self::rows`] must run on a blocking thread of the runtime.
    pub fetcher: Option<Fetcher>,
}

impl Sources<'_> {
    /// Returns the rows that have this Merkle root. An era's fetched pay is stored.
    pub fn rows(&mut self, rows: Rows, root: &[u8]) -> Result<Vec<Vec<u8>>, RowsError> {
        let stored = match rows.read(self.reader) {
            Err(StoreError::Damaged { .. }) if self.fetcher.is_some() => Vec::new(),
            stored => stored?.unwrap_or_default(),
        };
        if has_root(&stored, root) {
            return Ok(stored);
        }
        let fetcher = self.fetcher.as_mut().ok_or(RowsError::Missing(rows))?;
        let fetched = tokio::runtime::Handle::current().block_on(fetcher.fetch(rows, root));
        let fetched = fetched.ok_or(RowsError::Missing(rows))?;
        if let Rows::Pay(first) = rows
            && let Err(error) = keep_pay(self.reader, first, fetched.clone())
        {
            tracing::warn!(target: "ganglion::history", %error, "cannot store an era's totals");
        }
        Ok(fetched)
    }
}
