//! Simulates the events before anything starts, assuming that every epoch takes its length and
//! every action no time. It stops at the first problem, and where it cannot tell what follows.

use std::collections::BTreeMap;

use ganglion_base::document::{Problem, Problems};
use ganglion_config::manifest::list_shares;
use ganglion_config::manifest::params::Assignment;
use ganglion_config::parameters;
use ganglion_subnet::Schedule;
use ganglion_types::{Manifest, Parameters, Tracks};

use super::{Action, Event, Revision, Until, has_quorum, joins_late, upgrade};
use crate::behaviour::Behaviour;
use crate::spec::tracks::TrackPlan;
use crate::spec::{NodeSpec, Role, Spec};

/// A broken rule, and a hint.
pub(super) type Refusal = (String, String);

const REORDER: &str = "Change the order or the times of the events.";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    Unborn,
    Joining,
    Running,
    Stopped,
    Paused,
}

/// What an event does next. Steps that are due together happen in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    End,
    Delay,
    Begin,
}

/// Milliseconds since genesis, on the clock that a halt stops or on the one that runs on.
#[derive(Clone, Copy, Debug)]
enum Due {
    Chain(u64),
    Wall(u64),
}

struct Rehearsal<'a> {
    spec: &'a Spec,
    events: &'a [Event],
    manifest: &'a Manifest,
    last: u64,
    parameters: Parameters,
    plan: &'a TrackPlan,
    /// The tracks before and after the latest revision.
    tracks_before: Tracks,
    tracks: Tracks,
    chain: u64,
    wall: u64,
    /// The next step of each event, by its index.
    pending: BTreeMap<usize, (Step, Due)>,
    states: BTreeMap<&'a str, State>,
    /// The event that isolates each isolated node.
    sides: BTreeMap<&'a str, usize>,
    /// The first epoch of the latest revision.
    revised_from: u64,
}

/// Refuses events that cannot happen in a run of `last` epochs.
pub(crate) fn check(spec: &Spec, manifest: &Manifest, last: Option<u64>) -> Result<(), Problems> {
    let events = &spec.events;
    let last = last.unwrap_or(u64::MAX);
    let checked = events.iter().enumerate().try_for_each(|(index, event)| {
        let named = match event.until {
            Some(Until::Certified(epoch)) => epoch,
            _ => event.epoch.unwrap_or(1),
        };
        fits("needs", named, last)
            .and_then(|()| upgrade::check(event, spec))
            .map_err(|refusal| (index, refusal))
    });

    let played = checked.and_then(|()| Rehearsal::new(spec, manifest, last).play());
    played.map_err(|(index, (rule, cure))| {
        let field = format!("event[{index}]");
        let problem = Problem { line: events[index].line, field, found: None, rule, cure };
        Problems { file: spec.file.clone().unwrap_or_default(), list: vec![problem] }
    })
}

fn fits(verb: &str, epoch: u64, last: u64) -> Result<(), Refusal> {
    if epoch <= last {
        return Ok(());
    }
    Err((
        format!("{verb} epoch {epoch}, but the run ends with epoch {last}"),
        format!("Pass --epochs {epoch} or more, or move the event."),
    ))
}

impl<'a> Rehearsal<'a> {
    fn new(spec: &'a Spec, manifest: &'a Manifest, last: u64) -> Self {
        let events = &spec.events;
        let schedule = Schedule::new(manifest.epoch_ms, &manifest.phases);
        let pending = events.iter().enumerate().filter_map(|(index, event)| {
            let epoch = event.epoch.or((index == 0).then_some(1))?;
            let due = (epoch - 1) * schedule.epoch + event.phase.offset(&schedule);
            Some((index, (Step::Delay, Due::Chain(due))))
        });
        let states = spec.nodes.iter().map(|node| {
            let is_late = joins_late(events, &node.name);
            (node.name.as_str(), if is_late { State::Unborn } else { State::Running })
        });

        Self {
            spec,
            events,
            manifest,
            last,
            parameters: Parameters::of(manifest),
            plan: &spec.tracks,
            tracks_before: Tracks::default(),
            tracks: spec.tracks.genesis.clone(),
            chain: 0,
            wall: 0,
            pending: pending.collect(),
            states: [(crate::chain::NAME, State::Running)].into_iter().chain(states).collect(),
            sides: BTreeMap::new(),
            revised_from: 0,
        }
    }

    fn play(mut self) -> Result<(), (usize, Refusal)> {
        while let Some((index, step)) = self.next_step() {
            match step {
                Step::Delay => {
                    let due = Due::Wall(self.wall + self.events[index].after_ms);
                    self.pending.insert(index, (Step::Begin, due));
                }
                Step::Begin => self.begin(index).map_err(|refusal| (index, refusal))?,
                Step::End => self.end(index).map_err(|refusal| (index, refusal))?,
            }
            if self.parameters.timing != self.manifest.timing() {
                return Ok(());
            }
        }

        let Some(index) = self.pending.keys().next() else { return Ok(()) };
        if !self.knows_committee() {
            return Ok(());
        }
        let rule = format!(
            "waits for an epoch that never comes: in epoch {}, no validators with over 2/3 of \
             the stake can reach each other",
            self.epoch()
        );
        let hint = "End the fault with `for` or `after`, which elapse during a halt.";
        Err((*index, (rule, hint.into())))
    }

