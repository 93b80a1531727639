//! Real nodes that prune their logs, join by milestones, and fetch old rows from each other.

use ganglion_types::Manifest;
use ganglion_types::extensions::Rules;
use serde_json::Value;

use crate::support::epoch_generator::{HistoryOptions, generate_epochs};
use crate::support::idle_subnet::{NodeAddresses, data_dir, home, init_node, slow_subnet};
use crate::support::process::Node;
use crate::support::run::Ganglion;
use crate::support::world::coldkey;

const ERA: u32 = 32;
const LAST: u64 = 448;
const SHORT: [&str; 2] = ["--history-epochs", "256"];

/// Starts the archive `h3`.
fn subnet(snapshot_every: u64) -> (Ganglion, Manifest, Node, NodeAddresses) {
    let mut manifest = slow_subnet(1, 2);
    manifest.hyperparameters.extensions.rules = Rules::V3;
    manifest.hyperparameters.extensions.rewards.era_epochs = ERA;
    let home = home(&manifest);
    let addresses = init_node(&home, "h3", &["--archive", "true", "--prune-log"]);
    let history = HistoryOptions { epochs: LAST, snapshot_every, archive: true };
    generate_epochs(&data_dir(&home, "h3"), &manifest, 1, history);
    let archive = Node::run(&home, "h3", &addresses.api, &[]);
    archive.until_epoch(LAST);
    (home, manifest, archive, addresses)
}

fn start(
    home: &Ganglion,
    name: &str,
    peer: &NodeAddresses,
    flags: &[&str],
) -> (Node, NodeAddresses) {
    let addresses = init_node(home, name, &[&["--bootnode", &peer.bootnode], flags].concat());
    (Node::run(home, name, &addresses.api, &[]), addresses)
}

fn is_pruned(home: &Ganglion, name: &str) -> bool {
    home.json(&["db", "info", "--node", name])["epochs"]["first"] != 1
}

#[test]
fn a_late_node_proves_and_totals_epochs_that_it_never_had() {
    let (home, _, archive, source) = subnet(128);
    let (node, own) = start(&home, "h4", &source, &SHORT);
    node.until_epoch(LAST);
    assert_eq!(node.cut(5), None, "it jumped, because it would not keep that many epochs");

    let statement = |api: &str, more: &[&str]| {
        home.json(
            &[&["earnings", "--from", "genesis", "--pool", "5000", "--api", api], more].concat(),
        )
    };
    let [exact, eras] = [statement(&source.api, &[]), statement(&own.api, &["--eras"])];
    assert_eq!([&eras["period"], &eras["totals"]], [&exact["period"], &exact["totals"]]);
    assert_eq!((&eras["rounded_to_eras"], exact.get("rounded_to_eras")), (&true.into(), None));
    let rao = |value: &Value| value.as_u64().unwrap();
    let [count, same] =
        [&exact, &eras].map(|statement| statement["rows"].as_array().unwrap().len());
    assert!(count >= 2 && count == same, "{exact}");
    for at in 0..count {
        let [exact, eras] = [&exact, &eras].map(|statement| &statement["rows"][at]);
        for column in ["coldkey", "mining_rao", "validating_rao", "delegators_rao"] {
            assert_eq!(eras[column], exact[column]);
        }
        assert!(rao(&eras["pool_rao"]).abs_diff(rao(&exact["pool_rao"])) <= LAST);
    }
    let time =
        |epoch: u64| archive.get(&format!("/v1/epochs/{epoch}/cut")).unwrap()["time"].clone();
    for (from, to, expected) in [(40, 100, [33, 64]), (100, 128, [97, 0]), (128, 129, [97, 32])] {
        let page = node
            .get(&format!("/v1/earnings?eras=true&from_ms={}&to_ms={}", time(from), time(to)))
            .unwrap();
        assert_eq!([&page["period"]["first_epoch"], &page["period"]["epochs"]], expected);
    }

    let prove =
        |more: &[&str]| home.run(&[&["epoch", "prove", "5", "--api", &own.api], more].concat());
    let trusted = format!("{LAST}:{}", archive.cut(LAST).unwrap());
    let verify = |more: &[&str]| {
        let proof = prove(more);
        assert!(proof.code == 0 && proof.out.len() < 8_000, "{proof:?}");
        home.file("proof.json", &proof.out, 0o644);
        home.json(&["verify", "proof.json", "--checkpoint", &trusted])
    };
    assert!(prove(&["h1"]).err.contains("--at latest"));
    assert_eq!(verify(&["h1", "--at", "latest"])["epoch"], 5);
    assert!(home.run(&["verify", "proof.json", "--genesis", "s.toml"]).err.contains("backwards"));
    drop(archive);
    assert!(prove(&["h1", "--at", "latest"]).err.contains("archive"));
    assert_eq!(verify(&[&coldkey(1).to_string(), "--era"])["era"]["last"], ERA);

    let mistyped = format!("{LAST}:{}", "ab".repeat(32));
    for (checkpoint, warns) in [(&trusted, false), (&mistyped, true)] {
        let invite = home.run(&["subnet", "invite", "--api", &own.api, "--checkpoint", checkpoint]);
        assert_eq!((invite.code, invite.err.contains("another cut")), (0, warns), "{invite:?}");
    }

    // A backup is the archive and the file of totals.
    let start = LAST / 128 * 128;
    let checkpoint = format!("{start}:{}", node.cut(start).unwrap());
    drop(node);
    assert!(home.run(&["db", "export", "--node", "h4", "--out", "backup"]).err.contains("`eras`"));
    let restored = init_node(&home, "h5", &[]);
    home.ok(&["db", "import", "--node", "h5", "backup", "--checkpoint", &checkpoint]);
    std::fs::copy(data_dir(&home, "h4").join("eras"), data_dir(&home, "h5").join("eras")).unwrap();
    let node = Node::run(&home, "h5", &restored.api, &[]);
    node.until_epoch(LAST);
    assert_eq!(statement(&restored.api, &["--eras"])["rows"], eras["rows"]);
}

