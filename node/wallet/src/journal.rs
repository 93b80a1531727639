//! An on-disk journal of signed operations whose outcome has not been reported yet.
//!
//! ```text
//! HOME/operations/SUBNET-SIGNER/lock            held while a command picks a nonce and submits
//!                               NONCE-ID.open   written before sending; locked while its command runs
//!                               NONCE-ID.sent   accepted by a node, and reported so by --no-wait
//! ```
//! An unlocked `.open` file belongs to a command that ended without knowing the outcome.
//!
//! Commands prevent double payments, and not the ledger, because a random field in each operation
//! would change the format of existing subnets. For the same reason it is the commands that refuse
//! addresses which cannot sign.

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access};
use ganglion_base::pause;
use ganglion_config::home::Home;
use ganglion_types::SubnetId;
use ganglion_types::ids::hex;

use super::signed::Signed;
use crate::Console;

const DIRECTORY: &str = "operations";
const OPEN: &str = "open";
const SENT: &str = "sent";
/// Files kept for one signer; those with the lowest nonces are removed first.
const FILES_MAX: usize = 1_024;
const FILE_BYTES_MAX: u64 = 1 << 20;
const LOCK_WAIT: Duration = Duration::from_secs(60);
const LOCK_PAUSE: Duration = Duration::from_millis(10);

/// The operations of one signer in one subnet.
#[derive(Debug)]
pub struct Journal {
    dir: PathBuf,
    pub(crate) console: Arc<dyn Console>,
}

/// The file of one operation, owned by this command.
#[derive(Debug)]
pub struct Entry {
    path: PathBuf,
    _lock: File,
    console: Arc<dyn Console>,
}

impl Journal {
    pub(crate) fn new(
        home: &Home,
        subnet: SubnetId,
        signer: &[u8; 32],
        console: Arc<dyn Console>,
    ) -> Self {
        let name = format!("{}-{}", hex(&subnet.as_bytes()[..8]), hex(&signer[..8]));
        Self { dir: home.path().join(DIRECTORY).join(name), console }
    }

    /// Finds an operation by id in all signers' journals. The [`Entry`] is `None` while another
    /// command has its file locked.
    pub fn find(
        home: &Home,
        id: &str,
        console: &Arc<dyn Console>,
    ) -> Option<(Self, Signed, Option<Entry>)> {
        list(&home.path().join(DIRECTORY)).into_iter().find_map(|dir| {
            let journal = Self { dir, console: Arc::clone(console) };
            let path = journal.files().into_iter().find(|path| stem(path).ends_with(id))?;
            let signed = journal.read(&path)?;
            let entry = journal.acquire(&path);
            Some((journal, signed, entry))
        })
    }

