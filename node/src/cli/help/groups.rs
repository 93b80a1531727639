//! Groups the commands in `ganglion --help` by audience, which clap cannot do by itself.

use std::fmt::Write as _;

use clap::Command;

/// Each heading with its commands, in the order that a user needs them.
const GROUPS: [(&str, &[&str]); 6] = [
    (
        "Found a subnet",
        &["create", "dev", "testnet", "founder", "launch", "propose", "review", "prize", "subnet"],
    ),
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
            "set-track",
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
            "payee",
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

/// The commands that `-h` describes, in the order that a newcomer needs them.
const COMMON: [&str; 11] = [
    "create", "dev", "testnet", "founder", "launch", "propose", "review", "join", "status",
    "doctor", "explain",
];

/// Lists the commands under their headings, each with its description.
pub(crate) fn apply(program: Command) -> Command {
    let sections = GROUPS.map(|(heading, names)| (heading, describe(&program, names)));
    with_sections(program, &sections)
}

/// Describes the common commands and only names the others, by job, for `-h`.
pub(super) fn shorten(program: Command) -> Command {
    const INDENT: usize = 21;
    const WIDTH: usize = 100;
    let mut others = String::new();
    for (heading, names) in GROUPS {
        let mut line = format!("  {heading}");
        for name in names.iter().filter(|name| !COMMON.contains(name)) {
            if line.len() + name.len() + 2 > WIDTH {
                let _ = writeln!(others, "{}", std::mem::take(&mut line));
            }
            line = format!("{line:0$} {name},", INDENT - 1);
        }
        let _ = writeln!(others, "{}", line.trim_end_matches(','));
    }

    let sections = [
        ("Common commands", describe(&program, &COMMON)),
        ("Other commands, described by --help", others),
    ];

    // The exit codes do not fit on the screen.
    let notes = program.get_after_help().map_or_default(ToString::to_string);
    let notes = notes.split("\n\nExit codes").next().unwrap_or_default().to_owned();
    with_sections(program.after_help(notes), &sections)
}

/// Renders a line for each of the named commands.
fn describe(program: &Command, names: &[&str]) -> String {
    let literal = program.get_styles().get_literal();
    let mut text = String::new();
    for command in names.iter().filter_map(|name| program.find_subcommand(name)) {
        let about = command.get_about().map_or_default(ToString::to_string);
        let _ = writeln!(text, "  {literal}{:<11}{literal:#}  {about}", command.get_name());
    }
    text
}

/// Replaces clap's flat list of commands with these headings and their text.
fn with_sections(program: Command, sections: &[(&str, String)]) -> Command {
    let header = program.get_styles().get_header();
    let mut template = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (heading, text) in sections {
        let _ = write!(template, "\n{header}{heading}:{header:#}\n{text}");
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

    #[test]
    fn short_help_describes_the_common_commands_and_names_the_others() {
        let mut program = shorten(program()).term_width(100);
        let help = program.render_help().to_string();
        let (common, others) = help.split_once("Other commands").unwrap();
        let (others, _) = others.split_once("\n\n").unwrap();
        for name in COMMON {
            let about = program.find_subcommand(name).unwrap().get_about().unwrap();
            assert!(common.contains(&format!("  {name:<11}  {about}\n")), "{name}: {help}");
        }
        assert!(others.contains("\n  Build an app       chat, task, "), "{help}");
        for name in GROUPS.iter().flat_map(|group| group.1) {
            let is_named = others.split([' ', ',', '\n']).any(|word| word == *name);
            assert_eq!(is_named, !COMMON.contains(name), "{name}: {help}");
        }
        assert!(help.lines().all(|line| line.len() <= 100), "{help}");
    }
}
