//! The invariants that are checked after each step.

use std::collections::BTreeSet;
use std::fs;
use std::time::Instant;

use anyhow::{Context as _, anyhow, ensure};
use ganglion::api::rounds::Rounds;
use ganglion::api::types::{EpochDetail, EpochSummary, Status};
use ganglion_testnet::spec::Role;
use serde_json::Value;

use super::copies::{Copies, era_of, require_none, retained_from};
use super::damage::{oldest_on_disk, rows_on_disk};
use super::settling::Fork;
use super::{ERA_EPOCHS, HISTORY_EPOCHS, Invariant, Operator, POLL};
use crate::cluster::pause;
use crate::history::{PAGE, retry};

/// The epochs in one file of the log or the results.
const SEGMENT_EPOCHS: u64 = 64;
/// The epochs within which an expired file must go. A snapshot, the pruning of results and that of
/// the log depend on each other, and each comes every 16 epochs.
const PRUNING_EPOCHS: u64 = 64;

/// The first epoch from `from` on in which one of these validators gave a miner a score.
pub(super) fn first_score(
    reports: impl IntoIterator<Item = Rounds>,
    hotkey: &str,
    from: u64,
) -> Option<u64> {
    let scored = reports.into_iter().flat_map(|report| report.rounds).filter_map(|round| {
        let outcome = round.validator.filter(|outcome| !outcome.void)?;
        let score = outcome.miners.iter().find(|miner| miner.hotkey == hotkey)?.score?;
        (score > 0.0 && round.epoch >= from).then_some(round.epoch)
    });
    scored.min()
}

impl Operator {
    pub(super) fn check(&mut self) -> anyhow::Result<()> {
        self.settle()?;
        let recovered = self.settled;

        self.check_history()?;
        self.check_proofs()?;
        self.check_pay(recovered)?;
        self.check_pruning();

        for node in self.running() {
            let ledger: Value = retry(&self.cluster, || self.get(node, "/v1/ledger"))?;
            let slashed = &ledger["slashed_rao"];
            ensure!(*slashed == 0, "a validator was slashed by {slashed} rao");
        }
        Ok(())
    }

    /// Repeats a check until it passes, and records a violation if it does not in time.
    pub(super) fn eventually(
        &mut self,
        invariant: Invariant,
        mut check: impl FnMut(&mut Self) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        // The run has failed by then, and a lasting fault would cost the full time in every step.
        let limit =
            if self.violated.contains(&invariant) { self.timeout / 10 } else { self.timeout };
        let began = Instant::now();
        loop {
            match check(self) {
                Err(error) if error.is::<Fork>() => return Err(error),
                Err(_) if began.elapsed() < limit => pause(POLL + began.elapsed() / 8),
                outcome => {
                    self.judge(invariant, outcome);
                    return Ok(());
                }
            }
            self.poll()?;
        }
    }

    /// Requires that each running miner is scored for work from epoch `from` on, and then paid.
    fn check_pay(&mut self, from: u64) -> anyhow::Result<()> {
        for miner in self.running() {
            if self.shape.role(miner) != Role::Miner {
                continue;
            }

            let name = self.name(miner);
            let hotkey = self.cluster.nodes[miner].record.hotkey.clone();
            let mut scored = None;
            self.eventually(Invariant::Paid, |operator| {
                scored = scored.or_else(|| first_score(operator.rounds(), &hotkey, from));
                let scored =
                    scored.with_context(|| format!("{name} has no score since epoch {from}"))?;

                // Weights are revealed in the epoch after the work.
                let epoch = operator.status(miner)?.status.epoch.max(scored + 1);
                let detail: EpochDetail = operator.get(miner, &format!("/v1/epochs/{epoch}"))?;
                let row = detail.rows.iter().find(|row| row.hotkey == hotkey);
                ensure!(
                    row.is_some_and(|row| row.incentive > 0 && row.paid_rao.0 > 0),
                    "{name} was scored in epoch {scored}, but has no pay in {epoch}"
                );
                Ok(())
            })?;
        }
        Ok(())
    }

    fn rounds(&self) -> impl Iterator<Item = Rounds> {
        (0..self.shape.validators).filter_map(|node| self.get(node, "/v1/rounds").ok())
    }

    /// Requires that each node has all that it had, and an archive also all that its peers have.
    pub(super) fn check_history(&mut self) -> anyhow::Result<()> {
        let mut nodes = self.running();
        nodes.sort_by_key(|node| self.is_archive(*node));
        for node in nodes {
            self.expire();
            let owed = if self.is_archive(node) {
                self.reachable().results
            } else {
                self.sites[node].copies.results.clone()
            };

            self.eventually(Invariant::Kept, |operator| {
                let listed = operator.list_epochs(node)?;
                let outcome = require_none(owed.difference(&listed).copied(), &operator.name(node));
                let copies = &mut operator.sites[node].copies;
                copies.cuts.extend(&listed);
                copies.results = listed;
                outcome
            })?;
            self.find_fetched_cuts(node)?;
        }
        Ok(())
    }

