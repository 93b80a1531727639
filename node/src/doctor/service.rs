//! Checks why a service does not run, and whether a node runs an outdated executable.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use ganglion_admin::service::{Service, of_node};
use ganglion_base::diagnostics::Code;

use super::{Report, Target};

pub(super) fn check(target: &Target, report: &mut Report) {
    let dir = &target.config.data_dir;
    let service = of_node(dir);
    let program = service.as_ref().and_then(Service::program);
    let flag = target.flag();
    let reinstall =
        format!("Run `ganglion service uninstall {flag}`, then `ganglion service install {flag}`.");

    if let Some(program) = &program {
        let shown = program.display();
        if !program.metadata().is_ok_and(|meta| meta.mode() & 0o111 != 0) {
            let text = format!("the service starts {shown}, which is missing or not executable");
            return report.error_with_hint(Code::SERVICE_FAILED, text, reinstall);
        }
        if differs_from_this_program(program) {
            let text =
                format!("the service starts {shown}, which is another build than this command");
            report.warning_with_hint(Code::EXECUTABLE_OLD, text, &reinstall);
        }
    }

    if let Some(pid) = target.lock_holder {
        let running = pid.and_then(|pid| fs::read_link(format!("/proc/{pid}/exe")).ok());
        let is_deleted = running.is_some_and(|path| path.to_string_lossy().ends_with(" (deleted)"));
        // A service's process is hidden, but it wrote the lock when it started.
        if is_deleted
            || program.is_some_and(|path| replaced_at(&path) > modified_at(&dir.join("lock")))
        {
            report.warning(
                Code::EXECUTABLE_OLD,
                "the executable was replaced, and the node still runs the old one",
            );
        }
    } else if let Some(failure) = ganglion_admin::last_run::failure(dir) {
        let text = format!("the service's last start failed: {}", failure.line);
        if service.is_some_and(|service| service.supplies_password())
            && failure.code == Some(Code::WRONG_PASSWORD)
        {
            let hint = format!(
                "Give the service this key's password with `ganglion keys use NAME {flag}`, and start it."
            );
            return report.error_with_hint(Code::SERVICE_FAILED, text, hint);
        }
        report.error(Code::SERVICE_FAILED, text);
    } else if let Some(service) = service {
        match service.failure() {
            Some(why) => {
                report.error(Code::SERVICE_FAILED, format!("the service {service} failed: {why}"))
            }
            None => {
                report.note("stopped", format!("start it with `sudo systemctl start {service}`"))
            }
        }
    }
}

fn differs_from_this_program(program: &Path) -> bool {
    let Ok(own) = std::env::current_exe() else { return false };
    let hash = |path| {
        Some(blake3::Hasher::new().update_reader(fs::File::open(path).ok()?).ok()?.finalize())
    };
    program.canonicalize().is_ok_and(|path| path != own) && hash(program) != hash(&own)
}

/// When the file, or a link in its path, was last replaced. Unlike a new mode or owner, that also
/// modifies its directory.
fn replaced_at(path: &Path) -> Option<(i64, i64)> {
    let links = path.ancestors().filter(|part| part.is_symlink());
    let file = path.canonicalize().ok();
    let time = |part: &Path| {
        let meta = part.symlink_metadata().ok()?;
        Some(modified_at(part.parent()?)?.min((meta.ctime(), meta.ctime_nsec())))
    };
    links.chain(file.as_deref()).filter_map(time).max()
}

fn modified_at(path: &Path) -> Option<(i64, i64)> {
    path.metadata().ok().map(|meta| (meta.mtime(), meta.mtime_nsec()))
}
