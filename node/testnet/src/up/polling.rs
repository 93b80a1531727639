//! Chooses the nodes to poll, because polling all of them all the time costs a fifth of their CPU.

use std::collections::BTreeMap;
use std::time::Duration;

use ganglion_api::states::WorkerStatus;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use crate::observe::{NodeView, Observation, Question};
use crate::process::LARGE_FROM;
use crate::spec::Role;

/// Number of polls per epoch of a node from which nothing new is expected.
const POLLS_PER_EPOCH: u32 = 4;
/// Longest time between polls of such a node.
const INTERVAL_MAX: Duration = Duration::from_secs(15);
/// Number of polls that may start in one tick. A testnet gets more if it needs them for the above.
const POLLS_PER_TICK: usize = 16;

/// The last poll of each node.
#[derive(Debug, Default)]
pub(super) struct Polls(BTreeMap<String, (Instant, AbortHandle)>);

/// Returns whether a node is expected to report something new soon.
fn is_changing(node: &NodeView, newest: u64) -> bool {
    let held = node.held.last_key_value().map_or(0, |(epoch, _)| *epoch);
    node.status.is_none()
        || node.worker_is(WorkerStatus::Starting)
        || node.worker_is(WorkerStatus::Failing)
        || held < newest
}

/// Returns whether a node's usage is sampled. In a large testnet, every 16th miner stands for the others.
pub(super) fn samples_usage(seen: &Observation, name: &str) -> bool {
    let mut miners = seen.nodes.iter().filter(|node| node.record.role == Role::Miner);
    seen.nodes.len() < LARGE_FROM
        || miners.position(|node| node.record.name == name).is_none_or(|at| at % 16 == 0)
}

impl Polls {
    /// Returns the nodes to poll in a tick of length `tick`, longest wait first. One validator is
    /// polled every time, and shows when an epoch is certified.
    pub(super) fn due(&self, seen: &Observation, tick: Duration, now: Instant) -> Vec<Question> {
        let interval = (Duration::from_millis(seen.epoch_ms) / POLLS_PER_EPOCH).min(INTERVAL_MAX);
        let newest = seen.newest();
        let is_clock = |node: &&NodeView| {
            node.record.role == Role::Validator
                && node.status.is_some()
                && !is_changing(node, newest)
        };
        let clock = seen.nodes.iter().find(is_clock).map(|node| &node.record.name);
        let mut due = Vec::new();
        for question in seen.questions() {
            let last = self.0.get(&question.name);
            let since = last.map(|(at, _)| *at);
            let is_clock = clock == Some(&question.name);
            let is_due = is_clock
                || since.is_none_or(|at| now + tick / 2 >= at + interval)
                || seen.node(&question.name).is_some_and(|node| is_changing(node, newest));
            if is_due && last.is_none_or(|(_, task)| task.is_finished()) {
                due.push((!is_clock, since, question));
            }
        }
        due.sort_by_key(|(is_other, since, _)| (*is_other, *since));
        let ticks = usize::try_from(interval.as_millis() / tick.as_millis().max(1)).unwrap_or(1);
        let count = POLLS_PER_TICK.max(1 + seen.nodes.len().div_ceil(ticks.max(1)));
        due.into_iter().take(count).map(|(_, _, question)| question).collect()
    }

    /// Makes a node due at once, unless it is being polled.
    pub(super) fn hurry(&mut self, name: &str) {
        if self.0.get(name).is_some_and(|(_, task)| task.is_finished()) {
            self.0.remove(name);
        }
    }

    pub(super) fn started(&mut self, name: String, task: AbortHandle, now: Instant) {
        self.0.insert(name, (now, task));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_settled_node_is_polled_four_times_per_epoch_and_one_that_is_behind_at_once() {
        let mut seen = crate::table::tests::observation();
        seen.epoch_ms = 60_000;
        let model = seen.nodes[0].clone();
        for node in &mut seen.nodes {
            *node = NodeView { record: node.record.clone(), ..model.clone() };
        }
        let tick = Duration::from_secs(1);
        let start = Instant::now();
        let finished = tokio::spawn(async {});
        let task = finished.abort_handle();
        finished.await.unwrap();
        let mut polls = Polls::default();
        let mut counts = BTreeMap::new();
        for now in (0..60).map(|number| start + tick * number) {
            for question in polls.due(&seen, tick, now) {
                *counts.entry(question.name.clone()).or_insert(0) += 1;
                polls.started(question.name, task.clone(), now);
            }
        }
        assert_eq!([counts["v1"], counts["m1"], counts["observer"]], [60, 4, 4]);
        seen.node_mut("m1").unwrap().held.clear();
        assert_eq!(polls.due(&seen, tick, start + tick * 59).len(), 2);
    }
}
