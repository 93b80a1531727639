//! The time that a process's steps and syncs take, and the inputs that wait meanwhile.

use std::collections::VecDeque;

use ganglion_storage::StoreError;
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_subnet::runner::{Stopped, TimedHost};
use ganglion_subnet::{Input, LagCause, Now, Stall};

use crate::clock::Clock;
use crate::host::SimHost;
use crate::node::Node;

/// How slow a machine is. A node without a pace takes no time, and does not notice pauses.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Pace {
    pub(crate) sync_ms: u64,
    pub(crate) step_ms: u64,
}

/// What a process has yet to do. Times are those of the simulation.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    /// Each with its arrival.
    inputs: VecDeque<(u64, Input)>,
    pub(crate) busy_until: u64,
    /// The start and the end of a pause that the process has not noticed yet.
    pub(crate) pause: Option<(u64, u64)>,
}

impl Backlog {
    /// When the next waiting input can be handled.
    pub(crate) fn due(&self) -> Option<u64> {
        self.inputs.front().map(|_| self.busy_until)
    }
}

/// A host's view of the current step.
#[derive(Debug)]
pub(crate) struct Stopwatch {
    disk: FaultyDisk,
    clock: Clock,
    pace: Option<Pace>,
    began: u64,
    /// The disk's syncs when the step began, and when stalls were last taken.
    syncs_before: u64,
    syncs_taken: u64,
    pause: Option<Stall>,
}

impl Stopwatch {
    pub(crate) fn new(disk: FaultyDisk) -> Self {
        let clock = Clock::new(0, 0, 1_000, 0);
        Self { disk, clock, pace: None, began: 0, syncs_before: 0, syncs_taken: 0, pause: None }
    }

    /// The time that the step has taken so far.
    pub(crate) fn elapsed(&self) -> u64 {
        self.pace
            .map_or(0, |pace| self.disk.syncs().saturating_sub(self.syncs_before) * pace.sync_ms)
    }
}

impl TimedHost for SimHost {
    fn now(&self) -> Now {
        self.watch.clock.now(self.watch.began + self.watch.elapsed())
    }

    fn take_stalls(&mut self) -> Vec<Stall> {
        let Some(pace) = self.watch.pace else { return Vec::new() };
        let to = self.now().mono;
        let total = self.watch.disk.syncs();
        let syncs = total.saturating_sub(std::mem::replace(&mut self.watch.syncs_taken, total));
        let from = to.saturating_sub(syncs * pace.sync_ms);
        let disk = (syncs > 0).then_some(Stall { cause: LagCause::Disk { syncs }, from, to });
        self.watch.pause.take().into_iter().chain(disk).collect()
    }

    fn defer_writes(&mut self, may_wait: bool) {
        self.writer.defer_writes(may_wait);
    }

    fn finish_writes(&mut self) -> Result<(), StoreError> {
        self.writer.finish_writes()
    }
}

impl Node {
    /// Lets the process take one step at `time` unless it is busy, after adding `input` to its backlog.
    pub(crate) fn step(
        &mut self,
        time: u64,
        input: Option<Input>,
    ) -> Result<(), Stopped<StoreError>> {
        let Self { runner: Some(runner), backlog, clock, pace, .. } = self else { return Ok(()) };
        let is_prompt = input.is_some() && backlog.inputs.is_empty();
        backlog.inputs.extend(input.map(|input| (time, input)));
        if time < backlog.busy_until {
            return Ok(());
        }

        let watch = &mut runner.host_mut().watch;
        watch.clock = *clock;
        watch.pace = *pace;
        watch.began = time;
        watch.syncs_before = pace.map_or(0, |_| watch.disk.syncs());
        watch.syncs_taken = watch.syncs_before;
        watch.pause = backlog.pause.take().map(|(from, to)| Stall {
            cause: LagCause::Pause,
            from: clock.now(from).mono,
            to: clock.now(to.min(time)).mono,
        });

        let arrived = backlog.inputs.front().map(|(arrived, _)| clock.now(*arrived).mono);
        let is_next = is_prompt || runner.next_timer().is_none_or(|due| Some(due) >= arrived);
        let outcome = match (arrived, backlog.inputs.pop_front_if(|_| is_next)) {
            (Some(arrived), Some((_, input))) => runner.handle_arrived(arrived, input),
            (arrived, _) => runner.fire_until(arrived.unwrap_or(clock.now(time).mono)),
        };
        backlog.busy_until =
            time + runner.host().watch.elapsed() + pace.map_or(0, |pace| pace.step_ms);
        outcome
    }
}
