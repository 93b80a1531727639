//! A validator that drives the production scheduler with a simulated clock, and checks its rounds.

use std::collections::BTreeMap;
use std::time::Duration;

use ganglion_consensus::ledger::{State, TrackState};
use ganglion_subnet::{Incident, RoundEnd, Scheduler};
use ganglion_types::{Epoch, Uid};

use super::entries::{Action, Entry, Tasks};
use crate::random::Random;

/// The limits on loading and on answering, in seconds.
const LOAD: u64 = 6;
const ANSWER: u64 = 4;
/// The specified number of times that one entry's turn can be repeated in a round.
const REPEATS_MAX: u64 = 5;

/// The tasks that this validator is working on.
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
    open: Option<Draw>,
    /// The tasks' epoch and difficulty in the last published round.
    published: (Epoch, usize),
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
            open: None,
            published: (Epoch::GENESIS, 0),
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
        let epoch = self.scheduler.begin(state, String::new());
        let mut draw =
            self.open.take().filter(|draw| draw.epoch == epoch).unwrap_or_else(|| Draw {
                epoch,
                difficulty: Tasks::draw(self.published.1, random),
                attempts: BTreeMap::new(),
            });
        let waiting = self.scheduler.waiting(&self.loaded);
        for (place, uid) in waiting.iter().enumerate() {
            let fellow_waits = waiting[place + 1..].iter().any(|uid| !entries[uid].is_honest());
            let action = entries[uid].action(draw.difficulty, fellow_waits);
            let score = tasks.score(&entries[uid], draw.difficulty);
            let attempts =
                draw.attempts.entry((*uid, state.submissions()[uid].submitted_at)).or_default();
            *attempts += u64::from(self.turn(*uid, action, score, &mut left));
            if *attempts > 1 + REPEATS_MAX {
                return Err(format!("uid {uid} keeps others waiting with attempt {attempts}"));
            }
        }
        let expected = |uid: &Uid| tasks.score(&entries[uid], draw.difficulty);
        let is_wronged = |uid: &Uid| entries[uid].is_honest() && expected(uid) > 0;
        let length = state.next_epoch().get() - epoch.get();
        match self.scheduler.close(state) {
            RoundEnd::Scores(scores) => {
                self.check_scores(state, &scores, &draw, tasks, entries)?;
                self.published = (epoch, draw.difficulty);
                return Ok(Some(scores));
            }
            RoundEnd::Void if state.contestants().iter().any(is_wronged) => {
                return Err("a round is discarded in which an honest entry scores".into());
            }
            RoundEnd::Waiting(uids) if length > self.longest_round(draw.attempts.len() as u64) => {
                return Err(format!("{uids:?} have waited for {length} epochs"));
            }
            RoundEnd::Waiting(_) | RoundEnd::Held => self.open = Some(draw),
            RoundEnd::Void => {}
        }
        Ok(None)
    }

    fn check_scores(
        &self,
        state: &State,
        scores: &BTreeMap<Uid, u32>,
        draw: &Draw,
        tasks: Tasks,
        entries: &BTreeMap<Uid, Entry>,
    ) -> Result<(), String> {
        /// What the older rules publish in place of a shared 0.
        const TIE: u32 = 32;
        if draw.epoch <= self.published.0 {
            return Err(format!("the tasks of epoch {} count twice", draw.epoch));
        }
        for uid in state.contestants() {
            let best = tasks.score(&entries[&uid], draw.difficulty);
            let least = if entries[&uid].is_honest() { best } else { 0 };
            let score = scores.get(&uid);
            // A whole track may be void, unless an honest entry on it scores.
            let track = TrackState::of_miner(state, uid);
            if least == 0 && !scores.keys().any(|other| track.contains(*other)) {
                continue;
            }
            if !score.is_some_and(|score| (least..=best.max(TIE)).contains(score)) {
                return Err(format!(
                    "uid {uid} has {score:?} on tasks where its model scores {best}"
                ));
            }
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
        self.scheduler.scorer_is_ready(ganglion_types::TrackId::FIRST);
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