    /// Locks out the signer's other commands until the result is dropped. Returns `None` if the
    /// home directory is read-only; the node still rejects duplicate nonces.
    pub fn lock(&self) -> Result<Option<File>, Failure> {
        let created = files::create_private_dir(&self.dir).ok();
        let Some(file) = created.and_then(|()| File::create(self.dir.join("lock")).ok()) else {
            return Ok(None);
        };
        let began = Instant::now();
        while matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
            if began.elapsed() > LOCK_WAIT {
                let message = format!("another command has locked {}", self.dir.display());
                return Err(Failure::environment(Code::SIGNER_BUSY, message));
            }
            pause(LOCK_PAUSE);
        }
        Ok(Some(file))
    }

    /// Returns whether a command has left an operation whose outcome it has not reported.
    pub fn has_open(&self) -> bool {
        self.files().iter().any(|path| has_state(path, OPEN))
    }

    pub(crate) fn contains(&self, signed: &Signed) -> bool {
        [OPEN, SENT].iter().any(|state| self.path(signed, state).exists())
    }

    /// Writes an operation before it is sent. Warns and returns nothing if that fails.
    pub fn record(&self, signed: &Signed) -> Option<Entry> {
        let files = self.files();
        for oldest in &files[..files.len().saturating_sub(FILES_MAX - 1)] {
            if let Some(entry) = self.acquire(oldest) {
                entry.remove();
            }
        }
        let path = self.path(signed, OPEN);
        if let Err(error) =
            files::write_atomic(&path, &signed.to_json().ok()?, Access::Private, false)
        {
            self.console.note(&format!(
                "Warning: {error}. If this command is interrupted, repeat it only with --nonce {}.",
                signed.op.nonce
            ));
            return None;
        }
        self.acquire(&path)
    }

    /// Takes over the first matching operation whose command ended without knowing the outcome.
    pub fn adopt(
        &self,
        matches: impl Fn(&Signed) -> bool,
    ) -> Result<Option<(Signed, Entry)>, Failure> {
        if !self.dir.exists() {
            return Ok(None);
        }
        let _lock = self.lock()?;
        Ok(self.files().into_iter().filter(|path| has_state(path, OPEN)).find_map(|path| {
            let signed = self.read(&path).filter(&matches)?;
            Some((signed, self.acquire(&path)?))
        }))
    }

    /// Returns the operations that use this nonce and that a command is waiting for or has reported
    /// as sent.
    pub(crate) fn in_flight(&self, nonce: u64) -> Vec<Signed> {
        let mut found = self.with_nonce(nonce);
        found.retain(|signed| signed.op.operation.as_link().is_none());
        found
    }

    /// Returns the link operations in flight. Links all carry nonce 0 without consuming it.
    pub fn links_in_flight(&self) -> Vec<Signed> {
        let mut found = self.with_nonce(0);
        found.retain(|signed| signed.op.operation.as_link().is_some());
        found
    }

    fn with_nonce(&self, nonce: u64) -> Vec<Signed> {
        let prefix = format!("{nonce:020}-");
        let files = self.files().into_iter().filter(|path| stem(path).starts_with(&prefix));
        let wanted = files.filter(|path| has_state(path, SENT) || self.acquire(path).is_none());
        wanted.filter_map(|path| self.read(&path)).collect()
    }

    fn acquire(&self, path: &Path) -> Option<Entry> {
        let file = File::open(path).ok()?;
        // Check existence after locking, because the previous owner removes or renames the file
        // before unlocking.
        let is_ours = file.try_lock().is_ok() && path.exists();
        is_ours.then(|| Entry {
            path: path.into(),
            _lock: file,
            console: Arc::clone(&self.console),
        })
    }

    fn read(&self, path: &Path) -> Option<Signed> {
        let signed = Signed::from_json(&files::read_bytes(path, FILE_BYTES_MAX).ok()?);
        if signed.is_none() {
            self.console.note(&format!("Warning: ignoring the damaged file {}", path.display()));
        }
        signed
    }

    fn path(&self, signed: &Signed, state: &str) -> PathBuf {
        self.dir.join(format!("{:020}-{}.{state}", signed.op.nonce, signed.id()))
    }

    /// Lists the journal's files in nonce order.
    fn files(&self) -> Vec<PathBuf> {
        list(&self.dir)
            .into_iter()
            .filter(|path| has_state(path, OPEN) || has_state(path, SENT))
            .collect()
    }
}

impl Entry {
    /// Deletes the entry, once the outcome has been reported.
    pub fn remove(self) {
        self.sync_or_warn(fs::remove_file(&self.path));
    }

    /// Marks the entry as sent, once a node's acceptance has been reported.
    pub(crate) fn mark_sent(self) {
        self.sync_or_warn(fs::rename(&self.path, self.path.with_extension(SENT)));
    }

    fn sync_or_warn(&self, changed: std::io::Result<()>) {
        // Sync the directory: if a crash undid the change, the next identical command would be
        // treated as a retry.
        let synced = changed.and_then(|()| File::open(self.path.with_file_name(""))?.sync_all());
        if let Err(error) = synced {
            self.console.note(&format!("Warning: cannot update {}: {error}", self.path.display()));
        }
    }
}

fn list(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
    paths.sort();
    paths
}

fn has_state(path: &Path, state: &str) -> bool {
    path.extension().is_some_and(|extension| extension == state)
}

fn stem(path: &Path) -> &str {
    path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default()
}
