//! Anchoring through a rate-limited RPC provider, and the fee settings.
//!
//! The tests assert on request counts and only print elapsed times.

use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::evm::{Anvil, KEY};
use super::kills::rpc;
use super::provider::{API_KEY, Call, Provider, Reply};
use super::substrate::{Chain, GENESIS};
use crate::support::process::{Node, add_settings, pair, subnet_of_two};
use crate::support::run::Ganglion;

/// Maximum number of requests before the node submits its first transaction. The targets are 2
/// minutes after a first start and 30 s after a restart, including the time for inclusion.
const BUDGETS: [(&str, usize); 2] = [("start", 40), ("restart", 24)];

/// Simulates a provider's free plan: one request per second, and log queries of at most ten blocks.
fn free_plan() -> impl FnMut(&Call) -> Option<Reply> + Send {
    let mut last: Option<Instant> = None;
    move |call| {
        if last.is_some_and(|last| last.elapsed() < Duration::from_secs(1)) {
            return Some(Reply::Error(429, 429, "Too Many Requests"));
        }
        last = Some(Instant::now());
        (call.log_blocks() > 10).then_some(Reply::Error(400, -32_600, "block range too large"))
    }
}

/// Creates the node `v` and returns its API address.
fn init(home: &Ganglion) -> String {
    subnet_of_two(home, "2s");
    Node::init(home, "v", "v", &[]).1
}

/// Deploys the contract and returns its address. The settings omit the deployment block, so log
/// searches cannot use it.
fn deploy(home: &Ganglion, url: &str) -> String {
    let key = home.file("anchor.key", KEY, 0o600);
    let made =
        home.json(&["anchor", "deploy", "--rpc", url, "--chain-id", "31337", "--key-file", &key]);
    let contract = made["contract"].as_str().unwrap();
    add_settings(
        home,
        &format!(
            "anchor = \"evm\"\nanchor_rpc = \"{url}\"\nanchor_chain_id = \"31337\"\n\
             anchor_contract = \"{contract}\"\nanchor_key_file = \"{key}\"\n"
        ),
    );
    contract.to_owned()
}

fn status(node: &Node) -> Value {
    node.get("/v1/anchors").unwrap_or_default()
}

/// Starts the node, restarts it with a transaction in flight after letting the chain `grow`, and
/// verifies an anchor. `submits` is the method that sends a transaction. Returns the requests of the
/// restart.
fn start_and_restart(
    (home, api): (&Ganglion, &str),
    provider: &Provider,
    submits: &str,
    chain_flags: &[&str],
    grow: impl Fn(),
) -> Vec<Call> {
    let mut calls = Vec::new();
    for (name, budget) in BUDGETS {
        provider.set(free_plan());
        let began = Instant::now();
        let node = Node::run(home, "v", api, &["--log-level", "debug"]);
        let is_sent = |call: &Call| call.passed && call.method == submits;
        let sent = || provider.calls().iter().position(is_sent);
        node.until("a transaction", |_| sent().is_some());
        let submitted = began.elapsed();
        let last = status(&node)["under_way"].as_array().unwrap().last().unwrap()["last"].clone();
        node.until("its finality", |node| Some(node.anchored()) >= last.as_u64());
        calls = provider.calls();
        let requests = calls[..=sent().unwrap()].iter().filter(|call| call.passed).count();
        eprintln!(
            "{name}: request {requests} submits after {submitted:.1?}; final after {:.1?}",
            began.elapsed()
        );
        assert!(requests <= budget, "{name}: {calls:#?}");
        assert_eq!(status(&node)["rate_limited"], true);
        if name == "start" {
            let passed = || provider.calls().iter().filter(|call| is_sent(call)).count();
            let before = passed();
            node.until("another transaction", |_| passed() > before);
            drop(node);
            grow();
        } else {
            let found = home.ok(&["--json", "anchor", "find", "1", "--node", "v"]);
            home.file("anchors.json", &found, 0o600);
            home.file("proof.json", &home.ok(&["epoch", "prove", "1", "m", "--node", "v"]), 0o600);
            assert!(!format!("{} {}", status(&node), node.log()).contains(API_KEY));
        }
    }
    let files = ["verify", "proof.json", "--genesis", "s.toml", "--anchor", "anchors.json"];
    let report = home.json(&[&files[..], &["--anchor-rpc", &provider.url], chain_flags].concat());
    assert_eq!(report["anchor"]["first"], 1);
    calls
}

