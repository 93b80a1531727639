//! `ganglion create`: writes a subnet project from a template.

mod templates;

use std::path::{Path, PathBuf};

use clap::Args;
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access, FileError};
use ganglion_types::extensions::Rules;
use serde::Serialize;

use self::templates::{File, Kind};
use crate::cli::{Global, output};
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
Python 3.10 or later. Competitions also need bubblewrap, and with --gpu an NVIDIA card and the
Python version in their ganglion.toml.

Examples:
  ganglion create wine
  ganglion create --competition routes
  ganglion create --competition --gpu weights
  ganglion create --chat llm")]
pub(crate) struct CreateArgs {
    /// Directory of the project; created if it is missing
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Miners submit a program or model, and the best one is paid
    #[arg(long, conflicts_with_all = ["chat", "bittensor"])]
    competition: bool,
    /// With --competition: miners submit weights, which run on an NVIDIA GPU
    #[arg(long, requires = "competition", conflicts_with_all = ["episodes", "chat", "bittensor"])]
    gpu: bool,
    /// A competition whose submissions act step by step, in a simulator or with tools
    #[arg(long, conflicts_with_all = ["chat", "bittensor"])]
    episodes: bool,
    /// Miners serve a pinned language model to OpenAI and Anthropic clients
    #[arg(long, conflicts_with = "bittensor")]
    chat: bool,
    /// Bittensor neurons, which run on a testnet without a chain
    #[arg(long)]
    bittensor: bool,
    /// Version of the ledger's rules in testnet.toml, to test how an older subnet behaves
    #[arg(long, value_name = "VERSION", hide = true, default_value_t = Rules::LATEST.number())]
    #[arg(conflicts_with = "gpu")]
    #[arg(value_parser = clap::value_parser!(u32).range(2..=i64::from(Rules::LATEST.number())))]
    rules: u32,
}

pub(crate) fn run(global: &Global, args: &CreateArgs) -> Result<(), Failure> {
    let chosen = [
        (args.gpu, Kind::Gpu),
        (args.episodes, Kind::Episodes),
        (args.competition, Kind::Competition),
        (args.chat, Kind::Chat),
        (args.bittensor, Kind::Bittensor),
    ];
    let kind = chosen.into_iter().find_map(|(is_set, kind)| is_set.then_some(kind));
    let kind = kind.unwrap_or(Kind::Task);
    let dir = files::shell_word(&args.dir.display().to_string());
    let next = match kind {
        Kind::Bittensor => format!(
            "Next, with the Python package ganglion-bittensor installed:\n  cd {dir}\n  \
             pip install -r requirements.txt\n  ganglion testnet up testnet.toml\n"
        ),
        Kind::Chat => format!(
            "Next, start your model's server as NOTES.md says, and:\n  cd {dir}\n  ganglion dev\n"
        ),
        Kind::Gpu => format!(
            "Next, on a machine with an NVIDIA card:\n  cd {dir}\n  python3 train.py\n  \
             ganglion dev\n"
        ),
        _ => format!("Next:\n  cd {dir}\n  ganglion dev\n"),
    };
    write(global, &args.dir, kind.files(), args.rules, &next)
}

#[derive(Serialize)]
struct Report {
    dir: String,
    task: String,
    files: Vec<String>,
}

/// Writes a project, unless one of its files exists, and reports it with the `next` steps.
fn write(
    global: &Global,
    dir: &Path,
    template: &[File],
    rules: u32,
    next: &str,
) -> Result<(), Failure> {
    let paths: Vec<_> = template.iter().map(|file| dir.join(file.name)).collect();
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

    for (path, file) in paths.iter().zip(template) {
        let text = under_rules(file.text, rules).replace("__NAME__", &task);
        files::write_atomic(path, text.as_bytes(), Access::Shared, false)?;
    }

    let shown = dir.display().to_string();
    if global.json {
        let files = paths.iter().map(|path| path.display().to_string()).collect();
        let report = Report { dir: shown, task, files };
        return output::print_json(&output::tagged("ganglion/project/1", report));
    }
    let width = template.iter().map(|file| file.name.len()).max().unwrap_or(0);
    let rows = template.iter().map(|file| format!("  {:width$}  {}\n", file.name, file.about));
    let rows: String = rows.collect();
    output::print(&format!("Created the subnet project {task} in {shown}:\n{rows}\n{next}"))
}

/// Returns a template's text for this version of the rules.
fn under_rules(text: &str, rules: u32) -> String {
    // Before rules 6, enforced marking lacks the safeguards that keep honest validators paid.
    let is_old = rules < Rules::V6.number();
    let parts = text.split_inclusive("\n\n");
    let parts = parts.filter(|part| !(is_old && part.contains("\n[marking]\n")));
    let lines = parts.flat_map(|part| part.split_inclusive('\n'));
    let text: String =
        lines.filter(|line| !(is_old && line.starts_with("least_score ="))).collect();
    let [newest, rules] = [Rules::LATEST.number(), rules].map(|it| format!("\nrules = {it} "));
    text.replace(&newest, &rules)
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
    fn older_rules_get_neither_marking_nor_a_least_score() {
        let template = include_str!("../../../template/task/testnet.toml");
        assert_eq!(under_rules(template, Rules::LATEST.number()), template);
        let old = under_rules(template, 5);
        assert!(!old.contains("[marking]") && !old.contains("least_score"), "{old}");
        assert!(old.contains("\n[rewards]\n") && old.contains("\n[records]\n"), "{old}");
    }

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
