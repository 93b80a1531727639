//! Diagnoses damage in a stopped node's data, plans the repair steps and applies them. Damaged
//! files are quarantined, never deleted, and the signing watermark is never lowered.

mod apply;
mod history;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::settings::Config;
use ganglion_runtime::Obstacle;
use ganglion_runtime::node::NodeError;
use ganglion_storage::{Contents, Holder, OpenError, Repair, SigningStatus, inspect};
use ganglion_types::{Hotkey, Manifest};

use self::apply::{Step, apply_steps};
use crate::progress::Progress;
use crate::stopped::hotkey;

pub use self::history::damaged_files;

/// The most repairs in a row: the files, a snapshot, the results, and one to spare.
const ROUNDS: usize = 4;

/// What the operator asks for.
#[derive(Debug)]
pub struct Options {
    /// Whether nothing may be changed.
    pub dry_run: bool,
    /// The epoch whose damaged fork proof is to be quarantined.
    pub clear_fork: Option<u64>,
    /// The flag that selects this node, for commands in remedies.
    pub node_flag: String,
}

/// A problem and its remedy.
#[derive(Debug)]
pub struct Finding {
    /// What is wrong.
    pub problem: String,
    /// What the repair does about it, or what the operator must do.
    pub remedy: String,
    /// The error code to report if the problem cannot be repaired here.
    pub unrepairable: Option<Code>,
}

/// The problems in a node's data, and the steps that repair them.
#[derive(Debug, Default)]
pub struct Diagnosis {
    /// The problems, in the order in which they were found.
    pub findings: Vec<Finding>,
    steps: Vec<Step>,
}

impl Diagnosis {
    /// Whether [`repair`] has anything to do.
    pub const fn has_repairs(&self) -> bool {
        !self.steps.is_empty()
    }

    fn found(&mut self, problem: impl Into<String>, remedy: impl Into<String>) {
        self.findings.push(Finding {
            problem: problem.into(),
            remedy: remedy.into(),
            unrepairable: None,
        });
    }

    fn step(&mut self, step: Step) {
        if !self.steps.contains(&step) {
            self.steps.push(step);
        }
    }
}

/// Applies a diagnosis, and checks the directory again until nothing is left to repair. Later
/// findings are shown and added. Returns the quarantined paths.
pub fn repair(
    dir: &Path,
    manifest: &Arc<Manifest>,
    diagnosis: &mut Diagnosis,
    progress: &mut dyn Progress,
    show: impl Fn(&Diagnosis) -> Result<(), Failure>,
) -> Result<Vec<PathBuf>, Failure> {
    let mut kept = Vec::new();
    for _ in 0..ROUNDS {
        kept.extend(apply_steps(dir, manifest, &diagnosis.steps, progress)?);
        // Without findings no file was repaired, and only the tables are new.
        let more = if diagnosis.findings.is_empty() {
            history::check_rebuilt(dir, manifest, progress)?
        } else {
            history::check(dir, manifest, false, progress)?
        };
        if more.steps.is_empty() {
            return Ok(kept);
        }
        show(&more)?;
        diagnosis.findings.extend(more.findings);
        diagnosis.steps = more.steps;
    }

    let problem = diagnosis.findings.last().map_or("", |finding| &finding.problem);
    Err(Failure::check(Code::DAMAGED, format!("damage remains after the repair: {problem}"))
        .with_hint(
            "The disk may be failing. Copy the directory to another one, and repeat this there.",
        ))
}

/// Repairs an unpacked backup, which has no tables yet, and warns of each problem.
pub(crate) fn repair_unpacked<P: Progress>(
    dir: &Path,
    manifest: &Arc<Manifest>,
    progress: impl Fn() -> P,
) -> Result<(), Failure> {
    let warn = |diagnosis: &Diagnosis| {
        for Finding { problem, remedy, .. } in &diagnosis.findings {
            progress().note(&format!("Warning: {problem}; {remedy}."));
        }
        Ok(())
    };
    let mut diagnosis = history::check_unpacked(dir, manifest, &mut progress())?;
    diagnosis.step(Step::Rebuild);
    warn(&diagnosis)?;
    repair(dir, manifest, &mut diagnosis, &mut progress(), warn).map(drop)
}

/// Checks a stopped node's history, signing records and fork proofs, and plans their repair.
pub fn diagnose(
    config: &Config,
    manifest: &Arc<Manifest>,
    options: &Options,
    progress: &mut dyn Progress,
) -> Result<Diagnosis, Failure> {
    let dir = &config.data_dir;
    let subnet = *manifest.subnet_id().as_bytes();
    // Clean up after an interrupted repair first, because its leftovers do not reflect the log's
    // state.
    if !options.dry_run && Repair::has_repair(dir) {
        Repair::open(dir, subnet)
            .and_then(|repair| repair.end_repair())
            .map_err(NodeError::from)?;
    }
    let hotkey = hotkey(config).ok();
    let contents = inspect(dir, subnet, hotkey.as_ref().map(Hotkey::as_bytes));
    let contents = contents.map_err(NodeError::from)?;
    if let Holder::Process(pid) = contents.holder {
        return Err(NodeError::from(OpenError::Locked { dir: dir.clone(), pid }).into());
    }

    let mut diagnosis = history::check(dir, manifest, options.dry_run, progress)?;
    check_signing(&contents, &mut diagnosis);
    check_forks(&contents, options, &mut diagnosis)?;
    check_sync_obstacle(config, &contents, &mut diagnosis);
    Ok(diagnosis)
}

