//! Takes a node through the faults that stop its pay, and reads what a scrape then shows.

use std::time::{Duration, Instant};

use ganglion_consensus::ledger::{RoundScores, SubmissionStatus};
use ganglion_subnet::close::progress::ClosingProgress;
use ganglion_subnet::{Draft, Now, RoundEvent, VoidReason};
use ganglion_types::extensions::Rules;
use ganglion_types::{
    Body, Coldkey, Competition, Digest, Item, ItemId, Manifest, Operation, PayoutRules, RegistryOp,
    Sheet, Uid, WeightCommit, WeightReveal, Weights, op, proto, sign,
};
use tempfile::TempDir;

use super::*;
use crate::driver::clock::Clock;
use crate::fixture::{certified, element, genesis, hotkey, key};
use crate::metrics::{builder, scrape_view};
use crate::rounds::report::{Round, events, receive_rows};
use crate::status::condition::Monitor;
use crate::status::view::RECENT;

const VALIDATOR: u8 = 2;
const OTHER_VALIDATOR: u8 = 1;
const MINER: u8 = 3;
const UNREGISTERED: u8 = 9;

const LIST: &str = "ganglion_own_list_certified_timestamp_seconds";
const WEIGHTS: &str = "ganglion_own_weights_certified_timestamp_seconds";
const SCORED: &str = "ganglion_own_scored_timestamp_seconds";

struct Node {
    dir: TempDir,
    view: View,
    monitor: Monitor,
    /// The inclusion lists that the next cuts cite.
    cited: Vec<ItemId>,
}

impl Node {
    fn new(me: u8) -> Self {
        Self::with(me, None, |_| ())
    }

    /// Starts a node, and certifies the first epoch.
    fn with(me: u8, role: Option<Role>, change: impl FnOnce(&mut Manifest)) -> Self {
        let mut manifest = Manifest::clone(genesis(true).manifest());
        manifest.hyperparameters.commit_reveal_weights_enabled = false;
        change(&mut manifest);

        let view = View::new(hotkey(me), State::genesis(Arc::new(manifest)).unwrap());
        let dir = tempfile::tempdir().unwrap();
        file::load_from(&view, dir.path(), role);
        let mut node = Self { dir, monitor: Monitor::new(view.clone()), view, cited: Vec::new() };
        node.epoch(Vec::new());
        node
    }

    fn restart(&mut self, me: u8) {
        let known = self.view.outcomes.membership.borrow().clone();
        file::write(&self.view.outcomes.setup.get().unwrap().file, known.as_ref());
        self.view = View::new(hotkey(me), State::clone(&self.view.state()));
        file::load_from(&self.view, self.dir.path(), None);
        self.monitor = Monitor::new(self.view.clone());
    }

    /// Certifies an epoch in the order in which the driver reports it.
    fn epoch(&mut self, items: Vec<Item>) {
        let state = self.view.state();
        let time = state.chain().time + 12_000;
        let draft = Draft { lists: self.cited.clone(), ..Draft::new(time, items) };
        let commit = draft.certify(&state, []).unwrap();
        let report = certified(&commit, Some(0));
        let now = Now { mono: 0, wall: time };

        self.monitor.executed(&commit.state, &commit.bundle.items);
        self.monitor.certified(now, &report);
        self.view.update(|view| {
            view.recent.insert(report.cut.epoch, (Arc::clone(&report.state), report.result));
            if view.recent.len() > RECENT {
                view.recent.pop_first();
            }
            view.state = report.state;
        });
        events::finish(&self.view, state.next_epoch(), || 1);

        let progress = ClosingProgress { peers: 1, ..ClosingProgress::default() };
        self.monitor.answered(now);
        self.monitor.assess(now, 12_000, &progress, &[], &[]);
    }

    fn idle(&mut self, epochs: u64) {
        (0..epochs).for_each(|_| self.epoch(Vec::new()));
    }

