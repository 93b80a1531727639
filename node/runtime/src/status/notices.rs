//! Notices: lasting conditions that an operator should know about.
//!
//! The component that detects a condition both sets and clears its notice. A notice is logged when
//! it appears or changes level, and is shown by `GET /v1/status`, `status`, `doctor`, the explorer
//! and the metrics `ganglion_notice` and `ganglion_notice_level`.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

use ganglion_api::condition::Notice;
use ganglion_base::{lock, text};

pub use ganglion_api::condition::NoticeLevel as Level;

/// Log target, which operators name in `log_level`.
const LOG: &str = "ganglion::notices";

/// Maximum length of a notice in characters, since it may quote another program's output.
const TEXT_MAX: usize = 2_000;

/// The notice codes that the metric `ganglion_notice` always exports, as 0 while not set.
pub const CODES: &[&str] = &[
    "halted",
    "other_subnet",
    "wrong_peer_id",
    "clock_wrong",
    "revision_pending",
    "scored_zero",
    "worker_unhealthy",
    "upgrade_pending",
    "upgrade_needs_consent",
    "package_failed",
    "other_tasks",
    "relaunched",
    "unseated",
    "uid_lost",
    "wrong_hotkey",
    "not_admitted",
    "not_served",
    "jumped",
    "needs_checkpoint",
    "conflicting_history",
    "vote_wanted",
    "admission_wanted",
    "successor",
    "bootnode_unreachable",
    "not_scoring",
    "reloading",
    "gpu_failed",
    "stake_concentrated",
    "state_large",
    "log_large",
    "awaiting_history",
    "key_in_use",
    "damaged",
    "history_gaps",
    "disk_low",
    "disk_blocked",
    "lagging",
    "ignored",
    "prize_mismatch",
    "prize_late",
    "prize_gas_low",
    "prize_frozen",
    "prize_stalled",
];

/// The notices whose text is safe to publish. Others may contain paths, addresses or a program's
/// output.
const PUBLIC: [&str; 17] = [
    "prize_mismatch",
    "prize_late",
    "prize_frozen",
    "history_gaps",
    "stake_concentrated",
    "state_large",
    "not_scoring",
    "vote_wanted",
    "admission_wanted",
    "jumped",
    "halted",
    "clock_wrong",
    "revision_pending",
    "upgrade_pending",
    "relaunched",
    "unseated",
    "not_admitted",
];

type Table = BTreeMap<&'static str, (Level, String)>;

/// Returns whether an update needs no new log line. Text changes are ignored because most are
/// countdowns, except in the two notices whose text identifies a package or cut.
fn is_repeated(code: &str, before: &(Level, String), level: Level, text: &str) -> bool {
    before.0 == level && (before.1 == text || !["upgrade_needs_consent", "jumped"].contains(&code))
}

/// A node's active notices. Clones share the same set.
///
/// ```
/// use ganglion_runtime::status::notices::{Level, Notices};
///
/// let notices = Notices::default();
/// notices.set("clock_wrong", Level::Warning, "The clock is 2m ahead. Enable NTP.".into());
/// assert_eq!(notices.list()[0].code, "clock_wrong");
/// notices.clear("clock_wrong");
/// assert!(notices.list().is_empty());
/// ```
#[derive(Clone, Debug, Default)]
pub struct Notices(Arc<Mutex<Table>>);

impl Notices {
    /// Sets or updates a notice. `text` is one or two sentences with the remedy; control characters are escaped.
    pub fn set(&self, code: &'static str, level: Level, text: String) {
        self.put(code, level, &text, false);
    }

    /// Sets a notice like [`Self::set`]. With `force_log`, it is logged even if its level is
    /// unchanged.
    pub(crate) fn put(&self, code: &'static str, level: Level, text: &str, force_log: bool) {
        let text: String = text::line(text).chars().take(TEXT_MAX).collect();
        let before = self.table().insert(code, (level, text.clone()));
        if !force_log && before.is_some_and(|before| is_repeated(code, &before, level, &text)) {
            return;
        }
        match level {
            Level::Info => tracing::info!(target: LOG, notice = code, "{text}"),
            Level::Warning => tracing::warn!(target: LOG, notice = code, "{text}"),
            Level::Problem => tracing::error!(target: LOG, notice = code, "{text}"),
        }
    }

    /// Removes a notice, if it is set.
    pub fn clear(&self, code: &str) {
        if self.table().remove(code).is_some() {
            tracing::info!(target: LOG, notice = code, "the notice no longer applies");
        }
    }

    /// Sets the notice if `notice` is `Some`, and otherwise clears it.
    pub fn update(&self, code: &'static str, notice: Option<(Level, String)>) {
        match notice {
            Some((level, text)) => self.set(code, level, text),
            None => self.clear(code),
        }
    }

    /// Returns all notices, most severe first.
    #[must_use]
    pub fn list(&self) -> Vec<Notice> {
        let notice = |(code, (level, text)): (&&str, &(Level, String))| {
            Notice::new((*code).to_owned(), *level, text.clone())
        };
        let mut all: Vec<Notice> = self.table().iter().map(notice).collect();
        all.sort_by_key(|notice| Reverse(notice.level));
        all
    }

    /// Returns all notices for public callers, with operator-only texts redacted.
    #[must_use]
    pub fn list_public(&self) -> Vec<Notice> {
        let mut all = self.list();
        for notice in all.iter_mut().filter(|notice| !PUBLIC.contains(&notice.code.as_str())) {
            notice.text =
                format!("This node reports `{}`; details are not published.", notice.code);
        }
        all
    }

    /// Returns whether a notice applies.
    #[must_use]
    pub fn is_set(&self, code: &str) -> bool {
        self.table().contains_key(code)
    }

    fn table(&self) -> MutexGuard<'_, Table> {
        lock(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notices_are_ordered_by_level_and_last_until_cleared() {
        let notices = Notices::default();
        notices.set("revision_pending", Level::Info, "first".into());
        notices.set("unseated", Level::Problem, "second".into());
        notices.set("revision_pending", Level::Warning, "third".into());
        let texts = || notices.list().into_iter().map(|notice| notice.text).collect::<Vec<_>>();
        assert_eq!(texts(), ["second", "third"]);
        notices.clear("unseated");
        assert_eq!(texts(), ["third"]);
    }

    #[test]
    fn logs_a_changed_package_but_not_a_countdown() {
        let repeats = |code, text| is_repeated(code, &(Level::Info, "a".into()), Level::Info, text);
        assert!(repeats("upgrade_pending", "b") && repeats("upgrade_needs_consent", "a"));
        assert!(!repeats("upgrade_needs_consent", "b"));
    }

    #[test]
    fn text_is_escaped_bounded_and_private_unless_its_code_is_public() {
        let notices = Notices::default();
        notices.set("package_failed", Level::Problem, format!("/home\x1b[2J{}", "x".repeat(9_000)));
        notices.set("halted", Level::Warning, "Halted.".into());
        let text = &notices.list()[0].text;
        assert!(text.len() == TEXT_MAX && !text.contains('\x1b'), "{text}");
        let public = notices.list_public();
        assert!(!public[0].text.contains("/home"), "{public:?}");
        assert_eq!(public[1].text, "Halted.");
    }
}
