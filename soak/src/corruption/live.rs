//! Damages the directory of a node that then rejoins its subnet.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use ganglion::api::types::Status;

use super::damage::{Damage, Kind};
use super::{Outcome, log_since, recover, start, until_epoch};
use crate::cluster::{Cluster, Exit, pause};
use crate::history::History;
use crate::report::Report;
use crate::specimen;

/// The time within which a started node must respond or exit.
const LIMIT: Duration = Duration::from_secs(60);
/// The shorter timeout for damaged settings, which may have moved the API to another port.
const SETTINGS_LIMIT: Duration = Duration::from_secs(10);

/// The running node that is repeatedly damaged, and the subnet's certified history.
pub(super) struct LiveNode {
    at: usize,
    pub(super) home: PathBuf,
    history: History,
    /// The number of exits with a hint, by exit status.
    refusals: BTreeMap<String, usize>,
}

/// The result of starting the node.
enum Started {
    Responds,
    /// The process exited with this status.
    Exited(Exit),
    TimedOut,
}

impl LiveNode {
    pub(super) fn new(at: usize, home: PathBuf) -> Self {
        Self { at, home, history: History::default(), refusals: BTreeMap::new() }
    }

    /// Records the latest epochs and kills the node.
    pub(super) fn stop(&mut self, cluster: &mut Cluster) -> anyhow::Result<()> {
        self.history.poll(cluster);
        cluster.kill(self.at)
    }

    /// Damages the node's directory, restarts it, runs `ganglion recover` if needed, and waits
    /// until it has caught up.
    pub(super) fn case(
        &mut self,
        cluster: &mut Cluster,
        damage: &Damage,
        older: &Path,
    ) -> anyhow::Result<Result<Outcome, String>> {
        self.stop(cluster)?;
        let path = self.home.join(&damage.file);
        let before = fs::read(&path)?;
        damage.apply(&self.home, older)?;
        let mut end = self.start(cluster, damage)?;
        if end == Ok(Outcome::Unharmed) && damage.file.starts_with("results") {
            end = self.verify_results(cluster, damage)?;
        }
        if end.is_err() {
            return Ok(end);
        }
        // Restore damaged settings, as the operator would.
        if damage.hits_settings() {
            cluster.kill(self.at)?;
            fs::write(&path, before)?;
            start(cluster, self.at)?;
        }
        if let Err(error) = until_epoch(cluster, self.at, self.history.newest()) {
            return Ok(Err(format!("the node did not recover: {error:#}")));
        }
        if damage.kind == Kind::Stray {
            // The node may have removed the file already.
            let _ = fs::remove_file(self.home.join(damage.stray()));
        }
        let known = self.history.contradictions.len();
        self.history.audit(cluster, self.at);
        self.history.audit_payouts(cluster, self.at);
        if self.history.contradictions.len() > known {
            return Ok(Err(self.history.contradictions[known..].join("; ")));
        }
        Ok(end)
    }

    fn start(
        &mut self,
        cluster: &mut Cluster,
        damage: &Damage,
    ) -> anyhow::Result<Result<Outcome, String>> {
        let log = self.home.join("log");
        let written = fs::metadata(&log).map_or(0, |meta| meta.len());
        start(cluster, self.at)?;
        let limit = if damage.hits_settings() { SETTINGS_LIMIT } else { LIMIT };
        let started = self.await_start(cluster, limit)?;
        let output = log_since(&log, written);
        if output.contains("panicked at") {
            return Ok(Err(format!("it panicked: {output}")));
        }
        match started {
            Started::Responds => self.running(cluster, damage, &output).map(Ok),
            Started::TimedOut if damage.hits_settings() => Ok(Ok(Outcome::OtherSettings)),
            Started::TimedOut => Ok(Err(format!("the node neither responds nor exits: {output}"))),
            Started::Exited(how) => {
                let coded = matches!(how.code(), Some(1..=4));
                if !coded || !output.contains("  help: ") {
                    return Ok(Err(format!(
                        "the node exited without a recovery hint, {how}: {output}"
                    )));
                }
                *self.refusals.entry(how.to_string()).or_default() += 1;
                if damage.hits_settings() {
                    Ok(Ok(Outcome::Refused))
                } else {
                    self.repair(cluster, damage)
                }
            }
        }
    }

