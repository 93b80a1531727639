//! Errors that prevent a testnet from starting.

use std::io;

use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::exit::Failure;
use ganglion_base::files::{FileError, shell_word};
use ganglion_base::text::counted;
use ganglion_base::units;
use ganglion_sandbox::MachineFault;
use ganglion_worker::WorkerError;

use crate::MissingSubmission;
use crate::layout::Layout;
use crate::setup::{SetupError, State};
use crate::spec::SpecError;

/// An error that prevents a testnet from starting.
#[derive(Debug, thiserror::Error)]
pub enum UpError {
    /// The keys, the manifest or the directories could not be set up.
    #[error(transparent)]
    Setup(#[from] SetupError),
    /// The testnet file is invalid or incomplete.
    #[error(transparent)]
    Spec(#[from] SpecError),
    /// A testnet is already running in the directory.
    #[error("a testnet is already running in {dir}: {what}")]
    Running {
        /// The directory.
        dir: String,
        /// A description of the running testnet's process and nodes.
        what: String,
    },
    /// The directory contains files that do not belong to a testnet.
    #[error("{dir} is not empty and is not a testnet directory")]
    Foreign {
        /// The directory.
        dir: String,
    },
    /// A miner's model failed during the accuracy measurement.
    #[error("the miner worker {name} failed: {reason}")]
    Model {
        /// The model's name.
        name: String,
        /// The worker's error.
        reason: WorkerError,
    },
    /// A worker failed to start.
    #[error("the worker of {node} (`{command}`) failed to start: {reason}")]
    Worker {
        /// The first node with this worker.
        node: String,
        /// The worker's command, as written in the testnet file.
        command: String,
        /// The error, with the worker's last log line.
        reason: String,
    },
    /// A `[[service]]` did not become ready.
    #[error("the service {name} failed to start: {reason}")]
    Service {
        /// The service's name.
        name: String,
        /// The error, with the service's last log lines.
        reason: String,
    },
    /// A run of a fixed length was stopped before its nodes started.
    #[error("{0} before the nodes were started")]
    Interrupted(&'static str),
    /// A node exited before genesis.
    #[error("{name} exited while the testnet was starting: {how}{log}")]
    Ended {
        /// The node's name.
        name: String,
        /// The exit status.
        how: String,
        /// The last lines of the node's log.
        log: String,
    },
    /// A bootnode's API did not respond in time.
    #[error("{name} did not respond within {seconds} s")]
    Silent {
        /// The bootnode's name.
        name: String,
        /// The timeout, in seconds.
        seconds: u64,
    },
    /// An operating system call or a helper program failed.
    #[error("cannot {what}: {source}")]
    System {
        /// The action that failed.
        what: String,
        /// The underlying error.
        source: io::Error,
    },
}

/// An error with its own code, carried as the source of an [`UpError::System`].
#[derive(Debug, thiserror::Error)]
#[error("{reason}")]
struct CodedError {
    code: Code,
    reason: String,
    hint: Option<String>,
}

pub(crate) fn coded_error(what: String, code: Code, reason: String) -> UpError {
    UpError::System { what, source: io::Error::other(CodedError { code, reason, hint: None }) }
}

pub(super) fn missing_error(missing: MissingSubmission) -> UpError {
    let MissingSubmission { action, error, hint } = missing;
    let error =
        CodedError { code: Code::TESTNET_SYSTEM, reason: error.to_string(), hint: Some(hint) };
    UpError::System { what: action, source: io::Error::other(error) }
}

pub(super) fn project_error(failure: &Failure) -> UpError {
    let first = failure.diagnostics().first();
    let error = CodedError {
        code: first.map_or(Code::PACKAGE_CONTENT, |it| it.code),
        reason: first.map_or_default(|it| it.sentence.clone()),
        hint: first.map(|it| it.cure.clone()),
    };
    UpError::System { what: "start the project".into(), source: io::Error::other(error) }
}

impl From<FileError> for UpError {
    fn from(error: FileError) -> Self {
        Self::Setup(error.into())
    }
}

impl Diagnose for UpError {
    fn code(&self) -> Code {
        match self {
            Self::Setup(error) => error.code(),
            Self::Spec(error) => error.code(),
            Self::Worker { .. } => Code::TESTNET_WORKER,
            Self::Service { .. } => Code::TESTNET_SERVICE,
            Self::Interrupted(_) => Code::TESTNET_FAILED,
            Self::Running { .. } => Code::TESTNET_RUNNING,
            Self::Foreign { .. } => Code::TESTNET_FOREIGN,
            Self::Model { .. } => Code::TESTNET_MODEL,
            Self::Ended { .. } => Code::TESTNET_NODE_ENDED,
            Self::Silent { .. } => Code::TESTNET_NODE_SILENT,
            Self::System { source, .. } => {
                let fault = source.get_ref().and_then(|inner| inner.downcast_ref::<MachineFault>());
                let coded = source.get_ref().and_then(|inner| inner.downcast_ref::<CodedError>());
                let code = fault.map(MachineFault::code).or(coded.map(|fault| fault.code));
                code.unwrap_or(Code::TESTNET_SYSTEM)
            }
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Setup(error) => error.fault(),
            Self::Spec(error) => error.fault(),
            Self::System { .. } if self.code() == Code::TESTNET_SCRIPT => Fault::Input,
            Self::Running { .. } | Self::System { .. } => Fault::Environment,
            Self::Foreign { .. }
            | Self::Model { .. }
            | Self::Worker { .. }
            | Self::Service { .. } => Fault::Input,
            Self::Ended { .. } | Self::Silent { .. } | Self::Interrupted(_) => Fault::Check,
        }
    }

    fn hint(&self) -> String {
        if let Self::System { source, .. } = self
            && let Some(CodedError { hint: Some(hint), .. }) =
                source.get_ref().and_then(|inner| inner.downcast_ref())
        {
            return hint.clone();
        }
        match self {
            Self::Setup(error) => error.hint(),
            Self::Spec(error) => error.hint(),
            Self::Worker { reason, .. } => ganglion_play::start_hint(reason).into(),
            Self::Interrupted(_) => "Run the command again.".into(),
            Self::Running { dir, .. } => {
                let dir = shell_word(dir);
                format!(
                    "Inspect it with `ganglion testnet status --dir {dir}`, stop it with \
                     Ctrl-C in its terminal or with `ganglion testnet down --dir {dir}`, or \
                     start another with --dir."
                )
            }
            Self::Foreign { .. } | Self::System { .. } | Self::Service { .. } => {
                self.code().hint().into()
            }
            Self::Model { name, .. } => {
                format!("Test the worker on its own: `ganglion worker check -- {name}`.")
            }
            Self::Ended { name, .. } | Self::Silent { name, .. } => {
                format!("Read its log: `ganglion testnet logs {name} --lines 1000`.")
            }
        }
    }

    fn diagnostics(&self) -> Vec<Diagnostic> {
        match self {
            Self::Setup(error) => error.diagnostics(),
            _ => vec![self.diagnostic()],
        }
    }
}

/// Builds the error that describes the testnet already running in the directory.
///
/// # Errors
/// If its state file cannot be read.
pub(super) fn running(layout: &Layout) -> Result<UpError, UpError> {
    let dir = layout.dir().display().to_string();
    let what = match State::read(layout)? {
        Some(state) if !state.nodes.is_empty() => {
            let runs = state.nodes.iter().filter(|node| node.pid.is_some());
            let names: Vec<&str> = runs.map(|node| node.name.as_str()).collect();
            format!(
                "process {}, since {}, with {}: {}",
                state.pid,
                units::show_time(state.started_ms),
                counted(names.len(), "node"),
                names.join(", ")
            )
        }
        _ => "it is being set up".into(),
    };
    Ok(UpError::Running { dir, what })
}
