//! Key arguments: an address, the name of a local key, or the path of a key file.

use std::path::PathBuf;

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::text;
use ganglion_config::keys::{KeyError, KeyFile, KeyKind};
use ganglion_types::{Coldkey, Hotkey};

use crate::cli::Global;

/// Resolves an address, a key name or a key file's path to a hotkey.
pub(crate) fn hotkey(global: &Global, text: &str) -> Result<Hotkey, Failure> {
    public(global, KeyKind::Hotkey, text).map(Hotkey::new)
}

/// Resolves `--hotkey`, which may be left out in a home with one hotkey.
pub(crate) fn own_hotkey(global: &Global, given: Option<&str>) -> Result<Hotkey, Failure> {
    hotkey(global, &given_or_only(global, KeyKind::Hotkey, given)?)
}

/// Resolves a uid or a hotkey argument to the form that API routes accept.
pub(crate) fn participant(global: &Global, text: &str) -> Result<String, Failure> {
    match text::trim(text).parse::<u16>() {
        Ok(uid) => Ok(uid.to_string()),
        Err(_) => hotkey(global, text).map(|hotkey| hotkey.to_string()),
    }
}

/// Resolves an address, a key name or a key file's path to a coldkey.
pub(crate) fn coldkey(global: &Global, text: &str) -> Result<Coldkey, Failure> {
    public(global, KeyKind::Coldkey, text).map(Coldkey::new)
}

/// Returns the value of `--coldkey`, or else this home's only coldkey, or else `default`.
pub(crate) fn coldkey_or_default(global: &Global, given: Option<&str>) -> String {
    given_or_only(global, KeyKind::Coldkey, given).unwrap_or_else(|_| "default".into())
}

/// Returns the value of `--hotkey` or `--coldkey`, or else this home's only key of that kind.
pub(crate) fn given_or_only(
    global: &Global,
    kind: KeyKind,
    given: Option<&str>,
) -> Result<String, Failure> {
    if let Some(given) = given {
        return Ok(given.into());
    }

    let count = match global.home().key_names(kind)?.as_slice() {
        [only] => return Ok(only.clone()),
        [] => "none",
        _ => "several",
    };
    let message = format!("cannot choose a {kind}: this home has {count}");
    Err(Failure::input(Code::USAGE, message)
        .with_hint(format!("Name one with --{kind}; `ganglion keys list` shows the local keys.")))
}

fn public(global: &Global, kind: KeyKind, text: &str) -> Result<[u8; 32], Failure> {
    match parse(text) {
        Some(key) => Ok(key),
        None => local_file(global, kind, text).map(|(_, key)| key),
    }
}

/// Returns the file and public key of a signing key, which must be on this machine.
pub(crate) fn local_key(
    global: &Global,
    kind: KeyKind,
    text: &str,
) -> Result<(PathBuf, [u8; 32]), Failure> {
    // A key's name takes precedence, even if it is also a valid address.
    if exists(global, kind, text) {
        return local_file(global, kind, text);
    }
    let Some(key) = parse(text) else {
        return local_file(global, kind, text);
    };
    if let Some(name) = local_name(global, kind, &key) {
        return find(global, kind, &name);
    }
    let address = Hotkey::new(key);
    if local_name(global, other(kind), &key).is_some() {
        return Err(wrong_role(&address.to_string(), other(kind)));
    }
    let message = format!("this {} must sign, but no key file here has {address}", kind.name());
    Err(Failure::input(Code::NO_SUCH_KEY, message))
}

/// Replaces an address with the name of its local key, for settings that accept only names and
/// paths. Other text is returned unchanged.
pub(crate) fn as_name(global: &Global, kind: KeyKind, text: &str) -> Result<String, Failure> {
    if exists(global, kind, text) || !resembles_address(text::trim(text)) {
        return Ok(text.into());
    }
    let (_, key) = local_key(global, kind, text)?;
    Ok(local_name(global, kind, &key).unwrap_or_else(|| text.into()))
}

/// Returns the name of the local key with this kind and public key.
pub(crate) fn local_name(global: &Global, kind: KeyKind, key: &[u8; 32]) -> Option<String> {
    let home = global.home();
    let has = |name: &String| {
        home.read_key(kind, name).is_ok_and(|(_, file)| file.public().as_ref() == Some(key))
    };
    home.key_names(kind).ok()?.into_iter().find(has)
}

/// Returns whether this machine knows the address as a hotkey, and not also as a coldkey.
pub(crate) fn is_local_hotkey(global: &Global, key: &[u8; 32]) -> bool {
    local_name(global, KeyKind::Hotkey, key).is_some()
        && local_name(global, KeyKind::Coldkey, key).is_none()
}

