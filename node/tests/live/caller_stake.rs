//! With `[serving]`, the called node declines unregistered callers, regardless of checks on the
//! caller's side.

use ganglion_gateway::wire::{Failure, Head, Reply};
use ganglion_types::proto;
use ganglion_watchdog::WATCHDOG;

use crate::invalid_gossip::{Host, connect_peer};

/// Sends a task from an unregistered peer over both protocols. Returns the reply to the streamed
/// call, and whether the plain request was declined.
fn answers(tables: &str) -> (Option<Reply>, bool) {
    let host = Host::with_tables(tables);
    let node = host.node.get("/v1/status").unwrap()["hotkey"].as_str().unwrap().parse().unwrap();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let (_, network, _events) = connect_peer(&host, 9).await;
        let head = Head { route: None, nonce: 1, deadline_ms: 10_000 };
        let call = network.call(node, &head.encode()).await.unwrap();
        let reply = tokio::time::timeout(WATCHDOG, call.receive(1_024)).await.unwrap().unwrap();
        let (task, input) = ("digits".into(), b"{}".into());
        let task = proto::TaskRequest { task, input, deadline_ms: 1_000, nonce: 2 };
        let request = proto::Request { request: Some(proto::request::Request::Task(task)) };
        let refusal =
            network.ask(node, request, WATCHDOG).await.err().map(|error| error.to_string());
        let declined = Failure::Declined.to_string();
        (Reply::parse(&reply), refusal.is_some_and(|text| text.contains(&declined)))
    })
}

#[test]
fn unregistered_caller_is_declined_on_both_protocols() {
    let refusal = |failure| Some(Reply::Failure(failure));
    assert_eq!(answers("[serving]\nleast_stake = 0.02\n"), (refusal(Failure::Declined), true));
    // This node is a validator, and so has no model.
    assert_eq!(answers(""), (refusal(Failure::NoWorker), false));
}
