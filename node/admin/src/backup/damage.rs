//! Lists the damage in a backup, and keeps the last backup that has none.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufReader, Read as _, Seek as _};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_config::settings::MANIFEST_NAME;
use ganglion_storage::files::layout::Check;
use ganglion_storage::{EpochSet, Expected, check_history, check_open_file};
use ganglion_types::submission::{INDEX_BYTES_MAX, SubmissionIndex};

use super::contents::{self, Group, Source};
use super::copy::Copied;
use super::format::{self, Header, Part, Summary, Trailer};
use super::io_error;
use crate::progress::Progress;

/// How many findings of one kind are listed.
pub const LISTED_MAX: usize = 20;

/// Describes each damaged file and each missing part of the history.
pub(crate) fn describe(copied: &Copied, expected: &Expected) -> Vec<String> {
    let files = copied.damaged.iter();
    let files = files.map(|(name, reason)| format!("{} is damaged: {reason}", name.display()));
    let missing = check_history(&copied.checked, expected);
    shortened(files.chain(missing.iter().map(ToString::to_string)))
}

pub(crate) fn shortened(mut findings: impl Iterator<Item = String>) -> Vec<String> {
    let mut listed: Vec<String> = findings.by_ref().take(LISTED_MAX).collect();
    let more = findings.count();
    if more > 0 {
        listed.push(format!("and {more} more"));
    }
    listed
}

/// Checks the files that the node's store does not know. Returns each damaged one with the reason.
pub fn beside_store(dir: &Path) -> Result<Vec<(PathBuf, String)>, FileError> {
    let mut damaged = Vec::new();
    for name in contents::list(dir, Group::Others)?.into_keys() {
        let Some(source) = contents::open(dir, &name)? else { continue };
        let reason = outside_store(dir, &source).map_err(io_error("read", &dir.join(&name)))?;
        damaged.extend(reason.map(|reason| (name, reason)));
    }
    Ok(damaged)
}

/// Checks a JSON file of the node, the archive of a package or submission, or a file of a parent's
/// history. Returns its damage.
pub(crate) fn outside_store(dir: &Path, source: &Source) -> io::Result<Option<String>> {
    let Source { name, file, stamp } = source;
    if let Some((parent, name)) = contents::in_parent(name) {
        let parent = dir.join(parent);
        let Ok(manifest) = ganglion_config::manifest::load(&parent.join(MANIFEST_NAME)) else {
            return Ok(Some("the manifest beside it is unreadable".into()));
        };
        let checked = check_open_file(file, stamp.length, name, *manifest.subnet_id().as_bytes())?;
        let remedy = "replace that directory from an earlier backup, or from another node";
        return Ok(checked.damage.map(|damage| format!("{damage}; {remedy}")));
    }
    if ganglion_storage::files::layout::Part::of(name)
        .is_none_or(|part| part.check != Check::Content)
    {
        return Ok(None);
    }

    if name.ends_with("archive.tar") && !matches_index(dir, source)? {
        let why = "it does not match its index; the node fetches it again if a peer has it";
        return Ok(Some(why.into()));
    }
    if name.extension().is_some_and(|extension| extension == "json") {
        let mut file = file;
        file.rewind()?;
        let parsed: Result<serde::de::IgnoredAny, _> =
            serde_json::from_reader(BufReader::new(file.take(stamp.length)));
        let why = "it is not valid JSON; replace it from an earlier backup, since `recover` cannot";
        return Ok(parsed.is_err().then(|| why.into()));
    }
    Ok(None)
}

