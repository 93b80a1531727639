//! What real nodes say while a subnet works, and when its scorer or sandbox fails.

use std::fs;

use serde_json::{Value, json};

use crate::support::process::{Node, peer_of, subnet_of_two_with};
use crate::support::run::Ganglion;

const TASK: [&str; 6] = ["--task", "one", "--batch-size", "1", "--epoch-length", "3s"];
const COMPETITION: &str = r#"
[payout]
leader = true

[competition]
trials = 1
fetch_epochs = 1
work = 10
time_limit = "500ms"
"#;

fn home() -> Ganglion {
    let home = Ganglion::new();
    home.file("health.sh", include_str!("health.sh"), 0o644);
    subnet_of_two_with(&home, &TASK);
    home
}

fn program(home: &Ganglion, role: &str) -> String {
    format!("/bin/sh {} {role} {}", home.path("health.sh").display(), home.path(".").display())
}

/// Returns the node and its address as a bootnode.
fn start(home: &Ganglion, name: &str, flags: &[&str]) -> (Node, String) {
    let worker = program(home, "worker");
    let flags = [&["--worker-command", worker.as_str()], flags].concat();
    let (listen, api) = Node::init(home, name, name, &flags);
    (Node::run(home, name, &api, &[]), format!("{listen}/p2p/{}", peer_of(home, name)))
}

fn until_scoring(node: &Node, group: &str) {
    node.until(group, |node| {
        node.get("/v1/status").is_some_and(|status| status["scoring"][group] == json!([0]))
    });
}

/// A busy machine may spoil a round, so this waits for three epochs without a warning.
fn until_quiet(node: &Node) {
    node.until("quiet epochs", |node| {
        let log = node.log();
        log.rsplit(" WARN ").next().unwrap().matches("round: ").count() > 3
    });
}

#[test]
fn a_validator_that_waits_for_the_first_miner_reports_no_failure() {
    let home = home();
    let alone = "subnet new --name s --force --genesis-in 1s --participants v.toml";
    home.ok(&alone.split(' ').chain(TASK).collect::<Vec<_>>());
    let (validator, _) = start(&home, "v", &[]);
    until_quiet(&validator);

    let metrics = validator.text("/metrics").unwrap();
    assert!(metrics.contains("ganglion_rounds_void_total 0\n"), "{metrics}");
    assert!(metrics.contains(r#"calls_total{method="feedback",result="ok"}"#), "{metrics}");
    assert_eq!(validator.get("/v1/status").unwrap()["scoring"], Value::Null);
}

#[test]
fn a_miner_knows_whether_its_lone_validator_scores_and_stays_ready() {
    let home = home();
    let (validator, bootnode) = start(&home, "v", &[]);
    let (miner, _) = start(&home, "m", &["--bootnode", &bootnode]);
    until_scoring(&miner, "scoring_uids");
    until_quiet(&validator);

    let broken = home.file("broken", "", 0o600);
    until_scoring(&miner, "stopped_uids");
    assert!(home.ok(&["status", "--node", "m"]).contains("The subnet is not scoring"));
    assert!(miner.text("/metrics").unwrap().contains("ganglion_stake_not_scoring_ratio 1\n"));
    assert_eq!(miner.page("/readyz").unwrap().0, 200);
    validator.until_logged("This validator is one of them");

    fs::remove_file(broken).unwrap();
    until_scoring(&miner, "scoring_uids");
}

#[test]
fn a_weigh_without_a_vector_has_stopped_only_while_it_fails() {
    let home = home();
    home.file("weighs", "", 0o600);
    let (validator, bootnode) = start(&home, "v", &[]);
    let (miner, _) = start(&home, "m", &["--bootnode", &bootnode]);
    until_scoring(&miner, "stopped_uids");

    home.file("defers", "", 0o600);
    for node in [&miner, &validator] {
        node.until("the end of the alert", |node| {
            let metrics = node.text("/metrics").unwrap_or_default();
            metrics.contains("ganglion_stake_not_scoring_ratio 0\n")
        });
    }
}

#[test]
fn a_long_outage_of_the_sandbox_is_excused_and_one_in_every_turn_is_not() {
    let home = home();
    let manifest = fs::read_to_string(home.path("s.toml")).unwrap();
    let manifest = manifest.replace("stake_threshold = 0", "stake_threshold = 1");
    home.file("s.toml", &(manifest + COMPETITION), 0o600);
    let sandbox = program(&home, "runner");
    let flags = ["--runner-command", "true", "--sandbox-command", &sandbox];
    let (validator, bootnode) = start(&home, "v", &flags);
    let (miner, _) = start(&home, "m", &["--bootnode", &bootnode]);
    miner.until_epoch(1);
    home.ok(&["submit", "health.sh", "--node", "m"]);
    until_scoring(&validator, "scoring_uids");

    // Entries are private, so these texts need the API token, which the command sends.
    let rounds = || home.ok(&["rounds", "--node", "v", "--limit", "32", "--json"]);
    let is_blamed = |_: &Node| rounds().contains("too many of its turns");
    home.file("cut", "", 0o600);
    validator
        .until("four void epochs", |_| rounds().matches("even without a submission").count() >= 4);
    assert!(!is_blamed(&validator));

    home.file("reboots", "", 0o600);
    validator.until("the last excuse", is_blamed);
    assert!(!validator.text("/v1/rounds?limit=32").unwrap().contains("gpu.example.org"));
}
