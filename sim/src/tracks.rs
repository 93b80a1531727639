//! Simulated users and workers of tracks: miners switch, members and the owner propose other
//! tracks, and a track's miners or scorer fail.

use std::collections::BTreeSet;

use ganglion_consensus::ledger::{State, TrackState};
use ganglion_subnet::{Input, Job, Response};
use ganglion_types::extensions::Rules;
use ganglion_types::{
    Epoch, Hotkey, Operation, ParamValue, Payload, TRACKS_MAX, Track, TrackId, Tracks,
};

use crate::checkers::Key;
use crate::checkers::tracks::RoundStep;
use crate::genesis::OWNER;
use crate::plan::tracks::{Cause, draw_table, draw_track, reweigh};
use crate::random::Random;
use crate::simulation::Simulation;

type Operations = Vec<(usize, Operation)>;
type Scores = Vec<(Hotkey, Vec<Option<i64>>)>;

impl Simulation {
    /// Submits random operations on tracks. Runs about four times per epoch.
    pub(crate) fn use_tracks(&mut self) {
        let Some(plan) = &self.tracks else { return };
        if self.random.permille(plan.switches) {
            self.submit(Self::draw_switches);
        }
        self.submit(Self::revise_tracks);
    }

    /// Draws one or two switches of a participant. They may name its own track, a retired one or an
    /// unknown one.
    fn draw_switches(&mut self, state: &State) -> Operations {
        let signer = match self.entrant_key(state) {
            Some(miner) if self.random.permille(950) => miner,
            _ => self.random.index(self.plan.validators.len()),
        };

        let mut operations = Vec::new();
        for _ in 0..if self.random.permille(150) { 2 } else { 1 } {
            let track = match self.random.pick(&state.tracks().0) {
                Some(track) if self.random.permille(950) => track.name.clone(),
                _ => "unknown".into(),
            };
            operations.push((signer, Operation::SetTrack { track }));
        }
        operations
    }

    /// Proposes other tracks or approves a revision. Proposals may overlap, so that one can
    /// invalidate the next.
    fn revise_tracks(&mut self, state: &State) -> Operations {
        // The time for an undo is short, and other users seldom vote within it.
        let has_new_params =
            state.last_upgrade().is_some_and(|last| !last.former_tracks.is_empty());
        if has_new_params && let Some(votes) = self.draw_revocation(state) {
            return votes;
        }

        let Some(plan) = &self.tracks else { return Vec::new() };
        let is_overdue = state.tracks().is_empty()
            && state.hyperparameters().extensions.rules >= Rules::V4
            && state.revisions().len() < 2;
        if !self.random.permille(if is_overdue { 200 } else { plan.revisions }) {
            return match self.approvals(state) {
                Some(approvals) if self.random.permille(300) => approvals,
                _ => Vec::new(),
            };
        }

        let effective = Epoch::new(state.next_epoch().get() + self.random.below(5));
        let tracks = revised(state.tracks(), &mut self.random);
        let mut proposers = self.voters(state);
        proposers.push(OWNER);
        let proposer = proposers[self.random.index(proposers.len())];
        let has_rules_5 = state.hyperparameters().extensions.rules >= Rules::V5;
        let operation = match state.task_params() {
            Some(params) if has_rules_5 && self.random.permille(300) => {
                let mut params = params.clone();
                params.0.insert(
                    "version".into(),
                    ParamValue::Integer(self.random.next().cast_signed()),
                );
                Operation::ReviseTask { effective, params, tracks }
            }
            _ => Operation::ReviseTracks { effective, tracks },
        };
        vec![(proposer, operation)]
    }

    pub(crate) fn state_of(&self, at: usize) -> Option<&State> {
        Some(self.nodes.get(at)?.runner.as_ref()?.participant().state())
    }

    /// Returns why a track's round in the open epoch of `state` fails for a validator, if it does.
    fn outage(&self, state: &State, validator: usize, track: TrackId) -> Option<Cause> {
        state.tracks().get(track)?;
        let outage = self.tracks.as_ref()?.outages.iter().find(|outage| {
            outage.track == track
                && outage.validators >> validator & 1 == 1
                && outage.epochs.contains(&state.next_epoch().get())
        });
        outage.map(|outage| outage.cause)
    }

    /// Applies the outages to a job. Returns whether that has finished it.
    pub(crate) fn work_in_outage(&mut self, at: usize, job: &Job) -> bool {
        let Some(state) = self.state_of(at) else { return false };
        match job {
            Job::MakeTasks { .. } => {
                let mut tracks: Vec<TrackId> = state.tracks().active().map(|(id, _)| id).collect();
                tracks.retain(|track| self.outage(state, at, *track) == Some(Cause::NoTasks));
                if !tracks.is_empty() {
                    let skipped = Input::TracksSkipped(tracks);
                    self.finish_job(at, 10, skipped);
                }
                false
            }
            Job::Forward { job, caller, .. } => {
                let Some(validator) = self.by_hotkey.get(&caller.hotkey) else { return false };
                let cause = self.outage(state, *validator, track_of(state, &self.hotkey(at)));
                let outputs = match cause {
                    Some(Cause::NoAnswers | Cause::NoTasks) => Vec::new(),
                    Some(Cause::WrongAnswers) => {
                        self.pack(at, &vec![u8::MAX; self.manifest.task.batch_size as usize])
                    }
                    Some(Cause::NoScores) | None => return false,
                };
                self.finish_job(at, 100, Input::Forwarded { job: *job, outputs });
                true
            }
            _ => false,
        }
    }

