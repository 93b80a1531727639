//! Re-executes stored epochs.

use std::sync::Arc;

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_consensus::certificate::{Committee, verify_certificate};
use ganglion_consensus::ledger::stages::{
    self, RESULT, Stage, StageDifference, digests, roots_in, roots_of, stage_name, stages,
};
use ganglion_consensus::ledger::{
    EpochResult, ExecuteError, Receipt, Roots, State, Table, execute,
};
use ganglion_persist::snapshots::{cut_of, load};
use ganglion_persist::{StoredResult, committee_of};
use ganglion_storage::{Reader, StoreError};
use ganglion_types::{
    Canonical as _, Cut, CutId, DecodeError, Epoch, EpochBundle, Manifest, limits,
};

use crate::codes::store::of_the_store;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::audit::replay";

/// Number of rows read from the store per page.
const PAGE: usize = 1_000;

/// An error from replaying stored epochs.
#[derive(Debug, thiserror::Error)]
pub enum AuditError {
    /// The store failed.
    #[error("{0}")]
    Store(#[from] StoreError),
    /// A stored epoch cannot be decoded.
    #[error("cannot read epoch {epoch} from the store: {source}")]
    Stored {
        /// The epoch.
        epoch: Epoch,
        /// The decoding error.
        source: DecodeError,
    },
    /// This node has no certificate for the epoch.
    #[error("epoch {epoch} is not decided on this node, which has epochs up to {last}")]
    NotHere {
        /// The epoch.
        epoch: Epoch,
        /// The node's last certified epoch.
        last: Epoch,
    },
    /// The state before the epoch cannot be rebuilt, because items or a snapshot are missing.
    #[error("cannot replay epoch {epoch} on this node: {}", missing(*oldest))]
    Pruned {
        /// The epoch.
        epoch: Epoch,
        /// The oldest epoch that can be replayed, if any.
        oldest: Option<Epoch>,
    },
    /// The manifest does not define a valid genesis state.
    #[error("the manifest does not define a valid subnet")]
    Manifest,
    /// A cut's items cannot be executed on the previous state.
    #[error("cannot execute epoch {epoch}: {source}")]
    Execute {
        /// The epoch.
        epoch: Epoch,
        /// The execution error.
        source: ExecuteError,
    },
    /// A stored epoch does not match what its committee signed.
    #[error("stored epoch {epoch} is not what its committee signed: {what}")]
    Unsigned {
        /// The epoch.
        epoch: Epoch,
        /// The check that failed.
        what: String,
    },
    /// A replayed epoch's result differs from its certified result.
    #[error("the result of executing epoch {epoch} differs from the certified result")]
    Diverged {
        /// The epoch.
        epoch: Epoch,
    },
}

fn missing(oldest: Option<Epoch>) -> String {
    match oldest {
        Some(oldest) => format!(
            "the items up to that epoch, or an earlier snapshot, are not stored; the oldest epoch that can be replayed is {oldest}"
        ),
        None => "no local snapshot connects to the stored items".into(),
    }
}

impl Diagnose for AuditError {
    fn code(&self) -> Code {
        match self {
            Self::Store(error) => of_the_store(error),
            Self::Stored { .. } => Code::EPOCH_UNREADABLE,
            Self::NotHere { .. } => Code::EPOCH_NOT_HERE,
            Self::Pruned { .. } => Code::EPOCH_PRUNED,
            Self::Manifest => Code::MANIFEST_NO_SUBNET,
            Self::Execute { .. } => Code::EPOCH_NOT_EXECUTABLE,
            Self::Unsigned { .. } => Code::EPOCH_UNSIGNED,
            Self::Diverged { .. } => Code::EPOCH_DIVERGED,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::NotHere { .. } | Self::Pruned { .. } => Fault::Input,
            Self::Store(_) | Self::Stored { .. } => Fault::Environment,
            _ => Fault::Check,
        }
    }
}

/// The hint for data that this node has pruned.
pub const ASK_AN_ARCHIVE: &str = Code::EPOCH_PRUNED.hint();

/// Re-executes stored epochs in order, starting from genesis or a snapshot.
#[derive(Debug)]
pub struct Replay<'a> {
    reader: &'a Reader,
    state: State,
    committee: Option<Committee>,
}

