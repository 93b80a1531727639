//! Makes one validator's disk full, read-only or failing while its subnet keeps running.
//!
//! The validator's directory is a separate tmpfs.
//!
//! * If the disk is full or read-only, the node must stop signing, and resume once it is writable.
//! * After EIO, or a fault during startup, the node exits with a hint. It must sign again after a
//!   repair and restart.
//!
//! Other nodes' data shows whether it signs: it appears in a certificate, or a cut cites every
//! validator's list.

mod migration;
mod tmpfs;

use std::collections::BTreeSet;
use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use ganglion::api::Client;
use ganglion_testnet::spec::Role;

use self::tmpfs::{Fault, Tmpfs};
use crate::Options;
use crate::cluster::{Cluster, Exit, POLL_INTERVAL, Size, note, pause};
use crate::history::History;
use crate::namespaces::{self, Isolation};
use crate::percentiles::{millis, spread};
use crate::report::Report;

/// The timeout of every wait in this trial.
const LIMIT: Duration = Duration::from_secs(120);
/// Text that `/readyz` must report while the disk is full or read-only.
const READYZ_TEXT: &str = "the disk is not writable";
/// Text that the node must log when its disk becomes full or read-only.
const LOG_TEXT: &str = "the disk rejects writes";
/// Epochs that the other nodes must certify during a fault. The victim may already have signed the
/// first.
const EPOCHS: u64 = 3;

/// Each case's name, its fault, and whether the fault is present at startup. The quick set runs
/// each case once.
const CASES: [(&str, Fault, bool); 7] = [
    ("full", Fault::Full, false),
    ("full, its log on it", Fault::FullWithLog, false),
    ("read-only", Fault::ReadOnly, false),
    ("full at a start", Fault::Full, true),
    ("EIO of a sync", Fault::Fails("sync"), false),
    ("EIO of a write", Fault::Fails("write"), false),
    ("EIO of a read at a start", Fault::Fails("read"), true),
];

/// The measurements of one case over all its rounds. Times are in milliseconds.
#[derive(Debug, Default)]
struct Measurements {
    rounds: usize,
    /// Whether the node waited for the disk and resumed without a restart.
    waited: bool,
    /// The messages with which the node reported the fault.
    output: BTreeSet<String>,
    /// The time from the fault, or from startup, until the node reported it.
    noticed: Vec<u64>,
    /// Epochs that the other nodes certified during the fault.
    epochs: u64,
    /// The time from the repair until the status showed `signing`. The next two fields measure
    /// until `/readyz` returned 200, and until a certified epoch had the node's signature.
    signing: Vec<u64>,
    ready: Vec<u64>,
    signed: Vec<u64>,
}

/// Runs `--count` rounds, cycling through the cases.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    namespaces::enter(Isolation::Mounts)?;
    let rounds = options.rounds(CASES.len(), 2 * CASES.len());
    let mut report = Report::new("Full, read-only and broken disks under a real node");
    migration::run(options, &mut report)?;
    if options.offline {
        return Ok(report);
    }
    let mut cluster = Cluster::new(options, "disk", Size::SMALL)?;
    let victim = *cluster.all(Role::Validator).first().context("no validator")?;
    let disk = Tmpfs::under(&cluster, victim)?;
    for at in 0..cluster.nodes.len() {
        if at == victim { disk.start(&mut cluster, at)? } else { cluster.start(at)? }
    }
    cluster.first_epoch()?;
    cluster.wait_ready(victim, LIMIT)?;
    let hotkey = cluster.client(victim)?.status()?.hotkey;
    let log = cluster.layout.log(&cluster.nodes[victim].record.name);
    let mut trial = Trial { victim, hotkey, log, disk, history: History::default(), report };
    let mut measured: [Measurements; CASES.len()] = Default::default();
    for round in 0..rounds {
        let case = round % CASES.len();
        let done = trial.round(&mut cluster, round, &mut measured[case]);
        if done.is_err() {
            trial.disk.keep()?;
            cluster.keep();
        }
        done?;
        note(&format!("disk {} of {rounds}: {}", round + 1, CASES[case].0));
    }
    trial.history.poll(&cluster);
    trial.history.audit_all(&cluster);
    for ((name, ..), measured) in CASES.iter().zip(&measured) {
        trial.add_figures(name, measured);
    }
    report = trial.report;
    report.figure("epochs with payout proofs compared", trial.history.audit_all_payouts(&cluster));
    report.figure("epochs certified", trial.history.newest());
    if !report.passed() {
        trial.disk.keep()?;
    }
    Ok(report.end(Some(trial.history), &mut cluster))
}

struct Trial {
    victim: usize,
    /// The victim's hotkey, as an SS58 address.
    hotkey: String,
    log: PathBuf,
    disk: Tmpfs,
    history: History,
    report: Report,
}

