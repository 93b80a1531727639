//! The commands that the tests of `--json` run, and the check of their output.
//!
//! A line is a command that must succeed and print one JSON value of the recorded shape. `> FILE` saves
//! its output. With `!` in front, it must fail with a JSON error instead.

use serde_json::Value;

use crate::support::json_shapes;
use crate::support::run::Ganglion;

pub(crate) const OFFLINE: &str = "
    new project
    create created
    ! dev --once
    ! launch --project absent
    ! propose absent
    keys new --name k --no-password
    keys import --name alice --uri //Alice --dev --no-password
    keys show k
    keys list
    keys seed-tail k
    keys export k
    ! keys export nobody
    subnet entry --role miner --hotkey m --coldkey c
    subnet new --name t --participants v.toml
    subnet new --name draft
    subnet new --name t --out -
    subnet show s.toml
    subnet id s.toml
    init --manifest s.toml --hotkey v --node v --listen /ip4/127.0.0.1/tcp/0 --api 127.0.0.1:0
    service install --node v --print
    ! service uninstall --node v
    ! model download s.toml
    ! join ganglion:mistyped
    package pack project --save
    package allow --all --node v
    package withdraw --all --node v
    config show --node v
    ! config show --api nowhere
    doctor --node v --offline
    api-key create app --node v
    api-key list --node v
    api-key revoke app --node v
    run --node v --exit-with-stdin
    subnet relaunch --node v --force
    subnet verify-successor successor.toml --node v
    subnet switch successor.toml --node v --force --no-run
    receipt verify --request request.json --response response.json
    yuma run case.jsonl
    yuma check case.jsonl
    worker list
    worker check digits-majority --draws 1
    testnet keys --out bundle --validators 1 --miners 1
    testnet export project/testnet.toml --kubernetes exported
    explain usage
    completions bash
    reference settings
    founder --coldkey c
    payee 1:0x70997970C51812dc3A010C7d01b50e0d17dc79C8 --offline --coldkey c
    ! transfer --no-such-flag";

/// Commands that need a chain. The slow tests and `tests/prizes` cover their success cases.
pub(crate) const WITHOUT_A_CHAIN: &str = "
    ! anchor deploy --rpc none --chain-id 1 --key-file absent
    ! prize referee --rpc none
    ! prize create 1 --token 0x00
    ! prize accept 0x00
    ! prize withdraw 0x00
    ! prize show 0x00
    ! prize stop 0x00
    ! registry show --rpc none --genesis 0x00 --netuid 1";

/// Commands run against an API whose ledger closes an epoch for every operation.
pub(crate) const LEDGER: &str = "
    register --hotkey h20 --coldkey c0 --role miner
    wallet c0
    stake 2 --hotkey h0 --coldkey c0
    unstake 1 --hotkey h0 --coldkey c0
    transfer 1 --to c1 --coldkey c0 > transfer.json
    delegate 2 --hotkey h0 --coldkey c1
    undelegate 2 --hotkey h0 --coldkey c1
    take 5% --hotkey h0 --coldkey c0
    ! set-track a --hotkey h0
    ! restake on --hotkey h0 --coldkey c0
    ! admit h0 --coldkey c0
    subnet revise max_validators=32 --coldkey c1
    subnet revisions
    subnet approve 1 --coldkey c0
    ! subnet withdraw 1 --coldkey c1
    subnet parameters
    serve --hotkey h0 --seed-index 1
    rotate --from h2 --to h21 --coldkey c2
    deregister --hotkey h20
    task submit --sample 0
    task submit --input [1]
    link
    ! link --wallet absent --wallet-path wallets
    ! set-weights --file absent.json
    ! subtensor --aliases absent.json
    record list
    ! record set name value --hotkey h0
    ! record delete name --hotkey h0
    ! gateway authorise h1 --hotkey h0
    ! gateway revoke h1 --hotkey h0
    ! submit transfer.json
    ! package check missing
    ! package show
    ! package download
    ! submission status
    ! submission download --output leader
    ! registry status";

/// Runs after [`LEDGER`], with `ID` replaced by the id of its transfer.
pub(crate) const OPERATION: &str = "operation ID";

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
        } else if let Ok(printed) = output.out.parse() {
            broken.extend(json_shapes::breaks(command, &printed));
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

/// Returns a string from the output that a script saved.
pub(crate) fn saved(home: &Ganglion, file: &str, field: &str) -> String {
    let output: Value = std::fs::read_to_string(home.path(file)).unwrap().parse().unwrap();
    output[field].as_str().unwrap().to_owned()
}
