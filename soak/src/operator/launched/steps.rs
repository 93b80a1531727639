//! The accidents, and the procedures that the manual gives for them.

use std::fs;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use ganglion_base::files::{self, Access};
use ganglion_types::package::PARAM;
use serde_json::Value;

use super::founding::require_workers_files;
use super::machine::{DISK, LOW_DISK};
use super::plan::{LAUNCHER, Step};
use super::{Operator, PROJECT};
use crate::cluster::pause;

impl Operator {
    pub(super) fn perform(&mut self, step: &Step) -> anyhow::Result<()> {
        // The checks end just after a decision, but accidents happen in every phase.
        pause(Duration::from_millis(self.random.below(self.epoch_ms)));

        match step {
            Step::Kill(all) => {
                all.iter().for_each(|at| self.machines[*at].kill());
                all.iter().try_for_each(|at| self.start(*at))
            }
            Step::LowDisk => self.lower_disks(),
            Step::Rotate(all) => all.iter().try_for_each(|at| self.rotate(*at)),
            Step::Restore(at) => {
                self.machines[*at].kill();
                self.restore(*at, &self.nightly(*at))?;
                self.start(*at)
            }
            Step::Move(at) => self.move_node(*at),
            Step::UndoneMove(at) => self.undo_move(*at),
            Step::Standby(at) => self.take_over(*at),
            Step::Upgrade => self.upgrade_and_undo(),
            Step::Enter => self.enter(),
            Step::Relaunch(gone) => self.relaunch(gone),
        }
    }

    fn pause_epochs(&self, epochs: u64) {
        pause(Duration::from_millis(epochs * self.epoch_ms));
    }

    fn lower_disks(&mut self) -> anyhow::Result<()> {
        self.founders.iter().try_for_each(|at| self.machines[*at].resize_disk(LOW_DISK))?;
        self.pause_epochs(2);
        self.check_entries()?;

        self.eventually("a low disk raises no notice", |operator| {
            operator.founders.iter().try_for_each(|at| {
                let seen = operator.status(*at)?;
                ensure!(seen.shows("disk_low"), "v{at} {seen}");
                Ok(())
            })
        })?;
        self.founders.iter().try_for_each(|at| self.machines[*at].resize_disk(DISK))
    }

    fn rotate(&mut self, at: usize) -> anyhow::Result<()> {
        let new = format!("key-{}", self.step);
        self.on(at, &format!("keys new --name {new} --no-password"))?;
        self.on(at, &format!("rotate --from {} --to {new}", self.machines[at].key))?;
        // Until it is restarted, the node has a key without a uid.
        pause(Duration::from_secs(3));
        self.on(at, &format!("keys use {new}"))?;

        let machine = &mut self.machines[at];
        machine.key = new;
        machine.start = "run".into();
        machine.stop()?;
        self.start(at)?;
        self.settle().map(drop)
    }

    /// Restores a stopped node on a new machine, which takes over the address.
    fn restore(&mut self, at: usize, backup: &str) -> anyhow::Result<()> {
        let home = self.new_home()?;
        let machine = &mut self.machines[at];
        Self::copy_keys(&machine.home, &home, "keys")?;
        machine.home = home;
        machine.start = "run".into();

        self.on(at, &format!("restore {backup} --wait-for-peer"))?;
        self.judge_backup(require_workers_files(&self.machines[at].dir()))
    }

    fn move_node(&mut self, at: usize) -> anyhow::Result<()> {
        self.machines[at].stop()?;
        let history = self.on(at, "keys history export")?;
        files::write_atomic(&self.path("node.history"), history.as_bytes(), Access::Private, true)?;
        self.on(at, "backup --out move.backup --force")?;

        self.restore(at, "move.backup")?;
        self.on(at, "keys history import node.history")?;
        self.start(at)
    }

