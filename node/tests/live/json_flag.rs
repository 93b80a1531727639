//! Commands that need a running node or testnet print JSON with `--json`.

use std::io::Read as _;
use std::process::Stdio;

use ganglion::testnet::internal::Launched;
use serde_json::Value;

use crate::support::json_commands::{
    RUNNING_NODE, SNAPSHOT, STOPPED_NODE, TESTNET, TESTNET_UP, play, saved,
};
use crate::support::polling::until;
use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;

#[test]
fn node_commands_print_json() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "v", "default", &["--snapshot-every", "1"]);
    let node = Node::run(&home, "default", &api, &[]);
    node.until_epoch(2);
    play(&home, &[], RUNNING_NODE);
    drop(node);
    play(&home, &[], STOPPED_NODE);
    play(&home, &[], &SNAPSHOT.replace("CHECKPOINT", &saved(&home, "snapshot.json", "checkpoint")));
}

#[test]
fn testnet_commands_print_json() {
    let home = Ganglion::new();
    let mut up = home.command(&["--json"]);
    up.args(TESTNET_UP.split(' ')).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut testnet = Launched::spawn(&mut up).unwrap();
    until("a certified epoch", || {
        assert_eq!(testnet.ended(), None);
        home.run(&["testnet", "logs", "validator-1"]).out.contains("certified")
    });
    play(&home, &[], TESTNET);
    let mut report = String::new();
    testnet.stdout().unwrap().read_to_string(&mut report).unwrap();
    assert!(report.parse::<Value>().is_ok(), "{report}");
}
