//! A key that moves to another machine while its subnet runs.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use ganglion_base::pause;
use serde_json::Value;

use crate::support::process::{Node, peer_of};
use crate::support::run::{CommandOutput, Ganglion};

const EPOCH: Duration = Duration::from_secs(3);

/// One of two validators can certify alone. The other's key moves to a new directory mid-epoch. It
/// resumes, and never equivocates.
#[test]
fn key_moved_mid_epoch_does_not_equivocate() {
    let home = Ganglion::new();
    two_validators(&home);
    let (listen, api) = Node::init(&home, "a", "a", &[]);
    let bootnode = format!("{listen}/p2p/{}", peer_of(&home, "a"));
    let first = Node::run(&home, "a", &api, &[]);
    let (_, old_api) = Node::init(&home, "b", "old", &["--bootnode", &bootnode]);
    let old = Node::run(&home, "old", &old_api, &[]);
    first.until_epoch(3);
    let signs = |node: &Node| node.get("/v1/status").is_some_and(|now| now["signing"] == true);
    old.until("the second validator signs", signs);
    // Stop the node at an arbitrary point in the epoch.
    drop(old);
    let history = home.ok(&["keys", "history", "export", "--node", "old"]);
    let moved: Value = serde_json::from_str(&history).unwrap();
    let signed = moved["epoch"].as_u64().unwrap();
    assert!(signed >= 3, "{history}");
    let file = home.file("b.history", &history, 0o600);
    let refused = home.run(&["run", "--node", "old"]);
    assert_eq!(refused.code, 3, "{refused:?}");

    let (_, new_api) = Node::init(&home, "b", "new", &["--bootnode", &bootnode]);
    home.ok(&["keys", "history", "import", "--node", "new", &file]);
    let new = Node::run(&home, "new", &new_api, &[]);
    new.until("it signs on the other machine", signs);
    let since = new.epoch().unwrap();
    // Its agreement log has moved too, so it may continue the epoch that was open.
    assert!(since + 1 >= signed, "it signed after {since}, and had signed at {signed} before");
    let lists = |epoch: u64| first.get(&format!("/v1/epochs/{epoch}")).unwrap()["lists"].clone();
    // The first validator waits only 40 ms for the other's list, so a busy machine misses many.
    first.until("its lists count", |node| {
        (since + 1..=node.epoch().unwrap_or(0)).any(|epoch| lists(epoch) == 2)
    });
    let last = first.epoch().unwrap().max(since + 4);
    first.until_epoch(last);
    new.until_epoch(last);
    assert_no_evidence(&first, last);
    assert_eq!(new.cut(last - 1), first.cut(last - 1));
    let mark = home.json(&["db", "info", "--node", "new"]);
    assert!(mark["watermark"]["epoch"].as_u64().unwrap() > signed, "{mark}");
}

#[test]
fn a_sole_validator_moves() {
    moves_without_a_halt(&["a"]);
}

#[test]
fn one_of_three_equal_validators_moves() {
    moves_without_a_halt(&["a", "b", "c"]);
}

/// The quorum needs validator `a`. It moves six times, at another point of the epoch each time, and
/// from the second time on every step is killed once before it is repeated.
fn moves_without_a_halt(names: &[&str]) {
    let home = Ganglion::new();
    let (others, flags) = equal_validators(&home, names);
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let mut node = Node::run(&home, "a0", &Node::init(&home, "a", "a0", &flags).1, &[]);
    node.until_epoch(2);
    for round in 0..6 {
        let (old, new) = (format!("a{round}"), format!("a{}", round + 1));
        let kills_after = (round > 0).then(|| Duration::from_millis(12) * round);
        pause(EPOCH * round / 5);
        let open = node.epoch().unwrap() + 1;
        end(node, kills_after.is_some());
        let export = ["keys", "history", "export", "--node", &old];
        let file = home.file("a.history", &interrupted(&home, &export, kills_after).out, 0o600);
        let (_, api) = Node::init(&home, "a", &new, &flags);
        interrupted(&home, &["keys", "history", "import", "--node", &new, &file], kills_after);
        if names.len() == 1 {
            // No peer has its epochs.
            home.ok(&["db", "export", "--node", &old, "--out", &format!("{old}.archive")]);
            home.ok(&["db", "import", "--node", &new, &format!("{old}.archive")]);
        }
        if let Some(delay) = kills_after {
            let first = Node::run(&home, &new, &api, &[]);
            pause(delay * 40);
            end(first, true);
        }
        let began = Instant::now();
        node = Node::run(&home, &new, &api, &[]);
        node.until_epoch(open + 1);
        let epochs = began.elapsed().as_secs_f64() / EPOCH.as_secs_f64();
        eprintln!("{} validators, move {round}: two cuts after {epochs:.1} epochs", names.len());
    }
    let last = node.epoch().unwrap() + 2;
    for node in others.iter().chain([&node]) {
        node.until_epoch(last);
        assert_no_evidence(node, last);
    }
}

