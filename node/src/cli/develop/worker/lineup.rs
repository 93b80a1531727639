//! Plays a package's validator against a line-up of miners, for `dev`, `launch`, `propose` and
//! `review`.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use ganglion_runtime::internal::{Rehearsal, StoredPackage};
use ganglion_runtime::package::Packed;
use ganglion_runtime::workers::server_options;
use ganglion_sandbox::Sandbox;
use ganglion_testnet::internal as testnet;
use ganglion_testnet::layout::Layout;
use ganglion_types::package::PackageId;
use ganglion_types::{Manifest, TaskParams};
use ganglion_worker::internal::provide_sdk;

use super::joined::{Joined, unusable};
use super::plan::{Plan, RoundArgs};
use super::standings::{Standing, Standings};
use super::stderr::Tails;
use super::{package, play, submission, until_stopped};
use crate::cli::exit::Failure;
use crate::cli::subnet::tested::{self, Tested};
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::files::{self, FileError};
use crate::testnet::behaviour::Behaviour;
use crate::testnet::spec::{Model, Role};

/// The rounds that make shares accurate to about a point with the template's batch size.
pub(super) const ROUNDS: u32 = 8;
/// Rounds of a competition, each of which loads every submission.
const SUBMISSION_ROUNDS: u32 = 3;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Entry {
    Worker(Vec<String>),
    Submission(PathBuf),
}

#[derive(Clone, Debug)]
pub(super) struct Player {
    name: String,
    entry: Entry,
    /// `None` plays on every track.
    track: Option<String>,
    copies: u32,
    is_main: bool,
}

impl Player {
    pub(super) fn new(name: &str, entry: Entry, is_main: bool) -> Self {
        Self { name: name.into(), entry, track: None, copies: 1, is_main }
    }
}

/// Who plays, and in which subnet.
pub(super) struct Lineup {
    /// The task, schedule and rules. Its participants do not matter.
    pub(super) manifest: Manifest,
    pub(super) validators: u32,
    /// The command of each track's validator.
    scorers: Vec<(Option<String>, Vec<String>)>,
    sandbox: Option<Sandbox>,
    pub(super) players: Vec<Player>,
    /// Whether the players stand for all miners, so that their shares of pay can be told.
    is_whole: bool,
    /// The directory of the workers' state, which is emptied for each play.
    dir: PathBuf,
    /// No further round begins after this long.
    pub(super) time: Duration,
    startup_ms: Option<u64>,
}

impl Lineup {
    /// Lines up the package's own programs. `scratch` is the directory of its installation.
    pub(super) fn of_package(
        manifest: Manifest,
        programs: Option<&Rehearsal>,
        scratch: &Path,
    ) -> Self {
        let tracks = &manifest.extensions.tracks.tracks;
        let names = tracks.active().map(|(_, track)| Some(track.name.clone()));
        let names = names.chain(tracks.is_empty().then_some(None));
        let validator = programs.map(|it| it.validator.clone()).unwrap_or_default();

        let miner = programs.map(|it| it.miner.clone()).filter(|miner| !miner.is_empty());
        Self {
            scorers: names.map(|name| (name, validator.clone())).collect(),
            sandbox: programs.and_then(|it| it.sandbox.clone()),
            players: Vec::from_iter(
                miner.map(|miner| Player::new("package", Entry::Worker(miner), true)),
            ),
            validators: 1,
            is_whole: false,
            dir: scratch.join("worker"),
            time: super::plan::PLAY_TIME,
            startup_ms: None,
            manifest,
        }
    }

    /// Gives the tracks that lack a validator this one.
    fn default_scorer(&mut self, command: impl Fn(Option<&str>) -> Vec<String>) {
        for (track, scorer) in self.scorers.iter_mut().filter(|(_, scorer)| scorer.is_empty()) {
            *scorer = command(track.as_deref());
        }
    }

    /// Uses the built-in scorer if the node's package has none, with the node's model server as its
    /// reference.
    pub(super) fn use_builtin_scorer(&mut self, node: &Joined) -> Result<(), Failure> {
        let name = &node.manifest.task.scorer;
        let ganglion = std::env::current_exe().map_err(anyhow::Error::new)?;
        let scorer = match server_options(&node.config.serving) {
            _ if crate::models::builtin(name).is_err() => Vec::new(),
            Some(server) => server.command(&ganglion, name),
            None => vec![name.clone()],
        };
        self.default_scorer(|_| scorer.clone());
        Ok(())
    }

    /// Leaves out all tracks but this one.
    pub(super) fn keep_track(&mut self, track: Option<String>) {
        if self.scorers.iter().any(|(name, _)| *name == track) {
            self.scorers.retain(|(name, _)| *name == track);
        }
    }

    /// Adds the only player whose problems are errors.
    pub(super) fn add_main(&mut self, player: Player) {
        self.players.iter_mut().for_each(|other| other.is_main = false);
        self.players.push(player);
    }

