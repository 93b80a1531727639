//! The node's sandbox for submissions.

use std::time::Duration;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_config::settings::Config;
use ganglion_project::Host;
use ganglion_sandbox::{Limits, Sandbox, Subnet};

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::node::parts";

/// Creates the sandbox described by the settings. It hides the node's keys, data and scorer.
#[must_use]
pub fn sandbox_of(config: &Config) -> Sandbox {
    Sandbox::new(Host::of(config).sandbox)
}

/// Tests the sandbox and the runner at startup and logs any failure, before a submission depends on
/// them.
pub(crate) async fn check_sandbox(sandbox: Sandbox, limits: Limits, mut subnet: Subnet) {
    // Allow at least 30 s, because the machine is busy while the node starts.
    let limits = Limits { time: limits.time.max(Duration::from_secs(30)), ..limits };
    subnet.load_time = subnet.load_time.max(Some(limits.time));
    if let Err(fault) = Box::pin(sandbox.check(&limits, &subnet)).await {
        tracing::error!(target: LOG, %fault, hint = fault.hint(), "this node cannot run submissions");
    }
}