/// Verifies the parts that have arrived. An archive without an index is being deleted.
fn matches_index(dir: &Path, archive: &Source) -> io::Result<bool> {
    let index = contents::open(dir, &archive.name.with_file_name("index"));
    let Some(index) = index.map_err(io::Error::other)? else { return Ok(true) };
    let mut bytes = Vec::new();
    index.file.take(INDEX_BYTES_MAX as u64).read_to_end(&mut bytes)?;
    let Ok(index) = SubmissionIndex::from_bytes(&bytes) else { return Ok(false) };

    for number in 0..index.parts() {
        let Some(part) = index.part(number).filter(|part| part.end <= archive.stamp.length) else {
            break;
        };
        bytes.resize((part.end - part.start) as usize, 0);
        archive.file.read_exact_at(&mut bytes, part.start)?;
        if !index.verifies(number, &bytes) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Sets the backup at `path` aside if the new one would lose any of it, and returns its new name.
/// The new one has the directories `parents`. Retention has removed the epochs before `kept_from`.
pub(crate) fn keep_earlier(
    path: &Path,
    (header, trailer): (&Header, &Trailer),
    parents: &BTreeSet<&Path>,
    kept_from: u64,
    progress: &mut dyn Progress,
) -> io::Result<Option<PathBuf>> {
    let undamaged = if trailer.damage.is_empty() {
        None
    } else {
        keep_undamaged(path, parents, kept_from, progress)?
    };
    Ok(keep_fuller(path, (header, trailer), parents, kept_from, progress)?.or(undamaged))
}

/// Renames the backup at `path` to `PATH.undamaged` unless it is damaged, before a damaged one
/// replaces it. Returns that name if a backup has it.
fn keep_undamaged(
    path: &Path,
    parents: &BTreeSet<&Path>,
    kept_from: u64,
    progress: &mut dyn Progress,
) -> io::Result<Option<PathBuf>> {
    let kept = path.with_added_extension("undamaged");

    // `keep_fuller` handles a file that cannot be read.
    if let Ok(file) = File::open(path) {
        // Overlapping backups take turns, where the file system has locks.
        let _ = file.lock();
        // An older release's backup may be damaged without saying so, so it replaces no other.
        let better = format::read(&file, |_| Ok(())).ok().filter(|backup| {
            backup.trailer.damage.is_empty() && (backup.trailer.checked || !kept.exists())
        });

        let inode = file.metadata()?.ino();
        if let Some(better) = better
            && path.metadata().is_ok_and(|meta| meta.ino() == inode)
        {
            keep_fuller(&kept, (&better.header, &better.trailer), parents, kept_from, progress)?;
            fs::rename(path, &kept)?;
        }
    }
    Ok(kept.exists().then_some(kept))
}

/// Renames the backup at `path` to `PATH.epoch-N` if it has epochs that the node has lost since, as
/// with its disk or in a repair. Returns that name. `header` and `trailer` describe its replacement.
fn keep_fuller(
    path: &Path,
    (header, trailer): (&Header, &Trailer),
    parents: &BTreeSet<&Path>,
    kept_from: u64,
    progress: &mut dyn Progress,
) -> io::Result<Option<PathBuf>> {
    let mut newest_results = None;
    let mut lost_parent = None;
    let mut visit = |part: Part<'_>| {
        if let Part::File(name, ..) = part {
            newest_results = newest_results.max(first_result(name));
            if let Some((dir, _)) =
                contents::in_parent(name).filter(|(dir, _)| !parents.contains(dir))
            {
                lost_parent = Some(dir.display().to_string());
            }
        }
        Ok(())
    };
    let old = match read_earlier(path, &mut visit) {
        Ok(Some(old)) => old,
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            let reason = format!("the earlier backup cannot be compared: {error}");
            return set_aside(path, "unreadable", &reason, progress).map(Some);
        }
        _ => return Ok(None),
    };
    if let Some(dir) = lost_parent {
        let reason = format!("the node lacks {dir}, which the earlier backup has");
        return set_aside(path, &dir, &reason, progress).map(Some);
    }
    if old.header.subnet != header.subnet {
        let id = format!("{:.12}", old.header.subnet);
        if parents.contains(Path::new(&format!("parent-{id}"))) {
            return Ok(None);
        }
        let reason = "the earlier backup is of another subnet, whose history this one lacks";
        return set_aside(path, &format!("subnet-{id}"), reason, progress).map(Some);
    }

    let held: EpochSet = trailer.epochs.iter().map(|(first, last)| *first..=*last).collect();
    let expired = 0..=kept_from.saturating_sub(1);

    // A backup of 0.4.0 lists no epochs, but its files' names show roughly how far it reaches.
    let reached = held.ranges().last().map_or(0, |run| *run.end());
    let unlisted = newest_results.filter(|epoch| !old.trailer.checked && *epoch > reached);
    let listed = old.trailer.epochs.iter().map(|(first, last)| *first..=*last);
    let epochs: EpochSet = listed.chain(unlisted.map(|epoch| epoch..=epoch)).collect();
    let lost = epochs.without(held.ranges()).without(&[expired]);
    let Some(last) = lost.ranges().last() else { return Ok(None) };

    let reason = format!("the node lacks {lost}, which the earlier backup has");
    set_aside(path, &format!("epoch-{}", last.end()), &reason, progress).map(Some)
}

/// Returns `None` if the file can be read, but is no valid backup.
fn read_earlier(
    path: &Path,
    visit: impl FnMut(Part<'_>) -> Result<(), Failure>,
) -> io::Result<Option<Summary>> {
    // The second attempt tells a failing disk from an invalid backup.
    let Ok(old) = format::read(File::open(path)?, visit) else {
        return io::copy(&mut File::open(path)?, &mut io::sink()).map(|_| None);
    };
    Ok(Some(old))
}

/// Gives a backup a name that no other has, and warns of it.
fn set_aside(
    path: &Path,
    extension: &str,
    reason: &str,
    progress: &mut dyn Progress,
) -> io::Result<PathBuf> {
    let mut kept = path.with_added_extension(extension);
    while kept.try_exists()? {
        kept.add_extension("again");
    }
    fs::rename(path, &kept)?;
    let warning = format!("Warning: {reason}. That is kept as {}.", kept.display());
    progress.note(&ganglion_base::text::line(&warning));
    Ok(kept)
}

/// The epoch after which a results file is named.
fn first_result(name: &Path) -> Option<u64> {
    name.to_str()?.strip_circumfix("results/", ".log")?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_earlier_backup_that_cannot_be_read_is_kept() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("nightly");
        // Root ignores permissions, but cannot read a directory.
        fs::create_dir(&path).unwrap();
        let header = Header {
            schema: String::new(),
            subnet: String::new(),
            hotkey: None,
            peers: Vec::new(),
        };

        let kept = keep_earlier(
            &path,
            (&header, &Trailer::default()),
            &BTreeSet::new(),
            0,
            &mut crate::progress::Silent,
        )
        .unwrap()
        .unwrap();
        assert!(kept.ends_with("nightly.unreadable") && kept.is_dir());
    }
}
