//! A worker's links and empty directories, which a backup lists in its trailer. No link is followed.

use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::{fs, io};

use ganglion_base::files::FileError;

use super::contents::{self, Group};
use super::format::Trailer;

/// The part of the trailer that they may fill, and what each costs besides its names when it is read.
const BYTES_MAX: usize = 16 << 20;
const ENTRY_BYTES: usize = 128;

/// Adds them to `trailer`. Returns the links elsewhere, which the backup skips, and the number that
/// did not fit.
pub(crate) fn record(
    dir: &Path,
    trailer: &mut Trailer,
) -> Result<(Vec<PathBuf>, usize), FileError> {
    let (links, empty) = contents::links_and_empty_dirs(dir, Group::Worker)?;
    let mut excess = 0;
    let mut bytes = 0;
    let mut fits = |length: usize| {
        bytes += length + ENTRY_BYTES;
        excess += usize::from(bytes > BYTES_MAX);
        bytes <= BYTES_MAX
    };

    for name in links {
        // The worker may have removed it meanwhile.
        let Ok(target) = dir.join(&name).read_link() else { continue };
        let link =
            (Trailer::encode_path(&name), Trailer::encode_path(&portable(dir, &name, target)));
        if fits(link.0.len() + link.1.len()) {
            trailer.links.push(link);
        }
    }
    for name in empty {
        let encoded = Trailer::encode_path(&name);
        if fits(encoded.len()) {
            trailer.directories.push(encoded);
        }
    }

    let (mut skipped, _) = contents::links_and_empty_dirs(dir, Group::History)?;
    skipped.extend(contents::links_and_empty_dirs(dir, Group::Others)?.0);
    Ok((skipped, excess))
}

/// Makes a target within the worker's directory relative, since that may be restored elsewhere.
fn portable(dir: &Path, name: &Path, target: PathBuf) -> PathBuf {
    let worker = dir.join("worker");
    let spellings = [std::path::absolute(&worker), worker.canonicalize()];
    let inside = spellings.iter().flatten().find_map(|top| target.strip_prefix(top).ok());
    let up: PathBuf = name.iter().skip(2).map(|_| "..").collect();
    inside.map_or(target.clone(), |inside| Path::new(".").join(up).join(inside))
}

/// Creates them in `dir`. This comes after all files, so that none is written through a link.
pub(crate) fn create(dir: &Path, trailer: &Trailer) -> io::Result<()> {
    let invalid = || io::Error::other("it has a link or a directory outside the worker's");
    let place = |text: &str| {
        let name = Trailer::decode_path(text).ok_or_else(invalid)?;
        let is_through_link = name.ancestors().any(|above| dir.join(above).is_symlink());
        let is_workers = Group::of(&name) == Group::Worker && contents::is_included(&name);
        if is_workers && !is_through_link { Ok(dir.join(name)) } else { Err(invalid()) }
    };

    // The worker may have changed a path's kind during the backup. The copied file then stays.
    for name in &trailer.directories {
        let _ = fs::create_dir_all(place(name)?);
    }
    for (name, target) in &trailer.links {
        let path = place(name)?;
        let parent = path.parent().filter(|parent| *parent != dir).ok_or_else(invalid)?;
        if fs::create_dir_all(parent).is_ok() && !path.exists() {
            symlink(Trailer::decode_path(target).ok_or_else(invalid)?, &path)?;
            fs::File::open(parent)?.sync_all()?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_and_empty_directories_work_in_another_place() {
        let [old, new] = [0; 2].map(|_| tempfile::tempdir().unwrap());
        let at = |name| old.path().join(name);
        for name in ["worker/cache/empty", "results"] {
            fs::create_dir_all(at(name)).unwrap();
        }
        symlink(at("worker/blob"), at("worker/cache/absolute")).unwrap();
        symlink("../blob", at("worker/cache/relative")).unwrap();
        symlink("elsewhere", at("results/link")).unwrap();

        let mut trailer = Trailer::default();
        assert_eq!(record(old.path(), &mut trailer).unwrap().0, [Path::new("results/link")]);
        create(new.path(), &trailer).unwrap();
        fs::write(new.path().join("worker/blob"), "new").unwrap();
        let cache = new.path().join("worker/cache");
        for link in ["absolute", "relative"] {
            assert_eq!(fs::read_to_string(cache.join(link)).unwrap(), "new");
        }
        assert!(cache.join("empty").is_dir());
    }

    #[test]
    fn links_that_do_not_fit_are_skipped() {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("worker")).unwrap();
        let target = "x/".repeat(500);
        let count = BYTES_MAX / Trailer::encode_path(target.as_ref()).len();
        for number in 0..count {
            symlink(&target, dir.path().join(format!("worker/{number}"))).unwrap();
        }

        let mut trailer = Trailer::default();
        let (_, excess) = record(dir.path(), &mut trailer).unwrap();
        assert!(excess > 0 && trailer.links.len() + excess == count);
        assert!(serde_json::to_vec(&trailer).unwrap().len() < BYTES_MAX);
    }

    #[test]
    fn nothing_is_created_outside_the_workers_directory() {
        for name in ["watermark", "worker", "worker/../x", "/x", "worker/out/x"] {
            let [dir, outside] = [0; 2].map(|_| tempfile::tempdir().unwrap());
            let target = Trailer::encode_path(outside.path());
            let mut names = vec![name];
            names.splice(0..0, name.starts_with("worker/").then_some("worker/out"));
            let links = names.iter().map(|it| (Trailer::encode_path(it.as_ref()), target.clone()));

            let trailer = Trailer { links: links.collect(), ..Trailer::default() };
            assert!(create(dir.path(), &trailer).is_err(), "{name}");
            assert_eq!(outside.path().read_dir().unwrap().count(), 0);
        }
    }
}
