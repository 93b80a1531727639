//! `ganglion completions`: generates shell completion scripts.

use clap::CommandFactory as _;
use clap_complete::Shell;
use ganglion_base::exit::Failure;
use serde::Serialize;

use crate::cli::{Cli, Global, output};

/// Print a completion script for a shell.
#[derive(Debug, clap::Args)]
#[command(after_help = "Example:\n  ganglion completions bash > \
                        ~/.local/share/bash-completion/completions/ganglion")]
pub(crate) struct CompletionsArgs {
    /// The shell
    shell: Shell,
}

#[derive(Serialize)]
struct Report<'a> {
    shell: String,
    script: &'a str,
}

pub(crate) fn run(global: &Global, args: &CompletionsArgs) -> Result<(), Failure> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), "ganglion", &mut script);
    let script = String::from_utf8_lossy(&script);
    if global.json {
        let report = Report { shell: args.shell.to_string(), script: &script };
        return output::print_json(&output::tagged("ganglion/completions/1", report));
    }
    output::print(&script)
}
