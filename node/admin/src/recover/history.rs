//! Diagnoses the certificate log, the tables and the other files of the history.

use std::path::Path;
use std::sync::Arc;

use ganglion_persist::verify::{damaged_results, lagging, snapshot};
use ganglion_persist::{can_rebuild, restart};
use ganglion_runtime::node::NodeError;
use ganglion_storage::{
    OpenError, Part, Reader, Recovered, Repair, StoreError, check_file, checked_files, look,
};
use ganglion_types::Manifest;

use super::Diagnosis;
use super::apply::{Step, salvage};
use crate::progress::Progress;
use crate::stopped::open_store;

/// Finds the damage that can be seen now. Some shows only once other damage is repaired.
pub(super) fn check(
    dir: &Path,
    manifest: &Arc<Manifest>,
    dry_run: bool,
    progress: &mut dyn Progress,
) -> Result<Diagnosis, NodeError> {
    let subnet = *manifest.subnet_id().as_bytes();
    let mut diagnosis = Diagnosis::default();
    let opened = if dry_run {
        look(dir, subnet)
    } else {
        open_store(dir, subnet, progress).map(|(store, found)| (store.reader().clone(), found))
    };

    let opened = match opened {
        Ok(opened) => Ok(opened),
        Err(error @ OpenError::Damaged { part: Part::State, .. }) => {
            plan_table_rebuild(&mut diagnosis, &error.to_string());
            Err(Part::State)
        }
        Err(OpenError::Damaged { part: Part::CertificateLog, .. }) => Err(Part::CertificateLog),
        Err(error) => return Err(error.into()),
    };
    check_log(dir, manifest, opened.as_ref().map(|(_, found)| found), &mut diagnosis)?;
    check_files(dir, manifest, &mut diagnosis)?;

    // The rest is compared with the log, which must be readable for that.
    if let Ok((reader, found)) = opened
        && diagnosis.steps.is_empty()
    {
        check_tables(&reader, &found, manifest, &mut diagnosis)?;
    }
    Ok(diagnosis)
}

/// Like [`check`], for a directory that is not meant to have tables.
pub(super) fn check_unpacked(
    dir: &Path,
    manifest: &Manifest,
    progress: &mut dyn Progress,
) -> Result<Diagnosis, NodeError> {
    let mut diagnosis = Diagnosis::default();
    // Opening migrates an old log, and drops the record that a running node was appending.
    let found = match open_store(dir, *manifest.subnet_id().as_bytes(), progress) {
        Err(OpenError::Damaged { part, .. }) => Err(part),
        opened => Ok(opened?.1),
    };
    check_log(dir, manifest, found.as_ref(), &mut diagnosis)?;
    check_files(dir, manifest, &mut diagnosis)?;
    Ok(diagnosis)
}

/// Like [`check`], for a directory whose files were intact before its tables were built.
pub(super) fn check_rebuilt(
    dir: &Path,
    manifest: &Arc<Manifest>,
    progress: &mut dyn Progress,
) -> Result<Diagnosis, NodeError> {
    let mut diagnosis = Diagnosis::default();
    let (store, found) = open_store(dir, *manifest.subnet_id().as_bytes(), progress)?;
    check_tables(store.reader(), &found, manifest, &mut diagnosis)?;
    Ok(diagnosis)
}

/// Checks every payload of the certificate log, including those that startup does not read.
fn check_log(
    dir: &Path,
    manifest: &Manifest,
    opened: Result<&Recovered, &Part>,
    diagnosis: &mut Diagnosis,
) -> Result<(), NodeError> {
    let state = Repair::look(dir, *manifest.subnet_id().as_bytes()).log_state()?;
    let planned = salvage(dir, manifest).preview_log()?;
    // Damage after the last certified epoch is a torn write, which startup truncates.
    let is_whole = opened.is_ok_and(|found| found.certified == state.whole.map(|(_, last)| last));
    let has_loss = !planned.lost.ranges().is_empty();
    let problem = match state.damage {
        Some(_) if is_whole => return Ok(()),
        Some(damage) => damage.to_string(),
        None if opened == Err(&Part::CertificateLog) => {
            "it ends before epochs that this node has applied or signed".into()
        }
        None if has_loss => "it lacks records, and backfill/ does not name them".into(),
        None => return Ok(()),
    };

    let mut remedy = if planned.kept.ranges().is_empty() {
        "none of its epochs can be kept".to_owned()
    } else {
        format!("the damaged files are quarantined, and the log keeps {}", planned.kept)
    };
    if has_loss {
        remedy += &format!("; the running node asks its peers for {}", planned.lost);
    }
    diagnosis.found(format!("the certificate log: {problem}"), remedy);
    diagnosis.step(if dir.join("certificates.log").exists() {
        Step::DropLog
    } else {
        Step::PatchLog
    });
    diagnosis.step(Step::Rebuild);
    Ok(())
}

