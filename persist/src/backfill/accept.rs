//! Checks what a peer has sent against the store, and keeps the valid part.

use std::ops::RangeInclusive;
use std::sync::Arc;

use ganglion_consensus::certificate::{Committee, verify_certificate};
use ganglion_consensus::ledger::State;
use ganglion_consensus::proof::members_of;
use ganglion_storage::{Logged, Reader, StoreError};
use ganglion_types::history::EpochRow;
use ganglion_types::{
    Canonical as _, Certificate, Cut, Digest, EpochBundle, Item, Manifest, limits, proto,
};
use prost::Message as _;

use crate::committee_of;
use crate::eras::{EpochRows, stored_cut};
use crate::snapshots::join::jump::{Received, chain_of};

fn row_of(rows: &mut EpochRows<'_>, epoch: u64) -> Result<Option<EpochRow>, StoreError> {
    Ok(rows.get(epoch)?.and_then(|row| EpochRow::decode(row.as_slice()).ok()))
}

/// The result roots of the first of these epochs, as far as they are known.
pub(super) fn result_roots(
    reader: &Reader,
    epochs: RangeInclusive<u64>,
) -> Result<Vec<Vec<u8>>, StoreError> {
    let mut rows = EpochRows::new(reader);
    let mut roots = Vec::new();
    for epoch in epochs {
        let Some(row) = row_of(&mut rows, epoch)? else { break };
        roots.push(row.result_root);
    }
    Ok(roots)
}

/// Stores the certified cuts of the first of these epochs, and returns the last one stored.
/// `previous` is what the peer has sent as the cut before them.
pub(super) fn cuts(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    epochs: RangeInclusive<u64>,
    previous: Option<proto::Cut>,
    response: proto::Cuts,
) -> Result<Option<u64>, StoreError> {
    let from = *epochs.start();
    let mut chain = chain_of(response, ganglion_types::Epoch::new(from), epochs.count());

    // A cut that this node knows, or knows the successor of, vouches for all before it.
    let mut rows = EpochRows::new(reader);
    while let Some(last) = chain.last() {
        let epoch = last.cut.epoch.get();
        if row_of(&mut rows, epoch + 1)?.is_some_and(|next| next.prev == last.id.as_bytes())
            || stored_cut(reader, epoch)?.as_ref() == Some(&last.cut)
        {
            break;
        }
        chain.pop();
    }
    let Some(first) = chain.first() else { return Ok(None) };

    // Nodes do not send the first committee, which is in the manifest.
    let genesis = if from == 1 { State::genesis(Arc::clone(manifest)).ok() } else { None };
    let founders = genesis.as_ref().and_then(committee_of);
    let previous = previous.and_then(|cut| Cut::from_proto(cut).ok());
    let previous =
        stored_cut(reader, from - 1)?.or(previous).filter(|cut| cut.id() == first.cut.prev);
    let mut root =
        previous.map(|cut| cut.next_committee_root).or(founders.as_ref().map(Committee::digest));

    let mut records = Vec::new();
    for (at, received) in chain.iter().enumerate() {
        let next = chain.get(at + 1).and_then(|next| next.committee.as_ref());
        let candidates = received.committee.iter().chain(next).chain(&founders);
        let Some(record) = certified(received, root, candidates) else { break };
        records.push((received.cut.epoch.get(), Logged::Cut(record.encode_to_vec())));
        root = Some(received.cut.next_committee_root);
    }

    // A gap stays open until the cut after it has its committee, or nobody would ask for that again.
    if let Some(next) = records.last().map(|(epoch, _)| epoch + 1)
        && reader.logged(next)?.is_some()
        && reader.logged(next - 1)?.is_none()
        && reader.committee_of_epoch(next)?.is_none()
    {
        records.pop();
    }
    reader.backfill().put(&records)?;
    Ok(records.last().map(|(epoch, _)| *epoch))
}

/// Checks a certificate against the committee with the digest `root`. If no cut names that one, as
/// for the oldest cut of any node, a quorum of the next committee must have signed.
fn certified<'a>(
    received: &Received,
    root: Option<Digest>,
    mut candidates: impl Iterator<Item = &'a Committee>,
) -> Option<proto::CertifiedCut> {
    let Received { cut, certificate, .. } = received;
    let wanted = root.unwrap_or(cut.next_committee_root);
    let committee = candidates.find(|committee| committee.digest() == wanted)?;
    verify_certificate(certificate, &cut.subnet, cut.epoch, committee).ok()?;
    Some(proto::CertifiedCut {
        cut: Some(cut.to_proto()),
        certificate: Some(certificate.to_proto()),
        committee: root.map(|_| members_of(committee).to_proto()),
    })
}

/// Stores the items of the first of these epochs, whose cuts the store has. Returns the last.
pub(super) fn items(
    reader: &Reader,
    epochs: RangeInclusive<u64>,
    response: proto::Epochs,
) -> Result<Option<u64>, StoreError> {
    let mut records = Vec::new();
    for (epoch, sent) in epochs.zip(response.epochs) {
        let Ok(EpochBundle { items, .. }) = EpochBundle::from_proto(sent) else { break };
        let certificate = reader.certificate(epoch)?;
        let certificate = certificate
            .and_then(|bytes| Certificate::from_bytes(&bytes, limits::AGREEMENT_BYTES).ok());
        let Some((cut, certificate)) = stored_cut(reader, epoch)?.zip(certificate) else { break };
        if !items.iter().map(Item::id).eq(cut.items.iter().copied())
            || !items.iter().all(Item::verify)
        {
            break;
        }
        records.push((epoch, Logged::Whole(EpochBundle { cut, certificate, items }.to_bytes())));
    }
    reader.backfill().put(&records)?;
    Ok(records.last().map(|(epoch, _)| *epoch))
}
