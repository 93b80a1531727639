//! Hosts the production state machine for catching up, as `ganglion-runtime` does in a node.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use ganglion_persist::snapshots::join::{
    Action, CatchUp, CatchUpHost, CatchUpState, JumpError, NoAnchors, Observation,
    Surroundings as _, Trust,
};
use ganglion_storage::Reader;
use ganglion_subnet::{Input, Report};
use ganglion_types::Epoch;

use crate::async_env::{AsyncEnv, Task};
use crate::host::Note;
use crate::simulation::Simulation;

/// The mean pause of an idle node.
const IDLE: Duration = Duration::from_secs(1);

/// The participant's reports on its sync, which a node keeps in its view.
#[derive(Debug, Default)]
pub(crate) struct SyncReports {
    /// The epoch to which it is syncing.
    target: Option<Epoch>,
    /// The epoch that its peers have pruned.
    pruned: Option<Epoch>,
    deadline: Option<u64>,
    has_decided: bool,
    is_frozen: bool,
}

impl SyncReports {
    pub(crate) fn note(&mut self, report: &Report) {
        match report {
            Report::Following(sync) => self.target = (sync.left() > 0).then_some(sync.best),
            Report::Stranded(stranded) => self.pruned = stranded.map(|stranded| stranded.next),
            Report::Phase { deadline, .. } => self.deadline = Some(*deadline),
            Report::Certified(certified) => self.has_decided = certified.latency_ms.is_some(),
            Report::Frozen(_) => self.is_frozen = true,
            _ => {}
        }
    }
}

/// The data that the simulation and the state machine exchange at each poll.
#[derive(Debug)]
struct Exchange {
    seen: Observation,
    state: CatchUpState,
    actions: Vec<Action>,
}

#[derive(Debug)]
struct Host {
    env: AsyncEnv,
    reader: Reader,
    exchange: Mutex<Exchange>,
}

impl Host {
    fn exchange(&self) -> MutexGuard<'_, Exchange> {
        self.exchange.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CatchUpHost for Host {
    fn observe(&self) -> Observation {
        self.exchange().seen.clone()
    }

    fn reader(&self) -> Option<Reader> {
        Some(self.reader.clone())
    }

    fn show(&self, state: CatchUpState) {
        if std::mem::replace(&mut self.exchange().state, state) != state {
            self.env.note(Note::Line(format!("catching up: {state:?}")));
        }
    }

    async fn act(&self, action: Action) {
        self.exchange().actions.push(action);
    }

    async fn idle(&self) {
        self.env.sleep(IDLE).await;
    }
}

/// One process's state machine, which starts at its first poll.
pub(crate) struct Returning {
    pub(crate) env: AsyncEnv,
    running: Option<(Arc<Host>, Task<()>)>,
}

impl fmt::Debug for Returning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Returning").field("env", &self.env).finish_non_exhaustive()
    }
}

impl Returning {
    pub(crate) fn new() -> Self {
        Self { env: AsyncEnv::numbering_from(1 << 62), running: None }
    }

    pub(crate) fn next_timer(&self) -> Option<u64> {
        self.running.as_ref().and_then(|_| self.env.next_timer())
    }

    /// Returns whether the process has proof of two histories, and so has stopped.
    pub(crate) fn has_conflict(&self) -> bool {
        let running = self.running.as_ref();
        running.is_some_and(|(host, _)| host.exchange().state == CatchUpState::Conflicted)
    }
}

impl Simulation {
    /// Polls the state machine, after the process has handled an input or a timer.
    pub(crate) fn poll_catch_up(&mut self, at: usize) {
        if !self.nodes[at].is_guided {
            return;
        }
        let Some(seen) = self.observe(at) else { return };
        match &self.nodes[at].returning.running {
            Some((host, _)) => host.exchange().seen = seen,
            None => self.nodes[at].returning.running = self.start_catch_up(at, seen),
        }

        let node = &mut self.nodes[at];
        let now = node.now(self.now);
        let Some((host, task)) = &mut node.returning.running else { return };
        if host.env.poll(now, task).is_ready() {
            self.checkers.report("checkpoint", format!("node {at} drops the true history"));
            return self.halted(at, "its history contradicts its checkpoint");
        }

        let actions = std::mem::take(&mut host.exchange().actions);
        let notes = host.env.take_notes();
        let honest = node.is_honest();
        node.set_due(self.now);
        self.handle_notes(at, honest, notes);
        for action in actions {
            self.carry_out(at, action);
        }
    }

    fn observe(&self, at: usize) -> Option<Observation> {
        let node = &self.nodes[at];
        let runner = node.runner.as_ref()?;
        let reports = &runner.host().sync;
        let now = node.now(self.now).mono;

        // The state is copied once in an epoch, not for every input.
        let current = runner.participant().state();
        let last = node.returning.running.as_ref().map(|(host, _)| host.observe().state);
        let unchanged = last.filter(|state| state.epoch() == current.epoch());
        Some(Observation {
            state: unchanged.unwrap_or_else(|| Arc::new(current.clone())),
            awaits_guidance: runner.participant().awaits_guidance(),
            is_syncing: reports.target > Some(current.epoch()),
            is_stranded: reports.pruned > Some(current.epoch()),
            is_stopped: reports.is_frozen,
            has_decided: reports.has_decided,
            overdue: reports.deadline.map(|due| Duration::from_millis(now.saturating_sub(due))),
            sync_max: self.pruning(at).map(|pruning| pruning.history_epochs),
        })
    }

    fn start_catch_up(&self, at: usize, seen: Observation) -> Option<(Arc<Host>, Task<()>)> {
        let node = &self.nodes[at];
        let bootnode = self.honest().find(|(other, _)| *other != at);
        let trust = Trust {
            me: node.hotkey,
            bootnodes: bootnode.map(|(_, node)| node.hotkey).into_iter().collect(),
            checkpoint: node.checkpoint,
            requires_checkpoint: false,
        };
        let exchange = Exchange { seen, state: CatchUpState::Current, actions: Vec::new() };
        let shared = Arc::new(Host {
            env: node.returning.env.clone(),
            reader: node.runner.as_ref()?.host().reader().clone(),
            exchange: Mutex::new(exchange),
        });

        let host = Arc::clone(&shared);
        let task = Box::pin(async move {
            let host = host.as_ref();
            CatchUp { world: &host.env, anchors: &NoAnchors, host, trust: &trust }.run(None).await;
        });
        Some((shared, task))
    }

    fn carry_out(&mut self, at: usize, action: Action) {
        match action {
            Action::Guide(guidance) => {
                self.users.events.count("syncs that were guided", 1);
                self.feed(at, Input::Guide(guidance));
            }
            Action::Jump(jump) => self.jump(at, &jump),
            Action::ReportFailure(error, _) => self.attempt_failed(at, &error),
            Action::ReportDispute(Some(_)) => self.line(at, || "its history is disputed".into()),
            Action::ReportDispute(None) | Action::ClearFailure => {}
        }
    }

    fn attempt_failed(&mut self, at: usize, error: &JumpError) {
        self.line(at, || format!("no snapshot sync: {error}"));
        let node = &self.nodes[at];
        let has_one_history = self.forger.is_none() && self.checkers.safety;
        match error {
            JumpError::Conflict(_) if has_one_history && node.is_honest() => {
                self.checkers.report("chain", format!("node {at} refuses a snapshot: {error}"));
            }
            // The error came from a power cut, so the process must end.
            JumpError::Store(error) if node.disk.is_cut_off() => self.store_failed(at, error),
            _ => {}
        }
    }
}
