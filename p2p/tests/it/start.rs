//! Starting, stopping and starting again.

use std::assert_matches;

use ganglion_p2p::{Config, Event, StartError, StopReason, start};

use crate::support::{Node, config};

#[tokio::test]
async fn reports_a_port_in_use_and_frees_it_on_shutdown() {
    let mut first = Node::start(config(1, &[])).await;
    let listen = first.handle.listen_addresses();
    let taken = Config { listen: listen.clone(), ..config(2, &[]) };
    match start(taken.clone()).await {
        Err(StartError::PortTaken { address }) => assert_eq!(Some(&address), listen.first()),
        other => panic!("a second listener at one port: {other:?}"),
    }
    first.handle.shutdown();
    let reason = first
        .event("the stop event", |event| match event {
            Event::Stopped { reason } => Some(reason),
            _ => None,
        })
        .await;
    assert_eq!(reason, StopReason::Asked);
    first.stop().await;
    let second = Node::start(taken).await;
    assert_eq!(second.handle.listen_addresses(), listen);
}

#[tokio::test]
async fn non_local_listen_address_fails_with_a_hint() {
    let foreign = Config { listen: vec!["/ip4/198.51.100.7/tcp/0".into()], ..config(1, &[]) };
    let error = start(foreign).await.unwrap_err();
    assert_matches!(error, StartError::Listen { .. });
    assert!(error.to_string().contains("is it an address of this host"), "{error}");
}

#[tokio::test]
async fn the_network_ends_with_its_last_handle() {
    let Node { handle, mut events } = Node::start(config(1, &[])).await;
    let second = handle.clone();
    drop(handle);
    assert_eq!(second.peers(), []);
    drop(second);
    let mut reason = None;
    while let Some(event) = events.recv().await {
        if let Event::Stopped { reason: reported } = event {
            reason = Some(reported);
        }
    }
    assert_eq!(reason, Some(StopReason::NoHandle));
}

#[tokio::test]
async fn a_rotated_key_is_found_at_the_address_of_its_former_one() {
    use crate::support::{Node, hotkey};

    let rotated = Node::start(config(2, &[])).await;
    let id = |seed| ganglion_p2p::peer_id(&hotkey(seed)).unwrap();
    let outdated = rotated.address().replace(&id(2), &id(1));
    let peer = Node::start(config(3, &[outdated])).await;
    peer.handle.set_rotations([(hotkey(1), hotkey(2))]);
    rotated.wait_connected(1).await;
}
