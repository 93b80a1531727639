//! A small private file system for one node, which can be filled or made to fail.

use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use crate::cluster::Cluster;
use crate::namespaces::call;
use crate::{preload, reopen};

const EIO_LIBRARY: &str = include_str!("failing.c");
/// Enough for the node's reserved space and write probe, about 40 MiB, and for the epochs of a long
/// trial.
const SIZE_MIB: u64 = 160;
/// The file that takes up all free space.
const FILLER: &str = "filler";
const LOG: &str = "log";

/// A disk fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    Full,
    /// The disk is full and also holds the node's log, as under `testnet up`.
    FullWithLog,
    /// A read-only bind mount covers the directory. Open files stay writable, since the kernel
    /// refuses to remount a file system that has them.
    ReadOnly,
    /// System calls of this kind fail with EIO.
    Fails(&'static str),
}

/// A small file system. Requires a private mount namespace, and disappears with it.
#[derive(Debug)]
pub(super) struct Tmpfs {
    pub(super) dir: PathBuf,
    /// The preload library that injects EIO.
    library: PathBuf,
    switch: PathBuf,
    /// The directory that contains `library` and `switch`.
    _scratch: tempfile::TempDir,
}

impl Tmpfs {
    /// Moves a stopped node's directory to a new tmpfs. Its log stays outside, as on a server with
    /// a separate log partition.
    pub(super) fn under(cluster: &Cluster, at: usize) -> anyhow::Result<Self> {
        let dir = cluster.layout.node(&cluster.nodes[at].record.name);
        let scratch = tempfile::Builder::new().prefix("ganglion-disk-").tempdir()?;
        let before = scratch.path().join("before");
        reopen::copy(&dir, &before)?;
        mount(&dir, SIZE_MIB)?;
        reopen::copy(&before, &dir)?;
        File::create(dir.with_extension("log"))?;
        let library = preload::build(scratch.path(), "failing", EIO_LIBRARY)?;
        let disk = Self { dir, library, switch: scratch.path().join("fails"), _scratch: scratch };
        disk.place_log(false)?;
        Ok(disk)
    }

    /// Puts the node's log on this disk or outside it, from the next start on.
    pub(super) fn place_log(&self, here: bool) -> anyhow::Result<()> {
        let log = self.dir.join(LOG);
        if fs::symlink_metadata(&log).is_ok() {
            fs::remove_file(&log)?;
        }
        if !here {
            symlink(self.dir.with_extension("log"), log)?;
        }
        Ok(())
    }

    /// Starts the node with the library that injects EIO.
    pub(super) fn start(&self, cluster: &mut Cluster, at: usize) -> anyhow::Result<()> {
        cluster.start_with(at, |command| {
            command.env("LD_PRELOAD", &self.library);
            command.env("GANGLION_FAILING_DIR", &self.dir);
            command.env("GANGLION_FAILING_SWITCH", &self.switch);
        })
    }

    pub(super) fn inject(&self, fault: Fault) -> anyhow::Result<()> {
        let dir = self.dir.display().to_string();
        match fault {
            Fault::Full => fill(&self.dir.join(FILLER)),
            Fault::FullWithLog => {
                fill(&self.dir.join(FILLER))?;
                // Also fill the log's last block, which could still take a line.
                fill(&self.dir.join(LOG))
            }
            Fault::ReadOnly => {
                call("mount", &["--bind", &dir, &dir])?;
                call("mount", &["-o", "remount,bind,ro", &dir])
            }
            Fault::Fails(kind) => Ok(fs::write(self.switch.with_extension(kind), "")?),
        }
    }

    pub(super) fn repair(&self, fault: Fault) -> anyhow::Result<()> {
        match fault {
            Fault::Full | Fault::FullWithLog => Ok(fs::remove_file(self.dir.join(FILLER))?),
            Fault::ReadOnly => call("umount", &[&self.dir.display().to_string()]),
            Fault::Fails(kind) => Ok(fs::remove_file(self.switch.with_extension(kind))?),
        }
    }

    /// Counts the quarantined files and directories.
    pub(super) fn quarantined(&self) -> anyhow::Result<usize> {
        let mut found = 0;
        for entry in fs::read_dir(&self.dir)? {
            found += usize::from(entry?.file_name().to_string_lossy().contains(".corrupt-"));
        }
        Ok(found)
    }

    /// Copies the disk's contents to a directory that outlives the mount namespace.
    pub(super) fn keep(&self) -> anyhow::Result<()> {
        reopen::copy(&self.dir, &self.dir.with_extension("kept"))
    }
}

impl Drop for Tmpfs {
    fn drop(&mut self) {
        // Unmount so that the parent directory can be removed. The node may still be running, hence
        // `--lazy`.
        let _ = call("umount", &["--lazy", &self.dir.display().to_string()]);
    }
}

/// Mounts an empty file system.
pub(super) fn mount(dir: &Path, mib: u64) -> anyhow::Result<()> {
    let options = format!("size={mib}m,mode=0700");
    call("mount", &["-t", "tmpfs", "-o", &options, "tmpfs", &dir.display().to_string()])
}

/// Appends to a file until its disk is full.
pub(super) fn fill(path: &Path) -> anyhow::Result<()> {
    let mut file = File::options().create(true).append(true).open(path)?;
    for block in [1 << 16, 512, 1] {
        while file.write_all(&vec![b'\n'; block]).is_ok() {}
    }
    Ok(())
}
