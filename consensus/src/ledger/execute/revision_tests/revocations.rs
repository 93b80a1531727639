//! Cancelling a decided revision, and returning from an upgrade.

use std::collections::BTreeSet;

use ganglion_types::extensions::Rules;
use ganglion_types::manifest::CarriedRow;
use ganglion_types::package::PARAM;
use ganglion_types::parameters::Declaration;
use ganglion_types::{
    Canonical as _, Change, Digest, Operation, ParamValue, TaskParams, Track, Tracks,
};
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};

use super::*;
use crate::ledger::fixture::model;
use crate::ledger::receipt::Refusal;
use crate::ledger::revocation::RETURN_DELAY;

const OWNER: u16 = 3;
const TOO_LATE: Outcome = Outcome::Failed(Failure::Extension(Refusal::NotRevocable));

/// A subnet whose members have 40, 30 and 30 at stake, with a delay of 10 epochs. Its state is
/// read from its rows after every epoch, as after a restart.
struct Net {
    subnet: Subnet,
    state: State,
}

impl Net {
    fn new(rules: Rules) -> Self {
        let subnet = Subnet::with(&[40, 30, 30], 2, |manifest| {
            owned(manifest);
            manifest.task.params = Some(model("first"));
            manifest.hyperparameters.extensions.rules = rules;
        });
        Self { state: genesis(&subnet), subnet }
    }

    /// The owner's upgrade to `second`, which is revision 1 and takes effect in epoch 11.
    fn upgrading() -> Self {
        let mut net = Self::new(Rules::V4);
        net.propose("second");
        net
    }

    fn item(&self, signer: u16, operation: Operation) -> Item {
        self.subnet.operation(signer, self.state.account(&coldkey(signer)).nonce, operation)
    }

    fn vote(&self, signer: u16, revision: u64) -> Item {
        self.item(signer, Operation::Revoke { revision })
    }

    fn close(&mut self, items: &[Item]) -> Vec<Outcome> {
        let executed = run(&self.state, items);
        let outcomes = items.iter().map(|item| outcome(&executed, item)).collect();
        let state = executed.into_state(CutId::new([9; 32]));
        self.state =
            State::from_rows(state.manifest().clone(), state.head(), &state.rows()).unwrap();
        assert_eq!(self.state, state);
        outcomes
    }

    fn propose(&mut self, name: &str) {
        let operation =
            Operation::ReviseTaskParams { effective: Epoch::GENESIS, params: model(name) };
        self.close(&[self.item(OWNER, operation)]);
    }

    fn revoke(&mut self, signers: &[u16], revision: u64) -> Outcome {
        let items: Vec<Item> = signers.iter().map(|signer| self.vote(*signer, revision)).collect();
        self.close(&items)[0]
    }

    /// Closes epochs until `epoch` is open, and returns its task params.
    fn open(&mut self, epoch: u64) -> TaskParams {
        assert!(self.state.next_epoch().get() <= epoch);
        while self.state.next_epoch().get() < epoch {
            self.close(&[]);
        }
        self.state.task_params().unwrap().clone()
    }
}

#[test]
fn over_two_thirds_cancel_an_upgrade_until_its_last_pending_epoch() {
    let mut net = Net::upgrading();
    net.revoke(&[1, 2], 1);
    net.open(10);
    assert_eq!(net.state.revisions().len(), 1, "60 % are not enough");

    assert_eq!(net.revoke(&[0], 1), Outcome::Applied);
    assert_eq!(net.open(12), model("first"));
    assert!(net.state.revisions().is_empty());
    assert_eq!(net.state.revocations, Default::default());
}

#[test]
fn a_successor_has_neither_the_votes_to_revoke_nor_the_last_upgrade() {
    let mut net = Net::upgrading();
    net.revoke(&[1], 1);

    // While the upgrade is pending, and once it is in force.
    for epoch in [5, 12] {
        let params = net.open(epoch);
        assert!(!net.state.revocations.votes.is_empty());

        let manifest = net.state.successor(&BTreeSet::new(), 1).unwrap();
        let successor = State::genesis(std::sync::Arc::new(manifest)).unwrap();
        assert_eq!(successor.revocations, Default::default());
        assert_eq!(successor.task_params(), Some(&params));
    }
}

