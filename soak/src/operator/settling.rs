//! Waits until every running node follows the subnet again, and applies the remedies that they name.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::{Duration, Instant};

use anyhow::{bail, ensure};
use ganglion::api::types::Status;
use ganglion_testnet::spec::Role;
use serde::Deserialize;

use super::{Operator, POLL};
use crate::cluster::pause;

/// How long a node must name a remedy, without progress, before the operator applies it.
const REACTION: Duration = Duration::from_secs(5);

/// A node's `/v1/status`.
#[derive(Debug, Deserialize)]
#[serde(transparent)]
pub(super) struct Seen {
    pub(super) status: Status,
}

impl Seen {
    pub(super) fn shows(&self, code: &str) -> bool {
        self.status.notices.iter().any(|notice| notice.code == code)
    }

    pub(super) fn is_mute(&self) -> bool {
        self.status.signing_reason.contains("may have voted")
    }

    fn awaits_history(&self) -> bool {
        self.shows("awaiting_history")
    }
}

impl fmt::Display for Seen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Status { epoch, peers, signing_reason, .. } = &self.status;
        let codes: Vec<&str> =
            self.status.notices.iter().map(|notice| notice.code.as_str()).collect();
        write!(
            f,
            "is at epoch {epoch} with {peers} peers and the notices {codes:?} ({signing_reason})"
        )
    }
}

/// Two certified cuts of one epoch. No wait can repair that.
#[derive(Debug)]
pub(super) struct Fork(pub(super) String);

impl fmt::Display for Fork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "an epoch has two certified cuts: {}", self.0)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Remedy {
    Checkpoint,
    Addresses,
    Recover,
    ResumeMute,
    ResumeRestored,
}

impl Remedy {
    const fn name(self) -> &'static str {
        match self {
            Self::Checkpoint => "a fresh checkpoint",
            Self::Addresses => "current addresses",
            Self::Recover => "recover",
            Self::ResumeMute => "resume a mute validator",
            Self::ResumeRestored => "resume after restoring all",
        }
    }
}

impl Operator {
    pub(super) fn status(&self, node: usize) -> anyhow::Result<Seen> {
        self.get(node, "/v1/status")
    }

    /// Records a certified cut, and fails with [`Fork`] if its epoch has another.
    pub(super) fn compare(&mut self, node: usize, epoch: u64, cut: &str) -> anyhow::Result<()> {
        let name = self.name(node);
        let known = self.cuts.entry(epoch).or_insert_with(|| cut.into());
        ensure!(
            known == cut,
            Fork(format!("epoch {epoch} was {known:.8}, and is {cut:.8} on {name}"))
        );
        Ok(())
    }

    /// Returns the status of every node that answers. Fails on a fork, or if a node has exited.
    pub(super) fn poll(&mut self) -> anyhow::Result<BTreeMap<usize, Seen>> {
        let mut all = BTreeMap::new();
        for node in self.running() {
            let name = self.name(node);
            if let Some(how) = self.cluster.exit_status(node) {
                bail!("{name} exited unexpectedly: {how}\n{}", self.cluster.tail(node));
            }

            let Ok(seen) = self.status(node) else { continue };
            if seen.status.epoch > 0 {
                self.compare(node, seen.status.epoch, &seen.status.cut)?;
            }
            ensure!(
                seen.status.forks.is_empty() && !seen.shows("conflicting_history"),
                Fork(format!("{name} has the proof"))
            );
            all.insert(node, seen);
        }
        Ok(all)
    }

    /// Waits until every running node has a new epoch, and every validator among them signs.
    pub(super) fn settle(&mut self) -> anyhow::Result<()> {
        self.settle_with(false)
    }

    /// Like [`Self::settle`], when no node is left that could vouch for the others.
    pub(super) fn settle_all_restored(&mut self) -> anyhow::Result<()> {
        self.settle_with(true)
    }

