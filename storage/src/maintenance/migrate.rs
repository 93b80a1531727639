//! Migrates the layouts of older releases to the current one, at open and before anything is read.
//!
//! ```text
//!  open ─► bring_up ─► for each migration, oldest first: found? ─► write the new beside the old ─► sync ─► remove the old
//! ```
//!
//! A migration can be interrupted at any point: the old data stays authoritative until it is
//! removed, and the migration starts over. There is no downgrade: an older release rejects the new
//! layout by its format number.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use crate::error::{Damage, OpenError, Part};
use crate::files::codec::{Context, Fields, hash};
use crate::files::disk::{DiskFile, remove_if_exists};
use crate::history::certificate_log::{self, CertificateLog, Logged};
use crate::store::Paths;
use crate::store::open::from_store;

/// A migration from one older layout.
struct Migration {
    /// Description of the old layout, for log messages.
    from: &'static str,
    /// Returns whether a directory has the old layout.
    is_needed: fn(&Paths) -> io::Result<bool>,
    /// Writes the new files and removes the old ones.
    run: fn(&Paths) -> Result<(), OpenError>,
}

/// All migrations, oldest first.
const MIGRATIONS: [Migration; 1] = [Migration {
    from: "a certificate log of one file",
    is_needed: single_log::is_needed,
    run: single_log::run,
}];

