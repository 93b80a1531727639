//! Turns a parent's data directory into its successor's. Every step can be repeated after an interruption.
//!
//! ```text
//! request    successor.json, then successor.toml     a running node stops when it sees them
//! verify     against the stopped node's own state    if it fails: successor.rejected
//! retire     the parent's slashing-protection data   parent-ID.moving/relaunched-as
//! relocate   the store into parent-ID.moving/        renamed to parent-ID/ once complete
//! begin      a new store, relaunched.json            successor.toml becomes subnet.toml
//! ```
//! `ganglion_storage::files::layout::Part` says which files stay with the node.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access, FileError};
use ganglion_base::{lock_settings, units};
use ganglion_config::manifest;
use ganglion_config::settings::{Config, FILE_NAME, MANIFEST_NAME, Relaunched};
use ganglion_consensus::ledger::{State, SuccessorError};
use ganglion_persist::{is_unproven, waits_for_peer};
use ganglion_runtime::node::NodeError;
use ganglion_storage::files::layout::Part;
use ganglion_storage::{
    OpenError, SigningHistory, Store, StoreError, read_local, relocate_store, write_local,
};
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;
use ganglion_subnet::supplied::{LOCAL_SUPPLIED, Supplied};
use ganglion_types::{Epoch, Manifest, SubnetId};
use serde::{Deserialize, Serialize};

use super::parent::Parent;
use crate::progress::Progress;
use crate::stopped;

const SUCCESSOR: &str = "successor.toml";
const REQUEST: &str = "successor.json";
const REJECTED: &str = "successor.rejected";
/// Marker file in the parent's archived directory. It contains the successor's id.
pub const MARK: &str = "relaunched-as";
const SMALL_BYTES_MAX: u64 = 64 * 1024;

/// An operator's request to switch the node to a successor, stored as `successor.json`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Request {
    /// The successor's id. A manifest without a request for it is ignored.
    pub subnet: String,
    /// Whether to move even if the node's last cut is not the one that the successor continues.
    pub unverified: bool,
    /// Whether only an invitation vouches for the successor.
    #[serde(default)]
    pub is_untrusted: bool,
    /// Addresses to dial before those of the parent's peers.
    pub peers: Vec<String>,
}

impl Request {
    fn read(dir: &Path) -> Option<Self> {
        let text = files::read_text(&dir.join(REQUEST), SMALL_BYTES_MAX).ok()?;
        if !dir.join(SUCCESSOR).exists() {
            return None;
        }
        serde_json::from_str(&text).ok()
    }

    /// Stores the request and the successor's manifest in `dir`, and forgets an earlier rejection.
    pub fn write(&self, dir: &Path, successor: &Manifest) -> Result<(), Failure> {
        let _lock = lock_settings(dir)?;
        remove(&dir.join(REJECTED))?;
        write(&dir.join(SUCCESSOR), &manifest::render(successor))?;
        write(&dir.join(REQUEST), &serde_json::json!(self).to_string())
    }

    /// Checks a successor against the parent's state. Returns `false` if the cuts differ but
    /// `unverified` allows that.
    pub fn verify(&self, parent: &State, successor: &Manifest) -> Result<bool, Failure> {
        match parent.check_successor(successor) {
            Ok(()) => Ok(true),
            Err(SuccessorError::OtherEpoch { .. } | SuccessorError::OtherCut { .. })
                if self.unverified =>
            {
                // Still check that the successor can start, because leaving the parent is
                // irreversible.
                let broken = State::genesis(Arc::new(successor.clone())).err().unwrap_or_default();
                if broken.is_empty() {
                    return Ok(false);
                }
                let broken = broken
                    .iter()
                    .map(|violation| format!("{} {}", violation.field, violation.rule));
                Err(super::mismatch(&SuccessorError::Differs(broken.collect())))
            }
            Err(error) => Err(super::mismatch(&error)),
        }
    }
}

fn is_requested(dir: &Path) -> bool {
    Request::read(dir).is_some()
}

/// Waits until a switch request appears in the data directory.
pub async fn requested(dir: &Path) {
    let dir = dir.to_owned();
    // In a task, so that each check does not wake the main thread too.
    let checks = tokio::spawn(async move {
        while !is_requested(&dir) {
            ganglion_p2p::idle_pause().await;
        }
    });
    if checks.await.is_err() {
        std::future::pending().await
    }
}

fn withdraw(dir: &Path) -> Result<(), Failure> {
    remove(&dir.join(REQUEST))
}

/// Returns the reason why the last switch request was rejected, if any.
pub fn rejection(dir: &Path) -> Option<String> {
    files::read_text(&dir.join(REJECTED), SMALL_BYTES_MAX).ok()
}

