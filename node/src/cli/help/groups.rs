//! Groups the commands in `ganglion --help` by audience, which clap cannot do by itself.

use std::fmt::Write as _;

use clap::Command;

/// Each heading with its commands, in the order that a user needs them.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Found a subnet", &["new", "testnet", "subnet"]),
    (
        "Mine and validate",
        &[
            "join",
            "worker",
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
    ("Build an app", &["chat", "task", "api-key", "gateway", "receipt"]),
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
            "db",
            "backup",
            "restore",
            "recover",
            "snapshot",
            "anchor",
            "completions",
        ],
    ),
];

/// Lists the commands under their headings, each with its description.
pub(crate) fn apply(program: Command) -> Command {
    with_groups(program, |program, names| {
        let literal = program.get_styles().get_literal();
        let mut text = String::new();
        for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            let _ = writeln!(text, "  {literal}{:<11}{literal:#}  {about}", command.get_name());
        }
        text
    })
}

/// Lists only the names of the commands under their headings, for `-h`.
pub(super) fn list_names(program: Command) -> Command {
    const NAMES_PER_LINE: usize = 11;
    with_groups(program, |_, names| {
        let lines: Vec<String> = names.chunks(NAMES_PER_LINE).map(|line| line.join(", ")).collect();
        format!("  {}\n", lines.join(",\n  "))
    })
}

/// Replaces clap's flat list of commands. `list` renders the commands of one group.
fn with_groups(program: Command, list: fn(&Command, &[&str]) -> String) -> Command {
    let header = program.get_styles().get_header();
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (heading, names) in GROUPS {
        let _ = write!(template, "\n{header}{heading}:{header:#}\n{}", list(&program, names));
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
