//! Searches for a trick that wins a competition (`docs/TESTING.md`, "Leader rule").
//!
//! Entries with seeded strategies meet the production scheduler and ledger. Only the clock and the
//! sandbox are modelled. The checks are the invariants of `docs/spec/competitions.md`.

mod entries;
mod prizes;
mod validator;

use std::collections::{BTreeMap, BTreeSet};

use ganglion_consensus::ledger::{Reign, State, SubmissionStatus, TrackState};
use ganglion_types::extensions::Rules;
use ganglion_types::{Competition, Extensions, Operation, PayoutRules, Track, Uid};

use self::entries::{Entry, Tasks};
use self::prizes::Prizes;
use self::validator::Validator;
use super::subnet::Subnet;
use crate::random::Random;

/// Hotkeys with a strategy on each track. Two more are honest.
const TRICKSTERS: usize = 4;

/// One seeded competition.
struct Run {
    subnet: Subnet,
    tracks: usize,
    validators: Vec<Validator>,
    tasks: Tasks,
    entries: BTreeMap<Uid, Entry>,
    /// The first byte of the last commitment, and of each one that has led.
    content: u8,
    winners: BTreeSet<u8>,
    /// Under rules 5, the prize that counts from submission.
    prizes: Option<Prizes>,
    random: Random,
}

/// Runs the competition of `seed`: a leader, a queue of tricksters with its model, and behind them
/// an honest entry that is better.
///
/// # Errors
/// Describes the first invariant that is broken.
pub fn check(seed: u64) -> Result<(), String> {
    Run::new(seed, if seed % 4 == 3 { Rules::V2 } else { Rules::V3 }, 1)?.check()
}

/// Like [`check`], under rules 4. Odd seeds have two tracks, which share the validators' time.
///
/// # Errors
/// Describes the first invariant that is broken.
pub fn check_rules_4(seed: u64) -> Result<(), String> {
    Run::new(seed, Rules::V4, 1 + (seed % 2) as usize)?.check()
}

/// Like [`check_rules_4`], under rules 5. Whatever the tricksters and their leader do, the better
/// entry must get the whole prize from its submission on, and an honest leader all before that.
///
/// # Errors
/// Describes the first invariant that is broken.
pub fn check_rules_5(seed: u64) -> Result<(), String> {
    Run::new(seed, Rules::V5, 1 + (seed % 2) as usize)?.check()
}

/// Like [`check_rules_4`], with heats, of which some are too crowded for one epoch.
///
/// # Errors
/// Describes the first invariant that is broken.
pub fn check_rules_6(seed: u64) -> Result<(), String> {
    Run::new(seed, Rules::V6, 1 + (seed % 2) as usize)?.check()
}

impl Run {
    fn new(seed: u64, rules: Rules, tracks: usize) -> Result<Self, String> {
        let mut random = Random::new(seed);
        let mut payout = PayoutRules::LEADER;
        payout.hold = [4, 8, 16, 48][random.index(4)];
        let mut competition = Competition::DEFAULT;
        competition.work = 1;
        competition.time_limit_ms /= tracks as u64;
        competition.fetch_epochs = 1;
        competition.trials = random.between(1, 3) as u16;
        let extensions = Extensions {
            rules,
            payout: Some(payout),
            competition: Some(competition),
            ..Extensions::default()
        };
        let count = [1, 2, 4][random.index(3)];
        let mut entries = vec![Entry::honest(500_000); tracks];
        let crowd = if rules >= Rules::V6 { random.between(1, 3) as usize } else { 1 };
        entries.extend((0..TRICKSTERS * crowd * tracks).map(|_| Entry::trickster(&mut random)));
        entries.extend((0..tracks).map(|_| Entry::honest([550_000, 900_000][random.index(2)])));
        let table = [("large", 700_000), ("small", 300_000)].map(|(name, share)| Track {
            name: name.into(),
            share,
            ..Track::default()
        });
        let table = if tracks > 1 { table.into() } else { Vec::new() };
        Ok(Self {
            subnet: Subnet::with_tracks(&vec![100; count], entries.len(), extensions, table)?,
            tracks,
            validators: (0..count).map(|_| Validator::new(&mut random)).collect(),
            // The older ledger gives no first leader a tie at zero, and misjudges sparse scores.
            tasks: Tasks { has_zeros: extensions.rules >= Rules::V3 && random.permille(500) },
            entries: (count as u16..).map(Uid::new).zip(entries).collect(),
            content: 0,
            winners: BTreeSet::new(),
            prizes: (rules == Rules::V5).then(Prizes::default),
            random,
        })
    }

