//! What a running node shares with its HTTP server.

use std::sync::Arc;

use ganglion_api::states::WorkerStatus;
use ganglion_api::{ApiToken, AskMiners};
use metrics_exporter_prometheus::PrometheusHandle;

use crate::competition::submissions::Submissions;
use crate::driver::submit::Submit;
use crate::history::shared_reader::SharedReader;
use crate::leaderboard::Reports;
use crate::network::peers::Network;
use crate::package::Packages;
use crate::status::view::View;

/// The parts of a running node that its HTTP server uses.
#[derive(Clone)]
pub struct Context {
    /// The node state published by the driver.
    pub view: View,
    /// Read access to the store.
    pub library: SharedReader,
    /// Submits operations to the driver.
    pub submit: Arc<dyn Submit>,
    /// Sends external tasks to miners.
    pub tasks: Arc<dyn AskMiners>,
    /// Provides peer information and network metrics.
    pub network: Arc<dyn Network>,
    /// Returns the worker's current state.
    pub worker: Arc<dyn Fn() -> WorkerHealth + Send + Sync>,
    /// All metrics of the process.
    pub metrics: PrometheusHandle,
    /// The anchoring service, if enabled.
    pub anchors: Option<crate::anchors::Anchors>,
    /// This node's latest reading of the external registry, if it watches one.
    pub registry: Option<crate::registry_watcher::SharedSeen>,
    /// The bearer token required by routes that change the node's state. `None` disables the check.
    pub token: Option<ApiToken>,
    /// Host names that the server answers to, besides `localhost` and all IP addresses.
    pub hosts: Vec<String>,
    /// The content of submissions, in a competition.
    pub submissions: Option<Submissions>,
    /// The subnet's packages.
    pub packages: Option<Packages>,
    /// The validators' reports for the leaderboard.
    pub reports: Option<Reports>,
}

impl std::fmt::Debug for Context {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Context").field("view", &self.view).finish_non_exhaustive()
    }
}

/// The state of the node's worker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorkerHealth {
    /// The node has no worker, as with an observer or a bootnode.
    None,
    /// The worker has not completed its handshake yet.
    Starting,
    /// The worker accepts requests.
    Ready,
    /// The worker failed, and will be restarted after a backoff.
    Failing {
        /// The reason for the last failure.
        reason: String,
    },
}

impl WorkerHealth {
    /// Returns what the API shows.
    pub const fn status(&self) -> WorkerStatus {
        match self {
            Self::None => WorkerStatus::None,
            Self::Starting => WorkerStatus::Starting,
            Self::Ready => WorkerStatus::Ready,
            Self::Failing { .. } => WorkerStatus::Failing,
        }
    }
}
