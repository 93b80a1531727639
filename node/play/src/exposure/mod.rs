//! Notices what miners could look up instead of solving: packaged data that the validator reads,
//! and tasks that repeat. Seeing neither does not show that a task is safe.

#[cfg_attr(not(target_os = "linux"), path = "exposure/unsupported.rs")]
mod opens;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Mutex;

use ganglion_base::lock;
use ganglion_base::text::counted;
use ganglion_package::install::FILES;
use ganglion_package::readme::warnings::unusable_sample;
use ganglion_package::{Installed, pack_of};
use ganglion_worker::protocol::LIVE_DATA;
use ganglion_worker::{EPISODES, Enforcement, MadeTask, WorkerHandle};

use self::opens::Opens;
use super::distinct::{DistinctTasks, telling_secret};
use super::plan::Plan;

/// The extensions of programs, their settings and their manuals.
const NOT_DATA: [&str; 10] = ["py", "pyc", "so", "sh", "js", "mjs", "ts", "wasm", "toml", "md"];
const CURE: &str = "Miners can look answers up: see docs/guides/data.md.";

/// The observations of one local run.
#[derive(Debug, Default)]
pub struct Exposure {
    /// The packaged data files.
    files: Vec<String>,
    /// `None` if this machine does not report which of them are opened.
    opens: Option<Opens>,
    seen: Mutex<Seen>,
}

#[derive(Debug, Default)]
struct Seen {
    /// Positions in `files`.
    read: BTreeSet<usize>,
    inputs: Repeats,
    secrets: Repeats,
    tasks: DistinctTasks,
}

#[derive(Debug, Default)]
struct Repeats {
    all: usize,
    distinct: BTreeSet<[u8; 32]>,
}

impl Repeats {
    fn add(&mut self, value: &[u8]) {
        self.all += 1;
        self.distinct.insert(blake3::hash(value).into());
    }

    fn repeated(&self) -> usize {
        self.all - self.distinct.len()
    }

    fn warning(&self, kind: &str) -> Option<String> {
        let repeated = self.repeated();
        (repeated > 0).then(|| format!("{repeated} of {} {kind} repeated. {CURE}", self.all))
    }
}

impl Exposure {
    /// Starts to observe the data files of a package.
    pub(super) fn of(installed: &Installed) -> Self {
        let project = &installed.project;
        let dir = installed.dir.join(FILES);
        let needed = project.read_requirements(&dir).local_paths(&dir);
        let commands = [&project.validator, &project.miner, &project.runner];

        let mut files = project.list(&dir).unwrap_or_default();
        files.retain(|name| {
            let path = Path::new(name);
            let mut programs = commands.iter().filter_map(|words| words.first());
            !(path.extension().is_some_and(|kind| NOT_DATA.iter().any(|code| kind == *code))
                || needed.contains(name)
                || programs.any(|word| word.trim_start_matches("./") == name))
        });
        let opens = if files.is_empty() { None } else { Opens::watch(&dir, &files) };
        Self { files, opens, seen: Mutex::default() }
    }

    fn opened(&self) -> Vec<usize> {
        self.opens.as_ref().map_or_default(Opens::take)
    }

    /// Awaits the work of miners, whose reads are harmless.
    pub(super) async fn unobserved<T>(&self, work: impl Future<Output = T>) -> T {
        lock(&self.seen).read.extend(self.opened());
        let done = work.await;
        self.opened();
        done
    }

    /// Counts tasks, each of which came from another seed or position.
    pub(super) fn count(&self, validator: &WorkerHandle, tasks: &[MadeTask]) {
        // An episode only begins with its input, and live data changes more slowly than a local
        // run.
        if validator.has_feature(EPISODES) || validator.has_feature(LIVE_DATA) {
            return;
        }
        let mut seen = lock(&self.seen);
        seen.tasks.add(tasks);
        for task in tasks {
            seen.inputs.add(&task.input);
            if let Some(secret) = telling_secret(task) {
                seen.secrets.add(secret);
            }
        }
    }

    /// Returns how many of the counted tasks were the same as an earlier one.
    pub(super) fn repeats(&self) -> usize {
        lock(&self.seen).tasks.repeats()
    }

    pub(super) fn warnings(&self, plan: &Plan, installed: &Installed) -> Vec<String> {
        let mut seen = lock(&self.seen);
        seen.read.extend(self.opened());
        let (verb, mut read) = match self.opens {
            Some(_) => ("read", Vec::from_iter(seen.read.iter().map(|at| &self.files[*at]))),
            None => ("can read", Vec::from_iter(&self.files)),
        };
        let is_stand_in = |name: &&String| {
            installed.project.public_data.iter().any(|public| Path::new(name).starts_with(public))
        };
        let bypass =
            if self.opens.is_some() { read.iter().copied().find(is_stand_in) } else { None };
        read.retain(|name| !is_stand_in(name));

        let mut warnings = Vec::from_iter(bypass.map(|name| {
            format!("the validator read the public {name} by its path. Only ctx.data leads to the private set.")
        }));
        warnings.extend(read.first().map(|first| {
            let count = counted(read.len(), "packaged data file");
            format!("the validator {verb} {count}, such as {first}, which every miner has. {CURE}")
        }));

        let is_private = installed.project.public_data.is_some();
        let is_hidden = is_private && plan.rules.extensions.competition.is_some();
        if !is_hidden && pack_of(&plan.task).is_none() {
            warnings.extend(seen.inputs.warning("inputs").or(seen.secrets.warning("secrets")));
        }
        if is_private {
            warnings.extend(leaks(plan, installed));
            warnings.extend(unusable_sample(&installed.dir, plan.track.as_deref()));
        }
        warnings
    }
}

/// Names the ways in which this subnet or machine would give a private test set away.
fn leaks(plan: &Plan, installed: &Installed) -> Vec<String> {
    let mut leaks = Vec::new();
    if plan.rules.extensions.competition.is_none() {
        let text = "miners get every input, so a fixed test set does not stay private. Use data \
                    that keeps arriving, or a competition.";
        leaks.push(text.into());
    }
    if plan.competition.keep_loaded {
        let text = "with keep_loaded, an entry can collect the private inputs of many rounds, and \
                    tell which ones repeat. Remove it, unless loading takes too long.";
        leaks.push(text.into());
    }
    if let Enforcement::None(why) = installed.enforcement() {
        leaks.push(format!("all programs on this machine can read the test data: {why}."));
    }
    leaks
}
