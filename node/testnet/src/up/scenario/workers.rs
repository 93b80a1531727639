//! Changes the nodes' workers, for `command` and `upgrade`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use futures::future::try_join_all;
use ganglion_api::Client;
use ganglion_api::package::PackageState;
use ganglion_base::files::{self, Access};
use ganglion_config::package::{Consent, allow};
use ganglion_config::settings;
use ganglion_package::Packed;
use tokio::time::sleep;

use super::stage::{Done, POLL_INTERVAL, Stage, fail, is_up, lock};
use crate::events::upgrade::{command_of, moved, runs_package};
use crate::observe::Life;
use crate::problems::sanitise;
use crate::spec::competition::RUNNER_SETTING;
use crate::spec::{Model, Role, Spec};

const COMMAND: &str = "worker_command";
const PACKAGE: &str = "package_worker";
/// The settings of which a node may have only one.
const WORKERS: [&str; 4] = ["worker", "worker_url", COMMAND, PACKAGE];
const SETTINGS_BYTES_MAX: u64 = 4 << 20;

/// Where a node's code comes from.
#[derive(Clone, Debug)]
enum Source {
    Package,
    /// A command with absolute paths, as before any upgrade.
    Own(Vec<String>),
}

pub(super) struct Workers {
    spec: Spec,
    /// The project of the first package, if an event upgrades it.
    first: Option<PathBuf>,
    sources: Mutex<BTreeMap<String, Source>>,
}

pub(super) struct Upgrade<'a> {
    dir: &'a Path,
    packed: Packed,
}

impl Workers {
    pub(super) fn new(spec: &Spec) -> Self {
        let is_upgraded = spec.events.iter().any(|event| event.package().is_some());
        let first =
            if is_upgraded { spec.package.as_ref().map(|source| source.dir.clone()) } else { None };
        Self { spec: spec.clone(), first, sources: Mutex::default() }
    }
}

impl Stage {
    /// Before the nodes start, makes those that can follow an upgrade by themselves run the package.
    pub(super) fn prepare_upgrades(&self, hosts: &[String]) -> Done {
        let Workers { spec, first: Some(first), sources } = &self.workers else { return Ok(()) };
        let has_runner = !self.allow(first)?.packed.project.runner.is_empty();

        for node in &spec.nodes {
            let mut source = command_of(spec, node).map(Source::Own);
            if runs_package(spec, node, first) {
                self.configure(&node.name, &WORKERS, Some((PACKAGE, node.role.name())))?;
                source = Some(Source::Package);
            } else if has_runner && hosts.contains(&node.name) {
                self.configure(&node.name, &[RUNNER_SETTING], None)?;
                source = Some(Source::Package);
            }
            lock(sources).extend(source.map(|source| (node.name.clone(), source)));
        }
        Ok(())
    }

    /// Edits the settings that a node reads at its next start.
    fn configure(&self, name: &str, remove: &[&str], set: Option<(&str, &str)>) -> Done {
        let path = self.fleet.layout.node(name).join(settings::FILE_NAME);
        let text = files::read_text(&path, SETTINGS_BYTES_MAX).map_err(fail)?;
        let mut document: toml_edit::DocumentMut = text.parse().map_err(fail)?;

        document.retain(|key, _| !remove.contains(&key));
        document.extend(set);
        files::write_atomic(&path, document.to_string().as_bytes(), Access::Shared, true)
            .map_err(fail)
    }

    fn set_command(&self, name: &str, command: Vec<String>) -> Done {
        let node = self.workers.spec.nodes.iter().find(|node| node.name == name);
        let role = node.map_or(Role::Miner, |node| node.role);
        let dir = self.fleet.layout.node(name);
        let model = self.fleet.programs.on_node(Model::Command(command), role, &dir);
        self.configure(name, &WORKERS, Some((COMMAND, &model.verbatim())))
    }

