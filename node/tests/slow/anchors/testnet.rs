//! The published testnet with a chain, and the two commands that it prints.

use std::path::Path;

use serde_json::Value;

use super::evm::Anvil;
use crate::support::run::Ganglion;

const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../deploy/testnet/anchored.toml");

#[test]
fn a_miners_payout_verifies_against_the_chain_after_the_payer_was_killed() {
    let home = Ganglion::new();
    let anvil = std::env::var("GANGLION_ANVIL").expect("`.ci/run anchors` installs anvil");
    let path = format!("{}:/usr/bin:/bin", Path::new(&anvil).parent().unwrap().display());
    let up = ["testnet", "up", FILE, "--epochs", "15", "--dir", "net", "--json"];
    let run = home.run_with(&up, &[("PATH", &path)], "");
    assert_eq!(run.code, 0, "{}", run.err);
    let report: Value = run.out.parse().unwrap();
    assert_eq!([0, 1, 2].map(|at| report["assertions"][at]["measured"].clone()), [15.0, 0.0, 2.0]);

    // All nodes are gone. Only the chain returns, from the testnet's directory.
    let chain =
        Anvil::start_with(&["--state", home.path("net/chain-state.json").to_str().unwrap()]);
    let printed = |start: &str| {
        let line = run.err.lines().find(|line| line.starts_with(start)).unwrap();
        let words = line.split_whitespace().skip(1).take_while(|word| *word != ">");
        words.map(|word| if word.starts_with("http") { &chain.1 } else { word }).collect::<Vec<_>>()
    };
    let mut prove = printed("  ganglion epoch prove");
    prove[2] = "8";
    prove.extend(["--dir", "net/nodes/miner-1"]);
    home.file("proof.json", &home.ok(&prove), 0o600);
    std::fs::remove_dir_all(home.path("net/nodes")).unwrap();

    let mut verify = printed("  ganglion verify");
    let verified = home.json(&verify);
    let payers: Vec<&str> = verify.pop().unwrap().split(',').collect();
    assert_eq!(verified["epoch"], 8);
    assert!(verified["row"]["paid"].as_str().unwrap().parse::<f64>().unwrap() > 0.0);
    assert_eq!(verified["anchor"]["publisher"], payers[1]);

    verify.push(payers[0]);
    let refused = home.run(&verify);
    assert!(refused.code == 1 && refused.err.contains("found no anchor"), "{refused:?}");
}

#[test]
fn a_missing_anvil_is_reported_before_anything_is_written() {
    let home = Ganglion::new();
    let run = home.run_with(&["testnet", "up", FILE, "--dir", "net"], &[("PATH", "/nowhere")], "");
    assert!(run.code != 0 && run.err.contains("npm install"), "{run:?}");
    assert!(!home.path("net").exists());
}
