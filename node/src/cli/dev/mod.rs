//! `ganglion dev`: runs a project's rounds without a network, and again after each edit.

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use ganglion_api::Client;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access, FileError};
use ganglion_config::package::{FILE_NAME, Project as ProjectFile};
use ganglion_config::settings::HostArgs;
use ganglion_package::{Host, Installed, Packed, Watched, scratch};
use ganglion_play::{AnswerLog, Entry, Lineup, PLAY_TIME, Standings};
use ganglion_types::Manifest;
use ganglion_worker::{Enforcement, Program, Role};
use serde::Serialize;
use serde_json::Value;

use super::steps::project::joined::Joined;
use super::steps::project::lineup::{self, Project};
use super::steps::project::rival::{Leaders, RivalArgs};
use super::steps::project::stopping::until_stopped;
use super::steps::project::tested::{self, Tested};
use super::steps::project::{own_subnet, public};
use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::{Global, output};

/// After an edit, no further round begins once the local run has taken this long.
const EDIT_TIME: Duration = Duration::from_millis(700);
/// A test set is counted for at most this long.
const COUNT_TIME: Duration = Duration::from_secs(3);
const WORST_TASK: &str = "worst-task";

/// Run a project locally, without a network, and again after each edit.
#[derive(Debug, Args)]
#[command(after_help = "\
Installs the package as nodes will run it, and runs scoring rounds between its validator and the
miners of testnet.toml. It shows their scores, metrics, times and shares of pay, and warns if pay
would not follow the quality of the models. A miner whose name begins with `useless` shows what can
be earned without a model. The worst task is saved with its pictures and sounds, in the directory
`worst-task` under --home. In a competition, it also estimates how long a better entry would take to
win under launch.toml, and which gain a fixed test set can prove. A private set needs --test-data.

As a miner, use it to test your own model. In a downloaded package, in a directory without a
testnet.toml, or with --node, it takes the package and params from your running node. It runs that
code only if the node may, and confines it as the node does. It then compares the package's miner
with yours, which is the one in DIR/ganglion.toml, a command, or a submission.

With --leader or --against, it runs another entry on the same tasks as your submission, in the
sandbox. It gives the difference with a 95 % confidence interval, and says whether that is enough to
take the lead. While the leader is private and tasks are generated, it compares your score with the
score to beat instead. In a project, --submission and --against also work before any node has joined
a subnet, with the margin of launch.toml.

With --once, the exit code is 1 if the validator, the package's miner or the best miner fails, is
too slow or scores 0, or if make_task is not deterministic. With --json, each local run prints one
line.

Under rules 6, it is also 1 if the least_score would pay the useless miner while it is alone, or
would not pay the best miner.

With [marking], a second validator process scores some answers again, and a warning says if its
scores differ. That may be harmless, so it does not fail --strict. Nor do the warnings about
metrics, lost rounds, and parts of README.md and sample.json that the explorer cannot show. With
--json, these warnings are in each track's `notes`.

Examples:
  ganglion dev
  ganglion dev --once --strict --json
  ganglion dev --once --log ../answers.jsonl
  ganglion dev --score-power 4
  ganglion dev --test-data ~/private --package-path ~/models
  ganglion dev -- python3 my_miner.py
  ganglion dev --submission better.py
  ganglion dev --once --submission better.py --leader
  ganglion dev --once --submission better.py --against baseline.py")]
pub(crate) struct DevArgs {
    /// The project
    #[arg(value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// Run once and exit
    #[arg(long)]
    once: bool,
    /// Also fail on a warning
    #[arg(long, requires = "once")]
    strict: bool,
    /// Write each task with every miner's answer, score and times to this file, as JSON lines
    #[arg(long, value_name = "FILE", requires = "once", conflicts_with = "submission")]
    log: Option<PathBuf>,
    /// Try another exponent for turning scores into pay, 1 to 8; a higher one favours the best
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=8))]
    score_power: Option<u32>,
    /// Your entry for the competition that you have joined, or for this project
    #[arg(long, value_name = "PATH", conflicts_with = "command")]
    submission: Option<PathBuf>,
    #[command(flatten)]
    rival: RivalArgs,
    /// Your miner for the subnet that you have joined; it runs unconfined, as --worker-command does
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
    #[command(flatten)]
    api: ApiArgs,
    #[command(flatten)]
    host: HostArgs,
}

impl DevArgs {
    /// Creates the arguments that run once in the current directory.
    pub(super) fn once(api: ApiArgs) -> Self {
        let dir = ".".into();
        let command = Vec::new();
        Self {
            dir,
            once: true,
            strict: false,
            log: None,
            score_power: None,
            submission: None,
            rival: RivalArgs::default(),
            command,
            api,
            host: HostArgs::default(),
        }
    }

