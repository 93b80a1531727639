//! Checks that the documentation's links, page references and example commands are valid.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Component, Path, PathBuf};

use clap::error::ErrorKind;

use crate::repository::{root, texts};

/// Returns what the command prints with `--help`, or why it is refused.
pub(crate) fn help<'a>(
    program: &mut clap::Command,
    words: impl Iterator<Item = &'a str>,
) -> Result<String, String> {
    let line = ["ganglion"].into_iter().chain(words).chain(["--help"]);
    let shown =
        program.try_get_matches_from_mut(line).err().ok_or("`--help` is taken as a value")?;
    match shown.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => Ok(shown.to_string()),
        _ => Err(shown.to_string()),
    }
}

/// Appending `--help` parses a command line without running it, and still rejects unknown commands
/// and flags. Everything after `--` or `>` is dropped, because it is not for `ganglion`.
#[test]
fn documented_commands_exist() {
    let mut program = ganglion::cli::program();
    let mut wrong = Vec::new();
    let mut seen = 0;
    for (name, text) in texts().into_iter().filter(|(name, _)| is_markdown(name)) {
        for line in console_lines(&text) {
            let mut words = words(&line).into_iter();
            if words.next().as_deref() != Some("ganglion") {
                continue;
            }
            seen += 1;
            let ends = |word: &String| word == "--" || word == ">" || word.ends_with("[@]}");
            // A shortened address has no checksum.
            let words = words.map(|word| {
                let is_short = word.starts_with("0x") && word.ends_with('…');
                if is_short { "0x70997970C51812dc3A010C7d01b50e0d17dc79C8".into() } else { word }
            });
            let words: Vec<String> = words.take_while(|word| !ends(word)).collect();
            if let Err(error) = help(&mut program, words.iter().map(String::as_str)) {
                wrong.push(format!("{}: {line}\n{error}", name.display()));
            }
        }
    }
    assert!(wrong.is_empty(), "commands that do not exist:\n{}", wrong.join("\n"));
    assert!(seen > 15, "only {seen} commands found; the parser may be broken");
}

/// Returns whether a shell would expand a `$` outside quotes, and so could split a path with
/// spaces.
fn has_unquoted_expansion(line: &str) -> bool {
    let mut quote = None;
    // The value of a plain assignment is never split.
    let is_assignment = line.split_once("=$(").is_some_and(|(name, _)| !name.contains(' '));
    let mut rest = if is_assignment { line.replacen("=$(", " ", 1) } else { line.to_owned() };
    rest.retain(|c| {
        quote = match (quote, c) {
            (None, '"' | '\'') => Some(c),
            (Some(open), _) if open == c => None,
            _ => quote,
        };
        quote.is_none()
    });
    rest.contains('$')
}

#[test]
fn documented_commands_quote_expansions() {
    assert!(has_unquoted_expansion("export A=$PWD/a") && has_unquoted_expansion("A=$(ls $PWD)"));
    let pages = texts().into_iter().filter(|(name, _)| is_markdown(name));
    let lines = pages.flat_map(|(_, text)| console_lines(&text));
    let wrong: Vec<String> = lines.filter(|line| has_unquoted_expansion(line)).collect();
    assert!(wrong.is_empty(), "put the expansions in double quotes: {wrong:#?}");
}

