//! Checks how long miners wait for a validator's tasks (`docs/spec/tasks.md`, "Waiting for tasks").
//!
//! Four validators and two miners are production participants. The distant miner's delays add up
//! to more than the margin, so a commit that it sends at its last moment counts nowhere, unless it
//! has been told its round trips. Each test gives one validator a faulty `make_task`, and lists the
//! rounds that are lost.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use ganglion_subnet::scoring::RoundResult;
use ganglion_subnet::{Input, Job, Response};
use ganglion_types::extensions::Rules;
use ganglion_types::{Hyperparameters, Manifest, Payload, Phases, Rao, TaskSpec, memo};

use crate::harness::{self, Link, Network, Notice};
use crate::plan::EPOCH_MS;
use crate::random::Random;
use crate::simulation::GENESIS;

const HEALTHY: [usize; 3] = [0, 1, 2];
const FAULTY: usize = 3;
const NEAR: usize = 4;
const DISTANT: usize = 5;
/// Added to each message from or to the distant miner. Its window opens about three such trips late,
/// since it also fetches the lists' bodies, and its commit needs a fourth. The margin is 500 ms.
const DISTANCE_MS: u64 = 180;

/// The times that `make_task` may need. Miners commit 3,000 ms after the window opens.
const PROMPT: Option<u64> = Some(30);
const SLOW: Option<u64> = Some(2_400);
const FAILS: Option<u64> = None;

/// The rounds that the tests judge.
const ROUNDS: RangeInclusive<u64> = 2..=9;
const NO_ROUND: [u64; 0] = [];

struct Subnet {
    network: Network,
    /// The time that the faulty validator's `make_task` needs in an epoch.
    make_task: fn(u64) -> Option<u64>,
    /// The first epoch in which the faulty validator's tasks keep the models busy for all their time.
    endless_from: u64,
}

impl Subnet {
    fn new(make_task: fn(u64) -> Option<u64>) -> Self {
        memo::begin();
        memo::forget();
        let nodes = (0..=DISTANT).map(harness::node).collect();
        let peers = (0..=DISTANT).map(|at| (0..=DISTANT).filter(|peer| *peer != at).collect());
        let link = Link { round_trip_ms: 20, loss_permille: 0 };
        let manifest = Arc::new(manifest());

        let mut network =
            Network::new(manifest, (nodes, peers.collect()), link, Random::new(1)).unwrap();
        network.counted = Some(BTreeMap::new());
        network.distances_ms.insert(DISTANT, DISTANCE_MS);
        Self { network, make_task, endless_from: u64::MAX }
    }

    /// Tells a miner, in the first round, the same round trip to each of `validators`.
    fn ping(&mut self, miner: usize, validators: &[usize], round_trip_ms: u64) {
        self.run_to(1, 1_000);
        let measured = validators.iter().map(|at| (self.network.nodes[*at].hotkey, round_trip_ms));
        self.network.feed(miner, 0, Input::RoundTrips(measured.collect()));
    }

    /// Runs until `offset_ms` after the start of the window of `epoch`.
    fn run_to(&mut self, epoch: u64, offset_ms: u64) {
        let limit = GENESIS + 2 * epoch * EPOCH_MS;
        while self.open_epoch(HEALTHY[0]) < epoch {
            assert!(self.step(limit), "epoch {epoch} did not begin");
        }
        let end = self.network.now + offset_ms;
        while self.step(end) {}
    }

    /// Handles the next action of a node. Returns false if there is none before `end`.
    fn step(&mut self, end: u64) -> bool {
        let Some((at, notice)) = self.network.next_notice(end).unwrap() else { return false };
        if let Notice::Work(job) = notice {
            self.work(at, job);
        }
        true
    }

    fn open_epoch(&self, at: usize) -> u64 {
        self.network.nodes[at].epoch().unwrap_or(0) + 1
    }

    fn work(&mut self, at: usize, job: Job) {
        let payloads = || vec![Payload::Inline(vec![1])];
        match job {
            Job::MakeTasks { job, .. } => {
                let needs_ms =
                    if at == FAULTY { (self.make_task)(self.open_epoch(at)) } else { PROMPT };
                let inputs = if needs_ms.is_some() { payloads() } else { Vec::new() };
                self.network.feed(at, needs_ms.unwrap_or(0), Input::TasksMade { job, inputs });
            }
            Job::Forward { job, caller, deadline_ms, .. } => {
                let is_endless = caller.hotkey == self.network.nodes[FAULTY].hotkey
                    && self.open_epoch(at) >= self.endless_from;
                let needs_ms = if is_endless { deadline_ms } else { 10 };
                self.network.feed(at, needs_ms, Input::Forwarded { job, outputs: payloads() });
            }
            Job::Score { job, responses, .. } => {
                let full_score = |response: &Response| (response.hotkey, vec![Some(1_000_000)]);
                let scores: Vec<_> = responses.iter().map(full_score).collect();
                self.network.feed(at, 50, RoundResult::from_scores(&scores).into_input(job));
            }
            _ => {}
        }
    }

    /// Runs the remaining rounds, and returns those in which one of `validators` did not give
    /// `miner` its full score.
    fn lost_rounds(&mut self, miner: usize, validators: &[usize]) -> Vec<u64> {
        self.run_to(ROUNDS.end() + 1, 0);
        let hotkey = self.network.nodes[miner].hotkey;
        let counted = self.network.counted.as_ref().unwrap();
        let score = |validator, epoch| counted.get(&(validator, epoch))?.get(hotkey.as_bytes());
        let is_lost =
            |epoch: &u64| validators.iter().any(|at| score(*at, *epoch) != Some(&1_000_000));
        ROUNDS.filter(is_lost).collect()
    }
}

