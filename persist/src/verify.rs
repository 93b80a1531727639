//! Checks the consistency of everything in a store.
//!
//! ```text
//!  certificate log ─► chain of cuts ─► certificates against committees ─► items against cuts
//!        └─► tables: cuts, certificates, results ─► state against the applied cut ─► snapshots against the log
//! ```
//!
//! Committees need not be trusted: each cut contains the digest of the committee that certifies the
//! next.

use std::sync::Arc;

use ganglion_consensus::certificate::{Committee, verify_certificate};
use ganglion_consensus::ledger::State;
use ganglion_consensus::ledger::stages::{RESULT, Stage};
use ganglion_storage::{Logged, Part, Reader, StoreError};
use ganglion_types::{
    Canonical as _, Certificate, Cut, EpochBundle, Item, Manifest, limits, proto,
};
use prost::Message as _;

use crate::restart::stored_state;
use crate::snapshots;
use crate::store_writer::committee_of;
use crate::stored::StoredResult;

/// The phase of verification, for progress reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Walk {
    /// The epochs of the certificate log, with the stored data of each.
    Epochs,
    /// Rows of the state.
    State,
    /// Snapshots.
    Snapshots,
}

/// The first problem found in one part of the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wrong {
    /// The part, as in `docs/spec/storage.md`.
    pub part: &'static str,
    /// The epoch concerned.
    pub epoch: u64,
    /// Description of the problem.
    pub what: String,
}

/// The outcome of verification: counts of the data checked, and the problems found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verified {
    /// Epochs of the certificate log.
    pub epochs: u64,
    /// Epochs that are stored with their items.
    pub whole: u64,
    /// Items whose ids and signatures were checked.
    pub items: u64,
    /// Certificates checked against their committee.
    pub certificates: u64,
    /// Certificates that were not checked because their committee is unknown, such as the first one
    /// of a node that joined from a snapshot.
    pub committee_unknown: u64,
    /// Result rows compared with the root in their cut.
    pub results: u64,
    /// Rows of the state.
    pub state_rows: u64,
    /// Snapshots checked.
    pub snapshots: u64,
    /// The first problem in each part, in the order found.
    pub wrong: Vec<Wrong>,
}

/// Progress callback, called with the phase, the units done and the phase's total.
pub type Progress<'a> = &'a mut dyn FnMut(Walk, u64, u64);

/// A decoded record of the certificate log.
struct LogRecord {
    cut: Cut,
    certificate: Certificate,
    items: Option<Vec<Item>>,
    /// The committee stored in a record without items.
    committee: Option<Committee>,
}

fn decode_record(logged: &Logged) -> Result<LogRecord, String> {
    match logged {
        Logged::Whole(bytes) => {
            let bundle = EpochBundle::from_bytes(bytes, limits::RPC_BYTES)
                .map_err(|error| error.to_string())?;
            let EpochBundle { cut, certificate, items } = bundle;
            Ok(LogRecord { cut, certificate, items: Some(items), committee: None })
        }
        Logged::Cut(bytes) => {
            let read =
                proto::CertifiedCut::decode(bytes.as_slice()).map_err(|error| error.to_string())?;
            let cut = read.cut.ok_or("there is no cut")?;
            let certificate = read.certificate.ok_or("there is no certificate")?;
            Ok(LogRecord {
                cut: Cut::from_proto(cut).map_err(|error| error.to_string())?,
                certificate: Certificate::from_proto(certificate)
                    .map_err(|error| error.to_string())?,
                items: None,
                committee: read.committee.as_ref().and_then(snapshots::read_committee),
            })
        }
    }
}

/// Verifies the certificate log, tables, results and snapshots of a store.
///
/// # Errors
/// Returns any I/O error. Damage is reported in [`Verified::wrong`] instead.
pub fn verify(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    progress: Progress<'_>,
) -> Result<Verified, StoreError> {
    let mut verified = Verified::default();
    let genesis = State::genesis(Arc::clone(manifest)).ok();
    verify_epochs(reader, manifest, genesis.as_ref(), &mut verified, progress)?;
    verify_state(reader, manifest, &mut verified, progress)?;
    verify_snapshots(reader, manifest, &mut verified, progress)?;
    Ok(verified)
}

fn report(verified: &mut Verified, part: &'static str, epoch: u64, what: impl Into<String>) {
    if verified.wrong.iter().all(|finding| finding.part != part) {
        verified.wrong.push(Wrong { part, epoch, what: what.into() });
    }
}

/// Moves damage and database errors into the inner result as findings. Other errors abort
/// verification.
fn as_finding<T>(result: Result<T, StoreError>) -> Result<Result<T, String>, StoreError> {
    match result {
        Ok(value) => Ok(Ok(value)),
        Err(error @ (StoreError::Damaged { .. } | StoreError::Database { .. })) => {
            Ok(Err(error.to_string()))
        }
        Err(error) => Err(error),
    }
}

