//! Starts the commands of a testnet file as programs of its project, on nodes and in local runs.

use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::home::Home;
use ganglion_config::package::Project;
use ganglion_config::paths::absolute_text;
use ganglion_config::paths::command::make_absolute;
use ganglion_config::settings::HostArgs;
use ganglion_package::{Host, Installed, NODE_LINKS, Packed, Progress, Workspace, command_line};
use ganglion_play::{Entry, Lineup, Player};
use ganglion_worker::{Enforcement, Program, Role as WorkerRole, TestData};

use crate::behaviour::Behaviour;
use crate::events::Event;
use crate::layout::Layout;
use crate::screen::Screen;
use crate::spec::competition::RUNNER_SETTING;
use crate::spec::{Model, Role, Spec};
use crate::trial::Launcher;

/// Returns the stand-in for test data in the file's project, if it has one.
#[must_use]
pub fn stand_in_of(spec: &Spec) -> Option<TestData> {
    let dir = &spec.package.as_ref()?.dir;
    let path = dir.join(Project::read(dir).ok()?.public_data?);
    Some(TestData::without_key(path))
}

/// Returns the project that the testnet installs. One with test data must be, to confine its miners.
fn installed_dir(spec: &Spec) -> Option<&Path> {
    let source = spec.package.as_ref()?;
    (source.install || stand_in_of(spec).is_some()).then_some(&source.dir)
}

/// Gives a testnet this machine's settings.
///
/// # Errors
/// If one is invalid, or would have no effect.
pub fn set_host(spec: &mut Spec, args: &HostArgs, home: &Path) -> Result<(), Failure> {
    let needs_install = args.test_data.is_some() || !args.package_paths.is_empty();
    if needs_install && installed_dir(spec).is_none() {
        let message = "--test-data and --package-path need a testnet that installs its package";
        return Err(Failure::input(Code::USAGE, message)
            .with_hint("Set package = \".\" and install = true above the file's first table."));
    }
    // Other files ignore the variables.
    let has_flags = [&args.sandbox_command, &args.gpu, &args.gpu_check_command]
        .iter()
        .any(|flag| flag.is_some());
    if installed_dir(spec).is_some() || has_flags {
        spec.host = Some(Host::resolve(args, home, None)?);
    }
    Ok(())
}

/// Returns the file's `runner`, with absolute paths.
#[must_use]
pub fn runner_of(spec: &Spec) -> Vec<String> {
    let runner = spec.node_settings().into_iter().find(|(key, _)| *key == RUNNER_SETTING);
    runner.and_then(|(_, line)| ganglion_base::words::split_stored(&line).ok()).unwrap_or_default()
}

impl Progress for Screen {
    fn show(&mut self, text: &str) {
        self.progress(&format!("{text}\n"));
    }

    fn note(&mut self, text: &str) {
        Self::note(self, text);
    }
}

/// The installations of a testnet. Without any, commands start as they are written.
#[derive(Debug, Default)]
pub(crate) struct Programs {
    /// The package and then its upgrades, each with its directory.
    projects: Vec<(PathBuf, Installed)>,
    data: Option<TestData>,
    /// The sandbox that the nodes' settings describe.
    pub(crate) sandbox: ganglion_sandbox::Settings,
}

