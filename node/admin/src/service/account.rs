//! Looks up the user that a service runs as.

use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;

/// A user of this machine.
#[derive(Debug)]
pub(super) struct Account {
    pub(super) uid: u32,
    pub(super) gid: u32,
    /// The user name, or the numeric uid if the user has no name that is valid in a unit file.
    pub(super) name: String,
    pub(super) home: PathBuf,
}

impl Account {
    pub(super) fn owner_of(dir: &Path) -> Result<Self, Failure> {
        let read_error = |source| FileError::Io { verb: "read", path: dir.into(), source };
        let (uid, gid) = dir.metadata().map(|meta| (meta.uid(), meta.gid())).map_err(read_error)?;
        let (name, home) = look_up(uid).unzip();
        let name = name.filter(|name| name.chars().all(super::is_name_char));
        let name = name.unwrap_or_else(|| uid.to_string());
        let home = home.or_else(std::env::home_dir);
        Ok(Self { uid, gid, name, home: home.unwrap_or_else(|| "/".into()) })
    }
}

/// Returns a user's name and home directory. `getent` also knows the users of a directory service.
fn look_up(uid: u32) -> Option<(String, PathBuf)> {
    let output = Command::new("getent").args(["passwd", &uid.to_string()]).output().ok()?;
    let line = String::from_utf8(output.stdout).ok()?;
    let mut fields = line.split(':');
    Some((fields.next()?.into(), fields.nth(4)?.into()))
}

pub(super) fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Under `sudo`, returns the invoking user's Ganglion home, unless root has nodes of its own.
pub fn home_before_sudo() -> Option<PathBuf> {
    let uid = std::env::var("SUDO_UID").ok()?.parse().ok()?;
    if !is_root() || ganglion_config::home::Home::new(None).nodes().exists() {
        return None;
    }
    Some(look_up(uid)?.1.join(".ganglion"))
}