    fn check(mut self) -> Result<(), String> {
        let uids: Vec<Uid> = self.entries.keys().copied().collect();
        let (others, better) = uids.split_at(uids.len() - self.tracks);
        let (leaders, tricksters) = others.split_at(self.tracks);
        leaders.iter().for_each(|uid| self.submit(*uid));
        leaders.iter().try_for_each(|uid| self.until_lead(*uid, &[]))?;
        for leader in leaders {
            if self.random.permille(500) {
                self.entries.insert(*leader, Entry::trickster(&mut self.random));
            }
        }

        tricksters.iter().for_each(|uid| self.submit(*uid));
        // With heats, the better entry joins the tricksters in half of the runs.
        let is_together = self.subnet.state.has_heats() && self.random.permille(500);
        if !is_together {
            self.epoch()?;
        }
        if self.subnet.state.hyperparameters().extensions.rules >= Rules::V5 && !is_together {
            for _ in 0..[0, 20, 300][self.random.index(3)] {
                self.play_tricks(others);
                self.epoch()?;
            }
        }

        let submitted_at = self.subnet.state.next_epoch().get();
        better.iter().for_each(|uid| self.submit(*uid));
        better.iter().try_for_each(|uid| self.until_lead(*uid, others))?;
        self.check_prizes(leaders, better, submitted_at)
    }

    /// Waits until all epochs are settled, and checks the prizes of the honest entries.
    fn check_prizes(&mut self, leaders: &[Uid], better: &[Uid], from: u64) -> Result<(), String> {
        let Some(prizes) = &mut self.prizes else { return Ok(()) };
        prizes.settle(&self.subnet.state)?;
        self.epoch()?;
        while !self.subnet.state.queue().is_empty() {
            self.epoch()?;
        }

        let state = &self.subnet.state;
        let Some(prizes) = &mut self.prizes else { return Ok(()) };
        prizes.settle(state)?;
        let first = leaders.iter().map(|uid| (uid, 1..from));
        for (uid, epochs) in first.chain(better.iter().map(|uid| (uid, from..u64::MAX))) {
            if let Some(miner) = state.participant(*uid)
                && self.entries[uid].is_honest()
            {
                prizes.expect(miner.coldkey, TrackState::of_miner(state, *uid).share(), epochs)?;
            }
        }
        Ok(())
    }

    fn submit(&mut self, uid: Uid) {
        self.content = self.content.wrapping_add(1);
        self.subnet.submit(uid, self.content);
    }

    /// Runs epochs until the honest entry `uid` leads. Meanwhile `others` may submit again,
    /// switch tracks or leave.
    fn until_lead(&mut self, uid: Uid, others: &[Uid]) -> Result<(), String> {
        // Each entry ahead needs at most one longest trial, and each change of leader as much again.
        let rounds =
            2 * (others.len() as u64 + 1) * u64::from(self.subnet.state.longest_trial() + 3);
        for _ in 0..rounds
            * self
                .validators
                .iter()
                .map(|one| one.longest_round(4 * self.tracks as u64))
                .max()
                .unwrap_or(1)
        {
            self.epoch()?;
            match self.subnet.state.submissions()[&uid].status {
                SubmissionStatus::Leading => return Ok(()),
                SubmissionStatus::Lost => {
                    return Err(format!("uid {uid} was never worse, and lost"));
                }
                _ => {}
            }
            self.play_tricks(others);
        }
        Err(format!("uid {uid} is starved of its trial"))
    }

