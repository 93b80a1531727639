//! Revisions of task params through the binary, against a server over a real ledger.

use ganglion::manifest::params;
use serde_json::json;

use crate::support::api_commands::{home, json, ok, run_against};
use crate::support::world::{World, coldkey};

/// Builds a subnet with stakes of 50, 30 and 20 units, owned by the miner's coldkey (number 3).
fn subnet(task_params: Option<&str>) -> World {
    World::changed(&[50, 30, 20], 1, |manifest| {
        manifest.owner = Some(coldkey(3));
        manifest.hyperparameters.revision_delay = 3;
        manifest.task.params = task_params.map(|text| params::parse("test", text).unwrap());
    })
    .eager()
}

fn revise<'a>(coldkey: &'a str, flags: &[&'a str]) -> Vec<&'a str> {
    [&["subnet", "revise", "--coldkey", coldkey], flags].concat()
}

#[test]
fn the_owner_changes_single_keys_and_they_apply_after_the_revision_delay() {
    let world = subnet(Some("model = 'small'\nkept = 1\nlimits = { a = 1, b = 2 }"));
    let ganglion = home(&[3]);
    let args = revise("c3", &["--param", "model=org/large\u{1b}", "--unset-param", "limits.a"]);
    let text = ok(&ganglion, &world, &args);
    assert!(text.contains("Revision 1 is decided and takes effect in epoch 4."), "{text}");
    let shown = ok(&ganglion, &world, &["subnet", "revisions"]);
    assert!(shown.contains("- model = \"small\"") && !shown.contains("kept"), "{shown}");
    assert!(shown.contains("+ model = \"org/large\\u001B\""), "{shown}");
    let revised = json!({"model": "org/large\u{1b}", "kept": 1, "limits": {"b": 2}});
    let waiting = json(&ganglion, &world, &["subnet", "revisions"]);
    assert_eq!(waiting["revisions"][0]["task_params"], revised);
    let second = run_against(&ganglion, &world, &revise("c3", &["--param", "kept=2", "--dry-run"]));
    assert!(second.err.contains("revision 1 also replaces the task params"), "{second:?}");

    world.close();
    let before = json(&ganglion, &world, &["subnet", "parameters"]);
    assert_eq!((&before["epoch"], &before["task_params"]["model"]), (&json!(3), &json!("small")));
    world.close();
    let after = json(&ganglion, &world, &["subnet", "parameters"]);
    assert_eq!(after["task_params"], revised);
    assert_eq!(after["task_params_genesis"], before["task_params"]);
    let text = ok(&ganglion, &world, &["subnet", "parameters"]);
    assert!(text.contains("\n[task.params]\nkept = 1\nlimits = { b = 2 }\n"), "{text}");
    let epoch = ok(&ganglion, &world, &["epoch", "show", "1"]);
    assert!(epoch.contains("revise_task_params"), "{epoch}");
}

#[test]
fn the_committee_approves_a_file_of_the_largest_size() {
    let (world, ganglion) = (subnet(Some("old = 1")), home(&[0, 1]));
    let prompt = "x".repeat(16_367);
    let file = ganglion.file("params.toml", &format!("prompt = '{prompt}'"), 0o644);
    let over =
        run_against(&ganglion, &world, &revise("c1", &["--params", &file, "--param", "a=1"]));
    assert!(over.code == 2 && over.err.contains("must be at most 16 KiB"), "{}", over.err);
    let text = ok(&ganglion, &world, &revise("c1", &["--params", &file]));
    assert!(text.contains("(16384 bytes)") && text.contains("Revision 1 is pending"), "{text}");
    let text = ok(&ganglion, &world, &["subnet", "approve", "1", "--coldkey", "c0"]);
    assert!(text.contains("takes effect in epoch 5."), "{text}");
    world.close();
    world.close();
    let all = json(&ganglion, &world, &["subnet", "parameters"]);
    assert_eq!(all["task_params"], json!({"prompt": prompt}));
}

#[test]
fn bad_input_and_a_subnet_without_task_params_get_clear_errors() {
    let (world, plain, ganglion) = (subnet(Some("n = 1")), subnet(None), home(&[3]));
    let floats = ganglion.file("floats.toml", "n = 1\nt = 0.5", 0o644);
    for (world, flags, code, message) in [
        (&plain, &["--param", "n=2"][..], 1, "the subnet's manifest has no [task.params]"),
        (&world, &["--params", &floats], 2, "floats.toml:2"),
        (&world, &["--param", "t=0.5"], 2, "cannot be floats"),
        (&world, &["--param", "n.m=1"], 2, "is not a table"),
        (&world, &["--unset-param", "m"], 2, "there is no such key"),
        (&world, &["--param", "n=2", "kappa=1"], 2, "cannot be used with"),
        (&world, &[], 2, "NAME=VALUE"),
    ] {
        let output = run_against(&ganglion, world, &revise("c3", flags));
        assert!(output.code == code && output.err.contains(message), "{flags:?}: {output:?}");
        assert_eq!(world.view.now().state.epoch().get(), 0, "{flags:?}: nothing was sent");
    }
    assert!(json(&ganglion, &plain, &["subnet", "parameters"])["task_params"].is_null());
}
