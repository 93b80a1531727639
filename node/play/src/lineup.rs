//! Runs a package's validator against a line-up of miners, on every track.

use std::path::{Path, PathBuf};
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_package::{
    Installed, Progress, check_marking, limits_of, remove_dir, scratch, subnet_of,
    unmarkable_feature,
};
use ganglion_sandbox::Sandbox;
use ganglion_types::Manifest;
use ganglion_worker::{Program, Role, TestData};

use super::answer_log::AnswerLog;
use super::comparison::{self, Rival};
use super::evaluating::evaluate;
use super::exposure::Exposure;
use super::headroom::Reader;
use super::plan::{PLAY_TIME, Plan};
use super::repeating::{Obstacle, RepeatCheck};
use super::report::Outcome;
use super::rounds::{make_batch, play, play_all};
use super::standings::{Standing, Standings};
use super::starting::{name_of, spawn, start, with_package_hint};
use super::submission::Contestant;
use super::target::Target;
use super::{episodes, weighing};

/// The rounds that make shares accurate to about a point with the template's batch size.
const ROUNDS: u32 = 8;
/// Rounds of a competition, each of which loads every submission.
const SUBMISSION_ROUNDS: u32 = 3;

/// The program or submission that a miner runs.
#[derive(Clone, Debug, PartialEq)]
pub enum Entry {
    /// A program that answers tasks.
    Worker(Program),
    /// Files for the runner to load.
    Submission(PathBuf),
}

/// One model, which several miners may run.
#[derive(Clone, Debug)]
pub struct Player {
    /// Its name in the table.
    pub name: String,
    /// The program or submission that it runs.
    pub entry: Entry,
    /// `None` runs on every track.
    pub track: Option<String>,
    /// The number of miners that run it.
    pub copies: u32,
    /// Whether its problems are errors.
    pub is_main: bool,
}

impl Player {
    /// Creates a single miner for all tracks.
    #[must_use]
    pub fn new(name: &str, entry: Entry, is_main: bool) -> Self {
        Self { name: name.into(), entry, track: None, copies: 1, is_main }
    }
}

/// The miners of a local run, and its subnet.
#[derive(Debug)]
pub struct Lineup<'a> {
    /// The task, schedule and rules. Its participants do not matter.
    pub manifest: Manifest,
    /// The package, which has no programs if the subnet lacks one.
    pub installed: &'a Installed,
    /// The number of validators that send tasks.
    pub validators: u32,
    /// The validator of each track.
    scorers: Vec<(Option<String>, Program)>,
    /// The miners.
    pub players: Vec<Player>,
    /// For each track, the entry with which the only player's submission is compared.
    pub rivals: Vec<(Option<String>, Rival)>,
    /// For each track without a rival, the score with which that submission's is compared.
    pub targets: Vec<(Option<String>, Target)>,
    /// Whether the players stand for all miners, so that their shares of pay can be told.
    pub is_whole: bool,
    /// See [`Plan::is_strict`].
    pub is_strict: bool,
    /// Whether cross-marking will be switched off if the validator's features rule it out.
    pub fits_marking: bool,
    /// See [`Plan::log`].
    pub log: Option<AnswerLog>,
    /// Who reads the advice about limits.
    pub reader: Reader,
    /// The directory of the workers' state, which is emptied for each track.
    state: PathBuf,
    /// No further round begins after this long.
    pub time: Duration,
    /// The time for a worker to start, if it is not the default.
    pub startup_ms: Option<u64>,
}