impl Trial {
    fn round(
        &mut self,
        cluster: &mut Cluster,
        round: usize,
        measured: &mut Measurements,
    ) -> anyhow::Result<()> {
        let (name, fault, at_start) = CASES[round % CASES.len()];
        let with_log = fault == Fault::FullWithLog;
        if with_log {
            self.move_log(cluster, true)?;
        }
        let written = self.logged(0).len();
        if at_start {
            cluster.kill(self.victim)?;
        }
        let mut injected = Instant::now();
        self.disk.inject(fault)?;
        if at_start {
            injected = Instant::now();
            self.disk.start(cluster, self.victim)?;
        }
        let (waits, message) = self.await_report(cluster, written)?;
        let expected = !matches!(fault, Fault::Fails(_));
        self.report.require(at_start || waits == expected, || {
            format!("{name}: it {}: {message}", if waits { "waits" } else { "ended" })
        });
        measured.noticed.push(millis(injected.elapsed()));
        measured.output.insert(message.replace(&self.disk.dir.display().to_string(), "DIR"));
        measured.waited = waits;
        self.history.poll(cluster);
        let before = self.history.newest();
        self.check_others_continue(cluster, name, before)?;
        if waits {
            self.check_suspended(cluster, name, before)?;
            let output = with_log || self.logged(written).contains(LOG_TEXT);
            self.report
                .require(output, || format!("{name}: the log does not report the disk fault"));
        }
        measured.epochs += self.history.newest() - before;
        self.disk.repair(fault)?;
        let repaired = Instant::now();
        if !waits {
            cluster.kill(self.victim)?;
            self.disk.start(cluster, self.victim)?;
        }
        self.await_signing(cluster, repaired, measured)?;
        self.history.audit_payouts(cluster, self.victim);
        measured.rounds += 1;
        let quarantined = self.disk.quarantined()?;
        self.report
            .require(quarantined == 0, || format!("{name}: {quarantined} files were quarantined"));
        if waits {
            let suspended = self.suspended(cluster)?;
            self.report.require(suspended == "0", || {
                format!("{name}: ganglion_store_suspended stays {suspended}")
            });
        }
        if with_log { self.move_log(cluster, false) } else { Ok(()) }
    }

    /// Restarts the node with its log either on the faulty disk or elsewhere.
    fn move_log(&self, cluster: &mut Cluster, here: bool) -> anyhow::Result<()> {
        cluster.kill(self.victim)?;
        self.disk.place_log(here)?;
        self.disk.start(cluster, self.victim)?;
        cluster.wait_ready(self.victim, LIMIT)
    }

    /// Waits until the node suspends itself or exits. Returns whether it suspended, and the message
    /// that an operator sees.
    fn await_report(
        &self,
        cluster: &mut Cluster,
        written: usize,
    ) -> anyhow::Result<(bool, String)> {
        let began = Instant::now();
        loop {
            if let Some(how) = cluster.exit_status(self.victim) {
                return Ok((false, self.exit_message(how, written)?));
            }
            let ready = cluster.readiness(self.victim);
            let reasons = ready.map_or_default(|ready| ready.reasons.join("; "));
            if reasons.contains(READYZ_TEXT) {
                let status = status_of(&cluster.client(self.victim)?, "/readyz")?;
                let suspended = self.suspended(cluster)?;
                let output = format!("{reasons} ganglion_store_suspended {suspended}");
                return Ok((true, format!("/readyz {status}: {output}")));
            }
            ensure!(
                began.elapsed() < LIMIT,
                "the node reports no fault: {}",
                cluster.tail(self.victim)
            );
            pause(POLL_INTERVAL);
        }
    }

    /// Checks that the node exited with code 3 and a hint, and returns its error message.
    fn exit_message(&self, how: Exit, written: usize) -> anyhow::Result<String> {
        let output = self.logged(written);
        ensure!(!output.contains("panicked at"), "it panicked: {output}");
        let part = |start: &str| output.lines().find_map(|line| line.strip_prefix(start));
        let error = part("error[");
        let help = part("  help: ");
        let help = help
            .with_context(|| format!("the node exited without a recovery hint, {how}: {output}"))?;
        ensure!(how.code() == Some(3), "the node exited with {how}: {output}");
        Ok(format!("{how}; error[{}; help: {help}", error.unwrap_or_default()))
    }

    /// Checks that the other nodes keep certifying epochs, without the victim's signatures.
    fn check_others_continue(
        &mut self,
        cluster: &mut Cluster,
        name: &str,
        before: u64,
    ) -> anyhow::Result<()> {
        let goal = before + EPOCHS;
        let others: Vec<usize> = (0..cluster.nodes.len()).filter(|at| *at != self.victim).collect();
        let validators = cluster.all(Role::Validator).len();
        for at in &others {
            cluster.wait(
                *at,
                LIMIT,
                &format!("epoch {goal} with {name:?} elsewhere"),
                |client| client.status().is_ok_and(|status| status.epoch >= goal),
            )?;
        }
        self.history.poll(cluster);
        for at in &others {
            let client = cluster.client(*at)?;
            for epoch in before + 2..=goal {
                let signed = signed(&client, epoch, &self.hotkey, validators)?;
                self.report.require(!signed, || format!("{name}: it signed epoch {epoch}"));
            }
        }
        Ok(())
    }

