//! `history_epochs` on real nodes.

use crate::support::epoch_generator::{HistoryOptions, generate_epochs};
use crate::support::idle_subnet::{data_dir, home, init_node, slow_subnet};
use crate::support::process::Node;
use crate::support::world::hotkey;

const EPOCHS: u64 = 600;

#[test]
fn retention_is_opt_in_and_keeps_certificates() {
    let manifest = slow_subnet(1, 2);
    let home = home(&manifest);
    let archive = init_node(&home, "h3", &["--archive", "true", "--history-epochs", "256"]);
    generate_epochs(
        &data_dir(&home, "h3"),
        &manifest,
        1,
        HistoryOptions { epochs: EPOCHS, snapshot_every: 128, archive: true },
    );
    let old = init_node(&home, "h4", &["--bootnode", &archive.bootnode]);
    generate_epochs(
        &data_dir(&home, "h4"),
        &manifest,
        1,
        HistoryOptions { epochs: 8, snapshot_every: 128, archive: false },
    );
    let limited =
        init_node(&home, "h5", &["--bootnode", &archive.bootnode, "--history-epochs", "256"]);
    let nodes = [("h3", &archive), ("h4", &old), ("h5", &limited)];
    let [archive, old, limited] =
        nodes.map(|(name, addresses)| Node::run(&home, name, &addresses.api, &[]));
    for node in [&archive, &old, &limited] {
        node.until_epoch(EPOCHS);
    }
    let is_marked = |name| data_dir(&home, name).join("local-retention").exists();
    assert_eq!(["h3", "h4", "h5"].map(is_marked), [false, false, true], "only h5 began empty");
    let first_epoch = |node: &Node| node.get("/v1/node").unwrap()["first_epoch"].as_u64().unwrap();
    assert_eq!([&archive, &old].map(first_epoch), [1, 1]);
    assert_eq!(first_epoch(&limited), EPOCHS + 1 - 256);

    for epoch in [1, 2, 64, 200] {
        let [whole, pruned] =
            [&archive, &limited].map(|node| node.get(&format!("/v1/epochs/{epoch}/cut")).unwrap());
        for field in ["cut", "signed_by", "time"] {
            assert_eq!(whole[field], pruned[field], "{field} of epoch {epoch}");
        }
        let status = |node: &Node| node.page(&format!("/v1/epochs/{epoch}")).unwrap().0;
        assert_eq!([&archive, &limited].map(status), [200, 410]);
    }
    let proof = |epoch: u64| format!("/v1/epochs/{epoch}/proof/{}", hotkey(1));
    assert_eq!(limited.page(&proof(200)).unwrap().0, 410);
    assert_eq!(limited.page("/v1/epochs/200/payouts").unwrap().0, 410);
    assert_eq!(
        limited.get(&proof(EPOCHS)),
        archive.get(&proof(EPOCHS)),
        "its cuts lead from genesis"
    );

    drop(limited);
    let verified = home.run(&["db", "verify", "--node", "h5"]);
    assert_eq!(verified.code, 0, "{verified:?}");
}
