//! The subnet of a local node, for the commands that play its rounds: the parameters in force, and
//! the package under the node's consent and confinement.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_api::package::SubnetPackages;
use ganglion_api::seats::Seats;
use ganglion_base::files::{FileError, create_private_dir, shell_word};
use ganglion_base::internal::pause;
use ganglion_base::text::line;
use ganglion_config::package::{self, Consent, Consents, Project};
use ganglion_runtime::internal::{Rehearsal, StoredPackage};
use ganglion_sandbox::{Sandbox, Settings};
use ganglion_types::package::PackageId;
use ganglion_types::{Digest, Manifest};
use ganglion_worker::internal::provide_sdk;

use super::plan::Plan;
use crate::api::Client;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::syncing::synced_status;
use crate::cli::exit::Failure;
use crate::cli::join::terminal;
use crate::cli::subnet::current::Current;
use crate::cli::{Global, output};
use crate::config::{Config, Worker};
use crate::diagnostics::Code;

/// A node of this machine.
pub(crate) struct Joined {
    pub(crate) config: Config,
    /// The subnet id in hex.
    pub(crate) subnet: String,
    /// The manifest with the current parameters if the node is running, or else the genesis
    /// parameters.
    pub(crate) manifest: Manifest,
    /// Present if the node is running.
    client: Option<Client>,
    /// Keeps other checks from replacing the package's files.
    lock: Option<File>,
}

impl Joined {
    /// Finds the selected node, if its subnet is a competition.
    pub(super) fn competition(global: &Global, api: &ApiArgs) -> Option<Self> {
        let genesis = crate::manifest::load(&api.local_config(global)?.manifest).ok()?;
        genesis.hyperparameters.extensions.competition?;
        Self::find(global, api)
    }

    /// Finds the selected node, which must be running, because only it knows what is in force.
    pub(crate) fn running(global: &Global, api: &ApiArgs) -> Result<Self, Failure> {
        let hint = "Run `ganglion join` first, or name a node with --node or --data-dir.";
        if !api.local_config(global).is_some_and(|config| config.manifest.exists()) {
            let message = "this command needs a node of the subnet on this machine";
            return Err(Failure::input(Code::NODE_NOT_STARTED, message).with_hint(hint));
        }
        synced_status(&api.client(global)?)?;
        Self::find(global, api).filter(|node| node.client.is_some()).ok_or_else(|| {
            Failure::environment(Code::NODE_ANSWER, "the node at that address has another subnet")
        })
    }

    pub(super) fn find(global: &Global, api: &ApiArgs) -> Option<Self> {
        let config = api.local_config(global)?;
        let genesis = crate::manifest::load(&config.manifest).ok()?;
        let running = api.known_client(global).and_then(Result::ok).and_then(|client| {
            Some((Current::in_force(&client, &genesis).ok()??.manifest, client))
        });
        if running.is_none() {
            output::note(
                "Note: the node is not running, so revisions since genesis are not applied.",
            );
        }
        let subnet = genesis.subnet_id().to_hex();
        let (manifest, client) = running.unzip();
        Some(Self { config, subnet, manifest: manifest.unwrap_or(genesis), client, lock: None })
    }

    /// Returns the track of the node's miner, if the node is running.
    pub(super) fn track(&self) -> Option<String> {
        let status: serde_json::Value = self.client.as_ref()?.get("/v1/status").ok()?;
        Some(status["track"]["name"].as_str()?.into())
    }

    /// Fills in options that no flag set, first from the node's settings and then from the package.
    /// Returns the package's sandbox if its runner is needed.
    pub(super) async fn complete(
        &mut self,
        global: &Global,
        plan: &mut Plan,
        settings: &mut Settings,
    ) -> Result<Option<Sandbox>, Failure> {
        let fill = |open: &mut Vec<String>, with: &[String]| {
            if open.is_empty() {
                open.extend_from_slice(with);
            }
        };

        let own = self.config.competition();
        plan.subnet.clone_from(&self.subnet);
        fill(&mut settings.runner, &own.runner_command);
        fill(&mut settings.sandbox_command, &own.sandbox_command);
        settings.runner_paths.extend_from_slice(&own.runner_paths);
        settings.private.extend(self.config.private_paths());
        if let Worker::Command(command) = &self.config.worker {
            fill(&mut plan.validator, command);
        }

        let mut sandbox = None;
        let needs_package = plan.validator.is_empty() || settings.runner.is_empty();
        if needs_package && let Some((programs, dir)) = self.install(global, settings).await? {
            fill(&mut plan.validator, &programs.validator);
            plan.dir = Some(dir.join("worker"));
            if settings.runner.is_empty() {
                sandbox = programs.sandbox;
            }
        }

        if crate::models::builtin(&plan.task.scorer).is_ok() {
            fill(&mut plan.validator, std::slice::from_ref(&plan.task.scorer));
        }
        Ok(sandbox)
    }

