//! Runs a subnet unattended while nodes stop and return, newcomers join and its code is upgraded.
//!
//! This module follows the [`plan`] and records events. [`checks`] then evaluates the record.

mod checks;
mod growth;
mod operators;
mod plan;
pub(crate) mod worker;

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use ganglion::api::types::{EpochDetail, Status};
use serde::Deserialize;

use self::growth::Samples;
use self::plan::{FOUNDERS, Plan, REFERENCE};
use crate::cluster::{Cluster, note, pause};
use crate::history::retry;
use crate::random::Random;
use crate::report::Report;
use crate::{Options, process};

const EPOCH_MS: u64 = 2_000;
const POLL: Duration = Duration::from_millis(200);
/// The subnet counts as halted after this long without a new epoch.
const HALT: Duration = Duration::from_secs(120);
/// Epochs from proposing the upgrade to its start: the default `revision_delay`, and a margin.
const UPGRADE_NOTICE: u64 = 18;

/// A node's return after an absence, or a newcomer's first start.
#[derive(Debug, Default)]
struct Arrival {
    node: usize,
    /// The node's last epoch before it stopped, or 0 for a newcomer.
    last_epoch: u64,
    /// The subnet's epoch when the node stopped, or `None` for a newcomer.
    stopped: Option<u64>,
    /// The epoch in which the node is scheduled to start.
    due: u64,
    /// The subnet's epoch when the node actually started.
    started: Option<u64>,
    /// The node's epoch when it was first seen to be up to date.
    caught_up: Option<u64>,
    /// The text of the node's `jumped` notice.
    jump: Option<String>,
}

/// The fields of `/v1/status` that the trial monitors.
#[derive(Debug, Deserialize)]
struct Progress {
    epoch: u64,
    notices: Vec<ganglion::api::condition::Notice>,
}

#[derive(Debug)]
struct Trial {
    plan: Plan,
    cluster: Cluster,
    random: Random,
    /// Every epoch so far, as the reference node first served it.
    epochs: BTreeMap<u64, EpochDetail>,
    arrivals: Vec<Arrival>,
    /// The `jumped` notices seen on each node. A notice survives restarts, so it must count only
    /// once.
    notices: BTreeSet<(usize, String)>,
    /// The digest and the first epoch of the upgrade.
    upgrade: Option<(String, u64)>,
    samples: BTreeMap<usize, Samples>,
}

pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let plan = if options.short { plan::SHORT } else { plan::FULL };
    let mut cluster = Cluster::empty(options, "endurance", EPOCH_MS)?;
    operators::launch(&mut cluster, &plan)?;
    let mut trial = Trial {
        plan,
        cluster,
        random: Random::new(options.seed),
        epochs: BTreeMap::new(),
        arrivals: Vec::new(),
        notices: BTreeSet::new(),
        upgrade: None,
        samples: BTreeMap::new(),
    };
    let mut report = Report::new("A subnet that is left running");
    if let Err(error) = trial.follow_plan() {
        report.failure(format!("the trial ended after epoch {}: {error:#}", trial.last()));
    }
    note("comparing the nodes");
    checks::all(&trial, &mut report);
    let newcomers: Vec<usize> = (FOUNDERS.len()..trial.cluster.nodes.len()).collect();
    trial.cluster.kill_all(&newcomers)?;
    Ok(report.end(None, &mut trial.cluster))
}

impl Trial {
    fn last(&self) -> u64 {
        self.epochs.last_key_value().map_or(0, |(epoch, _)| *epoch)
    }

    fn name(&self, node: usize) -> &str {
        &self.cluster.nodes[node].record.name
    }

    /// Sends a GET request to a node, retrying for a few epoch lengths.
    fn get<T: serde::de::DeserializeOwned>(&self, node: usize, route: &str) -> anyhow::Result<T> {
        retry(&self.cluster, || Ok(self.cluster.client(node)?.get(route)?))
            .with_context(|| format!("{} does not answer {route}", self.name(node)))
    }

