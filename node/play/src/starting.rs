//! Starts the workers of a local run, and explains why one does not start.

use std::sync::Arc;
use std::time::Duration;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::FileError;
use ganglion_config::keys::KeyPair;
use ganglion_config::paths::command::expand_home;
use ganglion_package::{Progress, worker_spec};
use ganglion_worker::{
    Launch, NO_ANSWER, Program, Role, TrackSetup, WorkerError, WorkerHandle, WorkerInfo,
    WorkerState,
};
use tokio::time::{Instant, interval_at};

use super::plan::Plan;
use super::report::Started;

pub(super) const fn name_of(role: Role) -> &'static str {
    match role {
        Role::Validator => ganglion_types::Role::Validator.name(),
        Role::Miner => ganglion_types::Role::Miner.name(),
    }
}

/// Expands a built-in worker's name to its command line. Other input is treated as a command line.
///
/// # Errors
/// If this executable or the user's home cannot be found.
pub fn command_of(words: &[String]) -> Result<Vec<String>, Failure> {
    match words {
        [name] if ganglion_packs::builtin(name).is_ok() => {
            let missing = |source| FileError::Io { verb: "find", path: "ganglion".into(), source };
            Ok(ganglion_packs::builtin_command(&std::env::current_exe().map_err(missing)?, name)?)
        }
        _ => Ok(expand_home(words)?),
    }
}

pub(super) fn hotkey(role: Role) -> String {
    KeyPair::from_seed(&[if role == Role::Miner { 2 } else { 1 }; 32]).hotkey().to_string()
}

/// Returns the hotkey of the miner with this uid. The uid after the last miner's never answers.
pub(super) fn miner_hotkey(uid: u16) -> String {
    let mut seed = [uid.to_le_bytes()[0].wrapping_add(2); 32];
    seed[0] ^= u8::from(uid >= 255);
    KeyPair::from_seed(&seed).hotkey().to_string()
}

pub(super) fn spawn(plan: &Plan, role: Role, program: &Program) -> Result<WorkerHandle, Failure> {
    let real = if role == Role::Validator { plan.hotkey.clone() } else { None };
    spawn_as(plan, role, real.unwrap_or_else(|| hotkey(role)), program)
}

pub(super) fn spawn_as(
    plan: &Plan,
    role: Role,
    hotkey: String,
    program: &Program,
) -> Result<WorkerHandle, Failure> {
    let mut program = program.clone();
    program.command = command_of(&program.command)?;

    let mut spec = worker_spec(program.command.clone(), role, &plan.subnet, &plan.task);
    spec.dir = plan.dir.as_ref().map(|dir| dir.join(name_of(role)).join(&hotkey));
    spec.hotkey = Some(hotkey);
    spec.is_strict = plan.is_strict && role == Role::Validator;
    if let Some(ms) = plan.startup_ms {
        spec.limits.hello = Duration::from_millis(ms);
    }

    let track =
        TrackSetup { name: plan.track.clone(), params: spec.params.clone(), has_own_dir: false };
    Ok(WorkerHandle::spawn_tracks(spec, Some(Launch::Run(Arc::new(program))), &[track]))
}

/// Waits until all workers have started, or one fails.
pub(super) async fn start(
    workers: &[(&str, &WorkerHandle)],
    progress: &mut dyn Progress,
) -> Result<Vec<Started>, Failure> {
    first_start(workers, progress).await.map_err(|(name, reason)| {
        Failure::check(Code::WORKER_SILENT, format!("the {name} failed to start: {reason}"))
            .with_hint(start_hint(&reason))
    })
}

/// Waits for a worker's first start, which its handle gives up on at the start-up timeout.
///
/// # Errors
/// The reason why that start failed.
pub async fn started(worker: &WorkerHandle) -> Result<Arc<WorkerInfo>, String> {
    let mut state = worker.state();
    match state.wait_for(|state| *state != WorkerState::Starting).await.as_deref() {
        Ok(WorkerState::Ready(info)) => Ok(Arc::clone(info)),
        Ok(WorkerState::BackOff { reason, .. }) => Err(reason.clone()),
        Ok(WorkerState::Starting | WorkerState::Stopped) | Err(_) => Err("it is stopped".into()),
    }
}

