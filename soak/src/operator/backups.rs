//! Takes backups, and tries them in a scratch directory.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, anyhow, ensure};
use ganglion::config::MANIFEST_NAME;
use ganglion_persist::{Rows, stored_cut};
use ganglion_storage::Store;
use ganglion_types::merkle;

use super::commands::Ended;
use super::copies::{Copies, require_none};
use super::damage::{Part, epochs_on_disk};
use super::{EPOCH_MS, Invariant, Operator};
use crate::cluster::pause;
use crate::reopen;

#[derive(Clone, Debug)]
pub(super) struct Backup {
    pub(super) file: String,
    /// The hotkey that its settings name.
    pub(super) key: String,
    pub(super) copies: Copies,
}

/// The file that a warning says was kept for the epochs that the node lost, and the last of those.
fn kept_for_loss(warning: &str) -> Option<(&str, u64)> {
    let file = warning.split_once("That is kept as ")?.1.strip_suffix('.')?;
    Some((file, file.split_once(".epoch-")?.1.split('.').next()?.parse().ok()?))
}

fn reports_damage(ended: &Ended) -> bool {
    ended.stderr.contains("data is damaged")
}

/// Requires that `backup` failed exactly if it reported damage.
fn written(ended: Ended) -> anyhow::Result<Ended> {
    if !reports_damage(&ended) {
        return ended.success();
    }
    anyhow::ensure!(!ended.succeeded, "`backup` reported damage, and still succeeded");
    Ok(ended)
}

/// Copies a stream, and stalls for several epochs while the writer is blocked on the full pipe.
fn read_slowly(mut from: io::PipeReader, mut to: File) -> io::Result<u64> {
    for _ in 0..3 {
        io::copy(&mut (&mut from).take(8 << 10), &mut to)?;
        pause(Duration::from_millis(EPOCH_MS));
    }
    io::copy(&mut from, &mut to)
}

impl Operator {
    /// Names a node's next backup, and records what it must contain.
    pub(super) fn next_backup(&self, node: usize) -> Backup {
        let site = &self.sites[node];
        let file = format!("backups/{}-{}-{}", self.name(node), self.step, site.backups.len());
        Backup { file, key: site.key.clone(), copies: site.copies.clone() }
    }

    /// Replaces a node's one backup file, as a nightly job does, and copies it for later steps.
    fn write_backup(&mut self, node: usize, backup: &Backup) -> anyhow::Result<Ended> {
        let name = self.name(node);
        let nightly = format!("backups/{name}.backup");
        let line = format!("backup --node {name} --out {nightly} --force");
        let ended = written(self.attempt(&line, None)?)?;
        fs::copy(self.path(&nightly), self.path(&backup.file))?;
        if !reports_damage(&ended) {
            self.sites[node].undamaged.clone_from(&backup.file);
        }
        Ok(ended)
    }

    /// Keeps the backup of an undamaged node. A needless warning would excuse any backup.
    fn keep_backup(&mut self, node: usize, backup: &Backup, ended: &Ended) {
        let Copies { results, cuts } = &backup.copies;
        let is_true = |(file, epoch): (&str, u64)| {
            self.path(file).exists() && !(results.contains(&epoch) && cuts.contains(&epoch))
        };
        let mut warnings =
            ended.stderr.lines().filter(|line| line.to_lowercase().contains("warning"));
        if !warnings.all(|warning| kept_for_loss(warning).is_some_and(is_true)) {
            let error = anyhow!("{} has no damage: {}", self.name(node), ended.stderr.trim());
            self.judge(Invariant::Backup, Err(error));
        }
        self.sites[node].backups.push(backup.clone());
    }

    pub(super) fn back_up(&mut self, node: usize) -> anyhow::Result<Backup> {
        let backup = self.next_backup(node);
        let ended = self.write_backup(node, &backup)?;
        self.keep_backup(node, &backup, &ended);
        Ok(backup)
    }

    pub(super) fn back_up_slowly(&mut self, node: usize) -> anyhow::Result<()> {
        let backup = self.next_backup(node);
        let file = File::create(self.path(&backup.file))?;
        let (reader, writer) = io::pipe()?;
        let reading = thread::spawn(|| read_slowly(reader, file));
        let line = format!("backup --node {} --out -", self.name(node));
        let ended = written(self.attempt(&line, Some(writer.into()))?)?;
        reading.join().map_err(|_| anyhow!("the backup's reader panicked"))??;

        self.keep_backup(node, &backup, &ended);
        self.judge(Invariant::Backup, self.try_backup(node, &backup));
        Ok(())
    }

    /// Backs up a damaged node, and returns whether that reported damage. If not, the backup must
    /// restore all that `intact` had before the damage, and otherwise all that was not damaged.
    pub(super) fn back_up_damaged(&mut self, node: usize, intact: Backup) -> anyhow::Result<bool> {
        let is_reported = reports_damage(&self.write_backup(node, &intact)?);
        let verdict = if is_reported { "`backup` warned" } else { "`backup` gave no warning" };
        self.log(&format!("  {verdict}"));

        let backup = if is_reported { self.next_backup(node) } else { intact };
        self.judge(Invariant::Backup, self.try_backup(node, &backup).context(verdict));
        if is_reported {
            self.judge(Invariant::Backup, self.check_undamaged(node));
        }
        Ok(is_reported)
    }

    fn check_undamaged(&self, node: usize) -> anyhow::Result<()> {
        let name = format!("backups/{}.backup.undamaged", self.name(node));
        let kept = fs::read(self.path(&name)).with_context(|| format!("cannot read {name}"))?;
        let expected = &self.sites[node].undamaged;
        ensure!(kept == fs::read(self.path(expected))?, "{name} differs from {expected}");
        Ok(())
    }

    /// Restores a backup without running it, and checks each result against its certified root.
    pub(super) fn try_backup(&self, node: usize, backup: &Backup) -> anyhow::Result<()> {
        let dir = self.path("drill");
        reopen::remove(&dir)?;
        self.call(&format!("restore {} --data-dir drill --wait-for-peer", backup.file))?;

        let manifest = ganglion::manifest::load(&self.path(MANIFEST_NAME))?;
        let (store, _) = Store::open(&dir, *manifest.subnet_id().as_bytes())?;
        let reader = store.reader();
        let last = reader.applied()?.unwrap_or(0);
        let mut copies = backup.copies.clone();
        if !self.is_archive(node) {
            copies.expire(last);
        }

        // Tables cannot be rebuilt past an epoch that is lost. The store hides the later ones until
        // it has synced that epoch, so their records are looked up in the files.
        if !copies.cuts.contains(&(last + 1)) {
            let cuts = epochs_on_disk(&dir, Part::Backfill)?;
            let results = epochs_on_disk(&dir, Part::Results)?;
            copies.results.retain(|epoch| {
                *epoch <= last || !cuts.contains(epoch) || !results.contains(epoch)
            });
        }

        let is_intact = |epoch: u64| {
            let cut = stored_cut(reader, epoch).ok()??;
            let rows = Rows::Result(epoch).read(reader).ok()??;
            Some(
                merkle::root(&rows) == cut.result_root
                    && *self.cuts.get(&epoch)? == cut.id().to_string(),
            )
        };
        require_none(
            copies.results.into_iter().filter(|epoch| is_intact(*epoch) != Some(true)),
            &backup.file,
        )
    }
}
