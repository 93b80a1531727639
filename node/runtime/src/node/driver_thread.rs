//! The driver thread. It runs the participant, suspends it while the disk is not writable, and then
//! restarts it.
//!
//! ```text
//!            ┌──────────────── running ◄───────────────────────────────┐
//!            │ a write failed: full, over quota, read-only             │ opened as at startup
//!            ▼                                                         │
//!        suspended ── every 2 s: can a file be written and synced? ──► reopening
//!        signs nothing, reads are answered                             store closed, files rewritten
//! ```
//! Any other failure stops the node: see `docs/spec/storage.md`, section 7.
//!
//! A [snapshot sync](crate::history::returning) also reopens the store, but without a suspension.
//! Reopening completes the snapshot sync, as it would after a crash.
//!
//! # While the disk takes no writes
//!
//! 1. The node deletes `ballast`, closes the store and reopens it for reading in the freed space.
//!    This is necessary because sled refuses some reads after one of its writes has failed. On a
//!    read-only medium reopening is impossible, so the node keeps reading through the old handles,
//!    and the API returns 503 for whatever sled refuses.
//! 2. Every 2 s the node tries to write and sync a test file. Its size is 8 MiB plus the sizes of
//!    the ballast and of the files to be rewritten.
//! 3. Once that succeeds, the node closes the store. It copies the watermark, the agreement logs,
//!    and the last segment and results file to new files, syncs them and renames them. Another sync
//!    of the same files would not write pages that a failed sync left marked clean. `state/` is not
//!    copied, because it can be rebuilt from the log.
//! 4. The store is opened as at start-up.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use ganglion_p2p as p2p;
use ganglion_persist::restart::{self, RestartError, Who};
use ganglion_persist::snapshots::Checkpoint;
use ganglion_persist::snapshots::join::{Jump, adopt};
use ganglion_storage::{OpenError, Repair, Store, StoreError};
use ganglion_subnet::close::SigningState;
use ganglion_subnet::runner::Stopped;
use ganglion_subnet::{Input, Participant};
use ganglion_types::refused::NOT_SERVED;
use ganglion_types::{Hotkey, Manifest, SubnetId, proto};

use super::{
    NodeError, OpenedStore, Restored, open_store, open_to_sign, restore_participant, show_forks,
    stopped,
};
use crate::driver::host::{NodeHost, Parts, Rest};
use crate::driver::signatures::CheckedEpochs;
use crate::driver::{self, DriverMessage};
use crate::history::returning::{self, PendingJump};
use crate::history::shared_reader::SharedReader;
use crate::metrics;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::node::drive";

/// Interval between checks of whether the disk is writable again.
const PROBE_EVERY: Duration = Duration::from_secs(2);
/// Maximum number of attempts to open the store while readers still hold it open. Each takes
/// 200 ms.
const OPEN_ATTEMPTS: u32 = 50;
/// Minimum interval between warnings that the disk is still not writable.
const LOG_EVERY: Duration = Duration::from_secs(60);

/// The state that the driver thread needs to reopen the store and restart the participant.
pub(super) struct DriverThread {
    pub(super) dir: PathBuf,
    pub(super) manifest: Arc<Manifest>,
    pub(super) me: Hotkey,
    pub(super) identity: Who,
    pub(super) reader: SharedReader,
    pub(super) mailbox: Receiver<driver::Arrived>,
    pub(super) checked: Arc<CheckedEpochs>,
    pub(super) pending_jump: PendingJump,
    pub(super) awaits_guidance: Arc<AtomicBool>,
    pub(super) checkpoint: Option<Checkpoint>,
    pub(super) history_epochs: Option<u64>,
}

/// The outcome of waiting for the disk to become writable.
enum Waited {
    /// The disk is writable again.
    Writable,
    /// The node is asked to stop.
    Stop,
}

/// The outcome of an attempt to resume after a suspension.
enum Reopened {
    Resumed {
        participant: Box<Participant>,
        host: Box<NodeHost>,
    },
    /// The error is transient, and `rest` is returned for another attempt.
    Retry {
        rest: Box<Rest>,
        error: NodeError,
    },
}

impl Reopened {
    fn retry(rest: Rest, error: NodeError) -> Self {
        Self::Retry { rest: Box::new(rest), error }
    }
}

