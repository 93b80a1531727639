//! Records the epochs that nodes report as certified and compares them with later reports.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use ganglion::api::about::NodeInfo;
use ganglion::api::types::{EpochDetail, EpochSummary, Status};
use ganglion::testnet::spec::Role;
use serde_json::Value;

use crate::cluster::{Cluster, LOOK, pause};

/// The default of `history_epochs`.
const HISTORY_EPOCHS: u64 = 10_000;
/// Epochs asked for at once.
pub(crate) const PAGE: usize = 100;
/// Epochs that a running node gets to answer in: it may be busy, or open its store again.
const PATIENCE: u64 = 10;

/// Whether an epoch is older than the history that a node keeps by default, and its result is gone.
fn is_pruned(cluster: &Cluster, at: usize, epoch: u64) -> bool {
    let Ok(client) = cluster.client(at) else { return false };
    client.get::<NodeInfo>("/v1/node").is_ok_and(|node| epoch < node.first_epoch)
        && client.get::<Status>("/v1/status").is_ok_and(|now| epoch + HISTORY_EPOCHS <= now.epoch)
}

/// One epoch, by what must be the same everywhere and for ever.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Fixed {
    cut: String,
    result_root: String,
    state_root: String,
}

/// Everything shown so far.
#[derive(Debug, Default)]
pub(crate) struct History {
    epochs: BTreeMap<u64, Fixed>,
    /// The last epoch that each node has shown, by its place.
    shown: BTreeMap<usize, u64>,
    /// The proven result row of one participant in each epoch, with its Merkle path.
    claims: BTreeMap<u64, Value>,
    /// Nodes that may lack their oldest epochs.
    mended: BTreeSet<usize>,
    /// From deadline to decision, in milliseconds, by node and epoch.
    pub(crate) latencies: BTreeMap<(usize, u64), u64>,
    /// Rounds after the first that epochs needed.
    pub(crate) rounds: BTreeMap<u64, u32>,
    /// Looks at a node with a process that gave no answer. Asked again later it has to.
    pub(crate) unanswered: u64,
    /// What must not be, each told once.
    pub(crate) contradictions: Vec<String>,
}

impl History {
    /// The newest epoch that any node has shown.
    pub(crate) fn newest(&self) -> u64 {
        self.epochs.last_key_value().map_or(0, |(epoch, _)| *epoch)
    }

    /// The certificate log of a node was mended: it may have lost its oldest epochs, which others still have.
    pub(crate) fn was_mended(&mut self, at: usize) {
        self.mended.insert(at);
    }

    /// Asks every node that answers for what is new, and compares it.
    pub(crate) fn look(&mut self, cluster: &Cluster) {
        for at in 0..cluster.nodes.len() {
            let from = self.shown.get(&at).map_or(1, |epoch| epoch + 1);
            let read = self.read(cluster, at, from);
            self.unanswered += u64::from(read.is_err() && cluster.pid(at).is_some());
        }
    }

    /// Asks a node that runs for all that anybody has shown, from the first epoch on: nothing may be gone or changed, and
    /// no answer is no proof of that.
    pub(crate) fn audit(&mut self, cluster: &Cluster, at: usize) {
        let before = self.shown.get(&at).copied().unwrap_or(0);
        let name = &cluster.nodes[at].record.name;
        match insist(cluster, || self.read(cluster, at, 1)) {
            Ok(after) if after < before => self.contradictions.push(format!(
                "{name} had shown epoch {before} as certified and has none after {after} now"
            )),
            Ok(_) => {}
            Err(error) => {
                self.contradictions.push(format!("{name} does not show its epochs: {error:#}"));
            }
        }
    }

    /// Whether every node has every epoch since the first, and none proves an offence: all are honest.
    pub(crate) fn audit_all(&mut self, cluster: &Cluster) {
        for at in 0..cluster.nodes.len() {
            self.audit(cluster, at);
        }
        let offences: BTreeSet<String> =
            (0..cluster.nodes.len()).flat_map(|at| self.offences(cluster, at)).collect();
        self.contradictions.extend(offences);
    }

    /// Asks a node for a payout proof of every epoch that it has shown. Each must equal the first
    /// one that any node served.
    pub(crate) fn audit_payouts(&mut self, cluster: &Cluster, at: usize) {
        if let Err(error) = insist(cluster, || self.read_payouts(cluster, at)) {
            let name = &cluster.nodes[at].record.name;
            self.contradictions.push(format!("{name} does not prove its payouts: {error:#}"));
        }
    }

    /// Like [`Self::audit_payouts`], but returns the first request that fails.
    pub(crate) fn read_payouts(&mut self, cluster: &Cluster, at: usize) -> anyhow::Result<()> {
        let (client, validators) = (cluster.client(at)?, cluster.all(Role::Validator));
        let first = match self.mended.contains(&at) {
            true => client.get::<NodeInfo>("/v1/node")?.first_epoch.max(1),
            false => 1,
        };
        for epoch in first..=self.shown.get(&at).copied().unwrap_or(0) {
            let payee = validators[usize::try_from(epoch)? % validators.len()];
            let hotkey = &cluster.nodes[payee].record.hotkey;
            let route = format!("/v1/epochs/{epoch}/proof/{hotkey}?from={epoch}");
            let proof = client.get_value(&route).context(route)?;
            let claim = proof.get("claim").context("a proof has no claim")?;
            if self.claims.entry(epoch).or_insert_with(|| claim.clone()) != claim {
                let name = &cluster.nodes[at].record.name;
                self.contradictions.push(format!("{name} proves another payout in epoch {epoch}"));
            }
        }
        Ok(())
    }

