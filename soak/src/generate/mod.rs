//! `generate`: writes the data directory of a node that has run for many epochs, without a network.
//!
//! The history is valid: items and certificates are signed, so other nodes can sync it. All keys
//! follow from their uid, so it is only good for benchmarks and trials.

mod subnet;

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use anyhow::{Context as _, ensure};
use clap::Args;
use ganglion::config::MANIFEST_NAME;
use ganglion::manifest;
use ganglion_base::files;
use ganglion_persist::history::default_history;
use ganglion_persist::{Pruning, StoreWriter, creation_time, maintain_log, restart, snapshots};
use ganglion_storage::Store;
use ganglion_types::Manifest;
use ganglion_types::extensions::Rules;

pub(crate) use self::subnet::Subnet;
use crate::cluster::note;

/// Epochs between snapshots, equal to a node's default.
const SNAPSHOT_EVERY: u64 = 128;

/// The arguments of the command.
#[derive(Clone, Debug, PartialEq, Eq, Args)]
pub(crate) struct Arguments {
    /// A new directory; it gets the store and `subnet.toml`. A tmpfs is much faster than a disk
    data_dir: PathBuf,
    #[command(flatten)]
    history: Generate,
    /// After each epoch, print its number and the directory's bytes without the certificate log
    #[arg(long)]
    sizes: bool,
}

/// The size of the history.
#[derive(Clone, Debug, PartialEq, Eq, Args)]
pub(crate) struct Generate {
    /// Number of validators
    #[arg(long, default_value_t = 4, value_parser = clap::value_parser!(u16).range(1..=256))]
    validators: u16,
    /// Number of miners
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..=4_095))]
    miners: u16,
    /// Number of epochs
    #[arg(long, default_value_t = 1_000)]
    epochs: u64,
    /// Keep the items of every epoch, so that other nodes can sync from genesis
    #[arg(long)]
    archive: bool,
    /// Keep the results of every epoch, as a data directory of release 0.1.0 does
    #[arg(long)]
    all_history: bool,
    /// Keep the results of this many epochs [default: as a new node]
    #[arg(long, value_name = "EPOCHS", conflicts_with = "all_history")]
    history_epochs: Option<u64>,
    /// Use rules 3 with restaking, replace every validator's key once in this many epochs, and prune
    #[arg(long, value_name = "EPOCHS", value_parser = clap::value_parser!(u64).range(256..))]
    replace_every: Option<u64>,
    /// The trials' rules. The command itself has no flag for them.
    #[arg(skip)]
    rules: Option<Rules>,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let Arguments { data_dir, history, sizes } = arguments;
    history.write(data_dir, &mut |epoch| {
        if *sizes {
            writeln!(io::stdout(), "{epoch} {}", bytes_without_log(data_dir)?)?;
        }
        if epoch.is_multiple_of(history.epochs.div_ceil(10)) {
            note(&format!("epoch {epoch} of {}", history.epochs));
        }
        Ok(())
    })
}

impl Generate {
    /// Returns the options for a history with four validators and five miners.
    pub(crate) const fn small(epochs: u64, archive: bool) -> Self {
        Self {
            validators: 4,
            miners: 5,
            epochs,
            archive,
            all_history: false,
            history_epochs: None,
            replace_every: None,
            rules: Some(Rules::LATEST),
        }
    }

    /// Returns the options for a history that only an archive keeps whole.
    pub(crate) const fn aged(validators: u16, miners: u16, epochs: u64, archive: bool) -> Self {
        Self {
            validators,
            miners,
            all_history: archive,
            replace_every: Some(u32::MAX as u64),
            ..Self::small(epochs, archive)
        }
    }

    /// Replaces every validator's key once in this many epochs.
    pub(crate) const fn replacing(self, epochs: u64) -> Self {
        Self { replace_every: Some(epochs), ..self }
    }

    /// Keeps only the results of the last `epochs`.
    pub(crate) const fn keeping(self, epochs: u64) -> Self {
        Self { history_epochs: Some(epochs), ..self }
    }

    /// Writes the history to the new directory `dir`, and calls `stored` after each epoch.
    pub(crate) fn write(
        &self,
        dir: &Path,
        stored: &mut dyn FnMut(u64) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        self.write_with(dir, |_| {}, stored).map(drop)
    }

    /// Like [`Self::write`], after `change` has altered the manifest. Returns the subnet's signers.
    pub(crate) fn write_with(
        &self,
        dir: &Path,
        change: impl FnOnce(&mut Manifest),
        stored: &mut dyn FnMut(u64) -> anyhow::Result<()>,
    ) -> anyhow::Result<Subnet> {
        ensure!(!dir.exists(), "{} already exists", dir.display());
        let mut subnet = Subnet::new(self.validators, self.miners);
        subnet.replace_every = self.replace_every;
        let needed = if self.replace_every.is_some() { Rules::V3 } else { Rules::V1 };
        subnet.rules = self.rules.unwrap_or(needed);
        let mut manifest = subnet.manifest();
        change(&mut manifest);
        let manifest = Arc::new(manifest);
        let violations = manifest.violations();
        ensure!(violations.is_empty(), "invalid subnet: {violations:?}");
        files::create_private_dir(dir)?;
        fs::write(dir.join(MANIFEST_NAME), manifest::render(&manifest))?;
        let id = *manifest.subnet_id().as_bytes();
        Store::init(dir, id)?;
        let (mut store, found) = Store::open(dir, id)?;
        if self.replace_every.is_some() && !self.all_history {
            creation_time(&mut store, &found, manifest.genesis_time)?;
        }
        let history = if self.all_history { None } else { default_history(&mut store, &found)? };
        store.keep_history(self.history_epochs.or(history));
        let pruning =
            store.history_epochs().map(|history_epochs| Pruning { history_epochs, anchored: None });
        let mut state = Arc::new(restart::recover(&mut store, &found, &manifest)?);
        let mut writer = StoreWriter::new(store, self.archive);
        for epoch in 1..=self.epochs {
            let commit =
                subnet.close(&state).with_context(|| format!("cannot close epoch {epoch}"))?;
            writer.commit(&commit)?;
            state = commit.state;
            writer.prune(&state)?;
            if epoch.is_multiple_of(SNAPSHOT_EVERY) {
                let files = writer.reader().snapshots();
                let bundle = &commit.bundle;
                snapshots::keep(files, &state, &bundle.cut, &bundle.certificate);
            }
            writer.compaction(&state).map(|compaction| compaction.run()).transpose()?;
            if self.replace_every.is_some() && epoch.is_multiple_of(16) {
                maintain_log(writer.reader(), &state, pruning)?;
            }
            stored(epoch)?;
        }
        Ok(subnet)
    }
}

fn bytes_without_log(dir: &Path) -> io::Result<u64> {
    let mut bytes = 0;
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_name().as_encoded_bytes().starts_with(b"certificates-") {
            continue;
        }
        bytes += match entry.metadata() {
            Ok(metadata) if metadata.is_dir() => bytes_without_log(&entry.path())?,
            Ok(metadata) => metadata.len(),
            // sled replaces its snapshot files on another thread.
            Err(error) if error.kind() == io::ErrorKind::NotFound => 0,
            Err(error) => return Err(error),
        };
    }
    Ok(bytes)
}
