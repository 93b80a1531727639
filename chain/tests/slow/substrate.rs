//! The Substrate backend against a node with a real runtime.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use ganglion_chain::substrate::{Place, RegistryReader, Settings, Substrate};
use ganglion_chain::{Anchor as _, AnchorError, ChainPoint, Finality, Prepared, Status};
use ganglion_types::Epoch;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

use crate::chopsticks::{ERA, FUNDS, Node, SUBNET, hotkey, payload};

/// Submits a transaction and builds a block that includes it.
async fn include(node: &Node, chain: &Substrate, prepared: &Prepared) {
    chain.submit(prepared).await.unwrap();
    node.blocks(1).await;
}

fn point(status: Status) -> ChainPoint {
    match status {
        Status::Final(point) => point,
        other => panic!("expected a final status, got {other:?}"),
    }
}

#[tokio::test]
async fn publishes_finds_and_verifies_an_anchor_and_rejects_forgeries() {
    let node = Node::start().await;
    node.fund(&hotkey(1), FUNDS).await;
    let (chain, anchored) = (node.chain(Some(1)), payload(1, 5, 7));
    assert_eq!(chain.status(&anchored, &[]).await, Ok(Status::Absent));

    let prepared = chain.prepare(&anchored, &[], None).await.unwrap();
    assert_eq!(chain.status(&anchored, std::slice::from_ref(&prepared)).await, Ok(Status::Absent));
    include(&node, &chain, &prepared).await;
    let attempts = [prepared];
    let location = point(chain.status(&anchored, &attempts).await.unwrap());
    assert_eq!(location.transaction, attempts[0].id);
    // The anchor is found without its transactions or a warm index, and a resubmission is stale.
    assert_eq!(chain.status(&anchored, &[]).await, Ok(Status::Final(location)));
    assert_eq!(node.chain(Some(1)).status(&anchored, &[]).await, Ok(Status::Final(location)));
    assert_eq!(chain.submit(&attempts[0]).await.unwrap_err().kind(), "stale");

    // A reader without a key finds the anchor.
    let reader = node.chain(None);
    let found = reader.find(SUBNET, Epoch::new(3)..=Epoch::new(9)).await.unwrap();
    assert_eq!(found.len(), 1);
    assert_eq!((found[0].payload, found[0].point), (anchored, location));
    assert_eq!(found[0].publisher.as_bytes(), hotkey(1).as_bytes());
    assert_eq!(found[0].finality, Finality::Final);
    assert_eq!(reader.find(SUBNET, Epoch::new(6)..=Epoch::new(9)).await, Ok(Vec::new()));

    let verified = reader.verify(&anchored, &location).await.unwrap();
    assert_eq!(verified.publisher.as_bytes(), hotkey(1).as_bytes());
    assert_eq!(verified.finality, Finality::Final);
    assert!(verified.time.is_some());
    for expected in [
        "the runtime reports that the call succeeded",
        "its account signed it, for this chain and with this content",
    ] {
        assert!(verified.checked.contains(&expected), "{expected}");
    }
    let forgeries = [
        (payload(1, 5, 8), location, "does not contain this anchor"),
        (anchored, ChainPoint { block: [9; 32], ..location }, "and not"),
        (anchored, ChainPoint { height: location.height + 50, ..location }, "no block"),
        (anchored, ChainPoint { index: 0, ..location }, "is unsigned"),
        (anchored, ChainPoint { index: location.index + 1, ..location }, "no extrinsic"),
        (anchored, ChainPoint { transaction: [9; 32], ..location }, "a different hash"),
    ];
    for (payload, location, reason) in forgeries {
        let error = reader.verify(&payload, &location).await.unwrap_err();
        assert_eq!(error.kind(), "mismatch");
        assert!(error.to_string().contains(reason), "{error} does not contain {reason}");
    }

    // A different cut for the same epoch conflicts with the publisher's anchor.
    match chain.status(&payload(5, 5, 8), &[]).await {
        Err(AnchorError::Conflict(expected)) => assert_eq!(*expected, anchored),
        other => panic!("{other:?}"),
    }

    let survey = chain.survey().await.unwrap();
    assert_eq!((survey.unit, survey.warning), (("DOT", 10), None));
    assert_eq!((survey.height, survey.finalized), (node.height().await, node.height().await));
    // The actual fee does not exceed the estimate.
    let spent = FUNDS - survey.balance.unwrap();
    assert!(spent > 0 && spent <= attempts[0].fee_max, "{spent} of {}", attempts[0].fee_max);
    assert!(survey.price > 0);
    assert_eq!(chain.cost(&[location.transaction, [9; 32]]).await, Ok(spent));
    assert_eq!(chain.cost(&[[9; 32]]).await, Ok(0));
}

