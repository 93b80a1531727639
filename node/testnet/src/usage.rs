//! Memory, disk and network usage of nodes, and the supply check. Only [`ask`] performs I/O.

use std::collections::BTreeMap;

use ganglion_api::types::Amount;
use ganglion_api::{Client, Ledger};
use serde::{Deserialize, Serialize};

use super::observe::{NodeView, Observation};
use super::spec::Role;

/// A sample of a node's resource usage and token supply after an epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// Number of rows in the ledger state.
    pub rows: u64,
    /// Size of the ledger state in bytes.
    pub state_bytes: u64,
    /// The total token supply.
    pub supply_rao: Amount,
    /// The expected supply: genesis supply plus emission, minus burned and slashed amounts.
    pub expected_rao: Amount,
    /// Resident memory.
    pub resident_bytes: u64,
    /// Peer-to-peer bytes received since the process started.
    pub bytes_in: u64,
    /// Peer-to-peer bytes sent since the process started.
    pub bytes_out: u64,
}

/// Samples a node's usage, and returns it with the node's epoch. Returns `None` if a request fails.
#[must_use]
pub fn ask(client: &Client) -> Option<(u64, Usage)> {
    let ledger = client.ledger().ok()?;
    let metrics = client.metrics().ok()?;
    Some((ledger.epoch, Usage::of(&ledger, &metrics)))
}

impl Usage {
    fn of(ledger: &Ledger, metrics: &str) -> Self {
        let created = ledger.genesis_rao.0.saturating_add(ledger.emitted_rao.0);
        let destroyed = ledger.burned_rao.0.saturating_add(ledger.slashed_rao.0);
        Self {
            rows: ledger.rows,
            state_bytes: ledger.bytes,
            supply_rao: ledger.supply_rao,
            expected_rao: Amount(created.saturating_sub(destroyed)),
            resident_bytes: sample(metrics, "ganglion_process_resident_memory_bytes"),
            bytes_in: sample(metrics, "ganglion_p2p_bytes_total{direction=\"in\"}"),
            bytes_out: sample(metrics, "ganglion_p2p_bytes_total{direction=\"out\"}"),
        }
    }

    /// Returns whether the supply equals the expected supply.
    #[must_use]
    pub fn is_conserved(&self) -> bool {
        self.supply_rao == self.expected_rao
    }
}

/// Returns an integer metric's value from Prometheus text, or 0 if it is missing.
fn sample(metrics: &str, name: &str) -> u64 {
    let values = metrics.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    values.filter_map(|value| value.trim().parse().ok()).next().unwrap_or(0)
}

/// The median resource usage of the nodes with one role, over a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleUsage {
    /// The role.
    pub role: Role,
    /// Number of nodes with this role.
    pub nodes: usize,
    /// Resident memory at the end of the run.
    pub resident_bytes: u64,
    /// Bytes received per epoch.
    pub bytes_in: u64,
    /// Bytes sent per epoch.
    pub bytes_out: u64,
    /// Bytes added per epoch to the certificate log, which is kept permanently.
    pub log_bytes: u64,
}

/// Returns the resource usage by role. `log_bytes` maps node names to the sizes of their
/// certificate logs.
#[must_use]
pub fn by_role(seen: &Observation, log_bytes: &BTreeMap<String, u64>) -> Vec<RoleUsage> {
    Role::ALL.into_iter().filter_map(|role| of_role(seen, role, log_bytes)).collect()
}

/// Returns the medians over the nodes of `role`, if there are any.
fn of_role(seen: &Observation, role: Role, log_bytes: &BTreeMap<String, u64>) -> Option<RoleUsage> {
    let nodes: Vec<&NodeView> = seen.nodes.iter().filter(|node| node.record.role == role).collect();
    let median = |of: &dyn Fn(&NodeView) -> Option<u64>| {
        let mut values: Vec<u64> = nodes.iter().filter_map(|node| of(node)).collect();
        values.sort_unstable();
        values.get(values.len() / 2).copied().unwrap_or(0)
    };

    (!nodes.is_empty()).then(|| RoleUsage {
        role,
        nodes: nodes.len(),
        resident_bytes: median(&|node| Some(node.usage.last_key_value()?.1.resident_bytes)),
        bytes_in: median(&|node| per_epoch(node, |usage| usage.bytes_in)),
        bytes_out: median(&|node| per_epoch(node, |usage| usage.bytes_out)),
        log_bytes: median(&|node| {
            let bytes = log_bytes.get(&node.record.name)?;
            bytes.checked_div(node.held.last_key_value().map_or(0, |(epoch, _)| *epoch))
        }),
    })
}

/// Returns a counter's mean growth per epoch, from the node's first sample to its last.
fn per_epoch(node: &NodeView, counter: fn(&Usage) -> u64) -> Option<u64> {
    let (first, before) = node.usage.first_key_value()?;
    let (last, after) = node.usage.last_key_value()?;
    counter(after).checked_sub(counter(before))?.checked_div(last - first)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::tests::observation;

    #[test]
    fn metrics_are_read_by_name_and_label() {
        let text = "# HELP a b\nganglion_p2p_bytes_total{direction=\"in\"} 12\n\
                    ganglion_p2p_bytes_total{direction=\"out\"} 34\n\
                    ganglion_process_resident_memory_bytes 56\n";
        assert_eq!(sample(text, "ganglion_p2p_bytes_total{direction=\"out\"}"), 34);
        assert_eq!(sample(text, "ganglion_process_resident_memory_bytes"), 56);
        assert_eq!(sample(text, "ganglion_p2p_bytes"), 0);
    }

    #[test]
    fn usage_per_epoch_is_the_increase_between_samples() {
        let mut seen = observation();
        let usage = |bytes: u64| Usage {
            rows: 1,
            state_bytes: 2,
            supply_rao: Amount(3),
            expected_rao: Amount(3),
            resident_bytes: bytes,
            bytes_in: bytes,
            bytes_out: 2 * bytes,
        };
        seen.nodes[0].usage = [(2, usage(1_000)), (12, usage(3_000))].into();
        let log_bytes = [(seen.nodes[0].record.name.clone(), 500)].into();
        let roles = by_role(&seen, &log_bytes);
        let validators = roles.iter().find(|usage| usage.role == Role::Validator).unwrap();
        assert_eq!(
            (validators.bytes_in, validators.bytes_out, validators.resident_bytes),
            (200, 400, 3_000)
        );
        assert_eq!(validators.log_bytes, 500);
    }
}
