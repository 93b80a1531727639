//! The causes of lost score, and a diagnosis from the node's current state.

use ganglion_api::rounds::RoundProblem;
use ganglion_base::text;
use ganglion_types::Role;
use ganglion_worker::{Launch, WorkerHandle, WorkerState};

use crate::status::view::View;

macro_rules! causes {
    ($($variant:ident $name:literal,)+) => {
        /// A cause of lost score. The names are part of the API.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Cause {
            $(#[doc = concat!("Reported as `", $name, "`.")] $variant,)+
        }

        impl Cause {
            pub(crate) const NAMES: &[&str] = &[$($name,)+];
        }
    };
}

causes! {
    Late "late",
    TooLarge "too_large",
    Exception "exception",
    Loading "loading",
    WorkerDown "worker_down",
    WrongTask "wrong_task",
    NoWorker "no_worker",
    NotRegistered "not_registered",
    Unreachable "unreachable",
    NotAsked "not_asked",
    InputUnavailable "input_unavailable",
    Storage "storage",
    NoIncentive "no_incentive",
    NoTasks "no_tasks",
    NoAnswers "no_answers",
    ScorerFailed "scorer_failed",
    ScorerSlow "scorer_slow",
    NotMarked "not_marked",
    Continued "continued",
}

impl Cause {
    pub(crate) const fn name(self) -> &'static str {
        Self::NAMES[self as usize]
    }

    /// Pairs this cause with a message, which may quote a worker or a peer.
    pub fn with(self, message: String) -> RoundProblem {
        let message = text::line(&text::redact_urls(&message)).into_owned();
        RoundProblem { cause: self.name().into(), message }
    }
}

/// Returns why the worker cannot accept calls, or `None` if it can.
pub fn worker_problem(worker: Option<&WorkerHandle>) -> Option<(Cause, String)> {
    let Some(worker) = worker else {
        let message =
            "this node runs no worker. Set `worker`, `worker_command` or `worker_url` in node.toml";
        return Some((Cause::NoWorker, message.into()));
    };
    match worker.launch() {
        Launch::Wait(reason) => return Some((Cause::Loading, reason)),
        Launch::Refuse(reason) => return Some((Cause::NoWorker, reason)),
        _ => {}
    }
    if let Some(mismatch) = worker.task_mismatch() {
        let message = format!("the worker is for the wrong task: {mismatch}. Change the worker");
        return Some((Cause::WrongTask, message));
    }

    let state = worker.state().borrow().clone();
    let failure = match state {
        WorkerState::Ready(_) => return None,
        WorkerState::Starting => worker.start_failure(),
        WorkerState::BackOff { reason, .. } => Some(reason),
        WorkerState::Stopped => Some("it was stopped".into()),
    };
    Some(match failure {
        Some(reason) => (
            Cause::WorkerDown,
            format!("the worker is down: {reason}. Run its command by hand, or check its server"),
        ),
        None => {
            let line = worker.last_line().map(|line| format!("; its last line: {line}"));
            (Cause::Loading, format!("the worker is still loading{}", line.unwrap_or_default()))
        }
    })
}

/// Returns the problem, if any, that currently keeps the node out of rounds. `peers` is the number
/// of connected peers.
pub fn current_problem(view: &View, peers: usize) -> Option<(Cause, String)> {
    let (registered, alone, behind) = view.read(|now| {
        let behind = now.behind.is_some() || now.joining.is_some();
        (now.uid().is_some(), now.state.participants().count() == 1, behind)
    });
    if !registered && view.worker().is_none() {
        return None;
    }
    if peers == 0 && !(registered && alone) {
        let message = "this node is unreachable: no peer is connected. Check `bootnodes`, `listen` \
                       and the firewall";
        return Some((Cause::Unreachable, message.into()));
    }
    if !registered && !behind {
        let message = "this hotkey is not registered, so it takes no part in rounds. Run \
                       `ganglion register`, unless `ganglion join` is doing that, the node is a standby, \
                       or this is the wrong hotkey";
        return Some((Cause::NotRegistered, message.into()));
    }
    let is_miner = view.read(|now| {
        now.uid()
            .and_then(|uid| now.state.participant(uid))
            .is_some_and(|participant| participant.role == Role::Miner)
    });
    // A competition's miners need no worker, nor does any node with external weights.
    let is_external = view.read(|now| now.state.hyperparameters().extensions.external_weights);
    if is_external || (is_miner && is_competition(view)) {
        return None;
    }
    worker_problem(view.worker())
}

pub(super) fn is_competition(view: &View) -> bool {
    view.read(|now| now.state.hyperparameters().extensions.competition.is_some())
}
