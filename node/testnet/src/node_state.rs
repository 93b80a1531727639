//! What a node is doing, as the status table shows it.

use ganglion_api::states::{Phase, WorkerStatus};

use crate::observe::{Life, NodeView};
use crate::problems::NEURON_EXITED;

/// What a node is doing, as the status table shows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeState {
    /// The process runs, and nothing is known to be wrong.
    Running,
    /// The process was stopped on request.
    Stopped,
    /// The process exited on its own.
    Ended,
    /// An event has frozen the process.
    Paused,
    /// The node is not part of genesis, and has not been started yet.
    JoinsLater,
    /// The process runs, but its API does not respond.
    Starting,
    Halted,
    NeuronEnded,
    WorkerFailing,
    WorkerLoading,
    CatchingUp,
    /// An event has cut the node off from its peers.
    Isolated,
    /// An event limits the node's bandwidth, or delays its messages.
    Slowed,
}

impl NodeState {
    /// Returns the state that a node's view shows. A view does not know of network faults, so the
    /// result is never [`Self::Isolated`] or [`Self::Slowed`].
    pub(crate) fn of(node: &NodeView) -> Self {
        let has_exited = node.problems.iter().any(|problem| problem.cause == NEURON_EXITED);
        match (&node.life, &node.status) {
            (Life::Ended { .. }, _) => Self::Ended,
            (Life::Stopped, _) if node.starts == 0 && !node.record.from_genesis => Self::JoinsLater,
            (Life::Stopped, _) => Self::Stopped,
            (Life::Running, _) if node.is_paused => Self::Paused,
            (Life::Running, None) => Self::Starting,
            (Life::Running, Some(status)) if status.halted.is_some() => Self::Halted,
            (Life::Running, _) if has_exited => Self::NeuronEnded,
            (Life::Running, Some(status)) if status.worker == WorkerStatus::Failing => {
                Self::WorkerFailing
            }
            (Life::Running, Some(status)) if status.worker == WorkerStatus::Starting => {
                Self::WorkerLoading
            }
            (Life::Running, Some(status)) if status.phase == Phase::CatchingUp => Self::CatchingUp,
            (Life::Running, Some(_)) => Self::Running,
        }
    }

    /// Returns the state in a word or two.
    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Stopped => "stopped",
            Self::Ended => "ENDED",
            Self::Paused => "paused",
            Self::JoinsLater => "joins later",
            Self::Starting => "starting",
            Self::Halted => "HALTED",
            Self::NeuronEnded => "neuron ENDED",
            Self::WorkerFailing => "worker failing",
            Self::WorkerLoading => "loading",
            Self::CatchingUp => "catching up",
            Self::Isolated => "isolated",
            Self::Slowed => "slowed",
        }
    }
}