impl DriverThread {
    /// Runs the participant until the node is asked to stop or a fatal error occurs.
    ///
    /// # Errors
    /// Returns the fatal error: a halt, or a store failure other than a disk that rejects writes.
    pub(super) fn run(
        self,
        mut participant: Participant,
        mut host: NodeHost,
    ) -> Result<(), NodeError> {
        loop {
            participant.use_signature_cache(Arc::clone(&self.checked) as _);
            host.writer().keep_history(self.history_epochs);
            let clock = host.clock();
            returning::guard(&mut participant, host.writer().reader(), &self.dir, self.checkpoint)?;
            let (mut ended, mut result) =
                driver::run(participant, host, &self.mailbox, clock, &self.awaits_guidance);
            if result.is_ok() {
                let Some(jump) = self.pending_jump.take() else { return Ok(()) };
                result = self.jump(&mut ended, &jump).map_err(Stopped::Store);
            }

            let suspension = match &result {
                Ok(()) => None,
                Err(Stopped::Store(error)) if error.is_full() => Some(error.to_string()),
                _ => return stopped(result, ended.view()),
            };

            let mut rest = ended.into_rest();
            let mut must_wait = suspension.is_some();
            let mut reading = suspension.and_then(|reason| {
                suspend(&rest, &reason);
                self.open_to_read(&rest.view)
            });
            (participant, host) = loop {
                if std::mem::replace(&mut must_wait, true)
                    && let Waited::Stop = self.wait(&rest)
                {
                    return Ok(());
                }

                drop(reading.take());
                // Reserve the ballast first: the disk may fill up again at once, and reads need
                // some space.
                take_ballast(&self.dir);
                match self.reopen(rest)? {
                    Reopened::Resumed { participant, host } => break (*participant, *host),
                    Reopened::Retry { rest: returned, error } => {
                        tracing::warn!(target: LOG, %error, "cannot reopen the store yet");
                        rest = *returned;
                        // If readers still lock the old store, admit no new ones, or the lock might
                        // never be released.
                        if !matches!(error, NodeError::Open(OpenError::Locked { .. })) {
                            if rest.view.read(|view| view.storage.is_none()) {
                                suspend(&rest, &error.to_string());
                            }
                            reading = self.open_to_read(&rest.view);
                        }
                    }
                }
            };
        }
    }

    /// Makes the store continue from a fetched snapshot, and clears the view's data on earlier
    /// epochs.
    fn jump(&self, host: &mut NodeHost, jump: &Jump) -> Result<(), StoreError> {
        self.reader.close();
        host.view().set_signing(false, SigningState::Starting);
        host.view().update(|view| {
            // Count this as a suspension, so that the new participant does not receive results of
            // the old participant's jobs.
            view.suspensions = view.suspensions.saturating_add(1);
            view.deadline = None;
            view.round = None;
            view.result = None;
            view.recent.clear();
        });
        let Jump { fetched, trusted, confirmations, .. } = jump;
        if adopt(host.writer(), jump)? {
            let epoch = fetched.0.cut.epoch;
            let cut = fetched.0.cut.id();
            tracing::info!(target: returning::LOG, %epoch, %cut, %trusted, confirmations, "continuing from a snapshot");
        }
        Ok(())
    }

    /// Reopens the store for reading. After a failed write, sled refuses any read that would
    /// rewrite a page. Reopening needs a little disk space, which deleting the ballast file frees.
    /// If that is not possible, as on a read-only medium, the existing reader is kept.
    fn open_to_read(&self, view: &View) -> Option<Store> {
        let freed_space = Repair::drop_ballast(&self.dir).unwrap_or(false);
        if !freed_space && self.reader.reader().is_some() {
            return None;
        }

        self.reader.close();
        for _ in 0..OPEN_ATTEMPTS {
            view.turn();
            match open_store(&self.dir, &self.manifest.subnet_id(), &self.me) {
                Ok(OpenedStore { store, .. }) => {
                    self.reader.open(store.reader().clone());
                    return Some(store);
                }
                // A reader still holds the old store open.
                Err(NodeError::Open(OpenError::Locked { .. })) => {}
                Err(error) => {
                    tracing::warn!(target: LOG, %error, "the store cannot be read until the disk is writable");
                    return None;
                }
            }
        }
        None
    }