/// Returns the directory that archives a parent subnet's data.
pub fn parent_dir(dir: &Path, parent: &SubnetId) -> PathBuf {
    ganglion_storage::files::layout::parent_dir(dir, parent.as_bytes())
}

/// Fails if `dir` is a parent subnet's archived directory, which must not be run.
pub fn refuse_parent(dir: &Path) -> Result<(), Failure> {
    let Ok(successor) = files::read_text(&dir.join(MARK), SMALL_BYTES_MAX) else { return Ok(()) };
    let message =
        format!("cannot start: this node has moved to the successor {}", successor.trim());
    Err(Failure::environment(Code::RELAUNCHED, message))
}

/// Completes any pending switch, and returns the node's settings afterwards.
pub fn before_run(
    resolve: impl Fn() -> Result<Config, Failure>,
    progress: &mut dyn Progress,
) -> Result<Config, Failure> {
    let config = resolve()?;
    refuse_parent(&config.data_dir)?;
    if !is_requested(&config.data_dir) {
        return Ok(config);
    }
    match complete(&config, progress) {
        // The request was rejected, so the node goes on with the parent.
        Err(failure) if !is_requested(&config.data_dir) => progress.note(&failure.render()),
        moved => moved?,
    }
    resolve()
}

/// Executes the pending switch request of a stopped node, if any. A request that fails verification
/// is withdrawn, and the node stays on the parent subnet.
pub fn complete(config: &Config, progress: &mut dyn Progress) -> Result<(), Failure> {
    let dir = &config.data_dir;
    let _lock = is_requested(dir).then(|| lock_settings(dir)).transpose()?;
    let Some(request) = Request::read(dir) else { return Ok(()) };
    let successor = super::load(&dir.join(SUCCESSOR))?;
    let parent = successor.succession().map_or_default(|succession| succession.subnet);
    let archived = parent_dir(dir, &parent);
    let moving = archived.with_extension("moving");
    if !archived.exists() {
        if !moving.join(MARK).exists() {
            leave_parent(config, &request, &successor, &moving, progress)?;
        }
        relocate_store(dir, &moving).map_err(NodeError::from)?;
        rename(&moving, &archived)?;
    }
    match Store::init(dir, *successor.subnet_id().as_bytes()) {
        Ok(()) | Err(OpenError::AlreadyInitialised { .. }) => {}
        Err(error) => return Err(NodeError::from(error).into()),
    }
    carry_weights(config, &archived, &successor)?;
    carry_wait(config, &archived, &parent, &successor, progress).map_err(NodeError::from)?;
    if request.is_untrusted {
        withhold(dir, &archived)?;
    }
    rename(&dir.join(SUCCESSOR), &dir.join(MANIFEST_NAME))?;
    withdraw(dir)
}

/// Makes a restored node wait, because its lost disk may have made the same move and signed on. A
/// peer that stayed with the parent cannot rule that out.
fn carry_wait(
    config: &Config,
    archived: &Path,
    parent: &SubnetId,
    successor: &Manifest,
    progress: &mut dyn Progress,
) -> Result<(), StoreError> {
    let parent = *parent.as_bytes();
    if waits_for_peer(archived, parent)?
        || (config.waits_if_empty() && is_unproven(archived, parent)?)
    {
        let subnet = *successor.subnet_id().as_bytes();
        write_local(&config.data_dir, subnet, LOCAL_RESTORED, &Doubt::Restored.to_bytes())?;
        progress.note(
            "This node cannot know how far its key has signed, so a validator waits for a \
             peer. If the successor has no epochs anywhere, run `ganglion keys history resume`.",
        );
    }
    Ok(())
}

/// Leaves the consent and the entries with the parent, since anybody can write a successor.
fn withhold(dir: &Path, archived: &Path) -> Result<(), Failure> {
    for name in Part::entrusted().filter(|name| dir.join(name).exists()) {
        rename(&dir.join(name), &archived.join(name.replace('/', "-")))?;
    }
    Ok(())
}

/// Copies the vector from `set-weights` to the successor for its remaining validity, so that miners
/// earn until the next one is set.
fn carry_weights(config: &Config, archived: &Path, successor: &Manifest) -> Result<(), Failure> {
    let Some(parent) = successor.succession() else { return Ok(()) };
    let stored =
        read_local(archived, *parent.subnet.as_bytes(), LOCAL_SUPPLIED).map_err(NodeError::from)?;
    let Some(mut vector) = stored.as_deref().and_then(Supplied::from_bytes) else { return Ok(()) };
    vector.since = Epoch::GENESIS.next();
    vector.valid_until = Epoch::new(vector.valid_until.get().saturating_sub(parent.epoch.get()));
    let subnet = *successor.subnet_id().as_bytes();
    Ok(write_local(&config.data_dir, subnet, LOCAL_SUPPLIED, &vector.to_bytes())
        .map_err(NodeError::from)?)
}

