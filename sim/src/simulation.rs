//! The event loop of one subnet in virtual time.
//!
//! ```text
//! Plan ─► Simulation ─► next event or timer ─► Runner (production) ─► notes ─► checkers
//!           ▲                                     └─► out ─► Byzantine? ─► Net ─► events
//!           └ faults, operations, newcomers
//! ```
//! A run has two phases. While there are faults, only safety is required. Then every process is up,
//! the network heals, and each honest node must certify a new epoch within two epoch lengths.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ganglion_consensus::ledger::State;
use ganglion_persist::{Compaction, Pruning, Removed, maintain_log};
use ganglion_storage::StoreError;
use ganglion_storage::files::faulty::Crash;
use ganglion_subnet::runner::Stopped;
use ganglion_subnet::{AskId, Channel, Halt, Input};
use ganglion_types::extensions::Rules;
use ganglion_types::{Canonical as _, Epoch, Hotkey, Manifest, SubnetId, proto};

use crate::bundles::Transfer;
use crate::byzantine::{ByzantineNode, Collusion, input_filter};
use crate::checkers::rounds::Step;
use crate::checkers::{Checkers, Violation};
use crate::client::Client;
use crate::delivery::REQUEST_TIMEOUT_MS;
use crate::event_queue::EventQueue;
use crate::extras::Users;
use crate::faults::Flapping;
use crate::genesis;
use crate::host::Out;
use crate::markers::Markers;
use crate::net::Net;
use crate::node::Node;
use crate::operators::departed::Forger;
use crate::pace::Pace;
use crate::plan::contest::Contest;
use crate::plan::seats::SeatRules;
use crate::plan::tracks::TrackPlan;
use crate::plan::{EPOCH_MS, Mode, Plan, Weather};
use crate::random::Random;
use crate::report::Counts;
use crate::trace::Trace;

/// The genesis time of simulated subnets, in Unix milliseconds.
pub(crate) const GENESIS: u64 = 1_800_000_000_000;
/// The limit on events and timers in one run, about 100 times what the busiest runs need.
const STEPS_MAX: u64 = 50_000_000;
/// The delay after which a lost request fails, as if its connection had broken.
pub(crate) const LOST_REQUEST_MS: u64 = 2_000;

/// A scheduled event.
#[derive(Debug)]
pub(crate) enum Event {
    /// An input for one process, which is dropped if the node has restarted since.
    Input {
        to: usize,
        incarnation: u64,
        input: Box<Input>,
    },
    /// A gossip message, which is delivered even if the node has restarted since.
    Gossip {
        to: usize,
        from: usize,
        channel: Channel,
        bytes: Arc<[u8]>,
        /// Whether the sender addressed only some nodes.
        is_selective: bool,
    },
    Ask {
        from: usize,
        incarnation: u64,
        to: usize,
        id: AskId,
        request: Box<proto::Request>,
    },
    Answer {
        from: usize,
        to: usize,
        incarnation: u64,
        id: AskId,
        response: Option<Box<proto::Response>>,
    },
    /// One attempt to fetch a bundle.
    Transfer(Box<Transfer>),
    /// Starts a node, unless it is running.
    Start(usize),
    /// Draws the next faults and operations.
    Faults,
    /// Makes a Byzantine node send mistimed proposals or certificates.
    Mistimed(usize),
    /// Sends a message that a Byzantine node delayed.
    Late {
        at: usize,
        to: u64,
        channel: Channel,
        bytes: Vec<u8>,
    },
    /// Emits what a process produced after a sync, unless it has ended since.
    Emit {
        at: usize,
        incarnation: u64,
        out: Box<Out>,
    },
    /// Kills a process.
    Kill {
        at: usize,
        incarnation: u64,
        crash: Crash,
    },
    /// Prunes old items from a process's certificate log.
    Compact {
        at: usize,
        incarnation: u64,
        compaction: Box<Compaction>,
    },
}