impl Programs {
    /// Installs what the file asks for, and adds the nodes' settings for it to `spec`.
    pub(crate) async fn prepare(
        spec: &mut Spec,
        manifest: &ganglion_types::Manifest,
        layout: &Layout,
        screen: &mut Screen,
    ) -> Result<Self, Failure> {
        let mut host =
            spec.host.clone().unwrap_or_else(|| Host::without_node(Home::new(None).path()));
        let mut programs = Self::default();
        programs.sandbox.runner = runner_of(spec);
        programs.sandbox.sandbox_command =
            make_absolute(&host.sandbox.sandbox_command, ".".as_ref())?;
        programs.sandbox.gpu.clone_from(&host.sandbox.gpu);
        programs.sandbox.gpu_check.clone_from(&host.sandbox.gpu_check);
        spec.settings.extend(host.sandbox.gpu.clone().map(|card| ("gpu", card)));
        for (key, words) in [
            ("sandbox_command", &programs.sandbox.sandbox_command),
            ("gpu_check_command", &programs.sandbox.gpu_check),
        ] {
            if !words.is_empty() {
                spec.settings.push((key, Model::Command(words.clone()).verbatim()));
            }
        }
        let Some(first) = installed_dir(spec) else { return Ok(programs) };

        host.test_gpu(manifest).await?;
        programs.data = host.data_for_play(&Project::read(first)?, screen)?;
        if programs.data.is_some() {
            host.hide(layout.dir());
        }
        let workspace = Workspace::of_author(&host.home, first)?;
        let upgrades = spec.events.iter().filter_map(Event::package).map(PathBuf::as_path);
        for dir in [first].into_iter().chain(upgrades) {
            let packed = Packed::of(dir)?;
            let installed = workspace.install_own(dir, &packed, &host, screen).await?;
            // Nodes that follow an upgrade install for themselves.
            workspace.share_cache(layout.dir(), &packed);
            if let (Some(_), Enforcement::None(why)) = (host.test_data(), installed.enforcement()) {
                screen.warn(&format!("the miners can read the test data: {why}"));
            }
            programs.data = programs.data.or_else(|| installed.stand_in());
            programs.projects.push((std::path::absolute(dir).unwrap_or(dir.into()), installed));
        }
        programs.add_settings(spec, &host)?;
        Ok(programs)
    }

    pub(crate) const fn is_installed(&self) -> bool {
        !self.projects.is_empty()
    }

    pub(crate) fn has_private_data(&self) -> bool {
        self.data.as_ref().is_some_and(|data| data.key.is_some())
    }

    fn add_settings(&mut self, spec: &mut Spec, host: &Host) -> Result<(), Failure> {
        let Some((dir, installed)) = self.projects.first() else { return Ok(()) };
        let runner_paths = installed.project.runner_paths.iter().map(|path| dir.join(path));
        self.sandbox.runner_paths = runner_paths.collect();
        self.sandbox.runner = installed.runner_in(dir, &self.sandbox.runner);
        for (_, line) in spec.settings.iter_mut().filter(|(key, _)| *key == RUNNER_SETTING) {
            *line = Model::Command(self.sandbox.runner.clone()).verbatim();
        }

        let data = self.data.as_ref().map(|data| data.path.clone());
        for (key, paths) in [
            ("runner_paths", &self.sandbox.runner_paths[..]),
            ("package_paths", host.package_paths()),
            // A node that does not validate only hides it.
            ("test_data", data.as_slice()),
        ] {
            let texts = paths.iter().map(|path| absolute_text(path));
            let text = texts.collect::<Result<Vec<_>, _>>()?.join(",");
            spec.settings.extend((!text.is_empty()).then_some((key, text)));
        }
        let names = host.package_env().join(",");
        spec.settings.extend((!names.is_empty()).then_some(("package_env", names)));
        Ok(())
    }

    /// Returns the program that runs `words`. It uses the project's directory and not the packed
    /// copy, so that `testnet restart` loads edits.
    pub(crate) fn program(&self, words: &[String], is_validator: bool, state: &Path) -> Program {
        self.program_with(words, if is_validator { self.data.clone() } else { None }, state)
    }

    fn program_with(&self, words: &[String], data: Option<TestData>, state: &Path) -> Program {
        // An upgrade's directory may lie within the first project.
        let named = self.projects.iter();
        let named =
            named.filter(|(dir, _)| words.iter().any(|it| crate::paths::within(it, dir).is_some()));
        let named = named.max_by_key(|(dir, _)| dir.components().count());
        let Some((dir, installed)) = named.or(self.projects.first()) else {
            return Program::new(words.to_vec());
        };

        installed.program_in(dir, words, state, data.as_ref(), true)
    }

