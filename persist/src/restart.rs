//! Recovers the state and the previous process's records before the participant starts.
//!
//! ```text
//! Store::open ─► recover ─► participant_past, known_forks, last_decided ─► Participant::new
//!                   └ state ◄─ rows ◄─ genesis, or a snapshot; then every certified epoch that is not applied
//! ```
//!
//! The participant starts the agreement log of the open height itself, once it may sign there.

use std::collections::BTreeMap;
use std::sync::Arc;

use ed25519_dalek::SigningKey;
use ganglion_consensus::ledger::{State, StateError, Table, execute};
use ganglion_consensus::proof;
use ganglion_storage::signing::agreement_log::Entry;
use ganglion_storage::{
    FORK_BYTES_MAX, Logged, Reader, Recovered as Found, SigningStatus, StateChange, Store,
    StoreError,
};
use ganglion_subnet::divergence::Decided;
use ganglion_subnet::participant::LOCAL_MARKS;
use ganglion_subnet::{Behaviour, Commit, Config, LOCAL_ANSWERS, Participant, Recovered};
use ganglion_types::{
    Canonical as _, Certificate, CommitteeMembers, Cut, CutId, DecodeError, Digest, Epoch,
    EpochBundle, Fork, Manifest, inject, limits, proto,
};
use prost::Message as _;

use crate::snapshots;
use crate::store_writer::{committee_of, epoch_commit};

/// Rows read from the store at once.
const PAGE: usize = 1_000;

/// Why a node cannot restart from its stored state.
#[derive(Debug, thiserror::Error)]
pub enum RestartError {
    /// A store operation failed.
    #[error("{0}")]
    Store(#[from] StoreError),
    /// The stored rows do not form a valid ledger state.
    #[error("the store does not contain a valid state of this subnet: {0}")]
    State(#[from] StateError),
    /// The manifest is invalid, so no genesis state can be derived from it.
    #[error("invalid manifest: {0}")]
    Manifest(String),
    /// A stored epoch cannot be decoded.
    #[error("epoch {epoch} in the store cannot be read: {source}")]
    Stored {
        /// The epoch.
        epoch: u64,
        /// The decoding error.
        source: DecodeError,
    },
    /// The state computed or stored for an epoch does not match its certified cut.
    #[error(
        "executing epoch {epoch} from the store gives a result that differs from the certified one"
    )]
    Diverged {
        /// The epoch.
        epoch: u64,
    },
    /// The tables must be rebuilt, but the log lacks early items and no valid snapshot covers them.
    #[error("the database is lost, and no local snapshot can replace it")]
    NoSnapshot,
    /// The state has no valid committee, which the ledger never produces.
    #[error("the state has no committee")]
    NoCommittee,
}

/// Loads the stored state, rebuilding it if the tables are empty, and applies any remaining
/// certified epochs or the file of an unfinished snapshot sync.
///
/// # Errors
/// See [`RestartError`].
///
/// # Examples
/// ```
/// use std::{error::Error, path::Path, sync::Arc};
///
/// use ganglion_consensus::ledger::State;
/// use ganglion_persist::restart;
/// use ganglion_storage::Store;
/// use ganglion_types::Manifest;
///
/// /// Loads the ledger from the data directory of a stopped node.
/// fn load(dir: &Path, manifest: &Arc<Manifest>) -> Result<State, Box<dyn Error>> {
///     let (mut store, recovered) = Store::open(dir, *manifest.subnet_id().as_bytes())?;
///     Ok(restart::recover(&mut store, &recovered, manifest)?)
/// }
/// ```
pub fn recover(
    store: &mut Store,
    found: &Found,
    manifest: &Arc<Manifest>,
) -> Result<State, RestartError> {
    let genesis = State::genesis(Arc::clone(manifest)).map_err(|violations| {
        let rules =
            violations.iter().map(|violation| format!("{} {}", violation.field, violation.rule));
        RestartError::Manifest(rules.collect::<Vec<_>>().join("; "))
    })?;

    if let Some(epoch) = store.reader().unfinished_jump()? {
        let loaded = logged_snapshot(store.reader(), manifest, epoch)?;
        let loaded = loaded.ok_or(RestartError::NoSnapshot)?;
        store.commit_snapshot(snapshots::commit_of(&loaded))?;
        return Ok(loaded.state);
    }

    let mut state = match found.applied {
        // The log lacks the first epochs' items: this node joined from a snapshot or has pruned
        // them.
        None if store.reader().complete_from().is_some_and(|from| from > 1) => {
            rebuild(store, &genesis)?
        }
        None => {
            let rows = genesis.rows().into_iter().map(|((table, key), value)| StateChange {
                table,
                key,
                value: Some(value),
            });
            let cut = genesis.genesis_cut().map_or_default(|cut| cut.to_bytes());
            store.commit_genesis(cut, rows.collect())?;
            genesis
        }
        Some(0) => genesis,
        Some(applied) => stored_state(store.reader(), manifest, applied)?,
    };

    // Apply the epochs that reached the certificate log but not the tables.
    let last = found.certified.unwrap_or(0);
    for epoch in state.next_epoch().get()..=last {
        state = apply(store, &state, epoch)?;
    }
    Ok(state)
}

