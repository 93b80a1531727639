//! Drives a monitor through healthy epochs, halts and outages.

use ganglion_subnet::Stranded;
use ganglion_types::extensions::Rules;
use ganglion_types::{
    Body, Change, Digest, Epoch, GenesisParticipant, Item, Manifest, Operation, Parameter,
    RegistryOp, RegistrySource, Role,
};

use super::*;
use crate::fixture::{certified, close, element, genesis, hotkey, key};

const OBSERVER: u8 = 9;
const ALL: [u8; 4] = [1, 2, 3, 4];

/// One node of a subnet with equal validators, numbered from 1. Validator `n` has uid `n - 1`.
struct Node {
    monitor: Monitor,
    view: View,
    progress: ClosingProgress,
    unreachable: Vec<Hotkey>,
    peers_answer: bool,
    now: u64,
    deadline: u64,
    epoch_ms: u64,
}

impl Node {
    fn new(me: u8, validators: u8, epoch_ms: u64) -> Self {
        let mut manifest = Manifest::clone(genesis(false).manifest());
        let first = manifest.participants[0].clone();
        let validator = |number| GenesisParticipant { hotkey: hotkey(number), ..first.clone() };
        manifest.participants = (1..=validators).map(validator).collect();
        manifest.epoch_ms = epoch_ms;
        let view = View::new(hotkey(me), State::genesis(Arc::new(manifest)).unwrap());
        let progress = ClosingProgress { peers: 1, ..ClosingProgress::default() };
        let (monitor, unreachable) = (Monitor::new(view.clone()), Vec::new());
        let (now, deadline) = (0, epoch_ms);
        Self { monitor, view, progress, unreachable, peers_answer: true, now, deadline, epoch_ms }
    }

    fn time(&self) -> Now {
        Now { mono: self.now, wall: self.monitor.state.manifest().genesis_time + self.now }
    }

    /// Advances time by `ms`, and returns the missing uids after each second.
    fn wait(&mut self, ms: u64) -> Vec<Option<Vec<u16>>> {
        let second = |_| {
            self.now += 1_000;
            let now = self.time();
            if self.peers_answer {
                self.monitor.answered(now);
            }
            self.monitor.assess(now, self.deadline, &self.progress, &self.unreachable, &[]);
            self.missing()
        };
        (0..ms / 1_000).map(second).collect()
    }

    fn missing(&self) -> Option<Vec<u16>> {
        Some(
            self.view.condition().presence?.missing.iter().map(|validator| validator.uid).collect(),
        )
    }

    fn sign(&mut self, signers: &[u8], step: u64) {
        self.progress.steps.extend(signers.iter().map(|number| (hotkey(*number), step)));
        self.monitor.listen(self.time(), &self.progress);
    }

    fn certify(&mut self, items: Vec<Item>) {
        let state = self.view.state();
        let mut report = certified(&close(&state, items), Some(0));
        let (total, members) = (state.committee_stake().get(), state.committee().len() as u64);
        report.stake_seen = (total / members * self.progress.steps.len() as u64, total);
        self.monitor.certified(self.time(), &report);
        self.view.update(|view| view.state = report.state);
        self.progress.steps.clear();
        self.deadline = self.now + self.epoch_ms;
    }

    /// Runs one epoch that `signers` certify on time.
    fn epoch(&mut self, signers: &[u8]) -> Vec<Option<Vec<u16>>> {
        let seen = self.wait(self.deadline - self.now);
        self.sign(signers, 0);
        self.certify(Vec::new());
        seen
    }

    /// Starts the node again after `ms`, with a window of its own.
    fn restart(&mut self, ms: u64) {
        self.now += ms;
        self.deadline = self.now + self.epoch_ms;
        self.view.notices().clear("halted");
        self.monitor = Monitor::new(self.view.clone());
    }

    fn notice(&self, code: &str) -> Option<String> {
        self.view
            .notices()
            .list()
            .into_iter()
            .find(|notice| notice.code == code)
            .map(|notice| notice.text)
    }
}

#[test]
fn presence_is_unknown_at_first_and_then_steady_with_short_and_long_epochs() {
    for epoch_ms in [2_000, 12_000, 3_600_000] {
        let mut node = Node::new(OBSERVER, 4, epoch_ms);
        assert!(node.epoch(&ALL).iter().all(Option::is_none));
        assert!(node.view.condition().current);
        for _ in 0..2 {
            assert!(node.epoch(&ALL).iter().all(|missing| *missing == Some(vec![])));
        }
        assert_eq!(node.notice("halted"), None);
    }
}

