//! Power loss in an observer that syncs from an archive node, and so commits epochs in groups.

use std::path::Path;
use std::{fs, io};

use anyhow::{Context as _, ensure};
use ganglion::config::{FILE_NAME, MANIFEST_NAME};
use ganglion_storage::Store;
use ganglion_testnet::spec::Role;

use super::{Trial, watch};
use crate::Options;
use crate::cluster::{Cluster, Size};
use crate::generate::Generate;
use crate::reopen::{self, Identity};
use crate::specimen::Specimen;

/// The length of the history, enough for the observer to prune items and delete results files.
const EPOCHS: u64 = 450;
const HISTORY: u64 = 256;

pub(super) fn run(trial: &mut Trial, options: &Options, points: usize) -> anyhow::Result<()> {
    let history = trial.scratch.join("archive");
    Generate::small(EPOCHS, true).write(&history, &mut |_| Ok(()))?;
    // The cluster supplies keys, ports and settings; both nodes get the generated subnet.
    let mut cluster = Cluster::new(options, "catch-up", Size::SMALL)?;
    let archive = *cluster.all(Role::Bootnode).first().context("no bootnode")?;
    let observer = *cluster.all(Role::Validator).first().context("no validator")?;
    let [source, dir] = [archive, observer].map(|at| cluster.dir(at));
    for dir in [&source, &dir] {
        clear(dir)?;
    }
    reopen::copy(&history, &source)?;
    fs::copy(history.join(MANIFEST_NAME), dir.join(MANIFEST_NAME))?;
    let complete = Specimen::of("archive", &history, Identity::of(&cluster, observer)?)?;
    Store::init(&dir, *complete.identity.manifest.subnet_id().as_bytes())?;

    cluster.start_with(archive, |command| {
        command.env("GANGLION_ARCHIVE", "true");
    })?;
    watch(&mut cluster, archive, EPOCHS)?;
    let recording = trial.recorder.record(&dir, || {
        cluster.start_with(observer, |command| {
            trial.recorder.attach(command, &dir);
            command.env("GANGLION_HISTORY_EPOCHS", HISTORY.to_string());
            command.env("GANGLION_SNAPSHOT_EVERY", "64");
            // A node that prunes its log would use snapshot sync instead.
            command.env("GANGLION_PRUNE_LOG", "false");
        })?;
        let reported = watch(&mut cluster, observer, EPOCHS)?;
        cluster.stop(observer)?;
        Ok(reported)
    })?;
    drop(cluster);
    let deleted = recording.count(|call| call.removes_from("results"));
    ensure!(deleted > 0, "the observer deleted no results while it caught up");
    trial.check_growing_store("catching up", &recording, &complete, HISTORY, points)
}

/// Removes everything but a node's settings.
pub(super) fn clear(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        if path.is_dir() {
            reopen::remove(&path)?;
        } else if !path.ends_with(FILE_NAME) {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}