#[test]
fn a_manifest_cannot_carry_an_upgrade_to_undo() {
    const UPGRADE: (u8, &[u8]) = (1, &[14]);
    let mut net = Net::upgrading();
    net.open(12);
    let value = net.state.rows().remove(&(UPGRADE.0, UPGRADE.1.to_vec())).unwrap();

    let mut manifest = net.state.successor(&BTreeSet::new(), 1).unwrap();
    let rows = &mut std::sync::Arc::make_mut(manifest.extensions.succession.as_mut().unwrap()).rows;
    rows.push(CarriedRow::new(UPGRADE.0, UPGRADE.1.to_vec(), value));
    rows.sort();

    let violations = State::genesis(std::sync::Arc::new(manifest)).unwrap_err();
    assert_eq!(violations[0].field, "relaunch.row", "{violations:?}");
}

#[test]
fn parameters_cannot_be_cancelled_once_validators_rely_on_them() {
    for (epoch, expected, kappa) in [(9, Outcome::Applied, 32_767), (10, TOO_LATE, 40_000)] {
        let mut net = Net::new(Rules::V4);
        net.close(&[net.subnet.revise(OWNER, 0, 0, &[(KAPPA, 40_000)])]);
        net.open(epoch);
        assert_eq!(net.revoke(&[0, 1], 1), expected);
        net.open(12);
        assert_eq!(net.state.hyperparameters().kappa, kappa);
    }
}

#[test]
fn a_return_happens_once_and_cannot_be_returned_from() {
    let mut net = Net::upgrading();
    // A vote from before the upgrade still counts after it.
    net.revoke(&[0], 1);
    assert_eq!(net.open(15), model("second"));
    assert_eq!(net.revoke(&[1], 1), Outcome::Applied);

    assert_eq!(net.revoke(&[2], 1), TOO_LATE);
    assert_eq!(net.open(14 + RETURN_DELAY), model("second"));
    assert_eq!(net.open(15 + RETURN_DELAY), model("first"));
    assert_eq!(net.state.revocations, Default::default());

    assert_eq!(net.revoke(&[0, 1, 2], 1), TOO_LATE);
    assert_eq!(net.revoke(&[0, 1, 2], 2), TOO_LATE);
    assert_eq!(net.open(40), model("first"));
}

#[test]
fn a_return_must_be_decided_within_the_notice_period_of_the_upgrade() {
    for (epoch, expected, params) in [(21, Outcome::Applied, "first"), (22, TOO_LATE, "second")] {
        let mut net = Net::upgrading();
        net.open(epoch);
        assert_eq!(net.revoke(&[0, 1], 1), expected);
        assert_eq!(net.open(30), model(params));
        assert_eq!(net.state.last_upgrade(), None);
    }
}

#[test]
fn an_owner_cannot_overrule_a_return_or_use_it_up_without_a_change() {
    let mut net = Net::upgrading();
    net.propose("second");
    net.open(5);
    net.propose("third");

    // Revision 2 changed nothing in epoch 12, and revision 3 is due in epoch 15.
    net.open(14);
    assert_eq!(net.revoke(&[0, 1], 1), Outcome::Applied);
    assert_eq!(net.open(16), model("second"));
    assert_eq!(net.open(17), model("first"));
    assert!(net.state.revisions()[&3].effective == Epoch::new(18));

    assert_eq!(net.open(18), model("third"));
    assert_eq!(net.state.last_upgrade().unwrap().former, model("first"));
}

#[test]
fn a_return_drops_queued_copies_of_the_revoked_params() {
    let mut net = Net::upgrading();
    net.open(5);
    net.propose("second");

    net.open(12);
    assert_eq!(net.revoke(&[0, 1], 1), Outcome::Applied);
    assert_eq!(net.open(15), model("first"));
    assert_eq!(net.open(20), model("first"));
}

#[test]
fn only_members_revoke_only_decided_revisions_and_only_under_rules_4() {
    let mut old = Net::new(Rules::V3);
    old.propose("second");
    assert_eq!(refusal(&old.state, &old.vote(0, 1)), "revoke_needs_rules");
    assert_eq!(old.open(12), model("second"));
    assert_eq!(old.state.last_upgrade(), None, "the roots of older subnets stay");

    let mut net = Net::upgrading();
    assert_eq!(refusal(&net.state, &net.vote(OWNER, 1)), "no_voice");
    net.close(&[net.subnet.revise_model(0, 0, 0, "third")]);
    assert_eq!(net.revoke(&[1], 2), TOO_LATE);
}

/// Two tracks, of which the first has `share` percent and the params of the model `name`.
fn table(name: &str, share: u32) -> Tracks {
    let track = |name: &str, percent: u32, params| Track {
        name: name.into(),
        share: percent * 10_000,
        least_score: 0,
        params,
        test_size: 0,
    };
    Tracks(vec![track("a", share, model(name)), track("b", 100 - share, TaskParams::default())])
}

