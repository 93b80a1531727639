//! Hides credentials in URLs (user info, path, query and fragment) and in command lines.
//!
//! This does not use a URL parser, because errors also quote URLs that are invalid.

use std::borrow::Cow;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::places::names_secret;
use super::{Content, is_address, tokens};

const HIDDEN: &str = "***";

/// Path segments that are not redacted, because they name a route of a model server or a node.
const ROUTES: &str = "api apply-template chat completion completions detokenize embeddings health \
    metrics models openai props responses tokenize v1 v2 v3";

/// Hosts whose paths are not redacted, because libraries link to them in their messages.
const PUBLIC_HOSTS: &str = "github.com huggingface.co hf.co pypi.org pytorch.org numpy.org \
    scikit-learn.org docs.python.org docs.nvidia.com docs.vllm.ai docs.rs www.tensorflow.org";

/// Redacts all of `url` except its scheme, host, port and well-known routes:
/// `https://***@host:8545/v2/***?***`.
#[must_use]
pub fn redact_url(url: &str) -> String {
    let is_scheme = |end: &usize| url[..*end].trim_start().chars().all(char::is_alphanumeric);
    let (scheme, rest) = url.split_at(url.find("://").filter(is_scheme).map_or(0, |end| end + 3));
    let (authority, rest) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    if rest.contains('@') {
        // A password may contain an unescaped slash, so the host cannot be identified.
        return format!("{scheme}{HIDDEN}");
    }
    let mut shown = match authority.rsplit_once('@') {
        Some((_, host)) => format!("{scheme}{HIDDEN}@{host}"),
        None => format!("{scheme}{authority}"),
    };
    let (path, query) = rest.split_at(rest.find(['?', '#']).unwrap_or(rest.len()));
    let is_public_host = PUBLIC_HOSTS.split(' ').any(|host| host == authority)
        || authority.ends_with(".readthedocs.io");
    for segment in path.split('/').skip(1) {
        let is_public =
            is_public_host || segment.is_empty() || ROUTES.split(' ').any(|route| route == segment);
        shown.push('/');
        shown.push_str(if is_public { segment } else { HIDDEN });
    }
    if let Some(separator) = query.chars().next() {
        shown.push(separator);
        shown.push_str(HIDDEN);
    }
    shown
}

/// Redacts every URL in `text`. Serialized JSON stays valid.
#[must_use]
pub fn redact_urls(text: &str) -> Cow<'_, str> {
    if !text.contains("://") {
        return Cow::Borrowed(text);
    }
    let mut shown = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(start) = rest.find("://") {
        let (before, from) = rest.split_at(start);
        let end = from.find(|c: char| c.is_whitespace() || c == '"').unwrap_or(from.len());
        let punctuation = ['.', ',', ':', ';', ')', '>', '\'', '`', '\\'];
        let url = from[..end].trim_end_matches(punctuation);
        shown.push_str(before);
        shown.push_str(&redact_url(url));
        rest = &from[url.len()..];
    }
    shown.push_str(rest);
    Cow::Owned(shown)
}

/// Redacts a command's URLs and tokens, and the values of options, headers and variables whose names
/// suggest a secret, as in `--api-key VALUE` and `HF_TOKEN=VALUE`.
#[must_use]
pub fn redact_command(words: &[String]) -> Vec<String> {
    let mut is_value = false;
    let mut is_user = false;
    let redact = |word: &String| {
        if word.is_empty() {
            return String::new();
        }
        let word = &*redact_members(word);
        // As in `curl --user NAME:PASSWORD`.
        if std::mem::replace(&mut is_user, matches!(word, "-u" | "--user"))
            && !word.contains("://")
            && let Some((name, _)) = word.split_once(':')
        {
            return format!("{name}:{HIDDEN}");
        }
        let is_option = (word.starts_with('-') && !word.contains('=') && names_secret(word))
            || word.strip_suffix(':').is_some_and(names_secret)
            || word.eq_ignore_ascii_case("bearer");
        match (std::mem::replace(&mut is_value, is_option), word.split_once('=')) {
            (true, _) if !is_address(word) => HIDDEN.to_owned(),
            (_, Some((name, value))) if names_secret(name) && !is_address(value) => {
                format!("{}={HIDDEN}", redact_urls(name))
            }
            // An argument with spaces may be a script for `sh -c`.
            _ if word.contains(' ') => {
                redact_command(&word.split(' ').map(str::to_owned).collect::<Vec<_>>()).join(" ")
            }
            _ => redact_tokens(&redact_urls(word)),
        }
    };
    words.iter().map(redact).collect()
}