    fn settle_with(&mut self, mut all_restored: bool) -> anyhow::Result<()> {
        let mut began = Instant::now();
        let mut goal = None;
        let mut wanted = BTreeMap::new();
        let mut applied = BTreeSet::new();
        loop {
            let all = self.poll()?;
            ensure!(
                began.elapsed() < self.timeout,
                "the subnet does not continue on every node: {}",
                self.describe(&all)
            );
            if all.len() < self.running().len() {
                pause(POLL);
                continue;
            }

            let goal = *goal.get_or_insert(self.newest() + 1);
            if all.iter().all(|(node, seen)| seen.status.epoch >= goal && self.is_well(*node, seen))
            {
                self.settled = all.values().map(|seen| seen.status.epoch).min().unwrap_or(goal);
                self.sites.iter_mut().for_each(|site| site.is_stale = false);
                return Ok(());
            }

            for (&node, seen) in &all {
                let Some(remedy) = self.remedy(node, &all, all_restored) else { continue };
                let need = (node, remedy, seen.status.epoch);
                let since = *wanted.entry(need).or_insert_with(Instant::now);
                // A remedy must work at the first attempt.
                if since.elapsed() >= REACTION && applied.insert(need) {
                    self.log(&format!("  {} {seen}: {}", self.name(node), remedy.name()));
                    self.apply(node, remedy, &all)?;
                    // Once one restored validator is resumed, the others must follow.
                    all_restored &= remedy != Remedy::ResumeRestored;
                    if applied.len() <= all.len() {
                        began = Instant::now();
                    }
                    wanted.clear();
                    break;
                }
            }
            pause(POLL);
        }
    }

    fn is_well(&self, node: usize, seen: &Seen) -> bool {
        (seen.status.signing || self.shape.role(node) != Role::Validator)
            && seen.status.epoch + 1 >= self.newest()
            && !seen.shows("damaged")
    }

    fn describe(&self, all: &BTreeMap<usize, Seen>) -> String {
        let describe = |node: usize| match all.get(&node) {
            Some(seen) => format!("{} {seen}", self.name(node)),
            None => format!("{} does not answer", self.name(node)),
        };
        self.running().into_iter().map(describe).collect::<Vec<_>>().join("; ")
    }

    /// The remedy that a node's status names, if the manual's condition for it is met.
    fn remedy(
        &self,
        node: usize,
        all: &BTreeMap<usize, Seen>,
        all_restored: bool,
    ) -> Option<Remedy> {
        let seen = &all[&node];
        let is_level = |seen: &Seen| seen.status.epoch == self.newest();
        let is_missing = |node: &usize| all.get(node).is_none_or(Seen::is_mute);
        let missing = (0..self.shape.validators).filter(is_missing).count();
        let is_needed = missing > 1 || !self.shape.can_spare(node);

        // A node that was only moved or restarted has to find its peers without help.
        let stale = self.sites.iter().filter(|site| site.is_stale).count();
        let is_cut_off = self.sites[node].is_stale && seen.status.peers < stale;
        let lacks_peers = seen.shows("bootnode_unreachable")
            || seen.shows("wrong_peer_id")
            || seen.shows("halted")
            || seen.awaits_history()
            || seen.status.peers == 0;

        if seen.shows("damaged") {
            Some(Remedy::Recover)
        } else if seen.shows("needs_checkpoint") {
            Some(Remedy::Checkpoint)
        } else if is_cut_off && lacks_peers {
            Some(Remedy::Addresses)
        } else if seen.is_mute() && is_needed && is_level(seen) {
            Some(Remedy::ResumeMute)
        } else if all_restored
            && node < self.shape.validators
            && seen.awaits_history()
            && all.values().all(is_level)
        {
            Some(Remedy::ResumeRestored)
        } else {
            None
        }
    }

    fn apply(
        &mut self,
        node: usize,
        remedy: Remedy,
        all: &BTreeMap<usize, Seen>,
    ) -> anyhow::Result<()> {
        *self.remedies.entry(remedy.name()).or_default() += 1;
        match remedy {
            Remedy::Recover => self.repair(node),
            Remedy::ResumeMute | Remedy::ResumeRestored => {
                self.on(node, "keys history resume --yes").map(drop)
            }
            Remedy::Checkpoint | Remedy::Addresses => {
                // An archive's invitation has no checkpoint.
                let rank = |other: &usize| {
                    (
                        *other != node,
                        all[other].status.epoch >= self.settled,
                        !self.sites[*other].is_stale,
                        !self.is_archive(*other),
                    )
                };
                self.invite_again(node, all.keys().copied().max_by_key(rank).unwrap_or(node))
            }
        }
    }

    fn invite_again(&mut self, node: usize, host: usize) -> anyhow::Result<()> {
        let line = self.invitation(host, "")?;
        self.cluster.stop(node)?;
        self.sites[node].flags.clear();

        if self.has_settings_file(node) {
            self.on(node, &format!("join {line} --no-run {}", self.addresses(node)))?;
        } else {
            for field in line.split(',').skip(1) {
                if field.starts_with('/') {
                    self.sites[node].flags += &format!(" --bootnode {field}");
                } else if field.contains(':') || field == "genesis" {
                    self.sites[node].flags += &format!(" --checkpoint {field}");
                }
            }
        }
        self.start(node)
    }
}
