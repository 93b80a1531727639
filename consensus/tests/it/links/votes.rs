//! Revisions that node keys propose and approve in a subnet with an external registry.

use ganglion_consensus::ledger::{Outcome, select};
use ganglion_types::extensions::Rules;
use ganglion_types::parameters::Declaration;
use ganglion_types::{Change, Coldkey, Epoch, Hotkey, Item, Operation, Rao, Role};

use super::{Linked, wallet};
use crate::fixture::{coldkey, hotkey, model};

/// Node keys 0 to 2 act for the first three, with the stakes 100 to 102.
const CHAIN: [Hotkey; 4] = [wallet(0), wallet(1), wallet(2), wallet(3)];
const APPROVE: Operation = Operation::Approve { revision: 1 };
const WITHDRAW: Operation = Operation::Withdraw { revision: 1 };

fn revise() -> Operation {
    let change = Change { parameter: Declaration::known("kappa").number, value: 40_000 };
    Operation::Revise { effective: Epoch::GENESIS, changes: vec![change] }
}

fn linked(has_registry: bool, version: Rules) -> Linked {
    let mut net = Linked::with(has_registry, |rules| {
        (rules.extensions.rules, rules.revision_delay, rules.min_balance) =
            (version, 3, Rao::new(1));
    });
    net.apply(&[net.link(0, 0), net.link(1, 1), net.link(2, 2)]);
    net.wait();
    net
}

/// A subnet that follows the chain, in which node key 0 has proposed revision 1.
fn proposed() -> Linked {
    let mut net = linked(true, Rules::V2);
    net.apply(&net.snapshot(&CHAIN));
    net.apply(&[net.vote(0, revise())]);
    net
}

impl Linked {
    fn vote(&self, key: u16, operation: Operation) -> Item {
        let operation = Operation::ByHotkey(Box::new(operation));
        self.subnet.of_hotkey(key, self.nonce(key), operation)
    }

    fn approve_by_coldkey(&mut self, key: u16) {
        self.apply(&[self.subnet.approve(key, self.state.account(&coldkey(key)).nonce, 1)]);
    }

    fn failure(&mut self, key: u16, operation: Operation) -> &'static str {
        match self.close(&[self.vote(key, operation)])[0] {
            Outcome::Failed(failure) => failure.name(),
            _ => "none",
        }
    }

    /// The support of revision 1, and whether it is approved.
    fn tally(&self) -> (u64, bool) {
        let revision = &self.state.revisions()[&1];
        (self.state.support(revision).get(), revision.approved_at.is_some())
    }
}

#[test]
fn node_keys_pass_a_revision_without_accounts() {
    let mut net = proposed();
    let approval = [net.vote(1, APPROVE)];
    assert_eq!(select(&net.state, &approval), [approval[0].id()]);
    net.apply(&approval);
    assert_eq!((net.tally(), net.refusal(&approval[0])), ((201, false), "nonce"));
    net.apply(&[net.vote(2, APPROVE)]);
    assert_eq!(net.failure(0, WITHDRAW), "revision_final");
    net.apply(&[net.link(2, 22)]);
    assert_eq!(net.state.parameters().get(Declaration::known("kappa").number), Some(40_000));
    assert!(!net.state.accounts().contains_key(&Coldkey::new(*hotkey(0).as_bytes())));
}

#[test]
fn only_members_vote_and_only_with_a_registry_under_rules_two() {
    for operation in [revise(), APPROVE, WITHDRAW] {
        let refusal = |net: Linked| net.refusal(&net.vote(0, operation.clone()));
        assert_eq!(refusal(linked(true, Rules::V1)), "no_hotkey_votes");
        assert_eq!(refusal(linked(false, Rules::V2)), "coldkey_only");
    }
    let mut net = proposed();
    net.apply(&[net.link(3, 23)]);
    let refusal = |key, operation| net.refusal(&net.vote(key, operation));
    assert_eq!([refusal(23, revise()), refusal(23, APPROVE)], ["no_voice"; 2]);
    assert_eq!(refusal(24, APPROVE), "not_registered");
    assert_eq!(
        refusal(0, Operation::Transfer { to: coldkey(1), amount: Rao::new(1) }),
        "coldkey_only"
    );
    let (effective, params) = (Epoch::GENESIS, model("other"));
    assert_eq!(refusal(0, Operation::ReviseTaskParams { effective, params }), "no_task_params");
    let changes = vec![Change { parameter: 9_999, value: 1 }];
    assert_eq!(refusal(0, Operation::Revise { effective, changes }), "change");
}

