//! Compares estimates with what the real ledger then does. Cuts have no signatures or network.

use std::collections::BTreeMap;
use std::sync::Arc;

use ganglion_consensus::ledger::{
    RoundScores, State, Submission, SubmissionStatus, TrackState, execute,
};
use ganglion_types::extensions::Rules;
use ganglion_types::sign::is_sound_key;
use ganglion_types::{
    Body, Coldkey, Competition, CutId, Digest, GenesisParticipant, Hotkey, Hyperparameters, Item,
    Manifest, Operation, PayoutRules, Phases, Rao, RegistryOp, Role, Sheet, TaskSpec, Uid,
    WeightCommit, WeightReveal, seed,
};

use super::entries::estimates;
use super::projection::{Duel, millionths};
use super::rules::TrialRules;
use super::{Estimate, Period};

mod heats;

const GENESIS: u64 = 1_790_000_000_000;
const LEADER: Uid = Uid::new(0);
const FIRST: Uid = Uid::new(1);
const SECOND: Uid = Uid::new(2);
const MINERS: u8 = 4;
const LEADER_SCORE: f64 = 0.6;

/// A competition with epochs of 20 s, whose validators have equal stake.
#[derive(Clone)]
struct Subnet {
    state: State,
    /// The elements of the task-seed chain by epoch, which all validators share.
    seeds: Arc<Vec<Digest>>,
    pending: Vec<Item>,
    /// The epochs that a round takes.
    pace: u64,
}

impl Subnet {
    fn new(rules: Rules, validators: u8, hold: u16, trials: u16) -> Self {
        Self::with_miners(MINERS, rules, validators, hold, trials)
    }

    fn with_miners(miners: u8, rules: Rules, validators: u8, hold: u16, trials: u16) -> Self {
        let chain = std::iter::successors(Some(Digest::new([1; 32])), |it| Some(seed::step(it)));
        let mut seeds: Vec<Digest> = chain.take(1_000).collect();
        seeds.reverse();
        let keys = (0_u32..).map(|number| *blake3::hash(&number.to_le_bytes()).as_bytes());
        let keys: Vec<_> =
            keys.filter(is_sound_key).take(2 * usize::from(miners + validators)).collect();
        let participant = |number: u8| {
            let is_validator = number >= miners;
            GenesisParticipant {
                hotkey: Hotkey::new(keys[2 * usize::from(number)]),
                coldkey: Coldkey::new(keys[2 * usize::from(number) + 1]),
                role: if is_validator { Role::Validator } else { Role::Miner },
                stake: Rao::new(u64::from(is_validator) * 100 * Rao::PER_UNIT),
                seed_tail: is_validator.then_some(seeds[0]),
            }
        };

        let mut hyperparameters = Hyperparameters::default();
        let extensions = &mut hyperparameters.extensions;
        extensions.rules = rules;
        extensions.committee.approval = rules >= Rules::V6;
        extensions.payout.insert(PayoutRules::LEADER).hold = hold;
        let table = extensions.competition.insert(Competition::DEFAULT);
        table.trials = trials;
        table.work = 1;
        table.time_limit_ms = 100;
        let manifest = Manifest {
            name: "estimates".into(),
            salt: [0; 16],
            genesis_time: GENESIS,
            epoch_ms: 20_000,
            phases: Phases::default(),
            task: TaskSpec::default(),
            hyperparameters,
            participants: (0..miners + validators).map(participant).collect(),
            accounts: Vec::new(),
            owner: None,
            parent: None,
            extensions: ganglion_types::manifest::ManifestExtensions::default(),
            registry: None,
        };
        let state = State::genesis(Arc::new(manifest)).unwrap();
        Self { state, seeds: Arc::new(seeds), pending: Vec::new(), pace: 1 }
    }

    fn with_leader(mut self) -> Self {
        self.submit(&[LEADER]);
        self.until_decided(LEADER, |_, _| LEADER_SCORE);
        self
    }

