//! Lets the commands that `join` runs sign with a key, without asking for its password again.

use std::cell::RefCell;
use std::path::Path;
use std::sync::Mutex;

use ganglion_base::lock;
use ganglion_config::keys::{KeyError, KeyFile, KeyKind, KeyPair, PasswordSource};

thread_local! {
    static HOTKEY: RefCell<Option<KeyPair>> = const { RefCell::new(None) };
}

/// `join` creates the coldkey on one thread and signs with it on another, so this is shared.
static COLDKEY: Mutex<ColdkeySlot> = Mutex::new(ColdkeySlot::EMPTY);

struct ColdkeySlot {
    is_wanted: bool,
    pair: Option<KeyPair>,
}

impl ColdkeySlot {
    const EMPTY: Self = Self { is_wanted: false, pair: None };
}

/// Caches the decrypted hotkey for the lifetime of this thread.
pub(crate) fn keep(hotkey: KeyPair) {
    HOTKEY.set(Some(hotkey));
}

/// Keeps the next coldkey that is created or decrypted, until [`forget_coldkey`].
pub(crate) fn expect_coldkey() {
    lock(&COLDKEY).is_wanted = true;
}

/// Caches a decrypted coldkey, if [`expect_coldkey`] has asked for one.
pub(crate) fn offer_coldkey(coldkey: &KeyPair) {
    let mut slot = lock(&COLDKEY);
    if slot.is_wanted {
        slot.pair = Some(coldkey.clone());
    }
}

/// Drops the cached coldkey during a wait that has no limit. Unlike after [`forget_coldkey`], it is
/// cached again when it is next decrypted.
pub(crate) fn drop_coldkey_for_now() {
    lock(&COLDKEY).pair = None;
}

/// Drops the cached coldkey, which must not stay in the memory of a running node.
pub(crate) fn forget_coldkey() {
    *lock(&COLDKEY) = ColdkeySlot::EMPTY;
}

/// Returns the cached key if it matches the file at `path`, and otherwise calls [`KeyFile::load`].
pub(crate) fn load(
    path: &Path,
    kind: KeyKind,
    password: &PasswordSource,
) -> Result<KeyPair, KeyError> {
    let is_hotkey = kind == KeyKind::Hotkey;
    let cached =
        if is_hotkey { HOTKEY.with_borrow(Clone::clone) } else { lock(&COLDKEY).pair.clone() };
    let cached = cached.filter(|pair| {
        KeyFile::read(path).is_ok_and(|file| file.public() == Some(*pair.hotkey().as_bytes()))
    });
    let pair = cached.map_or_else(|| KeyFile::load(path, kind, password), Ok)?;
    if !is_hotkey {
        offer_coldkey(&pair);
    }
    Ok(pair)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ganglion_config::keys::Password;

    #[test]
    fn only_cached_key_loads_without_password() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("k.json");
        let password = Password::new("p").unwrap();
        let file = KeyFile::seal(KeyKind::Hotkey, &KeyPair::from_seed(&[1; 32]), &password);
        file.unwrap().write(&path, false).unwrap();
        for seed in [1, 2] {
            keep(KeyPair::from_seed(&[seed; 32]));
            assert_eq!(load(&path, KeyKind::Hotkey, &PasswordSource::None).is_ok(), seed == 1);
        }
    }

    #[test]
    fn a_coldkey_is_cached_only_while_it_is_expected() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("k.json");
        let pair = KeyPair::from_seed(&[3; 32]);
        let file = KeyFile::seal(KeyKind::Coldkey, &pair, &Password::new("p").unwrap());
        file.unwrap().write(&path, false).unwrap();
        let is_cached = || load(&path, KeyKind::Coldkey, &PasswordSource::None).is_ok();

        offer_coldkey(&pair);
        assert!(!is_cached());
        expect_coldkey();
        offer_coldkey(&pair);
        assert!(is_cached());
        drop_coldkey_for_now();
        assert!(!is_cached());
        offer_coldkey(&pair);
        assert!(is_cached());
        forget_coldkey();
        assert!(!is_cached());
    }
}