    /// Waits until a file can be written, for at least `PROBE_EVERY`. Messages that arrive
    /// meanwhile are refused or dropped.
    fn wait(&self, rest: &Rest) -> Waited {
        let mut tried = Instant::now();
        let mut logged = Instant::now();
        loop {
            rest.view.turn();
            match self
                .mailbox
                .recv_timeout(Duration::from_millis(200))
                .map(|arrived| arrived.message)
            {
                // This stop message requests a snapshot sync. Discard the snapshot; the search
                // is repeated once the node has resumed.
                Ok(DriverMessage::Stop) if self.pending_jump.take().is_some() => {}
                Ok(DriverMessage::Stop) | Err(RecvTimeoutError::Disconnected) => {
                    return Waited::Stop;
                }
                Ok(message) => decline(rest, message),
                Err(RecvTimeoutError::Timeout) => {}
            }

            if tried.elapsed() < PROBE_EVERY {
                continue;
            }
            tried = Instant::now();
            match Repair::probe(&self.dir) {
                Ok(()) => return Waited::Writable,
                Err(error) if logged.elapsed() >= LOG_EVERY => {
                    logged = Instant::now();
                    tracing::warn!(target: LOG, %error, "the disk is still not writable: signing remains suspended");
                }
                Err(_) => {}
            }
        }
    }

    /// Opens the store and restores the participant as at startup. A returned error is fatal.
    fn reopen(&self, rest: Rest) -> Result<Reopened, NodeError> {
        self.reader.close();
        let opened = open_renewed(&self.dir, &self.manifest.subnet_id(), &self.me);
        let OpenedStore { mut store, recovered, .. } = match opened {
            Ok(opened) => opened,
            Err(error) if is_transient(&error) => return Ok(Reopened::retry(rest, error)),
            Err(error) => return Err(error),
        };

        let state = match restart::recover(&mut store, &recovered, &self.manifest) {
            Ok(state) => state,
            Err(RestartError::Store(error)) if error.is_full() => {
                return Ok(Reopened::retry(rest, error.into()));
            }
            Err(error) => return Err(error.into()),
        };

        let restored = restore_participant(
            &store,
            recovered,
            state.clone(),
            &self.manifest,
            self.identity.clone(),
        );
        let Restored { participant, forks } = match restored {
            Err(error) if is_transient(&error) => return Ok(Reopened::retry(rest, error)),
            other => other?,
        };

        let reader = store.reader().clone();
        show_forks(&rest.view, forks);
        let was_suspended = rest.view.read(|view| view.storage.is_some());
        // Publish the reader before the state, because the tasks that a new epoch wakes need it.
        self.reader.open(reader);
        rest.view.update(|view| {
            view.state = Arc::new(state);
            view.storage = None;
            view.stranded = None;
            view.behind = None;
            view.following = None;
        });
        metrics::suspended(false);

        // Wait for a fresh peer list. The current one may omit a peer whose connect event was
        // dropped during the suspension.
        rest.runtime.block_on(rest.network.peers_changed());
        let connected: Vec<_> =
            rest.network.peers().into_iter().filter(|peer| peer.connected).collect();
        let mut host = NodeHost::new(Parts { store, rest });
        for peer in connected {
            host.push(Input::Connected(peer.hotkey));
        }
        if was_suspended {
            tracing::info!(target: LOG, "the disk is writable again and the store is open: resuming");
        }
        Ok(Reopened::Resumed { participant: Box::new(participant), host: Box::new(host) })
    }
}

/// Rewrites the files that a failed write may have left unsynced, then opens the store with the
/// startup checks. Its slashing-protection data may have been exported while it was closed.
fn open_renewed(dir: &Path, subnet: &SubnetId, me: &Hotkey) -> Result<OpenedStore, NodeError> {
    Repair::open(dir, *subnet.as_bytes())?.renew()?;
    open_to_sign(dir, subnet, me)
}

/// Reserves disk space in a ballast file. Without it, a full disk would also prevent reads.
pub(super) fn take_ballast(dir: &Path) {
    if let Err(error) = Repair::take_ballast(dir) {
        tracing::warn!(target: LOG, %error, "cannot reserve space for reading on a full disk");
    }
}

