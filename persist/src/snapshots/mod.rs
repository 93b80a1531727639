//! State snapshots: created periodically, stored as files, served to peers and used by new nodes to
//! join.
//!
//! ```text
//! file = header ‖ certified cut ‖ chunk ‖ chunk …        docs/spec/snapshots.md
//!
//! certified epoch ─► make (a thread of its own) ─► snapshots/ ─► peers, `ganglion snapshot export`
//! checkpoint ─► chain of certified cuts ─► snapshot's cut ─► rows whose root it states ─► store
//! ```

mod checkpoint;
pub mod join;
pub mod serve;

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_consensus::certificate::{Committee, Member};
use ganglion_consensus::ledger::{RowKey, State, StateError, Table};
use ganglion_consensus::proof::members_of;
use ganglion_storage::{EpochCommit, Logged, SnapshotFiles, StateChange, StoreError};
use ganglion_types::snapshot::SnapshotError;
use ganglion_types::{
    Canonical as _, Certificate, CommitteeMembers, Cut, DecodeError, Hotkey, Manifest, Snapshot,
    inject, limits, proto,
};
use prost::Message as _;

pub use self::checkpoint::Checkpoint;

/// Number of parts in a snapshot file before its chunks: the header and the certified cut.
pub const PARTS_BEFORE_CHUNKS: usize = 2;

