//! Damage to a history whose older epochs have no items left, so their results cannot be computed again.

use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use ganglion::node::Resumed;

use super::damage::{Damage, Kind};
use super::{FAILURES_LISTED, recover};
use crate::cluster::{self, note};
use crate::generate::Generate;
use crate::random::Random;
use crate::reopen::Identity;
use crate::report::Report;
use crate::specimen::{self, Specimen};
use crate::{Options, reopen};

const EPOCHS: u64 = 300;
/// Older copies are taken at these epochs: one whose items are pruned later, and a recent one.
const COPIES: [u64; 2] = [100, 280];
/// The number of epochs in one results file.
const FILE_EPOCHS: u64 = 64;

/// The contents of a database directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Database {
    Missing,
    Current,
    Older,
    Junk,
}

/// The database directory, and the temporary one that a rewrite creates.
const DATABASES: [&str; 2] = ["state", "state/next"];

struct Trial {
    specimen: Specimen,
    older: [PathBuf; 2],
    /// The first epoch whose items are not pruned.
    items_from: u64,
    dir: PathBuf,
    random: Random,
}

/// Runs `cases` cases: half damage `results/`, a quarter damage `state/`, and a quarter simulate an
/// interrupted rewrite.
pub(super) fn run(options: &Options, cases: usize, report: &mut Report) -> anyhow::Result<()> {
    let binary = cluster::binary(options)?;
    let scratch = tempfile::Builder::new().prefix("ganglion-pruned-").tempdir()?;
    let mut trial = Trial::new(scratch.path(), options.seed)?;
    let mut ends = BTreeMap::<String, usize>::new();
    let mut failures = 0;
    for number in 0..cases {
        trial.specimen.copy_to(&trial.dir)?;
        let (group, case, may_lose) = match number % 4 {
            0 => ("databases removed or left over", trial.arrange(number / 4)?, 0..0),
            1 => ("state/ damaged", trial.damage("state")?.to_string(), 0..0),
            _ => {
                let damage = trial.damage("results")?;
                ("results/ damaged", damage.to_string(), trial.irreplaceable(&damage)?)
            }
        };
        match trial.start(&binary, &may_lose) {
            Ok(end) => *ends.entry(format!("  {group}: {end}")).or_default() += 1,
            Err(problem) => {
                failures += 1;
                if failures <= FAILURES_LISTED {
                    report.failure(format!("pruned history, {case}: {problem}"));
                }
            }
        }
    }
    let summary = format!("{cases} cases, {failures} failed");
    note(&format!("pruned history: {summary}"));
    report.figure(&format!("{EPOCHS} epochs, items from epoch {}", trial.items_from), summary);
    for (end, count) in ends {
        report.figure(&end, count);
    }
    Ok(())
}

impl Trial {
    fn new(scratch: &Path, seed: u64) -> anyhow::Result<Self> {
        let older = COPIES.map(|epoch| scratch.join(format!("epoch-{epoch}")));
        let last = scratch.join("last");
        Generate::small(EPOCHS, false).write(&last, &mut |epoch| {
            let copy = COPIES.iter().position(|copied| *copied == epoch);
            copy.map_or(Ok(()), |copy| reopen::copy(&last, &older[copy]))
        })?;
        let specimen = Specimen::of("pruned history", &last, Identity::observer(&last)?)?;
        let dir = scratch.join("case");
        specimen.copy_to(&dir)?;
        let resumed = specimen.restart(&dir).map_err(anyhow::Error::msg)?;
        let items_from = resumed.store.reader().complete_from().context("the log is empty")?;
        ensure!(items_from > COPIES[0], "the history still has the items of epoch {items_from}");
        ensure!(specimen.served.epochs() == usize::try_from(EPOCHS)?, "results are missing");
        Ok(Self { specimen, older, items_from, dir, random: Random::new(seed) })
    }

