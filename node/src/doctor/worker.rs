//! Checks that the configured worker exists, starts and is healthy.

use std::path::Path;
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_config::intended_track;
use ganglion_config::settings::Worker;
use ganglion_package::{Host, worker_spec};
use ganglion_runtime::rounds::report::track_setups;
use ganglion_runtime::rounds::workers::server_options;
use ganglion_worker::{Launch, Program, Role, WorkerHandle, WorkerState};
use tokio::time::timeout;

use super::package::{PACKAGE_REMEDY, lacks_package_worker};
use super::{Report, Target};
use crate::models;

/// Longest wait for a worker to load; a node waits longer.
const WORKER_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) async fn check(target: &Target, report: &mut Report) {
    let task = &target.manifest.task;
    if let Some(role) = target.config.package_worker() {
        let role = role.name();
        let note = format!(
            "the package's {role}, which only the node starts: see `ganglion package show`"
        );
        return report.note("worker", note);
    }

    let pack = models::pack_of(&task.task_type, Some(&task.scorer));
    let is_validator = genesis_role(target) == Some(ganglion_types::Role::Validator);
    if let Some(server) = server_options(&target.config.serving) {
        let command =
            server.command(&std::env::current_exe().unwrap_or_default(), &task.scorer, &[]);
        program(target, &command, report).await;
        if !is_validator && pack.is_some_and(models::Pack::has_probes) {
            let note = "`ganglion worker self-test` checks that this server would earn as a miner";
            report.note("worker", note);
        }
        return;
    }

    match &target.config.worker {
        Worker::Auto if target.manifest.hyperparameters.extensions.external_weights => {
            report.good("worker", "none is needed: validators' own programs set the weights");
        }
        Worker::Auto if is_validator && pack.is_some_and(models::Pack::needs_reference) => report.error_with_hint(
            Code::MODEL_SERVER,
            format!("the scorer {} needs a reference model", task.scorer),
            "Set worker_url to a server that runs the subnet's model.",
        ),
        Worker::Auto => match models::builtin(&task.scorer) {
            Ok(_) => report.good("worker", format!("{}, if the node is a validator", task.scorer)),
            Err(_) if needs_worker(target) && lacks_package_worker(&target.config, &target.manifest) => {
                let message = "this node has no worker, but the subnet has a package";
                report.warning_with_hint(Code::WORKER_UNKNOWN, message, PACKAGE_REMEDY);
            }
            Err(_) if genesis_role(target).is_none() => {
                report.note("worker", "none: set worker_command before this node mines or validates");
            }
            Err(error) => report.warning_with_hint(
                Code::WORKER_UNKNOWN,
                format!("the manifest's scorer: {error}"),
                "A newer release may include this scorer; otherwise set worker_command to a program that scores these tasks.",
            ),
        },
        Worker::Builtin(name) => match models::builtin(name) {
            Err(error) => report.failed(Code::WORKER_UNKNOWN, &error),
            Ok(found) if found.task != task.task_type => report.error(
                Code::WORKER_TASK,
                format!(
                    "{name} handles tasks of type {}, but the subnet uses {}",
                    found.task, task.task_type
                ),
            ),
            Ok(_) => report.good("worker", format!("{name}, built in")),
        },
        Worker::Command(command) => program(target, command, report).await,
    }
}

/// A scorer may need its test set to start. It draws no task here, so it needs no key.
fn launch(target: &Target, command: &[String]) -> Launch {
    let mut program = Program::new(command.to_vec());
    program.data = Host::of(&target.config).data_without_key();
    Launch::Run(program.into())
}

