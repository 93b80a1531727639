//! Power loss in a node that copies out its milestones and deletes the old part of its log.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use ganglion::node::Resumed;
use ganglion_testnet::spec::Role;

use super::catch_up::clear;
use super::{Outcomes, Trial, watch};
use crate::Options;
use crate::cluster::{Cluster, Size, pause};
use crate::generate::Generate;
use crate::reopen::{self, Identity};
use crate::specimen::Specimen;

const LAST: u64 = 2_000;
const HISTORY: u64 = 256;
/// The first epoch that stays, and the last file that goes.
const KEPT: u64 = 1_729;
const LAST_DELETED: &str = "certificates-00000026.log";
const NAME: &str = "pruning the log";

pub(super) fn run(trial: &mut Trial, options: &Options, points: usize) -> anyhow::Result<()> {
    let mut cluster = Cluster::new(options, "pruning", Size::SMALL)?;
    let node = *cluster.all(Role::Bootnode).first().context("no bootnode")?;
    let history = trial.scratch.join("unpruned");
    Generate::small(LAST, false).keeping(HISTORY).write(&history, &mut |_| Ok(()))?;
    let dir = cluster.dir(node);
    clear(&dir)?;
    reopen::copy(&history, &dir)?;
    let complete = Specimen::of("unpruned", &history, Identity::of(&cluster, node)?)?;

    let recording = trial.recorder.record(&dir, || {
        cluster.start_with(node, |command| {
            trial.recorder.attach(command, &dir);
            command.env("GANGLION_ANCHOR", "none").env("GANGLION_PRUNE_LOG", "true");
            command.env("GANGLION_HISTORY_EPOCHS", HISTORY.to_string());
        })?;
        let reported = watch(&mut cluster, node, LAST)?;
        let began = Instant::now();
        while dir.join(LAST_DELETED).exists() {
            ensure!(
                began.elapsed().as_secs() < 90,
                "the log was not pruned: {}",
                cluster.tail(node)
            );
            pause(Duration::from_millis(50));
        }
        cluster.stop(node)?;
        Ok(reported)
    })?;
    drop(cluster);

    let mut outcomes = Outcomes::default();
    let mut starts = BTreeSet::new();
    let points = recording.points(points, &mut trial.random);
    recording.replay(&points, |_, point, disk| {
        trial.check_point(NAME, (point, disk), &mut outcomes, |dir| {
            let (resumed, first) = restart(&complete, dir)?;
            starts.insert(first);
            Ok(resumed.rebuilt)
        })
    })?;
    trial.add_figures(NAME, &recording, &outcomes);
    ensure!(starts.len() == 2 || points.len() < 30, "the points missed one side: {starts:?}");
    Ok(())
}

/// Restarts the node, whose log must be whole or pruned. Returns the log's first epoch too.
fn restart(complete: &Specimen, dir: &Path) -> Result<(Resumed, u64), String> {
    let resumed = complete.identity.start(dir)?;
    let reader = resumed.store.reader();
    let Some((first @ (1 | KEPT), LAST)) = reader.certified() else {
        return Err(format!("its log has the epochs {:?}", reader.certified()));
    };
    let is_stored = |epoch| reader.milestone_file().get(epoch).is_ok_and(|found| found.is_some());
    if first == KEPT && !(0..KEPT + HISTORY).step_by(HISTORY as usize).all(is_stored) {
        return Err("the log was pruned before its milestones were durable".into());
    }
    complete.served.unchanged(reader, &complete.identity.manifest, ..)?;
    complete.verify(&resumed)?;
    Ok((resumed, first))
}
