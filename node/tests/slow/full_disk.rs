//! A running node whose disk fills up and is later remounted read-only.
//!
//! The test needs its own file system, so it re-runs itself in a mount namespace, which requires
//! root or user namespaces. Otherwise it is skipped, unless `GANGLION_TEST_MOUNT=required` (as in
//! `.ci/run`).

use std::fs;
use std::io::Write as _;
use std::path::Path;
use std::process::{Command, Output};

use crate::key_moves::two_validators;
use crate::support::process::{Node, peer_of};
use crate::support::run::Ganglion;

const INSIDE: &str = "GANGLION_TEST_INSIDE_NAMESPACE";
const NAME: &str = "full_disk::node_pauses_on_unwritable_disk_and_resumes";
/// Number of epochs within which a resumed validator must score again. The test runs it for longer
/// than this before filling the disk.
const SCORED_WITHIN: u64 = 8;

fn unshare(args: &[&str]) -> Option<Output> {
    Command::new("unshare").args(args).output().ok()
}

/// Returns `unshare` flags that permit mounting on this machine.
fn namespace() -> Option<Vec<&'static str>> {
    let candidates = [vec!["--mount"], vec!["--user", "--map-root-user", "--mount"]];
    candidates.into_iter().find(|flags| {
        let tries = [&flags[..], &["mount", "-t", "tmpfs", "tmpfs", "/mnt"]].concat();
        unshare(&tries).is_some_and(|output| output.status.success())
    })
}

#[test]
fn node_pauses_on_unwritable_disk_and_resumes() {
    if std::env::var_os(INSIDE).is_some() {
        return run_on_small_disk();
    }
    let flags = namespace().expect("`unshare --mount` needs root, or user namespaces");
    let this = std::env::current_exe().unwrap();
    let output = Command::new("unshare")
        .args(flags)
        .arg(this)
        .args(["--exact", NAME, "--nocapture", "--test-threads=1"])
        .env(INSIDE, "1")
        .output()
        .unwrap();
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    assert!(output.status.success(), "{}\n{}", text(&output.stdout), text(&output.stderr));
    assert!(text(&output.stdout).contains("1 passed"), "{}", text(&output.stdout));
}

