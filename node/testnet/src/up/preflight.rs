//! Starts every distinct worker once before the nodes do, and estimates the time until genesis.

use std::collections::BTreeMap;
use std::io::sink;
use std::time::Duration;

use futures::future::{join_all, try_join_all};
use ganglion_package::{limits_of, subnet_of};
use ganglion_play::{Plan, Reader, size_hint};
use ganglion_sandbox::archive::{self, ArchiveError};
use ganglion_sandbox::{Limits, Sandbox};
use ganglion_types::Manifest;
use ganglion_worker as worker;
use tokio::time::{Instant, interval_at, timeout};

use super::UpError;
use super::error::missing_error;
use crate::screen::Screen;
use crate::spec::tracks::TrackPlan;
use crate::spec::{Model, NodeSpec, Role, Spec};
use crate::trial::{self, Launcher, Trial};

/// Minimum time from starting the nodes to genesis, if they have workers.
const GENESIS_DELAY_MIN: Duration = Duration::from_secs(15);
/// Timeout for the worker check with `--genesis-in`. The startup time is not needed then, so only
/// early failures matter.
const QUICK_CHECK_TIMEOUT: Duration = Duration::from_secs(5);
/// A worker that takes longer than this to start may have downloaded files, which its next start
/// will skip.
const SLOW_START: Duration = Duration::from_secs(30);

/// The results of test-running the workers.
#[derive(Debug, Default)]
pub(super) struct Preflight {
    /// Accuracy of each miner's model, if the task has a pack.
    pub(super) accuracy: BTreeMap<Model, f64>,
    /// Start-up time of the slowest worker.
    slowest: Duration,
    /// Estimated CPU time for starting the workers of all nodes.
    work: Duration,
    /// Whether the subnet has no workers at all.
    has_no_workers: bool,
}

impl Preflight {
    /// Test-runs the workers. `quick` is set if the user gave the time until genesis.
    pub(super) async fn run(
        launcher: &Launcher,
        spec: &Spec,
        tracks: &TrackPlan,
        quick: bool,
        screen: &mut Screen,
    ) -> Result<Self, UpError> {
        if spec.has_external_weights() {
            return Ok(Self { has_no_workers: true, ..Self::default() });
        }
        let mut found = Self::default();
        found.measure_miners(launcher, spec, tracks, screen).await?;

        let is_untried = |node: &&NodeSpec| {
            let is_measured = node.role == Role::Miner && launcher.pack().is_some();
            matches!(node.model, Some(Model::Command(_) | Model::Url { .. }))
                && !is_measured
                && !node.behaviour.never_starts()
        };
        let all: Vec<&NodeSpec> = spec.nodes.iter().filter(is_untried).collect();
        let mut distinct = all.clone();
        distinct.sort_by_key(|node| (node.role, &node.model, tracks.name_of(&node.name)));
        distinct.dedup_by_key(|node| (node.role, node.model.clone(), tracks.name_of(&node.name)));
        if distinct.is_empty() {
            return Ok(found);
        }

        screen.note("starting each worker once, to check it");
        let limit = if quick { QUICK_CHECK_TIMEOUT } else { Duration::MAX };
        let Some(mut start) = start_all(launcher, spec, tracks, &distinct, limit, screen).await?
        else {
            return Ok(found);
        };
        screen.note(&format!("all workers were ready after {:.1} s", start.wall.as_secs_f64()));
        if start.wall > SLOW_START {
            screen.note("starting them again, to see whether they load faster from their caches");
            let again =
                start_all(launcher, spec, tracks, &distinct, start.wall / 3, screen).await?;
            start = again.unwrap_or(start);
        }

        found.slowest = start.wall;
        // Only distinct workers were tried, but every node will start its own.
        found.work += start.cpu.saturating_mul(count(all.len())) / count(distinct.len());
        Ok(found)
    }

