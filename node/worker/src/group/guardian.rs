//! The guardian: a shell that kills a child's process tree when a pipe from this process closes.
//!
//! The kernel closes the pipe even after SIGKILL. A parent-death signal would reach only the direct
//! child, and would fire when the spawning thread ends. A shell, unlike a second copy of this
//! executable, also works for programs that embed the node.
//!
//! On Linux the guardian finds descendants that left the process group (`setsid`, `timeout`, a shell
//! with job control) by their parents, and by a marker variable that they inherit.

use std::io::{self, PipeWriter, Write as _};
use std::process::Stdio;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};

use rustix::process::Pid;
use tokio::process::{Child, Command};

/// The guardian's script. It is smaller than any pipe buffer, so writing it never blocks.
const SCRIPT: &str = include_str!("guardian.sh");
/// How long to wait for a guardian to exit. After that it continues in the background.
const FINISH: Duration = Duration::from_secs(2);

/// A running guardian. Dropping this makes it kill the process tree.
#[derive(Debug)]
pub(super) struct Guardian {
    pipe: PipeWriter,
    shell: Child,
}

impl Guardian {
    /// Starts a guardian for `command`, and adds the marker to the command's environment.
    pub(super) fn start(command: &mut Command) -> io::Result<Self> {
        let marker = new_marker();
        let (input, mut pipe) = io::pipe()?;
        pipe.write_all(format!("marker={marker}\n{SCRIPT}").as_bytes())?;
        let shell = Command::new("/bin/sh")
            .args(["-s", "guardian"])
            .env_clear()
            .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
            .current_dir("/")
            // Use a separate process group, so that signals to this process's group or the child's
            // do not reach the guardian.
            .process_group(0)
            .stdin(input)
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()?;
        command.env(marker, "1");
        Ok(Self { pipe, shell })
    }

    /// Sends the id of the child's process group to the guardian.
    pub(super) fn set_leader(&mut self, leader: Pid) {
        // This fails only if the guardian was killed.
        let _ = self.pipe.write_all(format!("leader={}\n", leader.as_raw_nonzero()).as_bytes());
    }

    /// Like [`Self::finish`], for a destructor. It blocks the thread, usually for some milliseconds.
    pub(super) fn finish_blocking(self) {
        let Self { pipe, mut shell } = self;
        drop(pipe);
        let began = Instant::now();
        while matches!(shell.try_wait(), Ok(None)) && began.elapsed() < FINISH {
            ganglion_base::pause(Duration::from_millis(1));
        }
    }

    /// Makes the guardian kill the process tree, and waits for it to finish.
    pub(super) async fn finish(self) {
        let Self { pipe, mut shell } = self;
        drop(pipe);
        let _ = tokio::time::timeout(FINISH, shell.wait()).await;
    }
}

/// Returns a unique environment variable name. Because names differ, a nested group inherits the
/// markers of all enclosing ones.
fn new_marker() -> String {
    static COUNT: AtomicU64 = AtomicU64::new(0);
    let time = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos();
    let count = COUNT.fetch_add(1, Ordering::Relaxed);
    format!("GANGLION_GROUP_{}_{time}_{count}", std::process::id())
}
