//! Power loss in an observer that returns after its peer has pruned, and so uses snapshot sync.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context as _, ensure};
use ganglion::node::Resumed;
use ganglion_testnet::spec::Role;

use super::catch_up::clear;
use super::{Outcomes, Trial, is_durable, watch};
use crate::Options;
use crate::cluster::{Cluster, Size};
use crate::generate::Generate;
use crate::reopen::{self, Identity};
use crate::specimen::Specimen;

/// The observer's last epoch, the peer's newest snapshot, and the peer's last epoch.
const LEFT: u64 = 70;
const SNAPSHOT: u64 = 256;
const LAST: u64 = 260;
const NAME: &str = "jumping to a snapshot";

pub(super) fn run(trial: &mut Trial, options: &Options, points: usize) -> anyhow::Result<()> {
    let mut cluster = Cluster::new(options, "jump", Size::SMALL)?;
    let peer = *cluster.all(Role::Bootnode).first().context("no bootnode")?;
    let observer = *cluster.all(Role::Validator).first().context("no validator")?;
    let history = |epochs| trial.scratch.join(format!("pruned-{epochs}"));
    for (at, epochs) in [(peer, LAST), (observer, LEFT)] {
        Generate::small(epochs, false).write(&history(epochs), &mut |_| Ok(()))?;
        clear(&cluster.dir(at))?;
        reopen::copy(&history(epochs), &cluster.dir(at))?;
    }
    let complete = Specimen::of("peer", &history(LAST), Identity::of(&cluster, observer)?)?;

    cluster.start_with(peer, |_| ())?;
    watch(&mut cluster, peer, LAST)?;
    let dir = cluster.dir(observer);
    let recording = trial.recorder.record(&dir, || {
        cluster.start_with(observer, |command| {
            trial.recorder.attach(command, &dir);
            // Disable anchoring, whose writes would take up most of the crash points.
            command.env("GANGLION_ANCHOR", "none");
        })?;
        let reported = watch(&mut cluster, observer, LAST)?;
        cluster.stop(observer)?;
        Ok(reported)
    })?;
    drop(cluster);

    let mut outcomes = Outcomes::default();
    let mut reached = BTreeSet::new();
    let points = recording.points(points, &mut trial.random);
    recording.replay(&points, |_, point, disk| {
        trial.check_point(NAME, (point, disk), &mut outcomes, |dir| {
            let resumed = restart(&complete, dir)?;
            is_durable(&resumed, point)?;
            reached.insert(resumed.epoch);
            Ok(resumed.rebuilt)
        })
    })?;
    trial.add_figures(NAME, &recording, &outcomes);
    let has_both = reached.contains(&LEFT) && reached.last() >= Some(&SNAPSHOT);
    ensure!(has_both || points.len() < 30, "the points missed one side of the sync: {reached:?}");
    Ok(())
}

/// Restarts the node, which must be entirely before or after the snapshot sync and keep all its
/// earlier results.
fn restart(complete: &Specimen, dir: &Path) -> Result<Resumed, String> {
    let resumed = complete.identity.start(dir)?;
    if resumed.epoch != LEFT && resumed.epoch < SNAPSHOT {
        return Err(format!("it resumes at epoch {}", resumed.epoch));
    }
    let reader = resumed.store.reader();
    let manifest = &complete.identity.manifest;
    complete.served.unchanged(reader, manifest, ..=LEFT)?;
    complete.served.unchanged(reader, manifest, SNAPSHOT + 1..=resumed.epoch)?;
    let skipped = complete.served.gaps(reader, manifest, LEFT + 1..=SNAPSHOT)?;
    if skipped.empty.len() as u64 != SNAPSHOT - LEFT {
        return Err(format!("the gap does not read as missing: {:?}", skipped.unreadable.first()));
    }
    complete.verify(&resumed)?;
    Ok(resumed)
}