    const fn epoch(&self) -> u64 {
        self.chain / self.manifest.epoch_ms + 1
    }

    /// Moves both clocks to the next step that can happen, and returns it.
    fn next_step(&mut self) -> Option<(usize, Step)> {
        let horizon =
            if self.has_quorum() { u64::MAX } else { self.epoch() * self.manifest.epoch_ms - 1 };
        let waits = self.pending.iter().filter_map(|(index, (step, due))| {
            let wait = match *due {
                Due::Chain(at) if at > horizon => return None,
                Due::Chain(at) => at.saturating_sub(self.chain),
                Due::Wall(at) => at - self.wall,
            };
            Some((wait, *step, *index))
        });
        let (wait, step, index) = waits.min()?;

        self.pending.remove(&index);
        self.wall += wait;
        self.chain = horizon.min(self.chain + wait);
        Some((index, step))
    }

    fn validators(&self) -> impl Iterator<Item = &NodeSpec> {
        self.spec.nodes.iter().filter(|node| {
            node.role == Role::Validator
                && !matches!(self.states[node.name.as_str()], State::Unborn | State::Joining)
        })
    }

    fn has_quorum(&self) -> bool {
        let member = |node: &NodeSpec| {
            let name = node.name.as_str();
            let is_up = self.states[name] == State::Running
                && !node.behaviour.stops_after(self.epoch() - 1);
            (node.stake.get(), is_up.then(|| self.sides.get(name)))
        };
        has_quorum(&self.validators().map(member).collect::<Vec<_>>())
    }

    /// Returns whether the committee still consists of the file's validators, with their stakes.
    fn knows_committee(&self) -> bool {
        let rules = &self.parameters.hyperparameters;
        let absence = u64::from(rules.extensions.committee.absence_epochs);
        let keeps_seat = |node: &NodeSpec| {
            node.stake >= rules.stake_threshold
                && !matches!(node.behaviour, Behaviour::Equivocator { .. })
                && !joins_late(self.events, &node.name)
        };
        self.spec.load.is_none()
            && (absence == 0 || self.epoch() < absence)
            && self.validators().count() <= rules.max_validators.into()
            && self.validators().all(keeps_seat)
    }

    fn begin(&mut self, index: usize) -> Result<(), Refusal> {
        let event = &self.events[index];
        fits("begins in", self.epoch(), self.last)?;
        let mut until = event.until;
        if matches!(until, Some(Until::Certified(last)) if last < self.epoch()) {
            return Err(("ends before it begins".into(), "Shorten `after`.".into()));
        }

        match &event.action {
            Action::Stop { .. } => {
                self.change(event, event.word, State::Running, State::Stopped)?
            }
            Action::Start => self.change(event, event.word, State::Stopped, State::Running)?,
            Action::Pause => self.change(event, event.word, State::Running, State::Paused)?,
            Action::Command(_) => self.change(event, "restart", State::Running, State::Running)?,
            Action::Join => until = Some(Until::Certified(self.join(event)? - 1)),
            Action::Revise(revision) => until = Some(Until::Certified(self.revise(revision)? - 1)),
            Action::Track(name) => {
                self.change(event, "move", State::Running, State::Running)?;
                self.require_track(name)?;
                until = Some(Until::Certified(self.epoch()));
            }
            Action::Isolate => self.isolate(index)?,
            Action::Latency(_) | Action::Bandwidth(_) => {}
        }

        let due = match until {
            Some(Until::Certified(epoch)) => Due::Chain(epoch * self.manifest.epoch_ms),
            Some(Until::Elapsed(ms)) => Due::Wall(self.wall + ms),
            None => {
                self.release_next(index);
                return Ok(());
            }
        };
        self.pending.insert(index, (Step::End, due));
        Ok(())
    }

    fn end(&mut self, index: usize) -> Result<(), Refusal> {
        let event = &self.events[index];
        fits("lasts into", self.chain.div_ceil(self.manifest.epoch_ms), self.last)?;
        match event.action {
            Action::Stop { .. } => self.change(event, "start", State::Stopped, State::Running)?,
            Action::Pause => self.change(event, "resume", State::Paused, State::Running)?,
            Action::Join => self.change(event, "add", State::Joining, State::Running)?,
            _ => self.sides.retain(|_, side| *side != index),
        }

        self.release_next(index);
        Ok(())
    }

    /// Starts the delay of the next event, if that follows this one.
    fn release_next(&mut self, index: usize) {
        if self.events.get(index + 1).is_some_and(|next| next.epoch.is_none()) {
            self.pending.insert(index + 1, (Step::Delay, Due::Wall(self.wall)));
        }
    }