fn mount(args: &[&str]) {
    let output = Command::new("mount").args(args).output().unwrap();
    assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Uses up all free space.
fn fill(path: &Path) {
    let mut file = fs::File::create(path).unwrap();
    let block = vec![1_u8; 1 << 16];
    while file.write_all(&block).is_ok() {}
    while file.write_all(&[1; 512]).is_ok() {}
}

fn gauge(node: &Node, name: &str) -> Option<f64> {
    let page = node.answer("/metrics")?.1;
    let line = page.lines().find(|line| line.starts_with(name))?;
    line.split_whitespace().last()?.parse().ok()
}

/// Asserts that `node` stops signing, reports `why` and still serves its API, while `other` keeps
/// certifying.
fn assert_suspended(node: &Node, other: &Node, why: &str) {
    node.until("the node reports the unwritable disk", |node| {
        node.reasons().contains("disk is not writable")
    });
    let (status, page) = node.page("/readyz").unwrap();
    assert_eq!(status, 503, "{page}");
    assert!(node.reasons().contains(why), "{page}");
    assert_eq!(gauge(node, "ganglion_store_suspended"), Some(1.0));
    node.until_logged("the disk rejects writes");
    let last = other.epoch().unwrap();
    other.until_epoch(last + 2);
    let here = node.epoch().unwrap();
    assert!(here < last + 2, "the node advanced without a writable disk");
    assert_eq!(node.get("/v1/status").unwrap()["signing"], false);
    for epoch in 1..=here {
        let read = node.page(&format!("/v1/epochs/{epoch}"));
        let cut = read.as_ref().and_then(|(_, page)| page["cut"].as_str());
        let log = node.log();
        assert_eq!(cut, other.cut(epoch).as_deref(), "epoch {epoch} of {here}: {read:?}; {log}");
    }
}

/// Creates a subnet with the validators `a` and `b` and the miner `m`.
fn subnet_of_three(home: &Ganglion) {
    two_validators(home);
    home.ok(&["keys", "new", "--role", "hotkey", "--name", "m", "--no-password"]);
    let entry = ["subnet", "entry", "--role", "miner", "--hotkey", "m", "--coldkey", "c"];
    home.file("m.toml", &home.ok(&entry), 0o600);
    fs::remove_file(home.path("s.toml")).unwrap();
    let args = ["subnet", "new", "--name", "s", "--genesis-in", "1s", "--epoch-length", "3s"];
    let participants = ["a.toml", "b.toml", "m.toml"].map(|file| ["--participants", file]);
    home.ok(&[&args[..], &participants.concat()].concat());
}

fn assert_scores_again(node: &Node) {
    let scored = |node: &Node| gauge(node, "ganglion_tasks_scored_total");
    let (before, last) = (scored(node), node.epoch().unwrap() + SCORED_WITHIN);
    let has_scored = |node: &Node| scored(node) > before;
    node.until("scores or epochs", |node| has_scored(node) || node.epoch() > Some(last));
    assert!(has_scored(node), "no score since {before:?}: {}", node.log());
}

fn assert_resumes(node: &Node, other: &Node) {
    node.until("it signs again", |node| {
        node.get("/v1/status").is_some_and(|now| now["signing"] == true)
    });
    let last = other.epoch().unwrap() + 2;
    node.until_epoch(last);
    other.until_epoch(last);
    assert_eq!(node.cut(last), other.cut(last));
    assert_eq!(gauge(node, "ganglion_store_suspended"), Some(0.0));
    let signed = |epoch: u64| other.get(&format!("/v1/epochs/{epoch}")).unwrap()["lists"] == 2;
    node.until("its list counts", |node| (last..=node.epoch().unwrap_or(0)).any(signed));
}

fn assert_doctor_reports(home: &Ganglion, code: &str) {
    let output = home.run(&["doctor", "--node", "b", "--offline", "--json"]);
    for code in [code, "disk-memory", "not-ready"] {
        assert!(output.out.contains(&format!("\"code\": \"{code}\"")), "{code}: {output:?}");
    }
}

fn run_on_small_disk() {
    let home = Ganglion::new();
    subnet_of_three(&home);
    let (listen, api) = Node::init(&home, "a", "a", &[]);
    let bootnode = format!("{listen}/p2p/{}", peer_of(&home, "a"));
    let first = Node::run(&home, "a", &api, &[]);

    let dir = home.path("home/nodes/b");
    fs::create_dir_all(&dir).unwrap();
    let path = dir.display().to_string();
    mount(&["-t", "tmpfs", "-o", "size=48m", "tmpfs", &path]);
    let (_, api) = Node::init(&home, "b", "b", &["--bootnode", &bootnode]);
    let node = Node::run(&home, "b", &api, &[]);
    node.until("it signs", |node| node.get("/v1/status").is_some_and(|now| now["signing"] == true));
    let (_, api) = Node::init(&home, "m", "m", &["--bootnode", &bootnode]);
    let _miner = Node::run(&home, "m", &api, &["--worker", "digits-majority"]);
    node.until_epoch(SCORED_WITHIN + 4);
    assert_scores_again(&node);

    for _ in 0..2 {
        fill(&dir.join("filler"));
        assert_suspended(&node, &first, "No space left on device");
        assert_doctor_reports(&home, "disk-full");
        fs::remove_file(dir.join("filler")).unwrap();
        assert_resumes(&node, &first);
        assert_scores_again(&node);
    }

    // Open files stay writable, but new opens go through the read-only bind mount.
    mount(&["--bind", &path, &path]);
    mount(&["-o", "remount,bind,ro", &path]);
    assert_suspended(&node, &first, "Read-only file system");
    assert_doctor_reports(&home, "read-only");
    assert!(Command::new("umount").arg(&path).status().unwrap().success());
    assert_resumes(&node, &first);

    for epoch in 1..=first.epoch().unwrap() {
        let kinds = first.get(&format!("/v1/epochs/{epoch}")).unwrap()["item_kinds"].clone();
        assert!(kinds.get("evidence").is_none(), "the node equivocated in epoch {epoch}: {kinds}");
    }
    drop(node);
    let found = home.json(&["db", "verify", "--node", "b"]);
    assert_eq!(found["holds"], true, "{found}");
}