#[test]
fn a_history_without_its_log_needs_the_command() {
    let home = Ganglion::new();
    let (others, flags) = equal_validators(&home, &["a", "b"]);
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let old = Node::run(&home, "old", &Node::init(&home, "a", "old", &flags).1, &[]);
    old.until_epoch(2);
    let open = old.epoch().unwrap() + 1;
    drop(old);
    std::fs::remove_file(home.path(&format!("home/nodes/old/agreement-{open:020}.log"))).unwrap();
    let history = home.ok(&["keys", "history", "export", "--node", "old"]);
    let file = home.file("a.history", &history, 0o600);
    let (_, api) = Node::init(&home, "a", "new", &flags);
    let imported = home.run(&["keys", "history", "import", "--node", "new", &file]);
    assert!(imported.err.contains("keys history resume"), "{imported:?}");
    let new = Node::run(&home, "new", &api, &[]);
    new.until_epoch(open - 1);
    new.until("status names the command", |_| {
        home.run(&["status", "--node", "new"]).out.contains("keys history resume")
    });
    let unconfirmed = home.run(&["keys", "history", "resume", "--node", "new"]);
    assert!(unconfirmed.code != 0 && unconfirmed.err.contains("slashed"), "{unconfirmed:?}");
    assert_eq!(new.epoch(), Some(open - 1));
    home.ok(&["keys", "history", "resume", "--node", "new", "--yes"]);
    others[0].until_epoch(open + 2);
    assert_no_evidence(&others[0], open + 2);
}

/// Creates a subnet and runs all validators but the first. Returns their nodes and bootnode flags.
fn equal_validators(home: &Ganglion, names: &[&str]) -> (Vec<Node>, Vec<String>) {
    let mut entries = String::new();
    for name in names {
        let coldkey = format!("cold-{name}");
        home.ok(&["keys", "new", "--role", "hotkey", "--name", name, "--no-password"]);
        home.ok(&["keys", "new", "--role", "coldkey", "--name", &coldkey, "--no-password"]);
        let entry = ["subnet", "entry", "--role", "validator", "--stake", "100"];
        entries += &home.ok(&[&entry[..], &["--hotkey", name, "--coldkey", &coldkey]].concat());
    }
    let entries = home.file("entries.toml", &entries, 0o600);
    let length = format!("{}s", EPOCH.as_secs());
    let args = ["subnet", "new", "--name", "s", "--rules", "3", "--genesis-in", "1s"];
    home.ok(&[&args[..], &["--epoch-length", &length, "--participants", &entries]].concat());
    let mut flags = Vec::new();
    let mut nodes = Vec::new();
    for name in &names[1..] {
        let known: Vec<&str> = flags.iter().map(String::as_str).collect();
        let (listen, api) = Node::init(home, name, name, &known);
        nodes.push(Node::run(home, name, &api, &[]));
        flags.extend(["--bootnode".into(), format!("{listen}/p2p/{}", peer_of(home, name))]);
    }
    (nodes, flags)
}

fn end(node: Node, is_killed: bool) {
    if is_killed {
        assert!(
            Command::new("kill").args(["-9", &node.id().to_string()]).status().unwrap().success()
        );
    }
}

/// Starts a command and kills it after a time, and then runs it to its end.
fn interrupted(home: &Ganglion, args: &[&str], kills_after: Option<Duration>) -> CommandOutput {
    if let Some(delay) = kills_after {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ganglion"));
        command.args(args).env("GANGLION_HOME", home.path("home"));
        let mut child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        pause(delay);
        child.kill().unwrap();
        child.wait().unwrap();
    }
    let output = home.run(args);
    // An import that was complete before the kill is refused as not newer.
    assert!(output.code == 0 || output.err.contains("history-not-later"), "{args:?}: {output:?}");
    output
}

fn assert_no_evidence(node: &Node, last: u64) {
    for epoch in 1..=last {
        let kinds = node.get(&format!("/v1/epochs/{epoch}")).unwrap()["item_kinds"].clone();
        assert!(kinds.get("evidence").is_none(), "epoch {epoch}: {kinds}");
    }
}

pub(crate) fn two_validators(home: &Ganglion) {
    for (role, name) in [("hotkey", "a"), ("hotkey", "b"), ("coldkey", "c"), ("coldkey", "d")] {
        home.ok(&["keys", "new", "--role", role, "--name", name, "--no-password"]);
    }
    let entry = |hotkey: &str, coldkey: &str, stake: &str| {
        let entry = ["subnet", "entry", "--role", "validator", "--hotkey", hotkey];
        let more = ["--coldkey", coldkey, "--stake", stake];
        home.file(&format!("{hotkey}.toml"), &home.ok(&[&entry[..], &more[..]].concat()), 0o600)
    };
    let (one, two) = (entry("a", "c", "100"), entry("b", "d", "20"));
    let args = ["subnet", "new", "--name", "s", "--genesis-in", "1s", "--epoch-length", "2s"];
    home.ok(&[&args[..], &["--participants", &one, "--participants", &two]].concat());
}
