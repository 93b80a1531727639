//! Power loss in a validator of a running subnet, which must also remember what it has signed.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use ganglion_storage::signing::watermark::RoundCut;
use ganglion_storage::{Entry, OpenError, SigningStatus, Watermark};
use ganglion_testnet::spec::Role;

use super::disk_model::DiskModel;
use super::recording::Point;
use super::{Outcomes, Trial, is_durable, watch};
use crate::Options;
use crate::cluster::{Cluster, Size, note};
use crate::reopen::{self, Expected, Identity};
use crate::specimen::Specimen;

const NAME: &str = "validating";
/// One in this many crash points restarts the real binary instead of only its startup code.
const PROCESS_EVERY: usize = 150;

pub(super) fn run(trial: &mut Trial, options: &Options, count: usize) -> anyhow::Result<Cluster> {
    let epochs = if count > 500 { 20 } else { 6 };
    let size = Size { epoch_ms: 2_000, ..Size::SMALL };
    let mut cluster = Cluster::new(options, "power-loss", size)?;
    let victim = *cluster.all(Role::Validator).first().context("no validator")?;
    let home = cluster.dir(victim);
    note(&format!("recording {epochs} epochs of a validator"));
    let recording = trial.recorder.record(&home, || {
        let all_nodes: Vec<usize> = (0..cluster.nodes.len()).collect();
        for &at in &all_nodes {
            cluster.start_with(at, |command| {
                if at == victim {
                    trial.recorder.attach(command, &home);
                    // Take frequent snapshots, so that their writes appear in the trace.
                    command.env("GANGLION_SNAPSHOT_EVERY", "4");
                }
            })?;
        }
        let reported = watch(&mut cluster, victim, epochs)?;
        // Stop gracefully, since a kill could fall between a call and its trace record.
        cluster.stop(victim)?;
        cluster.kill_all(&all_nodes)?;
        Ok(reported)
    })?;
    let complete = Specimen::of(NAME, &home, Identity::of(&cluster, victim)?)?;
    let expected = Expected::of(&complete.identity.start(&home).map_err(anyhow::Error::msg)?)?;
    let mut restarts =
        Restarts { complete, expected, records: BTreeMap::new(), signing: BTreeMap::new() };
    let mut outcomes = Outcomes::default();
    let points = recording.points(count, &mut trial.random);
    recording.replay(&points, |number, point, disk| {
        trial.check_point(NAME, (point, disk), &mut outcomes, |dir| {
            if number % PROCESS_EVERY != PROCESS_EVERY / 2 {
                return restarts.start(dir, point, disk);
            }
            *restarts.signing.entry("restarted as a process").or_default() += 1;
            let restarted = restart_process(&mut cluster, victim, dir, point.acknowledged);
            restarted.map(|()| None).map_err(|error| format!("the process: {error:#}"))
        })
    })?;
    trial.add_figures(NAME, &recording, &outcomes);
    for (outcome, count) in restarts.signing {
        trial.report.figure(&format!("  {outcome}"), count);
    }
    Ok(cluster)
}

/// The state shared by all in-process restarts of the validator.
struct Restarts {
    /// The directory at the end of the trace, and its epochs.
    complete: Specimen,
    expected: Expected,
    /// The agreement log records that earlier restarts found, by epoch and sequence number.
    records: BTreeMap<(u64, u64), Entry>,
    /// The number of restarts, by the signing status that they recovered.
    signing: BTreeMap<&'static str, usize>,
}

impl Restarts {
    fn start(
        &mut self,
        dir: &Path,
        point: Point,
        disk: &DiskModel,
    ) -> Result<Option<OpenError>, String> {
        let Specimen { identity, served, .. } = &self.complete;
        let mut resumed = identity.start(dir)?;
        is_durable(&resumed, point)?;
        self.expected.check_epochs(&resumed, point.acknowledged)?;
        served.unchanged(resumed.store.reader(), &identity.manifest, ..=resumed.epoch)?;
        let signed = signed(disk);
        let outcome = match &resumed.found.standing {
            SigningStatus::Whole { .. } => "slashing-protection data intact",
            _ if signed.is_none() => "had not signed yet",
            _ => "does not sign for one epoch",
        };
        *self.signing.entry(outcome).or_default() += 1;
        let records = signed.map_or_default(|signed| {
            let last = (signed.epoch, signed.last_record);
            self.records.range((signed.epoch, 0)..=last).map(|(_, entry)| entry.clone()).collect()
        });
        Expected { signed, records, ..Expected::default() }.check_signing(&mut resumed)?;
        if let (SigningStatus::Whole { entries }, Some(mark)) =
            (&resumed.found.standing, resumed.found.watermark)
        {
            for entry in entries.iter().filter(|entry| entry.sequence <= mark.last_record) {
                self.records.entry((mark.epoch, entry.sequence)).or_insert_with(|| entry.clone());
            }
        }
        Ok(resumed.rebuilt)
    }
}

/// Starts the binary on a copy of `dir`. Its peers are gone, so nobody receives what it signs.
fn restart_process(cluster: &mut Cluster, at: usize, dir: &Path, epoch: u64) -> anyhow::Result<()> {
    let home = cluster.dir(at);
    reopen::remove(&home)?;
    reopen::copy(dir, &home)?;
    cluster.start(at)?;
    let answered = cluster.wait(at, Duration::from_secs(60), "its status", |client| {
        client.status().is_ok_and(|status| status.epoch >= epoch)
    });
    cluster.kill(at)?;
    let log = fs::read_to_string(home.join("log"))?;
    ensure!(!log.contains("panicked at"), "it panicked: {log}");
    answered
}

/// Parses the synced watermark according to `docs/spec/storage.md`, independently of the node's
/// code.
fn signed(disk: &DiskModel) -> Option<Watermark> {
    let file = disk.durable(Path::new("watermark"))?;
    let long = |slot: &[u8], at: usize| {
        slot.get(at..at + 8).and_then(|bytes| bytes.try_into().ok()).map(u64::from_be_bytes)
    };
    let slots = [file.get(..154), file.get(4096..4096 + 154)];
    let newest = slots
        .into_iter()
        .flatten()
        .filter(|slot| slot.starts_with(b"GNGLWMRK"))
        .max_by_key(|slot| long(slot, 12))?;
    let cut_at = |at: usize, flag: u8| -> Option<RoundCut> {
        let round = u32::from_be_bytes(newest.get(at..at + 4)?.try_into().ok()?);
        let cut = newest.get(at + 4..at + 36)?.try_into().ok()?;
        (newest.get(33)? & flag != 0).then_some(RoundCut { round, cut })
    };
    Some(Watermark {
        locked: cut_at(34, 1),
        valid: cut_at(70, 2),
        epoch: long(newest, 20)?,
        round: u32::from_be_bytes(newest.get(28..32)?.try_into().ok()?),
        step: *newest.get(32)?,
        last_record: long(newest, 106)?,
        item_seq_reserved: long(newest, 114)?,
        ..Watermark::default()
    })
}