    /// Measures the accuracy of each distinct miner model in turn, if the task has a pack.
    async fn measure_miners(
        &mut self,
        launcher: &Launcher,
        spec: &Spec,
        tracks: &TrackPlan,
        screen: &mut Screen,
    ) -> Result<(), UpError> {
        let Some(pack) = launcher.pack() else { return Ok(()) };
        let mut ready = BTreeMap::new();
        let miners = spec.nodes.iter().filter(|node| node.role == Role::Miner);
        for (node, model) in miners.filter_map(|node| Some((node, node.model.as_ref()?))) {
            let launcher = launcher.for_node(tracks, &node.name);
            if !ready.contains_key(model) {
                let failed = |reason| UpError::Model { name: model.to_string(), reason };
                let trial = launcher.start(worker::Role::Miner, &spec.resolve(model), None);
                let trials = [(model.to_string(), trial.map_err(failed)?)];
                let measured = with_progress(&trials, trials[0].1.measure(pack), screen).await;
                trials[0].1.stop().await;
                let measured = measured.map_err(failed)?;

                screen.note(&format!(
                    "{model} correctly answers {} {}, ready after {:.1} s",
                    measured.accuracy,
                    pack.inputs(),
                    measured.ready.as_secs_f64()
                ));
                self.accuracy.insert(model.clone(), measured.accuracy.ratio());
                ready.insert(model, measured.ready);
            }

            self.work += ready[model];
            self.slowest = self.slowest.max(ready[model]);
        }
        Ok(())
    }

    /// Estimates the time needed until genesis, given that all nodes and workers start at once and
    /// share the cores.
    pub(super) fn time_to_genesis(&self, nodes: usize) -> Duration {
        let cores = count(std::thread::available_parallelism().map_or(1, std::num::NonZero::get));
        let nodes = Duration::from_secs(1).saturating_mul(count(nodes)) / cores;
        let workers = (self.work.saturating_mul(2) / cores).max(self.slowest + self.slowest / 8);
        let least = if self.has_no_workers { Duration::ZERO } else { GENESIS_DELAY_MIN };
        (Duration::from_secs(5) + nodes + workers).max(least)
    }
}

/// Fails if a submission is missing, and warns of one that the subnet will refuse for its size.
pub(super) fn check_submissions(
    spec: &Spec,
    manifest: &Manifest,
    screen: &mut Screen,
) -> Result<(), UpError> {
    let Some(rules) = manifest.hyperparameters.extensions.competition else { return Ok(()) };
    for entry in &spec.entries {
        if let Some(missing) = spec.missing_submission(&entry.node) {
            return Err(missing_error(missing));
        }
        // With a limit of 0, packing returns the size without reading any contents.
        if let Err(ArchiveError::TooLarge { bytes, .. }) = archive::pack(&entry.path, sink(), 0)
            && bytes > rules.max_bytes
        {
            let error = ArchiveError::TooLarge { bytes, max_bytes: rules.max_bytes };
            let problem = error.about(&format!("the submission of {}", entry.node));
            let hint = size_hint(bytes, &rules, &Reader::Author("the testnet file".into()));
            screen.warn(&format!("{problem}. {hint}"));
        }
    }
    Ok(())
}

/// Fails before any node starts if the runner or the sandbox does not work.
pub(super) async fn check_competition(
    sandbox: &ganglion_sandbox::Settings,
    manifest: &Manifest,
) -> Result<(), UpError> {
    let Some(rules) = manifest.hyperparameters.extensions.competition else { return Ok(()) };
    let plan = Plan::of(manifest, None);
    let mut subnet = subnet_of(&plan.subnet, &plan.task, &rules);
    subnet.track = plan.track;
    // Allow extra time, because the first start loads the interpreter with a cold disk cache.
    let limits = Limits { time: SLOW_START, ..limits_of(&rules) };
    subnet.load_time = subnet.load_time.max(Some(SLOW_START));
    Sandbox::new(sandbox.clone()).check(&limits, &subnet).await.map_err(|fault| UpError::System {
        what: "run submissions".into(),
        source: std::io::Error::other(fault),
    })
}

