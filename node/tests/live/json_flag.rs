//! Commands print JSON with `--json`. The target `it` checks that every command has a case.

use std::io::Read as _;
use std::process::Stdio;

use ganglion_testnet::Launched;
use serde_json::Value;

use crate::support::api_commands;
use crate::support::json_commands::{
    LEDGER, OFFLINE, OPERATION, RUNNING_NODE, SNAPSHOT, STOPPED_NODE, TESTNET, TESTNET_UP,
    WITHOUT_A_CHAIN, play, saved,
};
use crate::support::polling::until;
use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;
use crate::support::samples::{signed_exchange, yuma_case};
use crate::support::world::World;

#[test]
fn offline_commands_print_json() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (request, response) = signed_exchange();
    home.file("request.json", &request, 0o600);
    home.file("response.json", &response, 0o600);
    home.file("case.jsonl", &yuma_case().to_string(), 0o600);
    play(&home, &[], OFFLINE);
    play(&home, &[], WITHOUT_A_CHAIN);
}

#[test]
fn signing_commands_print_json() {
    let (world, home) = (World::new(&[70, 30], 1).eager(), api_commands::home(&[0, 1, 2, 20, 21]));
    let api = world.api();
    let env = [("GANGLION_API_URL", api.as_str())];
    play(&home, &env, LEDGER);
    play(&home, &env, &OPERATION.replace("ID", &saved(&home, "transfer.json", "id")));
}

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