/// The outcome of re-executing one epoch.
#[derive(Debug)]
pub struct Replayed {
    /// The epoch's stored cut.
    pub cut: Cut,
    /// The state after the epoch.
    pub state: State,
    /// The epoch's recomputed result.
    pub result: EpochResult,
    /// The recomputed Merkle roots.
    pub roots: Roots,
}

impl<'a> Replay<'a> {
    /// Starts a replay at genesis.
    ///
    /// # Errors
    /// [`AuditError::Manifest`] if the manifest is invalid.
    pub fn new(reader: &'a Reader, manifest: Arc<Manifest>) -> Result<Self, AuditError> {
        let state = State::genesis(manifest).map_err(|_| AuditError::Manifest)?;
        let committee = committee_of(&state);
        Ok(Self { reader, state, committee })
    }

    /// Starts a replay as close before `epoch` as possible: at the newest local snapshot after
    /// which all items are stored, or else at genesis.
    ///
    /// # Errors
    /// [`AuditError::Pruned`] if neither is usable, [`AuditError::Manifest`], or a store error.
    pub fn towards(
        reader: &'a Reader,
        manifest: Arc<Manifest>,
        epoch: Epoch,
    ) -> Result<Self, AuditError> {
        // Items that were lost after `epoch` do not matter.
        let lost = reader.backfill().lost_items();
        let loss = lost.ranges().iter().rfind(|lost| *lost.start() <= epoch.get());
        let from = reader.items_logged_from().max(loss.map(|lost| lost.end() + 1)).unwrap_or(1);
        let is_usable = |snapshot: &u64| snapshot.saturating_add(1) >= from;
        let snapshots: Vec<u64> =
            reader.snapshots().epochs()?.into_iter().filter(is_usable).collect();
        for snapshot in snapshots.iter().rev().filter(|snapshot| **snapshot < epoch.get()) {
            if let Some(state) = snapshot_state(reader, &manifest, *snapshot)? {
                let committee = committee_of(&state);
                return Ok(Self { reader, state, committee });
            }
        }
        if from <= 1 {
            return Self::new(reader, manifest);
        }
        let oldest = snapshots.first().map(|snapshot| Epoch::new(snapshot.saturating_add(1)));
        Err(AuditError::Pruned { epoch, oldest })
    }

    /// Returns the state after the last executed epoch.
    #[must_use]
    pub const fn state(&self) -> &State {
        &self.state
    }

    /// Executes the next epoch and advances to its state, without comparing its roots with the
    /// certified ones. Also returns the receipts of its operations.
    ///
    /// # Errors
    /// Any [`AuditError`] except [`AuditError::Diverged`].
    pub fn advance(&mut self) -> Result<(Replayed, Vec<Receipt>), AuditError> {
        let epoch = self.state.next_epoch();
        let last = Epoch::new(self.reader.certified().map_or(0, |(_, last)| last));
        let bytes = self.reader.bundle(epoch.get())?;
        let bytes = bytes.ok_or(if epoch > last {
            AuditError::NotHere { epoch, last }
        } else {
            AuditError::Pruned { epoch, oldest: None }
        })?;
        let bundle = EpochBundle::from_bytes(&bytes, limits::RPC_BYTES)
            .map_err(|source| AuditError::Stored { epoch, source })?;
        self.check(&bundle)?;

        let executed = execute(&self.state, bundle.cut.time, &bundle.items)
            .map_err(|source| AuditError::Execute { epoch, source })?;
        let result = executed.result.clone();
        let roots = executed.roots;
        let receipts = executed.receipts.clone();
        self.state = executed.into_state(bundle.cut.id());
        self.committee = committee_of(&self.state);
        Ok((Replayed { cut: bundle.cut, state: self.state.clone(), result, roots }, receipts))
    }

