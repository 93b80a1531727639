//! Gives the programs of `worker check --testnet` the requirements of that file's project.

use std::path::{Path, PathBuf};

use ganglion_config::internal::HostArgs;
use ganglion_config::package::Project;
use ganglion_config::paths::command::make_absolute;
use ganglion_project::internal::{Host, Installed, Packed, Workspace};
use ganglion_sandbox::Settings;
use ganglion_testnet::internal::runner_of;
use ganglion_testnet::spec::Model;
use ganglion_worker::Program;

use crate::cli::common::progress::ProgressLine;
use crate::cli::exit::Failure;
use crate::cli::subnet::tested::Tested;
use crate::cli::{Global, output};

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
    /// Finds the project of `testnet`, and installs its requirements where `dev` does.
    pub(super) async fn of(global: &Global, testnet: Option<&Path>) -> Option<Self> {
        let tested = Tested::load(testnet?).ok()?;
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

        let mut installed = None;
        if project.requirements.is_some() {
            // The active environment may have the requirements, even on a machine without an index.
            let warn = |failure: &Failure| {
                output::note(failure.render().trim_end());
                output::note("Warning: the check goes on without the project's requirements.");
            };
            installed = Box::pin(install(global, &dir)).await.inspect_err(warn).ok();
        }
        Some(Self { dir, project, commands, installed })
    }

    /// Returns the installation and the command with absolute paths, if it is the project's.
    fn own_command(&self, words: &[String]) -> Option<(&Installed, Vec<String>)> {
        let installed = self.installed.as_ref()?;
        let here = std::env::current_dir().ok()?;
        let is_own = !words.is_empty() && self.commands.contains(&canonical(words, &here));
        let words = make_absolute(words, &here).ok().filter(|_| is_own)?;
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

    /// Gives the runner the requirements, and the files that the project lets it read.
    pub(super) fn equip_runner(&self, settings: &mut Settings) {
        if let Some((_, words)) = self.own_command(&settings.runner) {
            settings.runner = words;
        }
        let paths = self.project.runner_paths.iter().map(|path| self.dir.join(path));
        settings.runner_paths.extend(paths.filter(|path| path.exists()));
    }
}
