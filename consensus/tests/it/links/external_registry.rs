//! Links with an external registry, where the linked key takes the hotkey's uid, stake and permit.

use ganglion_types::extensions::Rules;
use ganglion_types::link::LINK_EPOCHS;
use ganglion_types::{Body, Hotkey, Role, Uid, Weights};

use super::{Linked, wallet};
use crate::fixture::{element, hot, hotkey};

const CHAIN: [Hotkey; 5] = [wallet(3), wallet(0), wallet(1), wallet(2), wallet(4)];

/// A subnet that has imported a snapshot in which validators 0 to 2 act for wallets 0 to 2, at uids
/// 1 to 3.
pub(super) fn adopted() -> Linked {
    let mut net = Linked::new(true);
    net.apply(&[net.link(0, 0), net.link(1, 1), net.link(2, 2)]);
    net.apply(&net.snapshot(&CHAIN));
    net
}

/// The uid, key and stake of each member.
fn members(net: &Linked) -> Vec<(u16, Hotkey, u64)> {
    let members = net.state.participants().filter(|(_, participant)| participant.is_member());
    members.map(|(uid, member)| (uid.get(), member.hotkey, member.stake.get())).collect()
}

#[test]
fn the_first_snapshot_waits_until_over_two_thirds_have_linked() {
    let mut net = Linked::new(true);
    net.apply(&[net.link(0, 0), net.link(1, 1)]);
    net.apply(&net.snapshot(&CHAIN));
    assert!(net.state.external().is_none());
    net.apply(&[net.snapshot(&CHAIN), vec![net.link(2, 2)]].concat());
    assert_eq!(members(&net), [(1, hotkey(0), 101), (2, hotkey(1), 102), (3, hotkey(2), 103)]);
    assert_eq!(net.state.uid_of(&wallet(3)), Some(Uid::new(0)));
}

#[test]
fn a_later_validator_links_a_new_key_and_serves() {
    let mut net = adopted();
    assert_eq!(net.refusal(&net.link(5, 20)), "not_on_chain");
    net.wait();
    assert_eq!(net.refusal(&net.link(4, 0)), "key_in_use");
    net.apply(&[net.link(4, 20)]);
    net.apply(&[net.subnet.serve(20, net.nonce(20), Role::Validator)]);
    net.apply(&net.snapshot(&CHAIN));
    assert_eq!(members(&net)[3], (4, hotkey(20), 104));
}

#[test]
fn a_stolen_key_can_neither_block_its_replacement_nor_act_afterwards() {
    let mut net = adopted();
    net.wait();
    let mut items: Vec<_> =
        (0..16).map(|n| net.subnet.serve(0, net.nonce(0) + n, Role::Validator)).collect();
    items.push(net.link(0, 20));
    net.apply(&items);
    assert_eq!(members(&net)[0], (1, hotkey(20), 101));
    // The thief registers the key on the chain, and equivocates.
    net.apply(&net.snapshot(&[CHAIN.as_slice(), &[hotkey(0)]].concat()));
    assert_eq!(net.state.uid_of(&hotkey(0)), None);
    let epoch = net.state.next_epoch().get();
    let row = |target| net.subnet.weights(0, epoch, 1, &[(target, u16::MAX)]);
    let evidence = net.subnet.double_items(&row(0), &row(4));
    // The new key continues the old one's task-seed chain here, so that it has weights to lose.
    let own = Weights { signer: hotkey(20), ..net.subnet.row(0, epoch, 1, &[(4, u16::MAX)]) };
    let own = Weights { task_preimage: element(0, 2), ..own };
    net.apply(&[net.subnet.item(Body::Weights(own), &hot(20))]);
    assert_eq!(net.refusal(&net.subnet.double_vote(0, epoch)), "not_slashable");
    assert_eq!(net.refusal(&evidence), "nothing_to_lose");
}

#[test]
fn evidence_counts_only_for_the_epochs_of_the_link() {
    let mut net = adopted();
    net.wait();
    net.apply(&[net.link(0, 20)]);
    let changed = net.state.epoch().get();
    let counts = |key, epoch| net.refusal(&net.subnet.double_vote(key, epoch)) == "admissible";
    assert_eq!([counts(0, changed), counts(0, changed + 1)], [true, false]);
    assert_eq!([counts(20, changed), counts(20, changed + 1)], [false, true]);
    net.apply(&[net.subnet.double_vote(0, changed)]);
    assert_eq!(members(&net).len(), 2);
}

#[test]
fn a_slashed_hotkey_gains_nothing_by_another_key_or_by_revoking_first() {
    let mut net = adopted();
    net.wait();
    let epoch = net.state.next_epoch().get();
    net.apply(&[net.revoke(1)]);
    net.apply(&[net.subnet.double_vote(0, epoch), net.subnet.double_vote(1, epoch)]);
    net.apply(&net.snapshot(&CHAIN));
    assert_eq!(members(&net), [(3, hotkey(2), 103)]);
    assert_eq!(net.refusal(&net.link(0, 20)), "link_slashed");
    assert_eq!(net.refusal(&net.revoke(0)), "link_slashed");
    (0..4).for_each(|_| net.apply(&[]));
    assert_eq!(net.refusal(&net.link(1, 21)), "link_slashed");
    assert_eq!(net.refusal(&net.revoke(2)), "last_link");
}

#[test]
fn a_rival_that_registers_a_validators_key_on_the_chain_displaces_nobody() {
    let mut net = adopted();
    let before = members(&net);
    net.apply(&net.snapshot(&[CHAIN.as_slice(), &[hotkey(1)]].concat()));
    assert_eq!((members(&net), net.state.uid_count()), (before, 5));
}

#[test]
fn a_link_ends_when_it_is_revoked_or_its_hotkey_leaves_the_chain() {
    let mut net = adopted();
    net.wait();
    net.apply(&[net.revoke(0)]);
    let participant = net.state.participant(Uid::new(1)).unwrap();
    assert_eq!(
        (participant.hotkey, participant.role, participant.permit),
        (wallet(0), Role::Miner, false)
    );
    net.apply(&net.snapshot(&CHAIN[..3]));
    assert_eq!((net.linked(), members(&net).len()), (vec![(2, wallet(1))], 1));
    net.wait();
    assert_eq!(net.state.links().len(), 1);
}

#[test]
fn under_rules_two_a_stolen_key_is_replaced_soon_and_stays_liable() {
    let mut net = Linked::with(true, |rules| {
        (rules.extensions.rules, rules.unbonding_epochs) = (Rules::V2, 1_000);
    });
    net.apply(&[net.link(0, 0), net.link(1, 1), net.link(2, 2)]);
    net.apply(&net.snapshot(&CHAIN));
    net.wait();
    let revocation = net.revoke(0);
    net.apply(std::slice::from_ref(&revocation));
    for key in 20..24 {
        for _ in 0..LINK_EPOCHS {
            assert_eq!(net.refusal(&net.link(0, key)), "link_too_soon");
            net.apply(&[]);
        }
        assert_eq!(net.refusal(&revocation), "expired");
        net.apply(&[net.link(0, key)]);
    }
    net.wait();
    assert_eq!(net.refusal(&net.link(0, 24)), "link_too_soon");
    assert_eq!(net.state.link_changes_from(&net.state.links()[&wallet(0)]).get(), 1_010);
    assert_eq!(net.refusal(&net.revoke(0)), "admissible");
    net.apply(&[net.subnet.double_vote(0, 3)]);
    assert!(net.state.was_slashed(&hotkey(23)));
}