    fn operate(&mut self, signer: u8, operation: Operation) {
        let state = self.view.state();
        let op = RegistryOp {
            signer: *hotkey(signer).as_bytes(),
            nonce: 0,
            valid_until: state.next_epoch(),
            operation,
        };
        self.epoch(vec![Item::sign(*state.subnet(), Body::RegistryOp(op), &key(signer))]);
    }

    fn rotate(&mut self, from: u8, to: u8) {
        let coldkey = Coldkey::new(*hotkey(100 + from).as_bytes());
        let hash = op::consent_hash(self.view.state().subnet(), &coldkey, &hotkey(to));
        let consent = sign::sign(&key(to), hash.as_bytes());
        self.operate(
            100 + from,
            Operation::RotateHotkey { from: hotkey(from), to: hotkey(to), consent },
        );
    }

    fn weights(&self, number: u8, flags: u64) -> Item {
        let state = self.view.state();
        let epoch = state.next_epoch();
        let weights = Weights {
            signer: hotkey(number),
            mechid: 0,
            epoch,
            seq: epoch.get() | flags,
            entries: vec![(2, u16::MAX)],
            task_preimage: element(number, epoch.get()),
        };
        Item::sign(*state.subnet(), Body::Weights(weights), &key(number))
    }

    fn open_round(&self, role: Role) {
        self.view.rounds().open(Round::new(&self.view.state(), Some(role)));
    }

    fn scrape(&self) -> String {
        let recorder = builder().unwrap().build_recorder();
        let handle = recorder.handle();
        metrics::with_local_recorder(&recorder, || scrape_view(&handle, &self.view, true, &[]))
    }

    fn value(&self, series: &str) -> Option<f64> {
        let text = self.scrape();
        text.lines().find_map(|line| line.strip_prefix(series)?.strip_prefix(' ')?.parse().ok())
    }

    fn role(&self) -> &'static str {
        let is_set = |name: &&str| {
            self.value(&format!("ganglion_role_intended{{role=\"{name}\"}}")) == Some(1.0)
        };
        let set: Vec<_> =
            IntendedRole::ALL.map(IntendedRole::name).into_iter().filter(is_set).collect();
        assert_eq!(set.len(), 1, "{set:?}");
        set[0]
    }

    /// Returns by how many epochs a timestamp precedes the last cut.
    fn age(&self, series: &str) -> f64 {
        let cut = self.view.state().chain().time as f64 / 1e3;
        (cut - self.value(series).unwrap()) / 12.0
    }

    fn notice(&self, code: &str) -> Option<String> {
        let notices = self.view.notices().list();
        notices.into_iter().find(|notice| notice.code == code).map(|notice| notice.text)
    }
}

#[test]
fn a_miner_that_loses_its_uid_is_meant_to_mine_until_it_gets_a_new_key() {
    let mut node = Node::new(MINER);
    assert_eq!((node.role(), node.value("ganglion_own_registered")), ("miner", Some(1.0)));
    node.operate(MINER, Operation::Deregister);

    for _ in 0..2 {
        assert_eq!((node.role(), node.value("ganglion_own_registered")), ("miner", Some(0.0)));
        assert!(node.notice("uid_lost").unwrap().contains("lost uid 2"));
        assert_eq!(
            node.value("ganglion_notice_level{code=\"uid_lost\",level=\"warning\"}"),
            Some(1.0)
        );
        node.restart(MINER);
        node.idle(1);
    }

    node.restart(UNREGISTERED);
    node.idle(1);
    assert_eq!((node.role(), node.value(SCORED)), ("observer", None));
    assert!(!node.scrape().contains("ganglion_notice_level{"));
}

