//! This node's reports to the authors of submissions. A report survives restarts, and is kept as
//! long as the ledger has the submission's row or lists it as a former leader.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;

use ganglion_api::{has_private_entries, reads_all, reigns};
use ganglion_base::lock;
use ganglion_consensus::ledger::{State, Submission, SubmissionStatus, TrackState};
use ganglion_types::{Epoch, Hotkey, Role, proto};
use ganglion_worker::{Means, Measure, printable};
use serde::{Deserialize, Serialize};

use super::details::{CountedReasons, Details};
use super::live::GAPS_MAX;
use super::{RECENT_ROUNDS, file};

/// Maximum size of each text in a report, in bytes.
const TEXT_BYTES: usize = 512;

/// The result of evaluating a submission in one round. The score is in millionths.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Round {
    pub(crate) epoch: u64,
    pub(crate) score: i64,
    /// The evaluation's error message, which may quote the submission's output.
    pub(crate) problem: Option<String>,
    pub(crate) problem_code: Option<String>,
    pub(crate) reasons: CountedReasons,
    pub(crate) metrics: Vec<Measure>,
    /// Whether the metrics leave out a task that the submission failed.
    pub(crate) has_gaps: bool,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Mean {
    count: u32,
    sum: i64,
}

impl Mean {
    const fn add(&mut self, score: i64) {
        self.count = self.count.saturating_add(1);
        self.sum = self.sum.saturating_add(score);
    }

