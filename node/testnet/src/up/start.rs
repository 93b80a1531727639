//! The order in which nodes start.
//!
//! In a testnet of 64 nodes or more, four nodes per core start at a time, and at most 16. The next
//! starts when one has as many peers as there are other running validators, or after 30 s. Genesis
//! leaves time for that. If time runs short, as with an early `--genesis-in`, the rest start
//! without waiting. Miners get one network thread (`TOKIO_WORKER_THREADS=1`), so that validators
//! keep up.

use std::time::Duration;

use ganglion_base::text::counted;
use ganglion_base::units::now_ms;
use tokio::time::Instant;

use super::{Run, UpError, capacity};
use crate::fleet::Fleet;
use crate::observe::{Life, NodeView, Observation};
use crate::process::LARGE_FROM;
use crate::screen::Screen;
use crate::spec::Role;

/// Time after which a node that has not connected no longer holds up the next one.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
/// Every node starts at least this long before genesis, whether or not the others have connected.
const LAST_START_MS: u64 = 5_000;
/// Time between the starts that this forces.
const HURRIED_INTERVAL_MS: u64 = 250;
/// Time between notes on the progress of a gradual start.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// Starts the bootnodes first, and the other nodes once the bootnodes respond. A large testnet starts
/// those as earlier ones connect, since handshakes time out if all connect at once.
#[derive(Debug)]
pub(super) struct Start {
    waiting: Vec<String>,
    bootnodes: Vec<String>,
    since: Option<Instant>,
    /// Present while a large testnet starts.
    gradual: Option<Gradual>,
}

/// Limits the number of nodes that are connecting.
#[derive(Debug)]
struct Gradual {
    waiting: Vec<String>,
    /// The nodes that have not connected yet, and when they started.
    connecting: Vec<(String, Instant)>,
    connecting_max: usize,
    total: usize,
    connected: usize,
    noted_at: Instant,
}

impl Gradual {
    fn new(waiting: Vec<String>, connecting_max: usize, now: Instant) -> Self {
        Self {
            total: waiting.len(),
            waiting,
            connecting: Vec::new(),
            connecting_max,
            connected: 0,
            noted_at: now,
        }
    }

    /// Returns the nodes to start now. A node counts as connected once it has a peer for each running
    /// validator, which is most of its handshakes.
    fn due(&mut self, seen: &Observation, now: Instant, to_genesis_ms: u64) -> Vec<String> {
        let is_running = |node: &&NodeView| node.life == Life::Running;
        let running = seen.nodes.iter().filter(is_running);
        let validators = running.filter(|node| node.record.role == Role::Validator).count();

        self.connecting.retain(|(name, since)| {
            let Some(node) = seen.node(name).filter(is_running) else { return false };
            let others = validators - usize::from(node.record.role == Role::Validator);
            let is_connected = node.status.as_ref().is_some_and(|status| status.peers >= others);
            self.connected += usize::from(is_connected);
            !is_connected && now < *since + CONNECT_TIMEOUT
        });

        let may_wait = to_genesis_ms.saturating_sub(LAST_START_MS) / HURRIED_INTERVAL_MS;
        let overdue = self.waiting.len().saturating_sub(may_wait as usize);
        let free = self.connecting_max.saturating_sub(self.connecting.len());
        let count = free.clamp(overdue, self.waiting.len());
        let due: Vec<String> = self.waiting.drain(..count).collect();
        self.connecting.extend(due.iter().map(|name| (name.clone(), now)));
        due
    }

    fn progress(&self) -> String {
        let Self { connected, total, .. } = self;
        let line = format!("{connected} of {total} nodes are connected");
        match total - connected - self.connecting.len() - self.waiting.len() {
            0 => line,
            slow => format!("{line}; stopped waiting for {}", counted(slow, "node")),
        }
    }
}

impl Start {
    const WAIT_MAX: Duration = Duration::from_secs(60);

    pub(super) fn new(seen: &Observation) -> Self {
        let names = |boot: bool| {
            let nodes = seen.nodes.iter().map(|node| &node.record);
            let nodes = nodes.filter(|node| node.from_genesis && !node.behaviour.never_starts());
            let nodes = nodes.filter(move |node| (node.role == Role::Bootnode) == boot);
            let mut nodes: Vec<_> = nodes.collect();
            nodes.sort_by_key(|node| node.role != Role::Validator);
            nodes.iter().map(|node| node.name.clone()).collect()
        };
        Self { waiting: names(false), bootnodes: names(true), since: None, gradual: None }
    }

