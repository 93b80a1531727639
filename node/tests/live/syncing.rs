//! Synchronisation between archive nodes and pruning nodes over real connections.

use ganglion_storage::Store;
use ganglion_types::Manifest;

use crate::support::epoch_generator::{
    HistoryOptions, continue_epochs, generate_epochs, log_bytes,
};
use crate::support::idle_subnet::{data_dir, home, init_node, slow_subnet};
use crate::support::process::Node;
use crate::support::run::Ganglion;

/// Asserts that the command fails because its epoch was pruned, and names the `oldest` replayable
/// epoch.
fn assert_pruned(home: &Ganglion, args: &[&str], api: &str, oldest: u64) {
    let output = home.run(&[args, &["--api", api]].concat());
    assert_eq!(output.code, 2, "{args:?}: {output:?}");
    let message = format!("the oldest epoch that can be replayed is {oldest}");
    assert!(output.err.contains(&message), "{args:?}: {output:?}");
    assert!(
        output.err.contains("help: Query an archive node, which stores the items"),
        "{args:?}: {output:?}"
    );
}

/// Checks the errors of a node that has pruned the items before epoch 129.
fn old_epochs_are_refused(home: &Ganglion, api: &str) {
    let at = ["--api", api];
    assert_pruned(home, &["epoch", "replay", "100"], api, 129);
    assert_pruned(home, &["epoch", "export", "128"], api, 129);
    assert_pruned(home, &["epoch", "diff", "7", "--with", api], api, 129);
    assert_eq!(home.json(&[&["epoch", "replay", "129"], &at[..]].concat())["holds"], true);
    let shown = home.ok(&[&["epoch", "show", "50"], &at[..]].concat());
    assert!(shown.contains("items        4, no longer kept by this node"), "{shown}");
    for args in [&["epoch", "show", "50", "--explain"][..], &["weights", "--epoch", "50"]] {
        let output = home.run(&[args, &at].concat());
        assert!(
            output.code == 2 && output.err.contains("no longer kept by this node"),
            "{output:?}"
        );
        assert!(
            output.err.contains("help: Query an archive node, which stores the items"),
            "{output:?}"
        );
    }
    // A proof needs no items.
    let proof = home.ok(&[&["epoch", "prove", "50", "h5"], &at[..]].concat());
    let proof = home.file("proof.json", &proof, 0o644);
    home.ok(&["verify", &proof, "--genesis", "s.toml"]);
}

