//! Turns a project's directory into a package.

use std::path::{Path, PathBuf};

use ganglion_api::package::{PackageLink, PackageStatus};
use ganglion_base::files::{self, Access};
use ganglion_config::package::{FILE_NAME, PackageError, Project, Selection, saved_archive};
use ganglion_sandbox::archive;
use ganglion_types::package::{BYTES_MAX, PackageId};
use ganglion_types::submission::{PART_BYTES, SubmissionIndex};

/// A package in memory. Equal files give an equal digest on every machine.
pub struct Packed {
    /// The parsed `ganglion.toml`.
    pub project: Project,
    /// The project's files that were included and those that were left out.
    pub selection: Selection,
    /// The archive's index: its size and the hash of each part.
    pub index: SubmissionIndex,
    pub(crate) bytes: Vec<u8>,
}

impl Packed {
    /// Packs the project in `dir`.
    ///
    /// # Errors
    /// Fails if `ganglion.toml` is invalid, a selected file may not be packed, or the archive is
    /// too large.
    pub fn of(dir: &Path) -> Result<Self, PackageError> {
        let project = Project::read(dir)?;
        let programs = [&project.validator, &project.miner, &project.runner];
        if project.description.is_none() && programs.iter().all(|command| command.is_empty()) {
            return Err(PackageError::Content(format!(
                "{FILE_NAME} has no program and no description"
            )));
        }
        let selection = project.select(dir)?;
        let mut bytes = Vec::new();
        archive::pack_files(dir, &selection.files, &mut bytes, BYTES_MAX)
            .map_err(|error| PackageError::Content(error.about("the package")))?;
        let index = index_of(&bytes).ok_or(PackageError::Content("the package is empty".into()))?;
        Ok(Self { project, selection, index, bytes })
    }

    /// Reads a fetched archive, without running any of its code. The selection stays empty.
    pub fn of_archive(bytes: Vec<u8>) -> Result<Self, String> {
        let index = index_of(&bytes).ok_or("it is empty")?;
        let dir = tempfile::tempdir().map_err(|error| error.to_string())?;
        let project = crate::install::unpack(&bytes[..], index.size(), dir.path())?;
        Ok(Self { project, selection: Selection::default(), index, bytes })
    }

    /// Returns the package's digest and size, as the ledger stores them.
    #[must_use]
    pub fn id(&self) -> PackageId {
        PackageId::of_index(&self.index)
    }

    /// Returns the status that a node would report for this package, without progress or consent.
    #[must_use]
    pub fn status(&self) -> PackageStatus {
        let mut status = PackageStatus::new(self.id(), false);
        describe(&mut status, &self.project);
        status
    }

    /// Returns the archive's parts with their numbers.
    pub fn parts(&self) -> impl Iterator<Item = (u32, &[u8])> {
        parts(&self.bytes)
    }

    /// Saves the archive where nodes with this home directory look for it, and returns its path.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn save(&self, home: &Path) -> Result<PathBuf, PackageError> {
        let path = saved_archive(home, &self.id().digest);
        path.parent().map(files::create_private_dir).transpose()?;
        files::write_atomic(&path, &self.bytes, Access::Shared, true)?;
        Ok(path)
    }
}

impl std::fmt::Debug for Packed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Packed({:?})", self.id())
    }
}

/// Returns an archive's parts with their numbers.
pub fn parts(archive: &[u8]) -> impl Iterator<Item = (u32, &[u8])> {
    (0..).zip(archive.chunks(PART_BYTES as usize))
}

/// Computes an archive's index. Returns `None` if the archive is empty.
#[must_use]
pub fn index_of(archive: &[u8]) -> Option<SubmissionIndex> {
    let hashes = parts(archive).map(|(_, part)| SubmissionIndex::hash_part(part)).collect();
    SubmissionIndex::new(archive.len() as u64, hashes).ok()
}

/// Copies the fields of `ganglion.toml` into `status`.
pub fn describe(status: &mut PackageStatus, project: &Project) {
    status.description.clone_from(&project.description);
    status.links = project
        .links
        .iter()
        .map(|(name, url)| PackageLink::new(name.clone(), url.clone()))
        .collect();
    status.validator = command_line(&project.validator);
    status.miner = command_line(&project.miner);
    status.runner = command_line(&project.runner);
    status.requirements.clone_from(&project.requirements);
    status.python = project.python.map(|version| version.to_string());
}

/// Quotes and joins `words` for a shell. Returns `None` for an empty command.
fn command_line(words: &[String]) -> Option<String> {
    Some(ganglion_base::words::join(words)).filter(|line| !line.is_empty())
}
