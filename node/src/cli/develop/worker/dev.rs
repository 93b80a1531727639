//! `ganglion dev`: plays a project's rounds without a network, and again after each edit.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use ganglion_config::package::Project as ProjectFile;
use ganglion_runtime::internal::Rehearsal;
use serde_json::{Value, json};

use super::edits::{self, Files};
use super::joined::Joined;
use super::lineup::{Entry, Lineup, Player, Project};
use super::plan::PLAY_TIME;
use super::standings::Standings;
use super::until_stopped;
use crate::cli::common::api::ApiArgs;
use crate::cli::exit::Failure;
use crate::cli::subnet::tested;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::files::FileError;

/// After an edit, no further round begins once the play has taken this long.
const EDIT_TIME: Duration = Duration::from_millis(700);

/// Play a project's rounds without a network, and again after each edit.
#[derive(Debug, Args)]
#[command(after_help = "\
Installs the package as a stranger's node would, and plays its validator against the miners of
testnet.toml. It shows their scores, times and shares of pay, and warns if pay would not follow the
quality of the models. A miner whose name begins with `useless` shows what needs no model.

In a downloaded package, without a testnet.toml, or with --node, it uses the package and params in
force on your running node, under that node's consent and confinement. It compares the package's
miner with yours: the one in DIR/ganglion.toml, a command, or a submission.

With --once, the exit code is 1 if the validator, the package's miner or the best miner fails, is
too slow or scores 0, or if make_task is not deterministic. With --json, each play is one line.

Examples:
  ganglion dev
  ganglion dev --once --strict --json
  ganglion dev --score-power 4
  ganglion dev -- python3 my_miner.py
  ganglion dev --submission better.py")]
pub(crate) struct DevArgs {
    /// The project
    #[arg(value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// Play once and exit
    #[arg(long)]
    once: bool,
    /// Also fail on a warning
    #[arg(long, requires = "once")]
    strict: bool,
    /// Try this power of the scores, 1 to 8, instead of the one in testnet.toml
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=8))]
    score_power: Option<u32>,
    /// Your entry for the competition that you have joined
    #[arg(long, value_name = "PATH", conflicts_with = "command")]
    submission: Option<PathBuf>,
    /// Your miner for the subnet that you have joined; it runs unconfined, as --worker-command does
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
    #[command(flatten)]
    api: ApiArgs,
}

impl DevArgs {
    /// Creates the arguments that play once in the current directory.
    pub(super) fn once(api: ApiArgs) -> Self {
        let dir = ".".into();
        let command = Vec::new();
        Self { dir, once: true, strict: false, score_power: None, submission: None, command, api }
    }

    fn uses_node(&self) -> bool {
        let has_own = self.submission.is_some() || !self.command.is_empty();
        has_own || self.api.is_typed() || tested::file_in(&self.dir).is_none()
    }
}

pub(crate) fn run(global: &Global, args: &DevArgs) -> Result<(), Failure> {
    until_stopped(Box::pin(play(global, args)))
}

pub(super) async fn play(global: &Global, args: &DevArgs) -> Result<(), Failure> {
    let missing = |source| FileError::Io { verb: "open", path: args.dir.clone(), source };
    let dir = args.dir.canonicalize().map_err(missing)?;
    if args.uses_node() && !args.api.is_given() && args.api.known_client(global).is_none() {
        let message = "there is neither a testnet.toml to play nor a node that has joined a subnet";
        return Err(Failure::input(Code::PACKAGE_PROJECT, message).with_hint(
            "Run `ganglion create DIR` for a new project, or `ganglion join` to mine.",
        ));
    }
    if args.uses_node() && args.score_power.is_some() {
        return Err(Failure::input(Code::USAGE, "a running subnet's score power cannot change")
            .with_hint("Omit --score-power, or use it in a project with a testnet.toml."));
    }

    let mut session = Session { global, args, dir, named: Vec::new() };
    if args.once {
        let tables = session.play(PLAY_TIME).await;
        return report(global, args, tables);
    }

    // No edit would cure a missing node.
    if args.uses_node() {
        Joined::running(global, &args.api)?;
    }
    loop {
        let before = session.files();
        // An edit ends a play that is still running, because its result would be out of date.
        let dir = session.dir.clone();
        let named = session.named.clone();
        let tables = tokio::select! {
            tables = session.play(EDIT_TIME) => tables,
            () = edits::wait(&dir, &named, &before) => continue,
        };
        if let Err(failure) = report(global, args, tables) {
            output::note(if global.json { failure.json() } else { failure.render() }.trim_end());
        }

        output::note("\nWatching for edits. Ctrl-C stops.");
        let known = edits::updated(before, session.files());
        edits::wait(&session.dir, &session.named, &known).await;
    }
}

