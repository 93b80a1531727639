//! Several nodes, or all of them, lose their disks together and start from backups or empty.
//!
//! Checker `restore`: no validator signs while every running node has lost its disk, and the subnet
//! continues once an intact node returns or an operator resumes.

use std::error::Error;
use std::sync::Arc;

use ganglion_storage::Store;
use ganglion_storage::files::faulty::FaultyDisk;
use ganglion_subnet::Doubt;
use ganglion_subnet::close::LOCAL_RESTORED;

use super::RESUME_WITHIN;
use super::incidents::remove;
use crate::host::home;
use crate::plan::EPOCH_MS;
use crate::random::Random;
use crate::simulation::Simulation;

/// Epoch lengths for which restored nodes are left among themselves. A validator needs about four
/// to compare, sync and listen before it would sign.
const ALONE: u64 = 7;

/// The local values that `ganglion backup` includes.
const BACKED_UP: [&str; 3] = ["local-retention", "local-scores", "local-weights"];

/// The fate of the nodes that have the last epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Survivors {
    /// They are back at once.
    Online,
    /// They return only after the restored nodes have met each other.
    Late,
    /// There are none, but one backup has that epoch. Its node is restored last.
    None,
}

impl Simulation {
    /// Returns whether the subnet is fit for another incident.
    pub(super) fn run_restores(&mut self, random: &mut Random) -> bool {
        let (survivors, event) = [
            (Survivors::Online, "restores of several nodes"),
            (Survivors::Late, "restores without an intact peer"),
            (Survivors::None, "restores of every node"),
        ][random.index(3)];
        let mut backups = self.take_backups(random);

        // Validators with a third of the stake that forget their votes may fork any BFT protocol.
        if !self.run_for(4, Self::is_between_votes) {
            return false;
        }
        let Some(&(keeper, _)) = random.pick(&self.honest_members()) else { return false };
        let epoch = self.closing().get();
        self.line(keeper, || format!("INCIDENT {event} in epoch {epoch}; this node has the last"));
        self.users.events.count(event, 1);

        // Byzantine nodes stay off until the end: a registered one can vouch for an old epoch.
        (0..self.nodes.len()).for_each(|at| self.switch_off(at));
        backups.retain(|(at, _)| {
            *at != keeper && (survivors == Survivors::None || random.permille(800))
        });
        for (at, backup) in backups {
            self.restart_from(at, random.permille(700).then_some(backup));
        }

        if survivors != Survivors::Online {
            self.check_nobody_signs();
        }
        if survivors == Survivors::None {
            self.restart_from(keeper, Some(self.nodes[keeper].disk.copy()));
            self.resume_subnet(keeper, epoch);
        }
        let honest: Vec<usize> = self.honest().map(|(at, _)| at).collect();
        honest.into_iter().for_each(|at| self.switch_on(at));

        let continues = self.run_for(RESUME_WITHIN, |sim| sim.checkers.last() >= epoch);
        if !continues {
            self.report_stall("restore", &format!("epoch {epoch} is not closed after {event}"));
        }
        continues
    }

    /// Copies the honest nodes' disks at various times, and lets the subnet leave them behind.
    fn take_backups(&mut self, random: &mut Random) -> Vec<(usize, FaultyDisk)> {
        let honest: Vec<usize> = self.honest().map(|(at, _)| at).collect();
        let mut backups = Vec::new();
        for at in honest {
            if random.permille(300) {
                self.run_until(self.now + random.below(EPOCH_MS), |_| false);
            }
            backups.push((at, self.nodes[at].disk.copy()));
        }
        self.run_until(self.now + random.between(EPOCH_MS, 4 * EPOCH_MS), |_| false);
        backups
    }

    /// Whether every honest node has the last epoch, and none has voted in the next.
    fn is_between_votes(&self) -> bool {
        let last = self.checkers.last();
        self.honest().all(|(_, node)| {
            node.epoch() == Some(last) && !self.checkers.has_voted(node.hotkey.as_bytes(), last + 1)
        })
    }

    fn restart_from(&mut self, at: usize, backup: Option<FaultyDisk>) {
        self.line(at, || if backup.is_some() { "RESTORED" } else { "EMPTY" }.into());
        self.lose_record(at, self.closing().get());
        match self.restore(at, backup) {
            Ok(()) => self.switch_on(at),
            Err(error) => self.checkers.report("restore", format!("node {at}: {error}")),
        }
    }

    /// Leaves a stopped node as `ganglion restore --wait-for-peer` does or, without a backup, as an
    /// empty start with `wait_if_empty` does.
    pub(super) fn restore(
        &mut self,
        at: usize,
        backup: Option<FaultyDisk>,
    ) -> Result<(), Box<dyn Error>> {
        self.replace_disk(at, None)?;
        let node = &mut self.nodes[at];
        let miners = self.plan.validators.len()..self.plan.validators.len() + self.plan.miners;
        let doubt = if backup.is_some() { Doubt::Restored } else { Doubt::Empty };
        if let Some(backup) = backup {
            remove(&backup, |name| {
                name.starts_with("agreement-")
                    || (name.starts_with("local-") && !BACKED_UP.contains(&name))
            });
            let watermark = home().join("watermark");
            backup.plant(&watermark, &node.disk.content(&watermark).ok_or("no watermark")?);
            node.disk = backup;
            node.lose_tables();
        } else if self.plan.working && miners.contains(&at) {
            // Miners lack the setting, and must not vouch for what they copy all the same.
            return Ok(());
        }

        let disk = Arc::new(node.disk.clone());
        let segment = self.plan.keeping.segment;
        let (mut store, _) =
            Store::open_with_segments(disk, &home(), *self.subnet.as_bytes(), None, segment)?;
        Ok(store.put_local(LOCAL_RESTORED, &doubt.to_bytes())?)
    }

    /// Whether a member of its own last committee is ready to vote.
    fn has_signing_member(&self) -> bool {
        self.nodes.iter().any(|node| {
            let Some(runner) = &node.runner else { return false };
            let state = runner.participant().state();
            node.signing && state.committee().iter().any(|member| member.hotkey == node.hotkey)
        })
    }

    fn check_nobody_signs(&mut self) {
        if self.run_for(ALONE, Self::has_signing_member) {
            self.report_stall("restore", "a validator signs, although no intact node is running");
        }
    }

    /// Follows the remedy for a subnet in which every node waits: one is resumed, and vouches.
    fn resume_subnet(&mut self, at: usize, epoch: u64) {
        if !self.run_for(RESUME_WITHIN, Self::is_between_votes) {
            return self.report_stall("restore", "the nodes do not wait at the newest backup");
        }
        self.check_nobody_signs();
        self.command_resume(at, epoch);
    }
}