    /// Records a submission of each miner, all in one epoch.
    fn submit(&mut self, miners: &[Uid]) {
        for uid in miners {
            let miner = self.state.participant(*uid).unwrap();
            let commitment = Digest::new(*miner.hotkey.as_bytes());
            let submit = Operation::Submit { commitment, size: 1, pow_nonce: 0 };
            let op = RegistryOp {
                signer: *miner.hotkey.as_bytes(),
                nonce: miner.nonce,
                valid_until: self.state.next_epoch(),
                operation: submit,
            };
            self.pending.push(Item::unsigned(*self.state.subnet(), Body::RegistryOp(op)));
        }
        self.close(&mut |_, _| LEADER_SCORE);
    }

    /// Executes an epoch. `score` gives a validator's score for a contestant.
    fn close(&mut self, score: &mut impl FnMut(Uid, Uid) -> f64) {
        let subnet = *self.state.subnet();
        let epoch = self.state.next_epoch();
        let contestants = self.state.contestants();
        let has_round = !contestants.is_empty() && epoch.get().is_multiple_of(self.pace);
        let mut cut = std::mem::take(&mut self.pending);

        let validators = self.state.participants().filter(|(_, it)| has_round && it.is_member());
        for (validator, participant) in validators {
            let means = contestants.iter().map(|uid| (*uid, millionths(score(validator, *uid))));
            let scores = RoundScores { leaves: Digest::new([1; 32]), means: means.collect() };
            let sheet = scores.to_bytes();
            let signer = participant.hotkey;
            let seq = 2 * epoch.get();
            let reveal = WeightReveal {
                signer,
                mechid: 0,
                epoch,
                seq: seq + 1,
                committer: signer,
                entries: if self.state.has_heats() {
                    Vec::new()
                } else {
                    scores.weights(TaskSpec::default().score_power)
                },
                score_root: Sheet::root(&sheet),
                salt: Digest::ZERO,
                task_preimage: self.seeds[epoch.get() as usize],
                sheet,
            };
            let commitment = reveal.commitment(&subnet);
            let commit = WeightCommit { signer, mechid: 0, epoch, seq, commitment };
            cut.push(Item::unsigned(subnet, Body::WeightCommit(commit)));
            self.pending.push(Item::unsigned(subnet, Body::WeightReveal(reveal)));
        }

        let executed = execute(&self.state, GENESIS, &cut).unwrap();
        let head = *executed.roots.state_root.as_bytes();
        self.state = executed.into_state(CutId::new(head));
    }

    fn row(&self, uid: Uid) -> &Submission {
        &self.state.submissions()[&uid]
    }

    fn until_round(&mut self, uid: Uid, round: u16, mut score: impl FnMut(Uid, Uid) -> f64) {
        while self.row(uid).epochs < round && self.row(uid).status.is_pending() {
            self.close(&mut score);
        }
    }

    /// Returns the epochs that it took.
    fn until_decided(&mut self, uid: Uid, score: impl FnMut(Uid, Uid) -> f64) -> u64 {
        let before = self.state.epoch().get();
        self.until_round(uid, u16::MAX, score);
        self.state.epoch().get() - before
    }

    fn estimate(&self, uid: Uid) -> Estimate {
        estimates(&self.state, TrackState::default_of(&self.state)).remove(&uid).unwrap()
    }
}

/// Constant scores for the miners, by uid.
fn steady<const N: usize>(scores: [f64; N]) -> impl FnMut(Uid, Uid) -> f64 + Copy {
    move |_, uid| scores[usize::from(uid.get())]
}

/// Returns the estimate of `uid` after the first entry's third round, and the epochs it then took.
fn after_three_rounds(
    mut subnet: Subnet,
    miners: &[Uid],
    uid: Uid,
    score: impl FnMut(Uid, Uid) -> f64 + Copy,
) -> (Estimate, u64) {
    subnet.submit(miners);
    subnet.until_round(miners[0], 3, score);
    (subnet.estimate(uid), subnet.until_decided(uid, score))
}

