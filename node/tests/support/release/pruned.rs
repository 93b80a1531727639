//! Checks of a recorded node whose certificate log is pruned.

use std::fs;

use ganglion_persist::Milestone;
use ganglion_storage::Store;
use ganglion_types::proto;
use prost::Message as _;

use crate::support::process::Node;
use crate::support::release::{Files, Release, assert_none, follower};

const ERA_EPOCHS: u64 = 32;
/// The first epoch that the validator's log still has.
const FIRST_CUT: u64 = 65;

/// Checks that a stopped node has all that remains of the pruned epochs.
pub(crate) fn assert_milestones_and_eras(release: Release, files: &Files, name: &str) {
    let manifest = ganglion::manifest::load(&files.home.path("subnet.toml")).unwrap();
    let dir = files.home.path(&format!("home/nodes/{name}"));
    let (store, _) = Store::open(&dir, *manifest.subnet_id().as_bytes()).unwrap();

    for epoch in [0, 256] {
        let record = store.reader().milestone_file().get(epoch).unwrap().expect("a milestone");
        let cuts = proto::Cuts::decode(record.as_slice()).unwrap();
        let milestone = Milestone::decode_all(cuts).next().expect("matching cuts");
        assert!(milestone.epoch() == epoch && milestone.is_certified(), "{milestone:?}");
    }

    for era in 0..release.last_epoch / ERA_EPOCHS {
        assert!(
            store.reader().era_file().get(era * ERA_EPOCHS + 1).unwrap().is_some(),
            "era {era}"
        );
    }
}

/// Starts a copy of the validator, and checks that it serves its history without a peer.
pub(crate) fn serving(files: &Files, name: &str) -> Node {
    let node = follower(files, name, &[]);
    assert_eq!(node.page(&format!("/v1/epochs/{}/cut", FIRST_CUT - 1)).unwrap().0, 410);
    assert!(node.cut(FIRST_CUT).is_some());
    node
}

/// Returns the files with only the node `restored`, which comes from the backup.
pub(crate) fn restored(release: Release) -> Files {
    let files = Files::unpack(release);
    fs::remove_dir_all(files.home.path("home/nodes")).unwrap();
    for step in release.steps("backup") {
        assert_none(&files.differences(&step));
    }
    files
}
