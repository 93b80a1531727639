//! Parses the processes that run alongside a node (`neuron` and `[[node.process]]`), with their
//! wallet and environment.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_base::words;
use ganglion_config::{paths, wallet};
use toml_edit::Value;

use super::{NodeSpec, Role, Spec, field};

/// The name of the process defined by a node's `neuron` field.
pub(crate) const MAIN: &str = "neuron";
const PROCESSES_MAX: usize = 32;

const NEURON: Field = field!(
    "neuron",
    "a Python script and its arguments",
    "such as \"miner.py --fast\" or \"-m package.miner\"",
    "",
    "The Bittensor miner or validator that runs beside the node."
);
const COMMAND: Field =
    field!("command", "a program and its arguments", "such as \"sh run.sh\"", "", "Any program.");
const NAME: Field = field!("name", "a word", "such as \"api\"", "", "Names the process's log.");
const KIND: Field = field!("kind", "a word", "daemon, once or setup", "", "Whether it may exit.");
const DIR: Field =
    field!("dir", "a path", "from the testnet file's directory", "", "The working directory.");
const OPTIONS: Field =
    field!("options", "a flag", "true or false", "", "Whether the SDK's options are appended.");
const ENV: Field =
    field!("env", "a table", "such as { LEVEL = \"debug\" }", "", "Environment variables.");
const WALLET: Field = field!("wallet", "a name", "such as \"miner\"", "", "The wallet's name.");
const WALLET_HOTKEY: Field =
    field!("wallet_hotkey", "a name", "any", "\"default\"", "The name of the wallet's hotkey.");

pub(crate) type Env = Vec<(String, String)>;

/// A testnet file's neuron settings that [`Spec`] does not contain.
#[derive(Clone, Debug, Default)]
pub(crate) struct NeuronPlan {
    pub(crate) netuid: Option<u16>,
    pub(crate) tempo: Option<u16>,
    pub(crate) is_strict: bool,
    pub(crate) env: Env,
    pub(super) nodes: BTreeMap<String, Arc<NodePlan>>,
}

/// The wallet and processes of one `[[node]]`.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodePlan {
    /// The table's path in the testnet file, such as `node[0]`.
    pub(super) at: String,
    pub(crate) wallet: Option<String>,
    wallet_hotkey: Option<String>,
    pub(crate) env: Env,
    /// The processes, in start order.
    pub(crate) processes: Vec<ProcessSpec>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A process that must keep running.
    #[default]
    Daemon,
    /// A process that may exit with status 0.
    Once,
    /// A process that must exit with status 0 before later ones start.
    Setup,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ProcessSpec {
    /// The table's path in the testnet file; `None` for the `neuron` field of `[[node]]`.
    pub(crate) at: Option<String>,
    pub(crate) name: String,
    pub(crate) words: Vec<String>,
    /// Whether the command begins with an executable rather than a Python script or module.
    pub(crate) is_program: bool,
    pub(crate) kind: Kind,
    pub(crate) dir: String,
    pub(crate) has_options: bool,
    pub(crate) env: Env,
}

impl NeuronPlan {
    /// Returns a node's processes. If the [`Spec`] was built or changed in code, the node's model
    /// is its only process.
    pub(crate) fn of(&self, spec: &Spec, node: &NodeSpec) -> Option<Arc<NodePlan>> {
        let words = spec.neuron(node)?;
        let read = self.nodes.get(&node.name).filter(|plan| plan.main_words() == Some(words));
        Some(read.cloned().unwrap_or_else(|| {
            let processes = vec![ProcessSpec::main(words.to_vec(), String::new(), true)];
            Arc::new(NodePlan { processes, ..NodePlan::default() })
        }))
    }

