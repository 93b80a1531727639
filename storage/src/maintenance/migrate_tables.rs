//! Migrates tables of schema 1, which stored every past epoch in the database.
//!
//! Results and committees move to the results files. The live rows are copied to a new database,
//! which replaces the old one as in any [rewrite](crate::tables::database). The old database is unchanged
//! until then, so an interrupted migration starts over.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

use super::inspect::size_of;
use crate::error::StoreError;
use crate::history::bundle::{Parts, next_committee_root};
use crate::history::certificate_log::Logged;
use crate::history::results::{RESULTS_DIR, Record, ResultWriter};
use crate::store::reader::Reader;
use crate::tables::backend::Backend;
use crate::tables::database::{Database, Engine, copy_rows};
use crate::tables::schema::{
    BLOBS, BLOBS_BY_EPOCH, CERTIFICATES, CHUNKS, COMMITTEES, COMMITTEES_BY_EPOCH, CUTS, EPOCHS,
    ITEMS, ITEMS_BY_EPOCH, LISTS, LISTS_BY_EPOCH, META, MetaKey, PEERS, SCHEMA, STATE,
};
use crate::tables::table::{Step, Tables};

/// The tables that are copied unchanged.
const LIVE_TABLES: [u8; 7] = [
    META.prefix,
    STATE.prefix,
    LISTS.prefix,
    LISTS_BY_EPOCH.prefix,
    BLOBS.prefix,
    BLOBS_BY_EPOCH.prefix,
    PEERS.prefix,
];
/// Number of epochs sampled to estimate the disk space that all results need.
const SAMPLED_EPOCHS: u64 = 32;
/// Extra disk space required for the new database and for the node to keep running.
const SPARE_BYTES: u64 = 32 << 20;
/// Maximum number of progress lines that a migration logs.
const PROGRESS_LINES: u64 = 20;

/// Migrates tables of schema 1 to the current schema, unless they are a temporary copy. If rows are
/// damaged, it saves all other results and returns the damage, so that a rebuild loses as little as
/// possible.
pub(crate) fn migrate_tables(
    reader: &mut Reader,
    database: &Database,
    results: &mut ResultWriter,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<(), StoreError> {
    if reader.schema >= SCHEMA {
        return Ok(());
    }
    let Some(engine) = database.engine() else { return Ok(()) };

    let migration = Migration::plan(reader, results)?;
    if engine == Engine::Sled {
        migration.check_space()?;
    }

    let prepared = database.prepare(engine, |next| {
        let tables = Tables::new(Arc::clone(&next));
        migration.copy_epochs(results, &tables, progress)?;
        migration.copy_live_rows(database, next.as_ref(), &tables)
    });
    prepared.inspect_err(|_| results.discard_unsynced())?;

    database.swap(engine)?;
    reader.schema = SCHEMA;
    tracing::info!("migrated the state database");
    Ok(())
}

struct Migration<'a> {
    old: &'a Reader,
    /// The first epoch after genesis that is in the tables or the certificate log.
    first: u64,
    /// The first epoch that gets a results record. Retention would delete any earlier file.
    first_recorded: u64,
    applied: u64,
}

impl<'a> Migration<'a> {
    fn plan(old: &'a Reader, results: &ResultWriter) -> Result<Self, StoreError> {
        let in_tables = old.tables.scan(&EPOCHS, &[], Some(&0), 1);
        // Damage is reported when that epoch is copied.
        let in_tables = in_tables.ok().and_then(|mut rows| rows.pop()).map(|(epoch, _)| epoch);
        let in_log = old.certified().map(|(first, _)| first);
        let first = in_tables.into_iter().chain(in_log).min().unwrap_or(1);
        let first_recorded = results.file_start(old.needed_results_from()?).max(first);
        Ok(Self { old, first, first_recorded, applied: old.applied()?.unwrap_or(0) })
    }

    /// Fails if the estimated size of the results exceeds the free disk space.
    fn check_space(&self) -> Result<(), StoreError> {
        let dir = &self.old.paths.dir;
        let epochs = (self.applied + 1).saturating_sub(self.first_recorded);
        let mut sampled = 0;
        let mut bytes = 0;
        let step = usize::try_from(epochs.div_ceil(SAMPLED_EPOCHS).max(1)).unwrap_or(usize::MAX);
        for epoch in (self.first_recorded..=self.applied).rev().step_by(step) {
            // Skip damaged epochs here; the migration itself reports them.
            let Ok(record) = self.record(epoch, None) else { continue };
            sampled += 1;
            bytes += record.bytes();
        }

        let results = (bytes / u64::max(sampled, 1)).saturating_mul(epochs);
        let (_, written) = size_of(&dir.join(RESULTS_DIR)).map_err(StoreError::io(dir))?;
        let needed = (results + results / 10).saturating_sub(written) + SPARE_BYTES;

        let usage = rustix::fs::statvfs(dir).map_err(|error| StoreError::io(dir)(error.into()))?;
        let free = usage.f_bavail.saturating_mul(usage.f_frsize);
        // A file system that reports a total size of zero may still have free space.
        if free >= needed || usage.f_blocks == 0 {
            return Ok(());
        }

        let reason = format!(
            "migrating the state database needs {} MiB of free space, but only {} MiB are free; \
             the old database is unchanged, and its space is freed once the migration ends",
            needed.div_ceil(1 << 20),
            free >> 20
        );
        Err(StoreError::io(dir)(io::Error::new(io::ErrorKind::StorageFull, reason)))
    }