    /// Removes `state/`, plants leftovers of a rewrite, or both. The first cases are fixed: a
    /// deleted `state/`, and an intact one with a damaged or a stale copy.
    fn arrange(&mut self, number: usize) -> anyhow::Result<String> {
        use Database::{Current, Junk, Missing, Older};
        let mut any = || [Missing, Current, Older, Junk][self.random.index(4)];
        let databases = match number {
            0 => [Missing, Missing],
            1 => [Current, Junk],
            2 => [Current, Older],
            _ => [any(), any()],
        };
        for (name, database) in DATABASES.iter().zip(databases) {
            let to = self.dir.join(name);
            let older = &self.older[self.random.index(COPIES.len())];
            reopen::remove(&to)?;
            match database {
                Missing => {}
                Current => reopen::copy(&self.specimen.dir.join("state"), &to)?,
                Older => reopen::copy(&older.join("state"), &to)?,
                Junk => {
                    fs::create_dir_all(&to)?;
                    fs::write(to.join("db"), b"what no node wrote")?;
                }
            }
        }
        Ok(format!("{DATABASES:?} are {databases:?}"))
    }

    fn damage(&mut self, below: &str) -> anyhow::Result<Damage> {
        let older = &self.older[self.random.index(COPIES.len())];
        let damage = loop {
            let damage = Damage::draw(&self.dir, older, &mut self.random)?;
            let file =
                if damage.kind == Kind::Stray { damage.stray() } else { damage.file.clone() };
            if file.starts_with(below) {
                break damage;
            }
        };
        damage.apply(&self.dir, older)?;
        Ok(damage)
    }

    /// Returns the epochs in a damaged results file that cannot be recomputed, because their items
    /// are pruned.
    fn irreplaceable(&self, damage: &Damage) -> anyhow::Result<Range<u64>> {
        if damage.kind == Kind::Stray {
            return Ok(0..0);
        }
        let stem = damage.file.file_stem().and_then(|stem| stem.to_str());
        let first: u64 = stem.context("a file of results has no name")?.parse()?;
        Ok(first..(first + FILE_EPOCHS).min(self.items_from))
    }

    /// Opens the directory, runs `ganglion recover` if any damage is reported, and describes the
    /// outcome.
    fn start(&self, binary: &Path, may_lose: &Range<u64>) -> Result<&'static str, String> {
        let Specimen { identity, served, .. } = &self.specimen;
        if let Ok(resumed) = identity.resume(&self.dir)? {
            let gaps = served.gaps(resumed.store.reader(), &identity.manifest, ..)?;
            let verified = self.specimen.verify(&resumed);
            if verified.is_ok() {
                if let Some((epoch, error)) = gaps.unreadable.first() {
                    return Err(format!("verification passes, but epoch {epoch} fails: {error}"));
                }
                return match (self.lost(&resumed, may_lose)?, &resumed.rebuilt) {
                    (false, None) => Ok("starts with every result"),
                    (false, Some(_)) => Ok("rebuilds, with every result"),
                    (true, Some(_)) => Ok("rebuilds, without damaged results that have no items"),
                    (true, None) => Err(format!("epochs {:?} were lost silently", gaps.empty)),
                };
            }
        }
        let message = recover(binary, &self.dir).map_err(|error| error.to_string())?;
        let after = |problem| format!("after `recover`, {problem}; output: {message}");
        let resumed = identity.start(&self.dir).map_err(after)?;
        self.specimen.verify(&resumed).map_err(after)?;
        Ok(if self.lost(&resumed, may_lose).map_err(after)? {
            "reported; `recover` drops damaged results that have no items"
        } else {
            "reported; `recover` restores every result"
        })
    }

    /// Returns whether any results are missing. Losing one outside `may_lose` is an error.
    fn lost(&self, resumed: &Resumed, may_lose: &Range<u64>) -> Result<bool, String> {
        let Specimen { identity, served, .. } = &self.specimen;
        let reader = resumed.store.reader();
        let manifest = &identity.manifest;
        specimen::no_leftovers(&self.dir)?;
        served.unchanged(reader, manifest, ..may_lose.start)?;
        served.unchanged(reader, manifest, may_lose.end.max(may_lose.start)..)?;
        let gaps = served.gaps(reader, manifest, may_lose.clone())?;
        match gaps.unreadable.first() {
            Some((epoch, error)) => Err(format!("cannot read epoch {epoch}: {error}")),
            None => Ok(!gaps.empty.is_empty()),
        }
    }
}
