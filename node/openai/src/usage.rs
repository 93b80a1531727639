//! Parses and aggregates the token counts that servers report.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{Output, Usage};

/// A breakdown of a [`Usage`], as reported by the model server. Unreported counts are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UsageDetails {
    /// The part of `prompt_tokens` that came from the server's cache.
    pub cached_tokens: u32,
    /// The part of `completion_tokens` that is reasoning.
    pub reasoning_tokens: u32,
}

impl UsageDetails {
    /// Returns whether both counts are 0.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Adds the counts that are not 0 to a `usage` object of chat or legacy completions.
    pub fn add_to(self, usage: &mut Value) {
        if self.cached_tokens > 0 {
            usage["prompt_tokens_details"] = json!({"cached_tokens": self.cached_tokens});
        }
        if self.reasoning_tokens > 0 {
            usage["completion_tokens_details"] = json!({"reasoning_tokens": self.reasoning_tokens});
        }
    }
}

/// The `usage` field of a server's response.
#[derive(Debug, Deserialize)]
pub(crate) struct UsageReport {
    prompt_tokens: Option<u32>,
    completion_tokens: Option<u32>,
    prompt_tokens_details: Option<ReportedDetails>,
    completion_tokens_details: Option<ReportedDetails>,
    /// `SGLang` reports this count here instead of in `completion_tokens_details`.
    reasoning_tokens: Option<u32>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
struct ReportedDetails {
    cached_tokens: Option<u32>,
    reasoning_tokens: Option<u32>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    prompt: u32,
    cached: u32,
    completion: u32,
    reasoning: u32,
}

impl Counts {
    /// Overwrites the counts with those of a later report, except where it has 0 or none.
    fn update(&mut self, later: &UsageReport) {
        let reasoning = later.completion_tokens_details.and_then(|part| part.reasoning_tokens);
        for (count, later) in [
            (&mut self.prompt, later.prompt_tokens),
            (&mut self.cached, later.prompt_tokens_details.and_then(|part| part.cached_tokens)),
            (&mut self.completion, later.completion_tokens),
            (&mut self.reasoning, reasoning.max(later.reasoning_tokens)),
        ] {
            *count = later.filter(|later| *later > 0).unwrap_or(*count);
        }
    }
}

/// The usage reports of one response.
///
/// A report replaces earlier ones, because counts may be cumulative. With several choices, a report
/// applies to one choice if its chunk has only that choice (vLLM and `SGLang`), or if it follows
/// the end of a choice while others continue (`llama-server`). Otherwise it is the total.
#[derive(Clone, Debug, Default)]
pub(crate) struct UsageTally {
    total: Option<Counts>,
    choices: Vec<Counts>,
    /// The choice that finished most recently, unless a usage-only chunk has followed.
    pub(crate) ended: Option<usize>,
    /// Whether usage-only chunks apply to the most recently finished choice instead of the total.
    is_per_choice: bool,
}

impl Output {
    /// Records a usage report. `choice_index` is set if the report's chunk has exactly one choice.
    pub(crate) fn count_usage(&mut self, report: &UsageReport, choice_index: Option<usize>) {
        let ended = self.choices.iter().filter(|choice| choice.finish.is_some()).count();
        let tally = &mut self.tally;
        let choice_index = choice_index.or_else(|| {
            let last = tally.ended.take()?;
            if tally.total.is_some() {
                return None;
            }
            tally.is_per_choice |= ended < self.count;
            tally.is_per_choice.then_some(last)
        });
        let index = match choice_index {
            Some(index) if self.count > 1 => index,
            _ => return self.count_total(report),
        };
        tally.choices.resize(self.count, Counts::default());
        tally.choices[index].update(report);
        let sum = |count: fn(&Counts) -> u32| {
            tally.choices.iter().map(count).fold(0, u32::saturating_add)
        };
        // Each of a prompt's `n` choices reports that prompt's tokens, so divide the sum by `n`.
        let n = u32::try_from(self.count / self.prompts).unwrap_or(1).max(1);
        let counts = Counts {
            prompt: tally.choices[index].prompt.max(sum(|choice| choice.prompt) / n),
            cached: sum(|choice| choice.cached) / n,
            completion: sum(|choice| choice.completion),
            reasoning: sum(|choice| choice.reasoning),
        };
        self.set_counts(counts);
    }

    /// Records a usage report that covers all choices.
    pub(crate) fn count_total(&mut self, report: &UsageReport) {
        let total = self.tally.total.get_or_insert_default();
        total.update(report);
        let total = *total;
        self.set_counts(total);
    }

    fn set_counts(&mut self, counts: Counts) {
        self.usage = Usage { prompt_tokens: counts.prompt, completion_tokens: counts.completion };
        self.details =
            UsageDetails { cached_tokens: counts.cached, reasoning_tokens: counts.reasoning };
    }
}