    /// Lets each trickster among `others` submit again, switch tracks or leave, now and then.
    fn play_tricks(&mut self, others: &[Uid]) {
        for other in others {
            if self.entries[other].is_honest() || !self.random.permille(10) {
                continue;
            }
            if self.random.permille(200) {
                self.subnet.operate(*other, Operation::Deregister);
            } else if self.tracks > 1 && self.random.permille(300) {
                let track = ["large", "small"][self.random.index(2)].into();
                self.subnet.operate(*other, Operation::SetTrack { track });
            } else {
                self.submit(*other);
            }
        }
    }

    fn epoch(&mut self) -> Result<(), String> {
        let before = self.subnet.state.clone();
        let mut sheets = Vec::new();
        for validator in &mut self.validators {
            sheets.push(validator.epoch(&before, self.tasks, &self.entries, &mut self.random)?);
        }
        let result = self.subnet.reveal(sheets)?;
        let outcome = result.header.extensions;
        let standings = outcome.track_results().map(|track| track.standings);
        let standings = standings.chain([outcome.standings]).flatten();
        let leaders: BTreeSet<Uid> = standings.filter_map(|all| Some(all.leader?.uid)).collect();
        for leader in &leaders {
            self.winners.insert(before.submissions()[leader].commitment.as_bytes()[0]);
            self.check_winner(&before, *leader)?;
            let is_unpaid = result.row(*leader).is_none_or(|row| row.paid.is_zero());
            let is_burned = self.tracks == 1 && !outcome.burned_pay.is_zero();
            if (is_unpaid || is_burned) && self.entries[leader].is_honest() {
                return Err(format!("the pay of the honest leader {leader} is burned"));
            }
        }
        if let Some(prizes) = &mut self.prizes {
            prizes.record(result);
            if self.subnet.state.epoch().get().is_power_of_two() {
                prizes.settle(&self.subnet.state)?;
            }
        }
        self.check_heats(&before)?;
        self.check_releases()
    }

    fn check_winner(&self, before: &State, winner: Uid) -> Result<(), String> {
        let leader = TrackState::of_miner(before, winner).leader_uid();
        let Some(loser) = leader.filter(|leader| *leader != winner) else {
            return Ok(());
        };
        if self.entries[&loser].is_honest()
            && self.entries[&winner].best <= self.entries[&loser].best
        {
            return Err(format!("uid {winner} took the lead from {loser}, and was never better"));
        }
        Ok(())
    }

    /// No entry joins a running heat, and all of its entries have played the same rounds.
    fn check_heats(&self, before: &State) -> Result<(), String> {
        let state = &self.subnet.state;
        for track in TrackState::active(state).filter(|track| track.heat_starts().is_some()) {
            let earlier = TrackState::of(before, track.id).on_trial();
            let play = track.on_trial().into_iter().map(|uid| {
                let row = &state.submissions()[&uid];
                let rounds: Vec<_> =
                    row.tallies.iter().map(|(by, it)| (*by, it.epochs, it.leader)).collect();
                // A winner can submit again at once, and so be in the next heat too.
                let has_stayed = earlier.contains(&uid) && row.submitted_at < state.epoch();
                (has_stayed, row.starts, rounds)
            });
            let play: BTreeSet<_> = play.collect();
            if play.len() > 1 {
                return Err(format!("the entries of one heat differ: {play:?}"));
            }
        }
        Ok(())
    }

    /// Under rules 3, the ledger names for release exactly the entries that have led.
    fn check_releases(&self) -> Result<(), String> {
        let state = &self.subnet.state;
        let reigns = TrackState::all(state)
            .flat_map(|track| track.leader().into_iter().chain(track.former_leaders()));
        let listed: BTreeSet<u8> = reigns
            .filter_map(Reign::winning_submission)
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