#[test]
fn member_is_missing_after_prolonged_silence_but_not_one_late_list() {
    let mut node = Node::new(1, 4, 12_000);
    node.epoch(&ALL);
    node.epoch(&[1, 2, 3]);
    assert!(node.epoch(&[1, 2, 3]).iter().all(|missing| *missing == Some(vec![])));
    node.epoch(&[1, 2, 3]);
    assert_eq!((node.missing(), node.notice("halted")), (Some(vec![3]), None));
}

#[test]
fn a_halt_names_the_missing_validators_until_they_return() {
    let mut node = Node::new(OBSERVER, 4, 12_000);
    node.epoch(&ALL);
    node.wait(12_000);
    node.sign(&[1, 2], 0);
    node.wait(6_000);
    assert_eq!(node.missing(), Some(vec![2, 3]));
    let text = node.notice("halted").unwrap();
    for part in ["50 %", &format!("uid 3 ({}, 25 %)", hotkey(4)), "ganglion subnet relaunch"] {
        assert!(text.contains(part), "{part} in {text}");
    }
    node.sign(&[3], 0);
    node.certify(Vec::new());
    node.wait(1_000);
    assert_eq!((node.missing(), node.notice("halted")), (Some(vec![3]), None));
}

#[test]
fn validators_that_stop_between_prevote_and_precommit_are_missing() {
    let mut node = Node::new(OBSERVER, 4, 12_000);
    node.epoch(&ALL);
    node.wait(12_000);
    node.sign(&ALL, 1);
    node.sign(&[1, 4], 2);
    node.wait(20_000);
    assert_eq!(node.missing(), Some(vec![1, 2]));
}

#[test]
fn rounds_that_never_decide_are_a_halt_with_nobody_missing() {
    let mut node = Node::new(OBSERVER, 4, 12_000);
    node.epoch(&ALL);
    for step in 0..10 {
        node.sign(&ALL, step);
        assert_eq!(node.notice("halted"), None);
        node.wait(5_000);
    }
    assert!(node.notice("halted").unwrap().contains("enough validators seem to be online"));
    assert_eq!(node.missing(), Some(vec![]));
}

#[test]
fn metrics_show_presence_only_while_it_is_known() {
    let recorder = metrics_exporter_prometheus::PrometheusBuilder::new().build_recorder();
    let scrape =
        |node: &Node| crate::metrics::scrape_view(&recorder.handle(), &node.view, true, &[]);
    let mut node = Node::new(OBSERVER, 4, 12_000);
    assert!(!scrape(&node).contains("ganglion_stake_online_ratio"));
    node.sign(&[1, 2], 0);
    node.wait(30_000);
    let text = scrape(&node);
    for line in [
        "ganglion_current 1",
        "ganglion_stake_online_ratio 0.5",
        "ganglion_validator_missing_ratio{uid=\"1\"} 0",
        "ganglion_validator_missing_ratio{uid=\"2\"} 0.25",
        "ganglion_notice{code=\"halted\"} 1",
        "ganglion_notice{code=\"other_subnet\"} 0",
    ] {
        assert!(text.lines().any(|found| found == line), "{line} in {text}");
    }
}

#[test]
fn a_node_that_starts_during_a_halt_reports_it() {
    let mut node = Node::new(OBSERVER, 4, 12_000);
    node.sign(&[1], 0);
    assert!(node.wait(20_000).iter().all(Option::is_none));
    node.wait(5_000);
    assert!(node.missing() == Some(vec![1, 2, 3]) && node.notice("halted").is_some());
}

#[test]
fn a_node_that_restarts_during_a_halt_reports_it_before_its_own_window_closes() {
    let mut node = Node::new(OBSERVER, 4, 12_000);
    node.epoch(&ALL);
    node.restart(1_000);
    node.wait(12_000);
    assert_eq!(node.notice("halted"), None, "the subnet is on time");

    node.restart(600_000);
    for _ in 0..40 {
        node.wait(1_000);
        assert!(node.notice("halted").unwrap().contains("halted"));
    }
    assert!(node.notice("halted").unwrap().contains("Missing"));

    // The epoch that ends a halt has an old time, like every epoch if this clock is ahead.
    node.sign(&ALL, 0);
    node.certify(Vec::new());
    node.wait(12_000);
    assert_eq!(node.notice("halted"), None);
}

#[test]
fn fetching_the_last_epoch_before_a_halt_does_not_hide_it() {
    let mut node = Node::new(OBSERVER, 4, 12_000);
    node.restart(600_000);
    node.progress.peers = 0;
    node.wait(1_000);
    node.progress.peers = 1;
    node.wait(1_000);

    let fetched = certified(&close(&node.view.state(), Vec::new()), None);
    node.monitor.certified(node.time(), &fetched);
    node.wait(1_000);
    assert!(node.notice("halted").unwrap().contains("seems halted: its last epoch, 1,"));
}