/// The time that a set of workers took to start concurrently.
struct StartTime {
    wall: Duration,
    cpu: Duration,
}

/// Starts these nodes' workers concurrently. Returns `None` if some are still loading after
/// `limit`.
async fn start_all(
    launcher: &Launcher,
    spec: &Spec,
    tracks: &TrackPlan,
    nodes: &[&NodeSpec],
    limit: Duration,
    screen: &mut Screen,
) -> Result<Option<StartTime>, UpError> {
    let failed = |node: &NodeSpec, error| UpError::Worker {
        node: node.name.clone(),
        command: node.model.as_ref().map_or_default(Model::to_string),
        reason: trial::reason(error),
    };

    let cpu_before = children_cpu();
    let mut trials = Vec::new();
    for (node, model) in nodes.iter().filter_map(|node| Some((node, node.model.as_ref()?))) {
        let role = match node.role {
            Role::Validator => worker::Role::Validator,
            _ => worker::Role::Miner,
        };
        let trial = launcher.for_node(tracks, &node.name).start(role, &spec.resolve(model), None);
        trials.push((model.to_string(), trial.map_err(|error| failed(node, error))?));
    }

    let rules = &crate::genesis::base_manifest(spec)?.hyperparameters;
    let ready = trials.iter().zip(nodes).map(|((_, trial), node)| async move {
        let time = trial.ready().await.map_err(|error| failed(node, error))?;
        if node.role == Role::Validator
            && let Some(why) = trial.conflict(rules)
        {
            return Err(failed(node, worker::WorkerError::NotReady { reason: why.into() }));
        }
        Ok(time)
    });
    let ready = with_progress(&trials, timeout(limit, try_join_all(ready)), screen).await;

    // Every trial is stopped before a timeout or an error is returned.
    join_all(trials.iter().map(|(_, trial)| trial.stop())).await;
    let Ok(times) = ready else { return Ok(None) };
    let wall = times?.into_iter().max().unwrap_or_default();
    Ok(Some(StartTime { wall, cpu: children_cpu().saturating_sub(cpu_before) }))
}

/// Awaits `work`, and meanwhile shows the workers that are loading.
async fn with_progress<T>(
    trials: &[(String, Trial)],
    work: impl Future<Output = T>,
    screen: &mut Screen,
) -> T {
    let mut work = std::pin::pin!(work);
    let mut tick = interval_at(Instant::now() + Duration::from_secs(3), Duration::from_secs(1));
    loop {
        tokio::select! {
            done = &mut work => return done,
            _ = tick.tick() => {
                let line = |(name, trial): &(String, Trial)| {
                    Some(format!("{name}: {}\n", trial.progress()?))
                };
                screen.progress(&trials.iter().filter_map(line).collect::<String>());
            }
        }
    }
}

/// Returns the CPU time of exited child processes, or zero on a system without `/proc`.
fn children_cpu() -> Duration {
    let stat = ganglion_base::files::read_system("/proc/self/stat").unwrap_or_default();
    // Field 3 follows the parenthesised name. `cutime` and `cstime` are fields 16 and 17, in
    // hundredths of a second.
    let fields = stat.rsplit(')').next().unwrap_or_default().split_whitespace();
    let ticks: u64 = fields.skip(13).take(2).filter_map(|field| field.parse::<u64>().ok()).sum();
    Duration::from_millis(ticks.saturating_mul(10))
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn genesis_waits_for_slow_workers() {
        assert_eq!(Preflight::default().time_to_genesis(2), GENESIS_DELAY_MIN);
        let busy = Preflight { work: Duration::from_secs(40_000), ..Preflight::default() };
        assert!(busy.time_to_genesis(11) > GENESIS_DELAY_MIN);
        // More cores do not help a worker that waits for a disk or a server.
        let waiting = Preflight { slowest: Duration::from_secs(90), ..Preflight::default() };
        assert!(waiting.time_to_genesis(2) > Duration::from_secs(100));
    }
}