#[test]
fn each_stake_counts_once() {
    let mut net = proposed();
    net.apply(&net.snapshot_with(&CHAIN, |members| members[1].coldkey = coldkey(0)));
    assert_eq!(net.tally(), (100, false), "a node key votes for one member of its coldkey");
    net.approve_by_coldkey(0);
    net.apply(&[net.vote(1, APPROVE)]);
    assert_eq!((net.failure(1, APPROVE), net.tally()), ("approved", (201, false)));
}

#[test]
fn a_key_in_both_roles_counts_once_and_loses_its_approval_with_the_link() {
    let (mut net, both) = (proposed(), Coldkey::new(*hotkey(1).as_bytes()));
    net.apply(&net.snapshot_with(&CHAIN, |members| members[1].coldkey = both));
    net.apply(&[net.vote(1, APPROVE)]);
    assert_eq!((net.tally(), net.state.account(&both).nonce % 16), ((201, false), 0));
    net.apply(&[net.link(1, 21)]);
    assert_eq!(net.tally(), (100, false));
}

#[test]
fn ending_a_link_drops_its_approval_even_in_the_deciding_cut() {
    for is_revoked in [false, true] {
        let mut net = proposed();
        net.approve_by_coldkey(1);
        let end = if is_revoked { net.revoke(2) } else { net.link(2, 22) };
        net.apply(&[net.vote(2, APPROVE), end, net.link(0, 20), net.link(1, 21)]);
        assert_eq!(net.tally(), (101, false), "only the coldkey's approval remains");
    }
}

#[test]
fn a_link_that_ends_before_the_first_snapshot_drops_its_approval_too() {
    let mut net = linked(true, Rules::V2);
    net.apply(&[net.vote(0, revise())]);
    net.apply(&[net.vote(1, APPROVE), net.vote(2, APPROVE), net.revoke(1), net.link(3, 2)]);
    assert_eq!(net.state.revisions()[&1].approvals.len(), 1);
}

#[test]
fn a_key_that_is_linked_again_regains_no_approval_and_cannot_be_replayed() {
    let mut net = proposed();
    let approval = net.vote(1, APPROVE);
    net.apply(std::slice::from_ref(&approval));
    net.apply(&[net.link(1, 21)]);
    assert_eq!(net.refusal(&approval), "not_registered");
    net.wait();
    net.apply(&[net.link(1, 1)]);
    assert_eq!((net.refusal(&approval), net.tally()), ("nonce", (100, false)));
}

#[test]
fn a_stolen_key_has_one_open_proposal_which_ends_with_its_link() {
    let mut net = proposed();
    assert_eq!(net.failure(0, revise()), "own_revisions");
    net.apply(&[net.link(0, 20)]);
    assert!(net.state.revisions().is_empty());
    net.apply(&[net.vote(20, revise())]);
}

#[test]
fn only_the_proposer_or_its_replacement_withdraws() {
    for key in [0, 20] {
        let mut net = proposed();
        net.apply(&[net.vote(1, APPROVE)]);
        let leaves = net.subnet.serve(0, net.nonce(0), Role::Miner);
        net.apply(&[if key == 0 { leaves } else { net.link(0, key) }]);
        assert_eq!(net.failure(1, WITHDRAW), "not_proposer");
        net.apply(&[net.vote(key, WITHDRAW)]);
        assert!(net.state.revisions().is_empty());
    }
}

#[test]
fn support_follows_the_snapshots() {
    let mut net = proposed();
    net.apply(&[net.vote(1, APPROVE)]);
    net.apply(&net.snapshot(&[wallet(0), wallet(3), wallet(2)]));
    assert_eq!((net.tally(), net.state.revisions()[&1].approvals.len()), ((100, false), 1));
    net.apply(
        &net.snapshot_with(&[wallet(2), wallet(0)], |members| members[1].stake = Rao::new(201)),
    );
    assert_eq!(net.tally(), (201, true));
}
