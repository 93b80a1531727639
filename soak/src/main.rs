//! The entry point of `ganglion-soak`.

use std::process::ExitCode;

fn main() -> ExitCode {
    ganglion_soak::run()
}
