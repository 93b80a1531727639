//! The record of one round.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use ganglion_api::rounds::{
    MinerOutcome, MinerReasons, MinerRound, RoundProblem, RoundReport, ScoreReason, ValidatorRound,
    ValidatorScore,
};
use ganglion_api::states::NodeRole;
use ganglion_consensus::ledger::{State, TrackState};
use ganglion_subnet::Absence;
use ganglion_types::{Epoch, Hotkey, Role};
use ganglion_worker::reasons::Reasons;

use super::Cause;
use super::measured::Measured;
use super::own_scores::{self, Reported};
use crate::driver::lag::LAGGING;

/// The outcome of a miner's task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Answered in time.
    Answered,
    /// Not answered before the deadline.
    Late,
    /// The answer exceeded the size limit.
    TooLarge,
    /// The worker returned an error.
    Failed,
}

impl Outcome {
    pub(crate) const NAMES: [&str; 4] = ["answered", "late", "too_large", "failed"];

    fn export(self, tasks: u64) {
        let result = Self::NAMES[self as usize];
        metrics::counter!("ganglion_round_tasks_total", "result" => result).increment(tasks);
    }
}

/// This node's record of one scoring round.
#[derive(Debug)]
pub struct Round {
    epoch: Epoch,
    /// The node's role; `None` if it has a worker but no uid.
    pub(super) role: Option<Role>,
    pub(super) finished: bool,
    /// When the record was opened, in Unix milliseconds, if it is the first of this process. An
    /// earlier process may have run that round.
    pub(super) first_opened_ms: Option<u64>,
    problems: Vec<(Cause, String)>,
    /// How this node lagged, if that explains its problems.
    pub(super) lag: Option<String>,
    pub(super) mined: MinerRound,
    /// Whether the miner's answers were published.
    pub(super) sent: bool,
    /// The validator's totals. Its per-miner outcomes are kept separately in `miners`.
    pub(super) validated: ValidatorRound,
    /// The tracks that had no scores in a round that counted for others.
    pub(super) void_tracks: Vec<String>,
    /// Whether the validator's worker sets the weights, so that no moving average is involved.
    pub(super) is_weighed: bool,
    pub(super) miners: BTreeMap<Hotkey, MinerOutcome>,
    /// The validator's scores of all miners after this round.
    pub(super) averages: BTreeMap<Hotkey, crate::status::view::ScoreView>,
    /// The miners from which this validator got no answer, each with the reason. There is no reason
    /// if the miner's answers arrived, but all were empty or could not be read.
    pub(super) unanswered: BTreeMap<Hotkey, Option<Absence>>,
    /// The scorer's results, until the leaderboard takes them.
    pub(super) measured: BTreeMap<Hotkey, Measured>,
    /// The score reasons sent to each miner. Unlike `MinerOutcome::problem`, they never quote
    /// scorer errors or probes.
    pub(super) reasons: BTreeMap<Hotkey, Vec<ScoreReason>>,
    /// Miners that earned nothing because the scorer failed on their answers.
    pub(super) unscorable: BTreeSet<Hotkey>,
    /// Number of score requests from each participant while this round was the newest.
    pub(super) requests: BTreeMap<Hotkey, u8>,
    /// The scores that validators reported to this miner, by descending stake.
    pub(super) reported: Vec<Reported>,
}

fn saturating_u32(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}

impl Round {
    /// Creates the record for the epoch after `state`.
    pub fn new(state: &State, role: Option<Role>) -> Self {
        let contestants =
            state.hyperparameters().extensions.competition.map(|_| state.contestants());
        let is_asked = |uid| {
            TrackState::of_miner(state, uid).is_active()
                && contestants.as_ref().is_none_or(|uids| uids.contains(&uid))
        };
        let miners = state
            .participants()
            .filter(|(uid, participant)| participant.role == Role::Miner && is_asked(*uid));
        let miners = miners.map(|(uid, miner)| {
            let uid = uid.get();
            let hotkey = miner.hotkey.to_string();
            (miner.hotkey, MinerOutcome { uid, hotkey, ..MinerOutcome::default() })
        });

        Self {
            epoch: state.next_epoch(),
            role,
            finished: false,
            first_opened_ms: None,
            lag: None,
            problems: Vec::new(),
            mined: MinerRound::default(),
            sent: false,
            validated: ValidatorRound::default(),
            void_tracks: Vec::new(),
            is_weighed: false,
            miners: if role == Some(Role::Validator) { miners.collect() } else { BTreeMap::new() },
            averages: BTreeMap::new(),
            unanswered: BTreeMap::new(),
            measured: BTreeMap::new(),
            reasons: BTreeMap::new(),
            unscorable: BTreeSet::new(),
            requests: BTreeMap::new(),
            reported: Vec::new(),
        }
    }

    pub(super) const fn epoch(&self) -> Epoch {
        self.epoch
    }

    pub(super) fn finish(&mut self) {
        if !self.finished {
            Outcome::Answered.export(self.mined.answered.into());
        }
        self.finished = true;
    }

