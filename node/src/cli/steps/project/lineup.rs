//! The local runs of `dev`, `launch`, `propose` and `review`, and how their results are printed.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use comfy_table::Cell;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_base::text::line;
use ganglion_config::settings::Config;
use ganglion_package::{
    Host, Installed, Packed, Workspace, front_page_warnings, note_stand_in, scratch,
};
use ganglion_play::{Entry, Fingerprint, Lineup, Obstacle, Reader, Standings, TestSet};
use ganglion_runtime::package::stored_package;
use ganglion_testnet::layout::Layout;
use ganglion_types::extensions::Rules;
use ganglion_types::package::PackageId;
use ganglion_types::{Hyperparameters, Manifest, Role};
use ganglion_worker::TestData;

use super::joined::{Joined, unusable};
use super::stderr::Tails;
use super::stopping::until_stopped;
use super::tested::{self, Tested};
use crate::cli::common::progress::ProgressLine;
use crate::cli::common::tables::Rows;
use crate::cli::output;
use crate::cli::steps::subnet::heats;

/// A launch has uids for this many miners in any case, since a subnet needs some to compete.
const LEAST_MINERS: u16 = 8;
/// After this long, the check before a signature begins no further round.
const CHECK_TIME: Duration = Duration::from_secs(5);
/// After this long, it counts a test set from the tasks that it has.
const COUNT_TIME: Duration = Duration::from_secs(60);

/// Runs every track, and shows the workers' output if that fails.
pub(crate) async fn play(lineup: &Lineup<'_>) -> Result<Vec<Standings>, Failure> {
    let tails = Arc::new(Tails::default());
    // The runtime has one thread, so this reaches the workers' tasks.
    let _listening = tracing::subscriber::set_default(Arc::clone(&tails));
    let tables = Box::pin(lineup.play(&mut ProgressLine::new())).await;
    if !tables.as_ref().is_ok_and(|all| all.iter().all(|table| table.check().is_ok())) {
        tails.show();
    }
    tables
}

pub(crate) fn text(standings: &Standings) -> String {
    let text = standings.text(|headers, lines| {
        let mut table = Rows::new(headers);
        for cells in lines {
            table.add(cells.into_iter().map(Cell::new));
        }
        table.render()
    });
    format!("\n{text}")
}

