//! Identifiers: 32-byte hashes and keys, signatures, and numbers such as epochs and uids. Each has a type
//! of its own, so that one cannot be passed for another.

use std::cmp::Ordering;
use std::fmt;

use crate::ss58;

/// Compares two ids in lexicographic byte order, eight bytes at a time for speed: ids are the keys
/// of most tables, and the first eight bytes nearly always differ.
#[inline]
fn compare(one: &[u8; 32], other: &[u8; 32]) -> Ordering {
    let word = |bytes: &[u8; 8]| u64::from_be_bytes(*bytes);
    one.as_chunks().0.iter().map(word).cmp(other.as_chunks().0.iter().map(word))
}

macro_rules! hash_type {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
        pub struct $name([u8; 32]);

        impl $name {
            /// Wraps 32 bytes.
            #[must_use]
            pub const fn new(bytes: [u8; 32]) -> Self {
                Self(bytes)
            }

            /// Converts a slice; `None` unless it has exactly 32 bytes.
            #[must_use]
            pub fn from_slice(bytes: &[u8]) -> Option<Self> {
                bytes.try_into().ok().map(Self)
            }

            /// The 32 bytes.
            #[must_use]
            pub const fn as_bytes(&self) -> &[u8; 32] {
                &self.0
            }

            /// Formats the bytes as 64 lowercase hexadecimal characters.
            #[must_use]
            pub fn to_hex(&self) -> String {
                hex(&self.0)
            }

            /// Parses 64 hexadecimal characters, with or without `0x`.
            #[must_use]
            pub fn from_hex(text: &str) -> Option<Self> {
                unhex(text).map(Self)
            }
        }

        impl Ord for $name {
            #[inline]
            fn cmp(&self, other: &Self) -> Ordering {
                compare(&self.0, &other.0)
            }
        }

        impl PartialOrd for $name {
            #[inline]
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}({self})", stringify!($name))
            }
        }
    };
}

macro_rules! shown_as_hex {
    ($($name:ident),*) => {$(
        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.to_hex())
            }
        }
    )*};
}

macro_rules! shown_as_ss58 {
    ($($name:ident),*) => {$(
        impl fmt::Display for $name {
            /// Formats the key as an SS58 address with the generic Substrate prefix 42.
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&ss58::encode(&self.0))
            }
        }

        impl std::str::FromStr for $name {
            type Err = ss58::Ss58Error;

            /// Parses an SS58 address with prefix 42, or `0x` followed by 64 hexadecimal
            /// characters.
            fn from_str(text: &str) -> Result<Self, Self::Err> {
                match text.strip_prefix("0x") {
                    Some(hex) => Self::from_hex(hex).ok_or(ss58::Ss58Error::Alphabet),
                    None => ss58::decode(text).map(Self),
                }
            }
        }
    )*};
}

hash_type!(
    /// Identifies a subnet: the hash of its canonical manifest.
    SubnetId
);
hash_type!(
    /// The ed25519 public key that signs a node's work. The libp2p `PeerId` is derived from it.
    Hotkey
);
hash_type!(
    /// The ed25519 public key that owns stake and balance. A running node does not need its secret.
    Coldkey
);
hash_type!(
    /// Identifies an item: the hash that its signature covers. It does not depend on the signature.
    ItemId
);
hash_type!(
    /// Identifies a cut: the hash of its canonical bytes. It does not depend on the certificate.
    CutId
);
hash_type!(
    /// A blake3 hash without a dedicated type, such as a Merkle root or a list body's or blob's
    /// digest.
    Digest
);
shown_as_hex!(SubnetId, ItemId, CutId, Digest);
shown_as_ss58!(Hotkey, Coldkey);

impl Digest {
    /// 32 zero bytes, which mean "none" in a field that requires a digest.
    pub const ZERO: Self = Self::new([0; 32]);
}

/// An ed25519 signature that has not necessarily been verified.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Signature([u8; 64]);

impl Signature {
    /// Wraps 64 bytes.
    #[must_use]
    pub const fn new(bytes: [u8; 64]) -> Self {
        Self(bytes)
    }

