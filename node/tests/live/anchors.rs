//! Tests of a running node's witness log and fork reports.

use serde_json::Value;

use crate::support::openapi::Document;
use crate::support::process::{Node, add_settings, pair, peer_of, subnet_of_two};
use crate::support::run::Ganglion;

#[test]
fn witness_log_stays_chained_across_restart() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "v", "v", &[]);
    let node = Node::run(&home, "v", &api, &[]);
    node.until("two anchored epochs", |node| node.anchored() >= 2);
    drop(node);
    let node = Node::run(&home, "v", &api, &[]);
    node.until("four anchored epochs", |node| node.anchored() >= 4);
    let entries = node.get("/v1/anchors/entries").unwrap();
    let entries = entries.as_array().unwrap();
    let (mut epoch, mut last_id) = (1, None::<String>);
    for entry in entries {
        assert_eq!(entry["first"], epoch, "{entries:?}");
        epoch = entry["last"].as_u64().unwrap() + 1;
        let bytes = entry["bytes"].as_str().unwrap();
        assert_eq!(bytes.len(), 2 * ganglion_chain::embedded::ENTRY_BYTES);
        assert!(
            last_id.is_none_or(|id| bytes[32..96] == id),
            "each entry links to the previous one"
        );
        last_id = Some(entry["id"].as_str().unwrap().to_owned());
        let cut = node.cut(epoch - 1).unwrap();
        assert_eq!(entry["cut"], cut);
    }
    assert!(epoch > 4);
    let shown = home.ok(&["anchor", "status", "--node", "v"]);
    assert!(shown.contains("embedded:") && shown.contains("rank 0") | shown.contains("final"));
    let found = home.json(&["anchor", "find", "2", "--node", "v"]);
    assert_eq!((&found[0]["truth"], &found[0]["finality"]), (&"same".into(), &"final".into()));
    assert!(home.ok(&["anchor", "list", "--node", "v"]).contains("final"));
    let metrics = node.text("/metrics").unwrap();
    assert!(metrics.contains("ganglion_anchor_lag_epochs "), "{metrics}");
}

/// A worker program may ask to be killed when the thread that started it ends.
#[cfg(target_os = "linux")]
#[test]
fn finding_anchors_ends_no_worker_thread() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "v", "v", &[]);
    let node = Node::run(&home, "v", &api, &[]);
    node.until("an anchored epoch", |node| node.anchored() >= 1);

    // Threads are listed by age, and the runtime starts its workers first.
    let workers = || {
        let threads = std::fs::read_dir(format!("/proc/{}/task", node.id())).unwrap();
        let threads = threads.flatten().map(|thread| thread.path()).filter(|thread| {
            std::fs::read_to_string(thread.join("comm")).is_ok_and(|name| name.starts_with("tokio"))
        });
        threads.take(2).collect::<Vec<_>>()
    };
    let before = workers();
    assert_eq!(before.len(), 2);

    for _ in 0..100 {
        node.get("/v1/anchors/find/1").unwrap();
    }
    node.until_epoch(node.epoch().unwrap() + 2);
    assert_eq!(workers(), before);
}