impl<'a> Lineup<'a> {
    /// Lines up the package's own programs. Without `data`, the validator gets the stand-in.
    #[must_use]
    pub fn of_package(
        manifest: Manifest,
        installed: &'a Installed,
        data: Option<&TestData>,
    ) -> Self {
        let state = installed.dir.join("state");
        let mut plan = Plan::of(&manifest, None);
        let miner = plan.use_package(installed, &state, data);

        let names = plan.tracks.active().map(|(_, track)| Some(track.name.clone()));
        let names = names.chain(plan.tracks.is_empty().then_some(None));
        Self {
            scorers: names.map(|name| (name, plan.validator.clone())).collect(),
            players: Vec::from_iter(
                miner.map(|it| Player::new("package", Entry::Worker(it), true)),
            ),
            rivals: Vec::new(),
            targets: Vec::new(),
            installed,
            validators: 1,
            is_whole: false,
            is_strict: false,
            fits_marking: false,
            log: None,
            reader: Reader::Miner,
            state,
            time: PLAY_TIME,
            startup_ms: None,
            manifest,
        }
    }

    /// Returns the directory to which confined workers of a role must be able to write.
    #[must_use]
    pub fn state_of(&self, role: Role) -> PathBuf {
        self.state.join(name_of(role))
    }

    /// Gives the tracks that lack a validator this one.
    pub fn default_scorer(&mut self, program: impl Fn(Option<&str>) -> Program) {
        for (track, scorer) in self.scorers.iter_mut().filter(|(_, it)| it.command.is_empty()) {
            *scorer = program(track.as_deref());
        }
    }

    /// Leaves out all tracks but this one.
    pub fn keep_track(&mut self, track: Option<String>) {
        if self.scorers.iter().any(|(name, _)| *name == track) {
            self.scorers.retain(|(name, _)| *name == track);
        }
    }

    /// Returns the tracks that are run. A subnet without tracks has one without a name.
    #[must_use]
    pub fn tracks(&self) -> Vec<Option<String>> {
        self.scorers.iter().map(|(name, _)| name.clone()).collect()
    }

    /// Leaves out all miners but the submission at `path`, and all tracks but one: that on which a
    /// miner has this submission, or else the default one.
    pub fn keep_submission(&mut self, path: &Path) {
        let is_same = |player: &&Player| matches!(&player.entry, Entry::Submission(it) if it.canonicalize().ok() == path.canonicalize().ok());
        let track = self.players.iter().find(is_same).and_then(|player| player.track.clone());
        self.keep_track(Plan::of(&self.manifest, track.as_deref()).track);
        self.players.clear();
        self.is_whole = false;
        self.is_strict = false;
        self.add_own(Entry::Submission(path.into()));
    }

    /// Adds the user's miner, whose problems alone are errors.
    pub fn add_own(&mut self, entry: Entry) {
        self.players.iter_mut().for_each(|other| other.is_main = false);
        self.players.push(Player::new("yours", entry, true));
    }

    /// Runs every track. One without miners only makes tasks, and has no table.
    ///
    /// # Errors
    /// If a round cannot be run at all.
    pub async fn play(&self, progress: &mut dyn Progress) -> Result<Vec<Standings>, Failure> {
        check_marking(&self.installed.project, &self.manifest.hyperparameters)?;
        let is_marked = self.manifest.hyperparameters.active_marking().is_some();
        let mut tables = Vec::new();
        for (track, scorer) in &self.scorers {
            if scorer.command.is_empty() {
                let hint = "Set `validator` in ganglion.toml, or a validator's `url` in testnet.toml. \
                            A miner names one with `ganglion worker check --node NAME --validator`.";
                let message = "there is no validator for a local run";
                return Err(Failure::input(Code::PACKAGE_PROJECT, message).with_hint(hint));
            }

            // State from an earlier track would change the scores.
            let _ = remove_dir(&self.state);
            let mut plan = Plan {
                validator: scorer.clone(),
                validators: self.validators,
                startup_ms: self.startup_ms,
                reader: self.reader.clone(),
                is_strict: self.is_strict,
                log: self.log.clone(),
                enough: (ROUNDS, self.time),
                dir: Some(self.state.clone()),
                exposure: if self.is_whole {
                    Exposure::of(self.installed)
                } else {
                    Exposure::default()
                },
                repeat_check: RepeatCheck::new(is_marked && self.is_whole),
                ..Plan::of(&self.manifest, track.as_deref())
            };
            if self.fits_marking {
                plan.rules.marking = None;
            }
            let table = Box::pin(self.play_track(plan, progress)).await;
            tables.extend(if self.is_whole { table.map_err(with_package_hint)? } else { table? });
        }
        Ok(tables)
    }