fn led(hold: u16, trials: u16) -> Subnet {
    Subnet::new(Rules::V5, 4, hold, trials).with_leader()
}

#[test]
fn periods_are_times_in_words_with_epochs_second() {
    assert_eq!(Period::new(13, 24_000).to_string(), "about 5 minutes (13 epochs)");
    assert_eq!(Period::new(1, 400).to_string(), "about 1 second (1 epoch)");
    for (seconds, text) in [
        (60, "about 1 minute"),
        (88, "about 90 seconds"),
        (4_700, "about 80 minutes"),
        (86_400, "about 1 day"),
        (392_000, "about 4.5 days"),
    ] {
        assert_eq!(Period::new(seconds, 1_000).text, text);
    }
}

#[test]
fn a_clear_lead_is_told_its_earliest_verdict() {
    let (estimate, real) = after_three_rounds(led(1, 1), &[FIRST], FIRST, steady([0.6, 0.816]));
    assert_eq!(
        estimate.text,
        "Ahead by 36 %. Earliest verdict in about 4 minutes (13 epochs). Times are estimates."
    );
    assert_eq!((real, estimate.latest.unwrap().epochs), (13, 765));
}

#[test]
fn steady_scores_give_the_exact_epoch_of_any_verdict() {
    for rules in [Rules::V4, Rules::V5] {
        let subnet = Subnet::new(rules, 4, 16, 1).with_leader();
        for (score, outlook) in [(0.9, "ahead"), (0.63, "ahead"), (0.6, "close"), (0.3, "behind")] {
            let (estimate, real) =
                after_three_rounds(subnet.clone(), &[FIRST], FIRST, steady([0.6, score]));
            assert_eq!((estimate.outlook.name(), estimate.likely.epochs), (outlook, real));
        }
    }
}

#[test]
fn the_first_entry_and_a_clear_win_take_the_time_announced_at_submission() {
    for rules in [Rules::V2, Rules::V3, Rules::V4, Rules::V5] {
        let mut subnet = Subnet::new(rules, 4, 48, 1);
        subnet.submit(&[LEADER]);
        let estimate = subnet.estimate(LEADER);
        assert!(estimate.text.contains("If it works"), "{}", estimate.text);
        assert_eq!(estimate.likely.epochs, subnet.until_decided(LEADER, steady([0.6])));

        subnet.submit(&[FIRST]);
        let earliest = subnet.estimate(FIRST).earliest.epochs;
        let real = subnet.until_decided(FIRST, steady([0.6, 0.95]));
        let announced = TrialRules::in_force(&subnet.state).win_time().unwrap().clear.epochs;
        // The announced time includes the epoch of the record.
        assert_eq!((earliest, announced), (real, real + 1), "{rules:?}");
    }
}

#[test]
fn the_second_entry_waits_for_the_first_and_starts_again_if_that_wins() {
    for (first, reason) in [(0.8, "restarts this trial"), (0.6, "must wait")] {
        let score = steady([0.6, first, 0.99]);
        let (estimate, real) = after_three_rounds(led(16, 2), &[FIRST, SECOND], SECOND, score);
        assert!(estimate.text.contains(reason), "{}", estimate.text);
        assert_eq!(estimate.likely.epochs, real);
    }
}

#[test]
fn a_queued_entry_has_a_likely_start_beside_the_worst_case() {
    let score = steady([0.6, 0.3, 0.7]);
    let mut subnet = led(48, 1);
    subnet.submit(&[FIRST, SECOND]);
    subnet.until_round(FIRST, 3, score);
    let estimate = subnet.estimate(SECOND);
    assert!(estimate.text.contains("likely to begin in about 2 minutes (6 epochs), and at worst"));
    assert!(estimate.latest_start.unwrap().epochs > 768);
    assert_eq!(estimate.likely.epochs, subnet.until_decided(SECOND, score));
}