    /// Returns a model as the node in `dir` must start it.
    pub(crate) fn on_node(&self, model: Model, role: Role, dir: &Path) -> Model {
        let Model::Command(words) = &model else { return model };
        let mut data = if role == Role::Validator { self.data.clone() } else { None };
        // The node makes links of its own.
        data.iter_mut().for_each(|data| data.links = Some(dir.join(NODE_LINKS)));
        let program = self.program_with(words, data, &dir.join("worker"));
        Model::Command(command_line(program))
    }
}

/// Adds a file's honest miners to a local run of the project in `dir`. `ganglion` is this
/// executable.
pub fn line_up(lineup: &mut Lineup<'_>, spec: &Spec, dir: &Path, ganglion: &Path) {
    let installed = lineup.installed;
    let program = |model: &Model, track: Option<&str>, state: &Path| {
        let words = worker_command(spec, model, track, ganglion.into());
        match model {
            Model::Command(_) => installed.program_in(dir, &words, state, None, true),
            Model::Builtin(_) | Model::Url { .. } => Program::new(words),
        }
    };

    let validators = || spec.nodes.iter().filter(|node| node.role == Role::Validator);
    let scorer = lineup.manifest.task.scorer.clone();
    let builtin = ganglion_packs::builtin(&scorer).is_ok().then_some(Model::Builtin(scorer));
    if let Some(model) = validators().find_map(|node| node.model.as_ref()).or(builtin.as_ref()) {
        let state = lineup.state_of(WorkerRole::Validator);
        lineup.default_scorer(|track| program(model, track, &state));
    }
    lineup.validators = u32::try_from(validators().count()).unwrap_or(1).max(1);
    lineup.startup_ms = spec.worker_startup_ms;
    lineup.is_whole = true;

    let packaged = lineup.players.pop();
    let state = lineup.state_of(WorkerRole::Miner);
    let miners = spec.nodes.iter().filter(|node| node.role == Role::Miner);
    for node in miners.filter(|node| node.behaviour == Behaviour::Honest) {
        let entry = match (spec.submission_of(&node.name), &node.model, &packaged) {
            (Some(path), ..) => Entry::Submission(path),
            (_, Some(Model::Command(own)), Some(it)) if *own == installed.project.miner => {
                it.entry.clone()
            }
            (_, Some(model), _) => Entry::Worker(program(model, None, &state)),
            _ => continue,
        };

        let track = spec.tracks.of(&node.name).map(|track| track.name.clone());
        let is_main = packaged.iter().any(|player| player.entry == entry);
        match lineup.players.iter_mut().find(|it| it.entry == entry && it.track == track) {
            Some(same) => same.copies += 1,
            None => {
                lineup.players.push(Player { track, ..Player::new(&node.name, entry, is_main) })
            }
        }
    }
    // Strangers mine with the package's miner, so it is tried even if the file lacks it.
    if !lineup.players.iter().any(|player| player.is_main) {
        lineup.players.extend(packaged);
    }
}

/// Returns the command that starts a model's worker. `reference_of` is a validator's track, and
/// `ganglion` this executable.
fn worker_command(
    spec: &Spec,
    model: &Model,
    reference_of: Option<&str>,
    ganglion: PathBuf,
) -> Vec<String> {
    let url = match spec.resolve(model) {
        Model::Builtin(name) => return vec![name],
        Model::Command(words) => return words,
        Model::Url { url, .. } => url,
    };
    let settings = spec.node_settings();
    let references = settings.iter().filter(|(key, _)| *key == "worker_references");
    let mut references = references.filter_map(|(_, text)| text.split_once('='));
    let own = references.find(|(track, _)| Some(*track) == reference_of);

    let mut launcher = Launcher::before_genesis(ganglion, spec.task.clone(), spec);
    launcher.server.url = own.map_or(url, |(_, url)| url.into());
    launcher.server.command(&launcher.ganglion, &spec.task.scorer, &[])
}