/// A project's directory, packed once, so that exactly these files are run and published.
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
                "this project's validators set their own weights, so it has no scoring rounds";
            return Err(Failure::input(Code::PACKAGE_PROJECT, message).with_hint(
                "Test it with `ganglion testnet up testnet.toml`; docs/guides/bittensor.md has the launch.",
            ));
        }
        Ok(Self { packed: Packed::of(&dir)?, dir, tested })
    }

    /// Installs the package in the project's workspace.
    pub(crate) async fn install(&self, host: &Host) -> Result<Installed, Failure> {
        // Installing can take minutes, so a missing file or GPU is reported first.
        if let Some(tested) = &self.tested {
            tested.require_submissions()?;
            host.test_gpu(&tested.manifest).await?;
        }
        let workspace = Workspace::of_author(&host.home, &self.dir)?;
        workspace.install_own(&self.dir, &self.packed, host, &mut ProgressLine::new()).await
    }

    /// Returns whether cross-marking can still be fitted to the project, as before a launch.
    fn fits_marking(&self, reader: &Reader) -> bool {
        matches!(reader, Reader::Author(_))
            && self.tested.as_ref().is_some_and(|tested| tested.spec.fits_marking())
    }

    /// Runs it in the subnet of `manifest`, with the miners of its testnet file. `adjust` may
    /// change the line-up first.
    pub(crate) async fn play(
        &self,
        installed: &Installed,
        data: Option<&TestData>,
        (manifest, reader): (&Manifest, Reader),
        adjust: impl FnOnce(&mut Lineup<'_>) -> Result<(), Failure>,
    ) -> Result<Vec<Standings>, Failure> {
        let mut lineup = Lineup::of_package(manifest.clone(), installed, data);
        lineup.fits_marking = self.fits_marking(&reader);
        lineup.reader = reader;
        lineup.is_strict = true;
        let Some(Tested { mut spec, .. }) = self.tested.clone() else {
            adjust(&mut lineup)?;
            return self.play_with_front_page(&lineup).await;
        };

        let _services =
            ganglion_testnet::start_services(&mut spec, &Layout::new(&installed.dir)?).await?;
        let ganglion = std::env::current_exe().map_err(anyhow::Error::new)?;
        ganglion_testnet::line_up(&mut lineup, &spec, &self.dir, &ganglion);
        adjust(&mut lineup)?;
        // A contestant who tests an entry cannot change the page.
        if !lineup.is_whole {
            return play(&lineup).await;
        }
        self.play_with_front_page(&lineup).await
    }

    /// Runs the project, and adds what the front page would drop to the notes, which do not fail
    /// `--strict`.
    async fn play_with_front_page(&self, lineup: &Lineup<'_>) -> Result<Vec<Standings>, Failure> {
        let mut dropped = front_page_warnings(&self.dir, &lineup.installed.dir, &lineup.tracks());
        let mut tables = play(lineup).await?;

        // With private data, a table already warns of an unusable sample.
        dropped.retain(|text| !tables.iter().any(|table| table.warnings.contains(text)));
        match tables.last_mut() {
            Some(table) => table.notes.extend(dropped),
            None => {
                dropped.iter().for_each(|text| output::note(&format!("Warning: {}", line(text))));
            }
        }
        Ok(tables)
    }

    /// Runs the project, prints the tables to standard error, and fails if the subnet would not
    /// work. It completes `manifest` with what the run shows. Without `uses_data`, the scorer gets
    /// the stand-in. Returns what [`Self::count_tasks`] does.
    pub(crate) fn check(
        &self,
        host: &Host,
        (manifest, reader): (&mut Manifest, Reader),
        uses_data: bool,
    ) -> Result<Vec<TestSet>, Failure> {
        output::note("Running the project locally, as nodes will run it.");
        let mut data = None;
        if uses_data {
            data = host.data_for_play(&self.packed.project, &mut ProgressLine::new())?;
        } else {
            note_stand_in(&self.packed.project, &mut ProgressLine::new());
        }
        let mut sets = Vec::new();
        until_stopped(Box::pin(async {
            let installed = self.install(host).await?;
            let shorten = |lineup: &mut Lineup<'_>| {
                lineup.time = CHECK_TIME;
                Ok(())
            };
            let subnet = (&*manifest, reader.clone());
            let tables = self.play(&installed, data.as_ref(), subnet, shorten).await?;
            note_all(&tables)?;
            self.fit_marking(&mut manifest.hyperparameters, &reader, &tables)?;
            if matches!(reader, Reader::Author(_)) {
                fit_uids(manifest, &tables);
            } else if reader == Reader::Validator {
                warn_of_capacity(&manifest.hyperparameters, &tables);
            }
            sets = self.count_tasks(manifest, (&installed, data.as_ref()), COUNT_TIME).await?;
            Fingerprint::record(manifest, &installed).await
        }))?;
        Ok(sets)
    }

    /// Counts the test set of each track for which the project states no `test_size`. A stand-in
    /// says nothing about the private set, so it is not counted.
    pub(crate) async fn count_tasks(
        &self,
        manifest: &Manifest,
        (installed, data): (&Installed, Option<&TestData>),
        time: Duration,
    ) -> Result<Vec<TestSet>, Failure> {
        let is_stand_in = data.is_none() && self.packed.project.public_data.is_some();
        let is_stated = self.tested.as_ref().is_some_and(|tested| tested.states("test_size"));
        if is_stand_in || is_stated || !manifest.hyperparameters.extensions.has_heats() {
            return Ok(Vec::new());
        }

        let own = self.tested.iter().flat_map(|it| &it.manifest.extensions.tracks.tracks.0);
        let stated =
            Vec::from_iter(own.filter(|it| it.test_size > 0).map(|it| Some(it.name.clone())));
        let mut sets = Vec::new();
        for track in Lineup::of_package(manifest.clone(), installed, data).tracks() {
            if !stated.contains(&track) {
                let count = TestSet::count((manifest, track), (installed, data), time);
                sets.push(Box::pin(count).await?);
            }
        }
        Ok(sets)
    }

    /// Keeps a scorer that cross-marking cannot rely on from costing honest validators their pay.
    fn fit_marking(
        &self,
        rules: &mut Hyperparameters,
        reader: &Reader,
        tables: &[Standings],
    ) -> Result<(), Failure> {
        let Some(marking) = &mut rules.marking else { return Ok(()) };
        for obstacle in tables.iter().filter_map(|table| table.obstacle) {
            if self.fits_marking(reader) {
                tested::note_fit(obstacle.adjust(marking).as_deref());
            } else if *reader == Reader::Validator
                && rules.extensions.rules >= Rules::V6
                && matches!(obstacle, Obstacle::Noise { .. })
                && obstacle.adjust(marking).is_some()
            {
                // One revision cannot change both the code and a parameter.
                let message =
                    "these scores differ too much between runs for enforced cross-marking";
                return Err(Failure::check(Code::UPGRADE_CONFLICT, message).with_hint(
                    "Make them repeat, or have `ganglion subnet revise marking.enforce=false` approved first.",
                ));
            }
        }
        Ok(())
    }

    /// Lets this user's node install the package from the project's downloads.
    pub(crate) fn share_downloads(&self, home: &Path) -> Result<(), Failure> {
        Workspace::of_author(home, &self.dir)?.share_cache(home, &self.packed);
        Ok(())
    }
}