    /// Starts the validator, and returns the feature that rules out cross-marking, if it has one.
    ///
    /// # Errors
    /// If it does not start.
    pub async fn unmarkable_feature(&self) -> Result<Option<&'static str>, Failure> {
        let Some((track, scorer)) = self.scorers.iter().find(|(_, it)| !it.command.is_empty())
        else {
            return Ok(None);
        };
        let plan = Plan {
            startup_ms: self.startup_ms,
            dir: Some(self.state.clone()),
            ..Plan::of(&self.manifest, track.as_deref())
        };
        let worker = spawn(&plan, Role::Validator, scorer)?;
        let started = start(&[("validator", &worker)], &mut ()).await;
        let feature = unmarkable_feature(&worker);
        worker.stop().await;
        started.map(|_| feature)
    }

    async fn play_track(
        &self,
        mut plan: Plan,
        progress: &mut dyn Progress,
    ) -> Result<Option<Standings>, Failure> {
        let is_on_track = |player: &&Player| player.track.is_none() || player.track == plan.track;
        let players: Vec<&Player> = self.players.iter().filter(is_on_track).collect();
        if players.is_empty() {
            check_track(&plan, None, self.installed.sandbox.as_ref(), progress).await?;
            progress.note("No miner ran, so no answer was scored.");
            return Ok(None);
        }

        if let Some((_, rival)) = self.rivals.iter().find(|(track, _)| *track == plan.track)
            && let [Player { name, entry: Entry::Submission(path), .. }] = &players[..]
            && let Some(sandbox) = &self.installed.sandbox
            && plan.rules.extensions.competition.is_some()
        {
            let table = play_rival(&mut plan, sandbox, (name, path), rival, progress);
            return Box::pin(table).await.map(Some);
        }

        let target = self.targets.iter().find(|(track, _)| *track == plan.track).map(|(_, it)| *it);
        plan.more_time = target.map_or(Duration::ZERO, |target| target.time);
        let mut rows = self.compare(&mut plan, &players, progress).await?;
        for (row, player) in rows.iter_mut().zip(players) {
            row.name.clone_from(&player.name);
            row.copies = player.copies;
            row.is_main = player.is_main;
        }
        let mut table = Standings::new(&plan, rows, self.is_whole);
        if let Some(target) = target {
            table.aim_at(target);
        }
        if self.is_whole {
            table.warnings.extend(plan.exposure.warnings(&plan, self.installed));
        }
        table.notes.extend(table.obstacle.map(Obstacle::warning));
        Ok(Some(table))
    }

    async fn compare(
        &self,
        plan: &mut Plan,
        players: &[&Player],
        progress: &mut dyn Progress,
    ) -> Result<Vec<Standing>, Failure> {
        let names: Vec<String> = players.iter().map(|it| format!("miner {}", it.name)).collect();
        let mut workers = Vec::new();
        let mut paths: Vec<&Path> = Vec::new();
        for (player, name) in players.iter().zip(&names) {
            match &player.entry {
                Entry::Worker(program) => workers.push((name.as_str(), program)),
                Entry::Submission(path) => paths.push(path),
            }
        }

        let is_competition = plan.rules.extensions.competition.is_some();
        if !is_competition && paths.is_empty() {
            let outcomes = Box::pin(play_all(plan, &workers, progress)).await?;
            return Ok(outcomes.into_iter().map(|outcome| Standing::of(outcome, plan)).collect());
        }
        let (Some(sandbox), true) = (&self.installed.sandbox, is_competition && workers.is_empty())
        else {
            let message =
                "a competition needs a runner and submissions, and any other subnet workers";
            return Err(Failure::input(Code::PACKAGE_PROJECT, message).with_hint(
                "Check `runner` and `miner` in ganglion.toml, and the miners that you named.",
            ));
        };

        let scratch = scratch()?;
        let mut all = Vec::new();
        for (number, path) in paths.iter().enumerate() {
            all.push(Contestant::packed(path, scratch.path().join(number.to_string()), plan)?);
        }
        plan.rounds = Some(SUBMISSION_ROUNDS);
        evaluate(plan, sandbox, &mut all, progress).await?;
        Ok(all.into_iter().map(|contestant| contestant.standing(plan)).collect())
    }
}