#[test]
fn only_a_new_directory_prunes_by_default_and_newcomers_join_from_it() {
    // Without snapshots at the archive, the others execute every epoch.
    let (home, manifest, archive, source) = subnet(0);
    let old = init_node(&home, "h5", &[&["--bootnode", &source.bootnode][..], &SHORT].concat());
    let history = HistoryOptions { epochs: 8, snapshot_every: 128, archive: false };
    generate_epochs(&data_dir(&home, "h5"), &manifest, 1, history);
    let (node, own) =
        start(&home, "h4", &source, &[&SHORT[..], &["--snapshot-every", "50"]].concat());
    node.until_epoch(LAST);
    let kept = Node::run(&home, "h5", &old.api, &[]);
    kept.until_epoch(LAST);
    node.until("anchors", |node| node.anchored() == LAST);
    // No epoch follows, so only a start brings another pass.
    drop(node);
    let node = Node::run(&home, "h4", &own.api, &[]);
    node.until("a pruned log", |_| is_pruned(&home, "h4"));
    assert!(!is_pruned(&home, "h5") && !is_pruned(&home, "h3"));
    assert_eq!(node.page("/v1/epochs/5").unwrap().0, 410);
    let expired = format!("5:{}", archive.cut(5).unwrap());
    drop((archive, kept));

    let (newcomer, _) = start(&home, "h6", &own, &["--checkpoint", "genesis"]);
    let (late, _) = start(&home, "h7", &own, &["--checkpoint", &expired]);
    newcomer.until_epoch(LAST);
    late.until("the notice", |late| {
        late.get("/v1/status").is_some_and(|status| status.to_string().contains("needs_checkpoint"))
    });

    drop(node);
    home.ok(&["db", "verify", "--node", "h4"]);
    assert!(home.ok(&["recover", "--node", "h4"]).contains("Nothing is wrong"));
    std::fs::write(data_dir(&home, "h4").join("certificates-00000000.log"), "damaged").unwrap();
    home.ok(&["recover", "--node", "h4"]);
    std::fs::remove_dir_all(data_dir(&home, "h4").join("state")).unwrap();
    drop((newcomer, late));
    Node::run(&home, "h4", &own.api, &[]).until_epoch(LAST);
}