#[test]
fn an_unproven_score_keeps_a_lead_from_being_called_ahead() {
    let mut subnet = led(1, 1);
    subnet.submit(&[FIRST, SECOND]);
    // The first entry is better on average, but only through a few very good rounds.
    while subnet.row(FIRST).status.is_pending() {
        let own = if subnet.state.epoch().get().is_multiple_of(2) { 1.0 } else { 0.215 };
        subnet.close(&mut steady([0.6, own, 0.61]));
    }
    subnet.until_round(SECOND, 3, steady([0.6, 0.0, 0.61]));
    assert!(subnet.row(SECOND).unproven_score > 0);
    let estimate = subnet.estimate(SECOND);
    assert_eq!((estimate.outlook.name(), estimate.likely.epochs), ("close", 765));
}

#[test]
fn slow_rounds_lengthen_the_estimate() {
    let mut subnet = Subnet::new(Rules::V5, 4, 16, 1);
    subnet.pace = 3;
    let score = steady([0.6, 0.9]);
    let (estimate, real) = after_three_rounds(subnet.with_leader(), &[FIRST], FIRST, score);
    assert!(real == 39 && estimate.likely.epochs.abs_diff(real) <= 6, "{estimate:?} {real}");
}

#[test]
fn the_earliest_verdict_stays_a_lower_bound_after_an_outage() {
    let score = steady([0.6, 0.9, 0.3]);
    let mut subnet = led(48, 1);
    subnet.submit(&[FIRST, SECOND]);
    subnet.until_round(FIRST, 3, score);
    subnet.pace = u64::MAX;
    for _ in 0..60 {
        subnet.close(&mut { score });
    }

    subnet.pace = 1;
    let [first, second] = [FIRST, SECOND].map(|uid| subnet.estimate(uid).earliest.epochs);
    let real = subnet.until_decided(FIRST, score);
    assert!((real - 1..=real).contains(&first), "{first} for {real}");
    assert!(second <= real + subnet.until_decided(SECOND, score), "{second}");
}

#[test]
fn under_rules_3_a_narrow_win_takes_a_second_trial() {
    let mut subnet = Subnet::new(Rules::V3, 4, 48, 1).with_leader();
    // The leads are 23 % and 27 %.
    for (score, epochs) in [(0.74, 21), (0.76, 9)] {
        let (estimate, real) =
            after_three_rounds(subnet.clone(), &[FIRST], FIRST, steady([0.6, score]));
        assert_eq!((estimate.likely.epochs, real), (epochs, epochs));
    }

    // The estimate counts down from the record, through both trials.
    subnet.submit(&[FIRST]);
    let mut verdicts = Vec::new();
    while subnet.row(FIRST).status.is_pending() {
        verdicts.push(subnet.state.epoch().get() + subnet.estimate(FIRST).likely.epochs);
        subnet.close(&mut steady([0.6, 0.7]));
    }
    assert!(verdicts.iter().all(|at| *at == subnet.state.epoch().get()), "{verdicts:?}");
}

#[test]
fn under_rules_3_a_narrow_loss_ends_at_hold() {
    let mut subnet = Subnet::new(Rules::V3, 4, 48, 1).with_leader();
    let close = |subnet: &mut Subnet| {
        let own = if subnet.state.epoch().get().is_multiple_of(2) { 0.7 } else { 0.5 };
        subnet.close(&mut steady([0.6, own]));
    };
    subnet.submit(&[FIRST]);
    while subnet.row(FIRST).epochs < 20 {
        close(&mut subnet);
    }
    let verdict = subnet.state.epoch().get() + subnet.estimate(FIRST).likely.epochs;
    while subnet.row(FIRST).status.is_pending() {
        close(&mut subnet);
    }
    assert_eq!(subnet.row(FIRST).status, SubmissionStatus::Lost);
    assert_eq!(verdict, subnet.state.epoch().get());
}

#[test]
fn one_validator_on_which_the_entry_fails_does_not_mislead() {
    let score = |validator: Uid, uid: Uid| match uid {
        LEADER => 0.6,
        _ if validator.get() == u16::from(MINERS) => 0.0,
        _ => 0.8,
    };
    let (estimate, real) = after_three_rounds(led(16, 1), &[FIRST], FIRST, score);
    assert_eq!((estimate.outlook.name(), estimate.likely.epochs), ("ahead", real));
}