/// Whether a data directory has the layout of an older release.
pub(crate) fn is_due(paths: &Paths) -> Result<bool, OpenError> {
    for migration in &MIGRATIONS {
        if (migration.is_needed)(paths).map_err(OpenError::io(&paths.dir))? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Migrates a data directory to the current layout.
///
/// # Errors
/// [`OpenError::Damaged`] if the old data is invalid, in which case it is left unchanged. Also
/// [`OpenError::OtherSubnet`] or [`OpenError::Newer`] for data of another subnet or a newer
/// release, or an I/O error.
pub(crate) fn run_pending(paths: &Paths) -> Result<(), OpenError> {
    for migration in &MIGRATIONS {
        if (migration.is_needed)(paths).map_err(OpenError::io(&paths.dir))? {
            tracing::info!(from = migration.from, "migrating the data directory");
            (migration.run)(paths)?;
            tracing::info!(from = migration.from, "migrated");
        }
    }
    Ok(())
}

/// Migrates format 1: the single file `certificates.log`, with an 80-byte header and items in every
/// record.
mod single_log {
    use super::*;

    const MAGIC: &[u8; 8] = b"GNGLCERT";
    const RECORD_MAGIC: &[u8; 4] = b"CREC";
    static HEADER_CONTEXT: Context = Context::new("ganglion storage certificate log header");
    static RECORD_CONTEXT: Context = Context::new("ganglion storage certificate log record");
    static PAYLOAD_CONTEXT: Context = Context::new("ganglion storage certificate log payload");
    const FORMAT: u32 = 1;
    const HEADER_BYTES: usize = 80;
    const RECORD_BYTES: usize = 112;

    fn path(paths: &Paths) -> PathBuf {
        paths.dir.join("certificates.log")
    }

    pub(super) fn is_needed(paths: &Paths) -> io::Result<bool> {
        Ok(paths.disk.list(&paths.dir)?.contains(&path(paths)))
    }

    struct OldLog {
        file: Arc<dyn DiskFile>,
        header_hash: [u8; 32],
        /// Hash of the last record read.
        last: [u8; 32],
        at: u64,
    }

    struct Record {
        epoch: u64,
        payload: Vec<u8>,
        hash: [u8; 32],
        end: u64,
    }

    impl OldLog {
        fn open(paths: &Paths) -> Result<Self, OpenError> {
            let path = path(paths);
            let damaged = || OpenError::damaged(&paths.dir, Part::CertificateLog, Damage::Header);
            let file = paths.disk.open(&path).map_err(OpenError::io(&path))?;
            let mut head = [0; HEADER_BYTES];
            let read = file.read_at(0, &mut head).map_err(OpenError::io(&path))?;

            let (covered, digest) = head.split_last_chunk::<32>().ok_or_else(damaged)?;
            let mut fields = Fields::new(covered);
            let is_valid = read == HEADER_BYTES && hash(&HEADER_CONTEXT, &[covered]) == *digest;
            if !is_valid || fields.array::<8>().as_ref() != Some(MAGIC) {
                return Err(damaged());
            }

            match (fields.u32(), fields.u32(), fields.array::<32>()) {
                (Some(FORMAT), Some(0), Some(subnet)) if subnet == paths.subnet => {}
                (Some(FORMAT), Some(0), Some(_)) => {
                    return Err(OpenError::OtherSubnet { dir: paths.dir.clone() });
                }
                _ => return Err(damaged()),
            }
            Ok(Self { file, header_hash: *digest, last: *digest, at: HEADER_BYTES as u64 })
        }

        /// The record at `offset`, if an intact one is there.
        fn record_at(&self, offset: u64) -> io::Result<Option<(Record, [u8; 32])>> {
            let mut head = [0; RECORD_BYTES];
            if self.file.read_at(offset, &mut head)? < RECORD_BYTES {
                return Ok(None);
            }

            let Some((covered, found)) = head.split_last_chunk::<32>() else { return Ok(None) };
            let expected =
                hash(&RECORD_CONTEXT, &[&self.header_hash, &offset.to_be_bytes(), covered]);
            let mut fields = Fields::new(covered);
            let (Some(magic), Some(length), Some(epoch), Some(prev), Some(digest)) = (
                fields.array::<4>(),
                fields.u32(),
                fields.u64(),
                fields.array::<32>(),
                fields.array::<32>(),
            ) else {
                return Ok(None);
            };
            let length = usize::try_from(length).unwrap_or(usize::MAX);
            if magic != *RECORD_MAGIC
                || expected != *found
                || length > certificate_log::BUNDLE_BYTES_MAX
            {
                return Ok(None);
            }

            let mut payload = vec![0; length];
            let start = offset.saturating_add(RECORD_BYTES as u64);
            if self.file.read_at(start, &mut payload)? < length
                || hash(&PAYLOAD_CONTEXT, &[&payload]) != digest
            {
                return Ok(None);
            }
            let end = start.saturating_add(length as u64);
            Ok(Some((Record { epoch, payload, hash: *found, end }, prev)))
        }

        /// The next record of the chain.
        fn next(&mut self, after: Option<u64>) -> io::Result<Option<Record>> {
            let Some((record, prev)) = self.record_at(self.at)? else { return Ok(None) };
            let follows = after.is_none_or(|after| after.saturating_add(1) == record.epoch);
            if prev != self.last || !follows {
                return Ok(None);
            }
            self.at = record.end;
            self.last = record.hash;
            Ok(Some(record))
        }

        /// The last epoch of the chain.
        fn last_epoch(mut self) -> io::Result<Option<u64>> {
            let mut last = None;
            while let Some(record) = self.next(last)? {
                last = Some(record.epoch);
            }
            Ok(last)
        }

        /// Whether an intact record exists anywhere after the end of the hash chain.
        fn has_later_record(&self, size: u64) -> io::Result<bool> {
            for offset in self.at.saturating_add(1)..size {
                let mut magic = [0; 4];
                if self.file.read_at(offset, &mut magic)? == 4
                    && magic == *RECORD_MAGIC
                    && self.record_at(offset)?.is_some()
                {
                    return Ok(true);
                }
            }
            Ok(false)
        }
    }

    /// Renames the old log to `certificates.log.corrupt-<n>`, using the first free number.
    fn move_to_quarantine(paths: &Paths) -> io::Result<()> {
        let names = paths.disk.list(&paths.dir)?;
        let quarantined =
            (1_u32..).map(|n| paths.dir.join(format!("certificates.log.corrupt-{n}")));
        if let Some(quarantined) =
            quarantined.into_iter().find(|quarantined| !names.contains(quarantined))
        {
            tracing::warn!(to = %quarantined.display(), "quarantined an old copy of the certificate log");
            paths.disk.rename(&path(paths), &quarantined)?;
        }
        paths.disk.sync_dir(&paths.dir)
    }

    pub(super) fn run(paths: &Paths) -> Result<(), OpenError> {
        let dir = &paths.dir;
        let disk = &paths.disk;
        let mut old = OldLog::open(paths)?;
        let io = |error: io::Error| OpenError::Io { path: path(paths), source: error };

        // An interrupted migration cannot write later epochs than the old file has. If the segments
        // do have later ones, the old file is a stale copy that was restored.
        let present = certificate_log::latest_epoch(disk.as_ref(), dir, &paths.subnet)?;
        if present.is_some() && present > OldLog::open(paths)?.last_epoch().map_err(io)? {
            return move_to_quarantine(paths).map_err(io);
        }

        // Discard the output of an interrupted run: the old file is authoritative while it exists.
        for path in disk.list(dir).map_err(io)? {
            let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
            if name.starts_with("certificates-") {
                remove_if_exists(disk.as_ref(), &path).map_err(io)?;
            }
        }

        let mut new = CertificateLog::create(disk, dir, &paths.subnet).map_err(io)?;

        let mut last = None;
        while let Some(record) = old.next(last).map_err(io)? {
            // The first record of a node that joined from a snapshot has no items, and an
            // `EpochBundle` without items has the same encoding as a `CertifiedCut`.
            let joined = last.is_none() && record.epoch > 1;
            let logged =
                if joined { Logged::Cut(record.payload) } else { Logged::Whole(record.payload) };
            new.append(record.epoch, &logged).map_err(|error| from_store(dir, error))?;
            last = Some(record.epoch);
        }

        let size = old.file.size().map_err(io)?;
        if size > old.at && old.has_later_record(size).map_err(io)? {
            let epoch = last.map_or(1, |last| last.saturating_add(1));
            let damage = Damage::Record { epoch, offset: old.at };
            return Err(OpenError::damaged(dir, Part::CertificateLog, damage));
        }

        new.sync().map_err(|error| from_store(dir, error))?;
        disk.sync_dir(dir).map_err(io)?;
        drop(new);

        // The old file is deleted only after the new log has been read back.
        let read = CertificateLog::open(disk, dir, &paths.subnet, paths.segment_epochs, last)?;
        if read.last() != last {
            return Err(OpenError::damaged(dir, Part::CertificateLog, Damage::Missing));
        }
        disk.remove(&path(paths)).map_err(io)?;
        disk.sync_dir(dir).map_err(io)
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::path::Path;

    use super::*;
    use crate::files::disk::Disk;
    use crate::files::faulty::{Crash, FaultyDisk};
    use crate::store::{SigningStatus, Store};

    const SUBNET: [u8; 32] = [0x51; 32];
    const DIR: &str = "/node";

    /// The directory of a node that stopped at epoch 70, as a release with format 1 left it.
    fn old() -> FaultyDisk {
        let disk = FaultyDisk::new();
        let dir = Path::new(DIR);
        disk.create_dir(dir).unwrap();
        let files: [(&str, &[u8]); 3] = [
            ("certificates.log", include_bytes!("../../tests/fixtures/format-1/certificates.log")),
            ("watermark", include_bytes!("../../tests/fixtures/format-1/watermark")),
            (
                "agreement-00000000000000000070.log",
                include_bytes!("../../tests/fixtures/format-1/agreement-00000000000000000070.log"),
            ),
        ];
        for (name, content) in files {
            disk.plant(&dir.join(name), content);
        }
        disk
    }

    fn bundle(epoch: u64) -> Vec<u8> {
        format!("bundle of epoch {epoch}").into_bytes().repeat(1 + epoch as usize % 5)
    }

    fn open(disk: &FaultyDisk) -> Result<(Store, crate::Recovered), OpenError> {
        Store::open_on(Arc::new(disk.clone()), Path::new(DIR), SUBNET)
    }

    fn is_migrated(disk: &FaultyDisk) {
        let (store, found) = open(disk).unwrap();
        assert_eq!(found.certified, Some(70));
        assert_matches!(&found.standing, SigningStatus::Whole { entries } if entries.len() == 1);
        for epoch in 1..=70 {
            assert_eq!(store.reader().bundle(epoch).unwrap(), Some(bundle(epoch)), "{epoch}");
        }
        assert!(disk.content(&Path::new(DIR).join("certificates.log")).is_none());
    }

    #[test]
    fn a_directory_of_format_1_opens_with_every_epoch() {
        let disk = old();
        is_migrated(&disk);
        is_migrated(&disk);
    }

    #[test]
    fn power_lost_at_any_operation_of_the_migration_loses_nothing() {
        let baseline = old();
        let before = baseline.operations();
        is_migrated(&baseline);
        let operations = baseline.operations() - before;
        assert!(operations > 60, "{operations}");
        for cut in 0..operations {
            for crash in [Crash::LoseAll, Crash::KeepAll] {
                let disk = old();
                disk.cut_power_at(disk.operations() + cut);
                drop(open(&disk));
                disk.crash(crash);
                is_migrated(&disk);
            }
        }
    }

    #[test]
    fn a_restored_old_log_does_not_replace_the_current_log() {
        let name = Path::new(DIR).join("certificates.log");
        let disk = old();
        let copy = disk.content(&name).unwrap();
        let (mut store, found) = open(&disk).unwrap();
        store.commit_genesis(b"genesis".to_vec(), Vec::new()).unwrap();
        for epoch in found.unapplied().chain([71]) {
            let bundle = bundle(epoch);
            let commit = crate::EpochCommit { epoch, bundle, ..crate::EpochCommit::default() };
            store.commit_epoch(commit).unwrap();
        }
        drop(store);
        disk.plant(&name, &copy);
        for _ in 0..2 {
            let (store, found) = open(&disk).unwrap();
            assert_eq!(found.certified, Some(71));
            assert_eq!(store.reader().bundle(71).unwrap(), Some(bundle(71)));
        }
        let quarantined = disk.content(&Path::new(DIR).join("certificates.log.corrupt-1"));
        assert_eq!((quarantined, disk.content(&name)), (Some(copy), None));
    }

    #[test]
    fn migration_truncates_a_torn_tail_and_keeps_a_damaged_file() {
        let name = Path::new(DIR).join("certificates.log");
        let disk = old();
        let log = disk.content(&name).unwrap();
        disk.plant(&name, &[&log[..], b"CREC and half a record"].concat());
        is_migrated(&disk);

        let disk = old();
        assert!(disk.flip(&name, log.len() / 2, 1));
        let damaged = disk.content(&name).unwrap();
        let refused = open(&disk).expect_err("damage");
        assert!(
            matches!(refused, OpenError::Damaged { part: Part::CertificateLog, .. }),
            "{refused}"
        );
        assert_eq!(disk.content(&name), Some(damaged));

        // The watermark reveals that the end of the log is missing.
        let disk = old();
        disk.plant(&name, &log[..log.len() - 500]);
        assert_matches!(open(&disk), Err(OpenError::Damaged { .. }));
        let refused = Store::open_on(Arc::new(old()), Path::new(DIR), [1; 32]).unwrap_err();
        assert_matches!(refused, OpenError::OtherSubnet { .. }, "{refused}");
    }
}
