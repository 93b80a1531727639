//! Creates the project, launches it, and lets miners and authors join.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use anyhow::{Context as _, ensure};
use ganglion::units;
use serde_json::Value;

use super::plan::LAUNCHER;
use super::{Operator, PRIVATE, PROJECT};

/// The content of the private test set.
pub(super) const SECRET: &str = "a private label that no backup may hold";
const TRACKS: &str = "
[manifest.tracks.calm]
share = 0.6
least_score = 0.1
params = { noise = 5 }
[manifest.tracks.wild]
share = 0.4
least_score = 0.1
params = { noise = 20 }
";

/// Writes what a model's cache has in a worker's directory: a program, and a link to it.
fn write_workers_files(dir: &Path) -> anyhow::Result<()> {
    let dir = dir.join("worker");
    fs::create_dir_all(&dir)?;
    fs::write(dir.join("tool"), "#!/bin/sh\n")?;
    fs::set_permissions(dir.join("tool"), Permissions::from_mode(0o700))?;
    Ok(symlink("tool", dir.join("current"))?)
}

/// Requires what [`write_workers_files`] wrote.
pub(super) fn require_workers_files(dir: &Path) -> anyhow::Result<()> {
    let link = dir.join("worker/current");
    ensure!(link.is_symlink(), "the worker's link is lost");
    ensure!(link.metadata()?.permissions().mode() & 0o100 > 0, "the worker's program cannot run");
    Ok(())
}

impl Operator {
    /// Replaces the first line of a project's file that begins with `start`.
    fn edit(&self, file: &str, start: &str, line: &str) -> anyhow::Result<()> {
        let path = self.path(PROJECT).join(file);
        let text = fs::read_to_string(&path)?;
        let old = text.lines().find(|line| line.starts_with(start));
        let old = old.with_context(|| format!("the template's {file} lacks {start}"))?;
        Ok(fs::write(&path, text.replacen(old, line, 1))?)
    }

    pub(super) fn append(&self, file: &str, text: &str) -> anyhow::Result<()> {
        let path = self.path(PROJECT).join(file);
        Ok(fs::write(&path, fs::read_to_string(&path)? + text)?)
    }

    /// Writes the project, with short epochs, trials and periods.
    fn create(&self) -> anyhow::Result<()> {
        if self.shape.is_competition {
            self.on(LAUNCHER, &format!("create {PROJECT} --competition"))?;
            self.edit("testnet.toml", "trials =", "trials = 1")?;
            self.edit("testnet.toml", "time_limit =", "time_limit = \"2s\"")?;
            self.append("testnet.toml", "\n[testnet]\nscoring_time = \"1s\"\n")?;
            self.edit("launch.toml", "hold =", "hold = 1")?;
            self.edit("launch.toml", "submission_work =", "submission_work = 1000")?;
            self.edit("launch.toml", "fetch_epochs =", "fetch_epochs = 1")?;
            self.add_private_data()?;
        } else {
            self.on(LAUNCHER, &format!("create {PROJECT}"))?;
            self.edit("testnet.toml", "answer_time =", "epoch_length = \"6s\"")?;
            self.edit("testnet.toml", "scoring_time =", "")?;
        }

        self.edit("testnet.toml", "batch_size =", "batch_size = 2")?;
        self.edit("launch.toml", "notice =", "notice = \"60s\"")?;
        // A long run rotates a key more often than two days allow.
        self.edit("launch.toml", "unbonding =", "unbonding = \"4m\"")?;
        if self.shape.has_tracks {
            self.append("testnet.toml", TRACKS)?;
        }
        Ok(())
    }

    fn add_private_data(&self) -> anyhow::Result<()> {
        if !self.on(LAUNCHER, "run --help")?.contains("--test-data") {
            self.log("  this binary knows no private data");
            return Ok(());
        }
        for (dir, text) in [(self.path(PRIVATE), SECRET), (self.path(PROJECT).join("public"), "0")]
        {
            fs::create_dir(&dir)?;
            fs::write(dir.join("labels"), text)?;
        }
        self.edit("ganglion.toml", "confined =", "confined = true\npublic_data = \"public\"")
    }

