//! Fetches the small blobs of a batch with few requests. One request each would take 15 s for 1,024
//! tasks, at the rate that a peer allows.

use std::collections::BTreeMap;
use std::sync::Mutex;

use ganglion_base::lock;
use ganglion_p2p::Handle as Network;
use ganglion_types::limits::BLOB_PART_BYTES;
use ganglion_types::{Digest, Hotkey, Payload, proto};
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::{BlobError, ask_for_part, read_once};

/// Maximum number of digests in one request.
pub(super) const DIGESTS_MAX: usize = 1_024;

/// Reads each payload of one peer's batch once, and caches none. A group of blobs is fetched when
/// its first is read.
pub(crate) struct BatchReader<'a> {
    payloads: &'a [Payload],
    peer: Hotkey,
    network: &'a Network,
    deadline: Instant,
    groups: Vec<Group>,
}

/// Consecutive blobs that fit in one response.
#[derive(Default)]
struct Group {
    /// The task, digest and size of each blob.
    blobs: Vec<(usize, Digest, usize)>,
    bytes: usize,
    /// The blobs that arrived and have not been read, by task.
    unread: OnceCell<Mutex<BTreeMap<usize, Vec<u8>>>>,
}

impl<'a> BatchReader<'a> {
    pub(crate) fn new(
        payloads: &'a [Payload],
        peer: Hotkey,
        network: &'a Network,
        deadline: Instant,
    ) -> Self {
        Self { payloads, peer, network, deadline, groups: groups(payloads) }
    }

    /// Returns a task's payload. A blob that its group did not bring is requested alone.
    pub(crate) async fn read(&self, task: usize) -> Result<Vec<u8>, BlobError> {
        let contains =
            |group: &&Group| group.blobs.binary_search_by_key(&task, |blob| blob.0).is_ok();
        if let Some(group) = self.groups.iter().find(contains) {
            let unread = group.unread.get_or_init(|| self.fetch(group)).await;
            if let Some(bytes) = lock(unread).remove(&task) {
                return Ok(bytes);
            }
        }
        read_once(&self.payloads[task], self.peer, self.network, self.deadline).await
    }

    async fn fetch(&self, group: &Group) -> Mutex<BTreeMap<usize, Vec<u8>>> {
        let digest = group.blobs.iter().flat_map(|(_, digest, _)| *digest.as_bytes()).collect();
        let request = proto::BlobRequest { digest, offset: 0 };
        let part = ask_for_part(&request, self.peer, self.network, self.deadline).await;
        Mutex::new(split(group, &part.unwrap_or_default()))
    }
}

fn groups(payloads: &[Payload]) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for (task, payload) in payloads.iter().enumerate() {
        let Payload::Blob { digest, size } = payload else { continue };
        let size = usize::try_from(*size).unwrap_or(usize::MAX);
        if size > BLOB_PART_BYTES / 2 {
            continue;
        }

        let has_room = |group: &Group| {
            group.bytes + size <= BLOB_PART_BYTES && group.blobs.len() < DIGESTS_MAX
        };
        if !groups.last().is_some_and(has_room) {
            groups.push(Group::default());
        }
        if let Some(group) = groups.last_mut() {
            group.blobs.push((task, *digest, size));
            group.bytes += size;
        }
    }

    groups.retain(|group| group.blobs.len() > 1);
    groups
}

/// Returns the blobs of a response that match their digests.
fn split(group: &Group, mut bytes: &[u8]) -> BTreeMap<usize, Vec<u8>> {
    let mut blobs = BTreeMap::new();
    for (task, digest, size) in &group.blobs {
        let Some((blob, rest)) = bytes.split_at_checked(*size) else { break };
        if blake3::hash(blob).as_bytes() == digest.as_bytes() {
            blobs.insert(*task, blob.to_vec());
        }
        bytes = rest;
    }
    blobs
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rounds::blobs::Blobs;

    #[test]
    fn a_thousand_small_blobs_take_two_requests_and_are_verified() {
        let blobs = Blobs::default();
        let content = |task: usize| format!("{task:300}").into_bytes();
        let mut payloads: Vec<_> =
            (0..1_024).map(|task| blobs.wrap(content(task), 0).unwrap()).collect();
        payloads[3] = Payload::Inline(vec![1]);
        payloads[4] = blobs.wrap(vec![1; BLOB_PART_BYTES], 0).unwrap();
        let groups = groups(&payloads);
        assert_eq!(groups.len(), 2);
        let mut received = BTreeMap::new();
        for group in &groups {
            let digest = group.blobs.iter().flat_map(|blob| *blob.1.as_bytes()).collect();
            let mut bytes = blobs.part(&proto::BlobRequest { digest, offset: 0 }).bytes;
            received.extend(split(group, &bytes));
            bytes[0] ^= 1;
            assert_eq!(split(group, &bytes).len(), group.blobs.len() - 1);
            assert!(split(group, &[]).is_empty());
        }
        assert_eq!(received.len(), 1_022);
        assert!(received.iter().all(|(task, bytes)| *bytes == content(*task)));
    }

    #[test]
    fn a_response_to_many_digests_is_at_most_one_part() {
        let blobs = Blobs::default();
        let large = blobs.wrap(vec![1; BLOB_PART_BYTES / 2 + 1], 0).unwrap();
        let digest = large.digest().as_bytes().repeat(DIGESTS_MAX);
        assert!(
            blobs.part(&proto::BlobRequest { digest, offset: 0 }).bytes.len() <= BLOB_PART_BYTES
        );
    }
}
