//! Key errors with their codes and hints.

use std::path::PathBuf;

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_base::files::{FileError, shell_word};

use super::KeyKind;

/// A failure to create, read or decrypt a key.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// A file cannot be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// The phrase's word count is not valid in BIP-39.
    #[error("invalid phrase length: {words} words")]
    WordCount {
        /// Words found.
        words: usize,
    },
    /// A word is not in the BIP-39 list. The word itself is not shown, because it is part of a
    /// secret.
    #[error("word {position} of the phrase is not in the English BIP-39 list")]
    UnknownWord {
        /// Position of the word, from 1.
        position: usize,
    },
    /// All words are valid, but the phrase's checksum does not match.
    #[error("invalid phrase checksum: a word is wrong or two are swapped")]
    PhraseChecksum,
    /// A soft junction in a derivation path.
    #[error("'/{junction}' is a soft derivation step, which ed25519 keys do not support")]
    SoftJunction {
        /// The step without its slash.
        junction: String,
    },
    /// The derivation path has an empty junction.
    #[error("the derivation path has an empty step")]
    EmptyJunction,
    /// A path without a phrase would derive from the public development phrase.
    #[error("a path without a phrase derives from the public development phrase")]
    DevelopmentPhrase,
    /// A secret was passed on the command line.
    #[error("--uri contains a secret, and command lines are visible to every user of this machine")]
    SecretOnCommandLine,
    /// A raw seed that is not 32 bytes of hexadecimal.
    #[error("invalid secret seed: expected 0x and 64 hexadecimal digits")]
    Seed,
    /// A passphrase was given with a raw seed.
    #[error("a secret seed cannot have a ///passphrase")]
    SeedPassphrase,
    /// The name is not safe to use as a file name.
    #[error("invalid key or node name '{name}'")]
    Name {
        /// The invalid name.
        name: String,
    },
    /// No key file of that name.
    #[error("there is no key named '{name}' in {}", keys.display())]
    NoSuchKey {
        /// The requested name.
        name: String,
        /// The directory that was searched.
        keys: PathBuf,
    },
    /// The file is not a valid key file.
    #[error("{} is not a key file: {reason}", path.display())]
    Format {
        /// The file.
        path: PathBuf,
        /// The parse error, with line and column where known.
        reason: String,
    },
    /// The key file has an unsupported version.
    #[error("{} has version {version}; this program reads version 1", path.display())]
    Version {
        /// The file.
        path: PathBuf,
        /// The file's format version.
        version: u32,
    },
    /// A coldkey where a hotkey is needed, or the reverse.
    #[error("{} contains a {found}, but a {expected} is required", path.display())]
    WrongKind {
        /// The file.
        path: PathBuf,
        /// The kind of key in the file.
        found: KeyKind,
        /// The required kind of key.
        expected: KeyKind,
    },
    /// Decryption failed: the password is wrong, or the file was modified.
    #[error("wrong password for {}", path.display())]
    WrongPassword {
        /// The file.
        path: PathBuf,
    },
    /// The file's secret key does not match its address.
    #[error("{} is damaged: its secret key does not match its address", path.display())]
    Mismatch {
        /// The file.
        path: PathBuf,
    },
    /// A password is required, but there is no terminal to prompt on.
    #[error("a password is required{}, but there is no terminal to prompt on", for_path(path))]
    NoPassword {
        /// The key file; `None` for a new key.
        path: Option<PathBuf>,
    },
    /// The password is empty.
    #[error("the password is empty")]
    EmptyPassword,
    /// The password and its confirmation differ.
    #[error("the two passwords differ")]
    PasswordsDiffer,
    /// Reading from the terminal failed.
    #[error("cannot ask for a password: {source}")]
    Terminal {
        /// The underlying error.
        source: std::io::Error,
    },
    /// The system's random number generator failed.
    #[error("cannot get random bytes from the operating system: {reason}")]
    Entropy {
        /// The underlying error.
        reason: String,
    },
}

fn for_path(path: &Option<PathBuf>) -> String {
    path.as_ref().map_or_default(|path| format!(" for {}", path.display()))
}

impl Diagnose for KeyError {
    fn code(&self) -> Code {
        match self {
            Self::File(error) => error.code(),
            Self::WordCount { .. } => Code::PHRASE_LENGTH,
            Self::UnknownWord { .. } => Code::PHRASE_WORD,
            Self::PhraseChecksum => Code::PHRASE_CHECKSUM,
            Self::SoftJunction { .. } => Code::SOFT_STEP,
            Self::EmptyJunction => Code::EMPTY_STEP,
            Self::DevelopmentPhrase => Code::DEVELOPMENT_PHRASE,
            Self::SecretOnCommandLine => Code::SECRET_ON_COMMAND_LINE,
            Self::Seed => Code::SEED_FORM,
            Self::SeedPassphrase => Code::SEED_PASSPHRASE,
            Self::Name { .. } => Code::KEY_NAME,
            Self::NoSuchKey { .. } => Code::NO_SUCH_KEY,
            Self::Format { .. } => Code::KEY_FORM,
            Self::Version { .. } => Code::KEY_VERSION,
            Self::WrongKind { .. } => Code::KEY_KIND,
            Self::WrongPassword { .. } => Code::WRONG_PASSWORD,
            Self::Mismatch { .. } => Code::KEY_DAMAGED,
            Self::NoPassword { .. } => Code::NO_PASSWORD,
            Self::EmptyPassword => Code::EMPTY_PASSWORD,
            Self::PasswordsDiffer => Code::PASSWORDS_DIFFER,
            Self::Terminal { .. } => Code::NO_TERMINAL,
            Self::Entropy { .. } => Code::NO_RANDOMNESS,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::File(error) => error.fault(),
            Self::Terminal { .. } | Self::Entropy { .. } | Self::Mismatch { .. } => {
                Fault::Environment
            }
            _ => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::File(error) => error.hint(),
            Self::SoftJunction { junction } => {
                format!("Use the hard derivation step '//{junction}'.")
            }
            Self::WrongKind { expected, .. } => format!("Specify a {expected} file."),
            Self::Mismatch { path } => format!(
                "Restore {} from a backup, or import its phrase again.",
                shell_word(&path.display().to_string())
            ),
            Self::NoPassword { path: Some(_) } => {
                "Specify a password file with --password-file FILE or GANGLION_PASSWORD_FILE."
                    .into()
            }
            // This hint also mentions --no-password, which applies only to a new key.
            Self::NoPassword { path: None } => Code::EMPTY_PASSWORD.hint().into(),
            _ => self.code().hint().into(),
        }
    }
}
