//! Decides from the observation of a run whether it passed. No I/O.
//!
//! A track that is never scored is only a warning, because a new check could fail files that pass
//! with 0.7.0.

mod lag;
mod scenario;

use std::collections::{BTreeMap, BTreeSet};

use ganglion_base::text::counted;

pub(crate) use self::lag::Allowance;
use super::behaviour::Behaviour;
use super::observe::{Life, Observation};
use super::spec::{Model, Role};

/// Miners whose accuracies differ by at most this much may be ranked in either order.
const ACCURACY_TOLERANCE: f64 = 0.03;
/// Minimum ratio of the best miner's pay to that of the majority-class baseline.
const BEST_TO_MAJORITY: u64 = 3;
/// Minimum number of epochs for checking the miners' ranking. Shorter runs are too noisy.
const RANKING_EPOCHS_MIN: u64 = 8;
/// Minimum number of scored tasks per 256 drawn.
const SCORED_OF_256: u64 = 200;

/// The exit code of a node that cannot reproduce a certified result.
const DIVERGED: i32 = 4;

/// A certified epoch as stored by one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredEpoch {
    /// The epoch number.
    pub epoch: u64,
    /// Cut id.
    pub cut: String,
    /// Merkle root of the epoch's result.
    pub result_root: String,
    /// Merkle root of the state after the epoch.
    pub state_root: String,
    /// The epoch's emission.
    pub emitted_rao: u64,
}

/// The observations of one node that the verdict uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeEvidence {
    /// The node's name.
    pub name: String,
    /// The node's role.
    pub role: Role,
    /// The state of the node's process at the end of the run.
    pub life: Life,
    /// If the node's state was corrupted on purpose: in which epoch, and whether the node was
    /// restarted.
    pub damaged: Option<(u64, bool)>,
    /// The node's certified epochs, in ascending order.
    pub held: Vec<StoredEpoch>,
    /// Epochs that the node missed while it was running.
    pub missed: BTreeSet<u64>,
    /// The actual and expected supply, for each epoch after which they differed.
    pub unbalanced: BTreeMap<u64, (u64, u64)>,
}

/// The observations of one miner that the verdict uses.
#[derive(Clone, Debug, PartialEq)]
pub struct MinerEvidence {
    /// The name of the miner's node.
    pub name: String,
    /// The miner's worker.
    pub model: Option<Model>,
    /// Whether the miner was running and honest for the whole run.
    pub throughout: bool,
    /// Measured fraction of correct answers.
    pub accuracy: Option<f64>,
    /// The miner's incentive at the end of the run.
    pub incentive: u16,
    /// Total paid over the run.
    pub paid_rao: u64,
    /// Number of the miner's tasks that were scored, summed over all validators.
    pub scored: u64,
}

/// The observations from which a run's verdict is computed.
#[derive(Clone, Debug, PartialEq)]
pub struct Evidence {
    /// Number of epochs that the run had to certify.
    pub wanted: u64,
    /// Emission per epoch.
    pub budget_rao: u64,
    /// Total number of tasks that honest validators drew while they were running.
    pub drawn: u64,
    /// Every node.
    pub nodes: Vec<NodeEvidence>,
    /// Every miner.
    pub miners: Vec<MinerEvidence>,
    /// Whether the task has a pack, so that scores can be compared with measured accuracies.
    pub digits: bool,
}