    /// Returns the processes of a miner that is added with the command `words`, or the rule that
    /// the command breaks. It takes the other fields from the closest miner with the same script.
    pub(crate) fn of_added(&self, spec: &Spec, words: &[String]) -> Result<NodePlan, String> {
        let words: Vec<_> = words.iter().map(|word| expand_home(word)).collect::<Result<_, _>>()?;
        let script_words = if words.first().is_some_and(|word| word == "-m") { 2 } else { 1 };
        let shared_words = |plan: &Arc<NodePlan>| {
            let pairs = plan.main_words().unwrap_or_default().iter().zip(&words);
            pairs.take_while(|(theirs, ours)| theirs == ours).count()
        };
        let miners = spec.nodes.iter().filter(|node| node.role == Role::Miner);
        let closest = miners.rev().filter_map(|node| self.of(spec, node)).max_by_key(shared_words);
        let closest = closest.filter(|plan| shared_words(plan) >= script_words);
        let mut plan = closest.map_or_default(Arc::unwrap_or_clone);
        if let Some(main) = plan.processes.last_mut() {
            main.words = words;
        } else {
            plan.processes.push(ProcessSpec::main(check_neuron(words)?, String::new(), true));
        }
        Ok(plan)
    }
}

impl NodePlan {
    pub(super) fn read(notes: &mut Notes, table: &mut Section<'_>, at: String) -> Self {
        let neuron = table.read(notes, &NEURON, take_neuron);
        let dir = table.read(notes, &DIR, take_dir).unwrap_or_default();
        let options = table.read(notes, &OPTIONS, take::boolean);
        let mut processes = Vec::new();
        for (index, (_, table)) in table.tables(notes, "process").into_iter().enumerate() {
            if index == PROCESSES_MAX {
                let rule = format!("must have at most {PROCESSES_MAX} tables");
                notes.broken(&format!("{at}.process"), rule, "Remove some.".into());
                break;
            }
            let at = format!("{at}.process[{index}]");
            let process = ProcessSpec::read(notes, table, &at, (&dir, options));
            let is_same = |other: &ProcessSpec| other.name.eq_ignore_ascii_case(&process.name);
            let is_taken =
                processes.iter().any(is_same) || (process.name == MAIN && neuron.is_some());
            if is_taken && !notes.has_problem(&format!("{at}.name")) {
                let rule = "must differ from the names of the node's other processes".into();
                notes.broken(&format!("{at}.name"), rule, "Give each process a name.".into());
            }
            processes.push(process);
        }
        processes
            .extend(neuron.map(|words| ProcessSpec::main(words, dir, options.unwrap_or(true))));
        let wallet = table.read(notes, &WALLET, take_name);
        let wallet_hotkey = table.read(notes, &WALLET_HOTKEY, take_name);
        Self { at, wallet, wallet_hotkey, env: read_env(notes, table), processes }
    }

    pub(crate) fn wallet_hotkey(&self) -> &str {
        self.wallet_hotkey.as_deref().unwrap_or(wallet::DEFAULT_HOTKEY)
    }

    /// Returns the last process's command, which represents the node in tables and assertions.
    pub(super) fn main_words(&self) -> Option<&[String]> {
        self.processes.last().map(|process| &process.words[..])
    }
}

impl ProcessSpec {
    fn main(words: Vec<String>, dir: String, has_options: bool) -> Self {
        Self { name: MAIN.into(), words, dir, has_options, ..Self::default() }
    }

    /// Parses one `[[node.process]]` table. `dir` and `options` are the defaults from its
    /// `[[node]]`.
    fn read(
        notes: &mut Notes,
        mut table: Section<'_>,
        at: &str,
        (dir, options): (&str, Option<bool>),
    ) -> Self {
        let neuron = table.read(notes, &NEURON, take_neuron);
        let command = table.read(notes, &COMMAND, take_program);
        let is_program = command.is_some();
        let is_refused = |key: &&str| notes.has_problem(&format!("{at}{key}"));
        if neuron.is_some() == is_program && !["", ".neuron", ".command"].iter().any(is_refused) {
            let hint = "Use neuron for a Python script, or command for another program.".into();
            notes.broken(at, "must have either neuron or command".into(), hint);
        }
        let options = table.read(notes, &OPTIONS, take::boolean).or(options);
        let process = Self {
            at: Some(at.into()),
            name: table.read(notes, &NAME, take_name).unwrap_or_else(|| MAIN.into()),
            words: command.or(neuron).unwrap_or_default(),
            is_program,
            kind: table.read(notes, &KIND, take_kind).unwrap_or_default(),
            dir: table.read(notes, &DIR, take_dir).unwrap_or_else(|| dir.into()),
            has_options: options.unwrap_or(!is_program),
            env: read_env(notes, &mut table),
        };
        table.finish(notes);
        process
    }
}

