//! Supervises one node's subtensor endpoint and neuron processes.

use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use ganglion_api::ApiToken;
use ganglion_base::diagnostics::SUBTENSOR_WARNING_PREFIX;
use ganglion_worker::{Group, printable};
use tokio::process::Child;

use super::endpoint::Endpoint;
use super::home::Home;
use super::logs_command;
use crate::fleet::Fleet;
use crate::observe::Life;
use crate::screen::Screen;
use crate::spec::processes::{Env, Kind, MAIN};
use crate::{problems, process};

/// Number of log lines shown after a failure: enough for the end of a Python traceback.
const LOG_LINES: usize = 12;
/// Messages that `argparse` and Bittensor's SDK print when a script does not fit the testnet's
/// defaults, each with a hint.
const HINTS: [(&str, &str); 2] = [
    ("unrecognized arguments: --", "Set options = false if it takes none of the SDK's options."),
    ("KeyFileError", "Set wallet and wallet_hotkey in [[node]] to the names that it opens."),
];
/// Maximum number of times that the endpoint is started per start of its node.
const ENDPOINT_STARTS_MAX: u32 = 4;

/// A process to run, with its placeholders expanded.
#[derive(Debug)]
pub(super) struct Job {
    pub(super) name: String,
    pub(super) kind: Kind,
    /// The arguments after `ganglion-bittensor run`.
    pub(super) arguments: Vec<String>,
    pub(super) dir: PathBuf,
    pub(super) env: Env,
}

#[derive(Debug)]
enum State {
    /// The process is running. The group comes first, so that on drop it is killed before the child
    /// is reaped.
    Running(Group, Box<Child>),
    /// The process exited successfully. Its group is kept, so that children such as pm2's daemon
    /// keep running.
    Finished {
        _group: Group,
    },
    Failed,
}

/// The endpoint and processes started since the node's last start.
#[derive(Debug, Default)]
pub(super) struct Running {
    /// The node's start count at the time these processes were started.
    start: u32,
    /// The state of each job started so far.
    states: Vec<State>,
    endpoint: Option<Endpoint>,
    endpoint_starts: u32,
}

#[derive(Debug)]
pub(super) struct NodeNeurons {
    pub(super) name: String,
    pub(super) wallet_hotkey: String,
    pub(super) endpoint_options: Vec<String>,
    pub(super) jobs: Vec<Job>,
    pub(super) running: Running,
    /// The message of the first failure.
    pub(super) failure: Option<String>,
    /// Declared last, so that the home directory is dropped after the processes that use it.
    pub(super) _home: Home,
}

impl NodeNeurons {
    /// Starts the endpoint and jobs once the node has certified epoch `linked_by`, and kills them
    /// when the node stops.
    pub(super) fn supervise(
        &mut self,
        launcher: &Path,
        linked_by: u64,
        fleet: &Fleet,
        screen: &mut Screen,
    ) {
        let api = {
            let mut seen = fleet.seen();
            let Some(node) = seen.node(&self.name) else { return };
            let start = node.starts;
            let api = node.record.api();
            if node.life != Life::Running || start != self.running.start {
                self.running = Running::default();
                if node.status.as_ref().is_none_or(|status| status.epoch < linked_by) {
                    return;
                }
                self.running.start = start;
                problems::set_neuron_exit(&mut seen, &self.name, None);
            }
            api
        };

        if self.running.endpoint.is_none() && self.running.endpoint_starts < ENDPOINT_STARTS_MAX {
            self.running.endpoint_starts += 1;
            match Endpoint::start(fleet, &self.name, &api, &self.endpoint_options) {
                Ok(endpoint) => self.running.endpoint = Some(endpoint),
                Err(error) => self.endpoint_ended(&error.to_string(), fleet, screen),
            }
        }

        while let Some(index) = self.next_job() {
            let job = &self.jobs[index];
            let state = match job.spawn(launcher, fleet, &self.name, &api) {
                Ok((group, child)) => State::Running(group, Box::new(child)),
                Err(error) => {
                    let launcher = launcher.display();
                    let dir = job.dir.display();
                    let what = format!("did not start: cannot run {launcher} in {dir}: {error}");
                    self.job_failed(index, &what, fleet, screen)
                }
            };
            self.running.states.push(state);
        }
    }

    /// Returns the index of the next job, if the endpoint is ready and all earlier setup steps have
    /// finished.
    fn next_job(&self) -> Option<usize> {
        let Running { states, endpoint, .. } = &self.running;
        let blocks = |(job, state): (&Job, &State)| {
            job.kind == Kind::Setup && !matches!(state, State::Finished { .. })
        };
        let is_free = endpoint.as_ref()?.is_ready && !self.jobs.iter().zip(states).any(blocks);
        (is_free && states.len() < self.jobs.len()).then_some(states.len())
    }

