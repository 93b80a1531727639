//! Damages one file of a data directory at a time.
//!
//! * Most cases damage a copy of a validator's directory, and open it in this process with the
//!   node's startup code ([`ganglion::node::resume`]). If that reports damage, `ganglion recover`
//!   must repair it.
//! * Every tenth case, and every case that damages settings, restarts the real node in its subnet.
//!   These damage its live directory, because starting a copy twice would make it equivocate.
//! * As many cases again damage the results and databases of a generated history whose older items
//!   are pruned.

mod damage;
mod live;
mod pruned;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use ganglion_base::exit::Failure;
use ganglion_persist::verify::verify;
use ganglion_storage::{EpochSet, SigningStatus};
use ganglion_testnet::process;
use ganglion_testnet::spec::Role;

use self::damage::{Damage, Kind};
use self::live::LiveNode;
use crate::cluster::{Cluster, Size, note};
use crate::random::Random;
use crate::reopen::{self, Expected, Identity};
use crate::report::Report;
use crate::served::Served;
use crate::{Options, specimen};

/// One in this many cases restarts the real node in its subnet.
const LIVE_EVERY: usize = 10;
/// The maximum number of failures that the report lists.
const FAILURES_LISTED: usize = 20;

/// An acceptable outcome of a case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Unharmed,
    FromLog,
    FromPeers,
    Mute,
    ReportedOnRead,
    Frozen,
    Refused,
    /// The node runs with the altered settings, which are hand-written and have no checksum.
    OtherSettings,
}

impl Outcome {
    const fn name(self) -> &'static str {
        match self {
            Self::Unharmed => "starts, no essential data was damaged",
            Self::FromLog => "starts, repaired from the log",
            Self::FromPeers => "exits with a recovery hint, then fetches lost data from peers",
            Self::Mute => "starts, and does not sign until that is safe",
            Self::ReportedOnRead => "starts, reports the damage on reading it, and is repaired",
            Self::Frozen => "starts, and reports that it is frozen",
            Self::Refused => "exits with a recovery hint, and recovers",
            Self::OtherSettings => "runs with the changed settings",
        }
    }
}

/// Damages `--count` directories.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let cases = options.rounds(40, 250);
    let epochs = if cases > 200 { 20 } else { 8 };
    let mut report = Report::new("Damage to files of the real binary");
    reopen::count_panics();
    pruned::run(options, cases, &mut report)?;
    if options.offline {
        return Ok(report);
    }
    let size = Size { epoch_ms: 2_000, ..Size::SMALL };
    let mut cluster = Cluster::new(options, "corruption", size)?;
    let victim = *cluster.all(Role::Validator).first().context("no validator")?;
    let scratch = tempfile::Builder::new().prefix("ganglion-damage-").tempdir()?;
    let older = scratch.path().join("older");
    let intact = scratch.path().join("whole");
    let home = cluster.layout.node(&cluster.nodes[victim].record.name);
    for at in 0..cluster.nodes.len() {
        start(&mut cluster, at)?;
    }
    note(&format!("{epochs} epochs are certified first"));
    for (epoch, copy) in [(epochs / 2, &older), (epochs, &intact)] {
        until_epoch(&mut cluster, victim, epoch)?;
        cluster.kill(victim)?;
        reopen::copy(&home, copy)?;
        start(&mut cluster, victim)?;
    }
    let identity = Identity::of(&cluster, victim)?;
    let dir = scratch.path().join("case");
    reopen::copy(&intact, &dir)?;
    let resumed = identity.start(&dir).map_err(anyhow::Error::msg)?;
    let expected = Expected::of(&resumed)?;
    let served = Served::of(resumed.store.reader(), &identity.manifest)?;
    drop(resumed);
    let mut trial = Trial {
        identity,
        expected,
        served,
        intact,
        dir,
        older,
        random: Random::new(options.seed),
        live: LiveNode::new(victim, home),
        ends: BTreeMap::new(),
        kinds: BTreeMap::new(),
        failures: 0,
        in_process: 0,
    };
    for number in 0..cases {
        trial.case(&mut cluster, number, &mut report)?;
        if number % (cases / 20).max(1) == 0 {
            note(&format!("{number} of {cases} cases, {} failed", trial.failures));
        }
    }
    trial.add_figures(cases, &mut report);
    let history = trial.live.finish(&mut cluster, &mut report)?;
    Ok(report.end(Some(history), &mut cluster))
}

