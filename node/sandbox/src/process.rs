//! Spawns a sandbox's process, and kills it with all its descendants on drop.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use ganglion_worker::{Group, sdk_dir};
use tokio::process::{Child, Command};

use crate::DIGEST_MARK;
use crate::bubblewrap::{Bubblewrap, Watcher};
use crate::error::MachineFault;
use crate::pipes::Pipes;
use crate::spec::{Limits, Settings, Subnet};

/// How long to wait for a sandbox's exit status, and for a custom `sandbox_command` to clean up.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
/// Environment variables that a custom `sandbox_command` inherits.
const INHERITED: [&str; 4] = ["PATH", "HOME", "XDG_RUNTIME_DIR", "DOCKER_HOST"];
/// Variables that size thread pools. They are set so that results and thread counts do not depend
/// on the validator's hardware.
const THREAD_COUNTS: [&str; 6] = [
    "OMP_NUM_THREADS",
    "OPENBLAS_NUM_THREADS",
    "MKL_NUM_THREADS",
    "NUMEXPR_NUM_THREADS",
    "RAYON_NUM_THREADS",
    "GOMAXPROCS",
];

/// Returns the environment variables that every runner gets.
pub(crate) fn environment(limits: &Limits, cores: u16) -> Vec<(&'static str, String)> {
    let fixed = [
        ("GANGLION_WORKER_PROTOCOL", "1"),
        ("LANG", "C.UTF-8"),
        ("PYTHONDONTWRITEBYTECODE", "1"),
        ("PYTHONHASHSEED", "0"),
        ("TOKENIZERS_PARALLELISM", "false"),
    ];
    let mut all = fixed.map(|(name, value)| (name, value.to_owned())).to_vec();
    all.extend(THREAD_COUNTS.map(|name| (name, cores.max(1).to_string())));
    // Java would otherwise size its heap by the machine's total memory.
    let java = format!("-XX:MaxRAM={} -XX:MaxRAMPercentage=75", limits.memory_bytes);
    all.push(("JAVA_TOOL_OPTIONS", java));
    all
}

/// An unpacked submission.
#[derive(Debug)]
pub(crate) struct Submission {
    pub(crate) dir: PathBuf,
    only_file: Option<PathBuf>,
}

impl Submission {
    pub(crate) fn open(dir: &Path) -> Result<Self, MachineFault> {
        let open = || {
            let entries: Vec<_> = dir.read_dir()?.take(2).collect::<io::Result<_>>()?;
            let only_file = match &entries[..] {
                [only] if only.file_type()?.is_file() => Some(only.file_name().into()),
                _ => None,
            };
            io::Result::Ok(Self { dir: dir.canonicalize()?, only_file })
        };
        open().map_err(|error| MachineFault::Io(format!("{}: {error}", dir.display())))
    }

    /// Returns the value of `GANGLION_SUBMISSION` for a submission mounted at `dir`.
    pub(crate) fn path_below(&self, dir: &Path) -> PathBuf {
        self.only_file.as_ref().map_or_else(|| dir.to_owned(), |name| dir.join(name))
    }
}

#[derive(Debug)]
pub(crate) struct Process {
    /// The watcher, with bubblewrap only. Declared first, so that the sandboxed processes are
    /// killed before their parents.
    pub(crate) watcher: Option<Watcher>,
    _group: Group,
    child: Child,
    pub(crate) pipes: Pipes,
    /// Whether the process gets `SIGTERM` and time to clean up before it is killed.
    stops_gracefully: bool,
}

impl Process {
    /// Starts the runner of `settings` in their sandbox. Any error occurs before untrusted code runs.
    pub(crate) async fn start(
        bubblewrap: &Bubblewrap,
        settings: &Settings,
        submission: Option<&Submission>,
        limits: &Limits,
        subnet: &Subnet,
    ) -> Result<Self, MachineFault> {
        if settings.runner.is_empty() {
            Err(MachineFault::Runner("runner_command is not set".into()))
        } else if settings.sandbox_command.is_empty() {
            Box::pin(bubblewrap.spawn(settings, submission, limits, subnet)).await
        } else {
            Self::spawn_custom(settings, submission, limits, subnet.cores)
        }
    }

    pub(crate) fn spawn(command: &mut Command) -> Result<Self, MachineFault> {
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let program = command.as_std().get_program().display().to_string();
        let failed = |why: &dyn ToString| {
            MachineFault::Sandbox(format!("cannot start {program}: {}", why.to_string()))
        };
        let (group, mut child) = Group::spawn(command).map_err(|error| failed(&error))?;
        let pipes = Pipes::take(&mut child).ok_or_else(|| failed(&"it has no pipes"))?;
        Ok(Self { watcher: None, _group: group, child, pipes, stops_gracefully: false })
    }

