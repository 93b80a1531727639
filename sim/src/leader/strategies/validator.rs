//! A validator that drives the production scheduler with a simulated clock, and checks its rounds.

use std::collections::BTreeMap;
use std::time::Duration;

use ganglion_consensus::ledger::{State, TrackState};
use ganglion_subnet::{Incident, RoundEnd, Scheduler};
use ganglion_types::{Epoch, TrackId, Uid};

use super::entries::{Action, Entry, Tasks};
use crate::random::Random;

/// The limits on loading and on answering, in seconds.
const LOAD: u64 = 6;
const ANSWER: u64 = 4;
/// The specified number of times that one entry's turn can be repeated in a round.
const REPEATS_MAX: u64 = 5;

/// The tasks that this validator is working on in one track.
struct Draw {
    epoch: Epoch,
    difficulty: usize,
    /// The attempts of each entry on these tasks, by uid and epoch of its record.
    attempts: BTreeMap<(Uid, Epoch), u64>,
}

pub(super) struct Validator {
    scheduler: Scheduler,
    /// The seconds for turns in one epoch. At least one fits.
    time: u64,
    /// The seconds that the environment needs to restart, and those that it still needs.
    restart: u64,
    restarting: u64,
    loaded: Vec<Uid>,
    open: BTreeMap<TrackId, Draw>,
    /// The tasks' epoch and difficulty in each track's last published round.
    published: BTreeMap<TrackId, (Epoch, usize)>,
}

impl Validator {
    pub(super) fn new(random: &mut Random) -> Self {
        let time = random.between(LOAD + ANSWER, 3 * (LOAD + ANSWER));
        Self {
            scheduler: Scheduler::default(),
            time,
            restart: random.between(1, 3 * time),
            restarting: 0,
            loaded: Vec::new(),
            open: BTreeMap::new(),
            published: BTreeMap::new(),
        }
    }

    /// The specified bound on the epochs of a round in which `entries` take part.
    pub(super) const fn longest_round(&self, entries: u64) -> u64 {
        entries * (1 + REPEATS_MAX) * (1 + self.restart.div_ceil(self.time))
    }

    /// Runs one epoch, and returns the scores to publish.
    pub(super) fn epoch(
        &mut self,
        state: &State,
        tasks: Tasks,
        entries: &BTreeMap<Uid, Entry>,
        random: &mut Random,
    ) -> Result<Option<BTreeMap<Uid, u32>>, String> {
        if random.permille(5) {
            self.restart_node()?;
        }
        let mut left = self.time;
        if !self.waits_for_environment(&mut left) || state.contestants().is_empty() {
            return Ok(None);
        }
        self.scheduler.begin(state, String::new());
        self.draw(state, random);

        let waiting = self.scheduler.waiting(&self.loaded);
        for (place, uid) in waiting.iter().enumerate() {
            let track = TrackState::of_miner(state, *uid).id;
            let difficulty = self.open[&track].difficulty;
            let fellow_waits = waiting[place + 1..].iter().any(|uid| !entries[uid].is_honest());
            let action = entries[uid].action(difficulty, fellow_waits);
            let saw_tasks =
                self.turn(*uid, action, tasks.score(&entries[uid], difficulty), &mut left);

            let draw = self.open.get_mut(&track).ok_or("a turn has no tasks")?;
            let attempts =
                draw.attempts.entry((*uid, state.submissions()[uid].submitted_at)).or_default();
            *attempts += u64::from(saw_tasks);
            if *attempts > 1 + REPEATS_MAX {
                return Err(format!("uid {uid} keeps others waiting with attempt {attempts}"));
            }
        }

        let end = self.scheduler.close(state);
        let scores = if let RoundEnd::Scores(scores) = end { Some(scores) } else { None };
        for track in TrackState::active(state) {
            if self.scheduler.drawn(track.id).is_some() {
                self.check_length(state, track.id)?;
            } else if let Some(draw) = self.open.remove(&track.id) {
                self.check_scores(
                    track.id,
                    state,
                    &scores.clone().unwrap_or_default(),
                    &draw,
                    tasks,
                    entries,
                )?;
            }
        }
        Ok(scores)
    }

    /// Draws the tasks of each round that has just begun.
    fn draw(&mut self, state: &State, random: &mut Random) {
        self.open.retain(|track, draw| self.scheduler.drawn(*track) == Some(draw.epoch));
        for track in TrackState::active(state).map(|track| track.id) {
            let Some(epoch) = self.scheduler.drawn(track) else { continue };
            let previous = self.published.get(&track).map_or(0, |(_, difficulty)| *difficulty);
            self.open.entry(track).or_insert_with(|| Draw {
                epoch,
                difficulty: Tasks::draw(previous, random),
                attempts: BTreeMap::new(),
            });
        }
    }