    /// Replays up to and including `epoch`. Every earlier epoch must reproduce its certified roots.
    pub fn go_to(&mut self, epoch: Epoch) -> Result<Replayed, AuditError> {
        loop {
            let (replayed, _) = self.advance()?;
            if replayed.cut.epoch >= epoch {
                return Ok(replayed);
            }
            if replayed.roots != roots_in(&replayed.cut) {
                return Err(AuditError::Diverged { epoch: replayed.cut.epoch });
            }
        }
    }

    /// Checks that `bundle` extends the current state and was signed by its committee.
    fn check(&self, bundle: &EpochBundle) -> Result<(), AuditError> {
        let epoch = self.state.next_epoch();
        let cut = &bundle.cut;
        let unsigned = |what: &str| AuditError::Unsigned { epoch, what: what.into() };
        if cut.epoch != epoch || cut.prev != self.state.head() || cut.subnet != *self.state.subnet()
        {
            return Err(unsigned("the cut does not extend the previous cut"));
        }
        if bundle.certificate.cut != cut.id() {
            return Err(unsigned("the certificate is for another cut"));
        }
        if !bundle.items.iter().all(ganglion_types::Item::verify) {
            return Err(unsigned("an item has an invalid signature"));
        }
        let committee = self
            .committee
            .as_ref()
            .ok_or_else(|| unsigned("there is no committee that could have signed it"))?;
        verify_certificate(&bundle.certificate, &cut.subnet, epoch, committee)
            .map_err(|error| unsigned(&error.to_string()))
    }
}

/// Loads the state from a local snapshot. Returns `None` if it is missing, invalid or not for the
/// certified cut.
fn snapshot_state(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    epoch: u64,
) -> Result<Option<State>, AuditError> {
    let certified = reader.logged(epoch)?.as_ref().and_then(cut_of);
    let Some(parts) = reader.snapshots().parts(epoch)? else { return Ok(None) };
    match load(&parts, manifest) {
        Ok(loaded) if certified.is_some_and(|cut| cut.id() == loaded.cut.id()) => {
            Ok(Some(loaded.state))
        }
        _ => {
            tracing::warn!(target: LOG, epoch, "a local snapshot is invalid");
            Ok(None)
        }
    }
}

/// The comparison of a replayed epoch with its stored and certified data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The epoch.
    pub epoch: Epoch,
    /// The id of the epoch's cut.
    pub cut: CutId,
    /// Each stage's recomputed digest, and its stored digest if there is one.
    pub stages: Vec<StageVerdict>,
    /// The name, certified value and recomputed value of each root in the cut.
    pub roots: Vec<(&'static str, ganglion_types::Digest, ganglion_types::Digest)>,
    /// The first stored row that differs from the replay, if any.
    pub difference: Option<StageDifference>,
}

/// The comparison of one stage: a state table, the result or the next committee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StageVerdict {
    /// Name of the stage.
    pub name: &'static str,
    /// Number of rows in the recomputed stage.
    pub rows: u64,
    /// The digest of the recomputed stage.
    pub digest: ganglion_types::Digest,
    /// The stage's stored digest, if any.
    pub stored: Option<ganglion_types::Digest>,
}

impl Verdict {
    /// Returns whether the replay matches all stored and certified data.
    #[must_use]
    pub fn matches(&self) -> bool {
        self.difference.is_none()
            && self.roots.iter().all(|(_, certified, own)| certified == own)
            && self
                .stages
                .iter()
                .all(|stage| stage.stored.is_none_or(|stored| stored == stage.digest))
    }
}