    /// Removes the scores that a validator's worker cannot give. In a competition, where miners do
    /// not answer, the other outages make the submissions score 0.
    pub(crate) fn scores_in_outage(&self, at: usize, mut scores: Scores) -> Scores {
        let Some(state) = self.state_of(at) else { return scores };
        scores.retain_mut(|(miner, each)| {
            match (self.outage(state, at, track_of(state, miner)), self.is_competition()) {
                (Some(Cause::NoTasks), _) | (Some(Cause::NoScores), true) => return false,
                (Some(Cause::NoScores), false) => each.fill(None),
                (Some(_), true) => each.fill(Some(0)),
                _ => {}
            }
            true
        });
        scores
    }

    /// Returns the miners on retired tracks. They still answer, but must not be scored.
    pub(crate) fn retired_miners(&self, at: usize) -> BTreeSet<Key> {
        let Some(state) = self.state_of(at) else { return BTreeSet::new() };
        let retired =
            state.participants().filter(|(uid, _)| !TrackState::of_miner(state, *uid).is_active());
        retired.map(|(_, miner)| *miner.hotkey.as_bytes()).collect()
    }

    /// Returns the participants on the tracks that have no score at all.
    pub(crate) fn unscored_miners(&self, at: usize, scores: &Scores) -> BTreeSet<Key> {
        let Some(state) = self.state_of(at).filter(|state| !state.tracks().is_empty()) else {
            return BTreeSet::new();
        };
        let scored = scores.iter().filter(|(_, each)| each.iter().any(Option::is_some));
        let scored: BTreeSet<TrackId> = scored.map(|(miner, _)| track_of(state, miner)).collect();

        let miners = state.participants().map(|(_, miner)| miner.hotkey);
        let unscored = miners.filter(|miner| !scored.contains(&track_of(state, miner)));
        unscored.map(|miner| *miner.as_bytes()).collect()
    }

    /// Tells the checker what a validator's worker made of the responses.
    pub(crate) fn note_scores(&mut self, at: usize, responses: &[Response], scores: &Scores) {
        let Some(state) = self.state_of(at) else { return };
        let epoch = state.next_epoch().get();
        let mut skipped = Vec::new();
        for (track, _) in state.tracks().active() {
            if self.outage(state, at, track) == Some(Cause::NoTasks) {
                skipped.push(track.0.into());
            }
        }

        let answered = responses.iter().filter(|of| !of.outputs.iter().all(Payload::is_empty));
        let answered = answered.map(|response| *response.hotkey.as_bytes()).collect();
        let best = scores
            .iter()
            .filter_map(|(miner, each)| Some((*miner.as_bytes(), *each.iter().flatten().max()?)));
        let step = RoundStep::Scoring { epoch, skipped, answered, best: best.collect() };
        self.check_track_round(at, &step);
    }

    /// Passes a step of an honest validator's round with live miners to the checker.
    pub(crate) fn check_track_round(&mut self, at: usize, step: &RoundStep) {
        let node = &self.nodes[at];
        if self.tracks.is_none() || self.is_competition() || !node.is_honest() {
            return;
        }
        let process = (at, node.incarnation);
        if let Err(facts) = self.checkers.scores.step(*node.hotkey.as_bytes(), process, step) {
            self.checkers.report("scores", format!("node {at} {facts}"));
        }
    }
}

fn track_of(state: &State, miner: &Hotkey) -> TrackId {
    state.uid_of(miner).map_or(TrackId::FIRST, |uid| TrackState::of_miner(state, uid).id)
}

/// Draws a table to replace `old`. The ledger must refuse those that rename or revive a track.
fn revised(old: &Tracks, random: &mut Random) -> Tracks {
    if old.is_empty() {
        return draw_table(random);
    }

    let mut new = old.clone();
    let at = random.index(old.0.len());
    let active = old.active().count();
    match random.below(10) {
        0..2 if active < TRACKS_MAX => new.0.push(draw_track(old.0.len(), random)),
        2..5 if active > 1 => new.0[at].share = 0,
        5..7 if active < TRACKS_MAX => new.0[at] = draw_track(at, random),
        7 => new.0[at] = Track { name: "renamed".into(), ..old.0[at].clone() },
        _ => {}
    }
    reweigh(&mut new, random);
    new
}