/// Checks the successor, ends signing for the parent, and prepares the directory for its data.
fn leave_parent(
    config: &Config,
    request: &Request,
    successor: &Manifest,
    moving: &Path,
    progress: &mut dyn Progress,
) -> Result<(), Failure> {
    let dir = &config.data_dir;
    let manifest = Arc::new(manifest::load(&config.manifest)?);
    let parent = Parent::open(dir, &manifest, progress)?;
    let checked = if request.subnet == successor.subnet_id().to_hex() {
        request.verify(&parent.state, successor)
    } else {
        Err(Failure::check(Code::SUCCESSOR_MOVE, format!("{SUCCESSOR} was replaced")))
    };
    if let Err(failure) = checked {
        write(&dir.join(REJECTED), &failure.render())?;
        withdraw(dir)?;
        return Err(failure);
    }

    let subnet = manifest.subnet_id();
    let hotkey = stopped::hotkey(config)?;
    files::create_private_dir(moving)?;
    write(&moving.join(MANIFEST_NAME), &manifest::render(&manifest))?;
    write(&moving.join(FILE_NAME), "# The data of a subnet that was relaunched.\n")?;
    SigningHistory::open(dir, *subnet.as_bytes(), hotkey.as_bytes())
        .and_then(|mut history| history.retire())
        .map_err(NodeError::from)?;

    let mut record = Relaunched::read(dir).unwrap_or_default();
    record.at_ms = units::now_ms();
    record.parents.push(subnet.to_hex());
    record.checkpoints.extend(config.checkpoint.map(|checkpoint| checkpoint.to_string()));
    record.peers = request.peers.iter().cloned().chain(addresses(parent, successor)).collect();
    // Once `relaunched.json` exists, the settings point to `subnet.toml` in the data directory.
    // That file must contain the parent's manifest until the final rename.
    write(&dir.join(MANIFEST_NAME), &manifest::render(&manifest))?;
    record.write(dir)?;
    write(&moving.join(MARK), &format!("{}\n", successor.subnet_id()))
}

/// Extracts dial addresses from the stored peer records, whose signatures are valid only for the
/// parent. Every peer's first address precedes any second one, and peers with more stake come
/// first.
fn addresses(parent: Parent, successor: &Manifest) -> Vec<String> {
    let without = successor.succession().map_or(&[][..], |succession| &succession.without);
    let Parent { state, mut peers, .. } = parent;
    peers.retain(|peer| !without.contains(&peer.signer));
    peers.sort_by_key(|peer| {
        let member = state.uid_of(&peer.signer).and_then(|uid| state.participant(uid));
        std::cmp::Reverse(member.map(|participant| participant.stake))
    });

    let mut all = Vec::new();
    for peer in &peers {
        let Some(id) = ganglion_p2p::peer_id(&peer.signer) else { continue };
        for (rank, address) in peer.addresses.iter().enumerate() {
            let suffix = if address.ends_with(&id) { String::new() } else { format!("/p2p/{id}") };
            all.push((rank, format!("{address}{suffix}")));
        }
    }
    all.sort_by_key(|(rank, _)| *rank);
    all.into_iter().map(|(_, address)| address).collect()
}

fn write(path: &Path, text: &str) -> Result<(), Failure> {
    Ok(files::write_atomic(path, text.as_bytes(), Access::Shared, true)?)
}

fn rename(from: &Path, to: &Path) -> Result<(), Failure> {
    let sync = || to.parent().map_or(Ok(()), |dir| fs::File::open(dir)?.sync_all());
    let failed = |source| FileError::Io { verb: "move", path: from.into(), source };
    Ok(fs::rename(from, to).and_then(|()| sync()).map_err(failed)?)
}

fn remove(path: &Path) -> Result<(), Failure> {
    match fs::remove_file(path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(FileError::Io { verb: "remove", path: path.into(), source }.into())
        }
        _ => Ok(()),
    }
}

/// Replaces this process with a new run of the same command, which completes the move.
pub fn restart() -> Failure {
    use std::os::unix::process::CommandExt as _;
    let mut words = std::env::args_os();
    let name = words.next().unwrap_or_default();
    // The executable may have been replaced since this process started.
    let program = std::env::current_exe().ok().filter(|path| path.exists());
    let program = program.unwrap_or_else(|| name.clone().into());
    let error = std::process::Command::new(program).arg0(name).args(words).exec();
    let message = format!("cannot restart the node: {error}");
    Failure::environment(Code::SUCCESSOR_MOVE, message)
}
