//! Tests of the package's download and README.

use ganglion_api::package::PackageState;
use ganglion_config::settings::Explorer;
use ganglion_runtime::package::fixture::{Node, PeerKind, Subnet, archive_of, until};

use crate::site::Site;

async fn site_of(node: &Node, settings: Explorer) -> Site {
    Site::start(node.shared(), settings, |it| it.packages = Some(node.packages.clone())).await
}

#[tokio::test]
async fn only_a_competition_offers_its_package() {
    let mut subnet = Subnet::with(archive_of(&[("ganglion.toml", "validator = 'true'")]));
    let node = subnet.node(1, PeerKind::Founder).await;
    node.reaches(PackageState::Fetched).await;
    let site = site_of(&node, Explorer::default()).await;
    assert_eq!(site.status_for_all("/v1/downloads/package").await, 404);
    assert!(site.downloads().await["package"].is_null());
}

#[tokio::test]
async fn a_readme_is_not_sent_again_to_a_visitor_who_has_it() {
    let files = [("ganglion.toml", "validator = 'true'"), ("README.md", "Sort wines.")];
    let mut subnet = Subnet::with(archive_of(&files));
    let node = subnet.node(1, PeerKind::Founder).await;
    until(|| node.packages.readme(subnet.digest()).is_some()).await;
    let site = site_of(&node, Explorer::default()).await;
    let path = format!("/v1/package/{}/readme", subnet.digest().to_hex());

    let first = site.get(&path).await;
    let etag = first.head.lines().find_map(|line| line.strip_prefix("etag: ")).unwrap();
    let again = site.revalidate(&path, etag).await;
    assert_eq!(again.status, 304);
    assert!(again.body().await.is_empty());

    let older = site.revalidate(&path, &etag.replace(env!("CARGO_PKG_VERSION"), "0.1.0")).await;
    assert_eq!(older.status, 200);
    assert!(String::from_utf8(older.body().await).unwrap().contains("Sort wines."));
}

#[tokio::test]
async fn an_invalid_package_is_not_listed_as_fetching() {
    let mut subnet = Subnet::competition(archive_of(&[("a", "x")]));
    let node = subnet.node(1, PeerKind::Founder).await;
    node.reaches(PackageState::Failed).await;
    let listed = &site_of(&node, Explorer::default()).await.downloads().await["package"];
    assert_eq!(listed["state"], "failed");
    assert!(listed["reason"].as_str().unwrap().contains("invalid"), "{listed}");
}

#[tokio::test]
async fn a_node_serves_exactly_the_archive_without_consenting_to_run_it() {
    const ROUTE: &str = "/v1/downloads/package";
    let large = "#".repeat(600_000);
    let mut subnet =
        Subnet::competition(archive_of(&[("ganglion.toml", "validator = 'true'"), ("a", &large)]));
    let newcomer = subnet.node(3, PeerKind::Newcomer).await;
    let site = site_of(&newcomer, Explorer::default()).await;
    assert_eq!(site.status_for_all(ROUTE).await, 503);

    let _founder = subnet.node(1, PeerKind::Founder).await;
    assert!(!newcomer.reaches(PackageState::Fetched).await.allowed);
    let listed = &site.downloads().await["package"];
    assert_eq!(listed["digest"], subnet.digest().to_hex());
    let response = site.get(&format!("/{}", listed["url"].as_str().unwrap())).await;
    for header in [
        "content-type: application/octet-stream",
        "x-content-type-options: nosniff",
        &format!("content-length: {}", subnet.archive.len()),
        &format!("content-disposition: attachment; filename={}", listed["file_name"]),
    ] {
        assert!(response.head.contains(header), "{}", response.head);
    }
    assert!(response.body().await == subnet.archive);

    let closed = Explorer { download_rate: 0, ..Explorer::default() };
    let site = site_of(&newcomer, closed).await;
    assert_eq!(site.status_for_all(ROUTE).await, 403);
    assert_eq!(site.downloads().await["package"]["state"], "not_offered");
}
