//! Tests a single engine in an epoch that takes many rounds.

use std::time::Duration;

use ganglion_consensus::agreement::{
    Engine, EngineConfig, Ignored, Output, Timeouts, Timer, TimerKind,
};
use ganglion_types::{AgreementMessage, CutId, PolkaCertificate, Round, VoteType};

use super::chain::{SUBNET, key};
use super::cluster::timeouts;
use super::engine::{
    EPOCH, accepted, cut, follower, hotkey, ignored, logged, order, others, precommit, prevote,
    proposal, proposed, sent, start, vote,
};

/// The shortest epoch of any manifest.
const EPOCH_LENGTH: Duration = Duration::from_secs(2);
const DAY: Duration = Duration::from_secs(86_400);

fn wait_for_precommits(outputs: &[Output]) -> Option<(Timer, Duration)> {
    outputs.iter().rev().find_map(|output| match output {
        Output::Schedule(timer, wait) if timer.kind == TimerKind::Precommit => {
            Some((*timer, *wait))
        }
        _ => None,
    })
}

/// All members immediately vote nil in every round, as happens when two releases compute different
/// roots.
#[test]
fn the_log_can_be_replayed_after_a_day_of_failed_rounds() {
    let step = Duration::from_millis(10);
    let (propose, vote, delta, rebroadcast) = (step, step, step, step);
    let timeouts = Timeouts { propose, vote, delta, rebroadcast, max: EPOCH_LENGTH };
    let node = order()[3];
    let mut engine = Engine::new(EngineConfig { subnet: SUBNET, key: Some(key(node)), timeouts });
    let mut bytes = 0;
    let mut note = |outputs: &[Output]| {
        bytes += logged(outputs).concat().len();
    };
    note(&engine.start(start(false), &[]).unwrap());
    let mut passed = Duration::ZERO;
    while passed < DAY {
        let round = engine.round();
        assert!(round.get() < 3_000, "{passed:?}");
        let timer = Timer { epoch: EPOCH, round, kind: TimerKind::Propose };
        note(&engine.timeout(timer).unwrap());
        for other in others(node) {
            note(&accepted(&mut engine, prevote(other, round.get(), None)));
        }
        let mut last = Vec::new();
        for other in others(node) {
            last.extend(accepted(&mut engine, precommit(other, round.get(), None)));
        }
        note(&last);
        if engine.round() == round {
            let (timer, wait) = wait_for_precommits(&last).expect("the round never ends");
            assert_eq!(timer.round, round);
            passed += wait;
            note(&engine.timeout(timer).unwrap());
        }
        assert_eq!(engine.round(), round.next());
    }
    // Scaled to the largest committee, a log of 1 GiB must last for several days.
    let largest = bytes / 4 * 256;
    assert!(largest < 250 << 20, "{largest} bytes a day");
}

fn polka(round: u32, cut: CutId, signers: &[usize]) -> AgreementMessage {
    let prevote = |node: &usize| vote(*node, VoteType::Prevote, round, Some(cut));
    let mut signatures: Vec<_> =
        signers.iter().map(|node| (hotkey(*node), prevote(node).signature)).collect();
    signatures.sort_unstable_by_key(|(signer, _)| *signer);
    AgreementMessage::Polka(PolkaCertificate {
        epoch: EPOCH,
        round: Round::new(round),
        cut,
        signatures,
    })
}

/// Moves the engine to `round` by delivering two other members' prevotes for that round.
fn skip_to(engine: &mut Engine, node: usize, round: u32) {
    for other in &others(node)[..2] {
        accepted(engine, prevote(*other, round, None));
    }
    assert_eq!(engine.round(), Round::new(round));
}

#[test]
fn an_old_polka_lets_a_member_vote_for_another_members_locked_cut() {
    let (node, mut engine, _) = follower();
    let cut = cut(1);
    skip_to(&mut engine, node, 8);
    let again = proposal(order()[0], 8, Some(0), cut.clone());
    accepted(&mut engine, proposed(again));
    assert!(sent(&engine.judged(cut.id(), true).unwrap()).is_empty(), "it has no such polka");
    let outputs = accepted(&mut engine, polka(0, cut.id(), &others(node)));
    assert!(sent(&outputs).contains(&&prevote(node, 8, Some(cut.id()))), "{outputs:?}");
}

#[test]
fn ignores_a_polka_older_than_the_local_lock() {
    let (node, mut engine, _) = follower();
    let cut = cut(1);
    skip_to(&mut engine, node, 4);
    accepted(&mut engine, proposed(proposal(order()[0], 4, None, cut.clone())));
    let _ = engine.judged(cut.id(), true).unwrap();
    accepted(&mut engine, polka(4, cut.id(), &others(node)));
    let before = engine.signatures_verified();
    let other = polka(3, CutId::new([7; 32]), &others(node));
    assert_eq!(ignored(&mut engine, other), Ignored::Repeated);
    assert_eq!(engine.signatures_verified(), before);
    // An older polka for the locked cut is still accepted, because a proposal may refer to it.
    accepted(&mut engine, polka(3, cut.id(), &others(node)));
}

/// A cut does not name its proposer, so two members may build the same one.
#[test]
fn a_cut_built_here_is_voted_for_when_another_proposes_it_in_a_later_round() {
    let (order, cut, mut log) = (order(), cut(1), Vec::new());
    let node = order[1];
    let engine =
        || Engine::new(EngineConfig { subnet: SUBNET, key: Some(key(node)), timeouts: timeouts() });
    let mut running = engine();
    let mut note = |outputs: Vec<Output>| {
        log.extend(logged(&outputs));
        outputs
    };
    note(running.start(start(false), &[]).unwrap());
    let ahead = proposal(order[2], 2, None, cut.clone());
    note(accepted(&mut running, proposed(ahead)));
    for other in others(node) {
        note(accepted(&mut running, precommit(other, 0, None)));
    }
    note(running.propose(Round::new(1), cut.clone()).unwrap());
    let last: Vec<Output> = others(node)
        .into_iter()
        .flat_map(|other| note(accepted(&mut running, precommit(other, 1, None))))
        .collect();
    assert_eq!(running.round(), Round::new(2));
    assert!(sent(&last).contains(&&prevote(node, 2, Some(cut.id()))), "{last:?}");
    // Replaying the log reaches the same round and step.
    let mut again = engine();
    let _ = again.start(start(false), &log).unwrap();
    assert_eq!((again.round(), again.step()), (running.round(), running.step()));
}
