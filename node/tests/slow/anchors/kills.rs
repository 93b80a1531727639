//! Repeatedly kills a node with SIGKILL at each step of publishing an anchor.

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::{Value, json};

use super::evm::{Anvil, KEY};
use super::proxy::{Proxy, ProxyEvent, Stage};
use crate::support::process::{Node, add_settings, subnet_of_two};
use crate::support::run::Ganglion;

/// Default number of kills. `GANGLION_TEST_KILLS` overrides it.
const KILLS: usize = 20;

fn kills() -> usize {
    std::env::var("GANGLION_TEST_KILLS").map_or(KILLS, |text| text.parse().expect("a number"))
}

/// The kill points, each identified by an RPC method and a stage of that request.
const STEPS: [(&str, Stage); 6] = [
    // The transaction is being prepared and is not signed yet.
    ("eth_estimateGas", Stage::Before),
    // This is the last request before signing, so the kill lands during signing or the disk sync.
    ("eth_getBalance", Stage::After),
    // The transaction is on disk but has not been sent.
    ("eth_sendRawTransaction", Stage::Before),
    // The chain has the transaction, but the node has no response yet.
    ("eth_sendRawTransaction", Stage::Between),
    // The node has the response and is about to record it.
    ("eth_sendRawTransaction", Stage::After),
    // The node is polling for the receipt.
    ("eth_getTransactionReceipt", Stage::Between),
];

/// The process to kill and the kill point. The first matching request consumes the entry.
#[derive(Default)]
struct PendingKill(Mutex<Option<(u32, (String, Stage))>>);

fn kill_hook(
    pending: Arc<PendingKill>,
    notify: SyncSender<()>,
) -> impl Fn(&ProxyEvent<'_>) -> bool {
    move |event| {
        let mut target = pending.0.lock().unwrap();
        let is_target = |(_, (method, at)): &mut (u32, (String, Stage))| {
            *method == event.method && *at == event.at
        };
        let Some((process, _)) = target.take_if(is_target) else { return true };
        let killed = Command::new("kill").args(["-9", &process.to_string()]).status().unwrap();
        assert!(killed.success());
        notify.send(()).unwrap();
        false
    }
}

/// Runs the node until it is killed at the `n`th kill point.
fn run_until_killed(
    home: &Ganglion,
    api: &str,
    pending: &PendingKill,
    killed: &Receiver<()>,
    n: usize,
) {
    let node = Node::run(home, "v", api, &[]);
    let (method, at) = STEPS[n % STEPS.len()];
    *pending.0.lock().unwrap() = Some((node.id(), (method.into(), at)));
    let output = killed.recv_timeout(Duration::from_secs(60));
    assert!(output.is_ok(), "{method} never reached {at:?}: {}", node.log());
}

pub(super) fn rpc(chain: &Anvil, method: &str, params: &Value) -> Value {
    let body = json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params });
    let mut answer = ureq::post(&chain.1).send_json(&body).unwrap();
    let answer: Value = answer.body_mut().read_json().unwrap();
    assert!(answer["error"].is_null(), "{answer}");
    answer["result"].clone()
}

fn number(hex: &str) -> u64 {
    u64::from_str_radix(hex.trim_start_matches("0x").trim_start_matches('0'), 16).unwrap_or(0)
}

#[test]
fn kill_at_any_step_anchors_each_epoch_once() {
    let chain = Anvil::start();
    let home = Ganglion::new();
    subnet_of_two(&home, "2s");
    let (_, api) = Node::init(&home, "v", "v", &[]);
    let (pending, (notify, killed)) = (Arc::new(PendingKill::default()), sync_channel(1));
    let proxy = Proxy::start(&chain.1, None, kill_hook(pending.clone(), notify));
    let key = home.file("anchor.key", KEY, 0o600);
    let address = format!("http://{}", proxy.address());
    let deploy = ["anchor", "deploy", "--rpc", &address, "--chain-id", "31337"];
    let printed = home.ok(&[&deploy[..], &["--key-file", &key]].concat());
    add_settings(&home, &format!("{printed}anchor_key_file = \"{key}\"\n"));
    for n in 0..kills() {
        run_until_killed(&home, &api, &pending, &killed, n);
    }
    let node = Node::run(&home, "v", &api, &[]);
    node.until("an epoch", |node| node.epoch().is_some_and(|epoch| epoch > 1));
    let tip = node.epoch().unwrap();
    node.until("every epoch anchored", |node| node.anchored() >= tip);
    drop(node);
    let contract = printed.lines().find_map(|line| line.strip_prefix("anchor_contract = "));
    let filter = json!([{ "fromBlock": "0x0", "address": contract.unwrap().trim_matches('"') }]);
    let logs = rpc(&chain, "eth_getLogs", &filter);
    let logs = logs.as_array().unwrap();
    let mut next = 1;
    for log in logs {
        let first = number(&log["data"].as_str().unwrap()[2..66]);
        assert_eq!(first, next, "each epoch once and in order: {logs:?}");
        next = number(log["topics"][3].as_str().unwrap()) + 1;
    }
    assert!(next > tip, "{next} of {tip}");
    // The account paid only for the deployment and these anchors.
    let payer = rpc(&chain, "eth_accounts", &json!([]))[0].clone();
    let paid = rpc(&chain, "eth_getTransactionCount", &json!([payer, "latest"]));
    let anchors: BTreeSet<&str> =
        logs.iter().map(|log| log["transactionHash"].as_str().unwrap()).collect();
    assert_eq!(number(paid.as_str().unwrap()), 1 + anchors.len() as u64);
}