/// Waits for all workers to start, and shows what they are loading.
///
/// # Errors
/// The name of the first one that fails, and the reason.
pub async fn first_start<'a>(
    workers: &[(&'a str, &WorkerHandle)],
    progress: &mut dyn Progress,
) -> Result<Vec<Started>, (&'a str, String)> {
    let began = Instant::now();
    let mut starts = Vec::new();
    for &(name, handle) in workers {
        starts.push(async move {
            let info = started(handle).await.map_err(|reason| (name, reason))?;
            Ok(Started { info, after: began.elapsed() })
        });
    }

    let mut starts = std::pin::pin!(futures::future::try_join_all(starts));
    let mut tick = interval_at(began + Duration::from_secs(2), Duration::from_millis(500));
    loop {
        tokio::select! {
            started = &mut starts => return started,
            _ = tick.tick() => {}
        }
        let loading = workers.iter().find(|(_, it)| *it.state().borrow() == WorkerState::Starting);
        if let Some((name, handle)) = loading {
            let last = handle.last_line().map_or_default(|line| format!(": {line}"));
            progress.show(&format!("the {name} is loading, {} s{last}", began.elapsed().as_secs()));
        }
    }
}

/// Returns the failure of a local run whose step `what` went wrong.
#[must_use]
pub fn failed(what: &str, error: &WorkerError) -> Failure {
    Failure::check(Code::WORKER_FAILED, format!("{what}: {}", explain(error)))
}

/// Formats an error together with its source, which contains the worker's own message.
pub(super) fn explain(error: &WorkerError) -> String {
    let cause = std::error::Error::source(error).map(|cause| format!(": {cause}"));
    format!("{error}{}", cause.unwrap_or_default())
}

/// The likely cause of a worker's failure to start.
enum StartFailure {
    OldPython,
    CudaAsRoot,
    MissingSdk,
    MissingModule,
    ModelServer,
    Denied,
    MissingVariable,
    MissingFile,
    Timeout,
    Unknown,
}

impl StartFailure {
    /// Classifies a message. [`WorkerState::BackOff`] carries only text, and most
    /// causes are known only from the output of the worker's process.
    fn of(reason: &str) -> Self {
        let mut words = reason.split(|c: char| !c.is_alphanumeric());
        let names_thread = reason.contains("/proc/self/task/") && reason.contains("/comm");
        if reason.contains("ganglion_sdk needs Python") {
            Self::OldPython
        } else if names_thread || reason.contains("Error 304") {
            Self::CudaAsRoot
        } else if reason.contains("No module named 'ganglion_sdk'") {
            Self::MissingSdk
        } else if reason.contains("No module named") {
            Self::MissingModule
        } else if names_variable(reason) {
            Self::MissingVariable
        } else if reason.contains("the server") || words.any(|word| word == "reference") {
            Self::ModelServer
        } else if reason.contains("Permission denied") {
            Self::Denied
        } else if reason.contains("No such file") {
            Self::MissingFile
        } else if reason.contains(&format!("{NO_ANSWER} hello")) {
            Self::Timeout
        } else {
            Self::Unknown
        }
    }
}

/// Returns whether a worker's error is about an environment variable, as Python's and most clients' are.
fn names_variable(reason: &str) -> bool {
    let key = reason.split_once("KeyError: '").and_then(|(_, rest)| rest.split('\'').next());
    let is_variable = |key: &str| key.contains('_') && !key.contains(char::is_lowercase);
    key.is_some_and(is_variable) || reason.contains("environment variable")
}

/// Returns a hint for a worker that failed to start with the message `reason`.
pub fn start_hint(reason: &str) -> &'static str {
    match StartFailure::of(reason) {
        StartFailure::OldPython => {
            "Install a newer Python. With python = \">=3.10\" in ganglion.toml, any python3.N on \
             PATH is found."
        }
        StartFailure::CudaAsRoot => {
            "Run Ganglion as another user than root. CUDA names its threads in /proc, where the \
             child processes of root's confined workers may not write."
        }
        StartFailure::MissingSdk => {
            "Install the package ganglion-sdk for the Python that the command runs, or activate \
             the virtual environment that has it."
        }
        StartFailure::MissingModule => {
            "In a project, add it to `requirements`, and set install = true in testnet.toml. \
             Otherwise, install the missing package for the Python that the command runs, or \
             activate the virtual environment that has it."
        }
        StartFailure::MissingVariable => {
            "Set that variable. A confined worker gets it only if --package-env, or the setting \
             `package_env`, names it."
        }
        StartFailure::Denied => {
            "Check the file's permissions. A confined worker reads only its project and what \
             --package-path names."
        }
        StartFailure::ModelServer => {
            "Check the node's url: start that server first, or let the testnet run it as a \
             [[service]]."
        }
        StartFailure::MissingFile => {
            "Install the program or correct the path. Paths in a testnet file are relative to that \
             file, or else to the working directory."
        }
        StartFailure::Timeout => {
            "Raise worker_startup_timeout if the model needs longer, and flush standard output \
             after each reply."
        }
        StartFailure::Unknown => {
            "Run the command in a terminal to see all of its output; docs/spec/worker.md has the \
             protocol."
        }
    }
}

