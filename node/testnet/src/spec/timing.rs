//! The times of `[testnet]`: the epoch length, or the times of the workers that it is derived from.

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_config::manifest::round;
use ganglion_config::manifest::round::DEFAULT_EPOCH_MS;
use ganglion_types::{Competition, Phases, TaskSpec};

use super::{Override, field};

const EPOCH_LENGTH: Field =
    field!("epoch_length", "duration", "2s to 24h", "\"10s\"", "Time from one epoch to the next.");
const ANSWER_TIME: Field = field!(
    "answer_time",
    "duration",
    "above 0",
    "\"3s\"",
    "Time for a miner to answer all tasks of all validators."
);
const SCORING_TIME: Field = field!(
    "scoring_time",
    "duration",
    "above 0",
    "\"1s\"",
    "Time for a validator to score all answers."
);
pub(super) const WORKER_STARTUP_TIMEOUT: Field = field!(
    "worker_startup_timeout",
    "duration",
    "1s to 24h",
    "\"15m\"",
    "Time for a worker to load its model."
);

/// Phases that answer time and scoring time determine.
const DERIVED: [&str; 4] = ["commit_deadline", "margin", "weights", "least_window"];

/// The times that the file gives, in milliseconds.
pub(super) struct Timing {
    epoch: Option<u64>,
    answer: Option<u64>,
    scoring: Option<u64>,
    pub(super) worker_startup: Option<u64>,
}

impl Timing {
    pub(super) fn read(notes: &mut Notes, section: &mut Section<'_>) -> Self {
        let within = |least: u64, rule: &'static str| {
            move |found: &Found<'_>| {
                let ms = take::duration_ms(found)?;
                if (least..=86_400_000).contains(&ms) { Ok(ms) } else { Err(rule.to_owned()) }
            }
        };
        let positive = within(1, "must be 1ms to 24h");
        let startup = within(1_000, "must be 1s to 24h");
        Self {
            epoch: section.read(notes, &EPOCH_LENGTH, take::duration_ms),
            answer: section.read(notes, &ANSWER_TIME, positive),
            scoring: section.read(notes, &SCORING_TIME, positive),
            worker_startup: section.read(notes, &WORKER_STARTUP_TIMEOUT, startup),
        }
    }

    /// Gives a competition time for all its trials, unless the file sets the times itself.
    pub(super) fn fit(&mut self, competition: Option<Competition>, overrides: &[Override]) {
        let is_derived = |one: &Override| one.table == "phases" && DERIVED.contains(&one.key);
        if self.epoch.is_none() && !overrides.iter().any(is_derived) {
            self.answer = self.answer.or(competition.map(|rules| rules.round_ms()));
        }
    }

    /// The epoch length in milliseconds, and the phases before `[manifest.phases]` is applied.
    pub(super) fn schedule(
        &self,
        notes: &mut Notes,
        task: &TaskSpec,
        overrides: &[Override],
    ) -> (u64, Phases) {
        let plain = (self.epoch.unwrap_or(DEFAULT_EPOCH_MS), Phases::default());
        let key = match (self.answer, self.scoring) {
            (None, None) => return plain,
            (Some(_), _) => ANSWER_TIME.key,
            (None, Some(_)) => SCORING_TIME.key,
        };
        let phases = overrides.iter().filter(|one| one.table == "phases");
        let phases = phases.filter(|one| DERIVED.contains(&one.key));
        let conflicts = phases
            .map(|one| format!("manifest.phases.{}", one.key))
            .chain(self.epoch.map(|_| "testnet.epoch_length".to_owned()));
        for field in conflicts {
            let rule = format!("cannot be combined with testnet.{key}, which determines it");
            notes.broken(&field, rule, "Remove one of the two.".into());
        }
        round::derive_schedule(self.answer, self.scoring, task).unwrap_or_else(|error| {
            notes.broken(
                &format!("testnet.{key}"),
                error.to_string(),
                "Shorten the answer time or the scoring time.".into(),
            );
            plain
        })
    }
}
