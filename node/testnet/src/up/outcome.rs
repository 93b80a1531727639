//! Decides when a run is over, and takes its last measurements.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use ganglion_api::states::WorkerStatus;
use ganglion_base::text::counted;
use ganglion_base::units;
use ganglion_worker as worker;
use tokio::time::Instant;

use super::neurons::Neurons;
use super::{End, Run, UpError};
use crate::assertions::WorkMetric;
use crate::load;
use crate::observe::{Life, NodeView, Observation};
use crate::report::Report;
use crate::screen::Screen;

/// Minimum number of operations for expecting every kind. With fewer, a kind may be missing by
/// chance.
const OPERATIONS_OF_ALL_KINDS: u64 = 400;

/// Returns a failure message if some kind of operation never succeeded, although enough were sent.
pub(super) fn load_failure(report: &load::Report) -> Option<String> {
    let never = report.never_done();
    let enough = report.total().sent >= OPERATIONS_OF_ALL_KINDS;
    (enough && !never.is_empty()).then(|| {
        let sent = report.total().sent;
        format!(
            "some operation kinds never succeeded: of {sent} operations sent, no {} succeeded",
            never.join(", no ")
        )
    })
}

/// Tracks each worker's first start, so that epochs in which a worker is still loading do not count
/// towards `--epochs`.
#[derive(Debug, Default)]
pub(super) struct WarmUp {
    /// Nodes whose worker has finished its first start, successfully or not.
    settled: BTreeSet<String>,
    /// The last epoch that began while a worker was still loading.
    pub(super) epochs: u64,
}

impl WarmUp {
    /// Returns the number of warm-up epochs added since the last call.
    fn advance(&mut self, seen: &Observation) -> u64 {
        let before = self.epochs;
        for node in seen.nodes.iter().filter(|node| node.record.from_genesis) {
            let Some(status) = &node.status else { continue };
            if !node.worker_is(WorkerStatus::Starting) {
                self.settled.insert(node.record.name.clone());
            } else if !self.settled.contains(&node.record.name) {
                self.epochs = self.epochs.max(status.closing);
            }
        }
        self.epochs - before
    }
}

impl Run {
    /// Extends the run by each epoch that begins while a worker is still loading.
    pub(super) fn wait_for_workers(&mut self, screen: &mut Screen) {
        let seen = self.fleet.seen();
        let (Some(warm_up), Some(wanted)) = (&mut self.warm_up, &mut self.epochs) else { return };
        if units::now_ms() < seen.genesis_ms {
            return;
        }
        let more = warm_up.advance(&seen);
        if more > 0 {
            *wanted += more;
            self.first_done = None;
            screen
                .note(&format!("a worker is still loading: the run now ends with epoch {wanted}"));
        }
    }

    /// Extends the run by each epoch before the first external weights.
    pub(super) fn wait_for_weights(&mut self, screen: &mut Screen) {
        let first = self.first_weights.as_mut().filter(|first| !first.has_arrived());
        let (Some(first), Some(wanted)) = (first, &mut self.epochs) else { return };
        *wanted += first.advance(&self.fleet.seen());
        self.first_done = None;
        if first.has_arrived() {
            screen.note(&format!(
                "the first weights are certified: the run ends with epoch {wanted}"
            ));
        }
    }

    /// Returns a failure message if a neuron exited or the timeout passed before the first external
    /// weights.
    fn first_weights_failure(&self, seen: &Observation) -> Option<String> {
        let first = self.first_weights.as_ref().filter(|first| !first.has_arrived())?;
        let exit = self.neurons.iter().flat_map(Neurons::failures).next();
        exit.or_else(|| first.overdue(seen, &self.fleet.layout, self.waking_ms()))
    }

