//! CLI tests of voting on revisions with hotkeys, against an API server with a real ledger.

use ganglion_types::extensions::Rules;
use ganglion_types::{Digest, RegistrySource, TaskParams};
use serde_json::json;

use crate::support::api_commands::{home, json, ok, run_against};
use crate::support::world::{World, coldkey, hotkey};

/// Builds a subnet whose first two validators share a coldkey.
fn subnet(follows: bool, rules: Rules) -> World {
    World::changed(&[50, 30, 20], 1, |manifest| {
        let source = RegistrySource { genesis: Digest::new([7; 32]), netuid: 2, every: 1 };
        manifest.registry = follows.then_some(source);
        manifest.hyperparameters.extensions.rules = rules;
        manifest.hyperparameters.revision_delay = 2;
        manifest.participants[1].coldkey = coldkey(0);
        manifest.task.params = Some(TaskParams::default());
    })
    .eager()
}

#[test]
fn node_keys_propose_withdraw_and_approve() {
    let (world, ganglion) = (subnet(true, Rules::V2), home(&[0, 2]));
    let run = |args: &[&str]| ok(&ganglion, &world, &[&["subnet"], args].concat());
    run(&["revise", "kappa=40000", "--hotkey", "h0"]);
    run(&["withdraw", "1", "--hotkey", "h0"]);
    let prompt = "x".repeat(16_367);
    let text = run(&["revise", "--param", &format!("prompt={prompt}"), "--hotkey", "h0"]);
    assert!(text.contains("`ganglion subnet approve 2 --hotkey NAME`"), "{text}");
    let all = json(&ganglion, &world, &["subnet", "revisions"]);
    let (voters, revision) = (&all["hotkey_voters"], &all["revisions"][0]);
    assert_eq!([&voters[0]["approves"], &voters[1]["approves"]], [&json!([2]), &json!([])]);
    assert_eq!(revision["approvals"][0]["stake_rao"], revision["support_rao"]);
    assert!(run(&["revisions"]).contains(&format!("{} with 50", hotkey(0))));
    // The delay counts from the approval, so each epoch without one moves the start.
    (0..3).for_each(|_| _ = world.close());
    let earliest = world.view.state().next_epoch().get() + 2;
    assert!(run(&["revisions"]).contains(&format!("epoch {earliest} at the earliest")));
    run(&["approve", "2", "--hotkey", "h2"]);
    world.close();
    assert_eq!(json(&ganglion, &world, &["subnet", "parameters"])["task_params"]["prompt"], prompt);
}

#[test]
fn ineligible_voter_gets_a_hint() {
    let ganglion = home(&[3, 9]);
    let coldkeys = ["--coldkey=default", "--coldkey=c3", "--coldkey=c9"];
    for (world, keys, message) in [
        (subnet(true, Rules::V2), &coldkeys[..], "--hotkey NAME"),
        (subnet(true, Rules::V1), &["--coldkey=c3", "--hotkey=h3"], "needs a new launch"),
        (subnet(false, Rules::V2), &["--hotkey=h3"], "Sign with --coldkey"),
    ] {
        for key in keys {
            let output = run_against(&ganglion, &world, &["subnet", "approve", "1", key]);
            assert!(output.code != 0 && output.err.contains(message), "{key}: {output:?}");
        }
    }
}

#[test]
fn registry_subnet_warns_of_burns_and_rules_1() {
    let (ganglion, genesis) = (home(&[]), format!("--registry-genesis=0x{}", "45".repeat(32)));
    let warned = |flags: &[&str]| {
        let output = ganglion.run(&[&["subnet", "new", "--name=n", "--out=-"], flags].concat());
        assert_eq!(output.code, 0, "{output:?}");
        ["reduces the TAO", "--on-full-burn", "let node keys"].map(|part| output.err.contains(part))
    };
    let risky = ["--registry-netuid=2", &genesis, "--burn=0.2", "--leader", "--rules=1"];
    assert_eq!(warned(&risky), [true; 3]);
    assert_eq!(warned(&["--registry-netuid=2", &genesis, "--rules=2"]), [false; 3]);
    assert_eq!(warned(&["--burn=0.2", "--leader"]), [false; 3]);
}
