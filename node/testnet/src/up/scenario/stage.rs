//! What the events of a run share, and the actions on processes and links.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use ganglion_api::states::WorkerStatus;
use ganglion_api::{ApiError, Client};
use tokio::time::{Instant, sleep};

use super::clock::Clock;
use super::workers::Workers;
use crate::control::ControlError;
use crate::events::{Action, Event, has_quorum, is_spared};
use crate::fleet::{Fleet, failed};
use crate::network::Faults;
use crate::observe::{Life, NodeView, Observation};
use crate::spec::Role;
use crate::timeline::Moment;

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Time for all nodes to apply a change of their links.
const LINKS_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) type Done<T = ()> = Result<T, ControlError>;

pub(super) fn fail(why: impl std::fmt::Display) -> ControlError {
    failed(why.to_string(), None)
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("the lock is not poisoned")
}

pub(super) fn is_up(node: &NodeView) -> bool {
    node.life == Life::Running && !node.is_paused
}

/// `faults` must not be locked while the fleet's observation is.
pub(super) struct Stage {
    pub(super) fleet: Arc<Fleet>,
    pub(super) events: Vec<Event>,
    pub(super) workers: Workers,
    pub(super) clock: Mutex<Clock>,
    pub(super) parameters: Mutex<ganglion_types::Parameters>,
    /// The indices of the network faults in force, oldest first.
    pub(super) faults: Mutex<Vec<usize>>,
}

