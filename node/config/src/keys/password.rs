//! Reads a key file's password from a file or the terminal, and normalizes it.

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use ganglion_base::files::{self, FileError};
use ganglion_base::text;
use unicode_normalization::UnicodeNormalization as _;
use zeroize::Zeroizing;

use super::KeyError;

/// A password file holds one line.
const FILE_BYTES_MAX: u64 = 4 * 1024;

const BYTE_ORDER_MARK: &str = "\u{feff}";

/// A password, wiped from memory when dropped, or the explicit absence of one.
///
/// It holds the normalized form first, then the other forms that an existing key may be encrypted with.
#[derive(Clone)]
pub struct Password(Vec<Zeroizing<String>>);

impl Password {
    /// A password of at least one character.
    ///
    /// # Errors
    /// When it is empty.
    pub fn new(text: impl Into<String>) -> Result<Self, KeyError> {
        let given = Zeroizing::new(text.into());
        if given.is_empty() {
            return Err(KeyError::EmptyPassword);
        }
        let bare = given.trim_start_matches(BYTE_ORDER_MARK).trim_end_matches('\r');
        let (nfc, nfd) = (collect("", bare.nfc()), collect("", bare.nfd()));
        // Release 0.1.0 encrypted with the text as it was given, including a file's byte-order mark.
        let marked = [&nfc, &nfd].map(|form| collect(BYTE_ORDER_MARK, form.chars()));
        // An editor may have added blanks since the key was made.
        let trimmed = collect("", text::trim(&nfc).chars());
        let mut forms = Vec::new();
        for form in [nfc, given, nfd, trimmed].into_iter().chain(marked) {
            if !form.is_empty() && !forms.contains(&form) {
                forms.push(form);
            }
        }
        Ok(Self(forms))
    }

    /// No password: the key is stored unencrypted.
    #[must_use]
    pub const fn none() -> Self {
        Self(Vec::new())
    }

    /// The bytes that encrypt a new key: Unicode NFC without a byte-order mark. `None` without a password.
    #[must_use]
    pub fn bytes(&self) -> Option<&[u8]> {
        self.forms().next()
    }

    /// Whether it begins or ends with white space, which is part of the password.
    #[must_use]
    pub fn is_padded(&self) -> bool {
        self.0.first().is_some_and(|form| text::trim(form).len() < form.len())
    }

    /// The at most six forms to try on an existing key, the likeliest first.
    pub(crate) fn forms(&self) -> impl Iterator<Item = &[u8]> {
        self.0.iter().map(|form| form.as_bytes())
    }

    /// Refuses the password of a file that an editor saved empty, but with a byte-order mark.
    fn for_new_key(self) -> Result<Self, KeyError> {
        match self.0.first() {
            Some(form) if form.starts_with(BYTE_ORDER_MARK) => Err(KeyError::EmptyPassword),
            _ => Ok(self),
        }
    }
}

/// Allocates once, so that growing leaves no copy of the password behind.
fn collect(prefix: &str, chars: impl Iterator<Item = char> + Clone) -> Zeroizing<String> {
    let length = prefix.len() + chars.clone().map(char::len_utf8).sum::<usize>();
    let mut form = Zeroizing::new(String::with_capacity(length));
    form.extend(prefix.chars().chain(chars));
    form
}

impl std::fmt::Debug for Password {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.0.is_empty() { "Password(none)" } else { "Password(hidden)" })
    }
}

/// Whether a person may be asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prompt {
    /// If standard input is a terminal.
    OnTerminal,
    /// Never: a node that runs unattended.
    Never,
}

/// Where to take a password from: what was said first counts.
#[derive(Clone, Debug)]
pub enum PasswordSource {
    /// On purpose none.
    None,
    /// The first line of a file.
    File(PathBuf),
    /// A person.
    Ask(Prompt),
}

impl PasswordSource {
    /// The password of a new key; a person is asked twice.
    ///
    /// # Errors
    /// When there is nobody to ask, the file is open to others, or the password is empty.
    pub fn fresh(&self) -> Result<Password, KeyError> {
        match self {
            Self::None => Ok(Password::none()),
            Self::File(path) => read_file(path)?.for_new_key(),
            Self::Ask(prompt) => {
                require_terminal(*prompt, None)?;
                let password = Password::new(ask("New password: ")?.as_str())?.for_new_key()?;
                let repeated = Password::new(ask("Repeat password: ")?.as_str());
                if !repeated.is_ok_and(|repeated| repeated.bytes() == password.bytes()) {
                    return Err(KeyError::PasswordsDiffer);
                }
                Ok(password)
            }
        }
    }

