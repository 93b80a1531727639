//! Reads the secret that `ganglion keys import` is given in a file.

use std::path::Path;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, FileError};
use ganglion_base::text;
use ganglion_config::keys::{KeyError, SecretUri, read_secret};

use crate::cli::output;

const BITTENSOR_HINT: &str = "Create a key with `ganglion keys new`, and let it act for the wallet's \
    hotkey with `ganglion link --wallet NAME`. Bittensor wallets use sr25519 by default and Ganglion \
    uses ed25519, so importing the wallet's phrase gives a different address.";

const NOT_ASCII_NOTE: &str = "The derivation path or passphrase is not ASCII. It is used byte for byte, so\n\
    another Unicode form of the same text gives a different key. Check the address.";

/// Reads a secret URI from `file`, or from standard input for `-`.
pub(super) fn read(file: &Path) -> Result<SecretUri, Failure> {
    let name = if file == Path::new("-") { Path::new(files::STDIN) } else { file }.display();
    let bittensor = || {
        let message = format!("cannot import {name}: it is a Bittensor key file");
        Failure::input(Code::KEY_FORM, message).with_hint(BITTENSOR_HINT)
    };
    let content = match read_secret(file) {
        Err(KeyError::File(FileError::NotText { .. })) if is_encrypted_wallet(file) => {
            return Err(bittensor());
        }
        content => content?,
    };
    let secret = text::trim(&content);
    // An empty URI would mean the development phrase.
    if secret.is_empty() {
        return Err(Failure::input(Code::NOTHING_TO_IMPORT, format!("{name} is empty"))
            .with_hint("Put the phrase or the 0x seed in it."));
    }
    if secret.starts_with('{') && secret.contains("\"ss58Address\"") {
        return Err(bittensor());
    }
    // A phrase may span lines, but a line after the derivation path or passphrase would silently
    // change the key.
    let path = secret.split_once('/').map_or("", |(_, path)| path);
    if path.contains(['\r', '\n']) {
        let message = format!("{name} has more lines after the derivation path or passphrase");
        return Err(Failure::input(Code::KEY_FORM, message).with_hint("Remove those lines."));
    }
    if !path.is_ascii() {
        output::note(NOT_ASCII_NOTE);
    }
    Ok(SecretUri::parse(secret)?)
}

/// Returns whether `file` is an encrypted Bittensor key file. Only regular files are checked,
/// because a pipe cannot be reread.
fn is_encrypted_wallet(file: &Path) -> bool {
    file.is_file()
        && files::read_bytes(file, 4 << 10).is_ok_and(|bytes| bytes.starts_with(b"$NACL"))
}