fn verify_epochs(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    genesis: Option<&State>,
    verified: &mut Verified,
    progress: Progress<'_>,
) -> Result<(), StoreError> {
    const LOG: &str = "certificate log";
    let Some((first, last)) = reader.certified() else { return Ok(()) };
    let all = last.saturating_sub(first).saturating_add(1);
    let mut before = if first == 1 { genesis.and_then(State::genesis_cut) } else { None };
    for epoch in reader.runs().into_iter().flatten() {
        // The first cut after a snapshot sync has no stored predecessor.
        before.take_if(|before| before.epoch.next().get() != epoch);
        progress(Walk::Epochs, epoch.saturating_sub(first), all);

        let logged = match as_finding(reader.logged(epoch))? {
            Ok(Some(logged)) => logged,
            Ok(None) => {
                report(verified, LOG, epoch, "the epoch is missing");
                return Ok(());
            }
            Err(what) => {
                report(verified, LOG, epoch, what);
                return Ok(());
            }
        };
        let record = match decode_record(&logged) {
            Ok(record) => record,
            Err(what) => {
                report(verified, LOG, epoch, format!("it cannot be read: {what}"));
                return Ok(());
            }
        };

        verified.epochs = verified.epochs.saturating_add(1);
        if let Err(what) = check_link(&record, manifest, epoch, before.as_ref()) {
            report(verified, LOG, epoch, what);
        }
        check_certificate(reader, genesis, &record, before.as_ref(), verified)?;
        verify_items(&record, epoch, verified);
        verify_tables(reader, &record, epoch, verified)?;
        before = Some(record.cut);
    }
    progress(Walk::Epochs, all, all);
    Ok(())
}

fn check_link(
    record: &LogRecord,
    manifest: &Manifest,
    epoch: u64,
    before: Option<&Cut>,
) -> Result<(), &'static str> {
    let cut = &record.cut;
    if cut.epoch.get() != epoch || cut.subnet != manifest.subnet_id() {
        return Err("the cut belongs to another epoch or subnet");
    }
    if before.is_some_and(|before| cut.prev != before.id()) {
        return Err("the cut does not follow the previous one");
    }
    if record.certificate.cut != cut.id() || record.certificate.epoch != cut.epoch {
        return Err("the certificate is for another cut");
    }
    Ok(())
}

fn check_certificate(
    reader: &Reader,
    genesis: Option<&State>,
    record: &LogRecord,
    before: Option<&Cut>,
    verified: &mut Verified,
) -> Result<(), StoreError> {
    let epoch = record.cut.epoch.get();
    let Some(before) = before else {
        verified.committee_unknown = verified.committee_unknown.saturating_add(1);
        return Ok(());
    };

    let root = before.next_committee_root;
    let fits = |committee: &Committee| committee.digest() == root;
    let mut committee = record.committee.clone().filter(fits);
    if committee.is_none() {
        committee = genesis.and_then(committee_of).filter(fits);
    }
    if committee.is_none() {
        let stored = as_finding(reader.committee_of_epoch(epoch))?.ok().flatten();
        committee = stored
            .and_then(|bytes| proto::CommitteeMembers::decode(bytes.as_slice()).ok())
            .and_then(|members| snapshots::read_committee(&members))
            .filter(fits);
    }
    let Some(committee) = committee else {
        // Finding the committee would require executing the previous epoch. Peers verify the
        // certificate themselves when they fetch it.
        verified.committee_unknown = verified.committee_unknown.saturating_add(1);
        return Ok(());
    };

    let cut = &record.cut;
    match verify_certificate(&record.certificate, &cut.subnet, cut.epoch, &committee) {
        Ok(_) => verified.certificates = verified.certificates.saturating_add(1),
        Err(error) => {
            let what = format!("its committee did not sign it: {error}");
            report(verified, "certificates", epoch, what);
        }
    }
    Ok(())
}

fn verify_items(record: &LogRecord, epoch: u64, verified: &mut Verified) {
    let Some(items) = &record.items else { return };
    verified.whole = verified.whole.saturating_add(1);
    let named = items.iter().map(Item::id).eq(record.cut.items.iter().copied());
    if !named {
        report(verified, "items", epoch, "the items do not match the cut");
    } else if let Some(item) = items.iter().find(|item| !item.verify()) {
        let what = format!("the signature of item {} is invalid", item.id());
        report(verified, "items", epoch, what);
    }
    verified.items = verified.items.saturating_add(items.len() as u64);
}