/// The state of one simulation run.
#[derive(Debug)]
pub struct Simulation {
    pub(crate) plan: Plan,
    pub(crate) contest: Option<Contest>,
    pub(crate) seat_rules: Option<SeatRules>,
    pub(crate) markers: Option<Markers>,
    pub(crate) tracks: Option<TrackPlan>,
    /// The epoch until which each absent node stays switched off.
    pub(crate) away: BTreeMap<usize, u64>,
    pub(crate) forger: Option<Forger>,
    pub(crate) manifest: Arc<Manifest>,
    pub(crate) subnet: SubnetId,
    pub(crate) now: u64,
    pub(crate) random: Random,
    pub(crate) nodes: Vec<Node>,
    pub(crate) net: Net,
    pub(crate) collusion: Collusion,
    pub(crate) client: Client,
    pub(crate) users: Users,
    pub(crate) checkers: Checkers,
    pub(crate) trace: Trace,
    pub(crate) counts: Counts,
    /// Whether the run is in its fault phase.
    pub(crate) has_faults: bool,
    /// The nodes with an injected disk fault that waits for a later write.
    pub(crate) armed_disks: BTreeSet<usize>,
    /// When such a fault last stopped a node, or 0.
    pub(crate) disk_failed_at: u64,
    /// Whether the Byzantine stake has ever reached a third.
    pub(crate) is_over_bound: bool,
    /// Messages sent to only some nodes that an honest node has already forwarded to all.
    pub(crate) relayed: BTreeSet<Vec<u8>>,
    /// The epochs for which a node has stored a fork proof.
    pub(crate) proved: BTreeSet<u64>,
    events: EventQueue<Event>,
    steps: u64,
    /// Pending connection failures, which are triggered by votes and proposals.
    pub(crate) flapping: Option<Flapping>,
    /// The number of gossip messages delivered, used to make their tokens unique.
    pub(crate) gossiped: u64,
    pub(crate) by_hotkey: BTreeMap<Hotkey, usize>,
}

impl Simulation {
    /// Sets up the simulation of a plan, shortly before its genesis time.
    #[must_use]
    pub fn new(plan: Plan, with_lines: bool) -> Self {
        let rules = plan.seat_rules();
        Self::with_seat_rules(plan, rules, with_lines)
    }

    pub(crate) fn with_seat_rules(
        plan: Plan,
        seat_rules: Option<SeatRules>,
        with_lines: bool,
    ) -> Self {
        let mut random = Random::new(plan.seed ^ 0x5eed);
        let mut manifest = genesis::manifest(&plan, &mut random);
        if let Some(rules) = seat_rules {
            let extensions = &mut manifest.hyperparameters.extensions;
            extensions.committee = rules.committee;
            let least_score = extensions.rewards.least_score;
            extensions.rewards = rules.rewards;
            extensions.rewards.least_score = least_score;
        }
        if plan.long_absences {
            manifest.hyperparameters.unbonding_epochs = crate::returning::RETAINED;
        }
        manifest.hyperparameters.extensions.rules = plan.rules;
        if plan.rules >= Rules::V3 {
            manifest.hyperparameters.extensions.rewards.era_epochs = 2 + (plan.seed % 7) as u32;
        }
        let marking = plan.marking().inspect(|marking| marking.apply(&mut manifest));
        let tracks = plan.tracks().inspect(|tracks| tracks.apply(&mut manifest));
        let manifest = Arc::new(manifest);
        let subnet = manifest.subnet_id();
        let mut nodes = genesis::nodes(&plan, &subnet, &mut random);
        let markers = marking.map(|marking| Markers::new(marking, &mut nodes));
        let honest = nodes.iter().filter(|node| node.is_honest());
        let honest = honest.map(|node| *node.hotkey.as_bytes()).collect();
        let rows = State::genesis(Arc::clone(&manifest)).map(|state| state.rows());
        let safety = plan.mode == Mode::Bounded;
        let checkers = Checkers::new(*subnet.as_bytes(), honest, rows.unwrap_or_default(), safety);
        let now = GENESIS - 2_000;
        let mut sim = Self {
            net: Net::new(plan.weather),
            collusion: Collusion::default(),
            client: Client::new(plan.validators.len()),
            users: Users::new(&plan),
            trace: Trace::new(now, with_lines),
            counts: Counts::default(),
            has_faults: true,
            armed_disks: BTreeSet::new(),
            disk_failed_at: 0,
            is_over_bound: false,
            relayed: BTreeSet::new(),
            proved: BTreeSet::new(),
            events: EventQueue::new(REQUEST_TIMEOUT_MS),
            steps: 0,
            flapping: None,
            gossiped: 0,
            by_hotkey: BTreeMap::new(),
            contest: plan.contest(),
            seat_rules,
            markers,
            tracks,
            away: BTreeMap::new(),
            forger: None,
            plan,
            manifest,
            subnet,
            now,
            random,
            nodes: Vec::new(),
            checkers,
        };
        sim.checkers.marking.task = sim.manifest.to_proto().task.unwrap_or_default();
        sim.checkers.scores.alpha = sim.manifest.task.alpha;
        sim.collusion.half = genesis::half(&sim.plan, &nodes);
        for node in nodes {
            sim.add(node);
        }
        sim.begin_faults();
        sim
    }