    fn check_length(&self, state: &State, track: TrackId) -> Result<(), String> {
        let length = state.next_epoch().get() - self.open[&track].epoch.get();
        let entries: usize = self.open.values().map(|draw| draw.attempts.len()).sum();
        // A track with heats may get only one epoch, after each track has had one.
        let tracks = TrackState::active(state).count();
        let share = if state.has_heats() && tracks > 1 { tracks + 1 } else { 1 };
        if length > self.longest_round((entries * share) as u64) {
            return Err(format!("a round of track {track:?} has lasted for {length} epochs"));
        }
        Ok(())
    }

    /// Checks the round of a track that has ended, with or without `scores`.
    fn check_scores(
        &mut self,
        track: TrackId,
        state: &State,
        scores: &BTreeMap<Uid, u32>,
        draw: &Draw,
        tasks: Tasks,
        entries: &BTreeMap<Uid, Entry>,
    ) -> Result<(), String> {
        /// What the older rules publish in place of a shared 0.
        const TIE: u32 = 32;
        let contestants = TrackState::of(state, track).contestants();
        let is_void = !contestants.iter().any(|uid| scores.contains_key(uid));
        for uid in contestants {
            let best = tasks.score(&entries[&uid], draw.difficulty);
            let least = if entries[&uid].is_honest() { best } else { 0 };
            let score = scores.get(&uid);
            // A whole track may be void, unless an honest entry on it scores.
            if least == 0 && is_void {
                continue;
            }
            if !score.is_some_and(|score| (least..=best.max(TIE)).contains(score)) {
                return Err(format!(
                    "uid {uid} has {score:?} on tasks where its model scores {best}"
                ));
            }
        }

        let earlier = if is_void {
            None
        } else {
            self.published.insert(track, (draw.epoch, draw.difficulty))
        };
        if earlier.is_some_and(|(epoch, _)| draw.epoch <= epoch) {
            return Err(format!("the tasks of epoch {} count twice", draw.epoch));
        }
        Ok(())
    }

    /// Offers a turn to an entry that can reach `score`. Returns whether it saw the tasks.
    fn turn(&mut self, uid: Uid, action: Action, score: u32, left: &mut u64) -> bool {
        if self.scheduler.is_suspended(uid) {
            self.scheduler.finish(uid, 0, true);
            return false;
        }
        if !self.waits_for_environment(left) {
            return false;
        }
        self.scheduler.scorer_is_ready(TrackId::FIRST);
        let [time, entitlement] = [*left, LOAD + ANSWER].map(Duration::from_secs);
        let Some(slot) = self.scheduler.start(uid, time, entitlement) else { return false };
        let loading = if self.loaded.contains(&uid) { 0 } else { LOAD };
        let answering = if matches!(action, Action::Dawdle | Action::Stall) { ANSWER } else { 1 };
        let saw_tasks = loading < *left;
        let (score, incident) = match action {
            _ if loading + answering > *left => {
                (0, Some(Incident::Interrupted { slot, saw_tasks }))
            }
            Action::Answer | Action::Dawdle | Action::Reload => (score, None),
            Action::Skip => (score / 2, None),
            Action::Crash | Action::Stall => (0, None),
            Action::Void => (0, Some(Incident::Void)),
            Action::StallEnvironment => {
                self.restarting = self.restart;
                (score / 4 * 3, Some(Incident::ScorerStopped))
            }
        };
        *left = left.saturating_sub(loading + answering);
        self.loaded.retain(|other| *other != uid);
        if !incident.is_some_and(|incident| self.scheduler.repeats(uid, incident)) {
            let has_failed = incident.is_some() || matches!(action, Action::Crash | Action::Stall);
            self.scheduler.finish(uid, score, has_failed || action == Action::Skip);
            if !has_failed && action != Action::Reload {
                self.loaded.push(uid);
            }
        }
        saw_tasks
    }

    /// Spends time on the environment's restart. Returns whether any is left.
    fn waits_for_environment(&mut self, left: &mut u64) -> bool {
        let waited = self.restarting.min(*left);
        self.restarting -= waited;
        *left -= waited;
        *left > 0
    }

    /// Keeps only what a node stores.
    fn restart_node(&mut self) -> Result<(), String> {
        let stored = serde_json::to_value(&self.scheduler).and_then(serde_json::from_value);
        self.scheduler = stored.map_err(|error| error.to_string())?;
        self.loaded.clear();
        self.restarting = 0;
        Ok(())
    }
}