/// Compares a replayed epoch with its stored data.
///
/// # Errors
/// If the store cannot be read.
pub fn verdict(reader: &Reader, replayed: &Replayed) -> Result<Verdict, AuditError> {
    let cut = &replayed.cut;
    let epoch = cut.epoch;
    let recomputed = stages(&replayed.state, &replayed.result);
    let result = StoredResult::read(reader, epoch)?;
    let stored = stored_stages(reader, epoch, &result)?;

    let stored_of = |number| stored.iter().find(|stage: &&Stage| stage.number == number);
    // The stored stage is the left operand, so that a difference labels this node's store as
    // "here".
    let difference = recomputed
        .iter()
        .find_map(|stage| stored_of(stage.number).and_then(|own| own.first_difference(stage)));

    let certified = roots_in(cut);
    let own = roots_of(&digests(&recomputed)).unwrap_or(replayed.roots);
    let stages = recomputed
        .iter()
        .map(|stage| {
            let digest = stage.digest();
            let number = stage.number;
            let kept = match number {
                RESULT => Some(certified.result_root),
                stages::COMMITTEE => Some(certified.next_committee_root),
                table => result.tables.iter().find(|(of, _)| u32::from(*of) == table).map(|t| t.1),
            };
            StageVerdict {
                name: stage_name(number),
                rows: digest.rows,
                digest: digest.digest,
                stored: stored_of(number).map(|stage| stage.digest().digest).or(kept),
            }
        })
        .collect();

    Ok(Verdict {
        epoch,
        cut: cut.id(),
        stages,
        roots: vec![
            ("state root", certified.state_root, own.state_root),
            ("result root", certified.result_root, own.result_root),
            ("next committee root", certified.next_committee_root, own.next_committee_root),
        ],
        difference,
    })
}

/// Reads an epoch's stored stages: its result, and also the state tables if it is the latest epoch.
fn stored_stages(
    reader: &Reader,
    epoch: Epoch,
    result: &StoredResult,
) -> Result<Vec<Stage>, AuditError> {
    let mut found = Vec::new();
    if reader.applied()? == Some(epoch.get()) {
        for table in Table::ALL {
            let mut rows = Vec::new();
            loop {
                let after = rows.last().map(|(key, _): &(Vec<u8>, Vec<u8>)| key.clone());
                let page = reader.state_rows(table.number(), after.as_deref(), PAGE)?;
                if page.is_empty() {
                    break;
                }
                rows.extend(page);
            }
            found.push(Stage { number: table.number().into(), rows });
        }
        // The state root omits optional tables at the end while they have no rows.
        let has_rows = |table: Table| {
            found
                .iter()
                .any(|stage| stage.number == u32::from(table.number()) && !stage.rows.is_empty())
        };
        found.truncate(Table::staged(has_rows).len());
    }

    if let Some(header) = &result.header {
        let rows = result.rows.iter().cloned().map(|(uid, row)| (uid.to_be_bytes().to_vec(), row));
        let rows = std::iter::once((Vec::new(), header.clone())).chain(rows).collect();
        found.push(Stage { number: RESULT, rows });
    }
    Ok(found)
}

/// Replays a decided epoch and returns the outcome of each of its items.
pub fn receipts(
    reader: &Reader,
    manifest: Arc<Manifest>,
    epoch: Epoch,
) -> Result<Vec<Receipt>, AuditError> {
    let mut replay = Replay::towards(reader, manifest, epoch)?;
    loop {
        let (replayed, receipts) = replay.advance()?;
        if replayed.roots != roots_in(&replayed.cut) {
            return Err(AuditError::Diverged { epoch: replayed.cut.epoch });
        }
        if replayed.cut.epoch >= epoch {
            return Ok(receipts);
        }
    }
}

/// Replays one certified epoch, starting from the nearest snapshot or genesis.
pub fn read_epoch(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    epoch: Epoch,
) -> Result<Replayed, AuditError> {
    let last = Epoch::new(reader.certified().map_or(0, |(_, last)| last));
    if epoch > last || epoch == Epoch::GENESIS {
        return Err(AuditError::NotHere { epoch, last });
    }
    Replay::towards(reader, Arc::clone(manifest), epoch)?.go_to(epoch)
}