    /// Starts the runner through the setting `sandbox_command`.
    fn spawn_custom(
        settings: &Settings,
        submission: Option<&Submission>,
        limits: &Limits,
        cores: u16,
    ) -> Result<Self, MachineFault> {
        let words = [&settings.sandbox_command[..], &settings.runner].concat();
        let dir = submission.map(|submission| submission.dir.clone());
        let path = submission.map(|submission| submission.path_below(&submission.dir));
        let name = submission.and_then(|submission| submission.dir.to_str());
        let digest = name.and_then(|name| name.rsplit_once(DIGEST_MARK)).map(|(_, digest)| digest);

        let mut command = Command::new(&words[0]);
        command
            .args(&words[1..])
            .env_clear()
            .envs(INHERITED.iter().filter_map(|name| Some((name, std::env::var_os(name)?))))
            .envs(environment(limits, cores))
            .envs(sdk_dir().map(|dir| ("PYTHONPATH", dir)))
            .env("GANGLION_LIMIT_CORES", cores.to_string())
            .env("GANGLION_SUBMISSION", path.unwrap_or_default())
            .env("GANGLION_SUBMISSION_DIR", dir.unwrap_or_default())
            .env("GANGLION_SUBMISSION_DIGEST", digest.unwrap_or_default())
            .env("GANGLION_LIMIT_MEMORY", limits.memory_bytes.to_string())
            .env("GANGLION_LIMIT_PROCESSES", limits.processes.to_string())
            .env("GANGLION_LIMIT_SCRATCH", limits.scratch_bytes.to_string());
        let mut process = Self::spawn(&mut command)?;
        process.stops_gracefully = true;
        Ok(process)
    }

    /// Reads the next line, or returns `None` once the process exits, because an orphaned child may
    /// keep the pipe open.
    #[cfg(target_os = "linux")]
    pub(crate) async fn line_before_exit(
        &mut self,
        bytes_max: usize,
    ) -> Option<crate::pipes::Line> {
        tokio::select! {
            line = self.pipes.next_line(bytes_max) => line,
            _ = self.child.wait() => None,
        }
    }

    /// Waits briefly for the process to exit after its output has closed, and describes how it
    /// ended.
    pub(crate) async fn exit(&mut self) -> String {
        let status = tokio::time::timeout(EXIT_TIMEOUT, self.child.wait()).await;
        self.pipes.drain().await;
        match status.ok().and_then(Result::ok).map(|status| status.code()) {
            Some(Some(code @ 129..=192)) => format!("it was killed by signal {}", code - 128),
            Some(Some(code)) => format!("it exited with code {code}"),
            Some(None) => "it was killed".to_owned(),
            None => "it closed its output".to_owned(),
        }
    }

    /// Ignores the output of a program that takes no input. If it fails, returns its last line.
    pub(crate) async fn run_to_end(&mut self) -> Result<(), String> {
        while self.pipes.next_line(0).await.is_some() {}
        let how = self.exit().await;
        match self.exit_code() {
            Some(0) => Ok(()),
            _ => Err(self.pipes.log.last_line().unwrap_or(how)),
        }
    }

    /// Returns the exit code, if the process has exited with one.
    pub(crate) fn exit_code(&mut self) -> Option<i32> {
        self.child.try_wait().ok()??.code()
    }

    /// Drops the process on a blocking thread, so that the async caller is not blocked.
    pub(crate) async fn stop(self) {
        let _ = tokio::task::spawn_blocking(move || drop(self)).await;
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if !self.stops_gracefully {
            return;
        }
        // A container is not a descendant of the client that started it, so only the custom command
        // can stop it.
        self.pipes.close_stdin();
        if let Some(pid) = self.child.id().and_then(|id| rustix::process::Pid::from_raw(id as i32))
        {
            let _ = rustix::process::kill_process(pid, rustix::process::Signal::TERM);
        }
        wait_until(EXIT_TIMEOUT, || !matches!(self.child.try_wait(), Ok(None)));
    }
}

/// Blocks until a condition holds or the time is up.
pub(crate) fn wait_until(limit: Duration, mut condition: impl FnMut() -> bool) {
    let began = Instant::now();
    while !condition() && began.elapsed() < limit {
        ganglion_base::pause(Duration::from_millis(2));
    }
}
