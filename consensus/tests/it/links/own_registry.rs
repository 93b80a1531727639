//! In a subnet that registers its own participants, a link is a second address.

use ganglion_consensus::ledger::{Failure, Outcome, Refusal, State, select};
use ganglion_types::link::LINK_EPOCHS;

use super::{Linked, UNBONDING, wallet};
use crate::fixture::{Subnet, hotkey};

#[test]
fn a_link_follows_a_rotation_and_ends_with_the_membership() {
    let mut net = Linked::new(false);
    net.apply(&[net.link(0, 3), net.link(1, 4)]);
    assert_eq!(net.linked(), [(3, wallet(0)), (4, wallet(1))]);
    net.apply(&[net.subnet.rotate(3, 0, 3, 20), net.subnet.deregister(4, 0)]);
    assert_eq!(net.linked(), [(3, wallet(0))]);
    assert_eq!(net.state.acting_key(&wallet(0)), hotkey(20));
    net.apply(&[net.subnet.burn(4, 0, 4, u64::MAX)]);
    assert_eq!(net.linked(), [(3, wallet(0))]);
    net.wait();
    assert_eq!(net.state.links().len(), 1);
}

#[test]
fn each_invalid_link_returns_its_own_error() {
    let mut net = Linked::new(false);
    net.apply(&[net.link(0, 3)]);
    for (item, name) in [
        (net.link(0, 3), "already_linked"),
        (net.link(0, 4), "link_too_soon"),
        (net.link(1, 3), "link_too_soon"),
        (net.revoke(0), "link_too_soon"),
        (net.revoke(1), "not_linked"),
        (net.link(1, 20), "link_unregistered"),
        (net.statement(1, 4, false, LINK_EPOCHS + 1), "too_far_ahead"),
    ] {
        assert_eq!(net.refusal(&item), name);
    }
    let foreign = Linked::new(true).link(1, 4);
    assert_eq!(net.refusal(&foreign), "subnet");
    let subnet = Subnet::new(&[10], 4);
    let without = Linked { state: State::genesis(subnet.manifest.clone()).unwrap(), subnet };
    assert_eq!(without.refusal(&without.link(0, 3)), "no_links");
}

#[test]
fn a_statement_has_expired_before_its_link_can_change_again() {
    let mut net = Linked::new(false);
    let first = net.link(0, 3);
    net.apply(std::slice::from_ref(&first));
    for _ in 0..UNBONDING {
        assert_eq!(net.refusal(&net.revoke(0)), "link_too_soon");
        net.apply(&[]);
    }
    net.apply(&[net.revoke(0)]);
    assert_eq!((net.linked(), net.refusal(&first)), (vec![], "expired"));
    assert_eq!(net.refusal(&net.link(0, 4)), "link_too_soon");
    net.wait();
    assert!(net.state.links().is_empty());
    net.apply(&[net.link(0, 4)]);
}

#[test]
fn a_hotkey_and_a_key_each_have_one_link() {
    let mut net = Linked::new(false);
    let outcomes = net.close(&[net.link(0, 3), net.link(0, 4), net.link(1, 3), net.link(1, 4)]);
    assert_eq!(outcomes.iter().filter(|outcome| **outcome == Outcome::Applied).count(), 2);
    let is_refused = |outcome: &Outcome| {
        matches!(outcome, Outcome::Failed(Failure::Extension(Refusal::LinkTooSoon { .. })))
    };
    assert_eq!((outcomes.into_iter().filter(is_refused).count(), net.linked().len()), (2, 2));
    net.wait();
    net.apply(&[net.link(2, 3)]);
    assert_eq!((net.linked().len(), net.linked()[0]), (2, (3, wallet(2))));
}

#[test]
fn a_participant_with_many_wallets_gets_one_entry_in_a_list() {
    let net = Linked::new(false);
    let mut items: Vec<_> = (0..100).map(|of| net.link(of, 3)).collect();
    items.push(net.link(100, 4));
    let chosen = select(&net.state, &items);
    assert!(chosen.len() == 2 && chosen.contains(&items[100].id()));
}