/// Returns whether `error` is transient: a reader in this process still locks the store, or the
/// disk rejects writes again.
fn is_transient(error: &NodeError) -> bool {
    match error {
        NodeError::Open(OpenError::Locked { pid, .. }) => *pid == Some(std::process::id()),
        NodeError::Open(OpenError::Io { source, .. }) => {
            ganglion_storage::files::disk::takes_no_writes(source)
        }
        NodeError::Store(error) | NodeError::Restart(RestartError::Store(error)) => error.is_full(),
        _ => false,
    }
}

fn suspend(rest: &Rest, reason: &str) {
    tracing::error!(
        target: LOG, reason,
        "the disk rejects writes: signing is suspended until it is writable; reads are still served"
    );
    metrics::suspended(true);
    rest.view.set_signing(false, SigningState::Suspended);
    rest.view.update(|view| {
        view.storage = Some(reason.to_owned());
        view.suspensions = view.suspensions.saturating_add(1);
        view.deadline = None;
        view.round = None;
    });
}

/// Handles a message during a suspension: refuses requests and submissions, and ignores everything
/// else.
fn decline(rest: &Rest, message: DriverMessage) {
    match message {
        DriverMessage::Gossip { token, .. } => rest.network.verdict(token, p2p::Verdict::Ignore),
        DriverMessage::Request { token, .. } => {
            let reason = "the disk takes no writes".into();
            let refused = proto::Refused { code: NOT_SERVED, reason };
            let response = proto::response::Response::Refused(refused);
            rest.network.respond(token, proto::Response { response: Some(response) });
        }
        DriverMessage::Submit { reply, .. } => {
            // The submitter may have stopped waiting.
            let _ = reply.send(Err("this node's disk is temporarily not writable".into()));
        }
        DriverMessage::Input(_) | DriverMessage::Response { .. } | DriverMessage::Stop => {}
    }
}

#[cfg(test)]
mod tests {
    use crate::fixture::genesis;
    use ganglion_config::keys::KeyPair;
    use ganglion_storage::SigningHistory;
    use ganglion_subnet::Behaviour;

    use super::*;
    use crate::node::parts;

    /// An attempt to resume closes the existing reader, and can then fail because it needs more
    /// disk space than reading does.
    #[test]
    fn a_store_stays_readable_after_a_failed_attempt_to_resume() {
        let dir = tempfile::tempdir().unwrap();
        let state = genesis(true);
        let hotkey = KeyPair::from_seed(&[1; 32]);
        let manifest = Arc::clone(state.manifest());
        let me = hotkey.hotkey();
        let subnet = *manifest.subnet_id().as_bytes();
        Store::init(dir.path(), subnet).unwrap();
        let reader = SharedReader::new(Store::open(dir.path(), subnet).unwrap().0.reader().clone());
        let dir = dir.path().to_owned();
        let identity = parts::identity(&hotkey, Behaviour::Honest);
        let (_driver, mailbox) = crate::driver::Driver::channel();
        let thread = DriverThread {
            pending_jump: PendingJump::default(),
            dir,
            manifest,
            me,
            identity,
            reader: reader.clone(),
            mailbox,
            checked: Arc::default(),
            awaits_guidance: Arc::default(),
            checkpoint: None,
            history_epochs: None,
        };
        let view = View::new(me, state);
        assert!(thread.open_to_read(&view).is_none(), "the disk is full, so the old reader stays");
        reader.close();
        assert!(thread.open_to_read(&view).is_some() && reader.reader().is_some());
    }

    #[test]
    fn slashing_protection_exported_while_the_store_was_closed_stops_the_node() {
        let dir = tempfile::tempdir().unwrap();
        let subnet = SubnetId::new([5; 32]);
        let me = Hotkey::new([1; 32]);
        Store::init(dir.path(), *subnet.as_bytes()).unwrap();
        drop(open_renewed(dir.path(), &subnet, &me).unwrap());
        SigningHistory::open(dir.path(), *subnet.as_bytes(), me.as_bytes())
            .unwrap()
            .retire()
            .unwrap();
        let error = open_renewed(dir.path(), &subnet, &me).unwrap_err();
        assert!(matches!(error, NodeError::Retired) && !is_transient(&error), "{error}");
    }
}