    /// Adds a machine, whose process starts now.
    pub(crate) fn add(&mut self, mut node: Node) -> usize {
        let at = self.nodes.len();
        if let Err(error) = node.init(&self.subnet) {
            self.checkers.report("start", format!("node {at} was not initialised: {error}"));
        }
        node.archive &= !self.plan.long_absences;
        node.is_guided = self.plan.long_absences;
        node.pace = if self.has_faults { self.plan.pace(at) } else { None };
        node.with_lines = self.trace.has_lines();
        self.by_hotkey.entry(node.hotkey).or_insert(at);
        self.nodes.push(node);
        self.push(0, Event::Start(at));
        at
    }

    /// Returns the violations found so far.
    #[must_use]
    pub fn violations(&self) -> &[Violation] {
        self.checkers.found()
    }

    pub(crate) fn push(&mut self, after: u64, event: Event) {
        self.events.push(self.now, after, event);
    }

    pub(crate) fn line(&mut self, node: usize, text: impl FnOnce() -> String) {
        self.trace.line(self.now, node, text);
    }

    pub(crate) fn is_running(&self, at: usize) -> bool {
        self.nodes.get(at).is_some_and(|node| node.runner.is_some() || node.joining.is_some())
    }

    /// Runs until `done` is true, the time `end` is reached or a violation is found. Returns
    /// whether `done` became true.
    pub(crate) fn run_until(&mut self, end: u64, mut done: impl FnMut(&Self) -> bool) -> bool {
        while self.checkers.found().is_empty() {
            if done(self) {
                return true;
            }
            if !self.advance(end) {
                self.now = end;
                return done(self);
            }
        }
        false
    }

    /// Handles the earliest event or timer. Returns false if none is due by `end`.
    fn advance(&mut self, end: u64) -> bool {
        let event = self.events.due().unwrap_or(u64::MAX);
        let timers = self.nodes.iter().enumerate();
        let timers = timers.filter_map(|(at, node)| Some((node.due?, at)));
        let (timer, at) = timers.min().unwrap_or((u64::MAX, 0));
        let next = event.min(timer);
        if next > end {
            return false;
        }
        self.now = self.now.max(next);
        self.steps += 1;
        if self.steps > STEPS_MAX {
            self.checkers.report("liveness", "the run exceeded its step limit");
        }
        if event <= timer {
            if let Some(event) = self.events.pop() {
                self.deliver(event);
            }
        } else {
            self.fire(at);
        }
        true
    }

    fn fire(&mut self, at: usize) {
        let now = self.now;
        let Some(node) = self.nodes.get_mut(at) else { return };
        let clock = node.now(now);
        if let Some(joining) = node.joining.as_mut() {
            let result = joining.poll(clock);
            self.trace.note(now, at, "timer", &[]);
            return self.after_joining(at, result);
        }
        if node.runner.is_none() {
            node.due = None;
            return;
        }
        let result = node.step(now, None);
        self.trace.note(now, at, "timer", &[]);
        self.after(at, result);
    }

