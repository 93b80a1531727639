//! Injects process, disk, clock and network faults, and restarts nodes.

use ganglion_persist::RestartError;
use ganglion_storage::StoreError;
use ganglion_storage::files::faulty::{Crash, FaultyDisk};
use ganglion_subnet::{Channel, Input};
use ganglion_types::proto::agreement_message::Message;
use ganglion_types::{Epoch, Hotkey};

use crate::byzantine::ALL;
use crate::checkers::wire;
use crate::clock::Clock;
use crate::genesis::{self, hotkey};
use crate::node::{Node, StartError};
use crate::plan::{EPOCH_MS, Fault, Mode, Trick};
use crate::simulation::{Event, Simulation};

/// The mean interval between opportunities to inject a fault, in milliseconds.
const TICK: u64 = EPOCH_MS / 4;

/// Faults that occur as single events at random times.
const DISCRETE: [Fault; 10] = [
    Fault::Partition,
    Fault::OneWay,
    Fault::Kill,
    Fault::PowerLoss,
    Fault::TornWrite,
    Fault::DiskError,
    Fault::LostTables,
    Fault::AllDown,
    Fault::Pause,
    Fault::Jump,
];

/// Connections that fail repeatedly during agreement, each for about one round timeout. Some nodes
/// then lock on a cut that few or none decide, which forces further rounds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Flapping {
    /// The number of failures that remain.
    left: u64,
    /// The number of votes and proposals until the next failure.
    after: u64,
}

impl Simulation {
    /// Publishes an inclusion list at the start of an epoch, if the node has [`Trick::Early`].
    pub(crate) fn list_early(&mut self, at: usize, epoch: u64) {
        let Some(node) = self.nodes.get_mut(at).filter(|node| node.does(Trick::Early)) else {
            return;
        };
        let wall = node.now(self.now).wall;
        let Some(byzantine) = &mut node.byzantine else { return };
        let bytes = byzantine.early_list(Epoch::new(epoch), wall);
        self.send(at, (ALL, Channel::Agreement, bytes));
    }

    pub(crate) fn begin_faults(&mut self) {
        self.push(TICK, Event::Faults);
        for fault in [Fault::Loss, Fault::Replay, Fault::Delay, Fault::Reorder, Fault::Skew] {
            if self.plan.faults.contains(&fault) {
                self.counts.fault(fault);
            }
        }
    }

    pub(crate) fn draw_faults(&mut self) {
        if !self.has_faults {
            return;
        }
        if self.plan.mode != Mode::Bounded {
            self.push(TICK, Event::Faults);
            return self.split();
        }
        // Jitter keeps faults from always hitting the same points of an epoch.
        let after = TICK / 2 + self.random.below(TICK);
        self.push(after, Event::Faults);
        let discrete: Vec<Fault> =
            DISCRETE.into_iter().filter(|fault| self.plan.faults.contains(fault)).collect();
        if self.random.permille(self.plan.unrest)
            && let Some(fault) = self.random.pick(&discrete).copied()
            // Stop all nodes less often, since little is tested while they are down.
            && (fault != Fault::AllDown || self.random.permille(350))
        {
            self.inject(fault);
        }
        if self.plan.faults.contains(&Fault::Operations) && self.random.permille(350) {
            self.operate();
        }
        if self.plan.bundles.is_some() && self.random.permille(120) {
            self.revise_params();
        }
        if self.random.permille(100) {
            self.newcomer();
        }
        self.use_optional_rules();
        self.use_seat_rules();
        self.use_extras();
        self.use_long_absences();
        self.revise_marking();
        self.use_tracks();
    }

    /// Partitions the honest nodes into halves, so that attackers above the fault bound can send
    /// each half a different cut.
    fn split(&mut self) {
        let honest = self.nodes.iter().enumerate().filter(|(_, node)| node.is_honest());
        let honest = honest.fold(0, |mask, (at, _)| mask | 1u64 << (at % 64));
        let first = honest & self.collusion.half;
        let other = honest & !self.collusion.half;
        self.net.between(first, other, self.now + TICK + 1);
    }

