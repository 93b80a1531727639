//! `join` against a running subnet.

use std::fs;
use std::process::Stdio;

use ganglion::testnet::internal::{Launched, log_to};

use crate::support::polling::until;
use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;

/// Ports that the system chooses.
const PORTS: [&str; 4] = ["--listen", "/ip4/127.0.0.1/tcp/0", "--api", "127.0.0.1:0"];

#[test]
fn join_registers_only_after_confirmation() {
    let (founder, home) = (Ganglion::new(), Ganglion::new());
    subnet_of_two(&founder, "2s");
    let manifest = fs::read_to_string(founder.path("s.toml")).unwrap();
    let easy = manifest.replace("min_difficulty = 10000000", "min_difficulty = 1000");
    founder.file("s.toml", &easy, 0o600);
    let (_, api) = Node::init(&founder, "v", "default", &[]);
    let node = Node::run(&founder, "default", &api, &[]);
    node.until_epoch(1);
    let invited = founder.run(&["subnet", "invite"]);
    assert!(invited.err.contains("works only on this machine"), "{invited:?}");
    let public = founder.run(&["subnet", "invite", "--address", "node.example.org:7800"]);
    assert!(public.err.is_empty() && public.out.contains("/dns/node.example.org/"), "{public:?}");

    let miner = ["join", invited.out.trim(), "--worker", "digits-majority", "--no-password"];
    let command = [&miner[..], &PORTS].concat();
    home.fails_with(&command, "join-unconfirmed");
    let rows = || node.get("/v1/metagraph").unwrap()["rows"].as_array().unwrap().len();
    assert_eq!(rows(), 2);
    let mut join = home.command(&[&command[..], &["--yes", "--threads", "1"]].concat());
    let log = home.path("log");
    let mut joining = Launched::spawn(log_to(join.stdin(Stdio::null()), &log).unwrap()).unwrap();
    until("the registration", || {
        assert_eq!(joining.ended(), None, "{}", fs::read_to_string(&log).unwrap());
        rows() >= 3
    });
}