    /// Checks damage to old results, which startup does not read. It must cause errors rather than
    /// wrong proofs, and `db verify` must detect it.
    fn verify_results(
        &mut self,
        cluster: &mut Cluster,
        damage: &Damage,
    ) -> anyhow::Result<Result<Outcome, String>> {
        let read = self.history.read_payouts(cluster, self.at);
        cluster.kill(self.at)?;
        let verified =
            specimen::command(&cluster.binary, &["db", "verify"], &self.home)?.output()?;
        if !verified.status.success() {
            return Ok(self.repair(cluster, damage)?.map(|_| Outcome::ReportedOnRead));
        }
        start(cluster, self.at)?;
        Ok(read
            .map(|()| Outcome::Unharmed)
            .map_err(|error| format!("`db verify` passes, but {error:#}")))
    }

    /// Runs `ganglion recover` and restarts the node.
    fn repair(
        &mut self,
        cluster: &mut Cluster,
        damage: &Damage,
    ) -> anyhow::Result<Result<Outcome, String>> {
        cluster.kill(self.at)?;
        let message = recover(&cluster.binary, &self.home)?;
        if !damage.file.starts_with("results") {
            self.history.mark_repaired(self.at);
        }
        start(cluster, self.at)?;
        match self.await_start(cluster, LIMIT)? {
            Started::Responds => {}
            Started::Exited(how) => {
                return Ok(Err(format!("recovery failed, {how}: {message}")));
            }
            Started::TimedOut => return Ok(Err(format!("no response after recovery: {message}"))),
        }
        let lost = message.contains("the certificate log:");
        Ok(Ok(if lost { Outcome::FromPeers } else { Outcome::Refused }))
    }

    fn running(&self, cluster: &Cluster, damage: &Damage, output: &str) -> anyhow::Result<Outcome> {
        let status: Option<Status> = cluster.client(self.at)?.status().ok();
        let mute = status.is_some_and(|status| !status.signing);
        Ok(if output.contains("rebuilding from the certificate log") {
            Outcome::FromLog
        } else if damage.hits_settings() {
            Outcome::OtherSettings
        } else if mute && damage.hits_signing() {
            Outcome::Mute
        } else {
            Outcome::Unharmed
        })
    }

    fn await_start(&self, cluster: &mut Cluster, limit: Duration) -> anyhow::Result<Started> {
        let client = cluster.client(self.at)?;
        let began = Instant::now();
        loop {
            if let Some(how) = cluster.exit_status(self.at) {
                return Ok(Started::Exited(how));
            }
            if client.status().is_ok() {
                return Ok(Started::Responds);
            }
            if began.elapsed() > limit {
                return Ok(Started::TimedOut);
            }
            pause(Duration::from_millis(50));
        }
    }

    /// Checks that the node becomes ready again, and that all nodes still serve the same history.
    pub(super) fn finish(
        mut self,
        cluster: &mut Cluster,
        report: &mut Report,
    ) -> anyhow::Result<History> {
        if cluster.exit_status(self.at).is_some() {
            cluster.kill(self.at)?;
            start(cluster, self.at)?;
        }
        cluster.wait_ready(self.at, Duration::from_secs(120))?;
        self.history.poll(cluster);
        self.history.audit_all(cluster);
        report
            .figure("epochs with payout proofs compared", self.history.audit_all_payouts(cluster));
        report.figure("epochs certified while it was damaged", self.history.newest());
        let codes: Vec<String> =
            self.refusals.iter().map(|(how, count)| format!("{how}: {count}")).collect();
        report.figure("process exits with a recovery hint", codes.join(", "));
        Ok(self.history)
    }
}
