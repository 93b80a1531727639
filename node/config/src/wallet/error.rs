//! Wallet errors with their codes and hints. No error contains text from a key file.

use std::path::PathBuf;

use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_base::files::{FileError, shell_word};
use ganglion_base::text;

use crate::keys::KeyError;

/// Maximum number of names listed in an error.
const NAMES_MAX: usize = 20;

/// Why a Bittensor wallet cannot be read or created.
#[derive(Debug, thiserror::Error)]
pub enum WalletError {
    /// A file cannot be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// The password or randomness is unavailable.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The name is not a single path component.
    #[error("invalid wallet or hotkey name {name:?}")]
    Name {
        /// The invalid name.
        name: String,
    },
    /// There is no wallet of that name.
    #[error("there is no wallet named {name:?} in {}; {}", dir.display(), listed("wallets", found))]
    NoWallet {
        /// The requested name.
        name: String,
        /// The directory of all wallets.
        dir: PathBuf,
        /// The wallets that exist.
        found: Vec<String>,
    },
    /// The wallet has no hotkey of that name.
    #[error("there is no hotkey named {name:?} in {}; {}", dir.display(), listed("hotkeys", found))]
    NoHotkey {
        /// The requested name.
        name: String,
        /// The wallet's directory of hotkeys.
        dir: PathBuf,
        /// The hotkeys that exist.
        found: Vec<String>,
    },
    /// The file is not a valid key file.
    #[error("the wallet file {} is damaged: {reason}", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// A description of the damage.
        reason: String,
    },
    /// Decryption failed: the password is wrong, or the file was modified.
    #[error("wrong password for {}", path.display())]
    WrongPassword {
        /// The file.
        path: PathBuf,
    },
    /// The memory for deriving the encryption key is unavailable.
    #[error("cannot decrypt {}: 512 MiB of memory are required", path.display())]
    Memory {
        /// The file.
        path: PathBuf,
    },
    /// The file uses a legacy encryption format.
    #[error("{} is encrypted with {method}, which is not supported", path.display())]
    Encryption {
        /// The file.
        path: PathBuf,
        /// `Ansible Vault` or `Fernet`.
        method: &'static str,
    },
    /// The file contains an ed25519 key, which a node can use without a link.
    #[error("{} contains an ed25519 key; only sr25519 hotkeys can be linked", path.display())]
    Ed25519 {
        /// The file.
        path: PathBuf,
    },
    /// A signature scheme that this release does not know.
    #[error("{} has the unknown cryptoType {number}; only 1 (sr25519) is supported", path.display())]
    Scheme {
        /// The file.
        path: PathBuf,
        /// The file's `cryptoType`.
        number: u8,
    },
    /// The file has an address and no secret.
    #[error("{} contains only a public key, which cannot sign", path.display())]
    PublicOnly {
        /// The file.
        path: PathBuf,
    },
}

fn listed(what: &str, names: &[String]) -> String {
    let shown: Vec<_> = names.iter().take(NAMES_MAX).map(|name| text::line(name)).collect();
    match names.len() - shown.len() {
        _ if names.is_empty() => format!("it has no {what}"),
        0 => format!("its {what} are: {}", shown.join(", ")),
        more => format!("its {what} are: {} and {more} more", shown.join(", ")),
    }
}

impl Diagnose for WalletError {
    fn code(&self) -> Code {
        match self {
            Self::File(error) => error.code(),
            Self::Key(error) => error.code(),
            Self::Name { .. } | Self::NoWallet { .. } | Self::NoHotkey { .. } => {
                Code::NO_SUCH_WALLET
            }
            Self::Damaged { .. } => Code::WALLET_DAMAGED,
            Self::WrongPassword { .. } => Code::WRONG_PASSWORD,
            Self::Memory { .. } => Code::WALLET_MEMORY,
            Self::Encryption { .. } => Code::WALLET_ENCRYPTION,
            Self::Ed25519 { .. } | Self::Scheme { .. } => Code::WALLET_SCHEME,
            Self::PublicOnly { .. } => Code::WALLET_PUBLIC_ONLY,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::File(error) => error.fault(),
            Self::Key(error) => error.fault(),
            Self::Memory { .. } => Fault::Environment,
            _ => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::File(FileError::TooLarge { .. }) => Code::WALLET_DAMAGED.hint().into(),
            Self::File(error) | Self::Key(KeyError::File(error)) => error.hint(),
            Self::Key(
                KeyError::NoPassword { .. } | KeyError::EmptyPassword | KeyError::Terminal { .. },
            ) => "Give a file with the wallet's password on its first line: \
                  --wallet-password-file FILE."
                .into(),
            Self::Encryption { path, .. } => format!(
                "Write the hotkey again from its phrase with `btcli wallet regen-hotkey`, or store it \
                 unencrypted with Bittensor's package: python -c 'import sys, bittensor_wallet as w; \
                 w.Keyfile(sys.argv[1]).decrypt()' {}",
                shell_word(&path.display().to_string())
            ),
            Self::Ed25519 { .. } => {
                "Import its phrase with `ganglion keys import`. That gives the \
                                     same address, so the key needs no link."
                    .into()
            }
            _ => self.code().hint().into(),
        }
    }
}