    /// The Unix time without the periods in which the machine slept, which must use up no time limit.
    fn waking_ms(&self) -> u64 {
        let (instant, unix_ms) = self.began;
        unix_ms.saturating_add(u64::try_from(instant.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    /// Returns the reason to end the run, or `None` if it should continue.
    pub(super) fn end(&mut self) -> Option<End> {
        let was_started = |node: &NodeView| node.starts > 0 || node.record.behaviour.never_starts();
        let has_events = self.scenario.as_ref().is_some_and(|scenario| !scenario.is_over());
        if !has_events && !self.fleet.is_alive() && self.fleet.seen().nodes.iter().all(was_started)
        {
            return Some(End::AllExited);
        }

        let wanted = self.epochs?;
        let seen = self.fleet.seen();
        let running = || seen.nodes.iter().filter(|node| node.life == Life::Running);
        let everywhere = running().all(|node| node.certified() >= wanted);
        let known = seen.epochs.range(1..=wanted).count() as u64 == wanted
            && seen.metagraph.as_ref().is_some_and(|metagraph| metagraph.epoch >= wanted);
        let known = known && self.contest.as_ref().is_none_or(|contest| contest.has_seen(wanted));
        let is_complete = everywhere && known && self.load_state.is_over();
        if is_complete && !has_events {
            let counts_anchors = self
                .assertions
                .iter()
                .filter_map(|it| it.metric.of_work())
                .any(WorkMetric::counts_anchors);
            let waits =
                counts_anchors && self.anchors.as_mut().is_some_and(|own| own.is_awaited(wanted));
            return (!waits).then_some(End::Epochs);
        }

        if let Some(sentence) = self.first_weights_failure(&seen) {
            return Some(End::TimedOut(sentence));
        }

        let epoch = Duration::from_millis(seen.epoch_ms);
        if self.scenario.as_ref().is_some_and(super::Scenario::has_timer) {
            self.first_done = None;
        } else if seen.newest() >= wanted {
            let first = *self.first_done.get_or_insert_with(Instant::now);
            if first.elapsed() > (epoch * 3).max(Duration::from_secs(30)) {
                if is_complete {
                    // The unfinished events fail the run.
                    return Some(End::Epochs);
                }
                let late: Vec<&str> = running()
                    .filter(|node| node.certified() < wanted)
                    .map(|node| node.record.name.as_str())
                    .collect();
                return Some(End::TimedOut(format!(
                    "nodes fell behind: {} did not catch up within {} s",
                    late.join(", "),
                    first.elapsed().as_secs()
                )));
            }
        }

        if let Some(scenario) = &self.scenario {
            drop(seen);
            return scenario.stall();
        }

        let since_genesis = self.waking_ms().saturating_sub(seen.genesis_ms);
        let limit = (wanted + 2).saturating_mul(2).saturating_mul(seen.epoch_ms) + 60_000;
        if since_genesis > limit {
            return Some(End::TimedOut(format!(
                "timed out waiting for {}: {} certified in {}",
                counted(wanted, "epoch"),
                seen.newest(),
                units::show_ms(since_genesis / 1_000 * 1_000)
            )));
        }
        None
    }

    /// Evaluates the run from `seen`, the last observation before the nodes were stopped.
    pub(super) async fn report(
        &self,
        mut seen: Observation,
        end: &End,
        screen: &mut Screen,
    ) -> Result<Option<Report>, UpError> {
        self.measure_learners(&mut seen, screen).await;
        Ok(self.epochs.map(|asked| self.judge(&seen, end, asked)))
    }

    /// Returns the size in bytes of each node's certificate log.
    pub(super) fn log_bytes(&self, seen: &Observation) -> BTreeMap<String, u64> {
        let size = |name: &str| -> Option<u64> {
            let files = std::fs::read_dir(self.fleet.layout.node(name)).ok()?.flatten();
            let is_log = |file: &std::fs::DirEntry| {
                file.file_name()
                    .to_str()
                    .is_some_and(|name| name.starts_with("certificates-") && name.ends_with(".log"))
            };
            let sizes = files.filter(is_log).filter_map(|file| Some(file.metadata().ok()?.len()));
            Some(sizes.fold(0, u64::saturating_add))
        };
        let names = seen.nodes.iter().map(|node| &node.record.name);
        names.filter_map(|name| Some((name.clone(), size(name)?))).collect()
    }

    /// Measures each learning miner's accuracy with its trained state. The nodes must be stopped.
    async fn measure_learners(&self, seen: &mut Observation, screen: &mut Screen) {
        let Ok(launcher) = self.fleet.launcher() else { return };
        let Some(pack) = launcher.pack() else { return };
        for node in &mut seen.nodes {
            let Some(model) = node.record.model.as_ref().filter(|model| model.learns()) else {
                continue;
            };
            let state = self.fleet.layout.worker_dir(&node.record.name);
            let measured = async {
                let trial = launcher.start(worker::Role::Miner, model, Some(&state))?;
                let measured = trial.measure(pack).await;
                trial.stop().await;
                measured
            };
            let measured = measured.await;
            match measured {
                Ok(now) => {
                    let first = node.accuracy.replace(now.accuracy.ratio()).unwrap_or(0.0);
                    screen.note(&format!(
                        "{} learned: accuracy was {:.1} % at the start and is {} now",
                        node.record.name,
                        first * 100.0,
                        now.accuracy
                    ));
                }
                Err(error) => screen.note(&format!("{}: {error}", node.record.name)),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::table::tests::observation;

    #[test]
    fn only_the_first_start_of_a_worker_extends_the_run() {
        let mut seen = observation();
        let mut warm_up = WarmUp::default();
        let mut observe = |worker: &str, closing| {
            let status = seen.nodes[1].status.as_mut().unwrap();
            status.worker = WorkerStatus::named(worker);
            status.closing = closing;
            warm_up.advance(&seen)
        };
        let samples =
            [("starting", 1), ("starting", 1), ("starting", 3), ("failing", 4), ("starting", 5)];
        assert_eq!(samples.map(|(worker, closing)| observe(worker, closing)), [1, 0, 2, 0, 0]);
    }
}
