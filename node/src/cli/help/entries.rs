//! The manual's short descriptions of notices, causes of lost score and terms. The manual is their
//! only home, so `ganglion explain` reads them from its pages.

use super::manual::Page;

/// A row of a table with the columns code, meaning and remedy.
#[derive(Clone, Debug, serde::Serialize)]
pub(super) struct Condition {
    pub(super) code: String,
    pub(super) meaning: String,
    pub(super) cure: String,
}

/// An entry of the glossary.
#[derive(Clone, Debug, serde::Serialize)]
pub(super) struct Term {
    /// The words that the entry defines, which the glossary has in bold. The first is its headword.
    pub(super) names: Vec<String>,
    pub(super) meaning: String,
}

pub(super) fn notices() -> Vec<Condition> {
    conditions("docs/operating/notices.md")
}

/// Returns the causes that `ganglion rounds` reports.
pub(super) fn causes() -> Vec<Condition> {
    conditions("docs/operating/round-problems.md")
}

pub(super) fn terms() -> Vec<Term> {
    let page = text_of("docs/GLOSSARY.md");
    let entries = page.lines().filter_map(|line| line.strip_prefix("* "));
    let terms = entries.map(|entry| Term {
        names: entry.split("**").skip(1).step_by(2).map(String::from).collect(),
        meaning: entry.replace('*', ""),
    });
    terms.collect()
}

impl Term {
    /// Ignores case, separators and a plural, so that `leader-rule` finds "Leader rule".
    pub(super) fn is_named(&self, word: &str) -> bool {
        let key = |name: &str| {
            let letters: String = name.chars().filter(|c| c.is_alphanumeric()).collect();
            letters.to_lowercase().trim_end_matches('s').to_owned()
        };
        self.names.iter().any(|name| key(name) == key(word))
    }
}

fn conditions(path: &str) -> Vec<Condition> {
    let page = text_of(path);
    let rows = page.lines().filter_map(|row| {
        let (code, rest) = row.strip_prefix('`')?.split_once("` | ")?;
        let (meaning, cure) = rest.split_once(" | ")?;
        Some(Condition { code: code.into(), meaning: meaning.into(), cure: cure.into() })
    });
    rows.collect()
}

fn text_of(path: &str) -> String {
    Page::named(path).map_or_default(|page| page.text())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn codes(conditions: &[Condition]) -> BTreeSet<&str> {
        conditions.iter().map(|condition| condition.code.as_str()).collect()
    }

    #[test]
    fn every_notice_is_explained_without_markup() {
        let notices = notices();

        assert_eq!(
            codes(&notices),
            ganglion_runtime::status::notices::CODES.iter().copied().collect()
        );
        assert!(notices.iter().all(|notice| !notice.cure.contains("](")));
    }

    #[test]
    fn every_cause_of_lost_score_is_explained() {
        let counted = ganglion_runtime::rounds::report::CAUSE_CODES.iter().copied();
        // Reports have these two as well, but the metric does not count them.
        let all = counted.chain(["lagging", "scored_zero"]).collect();

        assert_eq!(codes(&causes()), all);
    }

    #[test]
    fn terms_are_found_by_each_of_their_names() {
        let terms = terms();
        let find = |word: &str| terms.iter().find(|term| term.is_named(word));

        assert!(terms.iter().all(|term| !term.names.is_empty()));
        assert_eq!(find("leader-rule").unwrap().names[0], "Leader rule");
        assert_eq!(find("Hotkeys").unwrap().names[0], "Hotkey");
        assert!(find("rao").is_some() && find("hot").is_none());
    }
}