#[test]
fn a_gain_below_the_margin_or_lost_in_noise_has_no_time() {
    let rules = TrialRules::in_force(&Subnet::new(Rules::V5, 1, 48, 1).state);
    let time = |gain, noise| rules.time_to_win(Duel { leader_score: 0.6, gain, noise });
    assert_eq!(time(0.2, 0.05), rules.win_time().map(|time| time.clear));
    assert_eq!([time(0.005, 0.0), time(0.012, 0.2), time(f64::NAN, f64::NAN)], [None, None, None]);
}

/// Draws from a normal distribution, as the sum of twelve uniform numbers.
fn normal(seed: &mut u64) -> f64 {
    let mut uniform = || {
        *seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (*seed >> 11) as f64 / (1_u64 << 53) as f64
    };
    (0..12).map(|_| uniform()).sum::<f64>() - 6.0
}

/// Simulates seeded duels for each gain and noise, over several holds and committees. Returns the
/// share of each kind of estimate that was within a factor of two, among the duels that were won.
fn study(duels: &[(f64, f64)], seeds: u64) -> BTreeMap<&'static str, f64> {
    let mut hits = BTreeMap::new();
    let mut won = 0;
    let mut played = 0;
    for (validators, hold) in [1, 4, 10].into_iter().flat_map(|it| [(it, 3), (it, 16), (it, 48)]) {
        let arena = Subnet::new(Rules::V5, validators, hold, 1).with_leader();
        let rules = TrialRules::in_force(&arena.state);
        for &(gain, noise) in (0..seeds).flat_map(|_| duels) {
            played += 1;
            let mut seed = played;
            let mut score = |_, uid| {
                let mean = LEADER_SCORE + if uid == FIRST { gain } else { 0.0 };
                mean + normal(&mut seed) * noise / 2_f64.sqrt()
            };

            let mut subnet = arena.clone();
            let plan = rules.time_to_win(Duel { leader_score: LEADER_SCORE, gain, noise });
            let mut said = vec![("planned", subnet.state.epoch().get(), plan)];
            subnet.submit(&[FIRST]);
            for (name, round) in [("queued", 0), ("round 3", 3), ("round 8", 8)] {
                subnet.until_round(FIRST, round, &mut score);
                let is_pending = subnet.row(FIRST).status.is_pending();
                let likely = is_pending.then(|| subnet.estimate(FIRST).likely);
                said.push((name, subnet.state.epoch().get(), likely));
            }
            subnet.until_decided(FIRST, &mut score);

            if subnet.row(FIRST).status == SubmissionStatus::Leading {
                won += 1;
                for (name, at, period) in said {
                    let real = subnet.state.epoch().get() - at;
                    let is_hit =
                        period.is_some_and(|it| it.epochs <= 2 * real && real <= 2 * it.epochs);
                    *hits.entry(name).or_insert(0) += u32::from(is_hit);
                }
            }
        }
    }
    let shares = hits.into_iter().map(|(name, hits)| (name, f64::from(hits) / f64::from(won)));
    let shares = shares.collect();
    eprintln!("{won} of {played} duels were won; within a factor of two: {shares:.3?}");
    shares
}

#[test]
fn a_clear_win_is_estimated_within_a_factor_of_two() {
    // Each gain is at least one and a half times the noise of a round.
    let duels = [(0.05, 0.01), (0.05, 0.03), (0.1, 0.03), (0.1, 0.06), (0.2, 0.06), (0.2, 0.12)];
    let shares = study(&duels, 4);
    assert!(shares.len() == 4 && shares.values().all(|share| *share >= 0.9), "{shares:?}");
}

#[test]
fn a_narrow_win_is_planned_within_a_factor_of_two() {
    let shares = study(&[(0.015, 0.01), (0.02, 0.03), (0.04, 0.06)], 2);
    assert!(shares["planned"] >= 0.8, "{shares:?}");
}