/// The witness continues its log from an older entry, as after restoring a backup.
#[test]
fn peer_proves_rewritten_witness_log() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (listen, api) = Node::init(&home, "v", "v", &[]);
    let validator = Node::run(&home, "v", &api, &[]);
    let bootnode = format!("{listen}/p2p/{}", peer_of(&home, "v"));
    let (_, api) = Node::init(&home, "m", "m", &["--bootnode", &bootnode]);
    let witness = Node::run(&home, "m", &api, &[]);
    let witness_status = |node: &Node| node.get("/v1/anchors/witnesses").map(|all| all[0].clone());
    let last =
        |node: &Node| witness_status(node).and_then(|status| status["last"].as_u64()).unwrap_or(0);
    validator.until("a copy of three entries", |node| last(node) >= 2);
    let address = pair(&home, "m").hotkey().to_string();
    assert_eq!(witness_status(&validator).unwrap()["hotkey"], address.as_str());
    let entries = |node: &Node, query: &str| {
        let page = node.get(&format!("/v1/anchors/entries{query}")).unwrap();
        page.as_array().unwrap()[..3].to_vec()
    };
    assert_eq!(entries(&validator, &format!("?witness={address}")), entries(&witness, ""));
    let found = home.json(&["anchor", "find", "1", "--node", "v"]);
    assert_eq!(found.as_array().unwrap().len(), 2, "expected entries from both nodes: {found}");
    let document = Document::new(&validator.text("/v1/openapi.json").unwrap());
    for path in ["", "/witnesses", "/entries", "/find/{epoch}"] {
        let path = format!("/v1/anchors{path}");
        let body = validator.text(&path.replace("{epoch}", "1")).unwrap();
        document.check("get", &path, (200, &body));
    }

    drop(witness);
    let log = home.path(&format!("home/nodes/m/anchors/witness-{address}.log"));
    let file = std::fs::File::options().write(true).open(&log).unwrap();
    // The outbox may still hold the removed entries, and would append them again unchanged.
    std::fs::remove_file(log.with_file_name(format!("embedded-{address}.outbox"))).unwrap();
    file.set_len(ganglion_chain::embedded::ENTRY_BYTES as u64).unwrap();
    let _witness = Node::run(&home, "m", &api, &[]);
    validator.until("proof", |node| {
        witness_status(node).is_some_and(|status| status["rewrite"].is_string())
    });
    let proof =
        hex::decode(witness_status(&validator).unwrap()["rewrite"].as_str().unwrap()).unwrap();
    let (one, other) = proof.split_at(ganglion_chain::embedded::ENTRY_BYTES);
    let read = |bytes| ganglion_chain::embedded::Entry::from_bytes(bytes).unwrap();
    assert!(ganglion_chain::embedded::Rewrite::of(&read(one), &read(other)).is_some());
    let shown = home.ok(&["anchor", "witnesses", "--node", "v"]);
    assert!(shown.contains("REWRITTEN"), "{shown}");
    let metrics = validator.text("/metrics").unwrap();
    assert!(metrics.contains("ganglion_anchor_rewrites_total 1"), "{metrics}");
}

/// Running one key twice from genesis certifies two histories. The second node learns of the fork
/// only through `anchor accuse`.
#[test]
fn fork_proof_freezes_node_across_restart() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let prove = |name: &str, file: &str| {
        home.file(file, &home.ok(&["epoch", "prove", "2", "v", "--node", name]), 0o600);
    };
    let (_, api) = Node::init(&home, "v", "one", &[]);
    let one = Node::run(&home, "one", &api, &[]);
    one.until_epoch(3);
    prove("one", "one.json");
    drop(one);
    let (_, api) = Node::init(&home, "v", "two", &[]);
    let two = Node::run(&home, "two", &api, &[]);
    two.until_epoch(3);
    prove("two", "two.json");
    let accuse = |file: &str| home.run(&["anchor", "accuse", file, "--node", "two", "--json"]);

    let own = accuse("two.json");
    assert!(own.code == 2 && own.err.contains("there is no fork"), "{own:?}");
    let text = std::fs::read_to_string(home.path("one.json")).unwrap();
    let mut claim: Value = serde_json::from_str(&text).unwrap();
    for link in claim["links"].as_array_mut().unwrap() {
        link.as_object_mut().unwrap().remove("certificate");
    }
    home.file("claim.json", &claim.to_string(), 0o600);
    let unproven = accuse("claim.json");
    assert!(unproven.code == 2 && unproven.err.contains("no certificate"), "{unproven:?}");
    assert_eq!(accuse("s.toml").code, 2);
    let last = two.epoch().unwrap();
    two.until_epoch(last + 1);

    let found = accuse("one.json");
    assert_eq!(found.code, 0, "{found:?}");
    let found: Value = serde_json::from_str(&found.out).unwrap();
    assert_eq!(found["cuts"].as_array().unwrap().len(), 2, "{found}");
    let frozen = |node: &Node| {
        let status = node.get("/v1/status")?;
        Some(status["forks"][0]["cuts"] == found["cuts"] && status["signing"] == false)
    };
    two.until("the node is frozen", |node| frozen(node) == Some(true));
    let last = two.epoch().unwrap();
    drop(two);
    let two = Node::run(&home, "two", &api, &[]);
    two.until("the node is still frozen", |node| frozen(node) == Some(true));
    assert_eq!(two.epoch(), Some(last));
}

#[test]
fn anchor_route_is_not_found_when_anchoring_is_off() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "v", "v", &[]);
    add_settings(&home, "anchor = \"none\"\n");
    let node = Node::run(&home, "v", &api, &[]);
    node.until_epoch(1);
    assert_eq!(node.page("/v1/anchors").map(|(status, _)| status), Some(404));
}
