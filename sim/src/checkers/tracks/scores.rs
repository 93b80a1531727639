//! Checker: an honest validator scores live miners track by track (`docs/spec/tracks.md`, "Rounds").
//!
//! * A track's round counts exactly if the worker scored one of its miners.
//! * No average is higher than the rounds since its miner's last switch can explain.
//! * After a round that counts, the weights flag the tracks that are unscored, stale or silent. They
//!   give nothing to an expired track or below `least_score`, and every other track its share.
//!   Weights that are flagged as expired after a silence are exempt.

use std::collections::{BTreeMap, BTreeSet};

use ganglion_types::proto;

use super::{Layout, decode};
use crate::checkers::ledger::{Rows, table};
use crate::checkers::{Key, wire};
use crate::report::Contests;

/// Ledger table numbers.
const PARTICIPANTS: u8 = 3;
const PARAMETERS: u8 = 12;
/// Item kinds.
const WEIGHTS: u32 = 1;
const COMMIT: u32 = 2;
const REVEAL: u32 = 3;
const MINER: u32 = 2;
/// Two silent rounds that are this many epochs apart expire a track.
const SILENT_EPOCHS: u64 = 8;

type Check = Result<(), String>;

fn require(condition: bool, facts: impl FnOnce() -> String) -> Check {
    if condition { Ok(()) } else { Err(facts()) }
}

/// An event in a validator's round.
#[derive(Clone, Debug)]
pub(crate) enum RoundStep {
    /// The window of this epoch opened.
    Opened(u64),
    /// The worker is scoring.
    Scoring {
        epoch: u64,
        /// The tracks without tasks.
        skipped: Vec<u32>,
        answered: Vec<Key>,
        /// The highest score of each miner that gets any.
        best: BTreeMap<Key, i64>,
    },
    /// The round counted, with each miner's mean score and new average.
    Counted(BTreeMap<Key, (i64, u64)>),
    /// The validator may have been cut off, so it dropped the round or took it back.
    CutOff,
}

/// What is in force during an epoch.
#[derive(Debug)]
struct Setting {
    layout: Layout,
    rules: proto::Hyperparameters,
    miners: BTreeMap<Key, u32>,
}

impl Setting {
    fn tracks_of<'a>(&self, miners: impl Iterator<Item = &'a Key>) -> BTreeSet<u32> {
        let uids = miners.filter_map(|miner| self.miners.get(miner));
        uids.map(|uid| self.layout.track_of(*uid)).collect()
    }
}

/// The tracks of one scoring job, by outcome.
#[derive(Debug)]
struct Job {
    epoch: u64,
    scored: BTreeSet<u32>,
    /// Those with a score above 0.
    positive: BTreeSet<u32>,
    /// Those with tasks, but no answers.
    unanswered: BTreeSet<u32>,
}

/// What one process has seen. A crash may lose it.
#[derive(Debug, Default)]
struct Process {
    id: (usize, u64),
    epoch: u64,
    /// The score and average of each uid, once this epoch's round has counted.
    counted: Option<BTreeMap<u32, (i64, u64)>>,
    /// The first and the last epoch of each track's current silence.
    silence: BTreeMap<u32, (u64, u64)>,
    /// The last epoch in which it signed scores above 0, by track.
    paid: BTreeMap<u32, u64>,
}

/// The rounds of one hotkey.
#[derive(Debug, Default)]
struct Validator {
    process: Process,
    jobs: Vec<Job>,
    /// The number of times that each epoch's window opened.
    windows: BTreeMap<u64, u32>,
    signed: BTreeSet<u64>,
    /// The rounds behind weights that are yet to be seen, by epoch.
    unrevealed: BTreeMap<u64, BTreeMap<u32, (i64, u64)>>,
}

/// The rounds of all honest validators.
#[derive(Debug, Default)]
pub(crate) struct Scores {
    /// The manifest's `task.alpha`.
    pub(crate) alpha: u32,
    pub(crate) events: Contests,
    settings: BTreeMap<u64, Setting>,
    validators: BTreeMap<Key, Validator>,
}

impl Scores {
    /// Notes the state `rows` after an epoch.
    pub(in crate::checkers) fn committed(&mut self, epoch: u64, rows: &Rows) {
        if self.settings.contains_key(&(epoch + 1)) {
            return;
        }

        let mut miners = BTreeMap::new();
        for (uid, row) in table(rows, PARTICIPANTS) {
            let row: proto::ParticipantRow = decode(row);
            if row.role == MINER {
                miners.insert(wire::key(&row.hotkey), u16::from_be_bytes([uid[0], uid[1]]).into());
            }
        }
        let parameters = rows.get(&(PARAMETERS, Vec::new())).map(|row| decode(row));
        let rules = parameters.and_then(|row: proto::ParametersRow| row.hyperparameters);
        let setting =
            Setting { layout: Layout::of(rows), rules: rules.unwrap_or_default(), miners };
        self.settings.insert(epoch + 1, setting);
    }

