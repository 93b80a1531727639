//! `ganglion new`: creates a subnet project from the template.

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_types::internal::Rules;
use serde_json::json;

use crate::cli::exit::Failure;
use crate::cli::{Global, output};
use crate::diagnostics::Code;
use crate::files::{self, Access, FileError};
use crate::models;

/// The files of a new project; `__NAME__` stands for its task type.
const TEMPLATE: [(&str, &str); 5] = [
    ("validator.py", include_str!("../../../template/validator.py")),
    ("miner.py", include_str!("../../../template/miner.py")),
    ("ganglion.toml", include_str!("../../../template/ganglion.toml")),
    ("testnet.toml", include_str!("../../../template/testnet.toml")),
    ("README.md", include_str!("../../../template/README.md")),
];

const SUMMARY: &str = "  \
    validator.py   makes tasks and scores answers\n  \
    miner.py       answers tasks: put your model here\n  \
    ganglion.toml  what other nodes fetch and run\n  \
    testnet.toml   the nodes and rules of a local subnet\n  \
    README.md      from here to a deployment on several hosts\n";

/// Template for a competition on the default template's task.
const COMPETITION: [(&str, &str); 7] = [
    TEMPLATE[0],
    ("runner.py", include_str!("../../../template/competition/runner.py")),
    ("baseline.py", include_str!("../../../template/competition/baseline.py")),
    ("better.py", include_str!("../../../template/competition/better.py")),
    ("ganglion.toml", include_str!("../../../template/competition/ganglion.toml")),
    ("testnet.toml", include_str!("../../../template/competition/testnet.toml")),
    ("README.md", include_str!("../../../template/competition/README.md")),
];

const COMPETITION_SUMMARY: &str = "  \
    validator.py   makes tasks and scores answers\n  \
    runner.py      loads a submission, in a sandbox\n  \
    baseline.py    the first submission\n  \
    better.py      a submission that beats it: put your model here\n  \
    ganglion.toml  what other nodes fetch and run\n  \
    testnet.toml   the nodes and rules of a local competition\n  \
    README.md      from here to a deployment on several hosts\n";

/// Template for a competition whose tasks are episodes.
const EPISODES: [(&str, &str); 7] = [
    ("validator.py", include_str!("../../../template/episodes/validator.py")),
    ("runner.py", include_str!("../../../template/episodes/runner.py")),
    ("baseline.py", include_str!("../../../template/episodes/baseline.py")),
    ("better.py", include_str!("../../../template/episodes/better.py")),
    ("ganglion.toml", include_str!("../../../template/episodes/ganglion.toml")),
    ("testnet.toml", include_str!("../../../template/episodes/testnet.toml")),
    ("README.md", include_str!("../../../template/episodes/README.md")),
];

const EPISODES_SUMMARY: &str = "  \
    validator.py   the environment: yields observations and scores each episode\n  \
    runner.py      loads a submission, in a sandbox\n  \
    baseline.py    the first submission\n  \
    better.py      a submission that beats it: put your agent here\n  \
    ganglion.toml  what other nodes fetch and run\n  \
    testnet.toml   the nodes and rules of a local competition\n  \
    README.md      from here to a deployment on several hosts\n";

/// Template for a subnet written against Bittensor's SDK.
const BITTENSOR: [(&str, &str); 6] = [
    ("protocol.py", include_str!("../../../template/neurons/protocol.py")),
    ("validator.py", include_str!("../../../template/neurons/validator.py")),
    ("miner.py", include_str!("../../../template/neurons/miner.py")),
    ("testnet.toml", include_str!("../../../template/neurons/testnet.toml")),
    ("requirements.txt", include_str!("../../../template/neurons/requirements.txt")),
    ("README.md", include_str!("../../../template/neurons/README.md")),
];

const BITTENSOR_SUMMARY: &str = "  \
    protocol.py       the Synapse that validators send to miners\n  \
    validator.py      asks the miners' axons and sets weights\n  \
    miner.py          serves an axon: put your model here\n  \
    testnet.toml      the neurons of a local subnet\n  \
    requirements.txt  Bittensor's SDK, all that the scripts import\n  \
    README.md         how to run, inspect and test it\n";

/// Maximum length of a task name: the limit of 64 characters, minus the scorer's suffix `-scorer`.
const NAME_CHARS_MAX: usize = 57;

#[derive(Debug, Args)]
#[command(after_help = "\
Writes validator.py, miner.py, ganglion.toml, testnet.toml and README.md, and never overwrites a
file. The task type is named after the directory. The workers need Python 3.10 and ganglion-sdk.

With --competition, runner.py and two submissions replace miner.py. Running them needs Linux with
bubblewrap. --episodes writes the same files, with an environment as the validator.

With --bittensor, the miner and the validator use only Bittensor's SDK: an axon, a dendrite and
set_weights. The testnet needs the package ganglion-bittensor to run them without a chain.

Examples:
  ganglion new --rules 4 demo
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

pub(crate) fn run(global: &Global, args: &NewArgs) -> Result<(), Failure> {
    let dir = &args.dir;
    let (template, summary) = if args.episodes {
        (EPISODES.as_slice(), EPISODES_SUMMARY)
    } else if args.competition {
        (COMPETITION.as_slice(), COMPETITION_SUMMARY)
    } else if args.bittensor {
        (BITTENSOR.as_slice(), BITTENSOR_SUMMARY)
    } else {
        (TEMPLATE.as_slice(), SUMMARY)
    };
    let paths: Vec<_> = template.iter().map(|(name, _)| dir.join(name)).collect();
    if let Some(path) = paths.iter().find(|path| path.symlink_metadata().is_ok()) {
        let message = format!("{} already exists; nothing was written", path.display());
        return Err(
            Failure::input(Code::FILE_EXISTS, message).with_hint("Choose another directory.")
        );
    }
    let io = |source| FileError::Io { verb: "create", path: dir.clone(), source };
    std::fs::create_dir_all(dir).map_err(io)?;
    // `.` and `..` have no name of their own.
    let named =
        if dir.file_name().is_some() { dir.clone() } else { dir.canonicalize().map_err(io)? };
    let task = task_name(&named);
    for (path, (_, text)) in paths.iter().zip(template) {
        let text = text.replace("__NAME__", &task);
        let text = text.replace("\nrules = 2 ", &format!("\nrules = {} ", args.rules));
        let text = text.replace("--public --rules 2", &format!("--public --rules {}", args.rules));
        files::write_atomic(path, text.as_bytes(), Access::Shared, false)?;
    }
    let shown = dir.display().to_string();
    if global.json {
        let files: Vec<_> = paths.iter().map(|path| path.display().to_string()).collect();
        return output::print_json(
            &json!({"schema": "ganglion/project/1", "dir": shown, "task": task, "files": files}),
        );
    }
    let word = |name: &str| files::shell_word(&dir.join(name).display().to_string());
    let mut next = format!("  ganglion testnet up {}\n", word("testnet.toml"));
    // The executable gives workers its own copy of the SDK.
    let needs =
        if args.bittensor { ", with the Python package ganglion-bittensor installed" } else { "" };
    if args.bittensor {
        next.insert_str(0, &format!("  pip install -r {}\n", word("requirements.txt")));
    }
    if args.competition || args.episodes {
        next.push_str("Then enter the competition from another terminal:\n  ganglion submit ");
        next.push_str(&word("better.py"));
        next.push_str(" --home testnet --node you\n");
    }
    output::print(&format!(
        "Created the subnet project {task} in {shown}:\n{summary}\n\
         Next{needs}:\n{next}"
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