#[tokio::test]
async fn submission_resumes_once_the_account_is_funded() {
    let node = Node::start().await;
    let (chain, anchored) = (node.chain(Some(2)), payload(1, 1, 7));
    let AnchorError::Funds { have: 0, need } =
        chain.prepare(&anchored, &[], None).await.unwrap_err()
    else {
        panic!("expected insufficient funds")
    };
    assert!(need > 0);

    // If the account is emptied after signing, the submission fails but can be retried.
    node.fund(&hotkey(2), FUNDS).await;
    let prepared = chain.prepare(&anchored, &[], None).await.unwrap();
    node.fund(&hotkey(2), 1_000).await;
    node.blocks(1).await;
    let refused = chain.submit(&prepared).await.unwrap_err();
    assert_eq!(refused, AnchorError::Funds { have: 1_000, need: prepared.fee_max });
    assert!(!refused.is_transient() && !refused.is_permanent(), "held, neither retried nor parked");
    assert_eq!(chain.status(&anchored, std::slice::from_ref(&prepared)).await, Ok(Status::Absent));

    node.fund(&hotkey(2), FUNDS).await;
    node.blocks(1).await;
    include(&node, &chain, &prepared).await;
    let location = point(chain.status(&anchored, std::slice::from_ref(&prepared)).await.unwrap());
    assert_eq!(location.transaction, prepared.id);
}

#[tokio::test]
async fn expired_transaction_is_dead_and_its_nonce_is_reused() {
    let node = Node::start().await;
    node.fund(&hotkey(3), FUNDS).await;
    node.blocks(1).await;
    let (chain, anchored) = (node.chain(Some(3)), payload(4, 4, 7));
    let first = chain.prepare(&anchored, &[], None).await.unwrap();
    let expires = first.expires.unwrap();
    assert_eq!(expires, node.height().await + ERA - 1);

    // One block before its expiry, the transaction is still alive.
    node.blocks(expires - 1 - node.height().await).await;
    assert_eq!(chain.status(&anchored, std::slice::from_ref(&first)).await, Ok(Status::Absent));
    node.blocks(1).await;
    assert_eq!(node.height().await, expires);
    assert_eq!(chain.status(&anchored, std::slice::from_ref(&first)).await, Ok(Status::Dead));
    assert_eq!(chain.submit(&first).await.unwrap_err().kind(), "stale");

    let second = chain.prepare(&anchored, std::slice::from_ref(&first), None).await.unwrap();
    assert_eq!(second.nonce, first.nonce);
    // A transaction can be included in the last block of its era.
    node.blocks(second.expires.unwrap() - 1 - node.height().await).await;
    include(&node, &chain, &second).await;
    let attempts = [first, second];
    let location = point(chain.status(&anchored, &attempts).await.unwrap());
    assert_eq!(
        (location.height, Some(location.height)),
        (node.height().await, attempts[1].expires)
    );
    assert_eq!(location.transaction, attempts[1].id);
}

#[tokio::test]
async fn includes_either_a_transaction_or_its_replacement() {
    let node = Node::start().await;
    node.fund(&hotkey(4), FUNDS).await;
    node.blocks(1).await;
    let (chain, anchored) = (node.chain(Some(4)), payload(4, 4, 7));
    let first = chain.prepare(&anchored, &[], None).await.unwrap();
    chain.submit(&first).await.unwrap();
    assert_eq!(chain.status(&anchored, std::slice::from_ref(&first)).await, Ok(Status::Pending));

    // The replacement has the same nonce and a higher fee.
    let second = chain.prepare(&anchored, std::slice::from_ref(&first), None).await.unwrap();
    assert_eq!(second.nonce, first.nonce);
    assert!(second.id != first.id && second.fee_max > first.fee_max);
    chain.submit(&second).await.unwrap();
    let attempts = [first, second];
    node.blocks(1).await;
    let location = point(chain.status(&anchored, &attempts).await.unwrap());
    assert!(attempts.iter().any(|attempt| attempt.id == location.transaction));
    node.blocks(2).await;
    let found = chain.find(SUBNET, Epoch::new(4)..=Epoch::new(4)).await.unwrap();
    assert_eq!(found.len(), 1, "one anchor, not one per transaction");
}

