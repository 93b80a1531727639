//! Round format 1 payloads that are too large to send inline. They are kept in memory by digest,
//! fetched from the peer that referenced them, and verified against the digest.

mod groups;

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_base::lock;
use ganglion_types::{Digest, Hotkey, Payload, limits, proto};
use ganglion_worker::protocol::PAYLOAD_BYTES_MAX;
use tokio::time::{Instant, sleep};

use super::bundles::{Bundles, KeptAnswers, Spool};

pub(crate) use self::groups::BatchReader;

/// Maximum total size of the cached blobs. The oldest blob is evicted first.
const BYTES_MAX: usize = 64 * 1024 * 1024;
/// Timeout for the request for one part of a blob.
const PART_LIMIT: Duration = Duration::from_secs(5);
/// Delay before a failed request is retried.
const RETRY: Duration = Duration::from_millis(100);
/// Size of a blob reference (digest and size) in an item. A payload that is no larger than this is
/// always sent inline.
const REFERENCE_BYTES: usize = 38;

/// In-memory cache of this node's own and fetched blobs, together with its bundles. Clones share
/// the same storage.
#[derive(Clone, Debug, Default)]
pub struct Blobs {
    inner: Arc<Mutex<Inner>>,
    pub(crate) bundles: Bundles,
    /// `None` without a data directory.
    pub(crate) kept: Option<KeptAnswers>,
}

#[derive(Debug, Default)]
struct Inner {
    blobs: BTreeMap<Digest, Arc<[u8]>>,
    order: VecDeque<Digest>,
    bytes: usize,
}

/// An error from wrapping or fetching a payload.
#[derive(Debug, thiserror::Error)]
pub enum BlobError {
    /// The payload exceeds the size limit.
    #[error("blob of {size} bytes exceeds the limit of {limit}")]
    TooLarge {
        /// The payload's size in bytes.
        size: u64,
        /// The limit in bytes.
        limit: usize,
    },
    /// The peer did not respond, or its response was unusable.
    #[error("cannot fetch blob {digest} from the peer: {reason}")]
    NotGiven {
        /// The blob's digest.
        digest: Digest,
        /// The reason for the failure.
        reason: String,
    },
    /// The fetched bytes do not hash to the blob's digest.
    #[error("the data from the peer does not match blob {digest}")]
    Forged {
        /// The expected digest.
        digest: Digest,
    },
}

impl Blobs {
    /// Creates an empty cache whose bundles spill to `dir` instead of the system's temporary
    /// directory.
    #[must_use]
    pub fn spooled_in(dir: &Path) -> Self {
        Self {
            inner: Arc::default(),
            bundles: Bundles::new(Spool::new(dir.to_owned())),
            kept: Some(KeptAnswers::new(dir)),
        }
    }

    /// Converts `bytes` to a payload. Up to `inline` bytes are sent inline; anything larger is
    /// cached as a blob and referenced by digest.
    ///
    /// # Errors
    /// Returns [`BlobError::TooLarge`] if `bytes` exceeds the blob size limit.
    pub fn wrap(&self, bytes: Vec<u8>, inline: usize) -> Result<Payload, BlobError> {
        if bytes.len() <= inline.clamp(REFERENCE_BYTES, limits::INLINE_BYTES) {
            return Ok(Payload::Inline(bytes));
        }
        let size = bytes.len() as u64;
        if bytes.len() > limits::BLOB_BYTES {
            return Err(BlobError::TooLarge { size, limit: limits::BLOB_BYTES });
        }
        let digest = Digest::new(*blake3::hash(&bytes).as_bytes());
        self.keep(digest, bytes.into());
        Ok(Payload::Blob { digest, size })
    }

    /// Returns the payload of `task` from the cache, or else reads and caches it.
    pub(crate) async fn read_cached(
        &self,
        reader: &BatchReader<'_>,
        task: usize,
        digest: Digest,
    ) -> Result<Vec<u8>, BlobError> {
        if let Some(bytes) = self.get(&digest) {
            return Ok(bytes.to_vec());
        }
        let bytes = reader.read(task).await?;
        self.keep(digest, bytes.clone().into());
        Ok(bytes)
    }

    /// Concatenates the blobs with these digests, until one is missing or a part is full.
    fn group(&self, digests: &[[u8; 32]]) -> proto::BlobPart {
        let mut bytes = Vec::new();
        for digest in digests.iter().take(groups::DIGESTS_MAX) {
            match self.get(&Digest::new(*digest)) {
                Some(blob) if bytes.len() + blob.len() <= limits::BLOB_PART_BYTES => {
                    bytes.extend_from_slice(&blob);
                }
                _ => break,
            }
        }
        proto::BlobPart { size: bytes.len() as u64, bytes }
    }

    /// Answers a peer's request for part of a blob, or for several small blobs. The response has
    /// size 0 if the blob is not cached.
    #[must_use]
    pub fn part(&self, request: &proto::BlobRequest) -> proto::BlobPart {
        if let (digests @ [_, _, ..], []) = request.digest.as_chunks() {
            return self.group(digests);
        }
        let blob = Digest::from_slice(&request.digest).and_then(|digest| self.get(&digest));
        let Some(blob) = blob else { return proto::BlobPart { bytes: Vec::new(), size: 0 } };
        let from = usize::try_from(request.offset).unwrap_or(usize::MAX).min(blob.len());
        let to = from.saturating_add(limits::BLOB_PART_BYTES).min(blob.len());
        proto::BlobPart { bytes: blob[from..to].to_vec(), size: blob.len() as u64 }
    }