    /// Adds the honest miners of a project's testnet file. They run in the project's directory, with
    /// the package's libraries.
    fn add_testnet(
        &mut self,
        project: &Project,
        tested: &Tested,
        programs: &Rehearsal,
    ) -> Result<(), Failure> {
        let Tested { spec, parts, .. } = tested;
        let ganglion = std::env::current_exe().map_err(anyhow::Error::new)?;
        let command = |model: &Model, track: Option<&str>| {
            let words = testnet::worker_command(spec, model, track, ganglion.clone());
            match model {
                Model::Command(own) if *own == project.packed.project.miner => {
                    programs.miner.clone()
                }
                Model::Command(_) => programs.command_in(&project.dir, &words),
                Model::Builtin(_) | Model::Url { .. } => words,
            }
        };

        let validators = || spec.nodes.iter().filter(|node| node.role == Role::Validator);
        let builtin = Model::Builtin(self.manifest.task.scorer.clone());
        let model = validators().find_map(|node| node.model.as_ref());
        let model = model
            .or(crate::models::builtin(&self.manifest.task.scorer).is_ok().then_some(&builtin));
        self.default_scorer(|track| model.map(|model| command(model, track)).unwrap_or_default());
        self.validators = u32::try_from(validators().count()).unwrap_or(1).max(1);
        self.startup_ms = spec.worker_startup_ms;
        self.is_whole = true;

        let packaged = std::mem::take(&mut self.players);
        let miners = spec.nodes.iter().filter(|node| node.role == Role::Miner);
        for node in miners.filter(|node| node.behaviour == Behaviour::Honest) {
            let submission = testnet::submission_of(parts, &node.name).map(Entry::Submission);
            let worker = node.model.as_ref().map(|model| Entry::Worker(command(model, None)));
            let Some(entry) = submission.or(worker) else { continue };

            let track = testnet::track_of(parts, &node.name);
            let is_main = packaged.iter().any(|player| player.entry == entry);
            match self.players.iter_mut().find(|it| it.entry == entry && it.track == track) {
                Some(same) => same.copies += 1,
                None => {
                    self.players.push(Player { track, ..Player::new(&node.name, entry, is_main) })
                }
            }
        }
        // Strangers mine with the package's miner, so it is tried even if the file lacks it.
        if !self.players.iter().any(|player| player.is_main) {
            self.players.extend(packaged);
        }
        Ok(())
    }

    /// Plays every track, and shows the workers' output if that fails.
    pub(super) async fn play(&self) -> Result<Vec<Standings>, Failure> {
        let tails = Arc::new(Tails::default());
        // The runtime has one thread, so this reaches the workers' tasks.
        let _listening = tracing::subscriber::set_default(Arc::clone(&tails));
        let tables = Box::pin(self.play_tracks()).await;
        if !tables.as_ref().is_ok_and(|all| all.iter().all(|table| table.check().is_ok())) {
            tails.show();
        }

        tables.map_err(|failure| {
            let is_in_code =
                failure.has_code(Code::WORKER_SILENT) || failure.has_code(Code::WORKER_FAILED);
            if !(is_in_code && self.is_whole) {
                return failure;
            }
            failure.with_hint(
                "Correct the code or its params. It has only the files in `include`, and the \
                 libraries in `requirements`, of ganglion.toml.",
            )
        })
    }

    /// A track without players only makes tasks, and has no table.
    async fn play_tracks(&self) -> Result<Vec<Standings>, Failure> {
        let mut tables = Vec::new();
        for (track, scorer) in &self.scorers {
            let mut plan = Plan::with_default(
                &RoundArgs::default(),
                Some(self.manifest.clone()),
                track.clone(),
            )?;
            plan.validator.clone_from(scorer);
            plan.validators = self.validators;
            plan.startup_ms = self.startup_ms;
            plan.enough = (ROUNDS, self.time);
            plan.dir = Some(self.dir.join("state"));
            if scorer.is_empty() {
                let hint = "Set `validator` in ganglion.toml, or a validator's `url` in testnet.toml. \
                            A miner names one with `ganglion worker check --node NAME --validator`.";
                let message = "there is no validator to play with";
                return Err(Failure::input(Code::PACKAGE_PROJECT, message).with_hint(hint));
            }

            // State from an earlier play would change the scores.
            let _ = std::fs::remove_dir_all(self.dir.join("state"));
            let is_on_track = |player: &&Player| player.track.is_none() || player.track == *track;
            let players: Vec<&Player> = self.players.iter().filter(is_on_track).collect();
            if players.is_empty() {
                package::check_track(&plan, &[], self.sandbox.as_ref()).await?;
                output::note("No miner played, so no answer was scored.");
                continue;
            }

            let mut rows = Box::pin(self.play_track(&mut plan, &players)).await?;
            for (row, player) in rows.iter_mut().zip(players) {
                row.name.clone_from(&player.name);
                row.copies = player.copies;
                row.is_main = player.is_main;
            }
            tables.push(Standings::new(&plan, rows, self.is_whole));
        }
        Ok(tables)
    }

