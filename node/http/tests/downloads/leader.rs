//! Tests of the leader's download, through the HTTP server.

use std::fs;
use std::os::unix::fs::FileExt as _;

use ganglion_config::settings::Explorer;
use ganglion_runtime::competition::submissions::Options;
use ganglion_runtime::competition::submissions::fixture::{
    Node, PART, PeerKind, Subnet, archive, dirs, private_subnet, stored, two_tracks,
};
use ganglion_types::extensions::Rules;
use ganglion_types::submission::PART_BYTES;
use ganglion_watchdog::WATCHDOG;

use crate::site::Site;

const LEADER: &str = "/v1/downloads/leader";

fn public_subnet() -> Subnet {
    Subnet::with(|manifest| manifest.hyperparameters.extensions.rules = Rules::V2)
}

async fn site_of(node: &Node) -> Site {
    let settings = Explorer { download_rate: 1 << 30, ..Explorer::default() };
    Site::start(node.shared(), settings, |it| it.submissions = Some(node.submissions.clone())).await
}

/// Returns more bytes than the sockets' buffers hold, so that an unread download stays unfinished.
fn large() -> Vec<u8> {
    vec![7; 24 * PART]
}

#[tokio::test]
async fn nobody_gets_a_private_leader_even_from_a_node_that_holds_it() {
    let (mut subnet, [a, b, c, d]) = (private_subnet(), dirs());
    let author = subnet.offering(3, &a).await;
    let validator = subnet.offering(1, &b).await;
    let observer = subnet.offering(9, &c).await;
    let sites = [site_of(&author).await, site_of(&validator).await, site_of(&observer).await];

    let first = subnet.submit(3, &author, &archive(1)).await;
    validator.until_held(&first).await;
    assert_eq!(sites[1].status_for_all(LEADER).await, 404, "a queued entry does not lead");
    subnet.decide(3);
    for site in &sites {
        assert_eq!(site.status_for_all(LEADER).await, 403);
        let listed = &site.downloads().await["leaders"][0];
        assert!(listed["state"] == "private" && listed["url"].is_null(), "{listed}");
        assert!(listed["released_in_ms"].as_u64().unwrap() > 0);
    }
    assert!(observer.plans_nothing());

    subnet.release_leader();
    observer.until_held(&first).await;
    assert!(!observer.is_unpacked(&first));
    for site in &sites {
        assert_eq!(site.get(LEADER).await.body().await, archive(1));
    }

    // The former leader stays public, but must not pass for its private successor.
    let rival = subnet.honest(4, &d).await;
    let second = subnet.win(4, &rival, &archive(2)).await;
    validator.until_held(&second).await;
    for site in &sites {
        assert_eq!(site.status_for_all(LEADER).await, 403);
    }
}

#[tokio::test]
async fn a_revision_that_hides_the_leader_again_ends_its_downloads() {
    let (mut subnet, [dir]) = (private_subnet(), dirs());
    let author = subnet.offering(3, &dir).await;
    let site = site_of(&author).await;
    subnet.win(3, &author, &large()).await;
    subnet.release_leader();
    let begun = site.get(LEADER).await;
    assert_eq!(begun.status, 200);

    subnet.revise(0, "competition.private_epochs", 1_000);
    assert!(begun.body().await.len() < large().len());
    assert_eq!(site.status_for_all(LEADER).await, 403);
}

#[tokio::test]
async fn a_download_keeps_its_bytes_when_a_private_entry_takes_the_lead() {
    let (mut subnet, [a, b, c]) = (private_subnet(), dirs());
    let miners = [subnet.honest(3, &a).await, subnet.honest(4, &b).await];
    let validator = subnet.offering(1, &c).await;
    let site = site_of(&validator).await;
    let first = subnet.win(3, &miners[0], &large()).await;
    let second = subnet.submit(4, &miners[1], &archive(2)).await;
    subnet.release_leader();
    validator.until_held(&first).await;
    validator.until_held(&second).await;

    let begun = site.get(LEADER).await;
    subnet.decide(4);
    assert!(begun.body().await == large());
    assert_eq!(site.get(LEADER).await.status, 403);
}

#[tokio::test]
async fn without_the_setting_a_visitor_gets_no_leader_and_starts_no_fetch() {
    let (mut subnet, [a, b]) = (public_subnet(), dirs());
    let author = subnet.honest(3, &a).await;
    let observer = subnet.honest(9, &b).await;
    subnet.win(3, &author, &archive(1)).await;
    for node in [&author, &observer] {
        let site = site_of(node).await;
        assert_eq!(site.status_for_all(LEADER).await, 403);
        let listed = site.downloads().await;
        assert!(listed["offers_leader"] == false && listed["leaders"][0]["state"] == "not_offered");
    }
    assert!(observer.plans_nothing());
}