    fn has_node(&self, global: &Global) -> bool {
        self.api.is_given() || self.api.known_client(global).is_some()
    }

    fn uses_node(&self, global: &Global) -> bool {
        // A founder can try a submission before there is a subnet to join.
        let is_entry = self.submission.is_some() && (self.rival.leader || self.has_node(global));
        let has_own = is_entry || !self.command.is_empty();
        has_own || self.api.is_typed() || tested::file_in(&self.dir).is_none()
    }
}

pub(crate) fn run(global: &Global, args: &DevArgs) -> Result<(), Failure> {
    until_stopped(Box::pin(play(global, args)))
}

pub(super) async fn play(global: &Global, args: &DevArgs) -> Result<(), Failure> {
    let missing = |source| FileError::Io { verb: "open", path: args.dir.clone(), source };
    let dir = args.dir.canonicalize().map_err(missing)?;
    let uses_node = args.uses_node(global);
    if uses_node && !args.has_node(global) {
        return Err(no_node(&dir));
    }
    if dir.is_file() {
        output::note(
            "Warning: DIR is a file, so it is ignored. To run an entry, use --submission.",
        );
    }
    if uses_node && args.score_power.is_some() {
        return Err(Failure::input(Code::USAGE, "a running subnet's score power cannot change")
            .with_hint("Omit --score-power, or use it in a project with a testnet.toml."));
    }
    if uses_node && args.host.test_data.is_some() {
        return Err(Failure::input(
            Code::USAGE,
            "a node's package runs locally only on its public data",
        )
        .with_hint("Omit --test-data, or use it in a project with a testnet.toml."));
    }

    let api = if uses_node {
        own_subnet::select_node(global, &args.api, &dir)?
    } else {
        args.api.clone()
    };
    let node = if uses_node { api.local_config(global) } else { None };
    let host = Host::resolve(&args.host, global.home().path(), node.as_ref())?;
    let log = args.log.as_ref().map(|_| AnswerLog::default());
    let leaders = Leaders::default();
    let session = Session { global, args, api, dir, host, uses_node, leaders, log };
    if args.once {
        let tables = session.play(None).await.map(Option::unwrap_or_default);
        session.write_log()?;
        return report(global, args, tables);
    }

    // No edit would cure a missing node.
    if uses_node {
        Joined::running(global, &session.api)?;
    }
    loop {
        let watched = session.watch();
        let Some(tables) = session.play(Some(&watched)).await.transpose() else { continue };
        if let Err(failure) = report(global, args, tables) {
            output::note(if global.json { failure.json() } else { failure.render() }.trim_end());
        }

        if let Some(warning) = watched.warning() {
            output::note(&format!("Warning: {warning}."));
        }
        output::note("\nWatching for edits. Ctrl-C stops.");
        watched.changed().await;
    }
}

fn no_node(dir: &Path) -> Failure {
    let (message, hint) = if tested::file_in(dir).is_some() {
        (
            "--leader and a command need a node that has joined a subnet",
            "In this project, use --against PATH, or add the miner to testnet.toml as a [[node]].",
        )
    } else {
        (
            "there is neither a testnet.toml to run nor a node that has joined a subnet",
            "Run `ganglion create DIR` for a new project, or `ganglion join` to mine.",
        )
    };
    Failure::input(Code::PACKAGE_PROJECT, message).with_hint(hint)
}

/// The tables of a local run, or `None` if an edit ended it.
type Played = Result<Option<Vec<Standings>>, Failure>;

/// Ends a local run at an edit, because its result would be out of date.
async fn until_edited(
    watched: Option<&Watched>,
    play: impl Future<Output = Result<Vec<Standings>, Failure>>,
) -> Played {
    let Some(watched) = watched else { return play.await.map(Some) };
    tokio::select! {
        tables = play => tables.map(Some),
        () = watched.changed() => Ok(None),
    }
}

struct Session<'a> {
    global: &'a Global,
    args: &'a DevArgs,
    /// Selects the node, which may be another than the default one of `args`.
    api: ApiArgs,
    dir: PathBuf,
    host: Host,
    uses_node: bool,
    leaders: Leaders,
    log: Option<AnswerLog>,
}