impl Evidence {
    /// Extracts the evidence for a run of `wanted` epochs with `batch_size` tasks per round.
    #[must_use]
    pub fn of(seen: &Observation, wanted: u64, batch_size: u32, digits: bool) -> Self {
        let rows = seen.metagraph.as_ref().map_or(&[][..], |metagraph| &metagraph.rows);
        let incentive = |hotkey: &str| {
            rows.iter().find(|row| row.hotkey == hotkey).map_or(0, |row| row.incentive)
        };
        let mut evidence = Self {
            wanted,
            budget_rao: seen.budget_rao,
            drawn: 0,
            nodes: Vec::new(),
            miners: Vec::new(),
            digits,
        };
        for node in &seen.nodes {
            let record = &node.record;
            // Count only honest validators, since a dishonest one may lose the right to draw tasks.
            if record.role == Role::Validator && record.behaviour == Behaviour::Honest {
                let rounds = node.present.range(1..=wanted).map(|_| u64::from(batch_size));
                evidence.drawn += rounds.sum::<u64>();
            }
            if record.role == Role::Miner {
                evidence.miners.push(MinerEvidence {
                    name: record.name.clone(),
                    model: record.model.clone(),
                    // Exclude `lazy` miners, which have no answers to copy in their first round.
                    throughout: record.from_genesis
                        && !node.was_away
                        && node.starts > 0
                        && matches!(record.behaviour, Behaviour::Honest | Behaviour::Clone),
                    accuracy: node.accuracy,
                    incentive: incentive(&record.hotkey),
                    paid_rao: seen.paid(&record.hotkey, wanted),
                    scored: seen.scored(&record.hotkey),
                });
            }
            let held = node.held.range(..=wanted).map(|(_, summary)| StoredEpoch {
                epoch: summary.epoch,
                cut: summary.cut.clone(),
                result_root: summary.result_root.clone(),
                state_root: summary.state_root.clone(),
                emitted_rao: summary.emitted_rao.0,
            });
            evidence.nodes.push(NodeEvidence {
                name: record.name.clone(),
                role: record.role,
                life: node.life.clone(),
                damaged: match record.behaviour {
                    Behaviour::Damaged { from_epoch } if from_epoch <= wanted => {
                        Some((from_epoch, node.starts > 1))
                    }
                    _ => None,
                },
                held: held.collect(),
                missed: node.missed.range(..=wanted).copied().collect(),
                unbalanced: node
                    .unbalanced
                    .range(..=wanted)
                    .map(|(epoch, usage)| (*epoch, (usage.supply_rao.0, usage.expected_rao.0)))
                    .collect(),
            });
        }
        evidence
    }

    /// Returns a message for each failed check, naming the epoch and node concerned. `budgets`
    /// overrides [`Self::budget_rao`] for the epochs whose emission a halving or revision changed.
    pub(crate) fn failures(&self, budgets: &BTreeMap<u64, u64>, lag: &Allowance) -> Vec<String> {
        let mut failures = Vec::new();
        self.check_certified(&mut failures);
        self.check_missed(&mut failures);
        self.check_equal(&mut failures);
        self.check_emission(budgets, &mut failures);
        self.check_balance(&mut failures);
        if self.digits {
            self.check_scored(lag, &mut failures);
            self.check_ranking(lag, &mut failures);
        }
        failures
    }

    fn check_certified(&self, failures: &mut Vec<String>) {
        if self.wanted == 0 || !self.nodes.iter().any(|node| node.role == Role::Validator) {
            failures.push("nothing was certified: the run has no epochs or no validators".into());
        }

        for node in &self.nodes {
            match &node.life {
                Life::Stopped => continue,
                Life::Ended { code: Some(DIVERGED), .. } if node.damaged.is_some() => continue,
                Life::Ended { how, .. } => {
                    failures.push(format!("{} exited unexpectedly: {how}", node.name));
                    continue;
                }
                Life::Running => {}
            }

            if let Some((epoch, false)) = node.damaged {
                failures.push(format!(
                    "state damage went undetected: the state of {} was changed in epoch \
                     {epoch}, but it is still running",
                    node.name
                ));
            }

            let held: BTreeSet<u64> = node.held.iter().map(|stored| stored.epoch).collect();
            let missing: Vec<String> = (1..=self.wanted)
                .filter(|epoch| !held.contains(epoch))
                .map(|epoch| epoch.to_string())
                .collect();
            if !missing.is_empty() {
                failures.push(format!(
                    "epochs are missing on a running node: {} lacks {}",
                    node.name,
                    missing.join(", ")
                ));
            }
        }
    }

    fn check_missed(&self, failures: &mut Vec<String>) {
        for node in self.nodes.iter().filter(|node| node.role == Role::Validator) {
            for epoch in &node.missed {
                failures.push(format!(
                    "missed epoch: {} had no certificate of epoch {epoch} two epoch lengths \
                     after its deadline",
                    node.name
                ));
            }
        }
    }