    async fn play_track(
        &self,
        plan: &mut Plan,
        players: &[&Player],
    ) -> Result<Vec<Standing>, Failure> {
        let names: Vec<String> = players.iter().map(|it| format!("miner {}", it.name)).collect();
        let mut workers = Vec::new();
        let mut paths = Vec::new();
        for (player, name) in players.iter().zip(&names) {
            match &player.entry {
                Entry::Worker(command) => workers.push((name.as_str(), command.as_slice())),
                Entry::Submission(path) => paths.push(path.as_path()),
            }
        }

        let is_competition = plan.rules.extensions.competition.is_some();
        if !is_competition && paths.is_empty() {
            let outcomes = play::play_all(plan, &workers).await?;
            return Ok(outcomes.into_iter().map(|outcome| Standing::of(outcome, plan)).collect());
        }
        let (Some(sandbox), true) = (&self.sandbox, is_competition && workers.is_empty()) else {
            let message =
                "a competition needs a runner and submissions, and any other subnet workers";
            return Err(Failure::input(Code::PACKAGE_PROJECT, message).with_hint(
                "Check `runner` and `miner` in ganglion.toml, and the miners that you named.",
            ));
        };
        let scratch = package::scratch()?;
        plan.rounds = Some(SUBMISSION_ROUNDS);
        submission::compare(plan, sandbox, &paths, scratch.path()).await
    }
}

/// A project's directory, packed once, so that exactly these files are played and published.
pub(crate) struct Project {
    pub(crate) dir: PathBuf,
    pub(crate) packed: Packed,
    pub(crate) tested: Option<Tested>,
}

impl Project {
    pub(crate) fn load(dir: &Path) -> Result<Self, Failure> {
        let missing = |source| FileError::Io { verb: "open", path: dir.into(), source };
        let dir = dir.canonicalize().map_err(missing)?;
        let tested = tested::file_in(&dir).map(|file| Tested::load(&file)).transpose()?;
        if tested.as_ref().is_some_and(|it| it.manifest.hyperparameters.extensions.external_weights)
        {
            let message =
                "this project's validators set their own weights, so it has no rounds to play";
            return Err(Failure::input(Code::PACKAGE_PROJECT, message).with_hint(
                "Test it with `ganglion testnet up testnet.toml`; docs/guides/bittensor.md has the launch.",
            ));
        }
        Ok(Self { packed: Packed::of(&dir)?, dir, tested })
    }

    /// Installs the package below `scratch`, and plays it in the subnet of `manifest`.
    pub(super) async fn play(
        &self,
        global: &Global,
        manifest: &Manifest,
        scratch: &Path,
        time: Duration,
    ) -> Result<Vec<Standings>, Failure> {
        let programs = Box::pin(package::install(global, &self.packed, scratch)).await?;
        let mut lineup = Lineup::of_package(manifest.clone(), Some(&programs), scratch);
        lineup.time = time;
        let Some(mut tested) = self.tested.clone() else { return lineup.play().await };

        files::create_private_dir(scratch)?;
        let _services = testnet::start_services(&mut tested.spec, &Layout::new(scratch)?).await?;
        lineup.add_testnet(self, &tested, &programs)?;
        lineup.play().await
    }

    /// Plays the project in a clean installation, prints the tables to standard error, and fails if
    /// the subnet would not work.
    pub(crate) fn check(&self, global: &Global, manifest: &Manifest) -> Result<(), Failure> {
        let scratch = package::scratch()?;
        output::note("Playing the project in a clean installation.");
        until_stopped(Box::pin(async {
            note_all(&self.play(global, manifest, scratch.path(), CHECK_TIME).await?)
        }))
    }
}

/// After this long, the check before a signature begins no further round.
const CHECK_TIME: Duration = Duration::from_secs(5);

fn note_all(tables: &[Standings]) -> Result<(), Failure> {
    tables.iter().for_each(|table| output::note_table(&format!("\n{}", table.text())));
    tables.iter().try_for_each(Standings::check)
}

/// Plays the package that `params` name, which the node must hold, with those params. It runs
/// confined, and the caller must have the user's consent. Returns whether answers were scored.
pub(crate) fn try_confined(
    node: &Joined,
    params: TaskParams,
    submission: Option<&Path>,
) -> Result<bool, Failure> {
    let Some(id) = PackageId::of(&params) else {
        return Err(Failure::input(Code::PACKAGE_UNKNOWN, "these params name no package to try"));
    };
    let scratch = package::scratch()?;
    let stored =
        StoredPackage::unpack(&node.config, &id.digest, scratch.path()).map_err(unusable)?;
    let stored = stored.confined();
    output::note(&format!("Installing the package, which runs {}.", stored.enforcement));
    provide_sdk(scratch.path());

    let mut manifest = node.manifest.clone();
    manifest.task.params = Some(params);
    let mut has_scored = false;
    until_stopped(Box::pin(async {
        let programs = stored.install(&node.sandbox_settings()).await.map_err(unusable)?;
        let mut lineup = Lineup::of_package(manifest, Some(&programs), scratch.path());
        lineup.time = CHECK_TIME;
        lineup.use_builtin_scorer(node)?;
        if let Some(path) = submission {
            lineup.add_main(Player::new("yours", Entry::Submission(path.into()), true));
        }

        let tables = lineup.play().await?;
        has_scored = !tables.is_empty();
        note_all(&tables)
    }))?;
    Ok(has_scored)
}
