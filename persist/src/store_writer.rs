//! Writes a participant's durable effects to the store.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use ganglion_consensus::agreement::Watermark;
use ganglion_consensus::certificate::{Committee, Member};
use ganglion_consensus::ledger::State;
use ganglion_consensus::proof::members_of;
use ganglion_storage::history::certificate_log::BUNDLE_BYTES_MAX;
use ganglion_storage::{
    EpochCommit, GROUP_EPOCHS_MAX, Position, Reader, RoundCut, StateChange, Store, StoreError,
};
use ganglion_subnet::Commit;
use ganglion_subnet::close::LOCAL_RESUMED;
use ganglion_subnet::participant::marks_epoch;
use ganglion_types::extensions::Rules;
use ganglion_types::{
    Body, Canonical as _, CutId, Epoch, Fork, Hyperparameters, Item, Round, inject, limits,
};

use crate::retention::{self, Compaction};
use crate::{eras, history, snapshots, stored};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion_persist::keeper";

// The log must be able to store any bundle that a peer may send: `docs/spec/ledger.md`, "Sizes".
const _: () = assert!(BUNDLE_BYTES_MAX >= limits::RPC_BYTES);

/// The kind used for all agreement log records. The participant distinguishes them by content.
const RECORD: u8 = 0;
/// Minimum number of epochs whose items are kept, even if the unbonding period is shorter.
const RETAINED_EPOCHS: u64 = 16;
/// Under `rules = 2`, the bytes of items that are kept if the unbonding period has more ...
const RETAINED_BYTES: u64 = 512 << 20;
/// ... though never fewer epochs than this. It is also the span of the average size.
const BUDGET_EPOCHS: u64 = 256;
/// Maximum calls to `Store::prune` per epoch. At 128 rows per table each, they remove more items
/// than one cut has.
const PRUNE_CALLS: usize = 20;

/// Implements the storage operations of a [`ganglion_subnet::runner::Host`] on an open store.
#[derive(Debug)]
pub struct StoreWriter {
    pub(crate) store: Store,
    archive: bool,
    /// Minimum number of epochs whose items are kept.
    retained: u64,
    /// Moving average of the bytes of items per epoch. It starts at 0, which keeps more.
    epoch_bytes: u64,
    /// Root of the committee that `keep_committee` stored last.
    last_committee_root: Option<[u8; 32]>,
    /// The epochs of the last group commit.
    group: Range<u64>,
    may_defer: bool,
    /// Whether the last epoch is not yet durable in the tables.
    owes_flush: bool,
    /// The height whose agreement log has yet to be started.
    owed_log: Option<Epoch>,
}

impl StoreWriter {
    /// Lets the writes of a decision wait for [`Self::finish_writes`], except the certificate log and the
    /// results. They also happen before anything that needs them.
    pub const fn defer_writes(&mut self, may_wait: bool) {
        self.may_defer = may_wait;
    }

    /// Performs the writes that have waited.
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn finish_writes(&mut self) -> Result<(), StoreError> {
        if std::mem::take(&mut self.owes_flush) {
            self.store.flush()?;
        }
        self.owed_log.take().map_or(Ok(()), |epoch| self.reset_log(epoch))
    }

    /// Wraps a store. With `archive`, the items of every epoch are kept.
    #[must_use]
    pub const fn new(store: Store, archive: bool) -> Self {
        Self {
            store,
            archive,
            retained: RETAINED_EPOCHS,
            epoch_bytes: 0,
            last_committee_root: None,
            group: 0..0,
            may_defer: false,
            owes_flush: false,
            owed_log: None,
        }
    }

    /// Overrides the minimum number of epochs whose items are kept, for short-lived subnets.
    #[must_use]
    pub fn retaining(self, epochs: u64) -> Self {
        Self { retained: epochs, ..self }
    }

    /// See [`Store::keep_history`]. An archive keeps everything in any case.
    pub const fn keep_history(&mut self, epochs: Option<u64>) {
        self.store.keep_history(epochs);
    }

    /// The store's read handle, which can be cloned for other threads.
    #[must_use]
    pub fn reader(&self) -> &Reader {
        self.store.reader()
    }

    /// Appends a record to the agreement log. See [`ganglion_subnet::runner::Host::log`].
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn log(&mut self, record: &[u8]) -> Result<(), StoreError> {
        self.finish_writes()?;
        self.store.record(RECORD, record).map(|_| ())
    }

    /// Syncs the agreement log and the watermark. See [`ganglion_subnet::runner::Host::sync`].
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn sync(&mut self, watermark: &Watermark) -> Result<(), StoreError> {
        self.finish_writes()?;
        self.store.persist(Position {
            round: watermark.round.get(),
            step: watermark.step.number(),
            locked: round_cut(watermark.locked),
            valid: round_cut(watermark.valid),
        })
    }

