//! What the trial measures and requires.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail};
use ganglion::api::types::{Metagraph, Peer, Status};
use ganglion_testnet::spec::Role;
use serde_json::Value;

use super::hosts::{self, Kind};
use super::node::Node;
use super::worker::TASKS;
use crate::cluster::{note, pause};
use crate::report::Report;

/// The time in which every miner must answer every validator again.
const RECOVERY: Duration = Duration::from_secs(60);
/// How long the trial waits beyond that, so that a miss has a figure.
const PATIENCE: Duration = Duration::from_secs(120);
/// The largest difference between two miners' pay, in percent of the higher.
const PAY_SPREAD: f64 = 5.0;
/// Epochs between a recovery and the next disturbance, so that each meets a steady subnet. Pay
/// follows a moving average, in which the losses of several disturbances would add up.
const CALM_EPOCHS: u64 = 4;
const POLL: Duration = Duration::from_millis(1_500);

/// Polls until `probe` returns a value.
pub(super) fn wait<T>(
    limit: Duration,
    what: &str,
    mut probe: impl FnMut() -> Option<T>,
) -> anyhow::Result<T> {
    let began = Instant::now();
    loop {
        if let Some(value) = probe() {
            return Ok(value);
        }
        if began.elapsed() > limit {
            bail!("timed out waiting for {what} after {} s", limit.as_secs());
        }
        pause(POLL / 3);
    }
}

fn with_role(nodes: &[Node], role: Role) -> impl Iterator<Item = &Node> {
    nodes.iter().filter(move |node| node.role == role)
}

/// Follows the subnet's epochs.
#[derive(Debug, Default)]
pub(super) struct Watch {
    /// When each epoch was first seen certified.
    certified: BTreeMap<u64, Instant>,
    epoch_length: Duration,
}

impl Watch {
    /// Asks a validator that never restarts for its last epoch.
    fn poll(&mut self, nodes: &mut [Node]) -> anyhow::Result<u64> {
        nodes.iter_mut().try_for_each(Node::check_alive)?;
        let witness =
            nodes.iter().find(|node| node.kind == Kind::Container).context("a witness")?;
        if let Some(status) = witness.ask::<Status>(&["status"]) {
            self.epoch_length = Duration::from_millis(status.epoch_ms);
            self.certified.entry(status.epoch).or_insert_with(Instant::now);
        }
        Ok(self.certified.keys().next_back().copied().unwrap_or(0))
    }

    /// Lets the subnet run undisturbed.
    pub(super) fn await_calm(&mut self, nodes: &mut [Node]) -> anyhow::Result<()> {
        let last = self.poll(nodes)? + CALM_EPOCHS;
        let began = Instant::now();
        while self.poll(nodes)? < last {
            if began.elapsed() > PATIENCE {
                bail!("epoch {last} was not certified in time");
            }
            pause(POLL);
        }
        Ok(())
    }

    /// Waits until every validator has all answers of every miner, in a round that opened after
    /// the disturbance.
    pub(super) fn await_answers(
        &mut self,
        nodes: &mut [Node],
        report: &mut Report,
        disturbance: &str,
        began: Instant,
    ) -> anyhow::Result<()> {
        let open = self.poll(nodes)?;
        let first_round = if open == 0 { 1 } else { open + 2 };
        let mut missing = BTreeSet::new();
        for validator in with_role(nodes, Role::Validator) {
            let miners = with_role(nodes, Role::Miner);
            missing.extend(miners.map(|miner| (miner.name.clone(), validator.name.clone())));
        }
        let mut last = String::new();
        while let Some((miner, validator)) = missing.first() {
            last = format!("{miner} to {validator}");
            if began.elapsed() > PATIENCE {
                bail!(
                    "after {disturbance}, these miners never answered these validators: {missing:?}"
                );
            }
            pause(POLL);
            self.poll(nodes)?;
            for validator in with_role(nodes, Role::Validator) {
                let answered = answered(validator, first_round);
                for miner in nodes.iter().filter(|miner| answered.contains(&miner.hotkey)) {
                    missing.remove(&(miner.name.clone(), validator.name.clone()));
                }
            }
        }
        let seconds = began.elapsed().as_secs();
        note(&format!("{disturbance}: all miners answer all validators after {seconds} s"));
        report.figure(
            &format!("all answers after: {disturbance}"),
            format!("{seconds} s; last {last}"),
        );
        report.require(began.elapsed() <= RECOVERY, || {
            format!("recovery from {disturbance} took {seconds} s")
        });
        Ok(())
    }

    /// Compares the miners' pay over the next `epochs`.
    pub(super) fn compare_pay(
        &mut self,
        nodes: &mut [Node],
        report: &mut Report,
        epochs: usize,
    ) -> anyhow::Result<()> {
        let first = self.poll(nodes)? + 1;
        let limit = Instant::now() + PATIENCE + self.epoch_length * 2 * u32::try_from(epochs)?;
        let mut seen = BTreeSet::new();
        let mut pay: BTreeMap<String, u64> = BTreeMap::new();
        while seen.len() < epochs {
            if Instant::now() > limit {
                bail!("only {} of {epochs} epochs were certified in time", seen.len());
            }
            pause(POLL);
            self.poll(nodes)?;
            let Some(graph) = nodes[0].ask::<Metagraph>(&["metagraph"]) else { continue };
            if graph.epoch < first || !seen.insert(graph.epoch) {
                continue;
            }
            for miner in with_role(nodes, Role::Miner) {
                let row = graph.rows.iter().find(|row| row.hotkey == miner.hotkey);
                *pay.entry(miner.name.clone()).or_default() += row.map_or(0, |row| row.paid_rao.0);
            }
        }
        let highest = pay.values().copied().max().unwrap_or(0).max(1);
        let (name, lowest) = pay.iter().min_by_key(|(_, paid)| **paid).context("no miners")?;
        let spread = f64::from(u32::try_from((highest - lowest) * 1_000 / highest)?) / 10.0;
        report.figure(
            &format!("lowest pay in {epochs} epochs"),
            format!("{spread} % below the highest: {name}"),
        );
        report
            .require(spread <= PAY_SPREAD, || format!("equal miners earned differently: {pay:?}"));
        Ok(())
    }