pub(super) fn read_env(notes: &mut Notes, table: &mut Section<'_>) -> Env {
    table.read(notes, &ENV, take_env).unwrap_or_default()
}

fn take_env(found: &Found<'_>) -> Result<Env, String> {
    let mut env = Vec::new();
    for (name, item) in found.as_table_like().ok_or("must be a table")?.iter() {
        if name.is_empty() || name.contains(|c: char| c == '=' || !c.is_ascii_graphic()) {
            return Err(format!("has the invalid variable name {name:?}"));
        }
        let value = match item.as_value() {
            Some(Value::String(text)) => expand_home(text.value())?,
            Some(Value::Integer(number)) => number.value().to_string(),
            Some(Value::Float(number)) => format!("{:?}", number.value()),
            Some(Value::Boolean(flag)) => flag.value().to_string(),
            _ => return Err(format!("{name} must be a string, a number, true or false")),
        };
        env.push((name.to_owned(), value));
    }
    Ok(env)
}

/// Expands `~` to the user's home. `~/.bittensor` expands into the node's home instead, so that no
/// real wallet is opened.
fn expand_home(word: &str) -> Result<String, String> {
    if word.contains('\0') {
        return Err("must not contain a NUL character".into());
    }
    if let Some((start, end)) = word.split_once("~/.bittensor")
        && (start.is_empty() || (start.ends_with('=') && !start.contains(' ')))
    {
        return Ok(format!("{start}{{node.home}}/.bittensor{end}"));
    }
    Ok(paths::command::expand_home(&[word.into()]).map_err(|error| error.to_string())?.concat())
}

fn take_dir(found: &Found<'_>) -> Result<String, String> {
    expand_home(&take::text(found)?)
}

pub(super) fn take_name(found: &Found<'_>) -> Result<String, String> {
    let name = take::text(found)?;
    let is_plain = name.chars().all(super::placeholder::is_name_char);
    let is_valid = is_plain && (1..=64).contains(&name.len()) && !name.starts_with(['.', '-']);
    let rule = "must be 1 to 64 letters, digits, '.', '_' and '-', and not begin with '.' or '-'";
    is_valid.then_some(name).ok_or_else(|| rule.into())
}

fn take_kind(found: &Found<'_>) -> Result<Kind, String> {
    match found.as_str() {
        Some("daemon") => Ok(Kind::Daemon),
        Some("once") => Ok(Kind::Once),
        Some("setup") => Ok(Kind::Setup),
        _ => Err(format!("must be {}", KIND.bounds)),
    }
}

fn take_words(found: &Found<'_>) -> Result<Vec<String>, String> {
    let words = match found.as_str() {
        Some(line) => words::split(line).map_err(|error| error.to_string())?,
        None => take::texts(found).map_err(|_| "must be a quoted string or a list of them")?,
    };
    words.iter().map(|word| expand_home(word)).collect()
}

fn is_operand(word: &str) -> bool {
    !word.is_empty() && !word.starts_with('-')
}

fn take_program(found: &Found<'_>) -> Result<Vec<String>, String> {
    let words = take_words(found)?;
    let first = words.first().filter(|word| is_operand(word)).ok_or("must begin with a program")?;
    let is_operator = |word: &String| ["&&", "||", "|", ">", ">>", "&", "2>&1"].contains(&&**word);
    if found.is_str() && (first.contains('=') || words.iter().any(is_operator)) {
        return Err("needs a shell, as in [\"sh\", \"-c\", \"LINE\"]".into());
    }
    Ok(words)
}

fn take_neuron(found: &Found<'_>) -> Result<Vec<String>, String> {
    check_neuron(take_words(found)?)
}

fn check_neuron(words: Vec<String>) -> Result<Vec<String>, String> {
    let is_python = |word: &str| {
        let name = word.rsplit('/').next().unwrap_or(word);
        name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.') == "python"
    };
    match words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [first, ..] if is_python(first) || first == "ganglion-bittensor" => {
            Err(format!("must begin with the script, without {first}"))
        }
        ["-m", name, ..] | [name, ..] if is_operand(name) => Ok(words),
        _ => Err("must begin with a script, or with -m and a module".into()),
    }
}