    /// Checks a step of the process with this node index and incarnation.
    pub(crate) fn step(&mut self, hotkey: Key, id: (usize, u64), step: &RoundStep) -> Check {
        let validator = self.validators.entry(hotkey).or_default();
        if validator.process.id != id {
            validator.process = Process { id, ..Process::default() };
        }

        match step {
            RoundStep::Opened(epoch) => {
                *validator.windows.entry(*epoch).or_default() += 1;
                validator.process.epoch = *epoch;
                validator.process.counted = None;
            }
            RoundStep::Scoring { epoch, skipped, answered, best } => {
                let Some(setting) = self.settings.get(epoch) else { return Ok(()) };
                let answered = setting.tracks_of(answered.iter());
                let mut unanswered = BTreeSet::from_iter(setting.layout.active());
                unanswered.retain(|track| !answered.contains(track) && !skipped.contains(track));

                let scored = setting.tracks_of(best.keys());
                let positive = setting.tracks_of(best.keys().filter(|miner| best[*miner] > 0));
                validator.process.silence.retain(|track, _| !positive.contains(track));
                validator.jobs.push(Job { epoch: *epoch, scored, positive, unanswered });
            }
            RoundStep::Counted(miners) => {
                let Some(setting) = self.settings.get(&validator.process.epoch) else {
                    return Ok(());
                };
                if setting.layout.has_tracks() {
                    validator.count(setting, miners, self.alpha)?;
                } else if setting.layout.least_score(0) > 0 {
                    let all = setting.miners.iter();
                    let round = all.filter_map(|(miner, uid)| Some((*uid, *miners.get(miner)?)));
                    validator.process.counted = Some(round.collect());
                }
            }
            RoundStep::CutOff => {
                validator.process.paid.clear();
                validator.process.counted = None;
            }
        }
        Ok(())
    }

    /// Checks an item that an honest node publishes.
    pub(in crate::checkers) fn item(&mut self, bytes: &[u8]) -> Check {
        if self.validators.is_empty() {
            return Ok(());
        }

        let item: proto::Item = decode(bytes);
        match item.kind {
            WEIGHTS => {
                let body: proto::Weights = decode(&item.body);
                self.signed(&body.signer, body.epoch, body.seq)?;
                let weights = body.uids.into_iter().zip(body.values).collect();
                self.revealed(&body.signer, body.epoch, body.seq, &weights)
            }
            COMMIT => {
                let body: proto::WeightCommit = decode(&item.body);
                self.signed(&body.signer, body.epoch, body.seq)
            }
            REVEAL => {
                let body: proto::WeightReveal = decode(&item.body);
                if !body.sheet.is_empty() {
                    // The ledger derives these weights, and the checker `sheets` recomputes them.
                    return Ok(());
                }
                let weights = body.uids.into_iter().zip(body.values).collect();
                self.revealed(&body.committer, body.epoch, body.seq, &weights)
            }
            _ => Ok(()),
        }
    }

    fn signed(&mut self, signer: &[u8], epoch: u64, seq: u64) -> Check {
        let Some(validator) = self.validators.get_mut(signer) else { return Ok(()) };
        // A restarted node repeats weights that need not be those of its latest round.
        let is_first = validator.signed.insert(epoch) && validator.windows.get(&epoch) == Some(&1);
        let is_current = is_first && validator.process.epoch == epoch;
        if !is_current {
            return Ok(());
        }
        let Some(round) = validator.process.counted.take() else { return Ok(()) };

        let setting = &self.settings[&epoch];
        for (uid, _) in round.iter().filter(|(_, (score, _))| *score > 0) {
            validator.process.paid.insert(setting.layout.track_of(*uid), epoch);
        }
        validator.unrevealed.insert(epoch, round);
        if !setting.layout.has_tracks() {
            return Ok(());
        }

        for track in setting.layout.active() {
            validator.check_flags(setting, track, seq, &mut self.events).map_err(|facts| {
                format!("epoch {epoch}: for {}, track {track} {facts}", wire::short(signer))
            })?;
        }
        Ok(())
    }

