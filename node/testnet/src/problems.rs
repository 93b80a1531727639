//! Collects the causes of zero scores and void rounds from each node's `GET /v1/rounds`.

use std::collections::BTreeSet;

use ganglion_api::rounds::{RoundReport, Rounds};
use ganglion_base::text::counted;
use ganglion_runtime::driver::lag::LAGGING;
use serde::{Deserialize, Serialize};

use super::behaviour::Behaviour;
use super::observe::{NodeView, Observation};
use super::spec::Role;

/// Maximum number of causes kept per node. This exceeds the number of causes that nodes define.
const CAUSES_MAX: usize = 32;
/// Number of nodes for which one cause is shown as text. The JSON report lists all.
pub(crate) const SHOWN_PER_CAUSE: usize = 8;
/// Maximum length of a stored message, in characters.
const MESSAGE_CHARS_MAX: usize = 600;
/// Cause code for a zero score whose reason only the validator can see.
const REPORTED_BY_VALIDATOR: &str = "reported_by_validator";
/// Cause code for answers that arrived but were all scored zero.
const SCORED_ZERO: &str = "scored_zero";
/// Cause code for an epoch in which a crowded heat's round goes on. It is no fault.
pub(crate) const CONTINUED: &str = "continued";

/// Cause code for a node whose neuron has exited. Such a problem has no epochs, so only the status
/// table shows it.
pub(crate) const NEURON_EXITED: &str = "neuron_exited";
/// Cause code for all warnings from a node's subtensor endpoint.
pub(crate) const SUBTENSOR_WARNING: &str = "subtensor_warning";
/// The causes besides those that the nodes count in a metric.
pub(crate) const TESTNET_CAUSES: [&str; 4] =
    [LAGGING, REPORTED_BY_VALIDATOR, SCORED_ZERO, SUBTENSOR_WARNING];
/// Maximum number of warnings per node with the same first word, so that one kind cannot crowd out
/// the others.
const SIMILAR_WARNINGS_MAX: usize = 16;
const WARNINGS_MAX: usize = 256;
const MORE_WARNINGS: &str = "further warnings are only in the neuron's log";

/// One cause of lost score at one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeProblem {
    /// The node's name.
    pub node: String,
    /// A cause code from `GET /v1/rounds`, or `reported_by_validator`, `scored_zero` or
    /// `subtensor_warning`.
    pub cause: String,
    /// The latest message for this cause.
    pub message: String,
    /// The epochs in which the problem occurred.
    pub epochs: BTreeSet<u64>,
}

impl NodeProblem {
    /// Formats the node, epochs and message as one line.
    #[must_use]
    pub fn sentence(&self) -> String {
        let first = self.epochs.first().unwrap_or(&0);
        let last = self.epochs.last().unwrap_or(&0);
        let count = self.epochs.len() as u64;
        let epochs = match count {
            0 | 1 => format!("epoch {first}"),
            _ if last - first + 1 == count => format!("epochs {first} to {last}"),
            _ => format!("{count} epochs from {first} to {last}"),
        };
        format!("{}, {epochs}: {}", self.node, self.message)
    }
}

/// Removes control characters from a worker's or node's text, and truncates it.
pub(super) fn sanitise(text: &str) -> String {
    let spaced = text.chars().map(|c| if c.is_whitespace() { ' ' } else { c });
    spaced.filter(|c| !ganglion_base::text::is_unsafe(*c)).take(MESSAGE_CHARS_MAX).collect()
}

/// Records the current problem and the rounds that the node `name` reports.
pub(super) fn record(seen: &mut Observation, name: &str, rounds: &Rounds) {
    if let Some(node) = seen.node_mut(name) {
        node.obstacle = rounds.problem.as_ref().map(|problem| sanitise(&problem.message));
    }
    // Unfinished rounds count too, because a node that stops never finishes its last one.
    for round in rounds.rounds.iter().rev() {
        // Skip zero scores here: the validators' reports show them sooner, and identify the
        // validator.
        for problem in
            round.problems.iter().filter(|it| ![SCORED_ZERO, CONTINUED].contains(&&*it.cause))
        {
            if let Some(node) = seen.node_mut(name) {
                add(node, round.epoch, &problem.cause, &problem.message);
            }
        }
        record_miners(seen, name, round);
    }
}

