//! Carries out the steps of a repair.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_persist::restart::{self, RestartError};
use ganglion_persist::{
    ensure_rebuildable, last_break, mark_copied, renew_mark, restore_snapshot_cuts,
};
use ganglion_runtime::node::NodeError;
use ganglion_storage::files::disk::RealDisk;
use ganglion_storage::history::certificate_log::SEGMENT_EPOCHS;
use ganglion_storage::{Keep, OpenError, Part, Repair, Salvage, Store, write_local};
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_types::Manifest;

use crate::progress::Progress;

/// A repair action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Quarantine the named file or directory.
    Quarantine(String),
    /// Replace the named file by its intact records.
    Salvage(PathBuf),
    /// Replace the damaged segments of the certificate log.
    PatchLog,
    /// Quarantine a log of the first format, which is one file.
    DropLog,
    /// Write the directory's retention mark again.
    RenewMark,
    /// Assume that the node was waiting for a peer.
    RenewWait,
    /// Make the tables fit the log, and rebuildable from it.
    Rebuild,
}

pub(super) fn salvage(dir: &Path, manifest: &Manifest) -> Salvage {
    Salvage::new(Arc::new(RealDisk), dir, *manifest.subnet_id().as_bytes(), SEGMENT_EPOCHS)
}

/// Applies the repair steps, and returns the quarantined paths.
pub(super) fn apply_steps(
    dir: &Path,
    manifest: &Arc<Manifest>,
    steps: &[Step],
    progress: &mut dyn Progress,
) -> Result<Vec<PathBuf>, Failure> {
    let mut kept = repair_files(dir, manifest, steps)?;
    if steps.contains(&Step::Rebuild) {
        rebuild_tables(dir, manifest, &mut kept, progress)?;
    }
    Ok(kept)
}

fn repair_files(
    dir: &Path,
    manifest: &Manifest,
    steps: &[Step],
) -> Result<Vec<PathBuf>, NodeError> {
    let subnet = *manifest.subnet_id().as_bytes();
    let repair = Repair::open(dir, subnet)?;
    let mut kept = Vec::new();
    for step in steps {
        match step {
            Step::Quarantine(name) => kept.extend(repair.quarantine(name)?),
            Step::Salvage(name) => kept.extend(salvage(dir, manifest).file(name)?),
            Step::PatchLog => kept.extend(salvage(dir, manifest).log()?),
            Step::DropLog => kept.extend(repair.repair_log(Keep::Before)?.aside),
            Step::RenewMark => renew_mark(dir, manifest, ganglion_base::units::now_ms())?,
            Step::RenewWait => {
                write_local(dir, subnet, LOCAL_RESTORED, &Doubt::Restored.to_bytes())?
            }
            Step::Rebuild => {}
        }
    }
    Ok(kept)
}

/// Why the tables must be built again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Obstacle {
    Tables,
    /// The log ends before epochs that the node has applied or signed.
    ShortLog,
    /// No snapshot leads past this epoch, whose items are missing.
    Break(u64),
}

/// Brings the tables to the last epoch that the log and the snapshots lead to.
fn rebuild_tables(
    dir: &Path,
    manifest: &Arc<Manifest>,
    kept: &mut Vec<PathBuf>,
    progress: &mut dyn Progress,
) -> Result<(), Failure> {
    let mut removed = Vec::new();
    loop {
        let has_lost_epochs = removed.iter().any(|obstacle| *obstacle != Obstacle::Tables);
        let Some((obstacle, error)) = try_start(dir, manifest, has_lost_epochs, progress)? else {
            return Ok(());
        };
        if removed.contains(&obstacle) {
            return Err(error.into());
        }
        removed.push(obstacle);
        kept.extend(remove(obstacle, dir, manifest, progress)?);
    }
}

/// Loads the state as a start does, or returns what prevents that.
fn try_start(
    dir: &Path,
    manifest: &Arc<Manifest>,
    has_lost_epochs: bool,
    progress: &mut dyn Progress,
) -> Result<Option<(Obstacle, NodeError)>, Failure> {
    let (mut store, found) = match Store::open(dir, *manifest.subnet_id().as_bytes()) {
        Err(error @ OpenError::Damaged { part: Part::State, .. }) => {
            return Ok(Some((Obstacle::Tables, error.into())));
        }
        Err(error @ OpenError::Damaged { part: Part::CertificateLog, .. }) => {
            return Ok(Some((Obstacle::ShortLog, error.into())));
        }
        opened => opened.map_err(NodeError::from)?,
    };
    if has_lost_epochs {
        mark_copied(&mut store).map_err(NodeError::from)?;
    }
    if restart::is_fresh(&found) {
        return Ok(None);
    }

    restore_snapshot_cuts(store.reader(), manifest).map_err(NodeError::from)?;
    let state = match restart::recover(&mut store, &found, manifest) {
        Err(error @ RestartError::NoSnapshot) => {
            return Ok(Some((Obstacle::Break(last_break(store.reader())), error.into())));
        }
        Err(
            error @ (RestartError::Stored { .. }
            | RestartError::State(_)
            | RestartError::Diverged { .. }),
        ) if found.applied.is_some() => {
            return Ok(Some((Obstacle::Tables, error.into())));
        }
        recovered => recovered.map_err(NodeError::from)?,
    };

    ensure_rebuildable(store.reader(), &state).map_err(|error| {
        Failure::check(Code::DAMAGED, format!("cannot take a snapshot of the ledger: {error}"))
    })?;
    progress.note(&format!("The ledger is intact after epoch {}.", state.epoch()));
    Ok(None)
}

fn remove(
    obstacle: Obstacle,
    dir: &Path,
    manifest: &Manifest,
    progress: &mut dyn Progress,
) -> Result<Option<PathBuf>, NodeError> {
    let repair = Repair::open(dir, *manifest.subnet_id().as_bytes())?;
    if obstacle != Obstacle::Tables {
        repair.mark_ahead()?;
    }
    let quarantined = repair.quarantine("state")?;

    if let Obstacle::Break(epoch) = obstacle {
        salvage(dir, manifest).cut_back(epoch)?;
        progress.note(&format!(
            "No intact snapshot leads past epoch {}, so the node must fetch the later ledger from \
             its peers. It keeps its later cuts and results.",
            epoch.saturating_sub(1)
        ));
    }
    Ok(quarantined)
}