async fn program(target: &Target, command: &[String], report: &mut Report) {
    let Some(word) = command.first() else { return };
    match find(word) {
        Lookup::Executable => {}
        Lookup::Missing => {
            return report.error(Code::WORKER_MISSING, format!("worker program {word} not found"));
        }
        Lookup::NotExecutable => {
            return report.error_with_hint(
                Code::WORKER_NOT_EXECUTABLE,
                format!("worker program {word} is not executable"),
                format!("Run: chmod +x {}", ganglion_base::files::shell_word(word)),
            );
        }
    }
    let role = match expected_role(target) {
        Some(ganglion_types::Role::Validator) => Role::Validator,
        _ => Role::Miner,
    };
    let subnet = target.manifest.subnet_id().to_hex();
    let mut spec = worker_spec(command.to_vec(), role, &subnet, &target.manifest.task);
    spec.hotkey = target.hotkey().map(|hotkey| hotkey.to_string());
    spec.limits.hello = target.config.worker_startup_timeout;

    let genesis = &target.manifest.extensions.tracks;
    let own = intended_track(&target.config.data_dir).and_then(|name| genesis.tracks.id_of(&name));
    let own = own.or_else(|| genesis.miners.get(&target.hotkey()?).copied());
    let mut tracks = track_setups(&genesis.tracks, target.manifest.task.params.as_ref(), role, own);
    tracks.truncate(1);

    let handle = WorkerHandle::spawn_tracks(spec, Some(launch(target, command)), &tracks);
    let mut state = handle.state();
    let settled = state.wait_for(|state| *state != WorkerState::Starting);
    let settled = timeout(WORKER_TIMEOUT, settled).await;
    let reason = match settled {
        Ok(Ok(state)) => match &*state {
            WorkerState::Ready(info) => {
                let on = handle.track().map_or_default(|name| format!(" on track {name}"));
                let name = format!("{} {}", info.name, info.version);
                report.good("worker", format!("{} answers{on}", name.trim_end()));
                None
            }
            WorkerState::BackOff { reason, .. } => Some(reason.clone()),
            WorkerState::Starting | WorkerState::Stopped => Some("it is stopped".into()),
        },
        Ok(Err(_)) => Some("it does not respond".into()),
        Err(_) => {
            let waited = WORKER_TIMEOUT.as_secs();
            report.warning_with_hint(
                Code::WORKER_SILENT,
                format!("the worker is still loading after {waited} s"),
                "Start the node and watch `ganglion status`; it waits up to worker_startup_timeout for the worker.",
            );
            None
        }
    };
    health(&handle, report).await;
    handle.stop().await;
    if let Some(reason) = reason {
        if target.config.serving.worker_url.is_some() {
            return report
                .error(Code::MODEL_SERVER, format!("the worker failed to start: {reason}"));
        }
        report.error_with_hint(
            Code::WORKER_SILENT,
            format!("the worker failed to start: {reason}"),
            "Run the worker command manually to see its output, or test it with \
             `ganglion worker check -- COMMAND`. The protocol is in docs/spec/worker.md.",
        );
    }
}

async fn health(handle: &WorkerHandle, report: &mut Report) {
    let is_ready = matches!(*handle.state().borrow(), WorkerState::Ready(_));
    if is_ready && let Some(health) = handle.health().await.ok().filter(|health| !health.ok) {
        let detail = health.message.map_or_default(|text| format!(": {text:.300}"));
        report.warning_with_hint(
            Code::WORKER_FAILED,
            format!("the worker's health check fails{}", ganglion_base::text::line(&detail)),
            "Run the worker's command and read its output, unless it is still loading its model.",
        );
    }
}

pub(super) fn genesis_role(target: &Target) -> Option<ganglion_types::Role> {
    let mut participants = target.manifest.participants.iter();
    participants
        .find(|participant| Some(participant.hotkey) == target.hotkey())
        .map(|participant| participant.role)
}

/// Returns the role at genesis, or else the one in which the node has joined or stands by.
fn expected_role(target: &Target) -> Option<ganglion_types::Role> {
    genesis_role(target).or(ganglion_config::intended_role::read(&target.config.data_dir))
}

fn needs_worker(target: &Target) -> bool {
    let role = expected_role(target);
    let has_rounds = target.manifest.hyperparameters.extensions.has_live_rounds();
    role.is_some_and(|role| has_rounds || role == ganglion_types::Role::Validator)
}

enum Lookup {
    Executable,
    Missing,
    NotExecutable,
}

/// Looks up a program by path or on `PATH`.
fn find(word: &str) -> Lookup {
    if word.contains('/') {
        return check_executable(Path::new(word));
    }
    let path =
        ganglion_worker::search_path().or_else(|| std::env::var_os("PATH")).unwrap_or_default();
    let mut found = Lookup::Missing;
    for dir in std::env::split_paths(&path) {
        match check_executable(&dir.join(word)) {
            Lookup::Executable => return Lookup::Executable,
            Lookup::NotExecutable => found = Lookup::NotExecutable,
            Lookup::Missing => {}
        }
    }
    found
}

fn check_executable(path: &Path) -> Lookup {
    let Ok(meta) = path.metadata() else { return Lookup::Missing };
    if !meta.is_file() {
        return Lookup::Missing;
    }
    if std::os::unix::fs::MetadataExt::mode(&meta) & 0o111 == 0 {
        return Lookup::NotExecutable;
    }
    Lookup::Executable
}
