//! Exit codes, and the error type that commands return.

pub use ganglion_base::exit::{Exit, Failure};

use ganglion_base::diagnostics::Code;

/// Builds the error for a failure of the OS random number generator.
pub(super) fn no_randomness(error: getrandom::Error) -> Failure {
    let message = format!("cannot get random bytes from the operating system: {error}");
    Failure::environment(Code::NO_RANDOMNESS, message)
}
