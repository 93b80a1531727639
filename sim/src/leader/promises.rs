//! Scripted trials, one for each promise of rules 4 and 5 (`docs/spec/competitions.md`, "Trials").
//!
//! The fault simulator's runs are shorter than a close trial, so these find its injected bugs.

mod rules_5;

use ganglion_consensus::ledger::SubmissionStatus::{self, Leading, Lost};
use ganglion_types::extensions::Rules;
use ganglion_types::{Competition, Extensions, PayoutRules, Track, Uid};

use super::scores::Means;
use super::subnet::Subnet;

/// Three validators of equal stake come first.
const LEADER: Uid = Uid::new(3);
const FIRST: Uid = Uid::new(4);
const SECOND: Uid = Uid::new(5);

type Checked = Result<(), String>;
type Promise = fn(Contest) -> Checked;

const PROMISES: [Promise; 9] = [
    a_leader_survives_failed_rounds,
    a_run_without_crashes_does_not_win,
    one_of_three_has_no_veto,
    a_perfect_entry_wins,
    a_copy_waits_for_its_original,
    a_copy_must_beat_an_unproven_original,
    a_low_score_does_not_win,
    a_lead_within_the_margin_does_not_win,
    a_later_entry_does_not_shorten_a_trial,
];

const PROMISES_OF_RULES_5: [Promise; 12] = [
    rules_5::a_leader_survives_15_failed_rounds,
    a_run_without_crashes_does_not_win,
    one_of_three_has_no_veto,
    a_perfect_entry_wins,
    a_copy_waits_for_its_original,
    a_copy_must_beat_an_unproven_original,
    a_low_score_does_not_win,
    a_later_entry_does_not_shorten_a_trial,
    rules_5::a_failing_leader_falls_no_later,
    rules_5::copies_and_withheld_entries_lose_soon,
    rules_5::a_lower_score_never_helps,
    rules_5::an_idle_validator_is_unpaid_only_while_entries_wait,
];

/// Checks the promise and the `hold` that `seed` selects. Seeds below 27 cover all.
///
/// # Errors
/// Describes the wrong verdict.
pub fn check(seed: u64) -> Checked {
    check_one(&PROMISES, Rules::V4, seed)
}

/// Like [`check`], under rules 5. Seeds below 36 cover all, and later ones draw other duels.
///
/// # Errors
/// Describes the wrong verdict.
pub fn check_rules_5(seed: u64) -> Checked {
    check_one(&PROMISES_OF_RULES_5, Rules::V5, seed)
}

fn check_one(promises: &[Promise], rules: Rules, seed: u64) -> Checked {
    let hold = [48, 8, 100][seed as usize / promises.len() % 3];
    promises[seed as usize % promises.len()](Contest::new(rules, hold, seed)?)
}

fn a_leader_survives_failed_rounds(mut contest: Contest) -> Checked {
    let failures = (contest.hold / 5).max(17);
    contest.run(&[FIRST], |round| [if round < failures { 0 } else { 500 }, 500, 0])?;
    contest.expect(FIRST, Lost)?;

    // With a record score, the challenger could win early.
    contest.run(&[FIRST], |round| [if round < 11 { 0 } else { 600 }, 600, 0])?;
    contest.expect(FIRST, Lost)
}

fn a_run_without_crashes_does_not_win(mut contest: Contest) -> Checked {
    contest.run(&[FIRST], |round| [500, if round % 50 == 49 { 0 } else { 510 }, 0])?;
    contest.expect(FIRST, Lost)?;

    contest.run(&[FIRST], |round| [if round % 30 == 29 { 1_000 } else { 100 }, 130, 0])?;
    contest.expect(FIRST, Lost)
}

fn one_of_three_has_no_veto(mut contest: Contest) -> Checked {
    contest.favourite = Some(LEADER);
    contest.run(&[FIRST], |_| [500, 900, 0])?;
    contest.expect(FIRST, Leading)
}

fn a_perfect_entry_wins(mut contest: Contest) -> Checked {
    contest.run(&[FIRST], |_| [992, 1_000, 0])?;
    contest.expect(FIRST, Leading)
}

fn a_copy_waits_for_its_original(mut contest: Contest) -> Checked {
    contest.run(&[FIRST, SECOND], |round| [500, [900, 300][round % 2], 600])?;
    contest.expect(FIRST, Leading)?;
    contest.expect(SECOND, Lost)
}

/// A mean of 0.55, with too much noise to be proven or refuted against 0.5.
const fn unproven(round: usize) -> u64 {
    [950, 150][round % 2]
}

