//! Conservation and order independence under random scores and operations.

use std::collections::BTreeSet;

use ganglion_consensus::ledger::{ResultHeader, admissible, execute};
use ganglion_types::{Item, Manifest, Operation, Role};

use super::{Contest, payout};
use crate::fixture::coldkey;
use crate::ledger::Random;

fn operation(contest: &Contest, random: &mut Random) -> Item {
    let (number, subnet, state) = (4 + random.number(10), &contest.subnet, &contest.state);
    let (byte, account) = (random.next().to_le_bytes()[0], state.account(&coldkey(number)).nonce);
    match random.below(16) {
        0 => contest.of_hotkey(number, Operation::Deregister),
        1 => subnet.serve(number, contest.nonce(number), Role::Validator),
        2 | 3 => subnet.serve(number, contest.nonce(number), Role::Miner),
        4 => subnet.rotate(number, account, number, 4 + random.number(10)),
        5..=7 => subnet.register(number, Role::Miner, state.head(), state.chain().difficulty),
        8..=10 => {
            let (name, value) = (format!("r{}", byte % 3), vec![byte; usize::from(byte % 4)]);
            contest.of_hotkey(number, Operation::SetRecord { name, value })
        }
        _ => contest.submit(number, byte),
    }
}

/// Returns how many different miners led.
fn run(mut contest: Contest, seed: u64) -> usize {
    let (mut random, mut leaders) = (Random(seed), BTreeSet::new());
    let mut scores = [0; 64];
    for epoch in 0..60 {
        if epoch % 6 == 0 {
            scores.fill_with(|| random.below(5) * 250);
        }
        let noise = random.next();
        let mut items = contest.weights(|validator, uid| {
            let bits = noise >> (8 * validator);
            (!bits.is_multiple_of(8)).then_some(scores[usize::from(uid)] * (100 + bits % 7))
        });
        items.extend((0..3).map(|_| operation(&contest, &mut random)));
        items.retain(|item| admissible(&contest.state, item).is_ok());
        let before = contest.state.clone();
        // This checks conservation, and that the state reads back from its rows.
        contest.close(&items);
        random.shuffle(&mut items);
        let again = execute(&before, before.chain().time + 1, &items).unwrap();
        assert_eq!(Some(&again), contest.last.as_ref(), "seed {seed}, epoch {epoch}");
        let header = again.result.header;
        assert_eq!(ResultHeader::from_bytes(&header.to_bytes()), Some(header));
        leaders.extend(contest.leader());
    }
    leaders.len()
}

#[test]
fn execution_is_order_independent_and_conserves_the_supply() {
    let rules = |manifest: &mut Manifest| {
        (payout(manifest).hold, payout(manifest).burn) = (2, 123_457);
        payout(manifest).shares = [500_000, 200_001, 99_999, 7];
        manifest.hyperparameters.extensions.records_per_uid = 2;
        manifest.hyperparameters.max_allowed_uids = 10;
        manifest.owner = Some(coldkey(0));
    };
    for seed in 0..3 {
        assert!(run(Contest::live(5, rules), seed) > 1, "seed {seed}");
        assert!(run(Contest::of_submissions(5, rules), seed) > 1, "seed {seed}");
    }
}
