//! A subnet whose committee is replaced again and again, while its nodes prune their logs.
//!
//! Agreement is left out, so that many committees fit into a run. The ledger, the stores and the
//! snapshot syncs are the production code. Each node has other certificates, and so other
//! milestones.

mod history;
mod peers;

use ganglion_persist::snapshots::Checkpoint;
use ganglion_persist::snapshots::join::JumpError;
use ganglion_types::Epoch;
use ganglion_types::extensions::Rules;

use self::history::History;
use self::peers::Peer;
use crate::plan::Plan;
use crate::random::Random;
use crate::report::Contests;
use crate::simulation::Simulation;

const EPOCHS: usize = 98;

type Failure = Box<dyn std::error::Error>;

/// Returns whether a run's nodes prune their logs, and it ends with this scenario.
pub(crate) fn prunes(plan: &Plan) -> bool {
    plan.long_absences || plan.rules >= Rules::V3
}

impl Simulation {
    pub(crate) fn check_ages(&mut self) {
        if prunes(&self.plan)
            && let Err(facts) = run(self.plan.seed, &mut self.users.events)
        {
            self.checkers.report("milestones", facts.to_string());
        }
    }
}

fn require(holds: bool, facts: &str) -> Result<(), Failure> {
    if holds { Ok(()) } else { Err(facts.into()) }
}

fn run(seed: u64, events: &mut Contests) -> Result<(), Failure> {
    let random = &mut Random::new(seed ^ 0xa9e5);
    let mut real = History::new(if seed % 4 == 3 { 1 } else { 100 }, random)?;
    real.extend(random.index(16) + 1, random)?;
    let departed = real.clone();
    real.replace_committee(random)?;
    real.extend(real.epochs() + random.index(16) + 1, random)?;
    let left = real.clone();
    real.extend(EPOCHS, random)?;

    let first = Peer::pruning(&real, random)?;
    let second = Peer::pruning(&real, random)?;
    let [one, other] = [&first, &second].map(|peer| peer.reader().milestone_file().keys());
    events.count("peers with different milestones", usize::from(one? != other?));
    let away = Peer::keeping_all(&left, random)?;
    for peers in [&[&first][..], &[&second, &first]] {
        require(real.has(&away.jump(peers, None)?), "a returning node syncs to a false cut")?;
    }

    // A node that joined by milestones must be able to lead the next newcomer.
    let newcomer = Peer::keeping_all(&real.genesis(), random)?;
    let jump = newcomer.jump(&[&first], Some(Checkpoint::Genesis))?;
    let joined = Peer::keeping_all(&real.genesis(), random)?.adopt(&jump, &real, random)?;
    let jump = newcomer.jump(&[&joined], Some(Checkpoint::Genesis))?;
    require(real.has(&jump), "a newcomer joins at a false cut")?;

    check_forgeries(&away, &first, [left, departed], random)?;
    events.count("histories of departed keys", 1);
    Ok(())
}

/// Forks the history where the node `away` left, and before its committee took over.
fn check_forgeries(
    away: &Peer,
    honest: &Peer,
    [left, departed]: [History; 2],
    random: &mut Random,
) -> Result<(), Failure> {
    let checkpoint = Checkpoint::Cut(Epoch::new(left.epochs() as u64), left.state().head());
    let mut forger = |mut history: History, has_quorum: bool, epochs: usize| {
        history.fork(has_quorum, random)?;
        history.extend(epochs, random)?;
        Peer::pruning(&history, random)
    };
    let strangers = forger(left.clone(), false, EPOCHS)?;
    require(away.jump(&[&strangers], None).is_err(), "milestones without a quorum are accepted")?;
    let predecessors = forger(departed, true, EPOCHS)?;
    require(
        away.jump(&[&predecessors], Some(checkpoint)).is_err(),
        "keys that left before the checkpoint are trusted",
    )?;
    let members = forger(left.clone(), true, EPOCHS)?;
    // This history may have no cut of an epoch for which the honest peer has one.
    let ahead = forger(left, true, EPOCHS + 48)?;
    for peers in [[honest, &members], [&members, honest], [honest, &ahead], [&ahead, honest]] {
        let found = away.jump(&peers, None);
        let is_refused = matches!(found, Err(JumpError::Conflict(_) | JumpError::Unconfirmed(_)));
        require(
            is_refused || found.is_ok_and(|jump| honest.has(&jump)),
            "a second history goes unnoticed",
        )?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_return_and_join_among_pruned_peers_and_departed_keys() {
        let mut events = Contests::default();
        // In seed 91, the committee changes between the last milestone and the snapshot.
        for seed in [0, 1, 2, 91] {
            run(seed, &mut events).unwrap_or_else(|facts| panic!("seed {seed}: {facts}"));
        }
        assert!(events.get("peers with different milestones") > 0);
    }
}