struct Session<'a> {
    global: &'a Global,
    args: &'a DevArgs,
    dir: PathBuf,
    /// The files of the last play, which are watched besides all sources.
    named: Vec<PathBuf>,
}

impl Session<'_> {
    fn files(&self) -> Files {
        edits::snapshot(&self.dir, &self.named)
    }

    async fn play(&mut self, time: Duration) -> Result<Vec<Standings>, Failure> {
        if self.args.uses_node() {
            return Box::pin(self.play_joined(time)).await;
        }

        let project = Project::load(&self.dir)?;
        let Some(tested) = &project.tested else {
            return Err(FileError::Missing { path: self.dir.join(tested::FILE_NAME) }.into());
        };
        self.named =
            project.packed.selection.files.iter().map(|file| self.dir.join(file)).collect();
        self.named.extend(tested.submissions());
        let mut manifest = tested.manifest.clone();
        manifest.task.score_power = self.args.score_power.unwrap_or(manifest.task.score_power);

        let (scratch, _lock) = edits::environment(&project)?;
        Box::pin(project.play(self.global, &manifest, &scratch, time)).await
    }

    /// Plays the user's miner in the subnet of the node, whose revisions are read again each time.
    async fn play_joined(&mut self, time: Duration) -> Result<Vec<Standings>, Failure> {
        let mut node = Joined::running(self.global, &self.args.api)?;
        let name = ganglion_base::text::line(&node.manifest.name).into_owned();
        output::note(&format!("Using the package and params in force on {name}."));
        let installed = node.install(self.global, &node.sandbox_settings()).await?;
        let programs = installed.as_ref().map(|(programs, _)| programs);

        let temporary = super::package::scratch()?;
        let scratch = installed.as_ref().map_or(temporary.path(), |(_, dir)| dir);
        let mut lineup = Lineup::of_package(node.manifest.clone(), programs, scratch);
        lineup.validators = node.validators().unwrap_or(1);
        lineup.time = time;
        lineup.keep_track(node.track());
        lineup.use_builtin_scorer(&node)?;

        if let Some(own) = self.own_entry(programs)? {
            lineup.add_main(Player::new("yours", own, true));
        }
        Box::pin(lineup.play()).await
    }

    fn own_entry(&mut self, programs: Option<&Rehearsal>) -> Result<Option<Entry>, Failure> {
        let DevArgs { submission, command, .. } = self.args;
        self.named = command.iter().map(PathBuf::from).chain(submission.clone()).collect();
        if let Some(path) = submission {
            return Ok(Some(Entry::Submission(path.clone())));
        }
        if !command.is_empty() {
            return Ok(Some(Entry::Worker(command.clone())));
        }

        // These files came from the package, so they stay confined as it is.
        let has_project = self.dir.join(ganglion_config::package::FILE_NAME).exists();
        let project = has_project.then(|| ProjectFile::read(&self.dir)).transpose()?;
        if has_project {
            output::note(
                "Only the miner runs from this directory. Edits to the validator have no effect.",
            );
        }

        let miner = project.map(|project| project.miner).filter(|miner| !miner.is_empty());
        let command =
            programs.zip(miner).map(|(it, miner)| it.confined_command_in(&self.dir, &miner));
        if command.is_none() {
            output::note(
                "Name your model with `-- COMMAND` or --submission, or edit the files of `ganglion package download`.",
            );
        }
        Ok(command.map(Entry::Worker))
    }
}

/// Prints the tables, and returns what makes the play a failure.
fn report(
    global: &Global,
    args: &DevArgs,
    tables: Result<Vec<Standings>, Failure>,
) -> Result<(), Failure> {
    let verdict = tables.as_ref().map_err(Clone::clone).and_then(|tables| {
        tables.iter().try_for_each(Standings::check)?;
        if args.strict && tables.iter().any(|table| !table.warnings.is_empty()) {
            return Err(Failure::check(Code::DEV_WARNING, "the play drew a warning"));
        }
        Ok(())
    });

    let tables = tables.unwrap_or_default();
    if global.json {
        let tracks: Vec<Value> = tables.iter().map(Standings::json).collect();
        let ok = verdict.is_ok();
        output::print_json_line(&json!({"schema": "ganglion/dev/1", "ok": ok, "tracks": tracks}))?;
    } else {
        tables.iter().try_for_each(|table| output::print(&format!("\n{}", table.text())))?;
    }
    verdict
}