const MUTE_REMEDY: &str = "none needed: the node resumes signing after that epoch. If the quorum \
    cannot close it without this node, run `ganglion keys history resume`";

/// Reports why signing is suspended. No repair is planned, because the only safe remedy is to wait
/// until the suspension expires.
fn check_signing(contents: &Contents, diagnosis: &mut Diagnosis) {
    let mark = contents.watermark.as_ref().ok().copied().flatten();
    if contents.standing.as_ref().is_some_and(SigningStatus::is_retired) {
        diagnosis.findings.push(Finding {
            problem: "this node's slashing-protection data was exported: its key may be signing elsewhere"
                .into(),
            remedy: "If the key will never sign elsewhere, run `ganglion keys history reinstate`.".into(),
            unrepairable: Some(Code::RETIRED),
        });
        return;
    }

    match &contents.standing {
        Some(SigningStatus::MuteUnknown) => diagnosis.found(
            "the watermark is missing or damaged: the last epoch that this node signed is unknown",
            "none needed: the node listens for its key for a few epochs, then resumes signing",
        ),
        Some(SigningStatus::MuteThrough { epoch }) if mark.is_some_and(|mark| mark.epoch > *epoch) => diagnosis.found(
            format!("the agreement log of epoch {} is incomplete, but this node had not voted in it", epoch + 1),
            "none needed: the node listens for its key for one epoch, then resumes signing",
        ),
        Some(SigningStatus::MuteThrough { epoch }) if mark.is_some_and(|mark| mark.ahead) => diagnosis.found(
            format!("this node does not sign through epoch {epoch}: its data was reset after it signed"),
            MUTE_REMEDY,
        ),
        Some(SigningStatus::MuteThrough { epoch }) => diagnosis.found(
            format!("the agreement log of epoch {epoch} is incomplete: this node's votes in it are unknown"),
            MUTE_REMEDY,
        ),
        Some(SigningStatus::Whole { .. }) | None => {}
    }
}

/// Reports a node that cannot sync further without a new checkpoint, even if its data is intact.
fn check_sync_obstacle(config: &Config, contents: &Contents, diagnosis: &mut Diagnosis) {
    let Ok(certified) = &contents.certificates else { return };
    let epoch = certified.map_or(0, |(_, last, _)| last);
    if let Some(obstacle) = Obstacle::read(&config.data_dir, epoch, config.checkpoint) {
        let problem = ganglion_base::text::line(&obstacle.cause).to_string();
        diagnosis.findings.push(Finding {
            problem,
            remedy: Obstacle::REMEDY.into(),
            unrepairable: Some(Code::NEEDS_CHECKPOINT),
        });
    }
}

fn check_forks(
    contents: &Contents,
    options: &Options,
    diagnosis: &mut Diagnosis,
) -> Result<(), Failure> {
    for (epoch, proof) in &contents.forks {
        if options.clear_fork == Some(*epoch) && !proof {
            diagnosis.found(
                format!("the proof that epoch {epoch} has two certified cuts is damaged"),
                "it is quarantined as requested, which unfreezes the node",
            );
            diagnosis.step(Step::Quarantine(format!("fork-{epoch:020}")));
            continue;
        }

        let remedy = if *proof {
            "A fork cannot be repaired locally. Keep this directory: it proves who signed both cuts. \
             The subnet's governance must restart it as a new subnet (`parent` in its manifest)."
                .to_owned()
        } else {
            format!(
                "Ask other nodes (`GET /v1/forks`). If none of them knows of a fork of epoch {epoch}, the \
                 file is merely damaged: run `ganglion recover {} --clear-fork {epoch}`.",
                options.node_flag
            )
        };
        let kept = if *proof { "the proof is valid" } else { "its proof is damaged" };
        let problem =
            format!("epoch {epoch} has two certified cuts, and {kept}: the node is frozen");
        diagnosis.findings.push(Finding { problem, remedy, unrepairable: Some(Code::FORKED) });
    }

    if let Some(epoch) = options.clear_fork
        && contents.forks.iter().all(|(forked, _)| *forked != epoch)
    {
        let message = format!("this node has no record of a fork at epoch {epoch}");
        return Err(Failure::input(Code::FORK_UNKNOWN, message));
    }
    Ok(())
}