    /// Requires that no epoch took as long as two.
    pub(super) fn check_pace(&self, report: &mut Report) {
        let times: Vec<&Instant> = self.certified.range(1..).map(|(_, at)| at).collect();
        let longest = times.array_windows().map(|&[a, b]| *b - *a).max().unwrap_or_default();
        let [longest_ms, length_ms] = [longest, self.epoch_length].map(|time| time.as_millis());
        report.figure(
            "epochs, their length, the longest",
            format!("{}, {length_ms} ms, {longest_ms} ms", times.len()),
        );
        report.require(longest_ms < 2 * length_ms, || "an epoch was missed".into());
    }
}

/// Returns the hotkeys that gave a validator all answers in any round from `first_round` on.
fn answered(validator: &Node, first_round: u64) -> BTreeSet<String> {
    let reports: Value = validator.ask(&["rounds"]).unwrap_or_default();
    let rounds = reports["rounds"].as_array().into_iter().flatten();
    let rounds = rounds.filter(|round| round["epoch"].as_u64() >= Some(first_round));
    let miners =
        rounds.flat_map(|round| round["validator"]["miners"].as_array().into_iter().flatten());
    let complete = miners.filter(|miner| miner["answered"] == TASKS);
    complete.filter_map(|miner| miner["hotkey"].as_str().map(str::to_owned)).collect()
}

/// Requires that the container with another outside port has this reachability, and a relay exactly
/// while it is behind NAT.
pub(super) fn other_port(node: &Node, report: &mut Report, reach: &str) -> anyhow::Result<()> {
    let status = wait(RECOVERY, &format!("{} to be {reach}", node.name), || {
        node.ask::<Status>(&["status"]).filter(|status| status.reach.name() == reach)
    })?;
    let has_relay = status.listen.iter().any(|address| address.contains("/p2p-circuit"));
    report.require(has_relay == (reach == "behind_nat"), || {
        format!("{} is {reach}, and listens at {:?}", node.name, status.listen)
    });
    Ok(())
}

/// Requires direct connections where the hosts allow them, and relay addresses in both families.
pub(super) fn connections(nodes: &[Node], report: &mut Report) -> anyhow::Result<()> {
    let is_open = |node: &Node| node.kind.is_open() || node.kind == Kind::OtherPort;
    let mut counts = [0; 3];
    for (at, node) in nodes.iter().enumerate() {
        let peers: Vec<Peer> =
            node.ask(&["peers"]).with_context(|| format!("{} lists no peers", node.name))?;
        for other in &nodes[..at] {
            let peer = peers.iter().find(|peer| peer.hotkey == other.hotkey && peer.connected);
            counts[peer.map_or(2, |peer| usize::from(peer.relayed))] += 1;
            let has_ipv4 = node.kind != Kind::Ipv6Only && other.kind != Kind::Ipv6Only;
            let are_homes = node.kind == Kind::Home && other.kind == Kind::Home;
            // Two hosts cannot both have their router's port 7800 for one destination.
            let is_alone =
                |host: &Node| nodes.iter().filter(|any| any.site == host.site).count() == 1;
            let are_homes =
                are_homes && (node.site == other.site || (is_alone(node) && is_alone(other)));
            // Miners dial only a few of each other, but two that do must end up connected directly.
            let has_tasks = [node.role, other.role].contains(&Role::Validator);
            let is_needed = has_tasks || peer.is_some();
            if is_needed && has_ipv4 && (is_open(node) || is_open(other) || are_homes) {
                report.require(peer.is_some_and(|peer| !peer.relayed), || {
                    format!("{} and {} are not connected directly", node.name, other.name)
                });
            }
        }
        let status: Status = node.ask(&["status"]).context("no status")?;
        report.require(status.missed == 0, || {
            format!("{} missed {} epochs", node.name, status.missed)
        });
        let has_relay_in = |family: &str| {
            status
                .listen
                .iter()
                .any(|address| address.starts_with(family) && address.contains("/p2p-circuit"))
        };
        report.require(is_open(node) || (has_relay_in("/ip4/") && has_relay_in("/ip6/")), || {
            format!("{} lacks a relay address of one family: {:?}", node.name, status.listen)
        });
    }
    let [direct, relayed, none] = counts;
    report.figure(
        "pairs connected directly, by relay, not at all",
        format!("{direct}, {relayed}, {none}"),
    );
    Ok(())
}

/// Requires that no site sent a packet for a private range to its default route.
pub(super) fn leaks(nodes: &[Node], report: &mut Report) -> anyhow::Result<()> {
    let mut total = 0;
    for node in nodes {
        let packets = hosts::leaks(node.site)?;
        report.require(packets == 0, || {
            format!("{} sent {packets} packets for private ranges", node.name)
        });
        total += packets;
    }
    report.figure("packets for private ranges on a default route", total);
    Ok(())
}