    fn check_equal(&self, failures: &mut Vec<String>) {
        for epoch in 1..=self.wanted {
            let mut first: Option<(&str, &StoredEpoch)> = None;
            for node in &self.nodes {
                let Some(held) = node.held.iter().find(|stored| stored.epoch == epoch) else {
                    continue;
                };
                let Some((other, expected)) = first else {
                    first = Some((&node.name, held));
                    continue;
                };
                for (what, here, there) in [
                    ("cut", &held.cut, &expected.cut),
                    ("result root", &held.result_root, &expected.result_root),
                    ("state root", &held.state_root, &expected.state_root),
                ] {
                    if here != there {
                        failures.push(format!(
                            "nodes disagree on the {what} of epoch {epoch}: {} has {here} and \
                             {other} has {there}",
                            node.name
                        ));
                    }
                }
            }
        }
    }

    fn check_emission(&self, budgets: &BTreeMap<u64, u64>, failures: &mut Vec<String>) {
        for epoch in 1..=self.wanted {
            let mut held = self.nodes.iter().flat_map(|node| &node.held);
            let Some(stored) = held.find(|stored| stored.epoch == epoch) else { continue };
            let budget = budgets.get(&epoch).copied().unwrap_or(self.budget_rao);
            if stored.emitted_rao != budget {
                failures.push(format!(
                    "emission differs from the budget: epoch {epoch} paid {} of {budget} rao",
                    stored.emitted_rao
                ));
            }
        }
    }

    fn check_balance(&self, failures: &mut Vec<String>) {
        for node in &self.nodes {
            for (epoch, (supply, expected)) in &node.unbalanced {
                failures.push(format!(
                    "supply mismatch: after epoch {epoch}, {} has a supply of {supply} rao, \
                     expected {expected} from genesis, emission, burns and slashing",
                    node.name
                ));
            }
        }
    }

    fn check_scored(&self, lag: &Allowance, failures: &mut Vec<String>) {
        for miner in self.miners.iter().filter(|miner| miner.throughout) {
            let usable = lag.usable(&miner.name);
            let least = ((self.drawn * SCORED_OF_256 / 256) as f64 * usable) as u64;
            if usable <= 0.0 {
                failures.push(format!(
                    "pay cannot be compared with accuracy: lag affected {} in every round",
                    miner.name
                ));
            } else if miner.scored < least {
                failures.push(format!(
                    "too few tasks were scored: {} was scored on {} in {}, \
                     expected at least {least} of {}",
                    miner.name,
                    counted(miner.scored, "task"),
                    counted(self.wanted, "epoch"),
                    self.drawn
                ));
            }
        }
    }

