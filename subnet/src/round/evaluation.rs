//! A validator's round in a competition: it runs the submissions on its tasks, and computes weights
//! from that round's scores alone (`docs/spec/competitions.md`, "A validator's round").
//!
//! The tasks are not published. The [`Job::Score`] of such a round lists the contestants as
//! responses without outputs, and the host runs their submissions before it scores them.

use ganglion_consensus::ledger::State;
use ganglion_types::extensions::MILLION;
use ganglion_types::weights::score_leaf;
use ganglion_types::{Digest, Hotkey, ItemId, Uid, average};

use super::event::{RoundEvent, VoidReason};
use crate::effect::{Effect, MinerScore, Report};
use crate::input::{Job, JobId, Response};
use crate::participant::Participant;

impl Participant {
    pub(super) fn is_competition(&self) -> bool {
        self.state.hyperparameters().extensions.competition.is_some()
    }

    fn contestants(&self) -> impl Iterator<Item = (Uid, Hotkey)> {
        let uids = self.state.contestants().into_iter();
        uids.filter_map(|uid| Some((uid, self.state.participant(uid)?.hotkey)))
    }

    /// Starts the job that runs and scores the submissions on the tasks that job `made` generated.
    pub(super) fn evaluate(&mut self, made: JobId) {
        if self.round.scoring.is_some() {
            return;
        }
        let response = |(uid, hotkey)| Response { hotkey, uid, outputs: Vec::new(), latency_ms: 0 };
        let responses = self.contestants().map(response).collect();
        let job = self.new_job();
        self.round.scoring = Some(job);
        let due = self.window.saturating_add(self.schedule.weights);
        let deadline_ms = due.saturating_sub(self.now.mono);
        self.send(Effect::Work(Job::Score { job, made, responses, deadline_ms }));
    }

    /// Computes and stores the round's weights. The round is void unless every contestant has
    /// scores.
    pub(super) fn on_evaluated(&mut self, scores: &[(Hotkey, Vec<Option<i64>>)]) {
        let row = |(uid, hotkey): (Uid, Hotkey)| {
            let (_, row) = scores.iter().find(|(of, row)| *of == hotkey && !row.is_empty())?;
            Some((uid, hotkey, row.as_slice()))
        };
        let Some(rows) = self.contestants().map(row).collect::<Option<Vec<_>>>() else {
            self.report_round(RoundEvent::Void(VoidReason::NoScores));
            return self.report(Report::Scored { miners: Vec::new(), void: true });
        };
        let (mut miners, mut means) = (Vec::new(), Vec::new());
        for (uid, hotkey, row) in rows {
            let each = row.iter().map(|score| score.unwrap_or(0).clamp(0, MILLION.into()));
            let tasks = u32::try_from(row.len()).unwrap_or(u32::MAX);
            let score = each.clone().fold(0, i64::saturating_add).checked_div(tasks.into());
            let score = score.unwrap_or(0);
            let average = average::fold(0, score.unsigned_abs(), MILLION);
            let content =
                self.state.submissions().get(&uid).map_or(Digest::ZERO, |one| one.commitment);
            let leaf = |(task, score)| score_leaf(&ItemId::default(), task, uid, &content, score);
            self.round.scored.extend((0..tasks).zip(each).map(leaf));
            miners.push(MinerScore { hotkey, tasks, score, average });
            means.push((uid.get(), average));
        }
        let power = self.config.manifest.task.score_power;
        self.round.evaluated = Some(average::weights(means.into_iter(), power, u16::MAX));
        self.report(Report::Scored { miners, void: false });
    }

    /// The weights of this round; empty if it is void.
    pub(super) fn evaluated_row(&self) -> Vec<(u16, u16)> {
        match &self.round.evaluated {
            Some(row) if row.is_empty() => {
                placeholder(&self.state).map(|uid| (uid, u16::MAX)).into_iter().collect()
            }
            row => row.clone().unwrap_or_default(),
        }
    }
}

/// The uid to weigh when every submission scored 0, since a vector cannot be empty. The manifest's
/// rules ensure that there is one.
fn placeholder(state: &State) -> Option<u16> {
    let uids = 0..state.parameters_to_come().hyperparameters.max_allowed_uids;
    // Prefer the highest vacant uid, because it is the last to be assigned.
    let vacant = uids.rev().find(|uid| state.participant(Uid::new(*uid)).is_none());
    vacant.or_else(|| {
        let contestants = state.contestants();
        let mut idle = state.participants().filter(|(_, one)| !one.permit).map(|(uid, _)| uid);
        idle.find(|uid| !contestants.contains(uid)).map(Uid::get)
    })
}
