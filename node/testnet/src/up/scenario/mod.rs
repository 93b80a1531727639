//! Makes the events of a testnet file happen, each at its time, and records the timeline.
//!
//! Every action runs in a task, which ends once the effect is confirmed. A task that waits for the
//! ledger has no timeout of its own, because a planned halt may last hours. The run's end bounds it.

mod clock;
mod ledger;
mod stage;
mod workers;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use ganglion_base::units::now_ms;
use ganglion_subnet::Schedule;
use ganglion_types::{Manifest, Parameters};
use tokio::task::JoinSet;
use tokio::time::Instant;

use self::clock::Clock;
use self::stage::{Done, Stage};
use self::workers::Workers;
use super::{End, UpError};
use crate::events::{Action, Event, Phase, Until};
use crate::fleet::Fleet;
use crate::live::LiveFaults;
use crate::screen::Screen;
use crate::spec::Spec;
use crate::timeline::{Entry, Moment};

/// How often [`Scenario::advance`] should be called.
pub(super) const TICK: Duration = Duration::from_millis(20);
/// Epoch lengths without a certificate after which a subnet without a quorum counts as halted.
const HALT_EPOCHS: u32 = 5;
/// A subnet with a quorum gets this many epoch lengths and [`STALL_TIME`] for its next epoch.
const STALL_EPOCHS: u32 = 10;
const STALL_TIME: Duration = Duration::from_secs(60);

/// The progress of one event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    /// It waits for its epoch, or for the event above it.
    Waiting,
    Delayed(Instant),
    Beginning,
    /// The fault is in force, until the given time or else until an epoch.
    Holding(Option<Instant>),
    Ending,
    Over,
}

pub(super) struct Scenario {
    stage: Arc<Stage>,
    progress: Vec<Progress>,
    entries: Vec<Entry>,
    actions: JoinSet<(usize, Done<Option<Moment>>)>,
    clock: JoinSet<()>,
    /// The open epoch, and since when neither it nor any event has moved.
    quiet: (u64, Instant),
}

/// How the epochs of the file relate to those of the subnet.
#[derive(Clone, Copy, Debug)]
pub(super) struct Count {
    /// The epochs before the first external weights, or `None` until they arrive.
    pub(super) skipped: Option<u64>,
    /// The run's last epoch.
    pub(super) last: u64,
}

impl Count {
    fn epoch(self, in_file: u64) -> u64 {
        if in_file == 1 { 1 } else { self.skipped.map_or(u64::MAX, |skipped| in_file + skipped) }
    }
}

impl Scenario {
    /// Returns `None` for a file without events. The nodes' directories must exist.
    pub(super) fn prepare(
        fleet: &Arc<Fleet>,
        spec: &Spec,
        manifest: &Manifest,
    ) -> Result<Option<Self>, UpError> {
        if spec.events.is_empty() {
            return Ok(None);
        }

        let stage = Arc::new(Stage {
            fleet: Arc::clone(fleet),
            events: spec.events.clone(),
            workers: Workers::new(spec),
            clock: Mutex::new(Clock::new(Schedule::new(manifest.epoch_ms, &manifest.phases))),
            parameters: Mutex::new(Parameters::of(manifest)),
            faults: Mutex::default(),
        });
        stage.prepare(&spec.hosts).map_err(|error| UpError::System {
            what: "prepare the events".into(),
            source: std::io::Error::other(error),
        })?;

        let entry = |event: &Event| Entry {
            line: event.line,
            action: event.word,
            nodes: event.nodes.clone(),
            text: event.text() + &event.new_params(&spec.events, manifest).unwrap_or_default(),
            ..Entry::default()
        };
        Ok(Some(Self {
            progress: vec![Progress::Waiting; spec.events.len()],
            entries: spec.events.iter().map(entry).collect(),
            actions: JoinSet::new(),
            clock: JoinSet::from_iter([clock::follow(Arc::clone(&stage))]),
            quiet: (0, Instant::now()),
            stage,
        }))
    }

