//! The invariants that are checked after each step.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use ganglion::api::rounds::Rounds;
use ganglion::api::states::EntryStatus;
use ganglion::api::submissions::SubmissionDetail;
use ganglion::api::types::{EpochDetail, EpochSummary};
use serde_json::Value;

use super::Operator;
use super::founding::{SECRET, require_workers_files};
use super::plan::LAUNCHER;
use crate::cluster::pause;
use crate::operator::POLL;
use crate::operator::checks::first_score;
use crate::operator::settling::{Fork, Seen};
use crate::reopen;

impl Operator {
    pub(super) fn check(&mut self) -> anyhow::Result<()> {
        let settled = self.settle()?;
        self.check_cuts(settled)?;
        self.check_entries()?;
        self.check_pay(settled)?;

        let ledger: Value = self.get(LAUNCHER, "/v1/ledger")?;
        ensure!(ledger["slashed_rao"] == 0, "a validator was slashed");
        let outcome = self.check_backups();
        self.judge_backup(outcome)
    }

    pub(super) fn status(&self, at: usize) -> anyhow::Result<Seen> {
        self.get(at, "/v1/status")
    }

    /// Repeats a check until it passes. Fails at once on a fork, or if a node has exited.
    pub(super) fn eventually(
        &mut self,
        violation: &'static str,
        mut check: impl FnMut(&mut Self) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            self.poll()?;
            match check(self) {
                Err(_) if began.elapsed() < self.timeout => pause(POLL),
                outcome => return outcome.context(violation),
            }
        }
    }

    fn compare(&mut self, at: usize, subnet: &str, epoch: u64, cut: &str) -> anyhow::Result<()> {
        let name = &self.machines[at].name;
        let known = self.cuts.entry((subnet.into(), epoch)).or_insert_with(|| cut.into());
        ensure!(
            known == cut,
            Fork(format!("epoch {epoch} was {known:.8}, and is {cut:.8} on {name}"))
        );
        Ok(())
    }

    /// Records every node's last cut and hotkey.
    pub(super) fn poll(&mut self) -> anyhow::Result<()> {
        for at in self.running() {
            self.require_alive(at)?;
            let Ok(Seen { status, .. }) = self.status(at) else { continue };
            ensure!(
                status.forks.is_empty(),
                Fork(format!("{} has the proof", self.machines[at].name))
            );
            self.compare(at, &status.subnet, status.epoch, &status.cut)?;
            self.machines[at].hotkey = status.hotkey;
        }
        Ok(())
    }

    fn newest(&self) -> u64 {
        let own = self.cuts.keys().filter(|(subnet, _)| subnet == self.subnet());
        own.map(|(_, epoch)| *epoch).max().unwrap_or(0)
    }

    /// Waits until every running node has a new epoch and every founder signs, and returns that epoch.
    pub(super) fn settle(&mut self) -> anyhow::Result<u64> {
        self.poll()?;
        let goal = self.newest() + 1;
        let began = Instant::now();
        self.eventually("the subnet does not continue on every node", |operator| {
            let is_halted = operator.newest() < goal
                && began.elapsed() > Duration::from_millis(3 * operator.epoch_ms);
            // Every node is looked at, since any may need the remedy.
            let all = operator.running().into_iter();
            Vec::from_iter(all.map(|at| operator.require_level(at, goal, is_halted)))
                .into_iter()
                .collect()
        })?;
        Ok(goal)
    }

    fn require_level(&mut self, at: usize, goal: u64, is_halted: bool) -> anyhow::Result<()> {
        let seen = self.status(at)?;
        if is_halted && seen.is_mute() && seen.status.epoch == self.newest() {
            self.log(&format!("  v{at} {seen}: resume it"));
            self.resumed += 1;
            self.on(at, "keys history resume --yes")?;
        }

        let is_level = seen.status.subnet == self.subnet() && seen.status.epoch >= goal;
        let signs = seen.status.signing || !self.founders.contains(&at);
        ensure!(is_level && signs, "{} {seen}", self.machines[at].name);
        Ok(())
    }

    /// Compares the recent cuts, which a poll may have missed.
    fn check_cuts(&mut self, settled: u64) -> anyhow::Result<()> {
        let subnet = self.subnet().to_owned();
        let route = format!("/v1/epochs?from={}&limit=50", settled.saturating_sub(40).max(1));
        for at in self.running() {
            for summary in self.get::<Vec<EpochSummary>>(at, &route)? {
                self.compare(at, &subnet, summary.epoch, &summary.cut)?;
            }
        }
        Ok(())
    }

    /// The leading and pending entries.
    fn entries(&self) -> anyhow::Result<Vec<SubmissionDetail>> {
        if !self.shape.is_competition {
            return Ok(Vec::new());
        }
        let mut entries = Vec::new();
        for author in &self.machines[self.miner()..] {
            let route = format!("/v1/submissions/{}", author.hotkey);
            entries.push(self.get::<SubmissionDetail>(LAUNCHER, &route)?);
        }
        entries.retain(|entry| entry.status != EntryStatus::Lost);
        Ok(entries)
    }

    /// Requires that every founder holds those entries. No step destroys the last copy, because a
    /// backup follows each. The disk is read, since a download would fetch what is missing.
    pub(super) fn check_entries(&mut self) -> anyhow::Result<()> {
        self.eventually("an entry is lost", |operator| {
            for entry in operator.entries()? {
                let file = format!("submissions/{}/archive.tar", entry.commitment);
                let lacks = |at: &&usize| !operator.machines[**at].dir().join(&file).exists();
                let lacking = Vec::from_iter(operator.founders.iter().filter(lacks));
                ensure!(lacking.is_empty(), "founders {lacking:?} lack that of uid {}", entry.uid);
            }
            Ok(())
        })
    }

    /// Requires that the miner, or each leader, is scored by every founder for work from epoch `from`
    /// on, and is then paid.
    fn check_pay(&mut self, from: u64) -> anyhow::Result<()> {
        self.eventually("a miner is not paid", |operator| {
            let mut payees = vec![operator.machines[operator.miner()].hotkey.clone()];
            if operator.shape.is_competition {
                let leaders =
                    operator.entries()?.into_iter().filter(|it| it.status == EntryStatus::Leading);
                payees = leaders.map(|entry| entry.hotkey).collect();
                let tracks = 1 + usize::from(operator.shape.has_tracks);
                ensure!(
                    payees.len() == tracks,
                    "{} of {tracks} tracks have a leader",
                    payees.len()
                );
            }
            payees.iter().try_for_each(|hotkey| operator.require_pay(hotkey, from))
        })
    }

    fn require_pay(&self, hotkey: &str, from: u64) -> anyhow::Result<()> {
        let mut scored = 0;
        for at in &self.founders {
            let own = first_score([self.get::<Rounds>(*at, "/v1/rounds")?], hotkey, from);
            scored = scored.max(own.with_context(|| format!("v{at} has not scored {hotkey}"))?);
        }

        // Weights are revealed in the epoch after the work.
        let epoch = self.newest().max(scored + 1);
        let detail: EpochDetail = self.get(LAUNCHER, &format!("/v1/epochs/{epoch}"))?;
        let row = detail.rows.iter().find(|row| row.hotkey == hotkey);
        ensure!(row.is_some_and(|row| row.paid_rao.0 > 0), "{hotkey} has no pay in epoch {epoch}");
        Ok(())
    }

    /// The one file that a founder's scheduled backup replaces.
    pub(super) fn nightly(&self, at: usize) -> String {
        format!("{}.backup", self.machines[at].name)
    }

    /// Backs up every founder, and restores one backup without running it.
    fn check_backups(&mut self) -> anyhow::Result<()> {
        for at in &self.founders {
            self.on(*at, &format!("backup --out {} --force", self.nightly(*at)))?;
        }
        let at = self.founders[self.random.index(self.founders.len())];
        let backup = self.nightly(at);
        let bytes = fs::read(self.path(&backup))?;
        ensure!(
            !bytes.windows(SECRET.len()).any(|it| it == SECRET.as_bytes()),
            "it has the test set"
        );

        let drill = self.path("drill");
        reopen::remove(&drill)?;
        self.on(at, &format!("restore {backup} --data-dir drill --wait-for-peer"))?;
        self.on(at, "db verify --data-dir drill")?;
        for parent in &self.subnets[..self.subnets.len() - 1] {
            let name = format!("parent-{parent:.12}");
            let was_there = self.machines[at].dir().join(&name).exists();
            ensure!(drill.join(&name).exists() || !was_there, "it lacks {name}");
        }
        require_workers_files(&drill)
    }
}