    fn expire(&mut self) {
        let newest = self.newest();
        for node in self.running() {
            if !self.is_archive(node) {
                self.sites[node].copies.expire(newest);
            }
        }
    }

    /// The copies on all running nodes.
    fn reachable(&self) -> Copies {
        let mut all = Copies::default();
        self.running().iter().for_each(|node| all.add(&self.sites[*node].copies));
        all
    }

    /// Returns the settled epochs whose results a node serves, and compares their cuts.
    fn list_epochs(&mut self, node: usize) -> anyhow::Result<BTreeSet<u64>> {
        let mut listed = BTreeSet::new();
        let mut from = 1;
        while from <= self.settled {
            let page: Vec<EpochSummary> =
                self.get(node, &format!("/v1/epochs?from={from}&limit={PAGE}"))?;
            from += PAGE as u64;
            for summary in page {
                self.compare(node, summary.epoch, &summary.cut)?;
                listed.insert(summary.epoch);
                from = from.max(summary.epoch + 1);
            }
        }
        listed.retain(|epoch| *epoch <= self.settled);
        Ok(listed)
    }

    /// Adds the cuts that a node has without their results to the model, so that they count as
    /// copies when others are destroyed.
    fn find_fetched_cuts(&mut self, node: usize) -> anyhow::Result<()> {
        self.sites[node].copies.cuts.extend(rows_on_disk(&self.cluster.dir(node)));

        let first =
            if self.is_archive(node) { 1 } else { *era_of(retained_from(self.settled)).start() };
        for epoch in (first..=self.settled).rev() {
            let cuts = &self.sites[node].copies.cuts;
            // Cuts are fetched by their hashes, backwards from a known one.
            if cuts.contains(&epoch) || (epoch < self.settled && !cuts.contains(&(epoch + 1))) {
                continue;
            }
            if let Ok(found) = self.get::<Value>(node, &format!("/v1/epochs/{epoch}/cut")) {
                self.compare(node, epoch, found["cut"].as_str().context("a cut has no id")?)?;
                self.sites[node].copies.cuts.insert(epoch);
            }
        }
        Ok(())
    }

    /// Proves one payout of each era that must be provable, and one era's total, on random nodes.
    /// A proof reads every cut of its era, and [`Self::check_history`] has found every result.
    fn check_proofs(&mut self) -> anyhow::Result<()> {
        self.expire();
        let mut claims = Vec::new();
        for era in self.reachable().provable(self.settled) {
            let epoch = era[self.random.index(era.len())];
            let holder = self
                .running()
                .into_iter()
                .find(|node| self.sites[*node].copies.results.contains(&epoch));
            claims.push((epoch, Some(holder.context("no node has a reachable result")?)));
        }
        claims.push((1 + self.random.below(self.settled - 1 - ERA_EPOCHS), None));

        for (epoch, holder) in claims {
            let node = self.any_running();
            let mut payee = holder.is_none().then(|| format!("{} --era", self.name(0)));
            let proved = self.proofs;
            self.eventually(Invariant::Provable, |operator| {
                if let (None, Some(holder)) = (&payee, holder) {
                    let detail: EpochDetail =
                        operator.get(holder, &format!("/v1/epochs/{epoch}"))?;
                    payee = detail.rows.last().map(|row| row.hotkey.clone());
                }
                operator.prove(node, epoch, payee.as_ref().context("the result has no rows")?)
            })?;
            // The other epochs may have expired during that wait.
            if self.proofs == proved {
                break;
            }
        }
        Ok(())
    }

    fn prove(&mut self, node: usize, epoch: u64, payee: &str) -> anyhow::Result<()> {
        let Status { epoch: at, cut, .. } = self.status(node)?.status;
        self.compare(node, at, &cut)?;

        let proof = self.on(node, &format!("epoch prove {epoch} {payee} --at {at}"))?;
        fs::write(self.path("proof.json"), proof)?;
        self.call(&format!("verify proof.json --checkpoint {at}:{cut}"))?;
        self.proofs += 1;
        Ok(())
    }

    /// Requires that expired files go. Pruning takes longer than a step, so a later step decides.
    pub(super) fn check_pruning(&mut self) {
        let now = self.settled;
        let needed = *era_of(now - HISTORY_EPOCHS).start();
        for node in self.running() {
            if self.is_archive(node) {
                continue;
            }

            let expired = oldest_on_disk(&self.cluster.dir(node))
                .filter(|oldest| oldest.next_multiple_of(SEGMENT_EPOCHS) < needed);
            let before = self.sites[node].overdue.take();
            let Some(oldest) = expired else { continue };
            let since =
                before.filter(|(epoch, _)| *epoch >= oldest).map_or(now, |(_, since)| since);
            if now < since + PRUNING_EPOCHS {
                self.sites[node].overdue = Some((oldest, since));
            } else {
                let error =
                    anyhow!("{} still stores epoch {oldest} at epoch {now}", self.name(node));
                self.judge(Invariant::Prunes, Err(error));
            }
        }
    }
}