    /// Starts the agreement log of `epoch`. See [`ganglion_subnet::runner::Host::reset_log`].
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn reset_log(&mut self, epoch: Epoch) -> Result<(), StoreError> {
        if self.owes_flush && self.store.has_log_before(epoch.get()) {
            self.owed_log = Some(epoch);
            return Ok(());
        }

        let is_resumed = self.store.mute_through().is_some()
            && self.reader().local(LOCAL_RESUMED)?.is_some_and(|mark| marks_epoch(&mark, epoch));
        match self.store.begin_signing(epoch.get(), is_resumed) {
            // A mute participant signs nothing at this height, so it needs no log.
            Err(StoreError::Mute { .. }) => Ok(()),
            other => other,
        }
    }

    /// Reserves item sequence numbers below `end`. See
    /// [`ganglion_subnet::runner::Host::reserve_seq`].
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn reserve_seq(&mut self, end: u64) -> Result<(), StoreError> {
        self.store.reserve_item_seq(end)
    }

    /// Stores a decided epoch, unless the last group commit already did. Call `StoreWriter::prune`
    /// afterwards. See [`ganglion_subnet::runner::Host::commit`].
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn commit(&mut self, commit: &Commit) -> Result<(), StoreError> {
        self.measure(commit.bundle.items.iter().map(|item| item.encoded_len() as u64).sum());
        if self.group.contains(&commit.bundle.cut.epoch.get()) {
            return Ok(());
        }
        self.finish_writes()?;
        eras::keep_complete(self.reader(), &commit.state)?;

        let commit = EpochCommit { state: changes(&[commit]), ..logged_parts(commit) };
        self.owes_flush = self.may_defer;
        if self.may_defer {
            self.store.commit_unflushed(commit)
        } else {
            self.store.commit_epoch(commit)
        }
    }

    const fn measure(&mut self, bytes: u64) {
        self.epoch_bytes = (self.epoch_bytes * (BUDGET_EPOCHS - 1) + bytes) / BUDGET_EPOCHS;
    }

    /// Stores consecutive epochs in groups. See [`ganglion_subnet::runner::Host::commit_group`].
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn commit_group(&mut self, commits: &[&Commit]) -> Result<(), StoreError> {
        self.finish_writes()?;
        commits.iter().try_for_each(|commit| eras::keep_complete(self.reader(), &commit.state))?;
        for group in commits.chunks(GROUP_EPOCHS_MAX) {
            let mut epochs: Vec<_> = group.iter().map(|commit| logged_parts(commit)).collect();
            // The store applies a group in one step, so the last epoch can carry all ledger
            // changes.
            if let Some(last) = epochs.last_mut() {
                last.state = changes(group);
            }
            self.store.commit_epochs(epochs)?;
        }

        let mut epochs = commits.iter().map(|commit| commit.bundle.cut.epoch.get());
        let first = epochs.next().unwrap_or(0);
        self.group = first..epochs.next_back().unwrap_or(first).saturating_add(1);
        Ok(())
    }

    /// Whether `state` precedes the last epoch of its group commit, so that maintenance can wait
    /// for that epoch.
    #[must_use]
    pub fn is_amid_group(&self, state: &State) -> bool {
        self.group.contains(&state.next_epoch().get())
    }

    /// Removes the items that are no longer retained, and any history beyond the store's [history
    /// setting](Store::keep_history).
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn prune(&mut self, state: &State) -> Result<(), StoreError> {
        if self.is_amid_group(state) {
            return Ok(());
        }
        let Some(before) = self.retained_from(state) else { return Ok(()) };
        let epoch = state.epoch().get();
        let stored =
            if self.group.contains(&epoch) { self.group.clone() } else { epoch..epoch + 1 };
        for _ in 0..PRUNE_CALLS * stored.clone().count() {
            if self.store.prune(before)? == 0 {
                break;
            }
        }
        history::prune(&mut self.store, stored, before)
    }

    /// The first epoch whose items must be kept; `None` if all must be kept.
    fn retained_from(&self, state: &State) -> Option<u64> {
        if self.archive {
            return None;
        }
        let retained = self.retained_epochs(state.hyperparameters());
        state.epoch().get().checked_sub(retained)
    }

    fn retained_epochs(&self, parameters: &Hyperparameters) -> u64 {
        let is_limited = parameters.extensions.rules >= Rules::V2;
        let affordable =
            if is_limited { RETAINED_BYTES.checked_div(self.epoch_bytes) } else { None };
        let most = affordable.unwrap_or(u64::MAX).max(BUDGET_EPOCHS);
        parameters.unbonding_epochs.min(most).max(self.retained)
    }

    /// Returns a job that compacts the certificate log, if that may be due. It is slow, so run it
    /// on another thread.
    #[must_use]
    pub fn compaction(&self, state: &State) -> Option<Compaction> {
        if self.is_amid_group(state) {
            return None;
        }
        let before = self.retained_from(state)?;
        let reader = self.store.reader();
        retention::is_due(reader, before).then(|| Compaction {
            compactor: self.store.compactor(),
            reader: reader.clone(),
            manifest: Arc::clone(state.manifest()),
            before,
        })
    }

