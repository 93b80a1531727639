//! The subnet of a local node, for the commands that run its rounds: the parameters in force, and
//! the package under the node's consent and confinement.

use std::path::Path;
use std::time::Duration;

use ganglion_api::Client;
use ganglion_api::states::NodeRole;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::shell_word;
use ganglion_base::pause;
use ganglion_base::text::line;
use ganglion_config::package::{self, Consent, Consents, Project};
use ganglion_config::settings::{Config, Worker};
use ganglion_package::{
    Host, Installed, Workspace, check_data, note_quoted, note_stand_in, read_test_data,
};
use ganglion_play::{Lineup, Plan};
use ganglion_runtime::package::stored_package;
use ganglion_runtime::rounds::workers::server_options;
use ganglion_sandbox::{Sandbox, Settings};
use ganglion_types::package::PackageId;
use ganglion_types::{Digest, Manifest};
use ganglion_worker::{Enforcement, Program};

use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::common::syncing::synced_status;
use crate::cli::common::terminal;
use crate::cli::steps::subnet::current::Current;
use crate::cli::{Global, output};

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
    /// Keeps the files of the package that [`Self::complete`] installed.
    installed: Option<Installed>,
}

impl Joined {
    /// Finds the selected node, if its subnet is a competition.
    pub(crate) fn competition(global: &Global, api: &ApiArgs) -> Option<Self> {
        let genesis = ganglion_config::manifest::load(&api.local_config(global)?.manifest).ok()?;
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

    pub(crate) fn find(global: &Global, api: &ApiArgs) -> Option<Self> {
        let config = api.local_config(global)?;
        let genesis = ganglion_config::manifest::load(&config.manifest).ok()?;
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
        Some(Self {
            config,
            subnet,
            manifest: manifest.unwrap_or(genesis),
            client,
            installed: None,
        })
    }

    /// Returns a client of the node, if it is running.
    pub(crate) const fn client(&self) -> Option<&Client> {
        self.client.as_ref()
    }

    /// Returns the track of the node's miner, if the node is running.
    pub(crate) fn track(&self) -> Option<String> {
        Some(self.client.as_ref()?.status().ok()?.track?.name)
    }

    /// Fills in options that no flag set, first from the node's settings and then from the package.
    /// Returns the package's sandbox if its runner is needed.
    pub(crate) async fn complete(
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
        fill(&mut settings.gpu_check, &own.gpu.check_command);
        settings.gpu = settings.gpu.take().or_else(|| own.gpu.card.clone());
        settings.runner_paths.extend_from_slice(&own.runner_paths);
        settings.private.extend(self.config.private_paths());
        let mut is_nodes_own = false;
        if let Worker::Command(command) = &self.config.worker {
            fill(&mut plan.validator.command, command);
            is_nodes_own = plan.validator.command == *command;
        }

        if plan.validator.command.is_empty() || settings.runner.is_empty() {
            let mut host = Host::of(&self.config);
            host.sandbox.clone_from(settings);
            self.installed = self.install(global, &host).await?;
        }
        let mut sandbox = None;
        if let Some(installed) = &self.installed {
            let own = plan.validator.command.clone();
            plan.use_package(installed, &installed.dir.join("state"), None);
            if !own.is_empty() {
                plan.validator = Program::new(own);
                plan.validator.data = installed.stand_in();
            }
            if settings.runner.is_empty() {
                sandbox.clone_from(&installed.sandbox);
            }
        }
        if is_nodes_own && plan.validator.data.is_none() {
            let host = Host::of(&self.config);
            let data = host.data_without_key().map(|data| host.linked(data));
            plan.validator.data = data.transpose()?;
        }

        if crate::models::builtin(&plan.task.scorer).is_ok() {
            fill(&mut plan.validator.command, std::slice::from_ref(&plan.task.scorer));
        }
        Ok(sandbox)
    }

    /// Returns the number of validators that send tasks, if the node is running.
    pub(crate) fn validators(&self) -> Option<u32> {
        let seats = self.client.as_ref()?.seats().ok()?;
        u32::try_from(seats.seats.iter().filter(|seat| seat.seated).count().max(1)).ok()
    }

    /// Lines up a package. If it has no validator, the built-in scorer runs, with the node's model
    /// server as its reference.
    pub(crate) fn lineup<'a>(
        &self,
        manifest: Manifest,
        installed: &'a Installed,
    ) -> Result<Lineup<'a>, Failure> {
        let name = &self.manifest.task.scorer;
        let ganglion = std::env::current_exe().map_err(anyhow::Error::new)?;
        let scorer = match server_options(&self.config.serving) {
            _ if crate::models::builtin(name).is_err() => Vec::new(),
            Some(server) => server.command(&ganglion, name, &[]),
            None => vec![name.clone()],
        };

