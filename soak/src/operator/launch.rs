//! Creates the nodes of an old subnet from a generated history.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

use ed25519_dalek::SigningKey;
use ganglion::config::MANIFEST_NAME;
use ganglion::keys::{KeyFile, KeyKind, KeyPair, Password};
use ganglion::units;
use ganglion_base::files::shell_word;
use ganglion_testnet::behaviour::Behaviour;
use ganglion_testnet::ports::Ports;
use ganglion_testnet::setup;
use ganglion_testnet::spec::{NodeSpec, Role};
use ganglion_types::{Manifest, Rao};

use super::copies::Copies;
use super::{EPOCH_MS, ERA_EPOCHS, HISTORY_EPOCHS, Operator, Site};
use crate::endurance::worker;
use crate::generate::{Generate, Subnet};
use crate::reopen;

fn adjust(manifest: &mut Manifest, genesis_time: u64) {
    manifest.genesis_time = genesis_time;
    manifest.epoch_ms = EPOCH_MS;
    manifest.task.task_type = worker::TASK.into();
    manifest.task.batch_size = 1;

    // Without averaging, pay reflects recent work and not work from before a step.
    manifest.task.alpha = 1_000_000;
    manifest.hyperparameters.activity_cutoff = 3;
    // Restaking must not change which validators the quorum needs.
    manifest.hyperparameters.emission = Rao::new(250_000);
    manifest.hyperparameters.unbonding_epochs = 16;
    manifest.hyperparameters.extensions.rewards.era_epochs = ERA_EPOCHS as u32;

    // Nodes that share two cores often miss the default times.
    manifest.phases.commit_deadline = 400;
    manifest.phases.weights = 930;
    manifest.phases.least_window = 950;
    manifest.phases.propose = 400;
    manifest.phases.vote = 200;
    manifest.phases.delta = 250;
}

impl Operator {
    /// Writes every node's keys, data directory and first backup.
    pub(super) fn prepare(&mut self) -> anyhow::Result<()> {
        for dir in ["logs", "backups", "lost", "generated"] {
            fs::create_dir(self.path(dir))?;
        }
        self.cluster.separate_logs = true;

        let program = shell_word(&std::env::current_exe()?.to_string_lossy());
        fs::write(
            self.path("worker"),
            format!("#!/bin/sh\nexec {program} {} 1\n", worker::COMMAND),
        )?;
        fs::set_permissions(self.path("worker"), Permissions::from_mode(0o700))?;

        let genesis_time = units::now_ms() - self.shape.epochs * EPOCH_MS;
        let subnet = self.generate(false, genesis_time)?;
        self.cuts = (1..).zip(subnet.cuts.iter().map(ToString::to_string)).collect();
        if self.shape.archive.is_some() {
            self.generate(true, genesis_time)?;
        }

        for node in 0..self.shape.nodes() {
            self.add_node(&self.shape.name(node))?;
            self.adopt_keys(node, subnet.keys(node.try_into()?))?;
            self.install(node, self.shape.old_epoch)?;
            self.back_up(node)?;
            if self.shape.absent != Some(node) {
                self.install(node, self.shape.epochs)?;
            }
        }
        Ok(reopen::remove(&self.path("generated"))?)
    }

    /// Starts the nodes, checks them, and backs them up.
    pub(super) fn launch(&mut self) -> anyhow::Result<()> {
        for node in 0..self.shape.nodes() {
            if self.shape.absent != Some(node) {
                self.start(node)?;
            }
        }
        self.check()?;
        self.running().into_iter().try_for_each(|node| self.back_up(node).map(drop))
    }

    fn generated(&self, archive: bool, epoch: u64) -> std::path::PathBuf {
        self.path(&format!("generated/{}-{epoch}", if archive { "archive" } else { "pruned" }))
    }

    fn generate(&self, archive: bool, genesis_time: u64) -> anyhow::Result<Subnet> {
        let shape = self.shape;
        let whole = Generate::aged(
            shape.validators.try_into()?,
            shape.miners.try_into()?,
            shape.epochs,
            archive,
        );
        let whole = if shape.has_rotated() { whole.replacing(HISTORY_EPOCHS) } else { whole };
        // The last era before the retention is left for the binary under test to prune.
        let history = if archive { whole } else { whole.keeping(HISTORY_EPOCHS + ERA_EPOCHS) };

        let dir = self.generated(archive, shape.epochs);
        let mut copy_old = |epoch| {
            if epoch == shape.old_epoch {
                reopen::copy(&dir, &self.generated(archive, epoch))?;
            }
            Ok(())
        };
        let subnet =
            history.write_with(&dir, |manifest| adjust(manifest, genesis_time), &mut copy_old)?;
        fs::copy(dir.join(MANIFEST_NAME), self.path(MANIFEST_NAME))?;
        Ok(subnet)
    }

    /// Adds a node with new keys and ports, and returns its index.
    pub(super) fn add_node(&mut self, name: &str) -> anyhow::Result<usize> {
        let spec = NodeSpec {
            name: name.into(),
            role: Role::Observer,
            stake: Rao::new(0),
            model: None,
            behaviour: Behaviour::Honest,
        };
        let made = setup::make_node(&self.cluster.layout, &spec, &mut Ports::default())?;
        self.sites.push(Site { key: name.into(), ..Site::default() });
        Ok(self.cluster.add(made.record, None))
    }

    fn adopt_keys(&mut self, node: usize, keys: [SigningKey; 2]) -> anyhow::Result<()> {
        let [hotkey, coldkey] = keys.map(|key| KeyPair::from_seed(key.as_bytes()));
        for (kind, pair) in [(KeyKind::Hotkey, &hotkey), (KeyKind::Coldkey, &coldkey)] {
            let path = self.cluster.layout.home().key_file(kind, &self.name(node))?;
            KeyFile::seal(kind, pair, &Password::none())?.write(&path, true)?;
        }

        let record = &mut self.cluster.nodes[node].record;
        record.role = self.shape.role(node);
        record.hotkey = hotkey.hotkey().to_string();
        record.coldkey = coldkey.coldkey().to_string();
        Ok(())
    }

    /// Gives a node the directory that it would have had at `epoch`.
    fn install(&mut self, node: usize, epoch: u64) -> anyhow::Result<()> {
        let dir = self.cluster.dir(node);
        reopen::remove(&dir)?;
        ganglion_base::files::create_private_dir(&dir)?;
        reopen::copy(&self.generated(self.is_archive(node), epoch), &dir)?;
        // It has only an expired era, which release 0.4.0 could not delete.
        reopen::remove(&dir.join("backfill"))?;

        let role = if self.shape.role(node) == Role::Validator { "validator" } else { "miner" };
        self.on(node, &format!("init --force --role {role} {}", self.launch_flags(node)))?;
        self.sites[node].copies = Copies::through(epoch);
        Ok(())
    }
}
