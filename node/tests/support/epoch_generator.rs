//! Builds the data directory of a long-running node by executing epochs back to back.

use std::path::Path;
use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_persist::{StoreWriter, snapshots};
use ganglion_storage::{StateChange, Store};
use ganglion_subnet::Commit;
use ganglion_types::{Canonical as _, Digest, Epoch, EpochBundle, Item, Manifest, seed};

use crate::support::world::{certify, chain, weights_with};

/// Returns a validator's seed elements for epochs 0 to `last`. They are derived in one pass,
/// because each separate lookup hashes from the chain's start.
fn seeds(number: u8, last: u64) -> Vec<Digest> {
    let mut elements = vec![seed::element(&chain(number), last).unwrap()];
    for _ in 0..last {
        elements.push(seed::step(elements.last().unwrap()));
    }
    elements.reverse();
    elements
}

/// Executes one epoch in which every validator sets weights on all miners.
fn close(state: &State, seeds: &[Vec<Digest>]) -> Commit {
    let epoch = usize::try_from(state.next_epoch().get()).unwrap();
    let first = u16::try_from(seeds.len()).unwrap();
    let uids = u16::try_from(state.participants().count()).unwrap();
    let entries: Vec<(u16, u16)> =
        (first..uids).map(|miner| (miner, u16::MAX - (miner - first))).collect();
    let items: Vec<Item> = (0..)
        .zip(seeds)
        .map(|(number, seeds)| weights_with(state, number, &entries, seeds[epoch]))
        .collect();
    certify(state, state.timing().epoch_ms, items)
}

/// The number of epochs to execute, and the node's retention settings.
#[derive(Clone, Copy, Debug)]
pub(crate) struct HistoryOptions {
    pub(crate) epochs: u64,
    /// Epochs between snapshots; 0 disables them.
    pub(crate) snapshot_every: u64,
    pub(crate) archive: bool,
}

/// Executes epochs from genesis in an initialised directory, committing, pruning and snapshotting
/// as a node does. `manifest` must come from [`crate::support::world::manifest`]. Returns the final state.
pub(crate) fn generate_epochs(
    dir: &Path,
    manifest: &Manifest,
    validators: u8,
    history: HistoryOptions,
) -> Arc<State> {
    let genesis = State::genesis(Arc::new(manifest.clone())).unwrap();
    let (mut store, _) = Store::open(dir, *genesis.subnet().as_bytes()).unwrap();
    let rows = genesis.rows().into_iter();
    let rows = rows.map(|((table, key), value)| StateChange { table, key, value: Some(value) });
    store.commit_genesis(genesis.genesis_cut().unwrap().to_bytes(), rows.collect()).unwrap();
    continue_epochs(store, Arc::new(genesis), validators, history)
}

/// Executes further epochs, from `state` up to the planned last epoch.
pub(crate) fn continue_epochs(
    store: Store,
    state: Arc<State>,
    validators: u8,
    history: HistoryOptions,
) -> Arc<State> {
    let mut writer = StoreWriter::new(store, history.archive);
    let mut state = state;
    let seeds: Vec<Vec<Digest>> =
        (0..validators).map(|number| seeds(number, history.epochs)).collect();
    for epoch in state.next_epoch().get()..=history.epochs {
        writer.keep_committee(&state);
        writer.reset_log(Epoch::new(epoch)).unwrap();
        let commit = close(&state, &seeds);
        writer.commit(&commit).unwrap();
        writer.prune(&commit.state).unwrap();
        state = commit.state;
        let EpochBundle { cut, certificate, .. } = &commit.bundle;
        if history.snapshot_every > 0 && epoch.is_multiple_of(history.snapshot_every) {
            snapshots::keep(writer.reader().snapshots(), &state, cut, certificate);
        }
        if let Some(compaction) = writer.compaction(&state) {
            compaction.run().unwrap();
        }
    }
    state
}

/// Returns the size of a data directory's certificate log, in bytes.
pub(crate) fn log_bytes(dir: &Path) -> u64 {
    let entries = std::fs::read_dir(dir).unwrap().map(Result::unwrap);
    let logs =
        entries.filter(|entry| entry.file_name().to_string_lossy().starts_with("certificates-"));
    logs.map(|entry| entry.metadata().unwrap().len()).sum()
}
