//! Finds the local key that an argument means.

use ganglion_base::text;
use ganglion_types::Hotkey;

use crate::cli::exit::Failure;
use crate::diagnostics::Code;
use crate::home::Home;
use crate::keys::KeyKind;

/// An address has 47 or 48 characters. From this length on, an unknown name is a mistyped address.
const ADDRESS_CHARS_MIN: usize = 40;

/// The name or path of the key that `argument` gives by name, path or address, with or without padding.
pub(super) fn key_name(home: &Home, kinds: &[KeyKind], argument: &str) -> Result<String, Failure> {
    let word = text::trim(argument);
    if argument.contains('/') {
        return Ok(argument.to_owned());
    }
    let exists = |kind: &KeyKind| home.find_key(*kind, word).is_ok_and(|path| path.exists());
    if word.len() < ADDRESS_CHARS_MIN || word.ends_with(".json") || kinds.iter().any(exists) {
        return Ok(word.to_owned());
    }
    let address: Hotkey = word
        .parse()
        .map_err(|error| Failure::input(Code::ADDRESS_FORM, format!("invalid address: {error}")))?;
    for kind in kinds {
        let has_address = |name: &String| {
            let key = home.read_key(*kind, name);
            key.is_ok_and(|(_, file)| file.public() == Some(*address.as_bytes()))
        };
        if let Some(name) = home.key_names(*kind)?.into_iter().find(has_address) {
            return Ok(name);
        }
    }
    let (what, keys) = (if let [kind] = kinds { kind.name() } else { "key" }, home.keys());
    let message = format!("no {what} in {} has this address", keys.display());
    Err(Failure::input(Code::NO_SUCH_KEY, message))
}
