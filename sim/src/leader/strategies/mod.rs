//! Searches for a trick that wins a competition (`docs/TESTING.md`, "Leader rule").
//!
//! Entries with seeded strategies meet the production scheduler and ledger. Only the clock and the
//! sandbox are modelled. The checks are the invariants of `docs/spec/competitions.md`.

mod entries;
mod validator;

use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::internal::{longest_trial, winning_submission};
use ganglion_consensus::ledger::{State, SubmissionStatus};
use ganglion_types::internal::Rules;
use ganglion_types::{Competition, Extensions, Operation, PayoutRules, Uid};

use self::entries::{Entry, Tasks};
use self::validator::Validator;
use super::subnet::Subnet;
use crate::random::Random;

/// Hotkeys with a strategy. Two more are honest.
const TRICKSTERS: u16 = 4;

/// One seeded competition.
struct Run {
    subnet: Subnet,
    validators: Vec<Validator>,
    tasks: Tasks,
    entries: BTreeMap<Uid, Entry>,
    /// The first byte of the last commitment, and of each one that has led.
    content: u8,
    winners: BTreeSet<u8>,
    random: Random,
}

/// Runs the competition of `seed`: a leader, a queue of tricksters with its model, and behind them
/// an honest entry that is better.
///
/// # Errors
/// Describes the first invariant that is broken.
pub fn check(seed: u64) -> Result<(), String> {
    let mut run = Run::new(seed)?;
    let uids: Vec<Uid> = run.entries.keys().copied().collect();
    let [leader, ref tricksters @ .., better] = uids[..] else { unreachable!() };
    run.submit(leader);
    run.until_lead(leader, &[])?;
    if run.random.permille(500) {
        run.entries.insert(leader, Entry::trickster(&mut run.random));
    }
    tricksters.iter().for_each(|uid| run.submit(*uid));
    run.epoch()?;
    run.submit(better);
    run.until_lead(better, &uids[..uids.len() - 1])
}

impl Run {
    fn new(seed: u64) -> Result<Self, String> {
        let mut random = Random::new(seed);
        let mut payout = PayoutRules::LEADER;
        payout.hold = [4, 8, 16, 48][random.index(4)];
        let mut competition = Competition::DEFAULT;
        competition.work = 1;
        competition.fetch_epochs = 1;
        competition.trials = random.between(1, 3) as u16;
        let mut extensions = Extensions::default();
        extensions.rules = if seed % 4 == 3 { Rules::V2 } else { Rules::V3 };
        extensions.payout = Some(payout);
        extensions.competition = Some(competition);
        let count = [1, 2, 4][random.index(3)];
        let mut entries = vec![Entry::honest(500_000)];
        entries.extend((0..TRICKSTERS).map(|_| Entry::trickster(&mut random)));
        entries.push(Entry::honest([550_000, 900_000][random.index(2)]));
        Ok(Self {
            subnet: Subnet::with_stakes(&vec![100; count], entries.len(), extensions)?,
            validators: (0..count).map(|_| Validator::new(&mut random)).collect(),
            // The older ledger gives no first leader a tie at zero, and misjudges sparse scores.
            tasks: Tasks { has_zeros: extensions.rules >= Rules::V3 && random.permille(500) },
            entries: (count as u16..).map(Uid::new).zip(entries).collect(),
            content: 0,
            winners: BTreeSet::new(),
            random,
        })
    }

    fn submit(&mut self, uid: Uid) {
        self.content = self.content.wrapping_add(1);
        self.subnet.submit(uid, self.content);
    }

    /// Runs epochs until the honest entry `uid` leads. Meanwhile `others` may submit again or leave.
    fn until_lead(&mut self, uid: Uid, others: &[Uid]) -> Result<(), String> {
        // Each entry ahead needs at most one longest trial, and each change of leader as much again.
        let rounds =
            2 * (others.len() as u64 + 1) * u64::from(longest_trial(&self.subnet.state) + 3);
        for _ in
            0..rounds * self.validators.iter().map(|one| one.longest_round(4)).max().unwrap_or(1)
        {
            self.epoch()?;
            match self.subnet.state.submissions()[&uid].status {
                SubmissionStatus::Leading => return Ok(()),
                SubmissionStatus::Lost => {
                    return Err(format!("uid {uid} was never worse, and lost"));
                }
                _ => {}
            }
            for other in others {
                if self.entries[other].is_honest() || !self.random.permille(10) {
                    continue;
                }
                if self.random.permille(200) {
                    self.subnet.operate(*other, Operation::Deregister);
                } else {
                    self.submit(*other);
                }
            }
        }
        Err(format!("uid {uid} is starved of its trial"))
    }

    fn epoch(&mut self) -> Result<(), String> {
        let before = self.subnet.state.clone();
        let mut sheets = Vec::new();
        for validator in &mut self.validators {
            sheets.push(validator.epoch(&before, self.tasks, &self.entries, &mut self.random)?);
        }
        let result = self.subnet.reveal(sheets)?;
        let paid = result.header.extensions.standings.and_then(|standings| standings.leader);
        if let Some(paid) = paid {
            self.winners.insert(before.submissions()[&paid.uid].commitment.as_bytes()[0]);
            self.check_winner(&before, paid.uid)?;
            let is_burned = !result.header.extensions.burned_pay.is_zero();
            if is_burned && self.entries[&paid.uid].is_honest() {
                return Err(format!("the pay of the honest leader {} is burned", paid.uid));
            }
        }
        self.check_releases()
    }

    fn check_winner(&self, before: &State, winner: Uid) -> Result<(), String> {
        let Some(loser) = before.leader_uid().filter(|leader| *leader != winner) else {
            return Ok(());
        };
        if self.entries[&loser].is_honest()
            && self.entries[&winner].best <= self.entries[&loser].best
        {
            return Err(format!("uid {winner} took the lead from {loser}, and was never better"));
        }
        Ok(())
    }

    /// Under rules 3, the ledger names for release exactly the entries that have led.
    fn check_releases(&self) -> Result<(), String> {
        let state = &self.subnet.state;
        let reigns = state.leader().into_iter().chain(state.former_leaders());
        let listed: BTreeSet<u8> = reigns
            .filter_map(winning_submission)
            .map(|(_, row)| row.commitment.as_bytes()[0])
            .collect();
        let has_releases = state.hyperparameters().extensions.rules >= Rules::V3;
        let is_right = if has_releases { listed == self.winners } else { listed.is_empty() };
        if is_right {
            Ok(())
        } else {
            Err(format!("{:?} have led, but {listed:?} are listed", self.winners))
        }
    }
}