#[test]
fn a_validator_with_the_wrong_hotkey_is_meant_to_validate_and_names_its_key() {
    for wrong in [UNREGISTERED, MINER] {
        let mut node = Node::new(VALIDATOR);
        for restarts in 1..=2 {
            node.restart(wrong);
            let text = node.notice("wrong_hotkey").unwrap();
            assert!(text.contains(&format!("used to sign with {}", hotkey(VALIDATOR))), "{text}");
            node.idle(1);
            assert_eq!((node.role(), node.age(LIST)), ("validator", f64::from(restarts)));
        }

        node.restart(VALIDATOR);
        assert_eq!((node.role(), node.notice("wrong_hotkey")), ("validator", None));
    }
}

#[test]
fn a_wrong_hotkey_stays_wrong_when_the_uid_is_lost_meanwhile() {
    let mut node = Node::new(MINER);
    node.restart(UNREGISTERED);
    node.idle(1);
    node.operate(MINER, Operation::Deregister);
    node.restart(UNREGISTERED);
    node.idle(1);
    assert_eq!(node.role(), "miner");
}

#[test]
fn a_takeover_retires_the_old_key_and_gives_the_standby_its_role() {
    let mut standby = Node::with(UNREGISTERED, Some(Role::Validator), |_| ());
    standby.idle(9);
    assert_eq!((standby.role(), standby.value(LIST)), ("standby", None));
    standby.rotate(VALIDATOR, UNREGISTERED);
    assert_eq!((standby.role(), standby.age(LIST), standby.age(WEIGHTS)), ("validator", 0.0, 0.0));

    let mut old = Node::new(VALIDATOR);
    old.rotate(VALIDATOR, UNREGISTERED);
    old.restart(VALIDATOR);
    assert_eq!((old.role(), old.notice("uid_lost")), ("retired", None));
    old.restart(UNREGISTERED + 1);
    assert_eq!((old.role(), old.notice("wrong_hotkey")), ("observer", None));
}

#[test]
fn a_directory_whose_key_has_moved_away_may_run_with_another() {
    use ganglion_storage::{SigningHistory, Store};

    let mut node = Node::new(VALIDATOR);
    let subnet = *node.view.state().subnet().as_bytes();
    let dir = node.dir.path();
    Store::init(dir, subnet).unwrap();
    SigningHistory::open(dir, subnet, hotkey(VALIDATOR).as_bytes()).unwrap().retire().unwrap();
    drop(Store::open_for(dir, subnet, hotkey(UNREGISTERED).as_bytes()).unwrap());

    node.restart(UNREGISTERED);
    assert_eq!((node.role(), node.notice("wrong_hotkey")), ("observer", None));
}

#[test]
fn a_registration_that_a_node_only_syncs_through_is_not_remembered() {
    let mut left = Node::new(MINER);
    left.operate(MINER, Operation::Deregister);

    let view = View::new(hotkey(MINER), genesis(true));
    observe_outdated(&view);
    view.update(|now| now.state = left.view.state());
    observe_outdated(&view);
    assert_eq!(own_outcomes(&view).unwrap().intended_role, IntendedRole::Observer);
}

#[test]
fn an_unseated_validator_is_still_meant_to_validate() {
    let mut node = Node::with(VALIDATOR, None, |manifest| {
        manifest.hyperparameters.extensions.rules = Rules::V3;
        manifest.hyperparameters.extensions.committee.absence_epochs = 64;
        manifest.participants[1].stake = ganglion_types::Rao::new(ganglion_types::Rao::PER_UNIT);
    });
    node.idle(70);
    assert!(node.view.state().is_unseated(Uid::new(1)));
    node.restart(VALIDATOR);
    node.idle(1);
    assert_eq!((node.role(), node.age(LIST)), ("validator", 71.0));
}

#[test]
fn only_a_cut_that_cites_the_own_list_advances_its_time() {
    let mut node = Node::new(VALIDATOR);
    node.monitor.published_list(ItemId::new([1; 32]));
    node.cited = vec![ItemId::new([2; 32])];
    node.idle(3);
    assert_eq!(node.age(LIST), 3.0);

    node.cited = vec![ItemId::new([1; 32])];
    node.idle(1);
    assert_eq!(node.age(LIST), 0.0);
}

