//! Data directories of stopped nodes, with the results and proofs that a copy must still serve
//! after a fault.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use flate2::read::GzDecoder;
use ganglion::node::Resumed;
use ganglion_persist::verify::verify;
use ganglion_testnet::layout::Layout;
use ganglion_testnet::process;

use crate::Options;
use crate::generate::Generate;
use crate::reopen::{self, Expected, Identity};
use crate::served::Served;

/// Each release, its recorded files, and the number of epochs for which its validator has results.
const RELEASES: [(&str, &[u8], usize); 2] = [
    ("64a8e2b", include_bytes!("../../node/tests/fixtures/release/64a8e2b/files.tar.gz"), 12),
    ("3beb3b8f", include_bytes!("../../node/tests/fixtures/release/3beb3b8f/files.tar.gz"), 256),
];
/// Epochs of the history that `--release-soak` generates.
const GENERATED_EPOCHS: usize = 700;

/// A data directory that is never opened, only copied.
#[derive(Debug)]
pub(crate) struct Specimen {
    pub(crate) name: String,
    pub(crate) dir: PathBuf,
    pub(crate) identity: Identity,
    pub(crate) served: Served,
    /// The last certified epoch.
    pub(crate) last: u64,
    signed: Expected,
}

impl Specimen {
    /// Records the results and proofs served by an undamaged copy of `dir`, which must pass
    /// `db verify`.
    pub(crate) fn of(name: &str, dir: &Path, identity: Identity) -> anyhow::Result<Self> {
        let copy = tempfile::Builder::new().prefix("ganglion-specimen-").tempdir()?;
        reopen::copy(dir, copy.path())?;
        let resumed = identity.start(copy.path()).map_err(anyhow::Error::msg)?;
        ensure!(resumed.rebuilt.is_none(), "{name} is damaged: {:?}", resumed.rebuilt);
        let served = Served::of(resumed.store.reader(), &identity.manifest)?;
        let last = resumed.epoch;
        let signed = Expected::signed_by(&resumed);
        let specimen = Self { name: name.into(), dir: dir.into(), identity, served, last, signed };
        specimen.verify(&resumed).map_err(anyhow::Error::msg)?;
        Ok(specimen)
    }

    /// Generates a history in `dir` with the current code.
    pub(crate) fn generated(dir: &Path, options: &Generate) -> anyhow::Result<Self> {
        options.write(dir, &mut |_| Ok(()))?;
        Self::of("generated history", dir, Identity::observer(dir)?)
    }

    /// Unpacks the data directories written by earlier releases into `scratch`.
    pub(crate) fn released(options: &Options, scratch: &Path) -> anyhow::Result<Vec<Self>> {
        let mut specimens = Vec::new();
        for (release, files, epochs) in RELEASES {
            let root = scratch.join(release);
            tar::Archive::new(GzDecoder::new(files)).unpack(&root)?;
            let layout = Layout::new(&root.join("home"))?;
            let specimen = Self::of(release, &layout.node("v"), Identity::in_home(&layout, "v")?)?;
            specimens.push(specimen.with_results(epochs)?);
        }
        if let Some(soak) = &options.release_soak {
            let dir = scratch.join("released-history");
            let mut generate = Command::new(soak);
            generate.arg("generate").arg(&dir).args(["--validators=8", "--miners=24"]);
            let output = generate.arg(format!("--epochs={GENERATED_EPOCHS}")).output();
            let output = output.with_context(|| format!("cannot run {}", soak.display()))?;
            ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
            let specimen = Self::of("a released `generate`", &dir, Identity::observer(&dir)?)?;
            specimens.push(specimen.with_results(GENERATED_EPOCHS)?);
        }
        Ok(specimens)
    }

    /// Guards against a migration that loses results even without a fault.
    fn with_results(self, epochs: usize) -> anyhow::Result<Self> {
        let name = &self.name;
        let found = self.served.epochs();
        ensure!(found >= epochs, "{name} has results of {found} epochs, expected {epochs}");
        Ok(self)
    }

    /// Replaces `to` with a copy of the directory.
    pub(crate) fn copy_to(&self, to: &Path) -> anyhow::Result<()> {
        reopen::remove(to)?;
        reopen::copy(&self.dir, to)
    }

    /// Opens a copy, which must have every epoch, result and signature of the original.
    pub(crate) fn restart(&self, dir: &Path) -> Result<Resumed, String> {
        let mut resumed = self.identity.start(dir)?;
        if resumed.epoch != self.last {
            return Err(format!("it resumes at epoch {}, not {}", resumed.epoch, self.last));
        }
        let unchanged = self.served.unchanged(resumed.store.reader(), &self.identity.manifest, ..);
        unchanged.map_err(|problem| format!("{problem}; rebuilt: {:?}", resumed.rebuilt))?;
        self.signed.check_signing(&mut resumed)?;
        no_leftovers(dir)?;
        Ok(resumed)
    }

    /// Runs the checks of `ganglion db verify`.
    pub(crate) fn verify(&self, resumed: &Resumed) -> Result<(), String> {
        let found = verify(resumed.store.reader(), &self.identity.manifest, &mut |_, _, _| {});
        let wrong = found.map_err(|error| format!("cannot verify: {error}"))?.wrong;
        if wrong.is_empty() { Ok(()) } else { Err(format!("verification found {wrong:?}")) }
    }
}

/// Checks that startup has removed the temporary database of a rewrite.
pub(crate) fn no_leftovers(dir: &Path) -> Result<(), String> {
    if dir.join("state/next").exists() {
        Err("state/next remains after a start".into())
    } else {
        Ok(())
    }
}

/// Builds the command `ganglion db compact`, which migrates a directory if necessary and rewrites
/// its database.
pub(crate) fn compact(binary: &Path, dir: &Path) -> anyhow::Result<Command> {
    command(binary, &["db", "compact"], dir)
}

/// Builds a command for the stopped node in `dir`, isolated from the caller's home and settings.
pub(crate) fn command(binary: &Path, words: &[&str], dir: &Path) -> anyhow::Result<Command> {
    let home = Layout::new(&dir.with_extension("home"))?;
    let mut command = process::command(binary, &home).into_std();
    command.args(words).arg("--data-dir").arg(dir).stdin(Stdio::null());
    Ok(command)
}