impl Session<'_> {
    fn write_log(&self) -> Result<(), FileError> {
        let Some((path, log)) = self.args.log.as_ref().zip(self.log.as_ref()) else {
            return Ok(());
        };
        let (lines, is_cut) = log.take();
        if is_cut {
            output::note("Warning: the log ends after 1 GiB.");
        }
        // It has the tasks' secrets.
        files::write_atomic(path, &lines, Access::Private, true)
    }

    fn watch(&self) -> Watched {
        let file = self.dir.join(tested::FILE_NAME);
        let tested = Tested::load(&file).ok();
        let mut named = tested.map_or_default(|it| it.inputs(&self.dir));
        named.extend(self.args.command.iter().map(PathBuf::from).filter(|path| !path.is_dir()));
        named.extend(self.args.submission.clone());
        named.extend(self.args.rival.against.clone());
        named.extend([file, self.dir.join(FILE_NAME), self.dir.join(public::FILE_NAME)]);
        Watched::of(&self.dir, named)
    }

    /// An edit never ends an installation, which the next local run would only begin again.
    async fn play(&self, watched: Option<&Watched>) -> Played {
        let time = if watched.is_some() { EDIT_TIME } else { PLAY_TIME };
        if let Some(path) = &self.args.submission {
            self.args.rival.require_files(path)?;
        }
        if self.uses_node {
            return Box::pin(self.play_joined(watched, time)).await;
        }

        let project = Project::load(&self.dir)?;
        let Some(tested) = &project.tested else {
            return Err(FileError::Missing { path: self.dir.join(tested::FILE_NAME) }.into());
        };
        tested.note_marking();
        let mut manifest = tested.manifest.clone();
        manifest.task.score_power = self.args.score_power.unwrap_or(manifest.task.score_power);

        if self.args.rival.against.is_some() {
            use_launched_margin(&project, &mut manifest);
        }

        let data = self.host.data_for_play(&project.packed.project, &mut ProgressLine::new())?;
        let installed = project.install(&self.host).await?;
        let choose = |lineup: &mut Lineup<'_>| {
            lineup.time = time;
            lineup.log.clone_from(&self.log);
            let Some(path) = &self.args.submission else { return Ok(()) };
            lineup.keep_submission(path);
            self.add_rivals(lineup, None)
        };
        let subnet = (&manifest, tested::author());
        let play = Box::pin(project.play(&installed, data.as_ref(), subnet, choose));
        let mut tables = until_edited(watched, play).await?;
        // With --submission, the question is about that entry, and not about the launch.
        if let (Some(tables), None) = (&mut tables, &self.args.submission) {
            let count =
                project.count_tasks(&manifest, (&installed, data.as_ref()), time.min(COUNT_TIME));
            // The run's own verdict already names a validator that fails.
            for set in Box::pin(count).await.unwrap_or_default() {
                lineup::set_test_size(&mut manifest, &set);
            }
            estimate_wins(&project, &manifest, tables);
        }
        Ok(tables)
    }

    /// Adds the entry of `--leader` or `--against` to each track. Without one, it adds the score to
    /// beat, unless that comes from a private test set.
    fn add_rivals(&self, lineup: &mut Lineup<'_>, client: Option<&Client>) -> Result<(), Failure> {
        if lineup.manifest.hyperparameters.extensions.competition.is_none() {
            // The local run explains that only a competition takes submissions.
            return Ok(());
        }
        for track in lineup.tracks() {
            match self.args.rival.find(client, track.as_deref(), &self.leaders) {
                Ok(Some(rival)) => {
                    lineup.rivals.push((track, rival));
                    continue;
                }
                Ok(None) => {}
                Err(failure) if failure.has_code(Code::SUBMISSION_PRIVATE) => {
                    output::note("The leader is still private, so your submission runs alone.");
                }
                Err(failure) => return Err(failure),
            }
            if lineup.installed.project.public_data.is_none() {
                let target = client.and_then(|it| self.args.rival.target(it, track.as_deref()));
                lineup.targets.extend(target.map(|target| (track, target)));
            }
        }
        Ok(())
    }

    /// Runs the user's miner in the subnet of the node, whose revisions are read again each time.
    async fn play_joined(&self, watched: Option<&Watched>, time: Duration) -> Played {
        let node = Joined::running(self.global, &self.api)?;
        let name = ganglion_base::text::line(&node.manifest.name).into_owned();
        output::note(&format!("Using the package and params in force on {name}."));
        let package = node.install(self.global, &self.host).await?;

        let temporary = scratch()?;
        let mut empty = Installed::default();
        empty.dir = temporary.path().into();
        let mut lineup = node.lineup(node.manifest.clone(), package.as_ref().unwrap_or(&empty))?;
        lineup.validators = node.validators().unwrap_or(1);
        lineup.time = time;
        lineup.log.clone_from(&self.log);
        lineup.keep_track(node.track());

        let _own_libraries = self.add_own(&mut lineup, package.as_ref()).await?;
        self.add_rivals(&mut lineup, node.client())?;
        until_edited(watched, Box::pin(lineup::play(&lineup))).await
    }

    /// Adds the user's miner. Returns its installation, if it has requirements of its own.
    async fn add_own(
        &self,
        lineup: &mut Lineup<'_>,
        package: Option<&Installed>,
    ) -> Result<Option<Installed>, Failure> {
        let DevArgs { submission, command, .. } = self.args;
        let worker = (!command.is_empty()).then(|| Entry::Worker(Program::new(command.clone())));
        if let Some(entry) = submission.clone().map(Entry::Submission).or(worker) {
            lineup.add_own(entry);
            return Ok(None);
        }

        let has_project = self.dir.join(FILE_NAME).exists();
        let project = has_project.then(|| ProjectFile::read(&self.dir)).transpose()?;
        if has_project {
            output::note(
                "Only the miner runs from this directory. Edits to the validator have no effect.",
            );
        }
        let Some((package, project)) = package.zip(project.filter(|it| !it.miner.is_empty()))
        else {
            output::note(
                "Name your model with `-- COMMAND` or --submission, or edit the files of `ganglion package download`.",
            );
            return Ok(None);
        };

        // These files came from the package, so they stay confined as it is.
        let mut own = None;
        if !package.suits(&project, &self.dir) {
            let host = match package.enforcement() {
                Enforcement::None(_) => self.host.clone(),
                _ => self.host.clone().confining_all(),
            };
            let edited =
                Project { dir: self.dir.clone(), packed: Packed::of(&self.dir)?, tested: None };
            own = Some(edited.install(&host).await?);
        }
        let state = lineup.state_of(Role::Miner);
        let libraries = own.as_ref().unwrap_or(package);
        lineup.add_own(Entry::Worker(libraries.program_in(
            &self.dir,
            &project.miner,
            &state,
            None,
            true,
        )));
        Ok(own)
    }
}