/// Compares the user's submission, which has this name and path, with `rival`.
async fn play_rival(
    plan: &mut Plan,
    sandbox: &Sandbox,
    (name, path): (&str, &Path),
    rival: &Rival,
    progress: &mut dyn Progress,
) -> Result<Standings, Failure> {
    let scratch = scratch()?;
    let mut own = Contestant::packed(path, scratch.path().join("submission"), plan)?;
    let (other, comparison) = comparison::compare(plan, sandbox, &mut own, rival, progress).await?;

    let own = Standing { name: name.into(), copies: 1, is_main: true, ..own.standing(plan) };
    // The user cannot correct the other entry, so only the comparison mentions its problems.
    let Standing { score, is_unscored, time, metrics, .. } = other.standing(plan);
    let name = rival.name().into();
    let other =
        Standing { name, copies: 1, score, is_unscored, time, metrics, ..Standing::default() };

    let mut table = Standings::new(plan, vec![own, other], false);
    table.comparison = Some(comparison);
    Ok(table)
}

/// Tries the package's programs on one track. Rounds need both a validator and a miner.
///
/// # Errors
/// If one of them does not start, or no tasks are made.
pub async fn check_track(
    plan: &Plan,
    miner: Option<&Program>,
    sandbox: Option<&Sandbox>,
    progress: &mut dyn Progress,
) -> Result<Option<Outcome>, Failure> {
    if let Some(name) = &plan.track {
        progress.note(&format!("Checking track {name}."));
    }
    if let Some(sandbox) = sandbox {
        let mut subnet = subnet_of(&plan.subnet, &plan.task, &plan.competition);
        subnet.track.clone_from(&plan.track);
        Box::pin(sandbox.check(&limits_of(&plan.competition), &subnet)).await?;
        progress.note("The runner starts in the sandbox.");
    }

    match (plan.validator.command.is_empty(), miner) {
        (false, Some(miner)) => return Box::pin(play(plan, miner, progress)).await.map(Some),
        (false, None) => {
            check_single_worker(plan, Role::Validator, &plan.validator, progress).await?
        }
        (true, Some(miner)) => check_single_worker(plan, Role::Miner, miner, progress).await?,
        (true, None) => {}
    }
    Ok(None)
}

/// Starts the only worker of a package that has just a miner or just a validator. A validator must
/// also generate one batch.
async fn check_single_worker(
    plan: &Plan,
    role: Role,
    program: &Program,
    progress: &mut dyn Progress,
) -> Result<(), Failure> {
    let worker = spawn(plan, role, program)?;
    let is_validator = role == Role::Validator;
    let name = name_of(role);
    let mut tried = start(&[(name, &worker)], progress).await.map(drop);
    if is_validator {
        tried = tried.and_then(|()| weighing::check_features(&worker, &plan.rules));
    }
    if is_validator && tried.is_ok() {
        tried = match make_batch(&worker, plan, 1, 0).await {
            Ok(mut tasks) => episodes::check(plan, &worker, tasks.pop()).await,
            Err(failure) => Err(failure),
        };
    }
    worker.stop().await;
    tried.inspect(|()| progress.note(&format!("The {name} starts.")))
}