/// Offers no more uids than the scorer has time for. All miners may choose the same track.
fn fit_uids(manifest: &mut Manifest, tables: &[Standings]) {
    let Some(miners) = tables.iter().filter_map(|table| table.capacity).min() else { return };
    let founders = u16::try_from(manifest.participants.len()).unwrap_or(u16::MAX);
    let uids = founders.saturating_add(miners.max(LEAST_MINERS));
    let rules = &mut manifest.hyperparameters;
    if rules.extensions.rules < Rules::V6 || uids >= rules.max_allowed_uids {
        return;
    }

    output::note(&format!(
        "Note: the subnet has {uids} uids instead of {}, so that the scorer has time for all miners. \
         A longer scoring_time, a smaller batch_size or a faster scorer allows more.",
        rules.max_allowed_uids
    ));
    heats::lower_uids(rules, uids);
}

/// Gives the competition, or its track, the size of a test set.
pub(crate) fn set_test_size(manifest: &mut Manifest, set: &TestSet) {
    let mut tracks = manifest.extensions.tracks.tracks.0.iter_mut();
    match tracks.find(|track| Some(&track.name) == set.track.as_ref()) {
        Some(track) => track.test_size = set.size,
        None => {
            if let Some(table) = &mut manifest.hyperparameters.extensions.competition {
                table.test_size = set.size;
            }
        }
    }
}

/// Warns if a running subnet has far more uids than the scorer has time for. The measurement is noisy.
fn warn_of_capacity(rules: &Hyperparameters, tables: &[Standings]) {
    let Some(miners) = tables.iter().filter_map(|table| table.capacity).min() else { return };
    let uids = rules.max_allowed_uids;
    if rules.extensions.rules >= Rules::V6 && miners < uids / 2 {
        output::note(&format!(
            "Warning: the subnet has {uids} uids, and the scorer would have time for about {miners} \
             miners. Raise scoring_time, or lower max_allowed_uids with `ganglion subnet revise`."
        ));
    }
}

fn note_all(tables: &[Standings]) -> Result<(), Failure> {
    tables.iter().for_each(|table| output::note_table(&text(table)));
    tables.iter().try_for_each(Standings::check)
}

/// Runs the package of `manifest`, which the node must hold, in that subnet. It runs
/// confined, and the caller must have the user's consent. Returns whether answers were scored.
pub(crate) fn try_confined(
    node: &Joined,
    manifest: Manifest,
    submission: Option<&Path>,
) -> Result<bool, Failure> {
    let Some(id) = manifest.task.params.as_ref().and_then(PackageId::of) else {
        return Err(Failure::input(Code::PACKAGE_UNKNOWN, "these params name no package to try"));
    };
    let packed = stored_package(&node.config, &id.digest).map_err(unusable)?;
    let host = Host::of(&node.config).confining_all();
    output::note(&format!(
        "Installing the package, which runs {}.",
        host.allowed.enforcement(true)
    ));
    let scratch = scratch()?;

    let mut has_scored = false;
    until_stopped(Box::pin(async {
        let workspace = Workspace::for_review(scratch.path());
        let installed = workspace.install(&packed, &host, &mut ProgressLine::new()).await;
        let installed = installed.map_err(unusable)?;
        let mut lineup = node.lineup(manifest, &installed)?;
        lineup.time = CHECK_TIME;
        lineup.reader = Reader::Validator;
        if let Some(path) = submission {
            lineup.add_own(Entry::Submission(path.into()));
        }

        let tables = play(&lineup).await?;
        has_scored = !tables.is_empty();
        note_all(&tables)?;
        let Some(fingerprint) = Fingerprint::of(&lineup.manifest) else { return Ok(()) };
        fingerprint.check(&lineup.manifest, &installed).await
    }))?;
    node.warn_of_unfit_data(&packed.project);
    Ok(has_scored)
}

/// Fails if the node's validator would draw other tasks than the author's in the subnet of
/// `manifest`. The node must hold that package, and the caller must have the user's consent.
pub(crate) fn require_same_tasks(config: &Config, manifest: &Manifest) -> Result<(), Failure> {
    let id = manifest.task.params.as_ref().and_then(PackageId::of);
    let Some((fingerprint, id)) = Fingerprint::of(manifest).zip(id) else { return Ok(()) };
    if config.package_worker() != Some(Role::Validator) {
        return Ok(());
    }

    let check = async {
        let packed = stored_package(config, &id.digest).map_err(unusable)?;
        let host = Host::of(config);
        let workspace = Workspace::of_node(&host.home, &config.data_dir)?;
        let installed = workspace.install(&packed, &host, &mut ()).await.map_err(unusable)?;
        fingerprint.check(manifest, &installed).await
    };
    match crate::cli::common::runtime::runtime()?.block_on(Box::pin(check)) {
        Ok(()) => output::note("This machine draws the same tasks as the author's."),
        Err(failure) if failure.has_code(Code::OTHER_TASKS) => return Err(failure),
        // A machine may lack the memory for a second validator process, and still validate well.
        Err(failure) => output::note(&format!(
            "Warning: this machine's tasks could not be compared with the author's: {}",
            output::cause_of(&failure)
        )),
    }
    Ok(())
}