    fn inject(&mut self, fault: Fault) {
        let running: Vec<usize> = (0..self.nodes.len()).filter(|at| self.is_running(*at)).collect();
        let Some(at) = self.random.pick(&running).copied() else { return };
        self.counts.fault(fault);
        let operations = self.nodes[at].disk.operations();
        let soon = self.random.below(24);
        let until = self.now + self.random.between(EPOCH_MS / 10, 3 * EPOCH_MS);
        self.line(at, || format!("FAULT {}", fault.name()));
        match fault {
            Fault::Partition | Fault::OneWay => {
                let side = self.random.next() | 1 << at;
                let both = fault == Fault::Partition;
                if self.random.permille(500) {
                    return self.net.isolate(side, both, until);
                }
                self.flapping = Some(Flapping { left: self.random.between(1, 40), after: 1 });
            }
            Fault::Kill | Fault::PowerLoss => {
                let crash = if fault == Fault::Kill { Crash::Killed } else { self.crash() };
                // Agreement is short but critical, so delay half of the crashes until it runs.
                if self.nodes[at].signing && self.random.permille(500) {
                    self.nodes[at].pending_crash = Some(crash);
                } else {
                    self.kill(at, crash);
                }
            }
            Fault::LostTables => {
                let crash = self.crash();
                self.kill(at, crash);
                self.nodes[at].lose_tables();
            }
            Fault::TornWrite => self.arm_disk(at).cut_power_at(operations + soon),
            Fault::DiskError if soon.is_multiple_of(2) => self.arm_disk(at).fail_write(soon / 4),
            Fault::DiskError => self.arm_disk(at).fail_sync(soon / 4),
            Fault::AllDown => {
                for at in 0..self.nodes.len() {
                    let crash = self.crash();
                    self.kill(at, crash);
                }
            }
            Fault::Pause => self.nodes[at].pause(self.now, until),
            Fault::Jump => {
                let by = i64::try_from(self.random.between(1, 4 * EPOCH_MS)).unwrap_or(0);
                let by = if soon.is_multiple_of(2) { by } else { -by };
                self.nodes[at].clock.jump(by);
            }
            _ => {}
        }
    }

    /// Counts an outgoing vote or proposal, and breaks random connections if [`Flapping`] is due.
    pub(crate) fn flap_connections(&mut self, at: usize, bytes: &[u8]) {
        if !self.has_faults {
            return;
        }
        let Some(flapping) = &mut self.flapping else { return };
        if !matches!(wire::message(bytes), Some(Message::Vote(_) | Message::Proposal(_))) {
            return;
        }
        flapping.after -= 1;
        if flapping.after > 0 {
            return;
        }
        flapping.left -= 1;
        flapping.after = self.random.between(1, self.plan.validators.len() as u64);
        if flapping.left == 0 {
            self.flapping = None;
        }
        for from in 0..self.nodes.len() {
            let lasts = self.random.between(EPOCH_MS / 50, EPOCH_MS / 4);
            let to = self.random.next() & self.random.next();
            self.net.block(1 << (from % 64), to, self.now + lasts);
        }
        self.line(at, || "connections fail".into());
    }

    /// Schedules a node's pending crash shortly after it sends a vote, proposal or certificate.
    pub(crate) fn schedule_pending_crash(&mut self, at: usize, bytes: &[u8]) {
        let Some(node) = self.nodes.get_mut(at) else { return };
        let Some(crash) = node.pending_crash else { return };
        if !matches!(wire::message(bytes), None | Some(Message::List(_))) {
            node.pending_crash = None;
            let incarnation = node.incarnation;
            let after = self.random.below(EPOCH_MS / 50);
            if self.has_faults {
                self.push(after, Event::Kill { at, incarnation, crash });
            }
        }
    }

    pub(crate) fn crash(&mut self) -> Crash {
        match self.random.below(4) {
            0 => Crash::LoseAll,
            1 => Crash::TornAt(self.random.index(64)),
            _ => Crash::Seeded(self.random.next()),
        }
    }

    /// Draws the kind of crash that follows a disk failure. An interrupted write may also stand for
    /// a killed process, whose unsynced data survives.
    pub(crate) fn crash_after_disk_error(&mut self, at: usize) -> Crash {
        let crash = self.crash();
        let killed = self.nodes[at].disk.is_cut_off() && self.random.permille(500);
        if killed { Crash::Killed } else { crash }
    }

