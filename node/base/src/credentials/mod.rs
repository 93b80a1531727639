//! The one definition of a credential, for what is published, shown or given to a package.
//!
//! A credential is known by its form, such as a provider's prefix, or by its place, such as the value
//! of `--api-key`. A false alarm costs little on a screen, so `redact` hides every such place. It
//! would block an author's package, so [`find`] also requires the value to look random, and looks only
//! for forms in data sets, which are full of ids under any name.
//!
//! Nothing here may judge what a node receives or has stored: a new rule would stop running subnets.

mod places;
pub(crate) mod redact;
#[cfg(test)]
mod tests;
mod tokens;

pub use self::places::{has_url_with_credential, in_command, in_variable, url_has_credential};

/// What a text is, which decides the rules that apply to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// Code, settings or prose.
    Source,
    /// A data set, a vocabulary or a model.
    Data,
}

/// The kind of a credential.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum Kind {
    #[error("a provider's key or token")]
    Token,
    #[error("a private key")]
    PrivateKey,
    #[error("a recovery phrase")]
    Phrase,
    #[error("the value of a key, token or password")]
    Value,
    #[error("a URL with a password or token")]
    Url,
}

/// Returns the byte offset and the kind of a credential in `text`.
#[must_use]
pub fn find(text: &str, content: Content) -> Option<(usize, Kind)> {
    let by_form = tokens::find(text, content).next().map(|token| (token.start, Kind::Token));
    let by_form = by_form.or_else(|| Some((tokens::private_key(text, content)?, Kind::PrivateKey)));
    match content {
        Content::Data => by_form,
        Content::Source => by_form
            .or_else(|| places::find(text))
            .or_else(|| Some((tokens::recovery_phrase(text)?, Kind::Phrase))),
    }
}

/// Returns whether a value is an example, or is filled in later.
fn is_placeholder(value: &str) -> bool {
    let lower = value.to_ascii_lowercase();
    value.starts_with(['$', '%'])
        || value.contains(['{', '<', '*'])
        || ["example", "xxxx", "your"].iter().any(|word| lower.contains(word))
}

/// Returns whether a word is an SS58 or an EVM address. A longer one in hexadecimal may be a private key.
fn is_address(word: &str) -> bool {
    let is_hex =
        |digits: &str| digits.len() == 40 && digits.bytes().all(|it| it.is_ascii_hexdigit());
    word.strip_prefix("0x").is_some_and(is_hex)
        || (word.len() == 48 && word.parse::<ganglion_types::Hotkey>().is_ok())
}

/// Compiles one of this module's patterns. They concern only ASCII, which compiles and runs faster.
fn pattern(text: &str) -> regex::bytes::Regex {
    let regex = regex::bytes::RegexBuilder::new(text).unicode(false).build();
    regex.expect("the tests use every pattern")
}