/// Refuses a coldkey that is to receive funds and cannot sign. `what` names it in the message.
pub(crate) fn require_spendable(what: &str, coldkey: &Coldkey) -> Result<(), Failure> {
    match ganglion_config::address::problem(what, coldkey.as_bytes()) {
        Some(problem) => Err(Failure::input(Code::ADDRESS_CANNOT_SIGN, problem)),
        None => Ok(()),
    }
}

/// Builds the error for a hotkey given where a coldkey is needed, or the reverse. `what` names the
/// key in the message.
pub(crate) fn wrong_role(what: &str, actual: KeyKind) -> Failure {
    let message = format!("{what} is a {}, not a {}", actual.name(), other(actual).name());
    Failure::input(Code::ADDRESS_ROLE, message)
}

const fn other(kind: KeyKind) -> KeyKind {
    match kind {
        KeyKind::Hotkey => KeyKind::Coldkey,
        KeyKind::Coldkey => KeyKind::Hotkey,
    }
}

fn parse(text: &str) -> Option<[u8; 32]> {
    text::trim(text).parse::<Hotkey>().ok().map(|key| *key.as_bytes())
}

fn exists(global: &Global, kind: KeyKind, text: &str) -> bool {
    global.home().find_key(kind, text).is_ok_and(|path| path.exists())
}

fn local_file(global: &Global, kind: KeyKind, text: &str) -> Result<(PathBuf, [u8; 32]), Failure> {
    let text = if exists(global, kind, text) { text } else { text::trim(text) };
    if !exists(global, kind, text) {
        if let Some(failure) = mistyped(text) {
            return Err(failure);
        }
        if exists(global, other(kind), text) {
            return Err(wrong_role(&format!("{text:?}"), other(kind)));
        }
    }
    let (path, key) = find(global, kind, text)?;
    match KeyFile::read(&path)?.kind() {
        found if found == kind => Ok((path, key)),
        found => Err(KeyError::WrongKind { path, found, expected: kind }.into()),
    }
}

/// Returns an error if `text` looks like an address but does not parse as one.
pub(crate) fn mistyped(text: &str) -> Option<Failure> {
    let text = text::trim(text);
    let error = text.parse::<Hotkey>().err()?;
    resembles_address(text)
        .then(|| Failure::input(Code::ADDRESS_FORM, format!("invalid address {text:?}: {error}")))
}

fn resembles_address(text: &str) -> bool {
    if text.contains(std::path::MAIN_SEPARATOR) || text.ends_with(".json") {
        return false;
    }
    let alphanumeric = text.chars().filter(char::is_ascii_alphanumeric).count();
    let separators = text.matches(['-', '_']).count();
    // Every address with prefix 42 starts with 5C to 5H. Tables shorten it to `5FA9nQ..TTpu`.
    let has_address_prefix =
        matches!(text.as_bytes(), [b'5', b'C'..=b'H', ..] | [b'0', b'x' | b'X', ..]);
    (has_address_prefix && alphanumeric >= 8) || (alphanumeric >= 30 && separators <= 1)
}

/// Returns the path and public key of a local key.
pub(crate) fn find(
    global: &Global,
    kind: KeyKind,
    name: &str,
) -> Result<(PathBuf, [u8; 32]), Failure> {
    let (path, file) = global.home().read_key(kind, name)?;
    let public = file.public().ok_or_else(|| {
        let message = format!("{} has no public key", path.display());
        Failure::input(Code::KEY_WITHOUT_ADDRESS, message)
    })?;
    Ok((path, public))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADDRESS: &str = "5FA9nQDVg267DEd8m1ZypXLBnvN7SFxYwV7ndqSYGiN9TTpu";

    #[test]
    fn distinguishes_mistyped_addresses_from_key_names() {
        let first = ADDRESS.replacen('5', "S", 1);
        let cut = &ADDRESS[..20];
        let split = format!("{} {}", &ADDRESS[..24], &ADDRESS[24..]);
        let hex = "ab".repeat(32);
        for text in [&first, &ADDRESS[1..], cut, &split, "5FA9nQ..TTpu", &hex, "0X12345678"] {
            assert!(mistyped(text).is_some(), "{text}");
        }
        let long = "validator-frankfurt-production-coldkey-2";
        for text in ["treasury", "5G", long, "keys/5FA9nQDVg267.json", ADDRESS, ""] {
            assert!(mistyped(text).is_none(), "{text}");
        }
    }
}
