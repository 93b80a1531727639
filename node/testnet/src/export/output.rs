//! The output directory of an export. It is written under a temporary name and renamed when
//! complete.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use tempfile::TempDir;

use super::Target;
use crate::deployment;
use crate::layout::{GITIGNORE, GITIGNORE_TEXT};

#[derive(Debug)]
pub(super) struct Output {
    staging: TempDir,
    dir: PathBuf,
    /// Under Compose, the user who owns the secrets and runs the nodes.
    pub(super) uid: Option<u32>,
}

fn write_error(path: PathBuf) -> impl FnOnce(io::Error) -> Failure {
    |source| FileError::Io { verb: "write", path, source }.into()
}

impl Output {
    pub(super) fn begin(dir: &Path, target: Target) -> Result<Self, Failure> {
        if dir.symlink_metadata().is_ok() {
            return Err(Failure::from(FileError::Exists { path: dir.into() })
                .with_hint("Choose a new directory; keys are never overwritten."));
        }
        let absolute = std::path::absolute(dir).map_err(write_error(dir.into()))?;
        let above = absolute.ancestors().find(|above| above.exists()).unwrap_or(&absolute);
        let mut builder = tempfile::Builder::new();
        builder.prefix(".export-").permissions(Permissions::from_mode(0o700));
        let staging = builder.tempdir_in(above).map_err(write_error(dir.into()))?;
        let uid = (target == Target::Compose)
            .then(|| deployment::owner(staging.path(), None))
            .transpose()?;
        let output = Self { staging, dir: absolute, uid };
        output.public(GITIGNORE, GITIGNORE_TEXT)?;
        Ok(output)
    }

    pub(super) fn path(&self) -> &Path {
        self.staging.path()
    }

    /// Creates a file and its directories with explicit permissions. Containers run as other users,
    /// so access must not depend on the umask.
    fn create(
        &self,
        name: &str,
        mode: u32,
        fill: impl FnOnce(&Path) -> io::Result<()>,
    ) -> Result<(), Failure> {
        let path = self.path().join(name);
        let write = || {
            for dir in path.ancestors().skip(1).take_while(|dir| *dir != self.path()) {
                fs::create_dir_all(dir)?;
                fs::set_permissions(dir, Permissions::from_mode(0o755))?;
            }
            fill(&path)?;
            fs::set_permissions(&path, Permissions::from_mode(mode))
        };
        write().map_err(write_error(self.dir.join(name)))
    }

    pub(super) fn public(
        &self,
        name: &str,
        content: &(impl AsRef<[u8]> + ?Sized),
    ) -> Result<(), Failure> {
        self.create(name, 0o644, |path| fs::write(path, content))
    }

    pub(super) fn config(&self, group: &str, name: &str, text: &str) -> Result<(), Failure> {
        self.public(&format!("config/{group}/{name}"), text)
    }

    pub(super) fn copy(&self, from: &Path, name: &str) -> Result<(), Failure> {
        let is_program = from.metadata().is_ok_and(|meta| meta.permissions().mode() & 0o100 != 0);
        self.create(name, if is_program { 0o755 } else { 0o644 }, |path| {
            fs::copy(from, path).map(drop)
        })
    }

    /// Writes a secret for `host`, and returns its path inside the container.
    pub(super) fn secret(&self, host: &str, name: &str, content: &[u8]) -> Result<String, Failure> {
        let file = format!("secrets/{host}/{name}");
        self.create(&file, 0o600, |path| fs::write(path, content))?;
        self.uid.map(|uid| deployment::set_owner(&self.path().join(file), uid)).transpose()?;
        Ok(format!("{}/{name}", super::container::SECRETS_DIR))
    }

    /// Lists the files in a subdirectory, as sorted paths relative to the output directory.
    pub(super) fn files_in(&self, dir: &str) -> Vec<String> {
        let entries = fs::read_dir(self.path().join(dir)).into_iter().flatten().flatten();
        let mut files: Vec<_> =
            entries.map(|entry| format!("{dir}/{}", entry.file_name().display())).collect();
        files.sort();
        files
    }

    pub(super) fn finish(self) -> Result<(), Failure> {
        let moved = self
            .dir
            .parent()
            .map_or(Ok(()), fs::create_dir_all)
            .and_then(|()| fs::rename(self.path(), &self.dir));
        moved.map_err(write_error(self.dir))
    }
}
