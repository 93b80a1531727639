//! Every command honours `--json`. A command without a case in one of these scripts fails the first test.
//!
//! A line is a command that must succeed and print one JSON value. `> FILE` saves its output. With `!` in
//! front, it must fail with a JSON error instead.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::file_encodings::signed_exchange;
use crate::support::api_commands;
use crate::support::json_commands::{
    RUNNING_NODE, SNAPSHOT, STOPPED_NODE, TESTNET, TESTNET_UP, cases, play, saved,
};
use crate::support::process::subnet_of_two;
use crate::support::run::Ganglion;
use crate::support::world::World;

const OFFLINE: &str = "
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
const WITHOUT_A_CHAIN: &str = "
    ! anchor deploy --rpc none --chain-id 1 --key-file absent
    ! prize referee --rpc none
    ! prize create 1 --token 0x00
    ! prize accept 0x00
    ! prize withdraw 0x00
    ! prize show 0x00
    ! prize stop 0x00
    ! registry show --rpc none --genesis 0x00 --netuid 1";

/// Commands run against an API whose ledger closes an epoch for every operation.
const LEDGER: &str = "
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
const OPERATION: &str = "operation ID";

/// Commands run against a model server at `URL`.
const MODEL_SERVER: &str = "
    chat --api URL hello
    worker calibrate --prompts 2 --reference URL --honest URL
    subnet new --name t --task chat --participants v.toml --out chat.toml
    worker self-test --manifest chat.toml --url URL --quick";

/// Returns the full name of every command without subcommands.
fn leaves(command: &clap::Command, path: &str) -> Vec<String> {
    if !command.has_subcommands() {
        return vec![path.to_owned()];
    }
    let below = |inner: &clap::Command| leaves(inner, &format!("{path}{} ", inner.get_name()));
    command.get_subcommands().flat_map(below).collect()
}

#[test]
fn every_command_has_a_case() {
    let scripts = [
        OFFLINE,
        WITHOUT_A_CHAIN,
        LEDGER,
        OPERATION,
        MODEL_SERVER,
        RUNNING_NODE,
        STOPPED_NODE,
        SNAPSHOT,
        TESTNET_UP,
        TESTNET,
    ];
    let all = scripts.into_iter().flat_map(cases);
    let all: Vec<String> = all.map(|line| format!("{} ", line.trim_start_matches("! "))).collect();
    let mut missing: BTreeSet<String> = leaves(&ganglion::cli::program(), "").into_iter().collect();
    assert!(missing.len() > 60, "{missing:?}");
    missing.retain(|leaf| !all.iter().any(|line| line.starts_with(leaf)));
    assert!(missing.is_empty(), "these commands have no --json case: {missing:?}");
}

#[test]
fn offline_commands_print_json() {
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (request, response) = signed_exchange();
    home.file("request.json", &request, 0o600);
    home.file("response.json", &response, 0o600);
    home.file("case.jsonl", &crate::yuma::case().to_string(), 0o600);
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
fn model_commands_print_json() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let (url, _) = runtime.block_on(crate::model_server::serve(true));
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    play(&home, &[], &MODEL_SERVER.replace("URL", &url));
    let conversation = home.run_with(&["chat", "--api", &url, "--json"], &[], "one\ntwo\n");
    let answers = conversation.out.lines().map(|line| line.parse::<Value>().unwrap());
    assert_eq!(answers.count(), 2, "{conversation:?}");
}
