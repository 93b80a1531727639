//! The flags with which a command unlocks keys.

use std::path::PathBuf;

use clap::Args;
use ganglion_config::keys::{PasswordSource, Prompt};

/// Flags for the password of an existing key.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct PasswordArgs {
    /// File with the password in its first line, also `GANGLION_PASSWORD_FILE`
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
}

impl PasswordArgs {
    /// Creates the equivalent of `--password-file FILE`.
    pub(crate) const fn of_file(file: PathBuf) -> Self {
        Self { password_file: Some(file) }
    }

    /// Returns the password source: the flag, else the environment, else a prompt.
    pub(crate) fn source(&self) -> PasswordSource {
        let file = self.password_file.clone();
        let file = file.or_else(|| crate::cli::paths::variable("GANGLION_PASSWORD_FILE"));
        file.map_or(PasswordSource::Ask(Prompt::OnTerminal), PasswordSource::File)
    }
}
