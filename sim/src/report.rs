//! Statistics of one simulation run and of many.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde::Serialize;

use crate::plan::{Fault, Plan, Trick};

/// The event counts of one simulation run.
#[derive(Clone, Debug, Default)]
pub struct Counts {
    /// Injected faults by kind. Continuous faults, such as message loss, count once per run.
    pub faults: BTreeMap<&'static str, u64>,
    /// Messages lost.
    pub lost: u64,
    /// Messages that arrived twice.
    pub replayed: u64,
    /// Epochs stored, by all nodes together.
    pub commits: u64,
    /// Nodes that joined from a snapshot.
    pub joined: u64,
    /// Fork proofs that nodes stored.
    pub forks: u64,
    /// Epochs whose items were pruned from a certificate log.
    pub compacted: u64,
    /// Operations sent, by kind.
    pub operations: BTreeMap<&'static str, u64>,
    /// Witnessed equivocators that were slashed.
    pub punished: u64,
    /// The number of honest prevotes cast under a lock, and how many of them faced a proposal of
    /// another cut.
    pub locked: (u64, u64),
    /// The tricks that changed or added at least one message.
    pub acted: BTreeSet<Trick>,
    /// The number of nodes that misbehaved, and how many of them did so after the faults stopped.
    pub liars: (u64, u64),
    /// Bundle transfers, by outcome.
    pub bundles: BTreeMap<&'static str, u64>,
    /// The numbers of scored and of void rounds of honest validators, in round format 2.
    pub rounds: (u64, u64),
    /// Revisions of task params that took effect.
    pub params_revised: u64,
}

impl Counts {
    pub(crate) fn fault(&mut self, fault: Fault) {
        *self.faults.entry(fault.name()).or_default() += 1;
    }
}

/// Honest validators' dividends before their factors, in the epochs with cross-marking.
pub(crate) const HONEST_PAY: &str = "honest rao under marking";
/// The part of [`HONEST_PAY`] whose factor was enforced.
pub(crate) const HONEST_PAY_ENFORCED: &str = "honest rao under enforced factors";
/// The part of [`HONEST_PAY`] that factors withheld.
pub(crate) const HONEST_PAY_TAKEN: &str = "honest rao taken by marking";

/// How often the features of the optional rules occurred in certified epochs, in one run or in many.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct Contests(BTreeMap<&'static str, u64>);

impl Contests {
    /// Returns how often an event occurred.
    #[must_use]
    pub fn get(&self, event: &str) -> u64 {
        self.0.get(event).copied().unwrap_or(0)
    }

    /// Adds the events of another run.
    pub fn add(&mut self, other: &Self) {
        for (event, times) in &other.0 {
            *self.0.entry(event).or_default() += times;
        }
    }

    pub(crate) fn count(&mut self, event: &'static str, times: usize) {
        *self.0.entry(event).or_default() += times as u64;
    }
}

impl fmt::Display for Contests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "optional rules")?;
        for (event, times) in &self.0 {
            writeln!(f, "  {event:<40} {times:>16}")?;
        }
        if self.get(HONEST_PAY) == 0 {
            return Ok(());
        }
        let [all, enforced] = [HONEST_PAY, HONEST_PAY_ENFORCED]
            .map(|due| 100.0 * self.get(HONEST_PAY_TAKEN) as f64 / self.get(due).max(1) as f64);
        writeln!(
            f,
            "marking took {all:.3} % of honest validators' pay ({enforced:.3} % where enforced)"
        )
    }
}

/// Totals over many simulation runs.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Summary {
    /// The number of runs.
    pub seeds: u64,
    /// Epochs certified.
    pub epochs: u64,
    /// Epochs stored by nodes.
    pub stored: u64,
    /// Nodes that joined from a snapshot.
    pub joined: u64,
    /// Mandatory items in all cuts.
    pub mandatory: u64,
    /// Messages lost.
    pub lost: u64,
    /// Messages that arrived twice.
    pub replayed: u64,
    /// Runs in which liveness was checked.
    pub demanded: u64,
    /// Runs that passed the liveness check.
    pub given: u64,
    /// Runs that prove nothing, because operations raised the Byzantine stake to a third.
    pub beyond: u64,
    /// Runs with a fork.
    pub forks: u64,
    /// Runs with a proved fork that implicates more than a third of the stake.
    pub named: u64,
    /// Injected faults, by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// For each trick, the runs in which it changed or added a message.
    pub tricks: BTreeMap<&'static str, u64>,
    /// For each trick, the runs whose plan included it.
    pub meant: BTreeMap<&'static str, u64>,
    /// Nodes that misbehaved.
    pub liars: u64,
    /// Nodes that misbehaved after the faults had stopped.
    pub late_liars: u64,
    /// Witnessed equivocators that were slashed.
    pub punished: u64,
    /// Prevotes of honest members that were locked on a cut.
    pub locked: u64,
    /// Prevotes cast under a lock in a round in which another cut was proposed.
    pub tempted: u64,
    /// Operations, by kind.
    pub operations: BTreeMap<&'static str, u64>,
    /// Epochs whose items were pruned from a certificate log.
    pub compacted: u64,
    /// Runs by their number of distinct faults and tricks.
    pub troubles: BTreeMap<usize, u64>,
    /// Runs by their number of validators.
    pub validators: BTreeMap<usize, u64>,
    /// Virtual time, in milliseconds.
    pub time: u64,
    /// Runs in round format 2.
    pub format_2: u64,
    /// Bundle transfers, by outcome.
    pub bundles: BTreeMap<&'static str, u64>,
    /// Rounds in format 2 that honest validators scored.
    pub scored_rounds: u64,
    /// Rounds in format 2 that were void.
    pub void_rounds: u64,
    /// Revisions of task params that took effect.
    pub params_revised: u64,
}

