//! Diagnostics for user-facing errors: each has a stable code, a fault category and a hint.

pub mod code;
pub mod page;
mod table;
#[cfg(test)]
mod tests;

pub use code::Code;

/// The category of an error's cause, which determines the process exit code; see [`crate::exit`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// A check or verification failed.
    Check,
    /// A certified result cannot be reproduced on this machine.
    Divergence,
    /// The user's input is invalid.
    Input,
    /// The environment prevents the operation: a port in use, a lock, permissions or disk space.
    Environment,
}

/// An error as shown to the user: a code, a message and a hint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The error code.
    pub code: Code,
    /// The error message.
    pub sentence: String,
    /// A hint on how to fix the error.
    pub cure: String,
}

impl Diagnostic {
    /// Creates a diagnostic with the code's default hint.
    #[must_use]
    pub fn new(code: Code, sentence: impl Into<String>) -> Self {
        Self { code, sentence: sentence.into(), cure: code.hint().into() }
    }

    /// Replaces the hint with a more specific one.
    #[must_use]
    pub fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { cure: hint.into(), ..self }
    }
}

/// A user-facing error with a code, a fault category and a hint.
///
/// # Examples
///
/// ```
/// use ganglion_base::diagnostics::{Code, Diagnose, Fault};
/// use ganglion_base::exit::{Exit, Failure};
///
/// #[derive(Debug, thiserror::Error)]
/// #[error("no dataset was given")]
/// struct NoDataset;
///
/// impl Diagnose for NoDataset {
///     fn code(&self) -> Code {
///         Code::USAGE
///     }
///     fn fault(&self) -> Fault {
///         Fault::Input
///     }
/// }
///
/// let failure = Failure::from(NoDataset);
/// assert_eq!(failure.exit(), Exit::Input);
/// assert!(failure.render().starts_with("error[usage]: no dataset was given"));
/// ```
pub trait Diagnose: std::error::Error {
    /// Returns the error code.
    fn code(&self) -> Code;

    /// Returns the category of the cause, which determines the exit code.
    fn fault(&self) -> Fault;

    /// Returns how to fix the error: an imperative sentence, ideally with the exact command.
    fn hint(&self) -> String {
        self.code().hint().into()
    }

    /// Returns this error's code, message and hint.
    fn diagnostic(&self) -> Diagnostic {
        Diagnostic::new(self.code(), self.to_string()).with_hint(self.hint())
    }

    /// Returns one diagnostic per problem. Only errors that collect several problems override this.
    fn diagnostics(&self) -> Vec<Diagnostic> {
        vec![self.diagnostic()]
    }
}

/// The documented prefix of each warning that `ganglion subtensor` prints. The testnet uses it to
/// find warnings in an endpoint's log.
pub const SUBTENSOR_WARNING_PREFIX: &str = "subtensor: warning: ";