    fn deliver(&mut self, event: Event) {
        let to = match &event {
            Event::Input { to, .. }
            | Event::Gossip { to, .. }
            | Event::Ask { to, .. }
            | Event::Answer { to, .. } => *to,
            Event::Start(at) => return self.start(*at),
            Event::Faults => return self.draw_faults(),
            Event::Mistimed(at) => return self.send_mistimed(*at),
            Event::Kill { at, incarnation, crash } => {
                return self.kill_process((*at, *incarnation), *crash);
            }
            Event::Late { at, .. } | Event::Compact { at, .. } | Event::Emit { at, .. } => *at,
            Event::Transfer(transfer) => transfer.to,
        };
        let paused = self.nodes.get(to).map_or(0, |node| node.paused);
        if paused > self.now {
            return self.push(paused - self.now, event);
        }
        match event {
            Event::Input { to, incarnation, input } => {
                if self.nodes.get(to).is_some_and(|node| node.incarnation == incarnation) {
                    self.feed(to, *input);
                }
            }
            Event::Gossip { to, from, channel, bytes, is_selective } => {
                self.gossip(to, from, (channel, &bytes), is_selective);
            }
            Event::Transfer(transfer) => self.attempt(*transfer),
            Event::Compact { at, incarnation, compaction } => {
                self.compact(at, incarnation, &compaction)
            }
            Event::Ask { from, incarnation, to, id, request } => {
                if !self.is_running(to) {
                    let response = None;
                    let answer = Event::Answer { from: to, to: from, incarnation, id, response };
                    return self.push(LOST_REQUEST_MS, answer);
                }
                let hotkey = self.hotkey(from);
                let Some(node) = self.nodes.get_mut(to) else { return };
                node.next_token += 1;
                let token = ganglion_subnet::AnswerToken(node.next_token);
                node.asked.insert(token, (from, incarnation, id));
                self.feed(to, Input::Request { from: hotkey, token, request: *request });
            }
            Event::Answer { from, to, incarnation, id, response } => {
                let hotkey = self.hotkey(from);
                let Some(node) = self.nodes.get_mut(to) else { return };
                if node.incarnation == incarnation && node.pending.remove(&id) {
                    let response = response.map(|response| *response);
                    self.feed(to, Input::Response { id, from: hotkey, response });
                }
            }
            Event::Emit { at, incarnation, out } => {
                if self.nodes[at].incarnation == incarnation && self.is_running(at) {
                    self.dispatch(at, *out);
                }
            }
            Event::Late { at, to, channel, bytes } => self.send(at, (to, channel, bytes)),
            Event::Start(_) | Event::Faults | Event::Mistimed(_) | Event::Kill { .. } => {}
        }
    }

    pub(crate) fn hotkey(&self, at: usize) -> Hotkey {
        self.nodes.get(at).map_or(Hotkey::new([0; 32]), |node| node.hotkey)
    }

    /// Delivers an input to a running process, and carries out its effects.
    pub(crate) fn feed(&mut self, at: usize, mut input: Input) {
        self.prune_response(at, &mut input);
        self.note_claim(at, &input);
        self.trace.note(self.now, at, "input", &[]);
        if let Input::Fetched { job, outputs } = &input {
            self.check_round(at, || Step::Fetched { job: job.0, intact: !outputs.is_empty() });
        }
        if matches!(input, Input::Disconnected(_)) {
            self.check_round(at, || Step::Disconnected);
        }
        let victim = self.victim();
        let Some(node) = self.nodes.get_mut(at) else { return };
        let now = node.now(self.now);
        let input = match &node.byzantine {
            Some(byzantine) => input_filter::without_own(byzantine.me.as_bytes(), input)
                .and_then(|input| input_filter::without_heartbeats(victim, input)),
            None => Some(input),
        };
        let Some(input) = input else { return };
        if let Some(joining) = node.joining.as_mut() {
            let result = joining.feed(now, input);
            return self.after_joining(at, result);
        }
        if node.runner.is_none() {
            return;
        }
        let input = node.returning.env.receive(input);
        let result = input.map_or(Ok(()), |input| node.step(self.now, Some(input)));
        self.after(at, result);
    }