#[test]
fn a_late_first_epoch_is_a_warning_and_a_later_halt_is_a_problem() {
    let mut node = Node::new(OBSERVER, 4, 12_000);
    let stall = |node: &mut Node| {
        node.sign(&[1], 0);
        node.wait(30_000);
        node.view.notices().list().into_iter().find(|notice| notice.code == "halted").unwrap()
    };

    let late = stall(&mut node);
    assert_eq!(late.level, Level::Warning);
    assert!(late.text.contains("first epoch") && !late.text.contains("halted"), "{}", late.text);

    node.sign(&ALL, 0);
    node.certify(Vec::new());
    let halt = stall(&mut node);
    assert_eq!(halt.level, Level::Problem);
    assert!(halt.text.contains("halted at epoch 1"), "{}", halt.text);
}

#[test]
fn connected_founders_are_not_reported_while_they_may_listen_for_their_keys() {
    let mut node = Node::new(1, 4, 12_000);
    for founder in [2, 3] {
        node.monitor.connection(node.time(), &hotkey(founder), true);
    }
    node.wait(80_000);
    assert_eq!(node.notice("halted"), None);
    node.wait(40_000);
    assert!(node.notice("halted").is_some());
}

#[test]
fn a_sole_founder_that_waits_to_sign_is_not_told_to_relaunch() {
    let mut node = Node::new(1, 1, 12_000);
    node.view.set_signing(false, SigningState::TakingOver);
    node.wait(120_000);

    let notices = node.view.notices().list();
    let text = &notices.iter().find(|notice| notice.code == "halted").unwrap().text;
    assert!(text.contains("ends by itself") && !text.contains("relaunch"), "{text}");
}

#[test]
fn within_a_long_epoch_only_a_member_that_cannot_be_dialed_again_is_missing() {
    let mut node = Node::new(OBSERVER, 4, 3_600_000);
    node.epoch(&ALL);
    for number in [1, 2] {
        node.monitor.connection(node.time(), &hotkey(number), false);
    }
    // Validator 3 is behind NAT and was never connected.
    node.unreachable = vec![hotkey(2), hotkey(3)];
    node.wait(20_000);
    assert_eq!(node.missing(), Some(vec![1]));
}

#[test]
fn isolated_or_syncing_node_reports_no_halt() {
    let stranded = Some(Stranded { next: Epoch::new(2), oldest: Epoch::new(50) });
    let outages: [&dyn Fn(&mut Node); 4] = [
        &|node| node.progress.peers = 0,
        &|node| node.peers_answer = false,
        &|node| node.view.update(|view| view.behind = Some(Epoch::new(50))),
        &|node| node.view.update(|view| view.stranded = stranded),
    ];
    for outage in outages {
        let mut node = Node::new(1, 4, 12_000);
        node.epoch(&ALL);
        outage(&mut node);
        assert!(node.wait(60_000).into_iter().flatten().all(|missing| missing.is_empty()));
        assert_eq!((node.view.condition(), node.notice("halted")), (Condition::default(), None));
    }
}

#[test]
fn validator_with_blocking_stake_reports_a_halt_without_peers() {
    let mut node = Node::new(1, 2, 12_000);
    node.epoch(&[1, 2]);
    (node.progress.peers, node.peers_answer) = (0, false);
    node.wait(20_000);
    assert_eq!(node.missing(), Some(vec![1]));
    assert!(node.notice("halted").unwrap().contains("check this node's network"));
}

#[test]
fn a_clock_that_stays_far_off_is_reported() {
    // The fixture's cuts are 12 seconds apart, so this clock gains 48 seconds in each epoch.
    let mut node = Node::new(OBSERVER, 4, 60_000);
    node.epoch(&ALL);
    node.epoch(&ALL);
    assert_eq!(node.notice("clock_wrong"), None);
    node.epoch(&ALL);
    assert!(node.notice("clock_wrong").unwrap().contains("2m24s ahead of"));
}

#[test]
fn a_revision_is_announced_from_its_approval_until_it_takes_effect() {
    let mut node = Node::new(1, 4, 12_000);
    let parameter = Parameter::named("activity_cutoff").unwrap().number;
    let changes = vec![Change { parameter, value: 77 }];
    let op = RegistryOp {
        signer: *hotkey(101).as_bytes(),
        nonce: 0,
        valid_until: Epoch::new(20),
        operation: Operation::Revise { effective: Epoch::new(15), changes },
    };
    node.wait(12_000);
    node.certify(vec![Item::sign(*node.view.state().subnet(), Body::RegistryOp(op), &key(101))]);
    node.wait(1_000);
    let text = node.notice("revision_pending").unwrap();
    for part in ["in epoch 15, in about 2m35s", "activity_cutoff from", "to 77"] {
        assert!(text.contains(part), "{part} in {text}");
    }
    while node.view.state().hyperparameters().activity_cutoff != 77 {
        assert!(node.notice("revision_pending").is_some());
        node.epoch(&ALL);
    }
    node.wait(1_000);
    assert_eq!((node.view.state().next_epoch().get(), node.notice("revision_pending")), (15, None));
}