    /// Audits the payouts of every node, and returns the number of epochs that were compared.
    pub(crate) fn audit_all_payouts(&mut self, cluster: &Cluster) -> usize {
        (0..cluster.nodes.len()).for_each(|at| self.audit_payouts(cluster, at));
        self.claims.len()
    }

    /// What the cuts that a node has shown prove, or that it does not say.
    fn offences(&self, cluster: &Cluster, at: usize) -> Vec<String> {
        let (name, last) = (&cluster.nodes[at].record.name, self.shown.get(&at).copied());
        let mut found = Vec::new();
        // The newest come first, so that the loop can end where the node has pruned its results.
        for epoch in self.epochs.range(..=last.unwrap_or(0)).rev().map(|(epoch, _)| epoch) {
            let detail = insist(cluster, || {
                Ok(cluster.client(at)?.get::<EpochDetail>(&format!("/v1/epochs/{epoch}"))?)
            });
            match detail {
                Ok(detail) => found.extend(detail.evidence.iter().map(|offence| {
                    format!(
                        "the cut of epoch {epoch} proves that {} said two things of one slot ({}, epoch {})",
                        offence.offender, offence.kind, offence.epoch
                    )
                })),
                Err(_) if is_pruned(cluster, at, *epoch) => break,
                Err(_) if self.mended.contains(&at) => {}
                Err(error) => {
                    found.push(format!("{name} does not show epoch {epoch}: {error:#}"));
                    break;
                }
            }
        }
        found
    }

    /// The last epoch that the node has.
    fn read(&mut self, cluster: &Cluster, at: usize, from: u64) -> anyhow::Result<u64> {
        let client = cluster.client(at)?;
        let mut next = from;
        loop {
            let page = format!("/v1/epochs?from={next}&limit={PAGE}");
            let mut epochs: Vec<EpochSummary> = client.get(&page).context(page)?;
            epochs.sort_unstable_by_key(|epoch| epoch.epoch);
            let Some(last) = epochs.last().map(|epoch| epoch.epoch) else { break };
            for epoch in epochs {
                let begins_late = next == from && self.mended.contains(&at);
                if epoch.epoch > next && !begins_late && !is_pruned(cluster, at, epoch.epoch - 1) {
                    let name = &cluster.nodes[at].record.name;
                    self.contradictions.push(format!("{name} lacks epoch {next}"));
                }
                next = epoch.epoch + 1;
                self.take(cluster, at, epoch);
            }
            debug_assert!(next == last + 1);
        }
        let last = next - 1;
        self.shown.insert(at, last.max(self.shown.get(&at).copied().unwrap_or(0)));
        Ok(last)
    }

    fn take(&mut self, cluster: &Cluster, at: usize, epoch: EpochSummary) {
        let number = epoch.epoch;
        let fixed =
            Fixed { cut: epoch.cut, result_root: epoch.result_root, state_root: epoch.state_root };
        let known = self.epochs.entry(number).or_insert_with(|| fixed.clone());
        if *known != fixed {
            let name = &cluster.nodes[at].record.name;
            let line = format!("{name} shows epoch {number} as {fixed:?}, and it was {known:?}");
            self.contradictions.push(line);
        }
        if let Some(latency) = epoch.latency_ms {
            self.latencies.insert((at, number), latency);
        }
        self.rounds.insert(number, epoch.round);
    }
}

/// Asks until there is an answer, for as long as is fair.
pub(crate) fn insist<T>(
    cluster: &Cluster,
    mut ask: impl FnMut() -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    let until = Instant::now() + Duration::from_millis(cluster.epoch_ms * PATIENCE);
    loop {
        let answer = ask();
        if answer.is_ok() || Instant::now() >= until {
            return answer;
        }
        pause(LOOK * 10);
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
    fn a_node_that_answers_with_errors_contradicts_its_history() {
        let program = std::env::current_exe().unwrap().display().to_string();
        let cli = Cli::parse_from(["ganglion-soak", "kills", "--binary", &program]);
        let size = Size { validators: 1, miners: 0, epoch_ms: 2_000 };
        let mut cluster = Cluster::new(&cli.options, "history", size).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        cluster.nodes.truncate(1);
        cluster.nodes[0].record.api_port = listener.local_addr().unwrap().port();
        // Patience is counted in epochs.
        cluster.epoch_ms = 1;
        std::thread::spawn(move || {
            for mut stream in listener.incoming().map(Result::unwrap) {
                let _ = stream.read(&mut [0; 1_024]);
                let _ = stream
                    .write_all(b"HTTP/1.1 500 \r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
            }
        });
        let mut history = History::default();
        history.look(&cluster);
        assert_eq!(history.contradictions, [""; 0], "it may be busy");
        history.audit_all(&cluster);
        let [said] = &history.contradictions[..] else { panic!("{history:?}") };
        assert!(said.contains("does not show its epochs"), "{said}");
    }
}