    fn after(&mut self, at: usize, result: Result<(), Stopped<StoreError>>) {
        let now = self.now;
        let Some(node) = self.nodes.get_mut(at) else { return };
        let honest = node.is_honest();
        let Some(runner) = node.runner.as_mut() else { return };
        let notes = std::mem::take(&mut runner.host_mut().notes);
        node.set_due(now);
        self.handle_notes(at, honest, notes);
        self.checkers.check_pending_votes();
        self.announce_routes(at);
        match result {
            Ok(()) => self.poll_catch_up(at),
            Err(Stopped::Store(error)) => self.store_failed(at, &error),
            // A message of the lost record arrived late. A service restarts the node.
            Err(Stopped::Halted(Halt::Twin { .. })) if self.nodes[at].has_lost_record => {
                self.kill(at, Crash::Killed);
            }
            Err(Stopped::Halted(halt)) => self.halted(at, &halt.to_string()),
        }
    }

    /// Runs a compaction of a certificate log, as a real node's background thread would.
    fn compact(&mut self, at: usize, incarnation: u64, compaction: &Compaction) {
        let runs = self.nodes.get(at).is_some_and(|node| node.incarnation == incarnation);
        if !runs || !self.is_running(at) {
            return;
        }
        match compaction.run() {
            Ok(Removed { epochs: 0, .. }) => {}
            Ok(removed) => {
                self.counts.compacted += removed.epochs;
                self.line(at, || format!("items of {} epochs left the log", removed.epochs));
            }
            Err(error) => self.line(at, || format!("the items of old epochs stay: {error}")),
        }
        let Some((pruning, runner)) = self.pruning(at).zip(self.nodes[at].runner.as_ref()) else {
            return;
        };
        match maintain_log(runner.host().reader(), runner.participant().state(), Some(pruning)) {
            Ok(segments) => self.users.events.count("segments deleted", segments),
            Err(error) => self.line(at, || format!("the log is not pruned: {error}")),
        }
    }

    /// Returns what a node keeps if it prunes its log. It differs between nodes, as do their
    /// milestones.
    pub(crate) fn pruning(&self, at: usize) -> Option<Pruning> {
        let history_epochs = self.plan.keeping.retained + at as u64 % 4;
        // A checkpoint works only while a peer has its cut.
        let is_pinned = self.forger.is_some()
            || self.nodes.iter().any(|node| {
                node.joins_from.is_some() && node.epoch().is_none_or(|epoch| epoch == 0)
            });
        let pruning = Pruning { history_epochs, anchored: is_pinned.then_some(0) };
        (crate::ages::prunes(&self.plan) && !self.nodes[at].archive).then_some(pruning)
    }

    /// Iterates over the honest nodes that have not stopped permanently.
    pub(crate) fn honest(&self) -> impl Iterator<Item = (usize, &Node)> {
        let nodes = self.nodes.iter().enumerate();
        nodes.filter(|(_, node)| node.is_honest() && !node.retired)
    }

    /// Returns the open epoch, which follows the last one that any honest node stored.
    pub(crate) fn closing(&self) -> Epoch {
        Epoch::new(self.checkers.last() + 1)
    }

    /// Ends the fault phase: starts every node, and heals the network one epoch length later.
    /// Byzantine nodes keep misbehaving.
    pub(crate) fn stop_faults(&mut self) {
        self.has_faults = false;
        for at in 0..self.nodes.len() {
            let node = &mut self.nodes[at];
            node.paused = 0;
            node.pace = node.pace.map(|_| Pace::default());
            node.clock.heal();
            node.set_due(self.now);
            self.push(0, Event::Start(at));
        }
        let until = self.now + EPOCH_MS;
        self.run_until(until, |_| false);
        self.net.heal();
        self.collusion.sends_both = true;
        self.nodes
            .iter_mut()
            .filter_map(|node| node.byzantine.as_mut())
            .for_each(ByzantineNode::on_faults_stopped);
        debug_assert_eq!(Weather::FAIR.loss, 0);
        self.line(99, || "the network is repaired".into());
    }

