//! `join` against a running subnet.

use std::fs;
use std::process::Stdio;

use ganglion_testnet::{Launched, log_to};

use crate::support::polling::until;
use crate::support::process::{Node, subnet_of_two};
use crate::support::run::Ganglion;
use crate::support::terminal::Terminal;

/// Ports that the system chooses.
const PORTS: [&str; 4] = ["--listen", "/ip4/127.0.0.1/tcp/0", "--api", "127.0.0.1:0"];

/// Starts the validator of a subnet in which registering takes little work.
fn start_subnet(founder: &Ganglion) -> Node {
    subnet_of_two(founder, "2s");
    let manifest = fs::read_to_string(founder.path("s.toml")).unwrap();
    let easy = manifest.replace("min_difficulty = 10000000", "min_difficulty = 1000");
    founder.file("s.toml", &easy, 0o600);
    let (_, api) = Node::init(founder, "v", "default", &[]);
    let node = Node::run(founder, "default", &api, &[]);
    node.until_epoch(1);
    node
}

#[test]
fn join_registers_only_after_confirmation() {
    let (founder, home) = (Ganglion::new(), Ganglion::new());
    let node = start_subnet(&founder);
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

#[test]
fn the_same_command_undoes_nothing_with_or_without_a_record_of_its_steps() {
    let (founder, home) = (Ganglion::new(), Ganglion::new());
    let node = start_subnet(&founder);
    let invitation = founder.ok(&["subnet", "invite"]);
    let flags = "--worker digits-majority --no-password --yes --threads 1 --name first";
    let join = |log: &str| {
        let words = ["join", invitation.trim()].into_iter().chain(flags.split(' ')).chain(PORTS);
        let (mut join, log) = (home.command(&words.collect::<Vec<_>>()), home.path(log));
        let joined = Launched::spawn(log_to(join.stdin(Stdio::null()), &log).unwrap()).unwrap();
        until("joining", || fs::read_to_string(&log).unwrap().contains("Joined."));
        joined
    };

    let first = join("first.log");
    home.ok(&["record", "set", "name", "second"]);
    drop(first);
    drop(join("again.log"));
    fs::remove_file(home.path("home/nodes/default/joined.json")).unwrap();
    drop(join("unrecorded.log"));

    let records = node.text("/v1/records").unwrap();
    assert!(records.contains("second") && !records.contains("first"), "{records}");
}

#[test]
fn a_new_coldkey_signs_the_payout_address_without_a_second_password() {
    let founder = Ganglion::new();
    let _node = start_subnet(&founder);
    let home = Ganglion::new();
    let password = home.file("password", "open sesame\n", 0o600);
    let line = format!(
        "join {} --worker digits-majority --yes --threads 1 --password-file {password} \
         --payee 1:0x70997970C51812dc3A010C7d01b50e0d17dc79C8",
        founder.ok(&["subnet", "invite"]).trim()
    );
    let words = Vec::from_iter(line.split(' ').chain(PORTS));
    let mut join = Terminal::start(home.command(&words));

    // Any further use of the password now fails.
    join.until("Press Enter");
    home.file("password", "another one\n", 0o600);
    join.answer("Press Enter", "");
    join.until("on chain 1 go to 0x7099");
    join.until("\r\n\r\nJoined.");
    join.until("from a second terminal:\r\n  ganglion status");
}
