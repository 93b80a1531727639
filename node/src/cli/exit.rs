//! How a command ends: exit codes, and what is printed on failure.

pub use ganglion_base::exit::{Exit, Failure};

use crate::diagnostics::Code;

/// The failure of a command that the system gives no random bytes.
pub(super) fn no_randomness(error: getrandom::Error) -> Failure {
    let sentence = format!("the operating system gives no random bytes: {error}");
    Failure::environment(Code::NO_RANDOMNESS, sentence)
}