/// Gives a comparison the margin that the estimate of the time to win has: that of the launch.
fn use_launched_margin(project: &Project, tested: &mut Manifest) {
    let Ok(launch) = public::with_trials(project, tested) else { return };
    let payout = launch.hyperparameters.extensions.payout;
    if std::mem::replace(&mut tested.hyperparameters.extensions.payout, payout) != payout {
        output::note("The margin is that of launch.toml, as in the launched subnet.");
    }
}

/// Adds to a competition's tables how long a win would take after the launch. A local run does not
/// need `launch.toml`, so a mistake there is no failure.
fn estimate_wins(project: &Project, tested: &Manifest, tables: &mut [Standings]) {
    if tested.hyperparameters.extensions.competition.is_none() {
        return;
    }
    match public::with_trials(project, tested) {
        Ok(launch) => tables.iter_mut().for_each(|table| table.estimate(&launch)),
        Err(failure) => output::note(&format!(
            "Note: the time to win is not estimated, because `ganglion launch` would stop with:\n{}",
            failure.render().trim_end()
        )),
    }
}

/// Replaces the last local run's worst tasks. They stay out of the project, whose files are
/// published.
fn save_worst(global: &Global, tables: &mut [Standings]) {
    let dir = global.home().path().join(WORST_TASK);
    let _ = std::fs::remove_dir_all(&dir);
    if let Err(error) = tables.iter_mut().try_for_each(|table| table.save_worst(&dir)) {
        output::note(&format!("Warning: the worst task is not saved: {error}."));
    }
}

#[derive(Serialize)]
struct Report {
    ok: bool,
    tracks: Vec<Value>,
}

/// Prints the tables, and returns what makes the local run a failure.
fn report(
    global: &Global,
    args: &DevArgs,
    tables: Result<Vec<Standings>, Failure>,
) -> Result<(), Failure> {
    let verdict = tables.as_ref().map_err(Clone::clone).and_then(|tables| {
        tables.iter().try_for_each(Standings::check)?;
        if args.strict && tables.iter().any(|table| !table.warnings.is_empty()) {
            return Err(Failure::check(Code::DEV_WARNING, "the local run gave a warning"));
        }
        Ok(())
    });

    let mut tables = tables.unwrap_or_default();
    save_worst(global, &mut tables);
    if global.json {
        let tracks = tables.iter().map(Standings::json).collect();
        let report = Report { ok: verdict.is_ok(), tracks };
        output::print_json_line(&output::tagged("ganglion/dev/1", report))?;
    } else {
        tables.iter().try_for_each(|table| output::print(&lineup::text(table)))?;
        let is_alone = !tables.iter().any(Standings::is_compared);
        if args.submission.is_some() && is_alone && verdict.is_ok() {
            output::print(&args.rival.closing_text())?;
        }
    }
    verdict
}