    fn get(&self, digest: &Digest) -> Option<Arc<[u8]>> {
        let inner = lock(&self.inner);
        inner.blobs.get(digest).cloned()
    }

    fn keep(&self, digest: Digest, bytes: Arc<[u8]>) {
        let mut inner = lock(&self.inner);
        inner.bytes += bytes.len();
        if let Some(same) = inner.blobs.insert(digest, bytes) {
            inner.bytes -= same.len();
        } else {
            inner.order.push_back(digest);
        }
        while inner.bytes > BYTES_MAX {
            let Some(oldest) = inner.order.pop_front() else { return };
            if let Some(gone) = inner.blobs.remove(&oldest) {
                inner.bytes -= gone.len();
            }
        }
    }
}

/// Returns a payload's bytes without caching them, so that a validator's inputs cannot evict the
/// answers that a miner has yet to serve.
async fn read_once(
    payload: &Payload,
    peer: Hotkey,
    network: &ganglion_p2p::Handle,
    deadline: Instant,
) -> Result<Vec<u8>, BlobError> {
    match payload {
        Payload::Inline(bytes) => Ok(bytes.clone()),
        Payload::Blob { digest, size } => fetch(*digest, *size, peer, network, deadline).await,
        Payload::Bundle { digest, .. } => {
            Err(BlobError::NotGiven { digest: *digest, reason: "it is a bundle".into() })
        }
    }
}

async fn fetch(
    digest: Digest,
    size: u64,
    peer: Hotkey,
    network: &ganglion_p2p::Handle,
    deadline: Instant,
) -> Result<Vec<u8>, BlobError> {
    let unavailable = |reason: String| BlobError::NotGiven { digest, reason };
    let limit = PAYLOAD_BYTES_MAX;
    let fits = usize::try_from(size).ok().filter(|size| *size <= limit);
    let size = fits.ok_or(BlobError::TooLarge { size, limit })?;

    let mut bytes = Vec::new();
    while bytes.len() < size {
        let request =
            proto::BlobRequest { digest: digest.as_bytes().to_vec(), offset: bytes.len() as u64 };
        let part = ask_for_part(&request, peer, network, deadline).await;
        let part = part.map_err(|error| unavailable(error.to_string()))?;
        if part.is_empty() {
            return Err(unavailable("the peer does not have it".into()));
        }
        // Short parts are rejected. The timeout applies per part, so a peer that sent one byte at a
        // time could otherwise stall the fetch for hours.
        if part.len() != limits::BLOB_PART_BYTES.min(size - bytes.len()) {
            return Err(unavailable("a part has the wrong size".into()));
        }
        bytes.extend_from_slice(&part);
    }

    if Digest::new(*blake3::hash(&bytes).as_bytes()) == digest {
        Ok(bytes)
    } else {
        Err(BlobError::Forged { digest })
    }
}

/// Sends a request until it is answered or `deadline` is near.
async fn ask_for_part(
    request: &proto::BlobRequest,
    peer: Hotkey,
    network: &ganglion_p2p::Handle,
    deadline: Instant,
) -> Result<Vec<u8>, ganglion_p2p::RequestError> {
    loop {
        let request = Some(proto::request::Request::Blob(request.clone()));
        match network.ask(peer, proto::Request { request }, PART_LIMIT).await {
            Ok(proto::Response { response: Some(proto::response::Response::Blob(part)) }) => {
                return Ok(part.bytes);
            }
            Ok(_) => return Ok(Vec::new()),
            Err(_) if Instant::now() + RETRY < deadline => sleep(RETRY).await,
            Err(error) => return Err(error),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_payloads_are_inline_and_large_ones_are_served_in_parts() {
        let blobs = Blobs::default();
        assert_eq!(blobs.wrap(vec![1; 10], 10).unwrap(), Payload::Inline(vec![1; 10]));
        let large = vec![7; limits::BLOB_PART_BYTES + 5];
        let Payload::Blob { digest, size } = blobs.wrap(large.clone(), usize::MAX).unwrap() else {
            panic!("expected a blob");
        };
        let mut got = Vec::new();
        while got.len() < size as usize {
            let request =
                proto::BlobRequest { digest: digest.as_bytes().to_vec(), offset: got.len() as u64 };
            let part = blobs.part(&request);
            assert_eq!(part.size, size);
            got.extend(part.bytes);
        }
        assert_eq!(got, large);
        assert!(blobs.wrap(vec![0; limits::BLOB_BYTES + 1], usize::MAX).is_err());
    }

    #[test]
    fn evicts_the_oldest_blob_when_the_cache_is_full() {
        let blobs = Blobs::default();
        let blob = |byte: u8| vec![byte; limits::BLOB_BYTES];
        let many = BYTES_MAX / limits::BLOB_BYTES;
        let payloads: Vec<Payload> =
            (0..=many).map(|n| blobs.wrap(blob(n as u8), usize::MAX).unwrap()).collect();
        let held = |payload: &Payload| blobs.get(&payload.digest()).is_some();
        assert!(!held(&payloads[0]));
        assert!(payloads[1..].iter().all(held));
    }
}
