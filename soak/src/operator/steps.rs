//! The accidents, and the procedures that the manual gives for them.

use std::time::Duration;
use std::{fs, thread};

use anyhow::{Context as _, anyhow, ensure};
use ganglion::keys::KeyKind;
use ganglion_base::files::{self, Access};
use ganglion_testnet::ports::Ports;
use ganglion_testnet::spec::Role;

use super::backups::Backup;
use super::copies::Copies;
use super::damage::{self, Flip, Part};
use super::plan::{Comeback, Step, Way};
use super::{EPOCH_MS, Invariant, Operator};
use crate::cluster::pause;
use crate::reopen;

impl Operator {
    pub(super) fn perform(&mut self, step: &Step) -> anyhow::Result<()> {
        // The checks end just after a decision, but accidents happen in every phase.
        pause(Duration::from_millis(self.random.below(EPOCH_MS)));

        match step {
            Step::Kill(nodes) => {
                self.cluster.kill_all(nodes)?;
                nodes.iter().try_for_each(|node| self.start(*node))
            }
            Step::Leave(node) => self.cluster.kill(*node),
            Step::Return(node) => {
                self.sites[*node].is_stale = true;
                self.sites[*node].overdue = None;
                self.start(*node)
            }
            Step::Flip(node, part) => self.flip(*node, *part),
            Step::SlowBackup(node) => self.back_up_slowly(*node),
            Step::Lose(nodes) => self.lose(nodes),
            Step::RestoreAll => self.restore_all(),
            Step::Move(nodes) => self.move_in_turn(nodes),
            Step::Rotate(node) => self.rotate(*node),
            Step::Newcomer => self.admit_newcomer(),
        }
    }

    /// Damages a running node, whose nightly backup runs before the repair.
    fn flip(&mut self, node: usize, part: Part) -> anyhow::Result<()> {
        let intact = self.next_backup(node);
        let dir = self.cluster.dir(node);
        let flip = damage::flip(&dir, part, &mut self.random)?;
        let Flip { part, ref file, offset, epoch, .. } = flip;
        let record = epoch.map_or_default(|epoch| format!(", in epoch {epoch}"));
        self.log(&format!("  byte {offset} of {}{record}", file.strip_prefix(&dir)?.display()));

        let copies = &mut self.sites[node].copies;
        if let Some(rows) = damage::rows_in(file) {
            copies.cuts.retain(|epoch| !rows.contains(epoch));
        } else if let Some(epoch) = epoch {
            copies.results.remove(&epoch);
            if part != Part::Results {
                copies.cuts.remove(&epoch);
            }
        }

        // A bit in padding is no damage. What a backup finds, the node must find too.
        if self.back_up_damaged(node, intact)? {
            self.eventually(Invariant::Noticed, |operator| {
                let seen = operator.status(node)?;
                ensure!(seen.shows("damaged") || flip.is_gone(), "{} {seen}", operator.name(node));
                Ok(())
            })?;
        }
        self.repair(node)
    }

    pub(super) fn repair(&mut self, node: usize) -> anyhow::Result<()> {
        self.cluster.stop(node)?;
        self.on(node, "recover")?;
        self.start(node)
    }

    /// Takes a stopped node's directory away. The last one stays in `lost/`, for diagnosis.
    fn discard_disk(&mut self, node: usize) -> anyhow::Result<()> {
        let lost = self.path("lost").join(self.name(node));
        reopen::remove(&lost)?;
        fs::rename(self.cluster.dir(node), lost)?;

        let site = &mut self.sites[node];
        site.copies = Copies::default();
        site.flags.clear();
        site.overdue = None;
        Ok(())
    }

    fn change_address(&mut self, node: usize) -> anyhow::Result<()> {
        self.cluster.nodes[node].record.p2p_port = Ports::default().take()?;
        Ok(())
    }

    fn lose(&mut self, lost: &[(usize, Comeback)]) -> anyhow::Result<()> {
        let nodes: Vec<usize> = lost.iter().map(|(node, _)| *node).collect();
        self.cluster.kill_all(&nodes)?;

        let mut restored = Vec::new();
        for &(node, comeback) in lost {
            self.discard_disk(node)?;
            if comeback != Comeback::EmptyVolume {
                self.change_address(node)?;
            }
            let backups = &self.sites[node].backups;
            match comeback {
                Comeback::EmptyVolume => {}
                Comeback::Join => self.join(node)?,
                Comeback::LastBackup => restored.push((node, backups[backups.len() - 1].clone())),
                Comeback::FirstBackup => restored.push((node, backups[0].clone())),
            }
        }

        self.restore(&restored)?;
        for (node, _) in &restored {
            self.sites[*node].is_stale = true;
        }
        // The owner of two restored nodes gives one the other's new address.
        if let [(one, _), (other, _)] = restored[..] {
            let flag = self.bootnode(one.min(other));
            self.sites[one.max(other)].flags += &flag;
        }
        nodes.iter().try_for_each(|node| self.start(*node))
    }