#[test]
fn links_between_documents_resolve() {
    let root = root();
    let mut broken = Vec::new();
    let mut seen = 0;
    for (name, text) in texts().into_iter().filter(|(name, _)| is_markdown(name)) {
        for link in links(&text) {
            if link.contains("://") || link.starts_with("mailto:") {
                continue;
            }
            seen += 1;
            let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = match path {
                "" => name.clone(),
                path => normalised(&name.parent().unwrap_or(Path::new("")).join(path)),
            };
            if !resolves(&root.join(target), anchor) {
                broken.push(format!("{}: {link}", name.display()));
            }
        }
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
    assert!(seen > 50, "only {seen} links found; the parser may be broken");
}

/// Source files refer to pages by their path from the repository root.
#[test]
fn mentioned_pages_exist() {
    let root = root();
    let mut missing = Vec::new();
    let mut seen = 0;
    for (name, text) in texts() {
        for part in text.split("docs/").skip(1) {
            let page: String = part
                .chars()
                .take_while(|c| c.is_ascii_alphanumeric() || "/-_.".contains(*c))
                .collect();
            let page = page.trim_end_matches('.');
            if !page.ends_with(".md") && !page.ends_with(".proto") {
                continue;
            }
            seen += 1;
            if !root.join("docs").join(page).exists() {
                missing.push(format!("{}: docs/{page}", name.display()));
            }
        }
    }
    assert!(missing.is_empty(), "pages that do not exist:\n{}", missing.join("\n"));
    assert!(seen > 20, "only {seen} mentions found; the parser may be broken");
}

/// Returns whether the file exists, and has the anchor unless that is empty.
fn resolves(file: &Path, anchor: &str) -> bool {
    let has_anchor = |text: String| anchors(&text).contains(anchor);
    file.exists() && (anchor.is_empty() || fs::read_to_string(file).is_ok_and(has_anchor))
}

fn is_markdown(name: &Path) -> bool {
    name.extension().is_some_and(|extension| extension == "md")
}

/// Returns the lines outside code blocks.
fn prose(text: &str) -> impl Iterator<Item = &str> {
    let mut code = false;
    text.lines().filter(move |line| {
        let fence = line.trim_start().starts_with("```");
        code ^= fence;
        !code && !fence
    })
}

/// Returns the targets of `[text](target)` and `![text](target)`.
fn links(text: &str) -> Vec<&str> {
    prose(text)
        .flat_map(|line| line.split("](").skip(1))
        .filter_map(|rest| rest.split_once(')').map(|(target, _)| target))
        .collect()
}

/// Returns the link anchors of a page's headings, as GitHub generates them.
fn anchors(text: &str) -> BTreeSet<String> {
    prose(text)
        .filter(|line| line.starts_with('#'))
        .map(|line| {
            line.trim_start_matches('#')
                .trim()
                .to_lowercase()
                .chars()
                .filter(|c| c.is_alphanumeric() || " -_".contains(*c))
                .map(|c| if c == ' ' { '-' } else { c })
                .collect()
        })
        .collect()
}

/// Resolves `.` and `..` in a path lexically.
fn normalised(path: &Path) -> PathBuf {
    let mut normalised = PathBuf::new();
    for part in path.components() {
        match part {
            Component::ParentDir => {
                normalised.pop();
            }
            Component::CurDir => {}
            part => normalised.push(part),
        }
    }
    normalised
}

/// Extracts the commands from `console` blocks, joining continued lines and dropping remarks.
fn console_lines(text: &str) -> Vec<String> {
    let mut found: Vec<String> = Vec::new();
    let (mut inside, mut continues) = (false, false);
    for line in text.lines() {
        let line = line.trim();
        if line.starts_with("```") {
            inside = line == "```console";
            continues = false;
            continue;
        }
        let part = match line.strip_prefix("$ ") {
            Some(part) if inside => {
                found.push(String::new());
                part
            }
            _ if continues => line,
            _ => continue,
        };
        // Text after two spaces is a remark, not part of the command.
        let part = part.split_once("  ").map_or(part, |(command, _)| command);
        continues = part.ends_with('\\');
        if let Some(last) = found.last_mut() {
            last.push_str(part.trim_end_matches('\\'));
            last.push(' ');
        }
    }
    found
}

/// Splits at spaces outside quotes.
fn words(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut quote = None;
    for c in line.chars() {
        match (c, quote) {
            ('\'' | '"', None) => quote = Some(c),
            (c, Some(open)) if c == open => quote = None,
            (' ', None) => words.extend((!word.is_empty()).then(|| std::mem::take(&mut word))),
            (c, _) => word.push(c),
        }
    }
    words.extend((!word.is_empty()).then_some(word));
    words
}
