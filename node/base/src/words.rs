//! Splits command lines into words.

/// Why a command line cannot be split.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WordsError {
    /// The line ends within a quotation or an escape.
    #[error("has an unclosed quote or a trailing backslash")]
    Unfinished,
    /// A shell and [`split_stored`] give different words.
    #[error(
        "has a backslash in double quotes, a word that begins with # or an unusual space, which a \
         shell reads differently; put that word in single quotes"
    )]
    Ambiguous,
}

/// Splits a new command line as a POSIX shell does, without expanding anything.
///
/// # Errors
/// Also if the line would mean something else once it is stored.
pub fn split(line: &str) -> Result<Vec<String>, WordsError> {
    let stored = split_stored(line)?;
    shlex::split(line).filter(|words| *words == stored).ok_or(WordsError::Ambiguous)
}

/// Splits a line of a package, a settings file or a service's environment. This is a stored format:
/// unlike a shell, it drops every backslash in double quotes, has no comments, and splits at all of
/// Unicode's white space.
///
/// # Errors
/// [`WordsError::Unfinished`].
pub fn split_stored(line: &str) -> Result<Vec<String>, WordsError> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quote = None;
    let mut letters = line.chars();
    while let Some(letter) = letters.next() {
        match (quote, letter) {
            (Some(open), close) if open == close => quote = None,
            (None, '\'' | '"') => {
                quote = Some(letter);
                word.get_or_insert_default();
            }
            (None | Some('"'), '\\') => {
                word.get_or_insert_default().push(letters.next().ok_or(WordsError::Unfinished)?);
            }
            (None, space) if space.is_whitespace() => words.extend(word.take()),
            (_, letter) => word.get_or_insert_default().push(letter),
        }
    }
    words.extend(word);
    if quote.is_none() { Ok(words) } else { Err(WordsError::Unfinished) }
}

/// Joins words into a line that a shell and [`split_stored`] split into the same words.
#[must_use]
pub fn join(words: &[String]) -> String {
    words.iter().map(|word| crate::files::shell_word(word)).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_split_as_in_a_shell() {
        for (line, words) in [
            ("", vec![]),
            ("  a  b ", vec!["a", "b"]),
            ("'a b' \"c d\"e ''", vec!["a b", "c de", ""]),
            (r"a\ b '\' \'", vec!["a b", r"\", "'"]),
            (r#"'\d+' "\\d\"" a#b '#c'"#, vec![r"\d+", r#"\d""#, "a#b", "#c"]),
        ] {
            let found = split(line).unwrap();
            assert_eq!(found, words, "{line}");
            assert_eq!(split(&join(&found)), Ok(found));
        }
        assert_eq!(split("'a"), Err(WordsError::Unfinished));
        assert_eq!(split("a\\"), Err(WordsError::Unfinished));
    }

    #[test]
    fn a_line_that_a_shell_reads_differently_is_accepted_only_if_it_is_stored() {
        for (line, last) in [(r#"w "\d+""#, "d+"), ("w #fff", "#fff"), ("w\u{a0}x", "x")] {
            assert_eq!(split(line), Err(WordsError::Ambiguous), "{line}");
            assert_eq!(split_stored(line).unwrap(), ["w", last]);
        }
    }
}
