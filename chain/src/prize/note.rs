//! A coldkey's signed word on where its prizes go.
//!
//! Its account needs the checksum of EIP-55, because nothing else can catch a typo.

use std::fmt;
use std::str::FromStr;

use ed25519_dalek::SigningKey;
use ganglion_types::{Coldkey, Signature, sign};

use super::Account;

/// A note whose signature has been checked. It names no subnet, so it survives a relaunch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Note {
    /// The key that signed.
    pub coldkey: Coldkey,
    /// The chain on which `account` belongs to its owner.
    pub chain_id: u64,
    /// Where the tokens go.
    pub account: Account,
    /// The time of signing, in Unix milliseconds.
    pub serial: u64,
    signature: Signature,
}

/// Why a text is not a note.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoteError {
    /// It has another form.
    #[error("the note is incomplete or damaged; copy the whole line")]
    Form,
    /// It was changed, or another key signed it.
    #[error("the note's coldkey did not sign it")]
    Signature,
}

impl Note {
    /// How the text of a note begins.
    pub const PREFIX: &str = "ganglion-payee:";
    /// The name of the record that carries a note.
    pub const RECORD: &str = "payee";
    /// How far a serial may be ahead of a node's clock.
    pub const CLOCK_SLACK_MS: u64 = 60 * 60 * 1_000;

    /// Signs a note at the time `serial`.
    #[must_use]
    pub fn sign(key: &SigningKey, chain_id: u64, account: Account, serial: u64) -> Self {
        let coldkey = Coldkey::new(key.verifying_key().to_bytes());
        let draft = Self { coldkey, chain_id, account, serial, signature: Signature::new([0; 64]) };
        Self { signature: sign::sign(key, &draft.hash()), ..draft }
    }

    fn hash(&self) -> [u8; 32] {
        let [chain, serial] = [self.chain_id, self.serial].map(u64::to_be_bytes);
        let parts: [&[u8]; 4] = [self.coldkey.as_bytes(), &chain, &self.account.0, &serial];
        *sign::tagged_hash("ganglion/payee", &parts).as_bytes()
    }

    /// Returns whether this note replaces `other`, of the same coldkey and chain.
    #[must_use]
    pub fn is_newer_than(&self, other: &Self) -> bool {
        (self.serial, self.hash()) > (other.serial, other.hash())
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { coldkey, chain_id, account, serial, signature } = self;
        let signature = hex::encode(signature.as_bytes());
        write!(f, "{}{coldkey}:{chain_id}:{account}:{serial}:{signature}", Self::PREFIX)
    }
}

fn fields(text: &str) -> Option<Note> {
    let fields: Vec<_> = text.trim().strip_prefix(Note::PREFIX)?.splitn(5, ':').collect();
    let [coldkey, chain_id, account, serial, signature] = fields[..] else { return None };
    Some(Note {
        coldkey: coldkey.parse().ok()?,
        chain_id: chain_id.parse().ok()?,
        account: account.parse().ok()?,
        serial: serial.parse().ok()?,
        signature: Signature::new(hex::decode(signature).ok()?.try_into().ok()?),
    })
}

impl FromStr for Note {
    type Err = NoteError;

    fn from_str(text: &str) -> Result<Self, NoteError> {
        let note = fields(text).ok_or(NoteError::Form)?;
        let is_signed = sign::verify(note.coldkey.as_bytes(), &note.hash(), &note.signature);
        is_signed.then_some(note).ok_or(NoteError::Signature)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn note(account: u8, serial: u64) -> Note {
        Note::sign(&SigningKey::from_bytes(&[1; 32]), 8_453, Account([account; 20]), serial)
    }

    #[test]
    fn no_field_of_a_note_can_change() {
        let signed = note(7, 1_000);
        assert_eq!(signed.to_string().parse(), Ok(signed));

        let stranger = Coldkey::new(SigningKey::from_bytes(&[2; 32]).verifying_key().to_bytes());
        for forged in [
            Note { coldkey: stranger, ..signed },
            Note { chain_id: 1, ..signed },
            Note { account: Account([8; 20]), ..signed },
            Note { serial: 1_001, ..signed },
        ] {
            assert_eq!(forged.to_string().parse::<Note>(), Err(NoteError::Signature));
        }
        assert_eq!(signed.to_string()[..200].parse::<Note>(), Err(NoteError::Form));
    }

    #[test]
    fn the_later_note_wins_and_a_tie_has_one_winner() {
        assert!(note(1, 6).is_newer_than(&note(2, 5)) && !note(1, 6).is_newer_than(&note(1, 6)));
        assert_ne!(note(1, 5).is_newer_than(&note(2, 5)), note(2, 5).is_newer_than(&note(1, 5)));
    }
}