    pub(super) fn advance(&mut self, count: Count, screen: &mut Screen) {
        let (genesis_ms, newest) = {
            let seen = self.stage.fleet.seen();
            (seen.genesis_ms, seen.newest())
        };
        if now_ms() >= genesis_ms {
            self.stage.clock().open(newest + 1, now_ms());
        }
        let clock = *self.stage.clock();

        while let Some(Ok((index, done))) = self.actions.try_join_next() {
            self.record(index, done, count, screen);
        }
        // Faults end first, so that one can follow another on the same node.
        for index in 0..self.entries.len() {
            self.end_if_due(index, &clock, count);
        }
        for index in 0..self.entries.len() {
            self.begin_if_due(index, &clock, count, screen);
        }

        if clock.opened.epoch != self.quiet.0 || clock.opened.epoch == 0 || self.has_timer() {
            self.quiet = (clock.opened.epoch, Instant::now());
        }
    }

    fn begin_if_due(&mut self, index: usize, clock: &Clock, count: Count, screen: &mut Screen) {
        let stage = Arc::clone(&self.stage);
        let event = &stage.events[index];
        let now = clock.now();
        let is_reached = match (event.epoch, index.checked_sub(1)) {
            (None, Some(above)) => self.is_complete(above),
            (epoch, _) => {
                clock.has_reached(count.epoch(epoch.unwrap_or(1)), event.phase, now.time_ms)
            }
        };
        if self.progress[index] == Progress::Waiting && is_reached {
            let due = Instant::now() + Duration::from_millis(event.after_ms);
            self.progress[index] = Progress::Delayed(due);
        }
        let Progress::Delayed(due) = self.progress[index] else { return };

        let latest = match (event.epoch, event.until) {
            (Some(epoch), _) if event.after_ms == 0 => count.epoch(epoch),
            (_, Some(Until::Certified(last))) => count.epoch(last + 1) - 1,
            _ => count.last,
        };
        if now.epoch > latest {
            self.progress[index] = Progress::Over;
            self.fail(index, format!("epoch {latest} was over before it could begin"), screen);
        } else if due <= Instant::now() && !self.is_blocked(event) {
            screen.sentence(&format!("event in epoch {}: {}", now.epoch, self.entries[index].text));
            self.entries[index].began = Some(now);
            self.progress[index] = Progress::Beginning;
            self.actions.spawn(async move { (index, stage.begin(index).await) });
        }
    }

    fn end_if_due(&mut self, index: usize, clock: &Clock, count: Count) {
        let Progress::Holding(due) = self.progress[index] else { return };
        let is_due = match self.stage.events[index].until {
            Some(Until::Elapsed(_)) => due <= Some(Instant::now()),
            Some(Until::Certified(last)) => {
                clock.has_reached(count.epoch(last + 1), Phase::Tasks, now_ms())
            }
            // The nodes then catch up, so that the verdict can compare them.
            None => clock.opened.epoch > count.last,
        };

        if is_due {
            let stage = Arc::clone(&self.stage);
            self.progress[index] = Progress::Ending;
            self.actions.spawn(async move { (index, stage.end(index).await) });
        }
    }

    fn record(
        &mut self,
        index: usize,
        done: Done<Option<Moment>>,
        count: Count,
        screen: &mut Screen,
    ) {
        let event = &self.stage.events[index];
        let has_begun = self.progress[index] == Progress::Beginning;
        self.progress[index] = match event.until {
            _ if !has_begun => Progress::Over,
            Some(Until::Elapsed(ms)) => {
                Progress::Holding(Some(Instant::now() + Duration::from_millis(ms)))
            }
            None if !event.action.disrupts_node() => Progress::Over,
            _ => Progress::Holding(None),
        };
        self.quiet.1 = Instant::now();

        match done {
            Ok(None) => {}
            Ok(Some(Moment { epoch, .. })) if has_begun && epoch > count.last => {
                self.fail(index, format!("it took effect only in epoch {epoch}"), screen);
            }
            Ok(Some(moment)) => {
                let state = match event.action {
                    Action::Revise(_) => "in force",
                    _ if has_begun => "done",
                    _ => "over",
                };
                let text = &self.entries[index].text;
                screen.sentence(&format!("event {state} in epoch {}: {text}", moment.epoch));
                self.entries[index].ended = Some(moment);
            }
            Err(error) => self.fail(index, error.to_string(), screen),
        }
    }