    /// Returns the number of validators that send tasks, if the node is running.
    pub(super) fn validators(&self) -> Option<u32> {
        let seats: Seats = self.client.as_ref()?.get("/v1/seats").ok()?;
        u32::try_from(seats.seats.iter().filter(|seat| seat.seated).count().max(1)).ok()
    }

    /// Returns the settings of a sandbox that hides this node's files.
    pub(super) fn sandbox_settings(&self) -> Settings {
        let mut settings = Settings::default();
        settings.sandbox_command.clone_from(&self.config.competition().sandbox_command);
        settings.private = self.config.private_paths();
        settings
    }

    /// Installs the package in force, if there is one, and returns its programs and directory.
    pub(super) async fn install(
        &mut self,
        global: &Global,
        settings: &Settings,
    ) -> Result<Option<(Rehearsal, PathBuf)>, Failure> {
        let Some(id) = self.manifest.task.params.as_ref().and_then(PackageId::of) else {
            return Ok(None);
        };
        let dir = self.directory(global, &id.digest)?;
        let stored = StoredPackage::unpack(&self.config, &id.digest, &dir).map_err(unusable)?;
        let Project { validator, miner, runner, .. } = &stored.project;
        if validator.is_empty() && miner.is_empty() && runner.is_empty() {
            return Ok(None);
        }
        self.obtain_consent(global, &id.digest, &stored)?;

        output::note(&format!(
            "Preparing the subnet's package, which runs {}.",
            stored.enforcement
        ));
        provide_sdk(&dir);
        let programs = Box::pin(stored.install(settings)).await.map_err(unusable)?;
        Ok(Some((programs, dir)))
    }

    /// Locks and returns the directory that caches the installed package between checks. Removes
    /// any other package.
    fn directory(&mut self, global: &Global, digest: &Digest) -> Result<PathBuf, FileError> {
        let all = global.home().path().join("packages/check");
        create_private_dir(&all)?;
        let failed = |source| FileError::Io { verb: "lock", path: all.clone(), source };
        let lock = self.lock.insert(File::open(&all).map_err(failed)?);
        if lock.try_lock().is_err() {
            output::note("Waiting for another check to finish.");
            lock.lock().map_err(failed)?;
        }
        let all = all.canonicalize().map_err(failed)?;
        let dir = all.join(digest.to_hex());
        let found = fs::read_dir(&all).into_iter().flatten().flatten().map(|entry| entry.path());
        // The next check retries a removal that fails.
        found.filter(|old| *old != dir).for_each(|old| drop(fs::remove_dir_all(old)));
        Ok(dir)
    }

    fn obtain_consent(
        &self,
        global: &Global,
        digest: &Digest,
        stored: &StoredPackage,
    ) -> Result<(), Failure> {
        let dir: &Path = &self.config.data_dir;
        let hex = digest.to_hex();
        if crate::doctor::is_of_another_user(dir) {
            let message = "the subnet's code was not run: the node belongs to another user";
            return Err(Failure::check(Code::JOIN_UNCONFIRMED, message)
                .with_hint("Run this command as the node's user."));
        }

        // Consent to all upgrades does not cover one that drops confinement. Only the running node
        // can detect that case.
        let is_covered = |client| stored.project.confined || is_allowed_by_node(client, &hex);
        let consents = Consents::read(dir)?;
        if consents.names(digest)
            || (consents.allows(digest) && self.client.as_ref().is_none_or(is_covered))
        {
            return Ok(());
        }

        let context = format!(
            "This check installs the subnet's package and starts `{}`.\nThis code runs {}.\nTo read \
             it first, use `ganglion package download`.",
            line(&stored.project.validator.join(" ")),
            stored.enforcement
        );
        if !terminal::is_interactive(global) {
            output::note(&context);
        } else if terminal::agrees(&context, "Allow this package on this node?") {
            return Ok(package::allow(dir, Consent::Package(*digest))?);
        }
        let dir = shell_word(&dir.to_string_lossy());
        Err(Failure::check(
            Code::JOIN_UNCONFIRMED,
            "the subnet's code was not run: it needs your consent",
        )
        .with_hint(format!("Run `ganglion package allow {hex} --data-dir {dir}`.")))
    }
}

/// Returns whether the node allows the package. Polls for up to three seconds, because the node
/// rereads consents once a second.
fn is_allowed_by_node(client: &Client, digest: &str) -> bool {
    (0..4).any(|attempt| {
        if attempt > 0 {
            pause(Duration::from_secs(1));
        }
        let current = client.get::<SubnetPackages>("/v1/package").ok().and_then(|all| all.current);
        current.is_some_and(|package| package.allowed && package.digest == digest)
    })
}

pub(super) fn unusable(why: impl AsRef<str>) -> Failure {
    let why = why.as_ref();
    let (first, quoted) = why.split_once(":\n").unwrap_or((why, ""));
    quoted.lines().for_each(output::note);
    Failure::check(Code::PACKAGE_CONTENT, format!("cannot use the subnet's package: {first}"))
        .with_hint("Start the node if it is stopped, and see `ganglion package show`.")
}