    fn follow_plan(&mut self) -> anyhow::Result<()> {
        self.cluster.begin()?;
        for epoch in 1..=self.plan.epochs {
            let now = self.wait_for(epoch)?;
            self.epochs.insert(epoch, self.get(REFERENCE, &format!("/v1/epochs/{epoch}"))?);
            self.observe(epoch, now)?;
            self.act(epoch, now)?;
        }
        Ok(())
    }

    /// Waits until the subnet reaches `epoch`, and returns its current epoch.
    fn wait_for(&self, epoch: u64) -> anyhow::Result<u64> {
        let began = Instant::now();
        loop {
            let now = self.get::<Status>(REFERENCE, "/v1/status")?.epoch;
            if now >= epoch {
                return Ok(now);
            }
            ensure!(began.elapsed() < HALT, "the subnet halted\n{}", self.cluster.tail(REFERENCE));
            pause(POLL);
        }
    }

    fn observe(&mut self, epoch: u64, now: u64) -> anyhow::Result<()> {
        for node in 0..self.cluster.nodes.len() {
            if let Some(how) = self.cluster.exit_status(node) {
                bail!(
                    "{} exited unexpectedly: {how}\n{}",
                    self.name(node),
                    self.cluster.tail(node)
                );
            }
            let Some(used) = self.cluster.pid(node).and_then(process::resources) else { continue };
            self.samples.entry(node).or_default().insert(epoch, used);
            let name = &self.cluster.nodes[node].record.name;
            let Some(arrival) = self.arrivals.iter_mut().rfind(|arrival| arrival.node == node)
            else {
                continue;
            };
            // A node that is starting does not answer yet.
            let Ok(seen) = self.cluster.client(node)?.get::<Progress>("/v1/status") else {
                continue;
            };
            if let Some(notice) = seen.notices.into_iter().find(|notice| notice.code == "jumped")
                && self.notices.insert((node, notice.text.clone()))
            {
                arrival.jump = Some(notice.text);
            }
            if arrival.caught_up.is_none() && seen.epoch + 1 >= now {
                note(&format!("epoch {now}: {name} is up to date"));
                arrival.caught_up = Some(seen.epoch);
            }
        }
        Ok(())
    }

    /// Performs the plan's actions for `epoch`. On a busy machine the subnet's epoch, `now`, may be
    /// later.
    fn act(&mut self, epoch: u64, now: u64) -> anyhow::Result<()> {
        for arrival in self
            .arrivals
            .iter_mut()
            .filter(|arrival| arrival.started.is_none() && arrival.due <= now)
        {
            note(&format!("epoch {now}: {} starts", self.cluster.nodes[arrival.node].record.name));
            self.cluster.start(arrival.node)?;
            arrival.started = Some(now);
        }
        for absence in self.plan.absences.iter().filter(|absence| absence.from == epoch) {
            let node = absence.node;
            let due = now + absence.epochs;
            note(&format!("epoch {now}: {} stops until epoch {due}", self.name(node)));
            let last_epoch = self.get::<Status>(node, "/v1/status")?.epoch;
            pause(Duration::from_millis(self.random.below(EPOCH_MS)));
            if self.random.below(2) == 0 {
                self.cluster.kill(node)?;
            } else {
                self.cluster.stop(node)?;
            }
            self.arrivals.push(Arrival {
                node,
                last_epoch,
                stopped: Some(now),
                due,
                ..Arrival::default()
            });
        }
        if self.plan.joins.contains(&epoch) {
            let node = operators::join(&mut self.cluster)?;
            note(&format!("epoch {now}: {} joins", self.name(node)));
            self.arrivals.push(Arrival {
                node,
                due: now,
                started: Some(now),
                ..Arrival::default()
            });
        }
        if epoch == self.plan.upgrade {
            let effective = now + UPGRADE_NOTICE;
            note(&format!("epoch {now}: the owner upgrades the package from epoch {effective}"));
            self.upgrade = Some((operators::upgrade(&self.cluster, effective)?, effective));
        }
        Ok(())
    }
}
