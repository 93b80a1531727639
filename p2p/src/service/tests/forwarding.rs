//! Whose message it is, and when it needs a bridge.

use ganglion_types::{
    AgreementMessage, Body, Canonical as _, Digest, Epoch, InclusionList, Item, Round, Vote,
    VoteType,
};
use prost::Message as _;

use super::*;
use crate::carriers::Needs;
use crate::forwarding::{author, is_list_of};
use crate::record::tests::{SUBNET, key};

fn hotkey(seed: u8) -> Hotkey {
    sign::hotkey_of(&key(seed))
}

#[test]
fn the_signer_is_found_without_decoding() {
    let (signer, epoch) = (hotkey(1), Epoch::new(1));
    let list = InclusionList { signer, epoch, time: 1, body: Digest::ZERO, count: 0 };
    let item = Item::sign(SUBNET, Body::InclusionList(list), &key(1));
    let vote = Vote::sign(&SUBNET, VoteType::Prevote, epoch, Round::new(0), None, &key(1));
    let proposal = proto::Proposal { signer: signer.as_bytes().to_vec(), ..Default::default() };
    let message = Some(proto::agreement_message::Message::Proposal(proposal));

    for (topic, bytes, is_list) in [
        (Topic::Outputs, item.to_bytes(), false),
        (Topic::Agreement, AgreementMessage::List(item).to_bytes(), true),
        (Topic::Agreement, AgreementMessage::Vote(vote).to_bytes(), false),
        (Topic::Agreement, proto::AgreementMessage { message }.encode_to_vec(), false),
    ] {
        assert_eq!(author(topic, &bytes), Some(signer));
        assert_eq!(is_list_of(&signer, topic, &bytes), is_list);
        for length in 0..bytes.len() {
            assert!(author(topic, &bytes[..length]).is_none_or(|found| found == signer));
        }
    }
}

#[tokio::test]
async fn answers_need_a_bridge_only_to_a_member_that_may_be_up() {
    let [own, member, miner, stranger, other] =
        [1, 2, 3, 4, 5].map(|seed| identity::peer_of(&hotkey(seed)).unwrap());
    let lacking = Subscriptions::of(Needs::default(), Some(&[hotkey(2)]));
    let direct = Subscriptions::of(Needs::default(), Some(&[]));
    let silent = Subscriptions::of(Needs::default(), None);

    for (case, change, is_needed) in [
        ("nobody reaches the member", (other, &lacking), false),
        ("a peer outside the mesh is silent", (other, &silent), false),
        ("the miner reaches it", (miner, &direct), false),
        ("the stranger reaches it", (stranger, &direct), true),
        ("the stranger is silent", (stranger, &silent), true),
        ("the miner is silent", (miner, &silent), true),
        ("another peer reaches it", (other, &direct), true),
        ("this node reaches it", (member, &silent), true),
    ] {
        let now = Instant::now();
        let validated = ValidatedConfig::new(Config::new(key(1), SUBNET)).unwrap();
        let (sender, _events) = mpsc::channel(EVENTS_MAX);
        let (snapshot, _) = watch::channel(Snapshot::default());
        let mut service = Service::new(&validated, sender, snapshot, now).unwrap();
        service.preferred = [own, member].into();
        service.registered = [own, member, miner].into();

        for (peer, subscriptions) in [(miner, &lacking), (stranger, &lacking), change] {
            service.peers.on_connected(peer, Direction::Inbound, now);
            service.connected_mut(&peer).unwrap().subscriptions = subscriptions.clone();
        }
        assert_eq!(service.needs_stranger(&miner, &stranger, Topic::Outputs), is_needed, "{case}");
    }
}

/// The member is two bridges away, so that no peer announces it.
#[tokio::test]
async fn accepted_tasks_show_that_a_distant_member_is_up() {
    let [own, member, miner, stranger] =
        [1, 2, 3, 4].map(|seed| identity::peer_of(&hotkey(seed)).unwrap());
    let now = Instant::now();
    let validated = ValidatedConfig::new(Config::new(key(1), SUBNET)).unwrap();
    let (sender, mut events) = mpsc::channel(EVENTS_MAX);
    let (snapshot, _) = watch::channel(Snapshot::default());
    let mut service = Service::new(&validated, sender, snapshot, now).unwrap();
    service.preferred = [own, member].into();
    service.registered = [own, member, miner].into();
    let connect = |service: &mut Service, peer| {
        service.peers.on_connected(peer, Direction::Inbound, now);
        service.connected_mut(&peer).unwrap().subscriptions =
            Subscriptions::of(Needs::default(), Some(&[hotkey(2)]));
    };
    connect(&mut service, miner);
    connect(&mut service, stranger);

    let tasks = proto::TaskBatch { signer: hotkey(2).as_bytes().to_vec(), ..Default::default() };
    let item = proto::Item { body: tasks.encode_to_vec(), ..Default::default() };
    for (verdict, is_needed) in [(Verdict::Ignore, false), (Verdict::Accept, true)] {
        let (topic, data) = (service.topics.hash(Topic::Tasks), item.encode_to_vec());
        let message = gossipsub::Message { source: None, data, sequence_number: None, topic };
        let message_id = gossipsub::MessageId::new(&[1]);
        let event = gossipsub::Event::Message { propagation_source: stranger, message_id, message };
        service.on_gossip(event, now);
        let Ok(Event::Gossip { token, .. }) = events.try_recv() else { panic!("no message") };
        service.on_completion(Completion::Verdict { token, verdict });
        service.update_subscriptions();
        assert_eq!(service.needs_stranger(&miner, &stranger, Topic::Outputs), is_needed);
    }

    connect(&mut service, member);
    service.update_subscriptions();
    service.on_disconnected(member, now);
    assert!(!service.needs_stranger(&miner, &stranger, Topic::Outputs), "it came and stopped");
}