    /// Reports the endpoint's warnings, and the processes that have ended.
    pub(super) fn reap(&mut self, fleet: &Fleet, screen: &mut Screen) {
        if let Some(endpoint) = &mut self.running.endpoint {
            // Checked before reading, so that an endpoint's last warnings are not missed.
            let ended = endpoint.ended();
            for warning in endpoint.read().unwrap_or_default() {
                self.warn(&warning, fleet, screen);
            }
            if let Some(status) = ended {
                self.endpoint_ended(&process::how(status), fleet, screen);
            }
        }

        for (index, mut state) in std::mem::take(&mut self.running.states).into_iter().enumerate() {
            let status = match &mut state {
                State::Running(_, child) => child.try_wait().ok().flatten(),
                State::Finished { .. } | State::Failed => None,
            };
            let job = &self.jobs[index];
            let state = match (state, status) {
                (state, None) => state,
                (State::Running(_group, _), Some(status))
                    if status.success() && job.kind != Kind::Daemon =>
                {
                    screen.note(&format!("{} has finished", job.title(&self.name)));
                    State::Finished { _group }
                }
                (_, Some(status)) => {
                    let hint = " (a [[node.process]] with kind = \"once\" may exit)";
                    let hint = if status.success() { hint } else { "" };
                    let what = format!("exited unexpectedly: {}{hint}", process::how(status));
                    self.job_failed(index, &what, fleet, screen)
                }
            };
            self.running.states.push(state);
        }
    }

    fn warn(&self, warning: &str, fleet: &Fleet, screen: &mut Screen) {
        let line = format!("{SUBTENSOR_WARNING_PREFIX}{warning}\n");
        // The endpoint does not know which process caused the warning, so append it to all their
        // logs. A setup step can be the cause only if it was the last job started.
        let started = self.jobs[..self.running.states.len()].iter().rev().enumerate();
        for (_, job) in started.filter(|(age, job)| *age == 0 || job.kind != Kind::Setup) {
            let log = process::append_to(&fleet.layout.process_log(&self.name, &job.name));
            // If this fails, the screen and the report still have the warning.
            let _ = log.and_then(|mut log| log.write_all(line.as_bytes()));
        }
        if let Some(new) = problems::add_warning(&mut fleet.seen(), &self.name, warning) {
            screen.note(&format!("warning: {}: {new}", self.name));
        }
    }

    fn endpoint_ended(&mut self, how: &str, fleet: &Fleet, screen: &mut Screen) {
        self.running.endpoint = None;
        if self.running.endpoint_starts < ENDPOINT_STARTS_MAX {
            return self.warn(
                &format!("the endpoint exited ({how}) and was restarted"),
                fleet,
                screen,
            );
        }
        let log = fleet.layout.endpoint_log(&self.name);
        let sentence =
            format!("the subtensor endpoint of {} exited unexpectedly: {how}", self.name);
        self.fail(&sentence, (&log, &log.display().to_string()), fleet, screen);
    }

    fn job_failed(
        &mut self,
        index: usize,
        what: &str,
        fleet: &Fleet,
        screen: &mut Screen,
    ) -> State {
        let job = &self.jobs[index];
        let log = fleet.layout.process_log(&self.name, &job.name);
        let see = format!("`{}`", logs_command(&fleet.layout, &self.name));
        self.fail(&format!("{} {what}", job.title(&self.name)), (&log, &see), fleet, screen);
        State::Failed
    }

    fn fail(
        &mut self,
        sentence: &str,
        (log, see): (&Path, &str),
        fleet: &Fleet,
        screen: &mut Screen,
    ) {
        let show = |line: &String| printable(process::uncoloured(line).as_bytes(), 300);
        let lines = process::tail(log, LOG_LINES);
        let tail: String = lines.iter().map(|line| format!("\n    {}", show(line))).collect();
        let hint = HINTS.iter().find(|(symptom, _)| tail.contains(symptom));
        let hint = hint.map_or_default(|(_, hint)| format!("\n  help: {hint}"));
        screen.note(&format!("{sentence}{tail}{hint}"));
        problems::set_neuron_exit(&mut fleet.seen(), &self.name, Some(sentence));
        self.failure.get_or_insert_with(|| format!("{sentence}; see {see}"));
    }
}

impl Job {
    fn title(&self, node: &str) -> String {
        match self.name.as_str() {
            MAIN => format!("the neuron of {node}"),
            name => format!("the process {name} of {node}"),
        }
    }

    fn spawn(
        &self,
        launcher: &Path,
        fleet: &Fleet,
        node: &str,
        api: &str,
    ) -> io::Result<(Group, Child)> {
        let layout = &fleet.layout;
        let log = process::append_to(&layout.process_log(node, &self.name))?;
        let mut command = process::command(launcher, layout);
        command.arg("run").args(&self.arguments).current_dir(&self.dir).env("PWD", &self.dir);
        command.envs(ganglion_worker::search_path().map(|path| ("PATH", path)));
        command
            .env("GANGLION_NODE", node)
            .env("GANGLION_API_URL", api)
            .env("GANGLION_API_TOKEN_FILE", ApiToken::path(&layout.node(node)))
            .env("GANGLION_BINARY", &fleet.ganglion)
            .env("GANGLION_LOOPBACK", "1")
            // The launcher appends its own warnings to those of the endpoint.
            .env("GANGLION_WARNINGS_FILE", layout.endpoint_log(node))
            // Without this, version 10.5 of Bittensor's SDK ignores command-line options.
            .env("BT_NO_PARSE_CLI_ARGS", "false")
            .env("PYTHONUNBUFFERED", "1")
            .envs(self.env.iter().cloned());
        Group::spawn(command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log))
    }
}
