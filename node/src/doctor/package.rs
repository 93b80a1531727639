//! Checks whether the node runs the subnet's package, and how its code is confined.

use ganglion_api::package::PackageStatus;
use ganglion_api::states::Confinement;
use ganglion_api::{Client, reachable};
use ganglion_base::diagnostics::Code;
use ganglion_config::settings::{Config, Worker};
use ganglion_package::{AllowList, Host, read_test_data};
use ganglion_types::Manifest;
use ganglion_types::package::PackageId;
use ganglion_worker::Enforcement;

use super::{Report, Target};

pub(crate) const PACKAGE_REMEDY: &str = "Set package_worker to validator or miner to run the subnet's \
    package, and consent with `ganglion package allow`. `ganglion join LINE --validate` or `--mine` does both.";

/// Returns whether the node has no worker at all, although the subnet's package could provide one.
pub(crate) fn lacks_package_worker(config: &Config, manifest: &Manifest) -> bool {
    config.worker == Worker::Auto
        && config.serving.worker_url.is_none()
        && config.package_worker().is_none()
        && manifest.task.params.as_ref().and_then(PackageId::of).is_some()
}

/// Returns how this process would confine a package. Unlike the API status, the result says why
/// confinement is unavailable.
pub(crate) fn enforcement_of(package: &PackageStatus, config: &Config) -> Enforcement {
    let allowed = AllowList::of(config);
    match allowed.enforcement(true) {
        impossible @ Enforcement::None(_) => impossible,
        possible => {
            allowed.enforcement(package.confinement == Some(Confinement::named(possible.name())))
        }
    }
}

pub(super) fn test_data(Target { config, .. }: &Target, report: &mut Report) {
    let host = Host::of(config);
    match read_test_data(&host).map(|data| data?.id()) {
        Ok(Some(id)) => report.good("test-data", format!("readable, with the id {id}")),
        Ok(None) => return,
        Err(error) => return report.error(Code::TEST_DATA, error.to_string()),
    }
    if let Enforcement::None(why) = host.allowed.enforcement(true) {
        let message = format!("the installers of upgrades can read the test data: {why}");
        report.warning_with_hint(Code::TEST_DATA, message, "Read each upgrade before allowing it.");
    }
}

pub(super) fn confinement(Target { config, lock_holder, .. }: &Target, report: &mut Report) {
    if config.package_worker().is_none() {
        return;
    }
    let allowed = AllowList::of(config);
    if let Err(why) = allowed.check() {
        return report.error(Code::SETTINGS, format!("no package can run: {why}"));
    }
    let running = || {
        let address = reachable(lock_holder.and(ganglion_api::announced(&config.data_dir))?);
        Client::new(&address.to_string()).ok()?.package().ok()?.current
    };
    let message = match running()
        .and_then(|package| Some((enforcement_of(&package, config), package.confinement?)))
    {
        Some((here, theirs)) if here.name() == theirs.name() => format!("the package runs {here}"),
        // The results can differ, because a service runs with another user and other limits.
        Some((_, theirs)) => format!("the running node reports: {theirs}"),
        None if allowed.confines_all() => {
            format!("every package runs {}", allowed.enforcement(true))
        }
        None => format!("a package that declares `confined` runs {}", allowed.enforcement(true)),
    };
    report.note("confinement", message);
}
