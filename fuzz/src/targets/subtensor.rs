//! What the subtensor endpoint decodes: its clients' extrinsics, and participants' commitments.

use ganglion_subtensor::internal::{reencode_commitment, reencode_extrinsic};

/// A signature is checked on the encoding of what was decoded, so that must be the input.
pub(super) fn extrinsic(bytes: &[u8]) {
    // Also behind the right length prefix, which mutations rarely keep.
    let length = ((bytes.len() as u16) << 2 | 1).to_le_bytes();
    for input in [bytes, &[&length, bytes].concat()] {
        assert!(reencode_extrinsic(input).is_none_or(|again| again == input));
    }
}

pub(super) fn commitment(bytes: &[u8]) {
    let (fields, again) = reencode_commitment(bytes);
    assert_eq!(fields, again);
}

/// Weights, a commitment and a batch, without their length prefixes.
pub(crate) fn extrinsics() -> [Vec<u8>; 3] {
    let signed = [&[0x84, 0][..], &[7; 32], &[1; 65], &[0x15, 0, 4, 0, 0]].concat();
    let weights = [&[7, 0, 1, 0, 4, 2, 0, 4, 9, 9][..], &[0; 8]].concat();
    let commitment = b"\x12\0\x01\0\x08\x03ab\x88\x04c".to_vec();
    let batch = [&[11, 0, 8][..], &weights, &commitment].concat();
    [weights, commitment, batch].map(|call| [signed.clone(), call].concat())
}