    /// Creates a node's directory from a running node's invitation.
    fn join(&mut self, node: usize) -> anyhow::Result<()> {
        let host = self.any_running();
        let line = self.invitation(host, "")?;
        let coldkey = &self.cluster.nodes[node].record.coldkey;
        let role = match self.shape.role(node) {
            Role::Validator => format!("--validate --coldkey {coldkey}"),
            Role::Miner => format!("--mine --coldkey {coldkey}"),
            Role::Bootnode | Role::Observer => String::new(),
        };
        self.on(node, &format!("join {line} --no-run {role} {}", self.settings(node))).map(drop)
    }

    /// Restores nodes side by side, since each command may wait for peers that are down.
    fn restore(&mut self, nodes: &[(usize, Backup)]) -> anyhow::Result<()> {
        let restore = |(node, backup): &(usize, Backup)| {
            let line =
                format!("restore {} --wait-for-peer --node {}", backup.file, self.name(*node));
            self.attempt(&line, None)?.success()
        };
        let outcomes: Vec<_> = thread::scope(|scope| {
            let threads: Vec<_> = nodes.iter().map(|node| scope.spawn(|| restore(node))).collect();
            threads.into_iter().map(|thread| thread.join()).collect()
        });

        for ((node, backup), outcome) in nodes.iter().zip(outcomes) {
            let ended = outcome.map_err(|_| anyhow!("the thread of a restore panicked"))??;
            let site = &mut self.sites[*node];
            site.copies = backup.copies.clone();

            // Without a settings file, the command can only tell the operator what to set.
            let advice = ended
                .stderr
                .split_whitespace()
                .filter_map(|word| word.strip_prefix("GANGLION_BOOTNODES="));
            for address in advice.flat_map(|addresses| addresses.split(',')) {
                site.flags += &format!(" --bootnode {address}");
            }
            if backup.key != site.key {
                self.use_current_key(*node)?;
            }
        }
        Ok(())
    }

    /// Restores every running node. The backups follow the last epoch, so it is safe to resume.
    fn restore_all(&mut self) -> anyhow::Result<()> {
        let nodes = self.running();
        for &node in &nodes {
            self.cluster.stop(node)?;
        }

        let mut restored = Vec::new();
        for &node in &nodes {
            restored.push((node, self.back_up(node)?));
            self.discard_disk(node)?;
        }
        self.restore(&restored)?;

        nodes.iter().try_for_each(|node| self.start(*node))?;
        self.settle_all_restored()
    }

    fn move_in_turn(&mut self, nodes: &[(usize, Way)]) -> anyhow::Result<()> {
        for (turn, &(node, way)) in nodes.iter().enumerate() {
            if turn > 0 {
                self.settle()?;
                self.check_history()?;
            }
            self.move_node(node, way)
                .with_context(|| format!("cannot move {}", self.name(node)))?;
        }
        Ok(())
    }

    fn move_node(&mut self, node: usize, way: Way) -> anyhow::Result<()> {
        self.cluster.stop(node)?;
        let history = self.on(node, "keys history export")?;
        files::write_atomic(
            &self.path("moved.history"),
            history.as_bytes(),
            Access::Private,
            true,
        )?;
        let backup = (way == Way::Backup).then(|| self.back_up(node)).transpose()?;

        self.discard_disk(node)?;
        self.change_address(node)?;
        match backup {
            Some(backup) => self.restore(&[(node, backup)])?,
            None => self.join(node)?,
        }
        self.on(node, "keys history import moved.history")?;
        self.start(node)
    }

    fn use_current_key(&self, node: usize) -> anyhow::Result<()> {
        if self.has_settings_file(node) {
            self.on(node, &format!("keys use {}", self.sites[node].key))?;
        }
        Ok(())
    }

    fn rotate(&mut self, node: usize) -> anyhow::Result<()> {
        let name = self.name(node);
        let new = format!("{name}-{}", self.step);
        self.call(&format!("keys new --name {new} --no-password"))?;
        self.on(
            node,
            &format!("rotate --from {} --to {new} --coldkey {name}", self.sites[node].key),
        )?;

        let (_, file) = self.cluster.layout.home().read_key(KeyKind::Hotkey, &new)?;
        self.cluster.nodes[node].record.hotkey = file.address().into();
        self.sites[node].key = new;
        self.use_current_key(node)?;
        self.cluster.stop(node)?;
        self.start(node)?;

        self.settle()?;
        let backup = self.back_up(node)?;
        self.judge(Invariant::Backup, self.try_backup(node, &backup));
        Ok(())
    }

    /// Lets a temporary observer verify the subnet from genesis. If the keys of that time have been
    /// replaced, it needs the milestones of its pruned peers.
    fn admit_newcomer(&mut self) -> anyhow::Result<()> {
        let node = self.add_node(&format!("newcomer-{}", self.step))?;
        let host = self.any_running();
        let line = self.invitation(host, "--no-checkpoint")?;
        self.on(node, &format!("join {line} --no-run {}", self.settings(node)))?;
        self.start(node)?;

        self.eventually(Invariant::Trust, |operator| {
            let seen = operator.status(node)?;
            ensure!(seen.status.epoch >= operator.settled, "the newcomer {seen}");
            operator.compare(node, seen.status.epoch, &seen.status.cut)
        })?;
        self.cluster.kill(node)
    }
}
