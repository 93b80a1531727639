//! Adapts the built-in checks to a run with events or halts. Nothing here excuses disagreement, a
//! wrong emission or supply, or a node that exits.

use std::collections::BTreeSet;

use ganglion_base::units;

use super::{Evidence, SCORED_OF_256};
use crate::behaviour::Behaviour;
use crate::excuses::Effect;
use crate::history::NodeIndex;
use crate::measure::Work;
use crate::observe::Life;
use crate::spec::Role;

impl Evidence {
    /// Removes what the events and the `expected` halts explain. Returns the failures of the checks
    /// that only a run with events has.
    pub(crate) fn excuse(
        &mut self,
        work: &Work<'_>,
        expected: &BTreeSet<u64>,
        batch_size: u32,
    ) -> Vec<String> {
        let excuses = &work.excuses;
        for (index, node) in self.nodes.iter_mut().enumerate() {
            let is_disrupted = |epoch| {
                excuses.has(index, epoch, Effect::Away) || excuses.has(index, epoch, Effect::Slowed)
            };
            // A fault may begin before the node has the previous epoch's certificate.
            node.missed.retain(|epoch| {
                !(expected.contains(epoch) || is_disrupted(*epoch) || is_disrupted(epoch + 1))
            });

            // A node that never came back cannot have the last epochs.
            if node.life == Life::Running && excuses.has(index, u64::MAX, Effect::Away) {
                node.life = Life::Stopped;
            }
        }
        if work.timeline.is_empty() {
            return Vec::new();
        }

        let mut failures = Vec::new();
        for halt in work.halts.iter().filter(|halt| !expected.contains(&halt.epoch)) {
            failures.push(format!(
                "unexpected halt: epoch {} was open for {}; if that is intended, add an [[assert]] \
                 with halt = \"{}\"",
                halt.epoch,
                units::show_seconds(halt.open_ms),
                if halt.ended { "ends" } else { "lasts" }
            ));
        }

        // The totals of the whole run give way to a count of the rounds that no event affected.
        self.drawn = 0;
        let nodes = work.seen.nodes.iter().enumerate();
        let miners = nodes.filter(|(_, node)| node.record.role == Role::Miner);
        for (miner, (index, node)) in self.miners.iter_mut().zip(miners) {
            let is_honest = matches!(node.record.behaviour, Behaviour::Honest | Behaviour::Clone);
            let is_affected = excuses.ever_affects(index);
            if self.digits && (miner.throughout || (is_honest && is_affected)) {
                failures.extend(too_few_scored(work, index, self.wanted, batch_size));
            }
            miner.throughout &= !is_affected;
        }
        failures
    }
}

fn too_few_scored(work: &Work<'_>, miner: NodeIndex, last: u64, batch_size: u32) -> Option<String> {
    let (mut drawn, mut scored) = (0, 0);
    for epoch in 1..=last {
        let is_affected = |node: &NodeIndex| work.excuses.affects(*node, epoch);
        for (validator, round) in work.rounds(epoch) {
            let Some(answers) = round.miners.get(&miner) else { continue };
            let is_explained = is_affected(&miner)
                || is_affected(&validator)
                || (round.lacked_answers && round.miners.keys().any(is_affected));
            if !is_explained && work.seen.nodes[validator].record.behaviour == Behaviour::Honest {
                drawn += u64::from(if round.tasks == 0 { batch_size } else { round.tasks });
                scored += u64::from(if answers.count == 0 { 0 } else { round.scored_tasks });
            }
        }
    }

    let least = drawn * SCORED_OF_256 / 256;
    (scored < least).then(|| {
        format!(
            "too few tasks were scored: {} was scored on {scored} of the {drawn} that no event \
             affected, expected at least {least}",
            work.seen.nodes[miner].record.name
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::measure::work::tests::{Fixture, round};

    fn failures(run: &Fixture, expected: &[u64]) -> String {
        let mut evidence = Evidence::of(&run.seen, 10, 8, true);
        let own = evidence.excuse(&run.work(), &expected.iter().copied().collect(), 8);
        [own, evidence.failures(&Default::default(), &Default::default())].concat().join("\n")
    }

    #[test]
    fn a_partition_excuses_only_the_minority_and_never_disagreement() {
        for side in ["v1", "v2 v3 v4"] {
            let mut run = Fixture::new();
            run.event("isolate", side, 3, Some(5));
            run.seen.nodes[0].missed.insert(3);
            assert_eq!(failures(&run, &[]), "");

            run.seen.nodes[0].missed.insert(7);
            run.seen.nodes[3].missed.insert(3);
            run.seen.nodes[0].held.remove(&10);
            run.seen.nodes[0].held.get_mut(&4).unwrap().cut = "fork".into();
            let all = failures(&run, &[]);
            for part in ["v1 had no", "v2 had no", "v1 lacks 10", "disagree on the cut of epoch 4"]
            {
                assert!(all.contains(part), "{all} lacks {part}");
            }
        }
    }

    #[test]
    fn a_stopped_miner_must_answer_again_after_its_start() {
        let mut run = Fixture::new();
        (1..=10).for_each(|epoch| run.report("v1", round(epoch, &[(u32::from(epoch < 3), 0.0)])));
        run.event("stop", "m1", 3, None);
        assert_eq!(failures(&run, &[]), "");

        run.event("start", "m1", 5, None);
        assert!(failures(&run, &[]).contains("m1 was scored on 16 of the 48"));
    }

    #[test]
    fn a_halt_fails_unless_it_is_expected() {
        let mut run = Fixture::new();
        run.event("pause", "v2 v3", 1, Some(1));
        run.poll("v1", 0, 1, |_| {});
        run.poll("v1", 1, 50, |_| {});
        run.seen.nodes[0].missed.insert(1);

        assert!(failures(&run, &[]).starts_with("unexpected halt: epoch 1"));
        assert_eq!(failures(&run, &[1]), "");
    }
}