    /// Checks that the suspended node has not advanced, reports its state, and still serves its
    /// epochs.
    fn check_suspended(
        &mut self,
        cluster: &Cluster,
        name: &str,
        before: u64,
    ) -> anyhow::Result<()> {
        let client = cluster.client(self.victim)?;
        let status = client.status()?;
        self.report
            .require(!status.signing, || format!("{name}: the node reports that it is signing"));
        self.report.require(status.epoch <= before + 1, || {
            format!("{name}: it advanced to epoch {} from {before}", status.epoch)
        });
        let suspended = self.suspended(cluster)?;
        self.report.require(suspended == "1", || {
            format!("{name}: ganglion_store_suspended is {suspended} while it waits")
        });
        // Everything that it serves must match what was served before.
        self.history.audit(cluster, self.victim);
        let read = client.epoch(status.epoch);
        self.report.require(read.is_ok(), || {
            format!("{name}: cannot read epoch {}: {read:?}", status.epoch)
        });
        Ok(())
    }

    /// Waits until the victim is ready, and a new certified epoch has its signature.
    fn await_signing(
        &mut self,
        cluster: &mut Cluster,
        repaired: Instant,
        measured: &mut Measurements,
    ) -> anyhow::Result<()> {
        self.history.poll(cluster);
        let from = self.history.newest() + 1;
        let validators = cluster.all(Role::Validator).len();
        let client = cluster.client(self.victim)?;
        let mut signing = None;
        let mut ready = None;
        let mut proven = None;
        while proven.is_none() || signing.is_none() || ready.is_none() {
            let took = || millis(repaired.elapsed());
            if client.status().is_ok_and(|status| status.signing) {
                signing.get_or_insert_with(took);
            }
            if client.readiness().is_ok_and(|ready| ready.ready) {
                ready.get_or_insert_with(took);
            }
            self.history.poll(cluster);
            let newest = self.history.newest();
            let reported = |at: usize| {
                let client = cluster.client(at).ok()?;
                let signed = |epoch| signed(&client, epoch, &self.hotkey, validators);
                (from..=newest).any(|epoch| signed(epoch).is_ok_and(|yes| yes)).then(took)
            };
            proven = proven.or_else(|| (0..cluster.nodes.len()).find_map(reported));
            if let Some(how) = cluster.exit_status(self.victim) {
                anyhow::bail!("the node exited again, {how}: {}", cluster.tail(self.victim));
            }
            ensure!(repaired.elapsed() < LIMIT, "it does not sign: {}", cluster.tail(self.victim));
            pause(POLL_INTERVAL);
        }
        measured.signing.extend(signing);
        measured.ready.extend(ready);
        measured.signed.extend(proven);
        Ok(())
    }

    fn suspended(&self, cluster: &Cluster) -> anyhow::Result<String> {
        let page = cluster.client(self.victim)?.metrics()?;
        let line = page.lines().find_map(|line| line.strip_prefix("ganglion_store_suspended "));
        Ok(line.context("there is no ganglion_store_suspended")?.to_owned())
    }

    /// Reads the victim's log from byte offset `written` to its end.
    fn logged(&self, written: usize) -> String {
        let all = fs::read(&self.log).unwrap_or_default();
        String::from_utf8_lossy(all.get(written..).unwrap_or_default()).into_owned()
    }

    fn add_figures(&mut self, name: &str, measured: &Measurements) {
        if measured.rounds == 0 {
            return;
        }
        let (to, again) = if measured.waited {
            ("503", "freeing space")
        } else {
            ("process exit", "the start on a repaired disk")
        };
        let mut figure = |what: &str, value: String| {
            self.report.figure(&format!("{name}: {what}"), value);
        };
        figure(
            "rounds, epochs of the others meanwhile",
            format!("{}, {}", measured.rounds, measured.epochs),
        );
        for output in &measured.output {
            figure("error output", output.replace('\n', " "));
        }
        figure(&format!("from the fault to {to}"), spread(&measured.noticed));
        figure(&format!("from {again} to `signing`"), spread(&measured.signing));
        figure(&format!("from {again} to /readyz 200"), spread(&measured.ready));
        figure(&format!("from {again} to a signature seen by peers"), spread(&measured.signed));
    }
}

/// Returns whether a hotkey took part in an epoch: it signed the certificate, or the cut cites
/// every validator's list.
fn signed(client: &Client, epoch: u64, hotkey: &str, validators: usize) -> anyhow::Result<bool> {
    let detail = client.epoch(epoch)?;
    Ok(detail.signed_by.iter().any(|signer| signer == hotkey) || detail.summary.lists >= validators)
}

/// Sends a GET request and returns the HTTP status code, even for errors.
fn status_of(client: &Client, path: &str) -> anyhow::Result<u16> {
    let host = client.base().trim_start_matches("http://");
    let mut stream = TcpStream::connect(host)?;
    stream.set_read_timeout(Some(Duration::from_secs(5)))?;
    write!(stream, "GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n")?;
    let mut head = [0; 12];
    stream.read_exact(&mut head)?;
    let text = std::str::from_utf8(&head)?;
    text.strip_prefix("HTTP/1.1 ").context("no HTTP")?.parse().context("no status")
}
