//! Groups the commands in `ganglion --help` by audience, which clap cannot do by itself.

use std::fmt::Write as _;

use clap::Command;

/// Each heading with its commands, in the order that a user needs them.
const GROUPS: [(&str, &[&str]); 5] = [
    ("Try it", &["testnet", "new", "task", "chat"]),
    (
        "Mine and validate",
        &[
            "join",
            "worker",
            "subnet",
            "package",
            "model",
            "init",
            "run",
            "register",
            "submit",
            "submission",
            "record",
            "set-weights",
            "subtensor",
            "rounds",
            "serve",
            "rotate",
            "link",
            "deregister",
        ],
    ),
    (
        "Wallet",
        &[
            "keys",
            "wallet",
            "transfer",
            "stake",
            "unstake",
            "delegate",
            "undelegate",
            "take",
            "restake",
            "admit",
            "operation",
        ],
    ),
    (
        "Inspect",
        &[
            "status",
            "metagraph",
            "leaderboard",
            "earnings",
            "epoch",
            "seats",
            "weights",
            "peers",
            "registry",
            "verify",
            "receipt",
            "yuma",
        ],
    ),
    (
        "Operate",
        &[
            "service",
            "doctor",
            "explain",
            "config",
            "api-key",
            "gateway",
            "db",
            "recover",
            "snapshot",
            "anchor",
            "completions",
        ],
    ),
];

/// Replaces the flat list of commands in the help of `program`.
pub(crate) fn apply(program: Command) -> Command {
    let (header, literal) = (program.get_styles().get_header(), program.get_styles().get_literal());
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        let _ = writeln!(template, "\n{header}{heading}:{header:#}");
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let _ = writeln!(template, "  {literal}{:<11}{literal:#}  {about}", command.get_name());
        }
    }
    let _ = write!(template, "\n{header}Global options:{header:#}\n{{options}}{{after-help}}");
    program.help_template(template)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::program;

    #[test]
    fn every_visible_command_is_in_exactly_one_group() {
        let program = program();
        let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
        let mut visible: Vec<&str> = visible.map(Command::get_name).collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|group| group.1).copied().collect();
        visible.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(visible, grouped);
    }

    #[test]
    fn the_help_lists_commands_under_their_headings() {
        let help = program().render_help().to_string();
        assert!(help.contains("\nWallet:\n  keys "), "{help}");
        assert!(help.lines().all(|line| line.len() <= 100), "{help}");
    }
}
