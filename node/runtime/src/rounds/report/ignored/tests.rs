//! Runs rounds on a real ledger, in which the best of two miners treats validators differently.

use std::sync::LazyLock;

use ganglion_api::condition::Scoring;
use ganglion_api::types::Amount;
use ganglion_subnet::{MinerScore, RoundEvent};
use ganglion_types::seed::Chain;
use ganglion_types::{Body, Digest, GenesisParticipant, Item, Manifest, Rao, Weights};

use super::*;
use crate::driver::clock::Clock;
use crate::fixture::{close, hotkey, key, staked};
use crate::rounds::report::events;
use crate::status::condition::Condition;
use crate::status::view::RECENT;

/// The miners' keys. Their uids are 4 and 5, after those of the four validators.
const MINERS: [u8; 2] = [5, 6];
const SCORES: [f64; 2] = [0.9, 0.3];

/// The validators' seed chains, which take long to compute.
static CHAINS: LazyLock<[Chain; 4]> =
    LazyLock::new(|| [1, 2, 3, 4].map(|number| Chain::new(&Digest::new([number; 32]))));

/// What a validator gets from a miner.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Gets {
    Answers,
    EmptyAnswers,
    Nothing(Absence),
}

const OFFLINE: Gets = Gets::Nothing(Absence::NoCommit);
const OMITTED: Gets = Gets::Nothing(Absence::NotAnswered);
const ALL: [Gets; 2] = [Gets::Answers; 2];

/// The node of the first validator, and the moving averages of it and of the three others.
struct Subnet {
    view: View,
    own: [f64; 2],
    others: [f64; 2],
    do_others_score: bool,
}

impl Subnet {
    fn new() -> Self {
        let mut manifest = Manifest::clone(staked(&[100; 4]).manifest());
        manifest.hyperparameters.commit_reveal_weights_enabled = false;
        let coldkey = manifest.participants[0].coldkey;
        manifest.participants.extend(MINERS.map(|number| GenesisParticipant {
            hotkey: hotkey(number),
            coldkey,
            role: Role::Miner,
            stake: Rao::ZERO,
            seed_tail: None,
        }));

        let view = View::new(hotkey(1), State::genesis(Arc::new(manifest)).unwrap());
        let mut subnet = Self { view, own: SCORES, others: SCORES, do_others_score: true };
        assert_eq!(subnet.play(RECENT, ALL, ALL), [false; RECENT]);
        subnet
    }

    fn notice(&self) -> Option<String> {
        let mut notices = self.view.notices().list().into_iter();
        notices.find(|notice| notice.code == IGNORED).map(|notice| notice.text)
    }

    /// Runs rounds, and returns for each whether the notice is set after it.
    fn play(&mut self, rounds: usize, own: [Gets; 2], others: [Gets; 2]) -> Vec<bool> {
        let round = |_| {
            self.report_round(own);
            self.own = averaged(self.own, own);
            if self.do_others_score {
                self.others = averaged(self.others, others);
            }
            self.certify();
            self.notice().is_some()
        };
        (0..rounds).map(round).collect()
    }

    /// Reports a round as the participant and the scoring job do.
    fn report_round(&self, gets: [Gets; 2]) {
        let state = self.view.state();
        let mut round = Round::new(&state, Some(Role::Validator));
        round.made(2);
        self.view.rounds().open(round);

        for ((miner, gets), score) in MINERS.map(hotkey).into_iter().zip(gets).zip(SCORES) {
            if let Gets::Nothing(absence) = gets {
                let event = RoundEvent::Absent(vec![(miner, absence)]);
                events::on_event(&self.view, Clock::start(), event);
            }
            let (tasks, score) = if gets == Gets::Answers { (2, score * 1e6) } else { (0, 0.0) };
            self.view.rounds().update(state.next_epoch(), |it| it.miner_answered(&miner, tasks));
            let score = MinerScore { hotkey: miner, tasks: 2, score: score as i64, average: 0 };
            events::on_scores(&self.view, &[score]);
        }
    }