#[test]
fn only_new_scores_advance_the_time_of_the_weights_also_across_a_restart() {
    const REPEATED: u64 = 1 << 62;

    let mut node = Node::new(VALIDATOR);
    node.epoch(vec![node.weights(VALIDATOR, 0)]);
    assert_eq!(node.age(WEIGHTS), 0.0);

    node.epoch(vec![node.weights(VALIDATOR, REPEATED), node.weights(OTHER_VALIDATOR, 0)]);
    node.restart(VALIDATOR);
    node.idle(1);
    assert_eq!(node.age(WEIGHTS), 2.0);
}

#[test]
fn no_weights_are_due_without_miners_or_while_they_answer_nobody() {
    let mut node = Node::with(VALIDATOR, None, |manifest| manifest.participants.truncate(2));
    node.idle(9);
    assert_eq!(node.age(WEIGHTS), 0.0);

    for others_score in [false, true] {
        let mut node = Node::new(VALIDATOR);
        for _ in 0..9 {
            node.open_round(Role::Validator);
            events::on_event(&node.view, Clock::start(), RoundEvent::Void(VoidReason::NoAnswers));
            node.epoch(Vec::from_iter(others_score.then(|| node.weights(OTHER_VALIDATOR, 0))));
        }
        assert_eq!(node.age(WEIGHTS), if others_score { 9.0 } else { 0.0 });
    }
}

/// Runs rounds in which the miner keeps its weight, and validators report this score, if any.
fn mine(node: &mut Node, epochs: u64, mean: Option<u32>) {
    mine_for(node, epochs, mean, &[VALIDATOR, OTHER_VALIDATOR]);
}

fn mine_for(node: &mut Node, epochs: u64, mean: Option<u32>, reporters: &[u8]) {
    for _ in 0..epochs {
        node.open_round(Role::Miner);
        if let Some(mean) = mean {
            let row = proto::ScoreRow {
                epoch: node.view.state().epoch().get() - 1,
                mean,
                tasks: 2,
                ..proto::ScoreRow::default()
            };
            for validator in reporters {
                receive_rows(&node.view, &hotkey(*validator), std::slice::from_ref(&row));
            }
        }
        node.epoch(vec![node.weights(VALIDATOR, 0), node.weights(OTHER_VALIDATOR, 0)]);
    }
}

#[test]
fn a_miner_with_nonsense_answers_is_not_scored_although_it_still_has_a_weight() {
    let mut node = Node::new(MINER);
    mine(&mut node, 6, None);
    assert_eq!(node.age(SCORED), 0.0);
    mine(&mut node, 2, Some(500_000));
    assert_eq!(node.age(SCORED), 0.0);

    mine(&mut node, 3, Some(0));
    node.restart(MINER);
    mine(&mut node, 6, Some(0));
    assert_eq!(node.age(SCORED), 9.0);
}

#[test]
fn a_minority_that_reports_zeros_does_not_make_a_paid_miner_unscored() {
    let mut node = Node::new(MINER);
    let state = node.view.state();
    let stake = |key: &u8| state.participant(state.uid_of(&hotkey(*key)).unwrap()).unwrap().stake;
    let smaller = [VALIDATOR, OTHER_VALIDATOR].into_iter().min_by_key(stake).unwrap();
    mine_for(&mut node, 9, Some(0), &[smaller]);
    assert_eq!(node.age(SCORED), 0.0);
}

#[test]
fn a_miner_is_not_blamed_while_validators_score_nobody_or_judge_it_later() {
    let mut node = Node::new(MINER);
    node.idle(9);
    assert_eq!(node.age(SCORED), 0.0);

    let mut node = Node::with(MINER, None, |manifest| {
        manifest.hyperparameters.extensions.external_weights = true;
        manifest.hyperparameters.immunity_period = 8;
    });
    node.idle(9);
    assert_eq!(node.age(SCORED), 3.0);
}