/// Starts a node that takes frequent snapshots, so that there are some to damage.
fn start(cluster: &mut Cluster, at: usize) -> anyhow::Result<()> {
    cluster.start_with(at, |command| {
        command.env("GANGLION_SNAPSHOT_EVERY", "4");
    })
}

fn until_epoch(cluster: &mut Cluster, at: usize, epoch: u64) -> anyhow::Result<()> {
    let limit = Duration::from_millis(cluster.epoch_ms * (epoch + 10) * 2 + 60_000);
    cluster.wait(at, limit, &format!("epoch {epoch}"), |client| {
        client.status().is_ok_and(|status| status.epoch >= epoch)
    })?;
    Ok(())
}

struct Trial {
    identity: Identity,
    expected: Expected,
    served: Served,
    intact: PathBuf,
    dir: PathBuf,
    older: PathBuf,
    random: Random,
    live: LiveNode,
    ends: BTreeMap<Outcome, usize>,
    kinds: BTreeMap<Kind, usize>,
    failures: usize,
    in_process: usize,
}

impl Trial {
    fn case(
        &mut self,
        cluster: &mut Cluster,
        number: usize,
        report: &mut Report,
    ) -> anyhow::Result<()> {
        let live = number % LIVE_EVERY == LIVE_EVERY - 1;
        if live {
            self.live.stop(cluster)?;
        }
        let root = if live { &self.live.home } else { &self.intact };
        let mut damage = Damage::draw(root, &self.older, &mut self.random)?;
        *self.kinds.entry(damage.kind).or_default() += 1;
        let process = live || damage.hits_settings();
        if process && !live {
            self.live.stop(cluster)?;
            damage = damage.moved_to(&self.live.home)?;
        }
        let end = if process {
            self.live.case(cluster, &damage, &self.older)?
        } else {
            self.in_process += 1;
            self.in_process(cluster, &damage)?
        };
        match end {
            Ok(end) => *self.ends.entry(end).or_default() += 1,
            Err(problem) => {
                self.failures += 1;
                let how = if process { "process" } else { "start" };
                let sentence = format!("case {number} ({how}), {damage}: {problem}");
                note(&sentence);
                if self.failures <= FAILURES_LISTED {
                    report.failure(sentence);
                }
            }
        }
        Ok(())
    }

    /// Damages a copy of the directory and opens it in this process.
    fn in_process(
        &mut self,
        cluster: &Cluster,
        damage: &Damage,
    ) -> anyhow::Result<Result<Outcome, String>> {
        reopen::remove(&self.dir)?;
        reopen::copy(&self.intact, &self.dir)?;
        damage.apply(&self.dir, &self.older)?;
        let panics = reopen::panics();
        let end = self.start(cluster)?;
        if reopen::panics() > panics {
            return Ok(Err("a thread panicked".into()));
        }
        Ok(end)
    }

    fn start(&self, cluster: &Cluster) -> anyhow::Result<Result<Outcome, String>> {
        let mut resumed = match self.identity.resume(&self.dir) {
            Err(panic) => return Ok(Err(format!("it panicked: {panic}"))),
            Ok(Ok(resumed)) => resumed,
            Ok(Err(error)) => {
                let message = Failure::from(error).render();
                if !message.contains("\n  help: ") {
                    return Ok(Err(format!("the node exited without a recovery hint: {message}")));
                }
                return self.recover_and_reopen(cluster, &message, Outcome::Refused);
            }
        };
        let last = self.expected.last();
        let unreadable = match self.expected.check_epochs(&resumed, last) {
            Ok(unreadable) => unreadable,
            Err(problem) => return Ok(Err(problem)),
        };
        if let Err(problem) = self.expected.check_signing(&mut resumed) {
            return Ok(Err(problem));
        }
        if resumed.forks > 0 {
            return Ok(Ok(Outcome::Frozen));
        }
        let found = verify(resumed.store.reader(), &self.identity.manifest, &mut |_, _, _| {})?;
        let reader = resumed.store.reader();
        let manifest = &self.identity.manifest;
        let compared = if found.wrong.is_empty() && unreadable == 0 {
            self.served.unchanged(reader, manifest, ..)
        } else {
            self.served.gaps(reader, manifest, ..).map(drop)
        };
        if let Err(problem) = compared {
            return Ok(Err(problem));
        }
        if unreadable > 0 || !found.wrong.is_empty() {
            drop(resumed);
            return self.recover_and_reopen(
                cluster,
                &format!("{:?}", found.wrong),
                Outcome::ReportedOnRead,
            );
        }
        if resumed.rebuilt.is_some() || resumed.found.applied < Some(last) {
            return Ok(Ok(Outcome::FromLog));
        }
        let intact = matches!(resumed.found.standing, SigningStatus::Whole { .. });
        Ok(Ok(if intact { Outcome::Unharmed } else { Outcome::Mute }))
    }