    /// Restarts nodes with another worker.
    pub(super) async fn replace_command(&self, nodes: &[String], words: &[String]) -> Done {
        let command = self.workers.spec.resolve_command(words);
        for name in nodes {
            self.set_command(name, command.clone())?;
            lock(&self.workers.sources).insert(name.clone(), Source::Own(command.clone()));
        }

        self.fleet.stop_many(nodes, false).await?;
        self.start(nodes).await
    }

    /// Gives every node's consent to the project in `dir`.
    pub(super) fn allow<'a>(&self, dir: &'a Path) -> Done<Upgrade<'a>> {
        let packed = Packed::of(dir).map_err(fail)?;
        let consent = Consent::Package(packed.id().digest);
        for node in &self.workers.spec.nodes {
            allow(&self.fleet.layout.node(&node.name), consent).map_err(fail)?;
        }
        Ok(Upgrade { dir, packed })
    }

    /// Moves the nodes' own commands to an upgrade that is in force from `epoch`, and waits until all
    /// running nodes have run its code through that epoch.
    pub(super) async fn follow_upgrade(&self, upgrade: &Upgrade<'_>, epoch: u64) -> Done {
        let Workers { spec, first: Some(first), sources } = &self.workers else { return Ok(()) };
        let sources = lock(sources).clone();
        let has_validator = !upgrade.packed.project.validator.is_empty();

        let mut restarts = Vec::new();
        let mut upgraded = Vec::new();
        for node in &spec.nodes {
            let name = &node.name;
            let Some(source) = sources.get(name) else { continue };
            if let Source::Own(command) = source {
                match moved(command, first, upgrade.dir) {
                    Some(command) => self.set_command(name, command)?,
                    None if node.role == Role::Validator && has_validator => {
                        return Err(fail(format!("the command of {name} names none of its files")));
                    }
                    None => continue,
                }
                restarts.push(name);
            }
            upgraded.push((name, source));
        }

        // One at a time, to keep the quorum. A paused node is restarted once it resumes.
        let (now, paused): (Vec<_>, Vec<_>) =
            restarts.into_iter().partition(|name| self.fleet.seen().node(name).is_some_and(is_up));
        for name in now {
            self.restart(name).await?;
        }
        try_join_all(paused.into_iter().map(|name| self.restart(name))).await?;

        for (name, source) in upgraded {
            while self.reaches(name, epoch).await {
                let has_code =
                    matches!(source, Source::Own(_)) || self.has_installed(name, upgrade).await?;
                if has_code && self.has_ready_worker(name)? {
                    break;
                }
                sleep(POLL_INTERVAL).await;
            }
        }
        Ok(())
    }

    /// Restarts a node once it responds, unless it is stopped.
    async fn restart(&self, name: &str) -> Done {
        if self.reaches(name, 0).await {
            self.fleet.stop(name, false).await?;
            self.launch(name).await?;
        }
        Ok(())
    }

    /// Waits until a node reports `epoch` as certified. Returns `false` if it is not running.
    async fn reaches(&self, name: &str, epoch: u64) -> bool {
        loop {
            match self.fleet.seen().node(name).filter(|node| node.life == Life::Running) {
                None => return false,
                Some(node) if node.status.iter().any(|status| status.epoch >= epoch) => {
                    return true;
                }
                Some(_) => {}
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn has_installed(&self, name: &str, upgrade: &Upgrade<'_>) -> Done<bool> {
        let digest = upgrade.packed.id().digest.to_hex();
        let packages = self.ask(name, Client::package).await.unwrap_or_default();
        let Some(package) = packages.current.filter(|package| package.digest == digest) else {
            return Ok(false);
        };

        if package.state == PackageState::Failed {
            let why = sanitise(&package.problem.unwrap_or_default());
            return Err(fail(format!("{name} cannot install it: {why}")));
        }
        Ok(package.state == PackageState::Ready)
    }
}