    fn fail(&mut self, index: usize, why: String, screen: &mut Screen) {
        let entry = &mut self.entries[index];
        screen.note(&format!("the event on line {} failed: {}: {why}", entry.line, entry.text));
        entry.error.get_or_insert(why);
    }

    /// Returns whether the event below this one may follow.
    fn is_complete(&self, index: usize) -> bool {
        match self.progress[index] {
            Progress::Holding(_) => self.stage.events[index].until.is_none(),
            progress => progress == Progress::Over,
        }
    }

    fn in_flight(&self) -> impl Iterator<Item = &Event> {
        let all = self.stage.events.iter().zip(&self.progress);
        all.filter(|(_, progress)| matches!(progress, Progress::Beginning | Progress::Ending))
            .map(|(event, _)| event)
    }

    /// Returns whether another event is still at work on the same processes or links.
    fn is_blocked(&self, event: &Event) -> bool {
        self.in_flight().any(|other| {
            other.action.is_network_fault() == event.action.is_network_fault()
                && other.nodes.iter().any(|name| event.nodes.contains(name))
        })
    }

    /// Returns whether an `after` or a `for` is elapsing.
    pub(super) fn has_timer(&self) -> bool {
        self.progress.iter().any(|progress| {
            matches!(progress, Progress::Delayed(due) | Progress::Holding(Some(due)) if *due > Instant::now())
        })
    }

    pub(super) fn is_over(&self) -> bool {
        self.progress.iter().all(|progress| *progress == Progress::Over)
    }

    /// Returns the end of a run in which nothing moves any more.
    pub(super) fn stall(&self) -> Option<End> {
        let epoch = Duration::from_millis(self.stage.clock().schedule.epoch);
        let (open, since) = self.quiet;
        let is_overdue = since.elapsed() > epoch * STALL_EPOCHS + STALL_TIME;
        if self.stage.has_quorum() {
            let seconds = since.elapsed().as_secs();
            return is_overdue.then(|| {
                End::TimedOut(format!("epoch {open} was not certified within {seconds} s"))
            });
        }

        let is_idle = self.actions.is_empty() && since.elapsed() > epoch * HALT_EPOCHS;
        (is_idle || is_overdue).then_some(End::Halted)
    }

    /// Cancels all actions, so that none starts a node while the testnet stops.
    pub(super) async fn cancel(&mut self) {
        self.clock.shutdown().await;
        self.actions.shutdown().await;

        for (index, entry) in self.entries.iter_mut().enumerate() {
            let why = match self.progress[index] {
                Progress::Beginning => "the run ended before its effect was confirmed",
                Progress::Holding(_) if self.stage.events[index].until.is_none() => continue,
                Progress::Holding(_) | Progress::Ending => "the run ended before it was undone",
                Progress::Waiting | Progress::Delayed(_) | Progress::Over => continue,
            };
            entry.error.get_or_insert_with(|| why.into());
        }
    }

    pub(super) fn live(&self) -> LiveFaults {
        let clock = *self.stage.clock();
        let all = self.stage.events.iter().zip(&self.progress);
        let in_force =
            all.filter(|(_, progress)| matches!(progress, Progress::Holding(_) | Progress::Ending));
        LiveFaults::new(in_force.map(|(event, _)| event), clock.opened, clock.schedule.epoch)
    }

    pub(super) fn events(&self) -> &[Event] {
        &self.stage.events
    }

    pub(super) fn timeline(&self) -> Vec<Entry> {
        self.entries.clone()
    }
}