    /// Converts a slice; `None` unless it has exactly 64 bytes.
    #[must_use]
    pub fn from_slice(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(Self)
    }

    /// The 64 bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &[u8; 64] {
        &self.0
    }
}

impl fmt::Debug for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Signature({}..)", hex(self.0.split_at(8).0))
    }
}

macro_rules! number_type {
    ($(#[$doc:meta])* $name:ident, $inner:ty) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
        pub struct $name($inner);

        impl $name {
            /// Wraps the number.
            #[must_use]
            pub const fn new(value: $inner) -> Self {
                Self(value)
            }

            /// The number.
            #[must_use]
            pub const fn get(self) -> $inner {
                self.0
            }

            /// Returns the number plus 1, saturating at the maximum.
            #[must_use]
            pub const fn next(self) -> Self {
                Self(self.0.saturating_add(1))
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                self.0.fmt(f)
            }
        }
    };
}

number_type!(
    /// An epoch number, which counts the cuts since genesis. Genesis is 0, and the first epoch to
    /// be closed is 1.
    Epoch,
    u64
);
number_type!(
    /// The number of an agreement round within one epoch, starting at 0.
    Round,
    u32
);
number_type!(
    /// A participant's index in a subnet's metagraph, starting at 0.
    ///
    /// A uid is reassigned after its participant is deregistered, so it identifies a participant
    /// only together with an epoch. Store the hotkey to refer to a participant across epochs.
    Uid,
    u16
);

impl Epoch {
    /// Epoch 0, which is derived from the manifest instead of being agreed on.
    pub const GENESIS: Self = Self(0);

    /// Returns the previous epoch, saturating at genesis.
    #[must_use]
    pub const fn previous(self) -> Self {
        Self(self.0.saturating_sub(1))
    }
}

impl Uid {
    /// The uid as a position in a per-uid vector.
    #[must_use]
    pub fn index(self) -> usize {
        usize::from(self.0)
    }
}

/// Formats bytes as lowercase hexadecimal.
#[must_use]
pub fn hex(bytes: &[u8]) -> String {
    ::hex::encode(bytes)
}

fn unhex(text: &str) -> Option<[u8; 32]> {
    let mut bytes = [0; 32];
    ::hex::decode_to_slice(text.strip_prefix("0x").unwrap_or(text), &mut bytes).ok()?;
    Some(bytes)
}

/// Returns the XOR distance between two keys, which orders all keys differently for each of them.
#[must_use]
pub fn distance(one: &Hotkey, other: &Hotkey) -> [u8; 32] {
    let mut distance = *one.as_bytes();
    distance.iter_mut().zip(other.as_bytes()).for_each(|(byte, other)| *byte ^= other);
    distance
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hex_round_trips_and_invalid_text_is_rejected() {
        let id = CutId::new([0xab; 32]);
        assert_eq!(CutId::from_hex(&id.to_hex()), Some(id));
        assert_eq!(CutId::from_hex(&format!("0x{id}")), Some(id));
        for bad in ["", "ab", &"g".repeat(64), &"+f".repeat(32), &"é".repeat(32)] {
            assert_eq!(CutId::from_hex(bad), None, "{bad}");
        }
    }

    #[test]
    fn epochs_saturate_at_both_ends() {
        assert_eq!(Epoch::GENESIS.previous(), Epoch::GENESIS);
        assert_eq!(Epoch::new(u64::MAX).next(), Epoch::new(u64::MAX));
    }

    #[test]
    fn ids_are_in_the_order_of_their_bytes() {
        let with = |at, byte| std::array::from_fn(|place| if place == at { byte } else { 7 });
        let all: Vec<[u8; 32]> = (0..32).flat_map(|at| [with(at, 0), with(at, 200)]).collect();
        for bytes in &all {
            for other in &all {
                assert_eq!(Digest::new(*bytes).cmp(&Digest::new(*other)), bytes.cmp(other));
            }
        }
    }
}