/// Rebuilds the tables from the oldest valid snapshot after which the log has all items, so that as
/// many damaged results as possible are recomputed. Earlier epochs keep their intact results.
fn rebuild(store: &mut Store, genesis: &State) -> Result<State, RestartError> {
    let reader = store.reader().clone();
    let (first, _) = reader.certified().ok_or(RestartError::NoSnapshot)?;
    let from = reader.complete_from().ok_or(RestartError::NoSnapshot)?;
    for epoch in reader.snapshots().epochs()? {
        if epoch.saturating_add(1) < from {
            continue;
        }
        let Some(loaded) = logged_snapshot(&reader, genesis.manifest(), epoch)? else { continue };

        if first == 1 {
            let cut = genesis.genesis_cut().map_or_default(|cut| cut.to_bytes());
            store.restore_cut(0, cut, Vec::new(), None)?;
        }
        for epoch in first..=epoch {
            restore_cut(store, &reader, epoch)?;
        }

        store.commit_snapshot(snapshots::commit_of(&loaded))?;
        tracing::info!(epoch, "rebuilt from a snapshot");
        return Ok(loaded.state);
    }
    Err(RestartError::NoSnapshot)
}

/// The local snapshot of an epoch, if it is valid and the log has its cut.
pub(crate) fn logged_snapshot(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    epoch: u64,
) -> Result<Option<snapshots::Loaded>, StoreError> {
    let Some(certified) = reader.logged(epoch)?.as_ref().and_then(snapshots::cut_of) else {
        return Ok(None);
    };
    let Some(parts) = reader.snapshots().parts(epoch)? else { return Ok(None) };
    let loaded = snapshots::load(&parts, manifest).ok();
    let loaded = loaded.filter(|loaded| loaded.cut.id() == certified.id());
    if loaded.is_none() {
        tracing::warn!(epoch, "a local snapshot is invalid");
    }
    Ok(loaded)
}

fn restore_cut(store: &mut Store, reader: &Reader, epoch: u64) -> Result<(), RestartError> {
    let (cut, certificate, committee) = match reader.logged(epoch)? {
        Some(Logged::Cut(bytes)) => {
            let read = proto::CertifiedCut::decode(bytes.as_slice()).unwrap_or_default();
            (read.cut, read.certificate, read.committee)
        }
        Some(Logged::Whole(bytes)) => {
            let read = proto::EpochBundle::decode(bytes.as_slice()).unwrap_or_default();
            (read.cut, read.certificate, None)
        }
        None => return Ok(()),
    };

    let (Some(cut), Some(certificate)) = (cut, certificate) else {
        let source = DecodeError::field("cut", "is missing");
        return Err(RestartError::Stored { epoch, source });
    };
    let committee = committee.map(|committee| committee.encode_to_vec());
    store.restore_cut(epoch, cut.encode_to_vec(), certificate.encode_to_vec(), committee)?;
    Ok(())
}

/// Whether the store has no certified epoch, so that it can still start from a snapshot. It may
/// contain genesis, which a node writes at its first start.
#[must_use]
pub fn is_fresh(found: &Found) -> bool {
    found.applied.is_none_or(|applied| applied == 0) && found.certified.is_none()
}

/// Loads the state from the tables and verifies it against the state root in the applied epoch's
/// cut.
///
/// # Errors
/// [`RestartError::Diverged`] if the roots differ, or another error if the store fails or its data
/// cannot be decoded.
pub fn stored_state(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    applied: u64,
) -> Result<State, RestartError> {
    let mut rows = BTreeMap::new();
    for table in Table::ALL {
        let mut after: Option<Vec<u8>> = None;
        loop {
            let page = reader.state_rows(table.number(), after.as_deref(), PAGE)?;
            let Some(last) = page.last() else { break };
            after = Some(last.0.clone());
            rows.extend(page.into_iter().map(|(key, value)| ((table.number(), key), value)));
        }
    }

    let cut = reader.cut(applied)?.unwrap_or_default();
    let cut = Cut::from_bytes(&cut, limits::AGREEMENT_BYTES)
        .map_err(|source| RestartError::Stored { epoch: applied, source })?;
    let state = State::from_rows(Arc::clone(manifest), cut.id(), &rows)?;
    if state.root() == cut.state_root {
        Ok(state)
    } else {
        Err(RestartError::Diverged { epoch: applied })
    }
}