    pub(super) const fn is_finished(&self) -> bool {
        self.finished
    }

    pub(super) const fn has_problems(&self) -> bool {
        !self.problems.is_empty()
    }

    /// Returns whether all of the round's problems, if any, have this cause.
    pub(super) fn has_only(&self, cause: Cause) -> bool {
        self.problems.iter().all(|(known, _)| *known == cause)
    }

    /// Returns whether a crowded heat's round goes on, and nothing went wrong.
    pub(super) fn is_continued(&self) -> bool {
        self.has_problems() && self.has_only(Cause::Continued)
    }

    /// Records a problem. Only the first of each cause is kept.
    pub fn problem(&mut self, cause: Cause, message: String) {
        if self.problems.iter().all(|(known, _)| *known != cause) {
            metrics::counter!("ganglion_round_problems_total", "cause" => cause.name())
                .increment(1);
            self.problems.push((cause, message));
        }
    }

    /// Replaces the message of a problem, and returns whether the round has that problem.
    pub fn reword(&mut self, cause: Cause, message: &str) -> bool {
        let problem = self.problems.iter_mut().find(|(known, _)| *known == cause);
        problem.map(|(_, text)| *text = message.into()).is_some()
    }

    /// Records that this miner received a batch of tasks.
    pub fn received(&mut self, tasks: usize) {
        self.mined.batches += 1;
        self.mined.tasks += saturating_u32(tasks);
    }

    /// Records the outcome of some of this miner's tasks.
    pub fn count(&mut self, outcome: Outcome, tasks: usize) {
        // Answers can still be dropped, so `finish` exports their number.
        if !matches!(outcome, Outcome::Answered) {
            outcome.export(tasks as u64);
        }
        *match outcome {
            Outcome::Answered => &mut self.mined.answered,
            Outcome::Late => &mut self.mined.late,
            Outcome::TooLarge => &mut self.mined.too_large,
            Outcome::Failed => &mut self.mined.failed,
        } += saturating_u32(tasks);
    }

    /// Records that this miner's answers to a batch are in a bundle, which the validator must
    /// fetch.
    pub const fn bundled(&mut self) {
        self.mined.bundles += 1;
    }

    /// Records that a validator finished fetching this miner's bundle.
    pub fn fetched_by(&mut self, validator: &Hotkey) {
        let validator = validator.to_string();
        if !self.mined.fetched_by.contains(&validator) {
            self.mined.fetched_by.push(validator);
        }
    }

    /// Records how many tasks this validator's worker generated.
    pub const fn made(&mut self, tasks: u32) {
        self.validated.tasks = tasks;
    }

    /// Records how many tasks this validator's worker scored.
    pub fn scored(&mut self, tasks: usize) {
        self.validated.scored_tasks = saturating_u32(tasks);
    }

    /// Records how many answers this validator received from a miner.
    pub fn miner_answered(&mut self, miner: &Hotkey, tasks: usize) {
        self.miners.entry(*miner).and_modify(|miner| miner.answered = saturating_u32(tasks));
        if tasks == 0 {
            self.unanswered.entry(*miner).or_default();
        }
    }

    /// Records why a miner's answers or scores are missing. Only the first reason is kept.
    pub fn miner_problem(&mut self, miner: &Hotkey, problem: String) {
        if let Some(miner) = self.miners.get_mut(miner) {
            miner.problem.get_or_insert(problem);
        }
    }

    /// Records why the scorer rejected a miner's answer. This replaces any earlier, less specific
    /// problem.
    pub fn miner_rejected(&mut self, miner: &Hotkey, reason: String) {
        self.miners.entry(*miner).and_modify(|miner| miner.problem = Some(reason));
    }

    /// Records the score reasons to send to a miner, and whether it earned nothing because the
    /// scorer failed on its answers.
    pub fn miner_reasons(&mut self, miner: &Hotkey, reasons: &Reasons, is_unscorable: bool) {
        let reasons = reasons.most_frequent().into_iter();
        self.reasons
            .insert(*miner, reasons.map(|(text, count)| ScoreReason::new(text, count)).collect());
        self.unscorable.extend(is_unscorable.then_some(*miner));
    }

    /// Records why none of a miner's answers arrived.
    pub(super) fn miner_absent(&mut self, miner: &Hotkey, why: &str) {
        self.miner_problem(miner, why.into());
        self.reasons.insert(*miner, vec![ScoreReason::new(why.into(), self.validated.tasks)]);
    }

    /// Records a miner's service factor.
    pub fn miner_service(&mut self, miner: &Hotkey, factor: f64) {
        self.miners.entry(*miner).and_modify(|miner| miner.service = Some(factor));
    }

    /// Records a miner's mean score, in millionths.
    /// Records the scorer's time for a miner's answers.
    pub fn miner_timed(&mut self, miner: &Hotkey, time: std::time::Duration) {
        if let Some(outcome) = self.miners.get_mut(miner) {
            outcome.scoring_ms = Some(time.as_secs_f64() * 1e3);
        }
    }

