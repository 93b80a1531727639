//! One anchor proves the payouts of earlier eras.

use serde_json::Value;

use super::evm::{Anvil, KEY};
use crate::support::process::{Node, add_settings, subnet_of_two_with};
use crate::support::run::Ganglion;

/// The account of [`KEY`], and the next one of the development chain.
pub(super) const PUBLISHER: &str = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";
pub(super) const OTHER: &str = "0x70997970C51812dc3A010C7d01b50e0d17dc79C8";

#[test]
fn a_payout_three_eras_old_verifies_against_one_anchor_without_a_node() {
    let chain = Anvil::start();
    let home = Ganglion::new();
    subnet_of_two_with(&home, &["--epoch-length", "2s", "--rules", "3"]);
    let manifest = std::fs::read_to_string(home.path("s.toml")).unwrap();
    home.file("s.toml", &manifest.replace("\nrestaking =", "\nera_epochs = 4\nrestaking ="), 0o644);
    let (_, api) = Node::init(&home, "v", "v", &[]);
    let key = home.file("anchor.key", KEY, 0o600);
    let deploy = ["anchor", "deploy", "--rpc", &chain.1, "--chain-id", "31337", "--key-file", &key];
    let printed = home.ok(&deploy);
    add_settings(&home, &format!("{printed}anchor_key_file = \"{key}\"\n"));
    let node = Node::run(&home, "v", &api, &[]);
    node.until_epoch(17);
    node.until("an anchor in the fifth era", |node| node.anchored() >= 17);
    let proof = home.ok(&["epoch", "prove", "3", "v", "--at", "anchored", "--node", "v"]);
    home.file("proof.json", &proof, 0o600);
    let proof: Value = serde_json::from_str(&proof).unwrap();
    assert!(proof["era"].is_object(), "the epoch is in a closed era");
    let find = |epoch: &str| home.json(&["anchor", "find", epoch, "--node", "v"]);
    let anchor = find(&proof["checkpoint"]["epoch"].to_string());
    let earlier = find("3");
    assert_eq!(anchor.as_array().unwrap().len(), 1);
    drop(node);

    let contract = printed.lines().find_map(|line| line.strip_prefix("anchor_contract = "));
    let contract = contract.unwrap().trim_matches('"');
    let verify = |anchor: &Value, trust: &[&str]| {
        home.file("anchors.json", &anchor.to_string(), 0o600);
        let files = ["verify", "proof.json", "--genesis", "s.toml", "--anchor", "anchors.json"];
        let flags = ["--anchor-rpc", &chain.1, "--anchor-chain-id", "31337"];
        home.run(&[&files[..], &flags, &["--anchor-contract", contract], trust].concat())
    };
    let good = verify(&anchor, &["--anchor-publisher", PUBLISHER, "--json"]);
    assert_eq!(good.code, 0, "{good:?}");
    assert_eq!(serde_json::from_str::<Value>(&good.out).unwrap()["epoch"], 3);
    for (refused, reason) in [
        (verify(&anchor, &["--anchor-publisher", OTHER]), "not from --anchor-publisher"),
        (verify(&anchor, &[]), "--anchor-publisher"),
        (verify(&earlier, &["--anchor-publisher", PUBLISHER]), "does not name the proven cut"),
    ] {
        assert!(refused.code != 0 && refused.err.contains(reason), "{refused:?}");
    }
}