fn a_copy_must_beat_an_unproven_original(mut contest: Contest) -> Checked {
    contest.run(&[FIRST, SECOND], |round| [500, unproven(round), 550])?;
    contest.expect(SECOND, Lost)?;

    contest.run(&[FIRST], |_| [500, 550, 0])?;
    contest.expect(FIRST, Leading)
}

fn a_low_score_does_not_win(mut contest: Contest) -> Checked {
    contest.run(&[FIRST], |_| [10, 99, 0])?;
    contest.expect(FIRST, Lost)?;

    // By submitting again, the leader vacates the lead.
    contest.run(&[LEADER], |_| [99, 0, 0])?;
    contest.expect(LEADER, Lost)?;
    contest.run(&[FIRST], |_| [0, 100, 0])?;
    contest.expect(FIRST, Leading)
}

/// The lead is exactly the margin after every second round, and above it after the others.
fn a_lead_within_the_margin_does_not_win(mut contest: Contest) -> Checked {
    contest.run(&[FIRST], |round| [500, [510, 500][round % 2], 0])?;
    contest.expect(FIRST, Lost)
}

fn a_later_entry_does_not_shorten_a_trial(mut contest: Contest) -> Checked {
    contest.run(&[FIRST], |round| [500, unproven(round), 0])?;
    let alone = contest.subnet.state.submissions()[&FIRST].epochs;

    contest.run(&[FIRST, SECOND], |round| [500, unproven(round), 900])?;
    let followed = contest.subnet.state.submissions()[&FIRST].epochs;
    if alone != followed {
        return Err(format!("a later entry changed a trial from {alone} to {followed} epochs"));
    }
    contest.expect(SECOND, Leading)
}

/// A competition with a `least_score` of 0.1, whose leader has won with 0.5.
#[derive(Clone)]
struct Contest {
    seed: u64,
    subnet: Subnet,
    hold: usize,
    /// The only entry that the first validator scores, if it is hostile.
    favourite: Option<Uid>,
}

impl Contest {
    fn new(rules: Rules, hold: u16, seed: u64) -> Result<Self, String> {
        let mut extensions = Extensions { rules, ..Extensions::default() };
        extensions.payout.insert(PayoutRules::LEADER).hold = hold;
        extensions.competition.insert(Competition::DEFAULT).work = 1;
        let name = "only".into();
        let track = Track { name, share: 1_000_000, least_score: 100_000, ..Track::default() };

        let subnet = Subnet::with_tracks(&[100; 3], 3, extensions, vec![track])?;
        let mut contest = Self { seed, subnet, hold: hold.into(), favourite: None };
        contest.run(&[LEADER], |_| [500, 0, 0])?;
        contest.expect(LEADER, Leading)?;
        Ok(contest)
    }

    /// Submits entries and waits for their verdicts. `scores` has the three miners' scores by round,
    /// in thousandths.
    fn run(&mut self, entries: &[Uid], scores: impl Fn(usize) -> [u64; 3]) -> Checked {
        entries.iter().for_each(|uid| self.subnet.submit(*uid, 0));
        self.subnet.evaluate(&[])?;
        while !self.subnet.state.contestants().contains(&entries[0]) {
            self.subnet.evaluate(&[])?;
        }

        for round in 0..entries.len() * usize::from(self.subnet.state.longest_trial() + 1) {
            self.epoch(scores(round))?;
            if self.subnet.state.queue().is_empty() {
                return Ok(());
            }
        }
        Err("a trial outlasts the longest trial".into())
    }

    fn epoch(&mut self, scores: [u64; 3]) -> Checked {
        let scores = scores.map(|score| 1_000 * score);
        let honest: Means = [LEADER, FIRST, SECOND].into_iter().zip(scores).collect();
        let mut means = vec![honest; 3];
        if let Some(favourite) = self.favourite {
            means[0].retain(|uid, _| *uid == favourite);
        }
        self.subnet.evaluate(&means)
    }

    /// Returns whether one challenger would win, and the epochs of its trial.
    fn duel(&self, scores: impl Fn(usize) -> [u64; 3]) -> Result<(bool, u16), String> {
        let mut contest = self.clone();
        contest.run(&[FIRST], scores)?;
        let row = &contest.subnet.state.submissions()[&FIRST];
        Ok((row.status == Leading, row.epochs))
    }

    fn expect(&self, uid: Uid, expected: SubmissionStatus) -> Checked {
        let row = &self.subnet.state.submissions()[&uid];
        if row.status == expected {
            return Ok(());
        }
        Err(format!("uid {uid} is {:?} after {} epochs, not {expected:?}", row.status, row.epochs))
    }
}
