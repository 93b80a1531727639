//! Runs the binary's commands in the nodes' home, and writes them to `logs/operator.log`.

use std::fs::File;
use std::io::{Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use ganglion::{config, keys, units};
use ganglion_testnet::set_home;
use ganglion_testnet::spec::Role;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::plan::FOUNDER;
use super::{HISTORY_EPOCHS, Operator};
use crate::cluster::{Cluster, POLL_INTERVAL, note, pause};

/// A command that has ended.
#[derive(Debug)]
pub(super) struct Ended {
    line: String,
    pub(super) succeeded: bool,
    pub(super) stdout: String,
    pub(super) stderr: String,
}

impl Ended {
    pub(super) fn success(self) -> anyhow::Result<Self> {
        let words: Vec<&str> = self.stderr.split_whitespace().collect();
        ensure!(self.succeeded, "`ganglion {}` failed: {}", self.line, words.join(" "));
        Ok(self)
    }
}

fn text_of(mut file: File) -> anyhow::Result<String> {
    let mut text = String::new();
    file.rewind()?;
    file.read_to_string(&mut text)?;
    Ok(text)
}

pub(super) fn transcribe(cluster: &Cluster, text: &str) {
    let log = File::options().create(true).append(true).open(cluster.log("operator"));
    let entry = format!("{} {}\n", units::show_time(units::now_ms()), text.trim_end());
    // No check depends on this log.
    let _ = log.and_then(|mut log| log.write_all(entry.as_bytes()));
}

/// Runs a command with the words of `line` as its arguments. Its output goes to `pipe`, if any.
pub(super) fn attempt_in(
    cluster: &Cluster,
    home: &Path,
    line: &str,
    limit: Duration,
    pipe: Option<Stdio>,
) -> anyhow::Result<Ended> {
    transcribe(cluster, &format!("$ ganglion {line}"));
    let stdout = tempfile::tempfile()?;
    let stderr = tempfile::tempfile()?;
    let mut command = Command::new(&cluster.binary);
    set_home(&mut command, home);
    let mut child = command
        .args(line.split_whitespace())
        .current_dir(cluster.layout.dir())
        .stdin(Stdio::null())
        .stdout(pipe.unwrap_or(stdout.try_clone()?.into()))
        .stderr(stderr.try_clone()?)
        .spawn()?;

    let began = Instant::now();
    while child.try_wait()?.is_none() && began.elapsed() < limit {
        pause(POLL_INTERVAL);
    }
    child.kill()?;
    let status = child.wait()?;

    let stdout = text_of(stdout)?;
    let stderr = text_of(stderr)?;
    transcribe(cluster, &format!("{status}\n{stdout:.1500}{stderr}"));
    ensure!(status.code().is_some(), "`ganglion {line}` timed out or crashed: {status}");
    ensure!(status.code() != Some(101), "`ganglion {line}` panicked: {stderr}");
    Ok(Ended { line: line.into(), succeeded: status.success(), stdout, stderr })
}

impl Operator {
    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.cluster.layout.dir().join(name)
    }

    /// Prints a progress line, and logs it.
    pub(super) fn log(&self, line: &str) {
        note(line);
        transcribe(&self.cluster, line);
    }

    pub(super) fn attempt(&self, line: &str, pipe: Option<Stdio>) -> anyhow::Result<Ended> {
        attempt_in(&self.cluster, self.cluster.layout.dir(), line, self.timeout, pipe)
    }

    /// Runs a command that must succeed, and returns its output.
    pub(super) fn call(&self, line: &str) -> anyhow::Result<String> {
        Ok(self.attempt(line, None)?.success()?.stdout)
    }

    /// Like [`Self::call`], for one node.
    pub(super) fn on(&self, node: usize, line: &str) -> anyhow::Result<String> {
        self.call(&format!("{line} --node {}", self.name(node)))
    }

    pub(super) fn get<T: DeserializeOwned>(&self, node: usize, route: &str) -> anyhow::Result<T> {
        self.cluster
            .client(node)?
            .get(route)
            .with_context(|| format!("{route} of {}", self.name(node)))
    }

    pub(super) fn invitation(&self, node: usize, flags: &str) -> anyhow::Result<String> {
        let output: Value = self.on(node, &format!("subnet invite --json {flags}"))?.parse()?;
        Ok(output["line"].as_str().context("`subnet invite` printed no line")?.into())
    }

    /// The flag that makes a node another's bootnode.
    pub(super) fn bootnode(&self, node: usize) -> String {
        let record = &self.cluster.nodes[node].record;
        let peer = keys::peer_id(&record.hotkey.parse().expect("a key file has a valid address"));
        format!(" --bootnode /ip4/{}/tcp/{}/p2p/{peer}", self.cluster.host(node), record.p2p_port)
    }

    /// The flags for the addresses of a node's current machine.
    pub(super) fn addresses(&self, node: usize) -> String {
        let host = self.cluster.host(node);
        let record = &self.cluster.nodes[node].record;
        format!("--listen /ip4/{host}/tcp/{} --api {host}:{}", record.p2p_port, record.api_port)
    }

    /// The launch guide's settings, with a short retention. `prune_log` keeps its default.
    pub(super) fn settings(&self, node: usize) -> String {
        let mut flags = format!(
            "--hotkey {} --snapshot-every 16 {}",
            self.sites[node].key,
            self.addresses(node)
        );
        // Peers see connections come from 127.0.0.1, and would dial back to the wrong address.
        flags += " --nat none";
        if self.is_archive(node) {
            flags += " --archive true";
        } else {
            flags += &format!(" --history-epochs {HISTORY_EPOCHS}");
        }
        if self.shape.role(node) != Role::Observer {
            flags += " --worker-command ./worker";
        }
        flags
    }

    /// The flags that create a node without an invitation.
    pub(super) fn launch_flags(&self, node: usize) -> String {
        let bootnode = if node == FOUNDER { String::new() } else { self.bootnode(FOUNDER) };
        format!("--manifest subnet.toml {}{bootnode}", self.settings(node))
    }

    /// A node without a settings file runs as in a container, with its settings given at each start.
    pub(super) fn has_settings_file(&self, node: usize) -> bool {
        self.cluster.dir(node).join(config::FILE_NAME).exists()
    }

    pub(super) fn start(&mut self, node: usize) -> anyhow::Result<()> {
        let mut flags = if self.has_settings_file(node) {
            self.addresses(node)
        } else {
            format!("--init {}", self.launch_flags(node))
        };
        flags += &self.sites[node].flags;

        transcribe(&self.cluster, &format!("$ ganglion run --node {} {flags}", self.name(node)));
        let home = self.path("");
        self.cluster.start_with(node, |command| {
            command.args(flags.split_whitespace()).current_dir(home);
        })
    }
}
