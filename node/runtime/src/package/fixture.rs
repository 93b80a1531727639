//! Nodes of a subnet with a package on a loopback network, for tests.
#![allow(missing_docs, missing_debug_implementations, reason = "only tests use it")]

use std::fs;
use std::time::Duration;

use ganglion_api::package::{PackageState, PackageStatus};
use ganglion_config::home::Home;
use ganglion_config::package::saved_archive;
use ganglion_config::settings::{ConfigArgs, resolve};
use ganglion_p2p::{self as p2p, Event};
use ganglion_sandbox::archive;
use ganglion_types::{Competition, Manifest, PayoutRules, proto};
use ganglion_watchdog::WATCHDOG;
use tempfile::TempDir;
use tokio::task::JoinSet;

use super::*;
use crate::fixture::{self, hotkey, key};

pub struct Subnet {
    pub state: State,
    pub archive: Vec<u8>,
    pub addresses: Vec<String>,
}

pub struct Node {
    pub dir: TempDir,
    pub packages: Packages,
    pub worker: WorkerHandle,
    _tasks: JoinSet<()>,
}

#[derive(Clone, Copy, PartialEq)]
pub enum PeerKind {
    /// Has the archive in its home directory.
    Founder,
    /// Like `Founder`, but corrupts one byte of each response.
    Corrupting,
    /// Like `Founder`, and ran the package under a release that gave it all variables.
    Upgraded,
    Newcomer,
}

impl Subnet {
    pub fn with(archive: Vec<u8>) -> Self {
        Self::of(Manifest::clone(fixture::genesis(true).manifest()), archive)
    }

    pub fn competition(archive: Vec<u8>) -> Self {
        let mut manifest = Manifest::clone(fixture::genesis(true).manifest());
        let extensions = &mut manifest.hyperparameters.extensions;
        extensions.payout = Some(PayoutRules::LEADER);
        extensions.competition.insert(Competition::DEFAULT).time_limit_ms = 100;
        Self::of(manifest, archive)
    }

    pub fn of(mut manifest: Manifest, archive: Vec<u8>) -> Self {
        let id = PackageId::of_index(&ganglion_package::index_of(&archive).unwrap());
        id.put_into(manifest.task.params.get_or_insert_default());
        Self { state: State::genesis(Arc::new(manifest)).unwrap(), archive, addresses: Vec::new() }
    }

    pub fn digest(&self) -> Digest {
        of(&self.state).unwrap().digest
    }

    /// Starts a node with `package_worker` set. Nodes 1 and 2 are validators.
    pub async fn node(&mut self, number: u8, conduct: PeerKind) -> Node {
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

pub async fn until(mut condition: impl FnMut() -> bool) {
    let mut ticks = tokio::time::interval(Duration::from_millis(10));
    let wait = async {
        while !condition() {
            ticks.tick().await;
        }
    };
    tokio::time::timeout(WATCHDOG, wait).await.expect("the condition never held");
}

impl Node {
    pub fn shared(&self) -> (&View, &p2p::Handle) {
        (&self.packages.0.view, &self.packages.0.network)
    }

    pub fn status(&self) -> PackageStatus {
        self.packages.status().current.unwrap()
    }

    pub async fn reaches(&self, state: PackageState) -> PackageStatus {
        until(|| self.status().state == state).await;
        self.status()
    }

    pub fn has_notice(&self, code: &str) -> bool {
        self.packages.0.view.notices().list().iter().any(|notice| notice.code == code)
    }
}

pub fn project(files: &[(&str, &str)]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in files {
        fs::write(dir.path().join(name), text).unwrap();
    }
    dir
}

/// Builds an archive without the checks of `Packed::of`.
pub fn archive_of(files: &[(&str, &str)]) -> Vec<u8> {
    let mut bytes = Vec::new();
    archive::pack(project(files).path(), &mut bytes, u64::MAX).unwrap();
    bytes
}
