//! A rolling restart: each validator is stopped and restarted in turn, as in an upgrade.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use ganglion::api::Client;
use ganglion_testnet::spec::Role;

use crate::Options;
use crate::cluster::{Cluster, POLL_INTERVAL, Size, note, pause};
use crate::history::History;
use crate::percentiles::{millis, percentile, spread};
use crate::report::Report;

/// The time within which a restarted node must become ready and catch up.
const READY: Duration = Duration::from_secs(60);
/// The limit on the 95th percentile of the shutdown time.
const EXIT_GOAL_MS: u64 = 3_000;

/// Restarts every validator `--count` times.
pub(crate) fn run(options: &Options) -> anyhow::Result<Report> {
    let rounds = options.rounds(1, 20);
    let mut report = Report::new("Rolling restarts of every validator");
    let mut cluster = Cluster::new(options, "restarts", Size::SMALL)?;
    cluster.begin()?;
    let outside = cluster.all(Role::Bootnode)[0];
    let validators = cluster.all(Role::Validator);
    for at in 0..cluster.nodes.len() {
        cluster.wait_ready(at, READY)?;
    }
    let mut history = History::default();
    let mut exits = Vec::new();
    let mut starts = Vec::new();
    let watch = Watch::start(cluster.client(outside)?);
    let before = cluster.client(outside)?.status()?;
    for round in 0..rounds {
        for at in &validators {
            let (took, status) = cluster.stop(*at)?;
            exits.push(millis(took));
            let name = &cluster.nodes[*at].record.name;
            report.require(status.success(), || format!("{name} ended with {status}"));
            cluster.start(*at)?;
            cluster.wait_ready(*at, READY)?;
            starts.push(millis(cluster.age(*at)));
            let top = cluster.client(outside)?.status()?.epoch;
            cluster.wait(*at, READY, &format!("epoch {top}"), |client| {
                client.status().is_ok_and(|status| status.epoch >= top)
            })?;
        }
        history.poll(&cluster);
        note(&format!("{} of {rounds} rounds, epoch {}", round + 1, history.newest()));
    }
    let after = cluster.client(outside)?.status()?;
    let passed = after.epoch - before.epoch;
    let missed = after.missed - before.missed;
    let gaps = watch.stop();
    history.audit_all(&cluster);
    report.figure("rounds, restarts", format!("{rounds}, {}", exits.len()));
    report.figure("epochs certified, missed", format!("{passed}, {missed}"));
    report.figure(
        "from one certified epoch to the next, seen by a node that stayed",
        format!("{}; epochs are {} ms", spread(&gaps), cluster.epoch_ms),
    );
    report.figure("SIGTERM to the end of the process", spread(&exits));
    report.figure("start to /readyz 200", spread(&starts));
    report.require(missed == 0, || format!("{missed} epochs were missed"));
    let slow = percentile(&exits, 95).unwrap_or(u64::MAX);
    report.require(slow < EXIT_GOAL_MS, || {
        format!("the p95 shutdown time is {slow} ms, the target is {EXIT_GOAL_MS}")
    });
    Ok(report.end(Some(history), &mut cluster))
}

/// Polls a node in the background, and records the intervals between new epochs.
#[derive(Debug)]
struct Watch {
    end: Arc<AtomicBool>,
    gaps: JoinHandle<Vec<u64>>,
}

impl Watch {
    fn start(client: Client) -> Self {
        let end = Arc::new(AtomicBool::new(false));
        let over = Arc::clone(&end);
        let gaps = std::thread::spawn(move || {
            let mut gaps = Vec::new();
            let mut last = None;
            while !over.load(Ordering::Relaxed) {
                let seen = client.status().map(|status| status.epoch);
                match (seen, last) {
                    (Ok(epoch), Some((before, since))) if epoch > before => {
                        gaps.push(millis(Instant::now() - since));
                        last = Some((epoch, Instant::now()));
                    }
                    (Ok(epoch), None) => last = Some((epoch, Instant::now())),
                    _ => {}
                }
                pause(POLL_INTERVAL);
            }
            gaps
        });
        Self { end, gaps }
    }

    fn stop(self) -> Vec<u64> {
        self.end.store(true, Ordering::Relaxed);
        self.gaps.join().expect("the polling thread does not panic")
    }
}
