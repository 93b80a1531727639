//! Power loss in `ganglion recover`, and in the archive that then fetches what the damage cost.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use ganglion::node::Resumed;
use ganglion_persist::Rows;
use ganglion_testnet::spec::Role;

use super::catch_up::clear;
use super::{Outcomes, Trial, watch};
use crate::Options;
use crate::cluster::{Cluster, Size};
use crate::generate::Generate;
use crate::reopen::{self, Identity};
use crate::specimen::{self, Specimen};

const LAST: u64 = 150;
/// A sector is lost in each. The second is after the only snapshot.
const DAMAGED: [&str; 3] =
    ["certificates-00000000.log", "certificates-00000002.log", "results/00000000000000000065.log"];
const REPAIR: &str = "repairing damage";
const BACKFILL: &str = "filling gaps";

/// A cut or a result, with its epoch.
type Parts = BTreeSet<(u64, Vec<u8>)>;

pub(super) fn run(trial: &mut Trial, options: &Options, points: usize) -> anyhow::Result<()> {
    let mut cluster = Cluster::new(options, "repair", Size::SMALL)?;
    let peer = *cluster.all(Role::Bootnode).first().context("no bootnode")?;
    let node = *cluster.all(Role::Validator).first().context("no validator")?;
    let history = trial.scratch.join("undamaged");
    Generate::small(LAST, true).write(&history, &mut |_| Ok(()))?;
    for at in [peer, node] {
        clear(&cluster.dir(at))?;
        reopen::copy(&history, &cluster.dir(at))?;
    }
    let complete = Specimen::of("undamaged", &history, Identity::of(&cluster, node)?)?;
    let dir = cluster.dir(node);
    let stored = || restart(&complete, &dir).map(|(_, parts)| parts).map_err(anyhow::Error::msg);
    let all = stored()?;

    for name in DAMAGED {
        let mut bytes = fs::read(dir.join(name))?;
        bytes[8_192..12_288].fill(0);
        fs::write(dir.join(name), bytes)?;
    }
    let binary = cluster.binary.clone();
    let repair = trial.recorder.record(&dir, || {
        let mut command = specimen::command(&binary, &["recover"], &dir)?;
        trial.recorder.attach(&mut command, &dir);
        succeed(command).map(|()| Vec::new())
    })?;
    let kept = stored()?;
    let lost = all.len() - kept.len();
    ensure!((3..20).contains(&lost), "three sectors cost {lost} cuts and results");

    cluster.start_with(peer, |_| ())?;
    watch(&mut cluster, peer, LAST)?;
    let backfill = trial.recorder.record(&dir, || {
        cluster.start_with(node, |command| {
            trial.recorder.attach(command, &dir);
            command.env("GANGLION_ANCHOR", "none").env("GANGLION_ARCHIVE", "true");
        })?;
        // Items are fetched last.
        cluster.wait(node, Duration::from_secs(90), "all items", |client| {
            client.get::<serde_json::Value>("/v1/epochs/1").is_ok() && has_all_items(&dir)
        })?;
        cluster.stop(node).map(|_| Vec::new())
    })?;
    ensure!(stored()? == all, "the archive has not fetched everything");
    drop(cluster);

    for (name, recording) in [(REPAIR, repair), (BACKFILL, backfill)] {
        let mut outcomes = Outcomes::default();
        let points = recording.points(points / 2, &mut trial.random);
        recording.replay(&points, |_, point, disk| {
            trial.check_point(name, (point, disk), &mut outcomes, |dir| {
                // The operator repeats an interrupted repair. An interrupted fill needs none.
                if name == REPAIR {
                    let again = specimen::command(&binary, &["recover"], dir).and_then(succeed);
                    again.map_err(|error| error.to_string())?;
                }
                let (resumed, parts) = restart(&complete, dir)?;
                if !parts.is_superset(&kept) || !parts.is_subset(&all) {
                    return Err("an undamaged cut or result is lost or changed".into());
                }
                Ok(resumed.rebuilt)
            })
        })?;
        trial.add_figures(name, &recording, &outcomes);
    }
    Ok(())
}

fn succeed(mut command: std::process::Command) -> anyhow::Result<()> {
    let output = command.output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

fn has_all_items(dir: &Path) -> bool {
    let files = fs::read_dir(dir.join("backfill")).into_iter().flatten().flatten();
    let mut lost =
        files.map(|file| file.path()).filter(|path| path.extension() == Some("lost".as_ref()));
    lost.all(|path| path.with_extension("items").exists())
}

/// Starts the node, which must have reached the last epoch and pass `db verify`.
fn restart(complete: &Specimen, dir: &Path) -> Result<(Resumed, Parts), String> {
    let resumed = complete.identity.start(dir)?;
    if resumed.epoch != LAST {
        return Err(format!("it resumes at epoch {}", resumed.epoch));
    }
    complete.verify(&resumed)?;

    let reader = resumed.store.reader();
    let mut parts = Parts::new();
    for epoch in 1..=LAST {
        let cut = reader.cut(epoch).map_err(|error| error.to_string())?;
        let result = Rows::Result(epoch).read(reader).map_err(|error| error.to_string())?;
        parts.extend(
            cut.into_iter().chain(result.map(|rows| rows.concat())).map(|part| (epoch, part)),
        );
    }
    Ok((resumed, parts))
}
