//! Tests the sandbox in which a competition's submissions run.

use ganglion_api::{Client, reachable};
use ganglion_base::diagnostics::Diagnose as _;
use ganglion_base::units::show_bytes;
use ganglion_config::intended_role;
use ganglion_config::settings::Config;
use ganglion_package::{limits_of, subnet_of};
use ganglion_runtime::competition::sandbox::{SHARED_CARD, sandbox_of};
use ganglion_runtime::rounds::jobs::decide_loading;
use ganglion_sandbox::{Limits, MachineFault, check_bubblewrap};
use ganglion_types::package::PackageId;
use ganglion_types::{Competition, Manifest, Role};

use super::{Report, Target, worker};
use crate::cli::steps::subnet::current::Current;

/// What a validator of a competition with a GPU is told before it has any stake.
pub(crate) const DRIVER_WARNING: &str = "Warning: entries will reach the GPU's driver, and a bug in that \
    could give them this machine's keys. Keep your coldkey on another machine; see docs/guides/gpu.md.";

fn leaves_runner_to_node(config: &Config, manifest: &Manifest) -> bool {
    let has_package = manifest.task.params.as_ref().and_then(PackageId::of).is_some();
    let settings = config.competition();
    config.package_worker().is_some()
        || ganglion_admin::owner::is_of_another_user(&config.data_dir)
        || (has_package && config.values.host_leader && settings.runner_command.is_empty())
}

/// Starts the runner in the sandbox without a submission. If only the node may start the runner, as
/// for a package, tests just the sandbox.
pub(crate) async fn test(
    config: &Config,
    manifest: &Manifest,
    limits: &Limits,
) -> Result<(), MachineFault> {
    let rules = manifest.hyperparameters.extensions.competition.unwrap_or(Competition::DEFAULT);
    if !leaves_runner_to_node(config, manifest) {
        let subnet = subnet_of(&manifest.subnet_id().to_hex(), &manifest.task, &rules);
        return Box::pin(sandbox_of(config).check(limits, &subnet)).await;
    }
    if config.competition().sandbox_command.is_empty() {
        Box::pin(check_bubblewrap(limits, rules.cores)).await?;
    }
    sandbox_of(config).test_gpu(limits).await
}

/// Refuses the settings of a validator that would also host the leader on its card.
pub(crate) fn require_own_card(config: &Config, limits: &Limits) -> Result<(), MachineFault> {
    if limits.has_gpu() && config.values.host_leader {
        return Err(MachineFault::Gpu(SHARED_CARD.into()));
    }
    Ok(())
}

/// Returns the manifest with the revisions that a running node knows.
fn in_force(Target { config, manifest, lock_holder, .. }: &Target) -> Manifest {
    let ask = |_| {
        let address = reachable(ganglion_api::announced(&config.data_dir).unwrap_or(config.api));
        Current::in_force(&Client::new(&address.to_string()).ok()?, manifest).ok()?
    };
    lock_holder.and_then(ask).map_or_else(|| manifest.clone(), |now| now.manifest)
}

pub(super) async fn check(target: &Target, report: &mut Report) {
    if target.manifest.hyperparameters.extensions.competition.is_none() {
        return;
    }
    let config = &target.config;
    let manifest = &in_force(target);
    let Some(competition) = &manifest.hyperparameters.extensions.competition else { return };
    let limits = limits_of(competition);
    let settings = config.competition();
    let roles = [
        worker::genesis_role(target),
        intended_role::read(&config.data_dir),
        config.package_worker(),
    ];
    if roles.contains(&Some(Role::Validator)) {
        super::room::check(config, manifest, report);
        if let Err(fault) = require_own_card(config, &limits) {
            return report.failed(fault.code(), &fault);
        }
    } else if limits.has_gpu() && config.values.host_leader && target.lock_holder.is_some() {
        return report
            .note("gpu", "the running node tests the card, and reports a fault as a notice");
    }
    if settings.runner_command.is_empty()
        && !roles.contains(&Some(Role::Validator))
        && !config.values.host_leader
    {
        let note = "no runner: set runner_command before this node validates or hosts the leader";
        return report.note("sandbox", note);
    }

    if let Err(fault) = test(config, manifest, &limits).await {
        return report.failed(fault.code(), &fault);
    }
    if limits.has_gpu() {
        let memory = show_bytes(limits.gpu_memory_bytes);
        report.good("gpu", format!("the card runs a kernel in the sandbox, and has {memory} free"));
    }
    if let Some(warning) = ganglion_sandbox::tcp_warning() {
        report.note("sandbox", warning);
    }

    if competition.keep_loaded {
        let tracks = manifest.extensions.tracks.tracks.active().count().max(1);
        let sizes = vec![competition.max_bytes; tracks * (usize::from(competition.trials) + 1)];
        match decide_loading(&sandbox_of(config), competition, &sizes, 0) {
            Ok(reason) => report.good("loading", reason),
            Err(reason) => {
                report.note("loading", format!("with every trial slot filled, {reason}"))
            }
        }
    }

    match (settings.sandbox_command.is_empty(), leaves_runner_to_node(config, manifest)) {
        (true, false) => report.good("sandbox", "the runner starts in bubblewrap"),
        (true, true) => report.good("sandbox", "bubblewrap works; the node tests the runner"),
        (false, true) => report.note("sandbox", "the node tests the runner once it may run it"),
        (false, false) => report.note(
            "sandbox",
            "the runner starts through sandbox_command, whose isolation is not checked",
        ),
    }
}