    /// Ends a node's process, applies `crash` to its disk and schedules a restart.
    pub(crate) fn kill(&mut self, at: usize, crash: Crash) {
        if self.is_running(at) {
            self.end(at, crash);
        }
    }

    /// Kills a node's process, unless it has restarted since the kill was scheduled.
    pub(crate) fn kill_process(&mut self, (at, incarnation): (usize, u64), crash: Crash) {
        if self.nodes.get(at).is_some_and(|node| node.incarnation == incarnation) {
            self.kill(at, crash);
        }
    }

    pub(crate) fn end(&mut self, at: usize, crash: Crash) {
        self.fail_open_requests(at);
        self.armed_disks.remove(&at);
        let hotkey = self.nodes[at].hotkey;
        let node = &mut self.nodes[at];
        node.end();
        node.disk.crash(crash);
        if node.does(Trick::Amnesia) {
            node.byzantine.iter_mut().for_each(|byzantine| byzantine.record_trick(Trick::Amnesia));
            // Wipe the disk, so that the node restarts with no record of what it signed.
            node.disk = FaultyDisk::new();
            let _ = node.init(&self.subnet);
        }
        self.line(at, || format!("DOWN, {crash:?}"));
        self.notify_others(at, |_| Input::Disconnected(hotkey));
        let most = if self.has_faults { 3 * EPOCH_MS } else { EPOCH_MS / 10 };
        let after = self.random.between(100, most);
        self.push(after, Event::Start(at));
    }

    pub(crate) fn notify_others(&mut self, about: usize, input: impl Fn(Hotkey) -> Input) {
        let hotkey = self.nodes[about].hotkey;
        for to in (0..self.nodes.len()).filter(|to| *to != about) {
            if self.is_running(to) {
                let incarnation = self.nodes[to].incarnation;
                let input = Box::new(input(hotkey));
                self.push(1, Event::Input { to, incarnation, input });
            }
        }
    }

    /// Ends a process whose write or sync failed, as a real node would exit.
    pub(crate) fn store_failed(&mut self, at: usize, error: &StoreError) {
        self.line(at, || format!("store failed: {error}"));
        // These errors indicate a bug, since no disk fault can cause them.
        let is_misused =
            matches!(error, StoreError::OutOfOrder { .. } | StoreError::TooLarge { .. });
        if is_misused && self.nodes[at].is_honest() && self.checkers.safety {
            self.checkers
                .report("store", format!("the store of node {at} refuses a write: {error}"));
        }
        if self.armed_disks.remove(&at) {
            self.disk_failed_at = self.now;
        }
        let crash = self.crash_after_disk_error(at);
        self.kill(at, crash);
    }

    fn arm_disk(&mut self, at: usize) -> &FaultyDisk {
        self.armed_disks.insert(at);
        &self.nodes[at].disk
    }

    /// Retires a node whose participant halted. For an honest node this is a violation.
    pub(crate) fn halted(&mut self, at: usize, why: &str) {
        self.fail_open_requests(at);
        let node = &mut self.nodes[at];
        let honest = node.is_honest();
        node.end();
        node.retired = true;
        self.line(at, || format!("HALTED: {why}"));
        if honest && self.checkers.safety {
            self.checkers.report("halt", format!("honest node {at} halted: {why}"));
        }
        let hotkey = self.nodes[at].hotkey;
        self.notify_others(at, |_| Input::Disconnected(hotkey));
    }

    /// Starts a node's process, unless it is running or retired.
    pub(crate) fn start(&mut self, at: usize) {
        if self.is_running(at) || self.nodes[at].retired || self.nodes[at].is_off {
            return;
        }
        if self.is_away(at) {
            return self.push(EPOCH_MS, Event::Start(at));
        }
        let begins = |first: usize| self.nodes[first].does(Trick::Twin);
        if self.nodes[at].twin_of.is_some_and(|first| !begins(first)) {
            return self.push(EPOCH_MS, Event::Start(at));
        }
        let clock = self.draw_clock(at);
        let keeping = self.plan.keeping;
        let node = &mut self.nodes[at];
        node.clock = clock;
        node.paused = 0;
        match node.start(&self.manifest, keeping) {
            Ok(()) => {}
            Err(error) => return self.on_start_error(at, &error),
        }
        let incarnation = node.incarnation;
        if node.joining.is_some() {
            self.line(at, || format!("UP, process {incarnation}, joins by a snapshot"));
            self.feed(at, Input::Started);
        } else {
            self.start_participant(at);
        }
        let hotkey = self.nodes[at].hotkey;
        self.notify_others(at, |_| Input::Connected(hotkey));
        for other in (0..self.nodes.len()).filter(|other| *other != at) {
            if self.is_running(other) && self.is_running(at) {
                let input = Box::new(Input::Connected(self.nodes[other].hotkey));
                self.push(50, Event::Input { to: at, incarnation, input });
            }
        }
    }