fn manifest() -> Manifest {
    let stake = |at| Rao::new(if at < NEAR { 1_000 * Rao::PER_UNIT } else { 0 });
    let mut hyperparameters = Hyperparameters::default();
    hyperparameters.extensions.rules = Rules::LATEST;
    Manifest {
        name: "distant".into(),
        salt: [0; 16],
        genesis_time: GENESIS,
        epoch_ms: EPOCH_MS,
        phases: Phases::default(),
        task: TaskSpec { batch_size: 1, equal_answers_expected: true, ..TaskSpec::default() },
        hyperparameters,
        participants: (0..=DISTANT).map(|at| harness::participant(at, stake(at))).collect(),
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ganglion_types::manifest::ManifestExtensions::default(),
        registry: None,
    }
}

#[test]
fn no_validator_makes_a_miner_late_that_knows_its_round_trip() {
    let idle = || Subnet::new(|epoch| if epoch < 3 { PROMPT } else { FAILS });
    let endless = || Subnet { endless_from: 3, ..Subnet::new(|_| PROMPT) };
    let last_moment = || Subnet::new(|_| Some(2_950));
    for mut subnet in [idle(), endless(), last_moment()] {
        subnet.ping(DISTANT, &HEALTHY, 2 * DISTANCE_MS + 20);
        assert_eq!(subnet.lost_rounds(DISTANT, &HEALTHY), NO_ROUND);
    }
    assert_eq!(endless().lost_rounds(DISTANT, &HEALTHY), [3, 4, 5, 6, 7, 8, 9]);
}

#[test]
fn only_a_majority_that_delays_pings_takes_time_from_a_miner() {
    for (delaying, lost) in [(2, 0), (3, ROUNDS.count())] {
        let mut subnet = Subnet::new(|_| SLOW);
        subnet.ping(NEAR, &HEALTHY[..delaying], 60_000);
        assert_eq!(subnet.lost_rounds(NEAR, &[FAULTY]).len(), lost);
        assert_eq!(subnet.lost_rounds(NEAR, &HEALTHY), NO_ROUND);
    }
}

/// In the first round without tasks, a miner cannot tell an idle validator from a slow one.
#[test]
fn an_idle_validator_costs_a_distant_miner_only_the_first_round() {
    let mut subnet = Subnet::new(|epoch| if epoch < 3 { PROMPT } else { FAILS });
    assert_eq!(subnet.lost_rounds(DISTANT, &HEALTHY), [3]);
    assert_eq!(subnet.lost_rounds(NEAR, &HEALTHY), NO_ROUND);
}

#[test]
fn a_validator_that_is_idle_in_every_other_round_costs_no_more() {
    let mut subnet = Subnet::new(|epoch| if epoch < 3 || epoch % 2 == 0 { PROMPT } else { FAILS });
    assert_eq!(subnet.lost_rounds(DISTANT, &HEALTHY), [3]);
    // It is still answered whenever it sends tasks.
    assert_eq!(subnet.lost_rounds(DISTANT, &[FAULTY]), [3, 5, 7, 9]);
}

#[test]
fn tasks_that_arrive_after_the_answers_were_due_count_as_missing() {
    let mut subnet = Subnet::new(|epoch| if epoch < 3 { PROMPT } else { Some(2_990) });
    subnet.network.distances_ms.insert(FAULTY, 100);
    assert_eq!(subnet.lost_rounds(DISTANT, &HEALTHY), [3]);
}

#[test]
fn a_slow_validator_is_answered_in_every_round() {
    let mut subnet = Subnet::new(|_| SLOW);
    for miner in [NEAR, DISTANT] {
        assert_eq!(subnet.lost_rounds(miner, &[0, 1, 2, FAULTY]), NO_ROUND);
    }
}

/// The tasks of rounds 4 and 8 arrive after the commits, and show that the validator is back.
#[test]
fn a_slow_validator_loses_one_more_round_after_each_outage() {
    let mut subnet = Subnet::new(|epoch| if [3, 6, 7].contains(&epoch) { FAILS } else { SLOW });
    for miner in [NEAR, DISTANT] {
        assert_eq!(subnet.lost_rounds(miner, &[FAULTY]), [3, 4, 6, 7, 8]);
    }
}

#[test]
fn a_slow_validator_is_answered_again_after_its_restart() {
    let mut subnet = Subnet::new(|_| SLOW);
    subnet.run_to(3, 100);
    subnet.network.restart(FAULTY, 4_000);
    assert_eq!(subnet.lost_rounds(NEAR, &[FAULTY]), [3, 4]);
}

#[test]
fn a_miner_does_not_blame_a_slow_validator_for_its_own_restart() {
    for down_ms in [1_000, 5_000, 9_000] {
        let mut subnet = Subnet::new(|_| SLOW);
        subnet.run_to(3, 100);
        subnet.network.restart(NEAR, down_ms);
        let lost = subnet.lost_rounds(NEAR, &[FAULTY]);
        assert!(lost.iter().all(|epoch| *epoch == 3), "down for {down_ms} ms: {lost:?}");
    }
}

#[test]
fn a_miner_that_was_cut_off_for_a_round_still_waits_for_a_slow_validator() {
    let mut subnet = Subnet::new(|_| SLOW);
    subnet.run_to(3, 10);
    subnet.network.cut_off(NEAR, 6_000, false);
    assert_eq!(subnet.lost_rounds(NEAR, &[FAULTY]), [3]);
}

#[test]
fn an_idle_validator_costs_a_restarted_miner_at_most_one_round() {
    let mut subnet = Subnet::new(|_| FAILS);
    subnet.run_to(3, 6_000);
    subnet.network.restart(DISTANT, 1_000);
    let lost = subnet.lost_rounds(DISTANT, &HEALTHY);
    assert!(lost.len() <= 1, "{lost:?}");
}
