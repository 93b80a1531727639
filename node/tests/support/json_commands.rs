//! The commands that the tests of `--json` run on real nodes, and the check of their output.

use serde_json::Value;

use crate::support::run::Ganglion;

pub(crate) const RUNNING_NODE: &str = "
    status
    status --live
    subnet invite
    rounds
    metagraph
    leaderboard
    peers
    seats
    review
    earnings --from genesis --pool 100
    gateway list
    weights
    epoch list
    epoch show 1
    epoch show 1 --explain
    epoch prove 1 v > proof.json
    epoch replay 1
    epoch export 1 > epoch.json
    epoch diff 1 --with epoch.json
    verify proof.json --genesis s.toml
    anchor status
    anchor list
    anchor retry
    anchor find 1
    anchor witnesses
    ! anchor accuse proof.json";

pub(crate) const STOPPED_NODE: &str = "
    db info
    db verify
    db compact
    db export --out node.archive
    backup --out node.backup
    restore node.backup --node restored --wait-for-peer
    keys use v --node restored
    snapshot list
    snapshot export --out state.snapshot > snapshot.json
    recover --dry-run
    keys history export > v.history
    keys history reinstate --yes
    init --manifest s.toml --hotkey v --node copy
    db import --node copy node.archive
    keys history import --node copy v.history
    ! keys history resume --node copy
    keys history resume --node copy --yes
    init --manifest s.toml --hotkey v --node joined";

/// Runs after [`STOPPED_NODE`], with `CHECKPOINT` replaced by that of its snapshot.
pub(crate) const SNAPSHOT: &str =
    "snapshot import --node joined state.snapshot --checkpoint CHECKPOINT";

pub(crate) const TESTNET_UP: &str =
    "testnet up --validators 1 --miners 1 --epoch-length 2s --genesis-in 3s --epochs 1000";

/// Only the failures of `add-miner` and `load` are tested, because success takes several epochs.
pub(crate) const TESTNET: &str = "
    testnet status
    testnet logs --lines 1 validator-1
    testnet stop miner-1
    testnet start miner-1
    testnet restart miner-1
    ! testnet add-miner --command 'x
    ! testnet load --dir absent
    testnet down";

pub(crate) fn cases(script: &str) -> impl Iterator<Item = &str> {
    script.lines().map(str::trim).filter(|line| !line.is_empty())
}

/// Runs a whole script, then fails with every line whose output was not the expected JSON.
#[track_caller]
pub(crate) fn play(home: &Ganglion, env: &[(&str, &str)], script: &str) {
    let mut broken = Vec::new();
    for line in cases(script) {
        let (command, file) = line.split_once(" > ").unwrap_or((line, "output"));
        let args: Vec<&str> = command.trim_start_matches("! ").split(' ').collect();
        let output = home.run_with(&[&args[..], &["--json"]].concat(), env, "");
        home.file(file, &output.out, 0o600);
        let holds = if line.starts_with('!') {
            let error: Value = output.err.parse().unwrap_or_default();
            output.out.is_empty() && error["exit"] == output.code && error["errors"][0].is_object()
        } else {
            output.code == 0 && output.out.parse::<Value>().is_ok()
        };
        if !holds {
            broken.push(format!("{line}: {output:?}"));
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// Returns a string from the output that a script saved.
pub(crate) fn saved(home: &Ganglion, file: &str, field: &str) -> String {
    let output: Value = std::fs::read_to_string(home.path(file)).unwrap().parse().unwrap();
    output[field].as_str().unwrap().to_owned()
}
