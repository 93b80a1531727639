//! The model with real bundles, whose cuts, certificates and items the store reads from the certificate log.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_storage::{EpochCommit, OpenError, Reader, Recovered, Store};
use ganglion_types::proto;
use prost::Message as _;

use crate::model::{self, SUBNET};

pub(crate) const DIR: &str = "/node";
pub(crate) const FILE_EPOCHS: u64 = 8;
/// Enough rows for several blocks.
pub(crate) const UIDS: u16 = 40;

pub(crate) fn open(disk: &FaultyDisk) -> Result<(Store, Recovered), OpenError> {
    Store::open_with_segments(Arc::new(disk.clone()), Path::new(DIR), SUBNET, None, FILE_EPOCHS)
}

pub(crate) fn path(name: &str) -> PathBuf {
    Path::new(DIR).join(name)
}

pub(crate) fn results_file(first: u64) -> PathBuf {
    path(&format!("results/{first:020}.log"))
}

pub(crate) fn committee(epoch: u64) -> proto::CommitteeMembers {
    let member = proto::CommitteeMember { hotkey: vec![1; 32], stake: epoch };
    proto::CommitteeMembers { members: vec![member] }
}

pub(crate) fn committee_root(epoch: u64) -> [u8; 32] {
    model::item_id(epoch, 200)
}

fn bundle(epoch: u64) -> proto::EpochBundle {
    let cut = proto::Cut {
        epoch,
        items: (0..3).map(|number| model::item_id(epoch, number).to_vec()).collect(),
        next_committee_root: committee_root(epoch + 1).to_vec(),
        ..proto::Cut::default()
    };
    let item = |number| proto::Item { body: model::item(epoch, number), ..proto::Item::default() };
    proto::EpochBundle {
        cut: Some(cut),
        certificate: Some(proto::Certificate { epoch, ..proto::Certificate::default() }),
        items: (0..3).map(item).collect(),
    }
}

pub(crate) fn certified(epoch: u64) -> Vec<u8> {
    let proto::EpochBundle { cut, certificate, .. } = bundle(epoch);
    proto::CertifiedCut { cut, certificate, committee: Some(committee(epoch)) }.encode_to_vec()
}

pub(crate) fn commit(epoch: u64) -> EpochCommit {
    let bundle = bundle(epoch);
    let items = (0..).zip(&bundle.items);
    EpochCommit {
        bundle: bundle.encode_to_vec(),
        items: items.map(|(at, item)| (model::item_id(epoch, at), item.encode_to_vec())).collect(),
        cut: bundle.cut.unwrap().encode_to_vec(),
        certificate: bundle.certificate.unwrap().encode_to_vec(),
        results: (0..UIDS).map(|uid| (uid * 3, model::result(epoch, uid).repeat(12))).collect(),
        next_committee: committee(epoch + 1).encode_to_vec(),
        ..model::commit(epoch)
    }
}

/// A store that has applied `epochs`, and whose log has no items through `compacted`.
pub(crate) fn aged(epochs: u64, compacted: u64) -> (FaultyDisk, Store) {
    let disk = FaultyDisk::new();
    Store::init_on(Arc::new(disk.clone()), Path::new(DIR), SUBNET).unwrap();
    let (mut store, _) = open(&disk).unwrap();
    store.commit_genesis(b"genesis".to_vec(), model::genesis()).unwrap();
    store.commit_epochs((1..=epochs).map(commit).collect()).unwrap();
    compact(&store, compacted);
    (disk, store)
}

pub(crate) fn compact(store: &Store, through: u64) {
    while store.compactor().compact(through, |epoch, _| Some(certified(epoch))).unwrap().is_some() {
    }
}

/// Compares all applied epochs with the model. Epochs for which `is_gone` is true must have no
/// results.
pub(crate) fn compare(reader: &Reader, is_gone: impl Fn(u64) -> bool) {
    let applied = reader.applied().unwrap().unwrap();
    assert_eq!(reader.state_rows(3, None, 100).unwrap(), model::ledger(applied));
    assert_eq!(reader.cut(0).unwrap(), Some(b"genesis".to_vec()));
    assert_eq!(reader.cut(applied + 1).unwrap(), None);
    assert_eq!(reader.results(applied + 1).unwrap(), None);
    assert_eq!(reader.result(applied + 1, 0).unwrap(), None);
    for epoch in (1..=applied).rev() {
        let EpochCommit { cut, certificate, mut results, items, next_committee, .. } =
            commit(epoch);
        assert_eq!(reader.cut(epoch).unwrap(), Some(cut));
        assert_eq!(reader.certificate(epoch).unwrap(), Some(certificate));
        assert_eq!(reader.committee_of_epoch(epoch + 1).unwrap(), Some(next_committee), "{epoch}");
        if is_gone(epoch) {
            results.clear();
        }
        let last = results.last().map(|(_, row)| row.clone());
        assert_eq!(reader.result(epoch, (UIDS - 1) * 3).unwrap(), last, "{epoch}");
        assert_eq!(reader.results(epoch).unwrap(), Some(results), "{epoch}");
        let has_items = reader.complete_from().is_some_and(|from| epoch >= from);
        for (id, item) in items {
            assert_eq!(reader.item(&id).unwrap(), has_items.then_some((epoch, item)), "{epoch}");
        }
    }
}
