//! Errors in a testnet file or its flags.

use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::document::{Problems, nearest};
use ganglion_base::files;
use ganglion_packs as models;

use super::Role;

/// An error in a testnet file or its flags.
#[derive(Debug, thiserror::Error)]
pub enum SpecError {
    /// The file cannot be read.
    #[error(transparent)]
    File(#[from] files::FileError),
    /// The file is invalid.
    #[error(transparent)]
    Problems(#[from] Problems),
    /// A flag gives a node count for a role whose nodes the file already lists.
    #[error("{flag} cannot be combined with {file}, which already lists every {}", role.name())]
    Listed {
        /// The flag.
        flag: &'static str,
        /// The role.
        role: Role,
        /// The testnet file.
        file: String,
    },
    /// A node has no worker for the task.
    #[error("{node} has no worker for the task {task:?}")]
    NoWorker {
        /// The node's name.
        node: String,
        /// The node's role.
        role: Role,
        /// The task type.
        task: String,
    },
    /// An assertion refers to an epoch after the end of the run.
    #[error(
        "{file}:{line}: assertion {name:?} needs epoch {needs}, but the run ends at epoch {epochs}"
    )]
    Short {
        /// The testnet file.
        file: String,
        /// The assertion's line number.
        line: usize,
        /// The assertion's name.
        name: String,
        /// The last epoch that the assertion needs.
        needs: u64,
        /// The last epoch of the run.
        epochs: u64,
    },
}

impl Diagnose for SpecError {
    fn code(&self) -> Code {
        match self {
            Self::File(error) => error.code(),
            Self::Problems(error) => error.code(),
            Self::Listed { .. } => Code::TESTNET_FLAGS,
            Self::NoWorker { .. } => Code::TESTNET_NO_WORKER,
            Self::Short { .. } => Code::TESTNET_SHORT,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::File(error) => error.fault(),
            Self::Problems(_)
            | Self::Listed { .. }
            | Self::NoWorker { .. }
            | Self::Short { .. } => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::File(error) => error.hint(),
            Self::Problems(error) => error.hint(),
            Self::Listed { flag, role, .. } => {
                format!("Omit {flag}, or remove every [[node]] that is a {}.", role.name())
            }
            Self::NoWorker { role, task, .. }
                if models::pack_of(task, None).is_some_and(|pack| pack.samples() == 0) =>
            {
                format!(
                    "List every {role} as a [[node]] with role = \"{role}\" and the url of {}, or with a command.",
                    if *role == Role::Validator {
                        "its reference model's server"
                    } else {
                        "its model's server"
                    },
                    role = role.name()
                )
            }
            Self::NoWorker { role, .. } => format!(
                "Built-in workers serve only built-in tasks. List every {role} as a [[node]] with role = \
                 \"{role}\" and a command, such as command = [\"python3\", \"{role}.py\"]; count = 4 \
                 makes four of them.",
                role = role.name()
            ),
            Self::Short { needs, .. } => {
                format!("Pass --epochs {needs}, or change the assertion's epochs.")
            }
        }
    }

    fn diagnostics(&self) -> Vec<Diagnostic> {
        match self {
            Self::Problems(error) => error.diagnostics(),
            _ => vec![self.diagnostic()],
        }
    }
}

/// Returns a hint that suggests the name closest to `wrong`, or lists all names if none is close.
#[must_use]
pub fn did_you_mean<'n>(wrong: &str, names: impl Iterator<Item = &'n str> + Clone) -> String {
    match nearest(wrong, names.clone()) {
        Some(suggestion) => format!("Did you mean {suggestion}?"),
        None => format!("Choose one of {}.", names.collect::<Vec<_>>().join(", ")),
    }
}
