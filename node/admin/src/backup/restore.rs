//! Unpacks and checks a backup aside, and only then makes it the node's data.

use std::fs::{self, File};
use std::io::{self, BufWriter, Read};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files;
use ganglion_config::keys::KeyFile;
use ganglion_config::manifest;
use ganglion_config::settings::{Config, MANIFEST_NAME, Source, Worker};
use ganglion_consensus::ledger::State;
use ganglion_runtime::node::NodeError;
use ganglion_storage::files::layout::is_parent_dir;
use ganglion_storage::{DirectoryLock, OpenError, Store, write_local};
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_types::SubnetId;

use super::format::{self, Header, Part, Summary, Trailer, damaged};
use super::{io_error, links, peers};
use crate::owner;
use crate::progress::Progress;
use crate::recover::repair_unpacked;
use crate::stopped::open_store;

/// The directory in which a backup is unpacked. It is inside the data directory, which may be the
/// only writable volume.
const STAGING: &str = ".restore.tmp";

/// A restore in progress, whose methods are its steps in order. Dropping it before [`Self::finish`]
/// removes what was unpacked.
#[derive(Debug)]
pub struct Restore {
    dir: PathBuf,
    staging: PathBuf,
    _lock: DirectoryLock,
}

/// What an unpacked backup says of itself.
#[derive(Debug)]
pub struct Unpacked {
    /// The subnet's id, in hex.
    pub subnet: String,
    /// The address of the node's hotkey, if its file was readable.
    pub hotkey: Option<String>,
    /// Addresses of the node's peers, which may have later epochs.
    pub peers: Vec<String>,
    /// The damage that the node's data had when it was backed up.
    pub damage: Vec<String>,
    /// Whether the file still had its checksum, which decompressing it removes.
    pub has_checksum: bool,
    peer_records: Vec<String>,
}

impl Restore {
    /// Creates and locks the data directory.
    ///
    /// # Errors
    /// Fails if it has a node's data, is in use, or belongs to another user.
    pub fn begin(dir: &Path) -> Result<Self, Failure> {
        if owner::is_of_another_user(dir) {
            let message = format!(
                "{} belongs to another user, who could not read root's files",
                dir.display()
            );
            return Err(Failure::input(Code::RESTORE_REFUSED, message)
                .with_hint("Run this command as that user."));
        }
        files::create_private_dir(dir)?;
        // A running node has data, and the advice for a locked directory would be to stop it.
        let lock = DirectoryLock::acquire(dir);
        require_unused(dir)?;
        let lock = lock.map_err(NodeError::from)?;
        let staging = dir.join(STAGING);
        // An interrupted restore may have left it.
        let _ = fs::remove_dir_all(&staging);
        Ok(Self { dir: dir.into(), staging, _lock: lock })
    }

    /// The directory that has the backup's files until the restore is finished.
    #[must_use]
    pub fn staging(&self) -> &Path {
        &self.staging
    }

    /// Writes the backup's files, and passes the bytes written so far to `show`.
    ///
    /// # Errors
    /// Fails if `input` is no complete backup, or its files cannot be written.
    pub fn unpack(&self, input: impl Read, mut show: impl FnMut(u64)) -> Result<Unpacked, Failure> {
        let dir = self.staging();
        let mut bytes = 0;
        // The parent is opened first, so that syncing it reports every write that fails from now on.
        let root = File::open(dir.with_file_name(".")).map_err(io_error("open", dir))?;
        let backup = format::read(input, |part| match part {
            // This writes the watermark of a node that has never signed, and an empty log to replace.
            Part::Begin(subnet) => {
                Ok(Store::init(dir, *subnet.as_bytes()).map_err(NodeError::from)?)
            }
            Part::File(name, mode, content) => {
                bytes += write_file(dir, name, mode, content).map_err(damaged)?;
                show(bytes);
                Ok(())
            }
        })?;

        for path in backup.trailer.removed_paths().map(|name| dir.join(name)) {
            if path.is_file() {
                fs::remove_file(&path).map_err(damaged)?;
            }
        }

        links::create(dir, &backup.trailer).map_err(damaged)?;
        sync_files(&root).map_err(io_error("write", dir))?;

        let Summary { header, trailer, is_compressed } = backup;
        let Header { subnet, hotkey, peers, .. } = header;
        let Trailer { damage, peer_records, .. } = trailer;
        Ok(Unpacked { subnet, hotkey, peers, damage, has_checksum: is_compressed, peer_records })
    }

