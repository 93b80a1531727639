//! A worker's process group, used to kill the worker together with the processes it started.

/// The process group that a child leads. A command is often a wrapper, as `uv run` or a script: killing it
/// alone would leave the model running, with its memory and its GPU, beside the one started next.
///
/// What is left of the group is killed on drop. What left it by `setsid` is on its own.
#[derive(Debug)]
pub struct Group {
    #[cfg(unix)]
    leader: Option<rustix::process::Pid>,
    #[cfg(unix)]
    _watchdog: Option<tokio::process::Child>,
}

/// Starts a shell in the group that kills all of it once its stdin ends. Only this process holds the
/// other end of that pipe, so the worker dies with the node even if the node is killed outright.
/// Without a shell, as in a minimal container, the worker still sees its own stdin end.
#[cfg(unix)]
fn watchdog(group: i32) -> Option<tokio::process::Child> {
    use std::process::Stdio;
    let mut command = tokio::process::Command::new("/bin/sh");
    command.args(["-c", "read -r _; kill -s KILL 0"]).env_clear().process_group(group);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().ok()
}

impl Group {
    /// That of a child spawned with `process_group(0)`.
    #[cfg(unix)]
    pub fn of(child: &tokio::process::Child) -> Self {
        let leader = child.id().and_then(|id| i32::try_from(id).ok());
        let _watchdog = leader.and_then(watchdog);
        Self { leader: leader.and_then(rustix::process::Pid::from_raw), _watchdog }
    }

    /// There are none: the child is killed alone.
    #[cfg(not(unix))]
    pub fn of(_: &tokio::process::Child) -> Self {
        Self {}
    }

    /// Kills everybody in it, once. Best before the leader is waited for: from then on its number may be given
    /// to another process, though only after all numbers were, and never while somebody is left in the group.
    pub fn kill(&mut self) {
        #[cfg(unix)]
        if let Some(leader) = self.leader.take() {
            // An error means that nobody is left.
            let _ = rustix::process::kill_process_group(leader, rustix::process::Signal::KILL);
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.kill();
    }
}