/// Says what a packaged program may lack, unless the failure has another known cause.
#[must_use]
pub fn with_package_hint(failure: Failure) -> Failure {
    let is_in_code = failure.has_code(Code::WORKER_SILENT) || failure.has_code(Code::WORKER_FAILED);
    let reason = failure.diagnostics().first().map_or("", |first| &first.sentence);
    let hint = match StartFailure::of(reason) {
        _ if !is_in_code => return failure,
        StartFailure::OldPython | StartFailure::CudaAsRoot | StartFailure::MissingVariable => {
            start_hint(reason)
        }
        _ if reason.contains("Connection refused") => {
            "Start the server that it connects to, or correct that address."
        }
        _ if reason.contains("Permission denied") => {
            "A confined package can write only to its worker's `dir`, HOME and TMPDIR. Give it your \
             models with --package-path, and its scorer a private test set with --test-data."
        }
        _ if reason.contains("for /: 'NoneType'") => {
            "If that is `ctx.data`, name its stand-in with `public_data` in ganglion.toml."
        }
        _ => {
            "Correct the code or its params. It has only the files in `include`, and the libraries \
             in `requirements`, of ganglion.toml."
        }
    };
    failure.with_hint(hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_server_is_not_blamed_on_the_packages_files() {
        let failure = Failure::check(Code::WORKER_FAILED, "[Errno 111] Connection refused");
        assert!(with_package_hint(failure).render().contains("Start the server"));
    }

    #[test]
    fn a_python_error_is_not_blamed_on_the_reference_server() {
        assert!(start_hint("URL cannot be a reference: no logprobs").contains("node's url"));
        assert!(start_hint("variable 'x' referenced before assignment").contains("in a terminal"));
    }

    #[test]
    fn a_fault_of_the_host_is_not_blamed_on_the_package() {
        for (reason, hint) in [
            ("ImportError: ganglion_sdk needs Python 3.10 or later", "newer Python"),
            ("Permission denied: '/proc/self/task/7/comm'", "another user than root"),
            ("Permission denied: '/models/a'", "--package-path"),
            ("No module named 'torch'", "`requirements`"),
        ] {
            let failure = with_package_hint(Failure::check(Code::WORKER_SILENT, reason));
            assert!(failure.render().contains(hint), "{reason}");
        }
    }
}