/// Lists the damaged files besides the log's segments, each with its damage.
pub fn damaged_files(dir: &Path, manifest: &Manifest) -> Result<Vec<(String, String)>, StoreError> {
    let failed = |source| StoreError::Io { path: dir.into(), source };
    let mut damaged = Vec::new();
    for path in checked_files(dir).map_err(failed)? {
        let name = path.display().to_string();
        if !name.starts_with("certificates")
            && let Some(damage) =
                check_file(dir, &path, *manifest.subnet_id().as_bytes()).map_err(failed)?
        {
            damaged.push((name, damage.to_string()));
        }
    }
    Ok(damaged)
}

fn check_files(
    dir: &Path,
    manifest: &Manifest,
    diagnosis: &mut Diagnosis,
) -> Result<(), StoreError> {
    for (name, damage) in damaged_files(dir, manifest)? {
        let problem = format!("{name}: {damage}");
        let (step, remedy) = if name == "local-retention" {
            (Step::RenewMark, "it is written again")
        } else if name == "local-restored" {
            (
                Step::RenewWait,
                "a validator waits until a peer confirms the last epoch, as after a restore",
            )
        } else if name.starts_with("local-") {
            (Step::Quarantine(name), "it is quarantined; the node starts that value again")
        } else if name.starts_with("snapshots") {
            (Step::Quarantine(name), SNAPSHOT_REMEDY)
        } else {
            (Step::Salvage(name.into()), "a copy is quarantined, and its intact records are kept")
        };
        diagnosis.found(problem, remedy);
        diagnosis.step(step);
    }
    Ok(())
}

const SNAPSHOT_REMEDY: &str = "it is quarantined; the node will take new snapshots";

fn check_tables(
    reader: &Reader,
    found: &Recovered,
    manifest: &Arc<Manifest>,
    diagnosis: &mut Diagnosis,
) -> Result<(), StoreError> {
    let applied = found.applied.unwrap_or(0);
    let certified = found.certified.unwrap_or(0);
    let is_jumping =
        reader.unfinished_jump()?.is_some() && snapshot(reader, manifest, certified)?.is_ok();
    if applied.saturating_add(1) < certified && !is_jumping {
        plan_table_rebuild(diagnosis, &lagging(found.applied, certified));
    }
    if applied > 0
        && let Err(error) = restart::stored_state(reader, manifest, applied)
    {
        plan_table_rebuild(diagnosis, &error.to_string());
    }

    for epoch in reader.snapshots().epochs()? {
        if let Err(problem) = snapshot(reader, manifest, epoch)? {
            diagnosis.found(format!("the snapshot of epoch {epoch}: {problem}"), SNAPSHOT_REMEDY);
            diagnosis.step(Step::Quarantine(format!("snapshots/{epoch:020}.snapshot")));
        }
    }
    if diagnosis.steps.contains(&Step::Rebuild) {
        return Ok(());
    }

    // Intact tables are given up only once a snapshot can replace them.
    if !can_rebuild(reader, manifest)? {
        diagnosis.found(
            "no snapshot leads to the items in the log, so a backup could not be restored",
            "one is taken from the tables",
        );
        diagnosis.step(Step::Rebuild);
    } else if let Some(problem) = damaged_results(reader)? {
        diagnosis.found(
            format!("results/: {problem}"),
            "the tables are rebuilt, which computes results again if the certificate log has their \
             items; the running node asks its peers for the others",
        );
        diagnosis.step(Step::Quarantine("state".into()));
        diagnosis.step(Step::Rebuild);
    }
    Ok(())
}

fn plan_table_rebuild(diagnosis: &mut Diagnosis, problem: &str) {
    diagnosis.found(
        format!("the tables (state/): {problem}"),
        "they are quarantined and rebuilt from the certificate log and snapshots",
    );
    diagnosis.step(Step::Quarantine("state".into()));
    diagnosis.step(Step::Rebuild);
}