/// Redacts the values under secret names in an argument that is JSON.
fn redact_members(word: &str) -> Cow<'_, str> {
    static MEMBER: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"("([A-Za-z0-9_-]+)" *: *")([^"]+)"#).expect("the tests use this pattern")
    });
    MEMBER.replace_all(word, |found: &Captures<'_>| {
        let is_secret = names_secret(&found[2]) && !is_address(&found[3]);
        format!("{}{}", &found[1], if is_secret { HIDDEN } else { &found[3] })
    })
}

fn redact_tokens(text: &str) -> String {
    let mut shown = String::new();
    let mut from = 0;
    for token in tokens::find(text, Content::Source) {
        shown.extend([&text[from..token.start], HIDDEN]);
        from = token.end;
    }
    shown + &text[from..]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_hidden_wherever_a_url_has_them() {
        for (url, shown) in [
            ("https://eth.example.org/v2/KEY", "https://eth.example.org/v2/***"),
            ("wss://user:KEY@example.org:443", "wss://***@example.org:443"),
            ("https://a:K@EY@example.org/?key=KEY", "https://***@example.org/?***"),
            ("https://example.org#KEY", "https://example.org#***"),
            ("https://user:K/EY@example.org", "https://***"),
            ("http://[::1]:80/KEY/v1/models", "http://[::1]:80/***/v1/models"),
            ("example.org/KEY?next=http://a", "example.org/***?***"),
            ("http://127.0.0.1:8080/v1/", "http://127.0.0.1:8080/v1/"),
            ("https://huggingface.co/org/model?t=KEY", "https://huggingface.co/org/model?***"),
            ("", ""),
        ] {
            assert_eq!(redact_url(url), shown);
            assert_eq!(redact_url(shown), shown);
        }
    }

    #[test]
    fn secrets_in_commands_are_hidden() {
        for (command, shown) in [
            ("env|HF_TOKEN=S|m.py|--api-key|S|-v", "env|HF_TOKEN=***|m.py|--api-key|***|-v"),
            ("m|--password=S|--url=http://a/S?k=S", "m|--password=***|--url=http://a/***?***"),
            ("sh|-c|m --token  S", "sh|-c|m --token  ***"),
            ("m|-H|Authorization: Bearer S", "m|-H|Authorization: Bearer ***"),
            ("m|-H|x-api-key: S", "m|-H|x-api-key: ***"),
            ("env|DB_PASS=S|m|--accessToken|S", "env|DB_PASS=***|m|--accessToken|***"),
            ("m|--user|bob:S|-u|m.py", "m|--user|bob:***|-u|m.py"),
            (r#"m|{"api_key": "S", "n": "a"}"#, r#"m|{"api_key": "***", "n": "a"}"#),
            ("m|--key-file|f|--max-tokens=5", "m|--key-file|f|--max-tokens=5"),
        ] {
            let words: Vec<String> = command.split('|').map(str::to_owned).collect();
            assert_eq!(redact_command(&words).join("|"), shown);
        }
    }

    #[test]
    fn urls_are_found_in_sentences_and_json() {
        for (text, shown) in [
            ("no reply (http://a/KEY): ws://u:KEY@b.", "no reply (http://a/***): ws://***@b."),
            (r#"{"e":"at \"http://a?KEY\""}"#, r#"{"e":"at \"http://a?***\""}"#),
            ("must begin with ws:// or wss://", "must begin with ws:// or wss://"),
        ] {
            assert_eq!(redact_urls(text), shown);
        }
    }
}
