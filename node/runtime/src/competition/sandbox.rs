//! The node's sandbox for submissions.

use std::time::Duration;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_config::settings::Config;
use ganglion_package::Host;
use ganglion_sandbox::{Limits, MachineFault, Sandbox, Subnet};

use crate::status::notices::Level;
use crate::status::view::View;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::node::parts";

/// Why a validator does not host the leader of a competition with a GPU.
pub const SHARED_CARD: &str = "a validator's card cannot also host the leader, which would take it from \
    the other entries. Set host_leader on a node with another card instead";

/// The notice of a card that is missing or has failed.
pub(crate) const GPU_NOTICE: &str = "gpu_failed";

/// Sets or clears [`GPU_NOTICE`]. `effect` is what the fault keeps this node from doing.
pub(crate) fn note_gpu(view: &View, effect: &str, fault: Option<&MachineFault>) {
    let text = |fault: &MachineFault| format!("{effect}, because {fault}. {}", fault.hint());
    view.notices().update(GPU_NOTICE, fault.map(|fault| (Level::Problem, text(fault))));
}

/// Creates the sandbox described by the settings. It hides the node's keys, data and scorer.
#[must_use]
pub fn sandbox_of(config: &Config) -> Sandbox {
    Sandbox::new(Host::of(config).sandbox)
}

/// Allows a test at least 30 s, because the machine is busy while the node starts.
pub(crate) fn patient(limits: Limits, mut subnet: Subnet) -> (Limits, Subnet) {
    let limits = Limits { time: limits.time.max(Duration::from_secs(30)), ..limits };
    subnet.load_time = subnet.load_time.max(Some(limits.time));
    (limits, subnet)
}

/// Tests the sandbox and the runner at startup and logs any failure, before a submission depends on
/// them. With a GPU, validators and hosts do so themselves, since they must claim the card for it.
pub(crate) async fn check_sandbox(sandbox: Sandbox, limits: Limits, subnet: Subnet) {
    if limits.has_gpu() {
        return;
    }
    let (limits, subnet) = patient(limits, subnet);
    if let Err(fault) = Box::pin(sandbox.check(&limits, &subnet)).await {
        tracing::error!(target: LOG, %fault, hint = fault.hint(), "this node cannot run submissions");
    }
}
