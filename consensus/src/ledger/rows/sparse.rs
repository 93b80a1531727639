//! Encodes a row of weights or bonds as `proto::SparseRow`.
//!
//! Every epoch encodes all weights and bonds for the state root, and the generic encoder branches on
//! the length of each number. This one writes the same bytes without such branches.

use prost::encoding::{WireType, encode_key, encode_varint};

/// The most bytes that the tag and length of one field take.
const FIELD_HEADER: usize = 11;

/// The most bytes that one `u16` takes.
const VARINT: usize = 3;

pub(super) fn encode(row: &[(u16, u16)]) -> Vec<u8> {
    if row.is_empty() {
        return Vec::new();
    }
    let longest = row.len().saturating_mul(VARINT).saturating_add(FIELD_HEADER);
    let mut bytes = Vec::with_capacity(longest.saturating_mul(2));
    let mut varints: Vec<u32> = row.iter().map(|(uid, _)| varint(*uid)).collect();
    push_field(&mut bytes, 1, &varints);
    for (slot, (_, value)) in varints.iter_mut().zip(row) {
        *slot = varint(*value);
    }
    push_field(&mut bytes, 2, &varints);
    bytes
}

/// The encoding of `number` in the low three bytes, and its length in the fourth.
#[inline]
fn varint(number: u16) -> u32 {
    let number = u32::from(number);
    let (second, third) = (u32::from(number >= 1 << 7), u32::from(number >= 1 << 14));
    let digits = number & 0x7f | (number << 1) & 0x7f00 | (number << 2) & 0x3_0000;
    digits | second << 7 | third << 15 | second.wrapping_add(third).wrapping_add(1) << 24
}

fn push_field(bytes: &mut Vec<u8>, tag: u32, varints: &[u32]) {
    let length_of = |varint: &u32| usize::try_from(varint >> 24).unwrap_or(0);
    let length = varints.iter().map(length_of).fold(0, usize::wrapping_add);
    encode_key(tag, WireType::LengthDelimited, bytes);
    encode_varint(u64::try_from(length).unwrap_or(u64::MAX), bytes);
    // Each number is written as four bytes, and the next overwrites those that it does not need.
    let mut end = bytes.len();
    bytes.resize(end.saturating_add(length).saturating_add(VARINT), 0);
    let buffer = bytes.as_mut_slice();
    for varint in varints {
        if let Some(slot) = buffer.get_mut(end..end.wrapping_add(4)) {
            slot.copy_from_slice(&varint.to_le_bytes());
        }
        end = end.wrapping_add(length_of(varint));
    }
    bytes.truncate(end);
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::super::values::Value as _;
    use super::*;
    use crate::yuma::SparseRow;

    #[test]
    fn the_bytes_are_those_of_the_generic_encoder() {
        let every: SparseRow = (0..=u16::MAX).map(|uid| (uid, uid.wrapping_mul(40_503))).collect();
        let short =
            (0..130).flat_map(|length| [vec![(0, 0); length], vec![(u16::MAX, 128); length]]);
        for row in short.chain([every]) {
            assert!(encode(&row) == row.to_proto().encode_to_vec(), "{} entries", row.len());
        }
    }
}
