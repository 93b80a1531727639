use std::sync::Arc;

use ganglion_api::condition::MissingValidator;
use ganglion_consensus::ledger::RoundScores;
use ganglion_types::extensions::Rules;
use ganglion_types::weights::score_root;
use ganglion_types::{
    Competition, Digest, Manifest, Operation, PayoutRules, RegistryOp, TrackFlags, TrackId,
    WeightReveal,
};

use super::by_track::TrackScorers;
use super::*;
use crate::fixture::{add_tracks, close, genesis, hotkey, key};

const MINER: u8 = 3;

/// Validators 1 and 2, with 50 and 40 units of stake, and a miner.
struct Subnet {
    state: State,
    tracker: ScoringTracker,
}

impl Subnet {
    fn new(change: impl FnOnce(&mut Manifest)) -> Self {
        let mut manifest = Manifest::clone(genesis(true).manifest());
        change(&mut manifest);
        let state = State::genesis(Arc::new(manifest)).unwrap();
        Self { tracker: ScoringTracker::new(&state), state }
    }

    /// Runs epochs in which `scorers` reveal new scores, and the others repeat old weights.
    fn run(&mut self, epochs: u64, scorers: &[u8]) {
        let items = [1, 2].map(|number| self.reveal(number, scorers.contains(&number)));
        for _ in 0..epochs {
            self.state = State::clone(&close(&self.state, Vec::new()).state);
            self.tracker.record(&self.state, &items);
        }
    }

    fn reveal(&self, number: u8, is_new: bool) -> Item {
        // With heats, new scores come without weights.
        let has_sheet = is_new && self.state.has_heats();
        let scores = RoundScores { leaves: Digest::ZERO, means: [(Uid::new(2), 1)].into() };
        let reveal = WeightReveal {
            signer: hotkey(number),
            mechid: 0,
            epoch: self.state.epoch(),
            seq: 1,
            committer: hotkey(number),
            entries: if has_sheet { Vec::new() } else { vec![(2, u16::MAX)] },
            score_root: if is_new { Digest::new([1; 32]) } else { score_root(Vec::new()) },
            salt: Digest::ZERO,
            task_preimage: Digest::ZERO,
            sheet: if has_sheet { scores.to_bytes() } else { Vec::new() },
        };
        Item::sign(*self.state.subnet(), Body::WeightReveal(reveal), &key(number))
    }

    fn notice(&self, me: u8, presence: Option<&Presence>) -> Option<(Level, String)> {
        notice(&self.state, &hotkey(me), &self.tracker.scoring(&self.state)?, presence)
    }
}

#[test]
fn exactly_half_of_the_stake_is_a_warning_with_any_payout_and_without_presence() {
    for payout in [None, Some(PayoutRules::LEADER)] {
        let mut subnet = Subnet::new(|manifest| {
            manifest.hyperparameters.extensions.payout = payout;
            manifest.participants[1].stake = manifest.participants[0].stake;
        });
        subnet.run(2, &[1, 2]);
        subnet.run(5, &[1]);
        assert_eq!(subnet.notice(MINER, None), None);

        subnet.run(1, &[1]);
        let (level, text) = subnet.notice(MINER, None).unwrap();
        assert!(level == Level::Warning && text.contains("50 %"), "{text}");
        assert!(text.contains("uid 1") && !text.contains("uid 0"), "{text}");

        subnet.run(1, &[2]);
        assert_eq!(subnet.notice(MINER, None), None);
    }
}

#[test]
fn a_minority_is_warned_itself_and_named_to_others_while_it_is_online() {
    let mut subnet = Subnet::new(|manifest| manifest.hyperparameters.activity_cutoff = 3);
    subnet.run(4, &[1]);
    let (level, text) = subnet.notice(2, None).unwrap();
    assert!(level == Level::Warning && text.contains("This validator"), "{text}");

    let online = Presence::new(90, Vec::new());
    assert_eq!(subnet.notice(1, Some(&online)).unwrap().0, Level::Info);
    let offline = Presence::new(90, vec![MissingValidator::new(String::new(), 1, 40)]);
    assert_eq!(subnet.notice(1, Some(&offline)), None);
}

#[test]
fn a_restart_assumes_no_scores_and_hides_no_outage() {
    let mut subnet = Subnet::new(|_| ());
    let restarted = |state: &State| ScoringTracker::new(state).scoring(state).unwrap();
    let fresh = restarted(&subnet.state);
    assert!(fresh.scoring_uids.is_empty() && fresh.stopped_uids.is_empty());

    subnet.run(7, &[]);
    assert_eq!(restarted(&subnet.state).stopped_uids, [0, 1]);
}

#[test]
fn nobody_has_stopped_without_miners_or_within_the_pace_that_the_subnet_sets() {
    let changes: [fn(&mut Manifest); 3] = [
        |manifest| manifest.participants.truncate(2),
        |manifest| manifest.hyperparameters.weights_rate_limit = 8,
        |manifest| manifest.hyperparameters.extensions.external_weights = true,
    ];
    for change in changes {
        let mut subnet = Subnet::new(change);
        subnet.run(10, &[]);
        subnet.tracker = ScoringTracker::new(&subnet.state);
        assert_eq!(subnet.notice(1, None), None);
    }
}