    /// Builds the tables, and returns the ledger. Each stage reports to a new `progress()`.
    ///
    /// # Errors
    /// Fails if the history cannot be repaired, or does not lead to its certified roots.
    pub fn rebuild<P: Progress>(
        &self,
        backup: &Unpacked,
        progress: impl Fn() -> P,
    ) -> Result<State, Failure> {
        let (store, state) = rebuild(&self.staging, &progress)?;
        peers::store(store, &backup.peer_records)?;
        rebuild_parents(&self.staging, &progress);
        Ok(state)
    }

    /// Records whether the node must hear from a peer before it signs.
    ///
    /// # Errors
    /// Fails if the mark cannot be written.
    pub fn mark(&self, subnet: SubnetId, doubt: Doubt) -> Result<(), Failure> {
        let written =
            write_local(&self.staging, *subnet.as_bytes(), LOCAL_RESTORED, &doubt.to_bytes());
        Ok(written.map_err(NodeError::from)?)
    }

    /// Moves the files into the data directory, and unlocks it.
    ///
    /// # Errors
    /// Fails if a file cannot be moved.
    pub fn finish(self, progress: &mut dyn Progress) -> Result<(), Failure> {
        Ok(move_files(&self.staging, &self.dir, progress).map_err(io_error("write", &self.dir))?)
    }
}

impl Drop for Restore {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.staging);
    }
}

impl Unpacked {
    /// Names the files that the settings need, and that neither the backup nor this machine has.
    #[must_use]
    pub fn missing_files(&self, config: &Config) -> Vec<String> {
        let mut missing = Vec::new();
        if let Some(hotkey) = &self.hotkey
            && !KeyFile::read(&config.hotkey).is_ok_and(|key| key.address() == hotkey.as_str())
        {
            missing
                .push(format!("the node needs the hotkey {hotkey} in {}", config.hotkey.display()));
        }

        let given = config.shown().iter();
        let given =
            given.filter(|shown| shown.key != "hotkey" && !matches!(shown.source, Source::Default));
        let mut paths: Vec<(&str, &Path)> =
            given.filter_map(|shown| Some((shown.key, shown.path.as_deref()?))).collect();

        let competition = config.competition();
        let mut commands = vec![
            ("runner_command", &competition.runner_command),
            ("sandbox_command", &competition.sandbox_command),
        ];
        let ssh_files = config.remote_worker_files();
        if let Some(dir) = &ssh_files {
            paths.push(("worker_host", dir));
        } else if let Worker::Command(words) = &config.worker {
            commands.push(("worker_command", words));
        }
        for (key, words) in commands {
            // `init` and `join` store the paths in a command as absolute ones.
            let values = words.iter().filter_map(|word| word.rsplit('=').next());
            let files = values.filter(|word| word.starts_with('/') || word.ends_with(".py"));
            paths.extend(files.map(|word| (key, Path::new(word))));
        }

        for (key, path) in paths.into_iter().filter(|(_, path)| !path.exists()) {
            missing.push(format!("the setting {key} names {}, which is missing", path.display()));
        }
        missing
    }
}

fn require_unused(dir: &Path) -> Result<(), Failure> {
    let mut names = fs::read_dir(dir).map_err(io_error("read", dir))?.flatten();
    let is_data = |name: &str| {
        ["watermark", "certificates", "state", "retired"].iter().any(|part| name.starts_with(part))
    };
    if names.any(|entry| is_data(&entry.file_name().to_string_lossy())) {
        let message = format!("{} already has a node's data", dir.display());
        return Err(Failure::input(Code::RESTORE_REFUSED, message).with_hint(
            "If the backup is another node's, name that with --node. Run `ganglion recover` if this one is \
             damaged, which keeps its slashing-protection data. Otherwise move it away first.",
        ));
    }
    Ok(())
}