    /// Stores a node-local value. See [`ganglion_subnet::runner::Host::save_local`].
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn save_local(&mut self, key: &'static str, value: &[u8]) -> Result<(), StoreError> {
        self.store.put_local(key, value)
    }

    /// Stores the proof of a fork. See [`ganglion_subnet::runner::Host::keep_fork`].
    ///
    /// # Errors
    /// Returns any error from the store.
    pub fn keep_fork(&mut self, fork: &Fork) -> Result<(), StoreError> {
        self.store.put_fork(fork.first.0.epoch.get(), &fork.to_bytes())
    }

    /// Stores a peer record. It is durable only with the next epoch, since a lost record can be
    /// requested from peers again.
    pub fn keep_record(&mut self, item: &Item) {
        let Body::PeerRecord(record) = item.body() else { return };
        let hotkey = *record.signer.as_bytes();
        if let Err(error) = self.store.put_peer(hotkey, record.expires, &item.to_bytes()) {
            tracing::warn!(target: LOG, %error, "cannot store a peer record");
        }
    }

    /// Stores the committee of the next epoch under its root. A node does not need this, because
    /// every commit stores the committee by epoch.
    pub fn keep_committee(&mut self, state: &State) {
        let Some(committee) = committee_of(state) else { return };
        let root = *committee.digest().as_bytes();
        if self.last_committee_root == Some(root) {
            return;
        }
        match self.store.put_committee(root, &members_of(&committee).to_bytes()) {
            Ok(()) => self.last_committee_root = Some(root),
            Err(error) => {
                tracing::warn!(target: LOG, %error, "cannot store the members of a committee")
            }
        }
    }
}

fn round_cut(value: Option<(Round, CutId)>) -> Option<RoundCut> {
    value.map(|(round, cut)| RoundCut { round: round.get(), cut: *cut.as_bytes() })
}

/// The committee that certifies the epoch after `state`. `None` only for a state that the ledger
/// never produces.
#[must_use]
pub fn committee_of(state: &State) -> Option<Committee> {
    let members = state.committee().into_iter();
    Committee::new(
        members.map(|member| Member { hotkey: member.hotkey, stake: member.stake.get() }),
    )
    .ok()
}

/// Encodes a decided epoch for `Store::commit_epoch`.
#[must_use]
pub fn epoch_commit(commit: &Commit) -> EpochCommit {
    let items = commit.bundle.items.iter().map(|item| (*item.id().as_bytes(), item.to_bytes()));
    EpochCommit { state: changes(&[commit]), items: items.collect(), ..logged_parts(commit) }
}

/// The final change to each ledger row over consecutive epochs.
fn changes(commits: &[&Commit]) -> Vec<StateChange> {
    let mut last = BTreeMap::new();
    for (table, key, value) in commits.iter().flat_map(|commit| &commit.rows) {
        inject!(Bug::GroupKeepsFirstValue, {
            if last.contains_key(&(*table, key)) {
                continue;
            }
        });
        last.insert((*table, key), value);
    }
    last.into_iter()
        .map(|((table, key), value)| StateChange { table, key: key.clone(), value: value.clone() })
        .collect()
}

/// Encodes the parts of an epoch that go to append-only files. The items are only in the bundle.
fn logged_parts(commit: &Commit) -> EpochCommit {
    let bundle = &commit.bundle;
    EpochCommit {
        epoch: bundle.cut.epoch.get(),
        bundle: bundle.to_bytes(),
        cut: bundle.cut.to_bytes(),
        certificate: bundle.certificate.to_bytes(),
        results: stored::result_rows(commit),
        next_committee: snapshots::committee_of(&commit.state),
        ..EpochCommit::default()
    }
}

#[cfg(test)]
mod tests {
    use ganglion_storage::files::faulty::FaultyDisk;

    use super::*;

    #[test]
    fn large_epochs_shorten_retention_only_under_the_second_rules() {
        let disk = Arc::new(FaultyDisk::new());
        let dir = std::path::Path::new("/node");
        Store::init_on(disk.clone(), dir, [1; 32]).unwrap();
        let mut writer = StoreWriter::new(Store::open_on(disk, dir, [1; 32]).unwrap().0, false);
        let first = Hyperparameters { unbonding_epochs: 17_280, ..Hyperparameters::default() };
        let mut second = first;
        second.extensions.rules = Rules::V2;
        for (epochs, bytes, retained) in [
            (5_000, 2 << 10, 17_280),
            (1, 4 << 20, 17_280),
            (5_000, 1 << 20, 512),
            (5_000, 4 << 20, 256),
        ] {
            (0..epochs).for_each(|_| writer.measure(bytes));
            assert_eq!(writer.retained_epochs(&second), retained);
            assert_eq!(writer.retained_epochs(&first), 17_280);
        }
    }
}