    fn advance(&mut self, fleet: &Fleet, screen: &mut Screen) -> Result<(), UpError> {
        let Some(since) = self.since else {
            self.since = Some(Instant::now());
            screen.note(&format!("starting {}", self.bootnodes.join(", ")));
            return launch(fleet, &self.bootnodes);
        };
        if self.waiting.is_empty() {
            return Ok(());
        }

        let answers =
            |name: &&String| fleet.seen().node(name).is_some_and(|node| node.status.is_some());
        if let Some(name) = self.bootnodes.iter().find(|name| !answers(name)) {
            if since.elapsed() > Self::WAIT_MAX {
                let seconds = Self::WAIT_MAX.as_secs();
                return Err(UpError::Silent { name: name.clone(), seconds });
            }
            return Ok(());
        }

        let count = self.waiting.len();
        screen.note(&format!("starting {count} more nodes"));
        let waiting = std::mem::take(&mut self.waiting);
        if count < LARGE_FROM {
            return launch(fleet, &waiting);
        }
        let limit = capacity::connecting_max(capacity::cores()) as usize;
        self.gradual = Some(Gradual::new(waiting, limit, Instant::now()));
        Ok(())
    }
}

impl Run {
    /// Starts the nodes that are due, and shows the progress of a gradual start.
    pub(super) fn start_nodes(
        &mut self,
        start: &mut Start,
        screen: &mut Screen,
    ) -> Result<(), UpError> {
        start.advance(&self.fleet, screen)?;
        let Some(gradual) = &mut start.gradual else { return Ok(()) };

        let now = Instant::now();
        let to_genesis_ms = self.fleet.seen().genesis_ms.saturating_sub(now_ms());
        let due = gradual.due(&self.fleet.seen(), now, to_genesis_ms);
        launch(&self.fleet, &due)?;
        gradual.connecting.iter().for_each(|(name, _)| self.polls.hurry(name));

        let is_over = gradual.connecting.is_empty();
        if is_over || now >= gradual.noted_at + PROGRESS_INTERVAL {
            gradual.noted_at = now;
            screen.note(&gradual.progress());
        }
        if is_over {
            start.gradual = None;
        }
        Ok(())
    }
}

fn launch(fleet: &Fleet, names: &[String]) -> Result<(), UpError> {
    // `testnet start` may have come first.
    let is_new = |name: &&String| fleet.seen().node(name).is_some_and(|node| node.starts == 0);
    for name in names.iter().filter(is_new) {
        fleet
            .launch(name)
            .map_err(|source| UpError::System { what: format!("start {name}"), source })?;
    }
    fleet.save();
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a running validator `v1`, and the miners `a` to `e`, which have no peers.
    fn unconnected(now: Instant) -> (Observation, Gradual) {
        let mut seen = crate::table::tests::observation();
        seen.nodes.truncate(1);
        let names = ["a", "b", "c", "d", "e"].map(String::from);
        for name in &names {
            let mut node = seen.nodes[0].clone();
            (node.record.name, node.record.role) = (name.clone(), Role::Miner);
            node.status.as_mut().unwrap().peers = 0;
            seen.nodes.push(node);
        }
        (seen, Gradual::new(names.into(), 2, now))
    }

    #[test]
    fn a_node_starts_when_an_earlier_one_connects_stops_or_takes_too_long() {
        let began = Instant::now();
        let later = began + CONNECT_TIMEOUT / 2;
        let (mut seen, mut gradual) = unconnected(began);
        assert_eq!(gradual.due(&seen, began, 60_000), ["a", "b"]);
        assert_eq!(gradual.due(&seen, later, 60_000), [""; 0]);

        seen.node_mut("b").unwrap().status.as_mut().unwrap().peers = 1;
        assert_eq!(gradual.due(&seen, later, 60_000), ["c"]);
        assert_eq!(gradual.progress(), "1 of 5 nodes are connected");

        seen.node_mut("c").unwrap().end_life(Life::Stopped);
        assert_eq!(gradual.due(&seen, later, 60_000), ["d"]);
        assert_eq!(gradual.due(&seen, began + CONNECT_TIMEOUT, 60_000), ["e"]);
        assert_eq!(gradual.progress(), "1 of 5 nodes are connected; stopped waiting for 2 nodes");
    }

    #[test]
    fn all_nodes_start_before_genesis_even_if_none_connects() {
        let now = Instant::now();
        let (seen, mut gradual) = unconnected(now);
        let counts = [60_000, 5_500, 5_000].map(|left| gradual.due(&seen, now, left).len());
        assert_eq!(counts, [2, 1, 2]);
    }
}