    /// Returns whether operations have raised the Byzantine and silent stake to a third of a
    /// committee, in which case the run proves nothing.
    pub(crate) const fn exceeds_fault_bound(&self) -> bool {
        self.is_over_bound
    }

    pub(crate) fn update_fault_bound(&mut self) {
        let shares = self.checkers.dishonest_stake(self.closing().get());
        let third = shares.is_some_and(|(dishonest, total)| dishonest * 3 >= total);
        self.is_over_bound |= third && self.plan.mode == Mode::Bounded;
    }

    /// Returns whether every honest node is past epoch `base`, ignoring nodes that had not joined
    /// by the time `since`.
    pub(crate) fn all_past(&self, base: u64, since: u64) -> bool {
        let mut asked =
            self.honest().filter(|(_, node)| node.joining.is_none() && node.joined <= since);
        asked.all(|(_, node)| node.epoch().is_some_and(|epoch| epoch > base))
    }

    /// Checks that an honest node's store has every cut, item and result that it must retain.
    pub(crate) fn check_store(&mut self, at: usize) {
        let Some(node) = self.nodes.get(at).filter(|node| node.is_honest()) else { return };
        let Some((runner, last)) = node.runner.as_ref().zip(node.epoch()) else { return };
        let reader = runner.host().reader();
        let retained = (last + 1).saturating_sub(self.plan.keeping.retained);
        let items_from = if node.archive { 0 } else { retained }.max(node.since);
        let from = node.since;
        // Results must survive a rebuild too. Only the epoch of the snapshot that a node joined
        // from has none.
        let has_results = |epoch: &u64| {
            reader.results(*epoch).ok().flatten().is_some_and(|rows| !rows.is_empty())
        };
        let is_executed = |epoch: &u64| !node.skipped.iter().any(|gap| gap.contains(epoch));
        if let Some(epoch) =
            (items_from.max(from + 1)..=last).filter(is_executed).find(|epoch| !has_results(epoch))
        {
            self.checkers
                .report("store", format!("node {at} has lost the results of epoch {epoch}"));
        }
        let held = (1..=last).filter(is_executed).map(|epoch| {
            let has_items =
                epoch >= items_from && reader.bundle(epoch).is_ok_and(|bundle| bundle.is_some());
            (epoch, reader.cut(epoch).ok().flatten(), has_items)
        });
        let from = if self.pruning(at).is_some() { from.max(retained) } else { from };
        self.checkers.check_stored(at, (from, items_from), held);
    }

    /// Collects the final statistics into `counts`.
    pub(crate) fn count(&mut self) {
        self.counts.punished = self.checkers.punished();
        self.counts.locked = self.checkers.locked();
        self.counts.rounds = self.checkers.rounds.counted;
        self.counts.params_revised = self.checkers.params.revised;
        for byzantine in self.nodes.iter().filter_map(|node| node.byzantine.as_ref()) {
            self.counts.acted.extend(byzantine.acted.keys());
            self.counts.liars.0 += u64::from(!byzantine.acted.is_empty());
            self.counts.liars.1 +=
                u64::from(byzantine.acted.values().any(|after_faults| *after_faults));
        }
    }

    /// Describes each node's epoch and status, for violation messages.
    pub(crate) fn describe_nodes(&self) -> String {
        let each = self.nodes.iter().enumerate().map(|(at, node)| {
            let signs = if node.signing { "" } else { " silent" };
            let honest = if node.is_honest() { "" } else { " dishonest" };
            let down = if node.joining.is_some() { "joining" } else { "down" };
            let epoch = node.epoch().map_or(down.into(), |epoch| epoch.to_string());
            format!("n{at} {epoch}{signs}{honest}")
        });
        each.collect::<Vec<_>>().join(", ")
    }
}
