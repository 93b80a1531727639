//! Fetches a package's archive from the home directory or from peers, and serves it to any peer.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use ganglion_base::files;
use ganglion_config::package::saved_archive;
use ganglion_config::settings::Config;
use ganglion_p2p::RequestError;
use ganglion_package::{AllowList, Packed, index_of, parts};
use ganglion_types::package::PackageId;
use ganglion_types::submission::SubmissionIndex;
use ganglion_types::{Digest, Hotkey, proto};
use tokio::time::{Instant, sleep};

use super::{LOG, Packages};
use crate::competition::submissions::{AppendError, Entry, Store, TransferLimits, blocking};

const REQUEST_TIME: Duration = Duration::from_secs(10);
/// Limits on downloading from one peer before moving to the next, so that a slow peer cannot stall
/// the transfer.
const PEER_LIMITS: TransferLimits =
    TransferLimits { window: 2, parts_max: usize::MAX, time: Duration::from_secs(10) };
/// Number of validators asked in one pass. `OTHERS_ASKED` other peers are asked too, since they may
/// include the proposer's node.
const VALIDATORS_ASKED: usize = 4;
const OTHERS_ASKED: usize = 12;
/// Pause after a pass without progress. It doubles up to the maximum.
const PAUSE_MIN: Duration = Duration::from_millis(100);
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// Time without progress after which the transfer is reported to the operator as stalled.
const STALLED_AFTER: Duration = Duration::from_secs(60);
/// Maximum number of peers that are skipped for sending wrong bytes. The list is cleared when it is
/// full.
const SKIPPED_MAX: usize = 256;

/// The reason why an archive could not be obtained from a peer or a file.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum TransferError {
    Absent,
    /// The received bytes do not match the digest.
    Mismatch,
    Disk(String),
}

impl From<AppendError> for TransferError {
    fn from(error: AppendError) -> Self {
        match error {
            AppendError::Mismatch(_) => Self::Mismatch,
            AppendError::OutOfOrder(_) => Self::Absent,
            AppendError::Disk(error) => Self::Disk(format!("cannot store it: {error}")),
        }
    }
}

/// Verifies an index from a peer or a file against `id`, and creates its store entry. Blocks on
/// disk I/O.
pub(super) fn accept(
    store: &Store,
    id: PackageId,
    index: Option<SubmissionIndex>,
) -> Result<Arc<Entry>, TransferError> {
    let index =
        index.filter(|index| PackageId::of_index(index) == id).ok_or(TransferError::Mismatch)?;
    Ok(store.insert(id.digest, index).map_err(AppendError::from)?)
}

/// Verifies and reads a package that a node of this machine has fetched.
///
/// # Errors
/// Fails if the node lacks the package or could not use it.
pub fn stored_package(config: &Config, digest: &Digest) -> Result<Packed, String> {
    let entry = Entry::load(&config.data_dir.join(super::ARCHIVES).join(digest.to_hex()));
    let entry = entry.filter(|entry| entry.index.digest() == *digest).inspect(Entry::verify);
    let entry = entry.filter(Entry::is_complete).ok_or("the node does not have it")?;

    let mut archive = Vec::new();
    std::io::copy(&mut entry.reader(), &mut archive).map_err(|error| error.to_string())?;
    let packed = Packed::of_archive(archive)?;
    AllowList::of(config).confines(packed.project.confined).map(|_| packed)
}

impl Packages {
    /// Returns a package's store entry. The index is checked against the digest, because it may
    /// have been loaded from disk.
    pub(super) fn entry(&self, digest: &Digest) -> Option<Arc<Entry>> {
        self.0.store.get(digest).filter(|entry| entry.index.digest() == *digest)
    }

    /// Returns a verified part of the archive, or the encoded index if `part` is `None`.
    pub async fn content(&self, digest: Digest, part: Option<u32>) -> Option<Vec<u8>> {
        let entry = self.entry(&digest)?;
        let Some(number) = part else { return Some(entry.index.to_bytes()) };
        blocking(move || {
            entry.verify();
            entry.read(number).ok().flatten()
        })
        .await
    }

    /// Answers a peer's package request. The content is empty if this node does not have it.
    pub(crate) async fn answer(&self, asked: proto::PackageRequest) -> proto::PackageResponse {
        let mut response = proto::PackageResponse::default();
        if let Ok(digest) = <[u8; 32]>::try_from(asked.digest) {
            let content = self.content(Digest::new(digest), asked.part).await;
            response.content = content.unwrap_or_default();
        }
        response
    }