fn revise_task(params: Option<&str>, tracks: Tracks) -> Operation {
    let effective = Epoch::GENESIS;
    match params.map(model) {
        Some(params) => Operation::ReviseTask { effective, params, tracks },
        None => Operation::ReviseTracks { effective, tracks },
    }
}

impl Net {
    fn with_tracks(rules: Rules, params: Option<&str>) -> Self {
        let subnet = Subnet::with(&[40, 30, 30], 2, |manifest| {
            owned(manifest);
            manifest.task.params = params.map(model);
            manifest.hyperparameters.extensions.rules = rules;
            manifest.extensions.tracks.tracks = table("good", 50);
        });
        Self { state: genesis(&subnet), subnet }
    }

    /// Proposes and approves a revision in two epochs. It takes effect 10 epochs after the second.
    fn decide(&mut self, operation: Operation) {
        let revision = self.state.chain().next_revision;
        assert_eq!(self.close(&[self.item(0, operation)]), [Outcome::Applied]);
        self.close(&[self.item(1, Operation::Approve { revision })]);
    }

    fn open_tracks(&mut self, epoch: u64) -> Tracks {
        while self.state.next_epoch().get() < epoch {
            self.close(&[]);
        }
        self.state.tracks().clone()
    }
}

#[test]
fn under_rules_5_a_return_restores_the_params_of_tracks_but_not_their_shares() {
    for params in [Some("first"), None] {
        let mut net = Net::with_tracks(Rules::V5, params);
        net.decide(revise_task(None, table("bad", 70)));
        assert_eq!(net.open_tracks(12), table("bad", 70));

        assert_eq!(net.revoke(&[0, 1], 1), Outcome::Applied);
        assert_eq!(net.open_tracks(12 + RETURN_DELAY), table("good", 70));
        assert_eq!(net.state.task_params().cloned(), params.map(model));
        assert_eq!(net.state.revocations, Default::default());
    }

    let mut old = Net::with_tracks(Rules::V4, Some("first"));
    old.decide(revise_task(None, table("bad", 70)));
    old.open(12);
    assert_eq!(old.revoke(&[0, 1], 1), TOO_LATE);
    let both = old.item(0, revise_task(Some("second"), table("bad", 70)));
    assert_eq!(refusal(&old.state, &both), "old_rules");
}

#[test]
fn code_and_tracks_take_effect_and_are_undone_together() {
    let mut net = Net::with_tracks(Rules::V5, Some("first"));
    net.decide(revise_task(Some("second"), table("bad", 50)));
    assert_eq!((net.open(11), net.open_tracks(11)), (model("first"), table("good", 50)));
    assert_eq!((net.open(12), net.open_tracks(12)), (model("second"), table("bad", 50)));

    net.revoke(&[0, 1], 1);
    assert_eq!((net.open(15), net.open_tracks(15)), (model("first"), table("good", 50)));
}

#[test]
fn code_is_dropped_with_tracks_that_an_earlier_revision_has_outdated() {
    let mut net = Net::with_tracks(Rules::V5, Some("first"));
    let effective = Epoch::new(20);
    let retired = table("good", 100);
    let tracks = Operation::ReviseTracks { effective, tracks: retired.clone() };
    net.decide(tracks);
    let both =
        Operation::ReviseTask { effective, params: model("second"), tracks: table("new", 50) };
    net.decide(both);
    assert_eq!((net.open(20), net.open_tracks(20)), (model("first"), retired));
}

#[test]
fn code_is_dropped_with_tracks_that_parameters_of_the_same_epoch_forbid() {
    let mut net = Net::new(Rules::V5);
    let effective = Epoch::new(20);
    let both =
        Operation::ReviseTask { effective, params: model("second"), tracks: table("new", 50) };
    net.decide(both);
    let limit = Change { parameter: Declaration::known("max_weights_limit").number, value: 60_000 };
    net.decide(Operation::Revise { effective, changes: vec![limit] });

    assert_eq!((net.open(20), net.open_tracks(20)), (model("first"), Tracks::default()));
    assert_eq!(net.state.hyperparameters().max_weights_limit, 60_000);
}

#[test]
fn code_is_kept_with_tracks_that_follow_those_of_the_same_epoch() {
    let mut net = Net::with_tracks(Rules::V5, Some("first"));
    let effective = Epoch::new(20);
    let shares = Operation::ReviseTracks { effective, tracks: table("good", 70) };
    net.decide(shares);
    let both =
        Operation::ReviseTask { effective, params: model("second"), tracks: table("new", 60) };
    net.decide(both);
    assert_eq!((net.open(20), net.open_tracks(20)), (model("second"), table("new", 60)));
}

