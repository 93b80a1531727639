//! The runbooks of the Prometheus alerts, for `ganglion explain`.

use ganglion_base::most_similar;

use crate::cli::common::tables::wrapped;

/// The manual's page, which `scripts/deploy/alert_rules.py` generates along with the rules.
const PAGE: &str = include_str!("../../../../docs/ALERTS.md");

#[derive(Clone, Debug, serde::Serialize)]
pub(super) struct Alert {
    pub(super) name: &'static str,
    /// The same text as the alert's annotation `runbook`, with one line for each paragraph.
    pub(super) runbook: String,
}

impl Alert {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        PAGE.split("\n### ").skip(1).filter_map(|section| {
            let (name, rest) = section.split_once('\n')?;
            let text = rest.split("\n## ").next()?;
            Some(Self { name, runbook: without_links(text.trim()) })
        })
    }

    /// Ignores case, because the manual's anchors are in lower case.
    pub(super) fn named(name: &str) -> Option<Self> {
        Self::all().find(|alert| alert.name.eq_ignore_ascii_case(name))
    }

    pub(super) fn describe(&self) -> String {
        let paragraphs = Vec::from_iter(self.runbook.split("\n\n").map(wrapped));
        format!("alert[{}]\n{}", self.name, paragraphs.join("\n"))
    }
}

/// Returns the nearest alerts if `word` is spelled like one, which no error or notice is.
pub(super) fn suggestions(word: &str) -> Option<Vec<&'static str>> {
    let is_camel_case = word.contains(char::is_uppercase)
        && word.contains(char::is_lowercase)
        && !word.contains(['-', '_']);
    if !is_camel_case && !word.to_lowercase().starts_with("ganglion") {
        return None;
    }

    Some(most_similar(word, Alert::all().map(|alert| alert.name), 3))
}

/// Replaces each Markdown link by its text, because the reader may not have the manual.
fn without_links(mut markdown: &str) -> String {
    let mut text = String::new();
    while let Some((head, rest)) = markdown.split_once("](")
        && let Some((before, label)) = head.rsplit_once('[')
        && let Some((_, after)) = rest.split_once(')')
    {
        text.push_str(before);
        text.push_str(label);
        markdown = after;
    }
    text + markdown
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const RULES: &str = include_str!("../../../../deploy/prometheus/rules/ganglion.yml");

    #[test]
    fn every_rule_carries_the_runbook_that_is_printed() {
        let mut names = BTreeSet::new();
        for rule in RULES.split("- alert: ").skip(1) {
            let (name, rest) = rule.split_once('\n').unwrap();
            let (_, runbook) = rest.split_once("runbook: |-\n").unwrap();
            let (runbook, _) = runbook.split_once("explain: ").unwrap();
            let runbook = Vec::from_iter(runbook.trim().lines().map(str::trim)).join("\n");

            assert_eq!(Alert::named(name).map(|alert| alert.runbook), Some(runbook), "{name}");
            names.insert(name);
        }

        assert_eq!(names, Alert::all().map(|alert| alert.name).collect());
    }

    #[test]
    fn only_words_like_alerts_get_alerts_as_suggestions() {
        for (word, nearest) in [
            ("GanglionDwon", Some("GanglionDown")),
            ("ganglioncutof", Some("GanglionCutOff")),
            ("DiskFailing", Some("GanglionDiskFailing")),
            ("PORT_TAKN", None),
            ("data-lokced", None),
        ] {
            assert_eq!(suggestions(word).map(|names| names[0]), nearest, "{word}");
        }
    }
}