#[tokio::test]
async fn resubmits_an_anchor_after_a_reorg() {
    let node = Node::start().await;
    node.fund(&hotkey(5), FUNDS).await;
    node.blocks(2).await;
    let (chain, anchored) = (node.chain(Some(5)), payload(4, 4, 7));
    let before = node.height().await;
    let prepared = chain.prepare(&anchored, &[], None).await.unwrap();
    include(&node, &chain, &prepared).await;
    let attempts = [prepared];
    let first = point(chain.status(&anchored, &attempts).await.unwrap());
    let reader = node.chain(None);
    assert!(reader.verify(&anchored, &first).await.is_ok());

    // A reorganisation of two blocks removes the anchor, also for backends that have indexed it.
    node.rewind(before - 1).await;
    node.blocks(3).await;
    assert_eq!(chain.status(&anchored, &attempts).await, Ok(Status::Absent));
    assert_eq!(chain.find(SUBNET, Epoch::new(4)..=Epoch::new(4)).await, Ok(Vec::new()));
    assert_eq!(reader.verify(&anchored, &first).await.unwrap_err().kind(), "mismatch");
    let again = chain.prepare(&anchored, &attempts, None).await.unwrap();
    assert_eq!(again.nonce, attempts[0].nonce);
    include(&node, &chain, &again).await;
    let attempts = [attempts[0].clone(), again];
    let second = point(chain.status(&anchored, &attempts).await.unwrap());
    assert_ne!(second.block, first.block);
}

/// A TCP proxy to the node that the test can disconnect.
struct Proxy {
    url: String,
    cut: Arc<AtomicBool>,
    sender: tokio::sync::watch::Sender<bool>,
}

impl Proxy {
    async fn to(url: &str) -> Self {
        let node = url.strip_prefix("ws://").unwrap().to_owned();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("ws://{}", listener.local_addr().unwrap());
        let cut = Arc::new(AtomicBool::new(false));
        let (sender, receiver) = tokio::sync::watch::channel(false);
        let is_cut = Arc::clone(&cut);
        tokio::spawn(async move {
            while let Ok((mut client, _)) = listener.accept().await {
                if is_cut.load(Ordering::SeqCst) {
                    continue;
                }
                let (node, mut receiver) = (node.clone(), receiver.clone());
                tokio::spawn(async move {
                    let mut upstream = TcpStream::connect(node).await.unwrap();
                    tokio::select! {
                        _ = copy_bidirectional(&mut client, &mut upstream) => {}
                        _ = receiver.wait_for(|cut| *cut) => {}
                    }
                });
            }
        });
        Self { url, cut, sender }
    }

    fn set_cut(&self, cut: bool) {
        self.cut.store(cut, Ordering::SeqCst);
        self.sender.send_replace(cut);
    }
}

#[tokio::test]
async fn outage_is_transient_and_the_backend_reconnects() {
    let node = Node::start().await;
    node.fund(&hotkey(6), FUNDS).await;
    let proxy = Proxy::to(&node.url).await;
    let (chain, anchored) = (node.chain_at(&proxy.url, Some(6)), payload(4, 4, 7));
    let prepared = chain.prepare(&anchored, &[], None).await.unwrap();

    proxy.set_cut(true);
    let error = chain.submit(&prepared).await.unwrap_err();
    assert_eq!((error.kind(), error.is_transient()), ("unreachable", true));
    assert_eq!(chain.survey().await.unwrap_err().kind(), "unreachable");
    node.blocks(3).await;

    proxy.set_cut(false);
    assert_eq!(chain.status(&anchored, std::slice::from_ref(&prepared)).await, Ok(Status::Absent));
    include(&node, &chain, &prepared).await;
    let location = point(chain.status(&anchored, std::slice::from_ref(&prepared)).await.unwrap());
    assert_eq!(location.transaction, prepared.id);
}

#[tokio::test]
async fn a_node_of_another_chain_and_a_runtime_without_the_call_are_refused() {
    let node = Node::start().await;
    node.fund(&hotkey(7), FUNDS).await;
    let settings =
        |genesis, place| Settings { url: node.url.clone(), genesis, place, era: ERA, lookback: 10 };
    let key = || Some(ed25519_dalek::SigningKey::from_bytes(&[7; 32]));

    let other = Substrate::new(&settings([1; 32], Place::Remark), key()).unwrap();
    assert_eq!(other.survey().await.unwrap_err().kind(), "wrong_chain");

    let both = Substrate::new(&settings(node.genesis, Place::Both { netuid: 1 }), key()).unwrap();
    let refused = both.prepare(&payload(1, 1, 7), &[], None).await.unwrap_err();
    assert!(refused.is_permanent());
    assert!(refused.to_string().contains("no call Commitments.set_commitment"), "{refused}");
    assert!(both.survey().await.unwrap().warning.is_some());

    // A runtime whose metadata describes no registry is refused. At genesis, the reader would
    // report a node that is behind instead.
    node.blocks(1).await;
    let every = std::num::NonZeroU64::new(1).unwrap();
    let reader = RegistryReader::new(&node.url, node.genesis, 1, every).unwrap();
    let refused = reader.newest().await.unwrap_err();
    assert!(refused.is_permanent() && refused.to_string().contains("9382"), "{refused}");
}