    /// Fetches the package's archive, retrying until it is completely stored.
    pub(super) async fn fetch(&self, id: PackageId) -> Arc<Entry> {
        let mut pause = PAUSE_MIN;
        let mut progressed = Instant::now();
        let mut skipped = BTreeSet::new();
        loop {
            let this = self.clone();
            let before = self.held_bytes(id);
            let mut disk = blocking(move || this.import(id)).await.err();
            for peer in self.sources(&skipped) {
                if self.held_bytes(id) == id.size {
                    break;
                }
                match self.fetch_from(peer, id).await {
                    Err(TransferError::Mismatch) => {
                        tracing::warn!(target: LOG, %peer, digest = %id.digest, "skipping a peer that sent other bytes than the subnet's package");
                        skipped.insert(peer);
                    }
                    Err(error @ TransferError::Disk(_)) => disk = Some(error),
                    Ok(()) | Err(TransferError::Absent) => {}
                }
            }

            if let Some(entry) = self.entry_of(id).filter(|entry| entry.is_complete()) {
                self.set_transfer_problem(id, None);
                return entry;
            }
            if self.held_bytes(id) > before {
                pause = PAUSE_MIN;
                progressed = Instant::now();
                self.set_transfer_problem(id, None);
                continue;
            }

            let problem = match disk {
                Some(TransferError::Disk(problem)) => Some(problem),
                _ if !skipped.is_empty() => Some(format!(
                    "{} of its peers sent other bytes and are skipped, and no other has sent it",
                    skipped.len()
                )),
                _ if progressed.elapsed() > STALLED_AFTER => Some(
                    "no peer has sent it. Whoever has the project can supply it with `ganglion \
                     package pack DIR --save` on a node's machine"
                        .into(),
                ),
                _ => None,
            };
            if problem.is_some() {
                self.set_transfer_problem(id, problem);
            }

            if skipped.len() >= SKIPPED_MAX {
                skipped.clear();
            }
            sleep(pause).await;
            pause = (pause * 2).min(PAUSE_MAX);
        }
    }

    /// Returns the stored archive, if it has both the digest and the size of `id`.
    fn entry_of(&self, id: PackageId) -> Option<Arc<Entry>> {
        self.entry(&id.digest).filter(|entry| entry.index.size() == id.size)
    }

    pub(super) fn held_bytes(&self, id: PackageId) -> u64 {
        self.entry_of(id).map_or(0, |entry| entry.held())
    }

    fn set_transfer_problem(&self, id: PackageId, problem: Option<String>) {
        self.note(&id.digest, |progress| progress.transfer_problem = problem);
    }

    /// Verifies the archive that an earlier run stored. If that is incomplete, imports the one in
    /// the home directory. Blocks on disk I/O.
    fn import(&self, id: PackageId) -> Result<(), TransferError> {
        if self.entry(&id.digest).inspect(|entry| entry.verify()).is_some_and(|e| e.is_complete()) {
            return Ok(());
        }
        let path = saved_archive(&self.0.home, &id.digest);
        let archive = files::read_bytes(&path, id.size).map_err(|_| TransferError::Absent)?;
        let entry = accept(&self.0.store, id, index_of(&archive))?;
        Ok(parts(&archive).try_for_each(|(number, part)| entry.append(number, part))?)
    }

    /// Returns a random selection of the connected peers, validators first.
    fn sources(&self, skipped: &BTreeSet<Hotkey>) -> Vec<Hotkey> {
        let committee = self.0.view.state().committee();
        let connected = self.0.network.peers().into_iter().filter(|peer| peer.connected);
        let mut peers: Vec<_> = connected.map(|peer| peer.hotkey).collect();
        peers.retain(|peer| !skipped.contains(peer));
        fastrand::shuffle(&mut peers);
        let is_member = |peer: &Hotkey| committee.iter().any(|member| member.hotkey == *peer);
        let (members, others): (Vec<_>, Vec<_>) = peers.into_iter().partition(is_member);
        let members = members.into_iter().take(VALIDATORS_ASKED);
        members.chain(others.into_iter().take(OTHERS_ASKED)).collect()
    }

    async fn fetch_from(&self, peer: Hotkey, id: PackageId) -> Result<(), TransferError> {
        let entry = match self.entry(&id.digest).filter(|entry| entry.index.size() == id.size) {
            Some(entry) => entry,
            None => {
                let this = self.clone();
                let bytes = self.ask(peer, id, None).await?;
                let index = SubmissionIndex::from_bytes(&bytes).ok();
                blocking(move || accept(&this.0.store, id, index)).await?
            }
        };
        PEER_LIMITS.fetch(&entry, |number| self.ask(peer, id, Some(number)), drop).await
    }

    async fn ask(
        &self,
        peer: Hotkey,
        id: PackageId,
        part: Option<u32>,
    ) -> Result<Vec<u8>, TransferError> {
        let asked = proto::PackageRequest { digest: id.digest.as_bytes().to_vec(), part };
        let request = proto::Request { request: Some(asked.into()) };
        let response = self.0.network.ask(peer, request, REQUEST_TIME).await;
        match response.map_err(|_: RequestError| TransferError::Absent)?.response {
            Some(proto::response::Response::Extension(proto::ExtensionResponse {
                package: Some(response),
                ..
            })) if !response.content.is_empty() => Ok(response.content),
            _ => Err(TransferError::Absent),
        }
    }
}