/// Why a snapshot cannot be created or is invalid.
#[derive(Debug, thiserror::Error)]
pub enum BadSnapshot {
    /// The rows or chunks violate the snapshot format.
    #[error("{0}")]
    Form(#[from] SnapshotError),
    /// The header, cut or certificate cannot be decoded.
    #[error("the snapshot cannot be decoded: {0}")]
    Decode(#[from] DecodeError),
    /// The file is damaged or is not a snapshot.
    #[error("the file is damaged or is not a snapshot")]
    Damaged,
    /// The snapshot belongs to another subnet.
    #[error("the snapshot belongs to another subnet")]
    OtherSubnet,
    /// The header, cut and certificate do not match each other.
    #[error("the snapshot header does not match the cut in the snapshot")]
    OtherCut,
    /// The rows do not form a valid ledger state.
    #[error("the snapshot rows are not a valid state: {0}")]
    State(#[from] StateError),
    /// The rows do not match the cut's state root.
    #[error("the snapshot rows do not match the state that the cut certifies")]
    Root,
    /// A store operation failed.
    #[error("{0}")]
    Store(#[from] StoreError),
}

/// A decoded snapshot whose rows match the state root in its cut. This type does not guarantee that
/// the cut's certificate was verified.
#[derive(Debug)]
pub struct Loaded {
    /// The snapshot's header.
    pub header: Snapshot,
    /// The cut of the snapshot's epoch.
    pub cut: Cut,
    /// The certificate of that cut.
    pub certificate: Certificate,
    /// The committee that certified the cut, if it was verified through the preceding cuts. A
    /// snapshot file does not contain it.
    pub committee: Option<Committee>,
    /// The state after the snapshot's epoch.
    pub state: State,
}

/// Encodes a state as the parts of a snapshot.
///
/// # Errors
/// Fails if the rows exceed the size limits of a snapshot.
pub fn make(
    state: &State,
    cut: &Cut,
    certificate: &Certificate,
) -> Result<Vec<Vec<u8>>, BadSnapshot> {
    let rows = state.rows();
    inject!(
        Bug::SnapshotIncomplete,
        rows = {
            let mut rows = rows;
            rows.retain(|(table, _), _| *table != Table::Commits.number());
            rows
        }
    );
    let rows = rows.iter().map(|((table, key), value)| (*table, key.as_slice(), value.as_slice()));
    let (header, chunks) = Snapshot::of(*state.subnet(), cut.epoch, cut.id(), rows)?;
    let before = [header.to_bytes(), certified(cut, certificate).encode_to_vec()];
    Ok(before.into_iter().chain(chunks).collect())
}

fn certified(cut: &Cut, certificate: &Certificate) -> proto::CertifiedCut {
    proto::CertifiedCut {
        cut: Some(cut.to_proto()),
        certificate: Some(certificate.to_proto()),
        committee: None,
    }
}

/// Reads the parts of a snapshot and checks its rows against the state root of its cut.
///
/// # Errors
/// See [`BadSnapshot`].
pub fn load(parts: &[Vec<u8>], manifest: &Arc<Manifest>) -> Result<Loaded, BadSnapshot> {
    let [header, certified, chunks @ ..] = parts else { return Err(BadSnapshot::Damaged) };
    let header = Snapshot::from_bytes(header, limits::RPC_BYTES)?;
    let (cut, certificate) = read_certified(certified)?;
    if header.subnet != manifest.subnet_id() || cut.subnet != header.subnet {
        return Err(BadSnapshot::OtherSubnet);
    }
    if cut.id() != header.cut || cut.epoch != header.epoch || certificate.cut != header.cut {
        return Err(BadSnapshot::OtherCut);
    }
    let state = state_of(&header, &cut, chunks, manifest)?;
    Ok(Loaded { header, cut, certificate, committee: None, state })
}

/// An upper bound on the memory needed to import this part of a snapshot, including copies and
/// per-row overhead. The rows are counted without trusting the header.
#[must_use]
pub fn import_bytes(part: &[u8]) -> u64 {
    fn after_row(row: &[u8]) -> Option<&[u8]> {
        let ([_, high, low], rest) = row.split_first_chunk()?;
        let (length, rest) =
            rest.get(usize::from(u16::from_be_bytes([*high, *low]))..)?.split_first_chunk()?;
        rest.get(usize::try_from(u32::from_be_bytes(*length)).ok()?..)
    }
    let rows = std::iter::successors(after_row(part), |rest| after_row(rest)).count() as u64;
    rows.saturating_mul(384).saturating_add((part.len() as u64).saturating_mul(6))
}

/// Memory limit for importing a snapshot from a file: enough for about a million accounts.
pub const IMPORT_BYTES_MAX: u64 = 640 << 20;

fn read_certified(bytes: &[u8]) -> Result<(Cut, Certificate), BadSnapshot> {
    let certified = proto::CertifiedCut::decode(bytes).map_err(|_| BadSnapshot::Damaged)?;
    let cut = Cut::from_proto(certified.cut.ok_or(BadSnapshot::Damaged)?)?;
    let certificate = Certificate::from_proto(certified.certificate.ok_or(BadSnapshot::Damaged)?)?;
    Ok((cut, certificate))
}

/// Decodes the state from a snapshot's chunks, and verifies it against the cut's state root.
///
/// # Errors
/// See [`BadSnapshot`].
pub fn state_of(
    header: &Snapshot,
    cut: &Cut,
    chunks: &[Vec<u8>],
    manifest: &Arc<Manifest>,
) -> Result<State, BadSnapshot> {
    let rows: BTreeMap<RowKey, Vec<u8>> =
        header.rows(chunks)?.into_iter().map(|(table, key, value)| ((table, key), value)).collect();
    let state = State::from_rows(Arc::clone(manifest), cut.id(), &rows)?;
    if state.root() == cut.state_root && state.epoch() == cut.epoch {
        Ok(state)
    } else {
        Err(BadSnapshot::Root)
    }
}

/// Decodes the cut from a certificate log record.
#[must_use]
pub fn cut_of(logged: &Logged) -> Option<Cut> {
    let cut = match logged {
        Logged::Whole(bundle) => proto::EpochBundle::decode(bundle.as_slice()).ok()?.cut,
        Logged::Cut(certified) => proto::CertifiedCut::decode(certified.as_slice()).ok()?.cut,
    };
    Cut::from_proto(cut?).ok()
}

/// Builds the argument of `Store::commit_snapshot` from a snapshot. It has no items or results.
#[must_use]
pub fn commit_of(loaded: &Loaded) -> EpochCommit {
    let Loaded { cut, certificate, committee, state, .. } = loaded;
    let committee = committee.as_ref().map(|committee| members_of(committee).to_proto());
    let record = proto::CertifiedCut { committee, ..certified(cut, certificate) };
    let rows = state.rows().into_iter();
    EpochCommit {
        epoch: cut.epoch.get(),
        bundle: record.encode_to_vec(),
        cut: cut.to_bytes(),
        certificate: certificate.to_bytes(),
        state: rows
            .map(|((table, key), value)| StateChange { table, key, value: Some(value) })
            .collect(),
        next_committee: committee_of(state),
        ..EpochCommit::default()
    }
}

/// The committee that certifies the epoch after a state, encoded.
#[must_use]
pub fn committee_of(state: &State) -> Vec<u8> {
    let members = state.committee().into_iter();
    CommitteeMembers(members.map(|member| (member.hotkey, member.stake.get())).collect()).to_bytes()
}

/// Decodes a committee; `None` if it is invalid.
#[must_use]
pub fn read_committee(committee: &proto::CommitteeMembers) -> Option<Committee> {
    let members = committee.members.iter();
    let members: Option<Vec<Member>> = members
        .map(|member| {
            Some(Member { hotkey: Hotkey::from_slice(&member.hotkey)?, stake: member.stake })
        })
        .collect();
    Committee::new(members?).ok()
}

/// Creates and stores the snapshot of a certified epoch. A failure is only logged.
pub fn keep(files: &SnapshotFiles, state: &State, cut: &Cut, certificate: &Certificate) {
    let made = make(state, cut, certificate);
    match made.and_then(|parts| Ok(files.write(cut.epoch.get(), &parts)?)) {
        Ok(()) => tracing::info!(epoch = %cut.epoch, "snapshot saved"),
        Err(error) => tracing::warn!(epoch = %cut.epoch, %error, "cannot save a snapshot"),
    }
}