    fn check_ranking(&self, lag: &Allowance, failures: &mut Vec<String>) {
        // Skip learning miners: their accuracy is measured once, but their rewards cover the whole
        // run.
        let is_learner = |miner: &&MinerEvidence| miner.model.as_ref().is_some_and(Model::learns);
        let rated: Vec<(&MinerEvidence, f64)> = self
            .miners
            .iter()
            .filter(|miner| miner.throughout && !is_learner(miner))
            .filter_map(|miner| miner.accuracy.map(|accuracy| (miner, accuracy)))
            .collect();
        if self.wanted >= RANKING_EPOCHS_MIN {
            for (better, high) in &rated {
                for (worse, low) in &rated {
                    let lead = high * lag.usable(&better.name) - low;
                    if lead > ACCURACY_TOLERANCE && better.incentive <= worse.incentive {
                        failures.push(format!(
                            "incentives do not follow accuracy: {} has {:.1} % accuracy and \
                             incentive {}, {} has {:.1} % and incentive {}",
                            better.name,
                            high * 100.0,
                            better.incentive,
                            worse.name,
                            low * 100.0,
                            worse.incentive
                        ));
                    }
                }
            }
        }
        let is_baseline =
            |miner: &MinerEvidence| miner.model.as_ref().is_some_and(Model::is_baseline);
        let baseline = rated.iter().find(|(miner, _)| is_baseline(miner));
        let best = rated.iter().max_by_key(|(miner, _)| miner.paid_rao);
        if let Some(((baseline, _), (best, _))) = baseline.zip(best) {
            let others = rated.iter().any(|(miner, _)| !is_baseline(miner));
            if others && best.paid_rao < baseline.paid_rao.saturating_mul(BEST_TO_MAJORITY).max(1) {
                failures.push(format!(
                    "the best miner earned less than {BEST_TO_MAJORITY} times as much as the \
                     majority-class miner: {} was paid {} rao, {} {} rao",
                    best.name, best.paid_rao, baseline.name, baseline.paid_rao
                ));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::LEARNER;

    fn held(epoch: u64) -> StoredEpoch {
        let id = |what: &str| format!("{what}{epoch}");
        StoredEpoch {
            epoch,
            cut: id("c"),
            result_root: id("r"),
            state_root: id("s"),
            emitted_rao: 100,
        }
    }

    fn node(name: &str, role: Role) -> NodeEvidence {
        let held = (1..=8).map(held).collect();
        let life = Life::Running;
        let missed = [].into();
        let unbalanced = [].into();
        NodeEvidence { name: name.into(), role, life, damaged: None, held, missed, unbalanced }
    }

    fn miner(name: &str, model: &str, accuracy: f64, incentive: u16) -> MinerEvidence {
        MinerEvidence {
            name: name.into(),
            model: Some(Model::Builtin(model.into())),
            throughout: true,
            accuracy: Some(accuracy),
            incentive,
            paid_rao: u64::from(incentive) * 8,
            scored: 1_600,
        }
    }

    fn passing_run() -> Evidence {
        Evidence {
            wanted: 8,
            budget_rao: 100,
            drawn: 2_048,
            nodes: vec![
                node("bootnode", Role::Bootnode),
                node("v1", Role::Validator),
                node("v2", Role::Validator),
            ],
            miners: vec![
                miner("m1", "digits-majority", 0.1, 100),
                miner("m2", "digits-knn", 0.95, 20_000),
                miner("m3", "digits-mlp", 0.93, 20_500),
            ],
            digits: true,
        }
    }

    #[test]
    fn healthy_run_passes() {
        assert_eq!(passing_run().failures(&BTreeMap::new(), &Allowance::default()), [""; 0]);
    }

    #[test]
    fn a_node_stopped_by_request_may_lack_epochs() {
        let mut run = passing_run();
        run.nodes[0].life = Life::Stopped;
        run.nodes[0].held.truncate(2);
        assert_eq!(run.failures(&BTreeMap::new(), &Allowance::default()), [""; 0]);
        run.nodes[0].life = Life::Running;
        assert_eq!(run.failures(&BTreeMap::new(), &Allowance::default()).len(), 1);
    }

    #[test]
    fn damaged_node_must_exit_with_the_divergence_code() {
        let mut run = passing_run();
        run.nodes[1].damaged = Some((4, false));
        let [failure] = &run.failures(&BTreeMap::new(), &Allowance::default())[..] else {
            panic!("{:?}", run.failures(&BTreeMap::new(), &Allowance::default()))
        };
        assert!(failure.starts_with("state damage went undetected: the state of v1"), "{failure}");
        run.nodes[1].life = Life::Ended { how: "exit code 4".into(), code: Some(4) };
        run.nodes[1].held.truncate(3);
        assert_eq!(run.failures(&BTreeMap::new(), &Allowance::default()), [""; 0]);
        run.nodes[1].life = Life::Ended { how: "exit code 3".into(), code: Some(3) };
        assert_eq!(run.failures(&BTreeMap::new(), &Allowance::default()).len(), 1);
        // After a repair and restart, the node must have every epoch.
        run.nodes[1].life = Life::Running;
        run.nodes[1].damaged = Some((4, true));
        assert!(
            run.failures(&BTreeMap::new(), &Allowance::default())[0].contains("v1 lacks 4"),
            "{:?}",
            run.failures(&BTreeMap::new(), &Allowance::default())
        );
    }

    #[test]
    fn failures_name_the_epoch_and_node() {
        type Break = fn(&mut Evidence);
        let cases: [(&str, Break); 15] = [
            ("v2 lacks 8", |run| drop(run.nodes[2].held.pop())),
            ("v2 lacks 3", |run| drop(run.nodes[2].held.remove(2))),
            ("v1 exited unexpectedly: exit code 3", |run| {
                run.nodes[1].life = Life::Ended { how: "exit code 3".into(), code: Some(3) };
            }),
            ("missed epoch: v1 had no certificate of epoch 5", |run| {
                run.nodes[1].missed.insert(5);
            }),
            ("disagree on the cut of epoch 4: v2 has x", |run| {
                run.nodes[2].held[3].cut = "x".into()
            }),
            ("disagree on the result root of epoch 4", |run| {
                run.nodes[2].held[3].result_root = "x".into();
            }),
            ("disagree on the state root of epoch 1", |run| {
                run.nodes[1].held[0].state_root = "x".into();
            }),
            ("epoch 2 paid 99 of 100 rao", |run| {
                run.nodes.iter_mut().for_each(|node| node.held[1].emitted_rao = 99);
            }),
            ("after epoch 6, v1 has a supply of 99 rao, expected 98", |run| {
                run.nodes[1].unbalanced.insert(6, (99, 98));
            }),
            ("m2 was scored on 1599 tasks", |run| run.miners[1].scored = 1_599),
            ("m2 has 95.0 % accuracy and incentive 99, m1 has 10.0 %", |run| {
                run.miners[1].incentive = 99;
            }),
            ("m3 has 93.0 % accuracy and incentive 100", |run| run.miners[2].incentive = 100),
            ("m3 was paid 2399 rao, m1 800 rao", |run| {
                run.miners[1].paid_rao = 0;
                run.miners[2].paid_rao = 2_399;
            }),
            ("nothing was certified", |run| run.wanted = 0),
            ("nothing was certified", |run| run.nodes.truncate(1)),
        ];
        for (part, corrupt) in cases {
            let mut run = passing_run();
            corrupt(&mut run);
            let failures = run.failures(&BTreeMap::new(), &Allowance::default());
            assert!(
                failures.iter().any(|failure| failure.contains(part)),
                "{failures:?} lack {part:?}"
            );
        }
    }

    #[test]
    fn ranking_ignores_near_ties_late_joiners_and_learners() {
        let mut run = passing_run();
        run.miners[1].accuracy = Some(0.955);
        assert_eq!(
            run.failures(&BTreeMap::new(), &Allowance::default()),
            [""; 0],
            "within three points"
        );
        run.miners[1].accuracy = Some(0.97);
        assert_eq!(
            run.failures(&BTreeMap::new(), &Allowance::default()).len(),
            1,
            "more than three points apart"
        );
        run.miners[1].throughout = false;
        assert_eq!(run.failures(&BTreeMap::new(), &Allowance::default()), [""; 0]);
        run.miners[1].throughout = true;
        run.miners[1].model = Some(Model::Builtin(LEARNER.into()));
        assert_eq!(run.failures(&BTreeMap::new(), &Allowance::default()), [""; 0]);
    }

    #[test]
    fn lag_excuses_a_wrong_ranking_unless_no_round_was_usable() {
        let mut run = passing_run();
        run.miners[1].accuracy = Some(0.97);
        let failures = |lost| {
            let lag = Allowance::of_one(&run.miners[1].name, lost, 32);
            run.failures(&BTreeMap::new(), &lag)
        };
        assert!(failures(0)[0].starts_with("incentives do not follow accuracy"));
        assert_eq!(failures(4), [""; 0]);
        assert!(failures(32)[0].ends_with("in every round"));
    }

    #[test]
    fn each_epoch_is_compared_with_its_own_budget() {
        let mut run = passing_run();
        run.budget_rao = 50;
        let budgets = (1..=7).map(|epoch| (epoch, 100)).chain([(8, 50)]).collect();
        assert!(
            run.failures(&budgets, &Allowance::default())[0]
                .ends_with("epoch 8 paid 100 of 50 rao")
        );
        for node in &mut run.nodes {
            node.held[7].emitted_rao = 50;
        }
        assert_eq!(run.failures(&budgets, &Allowance::default()), [""; 0]);
    }
}
