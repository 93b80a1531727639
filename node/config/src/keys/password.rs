//! Reads a key file's password from a file or the terminal, and normalizes it.

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};

use ganglion_base::files::{self, FileError};
use ganglion_base::text;
use unicode_normalization::UnicodeNormalization as _;
use zeroize::Zeroizing;

use super::KeyError;

/// Size limit for a password or secret file, which needs only one line.
const FILE_BYTES_MAX: u64 = 4 * 1024;

const BYTE_ORDER_MARK: &str = "\u{feff}";

/// A password that is zeroized on drop, or the explicit absence of one.
///
/// It stores the normalized form first, then the other forms that an existing key may be encrypted
/// with.
#[derive(Clone)]
pub struct Password(Vec<Zeroizing<String>>);

impl Password {
    /// Creates a password.
    ///
    /// # Errors
    /// If `text` is empty.
    pub fn new(text: impl Into<String>) -> Result<Self, KeyError> {
        let given = Zeroizing::new(text.into());
        if given.is_empty() {
            return Err(KeyError::EmptyPassword);
        }
        let bare = given.trim_start_matches(BYTE_ORDER_MARK).trim_end_matches('\r');
        let nfc = collect("", bare.nfc());
        let nfd = collect("", bare.nfd());
        // Release 0.1.0 encrypted with the text as it was given, including a file's byte-order mark.
        let marked = [&nfc, &nfd].map(|form| collect(BYTE_ORDER_MARK, form.chars()));
        // An editor may have added white space to the password file since the key was created.
        let trimmed = collect("", text::trim(&nfc).chars());
        let mut forms = Vec::new();
        for form in [nfc, given, nfd, trimmed].into_iter().chain(marked) {
            if !form.is_empty() && !forms.contains(&form) {
                forms.push(form);
            }
        }
        Ok(Self(forms))
    }

    /// Returns the absence of a password, with which a key is stored unencrypted.
    #[must_use]
    pub const fn none() -> Self {
        Self(Vec::new())
    }

    /// Returns the bytes that encrypt a new key: Unicode NFC without a byte-order mark. `None`
    /// without a password.
    #[must_use]
    pub fn bytes(&self) -> Option<&[u8]> {
        self.forms().next()
    }

    /// Returns whether the password begins or ends with white space, which counts as part of it.
    #[must_use]
    pub fn is_padded(&self) -> bool {
        self.0.first().is_some_and(|form| text::trim(form).len() < form.len())
    }

    /// Returns up to six forms of the password to try on an existing key, the most likely first.
    pub(crate) fn forms(&self) -> impl Iterator<Item = &[u8]> {
        self.0.iter().map(|form| form.as_bytes())
    }

    /// Rejects a password that is only a byte-order mark, as when an editor saves an empty file.
    fn for_new_key(self) -> Result<Self, KeyError> {
        match self.0.first() {
            Some(form) if form.starts_with(BYTE_ORDER_MARK) => Err(KeyError::EmptyPassword),
            _ => Ok(self),
        }
    }
}

/// Concatenates `prefix` and `chars` with a single allocation, so that no reallocation leaves a
/// copy of the password in memory.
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

/// Whether the user may be prompted for a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prompt {
    /// Prompt if standard input is a terminal.
    OnTerminal,
    /// Never prompt, as in an unattended node.
    Never,
}

/// The source of a key's password.
#[derive(Clone, Debug)]
pub enum PasswordSource {
    /// No password, by explicit choice.
    None,
    /// The first line of a file.
    File(PathBuf),
    /// An interactive prompt.
    Ask(Prompt),
}

impl PasswordSource {
    /// Obtains the password for a new key. A prompt asks for it twice.
    ///
    /// # Errors
    /// If there is no terminal, the file is accessible to other users, or the password is empty or
    /// not confirmed.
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

    /// Obtains the password of the existing, encrypted key file `key`.
    ///
    /// # Errors
    /// If there is no terminal, the file is accessible to other users, or the password is empty.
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
    // Keep a UTF-8 byte-order mark, because an existing key's password may include it. The mark
    // of UTF-32 reads as that of UTF-16 and a NUL.
    let utf16 = || text::decode(bytes.to_vec()).filter(|text| !text.starts_with('\0'));
    let content = str::from_utf8(&bytes).map(str::to_owned).ok().or_else(utf16);
    let content = Zeroizing::new(content.ok_or_else(|| FileError::NotText { path: path.into() })?);
    Password::new(content.lines().next().unwrap_or_default())
}

/// Reads a secret from a private file, or from standard input if `path` is `-`.
///
/// # Errors
/// If the file is accessible to other users, too large or unreadable.
pub fn read_secret(path: &Path) -> Result<Zeroizing<String>, KeyError> {
    if path.as_os_str() != "-" {
        files::require_private(path)?;
        return Ok(Zeroizing::new(files::read_text(path, FILE_BYTES_MAX)?));
    }
    Ok(Zeroizing::new(files::read_stdin(FILE_BYTES_MAX)?))
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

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
            assert_matches!(refused, Err(KeyError::EmptyPassword), "{empty:?}");
        }
    }

    #[test]
    fn the_verbatim_password_is_always_tried() {
        for given in
            ["a", "\u{feff}", "\u{feff}\u{feff}a", "a\r", " ", "\u{e9}e\u{301} ", "\u{212b}"]
        {
            let password = Password::new(given).unwrap();
            assert!(password.forms().any(|form| form == given.as_bytes()), "{given:?}");
        }
    }

    #[test]
    fn fails_if_prompting_is_disabled() {
        let refused = PasswordSource::Ask(Prompt::Never).fresh();
        assert_matches!(refused, Err(KeyError::NoPassword { path: None }));
        let refused = PasswordSource::None.existing(Path::new("k.json"));
        assert_eq!(
            refused.unwrap_err().to_string(),
            "a password is required for k.json, but there is no terminal to prompt on"
        );
    }
}
