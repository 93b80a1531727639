//! Parses the timing fields of `[testnet]`: the epoch length, or the answer and scoring times from
//! which it is derived.

use ganglion_base::document::{Field, Found, Notes, Section, take};
use ganglion_base::units::show_ms;
use ganglion_config::manifest::round;
use ganglion_config::manifest::round::DEFAULT_EPOCH_MS;
use ganglion_types::{Phases, TaskSpec};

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
const TEMPO: Field =
    field!("tempo", "blocks", "1 to 65535", "360", "Blocks per epoch, for neurons.");
const BLOCK_TIME: Field =
    field!("block_time", "a duration", "such as \"250ms\"", "", "Time from one block to the next.");

pub(crate) const DEFAULT_TEMPO: u16 = 360;

/// The `[manifest.phases]` fields that are derived from the answer and scoring times.
const DERIVED: [&str; 4] = ["commit_deadline", "margin", "weights", "least_window"];

/// The durations that the testnet file sets, in milliseconds.
pub(super) struct Timing {
    epoch: Option<u64>,
    answer: Option<u64>,
    scoring: Option<u64>,
    pub(super) worker_startup: Option<u64>,
    /// Blocks per epoch.
    pub(super) tempo: Option<u16>,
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
        let mut timing = Self {
            epoch: section.read(notes, &EPOCH_LENGTH, take::duration_ms),
            answer: section.read(notes, &ANSWER_TIME, positive),
            scoring: section.read(notes, &SCORING_TIME, positive),
            worker_startup: section.read(notes, &WORKER_STARTUP_TIMEOUT, startup),
            tempo: section.read(notes, &TEMPO, take::number("blocks", 1, u16::MAX.into())),
        };
        if let Some(block) = section.read(notes, &BLOCK_TIME, positive)
            && let Err(rule) = timing.apply_block_time(block)
        {
            let hint = "Set two of the three, so that epoch_length = tempo * block_time.".into();
            notes.broken("testnet.block_time", rule, hint);
        }
        timing
    }

    /// Derives the tempo or the epoch length from the block time.
    fn apply_block_time(&mut self, block: u64) -> Result<(), String> {
        let tempo = match (self.tempo, self.epoch) {
            (None, Some(epoch)) => match u16::try_from(epoch / block) {
                Ok(blocks) if epoch.is_multiple_of(block) => blocks,
                _ => {
                    let epoch = show_ms(epoch);
                    return Err(format!(
                        "must divide epoch_length, {epoch}, into 1 to 65535 blocks"
                    ));
                }
            },
            (tempo, _) => tempo.unwrap_or(DEFAULT_TEMPO),
        };
        let length = block * u64::from(tempo);
        let gives = format!("gives epochs of {} with a tempo of {tempo}", show_ms(length));
        if let Some(epoch) = self.epoch.filter(|epoch| *epoch != length) {
            return Err(format!("{gives}, but epoch_length is {}", show_ms(epoch)));
        }
        if !(2_000..=86_400_000).contains(&length) {
            return Err(format!("{gives}, but an epoch must last {}", EPOCH_LENGTH.bounds));
        }
        self.epoch = Some(length);
        self.tempo = Some(tempo);
        Ok(())
    }

    /// Defaults the answer time to the length of a competition's trials, unless the file sets the
    /// schedule.
    pub(super) fn fit(&mut self, trials_ms: Option<u64>, overrides: &[Override]) {
        let is_derived = |entry: &Override| entry.table == "phases" && DERIVED.contains(&entry.key);
        if self.epoch.is_none() && !overrides.iter().any(is_derived) {
            self.answer = self.answer.or(trials_ms);
        }
    }

    /// Returns the epoch length in milliseconds, and the phases before `[manifest.phases]` is
    /// applied.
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
        let phases = overrides.iter().filter(|entry| entry.table == "phases");
        let phases = phases.filter(|entry| DERIVED.contains(&entry.key));
        let conflicts = phases
            .map(|entry| format!("manifest.phases.{}", entry.key))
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