    fn change(
        &mut self,
        event: &'a Event,
        verb: &str,
        from: State,
        to: State,
    ) -> Result<(), Refusal> {
        for name in &event.nodes {
            // A damaged node exits by itself.
            let is_damaged = |node: &NodeSpec| {
                node.name == *name && matches!(node.behaviour, Behaviour::Damaged { .. })
            };
            let found = self.states.insert(name, to).unwrap_or(from);
            let state = match found {
                state if state == from || self.spec.nodes.iter().any(is_damaged) => continue,
                State::Unborn | State::Joining => "has not joined yet",
                State::Running => "is already running",
                State::Stopped => "is stopped",
                State::Paused => "is paused",
            };
            let rule = format!("cannot {verb} {name} in epoch {}: it {state}", self.epoch());
            let hint = match (found, &event.action) {
                (State::Paused, Action::Start) => "End the pause with `for` or `epochs` instead.",
                _ => REORDER,
            };
            return Err((rule, hint.into()));
        }
        Ok(())
    }

    fn require_track(&self, name: &str) -> Result<(), Refusal> {
        let epoch = self.epoch();
        let tracks = if epoch < self.revised_from { &self.tracks_before } else { &self.tracks };
        if tracks.active().any(|(_, track)| track.name == name) {
            return Ok(());
        }
        Err((format!("there is no track {name:?} in epoch {epoch}"), list_shares(tracks)))
    }

    fn isolate(&mut self, index: usize) -> Result<(), Refusal> {
        let nodes = &self.events[index].nodes;
        if nodes.len() == self.spec.nodes.len() {
            let hint = "Name only one side of the partition.";
            return Err(("isolates all nodes together, which cuts no link".into(), hint.into()));
        }

        for name in nodes {
            if let Some(other) = self.sides.insert(name, index) {
                let line = self.events[other].line;
                return Err((format!("{name} is still isolated by line {line}"), REORDER.into()));
            }
        }
        Ok(())
    }

    /// Returns the first epoch in which the nodes can take part.
    fn join(&mut self, event: &'a Event) -> Result<u64, Refusal> {
        if self.validators().next().is_none() {
            let hint = "Let at least one validator be there from the start.";
            return Err(("the subnet has no validator at genesis".into(), hint.into()));
        }
        self.change(event, "add", State::Unborn, State::Joining)?;
        for track in event.nodes.iter().filter_map(|node| self.plan.name_of(node)) {
            self.require_track(track)?;
        }

        // A registration needs one cut, and so do a track, a validator's admission and its stake.
        let nodes = self.spec.nodes.iter().filter(|node| event.nodes.contains(&node.name));
        let cuts = nodes.map(|node| match node.role {
            Role::Validator => {
                2 + u64::from(self.parameters.hyperparameters.extensions.committee.approval)
            }
            Role::Miner => 1 + u64::from(self.plan.name_of(&node.name).is_some()),
            Role::Bootnode | Role::Observer => 0,
        });
        let first = self.epoch() + cuts.max().unwrap_or(0);
        fits("takes effect in", first, self.last).map(|()| first)
    }

    /// Returns the revision's first epoch.
    fn revise(&mut self, revision: &Revision) -> Result<u64, Refusal> {
        if self.epoch() < self.revised_from {
            let rule = format!("another revision is pending until epoch {}", self.revised_from);
            return Err((rule, REORDER.into()));
        }

        let before = self.parameters.hyperparameters;
        let invalid = |rule: String| (rule, "See the bounds in docs/spec/manifest.md.".to_owned());
        for text in &revision.changes {
            let changes = parameters::parse_all(std::slice::from_ref(text)).unwrap_or_default();
            if !changes.iter().all(|change| self.parameters.set(change))
                || self.parameters.hyperparameters.extensions.rules < before.extensions.rules
            {
                return Err(invalid(format!("this subnet cannot be revised to {text}")));
            }
        }

        self.tracks_before = self.tracks.clone();
        revision
            .tracks
            .apply(&mut self.tracks, self.parameters.hyperparameters.extensions.rewards.least_score)
            .map_err(|error| (error.to_string(), list_shares(&self.tracks)))?;
        let mut manifest = self.manifest.clone();
        manifest.extensions.tracks.tracks = self.tracks.clone();
        if let Some(broken) = self.parameters.violations(&manifest).first() {
            return Err(invalid(format!("{} {}", broken.field, broken.rule)));
        }

        let mut params = self.manifest.task.params.clone().unwrap_or_default();
        for assignment in revision.params.iter().filter_map(|text| text.parse::<Assignment>().ok())
        {
            assignment.apply(&mut params).map_err(|error| invalid(error.to_string()))?;
        }
        if let Some(rule) = params.violation() {
            return Err(invalid(format!("task params {rule}")));
        }

        // The approvals follow one epoch after the proposal.
        self.revised_from = self.epoch() + 1 + before.revision_delay;
        fits("takes effect in", self.revised_from, self.last).map_err(|(rule, hint)| {
            (
                rule,
                format!("{hint} revision_delay in [manifest.hyperparameters] can be as low as 2."),
            )
        })?;
        Ok(self.revised_from)
    }
}
