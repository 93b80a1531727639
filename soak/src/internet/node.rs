//! One operator of the trial, who uses only the commands of the guides.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, bail};
use ganglion_testnet::spec::Role;
use ganglion_testnet::{Launched, log_to};
use serde::de::DeserializeOwned;

use super::hosts::Kind;
use super::worker;

/// A host with its own home directory, and its node.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) role: Role,
    pub(super) site: usize,
    pub(super) kind: Kind,
    pub(super) namespace: String,
    pub(super) hotkey: String,
    pub(super) binary: PathBuf,
    pub(super) home: PathBuf,
    pub(super) process: Option<Launched>,
}

impl Node {
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &self.namespace]).arg(&self.binary).args(arguments);
        command.env_clear().env("PATH", std::env::var_os("PATH").unwrap_or_default());
        command.env("GANGLION_HOME", &self.home).stdin(Stdio::null());
        command
    }

    /// Runs a command on the host, and returns its output.
    pub(super) fn call(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let output = self.command(arguments).output()?;
        if !output.status.success() {
            let error = String::from_utf8_lossy(&output.stderr);
            bail!("`ganglion {}` failed on {}: {error}", arguments.join(" "), self.name);
        }
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Returns the JSON output of a command, or `None` while the node does not answer.
    pub(super) fn ask<T: DeserializeOwned>(&self, arguments: &[&str]) -> Option<T> {
        serde_json::from_str(&self.call(&[arguments, &["--json"]].concat()).ok()?).ok()
    }

    /// Creates the keys, and returns the node's entry for the manifest.
    pub(super) fn create_keys(&mut self) -> anyhow::Result<String> {
        let new = |role| {
            self.call(&["keys", "new", "--role", role, "--name", "default", "--no-password"])
        };
        new("coldkey")?;
        let text = new("hotkey")?;
        let address = text.split_whitespace().skip_while(|word| *word != "address").nth(1);
        self.hotkey = address.context("`keys new` shows no address")?.to_owned();
        let role: &[&str] = match self.role {
            Role::Validator => &["validator", "--stake", "1000"],
            Role::Miner => &["miner"],
            _ => return Ok(String::new()),
        };
        let entry = ["subnet", "entry", "--hotkey", "default", "--coldkey", "default", "--role"];
        self.call(&[&entry, role].concat())
    }

    /// Starts the node with `ganglion join`, which also resumes it.
    pub(super) fn join(&mut self, invitation: &str, more: &[&str]) -> anyhow::Result<()> {
        let program = std::env::current_exe()?;
        let worker = format!("'{}' {} -", program.display(), worker::COMMAND);
        let role = if self.role == Role::Validator { "--validate" } else { "--mine" };
        let join =
            ["join", invitation, role, "--worker-command", &worker, "--yes", "--no-password"];
        self.start(&[&join, more].concat())
    }

    pub(super) fn start(&mut self, arguments: &[&str]) -> anyhow::Result<()> {
        let mut command = self.command(arguments);
        if let Some(filter) = std::env::var_os("GANGLION_LOG") {
            command.env("GANGLION_LOG", filter);
        }
        self.process = Some(Launched::spawn(log_to(&mut command, &self.log())?)?);
        Ok(())
    }

    pub(super) fn kill(&mut self) {
        if let Some(mut process) = self.process.take() {
            // This fails only if the process has already exited.
            let _ = process.kill();
        }
    }

    /// Fails if the node has exited by itself.
    pub(super) fn check_alive(&mut self) -> anyhow::Result<()> {
        if let Some(status) = self.process.as_mut().and_then(Launched::ended) {
            let tail = ganglion_testnet::process::tail(&self.log(), 10).join("\n");
            bail!("{} exited unexpectedly: {status}\n{tail}", self.name);
        }
        Ok(())
    }

    /// Returns the log's first line about a panic. A task can panic while its process goes on.
    pub(super) fn first_panic(&self) -> Option<String> {
        let log = std::fs::read_to_string(self.log()).ok()?;
        log.lines().find(|line| line.contains("panicked at")).map(str::to_owned)
    }

    fn log(&self) -> PathBuf {
        Path::with_extension(&self.home, "log")
    }
}
