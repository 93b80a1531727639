//! The pages of the manual, which are compiled into the program for `ganglion explain`.

use std::fmt::Write as _;

/// Every page, sorted by path. `build.rs` writes the list.
const PAGES: &[Page] = include!(concat!(env!("OUT_DIR"), "/pages.rs"));

/// A page of the manual, or one section of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Page {
    /// The path from the repository's root, as messages give it.
    pub(super) path: &'static str,
    text: &'static str,
}

impl Page {
    pub(super) fn paths() -> impl Iterator<Item = &'static str> {
        PAGES.iter().map(|page| page.path)
    }

    /// Finds a page by its path, in which `docs/`, `.md` and the case are optional, or else by its
    /// file's name, as in `rewards`. With an anchor, as in `docs/API.md#access`, it returns only
    /// that section, if the page has it.
    pub(super) fn named(name: &str) -> Option<Self> {
        // A path that is copied from the end of a sentence often brings its punctuation along.
        let name = name.trim_end_matches(['.', ',', ';', ')']);
        let (path, anchor) = name.split_once('#').unwrap_or((name, ""));
        let is_asked = |candidate: &str| short(candidate).eq_ignore_ascii_case(short(path));
        let by_path = PAGES.iter().find(|page| is_asked(page.path));
        let has_name = |page: &&Self| page.path.rsplit('/').next().is_some_and(is_asked);
        let by_name = || PAGES.iter().find(has_name);
        let page = by_path.or_else(by_name)?;

        Some(Self { text: section(page.text, anchor).unwrap_or(page.text), ..*page })
    }

    /// Returns the Markdown, with each link replaced by its text and the path that `explain` takes.
    pub(super) fn text(&self) -> String {
        let lines = lines(self.text).map(|(line, kind)| match kind {
            Line::Code => line.to_owned(),
            Line::Prose => with_paths(line, self.path),
        });
        lines.collect()
    }
}

fn short(path: &str) -> &str {
    path.trim_start_matches("docs/").trim_end_matches(".md")
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Line {
    Prose,
    Code,
}

/// Splits a page into lines, with their line ends. Code has neither links nor headings.
fn lines(text: &str) -> impl Iterator<Item = (&str, Line)> {
    let mut in_code = false;
    text.split_inclusive('\n').map(move |line| {
        let is_fence = line.trim_start().starts_with("```");
        in_code ^= is_fence;
        (line, if in_code || is_fence { Line::Code } else { Line::Prose })
    })
}

/// Returns the text from the heading with this anchor to the next heading that is not below it.
fn section<'a>(text: &'a str, anchor: &str) -> Option<&'a str> {
    let mut found: Option<(usize, usize)> = None;
    let mut offset = 0;
    for (line, kind) in lines(text) {
        let title = line.trim_start_matches('#');
        let level = line.len() - title.len();
        if kind == Line::Prose && level > 0 {
            match found {
                Some((start, found_level)) if level <= found_level => {
                    return Some(&text[start..offset]);
                }
                None if anchor_of(title) == anchor => found = Some((offset, level)),
                _ => {}
            }
        }
        offset += line.len();
    }
    found.map(|(start, _)| &text[start..])
}

/// Returns a heading's anchor, as GitHub and mdBook generate it.
fn anchor_of(title: &str) -> String {
    let kept = title.trim().chars().filter(|c| c.is_alphanumeric() || " -_".contains(*c));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

/// Turns each link of the page at `page` into its text, followed by its target's full path.
pub(super) fn with_paths(mut markdown: &str, page: &str) -> String {
    let mut text = String::new();
    while let Some((head, rest)) = markdown.split_once("](")
        && let Some((before, label)) = head.rsplit_once('[')
        && let Some((target, after)) = rest.split_once(')')
    {
        let before = before.strip_suffix('!').map_or(before.into(), |it| format!("{it}Picture: "));
        let _ = write!(text, "{before}{label} ({})", resolve(target, page));
        markdown = after;
    }
    text + markdown
}

fn resolve(target: &str, page: &str) -> String {
    if target.contains("://") {
        return target.into();
    }
    if target.starts_with('#') {
        return format!("{page}{target}");
    }

    let mut parts: Vec<&str> = page.split('/').collect();
    parts.pop();
    for part in target.split('/') {
        if part == ".." {
            parts.pop();
        } else {
            parts.push(part);
        }
    }
    parts.join("/")
}

/// Returns the first page that a message names and that `explain` can print, with its anchor.
pub(crate) fn page_named_in(message: &str) -> Option<&str> {
    let words = message.split(|c: char| c.is_whitespace() || "(`".contains(c));
    let mut paths = words.filter(|word| word.starts_with("docs/"));
    let path = paths.find(|path| Page::named(path).is_some())?;
    Some(path.trim_end_matches(['.', ',', ';', ')']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_is_found_as_messages_and_people_write_it() {
        for name in ["docs/API.md", "docs/API.md.", "docs/API.md),", "API.md", "api"] {
            assert_eq!(Page::named(name).map(|page| page.path), Some("docs/API.md"), "{name}");
        }
        assert_eq!(Page::named("SECURITY.md").map(|page| page.path), Some("SECURITY.md"));
        assert_eq!(Page::named("rewards").map(|page| page.path), Some("docs/concepts/rewards.md"));
        assert_eq!(Page::named("README.md").map(|page| page.path), Some("README.md"));
        assert_eq!(Page::named("docs/../Cargo.toml"), None);
        assert_eq!(Page::named(""), None);
    }

    /// No test compiles in a container, so a page that is missing there would go unnoticed.
    #[test]
    fn docker_builds_have_every_embedded_page() {
        let patterns = include_str!("../../../../.dockerignore");
        let included: Vec<&str> =
            patterns.lines().filter_map(|line| line.strip_prefix('!')).collect();

        for page in PAGES {
            let path = std::path::Path::new(page.path);
            assert!(included.iter().any(|prefix| path.starts_with(prefix)), "{}", page.path);
        }
    }

    #[test]
    fn a_section_ends_at_the_next_heading_of_its_level_outside_code() {
        let text = "# A\n## B `c`\n```\n# remark\n```\n### D\nd\n## E\ne\n";

        assert_eq!(section(text, "b-c"), Some("## B `c`\n```\n# remark\n```\n### D\nd\n"));
        assert_eq!(section(text, "e"), Some("## E\ne\n"));
        assert_eq!(section(text, "remark"), None);
    }

    #[test]
    fn links_become_paths_that_explain_takes() {
        let line =
            "`[x]` [a](../API.md#b), [b](disk.md), [c](#d), ![e](../../f.svg), [g](https://h/i)";

        assert_eq!(
            with_paths(line, "docs/operating/notices.md"),
            "`[x]` a (docs/API.md#b), b (docs/operating/disk.md), c (docs/operating/notices.md#d), \
             Picture: e (f.svg), g (https://h/i)"
        );
    }

    #[test]
    fn a_message_names_only_pages_that_exist() {
        assert_eq!(page_named_in("See it (docs/API.md#access)."), Some("docs/API.md#access"));
        assert_eq!(page_named_in("cannot read docs/notes.txt"), None);
    }
}