    pub(super) fn miner_scored(&mut self, miner: &Hotkey, score: i64) {
        let score = f64::from(i32::try_from(score).unwrap_or(0)) / 1e6;
        self.miners.entry(*miner).and_modify(|miner| miner.score = Some(score));
    }

    /// Records that the worker set the weights itself, with the mean scores in millionths. A miner
    /// without a mean may have answers whose ground truth is not known yet.
    pub fn weighed(&mut self, means: &BTreeMap<Hotkey, i64>) {
        self.is_weighed = true;
        means.iter().for_each(|(miner, score)| self.miner_scored(miner, *score));
    }

    pub(super) fn problems(&self) -> Vec<RoundProblem> {
        let own = self.problems.iter();
        let own = own.map(|(cause, message)| cause.with(self.wording(*cause, message).into()));
        let lag = self.lag.clone().map(|message| RoundProblem { cause: LAGGING.into(), message });
        own.chain(lag).chain(own_scores::round_problem(self)).collect()
    }

    pub(super) fn causes(&self) -> impl Iterator<Item = Cause> {
        self.problems.iter().map(|(cause, _)| *cause)
    }

    /// Qualifies a claim that nothing happened, which this process cannot know of its first round.
    pub(super) const fn since_start(&self) -> &'static str {
        if self.first_opened_ms.is_some() { " since the node started" } else { "" }
    }

    pub(super) fn summary(&self) -> String {
        match self.role {
            Some(Role::Miner) if self.sent && self.mined.batches == 0 => {
                "sent the answers from before the restart".into()
            }
            Some(Role::Miner) if self.mined.batches == 0 => {
                format!("no tasks received{}", self.since_start())
            }
            Some(Role::Miner) => miner_summary(&self.mined),
            Some(Role::Validator) if self.is_continued() => "entries ran".into(),
            Some(Role::Validator) if self.validated.tasks == 0 => {
                format!("no tasks made{}", self.since_start())
            }
            Some(Role::Validator) if !self.finished && self.validated.scored_tasks == 0 => {
                format!("{} tasks sent, not scored yet", self.validated.tasks)
            }
            Some(Role::Validator) => {
                let ValidatorRound { tasks, scored_tasks, marks, void, .. } = self.validated;
                let answered = self.miners.values().filter(|miner| miner.answered > 0).count();
                let miners = self.miners.len();
                let void = match self.void_tracks.join(", ") {
                    _ if void => "; void".into(),
                    names if names.is_empty() => names,
                    names => format!("; void for track {names}"),
                };
                let marks = if marks > 0 { format!(", {marks} marked") } else { String::new() };
                format!(
                    "{answered} of {miners} miners answered, {scored_tasks} of {tasks} tasks scored{marks}{void}"
                )
            }
            None => "not registered".into(),
        }
    }

    pub(super) fn scores(&self) -> Vec<ValidatorScore> {
        self.reported.iter().map(|report| report.score.clone()).collect()
    }

    fn reasons_by_uid(&self) -> Vec<MinerReasons> {
        let of_miner = |(hotkey, reasons): (&Hotkey, &Vec<ScoreReason>)| {
            let uid = self.miners.get(hotkey)?.uid;
            (!reasons.is_empty()).then(|| MinerReasons { uid, reasons: reasons.clone() })
        };
        let mut all: Vec<_> = self.reasons.iter().filter_map(of_miner).collect();
        all.sort_by_key(|entry| entry.uid);
        all
    }

    pub(super) fn report(&self) -> RoundReport {
        let validator = (self.role == Some(Role::Validator)).then(|| {
            let mut miners: Vec<_> = self.miners.values().cloned().collect();
            miners.sort_by_key(|miner| miner.uid);
            ValidatorRound { miners, ..self.validated.clone() }
        });
        RoundReport {
            epoch: self.epoch.get(),
            role: self.role.map_or(NodeRole::Unregistered, NodeRole::from),
            finished: self.finished,
            summary: self.summary(),
            problems: self.problems(),
            miner: (self.role == Some(Role::Miner)).then(|| self.mined.clone()),
            validator,
            scores: self.scores(),
            miner_reasons: self.reasons_by_uid(),
        }
    }
}

fn miner_summary(mined: &MinerRound) -> String {
    let MinerRound { batches, tasks, answered, late, too_large, failed, bundles, fetched_by } =
        mined;
    let validators = ganglion_base::text::counted(batches, "validator");
    let mut text = format!("{answered} of {tasks} tasks from {validators} answered");
    for (count, what) in [(late, "late"), (too_large, "too large"), (failed, "failed")] {
        if *count > 0 {
            let _ = write!(text, ", {count} {what}");
        }
    }
    if *bundles > 0 {
        let _ = write!(text, "; {} of {bundles} bundles fetched", fetched_by.len());
    }
    text
}
