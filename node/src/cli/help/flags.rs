//! Groups the flags of large commands by topic, and selects the common ones for `-h`.

use clap::{Arg, Command};

/// A heading or a command's path, with long flag names separated by spaces.
type Row = (&'static str, &'static str);

const JOIN: [Row; 2] = [
    ("Role", "mine validate stake submit allow-code once"),
    ("Registration", "name coldkey payee no-password yes burn max-price threads skip-self-test"),
];

const SUBNET_NEW: [Row; 6] = [
    ("Timing", "genesis-in genesis-time epoch-length notice voting unbonding immunity"),
    (
        "Task",
        "task scorer package param batch-size max-input-bytes max-output-bytes answer-time \
         scoring-time score-power least-stake",
    ),
    (
        "Rewards",
        "leader margin hold burn burn-uid marking emission halving-epochs \
         liquid-alpha-consensus-mode",
    ),
    (
        "Competition",
        "competition time-limit load-time keep-loaded max-steps environment-time \
         max-submission-bytes cores gpu-memory privacy private-epochs submission-work \
         fetch-epochs",
    ),
    ("Committee", "absence absence-epochs no-entry-limit approval"),
    ("Bittensor", "external-weights links registry-netuid registry-genesis registry-every"),
];

/// The flags that `-h` shows for large commands.
const COMMON: [Row; 21] = [
    ("founder", "coldkey password-file yes worker-url test-data"),
    ("launch", "address project name coldkey password-file yes worker-url test-data"),
    ("propose", "param keep-params yes coldkey dry-run node"),
    ("review", "diff try approve allow undo admit coldkey node"),
    ("join", "mine validate stake submit allow-code name coldkey yes worker-command worker-url"),
    (
        "init",
        "node role manifest hotkey api listen bootnode worker worker-command worker-url \
         package-worker",
    ),
    (
        "run",
        "node data-dir init allow-code api listen external bootnode worker worker-command \
         worker-url",
    ),
    (
        "testnet up",
        "validators miners epoch-length epochs learner genesis-in dir junit html test-data",
    ),
    ("dev", "once strict log score-power submission leader against node test-data package-path"),
    ("doctor", "node offline strict"),
    ("submit", "track coldkey payee give-up-lead dry-run yes node password-file no-password"),
    ("config show", "node"),
    ("db info", "node data-dir"),
    ("link", "wallet wallet-hotkey hotkey role revoke list dry-run node"),
    ("snapshot export", "node epoch out force"),
    ("snapshot import", "node checkpoint"),
    ("snapshot list", "node"),
    (
        "subnet new",
        "name participants owner public genesis-in testnet task package leader competition",
    ),
    ("subnet revise", "param package effective coldkey dry-run node"),
    (
        "worker check",
        "validator manifest testnet param answer-time rounds submission runner leader against",
    ),
    ("worker self-test", "url model invitation reference quick node"),
];

/// The flags that `-h` omits for all other commands.
const RARE: &str = "data-dir api-token-file nonce no-wait seed-index hotkey-password-file \
                    until-stdin-closes verbose quiet anchor-blocks";

const EXAMPLES_MAX: usize = 3;
const SCREEN_LINES: usize = 40;
/// Lines of a command's summary, usage, headings and global flags.
const FIXED_LINES: usize = 16;

fn is_listed(arg: &Arg, flags: &str) -> bool {
    flags.split(' ').any(|flag| arg.get_long() == Some(flag))
}

/// Applies `change` to every command. It receives the command's path, such as `subnet new`.
fn for_each_command(command: Command, path: &str, change: fn(Command, &str) -> Command) -> Command {
    change(command, path).mut_subcommands(|child| {
        let path = format!("{path} {}", child.get_name());
        for_each_command(child, path.trim_start(), change)
    })
}

/// Puts flags under the headings of their topics.
pub(crate) fn group(program: Command) -> Command {
    for_each_command(program, "", |command, path| {
        command.mut_args(|arg| {
            let headings: &[Row] = match path {
                "join" => &JOIN,
                "subnet new" => &SUBNET_NEW,
                _ => &[],
            };
            match headings.iter().find(|(_, flags)| is_listed(&arg, flags)) {
                Some((heading, _)) => arg.help_heading(*heading),
                None => arg,
            }
        })
    })
}

