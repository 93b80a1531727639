//! Credentials that their place gives away: under a telling name, or in a URL.

use std::sync::LazyLock;

use regex::bytes::Regex;

use super::{Content, Kind, is_address, is_placeholder, pattern, tokens};

/// An option or variable is treated as secret if its name ends in one of these words.
const SECRET_NAMES: [&str; 4] = ["auth", "key", "pass", "pwd"];
/// Like [`SECRET_NAMES`], but also without a separator, as in `accessToken` and `PGPASSWORD`.
const SECRET_ENDINGS: [&str; 6] = ["apikey", "passphrase", "passwd", "password", "secret", "token"];
/// The words before `key` that make it a credential. Keys also sort, index and name accounts.
const SECRET_KEYS: [&str; 6] = ["access", "account", "api", "auth", "private", "secret"];

/// A name and its value, as an assignment, an entry of a table, an option or a header has them.
static NAMED_VALUE: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r#"(?x) (?<name>[\w-]*(?i:key|auth|pass|passphrase|passwd|password|secret|token|bearer))
        (?<between> (?: \\?["']?\]?\s*(?::\s*str\s*=|[:=,]) \s* | \ + ) \\?["']? )
        (?<value>[\w+/=.~-]{12,}) (?<call>\()?"#,
    )
});
static URL: LazyLock<Regex> = LazyLock::new(|| pattern(r#"://[^\s"'`\\\x7f-\xff]+"#));
/// The end of the text before the URL of a package index.
static BEFORE_INDEX: LazyLock<Regex> =
    LazyLock::new(|| pattern(r#"(?i)(?:index[-_]url|find[-_]links|(?:^|\s)-[if])[\s="']+\w+$"#));

/// Returns whether the value of an option or variable with this name is hidden on screens.
pub(super) fn names_secret(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    let last = lower.rsplit(['-', '_']).next().unwrap_or_default();
    let has_ending = SECRET_ENDINGS.iter().any(|word| last.ends_with(word));
    !name.contains([' ', '/'])
        && (has_ending || SECRET_NAMES.contains(&last) || name.ends_with("Key"))
}

/// Returns whether the word before a name's `key` or `token` makes it a credential.
fn grants_access(kind: &str) -> bool {
    SECRET_KEYS.iter().any(|word| kind.trim_end_matches(['-', '_']).ends_with(word))
}

/// Like [`names_secret`], without the keys that are usually harmless.
fn names_credential(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    match lower.strip_suffix("key") {
        Some(kind) => grants_access(kind),
        None => names_secret(name) || lower.ends_with("bearer"),
    }
}

/// Returns whether a random value after this name, and the text `between` them, is a credential.
fn is_credential(name: &str, between: &str, value: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    let is_variable = name == name.to_ascii_uppercase();
    let is_hex = value.bytes().all(|byte| byte.is_ascii_hexdigit());

    if between.contains('=') {
        // `JUDGE_KEY` is a credential, unless its value is a digest or a public key.
        let is_named_key = is_variable && name.ends_with("_KEY") && !name.contains("PUB");
        names_credential(name) || (is_named_key && !(is_hex && value.len() == 64))
    } else if between.contains(':') {
        // Tasks have a `secret`, vocabularies a `token`, and samples ids such as `scene_token`.
        let is_id = lower.strip_suffix("token").is_some_and(|kind| is_hex && !grants_access(kind));
        names_credential(name) && !is_id && !["secret", "token"].contains(&name)
    } else {
        // Prose and lists of arguments also have a word after a space or a comma.
        let is_quoted = between.starts_with(['"', '\'']) && between.ends_with(['"', '\'']);
        let is_label = name.starts_with('-') || is_variable || lower == "bearer";
        names_credential(name) && (is_label || (is_quoted && name.contains('_')))
    }
}

/// Returns whether a value has as many changes between digits, small letters and capitals as a
/// generated one, and more than an identifier.
fn looks_random(value: &str) -> bool {
    let symbols: Vec<u8> = value.bytes().filter(u8::is_ascii_alphanumeric).collect();
    let is_change = |[first, next]: &&[u8; 2]| {
        first.is_ascii_digit() != next.is_ascii_digit()
            || (first.is_ascii_lowercase() && next.is_ascii_uppercase())
    };
    let least = if symbols.iter().any(u8::is_ascii_digit) { 12 } else { 20 };
    // Identifiers and versions consist of short parts.
    symbols.len() >= least
        && value.split(['_', '-', '.', '~']).any(|part| part.len() >= 12)
        && symbols.array_windows().filter(is_change).count() * 5 >= symbols.len()
        && !is_placeholder(value)
        && !is_address(value)
}

/// Returns the byte offset and the kind of a credential in code, settings or prose.
pub(super) fn find(text: &str) -> Option<(usize, Kind)> {
    let named = NAMED_VALUE.captures_iter(text.as_bytes()).find_map(|found| {
        let part = |name| Some(&text[found.name(name)?.range()]);
        let is_random = found.name("call").is_none() && looks_random(part("value")?);
        let is_found = is_random && is_credential(part("name")?, part("between")?, part("value")?);
        is_found.then_some(found.name("value")?.start())
    });
    named.map(|at| (at, Kind::Value)).or_else(|| {
        let url = URL.find_iter(text.as_bytes()).find(|url| {
            let before = &text.as_bytes()[url.start().saturating_sub(64)..url.start()];
            let url = Url::split(&text[url.range()]);
            url.has_published_secret() || (url.has_token_in_path() && BEFORE_INDEX.is_match(before))
        });
        url.map(|url| (url.start(), Kind::Url))
    })
}

/// The parts of a URL that can hold a credential. The URL may be invalid.
struct Url<'a> {
    user_info: Option<&'a str>,
    path: &'a str,
    query: &'a str,
}

impl<'a> Url<'a> {
    fn split(url: &'a str) -> Self {
        let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
        let rest = rest.split('#').next().unwrap_or_default();
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        Self { user_info: authority.rsplit_once('@').map(|(user, _)| user), path, query }
    }

    /// Commits and the UUIDs of feeds are public, although they look random.
    fn has_token_in_path(&self) -> bool {
        let is_id = |part: &str| {
            let is_hex = part.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-');
            is_hex && [36, 40].contains(&part.len())
        };
        self.path.split('/').any(|part| !part.contains('.') && !is_id(part) && looks_random(part))
    }

    /// Unlike an operator's settings, a project also has examples such as `user:password@host`.
    fn has_published_secret(&self) -> bool {
        let in_user_info = self.user_info.is_some_and(|info| match info.split_once(':') {
            Some((user, password)) => looks_random(user) || is_real(password),
            None => looks_random(info),
        });
        let mut parameters = self.query.split('&').filter_map(|pair| pair.split_once('='));
        in_user_info || parameters.any(|(name, value)| names_secret(name) && looks_random(value))
    }
}

/// Returns whether a password is more than a word such as `password` or `EMPTY`.
fn is_real(password: &str) -> bool {
    let has_digit = password.contains(|c: char| c.is_ascii_digit());
    let is_chosen = password.len() >= 8 && has_digit && !is_address(password);
    (is_chosen && !is_placeholder(password)) || looks_random(password)
}

/// Returns whether the URL of an operator's index or proxy grants access to it.
#[must_use]
pub fn url_has_credential(url: &str) -> bool {
    let url = Url::split(url);
    url.user_info.is_some() || !url.query.is_empty() || url.has_token_in_path()
}

/// Returns whether any URL in an operator's settings grants access.
#[must_use]
pub fn has_url_with_credential(text: &str) -> bool {
    URL.find_iter(text.as_bytes()).any(|url| url_has_credential(&text[url.range()]))
}

/// Returns whether a variable of the operator's environment has a credential.
#[must_use]
pub fn in_variable(name: &str, value: &str) -> bool {
    // A proxy may be written without a scheme.
    let is_proxy = name.to_ascii_uppercase().ends_with("PROXY");
    names_secret(name)
        || (is_proxy && value.contains('@'))
        || has_url_with_credential(value)
        || tokens::find(value, Content::Source).next().is_some()
}

/// Returns whether a command gives a credential to an option or a variable. Here the place is certain,
/// so a password that a person chose counts too.
#[must_use]
pub fn in_command(words: &[String]) -> bool {
    let options = words.array_windows().filter(|[name, _]| name.starts_with('-'));
    let options = options.map(|[name, value]| (name.as_str(), value.as_str()));
    let mut pairs = options.chain(words.iter().filter_map(|word| word.split_once('=')));
    pairs.any(|(name, value)| names_credential(name) && is_real(value))
}
