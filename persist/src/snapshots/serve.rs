//! Answers peers' requests for snapshots and the certified cuts that lead to them.

use ganglion_storage::Reader;
use ganglion_types::proto::{self, response::Response};
use ganglion_types::{Canonical as _, Snapshot, limits};
use prost::Message as _;

use super::PARTS_BEFORE_CHUNKS;

/// Refusal code meaning that this node does not store the requested epoch's items.
pub const PRUNED: u32 = ganglion_types::refused::PRUNED;

/// Decodes a bundle; `None` unless it has all items of its cut, so that a peer can execute it.
fn complete_bundle(bundle: &[u8]) -> Option<proto::EpochBundle> {
    let bundle = proto::EpochBundle::decode(bundle).ok()?;
    let named = bundle.cut.as_ref()?.items.len();
    (bundle.items.len() == named).then_some(bundle)
}

/// The oldest epoch that this node can serve with its items.
#[must_use]
pub fn oldest(reader: &Reader) -> u64 {
    reader.complete_from().unwrap_or(1)
}

/// Serves consecutive epochs with their items, or a `PRUNED` refusal if those items are not stored.
pub(crate) fn epochs(reader: &Reader, asked: &proto::EpochsRequest) -> Response {
    let max = usize::try_from(asked.max).unwrap_or(usize::MAX).min(limits::RESPONSE_EPOCHS);
    let oldest = oldest(reader);
    let last = reader.certified().map_or(0, |(_, last)| last);
    // The epochs before a damaged record still have their items.
    if asked.from < reader.items_logged_from().unwrap_or(1) && asked.from <= last {
        let reason = format!(
            "epochs before {oldest} are not kept here with their items; archive nodes have them"
        );
        return Response::Refused(proto::Refused { code: PRUNED, reason });
    }

    let mut epochs = Vec::new();
    let mut bytes = 0;
    for epoch in (asked.from..).take(max) {
        let Ok(Some(bundle)) = reader.bundle(epoch) else { break };
        bytes += bundle.len();
        // The first epoch is sent whatever its size, or a peer could never get past it.
        if bytes > limits::RESPONSE_ITEMS_BYTES && !epochs.is_empty() {
            break;
        }
        let Some(bundle) = complete_bundle(&bundle) else { break };
        epochs.push(bundle);
    }
    Response::Epochs(proto::Epochs { epochs })
}

/// Serves the headers of the newest snapshots.
pub(crate) fn snapshots(reader: &Reader) -> Response {
    let files = reader.snapshots();
    let epochs = files.epochs().unwrap_or_default();
    let headers = epochs.into_iter().rev().filter_map(|epoch| {
        let header = files.part(epoch, 0).ok()??;
        Some(Snapshot::from_bytes(&header, limits::RPC_BYTES).ok()?.to_proto())
    });
    let snapshots = headers.take(limits::RESPONSE_SNAPSHOTS).collect();
    Response::Snapshots(proto::Snapshots { snapshots })
}

/// Serves one chunk of a snapshot. The response is empty if the chunk is not available.
pub(crate) fn chunk(reader: &Reader, asked: &proto::ChunkRequest) -> Response {
    let index = usize::try_from(asked.index).unwrap_or(usize::MAX);
    let part = index.saturating_add(PARTS_BEFORE_CHUNKS);
    let bytes = reader.snapshots().part(asked.epoch, part).ok().flatten();
    Response::Chunk(proto::Chunk { bytes: bytes.unwrap_or_default() })
}

/// Serves certified cuts without their items. A cut includes its committee only if that differs
/// from the previous cut's in the response.
pub(crate) fn cuts(reader: &Reader, asked: &proto::CutsRequest) -> Response {
    let max = usize::try_from(asked.max).unwrap_or(usize::MAX).min(limits::RESPONSE_CUTS);
    let mut cuts = Vec::new();
    let mut bytes = 0;
    let mut last_committee = Vec::new();
    for epoch in (asked.from..).take(max) {
        let Some((certified, committee)) = certified(reader, epoch, &last_committee) else { break };
        bytes += certified.encoded_len();
        if bytes > limits::RESPONSE_ITEMS_BYTES && !cuts.is_empty() {
            break;
        }
        last_committee = committee;
        cuts.push(certified);
    }
    Response::Cuts(proto::Cuts { cuts })
}

fn certified(reader: &Reader, epoch: u64, last: &[u8]) -> Option<(proto::CertifiedCut, Vec<u8>)> {
    let cut = proto::Cut::decode(reader.cut(epoch).ok()??.as_slice()).ok()?;
    let certificate = reader.certificate(epoch).ok()?;
    let certificate =
        certificate.and_then(|bytes| proto::Certificate::decode(bytes.as_slice()).ok());

    let committee = reader.committee_of_epoch(epoch).ok()?;
    // Stop at an unknown committee, since the peer could not verify this cut or later ones. The
    // first epoch of a run is exempt: a peer that asks for it trusts it as a checkpoint, or has the
    // manifest.
    if committee.is_none() && reader.run_start(epoch).is_some_and(|first| epoch > first) {
        return None;
    }

    let committee = committee.unwrap_or_default();
    let changed = if committee == last {
        None
    } else {
        proto::CommitteeMembers::decode(committee.as_slice()).ok()
    };
    Some((proto::CertifiedCut { cut: Some(cut), certificate, committee: changed }, committee))
}