    /// The flag that gives a validator the private test set, if there is one.
    pub(super) fn test_data(&self) -> String {
        let dir = self.path(PRIVATE);
        if dir.exists() { format!("--test-data {PRIVATE}") } else { String::new() }
    }

    pub(super) fn invitation(&self) -> anyhow::Result<String> {
        let output: Value = self.on(LAUNCHER, "subnet invite --json")?.parse()?;
        Ok(output["line"].as_str().context("`subnet invite` printed no line")?.into())
    }

    pub(super) fn launch(&mut self) -> anyhow::Result<()> {
        self.wrap_binary()?;
        self.cluster.separate_logs = true;
        fs::create_dir(self.cluster.layout.logs())?;
        let mut lines = String::new();
        for at in 0..self.shape.founders {
            let machine = self.new_machine(&format!("v{at}"))?;
            self.machines.push(machine);
            if at != LAUNCHER {
                lines += &self.on(at, "founder --no-password")?;
            }
        }
        self.create()?;

        // In the first ten minutes, no empty node waits for a peer.
        let genesis = units::show_time(units::now_ms() / 1_000 * 1_000 - 3_600_000);
        let data = self.test_data();
        let launcher = &mut self.machines[LAUNCHER];
        launcher.start = format!(
            "launch {lines} --project {PROJECT} --address 127.0.0.1:{} --genesis-time {genesis} \
             --no-password --yes {data} {}",
            launcher.port,
            launcher.addresses()
        );
        self.start(LAUNCHER)?;
        let status = self.status(LAUNCHER)?.status;
        self.subnets.push(status.subnet);
        self.epoch_ms = status.epoch_ms;

        let line = self.invitation()?;
        for at in 1..self.shape.founders {
            let addresses = self.machines[at].addresses();
            self.machines[at].start =
                format!("founder {line} --yes --allow-code all {data} {addresses}");
            self.start(at)?;
        }
        self.machines.iter().try_for_each(|machine| write_workers_files(&machine.dir()))?;

        self.add_participants()?;
        self.check()
    }

    /// Lets the miner join. In a competition, the better entry is that of an author who leaves.
    fn add_participants(&mut self) -> anyhow::Result<()> {
        let miner = self.new_machine("miner")?;
        self.machines.push(miner);
        if !self.shape.is_competition {
            return self.join(self.miner(), "--mine");
        }

        self.enter()?;
        let track = if self.shape.has_tracks { "--track wild" } else { "" };
        self.join(self.miner(), &format!("--submit {PROJECT}/baseline.py {track}"))
    }

    /// Registers a miner. The launcher pays for its uid, which spares the proof of work.
    fn join(&mut self, at: usize, role: &str) -> anyhow::Result<()> {
        let line = self.invitation()?;
        Self::copy_keys(&self.machines[LAUNCHER].home, &self.machines[at].home, "keys/coldkeys")?;
        let addresses = self.machines[at].addresses();
        self.machines[at].start =
            format!("join {line} {role} --burn --yes --allow-code all {addresses}");
        self.start(at)?;
        self.machines[at].start = "run".into();

        let done = if self.shape.is_competition { "may go offline" } else { "Joined." };
        self.eventually("a miner cannot join", |operator| {
            ensure!(fs::read_to_string(operator.log_of(at))?.contains(done), "it lacks {done:?}");
            Ok(())
        })
    }

    /// An author submits an entry, and leaves as soon as `submit` allows it.
    pub(super) fn enter(&mut self) -> anyhow::Result<()> {
        let name = format!("author-{}", self.step);
        let code = fs::read_to_string(self.path(PROJECT).join("better.py"))?;
        fs::write(self.path("entry.py"), format!("{code}# {name}\n"))?;

        let author = self.new_machine(&name)?;
        self.machines.push(author);
        let at = self.machines.len() - 1;
        self.join(at, "--submit entry.py")?;
        self.machines[at].hotkey = self.status(at)?.status.hotkey;
        self.machines[at].stop()
    }
}