fn apply(store: &mut Store, state: &State, epoch: u64) -> Result<State, RestartError> {
    let bytes = store.reader().bundle(epoch)?.unwrap_or_default();
    let bundle = EpochBundle::from_bytes(&bytes, limits::RPC_BYTES)
        .map_err(|source| RestartError::Stored { epoch, source })?;
    let executed = execute(state, bundle.cut.time, &bundle.items)
        .map_err(|_| RestartError::Diverged { epoch })?;
    if executed.roots.state_root != bundle.cut.state_root {
        return Err(RestartError::Diverged { epoch });
    }

    let id: CutId = bundle.cut.id();
    let result = executed.result.clone();
    let receipts = executed.receipts.clone();
    let weights = executed.weights.clone();
    let next = executed.into_state(id);
    let rows = next.changed_rows(state);
    let state = Arc::new(next.clone());

    crate::eras::keep_complete(store.reader(), &state)?;
    let commit = Commit { bundle, id, rows, result, receipts, weights, state };
    store.commit_epoch(epoch_commit(&commit))?;
    tracing::info!(epoch, "applied from the certificate log");
    Ok(next)
}

/// Collects the data that the participant needs from the previous process: how far it signed, its
/// agreement log, its reserved item numbers and its node-local values.
///
/// # Errors
/// Returns any error from the store.
pub fn participant_past(store: &Store, found: Found) -> Result<Recovered, RestartError> {
    // Prefer the epoch through which the store rejects votes, since the watermark may be an old
    // copy.
    let (signed, entries) = match found.standing {
        SigningStatus::Whole { entries } => {
            (found.watermark.map(|watermark| watermark.epoch), Some(entries))
        }
        SigningStatus::MuteThrough { epoch } => (Some(epoch), None),
        SigningStatus::MuteUnknown => past_without_watermark(store)?,
    };

    let log = entries.map(|entries| entries.into_iter().map(|entry| entry.bytes).collect());
    let sealed = store.reader().local(ganglion_subnet::commit_reveal::LOCAL_SEALED)?;
    inject!(Bug::SealedLost, sealed = None);
    let seq_reserved = found.item_seq_reserved;
    inject!(Bug::NumbersFromZero, seq_reserved = 0);
    Ok(Recovered {
        signed: signed.map(Epoch::new),
        log,
        seq_reserved,
        scores: store.reader().local(ganglion_subnet::participant::LOCAL_SCORES)?,
        sealed,
    })
}

/// The signed epoch and the log to report if the watermark is lost. The participant listens for its
/// key in any case. It replays a log of the open epoch, and is mute through the epoch of any other
/// log that is not yet decided here.
fn past_without_watermark(store: &Store) -> Result<(Option<u64>, Option<Vec<Entry>>), StoreError> {
    let closing = store.applied().map_or(1, |applied| applied.saturating_add(1));
    let logged = store.mute_through().filter(|epoch| *epoch >= closing);
    if logged == Some(closing)
        && let Some(entries) = store.surviving_log(closing)?
    {
        return Ok((None, Some(entries)));
    }
    Ok((logged, None))
}

/// Initialises the store from the snapshot with which a node joined. The snapshot file is written
/// first, because the tables can be rebuilt from it.
///
/// # Errors
/// Returns any error from the store.
pub fn begin_with(
    store: &mut Store,
    loaded: &snapshots::Loaded,
    parts: &[Vec<u8>],
) -> Result<(), RestartError> {
    let snapshots::Loaded { cut, certificate, committee, .. } = loaded;
    let epoch = cut.epoch.get();
    crate::doubt::mark_copied(store)?;
    store.reader().snapshots().write(epoch, parts)?;
    crate::eras::keep_complete(store.reader(), &loaded.state)?;
    if let Some(committee) = committee {
        // Store the committee, so that peers at the previous epoch can verify this cut.
        let committee = proof::members_of(committee).to_bytes();
        store.restore_cut(epoch, cut.to_bytes(), certificate.to_bytes(), Some(committee))?;
    }
    store.commit_snapshot(snapshots::commit_of(loaded))?;
    Ok(())
}

