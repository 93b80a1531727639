//! This node's reports to the authors of submissions. A report survives restarts, and is kept as
//! long as the ledger has the submission's row.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;

use ganglion_base::files::{self, Access};
use ganglion_consensus::ledger::{State, Submission};
use ganglion_types::proto;
use ganglion_worker::printable;
use serde::{Deserialize, Serialize};

use super::{LOG, lock};

/// Maximum size of each text in a report, in bytes.
const TEXT_BYTES: usize = 512;
/// Size limit of the file: enough for 4,096 reports with every text at its maximum size.
const FILE_BYTES: u64 = 32 << 20;

/// One evaluation. Scores are millionths.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Round {
    pub(super) epoch: u64,
    pub(super) score: i64,
    pub(super) leader_score: Option<i64>,
    pub(super) problem: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Mean {
    count: u32,
    sum: i64,
}

impl Mean {
    const fn add(&mut self, score: i64) {
        (self.count, self.sum) = (self.count.saturating_add(1), self.sum.saturating_add(score));
    }

    fn get(self) -> Option<i64> {
        self.sum.checked_div(self.count.into())
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Report {
    transfer_problem: Option<String>,
    score: Mean,
    leader_score: Mean,
    last_epoch: u64,
    /// The most recent problem in an evaluation, with its epoch.
    problem: Option<(u64, String)>,
    /// Rounds whose weights are still secret. Their scores would let others copy the weights.
    unrevealed: Vec<Round>,
}

impl Report {
    /// Publishes the rounds before `epoch`, and returns whether there were any.
    fn publish_before(&mut self, epoch: u64) -> bool {
        let due: Vec<Round> = self.unrevealed.extract_if(.., |round| round.epoch < epoch).collect();
        for round in &due {
            self.score.add(round.score);
            round.leader_score.into_iter().for_each(|score| self.leader_score.add(score));
            self.last_epoch = round.epoch;
            if let Some(problem) = &round.problem {
                self.problem = Some((round.epoch, problem.clone()));
            }
        }
        !due.is_empty()
    }
}

#[derive(Debug, Default)]
struct Table {
    reports: BTreeMap<String, Report>,
    is_changed: bool,
}

#[derive(Debug)]
pub(super) struct Reports {
    path: PathBuf,
    table: Mutex<Table>,
}

/// Returns the key that identifies a ledger row. It includes the submission's epoch, so
/// resubmitting the same bytes starts a new report.
pub(super) fn key(row: &Submission) -> String {
    let (author, commitment) = (hex::encode(row.author.as_bytes()), row.commitment.to_hex());
    format!("{author}/{commitment}/{}", row.submitted_at)
}

/// Converts `text` to a single printable line of at most `TEXT_BYTES` bytes.
pub(super) fn bounded(text: &str) -> String {
    let mut text = printable(text.as_bytes(), TEXT_BYTES);
    text.truncate(text.floor_char_boundary(TEXT_BYTES));
    text
}

impl Reports {
    /// Reads the file. A missing or damaged one means no reports, since nothing depends on them.
    pub(super) fn open(path: PathBuf) -> Self {
        let bytes = files::read_bytes(&path, FILE_BYTES).unwrap_or_default();
        let reports = serde_json::from_slice(&bytes).unwrap_or_default();
        Self { path, table: Mutex::new(Table { reports, is_changed: false }) }
    }

    pub(super) fn transfer_problem(&self, row: &Submission) -> Option<String> {
        lock(&self.table).reports.get(&key(row))?.transfer_problem.clone()
    }

    /// Sets or clears the reason why the archive of `row` cannot be fetched or unpacked.
    pub(super) fn set_transfer_problem(&self, row: &Submission, problem: Option<&str>) {
        let problem = problem.map(bounded);
        if self.transfer_problem(row) != problem {
            let mut table = lock(&self.table);
            table.reports.entry(key(row)).or_default().transfer_problem = problem;
            table.is_changed = true;
        }
    }

    pub(super) fn has_round(&self, row: &Submission, epoch: u64) -> bool {
        let table = lock(&self.table);
        let report = table.reports.get(&key(row));
        report.is_some_and(|report| report.unrevealed.iter().any(|round| round.epoch == epoch))
    }

    /// Adds a round, in place of an earlier one of the same epoch.
    pub(super) fn add_round(&self, row: &Submission, round: Round) {
        let mut table = lock(&self.table);
        let rounds = &mut table.reports.entry(key(row)).or_default().unrevealed;
        rounds.retain(|other| other.epoch != round.epoch);
        rounds.push(Round { problem: round.problem.as_deref().map(bounded), ..round });
        table.is_changed = true;
    }

    pub(super) fn of(&self, row: &Submission) -> proto::SubmissionReport {
        let report = lock(&self.table).reports.get(&key(row)).cloned().unwrap_or_default();
        let mut sent = proto::SubmissionReport::default();
        sent.transfer_problem = report.transfer_problem.unwrap_or_default();
        (sent.rounds, sent.last_epoch) = (report.score.count, report.last_epoch);
        sent.score = report.score.get().unwrap_or(0);
        sent.leader_score = report.leader_score.get();
        (sent.problem_epoch, sent.problem) = report.problem.unwrap_or_default();
        sent
    }

    /// Drops the reports whose rows are gone, publishes the rounds whose weights are revealed, and
    /// writes the file if anything changed. Blocks.
    pub(super) fn update(&self, state: &State) {
        let rows: std::collections::BTreeSet<_> = state.submissions().values().map(key).collect();
        let mut table = lock(&self.table);
        let Table { reports, is_changed } = &mut *table;
        let before = reports.len();
        reports.retain(|key, _| rows.contains(key));
        *is_changed |= reports.len() < before;
        for report in reports.values_mut() {
            // The weights of epoch `e` are revealed in the cut of `e + 1`.
            *is_changed |= report.publish_before(state.epoch().get());
        }
        if !std::mem::take(is_changed) {
            return;
        }
        let bytes = serde_json::to_vec(reports).unwrap_or_default();
        drop(table);
        if let Err(error) = files::write_atomic(&self.path, &bytes, Access::Private, true) {
            tracing::warn!(target: LOG, %error, "cannot save the reports on submissions");
        }
    }
}