    /// Checks the state that a node recovered, and starts its participant.
    pub(crate) fn start_participant(&mut self, at: usize) {
        let node = &self.nodes[at];
        let (epoch, head) = node.head().unwrap_or_default();
        let honest = node.is_honest();
        let incarnation = node.incarnation;
        if honest && self.checkers.restarted(at, epoch.get(), *head.as_bytes()) {
            self.update_fault_bound();
        }
        self.line(at, || format!("UP, process {incarnation}, at epoch {epoch}"));
        self.trace.note(self.now, at, "start", head.as_bytes());
        self.check_store(at);
        self.feed(at, Input::Started);
    }

    /// Handles a failed start: retries after an IO error, and retires the node if its data is
    /// unusable.
    pub(crate) fn on_start_error(&mut self, at: usize, error: &StartError) {
        self.line(at, || format!("did not start: {error:?}"));
        let node = &mut self.nodes[at];
        let honest = node.is_honest();
        let dead = match error {
            StartError::Open(ganglion_storage::OpenError::Io { .. }) => false,
            StartError::Restart(RestartError::Store(error)) => {
                matches!(error, StoreError::Damaged { .. })
            }
            _ => true,
        };
        let crash = self.crash_after_disk_error(at);
        self.nodes[at].disk.crash(crash);
        if dead {
            self.nodes[at].retired = true;
            if honest {
                let facts = format!("honest node {at} cannot start: {error:?}");
                self.checkers.report("start", facts);
            }
            return;
        }
        let after = self.random.between(100, EPOCH_MS);
        self.push(after, Event::Start(at));
    }

    /// Returns the clock for a new process. Skew and drift survive restarts; the monotonic origin
    /// does not.
    fn draw_clock(&mut self, at: usize) -> Clock {
        let origin = self.random.below(1 << 40);
        let node = &self.nodes[at];
        if node.incarnation > 0 {
            return node.clock.restarted(self.now, origin);
        }
        let mut rate = 1_000;
        let mut most = 0;
        if self.plan.faults.contains(&Fault::Skew) {
            rate = self.random.between(950, 1_050);
            most = EPOCH_MS / 2;
        }
        if self.plan.faults.contains(&Fault::Jump) && self.random.permille(300) {
            most = 4 * EPOCH_MS;
        }
        let ahead = i64::try_from(self.random.below(2 * most + 1)).unwrap_or(0);
        let ahead = ahead - i64::try_from(most).unwrap_or(0);
        Clock::new(self.now, origin, rate, if self.has_faults { ahead } else { 0 })
    }

    /// Adds a node that joins after genesis, if the plan allows one.
    fn newcomer(&mut self) {
        let wanted = [Fault::LateJoiner, Fault::Snapshot];
        let wanted: Vec<Fault> =
            wanted.into_iter().filter(|fault| self.plan.faults.contains(fault)).collect();
        let Some(fault) = self.random.pick(&wanted).copied() else { return };
        if self.client.newcomers.len() >= genesis::NEWCOMERS {
            return;
        }
        let first = self.plan.validators.len() + self.plan.miners;
        let position = first + self.client.newcomers.len();
        let mut node = Node::new(hotkey(position), vec![genesis::chain(position)]);
        if fault == Fault::Snapshot {
            node.joins_from = Some(self.trusted_cut());
        }
        let key = *node.hotkey.as_bytes();
        let at = self.add(node);
        self.checkers.honest_key(key);
        self.client.newcomers.push(position);
        self.counts.fault(fault);
        self.line(at, || format!("NEW, {}", fault.name()));
    }
}
