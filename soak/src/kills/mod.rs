//! `kill -9` at random instants: one validator, the whole subnet, a migration or a rewrite.
//!
//! Half of the instants are drawn from the whole epoch, half from the time around the deadline, when
//! lists, votes and the certificate are signed and written.

mod compaction;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use ganglion_testnet::spec::Role;

use crate::Options;
use crate::cluster::{Cluster, POLL_INTERVAL, Size, note, pause};
use crate::history::History;
use crate::percentiles::{millis, percentile, spread};
use crate::random::Random;
use crate::report::Report;

/// The time within which a restarted node must become ready.
const READY: Duration = Duration::from_secs(60);
/// The target for the 95th percentile of the time from start to readiness.
const READY_GOAL_MS: u64 = 2_000;
/// The length of the busy period, from just before the deadline until the epoch is usually stored.
const BUSY_MS: u64 = 600;

/// Kills one validator `--count` times, all nodes a tenth as often, and `db compact` twice as
/// often.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let single = options.rounds(12, 60);
    let all_nodes = single.div_ceil(10);
    let mut report = Report::new("Kills of the real binary");
    compaction::run(options, single * 2, &mut report)?;
    if options.offline {
        return Ok(report);
    }
    let mut cluster = Cluster::new(options, "kills", Size::SMALL)?;
    cluster.begin()?;
    let mut trial = Trial {
        random: Random::new(options.seed),
        history: History::default(),
        validators: cluster.all(Role::Validator),
        single: Vec::new(),
        all_nodes: Vec::new(),
        waited_for: BTreeSet::new(),
    };
    for at in 0..cluster.nodes.len() {
        cluster.wait_ready(at, READY)?;
    }
    for round in 0..single + all_nodes {
        let kills_all = round % 11 == 10 || round >= single + single / 10;
        trial.round(&mut cluster, kills_all)?;
        if round % 10 == 9 {
            let lost = trial.history.contradictions.len();
            note(&format!("{} of {} kills, {lost} contradictions", round + 1, single + all_nodes));
        }
    }
    let history = trial.finish(&mut cluster, &mut report)?;
    Ok(report.end(Some(history), &mut cluster))
}

/// The state and measurements of the trial.
#[derive(Debug)]
struct Trial {
    random: Random,
    history: History,
    validators: Vec<usize>,
    /// Milliseconds from start to `/readyz` 200, after kills of one validator and of all nodes.
    single: Vec<u64>,
    all_nodes: Vec<u64>,
    /// The `/readyz` reasons of nodes that were not ready within [`READY_GOAL_MS`].
    waited_for: BTreeSet<String>,
}

impl Trial {
    fn round(&mut self, cluster: &mut Cluster, kills_all: bool) -> anyhow::Result<()> {
        let victims: Vec<usize> = if kills_all {
            (0..cluster.nodes.len()).collect()
        } else {
            vec![self.validators[self.random.index(self.validators.len())]]
        };
        pause(self.draw_delay(cluster, victims[0])?);
        self.history.poll(cluster);
        cluster.kill_all(&victims)?;
        for at in &victims {
            cluster.start(*at)?;
        }
        let mut took = vec![None; victims.len()];
        let until = Instant::now() + READY;
        // Poll all nodes together, so that a slow one does not inflate the others' times.
        while took.contains(&None) && Instant::now() < until {
            for (at, took) in victims.iter().zip(&mut took) {
                let readiness = cluster.readiness(*at);
                if took.is_some() {
                    continue;
                }
                match readiness {
                    Some(ready) if ready.ready => *took = Some(cluster.age(*at)),
                    Some(ready) if millis(cluster.age(*at)) > READY_GOAL_MS => {
                        self.waited_for.extend(ready.reasons);
                    }
                    _ => {}
                }
            }
            pause(POLL_INTERVAL);
        }
        for at in &victims {
            cluster.wait_ready(*at, POLL_INTERVAL)?;
            self.history.audit(cluster, *at);
            self.history.audit_payouts(cluster, *at);
        }
        let times = if kills_all { &mut self.all_nodes } else { &mut self.single };
        times.extend(took.into_iter().flatten().map(millis));
        Ok(())
    }

    /// Draws the delay before the next kill.
    fn draw_delay(&mut self, cluster: &Cluster, victim: usize) -> anyhow::Result<Duration> {
        if self.random.below(2) == 0 {
            return Ok(Duration::from_millis(self.random.below(cluster.epoch_ms)));
        }
        let status = cluster.client(victim)?.status()?;
        let deadline = status.deadline_in_ms.max(50) - 50;
        Ok(Duration::from_millis(deadline + self.random.below(BUSY_MS)))
    }

    fn finish(mut self, cluster: &mut Cluster, report: &mut Report) -> anyhow::Result<History> {
        self.history.poll(cluster);
        let goal = self.history.newest() + 2;
        for at in 0..cluster.nodes.len() {
            let limit = Duration::from_millis(cluster.epoch_ms * 10);
            cluster.wait(at, limit, &format!("epoch {goal}"), |client| {
                client.status().is_ok_and(|status| status.epoch >= goal)
            })?;
        }
        self.history.poll(cluster);
        self.history.audit_all(cluster);
        report
            .figure("epochs with payout proofs compared", self.history.audit_all_payouts(cluster));
        report.figure("kills of one validator", self.single.len());
        let nodes = cluster.nodes.len();
        report.figure("kills of all nodes", self.all_nodes.len() / nodes.max(1));
        report.figure("epochs certified", self.history.newest());
        report.figure("one validator: start to /readyz 200", spread(&self.single));
        report.figure("all nodes: start to /readyz 200", spread(&self.all_nodes));
        let p95 = percentile(&self.single, 95).unwrap_or(0);
        let verdict = if p95 < READY_GOAL_MS { "reached" } else { "missed" };
        let slower = self.single.iter().filter(|took| **took > READY_GOAL_MS).count();
        report.figure(
            "goal for 95 of 100 restarts of one",
            format!("{READY_GOAL_MS} ms, {verdict}; {slower} slower"),
        );
        for reason in &self.waited_for {
            report.figure("reason for a slower restart", reason);
        }
        Ok(self.history)
    }
}