impl Summary {
    /// Adds one run to the totals.
    pub fn add(&mut self, plan: &Plan, outcome: &crate::Outcome) {
        self.seeds += 1;
        self.epochs += outcome.epochs;
        self.stored += outcome.counts.commits;
        self.joined += outcome.counts.joined;
        self.mandatory += outcome.mandatory;
        self.lost += outcome.counts.lost;
        self.replayed += outcome.counts.replayed;
        self.demanded += u64::from(outcome.demanded);
        self.given += u64::from(outcome.demanded && outcome.progressed);
        self.beyond += u64::from(outcome.beyond);
        self.time += outcome.time;
        if let Some(fork) = outcome.fork {
            self.forks += 1;
            self.named += u64::from(fork.proved && fork.named * 3 > fork.total);
        }
        for (fault, count) in &outcome.counts.faults {
            *self.faults.entry(fault).or_default() += count;
        }
        for trick in plan.tricks() {
            let acted = outcome.counts.acted.contains(&trick);
            *self.tricks.entry(trick.name()).or_default() += u64::from(acted);
            *self.meant.entry(trick.name()).or_default() += 1;
        }
        self.liars += outcome.counts.liars.0;
        self.late_liars += outcome.counts.liars.1;
        self.punished += outcome.counts.punished;
        self.locked += outcome.counts.locked.0;
        self.tempted += outcome.counts.locked.1;
        self.compacted += outcome.counts.compacted;
        for (operation, count) in &outcome.counts.operations {
            *self.operations.entry(operation).or_default() += count;
        }
        self.format_2 += u64::from(plan.bundles.is_some());
        for (ending, count) in &outcome.counts.bundles {
            *self.bundles.entry(ending).or_default() += count;
        }
        self.scored_rounds += outcome.counts.rounds.0;
        self.void_rounds += outcome.counts.rounds.1;
        self.params_revised += outcome.counts.params_revised;
        *self.troubles.entry(plan.troubles()).or_default() += 1;
        *self.validators.entry(plan.validators.len()).or_default() += 1;
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hours = self.time / 3_600_000;
        let seeds = self.seeds;
        let epochs = self.epochs;
        writeln!(f, "{seeds} runs, {epochs} epochs, {hours} hours of virtual time")?;
        row(f, "epochs stored by nodes", &[self.stored])?;
        row(f, "nodes that joined from a snapshot", &[self.joined])?;
        row(f, "mandatory items", &[self.mandatory])?;
        row(f, "messages lost; replayed", &[self.lost, self.replayed])?;
        row(f, "liveness checks; passed", &[self.demanded, self.given])?;
        row(f, "runs in which Byzantine stake reached 1/3", &[self.beyond])?;
        row(f, "forks; attributed to over 1/3 of stake", &[self.forks, self.named])?;
        histogram(f, "faults injected, by kind", &self.faults)?;
        row(f, "Byzantine nodes; active after faults ended", &[self.liars, self.late_liars])?;
        row(f, "equivocators slashed", &[self.punished])?;
        row(f, "locked prevotes; against another proposal", &[self.locked, self.tempted])?;
        row(f, "epochs whose items were pruned", &[self.compacted])?;
        row(f, "runs in round format 2", &[self.format_2])?;
        row(f, "format 2 rounds scored; void", &[self.scored_rounds, self.void_rounds])?;
        row(f, "task params revised", &[self.params_revised])?;
        histogram(f, "bundle transfers, by outcome", &self.bundles)?;
        histogram(f, "operations", &self.operations)?;
        histogram(f, "runs in which each Byzantine behaviour occurred", &self.tricks)?;
        writeln!(f, "runs that planned each behaviour")?;
        let meant = self.meant.iter().map(|(trick, count)| format!("{trick} {count}"));
        writeln!(f, "  {}", meant.collect::<Vec<_>>().join(", "))?;
        histogram(f, "runs by number of distinct faults and behaviours", &self.troubles)?;
        histogram(f, "runs by number of validators", &self.validators)
    }
}

fn row(f: &mut fmt::Formatter<'_>, label: &str, counts: &[u64]) -> fmt::Result {
    write!(f, "{label:<42}")?;
    for count in counts {
        write!(f, " {count:>10}")?;
    }
    writeln!(f)
}

fn histogram<K: fmt::Display>(
    f: &mut fmt::Formatter<'_>,
    title: &str,
    bars: &BTreeMap<K, u64>,
) -> fmt::Result {
    writeln!(f, "{title}")?;
    let most = bars.values().max().copied().unwrap_or(1).max(1);
    for (name, count) in bars {
        let length = usize::try_from(count * 40 / most).unwrap_or(0);
        writeln!(f, "  {:<18} {count:>9} {}", name.to_string(), "#".repeat(length))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pay_that_marking_took_is_a_share_of_the_pay_under_marking() {
        let mut contests = Contests::default();
        assert!(!contests.to_string().contains("marking took"));
        contests.count(HONEST_PAY, 800);
        contests.count(HONEST_PAY_ENFORCED, 200);
        contests.count(HONEST_PAY_TAKEN, 1);
        let line = "marking took 0.125 % of honest validators' pay (0.500 % where enforced)\n";
        assert!(contests.to_string().ends_with(line), "{contests}");
    }
}
