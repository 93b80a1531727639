//! The topics and records that a lean miner gets.

use ganglion_p2p::{Event, Needs, PeerInfo, Topic, Verdict};
use ganglion_types::{
    AgreementMessage, Body, Canonical as _, Digest, Epoch, InclusionList, Item, Round, Vote,
    VoteType, proto,
};
use ganglion_watchdog::WATCHDOG;

use crate::support::{Node, SUBNET, config, hotkey, key};

fn vote(seed: u8, epoch: u64) -> Vec<u8> {
    let epoch = Epoch::new(epoch);
    let vote = Vote::sign(&SUBNET, VoteType::Prevote, epoch, Round::new(0), None, &key(seed));
    AgreementMessage::Vote(vote).to_bytes()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lean_miner_gets_lists_and_tasks_but_votes_only_when_it_asks() {
    let mut member = Node::start(config(1, &[])).await;
    let mut miner = Node::start(config(2, &[member.address()])).await;
    let is_full = |node: &Node| node.handle.neighbours().full.contains(&hotkey(2));
    member.wait_for_peers("a full miner", |_| is_full(&member)).await;
    miner.handle.set_needs(Needs { is_lean: true, lacks_votes: true, is_searching: false });
    member.wait_for_peers("a lean miner", |peers| !is_full(&member) && peers[0].subscribed).await;
    let list = InclusionList {
        signer: hotkey(1),
        epoch: Epoch::new(1),
        time: 1,
        body: Digest::ZERO,
        count: 0,
    };
    let list = AgreementMessage::List(Item::sign(SUBNET, Body::InclusionList(list), &key(1)));
    member.handle.publish(Topic::Outputs, b"answers".to_vec()).unwrap();
    member.handle.publish(Topic::Agreement, vote(1, 1)).unwrap();
    member.handle.publish(Topic::Agreement, list.to_bytes()).unwrap();
    member.handle.publish(Topic::Tasks, b"tasks".to_vec()).unwrap();
    assert_eq!(miner.validate_next(Verdict::Accept).await, (Topic::Agreement, list.to_bytes()));
    assert_eq!(miner.validate_next(Verdict::Accept).await.0, Topic::Tasks);
    miner.handle.publish(Topic::Outputs, b"own answers".to_vec()).unwrap();
    assert_eq!(member.validate_next(Verdict::Accept).await.1, b"own answers");
    miner.handle.set_needs(Needs { lacks_votes: true, ..Needs::default() });
    member.wait_for_peers("a full miner again", |_| is_full(&member)).await;
    assert!(member.handle.neighbours().witnesses.is_empty(), "it lacks the first vote");
    member.handle.publish(Topic::Agreement, vote(1, 2)).unwrap();
    let is_vote = |event| matches!(event, Event::Gossip { bytes, .. } if bytes == vote(1, 2));
    miner.event("the vote", |event| is_vote(event).then_some(())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_sends_exactly_the_records_that_are_asked_for() {
    let member = Node::start(config(1, &[])).await;
    let _other = Node::start(config(2, &[member.address()])).await;
    let miner = Node::start(config(3, &[member.address()])).await;
    let knows_both =
        |peers: &[PeerInfo]| peers.iter().filter(|peer| !peer.addresses.is_empty()).count() == 2;
    member.wait_for_peers("both records", knows_both).await;
    let ids = vec![hotkey(9).as_bytes().to_vec(), vec![1], hotkey(2).as_bytes().to_vec()];
    let extension = proto::ExtensionRequest {
        records: Some(Box::new(proto::ItemsRequest { ids })),
        ..proto::ExtensionRequest::default()
    };
    let request = proto::Request { request: Some(proto::request::Request::Extension(extension)) };
    let response = miner.handle.ask(hotkey(1), request, WATCHDOG).await.unwrap();
    let Some(proto::response::Response::Peers(peers)) = response.response else { panic!() };
    let signers =
        peers.records.into_iter().map(|item| *Item::from_proto(item).unwrap().body().signer());
    assert_eq!(signers.collect::<Vec<_>>(), [*hotkey(2).as_bytes()]);
}