/// Checks the stored cut, certificate, next committee and results of an applied epoch against its
/// log record.
fn verify_tables(
    reader: &Reader,
    record: &LogRecord,
    epoch: u64,
    verified: &mut Verified,
) -> Result<(), StoreError> {
    const TABLES: &str = "tables";
    if as_finding(reader.applied())?.ok().flatten().is_none_or(|applied| epoch > applied) {
        return Ok(());
    }

    let rows = [
        ("cut", as_finding(reader.cut(epoch))?, record.cut.to_bytes()),
        ("certificate", as_finding(reader.certificate(epoch))?, record.certificate.to_bytes()),
    ];
    for (name, found, expected) in rows {
        match found {
            Ok(Some(bytes)) if bytes == expected => {}
            Ok(_) => {
                report(verified, TABLES, epoch, format!("the {name} does not match the log"));
            }
            Err(what) => report(verified, TABLES, epoch, what),
        }
    }

    if let Err(what) = as_finding(reader.committee_of_epoch(epoch.saturating_add(1)))? {
        report(verified, TABLES, epoch, what);
    }

    match as_finding(StoredResult::read(reader, record.cut.epoch))? {
        Err(what) => report(verified, TABLES, epoch, what),
        Ok(StoredResult { header, rows, .. }) => {
            // There is no header if the results were pruned or precede the snapshot that the node
            // started from.
            if let Some(header) = header {
                let count = rows.len() as u64;
                let rows = rows.into_iter().map(|(uid, row)| (uid.to_be_bytes().to_vec(), row));
                let rows = std::iter::once((Vec::new(), header)).chain(rows).collect();
                let digest = Stage { number: RESULT, rows }.digest().digest;
                if digest != record.cut.result_root {
                    let what = "the result rows do not match the cut";
                    report(verified, TABLES, epoch, what);
                }
                verified.results = verified.results.saturating_add(count);
            }
        }
    }
    Ok(())
}

fn verify_state(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    verified: &mut Verified,
    progress: Progress<'_>,
) -> Result<(), StoreError> {
    let certified = reader.certified().map_or(0, |(_, last)| last);
    let unapplied_max = as_finding(reader.unapplied_max())?.unwrap_or(1);
    let applied = match as_finding(reader.applied())? {
        Ok(applied) if applied.unwrap_or(0).saturating_add(unapplied_max) < certified => {
            report(verified, "state", certified, lagging(applied, certified));
            return Ok(());
        }
        Ok(Some(applied)) => applied,
        Ok(None) => return Ok(()),
        Err(what) => {
            report(verified, "state", 0, what);
            return Ok(());
        }
    };

    progress(Walk::State, 0, 1);
    match stored_state(reader, manifest, applied) {
        Ok(state) => verified.state_rows = state.rows().len() as u64,
        Err(error) => report(verified, "state", applied, error.to_string()),
    }
    progress(Walk::State, 1, 1);
    Ok(())
}

/// Describes the first damaged or missing results record, if any. Rebuilding the tables repairs it.
///
/// # Errors
/// Returns any I/O error.
pub fn damaged_results(reader: &Reader) -> Result<Option<String>, StoreError> {
    let first = reader.certified().map_or(1, |(first, _)| first);
    for epoch in first..=reader.applied()?.unwrap_or(0) {
        let next = epoch.saturating_add(1);
        match reader.results(epoch).and_then(|_| reader.committee_of_epoch(next)) {
            Err(StoreError::Damaged { part: Part::State, .. }) => {
                return Ok(Some(format!("the results of epoch {epoch} are damaged or missing")));
            }
            // Damage to the certificate log is checked separately.
            Ok(_) | Err(StoreError::Damaged { .. }) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

/// The message for tables that lag behind the log, as when a damaged database opens at an earlier
/// state.
#[must_use]
pub fn lagging(applied: Option<u64>, certified: u64) -> String {
    let end =
        applied.map_or_else(|| "are empty".into(), |applied| format!("end with epoch {applied}"));
    format!("the tables {end}, and the certificate log ends with epoch {certified}")
}

fn verify_snapshots(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    verified: &mut Verified,
    progress: Progress<'_>,
) -> Result<(), StoreError> {
    let epochs = reader.snapshots().epochs()?;
    let all = epochs.len() as u64;
    for (done, epoch) in (0..).zip(epochs) {
        progress(Walk::Snapshots, done, all);
        if let Err(what) = snapshot(reader, manifest, epoch)? {
            report(verified, "snapshots", epoch, what);
        }
        verified.snapshots = verified.snapshots.saturating_add(1);
    }
    progress(Walk::Snapshots, all, all);
    Ok(())
}

/// Checks that an epoch's snapshot is intact, that its rows match its cut, and that the log has no
/// different cut for the epoch. The inner error describes the problem.
///
/// # Errors
/// Returns any I/O error.
pub fn snapshot(
    reader: &Reader,
    manifest: &Arc<Manifest>,
    epoch: u64,
) -> Result<Result<(), String>, StoreError> {
    let Some(parts) = reader.snapshots().parts(epoch)? else {
        return Ok(Err("a part of the file is damaged".into()));
    };
    let loaded = match snapshots::load(&parts, manifest) {
        Ok(loaded) => loaded,
        Err(error) => return Ok(Err(error.to_string())),
    };

    let logged = as_finding(reader.logged(epoch))?.ok().flatten();
    let cut = logged.as_ref().and_then(snapshots::cut_of);
    if cut.is_some_and(|cut| cut.id() != loaded.cut.id()) {
        return Ok(Err("its cut does not match the certificate log".into()));
    }
    Ok(Ok(()))
}
