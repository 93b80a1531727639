//! `ganglion completions`: generates shell completion scripts.

use clap::CommandFactory as _;
use clap_complete::Shell;
use ganglion_base::exit::Failure;
use serde_json::json;

use crate::cli::{Cli, Global, output};

/// Print a completion script for a shell.
#[derive(Debug, clap::Args)]
#[command(after_help = "Example:\n  ganglion completions bash > \
                        ~/.local/share/bash-completion/completions/ganglion")]
pub(crate) struct CompletionsArgs {
    /// The shell
    shell: Shell,
}

pub(crate) fn run(global: &Global, args: &CompletionsArgs) -> Result<(), Failure> {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut Cli::command(), "ganglion", &mut script);
    let script = String::from_utf8_lossy(&script);
    if global.json {
        let shell = args.shell.to_string();
        return output::print_json(
            &json!({"schema": "ganglion/completions/1", "shell": shell, "script": script}),
        );
    }
    output::print(&script)
}