    fn copy_epochs(
        &self,
        results: &mut ResultWriter,
        new: &Tables,
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<(), StoreError> {
        let total = (self.applied + 1).saturating_sub(self.first);
        let mut damage = None;
        for (done, epoch) in (0_u64..).zip(self.first..=self.applied) {
            progress(done, total);
            if done.is_multiple_of(total.div_ceil(PROGRESS_LINES).max(64)) {
                tracing::info!(done, total, "migrating the state database");
            }
            match self.copy_epoch(epoch, results, new) {
                Err(
                    error @ (StoreError::Damaged { .. } | StoreError::Database { full: false, .. }),
                ) => {
                    damage.get_or_insert(error);
                }
                other => other?,
            }
        }

        results.sync()?;
        damage.map_or(Ok(()), Err)
    }

    /// Writes an epoch's results record, and copies the rows that the certificate log lacks to the
    /// new tables.
    fn copy_epoch(
        &self,
        epoch: u64,
        results: &mut ResultWriter,
        new: &Tables,
    ) -> Result<(), StoreError> {
        let old = &self.old.tables;
        if epoch < self.first_recorded && !old.contains(&CUTS, &epoch)? {
            return Ok(());
        }

        let logged = self.logged(epoch)?;
        let parts = logged.as_ref().and_then(|logged| Parts::decode(logged.bytes()));
        // A repaired log may start later than the tables do, and earlier epochs may have no
        // results.
        if epoch >= self.first_recorded && self.old.results(epoch)?.is_some() {
            results.put_keeping_results(&self.record(epoch, parts)?)?;
        }

        let mut step = Step::default();
        let in_log = [parts.map(|parts| parts.cut), parts.map(|parts| parts.certificate)];
        for (table, in_log) in [&CUTS, &CERTIFICATES].into_iter().zip(in_log) {
            if let Some(row) = old.get(table, &epoch)?.filter(|row| Some(&**row) != in_log) {
                step.put(table, &epoch, row);
            }
        }
        // For later epochs, the committee is stored in the previous epoch's results record.
        if epoch <= self.first_recorded
            && let Some(members) = old.get(&COMMITTEES_BY_EPOCH, &epoch)?
        {
            step.put(&COMMITTEES_BY_EPOCH, &epoch, members);
        }
        new.commit(step)
    }

    /// Reads an epoch from the certificate log. A damaged record counts as absent, so that the
    /// copies in the tables are kept.
    fn logged(&self, epoch: u64) -> Result<Option<Logged>, StoreError> {
        match self.old.logged(epoch) {
            Err(StoreError::Damaged { .. }) => Ok(None),
            other => other,
        }
    }

    fn record(&self, epoch: u64, parts: Option<Parts<'_>>) -> Result<Record, StoreError> {
        let rows = self.old.results(epoch)?.unwrap_or_default();
        // Ignore a damaged committee, so that the result rows are still saved.
        let old = &self.old.tables;
        let by_root = || old.get(&COMMITTEES, &next_committee_root(parts?.cut)?).ok()?;
        let committee = old.get(&COMMITTEES_BY_EPOCH, &(epoch + 1)).ok().flatten().or_else(by_root);
        let prefix = parts.and_then(|parts| parts.prefix());
        Record::new(epoch, prefix, committee.unwrap_or_default(), rows)
    }

    fn copy_live_rows(
        &self,
        from: &dyn Backend,
        to: &dyn Backend,
        new: &Tables,
    ) -> Result<(), StoreError> {
        for table in LIVE_TABLES {
            copy_rows(from, to, &[table]..&[table + 1])?;
            copy_rows(from, to, &[CHUNKS, table]..&[CHUNKS, table + 1])?;
        }
        self.copy_items(new)?;
        self.copy_committees(new)?;

        let mut step = Step::default();
        if let Some(genesis) = self.old.tables.get(&CUTS, &0)? {
            step.put(&CUTS, &0, genesis);
        }
        step.put(&META, &MetaKey::Schema, SCHEMA.to_be_bytes().to_vec());
        new.commit(step)
    }

    /// Copies the items that the certificate log does not contain.
    fn copy_items(&self, new: &Tables) -> Result<(), StoreError> {
        let old = &self.old.tables;
        let mut logged: Option<(u64, Vec<[u8; 32]>)> = None;
        old.walk(&ITEMS_BY_EPOCH, |key @ (epoch, id), size| {
            if logged.as_ref().is_none_or(|(of, _)| of != epoch) {
                let bundle =
                    self.logged(*epoch)?.filter(|logged| matches!(logged, Logged::Whole(_)));
                let parts = bundle.as_ref().and_then(|bundle| Parts::decode(bundle.bytes()));
                let ids = parts.into_iter().flat_map(Parts::items).map(|(id, _)| id);
                logged = Some((*epoch, ids.collect()));
            }
            if logged.as_ref().is_some_and(|(_, ids)| ids.binary_search(id).is_ok()) {
                return Ok(());
            }

            let mut step = Step::default();
            if let Some(row) = old.get(&ITEMS, id)? {
                step.put(&ITEMS, id, row);
                step.put(&ITEMS_BY_EPOCH, key, size);
            }
            new.commit(step)
        })
    }

    /// Keeps the committees that cannot be found through a cut and its record.
    fn copy_committees(&self, new: &Tables) -> Result<(), StoreError> {
        let old = &self.old.tables;
        let mut recorded = BTreeSet::new();
        old.walk(&CUTS, |epoch, cut| {
            if *epoch >= self.first_recorded {
                recorded.extend(next_committee_root(&cut));
            }
            Ok(())
        })?;
        old.walk(&COMMITTEES, |root, members| {
            let mut step = Step::default();
            if !recorded.contains(root) {
                step.put(&COMMITTEES, root, members);
            }
            new.commit(step)
        })
    }
}