#[test]
fn a_validator_has_not_stopped_while_it_defers_its_scores() {
    let mut subnet = Subnet::new(|_| ());
    subnet.run(7, &[]);
    subnet.tracker.defer(&subnet.state, &hotkey(1));
    subnet.run(5, &[]);
    let scoring = subnet.tracker.scoring(&subnet.state).unwrap();
    assert!(scoring.scoring_uids.is_empty());
    assert_eq!(scoring.stopped_uids, [1]);

    subnet.run(1, &[]);
    assert_eq!(subnet.tracker.scoring(&subnet.state).unwrap().stopped_uids, [0, 1]);
}

fn submission(state: &State, miner: u8) -> Item {
    let commitment = Digest::new([miner; 32]);
    let op = RegistryOp {
        signer: *hotkey(miner).as_bytes(),
        nonce: 0,
        valid_until: state.next_epoch(),
        operation: Operation::Submit { commitment, size: 1, pow_nonce: 0 },
    };
    Item::sign(*state.subnet(), Body::RegistryOp(op), &key(miner))
}

/// A competition in which both validators have just scored `contestants` entries.
fn contest(contestants: u8, version: Rules) -> Subnet {
    let miners = MINER..MINER + contestants;
    let mut subnet = Subnet::new(|manifest| {
        let mut miner = manifest.participants.pop().unwrap();
        for number in miners.clone() {
            miner.hotkey = hotkey(number);
            manifest.participants.push(miner.clone());
        }
        let rules = &mut manifest.hyperparameters;
        rules.commit_reveal_weights_enabled = true;
        rules.extensions.rules = version;
        rules.extensions.committee.approval = version >= Rules::V6;
        rules.extensions.payout = Some(PayoutRules::LEADER);
        let competition = rules.extensions.competition.insert(Competition::DEFAULT);
        competition.work = 1;
        competition.trials = 4;
        competition.time_limit_ms = 500;
    });
    subnet.run(10, &[]);
    assert!(subnet.tracker.scoring(&subnet.state).is_none());

    let entries = miners.map(|miner| submission(&subnet.state, miner)).collect();
    subnet.state = State::clone(&close(&subnet.state, entries).state);
    subnet.run(10, &[1, 2]);
    assert_eq!(subnet.state.contestants().len(), usize::from(contestants));
    subnet
}

#[test]
fn a_round_that_began_with_a_crowd_keeps_its_time_after_a_cut() {
    let mut subnet = Subnet { tracker: contest(4, Rules::V6).tracker, ..contest(1, Rules::V6) };
    subnet.run(9, &[]);
    assert_eq!(subnet.notice(MINER, None), None);
    subnet.run(1, &[]);
    assert_eq!(subnet.notice(MINER, None).unwrap().0, Level::Warning);
}

#[test]
fn a_competition_allows_two_epochs_for_each_contestant_and_needs_none_without_entries() {
    for (contestants, limit) in [(1, 6), (4, 10)] {
        let mut subnet = contest(contestants, Rules::V1);
        subnet.run(limit - 1, &[]);
        assert_eq!(subnet.notice(MINER, None), None);
        subnet.run(1, &[]);
        assert_eq!(subnet.notice(MINER, None).unwrap().0, Level::Warning);
    }
}

/// Runs epochs in which both validators score, but `skipper` leaves out track b.
fn skip_track(subnet: &mut Subnet, scorers: &mut TrackScorers, epochs: u64, skipper: Option<u8>) {
    let flags = TrackFlags { unscored: [TrackId(1)].into(), ..TrackFlags::default() };
    for _ in 0..epochs {
        subnet.run(1, &[1, 2]);
        let items = [1, 2].map(|number| {
            let mut body = subnet.reveal(number, true).body().clone();
            if let Body::WeightReveal(reveal) = &mut body
                && skipper == Some(number)
            {
                reveal.seq |= flags.to_bits(subnet.state.tracks());
            }
            Item::sign(*subnet.state.subnet(), body, &key(number))
        });
        scorers.record(&subnet.state, &items);
    }
}

#[test]
fn a_skipped_track_warns_the_skipper_and_from_half_of_the_stake_everyone() {
    let mut subnet = Subnet::new(add_tracks);
    let mut scorers = TrackScorers::default();
    let mut notices = |epochs, skipper| {
        skip_track(&mut subnet, &mut scorers, epochs, skipper);
        let overall = subnet.tracker.scoring(&subnet.state).unwrap();
        [2, MINER].map(|me| scorers.notice(&subnet.state, &hotkey(me), &overall))
    };
    assert_eq!(notices(6, Some(2)), [None, None]);

    let [own, other] = notices(1, Some(2)).map(Option::unwrap);
    assert_eq!((own.0, other.0), (Level::Warning, Level::Info));
    assert!(own.1.starts_with("Track b ") && own.1.contains("loses dividends"), "{own:?}");
    assert!(other.1.contains("uid 1") && !other.1.contains("Track a"), "{other:?}");

    assert_eq!(notices(6, Some(1)).map(|notice| notice.unwrap().0), [Level::Warning; 2]);
    assert_eq!(notices(1, None), [None, None]);
}