/// Records the miners that a validator scored zero.
fn record_miners(seen: &mut Observation, validator: &str, round: &RoundReport) {
    let miners = round.validator.iter().flat_map(|report| &report.miners);
    let has_winner = miners.clone().any(|miner| miner.score.is_some_and(|score| score > 0.0));
    let doubt = if has_winner { "" } else { "; no miner scored, so the scorer may be at fault" };

    for miner in miners.filter(|miner| miner.score.is_some_and(|score| score <= 0.0)) {
        let node = seen.nodes.iter_mut().find(|node| node.record.hotkey == miner.hotkey);
        let Some(node) = node else { continue };
        if let Some(problem) = &miner.problem {
            let message = format!("{validator} reports: {problem}");
            add(node, round.epoch, REPORTED_BY_VALIDATOR, &message);
        } else {
            let message = format!("{validator} scored all its {} answers 0{doubt}", miner.answered);
            add(node, round.epoch, SCORED_ZERO, &message);
        }
    }
}

fn add(node: &mut NodeView, epoch: u64, cause: &str, message: &str) {
    let cause = sanitise(cause);
    let message = sanitise(message);
    if let Some(known) = node.problems.iter_mut().find(|known| known.cause == cause) {
        known.message = message;
        known.epochs.insert(epoch);
    } else if node.problems.len() < CAUSES_MAX {
        let name = node.record.name.clone();
        node.problems.push(NodeProblem { node: name, cause, message, epochs: [epoch].into() });
    }
}

/// Records a warning of a node's endpoint. Returns the text to show, unless it is a repeat.
pub(crate) fn add_warning(seen: &mut Observation, name: &str, warning: &str) -> Option<String> {
    // Ignore parenthesised text when comparing, since the numbers in it change every epoch.
    fn without_parentheses(text: &str) -> impl Iterator<Item = &str> {
        text.split(['(', ')']).step_by(2)
    }
    let epoch = seen.newest() + 1;
    let mut message = sanitise(warning);
    let all = &mut seen.node_mut(name)?.problems;
    let find = |text: &str| {
        all.iter().position(|problem| {
            problem.cause == SUBTENSOR_WARNING
                && without_parentheses(&problem.message).eq(without_parentheses(text))
        })
    };
    let similar =
        all.iter().filter(|problem| problem.message.split(' ').next() == message.split(' ').next());
    let is_full = similar.count() >= SIMILAR_WARNINGS_MAX || all.len() >= WARNINGS_MAX;
    if is_full && find(&message).is_none() {
        message = MORE_WARNINGS.into();
    }
    if let Some(index) = find(&message) {
        all[index].message = message;
        all[index].epochs.insert(epoch);
        return None;
    }
    let node = name.into();
    let cause = SUBTENSOR_WARNING.into();
    all.push(NodeProblem { node, cause, message: message.clone(), epochs: [epoch].into() });
    Some(message)
}

/// Records how a node's neuron exited. `None` clears the record after a restart.
pub(crate) fn set_neuron_exit(seen: &mut Observation, name: &str, message: Option<&str>) {
    let Some(node) = seen.node_mut(name) else { return };
    node.problems.retain(|problem| problem.cause != NEURON_EXITED);
    node.problems.extend(message.map(|message| NodeProblem {
        node: name.into(),
        cause: NEURON_EXITED.into(),
        message: message.into(),
        epochs: BTreeSet::new(),
    }));
}

/// Returns all nodes' problems up to epoch `last`. Validators' reports about a miner are omitted if
/// the miner reported its own problem for that epoch, or misbehaves on purpose. Endpoint warnings
/// are always included.
#[must_use]
pub fn up_to(seen: &Observation, last: u64) -> Vec<NodeProblem> {
    let is_second_hand =
        |problem: &NodeProblem| [REPORTED_BY_VALIDATOR, SCORED_ZERO].contains(&&*problem.cause);
    let mut all = Vec::new();
    for node in &seen.nodes {
        let own = node.problems.iter().filter(|problem| !is_second_hand(problem));
        let explained: BTreeSet<u64> =
            own.flat_map(|problem| problem.epochs.iter().copied()).collect();
        let is_honest = matches!(node.record.behaviour, Behaviour::Honest | Behaviour::Clone);
        for problem in &node.problems {
            let last = if problem.cause == SUBTENSOR_WARNING { u64::MAX } else { last };
            let counts =
                |epoch: &u64| !is_second_hand(problem) || (is_honest && !explained.contains(epoch));
            let epochs: BTreeSet<u64> =
                problem.epochs.range(..=last).copied().filter(counts).collect();
            if !epochs.is_empty() {
                all.push(NodeProblem { epochs, ..problem.clone() });
            }
        }
    }
    all
}