    /// Goes back to the old machine, although the new one has signed. The miner, which may be the
    /// only other node with the later epochs, is away at first.
    fn undo_move(&mut self, at: usize) -> anyhow::Result<()> {
        let old = self.machines[at].home.clone();
        self.move_node(at)?;
        self.settle()?;
        self.settle()?;

        let miner = self.miner();
        self.machines[at].kill();
        self.machines[miner].stop()?;
        self.machines[at].home = old;
        self.on(at, "keys history reinstate --yes")?;
        self.start(at)?;
        self.pause_epochs(3);
        self.poll()?;
        self.start(miner)
    }

    fn take_over(&mut self, at: usize) -> anyhow::Result<()> {
        let old = self.status(at)?.status.hotkey;
        let standby = self.new_machine("standby")?;
        let failed = &self.machines[at];
        Self::copy_keys(&failed.home, &standby.home, "keys/coldkeys")?;
        // The guide has operators set up the same worker.
        let worker = failed.dir().join("worker");
        self.machines.push(standby);

        let new = self.machines.len() - 1;
        let flags = format!("{} {}", self.test_data(), self.machines[new].addresses());
        let role = "--validate --archive true --allow-code all";
        self.on(new, &format!("join {} {role} --no-run {flags}", self.invitation()?))?;
        let copy = self.machines[new].dir().to_string_lossy().into_owned();
        crate::namespaces::call("cp", &["-a", &worker.to_string_lossy(), &copy])?;
        self.start(new)?;
        self.settle()?;

        self.machines.swap_remove(at).kill();
        self.machines[at].name = format!("v{at}");
        self.on(at, &format!("rotate --from {old} --to default")).map(drop)
    }

    fn package_in_force(&self, at: usize) -> anyhow::Result<Value> {
        Ok(self.get::<Value>(at, "/v1/parameters")?["task_params"][PARAM].take())
    }

    fn upgrade_and_undo(&mut self) -> anyhow::Result<()> {
        let former = self.package_in_force(LAUNCHER)?;
        self.append("validator.py", &format!("# Step {}\n", self.step))?;
        self.on(LAUNCHER, &format!("propose {PROJECT} --yes"))?;
        let pending: Value = self.get(LAUNCHER, "/v1/revisions")?;
        let id = pending["revisions"][0]["id"].as_u64().context("no revision is pending")?;

        // A quorum is enough for both votes. The others have allowed all code.
        let voters = self.founders[..=self.founders.len() * 2 / 3].to_vec();
        self.settle()?;
        self.on_each(&voters[1..], &format!("review --approve {id}"))?;
        self.eventually("an upgrade does not take effect", |operator| {
            voters.iter().try_for_each(|at| {
                ensure!(operator.package_in_force(*at)? != former, "v{at} has the former code");
                Ok(())
            })
        })?;

        self.on_each(&voters, &format!("review --undo {id}"))?;
        self.eventually("an upgrade is not undone", |operator| {
            ensure!(operator.package_in_force(LAUNCHER)? == former, "the new code is in force");
            Ok(())
        })
    }

    fn relaunch(&mut self, gone: &[usize]) -> anyhow::Result<()> {
        gone.iter().for_each(|at| self.machines[*at].kill());
        self.founders.retain(|at| !gone.contains(at));

        let uids = gone.iter().map(|at| format!(" --without {}", self.machines[*at].hotkey));
        let line = format!("subnet relaunch{}", String::from_iter(uids));
        let _ = fs::remove_file(self.path("successor.toml"));
        self.eventually("a halted subnet cannot be relaunched", |operator| {
            operator.pause_epochs(1);
            operator.attempt(LAUNCHER, &line)?.success().map(drop)
        })?;

        self.on(LAUNCHER, "subnet switch successor.toml")?;
        self.subnets.push(self.status(LAUNCHER)?.status.subnet);
        let line = self.invitation()?;
        for at in self.running().into_iter().filter(|at| *at != LAUNCHER) {
            self.on(at, &format!("join {line} --yes"))?;
        }

        // The first author has been away since the launch, and has only the invitation.
        if self.shape.is_competition {
            self.on(self.miner() + 1, &format!("join {line} --yes --unverified --no-run"))?;
        }
        Ok(())
    }
}
