//! Splits the text of a requirements file into lines and options, as pip does.

use ganglion_base::files::shell_word;

/// The characters at which Python ends a line.
const LINE_ENDS: [char; 10] =
    ['\n', '\r', '\x0b', '\x0c', '\x1c', '\x1d', '\x1e', '\u{85}', '\u{2028}', '\u{2029}'];
/// The options that name a file or a location. pip also takes an abbreviation of a long name.
const OPTIONS: [(&str, &str, Kind); 7] = [
    ("-r", "--requirement", Kind::Include),
    ("-c", "--constraint", Kind::Constraints),
    ("-e", "--editable", Kind::Editable),
    ("-i", "--index-url", Kind::MainIndex),
    ("-i", "--pypi-url", Kind::MainIndex),
    ("", "--extra-index-url", Kind::ExtraIndex),
    ("-f", "--find-links", Kind::Links),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A library's name, a path or a URL.
    Requirement,
    Editable,
    Include,
    Constraints,
    MainIndex,
    ExtraIndex,
    Links,
    OtherOption,
    /// Options with an unclosed quote.
    Invalid,
}

/// One requirement, or one option for all of them.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) kind: Kind,
    /// The requirement with its markers, or the option's value.
    pub(super) value: String,
    /// The entry as a line of its own.
    pub(super) text: String,
    pub(super) has_hash: bool,
}

/// Returns the lines that say something, without their comments, and each with the number at which it
/// begins. A backslash joins two lines.
pub(super) fn logical_lines(text: &str) -> Vec<(usize, String)> {
    let mut lines: Vec<(usize, String)> = Vec::new();
    let mut continues = false;
    for (line, number) in text.replace("\r\n", "\n").split(LINE_ENDS).zip(1..) {
        let line = if line.trim_start().starts_with('#') { "" } else { line };
        let start = line.strip_suffix('\\');
        match lines.last_mut() {
            Some((_, begun)) if continues => *begun += start.unwrap_or(line),
            _ => lines.push((number, start.unwrap_or(line).into())),
        }
        continues = start.is_some();
    }

    for (_, line) in &mut lines {
        let mut marks = line.match_indices('#').map(|(at, _)| at);
        let comment = marks.find(|at| line[..*at].ends_with(char::is_whitespace));
        *line = line[..comment.unwrap_or(line.len())].trim().into();
    }
    lines.retain(|(_, line)| !line.is_empty());
    lines
}

/// Returns the entries of one of the [`logical_lines`].
pub(super) fn entries(line: &str) -> Vec<Entry> {
    let whole = |kind, value: &str| {
        let has_hash = line.split_whitespace().any(|word| word.starts_with("--hash"));
        vec![Entry { kind, value: value.trim().into(), text: line.into(), has_hash }]
    };
    if !line.starts_with('-') {
        let mut dashes = line.match_indices('-').map(|(at, _)| at);
        let options = dashes.find(|at| line[..*at].ends_with(char::is_whitespace));
        return whole(Kind::Requirement, &line[..options.unwrap_or(line.len())]);
    }

    let Some(words) = shlex::split(line) else { return whole(Kind::Invalid, "") };
    let options: Vec<Entry> =
        words.chunk_by(|_, next| !next.starts_with('-')).map(option).collect();
    // The other options of such a line belong to its requirement.
    match options.iter().find(|option| option.kind == Kind::Editable) {
        Some(editable) => whole(Kind::Editable, &editable.value),
        None => options,
    }
}

/// Reads an option from its first word and those that follow it.
fn option(words: &[String]) -> Entry {
    let first = words[0].as_str();
    let (name, attached) = if first.starts_with("--") {
        first.split_once('=').unwrap_or((first, ""))
    } else {
        first.split_at_checked(2).unwrap_or((first, ""))
    };
    let value =
        if attached.is_empty() { words.get(1).map_or("", String::as_str) } else { attached };

    let is_meant =
        |short: &str, long: &str| name == short || (name.len() > 2 && long.starts_with(name));
    let known = OPTIONS.iter().find(|(short, long, _)| is_meant(short, long));
    Entry {
        kind: known.map_or(Kind::OtherOption, |(.., kind)| *kind),
        value: value.into(),
        text: Vec::from_iter(words.iter().map(|word| shell_word(word))).join(" "),
        has_hash: false,
    }
}
