//! A participant's machine: a home on a disk of its own, two ports, and the node's process.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, bail};
use ganglion::api::Client;
use ganglion_base::files::shell_word;
use ganglion_testnet::process;
use ganglion_testnet::{Launched, log_to, set_home};
use rustix::process::Signal;
use serde::de::DeserializeOwned;

use super::Operator;
use super::plan::LAUNCHER;
use crate::namespaces::call;
use crate::operator::commands::{Ended, attempt_in, transcribe};
use crate::reopen;

/// Sizes of a disk, which uses memory only for its files. A node wants 1 GiB free.
pub(super) const DISK: &str = "size=16g";
pub(super) const LOW_DISK: &str = "size=900m";

#[derive(Debug)]
pub(super) struct Machine {
    pub(super) name: String,
    pub(super) home: PathBuf,
    /// For peers. The API has the next one.
    pub(super) port: u16,
    /// The name of the current hotkey.
    pub(super) key: String,
    /// Its address, as the node last showed it.
    pub(super) hotkey: String,
    /// The command that starts the node. Operators repeat the one that created it.
    pub(super) start: String,
    process: Option<Launched>,
}

impl Machine {
    pub(super) const fn is_running(&self) -> bool {
        self.process.is_some()
    }

    pub(super) fn dir(&self) -> PathBuf {
        self.home.join("nodes/default")
    }

    /// The flags for its ports.
    pub(super) fn addresses(&self) -> String {
        format!("--listen /ip4/127.0.0.1/tcp/{} --api 127.0.0.1:{}", self.port, self.port + 1)
    }

    pub(super) fn resize_disk(&self, size: &str) -> anyhow::Result<()> {
        call("mount", &["-o", &format!("remount,{size}"), &self.home.to_string_lossy()])
    }

    pub(super) fn kill(&mut self) {
        self.process = None;
    }

    pub(super) fn stop(&mut self) -> anyhow::Result<()> {
        let mut child = self.process.take().context("the node is not running")?;
        child.signal(Signal::TERM)?;
        child.wait(Duration::from_secs(30)).map(drop).context("a node does not stop")
    }
}

impl Operator {
    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.cluster.layout.dir().join(name)
    }

    /// Makes every command run as an ordinary user, since the namespace's root has no other user
    /// for the sandbox. The kernel ends them with this program, as only `run` can watch its input.
    pub(super) fn wrap_binary(&mut self) -> anyhow::Result<()> {
        let binary = shell_word(&self.cluster.binary.to_string_lossy());
        let user = "unshare --map-user=1000 --map-group=1000 setpriv --pdeathsig KILL";
        self.cluster.binary = self.path("ganglion");
        fs::write(&self.cluster.binary, format!("#!/bin/sh\nexec {user} {binary} \"$@\"\n"))?;
        Ok(fs::set_permissions(&self.cluster.binary, Permissions::from_mode(0o700))?)
    }

    fn home(&self, number: u16) -> PathBuf {
        self.path(&format!("home-{number}"))
    }

    pub(super) fn new_home(&mut self) -> anyhow::Result<PathBuf> {
        self.homes += 1;
        let home = self.home(self.homes);
        fs::create_dir(&home)?;
        call(
            "mount",
            &["-t", "tmpfs", "-o", DISK, "-o", "mode=700", "tmpfs", &home.to_string_lossy()],
        )?;
        Ok(home)
    }

    /// Makes a machine. The ports are free, because the network namespace is this trial's.
    pub(super) fn new_machine(&mut self, name: &str) -> anyhow::Result<Machine> {
        let home = self.new_home()?;
        let port = 21_000 + 2 * self.homes;
        if self.shape.is_closed && self.machines.len() != LAUNCHER {
            let rule = format!("tcp dport {port} tcp flags == syn reject with tcp reset");
            let chain = format!("chain input {{ type filter hook input priority 0; {rule}; }}");
            call("nft", &[&format!("table inet closed {{ {chain}; }}")])?;
        }

        let (key, start) = ("default".into(), "run".into());
        Ok(Machine {
            name: name.into(),
            home,
            port,
            key,
            hotkey: String::new(),
            start,
            process: None,
        })
    }

    /// Copies keys, as the manual has operators do. `kind` is a directory in a home.
    pub(super) fn copy_keys(from: &Path, to: &Path, kind: &str) -> anyhow::Result<()> {
        ganglion_base::files::create_private_dir(&to.join(kind))?;
        reopen::copy(&from.join(kind), &to.join(kind))
    }

    pub(super) fn attempt(&self, at: usize, line: &str) -> anyhow::Result<Ended> {
        let machine = &self.machines[at];
        transcribe(&self.cluster, &format!("on {}:", machine.name));
        attempt_in(&self.cluster, &machine.home, line, self.timeout, None)
    }

    /// Runs a command that must succeed, and returns its output.
    pub(super) fn on(&self, at: usize, line: &str) -> anyhow::Result<String> {
        Ok(self.attempt(at, line)?.success()?.stdout)
    }

    /// Runs a command on several machines side by side, since each waits for an epoch to close.
    pub(super) fn on_each(&self, all: &[usize], line: &str) -> anyhow::Result<()> {
        std::thread::scope(|scope| {
            let threads = Vec::from_iter(all.iter().map(|at| scope.spawn(|| self.on(*at, line))));
            threads.into_iter().try_for_each(|thread| {
                thread.join().ok().context("the thread of a command panicked")?.map(drop)
            })
        })
    }

    pub(super) fn get<T: DeserializeOwned>(&self, at: usize, route: &str) -> anyhow::Result<T> {
        let Machine { name, port, .. } = &self.machines[at];
        let client = Client::new(&format!("127.0.0.1:{}", port + 1))?;
        client.get(route).with_context(|| format!("{route} of {name}"))
    }

    pub(super) fn log_of(&self, at: usize) -> PathBuf {
        self.cluster.log(&self.machines[at].name)
    }

    /// Starts a node, and waits until its API answers.
    pub(super) fn start(&mut self, at: usize) -> anyhow::Result<()> {
        let Machine { name, home, start, .. } = &self.machines[at];
        transcribe(&self.cluster, &format!("on {name}: $ ganglion {start}"));

        let mut command = Command::new(&self.cluster.binary);
        command.args(start.split_whitespace()).current_dir(self.cluster.layout.dir());
        command.stdin(std::process::Stdio::null());
        set_home(&mut command, home);
        self.machines[at].process = Some(Launched::spawn(log_to(&mut command, &self.log_of(at))?)?);

        self.eventually("a node does not start", |operator| operator.status(at).map(drop))
    }

    /// Fails if a node has exited by itself.
    pub(super) fn require_alive(&mut self, at: usize) -> anyhow::Result<()> {
        let Some(status) = self.machines[at].process.as_mut().and_then(Launched::ended) else {
            return Ok(());
        };
        let tail = process::tail(&self.log_of(at), 15).join("\n");
        bail!("{} exited unexpectedly: {}\n{tail}", self.machines[at].name, process::how(status))
    }

    /// Ends the nodes and unmounts their disks, so that the trial's directory can be removed.
    pub(super) fn dismantle(&mut self) {
        self.machines.clear();
        for number in 1..=self.homes {
            // The mounts end with this program's namespace anyway.
            let _ = call("umount", &["--lazy", &self.home(number).to_string_lossy()]);
        }
    }
}