#[test]
fn a_long_evm_chain_behind_a_free_plan_gets_anchors_after_a_start_and_a_restart() {
    const HEIGHT: u64 = 5_000_000;
    let chain = Anvil::start_with(&["--number", &HEIGHT.to_string()]);
    let (home, provider) = (Ganglion::new(), Provider::start(&chain.1));
    let api = init(&home);
    provider.set(free_plan());
    let contract = deploy(&home, &provider.url);
    let flags = ["--anchor-chain-id", "31337", "--anchor-contract", &contract];
    let grow = || drop(rpc(&chain, "anvil_mine", &json!(["0x400"])));
    let calls = start_and_restart((&home, &api), &provider, "eth_sendRawTransaction", &flags, grow);
    let ranges: Vec<_> = calls.iter().filter_map(Call::log_range).collect();
    let continues = |(first, last): &(u64, u64)| *first > HEIGHT && last - first < 10;
    assert!(!ranges.is_empty() && ranges.iter().all(continues), "range and cursor: {ranges:?}");
}

#[test]
fn a_substrate_chain_behind_a_free_plan_gets_anchors_after_a_start_and_a_restart() {
    let (chain, home) = (Chain::start(), Ganglion::new());
    let (provider, api) = (Provider::start(&chain.url), init(&home));
    chain.fund(&pair(&home, "v").hotkey().to_string(), 1_000_000_000_000);
    chain.rpc("dev_newBlock", &json!([{ "count": 12 }]));
    let url = &provider.url;
    add_settings(
        &home,
        &format!(
            "anchor = \"substrate\"\nanchor_rpc = \"{url}\"\nanchor_genesis = \"{GENESIS}\"\n"
        ),
    );
    let flags = ["--anchor-genesis", GENESIS];
    let grow = || drop(chain.rpc("dev_newBlock", &json!([{ "count": 3 }])));
    let calls = start_and_restart((&home, &api), &provider, "author_submitExtrinsic", &flags, grow);
    let bodies = calls.iter().filter(|call| call.passed && call.method == "chain_getBlock").count();
    assert!(bodies <= 8, "old blocks are not read again: {calls:#?}");
}

#[test]
fn the_daily_budget_holds_anchors_across_a_restart_until_it_is_raised() {
    let chain = Anvil::start();
    let (home, provider) = (Ganglion::new(), Provider::start(&chain.1));
    let api = init(&home);
    deploy(&home, &provider.url);
    // With this floor an anchor costs 1 to 1.5 and reserves about 2 thousandths of the unit.
    provider.set(|call| call.method.contains("Priority").then(|| Reply::Result(json!("0x1"))));
    let budget = 4_000_000_000_000_000_u64;
    add_settings(
        &home,
        &format!("anchor_tip_floor = 20000000000\nanchor_daily_budget = {budget}\n"),
    );
    let exhausted = |node: &Node| {
        let status = status(node);
        status["over_budget"] == true && status["held"] == true && status["under_way"] == json!([])
    };
    let node = Node::run(&home, "v", &api, &[]);
    node.until("an exhausted budget", |node| exhausted(node) && status(node)["spent"] != "0");
    let spent: u64 = status(&node)["spent"].as_str().unwrap().parse().unwrap();
    assert!((50_000 * 20_000_000_000..=budget).contains(&spent), "{spent}");
    let shown = home.ok(&["anchor", "status", "--node", "v"]);
    assert!(shown.contains("the daily budget is used up"), "{shown}");
    drop(node);

    // Refunds may leave room for one more anchor; a reset budget would have room for two.
    provider.set(|_| None);
    let node = Node::run(&home, "v", &api, &[]);
    node.until("the same budget", exhausted);
    assert!(provider.count("eth_sendRawTransaction") <= 1);
    let done = node.anchored();
    drop(node);

    let path = home.path("home/nodes/v/node.toml");
    let settings = std::fs::read_to_string(&path).unwrap();
    std::fs::write(&path, settings.replace(&budget.to_string(), "\"100000000000000000000\""))
        .unwrap();
    let node = Node::run(&home, "v", &api, &[]);
    node.until("more anchors", |node| node.anchored() > done);
    assert_eq!(status(&node)["over_budget"], false);
}
