//! With `[serving]`, the called node declines unregistered callers, regardless of checks on the
//! caller's side.

use ganglion_gateway::wire::{Failure, Head, Reply};
use ganglion_types::proto;
use ganglion_watchdog::WATCHDOG;

use crate::invalid_gossip::{Host, connect_peer};

/// Sends a task from an unregistered peer as a plain request, which is always refused, and then as a
/// call. Returns the reply to the call.
fn answer(tables: &str) -> Option<Reply> {
    let host = Host::with_tables(tables);
    let node = host.node.get("/v1/status").unwrap()["hotkey"].as_str().unwrap().parse().unwrap();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let (_, network, _events) = connect_peer(&host, 9).await;
        let (task, input) = ("digits".into(), b"{}".into());
        let task = proto::TaskRequest { task, input, deadline_ms: 1_000, nonce: 2 };
        let request = proto::Request { request: Some(proto::request::Request::Task(task)) };
        let refusal = network.ask(node, request, WATCHDOG).await.unwrap_err().to_string();
        assert!(refusal.contains("send tasks as calls"), "{refusal}");

        let head = Head { route: None, nonce: 1, deadline_ms: 10_000, track: None, is_copy: false };
        let call = network.call(node, &head.encode()).await.unwrap();
        let reply = tokio::time::timeout(WATCHDOG, call.receive(1_024)).await.unwrap().unwrap();
        Reply::parse(&reply)
    })
}

#[test]
fn unregistered_caller_is_declined() {
    let refusal = |failure| Some(Reply::Failure(failure));
    assert_eq!(answer("[serving]\nleast_stake = 0.02\n"), refusal(Failure::Declined));
    // This node is a validator, and so has no model.
    assert_eq!(answer(""), refusal(Failure::NoWorker));
}
