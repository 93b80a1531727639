//! Parses the reasons that a scorer gives for its scores, and counts them in bounded memory.

use std::cmp::Reverse;

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::lines::printable;

/// Maximum length of one reason.
pub const REASON_BYTES: usize = 256;
/// Maximum number of reasons reported for one miner and round.
pub const REASONS_MAX: usize = 5;
/// Maximum number of distinct texts counted, separately for important and ordinary reasons.
const DISTINCT_MAX: usize = 16;
/// Label of the entry that sums up the reasons not listed individually.
const OTHERS: &str = "other reasons";

/// Sanitises `text` to one line of at most [`REASON_BYTES`], without control characters.
#[must_use]
pub fn shortened(text: &str) -> String {
    let mut text = printable(text.as_bytes(), REASON_BYTES);
    if text.len() > REASON_BYTES {
        text.truncate(text.floor_char_boundary(REASON_BYTES - 3));
        text.push_str("...");
    }
    text
}

#[derive(Deserialize)]
struct ReasonsReply<'a> {
    #[serde(borrow)]
    reasons: Vec<&'a RawValue>,
}

/// Extracts the reason for each of `count` answers from a `score` result. Malformed reasons are
/// ignored, and never invalidate a score.
pub(crate) fn of_reply(result: &str, count: usize) -> Vec<Option<String>> {
    match serde_json::from_str::<ReasonsReply<'_>>(result) {
        Ok(ReasonsReply { reasons }) if reasons.len() == count => {
            let text = |reason: &RawValue| serde_json::from_str::<String>(reason.get()).ok();
            let texts = reasons.into_iter().map(|reason| Some(shortened(&text(reason)?)));
            texts.map(|text| text.filter(|text| !text.is_empty())).collect()
        }
        _ => vec![None; count],
    }
}

/// How often each reason was given for one miner's answers.
#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
pub struct Reasons {
    important: Vec<(String, u32)>,
    ordinary: Vec<(String, u32)>,
    uncounted: u32,
}

impl Reasons {
    /// Counts a scorer's reason for one answer.
    pub fn add(&mut self, text: &str) {
        self.uncounted = self.uncounted.saturating_add(count(&mut self.ordinary, text, 1));
    }

    /// Counts a reason that applies to `tasks` tasks, and takes priority over ordinary reasons.
    pub fn add_important(&mut self, text: &str, tasks: usize) {
        let tasks = u32::try_from(tasks).unwrap_or(u32::MAX);
        self.uncounted = self.uncounted.saturating_add(count(&mut self.important, text, tasks));
    }

    /// Returns at most [`REASONS_MAX`] texts with their counts, the most frequent first. If there
    /// are more, the last entry sums up the rest.
    #[must_use]
    pub fn most_frequent(&self) -> Vec<(String, u32)> {
        let by_count = |mut reasons: Vec<(String, u32)>| {
            reasons.sort_by_key(|(_, count)| Reverse(*count));
            reasons
        };
        let mut all = by_count(self.important.clone());
        all.extend(by_count(self.ordinary.clone()));
        if all.len() <= REASONS_MAX {
            return by_count(all);
        }
        let rest = all.split_off(REASONS_MAX - 1);
        let rest = rest.iter().fold(self.uncounted, |sum, (_, count)| sum.saturating_add(*count));
        let mut all = by_count(all);
        all.push((OTHERS.into(), rest));
        all
    }
}

/// Adds `times` to the count of `text`. Returns `times` if the table is full, and otherwise 0.
fn count(counts: &mut Vec<(String, u32)>, text: &str, times: u32) -> u32 {
    let text = shortened(text);
    if let Some((_, count)) = counts.iter_mut().find(|(known, _)| *known == text) {
        *count = count.saturating_add(times);
    } else if counts.len() == DISTINCT_MAX {
        return times;
    } else if times > 0 && !text.is_empty() {
        counts.push((text, times));
    }
    0
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_list_with_one_entry_per_answer_gives_reasons() {
        let read = |reasons| of_reply(&json!({"reasons": reasons}).to_string(), 3);
        assert_eq!(read(json!(["a\u{1b}[2J\nb", 7, ""])), [Some("a[2J b".into()), None, None]);
        for other in [json!(["a", "b"]), json!("abc"), json!({"0": "a"}), json!(null)] {
            assert_eq!(read(other), [None, None, None]);
        }
    }

    #[test]
    fn a_long_reason_is_cut_between_characters_and_only_once() {
        for text in ["x".repeat(1 << 20), "語".repeat(200)] {
            let short = shortened(&text);
            assert!(short.len() <= REASON_BYTES && short.ends_with("..."), "{short}");
            assert_eq!(shortened(&short), short);
        }
    }

    #[test]
    fn overflow_keeps_important_reasons_and_the_total_count() {
        let mut reasons = Reasons::default();
        (0..100).for_each(|number| reasons.add(&format!("off by {}", number.max(9))));
        reasons.add_important("late", 1);
        let listed = reasons.most_frequent();
        let listed: Vec<_> = listed.iter().map(|(text, count)| (text.as_str(), *count)).collect();
        let expected =
            [("off by 9", 10), ("late", 1), ("off by 10", 1), ("off by 11", 1), (OTHERS, 88)];
        assert_eq!(listed, expected);
    }
}
