//! `ganglion create` and `new`: write a subnet project from a template.

pub(crate) mod templates;

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_types::internal::Rules;
use serde_json::json;

use self::templates::{Kind, Template};
use crate::cli::exit::Failure;
use crate::cli::subnet::safety;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::files::{self, Access, FileError};
use crate::models;

/// Maximum length of a task name: the limit of 64 characters, minus the scorer's suffix `-scorer`.
const NAME_CHARS_MAX: usize = 57;

#[derive(Debug, Args)]
#[command(after_help = "\
The project gets this release's rules and recommended values, so another release may write different
files. Later commands read those values from the project. It never overwrites a file.

The project works as it is. Its testnet.toml has a scenario, and a miner without a model that shows
what guessing earns. Its launch.toml has the public preset: the settings for a launch that is open
to strangers. README.md becomes the subnet's public page; NOTES.md is for you. The workers need only
Python 3.10 or later. Competitions also need bubblewrap.

Examples:
  ganglion create wine
  ganglion create --competition routes
  ganglion create --chat llm")]
#[command(group(clap::ArgGroup::new("template").args(["competition", "episodes", "chat", "bittensor"])))]
pub(crate) struct CreateArgs {
    /// Directory of the project; created if it is missing
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Miners submit a program or model, and the best one is paid
    #[arg(long)]
    competition: bool,
    /// A competition whose submissions act step by step, in a simulator or with tools
    #[arg(long)]
    episodes: bool,
    /// Miners serve a pinned language model to OpenAI and Anthropic clients
    #[arg(long)]
    chat: bool,
    /// Bittensor neurons, which run on a testnet without a chain
    #[arg(long)]
    bittensor: bool,
}

#[derive(Debug, Args)]
#[command(after_help = "\
Writes validator.py, miner.py, ganglion.toml, testnet.toml and README.md, and never overwrites a
file. The task type is named after the directory. The workers need only Python 3.10 or later.
`ganglion create` writes a fuller project, with the newest rules.

With --competition, runner.py and two submissions replace miner.py. Running them needs Linux with
bubblewrap. --episodes writes the same files, with an environment as the validator.

With --bittensor, the miner and the validator use only Bittensor's SDK: an axon, a dendrite and
set_weights. The testnet needs the package ganglion-bittensor to run them without a chain.

Examples:
  ganglion new --rules 5 demo
  ganglion new --competition demo
  ganglion new --episodes demo
  ganglion new --bittensor demo
  ganglion testnet up demo/testnet.toml")]
pub(crate) struct NewArgs {
    /// Directory of the project; created if it is missing
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Create a competition: miners submit a program or model, and the best one is paid
    #[arg(long)]
    competition: bool,
    /// Create a competition whose submissions act step by step, in a simulator or with tools
    #[arg(long, conflicts_with = "bittensor")]
    episodes: bool,
    /// Create a Bittensor subnet, whose neurons run on a testnet without a chain
    #[arg(long, conflicts_with = "competition")]
    bittensor: bool,
    /// Version of the ledger's rules in testnet.toml, 2 or later
    #[arg(long, value_name = "VERSION", default_value_t = 2)]
    #[arg(value_parser = clap::value_parser!(u32).range(2..=i64::from(Rules::LATEST.number())))]
    rules: u32,
}

pub(crate) fn create(global: &Global, args: &CreateArgs) -> Result<(), Failure> {
    let kind = if args.chat {
        Kind::Chat
    } else {
        Kind::of(args.episodes, args.competition, args.bittensor)
    };
    let dir = files::shell_word(&args.dir.display().to_string());
    let next = match kind {
        Kind::Bittensor => format!(
            "Next, with the Python package ganglion-bittensor installed:\n  cd {dir}\n  \
             pip install -r requirements.txt\n  ganglion testnet up testnet.toml\n"
        ),
        Kind::Chat => format!(
            "Next, start your model's server as NOTES.md says, and:\n  cd {dir}\n  ganglion dev\n"
        ),
        _ => format!("Next:\n  cd {dir}\n  ganglion dev\n"),
    };
    write(global, &args.dir, &Template::recommended(kind), Rules::LATEST, &next)?;
    safety::note_rules(Rules::LATEST);
    Ok(())
}

pub(crate) fn run(global: &Global, args: &NewArgs) -> Result<(), Failure> {
    let kind = Kind::of(args.episodes, args.competition, args.bittensor);
    let word = |name: &str| files::shell_word(&args.dir.join(name).display().to_string());
    let mut next = match kind {
        Kind::Bittensor => format!(
            "Next, with the Python package ganglion-bittensor installed:\n  pip install -r {}\n",
            word("requirements.txt")
        ),
        _ => "Next:\n".into(),
    };
    next += &format!("  ganglion testnet up {}\n", word("testnet.toml"));
    if matches!(kind, Kind::Competition | Kind::Episodes) {
        next += "Then enter the competition from another terminal:\n";
        next += &format!("  ganglion submit {} --home testnet --node you\n", word("better.py"));
    }

    let rules = Rules::from_number(args.rules.into()).unwrap_or(Rules::LATEST);
    write(global, &args.dir, &Template::released(kind), rules, &next)?;
    safety::note_rules(rules);
    Ok(())
}

/// Writes a project, unless one of its files exists, and reports it with the `next` steps.
fn write(
    global: &Global,
    dir: &Path,
    template: &Template,
    rules: Rules,
    next: &str,
) -> Result<(), Failure> {
    let paths: Vec<_> = template.0.iter().map(|file| dir.join(file.name)).collect();
    if let Some(path) = paths.iter().find(|path| path.symlink_metadata().is_ok()) {
        let message = format!("{} already exists; nothing was written", path.display());
        return Err(
            Failure::input(Code::FILE_EXISTS, message).with_hint("Choose another directory.")
        );
    }
    let io = |source| FileError::Io { verb: "create", path: dir.into(), source };
    std::fs::create_dir_all(dir).map_err(io)?;
    // `.` and `..` have no name of their own.
    let named =
        if dir.file_name().is_some() { dir.into() } else { dir.canonicalize().map_err(io)? };
    let task = task_name(&named);

    let rules = rules.number();
    for (path, file) in paths.iter().zip(&template.0) {
        let text = file.text.replace("__NAME__", &task);
        let text = text.replace("\nrules = 2 ", &format!("\nrules = {rules} "));
        files::write_atomic(path, text.as_bytes(), Access::Shared, false)?;
    }

    let shown = dir.display().to_string();
    if global.json {
        let files: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
        return output::print_json(
            &json!({"schema": "ganglion/project/1", "dir": shown, "task": task, "files": files}),
        );
    }
    output::print(&format!(
        "Created the subnet project {task} in {shown}:\n{}\n{next}",
        template.summary()
    ))
}

/// Derives a valid task type from the last path component, avoiding the built-in types.
fn task_name(dir: &Path) -> String {
    let name = dir.file_name().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    let words = name.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let mut name = words.collect::<Vec<_>>().join("-");
    name.truncate(NAME_CHARS_MAX);
    match name.trim_end_matches('-') {
        "" => "my-task".into(),
        taken if models::pack_of(taken, None).is_some() => format!("my-{taken}"),
        name => name.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_directory_gives_a_valid_task_name() {
        for (dir, name) in [
            ("a/My Subnet_2/", "my-subnet-2"),
            ("模型", "my-task"),
            ("digits", "my-digits"),
            (&"x".repeat(80), &"x".repeat(57)),
        ] {
            assert_eq!(task_name(Path::new(dir)), name);
        }
    }
}
