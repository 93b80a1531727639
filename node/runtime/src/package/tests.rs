//! Tests of package transfer and consent, with nodes on a loopback network.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::{assert_matches, fs};

use ganglion_api::package::PackageState;
use ganglion_config::package::{Consent, allow, withdraw};
use ganglion_package::Packed;
use ganglion_types::package::BYTES_MAX;
use ganglion_worker::WorkerState;

use super::fixture::*;
use super::*;
use crate::status::notices::Level;

/// Changes the header of the first file, and corrects its checksum.
fn with_header(mut archive: Vec<u8>, at: usize, bytes: &[u8]) -> Vec<u8> {
    archive[at..at + bytes.len()].copy_from_slice(bytes);
    archive[148..156].fill(b' ');
    let sum: u32 = archive[..512].iter().copied().map(u32::from).sum();
    archive[148..156].copy_from_slice(format!("{sum:07o}\0").as_bytes());
    archive
}

#[test]
fn equal_files_give_an_equal_digest_and_the_size_is_bounded() {
    let files = [("ganglion.toml", "miner = 'python3 b.py'"), ("b.py", "1"), ("a.py", "2")];
    let (one, other) = (project(&files), project(&[files[2], files[1], files[0], ("log", "")]));
    fs::set_permissions(other.path().join("a.py"), fs::Permissions::from_mode(0o600)).unwrap();
    let id = |dir: &Path| Packed::of(dir).map(|packed| packed.id()).map_err(|e| e.to_string());
    assert_eq!(id(one.path()).unwrap(), id(other.path()).unwrap());
    fs::write(other.path().join("a.py"), "3").unwrap();
    assert_ne!(id(one.path()), id(other.path()));
    fs::File::create(one.path().join("a.py")).unwrap().set_len(BYTES_MAX).unwrap();
    assert!(id(one.path()).unwrap_err().starts_with("the package takes at least"));
    std::os::unix::fs::symlink(one.path().join("b.py"), other.path().join("c.py")).unwrap();
    assert!(id(other.path()).unwrap_err().contains("a link"));
    assert!(id(project(&[("ganglion.toml", "")]).path()).unwrap_err().contains("no program"));
}

#[tokio::test]
async fn skips_a_peer_that_sends_corrupt_data() {
    let large = "#".repeat(600_000);
    let mut subnet =
        Subnet::with(archive_of(&[("ganglion.toml", "description = 'd'"), ("a", &large)]));
    let corrupting = subnet.node(1, PeerKind::Corrupting).await;
    corrupting.reaches(PackageState::Fetched).await;
    let newcomer = subnet.node(3, PeerKind::Newcomer).await;
    until(|| newcomer.status().problem.is_some_and(|text| text.contains("sent other bytes"))).await;
    assert!(newcomer.packages.0.store.all().is_empty());
    let _honest = subnet.node(2, PeerKind::Founder).await;
    let status = newcomer.reaches(PackageState::Fetched).await;
    assert_eq!((status.description.as_deref(), status.problem), (Some("d"), None));
}

#[tokio::test]
async fn a_package_that_cannot_be_unpacked_leaves_nothing_and_runs_nothing() {
    let valid = archive_of(&[("a", "x"), ("ganglion.toml", "validator = 'true'")]);
    for (archive, cause) in [
        (with_header(valid.clone(), 0, b"../escaped"), "contains a path with `..`"),
        (with_header(valid, 124, b"77777777777"), "takes at least 8.0 GiB"),
        (archive_of(&[("a", "x")]), "it has no ganglion.toml"),
        (archive_of(&[("ganglion.toml", "requirements = '/r'")]), "ganglion.toml is invalid"),
    ] {
        let mut subnet = Subnet::with(archive);
        let node = subnet.node(1, PeerKind::Founder).await;
        allow(node.dir.path(), Consent::All).unwrap();
        let problem = node.reaches(PackageState::Failed).await.problem.unwrap();
        assert!(problem.contains(cause), "{problem}");
        until(|| node.has_notice("package_failed")).await;
        assert_matches!(node.worker.launch(), Launch::Refuse(_));
        let installed = node.packages.installed_dir().join(subnet.digest().to_hex());
        assert!(!installed.join("escaped").exists());
        assert!(!node.packages.holds(of(&subnet.state).unwrap()), "visitors must not get it");
    }
}

#[tokio::test]
async fn code_runs_only_while_it_has_consent() {
    let files = [("ganglion.toml", "validator = 'sh v.sh'"), ("v.sh", ": > ran; exec cat > input")];
    let mut subnet = Subnet::with(archive_of(&files));
    let node = subnet.node(1, PeerKind::Founder).await;
    let ran = node.packages.installed_dir().join(subnet.digest().to_hex()).join("files/ran");
    node.reaches(PackageState::Fetched).await;
    until(|| node.has_notice("upgrade_needs_consent")).await;
    let notices = node.packages.0.view.notices().list();
    assert!(notices.iter().all(|it| it.level == Level::Info), "before epoch 1: {notices:?}");
    let refusal = node.worker.health().await.unwrap_err().to_string();
    assert!(refusal.contains("no consent") && !ran.exists(), "{refusal}");
    allow(node.dir.path(), Consent::Package(subnet.digest())).unwrap();
    until(|| ran.exists() && !node.has_notice("upgrade_needs_consent")).await;
    withdraw(node.dir.path(), Consent::All).unwrap();
    until(|| matches!(*node.worker.state().borrow(), WorkerState::BackOff { attempt: 0, .. }))
        .await;
}

#[tokio::test]
async fn only_a_package_that_has_already_seen_the_variables_keeps_them() {
    let mut subnet = Subnet::with(archive_of(&[("ganglion.toml", "confined = true")]));
    for (kind, keeps) in [(PeerKind::Founder, false), (PeerKind::Upgraded, true)] {
        let node = subnet.node(1, kind).await;
        node.reaches(PackageState::Fetched).await;
        // A restart must not take the package of a new node for one of an earlier release.
        node.packages.load_persisted();

        let persisted = lock(&node.packages.0.local).persisted.clone();
        let kept = persisted.kept_variables(&subnet.digest());
        assert_eq!(kept.iter().any(|name| name == "CARGO_PKG_NAME"), keeps);
        assert_eq!(persisted.kept_variables(&Digest::ZERO), [""; 0]);
    }
}