    /// Runs `ganglion recover`, reopens the directory and checks its contents.
    fn recover_and_reopen(
        &self,
        cluster: &Cluster,
        message: &str,
        end: Outcome,
    ) -> anyhow::Result<Result<Outcome, String>> {
        let recovered = recover(&cluster.binary, &self.dir)?;
        let mut again = match self.identity.resume(&self.dir) {
            Err(panic) => return Ok(Err(format!("the node panicked after recovery: {panic}"))),
            Ok(Err(error)) => {
                return Ok(Err(format!("recovery failed: {error}; {message}; {recovered}")));
            }
            Ok(Ok(again)) => again,
        };
        if let Err(problem) = self.expected.check_signing(&mut again) {
            return Ok(Err(format!("after recovery: {problem}")));
        }
        let found = verify(again.store.reader(), &self.identity.manifest, &mut |_, _, _| {})?;
        if !found.wrong.is_empty() {
            return Ok(Err(format!("after recovery: {:?}; {message}; {recovered}", found.wrong)));
        }
        let reader = again.store.reader();
        // A damaged cut must come from a peer, and the proof of the next epoch starts from it.
        let lost = reader.backfill().lost().without(&reader.runs());
        let unprovable: Vec<_> =
            lost.ranges().iter().map(|lost| *lost.start()..=lost.end() + 1).collect();
        for epochs in EpochSet::from_iter([1..=again.epoch]).without(&unprovable).ranges() {
            if let Err(problem) =
                self.served.unchanged(reader, &self.identity.manifest, epochs.clone())
            {
                return Ok(Err(format!("after recovery: {problem}; {message}; {recovered}")));
            }
        }
        let needs_peers = again.epoch < self.expected.last() || !unprovable.is_empty();
        Ok(Ok(if needs_peers { Outcome::FromPeers } else { end }))
    }

    fn add_figures(&self, cases: usize, report: &mut Report) {
        let files = damage::files(&self.intact).map_or(0, |files| files.len());
        report.figure("cases", cases);
        report.figure("epochs certified before the damage", self.expected.last());
        report.figure("files in the directory", files);
        report.figure("tried with the node's start in this process", self.in_process);
        report.figure("tried with the process in its subnet", cases - self.in_process);
        for kind in Kind::ALL {
            report.figure(kind.name(), self.kinds.get(&kind).copied().unwrap_or(0));
        }
        for (end, count) in &self.ends {
            report.figure(end.name(), count);
        }
        report.figure("panics", reopen::panics());
        report.figure(
            "silent losses, contradictions, hangs or missing recovery hints",
            self.failures,
        );
    }
}

/// Runs `ganglion recover`, and returns its exit status and output.
fn recover(binary: &Path, dir: &Path) -> anyhow::Result<String> {
    let output = specimen::command(binary, &["recover"], dir)?.output()?;
    let text = [output.stdout, output.stderr].concat();
    let how = process::how(output.status);
    Ok(format!("{how}: {}", String::from_utf8_lossy(&text).trim()))
}

/// Reads a log from byte offset `bytes` to its end.
fn log_since(path: &Path, bytes: u64) -> String {
    let all = fs::read(path).unwrap_or_default();
    let from = usize::try_from(bytes).unwrap_or(0).min(all.len());
    String::from_utf8_lossy(&all[from..]).into_owned()
}