    fn certify(&self) {
        let state = self.view.state();
        let epoch = state.next_epoch();
        let weights = |number: u8| {
            let averages = if number == 1 { self.own } else { self.others };
            let best = averages[0].max(averages[1]);
            let values = averages.map(|average| ((average / best).powi(2) * 65_535.0) as u16);
            let weights = Weights {
                signer: hotkey(number),
                mechid: 0,
                epoch,
                seq: epoch.get(),
                entries: (4..).zip(values).filter(|(_, value)| *value > 0).collect(),
                task_preimage: CHAINS[usize::from(number) - 1].element(epoch.get()).unwrap(),
            };
            Item::sign(*state.subnet(), Body::Weights(weights), &key(number))
        };
        let commit = close(&state, (1..=4).map(weights).collect());

        let scoring = Scoring {
            total_rao: Amount(4),
            scoring_rao: Amount(if self.do_others_score { 4 } else { 1 }),
            ..Scoring::default()
        };
        self.view.set_condition(Condition { scoring: Some(scoring), ..Condition::default() });
        self.view.update(|now| {
            let result = Arc::new(commit.result);
            now.recent.insert(epoch, (Arc::clone(&commit.state), Arc::clone(&result)));
            if now.recent.len() > RECENT {
                now.recent.pop_first();
            }
            now.state = commit.state;
            now.result = Some(result);
        });
        events::finish(&self.view, epoch, || 1);
    }
}

fn averaged(averages: [f64; 2], gets: [Gets; 2]) -> [f64; 2] {
    let score = |miner: usize| if gets[miner] == Gets::Answers { SCORES[miner] } else { 0.0 };
    [0, 1].map(|miner| 0.9 * averages[miner] + 0.1 * score(miner))
}

/// The best miner gives this, and the other one answers.
const fn best(gets: Gets) -> [Gets; 2] {
    [gets, Gets::Answers]
}

#[test]
fn a_paid_miner_that_answers_only_the_others_is_named_until_it_answers_again() {
    for gets in [OMITTED, Gets::EmptyAnswers, Gets::Nothing(Absence::NotFetched), OFFLINE] {
        let mut subnet = Subnet::new();
        let shown = subnet.play(30, best(gets), ALL);
        assert!(shown.is_sorted() && !shown[2] && shown[8], "{gets:?}: {shown:?}");
        let text = subnet.notice().unwrap();
        // The miner had 90 %, and has lost this validator's part of that.
        assert!(text.starts_with("Miners with 87.2 % of the miners' pay answer other"), "{text}");
        assert!(text.contains("this one: uid 4 (87.2 %). It scores"), "{text}");

        // One round with answers does not make it flap.
        assert_eq!(subnet.play(1, ALL, ALL), [true]);
        assert_eq!(subnet.play(2, best(gets), ALL), [true; 2]);
        assert_eq!(subnet.play(4, ALL, ALL), [true, true, true, false]);
    }
}

#[test]
fn occasional_missing_answers_raise_no_notice() {
    let mut subnet = Subnet::new();
    for _ in 0..10 {
        assert_eq!(subnet.play(1, best(OMITTED), ALL), [false]);
        assert_eq!(subnet.play(2, ALL, ALL), [false; 2]);
    }
}

#[test]
fn a_miner_that_answers_nobody_raises_no_notice_while_its_pay_decays() {
    for gets in [OFFLINE, Gets::EmptyAnswers] {
        assert_eq!(Subnet::new().play(40, best(gets), best(gets)), [false; 40]);

        let mut newcomer = Subnet::new();
        newcomer.own = [0.0; 2];
        assert_eq!(newcomer.play(40, best(gets), best(gets)), [false; 40]);

        // The others' old weights keep paying it in full.
        let mut stale = Subnet::new();
        stale.do_others_score = false;
        assert_eq!(stale.play(40, best(gets), best(gets)), [false; 40]);
    }
}

#[test]
fn an_unpaid_miner_raises_no_notice() {
    let mut subnet = Subnet::new();
    subnet.others[0] = 0.0;
    assert_eq!(subnet.play(12, best(OMITTED), best(Gets::EmptyAnswers)), [false; 12]);
}

#[test]
fn a_validator_that_has_named_its_own_lag_does_not_blame_miners() {
    let mut subnet = Subnet::new();
    subnet.view.notices().set(LAGGING, Level::Warning, "This node lags.".into());
    assert_eq!(subnet.play(12, best(OMITTED), ALL), [false; 12]);

    subnet.view.notices().clear(LAGGING);
    assert_eq!(subnet.play(4, best(OMITTED), ALL), [false, false, false, true]);
}

#[test]
fn if_no_miner_answers_the_notice_waits_for_longer_than_a_silent_subnet_scores() {
    let empty = [Gets::EmptyAnswers; 2];
    let mut ignored = Subnet::new();
    assert_eq!(ignored.play(16, empty, ALL), [false; 16]);
    assert!(ignored.play(4, empty, ALL)[3]);
    assert!(ignored.notice().unwrap().contains("uid 4 (90.0 %), uid 5 (10.0 %)."));

    let mut silent = Subnet::new();
    assert_eq!(silent.play(16, empty, empty), [false; 16]);
    silent.do_others_score = false;
    assert_eq!(silent.play(16, empty, empty), [false; 16]);
}
