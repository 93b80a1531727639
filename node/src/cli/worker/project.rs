//! Gives the programs of `worker check --testnet` the requirements of that file's project.

use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::package::{FILE_NAME, Project};
use ganglion_config::paths::command::make_absolute;
use ganglion_config::settings::HostArgs;
use ganglion_package::{Host, Installed, Packed, Workspace};
use ganglion_sandbox::Settings;
use ganglion_testnet::runner_of;
use ganglion_testnet::spec::Model;
use ganglion_worker::Program;

use crate::cli::common::progress::ProgressLine;
use crate::cli::steps::project::tested::{Tested, is_downloaded};
use crate::cli::{Global, output};

/// The failures of a worker and of a runner that do not start.
const START_FAILURES: [Code; 2] = [Code::WORKER_SILENT, Code::RUNNER];

/// The project that a testnet file publishes.
pub(super) struct TestedProject {
    dir: PathBuf,
    project: Project,
    /// The commands that the two files name. Any other command is the user's own, and keeps the
    /// user's environment, which may have libraries that the project lacks.
    commands: Vec<Vec<PathBuf>>,
    /// `None` if the project has no requirements.
    installed: Option<Installed>,
}

/// Returns the words of a command that starts in `dir`, with each file in its canonical form.
fn canonical(words: &[String], dir: &Path) -> Vec<PathBuf> {
    words.iter().map(|word| dir.join(word).canonicalize().unwrap_or_else(|_| word.into())).collect()
}

async fn install(global: &Global, dir: &Path) -> Result<Installed, Failure> {
    let host = Host::resolve(&HostArgs::default(), global.home().path(), None)?;
    let workspace = Workspace::of_author(&host.home, dir)?;
    workspace.install_own(dir, &Packed::of(dir)?, &host, &mut ProgressLine::new()).await
}

impl TestedProject {
    /// Finds the project of `testnet`, and installs its requirements where `dev` does. Returns `None`
    /// if none of the commands `in_use` is the project's, or if the project is a stranger's.
    pub(super) async fn of(
        global: &Global,
        testnet: Option<&Path>,
        in_use: [&[String]; 2],
    ) -> Option<Self> {
        let testnet = testnet?;
        let tested = Tested::load(testnet).ok()?;
        let dir = tested.package()?.canonicalize().ok()?;
        let project = Project::read(&dir).ok()?;

        let mut commands = vec![runner_of(&tested.spec)];
        commands.extend([&project.validator, &project.miner, &project.runner].map(Vec::clone));
        for model in tested.spec.nodes.iter().filter_map(|node| node.model.as_ref()) {
            if let Model::Command(words) = tested.spec.resolve(model) {
                commands.push(words);
            }
        }
        let commands = commands.iter().map(|words| canonical(words, &dir)).collect();

        let mut found = Self { dir, project, commands, installed: None };
        if !in_use.iter().any(|words| found.is_own(words)) {
            return None;
        }
        // Installing runs code, and `runner_paths` would show the user's files to an entry.
        let files = [testnet.canonicalize().ok()?, found.dir.join(FILE_NAME)];
        if files.iter().any(|file| is_downloaded(file)) {
            output::note(
                "Note: the package was downloaded, so its requirements and runner_paths are not used.",
            );
            return None;
        }

        if found.project.requirements.is_some() {
            // The active environment may have the requirements, even on a machine without an index.
            let warn = |failure: &Failure| {
                output::note(failure.render().trim_end());
                output::note("Warning: the check goes on without the project's requirements.");
            };
            found.installed = Box::pin(install(global, &found.dir)).await.inspect_err(warn).ok();
        }
        Some(found)
    }

    fn is_own(&self, words: &[String]) -> bool {
        let is_named = |here: PathBuf| self.commands.contains(&canonical(words, &here));
        !words.is_empty() && std::env::current_dir().is_ok_and(is_named)
    }

    /// Returns whether a local run should be repeated in the user's environment, and warns if so.
    /// That environment may have a library which the project's requirements lack.
    pub(super) fn falls_back<T>(&self, played: &Result<T, Failure>) -> bool {
        let is_start =
            |failure: &&Failure| START_FAILURES.into_iter().any(|code| failure.has_code(code));
        let failure = played.as_ref().err().filter(is_start);
        let (Some(failure), Some(_)) = (failure, &self.installed) else { return false };
        output::note(&format!(
            "Warning: with only the project's requirements, {}\nThe check goes on in your own \
             environment. Nodes lack that, so add any missing library to the file that \
             `requirements` names in {FILE_NAME}.",
            output::cause_of(failure)
        ));
        true
    }

    /// Returns the installation and the command with absolute paths, if it is the project's.
    fn own_command(&self, words: &[String]) -> Option<(&Installed, Vec<String>)> {
        let installed = self.installed.as_ref()?;
        let here = std::env::current_dir().ok()?;
        if !self.is_own(words) {
            return None;
        }
        let words = make_absolute(words, &here).ok()?;
        Some((installed, installed.runner_in(&self.dir, &words)))
    }

    /// Gives a validator or a miner the requirements.
    pub(super) fn equip(&self, program: &mut Program) {
        if let Some((installed, words)) = self.own_command(&program.command) {
            let mut data = program.data.take();
            // The program starts in the project's directory, which may not be the current one.
            if let Some(data) = &mut data {
                data.path = std::path::absolute(&data.path).unwrap_or_else(|_| data.path.clone());
            }
            *program =
                installed.program_in(&self.dir, &words, &installed.dir, data.as_ref(), false);
        }
    }

    /// Gives the runner the requirements.
    pub(super) fn equip_runner(&self, settings: &mut Settings) {
        if let Some((_, words)) = self.own_command(&settings.runner) {
            settings.runner = words;
        }
    }

    /// Lets the project's runner read the files that the project names.
    pub(super) fn add_runner_paths(&self, settings: &mut Settings) {
        if !self.is_own(&settings.runner) {
            return;
        }
        let paths = self.project.runner_paths.iter().map(|path| self.dir.join(path));
        settings.runner_paths.extend(paths.filter(|path| path.exists()));
    }
}