        note_stand_in(&installed.project, &mut ProgressLine::new());
        let mut lineup = Lineup::of_package(manifest, installed, None);
        lineup.default_scorer(|_| Program::new(scorer.clone()));
        Ok(lineup)
    }

    /// Warns if this validator's test set does not fit an upgrade, which runs on the stand-in
    /// anyway.
    pub(crate) fn warn_of_unfit_data(&self, upgrade: &Project) {
        let status = self.client.as_ref().and_then(|it| it.status().ok());
        if upgrade.public_data.is_none() || status.is_some_and(|it| it.role != NodeRole::Validator)
        {
            return;
        }
        let data = read_test_data(&Host::of(&self.config));
        if let Err(error) = data.and_then(|data| check_data(upgrade, data.as_ref())) {
            output::note(&format!(
                "Warning: with this upgrade, your node would not score: {error}. \
                 docs/guides/data.md says how to replace a set."
            ));
        }
    }

    /// Installs the package in force, if there is one with programs.
    pub(crate) async fn install(
        &self,
        global: &Global,
        host: &Host,
    ) -> Result<Option<Installed>, Failure> {
        let Some(id) = self.manifest.task.params.as_ref().and_then(PackageId::of) else {
            return Ok(None);
        };
        let packed = stored_package(&self.config, &id.digest).map_err(unusable)?;
        if !has_programs(&packed.project) {
            return Ok(None);
        }
        host.test_gpu(&self.manifest).await?;
        let enforcement = host.allowed.enforcement(packed.project.confined);
        self.obtain_consent(global, &id.digest, &packed.project, enforcement)?;

        output::note(&format!("Preparing the subnet's package, which runs {enforcement}."));
        let workspace = Workspace::of_node(&host.home, &self.config.data_dir)?;
        let installed = Box::pin(workspace.install(&packed, host, &mut ProgressLine::new())).await;
        installed.map(Some).map_err(unusable)
    }

    /// Returns whether [`Self::complete`] needs no consent that it would have to ask for.
    pub(crate) fn is_allowed(&self) -> Result<bool, Failure> {
        let Some(id) = self.manifest.task.params.as_ref().and_then(PackageId::of) else {
            return Ok(true);
        };
        if ganglion_admin::owner::is_of_another_user(&self.config.data_dir) {
            return Ok(false);
        }
        let Ok(packed) = stored_package(&self.config, &id.digest) else { return Ok(false) };
        Ok(!has_programs(&packed.project) || self.has_consent(&id.digest, &packed.project)?)
    }

    fn has_consent(&self, digest: &Digest, project: &Project) -> Result<bool, Failure> {
        // Consent to all upgrades does not cover one that drops confinement. Only the running node
        // can detect that case.
        let is_covered = |client| project.confined || is_allowed_by_node(client, &digest.to_hex());
        let consents = Consents::read(&self.config.data_dir)?;
        Ok(consents.names(digest)
            || (consents.allows(digest) && self.client.as_ref().is_none_or(is_covered)))
    }

    fn obtain_consent(
        &self,
        global: &Global,
        digest: &Digest,
        project: &Project,
        enforcement: Enforcement,
    ) -> Result<(), Failure> {
        let dir: &Path = &self.config.data_dir;
        let hex = digest.to_hex();
        if ganglion_admin::owner::is_of_another_user(dir) {
            let message = "the subnet's code was not run: the node belongs to another user";
            return Err(Failure::check(Code::JOIN_UNCONFIRMED, message)
                .with_hint("Run this command as the node's user."));
        }

        if self.has_consent(digest, project)? {
            return Ok(());
        }

        let context = format!(
            "This check installs the subnet's package and starts `{}`.\nThis code runs {}.\nTo read \
             it first, use `ganglion package download`.",
            line(&project.validator.join(" ")),
            enforcement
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

fn has_programs(project: &Project) -> bool {
    [&project.validator, &project.miner, &project.runner].iter().any(|words| !words.is_empty())
}

/// Returns whether the node allows the package. Polls for up to three seconds, because the node
/// rereads consents once a second.
fn is_allowed_by_node(client: &Client, digest: &str) -> bool {
    (0..4).any(|attempt| {
        if attempt > 0 {
            pause(Duration::from_secs(1));
        }
        let current = client.package().ok().and_then(|all| all.current);
        current.is_some_and(|package| package.allowed && package.digest == digest)
    })
}

pub(super) fn unusable(why: impl AsRef<str>) -> Failure {
    let first = note_quoted(why.as_ref(), &mut ProgressLine::new());
    Failure::check(Code::PACKAGE_CONTENT, format!("cannot use the subnet's package: {first}"))
        .with_hint("Start the node if it is stopped, and see `ganglion package show`.")
}