/// An epoch with two certified cuts, and the proof unless it is damaged.
pub type KnownFork = (Epoch, Option<Fork>);

/// Reads the epochs known to have two certified cuts.
///
/// # Errors
/// Returns any error from the store.
pub fn known_forks(store: &Store) -> Result<Vec<KnownFork>, RestartError> {
    let forks = store.forks()?.into_iter().map(|(epoch, proof)| {
        let fork = proof.and_then(|bytes| Fork::from_bytes(&bytes, FORK_BYTES_MAX).ok());
        (Epoch::new(epoch), fork)
    });
    Ok(forks.collect())
}

/// The last decided epoch with its certificate and committee; `None` if the store cannot provide
/// them without executing epochs.
fn last_decided(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    epoch: Epoch,
) -> Result<Option<Decided>, RestartError> {
    let Some(before) = epoch.get().checked_sub(1) else { return Ok(None) };
    let stored = |source| RestartError::Stored { epoch: epoch.get(), source };
    let cut_of = |epoch: u64| -> Result<Option<Cut>, RestartError> {
        let bytes = reader.cut(epoch)?;
        let cut = bytes.map(|bytes| Cut::from_bytes(&bytes, limits::AGREEMENT_BYTES));
        cut.transpose().map_err(stored)
    };

    // A node that joined from a snapshot lacks the cut before the snapshot's.
    let (Some(cut), Some(previous)) = (cut_of(epoch.get())?, cut_of(before)?) else {
        return Ok(None);
    };
    let root = previous.next_committee_root;
    let certificate = reader.certificate(epoch.get())?.unwrap_or_default();
    let certificate =
        Certificate::from_bytes(&certificate, limits::AGREEMENT_BYTES).map_err(stored)?;

    // Ignore a read error, because a node can start without this committee.
    let committee = match reader.committee_of_epoch(epoch.get()).ok().flatten() {
        Some(bytes) => {
            let members = CommitteeMembers::from_bytes(&bytes, limits::AGREEMENT_BYTES);
            members.ok().and_then(|members| proof::committee_of(&members).ok())
        }
        // The first epoch's committee is not stored, but follows from the manifest.
        None => State::genesis(Arc::clone(manifest)).ok().and_then(|state| committee_of(&state)),
    };
    let committee = committee.filter(|committee| committee.digest() == root);
    Ok(committee.map(|committee| Decided { cut, certificate, committee }))
}

/// The participant's identity and behaviour.
#[derive(Clone, Debug)]
pub struct Who {
    /// The signing key; `None` for a participant that only observes.
    pub key: Option<SigningKey>,
    /// The starting values of the participant's task-seed chains, by index.
    pub seed_chains: Vec<Digest>,
    /// The participant's behaviour, which is always honest outside a testnet.
    pub behaviour: Behaviour,
    /// Whether it waits for its peers if it is a quorum by itself. Only a testnet's need not.
    pub waits_after_restart: bool,
}

/// Reconstructs the participant as it was when the previous process ended.
///
/// # Errors
/// See [`RestartError`].
pub fn participant(
    manifest: &Arc<Manifest>,
    reader: &Reader,
    (state, past): (State, Recovered),
    forks: &[KnownFork],
    who: Who,
) -> Result<Participant, RestartError> {
    let config = Config {
        key: who.key,
        manifest: Arc::clone(manifest),
        seed_chains: who.seed_chains,
        oldest: Epoch::new(snapshots::serve::oldest(reader)),
        behaviour: who.behaviour,
        last: last_decided(reader, manifest, state.epoch())?,
        frozen: !forks.is_empty(),
        forks: forks.iter().filter_map(|(_, fork)| fork.clone()).collect(),
    };
    let mut participant = Participant::new(config, state, past).ok_or(RestartError::NoCommittee)?;
    if !who.waits_after_restart {
        participant.disable_restart_wait();
    }

    if let Some(bytes) = reader.local(ganglion_subnet::supplied::LOCAL_SUPPLIED)? {
        participant.restore_supplied(&bytes);
    }
    if let Some(bytes) = reader.local(LOCAL_ANSWERS)? {
        participant.restore_answers(&bytes);
    }
    for key in LOCAL_MARKS {
        if let Some(value) = reader.local(key)? {
            participant.restore_marks(key, &value);
        }
    }
    Ok(participant)
}