/// Returns a failure message if miners ran but none ever scored above zero or was paid. Pay counts
/// because a scorer that sets weights directly need not give scores.
#[must_use]
pub fn nobody_scored(seen: &Observation, last: u64) -> Option<String> {
    let works = |node: &&NodeView| {
        node.record.role == Role::Miner && node.record.has_worker() && node.starts > 0
    };
    let miners: Vec<&NodeView> = seen.nodes.iter().filter(works).collect();
    let scored = |node: &&NodeView| {
        let hotkey = &node.record.hotkey;
        seen.score(hotkey).is_some_and(|mean| mean > 0.0) || seen.paid(hotkey, last) > 0
    };
    if miners.is_empty() || miners.iter().any(scored) {
        return None;
    }
    let longest = up_to(seen, last).into_iter().rev().max_by_key(|problem| problem.epochs.len());
    let why = longest.map_or_default(|problem| format!(" ({})", problem.sentence()));
    Some(format!("no miner scored above zero in {}{why}", counted(last, "epoch")))
}

#[cfg(test)]
mod tests {
    use ganglion_api::rounds::{MinerOutcome, RoundProblem, ValidatorRound};

    use super::*;
    use crate::table::tests::observation;

    fn rounds(epochs: &[u64], template: &RoundReport) -> Rounds {
        let round = |epoch: &u64| RoundReport { epoch: *epoch, finished: true, ..template.clone() };
        Rounds { rounds: epochs.iter().map(round).collect(), ..Rounds::default() }
    }

    #[test]
    fn warnings_are_shown_once_and_one_kind_does_not_hide_another() {
        let mut seen = observation();
        let mut is_shown = |text: &str| add_warning(&mut seen, "v1", text).is_some();
        let shown = (0..99).filter(|call| is_shown(&format!("refused call {call}"))).count();
        assert_eq!(shown, SIMILAR_WARNINGS_MAX + 1);
        let drops = ["dropped uid 1 (4 %): a", "dropped uid 1 (5 %): a", "dropped uid 2 (5 %): a"];
        assert_eq!(drops.map(is_shown), [true, false, true]);
    }

    #[test]
    fn the_scorer_is_suspected_only_if_no_miner_scored() {
        for (rival, is_suspected) in [(0.0, true), (0.5, false)] {
            let mut seen = observation();
            let miners = [("5m1", 0.0), ("5rival", rival)].map(|(hotkey, score)| MinerOutcome {
                hotkey: hotkey.into(),
                score: Some(score),
                ..MinerOutcome::default()
            });
            let validator = ValidatorRound { miners: miners.into(), ..ValidatorRound::default() };
            let round = RoundReport { validator: Some(validator), ..RoundReport::default() };

            record(&mut seen, "v1", &rounds(&[1], &round));
            let message = &up_to(&seen, 1)[0].message;
            assert_eq!(message.contains("the scorer may be at fault"), is_suspected, "{message}");
        }
    }

    #[test]
    fn prefers_miner_reports_to_validator_reports() {
        let mut seen = observation();
        let problem = RoundProblem { cause: "late".into(), message: "too\n\x1b[2Jslow".into() };
        let own = RoundReport { problems: vec![problem], ..RoundReport::default() };
        let miner = MinerOutcome {
            hotkey: "5m1".into(),
            score: Some(0.0),
            problem: Some("no commit".into()),
            ..MinerOutcome::default()
        };
        let validator = Some(ValidatorRound { miners: vec![miner], ..ValidatorRound::default() });
        let reported = RoundReport { validator, ..RoundReport::default() };
        record(&mut seen, "m1", &rounds(&[2, 1], &own));
        record(&mut seen, "m1", &rounds(&[9, 2], &own));
        record(&mut seen, "v1", &rounds(&[3, 2, 1], &reported));
        let sentences: Vec<String> = up_to(&seen, 3).iter().map(NodeProblem::sentence).collect();
        assert_eq!(
            sentences,
            ["m1, epochs 1 to 2: too [2Jslow", "m1, epoch 3: v1 reports: no commit"]
        );
        let paid = std::mem::take(&mut seen.epochs);
        assert_eq!(nobody_scored(&seen, 3), None);
        seen.nodes[0].averages.clear();
        let failure = nobody_scored(&seen, 3).unwrap();
        assert!(
            failure.ends_with(
                "no miner scored above zero in 3 epochs (m1, epochs 1 to 2: too [2Jslow)"
            )
        );
        seen.epochs = paid;
        assert_eq!(nobody_scored(&seen, 3), None);
    }
}