#[test]
fn clamped_cut_time_raises_no_clock_notice() {
    let mut node = Node::new(OBSERVER, 4, 3_600_000);
    for _ in 0..2 * CLOCK_EPOCHS {
        node.now += node.epoch_ms;
        let mut report = certified(&close(&node.monitor.state, Vec::new()), Some(0));
        report.cut.time = node.monitor.state.chain().time + 1;
        node.monitor.certified(node.time(), &report);
        assert_eq!(node.notice("clock_wrong"), None);
    }
}

/// Signs the first operation of validator `number`'s coldkey.
fn signed(state: &State, number: u8, operation: Operation) -> Vec<Item> {
    let signer = *hotkey(100 + number).as_bytes();
    let op = RegistryOp { signer, nonce: 0, valid_until: Epoch::new(20), operation };
    vec![Item::sign(*state.subnet(), Body::RegistryOp(op), &key(100 + number))]
}

#[test]
fn only_a_validator_that_has_not_approved_is_asked_to_vote() {
    let notice = |state: &State, me| {
        let view = View::new(hotkey(me), state.clone());
        Monitor::new(view.clone()).announce(Now { mono: 0, wall: state.chain().time }, false);
        view.notices()
            .list()
            .into_iter()
            .find(|notice| notice.code == "vote_wanted")
            .map(|notice| notice.text)
    };
    let changes =
        vec![Change { parameter: Parameter::named("kappa").unwrap().number, value: 40_000 }];
    let (state, effective) = (genesis(true), Epoch::new(15));
    let state = close(&state, signed(&state, 1, Operation::Revise { effective, changes })).state;
    let (text, revision) = (notice(&state, 2).unwrap(), *state.revisions().keys().next().unwrap());
    for part in
        ["kappa from", "55 %", "lapses in about 3h20m", &format!("subnet approve {revision} ")]
    {
        assert!(text.contains(part), "{part} in {text}");
    }
    assert_eq!(votes::newest(&state, &hotkey(2)).map(|(_, id)| id), [Some(revision), None]);
    assert_eq!([1, 3, OBSERVER].map(|me| notice(&state, me)), [None, None, None]);
    let state = close(&state, signed(&state, 2, Operation::Approve { revision })).state;
    assert_eq!(notice(&state, 2), None);
}

#[test]
fn vote_notice_names_the_hotkey_with_an_external_registry() {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    manifest.hyperparameters.extensions.rules = Rules::V2;
    manifest.registry = Some(RegistrySource { genesis: Digest::new([7; 32]), netuid: 2, every: 1 });
    let state = State::genesis(Arc::new(manifest)).unwrap();
    let change = Change { parameter: Parameter::named("kappa").unwrap().number, value: 40_000 };
    let revise = Operation::Revise { effective: Epoch::GENESIS, changes: vec![change] };
    let op = RegistryOp {
        signer: *hotkey(1).as_bytes(),
        nonce: 0,
        valid_until: Epoch::new(9),
        operation: Operation::ByHotkey(Box::new(revise)),
    };
    let item = Item::sign(*state.subnet(), Body::RegistryOp(op), &key(1));
    let state = close(&state, vec![item]).state;
    assert_eq!(votes::proposals(&state, &hotkey(1), 0), None);
    let (_, text) = votes::proposals(&state, &hotkey(2), 0).unwrap();
    assert!(text.contains(&format!("approve 1 --hotkey {}", hotkey(2))), "{text}");
}

#[test]
fn notifies_members_of_pending_admissions() {
    let mut manifest = Manifest::clone(genesis(true).manifest());
    manifest.hyperparameters.extensions.committee.approval = true;
    let state = State::genesis(Arc::new(manifest)).unwrap();
    assert_eq!(votes::admissions(&state, &hotkey(1)), None);
    let operation = Operation::Serve { role: Role::Validator, seed_tail: Some(element(3, 0)) };
    let op = RegistryOp {
        signer: *hotkey(3).as_bytes(),
        nonce: 0,
        valid_until: Epoch::new(9),
        operation,
    };
    let state =
        close(&state, vec![Item::sign(*state.subnet(), Body::RegistryOp(op), &key(3))]).state;
    let text = votes::admissions(&state, &hotkey(1)).unwrap();
    assert!(text.contains(&format!("ganglion admit {}", hotkey(3))), "{text}");
    assert_eq!(votes::admissions(&state, &hotkey(3)), None);
}