    fn get(self) -> Option<i64> {
        self.sum.checked_div(self.count.into())
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Report {
    transfer_problem: Option<String>,
    /// The last certified epoch at which this validator was not allowed to fetch the submission.
    denied_at: Option<u64>,
    /// Identifies the trial that the means cover, by its first epoch and the epoch in which the
    /// opposing leader won.
    trial: Option<(u64, Option<u64>)>,
    /// The submission's mean score over its trial and its rounds as leader.
    score: Mean,
    trial_score: Mean,
    /// The opposing leader's mean score over the trial.
    leader_score: Mean,
    recent_score: Option<i64>,
    metrics: Means,
    /// The share of the rounds in `metrics` that leave out a task.
    gaps: Option<f64>,
    /// Release 0.7.0 stored this instead of `gaps`, if any round had one.
    since_gap: Option<u32>,
    /// The epoch in which the submission took the lead.
    won_at: Option<u64>,
    last_epoch: u64,
    /// The most recent problem in an evaluation, with its epoch.
    problem: Option<(u64, String)>,
    problem_code: Option<String>,
    /// The most recent reasons of the scorer, with their epoch.
    reasons: Option<(u64, CountedReasons)>,
    /// Rounds whose weights are still secret. Their scores would let others copy the weights.
    unrevealed: Vec<Round>,
}

/// The leader against which a round is compared: the epoch in which it took the lead, and its score
/// in that round.
type LeaderResult = (Option<u64>, Option<i64>);

impl Report {
    /// Adds a round whose weights have been revealed. Resets the means when the trial restarts, as
    /// the ledger does, but not for a second trial.
    fn publish(&mut self, row: &Submission, round: Round, (leader, leader_score): LeaderResult) {
        let starts = row.starts.map_or(0, Epoch::get);
        if (starts..row.decided_at.map_or(u64::MAX, Epoch::get)).contains(&round.epoch) {
            if self.trial.replace((starts, leader)) != Some((starts, leader)) {
                (self.score, self.trial_score, self.leader_score, self.metrics) =
                    Default::default();
            }
            self.trial_score.add(round.score);
            if let Some(score) = leader_score {
                self.leader_score.add(score);
            }
            self.count(&round, u32::MAX);
            self.recent_score = self.trial_score.get();
        } else if self.won_at.is_some() {
            let before = self.recent_score.or(self.score.get()).unwrap_or(round.score);
            self.count(&round, RECENT_ROUNDS);
            let window = i64::from(self.score.count.min(RECENT_ROUNDS));
            self.recent_score = Some(before + (round.score - before) / window);
        }

        if let Some(problem) = round.problem {
            self.problem = Some((round.epoch, problem));
            self.problem_code = round.problem_code;
        }
        if !round.reasons.is_empty() {
            self.reasons = Some((round.epoch, round.reasons));
        }
    }

    fn gaps(&self) -> f64 {
        self.gaps.unwrap_or(self.since_gap.is_some().into())
    }

    fn count(&mut self, round: &Round, window: u32) {
        self.score.add(round.score);
        // A failed round shows as a gap. Omitting the metrics would hide why they are withheld.
        let has_failed = round.has_gaps && round.metrics.is_empty();
        if !has_failed {
            self.metrics.add_round(&round.metrics, window);
        }
        let gaps = self.gaps();
        let window = f64::from(self.score.count.min(window));
        self.gaps = Some(gaps + (f64::from(round.has_gaps) - gaps) / window);
        self.last_epoch = round.epoch;
    }

    /// Replaces each evaluation error message with its code, or with `failed` for reports that
    /// release 0.2.0 stored without codes.
    fn keep_only_codes(&mut self) {
        if let Some((_, text)) = &mut self.problem {
            *text = self.problem_code.as_deref().unwrap_or("failed").into();
        }
        for round in &mut self.unrevealed {
            if let Some(text) = &mut round.problem {
                *text = round.problem_code.as_deref().unwrap_or("failed").into();
            }
        }
    }

    fn to_proto(&self, is_for_author: bool) -> proto::SubmissionReport {
        let details = Details {
            trial_score: self.trial_score.get(),
            recent_score: self.recent_score,
            metrics: self.metrics.get(),
            has_gaps: self.gaps() > GAPS_MAX,
            problem_code: self.problem_code.clone(),
            reasons: if is_for_author { self.reasons.clone() } else { None },
        };
        let mut sent = proto::SubmissionReport {
            transfer_problem: self.transfer_problem.clone().unwrap_or_default(),
            rounds: self.score.count,
            last_epoch: self.last_epoch,
            score: self.score.get().unwrap_or(0),
            leader_score: self.leader_score.get(),
            ..proto::SubmissionReport::default()
        };
        (sent.problem_epoch, sent.problem) = self.problem.clone().unwrap_or_default();
        sent.details = serde_json::to_vec(&details).unwrap_or_default();
        sent
    }
}

#[derive(Debug, Default)]
struct Table {
    reports: BTreeMap<String, Report>,
    is_changed: bool,
}

impl Table {
    /// Sets `denied_at` on the active submissions if `me` is a validator that may not fetch them
    /// because they are private.
    fn note_denied(&mut self, state: &State, me: &Hotkey) {
        let role = state
            .uid_of(me)
            .and_then(|uid| state.participant(uid))
            .map(|participant| participant.role);
        if !has_private_entries(state) || role != Some(Role::Validator) || reads_all(state, me) {
            return;
        }
        let rows = state.submissions().values();
        let epoch = state.epoch().get();
        for row in rows.filter(|row| row.status.is_pending() || row.status.is_evaluated()) {
            let report = self.reports.entry(key(row)).or_default();
            self.is_changed |= report.denied_at.replace(epoch) != Some(epoch);
        }
    }

    /// Publishes the rounds whose weights `me` has revealed, and drops the reports that the ledger
    /// no longer refers to.
    fn follow(&mut self, state: &State, me: &Hotkey) {
        let rows: BTreeMap<_, _> =
            state.submissions().iter().map(|(uid, row)| (key(row), (*uid, row))).collect();
        let own = state.uid_of(me);
        // The weights of epoch `e` are revealed in the cut of `e + 1` at the earliest.
        let is_revealed = |epoch: u64| {
            let mut sealed = state.commits().filter(|(commit, _)| Some(commit.uid) == own);
            epoch < state.epoch().get() && sealed.all(|(commit, _)| commit.epoch.get() != epoch)
        };

        let mut due = Vec::new();
        let mut winners = BTreeMap::new();
        for (key, report) in &mut self.reports {
            if let Some((_, row)) =
                rows.get(key).filter(|(_, row)| row.status != SubmissionStatus::Lost)
            {
                let won_at = row.decided_at.map(Epoch::get);
                self.is_changed |= std::mem::replace(&mut report.won_at, won_at) != won_at;
            }
            for round in report.unrevealed.extract_if(.., |round| is_revealed(round.epoch)) {
                // Leaders of several tracks can win in one epoch.
                let commitment = commitment_in(key).to_owned();
                winners.insert((report.won_at, commitment, round.epoch), round.score);
                due.push((key.clone(), round));
            }
        }
        self.is_changed |= !due.is_empty();

        for (key, round) in due {
            let Some((uid, row)) = rows.get(&key) else { continue };
            let epoch = Epoch::new(round.epoch);
            let reign =
                reigns(TrackState::of_miner(state, *uid)).find(|reign| reign.since <= epoch);
            let reign = reign.filter(|reign| reign.until.is_none_or(|until| epoch < until));
            let leader = reign.map(|reign| reign.since.get());
            let commitment = reign.and_then(|reign| reign.submission).map(|digest| digest.to_hex());
            let score =
                commitment.and_then(|hex| winners.get(&(leader, hex, round.epoch)).copied());
            if let Some(report) = self.reports.get_mut(&key) {
                report.publish(row, round, (leader, score));
            }
        }

        let before = self.reports.len();
        self.reports.retain(|key, report| {
            let mut listed = TrackState::all(state).flat_map(reigns);
            rows.contains_key(key) || listed.any(|reign| Some(reign.since.get()) == report.won_at)
        });
        self.is_changed |= self.reports.len() < before;
    }
}

#[derive(Debug)]
pub(crate) struct EntryReports {
    path: PathBuf,
    table: Mutex<Table>,
}

/// Returns the key that identifies a ledger row. It includes the submission's epoch, so
/// resubmitting the same bytes starts a new report.
pub(crate) fn key(row: &Submission) -> String {
    let author = hex::encode(row.author.as_bytes());
    let commitment = row.commitment.to_hex();
    format!("{author}/{commitment}/{}", row.submitted_at)
}

fn commitment_in(key: &str) -> &str {
    key.split('/').nth(1).unwrap_or_default()
}

/// Converts `text` to a single printable line of at most `TEXT_BYTES` bytes.
pub(crate) fn bounded(text: &str) -> String {
    let mut text = printable(text.as_bytes(), TEXT_BYTES);
    text.truncate(text.floor_char_boundary(TEXT_BYTES));
    text
}

impl EntryReports {
    pub(crate) fn open(path: PathBuf) -> Self {
        let reports = file::load(&path);
        Self { path, table: Mutex::new(Table { reports, is_changed: false }) }
    }

    pub(crate) fn transfer_problem(&self, row: &Submission) -> Option<String> {
        lock(&self.table).reports.get(&key(row))?.transfer_problem.clone()
    }

    /// Sets or clears the reason why the archive of `row` cannot be fetched or unpacked.
    pub(crate) fn set_transfer_problem(&self, row: &Submission, problem: Option<&str>) {
        let problem = problem.map(bounded);
        if self.transfer_problem(row) != problem {
            let mut table = lock(&self.table);
            table.reports.entry(key(row)).or_default().transfer_problem = problem;
            table.is_changed = true;
        }
    }

    pub(crate) fn denied_at(&self, row: &Submission) -> Option<u64> {
        lock(&self.table).reports.get(&key(row))?.denied_at
    }

    /// Records each submission's unrevealed result, replacing any earlier result for the same
    /// epoch.
    pub(crate) fn add_rounds(&self, rounds: Vec<(&Submission, Round)>, only_codes: bool) {
        let mut table = lock(&self.table);
        for (row, round) in rounds {
            let rounds = &mut table.reports.entry(key(row)).or_default().unrevealed;
            rounds.retain(|other| other.epoch != round.epoch);
            rounds.push(Round { problem: round.problem.as_deref().map(bounded), ..round });
        }
        if only_codes {
            table.reports.values_mut().for_each(Report::keep_only_codes);
        }
        table.is_changed = true;
    }

    pub(crate) fn of(&self, row: &Submission, is_for_author: bool) -> proto::SubmissionReport {
        let table = lock(&self.table);
        table.reports.get(&key(row)).map_or_default(|report| report.to_proto(is_for_author))
    }

    /// Returns the public report on the submission that took the lead in epoch `won_at`.
    pub(crate) fn of_winner(
        &self,
        won_at: u64,
        commitment: &[u8],
    ) -> Option<proto::SubmissionReport> {
        let table = lock(&self.table);
        let commitment = hex::encode(commitment);
        let mut winners = table.reports.iter().filter(|(_, report)| report.won_at == Some(won_at));
        let (_, report) = winners.find(|(key, _)| commitment_in(key) == commitment)?;
        Some(report.to_proto(false))
    }

    /// Updates the reports to match `state`, and writes the file if anything changed. Blocks on
    /// disk I/O.
    pub(crate) fn update(&self, state: &State, me: &Hotkey) {
        let mut table = lock(&self.table);
        table.follow(state, me);
        table.note_denied(state, me);
        if !std::mem::take(&mut table.is_changed) {
            return;
        }
        let reports = table.reports.clone();
        drop(table);
        file::save(&self.path, &reports);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_frequent_gaps_withhold_the_metrics() {
        let is_withheld = |failures| {
            let mut report = Report::default();
            for round in 0..20 {
                report.count(&Round { has_gaps: round < failures, ..Round::default() }, u32::MAX);
            }
            Details::read(&report.to_proto(false).details).unwrap().has_gaps
        };
        assert_eq!([0, 1, 6].map(is_withheld), [false, false, true]);
    }
}
