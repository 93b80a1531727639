//! Hides credentials in the values of settings.

use ganglion_base::{files, text, words};

use super::Setting;
use super::table::ValueKind;

impl Setting {
    /// Redacts credentials in the URLs and commands among this setting's `values`.
    #[must_use]
    pub fn redact(&self, values: &[String]) -> Vec<String> {
        match self.kind {
            ValueKind::Command => command(values),
            ValueKind::Url => values.iter().map(|url| text::redact_url(url)).collect(),
            ValueKind::Path | ValueKind::Text => {
                values.iter().map(|value| text::redact_urls(value).into_owned()).collect()
            }
        }
    }
}

/// Redacts a command given as one line or as a list. A line without secrets is returned unchanged.
fn command(values: &[String]) -> Vec<String> {
    let [line] = values else { return text::redact_command(values) };
    let Ok(words) = words::split_stored(line) else { return text::redact_command(values) };
    let redacted = text::redact_command(&words);
    if redacted == words {
        return values.to_vec();
    }
    let quote =
        |word: &String| if word.contains(' ') { files::shell_word(word) } else { word.clone() };
    vec![redacted.iter().map(quote).collect::<Vec<_>>().join(" ")]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_secret_is_fully_redacted() {
        assert_eq!(command(&["m  --api-key 'a S' 'b c'".into()]), ["m --api-key *** 'b c'"]);
        assert_eq!(command(&["m  \"b c\"".into()]), ["m  \"b c\""]);
    }
}
