//! Errors that prevent a node from starting or make it stop, with their codes and hints.

use std::io;
use std::net::SocketAddr;

use ganglion_api::TokenError;
use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_p2p as p2p;
use ganglion_packs as models;
use ganglion_persist::restart::RestartError;
use ganglion_persist::snapshots::join::JoinError;
use ganglion_storage::{OpenError, StoreError};

use crate::codes::store::{of_opening, of_the_store};

/// Why a node could not start, or stopped by itself.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The data directory cannot be used.
    #[error("{0}")]
    Open(#[from] OpenError),
    /// The store failed.
    #[error("{0}")]
    Store(#[from] StoreError),
    /// The node cannot restart from its stored state.
    #[error("{0}")]
    Restart(#[from] RestartError),
    /// Joining from a snapshot failed.
    #[error("{0}")]
    Join(#[from] JoinError),
    /// The slashing-protection data was exported, so the key may be signing on another machine.
    #[error(
        "cannot start: this node's slashing-protection data was exported, so its key may be signing elsewhere"
    )]
    Retired,
    /// The network did not start.
    #[error("{0}")]
    Network(#[from] p2p::StartError),
    /// The API cannot listen on its address.
    #[error("the API cannot listen at {address}: {source}")]
    Api {
        /// The configured address.
        address: SocketAddr,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// The API token cannot be read or created.
    #[error("{0}")]
    Token(#[from] TokenError),
    /// The settings or the manifest name a built-in worker that does not exist.
    #[error("{0}")]
    Worker(#[from] models::UnknownBuiltin),
    /// A setting refers to a file, URL or address that cannot be used.
    #[error("{setting} cannot be used: {reason}")]
    Setting {
        /// The setting's name.
        setting: &'static str,
        /// The reason why its value cannot be used.
        reason: String,
    },
    /// A basic operating system call failed, such as starting a thread.
    #[error("{what}: {source}")]
    System {
        /// A description of the operation that failed.
        what: &'static str,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// This node's result for an epoch differs from the certified result.
    #[error("{0}")]
    CannotReproduce(String),
    /// The participant halted because continuing would be unsafe.
    #[error("{0}")]
    Stopped(String),
    /// A task that should run as long as the node ended unexpectedly.
    #[error("the {task} ended: {reason}")]
    Ended {
        /// The task's name.
        task: &'static str,
        /// The reason why the task ended.
        reason: String,
    },
}

impl Diagnose for NodeError {
    fn code(&self) -> Code {
        match self {
            Self::Open(error) => of_opening(error),
            Self::Store(error) | Self::Restart(RestartError::Store(error)) => of_the_store(error),
            Self::Restart(RestartError::NoSnapshot) => Code::NO_SNAPSHOT,
            Self::CannotReproduce(_) | Self::Restart(RestartError::Diverged { .. }) => {
                Code::CANNOT_REPRODUCE
            }
            Self::Restart(_) => Code::RESTART_FAILED,
            Self::Join(_) => Code::JOIN_FAILED,
            Self::Retired => Code::RETIRED,
            Self::Network(p2p::StartError::PortTaken { .. }) => Code::PORT_TAKEN,
            Self::Network(_) => Code::NETWORK_START,
            Self::Api { .. } => Code::API_PORT,
            Self::Token(error) => error.code(),
            Self::Worker(worker) => worker.code(),
            Self::Setting { .. } => Code::SETTINGS,
            Self::System { .. } => Code::SYSTEM_REFUSED,
            Self::Stopped(_) => Code::DRIVER_STOPPED,
            Self::Ended { .. } => Code::TASK_ENDED,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Worker(_) => Fault::Input,
            Self::Token(error) => error.fault(),
            Self::Restart(RestartError::Diverged { .. }) | Self::CannotReproduce(_) => {
                Fault::Divergence
            }
            Self::Stopped(_) | Self::Ended { .. } => Fault::Check,
            _ => Fault::Environment,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::Token(error) => error.hint(),
            Self::Setting { setting, .. } => format!("Check {setting} and its files; `ganglion config show` prints the settings."),
            Self::Open(OpenError::NoCopy { .. }) if self.code() != Code::DISK_FAILING => {
                "Set TMPDIR to a directory with enough free space for the copy, then run the command again.".into()
            }
            _ => self.code().hint().into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn each_disk_failure_has_the_code_whose_hint_applies() {
        let io = |code| StoreError::Io {
            path: "/d/watermark".into(),
            source: io::Error::from_raw_os_error(code),
        };
        let database = |full| StoreError::Database { reason: "write failed".into(), full };
        for (error, code) in [
            (io(5), Code::DISK_FAILING),
            (io(28), Code::NO_ROOM),
            (io(30), Code::NO_ROOM),
            (io(13), Code::SYSTEM_REFUSED),
            (database(false), Code::DISK_FAILING),
            (database(true), Code::NO_ROOM),
            (StoreError::Poisoned { first: "fdatasync".into(), full: false }, Code::DISK_FAILING),
        ] {
            let error = NodeError::from(error);
            assert_eq!(error.code(), code, "{error}");
            assert_matches!(error.fault(), Fault::Environment, "{error}");
        }
        let source = io::Error::from_raw_os_error(28);
        let open = OpenError::Io { path: "/d/state".into(), source };
        assert_eq!(NodeError::from(open).code(), Code::NO_ROOM);
    }
}