#[test]
fn a_contestant_has_the_certified_score_of_its_entry_and_no_work_that_is_due() {
    let mut node = Node::with(MINER, None, |manifest| {
        let rules = &mut manifest.hyperparameters;
        rules.commit_reveal_weights_enabled = true;
        rules.extensions.rules = Rules::V2;
        rules.extensions.payout = Some(PayoutRules::LEADER);
        let competition = rules.extensions.competition.insert(Competition::DEFAULT);
        competition.work = 1;
        competition.time_limit_ms = 500;
    });
    let submit = Operation::Submit { commitment: Digest::new([3; 32]), size: 1, pow_nonce: 0 };
    node.operate(MINER, submit);
    assert_eq!(node.value("ganglion_own_score"), None);

    let mut reveals = Vec::new();
    while node.view.state().submissions()[&Uid::new(2)].status != SubmissionStatus::Leading {
        let state = node.view.state();
        let epoch = state.next_epoch();
        assert!(epoch.get() < 100, "the entry never leads");

        let mut items = std::mem::take(&mut reveals);
        for number in [OTHER_VALIDATOR, VALIDATOR] {
            let signer = hotkey(number);
            let scores =
                RoundScores { leaves: Digest::ZERO, means: [(Uid::new(2), 750_000)].into() };
            let reveal = WeightReveal {
                signer,
                mechid: 0,
                epoch,
                seq: epoch.get(),
                committer: signer,
                entries: vec![(2, u16::MAX)],
                score_root: Sheet::root(&scores.to_bytes()),
                salt: Digest::ZERO,
                task_preimage: element(number, epoch.get()),
                sheet: scores.to_bytes(),
            };
            let commitment = reveal.commitment(state.subnet());
            let commit = WeightCommit { signer, mechid: 0, epoch, seq: epoch.get(), commitment };
            items.push(Item::sign(*state.subnet(), Body::WeightCommit(commit), &key(number)));
            reveals.push(Item::sign(*state.subnet(), Body::WeightReveal(reveal), &key(number)));
        }
        node.epoch(items);
    }
    assert_eq!((node.role(), node.value(SCORED)), ("contestant", None));
    assert_eq!(node.value("ganglion_own_score"), Some(0.75));
}

#[test]
fn a_hung_write_ends_the_claim_to_sign_and_names_the_disk() {
    let node = Node::new(VALIDATOR);
    node.view.update(|now| now.signing = true);
    let lag = &node.view.lag;

    let write = lag.store_write(Instant::now() - Duration::from_secs(20));
    lag.tick(&node.view, 0);
    assert!(node.value("ganglion_store_blocked_seconds").unwrap() >= 20.0);
    assert_eq!(node.value("ganglion_signing"), Some(0.0));
    assert!(node.notice("disk_blocked").is_some());

    drop(write);
    lag.tick(&node.view, 0);
    assert_eq!(node.value("ganglion_store_blocked_seconds"), Some(0.0));
    assert_eq!((node.value("ganglion_signing"), node.notice("disk_blocked")), (Some(1.0), None));
}

#[test]
fn missing_consent_has_the_time_at_which_the_package_applies() {
    const APPLIES: &str = "ganglion_upgrade_applies_timestamp_seconds";

    let node = Node::new(VALIDATOR);
    assert_eq!(node.value(APPLIES), None);

    let before = now_ms() as f64 / 1e3;
    node.view.set_unconsented_from(Some(Epoch::new(1_003)));
    assert!(node.value(APPLIES).unwrap() >= before + 12_000.0);

    node.view.set_unconsented_from(Some(node.view.state().next_epoch()));
    assert_eq!(node.age(APPLIES), 0.0);
}