#[tokio::test]
async fn a_damaged_archive_is_not_served_until_it_is_fetched_again() {
    let (mut subnet, [a, b]) = (public_subnet(), dirs());
    let author = subnet.honest(3, &a).await;
    let observer = subnet.offering(9, &b).await;
    let site = site_of(&observer).await;
    let row = subnet.win(3, &author, &archive(1)).await;
    observer.plans_nothing();
    observer.until_held(&row).await;
    author.stop().await;

    let path = stored(&b, &row.commitment).join("archive.tar");
    fs::File::options().write(true).open(path).unwrap().write_all_at(b"x", PART_BYTES).unwrap();
    let received = site.get(LEADER).await.body().await;
    assert!(received.len() <= PART && archive(1).starts_with(&received));
    assert_eq!(site.status_for_all(LEADER).await, 503);
    assert_eq!(site.downloads().await["leaders"][0]["state"], "fetching");

    let _author = subnet.honest(3, &a).await;
    observer.until_held(&row).await;
    assert_eq!(site.get(LEADER).await.body().await, archive(1));
}

#[tokio::test]
async fn former_leaders_leave_the_offered_one_its_share_of_the_quota() {
    let mut subnet = private_subnet();
    subnet.revise(0, "rules", 3);
    let [a, b, c] = dirs();
    let miners = [subnet.honest(3, &a).await, subnet.honest(4, &b).await];
    let quota = Some(2 * archive(1).len() as u64);
    let options = Options { offer_leader: true, quota, ..Options::default() };
    let observer = subnet.node(9, &c, options, PeerKind::Honest).await;

    for (number, miner) in [3, 4].into_iter().zip(&miners) {
        let row = subnet.win(number, miner, &archive(number)).await;
        subnet.release_leader();
        observer.plans_nothing();
        observer.until_held(&row).await;
    }
}

#[tokio::test]
async fn a_leader_that_exceeds_the_quota_is_listed_with_that_reason() {
    let (mut subnet, [a, b]) = (public_subnet(), dirs());
    let author = subnet.honest(3, &a).await;
    let options = Options { offer_leader: true, quota: Some(1), ..Options::default() };
    let observer = subnet.node(9, &b, options, PeerKind::Honest).await;
    subnet.win(3, &author, &archive(1)).await;
    observer.plans_nothing();

    let listed = &site_of(&observer).await.downloads().await["leaders"][0];
    assert_eq!(listed["state"], "failed");
    assert!(listed["reason"].as_str().unwrap().contains("submission_quota"), "{listed}");
}

#[tokio::test]
async fn each_active_track_offers_its_own_leader() {
    let (mut subnet, [a, b, c]) = (two_tracks(0), dirs());
    let miners = [subnet.honest(3, &a).await, subnet.honest(5, &b).await];
    let observer = subnet.offering(9, &c).await;
    let site = site_of(&observer).await;
    let rows = [
        subnet.submit(3, &miners[0], &archive(3)).await,
        subnet.submit(5, &miners[1], &archive(5)).await,
    ];
    while !subnet.state.queue().is_empty() {
        subnet.play(|_| 500_000);
    }

    for (place, fill) in [(0, 3), (1, 5)] {
        observer.until_held(&rows[place]).await;
        let listed = &site.downloads().await["leaders"][place];
        let response = site.get(&format!("/{}", listed["url"].as_str().unwrap())).await;
        assert!(response.head.contains(&format!("attachment; filename={}", listed["file_name"])));
        assert_eq!(response.body().await, archive(fill));
    }

    subnet.revise_tracks(|all| (all[0].share, all[1].share) = (1_000_000, 0));
    assert_eq!(site.status_for_all(&format!("{LEADER}?track=b")).await, 400);
    assert_eq!(site.downloads().await["leaders"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn downloads_that_fill_the_slots_of_an_address_leave_other_requests_alone() {
    let (mut subnet, [dir]) = (public_subnet(), dirs());
    let author = subnet.offering(3, &dir).await;
    let site = site_of(&author).await;
    subnet.win(3, &author, &large()).await;

    let unread = futures::future::join_all((0..12).map(|_| site.get(LEADER))).await;
    assert!(unread.iter().all(|response| response.status == 200));
    let refused = site.get(LEADER).await;
    assert!(refused.status == 429 && refused.head.contains("retry-after: 10"), "{}", refused.head);
    assert_eq!(site.downloads().await["leaders"][0]["state"], "ready");

    drop(unread);
    let admitted = async { while site.get(LEADER).await.status != 200 {} };
    tokio::time::timeout(WATCHDOG, admitted).await.unwrap();
}
