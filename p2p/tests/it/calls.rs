//! Calls between nodes.

use ganglion_p2p::{CallError, IncomingCall};
use ganglion_watchdog::WATCHDOG;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::support::{Node, config, hotkey};

/// Starts a caller and a server that echoes every message.
async fn pair() -> (Node, Node) {
    let server = Node::start(config(2, &[])).await;
    let mut calls = server.handle.accept_calls().expect("calls are not accepted yet");
    tokio::spawn(async move {
        while let Some(IncomingCall { from, head, call }) = calls.recv().await {
            assert_eq!(head, from.as_bytes());
            tokio::spawn(async move {
                while let Ok(message) = call.receive(4 << 20).await {
                    let _ = call.send(&message).await;
                }
            });
        }
    });
    let caller = Node::start(config(1, &[server.address()])).await;
    caller.wait_connected(1).await;
    (caller, server)
}

/// Calls must share a stream, because a connection fails if it has more than 128.
#[tokio::test]
async fn a_thousand_calls_are_open_at_once_and_end_with_the_connection() {
    let (caller, server) = pair().await;
    let call = |number: usize| {
        let handle = caller.handle.clone();
        async move {
            let call = handle.call(hotkey(2), hotkey(1).as_bytes()).await.unwrap();
            let message = number.to_string().repeat(if number == 7 { 3 << 20 } else { 1 });
            call.send(message.as_bytes()).await.unwrap();
            assert!(call.receive(message.len()).await.unwrap() == message);
            call
        }
    };
    let calls =
        timeout(WATCHDOG, (0..1_000).map(call).collect::<JoinSet<_>>().join_all()).await.unwrap();
    server.stop().await;
    for call in calls {
        assert_eq!(timeout(WATCHDOG, call.receive(1)).await, Ok(Err(CallError::Closed)));
    }
}

#[tokio::test]
async fn self_call_works_and_unknown_or_non_serving_peers_fail() {
    let (_caller, server) = pair().await;
    server.wait_connected(1).await;
    let own = server.handle.call(hotkey(2), hotkey(2).as_bytes()).await.unwrap();
    own.send(b"x").await.unwrap();
    assert_eq!(timeout(WATCHDOG, own.receive(1)).await, Ok(Ok("x".into())));
    assert_eq!(server.handle.call(hotkey(1), b"").await.err(), Some(CallError::Unsupported));
    assert_eq!(server.handle.call(hotkey(3), b"").await.err(), Some(CallError::Unreachable));
}