    fn revealed(&mut self, by: &[u8], epoch: u64, seq: u64, row: &BTreeMap<u32, u32>) -> Check {
        let Some(validator) = self.validators.get_mut(by) else { return Ok(()) };
        let Some(round) = validator.unrevealed.remove(&epoch) else { return Ok(()) };
        if validator.windows[&epoch] > 1 {
            return Ok(());
        }

        // A silence ends the scores. The validator may then sign its last weights again, flagged as
        // expired (`docs/spec/tasks.md`, "Stale scores").
        let is_silent = validator.process.paid.values().all(|paid| paid + SILENT_EPOCHS < epoch);
        if seq >> 62 == 3 && is_silent && round.values().all(|(score, _)| *score == 0) {
            return Ok(());
        }

        let layout = &self.settings[&epoch].layout;
        let vector = format!("epoch {epoch}: the weights {row:?} of {}", wire::short(by));

        for (uid, (score, average)) in round {
            let is_below = average < 1_000 * u64::from(layout.least_score(layout.track_of(uid)));
            let has_weight = row.get(&uid).is_some_and(|weight| *weight > 0);
            // The power can round the weight of a very low average to 0.
            let is_due = score > 0 && average >= 100_000_000;
            self.events.count("averages below least_score", usize::from(is_below && is_due));
            require(if is_below { !has_weight } else { has_weight || !is_due }, || {
                format!("{vector} do not fit the average {average} of uid {uid}")
            })?;
        }

        let mut sums: BTreeMap<u32, u64> = BTreeMap::new();
        for (uid, weight) in row.iter().filter(|(_, weight)| **weight > 0) {
            *sums.entry(layout.track_of(*uid)).or_default() += u64::from(*weight);
        }
        let total: u64 = sums.values().sum();
        let shares: u64 = sums.keys().map(|track| u64::from(layout.share(*track))).sum();
        sums.into_iter().try_for_each(|(track, sum)| {
            let is_expired = layout.expired(epoch, seq).contains(&track);
            let share = if is_expired { 0 } else { u64::from(layout.share(track)) };
            let due = total * share / shares.max(1);
            require(sum.abs_diff(due) <= row.len() as u64, || {
                format!("{vector} give track {track} {sum}, not {due}")
            })
        })
    }
}

impl Validator {
    fn count(&mut self, setting: &Setting, given: &BTreeMap<Key, (i64, u64)>, alpha: u32) -> Check {
        let layout = &setting.layout;
        let job = self.jobs.last().ok_or("reports scores without scoring")?;
        let mut round = BTreeMap::new();
        for (miner, &uid) in &setting.miners {
            let counts = job.scored.contains(&layout.track_of(uid));
            require(given.contains_key(miner) == counts, || {
                format!("has scores for the track of uid {uid}: {counts}, but counts it otherwise")
            })?;
            let Some(&(score, average)) = given.get(miner) else { continue };
            round.insert(uid, (score, average));

            let rounds = self.jobs.iter().filter(|job| job.epoch > layout.placed_at(uid)).count();
            let most = 1e9 * (1.0 - (1.0 - f64::from(alpha) / 1e6).powi(rounds as i32));
            require(average as f64 <= most + 1.0, || {
                format!("gives uid {uid} the average {average} after {rounds} rounds on its track")
            })?;
        }

        for track in job.scored.difference(&job.positive).chain(&job.unanswered) {
            self.process.silence.entry(*track).or_insert((job.epoch, job.epoch)).1 = job.epoch;
        }
        self.process.counted = Some(round);
        Ok(())
    }

    fn check_flags(&self, setting: &Setting, track: u32, seq: u64, events: &mut Contests) -> Check {
        let epoch = self.process.epoch;
        let last = self.jobs.iter().rposition(|job| job.scored.contains(&track));
        let scored_in = last.map(|at| self.jobs[at].epoch);

        // Scores stay new while the rate limit, at most 3 epochs, keeps them out of the cuts.
        let is_old = scored_in.is_none_or(|scored| self.signed.range(scored..).count() > 4);
        let is_unscored = setting.layout.unscored(epoch, seq).contains(&track);
        require(if is_unscored { scored_in != Some(epoch) } else { !is_old }, || {
            format!("was last scored in {scored_in:?}, but is flagged as unscored: {is_unscored}")
        })?;
        let Some(last) = last else { return Ok(()) };

        let cutoff = setting.rules.activity_cutoff;
        let excused = self.jobs[last..].iter().filter(|job| job.unanswered.contains(&track));
        let is_stale = epoch > self.jobs[last].epoch + excused.count() as u64 + cutoff;
        let silence = self.process.silence.get(&track);
        let is_silent = silence.is_some_and(|(first, last)| last - first >= SILENT_EPOCHS);
        let paid = self.process.paid.get(&track);
        let is_fresh = paid.is_some_and(|paid| epoch - paid <= cutoff.min(SILENT_EPOCHS));
        events.count("tracks expired as stale", is_stale.into());
        events.count("tracks expired as silent", is_silent.into());
        events.count("tracks kept in a void round", usize::from(is_fresh && is_unscored));

        if setting.layout.expired(epoch, seq).contains(&track) {
            return require(!is_fresh, || format!("expires despite the scores of {paid:?}"));
        }
        require(!is_stale && !is_silent, || {
            format!("does not expire, with scores of {scored_in:?} and the silence {silence:?}")
        })
    }
}