/// Reduces every command's help to its common flags. Notes, which may contain warnings, are cut to
/// their first examples only if they do not fit on the screen.
///
/// clap's `hide_short_help` would also switch `--help` to a layout that is twice as long.
pub(crate) fn shorten(program: Command) -> Command {
    for_each_command(super::groups::shorten(program), "", |command, path| {
        let common = COMMON.iter().find(|row| row.0 == path).map(|row| row.1);
        let command = command.mut_args(|arg| {
            let is_common = common.map_or(!is_listed(&arg, RARE), |flags| is_listed(&arg, flags));
            let is_shown = is_common || arg.is_positional() || arg.is_required_set();
            if is_shown { arg.hide_env(true) } else { arg.hide(true) }
        });
        if path.is_empty() {
            return command;
        }
        let notes = command.get_after_help().map_or_default(ToString::to_string);
        let notes = if !notes.is_empty() && fits_on_screen(&command, &notes) {
            notes + "\n\n"
        } else {
            first_examples(&notes)
        };
        command.after_help(notes + "Use --help for all options and details.")
    })
}

/// Estimates whether the help fits, at two lines per flag or subcommand.
fn fits_on_screen(command: &Command, notes: &str) -> bool {
    let flags = command.get_arguments().filter(|arg| !arg.is_hide_set()).count();
    let entries = flags + command.get_subcommands().count();
    FIXED_LINES + 2 * entries + notes.lines().count() <= SCREEN_LINES
}

/// Returns the first examples of a command's notes as a paragraph, or nothing if there are none.
fn first_examples(notes: &str) -> String {
    let mut lines = notes.lines().skip_while(|line| !line.starts_with("Example"));
    let Some(heading) = lines.next() else { return String::new() };
    let mut shown = vec![heading];
    for line in lines.take_while(|line| !line.is_empty()) {
        let is_continuation = shown.last().is_some_and(|last| last.ends_with('\\'));
        if shown.len() > EXAMPLES_MAX && !is_continuation {
            break;
        }
        shown.push(line);
    }
    shown.join("\n") + "\n\n"
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::program;

    #[test]
    fn every_listed_flag_exists() {
        let program = program();
        let rows = COMMON
            .into_iter()
            .chain(JOIN.map(|row| ("join", row.1)))
            .chain(SUBNET_NEW.map(|row| ("subnet new", row.1)));
        for (path, flags) in rows {
            let command = path
                .split(' ')
                .fold(&program, |parent, name| parent.find_subcommand(name).unwrap());
            for flag in flags.split(' ') {
                assert!(command.get_arguments().any(|arg| is_listed(arg, flag)), "{path} --{flag}");
            }
        }
    }

    #[test]
    fn every_short_help_fits_on_one_screen() {
        let mut program = shorten(program()).term_width(100);
        program.build();
        let mut pending = vec![program];
        let mut too_long = Vec::new();
        while let Some(mut command) = pending.pop() {
            let help = command.render_help().to_string();
            if help.lines().count() > SCREEN_LINES {
                too_long.push(help);
            }
            pending.extend(
                command.get_subcommands().filter(|child| child.get_name() != "help").cloned(),
            );
        }
        assert!(too_long.is_empty(), "{}", too_long.join("\n\n"));
    }

    #[test]
    fn short_help_keeps_the_warning_about_package_code() {
        let words = ["ganglion", "package", "allow", "-h"];
        let help = shorten(program()).term_width(100).try_get_matches_from(words).unwrap_err();
        assert!(help.to_string().contains("can read every key"), "{help}");
    }

    #[test]
    fn an_example_is_not_cut_at_a_continued_line() {
        let notes = "Notes.\n\nExamples:\n  a\n  b\n  c \\\n    d\n  e";
        assert_eq!(first_examples(notes), "Examples:\n  a\n  b\n  c \\\n    d\n\n");
        assert_eq!(first_examples("Notes."), "");
    }

    #[test]
    fn short_help_shows_the_flags_that_its_examples_use() {
        let mut pending = vec![shorten(program())];
        while let Some(command) = pending.pop() {
            let notes = command.get_after_help().map_or_default(ToString::to_string);
            let (_, examples) = notes.split_once("Example").unwrap_or_default();
            let hidden = command.get_arguments().filter(|arg| arg.is_hide_set());
            for name in hidden.filter_map(Arg::get_long) {
                let flag = format!("--{name}");
                let is_used = examples.split([' ', '\n', '=']).any(|word| word == flag);
                assert!(!is_used, "{} -h hides {flag}", command.get_name());
            }
            pending.extend(command.get_subcommands().cloned());
        }
    }
}
