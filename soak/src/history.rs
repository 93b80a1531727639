//! Records the epochs that nodes report as certified and compares them with later reports.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use ganglion::api::types::EpochSummary;
use ganglion_testnet::spec::Role;
use serde_json::Value;

use crate::cluster::{Cluster, POLL_INTERVAL, pause};

/// The default of `history_epochs`.
const HISTORY_EPOCHS: u64 = 10_000;
/// The page size for listing epochs.
pub(crate) const PAGE: usize = 100;
/// Epoch lengths for which a request is retried, since a node may be busy or reopening its store.
const RETRY_EPOCHS: u64 = 10;

/// Returns whether a node has pruned an epoch's result, as the default retention allows.
fn is_pruned(cluster: &Cluster, at: usize, epoch: u64) -> bool {
    let Ok(client) = cluster.client(at) else { return false };
    client.node().is_ok_and(|node| epoch < node.first_epoch)
        && client.status().is_ok_and(|now| epoch + HISTORY_EPOCHS <= now.epoch)
}

/// The values of an epoch that must be equal on all nodes and never change.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Fixed {
    cut: String,
    result_root: String,
    state_root: String,
}

/// The epochs that nodes have served so far, and any inconsistencies between them.
#[derive(Debug, Default)]
pub(crate) struct History {
    epochs: BTreeMap<u64, Fixed>,
    /// The last epoch that each node has served, by node index.
    reported: BTreeMap<usize, u64>,
    /// The proven result row of one participant in each epoch, with its Merkle path.
    claims: BTreeMap<u64, Value>,
    /// Nodes whose log was repaired, and which may therefore lack their oldest epochs.
    repaired: BTreeSet<usize>,
    /// Milliseconds from deadline to decision, by node and epoch.
    pub(crate) latencies: BTreeMap<(usize, u64), u64>,
    /// The round in which each epoch was decided, counted from 0.
    pub(crate) rounds: BTreeMap<u64, u32>,
    /// The number of failed polls of running nodes. Only an audit requires a response.
    pub(crate) unanswered: u64,
    /// Descriptions of the inconsistencies found.
    pub(crate) contradictions: Vec<String>,
}

impl History {
    /// Returns the newest epoch that any node has served.
    pub(crate) fn newest(&self) -> u64 {
        self.epochs.last_key_value().map_or(0, |(epoch, _)| *epoch)
    }

    /// Records that a node's certificate log was repaired, which may have dropped its oldest
    /// epochs.
    pub(crate) fn mark_repaired(&mut self, at: usize) {
        self.repaired.insert(at);
    }

    /// Fetches and compares the new epochs of every node that responds.
    pub(crate) fn poll(&mut self, cluster: &Cluster) {
        for at in 0..cluster.nodes.len() {
            let from = self.reported.get(&at).map_or(1, |epoch| epoch + 1);
            let read = self.read(cluster, at, from);
            self.unanswered += u64::from(read.is_err() && cluster.pid(at).is_some());
        }
    }

    /// Rereads all epochs of a running node. A missing or changed epoch is a failure, and so is a
    /// node that does not respond.
    pub(crate) fn audit(&mut self, cluster: &Cluster, at: usize) {
        let before = self.reported.get(&at).copied().unwrap_or(0);
        let name = &cluster.nodes[at].record.name;
        match retry(cluster, || self.read(cluster, at, 1)) {
            Ok(after) if after < before => self.contradictions.push(format!(
                "{name} had reported epoch {before} as certified, but now ends at {after}"
            )),
            Ok(_) => {}
            Err(error) => {
                self.contradictions.push(format!("{name} does not serve its epochs: {error:#}"));
            }
        }
    }

    /// Audits every node, and checks that no cut contains evidence, since all nodes are honest.
    pub(crate) fn audit_all(&mut self, cluster: &Cluster) {
        for at in 0..cluster.nodes.len() {
            self.audit(cluster, at);
        }
        let offences: BTreeSet<String> =
            (0..cluster.nodes.len()).flat_map(|at| self.offences(cluster, at)).collect();
        self.contradictions.extend(offences);
    }

    /// Requests a payout proof for every epoch that a node has served. Each must equal the first
    /// one that any node served.
    pub(crate) fn audit_payouts(&mut self, cluster: &Cluster, at: usize) {
        if let Err(error) = retry(cluster, || self.read_payouts(cluster, at)) {
            let name = &cluster.nodes[at].record.name;
            self.contradictions.push(format!("{name} does not prove its payouts: {error:#}"));
        }
    }

    /// Like [`Self::audit_payouts`], but returns the error of the first failed request.
    pub(crate) fn read_payouts(&mut self, cluster: &Cluster, at: usize) -> anyhow::Result<()> {
        let client = cluster.client(at)?;
        let validators = cluster.all(Role::Validator);
        let first = if self.repaired.contains(&at) { client.node()?.first_epoch.max(1) } else { 1 };
        for epoch in first..=self.reported.get(&at).copied().unwrap_or(0) {
            let payee = validators[usize::try_from(epoch)? % validators.len()];
            let hotkey = &cluster.nodes[payee].record.hotkey;
            let route = format!("/v1/epochs/{epoch}/proof/{hotkey}?from={epoch}");
            let proof = client.get_value(&route).context(route)?;
            let claim = proof.get("claim").context("a proof has no claim")?;
            if self.claims.entry(epoch).or_insert_with(|| claim.clone()) != claim {
                let name = &cluster.nodes[at].record.name;
                self.contradictions
                    .push(format!("{name} proves a different payout in epoch {epoch}"));
            }
        }
        Ok(())
    }