    /// The password of the existing, encrypted key file `key`.
    ///
    /// # Errors
    /// When there is nobody to ask, the file is open to others, or the password is empty.
    pub fn existing(&self, key: &Path) -> Result<Password, KeyError> {
        match self {
            Self::None => Err(KeyError::NoPassword { path: Some(key.into()) }),
            Self::File(path) => read_file(path),
            Self::Ask(prompt) => {
                require_terminal(*prompt, Some(key))?;
                Password::new(ask(&format!("Password for {}: ", key.display()))?.as_str())
            }
        }
    }
}

fn require_terminal(prompt: Prompt, key: Option<&Path>) -> Result<(), KeyError> {
    if prompt == Prompt::OnTerminal && std::io::stdin().is_terminal() {
        return Ok(());
    }
    Err(KeyError::NoPassword { path: key.map(Into::into) })
}

fn ask(question: &str) -> Result<Zeroizing<String>, KeyError> {
    rpassword::prompt_password(question)
        .map(Zeroizing::new)
        .map_err(|source| KeyError::Terminal { source })
}

fn read_file(path: &Path) -> Result<Password, KeyError> {
    files::require_private(path)?;
    let bytes = Zeroizing::new(files::read_bytes(path, FILE_BYTES_MAX)?);
    // UTF-8 is taken as it is, because an existing key's password may include the byte-order mark.
    let content =
        str::from_utf8(&bytes).map(str::to_owned).ok().or_else(|| text::decode(bytes.to_vec()));
    let content = Zeroizing::new(content.ok_or_else(|| FileError::NotText { path: path.into() })?);
    Password::new(content.lines().next().unwrap_or_default())
}

/// Reads a secret from a file that is closed to others, or from standard input for `-`.
///
/// # Errors
/// When the file is open to others, too large or unreadable.
pub fn read_secret(path: &Path) -> Result<Zeroizing<String>, KeyError> {
    if path.as_os_str() != "-" {
        files::require_private(path)?;
        return Ok(Zeroizing::new(files::read_text(path, FILE_BYTES_MAX)?));
    }
    Ok(Zeroizing::new(files::read_stdin(FILE_BYTES_MAX)?))
}

#[cfg(test)]
mod tests {
    use ganglion_base::files::{Access, write_atomic};

    use super::*;

    #[test]
    fn the_first_line_of_a_file_is_the_password() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("password");
        for (content, password) in [
            ("secret", "secret"),
            ("secret\n", "secret"),
            ("a b \r\nrest\n", "a b "),
            ("\u{feff}e\u{301}\r\n", "\u{e9}"),
        ] {
            write_atomic(&path, content.as_bytes(), Access::Private, true).unwrap();
            let source = PasswordSource::File(path.clone());
            assert_eq!(source.fresh().unwrap().bytes(), Some(password.as_bytes()));
        }
        for empty in ["", "\n", "\nsecret", "\u{feff}", "\u{feff}\r\n"] {
            write_atomic(&path, empty.as_bytes(), Access::Private, true).unwrap();
            let refused = PasswordSource::File(path.clone()).fresh();
            assert!(matches!(refused, Err(KeyError::EmptyPassword)), "{empty:?}");
        }
    }

    #[test]
    fn the_form_that_was_given_is_always_tried() {
        for given in
            ["a", "\u{feff}", "\u{feff}\u{feff}a", "a\r", " ", "\u{e9}e\u{301} ", "\u{212b}"]
        {
            let password = Password::new(given).unwrap();
            assert!(password.forms().any(|form| form == given.as_bytes()), "{given:?}");
        }
    }

    #[test]
    fn nobody_is_asked_where_nobody_sits() {
        let refused = PasswordSource::Ask(Prompt::Never).fresh();
        assert!(matches!(refused, Err(KeyError::NoPassword { path: None })));
        let refused = PasswordSource::None.existing(Path::new("k.json"));
        assert_eq!(
            refused.unwrap_err().to_string(),
            "a password is required for k.json, but there is no terminal to prompt on"
        );
    }
}
