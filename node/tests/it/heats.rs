//! What a contestant sees and waits for under rules 6, over the real ledger.

use std::sync::Arc;

use ganglion_api::submissions::SubmissionDetail;
use ganglion_types::extensions::Rules;
use ganglion_types::op::consent_hash;
use ganglion_types::{
    Digest, Manifest, Operation, Rao, Role, Signature, TaskParams, Track, Tracks, Uid, sign,
};

use crate::certified_scores::{MinerNode, decide, queued_with};
use crate::leaderboard::{board, send};
use crate::prize_move::finish_heat;
use crate::support::terminal::Terminal;
use crate::support::world::{World, coldkey, hot, hotkey};

/// Returns a competition whose first heat has uids 2 and 3.
fn heat(change: fn(&mut Manifest)) -> Arc<World> {
    queued_with(Rules::V6, change)
}

fn approval(manifest: &mut Manifest) {
    manifest.hyperparameters.extensions.committee.approval = true;
}

fn two_tracks(manifest: &mut Manifest) {
    approval(manifest);
    let track = |name: &str| Track {
        name: name.into(),
        share: 500_000,
        least_score: 0,
        params: TaskParams::default(),
        test_size: 0,
    };
    manifest.extensions.tracks.tracks = Tracks(vec![track("a"), track("b")]);
}

fn submit(node: &MinerNode, flags: &[&str]) -> Terminal {
    let line =
        ["submit", "new.py", "--hotkey", "m", "--no-wait", "--skip-test", "--api", &node.api];
    Terminal::start(node.home.command(&[&line, flags].concat()))
}

/// Returns the consent of the hotkey `number` to belong to coldkey 2.
fn consent(world: &World, number: u8) -> Signature {
    let hash = consent_hash(world.view.state().subnet(), &coldkey(2), &hotkey(number));
    sign::sign(&hot(number), hash.as_bytes())
}

fn register(world: &World, number: u8, nonce: u64) {
    let (role, max_price) = (Role::Miner, Rao::new(40 * Rao::PER_UNIT));
    let (hotkey, consent) = (hotkey(number), consent(world, number));
    let operation = Operation::BurnRegister { hotkey, role, seed_tail: None, max_price, consent };
    world.submit(world.operation(2, nonce, operation));
    world.close();
    assert!(world.participant(number).is_some());
}

/// Records an entry, with a proof of work that suffices for a short queue.
fn record(world: &World, number: u8) {
    let commitment = Digest::new([9; 32]);
    for pow_nonce in 0..32 {
        send(world, number, Operation::Submit { commitment, size: 2_048, pow_nonce });
    }
    world.close();
}

fn is_queued(world: &World, number: u8) -> bool {
    let state = world.view.state();
    state.uid_of(&hotkey(number)).is_some_and(|uid| state.queue().contains(&uid))
}

#[test]
fn submit_waits_for_the_pause_also_on_another_track() {
    let world = heat(two_tracks);
    finish_heat(&world, 0);
    send(&world, 3, Operation::SetTrack { track: "b".into() });
    world.close();
    assert!(!world.view.state().submissions().contains_key(&Uid::new(3)));
    world.view.update(|now| now.hotkey = hotkey(3));

    let node = MinerNode::numbered(&world, 3, |_| ());
    let mut terminal = submit(&node, &[]);
    terminal.until("you may submit again from epoch");
    while world.view.state().paused_until(Uid::new(3)).is_some() {
        world.close();
    }
    assert_eq!(terminal.finish(), Some(0), "{}", terminal.screen());
    assert!(is_queued(&world, 3));
}

#[test]
fn a_newcomer_waits_for_the_uid_of_a_loser() {
    let world = heat(|manifest| {
        approval(manifest);
        let rules = &mut manifest.hyperparameters;
        (rules.max_allowed_uids, rules.max_validators) = (6, 2);
        (rules.immunity_period, rules.min_difficulty) = (1, 1);
    });
    for (nonce, number) in [(0, 5), (1, 6)] {
        register(&world, number, nonce);
        record(&world, number);
    }
    let node = MinerNode::numbered(&world, 4, |_| ());
    let mut terminal = submit(&node, &["--coldkey", &coldkey(3).to_string(), "--yes"]);
    terminal.until("The subnet is full. Waiting for a uid");
    decide(&world, 3, &[0]);
    assert_eq!(world.view.state().prunable(), Some(Uid::new(3)));
    assert_eq!(terminal.finish(), Some(0), "{}", terminal.screen());
    assert!(is_queued(&world, 4) && world.participant(3).is_none());
}

#[test]
fn a_sealed_entry_is_not_said_to_lack_holders() {
    let world = heat(two_tracks);
    let node = MinerNode::numbered(&world, 4, |_| ());
    let coldkey = coldkey(3).to_string();
    let mut terminal = submit(&node, &["--coldkey", &coldkey, "--yes", "--track", "a"]);
    assert_eq!(terminal.finish(), Some(0), "{}", terminal.screen());
    let screen = terminal.screen();
    assert!(screen.contains("once its heat forms. Keep") && !screen.contains("0 of"), "{screen}");
}

#[test]
fn a_fixed_test_set_raises_the_score_to_beat() {
    let target = |change| {
        let world = heat(change);
        finish_heat(&world, 0);
        board(&world).score_to_beat.unwrap().score_ppm
    };
    let generated = target(approval);
    let fixed = target(|manifest| {
        approval(manifest);
        manifest.hyperparameters.extensions.competition.as_mut().unwrap().test_size = 1_000;
    });
    assert!(generated < 410_000 && (430_000..500_000).contains(&fixed), "{generated} {fixed}");
}

#[test]
fn a_record_that_plays_on_one_track_is_not_sealed_by_its_repetition_on_another() {
    let world = heat(|manifest| {
        two_tracks(manifest);
        manifest.hyperparameters.unbonding_epochs = 4;
    });
    let row = |uid: u16| -> SubmissionDetail {
        world.client().get(&format!("/v1/submissions/{uid}")).unwrap()
    };

    register(&world, 4, 0);
    record(&world, 4);
    assert!(row(4).sealed);
    // Only a hotkey that was rotated out can sign the same record for a second uid.
    let rotate =
        Operation::RotateHotkey { from: hotkey(4), to: hotkey(5), consent: consent(&world, 5) };
    world.submit(world.operation(2, 1, rotate));
    (0..8).for_each(|_| _ = world.close());
    register(&world, 4, 2);
    send(&world, 4, Operation::SetTrack { track: "b".into() });
    world.close();
    record(&world, 4);
    let [first, repeated] = [4, 5].map(row);
    assert_eq!([first.status.name(), repeated.status.name()], ["queued", "on_trial"]);
    assert!(!repeated.sealed);
}