#[test]
fn an_owners_package_does_not_remove_approved_tracks() {
    let with_package = |byte| {
        let digest = ParamValue::Text(Digest::new([byte; 32]).to_hex());
        let entry = [("digest".into(), digest), ("size".into(), ParamValue::Integer(1))];
        TaskParams([(PARAM.into(), ParamValue::Table(TaskParams(entry.into())))].into())
    };
    let mut net = Net::with_tracks(Rules::V5, Some("first"));
    net.state.task_params = Some(with_package(1));
    let effective = Epoch::GENESIS;
    net.close(&[
        net.item(OWNER, Operation::ReviseTaskParams { effective, params: with_package(2) })
    ]);
    let both =
        Operation::ReviseTask { effective, params: with_package(1), tracks: table("good", 20) };
    net.decide(both);
    assert_eq!((net.open(15), net.open_tracks(15)), (with_package(2), table("good", 20)));
}

#[test]
fn raising_the_rules_does_not_erase_a_decided_return() {
    let mut net = Net::with_tracks(Rules::V4, Some("first"));
    net.propose("second");
    let effective = Epoch::new(14);
    let tracks = Operation::ReviseTracks { effective, tracks: table("new", 50) };
    let changes = vec![Change { parameter: Declaration::known("rules").number, value: 5 }];
    let raise = net.item(2, Operation::Revise { effective, changes });
    net.close(&[net.item(0, tracks)]);
    net.close(&[raise, net.item(1, Operation::Approve { revision: 2 })]);
    net.close(&[net.item(0, Operation::Approve { revision: 3 })]);

    net.open(12);
    assert_eq!(net.revoke(&[0, 1], 1), Outcome::Applied);
    assert_eq!((net.open(16), net.open_tracks(16)), (model("first"), table("new", 50)));
    assert_eq!(net.state.rules(), Rules::V5);
}

#[test]
fn an_owner_cannot_change_the_shares_by_adding_code() {
    let mut net = Net::with_tracks(Rules::V5, Some("first"));
    net.close(&[net.item(OWNER, revise_task(Some("second"), table("good", 99)))]);
    assert_eq!((net.open(30), net.open_tracks(30)), (model("first"), table("good", 50)));
}

#[test]
fn new_shares_neither_use_up_a_return_nor_overrule_it() {
    let mut net = Net::with_tracks(Rules::V5, Some("first"));
    net.decide(revise_task(None, table("bad", 50)));
    net.decide(revise_task(None, table("bad", 60)));
    net.decide(revise_task(None, table("bad", 70)));
    net.decide(revise_task(None, table("better", 80)));
    assert_eq!(net.open_tracks(14), table("bad", 60));

    // Revision 3 would bring the revoked params back, so the rollback drops it.
    assert_eq!(net.revoke(&[0, 1], 1), Outcome::Applied);
    assert_eq!(net.open_tracks(17), table("good", 60));
    assert_eq!(net.open_tracks(18), table("better", 80));
}

proptest! {
    #![proptest_config(Config { cases: 48, rng_seed: RngSeed::Fixed(4), ..Config::default() })]

    /// Whatever the owner proposes and members vote, params change without delay only by a rollback
    /// that over 2/3 voted for, and then to those that the returned revision replaced.
    #[test]
    fn params_change_only_with_notice_or_by_one_return(
        steps in prop::collection::vec((0..6_u16, 0..3_u64), 60),
    ) {
        let mut net = Net::new(Rules::V4);
        let mut history = vec![model("first")];
        let mut numbers = BTreeMap::new();
        let mut votes = BTreeSet::new();
        let mut has_returned = false;
        for (action, age) in steps {
            let epoch = net.state.next_epoch().get();
            let next = net.state.chain().next_revision;
            if action == 5 {
                net.propose(&epoch.to_string());
                numbers.insert(model(&epoch.to_string()).to_bytes(), (next, epoch));
            } else if action < 3 && age < next {
                net.revoke(&[action], next - 1 - age);
                votes.insert((next - 1 - age, action));
            } else {
                net.close(&[]);
            }

            let now = net.state.task_params().unwrap().clone();
            let last = history.last().unwrap();
            if now == *last {
                continue;
            }
            if history.contains(&now) {
                let number = numbers[&last.to_bytes()].0;
                let voted = |member| votes.contains(&(number, member));
                prop_assert!(voted(0) && (voted(1) || voted(2)) && !has_returned);
                prop_assert_eq!(&now, &history[history.len() - 2]);
            } else {
                prop_assert!(epoch + 1 >= numbers[&now.to_bytes()].1 + 10);
            }
            has_returned = history.contains(&now);
            history.push(now);
        }
    }
}