    /// Audits the payouts of every node, and returns the number of epochs that were compared.
    pub(crate) fn audit_all_payouts(&mut self, cluster: &Cluster) -> usize {
        (0..cluster.nodes.len()).for_each(|at| self.audit_payouts(cluster, at));
        self.claims.len()
    }

    /// Describes each equivocation in a node's cuts, and any epoch that it fails to serve.
    fn offences(&self, cluster: &Cluster, at: usize) -> Vec<String> {
        let name = &cluster.nodes[at].record.name;
        let last = self.reported.get(&at).copied();
        let mut found = Vec::new();
        // The newest come first, so that the loop can end where the node has pruned its results.
        for epoch in self.epochs.range(..=last.unwrap_or(0)).rev().map(|(epoch, _)| epoch) {
            let detail = retry(cluster, || Ok(cluster.client(at)?.epoch(*epoch)?));
            match detail {
                Ok(detail) => found.extend(detail.evidence.iter().map(|offence| {
                    format!(
                        "the cut of epoch {epoch} proves that {} equivocated ({}, epoch {})",
                        offence.offender, offence.kind, offence.epoch
                    )
                })),
                Err(_) if is_pruned(cluster, at, *epoch) => break,
                Err(_) if self.repaired.contains(&at) => {}
                Err(error) => {
                    found.push(format!("{name} does not serve epoch {epoch}: {error:#}"));
                    break;
                }
            }
        }
        found
    }

    /// Fetches and compares a node's epochs starting at `from`, and returns its last epoch.
    fn read(&mut self, cluster: &Cluster, at: usize, from: u64) -> anyhow::Result<u64> {
        let client = cluster.client(at)?;
        let mut next = from;
        loop {
            let page = format!("/v1/epochs?from={next}&limit={PAGE}");
            let mut epochs: Vec<EpochSummary> = client.get(&page).context(page)?;
            epochs.sort_unstable_by_key(|epoch| epoch.epoch);
            let Some(last) = epochs.last().map(|epoch| epoch.epoch) else { break };
            for epoch in epochs {
                let begins_late = next == from && self.repaired.contains(&at);
                if epoch.epoch > next && !begins_late && !is_pruned(cluster, at, epoch.epoch - 1) {
                    let name = &cluster.nodes[at].record.name;
                    // A repaired node needs a moment to fill its gap, so the audit tries again.
                    ensure!(!self.repaired.contains(&at), "{name} still lacks epoch {next}");
                    self.contradictions.push(format!("{name} lacks epoch {next}"));
                }
                next = epoch.epoch + 1;
                self.take(cluster, at, epoch);
            }
            debug_assert!(next == last + 1);
        }
        let last = next - 1;
        self.reported.insert(at, last.max(self.reported.get(&at).copied().unwrap_or(0)));
        Ok(last)
    }

    fn take(&mut self, cluster: &Cluster, at: usize, epoch: EpochSummary) {
        let number = epoch.epoch;
        let fixed =
            Fixed { cut: epoch.cut, result_root: epoch.result_root, state_root: epoch.state_root };
        let known = self.epochs.entry(number).or_insert_with(|| fixed.clone());
        if *known != fixed {
            let name = &cluster.nodes[at].record.name;
            let line = format!("{name} serves epoch {number} as {fixed:?}, but it was {known:?}");
            self.contradictions.push(line);
        }
        if let Some(latency) = epoch.latency_ms {
            self.latencies.insert((at, number), latency);
        }
        self.rounds.insert(number, epoch.round);
    }
}

/// Retries a request until it succeeds, for up to [`RETRY_EPOCHS`] epoch lengths.
pub(crate) fn retry<T>(
    cluster: &Cluster,
    mut ask: impl FnMut() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let until = Instant::now() + Duration::from_millis(cluster.epoch_ms * RETRY_EPOCHS);
    loop {
        let answer = ask();
        if answer.is_ok() || Instant::now() >= until {
            return answer;
        }
        pause(POLL_INTERVAL * 10);
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write as _};
    use std::net::TcpListener;

    use clap::Parser as _;

    use super::*;
    use crate::Cli;
    use crate::cluster::Size;

    #[test]
    fn audit_fails_if_a_node_returns_errors() {
        let program = std::env::current_exe().unwrap().display().to_string();
        let cli = Cli::parse_from(["ganglion-soak", "kills", "--binary", &program]);
        let size = Size { validators: 1, miners: 0, epoch_ms: 2_000 };
        let mut cluster = Cluster::new(&cli.options, "history", size).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        cluster.nodes.truncate(1);
        cluster.nodes[0].record.api_port = listener.local_addr().unwrap().port();
        // Shorten the retry timeout, which is measured in epoch lengths.
        cluster.epoch_ms = 1;
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map(Result::unwrap) {
                let _ = stream.read(&mut [0; 1_024]);
                let _ = stream
                    .write_all(b"HTTP/1.1 500 \r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
            }
        });
        let mut history = History::default();
        history.poll(&cluster);
        assert_eq!(history.contradictions, [""; 0], "a failed poll is tolerated");
        history.audit_all(&cluster);
        let [output] = &history.contradictions[..] else { panic!("{history:?}") };
        assert!(output.contains("does not serve its epochs"), "{output}");
    }
}
