//! Encodes and decodes a vector of `(uid, value)` as two consecutive packed protobuf fields.
//!
//! Every epoch encodes all weights and bonds several times. The generic codec branches on the
//! length of each number; this one reads and writes the same bytes without such branches.

use prost::Message;
use prost::encoding::{
    DecodeContext, WireType, decode_key, decode_varint, encode_key, encode_varint, skip_field,
};

use crate::limits;

/// Maximum size in bytes of a field's tag and length prefix.
const FIELD_HEADER: usize = 11;

/// Maximum size in bytes of a `u16` encoded as a varint.
const VARINT: usize = 3;

/// Appends the uids of `row` as field `tag` and its values as field `tag + 1`. An empty row appends
/// nothing.
pub fn encode(row: &[(u16, u16)], tag: u32, bytes: &mut Vec<u8>) {
    if row.is_empty() {
        return;
    }
    let longest = row.len().saturating_mul(VARINT).saturating_add(FIELD_HEADER);
    bytes.reserve(longest.saturating_mul(2));
    let mut varints: Vec<u32> = row.iter().map(|(uid, _)| varint(*uid)).collect();
    push_field(bytes, tag, &varints);
    for (slot, (_, value)) in varints.iter_mut().zip(row) {
        *slot = varint(*value);
    }
    push_field(bytes, tag.saturating_add(1), &varints);
}

/// Returns the varint encoding of `number` in the low three bytes, and its length in the fourth.
#[inline]
fn varint(number: u16) -> u32 {
    let number = u32::from(number);
    let second = u32::from(number >= 1 << 7);
    let third = u32::from(number >= 1 << 14);
    let digits = number & 0x7f | (number << 1) & 0x7f00 | (number << 2) & 0x3_0000;
    digits | second << 7 | third << 15 | second.wrapping_add(third).wrapping_add(1) << 24
}

fn push_field(bytes: &mut Vec<u8>, tag: u32, varints: &[u32]) {
    let length_of = |varint: &u32| usize::try_from(varint >> 24).unwrap_or(0);
    let length = varints.iter().map(length_of).fold(0, usize::wrapping_add);
    encode_key(tag, WireType::LengthDelimited, bytes);
    encode_varint(u64::try_from(length).unwrap_or(u64::MAX), bytes);

    // Each varint is written as four bytes, and the next one overwrites the unused bytes.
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

/// Splits a message into the row in fields `tag` and `tag + 1`, and all other fields.
///
/// The row is strictly ascending and has 1 to [`limits::UIDS`] entries. Malformed numbers may be
/// misread, so the caller must check that the result encodes to `bytes` again.
pub(crate) fn decode<M: Message + Default>(bytes: &[u8], tag: u32) -> Option<(M, Vec<(u16, u16)>)> {
    let mut rest = bytes;
    let head = loop {
        let head = bytes.get(..bytes.len().saturating_sub(rest.len()))?;
        let (found, wire_type) = decode_key(&mut rest).ok()?;
        if found == tag {
            break head;
        }
        skip_field(wire_type, found, &mut rest, DecodeContext::default()).ok()?;
    };

    let mut uids = take_field(&mut rest)?;
    decode_key(&mut rest).ok()?;
    let mut values = take_field(&mut rest)?;
    // Counts the varints: only the last byte of each has its high bit clear.
    let count = uids.iter().filter(|byte| **byte < 0x80).count();
    if !(1..=limits::UIDS).contains(&count) {
        return None;
    }
    let mut row = vec![(0, 0); count];
    for entry in &mut row {
        *entry = (take_number(&mut uids), take_number(&mut values));
    }

    let mut message = M::decode(head).ok()?;
    message.merge(rest).ok()?;
    row.is_sorted_by(|a, b| a.0 < b.0).then_some((message, row))
}

fn take_field<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(decode_varint(bytes).ok()?).ok()?;
    bytes.split_off(..length)
}

#[inline]
fn take_number(bytes: &mut &[u8]) -> u16 {
    let at = |index: usize| u16::from(bytes.get(index).copied().unwrap_or(0));
    let (first, second, third) = match bytes.first_chunk::<3>() {
        Some(&[first, second, third]) => (first.into(), second.into(), third.into()),
        None => (at(0), at(1), 0),
    };
    let has_second = first >> 7;
    let has_third = has_second & second >> 7;
    let length = usize::from(has_second.wrapping_add(has_third).wrapping_add(1));
    *bytes = bytes.get(length..).unwrap_or_default();
    first & 0x7f
        | ((second & 0x7f) << 7) & has_second.wrapping_neg()
        | (third << 14) & has_third.wrapping_neg()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto;

    fn generic(row: &[(u16, u16)]) -> Vec<u8> {
        let (uids, values) =
            row.iter().map(|entry| (entry.0.into(), entry.1.into())).unzip::<u32, u32, _, _>();
        proto::SparseRow { uids, values }.encode_to_vec()
    }

    fn every_number() -> Vec<(u16, u16)> {
        (0..=u16::MAX).map(|uid| (uid, uid.wrapping_mul(40_503))).collect()
    }

    #[test]
    fn the_encoding_matches_the_generic_encoder() {
        let short =
            (0..130).flat_map(|length| [vec![(0, 0); length], vec![(u16::MAX, 128); length]]);
        for row in short.chain([every_number()]) {
            let mut bytes = Vec::new();
            encode(&row, 1, &mut bytes);
            assert!(bytes == generic(&row), "{} entries", row.len());
        }
    }

    #[test]
    fn every_number_is_read_back_in_any_position() {
        for row in [1, 2, 1_000]
            .into_iter()
            .flat_map(|size| every_number().chunks(size).map(<[_]>::to_vec).collect::<Vec<_>>())
        {
            assert_eq!(decode(&generic(&row), 1), Some((proto::SparseRow::default(), row)));
        }
    }
}
