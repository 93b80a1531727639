use std::assert_matches;

use ed25519_dalek::SigningKey;
use ganglion_config::invitation::{Invitation, PeerAddress};
use ganglion_persist::snapshots::serve::PRUNED;
use ganglion_types::{Coldkey, Manifest, Rao, SubnetId};
use ganglion_watchdog::WATCHDOG;

use super::*;

/// Returns a manifest that is large enough to be transferred in three parts.
fn large() -> Manifest {
    let mut manifest = Manifest::clone(crate::fixture::genesis(false).manifest());
    let account = |number: u32| {
        let mut key = [0; 32];
        key[..4].copy_from_slice(&number.to_be_bytes());
        (Coldkey::new(key), Rao::new(1))
    };
    manifest.accounts = (0..30_000).map(account).collect();
    assert!(manifest.encoded_len() as u64 > 2 * submission::PART_BYTES);
    manifest
}

/// Starts a peer of `subnet` that has pruned its first epochs and answers manifest requests with
/// `serve`.
async fn peer(
    subnet: SubnetId,
    seed: u8,
    serve: impl Fn(u32) -> proto::Response + Send + 'static,
) -> PeerAddress {
    let config = p2p::Config::new(SigningKey::from_bytes(&[seed; 32]), subnet);
    let (network, mut events) = p2p::start(config).await.unwrap();
    let address = PeerAddress::at(&network.listen_addresses()[0], &network.local_peer_id());
    tokio::spawn(async move {
        let pruned =
            || proto::Response { response: Some(crate::driver::bridge::refusal(PRUNED, "old")) };
        while let Some(event) = events.recv().await {
            if let p2p::Event::Request { request, token, .. } = event {
                network.respond(token, requested_part(&request).map_or_else(pruned, &serve));
            }
        }
    });
    address.unwrap()
}

async fn fetch_from(subnet: SubnetId, peers: Vec<PeerAddress>) -> Result<Fetched, FetchError> {
    let (invitation, key) =
        (Invitation::new(subnet, peers, None), SigningKey::from_bytes(&[9; 32]));
    fetch(&invitation.unwrap(), key, WATCHDOG, |_| {}).await
}

#[tokio::test]
async fn fetches_a_multipart_manifest_despite_a_byzantine_peer() {
    let (subnet, bytes) = (large().subnet_id(), large().to_bytes());
    let other = Manifest { name: "other".into(), ..large() }.to_bytes();
    let byzantine = peer(subnet, 1, move |part| response(&other, part)).await;
    let honest = peer(subnet, 2, move |part| response(&bytes, part)).await;
    let fetched = fetch_from(subnet, vec![byzantine, honest]).await.unwrap();
    assert_eq!((fetched.manifest.subnet_id(), fetched.is_pruned), (subnet, true));
}

#[tokio::test]
async fn wrong_empty_and_oversized_manifests_are_each_a_mismatch() {
    let subnet = SubnetId::new([1; 32]);
    let oversized = |part| {
        assert_eq!(part, 0);
        response(&vec![0; BYTES_MAX as usize + 1], 0)
    };
    let peers = vec![
        peer(subnet, 1, |part| response(b"other", part)).await,
        peer(subnet, 2, |part| response(b"", part)).await,
        peer(subnet, 3, oversized).await,
    ];
    let error = fetch_from(subnet, peers).await.unwrap_err();
    assert_matches!(error, FetchError::Mismatch(_));
    assert_eq!(error.to_string().matches("does not match the subnet id").count(), 3, "{error}");
}