/// A new node whose only peer is pruned reports the missing epochs. It then catches up from an
/// archive node, or joins from a snapshot. Requests for pruned data fail with a hint.
#[test]
fn pruned_epochs_come_from_archive_or_snapshot() {
    const LAST: u64 = 200;
    let mut manifest = slow_subnet(4, 5);
    manifest.hyperparameters.unbonding_epochs = 16;
    let home = home(&manifest);
    let history = HistoryOptions { epochs: LAST, snapshot_every: 64, archive: false };
    let short = init_node(&home, "h0", &[]);
    generate_epochs(&data_dir(&home, "h0"), &manifest, 4, history);
    let boot = ["--bootnode", short.bootnode.as_str()];
    let newcomer = init_node(&home, "h2", &boot);
    let archive = init_node(
        &home,
        "h1",
        &[&["--bootnode", newcomer.bootnode.as_str(), "--archive", "true"], &boot[..]].concat(),
    );
    generate_epochs(
        &data_dir(&home, "h1"),
        &manifest,
        4,
        HistoryOptions { archive: true, ..history },
    );
    let (few, all) = (log_bytes(&data_dir(&home, "h0")), log_bytes(&data_dir(&home, "h1")));
    eprintln!("certificate log: {all} bytes of an archive, {few} of a node that removes items");
    assert!(few < all);

    let mut pruned = Node::run(&home, "h0", &short.api, &[]);
    let follower = Node::run(&home, "h2", &newcomer.api, &["--require-checkpoint"]);
    follower.until("the reason", |node| {
        node.reasons().contains("no connected peer has the items of epoch 1 any more; the oldest available is epoch 129")
    });
    follower.until_logged("Connect to an archive node");
    assert_eq!(follower.epoch(), Some(0));

    old_epochs_are_refused(&home, &short.api);

    let archive_node = Node::run(&home, "h1", &archive.api, &[]);
    follower.until_epoch(LAST);
    assert_eq!(follower.cut(LAST), archive_node.cut(LAST));
    assert!(!follower.reasons().contains("no connected peer"), "{}", follower.reasons());
    let of = ["--api", archive.api.as_str()];
    assert_eq!(home.json(&[&["epoch", "replay", "100"], &of[..]].concat())["holds"], true);
    let peers = home.ok(&["peers", "--api", &newcomer.api]);
    assert!(peers.contains("validator, archive"), "{peers}");

    // Deleted tables are rebuilt from the snapshot and the remaining items, and new nodes can still
    // join from this node.
    let before_rebuild = home.ok(&["epoch", "show", "50", "--api", &short.api]);
    assert!(before_rebuild.contains("paid out"), "{before_rebuild}");
    drop((follower, archive_node));
    drop(pruned);
    let state = data_dir(&home, "h0").join("state");
    std::fs::remove_dir_all(&state).unwrap();
    std::fs::create_dir(&state).unwrap();
    pruned = Node::run(&home, "h0", &short.api, &[]);
    pruned.until_epoch(LAST);
    pruned.until_logged("rebuilt from a snapshot");
    assert_eq!(home.ok(&["epoch", "show", "50", "--api", &short.api]), before_rebuild);
    let joiner = init_node(&home, "h3", &boot);
    let joined = Node::run(&home, "h3", &joiner.api, &["--checkpoint", "genesis"]);
    joined.until_epoch(LAST);
    assert_eq!(joined.cut(LAST), pruned.cut(LAST));
    let api = ["--api", joiner.api.as_str()];
    assert_eq!(home.json(&[&["epoch", "replay", "195"], &api[..]].concat())["holds"], true);
    assert_pruned(&home, &["epoch", "replay", "192"], &joiner.api, 193);
}

fn items_from(home: &Ganglion, hotkey: &str, manifest: &Manifest) -> Option<u64> {
    let subnet = *manifest.subnet_id().as_bytes();
    let (store, _) = Store::open(&data_dir(home, hotkey), subnet).unwrap();
    store.reader().complete_from()
}

/// Items are pruned only if a valid snapshot covers them.
#[test]
fn pruning_requires_valid_snapshot() {
    let mut manifest = slow_subnet(1, 5);
    manifest.hyperparameters.unbonding_epochs = 16;
    let home = home(&manifest);
    let history = HistoryOptions { epochs: 90, snapshot_every: 0, archive: false };
    init_node(&home, "h0", &[]);
    generate_epochs(&data_dir(&home, "h0"), &manifest, 1, history);
    assert_eq!(items_from(&home, "h0", &manifest), Some(1), "without any snapshot");

    // The items up to epoch 64 become prunable in epoch 81. One node's snapshot is corrupted before
    // that.
    for (hotkey, damage, from) in [("h1", true, 1), ("h2", false, 65)] {
        init_node(&home, hotkey, &[]);
        let dir = data_dir(&home, hotkey);
        let state = generate_epochs(
            &dir,
            &manifest,
            1,
            HistoryOptions { epochs: 80, snapshot_every: 64, ..history },
        );
        assert_eq!(items_from(&home, hotkey, &manifest), Some(1));
        if damage {
            let path = dir.join(format!("snapshots/{:020}.snapshot", 64));
            let mut bytes = std::fs::read(&path).unwrap();
            *bytes.last_mut().unwrap() ^= 1;
            std::fs::write(&path, bytes).unwrap();
        }
        let (store, _) = Store::open(&dir, *manifest.subnet_id().as_bytes()).unwrap();
        continue_epochs(store, state, 1, history);
        assert_eq!(items_from(&home, hotkey, &manifest), Some(from), "{hotkey}");
    }
}
