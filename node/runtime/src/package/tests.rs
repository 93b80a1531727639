//! Tests of package transfer and consent, with nodes on a loopback network.

use std::assert_matches;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::time::Duration;

use ganglion_api::package::{PackageState, PackageStatus};
use ganglion_config::home::Home;
use ganglion_config::package::{Consent, allow, saved_archive, withdraw};
use ganglion_config::settings::{ConfigArgs, Explorer, resolve};
use ganglion_http::PackageStore as _;
use ganglion_p2p::{self as p2p, Event};
use ganglion_package::Packed;
use ganglion_sandbox::archive;
use ganglion_services::fixture::{self, hotkey, key};
use ganglion_services::notices::Level;
use ganglion_types::package::BYTES_MAX;
use ganglion_types::{Competition, Manifest, PayoutRules, proto};
use ganglion_watchdog::WATCHDOG;
use ganglion_worker::WorkerState;
use tempfile::TempDir;
use tokio::task::JoinSet;

use super::*;
use crate::test_site::Site;

struct Subnet {
    state: State,
    archive: Vec<u8>,
    addresses: Vec<String>,
}

struct Node {
    dir: TempDir,
    packages: Packages,
    worker: WorkerHandle,
    _tasks: JoinSet<()>,
}

#[derive(Clone, Copy, PartialEq)]
enum PeerKind {
    /// Has the archive in its home directory.
    Founder,
    /// Like `Founder`, but corrupts one byte of each response.
    Corrupting,
    /// Like `Founder`, and ran the package under a release that gave it all variables.
    Upgraded,
    Newcomer,
}

impl Subnet {
    fn with(archive: Vec<u8>) -> Self {
        Self::of(Manifest::clone(fixture::genesis(true).manifest()), archive)
    }

    fn competition(archive: Vec<u8>) -> Self {
        let mut manifest = Manifest::clone(fixture::genesis(true).manifest());
        let extensions = &mut manifest.hyperparameters.extensions;
        extensions.payout = Some(PayoutRules::LEADER);
        extensions.competition.insert(Competition::DEFAULT).time_limit_ms = 100;
        Self::of(manifest, archive)
    }

    fn of(mut manifest: Manifest, archive: Vec<u8>) -> Self {
        let id = PackageId::of_index(&ganglion_package::index_of(&archive).unwrap());
        id.put_into(manifest.task.params.get_or_insert_default());
        Self { state: State::genesis(Arc::new(manifest)).unwrap(), archive, addresses: Vec::new() }
    }

    fn digest(&self) -> Digest {
        of(&self.state).unwrap().digest
    }

    /// Starts a node with `package_worker` set. Nodes 1 and 2 are validators.
    async fn node(&mut self, number: u8, conduct: PeerKind) -> Node {
        let dir = tempfile::tempdir().unwrap();
        if conduct != PeerKind::Newcomer {
            fs::create_dir(dir.path().join("packages")).unwrap();
            fs::write(saved_archive(dir.path(), &self.digest()), &self.archive).unwrap();
        }
        if conduct == PeerKind::Upgraded {
            let memory = serde_json::json!({"consented": [self.digest().to_hex()]});
            fs::write(dir.path().join("packages/memory.json"), memory.to_string()).unwrap();
        }
        let args = ConfigArgs {
            data_dir: Some(dir.path().into()),
            package_worker: Some("validator".into()),
            ..ConfigArgs::default()
        };
        let config = resolve(&args, &Home::new(Some(dir.path().into())), &|_| None);
        let network = p2p::Config::new(key(number), *self.state.subnet());
        let network = p2p::Config { bootnodes: self.addresses.clone(), ..network };
        let (network, mut events) = Box::pin(p2p::start(network)).await.unwrap();
        let (address, peer) = (&network.listen_addresses()[0], network.local_peer_id());
        self.addresses.push(format!("{address}/p2p/{peer}"));
        let view = View::new(hotkey(number), self.state.clone());
        let packages = Packages::open(&config.unwrap(), &view, &network).unwrap();
        let spec = WorkerSpec::new(Vec::new(), ganglion_worker::Role::Validator, "", "");
        let (worker, this, mut tasks) =
            (packages.spawn_worker(spec, &[]), packages.clone(), JoinSet::new());
        tasks.spawn(packages.clone().follow_ledger());
        tasks.spawn(async move {
            while let Some(event) = events.recv().await {
                let Event::Request { request, token, .. } = event else { continue };
                let Some(proto::request::Request::Extension(asked)) = request.request else {
                    continue;
                };
                let mut answer = this.answer(asked.package.unwrap()).await;
                if let Some(last) = answer.content.last_mut() {
                    *last ^= u8::from(conduct == PeerKind::Corrupting);
                }
                network.respond(token, proto::Response { response: Some(answer.into()) });
            }
        });
        Node { dir, packages, worker, _tasks: tasks }
    }
}

async fn until(mut condition: impl FnMut() -> bool) {
    let mut ticks = tokio::time::interval(Duration::from_millis(10));
    let wait = async {
        while !condition() {
            ticks.tick().await;
        }
    };
    tokio::time::timeout(WATCHDOG, wait).await.expect("the condition never held");
}

impl Node {
    fn status(&self) -> PackageStatus {
        self.packages.status().current.unwrap()
    }

    async fn reaches(&self, state: PackageState) -> PackageStatus {
        until(|| self.status().state == state).await;
        self.status()
    }

    async fn site(&self, settings: Explorer) -> Site {
        let Shared { view, network, .. } = &*self.packages.0;
        let store = Arc::new(self.packages.clone());
        Site::start(view, network, settings, |server| server.with_packages(store)).await
    }

    fn has_notice(&self, code: &str) -> bool {
        self.packages.0.view.notices().list().iter().any(|notice| notice.code == code)
    }
}

fn project(files: &[(&str, &str)]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files {
        fs::write(dir.path().join(name), text).unwrap();
    }
    dir
}

/// Builds an archive without the checks of [`Packed::of`].
fn archive_of(files: &[(&str, &str)]) -> Vec<u8> {
    let mut bytes = Vec::new();
    archive::pack(project(files).path(), &mut bytes, u64::MAX).unwrap();
    bytes
}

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
async fn only_a_competition_offers_its_package() {
    let mut subnet = Subnet::with(archive_of(&[("ganglion.toml", "validator = 'true'")]));
    let node = subnet.node(1, PeerKind::Founder).await;
    node.reaches(PackageState::Fetched).await;
    let site = node.site(Explorer::default()).await;
    assert_eq!(site.status_for_all("/v1/downloads/package").await, 404);
    assert!(site.downloads().await["package"].is_null());
}

#[tokio::test]
async fn a_readme_is_not_sent_again_to_a_visitor_who_has_it() {
    let files = [("ganglion.toml", "validator = 'true'"), ("README.md", "Sort wines.")];
    let mut subnet = Subnet::with(archive_of(&files));
    let node = subnet.node(1, PeerKind::Founder).await;
    until(|| node.packages.readme(subnet.digest()).is_some()).await;
    let site = node.site(Explorer::default()).await;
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
    let listed = &node.site(Explorer::default()).await.downloads().await["package"];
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
    let site = newcomer.site(Explorer::default()).await;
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
    let site = newcomer.site(closed).await;
    assert_eq!(site.status_for_all(ROUTE).await, 403);
    assert_eq!(site.downloads().await["package"]["state"], "not_offered");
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
