//! Checks whether an address can belong to an ed25519 key.
//!
//! An SS58 address does not name its key scheme, and Bittensor wallets are sr25519 by default.
//! Funds sent to such an address can never be spent. About 15 of 16 sr25519 keys are not points of
//! ed25519's prime-order group, so commands reject those. The ledger has a weaker
//! check, which cannot change.

use ed25519_dalek::VerifyingKey;
use ganglion_types::{Hotkey, Manifest};

/// Returns whether `key` is what ed25519 key generation produces: the canonical encoding of a point
/// of prime order.
#[must_use]
pub fn can_sign(key: &[u8; 32]) -> bool {
    VerifyingKey::from_bytes(key).is_ok_and(|decoded| {
        let point = decoded.to_edwards();
        !decoded.is_weak() && point.is_torsion_free() && point.compress().as_bytes() == key
    })
}

/// Returns an error message if `key` cannot sign. `what` names the key's role in the message.
#[must_use]
pub fn problem(what: &str, key: &[u8; 32]) -> Option<String> {
    (!can_sign(key)).then(|| {
        format!(
            "the {what} {} is not an ed25519 address, so nobody could sign for it here and its \
             funds would be lost",
            Hotkey::new(*key)
        )
    })
}

/// Returns the [`problem`] of each key in a manifest that has one.
#[must_use]
pub fn problems_in(manifest: &Manifest) -> Vec<String> {
    let owner = manifest.owner.iter().map(|owner| ("owner", owner.as_bytes()));
    let participants = manifest.participants.iter().flat_map(|member| {
        [("hotkey", member.hotkey.as_bytes()), ("coldkey", member.coldkey.as_bytes())]
    });
    let accounts = manifest.accounts.iter().map(|(coldkey, _)| ("account", coldkey.as_bytes()));
    let keys = owner.chain(participants).chain(accounts);
    keys.filter_map(|(what, key)| problem(what, key)).collect()
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;
    use ganglion_types::sign::is_sound_key;

    use super::*;

    #[test]
    fn every_generated_key_can_sign() {
        for seed in 0..=255 {
            assert!(can_sign(SigningKey::from_bytes(&[seed; 32]).verifying_key().as_bytes()));
        }
    }

    #[test]
    fn about_one_in_sixteen_random_addresses_passes() {
        let keys: Vec<[u8; 32]> =
            (0..1_600_u32).map(|n| *blake3::hash(&n.to_be_bytes()).as_bytes()).collect();
        assert!((700..900).contains(&keys.iter().filter(|key| is_sound_key(key)).count()));
        assert!((70..130).contains(&keys.iter().filter(|key| can_sign(key)).count()));
    }

    #[test]
    fn the_identity_cannot_sign() {
        let mut identity = [0; 32];
        identity[0] = 1;
        assert!(!can_sign(&identity) && !can_sign(&[0; 32]));
    }
}