/// Syncs the whole file system of `dir` once, because a worker may have many thousands of files.
#[cfg(target_os = "linux")]
fn sync_files(dir: &File) -> io::Result<()> {
    Ok(rustix::fs::syncfs(dir)?)
}

#[cfg(not(target_os = "linux"))]
fn sync_files(dir: &File) -> io::Result<()> {
    rustix::fs::sync();
    dir.sync_all()
}

/// Makes room for a file. It may replace an earlier entry, and the worker may have turned that from
/// a file into a directory, or back, while it was backed up.
fn clear_way(dir: &Path, name: &Path) -> io::Result<()> {
    let path = dir.join(name);
    if path.is_dir() {
        return fs::remove_dir_all(path);
    }
    let mut chain = name.ancestors().map(|name| dir.join(name));
    chain.find(|path| path.is_file()).map_or(Ok(()), fs::remove_file)?;
    fs::create_dir_all(path.parent().unwrap_or(dir))
}

fn write_file(dir: &Path, name: &Path, mode: u32, content: &mut dyn Read) -> io::Result<u64> {
    let create = || File::options().write(true).create_new(true).mode(mode).open(dir.join(name));
    let file = create().or_else(|_| clear_way(dir, name).and_then(|()| create()))?;
    let mut file = BufWriter::with_capacity(format::BUFFER_BYTES, file);
    let bytes = io::copy(content, &mut file)?;
    file.into_inner()?;
    Ok(bytes)
}

/// Repairs any damage, and builds the tables from the log, which checks the ledger against the
/// certified roots.
fn rebuild<P: Progress>(dir: &Path, progress: &impl Fn() -> P) -> Result<(Store, State), Failure> {
    let manifest = Arc::new(manifest::load(&dir.join(MANIFEST_NAME))?);
    repair_unpacked(dir, &manifest, progress)?;
    let (mut store, found) = open_store(dir, *manifest.subnet_id().as_bytes(), &mut progress())
        .map_err(NodeError::from)?;
    let state = ganglion_persist::restart::recover(&mut store, &found, &manifest);
    Ok((store, state.map_err(NodeError::from)?))
}

/// Damage to a parent's history must not keep the node from running.
fn rebuild_parents<P: Progress>(dir: &Path, progress: &impl Fn() -> P) {
    for entry in dir.read_dir().into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        if is_parent_dir(&name)
            && let Err(failure) = rebuild_parent(&entry.path(), progress)
        {
            progress()
                .note(&format!("Warning: {name} is unusable.\n{}", failure.render().trim_end()));
        }
    }
}

fn rebuild_parent<P: Progress>(dir: &Path, progress: &impl Fn() -> P) -> Result<(), Failure> {
    // A parent without epochs has no file that marks its store.
    let subnet = manifest::load(&dir.join(MANIFEST_NAME))?.subnet_id();
    match Store::init(dir, *subnet.as_bytes()) {
        Ok(()) | Err(OpenError::AlreadyInitialised { .. }) => rebuild(dir, progress).map(drop),
        Err(error) => Err(NodeError::from(error).into()),
    }
}

fn move_files(from: &Path, to: &Path, progress: &mut dyn Progress) -> io::Result<()> {
    let mut entries = fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()?;
    entries.retain(|entry| entry.file_name() != "lock");
    // A mark that an earlier node left here would make the restored one prune.
    for name in entries.iter().map(fs::DirEntry::file_name).chain(["local-retention".into()]) {
        let existing = to.join(name);
        if existing.symlink_metadata().is_ok() {
            let aside = existing.with_added_extension("before-restore");
            fs::rename(&existing, &aside)?;
            progress.note(&format!("Moved {} to {}.", existing.display(), aside.display()));
        }
    }
    // Without the log's first file no node starts, so a partial restore cannot run.
    entries.sort_by_key(|entry| {
        (entry.file_name() != "watermark", entry.file_name() == "certificates-00000000.log")
    });
    for entry in entries {
        fs::rename(entry.path(), to.join(entry.file_name()))?;
    }
    File::open(to)?.sync_all()
}