impl Stage {
    pub(super) fn clock(&self) -> MutexGuard<'_, Clock> {
        lock(&self.clock)
    }

    /// Makes an event happen. Returns when it was complete, unless it is a fault that holds on.
    pub(super) async fn begin(&self, index: usize) -> Done<Option<Moment>> {
        let Event { action, nodes, .. } = &self.events[index];
        match action {
            Action::Stop { kill } => return self.fleet.stop_many(nodes, *kill).await.map(|_| None),
            Action::Pause => {
                join_all(nodes.iter().map(|name| self.fleet.save_rounds(name))).await;
                return self.pause(nodes, true).map(|()| None);
            }
            Action::Isolate | Action::Latency(_) | Action::Bandwidth(_) => {
                return self.set_fault(index, true).await.map(|()| None);
            }
            Action::Revise(revision) => return self.revise(revision).await.map(Some),
            Action::Track(track) => {
                try_join_all(nodes.iter().map(|name| self.set_track(name, track))).await?;
            }
            Action::Start => self.start(nodes).await?,
            Action::Command(words) => self.replace_command(nodes, words).await?,
            Action::Join => drop(try_join_all(nodes.iter().map(|name| self.join(name))).await?),
        }
        Ok(Some(self.clock().now()))
    }

    /// Undoes a fault.
    pub(super) async fn end(&self, index: usize) -> Done<Option<Moment>> {
        let Event { action, nodes, .. } = &self.events[index];
        match action {
            Action::Stop { .. } => self.start(nodes).await?,
            Action::Pause => self.pause(nodes, false)?,
            _ => self.set_fault(index, false).await?,
        }
        Ok(Some(self.clock().now()))
    }

    fn pause(&self, nodes: &[String], is_paused: bool) -> Done {
        // One failure must not leave the other nodes paused.
        nodes.iter().map(|name| self.fleet.pause(name, is_paused)).fold(Ok(()), Result::and)
    }

    /// Starts a node, and records in which epoch.
    pub(super) async fn launch(&self, name: &str) -> Done {
        let epoch = self.clock().opened.epoch;
        self.fleet.history().starts.insert(name.into(), epoch);
        self.fleet.start(name).await?;
        Ok(())
    }

    /// Starts nodes, and waits until their workers are ready.
    pub(super) async fn start(&self, nodes: &[String]) -> Done {
        let starts = nodes.iter().map(|name| async move {
            self.launch(name).await?;
            while self.fleet.chain_named(name).is_none() && !self.has_ready_worker(name)? {
                sleep(POLL_INTERVAL).await;
            }
            Ok(())
        });
        try_join_all(starts).await.map(drop)
    }

    /// Returns whether a node's worker, if any, has loaded. The node limits the time for that.
    pub(super) fn has_ready_worker(&self, name: &str) -> Done<bool> {
        let seen = self.fleet.seen();
        let node = seen.node(name).filter(|node| node.life == Life::Running);
        let node = node.ok_or_else(|| fail(format!("{name} is not running any more")))?;
        if node.worker_is(WorkerStatus::Failing) {
            let why = node.obstacle.as_deref().unwrap_or("its worker failed");
            return Err(fail(format!("{name}: {why}")));
        }
        Ok(node.status.is_some() && !node.worker_is(WorkerStatus::Starting))
    }

    /// Before the nodes start, gives them what the events will need.
    pub(super) fn prepare(&self, hosts: &[String]) -> Done {
        if self.events.iter().any(|event| event.action.is_network_fault()) {
            self.fleet.set_faults(Faults::default()).map_err(fail)?;
        }
        self.prepare_upgrades(hosts)
    }

    /// Adds or removes a network fault, and waits until the nodes have applied the result.
    async fn set_fault(&self, index: usize, holds: bool) -> Done {
        self.order_faults(index, holds)?;

        let deadline = Instant::now() + LINKS_TIMEOUT;
        loop {
            let mut names = self.fleet.unapplied_faults();
            names.retain(|name| self.fleet.seen().node(name).is_some_and(is_up));
            if names.is_empty() {
                return Ok(());
            }
            if Instant::now() > deadline {
                return Err(fail(format!("{} did not apply it", names.join(", "))));
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    fn order_faults(&self, index: usize, holds: bool) -> Done {
        let mut in_force = lock(&self.faults);
        in_force.retain(|other| *other != index);
        in_force.extend(holds.then_some(index));

        let mut faults = Faults::default();
        for event in in_force.iter().map(|index| &self.events[*index]) {
            let names = event.nodes.iter().cloned();
            match event.action {
                Action::Latency(ms) => {
                    faults.latency.extend(names.map(|name| (name, Duration::from_millis(ms))));
                }
                Action::Bandwidth(rate) => faults.bandwidth.extend(names.map(|name| (name, rate))),
                _ => faults.isolated.push(names.collect()),
            }
        }
        self.fleet.set_faults(faults).map_err(fail)
    }

    /// Returns the event that isolates each isolated node.
    fn sides(&self) -> BTreeMap<&String, usize> {
        let mut sides = BTreeMap::new();
        for index in lock(&self.faults).iter() {
            if let Event { action: Action::Isolate, nodes, .. } = &self.events[*index] {
                sides.extend(nodes.iter().map(|name| (name, *index)));
            }
        }
        sides
    }

    /// Returns the members of the committee with their stakes.
    fn members(seen: &Observation) -> impl Iterator<Item = (&NodeView, u64)> {
        let validators = seen.nodes.iter().filter(|node| node.record.role == Role::Validator);
        validators.filter_map(|node| match &seen.metagraph {
            None => node.record.from_genesis.then_some((node, node.record.stake_rao.0)),
            Some(metagraph) => {
                let row = metagraph.rows.iter().find(|row| row.hotkey == node.record.hotkey)?;
                row.permit.then_some((node, row.stake_rao.0))
            }
        })
    }

    pub(super) fn has_quorum(&self) -> bool {
        let sides = self.sides();
        let seen = self.fleet.seen();
        let members = Self::members(&seen)
            .map(|(node, stake)| (stake, is_up(node).then(|| sides.get(&node.record.name))));
        has_quorum(&members.collect::<Vec<_>>())
    }

    pub(super) fn best_validator(&self) -> Done<String> {
        self.best_node(&[Role::Validator])
    }

    /// Returns the node most likely to stay current: on the side with the most stake, not behind, and
    /// named by no event.
    pub(super) fn best_node(&self, roles: &[Role]) -> Done<String> {
        let open = self.clock().opened.epoch;
        let sides = self.sides();
        let seen = self.fleet.seen();
        let mut stakes = BTreeMap::<_, u128>::new();
        for (node, stake) in Self::members(&seen).filter(|(node, _)| is_up(node)) {
            *stakes.entry(sides.get(&node.record.name)).or_default() += u128::from(stake);
        }

        let nodes = seen.nodes.iter().filter(|node| roles.contains(&node.record.role));
        let ranked = nodes.filter_map(|node| {
            let name = &node.record.name;
            let closing = node.status.as_ref()?.closing;
            let is_spared = is_spared(&self.events, name);
            Some((stakes.get(&sides.get(name)), closing + 1 >= open, is_spared, closing, name))
        });
        ranked.max().map(|(.., name)| name.clone()).ok_or_else(|| fail("no node responds"))
    }

    pub(super) async fn ask<T: Send + 'static>(
        &self,
        name: &str,
        request: fn(&Client) -> Result<T, ApiError>,
    ) -> Done<T> {
        let api = self.fleet.seen().node(name).map_or_default(|node| node.record.api());
        let request = tokio::task::spawn_blocking(move || {
            let client = Client::new(&api).map_err(fail)?;
            request(&client.within(REQUEST_TIMEOUT)).map_err(fail)
        });
        request.await.map_err(fail)?
    }
}
