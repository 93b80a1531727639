//! `generate`: writes the data directory of a node that has run for many epochs, without a network.
//!
//! The history is valid: items and certificates are signed, so other nodes can sync it. All keys
//! follow from their uid, so it is only good for benchmarks.

mod subnet;

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context as _, ensure};
use clap::Args;
use ganglion::{files, manifest};
use ganglion_persist::history::default_history;
use ganglion_persist::{StoreWriter, restart, snapshots};
use ganglion_storage::Store;

use self::subnet::Subnet;
use crate::cluster::note;

/// As a node's default.
const SNAPSHOT_EVERY: u64 = 128;

/// The size of the history.
#[derive(Clone, Debug, PartialEq, Eq, Args)]
pub(crate) struct Generate {
    /// A new directory; it gets the store and `subnet.toml`. A tmpfs is much faster than a disk
    data_dir: PathBuf,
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
}

pub(crate) fn run(options: &Generate) -> anyhow::Result<()> {
    let Generate { data_dir: dir, validators, miners, epochs, archive, all_history } = options;
    ensure!(!dir.exists(), "{} already exists", dir.display());
    let mut subnet = Subnet::new(*validators, *miners);
    let manifest = Arc::new(subnet.manifest());
    let violations = manifest.violations();
    ensure!(violations.is_empty(), "invalid subnet: {violations:?}");
    files::create_private_dir(dir)?;
    std::fs::write(dir.join("subnet.toml"), manifest::render(&manifest))?;
    let id = *manifest.subnet_id().as_bytes();
    Store::init(dir, id)?;
    let (mut store, found) = Store::open(dir, id)?;
    let history = if *all_history { None } else { default_history(&mut store, &found)? };
    store.keep_history(history);
    let mut state = Arc::new(restart::recover(&mut store, &found, &manifest)?);
    let mut writer = StoreWriter::new(store, *archive);
    for epoch in 1..=*epochs {
        writer.keep_committee(&state);
        let commit = subnet.close(&state).with_context(|| format!("cannot close epoch {epoch}"))?;
        writer.commit(&commit)?;
        state = commit.state;
        writer.prune(&state)?;
        if epoch.is_multiple_of(SNAPSHOT_EVERY) {
            let (files, bundle) = (writer.reader().snapshots(), &commit.bundle);
            snapshots::keep(files, &state, &bundle.cut, &bundle.certificate);
        }
        writer.compaction(&state).map(|compaction| compaction.run()).transpose()?;
        if epoch.is_multiple_of(epochs.div_ceil(10)) {
            note(&format!("epoch {epoch} of {epochs}"));
        }
    }
    Ok(())
}
